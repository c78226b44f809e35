#include "node/rpc/blocks/batches.h"

#include <string.h>

#include "base/core/hex.h"
#include "consensus/message.h"

/* Batches have no index by hash, so the newest ones are compared. */
#define BATCHES_SEARCHED 100u

static uint64_t latest(const struct node_rpc_call *c)
{
    return c->rpc->backend.heads(c->rpc->backend.self).latest;
}

bool node_rpc_newest_point(struct node_rpc_call *c, struct node_chain_point *out)
{
    const enum td_error err = node_rpc_point_at(&c->rpc->backend, latest(c), out);
    node_rpc_fail_error(c, err, "newest block");
    return err == TD_OK;
}

bool node_rpc_keeps_batches(struct node_rpc_call *c)
{
    if (c->rpc->backend.archive == NULL)
        node_rpc_fail(c, NODE_RPC_SERVER, "this node keeps no batches: it has no [l1] endpoints");
    return c->rpc->backend.archive != NULL;
}

/* Batches that have ended, as of the newest block that users know.  False: answered. */
static bool count_closed(struct node_rpc_call *c, uint64_t *out)
{
    struct node_chain_point at;
    if (!node_rpc_keeps_batches(c) || !node_rpc_newest_point(c, &at))
        return false;
    *out = at.batch.number;
    return true;
}

static bool found(struct node_rpc_call *c, enum td_error err)
{
    if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER, "that batch is older than those this node has");
    node_rpc_fail_error(c, err, "batch");
    return err == TD_OK;
}

static bool not_yet(struct node_rpc_call *c)
{
    node_rpc_answer_null(c);
    return false;
}

bool node_rpc_batch_of(struct node_rpc_call *c, uint64_t height, struct node_archive_batch *out)
{
    uint64_t least = 0, end;
    if (!count_closed(c, &end))
        return false;
    bool lacks = false; /* the batch before `least`: a node that began with a snapshot does */
    while (least < end && height > 0) {
        const uint64_t middle = least + (end - least) / 2u;
        enum td_error err = node_archive_batch(c->rpc->backend.archive, middle, out);
        if (err == TD_E_NOTFOUND || (err == TD_OK && out->closed.last_block < height)) {
            least = middle + 1u;
            lacks = err != TD_OK;
        } else if (err == TD_OK && out->closed.first_block > height) {
            end = middle;
        } else {
            return found(c, err);
        }
    }
    return lacks ? found(c, TD_E_NOTFOUND) : not_yet(c);
}

static bool batch_by_hash(struct node_rpc_call *c, size_t i, struct node_archive_batch *out)
{
    struct td_hash hash;
    uint64_t count;
    if (!node_rpc_param_hash(c, i, &hash) || !count_closed(c, &count))
        return false;
    for (uint64_t back = 1; back <= count && back <= BATCHES_SEARCHED; back++) {
        const enum td_error err = node_archive_batch(c->rpc->backend.archive, count - back, out);
        if (err == TD_E_NOTFOUND)
            break;
        if (err != TD_OK || td_hash_eq(&out->hash, &hash))
            return found(c, err);
    }
    return not_yet(c);
}

bool node_rpc_param_batch(struct node_rpc_call *c, size_t i, struct node_archive_batch *out)
{
    const json_t *v = node_rpc_param(c, i);
    uint64_t number = 0, count;
    if (json_is_object(v)) {
        struct node_rpc_block_ref ref;
        if (!node_rpc_param_state_block(c, i, &ref))
            return false;
        enum td_error err = ref.pending ? TD_E_NOTFOUND : node_rpc_height(c, &ref, &number);
        return err == TD_E_NOTFOUND ? not_yet(c)
                                    : err == TD_OK && node_rpc_batch_of(c, number, out);
    }
    if (json_string_length(v) == TD_HASH_TEXT_BYTES - 1u)
        return batch_by_hash(c, i, out);
    const bool newest = json_is_string(v) && strcmp(json_string_value(v), "latest") == 0;
    if ((!newest && !node_rpc_param_u64(c, i, &number)) || !count_closed(c, &count))
        return false;
    if (number >= count)
        return not_yet(c);
    return found(c, node_archive_batch(c->rpc->backend.archive, newest ? count - 1u : number, out));
}

enum td_error node_rpc_batch_cert(struct node_rpc_call *c, const struct node_archive_batch *b,
                                  struct bft_batch_cert *out)
{
    struct td_bytes bytes;
    struct bft_msg m;
    enum td_error err;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK)
        err = store_chain_cert(r, NODE_CERT_BATCH, b->closed.last_block, &c->worker->arena, &bytes);
    if (err != TD_OK)
        return err;
    if (bft_msg_decode(&m, &c->worker->arena, bytes.ptr, bytes.len) != TD_OK ||
        m.kind != BFT_MSG_BATCH_CERT || !td_hash_eq(&m.u.batch_cert.batch_hash, &b->hash))
        return TD_E_CORRUPT;
    *out = m.u.batch_cert;
    return TD_OK;
}

static struct node_l1_progress progress(const struct node_rpc_call *c)
{
    const struct node_shell_l1 *l1 = c->rpc->backend.l1;
    return l1 != NULL && l1->progress != NULL ? l1->progress(l1->ctx)
                                              : (struct node_l1_progress){.known = false};
}

uint64_t node_rpc_batches_finalized(const struct node_rpc_call *c)
{
    return progress(c).finalized;
}

const char *node_rpc_batch_stage(struct node_rpc_call *c, const struct node_archive_batch *b)
{
    const struct node_l1_progress on_l1 = progress(c);
    const uint64_t number = b->closed.number;
    struct bft_batch_cert cert;
    if (number < on_l1.finalized)
        return "finalized";
    if (number < on_l1.proven)
        return "proven";
    if (number < on_l1.committed)
        return "committed";
    return node_rpc_batch_cert(c, b, &cert) == TD_OK ? "certified" : "closed";
}
