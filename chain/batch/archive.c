#define _POSIX_C_SOURCE 200809L
#include "chain/batch/archive.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/codec.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "executor/messages.h"

#define PROOF_HEAD_BYTES 24u /* first batch, last batch, length */
/* A batch of protocol version 1: members, hash, inbox hash, header.  Later ones: units too. */
#define BATCH_BYTES (NODE_CLOSED_BYTES + 2u * TD_HASH_BYTES + BFT_HEADER_BYTES)
#define FILE_BYTES_MAX ((size_t)1 << 30)
#define PATH_BYTES 4096u

static const char *const KINDS[] = {"blocks", "batches", "certs", "proofs", "cursors"};
enum kind { BLOCKS, BATCHES, CERTS, PROOFS, CURSORS };

static void name_of(char path[PATH_BYTES], const char *dir, enum kind kind, uint64_t number,
                    const char *end)
{
    snprintf(path, PATH_BYTES, "%s/%s/%020" PRIu64 "%s", dir, KINDS[kind], number, end);
}

enum td_error node_archive_open(const char *dir)
{
    char path[PATH_BYTES];
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        return TD_E_IO;
    for (size_t i = 0; i < sizeof KINDS / sizeof KINDS[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, KINDS[i]);
        if (mkdir(path, 0700) != 0 && errno != EEXIST)
            return TD_E_IO;
    }
    return td_folder_sync(path) == 0 && td_folder_sync(dir) == 0 ? TD_OK : TD_E_IO;
}

bool node_archive_writable(char *path, size_t cap, const char *dir)
{
    const size_t count = sizeof KINDS / sizeof KINDS[0];
    for (size_t i = 0; i <= count; i++) {
        /* With the slash, a plain file is ENOTDIR. */
        snprintf(path, cap, "%s/%s%s", dir, i == 0 ? "" : KINDS[i - 1u], i == 0 ? "" : "/");
        if (access(path, R_OK | W_OK | X_OK) != 0 && errno != ENOENT)
            return false;
    }
    return true;
}

/* ---- whole files */

static enum td_error put(const char *dir, enum kind kind, uint64_t number,
                         const struct td_bytes *parts, size_t count)
{
    char path[PATH_BYTES];
    name_of(path, dir, kind, number, "");
    return td_file_replace(path, 0666, parts, count) == 0 ? TD_OK : TD_E_IO;
}

static enum td_error get(const char *dir, enum kind kind, uint64_t number, uint8_t **room,
                         size_t *len)
{
    char path[PATH_BYTES];
    name_of(path, dir, kind, number, "");
    *room = td_file_read(path, FILE_BYTES_MAX, len);
    if (*room != NULL)
        return TD_OK;
    return errno == ENOENT                     ? TD_E_NOTFOUND
           : errno == EFBIG || errno == EISDIR ? TD_E_CORRUPT
                                               : TD_E_IO;
}

/* ---- batches */

enum td_error node_archive_put_batch(const char *dir, const struct node_archive_batch *batch)
{
    uint8_t bytes[BATCH_BYTES + 1u + 8u];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    node_closed_encode(td_put_space(&w, node_closed_bytes(batch->closed.version)), &batch->closed);
    td_put_hash(&w, &batch->hash);
    td_put_hash(&w, &batch->inbox_acc);
    td_put_bytes(&w, batch->header, BFT_HEADER_BYTES);
    if (batch->closed.version != 1u)
        td_put_u64(&w, batch->native_used);
    const struct td_bytes whole = td_bytes_of(bytes, w.len);
    return put(dir, BATCHES, batch->closed.number, &whole, 1);
}

enum td_error node_archive_batch(const char *dir, uint64_t number, struct node_archive_batch *out)
{
    struct td_reader r;
    uint8_t *room;
    size_t len = 0;
    enum td_error err = get(dir, BATCHES, number, &room, &len);
    if (err != TD_OK)
        return err;
    const bool first_version = len == BATCH_BYTES;
    td_reader_init(&r, room, len);
    err = node_closed_decode(
        &out->closed, td_get_view(&r, first_version ? NODE_CLOSED_BYTES : NODE_CLOSED_BYTES_MAX));
    td_get_hash(&r, &out->hash);
    td_get_hash(&r, &out->inbox_acc);
    td_get_bytes(&r, out->header, BFT_HEADER_BYTES);
    out->native_used = first_version ? 0 : td_get_u64(&r);
    if (td_reader_finish(&r) != TD_OK || out->closed.number != number)
        err = TD_E_CORRUPT;
    free(room);
    return err;
}

enum td_error node_archive_put_cursor(const char *dir, uint64_t number, struct td_bytes cursor)
{
    return put(dir, CURSORS, number, &cursor, 1);
}

enum td_error node_archive_cursor(const char *dir, const struct node_archive_batch *batch,
                                  uint8_t out[NODE_ARCHIVE_CURSOR_BYTES_MAX], size_t *len)
{
    struct td_hash hash;
    uint8_t *room;
    const enum td_error err = get(dir, CURSORS, batch->closed.number, &room, len);
    if (err != TD_OK)
        return err;
    td_keccak256(&hash, room, *len);
    const bool good =
        *len <= NODE_ARCHIVE_CURSOR_BYTES_MAX && td_hash_eq(&hash, &batch->closed.post_state);
    if (good)
        memcpy(out, room, *len);
    free(room);
    return good ? TD_OK : TD_E_CORRUPT;
}

