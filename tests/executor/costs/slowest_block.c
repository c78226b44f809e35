/* Searches for the block that takes a node longest, at a new chain's limits and the newest caps.
 *
 *     bench_slowest_block [WORD]    only the loops with WORD in their name
 *
 * A block has three parts, which a leader chooses independently: entries up to the threshold, one
 * entry with its whole cap, and the rest of the payload.  Each loop of the price list, and a grid
 * of operands and sizes, runs in a small block.  The slowest of each kind then fill the first two
 * parts.  The result is the sum of the slowest parts.
 *
 * Times are this thread's CPU time with the state in memory, the least of some runs. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "chain/blocks/recover.h"
#include "tests/bench/timing.h"
#include "tests/executor/costs/ops.h"

#define BLOCK_GAS 30000000u
#define PROBE_GAS 600000u
#define TRANSFER_GAS 21000u
#define THRESHOLD (2u * EXEC_NATIVE_TARGET_DEFAULT)
#define LOOPS_MAX 1024u
#define FINALISTS 8u
#define KIND_CHARS 8u /* of a name */
#define FORMAT(text, ...) TD_ASSERT(snprintf(text, sizeof(text), __VA_ARGS__) < (int)sizeof(text))
/* Memory from 0 to `end` becomes hashes. */
#define NOISE(end) "0 n: 32 DUP2 KECCAK256 DUP2 32 ADD MSTORE 32 ADD DUP1 " #end " GT @n JUMPI POP "

enum part { FIRST, LAST };

struct loop {
    struct cost_row row;
    char name[96], setup[1024], body[1024];
    bool as_init_code; /* which is never fused */
    double units_per_gas, seconds_per_gas, estimate;
};

static struct loop loops[LOOPS_MAX];
static size_t loop_count;
static double transfer_units;                 /* a gas */
static double skipped_units, skipped_seconds; /* of a transfer with a wrong nonce */

static struct loop *add_loop(void)
{
    TD_ASSERT(loop_count < LOOPS_MAX);
    return &loops[loop_count++];
}

static void add_table(struct cost_table table, bool as_init_code)
{
    for (const struct cost_row *row = table.rows; row < table.rows + table.count; row++) {
        if (row->body == NULL)
            continue;
        struct loop *l = add_loop();
        l->row = *row;
        l->as_init_code = as_init_code && row->with == 0;
        FORMAT(l->name, "%s", row->name);
        FORMAT(l->setup, "%s", row->setup != NULL ? row->setup : "");
        FORMAT(l->body, "%s", row->body);
    }
}

/* The operands change with each round, so that no branch on them is learnt. */
static void add_arithmetic(void)
{
    static const char *const OPS[] = {"DIV",  "SDIV",        "MOD",
                                      "SMOD", "DUP1 ADDMOD", "DUP1 MULMOD",
                                      "EXP",  "SWAP1 SAR",   "SWAP1 SIGNEXTEND"};
    static const unsigned BITS[] = {5, 8, 63, 65, 127, 129, 191, 193, 255};
    for (size_t op = 0; op < sizeof OPS / sizeof *OPS; op++) {
        for (size_t i = 0; i < sizeof BITS / sizeof *BITS; i++) {
            struct loop *l = add_loop();
            char step[64];
            l->as_init_code = true;
            FORMAT(l->name, "%s by %u bits", OPS[op], BITS[i]);
            FORMAT(step, "DUP2 DUP2 %s XOR ", OPS[op]);
            FORMAT(l->body,
                   "0 MLOAD DUP1 DUP1 MUL 5 OR ADD DUP1 0 MSTORE DUP1 %u SHR SWAP1 "
                   "%s%s%s%s%s%s%s%s POP POP",
                   256u - BITS[i], step, step, step, step, step, step, step, step);
        }
    }
}

