#include "node/rpc/filters/logs.h"

#include <inttypes.h>
#include <string.h>

#include "node/rpc/index/lookups.h"

/* ---- criteria */

static uint32_t word_count(const struct node_rpc_criteria *k)
{
    uint32_t count = k->addr_count;
    for (uint32_t i = 0; i < NODE_RPC_TOPICS_MAX; i++)
        count += k->alternatives[i];
    return count;
}

size_t node_rpc_criteria_bytes(const struct node_rpc_criteria *k)
{
    return sizeof *k + word_count(k) * sizeof k->words[0];
}

static struct node_rpc_place place(size_t i, const char *member)
{
    return (struct node_rpc_place){i, member};
}

/* Counts of what the argument lists, within bounds, into *k; false: answered. */
static bool count_words(struct node_rpc_call *c, size_t i, const json_t *v,
                        struct node_rpc_criteria *k)
{
    const json_t *address = node_rpc_member(v, "address"), *topics = node_rpc_member(v, "topics");
    size_t count = json_is_array(address) ? json_array_size(address) : address != NULL;
    if (count > NODE_RPC_ADDRESSES_MAX)
        node_rpc_fail(
            c, NODE_RPC_SERVER,
            "exceed max addresses or topics per search position: more than 1000 addresses");
    if (topics != NULL && !json_is_array(topics))
        node_rpc_bad(c, place(i, "topics"), "want an array");
    else if (json_array_size(topics) > NODE_RPC_TOPICS_MAX)
        node_rpc_bad(c, place(i, "topics"), "more than 4 topics");
    if (c->done)
        return false;
    k->addr_count = (uint32_t)count;
    k->topic_count = (uint32_t)json_array_size(topics);
    for (uint32_t t = 0; t < k->topic_count; t++) {
        const json_t *topic = json_array_get(topics, t);
        count = json_is_array(topic) ? json_array_size(topic) : !json_is_null(topic);
        if (count > NODE_RPC_ALTERNATIVES_MAX)
            node_rpc_bad(c, place(i, "topics"), "more than 1000 alternatives");
        k->alternatives[t] = (uint32_t)count;
        /* null among alternatives: any */
        for (size_t a = 0; json_is_array(topic) && a < count; a++)
            if (json_is_null(json_array_get(topic, a)))
                k->alternatives[t] = 0;
    }
    return !c->done;
}

static void read_words(struct node_rpc_call *c, size_t i, const json_t *v,
                       struct node_rpc_criteria *k)
{
    const json_t *address = node_rpc_member(v, "address"), *topics = node_rpc_member(v, "topics");
    uint32_t n = 0;
    for (; n < k->addr_count && !c->done; n++) {
        const json_t *one = json_is_array(address) ? json_array_get(address, n) : address;
        struct td_addr addr;
        (void)node_rpc_read_addr(c, place(i, "address"), one, &addr);
        memcpy(k->words[n].b, addr.b, TD_ADDR_BYTES);
    }
    for (uint32_t t = 0; t < k->topic_count; t++) {
        const json_t *topic = json_array_get(topics, t);
        for (uint32_t a = 0; a < k->alternatives[t] && !c->done; a++)
            (void)node_rpc_read_hash(c, place(i, "topics"),
                                     json_is_array(topic) ? json_array_get(topic, a) : topic,
                                     &k->words[n++]);
    }
}

static void read_range(struct node_rpc_call *c, size_t i, const json_t *v,
                       struct node_rpc_criteria *k)
{
    const json_t *from = node_rpc_member(v, "fromBlock"), *to = node_rpc_member(v, "toBlock"),
                 *hash = node_rpc_member(v, "blockHash");
    k->from = k->to = (struct node_rpc_block_ref){.latest = true};
    if (hash != NULL) {
        k->by_hash = node_rpc_read_hash(c, place(i, "blockHash"), hash, &k->hash);
        if (from != NULL || to != NULL)
            node_rpc_fail(c, NODE_RPC_PARAMS,
                          "cannot specify both BlockHash and FromBlock/ToBlock, choose one or the "
                          "other");
        return;
    }
    if (node_rpc_read_block(c, place(i, "fromBlock"), from, &k->from) &&
        node_rpc_read_block(c, place(i, "toBlock"), to, &k->to) &&
        node_rpc_block_is_fixed(&k->from) && node_rpc_block_is_fixed(&k->to) &&
        k->from.number > k->to.number)
        node_rpc_fail(c, NODE_RPC_PARAMS, "invalid block range params");
}

