#include "base/core/payload.h"
#include "base/core/codec.h"
#include "base/core/keccak.h"
#include "chain/blocks/chain.h"
#include "executor/control.h"
#include "executor/inbox.h"

#define FRAME_BYTES 4u

enum td_error node_payload_decode(struct td_bytes payload, struct td_bytes *entries,
                                  uint32_t *count)
{
    struct td_reader r;
    uint32_t n = 0;
    *count = 0;
    if (payload.len > TD_PAYLOAD_BYTES_MAX)
        return TD_E_LIMIT;
    td_reader_init(&r, payload.ptr, payload.len);
    while (r.err == TD_OK && r.pos < r.len) {
        if (n == TD_TXS_PER_BLOCK_MAX)
            return TD_E_LIMIT;
        entries[n++] = td_get_view(&r, td_get_u32(&r));
    }
    if (td_reader_finish(&r) != TD_OK)
        return TD_E_MALFORMED;
    *count = n;
    return TD_OK;
}

size_t node_payload_bytes(const struct td_bytes *entries, uint32_t count)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < count; i++)
        bytes += FRAME_BYTES + entries[i].len;
    return bytes;
}

void node_payload_encode(uint8_t *out, const struct td_bytes *entries, uint32_t count)
{
    struct td_writer w;
    td_writer_init(&w, out, node_payload_bytes(entries, count));
    for (uint32_t i = 0; i < count; i++) {
        td_put_u32(&w, (uint32_t)entries[i].len);
        td_put_bytes(&w, entries[i].ptr, entries[i].len);
    }
}

/* Sizes, and what no L1 has said.  [executor.md, a block: undecodable transactions may be ordered;
 * they are skipped at their turn] */
static bool entries_fit(const struct node_genesis *g, const struct bft_header *header,
                        const struct td_bytes *entries, uint32_t count)
{
    const uint32_t most = exec_tx_bytes_max(bft_header_version(header));
    for (uint32_t i = 0; i < count; i++) {
        if (entries[i].len == 0 || entries[i].len > most)
            return false;
        /* Without deposits, as on a chain without L1, nothing of the inbox can be the next. */
        if (entries[i].ptr[0] == EXEC_TX_DEPOSIT && header->origin.deposit_count == 0)
            return false;
    }
    return count <= g->txs_max;
}

/* [P-17.8] */
static bool controls_valid(const struct td_bytes *entries, uint32_t count)
{
    struct exec_controls controls = {.closed = false};
    bool inbox_over = false, has_inbox = false;
    for (uint32_t i = 0; i < count; i++) {
        has_inbox = has_inbox || entries[i].ptr[0] == EXEC_TX_DEPOSIT;
        inbox_over = inbox_over || entries[i].ptr[0] != EXEC_TX_DEPOSIT;
        if (inbox_over && !exec_controls_take(&controls, entries[i]) &&
            exec_has_control_type(entries[i]))
            return false;
    }
    return !controls.opens || (!has_inbox && controls.plaintext_count < count); /* [P-20.5] */
}

/* Fills entries[TD_TXS_PER_BLOCK_MAX]. */
static bool fits(const struct node_genesis *g, const struct bft_header *header,
                 struct td_bytes payload, struct td_bytes *entries)
{
    uint32_t count;
    return bft_header_version(header) <= EXEC_VERSION_MAX && payload.len == header->payload_bytes &&
           payload.len <= g->payload_bytes_max &&
           node_payload_decode(payload, entries, &count) == TD_OK && count == header->tx_count &&
           entries_fit(g, header, entries, count) &&
           (bft_header_version(header) < 3u || controls_valid(entries, count)) &&
           exec_payload_valid(&g->params, bft_header_version(header), entries, count);
}

bool node_chain_payload_fits(const struct node_genesis *g, const struct bft_header *header,
                             struct td_bytes payload)
{
    struct td_bytes entries[TD_TXS_PER_BLOCK_MAX]; /* 256 KiB: threads have 8 MiB */
    return fits(g, header, payload, entries);
}

bool node_chain_payload_valid(const struct node_genesis *g, const struct bft_header *header,
                              struct td_bytes payload, struct td_hash *hashes)
{
    struct td_bytes entries[TD_TXS_PER_BLOCK_MAX];
    struct td_hash scratch[TD_TXS_PER_BLOCK_MAX];
    struct td_hash root;
    uint32_t count = header->tx_count;
    if (!fits(g, header, payload, entries))
        return false;
    for (uint32_t i = 0; i < count; i++) {
        td_keccak256(&scratch[i], entries[i].ptr, entries[i].len);
        if (hashes != NULL)
            hashes[i] = scratch[i];
    }
    td_payload_root(&root, scratch, scratch, count, bft_header_version(header));
    return td_hash_eq(&root, &header->payload_root);
}

uint64_t node_log_key(struct td_bytes name)
{
    struct td_hash h;
    struct td_reader r;
    td_keccak256(&h, name.ptr, name.len);
    td_reader_init(&r, h.b, sizeof h.b);
    return td_get_u64(&r);
}
