/* Scenarios of a local network: what is done to it, when, and what must come of it.  The file's
 * format is in docs/reference/scenarios.md.
 *
 * 1. Times count from the moment every node has two blocks, L1 has the chain's contracts, and the
 *    set-up commands have ended.
 * 2. Any file ends in a scenario or in a complaint with line and column. */
#pragma once

#include "common/config/toml.h"
#include "l1/calls/calls.h"
#include "testnet/fault.h"

#define SCENARIO_FAULTS_MAX 256u
#define SCENARIO_EXPECTS_MAX 128u
#define SCENARIO_MS_MAX INT64_C(3600000)
#define SCENARIO_NODES_MAX 16u
#define SCENARIO_COMMANDS_MAX 32u
#define SCENARIO_NAME_MAX 32u     /* bytes of a command's name */
#define SCENARIO_SCRIPT_MAX 8192u /* and of its `run` */
/* Beside commands, the built-in load keeps to the first accounts, or their nonces would collide. */
#define SCENARIO_LOAD_ACCOUNTS 4u

/* Every key and metric that a file may have.  A space follows each. */
#define SCENARIO_NETWORK_KEYS                                                                      \
    "nodes followers interval load settle about l1 prover deposits spares epoch batch "            \
    "max_lag limit l1_profile "
#define SCENARIO_FAULT_KEYS                                                                        \
    "at for kind nodes to oneway delay jitter loss rate flap skew disk byz point rpc times "       \
    "every what on blocks until "
#define SCENARIO_COMMAND_KEYS "name run at for times every timeout background node account "
#define SCENARIO_EXPECT_KEYS "metric label gain of command op value at within during "
#define SCENARIO_METRICS "blocks rounds lag running answers exit_code stall_ms recovery_ms "
#define SCENARIO_COMMAND_METRICS "command_exit_code command_runs command_failures "
#define SCENARIO_L1_METRICS                                                                        \
    "l1_committed l1_proven l1_finalized l1_epochs l1_set l1_consumed l1_reverted logged "         \
    "l1_gas_percent l1_proof_gwei l1_requests l1_refused l1_unfinalized l1_unhealthy "

enum scenario_op { SCENARIO_EQ, SCENARIO_NE, SCENARIO_LT, SCENARIO_LE, SCENARIO_GT, SCENARIO_GE };

/* What a fault may wait for: enum node_l1_call, and these. */
enum { SCENARIO_PROVING = NODE_L1_CALLS, SCENARIO_NEW_SET, SCENARIO_EVENTS };
const char *scenario_event_name(uint32_t event);

struct scenario_fault {
    bool waits; /* for event `on`; then for_ms 0 is over at once */
    uint32_t on;
    int64_t at_ms, for_ms; /* for_ms 0: to the end */
    uint32_t l1_blocks;    /* it lasts so long at least */
    bool lasts_until;      /* and until L1 has a new call `until` */
    enum node_l1_call until;
    struct testnet_fault fault;
    bool leader, random; /* fault.a is chosen when it begins */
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
    int64_t at_ms, every_ms;
    int64_t for_ms, timeout_ms; /* 0: no limit */
    uint32_t times;             /* 0: until `for`, or a background command's end */
    bool background;            /* the timeline does not wait for it */
    bool may_fail;              /* an expectation judges its failures */
    uint32_t node, account;
    uint32_t line;
};

struct scenario_expect {
    char metric[NODE_TOML_NAME_MAX + 1u];
    char label[24]; /* "": all */
    bool gain, healed;
    enum scenario_op op;
    int64_t value, at_ms, within_ms, during_ms; /* -1: not given */
    uint64_t of;
    uint32_t command; /* its index, for a metric of a command */
    uint32_t line;
};

struct scenario {
    uint32_t nodes, followers, spares;
    bool l1, prover, deposits;
    enum testnet_profile_id l1_profile;
    uint32_t epoch, batch, max_lag; /* blocks; 0: as `tandem testnet up` has it */
    int64_t interval_ms, settle_ms;
    uint32_t load; /* transfers a second; 0: none */
    uint32_t fault_count, command_count, expect_count;
    struct scenario_fault faults[SCENARIO_FAULTS_MAX];
    struct scenario_command commands[SCENARIO_COMMANDS_MAX];
    struct scenario_expect expects[SCENARIO_EXPECTS_MAX];
    int64_t end_ms; /* all faults and expectations are over; commands may take longer */
};

/* TD_E_MALFORMED with *error filled. */
TD_MUST_CHECK enum td_error scenario_parse(struct scenario *out, struct node_toml_error *error,
                                           struct td_bytes text);
bool scenario_compare(int64_t value, enum scenario_op op, int64_t with);
const char *scenario_op_text(enum scenario_op op);
bool scenario_metric_of_l1(const char *metric);
bool scenario_metric_of_command(const char *metric);
