/* Protocol versions: which headers get a vote, who raises and when, and what keeps the version.
 * [P-16]
 * Method: one replica against hand-made peers (solo.h) for the rules; whole clusters for
 * activation. Batches have 5 to 20 blocks, and solo.h ends them at 20. */
#include "tests/consensus/solo.h"

static struct solo s;
static struct cl c;

static void setup(void)
{
    so_init(&s, NULL);
}

static void teardown(void)
{
    so_free(&s);
}

static void cluster_setup(void)
{
    cl_init(&c, 4, NULL);
    c.txs = 2;
}

static void cluster_teardown(void)
{
    cl_free(&c);
}

TestSuite(version_votes, .init = setup, .fini = teardown);
TestSuite(version_cluster, .init = cluster_setup, .fini = cluster_teardown);

static void make_ready(struct cl *in, uint32_t node, uint64_t from_height)
{
    cl_event(in, node, &(struct bft_event){.kind = BFT_EV_READY, .u.ready = {2, from_height}});
}

static void at_version_2(struct bft_config *cfg)
{
    bft_header_set_version(&cfg->genesis, 2);
    bft_header_hash(&cfg->genesis_hash, &cfg->genesis);
}

static void at_newest_version(struct bft_config *cfg)
{
    bft_header_set_version(&cfg->genesis, BFT_VERSION_KNOWN);
    bft_header_hash(&cfg->genesis_hash, &cfg->genesis);
}

/* ---- voting */

enum outcome { VOTED, WAITS, REFUSED };

/* Propose a child of the tip with this version, in a round of its own. */
static enum outcome offer(uint32_t version, bool filler)
{
    do
        so_skip(&s);
    while (cl_leader(&s.c, so_view(&s).round) == 0);
    const struct bft_view before = so_view(&s);
    struct so_prop p = filler ? so_filler(&s, before.round) : so_child(&s, before.round);
    bft_header_set_version(&p.h, version);
    cr_assert_eq(so_propose(&s, &p), BFT_OK, "nothing is held against the sender");
    s.last = p.h;
    if (so_view(&s).last_voted == before.round)
        return VOTED;
    return so_view(&s).verdicts[BFT_BAD_HEADER] > before.verdicts[BFT_BAD_HEADER] ? REFUSED : WAITS;
}

/* Without what was offered last. */
static void go_on_to(uint64_t height)
{
    so_skip(&s);
    so_blocks(&s, height);
}

static void finalize_offered(void)
{
    so_certify(&s, &s.last);
    so_commits(&s, &s.last, SO_OTHERS);
}

Test(version_votes, only_the_first_block_of_a_batch_raises_and_only_by_one)
{
    make_ready(&s.c, 0, 1);
    cr_expect_eq(offer(2, false), VOTED, "the chain's first block opens a batch");
    go_on_to(19);
    cr_expect_eq(offer(2, false), REFUSED, "in the middle of a batch");
    go_on_to(20);
    cr_expect_eq(offer(3, false), REFUSED, "a version skipped");
    cr_expect_eq(offer(2, true), REFUSED, "a filler");
    cr_expect_eq(offer(1, false), VOTED, "a ready voter does not insist");
    cr_assert_eq(offer(1, true), VOTED);
    finalize_offered();
    cr_expect_eq(offer(2, false), VOTED, "a filler does not open the batch");
}

Test(version_votes, a_raise_waits_for_readiness_and_its_height)
{
    so_blocks(&s, 20);
    cr_expect_eq(offer(2, false), WAITS);
    make_ready(&s.c, 0, 22);
    cr_expect_lt(so_view(&s).last_voted, s.last.round, "block 21 is below the height");
    make_ready(&s.c, 0, 21);
    cr_expect_eq(so_view(&s).last_voted, s.last.round);
    cl_event(&s.c, 0, &(struct bft_event){.kind = BFT_EV_READY});
    cr_expect_eq(offer(2, false), WAITS, "readiness was withdrawn");
}

Test(version_votes, an_unready_voter_keeps_what_a_quorum_raised)
{
    so_blocks(&s, 20);
    cr_assert_eq(offer(2, false), WAITS);
    finalize_offered();
    cr_expect_eq(so_view(&s).version, 2);
    cr_expect_eq(offer(2, false), VOTED);
    cr_expect_eq(offer(2, true), VOTED);
    cr_expect_eq(offer(1, false), REFUSED, "lowered");
    cr_expect_eq(offer(1, true), REFUSED, "lowered by a filler");
    go_on_to(40);
    cr_expect_eq(offer(1, false), REFUSED, "lowered by the first block of a batch");
}

