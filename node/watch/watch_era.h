/* The watcher's reading of the era and of the registry's newest set.  [P-18.5, P-19.2]
 *
 * Each is read once for each final block, from the first question about it on. */
#pragma once

#include "l1/calls/l1.h"

struct node_l1_watch;

/* Zeroed at first. */
struct watch_era {
    /* The thread's alone. */
    uint64_t read_at;             /* the final block of the last complete reading */
    uint64_t again_ms, latest_ms; /* no request before; the last for the latest block */
    /* Under the watch's mutex; the loop writes only what is wanted. */
    bool era_wanted, set_wanted;
    bool known;
    struct node_l1_era_news state;
    struct node_l1_newest newest;
    bool committed_wanted, committed_known;
    uint64_t committed;
    uint64_t latest_every_ms; /* 0: nobody has asked since the last reading */
    struct node_l1_latest latest;
};

void watch_era_step(struct node_l1_watch *w);
/* L1's latest block and the last committed one there, if somebody has asked.  [P-10.9, P-10.10] */
void watch_latest_step(struct node_l1_watch *w);

/* Members of struct node_shell_l1. */
bool watch_era_newest_set(void *ctx, struct node_l1_newest *known);
bool watch_era_news(void *ctx, struct node_l1_era_news *out);
bool watch_committed(void *ctx, uint64_t *last_block);
void watch_latest(void *ctx, bool urgent, struct node_l1_latest *out);
