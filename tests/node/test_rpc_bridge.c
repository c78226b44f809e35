/* Inbox entries and withdrawals over JSON-RPC, on a chain whose L1 is a made-up port. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/batch/archive.h"
#include "chain/blocks/messages.h"
#include "chain/snapshot/prune.h"
#include "l1/calls/order.h"
#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

#define ENTRIES_MAX 8u
/* The funded accounts that play these contracts. */
#define L2_BRIDGE 1u
#define ADVANCE 3u

static const struct td_addr SYSTEM_BRIDGE = {{[18] = 0x80, 1}}, MESSENGER = {{[18] = 0x80, 2}};
static const struct td_addr ALICE = {{0xa1}}, BOB = {{0xb0}}, TOKEN = {{0x70}};

static struct rpc_world w;
static json_t *answer;
static struct td_bytes entries[ENTRIES_MAX];
static uint64_t entry_count;
static struct node_l1_standing standing;

static bool get_entry(void *ctx, uint64_t index, struct td_bytes *out)
{
    (void)ctx;
    if (index < entry_count)
        *out = entries[index];
    return index < entry_count;
}

static struct td_addr address_of(uint32_t account)
{
    struct td_secp_key key;
    struct td_secp_pub pub;
    struct td_addr out;
    genesis_key(w.bed.wallet.secp, &key, account);
    td_secp_key_pub(w.bed.wallet.secp, &pub, &key);
    td_secp_pub_addr(w.bed.wallet.secp, &out, &pub);
    return out;
}

static void get_contracts(void *ctx, struct node_l1_contracts *out)
{
    (void)ctx;
    *out = (struct node_l1_contracts){.bridge = {{1}},
                                      .l2_bridge = address_of(L2_BRIDGE),
                                      .advance = address_of(ADVANCE),
                                      .lockbox = {{0x10}}};
}

static void get_standing(void *ctx, struct node_l1_standing *out)
{
    (void)ctx;
    *out = standing;
}

/* What clients of the OP Stack call the first entry. */
static const struct td_hash OP_HASH = {{0x09}};
static _Atomic unsigned op_hash_lookups;

static bool get_op_deposit(void *ctx, const struct td_hash *hash, uint64_t *index)
{
    (void)ctx;
    *index = 0;
    return td_hash_eq(hash, &OP_HASH);
}

static bool get_op_hash(void *ctx, uint64_t index, struct td_hash *hash)
{
    (void)ctx;
    op_hash_lookups++;
    *hash = OP_HASH;
    return index == 0;
}

static struct node_l1_progress progress;

static struct node_l1_progress get_progress(void *ctx)
{
    (void)ctx;
    return progress;
}

static void begin(void)
{
    static const struct node_shell_l1 L1 = {.entry = get_entry,
                                            .contracts = get_contracts,
                                            .standing = get_standing,
                                            .progress = get_progress,
                                            .op_deposit = get_op_deposit,
                                            .op_hash = get_op_hash};
    rpc_world_open(&w, NULL);
    w.rpc->backend.l1 = &L1;
}

static void end(void)
{
    json_decref(answer);
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_bridge, .init = begin, .fini = end);

/* ---- the chain */

/* Known to L1, and in no block yet.  Returns its hash. */
static struct td_hash request(uint8_t kind, const struct td_addr *to, struct td_bytes data)
{
    uint8_t *bytes = td_arena_get(&w.bed.arena, EXEC_INBOX_HEADER_BYTES + data.len, 1);
    struct exec_inbox_op op;
    struct td_writer out;
    struct td_hash hash;
    td_writer_init(&out, bytes, EXEC_INBOX_HEADER_BYTES + data.len);
    td_put_u8(&out, EXEC_TX_DEPOSIT);
    td_put_u64(&out, entry_count);
    td_put_u8(&out, kind);
    td_put_addr(&out, &ALICE);
    td_put_addr(&out, to);
    td_put_hash(&out, &(struct td_hash){{[31] = 5}});
    td_put_u64(&out, kind == EXEC_INBOX_RAW ? 0 : 200000);
    td_put_u64(&out, 9);
    if (data.len > 0)
        td_put_bytes(&out, data.ptr, data.len);
    entries[entry_count] = td_bytes_of(bytes, out.len);
    cr_assert_eq(exec_inbox_decode(&op, entries[entry_count++]), TD_OK);
    exec_inbox_hash(&hash, &op, w.bed.genesis->chain_id);
    return hash;
}

