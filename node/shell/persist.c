/* The writer thread: everything that waits becomes one commit of the chain database. */
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "chain/batch/archive.h"
#include "chain/blocks/record.h"
#include "common/fault/fault.h"
#include "node/shell/early.h"
#include "node/shell/opening.h"
#include "node/shell/prune.h"
#include "node/shell/snapshot.h"

#define CHANGES_UNIT_BYTES ((size_t)4 << 20)

/* ---- encodings */

struct node_blob *shell_encode_header(const struct bft_header *h)
{
    struct node_blob *b = node_blob_new(BFT_HEADER_BYTES);
    struct td_writer w;
    if (b == NULL)
        return NULL;
    td_writer_init(&w, b->bytes, b->len);
    bft_header_encode(&w, h);
    TD_ASSERT(w.err == TD_OK);
    return b;
}

/* ---- the thread */

/* A damaged row is in the way of what replaces it. */
static void put_mended(struct store_chain *c, const struct shell_write *w)
{
    if (w->a != NULL) {
        store_chain_drop_block(c, w->id);
        store_chain_put_block(c, w->id, &w->hash, &w->root, node_blob_view(w->a),
                              node_blob_view(w->b));
    }
    if ((w->number & SHELL_ROT_PROOF) != 0)
        store_chain_drop_cert(c, NODE_CERT_PROOF, w->id);
    if (w->c != NULL)
        store_chain_put_cert(c, NODE_CERT_ATTEST, w->id, node_blob_view(w->c));
    else if ((w->number & SHELL_ROT_CERT) != 0 && w->a == NULL)
        store_chain_drop_cert(c, NODE_CERT_ATTEST, w->id);
}

static uint32_t version_of(struct td_bytes header)
{
    struct td_reader r;
    struct bft_header h;
    td_reader_init(&r, header.ptr, header.len);
    bft_header_decode(&r, &h);
    TD_ASSERT(r.err == TD_OK);
    return bft_header_version(&h);
}

static void put_one(struct store_chain *c, const struct shell_write *w)
{
    switch (w->kind) {
    case SHELL_WRITE_HEADER:
        store_chain_put_header(c, &w->hash, w->epoch, w->round, node_blob_view(w->a));
        break;
    case SHELL_WRITE_PAYLOAD:
        store_chain_put_payload(c, &w->root, w->id, node_blob_view(w->a));
        break;
    case SHELL_WRITE_BLOCK:
        node_chain_note_version(c, version_of(node_blob_view(w->a)));
        store_chain_put_block(c, w->id, &w->hash, &w->root, node_blob_view(w->a),
                              node_blob_view(w->b));
        store_chain_drop_headers(c, w->epoch, w->round);
        break;
    case SHELL_WRITE_CERT:
        store_chain_put_cert(c, w->number, w->id, node_blob_view(w->a));
        if (w->number == NODE_CERT_ATTEST) /* it proves as much, and peers get it instead */
            store_chain_drop_cert(c, NODE_CERT_PROOF, w->id);
        break;
    case SHELL_WRITE_EPOCH:
        store_chain_put_item(c, NODE_ITEM_EPOCH, node_blob_view(w->a));
        if (w->b != NULL)
            store_chain_put_item(c, NODE_ITEM_PREV_SET, node_blob_view(w->b));
        break;
    case SHELL_WRITE_PROOF:
        store_chain_put_item(c, NODE_ITEM_FINAL_PROOF, node_blob_view(w->a));
        store_chain_put_cert(c, NODE_CERT_PROOF, w->id, node_blob_view(w->a));
        if (w->drops)
            store_chain_drop_headers(c, w->epoch, w->round);
        break;
    case SHELL_WRITE_CHANGES:
        node_changes_put(w->executed->changes, c);
        store_chain_drop_payloads(c, w->id > 64u ? w->id - 64u : 0);
        break;
    case SHELL_WRITE_RESUME_EPOCH:
        store_chain_put_item(c, NODE_ITEM_RESUME_EPOCH, node_blob_view(w->a));
        break;
    case SHELL_WRITE_MEND:
        put_mended(c, w);
        break;
    case SHELL_WRITE_PRUNE:
        node_prune_put(
            &(struct node_prune_step){
                .from = w->id, .end = w->id + w->number, .keeps_cert = w->keeps_cert, .rows = w->a},
            c);
        break;
    }
}

void shell_write_error(struct node_shell *s, const struct store_error *error)
{
    td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_ERROR,
                                                .mod = "storage",
                                                .msg = error->text,
                                                .code = NODE_T_WRITE,
                                                .hint = "free space or replace the disk, then "
                                                        "start again"});
}

