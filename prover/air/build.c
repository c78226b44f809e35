#include "prover/air/build.h"

#include <string.h>

#include "base/core/assert.h"

/* Descriptions build a graph of nodes, each made once; afterwards what the constraints reach is put
 * in order and given places in the frame.
 *
 * Programs and constants are part of every verifying key, so they must not depend on the order in
 * which nodes were made: in f(x_mul(a, b), x_mul(c, d)) the compiler chooses it, and gcc and clang
 * choose differently.  Hence `rank`, which knows only what a node is. */

#define NODES_MAX (UINT32_C(1) << 17)
#define TABLE_SLOTS (2 * NODES_MAX)
#define COLUMNS_MAX 4096u
#define DEGREE_MAX 3u

enum kind {
    CONSTANT, /* a = its value */
    FIXED,    /* a = the column's index, here and below */
    MAIN,
    BUS,
    NEXT_FIXED,
    NEXT_MAIN,
    NEXT_BUS,
    PUBLIC,
    SELECTOR,
    BUS_BASE,
    POWER,
    SHARE,
    SUM, /* a, b = nodes */
    DIFFERENCE,
    PRODUCT,
};

struct node {
    uint64_t rank; /* height, then a hash of the expression */
    uint32_t a, b;
    uint32_t uses; /* by reachable nodes and statements */
    uint16_t place;
    uint8_t kind, degree;
    bool scaled; /* has air_transition() in it, which is no flag */
};

struct statement {
    uint32_t node;
    char name[AIR_NAME_BYTES];
};

struct say {
    uint32_t bus, length;
    uint32_t multiplicity, tuple[AIR_TUPLE_MAX];
};

struct air {
    struct node *nodes;
    uint32_t node_count;
    uint32_t *slots; /* of the hash table; node + 1 */
    char (*fixed_names)[AIR_NAME_BYTES];
    char (*main_names)[AIR_NAME_BYTES];
    uint32_t fixed_count, main_count, bus_count, public_count;
    struct statement *asserts;
    uint32_t assert_count, own_count;
    struct say *says;
    uint32_t say_count;
    uint32_t tuple_max;
};

static void name_set(char to[AIR_NAME_BYTES], const char *name)
{
    size_t len = strlen(name);
    if (len >= AIR_NAME_BYTES)
        len = AIR_NAME_BYTES - 1;
    memcpy(to, name, len);
    to[len] = '\0';
}

/* ---- the graph */

#define RANK_HEIGHT_SHIFT 48u

static uint64_t mix(uint64_t x)
{
    x = (x ^ x >> 32) * UINT64_C(0xD6E8FEB86659FD93);
    return x ^ x >> 32;
}

static uint64_t rank_of(const struct node *nodes, enum kind kind, uint32_t a, uint32_t b)
{
    uint64_t left = a, right = b, height = 0;
    if (kind >= SUM) {
        left = nodes[a].rank;
        right = nodes[b].rank;
        height = ((left > right ? left : right) >> RANK_HEIGHT_SHIFT) + 1;
        TD_ASSERT(height >> (64 - RANK_HEIGHT_SHIFT) == 0);
    }
    if (kind != DIFFERENCE && left < right) {
        uint64_t swap = left;
        left = right;
        right = swap;
    }
    return height << RANK_HEIGHT_SHIFT |
           mix(mix(mix(kind + 1) + left) + right) >> (64 - RANK_HEIGHT_SHIFT);
}

static struct air_x node_of(struct air *air, enum kind kind, uint32_t a, uint32_t b,
                            uint32_t degree)
{
    uint32_t hash = (a * UINT32_C(0x9E3779B1) ^ b * UINT32_C(0x85EBCA77)) + kind;
    uint32_t slot = (hash ^ hash >> 15) & (TABLE_SLOTS - 1);

    for (; air->slots[slot] != 0; slot = (slot + 1) & (TABLE_SLOTS - 1)) {
        const struct node *n = &air->nodes[air->slots[slot] - 1];
        if (n->kind == kind && n->a == a && n->b == b)
            return (struct air_x){air, air->slots[slot] - 1};
    }
    TD_ASSERT(air->node_count < NODES_MAX && degree <= DEGREE_MAX);
    struct node *to = &air->nodes[air->node_count];
    *to = (struct node){.rank = rank_of(air->nodes, kind, a, b),
                        .a = a,
                        .b = b,
                        .kind = (uint8_t)kind,
                        .degree = (uint8_t)degree};
    if (kind >= SUM)
        to->scaled = air->nodes[a].scaled || air->nodes[b].scaled;
    else
        to->scaled = kind == SELECTOR && a == AIR_STEP;
    air->slots[slot] = ++air->node_count;
    return (struct air_x){air, air->node_count - 1};
}

