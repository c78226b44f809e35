/* Entries of the index that leads from a key to its leaf, in sorted lists. */
#pragma once

#include "chain/state/leaf.h"

/* node_key_prefix in halves, so that an entry takes 12 bytes. */
struct node_key_entry {
    uint32_t high, low, index;
};

struct node_key_list {
    struct node_key_entry *at; /* [cap], malloc'ed */
    uint32_t count, cap;
};

static inline struct node_key_entry node_key_entry_of(const struct td_p2_digest *key,
                                                      uint32_t index)
{
    return (struct node_key_entry){key->e[0].v, key->e[1].v, index};
}

static inline uint64_t node_key_entry_prefix(const struct node_key_entry *e)
{
    return (uint64_t)e->high << 31 | e->low;
}

/* Room for `more` entries; false without memory. */
bool node_key_list_reserve(struct node_key_list *l, uint32_t more);
void node_key_list_sort(struct node_key_list *l);
/* Adds the sorted list `from`, for which there is room. */
void node_key_list_merge(struct node_key_list *l, const struct node_key_list *from);
/* How many entries have a prefix up to `prefix`. */
uint32_t node_key_list_rank(const struct node_key_list *l, uint64_t prefix);
void node_key_list_free(struct node_key_list *l);
