/* Figures of the whole proof machine for prover_peers.py and the GPU's ceilings, as one line of
 * JSON.
 *
 *     bench_prover_machine keccak                 proves a program that only calls keccakf
 *     bench_prover_machine transfers GUEST.elf    plans blocks of ether and of ERC-20 transfers
 *     bench_prover_machine witnesses ETHER ERC20  writes those blocks to two files, for the corpus
 *                                                 of `make plans` */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/mem.h"
#include "prover/circuit/aggregate.h"
#include "prover/segment/encoding.h"
#include "prover/stark/verify.h"
#include "tests/bench/executor.h"
#include "tests/bench/timing.h"
#include "tests/prover/run.h"

#define MUST(call) TD_ASSERT((call) == TD_OK)
#define MEMORY_BYTES (UINT64_C(8) << 30) /* the default of prover.mem_limit */
#define KECCAK_LOG_ROWS 16u
#define OTHER_LOG_ROWS_MIN 12u /* so that a proof has few heights */

/* ---- keccak */

/* Plan `calls` permutations, each of the one before, as one segment. */
static void plan_keccak(struct run *run, uint32_t calls)
{
    enum { COUNTER = 5, A0 = 10, A7 = 17, BNE = 1 };
    static struct random_program p;

    p.count = 0;
    random_emit_li(&p, COUNTER, calls);
    random_emit_li(&p, A0, RV32_RAM_BASE);
    random_emit_li(&p, A7, TD_CHIP_KECCAKF);
    random_emit(&p, ENC_ECALL);
    random_emit(&p, ENC_ADDI(COUNTER, COUNTER, -1));
    random_emit(&p, enc_b(BNE, COUNTER, 0, -8));
    run_emit_halt(&p, RV32_RAM_BASE);
    run_open(run, p.words, p.count, 0, td_bytes_of(NULL, 0), 0);
    MUST(prv_planner_next(run->planner, &run->planned));
    TD_ASSERT(run->planned.halted);
}

/* Every table is as low as its rows allow. */
static void fit_tables(struct run *run)
{
    const char *why;
    uint32_t shape;

    MUST(prv_segment_decode(&run->segment, &shape, &why, run->planned.bytes, &run->arena));
    for (uint32_t t = PRV_TABLE_ECALL; t < PRV_TABLE_COUNT; t++) {
        uint8_t log = OTHER_LOG_ROWS_MIN;
        while (run->planned.rows[t] > UINT32_C(1) << log)
            log++;
        run->segment.log_rows[t] = run->planned.rows[t] > 0 ? log : PRV_ABSENT;
    }
}

static void prove_keccak(struct td_arena *arena)
{
    const struct prv_riscv *riscv = run_machine();
    const struct prv_job job = {.arena = arena, .spends_main = true};
    static struct prv_program program;
    static struct run run;
    struct td_bytes proof;

    plan_keccak(&run, 1);
    const uint32_t calls = (UINT32_C(1) << KECCAK_LOG_ROWS) / run.planned.rows[PRV_TABLE_KECCAK];
    run_free(&run);
    plan_keccak(&run, calls);
    fit_tables(&run);
    MUST(prv_program_init(&program, &riscv->machine, prv_machine_set(NULL), run.fixed, &job));

    const uint64_t begun_ns = bench_now_ns(BENCH_PROCESS);
    MUST(prv_segment_trace(&run.trace, NULL, riscv, &run.program, run.fixed, &run.segment, NULL,
                           arena));
    MUST(prv_prove(&proof, &program, run.trace.main, run.trace.publics, &job));
    const uint64_t ns = bench_now_ns(BENCH_PROCESS) - begun_ns;

    TD_ASSERT(prv_verify(&program.key, run.trace.publics, proof, arena) == PRV_VALID);
    printf("{\"permutations\": %" PRIu32 ", \"cells\": %" PRIu64 ", \"cpu_seconds\": %.4f}\n",
           calls, prv_catalogue_cells(&riscv->machine, run.segment.log_rows), (double)ns / 1e9);
    run_free(&run);
}

/* ---- transfers */

