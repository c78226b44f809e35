/* The guest has its own stack operations, arithmetic and code analysis.  Each test runs programs
 * natively and in the guest; their results reach the state, so both must state the same.
 *
 *     test_guest_evm GUEST.elf */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "tests/executor/block/guest.h"
#include "tests/executor/evm/world.h"

#define PROGRAM 0xc0deu
#define CODES 0xb00000u
#define CODE_COUNT 160u
#define TABLE_WORDS 28u

static struct guest guest;
static struct world *assembler;
static struct td_rng rng;

static struct chain *begin(uint32_t version)
{
    struct chain *c = version == 1 ? chain_new() : chain_new_at(version);
    c->l.slopes = false; /* the image has chips */
    c->l.params.native_limit = UINT64_C(1) << 27;
    c->l.params.prices.tx_native_max = UINT64_C(1) << 26;
    chain_put(c, &c->addr[0], 1000, td_bytes_of(NULL, 0));
    return c;
}

/* Call `program` with `data`; true if it succeeds natively and the guest agrees.  Frees c. */
static bool agree(struct chain *c, const char *program, struct td_bytes data)
{
    const struct td_addr to = world_addr(PROGRAM);
    chain_put(c, &to, 0, world_code(assembler, program));
    chain_genesis_any(c);
    chain_run_begin(c);
    struct exec_tx tx = chain_tx(c, 0, 0);
    tx.to = to;
    tx.gas_limit = EXEC_TX_GAS_MAX;
    tx.data = data;
    chain_sign(c, &tx, 0);
    chain_add(c, &tx);
    chain_block(c, true);
    const struct exec_tx_result *x = &c->l.result.txs[0];
    const struct exec_statement want = chain_run_statement(c);
    size_t counts[2];
    uint32_t *rewritten = chain_run_rewritten(c, &counts[1], true);
    const uint32_t *forms[2] = {chain_run_words(c, &counts[0]), rewritten};
    bool same = x->verdict == EXEC_TX_OK && x->receipt.success;
    for (uint32_t tables = 0; tables < 2;
         tables++) { /* a prover may leave any opcode to software */
        guest.evm_steps = tables * RV32_EVM_STEPS_MAX;
        const struct guest_outcome got = guest_run(&guest, forms[tables], counts[tables], false);
        same = same && guest_states(&got, &want);
    }
    free(rewritten);
    chain_free(c);
    return same;
}

/* Edges of limbs, of shift counts and of the quotient's two cases; then limbs at random. */
static void fill_table(uint8_t table[TABLE_WORDS][32])
{
    static const uint64_t ALL = UINT64_MAX, TOP = UINT64_C(1) << 63;
    const struct exec_u256 edges[] = {{{0}},
                                      {{1}},
                                      {{2}},
                                      {{7}},
                                      {{30}},
                                      {{31}},
                                      {{32}},
                                      {{131}},
                                      {{255}},
                                      {{256}},
                                      {{UINT32_MAX}},
                                      {{UINT64_C(1) << 32}},
                                      {{0, 1}},
                                      {{ALL, ALL}},
                                      {{0, 0, 1}},
                                      {{1, 0, 1}},
                                      {{0, 0, 0, TOP}},
                                      {{ALL, ALL, ALL, ALL}},
                                      {{ALL - 1u, ALL, ALL, ALL}},
                                      {{ALL, ALL, ALL, TOP - 1u}}};
    const uint32_t edge_count = sizeof edges / sizeof edges[0];
    for (uint32_t i = 0; i < edge_count; i++)
        exec_u256_to_be(table[i], &edges[i]);
    for (uint32_t i = edge_count; i < TABLE_WORDS; i++) {
        for (uint32_t at = 0; at < 32; at += 4) {
            const uint64_t r = td_rng_u64(&rng);
            const uint32_t limb = r % 4u == 0 ? 0 : r % 4u == 1 ? UINT32_MAX : (uint32_t)(r >> 32);
            memcpy(table[i] + at, &limb, sizeof limb);
        }
    }
}

