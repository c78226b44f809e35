/* The scenarios that seeds stand for, and the search among them. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/list.h"
#include "testnet/faults/mistakes.h"
#include "testnet/virtual/swarm/hunt.h"

static struct scenario s;

static void expand(const struct hunt_recipe *recipe)
{
    struct node_toml_error why;
    char *text = hunt_generate(recipe);
    cr_assert_eq(scenario_parse(&s, &why, td_bytes_of_text(text)), TD_OK, "seed %lu, line %u: %s",
                 recipe->seed, why.line, why.text);
    free(text);
}

static struct hunt_recipe usual(uint64_t seed)
{
    return (struct hunt_recipe){.seed = seed,
                                .mode = (enum hunt_mode)(seed % HUNT_OLD),
                                .faults = 12,
                                .seconds = 90,
                                .old = ""};
}

Test(swarm, reads_all_that_it_writes)
{
    static const uint32_t SIZES[][2] = {{HUNT_FAULTS_MAX, 90}, {30, 10}, {0, 10}, {12, 3000}};
    for (uint64_t seed = 0; seed < 88; seed++) {
        struct hunt_recipe recipe = usual(seed);
        recipe.faults = SIZES[seed % 4][0];
        recipe.seconds = SIZES[seed % 4][1];
        recipe.seed = hunt_vary(&recipe, (int64_t)seed * 1000, (uint32_t)seed % 9, seed);
        expand(&recipe);
    }
}

static uint32_t stake_of(uint64_t nodes)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < SCENARIO_OPTIONS; i++)
        for (uint32_t node = 0; strcmp(scenario_option_keys[i].key, "stake") == 0 && node < s.nodes;
             node++)
            sum += testnet_nodes_have(nodes, node)
                       ? (uint32_t)s.options[i].text[2 * (size_t)node] - '0'
                       : 0;
    return sum;
}

Test(swarm, has_all_of_the_fault_model)
{
    constexpr uint32_t SEEDS = 400;
    uint32_t lying = 0, largest = 0, exits = 0, outages = 0, reorgs = 0, victims = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        const struct hunt_recipe recipe = usual(seed);
        uint64_t liars = 0, leavers = 0;
        uint32_t own_reorgs = 0;
        expand(&recipe);
        for (const struct scenario_fault *f = s.faults; f < s.faults + s.fault_count; f++) {
            liars |= f->fault.kind == TESTNET_FAULT_BYZ ? f->fault.a : 0;
            leavers |= strcmp(f->fault.word, "exit") == 0 ? f->fault.a : 0;
            outages += strcmp(f->fault.word, "outage") == 0 && f->for_ms > 60'000;
            own_reorgs += strcmp(f->fault.word, "reorg") == 0;
            victims |= 1u << f->victim;
        }
        cr_assert(liars == 0 || 3 * stake_of(liars) < stake_of(~leavers), "seed %lu", seed);
        for (uint32_t i = 0; i < s.user_count; i++)
            cr_assert(s.users[i].is_on_second || (s.users[i].nodes & liars) == 0, "seed %lu", seed);
        lying += liars != 0;
        exits += leavers != 0;
        reorgs += own_reorgs >= 8;
        largest = s.nodes > largest ? s.nodes : largest;
    }
    cr_expect_geq(lying, SEEDS / 4);
    cr_expect_eq(largest, 10);
    cr_expect(exits > 0 && outages > SEEDS / 20 && reorgs > SEEDS / 20);
    cr_expect_eq(victims, 1u << SCENARIO_NETWORK | 1u << SCENARIO_ANSWERS | 1u << SCENARIO_USERS);
}

Test(swarm, has_each_rare_trouble_in_200_seeds)
{
    const char *words = TESTNET_MISTAKE_WORDS " fork bad-logs pool-full tx-size rot flip garble"
                                              " newer flood no-blobs no-forwarder lost-logs";
    char word[TESTNET_FAULT_WORD];
    uint32_t counts[64] = {};
    for (uint64_t seed = 1; seed <= 200; seed++) {
        const struct hunt_recipe recipe = usual(seed);
        const char *rest = words;
        expand(&recipe);
        for (size_t i = 0; td_list_next(word, sizeof word, &rest, TD_LIST_WORDS); i++)
            for (uint32_t k = 0; k < s.fault_count; k++)
                counts[i] += strcmp(s.faults[k].fault.word, word) == 0;
    }
    for (size_t i = 0; td_list_next(word, sizeof word, &words, TD_LIST_WORDS); i++)
        cr_expect_geq(counts[i], 3, "%s", word);
}

Test(swarm, varies_a_seed_only_from_that_moment_on)
{
    struct hunt_recipe recipe = usual(22);
    for (int64_t at_ms = 30'000; at_ms <= 60'000; at_ms += 30'000) {
        char *before = hunt_generate(&recipe);
        expand(&recipe);
        const uint32_t count = s.fault_count;
        recipe.seed = hunt_vary(&recipe, at_ms, 2, 5);
        char *after = hunt_generate(&recipe);
        expand(&recipe);
        cr_expect(strncmp(before, after, strlen(before)) == 0 && (recipe.seed & UINT32_MAX) == 22);
        cr_assert_gt(s.fault_count, count);
        cr_expect(s.faults[count].fault.a == 1u << 2 &&
                  llabs(s.faults[count].at_ms - at_ms) < 1500);
        free(before);
        free(after);
    }
}

Test(swarm, searches_where_few_seeds_have_been)
{
    const struct hunt_swarm swarm = {.recipe = usual(0)};
    struct hunt_search search;
    uint32_t fresh = 0, of_rare = 0;
    cr_assert_eq(hunt_search_init(&search, &swarm), 0);
    for (uint64_t seed = 1; seed <= 20; seed++) {
        json_t *report =
            json_pack("{s:{s:{s:i}}}", "reached", seed == 7 ? "rare" : "common", "ms", 40'000);
        cr_expect_eq(hunt_search_next(&search, &swarm.recipe, seed), seed);
        hunt_search_add(&search, seed, report);
        json_decref(report);
    }
    cr_expect_eq(json_object_size(search.corpus), 2);
    for (uint32_t i = 0; i < 40; i++) {
        const uint64_t seed = hunt_search_next(&search, &swarm.recipe, 21);
        fresh += seed == 21;
        of_rare += seed > UINT32_MAX && (seed & UINT32_MAX) == 7;
    }
    cr_expect(fresh >= 10 && of_rare >= 10 && fresh + of_rare >= 38, "%u, %u", fresh, of_rare);
    hunt_search_free(&search);
}

Test(swarm, edits_no_key_inside_a_script)
{
    struct draft d;
    struct node_toml_error why;
    char value[DRAFT_VALUE_BYTES];
    cr_assert(draft_split(
        &d, &why,
        td_bytes_of_text("\xEF\xBB\xBF[[ command ]]\r\nrun = '''\r\ntimes = 7\r\n'''\r\n"
                         "times = 9 # nine\r\n")));
    cr_assert(draft_is(d.tables[1], "[[command]]") && draft_get(value, d.tables[1], "times"));
    cr_expect_str_eq(value, "9");
    draft_set(&d.tables[1], "times", NULL, false);
    cr_expect(!draft_get(value, d.tables[1], "times") && strstr(d.tables[1], "times = 7") != NULL);
    draft_free(&d);
}
