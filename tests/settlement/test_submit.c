/* settlement/client/submit: what the clients' error texts mean.  The texts are those in the sources
 * of geth, reth, Nethermind, Besu and Erigon, and what anvil and Hardhat answer. */
#include <criterion/criterion.h>

#include "settlement/client/submit.h"

#define ETHER UINT64_C(1000000000000000000)

static const struct {
    enum l1_verdict verdict;
    const char *texts[14];
} CASES[] = {
    {L1_TX_ACCEPTED,
     {"already known", "AlreadyKnown", "Known transaction", "transaction already imported",
      "ALREADY_EXISTS: already known", "INTERNAL_ERROR: existing tx with same hash"}},
    {L1_TX_NONCE_USED,
     {"nonce too low: next nonce 5, tx nonce 4", "Nonce too low",
      "OldNonce, Current nonce: 5, nonce of rejected tx: 4"}},
    {L1_TX_OUTBID,
     {"replacement transaction underpriced", "Replacement transaction underpriced",
      "ReplacementNotAllowed", "could not replace existing tx", "OwnNonceAlreadyUsed"}},
    {L1_TX_UNDERPRICED,
     {"transaction underpriced", "max fee per gas less than block base fee", "fee too low",
      "transaction gas price below minimum: gas tip cap 1, minimum needed 1000000",
      "FeeTooLowToCompete", "Gas price below configured minimum gas price",
      "Gas price below current base fee",
      "transaction priority fee below minimum required priority fee 1000"}},
    {L1_TX_POOL_FULL,
     {"txpool is full", "pending sub-pool is full", "spammer",
      "account limit exceeded: pooled 16 txs", "nonce too high",
      "NonceGap, Future nonce. Expected nonce: 3", "nonce too far in future",
      "Transaction nonce is too distant from current sender nonce", "address already reserved",
      "in-flight transaction limit reached for delegated accounts",
      "An invalid transaction with a lower nonce exists"}},
    {L1_TX_FUNDS,
     {"insufficient funds for gas * price + value: balance 0, tx cost 1, overshot 1",
      "InsufficientFunds, Account balance: 0, cumulative cost: 1",
      "Upfront cost exceeds account balance", "Sender doesn't have enough funds to send tx."}},
    {L1_TX_FEE_CAP,
     {"tx fee (1.10 ether) exceeds the configured cap (1.00 ether)",
      "Transaction fee cap exceeded"}},
    {L1_TX_GAS_LOW,
     {"intrinsic gas too low: gas 1, minimum needed 21000", "IntrinsicGas",
      "insufficient gas for floor data gas cost: gas 4936000, minimum needed 7887880",
      "Intrinsic gas exceeds gas limit", "Transaction requires at least 21064 gas but got 21000"}},
    {L1_TX_GAS_HIGH,
     {"exceeds block gas limit", "transaction gas limit too high (cap: 16777216, tx: 17000000)",
      "exceeds max transaction gas limit", "intrinsic gas too high", "gas limit reached",
      "GasLimitExceeded, Gas limit: 1, gas limit of rejected tx: 2",
      "Transaction gas limit exceeds block gas limit", "Transaction gas limit cap exceeded"}},
    {L1_TX_OVERSIZED,
     {"oversized data: transaction size 131073, limit 131072", "transaction too large",
      "MaxTxSizeExceeded", "RLPTooLong", "max initcode size exceeded", "initcode too large"}},
    {L1_TX_OTHER, {"invalid sender", "node is syncing", "unknown transaction type", ""}},
};

Test(l1_submit, knows_the_clients_words)
{
    uint64_t cap_wei;
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        for (const char *const *text = CASES[i].texts; *text != NULL; text++)
            cr_expect_eq(l1_verdict_of(*text, &cap_wei), CASES[i].verdict, "%s", *text);
}

Test(l1_submit, reads_the_stated_fee_cap)
{
    static const struct {
        const char *text;
        uint64_t wei;
    } CAPS[] = {
        {"tx fee (1.10 ether) exceeds the configured cap (1.00 ether)", ETHER},
        {"tx fee (1.10 ether) exceeds the configured cap (0.25 ether)", ETHER / 4},
        {"tx fee (1100 wei) exceeds the configured cap (1000000000000000000 wei)", ETHER},
        {"tx fee (101.00 ether) exceeds the configured cap (100.00 ether)", 0},
        {"exceeds the configured cap (99999999999999999999999 wei)", 0},
        {"exceeds the configured cap (", 0},
        {"Transaction fee cap exceeded", 0},
    };
    for (size_t i = 0; i < sizeof CAPS / sizeof CAPS[0]; i++) {
        uint64_t cap_wei = 7;
        cr_expect_eq(l1_verdict_of(CAPS[i].text, &cap_wei), L1_TX_FEE_CAP);
        cr_expect_eq(cap_wei, CAPS[i].wei, "%s", CAPS[i].text);
    }
}
