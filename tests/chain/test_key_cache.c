/* chain/blocks/key_cache.h.  Keys are numbered, and all have one digest, as equal transactions of
 * different senders do. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/core/rng.h"
#include "chain/blocks/key_cache.h"

#define MEMPOOL_TXS 65536u

static struct node_key key_of(uint32_t number)
{
    struct node_key key = {.digest = {{7}}, .found = number % 2u == 0};
    struct td_rng rng;
    td_rng_init(&rng, number);
    const uint64_t s = td_rng_below(&rng, UINT64_MAX);
    memcpy(key.s + sizeof key.s - sizeof s, &s, sizeof s);
    memcpy(key.xy, &number, sizeof number);
    return key;
}

static uint32_t count_known(struct node_key_cache *c, uint32_t first, uint32_t end)
{
    uint32_t known = 0;
    for (uint32_t number = first; number < end; number++) {
        const struct node_key want = key_of(number);
        struct node_key key = want;
        key.found = !want.found;
        memset(key.xy, 0xee, sizeof key.xy);
        known += node_key_cache_find(c, &key) && key.found == want.found &&
                 memcmp(key.xy, want.xy, sizeof key.xy) == 0;
    }
    return known;
}

Test(key_cache, a_whole_mempool_and_two_blocks_stay_and_the_oldest_go)
{
    const uint32_t capacity = node_key_cache_capacity(MEMPOOL_TXS), all = 3u * capacity;
    const uint32_t kept = MEMPOOL_TXS + 2u * TD_TXS_PER_BLOCK_MAX; /* parts fill unevenly */
    struct node_key_cache *c = node_key_cache_new(capacity);
    cr_expect_eq(count_known(c, 0, 100), 0);
    for (uint32_t number = 0; number < all; number++) {
        const struct node_key key = key_of(number);
        node_key_cache_put(c, &key);
    }
    cr_expect_eq(count_known(c, all - kept, all), kept);
    cr_expect_eq(count_known(c, 0, capacity), 0);
    cr_expect_eq(node_key_cache_capacity(UINT32_MAX), NODE_KEY_CACHE_MAX);
    node_key_cache_free(c);
}

Test(key_cache, a_key_answers_only_for_its_own_signature)
{
    struct node_key_cache *c = node_key_cache_new(1);
    struct node_key key = key_of(2), others[] = {key, key, key, key};
    node_key_cache_put(c, &key);
    others[0].digest.b[31] ^= 1u; /* none of these changes its bucket */
    others[1].r[0] ^= 1u;
    others[2].s[0] ^= 1u;
    others[3].parity ^= 1u;
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        cr_expect_not(node_key_cache_find(c, &others[i]), "%zu", i);
    cr_expect(node_key_cache_find(c, &key));
    node_key_cache_free(c);
}
