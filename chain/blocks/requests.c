#include "chain/blocks/requests.h"

#include "base/core/codec.h"
#include "base/core/keccak.h"

void node_request_key(struct td_hash *out, uint64_t index)
{
    static const char TAG[] = "request";
    uint8_t bytes[sizeof TAG - 1u + 8u];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_bytes(&w, TAG, sizeof TAG - 1u);
    td_put_u64(&w, index);
    td_keccak256(out, bytes, sizeof bytes);
}

bool node_request_signed_hash(struct td_hash *out, struct td_bytes entry)
{
    struct exec_inbox_op op;
    if (exec_inbox_decode(&op, entry) != TD_OK || op.kind != EXEC_INBOX_RAW)
        return false;
    td_keccak256(out, op.data.ptr, op.data.len);
    return true;
}
