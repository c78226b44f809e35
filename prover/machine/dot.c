/* ext_dot and fri_fold: sums in the extension.  A row takes ten words, adds what they give to the
 * sum, and hands it on:
 *
 *     go on, value, fold     out's old words (only `go on` uses them) and the point b or u
 *     mul, add, sub          an element of a, one of b
 *     eight                  terms of a polynomial: sum' = b^8 sum + w0 + w1 b + .. + w7 b^7, the
 *                            highest terms first
 *     one                    a single term, where eight do not fit: sum' = b sum + w0
 *     pair                   two values of a fold, v at x r and w at -x r:
 *                            sum' = sum + (v + w + u (v - w) / r) c / 2^k, with c = 1 for k = 1,
 *                            1 + y^2 for k = 2, (1 + y^2)(1 + y^4) for k = 3, y = u / r
 *     out                    writes the sum; its old words stand in b's place
 *
 * Powers 1, 2, 4, 6 of the point are columns; all others up to 8 are products of two.  Cells of a
 * row, bus columns included: 243, of which 140 read and write words.  A row for `out` costs a
 * product as many cells as columns for it would cost all other rows, and those columns would be
 * there in every proof.
 *
 * Words read may be any and count modulo p: whoever reads a proof hashes it too, and p2_absorb
 * refuses others.  That pointers are aligned needs no check, since memory has no other words; that
 * they are below 2^30 does, or p could be added to one.  How many rows take one term is the
 * prover's choice: whatever it is, time goes on by as many. */
#include "prover/machine/dot.h"

#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/air/element.h"
#include "prover/machine/dot_row.h"

static struct element element_of_words(const struct air_x *x, uint32_t slot)
{
    struct element e;
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        e.c[i] = word_value(word_at(x, DOT_WORD + 2 * (slot + i)));
    return e;
}

/* ---- a fold's pairs */

/* What a pair's fold is multiplied with: of c / 2^log the part with u^exponent, 0, 2, 4 or 6. */
static uint32_t share_of(const struct pair *p, uint32_t exponent)
{
    if (exponent >= 1u << p->log)
        return 0;
    return row_mul(turn_of(p, exponent), TD_KB_P - ((TD_KB_P - 1) >> p->log));
}

/* Sum over the pairs' flags; 0 in all other rows. */
static struct air_x share(const struct air_x *x, uint32_t exponent)
{
    struct air_x sum = air_constant(x[0].air, 0);
    for (uint32_t i = 0; i < DOT_OUT - DOT_PAIR; i++)
        sum = x_add(sum, x_times(x[DOT_PAIR + i], share_of(&PAIRS[i], exponent)));
    return sum;
}

/* ---- what a row is */

struct kinds {
    struct air_x polynomial; /* go on, value */
    struct air_x starts;     /* these and fold */
    struct air_x doubles;    /* mul, add, sub */
    struct air_x values;     /* eight, one */
    struct air_x pairs;
    struct air_x terms; /* these three */
    struct air_x ends;  /* out */
    struct air_x on;
};

static struct kinds kinds_of(const struct air_x *x)
{
    struct kinds k = {.polynomial = x_add(x[DOT_GO_ON], x[DOT_VALUE]),
                      .doubles = x_add(x[DOT_MUL], x_add(x[DOT_ADD], x[DOT_SUB])),
                      .values = x_add(x[DOT_EIGHT], x[DOT_ONE]),
                      .pairs = x[DOT_PAIR],
                      .ends = x[DOT_OUT]};
    for (uint32_t i = DOT_PAIR + 1; i < DOT_OUT; i++)
        k.pairs = x_add(k.pairs, x[i]);
    k.starts = x_add(k.polynomial, x[DOT_FOLD]);
    k.terms = x_add(k.doubles, x_add(k.values, k.pairs));
    k.on = x_add(k.starts, x_add(k.terms, k.ends));
    return k;
}

