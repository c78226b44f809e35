#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "chain/blocks/chain_internal.h"
#include "chain/blocks/recover.h"

/* Of one transaction, which has up to 5,000. */
#define SIGNATURES 1024u

static void fill_key(struct node_key *k, const struct td_hash *digest, const uint8_t r[32],
                     const uint8_t s[32], uint32_t parity)
{
    *k = (struct node_key){.digest = *digest, .parity = parity};
    memcpy(k->r, r, sizeof k->r);
    memcpy(k->s, s, sizeof k->s);
}

static void signed_of(struct td_secp_signed *out, const struct node_key *k)
{
    out->digest = k->digest;
    out->parity = k->parity;
    memcpy(out->r, k->r, sizeof out->r);
    memcpy(out->s, k->s, sizeof out->s);
}

static void answer(struct node_key *k, const struct td_secp_signer *signer)
{
    k->found = signer->found;
    memcpy(k->xy, signer->xy, sizeof k->xy);
    memcpy(k->nonce_y, signer->nonce_y, sizeof k->nonce_y);
}

static void recover_one(const struct node_chain *c, struct node_key *k)
{
    struct td_secp_signed item;
    struct td_secp_signer signer;
    signed_of(&item, k);
    (void)td_secp_recover_many(c->ledger.secp, NULL, &signer, &item, 1);
    answer(k, &signer);
}

/* ---- remembered keys */

static bool recover_known(void *self, uint8_t out_xy[64], const struct td_hash *digest,
                          const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    struct node_chain *c = self;
    struct node_key key;
    fill_key(&key, digest, r, s, parity);
    if (!node_key_cache_find(c->known, &key)) {
        recover_one(c, &key);
        node_key_cache_put(c->known, &key);
    }
    memcpy(out_xy, key.xy, sizeof key.xy);
    return key.found;
}

struct exec_recoverer node_chain_recoverer(struct node_chain *c)
{
    return (struct exec_recoverer){c, recover_known};
}

void node_chain_recover_ahead(struct node_chain *c, const struct exec_tx *const *txs,
                              uint32_t count)
{
    struct node_key keys[NODE_RECOVER_AHEAD_MAX];
    struct td_secp_signed items[NODE_RECOVER_AHEAD_MAX];
    struct td_secp_signer signers[NODE_RECOVER_AHEAD_MAX];
    uint32_t asked = 0;
    TD_ASSERT(count <= NODE_RECOVER_AHEAD_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct exec_signature sender;
        if (exec_tx_signatures(&sender, 1, txs[i]) == 0)
            continue;
        fill_key(&keys[asked], &sender.digest, sender.r, sender.s, sender.parity);
        signed_of(&items[asked], &keys[asked]);
        asked += node_key_cache_find(c->known, &keys[asked]) ? 0u : 1u;
    }
    if (asked > 0)
        (void)td_secp_recover_many(c->ledger.secp, NULL, signers, items, asked);
    for (uint32_t i = 0; i < asked; i++) {
        answer(&keys[i], &signers[i]);
        node_key_cache_put(c->known, &keys[i]);
    }
}

/* ---- the block at hand */

bool node_recovered_init(struct node_recovered *r, uint32_t cap)
{
    const size_t room = (size_t)cap + 1u; /* never 0; touched as it fills */
    *r = (struct node_recovered){.keys = malloc(room * sizeof *r->keys),
                                 .cap = cap,
                                 .asked = malloc(room * sizeof *r->asked),
                                 .items = malloc(room * sizeof *r->items),
                                 .signers = malloc(room * sizeof *r->signers)};
    return r->keys != NULL && r->asked != NULL && r->items != NULL && r->signers != NULL;
}

void node_recovered_free(struct node_recovered *r)
{
    free(r->keys);
    free(r->asked);
    free(r->items);
    free(r->signers);
    *r = (struct node_recovered){.keys = NULL};
}

