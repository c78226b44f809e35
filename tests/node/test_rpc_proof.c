/* What is proven and signed: proofs are checked as docs/reference/rpc.md says a client would,
 * certificates come back as they were stored; and what bounds a query of logs. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <jansson.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "chain/blocks/chain_internal.h"
#include "consensus/message.h"
#include "executor/tree.h"
#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

static struct rpc_world w;
#define CONTRACT "0xab00000000000000000000000000000000000001" /* of genesis: slots 0 and 7 */

static void build(void)
{
    rpc_world_open(&w, NULL);
    rpc_world_block(&w);
}

static void drop(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_proof, .init = build, .fini = drop);

static void digest_of(struct td_p2_digest *out, const uint8_t *bytes)
{
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        uint32_t v = 0;
        for (uint32_t b = 0; b < 4; b++)
            v = v << 8 | bytes[4u * i + b];
        cr_assert_eq(td_kb_decode(&out->e[i], v), TD_OK);
    }
}

static void bytes_of(const json_t *text, void *out, size_t len)
{
    cr_assert_eq(td_hex_decode_fixed(out, len, TD_HEX_PREFIXED, json_string_value(text),
                                     json_string_length(text)),
                 TD_OK);
}

/* Leaf and siblings to the root they come to. */
static void climb(const json_t *proof, struct exec_tree_leaf *leaf, struct td_p2_digest *root)
{
    uint8_t bytes[112], sibling_bytes[36];
    cr_assert_eq(json_array_size(proof), 33);
    bytes_of(json_array_get(proof, 0), bytes, sizeof bytes);
    uint32_t index =
        (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 | bytes[3];
    digest_of(&leaf->key, bytes + 4);
    digest_of(&leaf->value, bytes + 40);
    digest_of(&leaf->next, bytes + 76);
    exec_tree_leaf_hash(root, leaf);
    for (uint32_t i = 0; i < 32; i++, index >>= 1) {
        struct td_p2_digest sibling;
        bytes_of(json_array_get(proof, i + 1u), sibling_bytes, sizeof sibling_bytes);
        digest_of(&sibling, sibling_bytes);
        if ((index & 1u) != 0)
            td_p2_node(root, TD_P2_STATE_NODE, &sibling, root);
        else
            td_p2_node(root, TD_P2_STATE_NODE, root, &sibling);
    }
}

static void check(const json_t *answer, const json_t *proof, const struct td_p2_digest *key,
                  bool present)
{
    uint8_t bytes[36];
    struct td_p2_digest root, want;
    struct exec_tree_leaf leaf;
    climb(proof, &leaf, &root);
    bytes_of(json_object_get(json_object_get(answer, "tandem"), "treeRoot"), bytes, sizeof bytes);
    digest_of(&want, bytes);
    cr_expect(td_p2_digest_eq(&root, &want));
    cr_expect_eq(td_p2_digest_eq(&leaf.key, key), present);
    if (!present)
        cr_expect(exec_key_cmp(&leaf.key, key) < 0 && exec_key_cmp(key, &leaf.next) < 0);
}

Test(rpc_proof, leads_to_the_root_that_the_block_states)
{
    const struct td_addr addr = {{0xab, [19] = 1}}, nobody = {{0x99}};
    const struct exec_u256 seven = exec_u256_of(7), one = exec_u256_of(1);
    struct td_p2_digest key;
    json_t *p =
        json_loads(rpc_call(&w, 0, "eth_getProof", "\"" CONTRACT "\",[\"0x7\",\"0x1\"]"), 0, NULL);
    cr_assert_not_null(p);
    exec_key_account(&key, &addr);
    check(p, json_object_get(p, "accountProof"), &key, true);
    const json_t *slots = json_object_get(p, "storageProof");
    exec_key_slot(&key, &addr, &seven);
    check(p, json_object_get(json_array_get(slots, 0), "proof"), &key, true);
    exec_key_slot(&key, &addr, &one);
    check(p, json_object_get(json_array_get(slots, 1), "proof"), &key, false);
    const char *root =
        json_string_value(json_object_get(json_object_get(p, "tandem"), "stateRoot"));
    cr_expect(strstr(rpc_call(&w, 0, "eth_getBlockByNumber", "\"latest\",false"), root) != NULL);
    json_decref(p);
    p = json_loads(rpc_call(&w, 0, "eth_getProof", "\"%s\",[]", rpc_hex(nobody.b, 20)), 0, NULL);
    cr_assert_not_null(p);
    exec_key_account(&key, &nobody);
    check(p, json_object_get(p, "accountProof"), &key, false);
    json_decref(p);
}

static uint64_t quantity_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    cr_assert_not_null(text, "no %s", name);
    return strtoull(text, NULL, 16);
}

