/* Whole nodes across the activation of protocol version 2, and how their leaders fill its blocks.
 * [P-16, P-17] */
#include <criterion/criterion.h>
#include <stdio.h>

#include "chain/blocks/oldest.h"
#include "executor/block/costs.h"
#include "node/shell/snapshot.h"
#include "tests/node/shell_bed.h"

#define BATCH 8u
#define ONE NODE_MEMPOOL_RATIO_ONE

static struct shell_bed bed;

static void tear_down(void)
{
    shell_bed_free(&bed);
}

static struct node_shell_status status(uint32_t i)
{
    struct node_shell_status s;
    node_shell_status(bed.node[i].shell, &s);
    return s;
}

static uint32_t pooled(uint32_t i)
{
    struct node_mempool_stats s;
    node_mempool_stats(node_shell_mempool(bed.node[i].shell), &s);
    return s.txs;
}

/* Header and figures only: its views are gone. */
static struct node_block block_at(uint32_t i, uint64_t height)
{
    static uint8_t memory[1u << 20];
    struct td_arena arena;
    struct node_block b;
    td_arena_init(&arena, memory, sizeof memory);
    cr_assert_eq(
        node_block_load(bed.genesis, bed.node[i].shell->reader, height, false, false, &arena, &b),
        TD_OK);
    return b;
}

static uint32_t version_at(uint32_t i, uint64_t height)
{
    const struct node_block b = block_at(i, height);
    return bft_header_version(&b.header);
}

static enum node_mempool_verdict pay(uint32_t i, uint32_t from, uint64_t nonce, uint64_t gas_limit)
{
    return shell_bed_send(
        &bed, i,
        &(struct shell_bed_tx){
            .from = from, .nonce = nonce, .gas_limit = gas_limit, .to = {{0xaa}}});
}

static void wait_for_blocks(uint32_t i, uint64_t count)
{
    const uint64_t head = shell_bed_head(&bed, i);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, i) >= head + count);
}

static void begin_at_version_2(const struct shell_bed_chain *chain)
{
    struct shell_bed_chain c = *chain;
    c.version = 2;
    c.interval_ms = 20;
    shell_bed_init_as(&bed, &c);
    for (uint32_t i = 0; i < c.validators; i++)
        shell_bed_start(&bed, i);
}

/* ---- activation */

Test(shell_versions, validators_become_ready_one_by_one_and_all_follow_the_raise, .fini = tear_down)
{
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 4, .interval_ms = 20, .batch_blocks = BATCH});
    bed.node[0].upgrade = bed.node[1].upgrade = (struct bft_readiness){2, 1};
    for (uint32_t i = 0; i < 4; i++)
        shell_bed_start(&bed, i);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 3) > UINT64_C(3) * BATCH);
    cr_expect_eq(status(0).view.version, 1, "two of four are no quorum");
    cr_expect_eq(status(0).upgrade, NODE_UPGRADE_READY);
    cr_expect_eq(status(3).upgrade, NODE_UPGRADE_UNSET);

    bed.node[2].upgrade = (struct bft_readiness){2, 1};
    for (uint32_t i = 3; i-- > 0;) { /* a restart also ends the wait after a lost raise */
        shell_bed_stop(&bed, i);
        shell_bed_start(&bed, i);
    }
    SHELL_BED_UNTIL(&bed, 120, version_at(3, shell_bed_head(&bed, 3)) == 2);
    cr_expect_eq(status(3).upgrade, NODE_UPGRADE_NONE);

    /* The validator that never was ready takes a transaction, and a follower syncs from genesis. */
    cr_assert_eq(pay(3, 0, 0, 21000), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, status(3).txs_executed == 1);
    /* The stored head can be several blocks behind the one with the transaction. */
    const uint64_t head = bed.node[3].shell->executed + 1u;
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 3) >= head);
    shell_bed_start(&bed, 4);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 4) >= head);
    const struct node_block own = block_at(3, head), synced = block_at(4, head);
    cr_expect(td_hash_eq(&own.exec.result.state_commitment, &synced.exec.result.state_commitment));
    cr_expect_eq(status(4).gas_used, 21000);
    cr_expect_eq(bed.errors, 0);
}

