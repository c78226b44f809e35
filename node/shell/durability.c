#include "node/shell/durability.h"

#include "common/fault/fault.h"

#define ROOM_WORDS 512u /* for a block without its payload */

/* Anything but TD_E_NOTFOUND from these functions leaves the audit without a verdict. */

static enum td_error find_in_redo(const struct node_shell *s, const struct td_hash *key,
                                  struct td_bytes *out)
{
    const struct td_bytes list = node_blob_view(s->audited.redo);
    struct td_reader r;
    for (td_reader_init(&r, list.ptr, list.len); r.err == TD_OK && r.pos < r.len;) {
        struct shell_redo entry;
        *out = shell_redo_decode(&entry, &r);
        if (td_hash_eq(&entry.key, key))
            return TD_OK;
    }
    return TD_E_NOTFOUND;
}

static enum td_error find_header(struct node_shell *s, const struct td_hash *hash,
                                 struct bft_header *out)
{
    uint64_t room[ROOM_WORDS];
    struct td_arena arena;
    struct td_bytes bytes;
    struct td_reader r;
    td_arena_init(&arena, room, sizeof room);
    enum td_error err = find_in_redo(s, hash, &bytes);
    if (err != TD_OK)
        err = store_chain_header(s->reader, hash, &arena, &bytes);
    if (err != TD_OK)
        return err;
    td_reader_init(&r, bytes.ptr, bytes.len);
    bft_header_decode(&r, out);
    return r.err;
}

static enum td_error find_payload(struct node_shell *s, const struct bft_header *h)
{
    uint64_t room;
    struct td_arena arena;
    struct td_bytes bytes;
    td_arena_init(&arena, &room, sizeof room); /* TD_E_NOSPACE says that it is there */
    return h->tx_count == 0 || find_in_redo(s, &h->payload_root, &bytes) == TD_OK
               ? TD_OK
               : store_chain_payload(s->reader, &h->payload_root, &arena, &bytes);
}

static bool is_after(uint64_t epoch, uint64_t round, uint64_t other_epoch, uint64_t other_round)
{
    return epoch > other_epoch || (epoch == other_epoch && round > other_round);
}

/* A block at or below a final one on disk is in the chain, or is nobody's ancestor.  A final filler
 * has no row in the database, only its proof. */
static bool is_undecided(struct node_shell *s, uint64_t epoch, uint64_t round)
{
    uint64_t room[ROOM_WORDS], final, executed;
    struct td_arena arena;
    struct node_block b;
    td_arena_init(&arena, room, sizeof room);
    if (round == 0 || !is_after(epoch, round, s->written_epoch, s->written_round) ||
        !is_after(epoch, round, s->audited.proof_epoch, s->audited.proof_round) ||
        store_chain_heights(s->reader, &final, &executed) != TD_OK)
        return false;
    return final <= s->config.genesis.height ||
           (node_block_load(s->o.genesis, s->reader, final, false, false, &arena, &b) == TD_OK &&
            is_after(epoch, round, b.header.epoch, b.header.round));
}

/* Returns the part of that block which the disk lacks, or NULL. */
static const char *missing_part(struct node_shell *s, const struct td_hash *hash, uint64_t epoch,
                                uint64_t round)
{
    struct bft_header h, parent;
    const enum td_error err = find_header(s, hash, &h);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND && is_undecided(s, epoch, round) ? "header" : NULL;
    if (find_payload(s, &h) == TD_E_NOTFOUND && is_undecided(s, epoch, round))
        return "payload";
    return find_header(s, &h.parent, &parent) == TD_E_NOTFOUND &&
                   is_undecided(s, epoch, h.parent_round)
               ? "parent"
               : NULL;
}

static void audit(struct node_shell *s, struct td_hash *audited, const char *kind,
                  const struct td_hash *hash, uint64_t epoch, uint64_t round)
{
    /* A remote signer may answer after the epoch's end.  Such a message never leaves.  [P-8.5] */
    const bool is_due = !td_hash_eq(audited, hash) && epoch >= s->view.epoch;
    const char *part = is_due ? missing_part(s, hash, epoch, round) : NULL;
    *audited = *hash;
    if (part != NULL)
        node_fault_unstored(part, kind, epoch, round);
}

void shell_durability_redo(struct node_shell *s, struct node_blob *list)
{
    node_blob_drop(s->audited.redo);
    s->audited.redo = node_blob_ref(list);
}

void shell_durability_audit(struct node_shell *s, const struct bft_guard *record)
{
    const struct bft_vote *v = &record->vote;
    const struct bft_propose *p = &record->propose;
    audit(s, &s->audited.vote, "vote", &v->hash, v->epoch, v->round);
    /* Nor does a proposal leave once its round is over, and the core may have let its block go. */
    if (!is_after(s->view.epoch, s->view.round, p->epoch, p->round))
        audit(s, &s->audited.proposal, "proposal", &p->hash, p->epoch, p->round);
}
