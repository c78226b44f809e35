/* Profiles of a local network's own L1: which program runs it, its timing, and the limits that its
 * endpoints have from the first block on.  A network keeps the profile that it was made with. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define TESTNET_PROFILE_NAMES "dev, mainnet or glamsterdam"
#define TESTNET_PROFILE_FAULTS_MAX 6u

enum testnet_profile_id {
    TESTNET_PROFILE_DEV,
    TESTNET_PROFILE_MAINNET,
    TESTNET_PROFILE_GLAMSTERDAM,
    TESTNET_PROFILES,
};

struct testnet_profile {
    const char *name;
    const char *node;     /* "anvil" or "hardhat"; NULL: either */
    const char *hardfork; /* as both programs spell it */
    uint32_t block_seconds;
    uint32_t epoch_slots; /* `safe` is one epoch behind the head, `finalized` two */
    bool checkpoints;     /* both tags move once an epoch, as the beacon chain's do */
    /* The oldest block that exists; older ones count as pruned.  `backlog` blocks after it are
     * dated before the network's start, so that there is a finalized block at once. */
    uint64_t first_block;
    uint32_t backlog;
    /* Arguments of `tandem testnet fault l1` that always hold; NULL ends the list. */
    const char *faults[TESTNET_PROFILE_FAULTS_MAX + 1u];
};

/* Static; never NULL. */
const struct testnet_profile *testnet_profile(enum testnet_profile_id id);
/* False, with *out unchanged, when no profile has that name. */
bool testnet_profile_find(enum testnet_profile_id *out, const char *name);
