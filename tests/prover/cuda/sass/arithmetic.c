/* Instructions on registers and predicates.  Each computes all lanes, so that the compiler can use
 * vectors, and keeps the results of the active ones. */
#include <string.h>

#include "base/core/assert.h"
#include "tests/prover/cuda/sass/warp.h"

#define BIT(mask) ((mask) >> lane & 1u)
#define SIGN 0x80000000u

struct step {
    struct sass_warp *w;
    const struct sass_instruction *i;
    uint32_t lanes, kept; /* that are active; that keep the result */
    const uint32_t *a, *b, *c;
    uint32_t p, q; /* the input predicates */
    uint32_t out[SASS_LANES];
};

const uint32_t *sass_values(const struct sass_warp *w, const struct sass_operand *o,
                            uint32_t room[SASS_LANES])
{
    const uint32_t flip = o->modifier != SASS_AS_IS ? ~0u : 0, one = o->modifier == SASS_NEGATED;
    if (o->kind == SASS_REGISTER && flip == 0)
        return w->registers[o->base];
    if (o->kind == SASS_REGISTER) {
        FOR_LANES (lane)
            room[lane] = (w->registers[o->base][lane] ^ flip) + one;
        return room;
    }
    const uint32_t value =
        o->kind == SASS_BANK ? *(const uint32_t *)sass_constant(w, o, 0, 4) : (uint32_t)o->value;
    FOR_LANES (lane)
        room[lane] = (value ^ flip) + one;
    return room;
}

static void wide_values(uint64_t out[SASS_LANES], const struct step *s, uint32_t index)
{
    const struct sass_operand *o = &s->i->operands[index];
    const uint64_t flip = o->modifier != SASS_AS_IS ? UINT64_MAX : 0;
    const uint64_t value =
        o->kind == SASS_BANK ? *(const uint64_t *)sass_constant(s->w, o, 0, 8) : (uint64_t)o->value;
    if (o->kind == SASS_REGISTER)
        FOR_LANES (lane)
            out[lane] = sass_pair(s->w, o->base, lane);
    else
        FOR_LANES (lane)
            out[lane] = value;
    FOR_LANES (lane)
        out[lane] = (out[lane] ^ flip) + (o->modifier == SASS_NEGATED);
}

static bool has(const struct step *s, enum sass_flag flag)
{
    return (s->i->flags & flag) != 0;
}

static void keep_in(const struct step *s, uint32_t number, const uint32_t values[SASS_LANES])
{
    uint32_t *to = s->w->registers[number];
    if (s->i->target == SASS_ZERO)
        return;
    if (s->kept == ~0u)
        memcpy(to, values, sizeof s->out);
    else
        FOR_LANES (lane)
            to[lane] = BIT(s->kept) ? values[lane] : to[lane];
}

static void keep_predicate(const struct step *s, uint32_t number, uint32_t mask)
{
    if (number != SASS_TRUE)
        s->w->predicates[number] = (s->w->predicates[number] & ~s->kept) | (mask & s->kept);
}

/* Keeps the upper words, and leaves the lower ones as the result. */
static void keep_wide(struct step *s, const uint64_t values[SASS_LANES])
{
    FOR_LANES (lane)
        s->out[lane] = (uint32_t)(values[lane] >> 32);
    keep_in(s, s->i->target + 1u, s->out);
    FOR_LANES (lane)
        s->out[lane] = (uint32_t)values[lane];
}

/* ---- sums and products */

/* A negated operand is its complement plus one, so that of zero carries. */
static uint64_t term(const struct step *s, uint32_t index, uint32_t value)
{
    return value + ((uint64_t)(s->i->operands[index].modifier == SASS_NEGATED && value == 0) << 32);
}

static void keep_sums(struct step *s, const uint64_t sums[SASS_LANES])
{
    uint32_t carries[2] = {0};
    FOR_LANES (lane) {
        s->out[lane] = (uint32_t)sums[lane];
        carries[0] |= (uint32_t)(sums[lane] >> 32 > 0) << lane;
        carries[1] |= (uint32_t)(sums[lane] >> 32 > 1) << lane;
    }
    keep_predicate(s, s->i->outputs[0], carries[0]);
    keep_predicate(s, s->i->outputs[1], carries[1]);
}

static void add(struct step *s)
{
    uint64_t sums[SASS_LANES];
    if (s->i->outputs[0] == SASS_TRUE) {
        FOR_LANES (lane)
            s->out[lane] = s->a[lane] + s->b[lane] + s->c[lane] + BIT(s->p) + BIT(s->q);
        return;
    }
    FOR_LANES (lane)
        sums[lane] = term(s, 0, s->a[lane]) + term(s, 1, s->b[lane]) + term(s, 2, s->c[lane]) +
                     BIT(s->p) + BIT(s->q);
    keep_sums(s, sums);
}

