#define _POSIX_C_SOURCE 200809L
#include "home/home.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "base/host/secret.h"
#include "chain/genesis/brief.h"
#include "chain/genesis/commitment.h"
#include "common/exit_codes.h"
#include "consensus/guard.h"
#include "home/token.h"
#include "p2p/net.h"

#define TRANSPORT_TEXT_BYTES 64u

/* ---- folders and files */

int node_home_folder(const struct node_cli *cli, FILE *err, const char *path, bool *made)
{
    if (td_folder_make(path, made) == 0)
        return NODE_EXIT_OK;
    if (errno == ENOTDIR)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE,
                             "%s, or a part of that path, is there and is no folder; move it away",
                             path);
    return node_cli_fail(cli, err, td_errno_may_pass(errno) ? NODE_EXIT_IO : NODE_EXIT_CANT_CREATE,
                         "cannot create the folder %s: %s", path, strerror(errno));
}

int node_home_database_exit(enum td_error e)
{
    switch ((unsigned)e) {
    case TD_E_NOTFOUND:
        return NODE_EXIT_NO_INPUT;
    case TD_E_CORRUPT:
        return NODE_EXIT_CORRUPT;
    case TD_E_RANGE:
    case TD_E_UNSUPPORTED:
        return NODE_EXIT_CONFIG;
    case TD_E_EXISTS:
        return NODE_EXIT_CANT_CREATE;
    case TD_E_BUSY:
        return NODE_EXIT_RUNNING;
    default:
        return NODE_EXIT_IO;
    }
}

int node_home_database(const struct node_cli *cli, FILE *err, char out[NODE_PATH_BYTES])
{
    char folder[NODE_PATH_BYTES], usual[NODE_PATH_BYTES];
    node_cli_path(out, cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    node_cli_home_path(usual, cli, "data/chain.db");
    node_cli_home_path(folder, cli, "data");
    return strcmp(out, usual) == 0 && access(cli->home, F_OK) == 0
               ? node_home_folder(cli, err, folder, NULL)
               : NODE_EXIT_OK;
}

enum td_error node_home_write(const char *path, const char *text, size_t len, unsigned mode)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, (mode_t)mode);
    if (fd < 0)
        return errno == EEXIST ? TD_E_EXISTS : TD_E_IO;
    bool good = td_file_write_all(fd, text, len) && fsync(fd) == 0;
    int kept = errno;
    if (close(fd) != 0 && good) {
        kept = errno;
        good = false;
    }
    if (good && td_folder_sync(path) != 0) {
        kept = errno;
        good = false;
    }
    if (!good)
        unlink(path);
    errno = kept;
    return good ? TD_OK : TD_E_IO;
}

/* What a validator signs says that the block is on its disk.  [P-10.1] */
int node_home_options(const struct node_cli *cli, FILE *err)
{
    const struct node_config *c = &cli->config;
    const char *external = node_config_text(c, NODE_OPT_P2P_EXTERNAL_ADDRESS);
    char host[P2P_HOST_BYTES_MAX + 1u];
    uint16_t port;
    if (external[0] != '\0' &&
        (!p2p_socket_parse(external, host, &port) || p2p_host_scope(host) == P2P_SCOPE_NONE))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "p2p.external_address = \"%.140s\" is no address that peers can dial\n"
                             "Name this node's public address, or leave it empty if it has none",
                             external);
    if (node_config_count(c, NODE_OPT_P2P_RELAYS) > P2P_RELAYS_MAX)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "p2p.relays has more than %u addresses\n"
                             "List only the proxies that connect to this node",
                             P2P_RELAYS_MAX);
    if (node_config_text(c, NODE_OPT_SIGNER_REMOTE)[0] != '\0' &&
        strcmp(node_config_text(c, NODE_OPT_NODE_ROLE), "validator") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "signer.remote is set, but a follower signs nothing\n"
                             "Remove it, or set node.role = \"validator\"");
    if (node_config_boolean(c, NODE_OPT_STORAGE_ARCHIVE) &&
        node_config_number(c, NODE_OPT_STORAGE_PRUNE) != 0)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "storage.archive needs the blocks that storage.prune would remove\n"
                             "Set storage.prune = 0, or storage.archive = false");
    if (node_config_number(c, NODE_OPT_STORAGE_SYNCHRONOUS) == 0 ||
        strcmp(node_config_text(c, NODE_OPT_NODE_ROLE), "validator") != 0)
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "storage.synchronous = \"normal\" is for followers: a power loss may take "
                         "back blocks that a validator voted for\n"
                         "Take \"full\", or node.role = \"follower\"");
}

