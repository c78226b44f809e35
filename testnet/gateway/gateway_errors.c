#define _POSIX_C_SOURCE 200809L
#include "testnet/gateway/gateway_errors.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/core/hex.h"

#define CENT_OF_ETHER_DIGITS 16u
#define HALF_CENT_OF_ETHER UINT64_C(5000000000000000)

static const char *const NAMES[GATEWAY_CLIENTS] = {"alchemy", "reth",       "quicknode", "besu",
                                                   "geth",    "nethermind", "infura",    "erigon"};

/* In a text, $L $B $G $F $T are limit, block, gas, from and to in decimal, $b $f $t in hex;
 * $H stands for a hash; $W and $E are the fee in wei and in ether; $D is the limit as
 * the distance from the first block to the last; $X is the detail. */
static const struct wording {
    int status, code;
    const char *text;
} WORDINGS[GATEWAY_CLIENTS][GATEWAY_REFUSALS] = {
    [GATEWAY_GETH] =
        {
            [GATEWAY_LOG_RANGE] = {200, -32602, "exceed maximum block range $D"},
            /* Of providers in front of it: geth has no such limit. */
            [GATEWAY_LOG_RESULTS] = {200, -32005, "query returned more than $L results"},
            [GATEWAY_LOGS_BEYOND_HEAD] = {200, -32602,
                                          "block range extends beyond current head block"},
            [GATEWAY_FEES_BEYOND_HEAD] = {200, -32000,
                                          "request beyond head block: requested $B, head $L"},
            [GATEWAY_RATE] = {429, 0, "Too Many Requests"}, /* of a proxy in front of it */
            [GATEWAY_PRUNED_HISTORY] = {200, 4444, "pruned history unavailable"},
            [GATEWAY_PRUNED_STATE] = {200, -32000, "historical state $H is not available"},
            [GATEWAY_UNKNOWN_BLOCK] = {200, -32000, "header not found"},
            [GATEWAY_FEE_CAP] = {200, -32000,
                                 "tx fee ($E ether) exceeds the configured cap (1.00 ether)"},
            [GATEWAY_FLOOR_GAS] =
                {200, -32000,
                 "insufficient gas for floor data gas cost: gas $G, minimum needed $L"},
            [GATEWAY_INTRINSIC_GAS] = {200, -32000,
                                       "intrinsic gas too low: gas $G, minimum needed $L"},
            [GATEWAY_KNOWN_TX] = {200, -32000, "already known"},
            [GATEWAY_NONCE_TOO_LOW] = {200, -32000, "nonce too low$X"},
            [GATEWAY_UNDERPRICED] = {200, -32000, "replacement transaction underpriced"},
            [GATEWAY_NO_FUNDS] = {200, -32000, "insufficient funds for gas * price + value$X"},
            [GATEWAY_POOL_FULL] = {200, -32000, "txpool is full"},
            [GATEWAY_OVERSIZED] = {200, -32000, "oversized data"},
            [GATEWAY_NO_BLOBS] = {200, -32602,
                                  "invalid argument 0: unknown field blobVersionedHashes"},
            [GATEWAY_TIMEOUT] = {200, -32002, "request timed out"},
            [GATEWAY_UNAVAILABLE] = {503, 0, "Service Unavailable"},
            [GATEWAY_BAD_GATEWAY] = {502, 0, "Bad Gateway"},
        },
    [GATEWAY_RETH] =
        {
            [GATEWAY_LOG_RANGE] = {200, -32602, "query exceeds max block range $L"},
            [GATEWAY_LOG_RESULTS] = {200, -32602,
                                     "query exceeds max results $L, retry with the range $F-$T"},
            [GATEWAY_LOGS_BEYOND_HEAD] =
                {200, -32602,
                 "block range extends beyond current head block: requested $B, head $L"},
            [GATEWAY_PRUNED_HISTORY] =
                {200, 4444, "pruned history unavailable: requested $B, earliest available $L"},
            [GATEWAY_PRUNED_STATE] = {200, -32603, "state at block #$B is pruned"},
            [GATEWAY_UNKNOWN_BLOCK] = {200, -32001, "block not found: $b"},
            [GATEWAY_FEE_CAP] =
                {200, -32000,
                 "tx fee ($W wei) exceeds the configured cap (1000000000000000000 wei)"},
        },
    [GATEWAY_NETHERMIND] =
        {
            [GATEWAY_LOG_RESULTS] = {200, -32005,
                                     "Too many logs requested. Max logs per response is $L."},
            [GATEWAY_PRUNED_STATE] = {200, -32002, "No state available for block $B (0x$H)"},
            [GATEWAY_KNOWN_TX] = {200, -32010, "AlreadyKnown"},
            [GATEWAY_NONCE_TOO_LOW] = {200, -32010, "OldNonce"},
            [GATEWAY_UNDERPRICED] = {200, -32010, "ReplacementNotAllowed"},
            [GATEWAY_NO_FUNDS] = {200, -32010, "InsufficientFunds"},
        },
    [GATEWAY_BESU] =
        {
            [GATEWAY_LOG_RANGE] = {200, -32005, "Requested range exceeds maximum RPC range limit"},
            [GATEWAY_PRUNED_HISTORY] = {200, 4444, "Pruned history unavailable"},
            [GATEWAY_PRUNED_STATE] = {200, -32000, "World state unavailable"},
            [GATEWAY_UNKNOWN_BLOCK] = {200, -32000, "Block not found"},
            [GATEWAY_FEE_CAP] = {200, -32000, "Transaction fee cap exceeded"},
            [GATEWAY_FLOOR_GAS] = {200, -32003, "Intrinsic gas exceeds gas limit"},
            [GATEWAY_INTRINSIC_GAS] = {200, -32003, "Intrinsic gas exceeds gas limit"},
            [GATEWAY_KNOWN_TX] = {200, -32000, "Known transaction"},
            [GATEWAY_NONCE_TOO_LOW] = {200, -32001, "Nonce too low"},
            [GATEWAY_UNDERPRICED] = {200, -32000, "Replacement transaction underpriced"},
            [GATEWAY_NO_FUNDS] = {200, -32004, "Upfront gas cost exceeds account balance"},
            [GATEWAY_TIMEOUT] = {200, -32603, "Timeout expired"},
        },
    [GATEWAY_ERIGON] =
        {
            [GATEWAY_LOG_RANGE] =
                {200, -32602, "query block range exceeds server limit, narrow your filter: $L"},
            [GATEWAY_LOG_RESULTS] = {200, -32602,
                                     "query returns too many logs, narrow your filter: $L"},
            [GATEWAY_PRUNED_HISTORY] =
                {200, -32000, "old data not available due to pruning: requested block $B"},
            [GATEWAY_PRUNED_STATE] = {200, -32000, "old data not available due to pruning"},
            [GATEWAY_KNOWN_TX] = {200, -32000, "ALREADY_EXISTS: already known"},
            [GATEWAY_UNDERPRICED] = {200, -32000, "INTERNAL_ERROR: could not replace existing tx"},
        },
    [GATEWAY_ALCHEMY] =
        {
            [GATEWAY_LOG_RANGE] = {400, -32600,
                                   "Under the Free tier plan, you can make eth_getLogs requests "
                                   "with up to a $L block range. Based on your parameters, this "
                                   "block range should work: [$f, $t]. Upgrade to PAYG for "
                                   "expanded block range."},
            [GATEWAY_LOG_RESULTS] = {400, -32602, "Log response size exceeded."},
            [GATEWAY_RATE] = {429, 429,
                              "Your app has exceeded its compute units per second capacity."},
        },
    [GATEWAY_INFURA] =
        {
            [GATEWAY_LOG_RANGE] = {200, -32602, "range $B exceeds limit of $L"},
            [GATEWAY_LOG_RESULTS] =
                {200, -32005,
                 "query returned more than $L results. Try with this block range [$f, $t]."},
            [GATEWAY_RATE] = {429, -32005, "project ID request rate exceeded"},
        },
    [GATEWAY_QUICKNODE] =
        {
            [GATEWAY_LOG_RANGE] = {413, -32614, "eth_getLogs is limited to a $L range"},
            [GATEWAY_LOG_RESULTS] = {500, -32020, "backend response too large"},
            [GATEWAY_RATE] = {429, -32007, "$L/second request limit reached"},
        },
};

