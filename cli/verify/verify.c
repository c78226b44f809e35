#include "cli/verify/verify.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "chain/genesis/capacity.h"
#include "cli/verify/verify_internal.h"
#include "common/config/typed.h"
#include "executor/statement.h"
#include "settlement/client/inspect.h"

#define WORD ((size_t)L1_ABI_WORD)
#define TEXT_BYTES 800u

/* Slots of Chain, which no release moves (tests/settlement/l1/layout.txt). */
enum { SLOT_INBOX = 0, SLOT_RULES = 6, SLOT_GENESIS_STATE = 9, SLOT_CHAIN_DIGEST = 11 };

/* ---- reporting */

void verify_begin(struct verifying *v, const char *check)
{
    v->check = check;
    v->findings = 0;
}

__attribute__((format(printf, 3, 0))) static void
report(struct verifying *v, enum node_l1_verdict is, const char *format, va_list args)
{
    char text[TEXT_BYTES];
    vsnprintf(text, sizeof text, format, args);
    if (v->err == TD_OK)
        v->c->report(v->c->ctx, v->check, is, text);
}

void verify_report(struct verifying *v, enum node_l1_verdict is, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    report(v, is, format, args);
    va_end(args);
    v->findings += is != NODE_L1_PASSED ? 1u : 0u;
    v->failures += is == NODE_L1_FAILED ? 1u : 0u;
}

void verify_pass(struct verifying *v, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    if (v->findings == 0)
        report(v, NODE_L1_PASSED, format, args);
    va_end(args);
}

const char *verify_name(struct verifying *v, const struct td_addr *address)
{
    char *text = v->names[v->name_count++ % (sizeof v->names / sizeof v->names[0])];
    td_addr_print(text, address);
    return text;
}

/* ---- reading */

/* The field of `bytes` <= 8 bytes that lies `offset` bytes above a word's lowest. */
static uint64_t field(const struct td_hash *word, size_t offset, size_t bytes)
{
    uint64_t value = 0;
    for (size_t i = WORD - offset - bytes; i < WORD - offset; i++)
        value = value << 8 | word->b[i];
    return value;
}

void verify_view(struct verifying *v, const struct td_addr *to, struct l1_view view)
{
    memset(view.out, 0, view.result->size);
    const enum td_error err = v->err == TD_OK ? node_l1_view(&v->at, to, view) : v->err;
    v->err = err == TD_E_NOTFOUND && v->err == TD_OK ? TD_OK : err;
}

uint64_t verify_number(struct verifying *v, const struct td_addr *to,
                       struct l1_view (*getter)(uint64_t *out))
{
    uint64_t number;
    verify_view(v, to, getter(&number));
    return number;
}

struct td_addr verify_address(struct verifying *v, const struct td_addr *to,
                              struct l1_view (*getter)(struct td_addr *out))
{
    struct td_addr address;
    verify_view(v, to, getter(&address));
    return address;
}

struct td_bytes verify_code_at(struct verifying *v, const struct td_addr *contract)
{
    size_t len = 0;
    if (v->err == TD_OK)
        v->err = l1_rpc_code(v->at.rpc, contract, &v->at.head, v->code, sizeof v->code, &len);
    if (v->err == TD_E_NOSPACE) /* no code of ours */
        v->err = TD_OK;
    return td_bytes_of(v->code, len);
}

struct td_hash verify_slot(struct verifying *v, const struct td_addr *contract, struct td_hash slot)
{
    struct td_hash word = {{0}};
    if (v->err == TD_OK)
        v->err = l1_rpc_storage(v->at.rpc, contract, &slot, &v->at.head, &word);
    return word;
}

struct td_addr verify_proxy_slot(struct verifying *v, const struct td_addr *proxy, const char *name)
{
    struct td_addr address = {{0}};
    if (v->err == TD_OK)
        v->err = node_l1_read_proxy_slot(&v->at, proxy, name, &address);
    return address;
}

