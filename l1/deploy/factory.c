#include "l1/deploy/factory.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "executor/statement.h"
#include "l1/calls/events.h"
#include "l1/deploy/release.h"
#include "settlement/client/inspect.h"

#define REGISTRY_NONCE 1u /* of the chain's proxy */
#define RESERVED_BYTES 18u
/* Of Chain: tests/settlement/l1/layout.txt. */
#define SLOT_GENESIS_STATE 9u
#define SLOT_CHAIN_DIGEST 11u

/* Keccak-256 of ChainProxy's creation code; tests/settlement/bridge/Factory.t.sol has it too. */
static const char PROXY_HASH[] =
    "0xa1fc83c06388af4156f39c859d40fc2e073380b374b121d1cb9991b663014fe6";

struct td_addr node_l1_chain_address(const struct node_genesis *g)
{
    const struct td_hash words[] = {l1_abi_word_of_addr(&g->deployer),
                                    l1_abi_word_of_u64(g->chain_id)};
    struct td_hash salt, code;
    struct td_addr out;
    if (td_addr_is_zero(&g->factory)) {
        node_l1_created(&out, &g->deployer, NODE_L1_CHAIN_NONCE);
        return out;
    }
    td_keccak256(&salt, words, sizeof words);
    TD_ASSERT(td_hex_decode_fixed(code.b, sizeof code.b, TD_HEX_PREFIXED, PROXY_HASH,
                                  sizeof PROXY_HASH - 1u) == TD_OK);
    node_l1_created2(&out, &g->factory, &salt, &code);
    return out;
}

struct td_addr node_l1_registry_address(const struct node_genesis *g)
{
    struct td_addr out;
    const struct td_addr chain = node_l1_chain_address(g);
    if (td_addr_is_zero(&g->factory))
        node_l1_created(&out, &g->deployer, NODE_L1_REGISTRY_NONCE);
    else
        node_l1_created(&out, &chain, REGISTRY_NONCE);
    return out;
}

static void refuse(struct node_genesis_report *report, bool wrong, const char *text)
{
    if (wrong)
        node_genesis_note(report, NODE_FINDING_UNDEPLOYABLE, "%s", text);
}

void node_l1_factory_review(const struct node_genesis *g, struct node_genesis_report *r)
{
    static const uint8_t RESERVED[RESERVED_BYTES];
    const struct exec_chain *p = &g->params;
    refuse(r, g->account_count > 0,
           "alloc: a factory's chain begins without accounts; fund them by deposits");
    refuse(r, g->version != NODE_L1_PROVEN_VERSION, "version: a factory's chain has version 2");
    refuse(r, g->chain_id == g->l1_chain_id, "chainId: the factory refuses L1's own id");
    refuse(r, p->gas_limit < NODE_L1_FACTORY_GAS_LIMIT_MIN,
           "gasLimit: the factory demands at least 10,000,000, for the bridge's requests");
    refuse(r, exec_u256_u64_or_max(&g->base_fee) > NODE_L1_FACTORY_BASE_FEE_MAX,
           "baseFee: the factory allows at most 100 gwei, since it also prices forced withdrawals");
    refuse(r, p->prices.native_per_gas > NODE_L1_FACTORY_NATIVE_PER_GAS_MAX,
           "nativePerGas: the factory allows at most 200");
    refuse(r, memcmp(p->fee_vault.b, RESERVED, sizeof RESERVED) == 0,
           "feeVault: the factory refuses addresses below 0x10000");
}

uint64_t node_l1_factory_inbox_rate(const struct node_genesis *g, uint64_t wanted)
{
    const uint64_t provable = NODE_L1_FACTORY_INBOX_NATIVE_MAX / g->params.prices.native_per_gas;
    const uint64_t most = provable < NODE_L1_INBOX_RATE_MAX ? provable : NODE_L1_INBOX_RATE_MAX;
    return wanted < NODE_L1_FACTORY_INBOX_RATE_MIN ? NODE_L1_FACTORY_INBOX_RATE_MIN
           : wanted < most                         ? wanted
                                                   : most;
}

/* ---- L1 */

enum td_error node_l1_factory_created(const struct node_l1_at *at, const struct td_addr *chain,
                                      bool *out)
{
    struct td_addr beacon;
    const enum td_error err = node_l1_read_proxy_slot(at, chain, "beacon", &beacon);
    *out = !td_addr_is_zero(&beacon);
    return err;
}

enum td_error node_l1_read_hub_owner(const struct node_l1_at *at, const struct td_addr *chain,
                                     struct td_addr *out)
{
    struct td_addr hub;
    const enum td_error err = node_l1_view(at, chain, abi_chain_message_hub(&hub));
    return err == TD_OK ? node_l1_view(at, &hub, abi_message_hub_owner(out)) : err;
}

