/* `tandem init --validator`: password, validator key with its guard, L1 account, registration. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/secret.h"
#include "base/host/text.h"
#include "cli/found/init_internal.h"
#include "cli/found/registration.h"
#include "common/exit_codes.h"
#include "common/keys/token.h"
#include "home/argument.h"
#include "home/ports.h"

#define PASSWORD_FILE "password"
#define PASSWORD_RANDOM_BYTES 32u

static bool is_remote(const struct node_init *n)
{
    return node_init_option(n, NODE_OPT_SIGNER_REMOTE)[0] != '\0';
}

static bool is_signer(const struct node_init *n)
{
    return node_config_count(&n->cli->config, NODE_OPT_SIGNER_NODES) > 0;
}

static bool has_token(const struct node_init *n)
{
    return node_token_is_uri(node_init_option(n, NODE_OPT_SIGNER_KEYSTORE));
}

/* A node with a remote signer has only the L1 account to open. */
static enum node_option password_option(const struct node_init *n)
{
    return is_remote(n) ? NODE_OPT_L1_PASSWORD_FILE : NODE_OPT_SIGNER_PASSWORD_FILE;
}

/* Also one that is lost, whose guard is left: a new key must not take its place. */
static bool has_any_key(const struct node_init *n)
{
    struct node_key_file file;
    size_t count;
    /* A folder that cannot be read may hold one. */
    return node_home_keys(n->cli, n->err, &file, 1, &count) != NODE_EXIT_OK || count > 0 ||
           node_home_has_guard(n->cli) || node_init_option(n, NODE_OPT_SIGNER_KEYSTORE)[0] != '\0';
}

/* Whether the L1 account is still to be made. */
static bool lacks_l1_key(const struct node_init *n)
{
    char path[NODE_PATH_BYTES];
    node_cli_path(path, n->cli, NODE_OPT_L1_KEYSTORE, "");
    return strcmp(node_init_option(n, NODE_OPT_L1_KEYSTORE), NODE_L1_KEY_FILE) == 0 &&
           access(path, F_OK) != 0;
}

/* ---- the password */

