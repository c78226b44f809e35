#include "executor/call/call_internal.h"

#include "base/core/keccak.h"
#include "executor/system.h"
#include "executor/volition.h"

/* ---- where */

static void environment(struct exec_block_env *out, const struct exec_chain *chain,
                        uint32_t version, const struct td_hash *prev_hash)
{
    struct td_hash randao;
    td_keccak256(&randao, prev_hash->b, TD_HASH_BYTES);
    *out = (struct exec_block_env){.chain_id = chain->chain_id,
                                   .gas_limit = chain->gas_limit,
                                   .blob_base_fee = exec_u256_of(1),
                                   .coinbase = chain->fee_vault,
                                   .prices = exec_chain_prices(chain, version),
                                   .history = true,
                                   .upgrades = version - 1u};
    exec_u256_from_be(&out->prev_randao, randao.b, TD_HASH_BYTES);
}

void exec_call_env_at(struct exec_block_env *out, const struct exec_chain *chain,
                      const struct exec_header *header, const struct exec_u256 *base_fee)
{
    environment(out, chain, header->version, &header->prev_hash);
    out->number = header->number;
    out->timestamp = header->ts_ms / 1000u;
    out->base_fee = *base_fee;
}

void exec_call_env_next(struct exec_block_env *out, const struct exec_chain *chain,
                        const struct exec_cursor *cursor, uint64_t ts_ms)
{
    environment(out, chain, exec_cursor_version(cursor), &cursor->block_hash);
    out->tree_full = cursor->upgrades > 0 && cursor->leaf_count >= EXEC_LEAVES_FULL;
    exec_off_chain_env(out, cursor);
    out->number = cursor->number + 1u;
    out->timestamp = ts_ms / 1000u;
    out->base_fee = cursor->base_fee;
}

/* ---- the call */

uint64_t exec_call_affordable(const struct exec_tx *tx, const struct exec_u256 *balance)
{
    struct exec_u256 left, buys;
    if (exec_u256_is_zero(&tx->fee_cap) || exec_u256_sub(&left, balance, &tx->value))
        return UINT64_MAX;
    exec_u256_div(&buys, &left, &tx->fee_cap);
    return exec_u256_u64_or_max(&buys);
}

uint64_t exec_call_gas_max(const struct exec_call_at *at, uint64_t asked)
{
    struct exec_block_env env = *at->block;
    if (asked != 0 && at->chain_gas_limit > env.gas_limit)
        env.gas_limit = at->chain_gas_limit;
    return exec_env_gas_max(&env);
}

static void choose_gas(struct exec_call_result *out, const struct exec_call_at *at,
                       const struct exec_tx *tx, bool metered)
{
    const uint64_t block = at->block->gas_limit;
    uint64_t gas = tx->gas_limit == 0 ? UINT64_MAX : tx->gas_limit;
    if (metered && gas > exec_call_gas_max(at, tx->gas_limit)) {
        gas = exec_call_gas_max(at, tx->gas_limit);
    } else if (tx->gas_limit == 0) { /* a higher cap must not price a sender out */
        gas = exec_call_affordable(tx, &exec_state_get(out->state, &tx->sender)->balance);
        gas = gas > block ? gas : block;
    }
    const uint64_t cap = at->gas_cap == 0 ? block : at->gas_cap;
    out->capped = at->gas_cap != 0 && gas > cap;
    out->gas_limit = gas < cap ? gas : cap;
}

static void price(struct exec_call_result *out, const struct exec_prices *p)
{
    const struct exec_receipt *r = &out->receipt;
    out->pubdata_gas = (r->pubdata_bytes + r->off_bytes) * p->gas_per_pubdata_byte;
    if (p->native_per_gas != 0)
        out->native_gas =
            r->native_used / p->native_per_gas + (r->native_used % p->native_per_gas != 0);
}

static struct exec_state *make_state(const struct exec_call_at *at,
                                     const struct exec_reader *reader)
{
    static const struct td_hash NONE;
    void *region = td_arena_get(at->arena, exec_state_footprint(), 64);
    if (region == NULL)
        return NULL;
    struct exec_state *s = exec_state_init(region, at->arena, reader);
    if (at->parent_hash != NULL)
        exec_system_begin(s, at->parent_hash, at->block->number - 1u, false, 0, &NONE);
    return s;
}

/* What is no transaction has none of version 2's caps. */
static enum exec_tx_verdict check(const struct exec_tx *tx, const struct exec_block_env *env,
                                  bool metered)
{
    return metered ? exec_tx_check(tx, env)
                   : exec_tx_check_uncapped(tx, env->chain_id, exec_env_version(env));
}

static enum td_error call(const struct exec_call_at *at, const struct exec_tx *tx, bool metered,
                          struct exec_call_result *out)
{
    struct exec_block_env env = *at->block;
    struct exec_overlay *overlay = TD_ARENA_NEW(at->arena, struct exec_overlay, 1);
    *out = (struct exec_call_result){.verdict = EXEC_TX_OK};
    if (overlay == NULL)
        return TD_E_NOSPACE;
    enum td_error err =
        exec_overlay_init(overlay, at->reader, at->overrides, at->override_count, at->arena);
    if (err != TD_OK)
        return err;
    const struct exec_reader reader = exec_overlay_reader(overlay);
    out->state = make_state(at, &reader);
    if (out->state == NULL)
        return TD_E_NOSPACE;
    if (exec_u256_is_zero(&tx->fee_cap))
        env.base_fee = exec_u256_of(0);

    choose_gas(out, at, tx, metered);
    struct exec_tx t = *tx;
    t.gas_limit = out->gas_limit;
    t.encoded_bytes = exec_tx_longest_bytes(tx);
    t.nonce = 0; /* whatever it is, it is right */
    struct exec_code_cache codes;
    struct exec_vm vm = {.state = out->state,
                         .block = &env,
                         .arena = at->vm_arena,
                         .codes = &codes,
                         .tracer = at->tracer,
                         .cancelled = at->cancelled,
                         .cancelled_self = at->cancelled_self};
    exec_code_cache_init(&codes, at->arena);
    out->verdict = check(&t, &env, metered);
    if (out->verdict == EXEC_TX_OK)
        out->verdict = exec_tx_call(&vm, &t, metered, &out->receipt);
    out->missing = vm.missing;
    out->met_closed = vm.met_closed;
    price(out, &env.prices);
    return out->receipt.err != TD_OK ? out->receipt.err : exec_state_error(out->state);
}

enum td_error exec_call(const struct exec_call_at *at, const struct exec_tx *tx,
                        struct exec_call_result *out)
{
    return call(at, tx, false, out);
}

enum td_error exec_call_metered(const struct exec_call_at *at, const struct exec_tx *tx,
                                struct exec_call_result *out)
{
    return call(at, tx, true, out);
}
