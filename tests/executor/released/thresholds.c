#include "tests/executor/released/thresholds.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "executor/block/costs.h"
#include "executor/crypto/secp.h"
#include "tests/executor/released/reached.h"
#include "tests/executor/released/released.h"

/* Contracts that repeat one thing as often as their calldata says. */
#define SPENDS_UNITS 0xd001u
#define SPENDS_MEMORY 0xd002u
#define WITHDRAWS 0xd003u
#define REPEAT(body) "0 CALLDATALOAD l: " body " 1 SWAP1 SUB DUP1 @l JUMPI"
#define FILLERS 6u /* calls of one, which together have the gas for the memory threshold */

#define NEW_ACCOUNT 0xd100u
#define GAS_LIMIT 200000000u
#define PREFIX_MAX 32u /* entries of a random block */
#define SLACK 20000    /* that the fillers leave to two entries of junk */
#define JUNK_BYTES_MAX 65536

static struct td_secp_key key;
static struct td_addr sender;
static struct td_rng rng;
static uint32_t untried[1u + EXEC_VERSION_MAX]; /* a bit for each meter */
static bool all_hold;

/* The trial at hand. */
static struct chain *c;
static uint32_t version;
static uint64_t nonce;
static uint64_t units_seen, time_seen; /* at the latest signature */

void thresholds_put(struct chain *chain, struct world *assembler)
{
    static const uint8_t SECRET[32] = {7};
    static const char *const CODES[] = {
        REPEAT("0 NOT BLOCKHASH POP"), REPEAT("0 0 LOG0"),
        "0x51cff8d9 224 SHL 0 MSTORE " REPEAT("0 0 36 0 0 0x8001 GAS CALL POP")};
    TD_ASSERT(td_secp_key_init(chain->l.secp, &key, SECRET) == TD_OK);
    node_ledger_key_addr(&chain->l, &sender, &key);
    chain_put(chain, &sender, 1000000000, td_bytes_of(NULL, 0));
    for (uint32_t i = 0; i < sizeof CODES / sizeof CODES[0]; i++) {
        const struct td_addr at = world_addr(SPENDS_UNITS + i);
        chain_put(chain, &at, 0, world_code(assembler, CODES[i]));
    }
}

/* ---- entries */

/* It has `count` as its calldata, or none and a value if that is 0. */
static struct td_bytes signed_tx(struct td_addr to, uint64_t count, uint64_t its_nonce)
{
    const struct exec_u256 word = exec_u256_of(count);
    struct exec_tx tx = chain_tx(c, 0, its_nonce);
    uint8_t data[32];
    exec_u256_to_be(data, &word);
    tx.to = to;
    tx.gas_limit = EXEC_TX_GAS_MAX;
    tx.fee_cap = exec_u256_of(UINT64_C(1) << 56);
    tx.data = td_bytes_of(data, count > 0 ? sizeof data : 0);
    tx.value = exec_u256_of(count == 0);
    TD_ASSERT(node_ledger_sign(&c->l, &tx, &key) == TD_OK);
    return chain_tx_bytes(c, &tx);
}

static void call(uint64_t contract, uint64_t count)
{
    chain_add_bytes(c, signed_tx(world_addr(contract), count, nonce++));
}

static struct td_bytes probe(void)
{
    return signed_tx(world_addr(NEW_ACCOUNT), 0, nonce);
}

static void add_junk(uint8_t type, int64_t bytes)
{
    static uint8_t junk[JUNK_BYTES_MAX];
    TD_ASSERT(bytes > 0 && bytes <= JUNK_BYTES_MAX);
    junk[0] = type;
    chain_add_bytes(c, td_bytes_of(junk, (size_t)bytes));
}

/* Transfers, whose meters differ by version, and transactions that are skipped. */
static void add_transfers(void)
{
    const struct td_addr to[] = {c->l.params.fee_vault, world_addr(NEW_ACCOUNT + 1u), c->addr[0]};
    for (uint32_t i = 0; i < sizeof to / sizeof to[0]; i++)
        chain_add_bytes(c, signed_tx(to[i], 0, nonce++));
    const struct td_bytes stale = signed_tx(to[0], 0, 0);
    for (uint32_t i = 0; i < 16; i++)
        chain_add_bytes(c, stale);
}

