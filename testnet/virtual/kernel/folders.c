/* Calls that change a folder.  Until the folder is synced, a power cut can undo them. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "testnet/virtual/kernel/kernel_internal.h"

/* A path, and the descriptor of the folder that it starts from. */
struct place {
    int folder;
    const char *path;
};

/* Returns the call's first or second path.  `is_at`: each has a folder before it. */
static struct place place_of(struct simk_call *c, bool is_at, size_t index)
{
    const struct place p = is_at ? (struct place){(int)c->a[2u * index].n, c->a[2u * index + 1u].p}
                                 : (struct place){AT_FDCWD, c->a[index].p};
    simk_sum_text(c, p.path);
    return p;
}

/* Returns 0 if nothing on the disk has that name. */
static uint32_t inode_at(struct place p)
{
    struct stat about;
    return SYS(newfstatat, p.folder, p.path, &about, AT_SYMLINK_NOFOLLOW) == 0
               ? simk_inode_of(&about)
               : 0;
}

static void entry_of(struct simk_entry *out, struct place p)
{
    char parent[SIMK_PATH_BYTES];
    struct stat about;
    size_t end = strnlen(p.path, sizeof parent - 2u), begin;
    while (end > 1 && p.path[end - 1u] == '/')
        end--;
    for (begin = end; begin > 0 && p.path[begin - 1u] != '/';)
        begin--;
    memcpy(parent, p.path, begin);
    memcpy(parent + begin, ".", 2);
    out->folder = SYS(newfstatat, p.folder, parent, &about, 0) == 0 ? simk_inode_of(&about) : 0;
    (void)simk_format(out->name, sizeof out->name, "%.*s", (int)(end - begin), p.path + begin);
}

static void touch_folder_of(struct place p)
{
    struct simk_entry entry;
    entry_of(&entry, p);
    simk_touch(entry.folder);
}

/* ---- the list of changes */

/* Returns the new change, which is the last of the list. */
static struct simk_change *add_change(void)
{
    while (simk->change_count > 0 && simk->now_ns - simk->changes[0].time_ns > SIMK_WRITEBACK_NS)
        simk_change_drop(0, SIMK_DISK);
    if (simk->change_count == SIMK_CHANGES_MAX)
        simk_stop(SIMK_UNSUPPORTED, "more than %u changes of folders are not synced",
                  SIMK_CHANGES_MAX);
    struct simk_change *change = &simk->changes[simk->change_count++];
    *change = (struct simk_change){.machine = simk_process()->machine,
                                   .number = ++simk->changes_made,
                                   .time_ns = simk->now_ns};
    return change;
}

static void keep_file(struct simk_change *change, struct place p)
{
    char kept[SIMK_FILE_BYTES];
    const uint32_t inode = inode_at(p);
    simk_kept_path(kept, SIMK_DISK, change->number);
    if (inode != 0 && SYS(linkat, p.folder, p.path, AT_FDCWD, kept, 0) == 0) {
        change->kept_inode = inode;
        simk->inodes[inode].kept++;
    }
}

void simk_note_creation(int folder, const char *path, uint32_t inode)
{
    touch_folder_of((struct place){folder, path});
    if (!simk_is_fragile(path))
        return;
    struct simk_change *change = add_change();
    change->inode = inode;
    entry_of(&change->to, (struct place){folder, path});
}

void simk_folder_synced(uint32_t inode)
{
    for (uint32_t i = simk->change_count; i-- > 0;) {
        const struct simk_change *change = &simk->changes[i];
        const uint32_t folder = change->to.folder != 0 ? change->to.folder : change->from.folder;
        if (inode == 0 || folder == inode)
            simk_change_drop(i, SIMK_DISK);
    }
}

/* ---- the calls */

static long fault_at(struct simk_call *c, enum simk_site site, struct place p, bool grows)
{
    char pattern[SIMK_FILE_BYTES];
    if (!simk_is_fragile(p.path))
        return 0;
    simk_file_pattern(pattern, p.path);
    return simk_fault_at(c, site, pattern, grows);
}

static long create(struct simk_call *c, enum simk_site site, struct place p)
{
    long result = p.path != NULL && inode_at(p) == 0 ? fault_at(c, site, p, true) : 0;
    if (result == 0)
        result = simk_call_pass(c);
    const uint32_t inode = result == 0 ? inode_at(p) : 0;
    if (inode != 0) {
        simk_name_inode(inode, p.path);
        simk_note_creation(p.folder, p.path, inode);
    }
    return result;
}

long simk_call_make(struct simk_call *c)
{
    return create(c, SIMK_AT_OPEN,
                  place_of(c, c->number == SYS_mkdirat || c->number == SYS_mknodat, 0));
}

long simk_call_symlink(struct simk_call *c)
{
    return create(c, SIMK_AT_OPEN,
                  c->number == SYS_symlink ? place_of(c, false, 1)
                                           : (struct place){(int)c->a[1].n, c->a[2].p});
}

long simk_call_link(struct simk_call *c)
{
    return create(c, SIMK_AT_RENAME, place_of(c, c->number == SYS_linkat, 1));
}

/* Makes the call, and keeps the change if it succeeds. */
static long finish(struct simk_call *c, struct place removed, bool has_change)
{
    const long result = simk_call_pass(c);
    if (result == 0)
        touch_folder_of(removed);
    if (has_change && result != 0)
        simk_change_drop(simk->change_count - 1u, SIMK_DISK);
    return result;
}

long simk_call_rename(struct simk_call *c)
{
    const struct place from = place_of(c, c->number != SYS_rename, 0);
    const struct place to = place_of(c, c->number != SYS_rename, 1);
    const uint32_t inode = inode_at(from);
    const bool is_fragile = inode != 0 && simk_is_fragile(to.path);
    if (c->number == SYS_renameat2 && (c->a[4].n & ~RENAME_NOREPLACE) != 0)
        return -EINVAL; /* as on a file system that cannot exchange two names */
    long result = is_fragile ? fault_at(c, SIMK_AT_RENAME, to, false) : 0;
    if (result != 0)
        return result;
    if (is_fragile) {
        struct simk_change *change = add_change();
        change->inode = inode;
        entry_of(&change->from, from);
        entry_of(&change->to, to);
        keep_file(change, to);
    }
    result = finish(c, from, is_fragile);
    if (result == 0 && inode != 0) {
        simk_name_inode(inode, to.path);
        touch_folder_of(to);
    }
    return result;
}

long simk_call_unlink(struct simk_call *c)
{
    const struct place p = place_of(c, c->number == SYS_unlinkat, 0);
    const bool is_fragile = simk_is_fragile(p.path) && inode_at(p) != 0;
    const long failed = is_fragile ? fault_at(c, SIMK_AT_UNLINK, p, false) : 0;
    if (failed != 0)
        return failed;
    if (is_fragile) {
        struct simk_change *change = add_change();
        entry_of(&change->from, p);
        keep_file(change, p);
    }
    return finish(c, p, is_fragile);
}
