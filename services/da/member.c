#define _DEFAULT_SOURCE /* flock */
#include "services/da/member.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/host/clock.h"
#include "common/codes.h"
#include "l1/calls/eras.h"
#include "services/da/store.h"
#include "settlement/client/revert.h"

/* A batch, and a certificate of the most validators. */
#define CERTIFIED_BYTES_MAX                                                                        \
    ((NODE_L1_BATCH_WORDS + 4u + 2u * BFT_SIGNERS_MAX) * (size_t)L1_ABI_WORD)

/* Always false. */
__attribute__((format(printf, 2, 3))) static bool refuse(char why[NODE_DA_WHY_BYTES],
                                                         const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(why, NODE_DA_WHY_BYTES, format, args);
    va_end(args);
    return false;
}

/* The same for a fault of this member's own, which log and health then show. */
static bool fail(struct node_da_member *m, char why[NODE_DA_WHY_BYTES], const char *what,
                 const char *cause)
{
    (void)refuse(m->failure, "it cannot %s: %s", what, cause);
    return refuse(why, "%s", m->failure);
}

static void warn(const struct node_da_member *m, uint16_t code, const char *message,
                 const char *why)
{
    const struct td_log_field field = TD_LOG_STR("why", why);
    td_log_put(m->config.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                     .mod = "da",
                                                     .msg = message,
                                                     .code = code,
                                                     .fields = &field,
                                                     .field_count = 1});
}

/* ---- beginning and end */

/* A process that was killed between a commit's write and its sync has left it in the page cache. */
static bool sync_log(const char *database)
{
    char target[PATH_MAX], path[PATH_MAX + sizeof "-wal"];
    if (realpath(database, target) == NULL) /* the log is beside the target of a link */
        return errno == ENOENT;
    (void)snprintf(path, sizeof path, "%s-wal", target);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT;
    const bool synced = fsync(fd) == 0;
    return close(fd) == 0 && synced;
}

static enum td_error open_replica(struct node_da_member *m, struct node_da_replica *r,
                                  const char *name, char why[NODE_DA_WHY_BYTES])
{
    *r = (struct node_da_replica){.genesis = m->config.genesis,
                                  .options = m->config.options,
                                  .store = m->config.folder,
                                  .archive = m->archive};
    (void)snprintf(r->database, sizeof r->database, "%.4000s/%s", m->config.folder, name);
    if (!sync_log(r->database)) {
        (void)refuse(why, "%.300s: %s", r->database, strerror(errno));
        return TD_E_IO;
    }
    const enum td_error err = node_da_replica_open(r);
    if (err != TD_OK)
        (void)refuse(why, "%.300s\nRemove %s, which is then made anew from the chunks", r->why,
                     name);
    return err;
}

