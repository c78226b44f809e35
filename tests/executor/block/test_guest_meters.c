/* No block is unprovable, from version 3 on.  Method: blocks of nothing but the worst thing for
 * one meter, in a tree of three thousand million leaves, run in the guest.  It must halt with the
 * node's statement, and the RAM and input that it took must be within what the memory meter
 * counted.
 *
 *     test_guest_meters GUEST.elf GAS [WORD]    blocks of GAS; only the cases with WORD in their
 * name
 *
 * From 100 M gas on, each case must also reach the bound that it is for. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/limits.h"
#include "executor/block/costs.h"
#include "executor/crypto/secp_batch.h"
#include "executor/evm/frame.h"
#include "tests/executor/block/guest.h"
#include "tests/executor/evm/world.h"

#define PROGRAM 0xc0de
#define CODES 0xb00000u /* and on: 24,576 bytes each, all different */
#define FULL_GAS 100000000u
#define DEEP_LEAVES UINT32_C(0xB504F333)
/* What the meter leaves out: the state's own structure, first chunks and tables, alignment, and
 * the run's batch of signatures, for which executor/guest/main.c leaves room. */
#define BESIDE_METER (((size_t)128 << 10) + EXEC_SECP_BATCH_BYTES)
/* What the guest keeps for frames: executor/block.h. */
#define GUEST_FRAME_BYTES ((size_t)EXEC_GUEST_FRAME_MIB << 20)

/* The transaction's number, from calldata, times 2^24: where its keys begin. */
#define EACH(body) "0 CALLDATALOAD l: 1 ADD " body " 60000 GAS GT @l JUMPI"
#define EIGHT(text) text text text text text text text text

struct worst {
    const char *name;
    const char *program;
    enum exec_tx_verdict bound; /* why entries are skipped at FULL_GAS */
    enum exec_cap cap;          /* what the first full transaction runs into there */
    void (*genesis)(struct chain *c, uint64_t gas);
    void (*fill)(struct chain *c, uint64_t gas);
};

static struct world *assembler;

static void put_codes(struct chain *c, uint64_t gas)
{
    static uint8_t code[EXEC_CODE_BYTES_MAX];
    uint32_t count = gas >= FULL_GAS ? 2000 : 40;
    memset(code, 0x5b, sizeof code);
    for (uint32_t i = 0; i < count; i++) {
        struct td_addr a = world_addr(CODES + i);
        code[0] = 0x00;
        memcpy(code + 1, &i, sizeof i);
        chain_put(c, &a, 0, td_bytes_of(code, sizeof code));
    }
}

/* Slots that the program overwrites: each has a leaf and a path of its own. */
static void put_slots(struct chain *c, uint64_t gas)
{
    struct td_addr a = world_addr(PROGRAM);
    uint64_t each = (gas < EXEC_TX_GAS_MAX ? gas : EXEC_TX_GAS_MAX) / 2100u;
    for (uint64_t tx = 0; tx <= gas / EXEC_TX_GAS_MAX; tx++)
        for (uint64_t i = 1; i <= each; i++)
            chain_put_slot(c, &a, (tx << 24) + i, 1);
}

static void nearly_full_batch(struct chain *c, uint64_t gas)
{
    c->l.batch.messages.count = EXEC_MESSAGES_THRESHOLD - (gas >= FULL_GAS ? 4000u : 1u);
}

/* As many entries and bytes as a payload has, none of them worth anything. */
static void junk(struct chain *c, uint64_t gas)
{
    static const uint8_t entry[TD_PAYLOAD_BYTES_MAX / TD_TXS_PER_BLOCK_MAX] = {0x04, 0xf8, 0x7d};
    for (uint32_t i = 0; i < (gas >= FULL_GAS ? TD_TXS_PER_BLOCK_MAX : 256u); i++)
        chain_add_bytes(c, td_bytes_of(entry, sizeof entry));
}

/* Authorizations of 27 bytes, whose keys exist and have hints. */
static void signatures(struct chain *c, uint64_t gas)
{
    static struct exec_authorization auth[660];
    struct exec_tx tx = chain_tx(c, 0, 0);
    for (uint32_t i = 0; i < 660; i++)
        auth[i] = (struct exec_authorization){.r = exec_u256_of(1), .s = exec_u256_of(1 + i % 99)};
    tx.type = 4;
    tx.auth = auth;
    tx.auth_count = gas >= FULL_GAS ? 660 : 20;
    tx.gas_limit = 21000u + 25000u * tx.auth_count;
    for (; tx.nonce < 8; tx.nonce++) {
        chain_sign(c, &tx, 0);
        chain_add(c, &tx);
    }
}

