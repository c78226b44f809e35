/* An escape batch rests on its proof alone, so the daemon executes each one again before it can be
 * finalized, and answers a false one with the proof of the true one.
 *
 *     proven escape batch ─▶ [thread] execute ─ equal ─▶ the next
 *                                        ╰─ different ─▶ jobs ─▶ verifier ─▶ proveFault ─▶ frozen
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "l1/calls/entries.h"
#include "l1/calls/eras.h"
#include "services/escape/batch.h"
#include "services/escape/proof.h"
#include "services/settle/settle_internal.h"

#define AGAIN_MS 30000u

struct settle_escape {
    uint64_t next;          /* batches below it are true, or no escape batches */
    struct td_hash checked; /* of the one before it */
    uint64_t compared_block, again_ms;
    struct l1_proof proof;
    bool running;
    pthread_t thread;
    atomic_bool ended, stop;

    /* The thread's while it runs, as are `next` and `checked`. */
    struct node_l1_at l1; /* a connection of its own */
    uint64_t end;
    bool proves;
    struct node_escape_place place;
    struct node_escape_proof proving;
    bool is_false; /* batch `next` */
    struct node_l1_committed parent, theirs;
    struct node_archive_batch ours;
    enum td_error err;
    struct store_error error;
};

/* ---- the thread */

static enum td_error read_batch(struct settle_escape *e, uint64_t number,
                                struct node_l1_committed *out)
{
    if (node_l1_committed_read(&e->l1, &e->place.genesis->params, number, out) == TD_OK)
        return TD_OK;
    return node_era_fail(&e->error, TD_E_BUSY, "L1: %.190s", l1_rpc_why(e->l1.rpc));
}

/* Without a beneficiary, so that all daemons prove one statement. */
static enum td_error begin_fault_proof(struct settle_escape *e)
{
    char archive[NODE_PATH_BYTES];
    memset(&e->parent, 0, sizeof e->parent);
    const enum td_error err = e->next > 0 ? read_batch(e, e->next - 1u, &e->parent) : TD_OK;
    e->is_false = err == TD_OK;
    node_escape_archive(archive, &e->place);
    if (e->is_false && e->proves &&
        node_escape_proof_begin(&e->proving, &e->l1, &e->place.genesis->contract, archive, &e->ours,
                                &(struct td_addr){{0}}) != TD_OK)
        return node_era_fail(&e->error, TD_E_IO, "%.190s", e->proving.text);
    return err;
}

static enum td_error check_next(struct settle_escape *e)
{
    enum td_error err = read_batch(e, e->next, &e->theirs);
    const struct exec_round round = {e->theirs.round_time, e->theirs.round_limit};
    if (err == TD_OK && e->theirs.escape)
        err = node_escape_batch(&e->ours, &e->place, &e->l1, e->next, &round, &e->error);
    if (err != TD_OK)
        return err;
    if (e->theirs.escape && !td_hash_eq(&e->ours.hash, &e->theirs.batch.hash))
        return begin_fault_proof(e);
    if (e->theirs.escape)
        TD_LOG(e->place.log, TD_LOG_INFO, "settle", "an escape batch is true",
               TD_LOG_U64("batch", e->next));
    e->checked = e->theirs.batch.hash;
    e->next++;
    return TD_OK;
}

static void *check(void *self)
{
    struct settle_escape *e = self;
    e->err = TD_OK;
    e->is_false = false;
    while (e->err == TD_OK && !e->is_false && !e->stop && e->next < e->end)
        e->err = check_next(e);
    e->ended = true;
    return NULL;
}

/* ---- the loop's side */

static struct settle_escape *make(const struct settle *s)
{
    struct settle_escape *e = calloc(1, sizeof *e);
    char why[160];
    if (e == NULL || node_l1_rpc_new(&e->l1.rpc, s->config.options, NULL, why) != TD_OK) {
        free(e);
        return NULL;
    }
    e->place = (struct node_escape_place){.genesis = s->config.genesis,
                                          .config = s->config.options,
                                          .log = s->config.log,
                                          .stop = &e->stop};
    (void)snprintf(e->place.database, sizeof e->place.database, "%s", s->config.database);
    (void)snprintf(e->place.kept, sizeof e->place.kept, "%s", s->config.archive);
    settle_path(e->place.folder, s, "escape");
    e->proving.worker = (struct node_worker){.config = s->c.config, .serving = true};
    e->proving.folder = e->place.folder;
    e->proving.stop = &e->stop;
    e->proves = s->programs != NULL;
    return e;
}

static void drop_fault_proof(struct settle_escape *e)
{
    e->is_false = false;
    l1_proof_free(&e->proof);
    node_escape_proof_drop(&e->proving);
}

