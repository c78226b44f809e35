/* The kernels and their arguments: all that host code (C) and device code (CUDA) share.  [prover]
 *
 * 1. A uint64_t without a unit is an address on the device; the host cannot read through it.
 * 2. Elements are Montgomery forms, unless they are called plain.  Digests are as in a proof.
 * 3. Matrices lie column by column, so that neighbouring threads read neighbouring words; elements
 * of the extension are five columns, digests nine (keccak: eight).  Pitches count words.
 * 4. Values are in natural order and coefficients bit-reversed, as on the CPU.  Cosets of an
 * extension are numbered in the order of a tree's leaves: coset c has the shift g w^reverse(c).
 * 5. Arguments lie in the device's constant memory, so constants travel in them. */
#pragma once

#include <stdint.h>

/* Name, function, struct of its arguments, threads of a block, phases (thread.cuh). */
#define GPU_KERNEL_LIST(X)                                                                         \
    X(GPU_TWIDDLES, twiddles, gpu_twiddles, 256, 1)                                                \
    X(GPU_NTT_LOW, ntt_low, gpu_ntt, 256, 3)                                                       \
    X(GPU_NTT_HIGH, ntt_high, gpu_ntt, 256, 2)                                                     \
    X(GPU_NTT_MIDDLE, ntt_middle, gpu_ntt, 128, 1)                                                 \
    X(GPU_INTT_MIDDLE, intt_middle, gpu_ntt, 128, 1)                                               \
    X(GPU_INTT_HIGH, intt_high, gpu_ntt, 256, 2)                                                   \
    X(GPU_INTT_LOW, intt_low, gpu_ntt, 256, 3)                                                     \
    X(GPU_P2_LEAVES, p2_leaves, gpu_leaves, 128, 1)                                                \
    X(GPU_P2_NODES, p2_nodes, gpu_nodes, 128, 1)                                                   \
    X(GPU_P2_GRIND, p2_grind, gpu_grind, 128, 1)                                                   \
    X(GPU_KECCAK_LEAVES, keccak_leaves, gpu_leaves, 128, 1)                                        \
    X(GPU_KECCAK_NODES, keccak_nodes, gpu_nodes, 128, 1)                                           \
    X(GPU_KECCAK_GRIND, keccak_grind, gpu_grind, 128, 1)                                           \
    X(GPU_EXPAND, expand, gpu_expand, 128, 2)                                                      \
    X(GPU_EXPAND_CALLS, expand_calls, gpu_expand_calls, 128, 1)                                    \
    X(GPU_EXPAND_HASHES, expand_hashes, gpu_expand_hashes, 128, 1)                                 \
    X(GPU_LOOKUPS, lookups, gpu_lookups, GPU_BUS_THREADS, 1)                                       \
    X(GPU_FRACTIONS, fractions, gpu_fractions, GPU_BUS_THREADS, 1)                                 \
    X(GPU_SCAN, scan, gpu_scan, 256, 5)                                                            \
    X(GPU_RUNNING_SUM, running_sum, gpu_running_sum, 256, 1)                                       \
    X(GPU_CONSTRAINTS, constraints, gpu_constraints, GPU_CONSTRAINTS_ROWS / 4, 1)                  \
    X(GPU_QUOTIENT, quotient, gpu_quotient, GPU_BUS_THREADS, 1)                                    \
    X(GPU_SPLIT, split, gpu_split, 256, 1)                                                         \
    X(GPU_POWERS, powers, gpu_powers, 256, 1)                                                      \
    X(GPU_DOT, dot, gpu_dot, 256, 2)                                                               \
    X(GPU_MIX, mix, gpu_mix, 128, 1)                                                               \
    X(GPU_DEEP, deep, gpu_deep, 128, 1)                                                            \
    X(GPU_FOLD, fold, gpu_fold, 256, 1)                                                            \
    X(GPU_GATHER, gather, gpu_gather, 256, 1)                                                      \
    X(GPU_SUMS, additions, gpu_products, 256, 1)                                                   \
    X(GPU_PRODUCTS, products, gpu_products, 256, 1)

