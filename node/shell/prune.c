#include "node/shell/prune.h"

#include <stdlib.h>

#include "node/shell/snapshot.h"

#define IDLE_US 500000
#define BUSY_US 20000 /* between steps, so that blocks have the writer most of the time */
/* Where no snapshots are served: the blocks that `tandem snapshot make` may wait for. */
#define BASE_BLOCKS 256u
/* Beyond a few block intervals: a node that is in step must not heed a peer that claims more. */
#define GONE_NS (INT64_C(4) * 1000000000)
#define GONE_INTERVALS 4

struct shell_prune {
    struct node_job job; /* first; at the thread, which then owns all below `timer` */
    struct node_shell *s;
    struct node_thread *thread;
    struct shell_sets_walk sets;
    uint64_t serial;  /* of the last write that the next plan must see */
    uint64_t due_end; /* range.end once all past validator sets are read */
    const char *limit_why;
    bool warned, has_planned;
    struct event *timer;
    struct node_pruning pruning;
    struct node_prune_range range;
    struct node_prune_step step;
    enum td_error err;
};

static void again(struct shell_prune *p, long us)
{
    event_add(p->timer, &(struct timeval){.tv_usec = us});
}

static void lower(struct shell_prune *p, uint64_t end, const char *why)
{
    if (end >= p->range.end)
        return;
    p->range.end = end;
    p->limit_why = why;
}

/* Whoever takes the older of the two snapshots that are served needs every block after it. */
static void choose_range(struct shell_prune *p)
{
    struct node_shell *s = p->s;
    const struct bft_epochs epochs = bft_epochs_of(&s->config);
    const uint64_t head = node_shell_head(s);
    struct node_chain_point at;
    p->range = (struct node_prune_range){.from = s->lowest,
                                         .end = head > s->o.prune ? head - s->o.prune + 1u : 1u,
                                         .base = head > BASE_BLOCKS ? head - BASE_BLOCKS : 0};
    p->limit_why = NULL;
    if (s->o.l1 != NULL && s->o.l1->progress != NULL)
        p->range.settled = s->o.l1->progress(s->o.l1->ctx).settled_block;
    if (s->snapshots != NULL && !shell_snapshots_release(s->snapshots, p->range.end))
        p->range.base = atomic_load(&s->snapshots->older_height);
    lower(p, p->range.base <= epochs.base ? 1u : node_snapshot_low(p->range.base, epochs),
          "snapshots and the current epoch need it");
    p->due_end = p->range.end;
    if (s->config.has_l1)
        lower(p, p->sets.set.count == 0 ? 1u : bft_epoch_base(epochs, p->sets.set.epoch) + 1u,
              "a past validator set is not read from L1 yet");
    node_chain_lock(s->chain);
    if (node_chain_point_at(s->chain, node_chain_cursor(s->chain)->number, &at) == TD_OK)
        p->range.batches = at.batch.number;
    node_chain_unlock(s->chain);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    struct shell_prune *p = arg;
    struct node_shell *s = p->s;
    const uint64_t serial = s->chain_serial;
    (void)fd;
    (void)what;
    if (s->halted || s->exit_code != 0)
        return;
    if (s->written >= p->serial)
        shell_sets_walk(s, &p->sets);
    if (s->chain_serial != serial)
        p->serial = s->chain_serial;
    if (s->written < p->serial) {
        again(p, BUSY_US);
        return;
    }
    choose_range(p);
    p->job.next = NULL;
    node_thread_put(p->thread, &p->job);
}

static void plan(void *ctx, struct node_job *jobs)
{
    struct shell_prune *p = ctx;
    (void)jobs;
    p->err = node_prune_plan(&p->step, &p->pruning, &p->range);
}

static void warn(struct shell_prune *p)
{
    const struct td_log_field fields[] = {TD_LOG_U64("h", p->range.from),
                                          TD_LOG_STR("why", td_error_text(p->err))};
    td_log_put(p->s->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                   .mod = "storage",
                                                   .msg = "cannot prune",
                                                   .code = NODE_T_PRUNE,
                                                   .hint = "run `tandem db check`; look at data/l1",
                                                   .fields = fields,
                                                   .field_count = 2});
}

