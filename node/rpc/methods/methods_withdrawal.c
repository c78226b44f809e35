/* Messages that the bridge on L1 pays for (settlement/contracts/bridge/IBridge.sol): one with its
 * proof, or a list.  And the same for those that it relays to other chains (Transfer.sol). */
#include <string.h>

#include "base/core/hex.h"
#include "chain/blocks/messages.h"
#include "l1/calls/order.h"
#include "node/rpc/blocks/batches.h"
#include "node/rpc/blocks/messages.h"

/* Of one call of tandem_getWithdrawals: a batch without messages costs one small file, one with
 * messages its headers. */
#define LIST_BATCHES_MAX 4096u
#define LIST_BLOCKS_MAX 20000u
#define LIST_ITEMS_MAX 256u

enum kind { OTHER, ETHER, FAILURE, TOKEN, TRANSFER, INTRODUCTION }; /* a message's first byte */

/* What keep_contracts has left for the worker. */
static const struct node_l1_contracts *contracts_of(const struct node_rpc_call *c)
{
    return c->keep;
}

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
    struct node_transfer transfer;
    if (!td_addr_eq(&m->sender, l2_bridge))
        return OTHER;
    if (node_transfer_read(&transfer, m->payload))
        return TRANSFER;
    return m->payload.len == 1u && m->payload.ptr[0] == INTRODUCTION ? INTRODUCTION : OTHER;
}

static void put_wei(struct node_text *t, const char *name, const struct td_wei *amount)
{
    char text[TD_QUANTITY_TEXT_BYTES];
    td_quantity_print(text, amount);
    node_text_put_string(t, name, text);
}

static void put_amount(struct node_text *t, const char *name, const uint8_t bytes[TD_WEI_BYTES])
{
    struct td_wei amount;
    td_wei_decode(&amount, bytes);
    put_wei(t, name, &amount);
}

static void put_token(struct node_text *t, const struct td_addr *token)
{
    node_text_key(t, "token");
    if (td_addr_is_zero(token))
        node_text_null(t);
    else
        node_text_hex(t, token->b, TD_ADDR_BYTES);
}

