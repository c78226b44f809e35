#define _POSIX_C_SOURCE 200809L
#include "services/da/collect.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/host/secp.h"
#include "common/json/json.h"
#include "l1/data/fetch.h"
#include "services/da/wire.h"
#include "settlement/client/any_method.h"

#define TIMEOUT_MS 10000u /* of one request */
#define ROUND_S 2
#define WHY_BYTES 100u

/* An offer as the threads read it.  It is a copy, since a thread may outlive the caller's batch.
 * There is at most one for each member, and the current one. */
struct parcel {
    uint32_t users;      /* the collector and unjoined threads; only the caller's thread counts */
    atomic_bool retired; /* there is a newer one: no more of its chunks are sent */
    char *params;        /* of tandem_attestData */
    uint8_t *data;
    uint32_t count;
    struct td_bytes chunks[]; /* in `data` */
};

/* One offer to one member.  Its thread has all of it until it sets `ended`, under the lock. */
struct attempt {
    struct node_da_collector *collector;
    struct l1_rpc *rpc;
    struct parcel *parcel; /* NULL: there is no thread */
    bool ended;
    bool answered; /* its last request was, if only with an error */
    bool has_sig;
    struct td_sig sig;
    char why[WHY_BYTES];
};

struct peer {
    struct attempt attempt;
    pthread_t thread;
    bool responsive;      /* its last attempt ended with an answer */
    bool counted, failed; /* an attempt with the current parcel gave a signature; gave none */
    bool asked;           /* in this round */
    char why[WHY_BYTES];
};

struct node_da_collector {
    pthread_mutex_t lock;
    pthread_cond_t attempt_ended;
    struct td_secp *secp;
    struct td_hash digest;
    struct parcel *parcel; /* of `digest`; NULL before the first, and without memory */
    struct node_da_tally tally;
    uint32_t count;
    struct peer peers[NODE_L1_MEMBER_URLS_MAX];
};

/* ---- parcels */

/* Takes the list. */
static char *text_of(json_t *params)
{
    char *text = json_dumps(params, JSON_COMPACT);
    json_decref(params);
    return text;
}

static char *encode_offer(const struct node_da_offer *offer)
{
    const size_t size =
        (NODE_L1_BATCH_WORDS + 6u + 2u * (size_t)offer->cert->sig_count) * L1_ABI_WORD +
        offer->chunks->count * NODE_L1_RECORD_BYTES;
    uint8_t *bytes = malloc(size);
    struct td_writer w;
    if (bytes == NULL)
        return NULL;
    td_writer_init(&w, bytes, size);
    const struct td_bytes certified = node_l1_put_certified(&w, offer->batch, offer->cert);
    const size_t first = w.len;
    for (uint32_t i = 0; i < offer->chunks->count; i++)
        node_l1_put_record(&w, &offer->chunks->list[i].record);
    char *text = text_of(json_pack("[o,o]", node_json_hex(certified),
                                   node_json_hex(td_bytes_of(bytes + first, w.len - first))));
    free(bytes);
    return text;
}

/* NULL is allowed. */
static void release(struct parcel *parcel)
{
    if (parcel == NULL || --parcel->users > 0)
        return;
    free(parcel->params);
    free(parcel->data);
    free(parcel);
}

/* NULL: no memory. */
static struct parcel *pack(const struct node_da_offer *offer)
{
    const struct node_l1_chunks *all = offer->chunks;
    struct parcel *parcel = calloc(1, sizeof *parcel + all->count * sizeof parcel->chunks[0]);
    size_t len = 0;
    if (parcel == NULL)
        return NULL;
    for (uint32_t i = 0; i < all->count; i++)
        len += all->list[i].bytes.len;
    parcel->users = 1;
    parcel->params = encode_offer(offer);
    parcel->data = malloc(len + 1u);
    if (parcel->params == NULL || parcel->data == NULL) {
        release(parcel);
        return NULL;
    }
    for (uint8_t *at = parcel->data; parcel->count < all->count; parcel->count++) {
        const struct td_bytes chunk = all->list[parcel->count].bytes;
        parcel->chunks[parcel->count] = td_bytes_of(memcpy(at, chunk.ptr, chunk.len), chunk.len);
        at += chunk.len;
    }
    return parcel;
}

/* ---- a member's thread */

static void note(char out[WHY_BYTES], const char *why)
{
    (void)snprintf(out, WHY_BYTES, "%s", why);
    for (char *at = out; *at != '\0'; at++)
        *at = *at >= ' ' && *at <= '~' ? *at : '?';
}