static int load_era(const struct node_cli *cli, FILE *err, struct node_genesis *g)
{
    char path[NODE_PATH_BYTES], why[200];
    node_cli_home_path(path, cli, NODE_ERA_FILE);
    const enum td_error e = node_era_load(&g->era, path, &g->genesis_hash, why);
    if (e == TD_OK || e == TD_E_NOTFOUND)
        return NODE_EXIT_OK;
    node_genesis_free(g);
    if (e == TD_E_IO)
        return node_cli_fail(cli, err, NODE_EXIT_IO, "cannot read %s: %s", path, why);
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "%s: %s\nRemove it; `tandem start` reads the era from L1 again", path,
                         why);
}

static int load_genesis(const struct node_cli *cli, FILE *err, struct node_genesis *g,
                        bool is_brief)
{
    char path[NODE_PATH_BYTES], cache[NODE_PATH_BYTES], brief[NODE_PATH_BYTES];
    struct node_genesis_error why;
    node_cli_home_path(path, cli, "genesis.json");
    node_cli_home_path(cache, cli, NODE_COMMITMENT_FILE);
    node_cli_home_path(brief, cli, NODE_BRIEF_FILE);
    const enum td_error e = is_brief ? node_genesis_load_brief(g, path, cache, brief, &why)
                                     : node_genesis_load_cached(g, path, cache, &why);
    if (e == TD_OK)
        return load_era(cli, err, g);
    if (e == TD_E_NOTFOUND)
        return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT,
                             "no genesis at %s\nGet the chain's file, then: tandem init --home %s "
                             "--genesis FILE",
                             path, cli->home);
    return node_cli_fail(cli, err, e == TD_E_IO ? NODE_EXIT_IO : NODE_EXIT_CONFIG, "%s", why.text);
}

int node_home_genesis(const struct node_cli *cli, FILE *err, struct node_genesis *g)
{
    return load_genesis(cli, err, g, false);
}

int node_home_genesis_brief(const struct node_cli *cli, FILE *err, struct node_genesis *g)
{
    return load_genesis(cli, err, g, true);
}

/* ---- keys */

bool node_key_name_good(const char *name)
{
    size_t len = strlen(name);
    if (len == 0 || len > NODE_KEY_NAME_MAX || name[0] == '.' || name[0] == '-')
        return false;
    return strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") == len;
}

void node_home_key_path(char out[NODE_PATH_BYTES], const struct node_cli *cli, const char *name)
{
    char file[sizeof "keys/.json" + NODE_KEY_NAME_MAX];
    snprintf(file, sizeof file, "keys/%.*s.json", (int)NODE_KEY_NAME_MAX, name);
    node_cli_home_path(out, cli, file);
}

void node_home_key_look(struct node_key_file *out, const char *path)
{
    char text[NODE_KEYSTORE_BYTES_MAX];
    size_t len = 0;
    const char *base = strrchr(path, '/');
    memset(out, 0, sizeof *out);
    snprintf(out->path, sizeof out->path, "%s", path);
    if (node_token_is_uri(path)) {
        node_home_token_look(out, path);
        return;
    }
    base = base == NULL ? path : base + 1;
    size_t name = strlen(base);
    if (name > 5 && strcmp(base + name - 5, ".json") == 0)
        name -= 5;
    snprintf(out->name, sizeof out->name, "%.*s", (int)name, base);
    out->status = node_keystore_read(text, &len, &out->error, path);
    if (out->status == TD_OK) {
        out->status = node_keystore_address(&out->addr, &out->error, td_bytes_of(text, len));
        out->unnamed = out->status == TD_E_NOTFOUND;
        out->status = out->unnamed ? TD_E_MALFORMED : out->status;
    }
    td_secret_wipe(text, sizeof text);
    out->readable = out->status == TD_OK;
}

