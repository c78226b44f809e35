#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/text.h"
#include "chain/genesis/reader.h"
#include "common/config/suggest.h"
#include "common/config/typed.h"

#define COUNT(list) ((uint32_t)(sizeof(list) / sizeof(list)[0]))

/* ---- values */

bool node_read_kind(struct node_reader *r, const char *path, enum node_token kind)
{
    const enum node_token token = node_scan_value(&r->scan);
    if (token == kind)
        return true;
    node_scan_skip(&r->scan, token);
    if (r->scan.err == TD_OK)
        node_genesis_refuse(r->report, TD_E_MALFORMED, "%s%snot %s", path,
                            path[0] == '\0' ? "" : ": ",
                            kind == NODE_TOKEN_OBJECT   ? "an object"
                            : kind == NODE_TOKEN_ARRAY  ? "an array"
                            : kind == NODE_TOKEN_STRING ? "a string"
                                                        : "a whole number");
    return false;
}

bool node_read_text(struct node_reader *r, const char *path, char *out, size_t cap)
{
    if (!node_read_kind(r, path, NODE_TOKEN_STRING))
        return false;
    return node_genesis_set_text(r->report, path, r->scan.text, out, cap);
}

bool node_genesis_set_text(struct node_genesis_report *report, const char *key, const char *text,
                           char *out, size_t cap)
{
    const size_t len = strlen(text);
    if (len >= cap) {
        node_genesis_refuse(report, TD_E_RANGE, "%s: too long: at most %zu characters", key,
                            cap - 1u);
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        if (text[i] >= 0x20 && text[i] <= 0x7e)
            continue;
        node_genesis_refuse(report, TD_E_MALFORMED,
                            "%s: has a character that is not printable ASCII", key);
        return false;
    }
    memcpy(out, text, len + 1u);
    return true;
}

bool node_check_address(struct node_genesis_report *report, const char *path, const char *text,
                        struct td_addr *out)
{
    struct td_addr checked;
    const size_t len = strlen(text);
    if (td_hex_decode_fixed(out->b, sizeof out->b, TD_HEX_PREFIXED, text, len) != TD_OK) {
        node_genesis_refuse(report, TD_E_MALFORMED, "%s: not an address: 0x and 40 hex digits",
                            path);
        return false;
    }
    if (strpbrk(text, "ABCDEF") != NULL && td_addr_parse(&checked, text, len) != TD_OK)
        node_genesis_note(report, NODE_FINDING_UNSAFE, "%s: %s %s", path,
                          strstr(path, text + 2) != NULL ? "the address" : text,
                          node_address_parse(&checked, text));
    return true;
}

bool node_check_number(struct node_genesis_report *report, const char *path, const char *digits,
                       uint64_t least, uint64_t most, uint64_t *out)
{
    char *end;
    errno = 0;
    const long long value = strtoll(digits, &end, 10);
    if (end == digits || *end != '\0') {
        node_genesis_refuse(report, TD_E_MALFORMED,
                            "%s: not a whole number in %" PRIu64 " .. %" PRIu64, path, least, most);
        return false;
    }
    if (errno != 0 || value < 0 || (uint64_t)value < least || (uint64_t)value > most) {
        node_genesis_refuse(report, TD_E_RANGE, "%s: %.23s is not in %" PRIu64 " .. %" PRIu64, path,
                            digits, least, most);
        return false;
    }
    *out = (uint64_t)value;
    return true;
}

bool node_check_amount(struct node_genesis_report *report, const char *path, const char *text,
                       struct exec_u256 *out)
{
    struct td_wei wei;
    const char *why = node_amount_parse(&wei, text);
    memcpy(out->w, wei.limb, sizeof out->w);
    if (why != NULL)
        node_genesis_refuse(report, TD_E_MALFORMED, "%s: \"%.40s\" %s", path, text, why);
    else if ((out->w[2] | out->w[3]) != 0)
        node_genesis_refuse(report, TD_E_RANGE, "%s: above 2^128 - 1 wei", path);
    return why == NULL && (out->w[2] | out->w[3]) == 0;
}

/* ---- keys */

static _Thread_local const char *const *suggested; /* node_suggest has no context argument */

static const char *suggested_name(size_t index)
{
    return suggested[index];
}

uint32_t node_read_key(struct node_reader *r, char path[NODE_PATH_TEXT_BYTES], const char *prefix,
                       const char *const *names, uint32_t count, uint32_t *seen)
{
    uint32_t i = 0;
    while (i < count && strcmp(r->scan.key, names[i]) != 0)
        i++;
    /* Not by snprintf, since this runs for each account. */
    path[0] = '\0';
    strncat(path, prefix, 60);
    if (path[0] != '\0')
        strncat(path, ".", 2);
    strncat(path, r->scan.key, 60);
    if (i < count && (*seen >> i & 1u) == 0) {
        *seen |= 1u << i;
        return i;
    }
    if (i < count) {
        node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: duplicate key", path);
    } else {
        const bool shown = r->report->count[NODE_FINDING_INVALID] < NODE_FINDINGS_KEPT;
        suggested = names;
        const size_t near = shown ? node_suggest(r->scan.key, suggested_name, count) : count;
        node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: unknown field%s%s%s", path,
                            near < count ? "; did you mean " : "", near < count ? names[near] : "",
                            near < count ? "?" : "");
    }
    node_scan_skip(&r->scan, node_scan_value(&r->scan));
    return count;
}

