/* Recomputes the balances of ether on L2 from blocks, receipts and traces, by the rules of
 * docs/use/exchanges.md, and compares them with a node's. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "testnet/runner/scenario_run.h"

#define BRIDGE "0x0000000000000000000000000000000000008001"
#define NOBODY "0x0000000000000000000000000000000000000000"
#define DEPOSIT_TYPE "0x7e"
#define TIMEOUT_MS 20000u
#define ETHER UINT64_C(1000000000000000000)
#define PARAMS_BYTES 96u

/* Sums stay far below 2^256, so what an account gets and gives are kept apart, without a sign. */
struct account {
    struct td_addr address;
    struct td_wei got, gave;
    struct td_wei burnt; /* in its transactions */
    uint64_t moves;      /* its successful transactions with an ether or more */
};

struct scenario_books {
    struct node_http_client node;
    json_t *places; /* by address, the index in `accounts` */
    struct account *accounts;
    size_t count, room;
    uint32_t source; /* the node */
    uint64_t height, transactions;
    struct td_wei minted;
    bool is_incomplete; /* an answer lacks something */
};

static const char *text_of(struct scenario_books *b, const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    b->is_incomplete |= text == NULL;
    return text != NULL ? text : "";
}

/* A member that is left out is zero. */
static struct td_wei wei_of(struct scenario_books *b, const json_t *object, const char *key)
{
    struct td_wei wei = td_wei_of_u64(0);
    const json_t *value = json_object_get(object, key);
    b->is_incomplete |= value != NULL && !testnet_wei(&wei, value);
    return wei;
}

static struct account *account_of(struct scenario_books *b, const char *address)
{
    const json_t *place = json_object_get(b->places, address);
    if (place != NULL)
        return &b->accounts[json_integer_value(place)];
    if (b->count == b->room) {
        b->room = 2u * b->room + 64u;
        struct account *grown = realloc(b->accounts, b->room * sizeof *grown);
        TD_ASSERT(grown != NULL);
        b->accounts = grown;
    }
    struct account *a = &b->accounts[b->count];
    *a = (struct account){.got = td_wei_of_u64(0)};
    b->is_incomplete |= td_addr_parse(&a->address, address, strlen(address)) != TD_OK;
    const bool stored =
        json_object_set_new(b->places, address, json_integer((json_int_t)b->count++)) == 0;
    TD_ASSERT(stored);
    return a;
}

static void add(struct scenario_books *b, struct td_wei *sum, struct td_wei wei, uint64_t times)
{
    b->is_incomplete |=
        td_wei_mul_u64(&wei, &wei, times, 0) != TD_OK || td_wei_add(sum, sum, &wei) != TD_OK;
}

/* A frame that has failed moves nothing, and neither do those below it. */
static void add_frame(struct scenario_books *b, const json_t *frame, const char *origin)
{
    const json_t *calls = json_object_get(frame, "calls");
    if (json_object_get(frame, "error") != NULL)
        return;
    const char *type = text_of(b, frame, "type"), *to = text_of(b, frame, "to");
    const struct td_wei value = wei_of(b, frame, "value");
    if (!td_wei_is_zero(&value) && strcmp(type, "DELEGATECALL") != 0 &&
        strcmp(type, "CALLCODE") != 0) {
        add(b, &account_of(b, text_of(b, frame, "from"))->gave, value, 1);
        const bool is_withdrawn = strcmp(type, "CALL") == 0 && strcmp(to, BRIDGE) == 0;
        add(b, &account_of(b, to)->got, value, !is_withdrawn);
        /* The bridge's contract on L2 leaves the ether of a transfer to another chain there. */
        const bool is_transferred =
            strcmp(to, NOBODY) == 0 && strcmp(text_of(b, frame, "from"), origin) != 0;
        add(b, &account_of(b, origin)->burnt, value, is_withdrawn || is_transferred);
    }
    for (size_t i = 0; i < json_array_size(calls); i++)
        add_frame(b, json_array_get(calls, i), origin);
}

static void add_transaction(struct scenario_books *b, const json_t *block, const json_t *tx,
                            const json_t *receipt)
{
    uint64_t gas = 0;
    b->is_incomplete |= !testnet_quantity(&gas, json_object_get(receipt, "gasUsed"));
    struct account *sender = account_of(b, text_of(b, tx, "from"));
    add(b, &sender->got, wei_of(b, tx, "mint"), 1);
    add(b, &b->minted, wei_of(b, tx, "mint"), 1);
    add(b, &sender->gave, wei_of(b, receipt, "effectiveGasPrice"), gas);
    const struct td_wei value = wei_of(b, tx, "value"), ether = td_wei_of_u64(ETHER);
    sender->moves +=
        td_wei_cmp(&value, &ether) >= 0 && strcmp(text_of(b, receipt, "status"), "0x1") == 0;
    b->transactions++;
    if (strcmp(text_of(b, tx, "type"), DEPOSIT_TYPE) == 0)
        return;
    /* A rebate lowers the receipt's price, but not the tip. */
    struct account *miner = account_of(b, text_of(b, block, "miner"));
    add(b, &miner->got, wei_of(b, tx, "gasPrice"), gas);
    add(b, &miner->gave, wei_of(b, block, "baseFeePerGas"), gas);
}

static json_t *ask(struct scenario_books *b, const char *method, uint64_t height, const char *more)
{
    char params[PARAMS_BYTES];
    (void)snprintf(params, sizeof params, "[\"0x%" PRIx64 "\"%s]", height, more);
    json_t *answer = testnet_rpc_call(&b->node, method, params);
    b->is_incomplete |= answer == NULL || json_is_null(answer);
    return answer;
}

