/* The parts of the generator.
 *
 *     generate.c           the network, its users, and the order of all
 *     generate_faults.c    random faults, alone and in pairs
 *     generate_spells.c    what lasts through them, and what follows them
 *     generate_rare.c      mistakes of operators, and other troubles that few seeds have
 *     generate_routine.c   what each daemon and each user meets in every seed
 *     generate_stake.c     pools, reductions and slashing
 *     generate_clients.c   faults of answers, of commands and of users */
#pragma once

#include <inttypes.h>

#include "base/core/rng.h"
#include "testnet/virtual/swarm/generate.h"

#define COUNT(list) (sizeof(list) / sizeof(list)[0])
#define PICK(g, list) (list)[td_rng_below(&(g)->rng, COUNT(list))]
#define VALIDATORS 4u /* of most networks */
#define SERVICES_MAX 8u
#define LONGEST_MS 8000u
#define START_CALLS 64u /* about so many opens, and as many reads, make a start */
#define NO_SERVICE UINT32_MAX

struct target {
    uint32_t nodes;   /* a bit for each */
    uint32_t service; /* or NO_SERVICE */
};

struct generator {
    FILE *out;
    const struct hunt_recipe *recipe;
    struct td_rng rng;
    uint32_t nodes, validators, second_nodes;
    uint32_t stakes[HUNT_VALIDATORS_MAX];
    uint32_t liars, leavers; /* a bit for each */
    const char *services[SERVICES_MAX], *movers[SCENARIO_ACTIVITIES];
    uint32_t service_count, mover_count; /* movers: what the users do who run commands */
    uint32_t epoch;                      /* its blocks; 0: no run reaches its end */
    struct target target;                /* of the latest fault that had one */
    uint32_t old_nodes;                  /* which begin with another release */
    uint32_t spared;      /* nodes that the fault which is being written leaves out */
    bool keeps_target;    /* for the fault that is being written */
    bool aims_at_second;  /* faults of nodes hit the second chain */
    bool team_acts;       /* it has commands in the timeline, or faults */
    bool recurs;          /* faults come again while the team's commands run */
    bool has_spent_spare; /* a validator stays away for long, so the quorum needs all others */
    bool has_lying_l1;
    bool has_pool, slashes;
};

static inline uint32_t below(struct generator *g, uint32_t bound)
{
    return (uint32_t)td_rng_below(&g->rng, bound);
}

static inline uint32_t all_nodes(const struct generator *g)
{
    return (1u << g->nodes) - 1u;
}

/* ---- generate.c */

/* Returns whether these validators have less than a third of the stake, also once others have left.
 */
bool gen_can_spare(const struct generator *g, uint32_t set);
/* Returns a node of the set, which is not empty, as a set. */
uint32_t gen_one_of(struct generator *g, uint32_t set);

/* ---- generate_faults.c */

void gen_set(struct generator *g, const char *key, uint32_t set);
void gen_begin(struct generator *g, const char *kind, uint32_t at_ms, uint32_t for_ms);
/* One node, all of them, or any set. */
void gen_nodes(struct generator *g);
/* Some nodes, and the rest. */
void gen_sides(struct generator *g);
/* The fault strikes at one of the first `most` such calls. */
void gen_call(struct generator *g, const char *call, uint32_t most);
/* A kill or a power cut. */
void gen_crash(struct generator *g, uint32_t at_ms, uint32_t for_ms);
/* Returns the length of an ordinary fault. */
uint32_t gen_length(struct generator *g);
/* Writes one fault or two, and returns how many.  They may last for `room_ms` beyond the usual. */
uint32_t gen_random_faults(struct generator *g, uint32_t at_ms, uint32_t room_ms, uint32_t most);
/* Writes a fault for the nodes or the service of g->target. */
void gen_aimed_fault(struct generator *g, uint32_t at_ms);

/* ---- generate_spells.c.  The random faults begin within `span_ms`, and are over at `end_ms`. */

/* Returns the validators of which any one may stay away. */
uint32_t gen_dispensable(const struct generator *g);
void gen_spells(struct generator *g, uint32_t span_ms);
void gen_ending(struct generator *g, uint32_t end_ms);

/* ---- generate_rare.c */

void gen_rare_troubles(struct generator *g, uint32_t span_ms);
void gen_envelope_troubles(struct generator *g, uint32_t at_ms);

/* ---- generate_routine.c */

void gen_routine(struct generator *g, uint32_t span_ms);

/* ---- generate_stake.c */

/* Needs the network's liars. */
void gen_choose_stake(struct generator *g);
void gen_stake(struct generator *g);

/* ---- generate_clients.c */

void gen_client_faults(struct generator *g, uint32_t span_ms);
