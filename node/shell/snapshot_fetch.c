/* A new node's way to the state of the others. */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <unistd.h>

#include "base/core/codec.h"
#include "chain/snapshot/legacy/items.h"
#include "node/shell/snapshot.h"

enum part_state { PART_WANTED, PART_ASKED, PART_HERE, PART_TAKEN };

/* ---- [work] judging, and loading at the end */

enum fetch_work { WORK_RESUME, WORK_HEAD, WORK_PART, WORK_LOAD };

struct fetch_job {
    struct node_job job; /* first */
    struct shell_snapshots *n;
    enum fetch_work what;
    uint32_t peer, part;
    uint64_t serial;
    uint8_t *frame;
    struct td_bytes bytes;
    /* what came of it */
    enum node_snapshot_verdict verdict;
    uint64_t height;
    uint32_t parts, header_parts, taken;
    bool certified;
    struct bft_set *senders;
    uint8_t *have; /* RESUME: [parts] */
    bool newer;    /* a head in the format of a later protocol version */
    bool older;    /* a head of release 0.1 that lacks changes of validators */
    char why[200];
};

static void close_work(struct shell_fetch *f)
{
    node_snapshot_check_free(f->check);
    node_snapshot_file_close(f->file);
    f->check = NULL;
    f->file = NULL;
}

static void take(struct fetch_job *q)
{
    struct shell_fetch *f = &q->n->fetch;
    if (f->check == NULL) { /* given up while this one waited */
        q->verdict = NODE_SNAPSHOT_FAILED;
        return;
    }
    q->verdict = node_snapshot_take(f->check, q->part, q->bytes, NULL);
    if (q->verdict == NODE_SNAPSHOT_OK && !node_snapshot_file_has(f->file, q->part) &&
        node_snapshot_file_put(f->file, q->part, q->bytes) != TD_OK) {
        q->verdict = NODE_SNAPSHOT_FAILED;
        snprintf(q->why, sizeof q->why, "the file cannot be written");
    } else if (q->verdict != NODE_SNAPSHOT_OK) {
        snprintf(q->why, sizeof q->why, "%s", node_snapshot_why(f->check));
        if (q->verdict == NODE_SNAPSHOT_FAILED)
            close_work(f); /* it may have taken half of the part */
    }
}

static bool open_work(struct fetch_job *q, enum node_snapshot_open how)
{
    struct shell_fetch *f = &q->n->fetch;
    char path[PATH_MAX];
    close_work(f);
    shell_snapshot_path(q->n->s, path, "fetched", 0);
    f->check = node_snapshot_check_new(q->n->s->o.genesis, q->n->s->o.secp);
    if (f->check != NULL && node_snapshot_file_open(&f->file, path, how) == TD_OK)
        return true;
    q->verdict = NODE_SNAPSHOT_FAILED;
    snprintf(q->why, sizeof q->why, "no file to keep it in");
    return false;
}

static bool fill_have(struct fetch_job *q)
{
    const struct node_snapshot_check *c = q->n->fetch.check;
    q->have = calloc(node_snapshot_parts(c), 1);
    for (uint32_t p = 0; q->have != NULL && p < node_snapshot_parts(c); p++)
        q->have[p] = node_snapshot_has(c, p) ? PART_TAKEN : PART_WANTED;
    return q->have != NULL;
}

/* A head: of the snapshot that was given up half-way, which then goes on, or of a new one.  It was
 * chosen for the height in its frame; an old state under a new height would be fetched for ever. */
static void take_head(struct fetch_job *q)
{
    struct shell_fetch *f = &q->n->fetch;
    struct td_reader named, r;
    td_reader_init(&named, q->frame + 1, sizeof(uint64_t));
    td_reader_init(&r, q->bytes.ptr, q->bytes.len);
    q->newer = (td_get_u8(&r) & ~NODE_SNAPSHOT_HASHED) > EXEC_VERSION_MAX;
    if (q->newer) {
        q->verdict = NODE_SNAPSHOT_BAD;
        return;
    }
    uint64_t height = td_get_u64(&r);
    if (height != td_get_u64(&named)) {
        q->verdict = NODE_SNAPSHOT_BAD;
        snprintf(q->why, sizeof q->why, "a head of another height than it was offered as");
        return;
    }
    if (f->check != NULL && node_snapshot_certified(f->check) &&
        node_snapshot_head_of(f->check)->height == height) {
        q->verdict = fill_have(q) ? NODE_SNAPSHOT_OK : NODE_SNAPSHOT_FAILED;
        return;
    }
    if (open_work(q, NODE_SNAPSHOT_MAKE))
        take(q);
    q->older = q->verdict == NODE_SNAPSHOT_BAD && node_snapshot_lacks_sets(f->check);
}

