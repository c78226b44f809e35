/* Shards of big frames: any that are enough give the content back, and neither a leader nor whoever
 * passes them on can make nodes keep, pass on or believe anything else. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/rng.h"
#include "node/shards/relay.h"
#include "node/shards/tree.h"
#include "tests/node/relay_cut.h"

#define NONE NODE_RELAY_NO_INDEX

static struct node_relay *relay;
static uint32_t signatures;
static struct relay_cut cut;
static uint8_t *content;

/* A relay in round 10 and a content of `bytes` cut for that round. */
static void set_up(uint8_t count, uint8_t needed, uint32_t bytes)
{
    const struct node_relay_options o = {{{7}}, &signatures, relay_fake_signed};
    const struct node_relay_plan plan = {0, 10, 1, count, needed, bytes};
    struct td_rng rng;
    relay = node_relay_init(malloc(node_relay_footprint()), &o);
    node_relay_advance(relay, 0, 10);
    signatures = 0;
    content = malloc(bytes);
    td_rng_init(&rng, bytes);
    for (uint32_t i = 0; i < bytes; i++)
        content[i] = (uint8_t)td_rng_u64(&rng);
    relay_cut_make(&cut, &plan, content);
}

static void tear_down(void)
{
    relay_cut_free(&cut);
    free(relay);
    free(content);
}

/* As if nothing had come yet. */
static void forget(void)
{
    const struct node_relay_options o = {{{7}}, &signatures, relay_fake_signed};
    node_relay_init(relay, &o);
    node_relay_advance(relay, 0, 10);
}

static enum node_relay_verdict take(uint32_t index, uint32_t self, struct node_relay_out *out)
{
    struct node_relay_shard s = relay_cut_shard(&cut, index);
    return node_relay_take(relay, &s, self, out);
}

static bool is_content(struct td_bytes b)
{
    return b.len == cut.plan.bytes && memcmp(b.ptr, content, b.len) == 0;
}

/* ---- the code */

Test(relay, any_four_of_seven_give_the_content_back, .fini = tear_down)
{
    set_up(7, 4, 1003);
    for (uint32_t set = 0; set < 1u << 7; set++) {
        struct node_relay_out out = {{0}, {0}};
        enum node_relay_verdict v = NODE_RELAY_KEPT;
        if (__builtin_popcount(set) != 4)
            continue;
        forget();
        for (uint32_t i = 0; i < 7; i++)
            if (set >> i & 1u) {
                cr_assert_eq(v, NODE_RELAY_KEPT);
                v = take(i, NONE, &out);
            }
        cr_assert_eq(v, NODE_RELAY_WHOLE, "%#x", set);
        cr_assert(is_content(out.content), "%#x", set);
    }
}

Test(relay, sizes_from_one_byte_to_the_largest, .fini = tear_down)
{
    static const struct {
        uint8_t count, needed;
        uint32_t bytes;
    } CASES[] = {{2, 2, 1},          {3, 2, NODE_RELAY_CONTENT_MAX},     {99, 50, 7},
                 {99, 50, 1u << 20}, {255, 128, NODE_RELAY_CONTENT_MAX}, {255, 64, 100000}};
    for (size_t c = 0; c < sizeof CASES / sizeof CASES[0]; c++) {
        struct node_relay_out out;
        if (c > 0)
            tear_down();
        set_up(CASES[c].count, CASES[c].needed, CASES[c].bytes);
        for (uint32_t i = 1; i < CASES[c].needed; i++) /* from the end: parity first */
            cr_assert_eq(take(CASES[c].count - i, NONE, &out), NODE_RELAY_KEPT);
        cr_assert_eq(take(0, NONE, &out), NODE_RELAY_WHOLE, "case %zu", c);
        cr_expect(is_content(out.content), "case %zu", c);
        cr_expect_leq(cut.frame_bytes, NODE_RELAY_FRAME_MAX);
    }
}

