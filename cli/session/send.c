/* A command's transactions, over txmgr.h, whose outbox is held only while one is under way.
 *
 * HOME/bridge/HASH.run stands for an unfinished command, by the hash of its description.  It holds
 * the run's name, with which the keys of the command's transactions begin.  A command that pays
 * adds a line "HASH RUN STEP" before it sends a transaction, since the outbox forgets old ones, and
 * "RUN STEP is doubted" once a remote node has had a say in that step.  A command is unfinished
 * until its result is written, since whoever has seen none will run it again. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "cli/session/session.h"
#include "home/home.h"
#include "l1/format/funds.h"

#define RUN_LETTERS 16u
#define NAME_BYTES 60u
#define HASH_LETTERS (2u + 2u * TD_HASH_BYTES)
#define JOURNAL_LINE_BYTES (HASH_LETTERS + NAME_BYTES + 2u)
/* Room for 8,000 lines, where a try has at most L1_VARIANTS_MAX. */
#define JOURNAL_BYTES_MAX (1u << 20)

/* ---- the journal */

/* Without a `name` it gets a random one.  Unlike rename, link keeps a journal that the same command
 * in another process has just made. */
static bool new_run(struct l1_session *s, const char *name)
{
    char run[RUN_LETTERS + 1u], draft[sizeof s->journal + sizeof run];
    uint64_t random;
    if (getrandom(&random, sizeof random, 0) != sizeof random)
        return session_fail(s, NODE_EXIT_INTERNAL, "no randomness: %s", strerror(errno));
    snprintf(run, sizeof run, "%016" PRIx64, random);
    snprintf(draft, sizeof draft, "%s.%s", s->journal, run);
    const struct td_bytes content = td_bytes_of(name != NULL ? name : run, RUN_LETTERS);
    /* A file system without hard links says EPERM. */
    const bool made = td_file_replace(draft, 0600, &content, 1) == 0 &&
                      (link(draft, s->journal) == 0 || errno == EEXIST ||
                       (errno == EPERM && rename(draft, s->journal) == 0));
    const int cause = errno;
    (void)unlink(draft);
    return (made && td_folder_sync(s->journal) == 0) ||
           session_fail(s, NODE_EXIT_IO, "cannot write %s: %s", s->journal,
                        strerror(made ? errno : cause));
}

