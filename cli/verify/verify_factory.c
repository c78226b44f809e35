/* The checks of cli/verify/verify.h that concern the chain factory, and a chain that it created. */
#include <string.h>

#include "base/core/hex.h"
#include "cli/verify/verify_internal.h"

/* ERC-1167, before and behind the address. */
static const uint8_t CLONE_HEAD[] = {0x36, 0x3d, 0x3d, 0x37, 0x3d, 0x3d, 0x3d, 0x36, 0x3d, 0x73};
static const uint8_t CLONE_TAIL[] = {0x5a, 0xf4, 0x3d, 0x82, 0x80, 0x3e, 0x90, 0x3d,
                                     0x91, 0x60, 0x2b, 0x57, 0xfd, 0x5b, 0xf3};

/* Each takes the timelock's whole delay. */
#define SUCCESSORS_MAX 64u

void verify_read_factory(struct verifying *v)
{
    struct node_l1_addresses *is = &v->is;
    const struct td_addr owner = verify_address(v, &is->message_hub, abi_message_hub_owner);
    verify_lineage(v, &owner, &v->factories);
    /* Any other owner is a finding of the owners' check. */
    if ((!v->by_factory || node_l1_lineage_has(&v->factories, &v->beacon)) &&
        !td_addr_eq(&owner, &is->timelock) && verify_is(v, &owner, "ChainFactory"))
        is->factory = owner;
    else
        verify_lineage(v, &is->factory, &v->factories);
    for (uint32_t i = 0; i < v->factories.count; i++) {
        const struct td_addr rewards =
            verify_address(v, &v->factories.items[i], abi_factory_rewards);
        (void)verify_note_rewards(v, &rewards);
    }
    bool succeeds = true;
    for (uint32_t i = 0; i < SUCCESSORS_MAX && succeeds; i++) {
        succeeds = false;
        for (uint32_t k = 0; k < v->factories.count && !succeeds; k++)
            verify_view(v, &v->factories.items[k],
                        abi_factory_is_successor(v->first_registry, &succeeds));
        if (succeeds)
            v->first_registry = verify_address(v, &v->first_registry, abi_registry_previous);
    }
}

static void each_factory(struct verifying *v,
                         void (*check)(struct verifying *v, const struct td_addr *factory))
{
    for (uint32_t i = 0; i < v->factories.count; i++)
        check(v, &v->factories.items[i]);
}

static void expect(struct verifying *v, bool good, const struct td_addr *contract, const char *text)
{
    if (!good)
        verify_report(v, NODE_L1_FAILED, "%s %s", verify_name(v, contract), text);
}

static bool is_clone(struct verifying *v, const struct td_addr *clone, const struct td_addr *of)
{
    const struct td_bytes code = verify_code_at(v, clone);
    return code.len == sizeof CLONE_HEAD + TD_ADDR_BYTES + sizeof CLONE_TAIL &&
           memcmp(code.ptr, CLONE_HEAD, sizeof CLONE_HEAD) == 0 &&
           memcmp(code.ptr + sizeof CLONE_HEAD, of->b, TD_ADDR_BYTES) == 0 &&
           memcmp(code.ptr + code.len - sizeof CLONE_TAIL, CLONE_TAIL, sizeof CLONE_TAIL) == 0;
}

/* An address from CREATE2 is a hash of the creation code, so it vouches for both constructors. */
static void check_created(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    const uint64_t id = v->c->genesis->chain_id;
    struct abi_factory_addresses_of_result own;
    struct td_addr creator;
    const struct td_addr code = verify_address(v, &v->beacon, abi_factory_registry_code);
    verify_view(v, &v->beacon, abi_factory_creator_of(id, &creator));
    verify_view(v, &v->beacon, abi_factory_addresses_of(creator, id, &own));
    expect(v, td_addr_eq(&own.chain, &is->chain), &is->chain,
           "is not what the factory created for this chain id");
    expect(v, td_addr_eq(&own.registry, &v->first_registry) && is_clone(v, &own.registry, &code),
           &v->first_registry, "is not the factory's clone of a registry");
}

static void check_code(struct verifying *v, const struct td_addr *factory)
{
    const struct td_addr registry = verify_address(v, factory, abi_factory_registry_code);
    expect(v, verify_is(v, factory, "ChainFactory"), factory,
           "does not have this release's code of ChainFactory");
    expect(v, node_l1_is_release(verify_registry_release(v, &registry)), &registry,
           "does not have this release's code of Registry, and the factory clones it");
}

void verify_factory_code(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    if (td_addr_is_zero(&is->factory))
        return;
    const struct td_addr code = verify_address(v, &is->factory, abi_factory_implementation);
    each_factory(v, check_code);
    if (v->by_factory)
        check_created(v);
    else if (!td_addr_eq(&code, &is->chain_code))
        verify_report(v, NODE_L1_NOTICE, "the factory's chains run other code than this one, at %s",
                      verify_name(v, &code));
}

static void check_owners(struct verifying *v, const struct td_addr *factory)
{
    const struct node_l1_addresses *is = &v->is;
    struct td_addr there;
    const struct {
        struct l1_view view;
        const struct td_addr *wanted;
    } links[] = {{abi_factory_owner(&there), &is->timelock},
                 {abi_factory_governor(&there), &is->timelock},
                 {abi_factory_message_hub(&there), &is->message_hub},
                 {abi_factory_bridge(&there), &is->bridge}};
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++) {
        verify_view(v, factory, links[i].view);
        if (!td_addr_eq(&there, links[i].wanted))
            verify_report(v, NODE_L1_FAILED, "the factory's %s is %s, and should be %s",
                          links[i].view.function->signature, verify_name(v, &there),
                          verify_name(v, links[i].wanted));
    }
}

void verify_factory_owners(struct verifying *v)
{
    each_factory(v, check_owners);
}

static void check_delays(struct verifying *v, const struct td_addr *factory)
{
    const struct node_l1_delays *d = &v->delays;
    const struct abi_factory_delays_result wanted = {
        d->finality, d->forced, d->stall, d->unbond, d->refill, d->older_set, d->absence};
    struct abi_factory_delays_result is;
    verify_view(v, factory, abi_factory_delays(&is));
    uint32_t open_refill; /* zero: the factory has only one time */
    verify_view(v, factory, abi_factory_open_refill(&open_refill));
    expect(v,
           memcmp(&is, &wanted, sizeof is) == 0 &&
               (open_refill == 0 || open_refill == d->open_refill),
           factory, "gives its chains other delays than the release's");
}

void verify_factory_delays(struct verifying *v)
{
    each_factory(v, check_delays);
}
