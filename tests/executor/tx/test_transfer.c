/* Apart from the meters, a plain transfer of version 4 has the results of the general path.
 * Method: exec_tx_call always takes that path.  Random sequences of transactions go through it and
 * through exec_tx_apply, on two states that begin alike.  Every choice is an edge. */
#include <criterion/criterion.h>

#include "base/core/rng.h"
#include "executor/block/costs.h"
#include "executor/system.h"
#include "executor/tx/tx_internal.h"
#include "tests/executor/evm/world.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define PICK(array) (array)[td_rng_below(&rng, COUNT(array))]
#define ALL UINT64_MAX

/* The first four can send.  The last of them has no account. */
enum { RICH = 0xa0, VAULT, DELEGATED, NEW_SENDER, NEARLY_FULL, CONTRACT, NEW_ACCOUNT };

enum edge {
    A_NEW_SENDER,
    ZERO_VALUE,
    A_NEW_RECIPIENT,
    THE_VAULT_SENDS,
    THE_VAULT_RECEIVES,
    THE_VAULT_OVERFLOWS,
    A_DELEGATED_SENDER,
    AN_OVERFLOWING_RECIPIENT, /* this one takes the general path, the others the plain one */
    EDGES
};

static struct td_rng rng;
static uint32_t met[EDGES];

struct side {
    struct td_arena arena;
    struct exec_code_cache codes;
    struct exec_vm vm;
    struct exec_receipt receipt;
};

static void side_open(struct side *s, struct world *w, uint8_t *memory, size_t bytes)
{
    td_arena_init(&s->arena, memory, bytes);
    void *region = td_arena_get(&s->arena, exec_state_footprint(), 16);
    exec_code_cache_init(&s->codes, &s->arena);
    s->vm = (struct exec_vm){.state = exec_state_init(region, &s->arena, &w->reader),
                             .block = &w->block,
                             .arena = &w->vm_arena,
                             .codes = &s->codes};
}

static void put(struct world *w, uint64_t at, struct exec_u256 balance, struct td_bytes code)
{
    world_put(w, at, at == CONTRACT, 0, code);
    w->accounts[w->account_count - 1u].data.balance = balance;
}

static void draw_world(struct world *w)
{
    static const uint8_t DELEGATION[EXEC_DELEGATION_BYTES] = {0xef, 0x01, 0x00, [22] = CONTRACT};
    static const uint8_t STORES[] = {EXEC_OP_CALLVALUE, EXEC_OP_PUSH0, EXEC_OP_SSTORE};
    static const struct exec_u256 BALANCES[] = {{{0}},
                                                {{UINT64_C(21000) * 7}},
                                                {{0, 1}},
                                                {{ALL, ALL, ALL, INT64_MAX}},
                                                {{0, 0, 0, UINT64_C(1) << 63}},
                                                {{ALL - 21000, ALL, ALL, ALL}},
                                                {{ALL, ALL, ALL, ALL}}};
    static const uint64_t FEES[] = {0, 7};
    static const struct exec_prices PRICES[] = {
        {.native_per_gas = EXEC_NATIVE_PER_GAS_MIN, .gas_per_pubdata_byte = EXEC_GAS_PER_BYTE_MAX},
        {.native_per_gas = EXEC_NATIVE_PER_GAS_DEFAULT}};
    const struct td_bytes none = td_bytes_of(NULL, 0);
    w->account_count = 0;
    put(w, RICH, BALANCES[2u + td_rng_below(&rng, COUNT(BALANCES) - 2u)], none);
    put(w, VAULT, PICK(BALANCES), none);
    put(w, DELEGATED, PICK(BALANCES), td_bytes_of(DELEGATION, sizeof DELEGATION));
    put(w, NEARLY_FULL, (struct exec_u256){{ALL - 1u, ALL, ALL, ALL}}, none);
    put(w, CONTRACT, PICK(BALANCES), td_bytes_of(STORES, sizeof STORES));
    w->block.coinbase = world_addr(VAULT);
    w->block.base_fee = exec_u256_of(PICK(FEES));
    w->block.prices = PICK(PRICES);
    w->block.tree_full = td_rng_below(&rng, 8) == 0;
    w->block.upgrades = TD_PROTOCOL_EXECUTION_HASH - 1u;
}

static struct exec_tx draw_tx(struct exec_state *s)
{
    static const uint64_t TO[] = {RICH,        VAULT,  DELEGATED, NEW_SENDER, NEARLY_FULL, CONTRACT,
                                  NEW_ACCOUNT, 0,      1,         4,          0x11,        0x12,
                                  0x100,       0x8001, 0x8002,    0x8003,     0x8005};
    static const struct exec_u256 VALUES[] = {{{0}}, {{1}}, {{2}}, {{0, 0, 0, UINT64_C(1) << 63}}};
    static const uint64_t GAS[] = {21000, 21001, EXEC_TX_GAS_MAX}, CAPS[] = {0, 7, 8, 1000};
    static const struct exec_access ACCESS = {.slot_count = 0};
    struct exec_tx tx = {.type = 2, .encoded_bytes = EXEC_TX_PLAIN_BYTES_MAX};
    tx.sender = world_addr(RICH + td_rng_below(&rng, 4));
    tx.to = world_addr(PICK(TO));
    tx.value = PICK(VALUES);
    tx.gas_limit = PICK(GAS);
    tx.fee_cap = exec_u256_of(PICK(CAPS));
    tx.tip_cap = exec_u256_of(tx.fee_cap.w[0] == 0 ? 0 : td_rng_below(&rng, 3));
    tx.nonce = exec_state_get(s, &tx.sender)->nonce;
    const uint64_t extra = tx.gas_limit == EXEC_TX_GAS_MAX ? td_rng_below(&rng, 12) : 0;
    tx.is_create = extra == 1;
    tx.data = td_bytes_of("", extra == 2);
    tx.access = &ACCESS;
    tx.access_count = extra == 3;
    return tx;
}

