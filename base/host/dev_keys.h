/* The keys that development tools fund: those of BIP-39's phrase "test test test test test test
 * test test test test test junk", at m/44'/60'/0'/0/i.  They are public knowledge, so whatever is
 * sent to them on a real chain is gone at once. */
#pragma once

#include "base/host/secp.h"

/* Derives the key of account `index`, which is below 2^31. */
void td_dev_key(const struct td_secp *ctx, struct td_secp_key *out, uint32_t index);
