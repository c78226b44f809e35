#include "cli/prover/legacy/prover.h"

#include <inttypes.h>

#include "common/exit_codes.h"
#include "prover/legacy/legacy.h"
#include "prover/segment/chain.h"

/* The key that release 0.1 gave the image of --elf.  An exit code. */
static int legacy_key_of_image(struct prover_command *c, struct prv_key *key,
                               const struct prv_legacy *legacy, struct td_bytes proof)
{
    struct rv32_program image;
    c->w.elf = node_image_read(c->err, "prover", c->elf_path, NULL, &c->w.elf_bytes);
    if (c->w.elf == NULL)
        return NODE_EXIT_NO_INPUT;
    enum rv32_load verdict = rv32_program_decode(&image, td_bytes_of(c->w.elf, c->w.elf_bytes));
    if (verdict != RV32_LOADED)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CONFIG, "%s: %s (file offset %" PRIu32 ")",
                             c->elf_path, rv32_load_text(verdict), image.fault_offset);
    struct td_pool *pool = td_pool_new(prover_pool_threads(&c->w));
    enum td_error err = prv_legacy_key_of_image(key, legacy, &image, proof, pool);
    td_pool_free(pool);
    if (err == TD_E_UNSUPPORTED)
        return prover_not_valid(
            c, "a final proof of release 0.1 verifies here only with that release's "
               "join image; for another, use that release or L1");
    if (err == TD_E_RANGE)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CONFIG,
                             "%s: the image does not start at 0x%08" PRIx32
                             " or is too large for a proof of release 0.1",
                             c->elf_path, RV32_IMAGE_BASE);
    return err == TD_OK ? NODE_EXIT_OK
                        : node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s: %s", c->elf_path,
                                        td_error_text(err));
}

static int verify_legacy_by(struct prover_command *c, const struct prv_legacy *legacy,
                            struct td_bytes proof)
{
    const struct prv_key *key = prv_legacy_key_of(legacy, proof);
    uint32_t output[PRV_LEGACY_OUTPUT_WORDS];
    struct prv_key own;

    if (c->elf_path != NULL) {
        int code = legacy_key_of_image(c, &own, legacy, proof);
        if (code != NODE_EXIT_OK)
            return code;
        key = &own;
    }
    if (key == NULL)
        return prover_not_valid(c,
                                "proves another program than those of release 0.1; name its image "
                                "with --elf");
    enum prv_verdict verdict =
        prv_legacy_output(output, proof) ? prv_legacy_verify(key, proof) : PRV_NOT_A_PROOF;
    return verdict == PRV_VALID ? prover_valid(c, output, key, proof)
                                : prover_not_valid(c, prv_verdict_text(verdict));
}

int prover_verify_legacy(struct prover_command *c, struct td_bytes proof)
{
    struct prv_legacy legacy;
    enum td_error err = prv_legacy_open(&legacy);
    if (err != TD_OK)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "the machines of release 0.1: %s",
                             td_error_text(err));
    int code = verify_legacy_by(c, &legacy, proof);
    prv_legacy_close(&legacy);
    return code;
}

bool prover_legacy_output(uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes proof)
{
    struct prv_header header;
    /* Release 0.1 published a guest's words as two limbs each; a circuit's are as they are. */
    return prv_header_decode(&header, proof) && header.public_count == 2 * RV32_OUTPUT_WORDS &&
           prv_output_of_limbs(output, header.publics);
}
