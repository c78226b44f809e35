/* The funded accounts of a local network, whose keys are public (base/host/dev_keys.h). */
#pragma once

#include "base/core/hex.h"
#include "base/host/secp.h"

#define TESTNET_DEV_ACCOUNTS 10u /* every network has these */
#define TESTNET_ACCOUNTS_MAX 1000u

void testnet_dev_key(const struct td_secp *secp, struct td_secp_key *key, struct td_addr *addr,
                     uint32_t i);

/* Both in hex, behind 0x. */
struct testnet_account_text {
    char address[TD_ADDR_TEXT_BYTES], key[TD_HASH_TEXT_BYTES];
};
struct testnet_account_text testnet_dev_account_text(const struct td_secp *secp, uint32_t i);

/* The i-th of the accounts that `load` makes when ten are not enough: keccak("tandem load" ‖ i). */
void testnet_load_key(const struct td_secp *secp, struct td_secp_key *key, struct td_addr *addr,
                      uint32_t i);
