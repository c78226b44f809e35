#include "node/shell/remote.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "chain/batch/archive.h"
#include "node/shell/sole.h"
#include "node/shell/yield.h"
#include "node/signer/history.h"
#include "node/signer/pace.h"

#define WARN_EVERY_NS INT64_C(60000000000)
#define YIELD_POLL_US 200000
#define MUTE_ROUNDS 10
#define CERTIFICATES 2u /* lock, entry */

static const char BEHIND[] = "its sign guard is older than this node's copy";
static const char NO_ROOM[] = "this node's disk is full, so it leaves the key to a standby";

struct shell_remote {
    struct node_shell *s;
    struct node_signer_client *client;
    bool attaching, attached;
    bool behind; /* its guard is: the node stays attached there, to keep others out, and asks
                    nothing */
    struct signing *held, **held_end; /* wait for the epoch to be on disk; BFT_OWN_MAX at most */
    const char *reason;               /* static; why it is not attached */
    char error[NODE_REASON_BYTES];
    int64_t warned_ns;
    uint64_t losses;
    struct node_signer_pace pace;
    int64_t answered_ns;                       /* of the last signature */
    struct node_blob *sent[CERTIFICATES];      /* what the signer has from this connection */
    struct node_blob *inherited[CERTIFICATES]; /* the signer's, until the core is in their epoch */
    uint64_t inherited_epoch;
    struct event *inherit, *reattach;
    struct shell_yield yield;
    int64_t active_ns; /* since when the core may vote */
    struct event *yield_timer;
    _Alignas(16) uint8_t arena[BFT_DECODE_ARENA_BYTES];
};

/* A message on its way to the signer, or there. */
struct signing {
    struct signing *next;
    struct shell_remote *r;
    struct shell_local *local;
    struct bft_header header; /* of a vote's block */
    int64_t sent_ns;
};

static void replace(struct node_blob **held, struct node_blob *with)
{
    node_blob_drop(*held);
    *held = with;
}

static void drop_held(struct shell_remote *r)
{
    while (r->held != NULL) {
        struct signing *job = r->held;
        r->held = job->next;
        free(job->local);
        free(job);
    }
    r->held_end = &r->held;
}

/* ---- the operator */

static void describe(struct shell_remote *r, const char *reason)
{
    const struct p2p_static_peer *signer = &r->s->o.remote->signer;
    r->reason = reason;
    snprintf(r->error, sizeof r->error, "remote signer %.60s:%u: %s", signer->host, signer->port,
             reason);
}

/* At once when the reason changes, else once a minute. */
static void report(struct shell_remote *r, const char *reason)
{
    const struct node_shell *s = r->s;
    if (reason == r->reason && shell_mono(s) - r->warned_ns < WARN_EVERY_NS)
        return;
    describe(r, reason);
    r->warned_ns = shell_mono(s);
    const struct td_log_field fields[] = {TD_LOG_STR("host", s->o.remote->signer.host),
                                          TD_LOG_U64("port", s->o.remote->signer.port),
                                          TD_LOG_STR("why", reason)};
    const char *hint =
        reason == BEHIND
            ? "stop both; `tandem guard export > FILE` here, `tandem guard import FILE` there"
            : "it follows the chain and signs again once the signer serves it";
    td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                .mod = "signer",
                                                .msg = "this node is without its remote signer",
                                                .code = NODE_T_SIGNER_AWAY,
                                                .hint = hint,
                                                .fields = fields,
                                                .field_count = 3});
}

void shell_remote_status(const struct node_shell *s, struct node_shell_status *out)
{
    if (s->remote == NULL)
        return;
    out->remote_signer = true;
    out->signer_error = s->remote->attached ? NULL : s->remote->error;
    out->is_standby = s->remote->reason == node_signer_refusal_text(NODE_SIGNER_IN_USE);
    out->signer_losses = s->remote->losses;
    const struct node_signer_pace *pace = &s->remote->pace;
    out->slow_signature_ms = pace->mean_ms > pace->limit_ms ? pace->mean_ms : 0;
}

/* ---- certificates that the node before this one left with the signer  [P-10.2] */

