/* Proofs that L1 cannot take yet.  Proving goes on during a fault freeze, because afterwards the
 * provers would have only four days for all of its batches.  A proof waits in a file of its own, so
 * that its jobs can go, until its batches are final:
 *
 *     DIR/unsent/FIRST-KEYS   Keccak hash of the rest 32 | first batch 8 | last batch 8
 *                             | beneficiary 20 | last batch's hash 32 | keys 32 | hash proof
 *
 * Numbers are big-endian.  Proofs of other keys stay too: a repair may yet be given up. */
#define _POSIX_C_SOURCE 200809L
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "services/settle/settle_internal.h"
#include "services/worker/proof_cut.h"
#include "services/worker/prover_take.h"

#define FOLDER "unsent"
#define HEAD_BYTES (3u * TD_HASH_BYTES + 16u + TD_ADDR_BYTES)

/* ---- files */

static struct td_hash own_keys(const struct settle *s)
{
    const struct node_aggregator *a = &s->programs->aggregator;
    const struct td_p2_digest keys[] = {a->circuits.whitelist, a->program};
    struct td_hash hash;
    td_keccak256(&hash, keys, sizeof keys);
    return hash;
}

static void path_of(char out[NODE_PATH_BYTES], const struct settle *s,
                    const struct settle_unsent_proof *p)
{
    char keys[TD_HASH_TEXT_BYTES];
    td_hash_print(keys, &p->keys);
    snprintf(out, NODE_PATH_BYTES, "%.4000s/" FOLDER "/%020" PRIu64 "-%.16s", s->config.archive,
             p->graph.first, keys + 2);
}

/* The whole file, which the caller frees.  NULL with errno, which is EBADMSG if it is damaged. */
static uint8_t *read_file(const char *path, struct settle_unsent_proof *out, struct td_bytes *proof)
{
    struct td_hash said, is = {{0}};
    struct td_reader r;
    size_t len;
    uint8_t *file = td_file_read(path, HEAD_BYTES + PROVER_CIRCUIT_PROOF_BYTES_MAX, &len);
    if (file == NULL)
        return NULL;
    *out = (struct settle_unsent_proof){.graph.job = 0};
    td_reader_init(&r, file, len);
    td_get_hash(&r, &said);
    out->graph.first = td_get_u64(&r);
    out->graph.last = td_get_u64(&r);
    td_get_addr(&r, &out->graph.beneficiary);
    td_get_hash(&r, &out->graph.last_hash);
    td_get_hash(&r, &out->keys);
    if (r.err == TD_OK)
        td_keccak256(&is, file + TD_HASH_BYTES, len - TD_HASH_BYTES);
    if (r.err != TD_OK || !td_hash_eq(&said, &is)) {
        free(file);
        errno = EBADMSG;
        return NULL;
    }
    *proof = td_bytes_of(file + HEAD_BYTES, len - HEAD_BYTES);
    return file;
}

/* It replaces the one that had the same file. */
static bool list(struct settle_unsent *u, const struct settle_unsent_proof *p)
{
    size_t i = 0;
    while (i < u->count &&
           !(u->list[i].graph.first == p->graph.first && td_hash_eq(&u->list[i].keys, &p->keys)))
        i++;
    if (i == u->count) {
        struct settle_unsent_proof *more = realloc(u->list, (u->count + 1u) * sizeof *more);
        if (more == NULL)
            return false;
        u->list = more;
        u->count++;
    }
    u->list[i] = *p;
    return true;
}

static void forget(struct settle *s, struct settle_unsent_proof *p)
{
    char path[NODE_PATH_BYTES];
    path_of(path, s, p);
    (void)unlink(path); /* one that stays is found again at the next start */
    *p = s->unsent.list[--s->unsent.count];
}

static void warn_of_loss(const struct settle *s, const char *path, const char *what)
{
    char why[SETTLE_TEXT_BYTES];
    snprintf(why, sizeof why, "%.170s: %.60s", path, what);
    settle_warn(s, NODE_T_UNSENT_LOST, "an unsent proof is lost, and is made again", why);
}

int settle_unsent_open(struct settle *s)
{
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES];
    bool listed = true;
    int cause = 0;
    settle_path(folder, s, FOLDER);
    DIR *dir = mkdir(folder, 0777) == 0 || errno == EEXIST ? opendir(folder) : NULL;
    if (dir == NULL)
        return prover_fail(&s->c, NODE_EXIT_CANT_CREATE, "%s: %s", folder, strerror(errno));
    for (const struct dirent *e; listed && (e = td_folder_next(dir, &cause)) != NULL;) {
        struct settle_unsent_proof p;
        struct td_bytes proof;
        if (strchr(e->d_name, '.') != NULL) /* also a draft, which the next write replaces */
            continue;
        snprintf(path, sizeof path, "%.4040s/%.40s", folder, e->d_name);
        uint8_t *file = read_file(path, &p, &proof);
        const int error = errno;
        if (file == NULL)
            warn_of_loss(s, path, strerror(error));
        if (file == NULL && error == EBADMSG)
            (void)unlink(path);
        listed = file == NULL || list(&s->unsent, &p);
        free(file);
    }
    closedir(dir);
    if (cause != 0)
        return prover_fail(&s->c, NODE_EXIT_IO, "%s: %s", folder, strerror(cause));
    return listed ? NODE_EXIT_OK : prover_fail(&s->c, NODE_EXIT_INTERNAL, "out of memory");
}

