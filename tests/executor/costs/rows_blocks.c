/* Inbox entries, and blocks themselves. */
#include "base/core/assert.h"
#include "executor/control.h"
#include "tests/chain/off_chain.h"
#include "tests/executor/costs/cost.h"

static uint8_t full[64u << 10];

static void deposits(struct chain *c, uint32_t n, uint64_t to)
{
    for (uint32_t i = 0; i < n; i++) {
        struct exec_inbox_op op = {.index = i,
                                   .kind = EXEC_INBOX_CALL,
                                   .gas_limit = 200000,
                                   .l1_block = 9,
                                   .sender = world_addr(UINT64_C(0x5e4de40000) + i),
                                   .to = world_addr(to + 1u + i),
                                   .value = exec_u256_of(1000)};
        chain_add_inbox(c, &op);
    }
    c->inbox_ready = n;
}
static void deposits_known(struct chain *c, uint32_t n)
{
    deposits(c, n, COST_AT_EOA);
}
static void deposits_new(struct chain *c, uint32_t n)
{
    deposits(c, n, COST_AT_ABSENT);
}

/* One entry of n times 1,000 bytes. */
static void data(struct chain *c, uint32_t n, uint8_t kind)
{
    memset(full, 0xd7, sizeof full);
    struct exec_inbox_op op = {.index = 0,
                               .kind = kind,
                               .gas_limit = EXEC_TX_GAS_MAX,
                               .sender = world_addr(0x5e4de4),
                               .to = world_addr(COST_AT_EOA + 1u),
                               .data = td_bytes_of(full, 1000u * n)};
    chain_add_inbox(c, &op);
    c->inbox_ready = 1;
}
static void data_call(struct chain *c, uint32_t n)
{
    data(c, n, EXEC_INBOX_CALL);
}
static void data_raw(struct chain *c, uint32_t n)
{
    data(c, n, EXEC_INBOX_RAW);
}

/* A transaction with so much data. */
static void data_signed(struct chain *c, uint32_t n)
{
    struct exec_tx tx = chain_tx(c, 0, 0);
    memset(full, 0xd7, sizeof full);
    tx.to = world_addr(COST_AT_EOA + 1u);
    tx.gas_limit = EXEC_TX_GAS_MAX;
    tx.data = td_bytes_of(full, 1000u * n);
    cost_send(c, &tx, 0); /* signed as if it were payload, then taken out again */
    c->l.payload_count = 0;
    struct exec_inbox_op op = {.index = 0,
                               .kind = EXEC_INBOX_RAW,
                               .sender = world_addr(0x5e4de4),
                               .data = chain_tx_bytes(c, &tx)};
    chain_add_inbox(c, &op);
    c->inbox_ready = 1;
}

/* Raw entries: transfers, or signatures that are none. */
static void raws(struct chain *c, uint32_t n, bool forged, uint64_t value)
{
    for (uint32_t i = 0; i < n; i++) {
        struct exec_tx tx = chain_tx(c, 0, 0);
        tx.to = world_addr(COST_AT_EOA + 1u + i);
        tx.value = exec_u256_of(1000);
        tx.r = exec_u256_of(5);
        tx.s = exec_u256_of(1);
        c->l.payload_count = i;
        if (!forged) { /* signed as if it were payload, then taken out again */
            cost_send(c, &tx, i);
            c->l.payload_count = i;
        }
        struct exec_inbox_op op = {.index = i,
                                   .kind = EXEC_INBOX_RAW,
                                   .sender = world_addr(UINT64_C(0x5e4de40000) + i),
                                   .value = exec_u256_of(value),
                                   .data = chain_tx_bytes(c, &tx)};
        chain_add_inbox(c, &op);
    }
    c->inbox_ready = n;
}
static void raw_transfers(struct chain *c, uint32_t n)
{
    raws(c, n, false, 0);
}
static void raw_forged(struct chain *c, uint32_t n)
{
    raws(c, n, true, 0);
}
static void raw_mints(struct chain *c, uint32_t n)
{
    raws(c, n, true, 1000);
}

/* Entries of `kind` with the data of a price, which fail unless they are of kind 4. */
static void with_price(struct chain *c, uint32_t n, uint8_t kind)
{
    memset(full, 0xd7, 32);
    for (uint32_t i = 0; i < n; i++) {
        const bool price = kind == EXEC_INBOX_FEE_FLOOR;
        struct exec_inbox_op op = {.index = i,
                                   .kind = kind,
                                   .gas_limit = 200000,
                                   .sender = price ? c->l.params.contract
                                                   : world_addr(UINT64_C(0x5e4de40000) + i),
                                   .to = world_addr(COST_AT_ABSENT + 1u + i),
                                   .value = exec_u256_of(price ? 0 : 1000),
                                   .data = td_bytes_of(full, 32)};
        chain_add_inbox(c, &op);
    }
    c->inbox_ready = n;
}
/* One a block, each of another validator. */
static void envelope_key(struct chain *c, uint32_t n)
{
    (void)n;
    memset(full, 0xd7, EXEC_CONTROL_KEY_BYTES);
    full[0] = EXEC_CONTROL_TYPE;
    full[1] = EXEC_CONTROL_KEY;
    full[2] = (uint8_t)c->l.cursor.number;
    chain_add_bytes(c, td_bytes_of(full, EXEC_CONTROL_KEY_BYTES));
}

