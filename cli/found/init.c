#define _XOPEN_SOURCE 700 /* realpath */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "cli/found/init_internal.h"
#include "cli/found/settings.h"
#include "common/exit_codes.h"
#include "home/ports.h"
#include "p2p/resolve.h"

#define P2P_PORT "30645"
#define SIGNER_PORT "30646"
#define NEWEST_VERSION "4"
_Static_assert(EXEC_VERSION_MAX == 4u, "NEWEST_VERSION");

void node_init_report(const struct node_init *n, const char *verb, const char *path)
{
    if (!n->cli->json)
        fprintf(n->out, "%-7s %s\n", verb, path);
}

const char *node_init_option(const struct node_init *n, enum node_option option)
{
    return node_config_text(&n->cli->config, option);
}

/* ---- options */

static void name_of(char out[64], enum node_option option)
{
    const struct node_option_info *o = node_option_info(option);
    snprintf(out, 64, "%s.%s", o->section, o->key);
}

int node_init_choose(struct node_init *n, const char *flag, enum node_option option,
                     const char *value)
{
    struct node_config_error why;
    char name[64];
    name_of(name, option);
    if (node_config_flag(&n->cli->config, &why, name, value) != TD_OK)
        return NODE_INIT_FAIL(n, NODE_EXIT_USAGE, "%s sets %s", flag, why.text);
    n->chosen[option] = n->any_chosen = true;
    return NODE_EXIT_OK;
}

/* Every --section.key; -v, --log-level and --log-format are for this command alone. */
static void choose_settings(struct node_init *n)
{
    const struct node_cli *cli = n->cli;
    char name[64];
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT; option++) {
        name_of(name, option);
        for (size_t i = 0; i < cli->setting_count; i++)
            if (strcmp(cli->setting_names[i], name) == 0)
                n->chosen[option] = n->any_chosen = true;
    }
}

static bool is_default(const struct node_init *n, enum node_option option)
{
    return !n->chosen[option] &&
           strcmp(node_init_option(n, option), node_option_info(option)->initial) == 0;
}

constexpr size_t SOCKET_BYTES = NODE_OPTION_TEXT_MAX + 16u;

/* Where a node listens whose peers dial `address`, which may be empty. */
static void listen_for(char out[SOCKET_BYTES], const char *address)
{
    char host[256];
    uint16_t port;
    if (!node_socket_split(host, sizeof host, &port, address))
        snprintf(out, SOCKET_BYTES, "0.0.0.0:" P2P_PORT);
    else if (p2p_host_scope(host) == P2P_SCOPE_LOOPBACK)
        snprintf(out, SOCKET_BYTES, "%s", address);
    else
        snprintf(out, SOCKET_BYTES, "%s:%u", address[0] == '[' ? "[::]" : "0.0.0.0", port);
}

/* For a flag that stands for an option, which its own flag must not set too. */
static int choose_once(struct node_init *n, const char *flag, enum node_option option,
                       const char *value)
{
    char name[64];
    name_of(name, option);
    return n->chosen[option] ? NODE_INIT_FAIL(n, NODE_EXIT_USAGE,
                                              "%s sets %s, so give only one of the two", flag, name)
                             : node_init_choose(n, flag, option, value);
}

/* By default a node listens on this machine only, which suits no validator among others.  A
 * p2p.listen that followed from an earlier address follows the new one. */