static const struct node *at(struct air_x x)
{
    return &x.air->nodes[x.node];
}

static bool is_constant(struct air_x x, uint32_t v)
{
    return at(x)->kind == CONSTANT && at(x)->a == v;
}

struct air_x air_constant(struct air *air, uint32_t v)
{
    TD_ASSERT(v < TD_KB_P);
    return node_of(air, CONSTANT, v, 0, 0);
}

struct air_x air_fixed(struct air *air, const char *name)
{
    TD_ASSERT(air->fixed_count < COLUMNS_MAX);
    name_set(air->fixed_names[air->fixed_count], name);
    return node_of(air, FIXED, air->fixed_count++, 0, 1);
}

struct air_x air_main(struct air *air, const char *name)
{
    TD_ASSERT(air->main_count < COLUMNS_MAX);
    name_set(air->main_names[air->main_count], name);
    return node_of(air, MAIN, air->main_count++, 0, 1);
}

struct air_x air_next(struct air_x column)
{
    enum kind kind = at(column)->kind;
    TD_ASSERT(kind == FIXED || kind == MAIN || kind == BUS);
    return node_of(column.air, kind + (NEXT_FIXED - FIXED), at(column)->a, 0, 1);
}

struct air_x air_public(struct air *air, uint32_t index)
{
    TD_ASSERT(index < AIR_PUBLIC_MAX);
    if (index >= air->public_count)
        air->public_count = index + 1;
    return node_of(air, PUBLIC, index, 0, 0);
}

struct air_x air_first(struct air *air)
{
    return node_of(air, SELECTOR, AIR_FIRST, 0, 1);
}

struct air_x air_last(struct air *air)
{
    return node_of(air, SELECTOR, AIR_LAST, 0, 1);
}

struct air_x air_transition(struct air *air)
{
    return node_of(air, SELECTOR, AIR_STEP, 0, 0);
}