Test(shell_versions, the_pool_changes_its_caps_at_the_raise_and_keeps_them, .fini = tear_down)
{
    static const uint8_t data[TD_TX_DATA_BYTES_MAX];
    const struct shell_bed_tx big = {
        .from = 2, .gas_limit = 2000000, .to = {{0xaa}}, .data = {data, sizeof data}};
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 1, .interval_ms = 20, .batch_blocks = BATCH});
    bed.node[0].upgrade = (struct bft_readiness){2, BATCH + 2u};
    shell_bed_start(&bed, 0);
    cr_expect_eq(status(0).upgrade, NODE_UPGRADE_HEIGHT);
    cr_expect_eq(shell_bed_send(&bed, 0, &big), NODE_MEMPOOL_SIZE);
    cr_assert_eq(pay(0, 0, 1, EXEC_TX_GAS_MAX + 1u), NODE_MEMPOOL_QUEUED);
    cr_assert_eq(pay(0, 1, 1, EXEC_TX_GAS_MAX), NODE_MEMPOOL_QUEUED);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) > UINT64_C(2) * BATCH);
    cr_expect(version_at(0, UINT64_C(2) * BATCH) == 1 &&
              version_at(0, UINT64_C(2) * BATCH + 1u) == 2);
    cr_expect_eq(pooled(0), 1);

    shell_bed_stop(&bed, 0);
    bed.node[0].upgrade.version = 0;
    shell_bed_start(&bed, 0);
    cr_expect_eq(status(0).view.version, 2);
    cr_expect_eq(pay(0, 0, 0, EXEC_TX_GAS_MAX + 1u), NODE_MEMPOOL_GAS_CAP);
    cr_expect_eq(shell_bed_send(&bed, 0, &big), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, status(0).txs_executed == 1);
    cr_expect_eq(bed.errors, 0);
}

/* The file is entries of part 4, length 4 and the bytes; part 0 begins with its version. */
static void raise_snapshot_version(const char *path)
{
    uint8_t entry[8];
    FILE *f = fopen(path, "r+b");
    cr_assert_not_null(f);
    for (long at = 8; fseek(f, at, SEEK_SET) == 0 && fread(entry, 8, 1, f) == 1;) {
        struct td_reader r;
        td_reader_init(&r, entry, sizeof entry);
        if (td_get_u32(&r) == 0) {
            cr_assert_eq(fseek(f, at + 8, SEEK_SET), 0);
            fputc(EXEC_VERSION_MAX + 1, f);
        }
        at += 8 + (long)td_get_u32(&r);
    }
    cr_assert_eq(fclose(f), 0);
}

/* [P-16.5] */
Test(shell_versions, a_snapshot_of_an_unknown_version_costs_its_sender_nothing, .fini = tear_down)
{
    char path[PATH_MAX];
    struct p2p_peer_info peer;
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 1, .interval_ms = 10, .batch_blocks = BATCH});
    bed.snapshot_blocks = 32;
    shell_bed_start(&bed, 0);
    struct shell_snapshots *served = bed.node[0].shell->snapshots;
    SHELL_BED_UNTIL(&bed, 60, served->file_height[0] >= 96 && !served->busy);
    served->blocks = UINT64_MAX; /* no other is made */
    shell_snapshot_path(bed.node[0].shell, path, "", served->file_height[0]);
    raise_snapshot_version(path);

    shell_bed_start(&bed, 1);
    struct node_shell *s = bed.node[1].shell;
    SHELL_BED_UNTIL(&bed, 60, s->snapshots->fetch.excluded[0] != 0);
    cr_assert(p2p_peer_info(s->net, 0, &peer));
    cr_expect_eq(peer.score, 100);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 1) >= 96);
}

