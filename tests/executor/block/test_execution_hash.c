/* The execution hash and the payload root of version 4: what a node computes, and where a proof
 * takes the hash as a hint. */
#include <stdlib.h>

#include "base/core/payload.h"
#include "executor/run/words.h"
#include "tests/executor/block/edited_run.h"

#define PART_WORDS 9u
#define LOGS 0x300u
#define REVERTS 0x301u
#define ENTRIES_MAX 32u

static void open_before_the_raise(void)
{
    edited_run_open(TD_PROTOCOL_ENVELOPES);
    bed_contract(LOGS, "PREVRANDAO 0 SSTORE NUMBER 0 MSTORE CALLER 7 32 0 LOG2 0 0 LOG0");
    bed_contract(REVERTS, "0 0 REVERT");
    chain_genesis(bed);
    bed_block(true);
    bed->version = TD_PROTOCOL_EXECUTION_HASH;
}

TestSuite(execution_hash, .init = open_before_the_raise, .fini = edited_run_close);

/* ---- RLP and the trie of a short list, apart from the executor's */

struct blob {
    size_t len;
    uint8_t b[1024];
};

static void put_raw(struct blob *to, const void *bytes, size_t len)
{
    cr_assert_leq(to->len + len, sizeof to->b);
    if (len > 0)
        memcpy(to->b + to->len, bytes, len);
    to->len += len;
}

static void put_prefixed(struct blob *to, uint8_t base, const void *bytes, size_t len)
{
    const uint8_t prefixes[3][3] = {{(uint8_t)(base + len)},
                                    {base + 56u, (uint8_t)len},
                                    {base + 57u, (uint8_t)(len >> 8), (uint8_t)len}};
    const size_t form = len < 56 ? 0 : len < 256 ? 1 : 2;
    put_raw(to, prefixes[form], form + 1u);
    put_raw(to, bytes, len);
}

static void put_string(struct blob *to, const void *bytes, size_t len)
{
    if (len == 1 && *(const uint8_t *)bytes < 0x80)
        put_raw(to, bytes, 1);
    else
        put_prefixed(to, 0x80, bytes, len);
}

static void put_number(struct blob *to, uint64_t number)
{
    uint8_t bytes[8];
    size_t first = sizeof bytes;
    for (; number > 0; number >>= 8)
        bytes[--first] = (uint8_t)number;
    put_string(to, bytes + first, sizeof bytes - first);
}

static void put_list(struct blob *to, const struct blob *items)
{
    put_prefixed(to, 0xc0, items->b, items->len);
}

static void put_hash_of(struct blob *to, const void *bytes, size_t len)
{
    struct td_hash hash;
    td_keccak256(&hash, bytes, len);
    put_string(to, hash.b, sizeof hash.b);
}

/* Appends the hash of the node for the keys that begin with `prefix`, which has `depth` nibbles.
 * Below 128 items each key is one byte, no extension arises, and these nodes are all too long to
 * stand in their parents. */
static void put_node(struct blob *to, const struct blob *items, uint32_t count, uint32_t depth,
                     uint32_t prefix)
{
    struct blob fields = {0}, node = {0};
    uint32_t found = 0, last = 0;
    for (uint32_t i = 0; i < count; i++)
        if ((i == 0 ? 0x80u : i) >> (8u - 4u * depth) == prefix)
            found++, last = i;
    if (found == 0) {
        (depth == 0 ? put_hash_of : put_string)(to, "\x80", depth == 0);
        return;
    }
    if (found == 1) {
        const uint8_t paths[3][2] = {{0x20, 0x80}, {(uint8_t)(0x30u + last % 16u)}, {0x20}};
        put_string(&fields, paths[depth], depth == 0 ? 2 : 1);
        put_string(&fields, items[last].b, items[last].len);
    } else {
        for (uint32_t nibble = 0; nibble < 16; nibble++)
            put_node(&fields, items, count, depth + 1u, 16u * prefix + nibble);
        put_string(&fields, "", 0);
    }
    put_list(&node, &fields);
    put_hash_of(to, node.b, node.len);
}

/* ---- the header that a block should have */

static struct blob txs[ENTRIES_MAX], receipts[ENTRIES_MAX];
static uint32_t positions[ENTRIES_MAX], tx_count; /* in the payload, of those with a receipt */

static struct blob *next_tx(void)
{
    positions[tx_count] = bed->l.payload_count;
    txs[tx_count].len = 0;
    return &txs[tx_count++];
}

