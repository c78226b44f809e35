/* Whole nodes of which one has its key at a remote signer.  With two validators every block needs
 * that key, so a growing chain shows that it signs. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <time.h>

#include "node/shell/remote.h"
#include "node/shell/shell_internal.h"
#include "tests/node/signer_bed.h"

static struct shell_bed bed;
static struct signer_bed signer;
static struct node_signer_remote remotes[SHELL_BED_NODES];

static atomic_bool disk_stands_still;

static void tear_down(void)
{
    atomic_store(&disk_stands_still, false);
    signer_bed_free(&signer);
    shell_bed_free(&bed);
}

TestSuite(shell_remote, .fini = tear_down);

static struct node_shell_status status_of(uint32_t i)
{
    struct node_shell_status s;
    node_shell_status(bed.node[i].shell, &s);
    return s;
}

static bool says(uint32_t i, const char *words)
{
    const char *error = status_of(i).signer_error;
    return error != NULL && strstr(error, words) != NULL;
}

/* A home without key or guard. */
static void start_remote(uint32_t i, bool knows_address)
{
    remotes[i].signer = signer.peer;
    snprintf(remotes[i].address_path, sizeof remotes[i].address_path, "%s/%u.address", bed.dir, i);
    cr_assert(!knows_address ||
              node_signer_address_write(remotes[i].address_path, &signer.validator));
    bed.node[i].follower = true;
    bed.node[i].remote = &remotes[i];
    shell_bed_start(&bed, i);
}

static void start(uint32_t validators, bool long_epochs)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = validators,
                                                      .interval_ms = long_epochs ? 20 : 0,
                                                      .long_batches = long_epochs});
    signer_bed_init(&signer, &bed);
    signer_bed_start(&signer);
    bed.relay_saved_min = 1; /* node 0 alone sends its proposals as shards */
    start_remote(0, true);
    bed.relay_saved_min = 0;
    for (uint32_t i = 1; i < validators; i++)
        shell_bed_start(&bed, i);
}

static void grow(uint32_t i, uint64_t blocks)
{
    const uint64_t goal = shell_bed_head(&bed, i) + blocks;
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, i) >= goal);
}

static void expect_no_harm(void)
{
    for (uint32_t i = 0; i < SHELL_BED_NODES; i++)
        cr_expect(bed.node[i].shell == NULL || (status_of(i).evidence_seen == 0 &&
                                                node_shell_exit_code(bed.node[i].shell) == 0),
                  "node %u", i);
    cr_expect_eq(bed.errors, 0);
}

/* The signer stops between any two turns of the loop, mostly with a request or answer under way. */
Test(shell_remote, signing_goes_on_after_restarts_of_either_side)
{
    start(2, true);
    for (uint32_t i = 0; i < 6; i++) {
        grow(1, 2);
        for (uint32_t turn = 0; turn < 3u * i; turn++)
            shell_bed_turn(&bed, 5);
        if (i % 3u == 2) {
            shell_bed_stop(&bed, 0);
            shell_bed_start(&bed, 0);
            continue;
        }
        signer_bed_stop(&signer);
        SHELL_BED_UNTIL(&bed, 20, status_of(0).signer_error != NULL);
        signer_bed_reopen(&signer, false);
        signer_bed_start(&signer);
    }
    grow(1, 14); /* more than the attestation window */
    expect_no_harm();
}

/* The other validator stops, so that the node asks for a timeout; the signer stops as soon as that
 * is asked for, or has signed it and its answer is lost. */
static void lose_timeout(bool is_signed)
{
    start(2, true);
    grow(1, 3);
    shell_bed_stop(&bed, 1);
    SHELL_BED_UNTIL(&bed, 20, status_of(0).view.last_timeout == status_of(0).view.round);
    signer_bed_stop(&signer);
    const struct bft_view v = status_of(0).view;
    const struct node_signer_request timeout = {
        .kind = NODE_SIGNER_SIGN,
        .message = {BFT_SIGNED_TIMEOUT,
                    .u.timeout = {v.epoch, v.round, v.high_qc_round, v.signer, {{0}}}}};
    cr_assert(!is_signed || signer_bed_ask(&signer, timeout).kind == NODE_SIGNER_SIGNATURE);
    SHELL_BED_UNTIL(&bed, 20, status_of(0).view.detached);
    signer_bed_start(&signer);
    shell_bed_start(&bed, 1);
    grow(1, 3);
    expect_no_harm();
}

Test(shell_remote, a_lost_request_is_made_again)
{
    lose_timeout(false);
}

Test(shell_remote, a_lost_answer_is_taken_from_the_guard)
{
    lose_timeout(true);
}

