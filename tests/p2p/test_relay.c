/* Behind a relay, limits and bans apply to the client that its header names. */
#define _GNU_SOURCE 1 /* memmem */
#include "tests/p2p/headers.h"
#include "tests/p2p/nets.h"

#define RELAY "127.0.0.2"
#define OTHER_RELAY "127.0.0.3"
#define CLIENT "192.0.2.7"
#define PER_IP 2u

static struct td_log watched;
static uint32_t header_reports, unlisted_reports;

static void count_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    header_reports += memmem(line, len, "T2014", 5) != NULL;
    unlisted_reports += memmem(line, len, "T2015", 5) != NULL;
}

static void behind_relays(void)
{
    static const char *const RELAYS[] = {RELAY, ("::ffff:" OTHER_RELAY), "fd00::2"};
    struct p2p_net_options *o = &nodes[0].options;
    nets_set_up();
    nets_stop_clock();
    td_log_init(&watched, TD_LOG_WARN, TD_LOG_TEXT, NULL, td_clock_system(),
                (struct td_log_sink){count_line, NULL});
    node_prepare(0);
    for (; o->relay_count < 3; o->relay_count++)
        cr_assert(p2p_address_parse(&o->relays[o->relay_count], RELAYS[o->relay_count], 0));
    o->per_ip = PER_IP;
    o->log = &watched;
    node_start(0);
}

TestSuite(relay, .init = behind_relays, .fini = nets_tear_down);

static void connect_as(struct rogue *r, const char *from, const char *client)
{
    uint8_t header[HEADER_ROOM];
    rogue_connect_from(r, 0, from);
    rogue_send(r, header, header_of(header, client, 0));
}

/* Returns whether identity i is let in, and waits until it is up. */
static bool comes_up(struct rogue *r, uint32_t i)
{
    struct p2p_hello h = {P2P_VERSION, CHAIN.genesis, {0}};
    const uint32_t before = nodes[0].ups;
    if (!rogue_shake(r, i, &CHAIN))
        return false;
    record_of(&h.record, i, 9, 1);
    rogue_hello(r, &h);
    UNTIL(nodes[0].ups == before + 1u);
    return true;
}

/* With a new id each time.  Without a `client` there is no header. */
static bool is_let_in(const char *from, const char *client)
{
    static uint32_t identity = 20;
    struct rogue r;
    if (client != NULL)
        connect_as(&r, from, client);
    else
        rogue_connect_from(&r, 0, from);
    const bool up = comes_up(&r, identity++);
    rogue_end(&r);
    return up;
}

static void ban(const char *client)
{
    struct rogue r;
    connect_as(&r, RELAY, client);
    cr_assert(comes_up(&r, 5));
    p2p_penalize(nodes[0].net, nodes[0].last_up, P2P_SCORE_FULL, "test");
    rogue_closed(&r);
}

static uint32_t waiting(void)
{
    uint32_t count = 0;
    for (const struct p2p_conn *c = nodes[0].net->conns; c != NULL; c = c->next)
        count += c->state == P2P_ACCEPTED;
    return count;
}

Test(relay, a_relay_is_known_by_its_whole_address_in_either_spelling)
{
    static const struct {
        const char *from;
        bool listed;
    } CASES[] = {{RELAY, true},     {"::ffff:" RELAY, true}, {OTHER_RELAY, true},
                 {"fd00::2", true}, {"fd00::3", false},      {"127.0.0.1", false}};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct p2p_address from;
        cr_assert(p2p_address_parse(&from, CASES[i].from, 9));
        cr_expect_eq(p2p_relay_find(nodes[0].net, (const struct sockaddr *)&from.storage) != NULL,
                     CASES[i].listed, "%s", CASES[i].from);
    }
}

Test(relay, a_header_may_be_split_anywhere_and_share_a_read_with_the_handshake)
{
    uint8_t header[HEADER_ROOM];
    const size_t len = header_of(header, "2001:db8::7", 5);
    for (size_t cut = 0; cut <= len; cut++) {
        struct rogue r;
        struct p2p_peer_info info;
        const uint64_t before = stats_of(0).bytes_in;
        shift_ns += P2P_SECOND_NS;
        rogue_connect_from(&r, 0, RELAY);
        rogue_send(&r, header, cut);
        UNTIL(stats_of(0).bytes_in == before + cut);
        rogue_send(&r, header + cut, len - cut);
        cr_assert(comes_up(&r, 5), "cut at %zu", cut);
        cr_assert(p2p_peer_info(nodes[0].net, nodes[0].last_up, &info));
        cr_assert_str_eq(info.host, "2001:db8::7");
        cr_assert_eq(info.port, HEADER_PORT);
        rogue_end(&r);
        UNTIL(nodes[0].net->conns == NULL);
    }
    cr_assert_eq(nodes[0].net->stranger_count + header_reports + unlisted_reports, 0);
}

Test(relay, a_ban_follows_the_client_and_spares_the_relay)
{
    ban(CLIENT);
    cr_expect_not(is_let_in(RELAY, CLIENT));
    cr_expect_not(is_let_in(OTHER_RELAY, "::ffff:" CLIENT));
    cr_expect(is_let_in(RELAY, "192.0.2.8"));
}