Test(rpc_proof, the_cursor_hashes_to_the_state_root_and_has_the_trees_root)
{
    uint8_t bytes[EXEC_CURSOR_BYTES_MAX];
    struct exec_cursor cursor;
    struct exec_tree_leaf leaf;
    struct td_p2_digest root;
    struct td_hash hash, state_root;
    json_t *p = json_loads(rpc_call(&w, 0, "eth_getProof", "\"" CONTRACT "\",[]"), 0, NULL);
    json_t *block =
        json_loads(rpc_call(&w, 0, "eth_getBlockByNumber", "\"latest\",false"), 0, NULL);
    const json_t *tandem = json_object_get(p, "tandem");
    const size_t len = exec_cursor_bytes((uint32_t)quantity_of(tandem, "protocolVersion"));
    bytes_of(json_object_get(tandem, "cursor"), bytes, len);
    bytes_of(json_object_get(block, "stateRoot"), state_root.b, sizeof state_root.b);
    td_keccak256(&hash, bytes, len);
    cr_expect(td_hash_eq(&hash, &state_root));
    cr_assert_eq(exec_cursor_decode(&cursor, td_bytes_of(bytes, len)), TD_OK);
    climb(json_object_get(p, "accountProof"), &leaf, &root);
    cr_expect(td_p2_digest_eq(&root, &cursor.tree_root));
    json_decref(block);
    json_decref(p);
}

Test(rpc_proof, the_answer_has_all_that_an_accounts_leaf_commits_to)
{
    const struct td_addr payee = {{0x99}}, contract = {{0xab, [19] = 1}};
    bed_transfer(&w.bed, 0, &payee, 5);
    rpc_world_block(&w);
    for (uint32_t has_code = 0; has_code < 2; has_code++) {
        const struct td_addr *addr = has_code ? &contract : &payee;
        const char *text = rpc_hex(addr->b, TD_ADDR_BYTES);
        json_t *p = json_loads(rpc_call(&w, 0, "eth_getProof", "\"%s\",[]", text), 0, NULL);
        const json_t *tandem = json_object_get(p, "tandem");
        struct exec_account account = {.nonce = quantity_of(p, "nonce"),
                                       .code_bytes = (uint32_t)quantity_of(tandem, "codeSize")};
        struct exec_account stored;
        uint8_t bytes[36];
        struct td_p2_digest code_digest, value, root;
        struct exec_tree_leaf leaf;
        cr_assert_eq(node_chain_account(w.bed.chain, addr, &stored), TD_OK);
        account.balance = stored.balance;
        cr_expect_eq(account.code_bytes > 0, has_code);
        cr_expect(json_is_false(json_object_get(tandem, "offChain")));
        bytes_of(json_object_get(p, "codeHash"), account.code_hash.b, TD_HASH_BYTES);
        bytes_of(json_object_get(tandem, "codeDigest"), bytes, sizeof bytes);
        digest_of(&code_digest, bytes);
        cr_assert_eq(exec_account_value(&value, &account, &code_digest), TD_OK);
        climb(json_object_get(p, "accountProof"), &leaf, &root);
        cr_expect(td_p2_digest_eq(&value, &leaf.value));
        json_decref(p);
    }
}

