/* Parts of a snapshot from peers that lie: whatever is bent, cut or put in another's place is
 * refused, and what is refused changes nothing.  One snapshot of four validators' chain, in its
 * third epoch and with a state of three chunks, is made for all tests. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/rng.h"
#include "chain/snapshot/led.h"
#include "tests/chain/genesis_of.h"
#include "tests/node/snapshot_bed.h"

#define PARTS_MAX 16u

static struct shell_bed bed;
static struct node_snapshot_check *check;
static uint8_t *part[PARTS_MAX];
static size_t part_len[PARTS_MAX];
static uint32_t parts, first_chunk;
static uint64_t height;

static struct td_bytes bytes_of(uint32_t i)
{
    return td_bytes_of(part[i], part_len[i]);
}

static enum node_snapshot_verdict take(uint32_t i, struct td_bytes bytes)
{
    return node_snapshot_take(check, i, bytes, NULL);
}

static void again(void)
{
    node_snapshot_check_free(check);
    check = node_snapshot_check_new(bed.genesis, bed.secp);
    cr_assert_not_null(check);
}

static void take_up_to(uint32_t end)
{
    for (uint32_t i = 0; i < end; i++)
        cr_assert_eq(take(i, bytes_of(i)), NODE_SNAPSHOT_OK, "%u: %s", i, node_snapshot_why(check));
}

/* The chain runs while the snapshot is made; what is judged afterwards is bytes alone. */
static void set_up(void)
{
    char file[128];
    struct node_snapshot_file *f;
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 4, .batch_blocks = 20, .writer = true});
    snprintf(file, sizeof file, "%s/snapshot", bed.dir);
    for (uint32_t i = 0; i < 4; i++)
        shell_bed_start(&bed, i);
    for (uint64_t n = 0; n < 2; n++)
        cr_assert_eq(shell_bed_write(&bed, 0, 2, n, SHELL_BED_SLOTS_MAX), NODE_MEMPOOL_OK);
    height = snapshot_bed_make(&bed, 0, 165, file);
    for (uint32_t i = 0; i < 4; i++)
        shell_bed_stop(&bed, i);
    cr_assert_eq(node_snapshot_file_open(&f, file, NODE_SNAPSHOT_READ), TD_OK);
    again();
    for (parts = 0; node_snapshot_file_has(f, parts); parts++) {
        cr_assert_lt(parts, PARTS_MAX);
        part_len[parts] = node_snapshot_file_bytes(f, parts);
        part[parts] = malloc(part_len[parts]);
        cr_assert_eq(node_snapshot_file_get(f, parts, part[parts]), TD_OK);
    }
    node_snapshot_file_close(f);
    take_up_to(1);
    first_chunk = 1u + node_snapshot_header_parts(check);
    again();
}

static void tear_down(void)
{
    node_snapshot_check_free(check);
    for (uint32_t i = 0; i < parts; i++)
        free(part[i]);
    shell_bed_free(&bed);
}

static void whole(void)
{
    cr_assert_eq(parts, first_chunk + 4u, "three chunks and one part of codes, not %u", parts);
    cr_assert_gt(height, 160);
    take_up_to(parts);
    cr_expect(node_snapshot_whole(check));
    cr_expect_eq(node_snapshot_parts(check), parts);
    again();
    /* Chunks in any order; headers and codes only when they can be judged. */
    take_up_to(1);
    cr_expect_eq(take(parts - 1u, bytes_of(parts - 1u)), NODE_SNAPSHOT_BAD);
    for (uint32_t i = parts - 1u; i-- > 1u;)
        cr_assert_eq(take(i, bytes_of(i)), NODE_SNAPSHOT_OK);
    cr_expect_not(node_snapshot_whole(check));
    cr_expect_eq(take(first_chunk, bytes_of(first_chunk)), NODE_SNAPSHOT_BAD, "twice");
    cr_assert_eq(take(parts - 1u, bytes_of(parts - 1u)), NODE_SNAPSHOT_OK);
    cr_expect(node_snapshot_whole(check));
}

/* Every byte of the head counts; whom the epoch excluded is known from its headers.  Of headers and
 * certificates, which are most of it, one byte in three is looked at. */
