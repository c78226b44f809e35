/* Requests and rounds that ask for the most work, on the chain where gas buys most. */
#include <stdio.h>

#include "base/core/assert.h"
#include "executor/history.h"
#include "executor/messages.h"
#include "executor/system.h"
#include "tests/executor/program/assemble.h"
#include "tests/executor/released/request_bed.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define DEEP_LEAVES UINT32_C(0xB504F333) /* every leaf has a path of 32 siblings to itself */

/* While gas lasts, so that what was done is kept.  A counter is on the stack. */
#define EACH(body) "0 l: 1 ADD " body " 90000 GAS GT @l JUMPI"
#define WITHDRAWALS "0x51cff8d9 224 SHL 0 MSTORE " EACH("0 0 36 0 0 0x8001 GAS CALL POP")
/* It deploys a copy of itself, each frame of which takes memory just past a doubling, and recurses.
 */
#define RECURSION                                                                                  \
    "ADDRESS EXTCODESIZE @run JUMPI CODESIZE 0 0 CODECOPY CALLER ORIGIN EQ @top JUMPI "            \
    "CODESIZE 0 RETURN top: 0 0 0 0 0 CODESIZE 0 0 CREATE GAS CALL INVALID "                       \
    "run: 0 65536 MSTORE 0 65568 MSTORE 0 0 0 0 0 ADDRESS GAS CALL INVALID"

static const struct {
    const char *name, *init;
} LOADS[] = {
    {"jumps", "l: @l JUMP"},
    {"a call of the tables for each opcode", "l: PC 0 MLOAD POP POP @l JUMP"},
    {"hashes", "l: 4000 1 KECCAK256 POP @l JUMP"},
    {"powers", "l: 0 NOT DUP1 EXP POP @l JUMP"},
    {"divisions", "l: 3 GAS NOT DUP1 MULMOD GAS NOT SDIV POP @l JUMP"},
    {"copies that overlap", "l: 60000 0 1 MCOPY @l JUMP"},
    {"the largest memory", "l: MSIZE 4096 ADD MLOAD POP @l JUMP"},
    {"the largest frames", RECURSION},
    {"the longest init code", EACH("49152 0 0 CREATE POP")},
    {"the longest code", "0x6160005ff3 216 SHL 0 MSTORE " EACH("5 0 0 CREATE POP")},
    {"transient slots", EACH("GAS GAS TSTORE")},
    {"logs", EACH("0 0 LOG0")},
    {"slots read", EACH("DUP1 SLOAD POP")},
    {"new slots", EACH("1 NOT DUP2 SSTORE")},
    {"accounts", EACH("DUP1 BALANCE POP")},
    {"withdrawals", WITHDRAWALS},
};

/* ---- one request */

static void open_loose(const char *name, uint32_t version, bool escapes)
{
    bed_open(name, (struct bed_setting){BED_LOOSE, version, escapes, NULL});
}

static void try_load(struct td_bytes init)
{
    struct exec_inbox_op op = bed_creation(init);
    if (bed.share > 1)
        op.gas_limit = L1_RAW_WEIGHT / bed.share;
    chain_scatter(bed.c, DEEP_LEAVES);
    const struct exec_receipt *r = &bed_request(op)->receipt;
    printf("version %u, %s: %llu gas, %llu units, %s\n", bed.setting.version, bed.name,
           (unsigned long long)r->gas_used, (unsigned long long)r->native_used,
           exec_status_text(r->status));
    bed_expect(r->gas_used > L1_RAW_WEIGHT / bed.share / 2u, "it leaves most of its gas");
    bed_close();
}

/* One of the calls whose costs are measured, for ever. */
static void try_precompile(uint32_t version, const struct cost_row *row)
{
    char text[400];
    snprintf(text, sizeof text, "%s l: %s @l JUMP", row->setup, row->body);
    bed_open(row->name, (struct bed_setting){BED_LOOSE, version, true, row});
    try_load(bed_code(text));
}

/* One with a cap of its own, one that needs no chip, and one that is drawn. */
static void try_precompiles(uint32_t version)
{
    const struct cost_table table = cost_precompile_rows();
    uint32_t found = 0;
    for (const struct cost_row *row = table.rows; row < table.rows + table.count; row++) {
        if (strncmp(row->name, "KZG", 3) == 0 || strcmp(row->name, "blake2f, 500 rounds") == 0) {
            try_precompile(version, row);
            found++;
        }
    }
    TD_ASSERT(found == 2);
    try_precompile(version, &table.rows[td_rng_below(&bed.rng, table.count)]);
}

/* Before version 3 they are invalid code. */
static void try_programs(uint32_t version)
{
    const uint32_t back = 0xffdff06fu; /* j .-4 */
    open_loose("an endless program", version, true);
    try_load(assemble(1, TEXT(ADDI(T0, T0, 1), back), NULL, 0));
    open_loose("a program's divisions", version, true);
    try_load(assemble(1, TEXT(R_TYPE(1, 4, T0, A0, A0), back), NULL, 0));
    open_loose("programs with the most pages", version, true);
    const struct td_bytes big = assemble(EXEC_PROGRAM_PAGES_MAX, TEXT(HOST(STOP, 0)), NULL, 0);
    static uint8_t init[128];
    const struct td_bytes code = bed_code("64 64 0 CODECOPY " EACH("64 0 0 CREATE POP"));
    memcpy(init, code.ptr, code.len);
    memcpy(init + 64, big.ptr, big.len);
    try_load(td_bytes_of(init, sizeof init));
}

