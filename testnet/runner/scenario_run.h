/* Inside of `tandem testnet run`.
 *
 *     scenario_run.c    the command, and the timeline
 *     scenario_faults.c    when each fault begins and ends
 *     scenario_clients.c   faults that kill a command, or a user's
 *     scenario_proxy.c     faults of the answers to clients; scenario_proxy_ws.c for WebSockets
 *     scenario_network.c   choosing, making and starting the network
 *     scenario_daemons.c   the ends of nodes and services
 *     scenario_user.c   a user's process, whom scenario_money.c and scenario_balances.c check
 *     scenario_stake.c    whether registry and pools hold what they should
 *     scenario_committee.c  whether a data committee keeps data private, and available
 *     scenario_health.c   whether each node has recovered; scenario_answers.c for what it serves
 *     scenario_signatures.c  what the nodes have signed
 *     scenario_watch.c  what the nodes say meanwhile
 *     scenario_l1.c     what L1 says, and which faults that begins
 *     scenario_endpoint.c  what each node's endpoint of L1 and its /healthz say
 *     scenario_command.c   the user's commands, each run under scenario_keeper.c
 *     scenario_check.c  what must hold in the end
 *     scenario_report.c    how it is told, with what scenario_reached.c finds in the logs
 *
 * A second chain has a struct scenario_run of its own, without a timeline, so that the same code
 * watches and checks it. */
#pragma once

#include "base/host/clock.h"
#include "testnet/network/restart.h"
#include "testnet/network/rpc.h"
#include "testnet/runner/scenario.h"
#include "testnet/runner/scenario_proxy.h"
#include "testnet/virtual/virtual.h"

/* Heights compared at the end: a day of one-second blocks. */
#define SCENARIO_HEIGHTS_MAX 100000u
#define SCENARIO_CHECKS 24u
#define SCENARIO_OUTPUT_BYTES 2048u
/* A file in a user's home, and a line of its ledger; see scenario_user.c. */
#define SCENARIO_HEALED "/healed"
#define SCENARIO_SERVED "served\n"

struct scenario_node {
    struct node_http_client rpc, ops;
    char address[48]; /* of the validator, as /status says it; "" for a follower */
    uint64_t height;  /* newest that it told */
    bool answers;     /* it did when last asked */
    bool paused;
    int64_t exit_code; /* -1: has not ended yet */
};

struct scenario_fault_state {
    enum { SCENARIO_WAITS, SCENARIO_ACTIVE, SCENARIO_OVER } state;
    uint32_t id;
    pid_t child; /* abuse of RPC */
    uint64_t set;
    int64_t begun_ms, over_ms;
    uint64_t begun_block, begun_calls; /* L1's head then, and its count of the calls `until` */
    uint64_t struck; /* a bit for each of its machines, in their order, where that has been said */
    bool has_hit;    /* it has had an effect, in any of its recurrences */
    struct simk_trigger strike; /* the last one of so many */
    uint32_t strike_count;
    bool cut_short; /* the scenario's limit came before its end on L1 */
};

struct scenario_command_state {
    pid_t keeper; /* of the present run; 0: none */
    /* Why the newest run was stopped.  One whose time was over neither passed nor failed, and one
     * that a fault has killed begins again. */
    enum { SCENARIO_NOT_STOPPED, SCENARIO_TIMED_OUT, SCENARIO_CLOSED, SCENARIO_KILLED } stop;
    int64_t begun_ms;   /* of the first run, or its `at` */
    int64_t started_ms; /* of the newest run */
    int64_t first_try_ms,
        troubled_ms; /* of that run, before any kill; and the run's own at its start */
    uint32_t started, runs, failures; /* runs: those that passed or failed */
    int exit_code;                    /* of the first failure, else 0; -1 before any run's end */
    bool over, has_timed_out;         /* in its first failure */
    int64_t over_ms;
    /* Of its first failure: the last lines, and the last before them that begins with an error's
     * name. */
    char output[SCENARIO_OUTPUT_BYTES], error[SCENARIO_OUTPUT_BYTES / 8u];
};

