#include "tests/prover/user.h"

#include "prover/machine/decode.h"
#include "prover/machine/tables.h"

#define TAKEN (TD_KB_P - 1)
#define ADDRESS_END (UINT32_C(1) << 30)

enum { SPACE, ADDRESS, TIME, LO, HI }; /* on MEM */

void user_put_code(uint32_t *code, size_t room, const uint32_t *text, size_t words)
{
    TD_ASSERT(5 + words <= room);
    memset(code, 0, 4 * room);
    code[1] = 4 * (uint32_t)words;
    memcpy(code + 5, text, 4 * words);
}

void user_emit_context(struct random_program *p, uint32_t address, struct rv32_context context)
{
    uint32_t words[RV32_CONTEXT_WORDS];
    memcpy(words, &context, sizeof words);
    random_emit_li(p, EXEC_REG_TP, address);
    for (int32_t i = 0; i < (int32_t)RV32_CONTEXT_WORDS; i++) {
        random_emit_li(p, 31, words[i]);
        random_emit(p, enc_s(2, EXEC_REG_TP, 31, 4 * i));
    }
}

/* The n-th tuple on a bus, in the order of the description; NULL if there is none. */
static uint32_t *tuple_of(struct sayings *said, enum prv_bus bus, uint32_t n)
{
    for (struct saying *s = said->at; s < said->at + said->count; s++) {
        if (s->bus == bus && n-- == 0)
            return s->tuple;
    }
    return NULL;
}

static uint32_t word_of(const uint32_t *tuple)
{
    return tuple[LO] | tuple[HI] << 16;
}

static bool is_pointer(uint32_t address)
{
    return address % 4 == 0 && address < ADDRESS_END;
}

static bool decodes_to(const uint32_t *tuple, uint32_t word, struct rv32_insn *is)
{
    struct prv_step s;
    rv32_decode(is, word);
    prv_decode(&s, is, tuple[PROG_PC]);
    const uint32_t want[] = {s.pc,        s.op,    s.rd, s.rs1, s.rs2, s.imm & UINT16_MAX,
                             s.imm >> 16, s.offset};
    return is->op != RV32_ILLEGAL && is->op < RV32_ECALL && is->rd != EXEC_REG_TP &&
           is->rs1 != EXEC_REG_TP && is->rs2 != EXEC_REG_TP &&
           memcmp(want, tuple, sizeof want) == 0;
}

static bool fetch_is_true(struct sayings *said)
{
    const uint32_t *answer = tuple_of(said, BUS_USER_PROG, 0), *length = tuple_of(said, BUS_MEM, 0),
                   *word = tuple_of(said, BUS_MEM, 2);
    struct rv32_insn is;
    if (answer == NULL || length == NULL)
        return answer == NULL;
    const uint32_t code = answer[PROG_FIXED], pc = answer[PROG_PC];
    return code >= ADDRESS_END ||
           (pc % 4 == 0 && pc - EXEC_PROGRAM_TEXT < word_of(length) &&
            length[ADDRESS] == code + 4 && word[ADDRESS] == rv32_text_address(code, pc) &&
            decodes_to(answer, word_of(word), &is));
}

