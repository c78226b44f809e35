/* `tandem validator restart`.  [P-18.1] */
#include <inttypes.h>

#include "cli/era/halt.h"
#include "l1/format/when.h"

/* ---- signing */

static void print_outcome(const struct era_session *s, const struct era_halt *h)
{
    const bool keep = s->request.keep;
    const uint64_t height = (keep ? &h->provable : &h->proven)->closed.last_block;
    const uint64_t unproven = h->provable_count - s->chain.status.proven;
    const uint64_t lost = h->source.tip.final > height ? h->source.tip.final - height : 0;
    char when[NODE_ERA_WHEN_BYTES];
    FILE *to = s->c->err;
    (void)fprintf(to,
                  "Era %" PRIu64 " continues the chain after block %" PRIu64
                  ", the last one %s on L1,\nwith the %" PRIu32 " validators of set %" PRIu64
                  ".\nEvery later block is LOST, although it was final:\n"
                  "  %" PRIu64 " blocks that this node holds; others may hold more\n",
                  s->request.era, height, keep ? "committed" : "proven", s->newest.set.count,
                  s->newest.number, lost);
    if (!keep)
        (void)fprintf(to, "  %" PRIu64 " batches that are committed on L1%s\n", unproven,
                      unproven > 0 ? "; proving them first saves their blocks" : "");
    (void)fputs("Their transactions return to the pool, and may run in another order or not at "
                "all.\nRequests from L1 are not lost.\n",
                to);
    if (keep && lost > 0 && !s->chain.closed)
        (void)fputs("To keep those blocks too, first run `tandem validator endorse`.\n", to);
    if (keep && s->chain.overdue_at != 0)
        (void)fprintf(
            to, "A request must be proven by %s, or an escape can drop all unproven batches.\n",
            node_era_when(when, s->chain.overdue_at, s->l1.head.time));
}

static int sign(struct era_session *s, struct era_halt *h)
{
    /* Whoever gets a quorum's signatures could start the era before that commit. */
    if (s->request.keep && !s->c->force && !s->chain.closed &&
        (!h->source.tip.exists || h->source.tip.final > h->provable.closed.last_block) &&
        node_endorsed_in(h->archive, s->c->genesis, s->chain.era))
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "the blocks that this node has endorsed are not on L1 yet\n"
                        "Wait for their commit, endorse again, or give them up with --force");
    int code = s->request.keep ? era_require_provable(s, h, 0) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    print_outcome(s, h);
    code = era_confirm(s);
    if (code == NODE_EXIT_OK)
        code = era_unlock(s);
    return code == NODE_EXIT_OK ? era_sign(s) : code;
}

/* ---- sending */

static int put_start_era(struct era_session *s, const struct bft_bitmap *signers)
{
    struct node_archive_batch last;
    const int code = era_read_batch(s, s->chain.status.proven, &last);
    abi_chain_start_era(&s->call, node_l1_batch_to_abi(&last), node_l1_signers(signers),
                        node_l1_signatures(s->sigs, s->count));
    return code;
}

static int put_restart(struct era_session *s, const struct bft_bitmap *signers)
{
    abi_chain_restart(&s->call, s->request.keep, s->request.deadline_s, node_l1_signers(signers),
                      node_l1_signatures(s->sigs, s->count));
    return NODE_EXIT_OK;
}

/* Completes L1's record of an open era.  *needed: it was incomplete. */
static int show_batch(struct era_session *s, bool *needed)
{
    const struct td_addr *chain = &s->c->genesis->contract;
    struct node_archive_batch last;
    struct abi_era era;
    if (node_l1_view(&s->l1, chain, abi_chain_current_era(&era)) != TD_OK)
        return era_l1_failed(s);
    *needed = !era.closed && era.batches > 0 && td_hash_is_zero(&era.post_state);
    if (!*needed)
        return NODE_EXIT_OK;
    const int code = era_read_batch(s, era.batches, &last);
    abi_chain_show_era_batch(&s->call, node_l1_batch_to_abi(&last));
    return code == NODE_EXIT_OK ? era_send(s, "showEraBatch", chain) : code;
}

/* ---- the command */

/* Fills s->request, unless L1 would refuse it now. */
static int make_request(struct era_session *s, uint64_t discardable_s)
{
    char when[NODE_ERA_WHEN_BYTES];
    const int code = discardable_s == 0 || !s->c->discard ? era_require_halted(s) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    if (s->c->discard && s->l1.head.time < discardable_s)
        return ERA_FAIL(
            s, NODE_EXIT_CHECK_FAILED,
            "no batch can be discarded before %s\nRun this again then, unless one has been proven",
            node_era_when(when, discardable_s, s->l1.head.time));
    if (s->chain.overdue_at != 0 && s->l1.head.time >= s->chain.overdue_at)
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "a request is overdue, and no era can start before it is consumed\n"
                        "Run `tandem escape` first%s",
                        s->chain.status.committed > s->chain.status.proven &&
                                s->chain.round_time == 0
                            ? ", but let provers finish the committed batches, which it would drop"
                            : "");
    s->request = (struct node_signer_request){.kind = discardable_s != 0 ? NODE_SIGNER_RESTART
                                                                         : NODE_SIGNER_START_ERA,
                                              .era = s->chain.era + 1u,
                                              .batch_hash = s->chain.proven_hash,
                                              .keep = discardable_s != 0 && !s->c->discard};
    return NODE_EXIT_OK;
}

static int restart(struct era_session *s)
{
    const bool sends = s->c->word_count > 0;
    bool resumed = false; /* an interrupted run has started the era */
    uint64_t discardable_s;
    int code = era_read_discardable(s, &discardable_s);
    if (code == NODE_EXIT_OK && sends &&
        s->l1.head.time < (s->c->discard ? discardable_s : s->chain.halted_at))
        code = show_batch(s, &resumed);
    if (code == NODE_EXIT_OK && !resumed)
        code = make_request(s, discardable_s);
    if (code != NODE_EXIT_OK || resumed)
        return code;
    if (!sends)
        return era_with_halt(s, sign);
    if (s->request.kind == NODE_SIGNER_START_ERA)
        return era_send_quorum(s, "startEra", put_start_era);
    code = era_send_quorum(s, "restart", put_restart);
    return code == NODE_EXIT_OK ? show_batch(s, &resumed) : code;
}

int node_era_restart(const struct node_era_command *c)
{
    return era_run(c, restart);
}
