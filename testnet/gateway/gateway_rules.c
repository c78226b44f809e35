#include "testnet/gateway/gateway_rules.h"

#include <string.h>

#include "base/core/assert.h"

#define BACKENDS 3u
#define ETHER UINT64_C(1000000000000000000)

/* EIP-7976. */
#define TX_GAS 21000u
#define FLOOR_BYTE_GAS 64u
/* EIP-8037: state gas by the byte, and the execution gas that goes with it. */
#define STATE_BYTE_GAS UINT64_C(1530)
#define ACCOUNT_BYTES 120u
#define SLOT_BYTES 64u
#define CREATE_GAS 9000u
#define SLOT_GAS 2900u
#define CODE_WORD_GAS 6u
/* What it replaces. */
#define OSAKA_CREATE_GAS 32000u
#define OSAKA_CODE_BYTE_GAS 200u
#define OSAKA_SLOT_GAS 20000u
#define OSAKA_ACCOUNT_GAS 25000u

static void add_fault(struct gateway_rules *r, const struct testnet_fault *f)
{
    const struct {
        const char *word;
        bool *flag;
        uint32_t *amount;
    } known[] = {
        {"outage", &r->outage, NULL},
        {"drop-tx", &r->drop_tx, NULL},
        {"lie", &r->lie, NULL},
        {"fork", &r->fork, NULL},
        {"bad-logs", &r->bad_logs, NULL},
        {"lost-logs", &r->lost_logs, NULL},
        {"pool-full", &r->pool_full, NULL},
        {"no-blobs", &r->no_blobs, NULL},
        {"no-forwarder", &r->no_forwarder, NULL},
        {"tx-size", NULL, &r->tx_bytes_max},
        {"no-base-fee", &r->no_base_fee, NULL},
        {"fee-cap", &r->fee_cap, NULL},
        {"reprice", &r->reprice, NULL},
        {"stall-finality", &r->stall_finality, NULL},
        {"gas", NULL, &r->gas_gwei},
        {"lag", NULL, &r->lag_blocks},
        {"balanced", NULL, &r->balanced_blocks},
        {"busy", NULL, &r->busy_percent},
        {"log-range", NULL, &r->log_range_blocks},
        {"log-results", NULL, &r->log_results},
        {"rate-limit", NULL, &r->rate_per_second},
        {"pruned-history", NULL, &r->history_blocks},
        {"pruned-state", NULL, &r->state_blocks},
    };
    if (strncmp(f->word, "as-", 3) == 0 && gateway_client_find(&r->client, f->word + 3))
        r->any = true;
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(f->word, known[i].word) != 0)
            continue;
        r->any = true;
        if (known[i].flag != NULL)
            *known[i].flag = true;
        else
            *known[i].amount = f->amount;
    }
}

void gateway_rules_init(struct gateway_rules *out, const struct testnet_profile *profile,
                        const struct testnet_faults *faults, uint32_t node)
{
    *out = (struct gateway_rules){.profile = profile,
                                  .client = (enum gateway_client)(node % GATEWAY_CLIENTS)};
    for (const char *const *text = profile->faults; *text != NULL; text++) {
        struct testnet_fault f = {.kind = TESTNET_FAULT_L1};
        const bool parsed = testnet_service_fault_parse(&f, *text);
        TD_ASSERT(parsed);
        add_fault(out, &f);
    }
    for (uint32_t i = 0; i < faults->count; i++)
        if (faults->list[i].kind == TESTNET_FAULT_L1 && testnet_fault_hits(&faults->list[i], node))
            add_fault(out, &faults->list[i]);
}

/* `blocks` before `number`, but not before the chain's first. */
static uint64_t before(const struct testnet_profile *p, uint64_t number, uint64_t blocks)
{
    return number > p->first_block + blocks ? number - blocks : p->first_block;
}

void gateway_view_init(struct gateway_view *out, const struct gateway_rules *rules, uint64_t head,
                       uint64_t stalled_head, uint64_t draw)
{
    const struct testnet_profile *p = rules->profile;
    const uint64_t backend_lag = (rules->balanced_blocks * (draw % BACKENDS) + 1u) / 2u;
    const uint64_t lag = rules->lag_blocks + backend_lag;
    *out = (struct gateway_view){.head = before(p, head, lag),
                                 .oldest_block = p->first_block,
                                 .oldest_state = p->first_block,
                                 .lags = lag > 0};
    uint64_t voted = rules->stall_finality && stalled_head < out->head ? stalled_head : out->head;
    if (p->checkpoints)
        voted -= voted % p->epoch_slots;
    out->safe = before(p, voted, p->epoch_slots);
    out->finalized = before(p, voted, UINT64_C(2) * p->epoch_slots);
    if (rules->history_blocks > 0)
        out->oldest_block = before(p, out->head, rules->history_blocks - 1u);
    if (rules->state_blocks > 0)
        out->oldest_state = before(p, out->head, rules->state_blocks - 1u);
}

bool gateway_bucket_take(struct gateway_bucket *b, uint32_t rate_per_second, uint32_t count,
                         uint64_t now_ms)
{
    const uint64_t refill = (now_ms - b->at_ms) * rate_per_second;
    b->used_thousandths = b->used_thousandths > refill ? b->used_thousandths - refill : 0;
    b->at_ms = now_ms;
    if (b->used_thousandths + UINT64_C(1000) * count > UINT64_C(1000) * rate_per_second)
        return false;
    b->used_thousandths += UINT64_C(1000) * count;
    return true;
}

bool gateway_fee_exceeds_cap(struct td_wei *fee, uint64_t gas_limit, const struct td_wei *fee_cap)
{
    if (td_wei_mul_u64(fee, fee_cap, gas_limit, 0) != TD_OK)
        memset(fee, 0xff, sizeof *fee);
    return !td_wei_is_u64(fee) || fee->limb[0] > ETHER;
}

uint64_t gateway_floor_gas(uint64_t calldata_bytes)
{
    return TX_GAS + FLOOR_BYTE_GAS * calldata_bytes;
}

uint64_t gateway_repriced_gas(uint64_t osaka_gas, uint64_t calldata_bytes,
                              const struct gateway_growth *growth)
{
    const uint64_t account_gas = ACCOUNT_BYTES * STATE_BYTE_GAS;
    const uint64_t floor = gateway_floor_gas(calldata_bytes);
    const uint64_t gas = osaka_gas +
                         growth->contracts * (account_gas + CREATE_GAS - OSAKA_CREATE_GAS) +
                         growth->code_bytes * (STATE_BYTE_GAS - OSAKA_CODE_BYTE_GAS) +
                         growth->code_words * CODE_WORD_GAS +
                         growth->slots * (SLOT_BYTES * STATE_BYTE_GAS + SLOT_GAS - OSAKA_SLOT_GAS) +
                         growth->accounts * (account_gas - OSAKA_ACCOUNT_GAS);
    return gas > floor ? gas : floor;
}