static void shift_and_add(struct step *s)
{
    uint64_t sums[SASS_LANES];
    const bool is_high = has(s, SASS_HI), extends = has(s, SASS_SX32);
    const int64_t shift = s->i->operands[is_high && !extends ? 3 : 2].value;
    FOR_LANES (lane) {
        const uint64_t upper = extends ? 0u - (s->a[lane] >> 31) : s->c[lane];
        const uint64_t shifted = (upper << 32 | s->a[lane]) << shift;
        sums[lane] = term(s, 0, (uint32_t)(shifted >> (is_high ? 32 : 0))) +
                     term(s, 1, s->b[lane]) + BIT(s->p);
    }
    keep_sums(s, sums);
}

static void multiply_wide(struct step *s)
{
    uint64_t addends[SASS_LANES], sums[SASS_LANES];
    uint32_t carry = 0;
    wide_values(addends, s, 2);
    if (has(s, SASS_SIGNED))
        FOR_LANES (lane)
            sums[lane] = (uint64_t)((int64_t)(int32_t)s->a[lane] * (int32_t)s->b[lane]);
    else
        FOR_LANES (lane)
            sums[lane] = (uint64_t)s->a[lane] * s->b[lane];
    FOR_LANES (lane)
        sums[lane] += addends[lane] + BIT(s->p);
    for (uint32_t lane = 0; lane < SASS_LANES && s->i->outputs[0] != SASS_TRUE; lane++)
        carry |= (uint32_t)(sums[lane] < addends[lane]) << lane;
    keep_predicate(s, s->i->outputs[0], carry);
    if (s->i->op == SASS_MAD_WIDE)
        keep_wide(s, sums);
    else
        FOR_LANES (lane)
            s->out[lane] = (uint32_t)(sums[lane] >> 32);
}

/* A move is a sum with zeros. */
static void compute_wide(struct step *s)
{
    uint64_t a[SASS_LANES], b[SASS_LANES], c[SASS_LANES];
    wide_values(a, s, 0);
    wide_values(b, s, 1);
    wide_values(c, s, 2);
    if (s->i->op == SASS_SELECT_64)
        FOR_LANES (lane)
            a[lane] = BIT(s->p) ? a[lane] : b[lane];
    else
        FOR_LANES (lane)
            a[lane] += b[lane] + c[lane];
    keep_wide(s, a);
}

static void min_max(struct step *s, const uint32_t *a, const uint32_t *b)
{
    const uint32_t bias = has(s, SASS_SIGNED) ? SIGN : 0;
    FOR_LANES (lane)
        s->out[lane] = ((a[lane] ^ bias) < (b[lane] ^ bias)) == BIT(s->p) ? a[lane] : b[lane];
}

/* ---- bits */

/* Shifts the pair (c, a) by b, and keeps one of its words. */
static void shift(struct step *s)
{
    const uint32_t most = has(s, SASS_BITS_64) ? 64 : 32;
    FOR_LANES (lane) {
        const uint32_t by = has(s, SASS_W)      ? s->b[lane] % most
                            : s->b[lane] < most ? s->b[lane]
                                                : most;
        const uint64_t pair = (uint64_t)s->c[lane] << 32 | s->a[lane];
        const uint64_t fill = has(s, SASS_SIGNED) ? 0 - (pair >> 63) : 0;
        const uint64_t result = !has(s, SASS_R) ? (by < 64 ? pair << by : 0)
                                                : (by < 64 ? (pair ^ fill) >> by : 0) ^ fill;
        s->out[lane] = (uint32_t)(result >> (has(s, SASS_HI) ? 32 : 0));
    }
}

/* Bit 4a + 2b + c of `table` is the result for these inputs. */
static inline uint32_t look_up(int64_t table, uint32_t a, uint32_t b, uint32_t c)
{
    uint32_t result = 0;
    for (uint32_t k = 0; k < 8; k++)
        result |= (k & 4 ? a : ~a) & (k & 2 ? b : ~b) & (k & 1 ? c : ~c) &
                  (0u - ((uint32_t)table >> k & 1));
    return result;
}

static void logic(struct step *s)
{
    const int64_t table = s->i->operands[3].value;
    uint32_t nonzero = s->p;
    FOR_LANES (lane)
        s->out[lane] = look_up(table, s->a[lane], s->b[lane], s->c[lane]);
    for (uint32_t lane = 0; lane < SASS_LANES && s->i->outputs[0] != SASS_TRUE; lane++)
        nonzero |= (uint32_t)(s->out[lane] != 0) << lane;
    keep_predicate(s, s->i->outputs[0], nonzero);
}

