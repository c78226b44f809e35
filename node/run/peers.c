/* The options of the peer network: whom to dial, and what to tell peers about this node. */
#include <stdlib.h>
#include <string.h>

#include "common/codes.h"
#include "common/exit_codes.h"
#include "node/run/peers.h"

#define BOOK_NAME "peers.txt"

static bool listed(const struct p2p_static_peer *list, uint32_t count, const uint8_t transport[32])
{
    for (uint32_t i = 0; i < count; i++)
        if (memcmp(list[i].transport, transport, 32) == 0)
            return true;
    return false;
}

/* The items of an option, without this node: one list may be given to all nodes. */
static bool read_list(const struct node_config *c, enum node_option option, const uint8_t self[32],
                      struct p2p_static_peer *out, uint32_t *count, FILE *err)
{
    for (uint32_t i = 0; i < node_config_count(c, option) && *count < RUN_PEERS_MAX; i++) {
        const char *text = node_config_item(c, option, i)->text;
        if (!p2p_peer_parse(&out[*count], text)) {
            fprintf(err,
                    "tandem start: p2p.%s: \"%s\" is no peer\nexpected 64 hex digits of its "
                    "transport key, then @host:port\n",
                    node_option_info(option)->key, text);
            return false;
        }
        if (memcmp(out[*count].transport, self, 32) != 0)
            ++*count;
    }
    return true;
}

static void add_hints(const struct node_genesis *g, const uint8_t self[32],
                      struct p2p_static_peer *out, uint32_t *count)
{
    static const uint8_t none[32];
    for (uint32_t i = 0; i < g->validator_count && *count < RUN_PEERS_MAX; i++) {
        const struct node_genesis_validator *v = &g->validators[i];
        if (v->host[0] == '\0' || v->port == 0 || p2p_host_scope(v->host) == P2P_SCOPE_NONE ||
            memcmp(v->transport, none, 32) == 0 || memcmp(v->transport, self, 32) == 0 ||
            listed(out, *count, v->transport))
            continue;
        struct p2p_static_peer *peer = &out[(*count)++];
        *peer =
            (struct p2p_static_peer){.port = v->port, .hint = true, .validator = v->member.addr};
        memcpy(peer->transport, v->transport, 32);
        snprintf(peer->host, sizeof peer->host, "%s", v->host);
    }
}

static void report_no_address(const struct node_run_options *o, const char *address, bool meant)
{
    const struct td_log_field fields[] = {TD_LOG_STR("address", address)};
    if (meant)
        td_log_put(o->log, &(struct td_log_event){
                               .level = TD_LOG_WARN,
                               .mod = "p2p",
                               .msg = "this node's address cannot be told to peers",
                               .code = NODE_T_ADDRESS_UNTOLD,
                               .hint = "set p2p.external_address to an IP address or a DNS name",
                               .fields = fields,
                               .field_count = 1});
    else
        TD_LOG(o->log, TD_LOG_INFO, "p2p", "peers are told no address; see p2p.external_address",
               TD_LOG_STR("listen", address));
}

/* Signed if the key is here; a remote signer makes its own from this one's host and port. */
static bool make_record(const struct node_run_options *o, const uint8_t transport[32],
                        uint64_t wall_ms, struct p2p_record *out)
{
    const struct p2p_chain chain = {o->genesis->params.chain_id, o->genesis->genesis_hash};
    const char *address = node_config_text(o->config, NODE_OPT_P2P_EXTERNAL_ADDRESS);
    char host[P2P_HOST_BYTES_MAX + 1u];
    uint16_t port;
    struct td_addr self = {{0}};
    struct td_hash digest;
    if (address[0] == '\0')
        address = node_config_text(o->config, NODE_OPT_P2P_LISTEN);
    if (!p2p_socket_parse(address, host, &port))
        return false;
    if (o->key != NULL) {
        struct td_secp_pub pub;
        td_secp_key_pub(o->secp, &pub, o->key);
        td_secp_pub_addr(o->secp, &self, &pub);
    }
    /* The start time as sequence: later starts count, without a counter on disk. */
    const bool specified = p2p_host_scope(host) != P2P_SCOPE_NONE;
    if (!specified || p2p_record_init(out, wall_ms, transport, &self, host, port) != TD_OK) {
        if (o->key != NULL || o->remote != NULL)
            report_no_address(o, address, specified);
        if (p2p_record_init(out, wall_ms, transport, &self, P2P_NO_HOST, port) != TD_OK)
            return false;
    }
    p2p_record_digest(&digest, out, &chain);
    return o->key == NULL || td_secp_sign(o->secp, o->key, &digest, &out->sig) == TD_OK;
}

int run_peers_fill(struct p2p_net_options *net, struct run_peers *room,
                   const struct node_run_options *o, uint64_t wall_ms, FILE *err)
{
    const struct node_config *c = o->config;
    const char *slash = strrchr(o->database_path, '/');
    const int64_t max_peers = node_config_number(c, NODE_OPT_P2P_MAX_PEERS);
    uint8_t self[32];
    p2p_noise_public(self, o->transport);
    snprintf(room->book, sizeof room->book, "%.*s" BOOK_NAME,
             slash == NULL ? 0 : (int)(slash + 1 - o->database_path), o->database_path);
    *net = (struct p2p_net_options){.peers = room->peers,
                                    .seeds = room->seeds,
                                    .book_path = room->book,
                                    .max_peers = (uint32_t)max_peers,
                                    .handshake_ns =
                                        node_config_number(c, NODE_OPT_P2P_HANDSHAKE_TIMEOUT)};
    memcpy(net->static_secret, o->transport, sizeof net->static_secret);
    if (!read_list(c, NODE_OPT_P2P_PEERS, self, room->peers, &net->peer_count, err) ||
        !read_list(c, NODE_OPT_P2P_SEEDS, self, room->seeds, &net->seed_count, err))
        return NODE_EXIT_CONFIG;
    for (uint32_t i = 0; i < node_config_count(c, NODE_OPT_P2P_RELAYS) && i < P2P_RELAYS_MAX; i++)
        net->relay_count += p2p_address_parse(&net->relays[net->relay_count],
                                              node_config_item(c, NODE_OPT_P2P_RELAYS, i)->text, 0);
    add_hints(o->genesis, self, room->peers, &net->peer_count);
    if (p2p_socket_parse(node_config_text(c, NODE_OPT_P2P_LISTEN), net->listen_host,
                         &net->listen_port) &&
        make_record(o, self, wall_ms, &net->self))
        return NODE_EXIT_OK;
    fprintf(err, "tandem start: p2p.listen: cannot be used as this node's address\n");
    return NODE_EXIT_CONFIG;
}