static void add_modexp(unsigned bytes, unsigned exponent_bits, bool even)
{
    struct loop *l = add_loop();
    const unsigned exponent = (exponent_bits + 7u) / 8u, len = 96u + 2u * bytes + exponent;
    FORMAT(l->name, "modexp, %u bytes, %s, %u bits of exponent", bytes, even ? "even" : "odd",
           exponent_bits);
    FORMAT(l->setup,
           NOISE(3200) "%u 0 MSTORE %u 32 MSTORE %u 64 MSTORE %u %u MSTORE8 %u %u MSTORE8", bytes,
           exponent, bytes, 255u >> (8u * exponent - exponent_bits), 96u + bytes, even ? 2u : 1u,
           len - 1u);
    FORMAT(l->body, "0 0 %u 0 5 GAS STATICCALL POP", len);
}

static void add_inputs(void)
{
    static const unsigned BYTES[] = {8, 24, 32, 40, 48, 64, 128, 256, 1024},
                          BITS[] = {2, 8, 32, 256, 2048};
    /* In these a call's output is the next one's input. */
#define AGAIN(out, at, in, address) #out " " #at " " #in " 0 " #address " GAS STATICCALL POP "
#define BN254 "1 0 MSTORE 2 32 MSTORE "
    static const char *const OTHERS[][3] = {
        {"CREATE of noise", NOISE(49152), "49152 0 0 CREATE POP"},
        {"ecrecover, changing", NOISE(128) "27 32 MSTORE 1 64 MSTORE",
         AGAIN(32, 90, 128, 1) "1 64 MSTORE"},
        {"bn254 add, changing", BN254 "64 0 64 MCOPY", AGAIN(64, 0, 128, 6)},
        {"bn254 mul, changing", NOISE(96) BN254, AGAIN(64, 0, 96, 7) "32 0 64 MCOPY"},
        {"BLS G1 MSM, two", NOISE(320) "0 32 MSTORE " AGAIN(128, 0, 64, 16) "128 0 160 MCOPY",
         AGAIN(128, 0, 320, 12)},
        {"BLS G2 MSM, two", NOISE(576) "128 999 0 MCOPY " AGAIN(256, 0, 128, 17) "256 0 288 MCOPY",
         AGAIN(256, 0, 576, 14)},
    };
    for (size_t i = 0; i < sizeof BYTES / sizeof *BYTES; i++)
        for (size_t k = 0; k < 2u * sizeof BITS / sizeof *BITS; k++)
            add_modexp(BYTES[i], BITS[k / 2u], k % 2u != 0);
    for (size_t i = 0; i < sizeof OTHERS / sizeof *OTHERS; i++) {
        struct loop *l = add_loop();
        FORMAT(l->name, "%s", OTHERS[i][0]);
        FORMAT(l->setup, "%s", OTHERS[i][1]);
        FORMAT(l->body, "%s", OTHERS[i][2]);
    }
}

/* ---- blocks */

/* A body that does not read the counter is unrolled. */
static struct td_bytes program_of(const struct loop *l)
{
    char text[8192];
    const char *again =
        strchr(l->body, ':') != NULL || strstr(l->body, "DUP") != NULL ? "" : l->body;
    FORMAT(text, "%s 0 loop: 1 ADD %s %s %s %s 30000 GAS GT @loop JUMPI", l->setup, l->body, again,
           again, again);
    return cost_code(text);
}

static uint32_t cold_keys(const struct loop *l, uint64_t gas)
{
    return (uint32_t)(gas / ((l->row.with & COST_BIG) != 0 ? 8000u : 2100u));
}

static struct chain *chain_of(const struct loop *l, uint64_t gas)
{
    struct cost_row row = l->row;
    row.with = (row.with & ~(uint32_t)COST_DEEP) | COST_LIMITS;
    row.n = cold_keys(l, gas) / 2u;
    struct chain *c = cost_chain(&row, program_of(l));
    c->l.hints = false;
    return c;
}

