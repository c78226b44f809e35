/* Expands a seed to a scenario: a network, its users, and faults that all pass.
 *
 * The low 32 bits of a seed decide the scenario and its run.  Above them lie two variations of 15
 * bits, each of which adds faults at one moment.  Up to that moment the run stays the same, so a
 * search can branch off from it, and what it finds is still a seed. */
#pragma once

#include <stdio.h>

#include "testnet/runner/scenario.h"

#define HUNT_FAULTS_MAX 200u
#define HUNT_VALIDATORS_MAX 10u
#define HUNT_MODE_NAMES                                                                            \
    "plain single validium volition encrypted chains log prune join activation standby old"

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
    HUNT_STANDBY,
    HUNT_OLD, /* last, since it needs another release's program */
    HUNT_MODES,
};

/* The file of --with.  All is owned. */
struct hunt_team {
    const char *file; /* borrowed */
    char folder[NODE_PATH_BYTES];
    char *tables;  /* its text, with empty lines for [network], so that lines keep their numbers */
    char *network; /* that table, or an empty one */
    uint32_t validators;          /* 0: the seeds choose */
    uint32_t lines, network_line; /* of `tables`, and where the other stood */
    struct scenario *parsed;      /* in the first mode that it fits; NULL until then */
};

struct hunt_recipe {
    uint64_t seed;
    enum hunt_mode mode;
    uint32_t faults, seconds;     /* so many in so long */
    const char *old;              /* the absolute path of another release's program, or "" */
    const struct hunt_team *team; /* or NULL */
    uint32_t team_seconds;        /* that its commands take without faults; 0: it has none */
};

const char *hunt_mode_name(enum hunt_mode mode);
/* Returns whether a network of this mode can have so many validators; any can have 0. */
bool hunt_mode_takes(enum hunt_mode mode, uint32_t validators);
/* Returns the scenario that the recipe stands for, which the caller frees. */
char *hunt_generate(const struct hunt_recipe *recipe);
/* Returns false with errno. */
bool hunt_generate_file(const char *path, const struct hunt_recipe *recipe);

/* Returns the recipe's seed with one more variation, or with another second one.  It strikes soon
 * after `at_ms` if faults may strike then, and hits that node if there is one. */
uint64_t hunt_vary(const struct hunt_recipe *recipe, int64_t at_ms, uint32_t node, uint64_t chance);
