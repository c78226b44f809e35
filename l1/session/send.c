/* A command's transactions, over settlement/client/sender.h.
 *
 *     HOME/l1/ACCOUNT-ID-bridge.db   the outbox on L1; held only while a transaction is under way
 *     HOME/bridge/ACCOUNT-ID.db      the same on L2
 *     HOME/bridge/HASH.run           an unfinished command, by the hash of its description
 *
 * The last holds a random name, with which the keys of the command's transactions begin. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "home/home.h"
#include "l1/session/session.h"
#include "settlement/client/outbox_file.h"

/* A call that passes its estimate and reverts in a block has lost a race, and the next estimate
 * says to what. */
#define TRIES_MAX 3u
#define L2_MAX_FEE UINT64_C(10000000000000) /* wei per gas */
#define L2_RESUBMIT_MS 20000u
#define RUN_LETTERS 16u

/* ---- the journal */

static bool new_run(struct l1_session *s)
{
    uint64_t random;
    if (getrandom(&random, sizeof random, 0) != sizeof random)
        return session_fail(s, NODE_EXIT_INTERNAL, "no randomness: %s", strerror(errno));
    snprintf(s->run, sizeof s->run, "%016" PRIx64, random);
    const struct td_bytes content = td_bytes_of(s->run, RUN_LETTERS);
    return td_file_replace(s->journal, 0600, &content, 1) == 0 ||
           session_fail(s, NODE_EXIT_IO, "cannot write %s: %s", s->journal, strerror(errno));
}

bool session_begin(struct l1_session *s, const char *format, ...)
{
    char text[2u * SESSION_LINE_BYTES] = "", name[TD_HASH_TEXT_BYTES + 16u];
    struct td_keccak k;
    struct td_hash hash;
    size_t len;
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    td_keccak_init(&k);
    td_keccak_update(&k, s->chain.b, TD_ADDR_BYTES);
    td_keccak_update(&k, s->account.b, TD_ADDR_BYTES);
    td_keccak_update(&k, text, strlen(text));
    td_keccak_final(&k, &hash);
    td_hash_print(text, &hash);
    node_cli_home_path(s->journal, s->cli, "bridge");
    s->code = node_home_folder(s->cli, s->err, s->journal, NULL);
    if (s->code != NODE_EXIT_OK)
        return false;
    snprintf(name, sizeof name, "bridge/%.32s.run", text + 2);
    node_cli_home_path(s->journal, s->cli, name);
    uint8_t *kept = td_file_read(s->journal, RUN_LETTERS, &len);
    if (kept == NULL && errno == ENOENT)
        return new_run(s);
    const bool good = kept != NULL && strspn((const char *)kept, "0123456789abcdef") == RUN_LETTERS;
    if (good)
        memcpy(s->run, kept, RUN_LETTERS);
    free(kept);
    return good || session_fail(s, NODE_EXIT_CORRUPT,
                                "%s cannot be read\nSee whether this command has sent its "
                                "transaction already, then remove the file",
                                s->journal);
}

void session_end(struct l1_session *s)
{
    if (s->run[0] != '\0' && unlink(s->journal) != 0 && errno != ENOENT)
        node_cli_warn(s->cli, s->err, "cannot remove %s: %s\nRemove it before repeating this",
                      s->journal, strerror(errno));
}

/* ---- one step */

struct sending {
    struct l1_session *s;
    struct l1_sender *sender;
    const char *layer;
    char key[60];                     /* what its tries' keys begin with */
    char trouble[SESSION_LINE_BYTES]; /* of the sender's last step; empty: none */
};

/* What another command left unsigned must not happen behind this one's back. */
static enum l1_need need(void *ctx, const char *key, const struct l1_head *at)
{
    const struct sending *x = ctx;
    const size_t len = strlen(x->key);
    (void)at;
    return strncmp(key, x->key, len) == 0 && key[len] == ',' ? L1_NEED_YES : L1_NEED_NO;
}

