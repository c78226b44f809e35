#include "l1/deploy/governance.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/core/versions.h"
#include "chain/genesis/capacity.h"
#include "common/keys/keystore.h"
#include "executor/rules.h"
#include "l1/deploy/factory.h"

#define MINUTE_S 60u
#define HOUR_S 3600u
#define DAY_S 86400u
/* The inbox gets a quarter of the capacity, or without one a fifth of the target. */
#define CAPACITY_SHARE 4u
#define TARGET_SHARE 5u

void node_l1_delays(struct node_l1_delays *out, bool development)
{
    static const struct node_l1_delays PRODUCTION = {.finality = 12u * HOUR_S,
                                                     .forced = DAY_S,
                                                     .stall = 3u * DAY_S,
                                                     .unbond = 21u * DAY_S,
                                                     .upgrade = 21u * DAY_S,
                                                     .overdue = 4u * DAY_S,
                                                     .escape_finality = 7u * DAY_S,
                                                     .halt = DAY_S,
                                                     .refill = 3u * DAY_S,
                                                     .open_refill = 21u * DAY_S,
                                                     .absence = 12u * HOUR_S,
                                                     .older_set = 21u * DAY_S,
                                                     .short_freeze = 12u * HOUR_S,
                                                     .long_freeze = 7u * DAY_S,
                                                     .cooldown = 30u * DAY_S};
    static const struct node_l1_delays DEVELOPMENT = {.finality = 10,
                                                      .forced = DAY_S,
                                                      .stall = HOUR_S,
                                                      .unbond = MINUTE_S,
                                                      .upgrade = MINUTE_S,
                                                      .overdue = 10u * MINUTE_S,
                                                      .escape_finality = MINUTE_S,
                                                      .halt = 5u * MINUTE_S,
                                                      .refill = 10,
                                                      .open_refill = 10,
                                                      .absence = 30u * MINUTE_S,
                                                      .older_set = 30u * MINUTE_S,
                                                      .short_freeze = 30,
                                                      .long_freeze = 5u * MINUTE_S,
                                                      .cooldown = 5u * MINUTE_S};
    *out = development ? DEVELOPMENT : PRODUCTION;
}

uint32_t node_l1_stage2_delay(bool development)
{
    return development ? 2u * MINUTE_S : 45u * DAY_S;
}

uint32_t node_l1_proof_pause(bool development)
{
    struct node_l1_delays delays;
    node_l1_delays(&delays, development);
    return delays.halt * 11u / 24u;
}

static void print_delay(FILE *out, const char *before, uint32_t seconds)
{
    if (seconds % DAY_S == 0)
        fprintf(out, "%s %" PRIu32 " d", before, seconds / DAY_S);
    else if (seconds % HOUR_S == 0)
        fprintf(out, "%s %" PRIu32 " h", before, seconds / HOUR_S);
    else if (seconds % MINUTE_S == 0)
        fprintf(out, "%s %" PRIu32 " min", before, seconds / MINUTE_S);
    else
        fprintf(out, "%s %" PRIu32 " s", before, seconds);
}

void node_l1_delays_print(FILE *out, const struct node_l1_delays *d)
{
    print_delay(out, "  settlement  after a proof", d->finality);
    print_delay(out, ", after an escape", d->escape_finality);
    print_delay(out, ", overdue", d->overdue);
    print_delay(out, ", halt", d->halt);
    print_delay(out, "\n  validators  allowance refill", d->refill);
    print_delay(out, ", unbonding", d->unbond);
    print_delay(out, ", absence", d->absence);
    print_delay(out, ", older set", d->older_set);
    print_delay(out, "\n  governance  upgrade", d->upgrade);
    print_delay(out, ", short freeze", d->short_freeze);
    print_delay(out, ", long freeze", d->long_freeze);
    print_delay(out, ", cooldown", d->cooldown);
    fputc('\n', out);
}

