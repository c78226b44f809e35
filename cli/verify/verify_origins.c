/* How the contracts with storage were created.  Either a transaction of the deployment's blocks has
 * a release's creation code, or the address of an upgrade's contract vouches for it. */
#include <stdlib.h>

#include "cli/verify/verify_internal.h"
#include "l1/deploy/origin.h"
#include "settlement/client/inspect.h"

/* A deployment creates its contracts within a dozen blocks, unless it is interrupted. */
#define CREATION_BLOCKS_MAX 512u
#define CONTRACTS_MAX (10u + 3u * NODE_L1_LINEAGE_MAX + VERIFY_REWARDS_MAX + VERIFY_ENTRIES_MAX)

static const char PROXY[] = "TransparentUpgradeableProxy";

struct origins {
    struct verifying *v;
    uint32_t count, open;
    struct {
        struct td_addr address;
        const char *source, *name;
        bool seen;
    } contracts[CONTRACTS_MAX]; /* that a transaction must have created */
    struct node_l1_plan verifier;
};

static void note(struct verifying *v, enum td_error err, const char *name)
{
    if (err == TD_E_MALFORMED)
        verify_report(v, NODE_L1_FAILED, "nothing to compare the creation of %s with", name);
    v->err = err;
}

static void want(struct origins *o, const struct td_addr *address, const char *source,
                 const char *name)
{
    for (uint32_t i = 0; i < o->count; i++)
        if (td_addr_eq(&o->contracts[i].address, address))
            return;
    if (td_addr_is_zero(address))
        return;
    o->contracts[o->count].address = *address;
    o->contracts[o->count].source = source;
    o->contracts[o->count++].name = name;
    o->open++;
}

/* The same, unless an upgrade has created it. */
static void want_unless_upgraded(struct origins *o, struct node_l1_origin origin, const char *name)
{
    struct verifying *v = o->v;
    bool vouched = false;
    if (v->err == TD_OK && !td_addr_is_zero(&origin.address))
        note(v, node_l1_is_from_upgrade(&v->at, v->c->contracts, &origin, &vouched), name);
    if (!vouched)
        want(o, &origin.address, name, name);
}

static void want_plain(struct origins *o, enum node_l1_stateful kind, const struct td_addr *address,
                       const char *name)
{
    want_unless_upgraded(o, (struct node_l1_origin){.kind = kind, .address = *address}, name);
}

static void want_proxy(struct origins *o, enum node_l1_stateful kind, enum node_l1_proxied code,
                       const struct td_addr *proxy)
{
    const struct td_addr first = verify_implementations(o->v, proxy, code, true);
    want_unless_upgraded(o, (struct node_l1_origin){kind, *proxy, first}, PROXY);
}

/* The first one is the beacon of all their chains. */
static void want_factories(struct origins *o)
{
    struct verifying *v = o->v;
    for (uint32_t i = 0; i < v->factories.count; i++) {
        const struct td_addr *factory = &v->factories.items[i];
        const struct td_addr first = verify_implementations(
            v, factory, NODE_L1_CHAIN, v->by_factory && i + 1u == v->factories.count);
        want_unless_upgraded(o, (struct node_l1_origin){NODE_L1_STATEFUL_FACTORY, *factory, first},
                             "ChainFactory");
        /* Its clones share the Penalties that this registry has created, which has storage. */
        const struct td_addr registry = verify_address(v, factory, abi_factory_registry_code);
        const struct td_addr penalties = verify_address(v, &registry, abi_registry_penalties);
        if (!td_addr_is_zero(&penalties))
            want_plain(o, NODE_L1_STATEFUL_REGISTRY, &registry, "Registry");
    }
}

/* A council without a proxy creates its scheduler, or without one its TEE factor. */
static void want_councils(struct origins *o)
{
    const struct node_l1_addresses *is = &o->v->is;
    const struct node_l1_lineage *councils = &o->v->councils;
    const bool proxied = !td_addr_is_zero(&is->council_code);
    if (proxied) {
        want_proxy(o, NODE_L1_STATEFUL_COUNCIL, NODE_L1_COUNCIL, &is->council);
        want_plain(o, NODE_L1_STATEFUL_SCHEDULER, &is->scheduler, "Scheduler");
    }
    for (uint32_t i = proxied ? 1u : 0u; i < councils->count; i++)
        want_plain(o, NODE_L1_STATEFUL_COUNCIL, &councils->items[i], "Council");
    if (!td_addr_is_zero(&is->scheduler))
        want_plain(o, NODE_L1_STATEFUL_TEE_FACTOR, &is->tee_factor, "TeeFactor");
}

