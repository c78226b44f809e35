/* The keys of a genesis file that have one value, with their bounds (docs/reference/genesis.md). */
#include <inttypes.h>
#include <stddef.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/versions.h"
#include "base/host/quantity.h"
#include "chain/genesis/capacity.h"
#include "chain/genesis/genesis_internal.h"
#include "chain/genesis/reader.h"
#include "common/config/suggest.h"
#include "executor/evm.h"
#include "executor/legacy/proof_limit.h"
#include "executor/system.h"

/* Above any use, and below what wraps when it becomes nanoseconds or is multiplied by a count. */
#define TIME_MS_MAX UINT64_C(3600000)
#define EPOCH_LENGTH_MAX (UINT64_C(1) << 32)
/* The year 10889: a later time leaves no room for blocks in 63 bits of anything. */
#define TIMESTAMP_MS_MAX (UINT64_C(1) << 48)
#define NUMBER_MAX ((uint64_t)INT64_MAX)
#define CHAIN_ID_MAX (NUMBER_MAX - 36u) /* EIP-2294 */

enum kind { NUMBER, ADDRESS, AMOUNT, TEXT, BOOLEAN };

struct parameter {
    const char *key;
    enum kind kind;
    uint32_t version; /* the only one that has it; 0: both */
    size_t offset, size;
    uint64_t least[2], most[2]; /* of a number, in versions 1 and 2 */
};

#define AT(member) offsetof(struct node_genesis, member), sizeof((struct node_genesis *)0)->member
#define OTHER(key, kind, member)                                                                   \
    {                                                                                              \
        key, kind, 0, AT(member), {0, 0},                                                          \
        {                                                                                          \
            0, 0                                                                                   \
        }                                                                                          \
    }
#define ONLY(version, key, member, least, most)                                                    \
    {                                                                                              \
        key, NUMBER, version, AT(member), {least, least},                                          \
        {                                                                                          \
            most, most                                                                             \
        }                                                                                          \
    }
#define BOTH(key, member, least, most) ONLY(0, key, member, least, most)

static const struct parameter PARAMETERS[] = {
    BOTH("version", version, 1, NODE_GENESIS_VERSION),
    OTHER("name", TEXT, name),
    BOTH("l1.chainId", l1_chain_id, 1, NUMBER_MAX),
    OTHER("l1.contract", ADDRESS, contract),
    OTHER("l1.deployer", ADDRESS, deployer),
    OTHER("l1.factory", ADDRESS, factory),
    BOTH("chainId", chain_id, 1, CHAIN_ID_MAX),
    BOTH("timestampMs", timestamp_ms, 0, TIMESTAMP_MS_MAX),
    BOTH("blockIntervalMs", block_interval_ms, 0, TIME_MS_MAX),
    BOTH("deltaMs", delta_ms, 1, TIME_MS_MAX),
    BOTH("epochLength", epoch_length, TD_EPOCH_BLOCKS_MIN, EPOCH_LENGTH_MAX),
    BOTH("validatorsMax", validators_max, 1, TD_VALIDATORS_MAX),
    BOTH("maxBlockTxs", txs_max, 1, TD_TXS_PER_BLOCK_MAX),
    /* Any transaction the pool takes fits a block; from version 2 on with 4 bytes of framing. */
    {"maxBlockBytes",
     NUMBER,
     0,
     AT(payload_bytes_max),
     {TD_TX_BYTES_MAX, TD_TX_BYTES_MAX_V2 + 4u},
     {TD_PAYLOAD_BYTES_MAX, TD_PAYLOAD_BYTES_MAX}},
    BOTH("gasLimit", params.gas_limit, EXEC_GENESIS_GAS_MIN, EXEC_GAS_LIMIT_MAX),
    ONLY(1, "nativeLimit", params.native_limit, 1, EXEC_NATIVE_LIMIT_MAX),
    ONLY(1, "txNativeMax", params.prices.tx_native_max, 1, EXEC_NATIVE_LIMIT_MAX),
    ONLY(2, "nativeTarget", native_target, EXEC_NATIVE_TARGET_MIN, EXEC_TARGET_MAX),
    ONLY(2, "dataTarget", data_target, EXEC_DATA_TARGET_MIN, EXEC_TARGET_MAX),
    ONLY(2, "provingCapacity", proving_capacity, 1, NODE_CAPACITY_MAX),
    /* Even empty batches are proven within eleven hours. */
    BOTH("provenWithinMs", proven_within_ms, 1000, 39600000),
    {"nativePerGas",
     NUMBER,
     0,
     AT(params.prices.native_per_gas),
     {1, EXEC_NATIVE_PER_GAS_MIN},
     {NUMBER_MAX, NUMBER_MAX}},
    {"gasPerPubdataByte",
     NUMBER,
     0,
     AT(params.prices.gas_per_pubdata_byte),
     {0, 0},
     {EXEC_PUBDATA_PRICE_MAX, EXEC_GAS_PER_BYTE_MAX}},
    OTHER("baseFeeMin", AMOUNT, params.base_fee_min),
    OTHER("baseFee", AMOUNT, base_fee),
    OTHER("feeVault", ADDRESS, params.fee_vault),
    BOTH("batch.blocksMin", batch_blocks_min, 1, UINT32_MAX),
    BOTH("batch.blocksMax", batch_blocks_max, 1, UINT32_MAX),
    BOTH("batch.msMax", batch_ms_max, 1, NUMBER_MAX),
    BOTH("batch.nativeMax", batch_native_max, 1, NUMBER_MAX),
    BOTH("batch.bytesMax", batch_bytes_max, 1, NUMBER_MAX),
    OTHER("development", BOOLEAN, development),
};
#define COUNT (sizeof PARAMETERS / sizeof PARAMETERS[0])
_Static_assert(COUNT <= NODE_PARAMETERS_MAX, "struct node_reader has room for all");

