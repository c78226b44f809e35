/* keccakf: 24 rounds on 25 lanes of 64 bits.
 *
 * A row has eight bits each of five lanes.  Theta wants the lanes of a sheet (one x), chi those of
 * a plane (one y), and rho moves each lane's bits by another distance; so rows hand their bytes on
 * over a bus of the table's own, and nobody says in which order they stand:
 *
 *     A(n) ─▶ theta, 5 x 8 ─▶ B(n) ─▶ chi, 5 x 8 ─▶ A(n + 1)         a round: 88 rows
 *              │      ▲                    └─▶ iota ─┘                its first plane, four bytes
 *              ▼      │
 *          parities ─▶ effect, 8
 *
 *     word, 50    one of the state's: its old bytes are A(0), its new ones A(24)
 *     call        after them; the constants' 24 rows follow
 *
 * A byte on the bus is (time, kind, place, value).  Round n has the time ts + 4 n, which is the
 * call's own.  A place is 3^lane w^byte, w of order 8: so bytes of a lane go round by themselves,
 * and a row's places are linear in the one column that has where it stands.  Lanes are below 150
 * and no two of them ever meet.
 *
 * Why the bytes are right.  Flags are 0 or 1, so each row takes and puts each of its bytes once,
 * and what it puts follows from what it takes.  Nothing follows from itself: parities from A, the
 * effect from them, B from A and the effect, the next A from B.  The first bytes are memory's; so
 * by induction all are those of the permutation, and there is one of each.  A chi row may name any
 * place, but B has five bytes at the distances that it asks for only where they are of one plane.
 * Nor can rows be left out: the call's iota rows must be there, and to give them their bytes every
 * byte of every round must be.
 *
 * Rho by 8 u + v bits: of two neighbouring bytes, v bits of one and 8 - v of the other make a byte.
 * So the eight rows of a sheet stand together, and the last one needs a part of the first: all
 * carry it.  Parities do the same, turned by one bit; they stand the other way round.
 *
 * Constants: 24 x 7 bits in eight columns of three times a byte, which move up by one each round.
 * After the last one nothing may be left.
 *
 * Why bytes.  Cells of a call (bus columns five each), and columns, for limbs of
 *
 *     16 bits     218,000     148 + 45        8 bits     300,000     92 + 45        4 bits: 470,000
 *
 * One row a round has 2,633 columns.  Lookups of bytes instead of bits: as many columns, since one
 * costs 2.5 and a bit 1.  Without neighbouring rows, all parts over the bus: 15 columns more. */
#include "prover/machine/keccak.h"

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/core/memory.h"
#include "prover/machine/keccak_row.h"
#include "prover/machine/tiles.h"

/* Of bytes; A without iota is raw. */
enum { KIND_A, KIND_RAW, KIND_B, KIND_PARITY, KIND_EFFECT };

/* Iota's bits, 2^k - 1 of the lane: which of the four bytes that have one, and which bit of it. */
static const uint8_t IOTA_BITS[7][2] = {{0, 0}, {0, 1}, {0, 3}, {0, 7}, {1, 7}, {2, 7}, {3, 7}};

/* The bits of one round, of the round eight later, and eight more. */
static uint32_t constants_from(uint32_t round)
{
    uint32_t packed = 0;
    for (uint32_t i = 0; i < 3; i++, round += CONSTANT_COLUMNS) {
        for (uint32_t k = 0; k < 7 && round < KECCAK_ROUNDS; k++)
            packed |= (uint32_t)(TD_KECCAK_ROUND_CONSTANTS[round] >> ((1u << k) - 1) & 1)
                      << (8 * i + k);
    }
    return packed;
}

/* ---- expressions */

/* A row's columns, and what is made of them. */
struct row {
    const struct air_x *x;
    struct air_x in[LANES], out[LANES]; /* the bytes it takes and puts */
    struct air_x beside[LANES];         /* the next byte's part */
    struct air_x sheet;                 /* its place as a byte of lane x = 0 */
    struct air_x run;                   /* 1 where bytes of the same lanes stand together */
};

