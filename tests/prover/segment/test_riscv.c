/* prover/machine: whole guests, from image to verified proof.
 * Method: run the hello guest, check its trace cell by cell with the trace checker, prove it and
 * verify the proof against the output that the emulator gives. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/host/mem.h"
#include "prover/air/check.h"
#include "prover/machine/riscv.h"
#include "prover/stark/verify.h"

static uint8_t *read_file(const char *path, size_t *len)
{
    FILE *f = fopen(path, "rb");
    cr_assert_not_null(f, "%s", path);
    fseek(f, 0, SEEK_END);
    *len = (size_t)ftell(f);
    rewind(f);
    uint8_t *bytes = malloc(*len);
    cr_assert_eq(fread(bytes, 1, *len, f), *len);
    fclose(f);
    return bytes;
}

static void print_chips(const struct prv_riscv *riscv)
{
    for (uint32_t i = 0; i < PRV_TABLE_COUNT; i++) {
        const struct air_chip *c = &riscv->chips[i];
        fprintf(stderr,
                "%-10s fixed %3u main %3u bus %3u next %2u says %2u constraints %3u ops %4u\n",
                c->name, c->fixed_count, c->main_count, c->bus_count, c->next_count,
                c->interaction_count, c->constraint_count, c->asserts.count);
    }
}

/* The image that the variable names, with `input`. */
static void expect_proven(const char *variable, struct td_bytes input, enum prv_set_id set)
{
    struct td_arena scratch, arena;
    struct prv_riscv riscv;
    struct rv32_program program;
    struct prv_table fixed[PRV_TABLE_COUNT];
    struct prv_riscv_trace trace;
    struct air_fault fault = {""};
    size_t len;
    uint8_t *elf = read_file(getenv(variable), &len);

    cr_assert_eq(td_mem_arena_new(&scratch, (size_t)8 << 30), TD_OK);
    cr_assert_eq(td_mem_arena_new(&arena, (size_t)8 << 30), TD_OK);
    prv_riscv_init(&riscv, &scratch, &arena);
    cr_assert_eq(rv32_program_decode(&program, td_bytes_of(elf, len)), RV32_LOADED);
    cr_assert_eq(prv_riscv_load(fixed, &program, 0, &arena), TD_OK);
    enum td_error err =
        prv_riscv_run(&trace, &riscv, &program, fixed, input, 20, NULL, NULL, &arena);
    cr_assert_eq(err, TD_OK, "%s: %s", td_error_text(err), rv32_stop_text(trace.stop));
    print_chips(&riscv);
    fprintf(stderr, "%s: cycles %llu\n", variable, (unsigned long long)trace.cycles);
    cr_assert(air_trace_check(&riscv.machine, fixed, trace.main, trace.publics, &scratch, &fault),
              "%s", fault.text);

    struct prv_job job = {.arena = &scratch};
    struct prv_program key;
    struct td_bytes proof;
    cr_assert_eq(prv_program_init(&key, &riscv.machine, prv_set_get(set), fixed, &job), TD_OK);
    cr_assert_eq(prv_prove(&proof, &key, trace.main, trace.publics, &job), TD_OK);
    enum prv_verdict verdict = prv_verify(&key.key, trace.publics, proof, &arena);
    cr_assert_eq(verdict, PRV_VALID, "%s", prv_verdict_text(verdict));
    td_mem_arena_free(&scratch);
    td_mem_arena_free(&arena);
    free(elf);
}

Test(prover_riscv, hello_guest_is_proven)
{
    uint32_t input[2] = {4, 0x04030201};
    expect_proven("TD_GUEST_HELLO", td_bytes_of(input, sizeof input), PRV_SET_TEST);
}

/* With the tables that answer calls: two whole chunks and a part of a block. */
Test(prover_riscv, hello_guest_with_chips_is_proven_at_full_strength)
{
    uint32_t input[300] = {1111};
    for (uint32_t i = 1; i < 300; i++)
        input[i] = i * UINT32_C(2654435761);
    expect_proven("TD_GUEST_CHIPS", td_bytes_of(input, sizeof input), PRV_SET_BASE);
}
