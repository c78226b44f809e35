/* L1 during a scenario, read past all faults, and what must hold of it at every block:
 *
 * 1. finalized <= proven <= committed.
 * 2. A state that L1 accepts, by prove or as finalState, is the nodes' state at that block.
 * 3. No node's tag safe or finalized falls, or names a block that L1 never accepted. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/batch/settling.h"
#include "chain/genesis/genesis.h"
#include "common/exit_codes.h"
#include "home/l1_client.h"
#include "testnet/l1/l1_node.h"
#include "testnet/runner/scenario_run.h"
#include "testnet/services/services.h"

#define UNFINAL 8u /* blocks of L1: two epochs of four slots */
#define DEPOSIT_BLOCKS 5u
#define DEPOSITOR "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266" /* anvil's first account */
#define GWEI UINT64_C(1000000000)
#define GAS_PERCENT_TOLD 130u /* a transaction above it is named */

#define NOTE(text, ...)                                                                            \
    ((text)[0] == '\0' ? (void)snprintf(text, sizeof(text), __VA_ARGS__) : (void)0)

int scenario_l1_init(struct scenario_run *r)
{
    char url[TESTNET_URL_BYTES], path[NODE_PATH_BYTES];
    struct node_genesis_error why = {"out of memory"};
    struct node_genesis *g = calloc(1, sizeof *g);
    const struct testnet *owner = &scenario_main(r)->net;
    testnet_rpc_init_l1(&r->l1.anvil, owner);
    r->l1.scanned = testnet_profile(owner->l1_profile)->first_block;
    testnet_l1_url(url, owner);
    testnet_path(path, &r->net, 0, "genesis.json");
    bool loaded = g != NULL && node_genesis_load(g, path, &why) == TD_OK;
    if (loaded) {
        r->l1.contract = g->contract;
        node_genesis_free(g);
    }
    free(g);
    return loaded ? node_l1_connect(&r->cli, r->err, url, &r->l1.at.rpc)
                  : node_cli_fail(&r->cli, r->err, NODE_EXIT_CONFIG, "%s", why.text);
}

void scenario_l1_free(struct scenario_run *r)
{
    node_http_client_free(&r->l1.anvil);
    l1_rpc_free(r->l1.at.rpc);
}

void scenario_l1_skip_finality(struct scenario_run *r)
{
    struct scenario_l1 *l = &r->l1;
    const struct testnet_profile *p = testnet_profile(r->net.l1_profile);
    uint64_t head;
    if (!p->checkpoints || l->skipped_finality ||
        !testnet_rpc_number(&head, &l->anvil, "eth_blockNumber", "[]") ||
        head == l->at.head.number || l1_rpc_head(l->at.rpc, L1_LATEST, &l->at.head) != TD_OK ||
        node_l1_read_status(&l->at, &l->contract, &l->status) != TD_OK || l->status.epochs == 0)
        return;
    l->skipped_finality = testnet_l1_mine(&l->anvil, 3u * p->epoch_slots, 0);
    fprintf(r->out, "  after %.1f s they are in blocks; L1 skips three epochs to finalize them\n",
            (double)scenario_now_ms(r) / 1000.0);
}

/* ---- what must hold */

static json_t *block_of(struct node_http_client *c, uint64_t number, bool whole)
{
    char params[64];
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",%s]", number, whole ? "true" : "false");
    return testnet_rpc_call(c, "eth_getBlockByNumber", params);
}

static void compare_state(struct scenario_run *r, uint64_t height, const struct td_hash *state)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, state);
    for (uint32_t i = 0; i < testnet_count(&r->net); i++) {
        json_t *block = scenario_honest(r, i) && r->nodes[i].answers
                            ? block_of(&r->nodes[i].rpc, height, false)
                            : NULL;
        const json_t *own = json_object_get(json_object_get(block, "tandem"), "stateCommitment");
        const char *root = /* up to release 0.4, blocks have only the second */
            json_string_value(own != NULL ? own : json_object_get(block, "stateRoot"));
        r->l1.compared += root != NULL;
        if (root != NULL && strcmp(root, text) != 0)
            NOTE(r->l1.bad_state, "L1 accepted another than n%" PRIu32 " has at %" PRIu64, i,
                 height);
        json_decref(block);
    }
}

