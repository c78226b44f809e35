/* The part of a plan that each chain has, be it a deployment's first or a factory's. */
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "l1/deploy/plan_internal.h"

#define WORD ((uint64_t)L1_ABI_WORD)
/* Calldata's floor price of a byte of text (EIP-7623), beyond the usual 16 gas. */
#define FLOOR_BYTE_GAS 24u
#define LIMITS_TYPE "(bytes32,uint64,uint64,uint256,uint64,uint64,uint64,address)"
#define DEPOSIT_GAS UINT64_C(21000) /* on L2 */
/* Every eighth request fills a further slot, which an estimate misses while others are ahead. */
#define RESERVE_GAS 120000u
#define START_WORDS 17u /* Start of ChainFactory.sol */

static void add_genesis_file(struct plan_maker *m)
{
    const struct l1_call call = {.to = m->p->at.genesis_files};
    const struct node_l1_genesis_file *file = m->in->file;
    for (uint32_t i = 0; i < file->count; i++) {
        char name[32];
        snprintf(name, sizeof name, "genesis part %u", (unsigned)i);
        plan_begin(m);
        node_l1_put_part(&m->w, file, i);
        plan_end_call(m, name, call, false,
                      (struct node_l1_work){.gas = FLOOR_BYTE_GAS * (uint32_t)m->w.len});
    }
    if (file->count == 0)
        return;
    plan_begin(m);
    node_l1_put_listing(&m->w, file, &m->p->at.chain);
    plan_end_call(m, "list the genesis", call, true,
                  (struct node_l1_work){.gas = 2500 * (1 + file->count), .slots = 3 + file->count});
}

/* ---- validators */

static void add_validator(struct plan_maker *m, const struct td_secp *secp, uint32_t i)
{
    const struct bft_validator *member = &m->in->genesis->set.v[i];
    const struct node_l1_registration *r = &m->in->registrations[i];
    struct l1_call call = {.to = m->p->at.registry};
    struct td_secp_signer who;
    struct td_hash digest;
    char name[32];
    node_l1_registration_digest(&digest, m->in->genesis->l1_chain_id, &call.to, &r->owner);
    if (!node_l1_registration_signer(&who, secp, &digest, r) ||
        !td_addr_eq(&who.addr, &member->addr) ||
        td_wei_mul_u64(&call.value, &m->in->stake_unit, member->stake, 0) != TD_OK) {
        snprintf(m->text, NODE_L1_PLAN_TEXT_BYTES, "validator %u: not its registration",
                 (unsigned)i);
        m->err = TD_E_MALFORMED;
        return;
    }
    plan_begin_call(m, "register(address,bytes32,bytes32,bytes32,bytes32,address)");
    l1_abi_address(&m->w, &r->owner);
    td_put_bytes(&m->w, who.xy, sizeof who.xy);
    td_put_bytes(&m->w, r->sig.b, sizeof r->sig.b);
    l1_abi_number(&m->w, 0);
    snprintf(name, sizeof name, "validator %u", (unsigned)i);
    /* The first one fills more slots. */
    plan_end_call(m, name, call, i == 1,
                  (struct node_l1_work){.gas = 45000, .slots = i == 0 ? 4 : 3});
}

static void add_validators(struct plan_maker *m)
{
    const struct bft_set *set = &m->in->genesis->set;
    struct td_secp *secp = td_secp_new();
    if (secp == NULL)
        m->err = TD_E_NOMEM;
    for (uint32_t i = 0; i < set->count && m->err == TD_OK; i++)
        add_validator(m, secp, i);
    td_secp_free(secp);
    plan_begin_call(m, "seal(address[])");
    l1_abi_number(&m->w, WORD);
    l1_abi_number(&m->w, set->count);
    for (uint32_t i = 0; i < set->count; i++)
        l1_abi_address(&m->w, &set->v[i].addr);
    plan_end_call(m, "seal the validators", (struct l1_call){.to = m->p->at.registry}, true,
                  (struct node_l1_work){40000 + 6000 * set->count, 2, 1, 61 * set->count});
}

