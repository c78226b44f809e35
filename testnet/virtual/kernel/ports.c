#define _GNU_SOURCE
#include "testnet/virtual/kernel/ports.h"

#define FIRST_PORT 32768u

static struct simk_binding *end(void)
{
    return simk->bindings + simk->binding_end;
}

struct simk_name simk_name_of(const struct simk_binding *binding)
{
    return (struct simk_name){.family = AF_UNIX,
                              .mark = 'T',
                              .serial = binding->serial,
                              .host = binding->host,
                              .port = binding->port};
}

/* Only the kernel knows when a socket's last descriptor is closed.  Frees the slot if it is. */
static bool is_open(struct simk_binding *b)
{
    const struct simk_name name = simk_name_of(b);
    const long probe = SYS(socket, AF_UNIX, SOCK_STREAM, 0);
    if (SYS(bind, probe, &name, sizeof name) == 0)
        *b = (struct simk_binding){0};
    SYS(close, probe);
    return b->serial != 0;
}

static bool covers(uint32_t bound, uint32_t host)
{
    return bound == host || bound == SIMK_ANY_BOTH ||
           bound == (simk_is_ipv4(host) ? SIMK_ANY_4 : SIMK_ANY_6);
}

bool simk_port_is_taken(const struct simk_binding *wanted)
{
    for (struct simk_binding *b = simk->bindings; b < end(); b++) {
        if (b->port != wanted->port || b == wanted ||
            (!covers(b->host, wanted->host) && !covers(wanted->host, b->host)))
            continue;
        const bool shares = (b->reuses_port && wanted->reuses_port) ||
                            (b->reuses_address && wanted->reuses_address && !b->listens);
        if (!shares && is_open(b))
            return true;
    }
    return false;
}

uint16_t simk_port_next(void)
{
    return __builtin_bswap16((uint16_t)(FIRST_PORT + simk->next_port++ % SIMK_PORTS));
}

static uint16_t free_port(void)
{
    for (uint32_t tries = 0; tries < SIMK_PORTS; tries++) {
        const struct simk_binding alone = {.host = SIMK_ANY_BOTH, .port = simk_port_next()};
        if (!simk_port_is_taken(&alone))
            return alone.port;
    }
    return 0;
}

static struct simk_binding *free_slot(void)
{
    for (struct simk_binding *b = simk->bindings; b < end(); b++)
        if (b->serial == 0)
            return b;
    /* Each search reads all slots, so those of closed sockets go whenever the table has doubled. */
    if ((simk->binding_end & (simk->binding_end - 1u)) == 0) {
        struct simk_binding *freed = NULL;
        for (struct simk_binding *b = simk->bindings; b < end(); b++)
            freed = is_open(b) ? freed : b;
        if (freed != NULL)
            return freed;
    }
    if (simk->binding_end == SIMK_BINDINGS_MAX)
        simk_stop(SIMK_UNSUPPORTED, "more than %u TCP sockets are bound", SIMK_BINDINGS_MAX);
    return &simk->bindings[simk->binding_end++];
}

long simk_port_bind(struct simk_name *out, int fd, struct simk_binding wanted, uint32_t to)
{
    if (wanted.port == 0 ? (wanted.port = free_port()) == 0 : simk_port_is_taken(&wanted))
        return -EADDRINUSE;
    wanted.serial = ++simk->socket_serial;
    *out = simk_name_of(&wanted);
    out->to = to;
    const long result = SYS(bind, fd, out, sizeof *out);
    if (result == 0 && to == 0)
        *free_slot() = wanted;
    return result;
}

struct simk_binding *simk_port_find(const struct simk_name *name)
{
    for (struct simk_binding *b = simk->bindings; b < end(); b++)
        if (b->serial == name->serial)
            return b;
    return NULL;
}

/* A listener on the host itself goes before a wildcard, and those that share a port take turns. */
struct simk_binding *simk_port_listener(uint32_t host, uint16_t port, uint32_t client_serial)
{
    struct simk_binding *best = NULL;
    uint64_t best_rank = 0;
    for (struct simk_binding *b = simk->bindings; b < end(); b++) {
        if (b->port != port || !b->listens || !covers(b->host, host))
            continue;
        const uint64_t rank =
            (uint64_t)(b->host == host) << 32 | (uint32_t)simk_mix(b->serial, client_serial);
        if (rank >= best_rank) {
            best = b;
            best_rank = rank;
        }
    }
    return best;
}