static void check_proven(struct scenario_run *r, struct td_bytes input)
{
    struct abi_chain_prove_args one;
    struct abi_chain_prove_from_args range;
    struct abi_wrap_prove_wrapped_args wrapped;
    if (abi_chain_prove_from_decode(&range, input)) {
        one.batch = range.last;
    } else if (abi_wrap_prove_wrapped_decode(&wrapped, input)) {
        one.batch = wrapped.last;
    } else if (!abi_chain_prove_decode(&one, input)) {
        NOTE(r->l1.bad_state, "L1 accepted a proof whose call does not decode");
        return;
    }
    r->l1.proven_block =
        one.batch.last_block > r->l1.proven_block ? one.batch.last_block : r->l1.proven_block;
    compare_state(r, one.batch.last_block, &one.batch.post_state);
}

static void check_finalized(struct scenario_run *r, struct td_bytes input, uint64_t block)
{
    struct scenario_l1 *l = &r->l1;
    struct node_l1_at then = {.rpc = l->at.rpc};
    struct abi_batch room[2u * NODE_L1_FINALIZE_MAX]; /* the second half for the imports */
    struct abi_chain_finalize_args call;
    struct abi_status status;
    struct td_hash state;
    if (!abi_chain_finalize_decode(&call, input, L1_ABI_ROOM(room)) || call.batches.count == 0 ||
        l1_rpc_block(then.rpc, block, &then.head) != TD_OK ||
        node_l1_read_status(&then, &l->contract, &status) != TD_OK ||
        node_l1_view(&then, &l->contract, abi_chain_final_state(&state)) != TD_OK)
        return;
    const struct abi_batch *last = &call.batches.items[call.batches.count - 1u];
    if (last->number + 1 == status.finalized) /* no later one in this block */
        compare_state(r, last->last_block, &state);
}

static void check_accepted(struct scenario_run *r, enum node_l1_call call, const char *hex,
                           uint64_t block)
{
    uint8_t input[(NODE_L1_BATCH_WORDS + 4u) * NODE_L1_FINALIZE_MAX * L1_ABI_WORD];
    size_t len = 0;
    if (td_hex_decode(input, sizeof input, &len, TD_HEX_PREFIXED, hex, strlen(hex)) != TD_OK)
        len = 0;
    if (call == NODE_L1_PROVE)
        check_proven(r, td_bytes_of(input, len));
    if (call == NODE_L1_FINALIZE)
        check_finalized(r, td_bytes_of(input, len), block);
}

/* Such a node knows of nothing that L1 has accepted. */
static bool reads_no_l1(const struct scenario_run *r, uint32_t node)
{
    for (uint32_t i = 0; i < r->s.fault_count; i++)
        if (r->faults[i].state == SCENARIO_ACTIVE && testnet_nodes_have(r->faults[i].set, node) &&
            strcmp(r->s.faults[i].fault.word, "no-l1") == 0)
            return true;
    return false;
}

static void read_tags(struct scenario_run *r, uint32_t node)
{
    static const char *const PARAMS[] = {"[\"safe\",false]", "[\"finalized\",false]"};
    for (size_t i = 0;
         i < 2 && scenario_honest(r, node) && r->nodes[node].answers && !reads_no_l1(r, node);
         i++) {
        uint64_t height = r->l1.tags[node][i];
        json_t *block = testnet_rpc_call(&r->nodes[node].rpc, "eth_getBlockByNumber", PARAMS[i]);
        if (testnet_quantity(&height, json_object_get(block, "number")) &&
            height < r->l1.tags[node][i])
            NOTE(r->l1.bad_tag, "one of n%" PRIu32 " fell to %" PRIu64, node, height);
        r->l1.tags[node][i] = height;
        json_decref(block);
    }
}

/* Those that were read before L1's newest block was. */
static void check_tags(struct scenario_run *r)
{
    for (uint32_t i = 0; i < testnet_count(&r->net); i++) {
        if (r->l1.tags[i][0] > r->l1.proven_block || r->l1.tags[i][1] > r->l1.proven_block)
            NOTE(r->l1.bad_tag, "n%" PRIu32 " calls safe what L1 has not accepted", i);
        read_tags(r, i);
    }
}

/* ---- events */

/* False: no block has it. */
static bool receipt_of(struct scenario_l1 *l, const char *tx, struct l1_receipt *out)
{
    struct td_hash hash;
    return td_hex_decode_fixed(hash.b, sizeof hash.b, TD_HEX_PREFIXED, tx, strlen(tx)) == TD_OK &&
           l1_rpc_receipt(l->at.rpc, &hash, out, NULL) == TD_OK;
}

