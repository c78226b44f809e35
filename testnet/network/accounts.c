#include "testnet/network/accounts.h"

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/dev_keys.h"

static void accept(const struct td_secp *secp, struct td_secp_key *key, struct td_addr *addr,
                   const uint8_t secret[32])
{
    struct td_secp_pub pub;
    TD_ASSERT(td_secp_key_init(secp, key, secret) == TD_OK);
    td_secp_key_pub(secp, &pub, key);
    td_secp_pub_addr(secp, addr, &pub);
}

void testnet_dev_key(const struct td_secp *secp, struct td_secp_key *key, struct td_addr *addr,
                     uint32_t i)
{
    struct td_secp_key derived;
    td_dev_key(secp, &derived, i);
    accept(secp, key, addr, derived.secret);
}

struct testnet_account_text testnet_dev_account_text(const struct td_secp *secp, uint32_t i)
{
    struct testnet_account_text text;
    struct td_secp_key key;
    struct td_addr addr;
    testnet_dev_key(secp, &key, &addr, i);
    td_addr_print(text.address, &addr);
    TD_ASSERT(td_hex_encode(text.key, sizeof text.key, TD_HEX_PREFIXED, key.secret,
                            sizeof key.secret) == TD_OK);
    return text;
}

void testnet_load_key(const struct td_secp *secp, struct td_secp_key *key, struct td_addr *addr,
                      uint32_t i)
{
    uint8_t text[16] = "tandem load";
    struct td_hash secret; /* never out of range: that takes 2^128 tries */
    for (uint32_t b = 0; b < 4; b++)
        text[11 + b] = (uint8_t)(i >> (24u - 8u * b));
    td_keccak256(&secret, text, 15);
    accept(secp, key, addr, secret.b);
}
