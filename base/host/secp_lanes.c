/* Compiled once for each instruction set.  Points are Jacobian, (X / Z^2, Y / Z^3); the formulas
 * are those of Cohen, Miyaji and Ono, "Efficient elliptic curve exponentiation using mixed
 * coordinates" (1998), with a = 0.  They do not use the curve's b. */
#include "base/host/secp_lanes.h"

#include <stdlib.h>

#include "base/host/secp_lanes_field.h"

#if defined(__AVX512IFMA__)
#define NAME td_secp_lanes_ifma
#elif defined(__AVX512F__)
#define NAME td_secp_lanes_avx512
#else
#define NAME td_secp_lanes_avx2
#endif

/* Windows of the two halves of u2, which have at most 129 bits. */
#define HALF_BITS 4u
#define HALF_WINDOWS (129u / HALF_BITS + 1u)
#define MULTIPLES TD_SECP_HALF(HALF_BITS)
#define KEY_WINDOWS TD_SECP_WINDOWS(TD_SECP_KEY_BITS)
#define KEY_MULTIPLES TD_SECP_HALF(TD_SECP_KEY_BITS)
_Static_assert(MULTIPLES <= KEY_MULTIPLES, "struct multiples holds either");

static const struct td_u256 BETA = {
    {0xC1396C28719501EE, 0x9CF0497512F58995, 0x6E64479EAC3434E9, 0x7AE96A2B657C0710}};

struct affine {
    struct fe x, y;
};

struct jacobian {
    struct fe x, y, z;
};

/* A sum of points; in the lanes that have not begun it is empty. */
struct sum {
    struct jacobian point;
    vec begun;
};

/* ---- formulas */

static void double_point(struct jacobian *p)
{
    struct fe yy, slope, xyy, t;
    fe_square(&yy, &p->y);
    fe_square(&slope, &p->x);
    fe_mul(&p->z, &p->z, &p->y);
    fe_mul(&xyy, &p->x, &yy);
    fe_scale(&slope, 3, &slope);
    fe_scale(&p->z, 2, &p->z);
    fe_square(&t, &slope);
    fe_square(&yy, &yy);
    fe_combine(&p->x, 1, &t, 8, &xyy);
    fe_combine(&t, 4, &xyy, 1, &p->x);
    fe_mul(&t, &t, &slope);
    fe_combine(&p->y, 1, &t, 8, &yy);
}

/* (x * factor^2, y * factor^3): the same point under a Z that is `factor` times as large. */
static void rescale(struct affine *r, const struct fe *x, const struct fe *y,
                    const struct fe *factor)
{
    struct fe power;
    fe_square(&power, factor);
    fe_mul(&r->x, x, &power);
    fe_mul(&power, &power, factor);
    fe_mul(&r->y, y, &power);
}

/* *p += q, which has the same Z. */
static void add_same_z(struct jacobian *p, const struct affine *q)
{
    struct fe h, slope, hh, hhh, v, t;
    fe_sub(&h, &q->x, &p->x);
    fe_sub(&slope, &q->y, &p->y);
    fe_square(&hh, &h);
    fe_square(&t, &slope);
    fe_mul(&p->z, &p->z, &h);
    fe_mul(&hhh, &hh, &h);
    fe_mul(&v, &hh, &p->x);
    fe_sub(&t, &t, &hhh);
    fe_mul(&hhh, &hhh, &p->y);
    fe_combine(&p->x, 1, &t, 2, &v);
    fe_sub(&t, &v, &p->x);
    fe_mul(&t, &t, &slope);
    fe_sub(&p->y, &t, &hhh);
}

static void add_affine(struct jacobian *p, const struct affine *q)
{
    struct affine scaled;
    rescale(&scaled, &q->x, &q->y, &p->z);
    add_same_z(p, &scaled);
}

static void add_jacobian(struct jacobian *p, const struct jacobian *q)
{
    struct affine first, second;
    rescale(&first, &p->x, &p->y, &q->z);
    rescale(&second, &q->x, &q->y, &p->z);
    p->x = first.x;
    p->y = first.y;
    fe_mul(&p->z, &p->z, &q->z);
    add_same_z(p, &second);
}

/* (0, 0), which is not on the curve, where Z is zero. */
static void to_affine(struct affine *r, const struct jacobian *p)
{
    struct fe inverse;
    fe_invert(&inverse, &p->z);
    rescale(r, &p->x, &p->y, &inverse);
}

/* x^3 + 7 */
static void curve_at(struct fe *r, const struct fe *x)
{
    const struct fe seven = fe_small(7);
    struct fe minus_seven;
    fe_combine(&minus_seven, 0, &seven, 1, &seven);
    fe_shift_in(r, x, 1, x);
    fe_sub(r, r, &minus_seven);
}

