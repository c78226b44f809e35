/* Remote signers of a local network's validators.  Node K's has the home DIR/nK/signer, with the
 * validator key and the sign guard, and listens one port above the node's p2p and ops ports. */
#pragma once

#include "testnet/network/network.h"

#define TESTNET_SIGNER_HOME "signer"

static inline bool testnet_has_signer(const struct testnet *t, uint32_t node)
{
    return node < TESTNET_FIRST_NODES && (t->signers >> node & 1u) != 0;
}

static inline uint16_t testnet_signer_port(const struct testnet *t, uint32_t node)
{
    return (uint16_t)(testnet_p2p_port(t, node) + 1u);
}

/* Starts one signer, or all.  Both return 0, or -1 with errno. */
int testnet_signer_start(struct testnet *t, uint32_t node, bool bound);
int testnet_signers_start(struct testnet *t, bool bound);

/* Moves a new node's validator key into the home of its signer, which has its keys/ already, and
 * gives that the genesis and the password.  Returns 0, or -1 with errno. */
int testnet_signer_furnish(const struct testnet *t, uint32_t node);
/* Writes the signer's options, for the node with this transport id.  Returns 0, or -1 with errno.
 */
int testnet_signer_configure(const struct testnet *t, uint32_t node, const char *node_id);
