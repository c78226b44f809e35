#include "prover/stark/contract.h"

#include "prover/stark/security.h"
#include "prover/stark/wire.h"

/* Twice over the key: first to count, then to write. */
struct writer {
    uint8_t *at; /* NULL: only counting */
    size_t count;
    bool failed;
    uint32_t *merged; /* [operations of the longest program] */
};

#define MERGED UINT32_MAX

static void put(struct writer *w, uint32_t v, uint32_t bytes)
{
    if (bytes < 4 && v >> (8 * bytes) != 0)
        w->failed = true;
    for (uint32_t i = bytes; i-- > 0; w->count++) {
        if (w->at != NULL)
            w->at[w->count] = (uint8_t)(v >> (8 * i));
    }
}

/* ---- operations */

enum { PRODUCT = 0, SUM = 1, DIFFERENCE = 3, END = 7 };

static void put_op(struct writer *w, uint32_t code, uint32_t to, uint32_t a, uint32_t b, uint32_t c)
{
    uint64_t bits = (uint64_t)to << 50 | (uint64_t)a << 31 | b << 17 | c << 3 | code;
    put(w, (uint32_t)(bits >> 32), 4);
    put(w, (uint32_t)bits, 4);
}

static bool stores(const struct air_op *op)
{
    return op->code == AIR_ADD || op->code == AIR_SUB || op->code == AIR_MUL;
}

/* The sum that alone reads product i, when the factors are still there by then; or 0. */
static uint32_t reader_of(const struct air_program *program, uint32_t i)
{
    const struct air_op *product = &program->ops[i];
    uint32_t reader = 0;
    bool has_factors = true;
    for (uint32_t k = i + 1; k < program->count; k++) {
        const struct air_op *op = &program->ops[k];
        uint32_t reads = op->a == product->to;
        reads += stores(op) && op->b == product->to;
        if (reads > 0 && (reads > 1 || reader != 0 || !has_factors || op->code != AIR_ADD))
            return 0;
        if (reads > 0)
            reader = k;
        if (stores(op) && op->to == product->to)
            break;
        if (stores(op) && (op->to == product->a || op->to == product->b))
            has_factors = false;
    }
    return reader;
}

/* Into w->merged[i], for a sum: 1 + the product computed with it; for such a product: MERGED. */
static void merge(struct writer *w, const struct air_program *program)
{
    memset(w->merged, 0, program->count * sizeof *w->merged);
    for (uint32_t i = 0; i < program->count; i++) {
        uint32_t reader = program->ops[i].code == AIR_MUL ? reader_of(program, i) : 0;
        if (reader != 0 && w->merged[reader] == 0) {
            w->merged[reader] = 1 + i;
            w->merged[i] = MERGED;
        }
    }
}

static void put_product(struct writer *w, const struct air_op *sum, const struct air_op *product)
{
    uint16_t other = sum->a == product->to ? sum->b : sum->a;
    put_op(w, PRODUCT, sum->to, product->a, product->b, other);
}

/* `zero`: where the values behind the frame begin. */
static void put_program(struct writer *w, const struct air_program *program, uint32_t zero)
{
    const uint32_t alpha = zero + 1, combined = zero + 2;
    uint32_t out = zero + 1;
    merge(w, program);
    for (uint32_t i = 0; i < program->count; i++) {
        const struct air_op *op = &program->ops[i];
        uint32_t merged = w->merged[i];
        if (merged == MERGED)
            continue;
        if (op->code == AIR_MUL)
            put_op(w, PRODUCT, op->to, op->a, op->b, zero);
        else if (op->code == AIR_ZERO)
            put_op(w, PRODUCT, combined, combined, alpha, op->a);
        else if (op->code == AIR_OUT)
            put_op(w, SUM, out++, op->a, zero, 0);
        else if (merged == 0)
            put_op(w, op->code == AIR_ADD ? SUM : DIFFERENCE, op->to, op->a, op->b, 0);
        else
            put_product(w, op, &program->ops[merged - 1]);
    }
    put_op(w, END, 0, 0, 0, 0);
}

/* ---- chips */

/* Columns of one tree that are opened at g z. */
static void put_next(struct writer *w, const struct air_chip *chip, uint32_t first, uint32_t end,
                     uint32_t width)
{
    for (uint32_t i = 0; i < chip->next_count; i++) {
        for (uint32_t k = 0; k < width && chip->next[i] >= first && chip->next[i] < end; k++)
            put(w, (chip->next[i] - first) * width + k, 2);
    }
}

static uint32_t count_next(const struct air_chip *chip, uint32_t first, uint32_t end)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < chip->next_count; i++)
        count += chip->next[i] >= first && chip->next[i] < end;
    return count;
}

static uint32_t count_said(const struct air_chip *edge)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < edge->interaction_count; i++)
        count += 1u + edge->interactions[i].length;
    return count;
}

static void put_record(struct writer *w, const struct air_chip *chip, bool is_edge)
{
    const uint32_t main = chip->fixed_count, bus = main + chip->main_count,
                   end = bus + chip->bus_count;
    put_next(w, chip, 0, main, 1);
    put_next(w, chip, main, bus, 1);
    put_next(w, chip, bus, end, PRV_EXT_DEGREE);
    for (uint32_t i = 0; i < chip->constant_count; i++)
        put(w, chip->constants[i].v, 4);
    for (uint32_t i = 0; is_edge && i < chip->interaction_count; i++) {
        put(w, chip->interactions[i].bus, 1);
        put(w, chip->interactions[i].length, 1);
    }
    put_program(w, is_edge ? &chip->says : &chip->asserts, chip->frame.size);
}