/* Zero in the lanes where p lies on the curve. */
static void off_curve(struct fe *r, const struct affine *p)
{
    struct fe yy;
    curve_at(r, &p->x);
    fe_square(&yy, &p->y);
    fe_sub(r, r, &yy);
}

/* ---- sums */

/* Adds q in the lanes of `mask`. */
static void sum_add(struct sum *s, vec mask, const struct affine *q)
{
    const struct fe one = fe_small(1);
    struct jacobian added = s->point;
    add_affine(&added, q);
    fe_select(&added.x, ~s->begun, &q->x);
    fe_select(&added.y, ~s->begun, &q->y);
    fe_select(&added.z, ~s->begun, &one);
    fe_select(&s->point.x, mask, &added.x);
    fe_select(&s->point.y, mask, &added.y);
    fe_select(&s->point.z, mask, &added.z);
    s->begun |= mask;
}

/* An entry of a table, for one lane. */
struct term {
    const struct td_secp_point *point;
    int sign; /* 0: nothing is added */
};

static struct term term_of(const struct td_secp_point *table, unsigned bits,
                           const struct td_u256 *k, unsigned window)
{
    const int digit = td_scalar_digit(k, window, bits);
    const size_t index = window * TD_SECP_HALF(bits) + (unsigned)(digit == 0 ? 0 : abs(digit) - 1);
    __builtin_prefetch(&table[index].x);
    __builtin_prefetch(&table[index].y.w[3]);
    return (struct term){&table[index], digit};
}

static void sum_add_terms(struct sum *s, const struct term terms[LANES])
{
    const struct td_u256 *xs[LANES], *ys[LANES];
    vec present = {0}, negative = {0};
    struct affine q;
    for (unsigned k = 0; k < LANES; k++) {
        xs[k] = &terms[k].point->x;
        ys[k] = &terms[k].point->y;
        present[k] = terms[k].sign != 0 ? UINT64_MAX : 0;
        negative[k] = terms[k].sign < 0 ? UINT64_MAX : 0;
    }
    fe_load(&q.x, xs);
    fe_load(&q.y, ys);
    fe_negate_where(&q.y, negative);
    sum_add(s, present, &q);
}

/* ---- recovery */

/* 1 to `count` times a point, all under one Z.  Without that Z they are affine points of an
 * isomorphic curve, on which the formulas are the same. */
struct multiples {
    struct affine of[KEY_MULTIPLES];
    struct fe z;
};

static void multiples_init(struct multiples *m, const struct affine *p, unsigned count)
{
    struct jacobian points[KEY_MULTIPLES];
    struct fe before[KEY_MULTIPLES], after = fe_small(1);
    points[0] = (struct jacobian){p->x, p->y, after};
    before[0] = after;
    for (unsigned i = 1; i < count; i++) {
        points[i] = points[i % 2 == 1 ? i / 2 : i - 1];
        if (i % 2 == 1)
            double_point(&points[i]);
        else
            add_affine(&points[i], p);
        fe_mul(&before[i], &before[i - 1], &points[i - 1].z);
    }
    for (unsigned i = count; i-- > 0;) {
        struct fe others;
        fe_mul(&others, &before[i], &after);
        rescale(&m->of[i], &points[i].x, &points[i].y, &others);
        fe_mul(&after, &after, &points[i].z);
    }
    m->z = after;
}

/* Adds the digit of this window and half of u2, times the point or its endomorphism. */
static void add_digit(struct sum *s, const struct multiples *m, const struct fe *beta,
                      struct td_secp_recovery *const items[LANES], unsigned window, unsigned half)
{
    vec size = {0}, negative = {0};
    for (unsigned k = 0; k < LANES; k++) {
        const int digit = td_scalar_digit(&items[k]->u2.magnitude[half], window, HALF_BITS);
        size[k] = (uint64_t)abs(digit);
        negative[k] = (digit < 0) != items[k]->u2.negative[half] ? UINT64_MAX : 0;
    }
    struct affine q = m->of[0];
    for (unsigned i = 1; i < MULTIPLES; i++) {
        const vec mask = (vec)(size == splat(i + 1u));
        fe_select(&q.x, mask, &m->of[i].x);
        fe_select(&q.y, mask, &m->of[i].y);
    }
    if (half == 1)
        fe_mul(&q.x, &q.x, beta);
    fe_negate_where(&q.y, negative);
    sum_add(s, (vec)(size != splat(0)), &q);
}

