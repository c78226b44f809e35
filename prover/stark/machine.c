#include "prover/stark/machine.h"

#include "base/core/assert.h"
#include "prover/stark/checks.h"
#include "prover/stark/packing.h"

uint32_t prv_chip_opened(const struct air_chip *chip)
{
    return chip->fixed_count + chip->main_count + air_bus_width(chip) + PRV_QUOTIENT_WIDTH;
}

uint32_t prv_chip_opened_next(const struct air_chip *chip, const struct prv_set *set)
{
    uint32_t count = 0, first_bus = (uint32_t)chip->fixed_count + chip->main_count;
    if (set->whole)
        return first_bus + air_bus_width(chip);
    for (uint32_t i = 0; i < chip->next_count; i++)
        count += chip->next[i] < first_bus ? 1 : PRV_EXT_DEGREE;
    return count;
}

/* ---- shapes */

/* The class of this height, made where it belongs; NULL when there are too many. */
static struct prv_class *class_of(struct prv_shape *shape, const struct prv_set *set,
                                  uint8_t log_rows)
{
    uint32_t at = 0;
    while (at < shape->class_count && shape->classes[at].log_rows > log_rows)
        at++;
    if (at < shape->class_count && shape->classes[at].log_rows == log_rows)
        return &shape->classes[at];
    if (shape->class_count == set->heights)
        return NULL;
    for (uint32_t i = shape->class_count++; i > at; i--)
        shape->classes[i] = shape->classes[i - 1];
    shape->classes[at] = (struct prv_class){.log_rows = log_rows};
    return &shape->classes[at];
}

/* Whatever its key says: a key may come from the one who also made the proof. */
static bool height_is_allowed(const struct prv_key *key, uint32_t chip, uint8_t log_rows)
{
    if (key->fixed_log_rows[chip] != PRV_ABSENT &&
        !PRV_HOLDS(PRV_CHECK_FIXED_HEIGHT, chip, log_rows == key->fixed_log_rows[chip]))
        return false;
    if (log_rows == PRV_ABSENT)
        return PRV_HOLDS(PRV_CHECK_ABSENT_READS_NO_PUBLICS, chip,
                         key->machine->chips[chip].public_count == 0);
    return log_rows >= PRV_LOG_ROWS_MIN && log_rows <= key->set->log_rows_max;
}

static void count_said(uint64_t said[PRV_BUSES_MAX], const struct air_chip *chip, uint64_t rows)
{
    for (uint32_t i = 0; i < chip->interaction_count; i++)
        said[chip->interactions[i].bus] += rows;
}

/* Rule 3: a multiplicity is one said value, whatever it counts. */
static bool buses_hold(const struct prv_shape *shape, const struct prv_machine *machine)
{
    uint64_t said[PRV_BUSES_MAX] = {0};
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        if (shape->log_rows[c] != PRV_ABSENT)
            count_said(said, &machine->chips[c], UINT64_C(1) << shape->log_rows[c]);
    }
    if (machine->edge != NULL)
        count_said(said, machine->edge, 1);
    for (uint32_t bus = 0; bus < PRV_BUSES_MAX; bus++) {
        if (said[bus] >= TD_KB_P)
            return false;
    }
    return true;
}

/* Groups of its columns opened at g z, at most: gaps between their places, and long runs. */
static uint32_t next_groups(const struct air_chip *chip, const struct prv_set *set)
{
    uint32_t groups = 0, plain = (uint32_t)chip->fixed_count + chip->main_count;
    for (uint32_t i = 0; i < chip->next_count; i++) {
        uint32_t column = chip->next[i];
        groups += i == 0 || column != chip->next[i - 1] + 1u || column == plain ||
                  column == chip->fixed_count;
    }
    return groups + chip->next_count * PRV_EXT_DEGREE / set->group;
}

