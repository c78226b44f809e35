/* Scenarios of a local network: what is done to it, when, and what must come of it.  The file's
 * format is in docs/reference/scenarios.md.
 *
 * 1. Times count from the moment every node has two blocks, L1 has the chain's contracts, and the
 *    set-up commands have ended.
 * 2. Any file ends in a scenario or in a complaint with line and column. */
#pragma once

#include "common/config/toml.h"
#include "l1/calls/calls.h"
#include "testnet/faults/fault.h"

#define SCENARIO_FAULTS_MAX 512u
#define SCENARIO_EXPECTS_MAX 128u
#define SCENARIO_MS_MAX INT64_C(3600000)
#define SCENARIO_NODES_MAX 16u
#define SCENARIO_COMMANDS_MAX 32u
#define SCENARIO_USERS_MAX 16u
#define SCENARIO_MOVES_MAX 1000u /* of an ether each, by one user, who has 10,000 */
#define SCENARIO_PATH_BYTES 512u
#define SCENARIO_FLAGS_BYTES 2048u
#define SCENARIO_LABEL_BYTES 80u
#define SCENARIO_NAME_MAX 32u     /* bytes of a command's name */
#define SCENARIO_SCRIPT_MAX 8192u /* and of its `run` */
/* Beside commands, the built-in load keeps to the first accounts, or their nonces would collide. */
#define SCENARIO_LOAD_ACCOUNTS 4u

/* Keys of [network] that go to `tandem testnet up` as they are: the key, the flag, its member of
 * struct up, and whether it is a path. */
/* clang-format off */
#define SCENARIO_OPTION_LIST(X)                                                                    \
    X("chain_id", "--chain-id", chain_id, false)                                                   \
    X("accounts", "--accounts", accounts, false)                                                   \
    X("alloc", "--alloc", inputs.alloc_path, true)                                                 \
    X("genesis", "--genesis", inputs.genesis_path, true)                                           \
    X("profile", "--profile", chain_profile, false)                                                \
    X("ordering", "--ordering", ordering, false)                                                   \
    X("protocol", "--protocol", protocol, false)                                                   \
    X("stake", "--stake", stake, false)                                                            \
    X("gas_limit", "--gas-limit", gas, false)                                                      \
    X("signers", "--signers", signers, false)                                                      \
    X("data", "--data", data, false)                                                               \
    X("proofs", "--proofs", proofs, false)                                                         \
    X("prover_memory", "--prover-memory", memory, false)                                           \
    X("queue", "--queue", net.queue, false)                                                        \
    X("l1_key", "--l1-key", net.l1_key, true)                                                      \
    X("filler", "--filler", filler, false)                                                         \
    X("chains", "--chains", chains.count, false)                                                   \
    X("second_nodes", "--second-n", chains.nodes, false)                                           \
    X("second_profile", "--second-profile", chains.profile, false)                                 \
    X("second_data", "--second-data", chains.data, false)                                          \
    X("second_ordering", "--second-ordering", chains.ordering, false)
/* clang-format on */
#define SCENARIO_OPTIONS 21u
#define SCENARIO_OPTION_KEY(key, flag, member, is_path) key " "

/* Every key and metric that a file may have.  A space follows each. */
#define SCENARIO_NETWORK_KEYS                                                                      \
    "nodes followers interval load settle about l1 prover deposits spares epoch batch "            \
    "max_lag limit l1_profile restart folder " SCENARIO_OPTION_LIST(SCENARIO_OPTION_KEY)
#define SCENARIO_NODE_KEYS "nodes program options "
#define SCENARIO_GATE_KEYS "after_block after_batch "
#define SCENARIO_FAULT_KEYS                                                                        \
    "at for kind nodes to oneway delay jitter loss rate flap skew disk byz point rpc times "       \
    "every what on blocks until service io call file nth program chain "                           \
    "command user method share " SCENARIO_GATE_KEYS
#define SCENARIO_COMMAND_KEYS                                                                      \
    "name run at for times every timeout background node account restart " SCENARIO_GATE_KEYS
