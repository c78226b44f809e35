/* Final blocks, one after the other, through the exec thread. */
#include <stdio.h>
#include <stdlib.h>

#include "chain/blocks/lookahead.h"
#include "executor/block/costs.h"
#include "node/mempool/arrival.h"
#include "node/shell/absence.h"
#include "node/shell/backlog.h"
#include "node/shell/batch_end.h"
#include "node/shell/early.h"
#include "node/shell/opening.h"
#include "node/shell/pacing.h"
#include "node/shell/pool.h"
#include "node/shell/relaying.h"
#include "storage/files.h"

struct exec_job {
    struct node_job job; /* first */
    struct node_shell *s;
    struct td_hash hash;
    struct bft_header header;
    struct node_blob *payload;
    struct td_hash *hashes;    /* of its entries */
    struct node_executed *out; /* NULL: the job is to write a pack */
    enum td_error err;
};

void shell_exec_run(void *ctx, struct node_job *jobs)
{
    struct node_shell *s = ctx;
    for (struct node_job *j = jobs; j != NULL; j = j->next) {
        struct exec_job *e = (struct exec_job *)j;
        e->err = e->out == NULL ? node_chain_write_pack(s->chain)
                                : node_chain_execute(s->chain, &e->header,
                                                     node_blob_view(e->payload), e->hashes, e->out);
    }
}

static void exec_drop(struct node_job *job)
{
    struct exec_job *e = (struct exec_job *)job;
    node_blob_drop(e->payload);
    free(e->hashes);
    if (e->out != NULL) {
        if (e->err == TD_OK)
            node_executed_free(e->out);
        free(e->out);
    }
    free(e);
}

/* How many native units a unit of gas came to, smoothed over eight blocks. */
static void learn_cost(struct node_shell *s, const struct node_executed *x)
{
    const uint64_t most = (UINT64_C(1) << 20) - 1u;
    if (x->gas_used == 0)
        return;
    /* What building.c counts apart: looking at each entry, and the block itself. */
    uint64_t apart =
        (uint64_t)EXEC_NATIVE_BLOCK + EXEC_NATIVE_SHARED +
        ((uint64_t)x->tx_count + x->skipped) * (EXEC_NATIVE_TX + 110u * EXEC_NATIVE_TX_BYTE);
    uint64_t native = x->native_used > apart ? x->native_used - apart : 0;
    uint64_t now = native * 1000u / x->gas_used; /* native <= 2^27 */
    if (now > most)
        now = most;
    s->native_per_gas_milli = (7u * s->native_per_gas_milli + now) / 8u;
}

static void remember(struct node_shell *s, const struct exec_job *e)
{
    struct node_shell_status *t = &s->stats;
    memmove(t->recent + 1, t->recent, (NODE_SHELL_RECENT - 1u) * sizeof t->recent[0]);
    t->recent_count += t->recent_count < NODE_SHELL_RECENT ? 1u : 0u;
    const struct bft_set *set = bft_sets_find(&s->verify_ctx.sets, e->header.epoch);
    t->recent[0] = (struct node_shell_block){.height = e->header.height,
                                             .round = e->header.round,
                                             .ts_ms = e->header.ts_ms,
                                             .gas_used = e->out->gas_used,
                                             .hash = e->out->execution_hash,
                                             .txs = e->out->tx_count};
    if (set != NULL && e->header.proposer < set->count)
        t->recent[0].proposer = set->v[e->header.proposer].addr;
    node_histogram_observe(&t->exec_seconds, e->out->took_ns);
}

static void executed(struct node_shell *s, const struct exec_job *e)
{
    struct node_executed *x = e->out;
    s->executed = x->height;
    s->stats.exec_blocks++;
    s->stats.exec_ns += x->took_ns;
    s->stats.gas_used += x->gas_used;
    s->stats.txs_executed += x->tx_count;
    s->stats.txs_skipped += x->skipped;
    if (bft_header_version(&e->header) == 1)
        learn_cost(s, x);
    else
        shell_booking_note(&s->booking, x);
    remember(s, e);
    shell_pool_settle(s, &e->hash, e->hashes, e->header.tx_count, x);
    node_mempool_set_base_fee(s->mempool, &x->base_fee_next, (uint64_t)shell_mono(s));
    shell_pacer_executed(s, x);
    const uint32_t dropped = node_mempool_upgrade(s->mempool, bft_header_version(&e->header));
    if (dropped > 0)
        TD_LOG(s->o.log, TD_LOG_INFO, "mempool", "transactions dropped at the upgrade",
               TD_LOG_U64("txs", dropped),
               TD_LOG_STR("why", node_mempool_text(NODE_MEMPOOL_GAS_CAP)));
    shell_tx_again(s);
    struct shell_block *b = node_table_find(&s->blocks, &e->hash);
    if (b != NULL)
        b->held = false; /* settled */
    shell_opening_executed(s, &e->header, &e->hash, node_blob_view(e->payload));
    shell_batch_end_executed(s, &e->header, node_blob_view(e->payload));
    shell_backlog_executed(s, &e->header, x->native_used);
    struct bft_event ev = {.kind = BFT_EV_EXECUTED, .peer = BFT_NO_PEER, .u.executed = &x->core};
    shell_write_changes(s, x); /* owns x; freed by the writer, later than this event */
    if (!s->halted)
        shell_step(s, &ev);
    shell_payloads_drop(s);
}