Test(version_votes, an_unknown_version_warns_when_proposed_and_halts_when_final)
{
    so_free(&s);
    so_init(&s, at_newest_version);
    cl_event(&s.c, 0,
             &(struct bft_event){.kind = BFT_EV_READY, .u.ready = {BFT_VERSION_KNOWN + 1u, 1}});
    so_blocks(&s, 20);
    cr_assert_eq(offer(BFT_VERSION_KNOWN + 1u, false), WAITS);
    cr_expect_eq(s.c.node[0].alarms[BFT_ALARM_VERSION], 1);
    so_certify(&s, &s.last);
    cr_expect_eq(so_view(&s).mode, BFT_MODE_ACTIVE, "a certified block may still be orphaned");
    so_commits(&s, &s.last, SO_OTHERS);
    cr_expect_eq(s.c.node[0].halt, BFT_HALT_VERSION);
    cr_expect_eq(s.c.node[0].finals, 20, "it is neither stored nor executed");
}

Test(version_votes, a_synced_block_of_an_unknown_version_halts)
{
    so_free(&s);
    so_init(&s, at_newest_version);
    struct so_prop p = so_child(&s, 1);
    bft_header_set_version(&p.h, BFT_VERSION_KNOWN + 1u);
    const struct td_hash hash = so_hash(&p.h);
    const struct bft_qc commit = {.round = 1, .hash = hash};
    struct bft_msg m = {.kind = BFT_MSG_BLOCKS};
    m.u.blocks =
        (struct bft_blocks){.header_count = 1,
                            .headers = &p.h,
                            .proof = {.kind = BFT_PROOF_COMMIT, .commit = &commit, .tip = &p.h}};
    so_status(&s, SO_OTHERS, 10);
    cr_assert_eq(cl_give(&s.c, 0, 1, &m), BFT_OK);
    cr_expect_eq(s.c.node[0].halt, BFT_HALT_VERSION);
    cr_expect_eq(s.c.node[0].finals, 0);
}

/* ---- leading */

static const struct bft_header *final_at(uint64_t height)
{
    return &c.node[0].stored[height].header;
}

/* The height of the raise; all blocks below it have version 1, all from it on version 2. */
static uint64_t raise_height(void)
{
    uint64_t raise = 1;
    const uint64_t top = cl_view(&c, 0).final_height;
    while (raise <= top && bft_header_version(final_at(raise)) == 1)
        raise++;
    for (uint64_t h = raise; h <= top; h++)
        cr_expect_eq(bft_header_version(final_at(h)), 2, "height %lu", h);
    return raise;
}

Test(version_cluster, ready_leaders_raise_in_an_empty_block_between_two_short_batches)
{
    for (uint32_t i = 0; i < 4; i++)
        make_ready(&c, i, 8);
    cr_assert(cl_until_height(&c, 34, 60000));
    cr_expect_eq(raise_height(), 9);
    for (uint64_t h = 2; h <= 34; h++) {
        cr_expect_eq(final_at(h)->end_batch, h == 8 || h == 13 || h == 33, "height %lu", h);
        cr_expect_eq(final_at(h)->tx_count, h == 9 ? 0 : 2, "height %lu", h);
    }
    cr_expect_eq(c.node[0].make.u.make.version, 2);
    cr_expect_eq(cl_view(&c, 0).rounds_entered_tc, 0);
}

#define RAISES_MAX 16u
static struct {
    uint32_t count;
    int64_t at_ns[RAISES_MAX];
    bool with_tc;
} raises[4];

static void note_raises(struct cl *in, uint32_t from, uint32_t to, struct bft_msg *m, bool *drop)
{
    (void)drop;
    if (m->kind != BFT_MSG_PROPOSAL || bft_header_version(&m->u.proposal.header) == 1 ||
        to != (from + 1u) % 4u)
        return;
    cr_assert_lt(raises[from].count, RAISES_MAX);
    raises[from].at_ns[raises[from].count++] = in->now_ns;
    raises[from].with_tc |= m->u.proposal.tc != NULL;
}

