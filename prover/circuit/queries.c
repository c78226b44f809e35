/* Trees and folds at one position after the other. */
#include "base/core/assert.h"
#include "base/core/memory.h"
#include "prover/circuit/verify_internal.h"

struct query {
    struct checker *v;
    uint32_t bits[CIRCUIT_BITS]; /* of the position in the tallest class, lowest first */
    /* x^(2^i) for x of the position: where it lies after i halvings. */
    uint32_t points[PRV_LOG_ROWS_MAX + 1];
    /* Of each class: the weighed row so far, and as it was before the quotients. */
    uint32_t sums[PRV_HEIGHTS_MAX], plain_sums[PRV_HEIGHTS_MAX], groups[PRV_HEIGHTS_MAX];
    uint32_t words[PRV_HEIGHTS_MAX];
};

/* ---- weights (prover/stark/fold.h) */

/* The product of the challenges at the set bits of the group's number. */
static uint32_t factor_of(struct checker *v, uint32_t group)
{
    uint32_t bit = 0;
    if (group == 0)
        return v->c->one;
    if (v->factors[group] != 0)
        return v->factors[group];
    while (group >> (bit + 1) != 0)
        bit++;
    TD_ASSERT(bit + 2 < v->set->batches);
    v->factors[group] = circuit_mul(v->c, factor_of(v, group - (1u << bit)), v->batch[1 + bit]);
    return v->factors[group];
}

/* The class's openings of one tree, in the order of its rows; `next`: those at g z. */
static uint32_t openings_of(const struct checker *v, uint32_t class, enum prv_tree tree, bool next,
                            uint32_t *out)
{
    const struct prv_machine *machine = v->machine;
    const uint32_t *opened = v->opened;
    uint32_t count = 0;
    for (uint32_t i = 0; i < machine->chip_count; i++) {
        const struct air_chip *chip = &machine->chips[i];
        uint32_t first = next ? prv_chip_opened(chip) : 0;
        if (v->shape.log_rows[i] == PRV_ABSENT)
            continue;
        for (enum prv_tree before = 0; before < tree; before++)
            first += prv_chip_width(chip, before);
        if (v->shape.log_rows[i] == v->shape.classes[class].log_rows) {
            memcpy(out + count, opened + first, prv_chip_width(chip, tree) * sizeof *out);
            count += prv_chip_width(chip, tree);
        }
        opened += prv_chip_opened(chip) + prv_chip_opened_next(chip, v->set);
    }
    return count;
}

static uint32_t weigh_openings(struct checker *v, uint32_t class, bool next)
{
    uint32_t *room = v->row;
    uint32_t sum = v->c->zero, group = 0, end = next ? PRV_QUOTIENT : PRV_TREE_COUNT;
    for (enum prv_tree tree = 0; tree < end; tree++) {
        uint32_t count = openings_of(v, class, tree, next, room), size = v->set->group;
        for (uint32_t first = 0; first < count; first += size, group++) {
            uint32_t last = first + size < count ? first + size : count, value = room[last - 1];
            for (uint32_t i = last - 1; i-- > first;)
                value = circuit_mul_add(v->c, value, v->batch[0], room[i]);
            sum = circuit_mul_add(v->c, value, factor_of(v, group), sum);
        }
    }
    return sum;
}

static void set_classes(struct checker *v)
{
    for (uint32_t i = 0; i < v->shape.class_count; i++) {
        uint32_t turn = circuit_constant(v->c, prv_root_of_unity(v->shape.classes[i].log_rows));
        v->classes[i].z = circuit_mul(v->c, v->z, turn);
        v->classes[i].here_sum = weigh_openings(v, i, false);
        v->classes[i].next_sum = weigh_openings(v, i, true);
    }
}

/* ---- trees */

static void climb(struct query *q, uint32_t side)
{
    struct td_kb sibling[TD_P2_DIGEST];
    checker_read_many(q->v, sibling, TD_P2_DIGEST);
    circuit_climb(q->v->c, side, sibling);
}

/* Read a class's row in this tree, hash it, and add it to what is weighed. */
static void take_row(struct query *q, uint32_t class, enum prv_tree tree)
{
    struct checker *v = q->v;
    uint32_t *wires = v->row, count = 0;
    uint32_t width = v->shape.classes[class].width[tree], group = v->set->group / PRV_EXT_DEGREE;

    for (uint32_t done = 0; done < width; done += PRV_EXT_DEGREE) {
        uint32_t left = width - done;
        wires[count++] = checker_read_wire(v, left < PRV_EXT_DEGREE ? left : PRV_EXT_DEGREE);
    }
    circuit_hash_row(v->c, TD_P2_ROW_LEAF, wires, width);
    for (uint32_t first = 0; first < count; first += group) {
        uint32_t left = count - first;
        uint32_t value = circuit_weigh(v->c, wires + first, left < group ? left : group);
        q->sums[class] =
            circuit_mul_add(v->c, value, factor_of(v, q->groups[class]++), q->sums[class]);
    }
}