static void add_block(struct scenario_books *b, uint64_t height)
{
    json_t *block = ask(b, "eth_getBlockByNumber", height, ",true"), *receipts = NULL,
           *traces = NULL;
    const json_t *mints = json_object_get(json_object_get(block, "tandem"), "mints");
    const json_t *txs = json_object_get(block, "transactions");
    for (size_t i = 0; i < json_array_size(mints); i++) {
        const json_t *mint = json_array_get(mints, i);
        add(b, &account_of(b, text_of(b, mint, "to"))->got, wei_of(b, mint, "value"), 1);
        add(b, &b->minted, wei_of(b, mint, "value"), 1);
    }
    if (json_array_size(txs) > 0) {
        receipts = ask(b, "eth_getBlockReceipts", height, "");
        traces = ask(b, "debug_traceBlockByNumber", height, ",{\"tracer\":\"callTracer\"}");
    }
    for (size_t i = 0; i < json_array_size(txs) && !b->is_incomplete; i++) {
        add_transaction(b, block, json_array_get(txs, i), json_array_get(receipts, i));
        add_frame(b, json_object_get(json_array_get(traces, i), "result"),
                  text_of(b, json_array_get(txs, i), "from"));
    }
    json_decref(traces);
    json_decref(receipts);
    json_decref(block);
}

void scenario_books_free(struct scenario_run *r)
{
    struct scenario_books *b = r->books;
    if (b == NULL)
        return;
    node_http_client_free(&b->node);
    json_decref(b->places);
    free(b->accounts);
    free(b);
    r->books = NULL;
}

/* Brings the books up to a node's head, and returns false if it lacks a block or a trace. */
static bool update_from(struct scenario_run *r, uint32_t node)
{
    if (r->books == NULL || r->books->source != node || r->books->is_incomplete) {
        scenario_books_free(r);
        r->books = calloc(1, sizeof *r->books);
        TD_ASSERT(r->books != NULL);
        *r->books = (struct scenario_books){.places = json_object(), .source = node};
        testnet_rpc_init(&r->books->node, &r->net, node, TIMEOUT_MS);
    }
    struct scenario_books *b = r->books;
    while (b->height < r->nodes[node].height && !b->is_incomplete)
        add_block(b, ++b->height);
    return !b->is_incomplete;
}

/* Returns the index of the user with this account, or their number. */
static uint32_t user_of(const struct scenario_run *r, const struct td_addr *users,
                        const struct account *a)
{
    uint32_t i = 0;
    while (i < r->s.user_count && !td_addr_eq(&a->address, &users[i]))
        i++;
    return i;
}

bool scenario_flows_add(struct scenario_flows *sum, struct scenario_run *r)
{
    struct td_addr users[SCENARIO_USERS_MAX];
    uint32_t node = r->books != NULL && !r->books->is_incomplete ? r->books->source : 0;
    while (node < testnet_count(&r->net) && !(scenario_honest(r, node) && update_from(r, node)))
        node++;
    if (node == testnet_count(&r->net))
        return false;
    struct scenario_books *b = r->books;
    for (uint32_t i = 0; i < r->s.user_count; i++)
        users[i] = scenario_user_address(&r->s, i);
    add(b, &sum->minted, b->minted, 1);
    for (const struct account *a = b->accounts; a < b->accounts + b->count; a++) {
        const uint32_t user = user_of(r, users, a);
        add(b, user < r->s.user_count ? &sum->burnt_by_users : &sum->burnt_by_others, a->burnt, 1);
        if (user < r->s.user_count)
            r->users[user].sent = a->moves;
    }
    return !b->is_incomplete;
}

/* Returns the first account whose balance is not its first one with all its moves. */
static const struct account *compare(struct scenario_books *b)
{
    char tag[24];
    (void)snprintf(tag, sizeof tag, "0x%" PRIx64, b->height);
    for (const struct account *a = b->accounts; a < b->accounts + b->count && !b->is_incomplete;
         a++) {
        struct td_wei first, last;
        b->is_incomplete = !testnet_rpc_balance(&first, &b->node, &a->address, "0x0") ||
                           !testnet_rpc_balance(&last, &b->node, &a->address, tag);
        if (b->is_incomplete)
            break;
        add(b, &first, a->got, 1);
        add(b, &last, a->gave, 1);
        if (td_wei_cmp(&first, &last) != 0)
            return a;
    }
    return NULL;
}

/* Returns false if this node lacks a block, a trace or a state. */
static bool check_with(struct scenario_run *r, struct scenario_check *c, uint32_t node)
{
    char address[TD_ADDR_TEXT_BYTES];
    const struct account *wrong = update_from(r, node) ? compare(r->books) : NULL;
    const struct scenario_books *b = r->books;
    if (wrong != NULL)
        td_addr_print(address, &wrong->address);
    if (b->is_incomplete)
        scenario_result(c, "balances", false,
                        "no node has every block, trace and state; n%" PRIu32 ": %s", node,
                        b->node.why[0] != '\0' ? b->node.why : "an answer is empty");
    else if (wrong != NULL)
        scenario_result(c, "balances", false,
                        "that of %s on n%" PRIu32 " does not follow from its traces", address,
                        node);
    else
        scenario_result(c, "balances", true,
                        "%zu follow from the traces of %" PRIu64 " transactions", b->count,
                        b->transactions);
    scenario_examined(c, b->count);
    return !b->is_incomplete;
}

void scenario_check_balances(struct scenario_run *r, struct scenario_check *c)
{
    scenario_result(c, "balances", false, "no node is honest");
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        if (scenario_honest(r, i) && check_with(r, c, i))
            break;
    if (r->second != NULL) {
        struct scenario_check second;
        scenario_check_balances(r->second, &second);
        scenario_check_merge(c, &second);
    }
}
