#include "tests/executor/released/random_chain.h"

#include "base/core/keccak.h"
#include "chain/twin/twin.h"
#include "executor/control.h"
#include "executor/envelope_keys.h"
#include "executor/precompiles.h"
#include "executor/system.h"
#include "executor/volition.h"
#include "tests/executor/block/random_draw.h"
#include "tests/executor/costs/cost.h"
#include "tests/executor/released/l1_limits.h"
#include "tests/executor/released/random_evm.h"
#include "tests/executor/released/reached.h"
#include "tests/executor/released/thresholds.h"

#define GAS 1500000u
#define MUCH_GAS 5000000u /* half of the smallest block */
#define MESSENGER 0x8002u
#define VAULT_KEY 5u /* most chains have its account as their fee vault */

/* Calldata: an address as a word, then its input.  It stores what came back, and logs a success. */
#define FORWARDER 0xd000u
#define FORWARDER_CODE                                                                             \
    "32 CALLDATASIZE SUB DUP1 32 1 CALLDATACOPY 0 0 DUP3 1 0 CALLDATALOAD 2 GAS DIV STATICCALL "   \
    "RETURNDATASIZE 0 0 RETURNDATACOPY RETURNDATASIZE 0 KECCAK256 0 SSTORE "                       \
    "@ok JUMPI STOP ok: 0 0 LOG0"

static uint8_t data[68u + EXEC_MESSAGE_BYTES_MAX]; /* of the entry at hand */

/* ---- genesis */

static uint64_t least_most_or(struct random_blocks *r, uint64_t least, uint64_t most,
                              uint64_t usual)
{
    const uint64_t choices[] = {least, most, usual, usual};
    return choices[below(r, 4)];
}

static void choose_limits(struct random_blocks *r, struct chain *c)
{
    struct exec_chain *p = &c->l.params;
    struct exec_prices *prices = &p->prices;
    p->gas_limit = least_most_or(r, L1_GAS_LIMIT_MIN, L1_LIMIT_MAX, p->gas_limit);
    prices->native_per_gas =
        least_most_or(r, L1_NATIVE_PER_GAS_MIN, L1_NATIVE_PER_GAS_MAX, prices->native_per_gas);
    prices->gas_per_pubdata_byte =
        least_most_or(r, 0, L1_GAS_PER_BYTE_MAX, prices->gas_per_pubdata_byte);
    c->l.cursor.native_target =
        least_most_or(r, L1_NATIVE_TARGET_MIN, L1_LIMIT_MAX, c->l.cursor.native_target);
    c->l.cursor.data_target =
        least_most_or(r, L1_DATA_TARGET_MIN, L1_LIMIT_MAX, c->l.cursor.data_target);
}

void random_chain_init(struct random_chain *chain, uint64_t seed)
{
    const struct td_addr forwarder = world_addr(FORWARDER);
    const bool old = seed % 4u < 2u;
    struct chain *c = old ? chain_new() : chain_new_v2();
    struct world *assembler = world_new();
    *chain = (struct random_chain){.raises_by_escape = seed % 4u == 0};
    td_rng_init(&chain->r.rng, ~seed);
    chain->precompile = below(&chain->r, REACHED_PRECOMPILES);
    if (!old)
        choose_limits(&chain->r, c);
    if (seed % 3u != 0)
        c->l.params.fee_vault = c->addr[VAULT_KEY];
    c->epoch = &chain->epoch;
    c->l.slopes = false; /* the images have chips */
    chain_put(c, &forwarder, 0, world_code(assembler, FORWARDER_CODE));
    thresholds_put(c, assembler);
    random_blocks_init_on(&chain->r, c, seed);
    world_free(assembler);
}

/* ---- entries */

/* `to` NULL: a creation. */
static struct td_bytes signed_tx(struct random_blocks *r, uint32_t key, const struct td_addr *to,
                                 struct td_bytes input, uint64_t gas, uint64_t value)
{
    struct exec_tx tx = chain_tx(r->c, key, r->nonce[key]++);
    tx.is_create = to == NULL;
    tx.to = to != NULL ? *to : tx.to;
    tx.data = input;
    tx.gas_limit = gas;
    tx.value = exec_u256_of(value);
    chain_sign(r->c, &tx, key);
    return chain_tx_bytes(r->c, &tx);
}

