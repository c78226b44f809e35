#include "l1/calls/order.h"

#include "base/core/assert.h"
#include "base/core/keccak.h"

#define ESCROW_TEMPLATE_NONCE 1u

struct td_hash node_order_id(const struct abi_order *order)
{
    uint8_t bytes[NODE_ORDER_BYTES];
    struct td_writer w;
    struct td_hash id;
    td_writer_init(&w, bytes, sizeof bytes);
    abi_order_encode(&w, *order);
    TD_ASSERT(w.err == TD_OK && w.len == sizeof bytes);
    td_keccak256(&id, bytes, sizeof bytes);
    return id;
}

struct td_addr node_order_escrow(const struct td_addr *advance, const struct td_hash *id)
{
    const struct td_addr template = node_l1_created_by(advance, ESCROW_TEMPLATE_NONCE);
    return node_l1_clone_address(advance, &template, id);
}

void node_order_message(uint8_t out[NODE_ORDER_MESSAGE_BYTES], const struct abi_order *order)
{
    struct td_writer w;
    td_writer_init(&w, out, NODE_ORDER_MESSAGE_BYTES);
    td_put_addr(&w, &order->recipient);
    td_wei_encode(td_put_space(&w, TD_WEI_BYTES), &order->fee);
    td_put_u64(&w, order->fill_by);
    td_put_hash(&w, &order->salt);
    TD_ASSERT(w.err == TD_OK && w.len == NODE_ORDER_MESSAGE_BYTES);
}

bool node_order_read_message(struct abi_order *out, struct td_bytes message)
{
    struct td_reader r;
    if (message.len != NODE_ORDER_MESSAGE_BYTES)
        return false;
    td_reader_init(&r, message.ptr, message.len);
    td_get_addr(&r, &out->recipient);
    td_wei_decode(&out->fee, td_get_view(&r, TD_WEI_BYTES).ptr);
    out->fill_by = td_get_u64(&r);
    td_get_hash(&r, &out->salt);
    return true;
}

struct td_bytes node_order_logged_payload(struct td_bytes data)
{
    struct td_reader r;
    td_reader_init(&r, data.ptr, data.len);
    (void)td_get_view(&r, 2u * L1_ABI_WORD - 4u); /* an offset, and the length's zeros */
    const struct td_bytes payload = td_get_view(&r, td_get_u32(&r));
    return r.err == TD_OK ? payload : td_bytes_of(data.ptr, 0);
}

bool node_order_of_transfer(struct abi_order *out, uint64_t *deadline, uint64_t source,
                            const struct td_addr *advance, struct td_bytes payload)
{
    struct node_transfer t;
    if (!node_transfer_read(&t, payload))
        return false;
    *out = (struct abi_order){.source = source,
                              .destination = t.destination,
                              .sender = t.sender,
                              .token = t.token,
                              .amount = t.amount};
    *deadline = t.deadline;
    return td_addr_eq(&t.recipient, advance) && node_order_read_message(out, t.message);
}

bool node_order_of_publication(struct abi_order *out, struct td_bytes payload)
{
    /* The decoder refuses a word with bits outside its type, so one order has one encoding. */
    return payload.len == NODE_ORDER_BYTES && abi_order_decode(out, payload);
}