static struct air_x none(const struct air_x *x)
{
    return air_constant(x->air, 0);
}

static struct air_x sum_of(const struct air_x *x, uint32_t count)
{
    struct air_x sum = x[0];
    for (uint32_t i = 1; i < count; i++)
        sum = x_add(sum, x[i]);
    return sum;
}

static struct air_x byte_of(const struct air_x *bits)
{
    struct air_x sum = bits[0];
    for (uint32_t i = 1; i < BITS; i++)
        sum = x_add(sum, x_times(bits[i], 1u << i));
    return sum;
}

/* 2 bit - 1: a xor b = a - b sign(a). */
static struct air_x sign(struct air_x bit)
{
    return x_add(bit, x_minus(bit, 1));
}

/* The sheet's places, each times a power of its own. */
static struct air_x sheet_places(const struct air_x *x, uint32_t step)
{
    struct air_x sum = x[KECCAK_SHEET];
    for (uint32_t i = 1; i < LANES; i++)
        sum = x_add(sum, x_times(x[KECCAK_SHEET + i], byte_place(step * i, 0)));
    return sum;
}

static void read_row(struct row *r, const struct air_x *x)
{
    r->x = x;
    r->sheet = sum_of(&x[KECCAK_SHEET], LANES);
    r->run = x_add(x[KECCAK_THETA], x[KECCAK_EFFECT]);
    for (uint32_t j = 0; j < LANES; j++) {
        struct air_x first = x[KECCAK_FIRST + j], next = air_next(x[KECCAK_PART + j]);
        r->in[j] = byte_of(&x[KECCAK_BIT + BITS * j]);
        r->out[j] = x_add(x[KECCAK_MIXED + j], x[KECCAK_REST + j]);
        r->beside[j] = x_add(first, x_mul(x[KECCAK_GOES_ON], x_sub(next, first)));
    }
}

/* ---- what holds in every row */

static void describe_flags(const struct row *r)
{
    const struct air_x *x = r->x, *sheet = &x[KECCAK_SHEET];
    for (uint32_t i = KECCAK_THETA; i <= KECCAK_RAW; i++)
        air_boolean("flag", x[i]);
    air_boolean("does one thing", sum_of(&x[KECCAK_THETA], 6));
    for (uint32_t i = KECCAK_BIT; i < KECCAK_PART; i++)
        air_boolean("bit", x[i]);

    /* From the last one up: what follows a place adds up to 0, so it is 0. */
    for (uint32_t i = 0; i + 1 < LANES; i++)
        air_zero("one sheet", x_mul(sheet[i], sum_of(&sheet[i + 1], LANES - 1 - i)));
    air_zero("sheets are theta's", x_mul(r->sheet, x_not(x[KECCAK_THETA])));
    air_zero("no place", x_mul(x[KECCAK_PLACE], x_not(x_add(x[KECCAK_CHI], x[KECCAK_EFFECT]))));
    air_zero("no word's place",
             x_mul(x[KECCAK_WORD_PLACE], x_not(x_add(x[KECCAK_WORD], x[KECCAK_CALL]))));
    air_zero("raw is chi's", x_mul(x[KECCAK_RAW], x_not(x[KECCAK_CHI])));
}

/* Neither has room for a flag: both are right of whatever bits a row has. */
static void describe_bits(const struct row *r)
{
    const struct air_x *x = r->x, *bits = &x[KECCAK_BIT];
    for (uint32_t i = 0; i < BITS; i++) {
        struct air_x odd = x_sub(none(x), x[KECCAK_PARITY + i]);
        for (uint32_t j = 0; j < LANES; j++)
            odd = x_add(odd, bits[BITS * j + i]);
        air_zero("parity", x_mul(x_mul(odd, x_minus(odd, 2)), x_minus(odd, 4)));
    }
    for (uint32_t j = 0; j < LANES; j++) {
        struct air_x change[BITS];
        for (uint32_t i = 0; i < BITS; i++) {
            struct air_x one = bits[BITS * ((j + 1) % LANES) + i];
            struct air_x two = bits[BITS * ((j + 2) % LANES) + i];
            change[i] = x_mul(x_mul(x_minus(one, 1), two), sign(bits[BITS * j + i]));
        }
        air_equal("chi", x[KECCAK_MIXED + j], x_add(r->in[j], byte_of(change)));
    }
}