static void send(struct random_blocks *r, uint32_t key, const struct td_addr *to,
                 struct td_bytes input, uint64_t gas)
{
    chain_add_bytes(r->c, signed_tx(r, key, to, input, gas, 0));
}

static struct td_bytes random_bytes(struct random_blocks *r, uint32_t most)
{
    const uint32_t len = below(r, most + 1u);
    fill(r, data, len);
    return td_bytes_of(data, len);
}

/* It runs new code, or calls what a block has created. */
static struct td_bytes code_tx(struct random_blocks *r, bool creates)
{
    const uint32_t key = below(r, CHAIN_KEYS), value = below(r, 3);
    const struct td_addr *to = creates ? NULL : &r->callees[below(r, RANDOM_CALLEES)];
    const struct td_bytes input = creates ? random_evm_code(r) : random_bytes(r, 100);
    return signed_tx(r, key, to, input, below(r, 6) == 0 ? 70000u + below(r, 50000) : GAS, value);
}

/* Calldata of a function whose arguments are an address, or a number in its place, and a number. */
static struct td_bytes call_of(const char *signature, const struct td_addr *first, uint64_t second)
{
    const struct exec_u256 number = exec_u256_of(second);
    struct td_hash hash;
    td_keccak256(&hash, signature, strlen(signature));
    memset(data, 0, 36);
    memcpy(data, hash.b, 4);
    memcpy(data + 16, first->b, TD_ADDR_BYTES);
    exec_u256_to_be(data + 36, &number);
    return td_bytes_of(data, 68);
}

static struct exec_inbox_op random_request(struct random_blocks *r, uint64_t index)
{
    const struct chain *c = r->c;
    struct exec_inbox_op op = {.index = index, .gas_limit = GAS, .l1_block = index};
    op.kind = (uint8_t)below(r, REACHED_REQUEST_KINDS);
    op.sender = c->addr[below(r, CHAIN_KEYS)];
    op.to = r->callees[below(r, RANDOM_CALLEES)];
    op.value = exec_u256_of(below(r, 1000));
    op.data = random_bytes(r, 64u * below(r, 2));
    if (op.kind == EXEC_INBOX_RAW) {
        op.gas_limit = 0;
        op.data = code_tx(r, below(r, 2) == 0);
    } else if (op.kind == EXEC_INBOX_SPEND) {
        const struct td_bytes code = random_evm_code(r);
        memset(data, 0, EXEC_INBOX_SPEND_PREFIX_BYTES);
        fill(r, data + 31, 1);
        data[32] = below(r, 4) != 0; /* a creation */
        memcpy(data + EXEC_INBOX_SPEND_PREFIX_BYTES, code.ptr, code.len);
        op.data = td_bytes_of(data, EXEC_INBOX_SPEND_PREFIX_BYTES + code.len);
    } else if (op.kind == EXEC_INBOX_FEE_FLOOR) {
        memset(data, 0, 32);
        fill(r, data + 30, 2);
        op = (struct exec_inbox_op){.index = index,
                                    .kind = op.kind,
                                    .sender = c->l.params.contract,
                                    .data = td_bytes_of(data, 32)};
    }
    return op;
}

/* ---- blocks */

static void end_block(struct random_blocks *r)
{
    chain_block(r->c, below(r, 5) == 0);
}

static bool succeeded(const struct chain *c, uint32_t index)
{
    return c->l.result.txs[index].verdict == EXEC_TX_OK && c->l.result.txs[index].receipt.success;
}

static void plain_block(struct random_chain *chain)
{
    random_block(&chain->r);
}

static void program_block(struct random_chain *chain)
{
    (void)random_block_v3(&chain->r);
}

