/* `tandem gov list`, `execute` and `cancel`.  The timelock stores only an operation's hash and
 * time, so its calls are read from events.  Source: OpenZeppelin's TimelockController.
 *
 * An operation is held in the form that --json prints: {"id", "readyAt", "ready", "predecessor",
 * "salt", "calls": [{"target", "value", "data", "function"}]}. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/keccak.h"
#include "cli/governance/governance_internal.h"
#include "common/json/json.h"
#include "home/argument.h"
#include "l1/calls/events.h"
#include "l1/deploy/hub.h"

#define WORD L1_ABI_WORD
#define CALL_SALT "CallSalt(bytes32,bytes32)"
#define ROLE_GRANTED "RoleGranted(bytes32,address,address)"
/* "0x" and four bytes. */
#define ID_LETTERS_MIN 10u
/* More arguments than this are shown by --json only. */
#define SHOWN_WORDS_MAX 24u

/* What the timelock of a deployment has a right to call. */
static const char *const FUNCTIONS[] = {
    "add(uint64,address,uint32[9],uint32[9])",
    "admit(address,bool)",
    "admitMeasurement(bytes32)",
    "admitPlatform(bytes32,bytes32,bytes16,uint16)",
    "appoint(address,uint64)",
    "carryOver()",
    "closeEra()",
    "declare(uint64,uint256,address)",
    "disable(uint64)",
    "enroll(uint64,address)",
    "evict(address,bytes)",
    "grantRole(bytes32,address)",
    "migrate(address,uint64)",
    "releaseHub(address)",
    "renounceOwnership()",
    "renounceRole(bytes32,address)",
    "resume()",
    ("revertTo(uint64," NODE_L1_BATCH_TYPE ")"),
    "revoke(uint64)",
    "revokeRole(bytes32,address)",
    "setCommittee(address[])",
    "setGatekeeper(address)",
    "setMembers(address[])",
    "setRequired(address,bool)",
    "setVersion(uint64,uint64)",
    "transferOwnership(address)",
    "updateDelay(uint256)",
    "upgradeAndCall(address,address,bytes)",
    "upgradeL2Bridge(uint64,address,bytes32)",
    "upgradeTo(address)",
};

