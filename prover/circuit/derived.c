/* Operations that any back end has from its others. */
#include "prover/circuit/circuit.h"

uint32_t circuit_add(struct circuit *c, uint32_t a, uint32_t b)
{
    return circuit_mul_add(c, a, c->one, b);
}

uint32_t circuit_sub(struct circuit *c, uint32_t a, uint32_t b)
{
    return circuit_sub_mul(c, a, b, c->one);
}

uint32_t circuit_mul(struct circuit *c, uint32_t a, uint32_t b)
{
    return circuit_mul_add(c, a, b, c->zero);
}

uint32_t circuit_invert(struct circuit *c, uint32_t a)
{
    return circuit_div(c, c->one, a);
}

uint32_t circuit_add_fraction(struct circuit *c, uint32_t sum, uint32_t above, uint32_t below)
{
    return circuit_mul_add(c, above, circuit_invert(c, below), sum);
}

void circuit_equal(struct circuit *c, uint32_t a, uint32_t b)
{
    circuit_relate(c, a, c->one, c->zero, b, (struct td_kb){0});
}

uint32_t circuit_choose(struct circuit *c, uint32_t bit, uint32_t one, uint32_t zero)
{
    return circuit_mul_add(c, bit, circuit_sub(c, one, zero), zero);
}