static void add_signed(struct exec_tx tx, uint32_t key, bool forced)
{
    chain_sign(bed, &tx, key);
    const struct td_bytes bytes = chain_tx_bytes(bed, &tx);
    put_raw(next_tx(), bytes.ptr, bytes.len);
    if (forced)
        bed_inbox((struct exec_inbox_op){.kind = EXEC_INBOX_RAW, .value = {{3}}, .data = bytes});
    else
        chain_add_bytes(bed, bytes);
}

/* What a deposit's encoding should have, where that is not simply its entry's. */
struct served {
    uint64_t mint, value;
    bool creates;
    struct td_bytes input;
};

static void add_deposit(struct exec_inbox_op op, struct served served)
{
    struct blob fields = {0}, *out = next_tx();
    struct td_hash source;
    op.sender = world_addr(0x60);
    bed_inbox(op);
    op.index = bed->inbox_ready - 1u;
    exec_inbox_hash(&source, &op, bed->l.params.chain_id);
    put_string(&fields, source.b, sizeof source.b);
    put_string(&fields, op.sender.b, TD_ADDR_BYTES);
    put_string(&fields, op.to.b, served.creates ? 0 : TD_ADDR_BYTES);
    put_number(&fields, served.mint);
    put_number(&fields, served.value);
    put_number(&fields, op.gas_limit);
    put_number(&fields, 0);
    put_string(&fields, served.input.ptr, served.input.len);
    put_raw(out, "\x7e", 1);
    put_list(out, &fields);
}

static void add_to_blooms(uint8_t own[256], uint8_t all[256], const void *name, size_t len)
{
    struct td_hash hash;
    td_keccak256(&hash, name, len);
    for (uint32_t i = 0; i < 6; i += 2) {
        const uint32_t bit = (hash.b[i] * 256u + hash.b[i + 1u]) % 2048u;
        own[255u - bit / 8u] |= (uint8_t)(1u << bit % 8u);
        all[255u - bit / 8u] |= (uint8_t)(1u << bit % 8u);
    }
}

static void encode_receipt(uint32_t index, uint64_t *gas, uint8_t all[256])
{
    const struct exec_receipt *r = bed_receipt(positions[index]);
    struct blob fields = {0}, logs = {0};
    uint8_t bloom[256] = {0};
    for (const struct exec_log *log = r->logs; log < r->logs + r->log_count; log++) {
        struct blob parts = {0}, topics = {0};
        add_to_blooms(bloom, all, log->addr.b, TD_ADDR_BYTES);
        for (uint32_t i = 0; i < log->topic_count; i++) {
            add_to_blooms(bloom, all, log->topic[i].b, TD_HASH_BYTES);
            put_string(&topics, log->topic[i].b, TD_HASH_BYTES);
        }
        put_string(&parts, log->addr.b, TD_ADDR_BYTES);
        put_list(&parts, &topics);
        put_string(&parts, log->data.ptr, log->data.len);
        put_list(&logs, &parts);
    }
    put_number(&fields, r->success);
    put_number(&fields, *gas += r->gas_used);
    put_string(&fields, bloom, sizeof bloom);
    put_list(&fields, &logs);
    receipts[index].len = 0;
    put_raw(&receipts[index], txs[index].b, txs[index].b[0] < 0x80); /* the type */
    put_list(&receipts[index], &fields);
}

/* Runs the block, and compares its hash with that of the 16 fields. */
static void expect_header(struct td_hash parent)
{
    static const uint8_t NONCE[8];
    const struct exec_cursor before = bed->l.cursor, *after = &bed->l.cursor;
    struct blob fields = {0}, header = {0};
    uint8_t bloom[256] = {0}, cursor[EXEC_CURSOR_BYTES_MAX];
    struct td_hash want;
    uint64_t gas = 0;
    bed_block(false);
    cr_assert_eq(bed->l.result.tx_count, tx_count);
    for (uint32_t i = 0; i < tx_count; i++)
        encode_receipt(i, &gas, bloom);
    cr_assert_eq(exec_cursor_encode(cursor, after), 413);
    cr_expect_arr_eq(cursor + 381, bed->l.result.execution_hash.b, TD_HASH_BYTES);
    memset(cursor + 381, 0, TD_HASH_BYTES);

    put_string(&fields, parent.b, TD_HASH_BYTES);
    put_hash_of(&fields, "\xc0", 1);
    put_string(&fields, bed->l.params.fee_vault.b, TD_ADDR_BYTES);
    put_hash_of(&fields, cursor, 413);
    put_node(&fields, txs, tx_count, 0, 0);
    put_node(&fields, receipts, tx_count, 0, 0);
    put_string(&fields, bloom, sizeof bloom);
    put_number(&fields, 0);
    put_number(&fields, before.number + 1u);
    put_number(&fields, bed->l.params.gas_limit);
    put_number(&fields, gas);
    put_number(&fields, after->ts_ms / 1000u);
    put_string(&fields, after->block_hash.b, TD_HASH_BYTES);
    put_hash_of(&fields, before.block_hash.b, TD_HASH_BYTES);
    put_string(&fields, NONCE, sizeof NONCE);
    put_number(&fields, before.base_fee.w[0]);
    put_list(&header, &fields);
    td_keccak256(&want, header.b, header.len);
    cr_expect(td_hash_eq(&bed->l.result.execution_hash, &want), "block %lu", after->number);
    tx_count = 0;
}

