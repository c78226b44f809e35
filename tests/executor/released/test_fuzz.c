/* The released guests and the node agree, for two proofs that differ let anybody freeze a chain.
 * Method: random chains (random_chain.h) are cut into runs.
 *
 * 1. Each image that may prove a run halts with the node's statement, however a prover uses the EVM
 *    tables, cuts slices and rewrites the run.  Several runs are also proven as one.
 * 2. With damage to either form (changed_run.h), an image refuses or halts.  All that halt have one
 *    output, and it has the honest end unless the damage was to what a proof takes as given.
 * 3. In each version, blocks are also tried at the threshold of each meter (thresholds.h).
 * 4. The chains reach everything in reached.h.
 *
 *     [TD_SEED=N] [TD_COUNT=N] test_released_fuzz CHAINS IMAGE...
 *
 * TD_COUNT replaces CHAINS.  Chain i has the seed TD_SEED + i, and depends on nothing else. */
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "tests/executor/block/changed_run.h"
#include "tests/executor/block/random_draw.h"
#include "tests/executor/released/random_chain.h"
#include "tests/executor/released/reached.h"
#include "tests/executor/released/released.h"
#include "tests/executor/released/thresholds.h"

/* The height from which a chain is to have version 2, and how many blocks each then lasts. */
#define VERSION_2_FROM 4u
#define VERSION_BLOCKS 32u
#define BLOCKS (2u * VERSION_2_FROM + (EXEC_VERSION_MAX - 1u) * VERSION_BLOCKS)
#define DAMAGES 10u   /* of each run */
#define FIRST_SEED 8u /* from which three chains reach everything */

static struct td_rng slices;
static struct td_arena memory;
static struct released_run joined; /* the latest cheap runs; its count is 0 without any */
static uint32_t *joined_words;
static uint64_t runs, damaged_runs, unequal_refusals;

static void shorten(uint32_t *limit)
{
    *limit %= 1u + (uint32_t)td_rng_below(&slices, 40);
}

static bool dishonest_provers_agree(struct random_blocks *r)
{
    struct guest g = released[RELEASED_COUNT - 1u];
    size_t count;
    uint32_t *words = chain_run_rewritten(r->c, &count, below(r, 2) == 0);
    const struct exec_statement want = chain_run_statement(r->c);
    const uint32_t way = below(r, 3);
    g.evm_steps = way == 0 ? GUEST_RANDOM_STEPS : way == 1 ? 0 : 1u + below(r, 3);
    g.before_slice = way == 2 ? shorten : NULL;
    const struct guest_outcome o = guest_run(&g, words, count, false);
    free(words);
    if (!guest_states(&o, &want))
        printf("with other steps and slices: %s at 0x%08x\n", rv32_stop_text(o.stop), o.pc);
    return guest_states(&o, &want);
}

/* NULL, or what is wrong. */
static const char *judge_damage(struct chain *c, struct td_bytes script, const uint32_t *words,
                                size_t count, bool rewritten)
{
    const struct exec_statement honest = chain_run_statement(c);
    const uint32_t first = released_first(exec_cursor_version(&c->l.cursor));
    const uint32_t images = rewritten ? 1u : RELEASED_COUNT - first;
    bool accepted;
    const char *fault = changed_run_natively(&accepted, script, &memory);
    if (fault != NULL)
        return fault;
    struct guest_outcome halted = {.stop = RV32_STOP_LIMIT};
    uint32_t halts = 0;
    bool newest_halts = false;
    for (uint32_t i = first; i < RELEASED_COUNT; i++) {
        const struct guest_outcome o = guest_run(&released[i], words, count, false);
        if (guest_refuses(&o))
            continue;
        if (o.stop != RV32_STOP_HALT)
            return rv32_stop_text(o.stop);
        if (halts++ > 0 && memcmp(o.output, halted.output, sizeof o.output) != 0)
            return "the images have different outputs";
        if (!changed_run_may_output(script, words, o.output))
            return "the same blocks have another end";
        halted = o;
        newest_halts = i + 1u == RELEASED_COUNT;
    }
    if (accepted != newest_halts)
        return "only one of the node and the newest image accepts it";
    reached(c, rewritten ? REACHED_REWRITTEN_REFUSED : REACHED_DAMAGE_REFUSED, halts == 0);
    reached(c, rewritten ? REACHED_REWRITTEN_ACCEPTED : REACHED_DAMAGE_ACCEPTED,
            halts == images && !guest_states(&halted, &honest));
    /* This is harmless: later images ignore further copies of a code or a chunk, and know more. */
    unequal_refusals += halts > 0 && halts < images;
    return NULL;
}

static bool damage_is_harmless(struct random_blocks *r, bool rewritten)
{
    uint8_t bytes[1u + 3u * CHANGE_BYTES];
    size_t count;
    fill(r, bytes, sizeof bytes);
    /* Few changes leave a run that has an output.  Most of those are to its start, region 0. */
    if (below(r, 4) == 0)
        bytes[2] = 0;
    const uint32_t changes = below(r, 4) == 0 ? 3u : 1u;
    const struct td_bytes script = td_bytes_of(bytes, 1u + CHANGE_BYTES * changes);
    changed_run_choose(rewritten ? CHANGED_RUN_REWRITTEN : 0);
    uint32_t *words = changed_run_words(&count, script);
    const char *fault = judge_damage(r->c, script, words, count, rewritten);
    free(words);
    damaged_runs++;
    if (fault != NULL)
        printf("with damage to the %s run: %s\n", rewritten ? "rewritten" : "archived", fault);
    return fault == NULL;
}

