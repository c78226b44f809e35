/* Whole nodes whose proposals travel in shards: blocks become final, followers have them, too, and
 * neither who withholds nor who floods is in the way. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "node/shell/relaying.h"
#include "tests/node/relay_cut.h"
#include "tests/node/shell_bed.h"

static struct shell_bed bed;

static void tear_down(void)
{
    shell_bed_free(&bed);
}

static struct node_shell_status status_of(uint32_t i)
{
    struct node_shell_status s;
    node_shell_status(bed.node[i].shell, &s);
    return s;
}

static uint64_t least_head(uint32_t nodes)
{
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; i < nodes; i++)
        least = shell_bed_head(&bed, i) < least ? shell_bed_head(&bed, i) : least;
    return least;
}

/* Four validators that cut every proposal, however small, and `nodes` - 4 followers. */
static void start(uint32_t nodes)
{
    shell_bed_init(&bed, 4, 200);
    bed.relay_saved_min = 1;
    for (uint32_t i = 0; i < nodes; i++)
        shell_bed_start(&bed, i);
}

static uint64_t refused(const struct node_shell_relay *r)
{
    return r->shards[NODE_RELAY_BAD_BRANCH] + r->shards[NODE_RELAY_BAD_SIGNATURE] +
           r->shards[NODE_RELAY_CONFLICT] + r->shards[NODE_RELAY_UNSOUND] +
           r->shards[NODE_RELAY_MISPLACED] + r->shards[NODE_RELAY_NO_MEMORY];
}

Test(relaying, blocks_in_shards_become_final_everywhere, .fini = tear_down)
{
    struct td_hash tx;
    start(5);
    SHELL_BED_UNTIL(&bed, 60, least_head(5) >= 3);
    for (uint64_t n = 0; n < 50; n++) {
        cr_assert_leq(shell_bed_transfer(&bed, n % 4, 2, n, &tx), NODE_MEMPOOL_QUEUED);
        shell_bed_turn(&bed, 20);
    }
    for (uint32_t i = 0; i < 5; i++)
        SHELL_BED_UNTIL(&bed, 60, status_of(i).txs_executed >= 50 && least_head(5) >= 20);
    for (uint32_t i = 0; i < 5; i++) {
        const struct node_shell_status s = status_of(i);
        cr_expect_eq(refused(&s.relay), 0, "node %u", i);
        cr_expect_geq(s.relay.whole, 8, "node %u: %d", i, (int)s.relay.whole);
        cr_expect(i == 4 ? s.relay.made == 0 && s.relay.passed == 0
                         : s.relay.made >= 2 && s.relay.passed >= 8,
                  "node %u", i);
        cr_expect_eq(s.txs_executed, 50, "node %u", i);
    }
    cr_expect_eq(bed.errors, 0);
}

Test(relaying, one_that_passes_nothing_on_is_not_missed, .fini = tear_down)
{
    start(4);
    bed.node[3].shell->relay_mute = true;
    SHELL_BED_UNTIL(&bed, 60, least_head(4) >= 5);
    const struct node_shell_status before = status_of(0);
    SHELL_BED_UNTIL(&bed, 60, least_head(4) >= 25);
    const struct node_shell_status after = status_of(0);
    cr_expect_eq(status_of(3).relay.passed, 0);
    cr_expect_geq(after.relay.whole - before.relay.whole, 10);
    cr_expect_leq(after.view.rounds_entered_tc - before.view.rounds_entered_tc, 2);
    cr_expect_eq(bed.errors, 0);
}

/* Not one honest relayer: whoever leads again after a round in shards that came to nothing sends
 * copies, so blocks still come. */
Test(relaying, where_nobody_passes_anything_on_copies_go_out, .fini = tear_down)
{
    start(4);
    for (uint32_t i = 0; i < 4; i++)
        bed.node[i].shell->relay_mute = true;
    SHELL_BED_UNTIL(&bed, 90, least_head(4) >= 6);
    cr_expect_gt(status_of(0).relay.made, 0);
    cr_expect_eq(status_of(0).relay.whole, 0);
}

