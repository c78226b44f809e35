/* The signals of `tandem testnet up`, and what it says when one of its processes has ended. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/exit_codes.h"
#include "testnet/commands/up_internal.h"
#include "testnet/network/process.h"
#include "testnet/services/services.h"

#define LOG_LINES 5u

int up_catch_signals(struct up *u)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGCHLD);
    if (sigprocmask(SIG_BLOCK, &set, NULL) == 0)
        u->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return u->signals >= 0
               ? NODE_EXIT_OK
               : node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "signals: %s", strerror(errno));
}

/* One that `testnet fault` has started is no child of this process, so its status is unknown.  It
 * counts as killed where that leads to a restart. */
static bool has_ended(const struct up *u, const struct testnet_process *p, int *status)
{
    const pid_t ended = p->pid > 0 ? waitpid(p->pid, status, WNOHANG) : 0;
    if (ended >= 0 || errno != ECHILD || !u->restart || testnet_alive(p))
        return ended > 0;
    *status = SIGKILL;
    return true;
}

/* Say which nodes ended, once each. */
static void reap(struct up *u)
{
    char text[64], log[NODE_PATH_BYTES];
    int status;
    for (uint32_t i = 0; i < testnet_count(&u->net); i++) {
        if (u->reaped[i] || !has_ended(u, &u->net.nodes[i], &status))
            continue;
        u->reaped[i] = true;
        u->living--;
        if (u->stop)
            continue;
        if (u->restart)
            testnet_restart_note(&u->restarts, &u->net, i, status);
        testnet_end_text(text, status);
        testnet_path(log, &u->net, i, "log");
        fprintf(u->err, "%s✗ n%" PRIu32 " ended: %s; its log (%s):\n",
                u->terminal ? "\r\033[J" : "", i, text, log);
        testnet_tail(u->err, log, LOG_LINES, "    ");
    }
}

/* And of what runs beside them; the contracts' deployment may end. */
static void reap_services(struct up *u)
{
    char text[64], name[TESTNET_SERVICE_NAME_BYTES], log[NODE_PATH_BYTES];
    int status;
    for (uint32_t i = 0; i < TESTNET_SERVICES_MAX; i++) {
        if (u->service_reaped[i] || !has_ended(u, &u->net.services[i], &status))
            continue;
        u->service_reaped[i] = true;
        u->deploy_failed = u->deploy_failed || (i == TESTNET_DEPLOY && status != 0);
        if (u->stop || (i == TESTNET_DEPLOY && status == 0))
            continue;
        if (u->restart)
            testnet_restart_note(&u->restarts, &u->net, testnet_service_daemon(i), status);
        testnet_end_text(text, status);
        testnet_service_name(name, i);
        testnet_service_log(log, &u->net, i);
        fprintf(u->err, "%s✗ %s ended: %s; its log (%s):\n", u->terminal ? "\r\033[J" : "", name,
                text, log);
        testnet_tail(u->err, log, LOG_LINES, "    ");
    }
}

void up_follow_faults(struct up *u)
{
    struct testnet now = u->net;
    if (testnet_load(&now) != TD_OK || testnet_count(&now) != testnet_count(&u->net))
        return;
    reap(u);
    for (uint32_t i = 0; i < testnet_count(&now); i++) {
        if (now.nodes[i].pid == u->net.nodes[i].pid)
            continue;
        u->living += u->reaped[i] ? 1 : 0;
        u->reaped[i] = false;
        u->net.nodes[i] = now.nodes[i];
    }
    reap_services(u);
    for (uint32_t i = 0; i < TESTNET_SERVICES_MAX; i++) {
        if (now.services[i].pid == 0 || now.services[i].pid == u->net.services[i].pid)
            continue;
        u->service_reaped[i] = false;
        u->net.services[i] = now.services[i];
    }
}

void up_restart(struct up *u)
{
    char name[TESTNET_SERVICE_NAME_BYTES];
    for (uint32_t daemon;
         (daemon = testnet_restart_next(&u->restarts, &u->net)) < TESTNET_DAEMONS;) {
        if (daemon < TESTNET_NODES_MAX) {
            u->reaped[daemon] = false;
            u->living++;
        } else {
            u->service_reaped[daemon - TESTNET_NODES_MAX] = false;
        }
        testnet_daemon_name(name, daemon);
        fprintf(u->err, "%s%s starts again\n", u->terminal ? "\r\033[J" : "", name);
    }
}

void up_wait_signals(struct up *u, int timeout_ms)
{
    struct pollfd p = {.fd = u->signals, .events = POLLIN};
    struct signalfd_siginfo info;
    (void)poll(&p, 1, timeout_ms);
    while (read(u->signals, &info, sizeof info) == (ssize_t)sizeof info)
        if (info.ssi_signo != (uint32_t)SIGCHLD)
            u->stop = true;
    if (u->reaps_nothing)
        return;
    reap(u);
    reap_services(u);
}