/* Each key sends ether without data, and one signature is for an r that is no point's x. */
static void transfer_block(struct random_chain *chain)
{
    struct random_blocks *r = &chain->r;
    struct chain *c = r->c;
    const struct td_addr *vault = &c->l.params.fee_vault;
    struct td_addr to[CHAIN_KEYS];
    struct exec_tx tx;
    for (uint32_t key = 0; key < CHAIN_KEYS; key++) {
        const struct td_addr choices[] = {
            *vault, c->addr[below(r, CHAIN_KEYS)], world_addr(0xe000u + below(r, 64)),
            world_addr(below(r, 20)), world_addr(0x8000u + below(r, 7))};
        tx = chain_tx(c, key, r->nonce[key]);
        tx.to = to[key] = choices[below(r, 5)];
        tx.value = exec_u256_of(below(r, 3));
        tx.tip_cap = exec_u256_of(below(r, 3));
        tx.gas_limit = below(r, 2) == 0 ? 21000 : GAS;
        chain_sign(c, &tx, key);
        chain_add(c, &tx);
    }
    tx.r = exec_u256_of(5);
    chain_add(c, &tx);
    end_block(r);
    for (uint32_t key = 0; key < CHAIN_KEYS; key++) {
        const bool sent = succeeded(c, key) && c->l.result.txs[key].receipt.gas_used == 21000;
        reached(c, REACHED_TRANSFER, sent);
        reached(c, REACHED_VAULT_SENDS, sent && td_addr_eq(&c->addr[key], vault));
        reached(c, REACHED_VAULT_RECEIVES, sent && td_addr_eq(&to[key], vault));
    }
    reached(c, REACHED_BAD_SIGNATURE, c->l.result.txs[CHAIN_KEYS].verdict == EXEC_TX_BAD_SIGNATURE);
}

/* The last key delegates to what a block has created, and is called. */
static void delegate(struct random_blocks *r)
{
    const uint32_t last = CHAIN_KEYS - 1u, key = below(r, last);
    struct exec_authorization a = {.addr = r->callees[below(r, RANDOM_CALLEES)],
                                   .nonce = r->nonce[last]++};
    struct exec_tx tx = chain_tx(r->c, key, r->nonce[key]++);
    chain_sign_authorization(r->c, &a, last);
    tx.type = 4;
    tx.to = r->c->addr[last];
    tx.auth = &a;
    tx.auth_count = 1;
    chain_sign(r->c, &tx, key);
    chain_add(r->c, &tx);
}

static void code_block(struct random_chain *chain)
{
    struct random_blocks *r = &chain->r;
    for (uint32_t i = 0; i < 5; i++)
        chain_add_bytes(r->c, code_tx(r, i < 4));
    delegate(r);
    end_block(r);
    for (uint32_t i = 0; i < 4; i++) {
        reached(r->c, REACHED_EVM_CODE, succeeded(r->c, i));
        if (succeeded(r->c, i))
            r->callees[below(r, RANDOM_CALLEES)] = r->c->l.result.txs[i].receipt.created;
    }
}

/* The forwarder's calldata: one of the inputs whose costs are measured, at times with a change. */
static struct td_bytes precompile_call(struct random_blocks *r, uint32_t number)
{
    const uint32_t wanted = number + 1u < REACHED_PRECOMPILES ? number + 1u : 0x100u;
    const struct exec_u256 word = exec_u256_of(wanted);
    const uint32_t rows = cost_precompile_rows().count;
    uint8_t *input = data + 32;
    struct td_bytes row = {NULL, 0};
    for (uint32_t address = 0; address != wanted;)
        row = cost_precompile_input(&address, below(r, rows));
    exec_u256_to_be(data, &word);
    memcpy(input, row.ptr, row.len);
    if (wanted == EXEC_PRECOMPILE_KZG && below(r, 4) != 0) {
        /* It commits to the polynomial 1, whose true opening is the point at infinity. */
        memset(input + 64, 0, 32);
        memset(input + 144, 0, 48);
        input[95] = 1;
        input[144] = 0xc0;
    }
    if (row.len > 0 && below(r, 6) == 0)
        fill(r, input + below(r, (uint32_t)row.len), 1);
    return td_bytes_of(data, 32u + (below(r, 16) == 0 ? below(r, (uint32_t)row.len) : row.len));
}