/* ---- bytes of the same lanes, one after the other */

static void describe_run(const struct row *r)
{
    const struct air_x *x = r->x;
    struct air_x on = x[KECCAK_GOES_ON], next_run, next_place, first, last;
    uint32_t turn = byte_place(0, 1), back = byte_place(0, BYTES - 1);

    next_run = x_add(air_next(x[KECCAK_THETA]), air_next(x[KECCAK_EFFECT]));
    next_place = air_next(x[KECCAK_PLACE]);
    for (uint32_t j = 0; j < LANES; j++)
        next_place = x_add(next_place, air_next(x[KECCAK_SHEET + j]));
    first = x_sub(next_run, on);
    last = x_sub(r->run, on);

    air_zero("goes on as what", x_mul(on, x_not(r->run)));
    air_zero("still theta", x_mul(on, x_sub(air_next(x[KECCAK_THETA]), x[KECCAK_THETA])));
    air_zero("still effect", x_mul(on, x_sub(air_next(x[KECCAK_EFFECT]), x[KECCAK_EFFECT])));
    air_zero("one round", x_mul(on, x_sub(air_next(x[KECCAK_TS]), x[KECCAK_TS])));
    for (uint32_t j = 0; j < LANES; j++) {
        struct air_x here = x[KECCAK_SHEET + j], kept = x[KECCAK_FIRST + j];
        air_zero("next byte", x_mul(on, x_sub(air_next(here), x_times(here, turn))));
        air_zero("kept", x_mul(on, x_sub(air_next(kept), kept)));
        air_zero("kept from the first",
                 x_mul(first, x_sub(air_next(kept), air_next(x[KECCAK_PART + j]))));
    }
    air_zero("byte before",
             x_mul(on, x_sub(air_next(x[KECCAK_PLACE]), x_times(x[KECCAK_PLACE], back))));
    air_zero("first byte", x_mul(first, x_minus(next_place, 1)));
    air_zero("last byte", x_mul(last, x_sub(x_add(r->sheet, x[KECCAK_PLACE]),
                                            x_add(x_times(x[KECCAK_THETA], back),
                                                  x_times(x[KECCAK_EFFECT], turn)))));
}

/* Lane j of the sheet, changed by theta, turned as the sheet's x wants.  Of a byte, 8 - v bits are
 * a part, moved up by v; the others, moved down, are what is left when 2^8 / 2^v of them are a
 * byte. */
static void describe_theta_lane(const struct row *r, uint32_t j)
{
    const struct air_x *x = r->x;
    struct air_x low[BITS + 1] = {none(x)}; /* sums of the lowest bits */
    struct air_x part = none(x), down = none(x);

    for (uint32_t i = 0; i < BITS; i++) {
        struct air_x was = x[KECCAK_BIT + BITS * j + i];
        struct air_x bit = x_sub(was, x_mul(x[KECCAK_ADDED + i], sign(was)));
        low[i + 1] = x_add(low[i], x_times(bit, 1u << i));
    }
    for (uint32_t i = 0; i < LANES; i++) {
        uint32_t v = RHO[i][j] % BITS;
        struct air_x up = x_times(x[KECCAK_SHEET + i], 1u << v);
        part = x_add(part, x_mul(up, low[BITS - v]));
        down = x_add(down, up);
    }
    struct air_x rest = x_times(x_sub(r->out[j], r->beside[j]), 1u << BITS);
    air_zero("part", x_sub(x_mul(x[KECCAK_PART + j], r->sheet), part));
    air_zero("rho",
             x_sub(x_mul(x_add(rest, x[KECCAK_PART + j]), r->sheet), x_mul(low[BITS], down)));
}

