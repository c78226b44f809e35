/* `tandem gov list`, `execute` and `cancel`.  The timelock stores only an operation's hash and
 * time, so its calls are read from events.  Source: OpenZeppelin's TimelockController.
 *
 * An operation is held in the form that --json prints: {"id", "readyAt", "ready", "expiresAt",
 * "needsApproval", "predecessor", "salt", "calls": [{"target", "value", "data", "function"}]}. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/assert.h"
#include "cli/governance/governance_internal.h"
#include "common/json/json.h"
#include "home/argument.h"
#include "l1/calls/events.h"
#include "l1/calls/operation.h"
#include "l1/deploy/hub.h"

#define WORD L1_ABI_WORD
/* "0x" and four bytes. */
#define ID_LETTERS_MIN 10u
/* Of calldata that is not understood, more words than this are shown by --json only. */
#define SHOWN_WORDS_MAX 24u

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

bool gov_operation_time(struct l1_session *s, const struct td_addr *scheduler,
                        const struct td_hash *id, uint64_t *out)
{
    struct td_wei time = {{0}};
    const bool good = gov_call(s, scheduler, abi_timelock_get_timestamp(*id, &time));
    *out = l1_abi_u64(time); /* a proposer may choose any delay */
    return good;
}

bool gov_print_call(struct l1_session *s, const struct l1_call *call)
{
    char to[TD_ADDR_TEXT_BYTES];
    td_addr_print(to, &call->to);
    session_put_text(s->result, "to", to);
    if (json_object_set_new(s->result, "data", node_json_hex(call->data)) != 0)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    if (!s->cli->json)
        fprintf(s->out, "to    %s\ndata  %s\n", to, text_of(s->result, "data"));
    if (!td_wei_is_zero(&call->value)) {
        session_put_amount(s->result, "value", &call->value);
        if (!s->cli->json)
            fprintf(s->out, "value %s wei\n", text_of(s->result, "value"));
    }
    return true;
}

/* ---- finding operations */

struct search {
    struct node_l1_search search; /* first: `on_event` gets its address */
    json_t *operations;           /* by id */
};

static json_t *operation_of(struct search *s, const struct td_hash *id)
{
    static const struct td_hash ZERO;
    char key[TD_HASH_TEXT_BYTES];
    td_hash_print(key, id);
    json_t *operation = json_object_get(s->operations, key);
    if (operation != NULL)
        return operation;
    operation = json_pack("{s:s,s:[]}", "id", key, "calls");
    session_put_hash(operation, "salt", &ZERO);
    return json_object_set_new(s->operations, key, operation) == 0 ? operation : NULL;
}

static enum td_error note_call(struct search *s, const struct l1_log *log)
{
    struct abi_timelock_call_scheduled_event e;
    if (!abi_timelock_call_scheduled_event(&e, log))
        return TD_E_MALFORMED;
    json_t *operation = operation_of(s, &e.id);
    json_t *calls = json_object_get(operation, "calls");
    /* An operation that was cancelled and scheduled again repeats its events. */
    if (l1_abi_u64(e.index) != json_array_size(calls))
        return TD_OK;
    json_t *call = json_pack("{s:o,s:s?}", "data", node_json_hex(e.data), "function",
                             node_l1_operation_signature(e.data));
    session_put_address(call, "target", &e.target);
    session_put_amount(call, "value", &e.value);
    session_put_hash(operation, "predecessor", &e.predecessor);
    return json_array_append_new(calls, call) == 0 ? TD_OK : TD_E_NOMEM;
}

static enum td_error on_event(struct node_l1_search *search, const struct l1_log *log)
{
    struct search *s = (struct search *)search;
    struct abi_timelock_call_salt_event salt;
    if (l1_abi_is_event(&ABI_TIMELOCK_CALL_SCHEDULED_EVENT, log))
        return note_call(s, log);
    if (abi_timelock_call_salt_event(&salt, log))
        session_put_hash(operation_of(s, &salt.id), "salt", &salt.salt);
    search->done = search->done || node_l1_is_first_grant(log);
    return TD_OK;
}

