#define _POSIX_C_SOURCE 200809L
#include "tests/bench/file_cache.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/files.h"

#define FILES_MAX 1024u
#define AHEAD_BYTES ((size_t)512 << 10)  /* the system reads no more for one request */
#define RESERVED_BYTES ((size_t)1 << 36) /* address space for a file to grow in */

/* The first is the database, which stays open: closing it would drop SQLite's locks. */
static struct file {
    uint64_t number;
    int fd;
    uint8_t *map; /* NULL: unused */
    size_t locked;
} files[FILES_MAX];

static void need(bool good)
{
    if (!good) {
        perror("the file cache cannot be set; check `ulimit -l`");
        _exit(1);
    }
}

static void add(struct file *f, const char *path, uint64_t number)
{
    *f = (struct file){.number = number, .fd = open(path, O_RDONLY)};
    f->map = mmap(NULL, RESERVED_BYTES, PROT_READ, MAP_SHARED, f->fd, 0);
    need(f->map != MAP_FAILED);
    /* Single pages, as a node's reads leave them: larger units would be written back whole. */
    (void)posix_madvise(f->map, RESERVED_BYTES, POSIX_MADV_RANDOM);
}

static void add_new(void *folder, const struct store_files_entry *e)
{
    char path[STORE_FILES_PATH_BYTES];
    struct file *unused = NULL;
    for (struct file *f = files + 1; f < files + FILES_MAX; f++) {
        if (f->map != NULL && f->number == e->number)
            return;
        unused = f->map == NULL ? f : unused;
    }
    need(unused != NULL);
    (void)snprintf(path, sizeof path, "%s/%.40s", (const char *)folder, e->name);
    add(unused, path, e->number);
}

static void lock(struct file *f, size_t bytes)
{
    for (size_t at = f->locked; at < bytes; at += AHEAD_BYTES)
        (void)posix_fadvise(f->fd, (off_t)at, AHEAD_BYTES, POSIX_FADV_WILLNEED);
    need(bytes <= f->locked || mlock(f->map + f->locked, bytes - f->locked) == 0);
    f->locked = bytes;
}

void file_cache_set(const char *path, bool warm)
{
    struct store_files log;
    struct stat st;
    need(store_files_locate(&log, path));
    if (files[0].map == NULL)
        add(&files[0], path, 0);
    store_files_each(&log, add_new, log.folder);
    for (struct file *f = files; f < files + FILES_MAX; f++) {
        if (f->map == NULL)
            continue;
        need(fstat(f->fd, &st) == 0);
        if (st.st_nlink == 0) {
            need(munmap(f->map, RESERVED_BYTES) == 0 && close(f->fd) == 0);
            f->map = NULL;
        } else if (warm) {
            lock(f, (size_t)st.st_size);
        } else {
            (void)posix_fadvise(f->fd, 0, 0, POSIX_FADV_DONTNEED);
        }
    }
}