enum td_error node_l1_is_successor(const struct node_l1_at *at, const struct td_addr *chain,
                                   const struct td_addr *registry, bool *out)
{
    struct node_l1_lineage factories = {.count = 0};
    struct td_addr owner;
    enum td_error err = node_l1_read_hub_owner(at, chain, &owner);
    *out = false;
    if (err == TD_OK)
        err = node_l1_read_lineage(at, &owner, &factories);
    for (uint32_t i = 0; i < factories.count && err == TD_OK && !*out; i++)
        err = node_l1_view(at, &factories.items[i], abi_factory_is_successor(*registry, out));
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static enum td_error slot_is(const struct node_l1_at *at, const struct td_addr *chain,
                             uint8_t number, const struct td_hash *wanted, bool *out)
{
    struct td_hash slot = l1_abi_word_of_u64(number), value = {{0}};
    const enum td_error err = l1_rpc_storage(at->rpc, chain, &slot, &at->head, &value);
    *out = td_hash_eq(&value, wanted);
    return err;
}

/* The signing domain binds the file, but the creator could have started with other values. */
enum td_error node_l1_factory_has_file(const struct node_l1_at *at, const struct td_addr *chain,
                                       bool *out)
{
    struct node_genesis *g = malloc(sizeof *g);
    struct td_hash digest;
    enum td_error err = g == NULL ? TD_E_NOMEM : node_l1_genesis_fetch(g, at, chain);
    *out = false;
    if (err == TD_OK) {
        exec_chain_digest(&digest, &g->params);
        err = slot_is(at, chain, SLOT_GENESIS_STATE, &g->state_commitment, out);
        if (err == TD_OK && *out)
            err = slot_is(at, chain, SLOT_CHAIN_DIGEST, &digest, out);
        node_genesis_free(g);
    }
    free(g);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* What the factory says of itself and of this chain. */
struct answers {
    struct td_addr hub_owner, enrolled;
    struct abi_factory_delays_result delays;
};

static enum td_error ask_addresses(const struct node_l1_at *at, const struct node_genesis *g,
                                   struct node_l1_addresses *out)
{
    struct abi_factory_addresses_of_result own;
    enum td_error err =
        node_l1_view(at, &g->factory, abi_factory_addresses_of(g->deployer, g->chain_id, &own));
    if (err != TD_OK)
        return err;
    *out = (struct node_l1_addresses){
        .factory = g->factory, .chain = own.chain, .registry = own.registry};
    const struct {
        const struct td_addr *contract;
        struct l1_view view;
    } questions[] = {{&g->factory, abi_factory_governor(&out->timelock)},
                     {&g->factory, abi_factory_message_hub(&out->message_hub)},
                     {&g->factory, abi_factory_bridge(&out->bridge)},
                     {&out->bridge, abi_bridge_council(&out->council)},
                     {&out->council, abi_council_genesis_files(&out->genesis_files)}};
    for (size_t i = 0; i < sizeof questions / sizeof questions[0] && err == TD_OK; i++)
        err = node_l1_view(at, questions[i].contract, questions[i].view);
    return err;
}

static enum td_error ask_state(const struct node_l1_at *at, const struct node_genesis *g,
                               const struct node_l1_addresses *is, struct answers *out)
{
    enum td_error err = node_l1_view(at, &g->factory, abi_factory_delays(&out->delays));
    if (err == TD_OK)
        err =
            node_l1_view(at, &is->message_hub, abi_message_hub_chains(g->chain_id, &out->enrolled));
    return err == TD_OK ? node_l1_view(at, &is->message_hub, abi_message_hub_owner(&out->hub_owner))
                        : err;
}

#define ID_TAKEN                                                                                   \
    "AlreadyEnrolled: another chain of this deployment has this chain id\nMake the genesis file "  \
    "with another one"

/* What only another genesis file mends. */
static const char *genesis_mismatch(const struct node_genesis *g,
                                    const struct node_l1_addresses *is, const struct answers *a)
{
    const bool created = td_addr_eq(&a->enrolled, &is->chain);
    struct node_l1_delays delays;
    node_l1_delays(&delays, g->development);
    if (!td_addr_eq(&is->chain, &g->contract))
        return "this factory puts the chain at another address than l1.contract\nMake the genesis "
               "file with the release that deployed the factory";
    if (!created && !td_addr_is_zero(&a->enrolled))
        return ID_TAKEN;
    if (a->delays.finality != delays.finality)
        return "the factory's delays are not those of this genesis\nIts \"development\" must be "
               "that of the deployment's first chain";
    return NULL;
}

static const char *obstacle(const struct node_l1_plan_input *in, uint64_t now_s)
{
    const struct node_genesis *g = in->genesis;
    /* L1's newest block may be a slot old, and is older than the one that starts the chain. */
    if (g->timestamp_ms / 1000u > now_s + 60u)
        return "GenesisInTheFuture: timestampMs is ahead of L1's time\nWait until then";
    if (in->choices.inbox_rate != node_l1_factory_inbox_rate(g, in->choices.inbox_rate))
        return "InboxRateOutOfBounds: requests a second must be 5,000 to 32,000 gas, and at most "
               "2^20 native units\nLeave --inbox-rate out";
    return NULL;
}

static enum td_error explain(char text[NODE_L1_PLAN_TEXT_BYTES], enum td_error err, const char *why)
{
    snprintf(text, NODE_L1_PLAN_TEXT_BYTES, "%s", why);
    return err;
}

/* The creator's requests, compared with the deposits that it asks for now. */
struct deposit_search {
    struct node_l1_search search; /* first */
    const struct node_l1_plan_input *in;
    uint64_t unseen; /* of everybody's requests */
    uint32_t own;
    bool found[NODE_L1_DEPOSITS_MAX];
};

static enum td_error on_request(struct node_l1_search *search, const struct l1_log *log)
{
    struct deposit_search *s = (struct deposit_search *)search;
    const struct node_l1_deposits *d = &s->in->deposits;
    struct abi_chain_requested_event e;
    if (!abi_chain_requested_event(&e, log))
        return TD_OK;
    search->done = --s->unseen == 0;
    if (!td_addr_eq(&e.sender, &s->in->account))
        return TD_OK;
    s->own++;
    for (uint32_t i = 0; i < d->count; i++)
        if (!s->found[i] && td_addr_eq(&e.to, &d->accounts[i]) &&
            td_wei_cmp(&e.value, &d->amount) == 0) {
            s->found[i] = true;
            break;
        }
    return TD_OK;
}

/* The earlier run may have had another home, so only L1 knows what it has paid.  A local network
 * asks at every start, and its L1 need not have old events: there the requests' count suffices. */
static enum td_error ask_deposits(const struct node_l1_at *at, struct node_l1_plan_input *in,
                                  char text[NODE_L1_PLAN_TEXT_BYTES])
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_REQUESTED_EVENT, NULL};
    const struct td_addr *chain = &in->genesis->contract;
    struct node_l1_deposits *d = &in->deposits;
    struct abi_chain_origin_result origin;
    char account[TD_ADDR_TEXT_BYTES];
    if (node_l1_view(at, chain, abi_chain_origin(&origin)) != TD_OK)
        return TD_E_IO;
    d->made = in->genesis->development && origin.deposit_count >= d->count ? d->count : 0;
    if (d->made == d->count || origin.deposit_count == 0)
        return TD_OK;
    struct deposit_search s = {.search = {.on_event = on_request, .events = EVENTS},
                               .in = in,
                               .unseen = origin.deposit_count};
    if (node_l1_search_back(at, chain, &s.search) != TD_OK)
        return TD_E_IO;
    while (d->made < d->count && s.found[d->made])
        d->made++;
    if (d->made == d->count || (s.search.done && s.own == d->made))
        return TD_OK;
    td_addr_print(account, &d->accounts[d->made]);
    snprintf(text, NODE_L1_PLAN_TEXT_BYTES, "the deposit for %s was not found, and %s", account,
             s.search.done ? "the creator has made others\nIf it is wanted: tandem bridge deposit"
                           : "the endpoint lacks some of the chain's events");
    return TD_E_RANGE;
}