static void bent_heads(void)
{
    uint8_t *copy = malloc(part_len[0]);
    uint32_t later = 0;
    struct td_rng rng;
    td_rng_init(&rng, 3);
    for (size_t at = 0; at < part_len[0]; at += at < 2500u ? 1u : 3u) {
        memcpy(copy, part[0], part_len[0]);
        copy[at] ^= (uint8_t)(1u << td_rng_below(&rng, 8));
        again();
        enum node_snapshot_verdict v = take(0, td_bytes_of(copy, part_len[0]));
        for (uint32_t i = 1; v == NODE_SNAPSHOT_OK && i < first_chunk; i++) {
            v = take(i, bytes_of(i));
            later += v == NODE_SNAPSHOT_FALSE ? 1u : 0u;
        }
        cr_expect_neq(v, NODE_SNAPSHOT_OK, "byte %zu", at);
        if (v == NODE_SNAPSHOT_BAD && at < 64u) /* and the right one is still taken */
            cr_expect_eq(take(0, bytes_of(0)), NODE_SNAPSHOT_OK);
    }
    cr_expect_leq(later, 1, "only the exclusions wait for the headers");
    free(copy);
}

/* In memory of exactly that length, so that reading on is seen. */
static void cut_parts(void)
{
    for (uint32_t i = 0; i < parts; i++) {
        size_t step = part_len[i] / 5000u + 1u;
        again();
        take_up_to(i);
        for (size_t len = 0; len < part_len[i]; len += len < 2000 ? 1u : step) {
            uint8_t *copy = malloc(len == 0 ? 1 : len);
            memcpy(copy, part[i], len);
            cr_expect_eq(take(i, td_bytes_of(copy, len)), NODE_SNAPSHOT_BAD, "part %u, %zu", i,
                         len);
            free(copy);
        }
        uint8_t *more = calloc(part_len[i] + 1u, 1);
        memcpy(more, part[i], part_len[i]);
        cr_expect_eq(take(i, td_bytes_of(more, part_len[i] + 1u)), NODE_SNAPSHOT_BAD);
        free(more);
        cr_assert_eq(take(i, bytes_of(i)), NODE_SNAPSHOT_OK);
    }
}

/* A wrong leaf, a wrong link, a wrong header, a wrong code, and another's part. */
static void bent_parts(void)
{
    struct td_rng rng;
    td_rng_init(&rng, 5);
    again();
    for (uint32_t i = 0; i < parts; i++) {
        for (uint32_t turn = 0; i > 0 && turn < 200; turn++) {
            size_t at = td_rng_below(&rng, part_len[i]);
            uint8_t bit = (uint8_t)(1u << td_rng_below(&rng, 8));
            part[i][at] ^= bit;
            cr_expect_eq(take(i, bytes_of(i)), NODE_SNAPSHOT_BAD, "part %u, byte %zu", i, at);
            part[i][at] ^= bit;
        }
        for (uint32_t other = 0; other < parts; other++)
            if (other != i)
                cr_expect_eq(take(i, bytes_of(other)), NODE_SNAPSHOT_BAD, "%u for %u", other, i);
        cr_assert_eq(take(i, bytes_of(i)), NODE_SNAPSHOT_OK);
    }
    cr_expect(node_snapshot_whole(check));
}

/* ---- certificates that are forged, or somebody else's */

struct forging {
    struct node_snapshot_head head;
    struct td_arena arena;
    void *memory;
    struct bft_msg proof, old;
    struct td_sig sigs[4];
};

/* The verdict on the head as it is now, and on the headers below it. */
static enum node_snapshot_verdict judge(struct forging *f)
{
    size_t len = node_snapshot_head_bytes(&f->head);
    uint8_t *bytes = malloc(len);
    node_snapshot_head_encode(bytes, &f->head);
    again();
    enum node_snapshot_verdict v = take(0, td_bytes_of(bytes, len));
    for (uint32_t i = 1; v == NODE_SNAPSHOT_OK && i < first_chunk; i++)
        v = take(i, bytes_of(i));
    free(bytes);
    return v;
}

/* With another certificate in one of its places. */
static enum node_snapshot_verdict with(struct forging *f, struct td_bytes *place,
                                       const struct bft_msg *m)
{
    struct td_writer w;
    uint8_t *cert = malloc(bft_msg_size(m));
    struct td_bytes was = *place;
    td_writer_init(&w, cert, bft_msg_size(m));
    bft_msg_encode(&w, m);
    *place = td_bytes_of(cert, w.len);
    enum node_snapshot_verdict v = judge(f);
    *place = was;
    free(cert);
    return v;
}

