#include "tests/prover/lookups.h"

#include "base/core/assert.h"
#include "prover/air/row.h"

#define LOG_SLOTS 21u

static uint64_t key_of(uint32_t bus, const uint32_t *tuple, uint32_t length)
{
    uint64_t key = (bus + 1) * UINT64_C(0xD1B54A32D192ED03);
    for (uint32_t i = 0; i < length; i++) {
        key = (key ^ tuple[i]) * UINT64_C(0x9E3779B97F4A7C15);
        key ^= key >> 32;
    }
    return key | 1;
}

static struct lookup *slot_of(const struct lookups *l, uint64_t key)
{
    uint64_t at = key >> 8;
    while (l->at[at & l->mask].key != 0 && l->at[at & l->mask].key != key)
        at++;
    return &l->at[at & l->mask];
}

const struct lookup *lookups_find(const struct lookups *l, uint32_t bus, const uint32_t *tuple,
                                  uint32_t length)
{
    const struct lookup *found = slot_of(l, key_of(bus, tuple, length));
    return found->key == 0 ? NULL : found;
}

/* Main cells of a loaded row, all alike. */
static void set_main(const struct air_row *at, uint32_t value)
{
    const struct air_chip *chip = at->rows->chip;
    for (uint32_t i = 0; i < chip->main_count; i++)
        at->frame[chip->frame.main + i].v = value;
}

/* Are tuples fixed, and multiplicities counts? */
static bool answers(const struct air_row *at)
{
    const struct air_chip *chip = at->rows->chip;
    struct td_kb none[AIR_FRAME_MAX], some[AIR_FRAME_MAX];
    const struct td_kb *x = none, *y = some;

    if (chip->fixed_count == 0 || chip->next_count > 1)
        return false;
    set_main(at, 0);
    air_row_says(at, none);
    set_main(at, 12345);
    air_row_says(at, some);
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        uint32_t length = chip->interactions[i].length;
        if (x->v != 0 || y->v != TD_KB_P - 12345 || memcmp(x + 1, y + 1, length * sizeof *x) != 0)
            return false;
        x += 1 + length;
        y += 1 + length;
    }
    return true;
}

static void list(struct lookups *l, const struct air_row *at, uint32_t table, uint32_t row)
{
    const struct air_chip *chip = at->rows->chip;
    struct td_kb said[AIR_FRAME_MAX];
    set_main(at, 0);
    for (uint32_t column = 0; column < chip->main_count; column++) {
        const struct td_kb *say = said;
        struct td_kb *count = &at->frame[chip->frame.main + column];
        count->v = 1;
        if (air_row_check(at) == chip->own_constraints) {
            air_row_says(at, said);
            for (uint32_t i = 0; i < chip->interaction_count; i++) {
                const struct air_interaction *what = &chip->interactions[i];
                uint64_t key = key_of(what->bus, &say[1].v, what->length);
                if (say->v != 0 && slot_of(l, key)->key == 0) {
                    TD_ASSERT(++l->count < l->mask / 2);
                    *slot_of(l, key) = (struct lookup){key, table, column, row};
                }
                say += 1 + what->length;
            }
        }
        count->v = 0;
    }
}

void lookups_init(struct lookups *out, const struct prv_riscv *riscv, const struct prv_table *fixed,
                  struct td_arena *arena)
{
    struct td_kb frame[AIR_FRAME_MAX];
    *out = (struct lookups){.mask = (1u << LOG_SLOTS) - 1};
    out->at = td_arena_get_zeroed(arena, sizeof *out->at << LOG_SLOTS, 64);
    TD_ASSERT(out->at != NULL);
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++) {
        const struct air_chip *chip = &riscv->chips[t];
        if (fixed[t].log_rows == PRV_ABSENT || chip->public_count > 0)
            continue;
        struct air_rows rows = {.chip = chip,
                                .log_rows = fixed[t].log_rows,
                                .stride = (size_t)1 << fixed[t].log_rows,
                                .fixed = fixed[t].columns};
        struct td_arena_mark mark = td_arena_mark(arena);
        rows.main = td_arena_get(arena, chip->main_count * rows.stride * sizeof *rows.main, 64);
        TD_ASSERT(rows.main != NULL);
        struct air_row at;
        air_row_init(&at, &rows, frame);
        air_row_load(&at, 0);
        if (answers(&at)) {
            out->tables |= UINT32_C(1) << t;
            for (uint32_t i = 0; i < chip->interaction_count; i++)
                out->buses |= UINT64_C(1) << chip->interactions[i].bus;
            for (uint32_t row = 0; row < rows.stride; row++) {
                air_row_load(&at, row);
                list(out, &at, t, row);
            }
        }
        td_arena_rewind(arena, mark);
    }
}