/* ---- validators */

enum { ADDRESS, KEY, STAKE, TRANSPORT, HOST, PORT, OWNER, REGISTRATION, NAME };
static const char *const VALIDATOR_KEYS[] = {
    "address", "key", "stake", "transport", "host", "port", "owner", "registration", "name"};

static bool read_bytes(struct node_reader *r, const char *path, uint8_t *out, size_t len)
{
    if (!node_read_kind(r, path, NODE_TOKEN_STRING))
        return false;
    if (td_hex_decode_fixed(out, len, TD_HEX_EITHER, r->scan.text, strlen(r->scan.text)) == TD_OK)
        return true;
    node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: not %zu bytes of hex", path, len);
    return false;
}

static bool read_validator_key(struct node_reader *r, const char *path, uint32_t which,
                               struct node_genesis_validator *v)
{
    uint64_t port = 0;
    switch (which) {
    case ADDRESS:
    case OWNER:
        return node_read_kind(r, path, NODE_TOKEN_STRING) &&
               node_check_address(r->report, path, r->scan.text,
                                  which == OWNER ? &v->owner : &v->member.addr);
    case KEY:
        return read_bytes(r, path, v->member.key.b, TD_PUBKEY_BYTES);
    case STAKE:
        return node_read_kind(r, path, NODE_TOKEN_INTEGER) &&
               node_check_number(r->report, path, r->scan.text, 1, TD_STAKE_TOTAL_MAX,
                                 &v->member.stake);
    case TRANSPORT:
        return read_bytes(r, path, v->transport, sizeof v->transport);
    case HOST:
        return node_read_text(r, path, v->host, sizeof v->host);
    case PORT:
        if (!node_read_kind(r, path, NODE_TOKEN_INTEGER) ||
            !node_check_number(r->report, path, r->scan.text, 0, UINT16_MAX, &port))
            return false;
        v->port = (uint16_t)port;
        return true;
    case REGISTRATION:
        return read_bytes(r, path, v->registration.b, sizeof v->registration.b);
    case NAME:
        if (!node_read_kind(r, path, NODE_TOKEN_STRING))
            return false;
        td_text_printable(v->name, sizeof v->name, r->scan.text);
        return true;
    default:
        return false;
    }
}

static void read_validator(struct node_reader *r, const struct td_secp *secp, const char *prefix,
                           struct node_genesis_validator *v)
{
    char path[NODE_PATH_TEXT_BYTES], text[TD_ADDR_TEXT_BYTES];
    uint32_t seen = 0, good = 0;
    struct td_secp_pub pub;
    struct td_addr addr;
    if (!node_read_kind(r, prefix, NODE_TOKEN_OBJECT))
        return;
    for (bool first = true; node_scan_member(&r->scan, &first);) {
        uint32_t i = node_read_key(r, path, prefix, VALIDATOR_KEYS, COUNT(VALIDATOR_KEYS), &seen);
        good |= read_validator_key(r, path, i, v) ? 1u << i : 0u;
    }
    for (uint32_t i = ADDRESS; i <= STAKE && r->scan.err == TD_OK; i++)
        if ((seen >> i & 1u) == 0)
            node_genesis_refuse(r->report, TD_E_MALFORMED, "%s.%s: missing", prefix,
                                VALIDATOR_KEYS[i]);
    if ((good >> KEY & 1u) == 0)
        return;
    if (td_secp_pub_decode(secp, &pub, &v->member.key) != TD_OK) {
        node_genesis_refuse(r->report, TD_E_MALFORMED,
                            "%s.key: not a compressed point of secp256k1", prefix);
        return;
    }
    td_secp_pub_addr(secp, &addr, &pub);
    td_addr_print(text, &addr);
    if ((good >> ADDRESS & 1u) != 0 && !td_addr_eq(&addr, &v->member.addr))
        node_genesis_refuse(r->report, TD_E_MALFORMED, "%s.key: is another address' key: %s",
                            prefix, text);
}

/* Returns how many the file lists; BFT_SIGNERS_MAX of them are kept. */
static uint64_t read_validators(struct node_reader *r)
{
    char prefix[32];
    uint64_t count = 0;
    struct td_secp *secp = td_secp_new();
    if (secp == NULL)
        node_genesis_refuse(r->report, TD_E_NOMEM, "validators: no memory to check keys with");
    for (bool first = true; node_scan_element(&r->scan, &first); count++) {
        if (count >= BFT_SIGNERS_MAX || secp == NULL) {
            node_scan_skip(&r->scan, node_scan_value(&r->scan));
            continue;
        }
        snprintf(prefix, sizeof prefix, "validators[%" PRIu64 "]", count);
        read_validator(r, secp, prefix, &r->g->validators[r->g->validator_count++]);
    }
    td_secp_free(secp);
    return count;
}

