/* The proof machine, run but not proven: what the prover will prove is what this does.  [prover]
 *
 *     ELF ─rv32_program_decode─▶ program ─rv32_init─▶ machine ─rv32_run─▶ stop
 *                                                       ▲                  │ RV32_STOP_LIMIT:
 *                                                       └── run again ◀────┘ goes on where it was
 *
 *     0x0000_0000  unmapped                          caller's memory
 *     0x0001_0000  image (text is read-only) ──────▶ decoded text | image | zero region
 *     0x0100_0000  zero region: bss, arenas, stack ──────────────────────┘
 *     0x2000_0000  input ──────────────────────────▶ caller's input, may be written by the guest
 *     0x4000_0000  unmapped: not an address of the machine
 *
 * 1. Pure: no allocation, no I/O; two machines share nothing.  The host is little-endian.
 * 2. Every stop other than RV32_STOP_HALT and RV32_STOP_LIMIT is a trap: the run cannot be proven.
 *    pc is then the instruction at fault, which had no effect on registers or memory.
 * 3. x[0] is 0 before and after every instruction.
 * 4. Time: the first instruction has clk 1; an instruction takes one clk, a call of r rows 1 + r.
 *    A slice of n instructions takes 2 + n.  Only a slice or a call with links (link.h) that began
 *    before the clk limit runs at or beyond it.  A run may have any length: the prover cuts it into
 *    segments, each with its own time below RV32_CLK_END.
 * 5. Stricter than the proof, which costs no soundness: stores to the text and accesses beyond the
 *    given memory or input trap here, and could be proven by somebody who alters this program. */
#pragma once

#include "base/core/types.h"
#include "executor/chips.h"
#include "executor/rv32/decode.h"
#include "executor/rv32/enter.h"
#include "executor/rv32/evm_run.h"
#include "executor/rv32/program.h"

#define RV32_CLK_FIRST 1u
#define RV32_CLK_END (UINT64_C(1) << 27) /* of a segment: times 4 * clk + sub stay below 2^29 */
#define RV32_CLK_NEVER UINT64_MAX        /* as a limit: run until the guest stops */

#define RV32_CALL_COUNT 21u                     /* numbers 0..20: enum td_chip */
#define RV32_OUTPUT_WORDS 9u                    /* halt publishes them */
#define RV32_PATH_LEVELS_MAX 32u                /* of the state's tree */
#define RV32_PATH_INDEX_END (UINT32_C(1) << 30) /* surely below p, as one element of the field */
#define RV32_CALL_ROWS_MAX 63u                  /* with its ecall, a call takes at most 64 clks */

#define RV32_STOP_LIST(X)                                                                          \
    X(RV32_STOP_HALT, "halted")                                                                    \
    X(RV32_STOP_LIMIT, "the clk limit was reached")                                                \
    X(RV32_STOP_ILLEGAL, "illegal instruction")                                                    \
    X(RV32_STOP_BREAK, "ebreak: a failed assertion")                                               \
    X(RV32_STOP_PC_ALIGN, "jump to an address that is not a multiple of 4")                        \
    X(RV32_STOP_PC, "execution outside the text")                                                  \
    X(RV32_STOP_LOAD_ALIGN, "misaligned load")                                                     \
    X(RV32_STOP_LOAD, "load from an unmapped address")                                             \
    X(RV32_STOP_STORE_ALIGN, "misaligned store")                                                   \
    X(RV32_STOP_STORE, "store to an unmapped address")                                             \
    X(RV32_STOP_STORE_TEXT, "store to the text")                                                   \
    X(RV32_STOP_CALL, "unknown call number")                                                       \
    X(RV32_STOP_CALL_ALIGN, "call with a pointer that is not a multiple of 4")                     \
    X(RV32_STOP_CALL_LOAD, "call with an operand outside the mapped memory")                       \
    X(RV32_STOP_CALL_STORE, "call with an output outside the writable memory")                     \
    X(RV32_STOP_CALL_COUNT, "call with a count that is zero or too large")                         \
    X(RV32_STOP_CALL_FIELD, "call with a word that is not a canonical field element")              \
    X(RV32_STOP_CALL_MODULUS, "modular subtraction from an unreduced number")                      \
    X(RV32_STOP_CALL_POINT, "curve operation on equal x, infinity or a non-canonical coordinate")  \
    X(RV32_STOP_ENTER, "enter with an invalid context")                                            \
    X(RV32_STOP_CALL_FRAME, "evm_run with an invalid frame")                                       \
    X(RV32_STOP_STORE_INPUT, "store to the input")                                                 \
    X(RV32_STOP_REGISTER, "gp or tp is used outside the swap around enter")                        \
    X(RV32_STOP_PAGES, "enter with pages that hold something of the guest's")                      \
    X(RV32_STOP_CALL_OPS, "evm_run with ops that are not those of the code")

