/* Small programs and their plans, for the tests of prover/segment.  Whatever goes wrong aborts. */
#pragma once

#include "prover/segment/planner.h"
#include "tests/executor/rv32/random.h"

#define BED_DATA_BYTES 72u   /* of writable image: it ends inside a line */
#define BED_INPUT_WORDS 130u /* so does the input */
#define BED_SEGMENTS_MAX 4096u

struct bed {
    struct td_arena arena; /* mapped */
    struct prv_riscv riscv;
    struct random_program text;
    struct rv32_program program;
    uint32_t input[BED_INPUT_WORDS];
};

/* With an empty text; malloc'ed. */
struct bed *bed_new(void);
void bed_free(struct bed *b);

/* Append to the text: a call; `count` stores `stride` bytes apart, of values that are not 0. */
void bed_emit_call(struct bed *b, uint32_t number, const uint32_t arguments[4]);
void bed_emit_stores(struct bed *b, uint32_t address, uint32_t stride, uint32_t count);
/* Random instructions, every call, and stores to image, input and RAM, `rounds` times. */
void bed_emit_everything(struct bed *b, uint32_t units, uint32_t rounds);
/* End the text with a halt and make b->program. */
void bed_load(struct bed *b);

struct bed_plan {
    enum td_error error; /* that ended it */
    uint32_t count;
    struct prv_planned *segments; /* in the bed's arena, with their bytes */
};

struct bed_plan bed_plan(struct bed *b, struct prv_plan_options options);

/* Every table of 2^log_rows rows, but those with fixed columns; no second copies. */
void bed_shape(uint8_t out[PRV_TABLE_COUNT], uint8_t log_rows);

/* In the bed's arena. */
struct prv_segment bed_decode(struct bed *b, const struct prv_planned *planned);
