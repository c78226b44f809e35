/* Who is dialled, and when. */
#define _GNU_SOURCE 1 /* SOCK_NONBLOCK */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <event2/event.h>

#include "p2p/net_internal.h"

/* Fills out[count] from the list that the option `name` gave. */
static bool dials_init(struct p2p_dial *out, const struct p2p_static_peer *list, uint32_t count,
                       const char *name, char why[160])
{
    for (uint32_t i = 0; i < count; i++) {
        const struct p2p_static_peer *p = &list[i];
        struct p2p_dial *d = &out[i];
        static const uint8_t anybody[P2P_NOISE_KEY_BYTES];
        if (p->host[0] == '\0' || memchr(p->host, '\0', sizeof p->host) == NULL || p->port == 0) {
            snprintf(why, 160, "peer %u of [p2p] %s has no host or port; write id@host:port",
                     i + 1u, name);
            return false;
        }
        d->is_hint = p->hint;
        d->validator = p->validator;
        memcpy(d->host, p->host, sizeof d->host);
        d->port = p->port;
        d->expects = d->has_key = memcmp(p->transport, anybody, sizeof anybody) != 0;
        memcpy(d->expected, p->transport, sizeof d->expected);
        memcpy(d->key, p->transport, sizeof d->key);
    }
    return true;
}

enum td_error p2p_dial_init(struct p2p_net *net, const struct p2p_net_options *options,
                            char why[160])
{
    net->learnt = calloc(P2P_LEARNT_MAX, sizeof *net->learnt);
    net->fixed = calloc(options->peer_count + 1u, sizeof *net->fixed);
    net->seeds = calloc(options->seed_count + 1u, sizeof *net->seeds);
    if (net->learnt == NULL || net->fixed == NULL || net->seeds == NULL) {
        snprintf(why, 160, "no memory for the list of peers");
        return TD_E_NOMEM;
    }
    net->fixed_count = options->peer_count;
    net->seed_count = options->seed_count;
    for (uint32_t i = 0; i < net->fixed_count; i++)
        net->fixed[i].is_static = true;
    for (uint32_t i = 0; i < net->seed_count; i++)
        net->seeds[i].is_seed = true;
    return dials_init(net->fixed, options->peers, net->fixed_count, "peers", why) &&
                   dials_init(net->seeds, options->seeds, net->seed_count, "seeds", why)
               ? TD_OK
               : TD_E_RANGE;
}

/* ---- backoff */

static void back_off(struct p2p_net *net, struct p2p_dial *d, uint64_t now_ns)
{
    uint64_t delay_ns = net->timing.backoff_min_ns;
    for (uint32_t i = 1; i < d->failures && delay_ns < net->timing.backoff_max_ns; i++)
        delay_ns *= 2u;
    if (delay_ns > net->timing.backoff_max_ns)
        delay_ns = net->timing.backoff_max_ns;
    /* 3/4 to 5/4: nodes that lost each other together do not come back together. */
    d->next_ns = now_ns + delay_ns / 4u * 3u + delay_ns * randombytes_uniform(1024) / 2048u;
}