/* Hardhat runs every estimate at base fee 0, whatever fees the call offers.  There a commit's
 * price of a byte falls, so it appends a fee-floor entry that it does not append in a block.  No
 * sender can know better, and such a commit is measured by the gas that it takes in the estimate.
 */
static uint64_t simulated_gas(struct scenario_l1 *l, const json_t *tx, uint64_t block)
{
    char parent[24];
    uint64_t gas = 0;
    snprintf(parent, sizeof parent, "0x%" PRIx64, block - 1u);
    json_t *params =
        json_pack("[{s:O,s:O,s:O,s:O*},s]", "from", json_object_get(tx, "from"), "to",
                  json_object_get(tx, "to"), "data", json_object_get(tx, "input"),
                  "blobVersionedHashes", json_object_get(tx, "blobVersionedHashes"), parent);
    char *text = json_dumps(params, JSON_COMPACT);
    if (text == NULL || !testnet_rpc_number(&gas, &l->anvil, "eth_estimateGas", text))
        gas = 0;
    free(text);
    json_decref(params);
    return gas;
}

/* The scenario's own deposits have a fixed limit, and commits and rewards have a reserve. */
static void note_gas(struct scenario_run *r, const json_t *tx, const struct l1_receipt *receipt,
                     enum node_l1_call call)
{
    const char *from = json_string_value(json_object_get(tx, "from"));
    uint64_t limit;
    if (!receipt->success || receipt->gas_used == 0 || from == NULL ||
        strcasecmp(from, DEPOSITOR) == 0 || !testnet_quantity(&limit, json_object_get(tx, "gas")))
        return;
    struct l1_head head;
    const bool has_reserve = call == NODE_L1_COMMIT || call == NODE_L1_REWARD;
    if (has_reserve && r->l1.slot_gas == 0 &&
        (l1_rpc_head(r->l1.at.rpc, L1_LATEST, &head) != TD_OK ||
         l1_rpc_slot_gas(r->l1.at.rpc, &(struct td_addr){{1}}, &head, &r->l1.slot_gas) != TD_OK))
        return;
    const uint64_t reserve = l1_gas_limit(L1_RESERVE_SLOTS * r->l1.slot_gas);
    if (has_reserve && limit > reserve)
        limit -= reserve;
    const uint64_t simulated = call == NODE_L1_COMMIT && testnet_l1_is(&r->net, TESTNET_HARDHAT)
                                   ? simulated_gas(&r->l1, tx, receipt->block)
                                   : 0;
    const uint64_t used = simulated > receipt->gas_used ? simulated : receipt->gas_used;
    const uint64_t percent = (100u * limit + used - 1u) / used;
    if (percent > r->l1.gas_percent && percent > GAS_PERCENT_TOLD)
        scenario_say(r, "%.10s in block %" PRIu64 " of L1 used %" PRIu64 " of %" PRIu64 " gas\n",
                     json_string_value(json_object_get(tx, "input")), receipt->block, used, limit);
    r->l1.gas_percent = percent > r->l1.gas_percent ? percent : r->l1.gas_percent;
}

/* The pieces of a proof go to a verifier that both chains share, so they count for the first. */
static bool is_for_other_chain(const struct scenario_run *r, const json_t *tx,
                               enum node_l1_call call)
{
    char own[TD_ADDR_TEXT_BYTES];
    const char *to = json_string_value(json_object_get(tx, "to"));
    const char *input = json_string_value(json_object_get(tx, "input"));
    const size_t digits = 2u * (size_t)TD_ADDR_BYTES, len = strlen(input);
    td_addr_print(own, &r->l1.contract);
    /* A commit to the forwarder ends with its chain. */
    if (call == NODE_L1_COMMIT && len > digits && strcasecmp(input + len - digits, own + 2) == 0)
        return false;
    return scenario_main(r)->net.two_chains && call != NODE_L1_HEADER && call != NODE_L1_PART &&
           call != NODE_L1_FINISH && (to == NULL || strcasecmp(to, own) != 0);
}