static bool decode(struct shell_remote *r, struct bft_msg *m, struct td_bytes bytes,
                   uint64_t *epoch)
{
    struct td_arena arena;
    td_arena_init(&arena, r->arena, sizeof r->arena);
    if (bytes.len == 0 || bft_msg_decode(m, &arena, bytes.ptr, bytes.len) != TD_OK ||
        m->kind != BFT_MSG_CERTIFICATE)
        return false;
    const struct bft_certificate *c = &m->u.certificate;
    if (c->kind != BFT_CERTIFICATE_QC && c->kind != BFT_CERTIFICATE_TC)
        return false;
    *epoch = c->kind == BFT_CERTIFICATE_QC ? c->qc->epoch : c->tc->epoch;
    return true;
}

static bool verify(struct node_shell *s, struct bft_msg *m)
{
    uint32_t count = 0;
    bool good = bft_verify_collect(&s->verify_ctx, m, s->scratch, &count) == BFT_OK;
    for (uint32_t i = 0; good && i < count; i++) {
        const struct bft_sig_check *c = &s->scratch[i];
        const struct td_secp_pub *pub = shell_key_of(s, c->epoch, c->signer);
        good = pub != NULL && (c->exact ? td_secp_verify : td_secp_verify_either)(
                                  s->o.secp, pub, &c->digest, &c->sig);
    }
    return good;
}

static bool inheritance_due(const struct shell_remote *r)
{
    return (r->inherited[0] != NULL || r->inherited[1] != NULL) &&
           r->s->view.epoch >= r->inherited_epoch;
}

/* They count as a peer's would. */
static void inherit(struct shell_remote *r)
{
    for (uint32_t i = 0; i < CERTIFICATES && inheritance_due(r); i++) {
        struct node_blob *bytes = r->inherited[i];
        struct bft_msg m;
        uint64_t epoch;
        r->inherited[i] = NULL;
        if (decode(r, &m, node_blob_view(bytes), &epoch) && epoch == r->s->view.epoch &&
            verify(r->s, &m))
            shell_step(r->s, &(struct bft_event){
                                 .kind = BFT_EV_MESSAGE, .peer = BFT_NO_PEER, .u.msg = &m});
        node_blob_drop(bytes);
    }
}

static void on_inherit(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    inherit(arg);
}

static void keep_inheritance(struct shell_remote *r, const struct node_signer_answer *answer)
{
    const struct td_bytes given[CERTIFICATES] = {answer->lock, answer->entry};
    for (uint32_t i = 0; i < CERTIFICATES; i++) {
        struct bft_msg m;
        const bool usable = decode(r, &m, given[i], &r->inherited_epoch);
        replace(&r->inherited[i], usable ? node_blob_copy(given[i]) : NULL);
        replace(&r->sent[i], NULL);
    }
}

/* ---- attaching */

static void notify_core(struct node_shell *s, const struct bft_guard *guard)
{
    TD_ASSERT((guard != NULL) == s->remote->attached);
    shell_step(s,
               &(struct bft_event){.kind = BFT_EV_SIGNER, .peer = BFT_NO_PEER, .u.guard = guard});
}

static bool is_own_record(const struct node_shell *s, const struct p2p_record *record)
{
    const struct p2p_chain chain = {s->o.genesis->params.chain_id, s->o.genesis->genesis_hash};
    return td_addr_eq(&record->validator, &s->self) &&
           memcmp(record->transport, s->o.net.self.transport, sizeof record->transport) == 0 &&
           p2p_record_verify(record, s->o.secp, &chain) == TD_OK;
}

/* Peers would take this node for the validator, which another one is now. */
static void stand_by(struct shell_remote *r)
{
    report(r, node_signer_refusal_text(NODE_SIGNER_IN_USE));
    p2p_net_set_self(r->s->net, &r->s->o.net.self, true);
}