void p2p_dial_ended(struct p2p_conn *c, uint64_t now_ns)
{
    struct p2p_net *net = c->net;
    struct p2p_dial *d = c->dial;
    net->dials_due_ns = 0;
    if (d == NULL)
        return;
    d->conn = NULL;
    c->dial = NULL;
    if (c->state == P2P_UP && now_ns - c->info.since_ns >= net->timing.steady_ns)
        d->failures = 0;
    else if (!c->quiet && d->failures < 32u)
        d->failures++;
    /* One alone may only show that the peer was stopped just then. */
    d->failed_shakes = c->state == P2P_SHAKE ? d->failed_shakes + !c->quiet : 0;
    d->attempts += c->state < P2P_UP ? 1u : 0u;
    if (c->state == P2P_UP) {
        d->warned = false;
        d->answered = true;
    }
    back_off(net, d, now_ns);
    if (d->is_seed && !d->warned && c->state < P2P_UP && d->failures >= 5u) {
        d->warned = true;
        p2p_warn(net, P2P_T_SEED, "a seed gives no connection; still trying",
                 "check its id and address in [p2p] seeds, and that it is of this chain", d->host,
                 d->port,
                 c->state == P2P_LOOKUP    ? "its name is not found"
                 : c->state == P2P_CONNECT ? "no connection"
                                           : "handshake");
    }
    if (!d->is_static || d->warned)
        return;
    if (d->failed_shakes >= 3u) {
        d->warned = true;
        p2p_warn(net, P2P_T_HANDSHAKE, "a static peer does not complete the handshake",
                 "both nodes need the same genesis file, era and protocol version", d->host,
                 d->port, "handshake");
    } else if (c->state < P2P_SHAKE && d->failures >= 10u) { /* for about a minute */
        d->warned = true;
        p2p_warn(net, P2P_T_UNREACHABLE, "a static peer cannot be reached; still trying",
                 "check that it runs, its address in p2p.peers or genesis.json, and the firewall",
                 d->host, d->port,
                 c->state == P2P_LOOKUP ? "its name is not found" : "no connection");
    }
}

/* ---- connecting */

static void connect_to(struct p2p_conn *c, const struct p2p_address *address)
{
    const struct sockaddr *to = (const struct sockaddr *)&address->storage;
    int fd = socket(to->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        p2p_conn_doom(c, "no socket: too many open files");
        return;
    }
    p2p_ip_of(&c->ip, to);
    if (!p2p_conn_attach(c, fd, P2P_CONNECT)) {
        p2p_conn_doom(c, "no event");
        return;
    }
    if (connect(fd, to, address->len) != 0 && errno != EINPROGRESS)
        p2p_conn_doom(c, "could not connect");
}

/* A peer behind several relays may dial from any of their addresses, so each has its places. */
static void keep_addresses(void *ctx, const struct p2p_address *all, uint32_t count)
{
    const struct p2p_conn *c = ctx;
    c->dial->ip_count = count;
    for (uint32_t i = 0; i < count; i++)
        p2p_ip_of(&c->dial->ips[i], (const struct sockaddr *)&all[i].storage);
}

static void on_name(void *ctx, const struct p2p_address *found)
{
    struct p2p_conn *c = ctx;
    c->lookup = NULL;
    c->deadline_ns = p2p_now(c->net) + (uint64_t)c->net->options.handshake_ns;
    if (found == NULL)
        p2p_conn_doom(c, "name not found");
    else
        connect_to(c, found);
}

void p2p_dial_forget_lookup(struct p2p_conn *c)
{
    p2p_lookup_cancel(c->lookup);
    c->lookup = NULL;
}

static void look_up(struct p2p_conn *c, const struct p2p_dial *d)
{
    c->lookup = p2p_lookup_new(&(struct p2p_lookup_options){.base = c->net->options.base,
                                                            .resolver = c->net->options.resolver,
                                                            .host = d->host,
                                                            .port = d->port,
                                                            .attempt = d->attempts,
                                                            .ctx = c,
                                                            .done = on_name,
                                                            .resolved = keep_addresses});
    if (c->lookup == NULL)
        p2p_conn_doom(c, "names cannot be looked up");
}

static void dial(struct p2p_net *net, struct p2p_dial *d, uint64_t now_ns)
{
    struct p2p_conn *c = p2p_conn_new(net, d);
    net->dials_due_ns = 0; /* others may have had to wait for this one */
    if (c == NULL) {
        back_off(net, d, now_ns);
        return;
    }
    net->stats.dialled++;
    memcpy(c->info.host, d->host, sizeof c->info.host);
    c->info.port = d->port;
    struct p2p_address address;
    if (p2p_address_parse(&address, d->host, d->port)) {
        keep_addresses(c, &address, 1);
        connect_to(c, &address);
    } else {
        look_up(c, d);
    }
}

/* If it is only too early, the tick at the right time is asked for. */
static bool due(struct p2p_net *net, const struct p2p_dial *d, uint64_t now_ns)
{
    if (now_ns < d->next_ns && d->next_ns < net->dials_due_ns)
        net->dials_due_ns = d->next_ns;
    if (d->conn != NULL || d->self || now_ns < d->next_ns)
        return false;
    return !d->has_key ||
           (p2p_net_find(net, d->key) == NULL && !p2p_marks_banned(net->marks, d->key, now_ns));
}

