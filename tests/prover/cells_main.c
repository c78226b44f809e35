/* Attacks on the proof machine's tables: `make mutate`.  Usage: mutate [guest image]...
 *
 *     emulator   a million random instructions, as in qemu-riscv32
 *     cells      every column of a run that uses everything, changed in seven ways on 200 rows;
 *                the same on 20 rows of each guest's tables
 *     forgery    several cells at a time
 *     holes      the same attacks on tables that lack a constraint: do they find anything?
 *     segments   each lie of forgeries.c, by prover and verifier
 *     whole      a run with one cell changed, by the trace checker, and by prover and verifier
 *     proofs     each change of each column by prover and verifier, a table at a time
 *
 * With TD_MUTATE_TABLES=name,name,.. only those tables are attacked.
 * A second copy of a table has the constraints of the first, and is not attacked again.
 * Closes with "N passed, N failed, N skipped": each table is a case of each part. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "prover/air/check.h"
#include "tests/executor/rv32/differential.h"
#include "tests/prover/alone.h"
#include "tests/prover/cells.h"
#include "tests/prover/forge.h"
#include "tests/prover/forgery.h"

#define UNITS 1500u
#define CALLS 40u
#define ROWS 200u
#define GUEST_ROWS 20u
#define FORGE_ROWS 20u
#define FORGE_MOVES 5u
#define FORGE_TRIES 500000u
#define CHAIN_TRIES 50000u
#define HOLE_TRIES 20000u
#define INSTRUCTIONS 1000000u
#define WORK_BYTES ((size_t)4 << 30)

static uint32_t passed, failed, skipped;

static void settle(bool good)
{
    passed += good;
    failed += !good;
    printf("%s\n", good ? "" : "  FAILED");
}

static double seconds(void)
{
    return (double)clock() / CLOCKS_PER_SEC;
}

static const char *name_of(uint32_t table)
{
    return run_machine()->chips[table].name;
}

/* The first table from `table` on that is to be attacked; or PRV_TABLE_COUNT. */
static uint32_t chosen(uint32_t table)
{
    const char *names = getenv("TD_MUTATE_TABLES");
    for (; table < PRV_TABLE_COUNT && names != NULL; table++) {
        char list[512], name[64];
        snprintf(list, sizeof list, ",%s,", names);
        snprintf(name, sizeof name, ",%s,", name_of(table));
        if (strstr(list, name) != NULL)
            break;
    }
    return table;
}

/* ---- cells */

static uint32_t count_covered(const struct cells *c, uint32_t table)
{
    const struct air_chip *chip = &run_machine()->chips[table];
    uint32_t covered = 0;
    for (uint32_t i = 0; i < chip->main_count; i++) {
        covered += cells_is_covered(c, table, i);
        if (!cells_is_covered(c, table, i))
            printf("%s: %s is bound on %u rows\n", chip->name,
                   chip->column_names[chip->fixed_count + i], c->bound[table][i]);
    }
    return covered;
}

/* Guests need not use everything. */
static void attack_cells(struct victim *v, uint32_t rows, bool must_cover)
{
    static struct cells c;
    uint64_t mutants = 0, columns = 0;
    printf("%-12s %8s %8s %9s %9s %9s %7s\n", "table", "columns", "rows", "mutants", "unread",
           "accepted", "s");
    for (uint32_t t = chosen(0); t < PRV_TABLE_COUNT; t = chosen(prv_next_kind(t))) {
        double start = seconds();
        uint32_t width = run_machine()->chips[t].main_count;
        c = (struct cells){.rows = rows / cells_thinning(t), .print = true};
        if (!must_cover && victim_used(v, t) == 0)
            continue;
        cells_attack(&c, v, t);
        bool covered = !must_cover || count_covered(&c, t) == width;
        printf("%-12s %8u %8u %9zu %9zu %9zu %7.2f", name_of(t), width, c.tried[t],
               (size_t)c.mutants, (size_t)c.unread, (size_t)c.accepted, seconds() - start);
        settle(covered && c.accepted == 0);
        mutants += c.mutants;
        columns += width;
    }
    printf("%zu mutants of %zu columns\n", (size_t)mutants, (size_t)columns);
}

/* ---- forgery */

static void attack_rows(struct victim *v)
{
    printf("\n%-12s %9s %9s %7s\n", "table", "tries", "forged", "s");
    for (uint32_t t = chosen(0); t < PRV_TABLE_COUNT; t = chosen(prv_next_kind(t))) {
        double start = seconds();
        uint64_t tries = FORGE_TRIES / cells_thinning(t), chain = CHAIN_TRIES / cells_thinning(t);
        const uint64_t allowed = tries + chain;
        uint32_t forged = forge(v, t, FORGE_ROWS, FORGE_MOVES, &tries, true);
        /* A deep search does not get past the first opcode of a wide table. */
        if (t >= PRV_TABLE_LINKS)
            forged += forge(v, t, FORGE_ROWS - 1, 2, &(uint64_t){FORGE_TRIES}, true);
        forged += forge_chains(v, t, 0, &chain, true);
        printf("%-12s %9zu %9u %7.2f", name_of(t), (size_t)(allowed - tries - chain), forged,
               seconds() - start);
        settle(forged == 0);
    }
}

