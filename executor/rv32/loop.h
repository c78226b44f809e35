/* The interpreter loop, included three times by machine.c: plain, which is the fast one; with
 * RV32_METERED 1, which counts operations and lines; with RV32_WATCHED 1, which reports rows. Hence
 * it has no include guard.
 *
 * With RV32_LOGGED 1 it is run_logged, for a watcher that has to be fast and so includes it itself.
 * Each handler gives its row to that file's log_row(w->self, row), where the operation is a
 * constant. Such a row has no word and no next pc; an auipc is the lui of its result, and x32 is
 * written in place of x0.  Calls are reported to `w`, but have no row.  It stops before what only
 * rv32_run_watched can report, as it would at its limit.
 *
 * Threaded: every handler ends in its own jumps, which branch predictors tell apart.  Half of all
 * instructions are one of three, and predictors remember far more conditional jumps than indirect.
 *
 *     ip ──▶ {op, rd, rs1, rs2, imm} ──TARGETS[op]──▶ handler ──NEXT──▶ …
 *
 * ip replaces pc; branch immediates count instructions.  `left` is clk_end - clk.  m->pc and m->clk
 * are written back when the loop is left and around calls. */

#if RV32_WATCHED
#define ROW_BEGIN() watch_begin(m, ip, clk_end - left - 1, &row)
#define ROW_END()                                                                                  \
    do {                                                                                           \
        if (row.word != 0) /* the word 0 is illegal, so no executed row has it */                  \
            watch_end(m, ip, w, &row);                                                             \
    } while (0)
#else
#define ROW_BEGIN() (void)0
#define ROW_END() (void)0
#endif

#if RV32_METERED
#define COUNT(operation) meter->ops[operation]++
#define BEFORE_LOAD() meter_use(meter, address, RV32_READ)
#define BEFORE_STORE() meter_store(meter, address, to)
#else
#define COUNT(operation) (void)0
#define BEFORE_LOAD() (void)0
#define BEFORE_STORE() (void)0
#endif

#if RV32_LOGGED
/* Before rd is written. */
#define RETIRE(operation, immediate, before, after, ...)                                           \
    log_row(self, &(struct rv32_row){.clk = clk_end - left - 1,                                    \
                                     .pc = text_address + 4 * (uint32_t)(ip - code),               \
                                     .insn = {operation, ip->rd, ip->rs1, ip->rs2, immediate},     \
                                     .rs1 = A,                                                     \
                                     .rs2 = B,                                                     \
                                     .rd_before = (before),                                        \
                                     .rd_after = (after),                                          \
                                     __VA_ARGS__})
#else
#define RETIRE(operation, ...) COUNT(operation)
#endif

#if RV32_WATCHED || RV32_LOGGED
#define WATCH w
#else
#define WATCH NULL
#endif

/* What has run beyond the limit moves it. */
#define SPEND(clks)                                                                                \
    do {                                                                                           \
        if ((clks) > left) {                                                                       \
            clk_end += (clks)-left;                                                                \
            left = (clks);                                                                         \
        }                                                                                          \
        left -= (clks);                                                                            \
    } while (0)

#define GO()                                                                                       \
    do {                                                                                           \
        ROW_END();                                                                                 \
        if (__builtin_expect(left == 0, 0))                                                        \
            goto limit;                                                                            \
        left--;                                                                                    \
        ROW_BEGIN();                                                                               \
        if (ip->op == RV32_LW)                                                                     \
            goto lw;                                                                               \
        if (ip->op == RV32_ADDI)                                                                   \
            goto addi;                                                                             \
        if (ip->op == RV32_SW)                                                                     \
            goto sw;                                                                               \
        goto *TARGETS[ip->op];                                                                     \
    } while (0)
#define NEXT()                                                                                     \
    do {                                                                                           \
        ip++;                                                                                      \
        GO();                                                                                      \
    } while (0)

#define RD x[ip->rd]
#define A x[ip->rs1]
#define B x[ip->rs2]
#define IMM ((uint32_t)ip->imm)
#define SIGNED(v) ((int32_t)(v))

#define WRITE(operation, immediate, value, ...)                                                    \
    do {                                                                                           \
        const uint32_t result = (value);                                                           \
        RETIRE(operation, immediate, RD, result, __VA_ARGS__);                                     \
        RD = result;                                                                               \
    } while (0)