/* Whether the page log is at fault, and not the block. */
static bool page_log_failed(const struct node_shell *s, enum td_error err)
{
    struct node_state_stats stats;
    struct store_files files;
    node_chain_state_stats(s->chain, &stats);
    return (err == TD_E_CORRUPT || err == TD_E_IO) && stats.errors > 0 &&
           store_chain_files(s->reader, &files) == TD_OK;
}

static void stop_for_page_log(struct node_shell *s, enum td_error err)
{
    struct store_error error;
    (void)snprintf(error.text, sizeof error.text, "%.199s", node_chain_why(s->chain));
    shell_write_error(s, &error);
    shell_write_stop(s, err == TD_E_CORRUPT);
}

static void cannot_execute(struct node_shell *s, enum td_error err)
{
    if (err == TD_E_NOMEM)
        shell_no_memory(s);
    else if (page_log_failed(s, err))
        stop_for_page_log(s, err);
    else if (err == TD_E_UNSUPPORTED)
        shell_stop(s, NODE_EXIT_CONFIG, NODE_T_NO_OFF_TREE,
                   "a final block runs with off-chain storage open", NODE_NO_OFF_TREE);
    else if (err == TD_E_LIMIT)
        shell_stop(s, NODE_EXIT_CONFIG, NODE_T_STATE_FULL, "the state tree is full",
                   "only protocol version 1 lets it fill; see docs/internals/state.md");
    else
        shell_stop(s, err == TD_E_IO ? NODE_EXIT_IO : NODE_EXIT_DIVERGENCE, NODE_T_EXECUTE,
                   "a final block cannot be executed here",
                   err == TD_E_IO
                       ? "check the disk, and that data/l1 can be written; then start again"
                       : "see docs/operate/troubleshooting.md, \"Divergence\"");
}

static void exec_done(struct node_job *job)
{
    struct exec_job *e = (struct exec_job *)job;
    struct node_shell *s = e->s;
    s->executing = false;
    if (e->err != TD_OK) {
        TD_LOG(s->o.log, TD_LOG_INFO, "exec", "block failed", TD_LOG_U64("h", e->header.height),
               TD_LOG_STR("why", node_chain_why(s->chain)));
        cannot_execute(s, e->err);
    } else {
        executed(s, e);
        e->out = NULL;
        shell_exec_next(s);
    }
    exec_drop(job);
}

/* A final block's header from the database: after a restart, or where more are final than are kept
 * in memory.  NULL: the writer has not got to it yet, and tells (persist.c); or the end. */
static struct shell_block *block_stored(struct node_shell *s, uint64_t height)
{
    const size_t room = (size_t)1u << 20; /* a header and records, a few KiB */
    void *memory = malloc(room);
    struct td_arena arena;
    struct node_block stored;
    if (memory == NULL)
        return NULL;
    td_arena_init(&arena, memory, room);
    enum td_error err =
        node_block_load(s->o.genesis, s->reader, height, false, false, &arena, &stored);
    free(memory);
    if (err == TD_E_NOTFOUND)
        return NULL;
    struct shell_block *b = err == TD_OK ? shell_block_add(s, &stored.hash, &stored.header) : NULL;
    if (b == NULL) {
        const bool may_pass = err == TD_E_IO || err == TD_E_NOMEM || err == TD_E_BUSY;
        shell_stop(s,
                   err == TD_OK ? NODE_EXIT_INTERNAL
                   : may_pass   ? NODE_EXIT_IO
                                : NODE_EXIT_CORRUPT,
                   NODE_T_HEADER_GONE, "a final block cannot be read back",
                   may_pass ? "start the node again; if this repeats, check the disk"
                            : "unless memory is short, see docs/operate/troubleshooting.md, "
                              "\"Damaged database\"");
        return NULL;
    }
    b->final = true;
    b->state = stored.state;
    s->final_hash[height % NODE_BLOCKS_MAX] = b->hash;
    return b;
}

static struct shell_block *block_next(struct node_shell *s, uint64_t height)
{
    struct shell_block *b = node_table_find(&s->blocks, &s->final_hash[height % NODE_BLOCKS_MAX]);
    return b != NULL && b->header.height == height ? b : block_stored(s, height);
}

/* Has final block `height` decoded on another thread, if its payload is here and worth it. */
static void announce(struct node_shell *s, uint64_t height)
{
    if (s->chain == NULL || height > s->final)
        return;
    const struct shell_block *b =
        node_table_find(&s->blocks, &s->final_hash[height % NODE_BLOCKS_MAX]);
    if (b == NULL || b->header.height != height || b->header.tx_count < NODE_LOOKAHEAD_ENTRIES_MIN)
        return;
    const struct shell_payload *p = node_table_find(&s->payloads, &b->header.payload_root);
    if (p != NULL && p->bytes != NULL)
        node_chain_announce(s->chain, height, p->bytes);
}

