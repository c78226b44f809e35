#define _POSIX_C_SOURCE 200809L
#include "services/worker/setup.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "home/assets.h"
#include "prover/circuit/aggregate.h"

#define MIDNIGHT_SHA256 "1cc62978558fdc1e445cd70cfd9a86ec3c2e2151b6d74811232d37faf9133ff1"
#define DEVELOPMENT_SHA256 "6e9e01d2504924bc57be771818c300037e4f4c3f89f91d06ceefc1601b3ff7e7"
#define DOWNLOAD                                                                                   \
    "\nDownload https://srs.midnight.network/midnight-srs-2p20 (201,326,980 bytes, "               \
    "SHA-256 " MIDNIGHT_SHA256 "), and name it in --setup or prover.setup"

/* ---- the file */

/* NULL, or what is wrong with it. */
static const char *identify(struct plonk_setup *out, struct td_bytes file)
{
    char digits[TD_HASH_TEXT_BYTES];
    struct td_hash hash;
    const enum td_error err = plonk_setup_header(out, file, WRAP_LOG_ROWS);
    if (err != TD_OK)
        return err == TD_E_TRUNCATED ? "it is too short for 2^20 powers"
                                     : "it is changed, or no set-up file";
    const enum plonk_ceremony ceremony = plonk_ceremony_of(out->tau);
    if (ceremony == PLONK_UNKNOWN_CEREMONY)
        return "it is of another ceremony";
    blst_sha256(hash.b, file.ptr, file.len);
    td_hash_print(digits, &hash);
    return strcmp(digits + 2, ceremony == PLONK_MIDNIGHT ? MIDNIGHT_SHA256 : DEVELOPMENT_SHA256) ==
                   0
               ? NULL
               : "it is changed: its SHA-256 differs";
}

/* Without `work` the powers are not read. */
static enum td_error read_file(struct plonk_setup *out, const char *path,
                               const struct bls_work *work, char text[NODE_SETUP_TEXT_BYTES])
{
    size_t len;
    uint8_t *bytes = td_file_read(path, plonk_setup_bytes(WRAP_LOG_ROWS), &len);
    enum td_error err = bytes == NULL && errno != EFBIG ? TD_E_NOTFOUND : TD_E_MALFORMED;
    const char *why = bytes != NULL    ? identify(out, td_bytes_of(bytes, len))
                      : errno == EFBIG ? "it is too long for 2^20 powers"
                                       : strerror(errno);
    if (why == NULL)
        err = work != NULL ? plonk_setup_read(out, td_bytes_of(bytes, len), work) : TD_OK;
    free(bytes);
    snprintf(text, NODE_SETUP_TEXT_BYTES, "set-up %.160s: %s" DOWNLOAD, path,
             why != NULL ? why : td_error_text(err));
    return err;
}

enum td_error node_setup_open(struct node_setup *out, const struct node_cli *cli, const char *flag,
                              char text[NODE_SETUP_TEXT_BYTES])
{
    const char *name = flag != NULL ? flag : node_config_text(&cli->config, NODE_OPT_PROVER_SETUP);
    struct plonk_setup header;
    *out = (struct node_setup){.ceremony = PLONK_UNKNOWN_CEREMONY};
    if (strcmp(name, "development") == 0)
        out->ceremony = PLONK_DEVELOPMENT;
    if (out->ceremony == PLONK_DEVELOPMENT || (flag == NULL && name[0] == '\0'))
        return TD_OK;
    if (flag != NULL)
        snprintf(out->path, sizeof out->path, "%s", flag);
    else
        node_cli_path(out->path, cli, NODE_OPT_PROVER_SETUP, "");
    const enum td_error err = read_file(&header, out->path, NULL, text);
    if (err == TD_OK)
        out->ceremony = plonk_ceremony_of(header.tau);
    return err;
}

enum td_error node_setup_need(struct node_setup *out, const struct node_cli *cli, const char *flag,
                              bool development, char text[NODE_SETUP_TEXT_BYTES])
{
    const enum td_error err = node_setup_open(out, cli, flag, text);
    if (err != TD_OK || out->ceremony != PLONK_UNKNOWN_CEREMONY)
        return err;
    if (development)
        return node_setup_open(out, cli, "development", text);
    snprintf(text, NODE_SETUP_TEXT_BYTES, "pairing proofs need the set-up file" DOWNLOAD);
    return TD_E_NOTFOUND;
}

enum td_error node_setup_load(struct plonk_setup *out, const struct node_setup *setup,
                              const struct bls_work *work, char text[NODE_SETUP_TEXT_BYTES])
{
    plonk_setup_development(out, WRAP_LOG_ROWS);
    const enum td_error err =
        setup->path[0] != '\0' ? read_file(out, setup->path, work, text) : TD_OK;
    if (err != TD_OK || plonk_ceremony_of(out->tau) == setup->ceremony)
        return err;
    snprintf(text, NODE_SETUP_TEXT_BYTES, "set-up %.160s: it has been replaced", setup->path);
    return TD_E_MALFORMED;
}

