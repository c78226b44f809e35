#include "prover/cuda/program.h"

#include "base/core/assert.h"
#include "prover/cuda/bundles.h"

#define BLOCK_ROWS_MIN 32u
#define LOG_LAUNCH 18u      /* rows: about as many as a large device works on at once */
#define CHUNK_COST_MIN 256u /* a shorter one would mostly begin and end */
#define GROWTH_MAX 4u       /* of a program, by what is computed again */
/* Slots limit how many threads run at once.  A chip that needs many computes its cheap values again
 * rather than keep them for long: secp then has a fifth of the slots and twice the operations. */
#define SLOTS_FEW 48u
#define CHEAP_COST 63u
#define NEAR_OPS 128u
_Static_assert(NEAR_OPS > CHEAP_COST, "one operand outlasts the computation of the other");
#define VALUE 0x40000000u /* + an index: an operand that has no slot yet */

/* The result of one of the chip's operations. */
struct value {
    uint32_t code, a, b;
    uint32_t cost; /* operations that compute it from cells alone, up to CHEAP_COST + 1 */
    uint32_t at;   /* 1 + the index of the last operation that computed it; 0: none */
};

struct compiler {
    const struct air_chip *chip;
    const struct td_kb *publics;
    struct value *values;
    uint32_t value_count;
    uint32_t *held;   /* by place in the frame: its latest value */
    uint32_t *yields; /* by constraint: an operand */
    uint32_t *costs;  /* by constraint, and one more: of all before it */
    uint32_t *stack;  /* [value_count] */
    struct gpu_listed *ops;
    uint32_t op_count, op_end;
    struct gpu_bundle *bundles;
    uint32_t first_bundle, bundle_end;
    uint32_t chunk; /* its first operation */
    bool saves_slots, has_selectors;
};

uint32_t gpu_log_chunks_max(uint32_t log_rows)
{
    const uint32_t log = log_rows < LOG_LAUNCH ? LOG_LAUNCH - log_rows : 0;
    return log < GPU_LOG_CHUNKS_MAX ? log : GPU_LOG_CHUNKS_MAX;
}

static uint32_t own_ops(const struct air_chip *chip)
{
    uint32_t count = 0; /* those of the buses' constraints come last */
    for (uint32_t left = chip->own_constraints; left > 0; count++)
        left -= chip->asserts.ops[count].code == AIR_ZERO;
    return count;
}

/* Enough for one chunk that computes nothing twice, and most programs need a quarter of it. */
uint32_t gpu_program_bundles_max(const struct air_chip *chip)
{
    return own_ops(chip) + 2;
}

/* ---- reading the chip's program, in which places of the frame are used again and again */

static bool is_value(uint32_t operand)
{
    return (operand & (GPU_IMMEDIATE | VALUE)) == VALUE;
}

static uint32_t column_of(const struct air_chip *chip, uint32_t column)
{
    TD_ASSERT(column < (uint32_t)chip->fixed_count + chip->main_count);
    return GPU_COLUMN |
           (column < chip->fixed_count ? GPU_COLUMN_FIXED | column : column - chip->fixed_count);
}

/* Own constraints and what is said read nothing in the extension. */
uint32_t gpu_operand_of(const struct air_chip *chip, const struct td_kb *publics, uint32_t place)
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
    TD_ASSERT(place < f->bus_base);
    return place - f->selector;
}

static uint32_t operand_of(struct compiler *c, uint32_t place)
{
    if (place >= c->chip->frame.work)
        return VALUE | c->held[place];
    const uint32_t operand = gpu_operand_of(c->chip, c->publics, place);
    c->has_selectors |= operand < AIR_SELECTOR_COUNT;
    return operand;
}

static uint32_t cost_of(const struct compiler *c, uint32_t operand)
{
    return is_value(operand) ? c->values[operand - VALUE].cost : 0;
}

