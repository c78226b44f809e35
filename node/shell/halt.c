#define _POSIX_C_SOURCE 200809L
#include "node/shell/halt.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/host/folder.h"

static bool path_of(char out[PATH_MAX], const struct node_shell *s)
{
    return s->o.guard_path != NULL &&
           snprintf(out, PATH_MAX, "%s.halt", s->o.guard_path) < PATH_MAX;
}

/* The name alone counts, so a disk without room for the text still keeps the halt. */
void shell_halt_store(const struct node_shell *s, enum node_code code, const char *what)
{
    char path[PATH_MAX];
    const int fd = path_of(path, s) ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (fd < 0)
        return;
    (void)dprintf(fd, "T%d %s\n", (int)code, what);
    (void)fsync(fd);
    (void)close(fd);
    (void)!td_folder_sync(path);
}

bool shell_halt_check(const struct node_shell *s, struct node_shell_error *error)
{
    char path[PATH_MAX];
    if (!path_of(path, s))
        return true;
    if (access(path, F_OK) != 0) {
        /* Opening the guard reports a folder that is none, or that may not be entered. */
        if (errno == ENOENT || errno == ENOTDIR || errno == EACCES)
            return true;
        (void)snprintf(error->text, sizeof error->text, "%.180s: %s", path, strerror(errno));
        error->exit_code = NODE_EXIT_IO;
        return false;
    }
    (void)snprintf(error->text, sizeof error->text,
                   "this node has halted for safety, and %.180s says why\nSee "
                   "docs/operate/troubleshooting.md, \"Safety halt\"",
                   path);
    error->exit_code = NODE_EXIT_SAFETY_HALT;
    return false;
}
