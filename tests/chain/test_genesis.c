/* chain/genesis: round trip, one hash whatever the layout, and every check with a file that fails
 * it and nothing else. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "common/config/options.h"
#include "common/config/typed.h"
#include "executor/legacy/proof_limit.h"
#include "tests/chain/genesis_of.h"

static char *base_text(void)
{
    static struct node_genesis g;
    size_t len;
    genesis_of(&g);
    g.params.native_limit = 5000000; /* less than development may have */
    return genesis_text(&g, &len);
}

static enum td_error parse(struct node_genesis *g, const char *text, struct node_genesis_error *e)
{
    return node_genesis_parse(g, td_bytes_of(text, strlen(text)), e);
}

/* The first `from` becomes `to`. */
static char *with(const char *text, const char *from, const char *to)
{
    const char *at = strstr(text, from);
    size_t room = strlen(text) + strlen(to) + 1;
    char *out = malloc(room);
    cr_assert_not_null(at, "\"%s\" is not in the file", from);
    snprintf(out, room, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
    return out;
}

Test(genesis, written_and_parsed_it_is_the_same)
{
    static struct node_genesis a, b, c;
    struct node_genesis_error e;
    size_t len;
    char *text = base_text();
    genesis_of(&a);
    cr_assert_eq(parse(&b, text, &e), TD_OK, "%s", e.text);
    cr_expect_str_eq(b.name, a.name);
    cr_expect_eq(b.params.gas_limit, a.params.gas_limit);
    cr_expect_eq(b.batch_bytes_max, a.batch_bytes_max);
    cr_expect_eq(b.set.count, GENESIS_VALIDATORS);
    cr_expect_eq(b.set.total, 300);
    for (uint32_t i = 0; i < b.set.count; i++)
        cr_expect(td_addr_eq(&b.set.v[i].addr, &b.validators[i].member.addr), "index is signer");
    cr_expect_eq(b.account_count, GENESIS_ACCOUNTS);
    char *again = genesis_text(&b, &len);
    cr_assert_eq(parse(&c, again, &e), TD_OK, "%s", e.text);
    cr_expect(td_hash_eq(&b.genesis_hash, &c.genesis_hash));
    cr_expect(td_hash_eq(&b.genesis_result, &c.genesis_result));
    cr_expect(td_hash_eq(&b.state_commitment, &c.state_commitment));
    cr_expect(!td_hash_is_zero(&b.state_commitment));
    node_genesis_free(&b);
    node_genesis_free(&c);
    free(again);
    free(text);
}

Test(genesis, layout_order_and_hints_are_not_the_chain)
{
    static struct node_genesis a, b;
    struct node_genesis_error e;
    char *text = base_text();
    cr_assert_eq(parse(&a, text, &e), TD_OK, "%s", e.text);
    char *steps[8] = {text};
    steps[1] = with(text, "\"name\":\"devnet\"", "\"name\" :\t\"other\"");
    steps[2] = with(steps[1], "127.0.0.1", "example.org");
    steps[3] = with(steps[2], "\"0x7\"", "\"0x0007\"");
    json_t *root = json_loads(steps[3], 0, NULL);
    steps[4] = json_dumps(root, JSON_SORT_KEYS | JSON_INDENT(3));
    json_array_append_new(json_object_get(root, "validators"),
                          json_deep_copy(json_array_get(json_object_get(root, "validators"), 0)));
    json_array_remove(json_object_get(root, "validators"), 0);
    steps[5] = json_dumps(root, JSON_COMPACT);
    json_decref(root);
    steps[6] = with(text, "{", "\xef\xbb\xbf{"); /* a byte order mark */
    for (int i = 1; i <= 6; i++) {
        cr_assert_eq(parse(&b, steps[i], &e), TD_OK, "%d: %s", i, e.text);
        cr_expect(td_hash_eq(&a.config_hash, &b.config_hash), "%d", i);
        cr_expect(td_hash_eq(&a.genesis_hash, &b.genesis_hash), "%d", i);
        cr_expect(td_hash_eq(&a.set.hash, &b.set.hash), "%d", i);
        node_genesis_free(&b);
        free(steps[i]);
    }
    free(text);
    node_genesis_free(&a);
}

Test(genesis, everything_else_is)
{
    static const char *const changes[][2] = {
        {"\"chainId\":31337", "\"chainId\":31338"},
        {"0xc000000000", "0xc100000000"},
        {"271828", "271829"},
        {"1700000000000", "1700000000001"},
        {"\"blockIntervalMs\":1000", "\"blockIntervalMs\":0"},
        {"\"deltaMs\":250", "\"deltaMs\":251"},
        {"\"epochLength\":3600", "\"epochLength\":3601"},
        {"\"validatorsMax\":128", "\"validatorsMax\":127"},
        {"\"maxBlockTxs\":16384", "\"maxBlockTxs\":16383"},
        {"\"maxBlockBytes\":2097152", "\"maxBlockBytes\":2097151"},
        {"\"gasLimit\":30000000", "\"gasLimit\":30000001"},
        {"\"nativeLimit\":5000000", "\"nativeLimit\":5000001"},
        {"\"txNativeMax\":2700000", "\"txNativeMax\":2700001"},
        {"\"nativePerGas\":100", "\"nativePerGas\":101"},
        {"\"gasPerPubdataByte\":16", "\"gasPerPubdataByte\":17"},
        {"\"baseFeeMin\":\"0x7\"", "\"baseFeeMin\":\"0x8\""},
        {"\"baseFee\":\"0x3b9aca00\"", "\"baseFee\":\"0x3b9aca01\""},
        {"0xfeee00", "0xfeee01"},
        {"\"blocksMin\":16", "\"blocksMin\":17"},
        {"\"blocksMax\":64", "\"blocksMax\":65"},
        {"\"msMax\":120000", "\"msMax\":120001"},
        {"\"nativeMax\":2000000000", "\"nativeMax\":2000000001"},
        {"\"bytesMax\":700000", "\"bytesMax\":700001"},
        {"\"stake\":100", "\"stake\":101"},
        {"\"development\":true", "\"development\":false"},
        {"\"0xdead\"", "\"0xdeae\""},
        {"\"0x60005400\"", "\"0x60005401\""},
        {"\"nonce\":1", "\"nonce\":2"},
    };
    static struct node_genesis a, b;
    struct node_genesis_error e;
    char *text = base_text();
    cr_assert_eq(parse(&a, text, &e), TD_OK, "%s", e.text);
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        char *other = with(text, changes[i][0], changes[i][1]);
        cr_assert_eq(parse(&b, other, &e), TD_OK, "%s: %s", changes[i][1], e.text);
        cr_expect(!td_hash_eq(&a.genesis_hash, &b.genesis_hash), "%s", changes[i][1]);
        node_genesis_free(&b);
        free(other);
    }
    node_genesis_free(&a);
    free(text);
}

