#include "chain/state/page_file.h"

#include <isa-l/crc64.h>
#include <stdlib.h>
#include <string.h>

struct record_head {
    uint64_t checksum;
    uint32_t number, len;
};
_Static_assert(sizeof(struct record_head) == NODE_PAGE_RECORD_HEAD_BYTES, "no padding");
_Static_assert(sizeof(struct node_page_entry) == 44u, "no padding");

uint64_t node_page_checksum(struct td_bytes bytes)
{
    return crc64_ecma_refl(0, bytes.ptr, bytes.len);
}

static uint64_t checksum_of(const uint8_t *record, size_t len)
{
    return node_page_checksum(td_bytes_of(record + sizeof(uint64_t), len - sizeof(uint64_t)));
}

static bool is_record_size(uint64_t len)
{
    return len >= NODE_PAGE_RECORD_BYTES_MIN && len <= NODE_PAGE_RECORD_BYTES_MAX;
}

size_t node_page_record_read(uint32_t *number, struct td_bytes *page, struct td_bytes bytes)
{
    struct record_head head;
    if (bytes.len < sizeof head)
        return 0;
    memcpy(&head, bytes.ptr, sizeof head);
    const size_t len = sizeof head + head.len;
    if (!is_record_size(len) || len > bytes.len || checksum_of(bytes.ptr, len) != head.checksum)
        return 0;
    *number = head.number;
    *page = td_bytes_of(bytes.ptr + sizeof head, head.len);
    return len;
}

void node_page_directory_seal(struct node_page_entry *entries, uint32_t count)
{
    const uint64_t checksum = node_page_checksum(td_bytes_of(entries, count * sizeof *entries));
    memcpy(entries + count, &checksum, sizeof checksum);
}

bool node_page_directory_check(const struct node_page_entry *entries, uint32_t count,
                               uint32_t record_bytes)
{
    uint64_t checksum, end = record_bytes;
    memcpy(&checksum, entries + count, sizeof checksum);
    if (node_page_checksum(td_bytes_of(entries, count * sizeof *entries)) != checksum)
        return false;
    for (uint32_t i = count; i-- > 0; end = entries[i].offset)
        if (!is_record_size(end - entries[i].offset))
            return false;
    return end == 0;
}

/* ---- batches */

static bool make_room(struct node_page_batch *b)
{
    if (b->cap - b->len < NODE_PAGE_RECORD_BYTES_MAX) {
        const size_t cap = 2u * b->cap + NODE_PAGE_RECORD_BYTES_MAX;
        uint8_t *bytes = cap <= UINT32_MAX ? realloc(b->bytes, cap) : NULL;
        if (bytes == NULL)
            return false;
        b->bytes = bytes;
        b->cap = cap;
    }
    if (b->count == b->count_max) {
        const uint32_t count_max = 2u * b->count_max + 1u;
        struct node_page_entry *entries = realloc(b->entries, count_max * sizeof *entries);
        if (entries == NULL)
            return false;
        b->entries = entries;
        b->count_max = count_max;
    }
    return true;
}

bool node_page_batch_add(struct node_page_batch *b, uint32_t number, struct td_bytes page,
                         const struct td_p2_digest *root)
{
    const struct record_head head = {.number = number, .len = (uint32_t)page.len};
    if (!make_room(b))
        return false;
    b->entries[b->count++] = (struct node_page_entry){number, (uint32_t)b->len, *root};
    memcpy(b->bytes + b->len, &head, sizeof head);
    memcpy(b->bytes + b->len + sizeof head, page.ptr, page.len);
    b->len += sizeof head + page.len;
    return true;
}

void node_page_batch_seal(struct node_page_batch *b)
{
    for (uint32_t i = 0; i < b->count; i++) {
        const size_t at = b->entries[i].offset;
        const size_t end = i + 1u < b->count ? b->entries[i + 1u].offset : b->len;
        const uint64_t checksum = checksum_of(b->bytes + at, end - at);
        memcpy(b->bytes + at, &checksum, sizeof checksum);
    }
}

void node_page_batch_free(struct node_page_batch *b)
{
    free(b->bytes);
    free(b->entries);
    *b = (struct node_page_batch){.bytes = NULL};
}
