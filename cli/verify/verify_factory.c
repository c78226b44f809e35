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

static bool is_factory(struct verifying *v, const struct td_addr *contract)
{
    return verify_is(v, contract, "ChainFactory2", "ChainFactory2", NULL) ||
           verify_is(v, contract, "ChainFactory", "ChainFactory", NULL);
}

void verify_read_factory(struct verifying *v)
{
    struct node_l1_addresses *is = &v->is;
    const struct td_addr owner = verify_address(v, &is->message_hub, abi_message_hub_owner);
    const struct td_addr previous = verify_address(v, &owner, abi_factory_previous);
    /* Any other owner is a finding of the owners' check. */
    if ((!v->by_factory || td_addr_eq(&previous, &v->beacon)) && is_factory(v, &owner))
        is->factory = owner;
    if (td_addr_is_zero(&is->factory))
        return;
    is->previous_factory = verify_address(v, &is->factory, abi_factory_previous);
    bool succeeds = true;
    for (uint32_t i = 0; i < SUCCESSORS_MAX && succeeds; i++) {
        verify_view(v, &is->factory, abi_factory_is_successor(v->first_registry, &succeeds));
        if (succeeds)
            v->first_registry = verify_address(v, &v->first_registry, abi_registry_previous);
    }
}

static void each_factory(struct verifying *v,
                         void (*check)(struct verifying *v, const struct td_addr *factory))
{
    if (!td_addr_is_zero(&v->is.factory))
        check(v, &v->is.factory);
    if (!td_addr_is_zero(&v->is.previous_factory))
        check(v, &v->is.previous_factory);
}

static void expect(struct verifying *v, bool good, const struct td_addr *contract, const char *text)
{
    if (!good)
        verify_say(v, NODE_L1_FAILED, "%s %s", verify_name(v, contract), text);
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
    expect(v, is_factory(v, factory), factory, "does not have this release's code of ChainFactory");
    expect(v, verify_registry_name(v, &registry) != NULL, &registry,
           "does not have this release's code of Registry3, and the factory clones it");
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
        verify_say(v, NODE_L1_NOTICE, "the factory's chains run other code than this one, at %s",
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
                 {abi_factory_bridge(&there), &is->bridge},
                 {abi_factory_rewards(&there), &is->rewards}};
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++) {
        verify_view(v, factory, links[i].view);
        if (!td_addr_eq(&there, links[i].wanted))
            verify_say(v, NODE_L1_FAILED, "the factory's %s is %s, and should be %s",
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
    expect(v, memcmp(&is, &wanted, sizeof is) == 0, factory,
           "gives its chains other delays than the release's");
}

void verify_factory_delays(struct verifying *v)
{
    each_factory(v, check_delays);
}
