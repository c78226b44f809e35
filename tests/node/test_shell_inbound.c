/* What the signatures in a peer's messages may cost a node. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "node/shell/shell_internal.h"
#include "tests/chain/genesis_of.h"
#include "tests/node/shell_bed.h"

static struct shell_bed bed;

static void tear_down(void)
{
    shell_bed_free(&bed);
}

/* A connection that the network below knows nothing of. */
static void fake_peer(struct node_shell *s, uint32_t peer)
{
    s->peers[peer] = (struct shell_peer){.up = true, .serial = ++s->peer_serial};
}

static void receive(struct node_shell *s, uint32_t peer, const struct bft_msg *m)
{
    struct td_writer w;
    const size_t len = bft_msg_size(m);
    uint8_t *bytes = malloc(len);
    td_writer_init(&w, bytes, len);
    bft_msg_encode(&w, m);
    cr_assert_eq(w.err, TD_OK);
    shell_frame(s, peer, bytes, len);
}

static void bad_vote(struct node_shell *s, uint32_t peer, uint64_t round)
{
    struct bft_msg m = {.kind = BFT_MSG_VOTE};
    m.u.vote.epoch = s->view.epoch;
    m.u.vote.round = round;
    m.u.vote.hash.b[0] = 1;
    m.u.vote.sig.b[31] = 1;
    m.u.vote.sig.b[63] = 1;
    receive(s, peer, &m);
}

Test(shell, one_peer_has_a_share_of_the_queue_and_one_bad_signature, .fini = tear_down)
{
    shell_bed_init(&bed, 4, 1000); /* one of four: it makes no blocks */
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    fake_peer(s, 7);
    fake_peer(s, 8);
    s->verifying = true; /* the thread is busy */
    for (uint32_t i = 0; i < 3u * NODE_INBOUND_PEER_MAX; i++)
        bad_vote(s, 7, 1 + i);
    cr_expect_eq(s->peers[7].in_count, NODE_INBOUND_PEER_MAX);
    uint64_t verified = s->stats.verified;
    s->verifying = false;
    bad_vote(s, 8, 1);
    SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    cr_expect_eq(s->stats.verified - verified, 2); /* one of each connection */
    cr_expect_eq(s->in_checks, 0);
    cr_expect_eq(s->in_bytes, 0);
    cr_expect_eq(s->peers[7].in_count, 0);
    cr_expect_eq(s->peers[7].in_bytes, 0);
    s->peers[7].up = s->peers[8].up = false;
}

Test(shell, memory_is_returned_after_a_long_queue_of_votes, .fini = tear_down)
{
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    s->verifying = true;
    for (uint32_t peer = 7; peer < 12; peer++) {
        fake_peer(s, peer);
        for (uint32_t i = 0; i < 255; i++)
            bad_vote(s, peer, 1 + i);
        cr_expect_eq(s->in_burst, peer == 11, "with %u", s->in_count);
    }
    s->verifying = false;
    bad_vote(s, 7, 1);
    SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    cr_expect_not(s->in_burst);
    for (uint32_t peer = 7; peer < 12; peer++)
        s->peers[peer].up = false;
}

/* What validator 1 may have signed, from anybody. */
static void good_vote(struct node_shell *s, uint32_t peer, uint64_t round)
{
    struct bft_msg m = {.kind = BFT_MSG_VOTE};
    struct bft_signed vote = {.kind = BFT_SIGNED_VOTE};
    struct td_secp_key key;
    struct td_hash digest;
    genesis_key(bed.secp, &key, 1);
    m.u.vote = (struct bft_vote){.epoch = s->view.epoch, .round = round, .height = 1, .signer = 1};
    vote.u.vote = m.u.vote;
    bft_digest_signed(&digest, &s->config.domain, &vote);
    cr_assert_eq(td_secp_sign(bed.secp, &key, &digest, &m.u.vote.sig), TD_OK);
    receive(s, peer, &m);
}

static void send_qc(struct node_shell *s, uint32_t peer, bool last_is_bad)
{
    struct td_sig sigs[4];
    struct td_hash digest;
    const struct bft_qc qc = {
        .round = 5, .height = 1, .signers = {{7}}, .sig_count = 3, .sigs = sigs};
    bft_digest_vote(&digest, &s->config.domain, qc.epoch, qc.round, qc.height, &qc.hash);
    for (uint32_t i = 0; i < 4; i++) {
        struct td_secp_pub pub;
        struct td_addr addr;
        td_secp_key_pub(bed.secp, &pub, &bed.node[i].key);
        td_secp_pub_addr(bed.secp, &addr, &pub);
        const uint16_t signer = bft_set_find(s->verify_ctx.sets.cur, &addr);
        cr_assert_eq(td_secp_sign(bed.secp, &bed.node[i].key, &digest, &sigs[signer]), TD_OK);
    }
    sigs[2].b[9] ^= last_is_bad;
    const struct bft_msg m = {.kind = BFT_MSG_CERTIFICATE,
                              .u.certificate = {.kind = BFT_CERTIFICATE_QC, .qc = &qc}};
    receive(s, peer, &m);
}

