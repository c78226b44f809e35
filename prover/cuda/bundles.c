#include "prover/cuda/bundles.h"

#include "base/core/assert.h"

static_assert(GPU_CACHE_SLOTS >= 2 && GPU_BUNDLE_LOADS >= 2,
              "a new bundle has room for any operation");

struct cache {
    uint32_t columns[GPU_CACHE_SLOTS];
    uint32_t used[GPU_CACHE_SLOTS]; /* by this bundle last */
};

struct packer {
    struct gpu_bundle *out;
    uint32_t room, at;   /* bundle `at` is being filled; the first has only loads */
    uint32_t ops, loads; /* of that bundle, and of the one before it */
    struct cache cache;
};

static bool is_column(uint32_t operand)
{
    return operand >= GPU_COLUMN && operand < GPU_IMMEDIATE;
}

/* Returns the slot of a column, GPU_NO_SLOT if this bundle cannot have it, or any other operand. */
static uint32_t cached(struct packer *p, uint32_t operand)
{
    struct cache *c = &p->cache;
    uint32_t line = 0;
    if (!is_column(operand))
        return operand;
    for (uint32_t i = 1; i < GPU_CACHE_SLOTS && c->columns[line] != operand; i++)
        line = c->columns[i] == operand || c->used[i] < c->used[line] ? i : line;
    if (c->columns[line] != operand) {
        if (c->used[line] == p->at || p->loads == GPU_BUNDLE_LOADS)
            return GPU_NO_SLOT;
        c->columns[line] = operand;
        p->out[p->at - 1].loads[p->loads++] = operand | (AIR_SELECTOR_COUNT + line)
                                                            << (32 - GPU_SLOT_BITS);
    }
    c->used[line] = p->at;
    return AIR_SELECTOR_COUNT + line;
}

static bool begin_bundle(struct packer *p)
{
    if (++p->at == p->room)
        return false;
    p->out[p->at] = (struct gpu_bundle){};
    p->ops = p->loads = 0;
    return true;
}

/* Operand a is no immediate, and b is not the previous result. */
static bool append(struct packer *p, struct gpu_listed op)
{
    const bool is_open =
        p->at > 0 && p->ops < GPU_BUNDLE_OPS && !(p->out[p->at].ops[0].a_to_code & GPU_OP_YIELDS);
    uint32_t a = is_open ? cached(p, op.a) : GPU_NO_SLOT;
    uint32_t b = a != GPU_NO_SLOT ? cached(p, op.b) : GPU_NO_SLOT;

    if (b == GPU_NO_SLOT) {
        if (!begin_bundle(p))
            return false;
        a = cached(p, op.a);
        b = cached(p, op.b);
    }
    TD_ASSERT((a < GPU_NO_SLOT || a == GPU_PREVIOUS) && (b < GPU_NO_SLOT || b >= GPU_IMMEDIATE));
    const uint32_t to = op.to != 0 ? op.to : GPU_NO_SLOT;
    p->out[p->at].ops[p->ops++] = (struct gpu_op){
        (a == GPU_PREVIOUS ? GPU_NO_SLOT : a) | to << GPU_SLOT_BITS | op.code << 2 * GPU_SLOT_BITS,
        b};
    return true;
}

static bool pack(struct packer *p, struct gpu_listed op)
{
    if (op.b == GPU_PREVIOUS || (op.a >= GPU_IMMEDIATE && op.b < GPU_IMMEDIATE))
        op = (struct gpu_listed){op.code == GPU_OP_SUB ? GPU_OP_SUB_FROM : op.code, op.to, op.b,
                                 op.a};
    if (op.a < GPU_IMMEDIATE)
        return append(p, op);
    /* Of two constants, which is rare. */
    return append(p, (struct gpu_listed){GPU_OP_MUL, 0, GPU_PREVIOUS, GPU_IMMEDIATE}) &&
           append(p, (struct gpu_listed){GPU_OP_ADD, 0, GPU_PREVIOUS, op.a}) &&
           append(p, (struct gpu_listed){op.code, op.to, GPU_PREVIOUS, op.b});
}

static bool yield(struct packer *p, uint32_t operand)
{
    if (operand != GPU_PREVIOUS &&
        !pack(p, (struct gpu_listed){GPU_OP_ADD, 0, operand, GPU_IMMEDIATE}))
        return false;
    p->out[p->at].ops[0].a_to_code |= GPU_OP_YIELDS;
    return true;
}

uint32_t gpu_bundles_make(struct gpu_bundle *out, uint32_t room, const struct gpu_listed *ops,
                          uint32_t count)
{
    struct packer p = {.out = out, .room = room};
    if (room == 0)
        return 0;
    out[0] = (struct gpu_bundle){};
    for (const struct gpu_listed *op = ops; op < ops + count; op++) {
        if (!(op->code == GPU_OP_END ? yield(&p, op->a) : pack(&p, *op)))
            return 0;
    }
    return p.at + 1;
}