/* What an earlier life had fetched is judged like everything else, and stays. */
static void resume(struct fetch_job *q)
{
    struct shell_fetch *f = &q->n->fetch;
    if (!open_work(q, NODE_SNAPSHOT_WRITE))
        return;
    uint8_t *buffer = malloc(NODE_SNAPSHOT_PART_BYTES);
    q->verdict = buffer == NULL ? NODE_SNAPSHOT_FAILED : NODE_SNAPSHOT_OK;
    for (uint32_t p = 0; q->verdict == NODE_SNAPSHOT_OK && p < node_snapshot_parts(f->check); p++) {
        if (atomic_load(&q->n->stop) || (p == 0 && !node_snapshot_file_has(f->file, 0)))
            q->verdict = NODE_SNAPSHOT_FAILED;
        else if (node_snapshot_file_has(f->file, p) && node_snapshot_wants(f->check, p)) {
            q->part = p;
            q->bytes = td_bytes_of(buffer, node_snapshot_file_bytes(f->file, p));
            if (node_snapshot_file_get(f->file, p, buffer) != TD_OK)
                q->verdict = NODE_SNAPSHOT_FAILED;
            else
                take(q);
        }
    }
    free(buffer);
    if (q->verdict != NODE_SNAPSHOT_OK || !node_snapshot_certified(f->check) || !fill_have(q)) {
        q->verdict = NODE_SNAPSHOT_FAILED;
        close_work(f);
    }
}

static bool tell_loading(void *ctx, uint32_t done, uint32_t all)
{
    struct shell_snapshots *n = ctx;
    atomic_store(&n->fetch.loaded, done);
    atomic_store(&n->fetch.to_load, all);
    return !atomic_load(&n->stop);
}

static void load(struct fetch_job *q)
{
    const struct node_shell *s = q->n->s;
    const struct node_snapshot_progress progress = {q->n, tell_loading};
    struct store_error why;
    char path[PATH_MAX], to[PATH_MAX];
    uint64_t height;
    close_work(&q->n->fetch);
    shell_snapshot_path(s, path, "fetched", 0);
    enum td_error err = node_snapshot_load(path, s->o.database_path, s->o.genesis, s->o.secp,
                                           &progress, &height, &why);
    q->verdict = err == TD_OK ? NODE_SNAPSHOT_OK : NODE_SNAPSHOT_FAILED;
    if (err == TD_OK) { /* for others, from now on */
        shell_snapshot_path(s, to, "", height);
        (void)rename(path, to);
    } else {
        snprintf(q->why, sizeof q->why, "%s", why.text);
        if (err == TD_E_CORRUPT)
            (void)unlink(path);
    }
}

/* Nothing proves that a leaf without an address is a slot, and an account that came as one would
 * stop this node later.  So a node that signs asks only the snapshot's own validators for them. */
static void choose_senders(struct fetch_job *q)
{
    const struct node_shell_options *o = &q->n->s->o;
    const struct node_snapshot_check *c = q->n->fetch.check;
    const struct node_snapshot_head *h = node_snapshot_head_of(c);
    if ((o->key == NULL && o->remote == NULL) || !h->hashed || !q->certified ||
        (q->what == WORK_PART && q->part != h->set_parts))
        return;
    q->senders = malloc(sizeof *q->senders);
    if (q->senders != NULL) {
        node_snapshot_set(c, h->headers[h->header_count - 1u].epoch, q->senders);
    } else {
        q->verdict = NODE_SNAPSHOT_FAILED;
        snprintf(q->why, sizeof q->why, "no memory");
    }
}