static void refunds(struct chain *c, uint32_t n)
{
    with_price(c, n, EXEC_INBOX_REFUNDABLE);
}
static void prices(struct chain *c, uint32_t n)
{
    c->l.params.prices.gas_per_pubdata_byte = 7;
    chain_run_begin(c);
    with_price(c, n, EXEC_INBOX_FEE_FLOOR);
}

/* Entries whose turn it is not: judged, and left. */
static void early(struct chain *c, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        struct exec_inbox_op op = {.index = 5u + i, .kind = EXEC_INBOX_CALL};
        chain_add_inbox(c, &op);
    }
}

static void nothing(struct chain *c, uint32_t n)
{
    (void)c;
    (void)n;
}

/* Every block begins an epoch and announces a set. */
static void epochs(struct chain *c, uint32_t n)
{
    (void)n;
    c->every_epoch = true;
}

/* An epoch's last blocks state the next set [P-8.2], within a batch or not. */
static void announced(struct chain *c, uint32_t n)
{
    (void)n;
    c->every_set = true;
}

/* One transaction that reads all that no transaction pays to read first. */
static void warm_accounts(struct chain *c, uint32_t n)
{
    struct exec_tx tx = chain_tx(c, 0, c->l.cursor.number);
    (void)n;
    tx.to = world_addr(0xeb);
    cost_send(c, &tx, 0);
}

static void genesis_warm(struct chain *c, const struct cost_row *row)
{
    struct td_addr a = world_addr(0xeb);
    (void)row;
    chain_put(c, &a, 1,
              cost_code("17 l: DUP1 BALANCE POP 1 SWAP1 SUB DUP1 @l JUMPI "
                        "COINBASE BALANCE POP 1 NUMBER SUB BLOCKHASH POP STOP"));
}

/* The first block has a signature, so that both runs have a batch.  With n = 2 the second has a
 * transfer, whose tip the vault gets. */
static void tipping(struct chain *c, uint32_t n)
{
    struct exec_tx tx = chain_tx(c, 0, 0);
    tx.nonce = 7;
    cost_send(c, &tx, 0);
    chain_block(c, false);
    tx.nonce = 0;
    tx.to = world_addr(COST_AT_ABSENT);
    tx.value = exec_u256_of(1);
    if (n == 2)
        cost_send(c, &tx, 0);
}

/* Reads the account of one precompile, or with n = 2 those of 17. */
static void precompile_accounts(struct chain *c, uint32_t n)
{
    const uint8_t count = n == 2 ? 17 : 1;
    struct exec_tx tx = chain_tx(c, 0, 0);
    tx.to = world_addr(0xeb);
    tx.data = td_bytes_of(&count, 1);
    cost_send(c, &tx, 0);
}

static void genesis_precompiles(struct chain *c, const struct cost_row *row)
{
    struct td_addr a = world_addr(0xeb);
    (void)row;
    chain_put(c, &a, 1,
              cost_code("0 CALLDATALOAD 248 SHR l: DUP1 BALANCE POP 1 SWAP1 SUB DUP1 @l JUMPI"));
}

/* What a block pays only once is measured as a block with it (n = 2) against one without. */
static void raises(struct chain *c, uint32_t n)
{
    c->version = 1u + n;
}

/* The first entry makes both blocks pay for a payload. */
static void control(struct chain *c, uint32_t n, struct td_bytes entry)
{
    early(c, 1);
    if (n == 2)
        chain_add_bytes(c, entry);
}
static void control_off_chain(struct chain *c, uint32_t n)
{
    control(c, n, OFF_CHAIN_OPENING);
}
static void control_opening(struct chain *c, uint32_t n)
{
    static const uint8_t ENTRY[] = {EXEC_CONTROL_TYPE, EXEC_CONTROL_OPENING, 1};
    control(c, n, td_bytes_of(ENTRY, sizeof ENTRY));
}
static void control_key(struct chain *c, uint32_t n)
{
    early(c, 1);
    if (n == 2)
        envelope_key(c, n);
}
static void control_target(struct chain *c, uint32_t n)
{
    exec_control_put_target(full, EXEC_TARGET_MAX);
    control(c, n, td_bytes_of(full, EXEC_CONTROL_TARGET_BYTES));
}

/* Init code that goes on only with the gas of n = 2. */
#define IF_SECOND "600000 GAS GT @w JUMPI STOP w: "

static void create_off_chain(struct chain *c, uint32_t n, const char *init, uint32_t sender)
{
    const struct td_bytes code = cost_code(init);
    struct exec_tx tx = chain_tx(c, 0, 0);
    memset(full, 0, TD_HASH_BYTES);
    memcpy(full + TD_HASH_BYTES, code.ptr, code.len);
    tx.to = EXEC_OFF_FACTORY_ADDRESS;
    tx.gas_limit = UINT64_C(500000) * n;
    tx.data = td_bytes_of(full, TD_HASH_BYTES + code.len);
    cost_send(c, &tx, sender);
}

