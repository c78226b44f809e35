/* Files that belong to the program.  They are found from the executable's real path, so a prefix
 * may be anywhere, be moved, or be reached through symbolic links.  packaging/layout.py puts them
 * there.
 *
 *     kind        installed, in PREFIX      in a checkout
 *     image       lib/tandem                BUILD, BUILD/executor/guest
 *     contracts   share/tandem/contracts    settlement/compiled if fresh, else BUILD/forge/out
 *     released    …/contracts/released      settlement/released
 *     scenario    share/tandem/scenarios    testnet/scenarios
 *     anvil       lib/tandem                (among npm's packages)
 *     anvil pin   share/tandem/anvil        (the checkout's package-lock.json)
 *     predeploys  share/tandem              BUILD
 *     portal      share/tandem              BUILD
 *     sdk         share/tandem/sdk          sdk
 *     simulator   lib/tandem                BUILD/sim
 */
#pragma once

#include <stdbool.h>

#include "home/options.h"

enum node_asset {
    NODE_ASSET_IMAGE,      /* guest programs: NAME.elf */
    NODE_ASSET_CONTRACTS,  /* as forge writes them: SOURCE.sol/NAME.json */
    NODE_ASSET_SCENARIO,   /* NAME.toml */
    NODE_ASSET_ANVIL_PIN,  /* package.json and package-lock.json; installed only */
    NODE_ASSET_PREDEPLOYS, /* predeploys.json */
    NODE_ASSET_SDK,        /* what native programs are built with */
    NODE_ASSET_PORTAL,     /* portal.html */
    NODE_ASSET_RELEASED,   /* a folder of contracts for each earlier release */
    NODE_ASSET_COMMITTED,  /* settlement/compiled, fresh or not: home/artifacts.h */
    NODE_ASSET_ANVIL,      /* the program itself; not in every installation */
    NODE_ASSET_SIMULATOR,  /* the library that `tandem sim run` preloads */
};

/* Whether the program runs from a prefix and not from a build folder. */
bool node_is_installed(void);

/* The path of file `name` of that kind, or with NULL of the kind's folder.  False when it cannot be
 * read; `out` then says where it is expected. */
bool node_asset_find(char out[NODE_PATH_BYTES], enum node_asset kind, const char *name);

/* What a user typed: `word` itself if that exists or has a slash, else the program's own file of
 * that name, with or without `suffix`, if there is one.  Returns `word` or `buffer`. */
const char *node_asset_resolve(char buffer[NODE_PATH_BYTES], enum node_asset kind, const char *word,
                               const char *suffix);

/* `name` in the user's cache, XDG_CACHE_HOME/tandem, which need not exist.  False without one. */
bool node_cache_path(char *out, size_t cap, const char *name);
