/* Keeps the seeds that have reached something new, and varies them at the moment when they did.
 * What few runs have reached is likeliest to hide what none has, so it is varied most.
 *
 *     CORPUS/OPTIONS/SEED.json   the `reached` of that seed's report
 *
 * OPTIONS is a hash of all else that decides what a seed stands for. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/folder.h"
#include "testnet/virtual/swarm/hunt.h"

constexpr uint64_t FRESH_RUNS = 20; /* that come first, unless the corpus has as many */
constexpr uint32_t ATTEMPTS = 16;   /* to find a variation that has not run */
constexpr size_t NAME_BYTES = 32;

/* Returns whether the run has reached something new. */
static bool learn(struct hunt_search *s, const char *seed, json_t *reached)
{
    const char *key;
    json_t *where;
    bool is_new = false;
    json_object_foreach(reached, key, where)
    {
        const json_int_t count = json_integer_value(json_object_get(s->seen, key));
        is_new |= count == 0;
        (void)json_object_set_new(s->seen, key, json_integer(count + 1));
    }
    (void)json_object_set_new(s->tried, seed, json_true());
    s->runs++;
    return is_new;
}

static void name_folder(struct hunt_search *s, const struct hunt_swarm *swarm)
{
    const struct hunt_recipe *recipe = &swarm->recipe;
    const uint32_t numbers[] = {recipe->faults, recipe->seconds, recipe->old[0] != '\0'};
    struct td_keccak k;
    struct td_hash hash;
    td_keccak_init(&k);
    td_keccak_update(&k, numbers, sizeof numbers);
    td_keccak_update(&k, swarm->modes, swarm->mode_count * sizeof swarm->modes[0]);
    if (recipe->team != NULL) {
        td_keccak_update(&k, recipe->team->tables, strlen(recipe->team->tables));
        td_keccak_update(&k, recipe->team->network, strlen(recipe->team->network));
    }
    td_keccak_final(&k, &hash);
    (void)snprintf(s->folder, sizeof s->folder, "%.3900s/%02x%02x%02x%02x", swarm->corpus,
                   hash.b[0], hash.b[1], hash.b[2], hash.b[3]);
}

static int is_entry(const struct dirent *entry)
{
    const size_t digits = strspn(entry->d_name, "0123456789");
    return digits > 0 && digits < 20 && strcmp(entry->d_name + digits, ".json") == 0;
}

int hunt_search_init(struct hunt_search *s, const struct hunt_swarm *swarm)
{
    char path[NODE_PATH_BYTES];
    struct dirent **entries;
    *s = (struct hunt_search){
        .seen = json_object(), .corpus = json_object(), .tried = json_object()};
    td_rng_init(&s->rng, swarm->first);
    if (swarm->corpus == NULL)
        return 0;
    name_folder(s, swarm);
    const int count = td_folder_make(s->folder, NULL) == 0
                          ? scandir(s->folder, &entries, is_entry, alphasort)
                          : -1;
    for (int i = 0; i < count; i++) {
        char *name = entries[i]->d_name;
        json_t *reached = json_load_file(hunt_path(path, s->folder, name), 0, NULL);
        *strchr(name, '.') = '\0';
        if (json_is_object(reached)) { /* else only a hint is lost, and is found again */
            (void)learn(s, name, reached);
            (void)json_object_set(s->corpus, name, reached);
        }
        json_decref(reached);
        free(entries[i]);
    }
    if (count >= 0)
        free((void *)entries);
    return count >= 0 ? 0 : -1;
}

void hunt_search_add(struct hunt_search *s, uint64_t seed, const json_t *report)
{
    char name[NAME_BYTES];
    json_t *reached = json_object_get(report, "reached");
    (void)snprintf(name, sizeof name, "%" PRIu64, seed);
    if (learn(s, name, reached))
        (void)json_object_set(s->corpus, name, reached);
}

int hunt_search_save(const struct hunt_search *s)
{
    char name[NAME_BYTES], path[NODE_PATH_BYTES];
    const char *seed;
    json_t *reached;
    json_object_foreach(s->folder[0] != '\0' ? s->corpus : NULL, seed, reached)
    {
        (void)snprintf(name, sizeof name, "%s.json", seed);
        if (json_dump_file(reached, hunt_path(path, s->folder, name), JSON_SORT_KEYS) != 0)
            return -1;
    }
    return 0;
}

/* Picks a seed and a thing that it has reached, with odds that fall with the square of how many
 * runs have reached that. */
static uint64_t vary_one(struct hunt_search *s, struct hunt_recipe recipe)
{
    const char *seed, *key;
    json_t *reached, *where, *picked = NULL;
    uint64_t total = 0;
    json_object_foreach(s->corpus, seed, reached)
    {
        json_object_foreach(reached, key, where)
        {
            const uint64_t runs = (uint64_t)json_integer_value(json_object_get(s->seen, key));
            const uint64_t weight = (UINT64_C(1) << 40) / runs / runs;
            total += weight;
            if (td_rng_below(&s->rng, total) < weight) {
                recipe.seed = strtoull(seed, NULL, 10);
                picked = where;
            }
        }
    }
    const json_t *ms = json_object_get(picked, "ms"), *node = json_object_get(picked, "node");
    return hunt_vary(&recipe, ms != NULL ? json_integer_value(ms) : -1,
                     node != NULL ? (uint32_t)json_integer_value(node) : UINT32_MAX,
                     td_rng_u64(&s->rng));
}

uint64_t hunt_search_next(struct hunt_search *s, const struct hunt_recipe *recipe, uint64_t fresh)
{
    char name[NAME_BYTES];
    const bool varies =
        s->runs >= FRESH_RUNS && json_object_size(s->corpus) > 0 && td_rng_below(&s->rng, 2) == 0;
    for (uint32_t i = 0; varies && i < ATTEMPTS; i++) {
        const uint64_t seed = vary_one(s, *recipe);
        (void)snprintf(name, sizeof name, "%" PRIu64, seed);
        if (json_object_get(s->tried, name) == NULL) {
            (void)json_object_set_new(s->tried, name, json_true());
            return seed;
        }
    }
    return fresh;
}

void hunt_search_free(struct hunt_search *s)
{
    json_decref(s->seen);
    json_decref(s->corpus);
    json_decref(s->tried);
}