static void put_chip(struct writer *w, const struct air_chip *chip, uint8_t fixed_log_rows,
                     bool is_edge)
{
    const uint32_t main = chip->fixed_count, bus = main + chip->main_count,
                   end = bus + chip->bus_count;
    const uint32_t numbers[] = {
        chip->fixed_count,
        chip->main_count,
        chip->bus_count,
        chip->constant_count,
        count_next(chip, 0, main),
        count_next(chip, main, bus),
        PRV_EXT_DEGREE * count_next(chip, bus, end),
        is_edge ? chip->interaction_count : 0,
        chip->frame.size + (is_edge ? 1 + count_said(chip) : 3),
    };
    struct writer record = {.merged = w->merged};
    put_record(&record, chip, is_edge);

    put(w, fixed_log_rows, 1);
    put(w, chip->public_count, 1);
    put(w, chip->tuple_max, 1);
    put(w, 0, 1);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        put(w, numbers[i], 2);
    put(w, (uint32_t)(32 + record.count), 4);
    put(w, 0, 2);
    put(w, 0, 4);
    w->failed |= chip->frame.size + count_said(chip) >= AIR_FRAME_MAX - 3;
    put_record(w, chip, is_edge);
}

/* Rule 3 of machine.h at the greatest heights there can be. */
static bool buses_always_hold(const struct prv_key *key)
{
    uint64_t said[PRV_BUSES_MAX] = {0};
    const struct prv_machine *machine = key->machine;
    for (uint32_t c = 0; c <= machine->chip_count; c++) {
        bool is_edge = c == machine->chip_count;
        const struct air_chip *chip = is_edge ? machine->edge : &machine->chips[c];
        for (uint32_t i = 0; chip != NULL && i < chip->interaction_count; i++)
            said[chip->interactions[i].bus] += UINT64_C(1)
                                               << (is_edge ? 0 : key->set->log_rows_max);
    }
    for (uint32_t bus = 0; bus < PRV_BUSES_MAX; bus++) {
        if (said[bus] >= TD_KB_P)
            return false;
    }
    return true;
}

static void put_key(struct writer *w, const struct prv_key *key)
{
    const struct prv_machine *machine = key->machine;
    put(w, key->set->id, 4);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        put(w, key->id.e[i].v, 4);
    const uint8_t *root = (const uint8_t *)key->fixed_root.w; /* bytes as they are printed */
    for (uint32_t i = 0; i < TD_HASH_BYTES; i++)
        put(w, root[i], 1);
    put(w, machine->chip_count, 1);
    put(w, machine->public_count, 1);
    put(w, machine->edge != NULL, 1);
    for (uint32_t i = 0; i < machine->chip_count; i++)
        put_chip(w, &machine->chips[i], key->fixed_log_rows[i], false);
    if (machine->edge != NULL)
        put_chip(w, machine->edge, PRV_ABSENT, true);
}

/* A set's numbers are chosen for one machine; a larger one may make more claims than they cover. */
static bool is_secure(const struct prv_key *key)
{
    struct prv_security security;
    struct prv_claims claims;
    prv_claims_of(&claims, key->machine, key->set);
    prv_security_of(&security, &claims, key->set);
    return security.bits >= PRV_SECURITY_BITS || key->set->id != PRV_SET_FINAL;
}

/* What the contracts take for granted (settlement/contracts/Program.sol and Header.sol), where
 * prv_verify reads the set and the machine.  They never evaluate an edge's own constraints. */
static bool contracts_check_all(const struct prv_key *key)
{
    enum { HEIGHTS = 4, GROUP = 64, BATCHES = 8, CHIPS_MAX = 32 };
    const struct prv_set *set = key->set;
    const struct air_chip *edge = key->machine->edge;
    return set->hash == PRV_HASH_KECCAK && !set->whole && set->heights == HEIGHTS &&
           set->group == GROUP && set->batches == BATCHES &&
           key->machine->chip_count <= CHIPS_MAX && (edge == NULL || edge->own_constraints == 0);
}

static uint32_t longest_program(const struct prv_machine *machine)
{
    uint32_t count = machine->edge != NULL ? machine->edge->says.count : 0;
    for (uint32_t i = 0; i < machine->chip_count; i++) {
        if (machine->chips[i].asserts.count > count)
            count = machine->chips[i].asserts.count;
    }
    return count;
}

enum td_error prv_contract_encode(struct td_bytes *out, const struct prv_key *key,
                                  struct td_arena *arena)
{
    struct writer w = {0};
    *out = (struct td_bytes){.ptr = NULL, .len = 0};
    if (!contracts_check_all(key) || !buses_always_hold(key) || !is_secure(key))
        return TD_E_RANGE;
    w.merged = TD_ARENA_NEW(arena, uint32_t, longest_program(key->machine));
    if (w.merged == NULL)
        return TD_E_NOMEM;
    put_key(&w, key);
    if (w.failed)
        return TD_E_RANGE;
    w.at = td_arena_get(arena, w.count, 1);
    if (w.at == NULL)
        return TD_E_NOMEM;
    w.count = 0;
    put_key(&w, key);
    *out = td_bytes_of(w.at, w.count);
    return TD_OK;
}