/* A third of the holders gone, and nothing to spare: copies, until they are back. */
Test(relaying, with_a_validator_gone_proposals_go_out_in_copies, .fini = tear_down)
{
    start(3);
    SHELL_BED_UNTIL(&bed, 60, least_head(3) >= 10);
    for (uint32_t i = 0; i < 3; i++)
        cr_expect_eq(status_of(i).relay.made, 0);
    shell_bed_start(&bed, 3);
    SHELL_BED_UNTIL(&bed, 60, status_of(0).relay.made > 0 && status_of(0).relay.whole > 0);
}

static uint64_t answers_of(uint32_t i)
{
    uint64_t sum = 0;
    for (uint32_t p = 0; p < BFT_PEERS_MAX; p++)
        sum += (uint64_t)bed.node[i].shell->peers[p].served_ns;
    return sum;
}

/* What only its leader knows of is in everybody's block, and nobody has asked for it. */
Test(relaying, young_transactions_travel_with_the_proposal, .fini = tear_down)
{
    start(4);
    SHELL_BED_UNTIL(&bed, 60, least_head(4) >= 5 && status_of(0).relay.made > 0);
    const uint64_t answers = answers_of(0);
    for (uint64_t n = 0; n < 3; n++)
        cr_assert_eq(shell_bed_keep(&bed, 0, 2, n), NODE_MEMPOOL_OK);
    for (uint32_t i = 0; i < 4; i++)
        SHELL_BED_UNTIL(&bed, 60, status_of(i).txs_executed == 3);
    cr_expect_eq(answers_of(0), answers);
}

/* A validator that sends transactions to one leader alone makes everybody ask that leader for them,
 * more than its line carries in a round.  After a round that came to nothing they travel along. */
Test(relaying, after_a_failure_all_transactions_travel_along, .fini = tear_down)
{
    start(4);
    SHELL_BED_UNTIL(&bed, 60, least_head(4) >= 5);
    cr_expect_eq(status_of(0).relay.complete, 0);
    for (uint32_t i = 0; i < 4; i++)
        bed.node[i].shell->relay_mute = true;
    SHELL_BED_UNTIL(&bed, 60, status_of(0).relay.complete > 0);
    for (uint32_t i = 0; i < 4; i++)
        bed.node[i].shell->relay_mute = false;
    const uint64_t made = status_of(0).relay.made;
    SHELL_BED_UNTIL(&bed, 60, status_of(0).relay.made >= made + 2);
    const uint64_t answers = answers_of(0);
    cr_assert_eq(shell_bed_hide(&bed, 0, 2, 0), NODE_MEMPOOL_OK);
    for (uint32_t i = 0; i < 4; i++)
        SHELL_BED_UNTIL(&bed, 60, status_of(i).txs_executed == 1);
    cr_expect_eq(answers_of(0), answers);
}

/* Transactions that nobody here has heard of are in the payload without a question. */
Test(relaying, what_came_along_is_not_asked_for, .fini = tear_down)
{
    uint8_t entry[3][4] = {{1, 1}, {2, 2}, {3, 3}};
    struct td_bytes list[3];
    struct td_hash hashes[3], scratch[3];
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    for (uint32_t i = 0; i < 3; i++) {
        list[i] = td_bytes_of(entry[i], 4);
        td_keccak256(&hashes[i], entry[i], 4);
    }
    struct bft_proposal p = {.header = {.height = 1, .tx_count = 3}, .tx_hashes = hashes};
    bft_payload_root(&p.header.payload_root, scratch, hashes, 3, bft_header_version(&p.header));
    struct node_blob *txs = node_blob_new(node_payload_bytes(list, 3));
    for (uint32_t known = 2; known <= 3; known++) { /* the last one is missing at first */
        node_payload_encode(txs->bytes, list, known);
        txs->len = node_payload_bytes(list, known);
        shell_proposal_seen(s, 7, &p, txs);
        const struct shell_payload *held = node_table_find(&s->payloads, &p.header.payload_root);
        cr_assert_not_null(held);
        cr_expect_eq(held->bytes != NULL, known == 3, "%u", known);
        cr_expect_eq(held->missing, 3 - known);
        if (known == 2)
            shell_payloads_free(s);
    }
    node_blob_drop(txs);
}

