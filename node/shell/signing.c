/* What stands between a signature and the network: one put of the sign guard, on a thread and with
 * an fsync of its own, so that no vote waits for what the chain database has to write.
 *
 *     core: PERSIST ─▶ [guard thread] ─▶ PERSISTED ─▶ SEND
 *              │            record | lock | entry | redo
 *              ╰─ headers and payload that are not in the chain database yet ──╯
 *
 * A vote stands on its block's header, the parent's and the payload; all of them must survive a
 * crash with it.  [P-10.1]  They are on their way to the chain database, or will be once final;
 * until that commit is on disk, the small ones travel in the guard's file as well: the redo list.
 * What does not fit there is waited for.
 *
 * 1. When a put of the guard begins, every header and payload its message stands on is in the chain
 *    database on disk, or in the redo list of the same put.
 * 2. A payload leaves the list once the chain database has it on disk, a header once that has a
 *    final block at or above its slot: it is that block, or nobody's ancestor any more.
 * 3. At start the list is written to the chain database before anything reads it.
 * 4. The record in a put names nothing that a later put brings the block of: a restarted node sends
 *    again what its record holds. */
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "common/fault/fault.h"
#include "node/shell/durability.h"
#include "node/shell/early.h"
#include "node/shell/remote.h"

/* One message on its way through the guard. */
struct sign_job {
    struct node_job job; /* first */
    struct node_shell *s;
    uint64_t id;
    uint64_t needs; /* chain job that must be on disk before */
    bool patient;   /* an attestation: may wait for the next vote's put */
    struct node_blob *slot[SHELL_GUARD_SLOTS]; /* but for the record */
    uint64_t took_ns;                          /* of the whole put */
    bool last, failed;
    struct bft_guard record; /* encoded on the thread, and only the last of a put */
};

/* ---- the thread */

/* The newest record holds all before it; a part that did not change may come with an older job. */
static size_t newest(struct store_guard_item items[SHELL_GUARD_SLOTS],
                     uint8_t record[BFT_GUARD_BYTES_MAX], struct td_hash *record_hash,
                     const struct node_job *jobs)
{
    const struct node_blob *slot[SHELL_GUARD_SLOTS] = {NULL};
    const struct sign_job *last = NULL;
    size_t count = 0;
    for (const struct node_job *j = jobs; j != NULL; j = j->next) {
        last = (const struct sign_job *)j;
        for (uint32_t i = 0; i < SHELL_GUARD_SLOTS; i++)
            if (last->slot[i] != NULL)
                slot[i] = last->slot[i];
    }
    TD_ASSERT(last != NULL);
    const size_t len =
        bft_guard_encode_hashed(record, BFT_GUARD_BYTES_MAX, record_hash, &last->record);
    TD_ASSERT(len > 0);
    items[count++] = (struct store_guard_item){SHELL_GUARD_RECORD, td_bytes_of(record, len)};
    for (uint32_t i = 0; i < SHELL_GUARD_SLOTS; i++)
        if (slot[i] != NULL)
            items[count++] = (struct store_guard_item){i, node_blob_view(slot[i])};
    return count;
}

/* *full: only space is missing, and the same may be tried again. */
static enum td_error put(struct node_shell *s, const struct node_job *jobs,
                         struct store_error *error, bool *full)
{
    struct store_guard_item items[SHELL_GUARD_SLOTS];
    uint8_t record[BFT_GUARD_BYTES_MAX];
    *full = !shell_disk_has_room(s);
    if (*full) {
        snprintf(error->text, sizeof error->text, "%s: the disk is full", s->o.guard_path);
        return TD_E_IO;
    }
    struct td_hash hash;
    const size_t count = newest(items, record, &hash, jobs);
    enum td_error err = store_guard_put_hashed(s->guard_file, items, count, &hash, error);
    *full = err != TD_OK && store_guard_full(s->guard_file);
    node_fault_reached(NODE_FAULT_AFTER_GUARD);
    return err;
}

