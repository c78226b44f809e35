#include "node/shell/byz.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/shell/shell_internal.h"

static struct {
    enum byz_kind kind;
    bool speaking; /* what is sent meanwhile is meant as it is */
    struct {
        struct bft_msg vote;
        uint32_t peer, bursts;
    } flood;
} state;

/* Together they are half as much again as a peer's quota of votes. */
constexpr uint32_t BURSTS = 200;
constexpr uint32_t BURST_FRAMES = 500;

static const char *const NAMES[] = {[BYZ_NONE] = "",
                                    [BYZ_EQUIVOCATE] = "equivocate",
                                    [BYZ_WITHHOLD] = "withhold",
                                    [BYZ_BAD_ROOT] = "bad-root",
                                    [BYZ_BAD_QC] = "bad-qc",
                                    [BYZ_AMNESIA] = "amnesia",
                                    [BYZ_TWIN] = "twin",
                                    [BYZ_REORDER] = "reorder",
                                    [BYZ_FRONT_RUN] = "front-run",
                                    [BYZ_NO_SHARES] = "no-shares",
                                    [BYZ_GARBLE] = "garble",
                                    [BYZ_NEWER] = "newer",
                                    [BYZ_FLOOD] = "flood"};

enum byz_kind byz_kind_parse(const char *name)
{
    for (size_t i = 1; i < sizeof NAMES / sizeof NAMES[0]; i++)
        if (strcmp(name, NAMES[i]) == 0)
            return (enum byz_kind)i;
    return BYZ_NONE;
}

void byz_become(enum byz_kind kind)
{
    state.kind = kind;
}

bool byz_forgets(void)
{
    return state.kind == BYZ_AMNESIA;
}

static int by_sender(const void *a, const void *b)
{
    const struct node_mempool_tx *x = a, *y = b;
    const int order = td_addr_cmp(&x->sender, &y->sender);
    return order != 0 ? order : (x->nonce > y->nonce) - (x->nonce < y->nonce);
}

void byz_order(struct node_mempool_tx *txs, uint32_t count)
{
    if (state.kind == BYZ_REORDER || state.kind == BYZ_FRONT_RUN)
        qsort(txs, count, sizeof *txs, by_sender);
}

void byz_leak(const struct td_bytes *entries, uint32_t count)
{
    for (uint32_t i = 1; state.kind == BYZ_FRONT_RUN && i < count; i++) {
        printf("plaintext 0x");
        for (size_t k = 0; k < entries[i].len; k++)
            printf("%02x", entries[i].ptr[k]);
        printf("\n");
        fflush(stdout);
    }
}

bool byz_precede(struct td_bytes *entries, uint32_t pooled)
{
    const struct td_bytes own = entries[pooled];
    if (state.kind != BYZ_FRONT_RUN)
        return false;
    memmove(entries + 2, entries + 1, (pooled - 1u) * sizeof *entries);
    entries[1] = own;
    fputs("proposing a transaction ahead of the plaintexts\n", stderr);
    return true;
}

bool byz_withholds_shares(void)
{
    return state.kind == BYZ_NO_SHARES;
}

/* ---- speaking */

static void seal(const struct node_shell *s, const struct bft_signed *m, struct td_sig *out)
{
    struct td_hash digest;
    bft_digest_signed(&digest, &s->config.domain, m);
    if (td_secp_sign(s->o.secp, s->o.key, &digest, out) != TD_OK)
        memset(out, 0, sizeof *out);
}

/* At once: a later frame of the same kind would take the place of one that still waits. */
static void say(struct node_shell *s, uint32_t peer, const struct bft_msg *m)
{
    state.speaking = true;
    shell_send(s, peer, m);
    state.speaking = false;
    p2p_flush(s->net);
}

static void reseal(const struct node_shell *s, struct bft_proposal *p)
{
    struct bft_signed m = {.kind = BFT_SIGNED_PROPOSE};
    bft_header_hash(&p->hash, &p->header);
    m.u.propose = (struct bft_propose){.epoch = p->header.epoch,
                                       .round = p->header.round,
                                       .hash = p->hash,
                                       .signer = p->header.proposer};
    seal(s, &m, &p->sig);
}

static void vote_for(struct node_shell *s, const struct bft_proposal *p)
{
    struct bft_signed m = {.kind = BFT_SIGNED_VOTE};
    struct bft_msg out = {.kind = BFT_MSG_VOTE};
    m.u.vote = (struct bft_vote){.epoch = p->header.epoch,
                                 .round = p->header.round,
                                 .height = p->header.height,
                                 .hash = p->hash,
                                 .signer = p->header.proposer};
    seal(s, &m, &m.u.vote.sig);
    out.u.vote = m.u.vote;
    say(s, BFT_NO_PEER, &out);
}

