/* One node's L1 endpoint: JSON-RPC requests are refused, rewritten or passed on to the development
 * node as its rules say.  It has no socket and no clock of its own.
 *
 *     gateway_endpoint.c    rate limit, batches, blocks, state and logs
 *     gateway_sending.c     transactions and their estimates */
#pragma once

#include <jansson.h>

#include "testnet/gateway/gateway_rules.h"

/* geth's default.  A longer batch is passed on to nobody. */
#define GATEWAY_BATCH_MAX 1000u

struct gateway_endpoint {
    struct gateway_rules rules;
    /* Borrows a request; returns the development node's whole response as a new reference, NULL
     * when it does not answer. */
    json_t *(*forward)(void *ctx, const json_t *request);
    void *ctx;
    bool takes_overrides;  /* of a call's block: anvil does, Hardhat does not */
    uint64_t head;         /* of the development node; the caller keeps it up to date */
    uint64_t stalled_head; /* see gateway_view_init */
    uint64_t draws;        /* seed of the choice of backends and failures */
    struct gateway_bucket bucket;
    uint64_t refused; /* requests that a rule turned away */
};

/* Answer a request or a batch, which is borrowed and may be rewritten.  Returns the HTTP status.
 * *out is a new reference: the JSON of the body, or a JSON string that is sent as plain text. */
int gateway_endpoint_answer(struct gateway_endpoint *e, json_t **out, json_t *request,
                            uint64_t now_ms);

/* ---- between the two files */

/* One request being answered. */
struct gateway_call {
    struct gateway_endpoint *endpoint;
    struct gateway_view view;
    json_t *request, *params; /* borrowed */
    int status;
};

/* Each returns a response as a new reference, NULL when the development node does not answer. */
json_t *gateway_call_forward(struct gateway_call *c);
json_t *gateway_call_result(struct gateway_call *c, json_t *result); /* takes `result` */
json_t *gateway_call_refuse(struct gateway_call *c, enum gateway_refusal refusal,
                            struct gateway_figures figures);
json_t *gateway_call_send(struct gateway_call *c);
json_t *gateway_call_simulate(struct gateway_call *c);
json_t *gateway_call_estimate(struct gateway_call *c);

/* The result of another method, a new reference; NULL without one.  Takes `params`. */
json_t *gateway_call_ask(struct gateway_call *c, const char *method, json_t *params);
/* "0x…", a new reference. */
json_t *gateway_quantity(uint64_t value);
/* The string under `key`; "" when there is none. */
const char *gateway_text(const json_t *object, const char *key);