void shell_fetch_run(struct node_job *job)
{
    struct fetch_job *q = (struct fetch_job *)job;
    struct shell_fetch *f = &q->n->fetch;
    if (q->what == WORK_LOAD) {
        load(q);
        return;
    }
    if (q->what == WORK_RESUME)
        resume(q);
    else if (q->what == WORK_HEAD)
        take_head(q);
    else
        take(q);
    if (q->verdict == NODE_SNAPSHOT_FALSE)
        close_work(f); /* with it goes all that hangs on its head */
    if (f->check == NULL || q->verdict != NODE_SNAPSHOT_OK)
        return;
    q->height = node_snapshot_head_of(f->check)->height;
    q->parts = node_snapshot_parts(f->check);
    q->header_parts = node_snapshot_header_parts(f->check);
    q->taken = node_snapshot_taken(f->check);
    q->certified = node_snapshot_certified(f->check);
    choose_senders(q);
}

/* ---- the loop's side */

static void fetch_drop(struct node_job *job)
{
    struct fetch_job *q = (struct fetch_job *)job;
    free(q->frame);
    free(q->have);
    free(q->senders);
    free(q);
}

static void fetch_done(struct node_job *job);

static bool work_put(struct shell_snapshots *n, enum fetch_work what, uint32_t peer, uint32_t part,
                     uint8_t *frame, size_t len)
{
    struct fetch_job *q = calloc(1, sizeof *q);
    if (q == NULL) {
        free(frame);
        return false;
    }
    q->job.done = fetch_done;
    q->job.drop = fetch_drop;
    q->n = n;
    q->what = what;
    q->peer = peer;
    q->part = part;
    q->frame = frame;
    if (frame != NULL)
        q->bytes = td_bytes_of(frame + NODE_SNAPSHOT_FRAME_HEAD, len - NODE_SNAPSHOT_FRAME_HEAD);
    q->serial = peer < BFT_PEERS_MAX ? n->s->peers[peer].serial : 0;
    n->fetch.under_way++;
    node_thread_put(n->work, &q->job);
    return true;
}

static void ask(struct shell_snapshots *n, uint32_t peer, uint64_t height, uint32_t part)
{
    uint8_t bytes[NODE_SNAPSHOT_FRAME_HEAD];
    const struct node_snapshot_frame f = {
        .kind = NODE_SNAPSHOT_ASK, .height = height, .part = part};
    node_snapshot_frame_encode(bytes, &f);
    struct p2p_body *body = p2p_body_new(td_bytes_of(bytes, sizeof bytes));
    if (body != NULL)
        p2p_send(n->s->net, peer, P2P_BLOCKS, 0, body);
    p2p_body_drop(body);
}

static void drop_heads(struct shell_fetch *f)
{
    for (uint32_t i = 0; i < f->head_count; i++)
        free(f->heads[i].frame);
    f->head_count = 0;
}

static void blame(struct shell_snapshots *n, uint32_t peer, uint64_t serial, const char *why);

/* Back to syncing block by block; again in a while. */
static void give_up(struct shell_snapshots *n, const char *why)
{
    struct shell_fetch *f = &n->fetch;
    TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot", "not fetched; syncing blocks",
           TD_LOG_STR("why", why), TD_LOG_U64("parts", f->taken));
    drop_heads(f);
    memset(f->asked, 0, sizeof f->asked);
    f->state = SHELL_FETCH_IDLE;
    f->again_ns = shell_mono(n->s) + SHELL_FETCH_AGAIN_NS;
}

/* A state of fewer blocks than this is not worth keeping.  What is final and not executed counts as
 * little as what is not here: ordering runs ahead of execution.  An archive node wants every block.
 */
static bool far_behind(const struct shell_snapshots *n)
{
    const struct node_shell *s = n->s;
    uint64_t top = 0;
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        if (s->peers[i].up && s->peers[i].final_height > top)
            top = s->peers[i].final_height;
    return !s->o.keep_history && s->executed - s->config.genesis.height < n->blocks &&
           top / 2u >= n->blocks && top - 2u * n->blocks >= s->executed;
}

static void ask_head(struct shell_snapshots *n, uint32_t peer)
{
    struct shell_fetch *f = &n->fetch;
    const struct shell_peer *p = &n->s->peers[peer];
    if (!p->up || f->head_count == SHELL_HEADS || f->excluded[peer] == p->serial ||
        p->final_height <= n->s->executed + n->blocks)
        return;
    for (uint32_t i = 0; i < f->head_count; i++)
        if (f->heads[i].peer == peer && f->heads[i].serial == p->serial)
            return;
    f->heads[f->head_count++] = (struct shell_head){.peer = peer, .serial = p->serial};
    ask(n, peer, 0, 0);
}