static int draw_password(const struct node_init *n, const char *path)
{
    uint8_t random[PASSWORD_RANDOM_BYTES];
    char text[2u * PASSWORD_RANDOM_BYTES + 1u];
    struct node_keystore_error why;
    td_secret_random(random, sizeof random);
    TD_ASSERT(td_hex_encode(text, sizeof text, TD_HEX_BARE, random, sizeof random) == TD_OK);
    text[sizeof text - 1u] = '\n';
    const enum td_error e = node_keystore_write(path, text, sizeof text, &why);
    td_secret_wipe(random, sizeof random);
    td_secret_wipe(text, sizeof text);
    if (e != TD_OK)
        return NODE_INIT_FAIL(n, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
    node_init_report(n, "made", path);
    return NODE_EXIT_OK;
}

/* Read it once, when a key is made or opened: it may come from a pipe or a terminal. */
static int need_password(struct node_init *n)
{
    struct node_password *password = &n->password;
    char path[NODE_PATH_BYTES];
    const char *option = node_init_option(n, password_option(n));
    const bool fresh = !n->has_key || is_remote(n);
    int code = NODE_EXIT_OK;
    if (password->len > 0)
        return code;
    if (n->flags.password_file != NULL || option[0] == '\0')
        return node_home_password(n->cli, n->err, n->flags.password_file, fresh, password);
    node_cli_path(path, n->cli, password_option(n), "");
    if (fresh && strcmp(option, PASSWORD_FILE) == 0 && access(path, F_OK) != 0)
        code = draw_password(n, path);
    return code == NODE_EXIT_OK ? node_home_password(n->cli, n->err, path, fresh, password) : code;
}

static int unlock(struct node_init *n, struct td_secp_key *secret)
{
    const int code = need_password(n);
    return code == NODE_EXIT_OK ? node_home_unlock(n->cli, n->err, &n->key, &n->password, secret)
                                : code;
}

/* ---- planning */

static int plan_password(struct node_init *n)
{
    char path[2u * NODE_PATH_BYTES], folder[NODE_PATH_BYTES] = "";
    const char *file = n->flags.password_file;
    struct stat st;
    if (file == NULL) {
        const bool set = node_init_option(n, password_option(n))[0] != '\0';
        return set || (n->has_key && !is_remote(n))
                   ? NODE_EXIT_OK
                   : node_init_choose(n, "--validator", password_option(n), PASSWORD_FILE);
    }
    if (stat(file, &st) != 0 || (file[0] != '/' && getcwd(folder, sizeof folder) == NULL))
        return NODE_INIT_FAIL(n, NODE_EXIT_NO_INPUT, "password file %s: %s", file, strerror(errno));
    if (!S_ISREG(st.st_mode)) /* a pipe is gone when the node starts */
        return NODE_EXIT_OK;
    snprintf(path, sizeof path, "%s%s%s", folder, file[0] == '/' ? "" : "/", file);
    return node_init_choose(n, "--password-file", password_option(n), path);
}

/* For a draft, or on request; and only where the registry's address is known. */
static bool wants_registration(const struct node_init *n)
{
    const struct node_genesis *g = n->given == NULL ? NULL : &n->given->genesis;
    if (g == NULL || is_remote(n) ||
        (!td_addr_is_zero(&g->contract) && td_addr_is_zero(&g->deployer)))
        return false;
    return node_genesis_is_draft(g) || n->flags.registration != NULL;
}

/* An --owner that would have no effect must not look as if it had. */
static int plan_owner(struct node_init *n, const struct node_genesis *g)
{
    const int code = node_cli_address(n->cli, n->err, "--owner", n->flags.owner, &n->owner);
    if (code != NODE_EXIT_OK)
        return code;
    if (g != NULL && node_genesis_exposed_on_l1(g, &n->owner))
        return NODE_INIT_FAIL(n, NODE_EXIT_USAGE, "--owner: this account's key is published");
    const struct node_genesis_validator *v =
        g != NULL && n->has_key ? node_genesis_validator(g, &n->key.addr) : NULL;
    if ((v != NULL && td_addr_eq(&v->owner, &n->owner)) ||
        (g != NULL && wants_registration(n) && !td_addr_is_zero(&g->contract)))
        return NODE_EXIT_OK;
    return NODE_INIT_FAIL(
        n, NODE_EXIT_USAGE,
        "--owner goes into a registration, which takes the validator key and the "
        "draft of a chain with an L1, or --registration FILE\nOn a running chain, "
        "the account that pays `tandem validator join` is the owner");
}

/* An owner that was chosen once must not fall back to the L1 account when --owner is left out. */
static struct td_addr choose_owner(const struct node_init *n)
{
    struct node_registration old;
    char path[NODE_PATH_BYTES], why[NODE_REGISTRATION_WHY_BYTES];
    const struct node_genesis_validator *v =
        node_genesis_validator(&n->given->genesis, &n->key.addr);
    node_cli_home_path(path, n->cli, "registration.json");
    if (!td_addr_is_zero(&n->owner))
        return n->owner;
    if (node_registration_read(&old, path, why) && !td_addr_is_zero(&old.validator.owner) &&
        td_addr_eq(&old.validator.member.addr, &n->key.addr))
        return old.validator.owner;
    return v != NULL && !td_addr_is_zero(&v->owner) ? v->owner : n->account;
}

static int check_owner_is_cold(const struct node_init *n)
{
    const struct td_addr owner = choose_owner(n);
    return node_home_check_owner(n->cli, n->err, n->has_key ? &n->key.addr : NULL, &owner,
                                 NODE_OWNER_ADVICE);
}

/* A mistyped password must not get into tandem.toml, nor encrypt an account that is then funded. */
static int check_existing_key(struct node_init *n)
{
    struct td_secp_key secret;
    if (is_remote(n) || !has_any_key(n))
        return NODE_EXIT_OK;
    if (!n->has_key)
        return node_home_signer(n->cli, n->err, NULL, &n->key); /* which says why not */
    const bool shared = node_init_option(n, NODE_OPT_L1_PASSWORD_FILE)[0] == '\0';
    const bool named = n->flags.password_file != NULL || n->chosen[NODE_OPT_SIGNER_PASSWORD_FILE];
    const int code = named || (shared && lacks_l1_key(n)) ? unlock(n, &secret) : NODE_EXIT_OK;
    td_secp_key_reset(&secret);
    return code;
}

int node_init_plan_keys(struct node_init *n)
{
    const struct node_genesis *g = n->given == NULL ? NULL : &n->given->genesis;
    const bool l1 = g == NULL || !td_addr_is_zero(&g->contract);
    const bool draft = g != NULL && node_genesis_is_draft(g) && !is_remote(n);
    if ((draft || n->flags.registration != NULL) && !wants_registration(n))
        return NODE_INIT_FAIL(
            n, NODE_EXIT_CONFIG,
            "a registration takes the validator key, and a --genesis that `tandem "
            "genesis new` made");
    int code = n->flags.owner == NULL ? NODE_EXIT_OK : plan_owner(n, g);
    if (code == NODE_EXIT_OK && l1 && wants_registration(n) && !g->development)
        code = check_owner_is_cold(n);
    if (code != NODE_EXIT_OK)
        return code;
    if (strcmp(node_init_option(n, NODE_OPT_NODE_ROLE), "validator") != 0)
        code = n->chosen[NODE_OPT_NODE_ROLE]
                   ? NODE_INIT_FAIL(n, NODE_EXIT_USAGE, "--validator excludes --node.role follower")
                   : node_init_choose(n, "--validator", NODE_OPT_NODE_ROLE, "validator");
    if (code == NODE_EXIT_OK)
        code = plan_password(n);
    if (code == NODE_EXIT_OK && l1 && has_token(n) && wants_registration(n) &&
        n->flags.owner == NULL && node_init_option(n, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return NODE_INIT_FAIL(n, NODE_EXIT_USAGE, "name the owner of the stake: --owner ADDRESS");
    /* A signer sends nothing to L1; it needs an account only to own the stake.  A token's PIN is
     * too short to encrypt one. */
    if (code == NODE_EXIT_OK && l1 && !(is_signer(n) && n->flags.owner != NULL) && !has_token(n) &&
        node_init_option(n, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        code = node_init_choose(n, "--validator", NODE_OPT_L1_KEYSTORE, NODE_L1_KEY_FILE);
    return code == NODE_EXIT_OK ? check_existing_key(n) : code;
}

/* ---- keys */

static int make_validator_key(struct node_init *n)
{
    static const struct td_hash UNBOUND;
    const struct node_genesis *g = node_init_final(n);
    const struct node_key_request key = {.name = NODE_KEY_VALIDATOR,
                                         .password = &n->password,
                                         .light = n->flags.light,
                                         .guard = true,
                                         .genesis = g != NULL ? &g->genesis_hash : &UNBOUND};
    const bool make = !has_any_key(n);
    char guard[NODE_PATH_BYTES];
    struct td_addr addr;
    int code = make ? need_password(n) : NODE_EXIT_OK;
    if (code == NODE_EXIT_OK && make)
        code = node_home_key_create(n->cli, n->err, &key, &addr, NULL);
    if (code == NODE_EXIT_OK)
        code = node_home_signer(n->cli, n->err, NULL, &n->key);
    if (code != NODE_EXIT_OK)
        return code;
    n->has_key = true;
    node_home_guard_path(guard, n->cli);
    node_init_report(n, make ? "made" : "kept", n->key.path);
    if (make)
        node_init_report(n, "made", guard);
    return NODE_EXIT_OK;
}

static int make_l1_key(struct node_init *n)
{
    char path[NODE_PATH_BYTES], other[NODE_PATH_BYTES];
    struct node_password own = {.len = 0};
    struct node_key_file file;
    const bool separate =
        !is_remote(n) && node_init_option(n, NODE_OPT_L1_PASSWORD_FILE)[0] != '\0';
    const struct node_key_request key = {
        .path = path, .password = separate ? &own : &n->password, .light = n->flags.light};
    node_cli_path(path, n->cli, NODE_OPT_L1_KEYSTORE, "");
    if (!lacks_l1_key(n)) {
        const int code = node_home_l1_key(n->cli, n->err, &file);
        if (code == NODE_EXIT_OK) {
            n->account = file.addr;
            node_init_report(n, "kept", path);
        }
        return code;
    }
    node_cli_home_path(other, n->cli, "l1");
    int code = node_home_folder(n->cli, n->err, other, NULL);
    node_cli_path(other, n->cli, NODE_OPT_L1_PASSWORD_FILE, "");
    if (code == NODE_EXIT_OK)
        code = separate ? node_home_password(n->cli, n->err, other, true, &own) : need_password(n);
    if (code == NODE_EXIT_OK)
        code = node_home_key_create(n->cli, n->err, &key, &n->account, NULL);
    node_password_wipe(&own);
    if (code == NODE_EXIT_OK)
        node_init_report(n, "made", path);
    return code;
}

/* ---- registration */

/* The node's id and address; on a signer, those of the first node that it signs for. */
static int describe_node(const struct node_init *n, struct node_genesis_validator *v)
{
    const char *address = node_init_option(n, NODE_OPT_P2P_EXTERNAL_ADDRESS);
    memcpy(v->transport, n->transport, sizeof v->transport);
    if (is_signer(n)) {
        const char *id = node_config_item(&n->cli->config, NODE_OPT_SIGNER_NODES, 0)->text;
        TD_ASSERT(td_hex_decode_fixed(v->transport, 32, TD_HEX_EITHER, id, strlen(id)) == TD_OK);
    }
    td_text_printable(v->name, sizeof v->name, node_init_option(n, NODE_OPT_NODE_NAME));
    if (address[0] == '\0')
        address = node_init_option(n, NODE_OPT_P2P_LISTEN);
    if (!node_socket_split(v->host, sizeof v->host, &v->port, address))
        return NODE_INIT_FAIL(n, NODE_EXIT_CONFIG, "%s: a host has at most %zu characters", address,
                              sizeof v->host - 1u);
    if (strcmp(v->host, "0.0.0.0") == 0 || strcmp(v->host, "::") == 0) {
        v->host[0] = '\0';
        v->port = 0;
        node_cli_warn(n->cli, n->err,
                      "without --address no peer can dial this node; it will dial them");
    }
    return NODE_EXIT_OK;
}

static int make_registration(struct node_init *n)
{
    struct node_registration r = {.chain_id = 0};
    struct td_secp_key secret;
    char path[NODE_PATH_BYTES];
    node_cli_home_path(path, n->cli, "registration.json");
    r.validator.owner = choose_owner(n);
    int code = describe_node(n, &r.validator);
    if (code == NODE_EXIT_OK)
        code = unlock(n, &secret);
    if (code != NODE_EXIT_OK)
        return code;
    if (!node_registration_sign(&r, &n->given->genesis, &secret))
        code = NODE_INIT_FAIL(n, NODE_EXIT_UNAVAILABLE, "%s", td_secp_sign_error(&secret));
    td_secp_key_reset(&secret);
    if (code != NODE_EXIT_OK)
        return code;
    n->owner = r.validator.owner;
    const char *const files[] = {path, n->flags.registration};
    for (size_t i = 0; i < 2 && files[i] != NULL; i++) {
        struct node_registration old;
        char why[NODE_REGISTRATION_WHY_BYTES];
        if (i > 0 && access(files[i], F_OK) == 0 && !node_registration_read(&old, files[i], why))
            return NODE_INIT_FAIL(n, NODE_EXIT_CANT_CREATE,
                                  "%s exists, is no registration, and stays as it is", files[i]);
        if (node_registration_write(&r, files[i]) != 0)
            return NODE_INIT_FAIL(n, NODE_EXIT_CANT_CREATE, "%s: %s", files[i], strerror(errno));
        node_init_report(n, "made", files[i]);
        snprintf(n->registration, sizeof n->registration, "%s", files[i]);
    }
    return NODE_EXIT_OK;
}

int node_init_make_keys(struct node_init *n)
{
    int code = is_remote(n) ? NODE_EXIT_OK : make_validator_key(n);
    if (code == NODE_EXIT_OK && node_init_option(n, NODE_OPT_L1_KEYSTORE)[0] != '\0')
        code = make_l1_key(n);
    if (code == NODE_EXIT_OK && wants_registration(n))
        code = make_registration(n);
    return code;
}
