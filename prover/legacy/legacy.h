/* Verifying the proofs of release 0.1.  [prover]
 *
 *     release-0.1.bin ─prv_legacy_open─▶ two machines, four keys ─┬─▶ key ─prv_legacy_verify─▶ yes
 *                                        image ─prv_legacy_key_of_image─┘
 *
 * The verifier reads constraints as data, so that release's RISC-V machine and circuit machine are
 * stored, not built; docs/internals/version-1.md has the format.
 *
 * 1. The stored data is checked against the key ids that the release printed, on every opening.
 * 2. Nothing is proven with these machines.
 * 3. A final proof verifies only if it was made for the released join image. */
#pragma once

#include "base/host/pool.h"
#include "executor/rv32/program.h"
#include "prover/stark/verify.h"

#define PRV_LEGACY_OUTPUT_WORDS 9u

/* The keys of the released images. */
enum prv_legacy_key {
    PRV_LEGACY_EXECUTION, /* tandem-guest.elf, set B */
    PRV_LEGACY_JOIN,      /* join-guest.elf, set B */
    PRV_LEGACY_LAST,      /* join-guest.elf, set S */
    PRV_LEGACY_FINAL,     /* the circuit that verifies the latter's proofs, set F */
    PRV_LEGACY_KEYS,
};

/* Not to be moved once open: keys point to the machines. */
struct prv_legacy {
    struct prv_machine riscv, circuit;
    struct prv_key keys[PRV_LEGACY_KEYS];
    struct td_arena arena; /* mapped */
};

/* Does the header name one of that release's sets B and S, or its final key?  Nothing is verified.
 */
bool prv_legacy_is_proof(struct td_bytes proof);

/* The output that such a proof claims; false when it is none. */
TD_MUST_CHECK bool prv_legacy_output(uint32_t output[PRV_LEGACY_OUTPUT_WORDS],
                                     struct td_bytes proof);

/* A few milliseconds.  TD_E_NOMEM; TD_E_CORRUPT when the stored data gives other key ids.  After a
 * failure there is nothing to close. */
TD_MUST_CHECK enum td_error prv_legacy_open(struct prv_legacy *out);
void prv_legacy_close(struct prv_legacy *legacy);

/* The released key that the proof names; NULL: it is of another image, or no such proof. */
const struct prv_key *prv_legacy_key_of(const struct prv_legacy *legacy, struct td_bytes proof);

/* The key that the release gave this image for proofs like `proof`: a few seconds.  For a final
 * proof the image is the join image, and the key the released one.
 *
 * pool  or NULL
 * TD_E_MALFORMED: no such proof.  TD_E_RANGE: the release refused the image (it does not start at
 * RV32_IMAGE_BASE or is too large).  TD_E_UNSUPPORTED: a final proof, and not the released join
 * image; only release 0.1 or L1 can verify that.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error prv_legacy_key_of_image(struct prv_key *out,
                                                    const struct prv_legacy *legacy,
                                                    const struct rv32_program *image,
                                                    struct td_bytes proof, struct td_pool *pool);

/* Does the proof show, under this key, the output that prv_legacy_output reads from it? */
TD_MUST_CHECK enum prv_verdict prv_legacy_verify(const struct prv_key *key, struct td_bytes proof);
