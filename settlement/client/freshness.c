#define _GNU_SOURCE /* strcasestr */
#include "settlement/client/freshness.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/clock.h"
#include "base/host/file.h"
#include "settlement/client/rpc_internal.h"

#define FILE_BYTES_MAX 256u
#define PATH_BYTES 4096u
/* A finalized block that is dated further ahead is not believed: it would stop signing until then.
 */
#define AHEAD_MAX_S 3600u
/* The default chain ids of geth --dev, and of anvil and Hardhat. */
#define GETH_DEV_CHAIN 1337u
#define ANVIL_CHAIN 31337u

/* ---- development nodes */

enum answer { ANSWER_NONE, ANSWER_NO, ANSWER_YES };

static bool put_answer(struct l1_buffer *out, bool served, bool yes)
{
    const uint8_t answer = !served ? ANSWER_NONE : yes ? ANSWER_YES : ANSWER_NO;
    return l1_buffer_put(out, &answer, 1, 1);
}

static bool read_client(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const char *name = json_string_value(result);
    const bool served = error == NULL && name != NULL && strchr(name, '/') != NULL;
    return put_answer(
        out, served,
        served && (strcasestr(name, "anvil") != NULL || strcasestr(name, "hardhat") != NULL));
}

static bool read_accounts(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    return put_answer(out, error == NULL && json_is_array(result), json_array_size(result) > 0);
}

/* A yes takes the quorum.  False: too few endpoints are reached for now. */
static bool ask(struct l1_rpc *r, const char *method, l1_reader read, enum answer *out)
{
    struct l1_buffer answers[L1_ENDPOINTS_MAX];
    uint32_t votes[ANSWER_YES + 1] = {0}, count = 0;
    const enum td_error err =
        l1_rpc_ask_each(r, &(struct l1_question){method, "[]", read}, answers);
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
        if (answers[i].len == 1) {
            votes[answers[i].ptr[0]]++;
            count++;
        }
        free(answers[i].ptr);
    }
    *out = votes[ANSWER_YES] >= l1_rpc_quorum(r) ? ANSWER_YES
           : votes[ANSWER_NO] > 0                ? ANSWER_NO
                                                 : ANSWER_NONE;
    const enum l1_cause cause = l1_rpc_cause(r);
    return err == TD_OK &&
           (count >= l1_rpc_quorum(r) || (cause != L1_CAUSE_UNREACHABLE && cause != L1_CAUSE_BUSY));
}

/* geth --dev differs from another geth by the account that it offers.  Behind a proxy that hides
 * name and accounts, the chain id decides.  False: not known yet. */
static bool identify(struct l1_freshness *f, struct l1_rpc *r)
{
    enum answer named, accounts = ANSWER_NO;
    if (f->identified)
        return true;
    if (l1_rpc_chain_id(r, &f->chain_id) != TD_OK ||
        !ask(r, "web3_clientVersion", read_client, &named))
        return false;
    const bool local = f->chain_id == GETH_DEV_CHAIN || f->chain_id == ANVIL_CHAIN;
    if (local && named != ANSWER_YES && !ask(r, "eth_accounts", read_accounts, &accounts))
        return false;
    f->development = named == ANSWER_YES || accounts == ANSWER_YES ||
                     (named == ANSWER_NONE && accounts == ANSWER_NONE);
    f->identified = true;
    return true;
}

/* ---- the finalized block */

static uint64_t wall_s(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_wall_ms(&clock) / 1000u;
}

static void path_of(char out[PATH_BYTES], const struct l1_freshness *f)
{
    (void)snprintf(out, PATH_BYTES, "%.4000s/" L1_FINALIZED_FILE, f->folder);
}

static bool is_foreign(const struct l1_freshness *f, const struct l1_finalized *block)
{
    return f->identified && block->chain_id != 0 &&
           (f->development || block->chain_id != f->chain_id);
}

/* Whether `block` has taken the place of the one that was known. */
static bool advance(struct l1_freshness *f, struct l1_finalized block)
{
    const bool newer = block.number > f->final.number || block.time > f->final.time;
    if (is_foreign(f, &block) || block.time > wall_s() + AHEAD_MAX_S ||
        !(newer || is_foreign(f, &f->final)))
        return false;
    f->final = block;
    return true;
}