void shell_guard_run(void *ctx, struct node_job *jobs)
{
    struct node_shell *s = ctx;
    struct store_error error = {{0}};
    enum td_error err;
    bool full = false;
    uint64_t began = td_clock_mono_ns(&s->o.clock);
    while ((err = put(s, jobs, &error, &full)) != TD_OK && full &&
           shell_disk_wait(s, SHELL_WAITS_SIGNER))
        began = td_clock_mono_ns(&s->o.clock);
    if (err == TD_OK)
        shell_disk_written(s, SHELL_WAITS_SIGNER);
    else
        shell_write_error(s, &error);
    for (struct node_job *job = jobs; job != NULL; job = job->next) {
        struct sign_job *j = (struct sign_job *)job;
        j->failed = err != TD_OK;
        j->last = job->next == NULL;
        j->took_ns = td_clock_mono_ns(&s->o.clock) - began;
    }
}

static void sign_drop(struct node_job *job)
{
    struct sign_job *j = (struct sign_job *)job;
    for (uint32_t i = 0; i < SHELL_GUARD_SLOTS; i++)
        node_blob_drop(j->slot[i]);
    free(j);
}

static void sign_done(struct node_job *job)
{
    struct sign_job *j = (struct sign_job *)job;
    struct node_shell *s = j->s;
    if (j->last) {
        s->stats.commits++;
        node_histogram_observe(&s->stats.fsync_seconds, j->took_ns);
    }
    if (!j->failed && node_fault_lists_signed()) {
        if (j->slot[SHELL_GUARD_REDO] != NULL)
            shell_durability_redo(s, j->slot[SHELL_GUARD_REDO]);
        if (j->last)
            shell_durability_audit(s, &j->record);
    }
    if (j->failed) {
        shell_write_stop(s, false);
    } else if (j->last && !s->halted) { /* covers those before, whose messages leave with it */
        struct bft_event ev = {.kind = BFT_EV_PERSISTED, .peer = BFT_NO_PEER};
        ev.u.persist_id = j->id;
        shell_early_durable(s, j->id);
        shell_step(s, &ev);
    }
    sign_drop(job);
}

/* ---- the redo list */

static void redo_remove(struct node_shell *s, uint32_t i)
{
    struct shell_redo *r = &s->redo[i];
    s->redo_bytes -= SHELL_REDO_HEAD + r->bytes->len;
    node_blob_drop(r->bytes);
    s->redo_count--;
    memmove(r, r + 1, (s->redo_count - i) * sizeof *r);
    s->redo_new = true;
}

static bool redo_has(const struct node_shell *s, const struct td_hash *key)
{
    for (uint32_t i = 0; i < s->redo_count; i++)
        if (td_hash_eq(&s->redo[i].key, key))
            return true;
    return false;
}

/* Owns entry.bytes.  False: no room. */
static bool redo_add(struct node_shell *s, struct shell_redo entry)
{
    size_t more = SHELL_REDO_HEAD + entry.bytes->len;
    if (s->redo_count == SHELL_REDO_MAX || s->redo_bytes + more > SHELL_REDO_BYTES) {
        node_blob_drop(entry.bytes);
        return false;
    }
    s->redo[s->redo_count++] = entry;
    s->redo_bytes += more;
    s->redo_new = true;
    return true;
}

/* kind 1 | key 32 | epoch, or height of a payload, 8 | round 8 | bytes 4 | bytes, each entry. */
static struct node_blob *redo_encode(const struct node_shell *s)
{
    struct node_blob *b = node_blob_new(s->redo_bytes);
    struct td_writer w;
    if (b == NULL)
        return NULL;
    td_writer_init(&w, b->bytes, b->len);
    for (uint32_t i = 0; i < s->redo_count; i++) {
        const struct shell_redo *r = &s->redo[i];
        td_put_u8(&w, r->payload ? 1 : 0);
        td_put_hash(&w, &r->key);
        td_put_u64(&w, r->number);
        td_put_u64(&w, r->round);
        td_put_u32(&w, (uint32_t)r->bytes->len);
        td_put_bytes(&w, r->bytes->bytes, r->bytes->len);
    }
    TD_ASSERT(w.err == TD_OK && w.len == b->len);
    return b;
}

struct td_bytes shell_redo_decode(struct shell_redo *out, struct td_reader *r)
{
    *out = (struct shell_redo){.payload = td_get_u8(r) != 0};
    td_get_hash(r, &out->key);
    out->number = td_get_u64(r);
    out->round = td_get_u64(r);
    return td_get_view(r, td_get_u32(r));
}

