/* How many threads the node's parallel stages get, and their pools. */
#include "base/host/pool.h"
#include "node/run/run_internal.h"

/* So many recover senders faster than the serial stages take their transactions. */
#define DEFAULT_THREADS_MAX 16u

uint32_t run_thread_count(const struct run *r, enum node_option option)
{
    const uint32_t given = (uint32_t)node_config_number(r->o.config, option);
    const size_t cores = td_processor_count();
    if (given != 0)
        return given;
    return cores < DEFAULT_THREADS_MAX ? (uint32_t)cores : DEFAULT_THREADS_MAX;
}

/* The stage's own thread is one of those that the option counts. */
static bool start_pool(const struct run *r, struct td_pool **out, enum node_option option,
                       const char *name, FILE *err)
{
    const uint32_t threads = run_thread_count(r, option);
    if (threads == 1)
        return true;
    *out = td_pool_new_named(threads - 1u, name);
    if (*out != NULL)
        return true;
    const struct node_option_info *info = node_option_info(option);
    (void)fprintf(err,
                  "tandem start: the system refuses %u threads.\n"
                  "Lower %s.%s, or raise the limit on tasks (`ulimit -u`, TasksMax=).\n",
                  threads, info->section, info->key);
    return false;
}

bool run_pools_start(struct run *r, FILE *err)
{
    return start_pool(r, &r->admission_pool, NODE_OPT_NODE_ADMISSION_THREADS, "tx-pool", err) &&
           start_pool(r, &r->execution_pool, NODE_OPT_NODE_EXECUTION_THREADS, "exec-pool", err);
}

void run_pools_stop(struct run *r)
{
    td_pool_free(r->admission_pool);
    td_pool_free(r->execution_pool);
}
