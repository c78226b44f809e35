#include "l1/deploy/hub.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "l1/calls/events.h"
#include "l1/deploy/factory.h"

#define WORD L1_ABI_WORD
#define BATCH_VERSION_WORD 1u

static void hash_text(struct td_hash *out, const char *text)
{
    td_keccak256(out, text, strlen(text));
}

enum td_error node_l1_judge_entry(const struct node_l1_at *at, const struct node_l1_program *entry,
                                  const struct node_l1_keys *own, enum node_l1_verifier *out)
{
    struct td_hash key_hash;
    *out = entry->disabled ? NODE_L1_VERIFIER_DISABLED : NODE_L1_VERIFIER_MISSING;
    if (entry->disabled || td_addr_is_zero(&entry->verifier))
        return TD_OK;
    enum td_error err = node_l1_read(at, &entry->verifier, "programHash()", NULL, key_hash.b, 1);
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
    struct td_hash event, batch_hash;
    uint64_t version;
};

static enum td_error see_commit(struct node_l1_search *s, const struct l1_log *log)
{
    struct commit_search *c = (struct commit_search *)s;
    if (log->topic_count == 3 && td_hash_eq(&log->topics[0], &c->event) &&
        td_hash_eq(&log->topics[2], &c->batch_hash))
        s->done = l1_abi_read(&c->version, log->data, BATCH_VERSION_WORD);
    return TD_OK;
}

enum td_error node_l1_read_final_version(const struct node_l1_at *at, const struct td_addr *chain,
                                         uint64_t *out)
{
    static const char *const EVENTS[] = {"Committed(uint64,bytes32," NODE_L1_BATCH_TYPE ")", NULL};
    struct commit_search c = {.search = {.see = see_commit, .events = EVENTS}};
    struct node_l1_status status;
    *out = 0;
    enum td_error err = node_l1_read_status(at, chain, &status);
    if (err != TD_OK || status.finalized == 0)
        return err;
    const uint64_t last = status.finalized - 1u;
    hash_text(&c.event, EVENTS[0]);
    err = node_l1_read(at, chain, "batchHash(uint64)", &last, c.batch_hash.b, 1);
    if (err == TD_OK)
        err = search_back(at, chain, &c.search);
    *out = c.version;
    return err;
}

struct chain_search {
    struct node_l1_search search;
    const struct node_l1_at *latest, *final;
    struct td_hash enrolled, owned; /* events */
    struct td_addr hub, behind;
    uint64_t version;
};

static enum td_error check_chain(struct chain_search *c, const struct td_addr *chain)
{
    uint64_t version;
    enum td_error err = node_l1_read_final_version(c->final, chain, &version);
    if (err != TD_OK && err != TD_E_NOTFOUND) /* not found: too new for a final block */
        return err;
    if (version < c->version) {
        c->behind = *chain;
        c->search.done = true;
    }
    return TD_OK;
}

