/* Off-chain storage and its rebate.  Every block also runs from its witnesses: natively, or in the
 * guest if TD_GUEST names one, where its native units must cover what it takes.
 * With TD_NEWEST set, the storage opens in the newest protocol version instead of version 3. */
#include <stdlib.h>

#include "base/core/rng.h"
#include "executor/block/costs.h"
#include "executor/call.h"
#include "executor/volition.h"
#include "tests/executor/block/bed_v2.h"
#include "tests/executor/block/guest.h"
#include "tests/executor/program/assemble.h"

#define FLOOR UINT64_C(80000)
#define FACTORY 0x8004u
#define CALLER 0x300u
#define DELEGATOR 0x301u
#define PLAIN 0x302u
#define GAS 400000u

/* Calldata is struct order.  It sets slots 1 to count, reads slot 1, and may revert. */
#define WRITE                                                                                      \
    "0 CALLDATALOAD l: DUP1 ISZERO @e JUMPI 32 CALLDATALOAD DUP2 SSTORE 1 SWAP1 SUB @l JUMP "      \
    "e: 1 SLOAD 64 CALLDATALOAD @r JUMPI STOP r: 0 0 REVERT"
#define PASS_ON "128 0 0 CALLDATACOPY 0 0 128 0 "
/* A queue of two payouts, the first to the target: slot 0 becomes 1 if that failed, else 2. */
#define CALL_ON PASS_ON "0 96 CALLDATALOAD 100000 CALL 1 ADD 0 SSTORE 0 0 0 0 1 0x77 0 CALL"
#define DELEGATE PASS_ON "96 CALLDATALOAD GAS DELEGATECALL"
/* Init code that returns what follows its 11 bytes. */
#define INIT ".600b380380600b5f395ff3"

struct order {
    uint64_t count, value;
    bool reverts;
    struct td_addr target;
};

static struct world *assembler;
static struct guest guest;
static struct td_addr writer; /* off chain */
static const struct exec_result *result;
static struct exec_cursor *cursor;

static enum td_error run_guest(void)
{
    const struct exec_statement want = chain_run_statement(bed);
    const struct guest_outcome got = guest_run_both_forms(&guest, bed, false);
    if (got.stop != RV32_STOP_HALT)
        return TD_E_CORRUPT;
    cr_expect(guest_states(&got, &want));
    cr_expect_leq(got.units, result->native_used + EXEC_NATIVE_RUN);
    return TD_OK;
}

static void escape(struct exec_inbox_op op)
{
    op.index = cursor->inbox_index;
    op.gas_limit = GAS;
    bed->inbox_ready = op.index + 1u;
    chain_run_begin(bed);
    chain_escape(bed, &(struct exec_round){cursor->ts_ms / 1000u, op.index + 1u}, &op);
    cr_expect_eq(bed_replay(), TD_OK);
    bed->running = false;
    cr_expect(!cursor->off_open && bed->l.off_witness.word_count == 0 &&
              td_hash_is_zero(&result->da_off));
}

/* Valid until the next call, as is the result of creation. */
static struct td_bytes calldata(struct order o)
{
    static uint8_t data[128];
    const struct exec_u256 count = exec_u256_of(o.count),
                           value = {{o.value, o.value, o.value, o.value}};
    exec_u256_to_be(data, &count);
    exec_u256_to_be(data + 32, &value);
    data[95] = o.reverts;
    memcpy(data + 108, o.target.b, TD_ADDR_BYTES);
    return td_bytes_of(data, sizeof data);
}

static struct td_bytes creation(struct td_addr *at, const char *init, const char *runtime)
{
    static uint8_t data[512];
    const struct td_bytes head = world_code(assembler, init), tail = world_code(assembler, runtime);
    memcpy(data + 32, head.ptr, head.len);
    memcpy(data + 32 + head.len, tail.ptr, tail.len);
    const struct td_bytes all = td_bytes_of(data, 32u + head.len + tail.len);
    *at = exec_off_factory_creates(all);
    return all;
}

static struct exec_tx tx_of(uint32_t key, struct td_addr to, struct order o)
{
    struct exec_tx tx = bed_tx(key, 0, GAS + 25000u * o.count);
    tx.to = to;
    tx.data = calldata(o);
    return tx;
}

