/* What `tandem settle` says of itself in HOME/data/l1/status.json, replaced on change and every 5
 * s:
 *
 *     {"committed":3,"proven":1,"finalized":1,"closed":5,      counts of batches: on L1; here
 *      "lastBlock":{"committed":120,"proven":40,"finalized":40,"closed":160,
 *                   "proof":40,"safe":40,"sure":40},
 *      "finalState":"0x…","timeMs":…,"dayUnits":…,"workers":2,                      that are alive
 *      "proving":{"batches":[1,2],"stage":"last join","part":0.42,"secondsLeft":85,    or null
 *                 "segments":{"done":2,"total":2},
 *                 "stages":[{"stage":"execution","jobs":2,"done":2,"running":0,"failures":0},…]},
 *      "transactions":[{"name":"commit 2, try 1","state":"sent","hash":"0x…"},…],      not final
 *      "client":{…},                                                          node/watch/page.h
 *      "dataFallback":"why a validium's data goes to L1, or empty","dataFallbacks":0,   batches
 *      "wrapFallbacks":0,"budgetOverruns":0,"budgetUntil":0,
 *      "faultSince":0,"unprovable":"why the guest cannot prove a batch, or empty",
 *      "mockProofs":false,"spent":[[20822,1500000],…],          gwei for gas, by day since 1970
 *      "lag":{"l1Time":…,"provenAt":…,"batch":1,"endedAt":…,"lateAfter":…,"committed":true,
 *             "dueAt":…,"reason":"message","budget":false,"turn":"0x…"},    chain/batch/lag.h
 *      "urgentProofs":[20822,3],                                  a day, and how many it has had
 *      "poolGas":[20822,300000],                                   the same of a pool's routine
 * calls "money":{"earned":"123","uncovered":"45","credit":"6","notRefunded":""},    wei, or null
 *      "waits":"text for people, or empty"}                                                    */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/core/error.h"
#include "base/core/types.h"
#include "chain/batch/lag.h"
#include "chain/batch/money.h"

#define NODE_SETTLING_FILE "status.json"
/* Beside it: who makes this file asks `tandem settle` to stop waiting, which removes it. */
#define NODE_SETTLING_RESUBMIT "resubmit"
/* Stages that are no layer's. */
#define NODE_SETTLING_PLANNING "planning"
#define NODE_SETTLING_NO_WORKER "waiting for a worker"
#define NODE_SETTLING_SENDING "sending to L1"
/* What people are told wherever `mock_proofs` holds. */
#define NODE_MOCK_PROOFS_TEXT "mock proofs: L1 accepts every batch without a proof"

/* Fees are kept for so many days. */
#define NODE_SETTLING_DAYS 100u

struct node_settled {
    uint64_t committed, proven, finalized, closed;
};

struct node_settling {
    struct node_settled batches, last_block;
    uint64_t proof_block; /* a proof is there up to this one, here or on L1 */
    /* The tags safe and finalized: proven on L1, and so in its final blocks.  They never fall. */
    uint64_t safe_block, sure_block;
    struct td_hash final_state; /* as executed here, after the last batch that L1 has finalized */
    uint64_t time_ms;           /* of writing, since 1970 */
    bool proves;
    uint64_t first, last; /* batches */
    char stage[48];
    uint64_t segments_done, segments; /* of this proof; while it is planned, those found so far */
    double part;                      /* done of all, 0 to 1 */
    uint64_t seconds_left;            /* 0: not known */
    uint64_t day_units;               /* native units that its provers do in a day; 0: not known */
    char waits[240];
    char data_fallback[240];
    uint64_t data_fallbacks;
    uint64_t wrap_fallbacks, budget_overruns;
    uint64_t budget_until_s; /* L1's time at which the daily budget has covered all fees */
    uint64_t fault_since_s;  /* L1's time of the deployment's oldest fault that stands, or 0 */
    char unprovable[240];
    bool mock_proofs; /* L1's verifier is that of l1/calls/mock.h */
    struct node_proof_lag lag;
    struct node_quota urgent_proofs, pool_gas;
    struct node_money money;
    uint32_t spent_count;
    struct {
        uint64_t day, gwei;
    } spent[NODE_SETTLING_DAYS]; /* the oldest first */
};

/* TD_E_NOTFOUND: it has not run there.  TD_E_MALFORMED. */
TD_MUST_CHECK enum td_error node_settling_read(struct node_settling *out, const char *path);
/* The same of a file that is parsed; NULL is allowed. */
TD_MUST_CHECK enum td_error node_settling_decode(struct node_settling *out, const json_t *root);

/* Adds fees to those of a day since 1970, which is the newest if it is not later than that. */
void node_settling_spend(struct node_settling *s, uint64_t day, uint64_t gwei);

/* "batch 1–2, execution, 3 of 8 segments, 42 %, 85 s left", without an end; only if s->proves. */
void node_settling_print(const struct node_settling *s, FILE *out);