/* The most units of any block: the first transaction ends just below the default threshold. */
static void most_units(struct chain *c, uint64_t gas)
{
    const uint64_t first = 2u * EXEC_NATIVE_TARGET_DEFAULT * 10u / 344u; /* 34.4 units a gas */
    for (uint64_t i = 0; i < 3; i++) {
        struct exec_tx tx = chain_tx(c, 0, i);
        tx.to = world_addr(PROGRAM);
        tx.gas_limit = i == 0 && gas >= FULL_GAS ? first : exec_tx_gas_max(&c->l.params, 2);
        chain_sign(c, &tx, 0);
        chain_add(c, &tx);
    }
}

static const struct worst CASES[] = {
    {"units: hashes", "l: " EIGHT("4000 1 KECCAK256 POP ") "@l JUMP", EXEC_TX_BLOCK_NATIVE,
     EXEC_CAP_NATIVE, NULL, most_units},
    {"units: a payload of junk", "STOP", EXEC_TX_BLOCK_NATIVE, EXEC_CAP_NONE, NULL, junk},
    {"units: signatures", "STOP", EXEC_TX_BLOCK_NATIVE, EXEC_CAP_NONE, NULL, signatures},
    {"memory: transient slots", "l: " EIGHT("GAS GAS TSTORE ") "@l JUMP", EXEC_TX_BLOCK_MEMORY,
     EXEC_CAP_NONE, NULL, NULL},
    {"memory: logs", EACH(EIGHT("0 0 LOG0 ")), EXEC_TX_BLOCK_MEMORY, EXEC_CAP_NONE, NULL, NULL},
    {"memory: codes",
     "0 CALLDATALOAD 24 SHR 950 MUL 0xb00000 ADD l: 1 0 0 DUP4 EXTCODECOPY 1 ADD @l JUMP",
     EXEC_TX_BLOCK_MEMORY, EXEC_CAP_MEMORY, put_codes, NULL},
    {"memory: slots read", EACH("DUP1 SLOAD POP"), EXEC_TX_BLOCK_GAS, EXEC_CAP_NONE, put_slots,
     NULL},
    {"memory: new slots", EACH("1 NOT DUP2 SSTORE"), EXEC_TX_BLOCK_GAS, EXEC_CAP_NONE, NULL, NULL},
    {"memory: accounts", EACH("DUP1 BALANCE POP"), EXEC_TX_BLOCK_GAS, EXEC_CAP_NONE, NULL, NULL},
    /* Every frame takes 128 KiB of memory, just past a doubling, and calls itself. */
    {"memory: frames", "0 65536 MSTORE 0 65568 MSTORE 0 0 0 0 0 ADDRESS GAS CALL INVALID",
     EXEC_TX_BLOCK_GAS, EXEC_CAP_NONE, NULL, NULL},
    /* withdraw(address), for nothing */
    {"messages", "0x51cff8d9 224 SHL 0 MSTORE " EACH("0 0 36 0 0 0x8001 GAS CALL POP"),
     EXEC_TX_BLOCK_MESSAGES, EXEC_CAP_NONE, NULL, NULL},
};

/* Transactions of the greatest gas limit until the block has no gas, and one more. */
static void run_program(struct chain *c, uint64_t gas)
{
    for (uint64_t i = 0; i <= gas / EXEC_TX_GAS_MAX + 1u; i++) {
        uint8_t data[32] = {[28] = (uint8_t)i};
        struct exec_tx tx = chain_tx(c, 0, i);
        tx.to = world_addr(PROGRAM);
        tx.gas_limit = exec_tx_gas_max(&c->l.params, 2);
        tx.data = td_bytes_of(data, sizeof data);
        chain_sign(c, &tx, 0);
        chain_add(c, &tx);
    }
}

