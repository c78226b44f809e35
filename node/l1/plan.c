#include "node/l1/plan.h"

#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "node/l1/hub.h"
#include "node/l1/plan_internal.h"

#define WORD ((uint64_t)L1_ABI_WORD)
/* Calldata's floor price of a byte of text (EIP-7623), beyond the usual 16 gas. */
#define FLOOR_BYTE_GAS 24u

/* ---- what L1 computes, too */

void node_l1_registration_digest(struct td_hash *out, uint64_t l1_chain_id,
                                 const struct td_addr *registry, const struct td_addr *owner)
{
    struct td_hash separator, type, inner;
    struct td_eip712_struct s;
    td_eip712_domain_hash(&separator, &(struct td_eip712_domain){.has_chain_id = true,
                                                                 .chain_id = l1_chain_id,
                                                                 .verifying_contract = registry});
    td_eip712_typehash(&type, "Register(address owner)");
    td_eip712_struct_init(&s, &type);
    td_eip712_put_addr(&s, owner);
    td_eip712_struct_final(&s, &inner);
    td_eip712_digest(out, &separator, &inner);
}

bool node_l1_registration_signer(struct td_secp_signer *out, const struct td_secp *secp,
                                 const struct td_hash *digest, const struct node_l1_registration *r)
{
    struct td_secp_signed item = {.digest = *digest, .parity = r->sig.b[32] >> 7};
    memcpy(item.r, r->sig.b, 32);
    memcpy(item.s, r->sig.b + 32, 32);
    item.s[0] &= 0x7f;
    return td_secp_recover_many(secp, NULL, out, &item, 1) == 1;
}

void node_l1_addresses_init(struct node_l1_addresses *out, const struct td_addr *account,
                            bool test_token)
{
    struct td_addr *const by_nonce[] = {&out->timelock,     &out->verifier_hub, &out->message_hub,
                                        &out->chain_code,   &out->chain,        &out->registry,
                                        &out->libraries[0], &out->libraries[1], &out->libraries[2],
                                        &out->council,      &out->bridge_code,  &out->bridge,
                                        &out->rewards,      &out->test_token};
    _Static_assert(NODE_L1_LIBRARIES == 3, "each has a nonce");
    memset(out, 0, sizeof *out);
    for (size_t i = 0; i < sizeof by_nonce / sizeof by_nonce[0] - (test_token ? 0u : 1u); i++)
        node_l1_created(by_nonce[i], account, i);
    node_l1_created(&out->genesis_files, &out->council, 1);
}

/* ---- contracts */

static void add_hubs(struct plan_maker *m)
{
    plan_begin_contract(m, "Timelock", "Timelock");
    l1_abi_number(&m->w, m->delays.upgrade);
    l1_abi_number(&m->w, 3u * WORD); /* proposers */
    l1_abi_number(&m->w, 5u * WORD); /* executors: */
    l1_abi_number(&m->w, 1);
    l1_abi_address(&m->w, &m->in->governor);
    l1_abi_number(&m->w, 1);
    l1_abi_number(&m->w, 0); /* anyone */
    (void)plan_end_creation(m, "timelock", false, PLAN_STANDS_ALONE);
    plan_begin_contract(m, "VerifierHub", "VerifierHub");
    l1_abi_address(&m->w, &m->in->account); /* for now */
    (void)plan_end_creation(m, "verifier hub", false, PLAN_STANDS_ALONE);
    plan_begin_contract(m, "MessageHub", "MessageHub");
    l1_abi_address(&m->w, &m->in->account);
    (void)plan_end_creation(m, "message hub", false, PLAN_STANDS_ALONE);
}

/* In the order of node_l1_addresses_init: the chain's code names contracts of later nonces. */
static void add_contracts(struct plan_maker *m)
{
    const struct node_l1_addresses foreseen = m->p->at;
    uint8_t call[4u + WORD];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    l1_abi_function(&w, "initialize(address)");
    l1_abi_address(&w, &m->in->account);
    add_hubs(m);
    plan_add_chain_code(m);
    m->p->at.chain = plan_add_proxy(m, "chain", &foreseen.chain_code, td_bytes_of(call, w.len), 1);
    plan_add_registry(m);
    plan_add_libraries(m);
    plan_add_council(m, m->in->genesis->version == 1 ? 2 : 1);
    plan_add_bridge(m);
    plan_add_test_token(m);
    TD_ASSERT(m->err != TD_OK || memcmp(&foreseen, &m->p->at, sizeof foreseen) == 0);
    plan_add_verifier(m);
}

/* ---- what they know */

