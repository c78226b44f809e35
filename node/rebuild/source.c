/* L1 as a rebuild's source. */
#include <stdlib.h>

#include "node/l1/entries.h"
#include "node/rebuild/rebuild_internal.h"

/* Blocks before a version 1 commit that are searched for pieces of its data. */
#define PIECE_BLOCKS 256u

struct source {
    const struct node_l1_fetch_config *config;
    struct node_l1_fetch *fetch;
    const char *why; /* NULL: the fetch's */
};

static enum td_error get_commit(void *self, uint64_t number, struct node_l1_fetched *out)
{
    const struct source *s = self;
    return node_l1_fetch_commit(s->fetch, number, out);
}

static enum td_error get_data(void *self, struct node_l1_fetched *to)
{
    const struct source *s = self;
    return node_l1_fetch_data(s->fetch, to, PIECE_BLOCKS);
}

static enum td_error get_cursor(void *self, struct node_l1_fetched *to)
{
    const struct source *s = self;
    return node_l1_fetch_cursor(s->fetch, to);
}

static enum td_error get_entries(void *self, const struct node_l1_fetched *batch,
                                 struct td_bytes *out)
{
    struct source *s = self;
    const struct node_closed *c = &batch->batch.closed;
    const struct node_l1_at at = {s->config->rpc, s->config->head};
    const enum td_error err =
        node_l1_entries_read(&at, &s->config->contract, c->inbox_from, c->inbox_to, out);
    if (err != TD_OK)
        s->why = err == TD_E_NOTFOUND ? "the endpoint lacks the events of its requests; use one "
                                        "that keeps old logs"
                                      : l1_rpc_why(s->config->rpc);
    return err;
}

static const char *why(void *self)
{
    const struct source *s = self;
    return s->why != NULL ? s->why : node_l1_fetch_why(s->fetch);
}

enum td_error rebuild_l1_open(struct node_rebuild_source *out,
                              const struct node_l1_fetch_config *config)
{
    struct source *s = calloc(1, sizeof *s);
    *out = (struct node_rebuild_source){s, get_commit, get_data, get_cursor, get_entries, why};
    if (s == NULL)
        return TD_E_NOMEM;
    s->config = config;
    return node_l1_fetch_new(&s->fetch, config);
}

void rebuild_l1_close(struct node_rebuild_source *source)
{
    struct source *s = source->self;
    if (s != NULL)
        node_l1_fetch_free(s->fetch);
    free(s);
}