struct bad {
    const char *from, *to, *said;
    enum td_error err;
};

static const struct bad BAD[] = {
    {"{", "[", "2:11: ", TD_E_MALFORMED},
    {"\"version\":1", "\"version\":3", "version: 3 is not in 1 .. 2", TD_E_RANGE},
    {"\"version\":1", "\"version\":2", "nativeLimit: belongs to version 1", TD_E_MALFORMED},
    {"\"deltaMs\"", "\"dataTarget\":1024,\"deltaMs\"", "dataTarget: belongs to version 2",
     TD_E_MALFORMED},
    {"\"version\":1", "\"version\":\"1\"", "version: not a whole number", TD_E_MALFORMED},
    {"\"version\":1,", "\"version\":1,\"version\":1,", "duplicate", TD_E_MALFORMED},
    {"\"deltaMs\"", "\"deltams\"", "deltams: unknown field", TD_E_MALFORMED},
    {"\"deltaMs\":250,", "", "deltaMs: missing", TD_E_MALFORMED},
    {"\"deltaMs\":250", "\"deltaMs\":0", "deltaMs: 0 is not in 1 .. 3600000", TD_E_RANGE},
    {"\"deltaMs\":250", "\"deltaMs\":-1", "deltaMs: -1 is not", TD_E_RANGE},
    {"\"deltaMs\":250", "\"deltaMs\":2.5", "deltaMs: not a whole number", TD_E_MALFORMED},
    {"1700000000000", "99999999999999999999", "timestampMs: 9999", TD_E_RANGE},
    {"\"epochLength\":3600", "\"epochLength\":63", "epochLength: 63 is not in 64", TD_E_RANGE},
    {"\"validatorsMax\":128", "\"validatorsMax\":257", "not in 1 .. 256", TD_E_RANGE},
    {"\"validatorsMax\":128", "\"validatorsMax\":2", "validators: has to name 1 to 2", TD_E_RANGE},
    {"\"maxBlockTxs\":16384", "\"maxBlockTxs\":16385", "not in 1 .. 16384", TD_E_RANGE},
    {"\"maxBlockBytes\":2097152", "\"maxBlockBytes\":2097153", "maxBlockBytes", TD_E_RANGE},
    {"\"maxBlockBytes\":2097152", "\"maxBlockBytes\":131071", "maxBlockBytes", TD_E_RANGE},
    {"\"gasLimit\":30000000", "\"gasLimit\":21000", "gasLimit: 21000 is not in 676360", TD_E_RANGE},
    {"\"nativeLimit\":5000000", "\"nativeLimit\":1", "native limit does not hold", TD_E_RANGE},
    {"\"nativePerGas\":100", "\"nativePerGas\":0", "nativePerGas: 0 is not in 1", TD_E_RANGE},
    {"\"baseFee\":\"0x3b9aca00\"", "\"baseFee\":\"0x6\"", "base fee below", TD_E_RANGE},
    {"\"baseFee\":\"0x3b9aca00\"", "\"baseFee\":\"7x\"", "baseFee: \"7x\" is not an",
     TD_E_MALFORMED},
    {"0xfeee00", "0x000000", "fee vault is zero", TD_E_RANGE},
    {"0xfeee00", "feee00", "feeVault: not an address", TD_E_MALFORMED},
    {"\"blocksMin\":16", "\"blocksMin\":65", "batch.blocksMax: 64 is not in 65", TD_E_RANGE},
    {"\"blocksMin\":16", "\"min\":16", "batch.min: unknown", TD_E_MALFORMED},
    {"\"contract\"", "\"contact\"", "l1.contact: unknown", TD_E_MALFORMED},
    {"\"validators\":[", "\"validators\":[1,", "validators[0]: not an object", TD_E_MALFORMED},
    {"\"stake\":100", "\"stake\":0", "validators[0].stake: 0 is not", TD_E_RANGE},
    {"\"stake\":100", "\"stake\":4611686018427387903", "total stake", TD_E_RANGE},
    {"\"stake\":100", "\"steak\":100", "validators[0].steak: unknown", TD_E_MALFORMED},
    {"\"port\":30645", "\"port\":65536", "validators[0].port", TD_E_RANGE},
    {"127.0.0.1", "127.\\n.1", "validators[0].host", TD_E_MALFORMED},
    {"\"key\":\"0x02", "\"key\":\"0x05", "validators[0].key: not a compressed", TD_E_MALFORMED},
    {"\"key\":\"0x02", "\"key\":\"0x03", "key: is another", TD_E_MALFORMED},
    {"\"key\":\"0x02", "\"key\":\"0x", "key: not 33 bytes", TD_E_MALFORMED},
    {"\"development\":true,", "", "development: missing", TD_E_MALFORMED},
    {"\"development\":true", "\"development\":1", "development: neither", TD_E_MALFORMED},
    {"\"0xab00000000000000000000000000000000000001\":", "\"0xab\":", "alloc.0xab: not an address",
     TD_E_MALFORMED},
    {"\"0xab00000000000000000000000000000000000001\":",
     "\"0x0000000000000000000000000000000000008001\":", "the system writes", TD_E_RANGE},
    {"\"0xab00000000000000000000000000000000000001\":",
     "\"0x0000F90827F1C53a10cb7A02335B175320002935\":", "the system writes", TD_E_RANGE},
    {"\"0xab00000000000000000000000000000000000001\":",
     "\"0xab00000000000000000000000000000000000002\":{\"balance\":\"0x1\",\"nonce\":0,\"code\":"
     "\"0x\",\"storage\":{}},\"0xAB00000000000000000000000000000000000002\":",
     "02: is listed twice", TD_E_MALFORMED},
    {"\"0x60005400\"", "\"0x600054000\"", ".code: not bytes", TD_E_MALFORMED},
    {"\"0x60005400\"", "\"0xef005400\"", "begins with 0xef", TD_E_RANGE},
    {"\"nonce\":1,\"code\":\"0x60005400\"", "\"nonce\":0,\"code\":\"0x\"", "storage but neither",
     TD_E_RANGE},
    {"\"0xdead\"", "\"dead\"", "slot and value are hex", TD_E_MALFORMED},
    {"\"0x7\":\"0x1\"", "\"0x00\":\"0x1\"", "storage: one slot is listed twice", TD_E_MALFORMED},
    {"\"balance\":\"0x", "\"balance\":\"0x1000000000000000000000", "balance: above 2^128",
     TD_E_RANGE},
    {"\"name\":\"devnet\"",
     "\"name\":\"0123456789012345678901234567890123456789012345678901234567890123\"",
     "name: too long", TD_E_RANGE},
};