/* ---- running */

static bool note_meters(void *self, uint8_t xy[64], const struct td_hash *digest,
                        const uint8_t r[32], const uint8_t s[32], uint32_t parity)
{
    (void)self;
    units_seen = c->l.result.native_used;
    time_seen = c->l.result.time_units;
    return exec_secp_recover(xy, digest, r, s, parity);
}

/* Runs the payload with `last` behind it, and returns that entry's result. */
static const struct exec_tx_result *run_with(struct td_bytes last)
{
    static const struct exec_recoverer NOTING = {NULL, note_meters};
    static const struct exec_tx_result REFUSED = {.verdict = EXEC_TX_BLOCK_NATIVE};
    if (!c->l.batch.open) /* the cursor may have another target */
        exec_cursor_commit(&c->l.batch.post_state, &c->l.cursor);
    chain_add_bytes(c, last);
    c->l.recoverer = &NOTING;
    const enum td_error err = chain_try(c, false);
    c->l.recoverer = NULL;
    TD_ASSERT(err == TD_OK || version == 1); /* there a payload may exceed the budget */
    c->l.payload_count--;
    return err == TD_OK ? &c->l.result.txs[c->l.payload_count] : &REFUSED;
}

/* Fails the chain unless the node has done `as_expected` and the images agree with its block. */
static void prove(enum meter meter, int offset, bool as_expected)
{
    struct guest_outcome o;
    uint64_t clks;
    chain_run_begin(c);
    TD_ASSERT(node_ledger_run_add(&c->l) == TD_OK);
    const struct released_run run = released_run_of(c);
    const bool holds = as_expected && released_agree(&o, &clks, &run);
    if (!holds)
        printf("meter %d at its threshold %+d: %s\n", (int)meter, offset,
               as_expected ? "the images disagree" : "the node's verdict is wrong");
    all_hold &= holds;
    reached(c, REACHED_THRESHOLD + meter * REACHED_OFFSETS + (uint32_t)(offset + 1), true);
}

/* The probe must have the verdict `why` if it is to be `held`, and otherwise run. */
static void prove_probe(enum meter meter, int offset, bool held, enum exec_tx_verdict why)
{
    prove(meter, offset, run_with(probe())->verdict == (held ? why : EXEC_TX_OK));
}

/* ---- the meters.  Each returns false if this block does not lend itself. */

/* A transaction may take all the gas that is left. */
static bool try_gas(void)
{
    uint64_t used[2];
    for (uint32_t i = 0; i < 2; i++) { /* code can read the limit */
        const struct exec_tx_result *x = run_with(probe());
        if (x->verdict != EXEC_TX_OK)
            return false;
        used[i] = c->l.result.gas_used - x->receipt.gas_used;
        c->l.params.gas_limit = used[i] + EXEC_TX_GAS_MAX;
    }
    for (int offset = -1; offset <= 1 && used[0] == used[1]; offset++) {
        c->l.params.gas_limit = (uint64_t)((int64_t)(used[0] + EXEC_TX_GAS_MAX) - offset);
        const struct exec_tx_result *x = run_with(probe());
        if (c->l.result.gas_used - x->receipt.gas_used != used[0])
            return false;
        prove(METER_GAS, offset, x->verdict == (offset > 0 ? EXEC_TX_BLOCK_GAS : EXEC_TX_OK));
    }
    return used[0] == used[1];
}

/* Version 1 has a budget instead of a threshold.  Bisection finds the least that lets the probe
 * run. */
static bool try_budget(void)
{
    uint64_t *limit = &c->l.params.native_limit, low = 0, high = *limit;
    if (run_with(probe())->verdict != EXEC_TX_OK)
        return false;
    while (high - low > 1) {
        *limit = (low + high) / 2u;
        *(run_with(probe())->verdict == EXEC_TX_OK ? &high : &low) = *limit;
    }
    for (int offset = -1; offset <= 1; offset++) {
        *limit = (uint64_t)((int64_t)high - offset);
        prove_probe(METER_UNITS, offset, offset > 0, EXEC_TX_BLOCK_NATIVE);
    }
    return true;
}