/* A block of L2 is final when it is shown. */
static bool open_l2(struct sending *x)
{
    struct l1_session *s = x->s;
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES];
    const struct store_outbox_owner owner = {.account = s->account, .chain_id = s->chain_id};
    struct l1_sender_config config = {
        .rpc = s->l2,
        .path = path,
        .chain_id = s->chain_id,
        .final = L1_LATEST,
        .outbox = {.max_fee = L2_MAX_FEE, .resubmit_ms = L2_RESUBMIT_MS},
        .need = need,
        .ctx = s};
    struct store_error error;
    enum td_error err;
    node_cli_home_path(folder, s->cli, "bridge");
    while ((err = l1_outbox_file_find(path, sizeof path, s->l2, folder, "", &owner, &error)) ==
           TD_E_BUSY)
        if (!session_retry(s, s->l2))
            return false;
    memcpy(config.secret, s->secret, sizeof config.secret);
    if (err == TD_OK)
        err = l1_sender_open(&x->sender, &config, &error);
    td_secret_wipe(config.secret, sizeof config.secret);
    return err == TD_OK ||
           session_fail(s, err == TD_E_BUSY ? NODE_EXIT_RUNNING : NODE_EXIT_IO, "%s", error.text);
}

static bool open_sender(struct sending *x, struct l1_session *s, const struct session_step *step)
{
    *x = (struct sending){.s = s, .layer = step->on_l2 ? "L2" : "L1"};
    snprintf(x->key, sizeof x->key, "%s %.40s", s->run, step->name);
    if (step->on_l2)
        return open_l2(x);
    const int code =
        node_l1_open_as(s->cli, s->err, s->l1, "-bridge", s->secret, need, x, &x->sender);
    if (code != NODE_EXIT_OK)
        s->code = code;
    return code == NODE_EXIT_OK;
}

static bool broken(struct sending *x)
{
    return session_fail(x->s, NODE_EXIT_IO, "%s", l1_sender_why(x->sender));
}

bool session_started(struct l1_session *s, const struct session_step *step, bool *started)
{
    struct l1_progress p;
    struct sending x;
    if (!open_sender(&x, s, step))
        return false;
    const enum td_error err = l1_sender_last_try(x.sender, x.key, &p);
    *started = err == TD_OK && (p.stage == L1_STAGE_SENT || p.stage == L1_STAGE_MINED ||
                                p.outcome == L1_DONE || p.outcome == L1_UNKNOWN);
    const bool good = err == TD_OK || err == TD_E_NOTFOUND || broken(&x);
    l1_sender_close(x.sender);
    if (*started)
        session_say(s, "%s: continuing an earlier run, which has sent it", step->name);
    return good;
}

/* Lookups overwrite the sender's text, and a poll that takes no step leaves it alone. */
static enum td_error poll_sender(struct sending *x)
{
    char before[SESSION_LINE_BYTES];
    snprintf(before, sizeof before, "%s", l1_sender_why(x->sender));
    const enum td_error err = l1_sender_poll(x->sender);
    if (strncmp(before, l1_sender_why(x->sender), sizeof before - 1u) != 0)
        snprintf(x->trouble, sizeof x->trouble, "%s", l1_sender_why(x->sender));
    return err;
}

static void wait_for(struct sending *x, const struct session_step *step,
                     const struct l1_progress *p)
{
    char tx[TD_HASH_TEXT_BYTES];
    td_hash_print(tx, &p->tx);
    if (x->trouble[0] != '\0')
        session_wait(x->s, "%s: %s", x->layer, x->trouble);
    else if (p->stage == L1_STAGE_MINED)
        session_wait(x->s, "%s to confirm block %" PRIu64 ", which has the %s", x->layer, p->block,
                     step->name);
    else if (p->stage == L1_STAGE_SENT)
        session_wait(x->s, "a block of %s to take the %s, %s", x->layer, step->name, tx);
    else
        session_wait(x->s, "%s to accept the %s", x->layer, step->name);
}

