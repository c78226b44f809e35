#define _DEFAULT_SOURCE /* flock */
#include "services/filler/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/checksum.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "home/home.h"

#define VERSION 1u
#define SUM_BYTES 8u
#define FILE_BYTES (1u + TD_ADDR_BYTES + NODE_ORDER_BYTES + TD_HASH_BYTES + 41u + SUM_BYTES)
#define ID_DIGITS (TD_HASH_TEXT_BYTES - 1u)
#define PATH_BYTES (NODE_PATH_BYTES + TD_HASH_TEXT_BYTES + 8u)

enum { LOCATED = 1, TO_CONTRACT = 2 }; /* flags */

static void path_of(char out[PATH_BYTES], const struct filler_store *s, const struct td_hash *id,
                    const char *ending)
{
    char name[TD_HASH_TEXT_BYTES];
    td_hash_print(name, id);
    snprintf(out, PATH_BYTES, "%s/%s.%.4s", s->folder, name, ending);
}

void filler_store_init(struct filler_store *s, const struct node_cli *cli)
{
    node_cli_home_path(s->folder, cli, "fill/orders");
    s->lock = -1;
}

int filler_store_lock(struct filler_store *s, const struct node_cli *cli, FILE *err)
{
    const int code = node_home_folder(cli, err, s->folder, NULL);
    if (code != NODE_EXIT_OK)
        return code;
    s->lock = open(s->folder, O_RDONLY | O_CLOEXEC);
    if (s->lock >= 0 && flock(s->lock, LOCK_EX | LOCK_NB) == 0)
        return NODE_EXIT_OK;
    return errno == EWOULDBLOCK
               ? node_cli_fail(cli, err, NODE_EXIT_RUNNING,
                               "a filler is running in %s\nStop that one first", cli->home)
               : node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", s->folder, strerror(errno));
}

void filler_store_reset(struct filler_store *s)
{
    if (s->lock >= 0)
        close(s->lock);
    s->lock = -1;
}

/* ---- reading */

bool filler_id_parse(struct td_hash *out, const char *text, size_t text_len)
{
    size_t len;
    return td_hex_decode(out->b, TD_HASH_BYTES, &len, TD_HEX_PREFIXED, text, text_len) == TD_OK &&
           len == TD_HASH_BYTES;
}

static bool decode(struct filler_fill *out, struct td_addr *account, struct td_bytes in)
{
    struct td_reader r;
    *out = (struct filler_fill){.located = false};
    td_reader_init(&r, in.ptr, in.len);
    if (in.len != FILE_BYTES || td_get_u8(&r) != VERSION)
        return false;
    td_get_addr(&r, account);
    if (!node_order_of_publication(&out->order, td_get_view(&r, NODE_ORDER_BYTES)))
        return false;
    out->id = node_order_id(&out->order);
    td_get_hash(&r, &out->tx);
    out->stored_s = td_get_u64(&r);
    const uint8_t flags = td_get_u8(&r);
    out->located = (flags & LOCATED) != 0;
    out->to_contract = (flags & TO_CONTRACT) != 0;
    out->batch = td_get_u64(&r);
    out->index = td_get_u64(&r);
    out->failed_s = td_get_u64(&r);
    out->failure_gwei = td_get_u64(&r);
    return td_get_u64(&r) == td_checksum(td_bytes_of(in.ptr, FILE_BYTES - SUM_BYTES));
}

int filler_store_each(const struct filler_store *s, const struct node_cli *cli, FILE *err,
                      int (*each)(void *ctx, const struct filler_fill *fill,
                                  const struct td_addr *account),
                      void *ctx)
{
    int code = NODE_EXIT_OK, cause = 0;
    DIR *dir = opendir(s->folder);
    if (dir == NULL)
        return errno == ENOENT
                   ? code
                   : node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", s->folder, strerror(errno));
    for (const struct dirent *e;
         code == NODE_EXIT_OK && (e = td_folder_next(dir, &cause)) != NULL;) {
        char path[PATH_BYTES];
        struct filler_fill fill;
        struct td_addr account;
        struct td_hash id;
        size_t len;
        if (strlen(e->d_name) < ID_DIGITS || strcmp(e->d_name + ID_DIGITS, ".fill") != 0 ||
            !filler_id_parse(&id, e->d_name, ID_DIGITS))
            continue;
        path_of(path, s, &id, "fill");
        uint8_t *bytes = td_file_read(path, FILE_BYTES, &len);
        if (bytes == NULL && errno == ENOENT) /* a running filler has just removed it */
            continue;
        if (bytes == NULL && errno != EFBIG)
            code = node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", path, strerror(errno));
        else if (bytes != NULL && decode(&fill, &account, td_bytes_of(bytes, len)) &&
                 td_hash_eq(&fill.id, &id))
            code = each(ctx, &fill, &account);
        else
            code = node_cli_fail(cli, err, NODE_EXIT_CORRUPT,
                                 "%s is damaged, or of a later release\nRestore it, or give that "
                                 "fill up with `tandem fill write-off %.*s`",
                                 path, (int)ID_DIGITS, e->d_name);
        free(bytes);
    }
    closedir(dir);
    return cause == 0 ? code
                      : node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", s->folder, strerror(cause));
}

/* ---- changes */

bool filler_store_put(const struct filler_store *s, const struct filler_fill *fill,
                      const struct td_addr *account)
{
    char path[PATH_BYTES];
    uint8_t bytes[FILE_BYTES];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u8(&w, VERSION);
    td_put_addr(&w, account);
    abi_order_encode(&w, fill->order);
    td_put_hash(&w, &fill->tx);
    td_put_u64(&w, fill->stored_s);
    td_put_u8(&w, (uint8_t)((fill->located ? LOCATED : 0) | (fill->to_contract ? TO_CONTRACT : 0)));
    td_put_u64(&w, fill->batch);
    td_put_u64(&w, fill->index);
    td_put_u64(&w, fill->failed_s);
    td_put_u64(&w, fill->failure_gwei);
    td_put_u64(&w, td_checksum(td_bytes_of(bytes, w.len)));
    TD_ASSERT(w.err == TD_OK && w.len == sizeof bytes);
    const struct td_bytes content = td_bytes_of(bytes, sizeof bytes);
    path_of(path, s, &fill->id, "fill");
    return td_file_replace(path, 0644, &content, 1) == 0;
}

bool filler_store_remove(const struct filler_store *s, const struct td_hash *id)
{
    char path[PATH_BYTES];
    path_of(path, s, id, "fill");
    return unlink(path) == 0 || errno == ENOENT;
}

bool filler_store_write_off(const struct filler_store *s, const struct td_hash *id)
{
    char from[PATH_BYTES], to[PATH_BYTES];
    path_of(from, s, id, "fill");
    path_of(to, s, id, "lost");
    return td_file_rename(from, to) == 0;
}
