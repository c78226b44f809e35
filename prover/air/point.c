#include "prover/air/point.h"

#include "base/core/assert.h"

static void set_constants(const struct air_chip *chip, struct prv_ext *frame)
{
    for (uint32_t i = 0; i < chip->constant_count; i++)
        frame[chip->frame.constant + i] = prv_ext_of(chip->constants[i]);
}

static inline void compute(const struct air_op *op, struct prv_ext *frame)
{
    const struct prv_ext *a = &frame[op->a], *b = &frame[op->b];
    TD_ASSERT(op->code <= AIR_MUL);
    frame[op->to] = op->code == AIR_ADD   ? prv_ext_add(*a, *b)
                    : op->code == AIR_SUB ? prv_ext_sub(*a, *b)
                                          : prv_ext_mul(*a, *b);
}

struct prv_ext air_asserts_at(const struct air_chip *chip, struct prv_ext *frame,
                              struct prv_ext alpha)
{
    struct prv_ext combined = {{{0}}};

    set_constants(chip, frame);
    for (uint32_t i = 0; i < chip->asserts.count; i++) {
        const struct air_op *op = &chip->asserts.ops[i];
        if (op->code == AIR_ZERO)
            combined = prv_ext_add(prv_ext_mul(combined, alpha), frame[op->a]);
        else
            compute(op, frame);
    }
    return combined;
}

bool air_edge_holds(const struct air_chip *edge, struct prv_ext *frame)
{
    const struct air_op *op = edge->asserts.ops;
    set_constants(edge, frame);
    for (uint32_t done = 0; done < edge->own_constraints; op++) {
        if (op->code != AIR_ZERO)
            compute(op, frame);
        else if (prv_ext_is_zero(frame[op->a]))
            done++;
        else
            return false;
    }
    return true;
}

bool air_edge_balance(const struct air_chip *edge, struct prv_ext *frame, struct prv_ext *balance)
{
    const struct air_op *op = edge->says.ops;
    struct prv_ext counts[AIR_EDGE_MAX], below[AIR_EDGE_MAX], scratch[AIR_EDGE_MAX];

    TD_ASSERT(edge->interaction_count > 0 && edge->interaction_count <= AIR_EDGE_MAX);
    set_constants(edge, frame);
    for (uint32_t i = 0; i < edge->interaction_count; i++) {
        struct prv_ext sum = prv_ext_of_u32(edge->interactions[i].bus);
        for (uint32_t out = 0; out <= edge->interactions[i].length; op++) {
            if (op->code != AIR_OUT) {
                compute(op, frame);
                continue;
            }
            if (out == 0)
                counts[i] = frame[op->a];
            else
                sum =
                    prv_ext_add(sum, prv_ext_mul(frame[edge->frame.power + out - 1], frame[op->a]));
            out++;
        }
        below[i] = prv_ext_sub(frame[edge->frame.bus_base], sum);
        if (prv_ext_is_zero(below[i]))
            return false;
    }
    prv_ext_inv_many(below, edge->interaction_count, scratch);
    prv_ext_inner(balance, counts, below, edge->interaction_count);
    return true;
}