static void add_gifts(struct plan_maker *m)
{
    const uint32_t members = m->in->genesis->set.count;
    for (uint32_t i = 0; i < members + m->in->candidates.count; i++) {
        char name[32];
        const struct td_addr to =
            i < members ? m->in->registrations[i].owner : m->in->candidates.accounts[i - members];
        snprintf(name, sizeof name, "gas for validator %u", (unsigned)i);
        plan_begin(m);
        plan_end_call(m, name, (struct l1_call){.to = to, .value = m->in->gift}, false,
                      PLAN_STANDS_ALONE);
    }
}

static void add_committee(struct plan_maker *m)
{
    const struct node_l1_committee *committee = &m->in->choices.committee;
    if (committee->count == 0)
        return;
    plan_begin_call(m, "setCommittee(address[])");
    l1_abi_number(&m->w, WORD);
    node_l1_committee_put(&m->w, committee);
    plan_end_call(
        m, "name the committee", (struct l1_call){.to = m->p->at.chain}, true,
        (struct node_l1_work){25000 + 1500 * committee->count, 1, 1, 61 * committee->count});
}

/* What both ways to start have in common, in this order. */
static void put_state_and_limits(struct td_writer *w, const struct node_genesis *g)
{
    const struct exec_chain *p = &g->params;
    struct td_wei base_fee_min;
    memcpy(base_fee_min.limb, p->base_fee_min.w, sizeof base_fee_min.limb);
    l1_abi_hash(w, &g->genesis_hash);
    l1_abi_hash(w, &g->state_commitment);
    l1_abi_number(w, 0); /* the set sealed above */
    l1_abi_hash(w, &g->config_hash);
    l1_abi_number(w, p->gas_limit);
    l1_abi_number(w, p->native_limit);
    node_l1_put_wei(w, &base_fee_min);
    l1_abi_number(w, p->prices.native_per_gas);
    l1_abi_number(w, p->prices.gas_per_pubdata_byte);
    l1_abi_number(w, p->prices.tx_native_max);
    l1_abi_address(w, &p->fee_vault);
}

/* Genesis of IChain.sol and Setup of IChain2.sol.  Batches of version 1 need not bring their data,
 * which may be more than a transaction takes. */
static void add_start(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    plan_begin_call(m, "startWith((uint64,uint64,bytes32,bytes32,uint256,(bytes32,uint64,uint64,"
                       "uint256,uint64,uint64,uint64,address),(uint64,uint32,uint32,uint32,uint64,"
                       "bool)),address,(uint64,uint64))");
    l1_abi_number(&m->w, g->chain_id);
    l1_abi_number(&m->w, g->timestamp_ms / 1000u);
    put_state_and_limits(&m->w, g);
    l1_abi_number(&m->w, g->epoch_length);
    l1_abi_number(&m->w, m->delays.finality);
    l1_abi_number(&m->w, m->delays.forced);
    l1_abi_number(&m->w, m->delays.stall);
    l1_abi_number(&m->w, exec_u256_u64_or_max(&g->base_fee));
    l1_abi_number(&m->w, 0);
    l1_abi_address(&m->w, &m->p->at.registry);
    l1_abi_number(&m->w, g->version);
    l1_abi_number(&m->w, m->in->choices.inbox_rate);
    plan_end_call(m, "start the chain", (struct l1_call){.to = m->p->at.chain}, true,
                  (struct node_l1_work){.gas = 45000, .slots = 14});
}