/* The caller releases the result; NULL, with a->why, if there is none. */
static json_t *ask(struct attempt *a, const char *method, const char *params)
{
    json_t *answer;
    a->answered = params != NULL && l1_rpc_any(a->rpc, method, params, &answer) == TD_OK;
    if (!a->answered) {
        note(a->why, params == NULL ? "out of memory" : l1_rpc_why(a->rpc));
        return NULL;
    }
    json_t *result = json_incref(json_object_get(answer, "result"));
    const char *message =
        json_string_value(json_object_get(json_object_get(answer, "error"), "message"));
    note(a->why, message != NULL ? message : "its answer is not a member's");
    json_decref(answer);
    return result;
}

static bool put_chunk(struct attempt *a, const json_t *index)
{
    const json_int_t i = json_integer_value(index);
    if (!json_is_integer(index) || i < 0 || i >= a->parcel->count)
        return false;
    char *params = text_of(json_pack("[o]", node_json_hex(a->parcel->chunks[i])));
    json_t *result = ask(a, "tandem_putChunk", params);
    const bool taken = json_is_true(result);
    json_decref(result);
    free(params);
    return taken;
}

/* True: the member has all that it asked for. */
static bool offer_once(struct attempt *a, bool may_send)
{
    json_t *result = ask(a, "tandem_attestData", a->parcel->params);
    const json_t *missing = json_object_get(result, "missing");
    const size_t count = json_array_size(missing);
    bool all = may_send && count > 0 && count <= a->parcel->count;
    a->has_sig = node_da_fixed(a->sig.b, sizeof a->sig.b, json_object_get(result, "signature"));
    for (size_t i = 0; all && i < count; i++)
        all = !atomic_load(&a->parcel->retired) && put_chunk(a, json_array_get(missing, i));
    json_decref(result);
    return all;
}

static void *run_attempt(void *attempt)
{
    struct attempt *a = attempt;
    if (offer_once(a, true))
        (void)offer_once(a, false);
    (void)pthread_mutex_lock(&a->collector->lock);
    a->ended = true;
    (void)pthread_cond_signal(&a->collector->attempt_ended);
    (void)pthread_mutex_unlock(&a->collector->lock);
    return NULL;
}

/* ---- a round */

static void start_attempt(struct node_da_collector *c, struct peer *p)
{
    p->asked = true;
    p->attempt = (struct attempt){.collector = c, .rpc = p->attempt.rpc, .parcel = c->parcel};
    if (pthread_create(&p->thread, NULL, run_attempt, &p->attempt) == 0) {
        c->parcel->users++;
        return;
    }
    p->attempt.parcel = NULL;
    note(p->why, "no thread to ask it");
}

static void join_attempt(struct peer *p)
{
    (void)pthread_join(p->thread, NULL);
    release(p->attempt.parcel);
    p->attempt.parcel = NULL;
}

/* False: it is not that of a member who is still missing. */
static bool count_signature(struct node_da_collector *c, const struct td_sig *sig,
                            const struct node_l1_committee *committee)
{
    struct node_da_tally *t = &c->tally;
    struct td_addr signer;
    struct td_secp_pub pub;
    if (td_secp_recover(c->secp, &signer, &pub, &c->digest, sig) != TD_OK)
        return false;
    const uint32_t i = node_l1_committee_index(committee, &signer);
    if (i == committee->count || (t->cert.members >> i & 1u) != 0)
        return false;
    t->cert.members |= 1u << i;
    t->cert.sigs[i] = *sig;
    t->signed_count++;
    return true;
}

static void finish_attempt(struct node_da_collector *c, struct peer *p,
                           const struct node_l1_committee *committee)
{
    const struct attempt *a = &p->attempt;
    const bool current = a->parcel == c->parcel;
    join_attempt(p);
    p->responsive = a->answered;
    if (!current)
        return;
    p->counted = a->has_sig && count_signature(c, &a->sig, committee);
    p->failed = !p->counted;
    note(p->why, a->has_sig
                     ? "its signature is not that of a further member of the current committee"
                     : a->why);
}

/* Under the lock: take what has ended, and ask who is free.  True: an attempt of this round is
 * under way. */
