/* Orders of fast transfers and withdrawals, as Advance.sol defines them.  All functions are pure,
 * and the readers take any bytes.  A reader does not judge an order: its fee may exceed its amount,
 * and its recipient may be zero. */
#pragma once

#include "l1/calls/pinned.h"
#include "l1/calls/transfer.h"
#include "settlement/bindings.h"

/* The message of a fast transfer: recipient 20 | fee 32 | fillBy 8 | salt 32. */
#define NODE_ORDER_MESSAGE_BYTES 92u
/* What Advance publishes behind a fast withdrawal: abi.encode(order). */
#define NODE_ORDER_BYTES 288u

/* Returns the order's id. */
struct td_hash node_order_id(const struct abi_order *order);
/* Returns the address on L1 to which the order with this id is withdrawn. */
struct td_addr node_order_escrow(const struct td_addr *advance, const struct td_hash *id);

/* Writes the message with which L2Bridge.send takes the order to Advance. */
void node_order_message(uint8_t out[NODE_ORDER_MESSAGE_BYTES], const struct abi_order *order);
/* Reads recipient, fee, fill_by and salt from such a message.  Returns false, and leaves *out as it
 * is, for any other length. */
bool node_order_read_message(struct abi_order *out, struct td_bytes message);

/* Returns the payload in the data of the messenger's log, L1MessageSent(sender, hash, payload), as
 * a view of `data`.  It is empty if the data is cut short. */
struct td_bytes node_order_logged_payload(struct td_bytes data);
/* Reads the order and the deadline of a transfer (Transfer.sol).  The caller must have checked that
 * the L2 bridge of `source` sent the payload.  Returns false unless it is a transfer to `advance`
 * with an order's message. */
bool node_order_of_transfer(struct abi_order *out, uint64_t *deadline, uint64_t source,
                            const struct td_addr *advance, struct td_bytes payload);
/* Reads the order of a withdrawal.  The caller must have checked that Advance sent the payload.
 * Returns false unless encoding the order again gives the same bytes. */
bool node_order_of_publication(struct abi_order *out, struct td_bytes payload);
