/* The fields F_p and F_p2 = F_p[i], i^2 = -1, behind one interface, so that one implementation of
 * curves serves both.  p is 3 modulo 4.
 *
 * Operands may be the same object, except where a function says otherwise.  In F_p only c[0] has a
 * meaning. */
#pragma once

#include "executor/crypto/modular.h"

#define EXEC_GF_INLINE static inline __attribute__((always_inline))

struct exec_gf {
    const struct exec_modulus *p;
    uint32_t degree; /* 1 or 2 */
};

/* c[0] + c[1] i */
struct exec_el {
    union exec_residue c[2];
};

/* An element as tables hold it. */
struct exec_el_constant {
    struct exec_number c[2];
};

void exec_gf_load(const struct exec_gf *f, struct exec_el *out, const struct exec_el_constant *k);
void exec_gf_one(const struct exec_gf *f, struct exec_el *out);

/* The lowest word decides nearly always. */
EXEC_GF_INLINE bool exec_gf_is_zero(const struct exec_gf *f, const struct exec_el *a)
{
    return a->c[0].w[0] == 0 && exec_mod_is_zero(f->p, &a->c[0]) &&
           (f->degree == 1 || exec_mod_is_zero(f->p, &a->c[1]));
}

/* The products below, in F_p2.  In F_p each is one call of the proof machine, and calling a
 * function would cost almost as much again. */
void exec_gf2_mul(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                  const struct exec_el *b);
void exec_gf2_mul_add(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                      const struct exec_el *b);
void exec_gf2_mul_sub(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a,
                      const struct exec_el *b);
void exec_gf2_square(const struct exec_modulus *p, struct exec_el *out, const struct exec_el *a);

/* out = a b; out = a^2 */
EXEC_GF_INLINE void exec_gf_mul(const struct exec_gf *f, struct exec_el *out,
                                const struct exec_el *a, const struct exec_el *b)
{
    if (f->degree == 1)
        exec_mod_mul(f->p, &out->c[0], &a->c[0], &b->c[0]);
    else
        exec_gf2_mul(f->p, out, a, b);
}

EXEC_GF_INLINE void exec_gf_square(const struct exec_gf *f, struct exec_el *out,
                                   const struct exec_el *a)
{
    if (f->degree == 1)
        exec_mod_mul(f->p, &out->c[0], &a->c[0], &a->c[0]);
    else
        exec_gf2_square(f->p, out, a);
}

/* out += a b; out -= a b; out is neither factor */
EXEC_GF_INLINE void exec_gf_mul_add(const struct exec_gf *f, struct exec_el *out,
                                    const struct exec_el *a, const struct exec_el *b)
{
    if (f->degree == 1)
        exec_mod_mul_add(f->p, &out->c[0], &a->c[0], &b->c[0]);
    else
        exec_gf2_mul_add(f->p, out, a, b);
}

EXEC_GF_INLINE void exec_gf_mul_sub(const struct exec_gf *f, struct exec_el *out,
                                    const struct exec_el *a, const struct exec_el *b)
{
    if (f->degree == 1)
        exec_mod_mul_sub(f->p, &out->c[0], &a->c[0], &b->c[0]);
    else
        exec_gf2_mul_sub(f->p, out, a, b);
}

/* out = a k for k of F_p, which is no part of out */
void exec_gf_mul_base(const struct exec_gf *f, struct exec_el *out, const struct exec_el *a,
                      const union exec_residue *k);

/* out = k a; out += k a; k as for exec_mod_scale */
EXEC_GF_INLINE void exec_gf_scale(const struct exec_gf *f, struct exec_el *out,
                                  const struct exec_el *a, uint32_t k)
{
    exec_mod_scale(f->p, &out->c[0], &a->c[0], k);
    if (f->degree == 2)
        exec_mod_scale(f->p, &out->c[1], &a->c[1], k);
}

EXEC_GF_INLINE void exec_gf_add_scaled(const struct exec_gf *f, struct exec_el *out,
                                       const struct exec_el *a, int32_t k)
{
    exec_mod_add_scaled(f->p, &out->c[0], &a->c[0], k);
    if (f->degree == 2)
        exec_mod_add_scaled(f->p, &out->c[1], &a->c[1], k);
}

/* a = -a; a = a^p */
void exec_gf_negate(const struct exec_gf *f, struct exec_el *a);
void exec_gf_conjugate(const struct exec_gf *f, struct exec_el *a);

/* 1 / a; 0 for 0. */
void exec_gf_invert(const struct exec_gf *f, struct exec_el *out, const struct exec_el *a);
/* False when a is no square.  out is not a. */
bool exec_gf_sqrt(const struct exec_gf *f, struct exec_el *out, const struct exec_el *a);