Test(version_cluster, a_ready_minority_loses_one_round_each_in_two_minutes)
{
    c.tweak = note_raises;
    make_ready(&c, 1, 1);
    make_ready(&c, 2, 1);
    cr_assert(cl_until_height(&c, 400, 600000));
    cr_expect_eq(cl_view(&c, 0).version, 1);
    cr_expect_eq(raises[0].count + raises[3].count, 0);
    cr_expect_eq(cl_view(&c, 0).rounds_entered_tc, raises[1].count + raises[2].count);
    for (uint32_t i = 1; i <= 2; i++) {
        cr_expect_geq(raises[i].count, 2, "it tries again");
        cr_expect(!raises[i].with_tc);
        for (uint32_t k = 1; k < raises[i].count; k++)
            cr_expect_geq(SO_MS(raises[i].at_ns[k] - raises[i].at_ns[k - 1u]), 120000);
    }
}

Test(version_cluster, the_leader_after_a_timeout_keeps_the_version)
{
    const uint32_t first = cl_leader(&c, 1);
    cl_free(&c);
    cl_init_with(&c, 4, NULL, NULL, false);
    for (uint32_t i = 0; i < 4; i++)
        make_ready(&c, i, 1);
    c.node[first].no_build = true;
    cl_connect_all(&c);
    cr_assert(cl_until_height(&c, 1, 60000));
    cr_assert(!td_hash_is_zero(&final_at(1)->tc_hash));
    cr_expect_eq(bft_header_version(final_at(1)), 1);
    c.node[first].no_build = false;
    cr_assert(cl_until_height(&c, 12, 60000));
    cr_expect_eq(cl_view(&c, 0).version, 2);
}

Test(version_cluster, a_payload_built_before_readiness_is_no_raise)
{
    const uint32_t first = cl_leader(&c, 1);
    cl_free(&c);
    cl_init_with(&c, 4, NULL, NULL, false);
    c.txs = 2;
    c.node[first].no_build = true;
    cl_connect_all(&c);
    cl_drain(&c);
    cr_assert_eq(c.node[first].fx[BFT_FX_MAKE_PAYLOAD], 1);
    make_ready(&c, first, 1);
    c.frozen = true;
    cl_build(&c, first);
    const struct bft_header *h = &cl_sent(&c, first, BFT_MSG_PROPOSAL)->u.proposal.header;
    cr_expect(h->tx_count == 2 && bft_header_version(h) == 1);
}

Test(version_cluster, restarts_fillers_and_epochs_keep_the_version)
{
    for (uint32_t i = 0; i < 4; i++)
        make_ready(&c, i, 8);
    cr_assert(cl_until_height(&c, 10, 60000));
    for (uint32_t i = 0; i < 4; i++) /* none of them is told of readiness again */
        cl_restart(&c, i, true);
    cr_expect_eq(cl_view(&c, 0).version, 2);
    cl_connect_all(&c);
    cr_assert(cl_until_height(&c, 14, 60000));
    cr_expect(final_at(13)->end_batch, "the batch of the raise still ends early");

    for (uint32_t i = 0; i < 4; i++)
        c.node[i].no_exec = true;
    cl_run(&c, 10000);
    const struct bft_header *h = &c.node[0].kept[c.node[0].kept_count - 1u];
    cr_expect(h->filler && bft_header_version(h) == 2);
    for (uint32_t i = 0; i < 4; i++) {
        c.node[i].no_exec = false;
        cl_exec_flush(&c, i, cl_view(&c, i).final_height);
    }
    cr_assert(cl_until_height(&c, c.cfg.epoch_length + 2u, 200000));
    cr_expect_eq(cl_view(&c, 0).epoch, 1);
    cr_expect_eq(raise_height(), 9);
}

Test(version_cluster, a_chain_may_begin_at_version_2)
{
    cl_free(&c);
    cl_init_with(&c, 4, NULL, at_version_2, true);
    for (uint32_t i = 0; i < 4; i++)
        make_ready(&c, i, 1);
    cr_assert(cl_until_height(&c, 20, 60000));
    cr_expect_eq(raise_height(), 1);
    for (uint64_t h = 1; h <= 20; h++)
        cr_expect_eq(final_at(h)->end_batch, h == 20, "no raise, so no early end: %lu", h);
}