static void expect_refused(const struct bad *list, size_t count)
{
    static struct node_genesis g;
    char *text = base_text();
    for (size_t i = 0; i < count; i++) {
        struct node_genesis_error e;
        char *bad = with(text, list[i].from, list[i].to);
        enum td_error err = parse(&g, bad, &e);
        cr_expect_eq(err, list[i].err, "%s: %d, %s", list[i].to, err, e.text);
        cr_expect_not_null(strstr(e.text, list[i].said), "%s: %s", list[i].to, e.text);
        cr_expect_null(g.arena.base, "nothing is held");
        free(bad);
    }
    free(text);
}

Test(genesis, each_check_refuses_with_the_place)
{
    expect_refused(BAD, sizeof BAD / sizeof BAD[0]);
}

Test(genesis, version_2_has_bounds_of_its_own)
{
    static const struct bad LIST[] = {
        {"\"nativeTarget\":80000000,", "", "nativeTarget: missing", TD_E_MALFORMED},
        {"\"dataTarget\":196608,", "", "dataTarget: missing", TD_E_MALFORMED},
        {":80000000", ":131071", "nativeTarget: 131071 is not in 131072 ..", TD_E_RANGE},
        {":196608", ":1023", "dataTarget: 1023 is not in 1024 ..", TD_E_RANGE},
        {"Gas\":32", "Gas\":19", "nativePerGas: 19 is not in 20 ..", TD_E_RANGE},
        {"Byte\":16", "Byte\":101", "gasPerPubdataByte: 101 is not in 0 .. 100", TD_E_RANGE},
        {":2097152", ":131072", "maxBlockBytes: 131072 is not in 135172", TD_E_RANGE},
        {"\"dataTarget\"", "\"datatarget\"", "datatarget: unknown field", TD_E_MALFORMED},
        {"\"deltaMs\"", "\"txNativeMax\":1,\"deltaMs\"", "txNativeMax: belongs to version 1",
         TD_E_MALFORMED},
    };
    genesis_version = 2;
    expect_refused(LIST, sizeof LIST / sizeof LIST[0]);
}

