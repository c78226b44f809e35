#include "services/da/replica.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/host/clock.h"
#include "chain/blocks/convert.h"
#include "services/da/store.h"

#define STEP_NS UINT64_C(500000000)

/* One call of node_rebuild. */
struct step {
    struct node_da_replica *r;
    const struct node_archive_batch *offered; /* NULL: batches come from r->l1 */
    char why[160];                            /* empty: r->l1 has the reason */
    struct td_clock clock;
    uint64_t began_ns;
};

static enum td_error get_commit(void *self, uint64_t number, struct node_l1_fetched *out)
{
    const struct step *s = self;
    if (s->offered == NULL)
        return s->r->l1.commit(s->r->l1.self, number, out);
    *out = (struct node_l1_fetched){.batch = *s->offered};
    return TD_OK;
}

static enum td_error get_data(void *self, struct node_l1_fetched *to)
{
    struct step *s = self;
    if (to->off_chain != s->r->off_chain) { /* the store has one list of records for a batch */
        (void)snprintf(s->why, sizeof s->why, "a validium's member keeps no second stream");
        return TD_E_NOTFOUND;
    }
    if (!node_da_store_get(s->r->store, to)) {
        if (s->offered != NULL) {
            (void)snprintf(s->why, sizeof s->why, "its chunks cannot be read back");
            return TD_E_IO;
        }
        const enum td_error err = s->r->l1.data(s->r->l1.self, to);
        if (err != TD_OK)
            return err;
    }
    if (node_da_store_put(s->r->store, to) == TD_OK)
        return TD_OK;
    (void)snprintf(s->why, sizeof s->why, "cannot write to %.80s: %.50s", s->r->store,
                   strerror(errno));
    return TD_E_IO;
}

static enum td_error get_cursor(void *self, struct node_l1_fetched *to)
{
    const struct step *s = self;
    return s->r->l1.cursor(s->r->l1.self, to);
}

static enum td_error get_entries(void *self, const struct node_l1_fetched *batch,
                                 struct td_bytes *out)
{
    const struct step *s = self;
    return s->r->l1.entries(s->r->l1.self, batch, out);
}

static const char *get_why(void *self)
{
    const struct step *s = self;
    return s->why[0] != '\0' ? s->why : s->r->l1.why(s->r->l1.self);
}

static bool on_progress(void *ctx, const struct node_rebuild_progress *p)
{
    const struct step *s = ctx;
    (void)p;
    return s->offered != NULL || td_clock_mono_ns(&s->clock) - s->began_ns < STEP_NS;
}

static enum td_error fail(struct node_da_replica *r, enum td_error err, const char *why)
{
    if (err != TD_OK)
        (void)snprintf(r->why, sizeof r->why, "%.*s", (int)sizeof r->why - 1, why);
    return err;
}

static bool read_off_tip(const struct node_da_replica *r, struct node_rebuild_off_tip *out)
{
    struct store_chain_reader *reader;
    struct store_error error;
    const bool found =
        store_chain_reader_open(&reader, r->database, &r->genesis->genesis_hash, &error) == TD_OK &&
        node_rebuild_off_tip(out, reader) == TD_OK;
    store_chain_reader_close(reader);
    return found;
}

enum td_error node_da_replica_open(struct node_da_replica *r)
{
    struct store_error error = {.text = ""};
    struct node_era_tip tip;
    struct node_rebuild_off_tip off;
    const enum td_error err = node_era_tip_read(&tip, r->genesis, r->database, &error);
    r->batches = err == TD_OK ? tip.batches : 0;
    r->hash = err == TD_OK ? tip.batch_hash : (struct td_hash){{0}};
    if (err == TD_OK && tip.batches == 0 && read_off_tip(r, &off)) {
        r->off_chain = true;
        r->batches = off.batches;
        r->hash = off.batch_hash;
    }
    return fail(r, err, error.text);
}

void node_da_replica_close(struct node_da_replica *r)
{
    node_rebuild_l1_close(&r->l1);
    r->l1.self = NULL;
}

static enum td_error run(struct node_da_replica *r, const struct node_archive_batch *offered,
                         uint64_t batches)
{
    struct step s = {.r = r, .offered = offered, .clock = td_clock_system()};
    const struct node_rebuild_source source = {&s,         get_commit,  get_data,
                                               get_cursor, get_entries, get_why};
    const struct node_rebuild_options options = {
        .genesis = r->genesis,
        .database = r->database,
        .archive = r->archive,
        .cache_bytes = (size_t)node_config_number(r->options, NODE_OPT_STORAGE_CACHE_BYTES),
        .batches = batches,
        .source = &source,
        .durable = true,
        .without_chunks = true,
        .only_off_chain = r->off_chain,
        .progress = on_progress,
        .ctx = &s};
    struct node_rebuild_result result;
    s.began_ns = td_clock_mono_ns(&s.clock);
    const enum td_error err = node_rebuild(&options, &result), read = node_da_replica_open(r);
    return err == TD_OK || err == TD_E_CANCELLED ? read : fail(r, err, result.why);
}

enum td_error node_da_replica_follow(struct node_da_replica *r, const struct node_l1_at *at,
                                     uint64_t batches)
{
    enum td_error err = TD_OK;
    if (r->target > batches)
        node_da_replica_close(r);
    if (r->l1.self == NULL) {
        r->target = batches;
        r->l1_config = (struct node_l1_fetch_config){.rpc = at->rpc,
                                                     .contract = r->genesis->contract,
                                                     .head = at->head,
                                                     .options = r->options};
        err = fail(r, node_rebuild_l1_open(&r->l1, &r->l1_config, NULL),
                   "da.members and l1.beacon must be http:// or https:// addresses");
    }
    if (err == TD_OK)
        err = run(r, NULL, r->target);
    if (err != TD_OK || r->batches >= r->target)
        node_da_replica_close(r);
    return err;
}

enum td_error node_da_replica_apply(struct node_da_replica *r,
                                    const struct node_archive_batch *batch)
{
    return run(r, batch, batch->closed.number + 1u);
}

enum td_error node_da_replica_reset(struct node_da_replica *r, const struct node_da_replica *from)
{
    struct store_error error = {.text = ""};
    struct store_chain_reader *reader = NULL;
    node_da_replica_close(r);
    enum td_error err = store_chain_remove(r->database, &error);
    if (err == TD_OK && from != NULL && from->batches > 0)
        err = store_chain_reader_open(&reader, from->database, &r->genesis->genesis_hash, &error);
    if (err == TD_OK && reader != NULL)
        err = node_chain_backup(reader, r->database, &error);
    store_chain_reader_close(reader);
    const enum td_error read = node_da_replica_open(r);
    return err == TD_OK ? read : fail(r, err, error.text);
}
