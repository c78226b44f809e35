/* Who is heard, and whose rounds are skipped.  [P-3.7, P-3.8]
 * Method: one replica, the other three validators played by hand (solo.h).  With equal stakes one
 * member weighs less than A, and two do not. */
#include "tests/consensus/solo.h"

#define WINDOW_MS 4000
#define ABSENT 3u
#define NODES_1_AND_2 0x6u

static struct solo s;

static void setup(void)
{
    so_init_equal(&s, NULL);
}

static void teardown(void)
{
    so_free(&s);
}

TestSuite(skipping, .init = setup, .fini = teardown);

static void give_vote(uint32_t node, uint64_t round)
{
    struct bft_msg m;
    cl_vote(&s.c, &m, node, so_view(&s).epoch, round, 1, &(struct td_hash){{(uint8_t)node}});
    (void)cl_give_verified(&s.c, 0, 1, &m);
}

static void connection(enum bft_event_kind kind, uint32_t peer, uint32_t node)
{
    struct bft_event ev = {.kind = kind, .peer = peer, .u.peer_addr = s.c.node[node].addr};
    cl_event(&s.c, 0, &ev);
}

/* After `ms`, the nodes in `voices` speak, and a TC ends the round. */
static void next_round(uint32_t voices, int64_t ms)
{
    s.c.now_ns += ms * 1000000;
    for (uint32_t node = 1; node < 4; node++)
        if ((voices >> node & 1u) != 0)
            give_vote(node, so_view(&s).round);
    so_skip(&s);
}

/* Goes on until the absent node leads the next round, with `quiet` rounds before that in which it
 * has said nothing.  Blocks keep the lock near. */
static void approach(uint64_t quiet, uint32_t voices, int64_t ms)
{
    so_block(&s);
    while (cl_leader(&s.c, so_view(&s).round + quiet + 1u) != ABSENT)
        next_round(SO_OTHERS, 1);
    give_vote(ABSENT, so_view(&s).round);
    for (uint64_t i = 0; i < quiet; i++)
        next_round(voices, ms);
}

static bool skips_next(uint32_t voices, int64_t ms)
{
    next_round(voices, ms);
    cr_assert_eq(cl_leader(&s.c, so_view(&s).round), ABSENT);
    cr_assert_leq(so_view(&s).round - so_view(&s).high_qc_round, 16, "take another case");
    return so_view(&s).is_skipping;
}

Test(skipping, a_leader_that_has_left_is_skipped_at_once)
{
    approach(0, 0, 0);
    connection(BFT_EV_PEER_DOWN, ABSENT, ABSENT);
    cr_assert(skips_next(NODES_1_AND_2, 1));
    so_pass(&s, 2);
    cr_expect_eq(so_view(&s).last_timeout, so_view(&s).round);
    cr_expect_eq(so_view(&s).rounds_skipped, 1);
}

Test(skipping, one_with_another_connection_has_not_left)
{
    approach(0, 0, 0);
    connection(BFT_EV_PEER_UP, 9, ABSENT);
    connection(BFT_EV_PEER_DOWN, ABSENT, ABSENT);
    cr_expect_not(skips_next(NODES_1_AND_2, 1), "its standby, or a duplicate, has closed");
    approach(0, 0, 0);
    connection(BFT_EV_PEER_DOWN, 9, ABSENT);
    connection(BFT_EV_PEER_UP, ABSENT, ABSENT);
    cr_expect_not(skips_next(NODES_1_AND_2, 1), "it has come back");
}

Test(skipping, both_the_window_and_three_rounds_must_have_passed)
{
    approach(2, NODES_1_AND_2, WINDOW_MS);
    cr_expect_not(skips_next(NODES_1_AND_2, WINDOW_MS), "heard in the third round back");
    approach(3, NODES_1_AND_2, WINDOW_MS / 4);
    cr_expect_not(skips_next(NODES_1_AND_2, WINDOW_MS / 4), "heard within the window");
    approach(3, NODES_1_AND_2, WINDOW_MS / 4);
    cr_expect(skips_next(NODES_1_AND_2, WINDOW_MS / 4 + 1));
}

Test(skipping, a_stale_vote_counts_and_a_replayed_one_does_not)
{
    approach(4, NODES_1_AND_2, WINDOW_MS);
    give_vote(ABSENT, so_view(&s).round - 4u);
    give_vote(ABSENT, so_view(&s).round - 5u);
    cr_expect(skips_next(NODES_1_AND_2, 1));
    approach(4, NODES_1_AND_2, WINDOW_MS);
    give_vote(ABSENT, so_view(&s).round - 3u);
    cr_expect_not(skips_next(NODES_1_AND_2, 1));
}

Test(skipping, a_node_that_is_cut_off_skips_nobody)
{
    approach(4, 1u << 1, WINDOW_MS);
    cr_expect_not(skips_next(1u << 1, 1));
}

Test(skipping, it_ends_sixteen_rounds_after_the_lock)
{
    uint32_t near = 0, far = 0;
    connection(BFT_EV_PEER_DOWN, ABSENT, ABSENT);
    while (so_view(&s).round < 40) {
        next_round(NODES_1_AND_2, 1);
        const bool leads = cl_leader(&s.c, so_view(&s).round) == ABSENT;
        cr_assert_eq(so_view(&s).is_skipping, leads && so_view(&s).round <= 16);
        *(so_view(&s).round <= 16 ? &near : &far) += leads;
    }
    cr_expect(near > 0 && far > 0);
}

