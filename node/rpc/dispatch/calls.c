#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/json_cost.h"
#include "node/rpc/blocks/source.h"

#define MESSAGE_BYTES 512u
#define SHORT_CALL_BYTES 256u /* a call without its raw transaction */

/* ---- answers */

static void put_failure(struct node_rpc_call *c, size_t max, struct td_bytes message,
                        const struct td_bytes *data)
{
    node_text_free(&c->out);
    node_text_init(&c->out, max);
    node_text_key(&c->out, "message");
    node_text_string(&c->out, (const char *)message.ptr, message.len);
    if (data != NULL) {
        node_text_key(&c->out, "data");
        node_text_hex(&c->out, data->ptr, data->len);
    }
}

void node_rpc_fail_bytes(struct node_rpc_call *c, enum node_rpc_code code, struct td_bytes message,
                         const struct td_bytes *data)
{
    if (c->done)
        return;
    c->done = true;
    c->code = code;
    /* The result so far is forgotten.  There is always room for a short text, escaped. */
    const size_t room = c->request->allowance + 6u * MESSAGE_BYTES + 64u;
    put_failure(c, room, message, data);
    if (c->out.failed && message.len > MESSAGE_BYTES) {
        message.len = MESSAGE_BYTES;
        put_failure(c, room, message, data);
    }
    if (c->out.failed)
        put_failure(c, 6u * MESSAGE_BYTES + 64u, message, NULL);
}

void node_rpc_fail(struct node_rpc_call *c, enum node_rpc_code code, const char *format, ...)
{
    char message[MESSAGE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    node_rpc_fail_bytes(c, code, td_bytes_of_text(message), NULL);
}

void node_rpc_fail_data(struct node_rpc_call *c, enum node_rpc_code code, const char *message,
                        struct td_bytes data)
{
    node_rpc_fail_bytes(c, code, td_bytes_of_text(message), &data);
}

void node_rpc_fail_error(struct node_rpc_call *c, enum td_error err, const char *what)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    if (err == TD_OK)
        return;
    if (err == TD_E_LIMIT || err == TD_E_NOSPACE || err == TD_E_CANCELLED)
        node_rpc_fail(c, NODE_RPC_LIMIT, "%s: more memory or time than one call may take", what);
    else if (err == TD_E_UNSUPPORTED && !node_rpc_has_off_tree(b))
        node_rpc_fail(c, NODE_RPC_SERVER, "%s: %s", what, NODE_NO_OFF_TREE);
    else if (err == TD_E_IO && b->source != NULL)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", b->source->why(b->self));
    else
        node_rpc_fail(c, NODE_RPC_INTERNAL, "%s: %s", what, td_error_text(err));
}

void node_rpc_answer(struct node_rpc_call *c)
{
    if (c->done)
        return;
    if (c->out.failed) {
        node_rpc_fail(
            c, NODE_RPC_LIMIT,
            "answer exceeds %zu bytes: ask for less, or raise the node's rpc.max_answer_bytes",
            c->rpc->backend.answer_bytes_max);
        return;
    }
    c->done = true;
}

void node_rpc_answer_null(struct node_rpc_call *c)
{
    if (!c->done)
        node_text_null(&c->out);
    node_rpc_answer(c);
}

void node_rpc_answer_bool(struct node_rpc_call *c, bool v)
{
    if (!c->done)
        node_text_bool(&c->out, v);
    node_rpc_answer(c);
}

void node_rpc_answer_quantity(struct node_rpc_call *c, uint64_t v)
{
    if (!c->done)
        node_text_quantity(&c->out, v);
    node_rpc_answer(c);
}

void node_rpc_answer_u256(struct node_rpc_call *c, const struct exec_u256 *v)
{
    if (!c->done)
        node_text_u256(&c->out, v);
    node_rpc_answer(c);
}

void *node_rpc_keep(struct node_rpc_call *c, size_t bytes)
{
    free(c->keep);
    c->keep = calloc(1, bytes);
    if (c->keep == NULL)
        node_rpc_fail(c, NODE_RPC_INTERNAL, "out of memory");
    return c->keep;
}

void *node_rpc_keep_copy(struct node_rpc_call *c, size_t bytes)
{
    if (bytes <= c->rpc->backend.answer_bytes_max - c->request->copied) {
        c->request->copied += bytes;
        return node_rpc_keep(c, bytes);
    }
    free(c->keep);
    c->keep = NULL;
    node_rpc_fail(c, NODE_RPC_LIMIT, "the batch would copy more than %zu bytes: send several",
                  c->rpc->backend.answer_bytes_max);
    return NULL;
}

/* ---- parts */