void verify_lineage(struct verifying *v, const struct td_addr *newest, struct node_l1_lineage *out)
{
    out->count = 0;
    if (v->err == TD_OK)
        v->err = node_l1_read_lineage(&v->at, newest, out);
    if (out->count == NODE_L1_LINEAGE_MAX)
        verify_report(v, NODE_L1_FAILED, "%s has replaced too many contracts to check them all",
                      verify_name(v, newest));
}

static void read_addresses(struct verifying *v)
{
    struct node_l1_addresses *is = &v->is;
    v->beacon = is->factory = verify_proxy_slot(v, &is->chain, "beacon");
    v->by_factory = !td_addr_is_zero(&is->factory);
    is->chain_code = v->by_factory ? verify_address(v, &is->factory, abi_factory_implementation)
                                   : verify_proxy_slot(v, &is->chain, "implementation");
    is->timelock = verify_address(v, &is->chain, abi_chain_governor);
    is->verifier_hub = verify_address(v, &is->chain, abi_chain_verifier_hub);
    is->message_hub = verify_address(v, &is->chain, abi_chain_message_hub);
    v->first_registry = is->registry = verify_address(v, &is->chain, abi_chain_registry);
    v->timelock = (struct node_l1_timelock){is->timelock, is->timelock};
    if (v->err == TD_OK && !td_addr_is_zero(&is->timelock))
        v->err = node_l1_timelock_read(&v->at, &is->chain, &v->timelock);
    v->release = verify_release(v, NODE_L1_CHAIN, &is->chain_code).release;
    v->upgraded = !node_l1_is_release(v->release) || node_l1_has_bridge(v->release);
    if (!v->upgraded)
        return;
    is->previous_registry = verify_address(v, &is->chain, abi_chain_previous_registry);
    is->council = verify_address(v, &is->chain, abi_chain_council);
    is->council_code = verify_proxy_slot(v, &is->council, "implementation");
    verify_lineage(v, &is->council, &v->councils);
    is->genesis_files = verify_address(v, &is->council, abi_council_genesis_files);
    is->scheduler = verify_address(v, &is->council, abi_council_scheduler);
    is->tee_factor = verify_address(v, &is->council, abi_council_tee_factor);
    is->bridge = verify_address(v, &is->chain, abi_chain_bridge);
    is->bridge_code = verify_proxy_slot(v, &is->bridge, "implementation");
    is->rewards = verify_address(v, &is->chain, abi_chain_rewards);
    is->l2_code = verify_address(v, &is->bridge, abi_bridge_l2_code);
    (void)verify_note_rewards(v, &is->rewards);
    verify_read_factory(v);
}

/* ---- the genesis */

static void expect_number(struct verifying *v, const char *what, uint64_t is, uint64_t wanted)
{
    if (is != wanted)
        verify_report(v, NODE_L1_FAILED, "%s is %" PRIu64 " on L1, and should be %" PRIu64, what,
                      is, wanted);
}

static void expect_hash(struct verifying *v, const char *what, struct td_hash is,
                        const struct td_hash *wanted)
{
    if (!td_hash_eq(&is, wanted))
        verify_report(v, NODE_L1_FAILED, "the chain was started with %s than the genesis file's",
                      what);
}

static void check_first_set(struct verifying *v)
{
    const struct bft_set *wanted = &v->c->genesis->set;
    struct abi_registry_sets_result set;
    struct td_wei number;
    verify_view(v, &v->is.chain, abi_chain_set_of(0, &number));
    verify_view(v, &v->is.registry, abi_registry_sets(number, &set));
    const struct td_bytes code = verify_code_at(v, &set.code);
    struct td_hash there, own;
    td_keccak256(&there, code.ptr, code.len);
    bft_set_registry_hash(&own, wanted);
    expect_hash(v, "other validators", there, &own);
}