void shell_write_stop(struct node_shell *s, bool corrupt)
{
    s->stats.storage_error = "a write failed";
    shell_stop(s, corrupt ? NODE_EXIT_CORRUPT : NODE_EXIT_IO, NODE_T_WRITE_STOP,
               "cannot write to disk", "see the line above; nothing acknowledged is lost");
}

/* One commit; it ends where a snapshot is due of the state there.  *jobs moves on behind it. */
static enum td_error commit(struct node_shell *s, const struct node_job **jobs,
                            struct store_error *error)
{
    const struct node_job *j = *jobs;
    bool due = false;
    enum td_error err = store_chain_begin(s->database);
    for (; j != NULL && !due && err == TD_OK; j = j->next) {
        const struct shell_write *w = (const struct shell_write *)j;
        put_one(s->database, w);
        due = shell_snapshot_due(s, w);
    }
    err = store_chain_commit(s->database, error); /* it also reports a failed begin, and ends it */
    if (err == TD_OK)
        *jobs = j;
    if (due && err == TD_OK)
        shell_snapshot_pin(s);
    return err;
}

/* For `tandem settle`, before the database has them: a start makes up only what that lacks. */
static enum td_error archive_certs(const struct node_shell *s, const struct node_job *jobs,
                                   struct store_error *error)
{
    for (const struct node_job *j = jobs; j != NULL && s->o.archive != NULL; j = j->next) {
        const struct shell_write *w = (const struct shell_write *)j;
        if (w->kind == SHELL_WRITE_CERT && w->number == NODE_CERT_BATCH &&
            node_archive_put_cert(s->o.archive, w->id, node_blob_view(w->a)) != TD_OK) {
            snprintf(error->text, sizeof error->text,
                     "%.150s: a batch's certificate cannot be written", s->o.archive);
            return TD_E_IO;
        }
    }
    return TD_OK;
}

/* *full: only space is missing, and what is left may be tried again. */
static enum td_error put_all(struct node_shell *s, const struct node_job **left,
                             struct store_error *error, bool *full)
{
    enum td_error err = TD_OK;
    *full = !shell_disk_has_room(s);
    if (*full)
        return TD_E_IO;
    if (archive_certs(s, *left, error) != TD_OK) {
        *full = !shell_disk_has_room(s);
        return TD_E_IO;
    }
    node_fault_reached(NODE_FAULT_BEFORE_COMMIT);
    while (*left != NULL && err == TD_OK)
        err = commit(s, left, error);
    *full = err != TD_OK && store_chain_full(s->database);
    if (s->o.prune > 0 || atomic_load(&s->reusable_bytes) > 0)
        atomic_store(&s->reusable_bytes, store_chain_free_bytes(s->database));
    node_fault_reached(NODE_FAULT_AFTER_COMMIT);
    return err;
}

void shell_writer_run(void *ctx, struct node_job *jobs)
{
    struct node_shell *s = ctx;
    struct store_error error = {{0}};
    const struct node_job *left = jobs;
    enum td_error err = TD_E_IO;
    bool full = false;
    uint64_t began = td_clock_mono_ns(&s->o.clock);
    if (s->gave_up) /* what comes later must not be there without what came before */
        snprintf(error.text, sizeof error.text, "%s", "the disk is full, and the node stops");
    else
        while ((err = put_all(s, &left, &error, &full)) != TD_OK && full &&
               shell_disk_wait(s, SHELL_WAITS_WRITER))
            began = td_clock_mono_ns(&s->o.clock);
    if (err == TD_OK)
        shell_disk_written(s, SHELL_WAITS_WRITER);
    else if (error.text[0] == '\0')
        snprintf(error.text, sizeof error.text, "%s: %s", s->o.database_path,
                 full ? "the disk is full" : td_error_text(err));
    s->gave_up |= err != TD_OK;
    if (err != TD_OK)
        shell_write_error(s, &error);
    for (struct node_job *j = jobs; j != NULL; j = j->next) {
        ((struct shell_write *)j)->failed = err != TD_OK;
        ((struct shell_write *)j)->corrupt = err == TD_E_CORRUPT;
    }
    ((struct shell_write *)jobs)->took_ns = td_clock_mono_ns(&s->o.clock) - began;
}

/* ---- jobs */

static void write_drop(struct node_job *job)
{
    struct shell_write *w = (struct shell_write *)job;
    node_blob_drop(w->a);
    node_blob_drop(w->b);
    node_blob_drop(w->c);
    if (w->executed != NULL) {
        node_executed_free(w->executed);
        free(w->executed);
    }
    free(w);
}

