#define _GNU_SOURCE 1 /* strdup */
#include "tests/executor/costs/cost.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "executor/crypto/secp_batch.h"
#include "executor/evm/native_costs_v2.h"
#include "executor/genesis.h"
#include "executor/rv32/units.h"
#include "executor/volition.h"
#include "prover/air/build.h"
#include "prover/segment/planner.h"

#define ELF_BYTES_MAX ((size_t)16 << 20)
#define FILLERS 160u
#define CACHE 512u
#define CODE_BYTES_BIG 24576u
#define DEEP_LEAVES UINT32_C(0xB504F333)
#define CLK_END (UINT64_C(1) << 32)

static struct {
    struct rv32_program program;
    struct prv_riscv riscv;
    struct td_arena tables;
    uint8_t *elf;
    struct world *assembler;
    struct td_secp *secp;
    struct td_secp_key key[COST_SENDERS];
    struct td_addr sender[COST_SENDERS];
    struct {
        char *text;
        uint32_t n, with;
        const char *genesis; /* the row's name, when its world is its own */
        struct cost cost;
    } cache[CACHE];
    uint32_t cached;
    struct cost pop;
    double batch_units; /* what a batch of signatures costs before its claims */
} the;

static void describe_tables(void)
{
    struct td_arena scratch;
    enum td_error err = td_mem_arena_new(&scratch, AIR_BUILD_BYTES);
    if (err == TD_OK)
        err = td_mem_arena_new(&the.tables, (size_t)64 << 20);
    TD_ASSERT(err == TD_OK);
    prv_riscv_init(&the.riscv, &scratch, &the.tables);
    td_mem_arena_free(&scratch);
}

static void load_guest(const char *elf)
{
    FILE *f = fopen(elf, "rb");
    the.elf = malloc(ELF_BYTES_MAX);
    TD_ASSERT(f != NULL && the.elf != NULL);
    size_t len = fread(the.elf, 1, ELF_BYTES_MAX, f);
    (void)fclose(f);
    enum rv32_load verdict = rv32_program_decode(&the.program, td_bytes_of(the.elf, len));
    TD_ASSERT(verdict == RV32_LOADED);
    describe_tables();
}

void cost_open(const char *elf)
{
    if (elf != NULL)
        load_guest(elf);
    the.assembler = world_new();
    the.secp = td_secp_new();
    for (uint32_t i = 0; i < COST_SENDERS; i++) {
        uint8_t secret[32] = {[0] = 9, [31] = (uint8_t)(i + 1u)};
        struct td_secp_pub pub;
        enum td_error err = td_secp_key_init(the.secp, &the.key[i], secret);
        TD_ASSERT(err == TD_OK);
        td_secp_key_pub(the.secp, &pub, &the.key[i]);
        td_secp_pub_addr(the.secp, &the.sender[i], &pub);
    }
}

void cost_close(void)
{
    for (uint32_t i = 0; i < the.cached; i++)
        free(the.cache[i].text);
    td_secp_free(the.secp);
    world_free(the.assembler);
    td_mem_arena_free(&the.tables);
    free(the.elf);
}

struct td_bytes cost_code(const char *text)
{
    return world_code(the.assembler, text);
}

struct td_addr cost_sender(uint32_t i)
{
    return the.sender[i % COST_SENDERS];
}

void cost_send(struct chain *c, struct exec_tx *tx, uint32_t i)
{
    c->key[0] = the.key[i % COST_SENDERS];
    c->addr[0] = the.sender[i % COST_SENDERS];
    chain_sign(c, tx, 0);
    chain_add(c, tx);
}

/* ---- genesis */

/* PUSH3 i, then JUMPDESTs: the code that takes longest to analyse. */
static void put_code(struct chain *c, uint64_t at, uint32_t i, size_t bytes)
{
    static uint8_t code[CODE_BYTES_BIG];
    const uint8_t head[] = {0x62, (uint8_t)(i >> 16), (uint8_t)(i >> 8), (uint8_t)i, 0x00};
    memset(code, 0x5b, sizeof code);
    memcpy(code, head, sizeof head);
    struct td_addr a = world_addr(at + i);
    chain_put(c, &a, 1, td_bytes_of(code, bytes));
}

