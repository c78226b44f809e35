/* Copies and launches in a lane.  After a failure (lane->failed) all of them do nothing, so
 * that only who waits for a result has to ask. */
#pragma once

#include "prover/cuda/gpu.h"

/* Columns on one coset or several: [cosets][width][2^log_rows]. */
struct gpu_matrix {
    uint64_t at;
    uint32_t width, log_rows, cosets;
};

/* Some columns of longer rows. */
struct gpu_slice {
    struct gpu_matrix m;
    uint32_t before, after;
};

/* Of one coset. */
static inline uint64_t gpu_bytes(uint64_t width, uint32_t log_rows)
{
    return 4 * width << log_rows;
}

struct gpu_ext gpu_ext_of(struct prv_ext a);

/* Mark the lane as failed, unless it is; returns false. */
bool gpu_fail(struct gpu_lane *lane, const char *text);
void gpu_submit(struct gpu_lane *lane, struct gpu_command command);

/* Through the pinned memory; it waits for the lane when that is full. */
void gpu_upload(struct gpu_lane *lane, uint64_t to, const void *from, size_t bytes);
/* The same for bytes that stay as they are until gpu_finish: in a region, without a copy. */
void gpu_upload_table(struct gpu_lane *lane, uint64_t to, const void *from, size_t bytes);
/* These two wait for everything before. */
TD_MUST_CHECK bool gpu_download(struct gpu_lane *lane, void *to, uint64_t from, size_t bytes);
TD_MUST_CHECK bool gpu_finish(struct gpu_lane *lane);
void gpu_fill(struct gpu_lane *lane, uint64_t to, uint32_t word, uint64_t bytes);

/* Makes these bytes a region and returns it; one with this base grows.  The result has no bytes if
 * the port is closed or refuses, and the first refusal fills `why`. */
struct gpu_region gpu_region_add(struct gpu *g, const void *base, size_t bytes,
                                 char why[GPU_TEXT_BYTES]);
/* Gives up the regions that begin at an address from `first` to end - 1.  The caller has
 * g->regions_lock. */
void gpu_regions_drop(struct gpu *g, uintptr_t first, uintptr_t end);

/* A launch: `threads` in a row, rounded up to blocks, or so many `blocks`; that `y` times (0:
 * once). */
struct gpu_size {
    uint32_t threads, blocks, y, shared_words;
    uint64_t traffic_bytes;
};

void gpu_run(struct gpu_lane *lane, enum gpu_kernel kernel, const void *arguments, size_t bytes,
             struct gpu_size size);
#define GPU_RUN(lane, kernel, arguments, ...)                                                      \
    gpu_run(lane, kernel, &(arguments), sizeof(arguments), (struct gpu_size){__VA_ARGS__})

/* Twiddles of all cosets of shift <w>: [2^log_cosets][2^log_rows]. */
void gpu_make_twiddles(struct gpu_lane *lane, uint64_t out, uint32_t log_rows, uint32_t log_cosets,
                       uint32_t shift, bool inverse);

/* Coefficients at `from` to values; the cosets' tables lie 2^log_pitch words apart.  In place only
 * for one coset. */
void gpu_evaluate(struct gpu_lane *lane, struct gpu_matrix to, uint64_t from, uint64_t tables,
                  uint32_t log_pitch);
/* Does the same for some columns of a wider matrix; `from` has only these. */
void gpu_evaluate_slice(struct gpu_lane *lane, struct gpu_slice to, uint64_t from, uint64_t tables,
                        uint32_t log_pitch);
/* Back, each coset by itself, in place. */
void gpu_interpolate(struct gpu_lane *lane, struct gpu_matrix m, uint64_t inverse_tables);
/* The same for plain values on one coset at `from`, which may be to.at. */
void gpu_interpolate_plain(struct gpu_lane *lane, struct gpu_matrix to, uint64_t from,
                           uint64_t inverse_table);
/* From the values of packed columns (packing.h) on one coset to those of their members, which have
 * 2^log_members rows: the last levels of the transform are undone. */
void gpu_unpack(struct gpu_lane *lane, struct gpu_matrix to, uint64_t from, uint64_t inverse_table,
                uint32_t log_members);

/* Digests of the rows, or with log_arity > 0 of a fold's groups. */
void gpu_hash_leaves(struct gpu_lane *lane, bool keccak, uint64_t out, uint32_t out_pitch,
                     struct gpu_slice slice, uint32_t log_arity);
/* Tag and constants are filled in. */
void gpu_hash_nodes(struct gpu_lane *lane, bool keccak, struct gpu_nodes nodes);

static inline uint32_t gpu_digest_words(bool keccak)
{
    return keccak ? TD_HASH_BYTES / 4 : PRV_DIGEST_WORDS;
}