static void check_genesis_file(struct verifying *v)
{
    struct node_l1_genesis_file file;
    struct node_genesis *other = malloc(sizeof *other);
    bool listed = false;
    enum td_error err = node_l1_genesis_file_init(&file, v->c->genesis);
    if (err == TD_OK && other == NULL)
        err = TD_E_NOMEM;
    if (err == TD_OK)
        err = node_l1_read_listed(&v->at, &v->is.genesis_files, &file, &v->is.chain, &listed);
    /* A copy under another name serves as well. */
    enum td_error found = listed ? TD_OK : TD_E_NOTFOUND;
    if (err == TD_OK && !listed) {
        found = node_l1_genesis_fetch(other, &v->at, &v->is.chain);
        if (found == TD_OK)
            node_genesis_free(other);
        else if (found == TD_E_NOMEM || found == TD_E_CANCELLED)
            err = found;
    }
    v->err = err == TD_E_NOTFOUND ? TD_OK : err;
    if (found == TD_E_NOTFOUND)
        verify_report(v, NODE_L1_NOTICE,
                      "the genesis file is not on L1, so a rebuild from L1 needs a copy of it");
    else if (found != TD_OK)
        verify_report(v, NODE_L1_NOTICE, "not checked whether the file is on L1: %s",
                      l1_rpc_why(v->at.rpc));
    node_l1_genesis_file_free(&file);
    free(other);
}

/* The event itself may be pruned; the contract keeps what it said. */
static void check_genesis(struct verifying *v)
{
    const struct node_genesis *g = v->c->genesis;
    const struct td_addr *chain = &v->is.chain;
    const struct td_hash inbox = verify_slot(v, chain, l1_abi_word_of_u64(SLOT_INBOX));
    const struct td_hash rules = verify_slot(v, chain, l1_abi_word_of_u64(SLOT_RULES));
    struct td_hash domain, wanted;
    verify_begin(v, "genesis");
    td_eip712_domain_tandem(&wanted, g->l1_chain_id, chain, g->chain_id, &g->genesis_hash);
    verify_view(v, chain,
                v->upgraded ? abi_chain_domain_of(0, &domain)
                            : abi_chain_domain_separator(&domain));
    expect_hash(v, "another genesis block", domain, &wanted);
    expect_hash(v, "another state", verify_slot(v, chain, l1_abi_word_of_u64(SLOT_GENESIS_STATE)),
                &g->state_commitment);
    exec_chain_digest(&wanted, &g->params);
    expect_hash(v, "other limits", verify_slot(v, chain, l1_abi_word_of_u64(SLOT_CHAIN_DIGEST)),
                &wanted);
    expect_number(v, "the price of a request's gas", field(&inbox, 8, 8),
                  exec_u256_u64_or_max(&g->base_fee));
    expect_number(v, "the epoch length", field(&rules, 0, 8), g->epoch_length);
    expect_number(v, "the registry's validatorsMax",
                  verify_number(v, &v->is.registry, abi_registry_validators_max),
                  g->validators_max);
    check_first_set(v);
    if (v->upgraded && verify_number(v, chain, abi_chain_proven_version) < g->version)
        verify_report(v, NODE_L1_FAILED, "the chain was started below the genesis file's version");
    if (v->upgraded && v->err == TD_OK)
        check_genesis_file(v);
    verify_pass(v, "the chain was started with this file's block, state, limits and validators");
}

/* ---- owners */

void verify_expect_address(struct verifying *v, const char *what, struct td_addr is,
                           const char *whose, const struct td_addr *wanted)
{
    if (!td_addr_eq(&is, wanted))
        verify_report(v, NODE_L1_FAILED, "%s is %s, and should be %s %s", what, verify_name(v, &is),
                      whose, verify_name(v, wanted));
}

static void expect_timelock(struct verifying *v, const char *what, const struct td_addr *contract,
                            struct l1_view (*getter)(struct td_addr *out))
{
    verify_expect_address(v, what, verify_address(v, contract, getter), "the timelock",
                          &v->is.timelock);
}

static void check_proxy_owner(struct verifying *v, const char *what, const struct td_addr *proxy)
{
    struct td_addr admin;
    node_l1_created(&admin, proxy, NODE_L1_PROXY_ADMIN_NONCE);
    expect_timelock(v, what, &admin, abi_proxy_admin_owner);
}