/* Of a leaf or a join. */
static uint64_t circuit_cells(struct td_arena *arena)
{
    static struct prv_aggregation circuits;
    uint64_t cells = 0;

    MUST(prv_aggregation_init(&circuits, &run_machine()->machine, arena));
    for (uint32_t t = 0; t < CIRCUIT_TABLES; t++) {
        const struct air_chip *chip = &circuits.machine.machine.chips[t];
        cells += ((uint64_t)chip->main_count + air_bus_width(chip))
                 << circuits.params.log_rows[PRV_LAYER_SPAN][t];
    }
    return cells;
}

/* A block of LEDGER_PAIRS transfers as the guest reads it. */
static struct td_bytes block_of(enum ledger_kind kind, struct td_arena *arena)
{
    struct ledger *l = ledger_get();
    size_t count;

    l->hints = true;
    ledger_payload(l, kind, LEDGER_PAIRS);
    ledger_run_begin(l);
    ledger_execute(l);
    ledger_run_add(l);
    const uint32_t *words = ledger_run_words(l, &count);
    uint32_t *input = TD_ARENA_NEW(arena, uint32_t, count + 1);
    TD_ASSERT(input != NULL);
    input[0] = (uint32_t)(4 * count);
    memcpy(input + 1, words, 4 * count);
    return td_bytes_of(input, 4 * (count + 1));
}

static void plan_block(const struct rv32_program *guest, struct td_bytes input, uint64_t circuit)
{
    const struct prv_plan_options options = {.budget_bytes = MEMORY_BYTES};
    struct prv_planned planned = {.halted = false};
    struct prv_planner *planner;
    struct td_p2_digest statement;
    uint64_t cells = 0, used = 0;
    uint32_t segments = 0;

    MUST(prv_planner_new(&planner, &run_machine()->machine, guest, input, &options));
    for (; !planned.halted; segments++) {
        MUST(prv_planner_next(planner, &planned));
        cells += planned.cells;
        used += planned.cells_used;
    }
    prv_planner_free(planner);
    ledger_run_digest(ledger_get(), &statement);
    TD_ASSERT(memcmp(planned.output, statement.e, sizeof planned.output) == 0);

    /* Each join leaves three proofs fewer. */
    const uint32_t joins = (segments + PRV_JOIN_CHILDREN - 3) / (PRV_JOIN_CHILDREN - 1);
    printf("{\"transfers\": %u, \"segments\": %" PRIu32 ", \"cells\": %" PRIu64
           ", \"cells_used\": %" PRIu64 ", \"aggregation_cells\": %" PRIu64 "}",
           LEDGER_PAIRS, segments, cells, used, (segments + joins) * circuit);
}

static void plan_transfers(const char *path, struct td_arena *arena)
{
    const uint64_t circuit = circuit_cells(arena);
    const struct td_bytes elf = run_read(path);
    struct rv32_program guest;

    TD_ASSERT(rv32_program_decode(&guest, elf) == RV32_LOADED);
    ledger_start_v2(ledger_get());
    printf("{\"ether\": ");
    plan_block(&guest, block_of(LEDGER_ETHER, arena), circuit);
    printf(", \"erc20\": ");
    plan_block(&guest, block_of(LEDGER_TOKEN, arena), circuit);
    printf("}\n");
}

static void write_witness(const char *path, enum ledger_kind kind, struct td_arena *arena)
{
    const struct td_bytes input = block_of(kind, arena);
    const struct td_bytes words = td_bytes_of(input.ptr + 4, input.len - 4);
    if (td_file_replace(path, 0666, &words, 1) != 0) {
        perror(path);
        exit(1);
    }
}

int main(int argc, char **argv)
{
    struct td_arena arena;

    MUST(td_mem_arena_new(&arena, MEMORY_BYTES));
    td_mem_arena_dense(&arena);
    if (argc == 2 && strcmp(argv[1], "keccak") == 0) {
        prove_keccak(&arena);
    } else if (argc == 3 && strcmp(argv[1], "transfers") == 0) {
        plan_transfers(argv[2], &arena);
    } else if (argc == 4 && strcmp(argv[1], "witnesses") == 0) {
        ledger_start_v2(ledger_get());
        write_witness(argv[2], LEDGER_ETHER, &arena);
        write_witness(argv[3], LEDGER_TOKEN, &arena);
    } else {
        fputs("usage: bench_prover_machine keccak | transfers GUEST.elf | witnesses ETHER ERC20\n",
              stderr);
        return 64;
    }
    td_mem_arena_free(&arena);
    return 0;
}
