/* base/host/poseidon2_vector: every path against the scalar permutation and hashes.
 * Method: random and edge values in every count from 0 to a few vectors, so that whole vectors and
 * rests occur; a larger run; and the published known answers.  Of hashes every width up to a few
 * blocks, from columns and from rows.  What lies behind the results must stay as it was.  A path
 * this processor lacks is named and left out. */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <criterion/criterion.h>
#include <jansson.h>

#include "base/core/rng.h"
#include "base/host/poseidon2_vector.h"

#define STATES 4096u

static struct td_kb states[STATES][TD_P2_WIDTH], wanted[STATES][TD_P2_WIDTH];

static const uint32_t EDGES[] = {0,           1,           2,        TD_KB_P - 1,
                                 TD_KB_P - 2, TD_KB_P / 2, 1u << 24, (1u << 24) - 1,
                                 0x7EFFFFFF,  0x7F000000};

static uint32_t word(struct td_rng *r, bool edge)
{
    return edge ? EDGES[td_rng_below(r, sizeof EDGES / sizeof EDGES[0])]
                : (uint32_t)td_rng_below(r, TD_KB_P);
}

/* Every fourth state of edges has the same everywhere. */
static void fill(struct td_rng *r, size_t count, bool edges)
{
    for (size_t i = 0; i < count; i++) {
        for (unsigned j = 0; j < TD_P2_WIDTH; j++)
            states[i][j].v = edges && i % 4 == 0 && j > 0 ? states[i][0].v : word(r, edges);
    }
    memcpy(wanted, states, sizeof states);
    for (size_t i = 0; i < count; i++)
        td_poseidon2_24(wanted[i]);
}

static bool usable_or_said(enum td_p2_path path)
{
    if (td_p2_path_usable(path))
        return true;
    printf("%s: not on this processor, left out\n", td_p2_path_name(path));
    return false;
}

Test(base_poseidon2_vector, equals_scalar_in_every_count)
{
    struct td_rng r;
    td_rng_init(&r, 1);
    cr_assert(td_p2_path_usable(TD_P2_PLAIN));
    for (unsigned p = 0; p < TD_P2_PATH_COUNT; p++) {
        if (!usable_or_said((enum td_p2_path)p))
            continue;
        for (size_t count = 0; count <= 50; count++) {
            fill(&r, 51, count % 2 == 0);
            memcpy(wanted + count, states + count, (51 - count) * sizeof states[0]);
            td_p2_permute_many_by((enum td_p2_path)p, states, count);
            cr_assert_eq(memcmp(states, wanted, 51 * sizeof states[0]), 0, "%s, %zu states",
                         td_p2_path_name((enum td_p2_path)p), count);
        }
    }
    fill(&r, 40, false);
    td_p2_permute_many(states, 40);
    cr_expect_eq(memcmp(states, wanted, 40 * sizeof states[0]), 0);
}

Test(base_poseidon2_vector, equals_scalar_on_many)
{
    struct td_rng r;
    td_rng_init(&r, 2);
    for (unsigned p = TD_P2_AVX2; p < TD_P2_PATH_COUNT; p++) {
        if (!td_p2_path_usable((enum td_p2_path)p))
            continue;
        for (unsigned round = 0; round < 32; round++) {
            fill(&r, STATES, round % 4 == 0);
            td_p2_permute_many_by((enum td_p2_path)p, states, STATES);
            cr_assert_eq(memcmp(states, wanted, sizeof states), 0, "%s, round %u",
                         td_p2_path_name((enum td_p2_path)p), round);
        }
    }
}

#define ROWS_MAX 69u
#define WIDTH_MAX 47u
#define MARK 0xAAAAAAAAu

static uint32_t words[WIDTH_MAX * ROWS_MAX], digests[ROWS_MAX + 1][TD_P2_DIGEST];

static void fill_words(struct td_rng *r, size_t count)
{
    for (size_t i = 0; i < count; i++)
        words[i] = word(r, i % 8 == 0);
    memset(digests, 0xAA, sizeof digests);
}