static enum td_error redo_write(struct store_chain *database, struct td_bytes list,
                                struct store_error *error)
{
    struct td_reader r;
    enum td_error err = store_chain_begin(database);
    if (err != TD_OK)
        return err;
    td_reader_init(&r, list.ptr, list.len);
    while (r.err == TD_OK && r.pos < r.len) {
        struct shell_redo e;
        const struct td_bytes bytes = shell_redo_decode(&e, &r);
        if (r.err == TD_OK && e.payload)
            store_chain_put_payload(database, &e.key, e.number, bytes);
        else if (r.err == TD_OK)
            store_chain_put_header(database, &e.key, e.number, e.round, bytes);
    }
    err = store_chain_commit(database, error);
    return err == TD_OK && r.err != TD_OK ? TD_E_CORRUPT : err;
}

enum td_error shell_redo_restore(struct node_shell *s, struct store_error *error)
{
    const struct store_guard_item none = {.slot = SHELL_GUARD_REDO};
    struct td_bytes list = store_guard_get(s->guard_file, SHELL_GUARD_REDO);
    if (list.len == 0)
        return TD_OK;
    enum td_error err = redo_write(s->database, list, error);
    /* Once only: what has become final since must not come back with every start. */
    return err == TD_OK ? store_guard_put(s->guard_file, &none, 1, error) : err;
}

void shell_redo_free(struct node_shell *s)
{
    node_blob_drop(s->audited.redo);
    while (s->redo_count > 0)
        redo_remove(s, s->redo_count - 1u);
    while (s->sign_first != NULL) {
        struct node_job *job = s->sign_first;
        s->sign_first = job->next;
        sign_drop(job);
    }
}

/* ---- what a message stands on; each returns the chain job to wait for, 0: none */

static uint64_t stand_on_header(struct node_shell *s, const struct bft_header *h)
{
    struct shell_redo e = {.number = h->epoch, .round = h->round};
    bft_header_hash(&e.key, h);
    if (redo_has(s, &e.key))
        return 0;
    struct node_blob *bytes = shell_encode_header(h);
    if (bytes == NULL) {
        shell_no_memory(s);
        return 0;
    }
    e.bytes = node_blob_ref(bytes);
    uint64_t needs = redo_add(s, e) ? 0 : shell_write_header(s, &e.key, h, node_blob_ref(bytes));
    node_blob_drop(bytes);
    return needs;
}

static uint64_t stand_on_payload(struct node_shell *s, const struct bft_header *h)
{
    if (h->tx_count == 0)
        return 0;
    const struct shell_payload *p = node_table_find(&s->payloads, &h->payload_root);
    /* One that is not held any more was written before: whatever is under way may be it. */
    uint64_t serial = p == NULL || p->bytes == NULL ? s->payload_serial : p->serial;
    if (serial <= s->written || redo_has(s, &h->payload_root))
        return 0;
    if (p != NULL && p->bytes != NULL && p->bytes->len <= SHELL_REDO_PAYLOAD) {
        const struct shell_redo e = {.key = h->payload_root,
                                     .payload = true,
                                     .number = p->written,
                                     .serial = serial,
                                     .bytes = node_blob_ref(p->bytes)};
        if (redo_add(s, e))
            return 0;
    }
    return serial;
}

static uint64_t stand_on(struct node_shell *s, const struct bft_header *h)
{
    uint64_t header = stand_on_header(s, h), payload = stand_on_payload(s, h);
    return header > payload ? header : payload;
}

/* Whether the database has the parent, final, on disk. */
static bool parent_written(const struct node_shell *s, const struct bft_header *h)
{
    return h->epoch < s->written_epoch ||
           (h->epoch == s->written_epoch && h->parent_round <= s->written_round);
}

/* The core names no parent that is final: its commit may still be under way.  Whoever voted for it
 * has it in the list; for the rest everything under way is waited for, as are epochs always: a
 * guard must not be ahead of the epoch that the database knows. */
static uint64_t stands_on(struct node_shell *s, const struct bft_effect *fx)
{
    const struct bft_header *h = fx->u.persist.header, *parent = fx->u.persist.parent;
    enum bft_signed_kind kind = fx->u.persist.msg->kind;
    uint64_t needs = s->epoch_serial;
    if (h == NULL) /* of a block that the core has let go: if not an orphan, it is final */
        return kind == BFT_SIGNED_VOTE || kind == BFT_SIGNED_PROPOSE ? s->chain_serial : needs;
    uint64_t more = parent != NULL                                    ? stand_on(s, parent)
                    : redo_has(s, &h->parent) || parent_written(s, h) ? 0
                                                                      : s->chain_serial;
    needs = more > needs ? more : needs;
    more = stand_on(s, h);
    return more > needs ? more : needs;
}

