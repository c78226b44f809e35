#include "node/da/collect.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/clock.h"
#include "base/host/secp.h"
#include "node/da/wire.h"
#include "node/json/json.h"
#include "node/l1/fetch.h"
#include "settlement/client/any_method.h"

#define TIMEOUT_MS 10000u
#define SENDING_NS UINT64_C(2000000000)
/* A member that ends so long after the quorum is complete is left out for a while. */
#define LATE_NS UINT64_C(2000000000)
#define LEFT_OUT_NS UINT64_C(600000000000)

struct peer {
    struct l1_rpc *rpc;
    bool counted;         /* its signature is in the tally */
    uint64_t left_out_ns; /* until then it is asked only if the others are too few */
    /* Of one round; the thread has them. */
    const struct node_l1_chunks *chunks;
    const char *offer; /* the parameters of tandem_attestData */
    bool has_sig, receiving;
    uint64_t ended_ns;
    struct td_sig sig;
    char why[100];
};

struct node_da_collector {
    struct td_secp *secp;
    struct td_hash digest;
    struct node_da_tally tally;
    uint32_t count;
    struct peer peers[NODE_L1_MEMBER_URLS_MAX];
};

enum td_error node_da_collector_new(struct node_da_collector **out,
                                    const struct node_config *options)
{
    const uint32_t count = node_config_count(options, NODE_OPT_DA_MEMBERS);
    struct node_da_collector *c = calloc(1, sizeof *c);
    char why[160];
    *out = NULL;
    if (c == NULL)
        return TD_E_NOMEM;
    c->secp = td_secp_new();
    enum td_error err = c->secp == NULL                   ? TD_E_NOMEM
                        : count > NODE_L1_MEMBER_URLS_MAX ? TD_E_RANGE
                                                          : TD_OK;
    while (err == TD_OK && c->count < count) {
        const char *url = node_config_item(options, NODE_OPT_DA_MEMBERS, c->count)->text;
        const struct l1_rpc_config config = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
        err = l1_rpc_new(&c->peers[c->count].rpc, &config, why);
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
        l1_rpc_free(c->peers[i].rpc);
    td_secp_free(c->secp);
    free(c);
}

/* ---- one member */

static uint64_t now_ns(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

static void note(struct peer *p, const char *why)
{
    (void)snprintf(p->why, sizeof p->why, "%s", why);
    for (char *at = p->why; *at != '\0'; at++)
        *at = *at >= ' ' && *at <= '~' ? *at : '?';
}

/* The caller releases the result; NULL, with p->why, if there is none. */
static json_t *ask(struct peer *p, const char *method, const char *params)
{
    json_t *answer;
    if (params == NULL || l1_rpc_any(p->rpc, method, params, &answer) != TD_OK) {
        note(p, params == NULL ? "out of memory" : l1_rpc_why(p->rpc));
        return NULL;
    }
    json_t *result = json_incref(json_object_get(answer, "result"));
    const char *message =
        json_string_value(json_object_get(json_object_get(answer, "error"), "message"));
    note(p, message != NULL ? message : "its answer is not a member's");
    json_decref(answer);
    return result;
}

/* Takes the list. */
static char *text_of(json_t *params)
{
    char *text = json_dumps(params, JSON_COMPACT);
    json_decref(params);
    return text;
}

static bool put_chunk(struct peer *p, const json_t *index)
{
    const json_int_t i = json_integer_value(index);
    if (!json_is_integer(index) || i < 0 || i >= p->chunks->count)
        return false;
    char *params = text_of(json_pack("[o]", node_json_hex(p->chunks->list[i].bytes)));
    json_t *result = ask(p, "tandem_putChunk", params);
    const bool taken = json_is_true(result);
    json_decref(result);
    free(params);
    return taken;
}

/* True: the member has all that it asked for. */
static bool offer_once(struct peer *p, bool may_send)
{
    json_t *result = ask(p, "tandem_attestData", p->offer);
    const json_t *missing = json_object_get(result, "missing");
    const uint64_t began_ns = now_ns();
    bool all = may_send && json_array_size(missing) > 0;
    p->has_sig = node_da_fixed(p->sig.b, sizeof p->sig.b, json_object_get(result, "signature"));
    for (size_t i = 0; all && i < json_array_size(missing); i++) {
        p->receiving = now_ns() - began_ns >= SENDING_NS;
        all = !p->receiving && put_chunk(p, json_array_get(missing, i));
    }
    if (p->receiving)
        note(p, "it is still receiving chunks");
    json_decref(result);
    return all;
}

static void *offer_to(void *peer)
{
    struct peer *p = peer;
    if (offer_once(p, true))
        (void)offer_once(p, false);
    p->ended_ns = now_ns();
    return NULL;
}

/* ---- a round */

static char *encode_offer(const struct node_da_offer *offer)
{
    const size_t size =
        (NODE_L1_BATCH_WORDS + 4u + 2u * (size_t)offer->cert->sig_count) * L1_ABI_WORD +
        offer->chunks->count * NODE_L1_RECORD_BYTES;
    uint8_t *bytes = malloc(size);
    struct td_writer w;
    if (bytes == NULL)
        return NULL;
    td_writer_init(&w, bytes, size);
    node_l1_put_certified(&w, offer->batch, offer->cert);
    const size_t first = w.len;
    for (uint32_t i = 0; i < offer->chunks->count; i++)
        node_l1_put_record(&w, &offer->chunks->list[i].record);
    char *text = text_of(json_pack("[o,o]", node_json_hex(td_bytes_of(bytes, first)),
                                   node_json_hex(td_bytes_of(bytes + first, w.len - first))));
    free(bytes);
    return text;
}

static void count_answer(struct node_da_collector *c, struct peer *p,
                         const struct node_l1_committee *committee)
{
    struct node_da_tally *t = &c->tally;
    struct td_addr signer = {{0}};
    struct td_secp_pub pub;
    t->receiving += p->receiving ? 1u : 0u;
    if (!p->has_sig)
        return;
    const bool found = td_secp_recover(c->secp, &signer, &pub, &c->digest, &p->sig) == TD_OK;
    const uint32_t i = node_l1_committee_index(committee, &signer);
    p->counted = found && i < committee->count && (t->cert.members >> i & 1u) == 0;
    if (!p->counted) {
        note(p, "its signature is not that of a further member of the current committee");
        return;
    }
    t->cert.members |= 1u << i;
    t->cert.sigs[i] = p->sig;
    t->signed_count++;
}

static void leave_out_late(struct node_da_collector *c, uint32_t needed)
{
    for (struct peer *p = c->peers; p < c->peers + c->count; p++) {
        uint32_t before = 0;
        for (const struct peer *q = c->peers; q < c->peers + c->count; q++)
            before += q->counted && q->ended_ns + LATE_NS < p->ended_ns ? 1u : 0u;
        if (before >= needed)
            p->left_out_ns = p->ended_ns + LEFT_OUT_NS;
    }
}

/* Those without a signature that are left out at `time_ns`, or those that are not. */
static void ask_all(struct node_da_collector *c, const struct node_da_offer *offer,
                    uint64_t time_ns, bool left_out)
{
    pthread_t threads[NODE_L1_MEMBER_URLS_MAX];
    bool started[NODE_L1_MEMBER_URLS_MAX] = {false};
    char *text = encode_offer(offer);
    for (uint32_t i = 0; i < c->count; i++) {
        struct peer *p = &c->peers[i];
        if (p->counted || (p->left_out_ns > time_ns) != left_out)
            continue;
        *p = (struct peer){.rpc = p->rpc,
                           .left_out_ns = p->left_out_ns,
                           .chunks = offer->chunks,
                           .offer = text,
                           .why = "no thread to ask it"};
        started[i] = pthread_create(&threads[i], NULL, offer_to, p) == 0;
    }
    for (uint32_t i = 0; i < c->count; i++) {
        if (!started[i])
            continue;
        (void)pthread_join(threads[i], NULL);
        count_answer(c, &c->peers[i], offer->committee);
    }
    free(text);
}

const struct node_da_tally *node_da_collect(struct node_da_collector *c,
                                            const struct node_da_offer *offer)
{
    struct node_da_tally *t = &c->tally;
    const uint32_t needed = node_l1_committee_quorum(offer->committee);
    const uint64_t began_ns = now_ns();
    if (!td_hash_eq(&c->digest, &offer->digest)) {
        c->digest = offer->digest;
        *t = (struct node_da_tally){.signed_count = 0};
        for (uint32_t i = 0; i < c->count; i++)
            c->peers[i].counted = false;
    }
    t->receiving = 0;
    if (t->signed_count < needed)
        ask_all(c, offer, began_ns, false);
    if (t->signed_count < needed)
        ask_all(c, offer, began_ns, true);
    leave_out_late(c, needed);
    (void)snprintf(t->why, sizeof t->why, "da.members names too few");
    for (uint32_t i = c->count; i-- > 0;)
        if (!c->peers[i].counted)
            (void)snprintf(t->why, sizeof t->why, "da.members[%u]: %s", (unsigned)i,
                           c->peers[i].why);
    return t;
}