struct scenario_expect_state {
    bool begun, done, good, measured;
    int64_t at_ms;
    int64_t value;                                                  /* last measured */
    int64_t before[SCENARIO_NODES_MAX];                             /* gain: when it began */
    uint64_t height[SCENARIO_NODES_MAX], round[SCENARIO_NODES_MAX]; /* when it began */
};

struct scenario_check {
    const char *name;
    bool good;
    bool is_skipped; /* it is good for lack of anything to examine */
    char text[320];
};

/* The newest of its kind that has begun no fault. */
struct scenario_event {
    bool fresh;
    uint64_t block;
    char tx[68];
};

struct scenario_l1 {
    struct node_http_client anvil;
    struct node_l1_at at;
    struct td_addr contract;
    struct abi_status status;
    uint64_t scanned, set, reverted;
    uint64_t calls[NODE_L1_CALLS];    /* that succeeded */
    uint64_t slot_gas;                /* l1_rpc_slot_gas; 0: not measured yet */
    uint64_t gas_percent, proof_gwei; /* the metrics of these names */
    bool skipped_finality;
    struct scenario_event events[SCENARIO_EVENTS];
    bool proving;
    uint64_t failures;     /* of jobs, as n0 logged them */
    uint64_t proven_block; /* the highest that L1 ever accepted */
    uint64_t compared;     /* states that it accepted, with the nodes' */
    uint64_t tags[SCENARIO_NODES_MAX][2];
    char bad_state[120], bad_tag[120]; /* the first of each; empty: none */
};

struct scenario_committee {
    int64_t back_ms[TESTNET_MEMBERS]; /* from when each member counts as working */
    uint64_t absent_height;           /* the highest block while too few did */
    char leak[120];                   /* the first; empty: none */
};

struct scenario_daemons {
    pid_t watched[TESTNET_DAEMONS], reaped[TESTNET_DAEMONS];
    struct testnet_restarts restarts;
    char bad_node[120], bad_service[120], bad_code[120]; /* the first of each; empty: none */
    uint32_t forbidden;  /* the first that has ended with a code that forbids a restart, */
    int forbidding_code; /* and that; 0: none has */
    bool has_tried_forbidden;
    bool outdated[SCENARIO_NODES_MAX]; /* it has stopped at a protocol version, until its upgrade */
    long log_at;                       /* of a second chain's `up`, as far as it is read */
    bool exits[UINT8_MAX + 1];         /* the codes with which any has ended */
    uint32_t late;                     /* those that SIGTERM did not end in time */
};

struct scenario_user_state {
    pid_t pid; /* 0: it has ended, with this status of waitpid */
    int status;
    uint64_t sent, arrived; /* its moves, by the traces of L2 and by the recipients' balances */
};

struct scenario_run {
    struct scenario_up *up; /* owned */
    struct scenario_daemons daemons;
    bool stops_daemons;
    struct scenario_user_state users[SCENARIO_USERS_MAX];
    struct testnet_process *user_commands; /* [users], shared with them: what each waits for */
    struct scenario_proxy proxy;
    struct scenario_books *books; /* owned; NULL until a check needs them */
    bool orders_have_expired;
    uint64_t healed_height;       /* the highest block when the timeline ended */
    char folder[NODE_PATH_BYTES]; /* absolute: the file's, from which its paths count */
    struct testnet_virtual_flags virtual;
    struct scenario_l1 l1;
    struct scenario_committee committee;
    struct node_cli cli;
    FILE *out, *err;
    struct scenario s;
    struct testnet net;
    struct scenario_run *second, *first; /* the other chain's, if any; `second` is owned */
    uint64_t seed, random;               /* random: the generator's state, from seed */
    const char *file, *dir, *base, *junit, *report, *seed_text, *l1_node;
    bool keep;
    struct td_clock clock;
    int signals;
    bool stop;
    pid_t load;
    uint64_t begin_ns, begin_wall_ms; /* of the timeline */
    struct scenario_node nodes[SCENARIO_NODES_MAX];
    struct scenario_fault_state faults[SCENARIO_FAULTS_MAX];
    struct scenario_command_state commands[SCENARIO_COMMANDS_MAX];
    struct scenario_expect_state expects[SCENARIO_EXPECTS_MAX];
    bool timeline_over;              /* so background commands end */
    int64_t troubled_ms, stepped_ms; /* how long faults were active, up to then */
    uint32_t active, over;           /* faults */
    /* Nodes that were Byzantine at any time.  What they say proves nothing: their chains are not
     * compared, their heights do not count, and proofs against them are as they should be.  All
     * others are always held to every check. */
    uint64_t liars;

