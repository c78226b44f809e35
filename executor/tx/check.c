#include "base/core/limits.h"
#include "executor/block/costs.h"
#include "executor/tx/tx_internal.h"

static const char *const TEXT[EXEC_TX_COUNT] = {
    [EXEC_TX_OK] = "ok",
    [EXEC_TX_MALFORMED] = "malformed transaction",
    [EXEC_TX_TYPE] = "transaction type not supported",
    [EXEC_TX_BAD_SIGNATURE] = "invalid transaction v, r, s values",
    [EXEC_TX_CHAIN_ID] = "invalid chain id for signer",
    [EXEC_TX_INTRINSIC_GAS] = "intrinsic gas too low",
    [EXEC_TX_INITCODE_SIZE] = "max initcode size exceeded",
    [EXEC_TX_TIP_ABOVE_FEE_CAP] = "max priority fee per gas higher than max fee per gas",
    [EXEC_TX_NONCE_MAX] = "nonce has max value",
    [EXEC_TX_NO_AUTHORIZATIONS] = "EIP-7702 transaction with empty auth list",
    [EXEC_TX_CREATE_NOT_ALLOWED] = "EIP-7702 transaction cannot be used to create contract",
    [EXEC_TX_BLOCK_GAS] = "gas limit reached",
    [EXEC_TX_BLOCK_NATIVE] = "native limit reached",
    [EXEC_TX_FEE_CAP_TOO_LOW] = "max fee per gas less than block base fee",
    [EXEC_TX_NONCE_TOO_LOW] = "nonce too low",
    [EXEC_TX_NONCE_TOO_HIGH] = "nonce too high",
    [EXEC_TX_INSUFFICIENT_FUNDS] = "insufficient funds for gas * price + value",
    [EXEC_TX_SENDER_NOT_EOA] = "sender not an eoa",
    [EXEC_TX_GAS_CAP] = "transaction gas limit too high (cap: 16777216)",
    [EXEC_TX_DATA_SIZE] = "oversized data: calldata exceeds the cap of 131072 bytes",
    [EXEC_TX_BLOCK_MEMORY] = "memory threshold of the block reached",
    [EXEC_TX_CONTROL] = "control entry",
    [EXEC_TX_BLOCK_MESSAGES] = "message threshold of the batch reached",
    [EXEC_TX_STATE_FULL] = "state tree is full: the sender has no account",
    [EXEC_TX_SIZE] = "oversized data: transaction exceeds the cap on its size",
    [EXEC_TX_ABOVE_BLOCK_GAS] = "exceeds block gas limit",
    [EXEC_TX_ABOVE_BLOCK_NATIVE] = "oversized data: transaction exceeds the block's native limit",
};

const char *exec_tx_verdict_text(enum exec_tx_verdict v)
{
    return (uint32_t)v < EXEC_TX_COUNT ? TEXT[v] : "unknown verdict";
}

const char *exec_cap_text(enum exec_cap cap, uint32_t version)
{
    switch (cap) {
    case EXEC_CAP_NONE:
        break;
    case EXEC_CAP_GAS:
        return "exceeds the cap of 16777216 gas per transaction";
    case EXEC_CAP_NATIVE:
        return version < 2 ? "exceeds the chain's cap of native units per transaction (txNativeMax)"
               : version < 3 ? "exceeds the cap of 268435456 native units per transaction"
                             : "exceeds the cap of 536870912 native units per transaction";
    case EXEC_CAP_INSTRUCTIONS:
        return "exceeds the cap of 16777216 instructions of native programs per transaction";
    case EXEC_CAP_EVALUATIONS:
        return "exceeds the cap of 180 KZG point evaluations per transaction";
    case EXEC_CAP_MEMORY:
        return "exceeds the cap of 64 MiB of prover memory per transaction";
    }
    return "exceeds no cap";
}

uint32_t exec_tx_bytes_max(uint32_t version)
{
    return version < 2 ? TD_TX_BYTES_MAX : TD_TX_BYTES_MAX_V2;
}

uint64_t exec_tx_longest_bytes(const struct exec_tx *tx)
{
    const uint64_t header = 4; /* of a list or string below 2^24 bytes */
    const uint64_t authorization = 2u + 33u + 21u + 9u + 1u + 2u * 33u;
    uint64_t bytes = EXEC_TX_PLAIN_BYTES_MAX + tx->data.len + tx->auth_count * authorization;
    for (uint32_t i = 0; i < tx->access_count; i++)
        bytes += 2u * header + 21u + 33u * (uint64_t)tx->access[i].slot_count;
    return bytes;
}

#if !__STDC_HOSTED__
/* Of fewer than 64 words, so that the four counts of bytes that are not zero add up in one byte. */
static inline __attribute__((always_inline)) uint32_t zeros_in_words(const exec_word32 *w,
                                                                     uint32_t count)
{
    const uint32_t low = 0x7f7f7f7f, ones = 0x01010101;
    uint32_t others = 0;
#pragma GCC unroll 32
    for (uint32_t i = 0; i < count; i++)
        others += (((w[i] & low) + low) | w[i]) >> 7 & ones;
    return 4u * count - (others * ones >> 24);
}
#endif

