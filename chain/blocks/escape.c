/* Escape blocks in the node: derived, then executed and kept like any other. */
#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdio.h>

#include "chain/blocks/chain_internal.h"

enum td_error node_chain_escape(struct node_chain *c, const struct exec_round *round,
                                struct td_bytes entry, struct bft_header *header,
                                struct node_executed *out)
{
    uint8_t payload[4u + EXEC_INBOX_HEADER_BYTES + EXEC_INBOX_DATA_BYTES_MAX];
    struct node_ledger *l = &c->ledger;
    *out = (struct node_executed){.height = 0};
    enum td_error err = node_ledger_escape_header(l, header, round, entry);
    if (err != TD_OK) {
        snprintf(c->why, sizeof c->why, "escape block %llu: %s",
                 (unsigned long long)l->cursor.number + 1u,
                 err == TD_E_CORRUPT ? "the chain stands within another batch"
                                     : "the request is not the next one of this round");
        return err;
    }
    node_payload_encode(payload, &entry, 1);
    return node_chain_execute(c, header, td_bytes_of(payload, node_payload_bytes(&entry, 1)), NULL,
                              out);
}
