/* Inside of `tandem testnet run`.
 *
 *     scenario_run.c    the command, the network, the timeline
 *     scenario_watch.c  what the nodes say meanwhile
 *     scenario_l1.c     what L1 says, and which faults that begins
 *     scenario_endpoint.c  what each node's endpoint of L1 and its /healthz say
 *     scenario_command.c   the user's commands, each run under scenario_keeper.c
 *     scenario_check.c  what must hold in the end, and how it is told */
#pragma once

#include "base/host/clock.h"
#include "testnet/rpc.h"
#include "testnet/scenario.h"

/* Heights compared at the end: a day of one-second blocks. */
#define SCENARIO_HEIGHTS_MAX 100000u
#define SCENARIO_CHECKS 11u

struct scenario_node {
    struct node_http_client rpc, ops;
    char address[48];          /* of the validator, as /status says it; "" for a follower */
    uint64_t height;           /* newest that it told */
    bool answers;              /* it did when last asked */
    bool ended, paused, alone; /* alone: it ended and no fault told it to */
    int64_t exit_code;         /* -1: has not ended yet */
};

struct scenario_fault_state {
    enum { SCENARIO_WAITS, SCENARIO_ACTIVE, SCENARIO_OVER } state;
    uint32_t id;
    pid_t child; /* abuse of RPC */
    uint64_t set;
    int64_t begun_ms;
    uint64_t begun_block, begun_calls; /* L1's head then, and its count of the calls `until` */
    bool cut_short;                    /* the scenario's limit came before its end on L1 */
};

struct scenario_command_state {
    pid_t keeper; /* of the present run; 0: none */
    /* Why the newest run was stopped.  One whose time was over neither passed nor failed. */
    enum { SCENARIO_NOT_STOPPED, SCENARIO_TIMED_OUT, SCENARIO_CLOSED } stop;
    int64_t started_ms;               /* of the newest run */
    uint32_t started, runs, failures; /* runs: those that passed or failed */
    int exit_code;                    /* of the first failure, else 0; -1 before any run's end */
    bool over;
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
    char text[160];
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
    char bad_state[120], bad_tag[120], bad_service[120]; /* the first of each; empty: none */
};

struct scenario_run {
    struct scenario_l1 l1;
    struct node_cli cli;
    FILE *out, *err;
    struct scenario s;
    struct testnet net;
    uint64_t seed, random; /* random: the generator's state, from seed */
    const char *file, *dir, *base, *junit, *seed_text, *l1_node;
    bool keep;
    struct td_clock clock;
    int signals;
    bool stop;
    pid_t load;
    uint64_t begin_ns;
    struct scenario_node nodes[SCENARIO_NODES_MAX];
    struct scenario_fault_state faults[SCENARIO_FAULTS_MAX];
    struct scenario_command_state commands[SCENARIO_COMMANDS_MAX];
    struct scenario_expect_state expects[SCENARIO_EXPECTS_MAX];
    bool timeline_over;    /* so background commands end */
    uint32_t active, over; /* faults */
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

/* Since the beginning. */
int64_t scenario_now_ms(const struct scenario_run *r);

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
#define SCENARIO_EXPECT_TEXT_BYTES 160u
/* "line 12: blocks >= 1". */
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
int64_t scenario_l1_metric(const struct scenario_run *r, const struct scenario_expect *e);

/* ---- scenario_endpoint.c */
/* l1_requests, l1_refused, l1_unfinalized or l1_unhealthy; false for any other metric. */
bool scenario_endpoint_metric(const struct scenario_run *r, const struct scenario_expect *e,
                              int64_t *out);

/* ---- scenario_command.c */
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
void scenario_check(struct scenario_run *r);
/* Print the table; whether all is well. */
bool scenario_report(const struct scenario_run *r);
/* 0, or -1 with errno. */
int scenario_junit(const struct scenario_run *r, const char *path);
