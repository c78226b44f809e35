/* What nodes and ChainFactory.sol have to agree on.  tests/settlement/bridge/Factory.t.sol holds
 * the contract to the same state, and tests/settlement/test_deployment.py creates a chain with
 * both. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "l1/deploy/factory.h"

static struct node_genesis genesis;

Test(factory, the_executors_empty_state_is_the_one_that_the_factory_pins)
{
    static struct node_ledger ledger;
    struct node_ledger_limits limits;
    char text[TD_HASH_TEXT_BYTES];
    struct td_hash state;
    node_genesis_defaults(&genesis);
    genesis.timestamp_ms = UINT64_C(1700000000123);
    td_keccak256(&genesis.genesis_hash, "block 0", 7);
    node_genesis_limits(&genesis, &limits);
    cr_assert_eq(node_ledger_new(&ledger, &limits), TD_OK);
    cr_assert_eq(node_genesis_state(&genesis, &ledger), TD_OK);
    exec_cursor_commit(&state, &ledger.cursor);
    node_ledger_free(&ledger);
    td_hash_print(text, &state);
    cr_assert_str_eq(text, "0x4aabebd6be65d21ad235a4ffd5670cef505deb3d5b8d5a7896e79b894b188082");
}

/* The only finding, or "". */
static const char *finding(void)
{
    static struct node_genesis_report report;
    memset(&report, 0, sizeof report);
    node_l1_factory_review(&genesis, &report);
    cr_assert_leq(report.count[NODE_FINDING_UNDEPLOYABLE], 1);
    node_genesis_defaults(&genesis);
    return report.text[NODE_FINDING_UNDEPLOYABLE][0];
}

#define EXPECT_FINDING(change, key)                                                                \
    do {                                                                                           \
        change;                                                                                    \
        cr_expect_eq(strncmp(finding(), key ":", sizeof(key)), 0, key);                            \
    } while (0)

Test(factory, a_file_is_refused_where_the_factory_would_refuse_it)
{
    node_genesis_defaults(&genesis);
    genesis.params.gas_limit = 10000000;
    genesis.base_fee = exec_u256_of(UINT64_C(100000000000));
    genesis.params.prices.native_per_gas = 200;
    genesis.params.fee_vault = (struct td_addr){{[17] = 1}};
    cr_expect_str_empty(finding());
    EXPECT_FINDING(genesis.account_count = 1, "alloc");
    EXPECT_FINDING(genesis.version = 1, "version");
    EXPECT_FINDING(genesis.chain_id = genesis.l1_chain_id, "chainId");
    EXPECT_FINDING(genesis.params.gas_limit = 9999999, "gasLimit");
    EXPECT_FINDING(genesis.base_fee = exec_u256_of(UINT64_C(100000000001)), "baseFee");
    EXPECT_FINDING(genesis.params.prices.native_per_gas = 201, "nativePerGas");
    EXPECT_FINDING(genesis.params.fee_vault = ((struct td_addr){{[18] = 0xff, 0xff}}), "feeVault");
}
