#include "chain/blocks/chunks.h"

#include <stdlib.h>
#include <string.h>

/* Payloads are forgotten by the height at which they were seen; no chain gets this far. */
#define NEVER_FORGOTTEN ((uint64_t)INT64_MAX)

void node_chunk_encode(uint8_t *out, const struct exec_chunk *chunk)
{
    memcpy(out, chunk->record.versioned_hash.b, TD_HASH_BYTES);
    memcpy(out + TD_HASH_BYTES, chunk->record.y, sizeof chunk->record.y);
    memcpy(out + NODE_CHUNK_HEAD_BYTES, chunk->bytes.ptr, chunk->bytes.len);
}

void node_chunk_put_row(struct store_chain *writer, const struct td_hash *hash, struct td_bytes row)
{
    store_chain_put_payload(writer, hash, NEVER_FORGOTTEN, row);
}

enum td_error node_chunk_put(struct store_chain *writer, const struct exec_chunk *chunk)
{
    const size_t len = NODE_CHUNK_HEAD_BYTES + chunk->bytes.len;
    uint8_t *row = malloc(len);
    if (row == NULL)
        return TD_E_NOMEM;
    node_chunk_encode(row, chunk);
    node_chunk_put_row(writer, &chunk->record.hash, td_bytes_of(row, len));
    free(row);
    return TD_OK;
}

enum td_error node_chunk_load(struct store_chain_reader *r, const struct td_hash *hash,
                              struct td_arena *arena, struct exec_chunk *out)
{
    struct td_bytes row;
    struct td_reader in;
    memset(out, 0, sizeof *out);
    const enum td_error err = store_chain_payload(r, hash, arena, &row);
    if (err != TD_OK)
        return err;
    td_reader_init(&in, row.ptr, row.len);
    td_get_hash(&in, &out->record.versioned_hash);
    td_get_bytes(&in, out->record.y, sizeof out->record.y);
    out->bytes = td_get_view(&in, td_reader_left(&in));
    out->record.length = (uint32_t)out->bytes.len;
    td_keccak256(&out->record.hash, out->bytes.ptr, out->bytes.len);
    /* Otherwise it is a block's payload, asked for by its root. */
    return in.err == TD_OK && td_hash_eq(&out->record.hash, hash) ? TD_OK : TD_E_NOTFOUND;
}
