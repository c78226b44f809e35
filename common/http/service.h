/* The whole event loop of a small server: HTTP, a timer, and the signals that end it. */
#pragma once

#include "common/http/server.h"

struct node_http_service {
    struct node_http_options http; /* without `base`; any Host is accepted */
    const char *name;              /* for the log */
    void (*listening)(void);       /* called when the port is open */
    /* Called once the port is open, then again after as many milliseconds as it returns. */
    uint32_t (*tick)(void *ctx);
};

/* Returns TD_OK after SIGINT or SIGTERM.  Errors of node_http_new, and TD_E_NOMEM; `why` says them.
 */
TD_MUST_CHECK enum td_error node_http_serve(const struct node_http_service *service, char why[160]);
