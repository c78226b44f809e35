/* join-guest accepts proofs whose statements meet, and nothing else.
 * Method: the executor and earlier joins are played by programs that say what they are told, so
 * that a proof of any statement takes two seconds.  Each case changes one thing in an input that is
 * accepted; the guests run in the emulator, where a refusal is a trap. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "node/prove/recursion.h"

#define ROOM ((size_t)8 << 20) /* of an image, and of a guest's input */
#define CHILDREN 9u            /* one more than a join takes */

enum key { EXEC, JOIN, LAST, KEYS }; /* in the whitelist's order */

/* Which key proves that the chain went from where to where. */
enum proof { A_TO_B, B_TO_C, B_TO_C_ELSEWHERE, PROOFS };
static const struct {
    enum key by;
    char chain, before, after;
} SAID[PROOFS] = {{EXEC, '1', 'a', 'b'}, {JOIN, '1', 'b', 'c'}, {JOIN, '2', 'b', 'c'}};

static struct node_prover provers[KEYS];
static struct recursion_whitelist whitelist;
static struct node_proof proofs[PROOFS];

/* An input before it is written down. */
struct offer {
    struct recursion_whitelist list;
    uint32_t count, said_count; /* children; the number that the input gives */
    char chain, points[CHILDREN + 1];
    struct {
        uint32_t role;
        enum proof proof;
        enum key key; /* whose tables are shown */
    } children[CHILDREN];
    uint32_t trailing; /* words */
    bool cut;          /* the last word is missing */
};

/* ---- images, keys, proofs */

static struct td_bytes image(const char *variable)
{
    const char *path = getenv(variable);
    FILE *f = fopen(path == NULL ? "" : path, "rb");
    cr_assert_not_null(f, "%s names no image", variable);
    uint8_t *bytes = malloc(ROOM);
    size_t len = fread(bytes, 1, ROOM, f);
    fclose(f);
    return td_bytes_of(bytes, len);
}

static struct td_hash hash_of(char c)
{
    struct td_hash h;
    memset(h.b, c, sizeof h.b);
    return h;
}

static struct exec_statement statement_of(const struct recursion_whitelist *list, char chain,
                                          char before, char after)
{
    struct exec_statement s = {.program = list->keys[RECURSION_EXEC],
                               .chain = hash_of(chain),
                               .before = hash_of(before),
                               .after = hash_of(after)};
    recursion_whitelist_digest(&s.whitelist, list);
    return s;
}

static void make_keys(void)
{
    static const char *const IMAGES[KEYS] = {"TD_GUEST_SAY", "TD_GUEST_SAY_OTHER", "TD_GUEST_SAY"};
    static const enum prv_set_id SETS[KEYS] = {PRV_SET_BASE, PRV_SET_BASE, PRV_SET_RECURSION};
    char text[NODE_PROVER_TEXT_BYTES];
    for (enum key k = 0; k < KEYS; k++) {
        enum td_error err = node_prover_init(&provers[k], image(IMAGES[k]), prv_set_get(SETS[k]), 0,
                                             (uint64_t)4 << 30, text);
        cr_assert_eq(err, TD_OK, "%s", text);
        whitelist.keys[k] = provers[k].key.key.id;
    }
}

static void make_proofs(void)
{
    char text[NODE_PROVER_TEXT_BYTES];
    for (enum proof i = 0; i < PROOFS; i++) {
        struct exec_statement s =
            statement_of(&whitelist, SAID[i].chain, SAID[i].before, SAID[i].after);
        struct {
            uint32_t bytes;
            struct td_p2_digest digest;
        } input = {.bytes = sizeof input.digest};
        exec_statement_digest(&input.digest, &s);
        enum td_error err =
            node_prover_prove(&proofs[i], &provers[SAID[i].by],
                              td_bytes_of((const uint8_t *)&input, sizeof input), NULL, text);
        cr_assert_eq(err, TD_OK, "%s", text);
    }
}

/* ---- inputs */

