/* Which genesis a home has, and its sign guard's binding to it: invariants 3 and 4 of init.h. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"
#include "chain/genesis/commitment.h"
#include "cli/found/init_internal.h"
#include "cli/found/registration.h"
#include "common/exit_codes.h"

#define FLAGS (NODE_GENESIS_DRAFT | NODE_GENESIS_NO_STATE)

const struct node_genesis *node_init_final(const struct node_init *n)
{
    return n->given == NULL || node_genesis_is_draft(&n->given->genesis) ? NULL
                                                                         : &n->given->genesis;
}

/* The home's validator key, if it has exactly one or names one; no complaint otherwise. */
static void find_key(struct node_init *n)
{
    char ignored[1];
    FILE *quiet = fmemopen(ignored, sizeof ignored, "w");
    n->has_key = quiet != NULL && node_home_signer(n->cli, quiet, NULL, &n->key) == NODE_EXIT_OK;
    if (quiet != NULL)
        fclose(quiet);
}

/* A guard that is not rebound stays as it is, and refuses another genesis when it is opened. */
static int bind_guard(const struct node_init *n, bool dry)
{
    char path[NODE_PATH_BYTES];
    struct store_error why;
    node_home_guard_path(path, n->cli);
    if (!n->has_key || access(path, F_OK) != 0)
        return NODE_EXIT_OK;
    const enum td_error e =
        node_home_guard_rebind(path, &n->key.addr, &n->given->genesis.genesis_hash, dry, &why);
    if (e == TD_E_EXISTS && n->store_genesis)
        return NODE_INIT_FAIL(n, NODE_EXIT_SAFETY_HALT,
                              "%s: %s\nA key that has signed stays with its chain. Use a new one: "
                              "tandem init --validator --genesis FILE --home DIR",
                              path, why.text);
    if (e != TD_OK && n->other_chain)
        return NODE_INIT_FAIL(n, node_guard_exit(e), "%s: %s", path, why.text);
    if (e != TD_OK && e != TD_E_BUSY && !dry) /* a running node holds its guard */
        node_cli_warn(n->cli, n->err, "%s: %s", path, why.text);
    return NODE_EXIT_OK;
}