/* Rule 5. */
static bool groups_suffice(const struct prv_shape *shape, const struct prv_machine *machine,
                           const struct prv_set *set)
{
    const uint32_t groups = 1u << (set->batches - 2);
    uint32_t next = 0;
    for (uint32_t i = 0; i < shape->class_count; i++) {
        /* Every tree may leave a group unfilled. */
        if (shape->classes[i].columns / set->group + PRV_TREE_COUNT >= groups)
            return false;
    }
    for (uint32_t c = 0; c < machine->chip_count && !set->whole; c++)
        next += next_groups(&machine->chips[c], set);
    return next < groups;
}

bool prv_shape_lay_out(struct prv_shape *out, const struct prv_machine *machine,
                       const struct prv_set *set, const uint8_t *log_rows)
{
    *out = (struct prv_shape){0};
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        out->log_rows[c] = log_rows[c];
        if (log_rows[c] != PRV_ABSENT && class_of(out, set, log_rows[c]) == NULL)
            return false;
    }
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        if (log_rows[c] == PRV_ABSENT)
            continue;
        struct prv_class *class = class_of(out, set, log_rows[c]);
        for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
            uint32_t width = prv_chip_width(&machine->chips[c], tree);
            class->width[tree] += width;
            if (width > 0 && (!out->has_tree[tree] || out->tree_log_rows[tree] < log_rows[c]))
                out->tree_log_rows[tree] = log_rows[c];
            out->has_tree[tree] |= width > 0;
        }
        out->opened +=
            prv_chip_opened(&machine->chips[c]) + prv_chip_opened_next(&machine->chips[c], set);
    }
    for (uint32_t i = 0; i < out->class_count; i++) {
        struct prv_class *class = &out->classes[i];
        for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
            class->offset[tree] = class->columns;
            class->columns += class->width[tree];
        }
    }
    return set->widths == NULL || prv_shape_pack(out, machine, set);
}

bool prv_shape_init(struct prv_shape *out, const struct prv_key *key, const uint8_t *log_rows)
{
    const struct prv_machine *machine = key->machine;
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        if (!height_is_allowed(key, c, log_rows[c]))
            return false;
    }
    /* Without a bus there are no challenges, under which the edge's own words may add up to 0. */
    return prv_shape_lay_out(out, machine, key->set, log_rows) && out->class_count > 0 &&
           (out->has_tree[PRV_BUS] || machine->edge == NULL) && buses_hold(out, machine) &&
           (key->set->widths != NULL
                ? out->has_tree[PRV_FIXED] && out->has_tree[PRV_MAIN] && out->has_tree[PRV_BUS]
                : groups_suffice(out, machine, key->set));
}

/* ---- identities */

struct words {
    struct td_p2_sponge sponge;
    uint32_t count; /* the first of two passes only counts */
    bool counting;
};

static void put(struct words *w, uint32_t v)
{
    struct td_kb e = {.v = v};
    TD_ASSERT(v < TD_KB_P);
    if (w->counting)
        w->count++;
    else
        td_p2_sponge_update(&w->sponge, &e, 1);
}

static void put_program(struct words *w, const struct air_program *program)
{
    put(w, program->count);
    for (uint32_t i = 0; i < program->count; i++) {
        const struct air_op *op = &program->ops[i];
        put(w, (uint32_t)op->code << 16 | op->to);
        put(w, op->a);
        put(w, op->b);
    }
}

static void put_chip(struct words *w, const struct air_chip *chip)
{
    const uint32_t counts[] = {
        chip->fixed_count,  chip->main_count,     chip->bus_count,         chip->next_count,
        chip->public_count, chip->constant_count, chip->interaction_count, chip->constraint_count,
        chip->tuple_max,    chip->frame.work,     chip->frame.size};
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++)
        put(w, counts[i]);
    for (uint32_t i = 0; i < chip->next_count; i++)
        put(w, chip->next[i]);
    for (uint32_t i = 0; i < chip->constant_count; i++)
        put(w, chip->constants[i].v);
    for (uint32_t i = 0; i < chip->interaction_count; i++)
        put(w, (uint32_t)chip->interactions[i].bus << 16 | chip->interactions[i].length);
    put_program(w, &chip->asserts);
    put_program(w, &chip->says);
}

