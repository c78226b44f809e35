#define _POSIX_C_SOURCE 200809L
/* A quote from the kernel: make an entry, write the report data to `inblob`, read `outblob`. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"
#include "services/attest/quote.h"

#define PATH_BYTES 4096u

static enum td_error fail(char why[NODE_QUOTE_WHY_BYTES], enum td_error err, const char *path,
                          const char *what)
{
    (void)snprintf(why, NODE_QUOTE_WHY_BYTES, "%.100s: %.90s", path, what);
    return err;
}

static void path_of(char out[PATH_BYTES], const char *folder, const char *name)
{
    (void)snprintf(out, PATH_BYTES, "%.4000s/tandem%s", folder, name);
}

static bool is_tdx(const char *folder)
{
    char path[PATH_BYTES];
    size_t len;
    path_of(path, folder, "/provider");
    char *name = (char *)td_file_read(path, NODE_QUOTE_BYTES_MAX, &len);
    const bool is = name != NULL && strcmp(name, "tdx_guest\n") == 0;
    free(name);
    return is;
}

/* The kernel takes the data when the file is closed. */
static bool put_data(const char *path, const uint8_t data[NODE_QUOTE_DATA_BYTES])
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool written = td_file_write_all(fd, (const char *)data, NODE_QUOTE_DATA_BYTES);
    return close(fd) == 0 && written;
}

static enum td_error exchange(struct node_quote *out, const char *folder,
                              const uint8_t data[NODE_QUOTE_DATA_BYTES],
                              char why[NODE_QUOTE_WHY_BYTES])
{
    char path[PATH_BYTES];
    struct node_quote_fields fields;
    if (!is_tdx(folder))
        return fail(why, TD_E_UNSUPPORTED, folder, "its provider is not tdx_guest");
    path_of(path, folder, "/inblob");
    if (!put_data(path, data))
        return fail(why, TD_E_IO, path, strerror(errno));
    path_of(path, folder, "/outblob");
    uint8_t *bytes = td_file_read(path, sizeof out->bytes, &out->len);
    if (bytes == NULL)
        return fail(why, TD_E_IO, path, strerror(errno));
    memcpy(out->bytes, bytes, out->len);
    free(bytes);
    if (!node_quote_read(&fields, td_bytes_of(out->bytes, out->len)))
        return fail(why, TD_E_MALFORMED, path, NODE_QUOTE_UNKNOWN);
    return memcmp(fields.data, data, sizeof fields.data) == 0
               ? TD_OK
               : fail(why, TD_E_MALFORMED, path, "a quote of other data; is another attester on?");
}

enum td_error node_quote_tsm(struct node_quote *out, const char *folder,
                             const uint8_t data[NODE_QUOTE_DATA_BYTES],
                             char why[NODE_QUOTE_WHY_BYTES])
{
    char entry[PATH_BYTES];
    path_of(entry, folder, "");
    /* A process that was killed leaves its entry behind. */
    if (mkdir(entry, 0700) != 0 && errno != EEXIST)
        return errno == ENOENT ? fail(why, TD_E_UNSUPPORTED, folder,
                                      "missing; this is no TDX guest with Linux 6.7 or later")
                               : fail(why, TD_E_IO, entry, strerror(errno));
    const enum td_error err = exchange(out, folder, data, why);
    (void)rmdir(entry);
    return err;
}
