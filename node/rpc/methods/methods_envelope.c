/* tandem_getEnvelopeKeys: what a sender needs in order to encrypt for itself. */
#include "chain/envelope/enclose.h"
#include "node/rpc/dispatch/params.h"

static void put_offer(struct node_text *t, const struct envelope_offer *offer)
{
    const struct envelope_list *list = offer->list;
    node_text_open(t, '{');
    node_text_put_hex(t, "hash", list->hash.b, TD_HASH_BYTES);
    node_text_put_hex(t, "domain", list->domain.b, TD_HASH_BYTES);
    node_text_put_quantity(t, "threshold", bft_sharing_threshold(&list->sharing));
    node_text_put_quantity(t, "gasMax", offer->gas_max);
    node_text_put_quantity(t, "baseFeeNext", offer->base_fee);
    node_text_put_quantity(t, "backlogTip", offer->tip);
    node_text_put_quantity(t, "lastHeight", offer->last_height);
    node_text_key(t, "members");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < list->sharing.count; i++) {
        node_text_item(t);
        node_text_open(t, '{');
        node_text_put_hex(t, "address", list->members[i].addr.b, TD_ADDR_BYTES);
        node_text_put_hex(t, "key", list->members[i].key, ENVELOPE_POINT_BYTES);
        node_text_put_quantity(t, "shares", list->sharing.shares[i]);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
    node_text_close(t, '}');
}

static void get_keys(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct envelope_offer offer;
    if (!node_rpc_params(c, 0, 0))
        return;
    const char *why = b->offer != NULL ? b->offer(b->self, &offer) : "no key list is known here";
    if (why != NULL)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", why);
    else
        put_offer(&c->out, &offer);
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_ENVELOPES[] = {
    {.name = "tandem_getEnvelopeKeys", .loop = get_keys},
    {.name = NULL},
};
