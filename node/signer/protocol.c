#include "node/signer/protocol.h"

#include <string.h>

#include "base/core/assert.h"
#include "consensus/message.h"

const char *node_signer_refusal_text(enum node_signer_refusal refusal)
{
    switch (refusal) {
    case NODE_SIGNER_UNKNOWN_NODE:
        return "this node's transport id is not in the signer's signer.nodes";
    case NODE_SIGNER_OTHER_CHAIN:
        return "the signer has another genesis";
    case NODE_SIGNER_IN_USE:
        return "the signer serves another node";
    case NODE_SIGNER_NOT_ATTACHED:
        return "the signer does not serve this connection";
    case NODE_SIGNER_MALFORMED:
        return "the request is malformed";
    case NODE_SIGNER_CONFLICT:
        return "a different message was signed in that place";
    case NODE_SIGNER_OLD:
        return "a later message that was signed forbids it";
    case NODE_SIGNER_LOCKED:
        return "the timeout names a lower lock than the key is bound by";
    }
    return "no reason given";
}

static void put_blob(struct td_writer *w, struct td_bytes blob)
{
    td_put_u32(w, (uint32_t)blob.len);
    td_put_bytes(w, blob.ptr, blob.len);
}

static struct td_bytes get_blob(struct td_reader *r, size_t max)
{
    const uint32_t len = td_get_u32(r);
    if (len > max)
        td_reader_fail(r, TD_E_RANGE);
    return td_get_view(r, len);
}

/* ---- requests */

void node_signer_l1_digest(struct td_hash *out, const struct bft_chain_id *chain,
                           const struct node_signer_request *request)
{
    TD_ASSERT(request->kind >= NODE_SIGNER_ABSENT && request->kind <= NODE_SIGNER_ENDORSE);
    if (request->kind == NODE_SIGNER_ABSENT)
        bft_digest_absent(out, chain, request->era, request->set, &request->validator);
    else if (request->kind == NODE_SIGNER_START_ERA)
        bft_digest_start_era(out, chain, request->era, &request->batch_hash);
    else if (request->kind == NODE_SIGNER_RESTART)
        bft_digest_restart(out, chain, request->era, request->keep, request->deadline_s);
    else
        bft_digest_endorse(out, chain, request->era, &request->batch_hash, request->deadline_s);
}

static void put_batch(struct td_writer *w, const struct node_signer_request *request)
{
    uint8_t batch[NODE_CLOSED_BYTES_MAX];
    node_closed_encode(batch, &request->batch);
    bft_signed_encode(w, &request->message);
    td_put_hash(w, &request->inbox_acc);
    put_blob(w, td_bytes_of(batch, node_closed_bytes(request->batch.version)));
}

static void get_batch(struct td_reader *r, struct node_signer_request *out)
{
    bft_signed_decode(r, &out->message);
    td_get_hash(r, &out->inbox_acc);
    if (node_closed_decode(&out->batch, get_blob(r, NODE_CLOSED_BYTES_MAX)) != TD_OK ||
        out->message.kind != BFT_SIGNED_BATCH)
        td_reader_fail(r, TD_E_MALFORMED);
}