static void take_transaction(struct scenario_run *r, const json_t *tx, uint64_t block,
                             uint64_t gwei)
{
    const char *input = json_string_value(json_object_get(tx, "input"));
    const char *hash = json_string_value(json_object_get(tx, "hash"));
    struct l1_receipt receipt;
    uint8_t selector[4];
    if (input == NULL || hash == NULL || !receipt_of(&r->l1, hash, &receipt))
        return;
    const bool has_selector = strlen(input) >= 10 &&
                              td_hex_decode_fixed(selector, 4, TD_HEX_PREFIXED, input, 10) == TD_OK;
    const enum node_l1_call call = has_selector ? node_l1_call_of(selector) : NODE_L1_CALLS;
    /* All daemons estimate `name` at once, and only the first pays for the chain's book. */
    if (r->first == NULL &&
        !(has_selector && l1_abi_is_call(&ABI_REFUNDS_NAME, td_bytes_of(selector, 4))))
        note_gas(r, tx, &receipt, call);
    if (call == NODE_L1_CALLS || is_for_other_chain(r, tx, call))
        return;
    r->l1.reverted += !receipt.success;
    if (!receipt.success)
        return;
    check_accepted(r, call, input, block);
    r->l1.calls[call]++;
    if ((call == NODE_L1_HEADER || call == NODE_L1_PART || call == NODE_L1_FINISH) &&
        gwei > r->l1.proof_gwei)
        r->l1.proof_gwei = gwei;
    struct scenario_event *e = &r->l1.events[call];
    if (!e->fresh || e->block + UNFINAL <= block) { /* else a reorg waits for it to lie deeper */
        *e = (struct scenario_event){.fresh = true, .block = block};
        snprintf(e->tx, sizeof e->tx, "%s", hash);
    }
}

static bool scan(struct scenario_run *r)
{
    struct scenario_l1 *l = &r->l1;
    for (; l->scanned < l->at.head.number; l->scanned++) {
        json_t *block = block_of(&l->anvil, l->scanned + 1, true);
        const json_t *txs = json_object_get(block, "transactions");
        uint64_t base_fee = 0;
        (void)testnet_quantity(&base_fee, json_object_get(block, "baseFeePerGas"));
        for (size_t i = 0; i < json_array_size(txs); i++)
            take_transaction(r, json_array_get(txs, i), l->scanned + 1, base_fee / GWEI);
        json_decref(block);
        if (txs == NULL)
            return false;
    }
    return true;
}

static uint64_t logged(const struct scenario_run *r, const struct scenario_expect *e);

/* Between a failed attempt and the next there may be no pause that anybody sees. */
static void look_at_prover(struct scenario_run *r)
{
    char path[NODE_PATH_BYTES];
    struct node_settling s;
    testnet_path(path, &r->net, 0, "data/l1/" NODE_SETTLING_FILE);
    bool proving = node_settling_read(&s, path) == TD_OK && s.proves &&
                   strcmp(s.stage, NODE_SETTLING_PLANNING) != 0 &&
                   strcmp(s.stage, NODE_SETTLING_NO_WORKER) != 0 &&
                   strcmp(s.stage, NODE_SETTLING_SENDING) != 0;
    const uint64_t failures = logged(r, &(struct scenario_expect){.of = 1, .label = " failed: "});
    if (proving != r->l1.proving || failures != r->l1.failures)
        r->l1.events[SCENARIO_PROVING].fresh = proving;
    r->l1.proving = proving;
    r->l1.failures = failures;
}

static void deposit(struct scenario_l1 *l)
{
    uint8_t call[L1_ABI_SELECTOR + 5u * L1_ABI_WORD];
    char to[TD_ADDR_TEXT_BYTES], data[2u * sizeof call + sizeof "0x"];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    abi_chain_request(&w, 0, (struct td_addr){{[17] = 0xd0, 0xd0, 0xd0}}, 50000,
                      td_bytes_of(NULL, 0));
    TD_ASSERT(td_hex_encode(data, sizeof data, TD_HEX_PREFIXED, call, w.len) == TD_OK);
    td_addr_print(to, &l->contract);
    (void)testnet_rpc_do(&l->anvil, "eth_sendTransaction",
                         "[{\"from\":\"" DEPOSITOR "\",\"to\":\"%s\",\"gas\":\"0x100000\","
                         "\"value\":\"0xde0b6b3a7640000\",\"data\":\"%s\"}]",
                         to, data);
}