Test(relay, as_many_shards_are_needed_as_honest_ones_surely_come)
{
    static const struct {
        uint32_t count, up, faulty, needed;
    } CASES[] = {{3, 3, 1, 2},     {3, 2, 1, 0},     {2, 2, 0, 0},    {6, 6, 2, 3},
                 {99, 99, 33, 50}, {99, 70, 33, 37}, {99, 34, 33, 0}, {255, 255, 85, 128},
                 {99, 99, 95, 0},  {99, 58, 33, 25}, {99, 57, 33, 0}, {256, 256, 0, 0},
                 {0, 0, 0, 0}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        cr_expect_eq(node_relay_needed(CASES[i].count, CASES[i].up, CASES[i].faulty),
                     CASES[i].needed, "case %zu", i);
    uint64_t equal[] = {100, 100, 100}, skewed[] = {600, 1, 1, 1, 1, 1, 300};
    cr_expect_eq(node_relay_faulty_max(equal, 3, 400), 1);
    cr_expect_eq(node_relay_faulty_max(equal, 3, 300), 0); /* a third is too much */
    cr_expect_eq(node_relay_faulty_max(skewed, 7, 910), 5);
}

/* ---- frames */

Test(relay, a_frame_is_refused_short_of_any_byte_and_with_one_more, .fini = tear_down)
{
    struct node_relay_shard s;
    set_up(5, 3, 100);
    uint8_t *frame = malloc(cut.frame_bytes + 1u);
    memcpy(frame, cut.frame[4], cut.frame_bytes);
    frame[cut.frame_bytes] = 0;
    for (size_t len = 0; len < cut.frame_bytes; len++) {
        uint8_t *tight = malloc(len + 1u); /* a byte beyond is the sanitizer's */
        memcpy(tight, frame, len);
        cr_assert_neq(node_relay_decode(&s, td_bytes_of(tight, len)), TD_OK, "%zu", len);
        free(tight);
    }
    cr_expect_eq(node_relay_decode(&s, td_bytes_of(frame, cut.frame_bytes)), TD_OK);
    cr_expect_eq(s.index, 4);
    cr_expect_eq(s.shard.len, 34);
    cr_expect_neq(node_relay_decode(&s, td_bytes_of(frame, cut.frame_bytes + 1u)), TD_OK);
    free(frame);
    s = relay_cut_shard(&cut, 2); /* 100 bytes in 3 times 34: the last two are nobody's memory */
    cr_expect(s.shard.ptr[31] == content[99] && s.shard.ptr[32] == 0 && s.shard.ptr[33] == 0);
}

Test(relay, a_content_over_the_limit_is_refused_whatever_its_shards)
{
    struct node_relay_shard s;
    const struct td_hash root = {{0}};
    const struct td_sig sig = {{0}};
    for (uint32_t over = 0; over < 2; over++) {
        const struct node_relay_plan plan = {0, 1, 0, 4, 4, NODE_RELAY_CONTENT_MAX + over};
        size_t len = node_relay_frame_bytes(&plan);
        uint8_t *frame = calloc(1, len);
        relay_frame_head(frame, &plan, 0, &root, &sig);
        cr_expect_eq(node_relay_decode(&s, td_bytes_of(frame, len)), over ? TD_E_RANGE : TD_OK);
        free(frame);
    }
}

/* What a leader signs makes every holder send it on: never more than four contents each. */
Test(relay, no_leader_can_make_others_send_without_end)
{
    struct node_relay_shard s;
    const struct td_hash root = {{0}};
    const struct td_sig sig = {{0}};
    uint8_t *frame = calloc(1, NODE_RELAY_FRAME_MAX);
    for (uint32_t count = 2; count <= NODE_RELAY_SHARDS_MAX; count++) {
        uint32_t accepted = 0;
        for (uint32_t needed = 2; needed <= count; needed++) {
            const struct node_relay_plan plan = {
                0, 1, 0, (uint8_t)count, (uint8_t)needed, NODE_RELAY_CONTENT_MAX};
            relay_frame_head(frame, &plan, 0, &root, &sig);
            if (node_relay_decode(&s, td_bytes_of(frame, node_relay_frame_bytes(&plan))) != TD_OK)
                continue;
            accepted++;
            cr_assert_leq((uint64_t)s.shard.len * count,
                          4u * (uint64_t)NODE_RELAY_CONTENT_MAX + count, "%u of %u", needed, count);
        }
        cr_assert_geq(4u * accepted, 3u * count - 4u, "%u", count); /* nor fewer than needed */
        for (uint32_t up = 0; up <= count; up++) {
            uint32_t needed = node_relay_needed(count, up, count / 3u);
            cr_assert(needed == 0 || 4u * needed >= count, "%u of %u", up, count);
        }
    }
    free(frame);
}

Test(relay, impossible_numbers_are_refused, .fini = tear_down)
{
    static const struct {
        size_t at;
        uint8_t value;
    } CASES[] = {{0, 31}, {1, 5}, {2, 2}, {3, 0}, {3, 1}, {3, 6}, {5, 6}, {22, 1}};
    struct node_relay_shard s;
    set_up(5, 3, 100);
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        uint8_t kept = cut.frame[0][CASES[i].at];
        cut.frame[0][CASES[i].at] = CASES[i].value;
        cr_expect_neq(node_relay_decode(&s, td_bytes_of(cut.frame[0], cut.frame_bytes)), TD_OK,
                      "case %zu", i);
        cut.frame[0][CASES[i].at] = kept;
    }
    memset(cut.frame[0] + 22, 0, 4);
    cr_expect_neq(node_relay_decode(&s, td_bytes_of(cut.frame[0], cut.frame_bytes)), TD_OK);
}