static void use_deep_off_tree(struct chain *c, uint32_t n, const char *init)
{
    chain_add_bytes(c, OFF_CHAIN_OPENING);
    create_off_chain(c, 1, "0 SLOAD", 0);
    chain_block(c, true);
    chain_scatter_off(c, UINT32_C(0xBFFFFFFF)); /* a new leaf has siblings on nearly all levels */
    chain_run_begin(c);
    create_off_chain(c, n, init, 1);
}
static void off_read(struct chain *c, uint32_t n)
{
    use_deep_off_tree(c, n, IF_SECOND "1 SLOAD");
}
static void off_write(struct chain *c, uint32_t n)
{
    use_deep_off_tree(c, n, IF_SECOND "ADDRESS NOT 1 SSTORE");
}
static void off_further_write(struct chain *c, uint32_t n)
{
    use_deep_off_tree(c, n, "ADDRESS NOT 2 SSTORE " IF_SECOND "ADDRESS NOT 1 SSTORE");
}

#define CONTROL COST_ANY_RECEIPT
#define FILLED (COST_EOA | COST_FILL | COST_DEEP)

static const struct cost_row ROWS[] = {
    {.name = "inbox, deposit", .n = 8, .with = FILLED, .fill = deposits_known},
    {.name = "inbox, deposit to a new account", .n = 8, .with = FILLED, .fill = deposits_new},
    {.name = "inbox, 1,000 bytes of data", .n = 8, .with = COST_EOA, .fill = data_call},
    {.name = "inbox, raw, 1,000 malformed bytes",
     .n = 8,
     .with = COST_EOA | COST_ANY_RECEIPT,
     .fill = data_raw},
    {.name = "inbox, raw, 1,000 bytes of a transaction's data",
     .n = 8,
     .with = COST_EOA,
     .fill = data_signed},
    {.name = "inbox, raw transfer", .n = 8, .with = FILLED, .fill = raw_transfers},
    {.name = "inbox, raw, no such point",
     .n = 8,
     .with = FILLED | COST_ANY_RECEIPT,
     .fill = raw_forged},
    {.name = "inbox, raw, no such point, a mint",
     .n = 8,
     .with = FILLED | COST_ANY_RECEIPT,
     .fill = raw_mints},
    {.name = "inbox, deposit refunded", .n = 8, .with = FILLED | COST_ANY_RECEIPT, .fill = refunds},
    {.name = "inbox, fee floor", .n = 8, .fill = prices},
    {.name = "inbox, not the next", .n = 8, .with = COST_ANY_RECEIPT, .fill = early},
    {.name = "block, empty", .n = 4, .with = COST_FILL, .fill = nothing, .blocks = 1},
    {.name = "block, empty, with excesses",
     .n = 4,
     .with = COST_FILL | COST_EXCESS,
     .fill = nothing,
     .blocks = 1},
    {.name = "block, states the next set",
     .n = 4,
     .with = COST_FILL,
     .fill = announced,
     .blocks = 1},
    {.name = "block, an envelope key",
     .n = 4,
     .with = COST_FILL | CONTROL,
     .fill = envelope_key,
     .blocks = 1},
    {.name = "control, opens off-chain storage",
     .n = 1,
     .with = CONTROL,
     .fill = control_off_chain},
    {.name = "control, opens envelopes", .n = 1, .with = CONTROL, .fill = control_opening},
    {.name = "control, sets the target", .n = 1, .with = CONTROL, .fill = control_target},
    {.name = "control, an envelope key", .n = 1, .with = CONTROL | FILLED, .fill = control_key},
    {.name = "block, raises to version 3", .n = 1, .with = FILLED | COST_VERSION_2, .fill = raises},
    {.name = "block, its first off-chain read", .n = 1, .fill = off_read},
    {.name = "block, its first off-chain write", .n = 1, .fill = off_write},
    {.name = "block, a second off-chain write", .n = 1, .fill = off_further_write},
    {.name = "block, its first transfer", .n = 1, .with = FILLED, .fill = tipping},
    {.name = "block, 16 precompiles' accounts",
     .n = 1,
     .with = FILLED,
     .fill = precompile_accounts,
     .genesis = genesis_precompiles},
    {.name = "block, a batch", .n = 4, .with = COST_FILL, .fill = nothing, .blocks = 2},
    {.name = "block, a transaction that reads what is warm",
     .n = 4,
     .with = COST_FILL,
     .fill = warm_accounts,
     .genesis = genesis_warm,
     .blocks = 1},
    {.name = "block, a batch and a new epoch",
     .n = 4,
     .with = COST_FILL,
     .fill = epochs,
     .blocks = 2},
};

struct cost_table cost_block_rows(void)
{
    return (struct cost_table){"Inbox entries, blocks", ROWS, sizeof ROWS / sizeof ROWS[0]};
}