static void restart_as_archive(void)
{
    w.bed.keep_history = true;
    cr_assert_eq(bed_reopen(&w.bed, 4096), TD_OK, "%s", w.bed.error.text);
    w.rpc->backend.chain = w.backend.chain = w.bed.chain;
}

Test(rpc_proof, an_archive_answers_for_an_old_block_as_it_did_then)
{
    static const char *const asked[][2] = {
        {"eth_getBalance", "\"" CONTRACT "\",\"0x2\""},
        {"eth_getProof", "\"" CONTRACT "\",[\"0x7\",\"0x1\"],\"0x2\""},
        {"eth_call",
         "{\"data\":\"0x73ab00000000000000000000000000000000000001315f5260205ff3\"},\"0x2\""},
        {"debug_traceBlockByNumber", "\"0x2\",{\"tracer\":\"prestateTracer\"}"},
    };
    const struct td_addr contract = {{0xab, [19] = 1}};
    char *then[4];
    restart_as_archive();
    bed_transfer(&w.bed, 0, &contract, 5);
    rpc_world_block(&w);
    for (size_t i = 0; i < 4; i++) {
        then[i] = strdup(rpc_call(&w, 0, asked[i][0], "%s", asked[i][1]));
        cr_assert_null(strstr(then[i], "\"message\""), "%s", then[i]);
    }
    for (uint32_t i = 0; i < 20; i++) {
        bed_transfer(&w.bed, 0, &contract, 6);
        rpc_world_block(&w);
    }
    restart_as_archive();
    for (size_t i = 0; i < 4; i++) {
        cr_expect_str_eq(rpc_call(&w, 0, asked[i][0], "%s", asked[i][1]), then[i]);
        free(then[i]);
    }
    cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_getProof", "\"" CONTRACT "\",[],\"0x0\""),
                              "an archive that began later"));
}

/* A block that RPC has not been told of. */
static void execute_only(void)
{
    struct node_executed executed;
    bed_transfer(&w.bed, 0, &(struct td_addr){{0xab, [19] = 1}}, 5);
    bed_block(&w.bed, false);
    cr_assert_eq(bed_execute(&w.bed, &executed), TD_OK);
    node_executed_free(&executed);
}

Test(rpc_proof, a_numbered_block_is_not_replaced_by_a_later_one)
{
    execute_only();
    const char *p = rpc_call(&w, 0, "eth_getProof", "\"" CONTRACT "\",[],\"0x1\"");
    cr_expect_not_null(strstr(p, "state of block 1 is not available"), "%.200s", p);
    p = rpc_call(&w, 0, "eth_getProof", "\"" CONTRACT "\",[],\"latest\"");
    cr_expect_not_null(strstr(p, "\"blockNumber\":\"0x2\""), "%.200s", p);
}

/* A clock that moves by `step_ns` at each reading.  After `quiet` readings it executes a block at
 * each one that finds the chain's lock free, `blocks` in all. */
static struct busy {
    uint64_t now_ns, step_ns;
    uint32_t quiet, blocks;
} busy;

static uint64_t busy_clock(void *ctx)
{
    (void)ctx;
    if (busy.quiet > 0) {
        busy.quiet--;
    } else if (busy.blocks > 0 && pthread_rwlock_trywrlock(&w.bed.chain->lock) == 0) {
        pthread_rwlock_unlock(&w.bed.chain->lock);
        busy.blocks--;
        execute_only();
    }
    return busy.now_ns += busy.step_ns;
}

static const char *prove_256_slots(struct busy how)
{
    char slots[256u * 6u];
    for (size_t i = 0; i < 256u; i++)
        memcpy(slots + 6u * i, "\"0x7\",", 6);
    slots[sizeof slots - 1u] = '\0';
    busy = how;
    w.rpc->backend.clock.mono_ns = busy_clock;
    return rpc_call(&w, 0, "eth_getProof", "\"" CONTRACT "\",[%s],\"latest\"", slots);
}

