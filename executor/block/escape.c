#include "executor/escape.h"

#include "base/core/codec.h"
#include "base/core/payload.h"
#include "executor/block/block_internal.h"
#include "executor/block/header_layout.h"

#define TIME_MAX (UINT64_C(1) << 48) /* seconds; its milliseconds do not wrap */
#define ENTRY_LENGTH_BYTES 4u        /* before each entry of a payload */

void exec_escape_inputs(struct td_hash *out, const struct exec_round *round)
{
    static const char TAG[] = "escape";
    uint8_t bytes[sizeof TAG - 1u + 16u];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_bytes(&w, TAG, sizeof TAG - 1u);
    td_put_u64(&w, round->time);
    td_put_u64(&w, round->limit);
    td_keccak256(out, bytes, sizeof bytes);
}

static enum td_error check(const struct exec_cursor *cursor, const struct exec_batch *batch,
                           const struct exec_round *round, struct td_bytes entry)
{
    struct exec_inbox_op op;
    struct td_hash inputs;
    if (exec_inbox_decode(&op, entry) != TD_OK)
        return TD_E_MALFORMED;
    if (op.index != cursor->inbox_index || op.index >= round->limit || round->time >= TIME_MAX ||
        cursor->ts_ms == UINT64_MAX)
        return TD_E_RANGE;
    if (!batch->open)
        return TD_OK;
    exec_escape_inputs(&inputs, round);
    return batch->escape && td_hash_eq(&inputs, &batch->inputs) ? TD_OK : TD_E_CORRUPT;
}

static void put_number(uint8_t *at, uint32_t bytes, uint64_t v)
{
    for (uint32_t i = bytes; i-- > 0; v >>= 8)
        at[i] = (uint8_t)v;
}

/* An escape raises version 1 to 2, and no other. */
static uint32_t escape_version(const struct exec_cursor *cursor)
{
    return cursor->upgrades > 0 ? exec_cursor_version(cursor) : TD_PROTOCOL_CHUNKS;
}

static void derive(uint8_t out[EXEC_HEADER_BYTES], const struct exec_cursor *cursor,
                   const struct exec_batch *batch, const struct exec_round *round,
                   const struct td_hash *payload_root, size_t entry_bytes)
{
    const uint64_t ms = round->time * 1000u;
    const uint32_t upgrades = escape_version(cursor) - 1u;
    /* The flag is hashed before the entry runs, so it goes by the most that an entry may send. */
    const bool last = cursor->inbox_index + 1u == round->limit ||
                      batch->messages.count + EXEC_ENTRY_MESSAGES_MAX > EXEC_MESSAGES_THRESHOLD;
    memset(out, 0, EXEC_HEADER_BYTES);
    put_number(out + EPOCH, 8, cursor->epoch);
    put_number(out + NUMBER, 8, cursor->number + 1u);
    out[FLAGS] =
        (uint8_t)(upgrades << FLAG_VERSION_SHIFT | FLAG_ESCAPE | (last ? FLAG_END_BATCH : 0));
    memcpy(out + PREV_HASH, cursor->block_hash.b, TD_HASH_BYTES);
    put_number(out + TS_MS, 8, ms > cursor->ts_ms ? ms : cursor->ts_ms + 1u);
    memcpy(out + PAYLOAD_ROOT, payload_root->b, TD_HASH_BYTES);
    put_number(out + PAYLOAD_BYTES, 4, ENTRY_LENGTH_BYTES + entry_bytes);
    put_number(out + TX_COUNT, 4, 1);
    put_number(out + INBOX_COUNT, 8, cursor->inbox_index + 1u);
}

enum td_error exec_escape_header(uint8_t out[EXEC_HEADER_BYTES], const struct exec_cursor *cursor,
                                 const struct exec_batch *batch, const struct exec_round *round,
                                 struct td_bytes entry)
{
    struct td_hash hash, root;
    memset(out, 0, EXEC_HEADER_BYTES);
    enum td_error err = check(cursor, batch, round, entry);
    if (err != TD_OK)
        return err;
    td_keccak256(&hash, entry.ptr, entry.len);
    td_payload_root(&root, &hash, &hash, 1, escape_version(cursor));
    derive(out, cursor, batch, round, &root, entry.len);
    return TD_OK;
}

/* The payload is held against the header's root as in any block. */
bool exec_block_escape_derived(const struct run *r)
{
    const struct exec_block *b = r->block;
    uint8_t header[EXEC_HEADER_BYTES];
    if (b->round == NULL || b->payload_count != 1u ||
        check(r->cursor, r->batch, b->round, b->payload[0]) != TD_OK)
        return false;
    derive(header, r->cursor, r->batch, b->round, &r->header.payload_root, b->payload[0].len);
    return memcmp(header, b->header.ptr, sizeof header) == 0;
}
