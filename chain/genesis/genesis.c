#define _POSIX_C_SOURCE 200809L /* fileno */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/host/mem.h"
#include "chain/genesis/genesis_internal.h"
#include "chain/genesis/reader.h"
#include "executor/system.h"

bool node_genesis_is_system(const struct td_addr *addr)
{
    return exec_system_is(addr) || td_addr_eq(addr, &EXEC_HISTORY_ADDRESS);
}

static int is_account(const void *addr, const void *account)
{
    return td_addr_cmp(addr, &((const struct node_genesis_account *)account)->addr);
}

const struct node_genesis_account *node_genesis_account(const struct node_genesis *g,
                                                        const struct td_addr *addr)
{
    return g->account_count == 0
               ? NULL
               : bsearch(addr, g->accounts, g->account_count, sizeof *g->accounts, is_account);
}

const struct node_genesis_validator *node_genesis_validator(const struct node_genesis *g,
                                                            const struct td_addr *addr)
{
    for (uint32_t i = 0; i < g->validator_count; i++)
        if (td_addr_eq(&g->validators[i].member.addr, addr))
            return &g->validators[i];
    return NULL;
}

/* ---- reading */

void node_genesis_build(struct node_genesis *g, struct node_genesis_report *report)
{
    enum exec_genesis verdict;
    const enum td_error err = node_genesis_derive(g, &verdict);
    if (err != TD_OK)
        node_genesis_refuse(report, err, "alloc: its state cannot be built: %s",
                            td_error_text(err));
    else if (verdict != EXEC_GENESIS_OK)
        node_genesis_refuse(report, TD_E_RANGE, "%s", exec_genesis_text(verdict));
}

static void derive(struct node_genesis *g, struct node_genesis_report *report, unsigned flags)
{
    struct bft_validator members[BFT_SIGNERS_MAX];
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < g->validator_count; i++)
        members[i] = g->validators[i].member;
    if (g->validator_count > 0)
        err = bft_set_init(&g->set, 0, members, g->validator_count, g->validators_max);
    if (err != TD_OK) {
        node_genesis_refuse(report, err, "validators: not a validator set");
        return;
    }
    node_genesis_hash(g);
    if ((flags & NODE_GENESIS_NO_STATE) == 0)
        node_genesis_build(g, report);
}

/* It replaces the findings about each key, among which the cause would be lost. */
static void refuse_geth(struct node_genesis_report *report)
{
    memset(report, 0, sizeof *report);
    node_genesis_refuse(report, TD_E_MALFORMED,
                        "this is a genesis in geth's format, of which only `alloc` carries over: "
                        "make a file with `tandem genesis new`, and copy that member into it");
}

/* `bytes`: of `in`, or the most it may have; else of `text`. */
static void read_all(struct node_genesis *g, struct node_genesis_report *report, FILE *in,
                     struct td_bytes text, uint64_t bytes, unsigned flags)
{
    if (bytes > NODE_GENESIS_BYTES_MAX) {
        node_genesis_refuse(report, TD_E_LIMIT, "larger than %u MiB", NODE_GENESIS_BYTES_MAX >> 20);
        return;
    }
    struct node_reader *r = calloc(1, sizeof *r);
    if (r != NULL) {
        r->g = g;
        r->report = report;
    }
    if (r == NULL || !node_read_alloc_begin(r, bytes)) {
        node_genesis_refuse(report, TD_E_NOMEM, "no memory to read it");
        free(r);
        return;
    }
    struct node_genesis_report *kept = td_arena_get(&g->arena, sizeof *kept, 16);
    node_scan_init(&r->scan, in, bytes, text);
    node_read_genesis(r, (flags & NODE_GENESIS_DRAFT) != 0);
    if (r->scan.err != TD_OK)
        node_genesis_refuse(report, r->scan.err, "%s", r->scan.error);
    else if (r->is_geth)
        refuse_geth(report);
    else
        node_genesis_review(g, report);
    free(r);
    if (report->err == TD_OK)
        derive(g, report, flags);
    *kept = *report;
    g->findings = kept;
    if (report->err != TD_OK)
        node_genesis_free(g);
}

enum td_error node_genesis_read_text(struct node_genesis *g, struct node_genesis_report *report,
                                     struct td_bytes json, unsigned flags)
{
    *g = (struct node_genesis){.name = ""};
    memset(report, 0, sizeof *report);
    read_all(g, report, NULL, json, json.len, flags);
    return report->err;
}