static uint32_t permuted(uint32_t a, uint32_t selectors, uint32_t c)
{
    uint32_t result = 0;
    for (uint32_t k = 0; k < 4; k++, selectors >>= 4) {
        const uint32_t byte = (uint8_t)(((uint64_t)c << 32 | a) >> 8 * (selectors & 7));
        result |= (selectors & 8 ? 255 * (byte >> 7) : byte) << 8 * k;
    }
    return result;
}

static uint32_t extended(uint32_t a, uint32_t bits, bool is_signed)
{
    const uint32_t mask = bits < 32 ? (1u << bits) - 1u : ~0u, top = mask ^ mask >> 1;
    return is_signed && (a & top) != 0 ? a | ~mask : a & mask;
}

static uint32_t reversed(uint32_t a)
{
    uint32_t result = 0;
    for (uint32_t k = 0; k < 32; k++)
        result |= (a >> k & 1) << (31 - k);
    return result;
}

/* ptxas divides integers by way of a float's reciprocal. */
static uint32_t converted(enum sass_op op, uint32_t a)
{
    union {
        uint32_t word;
        float number;
    } x = {a};
    if (op == SASS_TO_INTEGER)
        return !(x.number > 0) ? 0 : x.number >= 0x1p32f ? ~0u : (uint32_t)x.number;
    x.number = op == SASS_RECIPROCAL ? 1 / x.number : (float)a;
    return x.word + (op == SASS_TO_FLOAT && (double)x.number < a); /* it rounds up */
}

/* ---- predicates */

static uint32_t combined(const struct step *s, uint32_t mask)
{
    return has(s, SASS_OR) ? mask | s->p : has(s, SASS_XOR) ? mask ^ s->p : mask & s->p;
}

/* With EX these are upper words, and q is the result for the lower ones. */
static void compare(const struct step *s)
{
    uint64_t a[SASS_LANES], b[SASS_LANES];
    const uint64_t bias = has(s, SASS_SIGNED) ? (uint64_t)SIGN << 32 : 0;
    uint32_t less = 0, equal = 0;
    if (has(s, SASS_BITS_64)) {
        wide_values(a, s, 0);
        wide_values(b, s, 1);
    } else {
        FOR_LANES (lane)
            a[lane] = (uint64_t)s->a[lane] << 32, b[lane] = (uint64_t)s->b[lane] << 32;
    }
    FOR_LANES (lane) {
        less |= (uint32_t)((a[lane] ^ bias) < (b[lane] ^ bias)) << lane;
        equal |= (uint32_t)(a[lane] == b[lane]) << lane;
    }
    const uint32_t result = (has(s, SASS_LESS) ? less : 0) |
                            (has(s, SASS_GREATER) ? ~less & ~equal : 0) |
                            (equal & (has(s, SASS_EX)      ? s->q
                                      : has(s, SASS_EQUAL) ? ~0u
                                                           : 0));
    keep_predicate(s, s->i->outputs[0], combined(s, result));
    keep_predicate(s, s->i->outputs[1], combined(s, ~result));
}

static void predicate_logic(const struct step *s)
{
    const uint32_t third = sass_predicate(s->w, s->i->inputs[2]);
    for (uint32_t k = 0; k < 2; k++)
        keep_predicate(s, s->i->outputs[k], look_up(s->i->operands[k].value, s->p, s->q, third));
}

/* b has a bit for each predicate that takes part. */
static void pack_predicates(struct step *s)
{
    FOR_LANES (lane) {
        uint32_t all = 0;
        for (uint32_t k = 0; k < SASS_TRUE; k++)
            all |= BIT(s->w->predicates[k]) << k;
        s->out[lane] = (s->a[lane] & ~s->b[lane]) | (all & s->b[lane]);
    }
}

static void unpack_predicates(const struct step *s)
{
    for (uint32_t k = 0; k < SASS_TRUE; k++) {
        uint32_t mask = 0;
        FOR_LANES (lane)
            mask |= (s->a[lane] >> (8u * s->i->size + k) & 1) << lane;
        keep_predicate(s, s->b[0] >> k & 1 ? k : SASS_TRUE, mask);
    }
}

/* ---- between lanes */

static void match(struct step *s)
{
    uint64_t a[SASS_LANES];
    wide_values(a, s, 0);
    FOR_LANES (lane) {
        s->out[lane] = 0;
        for (uint32_t other = 0; other < SASS_LANES; other++)
            s->out[lane] |= (uint32_t)(a[other] == a[lane]) << other & s->lanes;
    }
}