static const char *function_of(struct td_bytes data)
{
    for (size_t i = 0; data.len >= 4 && i < sizeof FUNCTIONS / sizeof FUNCTIONS[0]; i++) {
        struct td_hash hash;
        td_keccak256(&hash, FUNCTIONS[i], strlen(FUNCTIONS[i]));
        if (memcmp(hash.b, data.ptr, 4) == 0)
            return FUNCTIONS[i];
    }
    return NULL;
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

bool gov_operation_time(struct l1_session *s, const struct td_addr *timelock,
                        const struct td_hash *id, uint64_t *out)
{
    struct td_wei word;
    td_wei_decode(&word, id->b);
    return gov_number(s, timelock, GOV_CALL("getTimestamp(bytes32)", word), out);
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
    return true;
}

/* ---- finding operations */

struct search {
    struct node_l1_search search; /* first: `see` gets its address */
    struct td_addr timelock;
    json_t *operations; /* by id */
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
    enum { TARGET, VALUE, OFFSET, PREDECESSOR, DELAY, LENGTH, DATA };
    const uint8_t *words = log->data.ptr;
    struct td_wei target, value;
    uint64_t index, len;
    if (!l1_abi_read(&index, td_bytes_of(log->topics[2].b, WORD), 0) ||
        !l1_abi_read(&len, log->data, LENGTH) || len > log->data.len - (size_t)DATA * WORD)
        return TD_E_MALFORMED;
    json_t *operation = operation_of(s, &log->topics[1]);
    json_t *calls = json_object_get(operation, "calls");
    /* An operation that was cancelled and scheduled again repeats its events. */
    if (index != json_array_size(calls))
        return TD_OK;
    const struct td_bytes data = td_bytes_of(words + (size_t)DATA * WORD, (size_t)len);
    json_t *call =
        json_pack("{s:o,s:s?}", "data", node_json_hex(data), "function", function_of(data));
    td_wei_decode(&target, words + (size_t)TARGET * WORD);
    td_wei_decode(&value, words + (size_t)VALUE * WORD);
    const struct td_addr address = session_address_of(&target);
    session_put_address(call, "target", &address);
    session_put_amount(call, "value", &value);
    if (json_array_append_new(calls, call) != 0 ||
        json_object_set_new(operation, "predecessor",
                            node_json_hex(td_bytes_of(words + (size_t)PREDECESSOR * WORD, WORD))) !=
            0)
        return TD_E_NOMEM;
    return TD_OK;
}

static bool names(const struct td_hash *topic, const struct td_addr *address)
{
    return memcmp(topic->b + WORD - TD_ADDR_BYTES, address->b, TD_ADDR_BYTES) == 0;
}

static enum td_error see(struct node_l1_search *search, const struct l1_log *log)
{
    struct search *s = (struct search *)search;
    if (node_l1_is_event(log, NODE_L1_CALL_SCHEDULED, 3))
        return note_call(s, log);
    if (node_l1_is_event(log, CALL_SALT, 2) && log->data.len == WORD &&
        json_object_set_new(operation_of(s, &log->topics[1]), "salt", node_json_hex(log->data)) !=
            0)
        return TD_E_NOMEM;
    /* Only its constructor gives the timelock a role in another's name. */
    if (node_l1_is_event(log, ROLE_GRANTED, 4) && names(&log->topics[2], &s->timelock) &&
        !names(&log->topics[3], &s->timelock))
        search->done = true;
    return TD_OK;
}

/* Adds the operation to `pending`, behind those that are ready no later, if it is pending. */
static bool keep_pending(struct l1_session *s, json_t *pending, json_t *operation,
                         const struct td_addr *timelock, uint64_t now_s)
{
    struct td_hash id;
    uint64_t time = 0;
    size_t place = 0;
    if (session_get_fixed(id.b, sizeof id.b, json_object_get(operation, "id")) &&
        !gov_operation_time(s, timelock, &id, &time))
        return false;
    if (time <= NODE_L1_EXECUTED)
        return true;
    time = time < INT64_MAX ? time : INT64_MAX;
    session_put_number(operation, "readyAt", time);
    (void)json_object_set_new(operation, "ready", json_boolean(time <= now_s));
    while (place < json_array_size(pending) &&
           json_integer_value(json_object_get(json_array_get(pending, place), "readyAt")) <=
               (json_int_t)time)
        place++;
    return json_array_insert(pending, place, operation) == 0 ||
           session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
}

/* Appends to the array `pending`. */
static bool find_pending(struct l1_session *s, json_t *pending, const struct td_addr *timelock,
                         const struct node_l1_at *at)
{
    static const char *const EVENTS[] = {NODE_L1_CALL_SCHEDULED, CALL_SALT, ROLE_GRANTED, NULL};
    struct search found = {.search = {.see = see, .events = EVENTS},
                           .timelock = *timelock,
                           .operations = json_object()};
    const enum td_error err = node_l1_search_back(at, timelock, &found.search);
    bool good = err == TD_OK ||
                session_fail(s, NODE_EXIT_UNAVAILABLE,
                             "cannot read the timelock's events: %s\n"
                             "Use an endpoint that serves events back to the deployment",
                             err == TD_E_MALFORMED || err == TD_E_NOMEM ? td_error_text(err)
                                                                        : l1_rpc_why(s->l1));
    for (void *i = json_object_iter(found.operations); good && i != NULL;
         i = json_object_iter_next(found.operations, i))
        good = keep_pending(s, pending, json_object_iter_value(i), timelock, at->head.time);
    json_decref(found.operations);
    return good;
}

/* ---- list */

static void show_call(struct l1_session *s, const json_t *call)
{
    const char *function = text_of(call, "function"), *data = text_of(call, "data");
    const size_t letters = strlen(data), selector = letters < 10u ? letters : 10u;
    if (function[0] != '\0')
        session_say(s, "  %s  %.*s", text_of(call, "target"), (int)strcspn(function, "("),
                    function);
    else
        session_say(s, "  %s  unknown function %.10s", text_of(call, "target"), data);
    if (strcmp(text_of(call, "value"), "0") != 0)
        session_say(s, "    with %s wei", text_of(call, "value"));
    for (size_t at = selector, shown = 0; at < letters; at += (size_t)2 * WORD, shown++) {
        if (shown == SHOWN_WORDS_MAX) {
            session_say(s, "    and %zu more bytes, which --json shows", (letters - at) / 2u);
            break;
        }
        session_say(s, "    %.64s", data + at);
    }
}

static void show(struct l1_session *s, const json_t *operation, uint64_t now_s)
{
    char when[NODE_ERA_WHEN_BYTES];
    const uint64_t time = (uint64_t)json_integer_value(json_object_get(operation, "readyAt"));
    const json_t *calls = json_object_get(operation, "calls");
    session_say(s, "%s  %s %s", text_of(operation, "id"),
                time <= now_s ? "ready since" : "ready at", node_era_when(when, time, now_s));
    for (size_t i = 0; i < json_array_size(calls); i++)
        show_call(s, json_array_get(calls, i));
}

bool gov_list(struct l1_session *s)
{
    char address[TD_ADDR_TEXT_BYTES];
    struct td_addr timelock;
    struct node_l1_at at;
    uint64_t delay_s;
    json_t *pending = json_array();
    const bool good = gov_contract(s, "governor()", &timelock) && gov_head(s, &at) &&
                      gov_number(s, &timelock, GOV_GETTER("getMinDelay()"), &delay_s) &&
                      find_pending(s, pending, &timelock, &at);
    if (good) {
        td_addr_print(address, &timelock);
        session_say(s, "timelock %s, delay %" PRIu64 " s, %zu pending", address, delay_s,
                    json_array_size(pending));
        for (size_t i = 0; i < json_array_size(pending); i++)
            show(s, json_array_get(pending, i), at.head.time);
        session_put_text(s->result, "timelock", address);
        session_put_number(s->result, "delay", delay_s);
        (void)json_object_set(s->result, "operations", pending);
    }
    json_decref(pending);
    return good;
}

/* ---- calldata */

static size_t data_bytes(const json_t *call)
{
    return strlen(text_of(call, "data")) / 2u - 1u;
}

/* A member that this file wrote in hex, behind `zeros` zeros. */
static void put_hex(struct td_writer *w, size_t zeros, const json_t *object, const char *name)
{
    const char *text = text_of(object, name);
    uint8_t byte;
    for (size_t i = 0; i < zeros; i++)
        td_put_u8(w, 0);
    for (size_t i = 2; text[0] != '\0' && text[i] != '\0'; i += 2)
        if (td_hex_decode_fixed(&byte, 1, TD_HEX_BARE, text + i, 2) == TD_OK)
            td_put_u8(w, byte);
}

static void put_target(struct td_writer *w, const json_t *call)
{
    put_hex(w, WORD - TD_ADDR_BYTES, call, "target");
}

static void put_value(struct td_writer *w, const json_t *call)
{
    const char *text = text_of(call, "value");
    struct td_wei value;
    if (td_wei_parse(&value, text, strlen(text)) == TD_OK)
        session_put_word(w, &value);
}

static void put_data(struct td_writer *w, const json_t *call)
{
    l1_abi_number(w, data_bytes(call));
    put_hex(w, 0, call, "data");
    for (size_t i = data_bytes(call); i % WORD != 0; i++)
        td_put_u8(w, 0);
}

static void put_single(struct td_writer *w, const json_t *operation)
{
    const json_t *call = json_array_get(json_object_get(operation, "calls"), 0);
    l1_abi_function(w, "execute(address,uint256,bytes,bytes32,bytes32)");
    put_target(w, call);
    put_value(w, call);
    l1_abi_number(w, (uint64_t)5 * WORD);
    put_hex(w, 0, operation, "predecessor");
    put_hex(w, 0, operation, "salt");
    put_data(w, call);
}

static void put_batch(struct td_writer *w, const json_t *operation)
{
    const json_t *calls = json_object_get(operation, "calls");
    const size_t count = json_array_size(calls);
    l1_abi_function(w, "executeBatch(address[],uint256[],bytes[],bytes32,bytes32)");
    for (size_t list = 0; list < 3; list++)
        l1_abi_number(w, (5u + list * (1u + count)) * WORD);
    put_hex(w, 0, operation, "predecessor");
    put_hex(w, 0, operation, "salt");
    l1_abi_number(w, count);
    for (size_t i = 0; i < count; i++)
        put_target(w, json_array_get(calls, i));
    l1_abi_number(w, count);
    for (size_t i = 0; i < count; i++)
        put_value(w, json_array_get(calls, i));
    l1_abi_number(w, count);
    for (size_t i = 0, offset = count * WORD; i < count; i++) {
        l1_abi_number(w, offset);
        offset += l1_abi_bytes_size(data_bytes(json_array_get(calls, i)));
    }
    for (size_t i = 0; i < count; i++)
        put_data(w, json_array_get(calls, i));
}

/* Events do not say whether one call was scheduled alone or as a batch.  The id is the hash of the
 * right form's arguments, which also checks what the endpoint has sent. */
static bool put_execute(struct l1_session *s, struct td_writer *w, uint8_t *room,
                        const json_t *operation)
{
    for (int batch = 0; batch < 2 && json_array_size(json_object_get(operation, "calls")) > 0;
         batch++) {
        char id[TD_HASH_TEXT_BYTES];
        struct td_hash hash;
        td_writer_init(w, room, L1_TX_BYTES_MAX);
        (batch != 0 ? put_batch : put_single)(w, operation);
        td_keccak256(&hash, room + 4, w->len - 4u);
        td_hash_print(id, &hash);
        if (w->err == TD_OK && strcmp(id, text_of(operation, "id")) == 0)
            return true;
    }
    return session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "the timelock's events do not add up to this operation\n"
                        "Try another endpoint");
}