Test(rpc_proof, blocks_go_on_during_a_long_proof_which_is_of_one_state)
{
    const struct exec_u256 seven = exec_u256_of(7);
    struct td_p2_digest key;
    exec_key_slot(&key, &(struct td_addr){{0xab, [19] = 1}}, &seven);
    for (uint32_t blocks = 1; blocks <= 9u; blocks += 8u) { /* 9: up to the last attempt */
        const uint64_t before = node_chain_executed(w.bed.chain);
        json_t *p =
            json_loads(prove_256_slots((struct busy){.quiet = 8, .blocks = blocks}), 0, NULL);
        const json_t *slots = json_object_get(p, "storageProof");
        cr_assert_eq(json_array_size(slots), 256);
        cr_expect_gt(node_chain_executed(w.bed.chain), before);
        check(p, json_object_get(json_array_get(slots, 0), "proof"), &key, true);
        check(p, json_object_get(json_array_get(slots, 255), "proof"), &key, true);
        json_decref(p);
    }
}

Test(rpc_proof, a_proof_has_bounded_time_and_less_of_it_under_the_lock)
{
    const struct busy chased = {.step_ns = 2000000, .quiet = 8, .blocks = 9};
    cr_expect_not_null(strstr(prove_256_slots(chased), "ask for fewer slots"));
    restart_as_archive();
    const struct busy slow = {.now_ns = busy.now_ns, .step_ns = 100000000};
    cr_expect_not_null(strstr(prove_256_slots(slow), "ask for fewer slots"));
}

