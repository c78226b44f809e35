#include "prover/circuit/final.h"

#include "base/core/memory.h"
#include "base/host/mem.h"
#include "prover/circuit/verify.h"

const uint8_t PRV_LAST_LOG_ROWS[PRV_TABLE_COUNT] = {[PRV_TABLE_PROGRAM] = 18,
                                                    [PRV_TABLE_U16] = 18,
                                                    [PRV_TABLE_BYTE] = 18,
                                                    [PRV_TABLE_HALT] = 18,
                                                    [PRV_TABLE_ECALL] = 16,
                                                    [PRV_TABLE_MULMOD] = PRV_ABSENT,
                                                    [PRV_TABLE_SECP] = PRV_ABSENT,
                                                    [PRV_TABLE_P2_CALL] = 16,
                                                    [PRV_TABLE_P2] = 16,
                                                    [PRV_TABLE_KECCAK] = PRV_ABSENT,
                                                    [PRV_TABLE_ALU] = 20,
                                                    [PRV_TABLE_BITWISE] = 16,
                                                    [PRV_TABLE_COMPARE] = 18,
                                                    [PRV_TABLE_SHIFT] = 18,
                                                    [PRV_TABLE_JUMP] = 16,
                                                    [PRV_TABLE_WORD] = 20,
                                                    [PRV_TABLE_SUBWORD] = 16,
                                                    [PRV_TABLE_MUL] = 18};

/* Wires, rows and lists of a circuit: address space, backed as it is used. */
#define SCRATCH_BYTES ((size_t)256 << 20)

/* Run the verifier with these numbers, or none; what it leaves is in `scratch`. */
static enum td_error run(struct circuit *c, const struct prv_final *f, const struct td_kb *publics,
                         struct td_bytes proof, struct td_arena *scratch)
{
    if (td_mem_arena_new(scratch, SCRATCH_BYTES) != TD_OK)
        return TD_E_NOMEM;
    if (!circuit_init(c, scratch))
        return TD_E_NOMEM;
    return checker_run(c, &f->child, f->log_rows, publics, proof, scratch) ? TD_OK : TD_E_RANGE;
}

enum td_error prv_final_init(struct prv_final *out, const struct prv_key *child,
                             const uint8_t *log_rows, const struct prv_job *job)
{
    const struct td_bytes none = td_bytes_of("", 0); /* C allows no offset from NULL, not even 0 */
    struct td_arena scratch = {0};
    struct circuit c;

    out->child = *child;
    memcpy(out->log_rows, log_rows, child->machine->chip_count);
    if (td_mem_arena_new(&scratch, AIR_BUILD_BYTES) != TD_OK)
        return TD_E_NOMEM;
    circuit_machine_init(&out->machine, &scratch, job->arena);
    td_mem_arena_free(&scratch);
    enum td_error err = run(&c, out, NULL, none, &scratch);
    if (err == TD_OK)
        err = circuit_fixed(out->fixed, &c, job->arena);
    memcpy(out->rows, c.counts, sizeof out->rows);
    td_mem_arena_free(&scratch);
    return err;
}

enum td_error prv_final_trace(struct prv_table main[CIRCUIT_TABLES],
                              struct td_kb publics[CIRCUIT_PUBLICS], const struct prv_final *f,
                              const struct td_kb *child_publics, struct td_bytes child_proof,
                              struct td_arena *arena)
{
    struct td_arena scratch = {0};
    struct circuit c;

    enum td_error err = run(&c, f, child_publics, child_proof, &scratch);
    if (err == TD_OK)
        err = circuit_main(main, &c, arena);
    for (uint32_t i = 0; i < CIRCUIT_PUBLICS && err == TD_OK; i++)
        publics[i] = c.values[CIRCUIT_PUBLIC + i / PRV_EXT_DEGREE].c[i % PRV_EXT_DEGREE];
    td_mem_arena_free(&scratch);
    return err;
}

enum td_error prv_final_prove(struct td_bytes *proof, struct td_kb publics[CIRCUIT_PUBLICS],
                              const struct prv_final *f, const struct prv_program *program,
                              const struct td_kb *child_publics, struct td_bytes child_proof,
                              const struct prv_job *job)
{
    struct prv_table main[CIRCUIT_TABLES];
    *proof = (struct td_bytes){0};
    enum td_error err = prv_final_trace(main, publics, f, child_publics, child_proof, job->arena);
    return err != TD_OK ? err : prv_prove(proof, program, main, publics, job);
}
