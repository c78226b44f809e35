#include "l1/deploy/origin.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "l1/deploy/plan.h"

/* The most that a constructor here takes: a proxy with the council's initializer. */
#define ARGUMENTS_BYTES (16u * L1_ABI_WORD)

/* The first error stays in `err`, and nothing matches from then on. */
struct tracing {
    const struct node_l1_at *at;
    const char *contracts;
    enum td_error err;
    struct td_addr contract; /* that is asked for its constants */
    struct td_addr first_code;
    struct node_l1_artifact artifact;
};

/* A getter that reverts answers zero, as for a constant that an earlier release lacks. */
static void ask(struct tracing *t, struct l1_view view)
{
    memset(view.out, 0, view.result->size);
    const enum td_error err = t->err == TD_OK ? node_l1_view(t->at, &t->contract, view) : t->err;
    t->err = err == TD_E_NOTFOUND ? TD_OK : err;
}

static struct td_addr address(struct tracing *t, struct l1_view (*getter)(struct td_addr *out))
{
    struct td_addr out;
    ask(t, getter(&out));
    return out;
}

/* ---- arguments of constructors */

static void put_council(struct tracing *t, struct td_writer *w, enum node_l1_release release)
{
    struct abi_council_config config = {.cooldown = 0};
    if (t->err == TD_OK)
        t->err = node_l1_read_council_config(t->at, &t->contract, &config);
    if (node_l1_has_council_proxy(release) != td_addr_is_zero(&t->first_code))
        node_l1_put_council_arguments(w, release, &config);
}

static void put_scheduler(struct tracing *t, struct td_writer *w, enum node_l1_release release)
{
    if (node_l1_has_council_proxy(release))
        abi_scheduler_constructor_v2(w, address(t, abi_scheduler_timelock),
                                     address(t, abi_scheduler_council), (struct td_addr){{0}},
                                     address(t, abi_scheduler_previous));
}

static void put_tee_factor(struct tracing *t, struct td_writer *w, enum node_l1_release release)
{
    if (node_l1_records_faults(release)) /* else the council creates it */
        abi_tee_constructor_v2(w, address(t, abi_tee_governor), address(t, abi_tee_council));
}

static void put_bridge(struct tracing *t, struct td_writer *w, enum node_l1_release release)
{
    if (node_l1_has_bridge(release))
        abi_bridge_constructor(w, address(t, abi_bridge_message_hub),
                               address(t, abi_bridge_council), address(t, abi_bridge_governor),
                               address(t, abi_bridge_l2_code));
}

static void put_rewards(struct tracing *t, struct td_writer *w, enum node_l1_release release)
{
    if (node_l1_has_bridge(release))
        abi_rewards_constructor(w, address(t, abi_rewards_message_hub),
                                address(t, abi_rewards_bridge), address(t, abi_rewards_council));
}

/* It begins open, whoever its gatekeeper is by now. */
static void put_registry(struct tracing *t, struct td_writer *w, enum node_l1_release release)
{
    if (!node_l1_has_bridge(release) ||
        (node_l1_has_evidence_verifier(release) && !node_l1_has_pools(release)))
        return; /* an upgrade creates one of these only to be cloned, and no storage of it counts */
    struct abi_registry_config c = {.chain = address(t, abi_registry_chain),
                                    .governor = address(t, abi_registry_governor),
                                    .previous = address(t, abi_registry_previous)};
    ask(t, abi_registry_stake_unit(&c.stake_unit));
    ask(t, abi_registry_validators_max(&c.validators_max));
    ask(t, abi_registry_unbond_delay(&c.unbond_delay));
    ask(t, abi_registry_refill_time(&c.refill_time));
    ask(t, abi_registry_older_set_age(&c.older_set_age));
    ask(t, abi_registry_absence_delay(&c.absence_delay));
    abi_registry_constructor(w, c);
}

static void put_factory(struct tracing *t, struct td_writer *w, enum node_l1_release release)
{
    struct abi_factory_delays_result d;
    ask(t, abi_factory_delays(&d));
    struct abi_factory_constructor_v3_args a = {
        .chain_code = t->first_code,
        .registry_code = address(t, abi_factory_registry_code),
        .governor = address(t, abi_factory_governor),
        .message_hub = address(t, abi_factory_message_hub),
        .bridge = address(t, abi_factory_bridge),
        .rewards = address(t, abi_factory_rewards),
        .delays = {d.finality, d.forced, d.stall, d.unbond, d.refill, d.older_set_age, d.absence},
        .previous = address(t, abi_factory_previous)};
    ask(t, abi_factory_open_refill(&a.open_refill));
    node_l1_put_factory_arguments(w, release, &a);
}

