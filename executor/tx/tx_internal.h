/* Shared by the parts of executor/tx. */
#pragma once

#include "executor/tx.h"

/* 1 <= r < n, 1 <= s <= n/2 (EIP-2). */
bool exec_tx_signature_in_range(const struct exec_u256 *r, const struct exec_u256 *s);

/* Gas prices of a transaction itself, in gas. */
enum {
    GAS_TX = 21000,
    GAS_CREATE = 32000, /* EIP-2 */
    GAS_ZERO_BYTE = 4,
    GAS_BYTE = 16,             /* EIP-2028 */
    GAS_INITCODE_WORD = 2,     /* EIP-3860 */
    GAS_ACCESS_ADDR = 2400,    /* EIP-2930 */
    GAS_ACCESS_SLOT = 1900,    /* EIP-2930 */
    GAS_AUTHORIZATION = 25000, /* EIP-7702: PER_EMPTY_ACCOUNT_COST */
    GAS_FLOOR_TOKEN = 10,      /* EIP-7623; a zero byte is one token, any other four */
};

/* The longest encoding without data and lists: type; headers of the list, the data and two inner
 * lists; chain id, nonce and gas limit; two fees, value, r and s; recipient; parity. */
#define EXEC_TX_PLAIN_BYTES_MAX (1u + 4u * 4u + 3u * 9u + 5u * 33u + 21u + 1u)

/* Native units beside EXEC_NATIVE_TX, which is for any transaction (executor/block/costs.h). */
enum exec_tx_native_cost {
    EXEC_NATIVE_APPLY = 3000,         /* gas bought and returned; sender and callee written */
    EXEC_NATIVE_AUTHORIZATION = 2000, /* an account read and written, its code */
    EXEC_NATIVE_ACCESS = 3900,        /* an address or slot: decoded, and warm when it is read */
};

/* The two halves of exec_tx_recover_by, for a signed transaction. */
enum exec_tx_verdict exec_tx_recover_sender(struct exec_tx *tx, const struct exec_recoverer *by);
void exec_tx_recover_authorities(struct exec_tx *tx, const struct exec_recoverer *by);
/* exec_tx_recover_sender where tx->sender is the address of `key`: if that key is the answer, it is
 * not hashed again. */
enum exec_tx_verdict exec_tx_confirm_sender(struct exec_tx *tx, const struct exec_recoverer *by,
                                            const uint8_t key[64]);

/* Does exec_tx_check and sets tx->checked, so that applying the unchanged transaction need not pass
 * over its data again. */
enum exec_tx_verdict exec_tx_check_once(struct exec_tx *tx, const struct exec_block_env *block);

/* The verdict that exec_tx_apply will give a signed transaction; it needs the sender only. */
enum exec_tx_verdict exec_tx_validate(struct exec_vm *vm, const struct exec_tx *tx,
                                      uint64_t block_gas_left, uint64_t block_native_left);

/* Applies a valid transaction that pays `price` for a gas, if it is a plain transfer
 * (executor/tx.h), and fills its zeroed receipt but for native_used.  Otherwise it returns false,
 * having changed nothing and read no more than the general path will. */
bool exec_tx_transfer(struct exec_vm *vm, const struct exec_tx *tx, const struct exec_u256 *price,
                      struct exec_receipt *out);

/* Intrinsic gas and the floor of EIP-7623 in one pass over the data. */
void exec_tx_gas(const struct exec_tx *tx, uint64_t *intrinsic, uint64_t *floor);
