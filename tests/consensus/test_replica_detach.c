/* A core whose key is at a remote signer.  [P-10.8]
 *
 * Three validators, so every quorum needs node 0.  The cluster's guard of that node is the
 * signer's, and halts the node if it is asked for anything that it forbids. */
#include <criterion/criterion.h>

#include "consensus/replica_internal.h"
#include "tests/consensus/cluster.h"

static struct cl c;

static void set_up(void)
{
    cl_init(&c, 3, NULL);
    c.node[0].replica->remote_signer = true;
    cr_assert(cl_until_height(&c, 3, 60000));
}

static void tear_down(void)
{
    cl_free(&c);
}

TestSuite(replica_detach, .init = set_up, .fini = tear_down);

static void signer(const struct bft_guard *guard)
{
    cl_event(&c, 0, &(struct bft_event){.kind = BFT_EV_SIGNER, .u.guard = guard});
}

Test(replica_detach, it_asks_for_nothing_until_it_has_a_guard_again)
{
    signer(NULL);
    const uint32_t asked = c.node[0].fx[BFT_FX_SIGN];
    cl_run(&c, 30000);
    cr_expect_eq(c.node[0].fx[BFT_FX_SIGN], asked);
    cr_expect(cl_view(&c, 0).detached && cl_view(&c, 0).mode == BFT_MODE_STARTING);
    signer(&c.node[0].guard);
    cr_expect(cl_until_height(&c, cl_view(&c, 0).final_height + 20u, 120000));
}

/* The signer may have served another node meanwhile, and passivity would outlast the next guard. */
Test(replica_detach, a_certified_vote_beyond_the_copy_of_the_guard_does_not_silence_it)
{
    struct bft_guard stale = c.node[0].guard;
    cr_assert(cl_until_height(&c, 6, 60000));
    c.frozen = c.node[0].no_sign = true;
    signer(&stale);
    signer(&c.node[0].guard);
    cr_expect_eq(cl_view(&c, 0).mode, BFT_MODE_ACTIVE);
}

Test(replica_detach, requests_that_are_lost_at_any_moment_stop_no_chain)
{
    for (uint64_t i = 0; cl_view(&c, 0).epoch < 3; i++) {
        c.node[0].no_sign = true;
        cl_run(&c, 100u + i * 733u % 6000u);
        signer(NULL);
        cl_run(&c, i * 397u % 3000u);
        c.node[0].no_sign = false;
        signer(&c.node[0].guard);
        cr_assert(cl_until_height(&c, cl_view(&c, 0).final_height + 1u + i % 3u, 120000), "%d",
                  (int)i);
    }
    for (uint32_t i = 0; i < 3; i++)
        cr_expect(c.node[i].halt == BFT_HALT_NONE && c.node[i].evidence_count == 0);
}

/* Four validators, so that the others bring node 0 into the round that its key has given up. */
Test(replica_detach, a_timeout_of_a_round_that_is_entered_later_is_sent_there)
{
    cl_free(&c);
    cl_init(&c, 4, NULL);
    c.node[0].replica->remote_signer = true;
    cr_assert(cl_until_height(&c, 3, 60000));
    while (cl_leader(&c, cl_view(&c, 0).round) == 0)
        cl_run(&c, 10);
    const uint64_t round = cl_view(&c, 0).round + 1u;
    struct bft_signed timeout = {BFT_SIGNED_TIMEOUT,
                                 .u.timeout = {0, round, round - 1u, cl_signer(&c, 0), {{0}}}};
    cl_sign(&c, 0, &timeout);
    bft_guard_keep(&c.node[0].guard, &timeout, 0);
    signer(&c.node[0].guard);
    while (cl_view(&c, 0).round < round)
        cl_run(&c, 10);
    c.frozen = true;
    cl_run(&c, 20000);
    cr_assert_gt(c.node[0].sent[BFT_MSG_TIMEOUT], 0);
    cr_expect_eq(cl_sent(&c, 0, BFT_MSG_TIMEOUT)->u.timeout.t.round, round);
}

/* The node before this one voted in this round for a block whose parent's QC is unknown here. */
Test(replica_detach, a_timeout_below_an_inherited_lock_stays_open)
{
    struct bft_guard guard = c.node[0].guard;
    const struct bft_view before = cl_view(&c, 0);
    c.frozen = true;
    guard.vote.round = before.round;
    guard.vote_parent_round = before.high_qc_round + 1u;
    signer(&guard);
    cl_run(&c, 20000);
    cr_expect_eq(c.node[0].signs[BFT_SIGNED_TIMEOUT], 0);
    cr_expect(cl_view(&c, 0).mode == BFT_MODE_ACTIVE && cl_view(&c, 0).last_timeout < before.round);
}

/* Node 1 shows a vote of node 0's key, so many rounds ahead.  Returns it as a guard keeps it. */
static struct bft_signed show_own_vote(uint64_t rounds)
{
    const struct bft_view v = cl_view(&c, 0);
    struct bft_msg m;
    c.frozen = true;
    cl_vote(&c, &m, 0, v.epoch, v.round + rounds, v.final_height + 2u, &(struct td_hash){{1}});
    cl_give_verified(&c, 0, 1, &m);
    cr_assert(cl_view(&c, 0).detached && c.node[0].halt == BFT_HALT_NONE);
    return (struct bft_signed){BFT_SIGNED_VOTE, .u.vote = m.u.vote};
}