/* R, which is off the curve where r is no point's x. */
static void lift(struct affine *point, struct td_secp_recovery *const items[LANES])
{
    const struct td_u256 *xs[LANES];
    vec flip = {0};
    for (unsigned k = 0; k < LANES; k++)
        xs[k] = &items[k]->r;
    fe_load(&point->x, xs);
    curve_at(&point->y, &point->x);
    fe_root(&point->y, &point->y);
    for (unsigned k = 0; k < LANES; k++)
        flip[k] = (fe_lane(&point->y, k).w[0] % 2 == 1) != items[k]->odd ? UINT64_MAX : 0;
    fe_negate_where(&point->y, flip);
}

static void nonces(struct td_secp_recovery *list, size_t count)
{
    struct td_secp_recovery *items[LANES];
    struct affine nonce;
    struct fe off;
    for (size_t k = 0; k < LANES; k++)
        items[k] = &list[k < count ? k : 0];
    lift(&nonce, items);
    off_curve(&off, &nonce);
    for (unsigned k = 0; k < count; k++) {
        list[k].confirmed = fe_lane_is_zero(&off, k);
        list[k].nonce_y = fe_lane(&nonce.y, k);
    }
}

static bool halves_fit(const struct td_scalar_halves *h)
{
    const struct td_u256 *m = h->magnitude;
    return (m[0].w[3] | m[1].w[3]) == 0 && (m[0].w[2] | m[1].w[2]) <= 1;
}

static void recover(const struct td_secp_point *generator, struct td_secp_recovery *list,
                    size_t count)
{
    struct td_secp_recovery *items[LANES];
    struct affine nonce, key;
    struct multiples multiples;
    struct fe beta, nonce_off, key_off;
    struct sum s = {.begun = {0}};
    for (size_t k = 0; k < LANES; k++)
        items[k] = &list[k < count ? k : 0];
    lift(&nonce, items);
    multiples_init(&multiples, &nonce, MULTIPLES);
    fe_broadcast(&beta, &BETA);
    for (unsigned window = HALF_WINDOWS; window-- > 0;) {
        add_digit(&s, &multiples, &beta, items, window, 0);
        add_digit(&s, &multiples, &beta, items, window, 1);
        for (unsigned i = 0; i < HALF_BITS && window > 0; i++)
            double_point(&s.point);
    }
    fe_mul(&s.point.z, &s.point.z, &multiples.z);
    struct term terms[TD_SECP_WINDOWS(TD_SECP_GENERATOR_BITS)][LANES];
    for (unsigned window = 0; window < TD_SECP_WINDOWS(TD_SECP_GENERATOR_BITS); window++)
        for (unsigned k = 0; k < LANES; k++)
            terms[window][k] = term_of(generator, TD_SECP_GENERATOR_BITS, &items[k]->u1, window);
    for (unsigned window = 0; window < TD_SECP_WINDOWS(TD_SECP_GENERATOR_BITS); window++)
        sum_add_terms(&s, terms[window]);
    to_affine(&key, &s.point);
    off_curve(&nonce_off, &nonce);
    off_curve(&key_off, &key);
    for (unsigned k = 0; k < count; k++) {
        list[k].confirmed = halves_fit(&list[k].u2) && fe_lane_is_zero(&nonce_off, k) &&
                            fe_lane_is_zero(&key_off, k);
        list[k].key = (struct td_secp_point){fe_lane(&key.x, k), fe_lane(&key.y, k)};
        list[k].nonce_y = fe_lane(&nonce.y, k);
    }
}

/* ---- verification */

#define TERMS_MAX (TD_SECP_WINDOWS(TD_SECP_GENERATOR_BITS) + KEY_WINDOWS)

static size_t list_terms(struct term *out, const struct td_secp_point *table, unsigned bits,
                         const struct td_u256 *k)
{
    size_t count = 0;
    for (unsigned window = 0; window < TD_SECP_WINDOWS(bits); window++) {
        out[count] = term_of(table, bits, k, window);
        count += out[count].sign != 0;
    }
    return count;
}

static void fe_rotate(struct fe *r, const struct fe *a, unsigned by)
{
    for (unsigned i = 0; i < LIMBS; i++) {
        const vec twice[2] = {a->l[i], a->l[i]};
        memcpy(&r->l[i], (const uint8_t *)twice + by * sizeof(uint64_t), sizeof r->l[i]);
    }
}