#define SCENARIO_USER_KEYS "does at for every nodes chain "
#define SCENARIO_EXPECT_KEYS                                                                       \
    "metric label gain of command op value at within during sometimes " SCENARIO_GATE_KEYS
#define SCENARIO_METRICS "blocks rounds lag running answers exit_code stall_ms recovery_ms "
#define SCENARIO_COMMAND_METRICS "command_exit_code command_runs command_failures command_lines "
#define SCENARIO_L1_METRICS                                                                        \
    "l1_committed l1_proven l1_finalized l1_epochs l1_set l1_consumed l1_reverted logged "         \
    "l1_gas_percent l1_proof_gwei l1_requests l1_refused l1_unfinalized l1_unhealthy "

enum scenario_op { SCENARIO_EQ, SCENARIO_NE, SCENARIO_LT, SCENARIO_LE, SCENARIO_GT, SCENARIO_GE };

/* What a fault may wait for: enum node_l1_call, and these. */
enum { SCENARIO_PROVING = NODE_L1_CALLS, SCENARIO_NEW_SET, SCENARIO_EVENTS };
const char *scenario_event_name(uint32_t event);

extern const struct scenario_option_key {
    const char *key, *flag;
    bool is_path;
} scenario_option_keys[SCENARIO_OPTIONS];

struct scenario_option {
    char text[SCENARIO_PATH_BYTES];
    uint32_t line, column; /* line 0: it is not given */
};

/* What [[node]] says about one node. */
struct scenario_settings {
    char program[SCENARIO_PATH_BYTES]; /* "": this one */
    char flags[SCENARIO_FLAGS_BYTES];  /* one a line */
    uint32_t line;
};

/* A step begins only when a node has this block, and L1 so many batches.  0 asks for nothing. */
struct scenario_gate {
    uint64_t block, batch;
};

static inline bool scenario_is_gated(const struct scenario_gate *gate)
{
    return gate->block != 0 || gate->batch != 0;
}

enum scenario_activity {
    SCENARIO_PAYS,
    SCENARIO_PAYS_ENCRYPTED,
    SCENARIO_DEPOSITS,
    SCENARIO_WITHDRAWS,
    SCENARIO_WITHDRAWS_FAST,
    SCENARIO_TRANSFERS,
    SCENARIO_USES_VOLITION,
    SCENARIO_ACTIVITIES,
};

const char *scenario_activity_name(enum scenario_activity does);

struct scenario_user {
    enum scenario_activity does;
    int64_t at_ms, for_ms, every_ms;
    uint64_t nodes;    /* that it talks to */
    bool is_on_second; /* and those are the second chain's */
    uint32_t line;
};

enum scenario_mishap {
    SCENARIO_LOST,
    SCENARIO_LATE,
    SCENARIO_REPEATED,
    SCENARIO_STALE,
    SCENARIO_MISHAPS
};
const char *scenario_mishap_name(enum scenario_mishap what);

/* What a fault `answer` does to clients' requests. */
struct scenario_answers {
    enum scenario_mishap what;
    char method[NODE_TOML_NAME_MAX + 1u]; /* "": any */
    uint32_t share_ppm, delay_ms;
    bool hits_l1; /* besides the nodes fault.a */
};

enum scenario_victim {
    SCENARIO_NETWORK, /* as `fault`, `upgrades` or `rpc` say */
    SCENARIO_ANSWERS,
    SCENARIO_COMMAND, /* is killed, or loses its power, as `fault` says */
    SCENARIO_USERS,   /* likewise the `tandem` commands of all who do one thing */
};

struct scenario_fault {
    enum scenario_victim victim;
    struct scenario_answers answers;
    uint32_t client;  /* the command's index, or what the users do */
    int64_t again_ms; /* it recurs so often while commands run; 0: never */
    struct scenario_gate gate;
    bool upgrades;                     /* the nodes fault.a, to */
    char program[SCENARIO_PATH_BYTES]; /* "": this one */
    bool waits;                        /* for event `on`; then for_ms 0 is over at once */
    uint32_t on;
    int64_t at_ms, for_ms; /* for_ms 0: to the end */
    uint32_t l1_blocks;    /* it lasts so long at least */
    bool lasts_until;      /* and until L1 has a new call `until` */
    enum node_l1_call until;
    struct testnet_fault fault;
    bool leader, random; /* fault.a is chosen when it begins */
    bool hits_second;    /* its nodes are those of the second chain */
    bool to_rest;        /* fault.b: all others */
    char rpc[16];        /* "": no abuse of RPC, else its kind */
    uint32_t line;
};

