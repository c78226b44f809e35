#include "node/shell/absence.h"

#include <errno.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "chain/batch/evictions.h"
#include "consensus/absence.h"
#include "node/shell/remote.h"

#define POLL_NS INT64_C(1000000000)
/* Peers that connect later, or read L1 later, get a signature with its next repetition. */
#define AGAIN_NS (10 * POLL_NS)
/* Another validator's signature that is not repeated for so long was withdrawn. */
#define EXPIRY_NS (6 * AGAIN_NS)
/* Signatures that one peer may have recovered, by the second and at once. */
#define RECOVER_RATE INT64_C(64)
#define RECOVER_BURST INT64_C(512)
#define POINTS_BAD 50

/* What is known against one member of the newest set. */
struct charge {
    struct bft_bitmap signers;
    struct td_sig signatures[BFT_SIGNERS_MAX];
    int64_t heard_ns[BFT_SIGNERS_MAX];
    bool wanted;  /* by this node */
    bool written; /* to data/l1 */
    int64_t sent_ns;
};

struct shell_absence {
    struct node_shell *s;
    struct bft_absence times;
    uint64_t times_epoch;
    struct node_l1_newest newest;
    struct charge *charges[BFT_SIGNERS_MAX]; /* by index in newest.set; NULL: nothing */
    struct {
        int64_t used, at_ns;
    } recovered[BFT_PEERS_MAX];
    int64_t polled_ns;
    bool asking; /* the remote signer, about: */
    struct td_addr asked;
};

bool shell_absence_new(struct node_shell *s)
{
    if (td_addr_is_zero(&s->self) || s->o.l1 == NULL || s->o.l1->newest_set == NULL ||
        s->o.archive == NULL)
        return true;
    s->absence = calloc(1, sizeof *s->absence);
    if (s->absence != NULL)
        s->absence->s = s;
    return s->absence != NULL;
}

static void forget(struct shell_absence *a)
{
    for (uint32_t i = 0; i < BFT_SIGNERS_MAX; i++) {
        free(a->charges[i]);
        a->charges[i] = NULL;
    }
}

void shell_absence_free(struct node_shell *s)
{
    if (s->absence != NULL)
        forget(s->absence);
    free(s->absence);
    s->absence = NULL;
}

/* ---- who is there */

void shell_absence_message(struct node_shell *s, const struct bft_msg *m)
{
    if (s->absence != NULL)
        bft_absence_message(&s->absence->times, &s->verify_ctx.sets, m);
}

void shell_absence_block(struct node_shell *s, const struct bft_header *h)
{
    struct shell_absence *a = s->absence;
    if (a == NULL)
        return;
    const struct bft_set *set = s->verify_ctx.sets.cur;
    if (a->times.count == 0 || a->times_epoch != set->epoch)
        bft_absence_members(&a->times, set);
    a->times_epoch = set->epoch;
    bft_absence_block(&a->times, h->ts_ms, s->o.genesis->block_interval_ms,
                      s->view.mode == BFT_MODE_ACTIVE && !s->view.syncing);
}

/* ---- signatures */

static struct charge *charge_of(struct shell_absence *a, uint16_t member)
{
    if (a->charges[member] == NULL)
        a->charges[member] = calloc(1, sizeof(struct charge));
    return a->charges[member];
}

static void digest_of(struct td_hash *out, const struct shell_absence *a, uint16_t member)
{
    const struct node_genesis *g = a->s->o.genesis;
    const struct bft_chain_id id = node_genesis_id(g);
    bft_digest_absent(out, &id, g->era.start.number, node_l1_absence_scope(&a->newest),
                      &a->newest.set.v[member].addr);
}

