/* Contracts that tools expect at fixed addresses: the CREATE2 deployer, CreateX and Multicall3.
 * Their code is in predeploys.json, {"0xADDRESS": "0xCODE", ..}, which tools/predeploys.py makes
 * at build time.  The predeploys of every new chain follow them. */
#pragma once

#include "chain/genesis/reserved.h"
#include "home/options.h"

#define TESTNET_TOOLS_MAX 4u /* in the file */
#define TESTNET_PREDEPLOYS_MAX (TESTNET_TOOLS_MAX + NODE_PREDEPLOYS_MAX)
#define TESTNET_PREDEPLOY_BYTES_MAX 24576u /* EIP-170 */

struct testnet_predeploys {
    uint32_t count;
    struct node_genesis_account accounts[TESTNET_PREDEPLOYS_MAX]; /* their code lies below */
    uint8_t code[TESTNET_TOOLS_MAX][TESTNET_PREDEPLOY_BYTES_MAX];
    struct node_predeploys standard;
};

/* Returns an exit code.  A missing file is a warning on `err`; a damaged one is an error. */
int testnet_predeploys_read(struct testnet_predeploys *out, const struct node_cli *cli, FILE *err);
