#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/keys/keystore.h"

static enum td_error system_error(struct node_keystore_error *error, enum td_error err,
                                  const char *what)
{
    snprintf(error->text, sizeof error->text, "%s: %s", what, strerror(errno));
    return err;
}

enum td_error node_keystore_write(const char *path, const char *json, size_t len,
                                  struct node_keystore_error *error)
{
    error->text[0] = '\0';
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return system_error(error, errno == EEXIST ? TD_E_EXISTS : TD_E_IO, "create");
    const char *step = fchmod(fd, S_IRUSR | S_IWUSR) != 0  ? "chmod" /* whatever the umask was */
                       : !td_file_write_all(fd, json, len) ? "write"
                       : fsync(fd) != 0                    ? "fsync"
                                                           : NULL;
    enum td_error err = step == NULL ? TD_OK : system_error(error, TD_E_IO, step);
    if (close(fd) != 0 && err == TD_OK)
        err = system_error(error, TD_E_IO, "close");
    if (err == TD_OK && td_folder_sync(path) != 0)
        err = system_error(error, TD_E_IO, "fsync of the folder");
    if (err != TD_OK)
        unlink(path);
    return err;
}