#define RV32_STOP_ENUM(name, text) name,
enum rv32_stop { RV32_STOP_LIST(RV32_STOP_ENUM) RV32_STOP_COUNT };
#undef RV32_STOP_ENUM

struct rv32_link;
struct rv32_meter;
struct rv32_points;
struct rv32_row;
struct rv32_strict;

struct rv32_machine {
    uint32_t x[33]; /* x[32] takes the writes to x0; meaningless */
    uint32_t pc;
    uint64_t clk;
    uint64_t calls[RV32_CALL_COUNT]; /* finished, by number */
    uint64_t call_rows;          /* of all calls: clk - RV32_CLK_FIRST - call_rows instructions */
    uint64_t user_instructions;  /* rows of all slices */
    struct rv32_context context; /* that the latest slice began with */
    uint64_t links[RV32_LINK_KINDS]; /* finished, by kind */
    uint32_t evm_steps_max;          /* of a call; tests lower it, as a dishonest prover may */

    enum rv32_stop stop;                /* of the latest run */
    uint32_t fault;                     /* the address, target, word or call number at fault */
    uint32_t output[RV32_OUTPUT_WORDS]; /* after RV32_STOP_HALT */
    uint32_t slope[8];                  /* of the latest call on points, which the prover needs */
    /* NULL; or from a watcher that has hashed for the call at hand already, the state that it ends
     * in.  The call takes it from there, and clears this. */
    const uint32_t *permuted;

    /* Borrowed memory; sizes are multiples of 4. */
    struct rv32_insn *code; /* text_words + 1, in the form the loop runs */
    uint32_t text_address, text_words;
    uint8_t *image;
    uint32_t image_bytes;
    uint8_t *ram;
    uint32_t ram_bytes;
    uint8_t *input;
    uint32_t input_bytes;

    struct rv32_meter *meter;   /* during rv32_run_metered; otherwise NULL */
    struct rv32_points *points; /* during a run that puts calls off (points.h); otherwise NULL */
    struct rv32_strict *strict; /* in a strict run (strict.h); otherwise NULL */
};

/* ---- life */

/* Bytes of caller memory for `p` with a zero region of ram_bytes (rounded up to a word, at most
 * RV32_RAM_BYTES_MAX; a real guest's stack wants all of it). */
size_t rv32_footprint(const struct rv32_program *p, uint32_t ram_bytes);

/* Set up a run from the entry point.
 *
 * memory  borrowed, rv32_footprint bytes, 16-byte aligned, ALL ZERO: a fresh mapping of the
 *         operating system costs nothing where the guest does not write
 * input   borrowed, aligned to 4, input_bytes a multiple of 4 and at most RV32_INPUT_BYTES_MAX
 * Returns TD_E_RANGE when the input is misaligned or too large or the bss exceeds ram_bytes. */
TD_MUST_CHECK enum td_error rv32_init(struct rv32_machine *m, const struct rv32_program *p,
                                      void *memory, uint32_t ram_bytes, uint8_t *input,
                                      size_t input_bytes);

/* Execute while clk < clk_end.  Cost: a few nanoseconds per clk; calls cost what their rows do. */
enum rv32_stop rv32_run(struct rv32_machine *m, uint64_t clk_end);

/* Instructions executed so far, ecalls included, calls' rows not; a slice by its clks. */
uint64_t rv32_instructions(const struct rv32_machine *m);

const char *rv32_stop_text(enum rv32_stop stop);

/* ---- metering: a second instantiation of the loop, for whoever cuts a run into segments */