/* The class, other than the tree's tallest, whose rows belong to nodes of this size; or none. */
static uint32_t class_at(const struct checker *v, enum prv_tree tree, uint32_t log)
{
    uint32_t i = 0;
    while (i < v->shape.class_count &&
           (v->shape.classes[i].log_rows + (uint32_t)v->set->log_blowup != log ||
            v->shape.classes[i].width[tree] == 0))
        i++;
    return i;
}

static void check_tree(struct query *q, enum prv_tree tree)
{
    struct checker *v = q->v;
    uint32_t log = v->shape.tree_log_rows[tree] + (uint32_t)v->set->log_blowup;
    uint32_t lower = v->shape.classes[0].log_rows - (uint32_t)v->shape.tree_log_rows[tree];

    take_row(q, class_at(v, tree, log), tree);
    for (uint32_t up = 0; up < log; up++) {
        climb(q, q->bits[lower + up]);
        uint32_t joins = class_at(v, tree, log - up - 1);
        if (joins == v->shape.class_count || up + 1 == log)
            continue;
        struct td_kb node[TD_P2_DIGEST];
        uint32_t digest = circuit_digest(v->c);
        memcpy(node, v->c->last, sizeof node);
        circuit_is_digest(v->c, digest);
        take_row(q, joins, tree);
        circuit_join_right(v->c, digest, node);
    }
    circuit_is_digest(v->c, v->roots[tree]);
}

/* ---- deep quotients */

static void set_word(struct query *q, uint32_t class)
{
    struct checker *v = q->v;
    struct circuit *c = v->c;
    const struct checker_class *of = &v->classes[class];
    uint32_t point = q->points[v->shape.classes[0].log_rows - v->shape.classes[class].log_rows];
    uint32_t x = circuit_mul(c, point, circuit_constant(c, (struct td_kb){TD_KB_GENERATOR}));
    /* x lies in F_p, z and g z do not. */
    uint32_t above = circuit_sub(c, q->sums[class], of->here_sum), below = circuit_sub(c, x, v->z);
    uint32_t here = circuit_div(c, above, below);
    above = circuit_sub(c, q->plain_sums[class], of->next_sum);
    below = circuit_sub(c, x, of->z);
    uint32_t next = circuit_div(c, above, below);
    q->words[class] = circuit_mul_add(c, next, v->batch[v->set->batches - 1], here);
}

static uint32_t first_word(struct query *q)
{
    struct checker *v = q->v;
    for (uint32_t i = 0; i < v->shape.class_count; i++)
        q->sums[i] = v->c->zero;
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
        if (tree == PRV_QUOTIENT)
            memcpy(q->plain_sums, q->sums, sizeof q->sums);
        if (v->shape.has_tree[tree])
            check_tree(q, tree);
    }
    for (uint32_t i = 0; i < v->shape.class_count; i++)
        set_word(q, i);
    return q->words[0];
}

/* Knows nothing of the tables: an unused column is one more that is opened to 0. */
static uint32_t packed_word(struct query *q)
{
    struct checker *v = q->v;
    struct circuit *c = v->c;
    uint32_t sum = v->packed.sum;
    for (uint32_t tree = 0; tree <= PRV_TREE_COUNT; tree++) {
        const uint32_t width = prv_packed_width(v->set, tree), count = width / PRV_EXT_DEGREE;
        v->zeros = tree < PRV_TREE_COUNT ? v->packed.layout->omitted[tree] : 0;
        for (uint32_t i = 0; i < count; i++)
            v->row[i] = checker_read_wire(v, PRV_EXT_DEGREE);
        circuit_hash_row(c, TD_P2_ROW_LEAF, v->row, width);
        for (uint32_t up = 0; up < prv_shape_log_rows(&v->shape) + v->set->log_blowup; up++)
            climb(q, q->bits[up]);
        circuit_is_digest(c, v->roots[tree]);
        sum = circuit_sub_mul(c, sum, circuit_weigh(c, v->row, count), v->packed.weights[tree]);
    }
    /* x lies in F_p, zeta does not. */
    const uint32_t shift = circuit_constant(c, (struct td_kb){TD_KB_GENERATOR});
    return circuit_div(c, sum, circuit_sub_mul(c, v->packed.zeta, q->points[0], shift));
}

/* ---- folds */

/* b / x for the first value of the leaf, where x is the position's: all but its last bits. */
static uint32_t beta_over_x(struct query *q, uint32_t round, uint32_t halvings)
{
    struct checker *v = q->v;
    uint32_t beta = v->betas[round];
    for (uint32_t i = 0; i < v->rounds.at[round].log_arity; i++) {
        struct td_kb root = prv_root_of_unity(i + 1);
        uint32_t less = circuit_constant(v->c, td_kb_sub(root, (struct td_kb){1}));
        beta =
            circuit_mul(v->c, beta, circuit_mul_add(v->c, q->bits[halvings + i], less, v->c->one));
    }
    return circuit_div(v->c, beta, q->points[halvings]);
}

/* The leaf's values at x, -x, .. as prv_fold folds them: a pair (a, b) at u = beta / x gives
 * a + (b - a) (1 - u) / 2.  On the way the value at the position is found: it must be `word`. */