static uint64_t zero_bytes(struct td_bytes data)
{
    size_t n = 0, i = 0;
#if !__STDC_HOSTED__ /* the host's compiler has vectors for this */
    for (; i < data.len && (uintptr_t)(data.ptr + i) % 4u != 0; i++)
        n += data.ptr[i] == 0;
    for (; i + 128u <= data.len; i += 128u)
        n += zeros_in_words((const void *)(data.ptr + i), 32);
    for (; i + 16u <= data.len; i += 16u)
        n += zeros_in_words((const void *)(data.ptr + i), 4);
#endif
    for (; i < data.len; i++)
        n += data.ptr[i] == 0;
    return n;
}

void exec_tx_gas(const struct exec_tx *tx, uint64_t *intrinsic, uint64_t *floor)
{
    /* Lengths are those of bytes in memory: nothing here comes near 2^64. */
    uint64_t zeros = zero_bytes(tx->data);
    uint64_t others = tx->data.len - zeros;
    uint64_t gas = GAS_TX + zeros * GAS_ZERO_BYTE + others * GAS_BYTE;
    if (tx->is_create)
        gas += GAS_CREATE + ((uint64_t)tx->data.len + 31u) / 32u * GAS_INITCODE_WORD;
    for (uint32_t i = 0; i < tx->access_count; i++)
        gas += GAS_ACCESS_ADDR + (uint64_t)tx->access[i].slot_count * GAS_ACCESS_SLOT;
    *intrinsic = gas + (uint64_t)tx->auth_count * GAS_AUTHORIZATION;
    *floor = GAS_TX + (zeros + 4u * others) * GAS_FLOOR_TOKEN;
}

uint64_t exec_tx_intrinsic_gas(const struct exec_tx *tx)
{
    uint64_t intrinsic, floor;
    exec_tx_gas(tx, &intrinsic, &floor);
    return intrinsic;
}

uint64_t exec_tx_floor_gas(const struct exec_tx *tx)
{
    uint64_t intrinsic, floor;
    exec_tx_gas(tx, &intrinsic, &floor);
    return floor;
}

static enum exec_tx_verdict check(const struct exec_tx *tx, const struct exec_block_env *block,
                                  bool capped, struct exec_tx_gas *gas)
{
    if (tx->has_chain_id && tx->chain_id != block->chain_id)
        return EXEC_TX_CHAIN_ID;
    if (tx->type == 4 && tx->is_create)
        return EXEC_TX_CREATE_NOT_ALLOWED;
    if (tx->type == 4 && tx->auth_count == 0)
        return EXEC_TX_NO_AUTHORIZATIONS;
    if (tx->nonce == UINT64_MAX)
        return EXEC_TX_NONCE_MAX;
    if (exec_u256_cmp(&tx->tip_cap, &tx->fee_cap) > 0)
        return EXEC_TX_TIP_ABOVE_FEE_CAP;
    if (tx->is_create && !exec_initcode_fits(tx->data, block->upgrades))
        return EXEC_TX_INITCODE_SIZE;
    if (capped && tx->data.len > TD_TX_DATA_BYTES_MAX)
        return EXEC_TX_DATA_SIZE;
    if (capped && tx->gas_limit > EXEC_TX_GAS_MAX)
        return EXEC_TX_GAS_CAP;
    exec_tx_gas(tx, &gas->intrinsic, &gas->floor);
    if (tx->gas_limit < gas->intrinsic || tx->gas_limit < gas->floor)
        return EXEC_TX_INTRINSIC_GAS;
    return EXEC_TX_OK;
}

enum exec_tx_verdict exec_tx_check(const struct exec_tx *tx, const struct exec_block_env *block)
{
    struct exec_tx_gas gas;
    return check(tx, block, block->upgrades > 0, &gas);
}

enum exec_tx_verdict exec_tx_check_once(struct exec_tx *tx, const struct exec_block_env *block)
{
    return check(tx, block, block->upgrades > 0, &tx->checked);
}

enum exec_tx_verdict exec_tx_check_uncapped(const struct exec_tx *tx, uint64_t chain_id,
                                            uint32_t version)
{
    struct exec_tx_gas gas;
    return check(tx, &(struct exec_block_env){.chain_id = chain_id, .upgrades = version - 1u},
                 false, &gas);
}

enum exec_tx_verdict exec_tx_admit(const struct exec_chain *chain, uint32_t version,
                                   const struct exec_tx *tx)
{
    const struct exec_block_env env = {.chain_id = chain->chain_id, .upgrades = version - 1u};
    enum exec_tx_verdict v = exec_tx_check(tx, &env);
    if (v != EXEC_TX_OK)
        return v;
    if (tx->encoded_bytes > exec_tx_bytes_max(version))
        return EXEC_TX_SIZE;
    if (tx->gas_limit > chain->gas_limit)
        return EXEC_TX_ABOVE_BLOCK_GAS;
    uint64_t alone = EXEC_NATIVE_BLOCK + EXEC_NATIVE_BATCH + EXEC_NATIVE_SHARED + EXEC_NATIVE_TX +
                     tx->encoded_bytes * EXEC_NATIVE_TX_BYTE;
    return version < 2 && alone > chain->native_limit ? EXEC_TX_ABOVE_BLOCK_NATIVE : EXEC_TX_OK;
}
