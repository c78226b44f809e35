/* Any bytes as a request to the remote signer, and as its answer: refused, or a value whose one
 * encoding is these bytes.  A message that decodes is also put to a guard, which must not abort. */
#include <stdint.h>
#include <string.h>

#include "base/core/assert.h"
#include "node/signer/protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void judge(struct node_signer_request *request)
{
    static struct bft_guard guard, read;
    static uint8_t record[BFT_GUARD_BYTES_MAX];
    bft_guard_init(&guard);
    if (bft_guard_admit(&guard, &request->message) != BFT_GUARD_OK)
        return;
    bft_guard_keep(&guard, &request->message, request->header.parent_round);
    const size_t len = bft_guard_encode(record, sizeof record, &guard);
    TD_ASSERT(bft_guard_decode(&read, record, len) == TD_OK);
    TD_ASSERT(bft_guard_admit(&read, &request->message) == BFT_GUARD_SAME);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static uint8_t again[NODE_SIGNER_FRAME_BYTES];
    struct node_signer_request request;
    struct node_signer_answer answer;
    if (node_signer_request_decode(&request, td_bytes_of(data, len)) == TD_OK) {
        TD_ASSERT(node_signer_request_encode(again, &request) == len &&
                  memcmp(again, data, len) == 0);
        if (request.kind == NODE_SIGNER_SIGN)
            judge(&request);
    }
    if (node_signer_answer_decode(&answer, td_bytes_of(data, len)) == TD_OK)
        TD_ASSERT(node_signer_answer_encode(again, &answer) == len &&
                  memcmp(again, data, len) == 0);
    return 0;
}
