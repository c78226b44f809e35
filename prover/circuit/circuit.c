#include "prover/circuit/circuit.h"

#include "base/core/assert.h"
#include "base/core/memory.h"

#define LOG_CONSTANTS 15u
#define CONSTANTS_MAX (UINT32_C(1) << (LOG_CONSTANTS - 1)) /* half the slots; a leaf has 1,500 */
#define ALIGN 64u

/* A relation or a weighing row makes at most two wires; a permutation absorbs three, gives three
 * and may have a digest. */
static uint32_t wire_max(const uint8_t log_rows[CIRCUIT_TABLES])
{
    return (UINT32_C(2) << log_rows[CIRCUIT_RELATION]) +
           (UINT32_C(2) << log_rows[CIRCUIT_WEIGHING]) + (UINT32_C(7) << log_rows[CIRCUIT_HASH]);
}

size_t circuit_bytes(const uint8_t log_rows[CIRCUIT_TABLES])
{
    return ((size_t)wire_max(log_rows) + CIRCUIT_SEATS) *
               (sizeof(struct prv_ext) + sizeof(uint32_t) + 1) +
           (sizeof(struct circuit_relation) << log_rows[CIRCUIT_RELATION]) +
           (sizeof(struct circuit_weighing) << log_rows[CIRCUIT_WEIGHING]) +
           (sizeof(struct circuit_hash) << log_rows[CIRCUIT_HASH]) +
           (sizeof(struct circuit_constant) << LOG_CONSTANTS) + (size_t)8 * ALIGN;
}

bool circuit_init(struct circuit *c, const uint8_t log_rows[CIRCUIT_TABLES], struct td_arena *arena)
{
    *c = (struct circuit){.wire_max = wire_max(log_rows)};
    memcpy(c->log_rows, log_rows, sizeof c->log_rows);
    /* Not zeroed: most of it is never touched.  Out of wires, circuit_drawn names two more. */
    const size_t wires = (size_t)c->wire_max + CIRCUIT_SEATS;
    c->values = td_arena_get(arena, wires * sizeof *c->values, ALIGN);
    c->places = td_arena_get(arena, wires * sizeof *c->places, ALIGN);
    c->relations = td_arena_get(arena, sizeof *c->relations << log_rows[CIRCUIT_RELATION], ALIGN);
    c->weighings = td_arena_get(arena, sizeof *c->weighings << log_rows[CIRCUIT_WEIGHING], ALIGN);
    c->hashes = td_arena_get(arena, sizeof *c->hashes << log_rows[CIRCUIT_HASH], ALIGN);
    c->constants = TD_ARENA_NEW(arena, struct circuit_constant, (size_t)1 << LOG_CONSTANTS);
    if (c->values == NULL || c->places == NULL || c->relations == NULL || c->weighings == NULL ||
        c->hashes == NULL || c->constants == NULL)
        return false;
    memset(c->values + c->wire_max, 0, CIRCUIT_SEATS * sizeof *c->values);
    while (c->wire_count < CIRCUIT_FIRST_FREE)
        circuit_wire(c, prv_ext_of_u32(0));
    /* z z + z = z makes 0. */
    c->zero = circuit_wire(c, prv_ext_of_u32(0));
    circuit_relate(c, c->zero, c->zero, c->zero, c->zero, (struct td_kb){0});
    c->one = circuit_constant(c, (struct td_kb){1});
    c->base[0] = c->one;
    c->values[CIRCUIT_X].c[1].v = 1;
    c->base[1] = circuit_mul(c, CIRCUIT_X, c->one);
    return true;
}

void circuit_fail(struct circuit *c, enum td_error error)
{
    if (c->error == TD_OK)
        c->error = error;
}

/* The tables keep two rows free: what the last used one hands on then meets no first one. */
bool circuit_take_row(struct circuit *c, enum circuit_table table)
{
    if (c->counts[table] + 2 == UINT32_C(1) << c->log_rows[table]) {
        circuit_fail(c, TD_E_LIMIT);
        return false;
    }
    c->counts[table]++;
    return true;
}

/* ---- wires */

uint32_t circuit_wire(struct circuit *c, struct prv_ext value)
{
    if (c->wire_count == c->wire_max) {
        circuit_fail(c, TD_E_LIMIT);
        return c->wire_count - 1;
    }
    c->values[c->wire_count] = value;
    c->places[c->wire_count] = 0;
    return c->wire_count++;
}

struct prv_ext circuit_value(const struct circuit *c, uint32_t wire)
{
    return c->values[wire];
}

static void relate(struct circuit *c, const struct circuit_relation *row)
{
    if (!circuit_take_row(c, CIRCUIT_RELATION))
        return;
    for (uint32_t i = 0; i < 4; i++)
        c->places[row->wires[i]]++;
    c->relations[c->counts[CIRCUIT_RELATION] - 1] = *row;
}

