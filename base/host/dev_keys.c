#include "base/host/dev_keys.h"

#include <secp256k1.h>
#include <sodium.h>

#include "base/core/assert.h"
#include "base/core/hex.h"

/* The extended key at m/44'/60'/0'/0. */
#define PARENT_KEY "dd23ca549a97cb330b011aebb674730df8b14acaee42d211ab45692699ab8ba5"
#define CHAIN_CODE "236a4a5d77e29cc09182a8a6c9d288cb04e638fcd0743bbc068c16665d1e4d2c"

/* BIP-32's CKDpriv for a child that is not hardened. */
void td_dev_key(const struct td_secp *ctx, struct td_secp_key *out, uint32_t index)
{
    const uint8_t number[] = {(uint8_t)(index >> 24), (uint8_t)(index >> 16), (uint8_t)(index >> 8),
                              (uint8_t)index};
    uint8_t chain_code[32], mac[crypto_auth_hmacsha512_BYTES];
    crypto_auth_hmacsha512_state hmac;
    struct td_secp_pub point;
    struct td_pubkey parent;
    TD_ASSERT(index <= INT32_MAX);
    out->token = NULL;
    enum td_error decoded = td_hex_decode_fixed(out->secret, 32, TD_HEX_BARE, PARENT_KEY, 64);
    TD_ASSERT(decoded == TD_OK);
    decoded = td_hex_decode_fixed(chain_code, 32, TD_HEX_BARE, CHAIN_CODE, 64);
    TD_ASSERT(decoded == TD_OK);
    td_secp_key_pub(ctx, &point, out);
    td_secp_pub_encode(ctx, &parent, &point);
    crypto_auth_hmacsha512_init(&hmac, chain_code, sizeof chain_code);
    crypto_auth_hmacsha512_update(&hmac, parent.b, sizeof parent.b);
    crypto_auth_hmacsha512_update(&hmac, number, sizeof number);
    crypto_auth_hmacsha512_final(&hmac, mac);
    /* It fails for one index in 2^127. */
    const bool derived =
        secp256k1_ec_seckey_tweak_add(secp256k1_context_static, out->secret, mac) == 1;
    TD_ASSERT(derived);
}