static bool enter_is_true(struct sayings *said)
{
    const uint32_t *guest = tuple_of(said, BUS_EXEC, 0), ts = guest[1];
    uint32_t was[1 + RV32_CONTEXT_WORDS], now[1 + RV32_CONTEXT_WORDS]; /* tp, then the context */
    if (ts >= ADDRESS_END / 2)
        return true;
    for (uint32_t i = 0; i <= RV32_CONTEXT_WORDS; i++) {
        const uint32_t *taken = tuple_of(said, BUS_MEM, 2 * i),
                       *put = tuple_of(said, BUS_MEM, 2 * i + 1);
        was[i] = word_of(taken);
        now[i] = word_of(put);
        if (taken[TIME] >= put[TIME] || (put[LO] | put[HI]) > UINT16_MAX ||
            (i > 0 && put[ADDRESS] != was[0] + 4 * (i - 1)))
            return false;
    }
    const uint32_t entry[] = {was[1], ts + 4, was[3], was[4], was[5]};
    const uint32_t end[] = {now[1], ts + 4 + 4 * now[2], now[3], now[4], now[5]},
                   back[] = {guest[0] + 4, end[1] + 4};
    return is_pointer(was[1]) && is_pointer(now[1]) && is_pointer(was[4]) &&
           was[3] - RV32_INPUT_BASE < RV32_INPUT_BYTES_MAX &&
           memcmp(entry, tuple_of(said, BUS_USER_EXEC, 0), sizeof entry) == 0 &&
           memcmp(end, tuple_of(said, BUS_USER_EXEC, 1), sizeof end) == 0 &&
           memcmp(back, tuple_of(said, BUS_EXEC, 1), sizeof back) == 0;
}

/* It is judged as a step of a guest that has the program's addresses. */
static bool step_is_true(struct victim *v, struct sayings *said)
{
    const struct rv32_machine *m = prv_planner_machine(v->run.planner);
    uint32_t *from = tuple_of(said, BUS_USER_EXEC, 0), *to = tuple_of(said, BUS_USER_EXEC, 1), word;
    const uint32_t *asked = tuple_of(said, BUS_USER_PROG, 0);
    struct rv32_insn is;
    if (from == NULL || memcmp(from + 2, to + 2, 3 * sizeof *to) != 0 ||
        asked[PROG_FIXED] != from[2] || asked[PROG_PC] != from[0])
        return false;
    const uint32_t base = from[3], pages = from[4];
    const uint8_t *text = rv32_memory_at(m, rv32_text_address(m->context.code, from[0]), 4, false);
    if (text == NULL || !is_pointer(base) || pages > UINT16_MAX ||
        !decodes_to(asked, *(uint32_t *)memcpy(&word, text, 4), &is))
        return true; /* neither fetch nor enter answers it */
    to[1] -= is.op >= RV32_JAL && is.op <= RV32_BGEU ? 4 * (RV32_JUMP_COUNT - 1) : 0;
    for (struct saying *s = said->at; s < said->at + said->count; s++) {
        s->bus = s->bus == BUS_USER_EXEC ? BUS_EXEC : s->bus == BUS_USER_PROG ? BUS_PROG : s->bus;
        if (s->bus != BUS_MEM || s->tuple[SPACE] != SPACE_MEMORY)
            continue;
        if (s->tuple[ADDRESS] - base >= pages * EXEC_PROGRAM_PAGE_BYTES)
            return false;
        s->tuple[ADDRESS] += EXEC_PROGRAM_MEMORY - base;
    }
    v->judge.text_address = 0; /* enter takes any pointer back */
    v->judge.text_words = ADDRESS_END / 4;
    const bool is_true = judge_is_true(&v->judge, said, &is);
    v->judge.text_address = v->run.program.text_address;
    v->judge.text_words = v->run.program.text_words;
    return is_true;
}

bool user_is_fooled(struct victim *v, uint32_t table, uint32_t row)
{
    struct sayings said;
    judge_listen(&v->judge, table, row, &said);
    for (const struct saying *s = said.at; s < said.at + said.count; s++) {
        const uint32_t *t = s->tuple;
        if (s->multiplicity != 1 && s->bus != BUS_USER_PROG &&
            (s->multiplicity != TAKEN || lookups_has_bus(&v->judge.lookups, s->bus)))
            return true;
        if (s->bus == BUS_MEM && s->multiplicity == TAKEN &&
            (!is_pointer(t[ADDRESS]) || t[TIME] >= ADDRESS_END / 2 || (t[LO] | t[HI]) > UINT16_MAX))
            return false; /* nobody puts it */
    }
    return said.count > 0 && !(table == PRV_TABLE_FETCH   ? fetch_is_true(&said)
                               : table == PRV_TABLE_ENTER ? enter_is_true(&said)
                                                          : step_is_true(v, &said));
}
