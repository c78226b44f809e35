#define _POSIX_C_SOURCE 200809L
#include "chain/batch/evictions.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/codec.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/folder.h"

#define SET_BYTES 8u

/* Of the folder itself if `validator` is NULL. */
static const char *path_of(char out[PATH_MAX], const char *dir, enum node_evictions_folder folder,
                           const struct td_addr *validator)
{
    char name[TD_ADDR_TEXT_BYTES] = "";
    if (validator != NULL)
        td_addr_print(name, validator);
    if (snprintf(out, PATH_MAX, "%s/%s%s%s", dir,
                 folder == NODE_EVICTIONS_ORDERED ? "absent" : "evictions",
                 validator != NULL ? "/" : "", name) >= PATH_MAX)
        out[0] = '\0';
    return out;
}

static int begin(struct td_file_draft *draft, const char *dir, enum node_evictions_folder folder,
                 const struct td_addr *validator)
{
    char path[PATH_MAX];
    if (td_folder_make(path_of(path, dir, folder, NULL), NULL) != 0)
        return -1;
    return td_file_begin(draft, path_of(path, dir, folder, validator), 0600);
}

int node_evictions_order(const char *dir, const struct td_addr *validator)
{
    struct td_file_draft draft;
    if (begin(&draft, dir, NODE_EVICTIONS_ORDERED, validator) != 0)
        return -1;
    return td_file_commit(&draft, TD_FILE_SYNCED);
}

int node_evictions_put(const char *dir, const struct td_addr *validator,
                       const struct node_eviction *eviction)
{
    struct td_file_draft draft;
    uint8_t set[SET_BYTES];
    struct td_writer w;
    if (begin(&draft, dir, NODE_EVICTIONS_SIGNED, validator) != 0)
        return -1;
    td_writer_init(&w, set, sizeof set);
    td_put_u64(&w, eviction->set);
    (void)fwrite(set, 1, sizeof set, draft.stream); /* the commit reports write errors */
    (void)fwrite(eviction->signatures, TD_SIG_BYTES, eviction->count, draft.stream);
    return td_file_commit(&draft, TD_FILE_UNSYNCED);
}

bool node_evictions_get(const char *dir, const struct td_addr *validator, struct node_eviction *out)
{
    char path[PATH_MAX];
    struct td_reader r;
    size_t len;
    uint8_t *bytes = td_file_read(path_of(path, dir, NODE_EVICTIONS_SIGNED, validator),
                                  SET_BYTES + sizeof out->signatures, &len);
    if (bytes == NULL)
        return false;
    td_reader_init(&r, bytes, len);
    out->set = td_get_u64(&r);
    out->count = (uint32_t)(len / TD_SIG_BYTES);
    for (uint32_t i = 0; i < out->count; i++)
        td_get_sig(&r, &out->signatures[i]);
    const bool whole = td_reader_finish(&r) == TD_OK && out->count > 0;
    free(bytes);
    return whole;
}

uint32_t node_evictions_list(const char *dir, enum node_evictions_folder folder,
                             struct td_addr out[BFT_SIGNERS_MAX])
{
    char path[PATH_MAX];
    uint32_t count = 0;
    DIR *files = opendir(path_of(path, dir, folder, NULL));
    if (files == NULL)
        return 0;
    for (const struct dirent *e; count < BFT_SIGNERS_MAX && (e = readdir(files)) != NULL;)
        if (td_addr_parse(&out[count], e->d_name, strlen(e->d_name)) == TD_OK)
            count++;
    (void)closedir(files);
    return count;
}

void node_evictions_remove(const char *dir, enum node_evictions_folder folder,
                           const struct td_addr *validator)
{
    char path[PATH_MAX];
    (void)unlink(path_of(path, dir, folder, validator));
}