static bool confirm(const struct td_secp_point *generator, const struct td_secp_verification *v)
{
    struct term terms[TERMS_MAX + LANES];
    struct sum s = {.begun = {0}};
    size_t count = list_terms(terms, generator, TD_SECP_GENERATOR_BITS, &v->u1);
    count += list_terms(terms + count, v->table, TD_SECP_KEY_BITS, &v->u2);
    if (count < LANES)
        return false; /* a lane would be empty */
    while (count % LANES != 0)
        terms[count++] = (struct term){generator, 0};
    for (size_t at = 0; at < count; at += LANES)
        sum_add_terms(&s, terms + at);
    for (unsigned by = LANES / 2; by > 0; by /= 2) {
        struct jacobian other;
        fe_rotate(&other.x, &s.point.x, by);
        fe_rotate(&other.y, &s.point.y, by);
        fe_rotate(&other.z, &s.point.z, by);
        add_jacobian(&s.point, &other);
    }
    struct fe difference;
    struct affine nonce;
    fe_broadcast(&difference, &v->r);
    fe_shift_in(&difference, &s.point.z, 1, &difference);
    fe_sub(&difference, &difference, &s.point.x);
    if (fe_lane_is_zero(&s.point.z, 0) || !fe_lane_is_zero(&difference, 0))
        return false;
    if (!v->exact)
        return true;
    to_affine(&nonce, &s.point);
    return (fe_lane(&nonce.y, 0).w[0] % 2 == 1) == v->odd;
}

static void confirm_all(const struct td_secp_point *generator, const struct td_secp_verification *v,
                        bool *confirmed)
{
    struct term terms[TERMS_MAX][LANES];
    const struct td_u256 *rs[LANES];
    struct sum s = {.begun = {0}};
    bool exact = false;
    for (unsigned k = 0; k < LANES; k++) {
        for (unsigned i = 0; i < TERMS_MAX; i++)
            terms[i][k] = i < KEY_WINDOWS ? term_of(v[k].table, TD_SECP_KEY_BITS, &v[k].u2, i)
                                          : term_of(generator, TD_SECP_GENERATOR_BITS, &v[k].u1,
                                                    i - KEY_WINDOWS);
        rs[k] = &v[k].r;
        exact = exact || v[k].exact;
    }
    for (unsigned i = 0; i < TERMS_MAX; i++)
        sum_add_terms(&s, terms[i]);
    struct fe difference;
    struct affine nonce = {0};
    fe_load(&difference, rs);
    fe_shift_in(&difference, &s.point.z, 1, &difference);
    fe_sub(&difference, &difference, &s.point.x);
    if (exact)
        to_affine(&nonce, &s.point);
    for (unsigned k = 0; k < LANES; k++)
        confirmed[k] = !fe_lane_is_zero(&s.point.z, k) && fe_lane_is_zero(&difference, k) &&
                       (!v[k].exact || (fe_lane(&nonce.y, k).w[0] % 2 == 1) == v[k].odd);
}

/* ---- tables: each lane has a run of windows */

#define LANE_WINDOWS ((KEY_WINDOWS + LANES - 1u) / LANES)

/* The point of each lane's first window. */
static void first_bases(struct jacobian *base, const struct td_secp_point *key)
{
    fe_broadcast(&base->x, &key->x);
    fe_broadcast(&base->y, &key->y);
    base->z = fe_small(1);
    struct jacobian doubled = *base;
    for (unsigned k = 1; k < LANES; k++) {
        vec lane = {0};
        lane[k] = UINT64_MAX;
        for (unsigned i = 0; i < LANE_WINDOWS * TD_SECP_KEY_BITS; i++)
            double_point(&doubled);
        fe_select(&base->x, lane, &doubled.x);
        fe_select(&base->y, lane, &doubled.y);
        fe_select(&base->z, lane, &doubled.z);
    }
}

static bool tabulate(struct td_secp_point *table, const struct td_secp_point *key)
{
    struct jacobian base;
    struct multiples m;
    struct affine entry;
    struct fe inverse, off;
    bool on_curve = true;
    first_bases(&base, key);
    for (unsigned first = 0; first < LANE_WINDOWS; first++) {
        multiples_init(&m, &(struct affine){base.x, base.y}, KEY_MULTIPLES);
        fe_mul(&inverse, &m.z, &base.z);
        fe_invert(&inverse, &inverse);
        for (unsigned i = 0; i < KEY_MULTIPLES; i++) {
            rescale(&entry, &m.of[i].x, &m.of[i].y, &inverse);
            off_curve(&off, &entry);
            for (unsigned k = 0, window = first; window < KEY_WINDOWS;
                 k++, window += LANE_WINDOWS) {
                table[window * KEY_MULTIPLES + i] =
                    (struct td_secp_point){fe_lane(&entry.x, k), fe_lane(&entry.y, k)};
                on_curve = on_curve && fe_lane_is_zero(&off, k);
            }
        }
        base = (struct jacobian){entry.x, entry.y, fe_small(1)};
        double_point(&base);
    }
    return on_curve;
}

const struct td_secp_lanes NAME = {LANES, recover, nonces, confirm, confirm_all, tabulate};
