#include "settlement/client/submit.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "settlement/client/rpc_internal.h"
#include "settlement/client/tx.h"

#define TEXT_BYTES 200u
#define ETHER_DIGITS 18u
/* No L1 has blocks of this much gas; below it, products with a fee are the only ones to overflow.
 */
#define ESTIMATE_MAX (UINT64_C(1) << 40)

/* ---- error texts */

/* In lower case and without spaces, so that "FeeTooLow" is "fee too low". */
static void fold(char out[TEXT_BYTES], const char *text)
{
    size_t len = 0;
    for (; *text != '\0' && len + 1u < TEXT_BYTES; text++)
        if (*text != ' ' && *text != '_')
            out[len++] = (char)tolower((unsigned char)*text);
    out[len] = '\0';
}

/* `phrases` are separated by '|'. */
static bool mentions(const char *message, const char *phrases)
{
    char text[TEXT_BYTES], phrase[TEXT_BYTES], folded[TEXT_BYTES];
    fold(text, message);
    for (const char *at = phrases; *at != '\0';) {
        const size_t len = strcspn(at, "|");
        snprintf(phrase, sizeof phrase, "%.*s", (int)len, at);
        fold(folded, phrase);
        if (strstr(text, folded) != NULL)
            return true;
        at += len + (at[len] == '|' ? 1u : 0u);
    }
    return false;
}

static const char FUNDS[] =
    "insufficient funds|insufficient balance|insufficient sender balance|upfront cost|"
    "up-front cost|enough funds|out of funds|overdraft";
static const char GAS_HIGH[] =
    "block gas limit|gas limit too high|intrinsic gas too high|gas limit reached|"
    "gas limit exceeded|max transaction gas limit|gas limit cap|transaction gas cap";
static const char OVERSIZED[] = "oversized|too large|too big|rlp too long|size exceeded";
static const char TYPE_CONFLICT[] = "already reserved|type conflict|conflicting type";

/* The first row that matches counts. */
static const struct {
    enum l1_verdict verdict;
    const char *phrases;
} MEANINGS[] = {
    {L1_TX_OTHER, "unknown transaction"},
    {L1_TX_ACCEPTED, "already known|already imported|known transaction|existing tx with same hash|"
                     "already exists|already in mempool"},
    {L1_TX_NONCE_USED, "nonce too low|old nonce|nonce has already been used"},
    {L1_TX_OUTBID, "replacement|could not replace|own nonce already used"},
    {L1_TX_FEE_CAP, "exceeds the configured cap|fee cap exceeded"},
    {L1_TX_FUNDS, FUNDS},
    {L1_TX_GAS_HIGH, GAS_HIGH},
    {L1_TX_GAS_LOW, "intrinsic gas|floor|gas too low|gas limit too low|requires at least"},
    {L1_TX_OVERSIZED, OVERSIZED},
    {L1_TX_UNDERPRICED, "underpriced|base fee|fee too low|below minimum|below configured minimum|"
                        "gas price too low|too low for the next block"},
    {L1_TX_POOL_FULL, "pool is full|account limit|spammer|nonce too high|nonce gap|too distant|"
                      "too far in future|lower nonce exists|in-flight transaction limit|"
                      "gapped-nonce"},
    {L1_TX_POOL_FULL, TYPE_CONFLICT},
};

/* "… configured cap (1.00 ether)" of geth and Erigon, "… (1000000000000000000 wei)" of reth. */
static uint64_t stated_cap(const char *message)
{
    static const char LEAD[] = "configured cap (";
    const char *at = strstr(message, LEAD);
    uint64_t wei = 0;
    size_t decimals = 0;
    bool point = false;
    if (at == NULL)
        return 0;
    for (at += sizeof LEAD - 1u; isdigit((unsigned char)*at) || (*at == '.' && !point); at++) {
        if (wei > UINT64_MAX / 10 - 1)
            return 0;
        decimals += point;
        point = point || *at == '.';
        wei = *at == '.' ? wei : wei * 10 + (uint64_t)(*at - '0');
    }
    if (strncmp(at, " wei", 4) == 0)
        return point ? 0 : wei;
    for (; decimals < ETHER_DIGITS && wei <= UINT64_MAX / 10; decimals++)
        wei *= 10;
    return decimals == ETHER_DIGITS ? wei : 0;
}