/* ---- in order, each when what it needs is on disk */

void shell_sign_release(struct node_shell *s)
{
    if (s->sign_first == NULL)
        return;
    int64_t wait = s->signed_ns + SHELL_FLUSH_NS - shell_mono(s);
    struct node_job **end = &s->sign_first;
    bool hurry = wait <= 0;
    while (*end != NULL && ((struct sign_job *)*end)->needs <= s->written) {
        hurry |= !((struct sign_job *)*end)->patient;
        end = &(*end)->next;
    }
    if (*end != NULL)
        shell_write_flush(s); /* waits for that */
    if (end == &s->sign_first)
        return;
    if (!hurry) {
        const struct timeval tv = {.tv_usec = wait / 1000 + 1};
        if (!evtimer_pending(s->sign_timer, NULL))
            event_add(s->sign_timer, &tv);
        return;
    }
    struct node_job *jobs = s->sign_first;
    s->sign_first = *end;
    *end = NULL;
    if (s->sign_first == NULL)
        s->sign_end = &s->sign_first;
    s->signed_ns = shell_mono(s);
    node_thread_put_all(s->signer, jobs);
}

void shell_sign_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    shell_sign_release(arg);
}

void shell_redo_written(struct node_shell *s)
{
    for (uint32_t i = s->redo_count; i-- > 0;)
        if (s->redo[i].payload && s->redo[i].serial <= s->written)
            redo_remove(s, i);
    shell_sign_release(s);
    shell_remote_release(s);
}

void shell_redo_final(struct node_shell *s, uint64_t epoch, uint64_t round)
{
    s->written_epoch = epoch;
    s->written_round = round;
    for (uint32_t i = s->redo_count; i-- > 0;) {
        const struct shell_redo *r = &s->redo[i];
        if (!r->payload && (r->number < epoch || (r->number == epoch && r->round <= round)))
            redo_remove(s, i);
    }
}

struct node_blob *shell_encode_certificate(const struct bft_qc *qc, const struct bft_tc *tc)
{
    struct bft_msg m = {.kind = BFT_MSG_CERTIFICATE};
    m.u.certificate.kind = qc != NULL ? BFT_CERTIFICATE_QC : BFT_CERTIFICATE_TC;
    m.u.certificate.qc = qc;
    m.u.certificate.tc = tc;
    return shell_encode_msg(&m);
}

static bool waits_for_database(const struct node_shell *s)
{
    for (const struct node_job *j = s->sign_first; j != NULL; j = j->next)
        if (((const struct sign_job *)j)->needs > s->written)
            return true;
    return false;
}

void shell_persist(struct node_shell *s, const struct bft_effect *fx)
{
    struct sign_job *j = calloc(1, sizeof *j);
    if (j == NULL) {
        shell_no_memory(s);
        return;
    }
    bool whole = true;
    j->job.done = sign_done;
    j->job.drop = sign_drop;
    j->s = s;
    j->id = fx->u.persist.id;
    j->patient =
        fx->u.persist.msg->kind == BFT_SIGNED_ATTEST || fx->u.persist.msg->kind == BFT_SIGNED_BATCH;
    j->record = s->given;
    if (fx->u.persist.lock_qc != NULL) {
        j->slot[SHELL_GUARD_LOCK] = shell_encode_certificate(fx->u.persist.lock_qc, NULL);
        whole &= j->slot[SHELL_GUARD_LOCK] != NULL;
    }
    if (fx->u.persist.entry.kind != BFT_ENTRY_NONE) {
        j->slot[SHELL_GUARD_ENTRY] =
            shell_encode_certificate(fx->u.persist.entry.qc, fx->u.persist.entry.tc);
        whole &= j->slot[SHELL_GUARD_ENTRY] != NULL;
    }
    j->needs = stands_on(s, fx);
    if (s->redo_new) {
        j->slot[SHELL_GUARD_REDO] = redo_encode(s);
        whole &= j->slot[SHELL_GUARD_REDO] != NULL;
        s->redo_new = false;
    }
    if (!whole) {
        sign_drop(&j->job);
        shell_no_memory(s);
        return;
    }
    *s->sign_end = &j->job;
    s->sign_end = &j->job.next;
    shell_early_persist(s, fx, !waits_for_database(s));
    if (!s->stepping)
        shell_sign_release(s);
}
