/* Stands between a scenario's clients and the nodes, and carries out the faults `answer`.
 *
 *     commands and users ──HTTP, WebSocket──▶ proxy ──▶ a node, or L1
 *
 * 1. It is a child process, and runs only if the scenario has such a fault.  Else its ports are
 *    those of the nodes themselves.
 * 2. Of several active faults that fit a request, the first in the file that draws it hits it. */
#pragma once

#include "testnet/runner/scenario.h"

/* Where L1 is among the ports. */
#define SCENARIO_PROXY_L1 SCENARIO_NODES_MAX

/* Memory that the runner and the proxy share, by fault. */
struct scenario_board {
    _Atomic bool is_active[SCENARIO_FAULTS_MAX];
    _Atomic uint32_t hits[SCENARIO_FAULTS_MAX];
};

struct scenario_proxy {
    struct scenario_ports {
        uint16_t http[SCENARIO_PROXY_L1 + 1u], ws[SCENARIO_NODES_MAX];
    } ports;
    pid_t pid;                    /* 0: none runs */
    struct scenario_board *board; /* NULL likewise */
};

/* Fills *p, and returns false if the proxy is needed and does not start. */
bool scenario_proxy_start(struct scenario_proxy *p, const struct scenario *s,
                          const struct testnet *t, uint64_t seed);
void scenario_proxy_stop(struct scenario_proxy *p);
/* Writes the URL at which clients reach L1. */
void scenario_proxy_l1_url(char out[TESTNET_URL_BYTES], const struct scenario_proxy *p,
                           const struct testnet *t);
