/* What a node of L1 says, whatever it is: read or refused, and lists of events that are as long as
 * they claim.
 *
 *     input: which reader, then JSON with "result" or "error" */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "settlement/client/revert.h"
#include "settlement/client/rpc_internal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void walk(const struct l1_buffer *b, size_t at)
{
    struct l1_logs l = {.bytes = b->ptr, .len = b->len, .at = at};
    struct l1_log log;
    while (l1_logs_next(&l, &log)) {
        TD_ASSERT(log.topic_count <= 4 && l.at <= l.len);
        TD_ASSERT(log.data.len == 0 || log.data.ptr + log.data.len == l.bytes + l.at);
    }
    TD_ASSERT(l.at == l.len);
}

/* The same bytes as what a call reverted with. */
static void print_reason(const uint8_t *data, size_t len)
{
    uint8_t reason[L1_REVERT_BYTES] = {0};
    char text[L1_REVERT_TEXT_BYTES];
    memcpy(reason, data, len < sizeof reason ? len : sizeof reason);
    for (const char *at = l1_revert_text(text, reason); *at != '\0'; at++)
        TD_ASSERT(*at >= ' ' && *at <= '~');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct l1_buffer out = {.ptr = NULL};
    if (len == 0)
        return 0;
    print_reason(data, len);
    unsigned which = data[0] % L1_READERS;
    json_t *root = json_loadb((const char *)data + 1, len - 1, 0, NULL);
    const json_t *result = json_object_get(root, "result"), *error = json_object_get(root, "error");
    if ((result == NULL) != (error == NULL) && l1_readers[which](&out, result, error)) {
        TD_ASSERT(out.len <= L1_ANSWER_BYTES_MAX);
        if (which == L1_READ_RECEIPT && out.len > 0)
            walk(&out, sizeof(struct l1_receipt));
        if (which == L1_READ_EVENTS)
            walk(&out, 0);
    }
    free(out.ptr);
    json_decref(root);
    return 0;
}