void node_rpc_call_part(struct node_rpc_call *c, node_rpc_part_fn *part, struct node_rpc_worker *w)
{
    if (c->done || c->method == NULL || part == NULL)
        return;
    /* A call that has waited for a block only fetches its answer. */
    if (w != NULL && !c->wait.on && c->request->worked_ns >= NODE_RPC_REQUEST_NS) {
        node_rpc_fail(c, NODE_RPC_LIMIT, "request timed out: send fewer calls in a batch");
        return;
    }
    uint64_t began = td_clock_mono_ns(&c->rpc->backend.clock);
    c->worker = w;
    c->out.max = c->request->allowance;
    if (c->out.len > c->out.max)
        c->out.max = c->out.len;
    if (w != NULL) {
        td_arena_reset(&w->arena);
        td_arena_reset(&w->state_arena);
        td_arena_reset(&w->vm_arena);
    }
    part(c);
    c->worker = NULL;
    if (c->done)
        c->request->allowance -=
            c->out.len < c->request->allowance ? c->out.len : c->request->allowance;
    const uint64_t took = td_clock_mono_ns(&c->rpc->backend.clock) - began;
    c->ns += took;
    c->request->worked_ns += w != NULL ? took : 0;
}

void node_rpc_call_whole(struct node_rpc_call *c, struct node_rpc_worker *w)
{
    node_rpc_call_part(c, c->method->prepare, w);
    node_rpc_recover_senders(c, 1, w);
    node_rpc_call_part(c, c->method->loop, NULL);
    node_rpc_call_part(c, c->method->finish, w);
}

/* ---- reading a call */

static bool is_id(const json_t *id)
{
    return json_is_string(id) || json_is_number(id) || json_is_null(id);
}

/* The id as it was written; where the key was spelled in escapes, as it is meant. */
static bool read_id(struct node_rpc_call *c, const struct node_rpc_part *part)
{
    static const char NONE[] = "null";
    const json_t *id = json_object_get(c->root, "id");
    bool good = id == NULL || is_id(id);
    if (id == NULL)
        c->id = td_bytes_of(NULL, 0);
    else if (good && part->id.len > 0)
        c->id = part->id;
    else
        c->id = td_bytes_of_text(NONE);
    return good;
}

static bool is_offered(const struct node_rpc_port *port, const char *name)
{
    if (port == NULL || port->methods == NULL)
        return true;
    for (const char *const *offered = port->methods; *offered != NULL; offered++)
        if (strcmp(*offered, name) == 0)
            return true;
    return false;
}

/* JSON-RPC 2.0, section 4: what a request object has. */
static void read_call(struct node_rpc_call *c, const struct node_rpc_part *part)
{
    if (!json_is_object(c->root)) {
        c->id = td_bytes_of_text("null");
        node_rpc_fail(c, NODE_RPC_REQUEST, "a call is an object with \"method\"");
        return;
    }
    bool id_good = read_id(c, part);
    const json_t *version = json_object_get(c->root, "jsonrpc");
    const json_t *method = json_object_get(c->root, "method");
    const json_t *params = json_object_get(c->root, "params");
    if (!id_good)
        node_rpc_fail(c, NODE_RPC_REQUEST, "id must be a string, a number or null");
    else if (!json_is_string(version) || strcmp(json_string_value(version), "2.0") != 0)
        node_rpc_fail(c, NODE_RPC_REQUEST, "jsonrpc must be \"2.0\"");
    else if (!json_is_string(method))
        node_rpc_fail(c, NODE_RPC_REQUEST, "method must be a string");
    else if (params != NULL && !json_is_array(params) && !json_is_null(params))
        node_rpc_fail(c, NODE_RPC_PARAMS, "params must be an array: arguments go by position");
    if (c->done) {
        /* What is no request at all is answered even without an id (section 5). */
        if (c->id.len == 0)
            c->id = td_bytes_of_text("null");
        return;
    }
    c->params = json_is_array(params) ? params : NULL;
    if (is_offered(c->request->port, json_string_value(method)))
        c->method = node_rpc_method_find(c->rpc, json_string_value(method));
    if (c->method == NULL)
        node_rpc_fail(c, NODE_RPC_METHOD, "the method %.64s does not exist/is not available",
                      json_string_value(method));
}

/* ---- a request */

/* Jansson takes 20 ns a character, so a raw transaction is cut out before it parses the call and
 * put back afterwards.  NULL: no JSON, or no memory. */
