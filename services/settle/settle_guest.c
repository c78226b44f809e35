/* Which guest a proof is made with, and which batches it can end with. */
#include "l1/calls/guest.h"
#include "l1/deploy/pending.h"
#include "services/settle/settle_internal.h"

/* Of the timelock's events.  A repair is recent, and commits wait meanwhile. */
#define REPAIR_PAGES 32u

bool settle_can_end_proof(struct settle *s, const struct node_archive_batch *last)
{
    const bool can = td_protocol_has_prover(last->closed.version);
    if (!can)
        settle_wait(s, "this release proves nothing until a batch of protocol version 2 is "
                       "committed: see `tandem l1 upgrade`, or keep a node of release 0.1 proving");
    return can;
}

/* The last pending operation that adds a later guest than `chosen`. */
struct repair {
    const struct td_p2_digest *newest;
    enum node_guest chosen, added;
    struct td_hash id;
};

/* A repair adds its entry first, and then resumes chains.  TD_E_EXISTS: one is found. */
static enum td_error on_repair(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct repair *r = ctx;
    struct abi_verifier_hub_add_args add;
    struct td_p2_digest whitelist, program;
    if (!abi_verifier_hub_add_decode(&add, call->data))
        return l1_abi_is_call(&ABI_CHAIN_RESUME, call->data) && td_hash_eq(&call->id, &r->id)
                   ? TD_E_EXISTS
                   : TD_OK;
    for (size_t i = 0; i < TD_P2_DIGEST; i++) {
        whitelist.e[i].v = add.whitelist.items[i];
        program.e[i].v = add.program.items[i];
    }
    const enum node_guest guest = node_guest_of(&whitelist, &program, r->newest);
    if (NODE_GUESTS[guest].version > NODE_GUESTS[r->chosen].version) {
        r->added = guest;
        r->id = call->id;
    }
    return TD_OK;
}

bool settle_read_guest(struct settle *s, uint32_t version, enum node_guest *out)
{
    const struct td_addr *chain = &s->config.genesis->contract;
    struct repair r = {.newest = prover_newest_program(&s->c)};
    if (!settle_answered(
            s, node_l1_choose_guest(&s->l1, chain, version, s->config.options, r.newest, out)))
        return false;
    r.chosen = *out;
    if (*out != NODE_GUEST_NEWEST && s->now.frozen != 0 &&
        node_l1_each_pending(&s->l1, chain, REPAIR_PAGES, on_repair, &r) == TD_E_EXISTS)
        *out = r.added;
    return true;
}
