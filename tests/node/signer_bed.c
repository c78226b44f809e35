#define _POSIX_C_SOURCE 200809L
#include "tests/node/signer_bed.h"

#include <netinet/in.h>
#include <stdio.h>
#include <unistd.h>

#include "base/core/assert.h"

void signer_bed_secret(uint8_t secret[32], uint32_t i)
{
    memset(secret, 0, 32);
    secret[0] = 8;
    secret[31] = (uint8_t)(i + 1u);
}

void signer_bed_reopen(struct signer_bed *s, bool forget)
{
    const struct shell_bed *b = s->bed;
    const struct node_keeper_options options = {b->genesis, b->secp, &b->node[0].key, s->guard};
    struct store_error error;
    TD_ASSERT(s->server == NULL);
    node_keeper_close(s->keeper);
    if (forget) {
        unlink(s->guard);
        TD_ASSERT(node_home_guard_new(s->guard, &s->validator, &b->genesis->genesis_hash, &error) ==
                  TD_OK);
    }
    TD_ASSERT(node_keeper_open(&s->keeper, &options, &error) == TD_OK);
}

/* Bound and not listening, so that the port goes to no other test while the server is stopped. */
static void hold_port(struct signer_bed *s)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof at;
    s->port_holder = socket(AF_INET, SOCK_STREAM, 0);
    TD_ASSERT(evutil_make_listen_socket_reuseable(s->port_holder) == 0);
    TD_ASSERT(bind(s->port_holder, (struct sockaddr *)&at, len) == 0);
    TD_ASSERT(getsockname(s->port_holder, (struct sockaddr *)&at, &len) == 0);
    s->peer.port = ntohs(at.sin_port);
}

void signer_bed_init(struct signer_bed *s, struct shell_bed *bed)
{
    struct td_secp_pub pub;
    uint8_t secret[32];
    *s = (struct signer_bed){.bed = bed, .peer.host = "127.0.0.1"};
    snprintf(s->guard, sizeof s->guard, "%s/signer.guard", bed->dir);
    td_secp_key_pub(bed->secp, &pub, &bed->node[0].key);
    td_secp_pub_addr(bed->secp, &s->validator, &pub);
    signer_bed_secret(s->secret, 20);
    p2p_noise_public(s->peer.transport, s->secret);
    for (uint32_t i = 0; i < 2; i++) {
        signer_bed_secret(secret, 4u * i);
        p2p_noise_public(s->nodes[i], secret);
    }
    hold_port(s);
    signer_bed_reopen(s, true);
}

void signer_bed_free(struct signer_bed *s)
{
    signer_bed_stop(s);
    node_keeper_close(s->keeper);
    close(s->port_holder);
}

static uint64_t shifted_ns(void *ctx)
{
    const struct signer_bed *s = ctx;
    return (s->stopped_ns != 0 ? s->stopped_ns : shell_bed_now_ns()) + s->shift_ns;
}

void signer_bed_start(struct signer_bed *s)
{
    char why[160];
    struct node_signer_server_options options = {.base = s->bed->base,
                                                 .keeper = s->keeper,
                                                 .secret = s->secret,
                                                 .nodes = (const uint8_t *)s->nodes,
                                                 .node_count = 2,
                                                 .host = s->peer.host,
                                                 .port = s->peer.port,
                                                 .log = &s->bed->log,
                                                 .clock = td_clock_system()};
    options.clock.mono_ns = shifted_ns;
    options.clock.ctx = s;
    s->server = node_signer_server_new(&options, why);
    TD_ASSERT(s->server != NULL);
}

void signer_bed_stop(struct signer_bed *s)
{
    node_signer_server_free(s->server);
    s->server = NULL;
}

struct node_signer_answer signer_bed_ask(struct signer_bed *s, struct node_signer_request request)
{
    struct node_signer_answer answer;
    struct store_error error;
    TD_ASSERT(node_keeper_decide(s->keeper, &answer, &request, s->nodes[0], 1000, &error) == TD_OK);
    return answer;
}
