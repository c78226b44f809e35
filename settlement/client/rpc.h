/* Questions to L1 through several nodes at once, of which some may hang, lie or talk nonsense.
 * JSON-RPC over common/http/client.h.
 *
 *                        ╭─▶ node A ── {number, hash, …} ──╮
 *     question ──to all──┼─▶ node B ── {number, hash, …} ──┼──▶ `quorum` answers alike? ──▶ answer
 *                        ╰─▶ node C ── 8 GiB of zeros ─────╯
 *
 * 1. An answer is what `quorum` endpoints say alike, field by field; how they write it down does
 * not matter.  With a quorum of 1 the first answer counts: that node is trusted.
 * 2. Each wait and each answer is bounded.  Once the quorum has spoken, the others get as long
 * again, and half a second.
 * 3. An endpoint that fails is left alone for the HTTP client's backoff.  One that is outvoted is
 * asked on, and counted.
 * 4. Names of endpoints, and the texts of their errors, are without credentials.
 * 5. Where the quorum fails for a rate limit, the request waits and is repeated, for as long as one
 * answer may take; Retry-After is obeyed.  A block that an endpoint does not have yet is asked for
 * twice more, since a load balancer may pick another backend.  Requests are never batched.
 *
 * Threads: one at a time, except l1_rpc_stop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/error.h"
#include "base/core/types.h"
#include "settlement/client/cause.h"

#define L1_ENDPOINTS_MAX 16u
#define L1_ANSWER_BYTES_MAX (4u << 20) /* JSON; a receipt or a page of events */
#define L1_NAME_BYTES 128u

/* What can be wrong with an endpoint. */
enum l1_trouble {
    L1_TROUBLE_UNREACHABLE,
    L1_TROUBLE_LATE,
    L1_TROUBLE_STATUS, /* HTTP says no: a wrong path or key, a rate limit */
    L1_TROUBLE_TOO_LONG,
    L1_TROUBLE_GARBAGE,  /* not the JSON that was asked for */
    L1_TROUBLE_REFUSED,  /* an error in JSON-RPC */
    L1_TROUBLE_OUTVOTED, /* it said something else than the quorum */
    L1_TROUBLES,
};
/* A label for metrics: "unreachable", "late", ... */
const char *l1_trouble_text(enum l1_trouble t);

struct l1_endpoint {
    char name[L1_NAME_BYTES];
    uint64_t asked, troubles[L1_TROUBLES];
    char why[160];       /* the last trouble, for people; empty without one */
    bool resting;        /* left alone for now */
    enum l1_cause cause; /* of its last request; L1_CAUSE_NONE: that was answered */
};

struct l1_rpc_config {
    const char *const *urls; /* [count], http:// or https://; copied */
    uint32_t count;          /* 1 .. L1_ENDPOINTS_MAX */
    uint32_t quorum;         /* 0: more than half */
    uint32_t timeout_ms;     /* of one answer */
};

struct l1_rpc;

/* TD_E_RANGE: an address or a number that cannot be; why[160] says it.  Does not connect. */
TD_MUST_CHECK enum td_error l1_rpc_new(struct l1_rpc **out, const struct l1_rpc_config *config,
                                       char why[160]);
/* NULL is allowed. */
void l1_rpc_free(struct l1_rpc *r);
/* From any thread: the question under way, and all later ones, end with TD_E_CANCELLED. */
void l1_rpc_stop(struct l1_rpc *r);

