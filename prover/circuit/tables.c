#include "prover/circuit/tables.h"

#include "prover/air/element.h"

static void fixed_columns(struct air *air, struct air_x *out, const char *const *names,
                          uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        out[i] = air_fixed(air, names[i]);
}

static void main_columns(struct air *air, struct air_x *out, const char *name, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        out[i] = air_main(air, name);
}

/* Five words that follow one another, as a wire. */
static void say_wire(struct air_x number, struct air_x count, const struct air_x *words)
{
    struct air_x tuple[1 + PRV_EXT_DEGREE] = {number};
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        tuple[1 + i] = words[i];
    air_say(number.air, BUS_WIRE, count, tuple, 1 + PRV_EXT_DEGREE);
}

static void say_digest(struct air_x number, struct air_x count, const struct air_x *words)
{
    struct air_x tuple[1 + TD_P2_DIGEST] = {number};
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        tuple[1 + i] = words[i];
    air_say(number.air, BUS_DIGEST, count, tuple, 1 + TD_P2_DIGEST);
}

static void describe_relation(struct air *air)
{
    static const char *const NAMES[RELATION_FIXED] = {"wire a",   "wire b",   "wire c",  "wire d",
                                                      "count a",  "count b",  "count c", "count d",
                                                      "constant", "a is base"};
    struct air_x f[RELATION_FIXED], x[RELATION_COLUMNS];
    fixed_columns(air, f, NAMES, RELATION_FIXED);
    main_columns(air, x, "a", PRV_EXT_DEGREE);
    main_columns(air, x + PRV_EXT_DEGREE, "b", PRV_EXT_DEGREE);
    main_columns(air, x + 2 * PRV_EXT_DEGREE, "c", PRV_EXT_DEGREE);
    main_columns(air, x + 3 * PRV_EXT_DEGREE, "d", PRV_EXT_DEGREE);

    struct element a = element_at(x, 0), b = element_at(x, PRV_EXT_DEGREE);
    struct element sum = element_add(element_mul(a, b), element_at(x, 2 * PRV_EXT_DEGREE));
    sum.c[0] = x_add(sum.c[0], f[RELATION_CONSTANT]);
    element_equal("a b + c + constant = d", sum, element_at(x, 3 * PRV_EXT_DEGREE));
    for (uint32_t i = 1; i < PRV_EXT_DEGREE; i++)
        air_zero("a is base", x_mul(f[RELATION_BASE], a.c[i]));
    for (uint32_t i = 0; i < 4; i++)
        say_wire(f[RELATION_WIRE + i], f[RELATION_COUNT + i], x + PRV_EXT_DEGREE * i);
}

/* next sum = b^5 sum + w0 + w1 b + w2 b^2 + w3 b^3 + w4 b^4, without the sum in a first row */
static void describe_weighing(struct air *air)
{
    static const char *const NAMES[WEIGHING_FIXED] = {
        "row", "count of row", "result", "count of result", "first", "load"};
    static const struct {
        uint32_t at;
        const char *name;
    } GROUPS[] = {{WEIGHING_WORDS, "word"},
                  {WEIGHING_SUM, "sum"},
                  {WEIGHING_POINT, "point"},
                  {WEIGHING_SQUARE, "square"},
                  {WEIGHING_FIFTH, "fifth"}};
    struct air_x f[WEIGHING_FIXED], x[WEIGHING_COLUMNS];
    fixed_columns(air, f, NAMES, WEIGHING_FIXED);
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++)
        main_columns(air, x + GROUPS[i].at, GROUPS[i].name, PRV_EXT_DEGREE);

    struct element b = element_at(x, WEIGHING_POINT), b2 = element_at(x, WEIGHING_SQUARE);
    struct element b5 = element_at(x, WEIGHING_FIFTH), sum = element_at(x, WEIGHING_SUM);
    struct element b3 = element_mul(b, b2), b4 = element_mul(b2, b2);
    element_zero("point is loaded",
                 element_scale(element_sub(b, element_at(x, WEIGHING_WORDS)), f[WEIGHING_LOAD]));
    element_zero("point stays",
                 element_scale(element_sub(element_next(b), b), x_not(air_next(f[WEIGHING_LOAD]))));
    element_equal("square", b2, element_mul(b, b));
    element_equal("fifth power", b5, element_mul(b2, b3));

    const struct element powers[PRV_EXT_DEGREE] = {{{{0}}}, b, b2, b3, b4};
    struct element value = element_scale(element_mul(b5, sum), x_not(f[WEIGHING_FIRST]));
    value.c[0] = x_add(value.c[0], x[WEIGHING_WORDS]);
    for (uint32_t i = 1; i < PRV_EXT_DEGREE; i++)
        value = element_add(value, element_scale(powers[i], x[WEIGHING_WORDS + i]));
    element_equal("next sum", element_next(sum), value);

    say_wire(f[WEIGHING_ROW], f[WEIGHING_ROW_COUNT], x + WEIGHING_WORDS);
    say_wire(f[WEIGHING_RESULT], f[WEIGHING_RESULT_COUNT], x + WEIGHING_SUM);
}

/* A sponge overwrites the first 15 words and keeps the others; a node has the carried digest on
 * one side and on the other whatever the prover says. */