bool l1_is_type_conflict(const char *message)
{
    return mentions(message, TYPE_CONFLICT);
}

enum l1_verdict l1_verdict_of(const char *message, uint64_t *cap_wei)
{
    *cap_wei = stated_cap(message);
    for (size_t i = 0; i < sizeof MEANINGS / sizeof MEANINGS[0]; i++)
        if (mentions(message, MEANINGS[i].phrases))
            return MEANINGS[i].verdict;
    return L1_TX_OTHER;
}

/* ---- answers */

/* One endpoint's.  They sort by `rank`, then by `number`. */
struct answer {
    uint64_t rank;   /* an enum l1_verdict or l1_estimate_result */
    uint64_t number; /* the estimate; or UINT64_MAX less the stated cap */
    uint8_t reason[4];
    char text[TEXT_BYTES];
};

/* Message and, where that is text, data: Nethermind has the details there. */
static void error_text(char out[TEXT_BYTES], const json_t *error)
{
    const char *message = json_string_value(json_object_get(error, "message"));
    const char *data = json_string_value(json_object_get(error, "data"));
    const bool more = data != NULL && strncmp(data, "0x", 2) != 0;
    snprintf(out, TEXT_BYTES, "%s%s%s", message != NULL ? message : "an error without a message",
             more ? ": " : "", more ? data : "");
    for (char *at = out; *at != '\0'; at++) /* it ends up on terminals */
        if (*at < ' ' || *at > '~')
            *at = ' ';
}

bool l1_read_sent(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    struct answer a = {.rank = L1_TX_ACCEPTED};
    uint64_t cap_wei = 0;
    if (error == NULL && !json_is_string(result))
        return false;
    if (error != NULL) {
        error_text(a.text, error);
        a.rank = l1_verdict_of(a.text, &cap_wei);
        error_text(a.text, json_object_get(error, L1_REDACTED));
    }
    a.number = UINT64_MAX - cap_wei;
    return l1_buffer_put(out, &a, sizeof a, sizeof a);
}

static void read_reason(uint8_t out[4], const char *hex)
{
    if (hex == NULL || strlen(hex) < 10 ||
        td_hex_decode_fixed(out, 4, TD_HEX_PREFIXED, hex, 10) != TD_OK)
        memset(out, 0, 4);
}

static bool read_failure(struct answer *a, const json_t *error)
{
    const char *hex;
    char text[TEXT_BYTES];
    const bool failed = l1_revert_data(error, &hex);
    error_text(text, error);
    error_text(a->text, json_object_get(error, L1_REDACTED));
    read_reason(a->reason, hex);
    a->rank = L1_ESTIMATE_REVERTS;
    if (failed && mentions(text, "revert")) /* the rest is a contract's own text */
        return true;
    if (mentions(text, FUNDS))
        a->rank = L1_ESTIMATE_FUNDS;
    else if (mentions(text, "gas required exceeds|out of gas|intrinsic gas|floor data gas") ||
             mentions(text, GAS_HIGH) || mentions(text, OVERSIZED))
        a->rank = L1_ESTIMATE_TOO_LARGE;
    return failed || a->rank != L1_ESTIMATE_REVERTS;
}

bool l1_read_estimate(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    struct answer a = {.rank = L1_ESTIMATE_OK};
    struct td_wei gas = {{0}};
    const char *text = json_string_value(result);
    if (error != NULL)
        return read_failure(&a, error) && l1_buffer_put(out, &a, sizeof a, sizeof a);
    if (text == NULL || td_quantity_parse(&gas, text, strlen(text)) != TD_OK ||
        !td_wei_is_u64(&gas) || gas.limb[0] == 0 || gas.limb[0] > ESTIMATE_MAX)
        return false;
    a.number = gas.limb[0];
    return l1_buffer_put(out, &a, sizeof a, sizeof a);
}

/* Of eth_call: the selector of its error, zeros without one. */
static bool read_selector(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const char *hex = NULL;
    uint8_t reason[4];
    (void)result;
    if (error != NULL && !l1_revert_data(error, &hex))
        return false;
    read_reason(reason, hex);
    return l1_buffer_put(out, reason, sizeof reason, sizeof reason);
}

