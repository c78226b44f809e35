/* What a local network is, and the file that says so to every terminal: DIR/testnet.json.
 *
 *     DIR/testnet.json        nodes, ports, processes, contracts
 *     DIR/nK/                 a node's home folder: tandem.toml genesis.json keys/ guard.db data/
 *     DIR/nK/log              what it writes to its standard streams
 *     DIR/nK/program          if it is there: a link to the `tandem` that the node is run with
 *     DIR/nK/flags            likewise: further flags for it, one a line
 *     DIR/l1/                 its L1, and logs of what runs beside the nodes (testnet/services)
 *     DIR/faults.json         what is done to it (testnet/faults/fault.h)
 *     DIR/links.log           the link proxy's standard streams
 *
 * 1. Node i listens at http base + 10 i, ws one higher, ops 1000 higher, p2p 22000 higher; an L1 of
 *    the network's own at base + 9, and node i's gateway to it at base + 10 i + 8.  geth's
 *    control port is base + 19.  From node 64 on, HTTP ports fill the gaps: base + 12, 14, 16, 22,
 *    24, 26 and so on, with the same distances, but for a gateway 1001 higher.
 * 2. A process is named by its id and the time it started at, so that an id used again is not taken
 *    for ours. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "base/core/versions.h"
#include "chain/genesis/profile.h"
#include "home/options.h"
#include "testnet/l1/l1_profile.h"

#define TESTNET_NODES_MAX 256u
/* The first nodes have ten ports each, below the first one's ops ports, and can be given faults. */
#define TESTNET_FIRST_NODES 64u
#define TESTNET_OPS_OFFSET 1000u
#define TESTNET_P2P_OFFSET 22000u
#define TESTNET_BASE_PORT 8645u
#define TESTNET_BASE_PORT_MAX (65535u - TESTNET_P2P_OFFSET - 10u * TESTNET_FIRST_NODES)

#define TESTNET_URL_BYTES 256u

#define TESTNET_PROGRAM_LINK "program"
#define TESTNET_FLAGS_FILE "flags"

/* The development nodes that can be a network's own L1. */
#define TESTNET_ANVIL "anvil"
#define TESTNET_HARDHAT "hardhat"
#define TESTNET_GETH "geth"

/* The value of --prover for testnet/l1/mock.h. */
#define TESTNET_MOCK "mock"

/* What runs beside the nodes. */
enum testnet_service {
    TESTNET_L1,     /* anvil, Hardhat, or what drives geth */
    TESTNET_DEPLOY, /* puts the contracts there, then ends */
    TESTNET_PROVER,
    TESTNET_GATEWAY, /* between nodes and L1, where there are faults: testnet/gateway/gateway.c */
    TESTNET_HUNG,    /* a prover that was made to hang */
    TESTNET_SETTLE,  /* node 0's; see testnet_settle_service */
};
/* A validium's committee (testnet/services/committee.h). */
#define TESTNET_MEMBER (TESTNET_SETTLE + TESTNET_FIRST_NODES)
#define TESTNET_MEMBERS 4u
/* With two chains (testnet/services/chains.h). */
#define TESTNET_SECOND (TESTNET_MEMBER + TESTNET_MEMBERS)
#define TESTNET_RELAYER (TESTNET_SECOND + 1u)
#define TESTNET_FILLER (TESTNET_RELAYER + 1u) /* testnet/services/filler.h */
/* These numbers are places in testnet.json, so the daemons of later nodes come last. */
#define TESTNET_LATER_SETTLE (TESTNET_FILLER + 1u)
/* Node 0's remote signer (testnet/services/signers.h). */
#define TESTNET_SIGNER (TESTNET_LATER_SETTLE + TESTNET_NODES_MAX - TESTNET_FIRST_NODES)
#define TESTNET_SERVICES_MAX (TESTNET_SIGNER + TESTNET_FIRST_NODES)

/* The service that is this node's `tandem settle`. */
static inline uint32_t testnet_settle_service(uint32_t node)
{
    return node < TESTNET_FIRST_NODES ? TESTNET_SETTLE + node
                                      : TESTNET_LATER_SETTLE + node - TESTNET_FIRST_NODES;
}

struct testnet_process {
    pid_t pid;      /* 0: none */
    uint64_t start; /* clock ticks since boot, of /proc/PID/stat */
};