static uint32_t larger(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

struct air_x x_add(struct air_x a, struct air_x b)
{
    if (at(a)->kind == CONSTANT && at(b)->kind == CONSTANT)
        return air_constant(a.air, td_kb_raw_add(at(a)->a, at(b)->a));
    if (is_constant(a, 0))
        return b;
    if (is_constant(b, 0))
        return a;
    uint32_t low = a.node < b.node ? a.node : b.node;
    return node_of(a.air, SUM, low, larger(a.node, b.node), larger(at(a)->degree, at(b)->degree));
}

struct air_x x_sub(struct air_x a, struct air_x b)
{
    if (at(a)->kind == CONSTANT && at(b)->kind == CONSTANT)
        return air_constant(a.air, td_kb_raw_sub(at(a)->a, at(b)->a));
    if (is_constant(b, 0))
        return a;
    if (a.node == b.node)
        return air_constant(a.air, 0);
    return node_of(a.air, DIFFERENCE, a.node, b.node, larger(at(a)->degree, at(b)->degree));
}

struct air_x x_mul(struct air_x a, struct air_x b)
{
    if (at(a)->kind == CONSTANT && at(b)->kind == CONSTANT)
        return air_constant(a.air, td_kb_mul((struct td_kb){at(a)->a}, (struct td_kb){at(b)->a}).v);
    if (is_constant(a, 0) || is_constant(b, 1))
        return a;
    if (is_constant(b, 0) || is_constant(a, 1))
        return b;
    uint32_t low = a.node < b.node ? a.node : b.node;
    return node_of(a.air, PRODUCT, low, larger(a.node, b.node),
                   (uint32_t)at(a)->degree + at(b)->degree);
}

struct air_x x_plus(struct air_x a, uint32_t c)
{
    return x_add(a, air_constant(a.air, c));
}

struct air_x x_minus(struct air_x a, uint32_t c)
{
    return x_sub(a, air_constant(a.air, c));
}

struct air_x x_times(struct air_x a, uint32_t c)
{
    return x_mul(a, air_constant(a.air, c));
}

struct air_x x_not(struct air_x a)
{
    return x_sub(air_constant(a.air, 1), a);
}

/* ---- statements */

void air_zero(const char *name, struct air_x x)
{
    struct air *air = x.air;
    TD_ASSERT(air->assert_count < AIR_ASSERTS_MAX);
    air->asserts[air->assert_count].node = x.node;
    name_set(air->asserts[air->assert_count++].name, name);
}

void air_equal(const char *name, struct air_x a, struct air_x b)
{
    air_zero(name, x_sub(a, b));
}

void air_boolean(const char *name, struct air_x x)
{
    air_zero(name, x_mul(x, x_minus(x, 1)));
}

void air_say(struct air *air, uint32_t bus, struct air_x multiplicity, const struct air_x *tuple,
             uint32_t length)
{
    TD_ASSERT(air->say_count < AIR_SAYS_MAX && length <= AIR_TUPLE_MAX && length <= air->tuple_max);
    struct say *say = &air->says[air->say_count++];
    *say = (struct say){.bus = bus, .length = length, .multiplicity = multiplicity.node};
    TD_ASSERT(at(multiplicity)->degree <= 1 && !at(multiplicity)->scaled);
    for (uint32_t i = 0; i < length; i++) {
        TD_ASSERT(at(tuple[i])->degree <= 1 && !at(tuple[i])->scaled);
        say->tuple[i] = tuple[i].node;
    }
}

/* d = a - (bus + g t0 + g^2 t1 + ..). */
static struct air_x denominator(struct air *air, const struct say *say)
{
    struct air_x sum = air_constant(air, say->bus);
    for (uint32_t i = 0; i < say->length; i++) {
        struct air_x power = node_of(air, POWER, i, 0, 0);
        sum = x_add(sum, x_mul(power, (struct air_x){air, say->tuple[i]}));
    }
    return x_sub(node_of(air, BUS_BASE, 0, 0, 0), sum);
}

/* The constraints of air.h, rule 3. */
static void say_constraints(struct air *air)
{
    uint32_t pairs = (air->say_count + 1) / 2;
    if (pairs == 0)
        return;
    air->bus_count = pairs;
    struct air_x phi = node_of(air, BUS, pairs - 1, 0, 1);
    struct air_x step = x_add(x_sub(air_next(phi), phi), node_of(air, SHARE, 0, 0, 0));
    for (uint32_t j = 0; j < pairs; j++) {
        const struct say *one = &air->says[2 * j], *two = one + 1;
        struct air_x h = j + 1 < pairs ? node_of(air, BUS, j, 0, 1) : step;
        struct air_x d1 = denominator(air, one), m1 = {air, one->multiplicity};
        if (2 * j + 1 < air->say_count) {
            struct air_x d2 = denominator(air, two), m2 = {air, two->multiplicity};
            air_equal("bus pair", x_mul(x_mul(d1, d2), h), x_add(x_mul(m1, d2), x_mul(m2, d1)));
        } else {
            air_equal("bus single", x_mul(d1, h), m1);
        }
        step = x_sub(step, h);
    }
}

/* ---- from graph to program */

struct compiler {
    struct air *air;
    struct air_chip *chip;
    uint32_t *stack; /* [NODES_MAX] */
    uint16_t *free;  /* places in the work area to use again */
    uint32_t free_count, work_used, work_peak;
    struct air_op *ops; /* [NODES_MAX + AIR_ASSERTS_MAX + ..] */
    uint32_t op_count;
};

static bool is_operation(const struct node *n)
{
    return n->kind >= SUM;
}

/* Count uses of everything `root` reaches; a node's operands are counted when it is met first. */
static void count_uses(struct compiler *c, uint32_t root)
{
    uint32_t depth = 0;
    c->stack[depth++] = root;
    while (depth > 0) {
        struct node *n = &c->air->nodes[c->stack[--depth]];
        if (n->uses++ == 0 && is_operation(n)) {
            c->stack[depth++] = n->a;
            c->stack[depth++] = n->b;
            TD_ASSERT(depth < NODES_MAX);
        }
    }
}

/* One use of a value is over. */
static uint16_t take(struct compiler *c, uint32_t node)
{
    struct node *n = &c->air->nodes[node];
    TD_ASSERT(n->uses > 0);
    if (--n->uses == 0 && is_operation(n))
        c->free[c->free_count++] = n->place;
    return n->place;
}

static uint16_t work_place(struct compiler *c)
{
    if (c->free_count > 0)
        return c->free[--c->free_count];
    TD_ASSERT(c->work_used < AIR_FRAME_MAX);
    if (++c->work_used > c->work_peak)
        c->work_peak = c->work_used;
    return (uint16_t)(c->chip->frame.work + c->work_used - 1);
}

#define UNPLACED UINT16_MAX

/* Emit whatever `root` needs and is not there yet, operands first, and of these the higher: a long
 * sum then needs one place, not one for each term. */
static void emit_node(struct compiler *c, uint32_t root)
{
    static const uint16_t CODES[] = {[SUM] = AIR_ADD, [DIFFERENCE] = AIR_SUB, [PRODUCT] = AIR_MUL};
    struct node *nodes = c->air->nodes;
    uint32_t depth = 0;

    c->stack[depth++] = root;
    while (depth > 0) {
        struct node *n = &nodes[c->stack[depth - 1]];
        if (n->place != UNPLACED) {
            depth--;
            continue;
        }
        bool turned = nodes[n->a].rank < nodes[n->b].rank;
        uint32_t high = turned ? n->b : n->a, low = turned ? n->a : n->b;
        if (nodes[high].place == UNPLACED) {
            c->stack[depth++] = high;
        } else if (nodes[low].place == UNPLACED) {
            c->stack[depth++] = low;
        } else {
            uint16_t first = take(c, high), second = take(c, low);
            bool swap = turned && n->kind == DIFFERENCE;
            n->place = work_place(c);
            c->ops[c->op_count++] = (struct air_op){CODES[n->kind], n->place, swap ? second : first,
                                                    swap ? first : second};
            depth--;
        }
    }
}

static void emit_use(struct compiler *c, enum air_code code, uint32_t node)
{
    emit_node(c, node);
    uint16_t from = take(c, node);
    c->ops[c->op_count++] = (struct air_op){(uint16_t)code, 0, from, 0};
}

static void *keep(struct td_arena *arena, const void *from, size_t count, size_t size)
{
    void *to = td_arena_get_array(arena, count, size, 8);
    TD_ASSERT(to != NULL);
    if (count > 0)
        memcpy(to, from, count * size);
    return to;
}

static uint16_t constant_place(const struct air_chip *chip, uint32_t v)
{
    uint16_t at = 0;
    while (chip->constants[at].v != v)
        at++;
    return at;
}

/* Inputs have their places; operations wait for theirs. */
static void place_inputs(struct compiler *c)
{
    const struct air_frame *f = &c->chip->frame;
    const struct air_chip *chip = c->chip;
    uint16_t next[3 * COLUMNS_MAX] = {0};

    for (uint32_t i = 0; i < chip->next_count; i++)
        next[chip->next[i]] = (uint16_t)(f->next + i);
    for (uint32_t i = 0; i < c->air->node_count; i++) {
        struct node *n = &c->air->nodes[i];
        uint16_t index = (uint16_t)n->a;
        const uint16_t starts[] = {
            [FIXED] = f->fixed,    [MAIN] = f->main,         [BUS] = f->bus,
            [PUBLIC] = f->publics, [SELECTOR] = f->selector, [BUS_BASE] = f->bus_base,
            [POWER] = f->power,    [SHARE] = f->share};
        n->uses = 0;
        n->place = UNPLACED;
        if (is_operation(n))
            continue;
        if (n->kind == CONSTANT)
            n->place = constant_place(chip, n->a);
        else if (n->kind == NEXT_FIXED)
            n->place = next[index];
        else if (n->kind == NEXT_MAIN)
            n->place = next[chip->fixed_count + index];
        else if (n->kind == NEXT_BUS)
            n->place = next[chip->fixed_count + chip->main_count + index];
        else
            n->place = (uint16_t)(starts[n->kind] + index);
    }
}

static struct air_program compile(struct compiler *c, struct td_arena *arena, bool asserts)
{
    struct air *air = c->air;
    place_inputs(c);
    c->free_count = c->work_used = c->op_count = 0;
    if (asserts) {
        for (uint32_t i = 0; i < air->assert_count; i++)
            count_uses(c, air->asserts[i].node);
        for (uint32_t i = 0; i < air->assert_count; i++)
            emit_use(c, AIR_ZERO, air->asserts[i].node);
    }
    for (uint32_t pass = 0; pass < 2 && !asserts; pass++) {
        for (uint32_t i = 0; i < air->say_count; i++) {
            const struct say *say = &air->says[i];
            for (uint32_t k = 0; k <= say->length; k++) {
                uint32_t node = k == 0 ? say->multiplicity : say->tuple[k - 1];
                if (pass == 0)
                    count_uses(c, node);
                else
                    emit_use(c, AIR_OUT, node);
            }
        }
    }
    return (struct air_program){.ops = keep(arena, c->ops, c->op_count, sizeof(struct air_op)),
                                .count = c->op_count};
}

/* ---- the chip's lists */

static void list_next(struct air_chip *chip, const struct air *air, struct td_arena *arena)
{
    bool used[3 * COLUMNS_MAX] = {false};
    uint16_t list[3 * COLUMNS_MAX];
    const uint32_t starts[] = {[NEXT_FIXED] = 0,
                               [NEXT_MAIN] = chip->fixed_count,
                               [NEXT_BUS] = (uint32_t)chip->fixed_count + chip->main_count};
    for (uint32_t i = 0; i < air->node_count; i++) {
        const struct node *n = &air->nodes[i];
        if (n->kind >= NEXT_FIXED && n->kind <= NEXT_BUS)
            used[starts[n->kind] + n->a] = true;
    }
    for (uint32_t i = 0; i < 3 * COLUMNS_MAX; i++) {
        if (used[i])
            list[chip->next_count++] = (uint16_t)i;
    }
    chip->next = keep(arena, list, chip->next_count, sizeof list[0]);
}

/* Ascending, as node_of finds them: each once. */
static void list_constants(struct air_chip *chip, const struct air *air, struct td_arena *arena)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < air->node_count; i++)
        count += air->nodes[i].kind == CONSTANT;
    struct td_kb *list = TD_ARENA_NEW(arena, struct td_kb, count);
    TD_ASSERT(list != NULL && count < AIR_FRAME_MAX);
    chip->constant_count = (uint16_t)count;
    chip->constants = list;
    for (uint32_t i = 0, used = 0; i < air->node_count; i++) {
        if (air->nodes[i].kind != CONSTANT)
            continue;
        uint32_t at = used++;
        for (; at > 0 && list[at - 1].v > air->nodes[i].a; at--)
            list[at] = list[at - 1];
        list[at].v = air->nodes[i].a;
    }
}

