#include "l1/deploy/hub.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "l1/calls/events.h"
#include "l1/deploy/factory.h"

enum td_error node_l1_check_entry(const struct node_l1_at *at, const struct node_l1_program *entry,
                                  const struct node_l1_keys *own, enum node_l1_verifier *out)
{
    struct td_hash key_hash;
    *out = entry->disabled ? NODE_L1_VERIFIER_DISABLED : NODE_L1_VERIFIER_MISSING;
    if (entry->disabled || td_addr_is_zero(&entry->verifier))
        return TD_OK;
    enum td_error err = node_l1_view(at, &entry->verifier, abi_verifier_program_hash(&key_hash));
    const bool same = err == TD_OK && td_hash_eq(&key_hash, &own->key_hash) &&
                      memcmp(&entry->whitelist, &own->whitelist, sizeof own->whitelist) == 0 &&
                      memcmp(&entry->exec_key, &own->program, sizeof own->program) == 0;
    *out = same ? NODE_L1_VERIFIER_USABLE : NODE_L1_VERIFIER_FOREIGN;
    return err == TD_E_NOTFOUND ? TD_OK : err; /* a contract of another kind is foreign */
}

/* ---- chains */

/* TD_E_BUSY: L1 ended before the search did, so an endpoint withholds events. */
static enum td_error search_back(const struct node_l1_at *at, const struct td_addr *contract,
                                 struct node_l1_search *s)
{
    const enum td_error err = node_l1_search_back(at, contract, s);
    return err == TD_OK && !s->done ? TD_E_BUSY : err;
}

struct commit_search {
    struct node_l1_search search;
    struct td_hash batch_hash;
    uint64_t version;
};

static enum td_error on_commit(struct node_l1_search *s, const struct l1_log *log)
{
    struct commit_search *c = (struct commit_search *)s;
    struct abi_chain_committed_event e;
    if (abi_chain_committed_event(&e, log) && td_hash_eq(&e.hash, &c->batch_hash)) {
        c->version = e.batch.version;
        s->done = true;
    }
    return TD_OK;
}

enum td_error node_l1_read_final_version(const struct node_l1_at *at, const struct td_addr *chain,
                                         uint64_t *out)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_COMMITTED_EVENT, NULL};
    struct commit_search c = {.search = {.on_event = on_commit, .events = EVENTS}};
    struct abi_status status;
    *out = 0;
    enum td_error err = node_l1_read_status(at, chain, &status);
    if (err != TD_OK || status.finalized == 0)
        return err;
    const uint64_t last = status.finalized - 1u;
    err = node_l1_view(at, chain, abi_chain_batch_hash(last, &c.batch_hash));
    if (err == TD_OK)
        err = search_back(at, chain, &c.search);
    *out = c.version;
    return err;
}

struct enrollments {
    struct node_l1_search search;
    enum td_error (*on_event)(void *ctx, const struct td_addr *chain);
    void *ctx;
    uint64_t first_block;
};

static enum td_error on_enrollment(struct node_l1_search *s, const struct l1_log *log)
{
    struct enrollments *e = (struct enrollments *)s;
    struct abi_message_hub_ownership_transferred_event owned;
    struct abi_message_hub_enrolled_event enrolled;
    /* A contract gets its first owner when it is created: nothing is older. */
    if (abi_message_hub_ownership_transferred_event(&owned, log) &&
        td_addr_is_zero(&owned.previous_owner)) {
        e->first_block = log->block;
        s->done = true;
    }
    return abi_message_hub_enrolled_event(&enrolled, log) ? e->on_event(e->ctx, &enrolled.chain)
                                                          : TD_OK;
}

enum td_error node_l1_each_chain(const struct node_l1_at *at, const struct td_addr *message_hub,
                                 enum td_error (*on_event)(void *ctx, const struct td_addr *chain),
                                 void *ctx, uint64_t *first_block)
{
    static const struct l1_abi_entry *const EVENTS[] = {
        &ABI_MESSAGE_HUB_ENROLLED_EVENT, &ABI_MESSAGE_HUB_OWNERSHIP_TRANSFERRED_EVENT, NULL};
    struct enrollments e = {
        .search = {.on_event = on_enrollment, .events = EVENTS}, .on_event = on_event, .ctx = ctx};
    const enum td_error err = search_back(at, message_hub, &e.search);
    *first_block = e.first_block;
    return err;
}

struct chain_search {
    const struct node_l1_at *latest, *final;
    struct td_addr hub, behind;
    uint64_t version;
};

/* TD_E_EXISTS: it is behind, which ends the search. */
static enum td_error check_chain(struct chain_search *c, const struct td_addr *chain)
{
    uint64_t version;
    if (c->final == NULL) {
        struct td_addr council;
        const enum td_error read = node_l1_read_council(c->latest, chain, &council);
        if (read != TD_OK || !td_addr_is_zero(&council))
            return read;
        c->behind = *chain;
        return TD_E_EXISTS;
    }
    enum td_error err = node_l1_read_final_version(c->final, chain, &version);
    if (err != TD_OK && err != TD_E_NOTFOUND) /* not found: too new for a final block */
        return err;
    if (version >= c->version)
        return TD_OK;
    c->behind = *chain;
    return TD_E_EXISTS;
}