static int best_first(const void *a, const void *b)
{
    const struct answer *x = a, *y = b;
    if (x->rank != y->rank)
        return x->rank < y->rank ? -1 : 1;
    return x->number < y->number ? -1 : x->number > y->number;
}

/* Ask every endpoint; fills out[*count], sorted. */
static enum td_error collect(struct l1_rpc *r, const struct l1_question *q,
                             struct answer out[L1_ENDPOINTS_MAX], uint32_t *count)
{
    struct l1_buffer answers[L1_ENDPOINTS_MAX];
    const enum td_error err = l1_rpc_ask_each(r, q, answers);
    *count = 0;
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
        if (answers[i].len == sizeof out[0])
            memcpy(&out[(*count)++], answers[i].ptr, sizeof out[0]);
        free(answers[i].ptr);
    }
    qsort(out, *count, sizeof out[0], best_first);
    return err;
}

/* `before`, the bytes as "0x…", `after`; malloc'ed, NULL without memory. */
static char *around_hex(const char *before, struct td_bytes bytes, const char *after)
{
    const size_t lead = strlen(before), hex = 2 * bytes.len + 2, rest = strlen(after) + 1;
    char *text = malloc(lead + hex + rest);
    if (text == NULL ||
        td_hex_encode(text + lead, hex + 1, TD_HEX_PREFIXED, bytes.ptr, bytes.len) != TD_OK) {
        free(text);
        return NULL;
    }
    for (size_t i = 0; i < lead; i++) /* without its terminator */
        text[i] = before[i];
    memcpy(text + lead + hex, after, rest);
    return text;
}

/* ---- sending */

enum l1_verdict l1_rpc_submit(struct l1_rpc *r, struct td_bytes transaction, uint64_t *cap_wei)
{
    struct answer answers[L1_ENDPOINTS_MAX];
    uint32_t count = 0;
    char *params = around_hex("[\"", transaction, "\"]");
    const struct l1_question q = {"eth_sendRawTransaction", params, l1_read_sent};
    const enum td_error err = params == NULL ? TD_E_NOMEM : collect(r, &q, answers, &count);
    free(params);
    *cap_wei = 0;
    if (count == 0)
        return err == TD_OK && l1_rpc_cause(r) == L1_CAUSE_TOO_LARGE ? L1_TX_OVERSIZED
                                                                     : L1_TX_NO_ANSWER;
    l1_rpc_say(r, "%s", answers[0].text);
    if (answers[0].rank >= L1_TX_FUNDS && count < l1_rpc_quorum(r))
        return L1_TX_NO_ANSWER;
    *cap_wei = UINT64_MAX - answers[0].number;
    return (enum l1_verdict)answers[0].rank;
}

/* ---- estimates */

/* The call as a JSON object between `before` and `after`.  It names no gas and no fee: the endpoint
 * then tries all the gas it allows, whatever the balance. */
static char *call_json(const struct l1_rpc_call *c, const char *before, const char *after)
{
    char from[TD_ADDR_TEXT_BYTES], to[TD_ADDR_TEXT_BYTES], value[TD_QUANTITY_TEXT_BYTES];
    char head[256], tail[80 + L1_BLOBS_MAX * (TD_HASH_TEXT_BYTES + 3u)], hash[TD_HASH_TEXT_BYTES];
    size_t len = 0;
    td_addr_print(from, &c->from);
    td_addr_print(to, &c->to);
    td_quantity_print(value, &c->value);
    snprintf(head, sizeof head, "%s{\"from\":\"%s\",%s%s%s\"value\":\"%s\",\"data\":\"", before,
             from, c->create ? "" : "\"to\":\"", c->create ? "" : to, c->create ? "" : "\",",
             value);
    for (uint32_t i = 0; i < c->blob_count && i < L1_BLOBS_MAX; i++) {
        td_hash_print(hash, &c->blobs[i]);
        len += (size_t)snprintf(tail + len, sizeof tail - len, "\",%s\"%s",
                                i == 0 ? "\"blobVersionedHashes\":[" : "", hash);
    }
    snprintf(tail + len, sizeof tail - len, "\"%s}%s", len > 0 ? "]" : "", after);
    return around_hex(head, c->data, tail);
}