/* ---- lies of a leader */

static void equivocate(struct node_shell *s, const struct bft_msg *m)
{
    struct bft_msg other = *m;
    other.u.proposal.header.ts_ms++;
    reseal(s, &other.u.proposal);
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++) {
        if (!s->peers[i].up)
            continue;
        say(s, i, i % 2u == 0 ? m : &other);
        say(s, i, i % 2u == 0 ? &other : m);
    }
    vote_for(s, &other.u.proposal);
}

/* One peer is too few for a certificate among four; two, every fourth time, are enough, and the
 * rest must fetch. */
static void withhold(struct node_shell *s, const struct bft_msg *m)
{
    uint32_t left = m->u.proposal.header.round % 4u == 0 ? 2u : 1u;
    for (uint32_t i = 0; i < BFT_PEERS_MAX && left > 0; i++) {
        if (!s->peers[i].up || td_addr_is_zero(&s->peers[i].addr))
            continue;
        say(s, i, m);
        left--;
    }
}

static void propose_bad_root(struct node_shell *s, const struct bft_msg *m)
{
    struct bft_msg other = *m;
    other.u.proposal.header.result_digest.b[0] ^= 1u;
    reseal(s, &other.u.proposal);
    say(s, BFT_NO_PEER, &other);
}

/* False: there is nothing to forge, as the certificate is genesis'. */
static bool propose_bad_qc(struct node_shell *s, const struct bft_msg *m)
{
    struct bft_msg other = *m;
    struct bft_qc *qc = &other.u.proposal.qc;
    if (qc->sig_count == 0)
        return false;
    struct td_sig *sigs = malloc(qc->sig_count * sizeof *sigs);
    if (sigs == NULL)
        return false;
    memcpy(sigs, qc->sigs, qc->sig_count * sizeof *sigs);
    qc->sigs = sigs;
    if (m->u.proposal.header.round % 2u == 0) {
        sigs[0].b[5] ^= 1u;
    } else { /* one signer less: a quorum has none to spare */
        uint32_t first = 0;
        while (!bft_bitmap_has(&qc->signers, first))
            first++;
        qc->signers.word[first / 64u] &= ~(UINT64_C(1) << (first % 64u));
        qc->sigs = sigs + 1;
        qc->sig_count--;
    }
    say(s, BFT_NO_PEER, &other);
    free(sigs);
    return true;
}

static void propose_newer(struct node_shell *s, const struct bft_msg *m)
{
    struct bft_msg other = *m;
    other.u.proposal.header.upgrades++;
    reseal(s, &other.u.proposal);
    say(s, BFT_NO_PEER, &other);
}

static void garble(struct node_shell *s, const struct bft_msg *m)
{
    static const uint8_t FRAME[] = {P2P_CONTROL_FIRST - 1u, 0};
    struct p2p_body *body = p2p_body_new(td_bytes_of(FRAME, sizeof FRAME));
    say(s, BFT_NO_PEER, m);
    if (body == NULL)
        return;
    p2p_broadcast(s->net, P2P_NO_PEER, P2P_CONSENSUS, 0, body);
    p2p_body_drop(body);
}

static bool lead(struct node_shell *s, const struct bft_msg *m)
{
    switch (state.kind) {
    case BYZ_EQUIVOCATE:
        equivocate(s, m);
        return true;
    case BYZ_WITHHOLD:
        withhold(s, m);
        return true;
    case BYZ_BAD_ROOT:
        propose_bad_root(s, m);
        return true;
    case BYZ_BAD_QC:
        return propose_bad_qc(s, m);
    case BYZ_GARBLE:
        garble(s, m);
        return true;
    case BYZ_NEWER:
        propose_newer(s, m);
        return true;
    case BYZ_NONE:
    case BYZ_FLOOD:
    case BYZ_AMNESIA:
    case BYZ_TWIN:
    case BYZ_REORDER:
    case BYZ_FRONT_RUN:
    case BYZ_NO_SHARES:
        break;
    }
    return false;
}

/* ---- others */

static bool attest_bad_root(struct node_shell *s, uint32_t peer, const struct bft_msg *m)
{
    struct bft_msg other = *m;
    struct bft_signed b = {.kind = BFT_SIGNED_ATTEST, .u.attest = m->u.attest};
    b.u.attest.fields.state_commitment.b[0] ^= 1u;
    seal(s, &b, &b.u.attest.sig);
    other.u.attest = b.u.attest;
    say(s, peer, &other);
    return true;
}

