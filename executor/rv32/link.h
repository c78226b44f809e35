/* A link: one table row of a call whose rows a bus joins, as the emulator reports it.  Times are
 * 4 clk + sub, modulo 2^32.  [prover] */
#pragma once

#include "base/core/memory.h"
#include "executor/rv32/evm_run.h"
#include "executor/rv32/machine.h"

#define RV32_ITEM_WORDS 8u
#define RV32_WINDOW_WORDS 9u /* that hold 32 bytes at any alignment */
#define RV32_LINK_ACCESSES 16u

/* To a word of memory. */
struct rv32_access {
    uint32_t address; /* of the first byte that is wanted; 0: no access, and all else is 0 */
    uint32_t before, after;
    uint32_t then; /* for the recorder: the time of the word's previous access */
    uint8_t sub;
    bool written;
};

/* Before a step of evm_run, in the order of the bus STEP. */
struct rv32_evm_state {
    uint32_t call; /* the ecall's time */
    uint32_t pc, depth;
    uint32_t gas, units; /* spent in this call */
    uint32_t frame, ops, code;
};

/* An item of the stack as a step finds it; zeros if the step has no such operand. */
struct rv32_operand {
    uint32_t then;
    uint32_t words[RV32_ITEM_WORDS];
};

struct rv32_link {
    uint32_t kind; /* enum rv32_link_kind */
    uint32_t ts;
    union {
        struct {
            struct rv32_evm_state at;
            uint32_t opcode;
            struct rv32_operand a, b; /* b takes the result */
        } step;
        struct {
            uint32_t stack, items, slot, last;
        } item;
        struct {
            uint32_t arguments[4], steps, touched;
            uint32_t before[RV32_EVM_REGISTERS], after[RV32_EVM_REGISTERS];
            uint32_t then[RV32_EVM_REGISTERS + 1]; /* for the recorder; the last is a0's */
        } call;
        struct {
            uint32_t number, arguments[4]; /* of the call */
            uint32_t rows;                 /* this one and those that follow */
            uint32_t done, bytes;          /* before this row, and in it */
        } part;
    };
    /* Each has its place, and those to one word are in the order of time.  Only the first
     * RV32_ACCESS_COUNTS[kind] have a meaning. */
    struct rv32_access accesses[RV32_LINK_ACCESSES];
};

extern const uint8_t RV32_ACCESS_COUNTS[RV32_LINK_KINDS];

/* The part of the structure that this kind uses. */
static inline uint32_t rv32_link_bytes(uint32_t kind)
{
    return (uint32_t)(offsetof(struct rv32_link, accesses) +
                      RV32_ACCESS_COUNTS[kind] * sizeof(struct rv32_access));
}

/* rv32_meter_words, without the call for the commonest case: one word of a line that is in use. */
static inline void rv32_link_meter(struct rv32_machine *m, uint32_t address, uint32_t words,
                                   bool written)
{
    if (written || words != 1 || m->meter->uses[address / RV32_LINE_BYTES] == RV32_UNUSED)
        rv32_meter_words(m, address, words, written);
}

/* Note the words that hold `bytes` mapped bytes, one in each entry of `out`; or in a metered run,
 * which nobody watches, meter them.  Returns where the host keeps the bytes; the caller may change
 * them if `written`.  Inline, since most callers know how many there are. */
static inline uint8_t *rv32_link_access(struct rv32_machine *m, struct rv32_access *out,
                                        uint32_t address, uint32_t bytes, uint8_t sub, bool written)
{
    const uint32_t skew = address % 4, first = address - skew, words = (skew + bytes + 3) / 4;
    uint8_t *at = first - RV32_RAM_BASE < m->ram_bytes ? m->ram + (first - RV32_RAM_BASE)
                                                       : rv32_memory_at(m, first, 4, false);

    if (m->meter != NULL) {
        rv32_link_meter(m, first, words, written);
        return at + skew;
    }
    for (uint32_t i = 0; i < words; i++) {
        uint32_t word;
        memcpy(&word, at + 4 * (size_t)i, sizeof word);
        out[i] =
            (struct rv32_access){i == 0 ? address : first + 4 * i, word, word, 0, sub, written};
    }
    return at + skew;
}

/* Count a link, after its stores, and report it to w, which may be NULL. */
void rv32_link_report(struct rv32_machine *m, const struct rv32_watch *w, struct rv32_link *link);
