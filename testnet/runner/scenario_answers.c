/* Equal headers do not show that a node serves the right bodies, receipts and state, nor that its
 * indexes are whole.  So each node must answer as the others do, and its indexes as its blocks. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "chain/batch/archive.h"
#include "testnet/runner/scenario_run.h"

constexpr uint32_t TIMEOUT_MS = 20'000;
constexpr size_t QUESTION_BYTES = 256;
/* Of the newest blocks.  A seed of a swarm stays below all four. */
constexpr uint64_t BATCHES_MAX = 100;
constexpr uint64_t BLOCKS_MAX = 1000;
constexpr size_t TRANSACTIONS_MAX = 2000;
constexpr size_t ACCOUNTS_MAX = 500;

struct inquiry {
    struct scenario_check *check;
    struct node_http_client rpc;
    uint32_t node;
    json_t *first; /* by question, the first node's answer, of those of this node's release */
    char question[QUESTION_BYTES];
    uint64_t compared;
    json_t *logs;     /* of this node's receipts by address */
    json_t *accounts; /* that its transactions name */
};

/* Returns a new reference, or NULL with q->rpc.why. */
__attribute__((format(printf, 3, 4))) static json_t *ask(struct inquiry *q, const char *method,
                                                         const char *params, ...)
{
    va_list args;
    const int len = snprintf(q->question, QUESTION_BYTES, "%s ", method);
    va_start(args, params);
    (void)vsnprintf(q->question + len, QUESTION_BYTES - (size_t)len, params, args);
    va_end(args);
    return testnet_rpc_call(&q->rpc, method, q->question + len);
}

static void fail(struct inquiry *q, const char *how)
{
    if (q->check->good)
        scenario_result(q->check, "answers", false, "n%" PRIu32 ", %.200s: %.100s", q->node,
                        q->question, how);
}

/* Holds the last question's answer against what it must be.  A node may have pruned it. */
static void compare(struct inquiry *q, const json_t *answer, const json_t *right, const char *how)
{
    if (answer == NULL && strstr(q->rpc.why, "pruned") == NULL)
        fail(q, q->rpc.why);
    else if (answer != NULL && right != NULL && !json_equal(answer, right))
        fail(q, how);
    q->compared += answer != NULL && right != NULL;
}

/* Returns the answer. */
static json_t *as_others(struct inquiry *q, json_t *answer)
{
    const json_t *first = json_object_get(q->first, q->question);
    compare(q, answer, first, "another node answers otherwise");
    if (first == NULL && answer != NULL)
        (void)json_object_set(q->first, q->question, answer);
    return answer;
}

/* Takes the answer. */
static void as_blocks(struct inquiry *q, json_t *answer, const json_t *right)
{
    compare(q, answer, right, "its blocks say otherwise");
    json_decref(answer);
}