static void describe_order(const struct air_x *x, const struct kinds *k)
{
    struct air_x next_out = air_next(x[DOT_OUT]), next_on = air_next(x[0]), next_values;
    struct air_x pair = air_next(x[DOT_PAIR]), last = x[DOT_PAIR];

    for (uint32_t i = 0; i <= DOT_FIRST; i++)
        air_boolean("flag", x[i]);
    air_boolean("one flag", k->on);
    for (uint32_t i = 1; i <= DOT_OUT; i++)
        next_on = x_add(next_on, air_next(x[i]));
    air_equal("first or goes on", next_on, x_add(air_next(x[DOT_FIRST]), x_sub(k->on, k->ends)));
    air_zero("not first", x_mul(x[DOT_FIRST], x_sub(x_sub(k->on, k->starts), k->doubles)));

    for (uint32_t i = DOT_MUL; i <= DOT_SUB; i++)
        air_zero("same again, or out", x_mul(x[i], x_not(x_add(air_next(x[i]), next_out))));
    next_values = x_add(air_next(x[DOT_EIGHT]), air_next(x[DOT_ONE]));
    air_zero("values follow", x_mul(k->polynomial, x_not(next_values)));
    air_zero("values, or out", x_mul(k->values, x_not(x_add(next_values, next_out))));
    for (uint32_t i = 1; i < DOT_OUT - DOT_PAIR; i++) {
        if (PAIRS[i].number > 0) {
            air_equal("pair after pair", air_next(x[DOT_PAIR + i]), x[DOT_PAIR + i - 1]);
            continue;
        }
        pair = x_add(pair, air_next(x[DOT_PAIR + i]));
        if (i > 1)
            last = x_add(last, x[DOT_PAIR + i - 1]);
    }
    last = x_add(last, x[DOT_OUT - 1]);
    air_zero("pairs follow", x_mul(x[DOT_FOLD], x_not(pair)));
    air_zero("out follows", x_mul(last, x_not(next_out)));
}

static void describe_count(const struct air_x *x, const struct kinds *k)
{
    struct air_x count = x[DOT_COUNT], next = air_next(count), log = air_constant(x[0].air, 0);
    struct air_x goes = x_sub(k->on, k->ends);
    struct air_x taken = x_add(k->doubles, x_add(x_times(x[DOT_EIGHT], DOT_STEP), x[DOT_ONE]));
    struct air_x counted = x_add(k->polynomial, x_add(k->doubles, k->values));

    for (uint32_t i = 0; i < DOT_OUT - DOT_PAIR; i++) {
        if (PAIRS[i].number == 0)
            log = x_add(log, x_times(air_next(x[DOT_PAIR + i]), PAIRS[i].log));
    }
    air_zero("terms left", x_mul(counted, x_sub(next, x_sub(count, taken))));
    air_zero("no terms left", x_mul(k->ends, count));
    air_zero("log arity", x_mul(x[DOT_FOLD], x_sub(count, log)));
    air_zero("time", x_mul(goes, x_minus(x_sub(air_next(x[DOT_TS]), x[DOT_TS]), 4)));
    air_equal("rows left", x[DOT_ROWS], x_add(k->on, x_mul(goes, air_next(x[DOT_ROWS]))));
}

/* ---- where it reads and writes */

static void describe_addresses(const struct air_x *x, const struct kinds *k)
{
    struct air_x held = x[DOT_HELD], a = x[DOT_ADDRESS], b = x[DOT_ADDRESS + 1];
    struct air_x next_a = air_next(a), element = air_constant(x[0].air, 4 * PRV_EXT_DEGREE);
    struct air_x more = x_not(air_next(x[DOT_OUT]));
    /* Polynomials are read backwards. */
    struct air_x back =
        x_add(x_times(air_next(x[DOT_EIGHT]), 4 * DOT_STEP), x_times(air_next(x[DOT_ONE]), 4));
    struct air_x step = x_add(x_times(k->doubles, 4 * PRV_EXT_DEGREE),
                              x_sub(x_times(k->pairs, 8 * PRV_EXT_DEGREE), back));

    air_zero("held", x_mul(k->terms, x_sub(air_next(held), held)));
    air_zero("out is held", x_mul(k->starts, x_sub(air_next(held), a)));
    air_zero("next words of a", x_mul(x_mul(k->terms, more), x_sub(next_a, x_add(a, step))));
    air_zero("next words of b",
             x_mul(x_mul(k->doubles, more), x_sub(air_next(b), x_add(b, element))));
    air_zero("last terms", x_mul(k->polynomial, x_sub(x_add(next_a, back),
                                                      x_add(held, x_times(x[DOT_COUNT], 4)))));
    air_zero("first values", x_mul(x[DOT_FOLD], x_sub(next_a, held)));
    air_zero("b's words follow a's",
             x_mul(x_add(k->values, k->pairs), x_sub(b, x_add(a, element))));
    air_zero("out", x_mul(k->ends, x_sub(a, held)));
    air_zero("out, before", x_mul(k->ends, x_sub(b, held)));
}

