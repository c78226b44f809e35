/* One simulated network from boot to verdict, and what it leaves behind. */
#pragma once

#include "sim/world.h"

struct sim_outcome {
    struct sim_config cfg;
    struct sim_violation violation;
    struct sim_stats stats;
    struct sim_trace trace;
    uint64_t blocks;  /* final height */
    uint32_t version; /* protocol version of the newest final block */
    uint64_t epochs;  /* highest epoch entered */
    uint64_t state_hash;
    uint64_t event_hash;
    uint64_t byzantine_stake, total_stake;
    uint32_t byzantine_count, node_count, windows;
    uint32_t byzantine[SIM_NODES_MAX]; /* enum sim_fault by node, SIM_FAULTS = honest */
    bool has_l1;
    int64_t virtual_ns;
    int64_t worst_heal_ns;
    uint64_t frames; /* ever allocated: the memory bound of the network */
    uint64_t wall_ns;
};

/* What the command line chose. */
enum sim_mode {
    SIM_MODE_RUN,
    SIM_MODE_SWARM,
    SIM_MODE_REPLAY,
    SIM_MODE_PLANTED,
    SIM_MODE_TWINS,
    SIM_MODE_WAN,
    SIM_MODE_BACKLOG,
};
struct sim_options {
    enum sim_mode mode;
    struct sim_config cfg;
    uint64_t count; /* seeds, twins scenarios; 0 = the mode's default */
    uint32_t jobs;
    bool all;
    bool json;
    bool has_expect;
    uint64_t expect;
    const char *wan_file;
    uint32_t dead;
    uint32_t only;       /* planted bug by number, 0 = all */
    const char *program; /* how the user called us */
};

/* Run `cfg` to its end or its first violation. */
void sim_run(const struct sim_config *cfg, struct sim_outcome *out);

/* Ten minutes of a timely network, with the adversary of that mode. */
struct sim_config sim_config_hostile(struct sim_config cfg, enum sim_envelope_mode mode);

/* Returns the configuration with which a swarm runs `seed`.  Unless `cfg` has a threshold for large
 * sets, half of all seeds draw one below the number of validators. */
struct sim_config sim_config_in_swarm(struct sim_config cfg, uint64_t seed);

#define SIM_DAY (86400 * SIM_SEC)
#define SIM_OVERLOAD_INTERVAL_NS (30 * SIM_SEC)

/* What an overloaded chain came to (backlog.c). */
struct sim_overload {
    struct sim_violation violation;
    uint64_t blocks, blocks_filled; /* final; those with transactions */
    uint64_t blocks_dropped;        /* by an escape */
    uint64_t backlog_s;             /* the largest, in seconds of the capacity */
    uint64_t request_s;             /* the longest time from a request to its proof */
    uint64_t timeouts;              /* rounds */
};
/* Of `cfg` it takes seed, nodes, duration and block interval. */
void sim_run_overloaded(const struct sim_config *cfg, struct sim_overload *out);

enum sim_skipping {
    SIM_SKIPPING_SLOW,   /* rounds take longer than the window in which members are heard */
    SIM_SKIPPING_HIDDEN, /* a third hide their blocks, and time out at once in others' rounds */
    SIM_SKIPPING_DEAF,   /* one node learns of rounds only from Status */
};
/* Runs such a network in six regions, and returns the violation "skip" if a live honest member is
 * skipped.  *blocks gets the final height. */
struct sim_violation sim_run_skipping(struct sim_config cfg, enum sim_skipping kind,
                                      uint64_t *blocks);

/* A nanosecond counter of the host, for figures only: nothing in a run depends on it. */
uint64_t sim_host_ns(void);

void sim_report_text(const struct sim_outcome *o, FILE *out);
void sim_report_json(const struct sim_outcome *o, FILE *out);
/* Prints the command that repeats a run, without a line break. */
void sim_report_command(const struct sim_config *cfg, const char *program, FILE *out);
/* Seed, virtual time, property, and the last trace entries. */
void sim_report_violation(const struct sim_outcome *o, const char *program, FILE *out);

/* One mode each; return an exit code. */
int sim_swarm(const struct sim_options *o);
int sim_planted(const struct sim_options *o);
int sim_twins(const struct sim_options *o);
int sim_wan(const struct sim_options *o);
int sim_backlog(const struct sim_options *o);