void scenario_l1_look(struct scenario_run *r)
{
    struct scenario_l1 *l = &r->l1;
    const uint64_t set = l->set, committed = l->status.committed, scanned = l->scanned;
    const bool has_committee = r->first == NULL && testnet_has_committee(&r->net);
    if (r->second != NULL)
        scenario_l1_look(r->second);
    look_at_prover(r);
    if (has_committee)
        scenario_committee_watch(r);
    if (l1_rpc_head(l->at.rpc, L1_LATEST, &l->at.head) != TD_OK ||
        l->at.head.number <= l->scanned ||
        node_l1_read_status(&l->at, &l->contract, &l->status) != TD_OK || !scan(r))
        return;
    if (l->status.finalized > l->status.proven || l->status.proven > l->status.committed)
        NOTE(l->bad_state, "more batches are final than proven, or proven than committed");
    const uint64_t epoch = l->status.epochs - 1;
    if (node_l1_view(&l->at, &l->contract, abi_chain_set_of_u64(epoch, &l->set)) == TD_OK &&
        l->set > set)
        l->events[SCENARIO_NEW_SET].fresh = true;
    check_tags(r);
    if (has_committee)
        scenario_committee_look(r, committed, scanned + 1u);
    if (r->s.deposits && !r->timeline_over && l->scanned % DEPOSIT_BLOCKS == 0)
        deposit(l);
}

static bool is_reorg(const struct testnet_fault *f)
{
    return f->kind == TESTNET_FAULT_L1 && strcmp(f->word, "reorg") == 0;
}

bool scenario_l1_due(struct scenario_run *r, const struct scenario_fault *f,
                     struct testnet_fault *one)
{
    struct scenario_event *e = &r->l1.events[f->on];
    const uint64_t depth = r->l1.at.head.number + 1 - e->block;
    if (!e->fresh || (f->on < NODE_L1_CALLS && depth > UNFINAL))
        return false;
    if (f->on < NODE_L1_CALLS && is_reorg(one)) {
        if (depth < one->amount)
            return false;
        one->amount = (uint32_t)depth;
    }
    e->fresh = false;
    return true;
}

bool scenario_l1_began(struct scenario_run *r, const struct scenario_fault *f,
                       const struct testnet_fault *one)
{
    struct scenario_l1 *l = &r->l1;
    struct l1_receipt receipt;
    if (!is_reorg(one))
        return true;
    for (uint32_t i = 0; i < NODE_L1_CALLS; i++)
        l->events[i].fresh = l->events[i].fresh && receipt_of(l, l->events[i].tx, &receipt);
    l->scanned -= l->scanned > 0; /* the contract says something else at the same height */
    if (r->second != NULL)
        r->second->l1.scanned -= r->second->l1.scanned > 0;
    if (!f->waits || f->on >= NODE_L1_CALLS)
        return true;
    struct scenario_event *e = &l->events[f->on];
    e->fresh = receipt_of(l, e->tx, &receipt) && receipt.block == e->block;
    return !e->fresh;
}

bool scenario_l1_lasted(const struct scenario_run *r, uint32_t fault)
{
    const struct scenario_fault *f = &r->s.faults[fault];
    const struct scenario_fault_state *st = &r->faults[fault];
    return (f->l1_blocks == 0 || r->l1.at.head.number >= st->begun_block + f->l1_blocks) &&
           (!f->lasts_until || r->l1.calls[f->until] > st->begun_calls);
}

/* ---- metrics */

uint64_t scenario_count_lines(const char *path, const char *text)
{
    char *line = NULL;
    size_t room;
    uint64_t count = 0;
    FILE *f = fopen(path, "re");
    while (f != NULL && getline(&line, &room, f) > 0)
        count += strstr(line, text) != NULL;
    if (f != NULL)
        fclose(f);
    free(line);
    return count;
}

static uint64_t logged(const struct scenario_run *r, const struct scenario_expect *e)
{
    char path[NODE_PATH_BYTES];
    uint64_t count = 0;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++) {
        testnet_service_log(path, &r->net, TESTNET_SETTLE + i);
        count += (e->of >> i & 1u) != 0 ? scenario_count_lines(path, e->label) : 0;
    }
    return count;
}

int64_t scenario_l1_metric(const struct scenario_run *r, const struct scenario_expect *e)
{
    const struct abi_status *s = &r->l1.status;
    const struct {
        const char *name;
        uint64_t value;
    } known[] = {{"l1_committed", s->committed},     {"l1_proven", s->proven},
                 {"l1_finalized", s->finalized},     {"l1_epochs", s->epochs},
                 {"l1_consumed", s->consumed},       {"l1_set", r->l1.set},
                 {"l1_reverted", r->l1.reverted},    {"l1_gas_percent", r->l1.gas_percent},
                 {"l1_proof_gwei", r->l1.proof_gwei}};
    int64_t value;
    if (scenario_endpoint_metric(r, e, &value))
        return value;
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcmp(e->metric, known[i].name) == 0)
            return (int64_t)known[i].value;
    return (int64_t)logged(r, e);
}
