#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdlib.h>

#include "executor/system.h"
#include "node/chain/chain_internal.h"

/* Where an older value is: the block that replaced it, and its number among that block's, from 1.
 * No block changes 2^24 things, no chain has 2^40 blocks. */
#define ENTRY_BITS 24u

uint64_t node_past_link(uint64_t block, uint32_t entry)
{
    return block << ENTRY_BITS | (entry + 1u);
}

uint64_t node_past_link_block(uint64_t link)
{
    return link >> ENTRY_BITS;
}

static uint32_t entry_of(uint64_t link)
{
    return (uint32_t)(link & ((1u << ENTRY_BITS) - 1u)) - 1u;
}

static const struct node_past_block *find(const struct node_past *p, uint64_t link)
{
    return p->ring[node_past_link_block(link) % NODE_PAST_BLOCKS];
}

const struct node_past_account *node_past_account(const struct node_past *p, uint64_t link)
{
    return &find(p, link)->accounts[entry_of(link)];
}

const struct node_past_slot *node_past_slot(const struct node_past *p, uint64_t link)
{
    return &find(p, link)->slots[entry_of(link)];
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
            *a++ = (struct node_past_account){.value = from->original};
    }
    for (uint32_t i = 0; i < exec_state_slot_count(s); i++) {
        const struct exec_state_slot *from = exec_state_slot_at(s, i);
        if (node_ledger_slot_changed(from))
            *x++ = (struct node_past_slot){.value = from->original};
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

/* Hang the block's values into the chains that begin at the ledger's items. */
static void hang(const struct node_ledger *l, struct node_past_block *b)
{
    const struct exec_state *s = l->result.state;
    uint32_t account = 0, slot = 0;
    for (uint32_t i = 0; i < exec_state_account_count(s); i++) {
        const struct exec_state_account *x = exec_state_account_at(s, i);
        if (!node_ledger_account_changed(x))
            continue;
        struct node_ledger_account *item = node_ledger_account_item(l, &x->addr);
        b->accounts[account].older = item->older;
        item->older = node_past_link(l->cursor.number, account++);
    }
    for (uint32_t i = 0; i < exec_state_slot_count(s); i++) {
        const struct exec_state_slot *x = exec_state_slot_at(s, i);
        if (!node_ledger_slot_changed(x))
            continue;
        struct node_ledger_slot *item = node_ledger_slot_item(l, &x->addr, &x->slot);
        b->slots[slot].older = item->older;
        item->older = node_past_link(l->cursor.number, slot++);
    }
}

void node_past_add(struct node_past *p, const struct node_ledger *l, struct node_past_block *b)
{
    uint64_t newest = l->cursor.number;
    size_t more = b == NULL ? 0 : b->bytes;
    while (p->count > 0 &&
           (b == NULL || p->count == NODE_PAST_BLOCKS || p->bytes + more > NODE_PAST_BYTES))
        drop_oldest(p, newest - 1u);
    if (b == NULL)
        return;
    hang(l, b);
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
    p->count = 0;
    p->bytes = 0;
}

/* ---- reading.  A link to a block that was dropped is never followed: only those behind `number`
 * are, and all of these are held. */

uint64_t node_chain_oldest(const struct node_chain *c)
{
    return c->ledger.cursor.number - c->past.count;
}

static bool is_known(const struct node_chain *c, uint64_t number)
{
    return number >= node_chain_oldest(c) && number <= c->ledger.cursor.number;
}

enum td_error node_chain_point_at(const struct node_chain *c, uint64_t number,
                                  struct node_chain_point *out)
{
    if (!is_known(c, number))
        return TD_E_NOTFOUND;
    if (number == c->ledger.cursor.number)
        *out = (struct node_chain_point){c->ledger.cursor, c->ledger.batch};
    else
        *out = c->past.ring[(number + 1u) % NODE_PAST_BLOCKS]->point;
    return TD_OK;
}

enum td_error node_chain_account_at(const struct node_chain *c, uint64_t number,
                                    const struct td_addr *addr, struct exec_account *out)
{
    *out = (struct exec_account){.code_hash = EXEC_EMPTY_CODE_HASH};
    if (!is_known(c, number))
        return TD_E_NOTFOUND;
    const struct node_ledger_account *item = node_ledger_account_item(&c->ledger, addr);
    if (item == NULL)
        return TD_OK; /* no block ever changed it */
    *out = item->data;
    for (uint64_t link = item->older; node_past_link_block(link) > number;) {
        const struct node_past_account *a = node_past_account(&c->past, link);
        *out = a->value;
        link = a->older;
    }
    return TD_OK;
}

enum td_error node_chain_slot_at(const struct node_chain *c, uint64_t number,
                                 const struct td_addr *addr, const struct exec_u256 *slot,
                                 struct exec_u256 *out)
{
    *out = exec_u256_of(0);
    if (!is_known(c, number))
        return TD_E_NOTFOUND;
    struct node_chain_point then;
    enum td_error err = TD_OK;
    if (td_addr_eq(addr, &EXEC_HISTORY_ADDRESS) && node_chain_point_at(c, number, &then) == TD_OK &&
        exec_recent_slot(c->ledger.recent, &then.cursor, addr, slot, out, &err))
        return err;
    const struct node_ledger_slot *item = node_ledger_slot_item(&c->ledger, addr, slot);
    if (item == NULL)
        return TD_OK;
    *out = item->value;
    for (uint64_t link = item->older; node_past_link_block(link) > number;) {
        const struct node_past_slot *x = node_past_slot(&c->past, link);
        *out = x->value;
        link = x->older;
    }
    return TD_OK;
}
