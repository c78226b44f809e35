#include "l1/session/message.h"

#include "executor/messages.h"

#define WORD ((uint64_t)L1_ABI_WORD)
#define MESSAGE_WORDS (5u + EXEC_MESSAGES_DEPTH) /* before its payload */
#define PAYLOAD_BYTES_MAX (141u + 1024u)         /* Transfer.sol */

bool bridge_put_message(struct td_writer *w, const struct bridge_message_call *call,
                        const json_t *transfer)
{
    const json_t *proof = json_object_get(transfer, "proof");
    uint8_t payload[PAYLOAD_BYTES_MAX];
    size_t len = 0;
    if (!session_get_bytes(payload, sizeof payload, &len, json_object_get(proof, "payload")))
        return false;
    l1_abi_function(w, call->function);
    l1_abi_number(w, call->to != NULL || call->batches != NULL ? 2u * WORD : WORD);
    if (call->to != NULL)
        l1_abi_address(w, call->to);
    else if (call->batches != NULL)
        l1_abi_number(w, (2u + MESSAGE_WORDS) * WORD + l1_abi_bytes_size(len));
    l1_abi_number(w, call->source);
    l1_abi_number(w, call->batch);
    l1_abi_number(w, call->index);
    l1_abi_address(w, &call->l2_bridge);
    l1_abi_number(w, MESSAGE_WORDS * WORD);
    for (size_t d = 0; d < EXEC_MESSAGES_DEPTH; d++) {
        struct td_hash sibling;
        if (!session_get_fixed(sibling.b, TD_HASH_BYTES,
                               json_array_get(json_object_get(proof, "path"), d)))
            return false;
        l1_abi_hash(w, &sibling);
    }
    l1_abi_bytes(w, td_bytes_of(payload, len));
    if (call->batches != NULL) {
        l1_abi_number(w, call->batch_count);
        for (uint32_t i = 0; i < call->batch_count; i++)
            l1_abi_number(w, call->batches[i]);
    }
    return true;
}

bool bridge_message_read(struct bridge_message *out, const json_t *answer)
{
    const json_t *proof = json_object_get(answer, "proof"), *path = json_object_get(proof, "path");
    struct abi_message *m = &out->abi;
    m->payload.ptr = out->payload;
    bool good = session_get_bytes(out->payload, sizeof out->payload, &m->payload.len,
                                  json_object_get(proof, "payload"));
    for (size_t d = 0; good && d < sizeof m->path.items / sizeof m->path.items[0]; d++)
        good = session_get_fixed(m->path.items[d].b, TD_HASH_BYTES, json_array_get(path, d));
    return good;
}