static void send_order(uint32_t key, struct td_addr to, struct order o)
{
    struct exec_tx tx = tx_of(key, to, o);
    bed_add(&tx, key);
}

static struct td_addr create(const char *init, const char *runtime, uint64_t wei)
{
    struct td_addr at;
    struct exec_tx tx = bed_tx(5, FACTORY, GAS);
    tx.data = creation(&at, init, runtime);
    tx.value = exec_u256_of(wei);
    bed_add(&tx, 5);
    return at;
}

static void add_opening(void)
{
    chain_add_bytes(bed, td_bytes_of("\x7d\x01", 2));
}

static void add_floor(uint64_t floor)
{
    const struct exec_u256 price = exec_u256_of(floor * EXEC_GAS_PER_BYTE_DEFAULT / 2u);
    uint8_t data[32];
    exec_u256_to_be(data, &price);
    bed_inbox((struct exec_inbox_op){.kind = EXEC_INBOX_FEE_FLOOR,
                                     .sender = bed->l.params.contract,
                                     .data = td_bytes_of(data, sizeof data)});
}

static void add_deposit(struct order o, uint64_t wei)
{
    bed_inbox((struct exec_inbox_op){.sender = bed->addr[0],
                                     .to = writer,
                                     .value = exec_u256_of(wei),
                                     .gas_limit = GAS,
                                     .data = calldata(o)});
}

static bool is_off(struct td_addr a)
{
    return chain_account(bed, &a) != NULL && chain_account(bed, &a)->da_off;
}

/* The low word of all balances and `burned`. */
static uint64_t all_ether(void)
{
    uint64_t sum = cursor->burned.w[0];
    for (uint32_t i = 0; i < bed->l.accounts.count; i++)
        sum += node_ledger_account_at(&bed->l, i)->data.balance.w[0];
    return sum;
}

/* Runs the block, and returns what key 0 has paid for each gas of entry `index`. */
static uint64_t price_paid(uint32_t index)
{
    const uint64_t before = chain_account(bed, &bed->addr[0])->balance.w[0], all = all_ether();
    bed_block(false);
    cr_expect_eq(all_ether(), all);
    return (before - chain_account(bed, &bed->addr[0])->balance.w[0]) /
           bed_receipt(index)->gas_used;
}

/* Version 3 at the fee floor, with `writer`, closed storage, and 9 wei sent to the factory before.
 */
static void open_bed(void)
{
    assembler = world_new();
    const char *image = getenv("TD_GUEST");
    bed_open_v2();
    if (image != NULL) {
        guest_load(&guest, image);
        bed->l.slopes = false;
        bed_replayer = run_guest;
    }
    bed->l.params.gas_limit = 30000000;
    result = &bed->l.result;
    cursor = &bed->l.cursor;
    bed_contract(CALLER, CALL_ON);
    bed_contract(DELEGATOR, DELEGATE);
    bed_contract(PLAIN, WRITE);
    bed_start();
    add_floor(FLOOR);
    writer = create(INIT, WRITE, 9);
    bed_block(true);
    cr_assert(!is_off(writer) && !is_off(world_addr(FACTORY)), "version 2 has no factory");
    bed->version = 3;
    (void)create(INIT, WRITE, 0);
    bed_block(true);
}

static void open_storage(void)
{
    open_bed();
    if (getenv("TD_NEWEST") != NULL)
        bed_raise_to_newest();
    add_opening();
    send_order(0, writer, (struct order){.count = 2, .value = 1});
    bed_block(true);
}

static void close_bed(void)
{
    if (guest.elf != NULL)
        guest_free(&guest);
    world_free(assembler);
    bed_close();
}

TestSuite(closed, .init = open_bed, .fini = close_bed);
TestSuite(volition, .init = open_storage, .fini = close_bed);

Test(closed, the_raise_makes_the_factory_and_its_contracts_pay_for_l1)
{
    cr_expect(is_off(writer) && !cursor->off_open && cursor->off_tree.leaf_count == 1u);
    cr_expect_eq(bed_balance(FACTORY), 9u);
    cr_expect_eq(bed_receipt(0)->pubdata_bytes,
                 3u * 48u + 2u * 36u + chain_account(bed, &writer)->code_bytes);
    cr_expect(td_hash_is_zero(&result->da_off) && result->data_off.len == 0);
}