/* 01 02 03 in three shards, two needed: computed apart in Python, field of polynomial 0x11d, parity
 * = sum of data i over (2 xor i). */
Test(relay, parity_root_and_digest_are_what_others_compute)
{
    const struct node_relay_plan plan = {1, 2, 0, 3, 2, 3};
    const struct td_hash domain = {{7}};
    struct relay_cut c;
    struct td_hash want, digest;
    relay_cut_make(&c, &plan, (const uint8_t[]){1, 2, 3});
    struct node_relay_shard parity = relay_cut_shard(&c, 2);
    cr_expect(parity.shard.len == 2 && parity.shard.ptr[0] == 0x8f && parity.shard.ptr[1] == 0x01);
    cr_assert_eq(
        td_hex_decode_fixed(want.b, 32, TD_HEX_BARE,
                            "1358e2ff1b81bf9992bcf2f140fc874f72bef01eebfba33873524ecaccdb386b", 64),
        TD_OK);
    cr_expect(td_hash_eq(&c.root, &want));
    node_relay_digest(&digest, &domain, &plan, &c.root);
    cr_assert_eq(
        td_hex_decode_fixed(want.b, 32, TD_HEX_BARE,
                            "cb0d18b2c671c9ceda580c1e5a7fdffecdf7999d0cf1fea773f54255270d8f70", 64),
        TD_OK);
    cr_expect(td_hash_eq(&digest, &want));
    relay_cut_free(&c);
}

Test(relay, what_is_signed_names_everything)
{
    const struct td_hash domains[2] = {{{7}}, {{8}}}, roots[2] = {{{1}}, {{2}}};
    const struct node_relay_plan plans[] = {{1, 2, 0, 9, 5, 100}, {2, 2, 0, 9, 5, 100},
                                            {1, 3, 0, 9, 5, 100}, {1, 2, 0, 8, 5, 100},
                                            {1, 2, 0, 9, 4, 100}, {1, 2, 0, 9, 5, 101}};
    struct td_hash seen[8];
    for (uint32_t i = 0; i < 8; i++) {
        node_relay_digest(&seen[i], &domains[i == 6], &plans[i < 6 ? i : 0], &roots[i == 7]);
        for (uint32_t k = 0; k < i; k++)
            cr_expect_not(td_hash_eq(&seen[i], &seen[k]), "%u, %u", i, k);
    }
}

/* ---- passing on */

