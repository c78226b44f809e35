#include "chain/batch/mark.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/core/keccak.h"
#include "base/host/file.h"

#define ROOM_BYTES (TD_ADDR_BYTES + 8u * NODE_MARK_NUMBERS_MAX + TD_HASH_BYTES)

/* The file's content, as a view of `room`. */
static struct td_bytes encode(uint8_t room[ROOM_BYTES], const struct td_addr *contract,
                              const uint64_t *numbers, size_t count)
{
    struct td_writer w;
    struct td_hash hash;
    td_writer_init(&w, room, ROOM_BYTES);
    td_put_bytes(&w, contract->b, TD_ADDR_BYTES);
    for (size_t i = 0; i < count; i++)
        td_put_u64(&w, numbers[i]);
    td_keccak256(&hash, room, w.len);
    td_put_hash(&w, &hash);
    TD_ASSERT(w.err == TD_OK);
    return td_bytes_of(room + TD_ADDR_BYTES, w.len - TD_ADDR_BYTES);
}

bool node_mark_write(const char *path, const struct td_addr *contract, const uint64_t *numbers,
                     size_t count)
{
    uint8_t room[ROOM_BYTES];
    const struct td_bytes content = encode(room, contract, numbers, count);
    return td_file_replace(path, 0666, &content, 1) == 0;
}

bool node_mark_read(const char *path, const struct td_addr *contract, uint64_t *out, size_t count)
{
    uint64_t numbers[NODE_MARK_NUMBERS_MAX] = {0};
    uint8_t room[ROOM_BYTES];
    struct td_reader r;
    size_t len;
    TD_ASSERT(count <= NODE_MARK_NUMBERS_MAX);
    uint8_t *bytes = td_file_read(path, ROOM_BYTES, &len);
    if (bytes == NULL)
        return false;
    td_reader_init(&r, bytes, len);
    for (size_t i = 0; i < count; i++)
        numbers[i] = td_get_u64(&r);
    const struct td_bytes content = encode(room, contract, numbers, count);
    const bool good = len == content.len && memcmp(bytes, content.ptr, len) == 0;
    free(bytes);
    errno = EINVAL;
    if (good)
        memcpy(out, numbers, count * sizeof *out);
    return good;
}