static void expect_digest(size_t k, const struct td_p2_digest *want, const char *what,
                          enum td_p2_path path)
{
    cr_assert_eq(memcmp(digests[k], want->e, sizeof digests[k]), 0, "%s, digest %zu, %s", what, k,
                 td_p2_path_name(path));
}

static void check_rows(struct td_rng *r, enum td_p2_path path, uint32_t width, size_t count)
{
    struct td_rows layouts[] = {{words, ROWS_MAX, 1, width}, {words, 1, width, width}};
    for (unsigned l = 0; l < 2; l++) {
        const struct td_rows *rows = &layouts[l];
        fill_words(r, WIDTH_MAX * ROWS_MAX);
        td_p2_hash_rows(path, digests[0], TD_P2_ROW_LEAF, rows, count);
        for (size_t k = 0; k < count; k++) {
            struct td_kb row[WIDTH_MAX];
            struct td_p2_digest want;
            for (uint32_t i = 0; i < width; i++)
                row[i].v = words[i * rows->word_step + k * rows->row_step];
            td_p2_hash(&want, TD_P2_ROW_LEAF, row, width);
            expect_digest(k, &want, l == 0 ? "columns" : "rows", path);
        }
        cr_assert_eq(digests[count][0], MARK, "written behind the last digest");
    }
}

static void check_slices(enum td_p2_path path)
{
    enum { WIDTH = 3 * TD_P2_RATE, ROWS = TD_P2_SLICE_ROWS };
    uint32_t sponges[TD_P2_DIGEST * ROWS] = {0};
    const uint32_t *columns[WIDTH];
    for (size_t i = 0; i < ROWS; i++) {
        sponges[i] = TD_P2_ROW_LEAF;
        sponges[ROWS + i] = WIDTH;
        columns[i % WIDTH] = words + i % WIDTH;
    }
    td_p2_absorb_slice(path, sponges, &(struct td_p2_slice){columns, TD_P2_RATE, false}, 3);
    td_p2_absorb_slice(path, sponges,
                       &(struct td_p2_slice){columns + TD_P2_RATE, WIDTH - TD_P2_RATE, true}, 3);
    td_p2_hash_rows(TD_P2_PLAIN, digests[0], TD_P2_ROW_LEAF,
                    &(struct td_rows){words + 3, 1, 1, WIDTH}, ROWS);
    cr_expect_eq(memcmp(sponges, digests, sizeof sponges), 0, "%s", td_p2_path_name(path));
}

Test(base_poseidon2_vector, rows_hash_as_one_by_one)
{
    struct td_rng r;
    td_rng_init(&r, 3);
    for (unsigned p = 0; p < TD_P2_PATH_COUNT; p++) {
        if (!td_p2_path_usable((enum td_p2_path)p))
            continue;
        for (uint32_t width = 0; width <= WIDTH_MAX; width++)
            check_rows(&r, (enum td_p2_path)p, width, width % 2 == 0 ? ROWS_MAX : width % 20);
        for (size_t count = 0; count <= ROWS_MAX; count++)
            check_rows(&r, (enum td_p2_path)p, 16, count);
        check_slices((enum td_p2_path)p);
    }
}

static void node_of(struct td_p2_digest *out, const uint32_t *left, const uint32_t *right)
{
    struct td_p2_digest l, r;
    memcpy(l.e, left, sizeof l.e);
    memcpy(r.e, right, sizeof r.e);
    td_p2_node(out, TD_P2_NODE, &l, &r);
}

