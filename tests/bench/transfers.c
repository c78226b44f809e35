/* Signed transfers for tests/bench/sequencer.py, as lines of hex: bench_transfers CHAIN SENDERS
 * EACH
 *
 * First come SENDERS transfers by which the first development account funds the senders, then EACH
 * rounds with one transfer of every sender to another. */
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "testnet/accounts.h"
#include "testnet/wallet/transfer.h"

#define SENDERS_MAX 512u /* of 18 ether each; the funding account has 10,000 */
#define FUNDS_WEI UINT64_C(18000000000000000000)
#define FEE_CAP_WEI UINT64_C(100000000000)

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
    const unsigned long senders = argc == 4 ? strtoul(argv[2], NULL, 10) : 0;
    if (senders < 2u || senders > SENDERS_MAX) {
        (void)fprintf(stderr, "usage: bench_transfers CHAIN SENDERS EACH; 2 to %u senders\n",
                      SENDERS_MAX);
        return EXIT_FAILURE;
    }
    const unsigned long each = strtoul(argv[3], NULL, 10);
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
    for (t.nonce = 0; t.nonce < each; t.nonce++) {
        for (uint32_t i = 0; i < senders; i++) {
            t.to = addrs[(i + senders / 2u) % senders];
            print(secp, &keys[i], &t);
        }
    }
    td_secp_free(secp);
    return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