Test(relay, a_new_id_neither_restores_the_score_nor_waits_out_the_ban)
{
    struct rogue waiter, r;
    nodes[0].net->options.is_member = is_nobody;
    connect_as(&waiter, RELAY, CLIENT);
    cr_assert(comes_up(&waiter, 5));
    for (uint32_t identity = 6; identity < 8; identity++) {
        shift_ns += P2P_SECOND_NS;
        connect_as(&r, RELAY, CLIENT);
        cr_assert(comes_up(&r, identity));
        p2p_penalize(nodes[0].net, nodes[0].last_up, 60, "test");
        rogue_end(&r);
    }
    shift_ns += P2P_SECOND_NS;
    cr_assert_not(is_let_in(RELAY, CLIENT));
    rogue_closed(&waiter);
}

Test(relay, a_member_is_not_banned_for_a_neighbours_faults)
{
    struct rogue neighbour, member;
    connect_as(&neighbour, RELAY, CLIENT);
    cr_assert(comes_up(&neighbour, 5));
    nodes[0].net->options.is_member = is_nobody;
    p2p_penalize(nodes[0].net, nodes[0].last_up, 98, "test");
    nodes[0].net->options.is_member = NULL;
    connect_as(&member, RELAY, CLIENT);
    cr_assert(comes_up(&member, 6));
    p2p_penalize(nodes[0].net, nodes[0].last_up, 2, "test");
    cr_expect_eq(stats_of(0).banned, 0);
    rogue_end(&neighbour);
    rogue_end(&member);
}

Test(relay, its_silence_ends_with_a_health_check_or_a_peer)
{
    struct rogue r;
    shift_ns += 9u * P2P_SECOND_NS;
    connect_as(&r, RELAY, NULL);
    rogue_closed(&r);
    connect_as(&r, OTHER_RELAY, CLIENT);
    cr_assert(comes_up(&r, 5));
    shift_ns += P2P_SECOND_NS;
    cr_expect_eq(p2p_relay_silence_ns(nodes[0].net, 0), P2P_SECOND_NS);
    cr_expect_eq(p2p_relay_silence_ns(nodes[0].net, 1), 0);
    cr_expect_geq(p2p_relay_silence_ns(nodes[0].net, 2), 9u * P2P_SECOND_NS);
    rogue_end(&r);
}

Test(relay, a_ban_of_an_ipv6_client_covers_its_network)
{
    ban("2001:db8::7");
    cr_expect_not(is_let_in(RELAY, "2001:db8::8"));
    cr_expect(is_let_in(RELAY, "2001:db8:0:1::7"));
}

Test(relay, a_client_is_never_loopback)
{
    ban("127.0.0.1");
    cr_expect_not(is_let_in(RELAY, "127.0.0.1"));
    cr_expect(is_let_in(RELAY, "::1"));
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++) /* their records name 127.0.0.1 */
        cr_assert_not(nodes[0].net->learnt[i].dialable);
    cr_expect(is_let_in("127.0.0.1", NULL));
}

Test(relay, each_client_has_its_own_handshakes)
{
    struct rogue r[PER_IP];
    for (uint32_t i = 0; i < PER_IP; i++)
        connect_as(&r[i], RELAY, CLIENT);
    UNTIL(nodes[0].net->stranger_count == PER_IP);
    cr_expect_not(is_let_in(OTHER_RELAY, CLIENT));
    for (uint32_t i = 0; i < 2u * P2P_PACE_BURST * PER_IP; i++) {
        char client[16];
        snprintf(client, sizeof client, "198.51.100.%u", i);
        cr_expect(is_let_in(RELAY, client));
    }
    cr_expect_eq(stats_of(0).refused_ip, 1);
    for (uint32_t i = 0; i < PER_IP; i++)
        rogue_end(&r[i]);
}

Test(relay, connections_without_a_header_take_nobodys_place)
{
    struct rogue other, silent[P2P_STRANGERS_MAX + 1u];
    uint8_t header[HEADER_ROOM];
    rogue_connect_from(&other, 0, OTHER_RELAY);
    for (uint32_t i = 0; i <= P2P_STRANGERS_MAX; i++)
        rogue_connect_from(&silent[i], 0, RELAY);
    UNTIL(stats_of(0).accepted == P2P_STRANGERS_MAX + 2u);
    UNTIL(waiting() == P2P_RELAY_WAITING_MAX + 1u);
    rogue_closed(&silent[0]);
    cr_expect(is_let_in(RELAY, CLIENT));
    cr_expect(is_let_in("127.0.0.1", NULL));
    rogue_send(&other, header, header_of(header, CLIENT, 0));
    cr_expect(comes_up(&other, 5));
    rogue_end(&other);
    for (uint32_t i = 0; i <= P2P_STRANGERS_MAX; i++)
        rogue_end(&silent[i]);
}