/* Returns the meter at the probe's turn, or -1 if the probe does not run. */
static int64_t read_meter(enum meter meter)
{
    static const uint8_t JUNK[256];
    const struct td_bytes last = probe();
    if (meter == METER_MEMORY) /* junk adds nothing to it at its turn */
        return run_with(td_bytes_of(JUNK, last.len))->verdict == EXEC_TX_BLOCK_MEMORY
                   ? -1
                   : (int64_t)exec_state_memory(c->l.result.state);
    if (run_with(last)->verdict != EXEC_TX_OK)
        return -1;
    const uint64_t own = exec_native_hashing(version, last.len) +
                         exec_native_decoding(version, last.len) + EXEC_NATIVE_OF(version, SENDER);
    return (int64_t)(units_seen - own + (meter == METER_TIME ? time_seen : 0));
}

/* Adds junk that counts `more` than it does with `more` 0.  The bytes of a false inbox entry are
 * only hashed, and those of a false transaction also decoded. */
static void add_padding(enum meter meter, int64_t more)
{
    const int64_t hashed = meter == METER_MEMORY ? 1 : EXEC_NATIVE_V2_ENTRY_BYTE;
    int64_t decoded = 0;
    for (; more % hashed != 0; decoded++)
        more -= EXEC_NATIVE_V2_ENTRY_BYTE + EXEC_NATIVE_V2_DECODE_BYTE;
    add_junk(EXEC_TX_DEPOSIT, 1 + more / hashed);
    add_junk(0x05, 1 + decoded);
}

static bool try_filled(enum meter meter, int64_t threshold, enum exec_tx_verdict why)
{
    const uint32_t before = c->l.payload_count;
    const uint64_t first_nonce = nonce;
    int64_t read[3], counts[3] = {1, 101};
    for (uint32_t i = 0; i < 3; i++) {
        if (i == 2)
            counts[2] = 1 + (threshold - SLACK - read[0]) * 100 / (read[1] - read[0]);
        c->l.payload_count = before;
        nonce = first_nonce;
        for (uint32_t k = 0; k < FILLERS; k++)
            call(meter == METER_MEMORY ? SPENDS_MEMORY : SPENDS_UNITS, (uint64_t)counts[i]);
        add_padding(meter, 0);
        read[i] = read_meter(meter);
        if (read[i] < 0 || read[i] > threshold - SLACK / 2)
            return false;
    }
    for (int offset = -1; offset <= 1; offset++) {
        c->l.payload_count = before + FILLERS;
        add_padding(meter, threshold + offset - read[2]);
        prove_probe(meter, offset, offset >= 0, why);
    }
    return true;
}

/* Half of the thresholds are the least that there is. */
static bool try_units(enum meter meter)
{
    const uint64_t least =
        meter == METER_TIME ? EXEC_TIME_THRESHOLD_MIN : EXEC_NATIVE_THRESHOLD_MIN;
    const uint64_t above = td_rng_below(&rng, 2) * td_rng_below(&rng, 1000000);
    /* With a lower target, native units alone would reach their threshold first. */
    c->l.cursor.native_target =
        above > 0 ? least / 2u + above : least / 2u - EXEC_TIME_UNITS_SKIPPED;
    return try_filled(meter, (int64_t)(least + 2u * above), EXEC_TX_BLOCK_NATIVE);
}

/* The last entry before the probe sends two, since it must start below the threshold. */
static bool try_messages(void)
{
    call(WITHDRAWS, 2);
    if (!c->l.batch.open || run_with(probe())->verdict != EXEC_TX_OK)
        return false;
    const uint32_t sent = (uint32_t)(c->l.next_cursor.message_count - c->l.cursor.message_count);
    for (int offset = -1; offset <= 1; offset++) {
        c->l.batch.messages = (struct exec_messages){
            .count = (uint32_t)((int)EXEC_MESSAGES_THRESHOLD + offset) - sent};
        prove_probe(METER_MESSAGES, offset, offset >= 0, EXEC_TX_BLOCK_MESSAGES);
    }
    return true;
}