#define GPU_KERNEL_ENUM(name, function, arguments, threads, phases) name,
enum gpu_kernel { GPU_KERNEL_LIST(GPU_KERNEL_ENUM) GPU_KERNEL_COUNT };
#undef GPU_KERNEL_ENUM

#define GPU_SHARED_WORDS_MAX 12288u /* 48 KiB: what a block gets on every device */

struct gpu_ext {
    uint32_t c[5];
};

/* X^(i p) for i < 5: x -> x^p is linear, and gives inverses by way of the norm. */
struct gpu_frobenius {
    struct gpu_ext of[5];
};

/* ---- ntt.cuh; a grid's y is the coset */

/* Place m + k of a table, for m a power of two and k < m, is the coset's point k to the power rows
 * / 2m.  So the upper half lists points, and with shift 1 a table serves all smaller sizes too. */
struct gpu_twiddles {
    uint64_t out;
    uint32_t log_rows, log_cosets;
    uint32_t shift, root; /* g; w of order rows * cosets */
};

#define GPU_NTT_LOW_LOG 12u    /* levels of the low pass; a block has as many words */
#define GPU_NTT_MIDDLE_LOG 18u /* of the low and the middle pass */
#define GPU_NTT_HIGH_LOG 21u   /* of the low and the high pass */
#define GPU_NTT_STRIPS 256u    /* blocks of the high pass for 2^21 words */
#define GPU_NTT_LOW_SHARED (2u * 16 * 272)
#define GPU_NTT_HIGH_SHARED (16u * 528)

struct gpu_ntt {
    uint64_t to, from, table;                   /* to == from is allowed */
    uint64_t words;                             /* of all columns */
    uint64_t to_pitch, from_pitch, table_pitch; /* of cosets */
    uint32_t log_rows;
    uint32_t scale;    /* of the inverse's result */
    uint32_t log_kept; /* 0, or the middle pass is the inverse's last, and leaves so many levels */
};

/* ---- poseidon2.cuh, keccak.cuh */

union gpu_round_constants {
    struct {
        uint32_t full[8 * 24], partial[23];
    } p2;
    uint64_t keccak[24];
};

/* A leaf is a row of a coset; with log_arity > 0, the rows that a fold takes together.
 * Poseidon2 also takes rows in slices of whole blocks, and keeps its capacity in `out` between. */
struct gpu_leaves {
    uint64_t out, columns;
    uint32_t out_pitch, count;
    uint32_t width, log_rows, log_arity, tag;
    uint32_t before, after; /* columns in other slices */
    union gpu_round_constants constants;
};

/* out[i] = node(left[j], right[j]), where j is i with a zero put in above its low log_run bits. */
struct gpu_nodes {
    uint64_t out, left, right;
    uint32_t pitch, right_pitch, count, log_run, tag;
    union gpu_round_constants constants;
};

/* *best = min(*best, i) for each thread i whose nonce, first_nonce + i, is worth the bits. */
struct gpu_grind {
    uint64_t best, first_nonce;
    uint32_t bits;
    uint32_t state[24]; /* the sponge as it takes the nonce, or keccak's 32 bytes */
    union gpu_round_constants constants;
};

/* ---- air.cuh; a grid's y is the chunk of a program (program.h) */

#define GPU_CONSTRAINTS_ROWS 256u /* of a block, at most */
#define GPU_LOG_CHUNKS_MAX 5u

/* An operand: GPU_IMMEDIATE + an element, a column, or below that a slot in shared memory.  The
 * selectors have the first slots. */
#define GPU_IMMEDIATE 0x80000000u
#define GPU_COLUMN 0x10000u
#define GPU_COLUMN_FIXED 0x20000u
#define GPU_COLUMN_NEXT 0x40000u

#define GPU_BUNDLE_LOADS 4u
#define GPU_BUNDLE_OPS 8u
#define GPU_SLOT_BITS 12u
#define GPU_NO_SLOT ((1u << GPU_SLOT_BITS) - 1)