/* The same, as the next block's next entry. */
static struct td_hash include(uint8_t kind, const struct td_addr *to, struct td_bytes data)
{
    const struct td_hash hash = request(kind, to, data);
    bed_entry(&w.bed, entries[entry_count - 1u]);
    return hash;
}

/* Take the newest transaction out of the next block. */
static struct td_bytes take_back(void)
{
    return w.bed.entries[--w.bed.count];
}

static void block(bool ends_batch)
{
    struct node_executed e;
    bed_block(&w.bed, ends_batch);
    w.bed.header.origin.deposit_count = entry_count;
    w.bed.header.origin.number = w.bed.header.height;
    bft_header_hash(&w.bed.hash, &w.bed.header);
    cr_assert_eq(bed_execute(&w.bed, &e), TD_OK, "%s", node_chain_why(w.bed.chain));
    bed_commit(&w.bed, &e);
    w.heads.latest = e.height;
    node_executed_free(&e);
    node_rpc_block(w.rpc, w.heads.latest);
}

static void put_selector(uint8_t *out, const char *function)
{
    struct td_hash hash;
    td_keccak256(&hash, function, strlen(function));
    memcpy(out, hash.b, 4);
}

static struct td_hash withdraw(const struct td_addr *to, uint64_t wei)
{
    uint8_t data[36] = {0};
    struct exec_tx tx = {.nonce = w.bed.nonces[0]++,
                         .gas_limit = 100000,
                         .to = SYSTEM_BRIDGE,
                         .value = exec_u256_of(wei),
                         .data = td_bytes_of(data, sizeof data)};
    put_selector(data, "withdraw(address)");
    memcpy(data + 16, to->b, TD_ADDR_BYTES);
    return bed_send(&w.bed, 0, &tx);
}

static struct td_hash send_message(uint32_t from, const uint8_t *payload, size_t len)
{
    uint8_t data[68 + NODE_ORDER_BYTES] = {[35] = 32, [66] = (uint8_t)(len >> 8), (uint8_t)len};
    put_selector(data, "sendToL1(bytes)");
    memcpy(data + 68, payload, len);
    return bed_call(&w.bed, from, &MESSENGER, td_bytes_of(data, 68 + (len + 31) / 32 * 32));
}

/* The message of a token's withdrawal: 7 of TOKEN for BOB. */
static struct td_hash send_token_message(uint32_t from)
{
    uint8_t payload[73] = {0x03, [72] = 7};
    memcpy(payload + 1, TOKEN.b, TD_ADDR_BYTES);
    memcpy(payload + 21, BOB.b, TD_ADDR_BYTES);
    return send_message(from, payload, sizeof payload);
}

static void settle(unsigned batches, unsigned last_block)
{
    progress = (struct node_l1_progress){
        .known = true, .committed = batches, .proven = batches, .finalized = batches};
    FILE *f = fopen("l1/status.json", "w");
    cr_assert_not_null(f);
    fprintf(f,
            "{\"committed\":%u,\"proven\":%u,\"finalized\":%u,\"closed\":%u,\"proving\":null,"
            "\"lastBlock\":{\"committed\":%u,\"proven\":%u,\"finalized\":%u,\"closed\":%u,"
            "\"sure\":%u}}",
            batches, batches, batches, batches, last_block, last_block, last_block, last_block,
            last_block);
    fclose(f);
}

