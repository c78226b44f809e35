/* Finalizing while the TEE factor is on: register the attester's key, have it execute the oldest
 * proven batches, and send its signatures.  Nothing of this is stored; it can all be done again. */
#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "home/ports.h"
#include "l1/calls/tee.h"
#include "l1/deploy/governance.h"
#include "services/settle/settle_internal.h"

#define TIMEOUT_MS 60000u
/* Each round begins by asking for the key, so this is how long a hanging attester holds up commits.
 */
#define KEY_TIMEOUT_MS 2000u
/* Runs are sent for this long in a round: commits wait meanwhile. */
#define ROUND_MS 1000u
#define PAUSE_MS 5000u
/* A node without an attester looks at the switch only this often. */
#define UNCONCERNED_BLOCKS 64u

static bool has_attester(const struct settle *s)
{
    return s->tee.client.http.port != 0;
}

void settle_attest_open(struct settle *s)
{
    const char *attester = node_config_text(s->config.options, NODE_OPT_TEE_ATTESTER);
    char host[sizeof s->tee.client.http.host];
    uint16_t port;
    if (attester[0] != '\0' && node_socket_split(host, sizeof host, &port, attester))
        node_http_client_init(&s->tee.client.http, host, port, TIMEOUT_MS);
}

/* Always false. */
static bool pause_for(struct settle *s, const char *why)
{
    (void)snprintf(s->tee.trouble, sizeof s->tee.trouble, "%s", why);
    s->tee.again_ms = settle_now_ms() + PAUSE_MS;
    return false;
}

/* Whether another node's attestation of the oldest batch is late by a whole finality delay. */
static bool is_late(struct settle *s)
{
    struct node_l1_delays d;
    uint64_t plain;
    node_l1_delays(&d, s->config.genesis->development);
    return node_l1_view(&s->l1, &s->config.genesis->contract,
                        abi_chain_final_at(s->now.finalized, &plain)) == TD_OK &&
           s->l1.head.time + d.escape_finality > plain + 2u * (uint64_t)d.finality;
}

static void forget_key(struct settle_tee *t)
{
    memset(t->batches, 0, sizeof t->batches);
    t->valid_key = (struct td_addr){{0}};
}

static void read_switch(struct settle *s)
{
    struct settle_tee *t = &s->tee;
    const bool due = has_attester(s) ? settle_is_stale(s, t->read_block)
                                     : t->read_block == 0 ||
                                           s->l1.head.number - t->read_block >= UNCONCERNED_BLOCKS;
    const struct td_addr *chain = &s->config.genesis->contract;
    const struct td_addr before = t->factor;
    const bool answered = due && settle_answered(s, node_l1_tee_required(&s->l1, &s->council, chain,
                                                                         &t->factor, &t->required));
    if (!td_addr_eq(&before, &t->factor)) /* a new factor takes over no keys */
        forget_key(t);
    if (!answered)
        return;
    t->read_block = s->l1.head.number;
    if (!t->required || !has_attester(s))
        (void)snprintf(t->trouble, sizeof t->trouble, "%s",
                       t->required && is_late(s) ? "tee.attester is not set" : "");
}

/* ---- the key */

/* The number of the admitted platform that made the quote; 0 if there is none, or no answer. */
static uint64_t find_platform(struct settle *s, struct td_bytes quote)
{
    struct node_l1_admission a = {.number = 0};
    struct node_p256_key key;
    while (settle_answered(s, node_l1_tee_next(&s->l1, &s->tee.factor, &a)) && a.number != 0) {
        memcpy(key.xy, a.xy, sizeof key.xy);
        if (a.kind == NODE_L1_PLATFORM && node_quote_is_from(quote, &key))
            return a.number;
    }
    return 0;
}

/* The call has the key in its name: a new key must not wait until the last one's call is final. */
static void register_key(struct settle *s, struct td_addr key)
{
    struct settle_tee *t = &s->tee;
    struct settle_offer o = {.call.to = t->factor};
    char text[L1_REVERT_TEXT_BYTES], address[TD_ADDR_TEXT_BYTES];
    struct node_quote quote;
    td_addr_print(address, &key);
    (void)snprintf(o.name, sizeof o.name, "TEE key %.18s", address);
    if (!l1_sender_may_try(s->txmgr.sender, o.name))
        return;
    /* A call that is tried on a block cannot see that block's own hash. */
    if (!node_attest_quote(&t->client, &key, &quote, &t->factor, &s->l1.head.parent)) {
        (void)pause_for(s, t->client.why);
        return;
    }
    const struct td_bytes bytes = td_bytes_of(quote.bytes, quote.len);
    td_writer_init(&o.data, s->calldata, sizeof s->calldata);
    abi_tee_register(&o.data, bytes, find_platform(s, bytes), key,
                     td_wei_of_u64(s->l1.head.number - 1u));
    if (settle_goes_through(s, &o, ""))
        settle_put(s, &o);
    else if (o.reverts)
        (void)pause_for(s, l1_revert_text(text, o.reason));
}

