/* Random programs are created and called in blocks, which the guest must state alike.  Their
 * registers reach the storage, and their gas and units the fees.
 *
 *     test_guest_programs GUEST.elf BLOCKS */
#include <stdio.h>
#include <stdlib.h>

#include "tests/executor/block/guest.h"
#include "tests/executor/evm/world.h"
#include "tests/executor/program/assemble.h"

#define FACTORY 0xfac7u
#define BODY 40u
/* Creates its calldata from an odd address, and calls that twice, first with its value as the gas.
 */
#define FACTORY_CODE                                                                               \
    "CALLDATASIZE 0 1 CALLDATACOPY CALLDATASIZE 1 0 CREATE 0 0 0 0 0 DUP6 CALLVALUE CALL POP 0 0 " \
    "0 0 0 DUP6 90000 CALL @ok JUMPI STOP ok: 0 0 LOG0"

static struct td_rng rng;

static void shorten(uint32_t *limit)
{
    *limit %= 1 + (uint32_t)(td_rng_u64(&rng) % 23);
}

static void lengthen(uint32_t *limit)
{
    *limit = RV32_SLICE_MAX;
}

static struct td_bytes random_program(void)
{
    static const uint32_t END[] = {HOST(KECCAK256, 11), HOST(SSTORE, 10), HOST(STOP, 0)};
    uint32_t text[128] = {NO_CONSTRUCTOR, LUI(T0, EXEC_PROGRAM_MEMORY)}, count = 3;
    uint64_t data[13] = {[11] = WORD_AT(0), 320};
    for (size_t i = 0; i < 8; i++)
        data[i] = td_rng_u64(&rng) % 64 + (td_rng_u64(&rng) % 2 ? EXEC_PROGRAM_MEMORY : 0);
    while (count < BODY) {
        const uint64_t r = td_rng_u64(&rng);
        const uint32_t call[] = {HOST_NUMBER(r & 256 ? r % 0x5f : r % 16 | 0xf0, 0)};
        if (r >> 58 == 0) {
            memcpy(text + count, call, sizeof call);
            count += 4;
        }
        text[count++] = random_instruction(&rng);
    }
    for (uint32_t i = 0; i < 8; i++)
        text[count++] = SW(6 + i, T0, 256 + 4 * i);
    memcpy(text + count, END, sizeof END);
    return assemble(1, text, sizeof(uint32_t) * count + sizeof END, data, 13);
}

static void send(struct chain *c, uint32_t key, const struct td_addr *to, struct td_bytes data)
{
    struct exec_tx tx = chain_tx(c, key, chain_nonce(c, key));
    tx.is_create = to == NULL;
    tx.to = to != NULL ? *to : (struct td_addr){{0}};
    tx.data = data;
    tx.gas_limit = data.len > EXEC_CODE_BYTES_MAX ? EXEC_TX_GAS_MAX : 500000;
    tx.value = exec_u256_of(165 + td_rng_u64(&rng) % 40);
    chain_sign(c, &tx, key);
    chain_add(c, &tx);
}

static bool guest_agrees(const struct guest *g, struct chain *c)
{
    const struct exec_statement want = chain_run_statement(c);
    const struct guest_outcome got = guest_run_both_forms(g, c, false);
    chain_run_begin(c);
    return guest_states(&got, &want) && got.user_instructions > 0;
}

static bool random_programs_agree(struct guest *g, struct chain *c, size_t blocks)
{
    const struct td_addr factory = world_addr(FACTORY);
    size_t completed = 0;
    bool same = true;
    for (size_t i = 0; i < blocks && same; i++) {
        for (uint32_t key = 0; key < CHAIN_KEYS; key++)
            send(c, key, &factory, random_program());
        chain_block(c, false);
        for (uint32_t key = 0; key < CHAIN_KEYS; key++)
            completed += c->l.result.txs[key].receipt.log_count > 0;
        g->before_slice = i % 2 == 0 ? shorten : NULL;
        same = guest_agrees(g, c);
    }
    printf("%zu of %zu programs ran to their end\n", completed, blocks * CHAIN_KEYS);
    return same && completed > 2 * blocks && completed < 7 * blocks;
}

/* The largest code and memory.  Its constructor faults unless it has an argument. */
static bool an_old_program_agrees(const struct guest *g, struct chain *c)
{
    struct td_bytes init =
        assemble(256, TEXT(HOST(CALLDATASIZE, 0), LW(A0, A0, 0), ADDI(A7, A0, -1), ECALL), NULL, 0);
    const struct td_bytes one = td_bytes_of("1", 1);
    header_of(init)->data_bytes = EXEC_PROGRAM_BYTES_MAX - (uint32_t)init.len;
    send(c, 0, NULL, td_bytes_of(init.ptr, EXEC_PROGRAM_BYTES_MAX + 1));
    chain_block(c, true);
    const struct td_addr program = c->l.result.txs[0].receipt.created;
    bool good = c->l.result.txs[0].receipt.success && guest_agrees(g, c);
    /* After a failed creation of the same code, the block has it from there. */
    send(c, 0, NULL, td_bytes_of(init.ptr, EXEC_PROGRAM_BYTES_MAX));
    send(c, 1, &program, one);
    chain_block(c, true);
    good = good && c->l.result.txs[0].receipt.status == EXEC_FAULT_HOST_CALL &&
           c->l.result.txs[1].receipt.success && guest_agrees(g, c);
    const struct exec_inbox_op forced = {.to = program, .gas_limit = 500000, .data = one};
    chain_escape(c, &(struct exec_round){.time = c->l.cursor.ts_ms / 1000 + 1, .limit = 1},
                 &forced);
    return good && c->l.result.txs[0].receipt.success &&
           c->l.result.txs[0].receipt.gas_used > 40000 && guest_agrees(g, c);
}

