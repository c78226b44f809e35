#include "l1/calls/guest.h"

#include "prover/circuit/keys.h"

enum node_guest node_guest_of(const struct td_p2_digest *whitelist)
{
    return td_p2_digest_eq(whitelist, &PRV_BASE_KEYS.whitelist) ? NODE_GUEST_0_2
                                                                : NODE_GUEST_NEWEST;
}

enum td_error node_l1_choose_guest(const struct node_l1_at *at, const struct td_addr *chain,
                                   uint32_t version, const struct node_config *options,
                                   enum node_guest *out)
{
    const uint32_t last = NODE_GUESTS[NODE_GUEST_0_2].version;
    struct node_l1_program old, next = {.disabled = true};
    *out = NODE_GUEST_NEWEST;
    if (version > last)
        return TD_OK;
    enum td_error err = node_l1_read_entry(at, chain, last, &old);
    if (err != TD_OK || node_guest_of(&old.whitelist) != NODE_GUEST_0_2)
        return err;
    if (old.disabled || node_config_number(options, NODE_OPT_UPGRADE_VERSION) > last)
        err = node_l1_read_entry(at, chain, last + 1u, &next);
    if (!node_l1_program_usable(&next))
        *out = NODE_GUEST_0_2;
    return err;
}
