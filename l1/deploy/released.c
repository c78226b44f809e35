#define _POSIX_C_SOURCE 200809L
#include "l1/deploy/released.h"

#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "home/assets.h"

#define PINNED (NODE_L1_THIS_RELEASE - NODE_L1_RELEASE_0_1)

/* Contracts that had other names, by release from 0.1 on.  NULL: there was none. */
static const struct {
    const char *today, *then[PINNED];
} RENAMED[] = {{"Registry", {"ValidatorRegistry", "Registry2", "Registry3", "Registry"}},
               {"Council", {NULL, "Council", "Council2", "Council"}},
               {"TeeFactor", {NULL, "TeeFactor", "TeeFactor2", "TeeFactor"}},
               {"ChainFactory", {NULL, "ChainFactory", "ChainFactory2", "ChainFactory"}}};

const char *node_l1_release_name(enum node_l1_release r)
{
    static const char *const NAMES[PINNED] = {"0.1", "0.2", "0.3", "0.4"};
    TD_ASSERT(node_l1_is_release(r) && r != NODE_L1_THIS_RELEASE);
    return NAMES[r - NODE_L1_RELEASE_0_1];
}

static bool has_artifact(const char *folder, const char *source, const char *name)
{
    char path[NODE_PATH_BYTES];
    const int len = snprintf(path, sizeof path, "%s/%s.sol/%s.json", folder, source, name);
    return (size_t)len < sizeof path && access(path, F_OK) == 0;
}

bool node_l1_is_earlier_folder(const char *contracts)
{
    return has_artifact(contracts, "Chain", "Chain") && !has_artifact(contracts, "Pools", "Pools");
}

/* After false, `out` says where the program expects the folder. */
static bool find_folder(char out[NODE_PATH_BYTES], const char *contracts, enum node_l1_release r)
{
    /* From an installation's contracts, the committed ones, forge's output, and a pinned folder. */
    static const char *const WAYS[] = {"released", "../released", "../../../settlement/released",
                                       ".."};
    const char *name = node_l1_release_name(r);
    if (node_asset_find(out, NODE_ASSET_RELEASED, name))
        return true;
    for (size_t i = 0; contracts != NULL && i < sizeof WAYS / sizeof WAYS[0]; i++) {
        const int len = snprintf(out, NODE_PATH_BYTES, "%s/%s/%s", contracts, WAYS[i], name);
        if ((size_t)len < NODE_PATH_BYTES && has_artifact(out, "Chain", "Chain"))
            return true;
    }
    return node_asset_find(out, NODE_ASSET_RELEASED, name);
}

/* A release's folder lacks what the next one has unchanged. */
static enum td_error find_pinned(char folder[NODE_PATH_BYTES], const char *contracts,
                                 enum node_l1_release release, const char *source, const char *name,
                                 char text[NODE_L1_ARTIFACT_TEXT_BYTES])
{
    for (enum node_l1_release r = release; r != NODE_L1_THIS_RELEASE; r++) {
        if (!find_folder(folder, contracts, r)) {
            snprintf(text, NODE_L1_ARTIFACT_TEXT_BYTES,
                     "the contracts of release %s are not in %.200s", node_l1_release_name(r),
                     folder);
            return TD_E_MALFORMED;
        }
        if (has_artifact(folder, source, name))
            return TD_OK;
    }
    return TD_E_NOTFOUND;
}

enum td_error node_l1_release_load(struct node_l1_artifact *out, const char *contracts,
                                   enum node_l1_release release, const char *source,
                                   const char *name, enum node_l1_code_kind kind,
                                   char text[NODE_L1_ARTIFACT_TEXT_BYTES])
{
    char pinned[NODE_PATH_BYTES];
    const char *folder = contracts;
    TD_ASSERT(node_l1_is_release(release));
    if (release != NODE_L1_THIS_RELEASE) {
        for (size_t i = 0; i < sizeof RENAMED / sizeof RENAMED[0]; i++)
            if (name != NULL && strcmp(name, RENAMED[i].today) == 0)
                source = name = RENAMED[i].then[release - NODE_L1_RELEASE_0_1];
        const enum td_error err = name == NULL
                                      ? TD_E_NOTFOUND
                                      : find_pinned(pinned, contracts, release, source, name, text);
        if (err != TD_OK)
            return err;
        folder = pinned;
    } else if (contracts == NULL || node_l1_is_earlier_folder(contracts)) {
        return TD_E_NOTFOUND;
    }
    return node_l1_artifact_load(out, folder, source, name, kind, text) == TD_OK ? TD_OK
                                                                                 : TD_E_MALFORMED;
}

void node_l1_put_council_arguments(struct td_writer *w, enum node_l1_release release,
                                   const struct abi_council_config *c)
{
    if (release <= NODE_L1_RELEASE_0_2)
        abi_council_constructor(w, c->governor, NULL, 0, c->short_freeze, c->long_freeze,
                                c->cooldown, NULL, 0, NULL, 0);
    else if (release == NODE_L1_RELEASE_0_3)
        abi_council_constructor_v2(w, *c, (struct abi_council_setup){.strict = false});
    else
        abi_council_constructor_v3(w, *c);
}

void node_l1_put_factory_arguments(struct td_writer *w, enum node_l1_release release,
                                   const struct abi_factory_constructor_v3_args *a)
{
    if (release <= NODE_L1_RELEASE_0_2)
        abi_factory_constructor(w, a->chain_code, a->registry_code, a->governor, a->message_hub,
                                a->bridge, a->rewards, a->delays);
    else if (release == NODE_L1_RELEASE_0_3)
        abi_factory_constructor_v2(w, a->chain_code, a->registry_code, a->governor, a->message_hub,
                                   a->bridge, a->rewards, a->delays, a->previous);
    else
        abi_factory_constructor_v3(w, a->chain_code, a->registry_code, a->governor, a->message_hub,
                                   a->bridge, a->rewards, a->delays, a->previous, a->open_refill);
}
