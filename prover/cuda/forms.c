#include "prover/cuda/forms.h"

#include "base/core/assert.h"
#include "prover/machine/lookups.h"

#define GROWTH_MAX 4u         /* from operations to terms, by sums that many tuples share */
#define CHUNK_INTERACTIONS 8u /* at least: fewer would mostly wait for their inversion */

uint32_t gpu_forms_terms_max(const struct air_chip *chip)
{
    return GROWTH_MAX * chip->says.count + chip->interaction_count;
}

/* ---- reading: the chip's program runs on polynomials of degree 1 */

/* Operands ascend, so a constant comes last. */
struct form {
    struct gpu_monomial *at;
    uint32_t count;
};

struct reading {
    const struct air_chip *chip;
    const struct td_kb *publics;
    struct form *held; /* by place in the frame */
    struct td_arena *arena;
};

/* *leaf is room for the one monomial of an input. */
static struct form form_at(const struct reading *r, uint32_t place, struct gpu_monomial *leaf)
{
    if (place >= r->chip->frame.work)
        return r->held[place];
    const uint32_t operand = gpu_operand_of(r->chip, r->publics, place);
    *leaf = (struct gpu_monomial){.operand = operand, .factor = {1}};
    if (operand & GPU_IMMEDIATE)
        *leaf = (struct gpu_monomial){.operand = GPU_IMMEDIATE,
                                      .factor = td_kb_from_mont(operand - GPU_IMMEDIATE)};
    return (struct form){leaf, leaf->factor.v != 0};
}

/* a + by b; without `at` when the arena is full. */
static struct form combine(const struct reading *r, struct form a, struct td_kb by, struct form b)
{
    struct form sum = {TD_ARENA_NEW(r->arena, struct gpu_monomial, a.count + b.count + 1), 0};
    for (uint32_t i = 0, k = 0; sum.at != nullptr && (i < a.count || k < b.count);) {
        const uint32_t left = i < a.count ? a.at[i].operand : UINT32_MAX;
        const uint32_t right = k < b.count ? b.at[k].operand : UINT32_MAX;
        struct gpu_monomial m = {.operand = left < right ? left : right};
        if (left == m.operand)
            m.factor = a.at[i++].factor;
        if (right == m.operand)
            m.factor = td_kb_add(m.factor, td_kb_mul(by, b.at[k++].factor));
        if (m.factor.v != 0)
            sum.at[sum.count++] = m;
    }
    return sum;
}

static bool is_constant(struct form a)
{
    return a.count == 0 || a.at[0].operand == GPU_IMMEDIATE;
}

static struct form operate(const struct reading *r, const struct air_op *op)
{
    struct gpu_monomial leaves[2];
    const struct form a = form_at(r, op->a, &leaves[0]), b = form_at(r, op->b, &leaves[1]);
    if (op->code != AIR_MUL)
        return combine(r, a, (struct td_kb){op->code == AIR_ADD ? 1 : TD_KB_P - 1}, b);
    const struct form constant = is_constant(a) ? a : b;
    TD_ASSERT(is_constant(constant)); /* air.h, rule 2 */
    return combine(r, (struct form){}, constant.count > 0 ? constant.at->factor : (struct td_kb){},
                   is_constant(a) ? b : a);
}

enum td_error gpu_forms_read(struct gpu_says *out, const struct air_chip *chip,
                             const struct td_kb *publics, struct td_arena *arena)
{
    const uint32_t room = gpu_forms_terms_max(chip) - chip->interaction_count;
    struct gpu_monomial *monomials = TD_ARENA_NEW(arena, struct gpu_monomial, room + 1);
    const struct td_arena_mark mark = td_arena_mark(arena);
    const struct reading r = {chip, publics, TD_ARENA_NEW(arena, struct form, chip->frame.size),
                              arena};
    struct gpu_monomial at = {}, leaf;

    *out = (struct gpu_says){.chip = chip, .monomials = monomials};
    if (monomials == nullptr || r.held == nullptr)
        return TD_E_NOMEM;
    for (const struct air_op *op = chip->says.ops; op < chip->says.ops + chip->says.count; op++) {
        if (op->code != AIR_OUT) {
            r.held[op->to] = operate(&r, op);
            if (r.held[op->to].at == nullptr)
                return TD_E_NOMEM;
            continue;
        }
        const struct form said = form_at(&r, op->a, &leaf);
        if (said.count > room - out->count)
            return TD_E_LIMIT;
        for (const struct gpu_monomial *m = said.at; m < said.at + said.count; m++) {
            monomials[out->count++] =
                (struct gpu_monomial){m->operand, m->factor, at.interaction, at.entry};
            out->has_selectors |= m->operand < GPU_COLUMN;
        }
        if (at.entry++ == chip->interactions[at.interaction].length)
            at = (struct gpu_monomial){.interaction = (uint16_t)(at.interaction + 1)};
    }
    td_arena_rewind(arena, mark);
    return TD_OK;
}

/* ---- writing */

/* What becomes of one interaction: (constant + the tuple's entries by their weights) times *scale,
 * unless that is NULL. */
struct recipe {
    struct prv_ext constant;
    const struct prv_ext *weights, *scale;
};

struct writer {
    struct gpu_forms *forms;
    struct gpu_term *first, *next;
    const struct gpu_monomial *monomial, *end;
    /* A product with a cell loses a factor 2^32, which a weight has once for the result, and once
     * more for a plain cell. */
    struct td_kb for_cell, for_constant;
};