Test(genesis, version_2_binds_its_targets)
{
    static const char *const changes[][2] = {{":80000000", ":131072"}, {":196608", ":1024"}};
    static struct node_genesis a, b;
    struct node_genesis_error e;
    genesis_version = 2;
    char *development = base_text();
    char *text = with(development, "\"development\":true", "\"development\":false");
    cr_assert_eq(parse(&a, text, &e), TD_OK, "%s", e.text);
    cr_expect(a.version == 2 && bft_header_version(&a.header) == 2);
    cr_expect(a.native_target == 80000000 && a.data_target == 196608);
    cr_expect_eq(a.params.gas_limit, 30000000);
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        char *other = with(text, changes[i][0], changes[i][1]);
        cr_assert_eq(parse(&b, other, &e), TD_OK, "%s", e.text);
        cr_expect(!td_hash_eq(&a.config_hash, &b.config_hash));
        node_genesis_free(&b);
        free(other);
    }
    node_genesis_free(&a);
    free(text);
    free(development);
}

Test(genesis, a_chain_that_is_proven_has_blocks_that_fit_a_proof)
{
    static struct node_genesis g;
    struct node_genesis_error e;
    char *text = base_text(), limit[64];
    for (uint32_t above = 0; above < 2; above++) {
        snprintf(limit, sizeof limit, "\"nativeLimit\":%llu",
                 (unsigned long long)EXEC_NATIVE_PROVEN_MAX + above);
        char *development = with(text, "\"nativeLimit\":5000000", limit);
        char *proven = with(development, "\"development\":true", "\"development\":false");
        cr_expect_eq(parse(&g, development, &e), TD_OK, "%s", e.text);
        node_genesis_free(&g);
        cr_expect_eq(parse(&g, proven, &e), above == 0 ? TD_OK : TD_E_RANGE, "%s", e.text);
        if (above == 0)
            node_genesis_free(&g);
        else
            cr_expect_not_null(strstr(e.text, "nativeLimit: above 5077880"), "%s", e.text);
        free(development);
        free(proven);
    }
    free(text);
}

Test(genesis, what_is_no_json_is_refused)
{
    static struct node_genesis g;
    struct node_genesis_error e;
    size_t deep = 1000000;
    char *nested = malloc(deep + 1);
    memset(nested, '[', deep);
    nested[deep] = '\0';
    cr_expect_eq(parse(&g, nested, &e), TD_E_MALFORMED);
    cr_expect_eq(parse(&g, "", &e), TD_E_MALFORMED);
    cr_expect_eq(parse(&g, "[]", &e), TD_E_MALFORMED);
    cr_expect_not_null(strstr(e.text, "not an object"), "%s", e.text);
    cr_expect_eq(node_genesis_parse(&g, td_bytes_of(nested, NODE_GENESIS_BYTES_MAX + 1u), &e),
                 TD_E_LIMIT);
    free(nested);
}

Test(genesis, files)
{
    static struct node_genesis g;
    struct node_genesis_error e;
    char path[] = "/tmp/td_genesis_XXXXXX";
    int fd = mkstemp(path);
    char *text = base_text();
    char *bad = with(text, "250", "0");
    cr_assert_eq(write(fd, bad, strlen(bad)), (ssize_t)strlen(bad));
    cr_expect_eq(node_genesis_load(&g, path, &e), TD_E_RANGE);
    cr_expect_eq(strncmp(e.text, path, strlen(path)), 0, "%s", e.text);
    cr_assert_eq(ftruncate(fd, 0), 0);
    cr_assert_eq(pwrite(fd, text, strlen(text), 0), (ssize_t)strlen(text));
    cr_expect_eq(node_genesis_load(&g, path, &e), TD_OK, "%s", e.text);
    node_genesis_free(&g);
    close(fd);
    unlink(path);
    cr_expect_eq(node_genesis_load(&g, path, &e), TD_E_NOTFOUND);
    cr_expect_eq(node_genesis_load(&g, "/", &e), TD_E_IO);
    free(bad);
    free(text);
}

Test(genesis, consensus_takes_its_configuration)
{
    static struct node_genesis g;
    static struct bft_config config;
    static const struct bft_restore nothing;
    struct bft_replica *r;
    genesis_parsed(&g);
    node_genesis_bft(&g, &config, &g.set.v[1].addr);
    void *region = aligned_alloc(64, (bft_footprint(&config) + 63u) & ~(size_t)63u);
    cr_assert_eq(bft_init(&r, region, &config, &nothing), TD_OK);
    cr_expect_eq(config.delta_ns, 250000000);
    free(region);
    node_genesis_free(&g);
}

