/* The released guest images, and the settings of a test that runs them. */
#pragma once

#include "tests/executor/block/guest.h"

/* Image i is the newest that knows protocol version i + 2, and it proves all earlier ones too. */
#define RELEASED_COUNT (EXEC_VERSION_MAX - 1u)

#define RELEASED_CHEAP_CLKS 2000000u /* only such a run is repeated in further ways */

extern struct guest released[RELEASED_COUNT];

/* From the program's arguments, which are the images in that order. */
void released_load(int argc, char **argv);
void released_free(void);

/* The first image that may prove a run that ends in this version. */
uint32_t released_first(uint32_t version);

/* A run as the archive has it. */
struct released_run {
    const uint32_t *words;
    size_t count;
    struct exec_statement statement; /* the node's */
    uint32_t version;                /* in which it ends */
};

/* Borrows the words of the chain's run. */
struct released_run released_run_of(struct chain *c);

/* Gives the run to each image that may prove it, and rewritten to the newest.  True if each halts
 * with the node's statement, within the limits of a proof, and the others refuse the rewritten
 * form; otherwise it prints why not.  *newest is the last outcome of the newest image, and *clks
 * the most that any took. */
bool released_agree(struct guest_outcome *newest, uint64_t *clks, const struct released_run *run);

/* The number in the environment variable, or `otherwise`. */
uint64_t released_setting(const char *name, uint64_t otherwise);