Test(closed, only_the_frame_fails_and_inbox_entries_precede_the_opening)
{
    send_order(0, writer, (struct order){.count = 0});
    send_order(0, writer, (struct order){.count = 1, .value = 1});
    send_order(0, world_addr(CALLER), (struct order){.target = writer});
    bed_block(false);
    cr_expect(bed_receipt(0)->status == EXEC_STORAGE_CLOSED && bed_receipt(0)->gas_used == GAS);
    cr_expect_eq(bed_receipt(1)->status, EXEC_STORAGE_CLOSED);
    cr_expect(bed_receipt(2)->success && bed_slot(CALLER, 0) == 1u);
    add_deposit((struct order){.count = 1, .value = 1}, 0);
    add_opening();
    send_order(1, writer, (struct order){.count = 1, .value = 2});
    bed_block(false);
    cr_expect_eq(bed_receipt(0)->status, EXEC_STORAGE_CLOSED);
    cr_expect_eq(chain_slot(bed, &writer, 1).w[0], 2u);
}

Test(closed, a_native_program_halts_like_bytecode_until_the_opening)
{
    const struct td_bytes programs[] = {
        assemble(1, TEXT(NO_CONSTRUCTOR, HOST(SLOAD, 0), HOST(STOP, 0)), DATA(1)),
        assemble(1, TEXT(NO_CONSTRUCTOR, HOST(SSTORE, 0), HOST(STOP, 0)), DATA(1, 7))};
    struct td_addr at[2];
    for (uint32_t i = 0; i < 2; i++) {
        uint8_t data[512] = {0};
        struct exec_tx tx = bed_tx(5, FACTORY, GAS);
        memcpy(data + 32, programs[i].ptr, programs[i].len);
        tx.data = td_bytes_of(data, 32u + programs[i].len);
        at[i] = exec_off_factory_creates(tx.data);
        bed_add(&tx, 5);
        send_order(0, at[i], (struct order){.count = 0});
        send_order(0, world_addr(CALLER), (struct order){.target = at[i]});
        bed_block(false);
        cr_expect(bed_receipt(1)->status == EXEC_STORAGE_CLOSED && bed_receipt(1)->gas_used == GAS);
        cr_expect(bed_receipt(2)->success && bed_slot(CALLER, 0) == 1u);
    }
    add_opening();
    send_order(0, at[1], (struct order){.count = 0});
    cr_expect_eq(price_paid(1), FLOOR / 8u + 1u);
    cr_expect(chain_slot(bed, &at[1], 1).w[0] == 7u && cursor->off_tree.leaf_count == 2u);
}

Test(closed, a_wrong_control_entry_opens_nothing)
{
    bed_inbox((struct exec_inbox_op){.kind = EXEC_INBOX_RAW, .data = td_bytes_of("\x7d\x01", 2)});
    chain_add_bytes(bed, td_bytes_of("\x7d\x01\x01", 3));
    add_opening();
    bed_block(false);
    cr_expect(!cursor->off_open && result->skipped == 3u);
}

Test(volition, an_escape_needs_no_off_chain_data)
{
    const struct exec_u256 slot = exec_u256_of(1);
    const struct exec_access access = {writer, 1, &slot};
    struct td_addr made;
    escape((struct exec_inbox_op){.to = writer, .data = calldata((struct order){.count = 0})});
    cr_expect_eq(bed_receipt(0)->status, EXEC_STORAGE_CLOSED);
    escape((struct exec_inbox_op){.to = world_addr(CALLER),
                                  .data = calldata((struct order){1, 5, false, writer})});
    cr_expect(bed_slot(CALLER, 0) == 1u && bed_balance(0x77) == 1u, "the queue goes on");
    escape((struct exec_inbox_op){.to = world_addr(FACTORY),
                                  .data = creation(&made, "1 1 SSTORE", "STOP")});
    cr_expect(bed_receipt(0)->status == EXEC_REVERT && !is_off(made));
    for (uint32_t key = 0; key < 2; key++) {
        struct exec_tx tx =
            tx_of(key, key == 0 ? world_addr(PLAIN) : writer, (struct order){.count = 0});
        tx.access = &access;
        tx.access_count = 1;
        chain_sign(bed, &tx, key);
        escape((struct exec_inbox_op){.kind = EXEC_INBOX_RAW, .data = chain_tx_bytes(bed, &tx)});
        cr_expect_eq(bed_receipt(0)->status, key == 0 ? EXEC_SUCCESS : EXEC_STORAGE_CLOSED);
    }
}

