#define _POSIX_C_SOURCE 200809L
#include "l1/era/home.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "chain/snapshot/load.h"
#include "home/home.h"
#include "home/l1_client.h"
#include "l1/calls/eras.h"
#include "l1/era/swap.h"
#include "l1/era/unproven.h"

/* `tandem rebuild` may have brought it past the start of the era. */
static bool is_rebuilt(const struct node_era_tip *tip, const struct node_era *era)
{
    return tip->from_l1 && tip->batches > era->batches;
}

static void make_read_only(struct node_genesis *g, const struct node_era_tip *tip)
{
    struct bft_era *start = &g->era.start;
    g->era.read_only = true;
    g->era.batches = tip->batches;
    *start = (struct bft_era){.number = start->number,
                              .version = bft_era_version(exec_cursor_version(&tip->cursor)),
                              .height = tip->cursor.number,
                              .block_hash = tip->cursor.block_hash,
                              .state = tip->state,
                              .ts_ms = tip->exists ? tip->cursor.ts_ms : g->timestamp_ms};
    bft_set_advance(&start->set, &g->set, tip->cursor.epoch + 1u);
}

static void load_era(struct node_era_home *h)
{
    char path[NODE_PATH_BYTES], why[200];
    node_cli_home_path(path, h->cli, NODE_ERA_FILE);
    const enum td_error err = node_era_load(&h->genesis->era, path, &h->genesis->genesis_hash, why);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        h->behind = true;
}

