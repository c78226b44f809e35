#include "executor/evm/run_codes.h"

#include "executor/tree.h"

static struct exec_key key_of(const void *owner, uint32_t i)
{
    const struct exec_run_codes *c = owner;
    return (struct exec_key){.word = c->codes[i].hash.b};
}

static bool has_hash(const void *owner, const void *hash, uint32_t i)
{
    return td_hash_eq(&((const struct exec_run_codes *)owner)->codes[i].hash, hash);
}

static uint32_t first_word(const struct td_hash *hash)
{
    uint32_t word;
    memcpy(&word, hash->b, sizeof word);
    return word;
}

struct exec_run_codes *exec_run_codes_new(struct td_arena *arena)
{
    struct exec_run_codes *c = td_arena_get(arena, EXEC_RUN_CODES_BYTES, 64);
    if (c == NULL)
        return NULL;
    *c = (struct exec_run_codes){.count = 0};
    td_arena_init(&c->arena, c + 1, EXEC_RUN_CODES_BYTES - sizeof *c);
    c->codes = td_arena_get(&c->arena, EXEC_RUN_CODES_MAX * sizeof *c->codes, 8);
    TD_ASSERT(c->codes != NULL);
    exec_index_init(&c->index, c, key_of, NULL);
    return c;
}

struct exec_run_code *exec_run_codes_find(struct exec_run_codes *c, const struct td_hash *hash)
{
    if (c == NULL)
        return NULL;
    const uint32_t i = exec_index_find(&c->index, first_word(hash), hash,
                                       (struct exec_key){.word = hash->b}, has_hash);
    return i == EXEC_INDEX_NONE ? NULL : &c->codes[i];
}

struct td_bytes exec_run_codes_intern(struct exec_run_codes *c, const struct td_hash *hash,
                                      struct td_bytes code)
{
    struct exec_run_code *e = exec_run_codes_find(c, hash);
    if (e != NULL)
        return e->bytes;
    if (c == NULL || c->full)
        return code;
    e = &c->codes[c->count];
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a table that is not full has room */
    *e = (struct exec_run_code){.hash = *hash, .bytes = code};
    exec_code_digest(&e->digest, code);
    c->full = !exec_index_add(&c->index, &c->arena, first_word(hash), c->count) ||
              ++c->count == EXEC_RUN_CODES_MAX;
    return code;
}
