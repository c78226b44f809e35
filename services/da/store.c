#include "services/da/store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "home/options.h"
#include "l1/data/chunks.h"

static const char CHUNKS[] = "chunks", RECORDS[] = "records";

static void path_of(char out[NODE_PATH_BYTES], const char *dir, const char *kind,
                    const struct td_hash *hash)
{
    char name[TD_HASH_TEXT_BYTES] = "0x";
    if (hash != NULL)
        td_hash_print(name, hash);
    (void)snprintf(out, NODE_PATH_BYTES, "%.4000s/%s/%s", dir, kind, name + 2);
}

enum td_error node_da_store_open(const char *dir)
{
    char chunks[NODE_PATH_BYTES], records[NODE_PATH_BYTES];
    path_of(chunks, dir, CHUNKS, NULL);
    path_of(records, dir, RECORDS, NULL);
    /* A process that was killed may have renamed a file without syncing its folder. */
    return td_folder_make(chunks, NULL) == 0 && td_folder_make(records, NULL) == 0 &&
                   td_folder_sync(chunks) == 0 && td_folder_sync(records) == 0
               ? TD_OK
               : TD_E_IO;
}

static struct td_bytes get(const char *dir, const char *kind, const struct td_hash *hash,
                           size_t most)
{
    char path[NODE_PATH_BYTES];
    size_t len;
    path_of(path, dir, kind, hash);
    const uint8_t *bytes = td_file_read(path, most, &len);
    return td_bytes_of(bytes, len);
}

static enum td_error put(const char *dir, const char *kind, const struct td_hash *hash,
                         struct td_bytes bytes)
{
    char path[NODE_PATH_BYTES];
    const struct td_bytes held = get(dir, kind, hash, bytes.len);
    const bool same = held.ptr != NULL && td_bytes_eq(held, bytes);
    free((void *)held.ptr);
    path_of(path, dir, kind, hash);
    return same || td_file_replace(path, 0644, &bytes, 1) == 0 ? TD_OK : TD_E_IO;
}

enum td_error node_da_store_put_chunk(const char *dir, struct td_bytes chunk)
{
    struct td_hash hash;
    td_keccak256(&hash, chunk.ptr, chunk.len);
    return put(dir, CHUNKS, &hash, chunk);
}

enum td_error node_da_store_put(const char *dir, const struct node_l1_fetched *batch)
{
    const size_t len = batch->record_count * NODE_L1_RECORD_BYTES;
    uint8_t *records = malloc(len + 1u);
    enum td_error err = records == NULL ? TD_E_NOMEM : TD_OK;
    struct td_reader data;
    struct td_writer w;
    td_writer_init(&w, records, records == NULL ? 0 : len);
    td_reader_init(&data, batch->data, batch->data_len);
    for (uint32_t i = 0; i < batch->record_count && err == TD_OK; i++) {
        node_l1_put_record(&w, &batch->records[i]);
        if (batch->data != NULL)
            err = node_da_store_put_chunk(dir, td_get_view(&data, batch->records[i].length));
    }
    if (err == TD_OK)
        err = put(dir, RECORDS, &batch->batch.hash, td_bytes_of(records, len));
    free(records);
    return err;
}

struct td_bytes node_da_store_chunk(const char *dir, const struct td_hash *hash)
{
    const struct td_bytes chunk = get(dir, CHUNKS, hash, L1_CHUNK_BYTES);
    struct td_hash is;
    if (chunk.ptr == NULL)
        return chunk;
    td_keccak256(&is, chunk.ptr, chunk.len);
    if (td_hash_eq(&is, hash))
        return chunk;
    free((void *)chunk.ptr);
    return td_bytes_of(NULL, 0);
}

struct td_bytes node_da_store_records(const char *dir, const struct td_hash *batch_hash)
{
    return get(dir, RECORDS, batch_hash, L1_ANSWER_BYTES_MAX);
}

bool node_da_store_get(const char *dir, struct node_l1_fetched *batch)
{
    if (batch->record_count == 0) {
        const struct td_bytes records = node_da_store_records(dir, &batch->batch.hash);
        const bool found = node_l1_fetched_records(batch, records);
        free((void *)records.ptr);
        if (!found)
            return false;
    }
    uint8_t *data = malloc(batch->record_count * (size_t)L1_CHUNK_BYTES);
    size_t len = 0;
    for (uint32_t i = 0; data != NULL && i < batch->record_count; i++) {
        TD_ASSERT(batch->records != NULL);
        const struct td_bytes chunk = node_da_store_chunk(dir, &batch->records[i].hash);
        if (chunk.ptr != NULL && chunk.len == batch->records[i].length) {
            memcpy(data + len, chunk.ptr, chunk.len);
            len += chunk.len;
        } else {
            free(data);
            data = NULL;
        }
        free((void *)chunk.ptr);
    }
    batch->data = data;
    batch->data_len = data != NULL ? len : 0;
    return data != NULL;
}