/* Whether the attester's key counts on L1. */
static bool has_key(struct settle *s)
{
    struct settle_tee *t = &s->tee;
    struct td_addr key;
    bool valid;
    t->client.http.timeout_ms = KEY_TIMEOUT_MS;
    const bool answered = node_attest_key(&t->client, &key);
    t->client.http.timeout_ms = TIMEOUT_MS;
    if (!answered)
        return pause_for(s, t->client.why);
    if (td_addr_eq(&key, &t->valid_key))
        return true;
    if (!settle_answered(s, node_l1_tee_key_valid(&s->l1, &t->factor, &key, &valid)))
        return false;
    if (valid)
        t->valid_key = key;
    else
        register_key(s, key);
    return valid;
}

/* ---- batches */

static struct node_attestation *attestation_of(struct settle *s, const struct node_archive_batch *b)
{
    return &s->tee.batches[b->closed.number % NODE_L1_FINALIZE_MAX];
}

static bool is_attested(struct settle *s, const struct node_archive_batch *b)
{
    const struct node_attestation *a = attestation_of(s, b);
    return a->done && td_hash_eq(&a->batch_hash, &b->hash);
}

/* How many of the batches, from the first on, have their signature. */
static size_t attest(struct settle *s, const struct node_archive_batch *batches, size_t count)
{
    struct settle_tee *t = &s->tee;
    const uint64_t began_ms = settle_now_ms();
    size_t done = 0;
    while (done < count && is_attested(s, &batches[done]))
        done++;
    if (done == count || began_ms < t->again_ms || !has_key(s))
        return done;
    t->trouble[0] = '\0';
    while (done < count && settle_now_ms() - began_ms < ROUND_MS &&
           (node_attest_step(&t->client, attestation_of(s, &batches[done]), s->config.archive,
                             &batches[done]) ||
            pause_for(s, t->client.why)))
        done += is_attested(s, &batches[done]) ? 1u : 0u;
    return done;
}

static bool can_finalize(struct settle *s, struct settle_offer *o,
                         const struct node_archive_batch *batches, size_t count)
{
    struct td_sig sigs[NODE_L1_FINALIZE_MAX];
    for (size_t i = 0; i < count; i++)
        sigs[i] = attestation_of(s, &batches[i])->sig;
    td_writer_init(&o->data, s->calldata, sizeof s->calldata);
    node_l1_put_finalize_attested(&o->data, batches, sigs, count);
    if (settle_goes_through(s, o, "DelayNotOver"))
        return true;
    if (l1_revert_is(o->reason, "KeyExpired|KeyRevoked|NotAttested")) {
        char text[L1_REVERT_TEXT_BYTES];
        forget_key(&s->tee);
        (void)pause_for(s, l1_revert_text(text, o->reason));
    }
    return false;
}

static bool build_call(struct settle *s, struct settle_offer *o)
{
    struct node_archive_batch batches[NODE_L1_FINALIZE_MAX];
    const uint64_t first = s->now.finalized;
    size_t count = 0;
    while (count < NODE_L1_FINALIZE_MAX && first + count < s->now.proven &&
           node_archive_batch(s->config.archive, first + count, &batches[count]) == TD_OK &&
           !td_hash_is_zero(&batches[count].closed.on)) /* escape batches wait anyway */
        count++;
    count = attest(s, batches, count);
    if (count == 0 || !can_finalize(s, o, batches, 1))
        return false;
    while (count > 0 && is_attested(s, &batches[0]) && !can_finalize(s, o, batches, count))
        count--;
    return count > 0 && is_attested(s, &batches[0]);
}

bool settle_can_finalize_attested(struct settle *s, struct settle_offer *o)
{
    if (!settle_is_upgraded(s))
        return false;
    read_switch(s);
    const bool can = s->tee.required && has_attester(s) && build_call(s, o);
    if (!can && s->tee.trouble[0] != '\0')
        settle_wait(s, "no TEE attestation, so settling takes the long delay: %.180s",
                    s->tee.trouble);
    return can;
}