static int choose_address(struct node_init *n)
{
    const char *address = n->flags.address;
    char text[SOCKET_BYTES];
    listen_for(text, node_init_option(n, NODE_OPT_P2P_EXTERNAL_ADDRESS));
    const bool follows = is_default(n, NODE_OPT_P2P_LISTEN) ||
                         (address != NULL && !n->chosen[NODE_OPT_P2P_LISTEN] &&
                          strcmp(text, node_init_option(n, NODE_OPT_P2P_LISTEN)) == 0);
    if (address != NULL) {
        const char *colon = strrchr(address, ':');
        const bool has_port = colon != NULL && strchr(colon, ']') == NULL;
        snprintf(text, sizeof text, "%.1024s%s", address, has_port ? "" : ":" P2P_PORT);
        const int code = choose_once(n, "--address", NODE_OPT_P2P_EXTERNAL_ADDRESS, text);
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (!follows || (address == NULL && !n->flags.validator))
        return NODE_EXIT_OK;
    listen_for(text, address != NULL ? node_init_option(n, NODE_OPT_P2P_EXTERNAL_ADDRESS) : "");
    return node_init_choose(n, "--address", NODE_OPT_P2P_LISTEN, text);
}

static int choose_options(struct node_init *n)
{
    const struct node_init_flags *f = &n->flags;
    choose_settings(n);
    int code = choose_address(n);
    if (code == NODE_EXIT_OK && f->follower && is_default(n, NODE_OPT_NODE_ROLE) &&
        access(n->cli->file, F_OK) != 0)
        code = node_init_choose(n, "a home without a key", NODE_OPT_NODE_ROLE, "follower");
    if (code == NODE_EXIT_OK && f->l1 != NULL)
        code = choose_once(n, "--l1", NODE_OPT_L1_ENDPOINTS, f->l1);
    if (code == NODE_EXIT_OK && f->protocol != NULL)
        code = choose_once(n, "--protocol", NODE_OPT_UPGRADE_VERSION, f->protocol);
    if (code == NODE_EXIT_OK && f->node != NULL)
        code = choose_once(n, "--node", NODE_OPT_SIGNER_NODES, f->node);
    if (code == NODE_EXIT_OK && f->node != NULL && is_default(n, NODE_OPT_SIGNER_LISTEN))
        code = node_init_choose(n, "--node", NODE_OPT_SIGNER_LISTEN, "0.0.0.0:" SIGNER_PORT);
    return code;
}

/* A named file that does not exist yet is no mistake here: it is made. */
static int load_options(struct node_init *n)
{
    struct node_cli *cli = n->cli;
    if (cli->file_named && access(cli->file, F_OK) != 0)
        cli->file_named = false;
    struct stat st;
    if (stat(cli->home, &st) == 0 && !S_ISDIR(st.st_mode))
        return node_home_folder(cli, n->err, cli->home, NULL); /* which says why not */
    return node_cli_load(cli, n->err);
}

static int plan_config(struct node_init *n)
{
    const struct node_cli *cli = n->cli;
    char name[64];
    size_t len;
    const bool exists = access(cli->file, F_OK) == 0;
    if (exists && !n->any_chosen)
        return NODE_EXIT_OK;
    node_cli_migrate(cli, n->err);
    n->config_text = exists ? (char *)td_file_read(cli->file, NODE_TOML_BYTES_MAX, &len)
                            : node_settings_template(n->chosen);
    if (n->config_text == NULL)
        return NODE_INIT_FAIL(n, NODE_EXIT_IO, "%s: %s", cli->file, strerror(errno));
    char *before = strdup(n->config_text);
    TD_ASSERT(before != NULL);
    int code = NODE_EXIT_OK;
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT && code == NODE_EXIT_OK;
         option++) {
        name_of(name, option);
        if (n->chosen[option] && !node_settings_put(&n->config_text, &cli->config, option))
            code = NODE_INIT_FAIL(n, NODE_EXIT_CONFIG,
                                  "%s: %s cannot be set in this layout, so nothing was changed\n"
                                  "Give each option a line of its own, or set it there yourself",
                                  cli->file, name);
    }
    if (exists && strcmp(before, n->config_text) == 0) {
        free(n->config_text);
        n->config_text = NULL;
    }
    free(before);
    return code;
}

