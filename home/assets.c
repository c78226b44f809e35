#define _POSIX_C_SOURCE 200809L
#include "home/assets.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "home/artifacts.h"

/* A folder, counted from the one that holds the program or from the one above that. */
struct place {
    bool above;
    const char *folder;
};

static const struct {
    struct place installed, built, also_built;
} PLACES[] = {
    [NODE_ASSET_IMAGE] = {{true, "/lib/tandem"}, {false, ""}, {false, "/executor/guest"}},
    [NODE_ASSET_CONTRACTS] = {{true, "/share/tandem/contracts"}, {false, "/forge/out"}, {0}},
    [NODE_ASSET_SCENARIO] = {{true, "/share/tandem/scenarios"}, {true, "/testnet/scenarios"}, {0}},
    [NODE_ASSET_ANVIL_PIN] = {{true, "/share/tandem/anvil"}, {0}, {0}},
    [NODE_ASSET_SDK] = {{true, "/share/tandem/sdk"}, {true, "/sdk"}, {0}},
    [NODE_ASSET_PREDEPLOYS] = {{true, "/share/tandem"}, {false, ""}, {0}},
    [NODE_ASSET_PORTAL] = {{true, "/share/tandem"}, {false, ""}, {0}},
    [NODE_ASSET_RELEASED] = {{true, "/share/tandem/contracts/released"},
                             {true, "/settlement/released"},
                             {0}},
    [NODE_ASSET_COMMITTED] = {{0}, {true, "/settlement/compiled"}, {0}},
    [NODE_ASSET_ANVIL] = {{true, "/lib/tandem"}, {0}, {0}},
    [NODE_ASSET_SIMULATOR] = {{true, "/lib/tandem"}, {false, "/testnet/virtual"}, {0}},
};

static void drop_last_name(char *path)
{
    char *slash = strrchr(path, '/');
    if (slash != NULL)
        *slash = '\0';
}

static bool find_in(char out[NODE_PATH_BYTES], struct place place, const char *name)
{
    char from[NODE_PATH_BYTES];
    out[0] = '\0';
    if (place.folder == NULL || !td_program_path(from, sizeof from, NULL))
        return false;
    drop_last_name(from);
    if (place.above)
        drop_last_name(from);
    int len = snprintf(out, NODE_PATH_BYTES, "%s%s%s%s", from, place.folder,
                       name != NULL ? "/" : "", name != NULL ? name : "");
    return len > 0 && (size_t)len < NODE_PATH_BYTES && access(out, R_OK) == 0;
}

bool node_is_installed(void)
{
    char path[NODE_PATH_BYTES];
    /* A build folder may lie inside a prefix, which is then not its own. */
    return find_in(path, (struct place){true, "/share/tandem"}, NULL) &&
           !find_in(path, (struct place){false, ""}, "build.ninja");
}

bool node_asset_find(char out[NODE_PATH_BYTES], enum node_asset kind, const char *name)
{
    if (node_is_installed())
        return find_in(out, PLACES[kind].installed, name);
    if (kind == NODE_ASSET_CONTRACTS && node_artifacts_check(out) == NODE_ARTIFACTS_FRESH)
        kind = NODE_ASSET_COMMITTED;
    /* The first place once more, to name it. */
    return find_in(out, PLACES[kind].built, name) || find_in(out, PLACES[kind].also_built, name) ||
           find_in(out, PLACES[kind].built, name);
}

const char *node_asset_resolve(char buffer[NODE_PATH_BYTES], enum node_asset kind, const char *word,
                               const char *suffix)
{
    char name[NODE_PATH_BYTES];
    if (word[0] == '\0' || strchr(word, '/') != NULL || access(word, F_OK) == 0)
        return word;
    snprintf(name, sizeof name, "%s%s", word, suffix);
    return node_asset_find(buffer, kind, word) || node_asset_find(buffer, kind, name) ? buffer
                                                                                      : word;
}

bool node_cache_path(char *out, size_t cap, const char *name)
{
    const char *base = getenv("XDG_CACHE_HOME"), *below = "";
    if (base == NULL || base[0] != '/') {
        base = getenv("HOME");
        below = "/.cache";
    }
    if (base == NULL || base[0] != '/') {
        const struct passwd *user = getpwuid(geteuid());
        base = user != NULL ? user->pw_dir : NULL;
    }
    return base != NULL && (size_t)snprintf(out, cap, "%s%s/tandem/%s", base, below, name) < cap;
}
