#include "prover/stark/security.h"

#include <math.h>

#include "base/core/assert.h"
#include "prover/bls/fr.h"
#include "prover/stark/packing.h"

#define DEGREE 3.0 /* of a constraint */

const char *prv_round_text(enum prv_round_kind round)
{
#define TEXT(name, text) text,
    static const char *const TEXTS[] = {PRV_ROUND_LIST(TEXT)};
#undef TEXT
    return round < PRV_ROUND_KINDS ? TEXTS[round] : "unknown round";
}

void prv_claims_of(struct prv_claims *out, const struct prv_machine *machine,
                   const struct prv_set *set)
{
    uint32_t longest = 0;
    *out = (struct prv_claims){.rows = ldexp(1, set->log_rows_max)};
    for (uint32_t c = 0; c < machine->chip_count; c++) {
        const struct air_chip *chip = &machine->chips[c];
        out->constraints += chip->constraint_count;
        out->columns += prv_chip_opened(chip);
        out->said += out->rows * chip->interaction_count;
        for (uint32_t i = 0; i < chip->interaction_count; i++)
            if (chip->interactions[i].length > longest)
                longest = chip->interactions[i].length;
    }
    out->tuple = longest;
    if (machine->edge != NULL)
        out->said += machine->edge->interaction_count;
}

/* What the analysis takes from a radius. */
struct radius {
    double agreement; /* 1 - radius: a query misses a cheater with at most this chance */
    double list;      /* codewords within the radius of one word */
    double line;      /* challenges that may deceive, for each point of the domain */
    double constant;  /* and in any case */
};

/* Columns are tested through their quotients by x - z, and so have degree up to `rows`: a rate that
 * is a little larger, most so for the lowest table.
 *
 * So unique decoding still leaves a list.  Two such polynomials agree on at most rate * n of the n
 * points.  If each differs from a word on at most (1 - rate) n / 2 points, those sets have exactly
 * that size and are disjoint, and at most 2 / (1 - rate) of them fit into the domain. */
static struct radius radius_of(double rate, uint32_t gap)
{
    double root = sqrt(rate), above = sqrt(rate * (1 + ldexp(1, -(int)PRV_LOG_ROWS_MIN)));
    if (gap == 0)
        return (struct radius){.agreement = (1 + rate) / 2,
                               .list = floor(2 / (1 - rate)),
                               .line = (1 - rate) / 2,
                               .constant = 1};
    double agreement = root * (1 + 1.0 / gap), radius = 1 - agreement, m = gap + 0.5;
    return (struct radius){.agreement = agreement,
                           .list = 1 / (2 * (agreement - above) * above),
                           .line = (2 * pow(m, 5) + 3 * m * radius * rate) / (3 * rate * root),
                           .constant = m / root};
}

void prv_security_at(struct prv_security *out, const struct prv_claims *claims,
                     const struct prv_set *set, uint32_t gap)
{
    double field = PRV_EXT_DEGREE * log2(TD_KB_P), rate = ldexp(1, -(int)set->log_blowup);
    double rows = claims->rows, domain = rows / rate;
    struct radius r = radius_of(rate, gap);
    TD_ASSERT(gap == 0 || (gap >= 3 && gap <= PRV_GAP_MAX));

    *out = (struct prv_security){.gap = gap};
    out->error[PRV_ROUND_BUSES] = field - log2(r.list * claims->said * (claims->tuple + 1));
    out->error[PRV_ROUND_CONSTRAINTS] = field - log2(r.list * claims->constraints);
    out->error[PRV_ROUND_POINT] = field - log2(r.list * (DEGREE * (rows + 1) + rows - 1));
    /* For each height, a curve through a group's columns and a line for each other challenge;
     * heights halve at least. */
    double challenges = set->group - 1 + set->batches - 1;
    double lines = challenges * (r.line * domain * 2 + r.constant * set->heights);
    out->error[PRV_ROUND_BATCH] = field - log2(lines);
    out->error[PRV_ROUND_PACKING] = out->error[PRV_ROUND_ZETA] = INFINITY;
    if (set->widths != NULL) {
        /* Two denominators for each k, whose degrees add up to less than four times the largest. */
        const double denominators = 4 * ldexp(rows, -(int)PRV_LOG_ROWS_MIN);
        const double committed = prv_packed_offset(set, PRV_TREE_COUNT + 1);
        out->error[PRV_ROUND_PACKING] = field - log2(r.list * 2 * claims->columns);
        out->error[PRV_ROUND_ZETA] = field - log2(r.list * (rows + denominators));
        out->error[PRV_ROUND_BATCH] = field - log2(committed * (r.line * domain + r.constant));
    }
    /* A fold by a makes a curve of degree a, a class that joins counted, on a domain of 1/a. */
    double arity = ldexp(1, PRV_LOG_ARITY_MAX);
    out->error[PRV_ROUND_FOLD] = field - log2(r.line * domain + arity * r.constant);
    out->error[PRV_ROUND_QUERIES] = -set->queries * log2(r.agreement);
    out->error[PRV_ROUND_HASH] = set->hash == PRV_HASH_KECCAK ? 128
                                 : set->hash == PRV_HASH_FR
                                     ? (192 + log2((double)FR_MODULUS.w[3])) / 2
                                     : TD_P2_DIGEST * log2(TD_KB_P) / 2;

    out->work[PRV_ROUND_BUSES] = set->pow_bus;
    out->work[PRV_ROUND_POINT] = set->pow_point;
    out->work[PRV_ROUND_BATCH] = set->pow_batch;
    out->work[PRV_ROUND_FOLD] = set->pow_fold;
    out->work[PRV_ROUND_QUERIES] = set->pow_query;
    out->bits = INFINITY;
    for (enum prv_round_kind k = 0; k < PRV_ROUND_KINDS; k++) {
        if (out->error[k] + out->work[k] < out->bits) {
            out->bits = out->error[k] + out->work[k];
            out->weakest = k;
        }
    }
}

void prv_security_of(struct prv_security *out, const struct prv_claims *claims,
                     const struct prv_set *set)
{
    prv_security_at(out, claims, set, 0);
    for (uint32_t gap = 3; gap <= PRV_GAP_MAX; gap++) {
        struct prv_security other;
        prv_security_at(&other, claims, set, gap);
        if (other.bits > out->bits)
            *out = other;
    }
}
