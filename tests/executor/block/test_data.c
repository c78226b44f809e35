/* Version 2's published data: frames, chunks and their records, and what a proof is given of them.
 */
#include <stdio.h>
#include <stdlib.h>

#include "executor/system.h"
#include "executor/tree/diff.h"
#include "tests/executor/block/bed_v2.h"

#define CHUNKS_MAX 4u
#define VERSION (bed->version != 0 ? bed->version : 2u)
#define CURSOR_BYTES exec_cursor_bytes(VERSION)

/* All that the open batch has published. */
static uint8_t data[CHUNKS_MAX * EXEC_CHUNK_BYTES];
static size_t data_bytes;
static struct exec_chunk_record records[CHUNKS_MAX];
static uint32_t record_count;

static void open_bed(bool upgraded)
{
    bed_open(upgraded ? chain_new() : chain_new_v2());
    bed_start();
}

static void block(bool end_batch)
{
    const struct exec_result *r = &bed->l.result;
    if (!bed->l.batch.open)
        data_bytes = record_count = 0;
    bed_block(end_batch);
    memcpy(data + data_bytes, r->data_on.ptr, r->data_on.len);
    data_bytes += r->data_on.len;
    for (uint32_t i = 0; i < r->chunk_count; i++) {
        const size_t at = (size_t)record_count * EXEC_CHUNK_BYTES;
        cr_assert_arr_eq(r->chunks[i].bytes.ptr, data + at, r->chunks[i].bytes.len);
        records[record_count++] = r->chunks[i].record;
    }
}

/* A deposit that sends a message of so many bytes. */
static void send_message(uint32_t bytes)
{
    static uint8_t call[68u + 16000u] = {0x62, 0xf8, 0x4b, 0x24, [35] = 32};
    const uint32_t padded = (bytes + 31u) / 32u * 32u;
    cr_assert_leq(bytes, 16000u);
    call[66] = (uint8_t)(bytes >> 8);
    call[67] = (uint8_t)bytes;
    memset(call + 68, 0, padded);
    for (uint32_t i = 0; i < bytes; i++)
        call[68u + i] = (uint8_t)(i * 7u + 1u);
    bed_inbox((struct exec_inbox_op){.sender = bed->addr[0],
                                     .to = world_addr(0x8002),
                                     .gas_limit = 1500000,
                                     .data = td_bytes_of(call, 68u + padded)});
}

/* Blocks until the batch has published exactly `bytes`, fewer than 50 of them empty. */
static void fill_to(size_t bytes)
{
    block(false);
    while (bytes - data_bytes > 40) {
        const size_t left = bytes - data_bytes;
        send_message(left > 16100 ? 16000u : (uint32_t)left - 40u);
        block(false);
    }
    while (data_bytes < bytes)
        block(false);
    cr_assert_eq(data_bytes, bytes);
}

/* The sum of c_i z^i term by term, where the executor has Horner's rule. */
static void evaluate(uint8_t y[32], struct td_bytes chunk, const struct exec_chunk_record *r)
{
    static const struct exec_u256 ORDER = {
        {0xffffffff00000001, 0x53bda402fffe5bfe, 0x3339d80809a1d805, 0x73eda753299d7d48}};
    struct td_hash both[2] = {r->versioned_hash, r->hash};
    struct exec_u256 z, power = exec_u256_of(1), sum = exec_u256_of(0), term;
    td_keccak256(&both[0], both, sizeof both);
    exec_u256_from_be(&z, both[0].b, 32);
    for (size_t at = 0; at < chunk.len; at += 31) {
        uint8_t c[31] = {0};
        memcpy(c, chunk.ptr + at, chunk.len - at < 31 ? chunk.len - at : 31);
        exec_u256_from_be(&term, c, sizeof c);
        exec_u256_mulmod(&term, &term, &power, &ORDER);
        exec_u256_addmod(&sum, &sum, &term, &ORDER);
        exec_u256_mulmod(&power, &power, &z, &ORDER);
    }
    exec_u256_to_be(y, &sum);
}

Test(chunk, y_is_the_polynomial_at_z_for_lengths_around_a_coefficient_and_a_blob)
{
    static const uint32_t LENGTHS[] = {1, 30, 31, 32, 61, 62, 63, 126975, 126976};
    const struct td_hash versioned = {{1, 2, 3}};
    memset(data, 0xff, EXEC_CHUNK_BYTES);
    for (uint32_t i = 0; i < EXEC_CHUNK_BYTES; i += 5)
        data[i] = (uint8_t)(i >> 3);
    for (size_t i = 0; i < sizeof LENGTHS / sizeof LENGTHS[0]; i++) {
        const struct td_bytes chunk = td_bytes_of(data + 1, LENGTHS[i]);
        struct exec_chunk_record r;
        uint8_t y[32];
        exec_chunk_record_of(&r, chunk, &versioned);
        evaluate(y, chunk, &r);
        cr_expect_arr_eq(r.y, y, 32, "%u bytes", LENGTHS[i]);
    }
}