static void put_machine(struct words *w, const struct prv_machine *machine)
{
    put(w, machine->chip_count);
    put(w, machine->public_count);
    for (uint32_t i = 0; i < machine->chip_count; i++)
        put_chip(w, &machine->chips[i]);
    put(w, machine->edge != NULL);
    if (machine->edge != NULL)
        put_chip(w, machine->edge);
}

/* Rule 4.  A machine is part of the program: its mistakes are bugs. */
static void check_buses(const struct prv_machine *machine, const struct air_chip *chip,
                        uint16_t lengths[PRV_BUSES_MAX])
{
    TD_ASSERT(chip->public_count <= machine->public_count);
    TD_ASSERT(chip->tuple_max == machine->chips[0].tuple_max);
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        const struct air_interaction *say = &chip->interactions[i];
        TD_ASSERT(say->bus < PRV_BUSES_MAX);
        TD_ASSERT(lengths[say->bus] == 0 || lengths[say->bus] == say->length + 1);
        lengths[say->bus] = (uint16_t)(say->length + 1);
    }
}

static void check_machine(const struct prv_machine *machine)
{
    uint16_t lengths[PRV_BUSES_MAX] = {0}; /* plus 1; 0 before anything is said */
    TD_ASSERT(machine->chip_count > 0 && machine->chip_count <= AIR_CHIPS_MAX);
    TD_ASSERT(machine->public_count <= AIR_PUBLIC_MAX);
    for (uint32_t i = 0; i < machine->chip_count; i++)
        check_buses(machine, &machine->chips[i], lengths);
    if (machine->edge != NULL)
        check_buses(machine, machine->edge, lengths);
    uint32_t columns = 0;
    for (uint32_t i = 0; i < machine->chip_count; i++)
        columns += prv_chip_opened(&machine->chips[i]);
    TD_ASSERT(columns + PRV_EXT_DEGREE <= PRV_COLUMNS_MAX);
}

void prv_machine_digest(struct td_p2_digest *out, const struct prv_machine *machine)
{
    struct words w = {.counting = true};
    check_machine(machine);
    put_machine(&w, machine);
    w.counting = false;
    td_p2_sponge_init(&w.sponge, TD_P2_VK, w.count);
    put_machine(&w, machine);
    td_p2_sponge_final(&w.sponge, out);
}

static void put_key(struct words *w, const struct prv_key *key)
{
    put(w, key->set->id);
    for (unsigned i = 0; i < TD_P2_DIGEST; i++)
        put(w, key->machine->digest.e[i].v);
    for (uint32_t i = 0; i < key->machine->chip_count; i++)
        put(w, key->fixed_log_rows[i]);
    for (unsigned i = 0; i < PRV_DIGEST_WORDS; i++) {
        put(w, key->fixed_root.w[i] & UINT16_MAX); /* a keccak root's words may exceed p */
        put(w, key->fixed_root.w[i] >> 16);
    }
}

void prv_key_seal(struct prv_key *key)
{
    struct words w = {.counting = true};
    put_key(&w, key);
    w.counting = false;
    td_p2_sponge_init(&w.sponge, TD_P2_VK, w.count);
    put_key(&w, key);
    td_p2_sponge_final(&w.sponge, &key->id);
}

/* ---- domains */

struct td_kb prv_root_of_unity(uint32_t log)
{
    /* The generator to the power (p - 1) / 2^log. */
    static const uint32_t ROOTS[TD_KB_TWO_ADICITY + 1] = {
        1,          0x7F000000, 0x7E010002, 0x6832FE4A, 0x08DBD69C, 0x0A28F031, 0x5C4A5B99,
        0x29B75A80, 0x17668B8A, 0x27AD539B, 0x334D48C7, 0x7744959C, 0x768FC6FA, 0x303964B2,
        0x3E687D4D, 0x45A60E61, 0x6E2F4D7A, 0x163BD499, 0x6C4A8A45, 0x143EF899, 0x514DDCAD,
        0x484EF19B, 0x205D63C3, 0x68E7DD49, 0x6AC49F88,
    };
    TD_ASSERT(log <= TD_KB_TWO_ADICITY);
    return (struct td_kb){.v = ROOTS[log]};
}
