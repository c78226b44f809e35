/* An HTTP client for this program's own servers, over libcurl: one request at a time on a
 * connection that stays open, without TLS or proxy.
 *
 * 1. A call returns within its timeout whatever the other side does; a connection that failed is
 *    closed and dialled anew by the next call.
 * 2. NODE_HTTP_BODY_MAX bounds what is read of an answer. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/error.h"
#include "base/core/types.h"

#define NODE_HTTP_BODY_MAX (16u << 20) /* what node/rpc answers at most */

struct node_http_client {
    char host[256];
    uint16_t port;
    void *curl; /* NULL until the first request; owned */
    uint32_t timeout_ms;
    char why[120]; /* after an error, for people */
    char *body;    /* of the last answer, NUL-terminated; owned */
    size_t body_len, body_cap;
    int status; /* 200 and so on */
};

void node_http_client_init(struct node_http_client *c, const char *host, uint16_t port,
                           uint32_t timeout_ms);
void node_http_client_free(struct node_http_client *c);

/* TD_E_IO: not reachable, silent, or not HTTP; c->why says which.  TD_E_LIMIT: a larger answer.
 * TD_OK: any status; c->body until the next call. */
TD_MUST_CHECK enum td_error node_http_get(struct node_http_client *c, const char *path);
TD_MUST_CHECK enum td_error node_http_post(struct node_http_client *c, struct td_bytes json);
