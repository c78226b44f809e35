/* The checks of cli/verify/verify.h that concern the chain factory, and a chain that it created. */
#include <string.h>

#include "base/core/hex.h"
#include "cli/verify/verify_internal.h"

#define DELAYS 7u /* FactoryDelays of ChainFactory.sol */

/* ERC-1167, before and behind the address. */
static const uint8_t CLONE_HEAD[] = {0x36, 0x3d, 0x3d, 0x37, 0x3d, 0x3d, 0x3d, 0x36, 0x3d, 0x73};
static const uint8_t CLONE_TAIL[] = {0x5a, 0xf4, 0x3d, 0x82, 0x80, 0x3e, 0x90, 0x3d,
                                     0x91, 0x60, 0x2b, 0x57, 0xfd, 0x5b, 0xf3};

void verify_read_factory(struct verifying *v)
{
    struct node_l1_addresses *is = &v->is;
    const struct td_addr owner = verify_address(v, &is->message_hub, "owner()");
    /* An owner that is no factory is a finding of the owners' check. */
    if (!v->by_factory && verify_is(v, &owner, "ChainFactory", "ChainFactory", NULL))
        is->factory = owner;
    if (!td_addr_is_zero(&is->factory))
        is->registry_code = verify_address(v, &is->factory, "registryCode()");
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
    const struct td_wei id = td_wei_of_u64(v->c->genesis->chain_id);
    struct td_hash arguments[2], addresses[2];
    td_wei_encode(arguments[1].b, &id);
    verify_call(v, &arguments[0], 1, &is->factory, "creatorOf(uint64)", &arguments[1], 1);
    verify_call(v, addresses, 2, &is->factory, "addressesOf(address,uint64)", arguments, 2);
    const struct td_addr chain = verify_address_in(&addresses[0]);
    const struct td_addr registry = verify_address_in(&addresses[1]);
    expect(v, td_addr_eq(&chain, &is->chain), &is->chain,
           "is not what the factory created for this chain id");
    expect(v, td_addr_eq(&registry, &is->registry) && is_clone(v, &registry, &is->registry_code),
           &is->registry, "is not the factory's clone of Registry2");
}

void verify_factory_code(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    if (td_addr_is_zero(&is->factory))
        return;
    const struct td_addr code = verify_address(v, &is->factory, "implementation()");
    expect(v, verify_is(v, &is->factory, "ChainFactory", "ChainFactory", NULL), &is->factory,
           "does not have this release's code of ChainFactory");
    expect(v, verify_is(v, &is->registry_code, "Registry2", "Registry2", NULL), &is->registry_code,
           "does not have this release's code of Registry2, and the factory clones it");
    if (v->by_factory)
        check_created(v);
    else if (!td_addr_eq(&code, &is->chain_code))
        verify_say(v, NODE_L1_NOTICE, "the factory's chains run other code than this one, at %s",
                   verify_name(v, &code));
}

void verify_factory_owners(struct verifying *v)
{
    const struct node_l1_addresses *is = &v->is;
    const struct {
        const char *function;
        const struct td_addr *wanted;
    } links[] = {{"owner()", &is->timelock},
                 {"governor()", &is->timelock},
                 {"messageHub()", &is->message_hub},
                 {"bridge()", &is->bridge},
                 {"rewards()", &is->rewards}};
    for (size_t i = 0; !td_addr_is_zero(&is->factory) && i < sizeof links / sizeof links[0]; i++) {
        const struct td_addr there = verify_address(v, &is->factory, links[i].function);
        if (!td_addr_eq(&there, links[i].wanted))
            verify_say(v, NODE_L1_FAILED, "the factory's %s is %s, and should be %s",
                       links[i].function, verify_name(v, &there), verify_name(v, links[i].wanted));
    }
}

void verify_factory_delays(struct verifying *v)
{
    const struct node_l1_delays *d = &v->delays;
    const uint32_t wanted[DELAYS] = {d->finality, d->forced,    d->stall,  d->unbond,
                                     d->refill,   d->older_set, d->absence};
    struct td_hash words[DELAYS];
    bool same = true;
    if (td_addr_is_zero(&v->is.factory))
        return;
    verify_call(v, words, DELAYS, &v->is.factory, "delays()", NULL, 0);
    for (size_t i = 0; i < DELAYS; i++) {
        uint64_t seconds;
        same = same && l1_abi_read(&seconds, td_bytes_of(words, sizeof words), i) &&
               seconds == wanted[i];
    }
    expect(v, same, &v->is.factory, "gives its chains other delays than the release's");
}
