/* Writes the file that test_blocks.c describes to standard output. */
#include <stdio.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "executor/control.h"
#include "executor/volition.h"
#include "tests/executor/block/random.h"
#include "tests/executor/program/assemble.h"

#define BLOCKS 400u
#define SEED 30u
#define CALLEES 12u

/* The calldata of a callee. */
struct order {
    struct exec_u256 slot, value, opcode, operands[7];
};

static struct random_blocks r;
static struct td_addr callees[CALLEES];

static void put_u32(size_t v)
{
    for (int shift = 24; shift >= 0; shift -= 8)
        putchar((uint8_t)(v >> shift));
}

static void put_bytes(const void *bytes, size_t len)
{
    put_u32(len);
    fwrite(bytes, 1, len, stdout);
}

static void put_account(struct chain *c, const struct td_addr *addr)
{
    const struct exec_account *a = chain_account(c, addr);
    struct td_bytes code = td_bytes_of("", 0);
    struct exec_u256 ether, unit = exec_u256_of(1000000000000000000u);
    for (uint32_t i = 0; i < c->l.codes.count; i++) {
        struct td_hash hash;
        node_ledger_code_hash(node_ledger_code_at(&c->l, i), &hash);
        if (td_hash_eq(&hash, &a->code_hash))
            code = node_ledger_code_at(&c->l, i)->bytes;
    }
    exec_u256_div(&ether, &a->balance, &unit);
    put_bytes(addr->b, sizeof addr->b);
    put_u32(ether.w[0]);
    put_bytes(code.ptr, code.len);
}

static void put_block(struct chain *c)
{
    size_t count;
    struct td_hash witness;
    const uint32_t *words = chain_run_words(c, &count);
    td_keccak256(&witness, words, 4u * count);
    put_bytes(c->l.header, sizeof c->l.header);
    put_u32(c->l.block.payload_count);
    for (uint32_t i = 0; i < c->l.block.payload_count; i++)
        put_bytes(c->l.block.payload[i].ptr, c->l.block.payload[i].len);
    put_bytes(chain_run_statement(c).after.b, TD_HASH_BYTES);
    put_bytes(c->l.result.receipts_root.b, TD_HASH_BYTES);
    put_bytes(witness.b, TD_HASH_BYTES);
}

static uint32_t below(uint32_t n)
{
    return (uint32_t)td_rng_below(&r.rng, n);
}

/* Makes its order's host call, runs random instructions over the result, and stores registers. */
static struct td_bytes random_program(void)
{
    uint32_t text[80] = {NO_CONSTRUCTOR,  HOST(CALLDATACOPY, 0), ADDI(T0, A0, 6 * 32),
                         LW(A7, T0, -32), ADDI(A0, T0, 0),       ECALL};
    const uint32_t end[] = {HOST(SSTORE, 3), HOST(STOP, 0)};
    for (uint32_t i = 10; i < 72; i++)
        text[i] = i < 64 ? random_instruction(&r.rng) : SW(T1 + i - 64, T0, 4 * (i - 64) - 64);
    memcpy(text + 72, end, sizeof end);
    return assemble(1 + below(4), text, sizeof text, DATA(WORD_AT(3), 0, sizeof(struct order)));
}

/* Of a program or of a contract that stores its order's value, on chain or off. */
static void make_creation(struct exec_tx *tx)
{
    static const uint8_t contract[] = {0x65, 0x60, 0x20, 0x35, 0x5f, 0x35, 0x55,
                                       0x5f, 0x52, 0x60, 0x06, 0x60, 0x1a, 0xf3};
    static uint8_t salted[512];
    tx->data = below(3) == 0 ? td_bytes_of(contract, sizeof contract) : random_program();
    tx->is_create = below(2) == 0;
    if (tx->is_create)
        return;
    salted[0]++;
    memcpy(salted + 32, tx->data.ptr, tx->data.len);
    tx->to = (struct td_addr){{[18] = 0x80, 4}};
    tx->data = td_bytes_of(salted, 32 + tx->data.len);
    callees[below(CALLEES)] = exec_off_factory_creates(tx->data);
}