static json_t *parse_call(const struct node_rpc_part *part)
{
    /* Integers beyond 64 bits are numbers, too; nothing here needs more than 53 of them. */
    const size_t flags = JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL | JSON_DECODE_ANY;
    const struct td_bytes whole = part->whole, cut = part->first_string;
    const size_t len = whole.len - cut.len;
    char rest[SHORT_CALL_BYTES];
    if (cut.len == 0 || len > sizeof rest)
        return json_loadb((const char *)whole.ptr, whole.len, flags, NULL);
    const size_t before = (size_t)(cut.ptr - whole.ptr);
    memcpy(rest, whole.ptr, before);
    memcpy(rest + before, cut.ptr + cut.len, len - before);
    json_t *root = json_loadb(rest, len, flags, NULL);
    json_t *first = json_array_get(json_object_get(root, "params"), 0);
    if (json_string_setn_nocheck(first, (const char *)cut.ptr, cut.len) == 0)
        return root;
    json_decref(root);
    return NULL;
}

/* Of calls that were scanned but not parsed; empty if the first id is no string or number. */
static struct td_bytes first_id(const struct node_rpc_part *parts, uint32_t count)
{
    struct td_bytes id = td_bytes_of(NULL, 0);
    for (uint32_t i = 0; i < count && id.len == 0; i++)
        id = parts[i].id;
    if (id.len == 0 || id.ptr[0] == '[' || id.ptr[0] == '{')
        return td_bytes_of(NULL, 0);
    json_t *v =
        json_loadb((const char *)id.ptr, id.len, JSON_DECODE_INT_AS_REAL | JSON_DECODE_ANY, NULL);
    id.len = is_id(v) ? id.len : 0;
    json_decref(v);
    return id;
}

void node_rpc_request_parse(struct node_rpc_request *q, struct node_rpc_worker *w)
{
    struct node_rpc_part *parts = w->parts;
    q->allowance = q->rpc->backend.answer_bytes_max;
    q->scan = node_rpc_scan(q->body, parts, q->rpc->batch_max, &q->count, &q->batch);
    if (q->scan == NODE_RPC_SCAN_OK && !td_json_affordable(q->body))
        q->scan = NODE_RPC_SCAN_DENSE;
    if (q->scan == NODE_RPC_SCAN_LONG_BATCH)
        q->refused_id = first_id(parts, q->count);
    if (q->scan != NODE_RPC_SCAN_OK) {
        q->count = 0;
        return;
    }
    q->calls = calloc(q->count, sizeof *q->calls);
    if (q->calls == NULL) {
        q->count = 0;
        q->nomem = true;
        return;
    }
    for (uint32_t i = 0; i < q->count; i++) {
        struct node_rpc_call *c = &q->calls[i];
        *c = (struct node_rpc_call){.rpc = q->rpc, .request = q};
        node_text_init(&c->out, q->rpc->backend.answer_bytes_max);
        c->root = parse_call(&parts[i]);
        if (c->root == NULL) {
            q->scan = NODE_RPC_SCAN_MALFORMED;
            return;
        }
        read_call(c, &parts[i]);
    }
}

static void free_json(struct node_rpc_call *c)
{
    json_decref(c->root);
    c->params = c->root = NULL;
}

void node_rpc_request_prepare(struct node_rpc_request *q, struct node_rpc_worker *w)
{
    if (q->scan != NODE_RPC_SCAN_OK)
        return;
    for (uint32_t i = 0; i < q->count; i++)
        if (q->calls[i].method != NULL)
            node_rpc_call_part(&q->calls[i], q->calls[i].method->prepare, w);
    node_rpc_recover_senders(q->calls, q->count, w);
    /* Transactions have been copied out of their JSON, and the loop need not free that. */
    for (uint32_t i = 0; i < q->count; i++)
        if (q->calls[i].signed_tx != NULL)
            free_json(&q->calls[i]);
}

void node_rpc_request_loop(struct node_rpc_request *q)
{
    for (uint32_t i = 0; q->scan == NODE_RPC_SCAN_OK && i < q->count; i++)
        if (q->calls[i].method != NULL)
            node_rpc_call_part(&q->calls[i], q->calls[i].method->loop, NULL);
}

bool node_rpc_request_unfinished(const struct node_rpc_request *q)
{
    for (uint32_t i = 0; q->scan == NODE_RPC_SCAN_OK && i < q->count; i++)
        if (!q->calls[i].done && q->calls[i].method != NULL && q->calls[i].method->finish != NULL)
            return true;
    return false;
}

bool node_rpc_request_answered(const struct node_rpc_request *q)
{
    for (uint32_t i = 0; i < q->count; i++)
        if (!q->calls[i].done)
            return false;
    return true;
}

void node_rpc_request_finish(struct node_rpc_request *q, struct node_rpc_worker *w)
{
    for (uint32_t i = 0; i < q->count; i++)
        if (q->calls[i].method != NULL)
            node_rpc_call_part(&q->calls[i], q->calls[i].method->finish, w);
}

