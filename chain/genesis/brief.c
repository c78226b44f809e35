#define _POSIX_C_SOURCE 200809L
#include "chain/genesis/brief.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "chain/genesis/commitment.h"
#include "chain/genesis/genesis_internal.h"

/* A validator takes under 2 KiB, even with a name that is all escapes. */
constexpr size_t BRIEF_BYTES_MAX = (size_t)2048 * (BFT_SIGNERS_MAX + 2u);

struct identity {
    uint64_t inode, size;
    struct timespec modified, changed;
};

/* In this machine's byte order, since the identity holds on no other. */
struct head {
    struct identity of;
    struct td_hash config_hash, commitment;
    uint64_t account_count;
};

static struct td_hash check_of(const struct head *head, struct td_bytes json)
{
    struct td_keccak k;
    struct td_hash check;
    td_keccak_init(&k);
    td_keccak_update(&k, head, sizeof *head);
    td_keccak_update(&k, json.ptr, json.len);
    td_keccak_final(&k, &check);
    return check;
}

static bool recall(struct node_genesis *g, const struct identity *of, struct td_bytes file)
{
    struct td_hash kept;
    struct head head;
    constexpr size_t JSON_AT = sizeof kept + sizeof head;
    if (file.len < JSON_AT)
        return false;
    memcpy(&kept, file.ptr, sizeof kept);
    memcpy(&head, file.ptr + sizeof kept, sizeof head);
    const struct td_bytes json = td_bytes_of(file.ptr + JSON_AT, file.len - JSON_AT);
    const struct td_hash check = check_of(&head, json);
    if (!td_hash_eq(&check, &kept) || memcmp(&head.of, of, sizeof *of) != 0)
        return false;
    struct node_genesis_report *report = malloc(sizeof *report);
    const bool loads = report != nullptr &&
                       node_genesis_read_text(g, report, json, NODE_GENESIS_NO_STATE) == TD_OK;
    free(report);
    if (!loads)
        return false;
    g->account_count = (uint32_t)head.account_count;
    node_genesis_set_config_hash(g, &head.config_hash);
    node_genesis_set_commitment(g, &head.commitment);
    return true;
}

/* In a home that is read-only or full, the next command only takes longer. */
static void remember(struct node_genesis *g, const struct identity *of, const char *brief)
{
    const struct head head = {*of, g->config_hash, g->state_commitment, g->account_count};
    char *text = nullptr;
    size_t len = 0;
    FILE *stream = open_memstream(&text, &len);
    if (stream == nullptr)
        return;
    g->account_count = 0;
    const bool written = node_genesis_write(g, stream) == 0;
    g->account_count = (uint32_t)head.account_count;
    if (fclose(stream) == 0 && written) {
        const struct td_bytes json = td_bytes_of(text, len);
        const struct td_hash check = check_of(&head, json);
        const struct td_bytes parts[] = {td_bytes_of(&check, sizeof check),
                                         td_bytes_of(&head, sizeof head), json};
        (void)td_file_replace_shared(brief, 0644, parts, sizeof parts / sizeof parts[0]);
    }
    free(text);
}

enum td_error node_genesis_load_brief(struct node_genesis *g, const char *path, const char *cache,
                                      const char *brief, struct node_genesis_error *error)
{
    struct stat st = {};
    size_t len = 0;
    /* Before the reading, so that a change during it makes the brief unfit. */
    const bool is_regular = stat(path, &st) == 0 && S_ISREG(st.st_mode);
    const struct identity of = {st.st_ino, (uint64_t)st.st_size, st.st_mtim, st.st_ctim};
    uint8_t *file = is_regular ? td_file_read(brief, BRIEF_BYTES_MAX, &len) : nullptr;
    const bool fits = file != nullptr && recall(g, &of, td_bytes_of(file, len));
    free(file);
    const enum td_error err = fits ? TD_OK : node_genesis_load_cached(g, path, cache, error);
    if (err == TD_OK && !fits && is_regular && node_genesis_is_large(g))
        remember(g, &of, brief);
    g->accounts = nullptr;
    return err;
}