static void describe_call(const struct air_x *x, const struct kinds *k)
{
    struct air *air = x[0].air;
    struct air_x first = x[DOT_FIRST], a = x[DOT_ADDRESS], b = x[DOT_ADDRESS + 1];
    struct word a0 = word_at(x, DOT_TOP), a1 = word_at(x, DOT_TOP + 2), a2 = {x[DOT_TOP + 4], b};
    a2.hi = x_shift_down(x_sub(b, a2.lo), 16);
    struct air_x number = x_add(x_times(x_add(k->polynomial, k->doubles), TD_CHIP_EXT_DOT),
                                x_times(x[DOT_FOLD], TD_CHIP_FRI_FOLD));
    struct air_x work = x_add(
        x_add(x_times(x[DOT_GO_ON], TD_EXT_GO_ON >> 16), x_times(x[DOT_MUL], TD_EXT_MUL >> 16)),
        x_add(x_times(x[DOT_ADD], TD_EXT_ADD >> 16), x_times(x[DOT_SUB], TD_EXT_SUB >> 16)));
    struct air_x doubles = x_mul(first, k->doubles);

    air_zero("a0 is read", x_mul(k->starts, x_sub(a, word_value(a0))));
    air_zero("a1 is held", x_mul(k->starts, x_sub(x[DOT_HELD], word_value(a1))));
    air_zero("a0 is held", x_mul(doubles, x_sub(x[DOT_HELD], word_value(a0))));
    air_zero("a1 is read", x_mul(doubles, x_sub(a, word_value(a1))));
    say_range(first, BUS_U14, a0.hi);
    say_range(first, BUS_U14, a1.hi);
    say_range(first, BUS_U14, a2.hi);
    air_say(air, BUS_CALL, x_sub(air_constant(air, 0), first),
            (struct air_x[]){number, x_minus(x[DOT_TS], 4), x[DOT_ROWS], a0.lo, a0.hi, a1.lo, a1.hi,
                             a2.lo, a2.hi, x[DOT_COUNT], work},
            BUS_TUPLE_MAX);
}

/* Slots of a: read, or written by `out`.  Slots of b: read; `out` takes the old words there. */
static void describe_memory(const struct air_x *x, const struct kinds *k)
{
    struct air *air = x[0].air;
    struct air_x out = k->ends, space = air_constant(air, SPACE_MEMORY),
                 none = air_constant(air, 0);
    struct air_x all = x_add(k->starts, x_add(k->doubles, k->pairs));

    for (uint32_t i = 0; i < DOT_SLOTS; i++) {
        bool of_b = i >= PRV_EXT_DEGREE;
        const struct air_x *at = &x[DOT_AT + 2 * i];
        struct word w = word_at(x, DOT_WORD + 2 * i);
        struct air_x reads = i == 0         ? x_add(all, k->values)
                             : i < DOT_STEP ? x_add(all, x[DOT_EIGHT])
                                            : all;
        struct air_x takes = of_b ? x_add(reads, out) : reads;
        struct air_x ts = x_add(x_plus(x[DOT_TS], of_b ? 2 : 1), of_b ? out : x_times(out, 2));
        struct air_x address = x_plus(x[DOT_ADDRESS + of_b], 4 * (i % PRV_EXT_DEGREE));
        air_say(air, BUS_MEM, x_sub(none, takes),
                (struct air_x[]){space, address, at[0], w.lo, w.hi}, 5);
        air_say(air, BUS_MEM, of_b ? reads : x_add(reads, out),
                (struct air_x[]){space, address, ts, w.lo, w.hi}, 5);
        say_gap(takes, ts, at);
    }
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++) {
        struct word w = word_at(x, DOT_WORD + 2 * i);
        struct air_x top = x[DOT_TOP + i];
        say_range(out, BUS_U16, w.lo);
        air_say(air, BUS_TOP, out, (struct air_x[]){w.hi, top}, 2);
        air_zero("below p", x_mul(out, x_mul(top, w.lo)));
    }
}