/* COUNT for an unknown key. */
static size_t find(const char *key)
{
    size_t i = 0;
    while (i < COUNT && strcmp(PARAMETERS[i].key, key) != 0)
        i++;
    return i;
}

static bool put(struct node_genesis *g, struct node_genesis_report *report,
                const struct parameter *p, const char *text)
{
    void *to = (char *)g + p->offset;
    const size_t v = g->version == TD_PROTOCOL_FIRST ? 0 : 1;
    uint64_t number = 0;
    switch (p->kind) {
    case NUMBER:
        if (!node_check_number(report, p->key, text, p->least[v], p->most[v], &number))
            return false;
        if (p->size == sizeof(uint32_t))
            *(uint32_t *)to = (uint32_t)number;
        else
            *(uint64_t *)to = number;
        return true;
    case ADDRESS:
        return node_check_address(report, p->key, text, to);
    case AMOUNT:
        return node_check_amount(report, p->key, text, to);
    case TEXT:
        return node_genesis_set_text(report, p->key, text, to, p->size);
    case BOOLEAN:
        *(bool *)to = strcmp(text, "true") == 0;
        if (*(bool *)to || strcmp(text, "false") == 0)
            return true;
        node_genesis_refuse(report, TD_E_MALFORMED, "%s: neither true nor false", p->key);
        return false;
    }
    return false;
}

static void refuse_version(struct node_genesis_report *report, const struct parameter *p)
{
    node_genesis_refuse(
        report, TD_E_MALFORMED,
        "%s: belongs to version %" PRIu32 ".  %s; the file of a running chain never "
        "changes, not even for an upgrade",
        p->key, p->version,
        td_protocol_has_targets(p->version) ? "A new chain says \"version\":2"
                                            : "Version 2 states nativeTarget and dataTarget");
}

static const char *key_of(size_t index)
{
    return PARAMETERS[index].key;
}

/* On a command line, a key of milliseconds or bytes takes a unit too.  Returns `out` or `text`. */
static const char *without_unit(char out[24], const char *key, const char *text)
{
    const bool time = strstr(key, "Ms") != NULL || strstr(key, ".ms") != NULL;
    const bool size = strstr(key, "Bytes") != NULL || strstr(key, ".bytes") != NULL;
    int64_t n;
    if (time ? !td_duration_parse(&n, text) || n % 1000000 != 0 : !size || !td_size_parse(&n, text))
        return text;
    snprintf(out, 24, "%" PRId64, time ? n / 1000000 : n);
    return out;
}

void node_genesis_set(struct node_genesis *g, struct node_genesis_report *report, const char *key,
                      const char *text)
{
    char number[24];
    const size_t i = find(key), near = node_suggest(key, key_of, COUNT);
    if (node_profile_set(g, report, key, text))
        return;
    if (i == COUNT)
        node_genesis_refuse(report, TD_E_MALFORMED, "%.60s: unknown field%s%s%s", key,
                            near < COUNT ? "; did you mean " : "", near < COUNT ? key_of(near) : "",
                            near < COUNT ? "?" : "");
    else if (PARAMETERS[i].version != 0 && PARAMETERS[i].version != g->version)
        refuse_version(report, &PARAMETERS[i]);
    else
        (void)put(g, report, &PARAMETERS[i], without_unit(number, key, text));
}