static enum td_error see_enrollment(struct node_l1_search *s, const struct l1_log *log)
{
    struct chain_search *c = (struct chain_search *)s;
    struct td_addr chain, hub;
    /* A contract gets its first owner when it is created: nothing is older. */
    if (log->topic_count == 3 && td_hash_eq(&log->topics[0], &c->owned) &&
        td_hash_is_zero(&log->topics[1]))
        s->done = true;
    if (log->topic_count != 2 || !td_hash_eq(&log->topics[0], &c->enrolled) ||
        log->data.len != WORD)
        return TD_OK;
    memcpy(chain.b, log->data.ptr + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    bool by_factory;
    enum td_error err = node_l1_factory_created(c->latest, &chain, &by_factory);
    /* A factory's chain begins at version 2; and anybody can create one that never finalizes. */
    if (err != TD_OK || by_factory)
        return err;
    err = node_l1_read_address(c->latest, &chain, "verifierHub()", &hub);
    if (err == TD_OK && td_addr_eq(&hub, &c->hub))
        return check_chain(c, &chain);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_l1_find_chain_behind(const struct node_l1_at *latest,
                                        const struct node_l1_at *final, const struct td_addr *chain,
                                        uint64_t version, struct td_addr *out)
{
    static const char *const EVENTS[] = {"Enrolled(uint64,address)",
                                         "OwnershipTransferred(address,address)", NULL};
    struct chain_search c = {.search = {.see = see_enrollment, .events = EVENTS},
                             .latest = latest,
                             .final = final,
                             .version = version};
    struct td_addr messages;
    hash_text(&c.enrolled, EVENTS[0]);
    hash_text(&c.owned, EVENTS[1]);
    enum td_error err = check_chain(&c, chain); /* it may spare the long way back */
    if (err == TD_OK)
        err = node_l1_read_address(latest, chain, "verifierHub()", &c.hub);
    if (err == TD_OK)
        err = node_l1_read_address(latest, chain, "messageHub()", &messages);
    if (err == TD_OK)
        err = search_back(latest, &messages, &c.search);
    *out = c.behind;
    return err;
}

/* ---- the timelock */

static void put_digest(struct td_writer *w, const struct td_p2_digest *d)
{
    for (unsigned i = 0; i < TD_P2_DIGEST; i++)
        l1_abi_number(w, d->e[i].v);
}

void node_l1_operation_add(struct node_l1_operation *out, const struct td_addr *hub,
                           uint64_t version, const struct td_addr *verifier,
                           const struct td_p2_digest *whitelist, const struct td_p2_digest *program)
{
    struct td_writer w;
    td_writer_init(&w, out->data, sizeof out->data);
    l1_abi_function(&w, "add(uint64,address,uint32[9],uint32[9])");
    l1_abi_number(&w, version);
    l1_abi_address(&w, verifier);
    put_digest(&w, whitelist);
    put_digest(&w, program);
    TD_ASSERT(w.err == TD_OK);
    out->target = *hub;
    out->len = w.len;
}

void node_l1_operation_disable(struct node_l1_operation *out, const struct td_addr *hub,
                               uint64_t version)
{
    struct td_writer w;
    td_writer_init(&w, out->data, sizeof out->data);
    l1_abi_function(&w, "disable(uint64)");
    l1_abi_number(&w, version);
    out->target = *hub;
    out->len = w.len;
}

void node_l1_operation_set_version(struct node_l1_operation *out, const struct td_addr *council,
                                   uint64_t version, uint64_t entry)
{
    struct td_writer w;
    td_writer_init(&w, out->data, sizeof out->data);
    l1_abi_function(&w, "setVersion(uint64,uint64)");
    l1_abi_number(&w, version);
    l1_abi_number(&w, entry);
    out->target = *council;
    out->len = w.len;
}

/* Target, value, data, predecessor, salt; then the delay, unless it is NULL. */
static void put_arguments(struct td_writer *w, const struct node_l1_operation *op,
                          const uint64_t *delay_s)
{
    l1_abi_address(w, &op->target);
    l1_abi_number(w, 0);
    l1_abi_number(w, (delay_s != NULL ? 6u : 5u) * (uint64_t)WORD);
    l1_abi_number(w, 0);
    l1_abi_number(w, 0);
    if (delay_s != NULL)
        l1_abi_number(w, *delay_s);
    l1_abi_bytes(w, td_bytes_of(op->data, op->len));
}

static enum td_error ask_number(const struct node_l1_at *at, const struct td_addr *to,
                                const struct td_writer *call, uint64_t *out)
{
    uint8_t word[WORD];
    TD_ASSERT(call->err == TD_OK);
    enum td_error err = node_l1_ask(at, to, td_bytes_of(call->ptr, call->len), word, 1);
    return err == TD_OK && !l1_abi_read(out, td_bytes_of(word, WORD), 0) ? TD_E_NOTFOUND : err;
}

enum td_error node_l1_read_due(const struct node_l1_at *at, const struct td_addr *timelock,
                               const struct node_l1_operation *op, uint64_t *out)
{
    uint8_t room[NODE_L1_TIMELOCK_CALL_BYTES];
    struct td_writer w;
    struct td_hash id;
    td_writer_init(&w, room, sizeof room);
    put_arguments(&w, op, NULL);
    td_keccak256(&id, room, w.len);
    return node_l1_read_timestamp(at, timelock, &id, out);
}

enum td_error node_l1_read_timestamp(const struct node_l1_at *at, const struct td_addr *timelock,
                                     const struct td_hash *id, uint64_t *out)
{
    uint8_t room[4u + WORD];
    struct td_writer w;
    td_writer_init(&w, room, sizeof room);
    l1_abi_function(&w, "getTimestamp(bytes32)");
    l1_abi_hash(&w, id);
    return ask_number(at, timelock, &w, out);
}

enum td_error node_l1_read_may_schedule(const struct node_l1_at *at, const struct td_addr *timelock,
                                        const struct td_addr *account, bool *out)
{
    uint8_t room[4u + 2u * WORD];
    struct td_writer w;
    struct td_hash role;
    uint64_t has = 0;
    hash_text(&role, "PROPOSER_ROLE");
    td_writer_init(&w, room, sizeof room);
    l1_abi_function(&w, "hasRole(bytes32,address)");
    l1_abi_hash(&w, &role);
    l1_abi_address(&w, account);
    enum td_error err = ask_number(at, timelock, &w, &has);
    *out = has != 0;
    return err;
}

void node_l1_put_schedule(struct td_writer *w, const struct node_l1_operation *op, uint64_t delay_s)
{
    l1_abi_function(w, "schedule(address,uint256,bytes,bytes32,bytes32,uint256)");
    put_arguments(w, op, &delay_s);
}

void node_l1_put_execute(struct td_writer *w, const struct node_l1_operation *op)
{
    l1_abi_function(w, "execute(address,uint256,bytes,bytes32,bytes32)");
    put_arguments(w, op, NULL);
}