/* Two processes would take one transaction for the effect of both. */
static bool lock_run(struct l1_session *s, const char *name)
{
    if (access(s->journal, F_OK) != 0 && errno == ENOENT && !new_run(s, name))
        return false;
    s->journal_lock = open(s->journal, O_RDONLY | O_CLOEXEC);
    return flock(s->journal_lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK ||
           session_fail(s, NODE_EXIT_RUNNING,
                        "another process is running the same command\nWait until it has ended");
}

/* The caller frees the text.  NULL after a failure. */
static char *read_journal_at(struct l1_session *s, const char *path)
{
    size_t len;
    char *kept = (char *)td_file_read(path, JOURNAL_BYTES_MAX, &len);
    if (kept == NULL && errno != EFBIG) {
        (void)session_fail(s, NODE_EXIT_IO, "%s cannot be read: %s", path, strerror(errno));
        return NULL;
    }
    if (kept != NULL && strspn(kept, "0123456789abcdef") >= RUN_LETTERS)
        return kept;
    free(kept);
    (void)session_fail(s, NODE_EXIT_CORRUPT,
                       "%s cannot be read\nSee whether this command has sent its transaction "
                       "already, then remove the file",
                       path);
    return NULL;
}

static char *read_journal(struct l1_session *s)
{
    return read_journal_at(s, s->journal);
}

/* In place, since the lock is on the file.  `how` is O_APPEND, or 0 for the run's name. */
static bool write_journal(struct l1_session *s, int how, const char *text)
{
    const int fd = open(s->journal, O_WRONLY | O_DSYNC | O_CLOEXEC | how);
    const bool good =
        (fd >= 0 && td_file_write_all(fd, text, strlen(text))) ||
        session_fail(s, NODE_EXIT_IO, "cannot write %s: %s", s->journal, strerror(errno));
    if (fd >= 0)
        close(fd);
    return good;
}

static bool note_once(struct l1_session *s, const char *line)
{
    char *kept = read_journal(s);
    const bool good =
        kept != NULL && (strstr(kept, line) != NULL || write_journal(s, O_APPEND, line));
    free(kept);
    return good;
}

static bool note_sent(struct l1_session *s, const char *name, const struct td_hash *tx)
{
    char hash[TD_HASH_TEXT_BYTES], line[JOURNAL_LINE_BYTES];
    td_hash_print(hash, tx);
    snprintf(line, sizeof line, "%.66s %.59s\n", hash, name);
    return note_once(s, line);
}

/* Overwrites `hash` with the last one that `end` follows, if there is any. */
static void find_newest(char hash[TD_HASH_TEXT_BYTES], const char *kept, const char *end)
{
    for (const char *at = kept; (at = strstr(at, end)) != NULL; at++)
        if ((size_t)(at - kept) >= HASH_LETTERS)
            snprintf(hash, TD_HASH_TEXT_BYTES, "%.*s", (int)HASH_LETTERS, at - HASH_LETTERS);
}

/* Overwrites `hash` with the newest one that is noted under `name`, if there is any. */
static bool recall_sent(struct l1_session *s, const char *name, char hash[TD_HASH_TEXT_BYTES])
{
    char end[JOURNAL_LINE_BYTES], *kept = read_journal(s);
    if (kept == NULL)
        return false;
    snprintf(end, sizeof end, " %s\n", name);
    find_newest(hash, kept, end);
    free(kept);
    return true;
}

/* The run that --again begins has its name from the command and the hash, so a repeat finds what
 * that run has sent, even after it has ended.  What the replaced run has signed stays in the
 * outbox, and goes on by itself. */
static bool open_run(struct l1_session *s, const struct td_hash *command)
{
    const char *again = s->o->again;
    char hash[TD_HASH_TEXT_BYTES], successor[RUN_LETTERS + 1u], line[JOURNAL_LINE_BYTES];
    struct td_hash both[2] = {*command}, digest;
    if (again != NULL &&
        td_hex_decode_fixed(both[1].b, TD_HASH_BYTES, TD_HEX_EITHER, again, strlen(again)) != TD_OK)
        return session_fail(s, NODE_EXIT_USAGE, "--again takes the hash of the earlier payment");
    td_keccak256(&digest, both, sizeof both);
    td_hash_print(hash, &digest);
    snprintf(successor, sizeof successor, "%.*s", (int)RUN_LETTERS, hash + 2);
    char *kept = lock_run(s, again != NULL ? successor : NULL) ? read_journal(s) : NULL;
    if (kept == NULL)
        return false;
    td_hash_print(hash, &both[1]);
    snprintf(line, sizeof line, "%s %.*s ", hash, (int)RUN_LETTERS, kept);
    const bool replaces = again != NULL && strstr(kept, line) != NULL;
    memcpy(s->run, replaces ? successor : kept, RUN_LETTERS);
    free(kept);
    return !replaces || write_journal(s, 0, successor);
}

/* Returns the hash of the command's description. */
static struct td_hash find_journal(const struct l1_session *s, char out[NODE_PATH_BYTES],
                                   const char *description)
{
    char text[TD_HASH_TEXT_BYTES], name[TD_HASH_TEXT_BYTES + 16u];
    struct td_keccak k;
    struct td_hash hash;
    td_keccak_init(&k);
    td_keccak_update(&k, s->chain.b, TD_ADDR_BYTES);
    td_keccak_update(&k, s->account.b, TD_ADDR_BYTES);
    td_keccak_update(&k, description, strlen(description));
    td_keccak_final(&k, &hash);
    td_hash_print(text, &hash);
    snprintf(name, sizeof name, "bridge/%.32s.%s", text + 2,
             s->cold.file != NULL ? "unsigned" : "run");
    node_cli_home_path(out, s->cli, name);
    return hash;
}

bool session_begin(struct l1_session *s, const char *format, ...)
{
    char text[2u * SESSION_LINE_BYTES] = "";
    va_list args;
    const bool is_cold = s->cold.file != NULL;
    if (is_cold && !s->o->pays) /* only L1 knows what such an account has sent */
        return true;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    node_cli_home_path(s->journal, s->cli, "bridge");
    s->code = node_home_folder(s->cli, s->err, s->journal, NULL);
    if (s->code != NODE_EXIT_OK)
        return false;
    const struct td_hash hash = find_journal(s, s->journal, text);
    return is_cold ? session_check_written(s) : open_run(s, &hash);
}

bool session_check_other_way(struct l1_session *s, const char *payment, const char *suffix,
                             const char *how)
{
    char text[2u * SESSION_LINE_BYTES], path[NODE_PATH_BYTES], hash[TD_HASH_TEXT_BYTES] = "";
    snprintf(text, sizeof text, "%s %s", payment, suffix);
    (void)find_journal(s, path, text);
    if (s->o->again != NULL || td_file_is_missing(path))
        return true;
    char *kept = read_journal_at(s, path);
    if (kept == NULL)
        return false;
    /* The paying step's name begins with the payment's first word, and an approval's does not. */
    snprintf(text, sizeof text, " %.*s %.*s", (int)RUN_LETTERS, kept, (int)strcspn(payment, " "),
             payment);
    find_newest(hash, kept, text);
    free(kept);
    return hash[0] == '\0' ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "nothing new is sent: a run %s has sent this as %s, and has not reported "
                        "it\nRepeat that run; to pay once more, add --again %s",
                        how, hash, hash);
}