/* ---- what it computes */

/* b^8 sum + w0 + .. + w7 b^7 */
static void describe_eight(const struct air_x *x)
{
    struct element b = element_at(x, DOT_POINT), b2 = element_at(x, DOT_SQUARE);
    struct element b4 = element_at(x, DOT_FOURTH), b6 = element_at(x, DOT_SIXTH);
    struct element powers[DOT_STEP] = {
        {{{0}}}, b, b2, element_mul(b, b2), b4, element_mul(b, b4), b6, element_mul(b, b6)};
    struct element sum = element_mul(element_mul(b4, b4), element_at(x, DOT_SUM));

    sum.c[0] = x_add(sum.c[0], word_value(word_at(x, DOT_WORD)));
    for (uint32_t i = 1; i < DOT_STEP; i++)
        sum = element_add(sum, element_scale(powers[i], word_value(word_at(x, DOT_WORD + 2 * i))));
    element_equal("square", b2, element_mul(b, b));
    element_equal("fourth power", b4, element_mul(b2, b2));
    element_equal("sixth power", b6, element_mul(b2, b4));
    element_equal("eight terms", element_at(x, DOT_NEXT), sum);
}

/* A pair's values folded, and what that adds to the sum. */
static struct element describe_pair(const struct air_x *x, const struct kinds *k)
{
    struct element v = element_of_words(x, 0), w = element_of_words(x, PRV_EXT_DEGREE);
    struct element odd = element_mul(element_at(x, DOT_POINT), element_sub(v, w));
    struct element folded = element_at(x, DOT_FOLDED), factor;
    struct air_x turn = air_constant(x[0].air, 0);

    for (uint32_t i = 0; i < DOT_OUT - DOT_PAIR; i++)
        turn = x_add(turn, x_times(x[DOT_PAIR + i], turn_of(&PAIRS[i], 1)));
    element_equal(
        "folded pair", folded,
        element_add(element_scale(element_add(v, w), k->pairs), element_scale(odd, turn)));
    factor = element_add(element_scale(element_at(x, DOT_SQUARE), share(x, 2)),
                         element_add(element_scale(element_at(x, DOT_FOURTH), share(x, 4)),
                                     element_scale(element_at(x, DOT_SIXTH), share(x, 6))));
    factor.c[0] = x_add(factor.c[0], share(x, 0));
    return element_mul(folded, factor);
}

static void describe_sum(const struct air_x *x, const struct kinds *k)
{
    struct element a = element_of_words(x, 0), b = element_of_words(x, PRV_EXT_DEGREE);
    struct element sum = element_at(x, DOT_SUM), point = element_at(x, DOT_POINT);
    struct element one = element_mul(sum, point);
    one.c[0] = x_add(one.c[0], a.c[0]);

    struct element next = element_scale(sum, x_add(k->doubles, k->pairs));
    next = element_add(next, element_scale(a, x[DOT_GO_ON]));
    next = element_add(next, element_scale(element_mul(a, b), x[DOT_MUL]));
    next = element_add(next, element_scale(a, x_add(x[DOT_ADD], x[DOT_SUB])));
    next = element_add(next, element_scale(b, x_sub(x[DOT_ADD], x[DOT_SUB])));
    next = element_add(next, element_scale(element_at(x, DOT_NEXT), x[DOT_EIGHT]));
    next = element_add(next, element_scale(one, x[DOT_ONE]));
    next = element_add(next, describe_pair(x, k));
    element_equal("sum", element_next(sum), next);
    element_zero("sum is written", element_scale(element_sub(sum, a), k->ends));
    element_zero("point is read", element_scale(element_sub(element_next(point), b), k->starts));
    element_zero("point stays", element_scale(element_sub(element_next(point), point),
                                              x_add(k->values, k->pairs)));
}

