#define _POSIX_C_SOURCE 200809L
#include "node/signer/halt.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "common/exit_codes.h"

static bool path_of(char out[PATH_MAX], const char *guard)
{
    return guard != NULL && snprintf(out, PATH_MAX, "%s.halt", guard) < PATH_MAX;
}

/* The name alone counts, so a disk without room for the text still keeps the halt. */
void node_halt_store(const char *guard, const char *cause)
{
    char path[PATH_MAX];
    const int fd = path_of(path, guard) ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (fd < 0)
        return;
    (void)dprintf(fd, "%s\n", cause);
    (void)fsync(fd);
    (void)close(fd);
    (void)!td_folder_sync(path);
}

int node_halt_check(const char *guard, char *text, size_t cap)
{
    char path[PATH_MAX];
    if (!path_of(path, guard))
        return NODE_EXIT_OK;
    if (access(path, F_OK) != 0) {
        /* Opening the guard reports a folder that is none, or that may not be entered. */
        if (errno == ENOENT || errno == ENOTDIR || errno == EACCES)
            return NODE_EXIT_OK;
        (void)snprintf(text, cap, "%.180s: %s", path, strerror(errno));
        return NODE_EXIT_IO;
    }
    (void)snprintf(text, cap,
                   "this home has halted for safety, and %.180s says why\nSee "
                   "docs/operate/troubleshooting.md, \"Safety halt\"",
                   path);
    return NODE_EXIT_SAFETY_HALT;
}
