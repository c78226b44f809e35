/* What gas costs, from blocks that are there.
 *
 *     tip of a block     if it is full, the median of its transactions' tips by gas used; else 0
 *     suggestion         the median of the newest five blocks' tips, at least 1 wei
 *     gas price          the next block's base fee and that tip, or a margin for rises if more
 *
 * Wallets pay what they are told, and what they pay is read here again.  So only competition for
 * space may raise an answer, and not beyond TIP_MAX.  No answer is below the tip that leaders ask
 * for their backlog of proofs (node/shell/backlog_tip.h). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "executor/rules.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/blocks/load.h"

#define HISTORY_BLOCKS_MAX 1024u
#define PERCENTILES_MAX 100u
#define TIP_BLOCKS 5u
#define GWEI UINT64_C(1000000000)
#define TIP_MAX (500u * GWEI) /* as in go-ethereum */
/* Foundry and others average the rewards of eth_feeHistory and skip empty blocks, so they would
 * copy one overpayer for ever.  In a block with room, tips above this are left out. */
#define TIP_UNCONTESTED_MAX (10u * GWEI)
/* Rises of the base fee that a gas price survives.  One block may pass before the transaction is
 * sent, and the next is being ordered already.  A legacy transaction pays its whole margin, so it
 * gets more only while the fee does rise. */
#define RISES_AT_REST 2u
#define RISES_WHILE_RISING 4u

struct tip {
    struct exec_u256 wei;
    uint64_t gas;
};

static int by_wei(const void *a, const void *b)
{
    const struct tip *x = a, *y = b;
    return exec_u256_cmp(&x->wei, &y->wei);
}

static bool nearly(uint64_t used, uint64_t limit)
{
    return used >= limit - limit / 4u;
}

/* Whether a tip could decide who got into the block: three quarters of any limit are used. */
static bool is_contested(const struct node_rpc_call *c, const struct node_block *block)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const struct node_genesis *g = b->genesis;
    if (b->submit_stamped != NULL) /* in order of arrival a tip buys nothing */
        return false;
    const struct exec_cursor cursor = node_rpc_cursor(b);
    const uint64_t native = exec_cursor_version(&cursor) == 1
                                ? g->params.native_limit - g->params.prices.tx_native_max
                                : exec_native_threshold(&cursor);
    return nearly(block->gas_used, g->params.gas_limit) || nearly(block->native_used, native) ||
           nearly(block->header.payload_bytes, g->payload_bytes_max) ||
           nearly(block->header.tx_count, g->txs_max);
}

/* Tips of a block's transactions in increasing order and within the bounds above, in the worker's
 * arena; deposits pay none and are left out. */
static enum td_error read_tips(struct node_rpc_call *c, const struct node_block *block,
                               struct tip **out, uint32_t *count)
{
    const bool contested = is_contested(c, block);
    struct td_arena *arena = &c->worker->arena;
    struct tip *tips = TD_ARENA_NEW(arena, struct tip, block->receipt_count);
    *count = 0;
    *out = tips;
    if (tips == NULL)
        return TD_E_NOSPACE;
    for (uint32_t i = 0; i < block->receipt_count; i++) {
        const struct node_receipt *r = &block->receipts[i];
        struct exec_u256 price;
        struct exec_tx tx;
        if (r->type == EXEC_TX_DEPOSIT)
            continue;
        struct td_arena_mark mark = td_arena_mark(arena);
        enum td_error err = node_rpc_block_tx(&tx, c->rpc->backend.genesis, block, r, arena);
        td_arena_rewind(arena, mark);
        if (err != TD_OK)
            return err;
        node_rpc_gas_price(&price, &tx, &block->base_fee);
        const uint64_t wei =
            exec_u256_sub(&price, &price, &block->base_fee) ? 0 : exec_u256_u64_or_max(&price);
        if (contested || wei <= TIP_UNCONTESTED_MAX)
            tips[(*count)++] =
                (struct tip){exec_u256_of(wei < TIP_MAX ? wei : TIP_MAX), r->gas_used};
    }
    qsort(tips, *count, sizeof *tips, by_wei);
    return TD_OK;
}

/* The tip below which `percent` of the gas paid. */
static struct exec_u256 percentile(const struct tip *tips, uint32_t count, double percent)
{
    uint64_t all = 0, seen = 0;
    for (uint32_t i = 0; i < count; i++)
        all += tips[i].gas;
    for (uint32_t i = 0; i < count; i++) {
        seen += tips[i].gas;
        if ((double)seen >= (double)all * percent / 100.0)
            return tips[i].wei;
    }
    return count == 0 ? exec_u256_of(0) : tips[count - 1u].wei;
}

/* ---- suggestions */