/* Blocks 1 and 2 are batches of their own; block 1 goes. */
static void prune_first_block(void)
{
    struct node_pruning p = {
        .genesis = w.bed.genesis, .reader = w.bed.reader, .archive = w.bed.archive};
    const struct node_prune_range range = {.from = 1, .end = 2, .base = 3, .batches = 2};
    struct node_archive_batch b;
    struct node_prune_step step;
    settle(2, 2);
    cr_assert_eq(node_archive_batch(w.bed.archive, 0, &b), TD_OK);
    node_archive_drop(w.bed.archive, &b);
    cr_assert_eq(node_prune_plan(&step, &p, &range), TD_OK);
    cr_assert_eq(step.end, 2, "%s", step.held);
    cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
    node_prune_put(&step, w.bed.writer);
    cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
    node_blob_drop(step.rows);
    w.heads.earliest = 2;
}

/* ---- answers */

static void ask(const char *method, const char *params)
{
    json_decref(answer);
    answer = json_loads(rpc_call(&w, 0, method, "%s", params), JSON_DECODE_ANY, NULL);
    cr_assert_not_null(answer);
}

static void ask_of(const char *method, const struct td_hash *hash)
{
    char params[TD_HASH_TEXT_BYTES + 2u];
    snprintf(params, sizeof params, "\"%s\"", rpc_hex(hash->b, TD_HASH_BYTES));
    ask(method, params);
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "(none)";
}

#define EXPECT(name, want) cr_expect_str_eq(text_of(answer, name), want)
#define HEX(value) rpc_hex((value).b, sizeof(value).b)

/* ---- requests */

static void check_forced_transaction(void)
{
    const struct td_hash own = bed_transfer(&w.bed, 0, &BOB, 3);
    const struct td_bytes raw = take_back();
    (void)include(EXEC_INBOX_CALL, &BOB, td_bytes_of(NULL, 0));
    const struct td_hash entry = include(EXEC_INBOX_RAW, &BOB, raw);
    block(false);
    const uint64_t height = w.heads.latest;
    const struct td_hash again = include(EXEC_INBOX_RAW, &BOB, raw);
    block(false);
    for (unsigned i = 0; i < 2; i++) {
        const struct td_hash *hash = i == 0 ? &own : &entry;
        ask_of("eth_getTransactionReceipt", hash);
        EXPECT("transactionHash", HEX(entry));
        cr_expect_str_eq(text_of(json_object_get(answer, "tandem"), "signedHash"), HEX(own));
        EXPECT("status", "0x1");
        EXPECT("transactionIndex", "0x1");
        cr_expect_eq(strtoull(text_of(answer, "blockNumber"), NULL, 16), height);
        ask_of("eth_getTransactionByHash", hash);
        EXPECT("hash", HEX(entry));
        EXPECT("value", "0x3");
        ask_of("tandem_getRequest", hash);
        EXPECT("index", "0x1");
        EXPECT("status", "executed");
        EXPECT("transactionHash", HEX(own));
    }
    ask_of("tandem_getRequest", &again);
    EXPECT("status", "skipped");
    ask_of("eth_getTransactionReceipt", &again);
    cr_expect(json_is_null(answer));
}

Test(rpc_bridge, a_forced_transaction_has_one_receipt_under_both_hashes)
{
    check_forced_transaction();
}

Test(rpc_bridge, a_forced_transaction_has_one_receipt_after_the_upgrade)
{
    block(true);
    w.bed.raise = true;
    block(false);
    check_forced_transaction();
}

/* The next block holds the withdrawal `entry`. */
static void check_alias(const struct td_hash *entry, const struct td_hash *alias, const char *name)
{
    static const char *const METHODS[] = {"eth_getTransactionByHash", "trace_transaction",
                                          "tandem_getRequest", "tandem_getWithdrawal",
                                          "eth_getTransactionReceipt"};
    (void)rpc_call(&w, 6, "eth_subscribe",
                   "\"transactionReceipts\",{\"transactionHashes\":[\"%s\"]}", HEX(*alias));
    block(true);
    for (size_t i = 0; i < sizeof METHODS / sizeof *METHODS; i++) {
        ask_of(METHODS[i], entry);
        json_t *by_entry = json_incref(answer);
        ask_of(METHODS[i], alias);
        cr_expect(json_equal(answer, by_entry), "%s", METHODS[i]);
        cr_expect_not_null(strstr(rpc_call(&w, 0, METHODS[i], "\"%s\"", HEX(*alias)), HEX(*entry)),
                           "%s", METHODS[i]);
        json_decref(by_entry);
    }
    cr_expect_str_eq(text_of(json_object_get(answer, "tandem"), name), HEX(*alias));
    rpc_world_await(&w, 1);
    cr_expect_not_null(strstr(rpc_pushes[0].text, HEX(*entry)));
}