Test(replica_detach, a_vote_that_the_signer_knows_is_no_doppelganger)
{
    const struct bft_signed vote = show_own_vote(1);
    bft_guard_keep(&c.node[0].guard, &vote, 0);
    signer(&c.node[0].guard);
    cr_expect(c.node[0].halt == BFT_HALT_NONE && cl_view(&c, 0).mode == BFT_MODE_ACTIVE);
}

Test(replica_detach, a_vote_that_the_signer_does_not_know_halts_it_whatever_is_shown_around_it)
{
    const struct bft_signed known = show_own_vote(1);
    show_own_vote(2);
    show_own_vote(1);
    bft_guard_keep(&c.node[0].guard, &known, 0);
    signer(&c.node[0].guard);
    cr_expect_eq(c.node[0].halt, BFT_HALT_DOPPELGANGER);
}

Test(replica_detach, such_a_vote_before_it_is_active_keeps_it_from_signing)
{
    signer(NULL);
    show_own_vote(1);
    const uint32_t asked = c.node[0].fx[BFT_FX_SIGN];
    signer(&c.node[0].guard);
    cl_run(&c, 20000);
    cr_expect(c.node[0].halt == BFT_HALT_NONE && cl_view(&c, 0).mode != BFT_MODE_ACTIVE);
    cr_expect_eq(c.node[0].fx[BFT_FX_SIGN], asked);
}

/* Reattaches to a signer that has lost the requests so far. */
static void lose_requests(void)
{
    signer(NULL);
    c.node[0].no_sign = false;
    signer(&c.node[0].guard);
}

Test(replica_detach, a_lost_request_for_a_timeout_is_made_again)
{
    c.frozen = c.node[0].no_sign = true;
    cl_run(&c, 20000);
    cr_assert(c.node[0].replica->timed_out && c.node[0].sent[BFT_MSG_TIMEOUT] == 0);
    lose_requests();
    cl_run(&c, 20000);
    cr_expect_gt(c.node[0].sent[BFT_MSG_TIMEOUT], 0);
}

Test(replica_detach, a_lost_request_for_an_attestation_is_made_again)
{
    const uint64_t height = cl_view(&c, 0).final_height + 1u;
    c.node[0].no_exec = true;
    cr_assert(cl_until_height(&c, height, 60000));
    c.frozen = c.node[0].no_sign = true;
    cl_exec_flush(&c, 0, height);
    lose_requests();
    cl_run(&c, 20000);
    cr_expect_eq(cl_sent(&c, 0, BFT_MSG_ATTEST)->u.attest.fields.height, height);
}

Test(replica_detach, a_signed_message_that_waits_for_the_disk_is_still_sent)
{
    c.frozen = c.node[0].no_persist = true;
    cl_run(&c, 20000);
    cr_assert(c.node[0].signs[BFT_SIGNED_TIMEOUT] == 1 && c.node[0].sent[BFT_MSG_TIMEOUT] == 0);
    signer(NULL);
    cl_persist_flush(&c, 0);
    cr_expect_gt(c.node[0].sent[BFT_MSG_TIMEOUT], 0);
}

/* The peers have restarted, and hold no message that would give the key away. */
Test(replica_detach, a_replaced_guard_signs_nothing_although_the_quorum_needs_it)
{
    struct bft_guard empty;
    bft_guard_init(&empty);
    empty.replaces_lost = true;
    for (uint32_t i = 1; i < 3; i++)
        cl_restart(&c, i, true);
    cl_restart_empty(&c, 0, &empty);
    c.node[0].replica->remote_signer = true;
    const uint32_t asked = c.node[0].fx[BFT_FX_SIGN];
    cl_connect_all(&c);
    cl_run(&c, 120000);
    cr_expect_eq(c.node[0].fx[BFT_FX_SIGN], asked);
    cr_expect_eq(cl_view(&c, 0).mode, BFT_MODE_PASSIVE);
}

static void answer_oldest(void)
{
    const struct bft_replica *r = c.node[0].replica;
    if (r->own_count == 0)
        return;
    const struct bft_own oldest = r->own[r->own_head];
    struct bft_signed m = oldest.msg;
    cr_assert_eq(bft_guard_admit(&c.node[0].guard, &m), BFT_GUARD_OK);
    cl_sign(&c, 0, &m);
    bft_guard_keep(&c.node[0].guard, &m, oldest.parent_round);
    cl_event(&c, 0, &(struct bft_event){.kind = BFT_EV_SIGNED, .u.signed_msg = &m});
}

/* A signature takes two thirds of a block's time, and a block wants three. */
Test(replica_detach, a_slow_signer_is_not_asked_for_passed_rounds_and_serves_when_it_is_needed)
{
    cl_free(&c);
    cl_init(&c, 4, NULL);
    c.node[0].replica->remote_signer = c.node[0].no_sign = true;
    for (uint32_t i = 0; i < 60; i++) {
        cl_run(&c, 667);
        cr_assert_leq(c.node[0].replica->own_count, 6, "at %u", i);
        answer_oldest();
    }
    c.node[1].mute = true;
    const uint64_t goal = cl_view(&c, 0).final_height + 20u;
    for (uint32_t i = 0; i < 600 && cl_view(&c, 0).final_height < goal; i++) {
        cl_run(&c, 667);
        answer_oldest();
    }
    cr_expect_geq(cl_view(&c, 0).final_height, goal);
}