static void execute_next(struct node_shell *s)
{
    if (s->executing || s->chain == NULL || s->executed >= s->final || s->exit_code != 0 ||
        s->changes_waiting >= NODE_CHANGES_MAX || shell_withholds(s))
        return;
    struct shell_block *b = block_next(s, s->executed + 1u);
    if (b == NULL)
        return;
    struct shell_payload *p = NULL;
    if (b->header.tx_count > 0) {
        p = node_table_find(&s->payloads, &b->header.payload_root);
        if (p == NULL || p->bytes == NULL) {
            s->executing = true; /* what arrives at once must not come back here */
            shell_payload_want(s, b, BFT_NO_PEER);
            s->executing = false;
            p = node_table_find(&s->payloads, &b->header.payload_root);
        }
        if (p == NULL || p->bytes == NULL)
            return; /* comes back when it arrives */
    }
    struct exec_job *e = calloc(1, sizeof *e);
    struct node_executed *out = calloc(1, sizeof *out);
    if (e == NULL || out == NULL) {
        free(e);
        free(out);
        shell_no_memory(s);
        return;
    }
    e->job.done = exec_done;
    e->job.drop = exec_drop;
    e->err = TD_E_IO; /* until it ran there is no result to free */
    e->s = s;
    e->hash = b->hash;
    e->header = b->header;
    e->payload = p == NULL ? NULL : node_blob_ref(p->bytes);
    /* payloads.c has them against the root */
    if (p != NULL && p->count == b->header.tx_count && shell_payload_matches(p, &b->header))
        e->hashes = malloc(p->count * sizeof *e->hashes);
    if (e->hashes != NULL)
        memcpy(e->hashes, p->hashes, p->count * sizeof *e->hashes);
    e->out = out;
    shell_inversions_note(s, b, p);
    s->executing = true;
    announce(s, b->header.height);
    node_thread_put(s->exec, &e->job);
}

void shell_exec_next(struct node_shell *s)
{
    execute_next(s);
    announce(s, s->executed + 2u);
}

/* If this fails, the next block tries again and reports why. */
void shell_exec_write_pack(struct node_shell *s)
{
    struct exec_job *e = calloc(1, sizeof *e);
    if (e == NULL)
        return;
    e->job.done = e->job.drop = exec_drop;
    node_thread_put(s->exec, &e->job);
}

void shell_final(struct node_shell *s, const struct bft_effect *fx)
{
    const struct bft_header *h = fx->u.block.header;
    const struct shell_block *proposed = node_table_find(&s->blocks, &fx->u.block.hash);
    if (proposed != NULL) /* not so a block that came by sync */
        shell_clock_sample(s, h, proposed->met_ns);
    /* Execution so far behind reads its blocks back. */
    struct shell_block far = {.hash = fx->u.block.hash, .header = *h}, *b = &far;
    if (h->height < s->executed + NODE_BLOCKS_MAX / 2u) {
        b = shell_block_add(s, &fx->u.block.hash, h);
        if (b == NULL) {
            shell_no_memory(s);
            return;
        }
        s->final_hash[h->height % NODE_BLOCKS_MAX] = b->hash;
    }
    b->final = true;
    b->state = fx->u.block.state;
    shell_relay_final(s, &b->hash);
    s->final = h->height;
    s->final_took_ns = shell_mono(s) - b->met_ns;
    shell_make_wake(s, SHELL_LATE_PARENT);
    s->head_ts_ms = h->ts_ms;
    s->stats.origin = h->origin.number;
    if (!td_hash_is_zero(&h->origin.registry_set_hash))
        s->l1_started = h->origin.number;
    s->stats.origin_ts_ms = b->state.origin_ts;
    shell_upgrade_final(s, h);
    shell_slots_note(s, h);
    shell_absence_block(s, h);
    shell_write_block(s, b);
    if (s->o.source != NULL && h->tx_count > 0)
        s->o.source->final(s->o.source->ctx, &b->hash);
    uint64_t wall = shell_time_ms(s);
    if (wall >= h->ts_ms && !s->view.syncing)
        node_histogram_observe(&s->stats.commit_latency, (wall - h->ts_ms) * 1000000u);
    const enum td_log_level level = shell_pacer_logs(s) ? TD_LOG_INFO : TD_LOG_DEBUG;
    TD_LOG(s->o.log, level, "consensus", "block final", TD_LOG_U64("h", h->height),
           TD_LOG_U64("round", h->round), TD_LOG_U64("txs", h->tx_count),
           TD_LOG_HASH("hash", &fx->u.block.hash),
           TD_LOG_I64("ms", (int64_t)wall - (int64_t)h->ts_ms));
}