/* The member of the newest set who made a signature, or BFT_NO_SIGNER. */
static uint16_t signer_of(const struct shell_absence *a, uint16_t member, const struct td_sig *sig)
{
    struct td_hash digest;
    struct td_addr addr;
    digest_of(&digest, a, member);
    return td_secp_recover(a->s->o.secp, &addr, NULL, &digest, sig) == TD_OK
               ? bft_set_find(&a->newest.set, &addr)
               : BFT_NO_SIGNER;
}

/* False: it is no news, or there is no memory. */
static bool keep(struct shell_absence *a, uint16_t member, uint16_t signer,
                 const struct td_sig *sig)
{
    TD_ASSERT(member < a->newest.set.count && signer < a->newest.set.count);
    struct charge *c = charge_of(a, member);
    if (c == NULL || bft_bitmap_has(&c->signers, signer))
        return false;
    bft_bitmap_add(&c->signers, signer);
    c->signatures[signer] = *sig;
    c->heard_ns[signer] = shell_mono(a->s);
    return true;
}

static void gossip(struct shell_absence *a, uint32_t except, uint16_t member,
                   const struct td_sig *sig)
{
    uint8_t frame[SHELL_ABSENT_BYTES];
    struct td_writer w;
    td_writer_init(&w, frame, sizeof frame);
    td_put_u8(&w, SHELL_ABSENT_KIND);
    td_put_u64(&w, node_l1_absence_scope(&a->newest));
    td_put_addr(&w, &a->newest.set.v[member].addr);
    td_put_sig(&w, sig);
    struct p2p_body *body = p2p_body_new(td_bytes_of(frame, w.len));
    if (body == NULL)
        return;
    p2p_broadcast(a->s->net, except, P2P_CONSENSUS, 0, body);
    p2p_body_drop(body);
}

/* False: it is not held. */
static bool renew(struct charge *c, const struct td_sig *sig, int64_t now_ns)
{
    for (uint32_t i = 0; c != NULL && i < BFT_SIGNERS_MAX; i++)
        if (bft_bitmap_has(&c->signers, i) && td_sig_eq(&c->signatures[i], sig)) {
            c->heard_ns[i] = now_ns;
            return true;
        }
    return false;
}

static void on_signature(struct shell_absence *a, uint32_t peer, const struct td_addr *validator,
                         const struct td_sig *sig)
{
    struct node_shell *s = a->s;
    const uint16_t member = bft_set_find(&a->newest.set, validator);
    if (member != BFT_NO_SIGNER && renew(a->charges[member], sig, shell_mono(s)))
        return;
    shell_forgive(&a->recovered[peer].used, &a->recovered[peer].at_ns, RECOVER_RATE, shell_mono(s));
    if (a->recovered[peer].used >= RECOVER_BURST)
        return;
    a->recovered[peer].used++;
    const uint16_t signer = member == BFT_NO_SIGNER ? member : signer_of(a, member, sig);
    /* A day names no set, and an honest peer may know another one than this node. */
    if (signer == BFT_NO_SIGNER && a->newest.dated == 0)
        p2p_penalize(s->net, peer, POINTS_BAD, bft_verdict_text(BFT_BAD_SIGNATURE));
    /* In a large set, forwarding would make millions of frames, which push votes off the queues. */
    else if (signer != BFT_NO_SIGNER && keep(a, member, signer, sig) &&
             a->newest.set.count <= BFT_LARGE_SET)
        gossip(a, peer, member, sig);
}

void shell_absence_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len)
{
    struct shell_absence *a = s->absence;
    struct td_reader r;
    struct td_addr validator;
    struct td_sig sig;
    td_reader_init(&r, frame + 1, len - 1u);
    const uint64_t set = td_get_u64(&r);
    td_get_addr(&r, &validator);
    td_get_sig(&r, &sig);
    if (td_reader_finish(&r) != TD_OK)
        p2p_penalize(s->net, peer, POINTS_BAD, bft_verdict_text(BFT_MALFORMED));
    else if (a != NULL && a->newest.set.count > 0 && set == node_l1_absence_scope(&a->newest))
        on_signature(a, peer, &validator, &sig);
    free(frame);
}