static void escape(void)
{
    const struct exec_inbox_op op = {.index = bed->l.cursor.inbox_index, .gas_limit = 21000};
    bed->inbox_ready = op.index + 1u;
    chain_escape(bed, &(struct exec_round){bed->l.cursor.ts_ms / 1000u, op.index + 1u}, &op);
}

Test(execution_hash, chains_through_the_raise_an_escape_and_an_era)
{
    const uint64_t epoch = 1;
    expect_header(bed->l.cursor.block_hash);
    add_signed(bed_tx(0, LOGS, 100000), 0, false);
    expect_header(bed->l.result.execution_hash);
    bed_block(true);
    escape();
    cr_expect(td_hash_eq(&bed->l.result.execution_hash, &bed->l.cursor.block_hash));
    bed->epoch = &epoch;
    bed->era_start = true;
    expect_header(bed->l.cursor.block_hash);
}

Test(execution_hash, covers_deposits_and_forced_transactions_but_no_skipped_entry)
{
    static const uint8_t CREATION[35] = {[31] = 2, 1, 0x5f, 0x00}, PRICE[32] = {0};
    const struct td_bytes input = td_bytes_of("input", 5);
    const struct td_addr logs = world_addr(LOGS);
    add_deposit(
        (struct exec_inbox_op){.to = logs, .value = {{500}}, .gas_limit = 25000000, .data = input},
        (struct served){500, 500, false, input});
    add_deposit(
        (struct exec_inbox_op){.to = world_addr(REVERTS), .value = {{5}}, .gas_limit = 50000},
        (struct served){.mint = 5, .value = 5});
    add_deposit((struct exec_inbox_op){.kind = EXEC_INBOX_REFUNDABLE,
                                       .to = world_addr(REVERTS),
                                       .value = {{5}},
                                       .gas_limit = 50000},
                (struct served){.mint = 0, .value = 5});
    add_deposit((struct exec_inbox_op){.kind = EXEC_INBOX_SPEND,
                                       .to = logs,
                                       .value = {{9}},
                                       .gas_limit = 90000,
                                       .data = td_bytes_of(CREATION, sizeof CREATION)},
                (struct served){9, 2, true, td_bytes_of(CREATION + 33, 2)});
    add_deposit((struct exec_inbox_op){.kind = EXEC_INBOX_FEE_FLOOR,
                                       .data = td_bytes_of(PRICE, sizeof PRICE)},
                (struct served){.input = td_bytes_of(PRICE, sizeof PRICE)});
    bed_inbox((struct exec_inbox_op){.kind = EXEC_INBOX_RAW, .value = {{3}}, .data = input});
    add_signed(bed_tx(1, LOGS, 100000), 1, true);
    chain_add_bytes(bed, td_bytes_of("\x7d\x01", 2)); /* a control entry */
    for (uint8_t i = 0; i < 14; i++) {
        struct exec_tx tx = bed_tx(2, LOGS + i % 4u, 100000);
        tx.type = i % 3u;
        tx.tip_cap = tx.fee_cap;
        add_signed(tx, 2, false);
        chain_add_bytes(bed, i % 2u == 0 ? input : bed->l.payload[bed->l.payload_count - 1u]);
    }
    const struct td_hash parent = bed->l.cursor.block_hash;
    struct td_hash randao, seen;
    expect_header(parent);
    cr_expect_eq(bed->l.result.skipped, 15);
    const struct exec_u256 stored = chain_slot(bed, &logs, 0);
    exec_u256_to_be(seen.b, &stored);
    td_keccak256(&randao, parent.b, TD_HASH_BYTES);
    cr_expect(td_hash_eq(&seen, &randao), "PREVRANDAO is the mixHash");
}

/* ---- the hint */