#define ALU(label, operation, value)                                                               \
    label:                                                                                         \
    WRITE(operation, ip->imm, value, );                                                            \
    NEXT();
#define BRANCH(label, operation, taken)                                                            \
    label:                                                                                         \
    RETIRE(operation, 4 * ip->imm, 0, 0, );                                                        \
    ip += (taken) ? ip->imm : 1;                                                                   \
    GO();
/* One comparison checks the bounds and, by the rotation, the alignment of the fast case. */
#define FIND(at, type, turn, slow)                                                                 \
    const uint32_t address = A + IMM, offset = address - RV32_RAM_BASE;                            \
    if (__builtin_expect(rotate_right(offset, turn) < ram_bytes >> (turn), 1)) {                   \
        (at) = ram + offset;                                                                       \
    } else {                                                                                       \
        if (((at) = slow(m, address, sizeof(type))) == NULL)                                       \
            goto trap;                                                                             \
        ram_bytes = fast_bytes(m);                                                                 \
    }
#define LOAD(label, operation, type, turn, convert)                                                \
    label : {                                                                                      \
        const uint8_t *from;                                                                       \
        type v;                                                                                    \
        FIND(from, type, turn, rv32_slow_load)                                                     \
        BEFORE_LOAD();                                                                             \
        memcpy(&v, from, sizeof v);                                                                \
        WRITE(operation, ip->imm, (uint32_t)(convert)v, .address = address & ~UINT32_C(3),         \
              .mem_before = word_around(from, address, sizeof v),                                  \
              .mem_after = word_around(from, address, sizeof v));                                  \
        NEXT();                                                                                    \
    }
#define STORE(label, operation, type, turn)                                                        \
    label : {                                                                                      \
        uint8_t *to;                                                                               \
        const type v = (type)B;                                                                    \
        FIND(to, type, turn, rv32_slow_store)                                                      \
        BEFORE_STORE();                                                                            \
        RETIRE(operation, ip->imm, 0, 0, .address = address & ~UINT32_C(3),                        \
               .mem_before = word_around(to, address, sizeof v),                                   \
               .mem_after = word_with(word_around(to, address, sizeof v), address, v, sizeof v));  \
        memcpy(to, &v, sizeof v);                                                                  \
        NEXT();                                                                                    \
    }

#if RV32_WATCHED
enum rv32_stop rv32_run_watched(struct rv32_machine *m, uint64_t clk_end, struct rv32_watch *w)
#elif RV32_METERED
static enum rv32_stop run_metered(struct rv32_machine *m, uint64_t clk_end,
                                  struct rv32_meter *meter)
#elif RV32_LOGGED
static enum rv32_stop run_logged(struct rv32_machine *m, uint64_t clk_end,
                                 const struct rv32_watch *w)