/* A member that this file wrote. */
static struct td_hash hash_of(const json_t *operation, const char *name)
{
    struct td_hash hash = {{0}};
    (void)session_get_fixed(hash.b, sizeof hash.b, json_object_get(operation, name));
    return hash;
}

/* From the timelock's batch to the operation that its proposer gave the scheduler. */
static bool unwrap(struct l1_session *s, json_t *operation, const struct td_addr *scheduler,
                   const struct td_hash *id, uint64_t ready_s)
{
    struct abi_scheduler_operations_result is;
    bool unapproved;
    if (!gov_call(s, scheduler, abi_scheduler_operations(*id, &is)) ||
        !gov_call(s, scheduler, abi_scheduler_needs_approval(*id, &unapproved)))
        return false;
    (void)json_array_remove(json_object_get(operation, "calls"), 0);
    session_put_hash(operation, "id", id);
    session_put_hash(operation, "predecessor", &is.predecessor);
    session_put_number(operation, "expiresAt",
                       ready_s < INT64_MAX - NODE_L1_GRACE_S ? ready_s + NODE_L1_GRACE_S
                                                             : INT64_MAX);
    (void)json_object_set_new(operation, "needsApproval", json_boolean(unapproved));
    return true;
}

/* Adds the operation to `pending`, behind those that are ready no later, if it is pending. */
static bool keep_pending(struct l1_session *s, json_t *pending, json_t *operation,
                         const struct node_l1_timelock *timelock, const struct node_l1_at *at)
{
    const struct td_hash id = hash_of(operation, "id");
    struct node_l1_scheduled is;
    size_t place = 0;
    while (node_l1_read_scheduled(at, timelock, &id, &is) != TD_OK)
        if (!session_retry(s, s->l1))
            return false;
    const uint64_t time = is.due_s < INT64_MAX ? is.due_s : INT64_MAX;
    if (time == 0)
        return true;
    if (is.checked && !unwrap(s, operation, &timelock->scheduler, &is.id, time))
        return false;
    session_put_number(operation, "readyAt", time);
    (void)json_object_set_new(operation, "ready", json_boolean(time <= at->head.time));
    while (place < json_array_size(pending) &&
           json_integer_value(json_object_get(json_array_get(pending, place), "readyAt")) <=
               (json_int_t)time)
        place++;
    return json_array_insert(pending, place, operation) == 0 ||
           session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
}

/* Appends to the array `pending`. */
static bool find_pending(struct l1_session *s, json_t *pending,
                         const struct node_l1_timelock *timelock, const struct node_l1_at *at)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_TIMELOCK_CALL_SCHEDULED_EVENT,
                                                        &ABI_TIMELOCK_CALL_SALT_EVENT,
                                                        &ABI_TIMELOCK_ROLE_GRANTED_EVENT, NULL};
    struct search found = {.search = {.on_event = on_event, .events = EVENTS},
                           .operations = json_object()};
    const enum td_error err = node_l1_search_back(at, &timelock->address, &found.search);
    bool good = err == TD_OK ||
                session_fail(s, NODE_EXIT_UNAVAILABLE,
                             "cannot read the timelock's events: %s\n"
                             "Use an endpoint that serves events back to the deployment",
                             err == TD_E_MALFORMED || err == TD_E_NOMEM ? td_error_text(err)
                                                                        : l1_rpc_why(s->l1));
    for (void *i = json_object_iter(found.operations); good && i != NULL;
         i = json_object_iter_next(found.operations, i))
        good = keep_pending(s, pending, json_object_iter_value(i), timelock, at);
    json_decref(found.operations);
    return good;
}

/* ---- list */