/* One copy for each node, from where the transaction came in: nobody floods. */
Test(relaying, a_transaction_is_sent_to_everybody_once, .fini = tear_down)
{
    struct td_hash tx;
    uint64_t copies[5];
    shell_bed_init(&bed, 4, 1000);
    for (uint32_t i = 0; i < 5; i++)
        shell_bed_start(&bed, i);
    SHELL_BED_UNTIL(&bed, 30, least_head(5) >= 2);
    for (uint32_t entry = 0; entry <= 4; entry += 4) { /* a validator, a follower */
        uint64_t seen = bed.node[1].pending;
        for (uint32_t i = 0; i < 5; i++)
            copies[i] = status_of(i).tx_copies;
        cr_assert_leq(shell_bed_transfer(&bed, entry, 2 + entry / 4, 0, &tx), NODE_MEMPOOL_OK);
        SHELL_BED_UNTIL(&bed, 30,
                        status_of(0).txs_executed == 1 + entry / 4 && least_head(5) >= 3 &&
                            bed.node[1].pending > seen);
        cr_expect_eq(status_of(entry).tx_copies - copies[entry], 4);
        for (uint32_t i = 1; i < 4; i++) /* whom a validator was faster than passes nothing on */
            cr_expect_leq(status_of(i).tx_copies - copies[i], entry == 4 ? 3 : 0, "%u", i);
    }
}

/* ---- those who are not honest */

static uint8_t *copy_of(const struct relay_cut *c, uint32_t index)
{
    uint8_t *frame = malloc(c->frame_bytes);
    memcpy(frame, c->frame[index], c->frame_bytes);
    return frame;
}

static void fake_peer(struct node_shell *s, uint32_t peer, const struct td_addr *addr)
{
    s->peers[peer] = (struct shell_peer){.up = true, .serial = ++s->peer_serial, .addr = *addr};
}

/* What peer 7 sends for a round; the verdict counted for it. */
static uint64_t sent(struct node_shell *s, struct relay_cut *c, uint64_t round, uint32_t index,
                     enum node_relay_verdict v)
{
    static const uint8_t content[1000];
    const uint64_t before = s->stats.relay.shards[v];
    struct node_relay_plan plan = {0, round, bft_leader_of(s->replica, 0, round), 3, 2, 1000};
    relay_cut_make(c, &plan, content);
    shell_frame(s, 7, copy_of(c, index), c->frame_bytes);
    SHELL_BED_UNTIL(&bed, 10, s->stats.relay.shards[v] > before);
    relay_cut_free(c);
    return s->stats.relay.shards[v] - before;
}

Test(relaying, a_peer_sends_its_own_shard_of_near_rounds_once, .fini = tear_down)
{
    struct relay_cut c;
    const struct td_addr nobody = {{0}};
    shell_bed_init(&bed, 4, 1000); /* one of four: its round stays */
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    uint64_t round = s->view.round + 1u;
    uint16_t leader = bft_leader_of(s->replica, 0, round), other = 0;
    while (other == leader || other == s->view.signer)
        other++;
    const uint32_t index = other < leader ? other : other - 1u;
    fake_peer(s, 7, &s->verify_ctx.sets.cur->v[other].addr);
    for (uint64_t far = round + 2u; far < round + 200u; far++)
        cr_assert_eq(sent(s, &c, far, index, NODE_RELAY_FAR_FUTURE), 1);
    cr_expect_eq(sent(s, &c, round, (index + 1u) % 3u, NODE_RELAY_MISPLACED), 1);
    cr_expect_eq(sent(s, &c, round, index, NODE_RELAY_BAD_SIGNATURE), 1);
    cr_expect_eq(sent(s, &c, round, index, NODE_RELAY_DUPLICATE), 1);
    cr_expect_not(shell_relay_waits(s, 0, round));
    fake_peer(s, 7, &nobody);
    cr_expect_eq(sent(s, &c, round, index, NODE_RELAY_MISPLACED), 1);
    s->peers[7].up = false;
}

