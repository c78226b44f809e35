/* One sequencer with real files and sockets: its pace, start check and clock, and its followers.
 * Times are only bounded from below, which a slow machine cannot break. */
#define _GNU_SOURCE /* pthread_getname_np, syscall */
#include <criterion/criterion.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/host/file.h"
#include "node/shell/early.h"
#include "p2p/noise.h"
#include "tests/node/shell_bed.h"

#define MS INT64_C(1000000)
#define SECONDS 60
#define FOLLOWER 1u

static struct shell_bed bed;
static struct node_shell_options wanted; /* of node 0: the members that `tune` copies */
static struct node_shell_follower follower;

static _Atomic enum { DISK_WORKS, DISK_HANGS, DISK_FAILS } guard_disk;

static void tear_down(void)
{
    guard_disk = DISK_WORKS;
    shell_bed_free(&bed);
}

TestSuite(sequencer, .fini = tear_down);

static void tune(struct node_shell_options *o)
{
    o->block_gap_ns = wanted.block_gap_ns;
    o->gas_per_second = wanted.gas_per_second;
    o->idle_wait_ns = wanted.idle_wait_ns;
    o->followers = &follower;
    o->follower_count = wanted.follower_count;
}

static void init(void)
{
    const uint8_t secret[32] = {8, [31] = FOLLOWER + 1u}; /* as the bed makes it */
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = 1, .version = 2});
    bed.node[0].tune = tune;
    wanted.block_gap_ns = 5 * MS;
    p2p_noise_public(follower.id, secret);
}

static struct node_shell_status status(uint32_t node)
{
    struct node_shell_status s;
    node_shell_status(bed.node[node].shell, &s);
    return s;
}

static void run_to(uint64_t height)
{
    SHELL_BED_UNTIL(&bed, SECONDS, shell_bed_head(&bed, 0) >= height);
}

/* ---- pace */

Test(sequencer, blocks_keep_their_gap_under_load)
{
    struct td_hash hash;
    init();
    wanted.block_gap_ns = 100 * MS;
    const uint64_t began = shell_bed_now_ns();
    shell_bed_start(&bed, 0);
    for (uint64_t nonce = 0; nonce < 8; nonce++) {
        cr_assert_eq(shell_bed_transfer(&bed, 0, 0, nonce, &hash), NODE_MEMPOOL_OK);
        SHELL_BED_UNTIL(&bed, SECONDS, status(0).txs_executed > nonce);
    }
    cr_expect_geq(status(0).view.final_height, 8);
    cr_expect_geq(shell_bed_now_ns() - began, (status(0).view.final_height - 1u) * 100 * MS);
}

Test(sequencer, idle_blocks_wait)
{
    init();
    wanted.idle_wait_ns = 100 * MS;
    const uint64_t began = shell_bed_now_ns();
    shell_bed_start(&bed, 0);
    run_to(5);
    cr_expect_geq(shell_bed_now_ns() - began, 500 * MS);
}

Test(sequencer, gas_is_limited_by_the_second_and_all_is_ordered)
{
    struct td_hash hash;
    init();
    wanted.gas_per_second = UINT64_C(20) * 21000;
    wanted.idle_wait_ns = 100 * MS;
    const uint64_t began = shell_bed_now_ns();
    shell_bed_start(&bed, 0);
    for (uint64_t nonce = 0; nonce < 41; nonce++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, 0, nonce, &hash), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, SECONDS, status(0).txs_executed == 41);
    cr_expect_geq(shell_bed_now_ns() - began, 1000 * MS, "20 at once, 20 a second, one on credit");
}

/* ---- one write of the guard for a block */

static _Atomic bool guard_waits;
static _Atomic uint64_t guard_syncs;

/* In place of the system's, for SQLite. */
int fdatasync(int fd)
{
    char thread[16] = "";
    if (pthread_getname_np(pthread_self(), thread, sizeof thread) == 0 &&
        strcmp(thread, "signer") == 0) {
        while (guard_disk == DISK_HANGS) {
            guard_waits = true;
            usleep(1000);
        }
        guard_waits = false;
        guard_syncs++;
        errno = EIO;
        if (guard_disk == DISK_FAILS)
            return -1;
    }
    return (int)syscall(SYS_fdatasync, fd);
}