/* ---- from a file */

void node_read_parameter(struct node_reader *r, const char *path)
{
    const size_t i = find(path);
    TD_ASSERT(i < COUNT);
    const struct parameter *p = &PARAMETERS[i];
    const enum node_token token = node_scan_value(&r->scan);
    node_scan_skip(&r->scan, token);
    r->seen[i] = true;
    if (r->scan.err != TD_OK)
        return;
    const bool fits = p->kind == NUMBER    ? token == NODE_TOKEN_INTEGER
                      : p->kind == BOOLEAN ? token == NODE_TOKEN_TRUE || token == NODE_TOKEN_FALSE
                                           : token == NODE_TOKEN_STRING ||
                                                 (p->kind == AMOUNT && token == NODE_TOKEN_INTEGER);
    if (p->kind == NUMBER)
        snprintf(r->digits[i], sizeof r->digits[i], "%.23s", fits ? r->scan.text : "");
    else if (fits || p->kind == BOOLEAN)
        r->good[i] = put(r->g, r->report, p, fits ? r->scan.text : "");
    else
        node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: not a string", path);
}

static bool good(const struct node_reader *r, const char *a, const char *b)
{
    return r->good[find(a)] && r->good[find(b)];
}

static void check_together(struct node_reader *r)
{
    const struct node_genesis *g = r->g;
    const struct exec_chain *c = &g->params;
    const uint64_t native_min = exec_genesis_native_min(&c->prices);
    if (good(r, "batch.blocksMin", "batch.blocksMax") && g->batch_blocks_max < g->batch_blocks_min)
        node_genesis_refuse(r->report, TD_E_RANGE,
                            "batch.blocksMax: %" PRIu32 " is not in %" PRIu32
                            " (batch.blocksMin) .. %" PRIu32,
                            g->batch_blocks_max, g->batch_blocks_min, UINT32_MAX);
    if (good(r, "baseFee", "baseFeeMin") && exec_u256_cmp(&g->base_fee, &c->base_fee_min) < 0)
        node_genesis_refuse(r->report, TD_E_RANGE, "baseFee: base fee below baseFeeMin");
    if (r->good[find("feeVault")] &&
        (td_addr_is_zero(&c->fee_vault) || exec_is_precompile(&c->fee_vault) ||
         node_genesis_is_system(&c->fee_vault)))
        node_genesis_refuse(r->report, TD_E_RANGE, "feeVault: %s",
                            exec_genesis_text(EXEC_GENESIS_FEE_VAULT));
    if (good(r, "nativeLimit", "txNativeMax") && c->native_limit < native_min)
        node_genesis_refuse(r->report, TD_E_RANGE,
                            "nativeLimit: below %" PRIu64 ", given txNativeMax: %s", native_min,
                            exec_genesis_text(EXEC_GENESIS_NATIVE_LOW));
    if (good(r, "nativeLimit", "development") && !g->development &&
        c->native_limit > EXEC_NATIVE_PROVEN_MAX)
        node_genesis_refuse(r->report, TD_E_RANGE,
                            "nativeLimit: above %" PRIu64
                            ", which one proof holds; only development may go beyond",
                            (uint64_t)EXEC_NATIVE_PROVEN_MAX);
}

static bool is_optional(const struct parameter *p)
{
    return strcmp(p->key, "l1.deployer") == 0 || strcmp(p->key, "l1.factory") == 0 ||
           strcmp(p->key, "provingCapacity") == 0 || strcmp(p->key, "provenWithinMs") == 0;
}

void node_read_parameters_end(struct node_reader *r)
{
    struct node_genesis *g = r->g;
    /* Without a usable version, the other keys say which was meant.  A usable one comes first. */
    g->version = r->seen[find("nativeLimit")] ? 1 : NODE_GENESIS_VERSION;
    for (size_t i = 0; i < COUNT; i++) {
        const struct parameter *p = &PARAMETERS[i];
        const size_t v = g->version - 1u;
        if (p->version != 0 && p->version != g->version) {
            if (r->seen[i])
                refuse_version(r->report, p);
        } else if (r->seen[i] && p->kind == NUMBER) {
            r->good[i] = put(g, r->report, p, r->digits[i]);
        } else if (r->seen[i] || is_optional(p)) {
            continue;
        } else if (p->kind == NUMBER) {
            node_genesis_refuse(r->report, TD_E_MALFORMED,
                                "%s: missing; a whole number in %" PRIu64 " .. %" PRIu64, p->key,
                                p->least[v], p->most[v]);
        } else {
            node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: missing", p->key);
        }
    }
    check_together(r);
}
