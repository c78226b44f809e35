/* A connection from a relay waits here until its header has named the client. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "p2p/net_internal.h"
#include "p2p/proxy.h"

/* Returns the whole address, since a relay's neighbours in its /64 are not trusted. */
static struct in6_addr whole_address(const struct sockaddr *address)
{
    struct in6_addr whole;
    struct p2p_ip mapped;
    if (address->sa_family == AF_INET6)
        return ((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    p2p_ip_of(&mapped, address);
    memcpy(&whole, mapped.b, sizeof whole);
    return whole;
}

const struct p2p_address *p2p_relay_find(const struct p2p_net *net, const struct sockaddr *from)
{
    const struct in6_addr wanted = whole_address(from);
    for (uint32_t i = 0; i < net->options.relay_count; i++) {
        const struct p2p_address *relay = &net->options.relays[i];
        const struct in6_addr listed = whole_address((const struct sockaddr *)&relay->storage);
        if (memcmp(&listed, &wanted, sizeof wanted) == 0)
            return relay;
    }
    return NULL;
}

void p2p_relay_refuse(struct p2p_conn *c, const char *why)
{
    p2p_warn(c->net, P2P_T_RELAY_HEADER, "a relay sent no valid PROXY header",
             "give its server line send-proxy-v2, or remove its address from p2p.relays",
             c->info.host, c->info.port, why);
    c->net->stats.handshake_failed++;
    p2p_conn_doom(c, why);
}

/* Whose these connections are is not known yet.  Refusing the newest would let whoever fills the
 * places shut out all others, so the oldest, which is last in the list, gives way. */
void p2p_relay_await(struct p2p_conn *c)
{
    uint32_t waiting = 0;
    for (struct p2p_conn *p = c->net->conns; p != NULL; p = p->next) {
        if (p->relay != c->relay || p->state != P2P_ACCEPTED || p->doomed)
            continue;
        if (++waiting > P2P_RELAY_WAITING_MAX)
            p2p_relay_refuse(p, "too many connections wait for theirs");
    }
    if (event_add(&c->read, NULL) != 0)
        p2p_conn_doom(c, "no event");
}

static void admit_client(struct p2p_conn *c, const struct p2p_proxy_header *header)
{
    struct sockaddr_in6 client = {.sin6_family = AF_INET6};
    memcpy(&client.sin6_addr, header->source, sizeof header->source);
    const bool v4 = IN6_IS_ADDR_V4MAPPED(&client.sin6_addr);
    (void)inet_ntop(v4 ? AF_INET : AF_INET6, header->source + (v4 ? 12 : 0), c->info.host,
                    sizeof c->info.host);
    c->info.port = header->source_port;
    p2p_ip_of(&c->ip, (const struct sockaddr *)&client);
    /* The relay's loopback is not this machine's, and shares neither its rights nor its bans.  No
     * other address has this byte set. */
    if (p2p_ip_is_loopback(&c->ip))
        c->ip.b[8] = 1;
    if (p2p_ip_welcome(c->net, &c->ip))
        p2p_conn_start(c);
    else
        p2p_conn_doom(c, "its address is banned or over a limit");
}

size_t p2p_relay_receive(struct p2p_conn *c, const uint8_t *bytes, size_t len)
{
    static const char *const FAULTS[] = {
        [P2P_PROXY_ABSENT] = "no header of version 2",
        [P2P_PROXY_UNSUPPORTED] = "its version, command or transport is not supported",
        [P2P_PROXY_BAD_LENGTH] = "it is too short or too long",
    };
    struct p2p_proxy_header header;
    const size_t had = c->in_len, room = P2P_PROXY_BYTES_MAX - had;
    if (c->in == NULL && (c->in = malloc(P2P_PROXY_BYTES_MAX)) == NULL) {
        p2p_conn_doom(c, "no memory");
        return len;
    }
    c->in_cap = P2P_PROXY_BYTES_MAX;
    c->in_len += len < room ? len : room;
    memcpy(c->in + had, bytes, c->in_len - had);
    const enum p2p_proxy_verdict verdict = p2p_proxy_decode(&header, td_bytes_of(c->in, c->in_len));
    if (verdict != P2P_PROXY_OK) {
        if (verdict != P2P_PROXY_INCOMPLETE)
            p2p_relay_refuse(c, FAULTS[verdict]);
        return len;
    }
    c->in_len = 0;
    c->net->relay_heard_ns[c->relay - c->net->options.relays] = p2p_now(c->net);
    if (header.local) /* there is no client that a limit or a ban could apply to */
        p2p_conn_doom(c, "a relay's health check");
    else
        admit_client(c, &header);
    return header.len - had;
}

uint64_t p2p_relay_silence_ns(const struct p2p_net *net, uint32_t index)
{
    TD_ASSERT(index < net->options.relay_count);
    for (const struct p2p_conn *c = net->conns; c != NULL; c = c->next)
        if (c->relay == &net->options.relays[index] && c->state == P2P_UP)
            return 0;
    return p2p_now(net) - net->relay_heard_ns[index];
}
