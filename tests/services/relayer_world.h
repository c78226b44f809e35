/* L1 and three chains as `tandem relay` sees them, in memory and on a virtual clock.  The linker
 * puts them in place of the RPC client and the sender (--wrap).  The bridges follow the contracts'
 * rules for roots, totals and outcomes.  A transaction is signed in the round after it was planned,
 * and a relay arrives WORLD_RELAY_S later. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define WORLD_CHAINS 3u /* their ids are 1, 2 and 3; layer 0 is L1 */
#define WORLD_RELAY_S UINT64_C(900)
#define WORLD_TRANSFERS_MAX 20000u

struct world_transfer {
    uint32_t source, destination;
    uint32_t token;   /* its address as a number; 0: ether */
    uint64_t gas;     /* of its delivery; 0: little */
    uint64_t valid_s; /* 0: for ever */
    enum {
        WORLD_ACCEPTS,
        WORLD_REVERTS,
        WORLD_EXHAUSTS, /* the node answers its estimate with "out of native resources" */
        WORLD_HANGS,    /* the node does not answer its estimate in time */
        WORLD_UNBACKED, /* L1 refuses to relay it */
    } behaviour;
    /* Set by the world. */
    uint64_t batch, index, total, deadline;
    enum { WORLD_OPEN, WORLD_DELIVERED, WORLD_RETURNED } outcome;
    uint64_t finished_s;
};

struct world {
    uint64_t now_s;
    bool silent[1 + WORLD_CHAINS], halted[1 + WORLD_CHAINS];
    bool denies[1 + WORLD_CHAINS];       /* that it has any root or announcement */
    uint64_t node_era[1 + WORLD_CHAINS]; /* as its node says */
    bool frozen;                         /* endpoints answer with one block for ever */
    uint64_t oldest_batch;               /* that the nodes can list */
    uint64_t l1_fee_gwei;                /* of each transaction there */
    void (*each_round)(void);            /* or NULL */
    uint32_t count;
    struct world_transfer transfers[WORLD_TRANSFERS_MAX];
    /* Counts. */
    uint32_t relays, announcements, roots_most, transactions;
    uint32_t wasted;           /* transactions that reverted or changed nothing */
    uint64_t first_batch;      /* the lowest of chain 1 that the last run has listed */
    uint64_t delivery_gas_max; /* that the sender was given with the last one */
    char *log;                 /* of the last run */
};
extern struct world world;

/* With a new home. */
void world_init(void);
void world_reset(void);
/* `count` such transfers in the source's open batch.  Returns the last. */
struct world_transfer *world_send(uint32_t count, struct world_transfer like);
/* The open batch ends and is final. */
void world_finalize(uint32_t chain);
/* The chain drops all its blocks for a new era, and takes WORLD_RELAY_S to consume its requests
 * again. */
void world_begin_era(uint32_t chain);
/* `tandem relay` for all chains with up to two more words, or NULL.  It gets SIGTERM after
 * `seconds`. Returns the exit code. */
int world_relay(uint64_t seconds, const char *flag, const char *value);
uint32_t world_delivered(void);
