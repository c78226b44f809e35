/* Any bytes as the arguments of any call or event: refused, or decoded to a value that survives
 * being encoded and decoded again.
 *
 *     input: which binding (2 bytes), then its words */
#define _POSIX_C_SOURCE 200809L /* fmemopen */
#include <string.h>

#include "base/core/assert.h"
#include "l1/calls/operation.h"
#include "settlement/bindings.h"

#define BYTES_MAX 65536u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* As a timelock's call: one line of ASCII. */
static void describe(const struct l1_abi_entry *entry, struct td_bytes words)
{
    static uint8_t call[BYTES_MAX];
    static char line[BYTES_MAX];
    if (entry->signature == NULL || words.len > sizeof call - L1_ABI_SELECTOR)
        return;
    memcpy(call, l1_abi_id(entry).b, L1_ABI_SELECTOR);
    memcpy(call + L1_ABI_SELECTOR, words.ptr, words.len);
    FILE *out = fmemopen(line, sizeof line - 1u, "w");
    TD_ASSERT(out != NULL);
    (void)node_l1_operation_describe(out, &(struct td_wei){{1}},
                                     td_bytes_of(call, L1_ABI_SELECTOR + words.len));
    (void)fclose(out);
    for (const char *at = line; *at != '\0'; at++)
        TD_ASSERT(*at >= ' ' && *at <= '~' && *at != '$');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static uint64_t value[1024], room[512];
    static uint8_t once[BYTES_MAX], twice[BYTES_MAX];
    struct td_writer first, second;
    size_t count = 0;
    while (ABI_BINDINGS[count].name != NULL)
        count++;
    const struct l1_abi_entry *entry =
        len < 2 ? NULL : ABI_BINDINGS[(data[0] * 256u + data[1]) % count].entry;
    if (entry == NULL || entry->inputs == NULL)
        return 0;
    const struct l1_abi_type *type = entry->inputs;
    const struct td_bytes words = td_bytes_of(data + 2, len - 2);
    struct l1_log log = {.data = words};
    TD_ASSERT(type->size <= sizeof value);
    describe(entry, words);
    for (uint32_t i = 0; i < type->count; i++)
        log.topic_count += type->fields[i].indexed;
    if (log.topic_count++ > 0) {
        log.topics[0] = l1_abi_id(entry);
        (void)l1_abi_decode_event(entry, value, &log, L1_ABI_ROOM(room));
        return 0;
    }
    /* As a view's result, since that also copies `bytes`. */
    const struct l1_view view = {.result = type,
                                 .several = true,
                                 .may_be_longer = true,
                                 .out = value,
                                 .room = L1_ABI_ROOM(room)};
    if (l1_view_decode(&view, words) != TD_OK)
        return 0;
    td_writer_init(&first, once, sizeof once);
    td_writer_init(&second, twice, sizeof twice);
    l1_abi_encode(&first, type, value);
    TD_ASSERT(first.err == TD_OK); /* the room has bounded it */
    TD_ASSERT(l1_abi_decode(type, value, td_bytes_of(once, first.len), L1_ABI_ROOM(room)) == TD_OK);
    l1_abi_encode(&second, type, value);
    TD_ASSERT(second.len == first.len && memcmp(once, twice, first.len) == 0);
    return 0;
}