/* Of the batch that the last block ended. */
static void expect_records(size_t bytes)
{
    struct td_hash da_on = {{0}};
    cr_assert_eq(data_bytes, bytes);
    cr_assert_eq(record_count, (bytes + EXEC_CHUNK_BYTES - 1u) / EXEC_CHUNK_BYTES);
    for (uint32_t i = 0; i < record_count; i++) {
        const size_t at = (size_t)i * EXEC_CHUNK_BYTES, left = bytes - at;
        const struct td_bytes chunk =
            td_bytes_of(data + at, left < EXEC_CHUNK_BYTES ? left : EXEC_CHUNK_BYTES);
        struct exec_chunk_record want = {.length = (uint32_t)chunk.len};
        td_keccak256(&want.hash, chunk.ptr, chunk.len);
        cr_assert_eq(bed->l.kzg.versioned_hash(bed, chunk, &want.versioned_hash), TD_OK);
        evaluate(want.y, chunk, &want);
        cr_expect_arr_eq(&records[i], &want, sizeof want, "%zu bytes, chunk %u", bytes, i);
        exec_chunk_record_add(&da_on, &want);
    }
    cr_expect(td_hash_eq(&da_on, &bed->l.result.da_on));
    struct td_hash state;
    td_keccak256(&state, data + bytes - CURSOR_BYTES, CURSOR_BYTES);
    cr_expect(td_hash_eq(&state, &bed->l.batch.post_state), "the data ends with the cursor");
}

/* The last block is empty: one byte and the cursor. */
#define LAST_BLOCK_BYTES (1u + CURSOR_BYTES)

static void batch_of(size_t bytes)
{
    fill_to(bytes - LAST_BLOCK_BYTES);
    block(true);
    expect_records(bytes);
}

BED_TEST(data, a_batch_one_byte_short_of_a_chunk)
{
    batch_of(EXEC_CHUNK_BYTES - 1u);
}

BED_TEST(data, a_batch_of_exactly_one_chunk_has_no_empty_second)
{
    batch_of(EXEC_CHUNK_BYTES);
}

BED_TEST(data, the_cursors_last_byte_may_be_a_chunk_of_its_own)
{
    batch_of(EXEC_CHUNK_BYTES + 1u);
}

BED_TEST(data, a_block_may_fill_a_chunk_exactly_within_a_batch)
{
    batch_of(EXEC_CHUNK_BYTES + LAST_BLOCK_BYTES);
}

BED_TEST(data, one_block_closes_several_chunks_and_its_messages_can_be_read_back)
{
    struct exec_frame_view frame;
    struct td_reader r, list;
    block(false);
    for (uint32_t i = 0; i < 17; i++)
        send_message(16000);
    block(false);
    cr_expect_eq(bed->l.result.chunk_count, 2);
    const struct td_hash root = bed->l.result.messages_root;
    const uint64_t batch = bed->l.batch.number;
    block(true);
    expect_records(data_bytes);

    struct exec_messages tree = {.count = 0};
    struct td_hash hash;
    td_reader_init(&r, data, data_bytes - CURSOR_BYTES);
    cr_expect_eq(td_get_u8(&r), VERSION);
    for (uint32_t b = 0; b < 3; b++) {
        exec_data_frame(&r, VERSION, &frame);
        cr_expect_eq(frame.diff.len > EXEC_DIFF_NOTHING_BYTES, b == 1);
        td_reader_init(&list, frame.messages.ptr, frame.messages.len);
        for (uint32_t i = 0; i < frame.message_count; i++) {
            struct exec_l1_message m;
            exec_data_message(&list, VERSION, &m);
            exec_message_leaf(&hash, bed->l.params.chain_id, batch, i, &m.sender, m.payload);
            cr_assert(exec_messages_add(&tree, &hash));
        }
    }
    cr_expect_eq(td_reader_finish(&r), TD_OK);
    exec_messages_root(&hash, &tree);
    cr_expect(tree.count == 17 && td_hash_eq(&hash, &root));
}