Test(rpc_proof, an_account_that_cannot_be_read_is_not_taken_for_empty)
{
    struct exec_account account;
    struct exec_tx tx;
    char raw[600];
    sqlite3 *db;
    cr_assert_eq(sqlite3_open(w.bed.path, &db), SQLITE_OK);
    cr_assert_eq(sqlite3_exec(db, "DELETE FROM keys", NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
    restart_as_archive();
    cr_expect_eq(node_chain_account(w.bed.chain, &w.bed.genesis->accounts[0].addr, &account),
                 TD_E_CORRUPT);
    bed_transfer(&w.bed, 0, &(struct td_addr){{0x99}}, 5);
    const struct td_bytes entry = w.bed.entries[0];
    cr_assert_eq(exec_tx_decode(&tx, &w.bed.arena, entry, w.bed.genesis->chain_id), EXEC_TX_OK);
    cr_assert_eq(exec_tx_recover(&tx), EXEC_TX_OK);
    cr_expect_eq(node_mempool_add(w.pool, &tx, entry, 1), NODE_MEMPOOL_UNREADABLE);
    cr_assert_eq(td_hex_encode(raw, sizeof raw, TD_HEX_PREFIXED, entry.ptr, entry.len), TD_OK);
    const char *p = rpc_call(&w, 0, "eth_sendRawTransaction", "\"%s\"", raw);
    cr_expect_not_null(strstr(p, "\"code\":-32603,\"message\":\"state: "), "%s", p);
}

Test(rpc_proof, certificates_come_back)
{
    static const struct td_sig SIGS[2] = {{{0x11}}, {{0x22}}};
    struct bft_attest_cert cert = {.fields = {.epoch = 3, .height = 1, .block_hash = w.bed.hash},
                                   .sig_count = 2,
                                   .sigs = SIGS};
    uint8_t bytes[2048];
    struct td_writer writer;
    bft_bitmap_add(&cert.signers, 0);
    bft_bitmap_add(&cert.signers, 2);
    td_writer_init(&writer, bytes, sizeof bytes);
    const struct bft_msg m = {.kind = BFT_MSG_ATTEST_CERT, .u.attest_cert = cert};
    bft_msg_encode(&writer, &m);
    cr_assert_eq(writer.err, TD_OK);
    cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
    store_chain_put_cert(w.bed.writer, NODE_CERT_ATTEST, 1, td_bytes_of(bytes, writer.len));
    cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
    const char *p = rpc_call(&w, 0, "tandem_getQuorumCertificate", "\"latest\"");
    cr_expect(strstr(p, "{\"epoch\":\"0x3\",") == p, "%s", p);
    cr_expect(strstr(p, "\"height\":\"0x1\",") != NULL, "%s", p);
    cr_expect(strstr(p, rpc_hex(w.bed.hash.b, 32)) != NULL, "%s", p);
    cr_expect(strstr(p, "\"signatures\":[{\"signer\":\"0x0\",\"signature\":\"0x11") != NULL, "%s",
              p);
    cr_expect(strstr(p, "{\"signer\":\"0x2\",\"signature\":\"0x22") != NULL, "%s", p);
    cr_expect_str_eq(rpc_call(&w, 0, "tandem_getQuorumCertificate", "\"0x0\""), "null");
    p = rpc_call(&w, 0, "tandem_getFinality", "\"latest\"");
    cr_expect(strstr(p, "\"stage\":\"attested\"") != NULL, "%s", p);
}

Test(rpc_proof, log_queries_have_bounds)
{
    w.heads.latest = 20000;
    cr_expect_str_eq(
        rpc_call(&w, 0, "eth_getLogs", "{\"fromBlock\":\"0x0\",\"toBlock\":\"0x2710\"}"),
        "{\"code\":-32005,\"message\":\"range of 10001 blocks: at most 10000 at a "
        "time (block range too large)\"}");
    /* the index knows that there is nothing, so nothing is read */
    cr_expect_str_eq(
        rpc_call(&w, 0, "eth_getLogs",
                 "{\"fromBlock\":\"0x1\",\"toBlock\":\"0x2710\",\"address\":\"" CONTRACT "\"}"),
        "[]");
    cr_expect_str_eq(
        rpc_call(&w, 0, "eth_getLogs", "{\"fromBlock\":\"0x0\",\"toBlock\":\"0x10\"}"),
        "{\"code\":4444,\"message\":\"pruned history unavailable: block 2 is pruned\"}");
}

/* An answer has at most 16 MiB in all, and says so instead of growing.  Each call of the batch runs
 * code that returns 200,000 bytes. */
Test(rpc_proof, answers_have_a_size)
{
    static char body[100 * 256];
    snprintf(body, sizeof body, "[");
    for (int i = 0; i < 100; i++)
        snprintf(body + strlen(body), sizeof body - strlen(body),
                 "%s{\"jsonrpc\":\"2.0\",\"id\":%d,\"method\":\"eth_call\",\"params\":[{\"to\":"
                 "\"0x77\"},\"latest\",{\"0x77\":{\"code\":\"0x62030d406000f3\"}}]}",
                 i == 0 ? "" : ",", i);
    strcat(body, "]");
    /* addresses in full */
    static char full[100 * 400];
    size_t len = 0;
    for (const char *c = body; *c != '\0';) {
        if (strncmp(c, "0x77", 4) == 0) {
            len += (size_t)snprintf(full + len, sizeof full - len, "0x77%038d", 0);
            c += 4;
        } else {
            full[len++] = *c++;
        }
    }
    const char *p = rpc_ask_as(&w, NODE_HTTP_POST, 0, td_bytes_of(full, len), NULL);
    cr_expect_lt(strlen(p), (16u << 20) + 65536u);
    cr_expect(strstr(p, "\"id\":0,\"result\":\"0x0000") != NULL);
    cr_expect(strstr(p, "\"id\":99,\"error\":{\"code\":-32005,\"message\":\"answer exceeds "
                        "16777216 bytes: ask for less") != NULL);
}
