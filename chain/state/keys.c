#include "chain/state/keys.h"

#include <stdlib.h>
#include <string.h>

bool node_key_list_reserve(struct node_key_list *l, uint32_t more)
{
    const uint64_t want = (uint64_t)l->count + more, cap = want + want / 4u + 16u;
    if (want <= l->cap)
        return true;
    struct node_key_entry *at = cap > UINT32_MAX ? NULL : realloc(l->at, cap * sizeof *at);
    if (at == NULL)
        return false;
    l->at = at;
    l->cap = (uint32_t)cap;
    return true;
}

static int by_prefix(const void *a, const void *b)
{
    const uint64_t x = node_key_entry_prefix(a), y = node_key_entry_prefix(b);
    return (x > y) - (x < y);
}

void node_key_list_sort(struct node_key_list *l)
{
    if (l->count > 1u)
        qsort(l->at, l->count, sizeof *l->at, by_prefix);
}

void node_key_list_merge(struct node_key_list *l, const struct node_key_list *from)
{
    struct node_key_list rest = *l; /* the entries that have not moved yet */
    for (uint32_t i = from->count; i > 0; i--) {
        const uint32_t rank = node_key_list_rank(&rest, node_key_entry_prefix(&from->at[i - 1u]));
        memmove(l->at + rank + i, l->at + rank, (rest.count - rank) * sizeof *l->at);
        l->at[rank + i - 1u] = from->at[i - 1u];
        rest.count = rank;
    }
    l->count += from->count;
}

uint32_t node_key_list_rank(const struct node_key_list *l, uint64_t prefix)
{
    uint32_t low = 0, high = l->count;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2u;
        if (node_key_entry_prefix(&l->at[middle]) <= prefix)
            low = middle + 1u;
        else
            high = middle;
    }
    return low;
}

void node_key_list_free(struct node_key_list *l)
{
    free(l->at);
    *l = (struct node_key_list){.at = NULL};
}