/* Every pair of the table; the third operand, below them, is chosen by both.  Each result and what
 * lies below it on the stack is hashed into slot 0. */
static bool opcode_agrees(const char *op, uint32_t version)
{
    uint8_t table[TABLE_WORDS][32];
    char text[512];
    const bool ternary = strcmp(op, "ADDMOD") == 0 || strcmp(op, "MULMOD") == 0;
    const uint32_t words = version == 1 ? 12 : TABLE_WORDS; /* version 1's EXP is dear */
    fill_table(table);
    snprintf(text, sizeof text,
             "CALLDATASIZE i: 32 SWAP1 SUB CALLDATASIZE j: 32 SWAP1 SUB "
             "CALLDATASIZE DUP2 DUP4 DUP1 ADD ADD MOD CALLDATALOAD DUP2 CALLDATALOAD DUP4 "
             "CALLDATALOAD %s 33 MSTORE %s 97 0 KECCAK256 1 MSTORE "
             "DUP1 @j JUMPI POP DUP1 @i JUMPI 1 MLOAD 0 SSTORE",
             op, ternary ? "" : "65 MSTORE");
    return agree(begin(version), text, td_bytes_of(table[TABLE_WORDS - words], (size_t)32 * words));
}

/* A code jumps to the place that its caller names.  The rest is PUSHes, JUMPDESTs and STOPs, of
 * every length around the guest's strides, and mostly ends within a PUSH. */
static void put_code(struct chain *c, uint32_t i)
{
    static const uint8_t OTHERS[] = {0x5b, 0x5b, 0x5b, 0x00, 0x00, 0x60, 0x60, 0x61, 0x5f, 0x80};
    uint8_t code[3u + CODE_COUNT] = {0x5f, 0x35, 0x56}; /* PUSH0 CALLDATALOAD JUMP */
    const struct td_addr a = world_addr(CODES + i);
    for (uint32_t at = 3; at < 3u + i; at++) {
        const uint64_t r = td_rng_u64(&rng);
        code[at] = r % 16u == 0 ? (uint8_t)(0x60u + (r >> 32) % 32u) : OTHERS[(r >> 32) % 10u];
    }
    chain_put(c, &a, 0, td_bytes_of(code, 3u + i));
}

/* Every place of every code, and two behind its end; the outcomes and their gas go into slot 0. */
static bool jumps_agree(void)
{
    struct chain *c = begin(2);
    for (uint32_t i = 1; i <= CODE_COUNT; i++)
        put_code(c, i);
    return agree(c,
                 "0 160 i: DUP1 5 ADD j: DUP1 0 MSTORE 0 0 32 0 DUP6 0xb00000 ADD 200 STATICCALL "
                 "GAS ADD DUP4 3 MUL ADD SWAP3 POP 1 SWAP1 SUB DUP1 @j JUMPI "
                 "POP 1 SWAP1 SUB DUP1 @i JUMPI POP 0 SSTORE",
                 td_bytes_of(NULL, 0));
}

static bool pushes_agree(void)
{
    char text[2048];
    int at = 0;
    for (unsigned n = 1; n <= 32; n++) {
        at += snprintf(text + at, sizeof text - (size_t)at, "0 NOT POP PUSH%u .", n);
        for (unsigned i = 0; i < n; i++)
            at += snprintf(text + at, sizeof text - (size_t)at, "%02x", 0x81u + i);
        at += snprintf(text + at, sizeof text - (size_t)at, " %u SSTORE ", n);
        TD_ASSERT((size_t)at < sizeof text);
    }
    return agree(begin(2), text, td_bytes_of(NULL, 0));
}

/* Whatever becomes of the callee, its caller goes on. */
static bool callee_agrees(const char *body)
{
    struct chain *c = begin(2);
    const struct td_addr a = world_addr(CODES);
    chain_put(c, &a, 0, world_code(assembler, body));
    return agree(c, "0 0 0 0 0 0xb00000 50000 CALL GAS ADD 0 SSTORE", td_bytes_of(NULL, 0));
}

