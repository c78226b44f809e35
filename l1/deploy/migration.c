#include "l1/deploy/migration.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "l1/calls/events.h"

#define WORD ((size_t)L1_ABI_WORD)
#define SELECTOR_BYTES 4u
#define OLD_VERSION 1u
#define PROXY_ADMIN_NONCE 1u /* a proxy creates its admin */

/* ---- the calls */

static void begin_call(struct td_writer *w, struct node_l1_migration *m, const struct td_addr *to)
{
    TD_ASSERT(m->count < NODE_L1_MIGRATION_CALLS);
    m->calls[m->count].target = *to;
    td_writer_init(w, m->calls[m->count].data, sizeof m->calls[m->count].data);
}

static void end_call(const struct td_writer *w, struct node_l1_migration *m)
{
    TD_ASSERT(w->err == TD_OK);
    m->calls[m->count++].len = w->len;
}

static void add_members(struct node_l1_migration *m, const struct td_addr *to,
                        const struct node_l1_council *council)
{
    struct td_writer w;
    begin_call(&w, m, to);
    l1_abi_function(&w, "setMembers(address[])");
    l1_abi_number(&w, WORD);
    l1_abi_number(&w, council->count);
    for (uint32_t i = 0; i < council->count; i++)
        l1_abi_address(&w, &council->members[i]);
    end_call(&w, m);
}

static void add_factory(struct node_l1_migration *m, const struct node_l1_addresses *to)
{
    struct td_writer w;
    begin_call(&w, m, &to->message_hub);
    l1_abi_function(&w, "transferOwnership(address)");
    l1_abi_address(&w, &to->factory);
    end_call(&w, m);
}

static void add_switch(struct node_l1_migration *m, const struct node_l1_addresses *to,
                       const struct node_l1_plan_input *in)
{
    uint8_t migrate[SELECTOR_BYTES + 2u * WORD];
    struct td_writer w;
    struct td_addr admin;
    begin_call(&w, m, &to->bridge);
    node_l1_put_declare(&w, in->genesis, &to->rewards);
    end_call(&w, m);
    td_writer_init(&w, migrate, sizeof migrate);
    l1_abi_function(&w, "migrate(address,uint64)");
    l1_abi_address(&w, &to->registry);
    l1_abi_number(&w, in->choices.inbox_rate);
    node_l1_created(&admin, &to->chain, PROXY_ADMIN_NONCE);
    begin_call(&w, m, &admin);
    l1_abi_function(&w, "upgradeAndCall(address,address,bytes)");
    l1_abi_address(&w, &to->chain);
    l1_abi_address(&w, &to->chain_code);
    l1_abi_number(&w, 3u * WORD);
    l1_abi_bytes(&w, td_bytes_of(migrate, sizeof migrate));
    end_call(&w, m);
}

static bool is_ours(const struct node_l1_program *entry, const struct node_l1_addresses *to,
                    const struct node_l1_plan_input *in)
{
    return !entry->disabled && td_addr_eq(&entry->verifier, &to->verifier) &&
           memcmp(&entry->whitelist, &in->list, sizeof in->list) == 0 &&
           memcmp(&entry->exec_key, &in->blocks, sizeof in->blocks) == 0;
}

enum td_error node_l1_migration_init(struct node_l1_migration *out, const struct node_l1_at *at,
                                     const struct node_l1_addresses *to,
                                     const struct node_l1_plan_input *in)
{
    struct node_l1_program there;
    struct td_addr hub_owner;
    uint64_t entry = OLD_VERSION;
    enum td_error err;
    do
        err = node_l1_read_hub_entry(at, &to->verifier_hub, ++entry, &there);
    while (err == TD_OK && !td_addr_is_zero(&there.verifier) && !is_ours(&there, to, in));
    if (err == TD_OK)
        err = node_l1_read_address(at, &to->message_hub, "owner()", &hub_owner);
    if (err != TD_OK)
        return err;
    out->count = 0;
    if (td_addr_is_zero(&there.verifier))
        node_l1_operation_add(&out->calls[out->count++], &to->verifier_hub, entry, &to->verifier,
                              &in->list, &in->blocks);
    node_l1_operation_set_version(&out->calls[out->count++], &to->council, OLD_VERSION,
                                  OLD_VERSION);
    node_l1_operation_set_version(&out->calls[out->count++], &to->council, NODE_L1_PROVEN_VERSION,
                                  entry);
    if (in->choices.council.count > 0)
        add_members(out, &to->council, &in->choices.council);
    if (td_addr_eq(&hub_owner, &to->timelock)) /* else another chain's upgrade has done it */
        add_factory(out, to);
    add_switch(out, to, in);
    return TD_OK;
}

/* ---- the timelock */

