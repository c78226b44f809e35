/* Who reorders: counted for each leader, and never a reason to refuse a block.  [P-17.7] */
#include "base/core/versions.h"
#include "executor/inbox.h"
#include "node/mempool/arrival.h"
#include "node/shell/control.h"

/* They and control entries come first by rule, and are in no pool. */
static uint32_t inbox_entries(struct td_bytes payload)
{
    struct td_reader r;
    td_reader_init(&r, payload.ptr, payload.len);
    for (uint32_t count = 0;; count++) {
        const struct td_bytes entry = td_get_view(&r, td_get_u32(&r));
        if (r.err != TD_OK || entry.len == 0 ||
            (entry.ptr[0] != EXEC_TX_DEPOSIT && !exec_has_control_type(entry)))
            return count;
    }
}

void shell_inversions_note(struct node_shell *s, const struct shell_block *b,
                           const struct shell_payload *p)
{
    const struct bft_header *h = &b->header;
    if (!s->o.mempool.by_arrival || p == NULL || p->hashes == NULL || p->count != h->tx_count)
        return;
    uint32_t inbox = inbox_entries(node_blob_view(p->bytes));
    const uint32_t plaintexts = shell_controls_of(node_blob_view(p->bytes)).plaintext_count;
    if (td_protocol_has_envelopes(bft_header_version(h)) && inbox + plaintexts <= p->count)
        inbox += plaintexts;
    const uint32_t count =
        node_mempool_inversions(s->mempool, p->hashes + inbox, p->count - inbox,
                                (uint64_t)b->met_ns, 2u * (uint64_t)s->config.delta_ns);
    const struct bft_set *then = bft_sets_find(&s->verify_ctx.sets, h->epoch);
    /* A node that catches up has transactions that its blocks' leaders could not know. */
    if (count == 0 || s->view.syncing || then == NULL || h->proposer >= then->count)
        return;
    const uint16_t leader = bft_set_find(s->verify_ctx.sets.cur, &then->v[h->proposer].addr);
    if (leader != BFT_NO_SIGNER)
        s->slots_of[leader].inversions += count;
}
