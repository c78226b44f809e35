/* From a chip's description to the operations of air.cuh: places of the frame become immediates,
 * columns and slots.  So a new or changed chip needs no new kernel. */
#include "prover/cuda/prove_internal.h"

#define WARP_THREADS 32u

struct gpu_block gpu_program_block(const struct air_chip *chip, bool with_asserts)
{
    const struct air_program *program = &chip->says;
    uint32_t end = with_asserts ? chip->frame.size : chip->frame.work, rows = GPU_AIR_THREADS;
    for (const struct air_op *op = program->ops; op < program->ops + program->count; op++)
        end = op->to >= end ? op->to + 1u : end;
    const uint32_t slots = AIR_SELECTOR_COUNT + end - chip->frame.work;
    while (rows > WARP_THREADS && rows * slots > GPU_SHARED_WORDS_MAX)
        rows /= 2;
    return (struct gpu_block){rows, rows * slots};
}

static uint32_t column_of(const struct air_chip *chip, uint32_t column)
{
    TD_ASSERT(column < (uint32_t)chip->fixed_count + chip->main_count);
    return GPU_COLUMN |
           (column < chip->fixed_count ? GPU_COLUMN_FIXED | column : column - chip->fixed_count);
}

/* Own constraints and what is said read nothing in the extension. */
static uint32_t operand_of(const struct air_chip *chip, const struct td_kb *publics, uint32_t place)
{
    const struct air_frame *f = &chip->frame;
    if (place < f->fixed)
        return GPU_IMMEDIATE | td_kb_to_mont(chip->constants[place]);
    if (place < f->next)
        return column_of(chip, place - f->fixed);
    if (place < f->publics)
        return GPU_COLUMN_NEXT | column_of(chip, chip->next[place - f->next]);
    if (place < f->selector)
        return GPU_IMMEDIATE | td_kb_to_mont(publics[place - f->publics]);
    if (place < f->bus_base)
        return place - f->selector;
    TD_ASSERT(place >= f->work);
    return AIR_SELECTOR_COUNT + place - f->work;
}

struct translation {
    const struct air_chip *chip;
    const struct td_kb *publics;
    const struct air_op *from;
    struct gpu_op *to;
};

/* Up to the next value that is yielded. */
static void translate(struct translation *t, uint32_t bus, uint32_t length)
{
    static const uint32_t CODES[] = {
        [AIR_ADD] = GPU_OP_ADD, [AIR_SUB] = GPU_OP_SUB, [AIR_MUL] = GPU_OP_MUL};
    const struct air_op *op = t->from;
    for (; op->code <= AIR_MUL; op++)
        *t->to++ = (struct gpu_op){CODES[op->code], operand_of(t->chip, t->publics, op->to),
                                   operand_of(t->chip, t->publics, op->a),
                                   operand_of(t->chip, t->publics, op->b)};
    *t->to++ = (struct gpu_op){GPU_OP_YIELD, bus, operand_of(t->chip, t->publics, op->a), length};
    t->from = op + 1;
}

bool gpu_program_load(const struct prv_prover *p, struct gpu_chip *chip)
{
    const struct gpu_proof *w = p->self;
    const struct air_chip *air = chip->air;
    struct gpu_op *ops = prv_room(p->job, air->asserts.count + air->says.count, sizeof *ops);
    struct translation t = {air, p->publics, air->asserts.ops, ops};

    if (ops == NULL)
        return false;
    for (uint32_t i = 0; i < air->own_constraints; i++)
        translate(&t, 0, 0);
    chip->asserts = w->plan.ops[chip->index];
    chip->says = chip->asserts + (size_t)(t.to - ops) * sizeof *ops;
    t.from = air->says.ops;
    for (uint32_t i = 0; i < air->interaction_count; i++) {
        for (uint32_t k = 0; k <= air->interactions[i].length; k++)
            translate(&t, air->interactions[i].bus, air->interactions[i].length);
    }
    gpu_upload(w->g, chip->asserts, ops, (size_t)(t.to - ops) * sizeof *ops);
    return true;
}
