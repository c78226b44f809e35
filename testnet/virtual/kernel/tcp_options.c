/* The state and the options of a TCP socket. */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#include "testnet/virtual/kernel/tcp.h"

/* Every socket has this option of 64 bits, which begins as all ones.  A Unix socket ignores it. */
#define STORE SO_MAX_PACING_RATE
#define OPTION(level, name) ((level) << 16 | (name))

static_assert(sizeof(struct simk_tcp) == sizeof(uint64_t));

bool simk_tcp_load(struct simk_tcp *out, int fd)
{
    socklen_t len = sizeof *out;
    *out = (struct simk_tcp){0};
    return SYS(getsockopt, fd, SOL_SOCKET, STORE, out, &len) == 0 && out->flags != UINT16_MAX;
}

void simk_tcp_store(int fd, struct simk_tcp tcp)
{
    SYS(setsockopt, fd, SOL_SOCKET, STORE, &tcp, sizeof tcp);
}

unsigned simk_tcp_change(int fd, unsigned clear, unsigned set)
{
    struct simk_tcp tcp;
    (void)simk_tcp_load(&tcp, fd);
    const unsigned before = tcp.flags;
    tcp.flags = (uint16_t)((before & ~clear) | set);
    if (tcp.flags != before)
        simk_tcp_store(fd, tcp);
    return before;
}

long simk_tcp_socket(int domain, int type)
{
    const long fd = SYS(socket, AF_UNIX, type, 0);
    simk_tcp_store((int)fd, (struct simk_tcp){.flags = domain == AF_INET6 ? SIMK_TCP_IPV6 : 0,
                                              .keep_idle_s = 7200, /* Linux's defaults */
                                              .keep_interval_s = 75,
                                              .keep_count = 9});
    return fd;
}

static unsigned flag_of(int option)
{
    return option == OPTION(IPPROTO_TCP, TCP_NODELAY)    ? SIMK_TCP_NO_DELAY
           : option == OPTION(IPPROTO_TCP, TCP_CORK)     ? SIMK_TCP_CORKED
           : option == OPTION(IPPROTO_IPV6, IPV6_V6ONLY) ? SIMK_TCP_IPV6_ONLY
           : option == OPTION(SOL_SOCKET, SO_REUSEPORT)  ? SIMK_TCP_REUSES_PORT
                                                         : 0;
}

static void set(struct simk_tcp *tcp, int option, int value)
{
    const unsigned flag = flag_of(option);
    tcp->flags = (uint16_t)(value != 0 ? tcp->flags | flag : tcp->flags & ~flag);
    if (option == OPTION(IPPROTO_TCP, TCP_KEEPIDLE))
        tcp->keep_idle_s = (uint16_t)value;
    else if (option == OPTION(IPPROTO_TCP, TCP_KEEPINTVL))
        tcp->keep_interval_s = (uint16_t)value;
    else if (option == OPTION(IPPROTO_TCP, TCP_KEEPCNT))
        tcp->keep_count = (uint8_t)value;
    else if (option == OPTION(IPPROTO_IP, IP_TOS))
        tcp->service_type = (uint8_t)value;
}

static int get(const struct simk_tcp *tcp, int option)
{
    switch (option) {
    case OPTION(SOL_SOCKET, SO_DOMAIN):
        return (tcp->flags & SIMK_TCP_IPV6) != 0 ? AF_INET6 : AF_INET;
    case OPTION(SOL_SOCKET, SO_PROTOCOL):
        return IPPROTO_TCP;
    case OPTION(SOL_SOCKET, SO_ERROR):
        return ECONNREFUSED;
    case OPTION(IPPROTO_TCP, TCP_KEEPIDLE):
        return tcp->keep_idle_s;
    case OPTION(IPPROTO_TCP, TCP_KEEPINTVL):
        return tcp->keep_interval_s;
    case OPTION(IPPROTO_TCP, TCP_KEEPCNT):
        return tcp->keep_count;
    case OPTION(IPPROTO_IP, IP_TOS):
        return tcp->service_type;
    default:
        return (tcp->flags & flag_of(option)) != 0;
    }
}

static bool is_kernels(int fd, int name, bool sets)
{
    if (name == SO_ERROR && !sets)
        return (simk_tcp_change(fd, SIMK_TCP_REFUSED, 0) & SIMK_TCP_REFUSED) == 0;
    if (name == SO_SNDBUF && sets)
        (void)simk_tcp_change(fd, 0, SIMK_TCP_SIZED);
    simk->may_abort |= name == SO_LINGER && sets;
    return name != SO_REUSEPORT && name != STORE && name != SO_DOMAIN && name != SO_PROTOCOL;
}

/* The options of TCP and IP change nothing.  Those that are not kept read as zero. */
long simk_tcp_option(struct simk_call *c)
{
    const int fd = (int)c->a[0].n,
              option = OPTION((uint16_t)c->a[1].n & INT16_MAX, (uint16_t)c->a[2].n);
    const bool sets = c->number == SYS_setsockopt;
    struct simk_tcp tcp;
    int value = 0;
    if ((int)c->a[1].n == SOL_SOCKET && is_kernels(fd, (int)c->a[2].n, sets))
        return simk_call_pass(c);
    const size_t len = sets ? (socklen_t)c->a[4].n : *(const socklen_t *)c->a[4].p;
    const size_t used = len < sizeof value ? len : sizeof value;
    (void)simk_tcp_load(&tcp, fd);
    if ((int)c->a[1].n == IPPROTO_IPV6 && (tcp.flags & SIMK_TCP_IPV6) == 0)
        return sets ? -ENOPROTOOPT : -EOPNOTSUPP;
    if (c->a[3].p == NULL)
        return len == 0 ? 0 : -EFAULT;
    if (sets) {
        memcpy(&value, c->a[3].p, used);
        set(&tcp, option, value);
        simk_tcp_store(fd, tcp);
    } else {
        value = get(&tcp, option);
        memcpy(memset(c->a[3].p, 0, len), &value, used);
    }
    return 0;
}