Test(volition, an_era_begins_closed_and_keeps_the_tree)
{
    bed->era_start = true;
    add_deposit((struct order){.count = 1, .value = 9}, 0);
    bed_block(false);
    bed->era_start = false;
    cr_expect(bed_receipt(0)->status == EXEC_STORAGE_CLOSED && !cursor->off_open);
    add_opening();
    send_order(0, writer, (struct order){.count = 2, .value = 1});
    bed_block(true);
    cr_expect(bed_receipt(1)->success && td_hash_is_zero(&result->da_off), "nothing changes");
}

Test(volition, the_owner_of_the_storage_decides_the_tree)
{
    const struct td_addr proxy = create(INIT, DELEGATE, 0);
    send_order(0, world_addr(DELEGATOR), (struct order){1, 5, false, writer});
    send_order(0, proxy, (struct order){1, 5, false, world_addr(PLAIN)});
    (void)create("0x6001600155 0 MSTORE 5 27 0 CREATE", "STOP", 0); /* its child writes a slot */
    bed_block(false);
    cr_expect(bed_receipt(1)->off_bytes == 0 && bed_slot(DELEGATOR, 1) == 5u);
    cr_expect(bed_receipt(2)->off_bytes == 76u && bed_receipt(3)->off_bytes == 76u);
    cr_expect_eq(cursor->off_tree.leaf_count, 5u);
}

Test(volition, a_creation_that_does_not_last_leaves_no_flag)
{
    static const char *const INITS[] = {"7 1 SSTORE CALLVALUE @k JUMPI 0 0 REVERT k:",
                                        "7 1 SSTORE CALLVALUE @k JUMPI 0 SELFDESTRUCT k:"};
    for (uint32_t i = 0; i < 2; i++) {
        const struct td_addr at = create(INITS[i], "STOP", 0);
        bed_block(false);
        cr_expect(chain_account(bed, &at) == NULL && cursor->off_tree.leaf_count == 3u + i);
        (void)create(INITS[i], "STOP", 0);
        (void)create(INITS[i], "STOP", 1);
        bed_block(false);
        cr_expect(is_off(at) && cursor->off_tree.leaf_count == 4u + i);
    }
}

Test(volition, each_word_of_the_second_witness_counts)
{
    size_t count;
    send_order(0, writer, (struct order){.count = 3, .value = 2});
    bed_block(false);
    uint32_t *words = bed->l.writer.words;
    (void)chain_run_words(bed, &count);
    /* The execution hash follows with its tag.  It is an input, so any value has a proof. */
    const size_t behind =
        exec_has_eth_header(exec_cursor_version(cursor), false) ? 1u + TD_HASH_BYTES / 4u : 0;
    const size_t end = count - behind, part = end - bed->l.off_witness.word_count - 2u;
    for (size_t i = part; i < end; i++) {
        words[i] ^= 1u;
        cr_expect_neq(bed_replay(), TD_OK, "word %zu", i - part);
        words[i] ^= 1u;
    }
    words[bed->l.writer.block_at] -= (uint32_t)(end - part);
    memmove(words + part, words + end, behind * sizeof *words);
    bed->l.writer.need = part + behind;
    cr_expect_eq(bed_replay(), TD_E_CORRUPT, "without it");
}