/* ---- the key */

struct cached {
    struct plonk_key key;
    struct td_hash hash;
};

static bool cache_path(char out[NODE_PATH_BYTES], const struct node_setup *setup)
{
    char name[48];
    snprintf(name, sizeof name, "wrap-%s-%016" PRIx64,
             setup->ceremony == PLONK_MIDNIGHT ? "midnight" : "development",
             WRAP_STORED_KEYS.checksum);
    return node_cache_path(out, NODE_PATH_BYTES, name);
}

bool node_setup_known_key(struct plonk_key *out, const struct node_setup *setup)
{
    char path[NODE_PATH_BYTES];
    struct td_hash hash;
    size_t len = 0;
    if (setup->ceremony == PLONK_DEVELOPMENT) {
        *out = WRAP_STORED_KEYS.development;
        return true;
    }
    struct cached *found =
        cache_path(path, setup) ? (void *)td_file_read(path, sizeof *found, &len) : NULL;
    bool good = found != NULL && len == sizeof *found;
    if (good) {
        *out = found->key;
        plonk_key_hash(&hash, out);
        good = td_hash_eq(&hash, &found->hash) && plonk_ceremony_of(out->tau) == setup->ceremony;
    }
    free(found);
    return good;
}

/* Without a cache the key is derived again. */
static void store_key(const struct plonk_key *key, const struct node_setup *setup)
{
    char path[NODE_PATH_BYTES];
    struct cached entry = {.key = *key};
    const struct td_bytes bytes = td_bytes_of(&entry, sizeof entry);
    plonk_key_hash(&entry.hash, key);
    if (node_cache_path(path, sizeof path, "") && td_folder_make(path, NULL) == 0 &&
        cache_path(path, setup))
        (void)td_file_replace_shared(path, 0644, &bytes, 1);
}

static enum td_error derive(struct plonk_key *out, const struct node_setup *setup,
                            struct plonk_job job, char text[NODE_SETUP_TEXT_BYTES])
{
    struct plonk_setup powers;
    struct prv_aggregation circuits;
    struct plonk_table table;
    uint32_t rows;
    enum td_error err = node_setup_load(&powers, setup, &job.work, text);
    if (err != TD_OK)
        return err;
    job.setup = &powers;
    err = prv_aggregation_init(&circuits, NULL, job.work.arena);
    if (err == TD_OK)
        err = wrap_table_of(&table, &rows, &circuits.keys[PRV_CIRCUIT_OUTER],
                            &(struct td_p2_digest){{{0}}}, (struct td_bytes){0}, job.work.arena);
    if (err == TD_OK)
        err = wrap_checksum(&table) == WRAP_STORED_KEYS.checksum ? plonk_key_of(out, &table, &job)
                                                                 : TD_E_CORRUPT;
    if (err == TD_OK)
        store_key(out, setup);
    snprintf(text, NODE_SETUP_TEXT_BYTES, "the wrap's key: %s",
             err == TD_E_CORRUPT ? "its circuit has changed; run `make keys`" : td_error_text(err));
    return err;
}

enum td_error node_setup_derive_key(struct plonk_key *out, const struct node_setup *setup,
                                    const struct plonk_job *job, char text[NODE_SETUP_TEXT_BYTES])
{
    struct td_arena arena;
    if (job != NULL)
        return derive(out, setup, *job, text);
    struct td_pool *pool = td_pool_new(td_processor_count() - 1);
    if (td_mem_arena_new(&arena, WRAP_ARENA_BYTES) == TD_OK) /* else it is empty */
        td_mem_arena_dense(&arena);
    const enum td_error err =
        derive(out, setup, (struct plonk_job){.work = {prv_path_best(), pool, &arena}}, text);
    td_mem_arena_free(&arena);
    td_pool_free(pool);
    return err;
}

enum td_error node_setup_key(struct plonk_key *out, const struct node_setup *setup, FILE *progress,
                             char text[NODE_SETUP_TEXT_BYTES])
{
    if (node_setup_known_key(out, setup))
        return TD_OK;
    fputs("deriving the wrap's key from the set-up (minutes, once)\n", progress);
    fflush(progress);
    return node_setup_derive_key(out, setup, NULL, text);
}

int node_setup_exit(const struct node_cli *cli, FILE *to, enum td_error err, const char *text)
{
    const int code = err == TD_E_NOTFOUND    ? NODE_EXIT_NO_INPUT
                     : err == TD_E_MALFORMED ? NODE_EXIT_CONFIG
                                             : NODE_EXIT_PROVER;
    return err == TD_OK ? NODE_EXIT_OK : node_cli_fail(cli, to, code, "%s", text);
}
