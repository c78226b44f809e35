#include "chain/snapshot/sets.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "chain/blocks/chain.h"
#include "consensus/verify.h"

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

void node_sets_begin(struct node_sets *s, uint64_t epoch, uint64_t last)
{
    const struct bft_config *c = s->config;
    const uint64_t listed = c->has_l1 ? 0 : c->schedule_count - 1u;
    s->now = c->schedule[0];
    s->last = last;
    s->first = epoch > c->genesis.epoch ? epoch - 1u : epoch;
    for (uint64_t e = s->first; e < s->first + SETS_KEPT; e++)
        bft_set_advance(&s->at[e - s->first], &c->schedule[e < listed ? e : listed], e);
}

const char *node_sets_follow(struct node_sets *s, struct td_bytes changes)
{
    struct node_set_change change;
    struct td_reader list;
    if (!s->config->has_l1 && changes.len > 0)
        return "validators do not change on this chain";
    td_reader_init(&list, changes.ptr, changes.len);
    while (node_set_change_next(&list, &change)) {
        const char *wrong = apply(s, &s->now, &change, s->last);
        if (wrong != NULL)
            return wrong;
        keep(s, &s->now);
    }
    return list.err == TD_OK ? NULL : "its list of validators is cut off";
}

const struct bft_set *node_sets_at(const struct node_sets *s, uint64_t epoch)
{
    TD_ASSERT(epoch >= s->first && epoch - s->first < SETS_KEPT);
    return &s->at[epoch - s->first];
}

enum td_error node_sets_list(uint64_t **epochs, size_t *count, struct store_chain_reader *r,
                             uint64_t after, uint64_t last)
{
    enum td_error err = TD_OK;
    uint64_t *list = NULL;
    size_t n = 0;
    for (uint64_t epoch = last; epoch > after; epoch--) {
        err = store_chain_cert_last(r, NODE_CERT_SET, epoch, &epoch);
        if (err != TD_OK || epoch <= after)
            break;
        uint64_t *more =
            n % NODE_SET_CHANGES == 0 ? realloc(list, (n + NODE_SET_CHANGES) * sizeof *list) : list;
        if (more == NULL) {
            err = TD_E_NOMEM;
            break;
        }
        list = more;
        list[n++] = epoch;
    }
    for (size_t i = 0; i < n / 2u; i++) {
        const uint64_t newer = list[i];
        list[i] = list[n - 1u - i];
        list[n - 1u - i] = newer;
    }
    *epochs = list;
    *count = n;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_sets_read(struct td_writer *out, struct store_chain_reader *r,
                             struct bft_epochs era, const uint64_t *epochs, size_t count,
                             struct td_arena *scratch)
{
    for (size_t i = 0; i < count; i++) {
        const struct td_arena_mark mark = td_arena_mark(scratch);
        struct node_set_change change;
        enum td_error err = store_chain_cert(r, NODE_CERT_SET, epochs[i], scratch, &change.members);
        if (err == TD_OK)
            err = store_chain_cert(r, NODE_CERT_ATTEST, bft_epoch_base(era, epochs[i]), scratch,
                                   &change.cert);
        if (err != TD_OK)
            return err;
        td_put_u32(out, (uint32_t)change.cert.len);
        td_put_bytes(out, change.cert.ptr, change.cert.len);
        td_put_u32(out, (uint32_t)change.members.len);
        td_put_bytes(out, change.members.ptr, change.members.len);
        td_arena_rewind(scratch, mark);
    }
    return out->err == TD_OK ? TD_OK : TD_E_LIMIT;
}
