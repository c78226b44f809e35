#include "executor/crypto/gf.h"

void exec_gf_load(const struct exec_gf *f, struct exec_el *out, const struct exec_el_constant *k)
{
    for (uint32_t i = 0; i < f->degree; i++)
        exec_mod_from_number(f->p, &out->c[i], &k->c[i]);
}

void exec_gf_one(const struct exec_gf *f, struct exec_el *out)
{
    static const struct exec_el_constant ONE = {{{{1}}, {{0}}}};
    exec_gf_load(f, out, &ONE);
}

#ifdef TD_CHIPS

/* A sum costs the machine as much as a product, so these are the schoolbook's four products. */

void exec_gf2_mul(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                  const struct exec_el *b)
{
    union exec_residue spare;
    union exec_residue *imaginary = out == a || out == b ? &spare : &out->c[1];
    exec_mod_mul(p, imaginary, &a->c[0], &b->c[1]);
    exec_mod_mul_add(p, imaginary, &a->c[1], &b->c[0]);
    exec_mod_mul(p, &out->c[0], &a->c[0], &b->c[0]);
    exec_mod_mul_sub(p, &out->c[0], &a->c[1], &b->c[1]);
    if (imaginary == &spare)
        out->c[1] = spare;
}

void exec_gf2_mul_add(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                      const struct exec_el *b)
{
    exec_mod_mul_add(p, &out->c[0], &a->c[0], &b->c[0]);
    exec_mod_mul_sub(p, &out->c[0], &a->c[1], &b->c[1]);
    exec_mod_mul_add(p, &out->c[1], &a->c[0], &b->c[1]);
    exec_mod_mul_add(p, &out->c[1], &a->c[1], &b->c[0]);
}

void exec_gf2_mul_sub(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                      const struct exec_el *b)
{
    exec_mod_mul_sub(p, &out->c[0], &a->c[0], &b->c[0]);
    exec_mod_mul_add(p, &out->c[0], &a->c[1], &b->c[1]);
    exec_mod_mul_sub(p, &out->c[1], &a->c[0], &b->c[1]);
    exec_mod_mul_sub(p, &out->c[1], &a->c[1], &b->c[0]);
}

#else

/* Karatsuba's three products. */
void exec_gf2_mul(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                  const struct exec_el *b)
{
    union exec_residue sum_a = a->c[0], sum_b = b->c[0], imaginary;
    exec_mod_add_scaled(p, &sum_a, &a->c[1], 1);
    exec_mod_add_scaled(p, &sum_b, &b->c[1], 1);
    exec_mod_mul(p, &imaginary, &a->c[1], &b->c[1]);
    exec_mod_mul(p, &out->c[0], &a->c[0], &b->c[0]);
    exec_mod_mul(p, &out->c[1], &sum_a, &sum_b);
    exec_mod_add_scaled(p, &out->c[1], &out->c[0], -1);
    exec_mod_add_scaled(p, &out->c[1], &imaginary, -1);
    exec_mod_add_scaled(p, &out->c[0], &imaginary, -1);
}

void exec_gf2_mul_add(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                      const struct exec_el *b)
{
    struct exec_el product;
    exec_gf2_mul(p, &product, a, b);
    exec_gf_add_scaled(&(struct exec_gf){p, 2}, out, &product, 1);
}

void exec_gf2_mul_sub(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                      const struct exec_el *b)
{
    struct exec_el product;
    exec_gf2_mul(p, &product, a, b);
    exec_gf_add_scaled(&(struct exec_gf){p, 2}, out, &product, -1);
}

#endif

void exec_gf2_square(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a)
{
    union exec_residue cross;
    exec_mod_mul(p, &cross, &a->c[0], &a->c[1]);
    exec_mod_mul(p, &out->c[0], &a->c[0], &a->c[0]);
    exec_mod_mul_sub(p, &out->c[0], &a->c[1], &a->c[1]);
    exec_mod_scale(p, &out->c[1], &cross, 2);
}

void exec_gf_mul_base(const struct exec_gf *f, struct exec_el *out, const struct exec_el *a,
                      const union exec_residue *k)
{
    for (uint32_t i = 0; i < f->degree; i++)
        exec_mod_mul(f->p, &out->c[i], &a->c[i], k);
}

void exec_gf_negate(const struct exec_gf *f, struct exec_el *a)
{
    exec_gf_add_scaled(f, a, a, -2);
}

void exec_gf_conjugate(const struct exec_gf *f, struct exec_el *a)
{
    if (f->degree == 2)
        exec_mod_add_scaled(f->p, &a->c[1], &a->c[1], -2);
}

static void norm(const struct exec_modulus *p, union exec_residue *out, const struct exec_el *a)
{
    exec_mod_mul(p, out, &a->c[0], &a->c[0]);
    exec_mod_mul_add(p, out, &a->c[1], &a->c[1]);
}

void exec_gf_invert(const struct exec_gf *f, struct exec_el *out, const struct exec_el *a)
{
    union exec_residue n;
    if (f->degree == 1) {
        exec_mod_invert(f->p, &out->c[0], &a->c[0]);
        return;
    }
    norm(f->p, &n, a);
    exec_mod_invert(f->p, &n, &n);
    exec_gf_mul_base(f, out, a, &n);
    exec_gf_conjugate(f, out);
}

/* a^((p - 3) / 4): the inverse of a square root of a or of -a. */
static void inverse_root(const struct exec_modulus *p, union exec_residue *out,
                         const union exec_residue *a)
{
    struct exec_number e = {{0}};
    for (uint32_t i = 0; i < p->words; i++)
        e.w[i] = p->m.w[i] >> 2 | (i + 1u < p->words ? p->m.w[i + 1u] << 30 : 0u);
    exec_mod_pow(p, out, a, &e);
}

/* For a square a, with n^2 its norm and d = 2 (a0 + n): the root is (d + 2 a1 i) / (2 sqrt(d)).
 * Where d is no square, -d is one, and the root is i times what that gives. */
static void root_candidate(const struct exec_gf *f, struct exec_el *out, const struct exec_el *a)
{
    const struct exec_modulus *p = f->p;
    union exec_residue n, d, scale;
    norm(p, &n, a);
    inverse_root(p, &d, &n);
    exec_mod_mul(p, &n, &n, &d);
    *out = *a;
    exec_mod_add_scaled(p, &out->c[0], &n, 1);
    if (exec_mod_is_zero(p, &out->c[0])) /* a is of F_p: the norm's other root serves */
        exec_mod_scale(p, &out->c[0], &a->c[0], 2);
    exec_mod_scale(p, &d, &out->c[0], 2);
    inverse_root(p, &scale, &d);
    exec_gf_mul_base(f, out, out, &scale);
}

bool exec_gf_sqrt(const struct exec_gf *f, struct exec_el *out, const struct exec_el *a)
{
    struct exec_el error;
    if (f->degree == 1) {
        inverse_root(f->p, &out->c[0], &a->c[0]);
        exec_gf_mul(f, out, out, a);
    } else {
        root_candidate(f, out, a);
    }
    exec_gf_square(f, &error, out);
    exec_gf_add_scaled(f, &error, a, -1);
    if (f->degree == 1 || exec_gf_is_zero(f, &error))
        return exec_gf_is_zero(f, &error);
    *out = (struct exec_el){{out->c[1], out->c[0]}};
    exec_gf_conjugate(f, out); /* times -i */
    exec_gf_add_scaled(f, &error, a, 2);
    return exec_gf_is_zero(f, &error);
}