static void name_columns(struct air *air, struct air_x *x)
{
    static const char *const NAMES[DOT_WORD] = {"go on",
                                                "value",
                                                "fold",
                                                "mul",
                                                "add",
                                                "sub",
                                                "eight",
                                                "one",
                                                "pair 1",
                                                "pair 1 of 2",
                                                "pair 2 of 2",
                                                "pair 1 of 4",
                                                "pair 2 of 4",
                                                "pair 3 of 4",
                                                "pair 4 of 4",
                                                "out",
                                                "first",
                                                "ts",
                                                "rows",
                                                "count",
                                                "held",
                                                "a",
                                                "b"};
    static const struct {
        uint16_t first, end;
        const char *name;
    } GROUPS[] = {{DOT_WORD, DOT_AT, "limb"},
                  {DOT_AT, DOT_TOP, "before, gap"},
                  {DOT_TOP, DOT_SUM, "top"},
                  {DOT_SUM, DOT_POINT, "sum"},
                  {DOT_POINT, DOT_SQUARE, "point"},
                  {DOT_SQUARE, DOT_FOURTH, "square"},
                  {DOT_FOURTH, DOT_SIXTH, "fourth"},
                  {DOT_SIXTH, DOT_NEXT, "sixth"},
                  {DOT_NEXT, DOT_FOLDED, "after eight"},
                  {DOT_FOLDED, DOT_COLUMNS, "folded"}};
    air_mains(air, x, NAMES, DOT_WORD);
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++)
        air_numbered(air, x + GROUPS[i].first, GROUPS[i].name,
                     (uint32_t)(GROUPS[i].end - GROUPS[i].first));
}

void prv_describe_dot(struct air *air)
{
    struct air_x x[DOT_COLUMNS];
    name_columns(air, x);
    struct kinds k = kinds_of(x);

    describe_order(x, &k);
    describe_count(x, &k);
    describe_addresses(x, &k);
    describe_call(x, &k);
    describe_memory(x, &k);
    describe_eight(x);
    describe_sum(x, &k);
}

/* ---- the same on numbers */

static struct prv_ext after_pair(const struct prv_dot_row *row)
{
    struct prv_ext factor = {{{0}}}, power = prv_ext_of_u32(1);
    struct prv_ext square = prv_ext_mul(row->point, row->point);
    for (uint32_t exponent = 0; exponent < 8; exponent += 2) {
        struct td_kb s = {.v = share_of(&PAIRS[row->what - DOT_PAIR], exponent)};
        factor = prv_ext_add(factor, prv_ext_scale(power, s));
        power = prv_ext_mul(power, square);
    }
    return prv_ext_add(row->sum, prv_ext_mul(folded_pair(row), factor));
}

struct prv_ext prv_dot_next(const struct prv_dot_row *row)
{
    struct prv_ext a = ext_of_words(row->words), b = ext_of_words(row->words + PRV_EXT_DEGREE);
    switch (row->what) {
    case DOT_GO_ON:
        return a;
    case DOT_MUL:
        return prv_ext_add(row->sum, prv_ext_mul(a, b));
    case DOT_ADD:
        return prv_ext_add(row->sum, prv_ext_add(a, b));
    case DOT_SUB:
        return prv_ext_add(row->sum, prv_ext_sub(a, b));
    case DOT_EIGHT:
        return after_eight(row);
    case DOT_ONE:
        return prv_ext_add(prv_ext_mul(row->sum, row->point), prv_ext_of(a.c[0]));
    case DOT_VALUE:
    case DOT_FOLD:
    case DOT_OUT:
        return (struct prv_ext){{{0}}};
    default:
        return after_pair(row);
    }
}

/* ---- recording */

struct recording {
    struct prv_dot_trace *trace;
    const struct rv32_machine *m;
    const struct prv_touch *touch;
    struct prv_dot_row row; /* the next one */
};

/* `count` words from `address` on into the row's slots; times of b are later than those of a. */
static void read_words(struct recording *r, uint32_t slot, uint32_t address, uint32_t count)
{
    uint32_t ts = r->row.ts + (slot < PRV_EXT_DEGREE ? 1 : 2);
    const uint8_t *from = rv32_memory_at(r->m, address, 4 * (uint64_t)count, false);
    TD_ASSERT(from != NULL && slot + count <= DOT_SLOTS);
    memcpy(r->row.words + slot, from, 4 * (size_t)count);
    prv_touch_words(r->touch, r->row.before + slot, address, count, ts);
    r->row.taken |= (uint16_t)(((1u << count) - 1) << slot);
}

