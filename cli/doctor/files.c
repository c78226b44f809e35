/* The files of a home: folders, genesis, keys and their passwords, sign guard, log. */
#define _DEFAULT_SOURCE /* flock */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/secret.h"
#include "cli/doctor/doctor_internal.h"
#include "common/exit_codes.h"
#include "common/keys/group.h"
#include "consensus/guard.h"
#include "node/signer/halt.h"
#include "node/signer/home.h"
#include "storage/guard.h"

static bool is_shared(const struct stat *folder)
{
    const mode_t shared = folder->st_mode & (S_IRWXG | S_IRWXO);
    return shared != 0 && !(shared == S_IRWXG && node_group_is_private(folder->st_gid));
}

void doctor_check_folder(struct doctor *d)
{
    struct stat st;
    char keys[NODE_PATH_BYTES];
    const char *home = d->cli.home;
    node_cli_home_path(keys, &d->cli, "keys");
    if (stat(home, &st) != 0 || !S_ISDIR(st.st_mode))
        doctor_say(d, "home", DOCTOR_FAIL, "no folder %s: tandem init --home %s", home, home);
    else if (access(home, W_OK | X_OK) != 0)
        doctor_say(d, "home", DOCTOR_FAIL, "%s cannot be written by this user: chown it", home);
    else if (stat(keys, &st) == 0 && is_shared(&st))
        doctor_say(d, "home", DOCTOR_FAIL, "others can look into %s: chmod 700 %s", keys, keys);
    else
        doctor_say(d, "home", DOCTOR_PASS, "%s", home);
}

static void check_genesis(struct doctor *d)
{
    const struct node_genesis_report *r = &d->checked->report;
    char hash[TD_HASH_TEXT_BYTES];
    if (r->err == TD_E_NOTFOUND) {
        doctor_say(
            d, "genesis", DOCTOR_FAIL,
            "no genesis in %s. Get the chain's file, then: tandem init --genesis FILE --home %s",
            d->cli.home, d->cli.home);
        return;
    }
    if (d->genesis != NULL) {
        td_hash_print(hash, &d->genesis->genesis_hash);
        doctor_say(d, "genesis", DOCTOR_PASS, "chain %" PRIu64 ", %" PRIu32 " validators, %s",
                   d->genesis->chain_id, d->genesis->validator_count, hash);
    }
    for (uint32_t level = 0; level < NODE_FINDING_LEVELS; level++)
        for (uint32_t i = 0; i < node_genesis_kept(r, level); i++)
            doctor_say(d, level == NODE_FINDING_INVALID ? "genesis" : "genesis file",
                       level == NODE_FINDING_INVALID ? DOCTOR_FAIL : DOCTOR_WARN, "%s",
                       r->text[level][i]);
}

static void check_transport(struct doctor *d)
{
    uint8_t secret[32], public[32];
    char id[65];
    if (!doctor_result(d, "transport key", node_home_transport(&d->cli, d->err, secret)))
        return;
    node_transport_public(public, secret);
    td_secret_wipe(secret, sizeof secret);
    if (td_hex_encode(id, sizeof id, TD_HEX_BARE, public, sizeof public) == TD_OK)
        doctor_say(d, "transport key", DOCTOR_PASS, "keys/transport.key, id %s", id);
}

static void check_envelope_key(struct doctor *d)
{
    uint8_t secret[32];
    struct node_keystore_error why;
    const enum td_error e = node_home_envelope_key(&d->cli, secret, &why, false);
    td_secret_wipe(secret, sizeof secret);
    if (e != TD_E_NOTFOUND) /* the node makes one when its chain can use it */
        doctor_say(d, "envelope key", e == TD_OK ? DOCTOR_PASS : DOCTOR_FAIL,
                   NODE_ENVELOPE_KEY ": %s", e == TD_OK ? "keep a copy of it" : why.text);
}

/* ---- the validator */

static void report_key(struct doctor *d)
{
    char addr[TD_ADDR_TEXT_BYTES];
    const bool known =
        d->genesis == NULL || node_genesis_validator(d->genesis, &d->key.addr) != NULL;
    td_addr_print(addr, &d->key.addr);
    doctor_say(d, "validator key", known || doctor_has_l1(d) ? DOCTOR_PASS : DOCTOR_WARN, "%s%s",
               addr,
               known              ? ""
               : doctor_has_l1(d) ? " (not one of genesis' validators)"
                                  : " (not one of genesis' validators), and without an L1 nobody "
                                    "can join");
}

static void check_password(struct doctor *d)
{
    struct node_password password;
    struct td_secp_key key;
    const char *file = doctor_option(d, NODE_OPT_SIGNER_PASSWORD_FILE);
    if (file[0] == '\0') {
        doctor_say(d, "password", d->running ? DOCTOR_WARN : DOCTOR_FAIL,
                   "a node without a terminal cannot open its key: set signer.password_file to a "
                   "file (mode 0600) with the password");
        return;
    }
    int code = node_home_password(&d->cli, d->err, NULL, false, &password);
    if (code == NODE_EXIT_OK && d->has_key)
        code = node_home_unlock(&d->cli, d->err, &d->key, &password, &key);
    td_secp_key_reset(&key);
    node_password_wipe(&password);
    if (doctor_result(d, "password", code))
        doctor_say(d, "password", DOCTOR_PASS, "%s%s", file, d->has_key ? " opens the key" : "");
}

