/* eth_getLogs, filters and subscriptions. */
#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "node/rpc/filters/filters.h"

static void get_logs(struct node_rpc_call *c)
{
    if (!node_rpc_params(c, 1, 1))
        return;
    const struct node_rpc_criteria *k = node_rpc_param_criteria(c, 0);
    if (k != NULL && node_rpc_put_logs_named(c, k))
        node_rpc_answer(c);
}

/* ---- new ones */

static void new_filter(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 1, 1))
        (void)node_rpc_param_criteria(c, 0);
}

static void no_arguments(struct node_rpc_call *c)
{
    (void)node_rpc_params(c, 0, 0);
}

static void add(struct node_rpc_call *c, enum node_rpc_filter_kind kind)
{
    const struct node_rpc_filter *f = node_rpc_filter_add(c->rpc, kind, c->keep);
    if (f == NULL) {
        node_rpc_fail(c, NODE_RPC_LIMIT, "too many filters: at most %u", NODE_RPC_FILTERS_MAX);
        return;
    }
    c->keep = NULL; /* the filter's now */
    node_text_hex(&c->out, f->id.b, sizeof f->id.b);
    node_rpc_answer(c);
}

static void add_logs(struct node_rpc_call *c)
{
    add(c, NODE_RPC_FILTER_LOGS);
}

static void add_blocks(struct node_rpc_call *c)
{
    add(c, NODE_RPC_FILTER_BLOCKS);
}

static void new_pending(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 1))
        (void)node_rpc_param_bool(c, 0);
}

static void add_pending(struct node_rpc_call *c)
{
    add(c, node_rpc_param_bool(c, 0) ? NODE_RPC_FILTER_PENDING_FULL : NODE_RPC_FILTER_PENDING);
}

/* ---- asking one */

/* An id from its argument: kept for the loop.  Any string is one, and most are nobody's. */
static void read_id(struct node_rpc_call *c)
{
    const json_t *v = node_rpc_param(c, 0);
    if (node_rpc_params(c, 1, 1) && !json_is_string(v))
        node_rpc_bad(c, (struct node_rpc_place){.argument = 0}, "want an id");
    struct node_rpc_id *id = c->done ? NULL : node_rpc_keep(c, sizeof *id);
    if (id != NULL && td_hex_decode_fixed(id->b, sizeof id->b, TD_HEX_PREFIXED,
                                          json_string_value(v), json_string_length(v)) != TD_OK)
        memset(id, 0, sizeof *id);
}

static struct node_rpc_filter *find(struct node_rpc_call *c)
{
    struct node_rpc_id id = *(const struct node_rpc_id *)c->keep;
    struct node_rpc_filter *f = node_rpc_filter_find(c->rpc, &id);
    if (f == NULL)
        node_rpc_fail(c, NODE_RPC_SERVER, "filter not found");
    return f;
}

/* What a worker is to read for a filter. */
struct reading {
    struct node_rpc_id id; /* first, where c->keep had it; zero: nothing to put back */
    bool blocks;
    uint64_t from, to;
    uint64_t next; /* the first block that was not told */
    bool named;    /* the blocks that the criteria name */
    /* behind it: a copy of the filter's criteria */
};

static struct node_rpc_criteria *criteria_of(struct reading *k)
{
    _Static_assert(sizeof *k % _Alignof(struct node_rpc_criteria) == 0, "stands right behind");
    return (struct node_rpc_criteria *)(void *)(k + 1);
}

static void answer_pending(struct node_rpc_call *c, struct node_rpc_filter *f)
{
    const struct node_rpc_filters *t = c->rpc->filters;
    uint64_t first = t->json_first; /* of those kept */
    if (f->kind == NODE_RPC_FILTER_PENDING)
        first =
            t->pending_count > NODE_RPC_PENDING_MAX ? t->pending_count - NODE_RPC_PENDING_MAX : 0;
    if (f->next < first) {
        /* Half of what is kept is given up, too, or the next arrival would fail the next poll. */
        const uint64_t resume = first + (t->pending_count - first) / 2u;
        node_rpc_fail(c, NODE_RPC_LIMIT,
                      "the filter has missed %" PRIu64
                      " transactions: poll more often, or subscribe",
                      resume - f->next);
        f->next = resume;
        return;
    }
    node_text_open(&c->out, '[');
    for (uint64_t n = f->next; n < t->pending_count; n++) {
        const struct node_rpc_pending_tx *p = &t->pending[n % NODE_RPC_PENDING_MAX];
        if (f->kind == NODE_RPC_FILTER_PENDING) {
            node_text_item(&c->out);
            node_text_hex(&c->out, p->hash.b, TD_HASH_BYTES);
        } else if (p->json != NULL) {
            node_text_item(&c->out);
            node_text_put(&c->out, p->json, p->json_bytes);
        }
    }
    node_text_close(&c->out, ']');
    if (!c->out.failed)
        f->next = t->pending_count;
    node_rpc_answer(c);
}

