#include "testnet/dev/store.h"

#include <stdlib.h>
#include <string.h>

/* So many that a key rarely shares its bucket with one that every block changes. */
#define BUCKET_BITS 18u

_Static_assert(sizeof(struct dev_key) == 7u * sizeof(uint64_t), "keys are compared as bytes");

static uint32_t *bucket_of(const struct dev_store *s, const struct dev_key *key)
{
    uint64_t words[7], hash = 0;
    memcpy(words, key, sizeof words);
    for (size_t i = 0; i < 7u; i++)
        hash = (hash ^ hash >> 29 ^ words[i]) * UINT64_C(0x9e3779b97f4a7c15);
    return &s->buckets[hash >> (64u - BUCKET_BITS)];
}

static bool has_bytes(const struct dev_key *key)
{
    return key->kind == DEV_CODE || key->kind == DEV_HEADER;
}

const union dev_value *dev_store_find(const struct dev_store *s, const struct dev_key *key,
                                      uint64_t height)
{
    for (uint32_t n = s->count == 0 ? 0 : *bucket_of(s, key); n != 0;
         n = s->entries[n - 1u].older) {
        const struct dev_entry *e = &s->entries[n - 1u];
        if (e->height <= height && memcmp(&e->key, key, sizeof *key) == 0)
            return &e->value;
    }
    return NULL;
}

static bool reserve(struct dev_store *s)
{
    if (s->buckets == NULL)
        s->buckets = calloc((size_t)1 << BUCKET_BITS, sizeof *s->buckets);
    if (s->buckets == NULL || s->cap > UINT32_MAX / 2u)
        return false;
    if (s->count < s->cap)
        return true;
    const uint32_t cap = s->cap == 0 ? 1024u : 2u * s->cap;
    struct dev_entry *more = realloc(s->entries, cap * sizeof *more);
    if (more == NULL)
        return false;
    s->entries = more;
    s->cap = cap;
    return true;
}

enum td_error dev_store_add(struct dev_store *s, const struct dev_key *key, union dev_value value,
                            uint64_t height)
{
    if (!reserve(s))
        return TD_E_NOMEM;
    if (has_bytes(key)) {
        uint8_t *copy = malloc(value.bytes.len);
        if (copy == NULL)
            return TD_E_NOMEM;
        value.bytes.ptr = memcpy(copy, value.bytes.ptr, value.bytes.len);
    }
    uint32_t *bucket = bucket_of(s, key);
    s->entries[s->count++] = (struct dev_entry){*key, value, height, *bucket};
    *bucket = s->count;
    return TD_OK;
}

void dev_store_cut(struct dev_store *s, uint32_t count, uint64_t height)
{
    while (s->count > count || (s->count > 0 && s->entries[s->count - 1u].height > height)) {
        const struct dev_entry *e = &s->entries[--s->count];
        *bucket_of(s, &e->key) = e->older;
        if (has_bytes(&e->key))
            free((void *)(uintptr_t)e->value.bytes.ptr);
    }
}

void dev_store_reset(struct dev_store *s)
{
    dev_store_cut(s, 0, 0);
    free(s->entries);
    free(s->buckets);
    *s = (struct dev_store){.count = 0};
}
