/* What subscriptions and pending filters are told: new transactions and new blocks. */
#include <stdlib.h>
#include <string.h>

#include "common/codes.h"
#include "node/rpc/filters/filters.h"

/* Messages that the loop pushes in one turn; a block with more takes several rounds. */
#define ROUND_BYTES ((size_t)4 << 20)
#define ENVELOPE_BYTES 256u
#define EMPTY_BLOCKS_TOLD 1024u

static void begin_push(struct node_text *t, const struct node_rpc_id *id)
{
    node_text_raw(t, "{\"jsonrpc\":\"2.0\",\"method\":\"eth_subscription\",\"params\":{"
                     "\"subscription\":");
    node_text_hex(t, id->b, sizeof id->b);
    node_text_key(t, "result");
}

static void end_push(struct node_text *t)
{
    node_text_raw(t, "}}");
}

/* Who cannot be told is gone, or too slow to stay. */
static void push(struct node_rpc *r, struct node_rpc_sub *s, struct td_bytes text)
{
    if (!node_http_push(s->port->http, s->conn, text) && s->used)
        node_rpc_sub_drop(r->filters, s);
}

/* The same result to every subscription of a kind that is to hear of block `height`. */
static void push_all(struct node_rpc *r, enum node_rpc_sub_kind kind, uint64_t height,
                     const struct node_text *result)
{
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX && r->filters->sub_count > 0 && !result->failed;
         i++) {
        struct node_rpc_sub *s = &r->filters->subs[i];
        struct node_text text;
        if (!s->started || s->kind != kind || height < s->from)
            continue;
        node_text_init(&text, result->len + ENVELOPE_BYTES);
        begin_push(&text, &s->id);
        node_text_put(&text, result->ptr, result->len);
        end_push(&text);
        if (!text.failed)
            push(r, s, td_bytes_of(text.ptr, text.len));
        node_text_free(&text);
    }
}

/* ---- a new transaction */

static bool is_subscribed(const struct node_rpc_filters *t, enum node_rpc_sub_kind kind)
{
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX && t->sub_count > 0; i++)
        if (t->subs[i].started && t->subs[i].kind == kind)
            return true;
    return false;
}

static bool put_pooled(struct node_text *out, const struct node_rpc_backend *b,
                       const struct td_hash *hash)
{
    struct node_mempool_tx pooled;
    struct td_arena arena;
    struct exec_tx tx;
    if (!node_mempool_find(b->mempool(b->self), hash, &pooled))
        return false;
    const size_t room = EXEC_TX_ARENA_BYTES(pooled.raw.len);
    void *lists = malloc(room);
    td_arena_init(&arena, lists, lists == NULL ? 0 : room);
    const bool decoded =
        exec_tx_decode(&tx, &arena, pooled.raw, b->genesis->chain_id) == EXEC_TX_OK;
    tx.sender = pooled.sender;
    if (decoded)
        node_rpc_put_tx(out, &tx, NULL, NULL);
    free(lists);
    return decoded && !out->failed;
}

/* Into the ring; `json` is copied unless it is NULL. */
static void remember(struct node_rpc_filters *t, const struct td_hash *hash,
                     const struct node_text *json)
{
    const size_t bytes = json == NULL ? 0 : json->len;
    while (t->json_first < t->pending_count &&
           (t->pending_count - t->json_first >= NODE_RPC_PENDING_MAX ||
            t->json_bytes + bytes > NODE_RPC_PENDING_BYTES_MAX)) {
        struct node_rpc_pending_tx *oldest = &t->pending[t->json_first++ % NODE_RPC_PENDING_MAX];
        t->json_bytes -= oldest->json_bytes;
        free(oldest->json);
        *oldest = (struct node_rpc_pending_tx){.hash = oldest->hash};
    }
    struct node_rpc_pending_tx *p = &t->pending[t->pending_count++ % NODE_RPC_PENDING_MAX];
    *p = (struct node_rpc_pending_tx){.hash = *hash, .json = bytes == 0 ? NULL : malloc(bytes)};
    if (p->json == NULL)
        return;
    memcpy(p->json, json->ptr, bytes);
    p->json_bytes = bytes;
    t->json_bytes += bytes;
}

void node_rpc_filters_pending(struct node_rpc *r, const struct td_hash *hash)
{
    struct node_rpc_filters *t = r->filters;
    struct node_text text;
    node_text_init(&text, NODE_RPC_PENDING_BYTES_MAX);
    const bool whole = (t->full_filter_count > 0 || is_subscribed(t, NODE_RPC_SUB_PENDING_FULL)) &&
                       put_pooled(&text, &r->backend, hash);
    remember(t, hash, whole && t->full_filter_count > 0 ? &text : NULL);
    if (whole)
        push_all(r, NODE_RPC_SUB_PENDING_FULL, UINT64_MAX, &text);
    if (t->sub_count > 0) {
        text.len = 0;
        text.failed = false;
        node_text_hex(&text, hash->b, TD_HASH_BYTES);
        push_all(r, NODE_RPC_SUB_PENDING, UINT64_MAX, &text);
    }
    node_text_free(&text);
}

