/* The node's end of a `tandem-js` process (node/js/main.c). */
#pragma once

#include <sys/types.h>

#include "base/core/error.h"
#include "base/core/types.h"

/* Not started when zeroed. */
struct node_js_process {
    pid_t pid;
    int socket;
    uint64_t deadline_ns; /* of the system's monotonic clock; the caller sets it */
    uint8_t *reply;       /* owned */
};

/* The process inherits no environment and no file but its socket.  0, or an errno.  `scale`
 * multiplies its memory and processor time. */
int node_js_process_start(struct node_js_process *p, const char *program, uint64_t scale);
/* Sends a message and waits for the next one, which is not empty and is valid until the next call.
 * TD_E_CANCELLED: the deadline; TD_E_LIMIT: longer than reply_max; TD_E_IO: the process ended;
 * TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_js_process_ask(struct node_js_process *p, struct td_bytes *reply,
                                                struct td_bytes message, size_t reply_max);
/* Kills and reaps it. */
void node_js_process_stop(struct node_js_process *p);
