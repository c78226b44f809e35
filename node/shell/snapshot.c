/* Snapshots made here, and served from their files. */
#define _XOPEN_SOURCE 700 /* setpriority */
#include "node/shell/snapshot.h"
#include "chain/state/view.h"

#include <dirent.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/host/file.h"

#define TICK_US 250000
#define WORK_NICE 10

void shell_snapshot_path(const struct node_shell *s, char out[PATH_MAX], const char *what,
                         uint64_t height)
{
    if (height > 0)
        snprintf(out, PATH_MAX, "%s.snapshot-%llu", s->o.database_path, (unsigned long long)height);
    else
        snprintf(out, PATH_MAX, "%s.snapshot-%s", s->o.database_path, what);
}

/* ---- the files thread */

struct file_job {
    struct node_job job; /* first */
    struct shell_snapshots *n;
    uint64_t open; /* height to be served from now on; 0: answer */
    bool removes;  /* instead, serve none; `open` is the newest so far */
    uint32_t peer;
    uint64_t serial;
    struct node_snapshot_frame ask;
    struct node_blob *answer;
};

/* A head of another chain: a home that began one before may still have its files, and peers ban who
 * sends such. */
static bool is_foreign(const struct shell_snapshots *n, const struct node_snapshot_file *f)
{
    size_t len = node_snapshot_file_bytes(f, 0);
    uint8_t *head = malloc(len + 1u);
    struct node_snapshot_check *c = node_snapshot_check_new(n->s->o.genesis, n->s->o.secp);
    bool foreign = head != NULL && c != NULL && node_snapshot_file_get(f, 0, head) == TD_OK &&
                   node_snapshot_take(c, 0, td_bytes_of(head, len), NULL) == NODE_SNAPSHOT_BAD;
    node_snapshot_check_free(c);
    free(head);
    return foreign;
}

/* The older file goes, and `f`, which may be NULL, becomes the newer one. */
static void shift_files(struct shell_snapshots *n, struct node_snapshot_file *f, uint64_t height)
{
    char path[PATH_MAX];
    if (n->file[1] != NULL) {
        shell_snapshot_path(n->s, path, "", n->file_height[1]);
        (void)unlink(path);
        node_snapshot_file_close(n->file[1]);
    }
    n->file[1] = n->file[0];
    n->file_height[1] = n->file_height[0];
    n->file[0] = f;
    n->file_height[0] = height;
    atomic_store(&n->older_height, n->file_height[1]);
}

static void open_file(struct shell_snapshots *n, uint64_t height)
{
    char path[PATH_MAX];
    struct node_snapshot_file *f = NULL;
    shell_snapshot_path(n->s, path, "", height);
    if (height <= n->file_height[0] ||
        node_snapshot_file_open(&f, path, NODE_SNAPSHOT_READ) != TD_OK ||
        node_snapshot_file_height(f) != height || is_foreign(n, f)) {
        node_snapshot_file_close(f);
        (void)unlink(path);
        return;
    }
    shift_files(n, f, height);
}

/* Always an answer: whoever gets an empty one asks another peer at once. */
static struct node_blob *answer(struct shell_snapshots *n, const struct node_snapshot_frame *ask)
{
    uint32_t i = 0;
    while (i < 2 && (n->file[i] == NULL || (ask->height != 0 && n->file_height[i] != ask->height)))
        i++;
    size_t len = i == 2 ? 0 : node_snapshot_file_bytes(n->file[i], ask->part);
    struct node_blob *b = node_blob_new(NODE_SNAPSHOT_FRAME_HEAD + len);
    if (b == NULL)
        return NULL;
    const struct node_snapshot_frame f = {.kind = NODE_SNAPSHOT_PART,
                                          .height = len == 0 ? ask->height : n->file_height[i],
                                          .part = ask->part};
    node_snapshot_frame_encode(b->bytes, &f);
    if (len > 0 &&
        node_snapshot_file_get(n->file[i], ask->part, b->bytes + NODE_SNAPSHOT_FRAME_HEAD) != TD_OK)
        b->len = NODE_SNAPSHOT_FRAME_HEAD;
    return b;
}

static void files_run(void *ctx, struct node_job *jobs)
{
    struct shell_snapshots *n = ctx;
    for (struct node_job *j = jobs; j != NULL; j = j->next) {
        struct file_job *q = (struct file_job *)j;
        if (q->removes) {
            shift_files(n, NULL, 0);
            shift_files(n, NULL, 0);
        } else if (q->open > 0) {
            open_file(n, q->open);
        } else {
            q->answer = answer(n, &q->ask);
        }
    }
}