static void database_path(char out[NODE_PATH_BYTES], const struct node_era_home *h)
{
    node_cli_path(out, h->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
}

static bool read_tip(struct node_era_tip *tip, const struct node_era_home *h,
                     struct store_chain_reader *reader)
{
    char path[NODE_PATH_BYTES];
    struct store_error ignored;
    if (reader != NULL)
        return node_era_tip_of(tip, h->genesis, reader, &ignored) == TD_OK;
    database_path(path, h);
    return node_snapshot_adopt(path, &ignored) == TD_OK &&
           node_era_tip_read(tip, h->genesis, path, &ignored) == TD_OK;
}

/* `over`: L1 is known to have left what the database continues.  `reader` NULL: the home's. */
static void refresh(struct node_era_home *h, bool over, struct store_chain_reader *reader)
{
    struct node_genesis *g = h->genesis;
    struct node_era_tip tip;
    char archive[NODE_PATH_BYTES];
    h->behind = over;
    load_era(h);
    h->at = (struct node_l1_era_news){.number = g->era.start.number};
    node_home_archive_path(archive, h->cli);
    h->endorsed = node_endorsed_in(archive, g, h->at.number);
    /* The node reports what cannot be opened. */
    if (td_addr_is_zero(&g->contract) || !read_tip(&tip, h, reader))
        return;
    const bool rebuilt = is_rebuilt(&tip, &g->era);
    h->behind = h->behind || tip.mark.era != h->at.number;
    h->at.ended = tip.mark.ended && !h->behind;
    h->at.proven = h->at.ended ? tip.batches : 0;
    if (h->behind || h->at.ended || rebuilt)
        make_read_only(g, &tip);
}

void node_era_home_refresh(struct node_era_home *h)
{
    refresh(h, false, NULL);
}

void node_era_home_inspect(struct node_era_home *h, struct store_chain_reader *reader)
{
    refresh(h, false, reader);
}

/* ---- following L1 */

static enum td_error l1_failed(const struct node_l1_at *l1, struct store_error *error)
{
    return node_era_fail(error, TD_E_BUSY, "L1: %.190s", l1_rpc_why(l1->rpc));
}

static enum td_error learn_era(struct node_era_home *h, const struct node_l1_at *l1,
                               uint64_t number, struct store_error *error)
{
    struct node_genesis *g = h->genesis;
    char path[NODE_PATH_BYTES];
    load_era(h);
    if (number < g->era.start.number)
        return node_era_fail(error, TD_E_BUSY,
                             "L1's finalized block is in era %" PRIu64
                             ", this home in era %" PRIu64,
                             number, g->era.start.number);
    if (number == g->era.start.number)
        return TD_OK;
    if (node_l1_read_era(l1, g, &g->era) != TD_OK)
        return l1_failed(l1, error);
    if (g->era.start.set.count > g->validators_max)
        return node_era_fail(error, TD_E_RANGE, "its set has more than validatorsMax members");
    node_cli_home_path(path, h->cli, NODE_ERA_FILE);
    if (node_era_save(&g->era, path, &g->genesis_hash) != 0)
        return node_era_fail(error, TD_E_IO, "%.150s: %s", path, strerror(errno));
    TD_LOG(h->log, TD_LOG_INFO, "era", "L1 has started a new era", TD_LOG_U64("era", number),
           TD_LOG_U64("after", g->era.start.height), TD_LOG_U64("epoch", g->era.start.set.epoch),
           TD_LOG_U64("validators", g->era.start.set.count));
    return TD_OK;
}

/* A database from L1 may stand at a later batch than *c names.  If L1's newest block has that
 * batch, it becomes c's. */
static enum td_error allow_ahead(struct node_era_copy *c, const struct node_era_tip *tip,
                                 struct store_error *error)
{
    struct node_l1_at latest = {.rpc = c->l1.rpc};
    struct td_hash hash;
    if (!tip->from_l1 || tip->batches <= c->batches)
        return TD_OK;
    if (l1_rpc_head(latest.rpc, L1_LATEST, &latest.head) != TD_OK ||
        node_l1_read_batch_hash(&latest, &c->genesis->contract, tip->batches - 1u, &hash) != TD_OK)
        return l1_failed(&latest, error);
    if (td_hash_eq(&hash, &tip->batch_hash)) {
        c->l1 = latest;
        c->batches = tip->batches;
    }
    return TD_OK;
}

static enum td_error move_database(struct node_era_home *h, const struct node_l1_at *l1,
                                   const struct node_l1_era_news *news, struct store_error *error)
{
    const struct node_genesis *g = h->genesis;
    const struct node_era_mark mark = {news->number, news->ended};
    char path[NODE_PATH_BYTES], archive[NODE_PATH_BYTES];
    struct node_era_tip tip;
    struct node_era_copy c = {.genesis = g,
                              .config = &h->cli->config,
                              .log = h->log,
                              .l1 = *l1,
                              .source = path,
                              .archive = archive,
                              .kept = archive,
                              .batches = news->ended ? news->proven : g->era.batches};
    database_path(path, h);
    node_home_archive_path(archive, h->cli);
    enum td_error err = node_era_tip_read(&tip, g, path, error);
    if (err != TD_OK || (!news->ended && tip.mark.era == news->number))
        return err;
    err = allow_ahead(&c, &tip, error);
    return err == TD_OK ? node_era_swap(&c, &mark, error) : err;
}

enum td_error node_era_home_follow(struct node_era_home *h, struct store_error *error)
{
    struct node_l1_era_news news = h->at;
    struct node_l1_at l1;
    char why[160] = "l1.endpoints names none";
    bool over = false;
    enum td_error err = node_l1_rpc_new(&l1.rpc, &h->cli->config, h->url, why);
    if (err != TD_OK)
        (void)node_era_fail(error, err, "eras are read from L1: %s", why);
    else if (l1_rpc_head(l1.rpc, node_l1_final(&h->cli->config), &l1.head) != TD_OK ||
             node_l1_read_era_news(&l1, &h->genesis->contract, &news) != TD_OK)
        err = l1_failed(&l1, error);
    else
        over = news.ended || news.number > h->at.number;
    if (err == TD_OK)
        err = learn_era(h, &l1, news.number, error);
    if (err == TD_OK)
        err = move_database(h, &l1, &news, error);
    l1_rpc_free(l1.rpc);
    refresh(h, over && err != TD_OK, NULL);
    if (err == TD_OK)
        h->at = news;
    return err;
}