/* A reorg or revertTo may have replaced what was checked.  False: L1 does not say. */
static bool compare(struct settle *s, struct settle_escape *e)
{
    const struct td_addr *chain = &s->config.genesis->contract;
    struct td_hash hash;
    if (e->next <= s->now.finalized && !e->is_false)
        e->next = s->now.finalized;
    if ((e->next == s->now.finalized && !e->is_false) || !settle_is_stale(s, e->compared_block))
        return true;
    const uint64_t number = e->is_false ? e->next : e->next - 1u;
    if (!settle_answered(s, node_l1_read_batch_hash(&s->l1, chain, number, &hash)))
        return false;
    e->compared_block = s->l1.head.number;
    if (!td_hash_eq(&hash, e->is_false ? &e->theirs.batch.hash : &e->checked)) {
        drop_fault_proof(e);
        e->next = s->now.finalized;
    }
    return true;
}

static void start(struct settle *s, struct settle_escape *e, uint64_t end)
{
    e->l1.head = s->l1.head;
    e->end = end;
    e->ended = false;
    e->running = pthread_create(&e->thread, NULL, check, e) == 0;
    if (!e->running)
        settle_wait(s, "no thread to check escape batches");
}

static void join(struct settle *s, struct settle_escape *e)
{
    char why[SETTLE_TEXT_BYTES];
    pthread_join(e->thread, NULL);
    e->running = false;
    e->again_ms = e->err == TD_OK ? 0 : settle_now_ms() + AGAIN_MS;
    (void)snprintf(why, sizeof why, "batch %" PRIu64 ": %.200s", e->next,
                   e->err == TD_OK ? "executing it gives another result" : e->error.text);
    if (e->is_false)
        settle_warn(s, NODE_T_ESCAPE_FALSE, "L1 has accepted a false escape batch", why);
    else if (e->err != TD_OK)
        settle_warn(s, NODE_T_ESCAPE_UNCHECKED, "an escape batch cannot be checked", why);
}

/* False: its jobs must be made anew. */
static bool send_proof(struct settle *s, struct settle_escape *e)
{
    bool accepted;
    if (!e->proves)
        return true;
    enum td_error err = e->proving.job == 0 ? TD_E_NOTFOUND : TD_OK;
    if (err == TD_OK)
        err = node_escape_proof_poll(&e->proving, &s->l1, &s->config.genesis->contract, &e->proof);
    if (err == TD_OK &&
        l1_proof_step(&e->proof, s->l1.rpc, s->txmgr.sender, &s->l1.head, &accepted) != TD_OK)
        settle_wait(s, "the proof of a fault cannot be sent yet");
    return err == TD_OK || err == TD_E_BUSY;
}

/* The call is tried without a proof of this node's too: another's does as well. */
static void answer(struct settle *s, struct settle_escape *e, uint64_t end)
{
    const struct node_archive_batch pair[2] = {e->theirs.batch, e->ours};
    const struct td_addr beneficiaries[2] = {e->theirs.beneficiary, {{0}}};
    char name[48];
    struct td_writer w;
    s->waits[0] = '\0'; /* nothing is more urgent */
    settle_wait(s, "escape batch %" PRIu64 " on L1 is false; %.150s", e->next,
                e->proves ? e->proving.text : "this node does not prove, so another must");
    if (s->txmgr.sender == NULL)
        return;
    (void)snprintf(name, sizeof name, "proveFault %" PRIu64, e->next);
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    node_l1_put_fault(&w, &e->parent.batch, pair, beneficiaries);
    settle_send(
        s, name,
        &(struct l1_call){.to = s->config.genesis->contract, .data = td_bytes_of(w.ptr, w.len)},
        "BadProof");
    if (!send_proof(s, e) && settle_now_ms() >= e->again_ms) {
        start(s, e, end);
        e->again_ms = settle_now_ms() + AGAIN_MS;
    }
}

void settle_escape(struct settle *s)
{
    /* Only a closed era has escape batches. */
    const uint64_t end =
        s->era.closed != 0 || s->now.proven < s->era.batches ? s->now.proven : s->era.batches;
    if (s->escape == NULL && (s->now.finalized >= end || s->config.database == NULL))
        return;
    if (s->escape == NULL)
        s->escape = make(s);
    struct settle_escape *e = s->escape;
    if (e == NULL) {
        settle_wait(s, "no memory to check escape batches");
        return;
    }
    if (e->running && e->ended)
        join(s, e);
    if (e->running || !compare(s, e) || s->now.frozen != 0)
        return;
    if (e->is_false)
        answer(s, e, end);
    else if (e->next < end && settle_now_ms() >= e->again_ms)
        start(s, e, end);
}

const struct l1_proof *settle_escape_proof(const struct settle *s)
{
    return s->escape != NULL && s->escape->proof.bytes != NULL ? &s->escape->proof : NULL;
}

void settle_escape_close(struct settle *s)
{
    struct settle_escape *e = s->escape;
    if (e == NULL)
        return;
    e->stop = true;
    l1_rpc_stop(e->l1.rpc);
    if (e->running)
        pthread_join(e->thread, NULL);
    l1_proof_free(&e->proof);
    node_escape_proof_close(&e->proving);
    l1_rpc_free(e->l1.rpc);
    free(e);
    s->escape = NULL;
}