Test(relay, a_slow_header_ends_at_the_handshakes_deadline)
{
    struct rogue r;
    uint8_t header[HEADER_ROOM];
    (void)header_of(header, CLIENT, 100);
    rogue_connect_from(&r, 0, RELAY);
    for (uint64_t sent = 1; sent <= 5; sent++) {
        rogue_send(&r, header + sent - 1u, 1);
        UNTIL(stats_of(0).bytes_in == sent);
        cr_assert_eq(header_reports, 0);
        shift_ns += P2P_SECOND_NS;
    }
    rogue_closed(&r);
    cr_expect_eq(header_reports, 1);
}

Test(relay, a_missing_or_oversized_header_is_reported_and_the_relay_goes_on)
{
    struct rogue r;
    uint8_t header[HEADER_ROOM];
    cr_expect_not(is_let_in(RELAY, NULL));
    cr_expect_eq(header_reports, 1);
    shift_ns += 10u * P2P_SECOND_NS; /* until the next warning */
    rogue_connect_from(&r, 0, RELAY);
    rogue_send(&r, header, header_of(header, CLIENT, P2P_PROXY_BYTES_MAX));
    rogue_closed(&r);
    cr_expect_eq(header_reports, 2);
    cr_expect(is_let_in(RELAY, CLIENT));
}

Test(relay, health_checks_and_truncated_headers_end_quietly)
{
    struct rogue r;
    uint8_t header[HEADER_ROOM];
    connect_as(&r, RELAY, NULL);
    cr_expect_not(comes_up(&r, 5));
    rogue_end(&r);
    rogue_connect_from(&r, 0, RELAY);
    rogue_send(&r, header, header_of(header, CLIENT, 0) - 1u);
    UNTIL(waiting() == 1);
    rogue_end(&r);
    UNTIL(nodes[0].net->conns == NULL);
    cr_expect_eq(nodes[0].net->stranger_count + header_reports + stats_of(0).handshake_failed, 0);
}

Test(relay, nobody_else_may_send_a_header)
{
    static const char *const CLIENTS[] = {NULL, CLIENT, "2001:db8::7"};
    struct rogue r;
    uint8_t header[HEADER_ROOM];
    for (uint32_t i = 0; i < 3; i++) {
        connect_as(&r, "127.0.0.1", CLIENTS[i]);
        rogue_closed(&r);
        cr_expect_eq(unlisted_reports, i + 1u);
        shift_ns += 10u * P2P_SECOND_NS;
    }
    connect_as(&r, RELAY, CLIENT);
    rogue_send(&r, header, header_of(header, "192.0.2.8", 0));
    rogue_closed(&r);
    cr_expect_eq(unlisted_reports, 3);
}

static uint32_t two_relays(const char *host, uint16_t port, struct p2p_address *out)
{
    (void)host;
    return (uint32_t)p2p_address_parse(&out[0], "127.0.0.8", port) +
           (uint32_t)p2p_address_parse(&out[1], "127.0.0.9", port);
}

Test(relay, a_static_peer_has_places_at_every_address_of_its_name)
{
    struct rogue silent[P2P_STRANGERS_MAX];
    node_stop(0);
    node_knows(0, 5, true, nodes[0].options.listen_port); /* which is free at those addresses */
    strcpy(nodes[0].peers[0].host, "relays.example");
    nodes[0].options.resolver = two_relays;
    nodes[0].options.per_ip = P2P_STRANGERS_MAX;
    node_start(0);
    UNTIL(nodes[0].net->fixed[0].attempts == 1);
    for (uint32_t i = 0; i < P2P_STRANGERS_MAX; i++)
        connect_as(&silent[i], RELAY, CLIENT);
    UNTIL(nodes[0].net->stranger_count == P2P_STRANGERS_MAX);
    cr_expect_not(is_let_in("127.0.0.7", NULL));
    cr_expect(is_let_in("127.0.0.8", NULL));
    cr_expect(is_let_in("127.0.0.9", NULL));
    for (uint32_t i = 0; i < P2P_STRANGERS_MAX; i++)
        rogue_end(&silent[i]);
}

Test(relay, a_static_peers_address_lifts_a_ban_only_for_that_peer)
{
    struct rogue r;
    node_stop(0);
    node_knows(0, 6, true, nodes[0].options.listen_port);
    strcpy(nodes[0].peers[0].host, "relays.example");
    nodes[0].options.resolver = two_relays;
    node_start(0);
    nodes[0].net->ban_loopback = true;
    UNTIL(nodes[0].net->fixed[0].attempts == 1);
    rogue_connect_from(&r, 0, "127.0.0.9");
    cr_assert(comes_up(&r, 5));
    p2p_penalize(nodes[0].net, nodes[0].last_up, P2P_SCORE_FULL, "test");
    rogue_closed(&r);

    const uint64_t refused = nodes[0].net->stats.banned;
    rogue_connect_from(&r, 0, "127.0.0.9");
    (void)rogue_shake(&r, 7, &CHAIN);
    UNTIL(nodes[0].net->stats.banned == refused + 1u);
    rogue_end(&r);
    rogue_connect_from(&r, 0, "127.0.0.9");
    cr_expect(comes_up(&r, 6));
    rogue_end(&r);
}
