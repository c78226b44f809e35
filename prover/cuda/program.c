#include "prover/cuda/program.h"

#include "base/core/assert.h"

#define WARP_THREADS 32u
#define LOG_THREADS 18u /* twice as many as a large device runs at once */
#define LOG_CHUNKS_MAX 5u
#define CHUNK_COST_MIN 256u /* a shorter one would mostly compute its selectors */
#define PAIR_COST 16u       /* its products in the extension, in operations */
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
    uint32_t *held;         /* by place in the frame: its latest value */
    struct gpu_op *yields;  /* of all items */
    uint32_t *first_yields; /* by item, and one more */
    uint32_t *costs;        /* by item, and one more: of all items before it */
    uint32_t *stack;        /* [value_count] */
    struct gpu_op *ops;
    uint32_t op_count, op_end;
    uint32_t chunk; /* its first operation */
    bool saves_slots;
};

uint32_t gpu_log_chunks_max(uint32_t log_rows)
{
    const uint32_t log = log_rows < LOG_THREADS ? LOG_THREADS - log_rows : 0;
    return log < LOG_CHUNKS_MAX ? log : LOG_CHUNKS_MAX;
}

static uint32_t room_for(uint32_t op_count)
{
    return GROWTH_MAX * op_count + (1u << LOG_CHUNKS_MAX);
}

uint64_t gpu_program_ops_max(const struct air_chip *chip)
{
    return room_for(chip->says.count) + room_for(chip->asserts.count + chip->says.count);
}