Test(execution_hash, a_proof_demands_one_hint_in_each_block)
{
    uint32_t part[PART_WORDS];
    chain_run_begin(bed);
    chain_block(bed, false);
    chain_block(bed, false);
    for (uint32_t i = 0; i < 4; i++) {
        const uint32_t block = i / 2u;
        edited_run_take(i % 2u == 0 ? RUN_ARCHIVED : RUN_BATCHED);
        const size_t at = edited_run_parts(block);
        memcpy(part, edited.words + at, sizeof part);
        cr_assert_eq(part[0], PART_EXECUTION_HASH);
        for (uint32_t copies = 0; copies <= 2; copies++) {
            edited_run_splice(block, at, copies == 0 ? PART_WORDS : 0, part,
                              copies == 0 ? 0 : PART_WORDS);
            cr_expect_eq(edited_run_accepted(), copies == 1, "block %u, %u hints", block, copies);
        }
        edited_run_splice(block, at, (size_t)2 * PART_WORDS, part, PART_WORDS - 1u);
        cr_expect_not(edited_run_accepted(), "a short hint");
    }
}

/* Not even the hash that the block has, before or after a round. */
static void expect_no_hint_is_taken(uint32_t block)
{
    uint32_t part[PART_WORDS] = {PART_EXECUTION_HASH};
    memcpy(part + 1, bed->l.result.execution_hash.b, TD_HASH_BYTES);
    for (uint32_t i = 0; i < 4; i++) {
        edited_run_take(i % 2u == 0 ? RUN_ARCHIVED : RUN_BATCHED);
        cr_expect(edited_run_holds());
        edited_run_splice(block, (i < 2 ? edited_run_parts : edited_run_end)(block), 0, part,
                          PART_WORDS);
        cr_expect_not(edited_run_accepted());
    }
}

Test(execution_hash, a_proof_refuses_a_hint_in_version_3)
{
    bed->version = TD_PROTOCOL_ENVELOPES;
    chain_run_begin(bed);
    chain_block(bed, false);
    expect_no_hint_is_taken(0);
}

Test(execution_hash, an_escape_refuses_a_hint_and_does_not_inherit_the_last)
{
    chain_run_begin(bed);
    chain_block(bed, true);
    escape();
    expect_no_hint_is_taken(1);
}

/* Two proofs with equal `inputs` and different ends would prove a fault. */
Test(execution_hash, another_hint_gives_the_batch_other_inputs)
{
    bed_block(false);
    const struct td_hash inputs = bed->l.batch.inputs;
    chain_run_begin(bed);
    chain_block(bed, false);
    for (uint32_t changed = 0; changed < PART_WORDS; changed++) { /* word 0: none */
        struct exec_cursor cursor = bed->l.cursor;
        struct exec_batch batch = bed->l.batch;
        struct td_hash folded[4] = {inputs, cursor.block_hash}, want;
        edited_run_take(RUN_ARCHIVED);
        uint32_t *part = edited.words + edited_run_parts(0);
        part[changed] ^= changed > 0;
        memcpy(cursor.execution_hash.b, part + 1, TD_HASH_BYTES);
        folded[2] = cursor.execution_hash;
        td_keccak256(&batch.inputs, folded, sizeof folded); /* inboxTo is 0 */
        exec_point_digest(&want, &cursor, &batch);
        cr_expect(edited_run_accepted() && td_hash_eq(&edited.stated.after, &want), "word %u",
                  changed);
        cr_expect_eq(td_hash_eq(&batch.inputs, &bed->l.batch.inputs), changed == 0);
    }
}

/* ---- the payload root */

Test(execution_hash, each_version_refuses_the_payload_root_of_the_other)
{
    for (uint32_t version = TD_PROTOCOL_ENVELOPES; version <= TD_PROTOCOL_EXECUTION_HASH;
         version++) {
        bed->version = version;
        chain_add_bytes(bed, td_bytes_of("junk", 4));
        chain_run_begin(bed);
        chain_block(bed, true);
        edited_run_take(RUN_ARCHIVED);
        /* The header, the count of entries, and the entry's length and word precede the hints. */
        uint8_t *header = (uint8_t *)(edited.words + edited_run_hints(0) - 3u) - EXEC_HEADER_BYTES;
        for (uint32_t of = TD_PROTOCOL_ENVELOPES; of <= TD_PROTOCOL_EXECUTION_HASH; of++) {
            struct td_hash hash, root;
            td_keccak256(&hash, "junk", 4);
            td_payload_root(&root, &hash, &hash, 1, of);
            memcpy(header + 107, root.b, TD_HASH_BYTES);
            cr_expect_eq(edited_run_accepted(), of == version, "root of %u in version %u", of,
                         version);
        }
    }
}
