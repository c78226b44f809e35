/* What became of each validator's turns to lead, read from final headers: the rounds between a
 * block and its parent brought no block.  Every node that sees the same blocks counts the same.
 *
 * The count errs low.  Fillers are not delivered, so rounds missed directly before one are not
 * seen, nor are those of an epoch whose leaders the core has already left behind. */
#include <string.h>

#include "chain/blocks/turns.h"
#include "node/shell/shell_internal.h"

/* A block that is older when it becomes final, or that comes sooner after the start, was made
 * without this node. */
#define ABSENT_MS 10000u

static void store_leaders(struct node_shell *s)
{
    uint8_t row[NODE_LEADERS_ROW_BYTES];
    struct td_hash seed;
    struct bft_bitmap excluded;
    bft_leaders_basis(s->replica, &seed, &excluded);
    node_leaders_row_encode(row, &seed, &excluded, s->view.signer);
    shell_write_cert(s, NODE_CERT_LEADERS, s->view.epoch,
                     node_blob_copy(td_bytes_of(row, sizeof row)));
}

void shell_slots_stepped(struct node_shell *s)
{
    struct shell_turns *t = &s->turns;
    const struct bft_slot at = {s->view.epoch, s->view.round};
    struct shell_turn *own = &t->list[(t->count - 1u) % SHELL_TURNS];
    const bool is_open = t->count > 0 && own->left_ns == 0;
    if (t->started_ns == 0 || at.epoch != t->at.epoch || s->view.signer != t->signer)
        store_leaders(s);
    if (t->started_ns == 0)
        t->started_ns = shell_mono(s);
    t->signer = s->view.signer;
    if (is_open && own->proposed_ns == 0 && s->given.propose.epoch == own->slot.epoch &&
        s->given.propose.round == own->slot.round)
        own->proposed_ns = shell_mono(s);
    if (bft_slot_cmp(at, t->at) == 0)
        return;
    t->at = at;
    if (is_open)
        own->left_ns = shell_mono(s);
    if (s->view.leader == s->view.signer)
        t->list[t->count++ % SHELL_TURNS] = (struct shell_turn){
            .slot = at,
            .entered_ns = shell_mono(s),
            .is_starting = s->view.mode == BFT_MODE_STARTING && !s->view.detached,
            .can_sign = s->view.mode == BFT_MODE_ACTIVE && !s->view.detached};
}

static enum node_miss cause_of(const struct node_shell *s, const struct bft_header *h,
                               uint64_t round)
{
    const struct shell_turn *own = NULL;
    for (uint32_t i = 0; i < SHELL_TURNS; i++)
        if (bft_slot_cmp(s->turns.list[i].slot, (struct bft_slot){h->epoch, round}) == 0)
            own = &s->turns.list[i];
    if (own == NULL) /* a certificate has taken the node past the round */
        return h->ts_ms + ABSENT_MS < shell_time_ms(s) ||
                       shell_mono(s) - s->turns.started_ns < (int64_t)ABSENT_MS * 1000000
                   ? NODE_MISS_DOWN
               : s->view.detached ? NODE_MISS_NO_SIGNER
                                  : NODE_MISS_SKIPPED;
    if (!own->can_sign && own->proposed_ns == 0)
        return own->is_starting ? NODE_MISS_DOWN : NODE_MISS_NO_SIGNER;
    /* A round's timer is at least twice as long [P-3.4], and a proposal needs no more for its QC.
     */
    const int64_t half_ns = 2 * s->config.delta_ns;
    const int64_t left_ns = own->left_ns != 0 ? own->left_ns : shell_mono(s);
    return left_ns - own->entered_ns < half_ns                              ? NODE_MISS_SKIPPED
           : own->proposed_ns != 0 && left_ns - own->proposed_ns >= half_ns ? NODE_MISS_REFUSED
                                                                            : NODE_MISS_LATE;
}

void shell_slots_note(struct node_shell *s, const struct bft_header *h)
{
    uint8_t causes[NODE_MISSED_ROW_BYTES_MAX];
    size_t count = 0;
    bool was_up = false;
    if (bft_leader_of(s->replica, h->epoch, h->round) == BFT_NO_SIGNER)
        return;
    /* The counts begin at the start: not with the blocks that a node catches up with, nor with the
     * rounds before the first one that it sees made. */
    const uint32_t weight = s->turns.is_counting ? 1u : 0u;
    const uint64_t up_ms = (uint64_t)(shell_mono(s) - s->turns.started_ns) / 1000000u;
    s->turns.is_counting |= s->turns.started_ns != 0 && h->ts_ms + up_ms >= shell_time_ms(s);
    s->slots_of[h->proposer].proposed += s->turns.is_counting ? 1u : 0u;
    for (uint64_t round = h->parent_round + 1u; round < h->round; round++) {
        const uint16_t leader = bft_leader_of(s->replica, h->epoch, round);
        s->slots_of[leader].missed += weight;
        s->stats.missed_leader_slots += leader == s->view.signer ? weight : 0u;
        if (leader == s->view.signer && count < sizeof causes) {
            causes[count] = (uint8_t)cause_of(s, h, round);
            was_up |= causes[count++] != NODE_MISS_DOWN;
        }
    }
    if (was_up)
        shell_write_cert(s, NODE_CERT_MISSED, h->height,
                         node_blob_copy(td_bytes_of(causes, count)));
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