/* The state tree proves the slot absent, as the off-chain tree does. */
Test(volition, a_leaf_of_the_wrong_tree_or_a_needless_witness_is_refused)
{
    struct node_ledger *l = &bed->l;
    const struct exec_tree_store store = exec_tree_memory_store(&l->tree);
    const struct exec_witness_source source = {.tree = &store, .hasher = &l->hasher};
    for (uint32_t reads = 0; reads < 2; reads++) {
        struct exec_witness_built wrong;
        (void)create(reads ? "9 SLOAD" : "STOP", "STOP", 0);
        bed_block(false);
        const struct exec_tree_head head = {cursor->tree_root, cursor->leaf_count};
        cr_assert_eq(exec_witness_build_off(&wrong, result->state,
                                            reads ? &head : &cursor->off_tree, &source, &l->work),
                     TD_OK);
        l->off_witness = wrong;
        l->writer.need = l->writer.block_at;
        l->run_blocks = 0;
        cr_assert_eq(node_ledger_run_add(l), TD_OK);
        cr_expect_eq(bed_replay(), TD_E_CORRUPT);
    }
}

Test(volition, the_second_stream_is_cut_into_chunks_and_ends_with_the_tree)
{
    static uint8_t stream[2u * EXEC_CHUNK_BYTES];
    uint8_t end[1u + EXEC_TREE_HEAD_BYTES] = {0};
    struct td_hash da_off = {{0}};
    size_t len = 0, cut = 0;
    for (uint64_t i = 1; i <= 11; i++) {
        if (i < 11)
            send_order(0, writer, (struct order){.count = 400, .value = i << 59});
        bed_block(i == 11);
        memcpy(stream + len, result->data_off.ptr, result->data_off.len);
        len += result->data_off.len;
        cr_expect_lt(result->pubdata_bytes, 1000u);
        if (result->off_chunk_count == 0)
            continue;
        const struct exec_chunk *chunk = &result->chunks[result->chunk_count - 1u];
        cr_expect_arr_eq(chunk->bytes.ptr, stream + cut, chunk->bytes.len);
        cut += chunk->bytes.len;
        exec_chunk_record_add(&da_off, &chunk->record);
    }
    (void)exec_tree_head_encode(end + 1, &cursor->off_tree);
    cr_expect(len > EXEC_CHUNK_BYTES && cut == len && td_hash_eq(&da_off, &result->da_off));
    cr_expect_arr_eq(stream + len - sizeof end, end, sizeof end);
}

Test(volition, a_block_that_changes_100_slots_publishes_at_most_10_bytes)
{
    struct exec_tx tx = tx_of(0, writer, (struct order){.count = 100, .value = 5});
    bed_block(false);
    tx.tip_cap = exec_u256_of(0);
    bed_add(&tx, 0);
    bed_block(false);
    cr_expect(cursor->off_tree.leaf_count == 101u && result->data_on.len <= 10u);
}

Test(volition, the_digest_of_an_open_batch_binds_the_second_stream)
{
    struct td_hash digests[3];
    bed_block(false);
    struct exec_batch batch = bed->l.batch;
    exec_batch_digest(&digests[0], &batch);
    batch.off.chunk_bytes++;
    exec_batch_digest(&digests[1], &batch);
    batch.off.records.b[0]++;
    exec_batch_digest(&digests[2], &batch);
    cr_expect(!td_hash_eq(&digests[0], &digests[1]) && !td_hash_eq(&digests[1], &digests[2]));
}

Test(volition, a_full_off_chain_tree_refuses_only_its_own_new_slots)
{
    const struct exec_reader reader = node_ledger_reader(&bed->l);
    struct exec_block_env env;
    struct td_arena frames;
    cursor->off_tree.leaf_count = EXEC_LEAVES_FULL;
    exec_call_env_next(&env, &bed->l.params, cursor, cursor->ts_ms + 1u);
    td_arena_init(&frames, td_arena_get(&bed->l.work, 1u << 24, 64), 1u << 24);
    const struct exec_call_at at = {
        .block = &env, .reader = &reader, .arena = &bed->l.work, .vm_arena = &frames};
    for (uint64_t count = 2; count <= 4; count++) {
        const struct exec_tx tx = tx_of(0, count < 4 ? writer : world_addr(PLAIN),
                                        (struct order){.count = count, .value = 9});
        struct exec_call_result run;
        cr_assert_eq(exec_call_metered(&at, &tx, &run), TD_OK);
        cr_expect_eq(run.receipt.status, count == 3 ? EXEC_STATE_FULL : EXEC_SUCCESS);
    }
}