size_t node_signer_request_encode(uint8_t *out, const struct node_signer_request *request)
{
    struct td_writer w;
    td_writer_init(&w, out, NODE_SIGNER_FRAME_BYTES);
    td_put_u8(&w, (uint8_t)request->kind);
    switch (request->kind) {
    case NODE_SIGNER_HALT:
        break;
    case NODE_SIGNER_BATCH:
        put_batch(&w, request);
        break;
    case NODE_SIGNER_PROBE:
    case NODE_SIGNER_IDENTIFY:
        td_put_hash(&w, &request->genesis);
        break;
    case NODE_SIGNER_ATTACH:
        td_put_u16(&w, request->port);
        td_put_u8(&w, (uint8_t)strlen(request->host));
        td_put_bytes(&w, request->host, strlen(request->host));
        if (request->era > 0)
            td_put_u64(&w, request->era);
        break;
    case NODE_SIGNER_SIGN:
        bft_signed_encode(&w, &request->message);
        if (request->message.kind == BFT_SIGNED_VOTE)
            bft_header_encode(&w, &request->header);
        put_blob(&w, request->lock);
        put_blob(&w, request->entry);
        break;
    case NODE_SIGNER_DISPERSE:
        td_put_u64(&w, request->plan.epoch);
        td_put_u64(&w, request->plan.round);
        td_put_u8(&w, request->plan.count);
        td_put_u8(&w, request->plan.needed);
        td_put_u32(&w, request->plan.bytes);
        td_put_hash(&w, &request->root);
        break;
    case NODE_SIGNER_REGISTER:
        td_put_addr(&w, &request->registry);
        td_put_addr(&w, &request->owner);
        break;
    case NODE_SIGNER_ABSENT:
        td_put_u64(&w, request->era);
        td_put_u64(&w, request->set);
        td_put_addr(&w, &request->validator);
        break;
    case NODE_SIGNER_START_ERA:
        td_put_u64(&w, request->era);
        td_put_hash(&w, &request->batch_hash);
        break;
    case NODE_SIGNER_RESTART:
        td_put_u64(&w, request->era);
        td_put_u8(&w, request->keep);
        td_put_u64(&w, request->deadline_s);
        break;
    case NODE_SIGNER_ENDORSE:
        td_put_u64(&w, request->era);
        td_put_hash(&w, &request->batch_hash);
        td_put_u64(&w, request->deadline_s);
        break;
    }
    TD_ASSERT(w.err == TD_OK);
    return w.len;
}

static uint64_t get_later_era(struct td_reader *r)
{
    const uint64_t era = td_get_u64(r);
    if (era == 0)
        td_reader_fail(r, TD_E_RANGE);
    return era;
}

static void get_address(struct td_reader *r, struct node_signer_request *out)
{
    out->port = td_get_u16(r);
    const uint8_t len = td_get_u8(r);
    if (len > P2P_HOST_BYTES_MAX)
        td_reader_fail(r, TD_E_RANGE);
    else
        td_get_bytes(r, out->host, len);
    if (strlen(out->host) != len)
        td_reader_fail(r, TD_E_MALFORMED);
    if (td_reader_left(r) >= sizeof out->era)
        out->era = get_later_era(r);
}

enum td_error node_signer_request_decode(struct node_signer_request *out, struct td_bytes frame)
{
    struct td_reader r;
    memset(out, 0, sizeof *out);
    td_reader_init(&r, frame.ptr, frame.len);
    const uint8_t kind = td_get_u8(&r);
    switch (kind) {
    case NODE_SIGNER_HALT:
        break;
    case NODE_SIGNER_BATCH:
        get_batch(&r, out);
        break;
    case NODE_SIGNER_PROBE:
    case NODE_SIGNER_IDENTIFY:
        td_get_hash(&r, &out->genesis);
        break;
    case NODE_SIGNER_ATTACH:
        get_address(&r, out);
        break;
    case NODE_SIGNER_SIGN:
        bft_signed_decode(&r, &out->message);
        if (out->message.kind == BFT_SIGNED_VOTE)
            bft_header_decode(&r, &out->header);
        out->lock = get_blob(&r, STORE_GUARD_BYTES_MAX);
        out->entry = get_blob(&r, STORE_GUARD_BYTES_MAX);
        break;
    case NODE_SIGNER_DISPERSE:
        out->plan.epoch = td_get_u64(&r);
        out->plan.round = td_get_u64(&r);
        out->plan.count = td_get_u8(&r);
        out->plan.needed = td_get_u8(&r);
        out->plan.bytes = td_get_u32(&r);
        td_get_hash(&r, &out->root);
        break;
    case NODE_SIGNER_REGISTER:
        td_get_addr(&r, &out->registry);
        td_get_addr(&r, &out->owner);
        break;
    case NODE_SIGNER_ABSENT:
        out->era = td_get_u64(&r);
        out->set = td_get_u64(&r);
        td_get_addr(&r, &out->validator);
        break;
    case NODE_SIGNER_START_ERA:
        out->era = get_later_era(&r);
        td_get_hash(&r, &out->batch_hash);
        break;
    case NODE_SIGNER_RESTART:
        out->era = get_later_era(&r);
        out->keep = td_get_bool(&r);
        out->deadline_s = td_get_u64(&r);
        break;
    case NODE_SIGNER_ENDORSE:
        out->era = td_get_u64(&r);
        td_get_hash(&r, &out->batch_hash);
        out->deadline_s = td_get_u64(&r);
        break;
    default:
        td_reader_fail(&r, TD_E_MALFORMED);
        return r.err;
    }
    out->kind = (enum node_signer_request_kind)kind;
    return td_reader_finish(&r);
}

