/* Permutations: a row absorbs up to fifteen words, or makes a tree's node of two digests.
 *
 *     s =  0 ─ 8      9 ─ 14     15 ─ 17     18 ─ 23
 *          words      words      carried     carried         absorb
 *          left       right      right       tag, 0 ..       path: one is carried, the other read
 *
 * Every S-box output is a column; between them all is linear and costs nothing, since a constraint
 * may have degree 3.  Cells of a row, bus columns included:
 *
 *     215   cubes
 *     263   fifteen words in the row itself: two limbs, top, the time before, its gap, five
 *           interactions.  Rows of their own would cost 27 a word, and half as much to hand over
 *      65   carried digest, choice of side, flags, and what the row hears from and tells p2 call
 *
 * Reading and writing the 24 words of a state once per call is p2 call's: in this table each row
 * would have columns for it, 600 cells.  Both calls share the table although a path reads nine
 * words only: a second one would repeat the cubes in every proof and in its verifier.
 *
 * The time of a path's word 14, which is not read, holds the index: what is checked of a gap,
 * being below 2^29, is what halving an index needs. */
#include "prover/machine/poseidon2.h"

#include "prover/machine/poseidon2_row.h"
#include "prover/machine/tiles.h"

static struct air_x word_of(const struct air_x *x, uint32_t k)
{
    return word_value(word_at(x, P2_WORD + 2 * k));
}

/* ---- its input */

static void describe_input(const struct air_x *x, struct air_x s[TD_P2_WIDTH])
{
    const struct air_x *left = &x[P2_LEFT], *carried = &x[P2_CARRIED], *tail = &x[P2_TAIL];
    struct air_x right[TD_P2_DIGEST];

    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        struct air_x word = word_of(x, i);
        /* Of word and carried digest one is left; the other remains. */
        air_equal("left", left[i], x_add(carried[i], x_mul(x[P2_RIGHT], x_sub(word, carried[i]))));
        right[i] = x_sub(x_add(word, carried[i]), left[i]);
        s[i] = left[i];
    }
    for (uint32_t i = TD_P2_DIGEST; i < TD_P2_RATE; i++) {
        s[i] = word_of(x, i);
        air_zero("right", x_mul(x[P2_PATH], x_sub(s[i], right[i - TD_P2_DIGEST])));
    }
    /* In an absorb, left is the word and so right what is carried. */
    for (uint32_t i = TD_P2_RATE; i < 2 * TD_P2_DIGEST; i++)
        s[i] = right[i - TD_P2_DIGEST];
    for (uint32_t i = 0; i < P2_FIXED_INPUTS; i++) {
        air_equal("tail", tail[i], x_mul(x[P2_ABSORB], carried[i]));
        s[2 * TD_P2_DIGEST + i] = tail[i];
    }
    s[2 * TD_P2_DIGEST] = x_add(tail[0], x_times(x[P2_PATH], TD_P2_STATE_NODE));
}

/* Words are read where the row has them, and 0 elsewhere. */
static void describe_words(const struct air_x *x)
{
    struct air_x absorb = x[P2_ABSORB], path = x[P2_PATH], ts = x_plus(x[P2_TS], 1);
    struct air_x before = absorb;

    for (uint32_t k = 0; k < TD_P2_RATE; k++) {
        struct air_x has = absorb, address = x_plus(x[P2_ADDRESS], 4 * k);
        struct word w = word_at(x, P2_WORD + 2 * k);
        if (k > 0) {
            has = x[P2_HAS + k - 1];
            air_boolean("has word", has);
            air_zero("no word after none", x_mul(has, x_not(before)));
            air_zero("padding", x_mul(x_sub(absorb, has), word_value(w)));
            before = has;
        }
        struct air_x reads = k < TD_P2_DIGEST ? x_add(has, path) : has;
        say_field(reads, w, x[P2_TOP + k]);
        say_move(reads, SPACE_MEMORY, address, ts, x[P2_AT + 2 * k], w, w);
        say_gap(k + 1 < TD_P2_RATE ? reads : x_add(has, path), ts, &x[P2_AT + 2 * k]);
    }
}

/* ---- from row to row */

static void describe_flags(const struct air_x *x, struct air_x absorbs, struct air_x walks)
{
    struct air_x on = x_add(x[P2_ABSORB], x[P2_PATH]);
    struct air_x next_on = x_add(air_next(x[P2_ABSORB]), air_next(x[P2_PATH]));

    for (uint32_t i = P2_ABSORB; i <= P2_WALKED; i++)
        air_boolean("flag", x[i]);
    air_boolean("right", x[P2_RIGHT]);
    air_boolean("one call", on);
    air_zero("absorbed", x_mul(x[P2_ABSORBED], x_not(x[P2_ABSORB])));
    air_zero("walked", x_mul(x[P2_WALKED], x_not(x[P2_PATH])));
    air_zero("words are left", x_mul(x[P2_ABSORB], x_not(x[P2_RIGHT])));
    air_equal("first or goes on", next_on, x_add(air_next(x[P2_FIRST]), x_add(absorbs, walks)));
    air_zero("still absorbs", x_mul(absorbs, x_not(air_next(x[P2_ABSORB]))));
    air_zero("still walks", x_mul(walks, x_not(air_next(x[P2_PATH]))));
    air_zero("whole block", x_mul(absorbs, x_not(x[P2_HAS + P2_FLAGS - 1])));
}