static void describe_input(const struct air_x *f, const struct air_x *x)
{
    struct air_x node = f[HASH_NODE], right = x[HASH_RIGHT];
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        struct air_x l = x[HASH_STATE + i], r = x[HASH_STATE + TD_P2_DIGEST + i];
        struct air_x carried = x_add(l, x_mul(right, x_sub(r, l)));
        air_zero("node", x_mul(node, x_sub(carried, x[HASH_BEFORE + i])));
    }
    for (uint32_t i = 0; i < TD_P2_WIDTH - TD_P2_RATE; i++) {
        struct air_x s = x[HASH_STATE + TD_P2_RATE + i];
        struct air_x from = x_mul(f[HASH_GOES_ON], x[HASH_BEFORE + i]);
        if (i < 2)
            from = x_add(from, f[HASH_TAG + i]);
        if (TD_P2_RATE + i < 2 * TD_P2_DIGEST) {
            air_zero("capacity", x_mul(x_not(node), x_sub(s, from)));
            continue;
        }
        if (TD_P2_RATE + i == 2 * TD_P2_DIGEST)
            from = x_add(from, x_times(node, TD_P2_NODE));
        air_equal("capacity, or a node's tag", s, from);
    }
}

static void describe_hash(struct air *air)
{
    static const char *const NAMES[HASH_FIXED] = {
        "in 0",       "in 1",    "in 2",          "count in 0",  "count in 1",
        "count in 2", "out",     "count out 0",   "count out 1", "count out 2",
        "side",       "carried", "count carried", "left",        "count left",
        "node",       "goes on", "tag",           "length"};
    struct air_x f[HASH_FIXED], x[HASH_COLUMNS], s[TD_P2_WIDTH];
    fixed_columns(air, f, NAMES, HASH_FIXED);
    main_columns(air, x + HASH_STATE, "state", TD_P2_WIDTH);
    main_columns(air, x + HASH_BEFORE, "before", TD_P2_DIGEST);
    main_columns(air, x + HASH_RIGHT, "right", 1);
    main_columns(air, x + HASH_CUBE, "cube", P2_CUBES);

    describe_input(f, x);
    for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
        s[i] = x[HASH_STATE + i];
    prv_p2_permute(air_constant(air, 1), x + HASH_CUBE, s);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        struct air_x kept = x_sub(s[TD_P2_RATE + i], s[i]);
        air_equal("before", air_next(x[HASH_BEFORE + i]),
                  x_add(s[i], x_mul(air_next(f[HASH_GOES_ON]), kept)));
    }

    for (uint32_t i = 0; i < CIRCUIT_SEATS; i++) {
        say_wire(f[HASH_IN + i], f[HASH_IN_COUNT + i], x + HASH_STATE + PRV_EXT_DEGREE * i);
        say_wire(x_plus(f[HASH_OUT], i), f[HASH_OUT_COUNT + i], s + (size_t)PRV_EXT_DEGREE * i);
    }
    struct air_x none = air_constant(air, 0);
    say_wire(f[HASH_SIDE], x_sub(none, f[HASH_NODE]),
             (const struct air_x[]){x[HASH_RIGHT], none, none, none, none});
    say_digest(f[HASH_CARRIED], f[HASH_CARRIED_COUNT], x + HASH_BEFORE);
    say_digest(f[HASH_LEFT], f[HASH_LEFT_COUNT], x + HASH_STATE);
}

/* The verifier puts what is proven, and X. */
static void describe_edge(struct air *air)
{
    struct air_x words[2 * PRV_EXT_DEGREE], one = air_constant(air, 1);
    for (uint32_t i = 0; i < 2 * PRV_EXT_DEGREE; i++)
        words[i] = i < CIRCUIT_PUBLICS ? air_public(air, i) : air_constant(air, 0);
    for (uint32_t i = 0; i < 2; i++)
        say_wire(air_constant(air, CIRCUIT_PUBLIC + i), one, words + (size_t)PRV_EXT_DEGREE * i);
    struct air_x none = air_constant(air, 0);
    say_wire(air_constant(air, CIRCUIT_X), one,
             (const struct air_x[]){none, one, none, none, none});
}

void circuit_machine_init(struct circuit_machine *out, struct td_arena *scratch,
                          struct td_arena *arena)
{
    static const struct {
        const char *name;
        void (*describe)(struct air *air);
    } CHIPS[CIRCUIT_TABLES] = {[CIRCUIT_RELATION] = {"relation", describe_relation},
                               [CIRCUIT_WEIGHING] = {"weighing", describe_weighing},
                               [CIRCUIT_HASH] = {"hash", describe_hash}};
    for (uint32_t i = 0; i < CIRCUIT_TABLES; i++)
        air_build(&out->chips[i], CHIPS[i].name, CHIPS[i].describe, CIRCUIT_TUPLE_MAX, scratch,
                  arena);
    air_build(&out->edge, "edge", describe_edge, CIRCUIT_TUPLE_MAX, scratch, arena);
    out->machine = (struct prv_machine){.name = "circuit",
                                        .chips = out->chips,
                                        .chip_count = CIRCUIT_TABLES,
                                        .edge = &out->edge,
                                        .public_count = CIRCUIT_PUBLICS};
    prv_machine_digest(&out->machine.digest, &out->machine);
}