int node_init_prepare(struct node_init *n)
{
    const struct node_init_flags *f = &n->flags;
    if (!f->validator && (f->owner != NULL || f->password_file != NULL || f->registration != NULL))
        return NODE_INIT_FAIL(n, NODE_EXIT_USAGE,
                              "--owner, --password-file and --registration go with --validator");
    if (f->genesis == NULL && (f->replace || f->existing_chain) && !f->follower)
        return NODE_INIT_FAIL(n, NODE_EXIT_USAGE,
                              "--replace and --existing-chain go with --genesis");
    int code = load_options(n);
    if (code == NODE_EXIT_OK)
        code = choose_options(n);
    if (code == NODE_EXIT_OK)
        code = node_init_plan_genesis(n);
    /* A chain that is being founded raises at once; a running one when its operators choose to. */
    if (code == NODE_EXIT_OK && f->validator && n->given != NULL && node_init_final(n) == NULL &&
        !n->chosen[NODE_OPT_UPGRADE_VERSION] &&
        node_config_number(&n->cli->config, NODE_OPT_UPGRADE_VERSION) == 0)
        code = node_init_choose(n, "a new chain", NODE_OPT_UPGRADE_VERSION, NEWEST_VERSION);
    if (code == NODE_EXIT_OK && f->validator)
        code = node_init_plan_keys(n);
    return code == NODE_EXIT_OK ? plan_config(n) : code;
}

/* ---- files */

static int make_folders(const struct node_init *n)
{
    static const char *const NAMES[] = {NULL, "keys", "data", "logs"};
    char path[NODE_PATH_BYTES];
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++) {
        bool made = false;
        if (NAMES[i] == NULL)
            snprintf(path, sizeof path, "%s", n->cli->home);
        else
            node_cli_home_path(path, n->cli, NAMES[i]);
        const int code = node_home_folder(n->cli, n->err, path, &made);
        if (code != NODE_EXIT_OK)
            return code;
        node_init_report(n, made ? "made" : "kept", path);
    }
    return NODE_EXIT_OK;
}

static int make_config(const struct node_init *n)
{
    const char *file = n->cli->file;
    struct stat st;
    if (n->config_text == NULL) {
        node_init_report(n, "kept", file);
        return NODE_EXIT_OK;
    }
    const bool exists = stat(file, &st) == 0;
    /* URLs of providers and databases hold access keys. */
    const bool secret = n->chosen[NODE_OPT_L1_ENDPOINTS] || n->chosen[NODE_OPT_PROVER_QUEUE] ||
                        n->chosen[NODE_OPT_L1_BEACON] || n->chosen[NODE_OPT_DA_MEMBERS];
    const unsigned mode = (exists ? st.st_mode & 0777u : 0644u) & (secret ? 0640u : 0777u);
    const struct td_bytes text = td_bytes_of_text(n->config_text);
    char *target = exists ? realpath(file, NULL) : NULL; /* a link stays one */
    const int failed = td_file_replace_shared(target != NULL ? target : file, mode, &text, 1);
    const int cause = errno;
    free(target);
    if (failed != 0)
        return NODE_INIT_FAIL(n, NODE_EXIT_CANT_CREATE, "%s: %s", file, strerror(cause));
    node_init_report(n, exists ? "changed" : "made", file);
    return NODE_EXIT_OK;
}

static int make_transport(struct node_init *n)
{
    char path[NODE_PATH_BYTES];
    uint8_t secret[32];
    bool made = false;
    int code = node_home_transport_new(n->cli, n->err, &made);
    if (code == NODE_EXIT_OK)
        code = node_home_transport(n->cli, n->err, secret);
    if (code != NODE_EXIT_OK)
        return code;
    node_transport_public(n->transport, secret);
    td_secret_wipe(secret, sizeof secret);
    node_cli_home_path(path, n->cli, "keys/transport.key");
    node_init_report(n, made ? "made" : "kept", path);
    return NODE_EXIT_OK;
}

/* ---- summary */

static void print_value(const struct node_init *n, const char *label, const char *key,
                        const char *text)
{
    if (n->cli->json)
        fprintf(n->out, ",\"%s\":\"%s\"", key, text);
    else
        fprintf(n->out, "%-11s %s\n", label, text);
}

