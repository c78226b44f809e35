#include "l1/deploy/legacy/outdated.h"

#include <string.h>

#include "l1/deploy/hub.h"
#include "l1/deploy/plan.h"

struct survey {
    const struct node_l1_at *at;
    const char *contracts;
    char *text;
    struct td_addr chain, timelock;
    struct node_l1_outdated found;
};

enum td_error node_l1_is_current_council(const struct node_l1_at *at, const struct td_addr *council,
                                         bool *out)
{
    struct td_addr code;
    const enum td_error err = node_l1_read_proxy_slot(at, council, "implementation", &code);
    *out = !td_addr_is_zero(&code);
    return err;
}

/* A chain goes by its council, since a later release may have the same code with other constants.
 */
static enum td_error is_outdated_code(const struct survey *s, enum node_l1_proxied kind,
                                      const struct td_addr *implementation, bool *out)
{
    struct td_addr council;
    struct node_l1_code code;
    bool current = true;
    *out = false;
    enum td_error err = node_l1_view(s->at, implementation, abi_chain_council(&council));
    if (err == TD_OK)
        err = node_l1_is_current_council(s->at, &council, &current);
    if (err != TD_OK || (current && kind == NODE_L1_CHAIN))
        return err;
    err = node_l1_read_release(s->at, s->contracts, kind, implementation, &code);
    if (err == TD_E_MALFORMED)
        memcpy(s->text, code.text, sizeof code.text);
    *out = err == TD_OK && node_l1_has_bridge(code.release) &&
           !(current && node_l1_has_pools(code.release));
    if (!*out || kind != NODE_L1_CHAIN)
        return err;
    /* An earlier upgrade may have left out either chain. */
    err = node_l1_same_constants(s->at, kind, implementation, &s->chain, out);
    return err != TD_OK || *out
               ? err
               : node_l1_same_constants(s->at, kind, &s->chain, implementation, out);
}

static enum td_error is_outdated(const struct survey *s, const struct node_l1_proxy *p, bool *out)
{
    struct td_addr implementation, admin = p->address, owner;
    *out = false;
    enum td_error err =
        p->beacon ? node_l1_view(s->at, &p->address, abi_factory_implementation(&implementation))
                  : node_l1_read_proxy_slot(s->at, &p->address, "implementation", &implementation);
    if (err == TD_OK)
        err = is_outdated_code(s, p->kind, &implementation, out);
    if (err != TD_OK || !*out)
        return err;
    if (!p->beacon)
        node_l1_created(&admin, &p->address, NODE_L1_PROXY_ADMIN_NONCE);
    err = node_l1_view(s->at, &admin, abi_proxy_admin_owner(&owner)); /* both are Ownable */
    *out = err == TD_OK && td_addr_eq(&owner, &s->timelock);
    return err;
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

/* The first factory names the code for all that follow it. */
static enum td_error consider_factory(struct survey *s, const struct td_addr *factory)
{
    struct node_l1_lineage factories;
    const enum td_error err = node_l1_read_lineage(s->at, factory, &factories);
    const struct node_l1_proxy beacon = {node_l1_lineage_oldest(&factories), NODE_L1_CHAIN, true};
    return err == TD_OK ? consider(s, beacon) : err;
}

static enum td_error consider_chain(void *survey, const struct td_addr *chain)
{
    struct survey *s = survey;
    struct td_addr beacon;
    const enum td_error err = node_l1_read_proxy_slot(s->at, chain, "beacon", &beacon);
    if (err != TD_OK)
        return err;
    return td_addr_is_zero(&beacon)
               ? consider(s, (struct node_l1_proxy){*chain, NODE_L1_CHAIN, false})
               : consider_factory(s, &beacon);
}

enum td_error node_l1_read_outdated(const struct node_l1_at *at, const char *contracts,
                                    const struct td_addr *chain, struct node_l1_outdated *known,
                                    char text[NODE_L1_ARTIFACT_TEXT_BYTES])
{
    struct survey s = {
        .at = at, .contracts = contracts, .text = text, .chain = *chain, .found = *known};
    struct td_addr bridge, hub, factory;
    text[0] = '\0';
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
        err = consider_factory(&s, &factory);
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