static void put_empty_council(struct td_writer *w)
{
    abi_council_initialize(w, (struct abi_council_setup_v2){.strict = false});
}

static const struct kind {
    const char *name;
    /* It writes nothing if that release's upgrade creates no such contract. */
    void (*put_arguments)(struct tracing *t, struct td_writer *w, enum node_l1_release release);
    void (*put_initializer)(struct td_writer *w); /* of its proxy; NULL: it has none */
} KINDS[] = {[NODE_L1_STATEFUL_COUNCIL] = {"Council", put_council, put_empty_council},
             [NODE_L1_STATEFUL_SCHEDULER] = {"Scheduler", put_scheduler, NULL},
             [NODE_L1_STATEFUL_TEE_FACTOR] = {"TeeFactor", put_tee_factor, NULL},
             [NODE_L1_STATEFUL_BRIDGE] = {"Bridge", put_bridge, abi_bridge_initialize},
             [NODE_L1_STATEFUL_REWARDS] = {"Rewards", put_rewards, NULL},
             [NODE_L1_STATEFUL_REGISTRY] = {"Registry", put_registry, NULL},
             [NODE_L1_STATEFUL_FACTORY] = {"ChainFactory", put_factory, NULL}};

/* ---- addresses */

static bool load(struct tracing *t, enum node_l1_release release, const char *source,
                 const char *name)
{
    char text[NODE_L1_ARTIFACT_TEXT_BYTES];
    if (t->err != TD_OK)
        return false;
    const enum td_error err = node_l1_release_load(&t->artifact, t->contracts, release, source,
                                                   name, NODE_L1_CREATION_CODE, text);
    t->err = err == TD_E_NOTFOUND ? TD_OK : err;
    return err == TD_OK;
}

static bool creates(struct tracing *t, enum node_l1_release release, const char *name,
                    const struct td_writer *arguments, const struct td_addr *contract)
{
    TD_ASSERT(arguments->err == TD_OK);
    return arguments->len > 0 && load(t, release, name, name) &&
           node_l1_deployer_creates(&t->artifact, td_bytes_of(arguments->ptr, arguments->len),
                                    contract);
}

static bool creates_proxy(struct tracing *t, enum node_l1_release release, const struct kind *kind,
                          const struct td_addr *proxy)
{
    uint8_t room[2][ARGUMENTS_BYTES];
    struct td_writer call, w;
    td_writer_init(&call, room[0], sizeof room[0]);
    td_writer_init(&w, room[1], sizeof room[1]);
    kind->put_initializer(&call);
    /* The council has the same getter. */
    abi_proxy_constructor(&w, t->contract, address(t, abi_bridge_governor),
                          td_bytes_of(call.ptr, call.len));
    return creates(t, release, "TransparentUpgradeableProxy", &w, proxy);
}

/* Anybody can create a proxy at its address.  So its first code needs such an address too: with
 * another, it could have been other code for the length of that transaction. */
enum td_error node_l1_is_from_upgrade(const struct node_l1_at *at, const char *contracts,
                                      const struct node_l1_origin *origin, bool *out)
{
    const struct kind *kind = &KINDS[origin->kind];
    const bool proxied = kind->put_initializer != NULL && !td_addr_is_zero(&origin->first_code);
    struct tracing *t = malloc(sizeof *t);
    *out = false;
    if (t == NULL)
        return TD_E_NOMEM;
    *t = (struct tracing){.at = at,
                          .contracts = contracts,
                          .contract = proxied ? origin->first_code : origin->address,
                          .first_code = origin->first_code};
    for (enum node_l1_release r = NODE_L1_THIS_RELEASE; node_l1_is_release(r) && !*out; r--) {
        uint8_t room[2u * ARGUMENTS_BYTES];
        struct td_writer w;
        td_writer_init(&w, room, sizeof room);
        kind->put_arguments(t, &w, r);
        *out = creates(t, r, kind->name, &w, &t->contract) &&
               (!proxied || creates_proxy(t, r, kind, &origin->address));
    }
    const enum td_error err = t->err;
    free(t);
    return err;
}

enum td_error node_l1_is_creation_code(const char *contracts, const char *source, const char *name,
                                       struct td_bytes code, bool *out)
{
    struct tracing *t = calloc(1, sizeof *t);
    *out = false;
    if (t == NULL)
        return TD_E_NOMEM;
    t->contracts = contracts;
    for (enum node_l1_release r = NODE_L1_THIS_RELEASE; node_l1_is_release(r) && !*out; r--)
        *out = load(t, r, source, name) && code.len >= t->artifact.len &&
               memcmp(code.ptr, t->artifact.code, t->artifact.len) == 0;
    const enum td_error err = t->err;
    free(t);
    return err;
}
