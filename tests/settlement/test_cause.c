/* settlement/client/cause.h, range.h and the reading of reverts.
 * Method: tables of what clients and providers answer. */
#include <criterion/criterion.h>

#include "settlement/client/range.h"
#include "settlement/client/rpc_internal.h"

Test(l1_cause, refusals_of_clients_and_providers)
{
    static const struct {
        struct l1_refusal refusal;
        enum l1_cause cause;
    } CASES[] = {
        /* geth */
        {{200, -32602, "exceed maximum block range 10000", true}, L1_CAUSE_TOO_LARGE},
        {{200, -32602, "block range extends beyond current head block", true}, L1_CAUSE_BEHIND},
        {{200, -32000, "request beyond head block: requested 9, head 8", false}, L1_CAUSE_BEHIND},
        {{200, 4444, "pruned history unavailable", true}, L1_CAUSE_PRUNED},
        {{200, -32000, "missing trie node 1f3a (path )", false}, L1_CAUSE_PRUNED},
        {{200, -32000, "historical state 1f3a is not available", false}, L1_CAUSE_PRUNED},
        {{200, -32000, "header not found", false}, L1_CAUSE_BEHIND},
        {{200, -32000, "finalized block not found", false}, L1_CAUSE_BEHIND},
        {{200, -32000, "transaction indexing is in progress", false}, L1_CAUSE_BEHIND},
        {{200, -32601, "the method eth_feeHistory does not exist/is not available", false},
         L1_CAUSE_UNSUPPORTED},
        /* reth */
        {{200, -32602, "query exceeds max block range 100000", true}, L1_CAUSE_TOO_LARGE},
        {{200, -32602, "query exceeds max results 20000, retry with the range 1-2", true},
         L1_CAUSE_TOO_LARGE},
        /* Nethermind */
        {{200, -32005, "Too many logs requested. Max logs per response is 20000.", true},
         L1_CAUSE_TOO_LARGE},
        {{200, -32002, "No state available for block 0x1f3a", false}, L1_CAUSE_PRUNED},
        /* Besu */
        {{200, -32005, "Requested range exceeds maximum RPC range limit", true},
         L1_CAUSE_TOO_LARGE},
        {{200, -32603, "Timeout expired", true}, L1_CAUSE_TOO_LARGE},
        {{200, -32000, "World state unavailable", false}, L1_CAUSE_PRUNED},
        {{200, -39001, "Unknown block", false}, L1_CAUSE_BEHIND},
        {{200, -32008, "Initial sync is still in progress", false}, L1_CAUSE_BEHIND},
        {{200, -32604, "Method not enabled", false}, L1_CAUSE_UNSUPPORTED},
        {{200, -32005, "Transaction gas limit exceeds block gas limit", false}, L1_CAUSE_OTHER},
        /* Erigon */
        {{200, -32602, "query block range exceeds server limit, narrow your filter: 1000", true},
         L1_CAUSE_TOO_LARGE},
        {{200, -32602, "query returns too many logs, narrow your filter: 20000", true},
         L1_CAUSE_TOO_LARGE},
        {{200, -32000, "old data not available due to pruning", true}, L1_CAUSE_PRUNED},
        /* providers */
        {{200, -32005, "query returned more than 10000 results", true}, L1_CAUSE_TOO_LARGE},
        {{400, -32602, "Log response size exceeded.", true}, L1_CAUSE_TOO_LARGE},
        {{413, -32614, "eth_getLogs is limited to a 10,000 range", true}, L1_CAUSE_TOO_LARGE},
        {{200, -32005, "project ID request rate exceeded", true}, L1_CAUSE_BUSY},
        {{429, 429, "Monthly capacity limit exceeded.", true}, L1_CAUSE_BUSY},
        {{403, -32000, "Archive requests require a personal token", true}, L1_CAUSE_PRUNED},
        {{429, 0, "", true}, L1_CAUSE_BUSY},
        {{503, 0, "", false}, L1_CAUSE_BUSY},
        {{413, 0, "", false}, L1_CAUSE_TOO_LARGE},
        {{401, 0, "", false}, L1_CAUSE_DENIED},
        /* a contract's own words */
        {{200, 3, "execution reverted: rate limit", false}, L1_CAUSE_OTHER},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        cr_expect_str_eq(l1_cause_text(l1_cause_of(&CASES[i].refusal)),
                         l1_cause_text(CASES[i].cause), "case %zu: %s", i, CASES[i].refusal.text);
}

Test(l1_cause, reverts_of_each_client)
{
    static const char *const CASES[][2] = {
        {"{\"code\":3,\"message\":\"execution reverted\",\"data\":\"0x7a93\"}", "0x7a93"},
        {"{\"code\":-32015,\"message\":\"VM execution error.\",\"data\":\"Reverted 0x7a93\"}",
         "0x7a93"},
        {"{\"code\":-32603,\"message\":\"VM Exception\",\"data\":{\"data\":\"0x7a93\"}}", "0x7a93"},
        {"{\"code\":-32000,\"message\":\"Execution reverted\"}", "none"},
        {"{\"code\":-32000,\"message\":\"header not found\"}", "no revert"}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        json_t *error = json_loads(CASES[i][0], 0, NULL);
        const char *hex;
        const bool reverted = l1_revert_data(error, &hex);
        cr_expect_str_eq(!reverted ? "no revert" : hex == NULL ? "none" : hex, CASES[i][1]);
        json_decref(error);
    }
}

/* Blocks read in so many requests under a limit. */
static uint64_t read_under(struct l1_range *r, uint32_t limit, uint32_t requests)
{
    uint64_t read = 0;
    for (uint32_t i = 0; i < requests; i++) {
        const uint32_t blocks = l1_range_next(r, UINT64_MAX);
        if (blocks > limit) {
            l1_range_failed(r, blocks, true);
        } else {
            l1_range_served(r, blocks);
            read += blocks;
        }
    }
    return read;
}

Test(l1_range, closes_in_on_any_limit_and_widens_when_it_is_lifted)
{
    static const uint32_t LIMITS[] = {1, 2, 5, 10, 50, 500, 799, 2000, 10000};
    for (size_t i = 0; i < sizeof LIMITS / sizeof LIMITS[0]; i++) {
        struct l1_range r;
        l1_range_init(&r);
        cr_expect_gt(read_under(&r, LIMITS[i], 1000), UINT64_C(700) * LIMITS[i], "limit %u",
                     LIMITS[i]);
        read_under(&r, UINT32_MAX, 50);
        cr_expect_eq(r.blocks, L1_PAGE_BLOCKS_MAX, "limit %u", LIMITS[i]);
    }
}