enum gpu_code { GPU_OP_END, GPU_OP_ADD, GPU_OP_SUB, GPU_OP_SUB_FROM, GPU_OP_MUL };

/* The accumulator becomes a op b, and is copied to slot `to`.  Without a slot a, it is the first
 * operand itself.  Operand b is no column. */
struct gpu_op {
    uint32_t a_to_code; /* from the lowest bit on */
    uint32_t b;
};
#define GPU_OP_YIELDS 0x80000000u /* in a bundle's first: it ends with a constraint */

/* Operations, and beside them loads, which reach their slots after the last operation.  So no
 * operation waits for memory. */
struct __attribute__((aligned(16))) gpu_bundle {
    uint32_t loads[GPU_BUNDLE_LOADS]; /* a column, and in the top bits its slot; 0: none */
    struct gpu_op ops[GPU_BUNDLE_OPS];
};

/* Each chunk's first bundle and constraint; the last is followed by a spare bundle. */
struct gpu_chunks {
    uint32_t bundles[(1u << GPU_LOG_CHUNKS_MAX) + 1], constraints[1u << GPU_LOG_CHUNKS_MAX];
};

struct gpu_table {
    uint64_t fixed, main;
    uint32_t log_rows;
};

/* What the selectors on a coset follow from. */
struct gpu_coset {
    uint64_t twiddles;
    uint32_t root, last_point; /* w, 1 / w */
    uint32_t lagrange;         /* (x^rows - 1) / rows */
    uint32_t has_selectors;    /* 0: nothing reads them */
};

/* Each chunk's constraints by their weights, as [5][chunks][rows]. */
struct gpu_constraints {
    struct gpu_table table;
    struct gpu_coset coset;
    uint64_t out, bundles;
    uint64_t alphas; /* the end of the weights, which are struct gpu_ext, the first one's last */
    struct gpu_chunks chunks;
    uint32_t log_chunks;
    uint32_t block_rows; /* as many as have room for their slots */
};

/* ---- bus.cuh; a grid's y is the chunk of interactions (forms.h) */

#define GPU_BUS_THREADS 128u

/* A weight for a column or selector.  An interaction is a header, the terms of its multiplicity,
 * and those of its tuple; the header has their constants in place of operand and weight. */
struct __attribute__((aligned(16))) gpu_term {
    uint32_t operand;
    struct gpu_ext weight;
    uint32_t multiplicity_terms, tuple_terms;
};

struct gpu_forms {
    uint64_t terms;
    uint32_t count, each; /* interactions in all, and an even number for a chunk */
    uint32_t log_chunks;
    uint32_t starts[1u << GPU_LOG_CHUNKS_MAX]; /* each chunk's first term */
};

/* Bus columns on the trace, but for the running sum; `sums` gets each chunk's sum of fractions, as
 * [5][chunks][rows]. */
struct gpu_fractions {
    struct gpu_table table;
    struct gpu_forms forms;
    uint64_t bus, scratch; /* of one width */
    uint64_t sums;
    uint32_t first_row, log_strip; /* a launch has 2^log_strip rows, as the scratch does */
    uint32_t one;                  /* as the cells have it, which may be plain */
    struct gpu_frobenius frobenius;
};

/* Each chunk's combined constraints of the buses, with its part of the chip's own, over x^rows - 1
 * on one coset, as [5][chunks][rows]. */
struct gpu_quotient {
    struct gpu_table table;
    struct gpu_coset coset;
    struct gpu_forms forms;
    uint64_t out, bus, alphas; /* 1, alpha, alpha^2, .. as struct gpu_ext */
    uint64_t own;              /* from struct gpu_constraints; it may be `out` without chunks */
    uint32_t log_own_chunks;
    uint32_t factor; /* 1 / (x^rows - 1) */
    struct gpu_ext share;
};

/* A tuple's weighted sum, shifted, is a row of `column`; no rows: nowhere. */
struct gpu_counter {
    uint64_t column;
    uint32_t rows, shift;
};

