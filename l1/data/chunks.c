#include "l1/data/chunks.h"

#include <stdlib.h>

#include "base/core/keccak.h"
#include "l1/data/data.h"

#define WORD ((size_t)L1_ABI_WORD)
#define RECORD_WORDS 4u
#define CHUNK_HEAD_WORDS (RECORD_WORDS + 2u)

/* Osaka's prices.  They only steer the choice of a carrier; gas limits are estimated. */
#define BYTE_GAS 25.0       /* calldata, its copy in the event, memory and hash */
#define BYTE_FLOOR_GAS 40.0 /* EIP-7623, which counts instead of all execution */
#define EXECUTION_GAS 100000.0
#define OPENING_GAS 55000.0 /* the precompile and its input */

enum node_l1_carrier node_l1_cheaper_carrier(size_t length, uint64_t gas_price,
                                             uint64_t blob_gas_price)
{
    const double plain = BYTE_GAS * (double)length,
                 floor = BYTE_FLOOR_GAS * (double)length - EXECUTION_GAS;
    const double as_blob = OPENING_GAS * (double)gas_price + L1_BLOB_BYTES * (double)blob_gas_price;
    return (plain > floor ? plain : floor) * (double)gas_price > as_blob ? NODE_L1_BY_BLOB
                                                                         : NODE_L1_BY_CALLDATA;
}

void node_l1_put_record(struct td_writer *w, const struct l1_chunk_record *record)
{
    l1_abi_number(w, record->length);
    l1_abi_hash(w, &record->hash);
    l1_abi_hash(w, &record->versioned_hash);
    l1_abi_hash(w, &record->y);
}

void node_l1_record_add(struct td_hash *da_on, const struct l1_chunk_record *record)
{
    uint8_t words[(1 + RECORD_WORDS) * WORD];
    struct td_writer w;
    td_writer_init(&w, words, sizeof words);
    l1_abi_hash(&w, da_on);
    node_l1_put_record(&w, record);
    td_keccak256(da_on, words, sizeof words);
}

static enum td_error cut(struct node_l1_chunks *out, size_t len, const struct td_hash *wanted)
{
    struct td_hash da_on = {{0}};
    out->count = (uint32_t)((len + L1_CHUNK_BYTES - 1u) / L1_CHUNK_BYTES);
    if (out->count == 0)
        return TD_E_CORRUPT;
    out->list = calloc(out->count, sizeof *out->list);
    if (out->list == NULL)
        return TD_E_NOMEM;
    for (size_t i = 0, from = 0; i < out->count; i++, from += L1_CHUNK_BYTES) {
        struct node_l1_chunk *chunk = &out->list[i];
        chunk->carrier = NODE_L1_BY_CALLDATA;
        chunk->bytes = td_bytes_of(out->data + from,
                                   len - from < L1_CHUNK_BYTES ? len - from : L1_CHUNK_BYTES);
        const enum td_error err = l1_kzg_record(&chunk->record, chunk->bytes);
        if (err != TD_OK)
            return err;
        node_l1_record_add(&da_on, &chunk->record);
    }
    return td_hash_eq(&da_on, wanted) ? TD_OK : TD_E_CORRUPT;
}

enum td_error node_l1_chunks_read(struct node_l1_chunks *out, const char *archive,
                                  const struct node_archive_batch *b)
{
    struct node_l1_data data;
    enum td_error err = node_l1_data_read(&data, archive, b);
    *out = (struct node_l1_chunks){.data = data.bytes};
    if (err == TD_OK)
        err = cut(out, data.len, &b->closed.on);
    if (err != TD_OK)
        node_l1_chunks_free(out);
    return err;
}

void node_l1_chunks_free(struct node_l1_chunks *chunks)
{
    free(chunks->data);
    free(chunks->list);
    *chunks = (struct node_l1_chunks){.count = 0};
}

struct node_l1_chunk node_l1_chunk_plain(struct td_bytes bytes)
{
    struct node_l1_chunk chunk = {
        .record.length = (uint32_t)bytes.len, .bytes = bytes, .carrier = NODE_L1_BY_CALLDATA};
    td_keccak256(&chunk.record.hash, bytes.ptr, bytes.len);
    return chunk;
}

enum td_error node_l1_read_published(const struct node_l1_at *at, const struct td_addr *chain,
                                     const struct l1_chunk_record *record, uint64_t *until_s)
{
    uint8_t call[4 + RECORD_WORDS * WORD], word[WORD];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    l1_abi_function(&w, "publishedUntil(" NODE_L1_RECORD_TYPE ")");
    node_l1_put_record(&w, record);
    const enum td_error err = node_l1_ask(at, chain, td_bytes_of(call, w.len), word, 1);
    return err != TD_OK || l1_abi_read(until_s, td_bytes_of(word, WORD), 0) ? err : TD_E_MALFORMED;
}

/* ---- calldata */

static struct td_bytes opening_of(const struct node_l1_chunk *chunk)
{
    return td_bytes_of((const uint8_t *)&chunk->opening,
                       chunk->carrier == NODE_L1_BY_BLOB ? sizeof chunk->opening : 0);
}

static struct td_bytes calldata_of(const struct node_l1_chunk *chunk)
{
    return td_bytes_of(chunk->bytes.ptr,
                       chunk->carrier == NODE_L1_BY_CALLDATA ? chunk->bytes.len : 0);
}

static void put_chunks(struct td_writer *w, const struct node_l1_chunk *chunks, uint32_t count)
{
    size_t offset = count * WORD;
    l1_abi_number(w, count);
    for (uint32_t i = 0; i < count; i++) {
        l1_abi_number(w, offset);
        offset += CHUNK_HEAD_WORDS * WORD + l1_abi_bytes_size(opening_of(&chunks[i]).len) +
                  l1_abi_bytes_size(calldata_of(&chunks[i]).len);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct td_bytes opening = opening_of(&chunks[i]);
        node_l1_put_record(w, &chunks[i].record);
        l1_abi_number(w, CHUNK_HEAD_WORDS * WORD);
        l1_abi_number(w, CHUNK_HEAD_WORDS * WORD + l1_abi_bytes_size(opening.len));
        l1_abi_bytes(w, opening);
        l1_abi_bytes(w, calldata_of(&chunks[i]));
    }
}

void node_l1_put_publish(struct td_writer *w, const struct node_l1_chunk *chunks, uint32_t count)
{
    l1_abi_function(w, NODE_L1_PUBLISH_SIGNATURE);
    l1_abi_number(w, WORD);
    put_chunks(w, chunks, count);
}

void node_l1_put_commit_chunks(struct td_writer *w, const struct node_archive_batch *b,
                               const struct bft_batch_cert *cert,
                               const struct node_l1_chunk *chunks, uint32_t count)
{
    l1_abi_function(w, NODE_L1_COMMIT_CHUNKS_SIGNATURE);
    node_l1_put_certified(w, b, cert);
    put_chunks(w, chunks, count);
}
