#include "l1/era/database.h"

#include <stdarg.h>

#include "chain/blocks/record.h"

/* The cursor, and a block's header with its record. */
#define TIP_BYTES ((size_t)16 << 10)

enum td_error node_era_fail(struct store_error *error, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(error->text, sizeof error->text, format, args);
    va_end(args);
    return err;
}

static void tip_init(struct node_era_tip *out, const struct node_genesis *g)
{
    *out =
        (struct node_era_tip){.cursor.block_hash = g->genesis_hash, .state = g->state_commitment};
}

static enum td_error read_head(struct node_era_tip *out, struct store_chain_reader *r,
                               struct td_arena *arena)
{
    struct store_chain_block block;
    struct bft_header header;
    struct td_reader reader;
    struct td_hash hash;
    const enum td_error err = store_chain_block(r, out->cursor.number, arena, &block);
    if (err != TD_OK)
        return err;
    td_reader_init(&reader, block.header.ptr, block.header.len);
    bft_header_decode_stored(&reader, &header);
    bft_header_hash(&hash, &header);
    out->from_l1 = header.escape || !td_hash_eq(&hash, &block.hash);
    return reader.err == TD_OK ? TD_OK : TD_E_CORRUPT;
}

enum td_error node_era_tip_of(struct node_era_tip *out, const struct node_genesis *g,
                              struct store_chain_reader *r, struct store_error *error)
{
    _Alignas(16) uint8_t memory[TIP_BYTES];
    struct td_arena arena;
    struct td_bytes bytes;
    struct exec_batch batch;
    uint64_t executed;
    tip_init(out, g);
    td_arena_init(&arena, memory, sizeof memory);
    enum td_error err = store_chain_item(r, NODE_ITEM_CURSOR, &arena, &bytes);
    if (err == TD_E_NOTFOUND)
        return TD_OK;
    if (err == TD_OK)
        err = node_cursor_decode(&out->cursor, &batch, bytes);
    if (err == TD_OK)
        err = store_chain_heights(r, &out->final, &executed);
    if (err == TD_OK)
        err = node_era_mark_get(r, &out->mark);
    if (err == TD_OK && out->cursor.number > 0)
        err = read_head(out, r, &arena);
    if (err != TD_OK)
        return node_era_fail(error, err, "the chain database: %s", td_error_text(err));
    exec_cursor_commit(&out->state, &out->cursor);
    out->exists = true;
    out->batches = batch.number;
    out->batch_hash = batch.parent;
    out->in_batch = batch.open;
    out->lacks_off_tree = node_chain_lacks_off_tree(r);
    return TD_OK;
}

enum td_error node_era_tip_read(struct node_era_tip *out, const struct node_genesis *g,
                                const char *path, struct store_error *error)
{
    struct store_chain_reader *r;
    tip_init(out, g);
    enum td_error err = store_chain_reader_open(&r, path, &g->genesis_hash, error);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_OK : err;
    err = node_era_tip_of(out, g, r, error);
    store_chain_reader_close(r);
    return err;
}

struct node_chain_options node_era_chain_options(const struct node_genesis *g,
                                                 const struct node_config *config)
{
    return (struct node_chain_options){
        .genesis = g,
        .cache_bytes = (size_t)node_config_number(config, NODE_OPT_STORAGE_CACHE_BYTES),
        .keep_callees = node_config_boolean(config, NODE_OPT_STORAGE_ADDRESS_INDEX),
        .keep_history = node_config_boolean(config, NODE_OPT_STORAGE_ARCHIVE)};
}

enum td_error node_era_database_open(struct node_era_database *out, const char *path,
                                     const struct node_chain_options *options,
                                     struct store_error *error)
{
    const struct td_hash *genesis = &options->genesis->genesis_hash;
    const struct store_chain_options store = {.genesis = *genesis, .create = true, .normal = true};
    *out = (struct node_era_database){.writer = NULL};
    enum td_error err = store_chain_open(&out->writer, path, &store, error);
    if (err == TD_OK)
        err = store_chain_reader_open(&out->reader, path, genesis, error);
    return err == TD_OK ? node_chain_open(&out->chain, options, out->writer, out->reader, error)
                        : err;
}

void node_era_database_close(struct node_era_database *d)
{
    node_chain_close(d->chain);
    store_chain_reader_close(d->reader);
    store_chain_close(d->writer);
    *d = (struct node_era_database){.writer = NULL};
}

void node_era_database_put(struct node_era_database *d, const struct bft_header *header,
                           const struct bft_chain_state *state, struct td_bytes payload,
                           struct node_executed *x)
{
    uint8_t header_bytes[BFT_HEADER_BYTES], state_bytes[NODE_STATE_BYTES];
    struct td_writer w;
    td_writer_init(&w, header_bytes, sizeof header_bytes);
    bft_header_encode(&w, header);
    node_chain_state_encode(state_bytes, state);
    if (payload.len > 0)
        store_chain_put_payload(d->writer, &header->payload_root, header->height, payload);
    node_chain_note_version(d->writer, bft_header_version(header));
    store_chain_put_block(d->writer, header->height, &x->core.result.block_hash,
                          &header->payload_root, td_bytes_of(header_bytes, sizeof header_bytes),
                          td_bytes_of(state_bytes, sizeof state_bytes));
    node_changes_put(x->changes, d->writer);
    node_executed_free(x);
}