static int by_member(const void *a, const void *b)
{
    const struct node_genesis_validator *x = a, *y = b;
    return td_addr_cmp(&x->member.addr, &y->member.addr);
}

static void check_set(struct node_reader *r, uint64_t listed, bool draft)
{
    struct node_genesis *g = r->g;
    const uint32_t most = g->validators_max == 0 ? BFT_SIGNERS_MAX : g->validators_max;
    char text[TD_ADDR_TEXT_BYTES];
    uint64_t total = 0;
    if (listed > most || (listed == 0 && !draft))
        node_genesis_refuse(r->report, TD_E_RANGE,
                            "validators: has to name 1 to %" PRIu32 ", and names %" PRIu64 "%s",
                            most, listed,
                            listed == 0 ? "; this is a draft: tandem genesis add-validator" : "");
    qsort(g->validators, g->validator_count, sizeof g->validators[0], by_member);
    for (uint32_t i = 0; i < g->validator_count; i++) {
        const struct bft_validator *v = &g->validators[i].member;
        total += total > TD_STAKE_TOTAL_MAX ? 0 : v->stake;
        td_addr_print(text, &v->addr);
        if (i > 0 && !td_addr_is_zero(&v->addr) &&
            td_addr_eq(&v->addr, &g->validators[i - 1u].member.addr))
            node_genesis_refuse(r->report, TD_E_MALFORMED, "validators: %s is listed twice", text);
    }
    if (total > TD_STAKE_TOTAL_MAX)
        node_genesis_refuse(r->report, TD_E_RANGE, "validators: the total stake is above 2^62 - 1");
}

/* ---- the whole */

static void read_section(struct node_reader *r, const char *name, const char *const *keys,
                         uint32_t count)
{
    char path[NODE_PATH_TEXT_BYTES];
    uint32_t seen = 0;
    if (!node_read_kind(r, name, NODE_TOKEN_OBJECT))
        return;
    for (bool first = true; node_scan_member(&r->scan, &first);)
        if (node_read_key(r, path, name, keys, count, &seen) < count)
            node_read_parameter(r, path);
}

void node_read_genesis(struct node_reader *r, bool draft)
{
    enum { VALIDATORS, ALLOC, L1, BATCH };
    static const char *const KEYS[] = {
        "validators",        "alloc",         "l1",          "batch",
        "version",           "name",          "chainId",     "timestampMs",
        "blockIntervalMs",   "deltaMs",       "epochLength", "validatorsMax",
        "maxBlockTxs",       "maxBlockBytes", "gasLimit",    "nativeLimit",
        "txNativeMax",       "nativeTarget",  "dataTarget",  "nativePerGas",
        "gasPerPubdataByte", "baseFeeMin",    "baseFee",     "feeVault",
        "development",       "profile",       "ordering",    "provingCapacity",
        "provenWithinMs"};
    static const char *const L1_KEYS[] = {"chainId", "contract", "deployer", "factory"};
    static const char *const BATCH_KEYS[] = {"blocksMin", "blocksMax", "msMax", "nativeMax",
                                             "bytesMax"};
    char path[NODE_PATH_TEXT_BYTES];
    uint32_t seen = 0;
    uint64_t listed = UINT64_MAX;
    bool has_geth_key = false;
    if (!node_read_kind(r, "", NODE_TOKEN_OBJECT))
        return;
    for (bool first = true; node_scan_member(&r->scan, &first);) {
        has_geth_key = has_geth_key || strcmp(r->scan.key, "config") == 0 ||
                       strcmp(r->scan.key, "difficulty") == 0;
        const uint32_t i = node_read_key(r, path, "", KEYS, COUNT(KEYS), &seen);
        if (i == VALIDATORS)
            listed = node_read_kind(r, path, NODE_TOKEN_ARRAY) ? read_validators(r) : listed;
        else if (i == ALLOC)
            node_read_alloc(r);
        else if (i == L1)
            read_section(r, "l1", L1_KEYS, COUNT(L1_KEYS));
        else if (i == BATCH)
            read_section(r, "batch", BATCH_KEYS, COUNT(BATCH_KEYS));
        else if (i < COUNT(KEYS) && (strcmp(path, "profile") == 0 || strcmp(path, "ordering") == 0))
            (void)(node_read_kind(r, path, NODE_TOKEN_STRING) &&
                   node_profile_set(r->g, r->report, path, r->scan.text));
        else if (i < COUNT(KEYS))
            node_read_parameter(r, path);
    }
    node_scan_end(&r->scan);
    if (r->scan.err != TD_OK)
        return;
    r->is_geth = has_geth_key && (seen >> VALIDATORS & 1u) == 0;
    node_read_parameters_end(r);
    for (uint32_t i = VALIDATORS; i <= ALLOC; i++)
        if ((seen >> i & 1u) == 0)
            node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: missing", KEYS[i]);
    if (listed != UINT64_MAX)
        check_set(r, listed, draft);
}