/* What eth_config answers with. */
Test(shell_versions, a_snapshot_names_the_time_of_an_upgrade_before_its_headers, .fini = tear_down)
{
    uint64_t ms;
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = 1, .batch_blocks = BATCH});
    bed.node[0].upgrade.version = 3;
    bed.snapshot_blocks = 32;
    shell_bed_start(&bed, 0);
    struct shell_snapshots *served = bed.node[0].shell->snapshots;
    SHELL_BED_UNTIL(&bed, 120, served->file_height[0] > BFT_FINAL_RING + 128u && !served->busy);
    served->blocks = UINT64_MAX;
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 60, node_shell_exit_code(bed.node[1].shell) == NODE_SHELL_AGAIN);
    shell_bed_stop(&bed, 1);
    shell_bed_start(&bed, 1);
    const struct node_shell *s = bed.node[1].shell;
    for (uint32_t version = 2, first = 1; version <= 3; version++) {
        while (version_at(0, first) < version)
            first++;
        cr_assert_gt(s->lowest, first);
        cr_assert_eq(node_history_upgrade_ms(&ms, bed.genesis, s->reader, s->executed, version),
                     TD_OK);
        cr_expect_eq(ms, block_at(0, first).header.ts_ms);
    }
}

/* ---- filling blocks */

Test(shell_versions, calldata_of_128_kib_is_gossiped_and_ordered, .fini = tear_down)
{
    static const uint8_t data[TD_TX_DATA_BYTES_MAX];
    begin_at_version_2(&(struct shell_bed_chain){.validators = 2});
    shell_bed_start(&bed, 2); /* a follower: only gossip takes it to a leader */
    wait_for_blocks(2, 1);
    cr_assert_eq(shell_bed_send(&bed, 2,
                                &(struct shell_bed_tx){.gas_limit = 2000000,
                                                       .to = {{0xaa}},
                                                       .data = {data, sizeof data}}),
                 NODE_MEMPOOL_OK);
    for (uint32_t i = 0; i < 3; i++) {
        SHELL_BED_UNTIL(&bed, 60, status(i).txs_executed == 1);
        cr_expect_eq(status(i).gas_used, 21000u + 10u * sizeof data, "the floor of EIP-7623");
    }
}

/* Until one transfer with the greatest gas limit has run. */
static void learn_inflated_limits(void)
{
    cr_assert_eq(pay(0, 0, 0, EXEC_TX_GAS_MAX), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, status(0).txs_executed == 1);
}

/* By their limits, a block would hold one of them. */
Test(shell_versions, inflated_gas_limits_do_not_occupy_a_block, .fini = tear_down)
{
    begin_at_version_2(&(struct shell_bed_chain){.validators = 1});
    learn_inflated_limits();
    for (uint64_t nonce = 1; nonce <= 100; nonce++)
        cr_assert_eq(pay(0, 0, nonce, EXEC_TX_GAS_MAX), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, status(0).txs_executed > 1);
    cr_expect_eq(status(0).txs_executed, 101);
    cr_expect_eq(status(0).txs_skipped, 0);
}

/* Each uses 9 M gas and is booked at 21,000: a block takes all six and has gas for three. */
Test(shell_versions, skipped_transactions_return_to_the_pool, .fini = tear_down)
{
    begin_at_version_2(&(struct shell_bed_chain){.validators = 1, .code = shell_bed_writer()});
    learn_inflated_limits();
    for (uint64_t nonce = 0; nonce < 6; nonce++)
        cr_assert_eq(shell_bed_write(&bed, 0, 1, nonce, 400), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 60, status(0).txs_executed > 1);
    cr_expect_eq(status(0).txs_skipped, 3);
    cr_expect_eq(pooled(0), 3);
    SHELL_BED_UNTIL(&bed, 60, status(0).txs_executed == 7);
    cr_expect_eq(pooled(0), 0);
}

