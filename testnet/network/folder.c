#define _XOPEN_SOURCE 700 /* mkdtemp */
#include "testnet/network/folder.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "testnet/network/make.h"

#define PARTS (TESTNET_NODES_MAX + 5u)

bool testnet_any_alive(const struct testnet *t)
{
    bool alive = testnet_alive(&t->supervisor) || testnet_alive(&t->links);
    for (uint32_t i = 0; i < testnet_count(t); i++)
        alive |= testnet_alive(&t->nodes[i]);
    for (uint32_t i = 0; i < TESTNET_SERVICES_MAX; i++)
        alive |= testnet_alive(&t->services[i]);
    return alive;
}

/* The folders, and last the files. */
static void part_path(char out[NODE_PATH_BYTES], const char *dir, uint32_t index)
{
    static const char *const OTHERS[PARTS - TESTNET_NODES_MAX] = {"l1", "chain2", "faults.json",
                                                                  "links.log", "testnet.json"};
    if (index < TESTNET_NODES_MAX)
        (void)snprintf(out, NODE_PATH_BYTES, "%.4050s/n%u", dir, (unsigned)index);
    else
        (void)snprintf(out, NODE_PATH_BYTES, "%.4050s/%s", dir, OTHERS[index - TESTNET_NODES_MAX]);
}

/* Whether `dir` has any part; `path` is then the first. */
static bool has_part(const char *dir, char path[NODE_PATH_BYTES])
{
    struct stat st;
    for (uint32_t i = 0; i < PARTS; i++) {
        part_path(path, dir, i);
        if (lstat(path, &st) == 0)
            return true;
    }
    return false;
}

static int remove_parts(const char *dir, const struct node_cli *cli, FILE *err)
{
    char path[NODE_PATH_BYTES];
    for (uint32_t i = 0; i < PARTS; i++) {
        part_path(path, dir, i);
        if (td_folder_remove(path) != 0 && errno != ENOENT)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "cannot remove %s: %s", path,
                                 strerror(errno));
    }
    return NODE_EXIT_OK;
}

static int move_parts(const char *from, const char *to, const struct node_cli *cli, FILE *err)
{
    char source[NODE_PATH_BYTES], target[NODE_PATH_BYTES];
    for (uint32_t i = 0; i < PARTS; i++) {
        part_path(source, from, i);
        part_path(target, to, i);
        if (rename(source, target) != 0 && errno != ENOENT)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "cannot move %s to %s: %s", source, to,
                                 strerror(errno));
    }
    return NODE_EXIT_OK;
}

int testnet_remove(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    return remove_parts(t->dir, cli, err);
}

/* `part` is one of the files that would go. */
static int check_replaceable(const struct testnet *t, const struct node_cli *cli, FILE *err,
                             const char *part)
{
    struct testnet old;
    memset(&old, 0, sizeof old);
    memcpy(old.dir, t->dir, sizeof old.dir);
    const enum td_error e = testnet_load(&old);
    if (e == TD_E_NOTFOUND)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s is in the way, and no testnet.json beside it says that it belongs "
                             "to a local network\nRemove it, or choose another folder: --dir",
                             part);
    if (e == TD_OK && testnet_any_alive(&old))
        return node_cli_fail(
            cli, err, NODE_EXIT_RUNNING,
            "the network in %s runs already\nStop it: tandem testnet down --dir %s", t->dir,
            t->dir);
    return NODE_EXIT_OK;
}

int testnet_may_clear(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    char part[NODE_PATH_BYTES];
    return has_part(t->dir, part) ? check_replaceable(t, cli, err, part) : NODE_EXIT_OK;
}

int testnet_clear(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    const int code = node_home_folder(cli, err, t->dir, NULL);
    return code == NODE_EXIT_OK ? testnet_remove(t, cli, err) : code;
}

/* Keys that a refused genesis left behind would make the next try fail. */
static int make_or_leave_nothing(struct testnet *t, const struct node_cli *cli, FILE *err)
{
    const int code = testnet_make(t, cli, err);
    if (code != NODE_EXIT_OK)
        (void)testnet_remove(t, cli, err);
    return code;
}

int testnet_create(struct testnet *t, const struct node_cli *cli, FILE *err, bool replace)
{
    char part[NODE_PATH_BYTES], aside[NODE_PATH_BYTES];
    int code = node_home_folder(cli, err, t->dir, NULL);
    if (code != NODE_EXIT_OK)
        return code;
    if (!has_part(t->dir, part))
        return make_or_leave_nothing(t, cli, err);
    if (!replace)
        return testnet_make(t, cli, err);
    code = check_replaceable(t, cli, err, part);
    if (code != NODE_EXIT_OK)
        return code;
    (void)snprintf(aside, sizeof aside, "%.4030s/replaced.XXXXXX", t->dir);
    if (mkdtemp(aside) == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", aside, strerror(errno));
    code = move_parts(t->dir, aside, cli, err);
    if (code == NODE_EXIT_OK)
        code = make_or_leave_nothing(t, cli, err);
    if (code == NODE_EXIT_OK)
        code = remove_parts(aside, cli, err);
    else
        (void)move_parts(aside, t->dir, cli, err);
    (void)rmdir(aside);
    return code;
}