struct node_rpc_criteria *node_rpc_param_criteria(struct node_rpc_call *c, size_t i)
{
    const json_t *v = node_rpc_param(c, i);
    struct node_rpc_criteria counts = {.refs = 1};
    if (v != NULL && !json_is_object(v))
        node_rpc_bad(c, place(i, NULL), "want an object of criteria");
    if (c->done || !count_words(c, i, v, &counts))
        return NULL;
    struct node_rpc_criteria *k = node_rpc_keep(c, node_rpc_criteria_bytes(&counts));
    if (k == NULL)
        return NULL;
    *k = counts;
    read_words(c, i, v, k);
    read_range(c, i, v, k);
    return c->done ? NULL : k;
}

struct node_rpc_criteria *node_rpc_param_hashes(struct node_rpc_call *c, size_t i)
{
    const json_t *v = node_rpc_param(c, i), *list = node_rpc_member(v, "transactionHashes");
    const struct node_rpc_criteria counts = {.refs = 1,
                                             .topic_count = 1,
                                             .alternatives = {(uint32_t)json_array_size(list)},
                                             .from.latest = true,
                                             .to.latest = true};
    if ((v != NULL && !json_is_object(v)) || (list != NULL && !json_is_array(list))) {
        node_rpc_bad(c, place(i, "transactionHashes"), "want an array of at most 200 hashes");
    } else if (json_array_size(list) > NODE_RPC_TX_HASHES_MAX) {
        node_rpc_fail(c, NODE_RPC_SERVER,
                      "exceed max number of transaction hashes allowed per transactionReceipts "
                      "subscription: at most 200 hashes");
    }
    if (c->done)
        return NULL;
    struct node_rpc_criteria *k = node_rpc_keep(c, node_rpc_criteria_bytes(&counts));
    if (k == NULL)
        return NULL;
    *k = counts;
    for (uint32_t n = 0; n < k->alternatives[0]; n++)
        (void)node_rpc_read_hash(c, place(i, "transactionHashes"), json_array_get(list, n),
                                 &k->words[n]);
    return c->done ? NULL : k;
}

bool node_rpc_range_has(const struct node_rpc_criteria *k, uint64_t height)
{
    return (!node_rpc_block_is_fixed(&k->from) || height >= k->from.number) &&
           (!node_rpc_block_is_fixed(&k->to) || height <= k->to.number);
}

/* ---- one log */

static bool is_among(const struct td_hash *words, uint32_t count, const uint8_t *name, size_t len)
{
    for (uint32_t i = 0; i < count; i++)
        if (memcmp(words[i].b, name, len) == 0)
            return true;
    return false;
}

bool node_rpc_hash_matches(const struct node_rpc_criteria *k, const struct td_hash *hash)
{
    return k->alternatives[0] == 0 ||
           is_among(k->words, k->alternatives[0], hash->b, TD_HASH_BYTES);
}

bool node_rpc_log_matches(const struct node_rpc_criteria *k, const struct node_log *log)
{
    const struct td_hash *words = k->words + k->addr_count;
    if (k->addr_count > 0 && !is_among(k->words, k->addr_count, log->addr.b, TD_ADDR_BYTES))
        return false;
    if (k->topic_count > log->topic_count)
        return false;
    for (uint32_t t = 0; t < k->topic_count; words += k->alternatives[t], t++)
        if (k->alternatives[t] > 0 &&
            !is_among(words, k->alternatives[t], log->topic[t].b, TD_HASH_BYTES))
            return false;
    return true;
}

/* ---- blocks that may have one */

#define BITS_WORDS ((NODE_RPC_LOG_BLOCKS_MAX + 63u) / 64u)
/* A range this short is looked at without the index. */
#define DIRECT_BLOCKS 4u

struct search {
    struct node_rpc_call *c;
    struct store_chain_reader *reader;
    uint64_t from, to, deadline_ns;
    uint64_t may[BITS_WORDS]; /* bit i: block from + i */
    uint64_t *heights;        /* [NODE_RPC_LOG_BLOCKS_MAX] */
};

/* By these words graph-node knows to ask for fewer blocks.  It repeats any other query for ever. */
#define RANGE_TOO_LARGE " (block range too large)"

static bool is_late(const struct search *s)
{
    return td_clock_mono_ns(&s->c->rpc->backend.clock) >= s->deadline_ns;
}

