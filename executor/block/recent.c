#include "executor/recent.h"

#include "executor/system.h"

const struct exec_recent_hash *exec_recent_find(const struct exec_recent *recent, uint64_t number)
{
    const struct exec_recent_hash *entry = &recent->hashes[number % EXEC_RECENT_HASHES];
    return entry->next == number + 1u ? entry : NULL;
}

void exec_recent_put(struct exec_recent *recent, const struct exec_recent_hash *entry)
{
    recent->hashes[(entry->next - 1u) % EXEC_RECENT_HASHES] = *entry;
}

bool exec_recent_slot(const struct exec_recent *recent, const struct exec_cursor *cursor,
                      const struct td_addr *addr, const struct exec_u256 *slot,
                      struct exec_u256 *out, enum td_error *err)
{
    uint64_t number;
    if (!td_addr_eq(addr, &EXEC_HISTORY_ADDRESS))
        return false;
    const enum exec_history_place place = exec_history_find(cursor, cursor->number, slot, &number);
    if (place == EXEC_HISTORY_TREE)
        return false;
    const struct exec_recent_hash *entry = exec_recent_find(recent, number);
    *out = exec_u256_of(0);
    *err = place == EXEC_HISTORY_CHAIN && entry == NULL ? TD_E_NOTFOUND : TD_OK;
    if (place == EXEC_HISTORY_CHAIN && entry != NULL)
        exec_u256_from_be(out, entry->hash.b, sizeof entry->hash.b);
    return true;
}

struct exec_recent_hash exec_recent_added(const struct exec_cursor *before,
                                          const struct exec_result *result)
{
    return (struct exec_recent_hash){before->number + 1u, *exec_cursor_hash(before),
                                     result->history_before};
}

static void keep_chunk(uint8_t *chunk, const struct exec_stream *after, struct td_bytes data)
{
    const struct td_bytes appended = exec_stream_appended(after, data);
    if (appended.len > 0)
        memcpy(chunk + after->chunk_bytes - appended.len, appended.ptr, appended.len);
}

void exec_recent_keep(struct exec_recent *recent, const struct exec_cursor *before,
                      const struct exec_batch *after, const struct exec_result *result)
{
    if (result->env.upgrades == 0)
        return;
    const struct exec_recent_hash added = exec_recent_added(before, result);
    exec_recent_put(recent, &added);
    keep_chunk(recent->chunk, &after->on, result->data_on);
    keep_chunk(recent->off_chunk, &after->off, result->data_off);
}