static void list_says(struct air_chip *chip, const struct air *air, struct td_arena *arena)
{
    struct air_interaction list[AIR_SAYS_MAX];
    for (uint32_t i = 0; i < air->say_count; i++)
        list[i] =
            (struct air_interaction){(uint16_t)air->says[i].bus, (uint16_t)air->says[i].length};
    chip->interaction_count = (uint16_t)air->say_count;
    chip->interactions = keep(arena, list, air->say_count, sizeof list[0]);
}

static void list_names(struct air_chip *chip, const struct air *air, struct td_arena *arena)
{
    size_t fixed = air->fixed_count, main = air->main_count;
    char(*columns)[AIR_NAME_BYTES] = td_arena_get_array(arena, fixed + main, AIR_NAME_BYTES, 1);
    char(*asserts)[AIR_NAME_BYTES] = td_arena_get_array(arena, air->own_count, AIR_NAME_BYTES, 1);
    TD_ASSERT(columns != NULL && asserts != NULL);
    memcpy(columns, air->fixed_names, fixed * AIR_NAME_BYTES);
    memcpy(columns + fixed, air->main_names, main * AIR_NAME_BYTES);
    for (uint32_t i = 0; i < air->own_count; i++)
        memcpy(asserts[i], air->asserts[i].name, AIR_NAME_BYTES);
    chip->column_names = columns;
    chip->constraint_names = asserts;
}

