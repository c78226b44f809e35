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

static bool new_run(struct bridge *b)
{
    uint64_t random;
    if (getrandom(&random, sizeof random, 0) != sizeof random)
        return bridge_fail(b, NODE_EXIT_INTERNAL, "no randomness: %s", strerror(errno));
    snprintf(b->run, sizeof b->run, "%016" PRIx64, random);
    const struct td_bytes content = td_bytes_of(b->run, RUN_LETTERS);
    return td_file_replace(b->journal, 0600, &content, 1) == 0 ||
           bridge_fail(b, NODE_EXIT_IO, "cannot write %s: %s", b->journal, strerror(errno));
}

bool bridge_begin(struct bridge *b, const char *format, ...)
{
    char text[2u * BRIDGE_LINE_BYTES] = "", name[TD_HASH_TEXT_BYTES + 16u];
    struct td_keccak k;
    struct td_hash hash;
    size_t len;
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    td_keccak_init(&k);
    td_keccak_update(&k, b->chain.b, TD_ADDR_BYTES);
    td_keccak_update(&k, b->account.b, TD_ADDR_BYTES);
    td_keccak_update(&k, text, strlen(text));
    td_keccak_final(&k, &hash);
    td_hash_print(text, &hash);
    node_cli_home_path(b->journal, b->cli, "bridge");
    b->code = node_home_folder(b->cli, b->err, b->journal, NULL);
    if (b->code != NODE_EXIT_OK)
        return false;
    snprintf(name, sizeof name, "bridge/%.32s.run", text + 2);
    node_cli_home_path(b->journal, b->cli, name);
    uint8_t *kept = td_file_read(b->journal, RUN_LETTERS, &len);
    if (kept == NULL && errno == ENOENT)
        return new_run(b);
    const bool good = kept != NULL && strspn((const char *)kept, "0123456789abcdef") == RUN_LETTERS;
    if (good)
        memcpy(b->run, kept, RUN_LETTERS);
    free(kept);
    return good || bridge_fail(b, NODE_EXIT_CORRUPT,
                               "%s cannot be read\nSee whether this command has sent its "
                               "transaction already, then remove the file",
                               b->journal);
}

void bridge_end(struct bridge *b)
{
    if (b->run[0] != '\0' && unlink(b->journal) != 0 && errno != ENOENT)
        node_cli_warn(b->cli, b->err, "cannot remove %s: %s\nRemove it before repeating this",
                      b->journal, strerror(errno));
}

/* ---- one step */

struct sending {
    struct bridge *b;
    struct l1_sender *sender;
    const char *layer;
    char key[60];                    /* what its tries' keys begin with */
    char trouble[BRIDGE_LINE_BYTES]; /* of the sender's last step; empty: none */
};

/* What another command left unsigned must not happen behind this one's back. */
static enum l1_need need(void *ctx, const char *key, const struct l1_head *at)
{
    const struct sending *s = ctx;
    const size_t len = strlen(s->key);
    (void)at;
    return strncmp(key, s->key, len) == 0 && key[len] == ',' ? L1_NEED_YES : L1_NEED_NO;
}

/* A block of L2 is final when it is shown. */
static bool open_l2(struct sending *s)
{
    struct bridge *b = s->b;
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES];
    const struct store_outbox_owner owner = {.account = b->account, .chain_id = b->chain_id};
    struct l1_sender_config config = {
        .rpc = b->l2,
        .path = path,
        .chain_id = b->chain_id,
        .final = L1_LATEST,
        .outbox = {.max_fee = L2_MAX_FEE, .resubmit_ms = L2_RESUBMIT_MS},
        .need = need,
        .ctx = s};
    struct store_error error;
    enum td_error err;
    node_cli_home_path(folder, b->cli, "bridge");
    while ((err = l1_outbox_file_find(path, sizeof path, b->l2, folder, "", &owner, &error)) ==
           TD_E_BUSY)
        if (!bridge_retry(b, b->l2))
            return false;
    memcpy(config.secret, b->secret, sizeof config.secret);
    if (err == TD_OK)
        err = l1_sender_open(&s->sender, &config, &error);
    td_secret_wipe(config.secret, sizeof config.secret);
    return err == TD_OK ||
           bridge_fail(b, err == TD_E_BUSY ? NODE_EXIT_RUNNING : NODE_EXIT_IO, "%s", error.text);
}

static bool open_sender(struct sending *s, struct bridge *b, const struct bridge_step *step)
{
    *s = (struct sending){.b = b, .layer = step->on_l2 ? "L2" : "L1"};
    snprintf(s->key, sizeof s->key, "%s %.40s", b->run, step->name);
    if (step->on_l2)
        return open_l2(s);
    const int code =
        node_l1_open_as(b->cli, b->err, b->l1, "-bridge", b->secret, need, s, &s->sender);
    if (code != NODE_EXIT_OK)
        b->code = code;
    return code == NODE_EXIT_OK;
}

static bool broken(struct sending *s)
{
    return bridge_fail(s->b, NODE_EXIT_IO, "%s", l1_sender_why(s->sender));
}

bool bridge_started(struct bridge *b, const struct bridge_step *step, bool *started)
{
    struct l1_progress p;
    struct sending s;
    if (!open_sender(&s, b, step))
        return false;
    const enum td_error err = l1_sender_last_try(s.sender, s.key, &p);
    *started = err == TD_OK && (p.stage == L1_STAGE_SENT || p.stage == L1_STAGE_MINED ||
                                p.outcome == L1_DONE || p.outcome == L1_UNKNOWN);
    const bool good = err == TD_OK || err == TD_E_NOTFOUND || broken(&s);
    l1_sender_close(s.sender);
    if (*started)
        bridge_say(b, "%s: continuing an earlier run, which has sent it", step->name);
    return good;
}