#define RV32_LINE_BYTES 16u
#define RV32_LINE_COUNT (UINT32_C(1) << 26) /* of all addresses, which are below 2^30 */
#define RV32_UNDO_PER_CLK 12u               /* words stored: an absorption has 24 in two clks */

enum rv32_use { RV32_UNUSED, RV32_READ, RV32_WRITTEN };

/* A word of memory as it was before a store. */
struct rv32_undo {
    uint32_t address, word;
};

struct rv32_meter {
    /* Instructions run, by enum rv32_op; auipc counts as lui, a branch that could leave the text
     * as beq.  An ecall that the clk limit put off counts again; `call` is exact. */
    uint64_t ops[RV32_OP_COUNT];
    /* [RV32_LINE_COUNT], enum rv32_use of the line at address / 16.  Before an access that exceeds
     * it, `raise` is called and must enter the new use. */
    const uint8_t *uses;
    void (*raise)(void *self, uint32_t line, enum rv32_use use);
    /* Before each call that the clk limit allows: arguments in m->x. */
    void (*call)(void *self, const struct rv32_machine *m, uint32_t rows);
    /* For each instruction of a slice.  `ops` does not count it, nor `uses` its fetch. */
    void (*user)(void *self, const struct rv32_row *row);
    void *self;
    struct rv32_undo *undo; /* the next free entry; room for RV32_UNDO_PER_CLK for each clk run */
};

/* As rv32_run, at about two thirds of its speed. */
enum rv32_stop rv32_run_metered(struct rv32_machine *m, uint64_t clk_end, struct rv32_meter *meter);

/* Enter an access of mapped, aligned words in m->meter, before it happens. */
void rv32_meter_words(struct rv32_machine *m, uint32_t address, uint32_t words, bool write);

/* Take back the stores from `mark`, an earlier value of meter->undo, on. */
void rv32_meter_undo(struct rv32_machine *m, struct rv32_meter *meter, struct rv32_undo *mark);

/* ---- observation: a third instantiation of the loop, several times slower */

/* One executed instruction. */
struct rv32_row {
    uint64_t clk;
    uint32_t pc, word, next_pc;
    struct rv32_insn insn;
    uint32_t rs1, rs2;            /* values read; of x0 where the instruction has no such operand */
    uint32_t rd_before, rd_after; /* of x0: 0 */
    uint32_t address;             /* loads and stores: of the aligned word, otherwise 0 */
    uint32_t mem_before, mem_after; /* that word */
    bool user; /* of a slice: its pcs are the program's, its address is the machine's */
};

struct rv32_watch {
    void *self;
    /* After each instruction; an ecall's row comes after its call, an enter's after its slice.
     * NULL: not wanted. */
    void (*row)(void *self, const struct rv32_row *row);
    /* Around each call: arguments in m->x, operands in m's memory; `done` the second time.  NULL:
     * not wanted.  A halt has done = true too. */
    void (*call)(void *self, const struct rv32_machine *m, uint32_t number, uint32_t rows,
                 bool done);
    /* Between the two, for each link; `rows` is 1 before a call that has any.  The watcher may fill
     * in its times.  NULL: not wanted. */
    void (*link)(void *self, struct rv32_link *link);
    /* After a call on points has written its result, with m->slope.  NULL: not wanted. */
    void (*points)(void *self, const struct rv32_machine *m);
    /* Executions per text word, [text_words]; NULL: not wanted. */
    uint64_t *counts;
    /* Finished calls per site; sites beyond site_cap are dropped and counted in sites_lost. */
    struct rv32_call_site *sites;
    uint32_t site_count, site_cap;
    uint64_t sites_lost;
};

struct rv32_call_site {
    uint32_t pc, ra; /* of the ecall; and where its function, if a leaf, returns to */
    uint32_t number;
    uint64_t count;
};

enum rv32_stop rv32_run_watched(struct rv32_machine *m, uint64_t clk_end, struct rv32_watch *w);

/* ---- memory, for calls, observers and tests */

/* The bytes [address, address + len) if one region holds them all, else NULL; with `write` also
 * NULL when they touch the text, or the input of a strict run.  len 0 asks for the address itself
 * to be mapped. */
uint8_t *rv32_memory_at(const struct rv32_machine *m, uint32_t address, uint64_t len, bool write);