/* Keep the row and begin the next. */
static void push(struct recording *r, enum prv_dot_column what)
{
    struct prv_dot_row *row = &r->row;
    row->what = (uint8_t)what;
    r->trace->rows[r->trace->row_count++] = *row;
    row->sum = prv_dot_next(row);
    row->first = false;
    row->ts += 4;
    row->rows--;
    row->taken = 0;
    memset(row->words, 0, sizeof row->words);
}

/* The row that reads out's old words and the point. */
static void record_start(struct recording *r, enum prv_dot_column what, const uint32_t a[4])
{
    struct prv_dot_row *row = &r->row;
    row->held = a[1];
    row->address[0] = a[0];
    row->address[1] = a[2];
    row->count = a[3] & TD_EXT_TERMS_MAX;
    read_words(r, 0, a[0], PRV_EXT_DEGREE);
    read_words(r, PRV_EXT_DEGREE, a[2], PRV_EXT_DEGREE);
    struct prv_ext point = ext_of_words(row->words + PRV_EXT_DEGREE);
    push(r, what);
    row->point = point;
    row->held = a[0];
}

static void record_values(struct recording *r, uint32_t base)
{
    struct prv_dot_row *row = &r->row;
    while (row->count > 0) {
        uint32_t terms = row->count < DOT_STEP ? 1 : DOT_STEP;
        row->address[0] = base + 4 * (row->count - terms);
        row->address[1] = row->address[0] + 4 * PRV_EXT_DEGREE;
        read_words(r, 0, row->address[0], terms < PRV_EXT_DEGREE ? terms : PRV_EXT_DEGREE);
        if (terms == DOT_STEP)
            read_words(r, PRV_EXT_DEGREE, row->address[1], DOT_STEP - PRV_EXT_DEGREE);
        push(r, terms == DOT_STEP ? DOT_EIGHT : DOT_ONE);
        row->count -= terms;
    }
}

static void record_pairs(struct recording *r, uint32_t base, uint32_t log)
{
    struct prv_dot_row *row = &r->row;
    row->count = 0;
    for (uint32_t i = 0; i < DOT_OUT - DOT_PAIR; i++) {
        if (PAIRS[i].log != log)
            continue;
        row->address[0] = base + 8 * PRV_EXT_DEGREE * PAIRS[i].number;
        row->address[1] = row->address[0] + 4 * PRV_EXT_DEGREE;
        read_words(r, 0, row->address[0], PRV_EXT_DEGREE);
        read_words(r, PRV_EXT_DEGREE, row->address[1], PRV_EXT_DEGREE);
        push(r, DOT_PAIR + i);
    }
}

static void record_doubles(struct recording *r, enum prv_dot_column what, const uint32_t a[4])
{
    struct prv_dot_row *row = &r->row;
    row->held = a[0];
    row->address[0] = a[1];
    row->address[1] = a[2];
    for (row->count = a[3] & TD_EXT_TERMS_MAX; row->count > 0; row->count--) {
        read_words(r, 0, row->address[0], PRV_EXT_DEGREE);
        read_words(r, PRV_EXT_DEGREE, row->address[1], PRV_EXT_DEGREE);
        push(r, what);
        row->address[0] += 4 * PRV_EXT_DEGREE;
        row->address[1] += 4 * PRV_EXT_DEGREE;
    }
}

static void record_out(struct recording *r)
{
    struct prv_dot_row *row = &r->row;
    const uint8_t *old = rv32_memory_at(r->m, row->held, 4 * PRV_EXT_DEGREE, false);
    row->address[0] = row->address[1] = row->held;
    memcpy(row->words, row->sum.c, sizeof row->sum.c);
    memcpy(row->words + PRV_EXT_DEGREE, old, 4 * PRV_EXT_DEGREE);
    prv_touch_words(r->touch, row->before + PRV_EXT_DEGREE, row->held, PRV_EXT_DEGREE, row->ts + 3);
    row->taken = ((1u << PRV_EXT_DEGREE) - 1) << PRV_EXT_DEGREE;
    push(r, DOT_OUT);
}