static void check_guard(struct doctor *d)
{
    char path[NODE_PATH_BYTES];
    struct store_error why, ignored;
    struct store_guard *store = NULL;
    struct bft_guard record;
    if (!d->has_key || d->genesis == NULL) {
        doctor_say(d, "sign guard", DOCTOR_FAIL, "not looked at: key and genesis come first");
        return;
    }
    const struct store_guard_identity identity = {d->key.addr, d->genesis->genesis_hash};
    node_home_guard_path(path, &d->cli);
    /* A node's halt is found with its database. */
    if (d->signer && node_halt_check(path, why.text, sizeof why.text) != NODE_EXIT_OK) {
        doctor_say(d, "sign guard", DOCTOR_FAIL, "%s", why.text);
        return;
    }
    enum td_error e = store_guard_inspect(&store, path, &identity, &why);
    if (e == TD_OK && (e = node_home_guard_check(path, &why)) != TD_OK)
        store_guard_close(store);
    d->running = d->running || (d->signer && e == TD_E_BUSY);
    if (e == TD_OK) {
        const struct td_bytes bytes = store_guard_get(store, 0);
        const bool good = bft_guard_decode(&record, bytes.ptr, bytes.len) == TD_OK;
        doctor_say(d, "sign guard", good ? DOCTOR_PASS : DOCTOR_FAIL, "%s%s%s", path,
                   good ? "" : ": its record does not decode",
                   good ? "" : node_guard_advice(TD_E_CORRUPT));
        store_guard_close(store);
    } else if (e == TD_E_BUSY) {
        doctor_say(d, "sign guard", d->running ? DOCTOR_PASS : DOCTOR_FAIL, "%s is held by %s",
                   path,
                   d->running ? "the running process" : "a process that is not this home's node");
    } else if (e == TD_E_RANGE && node_home_guard_rebind(path, &d->key.addr, &identity.genesis,
                                                         true, &ignored) == TD_OK) {
        doctor_say(d, "sign guard", DOCTOR_FAIL,
                   "%s is empty and was made before this genesis: `tandem init --home %s` binds it",
                   path, d->cli.home);
    } else {
        (void)doctor_result(d, "sign guard", node_home_guard_fail(&d->cli, d->err, e, &why));
    }
}

static void check_validator(struct doctor *d)
{
    d->has_key =
        doctor_result(d, "validator key", node_home_signer(&d->cli, d->err, NULL, &d->key));
    if (d->has_key)
        report_key(d);
    check_password(d);
    check_guard(d);
}

static void check_remote(struct doctor *d)
{
    struct node_signer_identity signer;
    if (!doctor_result(d, "remote signer", node_signer_probe(&d->cli, d->err, &signer)))
        return;
    d->has_key = true;
    d->key.addr = signer.addr;
    const bool taken = signer.in_use && !d->running;
    doctor_say(d, "remote signer", taken ? DOCTOR_WARN : DOCTOR_PASS, "%s",
               taken ? "serves another node: this one would be a standby" : "accepts this node");
    report_key(d);
}

/* ---- what the node writes */

/* Whether a process has the database open for writing (storage/chain_lock.c). */
static bool is_locked(const char *database)
{
    char path[NODE_PATH_BYTES + 8u];
    snprintf(path, sizeof path, "%s.lock", database);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const bool locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (fd >= 0)
        close(fd);
    return locked;
}

/* Whether `path` can be written, or made; a failure of `check` if not. */
static bool is_writable(struct doctor *d, const char *check, const char *path)
{
    char folder[NODE_PATH_BYTES];
    struct stat st;
    snprintf(folder, sizeof folder, "%s", path);
    char *slash = strrchr(folder, '/');
    if (slash != NULL)
        slash[1] = '\0';
    const bool exists = stat(path, &st) == 0;
    if (exists && S_ISDIR(st.st_mode))
        errno = EISDIR;
    else if (exists ? access(path, W_OK) == 0 : access(folder, W_OK | X_OK) == 0)
        return true;
    doctor_say(d, check, DOCTOR_FAIL, "%s cannot be written: %s", path, strerror(errno));
    return false;
}

/* The node does not start without them, and a move or a restore easily leaves them behind. */
static void check_payer(struct doctor *d)
{
    const enum node_option files[] = {NODE_OPT_RPC_ENVELOPE_PAYER,
                                      NODE_OPT_RPC_ENVELOPE_PASSWORD_FILE};
    char path[NODE_PATH_BYTES];
    for (size_t i = 0; i < 2 && doctor_option(d, files[i])[0] != '\0'; i++) {
        node_cli_path(path, &d->cli, files[i], "");
        if (access(path, R_OK) != 0)
            doctor_say(d, "envelope payer", DOCTOR_FAIL, "%s: %s", path, strerror(errno));
    }
}

void doctor_check_home(struct doctor *d)
{
    char database[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    node_cli_path(database, &d->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    node_cli_path(log, &d->cli, NODE_OPT_LOG_FILE, "");
    d->running = is_locked(database);
    doctor_check_folder(d);
    check_genesis(d);
    check_transport(d);
    check_envelope_key(d);
    check_payer(d);
    if (d->validator && d->remote)
        check_remote(d);
    else if (d->validator)
        check_validator(d);
    if (!d->signer)
        doctor_check_database(d, database);
    if (doctor_option(d, NODE_OPT_LOG_FILE)[0] != '\0' && is_writable(d, "log file", log))
        doctor_say(d, "log file", DOCTOR_PASS, "%s", log);
}