static int by_name(const void *a, const void *b)
{
    const struct node_key_file *x = a, *y = b;
    return strcmp(x->name, y->name);
}

int node_home_keys(const struct node_cli *cli, FILE *err, struct node_key_file *files, size_t cap,
                   size_t *out_count)
{
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES], name[NODE_KEY_NAME_MAX + 1u];
    size_t count = 0;
    node_cli_home_path(folder, cli, "keys");
    DIR *d = opendir(folder);
    int cause = d != NULL || errno == ENOENT || errno == ENOTDIR ? 0 : errno;
    for (const struct dirent *e;
         d != NULL && count < cap && (e = td_folder_next(d, &cause)) != NULL;) {
        size_t len = strlen(e->d_name);
        if (len <= 5 || len - 5 > NODE_KEY_NAME_MAX || strcmp(e->d_name + len - 5, ".json") != 0)
            continue;
        snprintf(name, sizeof name, "%.*s", (int)(len - 5), e->d_name);
        if (!node_key_name_good(name))
            continue;
        node_home_key_path(path, cli, name);
        node_home_key_look(&files[count++], path);
    }
    if (d != NULL)
        closedir(d);
    if (count > 1)
        qsort(files, count, sizeof *files, by_name);
    *out_count = count;
    return cause == 0
               ? NODE_EXIT_OK
               : node_cli_fail(cli, err, cause == EACCES ? NODE_EXIT_KEY_ACCESS : NODE_EXIT_IO,
                               "cannot read the folder %s: %s", folder, strerror(cause));
}

int node_home_key_fail(const struct node_cli *cli, FILE *err, const struct node_key_file *f)
{
    if (node_token_is_uri(f->path))
        return node_home_token_fail(cli, err, f->path, f->status, f->error.text);
    if (f->status == TD_E_NOTFOUND)
        return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT,
                             "no key at %s\nCorrect the name, or put the key's backup there",
                             f->path);
    return node_cli_fail(cli, err,
                         f->status == TD_E_RANGE ? NODE_EXIT_KEY_ACCESS
                         : f->status == TD_E_IO  ? NODE_EXIT_IO
                                                 : NODE_EXIT_CONFIG,
                         "%s: %s", f->path, f->error.text);
}

/* A new key would be another validator, and the old one must not sign in two places. */
static int key_lost(const struct node_cli *cli, FILE *err, const char *path)
{
    return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT,
                         "no key at %s, but the sign guard of one is here\nUnless the validator "
                         "has moved to another machine, put the key's backup there, with mode "
                         "0600\nWithout a backup, see docs/operate/troubleshooting.md, \"Lost "
                         "validator key\"",
                         path);
}

static int no_key(const struct node_cli *cli, FILE *err)
{
    char path[NODE_PATH_BYTES];
    node_home_key_path(path, cli, NODE_KEY_VALIDATOR);
    if (node_config_text(&cli->config, NODE_OPT_SIGNER_REMOTE)[0] != '\0')
        return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT,
                             "the validator key is at the remote signer that signer.remote names\n"
                             "Run this in the signer's home");
    if (node_home_has_guard(cli))
        return key_lost(cli, err, path);
    return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT,
                         "no key in %s/keys\nFor a new validator: tandem init --validator --home "
                         "%s\nFor one that exists, see docs/operate/move.md",
                         cli->home, cli->home);
}