/* Older ones do not count, or a few mute peers would keep all others from being dialled. */
static bool is_young_handshake(const struct p2p_conn *c, uint64_t now_ns)
{
    const uint64_t left_ns = (uint64_t)c->net->options.handshake_ns / 5u * 4u;
    return (c->state == P2P_SHAKE || c->state == P2P_HELLO) && now_ns + left_ns < c->deadline_ns;
}

/* Static peers or seeds; of those with a name, P2P_LOOKUPS_MAX at a time. */
static void dial_configured(struct p2p_net *net, struct p2p_dial *list, uint32_t count,
                            uint64_t now_ns)
{
    uint32_t lookups = 0, shakes = 0, dials = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct p2p_conn *c = list[i].conn;
        lookups += c != NULL && c->lookup != NULL;
        shakes += c != NULL && is_young_handshake(c, now_ns);
    }
    const uint32_t from = randombytes_uniform(count);
    for (uint32_t i = 0; i < count && dials < P2P_TICK_DIALS_MAX && shakes < P2P_SHAKES_MAX; i++) {
        struct p2p_dial *d = &list[(from + i) % count];
        struct p2p_address address;
        if (!due(net, d, now_ns) ||
            (d->is_seed && d->answered && net->peer_count >= P2P_SEED_PEERS))
            continue;
        if (p2p_address_parse(&address, d->host, d->port) || lookups++ < P2P_LOOKUPS_MAX) {
            dial(net, d, now_ns);
            dials++;
        }
    }
}

/* Whether a static entry sees to this validator.  The operator's choice of an address stands; a
 * hint gives way to the validator's own word once it fails. */
static bool dialled_statically(const struct p2p_net *net, const struct p2p_record *r)
{
    for (uint32_t i = 0; i < net->fixed_count; i++) {
        const struct p2p_dial *d = &net->fixed[i];
        if (!d->has_key || memcmp(d->key, r->transport, sizeof d->key) != 0)
            continue;
        if (!d->is_hint || d->failures < P2P_HINT_FAILURES ||
            (d->port == r->port && strcmp(d->host, r->host) == 0))
            return true;
    }
    return false;
}

bool p2p_is_member(const struct p2p_net *net, const struct td_addr *validator)
{
    return net->options.is_member == NULL || net->options.is_member(net->events.ctx, validator);
}

bool p2p_is_fellow(const struct p2p_net *net, const struct td_addr *validator)
{
    return p2p_is_member(net, &net->options.self.validator) && p2p_is_member(net, validator);
}

static bool is_lost(const struct p2p_net *net, const struct p2p_learnt *l)
{
    const uint64_t now_s = p2p_wall_s(net), unseen_s = now_s > l->seen_s ? now_s - l->seen_s : 0;
    if (l->dialable ? l->dial.failures < P2P_LEARNT_FAILURES_MAX : unseen_s < P2P_LEARNT_TRY_S)
        return false;
    return !l->proven || unseen_s > P2P_LEARNT_KEEP_S || !p2p_is_member(net, &l->record.validator);
}

/* Such an entry stays: its thread counts against P2P_LEARNT_DIALS_MAX only while it does. */
static bool is_resolving(const struct p2p_learnt *l)
{
    return l->dial.conn != NULL && l->dial.conn->lookup != NULL;
}

static void forget(struct p2p_net *net, struct p2p_learnt *l)
{
    net->book_dirty = net->book_dirty || l->proven;
    if (l->dial.conn != NULL) { /* which goes on without it */
        l->dial.conn->dial = NULL;
        if (l->dial.conn->state < P2P_UP)
            p2p_conn_doom(l->dial.conn, "its address is forgotten");
    }
    *l = (struct p2p_learnt){.used = false};
}