Test(sequencer, a_block_takes_one_sync_of_the_guard_and_one_for_its_attestation_at_most)
{
    init();
    shell_bed_start(&bed, 0);
    run_to(2);
    const uint64_t syncs = guard_syncs, round = status(0).view.round;
    run_to(42);
    const uint64_t rounds = status(0).view.round - round;
    cr_expect_gt(guard_syncs, syncs);
    cr_expect_leq(guard_syncs - syncs, 2u * rounds + 8u);
}

/* Until the guard's disk hangs on a proposal with a transfer.  Returns its round. */
static uint64_t hang_in_a_round(void)
{
    struct node_shell *s = bed.node[0].shell;
    struct td_hash hash;
    for (uint64_t nonce = 0;; nonce++) {
        cr_assert_lt(nonce, 100);
        SHELL_BED_UNTIL(&bed, SECONDS,
                        s->stats.txs_executed == nonce && s->written == s->chain_serial &&
                            s->view.attested_height == s->final && s->final > 0 &&
                            !shell_withholds(s));
        guard_disk = DISK_HANGS;
        cr_assert_eq(shell_bed_transfer(&bed, 0, 0, nonce, &hash), NODE_MEMPOOL_OK);
        SHELL_BED_UNTIL(&bed, SECONDS, guard_waits);
        if (shell_withholds(s) && s->written < s->chain_serial)
            return s->view.high_qc_round;
        guard_disk = DISK_WORKS;
    }
}

static void expect_silence_about(uint64_t round)
{
    const struct node_shell *s = bed.node[0].shell;
    const uint64_t written = s->written, executed = s->executed;
    shell_bed_start(&bed, FOLLOWER + 1u); /* it is sent a Status with the highest QC */
    SHELL_BED_UNTIL(&bed, SECONDS, p2p_peer_count(s->net) == 2 && s->early.flush_wanted);
    for (uint32_t turn = 0; turn < 40; turn++)
        shell_bed_turn(&bed, 5);
    for (uint32_t i = FOLLOWER; i <= FOLLOWER + 1u; i++)
        cr_expect_lt(status(i).view.high_qc_round, round, "node %u", i);
    cr_expect(s->written == written && s->executed == executed);
}

static void start_with_a_follower(void)
{
    init();
    wanted.idle_wait_ns = 100 * MS;
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, FOLLOWER);
    SHELL_BED_UNTIL(&bed, SECONDS, shell_bed_head(&bed, FOLLOWER) >= 2);
}

Test(sequencer, nothing_leaves_before_the_guard_has_it)
{
    start_with_a_follower();
    expect_silence_about(hang_in_a_round());
    const uint64_t head = shell_bed_head(&bed, 0), txs = status(0).txs_executed;
    guard_disk = DISK_WORKS;
    SHELL_BED_UNTIL(&bed, SECONDS, shell_bed_head(&bed, FOLLOWER + 1u) >= head + 3u);
    cr_expect_eq(status(FOLLOWER + 1u).txs_executed, txs + 1u);
}

Test(sequencer, nothing_leaves_when_the_guard_fails)
{
    start_with_a_follower();
    const uint64_t round = hang_in_a_round(), head = shell_bed_head(&bed, 0);
    guard_disk = DISK_FAILS;
    SHELL_BED_UNTIL(&bed, SECONDS, node_shell_exit_code(bed.node[0].shell) == NODE_EXIT_IO);
    shell_bed_stop(&bed, 0);
    SHELL_BED_UNTIL(&bed, SECONDS, p2p_peer_count(bed.node[FOLLOWER].shell->net) == 0);
    cr_expect_lt(status(FOLLOWER).view.high_qc_round, round);
    guard_disk = DISK_WORKS;
    shell_bed_start(&bed, 0);
    SHELL_BED_UNTIL(&bed, SECONDS, shell_bed_head(&bed, FOLLOWER) >= head + 3u);
    cr_expect_eq(status(FOLLOWER).evidence_seen, 0);
}

/* ---- the start check */

static void copy(const char *from, const char *to)
{
    size_t len = 0;
    uint8_t *bytes = td_file_read(from, SIZE_MAX / 2u, &len);
    cr_assert_not_null(bytes, "%s", from);
    const struct td_bytes whole = td_bytes_of(bytes, len);
    cr_assert_eq(td_file_replace(to, 0600, &whole, 1), 0);
    free(bytes);
}

/* Puts the backup in the place of a stopped node's file, or makes that backup. */
static void backup(const char *file, bool restore)
{
    char other[PATH_MAX + 8];
    (void)snprintf(other, sizeof other, "%s-wal", file);
    if (restore)
        (void)remove(other);
    (void)snprintf(other, sizeof other, "%s.old", file);
    copy(restore ? other : file, restore ? file : other);
}