bool gateway_client_find(enum gateway_client *out, const char *name)
{
    for (uint32_t i = 0; i < GATEWAY_CLIENTS; i++) {
        if (strcmp(NAMES[i], name) == 0) {
            *out = (enum gateway_client)i;
            return true;
        }
    }
    return false;
}

/* Ether with two decimals, rounded. */
static void print_ether(char *out, size_t cap, const struct td_wei *wei)
{
    char digits[TD_WEI_TEXT_BYTES];
    struct td_wei rounded = td_wei_of_u64(HALF_CENT_OF_ETHER);
    td_wei_print(digits, td_wei_add(&rounded, &rounded, wei) == TD_OK ? &rounded : wei);
    const int cents = (int)strlen(digits) - (int)CENT_OF_ETHER_DIGITS;
    if (cents > 2)
        snprintf(out, cap, "%.*s.%.2s", cents - 2, digits, digits + cents - 2);
    else
        snprintf(out, cap, "0.%s%.*s",
                 cents == 2   ? ""
                 : cents == 1 ? "0"
                              : "00",
                 cents > 0 ? cents : 0, digits);
}

static void print_figure(char out[GATEWAY_DETAIL_BYTES], char letter,
                         const struct gateway_figures *f)
{
    const size_t cap = GATEWAY_DETAIL_BYTES;
    const uint64_t value = letter == 'L'                    ? f->limit
                           : letter == 'D'                  ? f->limit - 1u
                           : letter == 'G'                  ? f->gas
                           : letter == 'F' || letter == 'f' ? f->from
                           : letter == 'T' || letter == 't' ? f->to
                                                            : f->block;
    if (letter == 'W')
        td_wei_print(out, &f->fee);
    else if (letter == 'E')
        print_ether(out, cap, &f->fee);
    else if (letter == 'X')
        memcpy(out, f->detail, cap);
    else if (letter == 'H')
        snprintf(out, cap, "%064" PRIx64, value);
    else if (letter >= 'a')
        snprintf(out, cap, "0x%" PRIx64, value);
    else
        snprintf(out, cap, "%" PRIu64, value);
}