/* Cells are plain.  A header has the bus as the second word of its weight. */
struct gpu_lookups {
    struct gpu_table table;
    struct gpu_forms forms;
    uint32_t count; /* of rows */
    struct gpu_counter buses[32];
};

/* q0 and q1 in place of q0 + t q1 and q0 - t q1, `words` each. */
struct gpu_split {
    uint64_t at;
    uint32_t words, t, factor; /* 1 / 2t */
};

/* ---- scan.cuh; a grid's y is the column */

#define GPU_SCAN_TILE 4096u
#define GPU_SCAN_SHARED (17u * (256 + 16 + 1))

/* Exclusive prefix sums within each tile, in place; totals[column][tile]. */
struct gpu_scan {
    uint64_t at, totals;
    uint32_t rows, tiles;
};

/* at[k] += before[k's tile] - k sum / rows */
struct gpu_running_sum {
    uint64_t at, before, sum;
    uint32_t rows, tiles, one_over_rows;
};

/* ---- trace.cuh; cells are plain */

#define GPU_STEP_WORDS 19u
#define GPU_EXPAND_SHARED (128u * GPU_STEP_WORDS)

/* Rows of one table of instructions, counted from the ALU's, in cells that are zero. */
struct gpu_expand {
    uint64_t cells, steps;
    uint32_t table, count, log_rows;
};

/* The same for a table of calls, counted from mulmod's: a thread for each record. */
struct gpu_expand_calls {
    uint64_t cells, records;
    uint64_t scratch; /* a prv_limb_scratch for each record of mulmod or secp */
    uint32_t table, threads, log_rows;
    union gpu_round_constants constants; /* Poseidon2's */
};

/* The S-box columns of a circuit's hash table, from the 24 columns that it permutes. */
struct gpu_expand_hashes {
    uint64_t cubes, states;
    uint32_t log_rows;
    union gpu_round_constants constants;
};

/* ---- fri.cuh */

/* out[k] = the product of factors[i] for the bits i of k */
struct gpu_powers {
    uint64_t out;
    uint32_t log_rows;
    struct gpu_ext factors[21];
};

#define GPU_DOT_COLUMNS 4u  /* of a block; the grid's x counts these groups, times the points */
#define GPU_DOT_ROWS 16384u /* y */
#define GPU_DOT_SHARED (5u * GPU_DOT_COLUMNS * 257)

/* sums[point][column][5], integers of 64 bits, grow by the column's weighted sum. */
struct gpu_dot {
    uint64_t sums[2], columns, weights; /* [points][5][rows] */
    uint32_t width, log_rows, log_points;
};

#define GPU_MIX_ROWS 512u /* of a block; the grid has two blocks for them */

/* Two weighted sums of all columns; weights[column][2], struct gpu_ext. */
struct gpu_mix {
    uint64_t out, columns, weights;
    uint64_t list; /* of the columns' numbers, a word each; 0: the first `width` */
    uint32_t width, log_rows;
    uint32_t points; /* 1: the second weights are zero */
};

/* out = the sum of both (mixed - value) / (x - point) on a coset; out may be mixed. */
struct gpu_deep {
    uint64_t out, mixed, twiddles;
    uint64_t values;          /* [2^log_k][2], struct gpu_ext */
    uint32_t log_rows, log_k; /* a column has 2^log_k members of 2^log_rows, one after the other */
    struct gpu_ext points[2];
    struct gpu_frobenius frobenius;
};

/* out = f0 + beta f1 + .. + beta^arity joining, on coefficients; joining may be 0. */
struct gpu_fold {
    uint64_t out, from, joining;
    uint32_t log_rows, log_arity; /* rows of out */
    struct gpu_ext beta;
};

/* out[k out_pitch + i] = from[list[k] + i pitch]; the list has 64 bits an entry. */
struct gpu_gather {
    uint64_t out, from, list;
    uint32_t count, width, pitch, out_pitch, to_plain;
};

/* ---- field.cuh: nothing but Montgomery products, or sums: the ceilings of arithmetic */

#define GPU_PRODUCTS_EACH 1024u

struct gpu_products {
    uint64_t out; /* a word for each thread */
};
