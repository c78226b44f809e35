#include "tests/prover/one_table.h"

#include <stdio.h>

#include "base/core/assert.h"
#include "base/host/mem.h"

#define ARENA_BYTES ((size_t)64 << 20)

void one_table_init(struct one_table *t, const char *name, void (*describe)(struct air *air),
                    uint32_t log_rows)
{
    struct td_arena scratch;
    *t = (struct one_table){.stride = (size_t)1 << log_rows};
    TD_ASSERT(td_mem_arena_new(&t->arena, ARENA_BYTES) == TD_OK);
    TD_ASSERT(td_mem_arena_new(&scratch, 2 * AIR_BUILD_BYTES) == TD_OK);
    air_build(&t->chip, name, describe, BUS_TUPLE_MAX, &scratch, &t->arena);
    td_mem_arena_free(&scratch);
    t->cells = TD_ARENA_NEW(&t->arena, uint32_t, t->chip.main_count * t->stride);
    t->frame = TD_ARENA_NEW(&t->arena, struct td_kb, AIR_FRAME_MAX);
    t->said = TD_ARENA_NEW(&t->arena, struct td_kb, AIR_FRAME_MAX);
    TD_ASSERT(t->cells != NULL && t->frame != NULL && t->said != NULL);
    t->rows = (struct air_rows){
        .chip = &t->chip, .log_rows = log_rows, .stride = t->stride, .main = t->cells};
}

void one_table_free(struct one_table *t)
{
    td_mem_arena_free(&t->arena);
}

static const char *const LOOKUPS[] = {[BUS_U16] = "u16", [BUS_U14] = "u14",   [BUS_U13] = "u13",
                                      [BUS_AND] = "and", [BUS_PAIR] = "pair", [BUS_TOP] = "top"};

/* Are there rows in the lookup tables for this?  True for what is said to other tables. */
static bool is_in_range(uint32_t bus, const struct td_kb *v)
{
    switch (bus) {
    case BUS_U16:
        return v[0].v < 1u << 16;
    case BUS_U14:
        return v[0].v < 1u << 14;
    case BUS_U13:
        return v[0].v < 1u << 13;
    case BUS_PAIR:
        return v[0].v <= UINT8_MAX && v[1].v <= UINT8_MAX;
    case BUS_AND:
        return v[0].v <= UINT8_MAX && v[1].v <= UINT8_MAX && (v[0].v & v[1].v) == v[2].v;
    case BUS_TOP:
        return v[0].v <= TD_KB_P >> 16 && v[1].v == (v[0].v == TD_KB_P >> 16);
    case BUS_SHIFT:
        TD_ASSERT(false && "no call's table shifts");
        return false;
    default:
        return true;
    }
}

static bool is_lookup(uint32_t bus)
{
    return bus == BUS_U16 || bus == BUS_U14 || bus == BUS_U13 || bus == BUS_PAIR ||
           bus == BUS_AND || bus == BUS_TOP;
}

bool one_table_in_range(struct one_table *t, uint32_t row)
{
    struct air_row at;
    air_row_init(&at, &t->rows, t->frame);
    air_row_load(&at, row);
    air_row_says(&at, t->said);
    const struct td_kb *say = t->said;
    for (uint32_t i = 0; i < t->chip.interaction_count; i++) {
        const struct air_interaction *what = &t->chip.interactions[i];
        if (say->v != 0 && !is_in_range(what->bus, say + 1)) {
            snprintf(t->fault, sizeof t->fault, "row %u: no %u in %s", row, say[1].v,
                     LOOKUPS[what->bus]);
            return false;
        }
        say += 1 + what->length;
    }
    return true;
}

static bool row_holds(struct one_table *t, uint32_t row)
{
    struct air_row at;
    air_row_init(&at, &t->rows, t->frame);
    air_row_load(&at, row);
    uint32_t broken = air_row_check(&at);
    if (broken < t->chip.own_constraints) {
        snprintf(t->fault, sizeof t->fault, "row %u: %s", row, t->chip.constraint_names[broken]);
        return false;
    }
    return one_table_in_range(t, row);
}

bool one_table_holds(struct one_table *t)
{
    for (uint32_t row = 0; row < t->stride; row++) {
        if (!row_holds(t, row))
            return false;
    }
    return true;
}

bool one_table_holds_at(struct one_table *t, uint32_t row)
{
    return row_holds(t, row) && row_holds(t, (row - 1) & (uint32_t)(t->stride - 1));
}

uint64_t one_table_story(struct one_table *t, uint32_t row)
{
    struct air_row at;
    uint64_t digest = UINT64_C(0xCBF29CE484222325); /* FNV-1a, word by word */
    air_row_init(&at, &t->rows, t->frame);
    air_row_load(&at, row);
    air_row_says(&at, t->said);
    const struct td_kb *say = t->said;
    for (uint32_t i = 0; i < t->chip.interaction_count; i++) {
        const struct air_interaction *what = &t->chip.interactions[i];
        for (uint32_t k = 0; k <= what->length && say->v != 0 && !is_lookup(what->bus); k++)
            digest = (digest ^ say[k].v) * UINT64_C(0x100000001B3);
        say += 1 + what->length;
    }
    return digest;
}