static void put_transfer(struct node_text *t, const struct node_transfer *x)
{
    node_text_put_quantity(t, "destination", x->destination);
    put_token(t, &x->token);
    put_wei(t, "amount", &x->amount);
    put_wei(t, "total", &x->total);
    node_text_put_hex(t, "from", x->sender.b, TD_ADDR_BYTES);
    node_text_put_hex(t, "to", x->recipient.b, TD_ADDR_BYTES);
    node_text_put_quantity(t, "deadline", x->deadline);
    node_text_put_hex(t, "message", x->message.ptr, x->message.len);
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

/* The order that a message pays for.  Advance publishes that of a withdrawal as its next message,
 * and no other contract runs between the two. */
static bool order_of(const struct node_rpc_call *c, struct abi_order *out,
                     const struct node_rpc_message *m, enum kind kind)
{
    const struct td_addr *advance = &contracts_of(c)->advance;
    uint64_t deadline;
    if (td_addr_is_zero(advance))
        return false;
    if (kind == TRANSFER)
        return node_order_of_transfer(out, &deadline, c->rpc->backend.genesis->chain_id, advance,
                                      m->payload);
    return (kind == ETHER || kind == TOKEN) && td_addr_eq(&m->next.sender, advance) &&
           node_order_of_publication(out, m->next.payload);
}

static void put_order(struct node_text *t, const struct abi_order *order)
{
    const struct td_hash id = node_order_id(order);
    node_text_key(t, "order");
    node_text_open(t, '{');
    node_text_put_hex(t, "id", id.b, TD_HASH_BYTES);
    node_text_put_quantity(t, "source", order->source);
    node_text_put_quantity(t, "destination", order->destination);
    node_text_put_hex(t, "sender", order->sender.b, TD_ADDR_BYTES);
    put_token(t, &order->token);
    put_wei(t, "amount", &order->amount);
    node_text_put_hex(t, "recipient", order->recipient.b, TD_ADDR_BYTES);
    put_wei(t, "fee", &order->fee);
    node_text_put_quantity(t, "fillBy", order->fill_by);
    node_text_put_hex(t, "salt", order->salt.b, TD_HASH_BYTES);
    node_text_close(t, '}');
}

/* Members of an open object. */
static void put_summary(struct node_rpc_call *c, const struct node_rpc_message *m, enum kind kind,
                        uint64_t batch, const char *stage)
{
    static const char *const NAMES[] = {"message", "ether",    "refund",
                                        "token",   "transfer", "introduction"};
    struct node_text *t = &c->out;
    struct abi_order order;
    struct node_transfer transfer;
    node_text_put_string(t, "type", NAMES[kind]);
    if (kind == TRANSFER && node_transfer_read(&transfer, m->payload))
        put_transfer(t, &transfer);
    if (kind == FAILURE)
        node_text_put_hex(t, "entryHash", m->payload.ptr + 1, TD_HASH_BYTES);
    if (kind == TOKEN) { /* which only the L2 bridge sends */
        struct td_addr token;
        memcpy(token.b, m->payload.ptr + 1, TD_ADDR_BYTES);
        const struct td_addr l2_token = node_l1_bridged_token(&m->sender, &token);
        node_text_put_hex(t, "token", token.b, TD_ADDR_BYTES);
        node_text_put_hex(t, "l2Token", l2_token.b, TD_ADDR_BYTES);
    }
    if (kind == ETHER || kind == TOKEN) {
        node_text_put_hex(t, "to", recipient_of(m), TD_ADDR_BYTES);
        put_amount(t, "amount", recipient_of(m) + TD_ADDR_BYTES);
    }
    if (order_of(c, &order, m, kind))
        put_order(t, &order);
    if (!td_hash_is_zero(&m->tx)) {
        node_text_put_hex(t, "transactionHash", m->tx.b, TD_HASH_BYTES);
        node_text_put_quantity(t, "blockNumber", m->height);
    }
    node_text_put_quantity(t, "batch", batch);
    node_text_put_quantity(t, "index", m->index);
    node_text_put_string(t, "stage", stage);
}

/* On the loop: the addresses without which anybody could pose as a token withdrawal or an order. */
static void keep_contracts(struct node_rpc_call *c)
{
    const struct node_shell_l1 *l1 = c->rpc->backend.l1;
    struct node_l1_contracts *kept = node_rpc_keep(c, sizeof *kept);
    if (kept == NULL)
        return;
    *kept = (struct node_l1_contracts){.registry = {{0}}};
    if (l1 != NULL)
        l1->contracts(l1->ctx, kept);
}

/* An empty answer would make a relayer skip what it cannot recognize yet. */
static bool knows_l2_bridge(struct node_rpc_call *c)
{
    if (td_addr_is_zero(&contracts_of(c)->l2_bridge))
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
    const enum kind kind = (crossing ? transfer_kind_of : kind_of)(&m, &contracts_of(c)->l2_bridge);
    if (crossing && kind == OTHER) {
        node_rpc_fail(c, NODE_RPC_SERVER, "this message is no transfer to another chain");
        return;
    }
    node_text_open(t, '{');
    put_summary(c, &m, kind, span.number, stage_of(c, &span));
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
    bool transfers, has_to, has_recipient;
    struct td_addr to, recipient;
    struct node_rpc_span span;
    const char *stage;     /* of the span; NULL: not looked up yet */
    uint64_t batch, index; /* where to go on */
    uint32_t count;
    bool full;
};

static bool is_for(const struct node_rpc_message *m, enum kind kind, const struct td_addr *to)
{
    struct node_transfer transfer;
    if (kind == TRANSFER)
        return node_transfer_read(&transfer, m->payload) && td_addr_eq(&transfer.recipient, to);
    return (kind == ETHER || kind == TOKEN) && memcmp(recipient_of(m), to->b, TD_ADDR_BYTES) == 0;
}

/* `to` never matches an order's recipient: a client that knows no orders would take the claim to an
 * escrow for a payment. */
static bool is_wanted(const struct listing *l, const struct node_rpc_message *m, enum kind kind)
{
    struct abi_order order;
    return (!l->has_to && !l->has_recipient) || (l->has_to && is_for(m, kind, &l->to)) ||
           (l->has_recipient && order_of(l->c, &order, m, kind) &&
            td_addr_eq(&order.recipient, &l->recipient));
}

static void list_message(void *ctx, const struct node_rpc_message *m)
{
    struct listing *l = ctx;
    const enum kind kind =
        (l->transfers ? transfer_kind_of : kind_of)(m, &contracts_of(l->c)->l2_bridge);
    if (l->full || m->index < l->index || kind == OTHER || !is_wanted(l, m, kind))
        return;
    l->index = m->index;
    l->full = l->count++ == LIST_ITEMS_MAX;
    if (l->full)
        return;
    if (l->stage == NULL)
        l->stage = stage_of(l->c, &l->span);
    node_text_item(&l->c->out);
    node_text_open(&l->c->out, '{');
    put_summary(l->c, m, kind, l->batch, l->stage);
    node_text_close(&l->c->out, '}');
}

static bool read_address(struct node_rpc_call *c, const char *name, bool *given,
                         struct td_addr *out)
{
    const json_t *v = node_rpc_member(node_rpc_param(c, 0), name);
    *given = v != NULL;
    return v == NULL || node_rpc_read_addr(c, (struct node_rpc_place){0, name}, v, out);
}

static bool read_filter(struct node_rpc_call *c, struct listing *l)
{
    if (!node_rpc_params(c, 0, 1) ||
        !node_rpc_known(c, (struct node_rpc_place){0, NULL}, node_rpc_param(c, 0),
                        "to recipient batch index") ||
        !node_rpc_keeps_batches(c))
        return false;
    l->batch = node_rpc_batches_finalized(c);
    return read_member(c, "batch", false, &l->batch) && read_member(c, "index", false, &l->index) &&
           read_address(c, "to", &l->has_to, &l->to) &&
           read_address(c, "recipient", &l->has_recipient, &l->recipient);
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

/* An earlier batch must not pass for one without messages.  False: answered. */
static bool read_oldest(struct node_rpc_call *c, uint64_t *out)
{
    enum td_error err;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK)
        err = node_messages_first_batch(out, r, &c->worker->arena);
    node_rpc_fail_error(c, err, "messages");
    return err == TD_OK;
}

static void answer_list(struct node_rpc_call *c, bool crossing)
{
    uint64_t oldest = 0;
    struct node_text *t = &c->out;
    struct listing l = {.c = c, .transfers = crossing};
    struct node_chain_point newest;
    if (!read_filter(c, &l) || ((crossing || l.has_recipient) && !knows_l2_bridge(c)) ||
        !node_rpc_newest_point(c, &newest) || !read_oldest(c, &oldest))
        return;
    node_text_open(t, '{');
    node_text_put_quantity(t, "first", l.batch);
    if (l.batch < oldest) {
        node_text_put_quantity(t, "oldest", oldest);
        l.batch = oldest;
        l.index = 0;
    }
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
    {.name = "tandem_getWithdrawal", .loop = keep_contracts, .finish = withdrawal},
    {.name = "tandem_getWithdrawals", .loop = keep_contracts, .finish = withdrawals},
    {.name = "tandem_getTransfer", .loop = keep_contracts, .finish = transfer},
    {.name = "tandem_getTransfers", .loop = keep_contracts, .finish = transfers},
    {.name = NULL},
};
