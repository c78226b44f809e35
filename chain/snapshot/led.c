#include "chain/snapshot/led.h"

#include <string.h>

static bool agrees(const struct bft_leaders *table, const struct node_led *led, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (bft_leaders_at(table, led[i].round) != led[i].proposer)
            return false;
    return true;
}

enum node_led_verdict node_led_judge(const struct bft_set *set, const struct bft_bitmap *excluded,
                                     const struct td_hash *seed, const struct node_led *led,
                                     uint32_t count)
{
    struct bft_leaders table, other;
    bft_leaders_init(&table, set, excluded, seed);
    if (!agrees(&table, led, count))
        return NODE_LED_OTHERWISE;
    for (uint32_t i = 0; i < set->count && set->epoch > 0; i++) { /* epoch 0 excludes nobody */
        struct bft_bitmap one_off = *excluded;
        one_off.word[i / 64u] ^= UINT64_C(1) << i % 64u;
        if (3u * bft_set_weight(set, &one_off) >= set->total)
            continue; /* no epoch excludes so many */
        bft_leaders_init(&other, set, &one_off, seed);
        if (memcmp(&other, &table, sizeof table) != 0 && agrees(&other, led, count))
            return NODE_LED_UNSURE;
    }
    return NODE_LED_SO;
}