/* The probe adds a leaf.  For the last leaves it is a mint, which can only be the first entry. */
static bool try_leaves(enum meter meter)
{
    const uint32_t leaves = meter == METER_FULL_TREE ? EXEC_LEAVES_FULL : EXEC_LEAVES_LAST;
    struct td_bytes last = probe();
    if (run_with(last)->verdict != EXEC_TX_OK)
        return false;
    if (meter == METER_LAST_LEAVES) {
        c->l.payload_count = 0;
        c->inbox_ready = c->l.cursor.inbox_index + 1u;
        chain_add_inbox(c, &(struct exec_inbox_op){.index = c->l.cursor.inbox_index,
                                                   .sender = world_addr(NEW_ACCOUNT),
                                                   .to = world_addr(NEW_ACCOUNT),
                                                   .value = exec_u256_of(1),
                                                   .gas_limit = 21000});
        last = c->l.payload[--c->l.payload_count];
    }
    for (int offset = -1; offset <= 1; offset++) {
        chain_scatter(c, (uint32_t)((int64_t)leaves + offset));
        const struct exec_tx_result *x = run_with(last);
        prove(meter, offset,
              x->verdict == EXEC_TX_OK &&
                  x->receipt.status == (offset >= 0 ? EXEC_STATE_FULL : EXEC_SUCCESS));
    }
    return true;
}

static bool try_meter(enum meter meter)
{
    nonce = 0;
    c->l.params.gas_limit = GAS_LIMIT;
    if (version > 1)
        c->l.cursor.native_target = EXEC_TARGET_MAX;
    add_transfers();
    if (meter == METER_GAS)
        return try_gas();
    if (meter == METER_UNITS || meter == METER_TIME)
        return version == 1 ? try_budget() : try_units(meter);
    if (meter == METER_MEMORY)
        return try_filled(meter, EXEC_MEMORY_THRESHOLD, EXEC_TX_BLOCK_MEMORY);
    return meter == METER_MESSAGES ? try_messages() : try_leaves(meter);
}

/* ---- the chain */

/* No block is kept, so all that a trial leaves behind is undone here. */
static bool try_and_forget(enum meter meter)
{
    struct node_ledger *l = &c->l;
    struct td_bytes payload[PREFIX_MAX];
    const struct chain was = *c;
    TD_ASSERT(l->payload_count <= PREFIX_MAX);
    memcpy(payload, l->payload, l->payload_count * sizeof *payload);
    exec_run_writer_init(&l->writer, NULL, 0);
    const bool tried = try_meter(meter);
    free(l->writer.words);
    l->writer = was.l.writer;
    l->start = was.l.start;
    l->run_blocks = was.l.run_blocks;
    l->params = was.l.params;
    l->cursor = was.l.cursor;
    l->batch = was.l.batch;
    l->store = was.l.store;
    l->payload_count = was.l.payload_count;
    memcpy(l->payload, payload, l->payload_count * sizeof *payload);
    c->inbox_ready = was.inbox_ready;
    return tried;
}

static void before_block(struct chain *chain)
{
    c = chain;
    version = exec_cursor_version(&c->l.cursor);
    if (c->version > version) /* reached.h counts by the cursor's version */
        return;
    for (enum meter meter = 0; meter < METER_COUNT; meter++)
        if ((untried[version] >> meter & 1u) != 0 && (version == 1 || td_rng_below(&rng, 3) == 0) &&
            try_and_forget(meter))
            untried[version] &= ~(1u << meter);
}

void thresholds_begin(struct chain *chain, uint64_t seed)
{
#define FIRST_VERSION(name, first, text) first,
    static const uint32_t FIRST[] = {REACHED_METER_LIST(FIRST_VERSION)};
    const uint32_t dear = 1u << METER_UNITS | 1u << METER_TIME | 1u << METER_MEMORY;
    for (uint32_t v = 1; v <= EXEC_VERSION_MAX; v++) {
        untried[v] = 0;
        for (enum meter meter = 0; meter < METER_COUNT; meter++)
            untried[v] |= (uint32_t)(v >= FIRST[meter]) << meter;
        if (v > 1 && seed % 4u != 2)
            untried[v] &= ~dear;
    }
    td_rng_init(&rng, seed);
    all_hold = true;
    chain->before_block = before_block;
}

bool thresholds_hold(void)
{
    return all_hold;
}
