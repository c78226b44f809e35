/* In the place of jobs_postgres.c where libpq is not to be had. */
#include "storage/jobs_internal.h"

enum td_error store_jobs_connect(struct store_jobs **out, const char *url, const char *schema,
                                 bool create, const struct td_clock *clock,
                                 struct store_error *error)
{
    (void)url, (void)schema, (void)create, (void)clock;
    *out = NULL;
    return store_fail(error, TD_E_UNSUPPORTED, "on PostgreSQL",
                      "this program was built without libpq; build it with -Dqueue=enabled");
}

enum td_error store_jobs_check_server(const char *url, const char *schema,
                                      const struct td_clock *clock, uint64_t *workers,
                                      struct store_error *error)
{
    struct store_jobs *none;
    *workers = 0;
    return store_jobs_connect(&none, url, schema, false, clock, error);
}
