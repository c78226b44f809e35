/* The nodes and the services of a local network under one numbering, for what treats them alike:
 * faults of machines, restarts, and the checks of a scenario. */
#pragma once

#include "testnet/services/services.h"

#define TESTNET_DAEMONS (TESTNET_NODES_MAX + TESTNET_SERVICES_MAX)

/* A node's number is its own. */
static inline uint32_t testnet_service_daemon(uint32_t service)
{
    return TESTNET_NODES_MAX + service;
}

static inline const struct testnet_process *testnet_daemon(const struct testnet *t, uint32_t daemon)
{
    return daemon < TESTNET_NODES_MAX ? &t->nodes[daemon]
                                      : &t->services[daemon - TESTNET_NODES_MAX];
}

/* Writes its name, such as "n2" or "settle2". */
void testnet_daemon_name(char out[TESTNET_SERVICE_NAME_BYTES], uint32_t daemon);
void testnet_daemon_log(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t daemon);
/* Writes the home that it is started with.  Returns false for L1 and for the test's own tools,
 * which have none, and for a daemon that this network lacks. */
bool testnet_daemon_home(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t daemon);
/* Starts a daemon that has a home.  Returns 0, or -1 with errno. */
int testnet_daemon_start(struct testnet *t, uint32_t daemon, bool bound);

/* Stops a node and its `tandem settle` if they run, and starts them as `program`, which is the path
 * of another release's `tandem`, or NULL for this one.  Returns 0, or -1 with errno. */
int testnet_upgrade(struct testnet *t, uint32_t node, const char *program, bool bound);
/* Only chooses the program, for the node's next starts. */
int testnet_set_program(const struct testnet *t, uint32_t node, const char *program);
