#include "executor/volition.h"

#include "base/core/versions.h"
#include "executor/limits.h"

const struct td_addr EXEC_OFF_FACTORY_ADDRESS = {{[18] = 0x80, [19] = 4}};

const uint8_t EXEC_OFF_FACTORY_CODE[EXEC_OFF_FACTORY_CODE_BYTES] = {
    0x60, 0x20, 0x36, 0x03,             /* n = calldatasize - 32; too little runs out of gas */
    0x80, 0x60, 0x20, 0x5f, 0x37,       /* calldatacopy(0, 32, n) */
    0x5f, 0x35, 0x90, 0x5f, 0x34, 0xf5, /* a = create2(callvalue, 0, n, calldataload(0)) */
    0x80, 0x60, 0x1a, 0x57,             /* unless a is zero, skip the next line */
    0x3d, 0x5f, 0x5f, 0x3e, 0x3d, 0x5f, 0xfd,       /* revert with the init code's reason */
    0x5b, 0x5f, 0x52, 0x60, 0x14, 0x60, 0x0c, 0xf3, /* return a */
};

#if __STDC_HOSTED__
struct td_addr exec_off_factory_creates(struct td_bytes calldata)
{
    struct td_keccak k;
    struct td_hash hash;
    struct td_addr created;
    td_keccak256(&hash, calldata.ptr + TD_HASH_BYTES, calldata.len - TD_HASH_BYTES);
    td_keccak_init(&k);
    td_keccak_update(&k, "\xff", 1); /* EIP-1014 */
    td_keccak_update(&k, EXEC_OFF_FACTORY_ADDRESS.b, TD_ADDR_BYTES);
    td_keccak_update(&k, calldata.ptr, TD_HASH_BYTES);
    td_keccak_update(&k, hash.b, TD_HASH_BYTES);
    td_keccak_final(&k, &hash);
    memcpy(created.b, hash.b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return created;
}
#endif

void exec_off_factory_put(struct exec_state *state)
{
    exec_state_tx_begin(state);
    exec_state_set_nonce(state, &EXEC_OFF_FACTORY_ADDRESS, 1);
    exec_state_set_code(state, &EXEC_OFF_FACTORY_ADDRESS,
                        td_bytes_of(EXEC_OFF_FACTORY_CODE, sizeof EXEC_OFF_FACTORY_CODE));
    exec_state_set_da_off(state, &EXEC_OFF_FACTORY_ADDRESS);
    exec_state_tx_end(state);
}

void exec_off_chain_env(struct exec_block_env *env, const struct exec_cursor *cursor)
{
    env->off_chain = !td_protocol_has_off_chain(exec_cursor_version(cursor)) ? EXEC_OFF_NONE
                     : cursor->off_open                                      ? EXEC_OFF_OPEN
                                                                             : EXEC_OFF_CLOSED;
    env->off_tree_full = cursor->off_tree.leaf_count >= EXEC_LEAVES_FULL;
}

struct exec_u256 exec_rebate(const struct exec_cursor *cursor, const struct exec_chain *chain)
{
    struct exec_u256 share = exec_u256_of(7), room;
    if (exec_u256_sub(&room, &cursor->base_fee, &chain->base_fee_min))
        return exec_u256_of(0);
    exec_u256_mul(&share, &share, &cursor->fee_floor); /* the floor is at most 2^128 */
    exec_u256_shr(&share, &share, 3);
    return exec_u256_cmp(&share, &room) < 0 ? share : room;
}