static struct exec_u256 tip_of_block(struct node_rpc_call *c, uint64_t height)
{
    const struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
    struct node_block block;
    struct tip *tips = NULL;
    uint32_t count = 0;
    if (node_rpc_load(c, height, false, false, &block) == TD_OK && is_contested(c, &block) &&
        node_rpc_load(c, height, true, true, &block) == TD_OK)
        node_rpc_fail_error(c, read_tips(c, &block, &tips, &count), "transactions");
    const struct exec_u256 tip = percentile(tips, count, 50.0);
    td_arena_rewind(&c->worker->arena, mark);
    return tip;
}

static struct exec_u256 competitive_tip(struct node_rpc_call *c)
{
    const uint64_t latest = c->rpc->backend.heads(c->rpc->backend.self).latest;
    struct tip blocks[TIP_BLOCKS] = {{.gas = 0}};
    if (c->rpc->backend.submit_stamped != NULL)
        return exec_u256_of(0);
    for (uint32_t i = 0; i < TIP_BLOCKS && latest > i && !c->done; i++)
        blocks[i].wei = tip_of_block(c, latest - i);
    qsort(blocks, TIP_BLOCKS, sizeof blocks[0], by_wei);
    const struct exec_u256 tip = blocks[TIP_BLOCKS / 2u].wei;
    return exec_u256_is_zero(&tip) ? exec_u256_of(1) : tip;
}

static struct exec_u256 at_least(struct exec_u256 wei, struct exec_u256 least)
{
    return exec_u256_cmp(&wei, &least) < 0 ? least : wei;
}

static struct exec_u256 next_base_fee(struct node_rpc_call *c)
{
    return node_rpc_cursor(&c->rpc->backend).base_fee;
}

/* The most that a base fee can be after so many blocks, unless L1 raises its floor. */
static struct exec_u256 risen(struct exec_u256 fee, uint32_t blocks)
{
    for (uint32_t i = 0; i < blocks; i++) {
        struct exec_u256 step, sum;
        exec_u256_shr(&step, &fee, 3);
        if (exec_u256_is_zero(&step))
            step = exec_u256_of(1);
        if (!exec_u256_add(&sum, &fee, &step))
            fee = sum;
    }
    return fee;
}

struct base_fees {
    struct exec_u256 latest, next;
    bool rising;
};

static struct base_fees base_fees(struct node_rpc_call *c)
{
    const uint64_t height = c->rpc->backend.heads(c->rpc->backend.self).latest;
    struct base_fees f = {.next = next_base_fee(c)};
    struct node_block block;
    f.latest = node_rpc_load(c, height, false, false, &block) == TD_OK ? block.base_fee : f.next;
    f.rising = exec_u256_cmp(&f.next, &f.latest) > 0;
    return f;
}

/* Base fees are at most 2^128, so this sum of a few cannot overflow. */
static struct exec_u256 sum(struct exec_u256 a, struct exec_u256 b)
{
    (void)exec_u256_add(&a, &a, &b);
    return a;
}

/* The base fee that a price survives. */
static struct exec_u256 covered(const struct node_rpc_call *c, const struct base_fees *f)
{
    const uint32_t delay = c->request->encrypted ? 1u : 0u; /* an envelope opens a block later */
    return risen(f->next, (f->rising ? RISES_WHILE_RISING : RISES_AT_REST) + delay);
}

/* viem's fee cap is the tip and 1.2 times the newest base fee, and an envelope needs 9/8 of the
 * next one.  While the fee rises, only the tip can make up for that. */
static struct exec_u256 room_for_envelope(struct node_rpc_call *c)
{
    const struct base_fees f = base_fees(c);
    const struct exec_u256 five = exec_u256_of(5), needed = risen(f.next, RISES_AT_REST + 1u);
    struct exec_u256 fifth, room;
    exec_u256_div(&fifth, &f.latest, &five);
    const struct exec_u256 cap = sum(f.latest, fifth);
    return !f.rising || exec_u256_sub(&room, &needed, &cap) ? exec_u256_of(0) : room;
}

static void max_priority_fee(struct node_rpc_call *c)
{
    if (!node_rpc_params(c, 0, 0))
        return;
    struct exec_u256 least = exec_u256_of(node_rpc_backlog_tip(&c->rpc->backend));
    if (c->request->encrypted)
        least = sum(least, room_for_envelope(c));
    const struct exec_u256 tip = at_least(competitive_tip(c), least);
    node_rpc_answer_u256(c, &tip);
}

static void gas_price(struct node_rpc_call *c)
{
    if (!node_rpc_params(c, 0, 0))
        return;
    const struct base_fees f = base_fees(c);
    /* eth_estimateGas tries the price on the newest block, so a falling fee counts as that one's.
     * The margin is paid as a tip and read again: added to the tip, it would feed on itself. */
    const struct exec_u256 price =
        at_least(sum(competitive_tip(c), f.rising ? f.next : f.latest),
                 sum(covered(c, &f), exec_u256_of(node_rpc_backlog_tip(&c->rpc->backend))));
    node_rpc_answer_u256(c, &price);
}

