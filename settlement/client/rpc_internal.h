/* Between the transport (rpc.c) and the questions (questions.c). */
#pragma once

#include <jansson.h>

#include "settlement/client/rpc.h"

/* Of a block or a receipt, which cannot be asked for in parts.  Ethereum's largest block has 8 MiB
 * (EIP-7934), and a transaction of 2^24 gas can have 44,000 logs: each is about 20 MiB in JSON. */
#define L1_WHOLE_BYTES_MAX (32u << 20)

/* Bytes that grow up to a limit. */
struct l1_buffer {
    uint8_t *ptr;
    size_t len, cap;
};
/* False when `limit` would be passed, or without memory. */
bool l1_buffer_put(struct l1_buffer *b, const void *bytes, size_t len, size_t limit);

/* A member of the `error` that a reader gets: its copy without the URL's credentials, and the only
 * part that may be shown.  The meaning is read from the original, as a word of the URL's path may
 * be a word of the message too. */
#define L1_REDACTED "redacted"

/* Write down what matters of an answer: nodes agree where these bytes are equal.  One of `result`
 * and `error` is not NULL.  False: that is no answer. */
typedef bool (*l1_reader)(struct l1_buffer *out, const json_t *result, const json_t *error);

/* All readers there are, for the fuzzer. */
enum {
    L1_READ_NUMBER,
    L1_READ_HEAD,
    L1_READ_WEI,
    L1_READ_PRICES,
    L1_READ_CALL,
    L1_READ_SENT,
    L1_READ_RECEIPT,
    L1_READ_EVENTS,
    L1_READ_ESTIMATE,
    L1_READERS
};
extern const l1_reader l1_readers[L1_READERS];
/* Those of submit.c. */
bool l1_read_sent(struct l1_buffer *out, const json_t *result, const json_t *error);
bool l1_read_estimate(struct l1_buffer *out, const json_t *result, const json_t *error);

struct l1_question {
    const char *method, *params; /* JSON */
    l1_reader read;
};

/* What the quorum says; out->ptr is the caller's to free, also after an error.  TD_E_LIMIT: there
 * was none, and an answer was too large for the endpoint or for L1_ANSWER_BYTES_MAX. */
TD_MUST_CHECK enum td_error l1_rpc_ask(struct l1_rpc *r, const struct l1_question *q,
                                       struct l1_buffer *out);
/* Everybody's answer apart; those without one have ptr NULL.  Nobody is outvoted.  The caller frees
 * all. */
TD_MUST_CHECK enum td_error l1_rpc_ask_each(struct l1_rpc *r, const struct l1_question *q,
                                            struct l1_buffer out[L1_ENDPOINTS_MAX]);
/* A request about the state after block `at`, whose parameters are `first` (JSON) and that block.
 * Endpoints without EIP-1898 get its number in place of its hash.  Otherwise as l1_rpc_ask. */
TD_MUST_CHECK enum td_error l1_rpc_ask_at(struct l1_rpc *r, const char *method, const char *first,
                                          const struct l1_head *at, l1_reader read,
                                          struct l1_buffer *out);
/* Whether a JSON-RPC error says that the code failed, and not that the node did.  *hex is then what
 * the code returned, "0x…" inside `error`, or NULL. */
bool l1_revert_data(const json_t *error, const char **hex);
void l1_rpc_say(struct l1_rpc *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Until the next call, endpoint i gets no request if bit i is set.  The quorum stays as it is. */
void l1_rpc_exclude(struct l1_rpc *r, uint32_t endpoints);
uint32_t l1_rpc_quorum(const struct l1_rpc *r);
uint32_t l1_rpc_count(const struct l1_rpc *r);

/* l1_rpc_head without the rules of freshness.h. */
TD_MUST_CHECK enum td_error l1_rpc_ask_head(struct l1_rpc *r, enum l1_tag tag, struct l1_head *out);
/* The median of the endpoints' newest blocks.  TD_E_IO: fewer than `quorum` answer. */
TD_MUST_CHECK enum td_error l1_rpc_gas_limit(struct l1_rpc *r, uint64_t *out);