/* Two failed rounds would double the timer. */
Test(skipping, a_skipped_round_does_not_lengthen_the_timer)
{
    while (cl_leader(&s.c, so_view(&s).round + 1u) != ABSENT ||
           cl_leader(&s.c, so_view(&s).round + 2u) == ABSENT ||
           so_view(&s).round != so_view(&s).high_qc_round + 1u)
        so_block(&s);
    connection(BFT_EV_PEER_DOWN, ABSENT, ABSENT);
    cr_assert(skips_next(NODES_1_AND_2, 1));
    next_round(NODES_1_AND_2, 1);
    so_pass(&s, 999);
    cr_expect_lt(so_view(&s).last_timeout, so_view(&s).round);
    so_pass(&s, 300);
    cr_expect_eq(so_view(&s).last_timeout, so_view(&s).round);
}

Test(skipping, a_message_of_the_epoch_before_counts)
{
    so_blocks(&s, s.c.cfg.epoch_length - 1u);
    so_block(&s);
    cr_assert_eq(so_view(&s).epoch, 1);
    connection(BFT_EV_PEER_DOWN, ABSENT, ABSENT);
    while (cl_leader(&s.c, so_view(&s).round + 1u) != ABSENT)
        next_round(NODES_1_AND_2, 1);
    struct bft_msg m;
    cl_timeout(&s.c, &m, ABSENT, 0, 1000, 0);
    (void)cl_give(&s.c, 0, 1, &m);
    cr_expect_not(skips_next(NODES_1_AND_2, 1), "it is still in the epoch before");
}

Test(skipping, no_vote_is_surplus_after_half_the_window)
{
    struct bft_msg m;
    so_blocks(&s, 2);
    while (cl_leader(&s.c, so_view(&s).round) != 1)
        so_block(&s);
    const struct so_prop p = so_child(&s, so_view(&s).round);
    const struct td_hash hash = so_hash(&p.h);
    cr_assert_eq(so_propose(&s, &p), BFT_OK);
    so_votes(&s, &p.h, NODES_1_AND_2);
    cl_vote(&s.c, &m, ABSENT, p.h.epoch, p.h.round, p.h.height, &hash);
    cr_expect(bft_is_surplus(s.c.node[0].replica, &m, s.c.now_ns));
    cr_expect_not(bft_is_surplus(s.c.node[0].replica, &m,
                                 s.c.now_ns + (WINDOW_MS / 2 + 1) * INT64_C(1000000)));
}

/* Else a slow round could end the window, while the votes of the last three lie uncounted. */
Test(skipping, no_vote_is_surplus_after_two_rounds)
{
    struct bft_msg m;
    so_blocks(&s, 2);
    const uint64_t round = so_view(&s).round;
    so_attest_msg(&s, &m, ABSENT, 1);
    cr_expect(bft_is_surplus(s.c.node[0].replica, &m, s.c.now_ns));
    while (so_view(&s).round < round + 2u)
        next_round(NODES_1_AND_2, 1);
    cr_expect_not(bft_is_surplus(s.c.node[0].replica, &m, s.c.now_ns));
}

Test(skipping, messages_do_not_put_a_skip_off)
{
    approach(0, 0, 0);
    connection(BFT_EV_PEER_DOWN, ABSENT, ABSENT);
    cr_assert(skips_next(NODES_1_AND_2, 1));
    const int64_t due_ns = s.c.node[0].timer_ns;
    s.c.now_ns += 500000;
    give_vote(1, 1);
    cr_expect_eq(s.c.node[0].timer_ns, due_ns);
}

Test(skipping, old_votes_are_no_news_to_a_node_that_has_not_seen_them)
{
    connection(BFT_EV_PEER_DOWN, ABSENT, ABSENT);
    while (so_view(&s).round < 10 || cl_leader(&s.c, so_view(&s).round + 1u) != ABSENT)
        next_round(NODES_1_AND_2, WINDOW_MS / 4);
    give_vote(ABSENT, 1);
    cr_expect(skips_next(NODES_1_AND_2, 1));
}

Test(skipping, a_distant_members_votes_count_where_rounds_are_short)
{
    s.c.now_ns += 2 * (int64_t)WINDOW_MS * 1000000;
    while (so_view(&s).round < 12 || cl_leader(&s.c, so_view(&s).round + 1u) != ABSENT)
        next_round(NODES_1_AND_2, 10);
    give_vote(ABSENT, 2);
    cr_expect_not(skips_next(NODES_1_AND_2, 1));
}

/* The payload is withheld, and the commit certificate comes before the QC. */
Test(skipping, a_node_that_could_not_vote_gives_a_sign_of_life)
{
    so_block(&s);
    while (cl_leader(&s.c, so_view(&s).round) == 0)
        so_block(&s);
    struct so_prop p = so_child(&s, so_view(&s).round);
    p.h.tx_count = 1;
    p.h.payload_bytes = 100;
    p.h.payload_root.b[0] = 1;
    s.c.node[0].no_payload = s.c.node[0].no_exec = true;
    cr_assert_eq(so_propose(&s, &p), BFT_OK);
    so_commits(&s, &p.h, SO_OTHERS);
    cr_assert_eq(so_view(&s).final_height, p.h.height);
    so_certify(&s, &p.h);
    cr_expect_eq(so_view(&s).last_commit, p.h.round);
}