static enum td_error check_enrolled(void *search, const struct td_addr *chain)
{
    struct chain_search *c = search;
    struct td_addr hub;
    bool by_factory;
    enum td_error err = node_l1_factory_created(c->latest, chain, &by_factory);
    /* A factory's chain begins at version 2; and anybody can create one that never finalizes. */
    if (err != TD_OK || by_factory)
        return err;
    err = node_l1_view(c->latest, chain, abi_chain_verifier_hub(&hub));
    if (err == TD_OK && td_addr_eq(&hub, &c->hub))
        return check_chain(c, chain);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_l1_find_chain_behind(const struct node_l1_at *latest,
                                        const struct node_l1_at *final, const struct td_addr *chain,
                                        uint64_t version, struct td_addr *out)
{
    struct chain_search c = {.latest = latest, .final = final, .version = version};
    struct td_addr messages;
    uint64_t first_block;
    enum td_error err = check_chain(&c, chain); /* it may spare the long way back */
    if (err == TD_OK)
        err = node_l1_view(latest, chain, abi_chain_verifier_hub(&c.hub));
    if (err == TD_OK)
        err = node_l1_view(latest, chain, abi_chain_message_hub(&messages));
    if (err == TD_OK)
        err = node_l1_each_chain(latest, &messages, check_enrolled, &c, &first_block);
    *out = c.behind;
    return td_addr_is_zero(out) ? err : TD_OK;
}

/* ---- the timelock */

static struct abi_uint32_x9 digest_to_abi(const struct td_p2_digest *d)
{
    struct abi_uint32_x9 out;
    for (unsigned i = 0; i < TD_P2_DIGEST; i++)
        out.items[i] = d->e[i].v;
    return out;
}

void node_l1_operation_add(struct node_l1_operation *out, const struct td_addr *hub,
                           uint64_t version, const struct td_addr *verifier,
                           const struct td_p2_digest *whitelist, const struct td_p2_digest *program)
{
    struct td_writer w;
    td_writer_init(&w, out->data, sizeof out->data);
    abi_verifier_hub_add(&w, version, *verifier, digest_to_abi(whitelist), digest_to_abi(program));
    TD_ASSERT(w.err == TD_OK);
    out->target = *hub;
    out->len = w.len;
}

void node_l1_operation_disable(struct node_l1_operation *out, const struct td_addr *hub,
                               uint64_t version)
{
    struct td_writer w;
    td_writer_init(&w, out->data, sizeof out->data);
    abi_verifier_hub_disable(&w, version);
    out->target = *hub;
    out->len = w.len;
}

void node_l1_operation_set_version(struct node_l1_operation *out, const struct td_addr *council,
                                   uint64_t version, uint64_t entry)
{
    struct td_writer w;
    td_writer_init(&w, out->data, sizeof out->data);
    abi_council_set_version(&w, version, entry);
    out->target = *council;
    out->len = w.len;
}

void node_l1_operation_set_capacity(struct node_l1_operation *out, const struct node_genesis *g,
                                    uint64_t capacity)
{
    struct td_writer w;
    td_writer_init(&w, out->data, sizeof out->data);
    abi_chain_set_capacity(&w, capacity, node_l1_limits(g));
    out->target = g->contract;
    out->len = w.len;
}

struct td_hash node_l1_operation_id(const struct td_writer *w)
{
    struct td_hash id;
    TD_ASSERT(w->len >= L1_ABI_SELECTOR);
    td_keccak256(&id, w->ptr + L1_ABI_SELECTOR, w->len - L1_ABI_SELECTOR);
    return id;
}

enum td_error node_l1_read_due(const struct node_l1_at *at, const struct td_addr *scheduler,
                               const struct node_l1_operation *op, uint64_t *out)
{
    uint8_t room[NODE_L1_TIMELOCK_CALL_BYTES];
    struct td_writer w;
    td_writer_init(&w, room, sizeof room);
    node_l1_put_execute(&w, op);
    const struct td_hash id = node_l1_operation_id(&w);
    return node_l1_read_timestamp(at, scheduler, &id, out);
}

enum td_error node_l1_read_may_schedule(const struct node_l1_at *at,
                                        const struct td_addr *scheduler,
                                        const struct td_addr *account, bool *out)
{
    *out = false;
    return node_l1_view(at, scheduler,
                        abi_timelock_has_role(node_l1_role("PROPOSER_ROLE"), *account, out));
}

void node_l1_put_schedule(struct td_writer *w, const struct node_l1_operation *op, uint64_t delay_s)
{
    static const struct td_hash NONE;
    abi_timelock_schedule(w, op->target, td_wei_of_u64(0), td_bytes_of(op->data, op->len), NONE,
                          NONE, td_wei_of_u64(delay_s));
}

void node_l1_put_execute(struct td_writer *w, const struct node_l1_operation *op)
{
    static const struct td_hash NONE;
    abi_timelock_execute(w, op->target, td_wei_of_u64(0), td_bytes_of(op->data, op->len), NONE,
                         NONE);
}