static void put_delegated(struct chain *c, uint32_t i)
{
    uint8_t code[23] = {0xef, 0x01, 0x00};
    struct td_addr to = world_addr(COST_AT_CODE + i), a = world_addr(COST_AT_DELEGATED + i);
    memcpy(code + 3, to.b, sizeof to.b);
    chain_put(c, &a, 1, td_bytes_of(code, sizeof code));
}

static void put_helpers(struct chain *c)
{
    static const struct {
        uint64_t at;
        const char *text;
    } HELPERS[] = {
        {COST_AT_STOP, "STOP"},
        {COST_AT_INVALID, "INVALID"},
        {COST_AT_RETURN, "0 CALLDATALOAD 1 RETURN"},
        {COST_AT_REVERT, "0 CALLDATALOAD 1 REVERT"},
        {COST_AT_UNDO, "0 CALLDATALOAD l: DUP1 DUP1 SSTORE 1 SWAP1 SUB DUP1 @l JUMPI 0 0 REVERT"},
        {COST_AT_DESTROY, "CALLER SELFDESTRUCT"},
    };
    for (uint32_t i = 0; i < sizeof HELPERS / sizeof HELPERS[0]; i++) {
        struct td_addr a = world_addr(HELPERS[i].at);
        chain_put(c, &a, 1, cost_code(HELPERS[i].text));
    }
}

static void put_world(struct chain *c, const struct cost_row *row, struct td_bytes program)
{
    struct td_addr a;
    for (uint32_t i = 0; i < COST_SENDERS; i++)
        chain_put(c, &the.sender[i], 15, td_bytes_of(NULL, 0));
    put_helpers(c);
    for (uint32_t i = 1; i <= 2u * row->n; i++) {
        a = world_addr(COST_AT_EOA + i);
        if ((row->with & COST_EOA) != 0)
            chain_put(c, &a, 1, td_bytes_of(NULL, 0));
        if ((row->with & (COST_CODE | COST_DELEGATED)) != 0)
            put_code(c, COST_AT_CODE, i, 23);
        if ((row->with & COST_DELEGATED) != 0)
            put_delegated(c, i);
        if ((row->with & COST_BIG) != 0)
            put_code(c, COST_AT_BIG, i, CODE_BYTES_BIG);
    }
    for (uint32_t i = 0; (row->with & COST_FILL) != 0 && i < FILLERS; i++) {
        a = world_addr(UINT64_C(0xf111000000) + i);
        chain_put(c, &a, 1, td_bytes_of(NULL, 0));
    }
    a = world_addr(COST_AT_PROGRAM);
    chain_put(c, &a, 15, program);
    for (uint32_t i = 1; (row->with & COST_SLOTS) != 0 && i <= 2u * row->n; i++)
        chain_put_slot(c, &a, i, COST_SLOT_VALUE);
    if (row->genesis != NULL)
        row->genesis(c, row);
}

struct chain *cost_chain(const struct cost_row *row, struct td_bytes program)
{
    struct chain *c = chain_new_v2();
    c->l.slopes = false;
    if ((row->with & COST_LIMITS) == 0) { /* neither gas nor a threshold ends the row */
        c->l.params.prices = (struct exec_prices){.native_per_gas = 1u << 20};
        exec_cursor_start_v2(&c->l.cursor, EXEC_TARGET_MAX, EXEC_TARGET_MAX);
    }
    if ((row->with & COST_EXCESS) != 0) {
        c->l.cursor.native_excess = c->l.cursor.data_excess = UINT64_MAX;
        c->l.cursor.base_fee = exec_u256_of(UINT64_MAX);
        c->l.cursor.base_fee.w[1] = UINT64_MAX;
    }
    put_world(c, row, program);
    if ((row->with & COST_VERSION_2) == 0) {
        while (exec_cursor_version(&c->l.cursor) < EXEC_VERSION_MAX)
            exec_cursor_upgrade(&c->l.cursor, &c->l.params);
        exec_off_factory_put(c->l.genesis);
    }
    chain_genesis_any(c);
    if ((row->with & COST_DEEP) != 0)
        chain_scatter(c, DEEP_LEAVES);
    return c;
}

/* ---- runs */