/* What the redo list held for want of this. */
static void redo_done(struct node_shell *s, const struct shell_write *w)
{
    s->written = w->serial;
    if (w->kind == SHELL_WRITE_BLOCK || w->drops)
        shell_redo_final(s, w->epoch, w->round);
    shell_redo_written(s);
}

/* Large changes count as several, which bounds the memory that waits for the disk.  No block
 * stops execution alone: the next one runs while it is written. */
static uint32_t changes_weight(const struct node_executed *e)
{
    const size_t weight = 1u + e->state_bytes / CHANGES_UNIT_BYTES;
    return weight < NODE_CHANGES_MAX ? (uint32_t)weight : NODE_CHANGES_MAX - 1u;
}

static void changes_written(struct node_shell *s, const struct node_executed *e)
{
    const uint64_t height = e->height;
    s->changes_waiting -= changes_weight(e);
    atomic_store(&s->head, height);
    shell_opening_wake(s);
    if (s->o.on_block != NULL)
        s->o.on_block(s->o.ctx, height);
    shell_snapshot_block(s, height);
    shell_form_advise(s, height);
    if (e->pack_full)
        shell_exec_write_pack(s);
    shell_exec_next(s);
    shell_look_next(s);
}

static void write_done(struct node_job *job)
{
    struct shell_write *w = (struct shell_write *)job;
    struct node_shell *s = w->s;
    s->write_bytes -= w->bytes;
    if (w->took_ns > 0) { /* the first of a commit */
        s->stats.commits++;
        node_histogram_observe(&s->stats.fsync_seconds, w->took_ns);
    }
    if (w->failed) {
        shell_write_stop(s, w->corrupt);
        write_drop(job);
        return;
    }
    redo_done(s, w);
    if (w->kind == SHELL_WRITE_CHANGES)
        changes_written(s, w->executed);
    else if (w->kind == SHELL_WRITE_BLOCK && w->id == s->executed + 1u)
        shell_exec_next(s); /* may have waited to read it back */
    write_drop(job);
}

static struct shell_write *write_new(struct node_shell *s, enum shell_write_kind kind)
{
    struct shell_write *w = calloc(1, sizeof *w);
    if (w == NULL) {
        shell_no_memory(s);
        return NULL;
    }
    w->job.done = write_done;
    w->job.drop = write_drop;
    w->s = s;
    w->kind = kind;
    return w;
}

void shell_write_flush(struct node_shell *s)
{
    struct node_job *jobs = s->write_first;
    s->early.flush_wanted = jobs != NULL && shell_withholds(s);
    if (jobs == NULL || s->early.flush_wanted)
        return;
    s->write_first = NULL;
    s->write_end = &s->write_first;
    s->write_count = 0;
    s->flushed_ns = shell_mono(s);
    event_del(s->flush_timer);
    node_thread_put_all(s->writer, jobs);
}

void shell_flush_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    shell_write_flush(arg);
}

/* Nobody waits for a block's parts until the changes come that it made, a moment after it is final;
 * syncing them earlier would stand in the way of the votes' own syncs. */
static void job_put(struct node_shell *s, struct shell_write *w)
{
    bool due = w->kind == SHELL_WRITE_CHANGES;
    int64_t wait = due ? s->flushed_ns + SHELL_FLUSH_NS - shell_mono(s) : SHELL_FLUSH_NS;
    if (due && s->pacer != NULL && s->o.block_gap_ns > 0)
        wait = 0; /* the gap bounds the commits, and receipts wait for each */
    w->serial = ++s->chain_serial;
    w->job.next = NULL;
    *s->write_end = &w->job;
    s->write_end = &w->job.next;
    if (wait <= 0 || ++s->write_count >= SHELL_FLUSH_JOBS)
        shell_write_flush(s);
    else if (!evtimer_pending(s->flush_timer, NULL)) {
        const struct timeval tv = {.tv_usec = wait / 1000 + 1};
        event_add(s->flush_timer, &tv);
    }
}

/* A part that should be there and is not means memory ran out: stop rather than store half. */
static void write_put(struct node_shell *s, struct shell_write *w, bool whole)
{
    if (!whole) {
        write_drop(&w->job);
        shell_no_memory(s);
        return;
    }
    const struct node_blob *const parts[] = {w->a, w->b, w->c};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
        w->bytes += parts[i] == NULL ? 0 : parts[i]->len;
    s->write_bytes += w->bytes;
    shell_disk_queued(s);
    job_put(s, w);
}