static struct writer writer_of(struct gpu_forms *out, struct gpu_term *terms,
                               const struct gpu_says *says, uint32_t count, uint32_t log_rows)
{
    uint32_t log = gpu_log_chunks_max(log_rows);
    while (log > 0 && count >> log < CHUNK_INTERACTIONS)
        log--;
    *out = (struct gpu_forms){.log_chunks = log,
                              .each = 2 * (((count + 1) / 2 + (1u << log) - 1) >> log)};
    return (struct writer){out, terms, terms, says->monomials, says->monomials + says->count,
                           {1}, {1}};
}

static struct gpu_ext device_form(struct prv_ext a, struct td_kb by)
{
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i] = td_kb_mul(a.c[i], by);
    struct gpu_ext x;
    memcpy(&x, &a, sizeof x);
    return x;
}

/* A cell that several entries of the tuple have gets one term. */
static void add_to_tuple(struct writer *w, struct gpu_term *header, uint32_t operand,
                         struct gpu_ext weight)
{
    struct gpu_term *term = header + 1 + header->multiplicity_terms;
    while (term < w->next && term->operand != operand)
        term++;
    if (term == w->next) {
        *w->next++ = (struct gpu_term){.operand = operand};
        header->tuple_terms++;
    }
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        term->weight.c[i] = td_kb_raw_add(term->weight.c[i], weight.c[i]);
}

/* Returns its header. */
static struct gpu_term *write_interaction(struct writer *w, uint32_t index, struct recipe r)
{
    struct gpu_term *header = w->next++;
    struct prv_ext weight = {};

    if (w->forms->count % w->forms->each == 0)
        w->forms->starts[w->forms->count / w->forms->each] = (uint32_t)(header - w->first);
    w->forms->count++;
    *header = (struct gpu_term){};
    r.constant = r.scale != nullptr ? prv_ext_mul(r.constant, *r.scale) : r.constant;
    while (w->monomial < w->end && w->monomial->interaction < index)
        w->monomial++;
    for (uint32_t entry = 0; w->monomial < w->end && w->monomial->interaction == index;) {
        const struct gpu_monomial m = *w->monomial++;
        if (m.entry != entry) {
            entry = m.entry;
            weight = r.weights[entry - 1];
            weight = r.scale != nullptr ? prv_ext_mul(weight, *r.scale) : weight;
        }
        if (entry == 0 && m.operand == GPU_IMMEDIATE) {
            header->operand = td_kb_mul(m.factor, w->for_constant).v;
        } else if (entry == 0) {
            *w->next++ = (struct gpu_term){.operand = m.operand,
                                           .weight = {{td_kb_mul(m.factor, w->for_cell).v}}};
            header->multiplicity_terms++;
        } else if (m.operand == GPU_IMMEDIATE) {
            r.constant = prv_ext_add(r.constant, prv_ext_scale(weight, m.factor));
        } else if (!prv_ext_is_zero(weight)) {
            add_to_tuple(w, header, m.operand,
                         device_form(weight, td_kb_mul(m.factor, w->for_cell)));
        }
    }
    header->weight = device_form(r.constant, w->for_constant);
    return header;
}

uint32_t gpu_forms_weigh(struct gpu_forms *out, struct gpu_term *terms, const struct gpu_says *says,
                         uint32_t log_rows, const struct gpu_weighing *weighing)
{
    const struct air_chip *chip = says->chip;
    struct writer w = writer_of(out, terms, says, chip->interaction_count, log_rows);
    struct prv_ext powers[AIR_TUPLE_MAX] = {prv_ext_neg(weighing->gamma)};

    w.for_constant.v = td_kb_to_mont((struct td_kb){1});
    w.for_cell.v = weighing->plain ? TD_KB_MONT_R2 : w.for_constant.v;
    for (uint32_t i = 1; i < AIR_TUPLE_MAX; i++)
        powers[i] = prv_ext_mul(powers[i - 1], weighing->gamma);
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        const struct prv_ext bus = prv_ext_of_u32(chip->interactions[i].bus);
        const bool is_scaled = weighing->alphas != nullptr && i % 2 == 0;
        write_interaction(
            &w, i,
            (struct recipe){prv_ext_sub(weighing->base, bus), powers,
                            is_scaled ? &weighing->alphas[chip->bus_count - 1 - i / 2] : nullptr});
    }
    return (uint32_t)(w.next - terms);
}

static const struct prv_lookup *lookup_of(const struct air_chip *chip, uint32_t interaction)
{
    const struct prv_lookup *l = &PRV_LOOKUPS[chip->interactions[interaction].bus];
    return l->weights[0] != 0 ? l : nullptr;
}

/* A row's number lies below p, so the field computes it as the integers do.  Results are plain. */
uint32_t gpu_forms_count(struct gpu_forms *out, struct gpu_term *terms, const struct gpu_says *says,
                         uint32_t log_rows)
{
    const struct air_chip *chip = says->chip;
    uint32_t count = 0;
    for (uint32_t i = 0; i < chip->interaction_count; i++)
        count += lookup_of(chip, i) != nullptr;
    struct writer w = writer_of(out, terms, says, count, log_rows);

    w.for_cell.v = td_kb_to_mont((struct td_kb){1});
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        const struct prv_lookup *l = lookup_of(chip, i);
        if (l == nullptr)
            continue;
        const struct prv_ext weights[AIR_TUPLE_MAX] = {prv_ext_of_u32(l->weights[0]),
                                                       prv_ext_of_u32(l->weights[1]),
                                                       prv_ext_of_u32(l->weights[2])};
        const struct recipe recipe = {prv_ext_neg(prv_ext_of_u32(l->base)), weights, nullptr};
        write_interaction(&w, i, recipe)->weight.c[1] = chip->interactions[i].bus;
    }
    return (uint32_t)(w.next - terms);
}