/* Commands of the timeline run side by side, the others in the file's order. */
enum scenario_phase { SCENARIO_SETUP, SCENARIO_TIMELINE, SCENARIO_END };

struct scenario_command {
    char name[SCENARIO_NAME_MAX + 1u]; /* fit for a file's name */
    char run[SCENARIO_SCRIPT_MAX + 1u];
    enum scenario_phase phase;
    struct scenario_gate gate;
    int64_t at_ms, every_ms;
    int64_t for_ms, timeout_ms; /* 0: no limit */
    uint32_t times;             /* 0: until `for`, or a background command's end */
    bool background;            /* the timeline does not wait for it */
    bool restarts;              /* after a fault has killed it; else no generated fault does that */
    bool may_fail;              /* an expectation judges its failures */
    uint32_t node, account;
    uint32_t line;
};

struct scenario_expect {
    char metric[NODE_TOML_NAME_MAX + 1u];
    char label[SCENARIO_LABEL_BYTES]; /* "": all */
    bool gain, healed;
    bool sometimes; /* it must hold in some seed of a swarm, and fails no run */
    struct scenario_gate gate;
    enum scenario_op op;
    int64_t value, at_ms, within_ms, during_ms; /* -1: not given */
    uint64_t of;
    uint32_t command; /* its index, for a metric of a command */
    uint32_t line;
};

struct scenario {
    uint32_t nodes, followers, spares;
    bool l1, deposits, restarts, has_interval;
    bool has_recurring; /* faults; then time under a fault counts towards no timeout */
    bool is_open_ended; /* the timeline ends when nothing is left to wait for, or at end_ms */
    char l1_node[TESTNET_URL_BYTES],
        prover_mode[8];               /* as for `tandem testnet up`; "": its default */
    char folder[SCENARIO_PATH_BYTES]; /* from which paths count; "": the file's */
    struct scenario_option options[SCENARIO_OPTIONS];
    struct scenario_settings settings[SCENARIO_NODES_MAX];
    enum testnet_profile_id l1_profile;
    uint32_t epoch, batch, max_lag; /* blocks; 0: as `tandem testnet up` has it */
    int64_t interval_ms, settle_ms;
    uint32_t load; /* transfers a second; 0: none */
    uint32_t fault_count, command_count, user_count, expect_count;
    struct scenario_user users[SCENARIO_USERS_MAX];
    struct scenario_fault faults[SCENARIO_FAULTS_MAX];
    struct scenario_command commands[SCENARIO_COMMANDS_MAX];
    struct scenario_expect expects[SCENARIO_EXPECTS_MAX];
    int64_t end_ms; /* all faults and expectations are over; commands may take longer */
};

/* Returns whether the fault is one of testnet/faults/fault.h. */
static inline bool scenario_hits_daemons(const struct scenario_fault *f)
{
    return f->victim == SCENARIO_NETWORK && f->rpc[0] == '\0' && !f->upgrades;
}

/* Returns whether the timeline waits for the command. */
static inline bool scenario_is_client(const struct scenario_command *c)
{
    return c->phase == SCENARIO_TIMELINE && !c->background;
}

/* TD_E_MALFORMED with *error filled. */
TD_MUST_CHECK enum td_error scenario_parse(struct scenario *out, struct node_toml_error *error,
                                           struct td_bytes text);
bool scenario_compare(int64_t value, enum scenario_op op, int64_t with);
const char *scenario_op_text(enum scenario_op op);
bool scenario_metric_of_l1(const char *metric);
bool scenario_metric_of_command(const char *metric);
