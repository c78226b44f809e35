/* The contracts that have one address on L1 and on every chain of a bridge, because the CREATE2
 * deployer makes them from the init code in settlement/pinned (docs/internals/transfers.md). */
#pragma once

#include "l1/calls/create2.h"

enum node_pinned { NODE_PINNED_ADVANCE, NODE_PINNED_LOCKBOX, NODE_PINNED_COUNT };
/* "Advance" and "Lockbox". */
extern const char *const NODE_PINNED_NAMES[NODE_PINNED_COUNT];

/* A salt, the longer init code, and two arguments. */
#define NODE_PINNED_CREATION_BYTES 16384u

/* Writes the calldata that makes the deployer create a contract, and returns it as a view of `out`.
 * `bridge` is the address on L1. */
struct td_bytes node_pinned_creation(uint8_t out[NODE_PINNED_CREATION_BYTES],
                                     enum node_pinned which, uint64_t l1_chain_id,
                                     const struct td_addr *bridge);
/* Returns a contract's address, whether it exists or not.  This hashes its code, so callers on a
 * hot path keep the result. */
struct td_addr node_pinned_address(enum node_pinned which, uint64_t l1_chain_id,
                                   const struct td_addr *bridge);
