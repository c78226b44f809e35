/* The order in which validators step in for a proof, from the claims that a node has written. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <unistd.h>

#include "chain/batch/claims.h"
#include "services/settle/settle_internal.h"
#include "tests/storage/chain_folder.h"

static struct settle s;
static struct bft_set set;
static struct node_claims claims;

static void set_up(void)
{
    chain_folder_make();
    s.config.archive = chain_folder;
    for (uint32_t i = 0; i < BFT_SIGNERS_MAX; i++)
        set.v[i].addr = (struct td_addr){{1, (uint8_t)i}};
    set.count = 4;
}

static void tear_down(void)
{
    (void)remove(chain_folder_file("claims"));
    chain_folder_remove();
}

TestSuite(provers, .init = set_up, .fini = tear_down);

static void hear(const struct td_addr *validator, enum node_claim claim)
{
    claims.list[claims.count].validator = *validator;
    claims.list[claims.count++].claim = (uint8_t)claim;
    cr_assert_eq(node_claims_put(chain_folder, &claims), 0);
}

static uint32_t place_of(uint32_t self, uint64_t workers, uint32_t leader)
{
    struct node_archive_batch b = {};
    struct td_writer w;
    td_writer_init(&w, b.header, sizeof b.header);
    bft_header_encode(&w, &(struct bft_header){.proposer = (uint16_t)leader});
    s.config.validator = set.v[self].addr;
    s.proving.workers = workers;
    return settle_prover_place(&s, &set, &b);
}

Test(provers, the_only_one_waits_for_nobody_whoever_has_led)
{
    cr_assert_eq(node_claims_put(chain_folder, &claims), 0);
    for (set.count = 4; set.count <= 20; set.count += 16)
        for (uint32_t leader = 0; leader < set.count; leader++)
            cr_expect_eq(place_of(2, 1, leader), 0, "leader %u of %u", leader, set.count);
}

Test(provers, a_standby_leaves_its_validators_turn_to_the_node_that_signs)
{
    hear(&(struct td_addr){}, NODE_CLAIM_STANDBY);
    cr_expect_eq(place_of(2, 1, 2), set.count);
}

Test(provers, one_without_workers_comes_after_those_with_some)
{
    hear(&set.v[3].addr, NODE_CLAIM_WORKERS);
    cr_expect_eq(place_of(0, 0, 0), 1);
    cr_expect_eq(place_of(0, 1, 0), 0);
    cr_expect_eq(place_of(0, 1, 1), 1);
    cr_expect_eq(place_of(9, 1, 0), 4, "nodes outside the set stay last");
}

Test(provers, without_a_members_claim_the_plain_order_holds)
{
    cr_expect_eq(place_of(3, 1, 0), 3, "the node has written nothing");
    hear(&set.v[9].addr, NODE_CLAIM_WORKERS);
    hear(&set.v[2].addr, NODE_CLAIM_UNKNOWN);
    for (uint32_t self = 0; self < 4; self++)
        cr_expect_eq(place_of(self, 0, 0), self);
}

Test(provers, a_peer_that_cannot_say_keeps_its_turn)
{
    hear(&set.v[1].addr, NODE_CLAIM_UNKNOWN);
    cr_expect_eq(place_of(3, 1, 0), 1);
    cr_assert_eq(truncate(chain_folder_file("claims"), TD_ADDR_BYTES), 0);
    cr_expect_eq(place_of(3, 1, 0), 3, "a damaged list counts as none");
}

Test(provers, turns_of_those_who_claim_nothing_are_counted_in_advance)
{
    cr_expect_eq(settle_claims(&s, &set).unsure_turns, 3);
    hear(&set.v[1].addr, NODE_CLAIM_UNKNOWN);
    cr_expect_eq(settle_claims(&s, &set).unsure_turns, 3);
    hear(&set.v[2].addr, NODE_CLAIM_WORKERS);
    cr_expect_eq(settle_claims(&s, &set).unsure_turns, 1);
}

Test(provers, a_peer_that_lacks_blocks_is_heard_and_has_no_early_turn)
{
    hear(&set.v[2].addr, NODE_CLAIM_WORKERS);
    cr_expect_not(settle_claims(&s, &set).is_lacking);
    hear(&set.v[1].addr, NODE_CLAIM_LACKING);
    cr_expect(settle_claims(&s, &set).is_lacking);
    cr_expect_eq(place_of(3, 1, 0), 1);
}

/* For all claims of eight validators, true or false. */
Test(provers, no_claim_moves_a_prover_back_and_each_place_has_one_member)
{
    set.count = 8;
    for (uint32_t bits = 0; bits < 256; bits++) {
        struct bft_bitmap first = {};
        for (uint32_t i = 0; i < set.count; i++)
            if (bits >> i & 1u)
                bft_bitmap_add(&first, i);
        for (uint32_t i = 0; i < set.count * set.count; i++) {
            const uint32_t leader = i / set.count, self = i % set.count;
            const struct td_addr *addr = &set.v[self].addr;
            const uint32_t place = node_turn_place_among(&set, leader, &first, addr),
                           plain = node_turn_place(&set, leader, addr),
                           claimed = bft_bitmap_count(&first);
            const struct td_addr there = node_turn_member(&set, leader, &first, place);
            const bool is_bounded = bft_bitmap_has(&first, self)
                                        ? place <= plain && place < claimed
                                        : place >= claimed && place <= plain + claimed;
            if (!is_bounded || !td_addr_eq(&there, addr))
                cr_assert_fail("claims %#x, leader %u: %u has place %u", bits, leader, self, place);
        }
    }
}
