/* Keys on their way into a home: opening other tools' files, and writing ours.  Declared in
 * home/home.h. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/secp.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "home/token.h"

int node_secret_exit(enum td_error e)
{
    return e == TD_E_NOTFOUND ? NODE_EXIT_NO_INPUT
           : e == TD_E_RANGE  ? NODE_EXIT_KEY_ACCESS
           : e == TD_E_LIMIT  ? NODE_EXIT_CONFIG
                              : NODE_EXIT_IO;
}

/* ---- opening */

/* *named: the address that a keystore gives, else zero. */
static int decode(const struct node_cli *cli, FILE *err, const char *path,
                  const char *password_file, struct td_bytes text,
                  uint8_t secret[NODE_SECRET_BYTES], struct td_addr *named)
{
    struct node_keystore_error why;
    struct node_password password;
    bool keystore = node_keystore_is_json(text);
    enum td_error e = keystore ? node_keystore_address(named, &why, text)
                               : node_key_hex_decode(secret, &why, text);
    if (keystore && (e == TD_OK || e == TD_E_NOTFOUND)) {
        int code = node_home_password(cli, err, password_file, false, &password);
        if (code != NODE_EXIT_OK)
            return code;
        e = node_keystore_decode(secret, named, &why, text,
                                 td_bytes_of(password.text, password.len));
        node_password_wipe(&password);
    }
    if (e == TD_OK)
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, e == TD_E_SIGNATURE ? NODE_EXIT_KEY_ACCESS : NODE_EXIT_CONFIG,
                         "%s: %s", path, why.text);
}

static int open_token(const struct node_cli *cli, FILE *err, const char *uri, const char *pin_file,
                      struct td_secp_key *key)
{
    struct node_password pin;
    int code = node_home_password(cli, err, pin_file, false, &pin);
    if (code == NODE_EXIT_OK)
        code = node_home_token_open(cli, err, uri, &pin, key);
    node_password_wipe(&pin);
    return code;
}

int node_home_key_open(const struct node_cli *cli, FILE *err, const char *path,
                       const char *password_file, struct td_secp_key *key)
{
    uint8_t *secret = key->secret;
    td_secp_key_reset(key);
    if (node_token_is_uri(path))
        return open_token(cli, err, path, password_file, key);
    char text[NODE_KEYSTORE_BYTES_MAX];
    size_t len = 0;
    struct node_keystore_error why;
    struct td_addr named = {{0}}, own = {{0}};
    enum td_error e = node_keystore_read(text, &len, &why, path);
    int code = e == TD_OK
                   ? decode(cli, err, path, password_file, td_bytes_of(text, len), secret, &named)
                   : node_cli_fail(cli, err, node_secret_exit(e), "%s: %s", path, why.text);
    td_secret_wipe(text, sizeof text);
    if (code == NODE_EXIT_OK && !node_key_address(&own, NULL, secret))
        code =
            node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                          "%s: no key of secp256k1: it is 0, or not below the group's order", path);
    /* The MAC does not cover the IV: a file damaged there opens to another key. */
    if (code == NODE_EXIT_OK && !td_addr_is_zero(&named) && !td_addr_eq(&own, &named))
        code =
            node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                          "%s: the address it names is not its key's: the file is damaged", path);
    if (code != NODE_EXIT_OK)
        td_secret_wipe(secret, NODE_SECRET_BYTES);
    return code;
}

/* ---- creating */

static int write_key(const struct node_cli *cli, FILE *err, const char *path,
                     const uint8_t secret[NODE_SECRET_BYTES], const struct td_addr *addr,
                     const struct node_password *password, bool light)
{
    char json[NODE_KEYSTORE_BYTES_MAX];
    size_t len = 0;
    struct node_keystore_error why;
    if (node_keystore_encode(json, &len, secret, addr, td_bytes_of(password->text, password->len),
                             light ? NODE_SCRYPT_LOG_N_LIGHT : NODE_SCRYPT_LOG_N) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_IO,
                             "no memory to encrypt the key; free 256 MiB and try again");
    enum td_error e = node_keystore_write(path, json, len, &why);
    if (e == TD_E_EXISTS)
        return node_cli_fail(
            cli, err, NODE_EXIT_CANT_CREATE,
            "%s is there already and stays as it is\nGive the new key another name", path);
    return e == TD_OK ? NODE_EXIT_OK
                      : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
}

/* Where the guard goes must be free before a key is made for it. */
static int check_guard_free(const struct node_cli *cli, FILE *err, const char *path)
{
    struct node_key_file key;
    if (!node_home_has_guard(cli))
        return NODE_EXIT_OK;
    if (node_home_signer(cli, err, NULL, &key) != NODE_EXIT_OK) /* which says why not */
        return NODE_EXIT_CANT_CREATE;
    return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE,
                         "there is a sign guard at %s, and a home has one signing key\nFor a key "
                         "that does not sign: tandem keys new NAME --no-guard --home %s",
                         path, cli->home);
}

static int guard_genesis(const struct node_cli *cli, FILE *err, struct td_hash *genesis)
{
    struct node_genesis *g = calloc(1, sizeof *g);
    TD_ASSERT(g != NULL);
    int code = node_home_genesis_brief(cli, err, g);
    if (code == NODE_EXIT_OK) {
        *genesis = g->genesis_hash;
        node_genesis_free(g);
    } else {
        (void)fprintf(err, "Without it no sign guard can be made; a key alone: --no-guard\n");
    }
    free(g);
    return code;
}

static int create(const struct node_cli *cli, FILE *err, const struct node_key_request *what,
                  const uint8_t secret[NODE_SECRET_BYTES], const struct td_addr *addr)
{
    char path[NODE_PATH_BYTES], guard[NODE_PATH_BYTES];
    struct td_hash genesis;
    struct store_error why;
    node_home_guard_path(guard, cli);
    int code = what->guard ? check_guard_free(cli, err, guard) : NODE_EXIT_OK;
    if (what->genesis != NULL)
        genesis = *what->genesis;
    else if (code == NODE_EXIT_OK && what->guard)
        code = guard_genesis(cli, err, &genesis);
    node_cli_home_path(path, cli, "keys");
    if (code == NODE_EXIT_OK && what->path == NULL)
        code = node_home_folder(cli, err, path, NULL);
    if (what->path == NULL)
        node_home_key_path(path, cli, what->name);
    else
        (void)snprintf(path, sizeof path, "%s", what->path);
    if (code == NODE_EXIT_OK)
        code = write_key(cli, err, path, secret, addr, what->password, what->light);
    if (code != NODE_EXIT_OK || !what->guard ||
        node_home_guard_new(guard, addr, &genesis, &why) == TD_OK)
        return code;
    unlink(path);
    return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s\nThe key was not kept", guard,
                         why.text);
}

int node_home_key_create(const struct node_cli *cli, FILE *err, const struct node_key_request *what,
                         struct td_addr *addr, struct td_pubkey *pub)
{
    struct td_secp_key drawn = {0};
    const uint8_t *secret = what->secret;
    if (secret == NULL) {
        struct td_secp *secp = td_secp_new();
        TD_ASSERT(secp != NULL);
        td_secp_key_new(secp, &drawn);
        td_secp_free(secp);
        secret = drawn.secret;
    }
    const bool is_key = node_key_address(addr, pub, secret);
    TD_ASSERT(is_key);
    int code = create(cli, err, what, secret, addr);
    td_secp_key_reset(&drawn);
    return code;
}
