/* What a node of L1 says, whatever it is: read or refused, and lists of events that are as long as
 * they claim.  The same bytes are also an answer with blobs, and a URL that its service repeats.
 *
 *     input: which reader, then JSON with "result" or "error" */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/http/redact.h"
#include "settlement/client/blobs.h"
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

static bool take_none(void *ctx, const uint8_t blob[L1_BLOB_BYTES])
{
    (void)ctx, (void)blob;
    return false;
}

static void read_as_text(struct td_bytes body)
{
    static uint8_t blob[L1_BLOB_BYTES];
    char text[200] = "", shown[64];
    TD_ASSERT(!l1_blobs_offer(body, blob, take_none, NULL));
    memcpy(text, body.ptr, body.len < sizeof text ? body.len : sizeof text - 1u);
    char *secrets = node_http_secrets(text);
    (void)node_http_redact(shown, sizeof shown, secrets, text);
    free(secrets);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct l1_buffer out = {.ptr = NULL};
    if (len == 0)
        return 0;
    print_reason(data, len);
    read_as_text(td_bytes_of(data + 1, len - 1));
    unsigned which = data[0] % L1_READERS;
    json_t *root = json_loadb((const char *)data + 1, len - 1, 0, NULL);
    const json_t *result = json_object_get(root, "result"), *error = json_object_get(root, "error");
    if ((result == NULL) != (error == NULL) && l1_readers[which](&out, result, error)) {
        TD_ASSERT(out.len <= L1_WHOLE_BYTES_MAX);
        if (which == L1_READ_RECEIPT && out.len > 0)
            walk(&out, sizeof(struct l1_receipt));
        if (which == L1_READ_EVENTS)
            walk(&out, 0);
    }
    free(out.ptr);
    json_decref(root);
    return 0;
}