static void check_council_proxy(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    bool serves = true;
    check_proxy_owner(v, "the owner of the council's proxy", &is->council);
    if (v->err == TD_OK)
        v->err = node_l1_scheduler_serves(&v->at, &is->scheduler, &is->council, &serves);
    if (!serves)
        verify_report(v, NODE_L1_FAILED,
                      "the scheduler %s names another timelock, council or previous scheduler",
                      verify_name(v, &is->scheduler));
}

static void check_new_owners(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    if (!td_addr_is_zero(&is->council_code))
        check_council_proxy(v);
    check_proxy_owner(v, "the owner of the bridge's proxy", &is->bridge);
    expect_timelock(v, "the bridge's governor", &is->bridge, abi_bridge_governor);
    for (uint32_t i = 0; i < v->councils.count; i++)
        expect_timelock(v, i == 0 ? "the council's governor" : "a replaced council's governor",
                        &v->councils.items[i], abi_council_governor);
    expect_timelock(v, "the registry's governor", &is->registry, abi_registry_governor);
    verify_expect_address(v, "the registry's predecessor",
                          verify_address(v, &v->first_registry, abi_registry_previous),
                          "the chain's", &is->previous_registry);
    verify_expect_address(v, "the bridge's council",
                          verify_address(v, &is->bridge, abi_bridge_council), "the chain's",
                          &is->council);
    verify_expect_address(v, "the bridge's message hub",
                          verify_address(v, &is->bridge, abi_bridge_message_hub), "the chain's",
                          &is->message_hub);
    if (!td_addr_is_zero(&is->scheduler)) {
        verify_expect_address(v, "the council's verifier hub",
                              verify_address(v, &is->council, abi_council_verifier_hub),
                              "the chain's", &is->verifier_hub);
        verify_expect_address(v, "the council's message hub",
                              verify_address(v, &is->council, abi_council_message_hub),
                              "the chain's", &is->message_hub);
    }
    for (uint32_t i = 0; i < v->rewards_count; i++)
        verify_rewards_peers(v, &v->rewards[i]);
    if (!td_addr_is_zero(&is->previous_registry))
        verify_expect_address(v, "the previous registry's chain",
                              verify_address(v, &is->previous_registry, abi_registry_chain),
                              "this one,", &is->chain);
}

static void check_owners(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    struct td_addr enrolled;
    verify_view(v, &is->message_hub, abi_message_hub_chains(v->c->genesis->chain_id, &enrolled));
    verify_begin(v, "owners");
    expect_timelock(v, "the verifier hub's owner", &is->verifier_hub, abi_verifier_hub_owner);
    const struct td_addr hub_owner = verify_address(v, &is->message_hub, abi_message_hub_owner);
    if (td_addr_is_zero(&is->factory) || !td_addr_eq(&hub_owner, &is->factory))
        verify_expect_address(v, "the message hub's owner", hub_owner, "the timelock",
                              &is->timelock);
    verify_factory_owners(v);
    if (!v->by_factory)
        check_proxy_owner(v, "the owner of the chain's proxy", &is->chain);
    verify_expect_address(v, "the message hub's contract for this chain id", enrolled, "this one,",
                          &is->chain);
    verify_expect_address(v, "the registry's chain",
                          verify_address(v, &is->registry, abi_registry_chain), "this one,",
                          &is->chain);
    if (v->upgraded)
        check_new_owners(v);
    verify_pass(v, "the timelock %s owns and governs everything", verify_name(v, &is->timelock));
}

/* ---- delays */

static void expect_delay(struct verifying *v, const char *what, uint64_t is, uint32_t wanted)
{
    if (is != wanted)
        verify_report(v, NODE_L1_FAILED, "%s is %" PRIu64 " s on L1, and should be %" PRIu32 " s",
                      what, is, wanted);
}

static void expect_getter(struct verifying *v, const char *what, const struct td_addr *contract,
                          struct l1_view (*getter)(uint64_t *out), uint32_t wanted)
{
    expect_delay(v, what, verify_number(v, contract, getter), wanted);
}

