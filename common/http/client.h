/* The one HTTP client, over libcurl: for outside services (L1 endpoints, beacon APIs, committee
 * members, other nodes) and for this program's own servers.  A client has one request under way, on
 * a connection that stays open.  A group runs the requests of several clients at once.
 *
 * 1. A request ends within its timeout whatever the other side does; a connection that failed is
 *    closed and dialled anew by the next one.  `body_max` bounds what is read of an answer.
 * 2. Only http:// and https:// are spoken, and no redirect is followed.  Certificates are checked;
 *    SSL_CERT_FILE names other authorities than the system's, as with OpenSSL's own programs.
 * 3. A proxy from the environment is used for outside services, unless they are on loopback.
 * 4. `why` never has a credential of the URL.  The body may: pass it through node_http_redact.
 * 5. The backoff after a failure is half a second, and twice as long after each further one, up to
 *    half a minute.  Retry-After extends it, up to five minutes.
 *
 * Threads: one at a time for a client or a group, except node_http_group_wake. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/error.h"
#include "base/core/types.h"

#define NODE_HTTP_BODY_MAX (16u << 20) /* what node/rpc answers at most by default */

enum node_http_outcome {
    NODE_HTTP_ANSWERED, /* with any status */
    NODE_HTTP_FAILED,   /* not reachable, cut off, or not HTTP */
    NODE_HTTP_TIMED_OUT,
    NODE_HTTP_TOO_LARGE,
};

struct node_http_client {
    char host[256]; /* of an own server */
    uint16_t port;
    char *url, *secrets; /* of an outside service, else NULL; owned */
    void *curl;          /* NULL until the first request; owned */
    uint32_t timeout_ms;
    size_t body_max;         /* bytes; whole MiB */
    const atomic_bool *stop; /* once true, requests fail within a second; may be NULL; borrowed */

    uint32_t failures;  /* in a row; zeroed by whoever accepts an answer */
    uint64_t resume_ms; /* the end of the backoff, by the system's monotonic clock */

    /* Of the last request. */
    enum node_http_outcome outcome;
    char why[120];   /* after an error, for people */
    char error[256]; /* libcurl's own text, not redacted */
    char *body;      /* NUL-terminated; owned */
    size_t body_len, body_cap;
    int status;            /* 200 and so on */
    int64_t retry_after_s; /* 0: none */
};

/* For a server of this program: without TLS or proxy. */
void node_http_client_init(struct node_http_client *c, const char *host, uint16_t port,
                           uint32_t timeout_ms);
/* For an outside service.  `url` is copied, and may have credentials in its userinfo, path and
 * query.  Does not connect.  TD_E_RANGE: not http:// or https://.  TD_E_NOMEM.  *c may be freed
 * after an error too. */
TD_MUST_CHECK enum td_error node_http_client_open(struct node_http_client *c, const char *url,
                                                  uint32_t timeout_ms, size_t body_max);
void node_http_client_free(struct node_http_client *c);

/* One request.  `path` begins with "/" and may have a query; both are added to those of the URL.
 * TD_E_IO: not reachable, silent, or not HTTP; c->why says which.  TD_E_LIMIT: a larger answer.
 * TD_OK: any status; c->body until the next call. */
TD_MUST_CHECK enum td_error node_http_get(struct node_http_client *c, const char *path);
TD_MUST_CHECK enum td_error node_http_post(struct node_http_client *c, struct td_bytes json);

/* Whether an address that the service of `c` has named may be requested: one of up to 4 KiB,
 * with https:// or with the service's own scheme, host and port.  So it cannot direct requests at
 * the plain services of a private network or of this machine. */
bool node_http_may_follow(const struct node_http_client *c, const char *url);

/* Whether the URL's host is localhost or a loopback address.  No name is resolved. */
bool node_http_is_loopback(const char *url);

/* Counts a failure and sets c->resume_ms, `wait_s` seconds ahead at least. */
void node_http_back_off(struct node_http_client *c, int64_t wait_s);

/* ---- several requests at once */

struct node_http_group;

/* NULL without memory. */
struct node_http_group *node_http_group_new(void);
/* No request may be under way.  NULL is allowed. */
void node_http_group_free(struct node_http_group *g);
/* Starts node_http_post.  `c` and `json` are borrowed until the request has ended or is cancelled.
 * False: it has failed already. */
TD_MUST_CHECK bool node_http_group_post(struct node_http_group *g, struct node_http_client *c,
                                        struct td_bytes json);
/* Waits `wait_ms` at most.  *ended: a client whose request has ended, or NULL.  False: libcurl
 * cannot go on, and the requests must be cancelled. */
bool node_http_group_wait(struct node_http_group *g, struct node_http_client **ended, int wait_ms);
/* Does nothing if the request has ended. */
void node_http_group_cancel(struct node_http_group *g, struct node_http_client *c);
/* From any thread: ends the wait under way, or the next one. */
void node_http_group_wake(struct node_http_group *g);