/* Returns how many learnt addresses are being connected to. */
static uint32_t age_learnt(struct p2p_net *net)
{
    uint32_t busy = 0;
    for (struct p2p_learnt *l = net->learnt; l < net->learnt + P2P_LEARNT_MAX; l++) {
        if (l->used && l->proven && p2p_net_find(net, l->record.transport) != NULL)
            l->seen_s = p2p_wall_s(net);
        else if (l->used && l->dial.conn == NULL && is_lost(net, l))
            forget(net, l);
        busy += l->used && l->dial.conn != NULL && l->dial.conn->state < P2P_UP;
    }
    return busy;
}

/* Members or the others, while fewer than `most` are `busy`; returns that count. */
static uint32_t dial_learnt(struct p2p_net *net, bool members, uint32_t busy, uint32_t most,
                            uint64_t now_ns)
{
    const uint32_t from = randombytes_uniform(P2P_LEARNT_MAX);
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++) {
        struct p2p_learnt *l = &net->learnt[(from + i) % P2P_LEARNT_MAX];
        if (busy >= most)
            break;
        if (net->peer_count + busy >= net->options.max_peers &&
            !(l->used && p2p_is_fellow(net, &l->record.validator)))
            continue;
        if (!l->used || !l->dialable || p2p_is_member(net, &l->record.validator) != members ||
            !due(net, &l->dial, now_ns) || dialled_statically(net, &l->record))
            continue;
        dial(net, &l->dial, now_ns);
        busy++;
    }
    return busy;
}

void p2p_dial_tick(struct p2p_net *net, uint64_t now_ns)
{
    net->dials_due_ns = now_ns + P2P_REST_NS;
    dial_configured(net, net->fixed, net->fixed_count, now_ns);
    dial_configured(net, net->seeds, net->seed_count, now_ns);
    const uint32_t busy = dial_learnt(net, true, age_learnt(net), P2P_LEARNT_DIALS_MAX, now_ns);
    (void)dial_learnt(net, false, busy, P2P_LEARNT_DIALS_MAX / 2u, now_ns);
}

/* ---- learning */

static struct p2p_learnt *learnt_of(const struct p2p_net *net, const struct td_addr *validator)
{
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++)
        if (net->learnt[i].used && td_addr_eq(&net->learnt[i].record.validator, validator))
            return &net->learnt[i];
    return NULL;
}

/* Sequences are Unix times in milliseconds.  One made by a clock that was far ahead must not shut
 * its validator out for as long as the address book keeps it. */
static bool is_from_the_future(const struct p2p_net *net, const struct p2p_record *record)
{
    return record->sequence / 1000u > p2p_wall_s(net) + P2P_SEQUENCE_AHEAD_S;
}

bool p2p_learn_is_newer(const struct p2p_net *net, const struct p2p_record *a,
                        const struct p2p_record *b)
{
    if (is_from_the_future(net, a) != is_from_the_future(net, b))
        return is_from_the_future(net, b);
    return a->sequence > b->sequence;
}

bool p2p_learn_wants(const struct p2p_net *net, const struct p2p_record *record)
{
    if (td_addr_is_zero(&record->validator) ||
        memcmp(record->transport, net->self_key, P2P_NOISE_KEY_BYTES) == 0)
        return false;
    const struct p2p_learnt *l = learnt_of(net, &record->validator);
    return l == NULL || p2p_learn_is_newer(net, record, &l->record);
}

bool p2p_learn_superseded(const struct p2p_net *net, const struct p2p_record *record)
{
    const struct p2p_learnt *l =
        td_addr_is_zero(&record->validator) ? NULL : learnt_of(net, &record->validator);
    return l != NULL && l->record.sequence > record->sequence &&
           !is_from_the_future(net, &l->record) &&
           memcmp(l->record.transport, record->transport, P2P_NOISE_KEY_BYTES) != 0;
}

/* What an entry is worth: hearsay that leads nowhere, hearsay, what was met; members above all. */
enum { WORTH_NOTHING, WORTH_HEARD, WORTH_MET, WORTH_MEMBER };

static uint32_t worth(const struct p2p_net *net, const struct p2p_learnt *l)
{
    const bool promising = l->dialable && l->dial.failures == 0;
    return (p2p_is_member(net, &l->record.validator) ? WORTH_MEMBER : 0u) + (l->proven ? WORTH_MET
                                                                             : promising
                                                                                 ? WORTH_HEARD
                                                                                 : WORTH_NOTHING);
}