static void get_base_fee(struct node_rpc_call *c)
{
    const struct exec_u256 fee = next_base_fee(c);
    if (node_rpc_params(c, 0, 0))
        node_rpc_answer_u256(c, &fee);
}

static void blob_base_fee(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 0))
        node_rpc_answer_quantity(c, 1); /* what BLOBBASEFEE says on a chain without blobs */
}

/* ---- eth_feeHistory */

struct history {
    uint64_t count, oldest, newest;
    uint32_t percent_count;
    double percents[PERCENTILES_MAX];
    struct node_text fees, ratios, rewards;
};

/* A number, or a string of decimal or hex digits. */
static bool read_count(struct node_rpc_call *c, uint64_t *out)
{
    const json_t *v = node_rpc_param(c, 0);
    *out = 0;
    if (json_is_string(v)) {
        const size_t count = node_rpc_key_digits(v), prefix = json_string_length(v) - count;
        const char *digits = json_string_value(v) + prefix;
        errno = 0;
        *out = strtoull(digits, NULL, prefix > 0 ? 16 : 10);
        if (errno != ERANGE && (count > 0 || prefix == 0) &&
            strspn(digits, prefix > 0 ? "0123456789abcdefABCDEF" : "0123456789") == count)
            return true;
    }
    if (!json_is_number(v))
        return node_rpc_param_u64(c, 0, out);
    double n = json_number_value(v);
    if (n >= 0 && n <= 1e19)
        *out = (uint64_t)n;
    if (n != (double)*out)
        node_rpc_bad(c, (struct node_rpc_place){.argument = 0}, "want a whole number of blocks");
    return !c->done;
}

static bool read_percents(struct node_rpc_call *c, struct history *h)
{
    const struct node_rpc_place at = {.argument = 2};
    const json_t *list = node_rpc_param(c, 2);
    if (list == NULL)
        return true;
    if (!json_is_array(list) || json_array_size(list) > PERCENTILES_MAX) {
        if (json_is_array(list))
            node_rpc_fail(c, NODE_RPC_SERVER, "invalid reward percentile: want at most 100");
        else
            node_rpc_bad(c, at, "want an array of percentiles");
        return false;
    }
    h->percent_count = (uint32_t)json_array_size(list);
    for (uint32_t i = 0; i < h->percent_count; i++) {
        const json_t *v = json_array_get(list, i);
        double p = json_is_number(v) ? json_number_value(v) : -1;
        if (!json_is_number(v))
            node_rpc_bad(c, at, "want numbers");
        if (!(p >= 0 && p <= 100) || (i > 0 && p <= h->percents[i - 1u])) {
            node_rpc_fail(c, NODE_RPC_SERVER,
                          "invalid reward percentile: want 0 to 100, each above the one before");
            return false;
        }
        h->percents[i] = p;
    }
    return true;
}

static bool read_history(struct node_rpc_call *c, struct history *h)
{
    struct node_rpc_block_ref ref;
    if (!node_rpc_params(c, 2, 3) || !read_count(c, &h->count) ||
        !node_rpc_param_block(c, 1, &ref) || !read_percents(c, h))
        return false;
    h->newest = ref.number;
    if (ref.number > INT64_MAX)
        node_rpc_fail_no_block(c, &ref);
    if (ref.number > c->rpc->backend.heads(c->rpc->backend.self).latest) {
        node_rpc_fail(c, NODE_RPC_SERVER, "request beyond head block: requested %llu",
                      (unsigned long long)ref.number);
        return false;
    }
    if (h->count > HISTORY_BLOCKS_MAX)
        h->count = HISTORY_BLOCKS_MAX;
    if (h->count > h->newest + 1u)
        h->count = h->newest + 1u;
    /* Wallets ask for it before each transaction, also in an era's first blocks. */
    const uint64_t earliest = c->rpc->backend.heads(c->rpc->backend.self).earliest;
    if (earliest <= h->newest && h->count > h->newest + 1u - earliest)
        h->count = h->newest + 1u - earliest;
    h->oldest = h->newest + 1u - h->count;
    return true;
}

