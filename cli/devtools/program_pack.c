/* From a linker's output to creation code.  The chain needs none of these checks: they name at once
 * what would fault later. */
#include <inttypes.h>
#include <string.h>

#include "cli/devtools/program.h"
#include "executor/program/machine.h"
#include "executor/rv32/elf.h"
#include "executor/rv32/symbols.h"

#define NOP 0x13u
#define UNIMP 0xc0001073u /* what compilers put where control never arrives */
#define MV_GP_SP 0x00010193u
#define START_WORDS 3u /* sdk/start.S has that instruction among so many */
#define REG_GP 3u
#define SYMBOLS_SHOWN 3u
#define REFUSE(out, ...) (snprintf((out)->text, sizeof(out)->text, __VA_ARGS__), false)

static bool too_large(struct node_packed *out, const struct rv32_program *p, const char *what,
                      uint64_t bytes, uint32_t most)
{
    struct rv32_sized_symbol largest[SYMBOLS_SHOWN] = {{0}}, s;
    size_t len =
        (size_t)snprintf(out->text, sizeof out->text,
                         "its %s has %" PRIu64 " bytes, and may have %" PRIu32, what, bytes, most);
    for (uint32_t i = 0; rv32_symbol_at(&s, p, i); i++) {
        for (size_t k = 0; k < SYMBOLS_SHOWN; k++) {
            const struct rv32_sized_symbol smaller = s.bytes > largest[k].bytes ? largest[k] : s;
            largest[k] = s.bytes > largest[k].bytes ? s : largest[k];
            s = smaller;
        }
    }
    for (size_t k = 0; k < SYMBOLS_SHOWN && largest[k].bytes > 0; k++)
        len += (size_t)snprintf(out->text + len, sizeof out->text - len, "%s %.80s (%" PRIu32 ")",
                                k == 0 ? "\nLargest:" : ",", largest[k].name, largest[k].bytes);
    return false;
}

/* NULL, or what is wrong with it. */
static const char *refusal_of(uint32_t word)
{
    struct rv32_insn is;
    /* A division has the operands of a multiplication. */
    rv32_decode(&is, (word & 0xfe00007fu) == 0x02000033u ? word & ~0x4000u : word);
    if (is.rd == EXEC_REG_TP || is.rs1 == EXEC_REG_TP || is.rs2 == EXEC_REG_TP)
        return "uses the register tp";
    if ((is.op != RV32_ILLEGAL && is.op != RV32_ENTER) || word == 0 || word == UNIMP)
        return NULL;
    return word % 4u != 3           ? "is compressed"
           : (word & 0x7fu) == 0x2f ? "is atomic"
                                    : "is not of RV32IM";
}

/* Compilers and picolibc find thread-local variables, such as errno, by reading tp. */
static uint32_t with_gp_for_tp(uint32_t word)
{
    struct rv32_insn is;
    rv32_decode(&is, word);
    return word ^ (is.rs1 == EXEC_REG_TP ? (EXEC_REG_TP ^ REG_GP) << 15 : 0) ^
           (is.rs2 == EXEC_REG_TP ? (EXEC_REG_TP ^ REG_GP) << 20 : 0);
}

static bool check_text(struct node_packed *out, const struct rv32_program *p)
{
    bool sets_gp = false;
    for (uint32_t i = 0, pc = EXEC_PROGRAM_TEXT; i < p->text_words; i++, pc += 4u) {
        uint8_t *at = out->code + EXEC_PROGRAM_HEADER_BYTES + (size_t)4 * i;
        if ((elf_u32(at) & 0x607fu) == 0x0f) /* a fence: there is nothing to order */
            memcpy(at, &(uint32_t){NOP}, 4);
        sets_gp = sets_gp || (i < START_WORDS && elf_u32(at) == MV_GP_SP);
        if (sets_gp)
            memcpy(at, &(uint32_t){with_gp_for_tp(elf_u32(at))}, 4);
        const char *why = refusal_of(elf_u32(at)), *name = "the text";
        struct rv32_sized_symbol s;
        for (uint32_t k = 0; why != NULL && rv32_symbol_at(&s, p, k); k++)
            name = pc - s.address < s.bytes ? s.name : name;
        if (why != NULL)
            return REFUSE(out,
                          "the instruction at 0x%08" PRIx32
                          " in %.80s %s\nCompile for rv32im; thread-local variables need start.S "
                          "and program.ld of a new project",
                          pc, name, why);
    }
    return true;
}

bool node_program_pack(struct node_packed *out, struct td_bytes elf)
{
    const uint32_t memory_max = EXEC_PROGRAM_PAGES_MAX * EXEC_PROGRAM_PAGE_BYTES;
    struct rv32_program p;
    const enum rv32_load verdict = rv32_elf_decode(&p, elf);
    if (verdict != RV32_LOADED)
        return REFUSE(out, "%s\nBuild it with -march=rv32im -mabi=ilp32 and program.ld",
                      rv32_load_text(verdict));
    const struct rv32_segment *data = &p.segments[p.segments[0].executable],
                              *text = &p.segments[!p.segments[0].executable];
    if (p.segment_count != 2 || p.entry != EXEC_PROGRAM_TEXT || text->address != p.entry ||
        data->address < EXEC_PROGRAM_MEMORY)
        return REFUSE(out,
                      "it lacks a program's memory layout\nLink it with start.S and program.ld");
    const uint64_t memory = (uint64_t)data->address + data->memory_bytes - EXEC_PROGRAM_MEMORY;
    const uint64_t len = (uint64_t)EXEC_PROGRAM_HEADER_BYTES + text->file_bytes + data->file_bytes;
    if (memory > memory_max)
        return too_large(out, &p, "memory", memory, memory_max);
    if (len > EXEC_PROGRAM_BYTES_MAX)
        return too_large(out, &p, "code", len, EXEC_PROGRAM_BYTES_MAX);
    const struct exec_program_header h = {EXEC_PROGRAM_MAGIC, text->file_bytes, data->file_bytes,
                                          data->address,
                                          (uint32_t)(memory - 1) / EXEC_PROGRAM_PAGE_BYTES + 1};
    memcpy(out->code, &h, sizeof h);
    memcpy(out->code + sizeof h, elf.ptr + text->file_offset, h.text_bytes);
    memcpy(out->code + sizeof h + h.text_bytes, elf.ptr + data->file_offset, h.data_bytes);
    out->len = (size_t)len;
    return check_text(out, &p);
}