enum td_error node_da_member_open(struct node_da_member *m, const struct node_da_config *config,
                                  char why[NODE_DA_WHY_BYTES])
{
    struct td_secp_pub pub;
    *m = (struct node_da_member){.config = *config, .lock = -1, .l1.rpc = config->rpc};
    (void)snprintf(m->archive, sizeof m->archive, "%.4000s/l1", config->folder);
    (void)refuse(m->trouble, "L1 has not answered yet");
    (void)refuse(why, "out of memory");
    m->secp = td_secp_new();
    if (m->secp == NULL)
        return TD_E_NOMEM;
    m->key = *config->secret;
    td_secp_key_pub(m->secp, &pub, &m->key);
    td_secp_pub_addr(m->secp, &m->address, &pub);
    if (node_da_store_open(config->folder) == TD_OK)
        m->lock = open(config->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (m->lock < 0 || flock(m->lock, LOCK_EX | LOCK_NB) != 0) {
        const bool taken = errno == EWOULDBLOCK;
        (void)refuse(why, "%.300s: %s", config->folder,
                     taken ? "another `tandem da serve` is using it" : strerror(errno));
        return taken ? TD_E_BUSY : TD_E_IO;
    }
    const enum td_error err = open_replica(m, &m->state, "state.db", why);
    return err == TD_OK ? open_replica(m, &m->final, "final.db", why) : err;
}

void node_da_member_close(struct node_da_member *m)
{
    node_da_replica_close(&m->state);
    node_da_replica_close(&m->final);
    node_da_snapshot_close(&m->snapshot);
    node_l1_fetched_free(&m->offered);
    td_secp_key_reset(&m->key);
    td_secp_free(m->secp);
    if (m->lock >= 0)
        (void)close(m->lock);
}

/* ---- following L1 */

static bool poll_l1(struct node_da_member *m, char why[NODE_DA_WHY_BYTES])
{
    const struct td_addr *chain = &m->config.genesis->contract;
    const struct td_clock clock = td_clock_system();
    struct node_l1_at at = {.rpc = m->l1.rpc};
    struct node_l1_committee committee;
    struct abi_status status;
    enum td_error err = l1_rpc_head(at.rpc, L1_LATEST, &at.head);
    (void)l1_pace_seen(&m->pace, td_clock_mono_ns(&clock) / 1000000u,
                       err == TD_OK ? &at.head : NULL);
    if (err == TD_OK && td_hash_eq(&at.head.hash, &m->l1.head.hash))
        return true;
    if (err == TD_OK)
        err = node_l1_read_status(&at, chain, &status);
    if (err == TD_E_NOTFOUND || (err == TD_OK && status.epochs == 0))
        return refuse(why, "the chain is not started on L1 yet");
    if (err == TD_OK)
        err = node_l1_any_committee_read(&at, chain, &committee);
    if (err != TD_OK)
        return refuse(why, "L1: %s", l1_rpc_why(at.rpc));
    if (committee.count == 0)
        return refuse(why, "the chain is a rollup, and has no committee");
    m->l1 = at;
    m->status = status;
    m->committee = committee;
    m->state.off_chain = m->final.off_chain = committee.volition;
    return true;
}

/* Go back to the final state.  To the genesis if a reorg has taken that one away too. */
static enum td_error rewind_state(struct node_da_member *m, uint64_t most)
{
    char text[80];
    struct td_hash held = {{0}};
    if (m->final.batches > 0 && m->final.batches <= most &&
        node_l1_read_batch_hash(&m->l1, &m->config.genesis->contract, m->final.batches - 1u,
                                &held) != TD_OK) {
        (void)snprintf(m->state.why, sizeof m->state.why, "L1: %.300s", l1_rpc_why(m->l1.rpc));
        return TD_E_BUSY;
    }
    const bool usable = td_hash_eq(&held, &m->final.hash);
    (void)snprintf(text, sizeof text, "from %" PRIu64 " batches to %" PRIu64, m->state.batches,
                   usable ? m->final.batches : 0);
    warn(m, NODE_T_DA_REWOUND, "the member's state is rewound", text);
    m->rewinds++;
    return node_da_replica_reset(&m->state, usable ? &m->final : NULL);
}

static bool follow_state(struct node_da_member *m, char why[NODE_DA_WHY_BYTES])
{
    enum td_error err = TD_OK;
    if (m->state.batches < m->status.committed)
        err = node_da_replica_follow(&m->state, &m->l1, m->status.committed);
    if (err == TD_E_EXISTS)
        err = rewind_state(m, m->status.committed);
    return err == TD_OK || refuse(why, "%s", m->state.why);
}

static bool follow_final(struct node_da_member *m, char why[NODE_DA_WHY_BYTES])
{
    enum td_error err = TD_OK;
    if (m->snapshot.making)
        return true;
    if (m->final.batches < m->status.finalized)
        err = node_da_replica_follow(&m->final, &m->l1, m->status.finalized);
    if (err == TD_E_EXISTS)
        err = node_da_replica_reset(&m->final, NULL);
    return err == TD_OK || refuse(why, "%s", m->final.why);
}

/* It needs no L1, so that a user who wants to leave gets it whatever else is wrong. */
static void continue_snapshot(struct node_da_member *m)
{
    const enum td_error err =
        m->snapshot.making ? node_da_snapshot_step(&m->snapshot, &m->final) : TD_OK;
    if (err != TD_OK)
        warn(m, NODE_T_DA_NO_SNAPSHOT, "this member cannot make its snapshot", td_error_text(err));
}

bool node_da_member_follow(struct node_da_member *m)
{
    const struct td_clock clock = td_clock_system();
    char why[NODE_DA_WHY_BYTES] = "";
    const bool due = l1_pace_due(&m->pace, td_clock_mono_ns(&clock) / 1000000u);
    continue_snapshot(m);
    if (!due && m->trouble[0] != '\0')
        return m->snapshot.making;
    const bool good = (!due || poll_l1(m, why)) && follow_state(m, why) &&
                      (m->state.batches < m->status.committed || follow_final(m, why));
    if (good)
        memcpy(why, m->failure, sizeof why);
    if (why[0] != '\0' && strcmp(why, m->trouble) != 0)
        warn(m, NODE_T_DA_BEHIND, "this member cannot sign", why);
    memcpy(m->trouble, why, sizeof why);
    return m->snapshot.making || (good && (m->state.batches < m->status.committed ||
                                           m->final.batches < m->status.finalized));
}

/* ---- offers */

static bool read_offer(const struct node_da_member *m, struct node_l1_fetched *out,
                       struct td_bytes certified, struct td_bytes records,
                       char why[NODE_DA_WHY_BYTES])
{
    struct node_archive_batch *b = &out->batch;
    struct abi_batch batch;
    if (certified.len > CERTIFIED_BYTES_MAX || !abi_batch_decode(&batch, certified) ||
        !node_l1_batch_from_abi(b, &batch))
        return refuse(why, "the first parameter is no batch with a certificate");
    node_closed_hash(&b->hash, &b->closed, &m->config.genesis->params, &b->inbox_acc);
    out->off_chain = node_closed_has_off(&b->closed);
    return node_l1_fetched_records(out, records) ||
           refuse(why, "the records do not hash to the batch's %s",
                  out->off_chain ? "daOff" : "daOn");
}

/* `commitChunks` looks at the data last.  So if it misses nothing but chunks, the batch is the next
 * one and has a quorum's certificate. */
static bool is_certified(const struct node_da_member *m, struct td_bytes certified,
                         char why[NODE_DA_WHY_BYTES])
{
    uint8_t data[4 + CERTIFIED_BYTES_MAX + L1_ABI_WORD], reason[L1_REVERT_BYTES] = {0};
    char text[L1_REVERT_TEXT_BYTES];
    struct td_writer w;
    bool reverted;
    td_writer_init(&w, data, sizeof data);
    const struct td_hash id = l1_abi_id(&ABI_CHAIN_COMMIT_CHUNKS), no_chunks = {{0}};
    td_put_bytes(&w, id.b, L1_ABI_SELECTOR);
    td_put_bytes(&w, certified.ptr, certified.len);
    td_put_hash(&w, &no_chunks);
    const struct l1_rpc_call call = {.to = m->config.genesis->contract,
                                     .data = td_bytes_of(data, w.len)};
    if (l1_rpc_try(m->l1.rpc, &call, &m->l1.head, &reverted, reason) != TD_OK)
        return refuse(why, "L1: %s", l1_rpc_why(m->l1.rpc));
    if (!reverted)
        return refuse(why, "the first parameter has more than a batch and a certificate");
    return l1_revert_is(reason, "DataMissing") ||
           refuse(why, "L1 would not commit this batch: %s", l1_revert_text(text, reason));
}

static bool has_chunks(const struct node_da_member *m)
{
    bool all = true;
    for (uint32_t i = 0; all && i < m->offered.record_count; i++) {
        const struct td_bytes chunk =
            node_da_store_chunk(m->config.folder, &m->offered.records[i].hash);
        all = chunk.ptr != NULL;
        free((void *)chunk.ptr);
    }
    return all;
}

/* Bring the state to the end of the offered batch, or to its beginning. */
static bool reach(struct node_da_member *m, char why[NODE_DA_WHY_BYTES])
{
    const struct node_archive_batch *b = &m->offered.batch;
    if (td_hash_eq(&m->state.hash, &b->hash) || td_hash_eq(&m->state.hash, &b->closed.parent))
        return true;
    if (m->state.batches >= b->closed.number && rewind_state(m, b->closed.number) != TD_OK)
        return refuse(why, "%s", m->state.why);
    return follow_state(m, why) &&
           (td_hash_eq(&m->state.hash, &b->closed.parent) ||
            refuse(why, "it is loading earlier data: %" PRIu64 " of %" PRIu64 " batches",
                   m->state.batches, b->closed.number));
}

static bool apply(struct node_da_member *m, char why[NODE_DA_WHY_BYTES])
{
    const struct node_archive_batch *b = &m->offered.batch;
    if (node_da_store_put(m->config.folder, &m->offered) != TD_OK)
        return fail(m, why, "store the records", strerror(errno));
    if (td_hash_eq(&m->state.hash, &b->hash))
        return true;
    const enum td_error err = node_da_replica_apply(&m->state, b);
    if (err == TD_OK)
        return true;
    if (err == TD_E_IO)
        return fail(m, why, "store its state", m->state.why);
    (void)refuse(why, "%s", m->state.why);
    if (err == TD_E_CORRUPT) {
        m->false_batch = b->hash;
        memcpy(m->false_why, why, sizeof m->false_why);
        warn(m, NODE_T_DA_REFUSED, "a certified batch is false", why);
    }
    if (err == TD_E_EXISTS && rewind_state(m, b->closed.number) != TD_OK) /* a part of another */
        (void)refuse(why, "%s", m->state.why);
    return false;
}

static bool sign(struct node_da_member *m, struct td_sig *out, char why[NODE_DA_WHY_BYTES])
{
    const struct node_archive_batch *b = &m->offered.batch;
    struct td_hash digest;
    if (node_l1_committee_index(&m->committee, &m->address) == m->committee.count)
        return refuse(why, "its key is not in committee %" PRIu64, m->committee.number);
    if (node_l1_committee_digest(&digest, &m->l1, &m->config.genesis->contract, m->committee.number,
                                 &b->hash) != TD_OK)
        return refuse(why, "L1: %s", l1_rpc_why(m->l1.rpc));
    if (td_secp_sign(m->secp, &m->key, &digest, out) != TD_OK)
        return fail(m, why, "use its key", td_secp_sign_error(&m->key));
    m->failure[0] = '\0';
    m->signatures++;
    TD_LOG(m->config.log, TD_LOG_INFO, "da", "batch signed", TD_LOG_U64("batch", b->closed.number),
           TD_LOG_U64("chunks", m->offered.record_count));
    return true;
}

static bool accept_offer(struct node_da_member *m, struct td_bytes certified,
                         struct td_bytes records, char why[NODE_DA_WHY_BYTES])
{
    struct node_l1_fetched offer = {.data = NULL};
    const bool good =
        read_offer(m, &offer, certified, records, why) &&
        (!td_hash_eq(&offer.batch.hash, &m->false_batch) || refuse(why, "%s", m->false_why)) &&
        poll_l1(m, why) &&
        (offer.off_chain == m->committee.volition ||
         refuse(why, "a %s committee does not keep this batch's data",
                node_l1_data_mode(&m->committee))) &&
        is_certified(m, certified, why);
    node_l1_fetched_free(good ? &m->offered : &offer);
    if (good)
        m->offered = offer;
    return good;
}

enum node_da_verdict node_da_member_offer(struct node_da_member *m, struct td_sig *out,
                                          struct td_bytes certified, struct td_bytes records,
                                          char why[NODE_DA_WHY_BYTES])
{
    const bool ready = accept_offer(m, certified, records, why) && reach(m, why);
    if (ready && !has_chunks(m))
        return NODE_DA_MISSING;
    if (ready && apply(m, why) && sign(m, out, why))
        return NODE_DA_SIGNED;
    m->refusals++;
    return NODE_DA_REFUSED;
}

bool node_da_member_put(struct node_da_member *m, struct td_bytes chunk,
                        char why[NODE_DA_WHY_BYTES])
{
    struct td_hash hash;
    td_keccak256(&hash, chunk.ptr, chunk.len);
    for (uint32_t i = 0; i < m->offered.record_count; i++) {
        const struct l1_chunk_record *record = &m->offered.records[i];
        if (td_hash_eq(&record->hash, &hash) && record->length == chunk.len)
            return node_da_store_put_chunk(m->config.folder, chunk) == TD_OK ||
                   fail(m, why, "store the chunk", strerror(errno));
    }
    return refuse(why, "this is no chunk of the batch that was offered last");
}
