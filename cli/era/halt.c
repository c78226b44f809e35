#include "cli/era/halt.h"

#include <inttypes.h>

#include "home/home.h"
#include "l1/calls/entries.h"
#include "l1/format/when.h"

int era_read_batch(const struct era_session *s, uint64_t count, struct node_archive_batch *out)
{
    const struct node_genesis *g = s->c->genesis;
    struct node_l1_committed found = {.block = 0};
    struct td_hash hash;
    const bool known =
        count == 0 ||
        (node_l1_view(&s->l1, &g->contract, abi_chain_provable(count - 1u, &hash)) == TD_OK &&
         node_l1_committed_find(&s->l1, &g->params, count - 1u, &hash, &found) == TD_OK);
    *out = found.batch;
    return known ? NODE_EXIT_OK : era_l1_failed(s);
}

int era_read_discardable(const struct era_session *s, uint64_t *time_s)
{
    return node_l1_read_discardable(&s->l1, &s->c->genesis->contract, time_s) == TD_OK
               ? NODE_EXIT_OK
               : era_l1_failed(s);
}

int era_require_halted(const struct era_session *s)
{
    char when[NODE_ERA_WHEN_BYTES];
    if (s->chain.closed || s->l1.head.time >= s->chain.halted_at)
        return NODE_EXIT_OK;
    return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                    "the chain does not count as halted before %s\n"
                    "Run this again then, unless it has made progress",
                    node_era_when(when, s->chain.halted_at, s->l1.head.time));
}

int era_require_provable(const struct era_session *s, struct era_halt *h, uint64_t height)
{
    const uint64_t first = h->proven.closed.last_block + 1u;
    uint64_t own = 0;
    if (height < first && h->provable.closed.last_block < first)
        return NODE_EXIT_OK;
    if (h->provable.closed.last_block >= first &&
        !node_unproven_is_own(&h->source, &h->home, &h->provable, &own))
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "this node has not executed L1's batch %" PRIu64 "\n"
                        "Let it catch up; if nobody can prove that batch, restart with --discard",
                        h->provable_count - 1u);
    if (!node_unproven_can_prove(&h->source, &h->home, first, own > height ? own : height))
        return ERA_FAIL(
            s, NODE_EXIT_CHECK_FAILED,
            "this node could not prove the blocks from %" PRIu64
            " on: it has neither their witnesses nor the whole chain\n"
            "%s",
            first,
            height > 0
                ? "A sequencer writes its newest witnesses when it stops; stop it and try again"
                : "Wait for another node's proof; if none can come, restart with --discard");
    return NODE_EXIT_OK;
}

int era_with_halt(struct era_session *s, int (*run)(struct era_session *s, struct era_halt *h))
{
    const struct node_cli *cli = s->c->cli;
    struct era_halt h = {.provable_count = s->chain.status.committed};
    struct store_error error;
    if (node_l1_read_provable(&s->l1, &s->c->genesis->contract, &h.provable_count) != TD_OK)
        return era_l1_failed(s);
    int code = era_read_batch(s, s->chain.status.proven, &h.proven);
    if (code == NODE_EXIT_OK)
        code = era_read_batch(s, h.provable_count, &h.provable);
    if (code != NODE_EXIT_OK)
        return code;
    node_cli_path(h.database, cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    (void)snprintf(h.scratch, sizeof h.scratch, "%.4000s.closing", h.database);
    node_home_archive_path(h.archive, cli);
    h.home = (struct node_era_copy){.genesis = s->c->genesis,
                                    .config = &cli->config,
                                    .source = h.database,
                                    .target = h.scratch,
                                    .archive = h.archive};
    if (node_era_source_open(&h.source, &h.home, &error) != TD_OK) {
        node_cli_warn(cli, s->c->err, "%s", error.text);
        h.source.tip = (struct node_era_tip){.exists = false};
    }
    code = run(s, &h);
    node_era_source_close(&h.source);
    return code;
}