static void sign_as(struct forging *f, struct bft_msg *m, uint32_t first_key)
{
    struct bft_config config;
    struct td_hash digest;
    node_genesis_bft(bed.genesis, &config, NULL);
    bft_digest_attest(&digest, &config.domain, &m->u.attest_cert.fields);
    memset(&m->u.attest_cert.signers, 0, sizeof m->u.attest_cert.signers);
    m->u.attest_cert.sig_count = 4;
    m->u.attest_cert.sigs = f->sigs;
    for (uint32_t i = 0; i < 4; i++) {
        struct td_secp_key key;
        struct td_addr addr;
        struct td_secp_pub pub;
        genesis_key(bed.secp, &key, first_key + i);
        td_secp_key_pub(bed.secp, &pub, &key);
        td_secp_pub_addr(bed.secp, &addr, &pub);
        uint16_t place = bft_set_find(&bed.genesis->set, &addr);
        place = place == BFT_NO_SIGNER ? (uint16_t)i : place;
        bft_bitmap_add(&m->u.attest_cert.signers, place);
        cr_assert_eq(td_secp_sign(bed.secp, &key, &digest, &f->sigs[place]), TD_OK);
    }
}

static void forged_certificates(void)
{
    struct forging f;
    memset(&f, 0, sizeof f);
    f.memory = malloc(1u << 20);
    td_arena_init(&f.arena, f.memory, 1u << 20);
    cr_assert_eq(node_snapshot_head_decode(&f.head, bytes_of(0), &f.arena), TD_OK);
    cr_assert_eq(bft_msg_decode(&f.proof, &f.arena, f.head.proof.ptr, f.head.proof.len), TD_OK);
    cr_assert_eq(bft_msg_decode(&f.old, &f.arena, f.head.epoch_cert.ptr, f.head.epoch_cert.len),
                 TD_OK);
    struct bft_msg m = f.proof;
    cr_expect_eq(with(&f, &f.head.proof, &m), NODE_SNAPSHOT_OK, "as it was: %s",
                 node_snapshot_why(check));
    sign_as(&f, &m, 0);
    cr_expect_eq(with(&f, &f.head.proof, &m), NODE_SNAPSHOT_OK, "by all validators: %s",
                 node_snapshot_why(check));
    sign_as(&f, &m, 100);
    cr_expect_eq(with(&f, &f.head.proof, &m), NODE_SNAPSHOT_BAD, "by strangers");
    m = f.old;
    cr_expect_eq(with(&f, &f.head.proof, &m), NODE_SNAPSHOT_BAD,
                 "the epoch before's, good for its own block");
    m = f.proof;
    m.u.attest_cert.fields.epoch--;
    m.u.attest_cert.fields.set_hash = f.old.u.attest_cert.fields.set_hash;
    sign_as(&f, &m, 0);
    cr_expect_eq(with(&f, &f.head.proof, &m), NODE_SNAPSHOT_BAD,
                 "by the old set, over a block it has no say in");
    m = f.proof;
    m.u.attest_cert.fields.block_hash.b[0] ^= 1u;
    sign_as(&f, &m, 0);
    cr_expect_eq(with(&f, &f.head.proof, &m), NODE_SNAPSHOT_BAD, "of another block");
    m = f.proof;
    struct bft_attest_cert *c = &m.u.attest_cert;
    sign_as(&f, &m, 0);
    memset(&c->signers, 0, sizeof c->signers);
    bft_bitmap_add(&c->signers, 0);
    bft_bitmap_add(&c->signers, 1);
    c->sig_count = 2;
    cr_expect_eq(with(&f, &f.head.proof, &m), NODE_SNAPSHOT_BAD, "by half of them");
    m = f.old;
    m.u.attest_cert.fields.block_hash.b[0] ^= 1u;
    sign_as(&f, &m, 0);
    cr_expect_eq(with(&f, &f.head.epoch_cert, &m), NODE_SNAPSHOT_FALSE, "another block began it");
    /* Few blocks say little of who was excluded, so there is none of an epoch's first. */
    uint64_t was = f.head.height;
    f.head.height = 2u * bed.genesis->epoch_length + 10u;
    cr_expect_eq(judge(&f), NODE_SNAPSHOT_BAD);
    cr_expect_str_eq(node_snapshot_why(check),
                     "its block is too early in the epoch, or of an earlier era");
    f.head.height = was;
    /* A batch that never was, and everything that follows from it. */
    struct td_hash hash;
    f.head.closed.number++;
    node_closed_hash(&hash, &f.head.closed, &bed.genesis->params, &f.head.cursor.inbox_acc);
    node_closed_next(&f.head.batch, &f.head.closed, &hash);
    cr_expect_eq(judge(&f), NODE_SNAPSHOT_BAD);
    cr_expect_str_eq(node_snapshot_why(check), "the batch is not certified");
    free(f.memory);
}