/* Lookups overwrite the sender's text, and a poll that takes no step leaves it alone. */
static enum td_error poll_sender(struct sending *s)
{
    char before[BRIDGE_LINE_BYTES];
    snprintf(before, sizeof before, "%s", l1_sender_why(s->sender));
    const enum td_error err = l1_sender_poll(s->sender);
    if (strncmp(before, l1_sender_why(s->sender), sizeof before - 1u) != 0)
        snprintf(s->trouble, sizeof s->trouble, "%s", l1_sender_why(s->sender));
    return err;
}

static void wait_for(struct sending *s, const struct bridge_step *step, const struct l1_progress *p)
{
    char tx[TD_HASH_TEXT_BYTES];
    td_hash_print(tx, &p->tx);
    if (s->trouble[0] != '\0')
        bridge_wait(s->b, "%s: %s", s->layer, s->trouble);
    else if (p->stage == L1_STAGE_MINED)
        bridge_wait(s->b, "%s to confirm block %" PRIu64 ", which has the %s", s->layer, p->block,
                    step->name);
    else if (p->stage == L1_STAGE_SENT)
        bridge_wait(s->b, "a block of %s to take the %s, %s", s->layer, step->name, tx);
    else
        bridge_wait(s->b, "%s to accept the %s", s->layer, step->name);
}

static bool fail_for_good(struct sending *s, const struct bridge_step *step,
                          const struct l1_progress *p)
{
    char tx[TD_HASH_TEXT_BYTES];
    td_hash_print(tx, &p->tx);
    bridge_end(s->b);
    if (p->outcome == L1_UNKNOWN)
        return bridge_fail(s->b, NODE_EXIT_UNAVAILABLE,
                           "%s has no receipt of the %s\nSee whether it has happened before "
                           "running this again, which would send a new one",
                           s->layer, step->name);
    if (p->too_large)
        return bridge_fail(s->b, NODE_EXIT_CHECK_FAILED, "the %s is too large for %s: %s",
                           step->name, s->layer, s->trouble);
    return bridge_fail(s->b, NODE_EXIT_CHECK_FAILED, "%s reverted the %s %u times, last in %s",
                       s->layer, step->name, TRIES_MAX, tx);
}

static bool is_done(const struct bridge_step *step, const struct l1_progress *p)
{
    return p->outcome == L1_DONE || (step->preparatory && p->stage == L1_STAGE_MINED && p->success);
}

/* A new try follows only one that is final: a reorg could otherwise make both succeed.  A refusal
 * counts only once all earlier transactions are final, since it may depend on one of them. */
static bool drive(struct sending *s, struct bridge_step *step, struct l1_progress *p)
{
    char account[TD_ADDR_TEXT_BYTES];
    bool premature = false;
    for (uint32_t tries = 0;;) {
        struct l1_sender_state state;
        enum td_error err = l1_sender_last_try(s->sender, s->key, p);
        if (err == TD_E_NOTFOUND || (err == TD_OK && p->stage == L1_STAGE_FINISHED &&
                                     p->outcome != L1_DONE && p->outcome != L1_UNKNOWN)) {
            if (tries++ == TRIES_MAX)
                return fail_for_good(s, step, p);
            err = l1_sender_try(s->sender, s->key, &step->call);
        }
        if (err == TD_OK)
            err = poll_sender(s);
        if ((err != TD_OK && err != TD_E_BUSY) || l1_sender_last_try(s->sender, s->key, p) != TD_OK)
            return broken(s);
        l1_sender_state(s->sender, &state);
        if (is_done(step, p))
            return true;
        if (p->outcome == L1_UNKNOWN || p->too_large)
            return fail_for_good(s, step, p);
        if (p->stage == L1_STAGE_REFUSED && state.nonces == 0 && !premature)
            return true;
        if (premature && state.nonces == 0 && l1_sender_resubmit(s->sender) != TD_OK)
            return broken(s);
        premature = p->stage == L1_STAGE_REFUSED && state.nonces > 0;
        if (state.poor) {
            td_addr_print(account, &s->b->account);
            return bridge_fail(
                s->b, NODE_EXIT_CHECK_FAILED,
                "%s cannot pay for the %s and its gas\nSend it ether on %s, then run "
                "this again",
                account, step->name, s->layer);
        }
        wait_for(s, step, p);
    }
}

bool bridge_try(struct bridge *b, struct bridge_step *step)
{
    char tx[TD_HASH_TEXT_BYTES];
    struct l1_progress p = {.stage = L1_STAGE_WAITING};
    struct sending s;
    const bool good = open_sender(&s, b, step) && drive(&s, step, &p);
    l1_sender_close(s.sender);
    step->refused = p.stage == L1_STAGE_REFUSED;
    memcpy(step->reason, p.reason, sizeof step->reason);
    step->tx = p.tx;
    step->block = p.block;
    td_hash_print(tx, &p.tx);
    if (good && !step->refused)
        bridge_say(b, "%s: in block %" PRIu64 " of %s, transaction %s", step->name, p.block,
                   s.layer, tx);
    return good;
}

bool bridge_send(struct bridge *b, struct bridge_step *step)
{
    char what[64];
    if (!bridge_try(b, step))
        return false;
    if (!step->refused)
        return true;
    bridge_end(b);
    snprintf(what, sizeof what, "the %s", step->name);
    return bridge_refused(b, what, step->reason);
}