BED_TEST(data, the_cursor_is_enough_to_go_on_from)
{
    struct exec_cursor read;
    uint8_t again[EXEC_CURSOR_BYTES_MAX];
    bed_send(0, 0x61, 21000);
    block(true);
    const struct td_bytes bytes = td_bytes_of(data + data_bytes - CURSOR_BYTES, CURSOR_BYTES);
    cr_assert_eq(exec_cursor_decode(&read, bytes), TD_OK);
    cr_expect_eq(read.ts_ms, bed->l.cursor.ts_ms);
    cr_expect(exec_u256_eq(&read.base_fee, &bed->l.cursor.base_fee));
    cr_expect(!exec_u256_is_zero(&read.burned));
    exec_u256_to_be(again, &read.burned);
    cr_expect_arr_eq(bytes.ptr + EXEC_CURSOR_BURNED_AT, again, 32);
    bed->l.cursor = read;
    bed_send(0, 0x61, 21000);
    block(true);
    cr_expect(bed_receipt(0)->success);
}

Test(data, a_cursor_has_one_encoding_in_each_version)
{
    struct exec_cursor c = {.leaf_count = 3, .number = 9, .epoch = 1}, read;
    uint8_t bytes[EXEC_CURSOR_BYTES_MAX], again[EXEC_CURSOR_BYTES_MAX];
    for (uint32_t version = 1; version <= EXEC_VERSION_MAX; version++) {
        const size_t len = exec_cursor_encode(bytes, &c);
        cr_assert_eq(exec_cursor_decode(&read, td_bytes_of(bytes, len)), TD_OK);
        cr_expect(read.number == 9 && exec_cursor_version(&read) == version);
        cr_expect_eq(exec_cursor_decode(&read, td_bytes_of(bytes, len - 1u)),
                     version <= 2 ? TD_E_MALFORMED : TD_E_RANGE);
        for (size_t i = 0; i < len; i++) {
            bytes[i] ^= 0x80;
            if (exec_cursor_decode(&read, td_bytes_of(bytes, len)) == TD_OK)
                cr_expect(exec_cursor_encode(again, &read) == len && !memcmp(again, bytes, len));
            else
                cr_expect_eq(read.number, 0);
            bytes[i] ^= 0x80;
        }
        if (version == 1)
            exec_cursor_start_v2(&c, 1u << 20, 1u << 20);
        else if (version < EXEC_VERSION_MAX)
            exec_cursor_upgrade(&c, &(struct exec_chain){0});
    }
}

/* ---- what the prover supplies */

BED_TEST(data, the_block_that_closes_a_chunk_refuses_other_bytes_for_it)
{
    size_t count;
    send_message(100);
    block(false);
    const uint32_t open = bed->l.batch.on.chunk_bytes;
    chain_run_begin(bed);
    chain_block(bed, true);
    uint32_t *words = (uint32_t *)(uintptr_t)chain_run_words(bed, &count);
    uint32_t *chunk = words + count - 9u - (open + 3u) / 4u; /* then a count and one hint */
    cr_assert_eq(chunk[-1], open);
    cr_assert_eq(bed_replay(), TD_OK);
    for (uint32_t i = 0; i < open; i += 13) {
        ((uint8_t *)chunk)[i] ^= 1;
        cr_expect_eq(bed_replay(), TD_E_CORRUPT, "byte %u", i);
        ((uint8_t *)chunk)[i] ^= 1;
    }
    /* A zero more or less leaves the sponge as it is. */
    chunk[-1] = open % 4u == 0 ? open - 1u : open + 1u;
    cr_expect_eq(bed_replay(), TD_E_CORRUPT);
}

BED_TEST(data, another_hint_is_another_input)
{
    struct exec_result honest;
    cr_assert_eq(chain_try(bed, true), TD_OK);
    honest = bed->l.result;
    bed->hint_salt = 1;
    bed_block(true);
    const struct exec_result *other = &bed->l.result;
    cr_expect(td_hash_eq(&other->state_commitment, &honest.state_commitment));
    cr_expect_not(td_hash_eq(&other->da_on, &honest.da_on));
    cr_expect_not(td_hash_eq(&other->inputs, &honest.inputs), "or the two would prove a fault");
}

BED_TEST(statement, a_beneficiary_changes_the_chain_digest_and_nothing_else)
{
    struct td_hash words[2] = {{{0}}}, want;
    chain_run_begin(bed);
    bed->l.start.beneficiary = world_addr(0xbe);
    bed->l.writer.need = 0;
    exec_run_put_start(&bed->l.writer, &bed->l.start);
    bed_block(true);
    exec_chain_digest(&words[0], &bed->l.params);
    words[1].b[31] = 0xbe;
    td_keccak256(&want, words, sizeof words);
    const struct exec_statement stated = chain_run_statement(bed);
    cr_expect(td_hash_eq(&stated.chain, &want));
    exec_chain_digest_for(&want, &bed->l.params, &(struct td_addr){{0}});
    cr_expect(td_hash_eq(&want, &words[0]));
}