/* Effect on sheet j: of the parities beside it, one turned by a bit. */
static void describe_effect(const struct row *r, uint32_t j)
{
    const struct air_x *x = r->x, on = x[KECCAK_EFFECT];
    const struct air_x *left = &x[KECCAK_BIT + BITS * ((j + 4) % LANES)];
    const struct air_x *right = &x[KECCAK_BIT + BITS * ((j + 1) % LANES)];
    struct air_x change[BITS] = {x_mul(x[KECCAK_ADDED + (j + 1) % LANES], sign(left[0]))};

    for (uint32_t i = 1; i < BITS; i++)
        change[i] = x_mul(right[i - 1], sign(left[i]));
    struct air_x byte = x_sub(r->in[(j + 4) % LANES], byte_of(change));
    air_zero("effect", x_mul(on, x_sub(r->out[j], byte)));
    air_zero("top bit", x_mul(on, x_sub(x[KECCAK_PART + j], x[KECCAK_BIT + BITS * j + BITS - 1])));
    air_zero("top bit before", x_mul(on, x_sub(x[KECCAK_ADDED + j], r->beside[j])));
}

/* ---- iota */

/* Raw are a plane's first bytes at the places that iota knows, and no others. */
static void describe_raw(const struct air_x *x)
{
    const struct air_x *distance = &x[KECCAK_DISTANCE];
    struct air_x chi = x[KECCAK_CHI], raw = x[KECCAK_RAW], here = x[KECCAK_PLACE];
    for (uint32_t i = 0; i < 2; i++) {
        struct air_x one = x_minus(here, byte_place(0, IOTA_BYTES[2 * i]));
        struct air_x two = x_minus(here, byte_place(0, IOTA_BYTES[2 * i + 1]));
        air_zero("distance", x_mul(chi, x_sub(distance[i], x_mul(one, two))));
    }
    air_zero("distances", x_mul(chi, x_sub(distance[2], x_mul(distance[0], distance[1]))));
    air_zero("raw is iota's", x_mul(raw, distance[2]));
    air_zero("iota's is raw", x_mul(x_sub(chi, raw), x_minus(x_mul(distance[2], distance[3]), 1)));
}

static void describe_iota(const struct row *r)
{
    const struct air_x *x = r->x, *bits = &x[KECCAK_ADDED], *have = &x[KECCAK_CONSTANTS];
    struct air_x on = x[KECCAK_IOTA], call = x[KECCAK_CALL], next_on = air_next(on);
    struct air_x out[4] = {r->in[0], r->in[1], r->in[2], r->in[3]};

    for (uint32_t k = 0; k < 7; k++) {
        uint32_t lane = IOTA_BITS[k][0], bit = IOTA_BITS[k][1];
        struct air_x changed = x[KECCAK_BIT + BITS * lane + bit];
        out[lane] = x_sub(out[lane], x_times(x_mul(bits[k], sign(changed)), 1u << bit));
    }
    for (uint32_t j = 0; j < 4; j++)
        air_zero("iota", x_mul(on, x_sub(r->out[j], out[j])));

    air_zero("constants follow", x_mul(next_on, x_not(x_add(on, call))));
    air_zero("call has constants", x_mul(call, x_not(next_on)));
    air_zero("next round",
             x_mul(next_on, x_minus(x_sub(air_next(x[KECCAK_TS]), x[KECCAK_TS]), ROUND_TIME)));
    for (uint32_t i = 0; i < CONSTANT_COLUMNS; i++) {
        struct air_x next = air_next(have[i]), left;
        left = i + 1 < CONSTANT_COLUMNS ? have[i + 1]
                                        : x_shift_down(x_sub(have[0], byte_of(bits)), BITS);
        air_zero("constants", x_mul(call, x_minus(next, constants_from(i))));
        air_zero("constants left", x_sub(x_mul(on, left), x_mul(x_sub(next_on, call), next)));
    }
}

/* ---- memory and the call */