enum td_error node_genesis_read(struct node_genesis *g, struct node_genesis_report *report,
                                const char *path, unsigned flags)
{
    struct stat st;
    *g = (struct node_genesis){.name = ""};
    memset(report, 0, sizeof *report);
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        node_genesis_refuse(report, errno == ENOENT ? TD_E_NOTFOUND : TD_E_IO, "cannot open it: %s",
                            strerror(errno));
        return report->err;
    }
    const bool sized = fstat(fileno(in), &st) == 0 && S_ISREG(st.st_mode);
    read_all(g, report, in, td_bytes_of(NULL, 0),
             sized ? (uint64_t)st.st_size : NODE_GENESIS_BYTES_MAX, flags);
    fclose(in);
    return report->err;
}

enum td_error node_genesis_summarize(struct node_genesis_report *report, const char *name,
                                     struct node_genesis_error *error)
{
    const enum td_error err = report == NULL ? TD_E_NOMEM : report->err;
    const uint64_t count = report == NULL ? 1 : report->count[NODE_FINDING_INVALID];
    error->text[0] = '\0';
    if (err != TD_OK)
        snprintf(error->text, sizeof error->text, "%.200s: %s", name,
                 report == NULL ? "no memory to read it" : report->text[NODE_FINDING_INVALID][0]);
    const size_t len = strlen(error->text);
    if (count > 1)
        snprintf(error->text + len, sizeof error->text - len,
                 "\n`tandem genesis check FILE` lists all %" PRIu64 " mistakes", count);
    free(report);
    return err;
}

enum td_error node_genesis_parse(struct node_genesis *g, struct td_bytes json,
                                 struct node_genesis_error *error)
{
    struct node_genesis_report *report = malloc(sizeof *report);
    *g = (struct node_genesis){.name = ""};
    if (report != NULL)
        (void)node_genesis_read_text(g, report, json, 0);
    return node_genesis_summarize(report, "genesis", error);
}

enum td_error node_genesis_load(struct node_genesis *g, const char *path,
                                struct node_genesis_error *error)
{
    struct node_genesis_report *report = malloc(sizeof *report);
    *g = (struct node_genesis){.name = ""};
    if (report != NULL)
        (void)node_genesis_read(g, report, path, 0);
    return node_genesis_summarize(report, path, error);
}

void node_genesis_free(struct node_genesis *g)
{
    td_mem_arena_free(&g->arena);
    *g = (struct node_genesis){.name = ""};
}

/* ---- defaults */

void node_genesis_defaults_v1(struct node_genesis *g)
{
    *g = (struct node_genesis){
        .version = 1,
        .name = "devnet",
        .l1_chain_id = 31337,
        .chain_id = 271828,
        .block_interval_ms = TD_BLOCK_INTERVAL_MS_DEFAULT,
        .delta_ms = TD_DELTA_MS_DEFAULT,
        .epoch_length = 3600, /* an hour of blocks of a second */
        .validators_max = TD_VALIDATORS_DEFAULT,
        .txs_max = TD_TXS_PER_BLOCK_MAX,
        .payload_bytes_max = TD_PAYLOAD_BYTES_MAX,
        /* A batch a minute or so, within an epoch, and never more than L1 takes blobs for. */
        .batch_blocks_min = 16,
        .batch_blocks_max = 64,
        .batch_ms_max = 120000,
        .batch_native_max = UINT64_C(2000000000),
        .batch_bytes_max = 700000,
        .base_fee = exec_u256_of(1000000000), /* a gwei, as London began */
    };
    g->params = (struct exec_chain){
        .chain_id = g->chain_id,
        .l1_chain_id = g->l1_chain_id,
        .gas_limit = 30000000,
        /* What ordering and execution can do is more than can be proven. */
        .native_limit = 105000000,
        .base_fee_min = exec_u256_of(7),
        .prices = {.native_per_gas = 100, .gas_per_pubdata_byte = 16, .tx_native_max = 2700000},
        .fee_vault = {{0xfe, 0xee}},
    };
}

void node_genesis_defaults(struct node_genesis *g)
{
    node_genesis_defaults_v1(g);
    g->version = 2;
    g->params.native_limit = 0;
    g->params.prices = (struct exec_prices){.native_per_gas = EXEC_NATIVE_PER_GAS_DEFAULT,
                                            .gas_per_pubdata_byte = EXEC_GAS_PER_BYTE_DEFAULT};
    g->native_target = EXEC_NATIVE_TARGET_DEFAULT;
    g->data_target = EXEC_DATA_TARGET_DEFAULT;
}