/* "I have seen nothing certified": against every commit vote it gave. */
static bool forget_lock(struct node_shell *s, uint32_t peer, const struct bft_msg *m)
{
    struct bft_msg other = *m;
    struct bft_signed b = {.kind = BFT_SIGNED_TIMEOUT, .u.timeout = m->u.timeout.t};
    b.u.timeout.lock_round = 0;
    seal(s, &b, &b.u.timeout.sig);
    other.u.timeout.t = b.u.timeout;
    say(s, peer, &other);
    return true;
}

static void on_burst(evutil_socket_t, short, void *ctx)
{
    struct node_shell *s = ctx;
    struct node_blob *frame = shell_encode_msg(&state.flood.vote);
    struct p2p_body *body = frame != NULL ? p2p_body_new(node_blob_view(frame)) : NULL;
    node_blob_drop(frame);
    if (body == NULL)
        return;
    for (uint32_t i = 0; i < BURST_FRAMES; i++)
        p2p_send(s->net, state.flood.peer, P2P_CONSENSUS, 0, body);
    p2p_body_drop(body);
    if (++state.flood.bursts < BURSTS)
        (void)event_base_once(s->o.base, -1, EV_TIMEOUT, on_burst, s,
                              &(struct timeval){.tv_usec = 2000});
}

static void begin_flood(struct node_shell *s, const struct bft_msg *vote)
{
    for (uint32_t i = 0; i < BFT_PEERS_MAX && state.flood.bursts == 0; i++) {
        if (!s->peers[i].up)
            continue;
        state.flood.vote = *vote;
        state.flood.peer = i;
        on_burst(-1, 0, s);
    }
}

bool byz_send(struct node_shell *s, uint32_t peer, const struct bft_msg *m)
{
    if (state.speaking || state.kind == BYZ_NONE || s->o.key == NULL)
        return false;
    if (m->kind == BFT_MSG_PROPOSAL && peer == BFT_NO_PEER)
        return lead(s, m);
    if (m->kind == BFT_MSG_BY_HASH && state.kind == BYZ_WITHHOLD)
        return true;
    if (m->kind == BFT_MSG_ATTEST && state.kind == BYZ_BAD_ROOT)
        return attest_bad_root(s, peer, m);
    if (m->kind == BFT_MSG_TIMEOUT && state.kind == BYZ_AMNESIA)
        return forget_lock(s, peer, m);
    if (m->kind == BFT_MSG_VOTE && state.kind == BYZ_FLOOD)
        begin_flood(s, m);
    return false;
}

/* ---- hearing */

/* The production core stops at once when it learns what its key signed without it. */
bool byz_receive(struct node_shell *s, struct bft_msg *m)
{
    uint16_t self = s->view.signer;
    if (state.kind == BYZ_NONE)
        return false;
    /* A certificate with a forgotten vote would make it passive. */
    if (byz_forgets() && s->view.mode == BFT_MODE_STARTING) {
        if (m->kind == BFT_MSG_PROPOSAL || m->kind == BFT_MSG_TIMEOUT ||
            m->kind == BFT_MSG_CERTIFICATE)
            return true;
        if (m->kind == BFT_MSG_STATUS) {
            m->u.status.high_qc = NULL;
            m->u.status.entry = (struct bft_entry){.kind = BFT_ENTRY_NONE};
        }
    }
    switch (m->kind) {
    case BFT_MSG_STATUS:
        m->u.status.own_count = 0;
        return false;
    case BFT_MSG_PROPOSAL:
        return m->u.proposal.header.proposer == self;
    case BFT_MSG_VOTE:
        return m->u.vote.signer == self;
    case BFT_MSG_COMMIT:
        return m->u.commit.signer == self;
    case BFT_MSG_TIMEOUT:
        return m->u.timeout.t.signer == self;
    case BFT_MSG_ATTEST:
        return m->u.attest.signer == self;
    case BFT_MSG_BATCH_ATTEST:
        return m->u.batch_attest.signer == self;
    case BFT_MSG_HELLO:
    case BFT_MSG_CERTIFICATE:
    case BFT_MSG_ATTEST_CERT:
    case BFT_MSG_BATCH_CERT:
    case BFT_MSG_GET_BLOCKS:
    case BFT_MSG_BLOCKS:
    case BFT_MSG_GET_BY_HASH:
    case BFT_MSG_BY_HASH:
    case BFT_MSG_EVIDENCE:
    case BFT_MSG_TX:
        break;
    }
    return false;
}