void session_end(struct l1_session *s)
{
    s->ended = s->run[0] != '\0';
}

void session_close_journal(struct l1_session *s)
{
    if (s->ended && fflush(s->out) == 0 && !ferror(s->out) && unlink(s->journal) != 0 &&
        errno != ENOENT)
        node_cli_warn(s->cli, s->err, "cannot remove %s: %s\nRemove it before repeating this",
                      s->journal, strerror(errno));
    if (s->journal_lock >= 0)
        close(s->journal_lock);
}

bool session_afford(struct l1_session *s, struct td_wei value, uint32_t slots)
{
    char shortfall[L1_SHORTFALL_BYTES], amount[L1_SHORTFALL_BYTES];
    struct l1_head head;
    struct l1_prices prices;
    struct td_wei has;
    uint64_t slot_gas;
    if (l1_rpc_head(s->l1, L1_LATEST, &head) != TD_OK ||
        l1_rpc_balance(s->l1, &s->account, &head, &has) != TD_OK ||
        l1_rpc_prices(s->l1, &head, &prices) != TD_OK ||
        l1_rpc_slot_gas(s->l1, &s->account, &head, &slot_gas) != TD_OK)
        return true;
    const uint64_t min_tip = (uint64_t)node_config_number(&s->cli->config, NODE_OPT_L1_MIN_TIP);
    const struct l1_fees price = {.cap = prices.base_fee +
                                         (prices.tip > min_tip ? prices.tip : min_tip)};
    const struct td_wei needs = l1_tx_cost(&value, slots * slot_gas, 0, &price);
    return td_wei_cmp(&has, &needs) >= 0 ||
           session_fail(
               s, NODE_EXIT_CHECK_FAILED,
               "too little ether, so nothing is sent: %s\nSend it %s on L1, then run this again",
               l1_shortfall_text(shortfall, &s->account, has, needs),
               l1_top_up_text(amount, has, needs, needs));
}

/* ---- one step */

static bool succeeded(struct l1_session *s, const struct l1_txmgr *m, int code)
{
    if (code != NODE_EXIT_OK) {
        s->code = code;
        session_put_text(s->result, "error", m->error);
    }
    return code == NODE_EXIT_OK;
}

/* For a step that has been sent.  The outbox keeps what a remote node has said of it, so the doubt
 * outlasts a change of the node. */