/* Only the guard knows which of them has signed here. */
static int several_keys(const struct node_cli *cli, FILE *err, const struct node_key_file *files,
                        size_t count)
{
    static const struct td_hash ANY;
    char guard[NODE_PATH_BYTES];
    struct store_error ignored;
    const char *name = "NAME";
    node_home_guard_path(guard, cli);
    for (size_t i = 0; i < count; i++) {
        const enum td_error e = node_home_guard_rebind(guard, &files[i].addr, &ANY, true, &ignored);
        if (e == TD_OK || e == TD_E_EXISTS)
            name = files[i].name;
    }
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "%zu keys in %s/keys, and none is named\nName the validator's: tandem "
                         "init --signer.keystore keys/%s.json --home %s",
                         count, cli->home, name, cli->home);
}

static bool is_l1_keystore(const struct node_cli *cli, const char *file)
{
    char path[NODE_PATH_BYTES];
    struct stat a, b;
    node_cli_path(path, cli, NODE_OPT_L1_KEYSTORE, "");
    return stat(path, &a) == 0 && stat(file, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

static int default_key(const struct node_cli *cli, FILE *err, struct node_key_file *out)
{
    struct node_key_file *files = calloc(NODE_KEYS_MAX, sizeof *files);
    TD_ASSERT(files != NULL);
    size_t count, candidates = 0;
    const int listed = node_home_keys(cli, err, files, NODE_KEYS_MAX, &count);
    for (size_t i = 0; i < count; i++) {
        const bool usual = strcmp(files[i].name, NODE_KEY_VALIDATOR) == 0;
        if (!usual && count > 1 && is_l1_keystore(cli, files[i].path))
            continue;
        *out = files[i];
        candidates = usual ? 1 : candidates + 1;
        if (usual)
            break;
    }
    const int code = listed != NODE_EXIT_OK ? listed
                     : candidates == 1      ? NODE_EXIT_OK
                     : candidates == 0      ? no_key(cli, err)
                                            : several_keys(cli, err, files, count);
    free(files);
    return code;
}

/* Make sure that file->addr is known: a keystore that names no address has to be opened for it. */
static int identify(const struct node_cli *cli, FILE *err, struct node_key_file *file,
                    const char *password_file)
{
    struct td_secp_key key;
    if (!file->unnamed)
        return file->readable ? NODE_EXIT_OK : node_home_key_fail(cli, err, file);
    const int code = node_home_key_open(cli, err, file->path, password_file, &key);
    file->readable = code == NODE_EXIT_OK;
    if (file->readable) {
        file->addr = node_key_account(&key);
        file->status = TD_OK;
    }
    td_secp_key_reset(&key);
    return code;
}

int node_home_signer(const struct node_cli *cli, FILE *err, const char *name,
                     struct node_key_file *out)
{
    char path[NODE_PATH_BYTES];
    int code = NODE_EXIT_OK;
    if (name != NULL && !node_key_name_good(name))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "\"%.64s\" is no name of a key: letters, digits, - _ .", name);
    if (name != NULL) {
        node_home_key_path(path, cli, name);
        node_home_key_look(out, path);
    } else if (node_config_text(&cli->config, NODE_OPT_SIGNER_KEYSTORE)[0] != '\0') {
        node_cli_path(path, cli, NODE_OPT_SIGNER_KEYSTORE, "");
        node_home_key_look(out, path);
        if (out->status == TD_E_NOTFOUND && node_home_has_guard(cli))
            code = key_lost(cli, err, path);
    } else {
        code = default_key(cli, err, out);
    }
    return code != NODE_EXIT_OK ? code : identify(cli, err, out, NULL);
}

int node_home_l1_key(const struct node_cli *cli, FILE *err, struct node_key_file *out)
{
    char path[NODE_PATH_BYTES];
    node_cli_path(path, cli, NODE_OPT_L1_KEYSTORE, "");
    node_home_key_look(out, path);
    node_cli_path(path, cli, NODE_OPT_L1_PASSWORD_FILE, "");
    bool own = node_config_text(&cli->config, NODE_OPT_L1_PASSWORD_FILE)[0] != '\0';
    return identify(cli, err, out, own ? path : NULL);
}

/* The owner can never be changed, and whoever takes the machine takes every key of the home. */
int node_home_check_owner(const struct node_cli *cli, FILE *err, const struct td_addr *validator,
                          const struct td_addr *owner, const char *advice)
{
    char path[NODE_PATH_BYTES];
    struct node_key_file account;
    node_cli_path(path, cli, NODE_OPT_L1_KEYSTORE, NODE_L1_KEY_FILE);
    node_home_key_look(&account, path);
    if (account.unnamed && node_config_text(&cli->config, NODE_OPT_L1_KEYSTORE)[0] != '\0') {
        const int code = node_home_l1_key(cli, err, &account);
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (td_addr_is_zero(owner) || (validator != NULL && td_addr_eq(owner, validator)) ||
        (account.readable && td_addr_eq(owner, &account.addr)))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "on a production chain, no key of the home %s may own the stake\n%s",
                             cli->home, advice);
    return NODE_EXIT_OK;
}

int node_home_unlock(const struct node_cli *cli, FILE *err, const struct node_key_file *file,
                     const struct node_password *password, struct td_secp_key *key)
{
    uint8_t *secret = key->secret;
    char text[NODE_KEYSTORE_BYTES_MAX];
    size_t len = 0;
    struct node_key_file now = *file;
    struct td_addr named;
    td_secp_key_reset(key);
    if (node_token_is_uri(file->path))
        return node_home_token_open(cli, err, file->path, password, key);
    now.status = node_keystore_read(text, &len, &now.error, file->path);
    if (now.status == TD_OK)
        now.status = node_keystore_decode(secret, &named, &now.error, td_bytes_of(text, len),
                                          td_bytes_of(password->text, password->len));
    if (now.status == TD_E_SIGNATURE)
        return node_cli_fail(
            cli, err, NODE_EXIT_KEY_ACCESS,
            "%s: %s\nName the file whose first line opens it: --signer.password_file F", file->path,
            now.error.text);
    if (now.status != TD_OK)
        return node_home_key_fail(cli, err, &now);
    /* A file whose address is not its key's would have its guard looked up under the wrong name. */
    if (node_key_address(&named, NULL, secret) &&
        (td_addr_eq(&named, &file->addr) || (file->unnamed && !file->readable)))
        return NODE_EXIT_OK;
    td_secret_wipe(secret, NODE_SECRET_BYTES);
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "%s: the address it names is not its key's: the file is damaged\nMove it "
                         "away, and put the key's backup there",
                         file->path);
}

