#include "tests/executor/vectors/guest_case.h"

#include "base/core/keccak.h"
#include "executor/evm/code.h"

#define UNITS ((UINT64_C(1) << 30) - 1) /* the most with which evm_run takes a step */
#define ABSORB(k, value) td_keccak_update(k, &(value), sizeof(value))

static struct td_bytes bytes_at(const struct guest_case *c, struct guest_span span)
{
    return td_bytes_of((const uint8_t *)c + span.at, span.len);
}

static struct guest_account find(const struct guest_case *c, const struct td_addr *addr)
{
    for (uint32_t i = 0; i < c->account_count; i++) {
        if (td_addr_eq(&c->accounts[i].addr, addr))
            return c->accounts[i];
    }
    return (struct guest_account){.account.code_hash = EXEC_EMPTY_CODE_HASH};
}

static enum td_error read_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    *out = find(self, addr).account;
    return TD_OK;
}

static enum td_error read_slot(void *self, const struct td_addr *addr, const struct exec_u256 *slot,
                               struct exec_u256 *out)
{
    const struct td_bytes slots = bytes_at(self, find(self, addr).slots);
    size_t at = 0;
    while (at < slots.len && memcmp(slots.ptr + at, slot, sizeof *slot) != 0)
        at += 2 * sizeof *slot;
    *out = exec_u256_of(0);
    if (at < slots.len)
        memcpy(out, slots.ptr + at + sizeof *slot, sizeof *out);
    return TD_OK;
}

static enum td_error read_code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    const struct guest_case *c = self;
    *out = td_bytes_of(NULL, 0);
    for (uint32_t i = 0; i < c->account_count; i++) {
        if (td_hash_eq(&c->accounts[i].account.code_hash, hash))
            *out = bytes_at(c, c->accounts[i].code);
    }
    return TD_OK;
}

static void sum_up(struct guest_result *out, enum exec_tx_verdict verdict,
                   const struct exec_receipt *r, const struct exec_state *state)
{
    const uint64_t figures[] = {verdict, r->status, r->err, r->gas_used, exec_state_error(state)};
    const uint64_t meters[] = {r->native_used, exec_state_memory(state)};
    struct td_keccak k;

    td_keccak_init(&k);
    ABSORB(&k, figures);
    td_keccak_update(&k, r->output.ptr, r->output.len);
    for (uint32_t i = 0; i < exec_state_account_count(state); i++) {
        const struct exec_state_account *a = exec_state_account_at(state, i);
        ABSORB(&k, a->addr);
        td_keccak_update(&k, &a->now, offsetof(struct exec_account, code_bytes));
    }
    for (uint32_t i = 0; i < exec_state_slot_count(state); i++) {
        const struct exec_state_slot *s = exec_state_slot_at(state, i);
        ABSORB(&k, s->addr);
        ABSORB(&k, s->slot);
        ABSORB(&k, s->now);
    }
    td_keccak_final(&k, &out->effects);
    td_keccak_init(&k);
    ABSORB(&k, out->effects);
    ABSORB(&k, meters);
    td_keccak_final(&k, &out->digest);
    out->gas_used = (uint32_t)r->gas_used;
}

void guest_case_run(struct guest_result *out, const struct guest_case *c, uint8_t *memory,
                    size_t bytes)
{
    const struct exec_reader reader = {
        .self = (void *)c, .account = read_account, .slot = read_slot, .code = read_code};
    const struct exec_block_env env = {.chain_id = c->chain_id,
                                       .number = c->number,
                                       .timestamp = c->timestamp,
                                       .gas_limit = c->gas_limit,
                                       .base_fee = c->base_fee,
                                       .blob_base_fee = c->blob_base_fee,
                                       .prev_randao = c->prev_randao,
                                       .coinbase = c->coinbase,
                                       .prices.tx_native_max = UNITS,
                                       .upgrades = c->upgrades};
    const size_t half = bytes / 128 * 64;
    struct exec_receipt receipt = {.err = TD_OK};
    struct td_arena kept, frames;
    struct exec_code_cache codes;
    struct exec_tx tx;

    td_arena_init(&kept, memory, half);
    td_arena_init(&frames, memory + half, half);
    exec_code_cache_init(&codes, &kept);
    void *region = td_arena_get(&kept, exec_state_footprint(), 16);
    struct exec_vm vm = {.state = exec_state_init(region, &kept, &reader),
                         .codes = &codes,
                         .block = &env,
                         .arena = &frames};
    enum exec_tx_verdict verdict = exec_tx_decode(&tx, &kept, bytes_at(c, c->tx), env.chain_id);
    if (verdict == EXEC_TX_OK)
        verdict = exec_tx_recover_by(&tx, NULL);
    if (verdict == EXEC_TX_OK)
        verdict = exec_tx_check(&tx, &env);
    if (verdict == EXEC_TX_OK)
        verdict = exec_tx_apply(&vm, &tx, env.gas_limit, UINT64_MAX, &receipt);
    sum_up(out, verdict, &receipt, vm.state);
}

#if !__STDC_HOSTED__
#include "executor/guest/guest.h"

/* A word before the case aligns it. */
void td_guest_main(uint32_t output[TD_GUEST_OUTPUT_WORDS])
{
    struct guest_result result;
    size_t bytes;
    uint8_t *memory = td_guest_memory(&bytes);
    guest_case_run(&result, (const void *)(td_guest_input().ptr + 4), memory, bytes);
    memcpy(output, &result, 4 * TD_GUEST_OUTPUT_WORDS);
}
#endif
