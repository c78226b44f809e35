#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "l1/calls/wrap.h"
#include "l1/deploy/hub.h"
#include "l1/deploy/plan_maker.h"

/* settlement/contracts/Program.sol: of the verifying key. */
#define PAGE_BYTES 24575u
#define FACTORY_CONSTRUCTOR_BYTES 900u /* about, for its price */
#define WRAP_CONSTRUCTOR_BYTES 1400u
#define TOKEN_HOLDERS 10u
/* Of Council.initialize: ten words, the members, and three versions with their entries. */
#define COUNCIL_SETUP_BYTES                                                                        \
    (L1_ABI_SELECTOR + (10u + 2u * EXEC_VERSION_MAX + NODE_L1_COUNCIL_MEMBERS) * L1_ABI_WORD)

/* ---- the chain */

void plan_add_libraries(struct plan_maker *m, uint32_t first, uint32_t end)
{
    for (uint32_t i = first; i < end; i++) {
        const char *name = NODE_L1_LIBRARY_NAMES[i];
        plan_begin_contract(m, name, name);
        m->p->at.libraries[i] = plan_end_creation(m, name, false, PLAN_STANDS_ALONE);
    }
}

void plan_add_chain_code(struct plan_maker *m)
{
    struct node_l1_addresses *at = &m->p->at;
    plan_begin_contract(m, "Chain", "Chain");
    abi_chain_constructor(
        &m->w, at->verifier_hub, at->message_hub, at->timelock, at->council, at->bridge,
        (struct abi_delays){m->delays.overdue, m->delays.escape_finality, m->delays.halt});
    at->chain_code = plan_end_creation(m, "chain's code", false, PLAN_STANDS_ALONE);
}

struct td_addr plan_add_proxy(struct plan_maker *m, const char *name, const struct td_addr *code,
                              struct td_bytes initializer, uint32_t slots)
{
    plan_begin_contract(m, "TransparentUpgradeableProxy", "TransparentUpgradeableProxy");
    abi_proxy_constructor(&m->w, *code, m->p->at.timelock, initializer);
    return plan_end_creation(m, name, true, (struct node_l1_work){20000, 4u + slots, 2, 2330});
}

void plan_add_registry(struct plan_maker *m)
{
    plan_begin_contract(m, "Registry", "Registry");
    plan_end_registry(m);
}

void plan_end_registry(struct plan_maker *m)
{
    struct node_l1_addresses *at = &m->p->at;
    const struct td_addr gatekeeper = node_l1_gatekeeper(m->in);
    const uint32_t refill = td_addr_is_zero(&gatekeeper) ? m->delays.open_refill : m->delays.refill;
    const struct abi_registry_config config = {.chain = at->chain,
                                               .governor = at->timelock,
                                               .previous = at->previous_registry,
                                               .gatekeeper = gatekeeper,
                                               .stake_unit = m->in->stake_unit,
                                               .validators_max = m->in->genesis->validators_max,
                                               .unbond_delay = m->delays.unbond,
                                               .refill_time = refill,
                                               .older_set_age = m->delays.older_set,
                                               .absence_delay = m->delays.absence,
                                               .closed = node_l1_is_closed(m->in->genesis)};
    abi_registry_constructor(&m->w, config);
    at->registry = plan_end_creation(m, "registry", false, PLAN_STANDS_ALONE);
}

/* ---- what chains share */

void plan_add_council(struct plan_maker *m, uint32_t versions)
{
    uint64_t listed[EXEC_VERSION_MAX] = {NODE_L1_PROVEN_VERSION, 1};
    uint64_t entries[EXEC_VERSION_MAX] = {NODE_L1_PROVEN_VERSION, 1};
    const struct node_l1_council *council = &m->in->choices.council;
    struct node_l1_addresses *at = &m->p->at;
    struct abi_council_setup_v2 setup = {.strict = false};
    uint8_t call[COUNCIL_SETUP_BYTES];
    struct td_writer w;
    uint32_t slots = 0;
    TD_ASSERT(versions <= 2u);
    if (versions > 0) {
        for (uint64_t later = NODE_L1_PROVEN_VERSION + 1u; later <= EXEC_VERSION_MAX; later++) {
            listed[versions] = later;
            entries[versions++] = NODE_L1_PROVEN_VERSION;
        }
        setup = (struct abi_council_setup_v2){.scheduler = at->scheduler,
                                              .tee_factor = at->tee_factor,
                                              .strict = m->in->choices.stage2,
                                              .members = {council->members, council->count},
                                              .versions = {listed, versions},
                                              .entries = {entries, versions}};
        slots = 5u + versions + (council->count > 0 ? 1u + council->count : 0u);
    }
    plan_begin_contract(m, "Council", "Council");
    abi_council_constructor_v3(
        &m->w,
        (struct abi_council_config){at->timelock, at->verifier_hub, at->message_hub,
                                    at->genesis_files, at->previous_council, m->delays.short_freeze,
                                    m->delays.long_freeze, m->delays.cooldown});
    at->council_code = plan_end_creation(m, "council's code", false, PLAN_STANDS_ALONE);
    td_writer_init(&w, call, sizeof call);
    abi_council_initialize(&w, setup);
    TD_ASSERT(w.err == TD_OK);
    at->council = plan_add_proxy(m, "council", &at->council_code, td_bytes_of(call, w.len), slots);
}

