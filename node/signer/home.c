#include "node/signer/home.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "node/signer/client.h"

#define PATIENCE_S 10

bool node_signer_is_remote(const struct node_cli *cli)
{
    return node_config_text(&cli->config, NODE_OPT_SIGNER_REMOTE)[0] != '\0';
}

static int remote_get(const struct node_cli *cli, FILE *err, struct node_signer_remote *out)
{
    node_cli_home_path(out->address_path, cli, "validator.address");
    out->yields = node_config_boolean(&cli->config, NODE_OPT_SIGNER_YIELD);
    if (p2p_peer_parse(&out->signer, node_config_text(&cli->config, NODE_OPT_SIGNER_REMOTE)))
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "signer.remote: expected \"ID@host:port\" with a host of at most %u bytes",
                         P2P_HOST_BYTES_MAX);
}

bool node_signer_address_read(struct td_addr *out, const char *path)
{
    size_t len;
    char *text = (char *)td_file_read(path, (size_t)2u * TD_ADDR_TEXT_BYTES, &len);
    const bool good = text != NULL && td_addr_parse(out, text, strcspn(text, "\r\n")) == TD_OK &&
                      !td_addr_is_zero(out);
    free(text);
    if (!good)
        *out = (struct td_addr){{0}};
    return good;
}

bool node_signer_address_write(const char *path, const struct td_addr *address)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, address);
    const struct td_bytes parts[] = {td_bytes_of_text(text), td_bytes_of_text("\n")};
    return td_file_replace(path, 0644, parts, 2) == 0;
}

/* ---- one connection, on a loop of its own */

struct call {
    struct event_base *base;
    struct node_signer_client *client;
    const struct node_signer_request *request; /* for a signature; NULL: none */
    bool persists;                             /* it connects again until its patience ends */
    bool waits, answered;
    struct td_addr known; /* zero: none */
    struct node_signer_identity identity;
    struct td_sig signature;
    const char *why;
};

static void on_lost(void *ctx, const char *why)
{
    struct call *c = ctx;
    c->why = why;
    if (!c->persists)
        event_base_loopbreak(c->base);
}

static void on_signature(void *ctx, const struct node_signer_answer *answer)
{
    struct call *c = ctx;
    if (answer == NULL)
        return;
    c->answered = answer->kind == NODE_SIGNER_SIGNATURE;
    c->signature = answer->signature;
    on_lost(c, node_signer_refusal_text(answer->refusal));
}

static void on_identified(void *ctx, const struct node_signer_answer *identity)
{
    struct call *c = ctx;
    c->identity = (struct node_signer_identity){identity->validator, identity->in_use};
    if (!td_addr_is_zero(&c->known) && !td_addr_eq(&c->known, &identity->validator)) {
        on_lost(c, "it holds another key than validator.address of this home names");
    } else if (c->request == NULL) {
        c->answered = true;
        event_base_loopbreak(c->base);
    } else if (!c->waits) {
        c->waits = node_signer_client_ask(c->client, c->request, on_signature, c);
    }
}

static void run_exchange(struct call *c, struct node_signer_client_options *o)
{
    c->why = "out of memory";
    o->base = c->base = event_base_new();
    if (c->base == NULL)
        return;
    c->client = node_signer_client_new(o);
    if (c->client != NULL &&
        event_base_loopexit(c->base, &(struct timeval){.tv_sec = PATIENCE_S}) == 0) {
        c->why = "the signer does not answer";
        event_base_dispatch(c->base);
    }
    node_signer_client_free(c->client);
    event_base_free(c->base);
}

static int genesis_hash(const struct node_cli *cli, FILE *err, struct td_hash *out)
{
    struct node_genesis *g = calloc(1, sizeof *g);
    if (g == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    const int code = node_home_genesis_brief(cli, err, g);
    if (code == NODE_EXIT_OK) {
        *out = g->genesis_hash;
        node_genesis_free(g);
    }
    free(g);
    return code;
}

/* `needed`: no answer is an error. */
static int call(const struct node_cli *cli, FILE *err, struct call *c, bool needed)
{
    struct node_signer_remote remote;
    uint8_t secret[P2P_NOISE_KEY_BYTES];
    struct node_signer_client_options o = {.secret = secret,
                                           .clock = td_clock_system(),
                                           .ctx = c,
                                           .identified = on_identified,
                                           .lost = on_lost};
    int code = remote_get(cli, err, &remote);
    if (code == NODE_EXIT_OK)
        code = genesis_hash(cli, err, &o.genesis);
    if (code == NODE_EXIT_OK)
        code = node_home_transport(cli, err, secret);
    if (code != NODE_EXIT_OK)
        return code;
    o.signer = remote.signer;
    const bool known = node_signer_address_read(&c->known, remote.address_path);
    run_exchange(c, &o);
    td_secret_wipe(secret, sizeof secret);
    if (!c->answered && needed)
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "the remote signer at %s:%u: %s\nCheck signer.remote here, and that "
                             "`tandem signer` runs there with this home's id in signer.nodes",
                             remote.signer.host, remote.signer.port, c->why);
    if (c->answered && !known) /* without the file, the signer is asked again next time */
        (void)node_signer_address_write(remote.address_path, &c->identity.addr);
    return NODE_EXIT_OK;
}

int node_signer_start(const struct node_cli *cli, FILE *err, struct node_signer_remote *out)
{
    /* A signer that is started along may not listen yet.  A node that learns the address later
     * opens anew, which drops its clients. */
    struct call c = {.persists = true};
    const int code = remote_get(cli, err, out);
    if (code != NODE_EXIT_OK || node_signer_address_read(&c.known, out->address_path))
        return code;
    return call(cli, err, &c, false);
}

int node_signer_probe(const struct node_cli *cli, FILE *err, struct node_signer_identity *out)
{
    struct call c = {0};
    const int code = call(cli, err, &c, true);
    *out = c.identity;
    return code;
}

int node_signer_key(const struct node_cli *cli, FILE *err, struct node_key_file *out)
{
    struct node_signer_remote remote;
    struct node_signer_identity identity = {0};
    if (!node_signer_is_remote(cli))
        return node_home_signer(cli, err, NULL, out);
    int code = remote_get(cli, err, &remote);
    if (code == NODE_EXIT_OK && !node_signer_address_read(&identity.addr, remote.address_path))
        code = node_signer_probe(cli, err, &identity);
    if (code != NODE_EXIT_OK)
        return code;
    *out = (struct node_key_file){.name = "remote", .readable = true, .addr = identity.addr};
    snprintf(out->path, sizeof out->path, "the remote signer at %s:%u", remote.signer.host,
             remote.signer.port);
    return NODE_EXIT_OK;
}

int node_signer_register(const struct node_cli *cli, FILE *err, const struct td_addr *registry,
                         const struct td_addr *owner, struct td_sig *out)
{
    const struct node_signer_request request = {
        .kind = NODE_SIGNER_REGISTER, .registry = *registry, .owner = *owner};
    return node_signer_sign(cli, err, &request, out);
}

int node_signer_sign(const struct node_cli *cli, FILE *err,
                     const struct node_signer_request *request, struct td_sig *out)
{
    struct call c = {.request = request};
    const int code = call(cli, err, &c, true);
    *out = c.signature;
    return code;
}