/* Clients search for the gas differently and do not agree to the unit.  The quorum's last answer in
 * the order from good to bad is one that a quorum finds no worse. */
static enum td_error ask_estimate(struct l1_rpc *r, const struct l1_rpc_call *call,
                                  const char *after, struct l1_estimate *out)
{
    struct answer answers[L1_ENDPOINTS_MAX];
    uint32_t count = 0;
    char *params = call_json(call, "[", after);
    const struct l1_question q = {"eth_estimateGas", params, l1_read_estimate};
    const enum td_error err = params == NULL ? TD_E_NOMEM : collect(r, &q, answers, &count);
    free(params);
    *out = (struct l1_estimate){.result = L1_ESTIMATE_TOO_LARGE};
    if (err != TD_OK)
        return err;
    if (count < l1_rpc_quorum(r))
        return l1_rpc_cause(r) == L1_CAUSE_TOO_LARGE ? TD_OK : TD_E_IO;
    const struct answer *a = &answers[l1_rpc_quorum(r) - 1u];
    *out = (struct l1_estimate){.result = (enum l1_estimate_result)a->rank, .gas = a->number};
    memcpy(out->reason, a->reason, sizeof out->reason);
    if (out->result != L1_ESTIMATE_OK)
        l1_rpc_say(r, "%s", a->text);
    return TD_OK;
}

/* For a call without an estimate: the most that a transaction may have, EIP-7825. */
#define TRIAL_GAS (UINT64_C(1) << 24)

/* For endpoints that take no block here, or have not got this one.  Their own head may be older
 * than the contract, so the estimate is tried at the block that is meant.  Not one with blobs,
 * whose hashes eth_call may lack. */
static enum td_error estimate_at_their_head(struct l1_rpc *r, const struct l1_rpc_call *call,
                                            const struct l1_head *at, struct l1_estimate *out)
{
    struct l1_rpc_call trial = *call;
    bool reverted = false;
    enum td_error err = ask_estimate(r, call, "]", out);
    trial.gas = out->result == L1_ESTIMATE_OK ? out->gas : TRIAL_GAS;
    if (err == TD_OK && out->result == L1_ESTIMATE_OK && call->blob_count == 0)
        err = l1_rpc_try(r, &trial, at, &reverted, out->reason);
    if (err == TD_OK && out->result == L1_ESTIMATE_REVERTS && call->blob_count == 0) {
        err = l1_rpc_try(r, &trial, at, &reverted, out->reason);
        if (err == TD_OK && !reverted) {
            l1_rpc_say(r, "eth_estimateGas: the endpoints answer from another block");
            return TD_E_IO;
        }
    }
    if (reverted)
        out->result = L1_ESTIMATE_REVERTS;
    return err == TD_E_LIMIT ? TD_E_IO : err;
}

/* Some clients give the reason only to eth_call. */
static void find_reason(struct l1_rpc *r, const struct l1_rpc_call *call, const struct l1_head *at,
                        uint8_t reason[4])
{
    struct l1_buffer answer = {.ptr = NULL};
    char *object = call_json(call, "", "");
    if (object != NULL && l1_rpc_ask_at(r, "eth_call", object, at, read_selector, &answer) == TD_OK)
        memcpy(reason, answer.ptr, 4);
    free(answer.ptr);
    free(object);
}

enum td_error l1_rpc_estimate(struct l1_rpc *r, const struct l1_rpc_call *call,
                              const struct l1_head *at, struct l1_estimate *out)
{
    char block[32];
    snprintf(block, sizeof block, ",\"0x%" PRIx64 "\"]", at->number);
    enum td_error err = ask_estimate(r, call, block, out);
    const enum l1_cause cause = l1_rpc_cause(r);
    if (err == TD_E_IO && cause != L1_CAUSE_UNREACHABLE && cause != L1_CAUSE_BUSY &&
        cause != L1_CAUSE_DENIED)
        err = estimate_at_their_head(r, call, at, out);
    if (err == TD_OK && out->result == L1_ESTIMATE_REVERTS &&
        memcmp(out->reason, "\0\0\0", sizeof out->reason) == 0)
        find_reason(r, call, at, out->reason);
    return err;
}
