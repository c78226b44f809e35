/* What every instantiation of loop.h needs. */
#pragma once

#include "base/core/memory.h"
#include "executor/rv32/calls.h"
#include "executor/rv32/points.h"
#include "executor/rv32/slice.h"

/* Operations that exist only in the decoded text. */
enum {
    LOOP_END = RV32_OP_COUNT, /* one past the text */
    LOOP_JAL_OUT,             /* a jump whose target is not an instruction; imm in bytes */
    LOOP_BRANCH_OUT,          /* the same for a branch; rd = the branch's operation */
    LOOP_OP_COUNT,
};

static inline uint32_t rotate_right(uint32_t v, unsigned n)
{
    return v >> n | v << ((32 - n) & 31);
}

/* The sign is copied in; >> of a negative value is left to the implementation. */
static inline uint32_t shift_right_signed(uint32_t v, uint32_t n)
{
    uint32_t fill = UINT32_C(0) - (v >> 31);
    return (v ^ fill) >> n ^ fill;
}

static inline void stop_jump(struct rv32_machine *m, uint32_t target)
{
    m->stop = target % 4 != 0 ? RV32_STOP_PC_ALIGN : RV32_STOP_PC;
    m->fault = target;
}

/* The original word of a decoded instruction; 0 past the end of the text. */
static inline uint32_t fetched_word(const struct rv32_machine *m, const struct rv32_insn *ip)
{
    uint32_t index = (uint32_t)(ip - m->code);
    uint32_t word = 0;
    if (index < m->text_words)
        memcpy(&word, m->image + (m->text_address - RV32_IMAGE_BASE) + 4 * (size_t)index,
               sizeof word);
    return word;
}

/* The aligned word with the `len` bytes of this address, which the host keeps `at`. */
static inline uint32_t word_around(const uint8_t *at, uint32_t address, uint32_t len)
{
    uint32_t word;
    memcpy(&word, at - (len < 4 ? address % 4 : 0), sizeof word);
    return word;
}

/* That word once they hold `value`. */
static inline uint32_t word_with(uint32_t word, uint32_t address, uint32_t value, uint32_t len)
{
    const uint32_t shift = 8 * (address % 4);
    return len < 4 ? (word & ~(((1u << 8 * len) - 1) << shift)) | value << shift : value;
}

/* What the loop does beyond the zero region, while calls on points wait, and for every fault. */
const uint8_t *rv32_slow_load(struct rv32_machine *m, uint32_t address, uint32_t len);
uint8_t *rv32_slow_store(struct rv32_machine *m, uint32_t address, uint32_t len);

/* The bytes of the zero region that need neither. */
static inline uint32_t fast_bytes(const struct rv32_machine *m)
{
    return rv32_points_wait(m) ? 0 : m->ram_bytes;
}
