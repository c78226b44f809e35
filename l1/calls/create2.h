/* Addresses that follow from code (EIP-1014). */
#pragma once

#include "base/core/types.h"

#define NODE_L1_CLONE_BYTES 45u /* ERC-1167 */

/* The deterministic deployment proxy, which Ethereum's networks and anvil have at this address: it
 * takes a salt and init code, and does CREATE2. */
extern const struct td_addr NODE_L1_CREATE2_DEPLOYER;

/* Sets *out to the address at which `creator` creates init code that has this hash. */
void node_l1_created2(struct td_addr *out, const struct td_addr *creator,
                      const struct td_hash *salt, const struct td_hash *code_hash);
/* Returns where the deployer puts what it is sent: a salt of 32 bytes, then init code. */
struct td_addr node_l1_created_by_deployer(struct td_bytes sent);

/* Writes the runtime code of a clone of `template`. */
void node_l1_clone_code(uint8_t out[NODE_L1_CLONE_BYTES], const struct td_addr *template);
/* Returns where `creator` puts a clone of `template` with this salt. */
struct td_addr node_l1_clone_address(const struct td_addr *creator, const struct td_addr *template,
                                     const struct td_hash *salt);
/* Returns the address of CREATE for a nonce from 1 to 127, at which contracts keep templates. */
struct td_addr node_l1_created_by(const struct td_addr *creator, uint8_t nonce);
/* Returns the address on every chain of the token that L1 has at `token`. */
struct td_addr node_l1_bridged_token(const struct td_addr *l2_bridge, const struct td_addr *token);
/* Returns the address from which the requests of a contract on L1 come on a chain. */
struct td_addr node_l1_alias(struct td_addr addr);