static void put_error_for(struct node_text *t, struct td_bytes id, int code, const char *message)
{
    char text[24];
    snprintf(text, sizeof text, "%d", code);
    node_text_raw(t, "{\"jsonrpc\":\"2.0\",\"id\":");
    if (id.len == 0)
        node_text_null(t);
    else
        node_text_put(t, (const char *)id.ptr, id.len);
    node_text_raw(t, ",\"error\":{\"code\":");
    node_text_raw(t, text);
    node_text_key(t, "message");
    node_text_cstring(t, message);
    node_text_raw(t, "}}");
}

static void put_error(struct node_text *t, int code, const char *message)
{
    put_error_for(t, td_bytes_of(NULL, 0), code, message);
}

static void put_call(struct node_text *t, struct node_rpc_call *c)
{
    char code[24];
    if (!c->done)
        node_rpc_fail(c, NODE_RPC_INTERNAL, "no answer");
    if (c->id.len == 0)
        return;
    node_text_item(t);
    node_text_raw(t, "{\"jsonrpc\":\"2.0\",\"id\":");
    node_text_put(t, (const char *)c->id.ptr, c->id.len);
    if (c->code == 0) {
        node_text_key(t, "result");
        node_text_put(t, c->out.ptr, c->out.len);
    } else {
        snprintf(code, sizeof code, "%d", c->code);
        node_text_raw(t, ",\"error\":{\"code\":");
        node_text_raw(t, code);
        node_text_raw(t, ",");
        node_text_put(t, c->out.ptr, c->out.len);
        node_text_raw(t, "}");
    }
    node_text_raw(t, "}");
}

static bool put_refusal(struct node_text *out, const struct node_rpc_request *q)
{
    char message[96];
    switch (q->scan) {
    case NODE_RPC_SCAN_MALFORMED:
        put_error(out, NODE_RPC_PARSE, "parse error: not JSON");
        return true;
    case NODE_RPC_SCAN_DEPTH:
        put_error(out, NODE_RPC_PARSE, "parse error: nested deeper than 64");
        return true;
    case NODE_RPC_SCAN_DENSE:
        put_error(out, NODE_RPC_PARSE, "parse error: " TD_JSON_TOO_DENSE);
        return true;
    case NODE_RPC_SCAN_EMPTY_BATCH:
        put_error(out, NODE_RPC_REQUEST, "empty batch");
        return true;
    case NODE_RPC_SCAN_LONG_BATCH:
        snprintf(message, sizeof message,
                 "batch too large: more than %u calls (rpc.max_batch_calls): send several",
                 q->rpc->batch_max);
        node_text_open(out, '[');
        put_error_for(out, q->refused_id, NODE_RPC_REQUEST, message);
        node_text_close(out, ']');
        return true;
    case NODE_RPC_SCAN_OK:
        break;
    }
    if (q->nomem)
        put_error(out, NODE_RPC_INTERNAL, "out of memory");
    return q->nomem;
}

void node_rpc_request_text(struct node_rpc_request *q, struct node_text *out)
{
    /* Results and data within the allowance, ids within the body, and a text for each call. */
    node_text_init(out, q->rpc->backend.answer_bytes_max + q->body.len +
                            ((size_t)q->count + 1u) * 8u * MESSAGE_BYTES);
    if (put_refusal(out, q))
        return;
    if (q->batch)
        node_text_open(out, '[');
    for (uint32_t i = 0; i < q->count; i++)
        put_call(out, &q->calls[i]);
    if (q->batch)
        node_text_close(out, ']');
    if (q->batch && out->len == 2)
        out->len = 0; /* notifications alone: nothing, not an empty batch */
    if (out->failed) {
        node_text_free(out);
        node_text_init(out, MESSAGE_BYTES);
        put_error(out, NODE_RPC_LIMIT, "answer too large: ask for less");
    }
}

void node_rpc_request_seal(struct node_rpc_request *q)
{
    node_rpc_request_text(q, &q->answer);
    q->sealed = true;
    for (uint32_t i = 0; i < q->count; i++) {
        struct node_rpc_call *c = &q->calls[i];
        free_json(c);
        node_text_free(&c->out);
        if (c->method == NULL || c->method->replied == NULL) {
            free(c->keep);
            c->keep = c->signed_tx = NULL;
        }
    }
}

void node_rpc_request_reset(struct node_rpc_request *q)
{
    for (uint32_t i = 0; i < q->count; i++) {
        struct node_rpc_call *c = &q->calls[i];
        if (c->wait.on)
            q->rpc->waiting_calls--;
        json_decref(c->root);
        node_text_free(&c->out);
        free(c->keep);
    }
    node_text_free(&q->answer);
    free(q->calls);
    q->calls = NULL;
    q->count = 0;
}