struct words {
    uint32_t *at, count;
};

static void put(struct words *w, const void *from, size_t bytes)
{
    cr_assert_leq(4 * w->count + bytes, ROOM);
    memcpy(w->at + w->count, from, bytes);
    w->count += (uint32_t)(bytes / 4);
}

static void put_u32(struct words *w, uint32_t v)
{
    put(w, &v, sizeof v);
}

static void put_hash(struct words *w, char c)
{
    struct td_hash h = hash_of(c);
    put(w, h.b, sizeof h.b);
}

static void put_child(struct words *w, enum key by, const struct node_proof *proof)
{
    const struct prv_key *key = &provers[by].key.key;
    for (uint32_t i = 0; i < key->machine->chip_count; i++)
        put_u32(w, key->fixed_log_rows[i]);
    put(w, key->fixed_root.w, sizeof key->fixed_root.w);
    put_u32(w, (uint32_t)proof->len);
    put(w, proof->bytes, proof->len);
}

static void write_offer(struct words *w, const struct offer *o)
{
    w->count = 1;
    put_u32(w, o->said_count);
    put(w, &o->list, sizeof o->list);
    put_hash(w, o->chain);
    for (uint32_t i = 0; i <= o->count; i++)
        put_hash(w, o->points[i]);
    for (uint32_t i = 0; i < o->count; i++) {
        put_u32(w, o->children[i].role);
        put_child(w, o->children[i].key, &proofs[o->children[i].proof]);
    }
    for (uint32_t i = 0; i < o->trailing; i++)
        put_u32(w, 0);
    w->count -= o->cut;
    w->at[0] = 4 * (w->count - 1);
}

/* ---- runs */

struct guest {
    struct td_bytes image;
    struct rv32_program program;
    struct words input;
};

static struct guest guest_of(const char *variable)
{
    struct guest g = {.image = image(variable), .input.at = malloc(ROOM)};
    cr_assert_eq(rv32_program_decode(&g.program, g.image), RV32_LOADED);
    return g;
}

/* False when the guest traps. */
static bool accepts(struct guest *g, const struct offer *o, uint32_t output[RV32_OUTPUT_WORDS])
{
    struct td_arena memory;
    struct rv32_machine m;
    write_offer(&g->input, o);
    cr_assert_eq(td_mem_arena_new(&memory, rv32_footprint(&g->program, RV32_RAM_BYTES_MAX)), TD_OK);
    cr_assert_eq(rv32_init(&m, &g->program, memory.base, RV32_RAM_BYTES_MAX, (uint8_t *)g->input.at,
                           4 * (size_t)g->input.count),
                 TD_OK);
    enum rv32_stop stop = rv32_run(&m, RV32_CLK_END);
    cr_assert_neq(stop, RV32_STOP_LIMIT);
    memcpy(output, m.output, sizeof m.output);
    td_mem_arena_free(&memory);
    return stop == RV32_STOP_HALT;
}

struct change {
    const char *name;
    void (*make)(struct offer *o);
};

static void refuse_each(struct guest *g, const struct offer *good, const struct change *changes,
                        size_t count)
{
    uint32_t output[RV32_OUTPUT_WORDS];
    for (size_t i = 0; i < count; i++) {
        struct offer o = *good;
        changes[i].make(&o);
        cr_expect_not(accepts(g, &o, output), "accepted: %s", changes[i].name);
    }
}

/* ---- what is changed */

static void a_role_too_many(struct offer *o)
{
    o->children[0].role = RECURSION_LAST;
}

static void no_role(struct offer *o)
{
    o->children[0].role = RECURSION_ROLES;
}

static void key_of_another_role(struct offer *o)
{
    o->children[0].role = RECURSION_JOIN;
}

static void key_of_another_program(struct offer *o)
{
    o->children[0].key = JOIN;
}

static void a_key_that_is_not_listed(struct offer *o)
{
    o->list.keys[RECURSION_EXEC].e[0].v ^= 1;
}