static void on_attached(void *ctx, const struct node_signer_answer *answer)
{
    struct shell_remote *r = ctx;
    struct node_shell *s = r->s;
    struct bft_guard guard;
    r->attaching = false;
    if (answer == NULL)
        return;
    if (answer->kind == NODE_SIGNER_REFUSED && answer->refusal == NODE_SIGNER_IN_USE) {
        stand_by(r);
    } else if (answer->kind != NODE_SIGNER_ATTACHED || !is_own_record(s, &answer->record) ||
               bft_guard_decode(&guard, answer->guard.ptr, answer->guard.len) != TD_OK) {
        node_signer_client_drop(r->client, "it gives no valid address record and guard");
    } else if (guard.era != s->o.genesis->era.start.number) {
        node_signer_client_drop(r->client, "it is in a later era than this node");
    } else if (node_guard_lowered(&guard, &s->given) != NULL) {
        r->behind = true;
        report(r, BEHIND);
    } else {
        p2p_net_set_self(s->net, &answer->record, true);
        keep_inheritance(r, answer);
        inherit(r);
        r->attached = true;
        /* The copy then also has what other nodes have sent, and can replace a lost guard alone. */
        s->given = guard;
        s->audited.vote = guard.vote.hash;
        s->audited.proposal = guard.propose.hash;
        shell_yield_attached(&r->yield, shell_mono(s));
        r->reason = NULL;
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "remote signer attached",
               TD_LOG_STR("host", s->o.remote->signer.host), TD_LOG_ADDR("validator", &s->self));
        shell_sole_attached(s, &guard);
        notify_core(s, &guard);
    }
}

/* The core and the guard file are made for one address, so the shell is opened again. */
static void learn_address(struct shell_remote *r, const struct td_addr *validator)
{
    if (node_signer_address_write(r->s->o.remote->address_path, validator))
        shell_again(r->s, "starting again with the remote signer's validator address");
    else
        report(r, "validator.address cannot be written in this node's home");
}

static bool ask_to_attach(struct shell_remote *r)
{
    const struct node_shell *s = r->s;
    struct node_signer_request request = {.kind = NODE_SIGNER_ATTACH,
                                          .port = s->o.net.self.port,
                                          .era = s->o.genesis->era.start.number};
    memcpy(request.host, s->o.net.self.host, sizeof request.host);
    return node_signer_client_ask(r->client, &request, on_attached, r);
}

static void on_identified(void *ctx, const struct node_signer_answer *identity)
{
    struct shell_remote *r = ctx;
    const struct node_shell *s = r->s;
    /* On a halted chain nothing is written, so no write would have noticed. */
    const bool has_room = !shell_disk_full(s) && shell_disk_has_room(s);
    if (td_addr_is_zero(&s->self))
        learn_address(r, &identity->validator);
    else if (!td_addr_eq(&s->self, &identity->validator))
        node_signer_client_drop(r->client,
                                "it holds another key than validator.address of this home names");
    else if (identity->in_use)
        stand_by(r);
    else if (r->behind)
        report(r, BEHIND);
    else if (!has_room && r->attached)
        node_signer_client_drop(r->client, NO_ROOM);
    else if (!has_room)
        report(r, NO_ROOM);
    else if (!r->attached && !r->attaching && shell_mono(s) >= r->yield.barred_until_ns)
        r->attaching = ask_to_attach(r);
}

static void on_lost(void *ctx, const char *why)
{
    struct shell_remote *r = ctx;
    struct node_shell *s = r->s;
    report(r, why);
    r->behind = false;
    drop_held(r);
    if (!r->attached)
        return;
    r->attached = false;
    r->losses++;
    p2p_net_set_self(s->net, &s->o.net.self, false);
    notify_core(s, NULL);
}

/* The core has met a message of its key that it does not know, and judges it by the next guard. The
 * connection stays: a standby that took its place would sign on, and never judge that message. */
static void on_reattach(evutil_socket_t, short, void *arg)
{
    struct shell_remote *r = arg;
    if (!r->attached || !r->s->view.detached)
        return;
    report(r, "a message of this key came from elsewhere");
    drop_held(r);
    r->attached = false;
    r->losses++;
    p2p_net_set_self(r->s->net, &r->s->o.net.self, false);
    r->attaching = ask_to_attach(r);
}