static void file_drop(struct node_job *job)
{
    struct file_job *q = (struct file_job *)job;
    node_blob_drop(q->answer);
    free(q);
}

static void file_done(struct node_job *job)
{
    struct file_job *q = (struct file_job *)job;
    struct shell_peer *p = &q->n->s->peers[q->peer];
    if (q->removes && q->n->published == q->open)
        q->n->published = 0;
    if (q->open == 0 && p->up && p->serial == q->serial) {
        p->serving--;
        shell_send_blob(q->n->s, q->peer, q->answer);
    }
    file_drop(job);
}

static struct file_job *file_new(struct shell_snapshots *n)
{
    struct file_job *q = calloc(1, sizeof *q);
    if (q == NULL)
        return NULL;
    q->job.done = file_done;
    q->job.drop = file_drop;
    q->n = n;
    return q;
}

void shell_snapshot_publish(struct shell_snapshots *n, uint64_t height)
{
    struct file_job *q = file_new(n);
    if (q == NULL)
        return; /* found at the next start */
    q->open = height;
    if (height > n->published)
        n->published = height;
    node_thread_put(n->files, &q->job);
}

/* Whether a snapshot of block `height` would be outdated by two later ones up to block `known`. */
static bool is_far_behind(const struct shell_snapshots *n, uint64_t height, uint64_t known)
{
    return known > height && (known - height) / 2u >= n->blocks;
}

bool shell_snapshots_release(struct shell_snapshots *n, uint64_t end)
{
    /* Any peer's claim makes a node sync, so the distance must be confirmed as well. */
    const bool far = is_far_behind(n, node_shell_head(n->s), shell_catchup_now(n->s).known);
    if (!far || atomic_load(&n->reading) != SHELL_READING_OFF)
        return false;
    struct file_job *q = n->published > 0 && n->published < end ? file_new(n) : NULL;
    if (q != NULL) {
        q->removes = true;
        q->open = n->published;
        node_thread_put(n->files, &q->job);
    }
    return n->published == 0;
}

static void asked(struct shell_snapshots *n, uint32_t peer, const struct node_snapshot_frame *f)
{
    struct shell_peer *p = &n->s->peers[peer];
    if (!shell_may_serve(n->s, peer) || node_thread_waiting(n->files) >= NODE_SERVE_MAX)
        return; /* an honest peer asks again, or another */
    struct file_job *q = file_new(n);
    if (q == NULL)
        return;
    q->ask = *f;
    q->ask.bytes = td_bytes_of(NULL, 0);
    q->peer = peer;
    q->serial = p->serial;
    p->serving++;
    node_thread_put(n->files, &q->job);
}

bool shell_snapshot_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len)
{
    struct node_snapshot_frame f;
    if (node_snapshot_frame_max(frame[0]) == 0)
        return false;
    if (node_snapshot_frame_decode(&f, td_bytes_of(frame, len)) != TD_OK) {
        p2p_penalize(s->net, peer, 50, "no snapshot message");
    } else if (s->snapshots != NULL && f.kind == NODE_SNAPSHOT_ASK) {
        asked(s->snapshots, peer, &f);
    } else if (s->snapshots != NULL) {
        shell_fetch_part(s->snapshots, peer, &f, frame, len);
        return true;
    }
    free(frame);
    return true;
}

/* ---- making: the state when a batch has ended, and its certificates some blocks later */

struct make_job {
    struct node_job job; /* first */
    struct shell_snapshots *n;
    bool finish;
    enum td_error err;
    uint64_t height;
};

static enum td_error finish(struct shell_snapshots *n)
{
    char from[PATH_MAX], to[PATH_MAX];
    enum td_error err = node_snapshot_finish(n->making, n->reader);
    if (err != TD_OK)
        return err;
    shell_snapshot_path(n->s, from, "making", 0);
    shell_snapshot_path(n->s, to, "", node_snapshot_making_height(n->making));
    return td_file_rename(from, to) == 0 ? TD_OK : TD_E_IO;
}