Test(shell_remote, without_its_signer_a_node_follows_and_says_so)
{
    start(4, true);
    SHELL_BED_UNTIL(&bed, 60, status_of(1).relay.whole > 0); /* shards signed by the signer */
    cr_expect_null(status_of(0).signer_error);
    signer_bed_stop(&signer);
    SHELL_BED_UNTIL(&bed, 20, says(0, "refused"));
    cr_expect_eq(status_of(0).signer_losses, 1);
    grow(0, 4);
    shell_bed_stop(&bed, 0);
    shell_bed_start(&bed, 0);
    grow(0, 4);
    signer_bed_start(&signer);
    shell_bed_stop(&bed, 3); /* from here on every quorum needs node 0 */
    grow(1, 4);
    cr_expect_null(status_of(0).signer_error);
    expect_no_harm();
}

Test(shell_remote, a_second_node_stands_by_and_takes_over)
{
    start(2, true);
    grow(1, 3);
    start_remote(4, true);
    SHELL_BED_UNTIL(&bed, 20, says(4, "serves another node"));
    grow(4, 6);
    cr_expect_null(status_of(0).signer_error);
    shell_bed_stop(&bed, 0);
    grow(1, 14);
    shell_bed_start(&bed, 0);
    SHELL_BED_UNTIL(&bed, 20, says(0, "serves another node"));
    grow(0, 3);
    expect_no_harm();
}

Test(shell_remote, a_fresh_node_on_an_old_signer_votes_in_a_later_epoch_unaided)
{
    start(2, false);
    SHELL_BED_UNTIL(&bed, 60, shell_bed_head(&bed, 1) >= 70);
    shell_bed_stop(&bed, 0);
    start_remote(4, false);
    SHELL_BED_UNTIL(&bed, 20, node_shell_exit_code(bed.node[4].shell) == NODE_SHELL_AGAIN);
    shell_bed_stop(&bed, 4);
    shell_bed_start(&bed, 4);
    grow(1, 14);
    expect_no_harm();
}

static uint64_t newest_epoch_at_the_signer(void)
{
    struct bft_guard guard;
    const struct node_signer_answer answer = signer_bed_ask(
        &signer, (struct node_signer_request){.kind = NODE_SIGNER_ATTACH, .host = "a", .port = 1});
    cr_assert_eq(bft_guard_decode(&guard, answer.guard.ptr, answer.guard.len), TD_OK);
    return guard.commit.epoch > guard.timeout.epoch ? guard.commit.epoch : guard.timeout.epoch;
}

static void slow_writer(void *ctx, struct node_job *jobs)
{
    while (atomic_load(&disk_stands_still))
        nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
    shell_writer_run(ctx, jobs);
}

/* After a crash the node would be in an epoch in which its key may sign nothing any more. */
Test(shell_remote, the_signer_hears_of_no_epoch_that_is_not_on_the_nodes_disk)
{
    start(4, false);
    struct node_shell *s = bed.node[0].shell;
    SHELL_BED_UNTIL(&bed, 60, node_thread_waiting(s->writer) == 0);
    node_thread_stop(s->writer, 1);
    s->writer = node_thread_new(s->mailbox, "writer", s, slow_writer);
    SHELL_BED_UNTIL(&bed, 60, status_of(0).view.final_height >= 55);
    cr_assert(status_of(0).view.mode == BFT_MODE_ACTIVE && status_of(0).view.epoch == 0);
    atomic_store(&disk_stands_still, true);
    SHELL_BED_UNTIL(&bed, 60, status_of(0).view.epoch == 1 && status_of(0).view.round >= 4);
    cr_expect_eq(newest_epoch_at_the_signer(), 0);
    atomic_store(&disk_stands_still, false);
    SHELL_BED_UNTIL(&bed, 60, newest_epoch_at_the_signer() >= 1);
    cr_expect_eq(status_of(0).signer_losses, 0);
}

Test(shell_remote, a_fresh_node_resumes_from_the_certificates_at_the_signer)
{
    start(2, true);
    grow(1, 5);
    shell_bed_stop(&bed, 0);
    shell_bed_stop(&bed, 1);
    start_remote(4, true);
    SHELL_BED_UNTIL(&bed, 20, !status_of(4).view.detached);
    const struct bft_view v = status_of(4).view;
    cr_expect(v.last_voted >= 5 && v.round >= v.last_voted && v.high_qc_round >= v.last_commit);
}

Test(shell_remote, a_signer_that_lost_its_guard_gets_nothing_to_sign)
{
    start(2, true);
    grow(1, 3);
    signer_bed_stop(&signer);
    signer_bed_reopen(&signer, true);
    signer_bed_start(&signer);
    SHELL_BED_UNTIL(&bed, 20, says(0, "older than this node's copy"));
    cr_expect(status_of(0).view.detached);

    start_remote(4, true); /* it has no copy, and is kept out while node 0 runs */
    SHELL_BED_UNTIL(&bed, 20, says(4, "serves another node") || !status_of(4).view.detached);
    cr_expect(status_of(4).view.detached);
    shell_bed_stop(&bed, 0); /* then its peers know */
    SHELL_BED_UNTIL(&bed, 20, status_of(4).view.mode == BFT_MODE_PASSIVE);
    expect_no_harm();
}

