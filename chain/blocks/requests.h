/* Inbox entries in the chain database's index of transactions.  A consumed entry is there under up
 * to three keys:
 *
 *     key                                  place
 *     its entry hash                       of its receipt, if it has one
 *     keccak of the transaction it forces  of its receipt; only if that transaction was executed
 *     node_request_key of its index        of the entry in the payload */
#pragma once

#include "executor/inbox.h"

/* keccak("request" | u64 index), which is no transaction's hash. */
void node_request_key(struct td_hash *out, uint64_t index);

/* If a payload entry forces a signed transaction: the hash by which its wallet knows it. */
bool node_request_signed_hash(struct td_hash *out, struct td_bytes entry);
