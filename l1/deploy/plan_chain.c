/* The part of a plan that each chain has, be it a deployment's first or a factory's. */
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "executor/inbox.h"
#include "l1/deploy/plan_maker.h"

/* Calldata's floor price of a byte of text (EIP-7623), beyond the usual 16 gas. */
#define FLOOR_BYTE_GAS 24u
#define DEPOSIT_GAS UINT64_C(21000) /* on L2 */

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
    plan_begin(m);
    node_l1_put_register(&m->w, r, &who, &(struct td_addr){{0}});
    snprintf(name, sizeof name, "validator %u", (unsigned)i);
    /* The first one fills more slots. */
    plan_end_call(m, name, call, i == 1,
                  (struct node_l1_work){.gas = 45000, .slots = i == 0 ? 6 : 4});
}

static void add_validators(struct plan_maker *m)
{
    const struct bft_set *set = &m->in->genesis->set;
    struct td_addr members[BFT_SIGNERS_MAX];
    struct td_secp *secp = td_secp_new();
    if (secp == NULL)
        m->err = TD_E_NOMEM;
    for (uint32_t i = 0; i < set->count && m->err == TD_OK; i++)
        add_validator(m, secp, i);
    td_secp_free(secp);
    for (uint32_t i = 0; i < set->count; i++)
        members[i] = set->v[i].addr;
    plan_begin(m);
    abi_registry_seal(&m->w, members, set->count);
    plan_end_call(m, "seal the validators", (struct l1_call){.to = m->p->at.registry}, true,
                  (struct node_l1_work){40000 + 6000 * set->count, 4, 1, 61 * set->count});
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
    plan_begin(m);
    (committee->volition ? abi_chain_set_volition_committee
                         : abi_chain_set_committee)(&m->w, committee->members, committee->count);
    plan_end_call(
        m, "name the committee", (struct l1_call){.to = m->p->at.chain}, true,
        (struct node_l1_work){25000 + 1500 * committee->count, 1, 1, 61 * committee->count});
}

/* With set 0, sealed above.  Batches of version 1 need not bring their data, which may be more than
 * a transaction takes. */
static void add_start(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    const struct abi_genesis genesis = {.chain_id = g->chain_id,
                                        .time = g->timestamp_ms / 1000u,
                                        .genesis_hash = g->genesis_hash,
                                        .state = g->state_commitment,
                                        .limits = node_l1_limits(g),
                                        .rules = {.epoch_length = g->epoch_length,
                                                  .finality_delay = m->delays.finality,
                                                  .forced_delay = m->delays.forced,
                                                  .stall_delay = m->delays.stall,
                                                  .gas_price = exec_u256_u64_or_max(&g->base_fee),
                                                  .publishes = false}};
    const struct abi_setup setup = {.version = g->version, .inbox_rate = m->in->choices.inbox_rate};
    const uint64_t capacity = m->in->choices.capacity;
    plan_begin(m);
    if (capacity != 0)
        abi_chain_start_with_capacity(&m->w, genesis, m->p->at.registry, setup, capacity);
    else
        abi_chain_start_with(&m->w, genesis, m->p->at.registry, setup);
    plan_end_call(m, "start the chain", (struct l1_call){.to = m->p->at.chain}, true,
                  (struct node_l1_work){.gas = 45000, .slots = capacity != 0 ? 17 : 16});
}

static void add_factory_start(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    const uint32_t members = m->in->choices.committee.count, validium = members > 0 ? 1u : 0u;
    const struct abi_start start = {.timestamp_ms = g->timestamp_ms,
                                    .genesis_hash = g->genesis_hash,
                                    .state = g->state_commitment,
                                    .limits = node_l1_limits(g),
                                    .epoch_length = g->epoch_length,
                                    .base_fee = exec_u256_u64_or_max(&g->base_fee),
                                    .native_target = g->native_target,
                                    .data_target = g->data_target,
                                    .inbox_rate = m->in->choices.inbox_rate};
    plan_begin(m);
    const uint64_t capacity = m->in->factory_lacks_capacity ? 0 : m->in->choices.capacity;
    if (capacity != 0)
        abi_factory_start_with_capacity(&m->w, g->chain_id, start, m->in->choices.committee.members,
                                        members, capacity);
    else
        abi_factory_start(&m->w, g->chain_id, start, m->in->choices.committee.members, members);
    plan_end_call(m, "start the chain", (struct l1_call){.to = m->p->at.factory}, true,
                  (struct node_l1_work){70000 + 1500 * members,
                                        (capacity != 0 ? 17 : 16) + validium, validium,
                                        61 * members});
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
    const struct abi_admission admission = {.gatekeeper = node_l1_gatekeeper(m->in),
                                            .closed = node_l1_is_closed(g),
                                            .validators_max = g->validators_max,
                                            .stake_unit = m->in->stake_unit};
    plan_begin(m);
    abi_factory_create(&m->w, g->chain_id, admission);
    plan_end_call(m, "create the chain", (struct l1_call){.to = m->p->at.factory}, false,
                  (struct node_l1_work){70000, 13, 2, 430});
}

/* The chain returns what the fee leaves of twice its price. */
static void add_deposits(struct plan_maker *m)
{
    const struct node_l1_deposits *d = &m->in->deposits;
    const uint64_t fee = 2u * DEPOSIT_GAS * exec_u256_u64_or_max(&m->in->genesis->base_fee);
    struct l1_call call = {.to = m->p->at.chain, .needs_reserve = true};
    TD_ASSERT(td_wei_mul_u64(&call.value, &d->amount, 1, fee) == TD_OK);
    for (uint32_t i = d->made; i < d->count; i++) {
        char name[32];
        snprintf(name, sizeof name, "deposit %u", (unsigned)i);
        plan_begin(m);
        abi_chain_submit(&m->w, EXEC_INBOX_CALL, d->accounts[i], d->amount, DEPOSIT_GAS,
                         td_bytes_of(NULL, 0));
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
    if (stage == NODE_L1_STARTED || in->registrations != NULL)
        add_deposits(&m);
    return plan_finish(&m);
}