/* Any contract can have a function of a known name, so the reader must see which one is called. */
static const char *target_name(struct l1_session *s, const struct td_addr *target)
{
    static const struct {
        struct l1_view (*getter)(struct td_addr *out);
        const char *name;
    } KNOWN[] = {{abi_chain_council, " (the council)"},
                 {abi_chain_registry, " (the registry)"},
                 {abi_chain_verifier_hub, " (the verifier hub)"},
                 {abi_chain_governor, " (the timelock)"},
                 {abi_chain_bridge, " (the bridge)"}};
    struct td_addr council = {{0}}, factor;
    if (td_addr_eq(target, &s->chain))
        return " (this chain)";
    for (size_t i = 0; i < sizeof KNOWN / sizeof KNOWN[0]; i++) {
        struct td_addr address;
        if (!session_read_address(s, &s->chain, KNOWN[i].getter, &address))
            return NULL;
        if (!td_addr_is_zero(&address) && td_addr_eq(target, &address))
            return KNOWN[i].name;
        if (KNOWN[i].getter == abi_chain_council)
            council = address;
    }
    if (!session_read_address(s, &council, abi_council_tee_factor, &factor))
        return NULL;
    return !td_addr_is_zero(&factor) && td_addr_eq(target, &factor)
               ? " (the TEE factor)"
               : " (another contract: check it)";
}

bool gov_show_call(struct l1_session *s, const struct l1_call *call)
{
    char target[TD_ADDR_TEXT_BYTES], word[2u * WORD + 1u];
    if (s->cli->json)
        return true;
    const char *name = target_name(s, &call->to);
    if (name == NULL)
        return false;
    td_addr_print(target, &call->to);
    fprintf(s->out, "  %s%s  ", target, name);
    const bool whole = node_l1_operation_describe(s->out, &call->value, call->data);
    fputc('\n', s->out);
    for (size_t at = L1_ABI_SELECTOR; !whole && at < call->data.len; at += WORD) {
        const size_t left = call->data.len - at;
        if (at / WORD == SHOWN_WORDS_MAX) {
            session_say(s, "    and %zu more bytes, which --json shows", left);
            break;
        }
        TD_ASSERT(td_hex_encode(word, sizeof word, TD_HEX_BARE, call->data.ptr + at,
                                left < WORD ? left : WORD) == TD_OK);
        session_say(s, "    %s", word);
    }
    return true;
}

/* Of a call that this file wrote. */
static bool show_call(struct l1_session *s, const json_t *listed)
{
    const char *value = text_of(listed, "value");
    const size_t room = strlen(text_of(listed, "data")) / 2u + 1u;
    uint8_t *data = malloc(room);
    struct l1_call call = {.data.ptr = data};
    const bool read =
        data != NULL &&
        session_get_fixed(call.to.b, TD_ADDR_BYTES, json_object_get(listed, "target")) &&
        td_wei_parse(&call.value, value, strlen(value)) == TD_OK &&
        session_get_bytes(data, room, &call.data.len, json_object_get(listed, "data"));
    const bool good =
        read ? gov_show_call(s, &call) : session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    free(data);
    return good;
}

static bool show(struct l1_session *s, const json_t *operation, uint64_t now_s)
{
    char when[NODE_ERA_WHEN_BYTES];
    const uint64_t time = (uint64_t)json_integer_value(json_object_get(operation, "readyAt"));
    const json_t *calls = json_object_get(operation, "calls");
    session_say(s, "%s  %s %s", text_of(operation, "id"),
                time <= now_s ? "ready since" : "ready at", node_era_when(when, time, now_s));
    const uint64_t end = (uint64_t)json_integer_value(json_object_get(operation, "expiresAt"));
    if (end != 0)
        session_say(s, "  expires at %s%s", node_era_when(when, end, now_s),
                    json_is_true(json_object_get(operation, "needsApproval"))
                        ? "; needs the council's approval"
                        : "");
    for (size_t i = 0; i < json_array_size(calls); i++)
        if (!show_call(s, json_array_get(calls, i)))
            return false;
    return true;
}

bool gov_list(struct l1_session *s)
{
    char address[TD_ADDR_TEXT_BYTES];
    struct node_l1_timelock timelock;
    struct node_l1_at at;
    uint64_t delay_s;
    json_t *pending = json_array();
    bool good = gov_timelock(s, &timelock) && gov_head(s, &at) &&
                gov_call(s, &timelock.address, abi_timelock_get_min_delay_u64(&delay_s)) &&
                find_pending(s, pending, &timelock, &at);
    if (good) {
        td_addr_print(address, &timelock.address);
        session_say(s, "timelock %s, delay %" PRIu64 " s, %zu pending", address, delay_s,
                    json_array_size(pending));
        for (size_t i = 0; good && i < json_array_size(pending); i++)
            good = show(s, json_array_get(pending, i), at.head.time);
        session_put_text(s->result, "timelock", address);
        session_put_address(s->result, "scheduler", &timelock.scheduler);
        session_put_number(s->result, "delay", delay_s);
        (void)json_object_set(s->result, "operations", pending);
    }
    json_decref(pending);
    return good;
}

