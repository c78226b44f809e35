/* The check's workloads: runs in the newest protocol version, the same on every machine.  A run is
 * one block, as large as the protocol and the settlement daemon's bound on a run allow.
 *
 * Tokens and swaps come from the installation's workloads.json, which tools/workloads.py writes.
 * Each of its members is a list of calls {"to", "data", "gas", "addressAt"}; the last is the place
 * in the data of an address that is filled in here. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "chain/batch/runs.h"
#include "cli/devtools/blockfile.h"
#include "cli/prover/check/check_internal.h"
#include "cli/prover/check/signer.h"
#include "executor/rules.h"
#include "home/assets.h"
#include "home/image.h"

#define CALLS_FILE "workloads.json"
#define SENDERS 1024u
#define TRIAL_TRANSACTIONS 60u /* whose units tell how many fit a run */
#define BLOCK_MS 1000u
#define FEE_CAP UINT64_C(1000000000)
#define ARENA_BYTES ((size_t)64 << 20)
/* For each transaction: its entry, and a leaf of the tree. */
#define KEPT_BYTES 1024u

/* Each takes some ten seconds on the fastest cards. */
static const struct {
    const char *name;
    uint32_t transactions;
    uint32_t runs;     /* 0: as few as hold them, and the transactions are those of all */
    const char *calls; /* their list in the file; NULL: plain transfers */
} WORKLOADS[CHECK_WORKLOADS] = {
    [CHECK_SMALL] = {"small", 5, 2, NULL},
    [CHECK_LARGE] = {"large", 5000, 2, NULL},
    [CHECK_TRANSFERS] = {"transfers", 120000, 0, NULL},
    [CHECK_ERC20] = {"erc20", 60000, 0, "erc20"},
    [CHECK_SWAPS] = {"swaps", 9600, 0, "swaps"},
};

struct call {
    struct exec_tx tx;
    size_t address_at; /* in tx.data; 0: nowhere */
};

struct calls {
    struct call *all;
    size_t count;
};

struct maker {
    const struct check *k;
    enum check_workload workload;
    struct node_ledger ledger;
    struct check_signer signer;
    struct node_json j;
    json_t *file;
    struct calls calls;
    struct check_sender senders[SENDERS]; /* secret keys from 1 on; the first deploys */
    uint64_t made, gas;                   /* in the runs so far */
};

const char *check_workload_name(enum check_workload workload)
{
    return WORKLOADS[workload].name;
}

void check_run_path(char out[NODE_PATH_BYTES], const struct check *k, enum check_workload workload,
                    uint32_t index)
{
    check_path(out, k, "%s.%" PRIu32, WORKLOADS[workload].name, index);
}

struct td_bytes check_run_read(const struct check *k, enum check_workload workload, uint32_t index)
{
    char path[NODE_PATH_BYTES];
    struct td_bytes run;
    check_run_path(path, k, workload, index);
    run.ptr = node_guest_input_read(k->c->err, "prover check", path, &run.len);
    if (run.ptr == NULL)
        check_fail(k, "%s cannot be read", path);
    return run;
}

static void demand(const struct maker *m, enum td_error err)
{
    if (!node_json_ok(&m->j))
        check_fail(m->k, CALLS_FILE ": %s", m->j.error);
    if (err != TD_OK)
        check_fail(m->k, "its blocks cannot be made: %s", td_error_text(err));
}

/* ---- calls */

static struct calls calls_of(struct maker *m, const char *name)
{
    struct node_json *j = &m->j;
    node_json_at(j, "%s", "");
    const json_t *list = node_json_array(j, m->file, name);
    struct calls calls = {.count = json_array_size(list)};
    if (calls.count == 0)
        node_json_fail(j, name, "empty");
    calls.all = node_json_room(j, calls.count, sizeof *calls.all);
    for (size_t i = 0; i < calls.count && node_json_ok(j); i++) {
        const json_t *in = json_array_get(list, i);
        struct exec_tx *tx = &calls.all[i].tx;
        node_json_at(j, "%s[%zu]", name, i);
        tx->is_create = json_object_get(in, "to") == NULL;
        node_json_opt_addr(j, in, "to", &tx->to);
        tx->data = node_json_bytes(j, in, "data");
        tx->gas_limit = node_json_u64(j, in, "gas");
        const uint64_t at = node_json_opt_u64(j, in, "addressAt", 0);
        if (at > tx->data.len || (at > 0 && tx->data.len - at < sizeof tx->to.b))
            node_json_fail(j, "addressAt", "beyond the data");
        calls.all[i].address_at = at;
    }
    demand(m, TD_OK);
    return calls;
}