static void ask_heads(struct shell_snapshots *n)
{
    struct shell_fetch *f = &n->fetch;
    drop_heads(f);
    f->state = SHELL_FETCH_HEADS;
    f->began_ns = shell_mono(n->s);
    /* From another place each time, so that no few liars are always those who are asked. */
    uint32_t first = (uint32_t)((uint64_t)f->began_ns / 1000u % BFT_PEERS_MAX);
    for (uint32_t k = 0; k < BFT_PEERS_MAX; k++)
        ask_head(n, (first + k) % BFT_PEERS_MAX);
}

/* The newest that was offered; its word alone, until [work] has judged it. */
static void choose_head(struct shell_snapshots *n)
{
    struct shell_fetch *f = &n->fetch;
    struct shell_head *best = NULL;
    uint32_t open = 0;
    int64_t waited = shell_mono(n->s) - f->began_ns;
    for (uint32_t i = 0; i < f->head_count; i++) {
        struct shell_head *h = &f->heads[i];
        open += h->answered ? 0u : 1u;
        if (h->frame != NULL && (best == NULL || h->height > best->height))
            best = h;
    }
    /* With an offer, a second for better ones; without, as long for peers that are still to come.
     */
    if (open > 0 ? waited < (best == NULL ? SHELL_HEADS_NS : SHELL_HEADS_MORE_NS)
                 : best == NULL && waited < SHELL_HEADS_MORE_NS)
        return;
    if (best == NULL) {
        give_up(n, "no peer has one");
        return;
    }
    uint8_t *frame = best->frame;
    best->frame = NULL;
    f->source = best->peer;
    f->source_serial = best->serial;
    if (f->under_way == 0 && !work_put(n, WORK_HEAD, best->peer, 0, frame, best->len))
        give_up(n, "no memory");
}

static bool ready(const struct shell_fetch *f, uint32_t part)
{
    return f->have[part] == PART_WANTED &&
           (part > f->header_parts || f->have[part - 1u] == PART_TAKEN);
}

static uint32_t load_of(const struct shell_fetch *f, uint32_t peer)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < SHELL_PARTS_ASKED; i++)
        count += f->asked[i].used && f->asked[i].peer == peer ? 1u : 0u;
    return count;
}

/* The least busy of those who may hold it. */
static uint32_t holder(const struct shell_snapshots *n, uint32_t *holders)
{
    const struct node_shell *s = n->s;
    uint32_t best = BFT_NO_PEER, least = SHELL_PARTS_PER_PEER;
    *holders = 0;
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++) {
        if (!s->peers[i].up || n->fetch.lacks[i] == s->peers[i].serial ||
            (!n->fetch.certified && i != n->fetch.source) ||
            (n->fetch.senders != NULL &&
             bft_set_find(n->fetch.senders, &s->peers[i].addr) == BFT_NO_SIGNER))
            continue;
        ++*holders;
        uint32_t load_now = load_of(&n->fetch, i);
        if (load_now < least) {
            least = load_now;
            best = i;
        }
    }
    return best;
}

/* Blocks wait meanwhile, so one part now and then is not enough: whoever sends them in time sends
 * one in SHELL_PART_NS. */
static bool too_slow(const struct shell_snapshots *n)
{
    const struct shell_fetch *f = &n->fetch;
    int64_t now = shell_mono(n->s);
    return now - f->moved_ns >= SHELL_FETCH_STUCK_NS ||
           now - f->began_ns >= SHELL_FETCH_STUCK_NS + (f->taken - f->had) * SHELL_PART_NS;
}

