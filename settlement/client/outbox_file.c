#define _POSIX_C_SOURCE 200809L
#include "settlement/client/outbox_file.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/folder.h"
#include "settlement/client/freshness.h"
#include "settlement/client/inclusion.h"

#define ID_DIGITS 8

/* In the order of preference. */
enum match { MATCH_NO, MATCH_PLAUSIBLE, MATCH_BEHIND, MATCH_UNANSWERED, MATCH_YES };

struct search {
    struct l1_rpc *rpc;
    const struct store_outbox_owner *owner;
    struct l1_head head;
    char account[TD_ADDR_TEXT_BYTES];
    char genesis[TD_HASH_TEXT_BYTES]; /* empty: block 0 is not served */
};

/* The ID within a file's name; NULL when that is no outbox of the account with this suffix. */
static const char *id_in(const char *name, const char *account, const char *suffix)
{
    const size_t len = strlen(account);
    if (strncmp(name, account, len) != 0 || name[len] != '-')
        return NULL;
    const char *id = name + len + 1;
    return strspn(id, "0123456789abcdef") == ID_DIGITS &&
                   strncmp(id + ID_DIGITS, suffix, strlen(suffix)) == 0 &&
                   strcmp(id + ID_DIGITS + strlen(suffix), ".db") == 0
               ? id
               : NULL;
}

/* `written`: when the file was, in seconds.  An L1 that lacks what the file has seen is another one
 * if its head is younger than that; otherwise the endpoint may be syncing. */
static enum match match_by_history(const struct search *s, const struct store_outbox_summary *file,
                                   uint64_t written)
{
    const enum match lacking = s->head.time > written ? MATCH_NO : MATCH_BEHIND;
    struct l1_receipt receipt;
    uint64_t nonce;
    bool has;
    if (file->block > s->head.number)
        return lacking;
    if (file->block > 0 && l1_rpc_block_has(s->rpc, file->block, &file->tx, &has) == TD_OK)
        return has ? MATCH_YES : MATCH_NO;
    if (file->block > 0 && l1_rpc_receipt(s->rpc, &file->tx, &receipt, NULL) == TD_OK &&
        receipt.block == file->block)
        return MATCH_YES;
    if (l1_rpc_nonce(s->rpc, &s->owner->account, &s->head, &nonce) != TD_OK)
        return MATCH_UNANSWERED;
    return nonce >= file->nonce ? MATCH_PLAUSIBLE : lacking;
}

static enum match match_of(const struct search *s, const struct store_outbox_summary *file,
                           const char *id, uint64_t written)
{
    const struct store_outbox_anchor *anchor = &file->anchor;
    const bool named = s->genesis[0] != '\0' && strncmp(id, s->genesis + 2, ID_DIGITS) == 0;
    struct l1_head block;
    if (file->owner.chain_id != 0 && file->owner.chain_id != s->owner->chain_id)
        return MATCH_NO;
    if (!td_hash_is_zero(&anchor->hash) && anchor->number > s->head.number)
        /* On one chain no lower block is the later one. */
        return named ? MATCH_YES : s->head.time >= anchor->time ? MATCH_NO : MATCH_BEHIND;
    if (!td_hash_is_zero(&anchor->hash) && l1_rpc_block(s->rpc, anchor->number, &block) == TD_OK)
        return td_hash_eq(&block.hash, &anchor->hash) ? MATCH_YES : MATCH_NO;
    if (named)
        return MATCH_YES;
    /* Another block 0 takes a transaction to outweigh: anvil makes a new one when it loads its
     * state.
     */
    const enum match match = match_by_history(s, file, written);
    return match != MATCH_YES && file->version == 1 && s->genesis[0] != '\0' ? MATCH_NO : match;
}

/* Of equally good files the one that has seen the newest block is taken. */
static enum td_error search_folder(const struct search *s, enum match *best, char *path, size_t cap,
                                   const char *folder, const char *suffix,
                                   struct store_error *error)
{
    uint64_t newest = 0;
    enum td_error err = TD_OK;
    DIR *dir = opendir(folder);
    int cause = dir == NULL ? errno : 0;
    for (const struct dirent *e;
         dir != NULL && err == TD_OK && (e = td_folder_next(dir, &cause)) != NULL;) {
        char candidate[4096 + sizeof e->d_name];
        struct store_outbox_summary file;
        const char *id = id_in(e->d_name, s->account, suffix);
        if (id == NULL)
            continue;
        snprintf(candidate, sizeof candidate, "%.4000s/%s", folder, e->d_name);
        struct stat about;
        const uint64_t written = stat(candidate, &about) == 0 ? (uint64_t)about.st_mtime : 0;
        err = store_outbox_summarize(&file, candidate, error);
        const enum match match = err == TD_OK ? match_of(s, &file, id, written) : MATCH_NO;
        const uint64_t seen = file.block > file.anchor.number ? file.block : file.anchor.number;
        if (match > *best || (match == *best && seen > newest)) {
            *best = match;
            newest = seen;
            snprintf(path, cap, "%s", candidate);
        }
    }
    if (dir != NULL)
        closedir(dir);
    if (cause == 0)
        return err;
    snprintf(error->text, sizeof error->text, "%.150s: %s", folder, strerror(cause));
    return TD_E_IO;
}

static enum td_error unanswered(struct l1_rpc *rpc, struct store_error *error)
{
    snprintf(error->text, sizeof error->text, "L1%s: %.175s",
             l1_rpc_behind(rpc) != NULL ? "" : " does not answer", l1_rpc_why(rpc));
    return TD_E_BUSY;
}

enum td_error l1_outbox_file_find(char *path, size_t cap, struct l1_rpc *rpc, const char *folder,
                                  const char *suffix, const struct store_outbox_owner *owner,
                                  struct store_error *error)
{
    struct search s = {.rpc = rpc, .owner = owner};
    struct l1_head genesis;
    enum match best = MATCH_NO;
    char head[TD_HASH_TEXT_BYTES];
    td_addr_print(s.account, &owner->account);
    if (l1_rpc_head(rpc, L1_LATEST, &s.head) != TD_OK)
        return unanswered(rpc, error);
    if (l1_rpc_block(rpc, 0, &genesis) == TD_OK)
        td_hash_print(s.genesis, &genesis.hash);
    enum td_error err = search_folder(&s, &best, path, cap, folder, suffix, error);
    if (err != TD_OK || best == MATCH_YES || best == MATCH_PLAUSIBLE)
        return err;
    if (best == MATCH_UNANSWERED)
        return unanswered(rpc, error);
    if (best == MATCH_BEHIND) {
        snprintf(error->text, sizeof error->text,
                 "L1 is at block %" PRIu64 ", behind what l1/%.80s has seen; if this is another "
                 "L1, move that file away",
                 s.head.number, strrchr(path, '/') + 1);
        return TD_E_BUSY;
    }
    td_hash_print(head, &s.head.hash);
    snprintf(path, cap, "%s/%s-%.8s%s.db", folder, s.account,
             (s.genesis[0] != '\0' ? s.genesis : head) + 2, suffix);
    for (size_t at = 2; access(path, F_OK) == 0 && at + ID_DIGITS < sizeof head; at++)
        snprintf(path, cap, "%s/%s-%.8s%s.db", folder, s.account, head + at, suffix);
    return TD_OK;
}
