/* What the CPU does for each proof of a GPU, on one core: no device is faster than this allows.
 *
 *     bench_prover_host TANDEM-GUEST.elf JOIN-GUEST.elf HELLO-GUEST-SOFT.elf */
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "node/exec/sample.h"
#include "node/prove/recursion.h"
#include "tests/bench/guest_runs.h"
#include "tests/bench/timing.h"

#define MEMORY_BYTES (UINT64_C(8) << 30)
#define MUST(call) TD_ASSERT((call) == TD_OK)

struct subject {
    const struct node_prover *prover;
    struct td_bytes input;
    struct node_proof proof;
};

/* With fresh memory each time, as in a worker. */
static uint64_t record(void *ctx, uint64_t rounds)
{
    const struct subject *s = ctx;
    const struct node_prover *p = s->prover;
    uint64_t begun_ns = bench_now_ns(BENCH_CPU);
    for (uint64_t i = 0; i < rounds; i++) {
        struct prv_riscv_trace trace;
        struct prv_riscv_log log;
        struct td_arena arena;
        MUST(td_mem_arena_new(&arena, MEMORY_BYTES));
        td_mem_arena_dense(&arena);
        MUST(prv_riscv_record(&trace, &log, &p->riscv, &p->program, p->fixed, s->input,
                              PRV_LOG_ROWS_MAX, NULL, NULL, &arena));
        td_mem_arena_free(&log.memory);
        td_mem_arena_free(&arena);
    }
    return bench_now_ns(BENCH_CPU) - begun_ns;
}

static uint64_t verify(void *ctx, uint64_t rounds)
{
    const struct subject *s = ctx;
    uint64_t begun_ns = bench_now_ns(BENCH_CPU);
    for (uint64_t i = 0; i < rounds; i++)
        TD_ASSERT(node_prover_verify(s->prover, s->proof.output,
                                     td_bytes_of(s->proof.bytes, s->proof.len)) == PRV_VALID);
    return bench_now_ns(BENCH_CPU) - begun_ns;
}

static void row(const char *name, uint64_t (*work)(void *, uint64_t), struct subject s)
{
    bench_time_row(name, BENCH_US, &(struct bench_work){work, &s, 1}, 0);
}

/* Those of `tandem prover bench`. */
static void blocks_and_join(struct node_recursion *r)
{
    struct node_joint joint = {.children = 2, .roles = {RECURSION_EXEC, RECURSION_EXEC}};
    struct td_bytes witnesses[2], proofs[2];
    struct node_words words[3];
    struct subject runs[2];
    struct td_arena arena;
    char text[NODE_PROVER_TEXT_BYTES];

    MUST(td_mem_arena_new(&arena, MEMORY_BYTES));
    MUST(node_sample_runs(witnesses, 2, 40, &arena));
    for (uint32_t i = 0; i < 2; i++) {
        struct exec_statement statement;
        MUST(node_recursion_open(&words[i], &statement, r, witnesses[i], text));
        runs[i].prover = &r->layers[NODE_LAYER_EXEC];
        runs[i].input = td_bytes_of(words[i].at, 4 * words[i].count);
        MUST(node_prover_prove(&runs[i].proof, &r->layers[NODE_LAYER_EXEC], runs[i].input, NULL,
                               text));
        proofs[i] = td_bytes_of(runs[i].proof.bytes, runs[i].proof.len);
        joint.chain = statement.chain;
        joint.points[i] = statement.before;
        joint.points[i + 1] = statement.after;
    }
    MUST(node_recursion_input(&words[2], r, NODE_LAYER_JOIN, &joint, proofs));
    row("log of a block of 40 transfers", record, runs[0]);
    row("log of the join of two", record,
        (struct subject){.prover = &r->layers[NODE_LAYER_JOIN],
                         .input = td_bytes_of(words[2].at, 4 * words[2].count)});
    row("verifying a block's proof", verify, runs[0]);
    for (uint32_t i = 0; i < 3; i++)
        free(words[i].at);
    node_proof_free(&runs[0].proof);
    node_proof_free(&runs[1].proof);
    td_mem_arena_free(&arena);
}

int main(int argc, char **argv)
{
    static const uint32_t STANDARD[1 + 6200 / 4] = {6200};
    static struct node_recursion r;
    static struct node_prover hello;
    static struct guest guests[3];
    char text[NODE_PROVER_TEXT_BYTES];

    if (argc != 4)
        return 64;
    for (int i = 0; i < 3; i++)
        guest_load(&guests[i], argv[i + 1], false);
    struct td_bytes join = guests[1].program.elf,
                    elf[NODE_LAYERS] = {guests[0].program.elf, join, join, join};
    bench_head();
    bench_group("the host's share of a proof on a GPU");
    MUST(node_prover_init(&hello, guests[2].program.elf, prv_set_get(PRV_SET_BASE), 1, MEMORY_BYTES,
                          text));
    row("log of the standard segment", record,
        (struct subject){.prover = &hello, .input = td_bytes_of(STANDARD, sizeof STANDARD)});
    MUST(node_recursion_init(&r, elf, 1, MEMORY_BYTES, text));
    blocks_and_join(&r);
    node_recursion_free(&r);
    node_prover_free(&hello);
    bench_foot();
    return 0;
}
