#include "node/shell/snapshot_l1.h"

#include <stdlib.h>

#include "chain/batch/archive.h"

/* A set, a certificate with its decoded form, and a block's record. */
#define ARENA_BYTES ((size_t)1 << 20)
/* Two small reads each: about a millisecond of the loop. */
#define WALK_EPOCHS 64u

static uint64_t epoch_base(const struct node_shell *s, uint64_t epoch)
{
    return bft_epoch_base(bft_epochs_of(&s->config), epoch);
}

static void store_set(struct node_shell *s, const struct bft_set *set)
{
    uint8_t bytes[BFT_SET_BYTES_MAX];
    const size_t len = bft_set_encode(bytes, sizeof bytes, set);
    shell_write_cert(s, NODE_CERT_SET, set->epoch, node_blob_copy(td_bytes_of(bytes, len)));
}

void shell_sets_entered(struct node_shell *s, const struct bft_set *left,
                        const struct bft_set *entered)
{
    struct td_hash before, after;
    bft_set_registry_hash(&before, left);
    bft_set_registry_hash(&after, entered);
    if (s->config.has_l1 && !td_hash_eq(&before, &after))
        store_set(s, entered);
}

/* Candidates for the members of `epoch`: those in memory, or those of the registry.  [P-8.1] */
static bool find_members(struct node_shell *s, struct bft_set *out, uint64_t epoch,
                         struct td_arena *arena)
{
    const struct bft_set *known = bft_sets_find(&s->verify_ctx.sets, epoch);
    const uint64_t height = epoch_base(s, epoch) - TD_EPOCH_LOOKBACK;
    const struct node_shell_l1 *l1 = s->o.l1;
    struct td_bytes members;
    struct node_block b;
    if (known != NULL) {
        *out = *known;
        return true;
    }
    return l1 != NULL &&
           node_block_load(s->o.genesis, s->reader, height, false, false, arena, &b) == TD_OK &&
           l1->set(l1->ctx, NODE_L1_FOR_PEER, &b.header.origin.registry_set_hash, &members) &&
           bft_set_decode(out, epoch, members.ptr, members.len, s->config.validators_max) == TD_OK;
}

/* The set that follows `set`.  False: not known now. */
static bool next_set(struct node_shell *s, struct bft_set *out, const struct bft_set *set,
                     struct td_arena *arena)
{
    const uint64_t epoch = set->epoch + 1u;
    struct td_bytes bytes;
    struct bft_msg m;
    if (store_chain_cert(s->reader, NODE_CERT_SET, epoch, arena, &bytes) == TD_OK)
        return bft_set_decode(out, epoch, bytes.ptr, bytes.len, s->config.validators_max) == TD_OK;
    bft_set_advance(out, set, epoch);
    const enum td_error err =
        store_chain_cert(s->reader, NODE_CERT_ATTEST, epoch_base(s, epoch), arena, &bytes);
    if (err == TD_E_NOTFOUND)
        return true; /* only certificates without a change are ever left out */
    if (err != TD_OK || bft_msg_decode(&m, arena, bytes.ptr, bytes.len) != TD_OK ||
        m.kind != BFT_MSG_ATTEST_CERT)
        return false;
    const struct td_hash *named = &m.u.attest_cert.fields.next_set_hash;
    if (td_hash_eq(&out->hash, named))
        return true;
    if (!find_members(s, out, epoch, arena) || !td_hash_eq(&out->hash, named))
        return false;
    store_set(s, out);
    return true;
}

/* Whether a block of a later epoch is on disk, and with it all that began that epoch. */
static bool has_ended(const struct node_shell *s, uint64_t epoch)
{
    return node_shell_head(s) > epoch_base(s, epoch + 1u);
}

void shell_sets_walk(struct node_shell *s, struct shell_sets_walk *w)
{
    if (w->set.count == 0)
        w->set = s->config.schedule[0];
    if (!s->config.has_l1 || s->halted || !has_ended(s, w->set.epoch))
        return;
    void *memory = malloc(ARENA_BYTES);
    for (uint32_t i = 0; memory != NULL && i < WALK_EPOCHS && has_ended(s, w->set.epoch); i++) {
        struct td_arena arena;
        struct bft_set next;
        td_arena_init(&arena, memory, ARENA_BYTES);
        if (!next_set(s, &next, &w->set, &arena))
            break;
        w->set = next;
    }
    free(memory);
}

static enum td_error archive_batch(const struct node_shell *s, struct td_arena *arena)
{
    struct node_archive_batch batch = {.inbox_acc = node_chain_cursor(s->chain)->inbox_acc};
    struct td_bytes closed, cert;
    struct node_block b;
    struct td_writer w;
    enum td_error err =
        node_block_load(s->o.genesis, s->reader, s->executed, false, false, arena, &b);
    if (err != TD_OK || !b.bare)
        return err;
    err = store_chain_item(s->reader, NODE_ITEM_CLOSED, arena, &closed);
    if (err == TD_OK)
        err = node_closed_decode(&batch.closed, closed);
    if (err == TD_OK)
        err = store_chain_cert(s->reader, NODE_CERT_BATCH, s->executed, arena, &cert);
    if (err == TD_OK)
        err = node_archive_put_cert(s->o.archive, s->executed, cert);
    batch.hash = b.exec.batch_hash;
    td_writer_init(&w, batch.header, sizeof batch.header);
    bft_header_encode(&w, &b.header);
    return err == TD_OK ? node_archive_put_batch(s->o.archive, &batch) : err;
}

bool shell_archive_snapshot_batch(const struct node_shell *s)
{
    struct td_arena arena;
    if (s->o.archive == NULL || s->executed == s->config.genesis.height)
        return true;
    void *memory = malloc(ARENA_BYTES);
    if (memory == NULL)
        return false;
    td_arena_init(&arena, memory, ARENA_BYTES);
    const enum td_error err = archive_batch(s, &arena);
    free(memory);
    return err == TD_OK;
}
