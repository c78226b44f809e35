/* What a proof says, in order, and the challenges drawn from it. */
#include "base/core/assert.h"
#include "prover/circuit/verify_internal.h"

struct td_kb checker_read(struct checker *v)
{
    if (v->zeros == 0)
        return prv_wire_kb(&v->wire);
    v->zeros--;
    return (struct td_kb){0};
}

void checker_read_many(struct checker *v, struct td_kb *out, uint32_t count)
{
    for (; count > 0 && v->zeros > 0; count--)
        *out++ = checker_read(v);
    prv_wire_kbs(&v->wire, out, count);
}

/* Not in F_p: what is above the first element has an inverse. */
static uint32_t draw_ext(struct checker *v)
{
    uint32_t parts[PRV_EXT_DEGREE], zero = v->c->zero;
    for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
        parts[i] = checker_draw(v);
    uint32_t first = parts[0];
    parts[0] = zero;
    uint32_t above = circuit_join(v->c, parts, PRV_EXT_DEGREE);
    circuit_invert(v->c, above);
    return circuit_add(v->c, above, first);
}

static void work(struct checker *v, uint32_t bits)
{
    uint32_t parts[2], drawn[CIRCUIT_BITS];
    if (bits == 0)
        return;
    uint64_t nonce = prv_wire_u32(&v->wire);
    nonce |= (uint64_t)prv_wire_u32(&v->wire) << 32;
    parts[0] = circuit_base(v->c, (struct td_kb){(uint32_t)nonce & ((UINT32_C(1) << 30) - 1)});
    parts[1] = circuit_base(v->c, td_kb_of_u64(nonce >> 30));
    uint32_t item = circuit_join(v->c, parts, 2);
    checker_say(v, &item, 2);
    circuit_bits(v->c, checker_draw(v), drawn);
    for (uint32_t i = 0; i < bits; i++)
        circuit_equal(v->c, drawn[i], v->c->zero);
}

/* ---- items */

static void say_elements(struct checker *v, const uint32_t *elements, uint32_t length)
{
    uint32_t wires[(1 + TD_P2_DIGEST + AIR_PUBLIC_MAX + AIR_CHIPS_MAX) / PRV_EXT_DEGREE + 1];
    for (uint32_t i = 0; i < length; i += PRV_EXT_DEGREE) {
        uint32_t left = length - i;
        wires[i / PRV_EXT_DEGREE] =
            circuit_join(v->c, elements + i, left < PRV_EXT_DEGREE ? left : PRV_EXT_DEGREE);
    }
    checker_say(v, wires, length);
}

bool circuit_proof_has_shape(struct td_bytes proof, const struct prv_machine *machine,
                             const uint8_t *log_rows)
{
    const size_t first = checker_header_words(machine);
    if (proof.len / 4 < first + machine->chip_count)
        return false;
    for (uint32_t i = 0; i < machine->chip_count; i++) {
        if (prv_load_le32(proof.ptr + 4 * (first + i)) != log_rows[i])
            return false;
    }
    return true;
}

static void read_header(struct checker *v)
{
    const struct prv_machine *machine = v->machine;
    uint32_t item[1 + TD_P2_DIGEST + AIR_PUBLIC_MAX + AIR_CHIPS_MAX], count = 0;

    item[count++] = circuit_constant(v->c, (struct td_kb){v->set->id});
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        item[count++] = v->child->key_id[i];
    for (uint32_t i = 0; i < machine->public_count; i++)
        item[count++] = v->child->publics[i];
    for (uint32_t i = 0; i < machine->chip_count; i++)
        item[count++] = v->set->widths != NULL
                            ? v->packed.log_rows[i]
                            : circuit_constant(v->c, (struct td_kb){v->shape.log_rows[i]});
    say_elements(v, item, count);
    for (uint32_t i = 0; i < checker_header_words(machine) + machine->chip_count; i++)
        (void)prv_wire_u32(&v->wire);
}

static void read_exts(struct checker *v, uint32_t *out, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        out[i] = checker_read_wire(v, PRV_EXT_DEGREE);
    checker_say(v, out, count * PRV_EXT_DEGREE);
}

static void read_bus(struct checker *v)
{
    const struct prv_machine *machine = v->machine;
    uint32_t sums[AIR_CHIPS_MAX] = {0}, count = 0;
    for (uint32_t i = 0; i < machine->chip_count; i++)
        count += prv_shape_lists(&v->shape, i) && machine->chips[i].bus_count > 0;
    if (count > 0) {
        work(v, v->set->pow_bus);
        v->gamma = draw_ext(v);
        v->bus_base = draw_ext(v);
        v->roots[PRV_BUS] = checker_read_root(v);
        read_exts(v, sums, count);
    }
    count = 0;
    for (uint32_t i = 0; i < machine->chip_count; i++) {
        bool speaks = prv_shape_lists(&v->shape, i) && machine->chips[i].bus_count > 0;
        v->sums[i] = speaks ? sums[count++] : v->c->zero;
    }
}

void checker_transcript(struct checker *v)
{
    const struct prv_set *set = v->set;
    v->roots[PRV_FIXED] = checker_fixed_root(v);
    read_header(v);
    v->roots[PRV_MAIN] = checker_read_root(v);
    read_bus(v);
    v->alpha = draw_ext(v);
    v->roots[PRV_QUOTIENT] = checker_read_root(v);
    work(v, set->pow_point);
    v->z = draw_ext(v);
    read_exts(v, v->opened, v->shape.opened);
    if (set->widths != NULL) {
        v->packed.b = draw_ext(v);
        v->roots[PRV_TREE_COUNT] = checker_read_root(v);
        v->packed.zeta = draw_ext(v);
        read_exts(v, v->packed.values, v->shape.values + PRV_EXT_DEGREE);
    }
    work(v, set->pow_batch);
    for (uint32_t i = 0; i < set->batches; i++)
        v->batch[i] = draw_ext(v);
    for (uint32_t r = 0; r < v->rounds.count; r++) {
        v->round_roots[r] = checker_read_root(v);
        work(v, set->pow_fold);
        v->betas[r] = draw_ext(v);
    }
    read_exts(v, v->last, 1u << PRV_LOG_FINAL);
    work(v, set->pow_query);
    for (uint32_t i = 0; i < set->queries; i++)
        v->indices[i] = checker_draw(v);
}