/* ---- the figures of docs/reference/benchmarks.md */

#define ACCOUNTS 2000u
#define TRANSFERS (ACCOUNTS / 2u)
#define TOKEN 0x70u

static void holder(struct td_secp_key *key, struct td_addr *addr, uint32_t i)
{
    const uint8_t secret[32] = {[0] = 2, [30] = (uint8_t)(i >> 8), [31] = (uint8_t)i};
    cr_assert_eq(td_secp_key_init(bed->l.secp, key, secret), TD_OK);
    node_ledger_key_addr(&bed->l, addr, key);
}

/* One batch of one block, in a state of 2^24 leaves; nobody takes part twice.  Amounts are about
 * one ether or token of 18 decimals, and gas costs 0.01 gwei. */
static double transfer_bytes(bool token)
{
    static struct td_secp_key keys[ACCOUNTS];
    static struct td_addr addrs[ACCOUNTS];
    const struct exec_u256 plenty = {{0x123456789abcdef, 50}};
    bed_open(chain_new_v2());
    bed->l.hints = false;
    bed->l.params.gas_limit = 100000000;
    bed->l.cursor.base_fee = exec_u256_of(10000000);
    const struct td_addr contract =
        bed_contract(TOKEN, "32 CALLDATALOAD CALLER SLOAD SUB CALLER SSTORE 32 CALLDATALOAD "
                            "0 CALLDATALOAD SLOAD ADD 0 CALLDATALOAD SSTORE STOP");
    chain_put(bed, &bed->l.params.fee_vault, 1, td_bytes_of(NULL, 0));
    for (uint32_t i = 0; i < ACCOUNTS; i++) {
        struct exec_u256 slot;
        holder(&keys[i], &addrs[i], i);
        chain_put(bed, &addrs[i], 100, td_bytes_of(NULL, 0));
        exec_u256_from_be(&slot, addrs[i].b, TD_ADDR_BYTES);
        exec_state_sstore(bed->l.genesis, &contract, &slot, &plenty);
    }
    chain_genesis(bed);
    chain_scatter(bed, 1u << 24);
    for (uint32_t i = 0; i < TRANSFERS; i++) {
        const struct exec_u256 amount = exec_u256_of(1234567890123456789u + i);
        uint8_t call[64] = {0};
        struct exec_tx tx = chain_tx(bed, 0, 0);
        memcpy(call + 12, addrs[TRANSFERS + i].b, TD_ADDR_BYTES);
        exec_u256_to_be(call + 32, &amount);
        tx.gas_limit = 60000;
        tx.to = token ? contract : addrs[TRANSFERS + i];
        tx.value = token ? exec_u256_of(0) : amount;
        tx.data = td_bytes_of(call, token ? sizeof call : 0);
        cr_assert_eq(node_ledger_sign(&bed->l, &tx, &keys[i]), TD_OK);
        chain_add(bed, &tx);
    }
    cr_assert_eq(chain_try(bed, true), TD_OK);
    for (uint32_t i = 0; i < TRANSFERS; i++)
        cr_assert(bed_receipt(i)->success);
    return (double)bed->l.result.data_on.len / (ACCOUNTS / 2.0);
}

Test(published_bytes, of_an_ether_transfer, .fini = bed_close)
{
    const double bytes = transfer_bytes(false);
    printf("published bytes of an ether transfer: %.1f\n", bytes);
    cr_expect_leq(bytes, 24);
}

Test(published_bytes, of_a_token_transfer, .fini = bed_close)
{
    const double bytes = transfer_bytes(true);
    printf("published bytes of an ERC-20 transfer: %.1f\n", bytes);
    cr_expect_leq(bytes, 40);
}

Test(published_bytes, of_an_empty_block, .fini = bed_close)
{
    open_bed(false);
    block(false);
    block(false);
    const size_t one = bed->l.result.data_on.len;
    for (uint32_t i = 2; i < 60; i++)
        block(i == 59);
    printf("published bytes of an empty block: %zu; %.1f with the cursor of a batch of 60\n", one,
           (double)data_bytes / 60);
    cr_expect_eq(one, 1);
    cr_expect_leq(data_bytes, (size_t)8 * 60);
}