/* ---- execute and cancel */

/* The one whose id begins with the command's argument; NULL after a complaint. */
static const json_t *choose(struct l1_session *s, const json_t *pending)
{
    const char *word = s->cli->words[0];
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

static bool put_call(struct l1_session *s, struct td_writer *w, uint8_t *room,
                     const struct td_addr *timelock, bool execute)
{
    char when[NODE_ERA_WHEN_BYTES];
    struct node_l1_at at;
    json_t *pending = json_array();
    const json_t *operation = NULL;
    if (gov_head(s, &at) && find_pending(s, pending, timelock, &at))
        operation = choose(s, pending);
    bool good = operation != NULL;
    if (good) {
        const uint64_t time = (uint64_t)json_integer_value(json_object_get(operation, "readyAt"));
        show(s, operation, at.head.time);
        session_put_text(s->result, "id", text_of(operation, "id"));
        if (!execute) {
            l1_abi_function(w, "cancel(bytes32)");
            put_hex(w, 0, operation, "id");
        } else if (time > at.head.time && !gov_options(s)->print) {
            good = session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "the delay is not over\nRun this again from %s",
                                node_era_when(when, time, at.head.time));
        } else {
            good = put_execute(s, w, room, operation);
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
    struct td_writer w;
    if (strlen(id) < ID_LETTERS_MIN)
        return session_fail(s, NODE_EXIT_USAGE, "ID: 0x and at least the first 8 digits");
    if (gov_options(s)->value != NULL)
        s->code =
            node_cli_amount(s->cli, s->err, "--value", gov_options(s)->value, &step.call.value);
    if (s->code != NODE_EXIT_OK || !gov_contract(s, "governor()", &step.call.to))
        return false;
    if (!print &&
        (!session_begin(s, "gov %s %.66s", step.name, id) || !session_started(s, &step, &started)))
        return false;
    td_writer_init(&w, room, L1_TX_BYTES_MAX);
    if (started) {
        /* The outbox has the call, and the operation may be gone.  Should that transaction revert,
         * the next try must be refused: the timelock would accept an empty call. */
        l1_abi_function(&w, "cancel(bytes32)");
        l1_abi_number(&w, 0);
    } else if (!put_call(s, &w, room, &step.call.to, execute)) {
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