/* An answer about a set that is no longer the newest recovers to nobody. */
static void on_signed(void *ctx, const struct node_signer_answer *answer)
{
    struct shell_absence *a = ctx;
    a->asking = false;
    const uint16_t member = bft_set_find(&a->newest.set, &a->asked);
    if (answer == NULL || answer->kind != NODE_SIGNER_SIGNATURE || member == BFT_NO_SIGNER)
        return;
    const uint16_t signer = signer_of(a, member, &answer->signature);
    if (signer != BFT_NO_SIGNER)
        (void)keep(a, member, signer, &answer->signature);
}

static void sign(struct shell_absence *a, uint16_t member, uint16_t self)
{
    struct node_shell *s = a->s;
    struct td_hash digest;
    struct td_sig sig;
    if (s->o.key != NULL) {
        digest_of(&digest, a, member);
        if (td_secp_sign(s->o.secp, s->o.key, &digest, &sig) == TD_OK)
            (void)keep(a, member, self, &sig);
    } else if (!a->asking) {
        a->asked = a->newest.set.v[member].addr;
        const struct node_signer_request request = {.kind = NODE_SIGNER_ABSENT,
                                                    .era = s->o.genesis->era.start.number,
                                                    .set = node_l1_absence_scope(&a->newest),
                                                    .validator = a->asked};
        a->asking = shell_remote_ask(s, &request, on_signed, a);
    }
}

/* ---- decisions */

static void warn(const struct shell_absence *a, uint16_t member, enum node_code code,
                 const char *what, const char *hint, const char *why)
{
    const struct td_log_field fields[] = {TD_LOG_ADDR("validator", &a->newest.set.v[member].addr),
                                          TD_LOG_STR("why", why)};
    td_log_put(a->s->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                   .mod = "consensus",
                                                   .msg = what,
                                                   .code = (uint16_t)code,
                                                   .hint = hint,
                                                   .fields = fields,
                                                   .field_count = 2});
}

static void write_eviction(struct shell_absence *a, uint16_t member, struct charge *c)
{
    const struct td_addr *validator = &a->newest.set.v[member].addr;
    struct node_eviction eviction = {.set = a->newest.number};
    TD_ASSERT(c->wanted && bft_set_weight(&a->newest.set, &c->signers) >= a->newest.set.quorum);
    for (uint32_t i = 0; i < a->newest.set.count; i++)
        if (bft_bitmap_has(&c->signers, i))
            eviction.signatures[eviction.count++] = c->signatures[i];
    c->written = node_evictions_put(a->s->o.archive, validator, &eviction) == 0;
    if (c->written)
        TD_LOG(a->s->o.log, TD_LOG_INFO, "consensus", "a quorum has signed an eviction",
               TD_LOG_ADDR("validator", validator), TD_LOG_U64("set", a->newest.number));
    else
        warn(a, member, NODE_T_EVICTION_WRITE, "an eviction cannot be written to data/l1",
             "check the disk; it is tried again", strerror(errno));
}

static void seek_eviction(struct shell_absence *a, uint16_t member, uint16_t self, bool ordered)
{
    struct charge *c = charge_of(a, member);
    if (c == NULL)
        return;
    if (!c->wanted)
        warn(a, member, NODE_T_ABSENT, "this node signs the eviction of a validator",
             "a quorum's signatures unstake it without penalty",
             ordered ? "the operator's command" : "no vote or attestation for too long");
    c->wanted = true;
    if (!bft_bitmap_has(&c->signers, self))
        sign(a, member, self);
    if (!bft_bitmap_has(&c->signers, self))
        return;
    if (c->sent_ns == 0 || a->polled_ns - c->sent_ns >= AGAIN_NS) {
        c->sent_ns = a->polled_ns;
        gossip(a, P2P_NO_PEER, member, &c->signatures[self]);
    }
    if (!c->written && bft_set_weight(&a->newest.set, &c->signers) >= a->newest.set.quorum)
        write_eviction(a, member, c);
}

