/* The watcher's reading of the era and of the registry's newest set.  [P-18.5, P-19.2]
 *
 * Each is read once for each final block, from the first question about it on. */
#pragma once

#include "node/ports/l1.h"

struct node_l1_watch;

/* Zeroed at first. */
struct watch_era {
    /* The thread's alone. */
    uint64_t read_at; /* the final block of the last complete reading */
    uint64_t again_ms;
    /* Under the watch's mutex; only the thread writes the last three. */
    bool era_wanted, set_wanted;
    bool known;
    struct node_l1_era_news state;
    struct node_l1_newest newest;
};

void watch_era_step(struct node_l1_watch *w);

/* Members of struct node_shell_l1. */
bool watch_era_newest_set(void *ctx, struct node_l1_newest *known);
bool watch_era_news(void *ctx, struct node_l1_era_news *out);
