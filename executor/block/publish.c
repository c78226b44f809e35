/* What a block of protocol version 2 adds to its batch's data, and the chunks that it closes
 * (executor/data.h).  Between blocks the batch holds only the running hash of the open chunk; the
 * block that closes it is given its bytes again. */
#include "base/core/versions.h"
#include "executor/block/block_internal.h"
#include "executor/block/costs.h"
#include "executor/tree/diff.h"
#include "executor/tree/varint.h"

/* ---- frames */

static uint32_t count_messages(const struct run *r, size_t *bytes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->block->payload_count; i++) {
        const struct exec_receipt *rc = &r->out->txs[i].receipt;
        count += rc->message_count;
        for (uint32_t k = 0; k < rc->message_count; k++)
            *bytes += TD_ADDR_BYTES + EXEC_VARINT_BYTES_MAX + rc->messages[k].payload.len;
    }
    return count;
}

static void put_messages(struct td_writer *w, const struct run *r)
{
    for (uint32_t i = 0; i < r->block->payload_count; i++) {
        const struct exec_receipt *rc = &r->out->txs[i].receipt;
        for (uint32_t k = 0; k < rc->message_count; k++) {
            td_put_addr(w, &rc->messages[k].sender);
            exec_put_varint(w, (uint32_t)rc->messages[k].payload.len);
            td_put_bytes(w, rc->messages[k].payload.ptr, rc->messages[k].payload.len);
        }
    }
}

static void put_diff(struct td_writer *w, uint32_t version, struct td_bytes diff, bool messages)
{
    const uint32_t trim = td_protocol_has_trimmed_diffs(version);
    const uint32_t len = diff.len > EXEC_DIFF_NOTHING_BYTES ? (uint32_t)diff.len - 2u * trim : 0;
    exec_put_varint(w, 2u * len + (messages ? 1u : 0u));
    if (len > 0)
        td_put_bytes(w, diff.ptr + trim, len);
}

static bool begin_writer(struct td_writer *w, struct td_arena *arena, size_t bytes)
{
    void *room = td_arena_get(arena, bytes, 8);
    if (room != NULL)
        td_writer_init(w, room, bytes);
    return room != NULL;
}

static void put_off_chain(struct td_writer *w, const struct run *r, struct td_bytes diff)
{
    const struct exec_stream *s = &r->batch->off;
    if (!td_protocol_has_off_chain(r->header.version) || diff.len > EXEC_DIFF_NOTHING_BYTES)
        put_diff(w, r->header.version, diff, false);
    if (!td_protocol_has_off_chain(r->header.version) || !r->header.end_batch ||
        (w->len == 0 && s->chunk_bytes == 0 && td_hash_is_zero(&s->records)))
        return;
    td_put_u8(w, 0);
    (void)exec_tree_head_encode(td_put_space(w, EXEC_TREE_HEAD_BYTES), &r->cursor->off_tree);
}

enum td_error exec_block_v2_frame(struct run *r, const struct exec_published *diff)
{
    struct exec_result *o = r->out;
    struct td_writer off;
    const size_t off_bytes = EXEC_VARINT_BYTES_MAX + diff->off.len + 1u + EXEC_TREE_HEAD_BYTES;
    size_t bytes = 1u + 2u * EXEC_VARINT_BYTES_MAX + diff->on.len + EXEC_CURSOR_BYTES_MAX;
    const uint32_t messages = count_messages(r, &bytes);
    if (!begin_writer(&r->data, r->arena, bytes + off_bytes))
        return TD_E_NOSPACE;
    if (r->header.number == r->batch->first_block)
        td_put_u8(&r->data, (uint8_t)r->header.version);
    put_diff(&r->data, r->header.version, diff->on, messages > 0);
    if (messages > 0) {
        exec_put_varint(&r->data, messages);
        put_messages(&r->data, r);
    }
    const size_t published =
        r->data.len + (r->header.end_batch ? exec_cursor_bytes(r->header.version) : 0u);
    td_writer_init(&off, r->data.ptr + published, off_bytes);
    put_off_chain(&off, r, diff->off);
    o->data_off = td_bytes_of(off.ptr, off.len);

    /* The base fee sees the second pass over these bytes now, whichever block will make it. */
    o->native_charged +=
        (uint64_t)(published + (td_protocol_has_off_chain(r->header.version) ? off.len : 0)) *
        EXEC_NATIVE_V2_CHUNK_BYTE;
    return r->data.err != TD_OK ? r->data.err : off.err;
}

/* ---- chunks */