/* ---- reading the chip's programs, in which places of the frame are used again and again */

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
static uint32_t operand_of(const struct compiler *c, uint32_t place)
{
    const struct air_frame *f = &c->chip->frame;
    if (place < f->fixed)
        return GPU_IMMEDIATE | td_kb_to_mont(c->chip->constants[place]);
    if (place < f->next)
        return column_of(c->chip, place - f->fixed);
    if (place < f->publics)
        return GPU_COLUMN_NEXT | column_of(c->chip, c->chip->next[place - f->next]);
    if (place < f->selector)
        return GPU_IMMEDIATE | td_kb_to_mont(c->publics[place - f->publics]);
    if (place < f->bus_base)
        return place - f->selector;
    TD_ASSERT(place >= f->work);
    return VALUE | c->held[place];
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
    uint32_t count = 0;
    for (uint32_t i = 0; i < chip->own_constraints; i++) {
        c->yields[count++] = (struct gpu_op){GPU_OP_YIELD, 0, read_to_yield(c, &from), 0};
        c->first_yields[i + 1] = count;
        c->costs[i + 1] = c->value_count + 2 * count;
    }
    from = chip->says.ops;
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        const struct air_interaction *said = &chip->interactions[i];
        const uint32_t pairs = i / 2 + 1, end = chip->own_constraints + pairs;
        for (uint32_t k = 0; k <= said->length; k++)
            c->yields[count++] =
                (struct gpu_op){GPU_OP_YIELD, said->bus, read_to_yield(c, &from), said->length};
        c->first_yields[end] = count;
        c->costs[end] = c->value_count + 2 * count + PAIR_COST * pairs;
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

static bool append(struct compiler *c, struct gpu_op op)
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
        } else if (append(c, (struct gpu_op){v->code, 0, computed(c, v->a), computed(c, v->b)})) {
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
static uint32_t slot_of(const struct compiler *c, struct slots *slots, uint32_t operand)
{
    if (!is_value(operand))
        return operand;
    uint32_t *to = &c->ops[operand - VALUE].to;
    if (*to == 0)
        *to = slots->unused_count > 0 ? slots->unused[--slots->unused_count] : slots->count++;
    return *to;
}

/* Returns how many slots the chunk needs. */
static uint32_t give_slots(const struct compiler *c)
{
    struct slots slots = {.unused = c->stack, .count = AIR_SELECTOR_COUNT};
    for (struct gpu_op *op = c->ops + c->op_count; op-- > c->ops + c->chunk;) {
        if (op->code != GPU_OP_YIELD && op->to != 0)
            slots.unused[slots.unused_count++] = op->to;
        else if (op->code != GPU_OP_YIELD)
            op->to = slots.unused_count > 0 ? slots.unused[slots.unused_count - 1] : slots.count++;
        op->a = slot_of(c, &slots, op->a);
        if (op->code != GPU_OP_YIELD)
            op->b = slot_of(c, &slots, op->b);
    }
    return slots.count;
}

/* ---- one program */

/* Cuts the items from `first` on into chunks of like cost.  Returns the most slots that one needs,
 * or 0 when they have too many operations. */
static uint32_t cut(struct compiler *c, uint32_t first, uint32_t log_chunks)
{
    const uint32_t end = (uint32_t)c->chip->own_constraints + c->chip->bus_count;
    const uint32_t headers = c->op_count, cost = c->costs[end] - c->costs[first];
    uint32_t item = first, most = 0;

    for (uint32_t i = 0; i < c->value_count; i++)
        c->values[i].at = 0;
    c->op_count += 1u << log_chunks;
    for (uint32_t k = 0; k < 1u << log_chunks; k++) {
        const uint32_t begin = item, share = c->costs[first] + ((k + 1) * cost >> log_chunks);
        while (item < end && c->costs[item] < share)
            item++;
        c->chunk = c->op_count;
        c->ops[headers + k] = (struct gpu_op){0, c->chunk - headers, begin - first, item - first};
        for (uint32_t i = c->first_yields[begin]; i < c->first_yields[item]; i++) {
            struct gpu_op yield = c->yields[i];
            if (!compute(c, yield.a))
                return 0;
            yield.a = computed(c, yield.a);
            if (!append(c, yield))
                return 0;
        }
        const uint32_t slots = give_slots(c);
        most = slots > most ? slots : most;
    }
    TD_ASSERT(item == end);
    return most;
}

static struct gpu_program compile(struct compiler *c, uint32_t first, uint32_t log_rows,
                                  uint32_t room)
{
    const uint32_t cost = c->costs[c->chip->own_constraints + c->chip->bus_count] - c->costs[first];
    struct gpu_program p = {c->op_count, gpu_log_chunks_max(log_rows), GPU_AIR_THREADS, 0};
    uint32_t slots;

    c->op_end = p.first_op + room;
    c->saves_slots = c->chip->frame.size > c->chip->frame.work + SLOTS_FEW;
    while (p.log_chunks > 0 && cost >> p.log_chunks < CHUNK_COST_MIN)
        p.log_chunks--;
    while ((slots = cut(c, first, p.log_chunks)) == 0) {
        TD_ASSERT(p.log_chunks > 0 || c->saves_slots); /* or nothing is computed twice */
        if (p.log_chunks > 0)
            p.log_chunks--;
        else
            c->saves_slots = false;
        c->op_count = p.first_op;
    }
    while (p.block_rows > WARP_THREADS && p.block_rows * slots > GPU_SHARED_WORDS_MAX)
        p.block_rows /= 2;
    p.shared_words = p.block_rows * slots;
    return p;
}

bool gpu_program_compile(struct gpu_program out[2], struct gpu_op *ops, uint32_t *op_count,
                         const struct air_chip *chip, uint32_t log_rows,
                         const struct td_kb *publics, struct td_arena *scratch)
{
    const struct td_arena_mark mark = td_arena_mark(scratch);
    const uint32_t all = chip->asserts.count + chip->says.count;
    const uint32_t items = (uint32_t)chip->own_constraints + chip->bus_count;
    struct compiler c = {.chip = chip,
                         .publics = publics,
                         .values = TD_ARENA_NEW(scratch, struct value, all),
                         .held = TD_ARENA_NEW(scratch, uint32_t, chip->frame.size),
                         .yields = TD_ARENA_NEW(scratch, struct gpu_op, all),
                         .first_yields = TD_ARENA_NEW(scratch, uint32_t, items + 1),
                         .costs = TD_ARENA_NEW(scratch, uint32_t, items + 1),
                         .stack = TD_ARENA_NEW(scratch, uint32_t, all),
                         .ops = ops,
                         .op_count = *op_count};
    const bool has_room = c.values != NULL && c.held != NULL && c.yields != NULL &&
                          c.first_yields != NULL && c.costs != NULL && c.stack != NULL;
    if (has_room) {
        read_chip(&c);
        out[0] = compile(&c, chip->own_constraints, log_rows, room_for(chip->says.count));
        out[1] = compile(&c, 0, log_rows, room_for(all));
        *op_count = c.op_count;
    }
    td_arena_rewind(scratch, mark);
    return has_room;
}
