/* Work that a quorum has made needless: surplus messages, and attestations among rapid blocks.
 * [P-13.5, P-9.8]
 * Method: one replica, the other three validators played by hand (solo.h). */
#include "tests/consensus/solo.h"

#define NODES_1_AND_2 0x6u

static struct solo s;

static void teardown(void)
{
    so_free(&s);
}

TestSuite(surplus, .fini = teardown);
TestSuite(rapid_blocks, .fini = teardown);

static bool surplus(const struct bft_msg *m)
{
    return bft_is_surplus(s.c.node[0].replica, m, s.c.now_ns);
}

static bool vote_is_surplus(uint32_t node, const struct bft_header *h, struct td_hash hash)
{
    struct bft_msg m;
    cl_vote(&s.c, &m, node, h->epoch, h->round, h->height, &hash);
    return surplus(&m);
}

static bool commit_is_surplus(uint32_t node, const struct bft_header *h)
{
    struct bft_msg m;
    const struct td_hash hash = so_hash(h);
    cl_commit(&s.c, &m, node, h->epoch, h->round, &hash);
    return surplus(&m);
}

/* The next block, with the vote of node 0 alone. */
static struct bft_header propose(void)
{
    const struct so_prop p = so_child(&s, so_view(&s).round);
    cr_assert_eq(so_propose(&s, &p), BFT_OK);
    return p.h;
}

Test(surplus, only_what_follows_its_quorum_and_cannot_be_evidence)
{
    so_init(&s, NULL);
    so_blocks(&s, 2);
    const struct bft_header h = propose();
    const struct td_hash hash = so_hash(&h), other = {{1}};
    cr_expect_not(vote_is_surplus(3, &h, hash), "before the QC");
    so_votes(&s, &h, NODES_1_AND_2);
    cr_expect(vote_is_surplus(3, &h, hash));
    cr_expect_not(vote_is_surplus(3, &h, other), "for another block");
    cr_expect_not(vote_is_surplus(0, &h, hash), "of this node's own key");
    struct bft_header elsewhere = h;
    elsewhere.height++;
    cr_expect_not(vote_is_surplus(3, &elsewhere, hash), "for another height");
    cr_expect_not(commit_is_surplus(3, &h), "before finality");
    so_commits(&s, &h, NODES_1_AND_2);
    cr_expect(commit_is_surplus(3, &h));
    cr_expect_not(commit_is_surplus(3, &elsewhere), "for another block");
    elsewhere = h;
    elsewhere.epoch++;
    cr_expect_not(vote_is_surplus(3, &elsewhere, hash), "of another epoch");

    struct bft_msg m;
    cl_vote(&s.c, &m, 3, h.epoch, h.round, h.height, &other);
    cr_assert_eq(cl_give_verified(&s.c, 0, 3, &m), BFT_OK);
    cr_expect_not(vote_is_surplus(3, &h, hash), "its signer has voted otherwise");
    so_timeouts(&s, h.round + 1u, h.round - 1u, 1u << 3);
    cr_expect_not(commit_is_surplus(3, &h), "its signer has named a lower lock");
}

Test(surplus, the_first_vote_of_a_signer_is_counted_for_the_start_rule)
{
    so_init(&s, NULL);
    const struct bft_header h = propose();
    so_votes(&s, &h, NODES_1_AND_2);
    cr_assert_eq(so_view(&s).high_qc_round, h.round);
    cr_expect_not(vote_is_surplus(3, &h, so_hash(&h)));
}

