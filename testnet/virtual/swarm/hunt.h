/* Hunting for faults of the whole rollup, and of a team's application on it.
 *
 *                      team.c: --with
 *                         ▼
 *      ╭▶ seed ─▶ generate.c ─▶ scenario file ─▶ trial.c: `testnet run --virtual` ─▶ report
 *      │                             ▲                        │ fails                  │
 *      │                             ╰─ shrink.c, draft.c ◀───╯                        │
 *      ╰──────── search.c: varies the seeds that reached something new ◀─ coverage.c ◀─╯ */
#pragma once

#include <jansson.h>

#include "base/core/rng.h"
#include "home/options.h"
#include "testnet/virtual/swarm/draft.h"
#include "testnet/virtual/swarm/generate.h"

/* ---- trial.c */

/* One run of a scenario file in the simulator.  Begins zeroed, and may be used again. */
struct hunt_trial {
    pid_t pid; /* 0: it is over */
    char log[NODE_PATH_BYTES];
    int code; /* of `tandem testnet run` */
    /* As its --report has it, and never NULL once it is over.  If the run has failed, at least one
     * of the results has. */
    json_t *report;
};

/* Starts it in the folder of `log`, which gets its output.  `flag` is one more argument, or NULL.
 * Returns false, with errno, if it cannot. */
bool hunt_start(struct hunt_trial *t, const char *file, uint64_t seed, const char *log,
                const char *flag);
/* Takes in its end, with this status of waitpid. */
void hunt_finish(struct hunt_trial *t, int status);
void hunt_await(struct hunt_trial *t);
/* Starts and awaits it. */
bool hunt_try(struct hunt_trial *t, const char *file, uint64_t seed, const char *log,
              const char *flag);
void hunt_trial_free(struct hunt_trial *t);
/* Returns its digest, or "" if the simulation has not begun. */
const char *hunt_digest(const struct hunt_trial *t);
/* Returns the most telling of its failures, or NULL; the other returns whether one has this cause.
 */
const json_t *hunt_failure(const struct hunt_trial *t);
bool hunt_has_failed(const struct hunt_trial *t, const char *cause);
/* Prints a failure's name and text on one line, and its output below. */
void hunt_failure_print(FILE *out, const json_t *failure);
/* Runs the file twice more, and prints the first system call in which those runs differ. */
void hunt_show_difference(FILE *out, FILE *err, const char *folder, const char *file,
                          uint64_t seed);
/* Makes an empty folder for a seed in `dir`, which it marks as a swarm's.  Returns false with
 * errno. */
bool hunt_folder_make(char out[NODE_PATH_BYTES], const char *dir, const char *name);
/* Removes `dir` if no seed is left in it. */
void hunt_folder_tidy(const char *dir);
/* Writes FOLDER/NAME and returns it. */
const char *hunt_path(char out[NODE_PATH_BYTES], const char *folder, const char *name);

/* ---- team.c.  Those that return int return an exit code. */

/* Reads the file of --with.  The caller frees *out with hunt_team_free. */
int hunt_team_read(struct hunt_team *out, const struct node_cli *cli, FILE *err, const char *file);
void hunt_team_free(struct hunt_team *team);
/* Returns NULL if the file can be part of a scenario of this mode, or else the complaint, which the
 * caller frees. */
char *hunt_team_misfit(struct hunt_team *team, struct hunt_recipe recipe,
                       const struct node_cli *cli);
/* Refuses a file that fails, never ends or does not replay without any fault of the swarm's.  Sets
 * how long its commands take then. */
int hunt_team_rehearse(uint32_t *out_seconds, const struct hunt_recipe *recipe,
                       const struct node_cli *cli, FILE *out, FILE *err, const char *dir,
                       uint32_t jobs);

/* ---- coverage.c */

/* Begins zeroed. */
struct hunt_coverage {
    /* By name, in how many seeds a fault was struck, a thing was reached, a check examined
     * something, and an expectation with `sometimes` held. */
    json_t *faults, *reached, *checks, *sometimes;
};

void hunt_coverage_add(struct hunt_coverage *c, const json_t *report);
void hunt_coverage_print(FILE *out, const struct hunt_coverage *c);
/* Appends a case for each expectation with `sometimes`, and for each check that examined nothing.
 */
void hunt_coverage_cases(json_t *cases, const struct hunt_coverage *c);
void hunt_coverage_free(struct hunt_coverage *c);

/* ---- search.c */

struct hunt_swarm;

struct hunt_search {
    struct td_rng rng;
    json_t *seen;   /* by what was reached, in how many runs */
    json_t *corpus; /* by seed, the `reached` of each run that reached something new */
    json_t *tried;  /* seeds, as keys */
    uint64_t runs;
    char folder[NODE_PATH_BYTES]; /* that keeps the corpus; "": none */
};

/* Takes in the corpus that earlier swarms with these options have left.  Returns 0, or -1 with
 * errno.  The caller frees *s in either case. */
int hunt_search_init(struct hunt_search *s, const struct hunt_swarm *swarm);
void hunt_search_add(struct hunt_search *s, uint64_t seed, const json_t *report);
/* Writes the corpus, once no seed runs that could see it change.  Returns 0, or -1 with errno. */
int hunt_search_save(const struct hunt_search *s);
/* Returns a variation of a promising seed, or `fresh` if it is the turn of a new one. */
uint64_t hunt_search_next(struct hunt_search *s, const struct hunt_recipe *recipe, uint64_t fresh);
void hunt_search_free(struct hunt_search *s);

/* ---- shrink.c */

/* Makes the scenario as short as it can while it fails in the same way, writes FOLDER/shrunk.toml
 * and FOLDER/shrunk.log, and prints both.  Returns an exit code, which is 1 if it fails. */
int hunt_shrink(const struct node_cli *cli, FILE *out, FILE *err, const char *file, uint64_t seed,
                const char *folder, uint32_t jobs);

/* ---- swarm.c */

#define HUNT_JOBS_MAX 256u

struct hunt_swarm {
    const struct node_cli *cli;
    FILE *out, *err;
    uint64_t first, count;
    uint32_t jobs;
    struct hunt_recipe recipe; /* but for its seed and mode */
    enum hunt_mode modes[HUNT_MODES];
    uint32_t mode_count;
    const char *dir, *junit, *corpus; /* the last two may be NULL */
    bool shrinks, searches;
};

struct hunt_recipe hunt_recipe_of(const struct hunt_swarm *s, uint64_t seed);
/* Runs the seeds, says what has come of them, and returns an exit code. */
int hunt_swarm_run(const struct hunt_swarm *s);

/* `tandem sim rollup` and `tandem sim shrink`. */
int testnet_sim_rollup(FILE *out, FILE *err, int argc, char **argv);
int testnet_sim_shrink(FILE *out, FILE *err, int argc, char **argv);