/* A free place, or that of the entry worth least if the new one is worth more.  Among equals, what
 * was met just now replaces what is not connected. */
static struct p2p_learnt *place(struct p2p_net *net, const struct p2p_learnt *wanted)
{
    struct p2p_learnt *least = NULL;
    uint32_t least_worth = worth(net, wanted);
    const uint32_t from = randombytes_uniform(P2P_LEARNT_MAX);
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++) {
        struct p2p_learnt *l = &net->learnt[(from + i) % P2P_LEARNT_MAX];
        if (!l->used)
            return l;
        if (is_resolving(l))
            continue;
        const uint32_t w = worth(net, l);
        if (w < least_worth || (least == NULL && w == least_worth && wanted->proven &&
                                p2p_net_find(net, l->record.transport) == NULL)) {
            least = l;
            least_worth = w;
        }
    }
    if (least != NULL)
        forget(net, least);
    return least;
}

/* A transport id is of one validator: of the one that it said Hello as.  Anybody can name it in a
 * record, so hearsay takes it from nobody. */
static bool claim_transport(struct p2p_net *net, const struct p2p_record *record, bool proven)
{
    for (struct p2p_learnt *l = net->learnt; l < net->learnt + P2P_LEARNT_MAX; l++) {
        if (!l->used || td_addr_eq(&l->record.validator, &record->validator) ||
            memcmp(l->record.transport, record->transport, P2P_NOISE_KEY_BYTES) != 0)
            continue;
        if (proven && !is_resolving(l))
            forget(net, l);
        else if (!proven && l->proven)
            return false;
    }
    return true;
}

bool p2p_record_dialable(const struct p2p_record *record, bool local)
{
    const enum p2p_scope scope = p2p_host_scope(record->host);
    return scope == P2P_SCOPE_ANY || (scope == P2P_SCOPE_LOOPBACK && local);
}

static void met(struct p2p_net *net, struct p2p_learnt *l)
{
    l->proven = true;
    l->seen_s = p2p_wall_s(net);
    net->book_dirty = true;
}

struct p2p_learnt *p2p_learn(struct p2p_net *net, const struct p2p_record *record, bool proven,
                             bool local)
{
    struct p2p_learnt *l =
        td_addr_is_zero(&record->validator) ? NULL : learnt_of(net, &record->validator);
    const bool same_node =
        l != NULL && memcmp(record->transport, l->record.transport, P2P_NOISE_KEY_BYTES) == 0;
    net->dials_due_ns = 0;
    if (same_node && proven) {
        met(net, l);
        if (l->dial.failures >= P2P_LEARNT_FAILURES_MAX) /* it is back: pass it on again */
            l->dial.failures = 0;
    }
    if (td_addr_is_zero(&record->validator) || !claim_transport(net, record, proven))
        return NULL;
    if (!p2p_learn_wants(net, record))
        return same_node && record->sequence == l->record.sequence ? l : NULL;
    const bool dialable = p2p_record_dialable(record, local);
    if (l == NULL) {
        const struct p2p_learnt wanted = {.used = true,
                                          .proven = proven,
                                          .dialable = dialable,
                                          .seen_s = p2p_wall_s(net),
                                          .record = *record};
        l = place(net, &wanted);
        if (l == NULL)
            return NULL;
        *l = wanted;
    }
    net->book_dirty = net->book_dirty || l->proven;
    l->record = *record;
    l->proven = l->proven && same_node;
    if (proven)
        met(net, l);
    l->dialable = dialable;
    l->dial.expects = l->dial.has_key = true;
    memcpy(l->dial.expected, record->transport, P2P_NOISE_KEY_BYTES);
    memcpy(l->dial.key, record->transport, P2P_NOISE_KEY_BYTES);
    memcpy(l->dial.host, record->host, sizeof l->dial.host);
    l->dial.port = record->port;
    l->dial.failures = 0;
    l->dial.next_ns = 0;
    return l;
}