static bool in_time(struct search *s)
{
    if (!is_late(s))
        return true;
    node_rpc_fail(s->c, NODE_RPC_LIMIT,
                  "query takes longer than 5 s: ask for fewer blocks" RANGE_TOO_LARGE);
    return false;
}

/* Keep blocks that have one of these names. */
static void narrow(struct search *s, const struct td_hash *words, uint32_t count, size_t len)
{
    struct node_lookup *lookup = node_rpc_lookup(s->c->rpc);
    uint64_t has[BITS_WORDS] = {0};
    for (uint32_t i = 0; i < count && in_time(s); i++) {
        uint32_t found = 0;
        const struct td_bytes name = td_bytes_of(words[i].b, len);
        enum td_error err = store_chain_logs(s->reader, node_log_key(name), s->from, s->to,
                                             s->heights, NODE_RPC_LOG_BLOCKS_MAX, &found);
        if (lookup != NULL && (err == TD_OK || err == TD_E_NOTFOUND))
            err = node_lookup_logs(lookup, has, s->reader, &s->c->worker->arena, name, s->from,
                                   s->to);
        if (err != TD_OK && err != TD_E_NOTFOUND) {
            node_rpc_fail_error(s->c, node_rpc_lookup_explain(s->c, err), "log index");
            return;
        }
        for (uint32_t h = 0; h < found; h++) {
            uint64_t bit = s->heights[h] - s->from;
            has[bit / 64u] |= UINT64_C(1) << (bit % 64u);
        }
    }
    for (uint32_t i = 0; i < BITS_WORDS; i++)
        s->may[i] &= has[i];
}

static void find_blocks(struct search *s, const struct node_rpc_criteria *k)
{
    const struct td_hash *words = k->words + k->addr_count;
    memset(s->may, 0xff, sizeof s->may);
    if (s->to - s->from < DIRECT_BLOCKS)
        return;
    s->heights = TD_ARENA_NEW(&s->c->worker->arena, uint64_t, NODE_RPC_LOG_BLOCKS_MAX);
    if (s->heights == NULL) {
        node_rpc_fail_error(s->c, TD_E_NOSPACE, "logs");
        return;
    }
    if (k->addr_count > 0)
        narrow(s, k->words, k->addr_count, TD_ADDR_BYTES);
    for (uint32_t t = 0; t < k->topic_count && !s->c->done; words += k->alternatives[t], t++)
        if (k->alternatives[t] > 0)
            narrow(s, words, k->alternatives[t], TD_HASH_BYTES);
}

/* ---- their logs */

/* Adds their number to *count. */
static void put_block(struct node_text *out, const struct node_rpc_criteria *k,
                      const struct node_block *block, uint32_t *count)
{
    const struct node_rpc_site site = node_rpc_site_of(block);
    for (uint32_t i = 0; i < block->receipt_count; i++) {
        const struct node_receipt *r = &block->receipts[i];
        for (uint32_t n = 0; n < r->log_count && !out->failed; n++) {
            if (!node_rpc_log_matches(k, &r->logs[n]))
                continue;
            *count += 1u;
            node_text_item(out);
            node_rpc_put_log(out, &site, r, n);
        }
    }
}

/* The logs of block `height`, which began at out.len `before`, exceed a limit. */
static void overflow(const struct search *s, uint64_t height, size_t before, uint64_t *next)
{
    struct node_rpc_call *c = s->c;
    const size_t most = c->rpc->backend.answer_bytes_max;
    if (next == NULL && s->from == s->to) {
        node_rpc_answer(c); /* names the option */
    } else if (next == NULL) {
        node_rpc_fail(c, NODE_RPC_LIMIT,
                      "query returns more than %u logs or %zu MiB: ask for fewer blocks, addresses "
                      "or topics" RANGE_TOO_LARGE,
                      NODE_RPC_LOGS_MAX, most >> 20);
    } else if (before > 1u || c->out.max < most / 2u) {
        c->out.len = before;
        c->out.failed = before == 0;
        *next = height;
    } else {
        node_rpc_fail(c, NODE_RPC_LIMIT,
                      "the logs of block %" PRIu64
                      " exceed %zu MiB and are skipped: narrow the filter, or raise the node's "
                      "rpc.max_answer_bytes",
                      height, most >> 20);
        *next = height + 1u;
    }
}

/* The first block from `n` on that may have such a log; above s->to if there is none. */
static uint64_t candidate(const struct search *s, uint64_t n)
{
    const struct node_rpc_backend *b = &s->c->rpc->backend;
    if (b->source != NULL)
        return b->source->next_filled(b->self, n);
    while (n <= s->to && (s->may[(n - s->from) / 64u] >> ((n - s->from) % 64u) & 1u) == 0)
        n++;
    return n;
}