/* The keys of both children stay; W does not. */
static void another_whitelist(struct offer *o)
{
    o->list.keys[RECURSION_LAST].e[8].v ^= 1;
}

/* The same element, written as no element may be. */
static void a_word_above_p(struct offer *o)
{
    o->list.keys[RECURSION_LAST].e[0].v += TD_KB_P;
}

static void swapped_children(struct offer *o)
{
    o->children[2] = o->children[0];
    o->children[0] = o->children[1];
    o->children[1] = o->children[2];
}

/* b to c, then a to b: each child's own points, in turn, where they do not meet. */
static void a_gap(struct offer *o)
{
    swapped_children(o);
    memcpy(o->points, "bcb", 3);
}

static void a_gap_on_the_other_side(struct offer *o)
{
    swapped_children(o);
    memcpy(o->points, "bab", 3);
}

static void an_overlap(struct offer *o)
{
    o->children[1] = o->children[0];
    memcpy(o->points, "abb", 3);
}

static void another_beginning(struct offer *o)
{
    o->points[0] = 'd';
}

static void another_end(struct offer *o)
{
    o->points[o->count] = 'd';
}

static void a_child_of_another_chain(struct offer *o)
{
    o->children[1].proof = B_TO_C_ELSEWHERE;
}

static void another_chain(struct offer *o)
{
    o->chain = '2';
}

static void no_children(struct offer *o)
{
    o->said_count = o->count = 0;
}

static void one_child_of_two(struct offer *o)
{
    o->said_count = 1;
}

static void trailing_words(struct offer *o)
{
    o->trailing = 1;
}

static void a_missing_word(struct offer *o)
{
    o->cut = true;
}

/* The last join is the same program with a key for set S. */
static void a_key_of_set_s(struct offer *o)
{
    o->children[0].key = LAST;
    o->list.keys[RECURSION_EXEC] = o->list.keys[RECURSION_LAST];
}

/* ---- */

static void check_join(void)
{
    static const struct change CHANGES[] = {
        {"the role of what only the circuit takes", a_role_too_many},
        {"a role that is none", no_role},
        {"the key of another role", key_of_another_role},
        {"the key of another program", key_of_another_program},
        {"a key that is not listed", a_key_that_is_not_listed},
        {"another whitelist", another_whitelist},
        {"a word above p", a_word_above_p},
        {"swapped children", swapped_children},
        {"a gap", a_gap},
        {"a gap on the other side", a_gap_on_the_other_side},
        {"an overlap", an_overlap},
        {"another beginning", another_beginning},
        {"another end", another_end},
        {"a child of another chain", a_child_of_another_chain},
        {"another chain", another_chain},
        {"no children", no_children},
        {"one child of two", one_child_of_two},
        {"trailing words", trailing_words},
        {"a missing word", a_missing_word},
        {"a key of set S", a_key_of_set_s}};
    const struct offer good = {
        .list = whitelist,
        .count = 2,
        .said_count = 2,
        .chain = '1',
        .points = "abc",
        .children = {{RECURSION_EXEC, A_TO_B, EXEC}, {RECURSION_JOIN, B_TO_C, JOIN}}};
    struct guest g = guest_of("TD_GUEST_JOIN");
    struct exec_statement whole = statement_of(&whitelist, '1', 'a', 'c');
    struct td_p2_digest expected;
    uint32_t output[RV32_OUTPUT_WORDS];

    exec_statement_digest(&expected, &whole);
    cr_assert(accepts(&g, &good, output));
    cr_expect_arr_eq(output, &expected, sizeof output);
    refuse_each(&g, &good, CHANGES, sizeof CHANGES / sizeof CHANGES[0]);
    free(g.input.at);
    free((void *)g.image.ptr);
}

/* One test, because each has a process of its own and would make the proofs again. */
Test(prover_recursion, only_proofs_that_meet_are_joined)
{
    make_keys();
    make_proofs();
    check_join();
}