static void lay_out_frame(struct air_chip *chip)
{
    struct air_frame *f = &chip->frame;
    uint32_t at = 0;
    const struct {
        uint16_t *start;
        uint32_t count;
    } parts[] = {{&f->constant, chip->constant_count},
                 {&f->fixed, chip->fixed_count},
                 {&f->main, chip->main_count},
                 {&f->bus, chip->bus_count},
                 {&f->next, chip->next_count},
                 {&f->publics, chip->public_count},
                 {&f->selector, AIR_SELECTOR_COUNT},
                 {&f->bus_base, 1},
                 {&f->power, chip->tuple_max},
                 {&f->share, 1},
                 {&f->work, 0}};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        *parts[i].start = (uint16_t)at;
        at += parts[i].count;
        TD_ASSERT(at < AIR_FRAME_MAX);
    }
}

static struct air *air_new(struct td_arena *arena, uint32_t tuple_max)
{
    struct air *air = TD_ARENA_NEW(arena, struct air, 1);
    TD_ASSERT(air != NULL);
    air->nodes = TD_ARENA_NEW(arena, struct node, NODES_MAX);
    air->slots = TD_ARENA_NEW(arena, uint32_t, TABLE_SLOTS);
    air->asserts = TD_ARENA_NEW(arena, struct statement, AIR_ASSERTS_MAX);
    air->says = TD_ARENA_NEW(arena, struct say, AIR_SAYS_MAX);
    air->fixed_names = td_arena_get_array(arena, COLUMNS_MAX, AIR_NAME_BYTES, 1);
    air->main_names = td_arena_get_array(arena, COLUMNS_MAX, AIR_NAME_BYTES, 1);
    air->tuple_max = tuple_max;
    TD_ASSERT(air->nodes != NULL && air->slots != NULL && air->asserts != NULL &&
              air->says != NULL && air->fixed_names != NULL && air->main_names != NULL);
    return air;
}