static void expire(struct shell_absence *a, uint16_t member, uint16_t self)
{
    struct charge *c = a->charges[member];
    struct bft_bitmap fresh = {{0}};
    if (c == NULL)
        return;
    for (uint32_t i = 0; i < a->newest.set.count; i++)
        if (bft_bitmap_has(&c->signers, i) &&
            (i == self || a->polled_ns - c->heard_ns[i] < EXPIRY_NS))
            bft_bitmap_add(&fresh, i);
    c->signers = fresh;
    if (c->written && bft_set_weight(&a->newest.set, &fresh) < a->newest.set.quorum) {
        node_evictions_remove(a->s->o.archive, NODE_EVICTIONS_SIGNED,
                              &a->newest.set.v[member].addr);
        c->written = false;
    }
}

/* The others' signatures go too: a later absence needs new ones. */
static void withdraw(struct shell_absence *a, uint16_t member)
{
    const struct td_addr *validator = &a->newest.set.v[member].addr;
    free(a->charges[member]);
    a->charges[member] = NULL;
    node_evictions_remove(a->s->o.archive, NODE_EVICTIONS_SIGNED, validator);
    TD_LOG(a->s->o.log, TD_LOG_INFO, "consensus", "an eviction is withdrawn",
           TD_LOG_ADDR("validator", validator));
}

/* Evictions over another set, or from before a restart, are void. */
static void begin_set(struct shell_absence *a)
{
    struct td_addr listed[BFT_SIGNERS_MAX];
    forget(a);
    for (uint32_t i = node_evictions_list(a->s->o.archive, NODE_EVICTIONS_SIGNED, listed); i-- > 0;)
        node_evictions_remove(a->s->o.archive, NODE_EVICTIONS_SIGNED, &listed[i]);
}

/* An order lasts until its validator has left the set, and may come before it is final there. */
static struct bft_bitmap orders(const struct shell_absence *a, const struct bft_set *before)
{
    struct td_addr listed[BFT_SIGNERS_MAX];
    struct bft_bitmap ordered = {{0}};
    const char *dir = a->s->o.archive;
    for (uint32_t i = node_evictions_list(dir, NODE_EVICTIONS_ORDERED, listed); i-- > 0;) {
        const uint16_t member = bft_set_find(&a->newest.set, &listed[i]);
        if (member != BFT_NO_SIGNER)
            bft_bitmap_add(&ordered, member);
        else if (bft_set_find(before, &listed[i]) != BFT_NO_SIGNER)
            node_evictions_remove(dir, NODE_EVICTIONS_ORDERED, &listed[i]);
    }
    return ordered;
}

void shell_absence_tick(struct node_shell *s)
{
    struct shell_absence *a = s->absence;
    if (a == NULL || (a->polled_ns != 0 && shell_mono(s) - a->polled_ns < POLL_NS))
        return;
    a->polled_ns = shell_mono(s);
    const struct bft_set before = a->newest.set;
    if (s->o.l1->newest_set(s->o.l1->ctx, &a->newest))
        begin_set(a);
    const struct bft_bitmap ordered = orders(a, &before);
    const uint16_t self = bft_set_find(&a->newest.set, &s->self);
    for (uint16_t i = 0; self != BFT_NO_SIGNER && i < a->newest.set.count; i++) {
        const uint64_t absent_ms = bft_absence_ms(&a->times, &a->newest.set.v[i].addr);
        expire(a, i, self);
        if (bft_bitmap_has(&ordered, i) || (i != self && absent_ms > a->newest.absence_ms))
            seek_eviction(a, i, self, bft_bitmap_has(&ordered, i));
        else if (a->charges[i] != NULL && a->charges[i]->wanted)
            withdraw(a, i);
    }
}
