/* Hunting for faults of the whole rollup.
 *
 *     seed ─▶ generate.c ─▶ scenario file ─▶ trial.c: `testnet run --virtual` ─▶ passes
 *                                ▲                         │ fails
 *                                ╰── shrink.c: fewer faults, users and seconds ◀─╯ */
#pragma once

#include "home/options.h"

#define HUNT_FAULTS_MAX 200u
#define HUNT_CHECK_BYTES 96u
#define HUNT_FAILURES_MAX 24u
#define HUNT_STRIKES_MAX 64u
#define HUNT_MODE_NAMES                                                                            \
    "plain single validium volition encrypted chains log prune join activation old"

enum hunt_mode {
    HUNT_PLAIN,
    HUNT_SINGLE,
    HUNT_VALIDIUM,
    HUNT_VOLITION,
    HUNT_ENCRYPTED,
    HUNT_CHAINS,
    HUNT_LOG,
    HUNT_PRUNE,
    HUNT_JOIN,
    HUNT_ACTIVATION,
    HUNT_OLD, /* last, since it needs another release's program */
    HUNT_MODES,
};

/* ---- generate.c */

struct hunt_recipe {
    uint64_t seed;
    enum hunt_mode mode;
    uint32_t faults, seconds; /* so many in so long */
    const char *old;          /* the absolute path of another release's program, or "" */
};

const char *hunt_mode_name(enum hunt_mode mode);
/* Writes the scenario that the recipe stands for. */
void hunt_generate(FILE *out, const struct hunt_recipe *recipe);

/* ---- trial.c */

struct hunt_outcome {
    int code; /* of `tandem testnet run` */
    uint64_t digest;
    double virtual_s, cpu_s;
    /* The checks and expectations that have failed, the most telling first.  A run that has ended
     * without its table has one, which names its exit code. */
    uint32_t failure_count;
    char failures[HUNT_FAILURES_MAX][HUNT_CHECK_BYTES];
    char detail[200]; /* of the first */
    uint32_t strike_count;
    struct hunt_strike {
        uint32_t line; /* of the fault */
        char call[16], file[64], nth[16];
    } strikes[HUNT_STRIKES_MAX];
};

/* Runs a scenario file in the simulator, in the folder of `log`, which gets its output.  `flag` is
 * one more argument, or NULL.  Returns false, with errno, if it could not be started. */
bool hunt_try(struct hunt_outcome *out, const char *file, uint64_t seed, const char *log,
              const char *flag);
/* Returns whether that check has failed. */
bool hunt_has_failed(const struct hunt_outcome *outcome, const char *check);
/* Writes FOLDER/NAME and returns it. */
const char *hunt_path(char out[NODE_PATH_BYTES], const char *folder, const char *name);

/* ---- shrink.c */

/* Makes the scenario as short as it can while the same check fails, writes FOLDER/shrunk.toml and
 * FOLDER/shrunk.log, and prints both.  Returns an exit code, which is 1 if it fails. */
int hunt_shrink(const struct node_cli *cli, FILE *out, FILE *err, const char *file, uint64_t seed,
                const char *folder);

/* `tandem sim rollup` and `tandem sim shrink`. */
int testnet_sim_rollup(FILE *out, FILE *err, int argc, char **argv);
int testnet_sim_shrink(FILE *out, FILE *err, int argc, char **argv);