int node_home_signer_open(const struct node_cli *cli, FILE *err, const struct node_key_file *file,
                          struct td_secp_key *key)
{
    struct node_password password;
    td_secp_key_reset(key);
    int code = node_home_password(cli, err, NULL, false, &password);
    if (code == NODE_EXIT_OK)
        code = node_home_unlock(cli, err, file, &password, key);
    node_password_wipe(&password);
    return code;
}

/* ---- transport key */

enum td_error node_home_hex_key_new(const char *path, uint8_t secret[32],
                                    struct node_keystore_error *why)
{
    char text[TRANSPORT_TEXT_BYTES + 2u];
    td_secret_random(secret, 32);
    const enum td_error encoded = td_hex_encode(text, sizeof text, TD_HEX_BARE, secret, 32);
    TD_ASSERT(encoded == TD_OK);
    text[TRANSPORT_TEXT_BYTES] = '\n';
    const enum td_error e = node_keystore_write(path, text, TRANSPORT_TEXT_BYTES + 1u, why);
    td_secret_wipe(text, sizeof text);
    return e;
}

static enum td_error read_hex_key(const char *path, uint8_t secret[32],
                                  struct node_keystore_error *why)
{
    char text[NODE_KEYSTORE_BYTES_MAX];
    size_t len = 0;
    enum td_error e = node_keystore_read(text, &len, why, path);
    if (e == TD_OK)
        e = node_key_hex_decode(secret, why, td_bytes_of(text, len));
    td_secret_wipe(text, sizeof text);
    return e;
}