Test(shell, a_certificate_that_waits_many_times_is_checked_in_one_batch, .fini = tear_down)
{
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    fake_peer(s, 7);
    s->peers[7].addr = s->verify_ctx.sets.cur->v[1].addr;
    const uint64_t verified = s->stats.verified;
    for (uint32_t i = 0; i < 100; i++) {
        s->verifying = i < 99; /* the thread is busy until the last one comes */
        send_qc(s, 7, false);
    }
    SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    cr_expect_eq(s->view.high_qc_round, 5);
    cr_expect_lt(s->stats.verified - verified, 100, "of 300");
    cr_expect_eq(s->in_checks, 0);
    s->verifying = true;
    send_qc(s, 7, false);
    cr_expect_eq(s->in_count, 0, "one that is held does not even wait");
    s->verifying = s->peers[7].up = false;
}

Test(shell, a_waiting_message_keeps_its_bytes_only_for_a_certificate, .fini = tear_down)
{
    static const struct td_sig sigs[3];
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    fake_peer(s, 7);
    send_qc(s, 7, false);
    SHELL_BED_UNTIL(&bed, 10, s->view.high_qc_round == 5);
    struct bft_qc qc = {.round = 5, .height = 1, .signers = {{7}}, .sig_count = 3, .sigs = sigs};
    const struct bft_entry entry = {.kind = BFT_ENTRY_QC, .qc = &qc};
    s->verifying = true;
    for (; qc.round <= 6; qc.round++) { /* the first is held */
        const struct bft_timeout t = {.round = qc.round + 1u, .lock_round = qc.round};
        const struct bft_msg all[] = {
            {.kind = BFT_MSG_TIMEOUT, .u.timeout = {.t = t, .lock_qc = &qc}},
            {.kind = BFT_MSG_TIMEOUT, .u.timeout = {.t = t, .entry = entry}},
            {.kind = BFT_MSG_STATUS, .u.status = {.round = t.round, .high_qc = &qc}},
            {.kind = BFT_MSG_STATUS, .u.status = {.round = t.round, .entry = entry}}};
        for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
            struct shell_inbound **last = s->in_end;
            receive(s, 7, &all[i]);
            cr_assert_not_null(*last);
            cr_expect_eq((*last)->frame != NULL, qc.round == 6);
            cr_expect_eq((*last)->memory != NULL, qc.round == 6);
        }
    }
    s->verifying = s->peers[7].up = false;
}

Test(shell, a_bad_signature_behind_ones_that_were_checked_meanwhile_is_found, .fini = tear_down)
{
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    fake_peer(s, 7);
    s->peers[7].addr = s->verify_ctx.sets.cur->v[1].addr;
    const uint64_t verified = s->stats.verified;
    s->verifying = true;
    send_qc(s, 7, true);
    cr_assert_eq(s->in_checks, 3);
    const struct bft_sig_check good = s->in_first->checks[1], bad = s->in_first->checks[2];
    bft_sigcache_add(&s->cache, &s->in_first->checks[0]);
    bad_vote(s, 7, 1);
    s->verifying = false;
    bad_vote(s, 7, 2); /* now they are too many for the loop, and a batch begins */
    SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    cr_expect_eq(s->stats.verified - verified, 2 + 2);
    cr_expect_eq(s->view.high_qc_round, 0);
    cr_expect(bft_sigcache_has(&s->cache, &good) && !bft_sigcache_has(&s->cache, &bad));
    s->peers[7].up = false;
}

/* Nobody can be blamed for repeating what validators once signed, but it costs as much to check as
 * what is new. */
Test(shell, signatures_of_old_news_are_checked_only_so_often, .fini = tear_down)
{
    const uint32_t count = 300;
    shell_bed_init(&bed, 4, 1000);
    shell_bed_start(&bed, 0);
    struct node_shell *s = bed.node[0].shell;
    fake_peer(s, 7);
    fake_peer(s, 8);
    s->peers[7].checked = NODE_VERIFY_BURST - 10; /* as after 16,374 of them */
    s->peers[7].checked_ns = shell_mono(s) + 3600000000000;
    uint64_t verified = s->stats.verified;
    for (uint32_t i = 0; i < count; i++) {
        good_vote(s, 7, 1u + i);
        SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    }
    cr_expect_eq(s->stats.verified - verified, 10);
    good_vote(s, 8, count + 1u);
    SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    cr_expect_eq(s->stats.verified - verified, 11);
    s->peers[7].checked_ns = shell_mono(s) - 1000000000; /* a second later */
    good_vote(s, 7, count + 2u);
    SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    cr_expect_eq(s->stats.verified - verified, 12);
    cr_expect(s->peers[7].checked < NODE_VERIFY_BURST - 4000 && s->peers[7].in_checks == 0);
    s->in_checks = s->peers[7].in_checks = NODE_INBOUND_PEER_CHECKS; /* a queue of its own making */
    good_vote(s, 7, count + 3u);
    cr_expect_eq(s->in_count, 0);
    good_vote(s, 8, count + 4u);
    cr_expect_eq(s->in_count, 1);
    SHELL_BED_UNTIL(&bed, 10, s->in_count == 0);
    s->peers[7].up = s->peers[8].up = false;
}