static bool update_doubt(struct l1_session *s, struct l1_txmgr *m, const char *name)
{
    char line[JOURNAL_LINE_BYTES], *kept = read_journal(s);
    if (kept == NULL)
        return false;
    snprintf(line, sizeof line, "%.59s is doubted\n", name);
    m->keeps_nonce =
        strstr(kept, line) != NULL || (m->config.l2_chain_id != 0 && !session_trusts(s, s->o->rpc));
    free(kept);
    return !m->keeps_nonce || note_once(s, line);
}

/* A failure cannot hold the transaction back, and so ends the command after its step. */
static void on_action(void *ctx, const struct l1_outbox_action *action, const char *key)
{
    struct l1_txmgr *m = ctx;
    struct l1_session *s = m->config.ctx;
    const size_t len = strlen(m->name);
    struct l1_progress p;
    if (action->kind == L1_DO_SEND && s->code == NODE_EXIT_OK && strncmp(key, m->name, len) == 0 &&
        key[len] == ',' && l1_sender_get(m->sender, key, &p) == TD_OK) {
        (void)note_sent(s, m->name, &p.tx);
        (void)update_doubt(s, m, m->name);
    }
}

static bool check_earlier_runs(struct l1_session *s, struct l1_txmgr *m, const char *name)
{
    char key[STORE_OUTBOX_KEY_BYTES], hash[TD_HASH_TEXT_BYTES] = "";
    struct l1_progress p;
    snprintf(key, sizeof key, "%.59s, try 1", name);
    if (!recall_sent(s, name, hash) || (hash[0] != '\0' && !update_doubt(s, m, name)))
        return false;
    return hash[0] == '\0' || l1_sender_get(m->sender, key, &p) != TD_E_NOTFOUND ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "nothing new is sent: an earlier run has sent this as %s, and the outbox "
                        "has forgotten its outcome\nLook it up; to pay once more, add --again %s",
                        hash, hash);
}

/* Fills `name` with what the keys of the step's tries begin with.  The caller closes *m in any
 * case. */
static bool open_step(struct l1_session *s, struct l1_txmgr *m, char name[NAME_BYTES],
                      const struct session_step *step)
{
    const bool pays = s->o->pays && !step->preparatory;
    const struct l1_txmgr_config config = {.cli = s->cli,
                                           .err = s->err,
                                           .rpc = step->on_l2 ? s->l2 : s->l1,
                                           .l2_chain_id = step->on_l2 ? s->chain_id : 0,
                                           .max_cost = step->on_l2 ? s->l2_max_cost : 0,
                                           .secret = &s->secret,
                                           .trace = pays ? on_action : NULL,
                                           .ctx = s};
    snprintf(name, NAME_BYTES, "%s %.40s", s->run, step->name);
    return succeeded(s, m, l1_txmgr_open(m, &config)) && (!pays || check_earlier_runs(s, m, name));
}

/* Fills `hash` with what --again takes for this try.  One without a receipt has none of its own. */
static bool name_try(struct l1_session *s, const char *name, const struct l1_progress *p,
                     char hash[TD_HASH_TEXT_BYTES])
{
    hash[0] = '\0';
    if (p->outcome == L1_UNKNOWN && !recall_sent(s, name, hash))
        return false;
    if (hash[0] != '\0')
        return true;
    td_hash_print(hash, &p->tx);
    return note_sent(s, name, &p->tx);
}

/* A script may have meant a second payment, and must be able to tell that there was none. */
static bool report_resumed(struct l1_session *s, const char *name, const struct l1_progress *p)
{
    char hash[TD_HASH_TEXT_BYTES];
    if (!name_try(s, name, p, hash))
        return false;
    session_put_text(s->result, "resumed", hash);
    node_cli_warn(s->cli, s->err,
                  "nothing new is sent: an earlier run has sent this as %s, and has not reported "
                  "it\nTo pay once more, add --again %s",
                  hash, hash);
    return true;
}

/* Reads the newest try that is signed or has been.  One that an earlier run has only stored has the
 * fees and times of that run, and a step drops it as long as nothing is awaited. */