/* ---- findings */

static struct node_genesis_report report;

static bool reported(enum node_finding_level level, const char *part)
{
    for (uint32_t i = 0; i < node_genesis_kept(&report, level); i++)
        if (strstr(report.text[level][i], part) != NULL)
            return true;
    return false;
}

/* The base file with each pair's replacement, read into `report`; the caller frees *g. */
static enum td_error read_with(struct node_genesis *g, const char *const (*changes)[2],
                               size_t count)
{
    char *text = base_text();
    for (size_t i = 0; i < count; i++) {
        char *next = with(text, changes[i][0], changes[i][1]);
        free(text);
        text = next;
    }
    const enum td_error err = node_genesis_read_text(g, &report, td_bytes_of_text(text), 0);
    free(text);
    return err;
}

Test(genesis, all_mistakes_are_reported_at_once)
{
    static struct node_genesis g;
    static const char *const CHANGES[][2] = {
        {"\"deltaMs\":250", "\"deltaMs\":0"},
        {"\"epochLength\":3600", "\"epochlength\":3600"},
        {"\"gasLimit\":30000000", "\"gasLimit\":\"30000000\""},
        {"0xfeee00", "0x000000"},
        {"\"stake\":100", "\"stake\":[{\"a\":[]},{}]"},
        {"\"0x60005400\"", "\"0xef00\""},
    };
    cr_assert_neq(read_with(&g, CHANGES, 6), TD_OK);
    cr_expect_eq(report.count[NODE_FINDING_INVALID], 7);
    cr_expect(reported(NODE_FINDING_INVALID, "deltaMs: 0 is not in 1 .. 3600000"));
    cr_expect(reported(NODE_FINDING_INVALID, "unknown field; did you mean epochLength?"));
    cr_expect(reported(NODE_FINDING_INVALID, "epochLength: missing; a whole number in 64 .."));
    cr_expect(reported(NODE_FINDING_INVALID, "gasLimit: not a whole number in 676360 .."));
    cr_expect(reported(NODE_FINDING_INVALID, "feeVault: fee vault is zero"));
    cr_expect(reported(NODE_FINDING_INVALID, "validators[0].stake: not a whole number"));
    cr_expect(reported(NODE_FINDING_INVALID, "begins with 0xef"));
}

Test(genesis, doubtful_files_load_with_findings)
{
    static struct node_genesis g;
    static const struct {
        const char *change[2][2], *said;
        enum node_finding_level level;
    } CASES[] = {
        {{{"0xfeee00", "0xFeeE0a"}, {"{", "{"}}, "EIP-55", NODE_FINDING_UNSAFE},
        {{{"0xfeee000000000000000000000000000000000000",
           "0x8626f6940e2eb28930efb4cef49b2d1f2c9c1199"},
          {"true", "false"}},
         "feeVault: 0x8626f6940E2eb28930eFb4CeF49B2d1F2C9C1199 has a published",
         NODE_FINDING_UNSAFE},
        {{{"\"alloc\":{",
           "\"alloc\":{\"0000000000000000000000000000000000000000\":{\"balance\":1},"},
          {"true", "false"}},
         "zero address",
         NODE_FINDING_UNSAFE},
        {{{"271828", "31337"}, {"true", "false"}}, "replayed", NODE_FINDING_UNSAFE},
        {{{"{", "{"}, {"{", "{"}}, "at least 4 validators", NODE_FINDING_UNDEPLOYABLE},
        {{{":128", ":3"}, {"{", "{"}}, "validatorsMax: 3", NODE_FINDING_UNDEPLOYABLE},
        {{{"1700000000000", "1700000000"}, {"{", "{"}}, "like seconds", NODE_FINDING_WARNING},
        {{{"1700000000000", "170000000000000"}, {"{", "{"}}, "microseconds", NODE_FINDING_WARNING},
        {{{"127.0.0.1", "0.0.0.0"}, {"{", "{"}}, "cannot be dialled", NODE_FINDING_WARNING},
        {{{"0xfeee000000000000000000000000000000000000",
           "0x4200000000000000000000000000000000000011"},
          {"{", "{"}},
         "feeVault: 0x4200000000000000000000000000000000000011 is a predeploy of the OP Stack",
         NODE_FINDING_WARNING},
        {{{"\"alloc\":{",
           "\"alloc\":{\"0000000000000000000000000000000000000004\":{\"balance\":2},"},
          {"{", "{"}},
         "is a precompile, where nobody can spend",
         NODE_FINDING_WARNING},
        {{{"\"alloc\":{",
           "\"alloc\":{\"0000000000000000000000000000000000008004\":{\"code\":\"0x00\"},"},
          {"{", "{"}},
         "8004 has code or storage",
         NODE_FINDING_WARNING},
        {{{"\"alloc\":{", "\"alloc\":{\"0000000000000000000000000000000000008005\":{\"nonce\":1,"
                          "\"storage\":{\"0x01\":\"0x01\"}},"},
          {"{", "{"}},
         "8005 has code or storage",
         NODE_FINDING_WARNING},
        {{{"\"alloc\":{",
           "\"alloc\":{\"4200000000000000000000000000000000000016\":{\"code\":\"0x00\"},"},
          {"\"baseFeeMin\":\"0x7\"", "\"baseFeeMin\":0"}},
         "baseFeeMin: at 0",
         NODE_FINDING_UNSAFE},
        {{{":31337", ":1"}, {"{", "{"}}, "mainnet", NODE_FINDING_WARNING},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        cr_expect_eq(read_with(&g, CASES[i].change, 2), TD_OK, "%s", report.text[0][0]);
        cr_expect(reported(CASES[i].level, CASES[i].said), "%s", CASES[i].said);
        cr_expect_eq(memcmp(g.findings, &report, sizeof report), 0);
        node_genesis_free(&g);
    }
    cr_assert_eq(read_with(&g, NULL, 0), TD_OK);
    cr_expect_eq(report.count[NODE_FINDING_UNSAFE], 0);
    node_genesis_free(&g);
}

