/* Batches, their proofs and their messages over JSON-RPC.
 * Method: a chain of batches 1-2, 3-5, 6 and an open one; a message's path is walked as MessageHub
 * does and must end in the root that the executor made. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/batch/archive.h"
#include "chain/blocks/chunks.h"
#include "chain/snapshot/prune.h"
#include "consensus/message.h"
#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

#define SENT 5u /* messages of batch 1 */

static struct rpc_world w;
static struct td_hash sent[SENT], plain, open_one;
static json_t *answer;

/* `len` bytes of 0x77 by the messenger; or a withdrawal. */
static struct td_hash send_message(uint8_t len, bool withdraws)
{
    const char *function = withdraws ? "withdraw(address)" : "sendToL1(bytes)";
    const struct td_addr to = {{[18] = 0x80, withdraws ? 1 : 2}};
    uint8_t data[4 + 4 * 32] = {[35] = 32, [67] = len};
    struct td_hash selector;
    td_keccak256(&selector, function, strlen(function));
    memcpy(data, selector.b, 4);
    memset(data + 68, 0x77, len);
    return bed_call(&w.bed, 0, &to,
                    td_bytes_of(data, withdraws ? 36u : 68u + (len + 31u) / 32u * 32u));
}

static void build(void)
{
    rpc_world_open(&w, NULL);
    for (uint32_t height = 1, n = 0; height <= 7; height++) {
        for (; (height == 3 && n < 3) || (height == 5 && n < SENT); n++)
            sent[n] = send_message((uint8_t)(11u * n), n == 2);
        if (height == 4)
            plain = bed_transfer(&w.bed, 1, &(struct td_addr){{7}}, 1);
        if (height == 1 || height == 7)
            open_one = send_message(1, false);
        w.ends_batch = height == 2 || height == 5 || height == 6;
        rpc_world_block(&w);
    }
}

static void drop(void)
{
    json_decref(answer);
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_batch, .init = build, .fini = drop);

/* A member of an answer; all of it where there is no such text. */
static const char *member(const char *text, const char *name)
{
    json_decref(answer);
    answer = json_loads(text, 0, NULL);
    const char *v = json_string_value(json_object_get(answer, name));
    return v != NULL ? v : text;
}

static void expect(const char *method, const char *params, const char *name, const char *want)
{
    const char *is = member(rpc_call(&w, 0, method, "%s", params), name);
    cr_expect_str_eq(is, want, "%s(%s).%s is %s", method, params, name, is);
}

Test(rpc_batch, by_number_and_by_block)
{
    static const char *const OF[] = {"null", "0x0", "0x0",  "0x1", "0x1",
                                     "0x1",  "0x2", "null", "null"};
    char params[40];
    for (unsigned height = 0; height <= 8; height++) {
        snprintf(params, sizeof params, "{\"blockNumber\":\"0x%x\"}", height);
        expect("tandem_getBatch", params, "number", OF[height]);
    }
    expect("tandem_getBatch", "\"0x1\"", "l2TxCount", "0x6");
    expect("tandem_getBatch", "\"0x3\"", "number", "null");
    expect("tandem_getBatch", "\"latest\"", "number", "0x2");
    w.heads.latest = 5; /* executed, and not on disk yet */
    expect("tandem_getBatch", "\"latest\"", "number", "0x1");
    cr_expect_not_null(strstr(rpc_call(&w, 0, "tandem_getBatch", "1"), "-32602"));
    cr_assert_eq(remove("l1/batches/00000000000000000000"), 0);
    expect("tandem_getBatch", "{\"blockNumber\":\"0x3\"}", "number", "0x1");
    expect("tandem_getBatch", "{\"blockNumber\":\"0x2\"}", "message",
           "that batch is older than those this node has");
}

static void certify(uint64_t number)
{
    static const struct td_sig SIG = {{0x11}};
    struct node_archive_batch b;
    struct td_writer writer;
    uint8_t bytes[512];
    cr_assert_eq(node_archive_batch(w.bed.archive, number, &b), TD_OK);
    struct bft_msg m = {
        .kind = BFT_MSG_BATCH_CERT,
        .u.batch_cert = {
            .batch_hash = b.hash, .height = b.closed.last_block, .sig_count = 1, .sigs = &SIG}};
    bft_bitmap_add(&m.u.batch_cert.signers, 2);
    td_writer_init(&writer, bytes, sizeof bytes);
    bft_msg_encode(&writer, &m);
    cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
    store_chain_put_cert(w.bed.writer, NODE_CERT_BATCH, b.closed.last_block,
                         td_bytes_of(bytes, writer.len));
    cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
}

