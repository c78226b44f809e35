/* L1 as a rebuild's source. */
#include <stdlib.h>
#include <string.h>

#include "chain/blocks/chunks.h"
#include "l1/calls/entries.h"
#include "l1/rebuild/rebuild_internal.h"

/* Blocks before a version 1 commit that are searched for pieces of its data. */
#define PIECE_BLOCKS 256u

struct source {
    const struct node_l1_fetch_config *config;
    struct node_l1_fetch *fetch;
    struct store_chain_reader *chunks; /* may be NULL */
    const char *why;                   /* NULL: the fetch's */
};

static enum td_error get_commit(void *self, uint64_t number, struct node_l1_fetched *out)
{
    const struct source *s = self;
    return node_l1_fetch_commit(s->fetch, number, out);
}

/* False, and *to is unchanged, unless the database has all chunks of the batch. */
static bool take_own_chunks(struct store_chain_reader *r, struct node_l1_fetched *to)
{
    const size_t room = 2u * (size_t)EXEC_CHUNK_BYTES;
    uint8_t *data = malloc(to->record_count * (size_t)EXEC_CHUNK_BYTES), *memory = malloc(room);
    bool all = data != NULL && memory != NULL;
    size_t len = 0;
    for (uint32_t i = 0; all && i < to->record_count; i++) {
        struct td_arena arena;
        struct exec_chunk chunk;
        td_arena_init(&arena, memory, room);
        all = node_chunk_load(r, &to->records[i].hash, &arena, &chunk) == TD_OK &&
              chunk.bytes.len <= EXEC_CHUNK_BYTES;
        if (all) {
            memcpy(data + len, chunk.bytes.ptr, chunk.bytes.len);
            len += chunk.bytes.len;
        }
    }
    free(memory);
    if (!all) {
        free(data);
        return false;
    }
    to->data = data;
    to->data_len = len;
    return true;
}

static enum td_error get_data(void *self, struct node_l1_fetched *to)
{
    const struct source *s = self;
    if (s->chunks != NULL && to->record_count > 0 && to->data == NULL &&
        take_own_chunks(s->chunks, to))
        return TD_OK;
    return node_l1_fetch_data(s->fetch, to, PIECE_BLOCKS);
}

static enum td_error get_cursor(void *self, struct node_l1_fetched *to)
{
    const struct source *s = self;
    return node_l1_fetch_cursor(s->fetch, to);
}

static enum td_error get_entries(void *self, const struct node_l1_fetched *batch,
                                 struct td_bytes *out)
{
    struct source *s = self;
    const struct node_closed *c = &batch->batch.closed;
    const struct node_l1_at at = {s->config->rpc, s->config->head};
    const enum td_error err =
        node_l1_entries_read(&at, &s->config->contract, c->inbox_from, c->inbox_to, out);
    if (err != TD_OK)
        s->why = err == TD_E_NOTFOUND ? "the endpoint lacks the events of its requests; use one "
                                        "that keeps old logs"
                                      : l1_rpc_why(s->config->rpc);
    return err;
}

static const char *why(void *self)
{
    const struct source *s = self;
    return s->why != NULL ? s->why : node_l1_fetch_why(s->fetch);
}

enum td_error node_rebuild_l1_open(struct node_rebuild_source *out,
                                   const struct node_l1_fetch_config *config,
                                   struct store_chain_reader *chunks)
{
    struct source *s = calloc(1, sizeof *s);
    *out = (struct node_rebuild_source){s, get_commit, get_data, get_cursor, get_entries, why};
    if (s == NULL)
        return TD_E_NOMEM;
    s->config = config;
    s->chunks = chunks;
    return node_l1_fetch_new(&s->fetch, config);
}

void node_rebuild_l1_close(struct node_rebuild_source *source)
{
    struct source *s = source->self;
    if (s != NULL)
        node_l1_fetch_free(s->fetch);
    free(s);
}