Test(relay, the_own_shard_is_passed_on_once, .fini = tear_down)
{
    struct node_relay_out out;
    set_up(7, 4, 1000);
    cr_expect_eq(take(2, 5, &out), NODE_RELAY_KEPT);
    cr_expect_eq(out.pass.len, 0);
    cr_expect_eq(take(5, 5, &out), NODE_RELAY_KEPT);
    cr_expect_eq(out.pass.ptr, cut.frame[5]);
    cr_expect_eq(out.pass.len, cut.frame_bytes);
    cr_expect_eq(take(5, 5, &out), NODE_RELAY_DUPLICATE);
    cr_expect_eq(out.pass.len, 0);
    cr_expect_eq(take(0, 5, &out), NODE_RELAY_KEPT);
    cr_expect_eq(take(1, 5, &out), NODE_RELAY_WHOLE);
    cr_expect_eq(out.pass.len, 0);
    cr_expect_eq(take(6, 5, &out), NODE_RELAY_LATE);
    cr_expect_eq(signatures, 1);
}

/* A leader whose link to this node is slow, or who left it out. */
Test(relay, an_own_shard_that_never_came_is_made_and_passed_on, .fini = tear_down)
{
    set_up(7, 4, 1000);
    for (uint32_t self = 0; self < 7; self++) {
        struct node_relay_out out;
        enum node_relay_verdict v = NODE_RELAY_KEPT;
        forget();
        for (uint32_t i = 0; v == NODE_RELAY_KEPT; i++)
            if (i != self)
                v = take(i, self, &out);
        cr_assert_eq(v, NODE_RELAY_WHOLE);
        cr_assert_eq(out.pass.len, cut.frame_bytes);
        cr_expect_eq(memcmp(out.pass.ptr, cut.frame[self], cut.frame_bytes), 0, "shard %u", self);
        cr_expect_eq(take(self, self, &out), NODE_RELAY_LATE);
    }
}

/* ---- those who are not honest */

Test(relay, garbage_is_neither_kept_nor_passed_on, .fini = tear_down)
{
    struct node_relay_out out;
    set_up(7, 4, 1000);
    cr_assert_eq(take(0, 1, &out), NODE_RELAY_KEPT);
    static const size_t AT[] = {58, NODE_RELAY_HEAD_BYTES, NODE_RELAY_HEAD_BYTES + 96u};
    static const enum node_relay_verdict WHY[] = {NODE_RELAY_BAD_SIGNATURE, NODE_RELAY_BAD_BRANCH,
                                                  NODE_RELAY_BAD_BRANCH};
    for (size_t i = 0; i < 3; i++) {
        cut.frame[1][AT[i]] ^= 1u; /* signature, branch, shard */
        cr_expect_eq(take(1, 1, &out), WHY[i], "case %zu", i);
        cr_expect_eq(out.pass.len, 0);
        cut.frame[1][AT[i]] ^= 1u;
    }
    cut.frame[1][1] = 2; /* another's place */
    cr_expect_eq(take(1, 2, &out), NODE_RELAY_BAD_BRANCH);
    cut.frame[1][1] = 1;
    for (uint32_t i = 1; i < 3; i++)
        cr_expect_eq(take(i, NONE, &out), NODE_RELAY_KEPT);
    cr_expect_eq(take(3, NONE, &out), NODE_RELAY_WHOLE);
    cr_expect(is_content(out.content));
}

/* One shard is of another content, and the tree is over what was sent: every node that gets enough
 * must refuse, also those that never see that shard. */
