#include "node/snapshot/sets.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "consensus/verify.h"
#include "node/chain/chain.h"

#define SETS_KEPT 3u

bool node_set_change_next(struct td_reader *list, struct node_set_change *out)
{
    if (list->err != TD_OK || td_reader_left(list) == 0)
        return false;
    out->cert = td_get_view(list, td_get_u32(list));
    out->members = td_get_view(list, td_get_u32(list));
    return list->err == TD_OK;
}

static bool signatures_hold(const struct td_secp *secp, const struct bft_sig_check *checks,
                            uint32_t count)
{
    struct td_secp_item *items = calloc(count, sizeof *items);
    struct td_secp_pub *pubs = calloc(count, sizeof *pubs);
    bool *ok = calloc(count, sizeof *ok);
    bool all = items != NULL && pubs != NULL && ok != NULL;
    for (uint32_t i = 0; i < count && all; i++) {
        all = td_secp_pub_decode(secp, &pubs[i], checks[i].key) == TD_OK;
        items[i] = (struct td_secp_item){.pub = &pubs[i],
                                         .digest = checks[i].digest,
                                         .sig = checks[i].sig,
                                         .exact = checks[i].exact};
    }
    all = all && td_secp_verify_many(secp, NULL, ok, items, count) == count;
    free(items);
    free(pubs);
    free(ok);
    return all;
}

bool node_sets_signed(const struct node_sets *s, const struct bft_set *set, struct bft_msg *cert)
{
    const struct bft_verify_ctx ctx = {.domain = &s->config->domain,
                                       .sets = {.cur = set},
                                       .genesis_hash = s->config->genesis_hash,
                                       .validators_max = s->config->validators_max};
    struct bft_sig_check *checks = malloc(BFT_SIG_CHECKS_MAX * sizeof *checks);
    uint32_t count = 0;
    const bool good = checks != NULL && bft_verify_collect(&ctx, cert, checks, &count) == BFT_OK &&
                      count > 0 && signatures_hold(s->secp, checks, count);
    free(checks);
    return good;
}

/* `members` sign from their epoch on, until a later change says otherwise. */
static void keep(struct node_sets *s, const struct bft_set *members)
{
    for (uint32_t i = 0; i < SETS_KEPT; i++)
        if (s->first + i >= members->epoch)
            bft_set_advance(&s->at[i], members, s->first + i);
}

/* *set becomes the set after the change. */
static const char *apply(const struct node_sets *s, struct bft_set *set,
                         const struct node_set_change *change, uint64_t last)
{
    _Alignas(8) uint8_t memory[BFT_DECODE_ARENA_BYTES];
    struct td_arena arena;
    struct bft_msg m;
    td_arena_init(&arena, memory, sizeof memory);
    if (bft_msg_decode(&m, &arena, change->cert.ptr, change->cert.len) != TD_OK ||
        m.kind != BFT_MSG_ATTEST_CERT)
        return "a change of validators has no certificate";
    const struct bft_attest_fields *f = &m.u.attest_cert.fields;
    if (f->epoch < set->epoch || f->epoch >= last ||
        f->height != bft_epoch_base(bft_epochs_of(s->config), f->epoch + 1u))
        return "a change of validators is out of place";
    bft_set_advance(set, set, f->epoch);
    if (!node_sets_signed(s, set, &m))
        return "no quorum signed a change of validators";
    bft_set_advance(set, set, f->epoch + 1u);
    if (td_hash_eq(&set->hash, &f->next_set_hash))
        return "a change of validators changes nothing";
    if (bft_set_decode(set, f->epoch + 1u, change->members.ptr, change->members.len,
                       s->config->validators_max) != TD_OK ||
        !td_hash_eq(&set->hash, &f->next_set_hash))
        return "its validators are not those that a quorum named";
    return NULL;
}

const char *node_sets_follow(struct node_sets *s, struct td_bytes changes, uint64_t epoch,
                             uint64_t last)
{
    const struct bft_config *c = s->config;
    const uint64_t listed = c->has_l1 ? 0 : c->schedule_count - 1u;
    struct bft_set set = c->schedule[0];
    struct node_set_change change;
    struct td_reader list;
    s->first = epoch > c->genesis.epoch ? epoch - 1u : epoch;
    for (uint64_t e = s->first; e < s->first + SETS_KEPT; e++)
        bft_set_advance(&s->at[e - s->first], &c->schedule[e < listed ? e : listed], e);
    if (!c->has_l1 && changes.len > 0)
        return "validators do not change on this chain";
    td_reader_init(&list, changes.ptr, changes.len);
    while (node_set_change_next(&list, &change)) {
        const char *wrong = apply(s, &set, &change, last);
        if (wrong != NULL)
            return wrong;
        keep(s, &set);
    }
    return list.err == TD_OK ? NULL : "its list of validators is cut off";
}

const struct bft_set *node_sets_at(const struct node_sets *s, uint64_t epoch)
{
    TD_ASSERT(epoch >= s->first && epoch - s->first < SETS_KEPT);
    return &s->at[epoch - s->first];
}

/* Puts `bytes` with its length before room[*at]. */
static bool prepend(uint8_t *room, size_t *at, struct td_bytes bytes)
{
    struct td_writer w;
    if (*at < 4u + bytes.len)
        return false;
    *at -= 4u + bytes.len;
    td_writer_init(&w, room + *at, 4u + bytes.len);
    td_put_u32(&w, (uint32_t)bytes.len);
    td_put_bytes(&w, bytes.ptr, bytes.len);
    return true;
}

enum td_error node_sets_read(struct td_bytes *out, uint8_t *room, size_t size,
                             struct store_chain_reader *r, struct bft_epochs epochs, uint64_t last,
                             struct td_arena *scratch)
{
    size_t at = size;
    for (uint64_t epoch = last; epoch > epochs.first; epoch--) {
        const struct td_arena_mark mark = td_arena_mark(scratch);
        struct node_set_change change;
        enum td_error err = store_chain_cert_last(r, NODE_CERT_SET, epoch, &epoch);
        if (err == TD_E_NOTFOUND || (err == TD_OK && epoch <= epochs.first))
            break;
        if (err == TD_OK)
            err = store_chain_cert(r, NODE_CERT_SET, epoch, scratch, &change.members);
        if (err == TD_OK)
            err = store_chain_cert(r, NODE_CERT_ATTEST, bft_epoch_base(epochs, epoch), scratch,
                                   &change.cert);
        if (err != TD_OK)
            return err;
        if (!prepend(room, &at, change.members) || !prepend(room, &at, change.cert))
            return TD_E_LIMIT;
        td_arena_rewind(scratch, mark);
    }
    *out = td_bytes_of(room + at, size - at);
    return TD_OK;
}
