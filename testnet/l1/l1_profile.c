#include "testnet/l1/l1_profile.h"

#include <string.h>

static const struct testnet_profile PROFILES[TESTNET_PROFILES] = {
    [TESTNET_PROFILE_DEV] = {.name = "dev",
                             .hardfork = "osaka",
                             .block_seconds = 1,
                             .epoch_slots = 4},
    /* The limits are those of a hosted provider's free plan in front of geth's defaults. */
    [TESTNET_PROFILE_MAINNET] = {.name = "mainnet",
                                 .node = "anvil",
                                 .hardfork = "osaka",
                                 .block_seconds = 12,
                                 .epoch_slots = 32,
                                 .checkpoints = true,
                                 .first_block = 24000000,
                                 .backlog = 160,
                                 .faults = {"log-range 10", "log-results 10000", "rate-limit 25",
                                            "pruned-state 129", "fee-cap"}},
    /* Amsterdam is Glamsterdam's execution layer: EIP-8037 and EIP-7976. */
    [TESTNET_PROFILE_GLAMSTERDAM] = {.name = "glamsterdam",
                                     .node = "hardhat",
                                     .hardfork = "amsterdam",
                                     .block_seconds = 1,
                                     .epoch_slots = 4,
                                     .faults = {"fee-cap"}},
};

const struct testnet_profile *testnet_profile(enum testnet_profile_id id)
{
    return &PROFILES[id];
}

bool testnet_profile_find(enum testnet_profile_id *out, const char *name)
{
    for (uint32_t i = 0; i < TESTNET_PROFILES; i++) {
        if (strcmp(PROFILES[i].name, name) == 0) {
            *out = (enum testnet_profile_id)i;
            return true;
        }
    }
    return false;
}
