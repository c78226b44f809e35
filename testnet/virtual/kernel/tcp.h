/* TCP.  The kernel's has timers of its own, so a Unix socket takes its place, and these functions
 * make up for the differences.  Each answers the call of its name on such a socket. */
#pragma once

#include "testnet/virtual/kernel/ports.h"

enum {
    SIMK_TCP_IPV6 = 1 << 0,
    SIMK_TCP_IPV6_ONLY = 1 << 1,
    SIMK_TCP_REUSES_PORT = 1 << 2,
    SIMK_TCP_NO_DELAY = 1 << 3,
    SIMK_TCP_CORKED = 1 << 4,
    SIMK_TCP_SIZED = 1 << 5, /* its send buffer no longer grows */
    SIMK_TCP_LISTENS = 1 << 6,
    SIMK_TCP_CONNECTED = 1 << 7,
    SIMK_TCP_ACCEPTED = 1 << 8,
    SIMK_TCP_IN_PROGRESS = 1 << 9, /* was the last answer of connect */
    SIMK_TCP_REFUSED = 1 << 10,    /* and the program has not yet been told */
    SIMK_TCP_SHUT_DOWN = 1 << 11,  /* for writing */
    SIMK_TCP_RESET = 1 << 12,
};

/* What a Unix socket lacks.  The kernel keeps it, so it follows the socket into other processes. */
struct simk_tcp {
    uint16_t flags;
    uint16_t keep_idle_s, keep_interval_s;
    uint8_t keep_count, service_type;
};

/* ---- tcp_options.c */

/* Returns whether the descriptor is such a socket, and fills *out if it is. */
bool simk_tcp_load(struct simk_tcp *out, int fd);
void simk_tcp_store(int fd, struct simk_tcp tcp);
/* Clears and then sets flags, and returns the former ones. */
unsigned simk_tcp_change(int fd, unsigned clear, unsigned set);
long simk_tcp_socket(int domain, int type);
long simk_tcp_option(struct simk_call *c);

/* ---- tcp_connect.c */

long simk_tcp_bind(struct simk_call *c);
long simk_tcp_listen(struct simk_call *c);
long simk_tcp_connect(struct simk_call *c);
/* This one never waits. */
long simk_tcp_accept(struct simk_call *c);
/* getsockname and getpeername. */
long simk_tcp_name(int fd, bool of_peer, void *out, socklen_t *room);
/* Returns a number for this end of a connection, or for the other. */
uint32_t simk_tcp_end(int fd, bool of_peer);

/* ---- tcp_transfer.c */

/* These two never wait.  `len` is that of all the message's buffers. */
long simk_tcp_send(int fd, const struct msghdr *message, size_t len, long flags);
long simk_tcp_receive(int fd, struct msghdr *message, long flags);
long simk_tcp_shutdown(struct simk_call *c);
/* Comes before the descriptor is closed. */
void simk_tcp_close(int fd);