static void broadcast(struct step *s)
{
    uint32_t value = s->a[__builtin_ctz(s->lanes)];
    for (uint32_t lane = 0; lane < SASS_LANES && s->i->op == SASS_REDUCE_MIN; lane++)
        value = BIT(s->lanes) && s->a[lane] < value ? s->a[lane] : value;
    if (s->i->op == SASS_VOTE) {
        value = s->lanes & s->p;
        keep_predicate(s, s->i->outputs[0], value != 0 ? ~0u : 0);
    }
    FOR_LANES (lane)
        s->out[lane] = value;
}

static void execute(struct step *s)
{
    const uint32_t *a = s->a, *b = s->b, *c = s->c;
    uint32_t *out = s->out, sums[SASS_LANES];
    switch (s->i->op) {
    case SASS_MOVE:
        memcpy(out, a, sizeof s->out);
        break;
    case SASS_MOVE_64:
    case SASS_ADD_64:
    case SASS_SELECT_64:
        compute_wide(s);
        break;
    case SASS_ADD:
        add(s);
        break;
    case SASS_MAD:
        FOR_LANES (lane)
            out[lane] = a[lane] * b[lane] + c[lane] + BIT(s->p);
        break;
    case SASS_MAD_WIDE:
    case SASS_MAD_HIGH:
        multiply_wide(s);
        break;
    case SASS_LEA:
        shift_and_add(s);
        break;
    case SASS_SHIFT:
        shift(s);
        break;
    case SASS_COMPARE:
        compare(s);
        break;
    case SASS_LOGIC:
        logic(s);
        break;
    case SASS_PREDICATE_LOGIC:
        predicate_logic(s);
        break;
    case SASS_MIN_MAX:
        min_max(s, a, b);
        break;
    case SASS_ADD_MIN_MAX:
        FOR_LANES (lane)
            sums[lane] = a[lane] + b[lane];
        min_max(s, sums, c);
        break;
    case SASS_SELECT:
        FOR_LANES (lane)
            out[lane] = BIT(s->p) ? a[lane] : b[lane];
        break;
    case SASS_PERMUTE:
        FOR_LANES (lane)
            out[lane] = permuted(a[lane], b[lane], c[lane]);
        break;
    case SASS_EXTEND:
        FOR_LANES (lane)
            out[lane] = extended(a[lane], b[lane], has(s, SASS_SIGNED));
        break;
    case SASS_REVERSE:
        FOR_LANES (lane)
            out[lane] = reversed(a[lane]);
        break;
    case SASS_FIND_LEADING:
        FOR_LANES (lane)
            out[lane] =
                a[lane] == 0 ? ~0u : (uint32_t)__builtin_clz(a[lane]) ^ (has(s, SASS_SH) ? 0 : 31u);
        break;
    case SASS_COUNT_BITS:
        FOR_LANES (lane)
            out[lane] = (uint32_t)__builtin_popcount(a[lane]);
        break;
    case SASS_TO_FLOAT:
    case SASS_RECIPROCAL:
    case SASS_TO_INTEGER:
        FOR_LANES (lane)
            out[lane] = converted(s->i->op, a[lane]);
        break;
    case SASS_PACK_PREDICATES:
        pack_predicates(s);
        break;
    case SASS_UNPACK_PREDICATES:
        unpack_predicates(s);
        break;
    case SASS_MATCH:
        match(s);
        break;
    case SASS_BUTTERFLY:
        FOR_LANES (lane)
            out[lane] = a[(lane ^ b[lane]) % SASS_LANES];
        break;
    default:
        TD_ASSERT(s->i->op == SASS_REDUCE_MIN || s->i->op == SASS_VOTE ||
                  s->i->op == SASS_TO_UNIFORM);
        broadcast(s);
    }
}

void sass_compute(struct sass_warp *w, const struct sass_instruction *i, uint32_t lanes)
{
    uint32_t room[3][SASS_LANES];
    struct step s;
    s.w = w;
    s.i = i;
    s.lanes = lanes;
    s.kept = i->flags & SASS_UNIFORM ? ~0u : lanes;
    s.a = sass_values(w, &i->operands[0], room[0]);
    s.b = sass_values(w, &i->operands[1], room[1]);
    s.c = sass_values(w, &i->operands[2], room[2]);
    s.p = sass_predicate(w, i->inputs[0]);
    s.q = sass_predicate(w, i->inputs[1]);
    execute(&s);
    keep_in(&s, i->target, s.out);
}