/* ---- holes */

static bool is_seen(struct victim *v, uint32_t table, bool is_say, uint32_t index)
{
    uint32_t forged = 0;
    v->judge.hole = (struct hole){table, is_say, index};
    for (uint32_t moves = 1; moves <= FORGE_MOVES && forged == 0; moves++) {
        uint64_t tries = HOLE_TRIES;
        forged = forge(v, table, FORGE_ROWS, moves, &tries, false);
    }
    v->judge.hole.table = PRV_TABLE_COUNT;
    return forged > 0;
}

static void attack_holes(struct victim *v)
{
    printf("\n%-12s %9s %9s %7s\n", "table", "planted", "seen", "s");
    for (uint32_t t = chosen(PRV_TABLE_LINE); t < PRV_TABLE_COUNT; t = chosen(prv_next_kind(t))) {
        if ((t < PRV_TABLE_ALU || t >= PRV_TABLE_LINKS) && t != PRV_TABLE_LINE &&
            t != PRV_TABLE_KEPT)
            continue;
        const struct air_chip *chip = &run_machine()->chips[t];
        double start = seconds();
        uint32_t planted = 0, seen = 0;
        for (uint32_t i = 0; i < chip->own_constraints; i++, planted++)
            seen += is_seen(v, t, false, i);
        for (uint32_t i = 0; i < chip->interaction_count; i++) {
            if (!lookups_has_bus(&v->judge.lookups, chip->interactions[i].bus))
                continue;
            seen += is_seen(v, t, true, i);
            planted++;
        }
        printf("%-12s %9u %9u %7.2f", name_of(t), planted, seen, seconds() - start);
        settle(2 * seen > planted);
    }
}

/* ---- proofs */

/* Every change of one cell, bound where it stands, or one of them in a very wide table; how many
 * proofs of them are valid. */
static uint32_t prove_column(struct alone *a, uint32_t column, uint32_t row, uint32_t *proofs)
{
    uint32_t was = alone_cell(a, column, row), valid = 0;
    uint64_t random = column;
    for (enum cells_change change = 0; change < CELLS_SWAP; change++) {
        if (a->chips[0].main_count > 1000 && change != column % CELLS_SWAP)
            continue;
        uint32_t value = cells_changed(change, was, &random);
        if (value == was)
            continue;
        ++*proofs;
        if (alone_prove(a, column, row, value) != PRV_VALID)
            continue;
        valid++;
        printf("VALID: %s, row %u: %s %s\n", a->chips[0].name, row,
               a->chips[0].column_names[a->chips[0].fixed_count + column], CELLS_CHANGES[change]);
    }
    return valid;
}

static void prove_alone(struct victim *v)
{
    static struct cells c;
    printf("\n%-12s %9s %9s %7s\n", "table", "proofs", "valid", "s");
    for (uint32_t t = chosen(0); t < PRV_TABLE_COUNT; t = chosen(prv_next_kind(t))) {
        double start = seconds();
        uint32_t proofs = 0, valid = 0;
        struct alone a;
        cells_find_bound(&c, v, t);
        alone_init(&a, v, t);
        bool honest = alone_prove(&a, 0, 0, alone_cell(&a, 0, 0)) == PRV_VALID;
        for (uint32_t i = 0; i < run_machine()->chips[t].main_count; i++)
            valid += prove_column(&a, i, c.where[t][i], &proofs);
        alone_free(&a);
        printf("%-12s %9u %9u %7.2f", name_of(t), proofs, valid, seconds() - start);
        settle(honest && valid == 0);
    }
}

/* ---- whole runs */

static enum prv_verdict prove_whole(const struct victim *v, const struct prv_program *program,
                                    struct td_arena *work)
{
    struct td_arena_mark mark = td_arena_mark(work);
    struct prv_job job = {.arena = work};
    struct td_bytes proof;
    TD_ASSERT(prv_prove(&proof, program, v->run.trace.main, v->run.trace.publics, &job) == TD_OK);
    enum prv_verdict verdict = prv_verify(&program->key, v->run.trace.publics, proof, work);
    td_arena_rewind(work, mark);
    return verdict;
}

/* By the trace checker and by the verifier. */
static bool is_accepted(const struct victim *v, const struct prv_program *program,
                        struct td_arena *work)
{
    struct air_fault fault;
    bool good = air_trace_check(&run_machine()->machine, v->run.fixed, v->run.trace.main,
                                v->run.trace.publics, work, &fault);
    enum prv_verdict verdict = prove_whole(v, program, work);
    printf("%s; %s", good ? "checked" : fault.text, prv_verdict_text(verdict));
    return good || verdict == PRV_VALID;
}