/* Adds it to the next block, with a nonce `ahead` of the sender's. */
static void add(struct maker *m, const struct call *call, const struct check_sender *from,
                uint64_t ahead, const struct td_addr *address)
{
    struct exec_tx tx = call->tx;
    uint8_t *data;
    if (tx.data.len == 0)
        tx.to = *address;
    tx.type = 2;
    tx.has_chain_id = true;
    tx.chain_id = m->ledger.params.chain_id;
    tx.nonce = from->nonce + ahead;
    tx.fee_cap = exec_u256_of(FEE_CAP);
    tx.tip_cap = exec_u256_of(1);
    demand(m, check_signer_add(&m->signer, &data, &tx, from));
    if (call->address_at > 0)
        memcpy(data + call->address_at, address->b, sizeof address->b);
}

/* ---- blocks */

/* Returns how many transactions had room, which are the first ones.  All of those must succeed. */
static uint32_t execute(struct maker *m)
{
    struct node_ledger *l = &m->ledger;
    struct bft_header h = {.epoch = l->cursor.epoch, .ts_ms = l->cursor.ts_ms + BLOCK_MS};
    bft_header_set_version(&h, exec_cursor_version(&l->cursor));
    demand(m, check_signer_execute(&m->signer, &h));
    uint32_t count = 0;
    for (; count < l->payload_count && l->result.txs[count].verdict == EXEC_TX_OK; count++)
        if (!l->result.txs[count].receipt.success)
            check_fail(m->k, "a transaction of the workload fails; is " CALLS_FILE " damaged?");
    demand(m, count > 0 ? TD_OK : TD_E_LIMIT);
    return count;
}

static void keep_whole_block(struct maker *m)
{
    demand(m, check_signer_sign(&m->signer));
    demand(m, execute(m) == m->ledger.payload_count ? TD_OK : TD_E_LIMIT);
    demand(m, node_ledger_keep(&m->ledger));
    check_signer_reset(&m->signer);
}

/* The deployer sets up, and gives each sender tokens, which that sender lets the router spend. */
static void deploy(struct maker *m, uint32_t senders)
{
    const struct calls setup = calls_of(m, "setup"), grants = calls_of(m, "grants"),
                       approvals = calls_of(m, "approvals");
    struct check_sender *deployer = &m->senders[0];
    for (size_t i = 0; i < setup.count; i++, deployer->nonce++) {
        add(m, &setup.all[i], deployer, 0, &deployer->address);
        keep_whole_block(m);
    }
    for (struct check_sender *s = m->senders; s < m->senders + senders; s++) {
        for (size_t i = 0; i < grants.count; i++, deployer->nonce++)
            add(m, &grants.all[i], deployer, 0, &s->address);
        for (size_t i = 0; i < approvals.count; i++, s->nonce++)
            add(m, &approvals.all[i], s, 0, &s->address);
    }
    keep_whole_block(m);
}

/* Senders take turns.  A swap pays its sender, and everything else an account that is new. */
static void fill(struct maker *m, uint32_t count)
{
    check_signer_reset(&m->signer);
    for (uint64_t number = m->made; number < m->made + count; number++) {
        const struct check_sender *from = &m->senders[number % SENDERS];
        struct td_addr recipient = from->address;
        struct td_hash hash;
        td_keccak256(&hash, &number, sizeof number);
        if (m->workload != CHECK_SWAPS)
            memcpy(recipient.b, hash.b, sizeof recipient.b);
        add(m, &m->calls.all[number % m->calls.count], from, number / SENDERS, &recipient);
    }
    demand(m, check_signer_sign(&m->signer));
}

static uint32_t fitting_a_run(struct maker *m, uint64_t wanted)
{
    const uint32_t tried = wanted < TRIAL_TRANSACTIONS ? (uint32_t)wanted : TRIAL_TRANSACTIONS;
    fill(m, tried);
    (void)execute(m);
    const uint64_t cells = node_runs_cells(EXEC_VERSION_MAX, tried, m->ledger.result.native_used);
    const uint64_t by_bytes =
        TD_PAYLOAD_BYTES_MAX / (CHECK_ENTRY_BYTES + m->calls.all[0].tx.data.len);
    const uint64_t by_cells = NODE_RUN_CELLS * tried / cells;
    return (uint32_t)(by_cells < by_bytes ? by_cells : by_bytes);
}

