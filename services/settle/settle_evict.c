/* Sends the evictions that the node has collected a quorum for (chain/batch/evictions.h).  [P-19.3]
 */
#include <inttypes.h>

#include "base/core/hex.h"
#include "chain/batch/evictions.h"
#include "l1/calls/eras.h"
#include "services/settle/settle_internal.h"

/* The node takes its file away only when a set without the member is final on L1. */
#define USUAL "NotAMember|NotASigner|SignerOrder"

static void evict(struct settle *s, const struct td_addr *validator)
{
    const struct node_stakes *stakes = &s->registry.stakes;
    char name[48], address[TD_ADDR_TEXT_BYTES];
    struct node_eviction eviction;
    struct td_writer w;
    if (!node_evictions_get(s->config.archive, validator, &eviction) ||
        eviction.set + 1u < stakes->sets)
        return;
    /* Every signer's daemon has it: they take turns, each at a place of its own. */
    const uint32_t place =
        s->signers.count == 0 ? 0 : node_turn_place(&s->signers, 0, &s->config.validator);
    if (!node_turn_is_mine(&s->evicting, eviction.set, place,
                           settle_option_ms(s, NODE_OPT_L1_RESUBMIT_AFTER), settle_now_ms()))
        return;
    td_addr_print(address, validator);
    (void)snprintf(name, sizeof name, "evict %.18s from %" PRIu64, address, eviction.set);
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    node_l1_put_evict(&w, validator, eviction.signatures, eviction.count);
    settle_send(s, name,
                &(struct l1_call){.to = stakes->registry, .data = td_bytes_of(w.ptr, w.len)},
                USUAL);
}

void settle_evict(struct settle *s)
{
    struct td_addr validators[BFT_SIGNERS_MAX];
    const uint32_t count =
        node_evictions_list(s->config.archive, NODE_EVICTIONS_SIGNED, validators);
    struct node_stakes *stakes = &s->registry.stakes;
    if (count == 0) {
        s->evicting.due = false;
        return;
    }
    if (!s->registry.known &&
        !settle_answered(s, node_stakes_read(stakes, s->l1.rpc, &s->config.genesis->contract)))
        return;
    for (uint32_t i = 0; i < count; i++)
        evict(s, &validators[i]);
}