void node_recovered_reset(struct node_recovered *r)
{
    r->count = r->next = r->ask_count = r->ask_next = r->ask_done = r->used = r->unused = 0;
}

static void recall_or_ask(struct node_recovered *r, const struct node_chain *c, uint32_t key_index)
{
    if (node_key_cache_find(c->known, &r->keys[key_index]))
        return;
    signed_of(&r->items[r->ask_count], &r->keys[key_index]);
    r->asked[r->ask_count++] = key_index;
}

const struct node_key *node_recovered_add(struct node_recovered *r, const struct node_chain *c,
                                          const struct exec_tx *tx)
{
    struct exec_signature found[SIGNATURES];
    const struct node_key *sender = &r->keys[r->count];
    const uint32_t room = r->cap - r->count < SIGNATURES ? r->cap - r->count : SIGNATURES;
    const uint32_t count = exec_tx_signatures(found, room, tx);
    TD_ASSERT(room > 0);
    TD_ASSERT(count > 0);
    for (uint32_t i = 0; i < count && i < room; i++) {
        fill_key(&r->keys[r->count], &found[i].digest, found[i].r, found[i].s, found[i].parity);
        recall_or_ask(r, c, r->count++);
    }
    return sender;
}

void node_recovered_recall(struct node_recovered *r, const struct node_chain *c)
{
    const uint32_t count = r->ask_count;
    r->ask_count = 0;
    for (uint32_t i = 0; i < count; i++)
        recall_or_ask(r, c, r->asked[i]);
}

/* Only execution shows which signatures count, so batches shrink by those that did not. */
static void recover_listed(struct node_chain *c, uint32_t key_index)
{
    struct node_recovered *r = c->recovered;
    for (; r->ask_next < r->ask_count && r->asked[r->ask_next] < key_index; r->ask_next++)
        r->unused += r->ask_next < r->ask_done;
    if (r->ask_next == r->ask_count || r->asked[r->ask_next] != key_index)
        return; /* it was remembered */
    const uint32_t at = r->ask_next++;
    if (++r->used % NODE_RECOVER_REGAIN == 0 && r->unused > 0)
        r->unused--;
    if (at >= r->ask_done) {
        const uint32_t threads = 1u + (c->pool != NULL ? (uint32_t)td_pool_threads(c->pool) : 0u);
        TD_ASSERT(r->unused < threads * NODE_RECOVER_BATCH);
        const uint32_t end = at + threads * NODE_RECOVER_BATCH - r->unused;
        r->ask_done = end < r->ask_count ? end : r->ask_count;
        (void)td_secp_recover_many(c->ledger.secp, r->ask_done - at > 1 ? c->pool : NULL,
                                   r->signers + at, r->items + at, r->ask_done - at);
    }
    answer(&r->keys[key_index], &r->signers[at]);
}

static bool tell_ledger(struct node_chain *c, uint8_t out_xy[64], const struct node_key *key)
{
    memcpy(out_xy, key->xy, sizeof key->xy);
    memcpy(c->ledger.nonce_y, key->nonce_y, sizeof key->nonce_y);
    return key->found;
}

/* The block asks in the order of the list and leaves some out: the search goes on where it was.
 * What is not in the list costs a walk over its rest, less than recovering it. */
bool node_chain_recovered(void *self, uint8_t out_xy[64], const struct td_hash *digest,
                          const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    struct node_chain *c = self;
    struct node_recovered *list = c->recovered;
    struct node_key key;
    fill_key(&key, digest, r, s, parity);
    for (uint32_t i = list->next; i < list->count; i++) {
        if (!node_key_same_signature(&list->keys[i], &key))
            continue;
        list->next = i + 1u;
        recover_listed(c, i);
        return tell_ledger(c, out_xy, &list->keys[i]);
    }
    if (!node_key_cache_find(c->known, &key))
        recover_one(c, &key);
    return tell_ledger(c, out_xy, &key);
}
