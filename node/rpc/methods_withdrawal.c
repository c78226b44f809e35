/* Messages that the bridge on L1 pays for (settlement/contracts/bridge/IBridge.sol): one with its
 * proof, or a list.  And the same for those that it relays to other chains (Transfer.sol). */
#include <string.h>

#include "base/core/keccak.h"
#include "node/rpc/batches.h"
#include "node/rpc/messages.h"

/* Of one call of tandem_getWithdrawals: a batch without messages costs one small file, one with
 * messages its headers. */
#define LIST_BATCHES_MAX 4096u
#define LIST_BLOCKS_MAX 20000u
#define LIST_ITEMS_MAX 256u

#define TRANSFER_HEAD_BYTES 141u
#define TRANSFER_RECIPIENT 113u /* its offset */

enum kind { OTHER, ETHER, FAILURE, TOKEN, TRANSFER, INTRODUCTION }; /* a message's first byte */

static enum kind kind_of(const struct node_rpc_message *m, const struct td_addr *l2_bridge)
{
    static const struct td_addr SYSTEM_BRIDGE = {{[18] = 0x80, 0x01}};
    const bool system = td_addr_eq(&m->sender, &SYSTEM_BRIDGE);
    const size_t len = m->payload.len;
    if (system && len == 1u + TD_ADDR_BYTES + TD_WEI_BYTES && m->payload.ptr[0] == ETHER)
        return ETHER;
    if (system && len == 1u + TD_HASH_BYTES && m->payload.ptr[0] == FAILURE)
        return FAILURE;
    if (!td_addr_is_zero(l2_bridge) && td_addr_eq(&m->sender, l2_bridge) &&
        len == 1u + 2u * TD_ADDR_BYTES + TD_WEI_BYTES && m->payload.ptr[0] == TOKEN)
        return TOKEN;
    return OTHER;
}

static enum kind transfer_kind_of(const struct node_rpc_message *m, const struct td_addr *l2_bridge)
{
    const size_t len = m->payload.len;
    if (!td_addr_eq(&m->sender, l2_bridge))
        return OTHER;
    if (len >= TRANSFER_HEAD_BYTES && m->payload.ptr[0] == TRANSFER)
        return TRANSFER;
    return len == 1u && m->payload.ptr[0] == INTRODUCTION ? INTRODUCTION : OTHER;
}

static void put_amount(struct node_text *t, const char *name, struct td_reader *r)
{
    struct exec_u256 amount;
    exec_u256_from_be(&amount, td_get_view(r, TD_WEI_BYTES).ptr, TD_WEI_BYTES);
    node_text_key(t, name);
    node_text_u256(t, &amount);
}

static void put_transfer(struct node_text *t, struct td_bytes payload)
{
    struct td_reader r;
    struct td_addr token;
    td_reader_init(&r, payload.ptr + 1, payload.len - 1u);
    node_text_put_quantity(t, "destination", td_get_u64(&r));
    td_get_addr(&r, &token);
    node_text_key(t, "token");
    if (td_addr_is_zero(&token))
        node_text_null(t);
    else
        node_text_hex(t, token.b, TD_ADDR_BYTES);
    put_amount(t, "amount", &r);
    put_amount(t, "total", &r);
    node_text_put_hex(t, "from", td_get_view(&r, TD_ADDR_BYTES).ptr, TD_ADDR_BYTES);
    node_text_put_hex(t, "to", td_get_view(&r, TD_ADDR_BYTES).ptr, TD_ADDR_BYTES);
    node_text_put_quantity(t, "deadline", td_get_u64(&r));
    node_text_put_hex(t, "message", payload.ptr + TRANSFER_HEAD_BYTES,
                      payload.len - TRANSFER_HEAD_BYTES);
}

/* Of ETHER and TOKEN, which end in recipient and amount. */
static const uint8_t *recipient_of(const struct node_rpc_message *m)
{
    return m->payload.ptr + m->payload.len - TD_WEI_BYTES - TD_ADDR_BYTES;
}

static const char *stage_of(struct node_rpc_call *c, const struct node_rpc_span *span)
{
    return span->closed ? node_rpc_batch_stage(c, &span->batch) : "open";
}

/* L2Bridge.l2Token: an ERC-1167 clone, by CREATE2, of the first contract that the bridge created.
 */