Test(rpc_bridge, a_signed_hash_gets_the_answers_of_its_entry)
{
    const struct td_hash own = withdraw(&ALICE, 1);
    const struct td_hash entry = include(EXEC_INBOX_RAW, &BOB, take_back());
    check_alias(&entry, &own, "signedHash");
}

Test(rpc_bridge, an_op_stack_hash_gets_the_answers_of_its_entry)
{
    uint8_t data[EXEC_INBOX_SPEND_PREFIX_BYTES + 36] = {[31] = 1};
    put_selector(data + EXEC_INBOX_SPEND_PREFIX_BYTES, "withdraw(address)");
    w.bed.raise = true;
    const struct td_hash entry =
        include(EXEC_INBOX_SPEND, &SYSTEM_BRIDGE, td_bytes_of(data, sizeof data));
    check_alias(&entry, &OP_HASH, "opHash");
}

Test(rpc_bridge, subscribers_share_the_lookup_of_an_alias)
{
    w.bed.raise = true;
    (void)include(EXEC_INBOX_SPEND, &BOB, td_bytes_of(NULL, 0));
    for (uint8_t i = 0; i <= OP_HASH.b[0]; i++) {
        const struct td_hash wanted = {{i}};
        (void)rpc_call(&w, 6, "eth_subscribe",
                       "\"transactionReceipts\",{\"transactionHashes\":[\"%s\"]}", HEX(wanted));
    }
    block(false);
    rpc_world_await(&w, 1);
    cr_expect(op_hash_lookups == 2, "one for all subscribers, and one for the receipt");
}

/* The init code ends with the opcode `last` on the single byte `code`. */
static struct td_hash include_creation(uint8_t code, uint8_t last)
{
    const uint8_t data[] = {[32] = 1, 0x60, code, 0x5f, 0x53, 0x60, 1, 0x5f, last};
    return include(EXEC_INBOX_SPEND, &BOB, td_bytes_of(data, sizeof data));
}

static const char *code_created_by(const struct td_hash *hash)
{
    ask_of("eth_getTransactionReceipt", hash);
    return rpc_call(&w, 0, "eth_getCode", "\"%s\",\"latest\"", text_of(answer, "contractAddress"));
}

Test(rpc_bridge, a_creation_through_l1_names_its_own_contract_or_none)
{
    enum { RETURN = 0xf3, REVERT = 0xfd };
    w.bed.raise = true;
    const struct td_hash first = include_creation(0xaa, RETURN),
                         failed = include_creation(0xbb, REVERT),
                         third = include_creation(0xcc, RETURN);
    block(false);
    cr_expect_str_eq(code_created_by(&first), "\"0xaa\"");
    cr_expect_str_eq(code_created_by(&third), "\"0xcc\"");
    ask_of("eth_getTransactionReceipt", &failed);
    cr_expect(json_is_null(json_object_get(answer, "contractAddress")));
}

static const json_t *newest_mints(void)
{
    ask("eth_getBlockByNumber", "\"latest\",true");
    return json_object_get(json_object_get(answer, "tandem"), "mints");
}

Test(rpc_bridge, ether_that_comes_with_forced_transactions_is_listed_once)
{
    (void)bed_transfer(&w.bed, 0, &BOB, 3);
    (void)include(EXEC_INBOX_RAW, &BOB, take_back());
    const struct td_hash skipped = include(EXEC_INBOX_RAW, &BOB, td_bytes_of_text("invalid"));
    block(false);
    const json_t *mints = newest_mints(), *second = json_array_get(mints, 1);
    cr_expect_eq(json_array_size(mints), 2);
    cr_expect_str_eq(text_of(second, "entryHash"), HEX(skipped));
    cr_expect_str_eq(text_of(second, "to"), HEX(ALICE));
    cr_expect_str_eq(text_of(second, "value"), "0x5");
    bed_entry(&w.bed, entries[1]);
    block(false);
    cr_expect_null(newest_mints());
    cr_expect_str_eq(rpc_call(&w, 0, "eth_getBalance", "\"%s\",\"latest\"", HEX(ALICE)), "\"0xa\"");
}