void settle_unsent_close(struct settle *s)
{
    l1_proof_free(&s->unsent.proof);
    free(s->unsent.list);
}

bool settle_unsent_put(struct settle *s, const struct settle_graph *graph, struct td_bytes proof)
{
    const struct settle_unsent_proof p = {.graph = {.first = graph->first,
                                                    .last = graph->last,
                                                    .beneficiary = graph->beneficiary,
                                                    .last_hash = graph->last_hash},
                                          .keys = own_keys(s)};
    uint8_t head[HEAD_BYTES - TD_HASH_BYTES];
    char path[NODE_PATH_BYTES];
    struct td_keccak k;
    struct td_writer w;
    struct td_hash sum;
    td_writer_init(&w, head, sizeof head);
    td_put_u64(&w, graph->first);
    td_put_u64(&w, graph->last);
    td_put_addr(&w, &graph->beneficiary);
    td_put_hash(&w, &graph->last_hash);
    td_put_hash(&w, &p.keys);
    TD_ASSERT(w.err == TD_OK && w.len == sizeof head);
    td_keccak_init(&k);
    td_keccak_update(&k, head, sizeof head);
    td_keccak_update(&k, proof.ptr, proof.len);
    td_keccak_final(&k, &sum);
    const struct td_bytes parts[] = {td_bytes_of(sum.b, sizeof sum.b),
                                     td_bytes_of(head, sizeof head), proof};
    path_of(path, s, &p);
    if (td_file_replace(path, 0666, parts, sizeof parts / sizeof parts[0]) != 0 ||
        !list(&s->unsent, &p))
        return false;
    TD_LOG(s->config.log, TD_LOG_INFO, "settle", "proof waits for L1",
           TD_LOG_U64("first", graph->first), TD_LOG_U64("last", graph->last));
    return true;
}

/* ---- which of them count */

/* The longest that L1 would take after `proven` batches, once it takes any; or NULL. */
static struct settle_unsent_proof *find(struct settle *s, uint64_t proven)
{
    struct settle_unsent_proof *best = NULL;
    const struct td_hash keys = own_keys(s);
    for (size_t i = 0; i < s->unsent.count; i++) {
        struct settle_unsent_proof *p = &s->unsent.list[i];
        const struct settle_graph *g = &p->graph;
        if (g->first > proven || g->last < proven || !td_hash_eq(&p->keys, &keys) ||
            (best != NULL && best->graph.last >= g->last))
            continue;
        /* The end of a freeze also ends an escape round. */
        if (!settle_is_of_lost_batches(s, g) && (s->now.frozen != 0 || !settle_falls_short(s, g)) &&
            (s->era.closed == 0 || g->last < s->now.committed))
            best = p;
    }
    return best;
}

void settle_unsent_step(struct settle *s)
{
    struct settle_unsent *u = &s->unsent;
    for (size_t i = u->count; i-- > 0;)
        if (u->list[i].graph.last < s->view.sure_finalized)
            forget(s, &u->list[i]);
    u->end = s->now.proven;
    for (const struct settle_unsent_proof *p; u->count > 0 && (p = find(s, u->end)) != NULL;)
        u->end = p->graph.last + 1u;
}

/* ---- sending */

static bool load(struct settle *s, struct settle_unsent_proof *p, const struct td_addr *verifier)
{
    const struct prv_key *key = &s->programs->aggregator.circuits.keys[PRV_CIRCUIT_FINAL];
    char path[NODE_PATH_BYTES];
    struct settle_unsent_proof read;
    struct td_bytes proof;
    path_of(path, s, p);
    uint8_t *file = read_file(path, &read, &proof);
    if (file == NULL && errno != EBADMSG && errno != ENOENT) {
        settle_wait(s, "cannot read %.150s: %s", path, strerror(errno));
        return false;
    }
    const int code = file == NULL ? NODE_EXIT_CHECK_FAILED
                                  : prover_cut(&s->c, &s->unsent.proof, key, verifier, proof);
    free(file);
    s->unsent.sending = p->graph;
    if (code == NODE_EXIT_CHECK_FAILED) {
        warn_of_loss(s, path, "it is gone, damaged or not valid");
        forget(s, p);
    }
    return code == NODE_EXIT_OK;
}

/* Every validator that proves has the freeze's proofs, so they take turns as with commits. */
void settle_unsent_send(struct settle *s)
{
    struct settle_unsent *u = &s->unsent;
    struct settle_unsent_proof *p = s->now.frozen == 0 ? find(s, s->now.proven) : NULL;
    struct node_archive_batch b;
    struct td_addr verifier;
    if (p == NULL || p->graph.first != u->sending.first)
        l1_proof_free(&u->proof);
    u->turn.due = u->turn.due && p != NULL;
    if (p != NULL && node_archive_batch(s->config.archive, s->now.proven, &b) == TD_OK &&
        settle_is_my_turn(s, &u->turn, &b) && settle_find_verifier(s, &p->graph, &verifier) &&
        (u->proof.bytes != NULL || load(s, p, &verifier)))
        settle_post(s, &u->proof, &u->sending, &verifier);
}
