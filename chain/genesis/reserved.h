/* Addresses that nobody has a key for and that users still send value to, and the predeploys that a
 * new genesis file has at some of them (docs/use/other-rollups.md).  Predeploys are ordinary
 * accounts of `alloc`; none of this is a rule of consensus. */
#pragma once

#include "chain/genesis/genesis.h"

enum node_reserved_kind {
    NODE_RESERVED_SYSTEM,  /* 0x..8001 to 0x..8003, which refuse what they cannot use */
    NODE_RESERVED_KEEPS,   /* a precompile or a contract that only answers: none pays out */
    NODE_RESERVED_TOOL,    /* a contract without an owner, which may not be deployed yet */
    NODE_RESERVED_FOREIGN, /* another rollup's contract; a new chain has at most code that reverts
                            */
    NODE_RESERVED_EXIT,    /* the same, but on a new chain it withdraws ether (Exits.sol) */
};

struct node_reserved {
    const char *prefix; /* of the address, in lower-case hex */
    const char *name;   /* fits "ADDRESS is ..." */
    enum node_reserved_kind kind;
    const char *code; /* of its predeploy, in hex; NULL: none */
};

/* Static storage; NULL for an ordinary address.  The zero address and 0x..dEaD are ordinary: who
 * sends there means to burn. */
const struct node_reserved *node_reserved_of(const struct td_addr *addr);

#define NODE_PREDEPLOY_REVERT_BYTES 3u /* the code that only reverts */
#define NODE_PREDEPLOYS_MAX 20u
#define NODE_PREDEPLOYS_CODE_BYTES 8192u

struct node_predeploys {
    uint8_t code[NODE_PREDEPLOYS_CODE_BYTES];
};

/* Write the predeploys' accounts, whose code lies in *storage.  Returns their number. */
uint32_t node_predeploys_put(struct node_genesis_account out[NODE_PREDEPLOYS_MAX],
                             struct node_predeploys *storage);

/* Whether an account of a genesis file stands in for another rollup's contract. */
bool node_predeploy_is(const struct node_genesis_account *account);