/* Copies what the filter says into c->keep. */
static struct reading *keep_reading(struct node_rpc_call *c, const struct node_rpc_filter *f)
{
    size_t bytes = f->criteria == NULL ? 0 : node_rpc_criteria_bytes(f->criteria);
    struct reading *k = node_rpc_keep_copy(c, sizeof *k + bytes);
    if (k != NULL && bytes > 0)
        memcpy(criteria_of(k), f->criteria, bytes);
    return k;
}

/* A filter that pruning has overtaken fails once.  It goes on from the oldest block at its next
 * poll, not at this one: that block may be gone by then as well.  False: nothing to read. */
static bool skip_pruned(struct node_rpc_call *c, struct node_rpc_filter *f, struct reading *k,
                        uint64_t earliest)
{
    if (k->from >= earliest)
        return true;
    if (!f->overtaken) {
        f->overtaken = true;
        node_rpc_fail_pruned(c, k->from);
        return false;
    }
    f->overtaken = false;
    f->next = k->next = k->from = earliest;
    return k->from <= k->to;
}

static void filter_changes(struct node_rpc_call *c)
{
    struct node_rpc_filter *f = find(c);
    const struct node_rpc_heads heads = c->rpc->backend.heads(c->rpc->backend.self);
    if (f == NULL)
        return;
    if (f->kind == NODE_RPC_FILTER_PENDING || f->kind == NODE_RPC_FILTER_PENDING_FULL) {
        answer_pending(c, f);
        return;
    }
    struct reading *k = keep_reading(c, f);
    if (k == NULL)
        return;
    k->blocks = f->kind == NODE_RPC_FILTER_BLOCKS;
    k->from = f->next;
    k->to = k->blocks ? heads.latest : node_rpc_block_now(&f->criteria->to, &heads);
    if (k->to > heads.latest)
        k->to = heads.latest;
    if (!k->blocks && node_rpc_block_is_fixed(&f->criteria->from) &&
        f->criteria->from.number > k->from)
        k->from = f->criteria->from.number;
    k->next = k->from;
    if (!k->blocks && f->criteria->by_hash) /* a block that exists already has no changes */
        k->to = k->from - 1u;
    if (k->from > k->to || !skip_pruned(c, f, k, heads.earliest))
        return;
    if (k->to - k->from >= NODE_RPC_LOG_BLOCKS_MAX && (k->blocks || c->rpc->backend.source == NULL))
        k->to = k->from + NODE_RPC_LOG_BLOCKS_MAX - 1u;
    f->next = k->to + 1u; /* at once, so that a second poll under way does not get the same */
    k->id = f->id;
}

/* Blocks that the answer had no room or time for, or that could not be read, are told next time. */
static void put_back(struct node_rpc_call *c)
{
    struct node_rpc_filter *f = c->keep == NULL ? NULL : node_rpc_filter_find(c->rpc, c->keep);
    const struct reading *k = c->keep;
    if (f == NULL || f->kind == NODE_RPC_FILTER_PENDING || f->kind == NODE_RPC_FILTER_PENDING_FULL)
        return;
    if (k->next <= k->to && k->next < f->next)
        f->next = k->next;
}

static void filter_logs(struct node_rpc_call *c)
{
    struct node_rpc_filter *f = find(c);
    if (f == NULL)
        return;
    if (f->kind != NODE_RPC_FILTER_LOGS) {
        node_rpc_fail(c, NODE_RPC_SERVER, "filter not found");
        return;
    }
    struct reading *k = keep_reading(c, f);
    if (k != NULL)
        k->named = true;
}

static void read_filter(struct node_rpc_call *c)
{
    struct reading *k = c->keep;
    struct node_block block;
    if (!k->blocks) {
        if (k->named ? node_rpc_put_logs_named(c, criteria_of(k))
                     : node_rpc_put_logs(c, criteria_of(k), k->from, k->to, &k->next))
            node_rpc_answer(c);
        return;
    }
    node_text_open(&c->out, '[');
    for (uint64_t n = k->from; n <= k->to && !c->done; n++) {
        struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
        if (node_rpc_load(c, n, false, false, &block) == TD_OK) {
            node_text_item(&c->out);
            node_text_hex(&c->out, block.execution.hash.b, TD_HASH_BYTES);
        }
        td_arena_rewind(&c->worker->arena, mark);
    }
    if (!c->done)
        node_text_close(&c->out, ']');
    node_rpc_answer(c);
    if (c->code == 0)
        k->next = k->to + 1u;
}

static void uninstall(struct node_rpc_call *c)
{
    struct node_rpc_filter *f = node_rpc_filter_find(c->rpc, (const struct node_rpc_id *)c->keep);
    if (f != NULL)
        node_rpc_filter_remove(c->rpc->filters, f);
    node_rpc_answer_bool(c, f != NULL);
}

/* ---- subscriptions */

static const char *const SUB_NAMES[] = {[NODE_RPC_SUB_HEADS] = "newHeads",
                                        [NODE_RPC_SUB_LOGS] = "logs",
                                        [NODE_RPC_SUB_PENDING] = "newPendingTransactions",
                                        [NODE_RPC_SUB_RECEIPTS] = "transactionReceipts"};