/* Ends the rest of every endpoint that is not rate-limited. */
void l1_rpc_wake(struct l1_rpc *r);
uint32_t l1_rpc_endpoints(struct l1_rpc *r, struct l1_endpoint out[L1_ENDPOINTS_MAX]);
/* Why the last question failed, for people. */
const char *l1_rpc_why(const struct l1_rpc *r);
/* The same for programs. */
enum l1_cause l1_rpc_cause(const struct l1_rpc *r);
/* Record a failure that the caller has found in an answer. */
void l1_rpc_fail(struct l1_rpc *r, enum l1_cause cause, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- questions.  TD_E_IO: too few answers.  TD_E_BUSY: they differ, or the nodes are not there
 * yet; ask again later.  TD_E_NOTFOUND where said.  TD_E_CANCELLED. */

TD_MUST_CHECK enum td_error l1_rpc_chain_id(struct l1_rpc *r, uint64_t *out);

struct l1_head {
    uint64_t number, time; /* seconds since 1970 */
    uint64_t base_fee;     /* wei per gas; 0 before EIP-1559 */
    struct td_hash hash, parent;
};

enum l1_tag { L1_FINALIZED, L1_SAFE, L1_LATEST };

/* The newest block of this kind that `quorum` endpoints have, and agree on.  freshness.h may refuse
 * it. */
TD_MUST_CHECK enum td_error l1_rpc_head(struct l1_rpc *r, enum l1_tag tag, struct l1_head *out);
/* TD_E_NOTFOUND: they agree that they have none; it may be pruned, or not there yet. */
TD_MUST_CHECK enum td_error l1_rpc_block(struct l1_rpc *r, uint64_t number, struct l1_head *out);

/* An account's next nonce after this block. */
TD_MUST_CHECK enum td_error l1_rpc_nonce(struct l1_rpc *r, const struct td_addr *account,
                                         const struct l1_head *at, uint64_t *out);

/* What it owns then, in wei. */
TD_MUST_CHECK enum td_error l1_rpc_balance(struct l1_rpc *r, const struct td_addr *account,
                                           const struct l1_head *at, struct td_wei *out);

/* A contract's code then: at most cap bytes (else TD_E_NOSPACE); none: *len 0. */
TD_MUST_CHECK enum td_error l1_rpc_code(struct l1_rpc *r, const struct td_addr *contract,
                                        const struct l1_head *at, uint8_t *out, size_t cap,
                                        size_t *len);

struct l1_prices {
    uint64_t base_fee, blob_fee; /* of the block after it; wei per gas */
    uint64_t tip;                /* the median of what the last blocks took */
    uint64_t blob_spread;        /* by how much the lower of two in the middle is below blob_fee */
};
/* Each is the median of the answers, which need not be alike; it takes `quorum` of them.  Of two in
 * the middle, blob_fee is the higher and the others are the lower. */
TD_MUST_CHECK enum td_error l1_rpc_prices(struct l1_rpc *r, const struct l1_head *at,
                                          struct l1_prices *out);

struct l1_rpc_call {
    struct td_addr from, to;
    bool create;
    struct td_wei value;
    uint64_t gas; /* 0: all that the endpoint allows */
    struct td_bytes data;
    uint32_t blob_count;         /* at most L1_BLOBS_MAX; only l1_rpc_estimate names them */
    const struct td_hash *blobs; /* [blob_count] versioned hashes */
};
/* What a call would do after this block.  *reverted: it would fail, and the first bytes of why (0
 * when nothing is said). */
TD_MUST_CHECK enum td_error l1_rpc_try(struct l1_rpc *r, const struct l1_rpc_call *call,
                                       const struct l1_head *at, bool *reverted, uint8_t reason[4]);
/* As above, with what it returns: at most cap bytes (else TD_E_NOSPACE).  TD_E_NOTFOUND: reverted.
 */
TD_MUST_CHECK enum td_error l1_rpc_read(struct l1_rpc *r, const struct l1_rpc_call *call,
                                        const struct l1_head *at, uint8_t *out, size_t cap,
                                        size_t *len);

/* ---- events */

struct l1_log {
    uint64_t block, index; /* number; place in the block */
    struct td_hash tx;
    struct td_addr contract;
    uint32_t topic_count;
    struct td_hash topics[4];
    struct td_bytes data;
};

/* A list of events, to be released by l1_logs_free. */
struct l1_logs {
    uint8_t *bytes;
    size_t len, at;
};
/* The next one, a view into the list; false at the end. */
bool l1_logs_next(struct l1_logs *l, struct l1_log *out);
void l1_logs_free(struct l1_logs *l);

struct l1_receipt {
    uint64_t block, gas_used, success; /* 0 or 1 */
    uint64_t fees_gwei;                /* with blobs, rounded up */
    struct td_hash block_hash;
    struct td_addr created; /* of a creation */
};
/* TD_E_NOTFOUND: they agree that no block has it.  logs may be NULL. */
TD_MUST_CHECK enum td_error l1_rpc_receipt(struct l1_rpc *r, const struct td_hash *tx,
                                           struct l1_receipt *out, struct l1_logs *logs);

/* Events of a contract in blocks from .. to, in order.  TD_E_LIMIT: refused, perhaps as too much
 * for one answer; ask for fewer blocks (range.h).  An endpoint that lags, prunes or is still
 * indexing may leave events out without an error. */
TD_MUST_CHECK enum td_error l1_rpc_logs(struct l1_rpc *r, const struct td_addr *contract,
                                        uint64_t from, uint64_t to, struct l1_logs *out);
#define L1_FILTER_EVENTS 6u
/* Events by their first topic, and unless `first_argument` is zero by their second one too. */
struct l1_log_filter {
    uint32_t event_count; /* 0: all events */
    struct td_hash events[L1_FILTER_EVENTS], first_argument;
};
/* As l1_rpc_logs, of those that the filter names.  An endpoint may send others as well. */
TD_MUST_CHECK enum td_error l1_rpc_logs_of(struct l1_rpc *r, const struct td_addr *contract,
                                           uint64_t from, uint64_t to,
                                           const struct l1_log_filter *filter, struct l1_logs *out);
/* Of those in one block, the ones with the topics `event` and a number among the `count` from
 * `first` on.  With 16 KiB of data each, L1_NUMBERED_LOGS, the most, are a quarter of the longest
 * answer. */
#define L1_NUMBERED_LOGS 32u
TD_MUST_CHECK enum td_error l1_rpc_logs_numbered(struct l1_rpc *r, const struct td_addr *contract,
                                                 uint64_t block, const struct td_hash *event,
                                                 uint64_t first, uint32_t count,
                                                 struct l1_logs *out);
