#define _POSIX_C_SOURCE 200809L
#include "testnet/network/ports.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/exit_codes.h"
#include "home/ports.h"
#include "testnet/services/committee.h"
#include "testnet/services/filler.h"

/* Ports are reserved by the hundred.  From these bases all of them stay below 32768, where those of
 * outgoing connections begin, and clear of the default network's. */
#define RANGE 100u
#define THOUSAND 1000u
#define BASE_MIN 1100u
#define BASE_MAX 7900u
#define BLOCKED_BASE 1700u /* browsers and Node.js refuse port 1720 */

/* ---- given ports */

static int check_port(const struct node_cli *cli, FILE *err, uint16_t port, const char *whose)
{
    char holder[NODE_PORT_HOLDER_BYTES];
    if (node_port_free("127.0.0.1", port))
        return NODE_EXIT_OK;
    const char *problem = strerror(errno);
    bool named = node_port_holder(holder, port);
    return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                         "port %u of %s: %s%s\nStop that, or choose other ports: --base-port",
                         (unsigned)port, whose, named ? "held by " : problem, named ? holder : "");
}

int testnet_ports_check(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    char name[16];
    for (uint32_t i = 0; i < testnet_count(t); i++) {
        const uint16_t ports[] = {testnet_http_port(t, i), testnet_ws_port(t, i),
                                  testnet_ops_port(t, i), testnet_p2p_port(t, i),
                                  testnet_gateway_port(t, i)};
        snprintf(name, sizeof name, "n%" PRIu32, i);
        for (size_t k = 0; k < (testnet_has_gateway(t) ? 5u : 4u); k++) {
            int code = check_port(cli, err, ports[k], name);
            if (code != NODE_EXIT_OK)
                return code;
        }
    }
    for (uint32_t i = 0; testnet_has_committee(t) && i < TESTNET_MEMBERS; i++) {
        const int code = check_port(cli, err, testnet_member_port(t, i), "the committee");
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (!t->has_l1 || !testnet_owns_l1(t))
        return NODE_EXIT_OK;
    int code = check_port(cli, err, testnet_l1_port(t), "L1");
    if (code == NODE_EXIT_OK && testnet_runs_filler(t))
        code = check_port(cli, err, testnet_filler_port(t), "the filler");
    return code == NODE_EXIT_OK ? check_port(cli, err, testnet_l1_control_port(t), "L1") : code;
}

/* ---- free ports */

/* Returns a descriptor that holds the range, or -1 if another process has it.  An abstract socket
 * is the lock: it has the ports' own scope, the network namespace, and leaves no file behind.
 * Children inherit it on purpose.  tools/lib/ports.py takes the same locks. */
static int reserve(uint32_t first_port)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    const int len = snprintf(name.sun_path + 1, sizeof name.sun_path - 1u,
                             "tandem-test-ports-%" PRIu32, first_port);
    const socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1u + (size_t)len);
    const int lock = socket(AF_UNIX, SOCK_STREAM, 0);
    if (lock < 0 || bind(lock, (const struct sockaddr *)&name, size) == 0)
        return lock;
    close(lock);
    return -1;
}

static bool are_free(const struct testnet *t, uint32_t span)
{
    const uint32_t end = t->base_port + span;
    for (uint32_t port = t->base_port; port < end; port++)
        if (!node_port_free("127.0.0.1", (uint16_t)port))
            return false;
    for (uint32_t port = t->base_port; port < end; port += testnet_is_large(t) ? 1u : 10u)
        if (!node_port_free("127.0.0.1", (uint16_t)(port + TESTNET_OPS_OFFSET)) ||
            !node_port_free("127.0.0.1", (uint16_t)(port + TESTNET_P2P_OFFSET)))
            return false;
    return true;
}

/* A probe holds its port for a moment, so only the owner of the locks makes one. */
static bool take(const struct testnet *t, uint32_t span)
{
    int locks[2u * (TESTNET_FIRST_NODES + 1u) * 10u / RANGE + 2u];
    uint32_t count = 0, port = t->base_port / RANGE * RANGE;
    for (; port < t->base_port + span && (locks[count] = reserve(port)) >= 0; port += RANGE)
        count++;
    if (port >= t->base_port + span && are_free(t, span))
        return true;
    while (count > 0)
        close(locks[--count]);
    return false;
}

/* Every other thousand has the ops ports.  A dapp's own servers like the round ones. */
static bool is_candidate(uint32_t base, uint32_t span)
{
    return base / THOUSAND % 2u == 1u && base % THOUSAND != 0 &&
           base % THOUSAND + span <= THOUSAND &&
           (base > BLOCKED_BASE || base + span <= BLOCKED_BASE);
}

int testnet_ports_pick(struct testnet *t, const struct node_cli *cli, FILE *out, FILE *err,
                       uint32_t span)
{
    const uint32_t before = t->base_port;
    if (before != 0 && take(t, span))
        return NODE_EXIT_OK;
    for (t->base_port = BASE_MIN; t->base_port <= BASE_MAX; t->base_port += RANGE) {
        if (!is_candidate(t->base_port, span) || !take(t, span))
            continue;
        if (before != 0)
            fprintf(out,
                    "The ports from %" PRIu32 " are in use, so the network moves to %" PRIu32 "\n",
                    before, t->base_port);
        return NODE_EXIT_OK;
    }
    return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                         "no %" PRIu32 " ports in a row are free between %u and %u\nStop another "
                         "network, or name the ports with --base-port",
                         span, BASE_MIN, BASE_MAX + RANGE);
}