/* A mint to a new account, where transactions add no leaf, and where mints add none either. */
static void try_full_trees(uint32_t version)
{
    static const uint32_t LEAVES[] = {EXEC_LEAVES_FULL - 1u, EXEC_LEAVES_FULL, EXEC_LEAVES_LAST};
    for (uint32_t i = 0; i < COUNT(LEAVES) * (L1_REFUNDABLE + 1u); i++) {
        open_loose("a full tree", version, i % 2u == 0);
        struct exec_inbox_op op = bed_creation(bed_code("1 1 SSTORE"));
        const uint32_t leaves = LEAVES[i % COUNT(LEAVES)];
        op.kind = (uint8_t)(i / COUNT(LEAVES));
        op.gas_limit = op.kind == L1_RAW ? 0 : op.gas_limit;
        op.sender = world_addr(0xe0);
        op.to = world_addr(BED_STORER);
        op.value = exec_u256_of(1);
        chain_scatter(bed.c, leaves);
        const bool refunded = bed_request(op)->refunded;
        bed_expect(refunded == (leaves == EXEC_LEAVES_LAST ||
                                (leaves == EXEC_LEAVES_FULL && op.kind == L1_REFUNDABLE)),
                   "another refund");
        bed_close();
    }
}

/* The block's input then has every later hash. */
static void try_oldest_hash(uint32_t version)
{
    const uint64_t depth = EXEC_HISTORY_WINDOW / bed.share;
    const uint8_t block_1[32] = {[31] = 1};
    open_loose("the oldest block hash", version, false);
    while (bed.c->l.cursor.number < depth)
        chain_block(bed.c, false);
    bed_request((struct exec_inbox_op){.kind = L1_CALL,
                                       .to = EXEC_HISTORY_ADDRESS,
                                       .gas_limit = L1_LIMIT_MAX,
                                       .data = td_bytes_of(block_1, sizeof block_1)});
    bed_expect(bed.c->l.result.history_depth + 1u == depth, "another hash is read");
    bed_close();
}

/* ---- many requests */

static struct exec_inbox_op longest_call(uint64_t gas)
{
    static const uint8_t ZEROS[L1_DATA_BYTES_MAX];
    return (struct exec_inbox_op){.kind = L1_CALL,
                                  .sender = bed.c->addr[0],
                                  .to = world_addr(BED_STORER),
                                  .gas_limit = gas,
                                  .data = td_bytes_of(ZEROS, sizeof ZEROS / bed.share)};
}

static void try_full_block(uint32_t version)
{
    open_loose("a block of requests", version, false);
    bed_expect(bed_full_block(longest_call(L1_LIMIT_MAX)) == L1_FORCED_MAX, "some are left");
    bed_close();
}

/* Returns how many batches it took. */
static uint64_t run_round(struct exec_inbox_op op, uint64_t count)
{
    const struct node_ledger *l = &bed.c->l;
    const uint64_t first_batch = l->batch.number;
    TD_ASSERT(count <= L1_ROUND_ENTRIES_MAX);
    bed.round = (struct exec_round){l->cursor.ts_ms / 1000u + 1u, l->cursor.inbox_index + count};
    for (uint64_t i = 0; i < count; i++)
        bed_expect(bed_request(op)->receipt.success, "a request fails");
    bed_expect(!l->batch.open, "the round's batch stays open");
    return l->batch.number - first_batch;
}

/* Capacity.roundLimit. */
#define ROUND_WEIGHT (L1_ROUND_SECONDS * L1_RATE_MAX)

static void try_rounds(uint32_t version)
{
    const uint64_t each = ROUND_WEIGHT / L1_ROUND_ENTRIES_MAX / L1_WEIGHT_UNIT * L1_WEIGHT_UNIT;
    open_loose("the longest round", version, true);
    struct exec_inbox_op op = longest_call(each - L1_BYTE_WEIGHT * L1_DATA_BYTES_MAX);
    op.to = world_addr(0xe0); /* the gas that is left pays for little more than the data */
    bed_expect(run_round(op, L1_ROUND_ENTRIES_MAX) == 1, "it is split");
    bed_close();
    if (bed.share > 1)
        return;

    /* Of all work, only messages add up over the blocks of a batch. */
    open_loose("the heaviest round", version, true);
    op = bed_creation(bed_code(WITHDRAWALS));
    op.gas_limit = L1_RAW_WEIGHT;
    const uint64_t weight = op.gas_limit + L1_BYTE_WEIGHT * op.data.len + L1_WEIGHT_UNIT;
    bed_expect(run_round(op, ROUND_WEIGHT / weight) == 1, "it is split");
    /* Requests from before release 0.3 weigh nothing.  Each of these sends over 1,500 messages. */
    bed.name = "a round with more messages than a batch holds";
    bed_expect(run_round(op, EXEC_MESSAGES_MAX / 1500u + 1u) == 2, "it is not split");
    bed_close();
}

void try_loads(uint32_t version)
{
    for (size_t i = 0; i < COUNT(LOADS); i++) {
        open_loose(LOADS[i].name, version, i % 2u == 0);
        try_load(bed_code(LOADS[i].init));
    }
    try_precompiles(version);
    try_programs(version);
    try_full_trees(version);
    try_oldest_hash(version);
    try_full_block(version);
    try_rounds(version);
}