void plan_add_scheduler(struct plan_maker *m, const struct td_addr *proposer)
{
    struct node_l1_addresses *at = &m->p->at;
    plan_begin_contract(m, "Scheduler", "Scheduler");
    abi_scheduler_constructor_v2(&m->w, at->timelock, at->council, *proposer,
                                 at->previous_scheduler);
    at->scheduler = plan_end_creation(m, "scheduler", false, PLAN_STANDS_ALONE);
}

void plan_add_genesis_files(struct plan_maker *m)
{
    plan_begin_contract(m, "GenesisFiles", "GenesisFiles");
    m->p->at.genesis_files = plan_end_creation(m, "genesis files", false, PLAN_STANDS_ALONE);
}

void plan_add_tee_factor(struct plan_maker *m)
{
    plan_begin_contract(m, "TeeFactor", "TeeFactor");
    abi_tee_constructor_v2(&m->w, m->p->at.timelock, m->p->at.council);
    m->p->at.tee_factor = plan_end_creation(m, "TEE factor", false, PLAN_STANDS_ALONE);
}

void plan_add_bridge_code(struct plan_maker *m)
{
    struct node_l1_addresses *at = &m->p->at;
    plan_begin_contract(m, "Bridge", "Bridge");
    abi_bridge_constructor(&m->w, at->message_hub, at->council, at->timelock, at->l2_code);
    at->bridge_code = plan_end_creation(m, "bridge's code", false, PLAN_STANDS_ALONE);
}

void plan_add_bridge(struct plan_maker *m)
{
    struct node_l1_addresses *at = &m->p->at;
    uint8_t call[4];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    abi_bridge_initialize(&w);
    at->bridge = plan_add_proxy(m, "bridge", &at->bridge_code, td_bytes_of(call, w.len), 0);
}

void plan_add_rewards(struct plan_maker *m)
{
    struct node_l1_addresses *at = &m->p->at;
    plan_begin_contract(m, "Rewards", "Rewards");
    abi_rewards_constructor(&m->w, at->message_hub, at->bridge, at->council);
    at->rewards = plan_end_creation(m, "rewards", false, PLAN_STANDS_ALONE);
}

void plan_add_l2_code(struct plan_maker *m)
{
    plan_begin_contract(m, "L2Code", "L2Code");
    m->p->at.l2_code = plan_end_creation(m, "L2 bridge's code", false, PLAN_STANDS_ALONE);
}

void plan_add_factory(struct plan_maker *m)
{
    struct node_l1_addresses *at = &m->p->at;
    plan_begin_contract(m, "ChainFactory", "ChainFactory");
    const uint32_t code_bytes = (uint32_t)m->w.len - FACTORY_CONSTRUCTOR_BYTES;
    const struct node_l1_delays *d = &m->delays;
    const struct abi_factory_delays delays = {d->finality, d->forced,    d->stall,  d->unbond,
                                              d->refill,   d->older_set, d->absence};
    abi_factory_constructor_v3(&m->w, at->chain_code, at->registry_code, at->timelock,
                               at->message_hub, at->bridge, at->rewards, delays,
                               at->previous_factory, d->open_refill);
    /* It needs the chain's code, for which the chain's proxy has waited. */
    at->factory = plan_end_creation(m, "chain factory", false,
                                    (struct node_l1_work){10000, 3, 1, code_bytes});
}

void plan_add_test_token(struct plan_maker *m)
{
    if (!m->in->choices.test_token)
        return;
    struct td_addr holders[TOKEN_HOLDERS];
    for (uint32_t i = 0; i < TOKEN_HOLDERS; i++)
        holders[i] = node_genesis_published(i);
    plan_begin_contract(m, "TestToken", "TestToken");
    abi_test_token_constructor(&m->w, holders, TOKEN_HOLDERS);
    m->p->at.test_token = plan_end_creation(m, "test token", false, PLAN_STANDS_ALONE);
}

/* ---- the verifier */

/* The key as code that never runs: STOP, then its bytes. */
static struct td_addr add_page(struct plan_maker *m, const char *name, const void *bytes,
                               size_t len)
{
    static const uint8_t COPY[] = {0x80, 0x60, 0x0a, 0x5f, 0x39, 0x5f, 0xf3, 0x00};
    plan_begin_creation(m);
    /* PUSH2 length, DUP1, PUSH1 10, PUSH0, CODECOPY, PUSH0, RETURN. */
    td_put_u8(&m->w, 0x61);
    td_put_u8(&m->w, (uint8_t)((len + 1u) >> 8));
    td_put_u8(&m->w, (uint8_t)(len + 1u));
    td_put_bytes(&m->w, COPY, sizeof COPY);
    td_put_bytes(&m->w, bytes, len);
    return plan_end_creation(m, name, false, PLAN_STANDS_ALONE);
}