Test(rpc_bridge, a_request_is_unknown_then_waits_then_is_consumed)
{
    ask("tandem_getRequest", "\"0x0\"");
    cr_expect(json_is_null(answer));
    const struct td_hash hash = request(EXEC_INBOX_CALL, &BOB, td_bytes_of_text("hi"));
    ask("tandem_getRequest", "\"0x0\"");
    EXPECT("status", "waiting");
    EXPECT("hash", HEX(hash));
    EXPECT("data", "0x6869");
    bed_entry(&w.bed, entries[0]);
    (void)include(EXEC_INBOX_CALL, &MESSENGER, td_bytes_of(NULL, 0));
    block(true);
    ask("tandem_getRequest", "\"0x0\"");
    EXPECT("status", "executed");
    EXPECT("blockNumber", "0x1");
    ask("tandem_getRequest", "\"0x1\"");
    EXPECT("status", "failed");
    cr_expect(json_is_false(json_object_get(answer, "refundable")));
    block(true);
    block(false);
    prune_first_block();
    ask("tandem_getRequest", "\"0x1\"");
    EXPECT("status", "consumed");
    cr_expect_not_null(strstr(rpc_call(&w, 0, "tandem_getRequest", "1"), "-32602"));
}

Test(rpc_bridge, a_failed_deposit_of_a_contract_has_a_message_that_outlives_its_block)
{
    w.bed.raise = true;
    const struct td_hash hash = include(EXEC_INBOX_REFUNDABLE, &BOB, td_bytes_of_text("no code"));
    block(true);
    ask_of("tandem_getRequest", &hash);
    EXPECT("status", "failed");
    cr_expect(json_is_true(json_object_get(answer, "refundable")));
    ask_of("eth_getTransactionReceipt", &hash);
    EXPECT("status", "0x0");
    ask_of("eth_getTransactionByHash", &hash);
    EXPECT("mint", "0x0");
    block(true);
    block(false);
    prune_first_block();
    ask_of("tandem_getWithdrawal", &hash);
    EXPECT("type", "refund");
    EXPECT("entryHash", HEX(hash));
    cr_expect(json_is_object(json_object_get(answer, "proof")));
}

/* ---- withdrawals */

static void expect_proof_of_batch(uint64_t number)
{
    const json_t *proof = json_object_get(answer, "proof");
    const char *payload = text_of(proof, "payload"), *sender = text_of(proof, "sender");
    const uint32_t index = (uint32_t)strtoul(text_of(proof, "index"), NULL, 16);
    struct td_hash path[EXEC_MESSAGES_DEPTH], leaf, root;
    struct node_archive_batch b;
    struct td_addr from;
    uint8_t bytes[128];
    size_t len;
    cr_assert_eq(
        td_hex_decode(bytes, sizeof bytes, &len, TD_HEX_PREFIXED, payload, strlen(payload)), TD_OK);
    cr_assert_eq(td_addr_parse(&from, sender, strlen(sender)), TD_OK);
    for (size_t d = 0; d < EXEC_MESSAGES_DEPTH; d++) {
        const char *text = json_string_value(json_array_get(json_object_get(proof, "path"), d));
        cr_assert_eq(
            td_hex_decode_fixed(path[d].b, TD_HASH_BYTES, TD_HEX_PREFIXED, text, strlen(text)),
            TD_OK);
    }
    exec_message_leaf(&leaf, w.bed.genesis->chain_id, number, index, &from,
                      td_bytes_of(bytes, len));
    exec_messages_walk(&root, &leaf, index, path);
    cr_assert_eq(node_archive_batch(w.bed.archive, number, &b), TD_OK);
    cr_expect(td_hash_eq(&root, &b.closed.messages));
}

