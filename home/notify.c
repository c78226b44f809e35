#define _GNU_SOURCE /* SOCK_CLOEXEC */
#include "home/notify.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/host/clock.h"
#include "home/options.h"

#define FEEDS_PER_PERIOD 4u
#define REOPENING_US UINT64_C(3600000000) /* the units' TimeoutStartSec */

static _Atomic uint64_t next_feed_us;
static atomic_bool failing, reopening;

/* 0, or an errno.  "@name" is in the abstract namespace. */
static int send_to(const char *name, const char *message)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t len = strlen(name);
    if (name[0] != '/' && name[0] != '@')
        return EAFNOSUPPORT;
    if (len >= sizeof address.sun_path)
        return ENAMETOOLONG;
    memcpy(address.sun_path, name, len + 1u);
    if (name[0] == '@')
        address.sun_path[0] = '\0';
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;
    ssize_t sent = sendto(fd, message, strlen(message), MSG_DONTWAIT | MSG_NOSIGNAL,
                          (struct sockaddr *)&address,
                          (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
    int error = sent < 0 ? errno : 0;
    close(fd);
    return error;
}

static void notify(const char *message)
{
    const char *name = getenv("NOTIFY_SOCKET");
    if (name == NULL || name[0] == '\0')
        return;
    int error = send_to(name, message);
    if (!atomic_exchange(&failing, error != 0) && error != 0)
        fprintf(stderr, "tandem: cannot reach the service manager at NOTIFY_SOCKET=%.108s: %s\n",
                name, strerror(error));
}

/* 0: this process has no watchdog. */
static uint64_t watchdog_period_us(void)
{
    const char *period = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    const uint64_t self = (uint64_t)getpid();
    uint64_t value = 0;
    if (period == NULL || (pid != NULL && !node_cli_number(&value, pid, self, self)))
        return 0;
    return node_cli_number(&value, period, 1, UINT64_MAX) ? value : 0;
}

static void set_watchdog_period(uint64_t period_us)
{
    char message[40];
    snprintf(message, sizeof message, "WATCHDOG_USEC=%" PRIu64, period_us);
    notify(message);
}

void node_notify_ready(void)
{
    if (atomic_exchange(&reopening, false))
        set_watchdog_period(watchdog_period_us());
    notify("READY=1");
}

void node_notify_alive(void)
{
    const uint64_t period_us = watchdog_period_us();
    if (period_us == 0)
        return;
    const struct td_clock clock = td_clock_system();
    uint64_t now_us = td_clock_mono_ns(&clock) / 1000u, due_us = atomic_load(&next_feed_us);
    if (now_us >= due_us && atomic_compare_exchange_strong(&next_feed_us, &due_us,
                                                           now_us + period_us / FEEDS_PER_PERIOD))
        notify("WATCHDOG=1");
}

void node_notify_reopening(void)
{
    const uint64_t period_us = watchdog_period_us();
    if (period_us == 0 || period_us >= REOPENING_US)
        return;
    atomic_store(&reopening, true);
    set_watchdog_period(REOPENING_US);
}

void node_notify_stopping(void)
{
    notify("STOPPING=1");
}

void node_notify_inherit(void)
{
    const char *pid = getenv("WATCHDOG_PID");
    const uint64_t parent = (uint64_t)getppid();
    uint64_t value;
    if (pid != NULL && node_cli_number(&value, pid, parent, parent))
        unsetenv("WATCHDOG_PID");
}
