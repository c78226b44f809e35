/* The verifier: does this proof show that the key's program ran with these public values?  [prover]
 *
 *     header ─▶ transcript: roots, sums, openings, folds ─▶ constraints at z ─▶ trees ─▶ folds ─▶
 * yes
 *
 *     offset  what                      size
 *     0       "TDPF"                    4
 *     4       version, 1                2
 *     6       set                       2
 *     8       key id                    9 words
 *     44      count of public values    1 word, then they
 *             log height per chip       1 word each, 255 = absent
 *             the transcript's items; then, part by part, the opened rows and siblings that answer
 *             the part's queries (docs/internals/prover.md, "Proof file")
 *
 * Words are little-endian, in set F big-endian; elements are below p.
 *
 * 1. Everything here runs on what a malicious prover sent: nothing aborts, nothing is read twice,
 *    and work is bounded by the set and the machine, not by the proof.
 * 2. It takes no memory but the scratch, and the key's tape if it has one. That must be empty, and
 *    stays so unless the proof is valid. */
#pragma once

#include "base/core/arena.h"
#include "base/core/types.h"
#include "prover/stark/machine.h"

#define PRV_FORMAT_VERSION 1u

#define PRV_VERDICT_LIST(X)                                                                        \
    X(PRV_VALID, "valid")                                                                          \
    X(PRV_NOT_A_PROOF, "not a proof file of this version")                                         \
    X(PRV_OTHER_SET, "made with other parameters than the key's")                                  \
    X(PRV_OTHER_KEY, "proves another program or machine")                                          \
    X(PRV_OTHER_PUBLIC, "proves other public values")                                              \
    X(PRV_BAD_HEIGHTS, "table heights that the key does not allow")                                \
    X(PRV_BAD_WORD, "truncated, or a word that is not a field element")                            \
    X(PRV_BAD_WORK, "a proof of work is missing")                                                  \
    X(PRV_BAD_CHALLENGE, "a challenge outside the extension's interior")                           \
    X(PRV_BAD_BALANCE, "the buses do not balance")                                                 \
    X(PRV_BAD_CONSTRAINTS, "the constraints do not hold")                                          \
    X(PRV_BAD_TREE, "opened rows do not belong to the committed trees")                            \
    X(PRV_BAD_FOLD, "a fold does not follow from the one before")                                  \
    X(PRV_BAD_END, "the last polynomial does not match")                                           \
    X(PRV_TRAILING, "bytes after the end")                                                         \
    X(PRV_NO_MEMORY, "too little memory to verify")                                                \
    X(PRV_BAD_PACKING, "the openings do not follow from the packed columns")

#define PRV_VERDICT_ENUM(name, text) name,
enum prv_verdict { PRV_VERDICT_LIST(PRV_VERDICT_ENUM) PRV_VERDICT_COUNT };
#undef PRV_VERDICT_ENUM

/* Text for people; never NULL. */
const char *prv_verdict_text(enum prv_verdict verdict);

/* Verify.
 *
 * publics  [key->machine->public_count], what the caller wants proven; canonical
 * scratch  PRV_VERIFY_BYTES; given back
 * Cost     a permutation for every 15 columns and for every level of a tree, at each query */
TD_MUST_CHECK enum prv_verdict prv_verify(const struct prv_key *key, const struct td_kb *publics,
                                          struct td_bytes proof, struct td_arena *scratch);

/* Where an accepted proof falls apart: header, then parts, in bytes from its beginning. */
struct prv_cut {
    size_t header;
    uint32_t count;
    size_t ends[PRV_PARTS_MAX];
};

/* The same, and fill *cut: L1 takes the header and each part in a transaction of its own.  Nothing
 * in *cut is to be relied on unless the proof is valid. */
TD_MUST_CHECK enum prv_verdict prv_verify_cut(struct prv_cut *cut, const struct prv_key *key,
                                              const struct td_kb *publics, struct td_bytes proof,
                                              struct td_arena *scratch);

#define PRV_VERIFY_BYTES (UINT32_C(8) << 20)

/* What a proof says of itself, unverified. */
struct prv_header {
    uint16_t set;
    struct td_p2_digest key_id;
    uint32_t public_count;
    struct td_kb publics[AIR_PUBLIC_MAX];
};

/* False when it is no proof at all. */
TD_MUST_CHECK bool prv_header_decode(struct prv_header *out, struct td_bytes proof);