/* A backup at about block 3, and a stopped sequencer whose follower is at least 40 further. */
static void outrun_backup(void)
{
    init();
    shell_bed_start(&bed, 0);
    run_to(3);
    shell_bed_stop(&bed, 0);
    backup(bed.node[0].database, false);
    backup(bed.node[0].guard, false);
    shell_bed_start(&bed, 0);
    const uint64_t goal = shell_bed_head(&bed, 0) + 40u;
    shell_bed_start(&bed, FOLLOWER);
    SHELL_BED_UNTIL(&bed, SECONDS, shell_bed_head(&bed, FOLLOWER) >= goal);
    shell_bed_stop(&bed, 0);
    bed.node[0].follower = true; /* without its key, to hand over the last blocks */
    shell_bed_start(&bed, 0);
    SHELL_BED_UNTIL(&bed, SECONDS, shell_bed_head(&bed, FOLLOWER) >= status(0).view.final_height);
    shell_bed_stop(&bed, 0);
    bed.node[0].follower = false;
    wanted.follower_count = 1;
}

static bool refuses(const char *why)
{
    const struct node_shell_status s = status(0);
    cr_assert_eq(s.view.mode, BFT_MODE_STARTING);
    return s.start_error != NULL && strstr(s.start_error, why) != NULL;
}

Test(sequencer, an_old_backup_signs_nothing_even_after_it_has_synced)
{
    struct bft_guard before, after;
    outrun_backup();
    backup(bed.node[0].database, true);
    backup(bed.node[0].guard, true);
    shell_bed_guard(&bed, 0, &before);
    shell_bed_start(&bed, 0);
    cr_expect(refuses("has not reported its head"));
    SHELL_BED_UNTIL(&bed, SECONDS,
                    refuses("old copy") && shell_bed_head(&bed, 0) >= before.vote.height + 30u);
    shell_bed_stop(&bed, 0);
    shell_bed_stop(&bed, FOLLOWER);
    wanted.follower_count = 0;
    shell_bed_start(&bed, 0);
    cr_expect(refuses("old copy"));
    shell_bed_stop(&bed, 0);
    shell_bed_guard(&bed, 0, &after);
    cr_expect(after.vote.height == before.vote.height && after.vote.round == before.vote.round);
}

Test(sequencer, without_an_l1_or_the_profile_it_needs_a_follower_too)
{
    init();
    bed.genesis->development = false;
    bed.genesis->contract = (struct td_addr){};
    shell_bed_start(&bed, 0);
    cr_expect(refuses("sequencer.followers is empty"));
}

Test(sequencer, on_a_production_chain_it_signs_only_with_a_follower)
{
    init();
    bed.genesis->development = false;
    bed.genesis->profile = NODE_PROFILE_SINGLE;
    shell_bed_start(&bed, 0);
    cr_expect(refuses("sequencer.followers is empty"));
    shell_bed_stop(&bed, 0);
    wanted.follower_count = 1;
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, FOLLOWER);
    run_to(3);
}

/* Runs until the follower has that block, and opens the sequencer again when its shell asks for
 * that, as node_run does.  Returns how often it asked. */
static uint32_t recover_to(uint64_t goal)
{
    uint32_t reopened = 0;
    for (; reopened < 2; reopened++) {
        const struct node_shell *s = bed.node[0].shell;
        SHELL_BED_UNTIL(&bed, SECONDS,
                        shell_bed_head(&bed, FOLLOWER) >= goal || node_shell_exit_code(s) != 0);
        if (node_shell_exit_code(s) == 0)
            break;
        cr_assert_eq(node_shell_exit_code(s), NODE_SHELL_AGAIN);
        shell_bed_stop(&bed, 0);
        shell_bed_start(&bed, 0);
    }
    cr_expect_null(status(0).start_error);
    cr_expect_eq(status(FOLLOWER).evidence_seen, 0);
    return reopened;
}

Test(sequencer, with_the_current_guard_it_takes_the_blocks_from_its_follower_and_goes_on)
{
    struct bft_guard guard;
    outrun_backup();
    backup(bed.node[0].database, true);
    shell_bed_guard(&bed, 0, &guard);
    shell_bed_start(&bed, 0);
    cr_expect_leq(recover_to(guard.vote.height + 4u), 1);
}