/* ---- calldata */

/* A call takes four words of `executeBatch`, and its data. */
#define CALLS_MAX (L1_TX_BYTES_MAX / (4u * WORD))

struct calls {
    size_t count;
    struct td_addr targets[CALLS_MAX];
    struct td_wei values[CALLS_MAX];
    struct td_bytes payloads[CALLS_MAX]; /* in `data` */
    uint8_t data[L1_TX_BYTES_MAX];
};

/* False: there are none, or more than a transaction takes. */
static bool read_calls(struct calls *out, const json_t *calls)
{
    out->count = json_array_size(calls);
    bool good = out->count > 0 && out->count <= CALLS_MAX;
    for (size_t i = 0, used = 0; good && i < out->count; used += out->payloads[i++].len) {
        const json_t *call = json_array_get(calls, i);
        const char *value = text_of(call, "value");
        out->payloads[i] = td_bytes_of(out->data + used, 0);
        good =
            session_get_fixed(out->targets[i].b, TD_ADDR_BYTES, json_object_get(call, "target")) &&
            td_wei_parse(&out->values[i], value, strlen(value)) == TD_OK &&
            session_get_bytes(out->data + used, sizeof out->data - used, &out->payloads[i].len,
                              json_object_get(call, "data"));
    }
    return good;
}

/* Events do not say whether one call was scheduled alone or as a batch.  The id is the hash of the
 * right form's arguments, which also checks what the endpoint has sent. */
static bool put_execute(struct l1_session *s, struct td_writer *w, uint8_t *room,
                        const json_t *operation)
{
    const struct td_hash predecessor = hash_of(operation, "predecessor"),
                         salt = hash_of(operation, "salt"), wanted = hash_of(operation, "id");
    struct calls *c = malloc(sizeof *c);
    if (c == NULL)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    const bool whole = read_calls(c, json_object_get(operation, "calls"));
    bool found = false;
    for (int batch = 0; batch < 2 && whole && !found; batch++) {
        td_writer_init(w, room, L1_TX_BYTES_MAX);
        if (batch == 0)
            abi_timelock_execute(w, c->targets[0], c->values[0], c->payloads[0], predecessor, salt);
        else
            abi_timelock_execute_batch(w, c->targets, c->count, c->values, c->count, c->payloads,
                                       c->count, predecessor, salt);
        const struct td_hash id = node_l1_operation_id(w);
        found = w->err == TD_OK && td_hash_eq(&id, &wanted);
    }
    free(c);
    return found || session_fail(s, NODE_EXIT_CHECK_FAILED,
                                 "the timelock's events do not add up to this operation\n"
                                 "Try another endpoint");
}

/* ---- execute and cancel */

/* The timelock keeps whatever the calls do not take. */
static bool check_value(struct l1_session *s, const json_t *operation, struct td_wei sent)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    const json_t *calls = json_object_get(operation, "calls");
    for (size_t i = 0; i < json_array_size(calls); i++) {
        const char *value = text_of(json_array_get(calls, i), "value");
        struct td_wei taken;
        if (td_wei_parse(&taken, value, strlen(value)) != TD_OK ||
            td_wei_sub(&sent, &sent, &taken) != TD_OK)
            return true;
    }
    return td_wei_is_zero(&sent) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "it would be lost: the operation takes %s less than is sent along, and "
                        "the timelock keeps the rest\nSend at most what its calls take",
                        node_amount_print(text, &sent));
}