struct abi_limits node_l1_limits(const struct node_genesis *g)
{
    const struct exec_chain *p = &g->params;
    struct abi_limits limits = {.config_hash = g->config_hash,
                                .gas_limit = p->gas_limit,
                                .native_limit = p->native_limit,
                                .native_per_gas = p->prices.native_per_gas,
                                .gas_per_pubdata_byte = p->prices.gas_per_pubdata_byte,
                                .tx_native_max = p->prices.tx_native_max,
                                .fee_vault = p->fee_vault};
    memcpy(limits.base_fee_min.limb, p->base_fee_min.w, sizeof limits.base_fee_min.limb);
    return limits;
}

/* The twin of Capacity.set. */
static uint64_t rate_of_capacity(const struct node_genesis *g, uint64_t capacity)
{
    const uint64_t share = capacity / CAPACITY_SHARE, most = NODE_L1_FACTORY_INBOX_NATIVE_MAX;
    const uint64_t rate =
        (share < most ? share : most) / exec_chain_prices(&g->params, 2).native_per_gas;
    return rate < NODE_L1_FACTORY_INBOX_RATE_MIN ? NODE_L1_FACTORY_INBOX_RATE_MIN
           : rate < NODE_L1_INBOX_RATE_MAX       ? rate
                                                 : NODE_L1_INBOX_RATE_MAX;
}

uint64_t node_l1_capacity_min(const struct node_genesis *g)
{
    /* L1 reckons with version 2's price of gas, which may be above that of a version 1 file. */
    const uint64_t floor =
        (uint64_t)CAPACITY_SHARE * NODE_L1_FACTORY_INBOX_RATE_MIN * EXEC_NATIVE_PER_GAS_MIN;
    return node_capacity_min(g) > floor ? node_capacity_min(g) : floor;
}

uint64_t node_l1_inbox_rate(const struct node_genesis *g, uint64_t capacity)
{
    if (capacity != 0)
        return rate_of_capacity(g, capacity);
    /* A chain of version 1 gets its limit as its target (exec_cursor_upgrade). */
    const uint64_t target =
        td_protocol_has_targets(g->version) ? g->native_target : g->params.native_limit;
    const uint64_t gas = target / TARGET_SHARE / exec_chain_prices(&g->params, 2).native_per_gas;
    uint64_t scaled;
    if (g->block_interval_ms == 0 || __builtin_mul_overflow(gas, UINT64_C(1000), &scaled))
        return NODE_L1_INBOX_RATE_MAX;
    const uint64_t rate = scaled / g->block_interval_ms;
    return rate < 1 ? 1 : rate < NODE_L1_INBOX_RATE_MAX ? rate : NODE_L1_INBOX_RATE_MAX;
}

bool node_l1_genesis_ether(struct td_wei *out, const struct node_genesis *g)
{
    *out = td_wei_of_u64(0);
    for (uint32_t i = 0; i < g->account_count; i++) {
        struct td_wei balance;
        memcpy(balance.limb, g->accounts[i].balance.w, sizeof balance.limb);
        if (td_wei_add(out, out, &balance) != TD_OK)
            return false;
    }
    return true;
}

/* ---- the council */

void node_l1_dev_council_key(uint8_t secret[32], uint32_t index)
{
    char text[] = "tandem development council";
    struct td_hash hash;
    TD_ASSERT(index < NODE_L1_COUNCIL_MEMBERS);
    text[sizeof text - 1u] = (char)index;
    td_keccak256(&hash, text, sizeof text);
    memcpy(secret, hash.b, TD_HASH_BYTES);
}

void node_l1_dev_council(struct node_l1_council *out)
{
    for (out->count = 0; out->count < NODE_L1_COUNCIL_MEMBERS; out->count++) {
        uint8_t secret[32];
        node_l1_dev_council_key(secret, out->count);
        TD_ASSERT(node_key_address(&out->members[out->count], NULL, secret));
    }
}
