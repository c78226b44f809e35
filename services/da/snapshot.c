#include "services/da/snapshot.h"

#include <stdlib.h>
#include <string.h>

#include "base/host/clock.h"
#include "chain/state/view.h"

#define KEEP_NS (UINT64_C(3600) * 1000000000)
#define RETRY_NS (UINT64_C(60) * 1000000000)
#define STEP_PARTS 8u /* offers are answered between two steps */

static enum td_error put_part(struct node_da_snapshot *s, struct node_state_view *view,
                              struct node_leaf *leaves, uint8_t *bytes, uint32_t left)
{
    const uint32_t count = left < EXEC_CHUNK_LEAVES ? left : EXEC_CHUNK_LEAVES;
    const enum td_error err =
        node_state_view_leaves(view, leaves, s->part_count * EXEC_CHUNK_LEAVES, count);
    size_t len = 0;
    if (err != TD_OK)
        return err;
    for (uint32_t i = 0; i < count; i++)
        len += node_leaf_write(bytes + len, &leaves[i]);
    return node_snapshot_file_put(s->file, s->part_count++, td_bytes_of(bytes, len));
}

/* A large batch is applied in parts, and the process may have been restarted between two. */
static bool is_at_batch_end(struct store_chain_reader *reader)
{
    _Alignas(8) uint8_t room[512];
    struct td_arena arena;
    struct td_bytes position;
    td_arena_init(&arena, room, sizeof room);
    return store_chain_item(reader, NODE_ITEM_REBUILD, &arena, &position) == TD_E_NOTFOUND;
}

/* Of the member's tree, which the reader then has selected.  TD_E_NOTFOUND: none can be offered. */
static enum td_error count_leaves(uint32_t *out, const struct node_da_replica *final,
                                  struct store_chain_reader *reader)
{
    struct store_error error;
    struct node_era_tip tip;
    struct node_rebuild_off_tip off;
    if (!is_at_batch_end(reader))
        return TD_E_NOTFOUND;
    const enum td_error err = final->off_chain
                                  ? node_rebuild_off_tip(&off, reader)
                                  : node_era_tip_of(&tip, final->genesis, reader, &error);
    if (err != TD_OK)
        return err;
    *out = final->off_chain ? off.tree.leaf_count : tip.cursor.leaf_count;
    store_chain_reader_select(reader, final->off_chain);
    return final->off_chain && (off.in_batch || *out <= 1u) ? TD_E_NOTFOUND : TD_OK;
}

static enum td_error put_parts(struct node_da_snapshot *s, const struct node_da_replica *final)
{
    struct node_leaf *leaves = malloc(EXEC_CHUNK_LEAVES * sizeof *leaves);
    uint8_t *bytes = malloc((size_t)EXEC_CHUNK_LEAVES * NODE_LEAF_BYTES_MAX);
    struct store_chain_reader *reader = NULL;
    struct node_state_view *view = NULL;
    struct store_error error;
    uint32_t leaf_count = 0;
    enum td_error err = leaves == NULL || bytes == NULL
                            ? TD_E_NOMEM
                            : store_chain_reader_open(&reader, final->database,
                                                      &final->genesis->genesis_hash, &error);
    if (err == TD_OK)
        err = node_state_view_open(&view, reader, &error);
    if (err == TD_OK)
        err = count_leaves(&leaf_count, final, reader);
    for (uint32_t i = 0; err == TD_OK && i < STEP_PARTS && s->making; i++) {
        const uint32_t left = leaf_count - s->part_count * EXEC_CHUNK_LEAVES;
        err = put_part(s, view, leaves, bytes, left);
        s->making = left > EXEC_CHUNK_LEAVES;
    }
    node_state_view_close(view);
    store_chain_reader_close(reader);
    free(bytes);
    free(leaves);
    return err;
}

enum td_error node_da_snapshot_step(struct node_da_snapshot *s, const struct node_da_replica *final)
{
    const struct td_clock clock = td_clock_system();
    const enum td_error err = put_parts(s, final);
    if (err != TD_OK)
        node_da_snapshot_close(s);
    s->made_ns = td_clock_mono_ns(&clock);
    return err;
}

enum td_error node_da_snapshot_update(struct node_da_snapshot *s,
                                      const struct node_da_replica *final)
{
    const struct td_clock clock = td_clock_system();
    char path[NODE_PATH_BYTES];
    if (s->file != NULL &&
        (s->batches == final->batches || td_clock_mono_ns(&clock) - s->made_ns < KEEP_NS))
        return TD_OK;
    if (s->file == NULL && s->made_ns != 0 && td_clock_mono_ns(&clock) - s->made_ns < RETRY_NS)
        return TD_E_NOTFOUND;
    /* Between two steps of following L1 the state may be in the middle of a batch. */
    if (final->batches == 0 || final->l1.self != NULL)
        return s->file != NULL ? TD_OK : TD_E_NOTFOUND;
    node_da_snapshot_close(s);
    (void)snprintf(path, sizeof path, "%.4000s/snapshot", final->store);
    const enum td_error err = node_snapshot_file_open(&s->file, path, NODE_SNAPSHOT_MAKE);
    if (err != TD_OK)
        return err;
    s->batches = final->batches;
    s->making = true;
    return node_da_snapshot_step(s, final);
}

void node_da_snapshot_close(struct node_da_snapshot *s)
{
    node_snapshot_file_close(s->file);
    *s = (struct node_da_snapshot){.file = NULL};
}

struct td_bytes node_da_snapshot_part(const struct node_da_snapshot *s, uint64_t batches,
                                      uint64_t part)
{
    if (batches != s->batches || part >= s->part_count)
        return td_bytes_of(NULL, 0);
    const size_t len = node_snapshot_file_bytes(s->file, (uint32_t)part);
    uint8_t *bytes = malloc(len);
    if (bytes != NULL && node_snapshot_file_get(s->file, (uint32_t)part, bytes) == TD_OK)
        return td_bytes_of(bytes, len);
    free(bytes);
    return td_bytes_of(NULL, 0);
}

struct td_bytes node_da_snapshot_code(const struct node_da_replica *final,
                                      const struct td_hash *hash)
{
    uint8_t *room = malloc(NODE_SNAPSHOT_CODE_MAX);
    struct store_chain_reader *reader = NULL;
    struct store_error error;
    struct td_arena arena;
    struct td_bytes code;
    if (room == NULL)
        return td_bytes_of(NULL, 0);
    td_arena_init(&arena, room, NODE_SNAPSHOT_CODE_MAX);
    const bool found = store_chain_reader_open(&reader, final->database,
                                               &final->genesis->genesis_hash, &error) == TD_OK &&
                       store_chain_code(reader, hash, &arena, &code) == TD_OK;
    store_chain_reader_close(reader);
    if (found)
        return td_bytes_of(memmove(room, code.ptr, code.len), code.len);
    free(room);
    return td_bytes_of(NULL, 0);
}
