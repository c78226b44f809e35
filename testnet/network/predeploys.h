/* Contracts that tools expect at fixed addresses: deployers, Multicall3, Permit2 and ERC-4337's
 * EntryPoints (docs/use/tools.md).  They are mainnet's, and work under every chain id.
 * tools/predeploys.py writes them to predeploys.json at build time, each as
 *
 *     "0xADDRESS": "0xCODE"                                                  with nonce 1, or
 *     "0xADDRESS": {"code": "0x…", "nonce": "0x2", "storage": {"0xSLOT": "0xVALUE"}}
 *
 * The predeploys of every new chain follow them. */
#pragma once

#include "chain/genesis/reserved.h"
#include "home/options.h"

/* Bounds of the file, about twice what it has. */
#define TESTNET_TOOLS_MAX 32u
#define TESTNET_TOOLS_BYTES (192u << 10) /* of all code and slots */

#define TESTNET_PREDEPLOYS_MAX (TESTNET_TOOLS_MAX + NODE_PREDEPLOYS_MAX)

/* The accounts' code and slots lie in the struct itself, so it must not be moved. */
struct testnet_predeploys {
    uint32_t count;
    struct node_genesis_account accounts[TESTNET_PREDEPLOYS_MAX];
    uint8_t memory[TESTNET_TOOLS_BYTES];
    struct node_predeploys standard;
};

/* Returns an exit code.  A missing file is a warning on `err`; a damaged one is an error. */
int testnet_predeploys_read(struct testnet_predeploys *out, const struct node_cli *cli, FILE *err);