#define WHO "cd00000000000000000000000000000000000001"
#define WORD(last) "00000000000000000000000000000000000000000000000000000000000000" last

Test(genesis, accounts_as_geth_writes_them_are_the_same_chain)
{
    static struct node_genesis a, b;
    static const char *const FORMS[] = {
        "\"0x" WHO "\":{\"balance\":\"0xde0b6b3a7640000\",\"nonce\":16,\"code\":\"0x\","
        "\"storage\":{\"0x1\":\"0x2\"}}",
        "\"" WHO "\":{\"balance\":\"1000000000000000000\",\"nonce\":\"0x10\","
        "\"storage\":{\"0x" WORD("01") "\":\"0x" WORD("02") "\",\"0x05\":\"0x00\"}}",
        "\"0x" WHO "\":{\"b\\u0061lance\":1000000000000000000,\"nonce\":\"16\",\"code\":null,"
        "\"storage\":{\"" WORD("01") "\":\"" WORD("02") "\"}}",
        "\"0x" WHO "\":{\"storage\":{\"0x1\":\"0x2\"},\"code\":\"\",\"nonce\":16,"
        "\"balance\":\"1ether\"}",
    };
    for (size_t i = 0; i < sizeof FORMS / sizeof FORMS[0]; i++) {
        char alloc[600];
        snprintf(alloc, sizeof alloc, "\"alloc\":{%s,", FORMS[i]);
        const char *const change[1][2] = {{"\"alloc\":{", alloc}};
        cr_assert_eq(read_with(i == 0 ? &a : &b, change, 1), TD_OK, "%s", report.text[0][0]);
        cr_expect(i == 0 || td_hash_eq(&a.genesis_result, &b.genesis_result), "%zu", i);
        node_genesis_free(&b);
    }
    node_genesis_free(&a);
}

Test(genesis, every_truncation_and_broken_syntax_is_refused)
{
    static struct node_genesis g;
    static const char *const BROKEN[][1][2] = {
        {{":250", ":0250"}}, {{":250", ":0xfa"}},      {{":250,", ":250,,"}}, {{":250,", ":250"}},
        {{"devnet", "\\x"}}, {{"devnet", "\\u0000"}},  {{"true", "True"}},    {{"{", "{/**/"}},
        {{"\n}", "}{}"}},    {{"700000}", "700000,}"}}};
    char *text = base_text();
    for (size_t len = 0; len < (size_t)(strrchr(text, '}') - text); len++)
        cr_assert_eq(node_genesis_read_text(&g, &report, td_bytes_of(text, len), 0), TD_E_MALFORMED,
                     "%zu", len);
    for (size_t i = 0; i < sizeof BROKEN / sizeof BROKEN[0]; i++)
        cr_expect_eq(read_with(&g, BROKEN[i], 1), TD_E_MALFORMED, "%s", BROKEN[i][0][1]);
    free(text);
}