/* What the call's term rows are; its start, for the others. */
static enum prv_dot_column what_of(uint32_t number, uint32_t work)
{
    switch (number == TD_CHIP_FRI_FOLD ? UINT32_MAX : work & ~TD_EXT_TERMS_MAX) {
    case TD_EXT_VALUE:
        return DOT_VALUE;
    case TD_EXT_GO_ON:
        return DOT_GO_ON;
    case TD_EXT_MUL:
        return DOT_MUL;
    case TD_EXT_ADD:
        return DOT_ADD;
    case TD_EXT_SUB:
        return DOT_SUB;
    default:
        return DOT_FOLD;
    }
}

/* Is the emulator about to read and write all that the call names? */
static bool is_accepted(const struct rv32_machine *m, enum prv_dot_column what, const uint32_t a[4])
{
    uint64_t count = a[3] & TD_EXT_TERMS_MAX, element = 4 * PRV_EXT_DEGREE;
    uint64_t of_a = what == DOT_FOLD ? element << count
                    : what < DOT_MUL ? 4 * count
                                     : element * count;
    uint64_t of_b = what < DOT_MUL ? element : element * count;
    return (a[0] | a[1] | a[2]) % 4 == 0 && rv32_memory_at(m, a[0], element, true) != NULL &&
           rv32_memory_at(m, a[1], of_a, false) != NULL &&
           rv32_memory_at(m, a[2], of_b, false) != NULL;
}

static bool record(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch)
{
    struct prv_dot_trace *t = trace;
    const uint32_t *a = &m->x[10];
    enum prv_dot_column what = what_of(m->x[17], a[3]);
    struct recording r = {t, m, touch, {.ts = ts + 4, .rows = rows, .first = true}};

    if (t->cap - t->row_count < rows)
        return false;
    if (!is_accepted(m, what, a))
        return true;
    if (what < DOT_MUL)
        record_start(&r, what, a);
    if (what == DOT_FOLD)
        record_pairs(&r, a[1], a[3]);
    else if (what < DOT_MUL)
        record_values(&r, a[1]);
    else
        record_doubles(&r, what, a);
    record_out(&r);
    TD_ASSERT(r.row.rows == 0);
    return true;
}

static void *start(uint32_t rows_max, struct td_arena *arena)
{
    struct prv_dot_trace *t = td_arena_get(arena, sizeof *t, 64);
    if (t == NULL)
        return NULL;
    *t = (struct prv_dot_trace){.cap = rows_max};
    t->rows = td_arena_get(arena, rows_max * sizeof *t->rows, 64);
    return t->rows != NULL ? t : NULL;
}

/* ---- filling */

#define CHUNK_ROWS 256u /* filled at once by a thread */

struct filling {
    const struct prv_dot_trace *t;
    uint32_t *cells;
    size_t stride;
};

static void fill_chunk(void *ctx, size_t chunk)
{
    const struct filling *f = ctx;
    for (size_t i = chunk * CHUNK_ROWS; i < (chunk + 1) * CHUNK_ROWS && i < f->t->row_count; i++)
        prv_dot_fill(f->cells + i, f->stride, &f->t->rows[i]);
}

static void fill(const void *trace, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool)
{
    struct filling f = {trace, cells, stride};
    (void)table;
    td_pool_run(pool, fill_chunk, &f, (f.t->row_count + CHUNK_ROWS - 1) / CHUNK_ROWS);
}

static uint32_t rows_of(const void *trace, uint32_t table)
{
    const struct prv_dot_trace *t = trace;
    (void)table;
    return t->row_count;
}

static struct prv_records records_of(const void *trace, uint32_t table)
{
    const struct prv_dot_trace *t = trace;
    (void)table;
    return (struct prv_records){t->rows, t->row_count, sizeof *t->rows};
}

const struct call_chip PRV_CALL_DOT = {.row_bytes = sizeof(struct prv_dot_row),
                                       .start = start,
                                       .record = record,
                                       .rows = rows_of,
                                       .records = records_of,
                                       .fill = fill};
