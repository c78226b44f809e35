#include "l1/deploy/plan.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/versions.h"
#include "l1/deploy/hub.h"
#include "l1/deploy/plan_maker.h"

/* The others come last, so that the addresses which users know keep their nonces. */
#define EARLY_LIBRARIES 2u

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
    struct td_addr *const by_nonce[] = {
        &out->timelock,     &out->verifier_hub, &out->message_hub,  &out->chain_code,
        &out->chain,        &out->registry,     &out->libraries[0], &out->libraries[1],
        &out->council_code, &out->council,      &out->bridge_code,  &out->bridge,
        &out->rewards,      &out->l2_code,      &out->factory,      &out->test_token};
    memset(out, 0, sizeof *out);
    const size_t count = sizeof by_nonce / sizeof by_nonce[0] - (test_token ? 0u : 1u);
    for (size_t i = 0; i < count; i++)
        node_l1_created(by_nonce[i], account, i);
    node_l1_created(&out->genesis_files, account, count);
    node_l1_created(&out->tee_factor, account, count + 1u);
    node_l1_created(&out->scheduler, account, count + 2u);
    for (size_t i = EARLY_LIBRARIES; i < NODE_L1_LIBRARIES; i++)
        node_l1_created(&out->libraries[i], account, count + 3u + i - EARLY_LIBRARIES);
    out->registry_code = out->registry;
}

/* ---- contracts */

static void add_hubs(struct plan_maker *m)
{
    static const struct td_addr ANYONE;
    plan_begin_contract(m, "Timelock", "Timelock");
    abi_timelock_constructor(&m->w, td_wei_of_u64(m->delays.upgrade), &m->p->at.scheduler, 1,
                             &ANYONE, 1);
    (void)plan_end_creation(m, "timelock", false, PLAN_STANDS_ALONE);
    plan_begin_contract(m, "VerifierHub", "VerifierHub");
    abi_verifier_hub_constructor(&m->w, m->in->account); /* for now */
    (void)plan_end_creation(m, "verifier hub", false, PLAN_STANDS_ALONE);
    plan_begin_contract(m, "MessageHub", "MessageHub");
    abi_message_hub_constructor(&m->w, m->in->account);
    (void)plan_end_creation(m, "message hub", false, PLAN_STANDS_ALONE);
}

/* In the order of node_l1_addresses_init: the chain's code names contracts of later nonces. */
static void add_contracts(struct plan_maker *m)
{
    const struct node_l1_addresses foreseen = m->p->at;
    uint8_t call[L1_ABI_SELECTOR + L1_ABI_WORD];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    abi_chain_initialize(&w, m->in->account);
    add_hubs(m);
    plan_add_chain_code(m);
    m->p->at.chain = plan_add_proxy(m, "chain", &foreseen.chain_code, td_bytes_of(call, w.len), 1);
    plan_add_registry(m);
    plan_add_libraries(m, 0, EARLY_LIBRARIES);
    plan_add_council(m, m->in->genesis->version == TD_PROTOCOL_FIRST ? 2 : 1);
    plan_add_bridge_code(m);
    plan_add_bridge(m);
    plan_add_rewards(m);
    plan_add_l2_code(m);
    plan_add_factory(m);
    plan_add_test_token(m);
    plan_add_genesis_files(m);
    plan_add_tee_factor(m);
    plan_add_scheduler(m, &m->in->governor);
    plan_add_libraries(m, EARLY_LIBRARIES, NODE_L1_LIBRARIES);
    TD_ASSERT(m->err != TD_OK || memcmp(&foreseen, &m->p->at, sizeof foreseen) == 0);
    plan_add_verifier(m);
}

/* ---- what they know */

static void add_entry(struct plan_maker *m, const char *name, uint64_t entry,
                      const struct node_l1_keys *keys)
{
    const struct node_l1_addresses *at = &m->p->at;
    struct node_l1_operation op;
    /* Version 1 takes no wraps, since a change of proofs leaves its entry alone. */
    node_l1_operation_add(&op, &at->verifier_hub, entry,
                          entry == 1 ? &m->hash_verifier : &at->verifier, &keys->whitelist,
                          &keys->program);
    plan_begin(m);
    td_put_bytes(&m->w, op.data, op.len);
    plan_end_call(m, name, (struct l1_call){.to = at->verifier_hub}, true,
                  (struct node_l1_work){.gas = 15000, .slots = 5});
}

static void give_away(struct plan_maker *m, const char *name, const struct td_addr *hub,
                      const struct td_addr *owner)
{
    plan_begin(m);
    abi_message_hub_transfer_ownership(&m->w, *owner); /* both hubs are Ownable */
    plan_end_call(m, name, (struct l1_call){.to = *hub}, false, (struct node_l1_work){.gas = 7500});
}

/* Hubs and bridge, before and after the hubs are the timelock's and its factory's. */
static void add_knowledge(struct plan_maker *m)
{
    const struct node_genesis *g = m->in->genesis;
    const struct node_l1_addresses *at = &m->p->at;
    struct l1_call backing = {.to = at->bridge};
    const struct node_l1_keys released = {.whitelist = m->in->list, .program = m->in->blocks};
    TD_ASSERT(node_l1_genesis_ether(&backing.value, g));
    const uint32_t has_ether = td_wei_is_zero(&backing.value) ? 0 : 1;
    plan_begin(m);
    abi_message_hub_enroll(&m->w, g->chain_id, at->chain);
    plan_end_call(m, "enroll the chain", (struct l1_call){.to = at->message_hub}, false,
                  (struct node_l1_work){.gas = 5000, .slots = 1});
    add_entry(m, "add the verifier", NODE_L1_PROVEN_VERSION, &released);
    plan_begin(m);
    node_l1_put_declare(&m->w, g, &at->rewards);
    plan_end_call(m, "declare the genesis", (struct l1_call){.to = at->bridge}, false,
                  (struct node_l1_work){.gas = 20000, .slots = 1u + 2u * has_ether});
    /* Each version has an entry of its own, so that it can be ended; the guest executes both. */
    if (g->version == TD_PROTOCOL_FIRST)
        add_entry(m, "admit version 1", 1, &released);
    give_away(m, "verifier hub's owner", &at->verifier_hub, &at->timelock);
    give_away(m, "message hub's owner", &at->message_hub, &at->factory);
    if (!m->in->choices.back || !has_ether)
        return;
    plan_begin(m);
    abi_bridge_pay_in(&m->w, g->chain_id);
    plan_end_call(m, "pay in the backing", backing, true,
                  (struct node_l1_work){.gas = 15000, .slots = 1});
}

/* ---- the plan */

enum td_error node_l1_plan_init(struct node_l1_plan *out, const struct node_l1_plan_input *in,
                                char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct plan_maker m;
    plan_start(&m, out, in, text);
    plan_require_own_contracts(&m);
    node_l1_addresses_init(&out->at, &in->account, in->choices.test_token);
    add_contracts(&m);
    add_knowledge(&m);
    plan_add_chain(&m);
    return plan_finish(&m);
}
