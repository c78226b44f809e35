#define _XOPEN_SOURCE 700
#include "testnet/network/daemons.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "testnet/network/process.h"
#include "testnet/network/restart.h"
#include "testnet/services/chains.h"
#include "testnet/services/committee.h"
#include "testnet/services/filler.h"
#include "testnet/services/signers.h"

#define NONE UINT32_MAX

/* Returns the node whose `tandem settle` that service is, or NONE. */
static uint32_t settled_node(uint32_t service)
{
    if (service >= TESTNET_SETTLE && service < TESTNET_MEMBER)
        return service - TESTNET_SETTLE;
    return service >= TESTNET_LATER_SETTLE && service < TESTNET_SIGNER
               ? service - TESTNET_LATER_SETTLE + TESTNET_FIRST_NODES
               : NONE;
}

static bool is_member(uint32_t service)
{
    return service >= TESTNET_MEMBER && service < TESTNET_MEMBER + TESTNET_MEMBERS;
}

void testnet_daemon_name(char out[TESTNET_SERVICE_NAME_BYTES], uint32_t daemon)
{
    if (daemon < TESTNET_NODES_MAX)
        (void)snprintf(out, TESTNET_SERVICE_NAME_BYTES, "n%" PRIu32, daemon);
    else
        testnet_service_name(out, daemon - TESTNET_NODES_MAX);
}

void testnet_daemon_log(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t daemon)
{
    if (daemon < TESTNET_NODES_MAX)
        testnet_path(out, t, daemon, "log");
    else
        testnet_service_log(out, t, daemon - TESTNET_NODES_MAX);
}

bool testnet_daemon_home(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t daemon)
{
    const uint32_t service = daemon - TESTNET_NODES_MAX;
    char name[TESTNET_SERVICE_NAME_BYTES];
    if (daemon < TESTNET_NODES_MAX ? daemon >= testnet_count(t) : !testnet_has_service(t, service))
        return false;
    testnet_daemon_name(name, daemon);
    if (daemon < TESTNET_NODES_MAX)
        testnet_path(out, t, daemon, NULL);
    else if (settled_node(service) != NONE)
        testnet_path(out, t, settled_node(service), NULL);
    else if (service == TESTNET_PROVER && t->proves)
        testnet_path(out, t, 0, NULL);
    else if (service >= TESTNET_SIGNER)
        testnet_path(out, t, service - TESTNET_SIGNER, TESTNET_SIGNER_HOME);
    else if (service == TESTNET_FILLER || service == TESTNET_RELAYER || is_member(service))
        (void)snprintf(out, NODE_PATH_BYTES, "%.4050s/l1/%s", t->dir, name);
    else
        return false;
    return true;
}

int testnet_daemon_start(struct testnet *t, uint32_t daemon, bool bound)
{
    const uint32_t service = daemon - TESTNET_NODES_MAX;
    if (daemon < TESTNET_NODES_MAX)
        return testnet_spawn(t, daemon, bound);
    if (settled_node(service) != NONE)
        return testnet_settle_start(t, settled_node(service), bound);
    if (service == TESTNET_PROVER)
        return testnet_prover_start(t, TESTNET_PROVER_HONEST, bound);
    if (service >= TESTNET_SIGNER)
        return testnet_signer_start(t, service - TESTNET_SIGNER, bound);
    if (is_member(service))
        return testnet_member_start(t, service - TESTNET_MEMBER, bound);
    return service == TESTNET_FILLER ? testnet_filler_start(t, bound)
                                     : testnet_relayer_start(t, bound);
}

int testnet_set_program(const struct testnet *t, uint32_t node, const char *program)
{
    char link[NODE_PATH_BYTES], target[NODE_PATH_BYTES];
    testnet_path(link, t, node, TESTNET_PROGRAM_LINK);
    if (program != NULL && (realpath(program, target) == NULL || access(target, X_OK) != 0))
        return -1;
    if (unlink(link) != 0 && errno != ENOENT)
        return -1;
    return program != NULL ? symlink(target, link) : 0;
}

int testnet_upgrade(struct testnet *t, uint32_t node, const char *program, bool bound)
{
    const uint32_t daemons[] = {node, testnet_service_daemon(testnet_settle_service(node))};
    if (testnet_set_program(t, node, program) != 0)
        return -1;
    for (size_t i = 0; i < sizeof daemons / sizeof daemons[0]; i++) {
        const struct testnet_process *p = testnet_daemon(t, daemons[i]);
        if (!testnet_alive(p))
            continue;
        (void)kill(p->pid, SIGCONT);
        (void)testnet_stop(p, 1, TESTNET_STOP_MS);
        if (testnet_daemon_start(t, daemons[i], bound) != 0)
            return -1;
    }
    return testnet_save(t);
}
