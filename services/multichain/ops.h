/* /healthz, /metrics and a daemon's own page.  Its loop blocks on endpoints, so a thread serves
 * what the last round has published.  /healthz answers 503 with the layers' errors, and after ten
 * minutes without a round. */
#pragma once

#include "services/multichain/multichain.h"

/* The functions write a page, and are called only from multichain_ops_start and _publish. */
struct multichain_pages {
    const void *ctx;
    void (*metrics)(FILE *f, const void *ctx);
    const char *json_path; /* of the daemon's own page; NULL: it has none */
    void (*json)(FILE *f, const void *ctx);
};

struct multichain_ops;

/* Listens at `address`, the value of --listen, and borrows `m`.  Returns an exit code; *out is set
 * only on success. */
int multichain_ops_start(struct multichain_ops **out, struct multichain *m, const char *address,
                         struct multichain_pages pages);
/* Writes the pages anew.  NULL is allowed. */
void multichain_ops_publish(struct multichain_ops *ops);
/* Ends the thread and frees `ops`.  NULL is allowed. */
void multichain_ops_stop(struct multichain_ops *ops);

/* Writes the head of the metric tandem_DAEMON_`name`. */
void multichain_put_family(FILE *f, const struct multichain *m, const char *name, const char *type,
                           const char *help);
/* Writes the metric that says on which layers work has stopped. */
void multichain_put_blocked(FILE *f, const struct multichain *m);
