#define _GNU_SOURCE /* environ, mkdtemp, posix_spawn_file_actions_addchdir_np */
#include "home/anvil.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/json/json.h"
#include "home/assets.h"
#include "home/npm.h"

#define VERSION_BYTES 32u
#define FOLDER_BYTES (NODE_PATH_BYTES - 256u) /* leaves room for the names inside it */
#define PIN_BYTES_MAX 65536u

struct cache {
    char version[VERSION_BYTES];
    char folder[FOLDER_BYTES];
};

static bool read_version(char out[VERSION_BYTES])
{
    char path[NODE_PATH_BYTES];
    json_t *package = node_asset_find(path, NODE_ASSET_ANVIL_PIN, "package.json")
                          ? node_json_load_file(path, 0, NULL)
                          : NULL;
    const char *version = json_string_value(json_object_get(package, "version"));
    const bool good = version != NULL && strlen(version) < VERSION_BYTES;
    if (good)
        memcpy(out, version, strlen(version) + 1u);
    json_decref(package);
    return good;
}

/* NULL, or why there is no cache. */
static const char *locate(struct cache *c)
{
    char name[sizeof c->version + 6];
    if (!read_version(c->version))
        return "share/tandem/anvil/package.json is missing or damaged: install Tandem again";
    snprintf(name, sizeof name, "anvil-%s", c->version);
    if (!node_cache_path(c->folder, sizeof c->folder, name))
        return "there is no folder to keep anvil in: set XDG_CACHE_HOME";
    return NULL;
}

bool node_anvil_find(char out[NODE_PATH_BYTES])
{
    char root[NODE_PATH_BYTES];
    struct cache c;
    if (node_is_installed())
        return node_asset_find(out, NODE_ASSET_ANVIL, "anvil") ||
               (locate(&c) == NULL && node_npm_program(out, c.folder, "anvil"));
    return node_npm_root(root) && node_npm_program(out, root, "anvil");
}

/* ---- fetching */

/* A new folder beside the cache's, with the pin in it.  False with errno. */
static bool make_draft(char *draft)
{
    static const char *const PINS[] = {"package.json", "package-lock.json"};
    for (char *slash = strchr(draft + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(draft, 0700); /* mkdtemp reports what is wrong */
        *slash = '/';
    }
    bool good = mkdtemp(draft) != NULL;
    for (size_t i = 0; good && i < sizeof PINS / sizeof PINS[0]; i++) {
        char path[NODE_PATH_BYTES];
        size_t len = 0;
        uint8_t *text = node_asset_find(path, NODE_ASSET_ANVIL_PIN, PINS[i])
                            ? td_file_read(path, PIN_BYTES_MAX, &len)
                            : NULL;
        const struct td_bytes whole = {text, len};
        snprintf(path, sizeof path, "%.4000s/%s", draft, PINS[i]);
        good = text != NULL && td_file_replace(path, 0644, &whole, 1) == 0;
        free(text);
    }
    return good;
}

/* `npm ci` in the folder; its errors go to standard error.  0, an errno if it cannot be started, or
 * -1 if it failed. */
static int run_npm(const char *folder)
{
    char *const argv[] = {"npm",        "ci",        "--ignore-scripts",     "--loglevel=error",
                          "--no-audit", "--no-fund", "--no-update-notifier", "--fetch-retries=1",
                          NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none;
    pid_t pid = -1;
    int status = -1;
    sigemptyset(&none);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    int error = posix_spawn_file_actions_addchdir_np(&actions, folder);
    if (error == 0)
        error = posix_spawnp(&pid, "npm", &actions, &attributes, argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    if (error != 0)
        return error;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        continue;
    return status == 0 ? 0 : -1;
}

/* Rename the draft into place, over a damaged copy but not over another process's whole one. */
static bool publish(const struct cache *c, const char *draft)
{
    char program[NODE_PATH_BYTES];
    if (rename(draft, c->folder) == 0 || node_npm_program(program, c->folder, "anvil"))
        return true;
    (void)td_folder_remove(c->folder);
    return rename(draft, c->folder) == 0;
}

static bool fetch(const struct cache *c, char *draft, char why[NODE_ANVIL_WHY_BYTES])
{
    char program[NODE_PATH_BYTES];
    if (make_draft(draft)) {
        int error = run_npm(draft);
        if (error > 0) {
            snprintf(why, NODE_ANVIL_WHY_BYTES,
                     "anvil %s is fetched with npm, which %s: sudo apt-get install npm", c->version,
                     error == ENOENT ? "is not installed" : "cannot be run");
            return false;
        }
        if (error < 0 || !node_npm_program(program, draft, "anvil")) {
            snprintf(why, NODE_ANVIL_WHY_BYTES,
                     "npm could not fetch anvil %s; see whether it reaches its registry: npm ping",
                     c->version);
            return false;
        }
        if (publish(c, draft))
            return true;
    }
    snprintf(why, NODE_ANVIL_WHY_BYTES,
             "cannot make %.300s: %s; XDG_CACHE_HOME names another place", c->folder,
             strerror(errno));
    return false;
}

bool node_anvil_provide(FILE *progress, char why[NODE_ANVIL_WHY_BYTES])
{
    char path[NODE_PATH_BYTES];
    struct cache c;
    if (node_anvil_find(path))
        return true;
    const char *obstacle =
        node_is_installed() ? locate(&c) : "npm's packages are missing: make npm";
    if (obstacle != NULL) {
        snprintf(why, NODE_ANVIL_WHY_BYTES, "%s", obstacle);
        return false;
    }
    fprintf(progress, "fetching anvil %s with npm into %s (once)\n", c.version, c.folder);
    fflush(progress);
    snprintf(path, sizeof path, "%s.XXXXXX", c.folder);
    const bool fetched = fetch(&c, path, why);
    (void)td_folder_remove(path);
    return fetched;
}
