/* Why every address has one first and one final value, and the roots are those of both:
 *
 * 1. On each side the verifier sends indices 2 and 3 once.  Index j > 3 is sent only by a node row
 *    that receives j / 2, since 2 <= i < 2^26 keeps 2i and 2i + 1 from wrapping.  Multiplicities
 *    are 0 or 1.  So no index is sent twice, and each that is sent is received by one row.
 * 2. Line rows have indices from 2^26 on, node rows below; so a line has one row at most.
 * 3. Kept and line rows receive both sides; so the same nodes are opened on both, and what is not
 *    opened is the same on both. */
#include "prover/machine/memory.h"

#include "prover/machine/memory_row.h"
#include "prover/machine/tiles.h"

_Static_assert(PRV_TREE_LINES == 1u << 2 * TREE_LIMB_BITS, "both limbs are checked on BUS_U13");

static struct air_x negative(struct air_x x)
{
    return x_sub(air_constant(x.air, 0), x);
}

void say_tree(struct air_x multiplicity, enum prv_side side, struct air_x index,
              const struct air_x value[TD_P2_DIGEST])
{
    struct air_x tuple[2 + TD_P2_DIGEST] = {air_constant(index.air, side), index};
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        tuple[2 + i] = value[i];
    air_say(index.air, BUS_TREE, multiplicity, tuple, 2 + TD_P2_DIGEST);
}

/* The number in two limbs; it is below 2^26 where the row is on. */
static struct air_x say_limbs(struct air_x on, const struct air_x *limbs)
{
    say_range(on, BUS_U13, limbs[0]);
    say_range(on, BUS_U13, limbs[1]);
    return x_add(limbs[0], x_times(limbs[1], 1u << TREE_LIMB_BITS));
}

void prv_describe_line(struct air *air)
{
    static const char *const NAMES[LINE_FIRST] = {"on", "space", "number lo", "number hi"};
    struct air_x x[LINE_COLUMNS], value[TD_P2_DIGEST];
    air_mains(air, x, NAMES, LINE_FIRST);
    air_numbered(air, x + LINE_FIRST, "first", LINE_FINAL - LINE_FIRST);
    air_numbered(air, x + LINE_FINAL, "final", LINE_LAST - LINE_FINAL);
    air_numbered(air, x + LINE_LAST, "last", LINE_COLUMNS - LINE_LAST);
    struct air_x on = x[LINE_ON], space = x[LINE_SPACE];

    air_boolean("on", on);
    air_boolean("mapped", space);
    struct air_x number = say_limbs(on, x + LINE_NUMBER);
    for (enum prv_side side = SIDE_OLD; side < SIDE_COUNT; side++) {
        for (uint32_t i = 0; i < PRV_LINE_LIMBS; i++)
            value[i] = x[(side == SIDE_OLD ? LINE_FIRST : LINE_FINAL) + i];
        value[PRV_LINE_LIMBS] = space;
        say_tree(negative(on), side, x_plus(number, PRV_TREE_LINES), value);
    }
    for (uint32_t k = 0; k < PRV_LINE_WORDS; k++) {
        struct air_x address = x_plus(x_times(number, PRV_LINE_BYTES), 4 * k);
        struct word first = word_at(x, LINE_FIRST + 2 * k), final = word_at(x, LINE_FINAL + 2 * k);
        /* The first input root is the prover's, whatever its leaves are.  Final limbs come from
         * MEM, where all are in range. */
        say_range(on, BUS_U16, first.lo);
        say_range(on, BUS_U16, first.hi);
        air_say(air, BUS_MEM, on,
                (struct air_x[]){space, address, air_constant(air, 0), first.lo, first.hi}, 5);
        air_say(air, BUS_MEM, negative(on),
                (struct air_x[]){space, address, x[LINE_LAST + k], final.lo, final.hi}, 5);
    }
}

/* Its index needs no range: it only receives. */
void prv_describe_kept(struct air *air)
{
    static const char *const NAMES[KEPT_VALUE] = {"on", "index"};
    struct air_x x[KEPT_COLUMNS];
    air_mains(air, x, NAMES, KEPT_VALUE);
    air_numbered(air, x + KEPT_VALUE, "value", TD_P2_DIGEST);

    air_boolean("on", x[KEPT_ON]);
    for (enum prv_side side = SIDE_OLD; side < SIDE_COUNT; side++)
        say_tree(negative(x[KEPT_ON]), side, x[KEPT_INDEX], x + KEPT_VALUE);
}

void prv_describe_node(struct air *air)
{
    static const char *const NAMES[NODE_CHILD] = {"old",      "new",      "on",
                                                  "index lo", "index hi", "inverse"};
    struct air_x x[NODE_COLUMNS], s[TD_P2_WIDTH];
    air_mains(air, x, NAMES, NODE_CHILD);
    air_numbered(air, x + NODE_CHILD, "child", NODE_CUBE - NODE_CHILD);
    air_numbered(air, x + NODE_CUBE, "cube", P2_CUBES);
    struct air_x on = x[NODE_ON], old = x[NODE_SIDE + SIDE_OLD], new = x[NODE_SIDE + SIDE_NEW];

    air_boolean("old", old);
    air_boolean("new", new);
    air_equal("old or new", on, x_sub(x_add(old, new), x_mul(old, new)));
    struct air_x index = say_limbs(on, x + NODE_INDEX);
    air_equal("index from 2 on", on, x_mul(x_mul(index, x_minus(index, 1)), x[NODE_INVERSE]));

    for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
        s[i] = i < 2 * TD_P2_DIGEST ? x[NODE_CHILD + i] : air_constant(air, 0);
    s[(size_t)2 * TD_P2_DIGEST] = x_times(on, TD_P2_MEMORY_NODE);
    prv_p2_permute(on, x + NODE_CUBE, s);
    for (enum prv_side side = SIDE_OLD; side < SIDE_COUNT; side++) {
        struct air_x flag = x[NODE_SIDE + side], left = x_times(index, 2);
        say_tree(negative(flag), side, index, s);
        say_tree(flag, side, left, x + NODE_CHILD);
        say_tree(flag, side, x_plus(left, 1), x + NODE_CHILD + TD_P2_DIGEST);
    }
}

/* ---- filling */

void prv_lines_fill(const void *rows, uint32_t *tile, size_t stride, uint32_t first, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        prv_line_fill(tile + i, stride, (const struct prv_line_row *)rows + first + i);
}

void prv_kepts_fill(const void *rows, uint32_t *tile, size_t stride, uint32_t first, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        prv_kept_fill(tile + i, stride, (const struct prv_kept_row *)rows + first + i);
}

void prv_nodes_fill(const void *rows, uint32_t *tile, size_t stride, uint32_t first, uint32_t count)
{
    uint32_t s[PRV_TILE_ROWS][TD_P2_WIDTH];
    TD_ASSERT(count <= PRV_TILE_ROWS);
    for (uint32_t i = 0; i < count; i++)
        prv_node_fill_inputs(tile + i, stride, (const struct prv_node_row *)rows + first + i, s[i]);
    prv_p2_cubes_many(tile + NODE_CUBE * stride, stride, s[0], count);
}
