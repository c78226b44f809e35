/* TCP's addresses, and which socket holds which.  A TCP socket is an abstract Unix socket whose
 * name holds its address. */
#pragma once

#include <sys/socket.h>

#include "testnet/virtual/kernel/kernel_internal.h"

/* A host is an address in 127/8, in the processor's byte order, or one of these. */
enum : uint32_t {
    SIMK_ANY_4,
    SIMK_ANY_6,
    SIMK_ANY_BOTH,
    SIMK_LOOPBACK_6,
    SIMK_LOOPBACK_4 = 0x7F000001,
};

struct simk_name {
    sa_family_t family;
    char abstract, mark;
    uint32_t serial; /* keeps the names of one address apart; 0: the socket is not bound */
    uint32_t host;
    uint32_t to; /* the host that a client has asked for; 0 if the program has bound it */
    uint16_t port, padding; /* in network order */
};

static inline bool simk_is_wildcard(uint32_t host)
{
    return host <= SIMK_ANY_BOTH;
}

static inline bool simk_is_ipv4(uint32_t host)
{
    return host == SIMK_ANY_4 || host > SIMK_LOOPBACK_6;
}

/* Returns the next port of Linux's range for outgoing connections, in network order. */
uint16_t simk_port_next(void);
#define SIMK_PORTS 28232u

/* Binds a socket as `wanted` says, to a free port if that has none.  With a host `to`, it is a
 * client, and keeps nobody from its port.  Fills *out. */
long simk_port_bind(struct simk_name *out, int fd, struct simk_binding wanted, uint32_t to);
/* Returns the binding of the socket with this name, or NULL. */
struct simk_binding *simk_port_find(const struct simk_name *name);
/* Returns whether another open socket keeps this one from binding or listening. */
bool simk_port_is_taken(const struct simk_binding *wanted);
/* Returns the listener that gets a client's connection, or NULL.  It may have been closed. */
struct simk_binding *simk_port_listener(uint32_t host, uint16_t port, uint32_t client_serial);
struct simk_name simk_name_of(const struct simk_binding *binding);