static void make_run(struct make_job *q)
{
    struct shell_snapshots *n = q->n;
    char path[PATH_MAX];
    if (q->finish) {
        q->err = finish(n);
    } else {
        shell_snapshot_path(n->s, path, "making", 0);
        q->err = node_snapshot_begin_with(&n->making, n->s->o.genesis, n->reader, n->view, path,
                                          &n->stop);
        n->view = NULL;
        store_chain_read_end(n->reader);
    }
    q->height = n->making == NULL ? 0 : node_snapshot_making_height(n->making);
    if (q->err == TD_OK ? !q->finish : q->err == TD_E_NOTFOUND && q->finish)
        return;
    node_snapshot_making_free(n->making);
    n->making = NULL;
    if (q->err == TD_OK)
        return;
    shell_snapshot_path(n->s, path, "making", 0);
    (void)unlink(path);
}

static void make_drop(struct node_job *job)
{
    free(job);
}

static void warn(const struct shell_snapshots *n, enum td_error err)
{
    const struct td_log_field why = TD_LOG_STR("why", node_snapshot_making_why(err));
    td_log_put(n->s->o.log,
               &(struct td_log_event){.level = TD_LOG_WARN,
                                      .mod = "snapshot",
                                      .msg = "cannot make a snapshot",
                                      .code = NODE_T_NO_SNAPSHOT,
                                      .hint = "check the disk; pruning waits for the next one",
                                      .fields = &why,
                                      .field_count = 1});
}

static void make_done(struct node_job *job)
{
    struct make_job *q = (struct make_job *)job;
    struct shell_snapshots *n = q->n;
    n->busy = false;
    if (n->making == NULL)
        atomic_store(&n->reading, SHELL_READING_OFF);
    if (q->finish && q->err == TD_OK) {
        TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot", "made", TD_LOG_U64("h", q->height));
        shell_snapshot_publish(n, q->height);
    } else if (q->err == TD_E_IO || q->err == TD_E_CORRUPT || q->err == TD_E_NOMEM ||
               q->err == TD_E_LIMIT) { /* the next one will hardly fare better */
        warn(n, q->err);
    } else if (q->err != TD_OK && !(q->finish && q->err == TD_E_NOTFOUND)) {
        TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot", "not made this time",
               TD_LOG_STR("why", node_snapshot_making_why(q->err)));
    }
    free(q);
}

static void make_put(struct shell_snapshots *n, bool ends)
{
    struct make_job *q = calloc(1, sizeof *q);
    if (q == NULL) {
        shell_no_memory(n->s);
        return;
    }
    q->job.done = make_done;
    q->job.drop = make_drop;
    q->n = n;
    q->finish = ends;
    n->busy = true;
    node_thread_put(n->work, &q->job);
}

bool shell_snapshot_due(const struct node_shell *s, const struct shell_write *w)
{
    const struct shell_snapshots *n = s->snapshots;
    return n != NULL && w->kind == SHELL_WRITE_CHANGES &&
           atomic_load(&n->reading) == SHELL_READING_FREE &&
           node_snapshot_due(w->executed->batch_first, w->executed->height, n->blocks,
                             bft_epochs_of(&s->config));
}

/* The state of block h is in the database from its commit to the next one's; so it is the writer
 * that has the reader begin in between. */
void shell_snapshot_pin(struct node_shell *s)
{
    struct shell_snapshots *n = s->snapshots;
    enum shell_reading was = SHELL_READING_FREE;
    struct store_error why;
    /* The view opens the page log's files now, since the very next commit may delete one. */
    if (node_state_view_open(&n->view, n->reader, &why) != TD_OK ||
        atomic_compare_exchange_strong(&n->reading, &was, SHELL_READING_PINNED))
        return;
    node_state_view_close(n->view); /* not wanted any more */
    n->view = NULL;
    store_chain_read_end(n->reader);
}

void shell_snapshot_block(struct node_shell *s, uint64_t height)
{
    struct shell_snapshots *n = s->snapshots;
    enum shell_reading off = SHELL_READING_OFF, free_ = SHELL_READING_FREE;
    if (n == NULL || n->busy || s->halted)
        return;
    if (atomic_load(&n->reading) == SHELL_READING_PINNED) {
        atomic_store(&n->reading, SHELL_READING_USED);
        make_put(n, false);
    } else if (n->making != NULL) {
        if (height > node_snapshot_making_height(n->making) + TD_EXEC_LAG)
            make_put(n, true);
    } else if (s->view.syncing || is_far_behind(n, height + TD_ATTEST_SLOTS, s->final)) {
        /* It would make many for nobody.  Execution may lag long after the core has synced; by
         * TD_ATTEST_SLOTS it may always. */
        (void)atomic_compare_exchange_strong(&n->reading, &free_, SHELL_READING_OFF);
    } else {
        (void)atomic_compare_exchange_strong(&n->reading, &off, SHELL_READING_FREE);
    }
}

