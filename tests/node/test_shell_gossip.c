/* Whole nodes: transactions travel in bundles where every peer understands them, and votes that
 * came after their quorum stay unverified only while nothing depends on them.  [P-14.20, P-13.5] */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/host/pool.h"
#include "node/mempool/mempool_internal.h"
#include "node/shell/gossip.h"
#include "tests/chain/genesis_of.h"
#include "tests/node/shell_bed.h"

#define TRANSFERS 600u /* more than a bundle holds */

static struct shell_bed bed;

static void tear_down(void)
{
    shell_bed_free(&bed);
}

static uint32_t pooled(uint32_t node)
{
    struct node_mempool_stats stats;
    node_mempool_stats(bed.node[node].shell->mempool, &stats);
    return stats.txs;
}

/* Two of four validators make no blocks: what the second has came by gossip. */
static void start_two_tuned(uint32_t version, void (*tune)(struct node_shell_options *o))
{
    shell_bed_init_as(
        &bed, &(struct shell_bed_chain){.validators = 4, .interval_ms = 1000, .version = version});
    bed.node[1].tune = tune;
    shell_bed_start(&bed, 0);
    shell_bed_start(&bed, 1);
    SHELL_BED_UNTIL(&bed, 20,
                    p2p_peer_count(bed.node[0].shell->net) == 1 &&
                        p2p_peer_count(bed.node[1].shell->net) == 1);
}

static void start_two(uint32_t version)
{
    start_two_tuned(version, NULL);
}

static uint64_t frames_for_transfers(void)
{
    struct td_hash hash;
    start_two(2);
    const uint64_t before = bed.node[1].shell->stats.messages;
    for (uint32_t nonce = 0; nonce < TRANSFERS; nonce++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, 2, nonce, &hash), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 20, pooled(1) == TRANSFERS);
    return bed.node[1].shell->stats.messages - before;
}

Test(shell_gossip, transactions_are_bundled, .fini = tear_down)
{
    cr_expect_lt(frames_for_transfers(), TRANSFERS / 10u);
}

/* As when a follower's bundles take different paths. */
Test(shell_gossip, a_peer_keeps_transactions_that_overtake_their_predecessor, .fini = tear_down)
{
    struct td_hash hash;
    start_two(2);
    cr_assert_eq(shell_bed_keep(&bed, 0, 2, 0), NODE_MEMPOOL_OK);
    for (uint32_t nonce = 1; nonce <= TRANSFERS; nonce++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, 2, nonce, &hash), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 20, pooled(1) == TRANSFERS);
}

static struct td_pool *admission_pool;

/* So that no reservation expires, however slow the machine is. */
static uint64_t stopped_clock(void *ctx)
{
    (void)ctx;
    return 1;
}

static void tune_admission(struct node_shell_options *o)
{
    o->clock.mono_ns = stopped_clock;
    o->mempool.by_arrival = true;
    o->admission_pool = admission_pool;
}

Test(shell_gossip, arrival_order_holds_with_1_2_and_16_threads)
{
    enum { COUNT = 203 }; /* many groups, and a short last one */
    static const size_t THREADS[] = {1, 2, 16};
    for (size_t t = 0; t < sizeof THREADS / sizeof THREADS[0]; t++) {
        struct td_hash hashes[COUNT];
        struct node_mempool_tx tx = {.arrival = 0};
        admission_pool = td_pool_new(THREADS[t] - 1u);
        start_two_tuned(2, tune_admission);
        for (uint32_t i = 0; i < COUNT; i++) {
            cr_assert_eq(shell_bed_transfer(&bed, 0, i % 4u, i / 4u, &hashes[i]), NODE_MEMPOOL_OK);
            if (i % 37u == 0) /* groups span frames */
                shell_gossip_flush(bed.node[0].shell);
        }
        SHELL_BED_UNTIL(&bed, 20, pooled(1) == COUNT);
        for (uint32_t i = 0; i < COUNT; i++) {
            const uint64_t before = tx.arrival;
            cr_assert(node_mempool_find(bed.node[1].shell->mempool, &hashes[i], &tx));
            cr_assert_gt(tx.arrival, before, "%zu threads, transaction %u", THREADS[t], i);
        }
        shell_bed_free(&bed);
        td_pool_free(admission_pool);
    }
}

static bool everybody_is_rich(void *self, const struct td_addr *addr, uint64_t *nonce,
                              struct exec_u256 *balance)
{
    (void)addr;
    ++*(uint32_t *)self;
    *nonce = 0;
    *balance = exec_u256_of(UINT64_MAX);
    return true;
}

