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
    cr_expect_not(commit_is_surplus(3, &h), "before finality");
    so_commits(&s, &h, NODES_1_AND_2);
    cr_expect(commit_is_surplus(3, &h));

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
