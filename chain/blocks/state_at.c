/* The state after any block that the node knows: the newest from chain/state, recent ones through
 * what past.c remembers, and older ones from an archive node's history. */
#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include "chain/blocks/chain_internal.h"
#include "executor/history.h"
#include "executor/system.h"

static uint64_t newest(const struct node_chain *c)
{
    return c->ledger.cursor.number;
}

static bool is_recent(const struct node_chain *c, uint64_t number)
{
    return number <= newest(c) && newest(c) - number <= c->past.count;
}

uint64_t node_chain_oldest(const struct node_chain *c)
{
    const uint64_t recent = newest(c) - c->past.count;
    return c->history_from < recent ? c->history_from : recent;
}

bool node_chain_is_archive(const struct node_chain *c)
{
    return c->history_from != UINT64_MAX;
}

uint64_t node_chain_oldest_proof(const struct node_chain *c)
{
    return c->history_from < newest(c) ? c->history_from : newest(c);
}

enum td_error node_chain_point_at(const struct node_chain *c, uint64_t number,
                                  struct node_chain_point *out)
{
    uint8_t memory[NODE_CURSOR_BYTES_MAX];
    struct td_arena arena;
    struct td_bytes row;
    if (is_recent(c, number)) {
        *out = number == newest(c) ? (struct node_chain_point){c->ledger.cursor, c->ledger.batch}
                                   : c->past.ring[(number + 1u) % NODE_PAST_BLOCKS]->point;
        return TD_OK;
    }
    if (number < c->history_from || number > newest(c))
        return TD_E_NOTFOUND;
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err = node_state_point(c->state, &row, number, &arena);
    return err == TD_OK ? node_cursor_decode(&out->cursor, &out->batch, row) : err;
}

static enum td_error past_of(struct node_state_past *out, const struct node_chain *c,
                             uint64_t number, bool off)
{
    struct node_chain_point point;
    const enum td_error err = node_chain_point_at(c, number, &point);
    if (err == TD_OK)
        *out = (struct node_state_past){number, {point.cursor.tree_root, point.cursor.leaf_count}};
    if (err == TD_OK && off)
        out->head = point.cursor.off_tree;
    return err;
}

enum td_error node_chain_account_at(const struct node_chain *c, uint64_t number,
                                    const struct td_addr *addr, struct exec_account *out)
{
    struct node_state_past when;
    *out = (struct exec_account){.code_hash = EXEC_EMPTY_CODE_HASH};
    if (is_recent(c, number))
        return node_past_account_at(out, &c->past, number, addr)
                   ? TD_OK
                   : node_state_account(c->state, out, NULL, addr);
    const enum td_error err = past_of(&when, c, number, false);
    return err == TD_OK ? node_state_account(c->state, out, &when, addr) : err;
}

/* A slot of the history contract whose hash has left the recent ones.  An archive has it in that
 * block's point. */
static enum td_error old_hash(const struct node_chain *c, const struct exec_cursor *then,
                              const struct exec_u256 *slot, struct exec_u256 *out)
{
    struct node_chain_point point;
    uint64_t number;
    if (exec_history_find(then, then->number, slot, &number) != EXEC_HISTORY_CHAIN)
        return TD_E_NOTFOUND;
    const enum td_error err = node_chain_point_at(c, number, &point);
    if (err == TD_OK)
        exec_u256_from_be(out, exec_cursor_hash(&point.cursor)->b, TD_HASH_BYTES);
    return err;
}

enum td_error node_chain_slot_at(const struct node_chain *c, uint64_t number,
                                 const struct td_addr *addr, const struct exec_u256 *slot,
                                 struct exec_u256 *out)
{
    struct node_state_past when;
    struct node_chain_point then;
    enum td_error err = TD_OK;
    *out = exec_u256_of(0);
    if (td_addr_eq(addr, &EXEC_HISTORY_ADDRESS) && node_chain_point_at(c, number, &then) == TD_OK &&
        exec_recent_slot(c->ledger.recent, &then.cursor, addr, slot, out, &err))
        return err == TD_E_NOTFOUND ? old_hash(c, &then.cursor, slot, out) : err;
    struct exec_account owner = {.da_off = false};
    if (c->ledger.cursor.off_tree.leaf_count > 1u &&
        (err = node_chain_account_at(c, number, addr, &owner)) != TD_OK)
        return err;
    struct node_state *state = owner.da_off ? c->off_state : c->state;
    if (state == NULL)
        return TD_E_UNSUPPORTED;
    if (is_recent(c, number))
        return node_past_slot_at(out, &c->past, number, addr, slot)
                   ? TD_OK
                   : node_state_slot(state, out, NULL, addr, slot);
    err = past_of(&when, c, number, owner.da_off);
    return err == TD_OK ? node_state_slot(state, out, &when, addr, slot) : err;
}

enum td_error node_chain_proof_at(const struct node_chain *c, uint64_t number, bool off,
                                  const struct td_p2_digest *key, struct exec_tree_place *place,
                                  struct td_p2_digest siblings[EXEC_TREE_DEPTH])
{
    struct node_state_past when;
    struct node_state *state = off ? c->off_state : c->state;
    if (state == NULL)
        return TD_E_UNSUPPORTED;
    if (number == newest(c))
        return node_state_proof(state, place, siblings, NULL, key);
    const enum td_error err =
        number < c->history_from ? TD_E_NOTFOUND : past_of(&when, c, number, off);
    return err == TD_OK ? node_state_proof(state, place, siblings, &when, key) : err;
}

enum td_error node_chain_account(struct node_chain *c, const struct td_addr *addr,
                                 struct exec_account *out)
{
    return node_state_account(c->state, out, NULL, addr);
}

enum td_error node_chain_code(const struct node_chain *c, const struct td_hash *hash,
                              struct td_arena *arena, struct td_bytes *out)
{
    return node_state_code(c->state, out, hash, arena);
}

void node_chain_state_stats(const struct node_chain *c, struct node_state_stats *out)
{
    node_state_stats(c->state, out);
    if (c->off_state == NULL)
        return;
    struct node_state_stats off;
    node_state_stats(c->off_state, &off);
    out->errors += off.errors;
}
