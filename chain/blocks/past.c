#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdlib.h>
#include <string.h>

#include "base/host/secret.h"
#include "chain/blocks/chain_internal.h"

/* Where an older value is: the block that replaced it, and its number among that block's, from 1.
 * No block changes 2^24 things, no chain has 2^40 blocks. */
#define ENTRY_BITS 24u
/* NODE_PAST_BYTES hold 1.3 million entries at most. */
#define BUCKET_BITS 18u
#define BUCKETS ((size_t)1 << BUCKET_BITS)

__extension__ typedef unsigned __int128 u128;

static uint64_t link_to(uint64_t block, uint32_t entry)
{
    return block << ENTRY_BITS | (entry + 1u);
}

static uint64_t block_of(uint64_t link)
{
    return link >> ENTRY_BITS;
}

static uint32_t entry_of(uint64_t link)
{
    return (uint32_t)(link & ((1u << ENTRY_BITS) - 1u)) - 1u;
}

/* slot NULL: the account's.  NH (Black et al., UMAC, 1999) under a secret, so that nobody can
 * choose keys that share a bucket. */
static uint64_t *bucket_of(const struct node_past *p, const struct td_addr *addr,
                           const struct exec_u256 *slot)
{
    uint64_t words[8] = {0};
    u128 sum = 0;
    memcpy(words, addr->b, TD_ADDR_BYTES);
    if (slot != NULL)
        memcpy(words + 3, slot->w, sizeof slot->w);
    for (size_t i = 0; i < 8u; i += 2)
        sum += (u128)(words[i] + p->secret[i]) * (words[i + 1u] + p->secret[i + 1u]);
    const uint64_t mixed = ((uint64_t)sum ^ (uint64_t)(sum >> 64)) * (p->secret[0] | 1u);
    return &p->buckets[(slot == NULL ? 0 : BUCKETS) + (mixed >> (64u - BUCKET_BITS))];
}

bool node_past_init(struct node_past *p)
{
    td_secret_random(p->secret, sizeof p->secret);
    p->buckets = calloc(2u * BUCKETS, sizeof *p->buckets); /* touched as it fills */
    return p->buckets != NULL;
}

/* ---- writing */

struct node_past_block *node_past_block_new(uint32_t accounts, uint32_t slots)
{
    size_t bytes = sizeof(struct node_past_block) + accounts * sizeof(struct node_past_account) +
                   slots * sizeof(struct node_past_slot);
    struct node_past_block *b = malloc(bytes);
    if (b == NULL || accounts >> ENTRY_BITS != 0 || slots >> ENTRY_BITS != 0) {
        free(b);
        return NULL;
    }
    b->bytes = bytes;
    b->account_count = accounts;
    b->slot_count = slots;
    b->accounts = (struct node_past_account *)(b + 1);
    b->slots = (struct node_past_slot *)(b->accounts + accounts);
    return b;
}

struct node_past_block *node_past_of_block(const struct node_ledger *l)
{
    const struct exec_state *s = l->result.state;
    uint32_t accounts = 0, slots = 0;
    for (uint32_t i = 0; i < exec_state_account_count(s); i++)
        accounts += node_ledger_account_changed(exec_state_account_at(s, i));
    for (uint32_t i = 0; i < exec_state_slot_count(s); i++)
        slots += node_ledger_slot_changed(exec_state_slot_at(s, i));
    struct node_past_block *b = node_past_block_new(accounts, slots);
    if (b == NULL)
        return NULL;
    b->point = (struct node_chain_point){l->cursor, l->batch};
    struct node_past_account *a = b->accounts;
    struct node_past_slot *x = b->slots;
    for (uint32_t i = 0; i < exec_state_account_count(s); i++) {
        const struct exec_state_account *from = exec_state_account_at(s, i);
        if (node_ledger_account_changed(from))
            *a++ = (struct node_past_account){.addr = from->addr, .value = from->original};
    }
    for (uint32_t i = 0; i < exec_state_slot_count(s); i++) {
        const struct exec_state_slot *from = exec_state_slot_at(s, i);
        if (node_ledger_slot_changed(from))
            *x++ = (struct node_past_slot){
                .addr = from->addr, .slot = from->slot, .value = from->original};
    }
    return b;
}

static void drop_oldest(struct node_past *p, uint64_t newest)
{
    struct node_past_block **at = &p->ring[(newest - p->count + 1u) % NODE_PAST_BLOCKS];
    p->bytes -= (*at)->bytes;
    p->count--;
    free(*at);
    *at = NULL;
}

static void hang(struct node_past *p, uint64_t number, struct node_past_block *b)
{
    for (uint32_t i = 0; i < b->account_count; i++) {
        uint64_t *bucket = bucket_of(p, &b->accounts[i].addr, NULL);
        b->accounts[i].older = *bucket;
        *bucket = link_to(number, i);
    }
    for (uint32_t i = 0; i < b->slot_count; i++) {
        uint64_t *bucket = bucket_of(p, &b->slots[i].addr, &b->slots[i].slot);
        b->slots[i].older = *bucket;
        *bucket = link_to(number, i);
    }
}

void node_past_add(struct node_past *p, uint64_t newest, struct node_past_block *b)
{
    size_t more = b == NULL ? 0 : b->bytes;
    while (p->count > 0 &&
           (b == NULL || p->count == NODE_PAST_BLOCKS || p->bytes + more > NODE_PAST_BYTES))
        drop_oldest(p, newest - 1u);
    if (b == NULL)
        return;
    hang(p, newest, b);
    p->ring[newest % NODE_PAST_BLOCKS] = b;
    p->bytes += more;
    p->count++;
}

void node_past_free(struct node_past *p)
{
    for (uint32_t i = 0; i < NODE_PAST_BLOCKS; i++) {
        free(p->ring[i]);
        p->ring[i] = NULL;
    }
    free(p->buckets);
}

/* ---- reading.  A link to a block that was dropped is never followed: only those behind `number`
 * are, and all of these are held. */

bool node_past_account_at(struct exec_account *out, const struct node_past *p, uint64_t number,
                          const struct td_addr *addr)
{
    bool found = false;
    for (uint64_t link = *bucket_of(p, addr, NULL); block_of(link) > number;) {
        const struct node_past_account *a =
            &p->ring[block_of(link) % NODE_PAST_BLOCKS]->accounts[entry_of(link)];
        if (td_addr_eq(&a->addr, addr)) {
            *out = a->value;
            found = true;
        }
        link = a->older;
    }
    return found;
}

bool node_past_slot_at(struct exec_u256 *out, const struct node_past *p, uint64_t number,
                       const struct td_addr *addr, const struct exec_u256 *slot)
{
    bool found = false;
    for (uint64_t link = *bucket_of(p, addr, slot); block_of(link) > number;) {
        const struct node_past_slot *x =
            &p->ring[block_of(link) % NODE_PAST_BLOCKS]->slots[entry_of(link)];
        if (td_addr_eq(&x->addr, addr) && exec_u256_eq(&x->slot, slot)) {
            *out = x->value;
            found = true;
        }
        link = x->older;
    }
    return found;
}
