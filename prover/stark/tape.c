#include "prover/stark/tape.h"

#include <stdlib.h>
#include <string.h>

#define STATE_BYTES (TD_P2_WIDTH * sizeof(struct td_kb))

struct prv_tape prv_tape_new(size_t bytes)
{
    struct td_kb *words = malloc(bytes);
    return (struct prv_tape){.words = words, .cap = words != NULL ? bytes / sizeof *words : 0};
}

void prv_tape_free(struct prv_tape *t)
{
    free(t->words);
    *t = (struct prv_tape){};
}

struct td_kb *prv_tape_add(struct prv_tape *t, const struct td_kb state[TD_P2_WIDTH], size_t count)
{
    if (t == NULL || t->cap - t->count < TD_P2_WIDTH + count)
        return NULL;
    struct td_kb *entry = memcpy(t->words + t->count, state, STATE_BYTES);
    t->count += TD_P2_WIDTH + count;
    return entry + TD_P2_WIDTH;
}

const struct td_kb *prv_tape_take(struct prv_tape *rest, const struct td_kb state[TD_P2_WIDTH],
                                  size_t count)
{
    if (rest->count < TD_P2_WIDTH + count || memcmp(rest->words, state, STATE_BYTES) != 0)
        return NULL;
    rest->words += TD_P2_WIDTH + count;
    rest->count -= TD_P2_WIDTH + count;
    return rest->words - count;
}