static void put_l2_token(struct node_text *t, const struct td_addr *bridge, const uint8_t *l1_token)
{
    enum { ADDRESS = TD_HASH_BYTES - TD_ADDR_BYTES }; /* its offset in a word */
    uint8_t create[] = {0xd6, 0x94, [22] = 1};
    uint8_t clone[] = {0x3d, 0x60, 0x2d,        0x80, 0x60, 0x0a, 0x3d, 0x39, 0x81,
                       0xf3, 0x36, 0x3d,        0x3d, 0x37, 0x3d, 0x3d, 0x3d, 0x36,
                       0x3d, 0x73, [40] = 0x5a, 0xf4, 0x3d, 0x82, 0x80, 0x3e, 0x90,
                       0x3d, 0x91, 0x60,        0x2b, 0x57, 0xfd, 0x5b, 0xf3};
    uint8_t create2[1u + TD_ADDR_BYTES + 2u * TD_HASH_BYTES] = {0xff};
    struct td_hash hash;
    memcpy(create + 2, bridge->b, TD_ADDR_BYTES);
    td_keccak256(&hash, create, sizeof create);
    memcpy(clone + 20, hash.b + ADDRESS, TD_ADDR_BYTES);
    td_keccak256(&hash, clone, sizeof clone);
    memcpy(create2 + 1, bridge->b, TD_ADDR_BYTES);
    memcpy(create2 + 1 + TD_ADDR_BYTES + ADDRESS, l1_token, TD_ADDR_BYTES);
    memcpy(create2 + 1 + TD_ADDR_BYTES + TD_HASH_BYTES, hash.b, TD_HASH_BYTES);
    td_keccak256(&hash, create2, sizeof create2);
    node_text_put_hex(t, "l2Token", hash.b + ADDRESS, TD_ADDR_BYTES);
}

/* Members of an open object. */
static void put_summary(struct node_text *t, const struct node_rpc_message *m, enum kind kind,
                        uint64_t batch, const char *stage)
{
    static const char *const NAMES[] = {"message", "ether",    "refund",
                                        "token",   "transfer", "introduction"};
    struct exec_u256 amount;
    node_text_put_string(t, "type", NAMES[kind]);
    if (kind == TRANSFER)
        put_transfer(t, m->payload);
    if (kind == FAILURE)
        node_text_put_hex(t, "entryHash", m->payload.ptr + 1, TD_HASH_BYTES);
    if (kind == TOKEN) { /* which only the L2 bridge sends */
        node_text_put_hex(t, "token", m->payload.ptr + 1, TD_ADDR_BYTES);
        put_l2_token(t, &m->sender, m->payload.ptr + 1);
    }
    if (kind == ETHER || kind == TOKEN) {
        node_text_put_hex(t, "to", recipient_of(m), TD_ADDR_BYTES);
        exec_u256_from_be(&amount, recipient_of(m) + TD_ADDR_BYTES, TD_WEI_BYTES);
        node_text_key(t, "amount");
        node_text_u256(t, &amount);
    }
    if (!td_hash_is_zero(&m->tx)) {
        node_text_put_hex(t, "transactionHash", m->tx.b, TD_HASH_BYTES);
        node_text_put_quantity(t, "blockNumber", m->height);
    }
    node_text_put_quantity(t, "batch", batch);
    node_text_put_quantity(t, "index", m->index);
    node_text_put_string(t, "stage", stage);
}

/* On the loop: the L2 bridge's address, without which anybody could pose as a token withdrawal. */
static void keep_l2_bridge(struct node_rpc_call *c)
{
    const struct node_shell_l1 *l1 = c->rpc->backend.l1;
    struct node_l1_contracts known = {.registry = {{0}}};
    struct td_addr *kept = node_rpc_keep(c, sizeof *kept);
    if (l1 != NULL)
        l1->contracts(l1->ctx, &known);
    if (kept != NULL)
        *kept = known.l2_bridge;
}

/* An empty answer would make a relayer skip what it cannot recognize yet. */
static bool knows_l2_bridge(struct node_rpc_call *c)
{
    if (td_addr_is_zero(c->keep))
        node_rpc_fail(c, NODE_RPC_SERVER, "this node has not read the bridge's address from L1");
    return !c->done;
}