static struct chain *block_of(const struct worst *w, uint64_t gas, uint32_t version)
{
    struct chain *c = chain_new_at(version - 1u);
    struct td_addr program = world_addr(PROGRAM);
    bool of_units = w->bound == EXEC_TX_BLOCK_NATIVE;
    const uint64_t target = EXEC_NATIVE_TARGET_DEFAULT / (w->fill == most_units ? 1u : 2u);
    c->l.slopes = false; /* the image has chips */
    c->l.params.gas_limit = gas;
    c->l.params.prices.native_per_gas *= 2u; /* so that gas pays for more than the cap */
    c->version = version;
    c->l.cursor.native_target = of_units ? target : EXEC_TARGET_MAX;
    chain_put(c, &c->addr[0], 1000, td_bytes_of(NULL, 0));
    chain_put(c, &program, 1, world_code(assembler, w->program));
    if (w->genesis != NULL)
        w->genesis(c, gas);
    chain_genesis(c);
    if (w->bound == EXEC_TX_BLOCK_MESSAGES) {
        chain_block(c, false);
        nearly_full_batch(c, gas);
    } else {
        chain_scatter(c, DEEP_LEAVES);
    }
    chain_run_begin(c);
    (w->fill != NULL ? w->fill : run_program)(c, gas);
    chain_block(c, true);
    return c;
}

static bool reaches_bound(const struct worst *w, const struct exec_result *r, uint32_t count)
{
    return r->txs[count - 1u].verdict == w->bound &&
           r->txs[w->fill == most_units].receipt.cap == w->cap;
}

static bool holds(const struct guest *g, const struct worst *w, uint64_t gas, uint32_t version)
{
    struct chain *c = block_of(w, gas, version);
    const struct exec_result *r = &c->l.result;
    size_t count;
    (void)chain_run_words(c, &count);
    const struct exec_statement want = chain_run_statement(c);
    const struct guest_outcome o = guest_run_both_forms(g, c, true);
    uint64_t meter = exec_state_memory(r->state);
    uint64_t took = o.ram_top - GUEST_FRAME_BYTES + 4u * count;
    const char *fault = NULL;
    if (!guest_states(&o, &want))
        fault = o.stop == RV32_STOP_HALT ? "another statement" : rv32_stop_text(o.stop);
    else if (took > meter + BESIDE_METER || meter > EXEC_BLOCK_METER_MAX)
        fault = "more memory than the meter counts or allows";
    else if (o.units > r->native_used + EXEC_NATIVE_RUN)
        fault = "more units than it is charged";
    else if (gas >= FULL_GAS && !reaches_bound(w, r, c->l.block.payload_count))
        fault = "does not reach its bound";
    printf("%s version %u, %s: %u run, %u skipped; %llu gas; %llu of %llu units; %llu of %llu KiB "
           "metered, "
           "%zu KiB of them input; %zu MiB natively%s%s\n",
           fault == NULL ? "ok" : "FAIL", version, w->name, r->tx_count, r->skipped,
           (unsigned long long)r->gas_used, (unsigned long long)o.units,
           (unsigned long long)r->native_used, (unsigned long long)took >> 10,
           (unsigned long long)meter >> 10, count >> 8, c->l.work.used >> 20,
           fault == NULL ? "" : ": ", fault == NULL ? "" : fault);
    (void)fflush(stdout);
    chain_free(c);
    return fault == NULL;
}

int main(int argc, char **argv)
{
    struct guest guest;
    uint32_t passed = 0, failed = 0;
    if (argc < 3)
        return 64;
    /* The guest's frames are a node's, less the room for each one's decoded text. */
    size_t frames = exec_evm_arena_bytes(EXEC_TX_GAS_MAX) + EXEC_TX_ARENA_BYTES(TD_TX_BYTES_MAX_V2);
    TD_ASSERT(frames <= EXEC_BLOCK_FRAME_BYTES);
    TD_ASSERT(frames - (EXEC_CALL_DEPTH_MAX + 1u) * (size_t)EXEC_INITCODE_BYTES_MAX <=
              GUEST_FRAME_BYTES);
    guest_load(&guest, argv[1]);
    assembler = world_new();
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        if (argc > 3 && strstr(CASES[i].name, argv[3]) == NULL)
            continue;
        for (uint32_t version = TD_PROTOCOL_ENVELOPES; version <= EXEC_VERSION_MAX; version++) {
            bool ok = holds(&guest, &CASES[i], strtoull(argv[2], NULL, 10), version);
            passed += ok;
            failed += !ok;
        }
    }
    world_free(assembler);
    guest_free(&guest);
    printf("%u passed, %u failed, 0 skipped\n", passed, failed);
    return failed == 0 && passed > 0 ? 0 : 1;
}