uint64_t shell_write_header(struct node_shell *s, const struct td_hash *hash,
                            const struct bft_header *h, struct node_blob *bytes)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_HEADER);
    if (w == NULL) {
        node_blob_drop(bytes);
        return 0;
    }
    w->hash = *hash;
    w->epoch = h->epoch;
    w->round = h->round;
    w->a = bytes;
    write_put(s, w, true);
    return s->chain_serial;
}

void shell_write_payload(struct node_shell *s, struct shell_payload *p)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_PAYLOAD);
    if (w == NULL)
        return;
    w->id = p->written = p->height;
    w->root = p->root;
    w->a = node_blob_ref(p->bytes);
    write_put(s, w, true);
    p->serial = s->payload_serial = s->chain_serial;
}

static struct node_blob *encode_state(const struct bft_chain_state *state)
{
    struct node_blob *b = node_blob_new(NODE_STATE_BYTES);
    if (b != NULL)
        node_chain_state_encode(b->bytes, state);
    return b;
}

void shell_write_block(struct node_shell *s, const struct shell_block *b)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_BLOCK);
    if (w == NULL)
        return;
    w->id = b->header.height;
    w->hash = b->hash;
    w->root = b->header.payload_root;
    w->epoch = b->header.epoch;
    w->round = b->header.round;
    w->a = shell_encode_header(&b->header);
    w->b = encode_state(&b->state);
    write_put(s, w, w->a != NULL && w->b != NULL);
}

void shell_write_cert(struct node_shell *s, enum node_cert kind, uint64_t number,
                      struct node_blob *bytes)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_CERT);
    if (w == NULL) {
        node_blob_drop(bytes);
        return;
    }
    w->number = (uint32_t)kind;
    w->id = number;
    w->a = bytes;
    write_put(s, w, bytes != NULL);
}

void shell_write_epoch(struct node_shell *s, struct node_blob *epoch, struct node_blob *prev)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_EPOCH);
    if (w == NULL) {
        node_blob_drop(epoch);
        node_blob_drop(prev);
        return;
    }
    w->a = epoch;
    w->b = prev;
    write_put(s, w, epoch != NULL);
    s->epoch_serial = s->chain_serial;
}

/* What a filler ends can be no child's ancestor any more, as with a block (put_one): while heights
 * stand still and fillers become final, nothing else would drop headers, and a start takes in no
 * more than 1,024 of them. */
void shell_write_proof(struct node_shell *s, uint64_t height, struct node_blob *bytes,
                       const struct bft_header *tip)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_PROOF);
    if (w == NULL) {
        node_blob_drop(bytes);
        return;
    }
    w->id = height;
    w->a = bytes;
    w->drops = tip != NULL && tip->filler;
    if (w->drops) {
        w->epoch = tip->epoch;
        w->round = tip->round;
    }
    write_put(s, w, bytes != NULL);
}

void shell_write_changes(struct node_shell *s, struct node_executed *e)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_CHANGES);
    if (w == NULL)
        return;
    w->id = e->height;
    w->executed = e;
    s->changes_waiting += changes_weight(e);
    job_put(s, w);
}

void shell_write_resume_epoch(struct node_shell *s, uint64_t epoch)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_RESUME_EPOCH);
    uint8_t bytes[sizeof epoch];
    struct td_writer out;
    if (w == NULL)
        return;
    td_writer_init(&out, bytes, sizeof bytes);
    td_put_u64(&out, epoch);
    w->a = node_blob_copy(td_bytes_of(bytes, sizeof bytes));
    write_put(s, w, w->a != NULL);
}

void shell_write_prune(struct node_shell *s, const struct node_prune_step *step)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_PRUNE);
    if (w == NULL) {
        node_blob_drop(step->rows);
        return;
    }
    w->id = step->from;
    w->number = (uint32_t)(step->end - step->from);
    w->keeps_cert = step->keeps_cert;
    w->a = step->rows;
    write_put(s, w, true);
}

void shell_write_mend(struct node_shell *s, const struct shell_mend *m, const struct bft_header *h,
                      struct node_blob *header, struct node_blob *state, struct node_blob *cert)
{
    struct shell_write *w = write_new(s, SHELL_WRITE_MEND);
    if (w == NULL) {
        node_blob_drop(header);
        node_blob_drop(state);
        node_blob_drop(cert);
        return;
    }
    w->id = m->height;
    w->number = m->damage;
    w->hash = m->hash;
    if (h != NULL)
        w->root = h->payload_root;
    w->a = header;
    w->b = state;
    w->c = cert;
    write_put(s, w, (header == NULL) == (state == NULL));
}