static void print_address(const struct node_init *n, const char *label, const char *key,
                          const struct td_addr *addr)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, addr);
    if (!td_addr_is_zero(addr))
        print_value(n, label, key, text);
}

/* It ends with a command. */
static const char *next_step(const struct node_init *n, const struct node_genesis *g)
{
    const bool l1 = g != NULL && !td_addr_is_zero(&g->contract);
    const bool follower = strcmp(node_init_option(n, NODE_OPT_NODE_ROLE), "follower") == 0;
    const bool remote = node_init_option(n, NODE_OPT_SIGNER_REMOTE)[0] != '\0';
    if (g == NULL)
        return n->registration[0] != '\0'
                   ? "send the registration to the founder; then tandem init --genesis FINAL"
               : n->has_key ? "tandem init --validator --genesis FILE"
                            : "with --validator for a validator, tandem init --genesis FILE";
    if (follower)
        return "tandem start";
    if (!remote && n->has_key != node_home_has_guard(n->cli))
        return n->has_key ? "the key has no sign guard; see what to do with tandem doctor"
                          : "the validator key does not open; see what to do with tandem doctor";
    if (!n->has_key && !remote)
        return "set node.role = \"follower\"; or `tandem keys import` a validator that you move; "
               "or for a new validator tandem init --validator";
    if (node_config_count(&n->cli->config, NODE_OPT_SIGNER_NODES) > 0)
        return "tandem signer";
    if (l1 && !remote && node_genesis_validator(g, &n->key.addr) == NULL)
        return "this key is not in the genesis, so it needs `tandem validator join` after tandem "
               "start --settle";
    return l1 ? "fund the L1 account, then tandem start --settle" : "tandem start";
}

static void print_summary(const struct node_init *n)
{
    const struct node_genesis *g = node_init_final(n);
    const char *address = node_init_option(n, NODE_OPT_P2P_EXTERNAL_ADDRESS);
    char id[65], hash[TD_HASH_TEXT_BYTES];
    TD_ASSERT(td_hex_encode(id, sizeof id, TD_HEX_BARE, n->transport, 32) == TD_OK);
    if (n->cli->json)
        fprintf(n->out, "{\"transport\":\"%s\"", id);
    if (n->has_key)
        print_address(n, "validator", "validator", &n->key.addr);
    print_address(n, "L1 account", "l1Account", &n->account);
    print_address(n, "stake owner", "owner", &n->owner);
    if (g != NULL) {
        td_hash_print(hash, &g->genesis_hash);
        print_value(n, "genesis", "genesis", hash);
    }
    if (n->cli->json) {
        fputs("}\n", n->out);
        return;
    }
    if (node_config_count(&n->cli->config, NODE_OPT_SIGNER_NODES) > 0)
        fprintf(n->out, "Nodes reach this signer as %s@HOST%s.\n", id,
                strrchr(node_init_option(n, NODE_OPT_SIGNER_LISTEN), ':'));
    else
        fprintf(n->out, "Peers dial this node as %s@%s.\n", id,
                address[0] != '\0' ? address : "HOST:PORT");
    fprintf(n->out, "Next: %s%s%s\n", next_step(n, g), n->cli->home_given ? " --home " : "",
            n->cli->home_given ? n->cli->home : "");
}

int node_init_make(struct node_init *n)
{
    int code = make_folders(n);
    if (code == NODE_EXIT_OK)
        code = make_config(n);
    if (code == NODE_EXIT_OK)
        code = make_transport(n);
    if (code == NODE_EXIT_OK && n->flags.validator)
        code = node_init_make_keys(n);
    if (code == NODE_EXIT_OK)
        code = node_init_make_genesis(n);
    if (code == NODE_EXIT_OK)
        print_summary(n);
    return code;
}

void node_init_free(struct node_init *n)
{
    node_password_wipe(&n->password);
    free(n->config_text);
    node_checked_free(n->given);
}
