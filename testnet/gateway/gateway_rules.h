/* What one node's L1 endpoint does, given the network's profile and its active faults, and the
 * arithmetic of those rules: finality, rate limit, fee cap, gas prices.  Pure. */
#pragma once

#include "testnet/faults/fault.h"
#include "testnet/gateway/gateway_errors.h"

/* Zero or false: no such rule.  Of two faults of one kind the later holds. */
struct gateway_rules {
    const struct testnet_profile *profile;
    enum gateway_client client;
    bool any; /* false: requests pass unread */
    bool outage, drop_tx, lie, no_base_fee, fee_cap, reprice, stall_finality;
    bool fork, bad_logs, lost_logs, pool_full, no_blobs, no_forwarder;
    uint32_t tx_bytes_max;
    uint32_t gas_gwei;
    uint32_t lag_blocks;      /* of every request */
    uint32_t balanced_blocks; /* of the slowest of three backends */
    uint32_t busy_percent;
    uint32_t log_range_blocks, log_results;
    uint32_t rate_per_second;
    uint32_t history_blocks, state_blocks; /* the newest so many are kept */
};

void gateway_rules_init(struct gateway_rules *out, const struct testnet_profile *profile,
                        const struct testnet_faults *faults, uint32_t node);

/* The chain as one backend has it; block numbers. */
struct gateway_view {
    uint64_t head, safe, finalized;
    uint64_t oldest_block, oldest_state;
    bool lags; /* L1 has blocks after `head` */
};

/* `stalled_head`: L1's head when finality stalled, read only if the rules say it did.  `draw`
 * chooses the backend of a load balancer. */
void gateway_view_init(struct gateway_view *out, const struct gateway_rules *rules, uint64_t head,
                       uint64_t stalled_head, uint64_t draw);

/* A token bucket that holds one second's requests; zeroed, it is full. */
struct gateway_bucket {
    uint64_t used_thousandths, at_ms;
};
/* False, and nothing is taken, when `count` more requests would exceed the rate. */
bool gateway_bucket_take(struct gateway_bucket *b, uint32_t rate_per_second, uint32_t count,
                         uint64_t now_ms);

/* Whether gas limit × fee cap, left in *fee, is above the one ether that geth, reth, Besu and
 * Erigon allow by default.  An overflow fills *fee with the greatest value. */
bool gateway_fee_exceeds_cap(struct td_wei *fee, uint64_t gas_limit, const struct td_wei *fee_cap);

/* What a transaction adds to the state. */
struct gateway_growth {
    uint64_t contracts, code_bytes, code_words; /* words: of 32 bytes, rounded up per contract */
    uint64_t slots;                             /* from zero to another value */
    uint64_t accounts;                          /* that a call with value brought into being */
};

/* The least gas limit of a transaction under EIP-7976. */
uint64_t gateway_floor_gas(uint64_t calldata_bytes);
/* What a transaction that needs `osaka_gas` needs under EIP-8037 and EIP-7976. */
uint64_t gateway_repriced_gas(uint64_t osaka_gas, uint64_t calldata_bytes,
                              const struct gateway_growth *growth);
