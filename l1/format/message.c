#include "l1/format/message.h"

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