static bool fail_for_good(struct sending *x, const struct session_step *step,
                          const struct l1_progress *p)
{
    char tx[TD_HASH_TEXT_BYTES];
    td_hash_print(tx, &p->tx);
    session_end(x->s);
    if (p->outcome == L1_UNKNOWN)
        return session_fail(x->s, NODE_EXIT_UNAVAILABLE,
                            "%s has no receipt of the %s\nSee whether it has happened before "
                            "running this again, which would send a new one",
                            x->layer, step->name);
    if (p->too_large)
        return session_fail(x->s, NODE_EXIT_CHECK_FAILED, "the %s is too large for %s: %s",
                            step->name, x->layer, x->trouble);
    return session_fail(x->s, NODE_EXIT_CHECK_FAILED, "%s reverted the %s %u times, last in %s",
                        x->layer, step->name, TRIES_MAX, tx);
}

static bool is_done(const struct session_step *step, const struct l1_progress *p)
{
    return p->outcome == L1_DONE || (step->preparatory && p->stage == L1_STAGE_MINED && p->success);
}

/* A new try follows only one that is final: a reorg could otherwise make both succeed.  A refusal
 * counts only once all earlier transactions are final, since it may depend on one of them. */
static bool drive(struct sending *x, struct session_step *step, struct l1_progress *p)
{
    char account[TD_ADDR_TEXT_BYTES];
    bool premature = false;
    for (uint32_t tries = 0;;) {
        struct l1_sender_state state;
        enum td_error err = l1_sender_last_try(x->sender, x->key, p);
        if (err == TD_E_NOTFOUND || (err == TD_OK && p->stage == L1_STAGE_FINISHED &&
                                     p->outcome != L1_DONE && p->outcome != L1_UNKNOWN)) {
            if (tries++ == TRIES_MAX)
                return fail_for_good(x, step, p);
            err = l1_sender_try(x->sender, x->key, &step->call);
        }
        if (err == TD_OK)
            err = poll_sender(x);
        if ((err != TD_OK && err != TD_E_BUSY) || l1_sender_last_try(x->sender, x->key, p) != TD_OK)
            return broken(x);
        l1_sender_state(x->sender, &state);
        if (is_done(step, p))
            return true;
        if (p->outcome == L1_UNKNOWN || p->too_large)
            return fail_for_good(x, step, p);
        if (p->stage == L1_STAGE_REFUSED && state.nonces == 0 && !premature)
            return true;
        if (premature && state.nonces == 0 && l1_sender_resubmit(x->sender) != TD_OK)
            return broken(x);
        premature = p->stage == L1_STAGE_REFUSED && state.nonces > 0;
        if (state.poor) {
            td_addr_print(account, &x->s->account);
            return session_fail(
                x->s, NODE_EXIT_CHECK_FAILED,
                "%s cannot pay for the %s and its gas\nSend it ether on %s, then run "
                "this again",
                account, step->name, x->layer);
        }
        wait_for(x, step, p);
    }
}

bool session_try(struct l1_session *s, struct session_step *step)
{
    char tx[TD_HASH_TEXT_BYTES];
    struct l1_progress p = {.stage = L1_STAGE_WAITING};
    struct sending x;
    const bool good = open_sender(&x, s, step) && drive(&x, step, &p);
    l1_sender_close(x.sender);
    step->refused = p.stage == L1_STAGE_REFUSED;
    memcpy(step->reason, p.reason, sizeof step->reason);
    step->tx = p.tx;
    step->block = p.block;
    td_hash_print(tx, &p.tx);
    if (good && !step->refused)
        session_say(s, "%s: in block %" PRIu64 " of %s, transaction %s", step->name, p.block,
                    x.layer, tx);
    return good;
}

bool session_send(struct l1_session *s, struct session_step *step)
{
    char what[64];
    if (!session_try(s, step))
        return false;
    if (!step->refused)
        return true;
    session_end(s);
    snprintf(what, sizeof what, "the %s", step->name);
    return session_refused(s, what, step->reason);
}