static enum td_error count_segments(struct prv_riscv_count *out, struct td_bytes input)
{
    const struct prv_plan_options options = {.budget_bytes = PRV_BUDGET_BYTES_MIN};
    struct prv_planned segment = {.halted = false};
    struct prv_planner *planner;
    enum td_error err =
        prv_planner_new(&planner, &the.riscv.machine, &the.program, input, &options);
    *out = (struct prv_riscv_count){0};
    while (err == TD_OK && !segment.halted) {
        err = prv_planner_next(planner, &segment);
        for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
            out->rows[t] += segment.rows[t];
    }
    memcpy(out->output, segment.output, sizeof out->output);
    prv_planner_free(planner);
    return err;
}

void cost_guest_rows(double rows[PRV_TABLE_COUNT], struct chain *c, bool in_segments,
                     bool always_batch)
{
    size_t count;
    uint32_t *words = chain_run_rewritten(c, &count, always_batch);
    uint32_t *input = malloc(4u * (count + 1u));
    struct exec_statement want = chain_run_statement(c);
    struct td_p2_digest digest;
    struct prv_riscv_count trace;
    TD_ASSERT(input != NULL);
    input[0] = (uint32_t)(4u * count);
    memcpy(input + 1, words, 4u * count);
    const struct td_bytes bytes = td_bytes_of(input, 4u * (count + 1u));
    enum td_error err = in_segments ? count_segments(&trace, bytes)
                                    : prv_riscv_count(&trace, &the.program, bytes, CLK_END, NULL);
    if (err != TD_OK && !in_segments)
        printf("guest stopped at 0x%08x: %s\n", trace.stop_pc, rv32_stop_text(trace.stop));
    TD_ASSERT(err == TD_OK);
    exec_statement_digest(&digest, &want);
    TD_ASSERT(memcmp(trace.output, digest.e, sizeof trace.output) == 0);
    free(input);
    free(words);
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        rows[t] = (double)trace.rows[t];
}

double cost_units(const double rows[PRV_TABLE_COUNT])
{
    double cells = 0;
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        cells += rows[t] * prv_table_cells(&the.riscv, (enum prv_riscv_table)t);
    return cells / RV32_UNIT_CELLS;
}

static void check_receipts(const struct chain *c, const struct cost_row *row, const char *text)
{
    for (uint32_t i = 0; i < c->l.block.payload_count; i++) {
        const struct exec_tx_result *x = &c->l.result.txs[i];
        if ((row->with & COST_ANY_RECEIPT) != 0 || (x->verdict == EXEC_TX_OK && x->receipt.success))
            continue;
        printf("%s: %s, %s\n  %s\n", row->name, exec_tx_verdict_text(x->verdict),
               exec_status_text(x->receipt.status), text != NULL ? text : "");
        (void)fflush(stdout);
        TD_ASSERT(false);
    }
}

static void fill_program(struct chain *c, uint32_t n)
{
    uint8_t data[32] = {[30] = (uint8_t)(n >> 8), [31] = (uint8_t)n};
    struct exec_tx tx = chain_tx(c, 0, 0);
    tx.to = world_addr(COST_AT_PROGRAM);
    tx.gas_limit = EXEC_TX_GAS_MAX;
    tx.data = td_bytes_of(data, sizeof data);
    cost_send(c, &tx, 0);
}

static struct cost run_once(const struct cost_row *row, uint32_t n, const char *text)
{
    struct td_bytes program = text != NULL ? cost_code(text) : cost_code("STOP");
    struct chain *c = cost_chain(row, program);
    struct cost out = {0};
    chain_run_begin(c);
    for (uint32_t i = 0; i < (row->blocks != 0 ? n : 1u); i++) {
        if (row->fill != NULL)
            row->fill(c, n);
        else
            fill_program(c, n);
        chain_block(c, row->blocks == 2);
        check_receipts(c, row, text);
        out.native += (double)c->l.result.native_used;
        for (uint32_t k = 0; k < c->l.key_count; k++)
            out.claims += c->l.keys[k].found;
    }
    cost_guest_rows(out.rows, c, (row->with & COST_SEGMENTS) != 0, true);
    chain_free(c);
    return out;
}