static bool says_guard_is_ahead(void)
{
    const char *why = status(0).start_error;
    return why != NULL && strstr(why, "the sign guard is ahead of the chain") != NULL;
}

/* The database goes back to block 3.  The stopped follower has all blocks, at least `height`, and
 * no attestation of the last.  Returns that block's height. */
static uint64_t lose_blocks(uint64_t height)
{
    init();
    wanted.idle_wait_ns = 15 * MS;
    shell_bed_start(&bed, 0);
    run_to(3);
    shell_bed_stop(&bed, 0);
    backup(bed.node[0].database, false);
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, FOLLOWER);
    const struct node_shell *s = bed.node[0].shell, *f = bed.node[FOLLOWER].shell;
    SHELL_BED_UNTIL(&bed, SECONDS,
                    f->final >= height && f->view.attested_height < f->final &&
                        s->view.last_voted == f->view.final_slot.round &&
                        s->view.epoch == f->view.final_slot.epoch && f->final % 64u != 0);
    const uint64_t top = f->final;
    shell_bed_stop(&bed, FOLLOWER);
    shell_bed_stop(&bed, 0);
    backup(bed.node[0].database, true);
    shell_bed_start(&bed, 0);
    cr_expect(says_guard_is_ahead());
    shell_bed_start(&bed, FOLLOWER);
    return top;
}

static uint32_t expect_recovery(uint64_t height)
{
    return recover_to(lose_blocks(height) + UINT64_C(2) * TD_ATTEST_WINDOW);
}

Test(sequencer, it_says_that_blocks_are_lost_until_a_follower_brings_them)
{
    cr_expect_leq(expect_recovery(36), 1);
}

Test(sequencer, it_opens_again_by_itself_if_the_lost_blocks_were_of_two_epochs)
{
    cr_expect_eq(expect_recovery(70), 1);
}

Test(sequencer, it_says_so_too_if_only_a_few_blocks_are_lost)
{
    init();
    wanted.idle_wait_ns = 20 * MS;
    shell_bed_start(&bed, 0);
    run_to(3);
    shell_bed_stop(&bed, 0);
    backup(bed.node[0].database, false);
    shell_bed_start(&bed, 0);
    run_to(shell_bed_head(&bed, 0) + 12u);
    shell_bed_stop(&bed, 0);
    backup(bed.node[0].database, true);
    shell_bed_start(&bed, 0);
    SHELL_BED_UNTIL(&bed, 20, says_guard_is_ahead());
}

static bool l1_answers;
static uint64_t l1_block;

static bool committed(void *ctx, uint64_t *last_block)
{
    (void)ctx;
    *last_block = l1_block;
    return l1_answers;
}

static bool no_origin(void *ctx, uint64_t most, struct bft_origin *out)
{
    (void)ctx, (void)most, (void)out;
    return false;
}

static void consumed(void *ctx, uint64_t index)
{
    (void)ctx, (void)index;
}

static uint64_t no_time(void *ctx, uint64_t index)
{
    (void)ctx, (void)index;
    return 0;
}

Test(sequencer, it_signs_only_when_l1_has_answered_and_is_not_ahead)
{
    static const struct node_shell_l1 L1 = {
        .newest = no_origin, .consumed = consumed, .entry_time = no_time, .committed = committed};
    init();
    bed.genesis->profile = NODE_PROFILE_SINGLE;
    bed.node[0].l1 = &L1;
    shell_bed_start(&bed, 0);
    cr_expect(refuses("L1 has not reported"));
    l1_answers = true;
    l1_block = 1;
    SHELL_BED_UNTIL(&bed, SECONDS, refuses("L1 has block 1, and it has 0"));
    l1_block = 0;
    run_to(2);
    cr_expect_null(status(0).start_error);
    shell_bed_stop(&bed, 0);
    bed.genesis->profile = NODE_PROFILE_NONE;
    l1_answers = false;
    shell_bed_start(&bed, 0);
    cr_expect_eq(status(0).view.mode, BFT_MODE_ACTIVE, "without the profile it does not wait");
}

/* The first set may have had this key alone, and the current one many. */
Test(sequencer, a_replaced_guard_asks_l1_also_without_the_profile)
{
    static const struct node_shell_l1 L1 = {
        .newest = no_origin, .consumed = consumed, .entry_time = no_time, .committed = committed};
    init();
    bed.genesis->profile = NODE_PROFILE_NONE;
    bed.node[0].l1 = &L1;
    bed.node[0].lost_guard = l1_answers = true;
    l1_block = 500;
    shell_bed_start(&bed, 0);
    cr_expect(refuses("L1 has block 500, and it has 0"));
}