void shell_remote_stepped(struct node_shell *s)
{
    struct shell_remote *r = s->remote;
    if (r == NULL)
        return;
    if (r->attached && s->view.detached)
        event_active(r->reattach, EV_TIMEOUT, 0);
    if (inheritance_due(r))
        event_active(r->inherit, EV_TIMEOUT, 0);
}

/* ---- yielding  [P-10.11] */

static bool lags(const struct node_shell *s)
{
    return s->catchup.state == NODE_SYNC_BEHIND || shell_disk_behind(s) ||
           shell_sole_obstacle(s) != NULL;
}

/* For whatever cause, such as its clock, its endpoints of L1, or a write that hangs. */
static bool is_mute(const struct node_shell *s, int64_t at_ns, int64_t rounds)
{
    const int64_t round_ns = s->config.block_interval_ns + s->o.idle_wait_ns + s->config.delta_ns;
    const int64_t active_ns = s->remote->active_ns, voted_ns = s->stats.voted_ns;
    return at_ns - (voted_ns > active_ns ? voted_ns : active_ns) > rounds * round_ns;
}

/* Peers are of no use to such a node, so it waits and yields like one without them. */
static bool is_hindered(const struct node_shell *s)
{
    return lags(s) || is_mute(s, shell_mono(s), MUTE_ROUNDS);
}

void shell_remote_frame(struct node_shell *s, uint32_t peer)
{
    struct bft_sets sets;
    if (s->remote == NULL || !s->o.remote->yields || !s->remote->attached || is_hindered(s))
        return;
    bft_sets_get(s->replica, &sets);
    shell_yield_frame(&s->remote->yield, sets.cur, bft_set_find(sets.cur, &s->self),
                      bft_set_find(sets.cur, &s->peers[peer].addr), shell_mono(s));
}

/* A node without peers casts no votes either, but it has not heard a quorum since. */
static const char *why_it_yields(const struct shell_remote *r)
{
    if (lags(r->s))
        return "this node lags, and yields to a standby";
    return is_mute(r->s, r->yield.quorum_ns, MUTE_ROUNDS / 2)
               ? "this node casts no votes, and yields to a standby"
               : "it has no quorum of peers, and yields to a standby";
}

/* A node that has found the signer's guard too old is not attached, so it keeps its place. */
static void on_yield_timer(evutil_socket_t fd, short what, void *arg)
{
    struct shell_remote *r = arg;
    const struct node_shell *s = r->s;
    struct bft_sets sets;
    (void)fd;
    (void)what;
    if (s->view.mode != BFT_MODE_ACTIVE)
        r->active_ns = shell_mono(s);
    bft_sets_get(s->replica, &sets);
    const uint16_t self = is_hindered(s) ? BFT_NO_SIGNER : bft_set_find(sets.cur, &s->self);
    if (r->attached && shell_yield_decide(&r->yield, sets.cur, self, s->view.final_height,
                                          bft_status_interval_ns(s->replica), shell_mono(s)))
        node_signer_client_drop(r->client, why_it_yields(r));
}

/* ---- signing */

static bool is_signed(const struct node_shell *s, const struct bft_signed *m,
                      const struct td_sig *signature)
{
    struct td_hash digest;
    struct td_addr signer;
    bft_digest_signed(&digest, &s->config.domain, m);
    return td_secp_recover(s->o.secp, &signer, NULL, &digest, signature) == TD_OK &&
           td_addr_eq(&signer, &s->self);
}