static void describe_words(const struct row *r)
{
    const struct air_x *x = r->x;
    struct air_x on = x[KECCAK_WORD], call = x[KECCAK_CALL], upper = x[KECCAK_UPPER];
    struct air_x address = x[KECCAK_ADDRESS], here = x[KECCAK_WORD_PLACE];
    struct air_x ts = x_plus(x[KECCAK_TS], ROUND_TIME * (1 + KECCAK_ROUNDS) - 1);

    air_zero("word after word", x_mul(on, x_not(x_add(air_next(on), air_next(call)))));
    air_zero("one call", x_mul(on, x_sub(air_next(x[KECCAK_TS]), x[KECCAK_TS])));
    air_zero("next address", x_mul(on, x_minus(x_sub(air_next(address), address), 4)));
    air_zero("next half", x_mul(on, x_not(x_add(air_next(upper), upper))));
    /* w^4 = -1, and three times for the next lane. */
    air_zero("next place",
             x_mul(on, x_add(air_next(here),
                             x_mul(here, x_plus(x_times(upper, TD_KB_GENERATOR - 1), 1)))));
    air_zero("all words", x_mul(call, x_minus(here, byte_place(KECCAK_WORDS / 2, 0))));
    air_zero("whole lanes", x_mul(call, upper));

    struct word old = {x_add(r->out[0], x_times(r->out[1], 1u << 8)),
                       x_add(r->out[2], x_times(r->out[3], 1u << 8))};
    struct word new = {x_add(r->in[0], x_times(r->in[1], 1u << 8)),
                       x_add(r->in[2], x_times(r->in[3], 1u << 8))};
    say_move(on, SPACE_MEMORY, address, ts, x[KECCAK_BEFORE], old, new);
    struct air_x low = x_add(r->in[4], x_times(byte_of(&x[KECCAK_ADDED]), 1u << 8));
    struct air_x gap = x_minus(x_sub(ts, x[KECCAK_BEFORE]), 1);
    say_range(on, BUS_U13, x_shift_down(x_sub(gap, low), 16));
}

/* The address after the last word is a0 + 200.  Below 2^30 it is itself and not one more p; that it
 * is a multiple of 4 memory knows, which has no other words. */
static void describe_call(const struct row *r)
{
    const struct air_x *x = r->x, *given = &x[KECCAK_ARGUMENTS];
    struct air_x on = x[KECCAK_CALL], top = r->in[0];
    struct air_x pointer = x_minus(x[KECCAK_ADDRESS], 4 * KECCAK_WORDS);
    struct air_x high = x_shift_down(x_sub(pointer, given[0]), 16);

    for (uint32_t i = 0; i < 6; i++)
        top = x_add(top, x_times(x[KECCAK_BIT + BITS + i], 1u << (BITS + i)));
    air_zero("pointer below 2^30", x_mul(on, x_sub(high, top)));
    struct air_x call[BUS_TUPLE_MAX] = {air_constant(x->air, TD_CHIP_KECCAKF), x[KECCAK_TS],
                                        air_constant(x->air, KECCAK_ROUNDS), given[0], high};
    for (uint32_t i = 0; i < 6; i++)
        call[5 + i] = given[1 + i];
    air_say(x->air, BUS_CALL, x_sub(none(x), on), call, BUS_TUPLE_MAX);
}

/* ---- bytes on the bus */

static void say_byte(struct air_x on, struct air_x time, struct air_x kind, struct air_x where,
                     struct air_x value)
{
    air_say(on.air, BUS_KECCAK, on, (struct air_x[]){time, kind, where, value}, 4);
}

/* Where sheet x's lane y goes: plane 2 x + 3 y, lane y, and u bytes up. */
static struct air_x rotated(const struct air_x *sheet, uint32_t y)
{
    struct air_x sum = none(sheet);
    for (uint32_t i = 0; i < LANES; i++)
        sum = x_add(sum, x_times(sheet[i], byte_place(APART * y + PLANE * ((2 * i + 3 * y) % LANES),
                                                      RHO[i][y] / BITS + 1)));
    return sum;
}