Test(rpc_bridge, a_withdrawal_gets_its_proof_when_its_batch_ends)
{
    block(true);
    const struct td_hash ether = withdraw(&ALICE, 0x11), token = send_token_message(L2_BRIDGE);
    const struct td_hash pretended = send_token_message(2);
    const struct td_hash plain = bed_transfer(&w.bed, 0, &BOB, 1);
    block(false);
    ask_of("tandem_getWithdrawal", &ether);
    EXPECT("type", "ether");
    EXPECT("to", HEX(ALICE));
    EXPECT("amount", "0x11");
    EXPECT("batch", "0x1");
    EXPECT("stage", "open");
    cr_expect(json_is_null(json_object_get(answer, "proof")));
    block(true);
    ask_of("tandem_getWithdrawal", &token);
    EXPECT("type", "token");
    EXPECT("token", HEX(TOKEN));
    EXPECT("l2Token", "0xd14e929dd06f2c615600685033b22c9405b95f64"); /* by cast create2 */
    EXPECT("to", HEX(BOB));
    EXPECT("amount", "0x7");
    EXPECT("stage", "closed");
    expect_proof_of_batch(1);
    ask("tandem_getWithdrawal", "{\"batch\":\"0x1\",\"index\":\"0x1\"}");
    EXPECT("transactionHash", HEX(token));
    ask_of("tandem_getWithdrawal", &pretended);
    EXPECT("type", "message");
    ask_of("tandem_getWithdrawal", &plain);
    EXPECT("message", "the transaction sent no such message to L1");
    ask_of("tandem_getWithdrawal", &(struct td_hash){{1}});
    cr_expect(json_is_null(answer));
    ask("tandem_getWithdrawal", "{\"batch\":\"0x1\",\"index\":\"0x3\"}");
    cr_expect(json_is_null(answer));
}

Test(rpc_bridge, a_forced_withdrawal_is_found_by_either_hash_also_after_pruning)
{
    const struct td_hash own = withdraw(&ALICE, 0x22);
    const struct td_hash entry = include(EXEC_INBOX_RAW, &BOB, take_back());
    block(true);
    block(true);
    block(false);
    ask_of("tandem_getWithdrawal", &own);
    expect_proof_of_batch(0);
    ask_of("tandem_getMessageProof", &own);
    EXPECT("batch", "0x0");
    prune_first_block();
    ask_of("tandem_getWithdrawal", &entry);
    EXPECT("stage", "finalized");
    expect_proof_of_batch(0);
    ask_of("tandem_getWithdrawal", &own);
    expect_proof_of_batch(0);
    ask("tandem_getWithdrawals", "{\"batch\":\"0x0\"}");
    cr_expect_str_eq(text_of(json_array_get(json_object_get(answer, "withdrawals"), 0), "amount"),
                     "0x22");
}

static size_t listed(const char *params)
{
    ask("tandem_getWithdrawals", params);
    cr_assert(json_is_array(json_object_get(answer, "withdrawals")), "%s",
              text_of(answer, "message"));
    return json_array_size(json_object_get(answer, "withdrawals"));
}

Test(rpc_bridge, the_list_begins_behind_what_is_final_filters_and_comes_in_pages)
{
    char params[128];
    (void)withdraw(&BOB, 1);
    block(true);
    for (unsigned i = 0; i < 258; i++)
        (void)withdraw(&ALICE, 1);
    block(true);
    (void)send_token_message(2);
    (void)send_token_message(L2_BRIDGE);
    block(false);
    settle(1, 1);
    cr_expect_eq(listed(""), 256);
    EXPECT("first", "0x1");
    cr_expect_str_eq(text_of(json_object_get(answer, "next"), "batch"), "0x1");
    cr_expect_str_eq(text_of(json_object_get(answer, "next"), "index"), "0x100");
    cr_expect_eq(listed("{\"batch\":\"0x1\",\"index\":\"0x100\"}"), 3);
    cr_expect(json_is_null(json_object_get(answer, "next")));
    snprintf(params, sizeof params, "{\"batch\":\"0x0\",\"to\":\"%s\"}", HEX(BOB));
    cr_expect_eq(listed(params), 2);
    cr_expect_eq(listed("{\"batch\":\"0xffffffffffffffff\"}"), 0);
    cr_expect_not_null(strstr(rpc_call(&w, 0, "tandem_getWithdrawals", "7"), "-32602"));
}