static void expect_upgrade_delay(struct verifying *v, const char *what,
                                 struct l1_view (*getter)(uint64_t *out))
{
    const uint64_t is = verify_number(v, &v->is.timelock, getter);
    if (is != node_l1_stage2_delay(v->c->genesis->development))
        expect_delay(v, what, is, v->delays.upgrade);
}

static void check_new_delays(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    const struct node_l1_delays *d = &v->delays;
    struct abi_delays own;
    uint32_t short_freeze, long_freeze, cooldown;
    verify_view(v, &is->chain, abi_chain_delays(&own));
    verify_view(v, &is->council, abi_council_short_freeze(&short_freeze));
    verify_view(v, &is->council, abi_council_long_freeze(&long_freeze));
    verify_view(v, &is->council, abi_council_cooldown(&cooldown));
    expect_delay(v, "the delay until a request is overdue", own.overdue, d->overdue);
    expect_delay(v, "the settlement delay of an escape", own.escape_finality, d->escape_finality);
    expect_delay(v, "the delay until the chain counts as halted", own.halt, d->halt);
    /* A registry keeps the time that it was created with, whoever its gatekeeper is by now. */
    const uint64_t refill = verify_number(v, &is->registry, abi_registry_refill_time);
    if (refill != d->open_refill)
        expect_delay(v, "the allowance's refill time", refill, d->refill);
    expect_getter(v, "the absence delay", &is->registry, abi_registry_absence_delay, d->absence);
    expect_getter(v, "the older set's age", &is->registry, abi_registry_older_set_age,
                  d->older_set);
    expect_delay(v, "the short freeze", short_freeze, d->short_freeze);
    expect_delay(v, "the long freeze", long_freeze, d->long_freeze);
    expect_delay(v, "the council's cooldown", cooldown, d->cooldown);
    if (!td_addr_is_zero(&is->previous_registry))
        expect_getter(v, "the previous registry's unbonding delay", &is->previous_registry,
                      abi_registry_unbond_delay, d->unbond);
}

static void check_delays(struct verifying *v)
{
    const struct node_l1_delays *d = &v->delays;
    const struct td_hash rules = verify_slot(v, &v->is.chain, l1_abi_word_of_u64(SLOT_RULES));
    verify_begin(v, "delays");
    expect_delay(v, "the settlement delay", field(&rules, 8, 4), d->finality);
    expect_delay(v, "the forced-inclusion delay", field(&rules, 12, 4), d->forced);
    expect_delay(v, "the stall delay", field(&rules, 16, 4), d->stall);
    expect_getter(v, "the unbonding delay", &v->is.registry, abi_registry_unbond_delay, d->unbond);
    expect_upgrade_delay(v, "the timelock's floor", abi_timelock_floor_u64);
    expect_upgrade_delay(v, "the timelock's delay", abi_timelock_get_min_delay_u64);
    if (v->upgraded)
        check_new_delays(v);
    verify_factory_delays(v);
    verify_pass(v, v->c->genesis->development ? "the short ones of a development chain"
                                              : "the release's");
}

/* ---- capacity */