/* A quantity in the object that is argument 0; *out stays where the member is left out. */
static bool read_member(struct node_rpc_call *c, const char *name, bool required, uint64_t *out)
{
    const json_t *v = node_rpc_member(node_rpc_param(c, 0), name);
    return (!required && v == NULL) ||
           node_rpc_read_u64(c, (struct node_rpc_place){0, name}, v, out);
}

/* ---- tandem_getWithdrawal, tandem_getTransfer */

static bool read_position(struct node_rpc_call *c, struct node_rpc_span *span, uint64_t *index)
{
    struct node_chain_point newest;
    uint64_t batch = 0;
    if (!node_rpc_params(c, 1, 1) ||
        !node_rpc_known(c, (struct node_rpc_place){0, NULL}, node_rpc_param(c, 0), "batch index") ||
        !read_member(c, "batch", true, &batch) || !read_member(c, "index", true, index) ||
        !node_rpc_keeps_batches(c) || !node_rpc_newest_point(c, &newest))
        return false;
    const enum td_error err = node_rpc_span_get(c, span, &newest, batch);
    if (err == TD_E_NOTFOUND)
        node_rpc_answer_null(c);
    node_rpc_fail_error(c, err, "batch");
    return err == TD_OK;
}

static bool read_query(struct node_rpc_call *c, struct node_rpc_span *span,
                       struct node_rpc_message_query *q)
{
    *q = (struct node_rpc_message_query){.by_tx = !json_is_object(node_rpc_param(c, 0))};
    if (!q->by_tx)
        return read_position(c, span, &q->nth);
    return node_rpc_params(c, 1, 2) && node_rpc_param_hash(c, 0, &q->tx) &&
           (node_rpc_param(c, 1) == NULL || node_rpc_param_u64(c, 1, &q->nth)) &&
           node_rpc_span_of_tx(c, span, &q->tx);
}

static void answer_one(struct node_rpc_call *c, bool crossing)
{
    struct node_text *t = &c->out;
    struct node_rpc_message_query query;
    struct node_rpc_message m;
    struct node_rpc_span span;
    if (!read_query(c, &span, &query) || (crossing && !knows_l2_bridge(c)))
        return;
    const enum td_error err = node_rpc_message_find(c, &m, &span, &query);
    if (err == TD_E_NOTFOUND && query.by_tx)
        node_rpc_fail(c, NODE_RPC_SERVER, "the transaction sent no such message to L1");
    else if (err == TD_E_NOTFOUND)
        node_rpc_answer_null(c);
    if (err != TD_OK)
        return;
    const enum kind kind = crossing ? transfer_kind_of(&m, c->keep) : kind_of(&m, c->keep);
    if (crossing && kind == OTHER) {
        node_rpc_fail(c, NODE_RPC_SERVER, "this message is no transfer to another chain");
        return;
    }
    node_text_open(t, '{');
    put_summary(t, &m, kind, span.number, stage_of(c, &span));
    if (query.by_tx)
        node_text_put_quantity(t, "messageCount", m.siblings);
    node_text_key(t, "proof");
    if (span.closed) {
        node_text_open(t, '{');
        node_rpc_put_proof(c, &span, &m);
        node_text_close(t, '}');
    } else {
        node_text_null(t);
    }
    node_text_close(t, '}');
    node_rpc_answer(c);
}

static void withdrawal(struct node_rpc_call *c)
{
    answer_one(c, false);
}

static void transfer(struct node_rpc_call *c)
{
    answer_one(c, true);
}

/* ---- tandem_getWithdrawals, tandem_getTransfers */

struct listing {
    struct node_rpc_call *c;
    bool transfers, filters;
    struct td_addr to;
    struct node_rpc_span span;
    const char *stage;     /* of the span; NULL: not looked up yet */
    uint64_t batch, index; /* where to go on */
    uint32_t count;
    bool full;
};

static bool is_for(const struct node_rpc_message *m, enum kind kind, const struct td_addr *to)
{
    if (kind == FAILURE || kind == INTRODUCTION)
        return false;
    const uint8_t *recipient =
        kind == TRANSFER ? m->payload.ptr + TRANSFER_RECIPIENT : recipient_of(m);
    return memcmp(recipient, to->b, TD_ADDR_BYTES) == 0;
}

