#include "home/descriptors.h"

#include <sys/resource.h>
#include <unistd.h>

#include "storage/files.h"

/* Three for each connection to a database, and snapshots, L1's endpoints, logs and pipes. */
#define OWN_FILES 192u
/* A page log has up to 96 closed files, and a checkpoint adds some before it cleans.  The state and
 * two views have them open.  A state beyond 32 GiB can have three for each GiB. */
#define PAGE_LOG_FILES (3u * 128u)
/* Peers' connections that are not counted yet: handshakes (128 incoming), dials and lookups. */
#define PEERS_PENDING 192u
#define OPS_CONNS 256u /* monitors and a few browsers */
#define CONNS_MIN 4u   /* one address gets a quarter */

static uint32_t share(uint64_t wanted, uint64_t room, uint64_t all_wanted)
{
    const uint64_t scaled = wanted * room / all_wanted;
    const uint64_t least = wanted < CONNS_MIN ? wanted : CONNS_MIN;
    return (uint32_t)(scaled > least ? scaled : least);
}

static bool has_page_log(const struct node_config *config, const char *database)
{
    struct store_files files;
    return node_config_number(config, NODE_OPT_STORAGE_FORM) != 0 ||
           (store_files_locate(&files, database) && access(files.folder, F_OK) == 0);
}

struct node_descriptors node_descriptors_plan(const struct node_config *config,
                                              const char *database)
{
    const uint64_t rpc = (uint64_t)node_config_number(config, NODE_OPT_RPC_MAX_CONNS);
    /* Each has a connection to the database; OWN_FILES covers the default. */
    const uint64_t workers = (uint64_t)node_config_number(config, NODE_OPT_RPC_THREADS);
    const uint64_t reserved = OWN_FILES + (has_page_log(config, database) ? PAGE_LOG_FILES : 0u) +
                              3u * workers + PEERS_PENDING +
                              (uint64_t)node_config_number(config, NODE_OPT_P2P_MAX_PEERS);
    const uint64_t servers = 2u * rpc + OPS_CONNS;
    struct node_descriptors out = {.needed = reserved + servers,
                                   .allowed = UINT64_MAX,
                                   .rpc_conns = (uint32_t)rpc,
                                   .ops_conns = OPS_CONNS};
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_max != RLIM_INFINITY)
        out.allowed = limit.rlim_max;
    if (out.allowed < out.needed) {
        const uint64_t room = out.allowed > reserved ? out.allowed - reserved : 0;
        out.rpc_conns = share(rpc, room, servers);
        out.ops_conns = share(OPS_CONNS, room, servers);
    }
    return out;
}

void node_descriptors_claim(const struct node_descriptors *budget)
{
    const uint64_t wanted = budget->needed < budget->allowed ? budget->needed : budget->allowed;
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < wanted) {
        limit.rlim_cur = wanted;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* up to the hard limit it cannot fail */
    }
}