static struct node_l1_progress get_progress(void *ctx)
{
    (void)ctx;
    return (struct node_l1_progress){.known = true, .committed = 3, .proven = 2, .finalized = 1};
}

Test(rpc_batch, stages_certificate_and_proof)
{
    expect("tandem_getBatch", "\"0x1\"", "stage", "closed");
    certify(1);
    expect("tandem_getBatch", "\"0x1\"", "stage", "certified");
    cr_expect_not_null(strstr(rpc_call(&w, 0, "tandem_getBatch", "\"0x1\""),
                              "[{\"signer\":\"0x2\",\"signature\":\"0x1100"));
    w.rpc->backend.l1 = &(struct node_shell_l1){.progress = get_progress};
    expect("tandem_getBatch", "\"0x0\"", "stage", "finalized");
    expect("tandem_getBatch", "\"0x1\"", "stage", "proven");
    expect("tandem_getBatch", "\"0x2\"", "stage", "committed");
    cr_assert_eq(node_archive_put_proof(w.bed.archive, 0, 1, td_bytes_of_text("ab")), TD_OK);
    expect("tandem_getBatchProof", "\"0x0\"", "lastBatch", "0x1");
    expect("tandem_getBatchProof", "\"0x1\"", "proof", "0x6162");
    expect("tandem_getBatchProof", "\"0x2\"", "proof", "null");
    w.rpc->backend.l1 = NULL;
    expect("tandem_l1Contracts", "", "chain", rpc_hex(w.bed.genesis->contract.b, TD_ADDR_BYTES));
}

static size_t bytes_of(void *out, size_t cap, const json_t *v)
{
    size_t len;
    cr_assert(json_is_string(v));
    cr_assert_eq(
        td_hex_decode(out, cap, &len, TD_HEX_PREFIXED, json_string_value(v), json_string_length(v)),
        TD_OK);
    return len;
}

static const char *proof_of(const struct td_hash *tx, unsigned nth)
{
    return rpc_call(&w, 0, "tandem_getMessageProof", "\"%s\",\"0x%x\"", rpc_hex(tx->b, 32), nth);
}

Test(rpc_batch, each_message_has_a_path_to_its_batchs_root)
{
    struct node_archive_batch b;
    cr_assert_eq(node_archive_batch(w.bed.archive, 1, &b), TD_OK);
    node_archive_drop(w.bed.archive, &b);
    for (uint32_t i = 0; i < SENT; i++) {
        struct td_hash path[EXEC_MESSAGES_DEPTH], leaf, root;
        struct td_addr sender;
        uint8_t payload[64];
        cr_assert_eq(strtoul(member(proof_of(&sent[i], 0), "index"), NULL, 16), i);
        bytes_of(sender.b, sizeof sender.b, json_object_get(answer, "sender"));
        size_t len = bytes_of(payload, sizeof payload, json_object_get(answer, "payload"));
        for (size_t d = 0; d < EXEC_MESSAGES_DEPTH; d++)
            bytes_of(path[d].b, 32, json_array_get(json_object_get(answer, "path"), d));
        exec_message_leaf(&leaf, w.bed.genesis->chain_id, 1, i, &sender, td_bytes_of(payload, len));
        exec_messages_walk(&root, &leaf, i, path);
        cr_expect(td_hash_eq(&root, &b.closed.messages), "message %u", i);
    }
    cr_expect_str_eq(proof_of(&open_one, 0), "null");
    cr_expect_str_eq(proof_of(&b.hash, 0), "null");
    cr_expect_not_null(strstr(proof_of(&sent[0], 1), "no such message"));
    cr_expect_not_null(strstr(proof_of(&plain, 0), "no such message"));
}

static void prune_below(struct node_pruning *p, uint64_t end)
{
    for (uint64_t from = w.heads.earliest > 0 ? w.heads.earliest : 1u; from < end;) {
        const struct node_prune_range range = {.from = from, .end = end, .base = 7, .batches = 3};
        struct node_prune_step step;
        cr_assert_eq(node_prune_plan(&step, p, &range), TD_OK);
        cr_assert_gt(step.end, from, "%s", step.held);
        cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
        node_prune_put(&step, w.bed.writer);
        cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
        node_blob_drop(step.rows);
        from = w.heads.earliest = step.end;
    }
}