static struct td_addr deploy(struct chain *c, struct td_bytes code)
{
    send(c, 0, NULL, code);
    chain_block(c, false);
    return c->l.result.txs[0].receipt.created;
}

static bool loops_and_jumps_out_agree(struct guest *g, struct chain *c)
{
    const struct td_addr factory = world_addr(FACTORY);
    size_t count;
    for (uint32_t key = 0; key < CHAIN_KEYS; key++) /* with an offset of 1, the text plus p */
        send(c, key, &factory,
             assemble(
                 1,
                 TEXT(NO_CONSTRUCTOR, LUI(T0, key < 4 ? 0x2000000 : 0x80000000), JALR(T0, key % 4)),
                 NULL, 0));
    chain_block(c, false);
    const struct td_addr endless = deploy(c, assemble(1, TEXT(NO_CONSTRUCTOR, 0x6f), NULL, 0));
    send(c, 0, &endless, td_bytes_of(assemble(1, TEXT(0), NULL, 0).ptr, EXEC_CODE_BYTES_MAX + 1));
    chain_block(c, false);
    const uint32_t *words = chain_run_words(c, &count);
    g->before_slice = lengthen;
    const enum rv32_stop unpaid = guest_run(g, words, count, false).stop;
    g->before_slice = NULL;
    return unpaid == RV32_STOP_BREAK && c->l.result.txs[0].receipt.cap == EXEC_CAP_INSTRUCTIONS &&
           guest_agrees(g, c);
}

/* The block has one code, whose last word it never uses.  No change of that word gives an output,
 * though the witness calls it a copy. */
static bool refuses_other_code(const struct guest *g, struct chain *c)
{
    struct exec_run_start start;
    struct exec_witness w;
    size_t count, at;
    const uint32_t *words = chain_run_words(c, &count);
    TD_ASSERT(exec_run_get_start(&start, &at, words, count) == TD_OK &&
              exec_witness_open(&w, words + at + 1, words[at + 3]) == TD_OK);
    ((uint32_t *)(uintptr_t)w.code_words)[w.count[EXEC_WITNESS_CODE_WORDS] - 1]++;
    ((struct exec_witness_code *)(uintptr_t)w.codes)->account = EXEC_WITNESS_COPY;
    const enum rv32_stop stop = guest_run(g, words, count, false).stop;
    chain_run_begin(c);
    return w.count[EXEC_WITNESS_CODES] == 1 && stop == RV32_STOP_BREAK;
}

static bool a_false_copy_is_refused(const struct guest *g, struct chain *c)
{
    const struct td_addr program = deploy(c, assemble(1, TEXT(ECALL, 0), NULL, 0));
    const bool when_made = refuses_other_code(g, c);
    send(c, 0, &program, (struct td_bytes){0});
    chain_block(c, false);
    return refuses_other_code(g, c) && when_made;
}

/* Returns how many of the four parts pass. */
static int parts_passed(struct guest *g, uint32_t version, size_t blocks)
{
    const struct td_addr factory = world_addr(FACTORY);
    struct world *assembler = world_new();
    struct chain *c = chain_new_at(version - 1u);
    c->l.slopes = false; /* the image has chips */
    for (uint32_t key = 0; key < CHAIN_KEYS; key++)
        chain_put(c, &c->addr[key], 1000, (struct td_bytes){0});
    chain_put(c, &factory, 0, world_code(assembler, FACTORY_CODE));
    chain_genesis(c);
    chain_block(c, true);
    c->version = version;
    chain_run_begin(c);
    int passed = random_programs_agree(g, c, blocks);
    passed += loops_and_jumps_out_agree(g, c);
    passed += a_false_copy_is_refused(g, c);
    passed += an_old_program_agrees(g, c);
    chain_free(c);
    world_free(assembler);
    return passed;
}

int main(int argc, char **argv)
{
    struct guest g;
    int passed = 0, all = 0;
    if (argc != 3)
        return 64;
    guest_load(&g, argv[1]);
    td_rng_init(&rng, 3);
    for (uint32_t version = TD_PROTOCOL_ENVELOPES; version <= EXEC_VERSION_MAX; version++, all += 4)
        passed += parts_passed(&g, version, strtoul(argv[2], NULL, 10));
    printf("%d passed, %d failed, 0 skipped\n", passed, all - passed);
    guest_free(&g);
    return passed != all;
}