static void ask_parts(struct shell_snapshots *n)
{
    struct shell_fetch *f = &n->fetch;
    uint32_t part = 1, holders = 1;
    for (uint32_t i = 0; i < SHELL_PARTS_ASKED; i++) {
        struct shell_asked *a = &f->asked[i];
        const struct shell_peer *p = &n->s->peers[a->peer];
        if (a->used &&
            (!p->up || p->serial != a->serial || shell_mono(n->s) - a->at_ns >= SHELL_PART_NS)) {
            f->have[a->part] = PART_WANTED;
            a->used = false;
        }
    }
    for (uint32_t i = 0; i < SHELL_PARTS_ASKED; i++) {
        if (f->asked[i].used || f->under_way >= SHELL_PARTS_ASKED)
            continue;
        while (part < f->parts && !ready(f, part))
            part++;
        uint32_t peer = part < f->parts ? holder(n, &holders) : BFT_NO_PEER;
        if (peer == BFT_NO_PEER)
            break;
        f->asked[i] =
            (struct shell_asked){true, peer, part, n->s->peers[peer].serial, shell_mono(n->s)};
        f->have[part] = PART_ASKED;
        ask(n, peer, f->height, part);
    }
    if (!f->certified && f->under_way == 0 && (holders == 0 || too_slow(n))) {
        blame(n, f->source, f->source_serial, "a snapshot's head without its proof");
        give_up(n, "its head was not proven");
        f->again_ns = ++f->lies <= SHELL_FETCH_LIES ? 0 : f->again_ns;
    } else if (holders == 0 && f->under_way == 0)
        give_up(n, f->senders != NULL ? "no validator holds it" : "nobody holds it any more");
    else if (too_slow(n))
        give_up(n, "parts come too slowly");
}

/* Every two seconds, with the time that is left at this pace. */
static void tell(struct shell_snapshots *n)
{
    struct shell_fetch *f = &n->fetch;
    int64_t now = shell_mono(n->s);
    if (now - f->told_ns < 1900000000)
        return;
    bool loading = f->state == SHELL_FETCH_LOADING;
    uint32_t done = loading ? atomic_load(&f->loaded) : f->taken;
    uint32_t all = loading ? atomic_load(&f->to_load) : f->parts;
    uint64_t spent_s = (uint64_t)(now - f->began_ns) / 1000000000u;
    f->told_ns = now;
    TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot", loading ? "loading state" : "fetching state",
           TD_LOG_U64("h", f->height), TD_LOG_U64("parts", done), TD_LOG_U64("of", all),
           TD_LOG_U64("mb", f->bytes >> 20),
           TD_LOG_U64("left_s", done == 0 ? 0 : spent_s * (all - done) / done + 1u));
}

static void idle(struct shell_snapshots *n)
{
    struct shell_fetch *f = &n->fetch;
    char path[PATH_MAX];
    bool behind = far_behind(n);
    if (f->under_way > 0 || shell_mono(n->s) < f->again_ns ||
        (!behind && (f->resumed || n->s->executed - n->s->config.genesis.height < n->blocks)))
        return;
    shell_snapshot_path(n->s, path, "fetched", 0);
    if (!behind)
        (void)unlink(path); /* of an earlier life: this node got there without */
    else if (!f->resumed && access(path, F_OK) == 0)
        f->resuming = work_put(n, WORK_RESUME, BFT_NO_PEER, 0, NULL, 0);
    else
        ask_heads(n);
    f->resumed = true;
}

void shell_fetch_timer(struct shell_snapshots *n)
{
    struct shell_fetch *f = &n->fetch;
    if (n->s->halted || n->s->exit_code != 0)
        return;
    switch (f->state) {
    case SHELL_FETCH_IDLE:
        idle(n);
        break;
    case SHELL_FETCH_HEADS:
        if (f->under_way == 0)
            choose_head(n);
        break;
    case SHELL_FETCH_PARTS:
        tell(n);
        ask_parts(n);
        break;
    case SHELL_FETCH_LOADING:
        tell(n);
        break;
    }
}

void shell_fetch_status(struct node_shell *s, uint32_t peer)
{
    struct shell_snapshots *n = s->snapshots;
    if (n == NULL)
        return;
    if (n->fetch.state == SHELL_FETCH_HEADS)
        ask_head(n, peer);
    else if (n->fetch.state == SHELL_FETCH_IDLE &&
             n->s->peers[peer].final_height > n->s->executed + n->blocks)
        idle(n); /* it looks at all peers, so the timer does it for the others */
}