/* The mirror admitted the message, so a refusal means that it is wrong: attach anew. */
static void on_signed(void *ctx, const struct node_signer_answer *answer)
{
    struct signing *job = ctx;
    struct shell_remote *r = job->r;
    struct shell_local *local = job->local;
    /* The signer works in order, so the time behind earlier requests is theirs. */
    const int64_t began_ns = job->sent_ns > r->answered_ns ? job->sent_ns : r->answered_ns;
    free(job);
    if (r->s->view.detached) /* the core has forgotten the request */
        answer = NULL;
    if (answer != NULL && answer->kind == NODE_SIGNER_SIGNATURE &&
        is_signed(r->s, &local->u.msg, &answer->signature)) {
        r->answered_ns = shell_mono(r->s);
        (void)node_signer_pace_note(&r->pace, (uint64_t)(r->answered_ns - began_ns),
                                    r->s->o.genesis->block_interval_ms);
        *bft_signed_sig(&local->u.msg) = answer->signature;
        shell_local_put(r->s, local);
        shell_local_run(r->s);
        return;
    }
    if (answer != NULL && answer->kind == NODE_SIGNER_REFUSED) {
        r->s->stats.sign_refused.conflict += answer->refusal == NODE_SIGNER_CONFLICT ? 1u : 0u;
        r->s->stats.sign_refused.old += answer->refusal == NODE_SIGNER_OLD ? 1u : 0u;
        r->s->stats.sign_refused.locked += answer->refusal == NODE_SIGNER_LOCKED ? 1u : 0u;
    }
    if (answer != NULL)
        node_signer_client_drop(r->client, answer->kind == NODE_SIGNER_REFUSED
                                               ? node_signer_refusal_text(answer->refusal)
                                               : "its signature is wrong");
    free(local);
}

/* The certificate's bytes if the signer lacks them, else none.  False without memory. */
static bool certificate_update(struct td_bytes *out, struct node_blob **sent,
                               const struct bft_qc *qc, const struct bft_tc *tc)
{
    struct node_blob *bytes = shell_encode_certificate(qc, tc);
    if (bytes == NULL)
        return false;
    if (*sent == NULL || (*sent)->len != bytes->len ||
        memcmp((*sent)->bytes, bytes->bytes, bytes->len) != 0)
        *out = node_blob_view(bytes);
    replace(sent, bytes);
    return true;
}

/* Only a node with an L1 has an archive.  The batch is nearly always its newest: one small file. */
static void show_batch(const struct node_shell *s, struct node_signer_request *request)
{
    const struct bft_batch_attest *m = &request->message.u.batch;
    struct node_archive_batch b = {.closed.last_block = UINT64_MAX};
    struct node_chain_point at;
    if (s->o.archive == NULL || s->chain == NULL)
        return;
    node_chain_lock(s->chain);
    enum td_error err = node_chain_point_at(s->chain, node_chain_executed(s->chain), &at);
    node_chain_unlock(s->chain);
    while (err == TD_OK && at.batch.number > 0 && b.closed.last_block > m->height)
        err = node_archive_batch(s->o.archive, --at.batch.number, &b);
    if (err != TD_OK || !td_hash_eq(&b.hash, &m->batch_hash))
        return;
    request->kind = NODE_SIGNER_BATCH;
    request->batch = b.closed;
    request->inbox_acc = b.inbox_acc;
}

static bool send_to_signer(struct shell_remote *r, struct signing *job)
{
    struct node_signer_request request = {
        .kind = NODE_SIGNER_SIGN, .message = job->local->u.msg, .header = job->header};
    const struct bft_qc *lock;
    struct bft_entry entry;
    TD_ASSERT(r->s->written >= r->s->epoch_serial);
    bft_durable_get(r->s->replica, &lock, &entry);
    if (request.message.kind != BFT_SIGNED_ATTEST && request.message.kind != BFT_SIGNED_BATCH &&
        (!certificate_update(&request.lock, &r->sent[0], lock, NULL) ||
         !certificate_update(&request.entry, &r->sent[1], entry.qc, entry.tc)))
        return false;
    if (request.message.kind == BFT_SIGNED_BATCH)
        show_batch(r->s, &request);
    job->sent_ns = shell_mono(r->s);
    return node_signer_client_ask(r->client, &request, on_signed, job);
}

/* The core waits for its answers until it is detached. */
static void drop_connection(struct shell_remote *r)
{
    node_signer_client_drop(r->client, "a request could not be sent");
    drop_held(r);
}

void shell_remote_release(struct node_shell *s)
{
    struct shell_remote *r = s->remote;
    if (r == NULL || s->written < s->epoch_serial)
        return;
    while (r->held != NULL && send_to_signer(r, r->held))
        r->held = r->held->next; /* its answer comes from the loop, later */
    if (r->held != NULL)
        drop_connection(r);
    r->held_end = &r->held;
}

