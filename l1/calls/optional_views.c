#include "l1/calls/optional_views.h"

#include "l1/calls/calls.h"
#include "l1/calls/pinned.h"

static enum td_error unless_lacking(enum td_error err)
{
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_l1_read_capacity(const struct node_l1_at *at, const struct td_addr *chain,
                                    uint64_t *capacity)
{
    uint64_t declared = 0;
    const enum td_error err = node_l1_view(at, chain, abi_chain_proving_capacity(&declared));
    if (err == TD_OK && declared != 0)
        *capacity = declared;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_l1_read_council(const struct node_l1_at *at, const struct td_addr *chain,
                                   struct td_addr *out)
{
    *out = (struct td_addr){{0}};
    const enum td_error err = node_l1_view(at, chain, abi_chain_council(out));
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_l1_read_contracts(const struct node_l1_at *at, const struct td_addr *chain,
                                     uint64_t l1_chain_id, struct node_l1_contracts *out)
{
    struct l1_view views[] = {
        abi_chain_registry(&out->registry), abi_chain_verifier_hub(&out->verifier_hub),
        abi_chain_message_hub(&out->message_hub), abi_chain_governor(&out->timelock)};
    enum td_error err = TD_OK;
    *out = (struct node_l1_contracts){};
    for (size_t i = 0; err == TD_OK && i < sizeof views / sizeof views[0]; i++) {
        views[i].may_be_longer = true;
        err = node_l1_view(at, chain, views[i]);
        if (td_addr_is_zero(&out->registry)) /* not started: the node asks again at every block */
            return err;
    }
    if (err == TD_OK)
        err = node_l1_read_council(at, chain, &out->council);
    if (err != TD_OK || td_addr_is_zero(&out->council))
        return err;
    err = node_l1_view(at, chain, abi_chain_bridge(&out->bridge));
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_rewards(&out->rewards));
    if (err != TD_OK)
        return err;
    out->advance = node_pinned_address(NODE_PINNED_ADVANCE, l1_chain_id, &out->bridge);
    out->lockbox = node_pinned_address(NODE_PINNED_LOCKBOX, l1_chain_id, &out->bridge);
    return node_l1_view(at, &out->bridge, abi_bridge_l2_bridge(&out->l2_bridge));
}

enum td_error node_l1_read_previous_registry(const struct node_l1_at *at,
                                             const struct td_addr *registry, struct td_addr *out)
{
    const enum td_error err =
        l1_view_read(at->rpc, &at->head, registry, abi_registry_previous(out));
    if (err != TD_OK)
        *out = (struct td_addr){{0}};
    return err == TD_E_RANGE ? TD_E_MALFORMED : unless_lacking(err);
}

/* Release 0.2 has neither that rule nor the extension. */
enum td_error node_l1_read_guards_batches(const struct node_l1_at *at, const struct td_addr *chain,
                                          bool *out)
{
    struct td_addr extension;
    const enum td_error err = node_l1_view(at, chain, abi_chain_extension(&extension));
    *out = err == TD_OK;
    return unless_lacking(err);
}

enum td_error node_l1_read_discardable(const struct node_l1_at *at, const struct td_addr *chain,
                                       uint64_t *time_s)
{
    *time_s = 0;
    return unless_lacking(node_l1_view(at, chain, abi_chain_discardable_at(time_s)));
}

bool node_l1_is_registry2(const struct node_l1_at *at, const struct td_addr *registry)
{
    struct td_addr verifier;
    return node_l1_view(at, registry, abi_registry_evidence_verifier(&verifier)) == TD_E_NOTFOUND;
}

enum td_error node_l1_read_fault_since(const struct node_l1_at *at, const struct td_addr *council,
                                       uint64_t *time_s, bool *recorded)
{
    *time_s = 0;
    const enum td_error err = node_l1_view(at, council, abi_council_fault_since(time_s));
    *recorded = err == TD_OK;
    return unless_lacking(err);
}

enum td_error node_l1_read_freeze(const struct node_l1_at *at, const struct td_addr *council,
                                  const struct td_addr *chain, enum node_l1_freeze *out)
{
    uint8_t freeze = 0;
    const enum td_error err = node_l1_view(at, council, abi_council_freeze_of(*chain, &freeze));
    *out = err != TD_OK                    ? NODE_L1_FREEZE_OLD_COUNCIL
           : freeze < NODE_L1_FREEZE_OTHER ? (enum node_l1_freeze)freeze
                                           : NODE_L1_FREEZE_OTHER;
    return unless_lacking(err);
}

enum td_error node_l1_read_emergency_from(const struct node_l1_at *at,
                                          const struct td_addr *council, uint64_t *time_s)
{
    struct abi_council_faults_result newest = {.time = 0};
    uint64_t count = 0;
    enum td_error err = node_l1_view(at, council, abi_council_emergency_from(time_s));
    if (err != TD_E_NOTFOUND)
        return err;
    err = node_l1_view(at, council, abi_council_fault_count(&count));
    if (err == TD_OK && count > 0)
        err = node_l1_view(at, council, abi_council_faults(td_wei_of_u64(count - 1u), &newest));
    *time_s = newest.time;
    return err;
}
