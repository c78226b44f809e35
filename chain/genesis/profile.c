#include "chain/genesis/profile.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "chain/genesis/genesis.h"
#include "common/config/options.h"

#define SINGLE_EPOCH_BLOCKS 65536u
/* A leader waits for a transaction for at most delta, so this allows one idle block a second. */
#define SINGLE_DELTA_MS 1000u
/* Limits that count blocks are meant for one a second, and a sequencer makes up to this many. */
#define SINGLE_BLOCKS_PER_SECOND 200

#define FAST_BLOCKS_PER_SECOND (1000u / NODE_FAST_INTERVAL_MS)

const char *node_profile_name(enum node_profile profile)
{
    static const char *const NAMES[NODE_PROFILES] = {"none", "single", "fast"};
    return NAMES[profile];
}

bool node_profile_parse(enum node_profile *out, const char *name)
{
    for (enum node_profile profile = NODE_PROFILE_NONE; profile < NODE_PROFILES; profile++) {
        if (strcmp(name, node_profile_name(profile)) == 0) {
            *out = profile;
            return true;
        }
    }
    return false;
}

bool node_ordering_parse(enum node_ordering *out, const char *name)
{
    const bool arrival = strcmp(name, "arrival") == 0;
    if (!arrival && strcmp(name, "tip") != 0)
        return false;
    *out = arrival ? NODE_ORDERING_ARRIVAL : NODE_ORDERING_TIP;
    return true;
}

void node_profile_apply(struct node_genesis *g, enum node_profile profile)
{
    g->profile = profile;
    if (profile == NODE_PROFILE_FAST) { /* each time, and each target for a second, stays */
        g->block_interval_ms = NODE_FAST_INTERVAL_MS;
        g->epoch_length *= FAST_BLOCKS_PER_SECOND;
        g->batch_blocks_min *= FAST_BLOCKS_PER_SECOND;
        g->batch_blocks_max *= FAST_BLOCKS_PER_SECOND;
        g->native_target /= FAST_BLOCKS_PER_SECOND;
        g->data_target /= FAST_BLOCKS_PER_SECOND;
    }
    if (profile != NODE_PROFILE_SINGLE)
        return;
    g->block_interval_ms = 0;
    g->delta_ms = SINGLE_DELTA_MS;
    g->epoch_length = g->batch_blocks_max = SINGLE_EPOCH_BLOCKS;
}

bool node_profile_set(struct node_genesis *g, struct node_genesis_report *report, const char *key,
                      const char *text)
{
    const bool profile = strcmp(key, "profile") == 0;
    if (!profile && strcmp(key, "ordering") != 0)
        return false;
    if (profile ? !node_profile_parse(&g->profile, text) : !node_ordering_parse(&g->ordering, text))
        node_genesis_refuse(report, TD_E_MALFORMED, "%s: neither %s", key,
                            profile ? "\"single\", \"fast\" nor \"none\""
                                    : "\"tip\" nor \"arrival\"");
    return true;
}

/* ---- node settings */

static void set(struct node_config *c, enum node_option option, const char *text)
{
    const struct node_option_info *info = node_option_info(option);
    struct node_config_error error;
    char name[80];
    (void)snprintf(name, sizeof name, "%s.%s", info->section, info->key);
    const enum td_error err = node_config_flag(c, &error, name, text);
    TD_ASSERT(err == TD_OK);
    c->values[option].origin = NODE_ORIGIN_DEFAULT;
}

static void prefer(struct node_config *c, enum node_option option, int64_t value, const char *unit)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%" PRId64 "%s", value, unit);
    if (c->values[option].origin == NODE_ORIGIN_DEFAULT)
        set(c, option, text);
}

/* Returns the gas that release 0.2 gave a call: a block's, up to 2^28. */
static int64_t node_legacy_call_gas(const struct node_genesis *g)
{
    const uint64_t most = UINT64_C(1) << 28;
    return (int64_t)(g->params.gas_limit < most ? g->params.gas_limit : most);
}

static void widen_gas_cap(struct node_config *c, const struct node_genesis *g)
{
    const int64_t gas = node_legacy_call_gas(g);
    struct node_config general;
    node_config_init(&general);
    if (gas > node_config_number(&general, NODE_OPT_RPC_GAS_CAP))
        prefer(c, NODE_OPT_RPC_GAS_CAP, gas, "");
    node_config_reset(&general);
}

uint32_t node_profile_scale(const struct node_genesis *g)
{
    if (g->profile == NODE_PROFILE_SINGLE && g->block_interval_ms == 0)
        return SINGLE_BLOCKS_PER_SECOND;
    return g->profile == NODE_PROFILE_FAST ? FAST_BLOCKS_PER_SECOND : 1u;
}

static void pace_sequencer(struct node_config *c, const struct node_genesis *g)
{
    prefer(c, NODE_OPT_SEQUENCER_BLOCK_GAP, 1000 / SINGLE_BLOCKS_PER_SECOND, "ms");
    prefer(c, NODE_OPT_MEMPOOL_IDLE_WAIT, SINGLE_DELTA_MS, "ms");
    /* As much as a chain with one block a second could be made to prove. */
    prefer(c, NODE_OPT_SEQUENCER_GAS_PER_SECOND, (int64_t)g->params.gas_limit, "");
}

void node_profile_configure(struct node_config *c, const struct node_genesis *g)
{
    static const enum node_option IN_BLOCKS[] = {
        NODE_OPT_L1_MAX_LAG_BLOCKS, NODE_OPT_PROVER_MAX_LAG_BLOCKS, NODE_OPT_PROVER_BATCH_BLOCKS,
        NODE_OPT_STORAGE_SNAPSHOT_BLOCKS};
    struct node_config general;
    if (strcmp(node_config_text(c, NODE_OPT_MEMPOOL_ORDERING), "auto") == 0)
        set(c, NODE_OPT_MEMPOOL_ORDERING, g->ordering == NODE_ORDERING_ARRIVAL ? "arrival" : "tip");
    widen_gas_cap(c, g);
    if (node_profile_scale(g) == 1)
        return;
    node_config_init(&general);
    for (size_t i = 0; i < sizeof IN_BLOCKS / sizeof IN_BLOCKS[0]; i++)
        prefer(c, IN_BLOCKS[i], node_profile_scale(g) * node_config_number(&general, IN_BLOCKS[i]),
               "");
    if (g->profile == NODE_PROFILE_SINGLE)
        pace_sequencer(c, g);
    node_config_reset(&general);
}

uint64_t node_profile_proven_within_s(const struct node_genesis *g)
{
    return g->proven_within_ms != 0 ? g->proven_within_ms / 1000u : g->development ? 0 : 3600u;
}

uint64_t node_profile_busy_gap_ms(const struct node_genesis *g)
{
    return g->block_interval_ms > 0 ? g->block_interval_ms : 1000 / SINGLE_BLOCKS_PER_SECOND;
}

uint64_t node_profile_idle_gap_ms(const struct node_genesis *g)
{
    struct node_config c;
    if (g->block_interval_ms > 0)
        return g->block_interval_ms;
    node_config_init(&c);
    node_profile_configure(&c, g);
    const uint64_t wait_ms =
        (uint64_t)node_config_number(&c, NODE_OPT_MEMPOOL_IDLE_WAIT) / 1000000u;
    node_config_reset(&c);
    return wait_ms < g->delta_ms ? wait_ms : g->delta_ms;
}