void shell_remote_sign(struct node_shell *s, const struct bft_effect *fx)
{
    struct shell_remote *r = s->remote;
    const struct bft_signed *m = &fx->u.sign.msg;
    const struct bft_header *header = m->kind == BFT_SIGNED_VOTE
                                          ? bft_header_find(s->replica, &m->u.vote.hash)
                                          : &(struct bft_header){0};
    struct signing *job = malloc(sizeof *job);
    struct shell_local *local = malloc(sizeof *local);
    if (job == NULL || local == NULL || header == NULL) {
        free(job);
        free(local);
        drop_connection(r);
        return;
    }
    *local = (struct shell_local){
        .kind = BFT_EV_SIGNED, .parent_round = fx->u.sign.parent_round, .u.msg = *m};
    *job = (struct signing){.r = r, .local = local, .header = *header};
    *r->held_end = job;
    r->held_end = &job->next;
    shell_remote_release(s);
    if (r->held != NULL)
        shell_write_flush(s);
}

bool shell_remote_disperse(struct node_shell *s, const struct node_relay_plan *plan,
                           const struct td_hash *root, node_signer_done done, void *ctx)
{
    const struct node_signer_request request = {
        .kind = NODE_SIGNER_DISPERSE, .plan = *plan, .root = *root};
    return shell_remote_ask(s, &request, done, ctx);
}

bool shell_remote_ask(struct node_shell *s, const struct node_signer_request *request,
                      node_signer_done done, void *ctx)
{
    return s->remote->attached && node_signer_client_ask(s->remote->client, request, done, ctx);
}

static void on_halted(void *, const struct node_signer_answer *)
{
}

/* The request leaves at once.  Only the signer knows who is attached, while an answer is under way.
 */
void shell_remote_halt(struct node_shell *s)
{
    if (s->remote != NULL)
        (void)node_signer_client_ask(s->remote->client,
                                     &(struct node_signer_request){.kind = NODE_SIGNER_HALT},
                                     on_halted, NULL);
}

/* ---- life */

enum td_error shell_remote_prepare(const struct node_shell *s, struct store_error *error)
{
    const enum td_error err =
        node_home_guard_new(s->o.guard_path, &s->self, &s->o.genesis->genesis_hash, error);
    return err == TD_E_EXISTS ? TD_OK : err;
}

bool shell_remote_start(struct node_shell *s)
{
    if (s->o.remote == NULL)
        return true;
    struct shell_remote *r = s->remote = calloc(1, sizeof *r);
    if (r == NULL)
        return false;
    r->s = s;
    r->held_end = &r->held;
    describe(r, "not connected yet");
    r->inherit = event_new(s->o.base, -1, 0, on_inherit, r);
    r->reattach = event_new(s->o.base, -1, 0, on_reattach, r);
    r->client = node_signer_client_new(
        &(struct node_signer_client_options){.base = s->o.base,
                                             .signer = s->o.remote->signer,
                                             .secret = s->o.net.static_secret,
                                             .genesis = s->o.genesis->genesis_hash,
                                             .clock = s->o.clock,
                                             .ctx = r,
                                             .identified = on_identified,
                                             .lost = on_lost});
    r->yield_timer = event_new(s->o.base, -1, EV_PERSIST, on_yield_timer, r);
    return r->inherit != NULL && r->reattach != NULL && r->client != NULL &&
           r->yield_timer != NULL &&
           (!s->o.remote->yields ||
            event_add(r->yield_timer, &(struct timeval){.tv_usec = YIELD_POLL_US}) == 0);
}

void shell_remote_free(struct node_shell *s)
{
    struct shell_remote *r = s->remote;
    if (r == NULL)
        return;
    node_signer_client_free(r->client);
    drop_held(r);
    if (r->inherit != NULL)
        event_free(r->inherit);
    if (r->reattach != NULL)
        event_free(r->reattach);
    if (r->yield_timer != NULL)
        event_free(r->yield_timer);
    for (uint32_t i = 0; i < CERTIFICATES; i++) {
        node_blob_drop(r->sent[i]);
        node_blob_drop(r->inherited[i]);
    }
    free(r);
    s->remote = NULL;
}