/* Reads up to the next yield, and returns its operand. */
static uint32_t read_to_yield(struct compiler *c, const struct air_op **from)
{
    static const uint32_t CODES[] = {
        [AIR_ADD] = GPU_OP_ADD, [AIR_SUB] = GPU_OP_SUB, [AIR_MUL] = GPU_OP_MUL};
    const struct air_op *op = *from;
    for (; op->code <= AIR_MUL; op++) {
        const uint32_t a = operand_of(c, op->a), b = operand_of(c, op->b);
        const uint32_t cost = 1 + cost_of(c, a) + cost_of(c, b);
        c->values[c->value_count] =
            (struct value){CODES[op->code], a, b, cost > CHEAP_COST ? CHEAP_COST + 1 : cost, 0};
        c->held[op->to] = c->value_count++;
    }
    *from = op + 1;
    return operand_of(c, op->a);
}

static void read_chip(struct compiler *c)
{
    const struct air_chip *chip = c->chip;
    const struct air_op *from = chip->asserts.ops;
    for (uint32_t i = 0; i < chip->own_constraints; i++) {
        c->yields[i] = read_to_yield(c, &from);
        c->costs[i + 1] = c->value_count + 2 * (i + 1);
    }
}

/* ---- one chunk */

static bool is_missing(const struct compiler *c, uint32_t operand)
{
    if (!is_value(operand))
        return false;
    const struct value *v = &c->values[operand - VALUE];
    return v->at <= c->chunk ||
           (c->saves_slots && v->cost <= CHEAP_COST && c->op_count - v->at > NEAR_OPS);
}

/* Until slots are given out, an operand names the operation that computed it. */
static uint32_t computed(const struct compiler *c, uint32_t operand)
{
    return is_value(operand) ? VALUE | (c->values[operand - VALUE].at - 1) : operand;
}

static bool append(struct compiler *c, struct gpu_listed op)
{
    if (c->op_count == c->op_end)
        return false;
    c->ops[c->op_count++] = op;
    return true;
}

/* Operands come in the chip's own order, which needs few slots, but cheap ones last. */
static bool compute(struct compiler *c, uint32_t operand)
{
    uint32_t depth = 0;
    if (is_missing(c, operand))
        c->stack[depth++] = operand;
    while (depth > 0) {
        struct value *v = &c->values[c->stack[depth - 1] - VALUE];
        const bool lacks_a = is_missing(c, v->a), lacks_b = is_missing(c, v->b);
        if (lacks_a && lacks_b) {
            const uint32_t cost_a = cost_of(c, v->a), cost_b = cost_of(c, v->b);
            c->stack[depth++] = (cost_a == cost_b ? v->a < v->b : cost_a > cost_b) ? v->a : v->b;
        } else if (lacks_a || lacks_b) {
            c->stack[depth++] = lacks_a ? v->a : v->b;
        } else if (append(c,
                          (struct gpu_listed){v->code, 0, computed(c, v->a), computed(c, v->b)})) {
            v->at = c->op_count;
            depth--;
        } else {
            return false;
        }
    }
    return true;
}

struct slots {
    uint32_t *unused; /* a stack */
    uint32_t unused_count, count;
};

/* The chunk is walked backwards, so the first use that is seen is a value's last. */
static uint32_t slot_of(const struct compiler *c, struct slots *slots,
                        const struct gpu_listed *user, uint32_t operand, uint32_t other)
{
    if (!is_value(operand))
        return operand;
    if (&c->ops[operand - VALUE] == user - 1 && other != GPU_PREVIOUS)
        return GPU_PREVIOUS;
    uint32_t *to = &c->ops[operand - VALUE].to;
    if (*to == 0)
        *to = slots->unused_count > 0 ? slots->unused[--slots->unused_count] : slots->count++;
    return *to;
}

/* Returns how many slots the chunk needs. */
static uint32_t give_slots(const struct compiler *c)
{
    struct slots slots = {.unused = c->stack, .count = AIR_SELECTOR_COUNT + GPU_CACHE_SLOTS};
    for (struct gpu_listed *op = c->ops + c->op_count; op-- > c->ops + c->chunk;) {
        if (op->to != 0)
            slots.unused[slots.unused_count++] = op->to;
        op->a = slot_of(c, &slots, op, op->a, 0);
        op->b = slot_of(c, &slots, op, op->b, op->a);
    }
    return slots.count;
}

/* ---- one program */

/* Cuts the constraints into chunks of like cost.  Returns the most slots that one needs, or 0 when
 * they have too many operations. */