Test(shell_gossip, senders_without_funds_cause_no_read_on_the_loop, .fini = tear_down)
{
    static uint32_t asked[2];
    struct node_mempool_tx found;
    struct td_hash hash;
    start_two(2);
    for (uint32_t i = 0; i < 2; i++) {
        bed.node[i].shell->mempool->options.account = everybody_is_rich;
        bed.node[i].shell->mempool->options.accounts_self = &asked[i];
    }
    for (uint32_t from = 100; from < 110; from++)
        cr_assert_eq(shell_bed_transfer(&bed, 0, from, 0, &hash), NODE_MEMPOOL_OK);
    cr_assert_eq(shell_bed_transfer(&bed, 0, 2, 0, &hash), NODE_MEMPOOL_OK);
    SHELL_BED_UNTIL(&bed, 20, node_mempool_find(bed.node[1].shell->mempool, &hash, &found));
    cr_expect_eq(pooled(1), 1);
    cr_expect_lt(asked[1], 10);
    cr_expect_geq(bed.node[1].shell->mempool->stats.refused[NODE_MEMPOOL_FUNDS], 10);
}

Test(shell_gossip, only_well_framed_bundles_are_decoded)
{
    static uint8_t frame[1 + 5 * (NODE_BUNDLE_TXS_MAX + 1)] = {NODE_BUNDLE_KIND};
    struct td_bytes txs[NODE_BUNDLE_TXS_MAX];
    for (size_t i = 0; i <= NODE_BUNDLE_TXS_MAX; i++) {
        frame[1 + 5 * i + 3] = 1;
        frame[1 + 5 * i + 4] = (uint8_t)i;
    }
    for (size_t len = 1; len <= sizeof frame; len++) {
        const size_t want = len % 5 == 1 && len < sizeof frame ? len / 5 : 0;
        cr_assert_eq(shell_gossip_decode(txs, td_bytes_of(frame, len)), want, "%zu", len);
        cr_assert(want == 0 || (txs[want - 1].len == 1 && txs[want - 1].ptr == frame + len - 1));
    }
    frame[1 + 5 + 3] = 0;
    cr_expect_eq(shell_gossip_decode(txs, td_bytes_of(frame, 10)), 0, "an empty transaction");
}

/* ---- surplus votes */

/* A peer of node 0 whose vote waits there, while nothing else does; BFT_NO_PEER: none. */
static uint32_t late_voter(void)
{
    const struct node_shell *s = bed.node[0].shell;
    for (uint32_t i = 0; i < BFT_PEERS_MAX && s->in_count == 0; i++)
        if (s->peers[i].surplus[0] != NULL &&
            bft_is_surplus(s->replica, &s->peers[i].surplus[0]->msg, shell_mono(s)))
            return i;
    return BFT_NO_PEER;
}

static uint32_t run_until_a_vote_is_late(void)
{
    shell_bed_init(&bed, 4, 20);
    for (uint32_t i = 0; i < 4; i++)
        shell_bed_start(&bed, i);
    SHELL_BED_UNTIL(&bed, 60, late_voter() != BFT_NO_PEER);
    return late_voter();
}

Test(shell_surplus, a_late_vote_is_evidence_with_a_conflicting_one, .fini = tear_down)
{
    const uint32_t peer = run_until_a_vote_is_late();
    struct node_shell *s = bed.node[0].shell;
    struct bft_msg m = s->peers[peer].surplus[0]->msg;
    struct bft_vote *v = &m.u.vote;
    struct td_hash digest;
    v->hash.b[0] ^= 1u;
    bft_digest_vote(&digest, &s->config.domain, v->epoch, v->round, v->height, &v->hash);
    for (uint32_t i = 1; i < 4; i++)
        if (td_addr_eq(&bed.node[i].shell->self, &s->peers[peer].addr))
            cr_assert_eq(td_secp_sign(bed.secp, &bed.node[i].key, &digest, &v->sig), TD_OK);
    const size_t len = bft_msg_size(&m);
    uint8_t *frame = malloc(len);
    struct td_writer w;
    td_writer_init(&w, frame, len);
    bft_msg_encode(&w, &m);
    shell_frame(s, peer, frame, len);
    cr_expect_eq(s->stats.evidence_seen, 1);
}

Test(shell_surplus, a_late_vote_is_counted_when_its_connection_ends, .fini = tear_down)
{
    const uint32_t peer = run_until_a_vote_is_late();
    struct node_shell *s = bed.node[0].shell;
    const struct bft_msg vote = s->peers[peer].surplus[0]->msg;
    p2p_disconnect(s->net, peer);
    p2p_net_set_self(s->net, &s->o.net.self, true); /* reports the end at once */
    cr_assert_not(s->peers[peer].up);
    cr_expect_null(s->peers[peer].surplus[0]);
    struct bft_event again = {.kind = BFT_EV_MESSAGE, .peer = BFT_NO_PEER, .u.msg = &vote};
    cr_expect_eq(shell_step(s, &again), BFT_DUPLICATE);
}