static bool poll_peers(struct node_da_collector *c, const struct node_l1_committee *committee)
{
    bool busy = false;
    for (struct peer *p = c->peers; p < c->peers + c->count; p++) {
        if (p->attempt.parcel != NULL && p->attempt.ended)
            finish_attempt(c, p, committee);
        if (p->attempt.parcel == NULL && !p->counted && !p->asked)
            start_attempt(c, p);
        busy = busy || (p->attempt.parcel != NULL && p->asked);
    }
    return busy;
}

static void run_round(struct node_da_collector *c, const struct node_l1_committee *committee)
{
    const uint32_t needed = node_l1_committee_quorum(committee);
    struct timespec end;
    (void)clock_gettime(CLOCK_MONOTONIC, &end);
    end.tv_sec += ROUND_S;
    for (uint32_t i = 0; i < c->count; i++)
        c->peers[i].asked = false;
    (void)pthread_mutex_lock(&c->lock);
    bool in_time = true;
    while (poll_peers(c, committee) && c->tally.signed_count < needed && in_time)
        in_time = pthread_cond_timedwait(&c->attempt_ended, &c->lock, &end) == 0;
    (void)pthread_mutex_unlock(&c->lock);
}

static void begin_offer(struct node_da_collector *c, const struct node_da_offer *offer)
{
    if (c->parcel != NULL)
        atomic_store(&c->parcel->retired, true);
    release(c->parcel);
    c->parcel = pack(offer);
    c->digest = offer->digest;
    c->tally = (struct node_da_tally){.signed_count = 0};
    for (struct peer *p = c->peers; p < c->peers + c->count; p++) {
        p->counted = p->failed = false;
        note(p->why, c->parcel != NULL ? "it has not answered yet" : "no memory to ask it");
    }
}

const struct node_da_tally *node_da_collect(struct node_da_collector *c,
                                            const struct node_da_offer *offer)
{
    struct node_da_tally *t = &c->tally;
    if (c->parcel == NULL || !td_hash_eq(&c->digest, &offer->digest))
        begin_offer(c, offer);
    if (c->parcel != NULL && t->signed_count < node_l1_committee_quorum(offer->committee))
        run_round(c, offer->committee);
    t->working = 0;
    (void)snprintf(t->why, sizeof t->why, "da.members names too few");
    for (uint32_t i = c->count; i-- > 0;) {
        const struct peer *p = &c->peers[i];
        t->working += p->attempt.parcel != NULL && p->responsive && !p->failed ? 1u : 0u;
        if (!p->counted)
            (void)snprintf(t->why, sizeof t->why, "da.members[%u]: %s", (unsigned)i, p->why);
    }
    return t;
}

/* ---- beginning and end */

static void init_lock(struct node_da_collector *c)
{
    pthread_condattr_t monotonic;
    (void)pthread_condattr_init(&monotonic);
    (void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&c->attempt_ended, &monotonic);
    (void)pthread_condattr_destroy(&monotonic);
    (void)pthread_mutex_init(&c->lock, NULL);
}

enum td_error node_da_collector_new(struct node_da_collector **out,
                                    const struct node_config *options)
{
    const uint32_t count = node_config_count(options, NODE_OPT_DA_MEMBERS);
    struct node_da_collector *c = calloc(1, sizeof *c);
    char why[160];
    *out = NULL;
    if (c == NULL)
        return TD_E_NOMEM;
    init_lock(c);
    c->secp = td_secp_new();
    enum td_error err = c->secp == NULL                   ? TD_E_NOMEM
                        : count > NODE_L1_MEMBER_URLS_MAX ? TD_E_RANGE
                                                          : TD_OK;
    while (err == TD_OK && c->count < count) {
        const char *url = node_config_item(options, NODE_OPT_DA_MEMBERS, c->count)->text;
        const struct l1_rpc_config config = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
        err = l1_rpc_new(&c->peers[c->count].attempt.rpc, &config, why);
        c->count += err == TD_OK ? 1u : 0u;
    }
    if (err == TD_OK)
        *out = c;
    else
        node_da_collector_free(c);
    return err;
}

void node_da_collector_free(struct node_da_collector *c)
{
    if (c == NULL)
        return;
    for (uint32_t i = 0; i < c->count; i++)
        l1_rpc_stop(c->peers[i].attempt.rpc);
    for (struct peer *p = c->peers; p < c->peers + c->count; p++) {
        if (p->attempt.parcel != NULL)
            join_attempt(p);
        l1_rpc_free(p->attempt.rpc);
    }
    release(c->parcel);
    (void)pthread_cond_destroy(&c->attempt_ended);
    (void)pthread_mutex_destroy(&c->lock);
    td_secp_free(c->secp);
    free(c);
}
