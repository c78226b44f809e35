#include "l1/calls/guest.h"

#include "executor/chain.h"
#include "prover/circuit/keys.h"

bool node_is_base_machine(const struct td_p2_digest *whitelist)
{
    return td_p2_digest_eq(whitelist, &PRV_BASE_KEYS.whitelist);
}

enum node_guest node_guest_of(const struct td_p2_digest *whitelist,
                              const struct td_p2_digest *program, const struct td_p2_digest *newest)
{
    const struct td_p2_digest released = node_guest_released_program(NODE_GUEST_NEWEST);
    if (node_is_base_machine(whitelist))
        return NODE_GUEST_0_2;
    return td_p2_digest_eq(program, newest) || td_p2_digest_eq(program, &released)
               ? NODE_GUEST_NEWEST
               : NODE_GUEST_0_3;
}

enum td_error node_l1_choose_guest(const struct node_l1_at *at, const struct td_addr *chain,
                                   uint32_t version, const struct node_config *options,
                                   const struct td_p2_digest *newest, enum node_guest *out)
{
    const int64_t wanted = node_config_number(options, NODE_OPT_UPGRADE_VERSION);
    bool found = false;
    *out = NODE_GUEST_NEWEST;
    /* The entries of the consecutive versions above a batch's own prove it too. */
    for (uint32_t listed = version > NODE_L1_PROVEN_VERSION ? version : NODE_L1_PROVEN_VERSION;
         listed <= EXEC_VERSION_MAX; listed++) {
        struct node_l1_program entry;
        const enum td_error err = node_l1_read_entry(at, chain, listed, &entry);
        if (err != TD_OK || td_addr_is_zero(&entry.verifier))
            return err;
        const enum node_guest guest = node_guest_of(&entry.whitelist, &entry.exec_key, newest);
        if (NODE_GUESTS[guest].version < version || (found && entry.disabled))
            continue;
        *out = guest;
        found = true;
        if (!entry.disabled && NODE_GUESTS[guest].version >= wanted)
            break;
    }
    return TD_OK;
}