/* ---- answers */

size_t node_signer_answer_encode(uint8_t *out, const struct node_signer_answer *answer)
{
    uint8_t record[P2P_RECORD_BYTES_MAX];
    struct td_writer w;
    td_writer_init(&w, out, NODE_SIGNER_FRAME_BYTES);
    td_put_u8(&w, (uint8_t)answer->kind);
    switch (answer->kind) {
    case NODE_SIGNER_IDENTITY:
        td_put_addr(&w, &answer->validator);
        td_put_u8(&w, answer->in_use);
        break;
    case NODE_SIGNER_ATTACHED:
        put_blob(&w, td_bytes_of(record, p2p_record_encode(record, &answer->record)));
        put_blob(&w, answer->guard);
        put_blob(&w, answer->lock);
        put_blob(&w, answer->entry);
        break;
    case NODE_SIGNER_SIGNATURE:
        td_put_sig(&w, &answer->signature);
        break;
    case NODE_SIGNER_REFUSED:
        td_put_u8(&w, (uint8_t)answer->refusal);
        break;
    }
    TD_ASSERT(w.err == TD_OK);
    return w.len;
}

enum td_error node_signer_answer_decode(struct node_signer_answer *out, struct td_bytes frame)
{
    struct td_reader r;
    uint8_t refusal;
    memset(out, 0, sizeof *out);
    td_reader_init(&r, frame.ptr, frame.len);
    const uint8_t kind = td_get_u8(&r);
    switch (kind) {
    case NODE_SIGNER_IDENTITY:
        td_get_addr(&r, &out->validator);
        out->in_use = td_get_bool(&r);
        break;
    case NODE_SIGNER_ATTACHED:
        if (p2p_record_decode(&out->record, get_blob(&r, P2P_RECORD_BYTES_MAX)) != TD_OK)
            td_reader_fail(&r, TD_E_MALFORMED);
        out->guard = get_blob(&r, BFT_GUARD_BYTES_MAX);
        out->lock = get_blob(&r, STORE_GUARD_BYTES_MAX);
        out->entry = get_blob(&r, STORE_GUARD_BYTES_MAX);
        break;
    case NODE_SIGNER_SIGNATURE:
        td_get_sig(&r, &out->signature);
        break;
    case NODE_SIGNER_REFUSED:
        refusal = td_get_u8(&r);
        if (refusal < NODE_SIGNER_UNKNOWN_NODE || refusal > NODE_SIGNER_LOCKED)
            td_reader_fail(&r, TD_E_RANGE);
        else
            out->refusal = (enum node_signer_refusal)refusal;
        break;
    default:
        td_reader_fail(&r, TD_E_MALFORMED);
        return r.err;
    }
    out->kind = (enum node_signer_answer_kind)kind;
    return td_reader_finish(&r);
}