void gateway_error_of(struct gateway_error *out, enum gateway_client client,
                      enum gateway_refusal refusal, const struct gateway_figures *figures)
{
    const struct wording *w = &WORDINGS[client][refusal];
    if (w->text == NULL)
        w = &WORDINGS[GATEWAY_GETH][refusal];
    *out = (struct gateway_error){.status = w->status, .code = w->code};
    for (const char *at = w->text; *at != '\0'; at++) {
        char piece[GATEWAY_DETAIL_BYTES] = {*at};
        const size_t len = strlen(out->message);
        if (*at == '$')
            print_figure(piece, *++at, figures);
        snprintf(out->message + len, sizeof out->message - len, "%s", piece);
    }
}

bool gateway_pool_refusal(enum gateway_refusal *out, const char *message)
{
    static const struct {
        const char *start;
        enum gateway_refusal refusal;
    } KNOWN[] = {
        {"transaction already imported", GATEWAY_KNOWN_TX},
        {"already known", GATEWAY_KNOWN_TX},
        {"known transaction", GATEWAY_KNOWN_TX},
        {"nonce too low", GATEWAY_NONCE_TOO_LOW},
        {"replacement transaction underpriced", GATEWAY_UNDERPRICED},
        {"insufficient funds", GATEWAY_NO_FUNDS},
        {"sender doesn't have enough funds", GATEWAY_NO_FUNDS},
    };
    for (size_t i = 0; i < sizeof KNOWN / sizeof KNOWN[0]; i++) {
        if (strncasecmp(message, KNOWN[i].start, strlen(KNOWN[i].start)) == 0) {
            *out = KNOWN[i].refusal;
            return true;
        }
    }
    return false;
}