/* ---- telling a block: read and formatted by a worker, pushed by the loop */

/* A subscription to logs or receipts as the worker sees it. */
struct listener {
    bool receipts;
    struct node_rpc_id id;
    struct node_rpc_criteria *criteria; /* shared; released on the loop */
};

struct message {
    struct node_rpc_id id;
    size_t from, len; /* of `logs` */
};

struct tell {
    struct node_rpc_job job;
    struct node_rpc *rpc;
    uint64_t height;
    uint32_t listener_count;
    struct listener *listeners;
    uint32_t listener_at,
        log_at;   /* where the next round goes on; a log by its index in the block */
    bool heads;   /* somebody listens */
    bool payload; /* receipts are wanted, and need it */
    enum td_error err;
    struct node_text head; /* the block's head */
    struct node_text logs; /* whole messages */
    uint32_t message_count, message_cap;
    struct message *messages;
};

static void tell_drop(struct node_rpc_job *job)
{
    struct tell *k = (struct tell *)job;
    for (uint32_t i = 0; i < k->listener_count; i++)
        node_rpc_criteria_release(k->listeners[i].criteria);
    node_text_free(&k->head);
    node_text_free(&k->logs);
    free(k->listeners);
    free(k->messages);
    free(k);
}

static bool add_message(struct tell *k, const struct message *m)
{
    if (k->message_count == k->message_cap) {
        uint32_t cap = k->message_cap == 0 ? 64 : 2u * k->message_cap;
        struct message *more = realloc(k->messages, cap * sizeof *more);
        if (more == NULL)
            return false;
        k->messages = more;
        k->message_cap = cap;
    }
    k->messages[k->message_count++] = *m;
    return true;
}

/* The message that began at `from`. */
static enum td_error end_message(struct tell *k, const struct listener *l, size_t from)
{
    end_push(&k->logs);
    const struct message m = {.id = l->id, .from = from, .len = k->logs.len - from};
    return k->logs.failed || !add_message(k, &m) ? TD_E_LIMIT : TD_OK;
}

/* From k->log_at on; *whole: to the block's end, else the round is full. */
static enum td_error tell_logs(struct tell *k, const struct node_block *block,
                               const struct listener *l, bool *whole)
{
    const struct node_rpc_site site = node_rpc_site_of(block);
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < block->receipt_count; i++) {
        const struct node_receipt *r = &block->receipts[i];
        for (uint32_t n = 0; n < r->log_count && err == TD_OK; n++) {
            const size_t from = k->logs.len;
            if (r->first_log + n < k->log_at || !node_rpc_log_matches(l->criteria, &r->logs[n]))
                continue;
            if (from >= ROUND_BYTES) {
                k->log_at = r->first_log + n;
                *whole = false;
                return TD_OK;
            }
            begin_push(&k->logs, &l->id);
            node_rpc_put_log(&k->logs, &site, r, n);
            err = end_message(k, l, from);
        }
    }
    return err;
}

/* For each receipt its alias, or else its hash; NULL if the arena is full.  An alias can cost a
 * hash of 16 KiB, so all listeners share them. */
static const struct td_hash *aliases_of(const struct tell *k, const struct node_block *block,
                                        struct td_arena *arena)
{
    struct td_hash *aliases = TD_ARENA_NEW(arena, struct td_hash, block->receipt_count);
    for (uint32_t i = 0; aliases != NULL && i < block->receipt_count; i++) {
        const struct node_receipt *r = &block->receipts[i];
        if (!k->payload || node_rpc_request_alias(&k->rpc->backend, &aliases[i],
                                                  block->payload[r->payload_index]) == NULL)
            aliases[i] = r->hash;
    }
    return aliases;
}

/* One message with all of the block's receipts that are wanted, or none. */
static enum td_error tell_receipts(struct tell *k, const struct node_block *block,
                                   const struct td_hash *aliases, const struct listener *l,
                                   struct td_arena *arena)
{
    const size_t from = k->logs.len;
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < block->receipt_count && err == TD_OK && !k->logs.failed; i++) {
        if (!node_rpc_hash_matches(l->criteria, &block->receipts[i].hash) &&
            !node_rpc_hash_matches(l->criteria, &aliases[i]))
            continue;
        if (k->logs.len == from) {
            begin_push(&k->logs, &l->id);
            node_text_open(&k->logs, '[');
        }
        node_text_item(&k->logs);
        err = node_rpc_put_block_receipt(&k->logs, &k->rpc->backend, block, &block->receipts[i],
                                         NODE_RPC_LOGS_FULL, arena);
    }
    if (err != TD_OK || k->logs.len == from)
        return err;
    node_text_close(&k->logs, ']');
    return end_message(k, l, from);
}