static uint32_t cut(struct compiler *c, struct gpu_chunks *out, uint32_t log_chunks)
{
    const uint32_t end = c->chip->own_constraints;
    uint32_t item = 0, most = 0;

    for (uint32_t i = 0; i < c->value_count; i++)
        c->values[i].at = 0;
    c->op_count = 0;
    out->bundles[0] = c->first_bundle;
    for (uint32_t k = 0; k < 1u << log_chunks; k++) {
        c->chunk = c->op_count;
        out->constraints[k] = item;
        for (; item < end && c->costs[item] < (k + 1) * c->costs[end] >> log_chunks; item++) {
            if (!compute(c, c->yields[item]) ||
                !append(c, (struct gpu_listed){GPU_OP_END, 0, computed(c, c->yields[item]), 0}))
                return 0;
        }
        const uint32_t slots = give_slots(c), first = out->bundles[k];
        if (slots >= GPU_NO_SLOT) /* far too many for any block */
            return slots;
        most = slots > most ? slots : most;
        out->bundles[k + 1] = first + gpu_bundles_make(c->bundles + first, c->bundle_end - first,
                                                       c->ops + c->chunk, c->op_count - c->chunk);
        if (out->bundles[k + 1] == first)
            return 0;
    }
    TD_ASSERT(item == end);
    c->bundles[out->bundles[1u << log_chunks]] = (struct gpu_bundle){};
    return most;
}

static struct gpu_program compile(struct compiler *c, uint32_t log_rows)
{
    const uint32_t cost = c->costs[c->chip->own_constraints];
    struct gpu_program p = {.log_chunks = gpu_log_chunks_max(log_rows),
                            .block_rows = GPU_CONSTRAINTS_ROWS,
                            .has_selectors = c->has_selectors};
    uint32_t slots;

    c->saves_slots = c->chip->frame.size > c->chip->frame.work + SLOTS_FEW;
    while (p.log_chunks > 0 && cost >> p.log_chunks < CHUNK_COST_MIN)
        p.log_chunks--;
    while ((slots = cut(c, &p.chunks, p.log_chunks)) == 0) {
        TD_ASSERT(p.log_chunks > 0 || c->saves_slots); /* or nothing is computed twice */
        if (p.log_chunks > 0)
            p.log_chunks--;
        else
            c->saves_slots = false;
    }
    while (p.block_rows > BLOCK_ROWS_MIN && p.block_rows * slots > GPU_SHARED_WORDS_MAX)
        p.block_rows /= 2;
    p.shared_words = p.block_rows * slots;
    return p;
}

bool gpu_program_compile(struct gpu_program *out, struct gpu_bundle *bundles, uint32_t *count,
                         const struct air_chip *chip, uint32_t log_rows,
                         const struct td_kb *publics, struct td_arena *scratch)
{
    const struct td_arena_mark mark = td_arena_mark(scratch);
    const uint32_t all = chip->asserts.count, items = chip->own_constraints + 1u;
    const uint32_t ops_max = GROWTH_MAX * own_ops(chip) + 1;
    struct compiler c = {.chip = chip,
                         .publics = publics,
                         .values = TD_ARENA_NEW(scratch, struct value, all),
                         .held = TD_ARENA_NEW(scratch, uint32_t, chip->frame.size),
                         .yields = TD_ARENA_NEW(scratch, uint32_t, items),
                         .costs = TD_ARENA_NEW(scratch, uint32_t, items),
                         .stack = TD_ARENA_NEW(scratch, uint32_t, all),
                         .ops = TD_ARENA_NEW(scratch, struct gpu_listed, ops_max),
                         .op_end = ops_max,
                         .bundles = bundles,
                         .first_bundle = *count,
                         .bundle_end = *count + gpu_program_bundles_max(chip) - 1};
    const bool has_room = c.values != NULL && c.held != NULL && c.yields != NULL &&
                          c.costs != NULL && c.stack != NULL && c.ops != NULL;
    if (has_room) {
        read_chip(&c);
        *out = compile(&c, log_rows);
        *count = out->chunks.bundles[1u << out->log_chunks] + 1;
    }
    td_arena_rewind(scratch, mark);
    return has_room;
}