void circuit_relate(struct circuit *c, uint32_t a, uint32_t b, uint32_t plus, uint32_t d,
                    struct td_kb constant)
{
    relate(c, &(struct circuit_relation){.wires = {a, b, plus, d}, .constant = constant.v});
}

uint32_t circuit_constant(struct circuit *c, struct td_kb value)
{
    uint32_t slot = (value.v * UINT32_C(0x9E3779B1)) >> (32 - LOG_CONSTANTS);
    if (value.v == 0)
        return c->zero;
    for (; c->constants[slot].wire != 0; slot = (slot + 1) % (UINT32_C(1) << LOG_CONSTANTS)) {
        if (c->constants[slot].value == value.v)
            return c->constants[slot].wire;
    }
    if (c->constant_count == CONSTANTS_MAX) {
        circuit_fail(c, TD_E_LIMIT);
        return c->zero;
    }
    c->constant_count++;
    uint32_t wire = circuit_wire(c, prv_ext_of(value));
    c->constants[slot] = (struct circuit_constant){value.v, wire};
    circuit_relate(c, c->zero, c->zero, c->zero, wire, value);
    return wire;
}

static struct prv_ext product_of(const struct circuit *c, uint32_t a, uint32_t b)
{
    const struct prv_ext *x = &c->values[a], *y = &c->values[b];
    if (c->blank || b == c->one)
        return *x;
    /* Most factors are bits, constants or points of the domain. */
    if (prv_ext_is_base(*y))
        return prv_ext_scale(*x, y->c[0]);
    return prv_ext_is_base(*x) ? prv_ext_scale(*y, x->c[0]) : prv_ext_mul(*x, *y);
}

uint32_t circuit_sub_mul(struct circuit *c, uint32_t from, uint32_t a, uint32_t b)
{
    uint32_t rest = circuit_wire(c, prv_ext_sub(c->values[from], product_of(c, a, b)));
    circuit_relate(c, a, b, rest, from, (struct td_kb){0});
    return rest;
}

uint32_t circuit_mul_add(struct circuit *c, uint32_t a, uint32_t b, uint32_t plus)
{
    uint32_t d = circuit_wire(c, prv_ext_add(product_of(c, a, b), c->values[plus]));
    circuit_relate(c, a, b, plus, d, (struct td_kb){0});
    return d;
}

uint32_t circuit_div(struct circuit *c, uint32_t a, uint32_t b)
{
    struct prv_ext inverse = c->blank ? c->values[b] : prv_ext_inv(c->values[b]);
    uint32_t q = circuit_wire(c, prv_ext_mul(c->values[a], inverse));
    circuit_relate(c, q, b, c->zero, a, (struct td_kb){0});
    return q;
}

void circuit_equal_if(struct circuit *c, uint32_t flag, uint32_t a, uint32_t b)
{
    circuit_relate(c, flag, circuit_sub(c, a, b), c->zero, c->zero, (struct td_kb){0});
}

/* ---- elements of F_p */

uint32_t circuit_flag(struct circuit *c, struct td_kb value)
{
    uint32_t flag = circuit_wire(c, prv_ext_of(value));
    circuit_relate(c, flag, flag, c->zero, flag, (struct td_kb){0});
    return flag;
}

/* X^i */
static uint32_t power_of_x(struct circuit *c, uint32_t i)
{
    if (c->base[i] == 0)
        c->base[i] = circuit_mul(c, power_of_x(c, i - 1), c->base[1]);
    return c->base[i];
}

uint32_t circuit_base(struct circuit *c, struct td_kb value)
{
    uint32_t wire = circuit_wire(c, prv_ext_of(value));
    relate(c, &(struct circuit_relation){.wires = {wire, c->one, c->zero, wire}, .base = true});
    return wire;
}

void circuit_split(struct circuit *c, uint32_t wire, uint32_t parts[PRV_EXT_DEGREE])
{
    struct prv_ext value = c->values[wire];
    uint32_t sum = parts[0] = circuit_base(c, value.c[0]);
    for (uint32_t i = 1; i < PRV_EXT_DEGREE; i++) {
        struct prv_ext so_far = c->values[sum];
        so_far.c[i] = value.c[i];
        parts[i] = circuit_wire(c, prv_ext_of(value.c[i]));
        uint32_t next = i + 1 < PRV_EXT_DEGREE ? circuit_wire(c, so_far) : wire;
        relate(c, &(struct circuit_relation){.wires = {parts[i], power_of_x(c, i), sum, next},
                                             .base = true});
        sum = next;
    }
}