enum td_error node_archive_put_cert(const char *dir, uint64_t height, struct td_bytes cert)
{
    return put(dir, CERTS, height, &cert, 1);
}

enum td_error node_archive_cert(const char *dir, uint64_t height, uint8_t **room,
                                struct td_bytes *cert)
{
    size_t len = 0;
    enum td_error err = get(dir, CERTS, height, room, &len);
    *cert = td_bytes_of(*room, len);
    return err;
}

enum td_error node_archive_remove(const char *dir, const struct node_archive_batch *batch)
{
    char path[PATH_BYTES];
    name_of(path, dir, CERTS, batch->closed.last_block, "");
    if (unlink(path) != 0 && errno != ENOENT)
        return TD_E_IO;
    name_of(path, dir, CURSORS, batch->closed.number, "");
    if (unlink(path) != 0 && errno != ENOENT)
        return TD_E_IO;
    if (!td_hash_eq(&batch->closed.messages, &EXEC_MESSAGES_EMPTY[EXEC_MESSAGES_DEPTH]))
        return TD_OK;
    name_of(path, dir, BATCHES, batch->closed.number, "");
    return unlink(path) == 0 || errno == ENOENT ? TD_OK : TD_E_IO;
}

/* ---- proofs */

/* By the folder's list: what others proved leaves gaps. */
static void forget_proofs(const char *dir, uint64_t newest)
{
    char path[PATH_BYTES], *end;
    snprintf(path, sizeof path, "%s/%s", dir, KINDS[PROOFS]);
    DIR *list = newest < NODE_ARCHIVE_PROOFS ? NULL : opendir(path);
    if (list == NULL)
        return;
    for (const struct dirent *e; (e = readdir(list)) != NULL;)
        if (strtoull(e->d_name, &end, 10) <= newest - NODE_ARCHIVE_PROOFS && end != e->d_name)
            unlinkat(dirfd(list), e->d_name, 0);
    closedir(list);
}

enum td_error node_archive_put_proof(const char *dir, uint64_t first_batch, uint64_t last_batch,
                                     struct td_bytes proof)
{
    char file[PATH_BYTES], path[PATH_BYTES];
    uint8_t head[PROOF_HEAD_BYTES];
    struct td_writer w;
    if (first_batch > last_batch || last_batch - first_batch >= NODE_ARCHIVE_BLOCKS)
        return TD_E_RANGE;
    td_writer_init(&w, head, sizeof head);
    td_put_u64(&w, first_batch);
    td_put_u64(&w, last_batch);
    td_put_u64(&w, proof.len);
    const struct td_bytes parts[] = {td_bytes_of(head, w.len), proof};
    enum td_error err = put(dir, PROOFS, last_batch, parts, 2);
    name_of(file, dir, PROOFS, last_batch, "");
    for (uint64_t n = first_batch; n < last_batch && err == TD_OK; n++) {
        name_of(path, dir, PROOFS, n, "");
        unlink(path);
        if (last_batch - n < NODE_ARCHIVE_PROOFS && link(file, path) != 0)
            err = TD_E_IO;
    }
    forget_proofs(dir, last_batch);
    return err;
}

enum td_error node_archive_proof(const char *dir, uint64_t batch, uint8_t **room,
                                 struct node_archive_proof *out)
{
    struct td_reader r;
    size_t len = 0;
    enum td_error err = get(dir, PROOFS, batch, room, &len);
    if (err != TD_OK)
        return err;
    td_reader_init(&r, *room, len);
    out->first_batch = td_get_u64(&r);
    out->last_batch = td_get_u64(&r);
    out->bytes = td_get_view(&r, td_get_u64(&r));
    if (td_reader_finish(&r) == TD_OK && out->first_batch <= batch && batch <= out->last_batch)
        return TD_OK;
    free(*room);
    *room = NULL;
    return TD_E_CORRUPT;
}

/* ---- chunks */

static void chunk_path(char path[PATH_BYTES], const char *dir, const struct td_hash *hash)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, hash);
    snprintf(path, PATH_BYTES, "%s/chunks/%s", dir, text);
}

enum td_error node_archive_put_chunk(const char *dir, struct td_bytes chunk)
{
    char path[PATH_BYTES];
    struct td_hash hash;
    snprintf(path, sizeof path, "%s/chunks", dir);
    if (td_folder_make(path, NULL) != 0)
        return TD_E_IO;
    td_keccak256(&hash, chunk.ptr, chunk.len);
    chunk_path(path, dir, &hash);
    return td_file_replace(path, 0666, &chunk, 1) == 0 ? TD_OK : TD_E_IO;
}

enum td_error node_archive_chunk(const char *dir, const struct td_hash *hash, uint8_t **bytes,
                                 size_t *len)
{
    char path[PATH_BYTES];
    struct td_hash is;
    chunk_path(path, dir, hash);
    *bytes = td_file_read(path, EXEC_CHUNK_BYTES, len);
    if (*bytes == NULL)
        return errno == ENOENT ? TD_E_NOTFOUND : errno == EFBIG ? TD_E_CORRUPT : TD_E_IO;
    td_keccak256(&is, *bytes, *len);
    if (td_hash_eq(&is, hash))
        return TD_OK;
    free(*bytes);
    *bytes = NULL;
    return TD_E_CORRUPT;
}