/* Shards still come: no question.  None for a while, or for too long: the usual way. */
Test(relaying, a_payload_is_waited_for_only_while_shards_come, .fini = tear_down)
{
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    static const struct {
        int64_t first_ms, last_ms;
        bool whole, waits;
    } CASES[] = {{10, 10, false, true},
                 {900, 100, false, true},
                 {300, 300, false, false},
                 {1100, 1, false, false},
                 {10, 10, true, false}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct shell_dispersal d = {.epoch = 0, .round = 9, .whole = CASES[i].whole};
        d.first_ns = shell_mono(s) - CASES[i].first_ms * 1000000;
        d.last_ns = shell_mono(s) - CASES[i].last_ms * 1000000;
        *shell_relay_seen(s, 9) = d;
        cr_expect_eq(shell_relay_waits(s, 0, 9), CASES[i].waits, "case %zu", i);
        cr_expect_not(shell_relay_waits(s, 0, 1));
    }
}

/* A vote of validator `signer`, signed with its key, or hardly. */
static uint8_t *vote_frame(const struct node_shell *s, uint16_t signer, uint64_t round, bool good,
                           size_t *len)
{
    struct bft_msg m = {.kind = BFT_MSG_VOTE};
    struct bft_signed signed_vote = {.kind = BFT_SIGNED_VOTE};
    struct td_hash digest;
    m.u.vote = (struct bft_vote){.round = round, .height = 1, .hash = {{9}}, .signer = signer};
    signed_vote.u.vote = m.u.vote;
    bft_digest_signed(&digest, &s->config.domain, &signed_vote);
    for (uint32_t i = 0; i < 4; i++) {
        struct td_secp_pub pub;
        struct td_addr addr;
        td_secp_key_pub(bed.secp, &pub, &bed.node[i].key);
        td_secp_pub_addr(bed.secp, &addr, &pub);
        if (td_addr_eq(&addr, &s->verify_ctx.sets.cur->v[signer].addr))
            cr_assert_eq(td_secp_sign(bed.secp, &bed.node[i].key, &digest, &m.u.vote.sig), TD_OK);
    }
    if (!good)
        m.u.vote.sig.b[3] ^= 1u;
    struct td_writer w;
    uint8_t *frame = malloc(bft_msg_size(&m));
    td_writer_init(&w, frame, bft_msg_size(&m));
    bft_msg_encode(&w, &m);
    *len = w.len;
    return frame;
}

/* What a leader signed badly came by an honest validator, or what an honest leader signed by a bad
 * one: neither makes the other's messages bad. */
Test(relaying, who_brings_a_proposal_does_not_answer_for_it, .fini = tear_down)
{
    size_t len;
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    const uint16_t other = s->view.signer == 0 ? 1 : 0;
    for (uint32_t own_bad = 0; own_bad < 2; own_bad++) {
        const struct shell_relayed from = {.peer = 7, .blame = BFT_NO_PEER};
        fake_peer(s, 7, &s->verify_ctx.sets.cur->v[other].addr);
        s->verifying = true; /* all of them wait for one batch */
        for (uint64_t round = 1; round <= 4; round++) {
            uint8_t *frame = vote_frame(s, other, round + 4u * own_bad, round > 1, &len);
            if ((round == 1) == (own_bad == 0))
                shell_frame_relayed(s, &from, frame, len);
            else
                shell_frame(s, 7, frame, len);
        }
        s->verifying = false;
        uint8_t *last = vote_frame(s, other, 9, true, &len);
        shell_frame_relayed(s, &from, last, len);
        SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
        cr_expect_eq(s->peers[7].last_vote_round, 9);
        s->peers[7].up = false;
    }
}

/* ---- transactions that nobody heard of at first */