/* a + times * b */
static struct cost sum(const struct cost *a, double times, const struct cost *b)
{
    struct cost out = {.native = a->native + times * b->native,
                       .claims = a->claims + times * b->claims};
    for (uint32_t t = 0; t < PRV_TABLE_COUNT; t++)
        out.rows[t] = a->rows[t] + times * b->rows[t];
    return out;
}

/* What n repetitions cost beyond the first n, per repetition. */
static struct cost marginal(const struct cost_row *row, const char *text)
{
    for (uint32_t i = 0; text != NULL && i < the.cached; i++)
        if (the.cache[i].n == row->n && the.cache[i].with == row->with &&
            the.cache[i].genesis == (row->genesis != NULL ? row->name : NULL) &&
            strcmp(the.cache[i].text, text) == 0)
            return the.cache[i].cost;
    struct cost a = run_once(row, row->n, text), b = run_once(row, 2u * row->n, text);
    const struct cost nothing = {.native = 0}, more = sum(&b, -1, &a);
    struct cost per = sum(&nothing, 1.0 / row->n, &more);
    if (text != NULL && the.cached < CACHE) {
        the.cache[the.cached].text = strdup(text);
        the.cache[the.cached].n = row->n;
        the.cache[the.cached].with = row->with;
        the.cache[the.cached].genesis = row->genesis != NULL ? row->name : NULL;
        the.cache[the.cached++].cost = per;
    }
    return per;
}

static const char *loop_of(const struct cost_row *row, const char *body)
{
    static char text[65536];
    snprintf(text, sizeof text, "%s 0 CALLDATALOAD loop: %s 1 SWAP1 SUB DUP1 @loop JUMPI STOP",
             row->setup != NULL ? row->setup : "", body);
    return text;
}

static struct cost looped(const struct cost_row *row, const char *body, uint32_t with)
{
    struct cost_row copy = *row;
    copy.with = with;
    return marginal(&copy, loop_of(row, body));
}

/* The loop keeps its counter in memory here, so that the stack can run down. */
static void measure_pop(void)
{
    static const char setup[] = "0 CALLDATALOAD 0 MSTORE 999 l: 0 SWAP1 1 SWAP1 SUB DUP1 @l JUMPI";
    static char text[512];
    const char *const bodies[2] = {COST_BREAK, COST_BREAK "POP"};
    struct cost cost[2];
    const struct cost_row row = {.name = "POP", .n = 200};
    for (uint32_t i = 0; i < 2; i++) {
        snprintf(text, sizeof text, "%s loop: %s 1 0 MLOAD SUB DUP1 0 MSTORE @loop JUMPI STOP",
                 setup, bodies[i]);
        cost[i] = marginal(&row, text);
    }
    the.pop = sum(&cost[1], -1, &cost[0]);
}

/* A batch of one claim takes the place of a recovery, which is worth less than
 * EXEC_NATIVE_V2_RECOVER. */
static void measure_batch(void)
{
    double rows[2][PRV_TABLE_COUNT];
    struct chain *c = cost_chain(&(struct cost_row){.n = 1}, cost_code("STOP"));
    chain_run_begin(c);
    fill_program(c, 1);
    chain_block(c, false);
    for (uint32_t batched = 0; batched < 2; batched++)
        cost_guest_rows(rows[batched], c, false, batched);
    chain_free(c);
    the.batch_units = cost_units(rows[1]) - cost_units(rows[0]) + (double)EXEC_NATIVE_V2_RECOVER;
}

struct cost_figure cost_measure(const struct cost_row *row)
{
    if (the.pop.native == 0) {
        measure_pop();
        measure_batch();
    }
    if (row->body == NULL) {
        struct cost c = marginal(row, NULL);
        const double batches = c.claims / EXEC_SECP_BATCH_CLAIMS;
        return (struct cost_figure){c.native, cost_units(c.rows) + batches * the.batch_units};
    }
    struct cost a = looped(row, row->body, row->with);
    struct cost b = looped(row, row->against, row->with & ~(uint32_t)COST_ANY_RECEIPT);
    struct cost c = sum(&a, -1, &b);
    c = sum(&c, row->pops, &the.pop);
    return (struct cost_figure){c.native, cost_units(c.rows)};
}
