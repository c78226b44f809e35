/* A compiled contract as forge leaves it, in FOLDER/SOURCE.sol/NAME.json, with its libraries
 * linked. Source: Solidity's standard JSON output ("linkReferences", "immutableReferences"). */
#pragma once

#include "base/core/error.h"
#include "base/core/types.h"

#define NODE_L1_CODE_BYTES_MAX 49152u /* of creation code, EIP-3860 */
#define NODE_L1_IMMUTABLES_MAX 16u
#define NODE_L1_PLACES_MAX 160u
#define NODE_L1_ARTIFACT_TEXT_BYTES 512u

/* Chain's libraries.  Each is NAME in NAME.sol. */
#define NODE_L1_LIBRARIES 3u
extern const char *const NODE_L1_LIBRARY_NAMES[NODE_L1_LIBRARIES];

/* Where code holds a value that the compiler did not know. */
struct node_l1_place {
    uint32_t offset;
    uint32_t index; /* of the library, or of the immutable variable in order of declaration */
    bool library;   /* 20 bytes; else 32 */
};

struct node_l1_artifact {
    size_t len;
    uint8_t code[NODE_L1_CODE_BYTES_MAX]; /* zeros in all places */
    uint32_t place_count, immutable_count;
    struct node_l1_place places[NODE_L1_PLACES_MAX];
};

enum node_l1_code_kind { NODE_L1_CREATION_CODE, NODE_L1_RUNTIME_CODE };

/* TD_E_NOTFOUND: there is no such file.  TD_E_MALFORMED: it has no code, or needs an unknown
 * library.  `text` says either. */
TD_MUST_CHECK enum td_error node_l1_artifact_load(struct node_l1_artifact *out, const char *folder,
                                                  const char *source, const char *name,
                                                  enum node_l1_code_kind kind,
                                                  char text[NODE_L1_ARTIFACT_TEXT_BYTES]);

void node_l1_artifact_link(struct node_l1_artifact *a,
                           const struct td_addr libraries[NODE_L1_LIBRARIES]);

/* What deployed code has in an artifact's places. */
struct node_l1_filling {
    struct td_addr libraries[NODE_L1_LIBRARIES];
    struct td_hash immutables[NODE_L1_IMMUTABLES_MAX];
};

/* Whether `code` is the artifact's, with one value in all places of each library and variable.
 * *out then holds those values, and zeros for the rest. */
bool node_l1_artifact_matches(const struct node_l1_artifact *a, struct node_l1_filling *out,
                              struct td_bytes code);