/* ---- the clock */

#define HOURS_8_MS INT64_C(28800000)

static _Atomic int64_t clock_off_ms;
static int64_t l1_off_ms;

static uint64_t true_ms(void)
{
    const struct td_clock system = td_clock_system();
    return td_clock_wall_ms(&system);
}

static uint64_t wall_off(void *ctx)
{
    (void)ctx;
    return true_ms() + (uint64_t)clock_off_ms;
}

static void with_wrong_clock(struct node_shell_options *o)
{
    tune(o);
    o->clock.wall_ms = wall_off;
}

static void latest(void *ctx, bool urgent, struct node_l1_latest *out)
{
    static uint64_t readings;
    (void)ctx, (void)urgent;
    *out = (struct node_l1_latest){++readings, (true_ms() + (uint64_t)l1_off_ms) / 1000u};
}

static void expect_blocks_that_l1_takes(void)
{
    run_to(shell_bed_head(&bed, 0) + 5u);
    cr_expect_leq(status(0).head_ts_ms, true_ms() + 60000u);
}

Test(sequencer, a_clock_that_jumps_gets_into_no_block_unless_l1_confirms_it)
{
    static const struct node_shell_l1 L1 = {
        .newest = no_origin, .consumed = consumed, .entry_time = no_time, .latest = latest};
    init();
    bed.node[0].tune = with_wrong_clock;
    bed.node[0].l1 = &L1;
    shell_bed_start(&bed, 0);
    run_to(2);
    clock_off_ms = HOURS_8_MS;
    expect_blocks_that_l1_takes();
    SHELL_BED_UNTIL(&bed, SECONDS, status(0).clock_problem != NULL);
    cr_expect_lt(status(0).clock_skew_ns, -(HOURS_8_MS - 60000) * MS);
    shell_bed_stop(&bed, 0);
    shell_bed_start(&bed, 0);
    expect_blocks_that_l1_takes();
    l1_off_ms = HOURS_8_MS; /* it was a suspend */
    SHELL_BED_UNTIL(&bed, SECONDS, status(0).head_ts_ms > true_ms() + HOURS_8_MS - 60000);
    cr_expect_null(status(0).clock_problem);
}

/* Each block is a millisecond later than its parent, so faster ones would leave L1's time behind.
 */
Test(sequencer, blocks_are_slowed_while_their_timestamps_are_ahead)
{
    init();
    wanted.block_gap_ns = wanted.idle_wait_ns = 0;
    bed.node[0].tune = with_wrong_clock;
    clock_off_ms = HOURS_8_MS;
    shell_bed_start(&bed, 0);
    run_to(3);
    shell_bed_stop(&bed, 0);
    clock_off_ms = 0;
    shell_bed_start(&bed, 0);
    run_to(shell_bed_head(&bed, 0) + 3u);
    const uint64_t began = shell_bed_now_ns();
    run_to(shell_bed_head(&bed, 0) + 50u);
    cr_expect_geq(shell_bed_now_ns() - began, 300 * MS, "10 ms each, but for fillers");
}

Test(sequencer, a_follower_measures_its_clock_against_the_leaders)
{
    init();
    bed.node[FOLLOWER].tune = with_wrong_clock;
    clock_off_ms = -HOURS_8_MS;
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, FOLLOWER);
    cr_expect_not(status(FOLLOWER).clock_known);
    SHELL_BED_UNTIL(&bed, SECONDS, status(FOLLOWER).clock_known);
    cr_expect_gt(status(FOLLOWER).clock_skew_ns, (HOURS_8_MS - 60000) * MS);
    shell_bed_stop(&bed, 0); /* by its clock, the newest block is in the future */
    SHELL_BED_UNTIL(&bed, SECONDS, status(FOLLOWER).head_age_ns > 300 * MS);
}

/* ---- being current */

