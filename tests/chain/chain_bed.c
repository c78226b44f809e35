#define _POSIX_C_SOURCE 200809L
#include "tests/chain/chain_bed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/mem.h"

static void must_ok(enum td_error err)
{
    TD_ASSERT(err == TD_OK);
}

static struct store_chain_options store_options(const struct bed *b)
{
    return (struct store_chain_options){
        .genesis = b->genesis->genesis_hash, .create = true, .normal = b->path == b->own_path};
}

static enum td_error open_chain(struct bed *b, uint32_t cache_bytes)
{
    const struct node_chain_options options = {.genesis = b->genesis,
                                               .cache_bytes = cache_bytes,
                                               .keep_history = b->keep_history,
                                               .drop_history = b->drop_history,
                                               .keep_callees = b->keep_callees,
                                               .pool = b->pool,
                                               .paranoid = b->guest != NULL,
                                               .guest = b->guest,
                                               .archive = b->archive,
                                               .archive_runs = b->archive != NULL,
                                               .archive_packs = b->packs};
    const struct store_chain_options store = store_options(b);
    enum td_error err = store_chain_open(&b->writer, b->path, &store, &b->error);
    if (err == TD_OK)
        err = store_chain_reader_open(&b->reader, b->path, &store.genesis, &b->error);
    return err == TD_OK ? node_chain_open(&b->chain, &options, b->writer, b->reader, &b->error)
                        : err;
}

void bed_close(struct bed *b)
{
    node_chain_close(b->chain);
    store_chain_reader_close(b->reader);
    store_chain_close(b->writer);
    b->chain = NULL;
    b->reader = NULL;
    b->writer = NULL;
}

void bed_init(struct bed *b, uint32_t cache_bytes)
{
    const struct node_ledger_limits limits = {16, 256u << 20, 64u << 20};
    *b = (struct bed){.path = b->path, .guest = b->guest, .archive = b->archive, .packs = b->packs};
    if (b->path == NULL) {
        snprintf(b->folder, sizeof b->folder, "/tmp/td_bed_XXXXXX");
        TD_ASSERT(mkdtemp(b->folder) != NULL);
        snprintf(b->own_path, sizeof b->own_path, "%s/chain.db", b->folder);
        b->path = b->own_path;
    }
    b->genesis = calloc(1, sizeof *b->genesis);
    TD_ASSERT(b->genesis != NULL);
    genesis_parsed(b->genesis);
    must_ok(node_ledger_new(&b->wallet, &limits));
    must_ok(td_mem_arena_new(&b->arena, 256u << 20));
    must_ok(open_chain(b, cache_bytes));
}

static void remove_folder(struct bed *b)
{
    char lock[sizeof b->own_path + 8u];
    must_ok(store_chain_remove(b->path, &b->error));
    snprintf(lock, sizeof lock, "%s.lock", b->own_path);
    TD_ASSERT(unlink(lock) == 0 && rmdir(b->folder) == 0);
    b->path = NULL;
}

void bed_free(struct bed *b)
{
    bed_close(b);
    if (b->path == b->own_path)
        remove_folder(b);
    node_ledger_free(&b->wallet);
    td_mem_arena_free(&b->arena);
    node_genesis_free(b->genesis);
    free(b->genesis);
    free(b->payload);
}

enum td_error bed_reopen(struct bed *b, uint32_t cache_bytes)
{
    bed_close(b);
    return open_chain(b, cache_bytes);
}

/* ---- payload */

void bed_entry(struct bed *b, struct td_bytes entry)
{
    TD_ASSERT(b->count < BED_ENTRIES_MAX);
    b->entries[b->count++] = entry;
}

struct td_hash bed_send(struct bed *b, uint32_t from, struct exec_tx *tx)
{
    struct td_secp_key key;
    struct td_bytes bytes;
    struct td_hash hash;
    tx->type = 2;
    tx->chain_id = b->genesis->chain_id;
    tx->has_chain_id = true;
    if (exec_u256_is_zero(&tx->fee_cap)) {
        tx->fee_cap = exec_u256_of(3000000000);
        tx->tip_cap = exec_u256_of(1);
    }
    genesis_key(b->wallet.secp, &key, from);
    must_ok(node_ledger_sign(&b->wallet, tx, &key));
    must_ok(node_ledger_encode(&b->wallet, &bytes, tx));
    td_keccak256(&hash, bytes.ptr, bytes.len);
    bed_entry(b, bytes);
    return hash;
}