/* One chain for all: making it is most of the time. */
Test(snapshot_parts, lies_are_refused, .init = set_up, .fini = tear_down)
{
    whole();
    bent_heads();
    cut_parts();
    bent_parts();
    forged_certificates();
}

Test(snapshot_parts, lists_have_the_length_that_is_signed_for)
{
    struct node_snapshot_frame f;
    uint8_t bytes[NODE_SNAPSHOT_FRAME_HEAD + 1u] = {NODE_SNAPSHOT_ASK, [8] = 7, [12] = 9};
    for (size_t len = 0; len < NODE_SNAPSHOT_FRAME_HEAD; len++)
        cr_expect_neq(node_snapshot_frame_decode(&f, td_bytes_of(bytes, len)), TD_OK);
    cr_assert_eq(node_snapshot_frame_decode(&f, td_bytes_of(bytes, NODE_SNAPSHOT_FRAME_HEAD)),
                 TD_OK);
    cr_expect_eq(f.height, 7);
    cr_expect_eq(f.part, 9);
    cr_expect_neq(node_snapshot_frame_decode(&f, td_bytes_of(bytes, sizeof bytes)), TD_OK);
    bytes[0] = NODE_SNAPSHOT_PART;
    cr_assert_eq(node_snapshot_frame_decode(&f, td_bytes_of(bytes, sizeof bytes)), TD_OK);
    cr_expect_eq(f.bytes.len, 1);
    bytes[0] = NODE_SNAPSHOT_PART + 1u;
    cr_expect_neq(node_snapshot_frame_decode(&f, td_bytes_of(bytes, sizeof bytes)), TD_OK);
}

Test(snapshot_parts, nodes_agree_on_which_blocks)
{
    /* Batches of 20 in epochs of 64, a snapshot in each 50: the first end that may be one. */
    static const uint64_t WANT[] = {60, 104, 168, 232, 252, 316, 360};
    uint32_t found = 0;
    uint64_t first = 1;
    for (uint64_t h = 1; h <= 384; h++) {
        bool ends = (h - 1u) % 64u % 20u == 19u || h % 64u == 0;
        if (ends && node_snapshot_due(first, h, 50, (struct bft_epochs){.length = 64})) {
            cr_assert_lt(found, sizeof WANT / sizeof WANT[0], "%lu", (unsigned long)h);
            cr_expect_eq(h, WANT[found], "%lu", (unsigned long)h);
            found++;
        }
        first = ends ? h + 1u : first;
    }
    cr_expect_eq(found, sizeof WANT / sizeof WANT[0]);
    cr_expect_not(node_snapshot_due(1, 64, 0, (struct bft_epochs){.length = 64}));
}

/* Ten signers, one of them with a thousandth of the stake: by 32 blocks an epoch that excluded it
 * mostly looks like one that did not. */
Test(snapshot_parts, a_small_signer_is_not_excluded_on_a_peers_word)
{
    static struct bft_set set = {.epoch = 3, .count = 10};
    struct bft_leaders truth;
    struct node_led led[1024];
    struct bft_bitmap nobody = {{0}}, small = {{0}}, large = {{0}};
    uint32_t unsure = 0;
    bft_bitmap_add(&small, 9);
    bft_bitmap_add(&large, 4);
    for (uint32_t i = 0; i < 10; i++)
        set.total += set.v[i].stake = i < 9 ? 1110 : 10;
    for (uint8_t turn = 0; turn < 20; turn++) {
        const struct td_hash seed = {{turn}};
        bft_leaders_init(&truth, &set, &nobody, &seed);
        for (uint32_t i = 0; i < 1024; i++)
            led[i] = (struct node_led){i + 1u, bft_leaders_at(&truth, i + 1u)};
        cr_expect_eq(node_led_judge(&set, &large, &seed, led, 32), NODE_LED_OTHERWISE);
        cr_expect_neq(node_led_judge(&set, &small, &seed, led, 32), NODE_LED_SO);
        unsure += node_led_judge(&set, &nobody, &seed, led, 32) == NODE_LED_UNSURE ? 1u : 0u;
        cr_expect_eq(node_led_judge(&set, &nobody, &seed, led, 1024), NODE_LED_SO);
        cr_expect_eq(node_led_judge(&set, &small, &seed, led, 1024), NODE_LED_OTHERWISE);
    }
    cr_expect_gt(unsure, 0);
}