static enum td_error find_present(const struct node_l1_at *at, struct td_addr *factory)
{
    struct node_l1_lineage factories = {.count = 0};
    struct td_addr hub, owner;
    enum td_error err = node_l1_view(at, factory, abi_factory_message_hub(&hub));
    if (err == TD_OK)
        err = node_l1_view(at, &hub, abi_message_hub_owner(&owner));
    if (err == TD_OK)
        err = node_l1_read_lineage(at, &owner, &factories);
    if (err == TD_OK && node_l1_lineage_has(&factories, factory))
        *factory = owner;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_l1_factory_follow(struct l1_rpc *rpc, struct td_addr *factory)
{
    struct node_l1_at at = {.rpc = rpc};
    const enum td_error err = l1_rpc_head(rpc, L1_LATEST, &at.head);
    return err == TD_OK ? find_present(&at, factory) : err;
}

/* Sets at->head. */
static enum td_error ask_factory(struct node_l1_at *at, const struct node_genesis *g,
                                 struct node_l1_addresses *is, struct answers *a,
                                 char text[NODE_L1_PLAN_TEXT_BYTES])
{
    if (l1_rpc_head(at->rpc, L1_LATEST, &at->head) != TD_OK)
        return TD_E_IO;
    enum td_error err = ask_addresses(at, g, is);
    if (err == TD_OK)
        err = ask_state(at, g, is, a);
    if (err == TD_E_NOTFOUND)
        return explain(
            text, err,
            "l1.factory is no chain factory on this L1\n`tandem l1 verify` of a chain of "
            "the deployment prints its address");
    if (err != TD_OK)
        return TD_E_IO;
    struct td_addr present = g->factory;
    if (td_addr_is_zero(&a->enrolled) && find_present(at, &present) != TD_OK)
        return TD_E_IO;
    if (!td_addr_eq(&present, &g->factory)) {
        char successor[TD_ADDR_TEXT_BYTES];
        td_addr_print(successor, &present);
        snprintf(text, NODE_L1_PLAN_TEXT_BYTES,
                 "an upgrade has replaced this factory\nMake the genesis file with --factory %s",
                 successor);
        return TD_E_RANGE;
    }
    const char *why = genesis_mismatch(g, is, a);
    return why == NULL ? TD_OK : explain(text, TD_E_RANGE, why);
}

enum td_error node_l1_factory_ask_draft(struct l1_rpc *rpc, const struct node_genesis *g,
                                        char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct node_l1_at at = {.rpc = rpc};
    struct node_l1_addresses is;
    struct answers a;
    uint64_t epochs = 0;
    const enum td_error err = ask_factory(&at, g, &is, &a, text);
    if (err != TD_OK || td_addr_is_zero(&a.enrolled))
        return err;
    /* The deployer's own chain can take a new file until it is started. */
    if (node_l1_view(&at, &g->contract, abi_chain_epochs(&epochs)) != TD_OK)
        return TD_E_IO;
    return epochs == 0 ? TD_OK : explain(text, TD_E_RANGE, ID_TAKEN);
}

/* Creating a chain fixes its registry, so a later run must not ask for another. */
static enum td_error check_registry(const struct node_l1_at *at, const struct node_l1_addresses *is,
                                    const struct node_l1_plan_input *in,
                                    char text[NODE_L1_PLAN_TEXT_BYTES])
{
    const struct td_addr wanted = node_l1_gatekeeper(in);
    struct td_addr gatekeeper;
    struct td_wei unit;
    if (node_l1_view(at, &is->registry, abi_registry_gatekeeper(&gatekeeper)) != TD_OK ||
        node_l1_view(at, &is->registry, abi_registry_stake_unit(&unit)) != TD_OK)
        return TD_E_IO;
    if (td_addr_eq(&gatekeeper, &wanted) && td_wei_cmp(&unit, &in->stake_unit) == 0)
        return TD_OK;
    return explain(text, TD_E_RANGE,
                   "an earlier run has created the chain with another --admission or --stake-unit\n"
                   "Repeat the options of that run, or take another chain id");
}

enum td_error node_l1_factory_ask(struct node_l1_addresses *out, enum node_l1_chain_stage *stage,
                                  struct l1_rpc *rpc, struct node_l1_plan_input *in,
                                  char text[NODE_L1_PLAN_TEXT_BYTES])
{
    struct node_l1_at at = {.rpc = rpc};
    struct answers a;
    *stage = NODE_L1_ABSENT;
    enum td_error err = ask_factory(&at, in->genesis, out, &a, text);
    if (err != TD_OK)
        return err;
    const char *why = obstacle(in, at.head.time);
    if (why != NULL)
        return explain(text, TD_E_RANGE, why);
    err = node_l1_view(&at, &out->factory, abi_factory_previous(&out->previous_factory));
    in->factory_lacks_capacity = err == TD_E_NOTFOUND;
    if (err != TD_OK && !in->factory_lacks_capacity)
        return TD_E_IO;
    if (!td_addr_is_zero(&a.enrolled)) {
        uint64_t epochs = 0;
        if (node_l1_view(&at, &in->genesis->contract, abi_chain_epochs(&epochs)) != TD_OK)
            return TD_E_IO;
        *stage = epochs == 0 ? NODE_L1_CREATED : NODE_L1_STARTED;
        return epochs == 0 ? check_registry(&at, out, in, text) : ask_deposits(&at, in, text);
    }
    return td_addr_eq(&a.hub_owner, &in->genesis->factory)
               ? TD_OK
               : explain(
                     text, TD_E_NOTFOUND,
                     "the factory does not own the message hub, so it creates no chains\nAsk the "
                     "deployment's governor; the upgrade that brings it may still wait in the "
                     "timelock");
}