static void planned(struct node_job *job)
{
    struct shell_prune *p = (struct shell_prune *)job;
    struct node_shell *s = p->s;
    const struct node_prune_step *step = &p->step;
    if (p->err != TD_OK && !p->warned)
        warn(p);
    p->warned = p->err != TD_OK;
    s->stats.prune_held = p->err != TD_OK             ? "an error; see the log"
                          : step->end >= p->range.end ? p->limit_why
                                                      : step->held;
    /* Keeping pace with new blocks frees nothing, and must not lift the limit on free space. */
    atomic_store(&s->pruning,
                 step->end > step->from && (!p->has_planned || step->end < p->due_end));
    p->has_planned = true;
    if (step->end > step->from) {
        /* Before they go: a reader that still finds them announced has seen them whole. */
        s->lowest = step->end;
        if (step->end > atomic_load(&s->oldest))
            atomic_store(&s->oldest, step->end);
        shell_write_prune(s, step);
        p->step.rows = NULL;
        p->serial = s->chain_serial;
    }
    again(p, step->end < p->range.end && s->stats.prune_held == NULL ? BUSY_US : IDLE_US);
}

static void drop(struct node_job *job)
{
    struct shell_prune *p = (struct shell_prune *)job;
    node_blob_drop(p->step.rows);
}

bool shell_prune_new(struct node_shell *s)
{
    struct store_error why;
    if (s->o.prune == 0)
        return true;
    struct shell_prune *p = s->prune = calloc(1, sizeof *p);
    if (p == NULL)
        return false;
    p->job = (struct node_job){.done = planned, .drop = drop};
    p->s = s;
    p->pruning = (struct node_pruning){.genesis = s->o.genesis,
                                       .archive = s->config.has_l1 ? s->o.archive : NULL};
    p->thread = node_thread_new(s->mailbox, "prune", p, plan);
    p->timer = evtimer_new(s->o.base, on_timer, p);
    if (p->thread == NULL || p->timer == NULL ||
        store_chain_reader_open(&p->pruning.reader, s->o.database_path, &s->o.genesis->genesis_hash,
                                &why) != TD_OK)
        return false;
    atomic_store(&s->pruning, true); /* until its first plan says otherwise */
    again(p, IDLE_US);
    return true;
}

void shell_prune_stop(struct node_shell *s)
{
    if (s->prune != NULL)
        node_thread_stop(s->prune->thread, 0);
}

void shell_prune_free(struct node_shell *s)
{
    struct shell_prune *p = s->prune;
    if (p == NULL)
        return;
    if (p->timer != NULL)
        event_free(p->timer);
    store_chain_reader_close(p->pruning.reader);
    free(p);
    s->prune = NULL;
}

/* ---- peers that have pruned */

bool shell_history_gone(const struct node_shell *s)
{
    bool any = false;
    if (s->lacked != s->final + 1u ||
        shell_mono(s) - s->lacked_ns < GONE_NS + GONE_INTERVALS * s->config.block_interval_ns)
        return false;
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++) {
        const struct shell_peer *p = &s->peers[i];
        if (!p->up || p->final_height < s->final + BFT_FINAL_RING)
            continue;
        if (p->lacks_block != s->final + 1u)
            return false;
        any = true;
    }
    return any;
}

void shell_history_answered(struct node_shell *s, uint32_t peer, const struct bft_blocks *answer)
{
    s->peers[peer].lacks_block = answer->header_count == 0 ? answer->from : 0;
    if (s->peers[peer].lacks_block == s->final + 1u && s->lacked != s->final + 1u) {
        s->lacked = s->final + 1u;
        s->lacked_ns = shell_mono(s);
    }
    if (answer->header_count > 0 || s->gone_told == s->final + 1u || !shell_history_gone(s))
        return;
    s->gone_told = s->final + 1u;
    const struct td_log_field field = TD_LOG_U64("h", s->gone_told);
    td_log_put(s->o.log,
               &(struct td_log_event){.level = TD_LOG_WARN,
                                      .mod = "consensus",
                                      .msg = "every peer has pruned the next block",
                                      .code = NODE_T_HISTORY_GONE,
                                      .hint = "add a peer that has it, or start from a snapshot: "
                                              "docs/operate/pruning.md",
                                      .fields = &field,
                                      .field_count = 1});
}