/* The reference is the executor: one block's state, closed like any other. */
Test(genesis, the_state_is_what_a_block_would_leave)
{
    enum { COUNT = 300 };
    static struct node_genesis g;
    static struct node_genesis_account accounts[COUNT];
    static struct node_genesis_slot slots[COUNT][2];
    static struct node_ledger direct, block;
    static const uint8_t CODE[] = {0x60, 0x00, 0x54, 0x00, 0x01};
    const struct node_ledger_limits limits = {2048, 4u << 20, 64u << 20};
    genesis_of(&g);
    g.accounts = accounts;
    g.account_count = COUNT;
    cr_assert_eq(node_ledger_new(&direct, &limits), TD_OK);
    cr_assert_eq(node_ledger_new(&block, &limits), TD_OK);
    cr_assert_eq(node_ledger_genesis_begin(&block), TD_OK);
    for (uint32_t i = 0; i < COUNT; i++) { /* every tenth is empty */
        struct node_genesis_account *a = &accounts[i];
        *a = (struct node_genesis_account){.addr = {{0xaa, (uint8_t)(i >> 8), (uint8_t)i}},
                                           .balance = exec_u256_of(i % 2u),
                                           .code = td_bytes_of(CODE, i % 5u),
                                           .nonce = i % 5u / 3u,
                                           .slots = slots[i],
                                           .slot_count = i % 5u / 2u};
        exec_state_set_balance(block.genesis, &a->addr, &a->balance);
        exec_state_set_nonce(block.genesis, &a->addr, a->nonce);
        if (a->code.len > 0)
            exec_state_set_code(block.genesis, &a->addr, a->code);
        for (uint32_t k = 0; k < a->slot_count; k++) {
            slots[i][k] = (struct node_genesis_slot){exec_u256_of(k), exec_u256_of(i)};
            exec_state_sstore(block.genesis, &a->addr, &slots[i][k].slot, &slots[i][k].value);
        }
    }
    cr_assert_eq(node_ledger_genesis_end(&block), TD_OK);
    cr_assert_eq(node_genesis_state(&g, &direct), TD_OK);
    cr_expect(td_p2_digest_eq(&direct.cursor.tree_root, &block.cursor.tree_root));
    cr_expect_eq(direct.cursor.leaf_count, block.cursor.leaf_count);
    cr_expect_eq(direct.slots.count, block.slots.count);
    cr_expect_eq(direct.codes.count, block.codes.count);
    cr_assert_eq(direct.accounts.count, block.accounts.count);
    for (uint32_t i = 0; i < block.accounts.count; i++) {
        const struct node_ledger_account *a = node_ledger_account_at(&block, i);
        const struct exec_state_account both = {.original = a->data,
                                                .now = *node_ledger_account(&direct, &a->key.addr)};
        cr_expect(!node_ledger_account_changed(&both), "%u", i);
    }
    node_ledger_free(&direct);
    node_ledger_free(&block);
}

/* ---- what people type */

Test(typed, amounts)
{
    static const char *const GOOD[][3] = {
        {"32ether", "32000000000000000000", "32ether"},
        {"1.5gwei", "1500000000", "1500000000wei"},
        {"0.25 ETH", "250000000000000000", "0.25ether"},
        {".5ether", "500000000000000000", "0.5ether"},
        {"1.000000000000000001000ether", "1000000000000000001", "1.000000000000000001ether"},
        {"1000", "1000", "1000wei"},
        {"0x3E8", "1000", "1000wei"},
        {"0x" WORD("00") "1aBcDeF0123456789", "30826557812586669961", "30.826557812586669961ether"},
        {"0", "0", "0wei"}};
    static const char *const BAD_AMOUNTS[] = {"",
                                              "ether",
                                              "-1",
                                              "1.5",
                                              "1.5wei",
                                              "1.0000000001gwei",
                                              "1,5ether",
                                              "1.ether",
                                              "1e18",
                                              "0x",
                                              "1 ",
                                              " 1",
                                              "32ethers",
                                              "0x1ether",
                                              "0x1" WORD("00"),
                                              "1" WORD("00") "ether"};
    char text[NODE_AMOUNT_TEXT_BYTES];
    struct td_wei v;
    for (size_t i = 0; i < sizeof GOOD / sizeof GOOD[0]; i++) {
        cr_assert_null(node_amount_parse(&v, GOOD[i][0]), "%s", GOOD[i][0]);
        td_wei_print(text, &v);
        cr_expect_str_eq(text, GOOD[i][1]);
        node_amount_print(text, &v);
        cr_expect_str_eq(text, GOOD[i][2]);
    }
    for (size_t i = 0; i < sizeof BAD_AMOUNTS / sizeof BAD_AMOUNTS[0]; i++)
        cr_expect_not_null(node_amount_parse(&v, BAD_AMOUNTS[i]), "%s", BAD_AMOUNTS[i]);
}

Test(typed, addresses)
{
    struct td_addr a;
    cr_expect_null(node_address_parse(&a, "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"));
    cr_expect_null(node_address_parse(&a, "0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed"));
    cr_expect(
        strstr(node_address_parse(&a, "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee"), "EIP-55"));
    cr_expect(strstr(node_address_parse(&a, "0x0000000000000000000000000000000000000000"), "zero"));
    cr_expect(strstr(node_address_parse(&a, "0x5aAeb6"), "40 hex digits"));
}