/* A follower that was alone when a wallet came. */
Test(relaying, what_entered_while_nobody_was_connected_gets_into_a_block, .fini = tear_down)
{
    struct td_hash tx;
    shell_bed_init(&bed, 4, 200);
    shell_bed_start(&bed, 4);
    cr_assert_eq(shell_bed_transfer(&bed, 4, 2, 0, &tx), NODE_MEMPOOL_OK);
    for (uint32_t i = 0; i < 4; i++)
        shell_bed_start(&bed, i);
    SHELL_BED_UNTIL(&bed, 40, status_of(4).txs_executed == 1);
}

/* The peers of a follower whose first ones are liars: they get no more than their part. */
Test(relaying, a_follower_chooses_validators_whoever_came_first, .fini = tear_down)
{
    uint32_t out[SHELL_TX_ENTRIES], first = 0, got[50] = {0};
    shell_bed_init(&bed, 40, 1000);
    bed.node[0].follower = true;
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    const struct td_addr nobody = {{0}};
    for (uint32_t i = 0; i < 50; i++)
        fake_peer(s, i, i < 10 ? &nobody : &s->verify_ctx.sets.cur->v[i - 10u].addr);
    for (uint64_t seed = 0; seed < 2000; seed++) {
        bool seen[50] = {false};
        uint32_t low = 0;
        cr_assert_eq(shell_tx_entries(s, 20, seed, out), SHELL_TX_ENTRIES);
        for (uint32_t i = 0; i < SHELL_TX_ENTRIES; i++) {
            cr_assert(out[i] >= 10 && out[i] < 50 && out[i] != 20 && !seen[out[i]]);
            seen[out[i]] = true;
            got[out[i]]++;
            low += out[i] < 24 ? 1u : 0u; /* a third of them */
        }
        first += low == SHELL_TX_ENTRIES ? 1u : 0u;
    }
    cr_expect_leq(first, 4); /* one in 47,000 */
    for (uint32_t i = 10; i < 50; i++)
        cr_expect(i == 20 || (got[i] > 300 && got[i] < 520), "%u: %u of 410", i, got[i]);
    for (uint32_t i = 0; i < 50; i++)
        s->peers[i].up = false;
}

static bool copy_raw(void *ctx, const struct node_mempool_tx *tx)
{
    struct td_bytes *out = ctx;
    uint8_t *frame = malloc(tx->raw.len + 1u);
    frame[0] = BFT_MSG_TX;
    memcpy(frame + 1, tx->raw.ptr, tx->raw.len);
    *out = td_bytes_of(frame, tx->raw.len + 1u);
    return false;
}

/* A wallet's follower that hangs up at once, and a validator that gets its place. */
Test(relaying, whose_transaction_it_is_does_not_change_with_the_connection, .fini = tear_down)
{
    struct td_bytes frame = {0};
    const struct td_addr nobody = {{0}};
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, 1);
    struct node_shell *s = bed.node[0].shell;
    for (uint32_t nonce = 0; nonce < 2; nonce++) {
        struct td_addr validator = s->verify_ctx.sets.cur->v[2].addr;
        cr_assert_eq(shell_bed_keep(&bed, 1, 2 + nonce, 0), NODE_MEMPOOL_OK);
        node_mempool_each(node_shell_mempool(bed.node[1].shell), copy_raw, &frame);
        node_mempool_free(bed.node[1].shell->mempool);
        bed.node[1].shell->mempool = NULL;
        shell_bed_stop(&bed, 1);
        const uint64_t pending = bed.node[0].pending;
        fake_peer(s, 7, nonce == 0 ? &nobody : &validator);
        shell_frame(s, 7, (uint8_t *)(uintptr_t)frame.ptr, frame.len);
        fake_peer(s, 7, nonce == 0 ? &validator : &nobody);
        SHELL_BED_UNTIL(&bed, 10, bed.node[0].pending > pending);
        cr_expect_eq(s->entered.count, 1); /* the first only */
        shell_bed_start(&bed, 1);
    }
    s->peers[7].up = false;
}