static void prove_runs(struct victim *v)
{
    struct td_arena work;
    struct prv_program program;
    TD_ASSERT(td_mem_arena_new(&work, WORK_BYTES) == TD_OK);
    struct prv_job job = {.arena = &work};
    TD_ASSERT(prv_program_init(&program, &run_machine()->machine, prv_set_get(PRV_SET_TEST),
                               v->run.fixed, &job) == TD_OK);
    printf("\nhonest: ");
    settle(is_accepted(v, &program, &work));
    for (uint32_t t = chosen(0); t < PRV_TABLE_COUNT; t = chosen(prv_next_kind(t))) {
        uint32_t column = run_machine()->chips[t].main_count / 2;
        while (column > 0 && cells_unread(v, t, column, 0) != NULL)
            column--;
        uint32_t *cell = victim_cell(v, t, column, 0), was = *cell;
        printf("%s: ", name_of(t));
        victim_count(v, t, 0, -1);
        *cell = td_kb_raw_add(was, 1);
        victim_count(v, t, 0, 1);
        settle(!is_accepted(v, &program, &work));
        victim_count(v, t, 0, -1);
        *cell = was;
        victim_count(v, t, 0, 1);
    }
    td_mem_arena_free(&work);
}

/* ---- segments */

static void prove_forgery(struct forgery *f, const char *name, const char *faults)
{
    enum prv_verdict verdict = forgery_prove(f, true);
    printf("%-34s %s", name, prv_verdict_text(verdict));
    settle((verdict == PRV_VALID) == (faults[0] == '\0'));
}

static void prove_user_forgeries(void)
{
    static struct forgery f;
    printf("\na segment with slices\n");
    user_forgeries_init(&f);
    for (const struct user_forgery *c = USER_FORGERIES; c < USER_FORGERIES + USER_FORGERY_COUNT;
         c++) {
        forgery_reset(&f);
        c->forge(&f, c->argument);
        prove_forgery(&f, c->name, c->faults);
    }
    forgery_free(&f);
}

static void prove_link_forgeries(void)
{
    static struct forgery f;
    printf("\nsegments with links\n");
    link_forgeries_init(&f);
    for (uint32_t i = 0; i < LINK_FORGERY_COUNT; i++) {
        link_forgeries_next(&f);
        prove_forgery(&f, LINK_FORGERIES[i].name, LINK_FORGERIES[i].faults);
    }
    forgery_free(&f);
}

static void prove_forgeries(bool halts)
{
    static struct forgery f;
    printf("\na segment that %s\n", halts ? "halts" : "goes on");
    forgery_cases_init(&f, halts);
    for (const struct forgery_case *c = FORGERY_CASES; c < FORGERY_CASES + FORGERY_CASE_COUNT;
         c++) {
        if (c->halts != halts)
            continue;
        forgery_reset(&f);
        c->forge(&f, 0);
        prove_forgery(&f, c->name, c->faults);
    }
    forgery_free(&f);
}

/* ---- the emulator, whose runs the tables prove */

static void compare_with_qemu(void)
{
#ifdef TD_QEMU
    struct differential d;
    bool equal = differential_open(&d);
    for (uint64_t seed = 1000; equal && d.instructions < INSTRUCTIONS; seed++)
        equal = differential_run(&d, seed);
    printf("\n%zu random instructions as in qemu-riscv32: %s", (size_t)d.instructions,
           equal ? "equal" : d.fault);
    settle(equal);
    differential_close(&d);
#else
    skipped++;
    printf("\nSKIP: no qemu-riscv32 (package qemu-user) to compare the emulator with\n");
#endif
}

/* ---- guests */

static void attack_guest(const char *path)
{
    static struct victim v;
    static const uint32_t INPUT[2] = {4, 0x04030201};
    struct td_bytes elf = run_read(path);
    printf("\n%s\n", path);
    victim_init_guest(&v, elf, td_bytes_of(INPUT, sizeof INPUT));
    attack_cells(&v, GUEST_ROWS, false);
    victim_free(&v);
    free((void *)(uintptr_t)elf.ptr);
}

int main(int argc, char **argv)
{
    static struct victim large, small;
    setvbuf(stdout, NULL, _IOLBF, 0); /* a long run says where it is */
    compare_with_qemu();
    victim_init(&large, 1, UNITS, CALLS);
    attack_cells(&large, ROWS, true);
    attack_rows(&large);
    attack_holes(&large);
    victim_free(&large);
    for (int i = 1; i < argc; i++)
        attack_guest(argv[i]);
    prove_forgeries(false);
    prove_forgeries(true);
    prove_user_forgeries();
    prove_link_forgeries();
    victim_init(&small, 2, 0, 5);
    prove_runs(&small);
    prove_alone(&small);
    victim_free(&small);
    printf("\n%.0f s\n%u passed, %u failed, %u skipped\n", seconds(), passed, failed, skipped);
    return failed != 0;
}