struct td_hash bed_transfer(struct bed *b, uint32_t from, const struct td_addr *to, uint64_t wei)
{
    struct exec_tx tx = {
        .nonce = b->nonces[from]++, .gas_limit = 100000, .to = *to, .value = exec_u256_of(wei)};
    return bed_send(b, from, &tx);
}

struct td_hash bed_transfer_at(struct bed *b, uint32_t from, const struct td_addr *to,
                               uint64_t nonce)
{
    struct exec_tx tx = {.nonce = nonce, .gas_limit = 100000, .to = *to};
    return bed_send(b, from, &tx);
}

struct td_hash bed_create(struct bed *b, uint32_t from, struct td_bytes init)
{
    struct exec_tx tx = {
        .nonce = b->nonces[from]++, .gas_limit = 1000000, .is_create = true, .data = init};
    return bed_send(b, from, &tx);
}

struct td_hash bed_call(struct bed *b, uint32_t from, const struct td_addr *to,
                        struct td_bytes data)
{
    struct exec_tx tx = {.nonce = b->nonces[from]++, .gas_limit = 1000000, .to = *to, .data = data};
    return bed_send(b, from, &tx);
}

/* ---- blocks */

void bed_block(struct bed *b, bool end_batch)
{
    const struct exec_cursor *c = node_chain_cursor(b->chain);
    struct td_hash *hashes = malloc((b->count + 1u) * sizeof *hashes);
    struct bft_header *h = &b->header;
    TD_ASSERT(hashes != NULL);
    *h = (struct bft_header){.round = c->number + 1u,
                             .height = c->number + 1u,
                             .end_batch = end_batch,
                             .parent = c->block_hash,
                             .prev_hash = c->block_hash,
                             .ts_ms = c->ts_ms + 1000u,
                             .tx_count = b->count};
    bft_header_set_version(h, exec_cursor_version(c) + (b->raise ? 1u : 0u));
    b->raise = false;
    for (uint32_t i = 0; i < b->count; i++)
        td_keccak256(&hashes[i], b->entries[i].ptr, b->entries[i].len);
    h->payload_bytes = (uint32_t)node_payload_bytes(b->entries, b->count);
    bft_payload_root(&h->payload_root, hashes, hashes, b->count, bft_header_version(h));
    bft_header_hash(&b->hash, h);
    free(hashes);
    free(b->payload);
    b->payload_len = node_payload_bytes(b->entries, b->count);
    b->payload = malloc(b->payload_len);
    TD_ASSERT(b->payload != NULL);
    node_payload_encode(b->payload, b->entries, b->count);
    b->count = 0;
}

enum td_error bed_execute(struct bed *b, struct node_executed *out)
{
    return node_chain_execute(b->chain, &b->header, td_bytes_of(b->payload, b->payload_len), NULL,
                              out);
}

enum td_error bed_try_commit(struct bed *b, const struct node_executed *e)
{
    const struct bft_chain_state state = {.origin_ts = 1, .batch_ts = 2, .batch_count = 3};
    uint8_t header[BFT_HEADER_BYTES], encoded[NODE_STATE_BYTES];
    struct td_writer w;
    td_writer_init(&w, header, sizeof header);
    bft_header_encode(&w, &b->header);
    node_chain_state_encode(encoded, &state);
    const enum td_error err = store_chain_begin(b->writer);
    if (err != TD_OK)
        return err;
    if (b->header.tx_count > 0)
        store_chain_put_payload(b->writer, &b->header.payload_root, b->header.height,
                                td_bytes_of(b->payload, b->payload_len));
    store_chain_put_block(b->writer, b->header.height, &b->hash, &b->header.payload_root,
                          td_bytes_of(header, sizeof header), td_bytes_of(encoded, sizeof encoded));
    node_changes_put(e->changes, b->writer);
    return store_chain_commit(b->writer, &b->error);
}

void bed_commit(struct bed *b, const struct node_executed *e)
{
    must_ok(bed_try_commit(b, e));
}