/* ---- Status */

/* The bytes that `peer` gets when the core of node 0 sends `m` to `to`. */
static uint64_t bytes_for(uint32_t peer, uint32_t to, const struct bft_msg *m)
{
    struct node_shell *s = bed.node[0].shell;
    struct p2p_peer_info before, after;
    p2p_flush(s->net);
    cr_assert(p2p_peer_info(s->net, peer, &before));
    s->fx->count = 1;
    s->fx->list[0] = (struct bft_effect){.kind = BFT_FX_SEND, .peer = to, .u.msg = m};
    shell_effects(s);
    p2p_flush(s->net);
    cr_assert(p2p_peer_info(s->net, peer, &after));
    return after.bytes_out - before.bytes_out;
}

static uint64_t status_bytes(uint32_t peer, const struct bft_status *status)
{
    return bytes_for(peer, peer, &(struct bft_msg){.kind = BFT_MSG_STATUS, .u.status = *status});
}

Test(shell_status, only_certificates_that_the_peer_does_not_need_are_left_out, .fini = tear_down)
{
    const uint32_t peer = run_until_a_vote_is_late();
    struct shell_peer *p = &bed.node[0].shell->peers[peer];
    SHELL_BED_UNTIL(&bed, 60, p->up && p->wire.committed.round > 0 && p->has_status);
    static const struct td_sig sigs[3];
    struct bft_qc qc = {.epoch = p->wire.committed.epoch,
                        .round = p->wire.committed.round,
                        .hash = p->wire.committed.hash,
                        .signers = {{7}},
                        .sig_count = 3,
                        .sigs = sigs};
    struct bft_status status = {
        .round = UINT32_MAX, .high_qc = &qc, .entry = {.kind = BFT_ENTRY_QC, .qc = &qc}};
    p->wire.lock = (struct bft_slot){0, 0};
    const uint64_t brief = status_bytes(peer, &status);
    cr_expect_lt(brief, sizeof sigs);
    qc.hash.b[0] ^= 1u;
    const uint64_t full = status_bytes(peer, &status);
    cr_expect(full > brief + sizeof sigs && full < brief + 2u * sizeof sigs, "one copy");
    qc.hash.b[0] ^= 1u;
    qc.epoch++;
    cr_expect_eq(status_bytes(peer, &status), full);
    qc.epoch--;
    qc.round++;
    cr_expect_eq(status_bytes(peer, &status), full);
    p->wire.lock = (struct bft_slot){qc.epoch, qc.round};
    cr_expect_eq(status_bytes(peer, &status), brief);

    static struct bft_tc_entry entries[3];
    const struct bft_tc tc = {
        .round = 1, .signers = {{7}}, .entry_count = 3, .entries = entries, .high_qc = qc};
    status.entry = (struct bft_entry){.kind = BFT_ENTRY_TC, .tc = &tc};
    status.epoch = p->wire.slot.epoch;
    status.round = p->wire.slot.round;
    cr_assert_gt(status.round, 0);
    cr_expect_eq(status_bytes(peer, &status), brief);
    status.round++;
    cr_expect_gt(status_bytes(peer, &status), full);

    qc.round = p->wire.committed.round;
    struct bft_msg m = {
        .kind = BFT_MSG_TIMEOUT,
        .u.timeout = {.t = {.epoch = qc.epoch, .round = qc.round + 1u, .lock_round = qc.round},
                      .entry = {.kind = BFT_ENTRY_QC, .qc = &qc}}};
    p->wire.slot = (struct bft_slot){qc.epoch, qc.round};
    cr_expect_lt(bytes_for(peer, BFT_NO_PEER, &m), sizeof sigs, "the QC has led it there");
    m.u.timeout.t.round++;
    m.u.timeout.lock_qc = &qc;
    m.u.timeout.entry = status.entry;
    cr_expect_gt(bytes_for(peer, BFT_NO_PEER, &m), 3u * sizeof sigs, "it may lack the TC");
    p->wire.slot.round = m.u.timeout.t.round;
    cr_expect_lt(bytes_for(peer, BFT_NO_PEER, &m), sizeof sigs);
    qc.hash.b[0] ^= 1u;
    cr_expect_gt(bytes_for(peer, BFT_NO_PEER, &m), 3u * sizeof sigs, "another lock");
}