Test(rpc_batch, messages_are_proven_alike_after_their_blocks_are_pruned)
{
    struct node_pruning p = {
        .genesis = w.bed.genesis, .reader = w.bed.reader, .archive = w.bed.archive};
    struct node_archive_batch b;
    struct td_bytes evidence;
    char *before[SENT];
    FILE *f = fopen("l1/status.json", "w");
    cr_assert_not_null(f);
    fputs(
        "{\"committed\":3,\"proven\":3,\"finalized\":3,\"closed\":3,\"proving\":null,\"lastBlock\":"
        "{\"committed\":6,\"proven\":6,\"finalized\":6,\"closed\":6,\"sure\":6}}",
        f);
    fclose(f);
    /* A node that began again from a snapshot may still have to settle older batches. */
    struct node_prune_step step;
    const struct node_prune_range later = {.from = 6, .end = 7, .base = 7, .batches = 3};
    cr_assert_eq(node_prune_plan(&step, &p, &later), TD_OK);
    cr_expect(step.end == step.from && step.held != NULL && p.batch == 0);
    for (uint64_t n = 0; node_archive_batch(w.bed.archive, n, &b) == TD_OK; n++)
        node_archive_drop(w.bed.archive, &b);
    cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
    store_chain_put_cert(w.bed.writer, NODE_CERT_EVIDENCE, 1, td_bytes_of_text("e"));
    cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
    for (uint32_t i = 0; i < SENT; i++)
        before[i] = strdup(proof_of(&sent[i], 0));
    cr_assert_not_null(strstr(before[0], "\"path\""));
    for (uint64_t end = 2; end <= 6; end++) {
        prune_below(&p, end);
        for (uint32_t i = 0; i < SENT; i++)
            cr_expect_str_eq(proof_of(&sent[i], 0), before[i], "message %u, block %u", i,
                             (unsigned)end);
    }
    for (uint32_t i = 0; i < SENT; i++)
        free(before[i]);
    cr_expect_str_eq(proof_of(&plain, 0), "null");
    cr_expect_str_eq(
        rpc_call(&w, 0, "eth_getBlockByNumber", "\"0x5\",false"),
        "{\"code\":4444,\"message\":\"pruned history unavailable: block 5 is pruned\"}");
    cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_getLogs", "{\"fromBlock\":\"0x0\"}"), "4444"));
    cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_feeHistory", "1024,\"latest\""), "oldestBlock"));
    cr_expect_eq(rpc_call(&w, 0, "eth_getLogs", "{\"fromBlock\":\"earliest\"}")[0], '[');
    expect("eth_getBlockByNumber", "\"earliest\",false", "number", "0x6");
    uint8_t memory[64];
    struct td_arena arena;
    td_arena_init(&arena, memory, sizeof memory);
    cr_expect_eq(store_chain_cert(w.bed.reader, NODE_CERT_EVIDENCE, 1, &arena, &evidence), TD_OK);
}

Test(rpc_batch, a_chunk_is_served_by_its_hash)
{
    struct exec_chunk chunk = {.bytes = td_bytes_of_text("abc")};
    td_keccak256(&chunk.record.hash, "abc", 3);
    const char *hash = rpc_hex(chunk.record.hash.b, TD_HASH_BYTES);
    cr_expect_str_eq(rpc_call(&w, 0, "tandem_getChunk", "\"%s\"", hash), "null");
    cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
    cr_assert_eq(node_chunk_put(w.bed.writer, &chunk), TD_OK);
    cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
    hash = rpc_hex(chunk.record.hash.b, TD_HASH_BYTES);
    cr_expect_not_null(strstr(rpc_call(&w, 0, "tandem_getChunk", "\"%s\"", hash), "0x616263"));
}

Test(rpc_batch, a_chunk_that_was_only_kept_is_served_too)
{
    struct td_hash hash;
    td_keccak256(&hash, "abd", 3);
    cr_assert_eq(node_archive_put_chunk(w.bed.archive, td_bytes_of_text("abd")), TD_OK);
    cr_expect_not_null(strstr(
        rpc_call(&w, 0, "tandem_getChunk", "\"%s\"", rpc_hex(hash.b, TD_HASH_BYTES)), "0x616264"));
}
