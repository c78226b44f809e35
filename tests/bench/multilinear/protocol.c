#include "tests/bench/multilinear/protocol.h"

#include <string.h>

#include "base/core/assert.h"

void *ml_room(struct td_arena *arena, size_t count, size_t size)
{
    void *room = td_arena_get(arena, count * size, 64);
    TD_ASSERT(room != NULL);
    return room;
}

/* ---- tables */

static uint32_t degree_of(const struct air_chip *chip)
{
    static uint8_t degrees[AIR_FRAME_MAX];
    const struct air_frame *f = &chip->frame;
    const struct air_op *op = chip->asserts.ops;
    uint32_t degree = 2;

    for (uint32_t i = 0; i < f->size; i++)
        degrees[i] = i >= f->fixed && (i < f->publics || i >= f->selector);
    for (uint32_t done = 0; done < chip->own_constraints; op++) {
        const uint8_t a = degrees[op->a], b = degrees[op->b];
        if (op->code == AIR_ZERO) {
            degree = a > degree ? a : degree;
            done++;
        } else {
            degrees[op->to] = (uint8_t)(op->code == AIR_MUL ? a + b : a > b ? a : b);
        }
    }
    TD_ASSERT(degree <= ML_DEGREE_MAX);
    return degree;
}

static bool is_read(const struct air_chip *chip, uint32_t place)
{
    const struct air_op *op = chip->asserts.ops;
    for (uint32_t done = 0; done < chip->own_constraints; done += op++->code == AIR_ZERO) {
        if (op->a == place || (op->code != AIR_ZERO && op->b == place))
            return true;
    }
    return false;
}

static void add_column(struct ml_table *t, const uint32_t *column, uint32_t place)
{
    t->columns[t->width] = column;
    t->places[t->width++] = (uint16_t)place;
}

void ml_table_init(struct ml_table *out, const struct air_rows *rows, struct td_arena *arena)
{
    const struct air_chip *chip = rows->chip;
    const size_t count = (size_t)1 << rows->log_rows;
    const size_t width = (size_t)chip->main_count + chip->next_count + AIR_SELECTOR_COUNT;

    TD_ASSERT(chip->fixed_count == 0 && rows->log_rows >= ML_LOG_ROWS_MIN);
    *out = (struct ml_table){.rows = *rows,
                             .degree = degree_of(chip),
                             .columns = ml_room(arena, width, sizeof *out->columns),
                             .places = ml_room(arena, width, sizeof *out->places)};
    for (uint32_t i = 0; i < chip->main_count; i++)
        add_column(out, rows->main + i * rows->stride, chip->frame.main + i);
    for (uint32_t i = 0; i < chip->next_count && chip->next[i] < chip->main_count; i++) {
        const uint32_t *column = out->columns[chip->next[i]];
        uint32_t *next = ml_room(arena, count, sizeof *next);
        memcpy(next, column + 1, (count - 1) * sizeof *next);
        next[count - 1] = column[0];
        add_column(out, next, chip->frame.next + i);
    }
    for (uint32_t i = 0; i < AIR_SELECTOR_COUNT; i++) {
        if (!is_read(chip, chip->frame.selector + i))
            continue;
        uint32_t *flags = ml_room(arena, count, sizeof *flags);
        for (size_t k = 0; k < count; k++)
            flags[k] = i == AIR_FIRST ? k == 0 : (k == count - 1) == (i == AIR_LAST);
        add_column(out, flags, chip->frame.selector + i);
    }
}

/* ---- the channel */

void ml_channel_init(struct ml_channel *out, struct ml_proof *proof)
{
    *out = (struct ml_channel){.proof = proof};
    prv_transcript_init(&out->transcript, false);
    prv_transcript_put(&out->transcript, &(struct td_kb){.v = 1}, 1);
}

const struct prv_ext *ml_receive(struct ml_channel *c, uint32_t count)
{
    const struct prv_ext *values = c->proof->values + c->read;
    TD_ASSERT(count <= c->proof->count - c->read);
    prv_transcript_put(&c->transcript, (const struct td_kb *)values, count * PRV_EXT_DEGREE);
    c->read += count;
    return values;
}

void ml_send(struct ml_channel *c, const struct prv_ext *values, uint32_t count)
{
    TD_ASSERT(count <= c->proof->capacity - c->proof->count);
    memcpy(c->proof->values + c->proof->count, values, count * sizeof *values);
    c->proof->count += count;
    ml_receive(c, count);
}

struct prv_ext ml_draw(struct ml_channel *c)
{
    struct prv_ext challenge;
    TD_ASSERT(prv_transcript_draw_ext(&c->transcript, &challenge));
    return challenge;
}

struct prv_ext ml_between(struct prv_ext a, struct prv_ext b, struct prv_ext r)
{
    return prv_ext_add(a, prv_ext_mul(r, prv_ext_sub(b, a)));
}