static void check_capacity(struct verifying *v)
{
    const struct node_genesis *g = v->c->genesis;
    const uint64_t capacity = verify_number(v, &v->is.chain, abi_chain_proving_capacity);
    const uint64_t rate = verify_number(v, &v->is.chain, abi_chain_inbox_rate);
    const uint64_t usual = node_l1_inbox_rate(g, capacity != 0 ? capacity : g->proving_capacity);
    verify_begin(v, "capacity");
    if (capacity == 0 && node_l1_is_release(v->release) && !node_l1_has_capacity(v->release))
        verify_report(v, NODE_L1_NOTICE,
                      "capacity undeclared: a minority can drop final blocks\nDeclare it with the "
                      "upgrade: tandem l1 upgrade --capacity UNITS");
    else if (capacity == 0 && (!g->development || g->proving_capacity != 0))
        verify_report(
            v, NODE_L1_NOTICE,
            "capacity undeclared: a minority can drop final blocks\nThe governor declares "
            "it: tandem gov schedule set-capacity UNITS");
    else if (capacity != 0 && capacity < node_capacity_min(g))
        verify_report(v, NODE_L1_NOTICE,
                      "the capacity is %" PRIu64
                      ", and this chain's empty blocks call for %" PRIu64,
                      capacity, node_capacity_min(g));
    if (rate != usual)
        verify_report(v, NODE_L1_NOTICE,
                      "the inbox takes %" PRIu64
                      " gas a second without surcharge, not the default of "
                      "%" PRIu64 ": one independent prover has to sustain that",
                      rate, usual);
    if (capacity == 0)
        verify_pass(v, "a development chain need not declare one");
    else
        verify_pass(v, "%" PRIu64 " native units a second, and an inbox rate of %" PRIu64 " gas",
                    capacity, rate);
}

/* ---- backing */

static void check_backing(struct verifying *v)
{
    const struct node_genesis *g = v->c->genesis;
    const struct td_addr *bridge = &v->is.bridge;
    char a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei declared, missing, credited, sum, held = {{0}};
    verify_begin(v, "backing");
    verify_view(v, bridge, abi_bridge_genesis_ether(g->chain_id, &declared));
    verify_view(v, bridge, abi_bridge_unbacked(g->chain_id, &missing));
    verify_view(v, bridge, abi_bridge_balance(g->chain_id, (struct td_addr){{0}}, &credited));
    if (v->err == TD_OK)
        v->err = l1_rpc_balance(v->at.rpc, bridge, &v->at.head, &held);
    const bool fits = node_l1_genesis_ether(&sum, g);
    node_amount_print(a, &declared);
    node_amount_print(b, &sum);
    if (!fits || td_wei_cmp(&declared, &sum) != 0)
        verify_report(v, NODE_L1_FAILED, "%s of genesis balances are declared, and the file has %s",
                      a, fits ? b : "more than 2^256 wei");
    node_amount_print(b, &missing);
    if (!td_wei_is_zero(&missing))
        verify_report(v, NODE_L1_FAILED,
                      "%s of the genesis balances of %s are not paid in, so no ether can leave, "
                      "deposits included\nPay it: tandem l1 upgrade --back",
                      b, a);
    node_amount_print(a, &credited);
    node_amount_print(b, &held);
    if (td_wei_cmp(&held, &credited) < 0)
        verify_report(v, NODE_L1_FAILED, "the bridge owes this chain %s, and holds only %s", a, b);
    verify_pass(v, "the genesis balances are paid in, and the bridge holds %s for this chain", a);
}

/* ---- all of it */

static void run(struct verifying *v)
{
    v->err = l1_rpc_head(v->at.rpc, L1_LATEST, &v->at.head);
    if (verify_number(v, &v->is.chain, abi_chain_epochs) == 0 && v->err == TD_OK)
        v->err = TD_E_NOTFOUND;
    verify_begin(v, "code");
    read_addresses(v);
    verify_check_code(v);
    check_genesis(v);
    verify_find_history(v);
    verify_check_verifiers(v);
    check_owners(v);
    verify_check_roles(v);
    check_delays(v);
    if (v->upgraded) {
        check_capacity(v);
        verify_check_exit(v);
        check_backing(v);
    }
    verify_check_data(v);
    verify_check_tee(v);
    verify_check_history(v);
    verify_check_stage(v);
}

enum td_error node_l1_verify(const struct node_l1_verify *config, struct node_l1_addresses *found)
{
    struct verifying *v = calloc(1, sizeof *v);
    if (v == NULL)
        return TD_E_NOMEM;
    v->c = config;
    v->at.rpc = config->rpc;
    v->is.chain = config->genesis->contract;
    node_l1_delays(&v->delays, config->genesis->development);
    run(v);
    *found = v->is;
    const enum td_error err = v->err;
    free(v);
    return err;
}
