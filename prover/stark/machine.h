/* A machine is an ordered list of chips; a key says which program it runs; a shape says how tall
 * its tables are in one proof.  [prover]
 *
 *     chips ──▶ machine ──fixed columns──▶ key ──heights──▶ shape ──▶ where everything lies in a
 * proof
 *
 *     tree         a row has, per table                  opened at
 *     fixed        its fixed columns                     z; and at g z, columns whose next
 *     main         its main columns                        row a constraint reads
 *     bus          5 per bus column                      (g generates the table's domain)
 *     quotient     10: the coefficients of q0, then q1   z
 *
 * 1. Tables of one height form a class: their rows are one leaf, in the order of the chips.  A
 * class shorter than its tree's first is hashed into the nodes of its size.
 * 2. A table with fixed columns is always there, as tall as the key says; so is one that reads
 * public values, and, where the verifier speaks on the buses, some table that does.
 * 3. On each bus fewer than p values are said, so that counts cannot wrap.
 * 4. All tuples of a bus have one length: behind a shorter one a verifier would see zeros.
 * 5. A shape has no more heights than the set allows, and a class no more groups of columns than
 *    the set's batching challenges tell apart.
 * 6. Freestanding. */
#pragma once

#include "base/core/poseidon2.h"
#include "base/core/types.h"
#include "prover/air/air.h"
#include "prover/field/ext.h"
#include "prover/stark/hash.h"
#include "prover/stark/params.h"

#define PRV_QUOTIENT_WIDTH 10u
#define PRV_BUSES_MAX 32u

struct prv_machine {
    const char *name;
    const struct air_chip *chips; /* [chip_count], <= AIR_CHIPS_MAX */
    uint32_t chip_count;
    /* What the verifier itself says on the buses: a chip without columns, over the public values,
     * for which its constraints must hold too.  NULL: nothing. */
    const struct air_chip *edge;
    uint32_t public_count;
    struct td_p2_digest digest; /* of all descriptions */
};

struct prv_key {
    const struct prv_machine *machine;
    const struct prv_set *set;
    uint8_t fixed_log_rows[AIR_CHIPS_MAX]; /* PRV_ABSENT where the chip has no fixed column */
    struct prv_digest fixed_root;          /* zero where no chip has one */
    struct td_p2_digest id;                /* of all the above: what verifiers are told */
    /* NULL, but in a copy for one proof: prv_verify fills it, and prv_leaf_trace reads it. */
    struct prv_tape *tape;
};

enum prv_tree { PRV_FIXED, PRV_MAIN, PRV_BUS, PRV_QUOTIENT, PRV_TREE_COUNT };

struct prv_class {
    uint8_t log_rows;
    uint32_t width[PRV_TREE_COUNT];  /* elements of a row in each tree */
    uint32_t offset[PRV_TREE_COUNT]; /* of these among all columns of the class */
    uint32_t columns;                /* in all */
};

struct prv_shape {
    uint8_t log_rows[AIR_CHIPS_MAX]; /* or PRV_ABSENT */
    uint32_t class_count;
    struct prv_class classes[PRV_CLASSES_MAX]; /* tallest first */
    bool has_tree[PRV_TREE_COUNT];
    uint8_t tree_log_rows[PRV_TREE_COUNT]; /* of its tallest class */
    uint32_t opened;                       /* values in all openings */
    /* Zero unless the set packs (packing.h). */
    uint8_t packed_log_rows;
    uint32_t packed[PRV_TREE_COUNT]; /* committed columns in use */
    uint32_t values;                 /* said at zeta, without those of Q */
};

/* Does a proof have the chip's sum and openings?  A packed one has zeros for an absent chip. */
static inline bool prv_shape_lists(const struct prv_shape *shape, uint32_t chip)
{
    return shape->packed_log_rows != 0 || shape->log_rows[chip] != PRV_ABSENT;
}

/* Of the tallest committed column. */
static inline uint32_t prv_shape_log_rows(const struct prv_shape *shape)
{
    return shape->packed_log_rows != 0 ? shape->packed_log_rows : shape->classes[0].log_rows;
}

/* Columns of `tree` that the chip has. */
static inline uint32_t prv_chip_width(const struct air_chip *chip, enum prv_tree tree)
{
    switch (tree) {
    case PRV_FIXED:
        return chip->fixed_count;
    case PRV_MAIN:
        return chip->main_count;
    case PRV_BUS:
        return air_bus_width(chip);
    case PRV_QUOTIENT:
        return PRV_QUOTIENT_WIDTH;
    case PRV_TREE_COUNT:
        break;
    }
    return 0;
}

/* Fill *out for these heights; false, and nothing to be relied on in *out, when the key, the set or
 * the rules above refuse them. */
TD_MUST_CHECK bool prv_shape_init(struct prv_shape *out, const struct prv_key *key,
                                  const uint8_t *log_rows);

/* The same without the rules: where things lie.  False when there are too many heights, or
 * a packed tree is too wide. */
TD_MUST_CHECK bool prv_shape_lay_out(struct prv_shape *out, const struct prv_machine *machine,
                                     const struct prv_set *set, const uint8_t *log_rows);

/* Elements of one opened table at z. */
uint32_t prv_chip_opened(const struct air_chip *chip);

/* And at g z: of the columns in chip->next, or of all but the quotient's. */
uint32_t prv_chip_opened_next(const struct air_chip *chip, const struct prv_set *set);

/* Digest of the chips as data, the edge included.  A change of any constraint changes it. */
void prv_machine_digest(struct td_p2_digest *out, const struct prv_machine *machine);

/* id from the other members. */
void prv_key_seal(struct prv_key *key);

/* ---- domains */

/* A generator of the subgroup of 2^log elements; log <= 24. */
struct td_kb prv_root_of_unity(uint32_t log);

static inline uint32_t prv_reverse(uint32_t v, uint32_t bits)
{
    uint32_t r = 0;
    for (; bits > 0; bits--, v >>= 1)
        r = r << 1 | (v & 1);
    return r;
}
