/* The errors with which Ethereum's clients and hosted providers refuse a request: HTTP status,
 * JSON-RPC code and message.  Where an endpoint has no wording of its own, it has geth's.  Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/core/hex.h"
#include "base/core/types.h"

/* Node i of a network gets the errors of number i modulo GATEWAY_CLIENTS, so four nodes meet two
 * providers and two clients. */
enum gateway_client {
    GATEWAY_ALCHEMY,
    GATEWAY_RETH,
    GATEWAY_QUICKNODE,
    GATEWAY_BESU,
    GATEWAY_GETH,
    GATEWAY_NETHERMIND,
    GATEWAY_INFURA,
    GATEWAY_ERIGON,
    GATEWAY_CLIENTS,
};

enum gateway_refusal {
    GATEWAY_LOG_RANGE,        /* limit, from, to, block: how many were asked for */
    GATEWAY_LOG_RESULTS,      /* limit, from, to */
    GATEWAY_LOGS_BEYOND_HEAD, /* block, limit: the head */
    GATEWAY_FEES_BEYOND_HEAD, /* likewise */
    GATEWAY_RATE,             /* limit */
    GATEWAY_PRUNED_HISTORY,   /* block, limit: the oldest block */
    GATEWAY_PRUNED_STATE,     /* block */
    GATEWAY_UNKNOWN_BLOCK,    /* block */
    GATEWAY_FEE_CAP,          /* fee */
    GATEWAY_FLOOR_GAS,        /* gas, limit: what it needs */
    GATEWAY_INTRINSIC_GAS,    /* gas, limit: what it needs */
    GATEWAY_KNOWN_TX,
    GATEWAY_NONCE_TOO_LOW, /* detail */
    GATEWAY_UNDERPRICED,
    GATEWAY_NO_FUNDS, /* detail */
    GATEWAY_POOL_FULL,
    GATEWAY_OVERSIZED,
    GATEWAY_NO_BLOBS,
    GATEWAY_TIMEOUT,
    GATEWAY_UNAVAILABLE,
    GATEWAY_BAD_GATEWAY,
    GATEWAY_REFUSALS,
};

/* Three amounts of wei, and their names. */
#define GATEWAY_DETAIL_BYTES (3u * TD_WEI_TEXT_BYTES + 32u)

/* What a message may name; enum gateway_refusal says which. */
struct gateway_figures {
    uint64_t limit, block, gas;
    uint64_t from, to; /* a range of blocks that would be served */
    struct td_wei fee;
    char detail[GATEWAY_DETAIL_BYTES]; /* what geth adds about the sender; may be empty */
};

struct gateway_error {
    int status; /* of HTTP */
    int code;   /* of JSON-RPC; 0: the body is `message` as plain text */
    char message[320];
};

void gateway_error_of(struct gateway_error *out, enum gateway_client client,
                      enum gateway_refusal refusal, const struct gateway_figures *figures);

/* "geth", "besu", …; false when it is none of them. */
bool gateway_client_find(enum gateway_client *out, const char *name);

/* Which refusal of a transaction pool the node behind means by `message`; false: another error. */
bool gateway_pool_refusal(enum gateway_refusal *out, const char *message);
