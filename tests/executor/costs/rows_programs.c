/* Native programs: a loop of each kind of instruction, and what a frame costs. */
#include "tests/executor/costs/cost.h"
#include "tests/executor/program/assemble.h"

#define REPEATS 200u
#define AT_STORING 0x5700u
#define RA 1
#define CALLS(at) "0 0 0 0 0 " #at " GAS CALL POP"

static void put(struct chain *c, uint64_t at, struct td_bytes code)
{
    const struct td_addr a = world_addr(at);
    chain_put(c, &a, 1, code);
}

/* The program at 0xf1 has `word` REPEATS times, and the one at 0xf0 lacks only that. */
static void put_repeated(struct chain *c, uint32_t word, uint32_t opcode)
{
    uint32_t text[REPEATS + 6] = {LUI(A0, EXEC_PROGRAM_MEMORY), ADDI(T0, 0, -1), ADDI(T1, 0, 1),
                                  ADDI(A7, 0, opcode)};
    for (uint32_t count = 0; count <= REPEATS; count += REPEATS) {
        for (uint32_t i = 0; i < count; i++)
            text[4 + i] = word;
        text[4 + count] = ADDI(A7, 0, EXEC_OP_STOP);
        text[5 + count] = ECALL;
        put(c, 0xf0 + (count > 0), assemble(1, text, (6 + count) * sizeof *text, NULL, 0));
    }
}

/* clang-format off */
#define INSTRUCTIONS(X) \
    X(sra, R_TYPE(32, 5, 7, T0, T1), 0)    X(mulhsu, R_TYPE(1, 2, 7, T0, T1), 0) \
    X(lh, I_TYPE(0x03, 1, 7, A0, 2), 0)    X(sh, I_TYPE(0x23, 1, 2, A0, T0), 0) \
    X(blt, I_TYPE(0x63, 4, 4, T0, T1), 0)  X(jal, I_TYPE(0x6f, 0, 7, 0, 4), 0) \
    X(remu, R_TYPE(1, 7, 7, T0, T1), 0)    X(ecall_GAS, ECALL, EXEC_OP_GAS) \
    X(ecall_MULMOD, ECALL, EXEC_OP_MULMOD) X(ecall_LOG4, ECALL, EXEC_OP_LOG4) \
    X(ecall_CALL, ECALL, EXEC_OP_CALL)
/* clang-format on */
#define GENESIS(name, word, opcode)                                                                \
    static void genesis_##name(struct chain *c, const struct cost_row *row)                        \
    {                                                                                              \
        (void)row;                                                                                 \
        put_repeated(c, word, opcode);                                                             \
    }