static void make_call(struct exec_tx *tx)
{
    static const uint8_t calls[] = {EXEC_OP_CALL, EXEC_OP_DELEGATECALL, EXEC_OP_STATICCALL};
    static const uint8_t others[] = {EXEC_OP_SLOAD,  EXEC_OP_KECCAK256, EXEC_OP_LOG1,
                                     EXEC_OP_TSTORE, EXEC_OP_TIMESTAMP, EXEC_OP_GAS,
                                     EXEC_OP_CREATE, EXEC_OP_REVERT};
    static struct order o;
    o = (struct order){.slot = {{below(6)}},
                       .value = {{below(3)}},
                       .opcode = {{below(2) == 0 ? others[below(sizeof others)] : below(0x4b)}},
                       .operands = {{{WORD_AT(3)}}, {{below(64)}}}};
    if (below(4) == 0) {
        o.opcode.w[0] = calls[below(sizeof calls)];
        exec_u256_from_be(&o.operands[1], callees[below(CALLEES)].b, TD_ADDR_BYTES);
    }
    /* Envelopes go to 0x8005, and the executor does not look into them. */
    tx->to = below(16) == 0 ? (struct td_addr){{[18] = 0x80, 5}} : callees[below(CALLEES)];
    tx->data = td_bytes_of(&o, sizeof o);
    tx->gas_limit = below(8) == 0 ? 24000u + below(30000) : 300000;
}

static void add_control(void)
{
    static const size_t sizes[] = {2, EXEC_CONTROL_OFF_CHAIN_BYTES, EXEC_CONTROL_KEY_BYTES,
                                   EXEC_CONTROL_OPENING_BYTES, EXEC_CONTROL_TARGET_BYTES};
    uint8_t entry[EXEC_CONTROL_KEY_BYTES] = {EXEC_CONTROL_TYPE, (uint8_t)below(5),
                                             (uint8_t)below(4)};
    memset(entry + 2 + TD_ADDR_BYTES, (int)below(256), EXEC_ENVELOPE_KEY_BYTES);
    if (entry[1] == EXEC_CONTROL_TARGET)
        exec_control_put_target(entry, (uint64_t)EXEC_NATIVE_TARGET_MIN << below(8));
    chain_add_bytes(r.c, td_bytes_of(entry, sizes[entry[1]]));
}

/* With what random_block lacks.  Returns how many transactions were rebated. */
static uint32_t version_3_block(void)
{
    struct chain *c = r.c;
    const uint8_t price[32] = {[29] = (uint8_t)below(4)};
    uint32_t rebated = 0;
    if (below(16) == 0) {
        c->inbox_ready = c->l.cursor.inbox_index + 1u;
        chain_add_inbox(c, &(struct exec_inbox_op){.index = c->l.cursor.inbox_index,
                                                   .kind = EXEC_INBOX_FEE_FLOOR,
                                                   .sender = c->l.params.contract,
                                                   .data = td_bytes_of(price, sizeof price)});
    }
    for (uint32_t count = below(3); count > 0; count--)
        add_control();
    for (uint32_t key = below(CHAIN_KEYS); key < CHAIN_KEYS; key++) {
        struct exec_tx tx = chain_tx(c, key, chain_nonce(c, key));
        (below(10) == 0 ? make_creation : make_call)(&tx);
        chain_sign(c, &tx, key);
        chain_add(c, &tx);
    }
    chain_block(c, below(7) == 0);
    for (uint32_t i = 0; i < c->l.block.payload_count; i++) {
        const struct exec_tx_result *x = &c->l.result.txs[i];
        if (x->verdict == EXEC_TX_OK && !td_addr_is_zero(&x->receipt.created))
            callees[below(CALLEES)] = x->receipt.created;
        rebated += x->verdict == EXEC_TX_OK && x->receipt.rebated;
    }
    return rebated;
}

int main(void)
{
    uint32_t rebated = 0;
    random_blocks_init(&r, SEED);
    r.c->l.slopes = false;
    r.c->version = 3;
    for (uint32_t i = 0; i < CHAIN_KEYS; i++)
        put_account(r.c, &r.c->addr[i]);
    for (struct td_addr a = {{[18] = 0xc0}}; chain_account(r.c, &a) != NULL; a.b[19]++)
        put_account(r.c, &a);
    put_u32(0);
    for (uint32_t i = 0; i < BLOCKS; i++) {
        chain_run_begin(r.c);
        r.c->era_start = i % 128u == 64; /* closes off-chain storage */
        if (i % 2u == 0)
            random_block(&r);
        else
            rebated += version_3_block();
        put_block(r.c);
    }
    TD_ASSERT(rebated > 0);
    random_blocks_free(&r);
    return 0;
}