/* An attestation of node 0's key, far ahead, arrives as from a peer. */
static void send_own_message(bool by_the_signer)
{
    struct bft_msg m = {.kind = BFT_MSG_ATTEST};
    m.u.attest.fields.height = status_of(0).view.attested_height + 15u;
    m.u.attest.signer = status_of(0).view.signer;
    const struct node_signer_request request = {
        .kind = NODE_SIGNER_SIGN, .message = {BFT_SIGNED_ATTEST, .u.attest = m.u.attest}};
    cr_assert(!by_the_signer || signer_bed_ask(&signer, request).kind == NODE_SIGNER_SIGNATURE);
    shell_step(bed.node[0].shell,
               &(struct bft_event){.kind = BFT_EV_MESSAGE, .peer = BFT_NO_PEER, .u.msg = &m});
    cr_expect(status_of(0).view.detached);
}

static void meet_own_message(bool by_the_signer)
{
    start(2, true);
    grow(1, 3);
    send_own_message(by_the_signer);
    SHELL_BED_UNTIL(&bed, 20, !status_of(0).view.detached);
}

Test(shell_remote, the_signer_is_never_free_for_a_standby_while_a_message_is_judged)
{
    start(2, true);
    grow(1, 3);
    /* Whoever connects from now on is a stranger, so only the old connection can attach. */
    signer.nodes[0][0] ^= 1u;
    send_own_message(false);
    SHELL_BED_UNTIL(&bed, 20, !status_of(0).view.detached || says(0, "is not in the signer's"));
    cr_expect_eq(node_shell_exit_code(bed.node[0].shell), NODE_EXIT_SAFETY_HALT);
}

Test(shell_remote, what_the_signer_signed_for_another_node_is_no_doppelganger)
{
    meet_own_message(true);
    grow(1, 2);
    expect_no_harm();
}

Test(shell_remote, what_the_signer_never_signed_is_one)
{
    meet_own_message(false);
    cr_expect_eq(node_shell_exit_code(bed.node[0].shell), NODE_EXIT_SAFETY_HALT);
}

Test(shell_remote, a_halt_reaches_the_signer_which_then_serves_no_standby)
{
    meet_own_message(false);
    shell_bed_stop(&bed, 0);
    start_remote(4, true);
    SHELL_BED_UNTIL(&bed, 20, says(4, "does not answer") || !status_of(4).view.detached);
    cr_expect(status_of(4).view.detached);
    cr_expect_not_null(node_signer_server_halted_by(signer.server));
}

static void ignore(void *, const struct node_signer_answer *)
{
}

Test(shell_remote, a_halt_reaches_the_signer_behind_requests_that_it_cannot_answer_any_more)
{
    start(2, true);
    grow(1, 3);
    for (uint32_t i = 0; i < 4; i++)
        cr_assert(shell_remote_ask(bed.node[0].shell,
                                   &(struct node_signer_request){.kind = NODE_SIGNER_REGISTER},
                                   ignore, NULL));
    shell_remote_halt(bed.node[0].shell);
    shell_bed_stop(&bed, 0);
    start_remote(4, true);
    SHELL_BED_UNTIL(&bed, 20,
                    node_signer_server_halted_by(signer.server) || !status_of(4).view.detached);
    cr_expect_not_null(node_signer_server_halted_by(signer.server));
}

Test(shell_remote, a_safety_halt_lasts_until_its_file_is_removed)
{
    struct node_shell_error e;
    char path[PATH_MAX + 8u];
    meet_own_message(false);
    shell_bed_stop(&bed, 0);
    cr_assert_not(shell_bed_try(&bed, 0, &e));
    snprintf(path, sizeof path, "%s.halt", bed.node[0].guard);
    cr_expect(e.exit_code == NODE_EXIT_SAFETY_HALT && strstr(e.text, path) != NULL, "%s", e.text);
    cr_assert_eq(remove(path), 0);
    cr_expect(shell_bed_try(&bed, 0, &e), "%s", e.text);
}

Test(shell_remote, a_node_with_a_full_disk_leaves_the_key_to_its_standby)
{
    start(2, true);
    grow(1, 3);
    start_remote(4, true);
    SHELL_BED_UNTIL(&bed, 20, says(4, "serves another node"));
    bed.node[0].shell->o.min_free_bytes = UINT64_C(1) << 60;
    SHELL_BED_UNTIL(&bed, 20, !status_of(4).view.detached);
    grow(1, 3);
    shell_bed_stop(&bed, 4);
    SHELL_BED_UNTIL(&bed, 20, says(0, "disk is full"));
    cr_expect(status_of(0).view.detached);
}
