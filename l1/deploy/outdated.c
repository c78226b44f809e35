#include "l1/deploy/outdated.h"

#include <string.h>

#include "l1/deploy/hub.h"
#include "l1/deploy/plan.h"

struct survey {
    const struct node_l1_at *at;
    struct td_addr chain, timelock;
    struct node_l1_outdated found;
};

static enum td_error is_outdated(const struct survey *s, const struct node_l1_proxy *p, bool *out)
{
    struct td_addr implementation, admin = p->address, owner;
    struct node_l1_code code;
    *out = false;
    enum td_error err =
        p->beacon ? node_l1_view(s->at, &p->address, abi_factory_implementation(&implementation))
                  : node_l1_read_proxy_slot(s->at, &p->address, "implementation", &implementation);
    if (err == TD_OK)
        err = node_l1_read_release(s->at, NULL, p->kind, &implementation, &code);
    if (err != TD_OK || code.release != NODE_L1_RELEASE_0_2)
        return err;
    if (!p->beacon)
        node_l1_created(&admin, &p->address, NODE_L1_PROXY_ADMIN_NONCE);
    err = node_l1_view(s->at, &admin, abi_proxy_admin_owner(&owner)); /* both are Ownable */
    *out = err == TD_OK && td_addr_eq(&owner, &s->timelock);
    return *out && p->kind == NODE_L1_CHAIN
               ? node_l1_same_constants(s->at, p->kind, &implementation, &s->chain, out)
               : err;
}

static enum td_error consider(struct survey *s, struct node_l1_proxy p)
{
    struct node_l1_outdated *f = &s->found;
    uint32_t i = 0;
    bool outdated;
    while (i < f->count && memcmp(f->items[i].address.b, p.address.b, TD_ADDR_BYTES) < 0)
        i++;
    if (i < f->count && td_addr_eq(&f->items[i].address, &p.address))
        return TD_OK;
    const enum td_error err = is_outdated(s, &p, &outdated);
    if (err != TD_OK || !outdated)
        return err == TD_E_NOTFOUND ? TD_OK : err; /* a contract of another kind */
    if (f->count == NODE_L1_OUTDATED_MAX)
        return TD_E_RANGE;
    memmove(&f->items[i + 1u], &f->items[i], (f->count++ - i) * sizeof p);
    f->items[i] = p;
    return TD_OK;
}

static enum td_error consider_chain(void *survey, const struct td_addr *chain)
{
    struct survey *s = survey;
    struct td_addr beacon;
    const enum td_error err = node_l1_read_proxy_slot(s->at, chain, "beacon", &beacon);
    const bool shared = !td_addr_is_zero(&beacon);
    return err != TD_OK ? err
                        : consider(s, (struct node_l1_proxy){shared ? beacon : *chain,
                                                             NODE_L1_CHAIN, shared});
}

enum td_error node_l1_read_outdated(const struct node_l1_at *at, const struct td_addr *chain,
                                    struct node_l1_outdated *known)
{
    struct survey s = {.at = at, .chain = *chain, .found = *known};
    struct td_addr bridge, hub, factory;
    s.found.count = 0;
    enum td_error err = node_l1_view(at, chain, abi_chain_governor(&s.timelock));
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_bridge(&bridge));
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_message_hub(&hub));
    if (err == TD_OK)
        err = node_l1_view(at, &hub, abi_message_hub_owner(&factory));
    if (err == TD_OK)
        err = consider(&s, (struct node_l1_proxy){bridge, NODE_L1_BRIDGE, false});
    if (err == TD_OK)
        err = consider(&s, (struct node_l1_proxy){factory, NODE_L1_CHAIN, true});
    if (err == TD_OK)
        err = consider_chain(&s, chain);
    for (uint32_t i = 0; i < known->count && err == TD_OK; i++)
        err = consider(&s, known->items[i]);
    if (err == TD_OK && s.found.count > 0 && !known->searched)
        err = node_l1_each_chain(at, &hub, consider_chain, &s, &s.found.first_block);
    s.found.searched = s.found.count > 0; /* a reorg may undo the upgrade */
    if (err == TD_OK)
        *known = s.found;
    return err;
}