static uint32_t fold(struct query *q, uint32_t *values, uint32_t log_arity, uint32_t over_x,
                     const uint32_t *bits, uint32_t word)
{
    struct circuit *c = q->v->c;
    const struct td_kb half = {(TD_KB_P + 1) / 2}, minus_half = {(TD_KB_P - 1) / 2};
    const uint32_t half_wire = circuit_constant(c, half);
    struct td_kb turn = td_kb_pow(prv_root_of_unity(log_arity), (1u << log_arity) - 1);
    uint32_t chosen[1u << PRV_LOG_ARITY_MAX] = {0};

    for (uint32_t step = log_arity; step > 0; step--, bits++) {
        for (size_t pair = 0; pair < (size_t)1 << (step - 1); pair++) {
            struct td_kb turned = td_kb_pow(turn, prv_reverse((uint32_t)pair, step - 1));
            uint32_t a = values[2 * pair], difference = circuit_sub(c, values[2 * pair + 1], a);
            uint32_t scale = circuit_constant(c, td_kb_mul(turned, minus_half));
            uint32_t weight = circuit_mul_add(c, over_x, scale, half_wire);
            values[pair] = circuit_mul_add(c, difference, weight, a);
            chosen[pair] = step == log_arity
                               ? circuit_mul_add(c, *bits, difference, a)
                               : circuit_choose(c, *bits, chosen[2 * pair + 1], chosen[2 * pair]);
        }
        turn = td_kb_mul(turn, turn);
        if (step > 1)
            over_x = circuit_mul(c, over_x, over_x);
    }
    circuit_equal(c, chosen[0], word);
    return values[0];
}

static uint32_t check_fold(struct query *q, uint32_t r, uint32_t halvings, uint32_t word)
{
    struct checker *v = q->v;
    const struct prv_round *round = &v->rounds.at[r];
    uint32_t values[1u << PRV_LOG_ARITY_MAX], count = 1u << round->log_arity;

    for (uint32_t i = 0; i < count; i++)
        values[i] = checker_read_wire(v, PRV_EXT_DEGREE);
    circuit_hash_row(v->c, TD_P2_FRI_LEAF, values, count * PRV_EXT_DEGREE);
    for (uint32_t up = round->log_arity; up < round->log_size; up++)
        climb(q, q->bits[halvings + up]);
    circuit_is_digest(v->c, v->round_roots[r]);
    return fold(q, values, round->log_arity, beta_over_x(q, r, halvings), q->bits + halvings, word);
}

static uint32_t last_at(const struct checker *v, uint32_t x)
{
    uint32_t value = v->last[(1u << PRV_LOG_FINAL) - 1];
    for (uint32_t i = (1u << PRV_LOG_FINAL) - 1; i-- > 0;)
        value = circuit_mul_add(v->c, value, x, v->last[i]);
    return value;
}

/* ---- one position */

static void set_points(struct query *q)
{
    struct checker *v = q->v;
    uint32_t log = prv_shape_log_rows(&v->shape) + v->set->log_blowup;
    uint32_t x = v->c->one;
    for (uint32_t i = 0; i < log; i++) {
        struct td_kb root = prv_root_of_unity(i + 1);
        uint32_t less = circuit_constant(v->c, td_kb_sub(root, (struct td_kb){1}));
        x = circuit_mul(v->c, x, circuit_mul_add(v->c, q->bits[i], less, v->c->one));
    }
    q->points[0] = x;
    for (uint32_t i = 1; i + PRV_LOG_FINAL <= prv_shape_log_rows(&v->shape); i++)
        q->points[i] = circuit_mul(v->c, q->points[i - 1], q->points[i - 1]);
}

static void check(struct checker *v, uint32_t index, const uint32_t joins[PRV_LOG_ROWS_MAX])
{
    struct query q = {.v = v};
    uint32_t halvings = 0;
    circuit_bits(v->c, index, q.bits);
    set_points(&q);
    uint32_t word = v->set->widths != NULL ? packed_word(&q) : first_word(&q);
    for (uint32_t r = 0; r < v->rounds.count; r++) {
        word = check_fold(&q, r, halvings, word);
        halvings += v->rounds.at[r].log_arity;
        if (v->rounds.at[r].joins >= 0)
            word = circuit_mul_add(v->c, joins[r], q.words[v->rounds.at[r].joins], word);
    }
    circuit_equal(v->c, last_at(v, q.points[halvings]), word);
}

void checker_queries(struct checker *v)
{
    uint32_t joins[PRV_LOG_ROWS_MAX]; /* b^arity of rounds that a class joins */
    for (uint32_t r = 0; r < v->rounds.count; r++) {
        joins[r] = v->betas[r];
        for (uint32_t i = 0; i < v->rounds.at[r].log_arity; i++)
            joins[r] = circuit_mul(v->c, joins[r], joins[r]);
    }
    circuit_set_point(v->c, v->batch[0]);
    if (v->set->widths == NULL)
        set_classes(v);
    circuit_hash_later(v->c);
    for (uint32_t i = 0; i < v->set->queries; i++)
        check(v, v->indices[i], joins);
    circuit_hash_now(v->c, v->set->queries);
}
