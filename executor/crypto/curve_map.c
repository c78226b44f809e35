#include "executor/crypto/curve_map.h"

/* sgn0: the parity of the first part that is not zero. */
static bool sign(const struct exec_gf *f, const struct exec_el *a)
{
    struct exec_number n;
    exec_mod_to_number(f->p, &n, &a->c[f->degree == 2 && exec_mod_is_zero(f->p, &a->c[0])]);
    return n.w[0] % 2u == 1;
}

static void evaluate(const struct exec_gf *f, struct exec_el *out, const struct exec_polynomial *p,
                     const struct exec_el *x)
{
    struct exec_el higher;
    exec_gf_load(f, out, &p->coefficients[p->count - 1u]);
    for (uint32_t i = p->count - 1u; i-- > 0;) {
        higher = *out;
        exec_gf_load(f, out, &p->coefficients[i]);
        exec_gf_mul_add(f, out, &higher, x);
    }
}

/* Whether the isogenous curve has a point with this x. */
static bool find_y(const struct exec_gf *f, const struct exec_curve_map *map, struct exec_el *y,
                   const struct exec_el *x)
{
    struct exec_el factor, square;
    exec_gf_load(f, &factor, &map->a);
    exec_gf_mul_add(f, &factor, x, x);
    exec_gf_load(f, &square, &map->b);
    exec_gf_mul_add(f, &square, &factor, x);
    return exec_gf_sqrt(f, y, &square);
}

void exec_curve_map(const struct exec_gf *f, const struct exec_curve_map *map,
                    struct exec_point *out, const struct exec_el *u)
{
    struct exec_el zuu, t, x, y, factor;
    exec_gf_square(f, &t, u);
    exec_gf_load(f, &factor, &map->z);
    exec_gf_mul(f, &zuu, &factor, &t);
    t = zuu;
    exec_gf_mul_add(f, &t, &zuu, &zuu);
    exec_gf_load(f, &x, exec_gf_is_zero(f, &t) ? &map->b_over_za : &map->minus_b_over_a);
    exec_gf_invert(f, &t, &t);
    factor = x;
    exec_gf_mul_add(f, &x, &factor, &t);
    if (!find_y(f, map, &y, &x)) {
        exec_gf_mul(f, &x, &x, &zuu);
        (void)find_y(f, map, &y, &x); /* one of the two has a point */
    }
    if (sign(f, &y) != sign(f, u))
        exec_gf_negate(f, &y);
    evaluate(f, &out->x, &map->x_numerator, &x);
    evaluate(f, &t, &map->y_numerator, &x);
    exec_gf_mul(f, &out->y, &t, &y);
    evaluate(f, &out->z, &map->denominator, &x);
}