/* -1: none of that name. */
static int sub_kind(const struct node_rpc_call *c)
{
    const char *name = json_string_value(node_rpc_param(c, 0));
    for (int i = 0; name != NULL && i < (int)(sizeof SUB_NAMES / sizeof SUB_NAMES[0]); i++)
        if (strcmp(name, SUB_NAMES[i]) == 0)
            return i;
    return -1;
}

static bool is_socket(struct node_rpc_call *c)
{
    if (c->request->conn == 0)
        node_rpc_fail(c, NODE_RPC_METHOD, "notifications not supported: use a WebSocket");
    return !c->done;
}

static void subscribe(struct node_rpc_call *c)
{
    if (!is_socket(c) || !node_rpc_params(c, 1, 2))
        return;
    int kind = sub_kind(c);
    const json_t *name = node_rpc_param(c, 0);
    const struct node_rpc_criteria *k =
        kind == NODE_RPC_SUB_LOGS ? node_rpc_param_criteria(c, 1) : NULL;
    if (k != NULL && (k->to.safe || k->to.finalized)) /* logs are pushed at once */
        node_rpc_fail(c, NODE_RPC_PARAMS, "invalid block range params");
    else if (k != NULL && k->by_hash)
        node_rpc_bad(c, (struct node_rpc_place){1, "blockHash"},
                     "a subscription tells of new blocks; use eth_getLogs");
    else if (kind == NODE_RPC_SUB_HEADS && !node_rpc_is_blank(node_rpc_param(c, 1)))
        (void)node_rpc_params(c, 1, 1);
    else if (kind == NODE_RPC_SUB_RECEIPTS)
        (void)node_rpc_param_hashes(c, 1);
    else if (kind == NODE_RPC_SUB_PENDING)
        (void)node_rpc_param_bool(c, 1);
    else if (kind < 0)
        node_rpc_fail(c, NODE_RPC_METHOD, "no \"%.64s\" subscription in eth namespace",
                      json_is_string(name) ? json_string_value(name) : "");
}

static void add_sub(struct node_rpc_call *c)
{
    if (c->request->gone) {
        node_rpc_fail(c, NODE_RPC_SERVER, "connection closed");
        return;
    }
    if (node_rpc_sub_count(c->rpc, c->request) >= NODE_RPC_SUBS_PER_CONN_MAX) {
        node_rpc_fail(c, NODE_RPC_LIMIT, "too many subscriptions: at most %u a connection",
                      NODE_RPC_SUBS_PER_CONN_MAX);
        return;
    }
    enum node_rpc_sub_kind kind = (enum node_rpc_sub_kind)sub_kind(c);
    if (kind == NODE_RPC_SUB_PENDING && node_rpc_param_bool(c, 1))
        kind = NODE_RPC_SUB_PENDING_FULL;
    struct node_rpc_sub *s = node_rpc_sub_add(c->rpc, kind, c->request, c->keep);
    if (s == NULL) {
        node_rpc_fail(c, NODE_RPC_LIMIT, "too many subscriptions: at most %u", NODE_RPC_SUBS_MAX);
        return;
    }
    c->keep = NULL;
    struct node_rpc_id *id = node_rpc_keep(c, sizeof *id);
    if (id != NULL) {
        *id = s->id;
        node_text_hex(&c->out, id->b, sizeof id->b);
    }
    node_rpc_answer(c);
    if (c->code != 0)
        node_rpc_sub_drop(c->rpc->filters, s);
}

/* Not before the client has the id, which in a batch may be blocks later. */
static void start_sub(struct node_rpc_call *c)
{
    struct node_rpc_sub *s = c->code == 0 ? node_rpc_sub_find(c->rpc, c->keep) : NULL;
    if (s == NULL)
        return;
    s->started = true;
    s->from = c->rpc->backend.heads(c->rpc->backend.self).latest + 1u;
}

static void unsubscribe(struct node_rpc_call *c)
{
    if (is_socket(c))
        read_id(c);
}

static void remove_sub(struct node_rpc_call *c)
{
    if (node_rpc_sub_remove(c->rpc, c->request, c->keep))
        node_rpc_answer_bool(c, true);
    else
        node_rpc_fail(c, NODE_RPC_SERVER, "subscription not found");
}

const struct node_rpc_method NODE_RPC_FILTER[] = {
    {.name = "eth_getLogs", .prepare = get_logs},
    {.name = "eth_newFilter", .prepare = new_filter, .loop = add_logs},
    {.name = "eth_newBlockFilter", .prepare = no_arguments, .loop = add_blocks},
    {.name = "eth_newPendingTransactionFilter", .prepare = new_pending, .loop = add_pending},
    {.name = "eth_getFilterChanges",
     .prepare = read_id,
     .loop = filter_changes,
     .finish = read_filter,
     .replied = put_back},
    {.name = "eth_getFilterLogs", .prepare = read_id, .loop = filter_logs, .finish = read_filter},
    {.name = "eth_uninstallFilter", .prepare = read_id, .loop = uninstall},
    {.name = "eth_subscribe", .prepare = subscribe, .loop = add_sub, .replied = start_sub},
    {.name = "eth_unsubscribe", .prepare = unsubscribe, .loop = remove_sub},
    {.name = NULL},
};