/* Targets, values, payloads, predecessor, salt; then the delay, unless it is NULL. */
static void put_arguments(struct td_writer *w, const struct node_l1_migration *m,
                          const uint64_t *delay_s)
{
    const size_t head = (delay_s != NULL ? 6u : 5u) * WORD, array = (1u + m->count) * WORD;
    size_t offset = m->count * WORD;
    for (size_t i = 0; i < 3; i++)
        l1_abi_number(w, head + i * array);
    l1_abi_number(w, 0);
    l1_abi_number(w, 0);
    if (delay_s != NULL)
        l1_abi_number(w, *delay_s);
    l1_abi_number(w, m->count);
    for (uint32_t i = 0; i < m->count; i++)
        l1_abi_address(w, &m->calls[i].target);
    l1_abi_number(w, m->count);
    for (uint32_t i = 0; i < m->count; i++)
        l1_abi_number(w, 0);
    l1_abi_number(w, m->count);
    for (uint32_t i = 0; i < m->count; i++) {
        l1_abi_number(w, offset);
        offset += l1_abi_bytes_size(m->calls[i].len);
    }
    for (uint32_t i = 0; i < m->count; i++)
        l1_abi_bytes(w, td_bytes_of(m->calls[i].data, m->calls[i].len));
}

void node_l1_migration_put_schedule(struct td_writer *w, const struct node_l1_migration *m,
                                    uint64_t delay_s)
{
    l1_abi_function(w, "scheduleBatch(address[],uint256[],bytes[],bytes32,bytes32,uint256)");
    put_arguments(w, m, &delay_s);
}

void node_l1_migration_put_execute(struct td_writer *w, const struct node_l1_migration *m)
{
    l1_abi_function(w, "executeBatch(address[],uint256[],bytes[],bytes32,bytes32)");
    put_arguments(w, m, NULL);
}

enum td_error node_l1_migration_due(const struct node_l1_migration *m, const struct node_l1_at *at,
                                    const struct td_addr *timelock, uint64_t *out)
{
    uint8_t room[NODE_L1_MIGRATION_BYTES];
    struct td_writer w;
    struct td_hash id;
    td_writer_init(&w, room, sizeof room);
    put_arguments(&w, m, NULL);
    TD_ASSERT(w.err == TD_OK);
    td_keccak256(&id, room, w.len);
    return node_l1_read_timestamp(at, timelock, &id, out);
}

/* ---- one with other choices */

struct finding {
    struct node_l1_search search;
    const struct node_l1_at *at;
    const struct node_l1_addresses *to;
    struct node_l1_migration seen, *found; /* `seen`: the calls of one operation so far */
    uint64_t *due_s;
};

static bool installs(const struct node_l1_operation *call, const struct node_l1_addresses *to)
{
    uint8_t start[SELECTOR_BYTES + 2u * WORD];
    struct td_writer w;
    td_writer_init(&w, start, sizeof start);
    l1_abi_function(&w, "upgradeAndCall(address,address,bytes)");
    l1_abi_address(&w, &to->chain);
    l1_abi_address(&w, &to->chain_code);
    return call->len >= sizeof start && memcmp(call->data, start, sizeof start) == 0;
}

/* An operation's events follow one another, and its id vouches for what is read from them. */
static enum td_error see_call(struct node_l1_search *s, const struct l1_log *log)
{
    enum { TARGET, VALUE, OFFSET, PREDECESSOR, DELAY, LENGTH, DATA };
    struct finding *f = (struct finding *)s;
    uint64_t len, due_s = 0;
    if (!node_l1_is_event(log, NODE_L1_CALL_SCHEDULED, 3))
        return TD_OK;
    if (td_hash_is_zero(&log->topics[2]))
        f->seen.count = 0;
    if (f->seen.count == NODE_L1_MIGRATION_CALLS || !l1_abi_read(&len, log->data, LENGTH) ||
        len > NODE_L1_OPERATION_BYTES || len > log->data.len - DATA * WORD)
        return TD_OK;
    struct node_l1_operation *call = &f->seen.calls[f->seen.count++];
    memcpy(call->target.b, log->data.ptr + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    memcpy(call->data, log->data.ptr + DATA * WORD, len);
    call->len = len;
    if (!installs(call, f->to))
        return TD_OK;
    const enum td_error err = node_l1_migration_due(&f->seen, f->at, &f->to->timelock, &due_s);
    if (err == TD_OK && due_s > NODE_L1_EXECUTED) {
        *f->found = f->seen;
        *f->due_s = due_s;
        s->done = true;
    }
    return err;
}

enum td_error node_l1_migration_find(struct node_l1_migration *m, uint64_t *due_s,
                                     const struct node_l1_at *at,
                                     const struct node_l1_addresses *to, uint64_t since)
{
    static const char *const EVENTS[] = {NODE_L1_CALL_SCHEDULED, NULL};
    struct finding f = {.search = {.see = see_call, .events = EVENTS, .since = since},
                        .at = at,
                        .to = to,
                        .found = m,
                        .due_s = due_s};
    return node_l1_search_back(at, &to->timelock, &f.search);
}
