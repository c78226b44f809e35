/* The form of the chain database, and what a large state needs. */
#include "chain/blocks/form.h"

#include <inttypes.h>

#include "cli/doctor/doctor_internal.h"
#include "storage/files_leftover.h"

/* A snapshot hashes and writes every leaf.  This many for each block are the default interval's
 * cost at the size where a state counts as large. */
#define SNAPSHOT_LEAVES_A_BLOCK 4096u
#define SNAPSHOT_LEAVES_MAX 200000000u /* chain/snapshot/make.h */

struct strays {
    uint64_t own_id, leftover_id, count, bytes;
    char example[64];
};

static void count_stray(void *ctx, const struct store_files_entry *e)
{
    struct strays *s = ctx;
    if (e->id != 0 && (e->id == s->own_id || e->id == s->leftover_id))
        return;
    s->count++;
    s->bytes += e->bytes;
    (void)snprintf(s->example, sizeof s->example, "%s", e->name);
}

static void check_strays(struct doctor *d, const struct store_files *files, const char *path)
{
    struct strays s = {.own_id = files->id};
    struct store_leftover left;
    if (store_leftover_find(&left, path) && left.files.id != files->id) {
        s.leftover_id = left.files.id;
        doctor_say(d, "page files", DOCTOR_WARN,
                   "a conversion has not ended. Leave its files in %s: the node's next start "
                   "deletes those that it does not need",
                   files->folder);
    }
    store_files_each(files, count_stray, &s);
    if (s.count == 0)
        return;
    char own[64] = "";
    if (files->id != 0)
        (void)snprintf(own, sizeof own, "; keep %016" PRIx64 "-*", files->id);
    doctor_say(d, "page files", DOCTOR_WARN,
               "%s has files that are not this database's, such as %s (%" PRIu64 " in all, %" PRIu64
               " MiB). Move them to their database, or delete them if it is gone%s",
               files->folder, s.example, s.count, s.bytes >> 20, own);
}

static void check_snapshots(struct doctor *d, uint64_t leaves)
{
    const uint64_t blocks =
        (uint64_t)node_config_number(&d->cli.config, NODE_OPT_STORAGE_SNAPSHOT_BLOCKS);
    if (blocks == 0 || leaves < NODE_FORM_LARGE)
        return;
    if (leaves > SNAPSHOT_LEAVES_MAX)
        doctor_say(d, "snapshots", DOCTOR_WARN,
                   "they may fail beyond 200 million leaves; start new nodes from a backup");
    if (leaves / SNAPSHOT_LEAVES_A_BLOCK > blocks) /* doubled, so that it lasts */
        doctor_say(d, "snapshots", DOCTOR_WARN,
                   "each reads all %" PRIu64 " leaves; set storage.snapshot_blocks = %" PRIu64,
                   leaves, leaves / SNAPSHOT_LEAVES_A_BLOCK * 2u);
}

void doctor_check_form(struct doctor *d, const char *path, struct store_chain_reader *reader)
{
    struct node_form form = {.leaves = 0};
    /* The check of the database has reported what cannot be read. */
    if (reader != NULL ? node_form_read(&form, reader, path) != TD_OK
                       : !store_files_locate(&form.files, path))
        return;
    if (form.files.id != 0)
        doctor_say(d, "state", DOCTOR_PASS, "%" PRIu64 " leaves in the page log, %s", form.leaves,
                   form.files.folder);
    else if (form.should_convert && node_config_number(&d->cli.config, NODE_OPT_STORAGE_FORM) == 0)
        doctor_say(d, "state", DOCTOR_WARN,
                   "a database of this size is faster as a page log; stop the node, and run "
                   "`tandem db convert --to log`");
    check_strays(d, &form.files, path);
    check_snapshots(d, form.leaves);
}