/* Start of ChainFactory.sol, and the committee. */
static void add_factory_start(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    const uint32_t members = m->in->choices.committee.count, validium = members > 0 ? 1u : 0u;
    plan_begin_call(m, "start(uint64,(uint64,bytes32,bytes32,uint256," LIMITS_TYPE
                       ",uint64,uint64,uint64,uint64,uint64),address[])");
    l1_abi_number(&m->w, g->chain_id);
    l1_abi_number(&m->w, g->timestamp_ms);
    put_state_and_limits(&m->w, g);
    l1_abi_number(&m->w, g->epoch_length);
    l1_abi_number(&m->w, exec_u256_u64_or_max(&g->base_fee));
    l1_abi_number(&m->w, g->native_target);
    l1_abi_number(&m->w, g->data_target);
    l1_abi_number(&m->w, m->in->choices.inbox_rate);
    l1_abi_number(&m->w, (START_WORDS + 2u) * WORD);
    node_l1_committee_put(&m->w, &m->in->choices.committee);
    plan_end_call(
        m, "start the chain", (struct l1_call){.to = m->p->at.factory}, true,
        (struct node_l1_work){70000 + 1500 * members, 14 + validium, validium, 61 * members});
}

void plan_add_chain(struct plan_maker *m)
{
    add_genesis_file(m);
    if (m->in->registrations == NULL)
        return;
    add_validators(m);
    if (!td_wei_is_zero(&m->in->gift))
        add_gifts(m);
    if (m->p->by_factory) {
        add_factory_start(m);
    } else {
        add_committee(m);
        add_start(m);
    }
}

/* ---- in a factory */

static void add_creation(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    const struct td_addr gatekeeper = node_l1_gatekeeper(m->in);
    plan_begin_call(m, "create(uint64,(address,bool,uint64,uint256))");
    l1_abi_number(&m->w, g->chain_id);
    l1_abi_address(&m->w, &gatekeeper);
    l1_abi_number(&m->w, node_l1_is_closed(g));
    l1_abi_number(&m->w, g->validators_max);
    node_l1_put_wei(&m->w, &m->in->stake_unit);
    plan_end_call(m, "create the chain", (struct l1_call){.to = m->p->at.factory}, false,
                  (struct node_l1_work){70000, 13, 2, 430});
}

/* The chain returns what the fee leaves of twice its price. */
static void add_deposits(struct plan_maker *m)
{
    const struct node_l1_deposits *d = &m->in->deposits;
    const uint64_t fee = 2u * DEPOSIT_GAS * exec_u256_u64_or_max(&m->in->genesis->base_fee);
    struct l1_call call = {.to = m->p->at.chain, .gas_limit = RESERVE_GAS, .gas_is_reserve = true};
    TD_ASSERT(td_wei_mul_u64(&call.value, &d->amount, 1, fee) == TD_OK);
    for (uint32_t i = 0; i < d->count; i++) {
        char name[32];
        snprintf(name, sizeof name, "deposit %u", (unsigned)i);
        plan_begin_call(m, "submit(uint8,address,uint256,uint64,bytes)");
        l1_abi_number(&m->w, 0); /* the kind of a plain call */
        l1_abi_address(&m->w, &d->accounts[i]);
        node_l1_put_wei(&m->w, &d->amount);
        l1_abi_number(&m->w, DEPOSIT_GAS);
        l1_abi_number(&m->w, 5u * WORD);
        l1_abi_number(&m->w, 0);
        plan_end_call(m, name, call, i == 0 && m->p->count > 0,
                      (struct node_l1_work){.gas = 70000, .slots = 1});
    }
}

enum td_error node_l1_plan_chain(struct node_l1_plan *out, const struct node_l1_plan_input *in,
                                 const struct node_l1_addresses *at, enum node_l1_chain_stage stage,
                                 char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct plan_maker m;
    plan_start(&m, out, in, text);
    out->at = *at;
    out->by_factory = true;
    if (stage < NODE_L1_CREATED)
        add_creation(&m);
    if (stage < NODE_L1_STARTED)
        plan_add_chain(&m);
    if (stage == NODE_L1_STARTED || (stage < NODE_L1_STARTED && in->registrations != NULL))
        add_deposits(&m);
    return plan_finish(&m);
}