Test(shell_versions, a_batch_ends_when_its_message_tree_is_half_full, .fini = tear_down)
{
    /* for (i = callvalue; i > 0; i--) call(0x8002, calldata) */
    static const uint8_t SENDER[] = {0x36, 0x5f, 0x5f, 0x37, 0x34, 0x5b, 0x5f, 0x5f, 0x36,
                                     0x5f, 0x5f, 0x61, 0x80, 0x02, 0x5a, 0xf1, 0x50, 0x60,
                                     0x01, 0x90, 0x03, 0x80, 0x60, 0x05, 0x57, 0x00};
    uint8_t call[68] = {[35] = 32}; /* sendToL1("") */
    struct td_hash selector;
    td_keccak256(&selector, "sendToL1(bytes)", 15);
    memcpy(call, selector.b, 4);
    begin_at_version_2(&(struct shell_bed_chain){
        .validators = 1, .code = {SENDER, sizeof SENDER}, .long_batches = true});
    wait_for_blocks(0,
                    UINT64_C(2) * BATCH); /* past the chain's first batch, which ends early too */
    for (uint64_t nonce = 0; nonce < 33; nonce++)
        cr_assert_eq(shell_bed_send(&bed, 0,
                                    &(struct shell_bed_tx){.nonce = nonce,
                                                           .gas_limit = 12000000,
                                                           .value = 1000,
                                                           .to = SHELL_BED_WRITER,
                                                           .data = {call, sizeof call}}),
                     NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 120, status(0).txs_executed == 33);
    const uint64_t full = bed.node[0].shell->executed; /* 33,000 messages */
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 0) > full + TD_EXEC_LAG + 1u);
    uint64_t end = UINT64_C(2) * BATCH + 1u;
    while (end <= full + TD_EXEC_LAG + 1u && !block_at(0, end).header.end_batch)
        end++;
    cr_expect(end > full && end <= full + TD_EXEC_LAG + 1u, "full at %lu, end at %lu", full, end);
}

Test(shell_versions, rates_are_those_of_the_last_sixteen_blocks)
{
    const uint64_t own = (uint64_t)EXEC_NATIVE_V2_BLOCK + EXEC_NATIVE_SHARED;
    struct shell_booking k = {0};
    cr_expect_eq(shell_booking_rates(&k).booking.used_per_limit, ONE);
    shell_booking_note(&k, &(struct node_executed){.height = 1,
                                                   .gas_used = 1000,
                                                   .gas_limits = 7000,
                                                   .native_charged = own + 30000,
                                                   .native_used = 99999999});
    shell_booking_note(
        &k, &(struct node_executed){
                .height = 2, .gas_used = 1000, .gas_limits = 1000, .native_charged = own + 2000});
    for (uint64_t h = 3; h <= 16; h++)
        shell_booking_note(&k, &(struct node_executed){.height = h, .native_charged = own});
    cr_expect_eq(shell_booking_rates(&k).booking.used_per_limit, ONE / 4u);
    cr_expect_eq(shell_booking_rates(&k).booking.units_per_gas, 16u * ONE, "skips do not count");
    shell_booking_note(&k, &(struct node_executed){.height = 17});
    cr_expect_eq(shell_booking_rates(&k).booking.used_per_limit, ONE);
    cr_expect_eq(shell_booking_rates(&k).booking.units_per_gas, 2u * ONE);
    shell_booking_note(&k, &(struct node_executed){.height = 18,
                                                   .gas_used = 1000,
                                                   .gas_limits = 1000,
                                                   .native_charged = own + 2000,
                                                   .time_uncharged = 5000});
    cr_expect_eq(shell_booking_rates(&k).booking.units_per_gas, 7u * ONE);
    cr_expect_eq(shell_booking_rates(&k).charged_per_gas, 2u * ONE);
    const struct shell_rates rates = shell_booking_rates(&k);
    cr_expect_eq(shell_booking_units(&rates, 2u * EXEC_TIME_THRESHOLD_MIN), 7u * ONE);
    cr_expect_eq(shell_booking_units(&rates, EXEC_TIME_THRESHOLD_MIN / 2u), 7u * ONE / 2u);
    cr_expect_eq(shell_booking_units(&rates, EXEC_TIME_THRESHOLD_MIN / 4u), 2u * ONE);
}