/* The fewest pages of equal size that keep invariant 4, as far as NODE_L1_PAGES_MAX allows. */
static uint32_t page_count(size_t key_bytes, size_t check_bytes)
{
    const size_t most = check_bytes < PAGE_BYTES ? check_bytes : PAGE_BYTES;
    const size_t pages = (key_bytes + most - 1u) / most;
    return pages < NODE_L1_PAGES_MAX ? (uint32_t)pages : NODE_L1_PAGES_MAX;
}

static void add_wrap_verifier(struct plan_maker *m)
{
    struct node_l1_addresses *at = &m->p->at;
    const struct plonk_key *key = m->in->wrap_key;
    TD_ASSERT(m->in->genesis->development || plonk_ceremony_of(key->tau) == PLONK_MIDNIGHT);
    const struct td_addr page = add_page(m, "wrap key page", key, sizeof *key);
    plan_begin_contract(m, "WrapVerifier", node_l1_wrap_contract(plonk_ceremony_of(key->tau)));
    const uint32_t code_bytes = (uint32_t)m->w.len - WRAP_CONSTRUCTOR_BYTES;
    abi_wrap_constructor(&m->w, at->verifier, at->message_hub, at->verifier_hub, page);
    at->verifier =
        plan_end_creation(m, "wrap verifier", true, (struct node_l1_work){15000, 0, 1, code_bytes});
}

void plan_add_verifier(struct plan_maker *m)
{
    const struct td_bytes key = m->in->key;
    struct td_addr pages[NODE_L1_PAGES_MAX];
    struct td_hash digest;
    if (m->err == TD_OK && (key.len == 0 || key.len > (size_t)NODE_L1_PAGES_MAX * PAGE_BYTES)) {
        snprintf(m->text, NODE_L1_PLAN_TEXT_BYTES, "the verifying key has %zu bytes", key.len);
        m->err = TD_E_RANGE;
    }
    plan_begin_contract(m, "Header", "HeaderCheck");
    const size_t header_bytes = m->w.len;
    const struct td_addr header = plan_end_creation(m, "header check", false, PLAN_STANDS_ALONE);
    plan_begin_contract(m, "Query", "QueryCheck");
    const size_t query_bytes = m->w.len;
    const struct td_addr query = plan_end_creation(m, "query check", false, PLAN_STANDS_ALONE);
    if (m->err != TD_OK)
        return;
    const uint32_t count =
        page_count(key.len, header_bytes > query_bytes ? header_bytes : query_bytes);
    for (uint32_t i = 0; i < count; i++) {
        const size_t most = (key.len + count - 1u) / count, left = key.len - i * most;
        char name[32];
        snprintf(name, sizeof name, "key page %u", (unsigned)i);
        pages[i] = add_page(m, name, key.ptr + i * most, left < most ? left : most);
    }
    td_keccak256(&digest, key.ptr, key.len);
    plan_begin_contract(m, "ProofVerifier", "FinalVerifier");
    abi_verifier_constructor(&m->w, header, query, pages, count, digest);
    m->p->at.verifier = m->hash_verifier =
        plan_end_creation(m, "proof verifier", true, (struct node_l1_work){25000, 0, 1, 4818});
    if (m->in->wrap_key != NULL)
        add_wrap_verifier(m);
}

/* ---- an upgrade */

enum td_error node_l1_plan_verifier(struct node_l1_plan *out, const struct node_l1_plan_input *in,
                                    char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct plan_maker m;
    plan_start(&m, out, in, text);
    m.by_deployer = true;
    memset(&out->at, 0, sizeof out->at);
    plan_add_verifier(&m);
    return plan_finish(&m);
}

enum td_error node_l1_plan_wrap(struct node_l1_plan *out, const struct node_l1_plan_input *in,
                                const struct node_l1_addresses *old,
                                char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct plan_maker m;
    plan_start(&m, out, in, text);
    m.by_deployer = true;
    out->at = *old;
    add_wrap_verifier(&m);
    return plan_finish(&m);
}

/* ---- calls that both make */

void node_l1_put_declare(struct td_writer *w, const struct node_genesis *g,
                         const struct td_addr *rewards)
{
    struct td_wei ether;
    TD_ASSERT(node_l1_genesis_ether(&ether, g));
    abi_bridge_declare(w, g->chain_id, ether, *rewards);
}

void node_l1_put_register(struct td_writer *w, const struct node_l1_registration *r,
                          const struct td_secp_signer *who, const struct td_addr *weaker)
{
    struct td_hash key[2], sig[2];
    memcpy(key, who->xy, sizeof key);
    memcpy(sig, r->sig.b, sizeof sig);
    abi_registry_register(w, r->owner, key[0], key[1], sig[0], sig[1], *weaker);
}