static void add_entry(struct plan_maker *m, const char *name, uint64_t entry)
{
    const struct node_l1_addresses *at = &m->p->at;
    struct node_l1_operation op;
    node_l1_operation_add(&op, &at->verifier_hub, entry, &at->verifier, &m->in->list,
                          &m->in->blocks);
    plan_begin(m);
    td_put_bytes(&m->w, op.data, op.len);
    plan_end_call(m, name, (struct l1_call){.to = at->verifier_hub}, true,
                  (struct node_l1_work){.gas = 15000, .slots = 5});
}

static void give_away(struct plan_maker *m, const char *name, const struct td_addr *hub)
{
    plan_begin_call(m, "transferOwnership(address)");
    l1_abi_address(&m->w, &m->p->at.timelock);
    plan_end_call(m, name, (struct l1_call){.to = *hub}, false, (struct node_l1_work){.gas = 7500});
}

/* Hubs and bridge, before and after the hubs are the timelock's. */
static void add_knowledge(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    const struct node_l1_addresses *at = &m->p->at;
    struct l1_call backing = {.to = at->bridge};
    TD_ASSERT(node_l1_genesis_ether(&backing.value, g));
    const uint32_t has_ether = td_wei_is_zero(&backing.value) ? 0 : 1;
    plan_begin_call(m, "enroll(uint64,address)");
    l1_abi_number(&m->w, g->chain_id);
    l1_abi_address(&m->w, &at->chain);
    plan_end_call(m, "enroll the chain", (struct l1_call){.to = at->message_hub}, false,
                  (struct node_l1_work){.gas = 5000, .slots = 1});
    add_entry(m, "add the verifier", NODE_L1_PROVEN_VERSION);
    plan_begin(m);
    node_l1_put_declare(&m->w, g, &at->rewards);
    plan_end_call(m, "declare the genesis", (struct l1_call){.to = at->bridge}, false,
                  (struct node_l1_work){.gas = 20000, .slots = 1u + 2u * has_ether});
    /* Each version has an entry of its own, so that it can be ended; the guest executes both. */
    if (g->version == 1)
        add_entry(m, "admit version 1", 1);
    give_away(m, "verifier hub's owner", &at->verifier_hub);
    give_away(m, "message hub's owner", &at->message_hub);
    if (!m->in->choices.back || !has_ether)
        return;
    plan_begin(m);
    node_l1_put_pay_in(&m->w, g);
    plan_end_call(m, "pay in the backing", backing, true,
                  (struct node_l1_work){.gas = 15000, .slots = 1});
}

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

/* Genesis of IChain.sol and Setup of IChain2.sol.  Batches of version 1 need not bring their data,
 * which may be more than a transaction takes. */
static void add_start(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    const struct exec_chain *p = &g->params;
    struct td_wei base_fee_min;
    memcpy(base_fee_min.limb, p->base_fee_min.w, sizeof base_fee_min.limb);
    plan_begin_call(m, "startWith((uint64,uint64,bytes32,bytes32,uint256,(bytes32,uint64,uint64,"
                       "uint256,uint64,uint64,uint64,address),(uint64,uint32,uint32,uint32,uint64,"
                       "bool)),address,(uint64,uint64))");
    l1_abi_number(&m->w, g->chain_id);
    l1_abi_number(&m->w, g->timestamp_ms / 1000u);
    l1_abi_hash(&m->w, &g->genesis_hash);
    l1_abi_hash(&m->w, &g->state_commitment);
    l1_abi_number(&m->w, 0); /* the set sealed above */
    l1_abi_hash(&m->w, &g->config_hash);
    l1_abi_number(&m->w, p->gas_limit);
    l1_abi_number(&m->w, p->native_limit);
    node_l1_put_wei(&m->w, &base_fee_min);
    l1_abi_number(&m->w, p->prices.native_per_gas);
    l1_abi_number(&m->w, p->prices.gas_per_pubdata_byte);
    l1_abi_number(&m->w, p->prices.tx_native_max);
    l1_abi_address(&m->w, &p->fee_vault);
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

/* ---- the plan */

enum td_error node_l1_plan_init(struct node_l1_plan *out, const struct node_l1_plan_input *in,
                                char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct plan_maker m;
    plan_start(&m, out, in, text);
    node_l1_addresses_init(&out->at, &in->account, in->choices.test_token);
    add_contracts(&m);
    add_knowledge(&m);
    add_genesis_file(&m);
    if (in->registrations != NULL) {
        add_validators(&m);
        if (!td_wei_is_zero(&in->gift))
            add_gifts(&m);
        add_committee(&m);
        add_start(&m);
    }
    return plan_finish(&m);
}