static bool last_signed(struct l1_session *s, struct l1_txmgr *m, const char *name,
                        struct l1_progress *p)
{
    for (uint32_t steps = 0;; steps++) {
        *p = (struct l1_progress){.stage = L1_STAGE_FINISHED, .outcome = L1_NOT_NEEDED};
        const enum td_error err = l1_sender_last_try(m->sender, name, p);
        if (err != TD_OK && err != TD_E_NOTFOUND)
            return session_fail(s, NODE_EXIT_IO, "%s", l1_sender_why(m->sender));
        if (p->stage >= L1_STAGE_SENT)
            return true;
        const int code = steps > 0 ? l1_txmgr_pause(m, "a new try", p) : L1_TXMGR_AGAIN;
        if (!succeeded(s, m, code == L1_TXMGR_AGAIN ? l1_txmgr_step(m, NULL) : code))
            return false;
    }
}

bool session_started(struct l1_session *s, const struct session_step *step, bool *started)
{
    char name[NAME_BYTES];
    struct l1_progress p;
    struct l1_txmgr m;
    *started = false;
    if (s->cold.file != NULL)
        return true;
    const bool good = open_step(s, &m, name, step) && last_signed(s, &m, name, &p);
    l1_txmgr_close(&m);
    /* A failure that is in doubt may be a success, after which the checks before a payment would
     * fail and end the run. */
    if (good && m.keeps_nonce && p.stage == L1_STAGE_FINISHED && p.outcome != L1_DONE)
        p.outcome = L1_UNKNOWN;
    *started =
        good && (p.stage != L1_STAGE_FINISHED || p.outcome == L1_DONE || p.outcome == L1_UNKNOWN);
    if (!*started)
        return good;
    session_say(s, "%s: continuing an earlier run, which has sent it", step->name);
    return !s->o->pays || step->preparatory || report_resumed(s, name, &p);
}

bool session_try(struct l1_session *s, struct session_step *step)
{
    char name[NAME_BYTES], what[NAME_BYTES], tx[TD_HASH_TEXT_BYTES];
    struct l1_progress p = {.stage = L1_STAGE_WAITING};
    struct l1_txmgr m;
    if (s->cold.file != NULL) {
        TD_ASSERT(!step->on_l2);
        s->code = l1_unsigned_add(&s->cold, s->cli, s->err, s->l1, step->name, &step->call,
                                  &step->refused, step->reason);
        if (s->code == NODE_EXIT_OK && s->o->pays && !step->refused && !step->preparatory)
            (void)session_note_written(s, step);
        return s->code == NODE_EXIT_OK && (step->refused || step->preparatory);
    }
    step->call.needs_reserve = !step->on_l2; /* other users' requests may go first */
    snprintf(what, sizeof what, "the %s", step->name);
    const bool good =
        open_step(s, &m, name, step) &&
        succeeded(s, &m,
                  l1_txmgr_send(&m, name, what, &step->call,
                                step->preparatory ? L1_STAGE_MINED : L1_STAGE_FINISHED, &p));
    l1_txmgr_close(&m);
    /* After a fault of the disk, or without a receipt, the command may have had its effect, and
     * must stay unfinished. */
    if (!good && p.outcome == L1_UNKNOWN && s->o->pays && name_try(s, name, &p, tx))
        node_cli_warn(s->cli, s->err, "if it has not happened, add --again %s", tx);
    else if (!good && s->code != NODE_EXIT_IO && s->code != NODE_EXIT_CORRUPT &&
             (p.stage == L1_STAGE_FINISHED || p.too_large))
        session_end(s);
    step->refused = p.stage == L1_STAGE_REFUSED;
    memcpy(step->reason, p.reason, sizeof step->reason);
    step->tx = p.tx;
    step->block = p.block;
    td_hash_print(tx, &p.tx);
    if (good && !step->refused)
        session_say(s, "%s: in block %" PRIu64 " of %s, transaction %s", step->name, p.block,
                    step->on_l2 ? "L2" : "L1", tx);
    return good && (!s->o->pays || s->code == NODE_EXIT_OK);
}

bool session_send(struct l1_session *s, struct session_step *step)
{
    char what[NAME_BYTES];
    if (!session_try(s, step))
        return false;
    if (!step->refused)
        return true;
    session_end(s);
    snprintf(what, sizeof what, "the %s", step->name);
    return session_refused(s, what, step->reason);
}