Test(relay, shards_of_no_one_content_are_refused_by_all, .fini = tear_down)
{
    struct relay_tree t = {.width = 8};
    set_up(7, 4, 1000);
    const size_t shard_at = cut.frame_bytes - 250u;
    cut.frame[6][shard_at + 9u] ^= 1u;
    for (uint32_t i = 0; i < 7; i++)
        relay_leaf(&t.node[8 + i], td_bytes_of(cut.frame[i] + shard_at, 250));
    relay_tree_close(&t, 7);
    cut.root = t.node[1];
    for (uint32_t i = 0; i < 7; i++) {
        memcpy(cut.frame[i] + 26, cut.root.b, 32);
        relay_tree_branch(&t, i, cut.frame[i] + NODE_RELAY_HEAD_BYTES);
    }
    relay_cut_sign(&cut);
    for (uint32_t set = 0; set < 1u << 7; set++) {
        struct node_relay_out out = {{0}, {0}};
        enum node_relay_verdict v = NODE_RELAY_KEPT;
        if (__builtin_popcount(set) != 4)
            continue;
        forget();
        for (uint32_t i = 0; i < 7; i++)
            if (set >> i & 1u)
                v = take(i, NONE, &out);
        cr_assert_eq(v, NODE_RELAY_UNSOUND, "%#x", set);
        cr_assert_eq(out.content.len, 0);
        cr_assert_eq(take(0, NONE, &out), NODE_RELAY_LATE);
    }
}

Test(relay, the_first_content_of_a_round_counts, .fini = tear_down)
{
    struct node_relay_out out;
    set_up(7, 4, 1000);
    struct relay_cut first = cut;
    struct node_relay_shard s = relay_cut_shard(&first, 0);
    cr_assert_eq(node_relay_take(relay, &s, NONE, &out), NODE_RELAY_KEPT);
    content[0] ^= 1u;
    relay_cut_make(&cut, &first.plan, content);
    for (uint32_t i = 0; i < 7; i++)
        cr_expect_eq(take(i, i, &out), NODE_RELAY_CONFLICT);
    for (uint32_t i = 1; i < 4; i++) {
        s = relay_cut_shard(&first, i);
        cr_expect_eq(node_relay_take(relay, &s, NONE, &out),
                     i < 3 ? NODE_RELAY_KEPT : NODE_RELAY_WHOLE);
    }
    relay_cut_free(&first);
}

/* Whatever was signed, rounds that are not near cost neither memory nor a signature check. */
Test(relay, rounds_far_away_cost_nothing, .fini = tear_down)
{
    struct node_relay_out out;
    set_up(7, 4, 1000);
    for (uint64_t round = 0; round < 40; round++) {
        struct node_relay_shard s = relay_cut_shard(&cut, 0);
        s.plan.round = round;
        enum node_relay_verdict want = round < 5    ? NODE_RELAY_STALE
                                       : round > 12 ? NODE_RELAY_FAR_FUTURE
                                                    : NODE_RELAY_BAD_SIGNATURE;
        if (round == 10)
            continue;
        cr_expect_eq(node_relay_take(relay, &s, 0, &out), want, "round %d", (int)round);
    }
    cr_expect_eq(signatures, 7);
    struct node_relay_shard s = relay_cut_shard(&cut, 0);
    s.plan.epoch = 1;
    cr_expect_eq(node_relay_take(relay, &s, 0, &out), NODE_RELAY_FAR_FUTURE);
    node_relay_advance(relay, 2, 1);
    cr_expect_eq(node_relay_take(relay, &s, 0, &out), NODE_RELAY_STALE);
}

/* A round takes the place of the one eight before it, whole or not. */
Test(relay, old_rounds_make_room, .fini = tear_down)
{
    struct node_relay_out out;
    set_up(7, 4, 1000);
    for (uint64_t round = 10; round < 40; round++) {
        node_relay_advance(relay, 0, round);
        cut.plan.round = round;
        relay_cut_free(&cut);
        struct node_relay_plan plan = cut.plan;
        relay_cut_make(&cut, &plan, content);
        for (uint32_t i = 0; i < (round % 2 == 0 ? 3u : 4u); i++)
            cr_assert_eq(take(i, NONE, &out), i < 3 ? NODE_RELAY_KEPT : NODE_RELAY_WHOLE);
    }
}

Test(relay, every_verdict_has_a_label)
{
    for (uint32_t v = 0; v < NODE_RELAY_VERDICTS; v++)
        cr_expect_not_null(node_relay_text((enum node_relay_verdict)v));
}
