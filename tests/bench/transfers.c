/* Signed transfers for tests/bench/sequencer.py, as lines of hex.
 *
 *     bench_transfers CHAIN SENDERS EACH [NONCE]
 *
 * First come SENDERS transfers by which the first development account funds the senders, then EACH
 * rounds with one transfer of every sender to another, from NONCE on. */
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "executor/u256.h"
#include "testnet/network/accounts.h"
#include "testnet/wallet/transfer.h"

#define SENDERS_MAX 512u /* of 18 ether each; the funding account has 10,000 */
#define FUNDS_WEI UINT64_C(18000000000000000000)
#define FEE_CAP_WEI UINT64_C(100000000000)

/* The linker calls this in place of td_secp_sign.  Its signing nonce is always 1, which gives the
 * keys away and spares the point multiplication.  Recovery costs the same as for any signature. */
__typeof__(td_secp_sign) sign_cheaply __asm__("__wrap_td_secp_sign");

enum td_error sign_cheaply(const struct td_secp *ctx, const struct td_secp_key *key,
                           const struct td_hash *digest, struct td_sig *sig)
{
    static const struct exec_u256 ORDER = {
        {0xbfd25e8cd0364141u, 0xbaaedce6af48a03bu, 0xfffffffffffffffeu, 0xffffffffffffffffu}};
    /* The generator's x.  Its y is even. */
    static const struct exec_u256 R = {
        {0x59f2815b16f81798u, 0x029bfcdb2dce28d9u, 0x55a06295ce870b07u, 0x79be667ef9dcbbacu}};
    struct exec_u256 secret, z, product, s, minus_s;
    (void)ctx;
    exec_u256_from_be(&secret, key->secret, sizeof key->secret);
    exec_u256_from_be(&z, digest->b, sizeof digest->b);
    exec_u256_mulmod(&product, &R, &secret, &ORDER);
    exec_u256_addmod(&s, &product, &z, &ORDER);
    (void)exec_u256_sub(&minus_s, &ORDER, &s);
    const bool high = exec_u256_cmp(&s, &minus_s) > 0;
    exec_u256_to_be(sig->b, &R);
    exec_u256_to_be(sig->b + 32, high ? &minus_s : &s);
    sig->b[32] |= high ? 0x80u : 0u;
    return TD_OK;
}

static void print(const struct td_secp *secp, const struct td_secp_key *key,
                  const struct node_transfer *t)
{
    uint8_t raw[NODE_TRANSFER_BYTES_MAX];
    char text[2u * sizeof raw + 3u];
    struct td_hash hash;
    size_t len = 0;
    enum td_error err = node_transfer_sign(raw, &len, &hash, secp, key, t);
    if (err == TD_OK)
        err = td_hex_encode(text, sizeof text, TD_HEX_PREFIXED, raw, len);
    TD_ASSERT(err == TD_OK);
    (void)puts(text);
}

int main(int argc, char **argv)
{
    static struct td_secp_key keys[SENDERS_MAX], funder;
    static struct td_addr addrs[SENDERS_MAX], funder_addr;
    const unsigned long senders = argc == 4 || argc == 5 ? strtoul(argv[2], NULL, 10) : 0;
    if (senders < 2u || senders > SENDERS_MAX) {
        (void)fprintf(stderr,
                      "usage: bench_transfers CHAIN SENDERS EACH [NONCE]; 2 to %u senders\n",
                      SENDERS_MAX);
        return EXIT_FAILURE;
    }
    const unsigned long each = strtoul(argv[3], NULL, 10);
    const unsigned long first = argc == 5 ? strtoul(argv[4], NULL, 10) : 0;
    struct td_secp *secp = td_secp_new();
    struct node_transfer t = {.chain_id = strtoull(argv[1], NULL, 10),
                              .gas_limit = 21000,
                              .fee_cap = td_wei_of_u64(FEE_CAP_WEI),
                              .tip_cap = td_wei_of_u64(1),
                              .value = td_wei_of_u64(FUNDS_WEI)};
    TD_ASSERT(secp != NULL);
    testnet_dev_key(secp, &funder, &funder_addr, 0);
    for (uint32_t i = 0; i < senders; i++, t.nonce++) {
        testnet_load_key(secp, &keys[i], &addrs[i], i);
        t.to = addrs[i];
        print(secp, &funder, &t);
    }
    t.value = td_wei_of_u64(1);
    for (t.nonce = first; t.nonce < first + each; t.nonce++) {
        for (uint32_t i = 0; i < senders; i++) {
            t.to = addrs[(i + senders / 2u) % senders];
            print(secp, &keys[i], &t);
        }
    }
    td_secp_free(secp);
    return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