struct testnet {
    char dir[NODE_PATH_BYTES];      /* absolute */
    uint32_t validators, followers; /* nodes 0 .. validators - 1 sign */
    bool backs; /* the deployment that this process started pays the backing in */
    uint8_t stakes[TESTNET_NODES_MAX]; /* by validator, in a new genesis; 0 means 1 */
    uint32_t spares;  /* between the two: with keys and an account on L1, not in the genesis */
    uint64_t signers; /* a bit for each node whose key is on a remote signer */
    uint32_t base_port;
    bool free_ports;   /* they were picked, and are picked again when they are in use */
    uint32_t accounts; /* development accounts that are funded; 0 means TESTNET_DEV_ACCOUNTS */
    const struct testnet_inputs *inputs; /* the user's files for a new genesis; may be NULL */
    struct td_hash inputs_hash;          /* of those that it was made from; zero: none */
    uint64_t interval_ms;
    uint64_t gas_limit;          /* of a new network's blocks; 0: as genesis has it */
    uint64_t epoch_length;       /* likewise, in blocks */
    uint32_t batch_blocks;       /* likewise, at most */
    enum node_profile profile;   /* likewise */
    enum node_ordering ordering; /* likewise */
    uint32_t lag_blocks;         /* l1.max_lag_blocks of this start; 0: the default */
    uint64_t mem_limit;          /* prover.mem_limit, likewise */
    bool upgrades;               /* its genesis is of version 1: set by testnet_configure */
    struct td_addr contract;     /* likewise, of its genesis; with */
    struct td_wei backing;       /* the sum of its balances */
    uint64_t chain_id;           /* 0 before the network is made: the default */
    struct td_addr deployer;     /* zero in a folder of release 0.1 */
    bool faults; /* nodes talk through testnet/faults/links.h and take faults from DIR/nK/fault */
    bool validium, volition; /* at most one */
    bool pairing;            /* it is deployed with pairing proofs */
    bool mock;               /* it settles without proofs: testnet/l1/mock.h */
    uint32_t protocol;       /* the version that it raises to and stays on */
    bool two_chains;
    bool has_filler;               /* it was made with one, whose account is funded */
    struct td_addr first_deployer; /* if this is the second chain of a network; else zero */
    uint32_t first_base_port;      /* likewise; not written down */
    enum testnet_profile_id l1_profile;
    /* What its L1 is: a development node, an address, or "" when it was made without one.  The
     * next eleven are of this start; only the first three are written down. */
    char l1[TESTNET_URL_BYTES];
    bool has_l1, proves;
    const char *prover_mode;
    bool no_wait;      /* `up --no-wait` */
    bool awaited;      /* `up` waits until the network can be used */
    bool is_audited;   /* by a scenario's checks, for which new nodes list what they sign */
    bool hurries;      /* until the contracts are there: testnet/l1/l1_node.h */
    const char *queue; /* prover.queue; NULL: the default */
    const struct node_cli *up_cli; /* whose --prover.KEY go to n0's daemon and prover; or NULL */
    uint64_t l1_chain_id;
    const char *l1_key; /* file with the deployer's key; NULL: a development account */
    struct testnet_process supervisor, links;
    struct testnet_process nodes[TESTNET_NODES_MAX];
    struct testnet_process services[TESTNET_SERVICES_MAX];
};

static inline uint32_t testnet_count(const struct testnet *t)
{
    return t->validators + t->spares + t->followers;
}

/* Whether it leaves version 2, with which new chains start. */
static inline bool testnet_raises(const struct testnet *t)
{
    return t->protocol > TD_PROTOCOL_CHUNKS;
}

static inline bool testnet_is_large(const struct testnet *t)
{
    return testnet_count(t) > TESTNET_FIRST_NODES;
}

/* The factor, 1 to 16, by which a large network's times are longer.  All nodes share one machine,
 * whose work for a block grows with the square of their number. */
static inline uint32_t testnet_slowdown(const struct testnet *t)
{
    const uint32_t unit = TESTNET_FIRST_NODES * TESTNET_FIRST_NODES;
    return testnet_is_large(t) ? (testnet_count(t) * testnet_count(t) + unit - 1u) / unit : 1u;
}

/* Nodes below this number have a validator's key. */
static inline uint32_t testnet_keyed(const struct testnet *t)
{
    return t->validators + t->spares;
}

/* As the network was made. */
static inline const char *testnet_role(const struct testnet *t, uint32_t node)
{
    return node < t->validators ? "validator" : node < testnet_keyed(t) ? "spare" : "follower";
}

/* How many ports from the base on so many nodes take, and again at each offset. */
uint32_t testnet_port_span(uint32_t nodes);
uint16_t testnet_http_port(const struct testnet *t, uint32_t node);
uint16_t testnet_ws_port(const struct testnet *t, uint32_t node);
uint16_t testnet_ops_port(const struct testnet *t, uint32_t node);
uint16_t testnet_p2p_port(const struct testnet *t, uint32_t node);
uint16_t testnet_l1_port(const struct testnet *t);
/* The port that takes anvil's development methods too.  It is L1's own, except for geth, whose
 * driver serves those and a beacon API. */
uint16_t testnet_l1_control_port(const struct testnet *t);
uint16_t testnet_gateway_port(const struct testnet *t, uint32_t node);
/* Whether its L1 is that development node; whether it is any of them. */
bool testnet_l1_is(const struct testnet *t, const char *node);
bool testnet_owns_l1(const struct testnet *t);
/* Whether nodes reach L1 through the gateway: with faults, or with a profile other than dev. */
bool testnet_has_gateway(const struct testnet *t);

/* "mock", "off", or the mode of its prover. */
const char *testnet_prover(const struct testnet *t);

/* DIR/nK, or DIR/nK/name unless `name` is NULL. */
void testnet_path(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t node,
                  const char *name);

/* `given` (--dir), TANDEM_TESTNET, or ./.testnet, made absolute. */
int testnet_dir(char out[NODE_PATH_BYTES], const struct node_cli *cli, FILE *err,
                const char *given);

/* Read DIR/testnet.json; t->dir is the caller's.  TD_E_NOTFOUND, TD_E_IO; TD_E_MALFORMED: damaged.
 */
TD_MUST_CHECK enum td_error testnet_load(struct testnet *t);
/* The same from --dir on, with complaints; NODE_EXIT_NO_INPUT when there is no network. */
int testnet_find(struct testnet *t, const struct node_cli *cli, FILE *err, const char *given);
/* Replace it, whole or not at all.  0, or -1 with errno. */
int testnet_save(const struct testnet *t);

/* Whether the process still runs (a zombie does not). */
bool testnet_alive(const struct testnet_process *p);
/* Fill *p for a living process of this machine. */
void testnet_process_of(struct testnet_process *p, pid_t pid);

static inline bool testnet_has_committee(const struct testnet *t)
{
    return t->validium || t->volition;
}

static inline bool testnet_is_second(const struct testnet *t)
{
    return !td_addr_is_zero(&t->first_deployer);
}

/* The first chain runs the filler of both. */
static inline bool testnet_runs_filler(const struct testnet *t)
{
    return t->has_filler && t->has_l1 && !testnet_is_second(t);
}