/* Returns the first block that is not put. */
static uint64_t put_blocks(struct search *s, const struct node_rpc_criteria *k, bool partial)
{
    struct node_rpc_call *c = s->c;
    uint32_t count = 0;
    for (uint64_t n = candidate(s, s->from); n <= s->to; n = candidate(s, n + 1u)) {
        struct node_block block;
        const size_t before = c->out.len;
        if (partial && n > s->from && (count >= NODE_RPC_LOGS_MAX || is_late(s)))
            return n;
        struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
        if ((partial || in_time(s)) && node_rpc_load(c, n, false, true, &block) == TD_OK)
            put_block(&c->out, k, &block, &count);
        td_arena_rewind(&c->worker->arena, mark);
        if (c->done)
            return s->from;
        if (c->out.failed || (!partial && s->from < s->to && count > NODE_RPC_LOGS_MAX)) {
            overflow(s, n, before, partial ? &n : NULL);
            return n;
        }
    }
    return s->to + 1u;
}

/* The index knows nothing of pruned blocks, and would say that they have no logs: block `first`
 * must be there. */
static void search_index(struct search *s, const struct node_rpc_criteria *k, uint64_t first)
{
    struct node_rpc_call *c = s->c;
    const struct td_arena_mark begin = td_arena_mark(&c->worker->arena);
    struct node_block lowest;
    enum td_error err;
    s->reader = node_rpc_reader(c->worker, &err);
    node_rpc_fail_error(c, err, "database");
    const bool held =
        !c->done && (first > s->to || node_rpc_load(c, first, false, true, &lowest) == TD_OK);
    td_arena_rewind(&c->worker->arena, begin);
    if (held && s->from <= s->to)
        find_blocks(s, k);
}

bool node_rpc_put_logs(struct node_rpc_call *c, const struct node_rpc_criteria *k, uint64_t from,
                       uint64_t to, uint64_t *next)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct search s = {.c = c,
                       .from = from,
                       .to = to,
                       .deadline_ns = td_clock_mono_ns(&c->rpc->backend.clock) + NODE_RPC_CALL_NS};
    if (b->source == NULL && from <= to && to - from >= NODE_RPC_LOG_BLOCKS_MAX) {
        node_rpc_fail(c, NODE_RPC_LIMIT,
                      "range of %" PRIu64 " blocks: at most %u at a time" RANGE_TOO_LARGE,
                      to - from + 1u, NODE_RPC_LOG_BLOCKS_MAX);
        return false;
    }
    node_text_open(&c->out, '[');
    const uint64_t first = from == 0 ? 1u : from;
    if (b->source != NULL)
        b->source->older_logs(b->self, c, k, from, to);
    else
        search_index(&s, k, first);
    const uint64_t reached = c->done || from > to ? from : put_blocks(&s, k, next != NULL);
    if (!c->done && first <= to && first < c->rpc->backend.heads(c->rpc->backend.self).earliest)
        node_rpc_fail_pruned(c, first); /* while it was searched */
    if (!c->done)
        node_text_close(&c->out, ']');
    if (next != NULL)
        *next = !c->done && c->out.failed ? from : reached;
    return !c->done;
}

bool node_rpc_put_logs_named(struct node_rpc_call *c, const struct node_rpc_criteria *k)
{
    const struct node_rpc_heads heads = c->rpc->backend.heads(c->rpc->backend.self);
    uint64_t height;
    if (k->by_hash) {
        const struct node_rpc_block_ref ref = {.by_hash = true, .hash = k->hash};
        enum td_error err = node_rpc_height(c, &ref, &height);
        if (err == TD_E_NOTFOUND)
            node_rpc_fail(c, NODE_RPC_SERVER, "unknown block");
        return err == TD_OK && node_rpc_put_logs(c, k, height, height, NULL);
    }
    const uint64_t from = node_rpc_block_now(&k->from, &heads),
                   to = node_rpc_block_now(&k->to, &heads);
    if (from > to)
        node_rpc_fail(c, NODE_RPC_PARAMS, "invalid block range params");
    else if (to > heads.latest)
        node_rpc_fail(c, NODE_RPC_PARAMS, "block range extends beyond current head block");
    return !c->done && node_rpc_put_logs(c, k, from, to, NULL);
}