Test(rpc_bridge, the_list_says_that_it_lacks_the_batches_before_a_snapshot)
{
    for (unsigned i = 0; i < 2; i++) {
        (void)withdraw(&BOB, 1);
        block(true);
    }
    cr_expect(listed("{\"batch\":\"0x0\"}") == 2 && json_object_get(answer, "oldest") == NULL);
    cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
    node_messages_put_first_batch(w.bed.writer, 1);
    cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
    cr_expect_eq(listed("{\"batch\":\"0x0\"}"), 1);
    EXPECT("oldest", "0x1");
    cr_expect(listed("{\"batch\":\"0x1\"}") == 1 && json_object_get(answer, "oldest") == NULL);
}

/* ---- orders */

static const struct abi_order ORDER = {.source = 5,
                                       .destination = 1,
                                       .sender = {{0x5e}},
                                       .amount = {{0x70}},
                                       .recipient = {{0xa1}}, /* ALICE */
                                       .fee = {{3}},
                                       .fill_by = 0x600,
                                       .salt = {{0x5a}}};

static void publish(uint32_t from)
{
    uint8_t payload[NODE_ORDER_BYTES];
    struct td_writer out;
    td_writer_init(&out, payload, sizeof payload);
    abi_order_encode(&out, ORDER);
    (void)send_message(from, payload, sizeof payload);
}

/* The places in their batch of the items that a filter of batch 0 finds, with a star behind each
 * that has an order.  Either address may be NULL. */
static const char *found(const char *list, const struct td_addr *to,
                         const struct td_addr *recipient)
{
    static char places[64];
    char params[160];
    const json_t *item;
    size_t i;
    int len = snprintf(params, sizeof params, "{\"batch\":\"0x0\"");
    if (to != NULL)
        len += snprintf(params + len, 56, ",\"to\":\"%s\"", HEX(*to));
    if (recipient != NULL)
        len += snprintf(params + len, 64, ",\"recipient\":\"%s\"", HEX(*recipient));
    strcpy(params + len, "}");
    ask(list[0] == 'w' ? "tandem_getWithdrawals" : "tandem_getTransfers", params);
    cr_assert(json_is_array(json_object_get(answer, list)), "%s", text_of(answer, "message"));
    places[0] = '\0';
    json_array_foreach(json_object_get(answer, list), i, item)
    {
        strcat(places, text_of(item, "index") + 2);
        strcat(places, json_object_get(item, "order") != NULL ? "*" : "");
    }
    return places;
}

Test(rpc_bridge, a_withdrawal_has_the_order_that_advance_publishes_behind_it)
{
    const struct td_addr escrow = {{0xe5}};
    (void)withdraw(&ALICE, 1);
    (void)withdraw(&escrow, 1);
    publish(2);
    const struct td_hash fast = withdraw(&escrow, 0x70);
    publish(ADVANCE);
    (void)send_token_message(L2_BRIDGE);
    publish(ADVANCE);
    (void)withdraw(&escrow, 2);
    block(true);
    block(true);
    block(false);
    for (int pruned = 0; pruned < 2; pruned++) {
        cr_expect_str_eq(found("withdrawals", NULL, NULL), "013*5*7");
        cr_expect_str_eq(found("withdrawals", &ALICE, NULL), "0");
        cr_expect_str_eq(found("withdrawals", &escrow, NULL), "13*7");
        cr_expect_str_eq(found("withdrawals", NULL, &ALICE), "3*5*");
        cr_expect_str_eq(found("withdrawals", NULL, &escrow), "");
        cr_expect_str_eq(found("withdrawals", &ALICE, &ALICE), "03*5*");
        ask_of("tandem_getWithdrawal", &fast);
        EXPECT("to", HEX(escrow));
        expect_proof_of_batch(0);
        char *order = json_dumps(json_object_get(answer, "order"), JSON_COMPACT);
        cr_expect_str_eq(
            order,
            "{\"id\":\"0xf8d9fc91d6088d58a21b9a7a4dc44fcc0217e1a2c5803d6d774f642a5a7334c4\","
            "\"source\":\"0x5\",\"destination\":\"0x1\","
            "\"sender\":\"0x5e00000000000000000000000000000000000000\",\"token\":null,"
            "\"amount\":\"0x70\",\"recipient\":\"0xa100000000000000000000000000000000000000\","
            "\"fee\":\"0x3\",\"fillBy\":\"0x600\",\"salt\":"
            "\"0x5a00000000000000000000000000000000000000000000000000000000000000\"}");
        free(order);
        if (!pruned)
            prune_first_block();
    }
    cr_expect_not_null(
        strstr(rpc_call(&w, 0, "tandem_getWithdrawals", "{\"recipient\":\"0x12\"}"), "-32602"));
}