static void list_message(void *ctx, const struct node_rpc_message *m)
{
    struct listing *l = ctx;
    const enum kind kind = l->transfers ? transfer_kind_of(m, l->c->keep) : kind_of(m, l->c->keep);
    if (l->full || m->index < l->index || kind == OTHER || (l->filters && !is_for(m, kind, &l->to)))
        return;
    l->index = m->index;
    l->full = l->count++ == LIST_ITEMS_MAX;
    if (l->full)
        return;
    if (l->stage == NULL)
        l->stage = stage_of(l->c, &l->span);
    node_text_item(&l->c->out);
    node_text_open(&l->c->out, '{');
    put_summary(&l->c->out, m, kind, l->batch, l->stage);
    node_text_close(&l->c->out, '}');
}

static bool read_filter(struct node_rpc_call *c, struct listing *l)
{
    const json_t *filter = node_rpc_param(c, 0), *to = node_rpc_member(filter, "to");
    if (!node_rpc_params(c, 0, 1) ||
        !node_rpc_known(c, (struct node_rpc_place){0, NULL}, filter, "to batch index") ||
        !node_rpc_keeps_batches(c))
        return false;
    l->batch = node_rpc_batches_finalized(c);
    l->filters = to != NULL;
    return read_member(c, "batch", false, &l->batch) && read_member(c, "index", false, &l->index) &&
           (!l->filters || node_rpc_read_addr(c, (struct node_rpc_place){0, "to"}, to, &l->to));
}

static void list_batches(struct listing *l, const struct node_chain_point *newest)
{
    uint64_t blocks = 0;
    for (uint32_t n = 0; n < LIST_BATCHES_MAX && blocks < LIST_BLOCKS_MAX; n++) {
        if (l->batch > newest->batch.number)
            return;
        enum td_error err = node_rpc_span_get(l->c, &l->span, newest, l->batch);
        l->stage = NULL;
        if (err == TD_OK)
            err = node_rpc_messages_each(l->c, &l->span, list_message, l);
        if (err != TD_E_NOTFOUND)
            node_rpc_fail_error(l->c, err, "batch");
        if (l->c->done || l->full)
            return;
        if (err == TD_OK &&
            !td_hash_eq(&l->span.batch.closed.messages, &EXEC_MESSAGES_EMPTY[EXEC_MESSAGES_DEPTH]))
            blocks += l->span.last_block - l->span.first_block + 1u;
        l->batch++;
        l->index = 0;
    }
}

static void answer_list(struct node_rpc_call *c, bool crossing)
{
    struct node_text *t = &c->out;
    struct listing l = {.c = c, .transfers = crossing};
    struct node_chain_point newest;
    if (!read_filter(c, &l) || (crossing && !knows_l2_bridge(c)) ||
        !node_rpc_newest_point(c, &newest))
        return;
    node_text_open(t, '{');
    node_text_put_quantity(t, "first", l.batch);
    if (crossing)
        node_text_put_quantity(t, "open", newest.batch.number);
    node_text_key(t, crossing ? "transfers" : "withdrawals");
    node_text_open(t, '[');
    list_batches(&l, &newest);
    if (c->done)
        return;
    node_text_close(t, ']');
    node_text_key(t, "next");
    if (l.batch > newest.batch.number) {
        node_text_null(t);
    } else {
        node_text_open(t, '{');
        node_text_put_quantity(t, "batch", l.batch);
        node_text_put_quantity(t, "index", l.index);
        node_text_close(t, '}');
    }
    node_text_close(t, '}');
    node_rpc_answer(c);
}

static void withdrawals(struct node_rpc_call *c)
{
    answer_list(c, false);
}

static void transfers(struct node_rpc_call *c)
{
    answer_list(c, true);
}

const struct node_rpc_method NODE_RPC_WITHDRAWALS[] = {
    {.name = "tandem_getWithdrawal", .loop = keep_l2_bridge, .finish = withdrawal},
    {.name = "tandem_getWithdrawals", .loop = keep_l2_bridge, .finish = withdrawals},
    {.name = "tandem_getTransfer", .loop = keep_l2_bridge, .finish = transfer},
    {.name = "tandem_getTransfers", .loop = keep_l2_bridge, .finish = transfers},
    {.name = NULL},
};