Test(volition, the_rebate_is_that_of_the_blocks_start)
{
    add_floor(FLOOR * 100u);
    send_order(0, writer, (struct order){.count = 1, .value = 2});
    cr_expect_eq(price_paid(1), FLOOR / 8u + 1u, "and the tip");
    add_floor(FLOOR);
    bed_block(false);
    const uint64_t congested = cursor->base_fee.w[0];
    send_order(0, writer, (struct order){.count = 1, .value = 3});
    cr_expect_eq(price_paid(0), congested - FLOOR * 7u / 8u + 1u);
    for (uint64_t room = 0; room < 2; room++) {
        /* the minimum lies above the base fee, or just below */
        const uint64_t fee = cursor->base_fee.w[0];
        bed->l.params.base_fee_min = exec_u256_of(room ? fee - 1u : fee + 5u);
        send_order(0, writer, (struct order){.count = 1, .value = 4u + room});
        cr_expect_eq(price_paid(0), fee - room + 1u);
    }
}

Test(volition, what_gets_no_rebate)
{
    struct exec_authorization auth;
    add_deposit((struct order){.count = 1, .value = 2}, 0);
    cr_expect(price_paid(0) == 0 && bed_receipt(0)->off_bytes == 40u, "a deposit");
    for (uint64_t i = 0; i < 5; i++) {
        /* no change, a revert, a value, an authorization, a published slot */
        struct exec_tx tx = tx_of(0, i == 4 ? world_addr(CALLER) : writer,
                                  (struct order){1, 2u + i, i == 1, writer});
        tx.value = exec_u256_of(i == 2);
        if (i == 3) {
            bed_authorize(&auth, 1, writer);
            tx.type = 4;
            tx.auth = &auth;
            tx.auth_count = 1;
        }
        bed_add(&tx, 0);
        cr_expect_eq(price_paid(0), FLOOR + 1u, "case %u", (unsigned)i);
        cr_expect_eq(bed_receipt(0)->off_bytes, i < 2 ? 0u : 40u);
    }
    send_order(0, bed->addr[1], (struct order){.count = 1, .value = 1});
    cr_expect(price_paid(0) == FLOOR + 1u && bed_receipt(0)->pubdata_bytes == 48u + 76u,
              "a delegating account's slot");
}

Test(volition, random_blocks_keep_all_ether_and_publish_each_change)
{
    struct td_rng rng;
    uint64_t ether = all_ether(), rebated = 0, refused = 0;
    bool changed = false;
    td_rng_init(&rng, 1);
    for (uint32_t i = 0; i < 200; i++) {
        const struct exec_tree_head before = cursor->off_tree;
        const uint64_t mint = td_rng_u64(&rng) % 3u;
        bed->era_start = !bed->l.batch.open && td_rng_u64(&rng) % 3u == 0;
        add_floor(td_rng_u64(&rng) % (4u * FLOOR));
        add_deposit((struct order){.count = mint, .value = i}, mint);
        if (td_rng_u64(&rng) % 3u == 0)
            add_opening();
        for (uint32_t n = (uint32_t)(td_rng_u64(&rng) % 4u); n > 0; n--) {
            const uint64_t x = td_rng_u64(&rng);
            send_order(n, x % 7u < 3u ? world_addr(CALLER + x % 7u) : writer,
                       (struct order){x % 4u, x % 3u, x % 5u == 0, writer});
        }
        bed_block(td_rng_u64(&rng) % 3u == 0);
        ether += mint;
        cr_assert_eq(all_ether(), ether, "block %u", i);
        for (uint32_t k = 0; k < bed->l.block.payload_count; k++) {
            rebated += bed_result(k)->receipt.rebated;
            refused += bed_result(k)->receipt.status == EXEC_STORAGE_CLOSED;
        }
        changed = changed || !exec_tree_head_eq(&before, &cursor->off_tree);
        cr_assert(!result->ends_batch || changed != td_hash_is_zero(&result->da_off), "block %u",
                  i);
        changed = changed && !result->ends_batch;
    }
    cr_expect(rebated > 10u && refused > 10u);
}