/* The guest has a cache for hashes of 64 bytes.  Its first input here is 64 zeros, which an unused
 * entry holds too.  Then each bit is set alone, which mostly keeps the entry, and cleared again,
 * at each alignment and with a byte more and less.  The sum of all hashes goes into slot 0. */
static bool cached_hashes_agree(uint32_t version)
{
#define ADD_HASH(len) " 3 MUL " #len " 256 MLOAD KECCAK256 ADD "
#define SET_BIT(bit) " " bit " DUP3 7 AND SHL DUP3 3 SHR 256 MLOAD ADD MSTORE8 "
    return agree(begin(version),
                 "0 a: 0 SWAP1 b:" ADD_HASH(64) SET_BIT("1") ADD_HASH(64) ADD_HASH(64)
                     SET_BIT("0") "SWAP1 1 ADD SWAP1 DUP2 512 GT @b JUMPI SWAP1 POP" ADD_HASH(63)
                         ADD_HASH(65) "256 MLOAD 1 ADD DUP1 256 MSTORE 5 GT @a JUMPI 0 SSTORE",
                 td_bytes_of(NULL, 0));
}

static uint32_t passed, failed;

static void count(bool ok, const char *name)
{
    if (!ok)
        printf("FAIL %s\n", name);
    passed += ok;
    failed += !ok;
}

int main(int argc, char **argv)
{
    static const char *const OPS[] = {
        "ADD",        "SUB", "MUL", "DIV", "SDIV", "MOD", "SMOD", "ADDMOD", "MULMOD", "EXP",
        "SIGNEXTEND", "LT",  "GT",  "SLT", "SGT",  "EQ",  "BYTE", "SHL",    "SHR",    "SAR"};
    /* Across every step of the stack, to its limit, with and without fused opcodes. */
    static const char *const DEEP[] = {"l: 0 @l JUMP", "l: 0 1 DUP1 @l JUMPI",
                                       "1 l: DUP1 0 ISZERO @l JUMPI"};
    /* 4 GiB of memory: more gas and units than 32 bits hold. */
    static const char *const HUGE[] = {"0xffffff00 MLOAD", "0xffffffff MLOAD",
                                       "0xffffff00 0 RETURN", "0xffffff00 0 KECCAK256"};
    if (argc < 2)
        return 64;
    guest_load(&guest, argv[1]);
    assembler = world_new();
    td_rng_init(&rng, 1);
    for (size_t i = 0; i < sizeof OPS / sizeof OPS[0]; i++)
        count(opcode_agrees(OPS[i], 1) && opcode_agrees(OPS[i], 2) &&
                  opcode_agrees(OPS[i], EXEC_VERSION_MAX),
              OPS[i]);
    for (size_t i = 0; i < sizeof HUGE / sizeof HUGE[0]; i++)
        count(callee_agrees(HUGE[i]), HUGE[i]);
    for (size_t i = 0; i < sizeof DEEP / sizeof DEEP[0]; i++)
        count(callee_agrees(DEEP[i]), DEEP[i]);
    count(callee_agrees("1 l: DUP1 DUP1 MSTORE 177 ADD DUP1 30000 GT @l JUMPI"), "memory grows");
    count(callee_agrees("l: MSIZE 500 ADD MLOAD POP @l JUMP"), "memory grows until gas ends");
    count(cached_hashes_agree(1) && cached_hashes_agree(EXEC_VERSION_MAX), "hashes of 64 bytes");
    count(jumps_agree(), "jump destinations");
    count(pushes_agree(), "PUSH1 to PUSH32");
    printf("%u passed, %u failed, 0 skipped\n", passed, failed);
    world_free(assembler);
    guest_free(&guest);
    return failed == 0 ? 0 : 1;
}
