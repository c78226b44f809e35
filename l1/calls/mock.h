/* The verifier of a local network that settles without proofs (docs/adr/0081-mock-proofs.md).  It
 * calls every statement proven.  No plan deploys it: `tandem testnet up` has a development node
 * replace the real verifier's code, which no other L1 can be told to do. */
#pragma once

#include "l1/calls/calls.h"

#define NODE_L1_MOCK_BYTES 74u

/* Writes its runtime code.  `key_hash` is the programHash of the verifier that it replaces, which
 * validators ask for before they activate a protocol version. */
void node_l1_mock_code(uint8_t out[NODE_L1_MOCK_BYTES], const struct td_hash *key_hash);

/* Finds out whether `verifier` has that code, with any hash.  *out is false after an error, which
 * l1_rpc_why explains. */
TD_MUST_CHECK enum td_error node_l1_read_mock(const struct node_l1_at *at,
                                              const struct td_addr *verifier, bool *out);