static void tell_work(struct node_rpc_job *job, struct node_rpc_worker *w)
{
    struct tell *k = (struct tell *)job;
    struct node_block block;
    td_arena_reset(&w->arena);
    k->err = node_rpc_block_load(w, k->height, k->payload, true, &block);
    if (k->err != TD_OK)
        return;
    const struct td_hash *aliases = aliases_of(k, &block, &w->arena);
    if (aliases == NULL)
        k->err = TD_E_NOSPACE;
    if (k->heads)
        node_rpc_put_head(&k->head, &w->rpc->backend, &block);
    while (k->listener_at < k->listener_count && k->err == TD_OK && k->logs.len < ROUND_BYTES) {
        const struct listener *l = &k->listeners[k->listener_at];
        bool whole = true;
        k->err = l->receipts ? tell_receipts(k, &block, aliases, l, &w->arena)
                             : tell_logs(k, &block, l, &whole);
        if (whole) {
            k->listener_at++;
            k->log_at = 0;
        }
    }
}

static void start_tell(struct node_rpc *r);

/* False: the block is told. */
static bool next_round(struct node_rpc *r, struct tell *k)
{
    while (k->listener_at < k->listener_count &&
           node_rpc_sub_find(r, &k->listeners[k->listener_at].id) == NULL) {
        k->listener_at++;
        k->log_at = 0;
    }
    if (k->err != TD_OK || k->listener_at == k->listener_count)
        return false;
    k->heads = false;
    k->head.len = k->logs.len = 0;
    k->message_count = 0;
    return node_rpc_pool_add(&r->pool, &k->job, true);
}

static void tell_done(struct node_rpc_job *job, struct node_rpc *r)
{
    struct tell *k = (struct tell *)job;
    if (r->filters->stale) {
        r->filters->stale = false;
        k->head.len = k->message_count = 0;
        k->listener_at = k->listener_count;
    }
    if (k->head.len > 0)
        push_all(r, NODE_RPC_SUB_HEADS, k->height, &k->head);
    for (uint32_t i = 0; i < k->message_count; i++) {
        const struct message *m = &k->messages[i];
        struct node_rpc_sub *s = node_rpc_sub_find(r, &m->id);
        if (s != NULL)
            push(r, s, td_bytes_of(k->logs.ptr + m->from, m->len));
    }
    if (next_round(r, k))
        return;
    if (k->err != TD_OK && r->log != NULL)
        td_log_put(
            r->log,
            &(struct td_log_event){
                .level = TD_LOG_WARN,
                .mod = "rpc",
                .msg = "subscribers were not told all of a block",
                .code = NODE_T_RPC_SUBSCRIBERS,
                .hint = "narrower log subscriptions, or the database's state",
                .fields = (const struct td_log_field[]){TD_LOG_U64("h", k->height),
                                                        TD_LOG_STR("why", td_error_text(k->err))},
                .field_count = 2});
    tell_drop(job);
    r->filters->busy = false;
    start_tell(r);
}

static void listen_in(struct tell *k, struct node_rpc_filters *t)
{
    for (uint32_t i = 0; i < NODE_RPC_SUBS_MAX; i++) {
        struct node_rpc_sub *s = &t->subs[i];
        if (!s->started || k->height < s->from)
            continue;
        k->heads |= s->kind == NODE_RPC_SUB_HEADS;
        if (s->criteria == NULL || !node_rpc_range_has(s->criteria, k->height))
            continue;
        const bool receipts = s->kind == NODE_RPC_SUB_RECEIPTS;
        k->payload |= receipts;
        s->criteria->refs++;
        k->listeners[k->listener_count++] = (struct listener){receipts, s->id, s->criteria};
    }
}

/* A source may make millions of empty blocks in one call, of which only the last are told. */
static uint64_t next_to_tell(const struct node_rpc *r)
{
    const struct node_rpc_filters *t = r->filters;
    const struct node_rpc_backend *b = &r->backend;
    if (b->source == NULL || t->target - t->told <= EMPTY_BLOCKS_TOLD)
        return t->told + 1u;
    const uint64_t filled = b->source->next_filled(b->self, t->told + 1u);
    const uint64_t tail = t->target - EMPTY_BLOCKS_TOLD + 1u;
    return filled < tail ? filled : tail;
}

static void start_tell(struct node_rpc *r)
{
    struct node_rpc_filters *t = r->filters;
    if (t->sub_count == 0)
        t->told = t->target;
    if (t->busy || t->told >= t->target)
        return;
    struct tell *k = calloc(1, sizeof *k);
    if (k != NULL)
        k->listeners = calloc(NODE_RPC_SUBS_MAX, sizeof *k->listeners);
    if (k == NULL || k->listeners == NULL) {
        free(k); /* the next block tries again */
        return;
    }
    t->told = next_to_tell(r);
    k->job = (struct node_rpc_job){.work = tell_work, .done = tell_done, .drop = tell_drop};
    k->rpc = r;
    k->height = t->told;
    node_text_init(&k->head, NODE_RPC_ANSWER_BYTES_DEFAULT);
    node_text_init(&k->logs,
                   ROUND_BYTES + 3u * r->backend.answer_bytes_max); /* below a connection's queue */
    listen_in(k, t);
    t->busy = true;
    (void)node_rpc_pool_add(&r->pool, &k->job, true);
}

void node_rpc_filters_block(struct node_rpc *r, uint64_t height)
{
    if (height > r->filters->target)
        r->filters->target = height;
    start_tell(r);
}