uint32_t circuit_join(struct circuit *c, const uint32_t *parts, uint32_t count)
{
    uint32_t sum = parts[0];
    for (uint32_t i = 1; i < count; i++)
        sum = circuit_mul_add(c, parts[i], power_of_x(c, i), sum);
    return sum;
}

static uint32_t number_of(struct circuit *c, const uint32_t *bits, uint32_t count)
{
    uint32_t two = circuit_constant(c, (struct td_kb){2}), sum = bits[count - 1];
    for (uint32_t i = count - 1; i-- > 0;)
        sum = circuit_mul_add(c, sum, two, bits[i]);
    return sum;
}

/* p = 2^31 - 2^24 + 1: a number of 31 bits is p or more when the top seven are ones and the others
 * are not all zeros. */
void circuit_bits(struct circuit *c, uint32_t element, uint32_t bits[CIRCUIT_BITS])
{
    const uint32_t low_bits = 24;
    uint32_t value = c->values[element].c[0].v;
    for (uint32_t i = 0; i < CIRCUIT_BITS; i++)
        bits[i] = circuit_flag(c, (struct td_kb){value >> i & 1});
    uint32_t low = number_of(c, bits, low_bits), all = bits[low_bits];
    uint32_t high = number_of(c, bits + low_bits, CIRCUIT_BITS - low_bits);
    circuit_relate(c, high, circuit_constant(c, (struct td_kb){UINT32_C(1) << low_bits}), low,
                   element, (struct td_kb){0});
    for (uint32_t i = low_bits + 1; i < CIRCUIT_BITS; i++)
        all = circuit_mul(c, all, bits[i]);
    circuit_relate(c, all, low, c->zero, c->zero, (struct td_kb){0});
}

void circuit_limbs(struct circuit *c, uint32_t element, uint32_t limbs[2])
{
    uint32_t bits[CIRCUIT_BITS];
    circuit_bits(c, element, bits);
    limbs[0] = number_of(c, bits, 16);
    limbs[1] = number_of(c, bits + 16, CIRCUIT_BITS - 16);
}

void circuit_publish(struct circuit *c, const uint32_t elements[CIRCUIT_PUBLICS])
{
    for (uint32_t i = 0; i < 2; i++) {
        uint32_t count = i == 0 ? PRV_EXT_DEGREE : CIRCUIT_PUBLICS - PRV_EXT_DEGREE;
        uint32_t wire = circuit_join(c, elements + (size_t)PRV_EXT_DEGREE * i, count);
        c->values[CIRCUIT_PUBLIC + i] = c->values[wire];
        circuit_equal(c, wire, CIRCUIT_PUBLIC + i);
    }
}

void circuit_publics(struct td_kb out[CIRCUIT_PUBLICS], const struct circuit *c)
{
    for (uint32_t i = 0; i < CIRCUIT_PUBLICS; i++)
        out[i] = c->values[CIRCUIT_PUBLIC + i / PRV_EXT_DEGREE].c[i % PRV_EXT_DEGREE];
}

/* ---- weighing */

static void push_weighing(struct circuit *c, uint32_t row, bool first, bool load)
{
    const struct prv_ext terms[2] = {c->values[row], c->sum};
    if (!circuit_take_row(c, CIRCUIT_WEIGHING))
        return;
    c->places[row]++;
    c->weighings[c->counts[CIRCUIT_WEIGHING] - 1] =
        (struct circuit_weighing){row, c->result, first, load, c->point, c->sum};
    c->result = 0;
    if (c->blank)
        return;
    prv_ext_value(&c->sum, terms->c, c->powers, (first ? 1 : 2) * PRV_EXT_DEGREE);
}

void circuit_set_point(struct circuit *c, uint32_t wire)
{
    c->point = wire;
    c->powers[0] = prv_ext_of_u32(1);
    for (uint32_t k = 1; k < 2 * PRV_EXT_DEGREE; k++)
        c->powers[k] =
            prv_ext_mul(c->powers[k - 1], c->values[k <= PRV_EXT_DEGREE ? wire : CIRCUIT_X]);
    push_weighing(c, wire, true, true);
}

uint32_t circuit_weigh(struct circuit *c, const uint32_t *rows, uint32_t count)
{
    TD_ASSERT(count > 0 && c->point != 0);
    for (uint32_t i = count; i-- > 0;)
        push_weighing(c, rows[i], i + 1 == count, false);
    c->result = circuit_wire(c, c->sum);
    c->places[c->result]++;
    return c->result;
}

/* What stands behind the last row: results and digests that only a next one could say. */
enum td_error circuit_close(struct circuit *c)
{
    const uint32_t none[CIRCUIT_SEATS] = {c->zero, c->zero, c->zero};
    if (c->result != 0)
        push_weighing(c, c->zero, true, false);
    if (c->carried != 0)
        circuit_absorb(c, none, false, 0, 0, 0);
    return c->error;
}