/* Of 0x70 of TOKEN to chain 9, with so many bytes of ORDER's message (Transfer.sol). */
static struct td_hash send_transfer(const struct td_addr *to, size_t message_bytes)
{
    uint8_t payload[141 + NODE_ORDER_MESSAGE_BYTES + 1] = {0x04, [8] = 9, [60] = 0x70, [93] = 0x5e};
    memcpy(payload + 9, TOKEN.b, TD_ADDR_BYTES);
    memcpy(payload + 113, to->b, TD_ADDR_BYTES);
    node_order_message(payload + 141, &ORDER);
    return send_message(L2_BRIDGE, payload, 141 + message_bytes);
}

Test(rpc_bridge, a_transfer_to_advance_has_the_order_in_its_message)
{
    const struct td_addr advance = address_of(ADVANCE);
    struct abi_order sent = ORDER;
    (void)send_transfer(&ALICE, NODE_ORDER_MESSAGE_BYTES);
    (void)send_transfer(&advance, NODE_ORDER_MESSAGE_BYTES + 1);
    const struct td_hash fast = send_transfer(&advance, NODE_ORDER_MESSAGE_BYTES);
    block(false);
    cr_expect_str_eq(found("transfers", &ALICE, NULL), "0");
    cr_expect_str_eq(found("transfers", &advance, NULL), "12*");
    cr_expect_str_eq(found("transfers", NULL, &ALICE), "2*");
    cr_expect_str_eq(found("transfers", &ALICE, &ALICE), "02*");
    ask_of("tandem_getTransfer", &fast);
    EXPECT("to", HEX(advance));
    sent.source = w.bed.genesis->chain_id;
    sent.destination = 9;
    sent.token = TOKEN;
    const struct td_hash id = node_order_id(&sent);
    cr_expect_str_eq(text_of(json_object_get(answer, "order"), "id"), HEX(id));
    cr_expect_str_eq(text_of(json_object_get(answer, "order"), "token"), HEX(TOKEN));
    ask("tandem_l1Contracts", "");
    EXPECT("advance", HEX(advance));
    EXPECT("lockbox", "0x1000000000000000000000000000000000000000");
}

Test(rpc_bridge, status_has_era_backing_freezes_and_upgrades)
{
    ask("tandem_status", "");
    cr_expect(json_is_null(json_object_get(answer, "rollup")));
    standing = (struct node_l1_standing){.known = true,
                                         .upgraded = true,
                                         .era = 2,
                                         .council_frozen_until = 0x99,
                                         .backing_owed = {{0, 1}},
                                         .upgrade_count = 1,
                                         .upgrades = {{.ready_time = 0x77}}};
    ask("tandem_status", "");
    const json_t *rollup = json_object_get(answer, "rollup");
    cr_expect_str_eq(text_of(rollup, "era"), "0x2");
    cr_expect_str_eq(text_of(answer, "era"), "0x0", "the node has not entered it");
    cr_expect_str_eq(text_of(rollup, "councilFreezeUntil"), "0x99");
    cr_expect_str_eq(text_of(rollup, "unbacked"), "0x10000000000000000");
    cr_expect_str_eq(text_of(json_array_get(json_object_get(rollup, "upgrades"), 0), "readyTime"),
                     "0x77");
}