static void put_rewards(struct node_rpc_call *c, struct history *h, const struct node_block *block)
{
    struct tip *tips;
    uint32_t count;
    node_rpc_fail_error(c, read_tips(c, block, &tips, &count), "transactions");
    if (c->done)
        return;
    /* Wallets compute their tip from the recent blocks, which are empty while all wait. */
    const struct node_rpc_backend *b = &c->rpc->backend;
    const bool recent = block->header.height + HISTORY_BLOCKS_MAX > b->heads(b->self).latest;
    const struct exec_u256 least = exec_u256_of(recent ? node_rpc_backlog_tip(b) : 0);
    node_text_item(&h->rewards);
    node_text_open(&h->rewards, '[');
    for (uint32_t i = 0; i < h->percent_count; i++) {
        struct exec_u256 wei = at_least(percentile(tips, count, h->percents[i]), least);
        node_text_item(&h->rewards);
        node_text_u256(&h->rewards, &wei);
    }
    node_text_close(&h->rewards, ']');
}

static void put_ratio(struct node_text *t, uint64_t used, uint64_t limit)
{
    char text[32];
    int len = snprintf(text, sizeof text, "%.17g", (double)used / (double)limit);
    node_text_item(t);
    node_text_put(t, text, (size_t)len);
}

/* Of the block after `height`, which need not be there yet.  In version 2 it depends on more than
 * one block, so it is read, not worked out. */
static void put_fee_after(struct node_rpc_call *c, struct node_text *t, uint64_t height)
{
    struct node_chain_point point;
    struct node_block next;
    const enum td_error err = node_rpc_point_at(&c->rpc->backend, height, &point);
    if (err != TD_OK && node_rpc_load(c, height + 1u, false, false, &next) != TD_OK) {
        node_rpc_fail(c, NODE_RPC_SERVER, "header not found");
        return;
    }
    node_text_item(t);
    node_text_u256(t, err == TD_OK ? &point.cursor.base_fee : &next.base_fee);
}

static void put_blocks(struct node_rpc_call *c, struct history *h)
{
    bool rewards = h->percent_count > 0;
    for (uint64_t n = h->oldest; n < h->oldest + h->count && !c->done; n++) {
        struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
        struct node_block block;
        if (node_rpc_load(c, n, rewards, rewards, &block) != TD_OK) {
            node_rpc_fail(c, NODE_RPC_SERVER, "header not found");
            return;
        }
        node_text_item(&h->fees);
        node_text_u256(&h->fees, &block.base_fee);
        put_ratio(&h->ratios, block.gas_used,
                  node_rpc_block_setting(&c->rpc->backend, n, &block.header.prev_hash).gas_limit);
        if (rewards)
            put_rewards(c, h, &block);
        td_arena_rewind(&c->worker->arena, mark);
    }
    put_fee_after(c, &h->fees, h->newest);
}

static void put_list(struct node_text *t, const char *name, const struct node_text *items)
{
    node_text_key(t, name);
    node_text_open(t, '[');
    node_text_put(t, items->ptr, items->len);
    node_text_close(t, ']');
    t->failed |= items->failed;
}

static void put_repeated(struct node_text *t, const char *name, const char *item, uint64_t count)
{
    node_text_key(t, name);
    node_text_open(t, '[');
    for (uint64_t i = 0; i < count; i++) {
        node_text_item(t);
        node_text_raw(t, item);
    }
    node_text_close(t, ']');
}

static void fee_history(struct node_rpc_call *c)
{
    struct history h = {.count = 0};
    if (!read_history(c, &h))
        return;
    if (h.count == 0) { /* go-ethereum's empty history */
        node_text_raw(&c->out, "{\"oldestBlock\":\"0x0\",\"gasUsedRatio\":null}");
        node_rpc_answer(c);
        return;
    }
    node_text_init(&h.fees, c->out.max);
    node_text_init(&h.ratios, c->out.max);
    node_text_init(&h.rewards, c->out.max);
    put_blocks(c, &h);
    if (!c->done) {
        node_text_open(&c->out, '{');
        node_text_key(&c->out, "oldestBlock");
        node_text_quantity(&c->out, h.oldest);
        put_list(&c->out, "baseFeePerGas", &h.fees);
        put_list(&c->out, "gasUsedRatio", &h.ratios);
        put_repeated(&c->out, "baseFeePerBlobGas", "\"0x1\"", h.count + 1u);
        put_repeated(&c->out, "blobGasUsedRatio", "0", h.count);
        if (h.percent_count > 0)
            put_list(&c->out, "reward", &h.rewards);
        node_text_close(&c->out, '}');
    }
    node_text_free(&h.fees);
    node_text_free(&h.ratios);
    node_text_free(&h.rewards);
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_FEES[] = {
    {.name = "eth_gasPrice", .prepare = gas_price},
    {.name = "eth_maxPriorityFeePerGas", .prepare = max_priority_fee},
    {.name = "eth_baseFee", .prepare = get_base_fee},
    {.name = "eth_blobBaseFee", .prepare = blob_base_fee},
    {.name = "eth_feeHistory", .prepare = fee_history},
    {.name = NULL},
};
