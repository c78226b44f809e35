/* Why a request to an L1 endpoint failed, which decides what the caller does next.  JSON-RPC has no
 * standard for these errors: one code (-32005) stands for a rate limit, a range limit and a gas
 * limit, and any HTTP status may carry any of them.  So the text decides first, then code and
 * status.  The texts are those of geth, reth, Nethermind, Besu, Erigon and hosted providers
 * (tests/settlement/test_cause.c lists them).  A wrong guess costs time, never data. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum l1_cause {
    L1_CAUSE_NONE,
    L1_CAUSE_UNREACHABLE, /* no connection, or no response in time */
    L1_CAUSE_BUSY,        /* rate limit, quota or overload: wait */
    L1_CAUSE_TOO_LARGE,   /* range, result count or response size: ask for less */
    L1_CAUSE_PRUNED,      /* that block, state or log is no longer kept */
    L1_CAUSE_BEHIND,      /* it does not have that block yet, or is syncing or indexing: wait */
    L1_CAUSE_UNSUPPORTED, /* the method is not served */
    L1_CAUSE_INVALID,     /* the parameters are not understood */
    L1_CAUSE_DENIED,      /* credentials or plan */
    L1_CAUSE_DISAGREE,    /* the endpoints answered, but no quorum of them alike */
    L1_CAUSE_OTHER,
    L1_CAUSES,
};

/* A label for logs and metrics: "unreachable", "busy", "too_large", ...  Static. */
const char *l1_cause_text(enum l1_cause cause);
/* What an operator can do about it, as one sentence without a full stop.  Static. */
const char *l1_cause_hint(enum l1_cause cause);
/* The same, unless the endpoint's words in `why` point to one of its own settings. */
const char *l1_failure_hint(enum l1_cause cause, const char *why);

/* Ethereum's finalized block is 64 to 95 blocks behind its head, and geth keeps 128 states.  Beyond
 * that finality has stalled. */
#define L1_UNFINALIZED_MAX 128u
#define L1_UNFINALIZED_HINT                                                                        \
    "if other sources show L1 finalizing, check the endpoint's consensus client"

struct l1_refusal {
    long status;      /* HTTP */
    int64_t code;     /* JSON-RPC; 0: none */
    const char *text; /* the error's message and data, or the body; not NULL */
    bool of_logs;     /* the request was eth_getLogs */
};

/* Never L1_CAUSE_NONE, L1_CAUSE_UNREACHABLE or L1_CAUSE_DISAGREE. */
enum l1_cause l1_cause_of(const struct l1_refusal *refusal);