/* By the plan, so that the addresses of its checks and pages vouch for those too. */
static void want_verifiers(struct origins *o)
{
    struct verifying *v = o->v;
    const struct node_l1_plan_input in = {
        .genesis = v->c->genesis, .contracts = v->c->contracts, .key = v->c->keys->encoded};
    char text[NODE_L1_PLAN_TEXT_BYTES];
    if (v->err == TD_OK && node_l1_plan_verifier(&o->verifier, &in, text) != TD_OK) {
        verify_report(v, NODE_L1_FAILED, "nothing to compare with: %s", text);
        v->err = TD_E_MALFORMED;
    }
    for (uint32_t i = 0; i < v->entry_count; i++)
        if (!td_addr_eq(&v->hash_verifiers[i], &o->verifier.at.verifier))
            want(o, &v->hash_verifiers[i], "ProofVerifier", "FinalVerifier");
    node_l1_plan_free(&o->verifier);
}

static void want_all(struct origins *o)
{
    struct verifying *v = o->v;
    const struct node_l1_addresses *is = &v->is;
    want(o, &is->timelock, "Timelock", "Timelock");
    want(o, &is->verifier_hub, "VerifierHub", "VerifierHub");
    want(o, &is->message_hub, "MessageHub", "MessageHub");
    if (!v->by_factory) {
        (void)verify_implementations(v, &is->chain, NODE_L1_CHAIN, true);
        want(o, &is->chain, PROXY, PROXY);
        want_plain(o, NODE_L1_STATEFUL_REGISTRY, &v->first_registry, "Registry");
    }
    want(o, &is->previous_registry, "Registry", "Registry");
    want_factories(o);
    want_councils(o);
    want_proxy(o, NODE_L1_STATEFUL_BRIDGE, NODE_L1_BRIDGE, &is->bridge);
    for (uint32_t i = 0; i < v->rewards_count; i++)
        want_plain(o, NODE_L1_STATEFUL_REWARDS, &v->rewards[i], "Rewards");
    want_verifiers(o);
}

static void on_creation(void *ctx, const struct l1_creation *c)
{
    struct origins *o = ctx;
    struct verifying *v = o->v;
    struct td_addr created;
    node_l1_created(&created, &c->from, c->nonce);
    for (uint32_t i = 0; i < o->count && v->err == TD_OK; i++) {
        const char *name = o->contracts[i].name;
        bool genuine;
        if (o->contracts[i].seen || !td_addr_eq(&o->contracts[i].address, &created))
            continue;
        o->contracts[i].seen = true;
        o->open--;
        note(v,
             node_l1_is_creation_code(v->c->contracts, o->contracts[i].source, name, c->code,
                                      &genuine),
             name);
        if (!genuine)
            verify_report(
                v, NODE_L1_FAILED,
                "%s at %s was created by another constructor, which may have left anything "
                "in its storage",
                name, verify_name(v, &created));
    }
}

static void check_creations(struct origins *o)
{
    struct verifying *v = o->v;
    /* From both ends, since an interrupted deployment has a gap between them. */
    const uint64_t blocks = v->verifier_block - v->first_block + 1u;
    for (uint64_t i = 0; i < blocks && o->open > 0; i++) {
        const uint64_t block = i % 2u == 0 ? v->first_block + i / 2u : v->verifier_block - i / 2u;
        if (!verify_has_past(v, i == CREATION_BLOCKS_MAX
                                    ? TD_E_NOSPACE
                                    : l1_rpc_creations(v->at.rpc, block, on_creation, o)))
            return;
        /* Then the timelock's first event was imitated, to hide those before it. */
        if (!o->contracts[0].seen)
            break;
    }
    for (uint32_t i = 0; i < o->count; i++)
        if (!o->contracts[i].seen)
            verify_report(v, NODE_L1_FAILED,
                          "%s at %s was not created by `tandem l1 deploy` or `upgrade`, so its "
                          "constructor may have left anything in its storage",
                          o->contracts[i].name, verify_name(v, &o->contracts[i].address));
}

void verify_check_origins(struct verifying *v)
{
    struct origins *o = calloc(1, sizeof *o);
    if (o == NULL) {
        v->err = TD_E_NOMEM;
        return;
    }
    o->v = v;
    want_all(o);
    if (v->has_history)
        check_creations(o);
    free(o);
}