/* Children side by side; then two arrays, the result in place of the first. */
Test(base_poseidon2_vector, nodes_hash_as_one_by_one)
{
    struct td_rng r;
    struct td_p2_digest want[ROWS_MAX];
    const size_t step = TD_P2_DIGEST;
    td_rng_init(&r, 4);
    for (unsigned p = 0; p < TD_P2_PATH_COUNT; p++) {
        enum td_p2_path path = (enum td_p2_path)p;
        for (size_t count = 0; count <= ROWS_MAX && td_p2_path_usable(path); count++) {
            fill_words(&r, 2 * step * ROWS_MAX);
            td_p2_hash_nodes(path, digests[0], TD_P2_NODE, words, words + step, 2 * step, count);
            for (size_t k = 0; k < count; k++) {
                node_of(&want[k], words + 2 * step * k, words + 2 * step * k + step);
                expect_digest(k, &want[k], "children", path);
            }
            cr_assert_eq(digests[count][0], MARK, "written behind the last digest");

            memcpy(digests, words, count * sizeof digests[0]);
            td_p2_hash_nodes(path, digests[0], TD_P2_NODE, digests[0], digests[1], 2 * step,
                             count / 2);
            for (size_t k = 0; k < count / 2; k++)
                expect_digest(k, &want[k], "over its children", path);

            memcpy(digests, words, count * sizeof digests[0]);
            for (size_t k = 0; k < count; k++)
                node_of(&want[k], digests[k], words + step * (ROWS_MAX + k));
            td_p2_hash_nodes(path, digests[0], TD_P2_NODE, digests[0], words + step * ROWS_MAX,
                             step, count);
            for (size_t k = 0; k < count; k++)
                expect_digest(k, &want[k], "in place", path);
        }
    }
}

Test(base_poseidon2_vector, counting_permutes_as_one_by_one)
{
    static const uint32_t FIRST[] = {0, 1, 12345, TD_KB_P - 1 - ROWS_MAX};
    struct td_rng r;
    td_rng_init(&r, 6);
    for (unsigned p = 0; p < TD_P2_PATH_COUNT; p++) {
        enum td_p2_path path = (enum td_p2_path)p;
        for (size_t count = 0; count <= ROWS_MAX && td_p2_path_usable(path); count++) {
            uint32_t first = FIRST[count % 4], got[ROWS_MAX + 1];
            fill(&r, 1, false);
            got[count] = MARK;
            td_p2_permute_counting(path, got, states[0], first, count);
            for (uint32_t k = 0; k < count; k++) {
                struct td_kb s[TD_P2_WIDTH];
                memcpy(s, states[0], sizeof s);
                s[0].v = first + k;
                td_poseidon2_24(s);
                cr_assert_eq(got[k], s[0].v, "%u of %zu, %s", k, count, td_p2_path_name(path));
            }
            cr_assert_eq(got[count], MARK);
        }
    }
}

static void get_state(struct td_kb out[TD_P2_WIDTH], const json_t *array)
{
    cr_assert_eq(json_array_size(array), TD_P2_WIDTH);
    for (size_t i = 0; i < TD_P2_WIDTH; i++)
        cr_assert_eq(td_kb_decode(&out[i], (uint32_t)json_integer_value(json_array_get(array, i))),
                     TD_OK);
}

Test(base_poseidon2_vector, published_answers)
{
    json_t *file = json_load_file(TD_VECTORS_DIR "/poseidon2_koalabear.json", 0, NULL);
    if (file == NULL)
        cr_skip_test("poseidon2_koalabear.json not found");
    json_t *kat = json_object_get(json_object_get(file, "width_24"), "kat");
    size_t count = json_array_size(kat);
    cr_assert(count > 0 && count <= 16);
    for (unsigned p = 0; p < TD_P2_PATH_COUNT; p++) {
        if (!td_p2_path_usable((enum td_p2_path)p))
            continue;
        for (size_t i = 0; i < count; i++) {
            get_state(states[i], json_object_get(json_array_get(kat, i), "in"));
            get_state(wanted[i], json_object_get(json_array_get(kat, i), "out"));
        }
        td_p2_permute_many_by((enum td_p2_path)p, states, count);
        cr_expect_eq(memcmp(states, wanted, count * sizeof states[0]), 0, "%s",
                     td_p2_path_name((enum td_p2_path)p));
    }
    json_decref(file);
}

Test(base_poseidon2_vector, a_path_that_does_not_exist_aborts, .signal = SIGABRT)
{
    td_p2_permute_many_by(TD_P2_PATH_COUNT, states, 1);
}