    /* [height], zero where none was seen: the first hash that any node told */
    struct td_hash *seen;
    uint64_t contradiction; /* a height told with two hashes; 0: none */
    uint64_t highest, highest_ns, stall_ns;
    bool recovering;
    uint64_t healed_ns, target, recovery_ns;
    bool recovered; /* in time, in the end */
    struct scenario_check checks[SCENARIO_CHECKS];
    uint32_t check_count;
};

static inline bool scenario_honest(const struct scenario_run *r, uint32_t node)
{
    return (r->liars >> node & 1u) == 0;
}

/* Returns the first honest node, or 0 if there is none. */
static inline uint32_t scenario_first_honest(const struct scenario_run *r)
{
    const uint32_t node = (uint32_t)__builtin_ctzll(~r->liars);
    return node < testnet_count(&r->net) ? node : 0;
}

static inline bool scenario_is_open(const struct scenario_run *r, const struct scenario_gate *gate)
{
    return r->highest >= gate->block && r->l1.status.committed >= gate->batch;
}

/* Returns the run that has the timeline. */
static inline const struct scenario_run *scenario_main(const struct scenario_run *r)
{
    return r->first != NULL ? r->first : r;
}

/* Since the beginning. */
int64_t scenario_now_ms(const struct scenario_run *r);
/* Waits a tenth of a second or for a signal, and sees to the daemons that have ended. */
void scenario_wait_step(struct scenario_run *r);

/* As fork, for a child that ends with this process; and its end, if *pid is one. */
pid_t scenario_fork(void);
void scenario_end_child(pid_t *pid);
/* Returns a number below `bound`, as the seed has it. */
uint32_t scenario_draw(struct scenario_run *r, uint32_t bound);

/* ---- scenario_faults.c */
/* Begins and ends what is due, or with `all` ends whatever is active.  Returns an exit code. */
int scenario_faults_step(struct scenario_run *r, bool all);
/* Returns whether faults that recur may still come again. */
bool scenario_faults_recur(const struct scenario_run *r);
/* Notes, and says, where the simulator has let a fault strike. */
void scenario_note_strike(struct scenario_run *r, uint32_t fault, const struct simk_fault *told);

/* ---- scenario_clients.c */
/* Begins or ends a fault of a command or of users.  Returns an exit code. */
int scenario_clients_fault(struct scenario_run *r, uint32_t fault, bool begins);
/* Lets the active ones strike, and learns which have. */
void scenario_clients_look(struct scenario_run *r);
/* Returns whether a fault has struck the command, and lasts. */
bool scenario_command_is_down(const struct scenario_run *r, uint32_t command);

/* ---- scenario_network.c.  Those that return int return an exit code. */
/* Writes the path that the file means by `written`. */
void scenario_path(char out[NODE_PATH_BYTES], const struct scenario_run *r, const char *written);
/* Returns whether the scenario runs a command in its file's folder, or names a file from there. */
bool scenario_needs_folder(const struct scenario *s);
/* Fills r->net, and refuses steps that this network cannot have.  It makes nothing.  The caller
 * calls scenario_network_free whatever the result. */
int scenario_network_choose(struct scenario_run *r, bool is_virtual);
void scenario_network_free(struct scenario_run *r);
/* Makes a new folder for r->net. */
int scenario_temporary_folder(struct scenario_run *r);
int scenario_network_make(struct scenario_run *r);
/* Starts L1, the nodes and what they need. */
int scenario_network_start(struct scenario_run *r);
/* Once there are blocks: starts a second chain and the filler, and waits until all can be used. */
int scenario_network_complete(struct scenario_run *r);
/* Learns which processes the second chain has now, since its own `testnet up` restarts them too. */
void scenario_second_refresh(struct scenario_run *r);

/* ---- virtual/scenario.c */
/* Runs the scenario, whose file has this text, in the simulator.  Returns an exit code. */
int scenario_simulate(struct scenario_run *r, struct td_bytes text);