/* A damaged file says nothing, and is replaced with the next block. */
static void load(struct l1_freshness *f)
{
    char path[PATH_BYTES];
    json_int_t chain_id, number, time;
    size_t len;
    path_of(path, f);
    uint8_t *text = td_file_read(path, FILE_BYTES_MAX, &len);
    if (text == NULL && errno == ENOENT && f->stored) {
        f->final = (struct l1_finalized){.number = 0};
        f->stored = false;
    }
    json_t *root = text != NULL ? json_loadb((const char *)text, len, 0, NULL) : NULL;
    if (json_unpack(root, "{s:I,s:I,s:I}", "chainId", &chain_id, "block", &number, "time", &time) ==
            0 &&
        chain_id > 0 && number >= 0 && time >= 0) {
        (void)advance(f,
                      (struct l1_finalized){(uint64_t)chain_id, (uint64_t)number, (uint64_t)time});
        f->stored = true;
    }
    json_decref(root);
    free(text);
}

/* Whoever holds the folder's lock is writing about the same block.  A loss of power outlasts
 * max_age_s, so the file is not synced. */
static void store(struct l1_freshness *f)
{
    char path[PATH_BYTES];
    struct td_file_draft draft;
    (void)mkdir(f->folder, 0700);
    const int folder = open(f->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0)
        return;
    path_of(path, f);
    if (flock(folder, LOCK_EX | LOCK_NB) == 0 && td_file_begin(&draft, path, 0644) == 0) {
        (void)fprintf(draft.stream,
                      "{\"chainId\":%" PRIu64 ",\"block\":%" PRIu64 ",\"time\":%" PRIu64 "}\n",
                      f->chain_id, f->final.number, f->final.time);
        f->stored = td_file_commit(&draft, TD_FILE_UNSYNCED) == 0 || f->stored;
    }
    (void)close(folder);
}

static void remember(struct l1_freshness *f, struct l1_rpc *r, const struct l1_head *final)
{
    const bool keeps = f->required && identify(f, r) && !f->development;
    if (advance(f, (struct l1_finalized){.number = final->number, .time = final->time}) && keeps)
        store(f);
}

/* ---- the head */

static bool is_rewound(struct l1_freshness *f, struct l1_rpc *r, const struct l1_head *head)
{
    struct l1_head block;
    if (head->number >= f->final.number || head->time > f->final.time)
        return false;
    (void)identify(f, r);
    if (!is_foreign(f, &f->final) &&
        (!f->development || l1_rpc_block(r, f->final.number, &block) == TD_OK))
        return true;
    f->final = (struct l1_finalized){.number = 0};
    return false;
}

static bool is_stale(struct l1_freshness *f, struct l1_rpc *r, const struct l1_head *head)
{
    const uint64_t now_s = wall_s();
    return f->max_age_s != 0 && now_s > head->time && now_s - head->time >= f->max_age_s &&
           !(identify(f, r) && f->development);
}

static enum td_error check_head(struct l1_freshness *f, struct l1_rpc *r,
                                const struct l1_head *head)
{
    if (is_rewound(f, r, head))
        (void)snprintf(f->behind, sizeof f->behind,
                       "the endpoints are behind: their newest block is %" PRIu64
                       ", and block %" PRIu64 " was finalized (l1/" L1_FINALIZED_FILE ")",
                       head->number, f->final.number);
    else if (is_stale(f, r, head))
        (void)snprintf(f->behind, sizeof f->behind,
                       "the endpoints are behind: their newest block, %" PRIu64 ", is over %" PRIu64
                       " s old by this machine's clock (l1.max_head_age)",
                       head->number, f->max_age_s);
    else
        return TD_OK;
    if (f->required) {
        l1_rpc_fail(r, L1_CAUSE_BEHIND, "%s", f->behind);
        return TD_E_BUSY;
    }
    if (f->warn != NULL && !f->warned)
        f->warn(f->ctx, f->behind);
    f->warned = true;
    return TD_OK;
}

enum td_error l1_rpc_head(struct l1_rpc *r, enum l1_tag tag, struct l1_head *out)
{
    struct l1_freshness *f = l1_rpc_freshness(r);
    struct l1_head head;
    if (f->enabled) /* first, or another process could meanwhile store a block above this head */
        load(f);
    if (tag == L1_LATEST)
        f->behind[0] = '\0';
    enum td_error err = l1_rpc_ask_head(r, tag, &head);
    if (err == TD_OK && f->enabled && tag == L1_FINALIZED)
        remember(f, r, &head);
    if (err == TD_OK && f->enabled && tag == L1_LATEST)
        err = check_head(f, r, &head);
    if (err == TD_OK)
        *out = head;
    return err;
}

const char *l1_rpc_behind(struct l1_rpc *r)
{
    const struct l1_freshness *f = l1_rpc_freshness(r);
    return f->behind[0] != '\0' ? f->behind : NULL;
}