Test(genesis, profile_and_ordering_are_hints_that_survive_writing)
{
    static struct node_genesis plain, hinted, again;
    struct node_genesis_error e;
    size_t len;
    char *text = base_text();
    char *with_hints =
        with(text, "\"version\"", "\"profile\":\"single\",\"ordering\":\"arrival\",\"version\"");
    cr_assert_eq(parse(&plain, text, &e), TD_OK, "%s", e.text);
    cr_assert_eq(parse(&hinted, with_hints, &e), TD_OK, "%s", e.text);
    cr_expect(td_hash_eq(&plain.config_hash, &hinted.config_hash));
    char *written = genesis_text(&hinted, &len);
    cr_assert_eq(parse(&again, written, &e), TD_OK, "%s", e.text);
    cr_expect(again.profile == NODE_PROFILE_SINGLE && again.ordering == NODE_ORDERING_ARRIVAL);
    node_genesis_free(&again);
    static const char *const WRONG[][3] = {
        {"\"single\"", "\"Single\"", "profile: neither"},
        {"\"arrival\"", "\"\"", "ordering: neither"},
        {"\"arrival\"", "null", "ordering: not a string"},
        {"\"profile\"", "\"ordering\":\"tip\",\"profile\"", "duplicate"}};
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        char *bad = with(with_hints, WRONG[i][0], WRONG[i][1]);
        cr_expect_eq(parse(&again, bad, &e), TD_E_MALFORMED);
        cr_expect_not_null(strstr(e.text, WRONG[i][2]), "%s", e.text);
        free(bad);
    }
    node_genesis_free(&plain);
    node_genesis_free(&hinted);
    free(text);
    free(with_hints);
    free(written);
}

Test(genesis, the_profile_fast_scales_the_defaults_that_count_blocks)
{
    static struct node_genesis g;
    struct node_config c;
    node_genesis_defaults(&g);
    node_profile_apply(&g, NODE_PROFILE_FAST);
    node_config_init(&c);
    node_profile_configure(&c, &g);
    cr_expect_eq(node_config_number(&c, NODE_OPT_L1_MAX_LAG_BLOCKS), 43200);
    cr_expect_eq(node_config_number(&c, NODE_OPT_PROVER_BATCH_BLOCKS), 1200);
    cr_expect_eq(node_config_number(&c, NODE_OPT_STORAGE_SNAPSHOT_BLOCKS), 4096);
    cr_expect_eq(node_config_number(&c, NODE_OPT_SEQUENCER_BLOCK_GAP), 0);
    node_config_reset(&c);
}

Test(genesis, the_time_to_a_proof_is_a_hint_whose_default_is_an_hour_outside_development)
{
    static struct node_genesis plain, hinted, again;
    struct node_genesis_error e;
    size_t len;
    char *text = base_text();
    char *named = with(text, "\"version\"", "\"provenWithinMs\":900000,\"version\"");
    char *too_long = with(named, "900000,", "39600001,");
    cr_assert_eq(parse(&plain, text, &e), TD_OK, "%s", e.text);
    cr_assert_eq(parse(&hinted, named, &e), TD_OK, "%s", e.text);
    cr_expect(td_hash_eq(&plain.config_hash, &hinted.config_hash));
    cr_expect_neq(parse(&again, too_long, &e), TD_OK);
    cr_expect_not_null(strstr(e.text, "provenWithinMs"), "%s", e.text);
    char *written = genesis_text(&hinted, &len);
    cr_assert_eq(parse(&again, written, &e), TD_OK, "%s", e.text);
    cr_expect_eq(node_profile_proven_within_s(&again), 900);
    plain.development = true;
    cr_expect_eq(node_profile_proven_within_s(&plain), 0);
    plain.development = false;
    cr_expect_eq(node_profile_proven_within_s(&plain), 3600);
    node_genesis_free(&plain);
    node_genesis_free(&hinted);
    node_genesis_free(&again);
    free(text);
    free(named);
    free(too_long);
    free(written);
}

Test(genesis, the_profile_replaces_defaults_and_nothing_that_an_operator_chose)
{
    static struct node_genesis g;
    struct node_config c;
    struct node_config_error why;
    node_genesis_defaults(&g);
    node_profile_apply(&g, NODE_PROFILE_SINGLE);
    g.ordering = NODE_ORDERING_ARRIVAL;
    cr_expect(g.block_interval_ms == 0 && g.epoch_length == 65536 && g.batch_blocks_max == 65536);
    node_config_init(&c);
    cr_assert_eq(
        node_config_file(&c, &why, "tandem.toml",
                         td_bytes_of_text("l1.max_lag_blocks = 10800\nprover.max_lag_blocks = 7\n"
                                          "mempool.ordering = \"tip\"\n")),
        TD_OK, "%s", why.text);
    cr_assert_eq(node_config_flag(&c, &why, "mempool.idle_wait", "200ms"), TD_OK);
    node_profile_configure(&c, &g);
    cr_expect_eq(node_config_number(&c, NODE_OPT_L1_MAX_LAG_BLOCKS), 10800);
    cr_expect_eq(node_config_number(&c, NODE_OPT_PROVER_BATCH_BLOCKS), 60000);
    cr_expect_eq(node_config_number(&c, NODE_OPT_PROVER_MAX_LAG_BLOCKS), 7);
    cr_expect_eq(node_config_number(&c, NODE_OPT_MEMPOOL_IDLE_WAIT), 200000000);
    cr_expect_eq(node_config_number(&c, NODE_OPT_SEQUENCER_BLOCK_GAP), 5000000);
    cr_expect_eq(node_config_number(&c, NODE_OPT_SEQUENCER_GAS_PER_SECOND), 30000000);
    cr_expect_str_eq(node_config_text(&c, NODE_OPT_MEMPOOL_ORDERING), "tip");
    node_config_reset(&c);
}
