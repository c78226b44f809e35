/* The map of keys: a table in memory that proposes the leaf of nearly every key of a large page
 * log, so that finding a leaf reads nothing (docs/adr/0088-map-of-keys.md).
 *
 *     table of keys ─▶ [thread: keys] ─┐
 *     new leaves, when they are applied ┴─▶ map ─▶ a leaf's number, which the caller checks
 *
 * 1. No result depends on it.  It may lack a key or propose a wrong leaf.
 * 2. It is read and changed under the state's lock. */
#pragma once

#include "chain/state/keys.h"

struct node_state;
struct node_key_map;

/* Replaces s->log->keys by a map for all of the state's leaves and a quarter more, which a thread
 * then fills.  The executing thread calls it without the lock.  Without memory there is no map. */
void node_key_map_renew(struct node_state *s);
/* Stops that thread, so the caller holds no lock.  NULL is allowed, here and below. */
void node_key_map_free(struct node_key_map *m);
/* Tells whether the thread is still at work. */
bool node_key_map_filling(const struct node_key_map *m);

/* Enters leaves.  One whose neighbourhood in the map is full is left out. */
void node_key_map_add(struct node_key_map *m, const struct node_key_entry *entries, uint32_t count);
/* Has the processor fetch what node_key_map_find will read. */
void node_key_map_prefetch(const struct node_key_map *m, const struct td_p2_digest *key);
/* Gives the leaf that probably has this key, or EXEC_TREE_NONE. */
uint32_t node_key_map_find(const struct node_key_map *m, const struct td_p2_digest *key);