void air_build(struct air_chip *out, const char *name, void (*describe)(struct air *air),
               uint32_t tuple_max, struct td_arena *scratch, struct td_arena *arena)
{
    struct td_arena_mark mark = td_arena_mark(scratch);
    struct air *air = air_new(scratch, tuple_max);
    TD_ASSERT(tuple_max <= AIR_TUPLE_MAX);

    describe(air);
    air->own_count = air->assert_count;
    say_constraints(air);

    *out = (struct air_chip){.name = name,
                             .fixed_count = (uint16_t)air->fixed_count,
                             .main_count = (uint16_t)air->main_count,
                             .bus_count = (uint16_t)air->bus_count,
                             .public_count = (uint16_t)air->public_count,
                             .tuple_max = (uint16_t)tuple_max,
                             .constraint_count = (uint16_t)air->assert_count,
                             .own_constraints = (uint16_t)air->own_count};
    list_next(out, air, arena);
    list_constants(out, air, arena);
    list_says(out, air, arena);
    list_names(out, air, arena);
    lay_out_frame(out);

    struct compiler c = {.air = air, .chip = out};
    c.stack = TD_ARENA_NEW(scratch, uint32_t, NODES_MAX);
    c.free = TD_ARENA_NEW(scratch, uint16_t, AIR_FRAME_MAX);
    c.ops = TD_ARENA_NEW(scratch, struct air_op, NODES_MAX + AIR_ASSERTS_MAX);
    TD_ASSERT(c.stack != NULL && c.free != NULL && c.ops != NULL);
    out->asserts = compile(&c, arena, true);
    out->says = compile(&c, arena, false);
    TD_ASSERT(out->frame.work + c.work_peak < AIR_FRAME_MAX);
    out->frame.size = (uint16_t)(out->frame.work + c.work_peak);
    td_arena_rewind(scratch, mark);
}