static uint32_t version_at(uint64_t number)
{
    const uint64_t version =
        (number + UINT64_C(2) * VERSION_BLOCKS - VERSION_2_FROM) / VERSION_BLOCKS;
    return version < EXEC_VERSION_MAX ? (uint32_t)version : EXEC_VERSION_MAX;
}

static void make_run(struct random_chain *chain)
{
    struct chain *c = chain->r.c;
    const bool named = below(&chain->r, 4) == 0;
    chain_run_begin(c);
    if (named) {
        fill(&chain->r, c->l.start.beneficiary.b, TD_ADDR_BYTES);
        exec_run_writer_init(&c->l.writer, c->l.writer.words, c->l.writer.cap);
        exec_run_put_start(&c->l.writer, &c->l.start);
    }
    changed_run_begin();
    for (uint32_t left = 1u + below(&chain->r, CHANGED_RUN_BLOCKS_MAX); left > 0; left--) {
        random_chain_block(chain, version_at(c->l.cursor.number));
        changed_run_add(c);
    }
    changed_run_end(c);
    reached(c, REACHED_BENEFICIARY, named);
    runs++;
}

/* A block's words do not depend on its run, so those of consecutive runs make one run. */
static void join(const struct released_run *run)
{
    struct exec_run_start start;
    size_t first = 0;
    if (joined.count == 0)
        joined = (struct released_run){.statement = run->statement};
    else
        TD_ASSERT(exec_run_get_start(&start, &first, run->words, run->count) == TD_OK);
    uint32_t *words = realloc(joined_words, 4u * (joined.count + run->count - first));
    TD_ASSERT(words != NULL);
    joined_words = words;
    memcpy(joined_words + joined.count, run->words + first, 4u * (run->count - first));
    joined.count += run->count - first;
    joined_words[2] = (uint32_t)joined.count;
    joined_words[3] += first > 0 ? run->words[3] : 0;
    joined.words = joined_words;
    joined.statement.after = run->statement.after;
    joined.version = run->version;
}

static bool joined_run_holds(const struct chain *c)
{
    struct guest_outcome o;
    uint64_t clks;
    const bool longer = joined.count > 0 && joined.words[3] > CHANGED_RUN_BLOCKS_MAX;
    const bool holds = !longer || released_agree(&o, &clks, &joined);
    reached(c, REACHED_JOINED_RUN, longer);
    joined.count = 0;
    return holds;
}

static bool run_holds(struct random_blocks *r)
{
    struct guest_outcome o;
    uint64_t clks;
    const struct released_run run = released_run_of(r->c);
    if (!released_agree(&o, &clks, &run))
        return false;
    reached_by_guest(r->c, &o);
    if (clks > RELEASED_CHEAP_CLKS)
        return joined_run_holds(r->c);
    join(&run);
    bool holds = dishonest_provers_agree(r);
    for (uint32_t i = 0; i < DAMAGES && holds; i++)
        holds = damage_is_harmless(r, i % 2u == 1);
    return holds && (below(r, 6) != 0 || joined_run_holds(r->c));
}

static bool chain_holds(uint64_t seed)
{
    struct random_chain chain;
    bool holds = true;
    random_chain_init(&chain, seed);
    td_rng_init(&slices, seed);
    thresholds_begin(chain.r.c, seed);
    joined.count = 0;
    /* With draws of their own, the checks cannot change the chain that a seed gives. */
    struct random_blocks checks = {.c = chain.r.c};
    td_rng_init(&checks.rng, ~seed);
    const struct exec_cursor *at = &chain.r.c->l.cursor;
    while (holds && at->number < BLOCKS) {
        make_run(&chain);
        holds = run_holds(&checks) && thresholds_hold();
    }
    if (!holds)
        printf(
            "FAIL in the run that ends with block %llu, of version %u: TD_SEED=%llu TD_COUNT=1\n",
            (unsigned long long)at->number, exec_cursor_version(at), (unsigned long long)seed);
    changed_run_close();
    random_blocks_free(&chain.r);
    return holds;
}

int main(int argc, char **argv)
{
    if (argc < 2 || td_mem_arena_new(&memory, EXEC_BLOCK_ARENA_BYTES) != TD_OK)
        return 64;
    const uint64_t seed = released_setting("TD_SEED", FIRST_SEED);
    const uint64_t chains = released_setting("TD_COUNT", strtoull(argv[1], NULL, 10));
    uint32_t passed = 0;
    released_load(argc - 1, argv + 1);
    for (uint64_t i = 0; i < chains; i++)
        passed += chain_holds(seed + i);
    passed += reached_everything();
    const uint32_t failed = (uint32_t)chains + 1u - passed;
    released_free();
    free(joined_words);
    td_mem_arena_free(&memory);
    printf("%llu runs; %llu damaged ones, of which only some images refused %llu\n",
           (unsigned long long)runs, (unsigned long long)damaged_runs,
           (unsigned long long)unequal_refusals);
    printf("%u passed, %u failed, 0 skipped\n", passed, failed);
    return failed == 0 ? 0 : 1;
}