static void precompile_block(struct random_chain *chain)
{
    struct random_blocks *r = &chain->r;
    const struct td_addr forwarder = world_addr(FORWARDER);
    const uint32_t first = chain->precompile, count = 6;
    for (uint32_t i = 0; i < count; i++)
        send(r, i, &forwarder, precompile_call(r, (first + i) % REACHED_PRECOMPILES), MUCH_GAS);
    chain->precompile += count;
    end_block(r);
    for (uint32_t i = 0; i < count; i++)
        reached(r->c, REACHED_PRECOMPILE + (first + i) % REACHED_PRECOMPILES,
                succeeded(r->c, i) && r->c->l.result.txs[i].receipt.log_count > 0);
}

static void request_block(struct random_chain *chain)
{
    struct chain *c = chain->r.c;
    c->inbox_ready = c->l.cursor.inbox_index + 1u + below(&chain->r, 4);
    for (uint64_t index = c->l.cursor.inbox_index; index < c->inbox_ready; index++) {
        const struct exec_inbox_op op = random_request(&chain->r, index);
        chain_add_inbox(c, &op);
    }
    end_block(&chain->r);
}

/* Four of the longest messages fill a chunk. */
static void message_block(struct random_chain *chain)
{
    struct random_blocks *r = &chain->r;
    const struct td_addr messenger = world_addr(MESSENGER), offset = world_addr(32);
    for (uint32_t key = r->c->l.cursor.upgrades > 0 ? below(r, 4) : 4; key < 5; key++) {
        const uint32_t len = EXEC_MESSAGE_BYTES_MAX - 32u * below(r, 64);
        call_of("sendToL1(bytes)", &offset, len);
        fill(r, data + 68, len);
        send(r, key, &messenger, td_bytes_of(data, 68u + len), MUCH_GAS);
    }
    end_block(r);
}

/* The executor looks into no envelope.  It runs plaintexts at the previous block's time. */
static void envelope_block(struct random_chain *chain)
{
    struct random_blocks *r = &chain->r;
    const uint8_t opening[] = {EXEC_CONTROL_TYPE, EXEC_CONTROL_OPENING, (uint8_t)below(r, 4)};
    static const uint8_t STORE_TIME[] = {EXEC_OP_TIMESTAMP, EXEC_OP_PUSH0, EXEC_OP_SSTORE};
    chain_add_bytes(r->c, td_bytes_of(opening, sizeof opening));
    for (uint32_t key = 0; key < 3; key++)
        send(r, key, NULL, td_bytes_of(STORE_TIME, sizeof STORE_TIME), GAS);
    send(r, 3, &EXEC_ENVELOPE_ADDRESS, random_bytes(r, 600), GAS);
    end_block(r);
    reached(r->c, REACHED_ENVELOPE, succeeded(r->c, 4));
}

static void key_block(struct random_chain *chain)
{
    uint8_t entry[EXEC_CONTROL_KEY_BYTES] = {EXEC_CONTROL_TYPE, EXEC_CONTROL_KEY};
    fill(&chain->r, entry + 2 + TD_ADDR_BYTES, EXEC_REGISTRATION_BYTES - TD_ADDR_BYTES);
    chain_add_bytes(chain->r.c, td_bytes_of(entry, sizeof entry));
    random_block(&chain->r);
}

static void create_unless_there(struct random_blocks *r, const struct node_twin *twin)
{
    const struct exec_account *account = chain_account(r->c, &twin->address);
    if (account == NULL || account->code_bytes == 0)
        send(r, below(r, CHAIN_KEYS), &EXEC_OFF_FACTORY_ADDRESS,
             td_bytes_of(twin->creation, twin->creation_len), MUCH_GAS);
}

/* Ether goes into its twin, and from there into the twin of that token.  A transfer to a twin's own
 * address takes it back. */
