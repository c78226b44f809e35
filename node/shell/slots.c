/* What became of each validator's turns to lead, read from final headers: the rounds between a
 * block and its parent brought no block.  Every node that sees the same blocks counts the same.
 *
 * The count errs low.  Fillers are not delivered, so rounds missed directly before one are not
 * seen, nor are those of an epoch whose leaders the core has already left behind. */
#include <string.h>

#include "node/shell/shell_internal.h"

void shell_slots_note(struct node_shell *s, const struct bft_header *h)
{
    if (bft_leader_of(s->replica, h->epoch, h->round) == BFT_NO_SIGNER)
        return;
    s->slots_of[h->proposer].proposed++;
    for (uint64_t round = h->parent_round + 1u; round < h->round; round++) {
        const uint16_t leader = bft_leader_of(s->replica, h->epoch, round);
        s->slots_of[leader].missed++;
        s->stats.missed_leader_slots += leader == s->view.signer ? 1u : 0u;
    }
}

void shell_slots_move(struct node_shell *s, const struct bft_set *left,
                      const struct bft_set *entered)
{
    struct node_shell_slots old[BFT_SIGNERS_MAX];
    memcpy(old, s->slots_of, sizeof old);
    memset(s->slots_of, 0, sizeof s->slots_of);
    for (uint32_t i = 0; i < left->count; i++)
        for (uint32_t k = 0; k < entered->count; k++)
            if (td_addr_eq(&left->v[i].addr, &entered->v[k].addr))
                s->slots_of[k] = old[i];
}
