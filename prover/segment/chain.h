/* The native verifier of a whole run: its segments' proofs, one after the other.  It checks what
 * the leaf and join circuits check, for any image and without a statement.  [prover]
 *
 *     offset  a run's file, little-endian                      bytes
 *     0       "TDRN"                                           4
 *     4       version, 1                                       4
 *     8       segments, at least one                           4
 *     12      for each: the length of its proof; the proof     4, that many
 *
 * 1. The first segment starts at RV32_IMAGE_BASE with the image root.  Its input root is free: a
 *    valid run shows that some input gives the output.
 * 2. Each other segment starts with the pc and both roots that the one before ends with.
 * 3. The last segment halts, and no other does.
 * 4. Everything here runs on what a malicious prover sent. */
#pragma once

#include "prover/machine/segment.h"
#include "prover/stark/verify.h"

#define PRV_RUN_VERSION 1u
#define PRV_RUN_HEADER_BYTES 12u

#define PRV_CHAIN_LIST(X)                                                                          \
    X(PRV_CHAIN_VALID, "valid")                                                                    \
    X(PRV_CHAIN_NOT_A_RUN, "not a proof file of this version")                                     \
    X(PRV_CHAIN_LENGTH, "the file is truncated, or has bytes after its end")                       \
    X(PRV_CHAIN_PROOF, "a segment's proof is not valid")                                           \
    X(PRV_CHAIN_START, "the first segment does not start at the program's entry")                  \
    X(PRV_CHAIN_IMAGE, "the first segment starts in mid-run, or with another program's image")     \
    X(PRV_CHAIN_LINK, "a segment does not start where the one before ends")                        \
    X(PRV_CHAIN_AFTER_HALT, "a segment follows the halt")                                          \
    X(PRV_CHAIN_NO_HALT, "the last segment does not halt")

#define PRV_CHAIN_ENUM(name, text) name,
enum prv_chain_verdict { PRV_CHAIN_LIST(PRV_CHAIN_ENUM) PRV_CHAIN_VERDICT_COUNT };
#undef PRV_CHAIN_ENUM

struct prv_chain_result {
    enum prv_chain_verdict verdict;
    enum prv_verdict proof;             /* with PRV_CHAIN_PROOF: why */
    uint32_t segments;                  /* that the file claims */
    uint32_t at;                        /* the segment at fault, from 0 */
    uint32_t output[RV32_OUTPUT_WORDS]; /* of a valid run; otherwise zero */
};

/* Static text for people, of the proof's verdict where that is the cause. */
const char *prv_chain_text(const struct prv_chain_result *result);

/* Verify a run's file; true when it is valid.  Fills *out in any case.
 *
 * file     aligned to 4
 * scratch  PRV_VERIFY_BYTES; given back */
TD_MUST_CHECK bool prv_chain_verify(struct prv_chain_result *out, const struct prv_key *key,
                                    const struct td_p2_digest *image_root, struct td_bytes file,
                                    struct td_arena *scratch);

void prv_run_header_encode(uint8_t out[PRV_RUN_HEADER_BYTES], uint32_t segments);

/* Does it begin as a run's file does? */
bool prv_run_is_file(struct td_bytes file);

/* What a run's file says of itself, unverified: the header of its last proof.  False when it is no
 * such file, or is truncated. */
TD_MUST_CHECK bool prv_run_inspect(struct prv_header *last, uint32_t *segments,
                                   struct td_bytes file);

/* The words that 18 limbs stand for, low limb first; false when a limb has more than 16 bits. */
TD_MUST_CHECK bool prv_output_of_limbs(uint32_t output[RV32_OUTPUT_WORDS],
                                       const struct td_kb *limbs);