static void say_bytes(const struct row *r)
{
    const struct air_x *x = r->x, ts = x[KECCAK_TS], theta = x[KECCAK_THETA];
    struct air_x effect = x[KECCAK_EFFECT], chi = x[KECCAK_CHI], iota = x[KECCAK_IOTA];
    struct air_x zero = none(x), lanes = x_add(r->run, chi), sheet = sheet_places(x, 1);
    struct air_x bytes = x_add(lanes, x_add(x[KECCAK_WORD], iota));
    struct air_x taken = x_add(x_times(chi, KIND_B), x_times(effect, KIND_PARITY));
    struct air_x put = x_add(x_times(theta, KIND_B), x_times(effect, KIND_EFFECT));
    struct air_x ends = x_add(ts, x_times(x[KECCAK_WORD], ROUND_TIME * KECCAK_ROUNDS));
    struct air_x next = x_add(ts, x_times(chi, ROUND_TIME));

    for (uint32_t j = 0; j < LANES; j++) {
        struct air_x on = j < 4 ? bytes : lanes, others = zero;
        if (j < 4)
            others = x_add(x_times(x[KECCAK_WORD_PLACE], byte_place(0, j)),
                           x_times(iota, byte_place(0, IOTA_BYTES[j])));
        struct air_x from = x_add(x_times(sheet, byte_place(PLANE * j, 0)),
                                  x_times(x[KECCAK_PLACE], byte_place(APART * j, 0)));
        struct air_x to =
            x_add(rotated(&x[KECCAK_SHEET], j), x_times(x[KECCAK_PLACE], byte_place(j, 0)));
        say_byte(x_sub(zero, on), ends, j < 4 ? x_add(taken, iota) : taken, x_add(from, others),
                 r->in[j]);
        say_byte(on, next, j == 0 ? x_add(put, x[KECCAK_RAW]) : put, x_add(to, others), r->out[j]);
    }
    say_byte(theta, ts, air_constant(x->air, KIND_PARITY), sheet_places(x, APART),
             byte_of(&x[KECCAK_PARITY]));
    say_byte(x_sub(zero, theta), ts, air_constant(x->air, KIND_EFFECT), sheet,
             byte_of(&x[KECCAK_ADDED]));
}

static void name_columns(struct air *air, struct air_x *x)
{
    static const char *const NAMES[KECCAK_SHEET] = {"theta", "effect",  "chi", "word", "call",
                                                    "iota",  "goes on", "raw", "ts"};
    static const struct {
        uint16_t first, end;
        const char *name;
    } GROUPS[] = {{KECCAK_SHEET, KECCAK_PLACE, "sheet's place"},
                  {KECCAK_PLACE, KECCAK_WORD_PLACE, "place"},
                  {KECCAK_WORD_PLACE, KECCAK_BIT, "place in words"},
                  {KECCAK_BIT, KECCAK_PARITY, "bit"},
                  {KECCAK_PARITY, KECCAK_ADDED, "parity"},
                  {KECCAK_ADDED, KECCAK_PART, "added"},
                  {KECCAK_PART, KECCAK_FIRST, "part"},
                  {KECCAK_FIRST, KECCAK_MIXED, "first part"},
                  {KECCAK_MIXED, KECCAK_REST, "mixed"},
                  {KECCAK_REST, KECCAK_COLUMNS, "rest"}};
    air_mains(air, x, NAMES, KECCAK_SHEET);
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++)
        air_numbered(air, x + GROUPS[i].first, GROUPS[i].name,
                     (uint32_t)(GROUPS[i].end - GROUPS[i].first));
}

void prv_describe_keccak(struct air *air)
{
    struct air_x x[KECCAK_COLUMNS];
    struct row r;
    name_columns(air, x);
    read_row(&r, x);

    describe_flags(&r);
    describe_bits(&r);
    describe_run(&r);
    for (uint32_t j = 0; j < LANES; j++) {
        describe_theta_lane(&r, j);
        describe_effect(&r, j);
        air_zero("chi hands on chi", x_mul(x[KECCAK_CHI], x[KECCAK_REST + j]));
    }
    describe_raw(x);
    describe_iota(&r);
    describe_words(&r);
    describe_call(&r);
    say_bytes(&r);
}

