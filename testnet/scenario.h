/* Scenarios of a local network: what is done to it, when, and what must come of it.
 *
 *     [network]   nodes = 4  followers = 0  interval = "500ms"  load = 20  settle = "30s"
 *     [[fault]]   at = "2s"  for = "5s"  kind = "partition"  nodes = "n0,n1"  to = "n2,n3"
 *     [[expect]]  metric = "blocks"  of = "n0,n1"  op = "=="  value = 0  at = "3s"  during = "3s"
 *
 * Faults: kind is one of `tandem testnet fault`, its options are keys of the same name: oneway,
 * delay, jitter, loss, rate, flap, skew, disk, byz, point; kind "rpc" has `rpc`.  `nodes =
 * "leader"` is whom n0 takes for the leader when the fault begins, "random" a running one that the
 * seed chooses. Without `for` it lasts to the end of the scenario.  `times` and `every` repeat it.
 *
 * Expectations: `within`: becomes true in that time from `at` on; `during`: true all that time;
 * neither: true once the network has recovered, at the end.  Metrics:
 *
 * - blocks: fewest new blocks on a node of `of` since `at`
 * - rounds: most new rounds on a node of `of` since `at`
 * - lag: between the greatest height and the least of `of`
 * - running: processes of `of` that live
 * - answers: nodes of `of` that answered JSON-RPC when last asked
 * - exit_code: of the first of `of` that ended, 128 + n for signal n; -1: none has
 * - stall_ms: longest time without a new block anywhere, so far
 * - recovery_ms: longest from the end of a fault, when none is left, to a new block on all nodes
 * - tandem_…: of /metrics, labels added up unless `label` names a value of one, the greatest of
 *   `of`; since the start of the node, or with `gain = true` since `at`
 *
 * With `l1 = true` the network has an L1 and these keys: prover, deposits (a request on L1 every
 * few seconds), spares, epoch and batch (blocks), max_lag (l1.max_lag_blocks), limit (of the time
 * until all faults are over), l1_profile (as `testnet up` has it).  Kinds l1, submitter, prover,
 * forge and validator have `what = "reorg 3"`.
 *
 * `on = "commit,prove"` makes a fault for each word, which begins after `at` when a block of L1 has
 * such a transaction (l1/calls/calls.h), a reorg when that lies at its depth.  Also "proving": a
 * worker has taken a job; "new-set": an epoch with other validators is open.  One event begins one
 * fault, and none while another such fault lasts.  `blocks = 200` makes a fault last for so many
 * blocks of L1, `until = "prove"` until L1 has a new such transaction; with several of `for`,
 * `blocks` and `until` it lasts until each is met.  `at = "healed"`: an expectation's time counts
 * from when all faults are over.  More metrics, with `gain` too:
 *
 * - l1_committed, l1_proven, l1_finalized (batches), l1_epochs, l1_set, l1_consumed (requests): of
 *   the contract
 * - l1_reverted: transactions that settle the chain and were reverted
 * - l1_gas_percent: the greatest gas limit, in percent of the gas used, of any transaction that
 *   succeeded on L1, the deployment included.  A commit counts without its reserve, and on Hardhat
 *   with the fee-floor entry that only estimates append
 * - l1_proof_gwei: the highest base fee at which L1 took a piece of a proof
 * - l1_requests, l1_refused, l1_unfinalized: the greatest among the endpoints of `of`: requests,
 *   those that a limit or fault turned away, and blocks between `finalized` and the head
 * - l1_unhealthy: nodes of `of` whose /healthz has `l1` or `settlement` not ready; `label` names
 *   one component
 * - logged: lines with `label` in them, in the logs of `tandem settle` of `of`
 *
 * 1. Times count from the moment every node has two blocks, and L1 has the chain's contracts.
 * 2. Any file ends in a scenario or in a complaint with line and column. */
#pragma once

#include "common/config/toml.h"
#include "l1/calls/calls.h"
#include "testnet/fault.h"

#define SCENARIO_FAULTS_MAX 256u
#define SCENARIO_EXPECTS_MAX 128u
#define SCENARIO_MS_MAX INT64_C(3600000)
#define SCENARIO_NODES_MAX 16u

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

struct scenario_expect {
    char metric[NODE_TOML_NAME_MAX + 1u];
    char label[24]; /* "": all */
    bool gain, healed;
    enum scenario_op op;
    int64_t value, at_ms, within_ms, during_ms; /* -1: not given */
    uint64_t of;
    uint32_t line;
};

struct scenario {
    uint32_t nodes, followers, spares;
    bool l1, prover, deposits;
    enum testnet_profile_id l1_profile;
    uint32_t epoch, batch, max_lag; /* blocks; 0: as `tandem testnet up` has it */
    int64_t interval_ms, settle_ms;
    uint32_t load; /* transfers a second; 0: none */
    uint32_t fault_count, expect_count;
    struct scenario_fault faults[SCENARIO_FAULTS_MAX];
    struct scenario_expect expects[SCENARIO_EXPECTS_MAX];
    int64_t end_ms; /* all faults and expectations are over */
};

/* TD_E_MALFORMED with *error filled. */
TD_MUST_CHECK enum td_error scenario_parse(struct scenario *out, struct node_toml_error *error,
                                           struct td_bytes text);
bool scenario_compare(int64_t value, enum scenario_op op, int64_t with);
const char *scenario_op_text(enum scenario_op op);
bool scenario_metric_of_l1(const char *metric);