enum td_error node_home_envelope_key(const struct node_cli *cli, uint8_t secret[32],
                                     struct node_keystore_error *why, bool create)
{
    char path[NODE_PATH_BYTES];
    node_cli_home_path(path, cli, NODE_ENVELOPE_KEY);
    const enum td_error e = read_hex_key(path, secret, why);
    return e == TD_E_NOTFOUND && create ? node_home_hex_key_new(path, secret, why) : e;
}

int node_home_transport_new(const struct node_cli *cli, FILE *err, bool *made)
{
    char path[NODE_PATH_BYTES];
    uint8_t secret[32];
    struct node_keystore_error why;
    node_cli_home_path(path, cli, "keys/transport.key");
    enum td_error e = node_home_hex_key_new(path, secret, &why);
    td_secret_wipe(secret, sizeof secret);
    *made = e == TD_OK;
    if (e == TD_OK || e == TD_E_EXISTS)
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
}

int node_home_transport(const struct node_cli *cli, FILE *err, uint8_t secret[32])
{
    char path[NODE_PATH_BYTES];
    struct node_keystore_error why;
    node_cli_home_path(path, cli, "keys/transport.key");
    const enum td_error e = read_hex_key(path, secret, &why);
    if (e == TD_OK)
        return NODE_EXIT_OK;
    memset(secret, 0, 32);
    if (e == TD_E_NOTFOUND)
        return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT,
                             "no transport key at %s\nMake one: tandem init --home %s\nThat is a "
                             "new id: see docs/operate/join.md, \"Rotate keys\"",
                             path, cli->home);
    if (e == TD_E_MALFORMED)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s: %s\nFor a new id, move it away and run: tandem init --home %s",
                             path, why.text, cli->home);
    return node_cli_fail(cli, err, e == TD_E_RANGE ? NODE_EXIT_KEY_ACCESS : NODE_EXIT_IO, "%s: %s",
                         path, why.text);
}

void node_transport_public(uint8_t out[32], const uint8_t secret[32])
{
    p2p_noise_public(out, secret);
}

/* ---- sign guard */

void node_home_archive_path(char out[NODE_PATH_BYTES], const struct node_cli *cli)
{
    snprintf(out, NODE_PATH_BYTES, "%.4000s/data/l1", cli->home);
}

void node_home_guard_path(char out[NODE_PATH_BYTES], const struct node_cli *cli)
{
    node_cli_path(out, cli, NODE_OPT_SIGNER_GUARD_DB, "guard.db");
}

bool node_home_has_guard(const struct node_cli *cli)
{
    char path[NODE_PATH_BYTES];
    node_home_guard_path(path, cli);
    return access(path, F_OK) == 0 || errno != ENOENT;
}

static struct td_bytes empty_record(uint8_t room[BFT_GUARD_BYTES_MAX], bool replaces_lost)
{
    struct bft_guard empty;
    bft_guard_init(&empty);
    empty.replaces_lost = replaces_lost;
    const size_t len = bft_guard_encode(room, BFT_GUARD_BYTES_MAX, &empty);
    TD_ASSERT(len > 0);
    return td_bytes_of(room, len);
}

static enum td_error create_guard(const char *path, const struct store_guard_identity *identity,
                                  bool replaces_lost, struct store_error *error)
{
    uint8_t record[BFT_GUARD_BYTES_MAX];
    const struct store_guard_item item = {.slot = 0, .bytes = empty_record(record, replaces_lost)};
    return store_guard_create(path, identity, &item, 1, error);
}

enum td_error node_home_guard_new(const char *path, const struct td_addr *validator,
                                  const struct td_hash *genesis, struct store_error *error)
{
    return create_guard(path, &(struct store_guard_identity){*validator, *genesis}, false, error);
}

enum td_error node_home_guard_replace(const char *path, const struct td_addr *validator,
                                      const struct td_hash *genesis, struct store_error *error)
{
    return create_guard(path, &(struct store_guard_identity){*validator, *genesis}, true, error);
}