static void describe_steps(const struct air_x *x, struct air_x absorbs, struct air_x walks)
{
    struct air_x goes = x_add(absorbs, walks), on = x_add(x[P2_ABSORB], x[P2_PATH]);
    struct air_x moved = x_sub(air_next(x[P2_ADDRESS]), x[P2_ADDRESS]);

    air_zero("time", x_mul(goes, x_minus(x_sub(air_next(x[P2_TS]), x[P2_TS]), 4)));
    air_equal("address", x_mul(goes, moved),
              x_add(x_times(absorbs, 4 * TD_P2_RATE), x_times(walks, 4 * TD_P2_DIGEST)));
    air_equal("rows left", x[P2_ROWS], x_add(on, x_mul(goes, air_next(x[P2_ROWS]))));

    struct air_x words = x[P2_ABSORB];
    for (uint32_t k = 0; k < P2_FLAGS; k++)
        words = x_add(words, x[P2_HAS + k]);
    air_equal("words left", x_mul(x[P2_ABSORB], x[P2_INDEX]),
              x_add(words, x_mul(absorbs, air_next(x[P2_INDEX]))));
    /* 2 half + right < 2^30 + 1 < p: only one half will do. */
    struct air_x half = x_sub(x[P2_TS], x[P2_AT + 2 * P2_FLAGS]);
    air_zero("index", x_mul(x[P2_PATH], x_sub(x[P2_INDEX], x_add(x_times(half, 2), x[P2_RIGHT]))));
    air_zero("half of the index", x_mul(walks, x_sub(air_next(x[P2_INDEX]), half)));
}

/* The next row starts from what this one ends in; so does p2 call. */
static void describe_output(const struct air_x *x, const struct air_x s[TD_P2_WIDTH],
                            struct air_x absorbs, struct air_x walks)
{
    struct air *air = x[0].air;
    struct air_x none = air_constant(air, 0), first = x_sub(none, x[P2_FIRST]);
    struct air_x ended = x_add(x[P2_ABSORBED], x[P2_WALKED]);
    struct air_x kind = x_add(x[P2_ABSORB], x_times(x[P2_PATH], 2));

    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        uint32_t from = i < P2_FIXED_INPUTS ? 2 * TD_P2_DIGEST + i : TD_P2_DIGEST + i;
        struct air_x next = air_next(x[P2_CARRIED + i]);
        air_zero("carried",
                 x_add(x_mul(absorbs, x_sub(next, s[from])), x_mul(walks, x_sub(next, s[i]))));
    }
    air_say(air, BUS_P2_CALL, first,
            (struct air_x[]){x[P2_TS], kind, x[P2_ADDRESS], x[P2_ROWS], x[P2_INDEX]}, 5);
    struct air_x tuple[2 + TD_P2_DIGEST] = {x[P2_TS]};
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        tuple[1 + i] = x[P2_CARRIED + i];
    air_say(air, BUS_P2_START, first, tuple, 1 + TD_P2_DIGEST);
    for (uint32_t part = 1, at = 0; part <= 3; part++) {
        uint32_t count = part == 2 ? TD_P2_RATE - TD_P2_DIGEST : TD_P2_DIGEST;
        tuple[1] = air_constant(air, part);
        for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
            tuple[2 + i] = i < count ? s[at++] : none;
        air_say(air, BUS_P2_END, part == 1 ? ended : x[P2_ABSORBED], tuple, 2 + TD_P2_DIGEST);
    }
}

static void name_columns(struct air *air, struct air_x *x)
{
    static const char *const NAMES[P2_CARRIED] = {
        "absorb", "path", "first", "absorbed", "walked", "ts", "address", "rows", "index", "right"};
    static const struct {
        uint32_t first, end;
        const char *name;
    } GROUPS[] = {{P2_CARRIED, P2_LEFT, "carried"}, {P2_LEFT, P2_TAIL, "left"},
                  {P2_TAIL, P2_HAS, "tail"},        {P2_HAS, P2_WORD, "has after"},
                  {P2_WORD, P2_TOP, "limb"},        {P2_TOP, P2_AT, "top"},
                  {P2_AT, P2_CUBE, "before, gap"},  {P2_CUBE, P2_COLUMNS, "cube"}};
    air_mains(air, x, NAMES, P2_CARRIED);
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++)
        air_numbered(air, x + GROUPS[i].first, GROUPS[i].name, GROUPS[i].end - GROUPS[i].first);
}

void prv_describe_p2(struct air *air)
{
    struct air_x x[P2_COLUMNS], s[TD_P2_WIDTH];
    name_columns(air, x);
    struct air_x absorbs = x_sub(x[P2_ABSORB], x[P2_ABSORBED]);
    struct air_x walks = x_sub(x[P2_PATH], x[P2_WALKED]);

    describe_flags(x, absorbs, walks);
    describe_steps(x, absorbs, walks);
    describe_words(x);
    describe_input(x, s);
    prv_p2_permute(x_add(x[P2_ABSORB], x[P2_PATH]), &x[P2_CUBE], s);
    describe_output(x, s, absorbs, walks);
}

/* ---- filling */

void prv_p2_fill(uint32_t *cells, size_t stride, const struct prv_p2_row *rows, uint32_t count)
{
    uint32_t s[PRV_TILE_ROWS][TD_P2_WIDTH];
    TD_ASSERT(count <= PRV_TILE_ROWS);
    for (uint32_t i = 0; i < count; i++) {
        prv_p2_input(s[i], &rows[i]);
        prv_p2_fill_inputs(cells + i, stride, &rows[i], s[i]);
    }
    prv_p2_cubes_many(cells + P2_CUBE * stride, stride, s[0], count);
}