/* ---- recording */

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    struct prv_keccak_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_keccak_trace){.cap = rows_max / KECCAK_ROWS};
    t->calls = td_arena_get(arena, (t->cap + 1) * sizeof *t->calls, 64);
    return t->calls == NULL ? NULL : t;
}

static uint64_t turned(uint64_t lane, uint32_t by)
{
    return by == 0 ? lane : lane << by | lane >> (64 - by);
}

static void record_round(struct prv_keccak_call *c, uint32_t n)
{
    struct prv_keccak_round *r = &c->rounds[n];
    const uint64_t *a = c->states[n];
    uint64_t *next = c->states[n + 1];

    for (uint32_t x = 0; x < LANES; x++)
        r->parity[x] = a[x] ^ a[x + 5] ^ a[x + 10] ^ a[x + 15] ^ a[x + 20];
    for (uint32_t x = 0; x < LANES; x++) {
        r->effect[x] = r->parity[(x + 4) % LANES] ^ turned(r->parity[(x + 1) % LANES], 1);
        for (uint32_t y = 0; y < LANES; y++)
            r->b[keccak_pi(x, y)] = turned(a[x + 5 * y] ^ r->effect[x], RHO[x][y]);
    }
    for (uint32_t i = 0; i < 25; i++) {
        uint32_t y = i / 5 * 5, x = i % 5;
        next[i] = r->b[i] ^ (~r->b[y + (x + 1) % LANES] & r->b[y + (x + 2) % LANES]);
    }
    r->raw = next[0];
    next[0] ^= TD_KECCAK_ROUND_CONSTANTS[n];
    c->constants[n] = constants_from(n);
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_keccak_trace *t = trace;
    struct prv_keccak_call c = {.ts = ts};
    uint32_t words[KECCAK_WORDS];

    TD_ASSERT(rows == KECCAK_ROUNDS);
    if (!prv_operand(words, m, m->x[10], KECCAK_WORDS))
        return true;
    if (t->call_count == t->cap)
        return false;
    for (uint32_t i = 0; i < 25; i++)
        c.states[0][i] = (uint64_t)words[2 * i + 1] << 32 | words[2 * i];
    for (uint32_t i = 0; i < 4; i++)
        c.arguments[i] = m->x[10 + i];
    prv_touch_words(touch, c.before, c.arguments[0], KECCAK_WORDS, ts + 4 * (1 + rows) - 1);
    for (uint32_t n = 0; n < KECCAK_ROUNDS; n++)
        record_round(&c, n);
    t->calls[t->call_count++] = c;
    return true;
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    (void)table;
    return ((const struct prv_keccak_trace *)trace)->call_count * KECCAK_ROWS;
}

/* ---- filling */

static void fill_rows(const void *trace, uint32_t *tile, size_t stride, uint32_t first,
                      uint32_t count)
{
    const struct prv_keccak_trace *t = trace;
    for (uint32_t row = first; row < first + count; row++)
        prv_keccak_fill(tile++, stride, &t->calls[row / KECCAK_ROWS], row % KECCAK_ROWS);
}

static void fill(const void *trace, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    prv_fill_tiles(cells, stride, KECCAK_COLUMNS, rows_of(trace, table), fill_rows, trace, pool);
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_keccak_trace *t = trace;
    (void)table;
    return (struct prv_records){t->calls, t->call_count, sizeof *t->calls};
}

const struct call_chip PRV_CALL_KECCAK = {.row_bytes =
                                              sizeof(struct prv_keccak_call) / KECCAK_ROWS + 1,
                                          .start = start,
                                          .record = record,
                                          .rows = rows_of,
                                          .records = records_of,
                                          .fill = fill};