/* ---- scenario_daemons.c */
/* Says which have ended, and notes those that no fault explains. */
void scenario_reap(struct scenario_run *r);
/* Starts those whose restart is due. */
void scenario_restart(struct scenario_run *r);
/* Starts the daemon whose exit code has forbidden that, to see whether the code was true. */
void scenario_try_forbidden(struct scenario_run *r);
/* Sends all of them SIGTERM, and waits as long as their units would. */
void scenario_stop_daemons(struct scenario_run *r);

/* ---- scenario_user.c */
/* Returns what [network] must say for this user, or NULL if the network fits. */
const char *scenario_user_lacks(const struct scenario_user *u, const struct testnet *t);
/* Writes the path of the user's home, followed by `name`. */
void scenario_user_path(char out[NODE_PATH_BYTES], const struct scenario_run *r, uint32_t user,
                        const char *name);
/* Returns the account of that user. */
struct td_addr scenario_user_address(const struct scenario *s, uint32_t index);
/* Is that user, in a child process, until it has all its money.  Returns an exit code. */
int scenario_user_live(const struct scenario_run *r, uint32_t index);

/* ---- scenario_money.c, scenario_balances.c and scenario_signatures.c */
/* Waits for the users and their money, and adds the checks of liveness, money, receipts,
 * balances, health and answers. */
void scenario_check_users(struct scenario_run *r);
void scenario_check_balances(struct scenario_run *r, struct scenario_check *c);
/* The ether that a chain has taken from the bridge, and given to it, since its genesis. */
struct scenario_flows {
    struct td_wei minted, burnt_by_users, burnt_by_others;
};
/* Adds those of this chain, up to a node's head.  Returns false if no node has all its traces. */
bool scenario_flows_add(struct scenario_flows *sum, struct scenario_run *r);
/* Returns whether the node says that it has pruned that block, or begun after it. */
bool scenario_lacks_block(struct node_http_client *node, uint64_t height);
void scenario_books_free(struct scenario_run *r);
/* Returns false, and fills `c`, if a node has sent two signed messages for one slot.  *count is the
 * number of slots that were examined. */
bool scenario_signed_once(const struct scenario_run *r, struct scenario_check *c, uint64_t *count);
void scenario_check_durability(const struct scenario_run *r, struct scenario_check *c);

/* ---- scenario_stake.c */
/* Adds the check of the first chain's stake. */
void scenario_check_stake(struct scenario_run *r);

/* ---- scenario_committee.c, for a chain that has one */
/* Notes which members are at work. */
void scenario_committee_watch(struct scenario_run *r);
/* Takes in the commits from that batch on, which L1 has taken from that block on. */
void scenario_committee_look(struct scenario_run *r, uint64_t from_batch, uint64_t from_block);
void scenario_check_committee(struct scenario_run *r, struct scenario_check *c);

/* ---- scenario_health.c and scenario_answers.c.  Each fills `c` for one chain. */
bool scenario_is_healthy(struct scenario_run *r, struct scenario_check *c);
void scenario_check_answers(struct scenario_run *r, struct scenario_check *c);
void scenario_check_alarms(struct scenario_run *r, struct scenario_check *c);
/* The daemons must have stopped. */
void scenario_check_databases(struct scenario_run *r, struct scenario_check *c);

/* ---- scenario_watch.c */
void scenario_watch_init(struct scenario_run *r);
void scenario_watch_free(struct scenario_run *r);
/* Fill addresses. */
void scenario_identify(struct scenario_run *r);
/* Ask every node that can answer for its newest block. */
void scenario_look(struct scenario_run *r);
/* Proofs of misbehaviour that honest nodes hold, each counted by every node that has it. */
void scenario_evidence(struct scenario_run *r, uint64_t *against_honest, uint64_t *against_liars);
/* The index of the leader as the first node that answers sees it; UINT32_MAX: cannot be told. */
uint32_t scenario_leader(struct scenario_run *r);
/* Begin, measure and settle what is due.  `end`: those without a time too. */
void scenario_expect(struct scenario_run *r, bool end);
#define SCENARIO_EXPECT_TEXT_BYTES 256u
/* "blocks >= 1". */
void scenario_expect_text(char out[SCENARIO_EXPECT_TEXT_BYTES], const struct scenario *s,
                          const struct scenario_expect *e);
