#include "chain/blocks/era_mark.h"

#include "base/core/codec.h"
#include "chain/blocks/chain.h"

#define MARK_BYTES 9u

void node_era_mark_put(struct store_chain *writer, const struct node_era_mark *mark)
{
    uint8_t bytes[MARK_BYTES];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u64(&w, mark->era);
    td_put_u8(&w, mark->ended);
    store_chain_put_item(writer, NODE_ITEM_ERA,
                         td_bytes_of(bytes, mark->era > 0 || mark->ended ? sizeof bytes : 0));
}

enum td_error node_era_mark_get(struct store_chain_reader *r, struct node_era_mark *out)
{
    _Alignas(16) uint8_t memory[256];
    struct td_arena arena;
    struct td_bytes bytes;
    struct td_reader reader;
    *out = (struct node_era_mark){.era = 0};
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err = store_chain_item(r, NODE_ITEM_ERA, &arena, &bytes);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_OK : err;
    td_reader_init(&reader, bytes.ptr, bytes.len);
    out->era = td_get_u64(&reader);
    out->ended = td_get_bool(&reader);
    return td_reader_finish(&reader) == TD_OK ? TD_OK : TD_E_CORRUPT;
}
