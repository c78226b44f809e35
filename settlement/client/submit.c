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
#define PROBE_SLOTS 16u
/* A block of any L1 fills at least so many slots; at EIP-8037's prices, 60 million gas fill 580.
 * A chain's blocks may be smaller, but it has Osaka's prices. */
#define BLOCK_SLOTS_MIN 64u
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
static const char FEE_LOW[] =
    "less than block|below current|too low for the next block|fee too low|"
    "insufficient max fee|underpriced|miner premium is negative";
/* Errors with which a contract reports that an inner call failed, perhaps for lack of gas. */
static const char INNER_FAILURES[] =
    "BadOpening|PaymentRefused|FailedCall|FailedDeployment|NotWritten|SafeERC20FailedOperation";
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
    uint8_t reason[L1_REVERT_BYTES];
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

static void read_reason(uint8_t out[L1_REVERT_BYTES], const char *hex)
{
    const size_t given = hex == NULL ? 0 : (strlen(hex) - 2u) / 2u;
    const size_t len = given < L1_REVERT_BYTES ? given : L1_REVERT_BYTES;
    memset(out, 0, L1_REVERT_BYTES);
    if (len >= 4 && td_hex_decode_fixed(out, len, TD_HEX_PREFIXED, hex, 2u + 2u * len) != TD_OK)
        memset(out, 0, L1_REVERT_BYTES);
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
    if (mentions(text, FUNDS) || mentions(text, FEE_LOW)) /* check_funds tells them apart */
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

/* Of eth_call: an enum l1_estimate_result in one byte, and a reason. */
static bool read_trial(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    struct answer a = {.rank = L1_ESTIMATE_OK};
    if (error != NULL ? !read_failure(&a, error) : !json_is_string(result))
        return false;
    const uint8_t rank = (uint8_t)a.rank;
    return l1_buffer_put(out, &rank, 1, 1) &&
           l1_buffer_put(out, a.reason, sizeof a.reason, 1u + sizeof a.reason);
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

static const struct l1_fees NO_FEES;

/* The call as a JSON object between `before` and `after`.  Without gas, the endpoint tries all that
 * it allows and the sender can pay for. */
static char *call_json(const struct l1_rpc_call *c, const struct l1_fees *fees, const char *before,
                       const char *after)
{
    char from[TD_ADDR_TEXT_BYTES], to[TD_ADDR_TEXT_BYTES], value[TD_QUANTITY_TEXT_BYTES];
    char head[256], tail[400 + L1_BLOBS_MAX * (TD_HASH_TEXT_BYTES + 3u)], hash[TD_HASH_TEXT_BYTES];
    td_addr_print(from, &c->from);
    td_addr_print(to, &c->to);
    td_quantity_print(value, &c->value);
    snprintf(head, sizeof head, "%s{\"from\":\"%s\",%s%s%s\"value\":\"%s\",\"data\":\"", before,
             from, c->create ? "" : "\"to\":\"", c->create ? "" : to, c->create ? "" : "\",",
             value);
    size_t len = (size_t)snprintf(tail, sizeof tail, "\"");
    if (c->gas != 0)
        len +=
            (size_t)snprintf(tail + len, sizeof tail - len, ",\"gas\":\"0x%" PRIx64 "\"", c->gas);
    if (fees->cap != 0)
        len += (size_t)snprintf(
            tail + len, sizeof tail - len,
            ",\"maxFeePerGas\":\"0x%" PRIx64 "\",\"maxPriorityFeePerGas\":\"0x0\"", fees->cap);
    if (fees->blob != 0)
        len += (size_t)snprintf(tail + len, sizeof tail - len,
                                ",\"maxFeePerBlobGas\":\"0x%" PRIx64 "\"", fees->blob);
    for (uint32_t i = 0; i < c->blob_count && i < L1_BLOBS_MAX; i++) {
        td_hash_print(hash, &c->blobs[i]);
        len += (size_t)snprintf(tail + len, sizeof tail - len, ",%s\"%s\"",
                                i == 0 ? "\"blobVersionedHashes\":[" : "", hash);
    }
    snprintf(tail + len, sizeof tail - len, "%s}%s", c->blob_count > 0 ? "]" : "", after);
    return around_hex(head, c->data, tail);
}

/* Clients search for the gas differently and do not agree to the unit.  The quorum's last answer in
 * the order from good to bad is one that a quorum finds no worse. */
static enum td_error ask_estimate(struct l1_rpc *r, const struct l1_rpc_call *call,
                                  const struct l1_fees *fees, const char *after,
                                  struct l1_estimate *out)
{
    struct answer answers[L1_ENDPOINTS_MAX];
    uint32_t count = 0;
    char *params = call_json(call, fees, "[", after);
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
    for (uint32_t i = 0; i < count && !l1_revert_has_reason(a->reason); i++)
        a = answers[i].rank == a->rank ? &answers[i] : a; /* some endpoints drop the reason */
    memcpy(out->reason, a->reason, sizeof out->reason);
    if (out->result != L1_ESTIMATE_OK)
        l1_rpc_say(r, "%s", a->text);
    return TD_OK;
}

/* eth_call at this very block; out->gas is not set.  The sender has to own the fees for all gas
 * that the call may use, and where it does not, the call is repeated without fees. */
static enum td_error simulate(struct l1_rpc *r, const struct l1_rpc_call *call,
                              const struct l1_fees *fees, const struct l1_head *at,
                              struct l1_estimate *out)
{
    struct l1_buffer answer = {.ptr = NULL};
    char *object = call_json(call, fees, "", "");
    const enum td_error err =
        object == NULL ? TD_E_NOMEM : l1_rpc_ask_at(r, "eth_call", object, at, read_trial, &answer);
    if (err == TD_OK) {
        *out = (struct l1_estimate){.result = (enum l1_estimate_result)answer.ptr[0]};
        memcpy(out->reason, answer.ptr + 1, sizeof out->reason);
    }
    free(answer.ptr);
    free(object);
    /* Endpoints differ in how much gas they allow, and so in how much they want paid. */
    const bool unpaid =
        err == TD_OK ? out->result == L1_ESTIMATE_FUNDS : l1_rpc_cause(r) == L1_CAUSE_DISAGREE;
    return unpaid && fees != &NO_FEES ? simulate(r, call, &NO_FEES, at, out) : err;
}

/* For endpoints that take no block here, or have not got this one.  Their own head may be older
 * than the contract, so the estimate is tried at the block that is meant. */
static enum td_error estimate_at_their_head(struct l1_rpc *r, const struct l1_rpc_call *call,
                                            const struct l1_fees *fees, const struct l1_head *at,
                                            struct l1_estimate *out)
{
    struct l1_rpc_call trial = *call;
    struct l1_estimate there;
    enum td_error err = ask_estimate(r, call, fees, "]", out);
    if (err != TD_OK || out->result > L1_ESTIMATE_REVERTS)
        return err;
    trial.gas = out->gas;
    err = simulate(r, &trial, fees, at, &there);
    if (err != TD_OK) { /* not every eth_call takes blob hashes */
        const enum l1_cause cause = l1_rpc_cause(r);
        return call->blob_count > 0 && out->result == L1_ESTIMATE_OK &&
                       (cause == L1_CAUSE_INVALID || cause == L1_CAUSE_UNSUPPORTED)
                   ? TD_OK
               : err == TD_E_LIMIT ? TD_E_IO
                                   : err;
    }
    /* One that ignores them gets as far as the data, at which the contract looks last. */
    if (call->blob_count > 0 && l1_revert_is(there.reason, "BlobMissing") &&
        !l1_revert_is(out->reason, "BlobMissing"))
        there.result = L1_ESTIMATE_OK;
    if (there.result == L1_ESTIMATE_REVERTS) {
        *out = there;
    } else if (there.result != out->result) {
        l1_rpc_fail(r, L1_CAUSE_BEHIND, "eth_estimateGas: the endpoints answer from another block");
        return TD_E_IO;
    }
    return TD_OK;
}

static enum td_error estimate_with(struct l1_rpc *r, const struct l1_rpc_call *call,
                                   const struct l1_fees *fees, const struct l1_head *at,
                                   struct l1_estimate *out)
{
    char block[32];
    snprintf(block, sizeof block, ",\"0x%" PRIx64 "\"]", at->number);
    const enum td_error err = ask_estimate(r, call, fees, block, out);
    const enum l1_cause cause = l1_rpc_cause(r);
    return err == TD_E_IO && cause != L1_CAUSE_UNREACHABLE && cause != L1_CAUSE_BUSY &&
                   cause != L1_CAUSE_DENIED
               ? estimate_at_their_head(r, call, fees, at, out)
               : err;
}

/* With fees an endpoint tries only the gas that the sender can pay for, and the call then fails as
 * if it were too large, without a reason, or in an inner call.  *out, the estimate without fees,
 * has passed or lacks only the value; `priced` has failed with these `words`.  The balance decides,
 * and a state override gives the gas where the endpoints take one. */
static enum td_error check_funds(struct l1_rpc *r, const struct l1_rpc_call *call,
                                 const struct l1_fees *fees, const struct l1_head *at,
                                 const struct l1_estimate *priced, const char *words,
                                 struct l1_estimate *out)
{
    char from[TD_ADDR_TEXT_BYTES], rich[160];
    struct l1_estimate funded;
    td_addr_print(from, &call->from);
    snprintf(rich, sizeof rich, ",\"0x%" PRIx64 "\",{\"%s\":{\"balance\":\"0x1%030d\"}}]",
             at->number, from, 0);
    const bool exact =
        ask_estimate(r, call, fees, rich, &funded) == TD_OK && funded.result == L1_ESTIMATE_OK;
    out->gas = exact ? funded.gas : out->gas;
    /* As a first offer, which also covers the gas that an estimate without fees has missed. */
    const struct l1_fees offer = {
        .cap = at->base_fee > UINT64_MAX / 2 ? UINT64_MAX : 2u * at->base_fee, .blob = fees->blob};
    const struct td_wei cost =
        l1_tx_cost(&call->value, l1_gas_limit(out->gas), call->blob_count, &offer);
    const enum td_error err = l1_rpc_balance(r, &call->from, at, &out->balance);
    if (err != TD_OK)
        return err;
    if (td_wei_cmp(&out->balance, &cost) < 0)
        out->result = L1_ESTIMATE_FUNDS;
    const bool unexplained = !exact && out->result == L1_ESTIMATE_OK;
    /* The prices are wrong, and a transaction at those would block its nonce. */
    if (unexplained && priced->result == L1_ESTIMATE_FUNDS && mentions(words, FEE_LOW)) {
        l1_rpc_fail(r, L1_CAUSE_OTHER, "%s", words);
        return TD_E_IO;
    }
    if (unexplained && priced->result != L1_ESTIMATE_FUNDS)
        *out = *priced;
    l1_rpc_say(r, "%s", words);
    return TD_OK;
}

/* Enough for block `at` and the next, since clients differ in which of the two they simulate.
 * Without a fee for blob gas, geth would run the call at blob base fee 0. */
static struct l1_fees fees_at(struct l1_rpc *r, const struct l1_rpc_call *call,
                              const struct l1_head *at)
{
    struct l1_prices prices;
    struct l1_fees fees = {.cap = l1_next_base_fee_max(at->base_fee)};
    if (call->blob_count > 0)
        fees.blob = l1_blob_fee_offer(l1_rpc_prices(r, at, &prices) == TD_OK ? prices.blob_fee : 0);
    return fees;
}

enum td_error l1_rpc_estimate(struct l1_rpc *r, const struct l1_rpc_call *call,
                              const struct l1_head *at, struct l1_estimate *out)
{
    char words[TEXT_BYTES];
    struct l1_estimate other;
    const struct l1_fees fees = fees_at(r, call, at);
    enum td_error err = estimate_with(r, call, &fees, at, out);
    if (err != TD_OK || out->result == L1_ESTIMATE_OK ||
        (l1_revert_has_reason(out->reason) && !l1_revert_is(out->reason, INNER_FAILURES)))
        return err;
    snprintf(words, sizeof words, "%s", l1_rpc_why(r));
    other = *out;
    err = estimate_with(r, call, &NO_FEES, at, out);
    if (err == TD_OK && (out->result == L1_ESTIMATE_OK || out->result == L1_ESTIMATE_FUNDS))
        err = check_funds(r, call, &fees, at, &other, words, out);
    /* Some clients give the reason only to eth_call. */
    if (err == TD_OK && out->result == L1_ESTIMATE_REVERTS && !l1_revert_has_reason(out->reason) &&
        simulate(r, call, &fees, at, &other) == TD_OK)
        memcpy(out->reason, other.reason, sizeof out->reason);
    return err;
}

enum td_error l1_rpc_slot_gas(struct l1_rpc *r, const struct td_addr *from,
                              const struct l1_head *at, uint64_t *out)
{
    uint8_t code[PROBE_SLOTS][5];
    struct l1_estimate e[2];
    for (uint8_t i = 0; i < PROBE_SLOTS; i++) /* PUSH1 1, PUSH1 i, SSTORE */
        memcpy(code[i], (const uint8_t[]){0x60, 1, 0x60, i, 0x55}, sizeof code[i]);
    for (size_t i = 0; i < 2; i++) { /* creations that fill one slot, and all */
        const struct l1_rpc_call call = {
            .from = *from,
            .create = true,
            .data = td_bytes_of(code, i == 0 ? sizeof code[0] : sizeof code)};
        const enum td_error err = l1_rpc_estimate(r, &call, at, &e[i]);
        if (err != TD_OK || e[i].gas == 0)
            return err != TD_OK ? err : TD_E_NOTFOUND;
    }
    const uint64_t gas = e[1].gas > e[0].gas ? (e[1].gas - e[0].gas) / (PROBE_SLOTS - 1u) : 0;
    uint64_t block_gas;
    const enum td_error err = l1_rpc_gas_limit(r, &block_gas);
    if (err != TD_OK)
        return err;
    if (gas > L1_OSAKA_SLOT_GAS && gas > block_gas / BLOCK_SLOTS_MIN) {
        l1_rpc_fail(r, L1_CAUSE_OTHER,
                    "eth_estimateGas: %" PRIu64
                    " gas for a storage slot is implausible in blocks of %" PRIu64,
                    gas, block_gas);
        return TD_E_IO;
    }
    *out = gas;
    return TD_OK;
}