/* The network is whole from now on. */
void scenario_healed(struct scenario_run *r);

/* ---- scenario_l1.c */
/* An exit code; free after any. */
int scenario_l1_init(struct scenario_run *r);
void scenario_l1_free(struct scenario_run *r);
/* During the deployment: once the chain is started on an L1 with real finality, mine the three
 * epochs that make it final, for which the deployment would wait a quarter of an hour. */
void scenario_l1_skip_finality(struct scenario_run *r);
/* Take in L1's new blocks, and hold the nodes against them. */
void scenario_l1_look(struct scenario_run *r);
/* Whether the event that `f` waits for is there; it is used up.  Sets a reorg's depth in *one. */
bool scenario_l1_due(struct scenario_run *r, const struct scenario_fault *f,
                     struct testnet_fault *one);
/* After a fault began.  False: a new block came between, and the reorg missed its transaction. */
bool scenario_l1_began(struct scenario_run *r, const struct scenario_fault *f,
                       const struct testnet_fault *one);
/* Whether the fault's `blocks` and `until` are met; true if it has neither. */
bool scenario_l1_lasted(const struct scenario_run *r, uint32_t fault);
/* Returns how many lines of a file contain the text. */
uint64_t scenario_count_lines(const char *path, const char *text);
int64_t scenario_l1_metric(const struct scenario_run *r, const struct scenario_expect *e);

/* ---- scenario_endpoint.c */
/* l1_requests, l1_refused, l1_unfinalized or l1_unhealthy; false for any other metric. */
bool scenario_endpoint_metric(const struct scenario_run *r, const struct scenario_expect *e,
                              int64_t *out);

/* ---- scenario_command.c */
/* Writes the path of the command's log; with NULL, of the folder of all. */
void scenario_command_log(char out[NODE_PATH_BYTES], const struct scenario_run *r,
                          const struct scenario_command *c);
/* Make the folder of their logs.  An exit code; free after any. */
int scenario_commands_init(struct scenario_run *r);
/* End every run, wait until nothing of it is left, and say where the output is. */
void scenario_commands_free(struct scenario_run *r);
/* Start, stop and reap what is due, without waiting.  Whether the phase must go on for a command;
 * the set-up ends at its first failure. */
bool scenario_commands_step(struct scenario_run *r, enum scenario_phase phase);
/* After the set-up: an exit code, with a complaint if one of its commands failed. */
int scenario_commands_setup_result(const struct scenario_run *r);
int64_t scenario_command_metric(const struct scenario_run *r, const struct scenario_expect *e);

/* ---- scenario_check.c */
/* Returns the next free line of the table. */
struct scenario_check *scenario_add_check(struct scenario_run *r);
/* Fills that line, and returns `good`. */
__attribute__((format(printf, 4, 5))) bool
scenario_result(struct scenario_check *c, const char *name, bool good, const char *format, ...);
/* Marks a good check as skipped if it has examined nothing. */
void scenario_examined(struct scenario_check *c, uint64_t count);
/* Adds a check of the second chain to the same of the first. */
void scenario_check_merge(struct scenario_check *c, const struct scenario_check *second);
void scenario_check_commands(const struct scenario_run *r, struct scenario_check *c);
void scenario_check(struct scenario_run *r);

/* ---- scenario_report.c */
/* Begins a line of the timeline. */
__attribute__((format(printf, 2, 3))) void scenario_say(const struct scenario_run *r,
                                                        const char *format, ...);
/* Print the table; whether all is well. */
bool scenario_report(const struct scenario_run *r);
/* Returns the results as `--report` has them, a new reference. */
json_t *scenario_results(const struct scenario_run *r);
/* Writes them to the files of `--report` and `--junit`, where given.  Returns an exit code. */
int scenario_results_write(const struct scenario_run *r, const json_t *results);

/* ---- scenario_reached.c */
#define SCENARIO_RESUMED "a command continued an earlier payment"
/* Adds to `reached` what the logs of this chain show. */
void scenario_find_reached(json_t *reached, const struct scenario_run *r);