static int check_replaceable(const struct node_init *n, const char *path,
                             const struct node_checked *here)
{
    char database[NODE_PATH_BYTES];
    const bool loads = here->report.err == TD_OK;
    node_cli_path(database, n->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    if (access(database, F_OK) == 0 && loads)
        return NODE_INIT_FAIL(
            n, NODE_EXIT_CANT_CREATE,
            "%s is of another chain, which has run here (%s), and stays as it is\n"
            "Choose another folder: tandem init --genesis FILE --home DIR",
            path, database);
    if (n->flags.replace || (loads && node_genesis_is_draft(&here->genesis)))
        return NODE_EXIT_OK;
    return NODE_INIT_FAIL(n, loads ? NODE_EXIT_CANT_CREATE : NODE_EXIT_CONFIG,
                          "%s %s%s and stays as it is\nTo put this file in its place, add "
                          "--replace; for a second chain, --home DIR",
                          path, loads ? "is of another chain" : "is damaged: ",
                          loads ? "" : here->report.text[NODE_FINDING_INVALID][0]);
}

/* Of two files with one hash. */
static bool have_same_hints(const struct node_genesis *a, const struct node_genesis *b)
{
    bool same = strcmp(a->name, b->name) == 0 && a->profile == b->profile &&
                a->ordering == b->ordering && a->proving_capacity == b->proving_capacity &&
                a->proven_within_ms == b->proven_within_ms &&
                td_addr_eq(&a->deployer, &b->deployer) && td_addr_eq(&a->factory, &b->factory);
    for (uint32_t i = 0; same && i < a->validator_count; i++) {
        const struct node_genesis_validator *v = &a->validators[i],
                                            *w = node_genesis_validator(b, &v->member.addr);
        same = w != NULL && memcmp(v->transport, w->transport, sizeof v->transport) == 0 &&
               strcmp(v->host, w->host) == 0 && v->port == w->port &&
               strcmp(v->name, w->name) == 0 && td_addr_eq(&v->owner, &w->owner);
    }
    return same;
}

static int plan_given(struct node_init *n, const char *path, const struct node_checked *here)
{
    const char *from = n->flags.genesis;
    n->given = node_checked_read(from, FLAGS);
    if (node_init_final(n) != NULL)
        node_checked_complete(n->given, n->cli);
    if (n->given->report.err == TD_E_NOTFOUND)
        return NODE_INIT_FAIL(n, NODE_EXIT_NO_INPUT, "no genesis at %s", from);
    const bool loads = n->given->report.err == TD_OK;
    const bool same = loads && here->report.err == TD_OK &&
                      td_hash_eq(&here->genesis.genesis_hash, &n->given->genesis.genesis_hash);
    const bool exists = same || n->flags.existing_chain;
    int code = node_checked_print(n->given, n->err, from,
                                  exists ? NODE_FINDING_INVALID : NODE_FINDING_UNSAFE);
    if (code != NODE_EXIT_OK && loads)
        fputs("Correct the file. If its chain runs already, add --existing-chain.\n", n->err);
    if (code != NODE_EXIT_OK)
        return code;
    if (node_init_final(n) == NULL)
        return n->flags.validator
                   ? NODE_EXIT_OK
                   : NODE_INIT_FAIL(n, NODE_EXIT_CONFIG,
                                    "%s is a draft that still needs validators\nTo become one of "
                                    "them, add --validator; else wait for the final file",
                                    from);
    /* A rebuild takes only the chain from its file. */
    if (same && !n->flags.replace && !n->flags.follower &&
        !have_same_hints(&here->genesis, &n->given->genesis))
        return NODE_INIT_FAIL(n, NODE_EXIT_CANT_CREATE,
                              "%s is of the same chain, but has other hints, such as hosts or "
                              "owners, and stays as it is\nTo put this file in its place, add "
                              "--replace",
                              path);
    n->store_genesis = !same || n->flags.replace;
    n->other_chain = !same && here->report.err != TD_E_NOTFOUND;
    if (n->other_chain)
        code = check_replaceable(n, path, here);
    return code == NODE_EXIT_OK && n->store_genesis ? bind_guard(n, true) : code;
}

int node_init_plan_genesis(struct node_init *n)
{
    char path[NODE_PATH_BYTES];
    int code = NODE_EXIT_OK;
    node_cli_home_path(path, n->cli, "genesis.json");
    struct node_checked *here = node_checked_read(path, FLAGS);
    find_key(n);
    if (n->flags.genesis != NULL) {
        code = plan_given(n, path, here);
    } else if (here->report.err == TD_OK) {
        n->given = here;
        return NODE_EXIT_OK;
    } else if (here->report.err != TD_E_NOTFOUND) {
        node_cli_warn(n->cli, n->err, "%s: %s", path, here->report.text[NODE_FINDING_INVALID][0]);
    }
    node_checked_free(here);
    return code;
}

/* A regular file is copied as it is, so that checksums of the two agree; a pipe has been read. */
static int store(const struct node_init *n, const char *path)
{
    struct td_file_draft file;
    struct stat st;
    const bool regular = stat(n->flags.genesis, &st) == 0 && S_ISREG(st.st_mode);
    FILE *from = regular ? fopen(n->flags.genesis, "re") : NULL;
    bool good = td_file_begin_shared(&file, path, 0644) == 0;
    if (good) {
        char piece[1u << 16];
        while (from != NULL && !feof(from) && !ferror(from))
            fwrite(piece, 1, fread(piece, 1, sizeof piece, from), file.stream);
        good =
            from != NULL ? !ferror(from) : node_genesis_write(&n->given->genesis, file.stream) == 0;
        if (good)
            good = td_file_commit(&file, TD_FILE_SYNCED) == 0;
        else
            td_file_discard(&file);
    }
    const int cause = errno;
    if (from != NULL)
        fclose(from);
    return good ? NODE_EXIT_OK
                : NODE_INIT_FAIL(n, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(cause));
}

/* The hash does not cover owners and addresses, and the founder may have used an outdated file.
 * `v` is the entry of the home's key in `g`, or NULL. */
static void compare_registration(const struct node_init *n, const struct node_genesis *g,
                                 const struct node_genesis_validator *v)
{
    char path[NODE_PATH_BYTES], why[NODE_REGISTRATION_WHY_BYTES];
    struct node_registration r;
    const struct node_genesis_validator *sent = &r.validator;
    node_cli_home_path(path, n->cli, "registration.json");
    if (!node_registration_read(&r, path, why) || r.chain_id != g->chain_id ||
        !td_addr_eq(&sent->member.addr, &n->key.addr))
        return;
    const char *difference = v == NULL ? "does not have this validator"
                             : !td_addr_eq(&v->owner, &sent->owner)
                                 ? "gives this validator another owner"
                             : memcmp(v->transport, sent->transport, sizeof v->transport) != 0
                                 ? "gives this validator another transport id"
                             : v->port != sent->port || strcmp(v->host, sent->host) != 0
                                 ? "gives this validator another host or port"
                                 : NULL;
    if (difference != NULL)
        node_cli_warn(n->cli, n->err,
                      "the genesis differs from %s: it %s\nUnless that is intended, send the "
                      "registration to the founder again before the contracts are deployed",
                      path, difference);
}

int node_init_make_genesis(struct node_init *n)
{
    char path[NODE_PATH_BYTES], cache[NODE_PATH_BYTES];
    const struct node_genesis *g = node_init_final(n);
    if (g == NULL)
        return NODE_EXIT_OK;
    node_cli_home_path(path, n->cli, "genesis.json");
    const bool existed = access(path, F_OK) == 0;
    int code = bind_guard(n, false);
    if (code == NODE_EXIT_OK && n->store_genesis)
        code = store(n, path);
    if (code != NODE_EXIT_OK)
        return code;
    node_cli_home_path(cache, n->cli, NODE_COMMITMENT_FILE);
    if (n->flags.genesis != NULL)
        node_genesis_remember(g, cache);
    node_init_report(n, !n->store_genesis ? "kept" : existed ? "changed" : "made", path);
    const struct node_genesis_validator *v =
        n->has_key ? node_genesis_validator(g, &n->key.addr) : NULL;
    if (v != NULL)
        n->owner = v->owner;
    if (n->has_key)
        compare_registration(n, g, v);
    return NODE_EXIT_OK;
}
