/* The bound on unproven work, in whole nodes that each have an L1 of their own.  [P-7.7] */
#include <criterion/criterion.h>

#include "chain/snapshot/load.h"
#include "node/shell/backlog.h"
#include "node/shell/backlog_tip.h"
#include "tests/node/l1_registry.h"
#include "tests/node/snapshot_bed.h"

#define ALL UINT64_MAX /* batches proven */
#define TINY 1u        /* a capacity whose bound three empty blocks pass */
#define AMPLE (UINT64_C(1) << 30)

static struct shell_bed bed;
static struct l1_registry l1[SHELL_BED_NODES];

static void tear_down(void)
{
    shell_bed_free(&bed);
}

TestSuite(shell_backlog, .fini = tear_down);

/* Node i sees a new final block of L1. */
static void finalize(uint32_t i, uint64_t proven, uint64_t capacity)
{
    l1_registry_seal(&l1[i], &bed, (1u << bed.genesis->validator_count) - 1u);
    l1[i].proofs[l1[i].head] = (struct node_l1_proofs){proven, capacity};
}

static void pass_blocks(uint64_t count)
{
    const uint64_t head = shell_bed_head(&bed, 0);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) >= head + count);
}

static void begin(uint32_t validators, uint32_t batch_blocks, uint64_t capacity)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = validators,
                                                      .interval_ms = 10,
                                                      .batch_blocks = batch_blocks,
                                                      .version = 2,
                                                      .contract = {{0xc0}}});
    bed.genesis->development = validators == 1; /* else it would need a follower */
    for (uint32_t i = 0; i < SHELL_BED_NODES; i++)
        l1_registry_init(&l1[i], &bed);
    for (uint32_t i = 0; i < SHELL_BED_NODES; i++) {
        bed.node[i].l1 = &l1[i].shell;
        finalize(i, 0, capacity);
        if (i < validators)
            shell_bed_start(&bed, i);
    }
    pass_blocks(10);
}

static void transfer(uint64_t nonce)
{
    struct td_hash hash;
    cr_assert_eq(shell_bed_transfer(&bed, 0, 0, nonce, &hash), NODE_MEMPOOL_OK);
}

static uint64_t executed(void)
{
    return bed.node[0].shell->stats.txs_executed;
}

static enum node_backlog_state state(uint32_t i)
{
    return node_shell_backlog(bed.node[i].shell, 0).state;
}

/* Returns whether node 0 proposed a payload in its next turns. */
static bool proposes(void)
{
    const struct node_shell *s = bed.node[0].shell;
    const uint64_t led = s->stats.proposals_made;
    bool seen = false;
    SHELL_BED_UNTIL(&bed, 120, (seen |= s->payloads.count > 0, s->stats.proposals_made > led + 1u));
    pass_blocks(8);
    return seen;
}

Test(shell_backlog, a_leader_over_the_bound_gets_no_votes_until_a_proof_is_final)
{
    begin(4, 4, TINY);
    l1[0].proofs[1].proven = ALL;
    transfer(0);
    /* In any one turn, a leader whose execution lags proposes an empty block. */
    SHELL_BED_UNTIL(&bed, 120, bed.node[0].shell->payloads.count > 0);
    pass_blocks(12);
    cr_expect_eq(executed(), 0);
    cr_expect_eq(state(1), NODE_BACKLOG_FULL);
    for (uint32_t i = 0; i < 4; i++)
        finalize(i, ALL, TINY);
    SHELL_BED_UNTIL(&bed, 120, executed() == 1);
}

Test(shell_backlog, a_leader_waits_until_a_quorum_has_seen_the_proof)
{
    begin(4, 4, TINY);
    finalize(0, ALL, TINY);
    finalize(1, ALL, TINY);
    transfer(0);
    cr_expect_not(proposes());
    finalize(2, ALL, TINY);
    SHELL_BED_UNTIL(&bed, 120, executed() == 1);
}

Test(shell_backlog, a_cheap_transaction_waits_for_a_proof_while_leaders_ask_a_tip)
{
    begin(1, 4, AMPLE);
    const struct node_backlog is = node_shell_backlog(bed.node[0].shell, 0);
    cr_assert(is.tip == 0 && node_shell_backlog_tip(bed.node[0].shell) == 0);
    /* The bound becomes three times the backlog, and then takes long to fill. */
    pass_blocks(300);
    const uint64_t units = node_shell_backlog(bed.node[0].shell, 0).units;
    const uint64_t capacity = 3u * units / (is.bound / AMPLE) + 1u;
    finalize(0, 0, capacity);
    SHELL_BED_UNTIL(&bed, 120, node_shell_backlog(bed.node[0].shell, 0).tip > 0);
    cr_expect_geq(node_shell_backlog_tip(bed.node[0].shell),
                  node_shell_backlog(bed.node[0].shell, 0).tip);
    transfer(0);
    pass_blocks(10);
    cr_expect(executed() == 0 && state(0) == NODE_BACKLOG_OPEN);
    finalize(0, ALL, capacity);
    SHELL_BED_UNTIL(&bed, 120, (state(0), executed() == 1));
}