static const char *text_in(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* A node need not have that index, and it may begin late.  But it has no holes. */
static void check_address_index(struct inquiry *q, const json_t *tx, uint64_t height)
{
    json_t *page = ask(q, "ots_searchTransactionsBefore", "[\"%s\",%" PRIu64 ",1]",
                       text_in(tx, "from"), height + 1u);
    const json_t *newest = json_array_get(json_object_get(page, "txs"), 0);
    if (newest != NULL)
        compare(q, json_object_get(newest, "blockHash"), json_object_get(tx, "blockHash"),
                "it skips that sender's transaction in the block before");
    json_decref(page);
}

static void note_receipt(struct inquiry *q, const json_t *receipt)
{
    const json_t *logs = json_object_get(receipt, "logs");
    for (size_t i = json_array_size(logs); i-- > 0;) {
        const char *address = text_in(json_array_get(logs, i), "address");
        if (json_object_get(q->logs, address) == NULL)
            (void)json_object_set_new(q->logs, address, json_array());
        (void)json_array_insert(json_object_get(q->logs, address), 0, json_array_get(logs, i));
    }
    for (size_t i = 0; i < 2 && json_object_size(q->accounts) < ACCOUNTS_MAX; i++) {
        const char *address = text_in(receipt, i == 0 ? "from" : "to");
        if (address[0] != '\0')
            (void)json_object_set_new(q->accounts, address, json_true());
    }
}

/* Adds to *transactions, and returns false if the node has pruned the block. */
static bool check_block(struct inquiry *q, size_t *transactions, uint64_t height)
{
    json_t *block =
        as_others(q, ask(q, "eth_getBlockByNumber", "[\"0x%" PRIx64 "\",true]", height));
    const json_t *txs = json_object_get(block, "transactions");
    json_t *receipts = NULL;
    bool is_there = block != NULL;
    if (is_there)
        as_blocks(q, ask(q, "eth_getBlockByHash", "[\"%s\",true]", text_in(block, "hash")), block);
    if (json_array_size(txs) > 0) {
        receipts = as_others(q, ask(q, "eth_getBlockReceipts", "[\"0x%" PRIx64 "\"]", height));
        is_there = receipts != NULL;
        check_address_index(q, json_array_get(txs, 0), height);
    }
    for (size_t i = json_array_size(receipts); i-- > 0; ++*transactions) {
        const json_t *tx = json_array_get(txs, i);
        json_t *found = ask(q, "eth_getTransactionByHash", "[\"%s\"]", text_in(tx, "hash"));
        if (!json_is_null(found) ||
            !scenario_lacks_block(&q->rpc, height)) /* it prunes meanwhile */
            compare(q, found, tx, "its blocks say otherwise");
        json_decref(found);
        note_receipt(q, json_array_get(receipts, i));
    }
    json_decref(receipts);
    json_decref(block);
    return is_there;
}

static uint64_t number_in(const json_t *object, const char *key)
{
    uint64_t number = 0;
    (void)testnet_quantity(&number, json_object_get(object, key));
    return number;
}

/* Another validator would commit a batch that this node's `tandem settle` cannot. */
static void check_batches(struct inquiry *q, const char *archive)
{
    json_t *batch = ask(q, "tandem_getBatch", "[\"latest\"]");
    for (uint64_t count = 0; json_is_object(batch) && q->check->good && count < BATCHES_MAX;
         count++) {
        const uint64_t number = number_in(batch, "number"), first = number_in(batch, "firstBlock");
        const bool is_certified = json_is_object(json_object_get(batch, "certificate"));
        struct td_bytes cert;
        uint8_t *room = NULL;
        if (is_certified &&
            node_archive_cert(archive, number_in(batch, "lastBlock"), &room, &cert) != TD_OK &&
            !scenario_lacks_block(&q->rpc, first))
            fail(q, "its certificate is not in data/l1");
        free(room);
        json_decref(batch);
        batch = number > 0 ? ask(q, "tandem_getBatch", "[\"0x%" PRIx64 "\"]", number - 1u) : NULL;
        if (number > 0 && batch == NULL && !scenario_lacks_block(&q->rpc, first - 1u))
            fail(q, "it has that batch's blocks, but not the batch");
        q->compared++;
    }
    json_decref(batch);
}

/* A claim names its withdrawal by the transaction, also after the block is pruned. */
static void check_withdrawals(struct inquiry *q)
{
    json_t *page = ask(q, "tandem_getWithdrawals", "[{\"batch\":\"0x0\",\"index\":\"0x0\"}]");
    const json_t *listed = json_object_get(page, "withdrawals");
    for (size_t i = 0; i < json_array_size(listed); i++) {
        const json_t *one = json_array_get(listed, i);
        if (json_object_get(one, "transactionHash") == NULL)
            continue;
        json_t *found =
            ask(q, "tandem_getWithdrawal", "[\"%s\",\"0x0\"]", text_in(one, "transactionHash"));
        if (json_is_null(found))
            fail(q, "it lists this withdrawal, and does not find it");
        q->compared += found != NULL;
        json_decref(found);
    }
    json_decref(page);
}

static void check_node(struct inquiry *q, uint64_t head)
{
    uint64_t from = head + 1u;
    size_t transactions = 0;
    const char *address;
    json_t *logs;
    while (from > 1 && head + 1u - from < BLOCKS_MAX && transactions < TRANSACTIONS_MAX &&
           q->check->good && check_block(q, &transactions, from - 1u))
        from--;
    json_object_foreach(q->logs, address, logs)
    {
        as_blocks(q,
                  ask(q, "eth_getLogs",
                      "[{\"address\":\"%s\",\"fromBlock\":\"0x%" PRIx64
                      "\",\"toBlock\":\"0x%" PRIx64 "\"}]",
                      address, from, head),
                  logs);
    }
    json_object_foreach(q->accounts, address, logs)
    {
        json_decref(
            as_others(q, ask(q, "eth_getBalance", "[\"%s\",\"0x%" PRIx64 "\"]", address, head)));
    }
}

void scenario_check_answers(struct scenario_run *r, struct scenario_check *c)
{
    struct inquiry q = {.check = c};
    json_t *releases = json_object(); /* another one may have other members */
    uint64_t head = UINT64_MAX;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        head = scenario_honest(r, i) && r->nodes[i].height < head ? r->nodes[i].height : head;
    c->good = true;
    for (q.node = 0; q.node < testnet_count(&r->net) && c->good; q.node++) {
        if (!scenario_honest(r, q.node))
            continue;
        testnet_rpc_init(&q.rpc, &r->net, q.node, TIMEOUT_MS);
        json_t *version = ask(&q, "web3_clientVersion", "[]");
        const char *release = json_is_string(version) ? json_string_value(version) : "";
        if (json_object_get(releases, release) == NULL)
            (void)json_object_set_new(releases, release, json_object());
        q.first = json_object_get(releases, release);
        q.logs = json_object();
        q.accounts = json_object();
        check_node(&q, head);
        char archive[NODE_PATH_BYTES];
        testnet_path(archive, &r->net, q.node, "data/l1");
        check_batches(&q, archive);
        check_withdrawals(&q);
        json_decref(q.accounts);
        json_decref(q.logs);
        json_decref(version);
        node_http_client_free(&q.rpc);
    }
    json_decref(releases);
    if (c->good)
        scenario_result(c, "answers", true, "%" PRIu64 " agree with other nodes or with the blocks",
                        q.compared);
    scenario_examined(c, q.compared);
}