/* The one whose id begins with `word`; NULL after a complaint. */
static const json_t *choose(struct l1_session *s, const json_t *pending, const char *word)
{
    const json_t *chosen = NULL;
    size_t matches = 0;
    for (size_t i = 0; i < json_array_size(pending); i++)
        if (strncasecmp(text_of(json_array_get(pending, i), "id"), word, strlen(word)) == 0) {
            chosen = json_array_get(pending, i);
            matches++;
        }
    if (matches == 1)
        return chosen;
    (void)session_fail(s, NODE_EXIT_CHECK_FAILED,
                       "%s pending operation has the id %.66s\n`tandem gov list` shows them",
                       matches == 0 ? "no" : "more than one", word);
    return NULL;
}

bool gov_show_pending(struct l1_session *s, const struct td_hash *id)
{
    struct node_l1_timelock timelock;
    struct node_l1_at at;
    json_t *pending = json_array();
    const json_t *operation = NULL;
    char word[TD_HASH_TEXT_BYTES];
    td_hash_print(word, id);
    if (gov_timelock(s, &timelock) && gov_head(s, &at) && find_pending(s, pending, &timelock, &at))
        operation = choose(s, pending, word);
    const bool good = operation != NULL && show(s, operation, at.head.time);
    json_decref(pending);
    return good;
}

static bool put_call(struct l1_session *s, struct td_writer *w, uint8_t *room,
                     const struct node_l1_timelock *timelock, bool execute, struct td_wei value)
{
    char when[NODE_ERA_WHEN_BYTES];
    struct node_l1_at at;
    json_t *pending = json_array();
    const json_t *operation = NULL;
    if (gov_head(s, &at) && find_pending(s, pending, timelock, &at))
        operation = choose(s, pending, s->cli->words[0]);
    bool good = operation != NULL && show(s, operation, at.head.time);
    if (good) {
        const uint64_t time = (uint64_t)json_integer_value(json_object_get(operation, "readyAt"));
        session_put_text(s->result, "id", text_of(operation, "id"));
        if (!execute) {
            abi_timelock_cancel(w, hash_of(operation, "id"));
        } else if (time > at.head.time && !gov_options(s)->print) {
            good = session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "the delay is not over\nRun this again from %s",
                                node_era_when(when, time, at.head.time));
        } else {
            good = check_value(s, operation, value) && put_execute(s, w, room, operation);
        }
    }
    json_decref(pending);
    return good;
}

static bool act(struct l1_session *s, uint8_t *room, bool execute)
{
    struct session_step step = {.name = execute ? "execution" : "cancellation"};
    const bool print = gov_options(s)->print;
    const char *id = s->cli->words[0];
    bool started = false;
    struct node_l1_timelock timelock;
    struct td_writer w;
    if (strlen(id) < ID_LETTERS_MIN)
        return session_fail(s, NODE_EXIT_USAGE, "ID: 0x and at least the first 8 digits");
    if (gov_options(s)->value != NULL)
        s->code =
            node_cli_amount(s->cli, s->err, "--value", gov_options(s)->value, &step.call.value);
    if (s->code != NODE_EXIT_OK || !gov_timelock(s, &timelock))
        return false;
    step.call.to = timelock.scheduler;
    if (!print &&
        (!session_begin(s, "gov %s %.66s", step.name, id) || !session_started(s, &step, &started)))
        return false;
    td_writer_init(&w, room, L1_TX_BYTES_MAX);
    if (started) {
        /* The outbox has the call, and the operation may be gone.  Should that transaction revert,
         * the next try must be refused: the timelock would accept an empty call. */
        abi_timelock_cancel(&w, (struct td_hash){{0}});
    } else if (!put_call(s, &w, room, &timelock, execute, step.call.value)) {
        session_end(s);
        return false;
    }
    step.call.data = td_bytes_of(room, w.len);
    if (print)
        return gov_print_call(s, &step.call);
    if (!session_send(s, &step))
        return false;
    session_end(s);
    session_put_hash(s->result, "l1Transaction", &step.tx);
    return true;
}

static bool act_with_room(struct l1_session *s, bool execute)
{
    uint8_t *room = malloc(L1_TX_BYTES_MAX);
    const bool good =
        room != NULL ? act(s, room, execute) : session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    free(room);
    return good;
}

bool gov_execute(struct l1_session *s)
{
    return act_with_room(s, true);
}

bool gov_cancel(struct l1_session *s)
{
    return act_with_room(s, false);
}