enum td_error node_home_guard_rebind(const char *path, const struct td_addr *validator,
                                     const struct td_hash *genesis, bool dry,
                                     struct store_error *error)
{
    uint8_t record[BFT_GUARD_BYTES_MAX];
    const struct store_guard_identity identity = {.validator = *validator, .genesis = *genesis};
    const enum td_error err =
        store_guard_rebind(path, &identity, empty_record(record, false), dry, error);
    return err != TD_E_EXISTS
               ? err
               : store_guard_rebind(path, &identity, empty_record(record, true), dry, error);
}

#define RETIRED_SUFFIX ".exported"
#define RETIRED_PATH_BYTES (NODE_PATH_BYTES + sizeof RETIRED_SUFFIX)

static const char *retired_path(char out[RETIRED_PATH_BYTES], const char *guard)
{
    (void)snprintf(out, RETIRED_PATH_BYTES, "%s" RETIRED_SUFFIX, guard);
    return out;
}

/* The file is empty, so that a guard can leave a full disk. */
int node_home_guard_set_retired(const char *path, bool retired)
{
    char mark[RETIRED_PATH_BYTES];
    if (retired)
        return td_file_replace(retired_path(mark, path), 0600, NULL, 0);
    return unlink(retired_path(mark, path)) == 0 || errno == ENOENT ? td_folder_sync(mark) : -1;
}

enum td_error node_home_guard_check(const char *path, struct store_error *error)
{
    char mark[RETIRED_PATH_BYTES];
    if (access(retired_path(mark, path), F_OK) != 0) {
        const int cause = errno;
        (void)snprintf(error->text, sizeof error->text, "%.160s: %s", mark, strerror(cause));
        return cause == ENOENT ? TD_OK : TD_E_IO;
    }
    (void)snprintf(error->text, sizeof error->text,
                   "it has been exported, or is a node's copy of a remote signer's, so the key may "
                   "be signing elsewhere");
    return TD_E_CANCELLED;
}

const char *node_guard_advice(enum td_error e)
{
    if (e == TD_E_CANCELLED)
        return "\nTo sign here again, stop the key everywhere else, and take its newest export: "
               "tandem guard import FILE";
    if (e == TD_E_CORRUPT)
        return "\nSee docs/operate/troubleshooting.md, \"Lost sign guard\"";
    if (e == TD_E_RANGE)
        return "\nKeep it, and bring back its key and genesis.json: see "
               "docs/operate/troubleshooting.md, \"Lost validator key\"";
    return e == TD_E_BUSY ? "\nThe node holds it while it runs" : "";
}

int node_home_guard_fail(const struct node_cli *cli, FILE *err, enum td_error e,
                         const struct store_error *why)
{
    char path[NODE_PATH_BYTES];
    node_home_guard_path(path, cli);
    if (e != TD_E_NOTFOUND)
        return node_cli_fail(cli, err, node_guard_exit(e), "%s: %s%s", path, why->text,
                             node_guard_advice(e));
    return node_cli_fail(cli, err, node_guard_exit(e),
                         "no sign guard at %s\nWith an export made after the key's last signature: "
                         "tandem guard import FILE --home %s\nElse `tandem guard new --home %s`; "
                         "if the key has signed, first read docs/operate/troubleshooting.md, "
                         "\"Lost sign guard\"",
                         path, cli->home, cli->home);
}

int node_guard_exit(enum td_error e)
{
    if (e == TD_E_NOTFOUND)
        return NODE_EXIT_NO_INPUT;
    if (e == TD_E_BUSY)
        return NODE_EXIT_RUNNING;
    if (e == TD_E_CORRUPT)
        return NODE_EXIT_CORRUPT;
    return e == TD_E_RANGE || e == TD_E_UNSUPPORTED || e == TD_E_CANCELLED ? NODE_EXIT_SAFETY_HALT
                                                                           : NODE_EXIT_IO;
}