static void twin_block(struct random_chain *chain)
{
    static const uint8_t OPEN[] = {EXEC_CONTROL_TYPE, EXEC_CONTROL_OFF_CHAIN};
    static struct node_twin twins[2];
    struct random_blocks *r = &chain->r;
    const struct td_addr *ether = &twins[0].address, *token = &twins[1].address;
    const uint32_t key = below(r, CHAIN_KEYS), amount = 1u + below(r, 1000);
    node_twin_of(&twins[0], &(struct td_addr){{0}});
    node_twin_of(&twins[1], ether);
    if (r->c->l.cursor.off_tree.leaf_count <= 1u || below(r, 3) == 0) /* so it is often closed */
        chain_add_bytes(r->c, td_bytes_of(OPEN, sizeof OPEN));
    create_unless_there(r, &twins[0]);
    create_unless_there(r, &twins[1]);
    chain_add_bytes(r->c,
                    signed_tx(r, key, ether, td_bytes_of(NULL, 0), GAS, 2u * (uint64_t)amount));
    send(r, key, ether, call_of("approve(address,uint256)", token, amount), GAS);
    send(r, key, token, call_of("depositFor(address,uint256)", &r->c->addr[key], amount), GAS);
    for (uint32_t i = 0; i < 2; i++) {
        const struct td_addr *twin = &twins[i].address;
        const struct td_addr *to = below(r, 2) == 0 ? twin : &r->c->addr[below(r, CHAIN_KEYS)];
        send(r, key, twin, call_of("transfer(address,uint256)", to, amount), GAS);
    }
    end_block(r);
    for (uint32_t i = 0; i < 2; i++) {
        const uint32_t index = r->c->l.block.payload_count - 2u + i;
        reached(r->c, REACHED_ETHER_TWIN + i,
                succeeded(r->c, index) && r->c->l.result.txs[index].receipt.off_bytes > 0);
    }
}

static void escape_block(struct random_chain *chain)
{
    struct random_blocks *r = &chain->r;
    const struct exec_cursor *at = &r->c->l.cursor;
    if (chain->round.limit <= at->inbox_index) {
        chain->round.time = at->ts_ms / 1000u - 1u + below(r, 4); /* before the parent's, too */
        chain->round.limit = at->inbox_index + 1u + below(r, 4);
    }
    const struct exec_inbox_op op = random_request(r, at->inbox_index);
    chain_escape(r->c, &chain->round, &op);
    r->c->inbox_ready = at->inbox_index;
    chain->escaped = true;
}

static bool escapes(struct random_chain *chain, uint32_t version)
{
    const struct node_ledger *l = &chain->r.c->l;
    if (l->batch.open)
        return l->batch.escape;
    if (l->cursor.upgrades == 0)
        return version > 1 && chain->raises_by_escape;
    return below(&chain->r, 3) == 0;
}

static void validators_block(struct random_chain *chain)
{
    /* What version 3 added also goes into earlier blocks, where every guest must ignore it. */
    static void (*const KINDS[])(struct random_chain *) = {
        plain_block,   key_block,     program_block,    program_block,
        code_block,    code_block,    precompile_block, precompile_block,
        request_block, request_block, message_block,    envelope_block,
        twin_block,    twin_block,    transfer_block,   transfer_block};
    const uint32_t count = sizeof KINDS / sizeof KINDS[0];
    uint32_t kind = below(&chain->r, count);
    while ((chain->drawn >> kind & 1u) != 0)
        kind = below(&chain->r, count);
    chain->drawn = (chain->drawn | 1u << kind) % ((1u << count) - 1u);
    KINDS[kind](chain);
}

void random_chain_block(struct random_chain *chain, uint32_t version)
{
    struct random_blocks *r = &chain->r;
    struct chain *c = r->c;
    const struct exec_cursor before = c->l.cursor;
    const bool behind = exec_cursor_version(&before) < version;
    for (uint32_t key = 0; key < CHAIN_KEYS; key++)
        r->nonce[key] = chain_nonce(c, key);
    c->era_start = false;
    c->version = 0;
    if (escapes(chain, version)) {
        escape_block(chain);
    } else if (behind && c->l.batch.open) {
        chain_block(c, true);
    } else {
        c->version = exec_cursor_version(&before) + behind;
        c->era_start = chain->escaped;
        chain->epoch += chain->escaped || (!c->l.batch.open && below(r, 3) == 0);
        chain->escaped = false;
        validators_block(chain);
    }
    reached_by_block(c, &before);
}