/* The witness follows the order of first reads, so that must agree too. */
static void expect_equal(const struct side *a, const struct side *b)
{
    const struct exec_receipt *x = &a->receipt, *y = &b->receipt;
    cr_assert(x->type == y->type && x->success == y->success && x->status == y->status &&
              x->err == TD_OK && y->err == TD_OK && x->rebated == y->rebated);
    cr_assert(x->gas_used == y->gas_used && x->pubdata_bytes == y->pubdata_bytes &&
              x->off_bytes == y->off_bytes && x->log_count == y->log_count &&
              x->message_count == y->message_count && x->output.len == y->output.len);
    cr_assert_eq(exec_state_account_count(a->vm.state), exec_state_account_count(b->vm.state));
    for (uint32_t i = 0; i < exec_state_account_count(a->vm.state); i++) {
        const struct exec_state_account *p = exec_state_account_at(a->vm.state, i),
                                        *q = exec_state_account_at(b->vm.state, i);
        cr_assert(td_addr_eq(&p->addr, &q->addr) && p->now.nonce == q->now.nonce &&
                  exec_u256_eq(&p->now.balance, &q->now.balance));
        cr_assert(p->touched || (p->now.nonce == p->original.nonce &&
                                 exec_u256_eq(&p->now.balance, &p->original.balance)));
    }
}

static bool is(const struct td_addr *a, uint64_t number)
{
    const struct td_addr b = world_addr(number);
    return td_addr_eq(a, &b);
}

/* The rule of executor/tx.h, from the general path's outcome and this world's addresses. */
static bool is_plain(const struct world *w, const struct exec_tx *tx,
                     const struct exec_receipt *general)
{
    const bool codeless = is(&tx->to, RICH) || is(&tx->to, VAULT) || is(&tx->to, NEW_SENDER) ||
                          is(&tx->to, NEARLY_FULL) || is(&tx->to, NEW_ACCOUNT) || is(&tx->to, 0) ||
                          is(&tx->to, 0x12) || is(&tx->to, 0x8005);
    return codeless && general->success && !td_addr_eq(&tx->sender, &tx->to) &&
           !w->block.tree_full && !tx->is_create && tx->data.len == 0 && tx->access_count == 0;
}

static void step(struct world *w, struct side *own, struct side *general)
{
    const struct exec_tx tx = draw_tx(own->vm.state);
    (void)exec_state_get(general->vm.state, &tx.sender);
    td_arena_reset(&w->vm_arena);
    if (exec_tx_apply(&own->vm, &tx, UINT64_MAX, UINT64_MAX, &own->receipt) != EXEC_TX_OK)
        return;
    cr_assert_eq(exec_tx_call(&general->vm, &tx, true, &general->receipt), EXEC_TX_OK);
    expect_equal(own, general);
    const bool plain = is_plain(w, &tx, &general->receipt), pays = !exec_u256_is_zero(&tx.value);
    cr_assert_eq(general->receipt.native_used - own->receipt.native_used,
                 plain ? EXEC_NATIVE_V4_APPLY - EXEC_NATIVE_V4_TRANSFER : 0u);
    met[A_NEW_SENDER] +=
        plain && is(&tx.sender, NEW_SENDER) && tx.nonce == 0 && tx.fee_cap.w[0] == 0;
    met[ZERO_VALUE] += plain && !pays;
    met[A_NEW_RECIPIENT] += plain && pays && is(&tx.to, NEW_ACCOUNT);
    met[THE_VAULT_SENDS] += plain && is(&tx.sender, VAULT);
    met[THE_VAULT_RECEIVES] += plain && pays && is(&tx.to, VAULT);
    met[THE_VAULT_OVERFLOWS] +=
        plain && tx.fee_cap.w[0] > 8 && tx.tip_cap.w[0] > 0 &&
        exec_state_get(own->vm.state, &w->block.coinbase)->balance.w[0] == ALL;
    met[A_DELEGATED_SENDER] += plain && is(&tx.sender, DELEGATED);
    met[AN_OVERFLOWING_RECIPIENT] += is(&tx.to, NEARLY_FULL) && own->receipt.status == EXEC_BALANCE;
}

Test(plain_transfers, equal_the_general_path_but_for_their_units)
{
    static _Alignas(64) uint8_t memory[2][1u << 20];
    struct world *w = world_new();
    td_rng_init(&rng, 1);
    for (uint32_t round = 0; round < 4000; round++) {
        struct side own, general;
        draw_world(w);
        side_open(&own, w, memory[0], sizeof memory[0]);
        side_open(&general, w, memory[1], sizeof memory[1]);
        for (uint32_t i = 0; i < 8; i++)
            step(w, &own, &general);
    }
    for (uint32_t edge = 0; edge < EDGES; edge++)
        cr_expect_gt(met[edge], 0, "edge %u", edge);
    world_free(w);
}