static void send_loop(struct chain *c, const struct loop *l, uint64_t gas)
{
    struct exec_tx tx = chain_tx(c, 0, 0);
    tx.gas_limit = gas;
    tx.is_create = l->as_init_code;
    if (tx.is_create)
        tx.data = program_of(l);
    else
        tx.to = world_addr(COST_AT_PROGRAM);
    cost_send(c, &tx, 0);
}

static double seconds_of(struct chain *c, unsigned runs)
{
    uint64_t least = UINT64_MAX;
    while (runs-- > 0) {
        const uint64_t begin = bench_now_ns(BENCH_CPU);
        const enum td_error err = chain_try(c, false);
        const uint64_t took = bench_now_ns(BENCH_CPU) - begin;
        TD_ASSERT(err == TD_OK);
        least = took < least ? took : least;
    }
    return (double)least / 1e9;
}

static uint64_t units_of(const struct chain *c)
{
    return c->l.result.native_used + c->l.result.time_units;
}

static uint64_t gas_of(const struct loop *l, enum part part)
{
    const uint64_t gas = (uint64_t)(0.99 * THRESHOLD / l->units_per_gas);
    if (part == LAST)
        return EXEC_TX_GAS_MAX;
    return gas < BLOCK_GAS - EXEC_TX_GAS_MAX ? gas : BLOCK_GAS - EXEC_TX_GAS_MAX;
}

static void probe(struct loop *l)
{
    struct chain *c = chain_of(l, PROBE_GAS);
    send_loop(c, l, PROBE_GAS);
    const double seconds = seconds_of(c, 2) / PROBE_GAS;
    l->units_per_gas = (double)units_of(c) / PROBE_GAS;
    if (l->seconds_per_gas == 0 || seconds < l->seconds_per_gas)
        l->seconds_per_gas = seconds;
    chain_free(c);
}

/* To new accounts.  After a gap in the nonces they are skipped, and take no gas. */
static void send_transfers(struct chain *c, uint64_t nonce, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        struct exec_tx tx = chain_tx(c, 1, nonce + i);
        tx.to = world_addr(COST_AT_ABSENT + i);
        tx.value = exec_u256_of(1);
        tx.gas_limit = TRANSFER_GAS;
        cost_send(c, &tx, 1);
    }
}

/* Prints the payload's row, and frees the chain. */
static double measure(struct chain *c, const char *part, const char *name)
{
    const double seconds = seconds_of(c, 3);
    printf("| %s | %s | %.1f | %.0f | %.3f |\n", part, name, (double)c->l.result.gas_used / 1e6,
           (double)units_of(c) / 1e6, seconds);
    (void)fflush(stdout);
    chain_free(c);
    return seconds;
}

/* Skipped transactions take the units that the payload leaves. */
static double measure_first(struct chain *c, const char *name)
{
    (void)seconds_of(c, 1);
    if (units_of(c) < THRESHOLD)
        send_transfers(c, TD_TXS_PER_BLOCK_MAX,
                       (uint64_t)((double)(THRESHOLD - units_of(c)) / skipped_units));
    return measure(c, "to the threshold", name);
}

static double measure_loop(const struct loop *l, enum part part)
{
    uint64_t gas = gas_of(l, part);
    struct chain *c = chain_of(l, EXEC_TX_GAS_MAX);
    send_loop(c, l, gas);
    if (part == LAST)
        return measure(c, "last entry", l->name);
    (void)seconds_of(c, 1);
    /* Transfers take the gas that is left: they are the slowest for their units. */
    const double loop_units = (double)units_of(c) / (double)gas, room = BLOCK_GAS - EXEC_TX_GAS_MAX;
    if (loop_units * room > THRESHOLD)
        gas = (uint64_t)((THRESHOLD - room * transfer_units) / (loop_units - transfer_units));
    node_ledger_clear(&c->l);
    send_transfers(c, 0, ((uint64_t)room - gas) / TRANSFER_GAS);
    send_loop(c, l, gas);
    return measure_first(c, l->name);
}

