/* The off-chain twin of a token or of ether (Twins.sol).  Its address follows from the token's
 * alone, and anybody may create it. */
#pragma once

#include "base/core/types.h"

#define NODE_TWIN_CREATION_BYTES_MAX 8192u
#define NODE_TWIN_TOKEN_CODE_BYTES 4447u /* of any token's twin, once it is created */

struct node_twin {
    struct td_addr address;
    uint8_t creation[NODE_TWIN_CREATION_BYTES_MAX]; /* calldata for the off-chain factory */
    size_t creation_len;
};

/* `token` is an address on L2, or zero for ether. */
void node_twin_of(struct node_twin *out, const struct td_addr *token);
/* The address alone, for a few permutations of Keccak. */
struct td_addr node_twin_address(const struct td_addr *token);
/* Whether the contract with this address and code is a token's twin. */
bool node_twin_is_of_token(const struct td_addr *addr, struct td_bytes code);

/* What users are told before their money goes off chain; NULL ends it. */
extern const char *const NODE_TWIN_RISKS[];
