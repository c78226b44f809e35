/* Contracts that tools expect at fixed addresses: the CREATE2 deployer and Multicall3.  Their code
 * is in predeploys.json, {"0xADDRESS": "0xCODE", ..}, which tools/predeploys.py makes at build
 * time. */
#pragma once

#include "chain/genesis/genesis.h"
#include "home/options.h"

#define TESTNET_PREDEPLOYS_MAX 4u
#define TESTNET_PREDEPLOY_BYTES_MAX 24576u /* EIP-170 */

struct testnet_predeploys {
    uint32_t count;
    struct node_genesis_account accounts[TESTNET_PREDEPLOYS_MAX]; /* their code lies in `code` */
    uint8_t code[TESTNET_PREDEPLOYS_MAX][TESTNET_PREDEPLOY_BYTES_MAX];
};

/* Returns an exit code.  A missing file is a warning on `err`, and count is 0; a damaged one is an
 * error. */
int testnet_predeploys_read(struct testnet_predeploys *out, const struct node_cli *cli, FILE *err);