#else
static enum rv32_stop run_plain(struct rv32_machine *m, uint64_t clk_end)
#endif
{
    static const void *const TARGETS[LOOP_OP_COUNT] = {
        [RV32_ILLEGAL] = &&illegal, [RV32_LUI] = &&lui,         [RV32_AUIPC] = &&illegal,
        [RV32_JAL] = &&jal,         [RV32_JALR] = &&jalr,       [RV32_BEQ] = &&beq,
        [RV32_BNE] = &&bne,         [RV32_BLT] = &&blt,         [RV32_BGE] = &&bge,
        [RV32_BLTU] = &&bltu,       [RV32_BGEU] = &&bgeu,       [RV32_LB] = &&lb,
        [RV32_LH] = &&lh,           [RV32_LW] = &&lw,           [RV32_LBU] = &&lbu,
        [RV32_LHU] = &&lhu,         [RV32_SB] = &&sb,           [RV32_SH] = &&sh,
        [RV32_SW] = &&sw,           [RV32_ADDI] = &&addi,       [RV32_SLTI] = &&slti,
        [RV32_SLTIU] = &&sltiu,     [RV32_XORI] = &&xori,       [RV32_ORI] = &&ori,
        [RV32_ANDI] = &&andi,       [RV32_SLLI] = &&slli,       [RV32_SRLI] = &&srli,
        [RV32_SRAI] = &&srai,       [RV32_ADD] = &&add,         [RV32_SUB] = &&sub,
        [RV32_SLL] = &&sll,         [RV32_SLT] = &&slt,         [RV32_SLTU] = &&sltu,
        [RV32_XOR] = &&xor,         [RV32_SRL] = &&srl,         [RV32_SRA] = &&sra,
        [RV32_OR] = && or,          [RV32_AND] = &&and,         [RV32_MUL] = &&mul,
        [RV32_MULH] = &&mulh,       [RV32_MULHSU] = &&mulhsu,   [RV32_MULHU] = &&mulhu,
        [RV32_ECALL] = &&ecall,     [RV32_EBREAK] = &&ebreak,   [RV32_ENTER] = &&enter,
        [LOOP_END] = &&end,         [LOOP_JAL_OUT] = &&jal_out, [LOOP_BRANCH_OUT] = &&branch_out};
    uint32_t *const x = m->x;
    uint8_t *const ram = m->ram;
    uint32_t ram_bytes = m->ram_bytes;
    const uint32_t text_address = m->text_address;
    const uint32_t text_words = m->text_words;
    const struct rv32_insn *const code = m->code;
    const struct rv32_insn *ip;
    uint64_t left = clk_end > m->clk ? clk_end - m->clk : 0;
#if RV32_WATCHED
    struct rv32_row row = {.word = 0};
#elif RV32_LOGGED
    void *const self = w->self;
#endif

    if (left == 0)
        return m->stop = RV32_STOP_LIMIT;
    ip = code + (m->pc - text_address) / 4;
    GO();

    ALU(lui, RV32_LUI, IMM)
    ALU(addi, RV32_ADDI, A + IMM)
    ALU(slti, RV32_SLTI, SIGNED(A) < ip->imm)
    ALU(sltiu, RV32_SLTIU, A < IMM)
    ALU(xori, RV32_XORI, A ^ IMM)
    ALU(ori, RV32_ORI, A | IMM)
    ALU(andi, RV32_ANDI, A & IMM)
    ALU(slli, RV32_SLLI, A << IMM)
    ALU(srli, RV32_SRLI, A >> IMM)
    ALU(srai, RV32_SRAI, shift_right_signed(A, IMM))
    ALU(add, RV32_ADD, A + B)
    ALU(sub, RV32_SUB, A - B)
    ALU(sll, RV32_SLL, A << (B & 31))
    ALU(slt, RV32_SLT, SIGNED(A) < SIGNED(B))
    ALU(sltu, RV32_SLTU, A < B)
    ALU(xor, RV32_XOR, A ^ B)
    ALU(srl, RV32_SRL, A >> (B & 31))
    ALU(sra, RV32_SRA, shift_right_signed(A, B & 31))
    ALU(or, RV32_OR, A | B)
    ALU(and, RV32_AND, A & B)
    ALU(mul, RV32_MUL, A * B)
    ALU(mulh, RV32_MULH, (uint32_t)((uint64_t)((int64_t)SIGNED(A) * SIGNED(B)) >> 32))
    ALU(mulhsu, RV32_MULHSU, (uint32_t)((uint64_t)((int64_t)SIGNED(A) * (int64_t)B) >> 32))
    ALU(mulhu, RV32_MULHU, (uint32_t)((uint64_t)A * B >> 32))

    BRANCH(beq, RV32_BEQ, A == B)
    BRANCH(bne, RV32_BNE, A != B)
    BRANCH(blt, RV32_BLT, SIGNED(A) < SIGNED(B))
    BRANCH(bge, RV32_BGE, SIGNED(A) >= SIGNED(B))
    BRANCH(bltu, RV32_BLTU, A < B)
    BRANCH(bgeu, RV32_BGEU, A >= B)

    LOAD(lb, RV32_LB, uint8_t, 0, int8_t)
    LOAD(lh, RV32_LH, uint16_t, 1, int16_t)
    LOAD(lw, RV32_LW, uint32_t, 2, uint32_t)
    LOAD(lbu, RV32_LBU, uint8_t, 0, uint8_t)
    LOAD(lhu, RV32_LHU, uint16_t, 1, uint16_t)
    STORE(sb, RV32_SB, uint8_t, 0)
    STORE(sh, RV32_SH, uint16_t, 1)
    STORE(sw, RV32_SW, uint32_t, 2)

jal:
    WRITE(RV32_JAL, 4 * ip->imm, text_address + 4 * (uint32_t)(ip - code + 1), );
    ip += ip->imm;
    GO();

jalr : {
    /* The manual clears bit 0 of the sum; bit 1 is what misaligns. */
    uint32_t target = (A + IMM) & ~UINT32_C(1);
    uint32_t index = rotate_right(target - text_address, 2);
    if (__builtin_expect(index >= text_words, 0)) {
        stop_jump(m, target);
        goto trap;
    }
    WRITE(RV32_JALR, ip->imm, text_address + 4 * (uint32_t)(ip - code + 1), );
    ip = code + index;
    GO();
}

ecall : {
    COUNT(RV32_ECALL);
    m->pc = text_address + 4 * (uint32_t)(ip - code);
    m->clk = clk_end - left - 1;
    uint32_t rows = rv32_call_rows(m);
    if (rows == 0)
        return m->stop;
    if (rows > left)
        return m->stop = RV32_STOP_LIMIT;
    if (rv32_points_wait(m))
        rv32_points_before_call(m);
#if RV32_WATCHED
    watch_call(m, w, rows, false);
#elif RV32_LOGGED
    w->call(self, m, x[17], rows, false);
#elif RV32_METERED
    meter->call(meter->self, m, rows);
#endif
    bool on = rv32_call_run(m, WATCH, &rows);
    if (!on && m->stop != RV32_STOP_HALT)
        return m->stop;
    SPEND(rows);
    m->calls[x[17]]++;
    m->call_rows += rows;
#if RV32_WATCHED
    watch_call(m, w, rows, true);
#elif RV32_LOGGED
    w->call(self, m, x[17], rows, true);
#endif
    ram_bytes = fast_bytes(m);
    if (on)
        NEXT();
    /* Halted: pc stays at the ecall, which has executed. */
    m->clk += 1 + (uint64_t)rows;
#if RV32_WATCHED
    watch_end(m, ip, w, &row);
#endif
    return m->stop;
}

#if RV32_LOGGED
enter:
branch_out:
    m->stop = RV32_STOP_LIMIT;
    goto trap;
#else
enter : {
    COUNT(RV32_ENTER);
    m->clk = clk_end - left - 1;
    if (rv32_points_wait(m))
        rv32_points_settle(m);
    const uint32_t clks = rv32_slice_run(m, WATCH);
    if (clks == 0)
        goto trap;
    SPEND(clks);
    NEXT();
}

branch_out:
    COUNT(RV32_BEQ);
    /* rd holds the condition's funct3; imm is in bytes here. */
    if (branch_taken(ip->rd, A, B)) {
        stop_jump(m, text_address + 4 * (uint32_t)(ip - code) + IMM);
        goto trap;
    }
    NEXT();
#endif

illegal: /* only rv32_strict_begin gives it an immediate */
    m->stop = ip->imm == 0 ? RV32_STOP_ILLEGAL : RV32_STOP_REGISTER;
    m->fault = fetched_word(m, ip);
    goto trap;
ebreak:
    m->stop = RV32_STOP_BREAK;
    m->fault = fetched_word(m, ip);
    goto trap;
end:
    m->stop = RV32_STOP_PC;
    m->fault = text_address + 4 * text_words;
    goto trap;
jal_out:
    stop_jump(m, text_address + 4 * (uint32_t)(ip - code) + IMM);
    goto trap;

trap:
    left++; /* the instruction at fault did not happen */
    goto leave;
limit:
    m->stop = RV32_STOP_LIMIT;
leave:
    m->pc = text_address + 4 * (uint32_t)(ip - code);
    m->clk = clk_end - left;
    return m->stop;
}

#undef ROW_BEGIN
#undef ROW_END
#undef COUNT
#undef BEFORE_LOAD
#undef BEFORE_STORE
#undef RETIRE
#undef WATCH
#undef SPEND
#undef GO
#undef NEXT
#undef RD
#undef A
#undef B
#undef IMM
#undef SIGNED
#undef WRITE
#undef ALU
#undef FIND
#undef BRANCH
#undef LOAD
#undef STORE