static double measure_transfers(void)
{
    struct chain *c = chain_of(&loops[0], 0);
    send_transfers(c, 1, 1000);
    skipped_seconds = seconds_of(c, 3) / 1000;
    skipped_units = (double)units_of(c) / 1000;
    const double skipped = measure_first(c, "skipped transfers");
    c = chain_of(&loops[0], 0);
    send_transfers(c, 0, (BLOCK_GAS - EXEC_TX_GAS_MAX) / TRANSFER_GAS);
    (void)seconds_of(c, 1);
    transfer_units = (double)units_of(c) / (double)c->l.result.gas_used;
    return fmax(skipped, measure_first(c, "transfers"));
}

/* A node hashes all entries, decodes those that it lists, and may recover one batch of signatures
 * in vain.  Here the executor does that work, on entries that it skips. */
static double measure_rest(void)
{
    struct chain *c = chain_of(&loops[0], 0);
    struct exec_tx tx = chain_tx(c, 0, 0);
    const uint32_t listed = node_recover_list_max(BLOCK_GAS);
    static const uint8_t ZEROS[600]; /* with which the payload has 2 MiB */
    tx.data = td_bytes_of(ZEROS, sizeof ZEROS);
    tx.gas_limit = 0;
    chain_sign(c, &tx, 0);
    const struct td_bytes entry = chain_tx_bytes(c, &tx);
    send_transfers(c, 1, NODE_RECOVER_BATCH);
    for (uint32_t i = NODE_RECOVER_BATCH; i < TD_TXS_PER_BLOCK_MAX; i++)
        chain_add_bytes(c, i < listed ? entry : td_bytes_of(ZEROS, 1));
    return measure(c, "rest", "a full payload");
}

static int slower_first(const void *a, const void *b)
{
    const struct loop *x = a, *y = b;
    return (x->estimate < y->estimate) - (x->estimate > y->estimate);
}

static double slowest_loop(enum part part)
{
    double slowest = 0;
    for (struct loop *l = loops; l < loops + loop_count; l++) {
        if (l->seconds_per_gas == 0)
            continue;
        const double gas = (double)gas_of(l, part);
        l->estimate = gas * l->seconds_per_gas;
        if (part == FIRST)
            l->estimate += (THRESHOLD - gas * l->units_per_gas) / skipped_units * skipped_seconds;
    }
    qsort(loops, loop_count, sizeof *loops, slower_first);
    for (size_t i = 0, shown = 0; i < loop_count && loops[i].estimate > 0 && shown < FINALISTS;
         i++) {
        size_t first = 0;
        while (strncmp(loops[first].name, loops[i].name, KIND_CHARS) != 0)
            first++;
        if (first == i) {
            slowest = fmax(slowest, measure_loop(&loops[i], part));
            shown++;
        }
    }
    return slowest;
}

int main(int argc, char **argv)
{
    cost_open(NULL);
    add_table(cost_op_rows(), true);
    add_table(cost_call_rows(), false);
    add_table(cost_precompile_rows(), false);
    add_table(cost_program_rows(), false);
    add_arithmetic();
    add_inputs();
    for (unsigned pass = 0; pass < 3; pass++) /* a disturbance lasts longer than a probe */
        for (size_t i = 0; i < loop_count; i++)
            if (argc < 2 || strstr(loops[i].name, argv[1]) != NULL)
                probe(&loops[i]);
    printf("| part | of %zu loops | M gas | M units | seconds |\n| --- | --- | --: | --: | --: |\n",
           loop_count);
    double seconds = measure_transfers();
    seconds = fmax(seconds, slowest_loop(FIRST));
    seconds += slowest_loop(LAST);
    seconds += measure_rest();
    printf("| block | the slowest of each part | | | %.3f |\n", seconds);
    cost_op_rows_free();
    cost_close();
    return 0;
}