Test(sequencer, a_follower_is_current_at_a_confirmed_head_whatever_another_peer_claims)
{
    init();
    shell_bed_start(&bed, 0);
    run_to(60);
    SHELL_BED_UNTIL(&bed, SECONDS, status(0).sync == NODE_SYNC_CURRENT);
    const uint64_t top = shell_bed_head(&bed, 0);
    shell_bed_start(&bed, FOLLOWER);
    cr_expect_eq(status(FOLLOWER).sync, NODE_SYNC_UNCONFIRMED);
    for (uint32_t i = 0; i <= FOLLOWER; i++) {
        struct node_shell *s = bed.node[i].shell;
        s->peers[BFT_PEERS_MAX - 1u] = (struct shell_peer){
            .up = true, .has_status = true, .status_ns = shell_mono(s), .final_height = UINT64_MAX};
    }
    SHELL_BED_UNTIL(&bed, SECONDS, status(FOLLOWER).sync == NODE_SYNC_CURRENT);
    cr_expect_geq(shell_bed_head(&bed, FOLLOWER), top);
    cr_expect_leq(status(FOLLOWER).highest_known, status(0).highest_known);
    cr_expect_leq(status(0).highest_known, status(0).view.final_height);
    bed.node[FOLLOWER].shell->peers[BFT_PEERS_MAX - 1u].up = false;
    shell_bed_stop(&bed, 0);
    SHELL_BED_UNTIL(&bed, SECONDS, p2p_peer_count(bed.node[FOLLOWER].shell->net) == 0);
    cr_expect_neq(status(FOLLOWER).sync, NODE_SYNC_CURRENT);
}

/* From now on the follower does not know the sequencer as a validator, as behind a sentry. */
static void start_behind_a_sentry(void)
{
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, FOLLOWER);
    SHELL_BED_UNTIL(&bed, SECONDS,
                    status(FOLLOWER).clock_known && status(FOLLOWER).sync == NODE_SYNC_CURRENT);
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        bed.node[FOLLOWER].shell->peers[i].addr = (struct td_addr){{0}};
}

Test(sequencer, a_follower_is_current_while_blocks_arrive_whose_time_lags)
{
    init();
    bed.node[FOLLOWER].tune = with_wrong_clock;
    clock_off_ms = HOURS_8_MS;
    start_behind_a_sentry();
    SHELL_BED_UNTIL(&bed, 20, status(FOLLOWER).sync == NODE_SYNC_CURRENT);
    bed.node[FOLLOWER].shell->catchup.begun_ns -= HOURS_8_MS * MS;
    cr_expect_lt(status(FOLLOWER).head_age_ns, HOURS_8_MS / 2 * MS);
}

Test(sequencer, false_claims_of_most_peers_do_not_count_while_proposals_become_final)
{
    init();
    start_behind_a_sentry();
    struct node_shell *s = bed.node[FOLLOWER].shell;
    for (uint32_t i = 1; i <= 2; i++)
        s->peers[BFT_PEERS_MAX - i] = (struct shell_peer){
            .up = true, .has_status = true, .status_ns = shell_mono(s), .final_height = UINT64_MAX};
    cr_assert_leq(status(FOLLOWER).highest_known, status(0).highest_known);
    SHELL_BED_UNTIL(&bed, SECONDS, status(FOLLOWER).sync == NODE_SYNC_CURRENT);
}

/* ---- inversions */

static void by_arrival(struct node_shell_options *o)
{
    o->mempool.by_arrival = true;
}

static uint64_t inversions(uint32_t node)
{
    struct node_shell_validator leader;
    cr_assert_eq(node_shell_validators(bed.node[node].shell, &leader, 1), 1);
    return leader.slots.inversions;
}

Test(sequencer, a_follower_counts_who_is_passed_over_while_blocks_continue)
{
    struct td_hash hash;
    init();
    wanted.idle_wait_ns = 100 * MS;
    bed.node[FOLLOWER].tune = by_arrival;
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, FOLLOWER);
    SHELL_BED_UNTIL(&bed, SECONDS, shell_bed_head(&bed, FOLLOWER) >= 2);
    cr_assert_eq(shell_bed_transfer(&bed, 0, 0, 0, &hash), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, SECONDS, status(FOLLOWER).txs_executed == 1);
    cr_expect_eq(inversions(FOLLOWER), 0);
    cr_assert_eq(shell_bed_hide(&bed, FOLLOWER, 1, 0), NODE_MEMPOOL_OK);
    for (uint64_t nonce = 1; inversions(FOLLOWER) == 0; nonce++) {
        cr_assert_lt(nonce, 1000);
        cr_assert_eq(shell_bed_transfer(&bed, 0, 0, nonce, &hash), NODE_MEMPOOL_OK);
        SHELL_BED_UNTIL(&bed, SECONDS, status(FOLLOWER).txs_executed > nonce);
    }
    cr_expect_eq(inversions(0), 0, "a node that orders by tip counts nothing");
}