/* The open chunk as the port has it, with room for `more` bytes behind it. */
static enum td_error reopen(struct run *r, const struct exec_stream *s, size_t more, uint8_t **out)
{
    const bool off = s == &r->batch->off;
    const struct td_bytes open = off ? r->ports->off_open_chunk : r->ports->open_chunk;
    struct td_keccak k;
    if (open.len != s->chunk_bytes)
        return TD_E_CORRUPT;
    *(off ? &r->out->off_reopened_bytes : &r->out->reopened_bytes) = s->chunk_bytes;
    *out = off ? r->ports->own_off_chunk : r->ports->own_chunk;
    if (*out != NULL)
        return TD_OK;
    td_keccak_init(&k);
    td_keccak_update(&k, open.ptr, open.len);
    if (k.fill_bytes != s->sponge.fill_bytes || memcmp(k.s, s->sponge.s, sizeof k.s) != 0)
        return TD_E_CORRUPT;
    *out = td_arena_get(r->arena, open.len + more, 8);
    if (*out == NULL)
        return TD_E_NOSPACE;
    memcpy(*out, open.ptr, open.len);
    return TD_OK;
}

/* End the open chunk with `tail`. */
static enum td_error close_chunk(struct run *r, struct exec_stream *s, struct td_bytes tail,
                                 struct exec_chunk *out)
{
    struct exec_batch *b = r->batch;
    struct exec_chunk_record *record = &out->record;
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): there is one for each chunk */
    out->bytes = tail;
    if (s->chunk_bytes > 0) {
        uint8_t *whole;
        enum td_error err = reopen(r, s, tail.len, &whole);
        if (err != TD_OK)
            return err;
        memcpy(whole + s->chunk_bytes, tail.ptr, tail.len);
        out->bytes = td_bytes_of(whole, s->chunk_bytes + tail.len);
    }
    record->length = (uint32_t)out->bytes.len;
    td_keccak_update(&s->sponge, tail.ptr, tail.len);
    td_keccak_final(&s->sponge, &record->hash);
    td_keccak_init(&s->sponge);
    s->chunk_bytes = 0;
    const struct exec_kzg *kzg = r->ports->kzg;
    enum td_error err = kzg->versioned_hash(kzg->self, out->bytes, &record->versioned_hash);
    if (err != TD_OK)
        return err;
    exec_chunk_evaluate(record, out->bytes);
    exec_chunk_record_add(&s->records, record);
    /* A hint is an input: two honest proofs with different ones contradict nothing. */
    const struct td_hash inputs[2] = {b->inputs, record->versioned_hash};
    td_keccak256(&b->inputs, inputs, sizeof inputs);
    r->out->native_used += EXEC_NATIVE_V2_CHUNK + out->bytes.len * EXEC_NATIVE_V2_CHUNK_BYTE;
    return TD_OK;
}

/* As many as `data` fills, or at a batch's end all. */
static uint32_t chunks_closed(const struct run *r, const struct exec_stream *s,
                              struct td_bytes data)
{
    const uint32_t bytes = s->chunk_bytes + (uint32_t)data.len;
    return (bytes + (r->header.end_batch ? EXEC_CHUNK_BYTES - 1u : 0u)) / EXEC_CHUNK_BYTES;
}

/* Closes chunks[first .. end). */
static inline enum td_error append(struct run *r, struct exec_stream *s, struct td_bytes rest,
                                   struct exec_chunk *chunks, uint32_t first, uint32_t end)
{
    for (uint32_t i = first; i < end; i++) {
        const size_t room = EXEC_CHUNK_BYTES - s->chunk_bytes;
        const size_t take = rest.len < room ? rest.len : room;
        enum td_error err = close_chunk(r, s, td_bytes_of(rest.ptr, take), &chunks[i]);
        if (err != TD_OK)
            return err;
        rest = td_bytes_of(rest.ptr + take, rest.len - take);
    }
    td_keccak_update(&s->sponge, rest.ptr, rest.len);
    s->chunk_bytes += (uint32_t)rest.len;
    return TD_OK;
}

enum td_error exec_block_v2_publish(struct run *r)
{
    struct exec_result *o = r->out;
    struct exec_batch *b = r->batch;
    if (r->header.end_batch)
        r->data.len += exec_cursor_encode(r->data.ptr + r->data.len, r->cursor);
    o->data_on = td_bytes_of(r->data.ptr, r->data.len);
    b->data_bytes += o->data_on.len + o->data_off.len;
    if (!td_protocol_has_off_chain(r->header.version))
        td_keccak_update(&b->off.sponge, o->data_off.ptr, o->data_off.len);
    if (r->ports->kzg == NULL)
        return TD_OK;

    const bool off = td_protocol_has_off_chain(r->header.version) && o->data_off.len > 0;
    const uint32_t on_count = chunks_closed(r, &b->on, o->data_on);
    struct exec_chunk *chunks = NULL;
    o->off_chunk_count = off ? chunks_closed(r, &b->off, o->data_off) : 0;
    o->chunk_count = on_count + o->off_chunk_count;
    if (o->chunk_count > 0 &&
        (chunks = TD_ARENA_NEW(r->arena, struct exec_chunk, o->chunk_count)) == NULL)
        return TD_E_NOSPACE;
    o->chunks = chunks;
    const enum td_error err = append(r, &b->on, o->data_on, chunks, 0, on_count);
    return err == TD_OK && off ? append(r, &b->off, o->data_off, chunks, on_count, o->chunk_count)
                               : err;
}