/* ---- work that is neither: snapshot_fetch.c's */

static void work_run(void *ctx, struct node_job *jobs)
{
    (void)ctx;
    /* Of this thread alone (Linux): a state is read and hashed for seconds, and votes come first.
     */
    if (getpriority(PRIO_PROCESS, 0) < WORK_NICE)
        (void)setpriority(PRIO_PROCESS, 0, WORK_NICE);
    for (struct node_job *j = jobs; j != NULL; j = j->next) {
        if (j->done == make_done)
            make_run((struct make_job *)j);
        else
            shell_fetch_run(j);
    }
}

/* ---- life */

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    struct shell_snapshots *n = arg;
    (void)fd;
    (void)what;
    shell_sets_walk(n->s, &n->sets);
    shell_fetch_timer(n);
}

/* Files of an earlier life, older ones first. */
static void find_files(struct shell_snapshots *n)
{
    char folder[PATH_MAX];
    uint64_t found[8];
    uint32_t count = 0;
    snprintf(folder, sizeof folder, "%s", n->s->o.database_path);
    char *slash = strrchr(folder, '/');
    const char *name =
        slash == NULL ? n->s->o.database_path : n->s->o.database_path + (slash - folder) + 1;
    if (slash != NULL)
        slash[slash == folder ? 1 : 0] = '\0';
    DIR *d = opendir(slash == NULL ? "." : folder);
    if (d == NULL)
        return;
    for (const struct dirent *e = readdir(d); e != NULL && count < 8; e = readdir(d)) {
        size_t len = strlen(name);
        if (strncmp(e->d_name, name, len) == 0 && strncmp(e->d_name + len, ".snapshot-", 10) == 0 &&
            e->d_name[len + 10u] >= '1' && e->d_name[len + 10u] <= '9')
            found[count++] = strtoull(e->d_name + len + 10, NULL, 10);
    }
    closedir(d);
    for (uint32_t left = count; left > 0; left--) {
        uint32_t least = 0;
        for (uint32_t i = 1; i < left; i++)
            least = found[i] < found[least] ? i : least;
        shell_snapshot_publish(n, found[least]);
        found[least] = found[left - 1u];
    }
}

bool shell_snapshots_new(struct node_shell *s)
{
    const struct timeval tick = {0, TICK_US};
    struct store_error why;
    if (s->o.snapshot_blocks == 0)
        return true;
    struct shell_snapshots *n = calloc(1, sizeof *n);
    if (n == NULL)
        return false;
    s->snapshots = n;
    n->s = s;
    n->blocks = s->o.snapshot_blocks;
    n->work = node_thread_new(s->mailbox, "snapshot", n, work_run);
    n->files = node_thread_new(s->mailbox, "snapshot-files", n, files_run);
    n->timer = event_new(s->o.base, -1, EV_PERSIST, on_tick, n);
    if (n->work == NULL || n->files == NULL || n->timer == NULL ||
        event_add(n->timer, &tick) != 0 ||
        store_chain_reader_open(&n->reader, s->o.database_path, &s->o.genesis->genesis_hash,
                                &why) != TD_OK)
        return false;
    find_files(n);
    return true;
}

void shell_snapshots_stop(struct node_shell *s)
{
    struct shell_snapshots *n = s->snapshots;
    if (n == NULL)
        return;
    atomic_store(&n->stop, true);
    node_thread_stop(n->work, 0);
    node_thread_stop(n->files, 0);
    n->work = n->files = NULL;
}

void shell_snapshots_free(struct node_shell *s)
{
    struct shell_snapshots *n = s->snapshots;
    if (n == NULL)
        return;
    if (n->timer != NULL)
        event_free(n->timer);
    node_snapshot_making_free(n->making);
    for (uint32_t i = 0; i < 2; i++)
        node_snapshot_file_close(n->file[i]);
    shell_fetch_free(&n->fetch);
    node_state_view_close(n->view);
    store_chain_reader_close(n->reader);
    free(n);
    s->snapshots = NULL;
}
