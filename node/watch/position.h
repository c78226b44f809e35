/* Where the watcher goes on reading the inbox after a restart: HOME/data/l1/position.json.
 *
 *     {"contract":"0x…","index":17,"block":23000121,"parentHash":"0x…"}
 *
 * No request from `index` on is in an L1 block before `block`.  The file only saves time: without
 * it, as in a home of release 0.1, the watcher searches back from L1's head. */
#pragma once

#include "settlement/client/inputs.h"

#define NODE_L1_POSITION_FILE "position.json"

struct node_l1_position {
    uint64_t index;
    struct l1_position at; /* next 0: unknown */
};

/* All zero if the file is missing, damaged or of another contract. */
void node_l1_position_read(struct node_l1_position *out, const char *path,
                           const struct td_addr *contract);
/* Replaces the file atomically.  0, or -1 with errno. */
int node_l1_position_write(const char *path, const struct td_addr *contract,
                           const struct node_l1_position *position);