/* Whether a Status, a timeout and a Certificate keep `entry`, on which they must agree. */
static bool is_kept(struct bft_entry entry)
{
    const struct bft_replica *r = s.c.node[0].replica;
    const bool is_qc = entry.kind == BFT_ENTRY_QC;
    struct bft_msg status = {.kind = BFT_MSG_STATUS,
                             .u.status = {.high_qc = entry.qc, .entry = entry}};
    struct bft_msg timeout = {.kind = BFT_MSG_TIMEOUT,
                              .u.timeout = {.lock_qc = entry.qc, .entry = entry}};
    struct bft_msg alone = {
        .kind = BFT_MSG_CERTIFICATE,
        .u.certificate = {.kind = is_qc ? BFT_CERTIFICATE_QC : BFT_CERTIFICATE_TC,
                          .qc = entry.qc,
                          .tc = entry.tc}};
    cr_expect(bft_strip_processed(r, &status) && bft_strip_processed(r, &timeout));
    const bool kept = bft_strip_processed(r, &alone);
    cr_expect_eq(status.u.status.entry.kind, kept ? entry.kind : BFT_ENTRY_NONE);
    cr_expect_eq(timeout.u.timeout.entry.kind, kept ? entry.kind : BFT_ENTRY_NONE);
    cr_expect_eq(status.u.status.high_qc, kept ? entry.qc : NULL);
    cr_expect_eq(timeout.u.timeout.lock_qc, kept ? entry.qc : NULL);
    return kept;
}

Test(surplus, only_certificates_that_would_change_nothing_are_stripped)
{
    so_init(&s, NULL);
    so_blocks(&s, 2);
    const struct bft_qc held = s.tip_qc.qc;
    struct bft_qc qc = held;
    const struct bft_entry by_qc = {.kind = BFT_ENTRY_QC, .qc = &qc};
    cr_expect_not(is_kept(by_qc));
    qc.hash.b[0] ^= 1u;
    cr_expect(is_kept(by_qc), "it contradicts the one that is held");
    qc = held;
    qc.round++;
    cr_expect(is_kept(by_qc), "of a later round");
    qc = held;
    qc.epoch++;
    cr_expect(is_kept(by_qc), "of a later epoch");

    struct bft_tc tc = {.round = so_view(&s).round, .high_qc = held};
    const struct bft_entry by_tc = {.kind = BFT_ENTRY_TC, .tc = &tc};
    cr_expect(is_kept(by_tc), "it ends this round");
    so_skip(&s);
    so_skip(&s);
    cr_expect_not(is_kept(by_tc));
    tc.high_qc.round++;
    tc.round++;
    cr_expect(is_kept(by_tc), "its QC is new");
    tc = (struct bft_tc){.epoch = 1, .round = 1};
    cr_expect(is_kept(by_tc), "of a later epoch");
}

Test(surplus, a_repeated_attestation_is_looked_at_once_it_needs_an_answer)
{
    struct bft_msg m;
    so_init(&s, NULL);
    s.attest = false;
    so_block(&s);
    so_attest_msg(&s, &m, 3, 1);
    cr_expect_not(surplus(&m));
    so_attest(&s, 1, NODES_1_AND_2);
    cr_expect(surplus(&m));
    s.c.now_ns += INT64_C(1500) * 1000000;
    cr_expect_not(surplus(&m));
}

static void at_version_2(struct bft_config *cfg)
{
    cfg->batch_blocks_max = 7;
    bft_header_set_version(&cfg->genesis, 2);
    bft_header_hash(&cfg->genesis_hash, &cfg->genesis);
}

static uint32_t attests(void)
{
    return s.c.node[0].signs[BFT_SIGNED_ATTEST];
}

/* Bit h: node 0 attested height h, of blocks 2 to 9 that are `ms` apart. */
static uint32_t attested_at_once(int64_t ms)
{
    uint32_t heights = 0;
    so_block(&s);
    s.attest = false;
    for (uint32_t h = 2; h <= 9; h++) {
        const uint32_t before = attests();
        s.c.now_ns -= (SO_STEP_MS - ms) * 1000000;
        so_block(&s);
        heights |= (attests() - before) << h;
    }
    return heights;
}

Test(rapid_blocks, every_fourth_and_batch_ends_are_attested_and_the_rest_if_nothing_follows)
{
    so_init(&s, at_version_2);
    cr_expect_eq(attested_at_once(9), 1u << 4 | 1u << 7 | 1u << 8);
    so_pass(&s, 4000);
    cr_expect_eq(attests(), 9);
}

Test(rapid_blocks, slower_blocks_are_all_attested)
{
    so_init(&s, at_version_2);
    cr_expect_eq(attested_at_once(10), 0x3FC);
}

Test(rapid_blocks, blocks_of_version_1_are_all_attested)
{
    so_init(&s, NULL);
    cr_expect_eq(attested_at_once(1), 0x3FC);
}