Test(backlog_tip, filling_the_bound_costs_ten_ether_at_any_capacity_and_a_burst_nothing)
{
    const uint64_t per_gas = 100, six_hours = 21600, steps = 20; /* blocks that fill it */
    for (uint64_t capacity = 1000000; capacity <= UINT64_C(100000000000); capacity *= 10u) {
        const uint64_t bound = capacity * six_hours;
        double wei = 0;
        /* A block is priced before the four that precede it have run. */
        for (uint64_t n = 4; n < steps; n++)
            wei += (double)shell_backlog_tip((n - 4u) * (bound / steps), bound, per_gas) *
                   (double)bound / (double)(steps * per_gas);
        cr_expect_geq(wei, 10e18, "%g at %g", wei, (double)capacity);
        wei = 0; /* nested envelopes are slower, and pay for a 54th of their gas */
        for (uint64_t n = 0; n < 1000u; n++)
            wei += (double)shell_backlog_tip(n * (bound / 1000u), bound, per_gas) * (double)bound /
                   (double)(1000u * per_gas) / 54.0;
        cr_expect_geq(wei, 10e18, "%g at %g in envelopes", wei, (double)capacity);
        /* An hour of proofs on their way at the target, which is half the capacity; the burst. */
        cr_expect_eq(shell_backlog_tip(capacity * (1800u + 600u), bound, per_gas), 0);
        cr_expect_eq(shell_backlog_tip(9u * bound, bound, per_gas),
                     shell_backlog_tip(bound, bound, per_gas));
    }
}

Test(shell_backlog, a_sole_sequencer_follows_the_capacity_on_l1_and_reverted_proofs)
{
    begin(1, 4, TINY);
    transfer(0);
    cr_expect_not(proposes());
    finalize(0, 0, AMPLE);
    SHELL_BED_UNTIL(&bed, 120, executed() == 1);
    finalize(0, ALL, TINY);
    cr_expect_eq(state(0), NODE_BACKLOG_OPEN);
    finalize(0, 0, TINY);
    cr_expect_not(shell_backlog_admits_own(bed.node[0].shell, bed.node[0].shell->executed + 1u, 3));
}

Test(shell_backlog, without_a_reading_of_l1_nothing_counts_as_proven)
{
    begin(1, 4, 0);
    struct node_shell *s = bed.node[0].shell;
    l1[0].shell.proofs = NULL;
    s->o.max_lag_units = AMPLE;
    cr_expect_eq(state(0), NODE_BACKLOG_OPEN);
    bed.genesis->proving_capacity = TINY;
    cr_expect_eq(state(0), NODE_BACKLOG_L1_UNREAD);
}

static void expect_count(uint64_t proven)
{
    struct node_shell *s = bed.node[0].shell;
    uint64_t units = 0, batch = 0, room[512];
    const uint64_t last = s->executed, counted = shell_backlog_units(s, proven);
    SHELL_BED_UNTIL(&bed, 120, shell_bed_head(&bed, 0) >= last);
    for (uint64_t height = 1; height <= last; height++) {
        struct td_arena arena;
        struct node_block b;
        td_arena_init(&arena, room, sizeof room);
        cr_assert_eq(node_block_load(bed.genesis, s->reader, height, false, false, &arena, &b),
                     TD_OK);
        units += batch >= proven ? b.native_used : 0;
        batch += b.header.end_batch;
    }
    cr_assert_gt(units, 0);
    cr_expect_eq(counted, units);
}

static void count_across_restarts(uint32_t batch_blocks)
{
    begin(1, batch_blocks, AMPLE);
    for (uint64_t i = 0; i < 4; i++) {
        transfer(i);
        SHELL_BED_UNTIL(&bed, 120, executed() == 1);
        expect_count(1);
        shell_bed_stop(&bed, 0);
        shell_bed_start(&bed, 0);
        expect_count(2);
        expect_count(0);
    }
}

Test(shell_backlog, a_restart_counts_the_same_units)
{
    count_across_restarts(5);
}

Test(shell_backlog, a_restart_counts_batches_of_one_block)
{
    count_across_restarts(1);
}

static uint64_t proven_in_latest_block;

static struct node_l1_progress progress(void *)
{
    return (struct node_l1_progress){.known = true, .proven = proven_in_latest_block};
}

Test(shell_backlog, a_validator_from_a_snapshot_waits_until_that_is_proven)
{
    struct store_error why;
    uint64_t height;
    char file[128];
    begin(1, 4, AMPLE);
    (void)snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    (void)snapshot_bed_make(&bed, 0, 40, file);
    cr_assert_eq(
        node_snapshot_load(file, bed.node[1].database, bed.genesis, bed.secp, NULL, &height, &why),
        TD_OK, "%s", why.text);
    bed.node[1].follower = false;
    shell_bed_start(&bed, 1);
    finalize(1, height / 4u - 1u, AMPLE);
    bed.genesis->development = false;
    cr_expect_eq(state(1), NODE_BACKLOG_UNCOUNTED);
    l1[1].shell.progress = progress;
    cr_expect(node_shell_backlog(bed.node[1].shell, 0).needs_proof);
    proven_in_latest_block = height / 4u;
    cr_expect_not(node_shell_backlog(bed.node[1].shell, 0).needs_proof);
    cr_expect_eq(state(1), NODE_BACKLOG_UNCOUNTED, "until that is final");
    bed.genesis->development = true;
    cr_expect_eq(state(1), NODE_BACKLOG_OPEN);
    bed.genesis->development = false;
    finalize(1, height / 4u, AMPLE);
    cr_expect_eq(state(1), NODE_BACKLOG_OPEN);
}