static void head_came(struct shell_snapshots *n, uint32_t peer, const struct node_snapshot_frame *m,
                      uint8_t *frame, size_t len)
{
    struct shell_fetch *f = &n->fetch;
    for (uint32_t i = 0; i < f->head_count; i++) {
        struct shell_head *h = &f->heads[i];
        if (h->answered || h->peer != peer || h->serial != n->s->peers[peer].serial)
            continue;
        h->answered = true;
        /* One that saves fewer blocks is not worth its load. */
        if (m->bytes.len == 0 || m->height < n->s->executed + n->blocks)
            break;
        if (f->damaged[peer].serial == h->serial && m->height <= f->damaged[peer].height)
            break;
        h->height = m->height;
        h->frame = frame;
        h->len = len;
        return;
    }
    free(frame);
}

void shell_fetch_part(struct shell_snapshots *n, uint32_t peer, const struct node_snapshot_frame *m,
                      uint8_t *frame, size_t len)
{
    struct shell_fetch *f = &n->fetch;
    if (f->state == SHELL_FETCH_HEADS && m->part == 0) {
        head_came(n, peer, m, frame, len);
        return;
    }
    for (uint32_t i = 0; f->state == SHELL_FETCH_PARTS && i < SHELL_PARTS_ASKED; i++) {
        struct shell_asked *a = &f->asked[i];
        if (!a->used || a->peer != peer || a->part != m->part || m->height != f->height ||
            a->serial != n->s->peers[peer].serial)
            continue;
        a->used = false;
        f->have[m->part] = PART_WANTED;
        if (m->bytes.len == 0) {
            f->lacks[peer] = a->serial;
        } else if (work_put(n, WORK_PART, peer, m->part, frame, len)) {
            f->have[m->part] = PART_HERE;
            f->bytes += len;
            frame = NULL;
        } else {
            frame = NULL; /* no memory now: it is asked for again */
        }
        free(frame);
        ask_parts(n);
        return;
    }
    free(frame); /* late: another peer was asked meanwhile */
}

/* ---- what came of it */

/* More parts, or all are there. */
static void next_step(struct shell_snapshots *n)
{
    struct shell_fetch *f = &n->fetch;
    if (f->height < n->s->executed + n->blocks) { /* it would take this node back */
        give_up(n, "blocks came sooner");
        return;
    }
    if (f->taken < f->parts) {
        ask_parts(n);
        return;
    }
    f->state = SHELL_FETCH_LOADING;
    f->began_ns = shell_mono(n->s);
    atomic_store(&f->loaded, 0);
    atomic_store(&f->to_load, f->parts);
    if (!work_put(n, WORK_LOAD, BFT_NO_PEER, 0, NULL, 0))
        give_up(n, "no memory");
}

static void begin_parts(struct shell_snapshots *n, struct fetch_job *q)
{
    struct shell_fetch *f = &n->fetch;
    drop_heads(f);
    free(f->have);
    f->have = q->have != NULL ? q->have : calloc(q->parts, 1);
    q->have = NULL;
    if (f->have == NULL) {
        give_up(n, "no memory");
        return;
    }
    f->have[0] = PART_TAKEN;
    f->height = q->height;
    f->parts = q->parts;
    f->header_parts = q->header_parts;
    f->certified = q->certified;
    f->taken = f->had = q->taken;
    f->bytes = 0;
    f->state = SHELL_FETCH_PARTS;
    f->began_ns = f->moved_ns = f->told_ns = shell_mono(n->s);
    memset(f->asked, 0, sizeof f->asked);
    memset(f->lacks, 0, sizeof f->lacks);
    memset(f->excluded, 0, sizeof f->excluded);
    TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot", "fetching state", TD_LOG_U64("h", f->height),
           TD_LOG_U64("parts", f->taken), TD_LOG_U64("of", f->parts));
    next_step(n);
}

static void blame(struct shell_snapshots *n, uint32_t peer, uint64_t serial, const char *why)
{
    if (peer >= BFT_PEERS_MAX || !n->s->peers[peer].up || n->s->peers[peer].serial != serial)
        return;
    n->fetch.lacks[peer] = n->fetch.excluded[peer] = serial;
    p2p_penalize(n->s->net, peer, 50, why);
}

/* An honest peer's file may have rotted, and it may be the only peer.  A liar gains one more try
 * for each newer head that a quorum has signed. */