#define ROW(id, word, opcode)                                                                      \
    {.name = "200 times " #id,                                                                     \
     .n = 2,                                                                                       \
     .body = CALLS(0xf1),                                                                          \
     .against = CALLS(0xf0),                                                                       \
     .genesis = genesis_##id},

INSTRUCTIONS(GENESIS)

/* 0xf3 calls itself until its gas is gone, so that every page is new to the segment. */
static void genesis_frames(struct chain *c, const struct cost_row *row)
{
    struct td_bytes data = assemble(16, TEXT(ECALL), NULL, 0);
    (void)row;
    header_of(data)->data_address++;
    data.len += header_of(data)->data_bytes = 60000;
    put(c, 0xf0, assemble(1, TEXT(ECALL), NULL, 0));
    put(c, 0xf1, data);
    put(c, 0xf3, assemble(256, TEXT(HOST(CALL, 0), HOST(STOP, 0)), DATA(UINT64_MAX, 0xf3)));
}

static void genesis_long(struct chain *c, const struct cost_row *row)
{
    enum { WORDS = 15000 };
    static uint32_t text[WORDS];
    for (uint32_t i = 1; i < WORDS - 1; i++)
        text[i] = R_TYPE(1, 2, 7, T0, T1);
    text[WORDS - 1] = ECALL;
    for (uint32_t i = 1; i <= 2u * row->n; i++) {
        text[0] = ADDI(T0, 0, i);
        put(c, 0xf0 + i, assemble(1, text, sizeof text, NULL, 0));
    }
}

static void fill_nested(struct chain *c, uint32_t n)
{
    struct exec_tx tx = chain_tx(c, 0, 0);
    tx.to = world_addr(0xf3);
    tx.gas_limit = 40000 + UINT64_C(35000) * n;
    cost_send(c, &tx, 0);
}

/* Appends stores of T1 to every second line but in the memory's first and last 2 KiB.  That
 * changes every inner node of the memory tree with the fewest instructions. */
static uint32_t *put_stores(uint32_t *at)
{
    for (uint32_t page = 1; page < EXEC_PROGRAM_PAGES_MAX; page++) {
        *at++ = LUI(A0, EXEC_PROGRAM_MEMORY + page * EXEC_PROGRAM_PAGE_BYTES);
        *at++ = I_TYPE(0x67, 0, RA, T0, 8); /* jalr */
    }
    return at;
}

/* AT_STORING + i stores, calls the one below it, and stores again in a later segment. */
static void genesis_storing(struct chain *c, const struct cost_row *row)
{
    enum { STORES = EXEC_PROGRAM_PAGE_BYTES / 32 };
    const uint32_t call[] = {HOST(CALL, 0), ADDI(T1, 0, 2)}, stop[] = {HOST(STOP, 0)};
    uint32_t text[2048] = {LUI(T0, EXEC_PROGRAM_TEXT), JALR(T0, 4 * (STORES + 3))}, *at = text + 2;
    for (uint32_t i = 0; i < STORES; i++)
        *at++ = I_TYPE(0x23, 0, 0, A0, 32 * i | T1); /* sb, on both sides of A0 */
    *at++ = JALR(RA, 0);
    *at++ = ADDI(T1, 0, 1);
    at = memcpy(put_stores(at), call, sizeof call);
    at = memcpy(put_stores(at + sizeof call / sizeof *call), stop, sizeof stop);
    for (uint32_t i = 1; i <= 2u * row->n; i++)
        put(c, AT_STORING + i,
            assemble(EXEC_PROGRAM_PAGES_MAX, text, (size_t)(at - text) * sizeof *at + sizeof stop,
                     DATA(UINT64_MAX, AT_STORING + i - 1u)));
}

static void fill_storing(struct chain *c, uint32_t n)
{
    struct exec_tx tx = chain_tx(c, 0, 0);
    tx.to = world_addr(AT_STORING + n);
    tx.gas_limit = EXEC_TX_GAS_MAX;
    cost_send(c, &tx, 0);
}

/* The guest compares it with the witness's copy, from an address that is not aligned. */
static void fill_creations(struct chain *c, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        struct exec_tx tx = chain_tx(c, i, 0);
        tx.is_create = true;
        tx.data = assemble(8, TEXT(ECALL, i), NULL, 0);
        tx.data.len += header_of(tx.data)->data_bytes = 30000;
        tx.gas_limit = 7000000;
        cost_send(c, &tx, i);
    }
}

struct cost_table cost_program_rows(void)
{
    static const struct cost_row ROWS[] = {
        {.name = "a program's frame",
         .n = 8,
         .body = CALLS(0xf0),
         .against = "",
         .genesis = genesis_frames},
        {.name = "with 60,000 bytes of data",
         .n = 2,
         .body = CALLS(0xf1),
         .against = "",
         .genesis = genesis_frames},
        {.name = "with 256 new pages", .n = 2, .genesis = genesis_frames, .fill = fill_nested},
        {.name = "with 256 new pages, written before and after a call",
         .n = 8,
         .with = COST_SEGMENTS,
         .genesis = genesis_storing,
         .fill = fill_storing},
        {.name = "with 60,000 bytes of text never seen, all run",
         .n = 2,
         .with = COST_DEEP,
         .body = "0 0 0 0 0 DUP6 0xf0 ADD GAS CALL POP",
         .against = "",
         .genesis = genesis_long},
        {.name = "creation of 30,000 bytes", .n = 2, .fill = fill_creations},
        INSTRUCTIONS(ROW)};
    return (struct cost_table){"Native programs", ROWS, sizeof ROWS / sizeof ROWS[0]};
}