/* Returns how many of the transactions the block took. */
static uint32_t write_run(struct maker *m, uint32_t index, uint32_t count)
{
    char path[NODE_PATH_BYTES];
    struct node_ledger *l = &m->ledger;
    size_t words;
    demand(m, node_ledger_run_begin(l, NULL, NULL));
    fill(m, count);
    while ((count = execute(m)) < l->payload_count)
        l->payload_count = count;
    m->made += count;
    m->gas += l->result.gas_used;
    demand(m, node_ledger_keep(l));
    demand(m, node_ledger_run_add(l));
    demand(m, node_ledger_run_finish(l, &words));
    check_run_path(path, m->k, m->workload, index);
    FILE *to = fopen(path, "wb");
    if (to == NULL || fwrite(l->writer.words, sizeof *l->writer.words, words, to) != words ||
        fclose(to) != 0)
        check_fail(m->k, "%s: %s; TMPDIR names another folder", path, strerror(errno));
    return count;
}

/* ---- the chain */

static json_t *funded_senders(struct maker *m)
{
    json_t *accounts = json_object();
    struct td_secp *secp = td_secp_new();
    demand(m, secp != NULL ? TD_OK : TD_E_NOMEM);
    for (uint32_t i = 0; i < SENDERS; i++) {
        struct check_sender *s = &m->senders[i];
        demand(m, check_sender_init(s, secp, i + 1u));
        json_t *address = node_json_hex(td_bytes_of(s->address.b, sizeof s->address.b));
        json_object_set_new(accounts, json_string_value(address),
                            json_pack("{ss ss ss s{}}", "nonce", "0x0", "balance",
                                      "0x3635c9adc5dea00000", "code", "0x", "storage"));
        json_decref(address);
    }
    td_secp_free(secp);
    return accounts;
}

/* Its limits and targets are so high that no block reaches them, and the base fee stays low. */
static void begin_chain(struct maker *m, uint64_t transactions)
{
    struct node_ledger *l = &m->ledger;
    struct node_blockfile file;
    json_t *document = json_pack("{s{ss ss ss ss} so s[{}]}", "chain", "version", "0x2", "gasLimit",
                                 "0x77359400", "nativeTarget", "0x100000000", "dataTarget",
                                 "0x1000000", "pre", funded_senders(m), "blocks");
    node_blockfile_open(&file, &m->j, document);
    struct node_ledger_limits limits = node_blockfile_limits(&file);
    limits.leaves += (uint32_t)transactions;
    limits.kept_bytes += KEPT_BYTES * transactions;
    demand(m, node_ledger_new(l, &limits));
    demand(m, check_signer_init(&m->signer, l));
    demand(m, node_blockfile_genesis(&file, &m->j, l));
    while (exec_cursor_version(&l->cursor) < EXEC_VERSION_MAX)
        exec_cursor_upgrade(&l->cursor, &l->params);
    exec_batch_init(&l->batch, &l->cursor);
    json_decref(document);
}

static void read_calls(struct maker *m, const char *name)
{
    char path[NODE_PATH_BYTES];
    if (!node_asset_find(path, NODE_ASSET_PREDEPLOYS, CALLS_FILE))
        check_skip(m->k, "%s is missing, which has the contracts; `make gpu-kit` writes it", path);
    m->file = node_json_read(&m->j, path);
    m->calls = calls_of(m, name);
}

void check_prepare(const struct check *k, enum check_workload workload)
{
    const uint32_t size = WORKLOADS[workload].transactions, runs = WORKLOADS[workload].runs;
    /* What is timed alone is never made larger, and the small one stays as it is. */
    const bool scales = runs == 0 || (workload == CHECK_LARGE && k->scale < 1);
    const uint64_t all = (scales ? check_scaled(k, size) : size) * (runs > 0 ? runs : 1u);
    struct call transfer = {.tx = {.gas_limit = 21000, .value = exec_u256_of(5)}};
    struct td_arena arena;
    struct maker maker = {.k = k, .workload = workload, .calls = {&transfer, 1}}, *m = &maker;
    if (td_mem_arena_new(&arena, ARENA_BYTES) != TD_OK)
        check_fail(k, "out of memory");
    node_json_init(&m->j, &arena);
    if (WORKLOADS[workload].calls != NULL)
        read_calls(m, WORKLOADS[workload].calls);
    begin_chain(m, all);
    if (m->file != NULL)
        deploy(m, all < SENDERS ? (uint32_t)all : SENDERS);

    uint32_t each = runs > 0 ? (uint32_t)(all / runs) : fitting_a_run(m, all), count = 0;
    for (; m->made < all && count < NODE_CLI_WORDS_MAX; count++)
        each = write_run(m, count, all - m->made < each ? (uint32_t)(all - m->made) : each);
    check_record(k, json_pack("{sI sI sI}", "runs", (json_int_t)count, "transactions",
                              (json_int_t)m->made, "gas", (json_int_t)m->gas));
}