static void blame_part(struct shell_snapshots *n, const struct fetch_job *q)
{
    struct shell_fetch *f = &n->fetch;
    TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot", "a peer sent a bad part",
           TD_LOG_U64("peer", q->peer), TD_LOG_U64("h", f->height), TD_LOG_STR("why", q->why));
    blame(n, q->peer, q->serial, q->why);
    if (!f->certified || f->excluded[q->peer] != q->serial)
        return;
    f->excluded[q->peer] = 0;
    f->damaged[q->peer].serial = q->serial;
    f->damaged[q->peer].height = f->height;
}

/* More parts are known once all leaves are in. */
static bool part_taken(struct shell_snapshots *n, const struct fetch_job *q)
{
    struct shell_fetch *f = &n->fetch;
    f->have[q->part] = PART_TAKEN;
    f->taken = q->taken;
    f->header_parts = q->header_parts;
    f->certified = q->certified;
    f->moved_ns = shell_mono(n->s);
    if (q->parts <= f->parts)
        return true;
    uint8_t *more = realloc(f->have, q->parts);
    if (more == NULL)
        return false;
    memset(more + f->parts, PART_WANTED, q->parts - f->parts);
    f->have = more;
    f->parts = q->parts;
    return true;
}

static void part_done(struct shell_snapshots *n, const struct fetch_job *q)
{
    struct shell_fetch *f = &n->fetch;
    if (f->state != SHELL_FETCH_PARTS)
        return; /* given up meanwhile */
    if (q->verdict == NODE_SNAPSHOT_BAD) {
        f->have[q->part] = PART_WANTED;
        blame_part(n, q);
    } else if (q->verdict == NODE_SNAPSHOT_FALSE) {
        blame(n, f->source, f->source_serial, q->why);
        give_up(n, q->why);
        f->again_ns = ++f->lies <= SHELL_FETCH_LIES ? 0 : f->again_ns;
    } else if (q->verdict == NODE_SNAPSHOT_FAILED || !part_taken(n, q)) {
        give_up(n, q->why);
    } else {
        next_step(n);
    }
}

static void fetch_done(struct node_job *job)
{
    struct fetch_job *q = (struct fetch_job *)job;
    struct shell_snapshots *n = q->n;
    struct shell_fetch *f = &n->fetch;
    f->under_way--;
    f->resuming = false;
    if (q->what != WORK_PART || q->senders != NULL) {
        free(f->senders);
        f->senders = q->senders;
        q->senders = NULL;
    }
    if (q->what == WORK_PART) {
        part_done(n, q);
    } else if (q->what == WORK_LOAD) {
        if (q->verdict == NODE_SNAPSHOT_OK) {
            shell_again(n->s, "opening the fetched state");
        } else {
            give_up(n, q->why);
            f->resumed = false; /* the file is still there, unless it was what was wrong */
        }
    } else if (q->verdict == NODE_SNAPSHOT_OK) {
        begin_parts(n, q);
    } else if (q->newer) { /* [P-16.5] no lie, and no proof either: block sync will tell */
        f->excluded[q->peer] = q->serial;
        TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot",
               "a peer offers a snapshot that needs a newer release", TD_LOG_U64("peer", q->peer));
    } else if (q->older) {
        f->excluded[q->peer] = q->serial;
        TD_LOG(n->s->o.log, TD_LOG_INFO, "snapshot", "a peer's snapshot cannot be used",
               TD_LOG_U64("peer", q->peer), TD_LOG_STR("why", q->why));
    } else if (q->what == WORK_HEAD && q->verdict == NODE_SNAPSHOT_BAD) {
        blame(n, q->peer, q->serial, q->why); /* and the next best is looked at */
    } else if (q->what == WORK_HEAD) {
        give_up(n, q->why);
    }
    fetch_drop(job);
}

bool shell_fetching(const struct node_shell *s)
{
    const struct shell_snapshots *n = s->snapshots;
    if (n == NULL)
        return false;
    if (n->fetch.resuming)
        return true;
    /* The first time nothing is lost by asking before blocks are taken in; later blocks go on. */
    return n->fetch.state == SHELL_FETCH_HEADS ? n->fetch.again_ns == 0
                                               : n->fetch.state != SHELL_FETCH_IDLE;
}

void shell_fetch_free(struct shell_fetch *f)
{
    drop_heads(f);
    free(f->have);
    free(f->senders);
    close_work(f);
}
