#include "node/watch/standing.h"

#include <string.h>

#include "l1/calls/committee.h"
#include "l1/calls/tee.h"

#define COMMAND_PAGES 256u

static enum td_error read_backing(const struct node_l1_standing_reader *r,
                                  struct node_l1_standing *out, const struct node_l1_at *at)
{
    static const struct td_addr ETHER;
    const enum td_error err =
        node_l1_view(at, &r->bridge, abi_bridge_unbacked(r->chain_id, &out->backing_owed));
    return err == TD_OK ? node_l1_view(at, &r->bridge,
                                       abi_bridge_balance(r->chain_id, ETHER, &out->bridge_balance))
                        : err;
}

static enum td_error read_options(struct node_l1_standing_reader *r, struct node_l1_standing *out,
                                  const struct node_l1_at *at, const struct td_addr *chain)
{
    struct node_l1_committee c = {.count = 0};
    const enum td_error err = r->is_rollup ? node_l1_volition_read(at, chain, &c)
                                           : node_l1_any_committee_read(at, chain, &c);
    if (err != TD_OK)
        return err;
    r->is_rollup = (c.count == 0 || c.volition) && r->chain_id != 0;
    out->committee = c.volition ? 0 : c.number;
    out->volition_committee = c.volition ? c.number : 0;
    memcpy(out->members, c.members, sizeof out->members);
    out->committee_members = c.count;
    out->committee_quorum = c.count > 0 ? node_l1_committee_quorum(&c) : 0;
    return node_l1_tee_required(at, &r->council, chain, &(struct td_addr){{0}}, &out->tee_required);
}

static enum td_error read_upgraded(struct node_l1_standing_reader *r, struct node_l1_standing *out,
                                   const struct node_l1_at *at, const struct td_addr *chain,
                                   const struct td_addr *council)
{
    struct abi_era era = {.number = 0};
    struct abi_round round = {.time = 0};
    uint64_t until = 0;
    enum td_error err = TD_OK;
    if (!td_addr_eq(council, &r->council) || r->chain_id == 0) { /* 0 until the chain starts */
        err = node_l1_view(at, chain, abi_chain_bridge(&r->bridge));
        if (err == TD_OK)
            err = node_l1_view(at, chain, abi_chain_chain_id(&r->chain_id));
        if (err == TD_OK)
            r->council = *council;
    }
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_current_era(&era));
    if (err == TD_OK)
        err = node_l1_view(at, chain, abi_chain_round(&round));
    if (err == TD_OK)
        err = node_l1_view(at, council, abi_council_frozen_until(&until));
    out->era = era.number;
    out->era_closed = era.closed;
    out->escape_open = round.time != 0;
    out->escape_time = round.time;
    out->escape_limit = round.limit;
    out->council_frozen_until = until > at->head.time ? until : 0;
    if (err == TD_OK)
        err = read_options(r, out, at, chain);
    return err == TD_OK ? read_backing(r, out, at) : err;
}

enum td_error node_l1_standing_update(struct node_l1_standing_reader *r,
                                      struct node_l1_standing *out, const struct node_l1_at *at,
                                      const struct td_addr *chain, uint32_t pages)
{
    struct abi_status status;
    struct td_addr council;
    *out = (struct node_l1_standing){.block = at->head.number, .time = at->head.time};
    enum td_error err = node_l1_read_status(at, chain, &status);
    if (err == TD_OK)
        err = node_l1_read_council(at, chain, &council);
    out->upgraded = err == TD_OK && !td_addr_is_zero(&council);
    if (out->upgraded)
        err = read_upgraded(r, out, at, chain, &council);
    if (err != TD_OK)
        return err;
    out->known = true;
    out->fault_frozen = status.frozen != 0;
    out->upgrades_complete = node_l1_operations_update(&r->operations, at, chain, pages);
    out->upgrade_count = r->operations.count;
    memcpy(out->upgrades, r->operations.list, sizeof out->upgrades);
    return TD_OK;
}

enum td_error node_l1_standing_read(const struct node_l1_at *at, const struct td_addr *chain,
                                    struct node_l1_standing *out)
{
    struct node_l1_standing_reader reader = {.is_rollup = false};
    return node_l1_standing_update(&reader, out, at, chain, COMMAND_PAGES);
}
