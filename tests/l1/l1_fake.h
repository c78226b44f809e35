/* An L1 endpoint in a thread of the test, on a clock that the test moves: one chain contract with
 * an inbox, and the limits of real nodes and providers.  Fields may be changed between requests. */
#pragma once

#include <pthread.h>

#include "base/core/types.h"
#include "base/host/clock.h"

#define L1_FAKE_REQUESTS_MAX 256u
#define L1_FAKE_BATCHES 8u

struct l1_fake {
    struct td_clock_virtual clock;
    uint64_t height;  /* the head at time 0 */
    uint32_t block_s; /* seconds a block */
    uint32_t epoch; /* the final block is a multiple of this, two epochs behind the head or more */
    uint64_t deployed;                       /* block of the contract's first event */
    uint64_t requests[L1_FAKE_REQUESTS_MAX]; /* their blocks, ascending; kind: index mod 5 */
    uint32_t request_count;
    struct td_hash batches[L1_FAKE_BATCHES]; /* what batchHash() returns */

    /* Zero: no such limit. */
    uint64_t head_most, final_most;               /* stands still there */
    uint64_t history_from;                        /* older blocks and logs are pruned */
    uint64_t state_depth;                         /* states kept */
    uint64_t logs_to;                             /* later events are left out without an error */
    uint32_t range_max, results_max, results_cut; /* refused beyond; cut silently beyond */
    int limit_status;                             /* of such a refusal */
    const char *limit_body;
    uint32_t fork; /* changes every hash */
    bool no_final, no_base_fee, no_hash_parameter;
    uint32_t null_blocks; /* so many requests for a block by number get null */
    /* The next `refusals` requests whose method contains `refused`. */
    uint32_t refusals;
    const char *refused, *refusal_headers, *refusal_body;
    int refusal_status;

    uint64_t calls, log_calls;
    uint64_t oldest; /* block that was asked about */
    uint64_t widest; /* range that was served */
    char url[40];
    int listener;
    pthread_t thread;
};

/* Ethereum at block 23,000,000, without limits; listens on 127.0.0.1. */
void l1_fake_start(struct l1_fake *f);
void l1_fake_stop(struct l1_fake *f);
uint64_t l1_fake_head(const struct l1_fake *f);
uint64_t l1_fake_final(const struct l1_fake *f);
void l1_fake_refuse(struct l1_fake *f, const char *method, uint32_t times, int status,
                    const char *body);
