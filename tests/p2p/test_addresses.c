/* Which addresses are dialled, passed on and kept: seeds, the address book, names that move. */
#define _GNU_SOURCE 1 /* memmem, mkdtemp */
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"
#include "tests/p2p/nets.h"

static char folder[64], book[96];
static struct td_log watched;
static uint32_t damage_reports, write_reports, seed_reports, key_reports;

static void count_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    damage_reports += memmem(line, len, "T2012", 5) != NULL;
    write_reports += memmem(line, len, "T2013", 5) != NULL;
    seed_reports += memmem(line, len, "T2011", 5) != NULL;
    key_reports += memmem(line, len, "T2004", 5) != NULL || memmem(line, len, "T2010", 5) != NULL;
}

static void set_up(void)
{
    nets_set_up();
    strcpy(folder, "/tmp/tandem-book-XXXXXX");
    cr_assert_not_null(mkdtemp(folder));
    snprintf(book, sizeof book, "%s/peers.txt", folder);
    td_log_init(&watched, TD_LOG_WARN, TD_LOG_TEXT, NULL, td_clock_system(),
                (struct td_log_sink){count_line, NULL});
}

static void tear_down(void)
{
    nets_tear_down();
    unlink(book);
    rmdir(folder);
}

TestSuite(addresses, .init = set_up, .fini = tear_down);

/* As UNTIL, with the nodes' clocks running fast enough to pass any backoff. */
#define SOON(cond) UNTIL((shift_ns += P2P_SECOND_NS / 50u, (cond)))

/* The signed record of validator i at any host. */
static void record_at(struct p2p_record *r, uint32_t i, const char *host, uint16_t port,
                      uint64_t sequence)
{
    uint8_t secret[32];
    struct td_secp_key key;
    struct td_hash digest;
    struct p2p_record plain;
    record_of(&plain, i, port, sequence);
    secret_of(secret, i);
    cr_assert_eq(td_secp_key_init(secp, &key, secret), TD_OK);
    cr_assert_eq(p2p_record_init(r, sequence, plain.transport, &plain.validator, host, port),
                 TD_OK);
    p2p_record_digest(&digest, r, &CHAIN);
    cr_assert_eq(td_secp_sign(secp, &key, &digest, &r->sig), TD_OK);
}

static struct p2p_learnt *entry(uint32_t at, uint32_t of)
{
    struct p2p_record r;
    record_of(&r, of, 1, 1);
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++) {
        struct p2p_learnt *l = &nodes[at].net->learnt[i];
        if (l->used && td_addr_eq(&l->record.validator, &r.validator))
            return l;
    }
    return NULL;
}

static void start_knowing(uint32_t i, uint32_t other)
{
    node_prepare(i);
    node_knows(i, other, true, 0);
    node_start(i);
}

static void as_seeds(uint32_t i)
{
    struct p2p_net_options *o = &nodes[i].options;
    o->seeds = o->peers;
    o->seed_count = o->peer_count;
    o->peer_count = 0;
}

Test(addresses, the_scope_of_a_host_in_every_spelling)
{
    static const char *const NONE[] = {
        "0.0.0.0",   "0",         "0x0",    "0.0",        "000.0.0.0",
        "0.1.2.3",   "::",        "0:0::0", "::ffff:0:0", "::ffff:0.0.0.0",
        P2P_NO_HOST, "a.INVALID."};
    static const char *const LOOPBACK[] = {"127.0.0.1",        "127.1",     "::1",
                                           "::ffff:127.0.0.9", "localhost", "a.localhost"};
    static const char *const ANY[] = {"10.0.0.1",        "2001:db8::1",  "node.example",
                                      "invalid.example", "notlocalhost", "0.example"};
    for (size_t i = 0; i < sizeof NONE / sizeof NONE[0]; i++)
        cr_expect_eq(p2p_host_scope(NONE[i]), P2P_SCOPE_NONE, "%s", NONE[i]);
    for (size_t i = 0; i < sizeof LOOPBACK / sizeof LOOPBACK[0]; i++)
        cr_expect_eq(p2p_host_scope(LOOPBACK[i]), P2P_SCOPE_LOOPBACK, "%s", LOOPBACK[i]);
    for (size_t i = 0; i < sizeof ANY / sizeof ANY[0]; i++)
        cr_expect_eq(p2p_host_scope(ANY[i]), P2P_SCOPE_ANY, "%s", ANY[i]);
}

/* Node 1 introduces itself as release 0.1 does when it listens everywhere. */
Test(addresses, an_unspecified_address_is_neither_passed_on_nor_dialled)
{
    node_prepare(0);
    node_start(0);
    node_prepare(1);
    node_knows(1, 0, true, 0);
    record_at(&nodes[1].options.self, 1, "0.0.0.0", 9, 1);
    node_start(1);
    UNTIL(nodes[0].ups == 1);
    start_knowing(2, 0);
    UNTIL(nodes[0].ups == 2);
    start_knowing(3, 0);
    UNTIL(entry(3, 2) != NULL); /* the list has come */
    cr_expect_null(entry(3, 1));

    const uint64_t dialled = stats_of(0).dialled;
    node_stop(1);
    UNTIL(nodes[0].downs == 1);
    p2p_dial_tick(nodes[0].net, p2p_now(nodes[0].net));
    cr_expect_eq(stats_of(0).dialled, dialled);
}

Test(addresses, a_banned_address_is_dialled_back_in_only_for_a_member)
{
    struct p2p_record r;
    node_prepare(0);
    nodes[0].options.is_member = is_nobody;
    node_start(0);
    nodes[0].net->ban_loopback = true;
    node_prepare(1);
    node_start(1);
    struct rogue stranger;
    rogue_up(&stranger, 0, 5);
    p2p_penalize(nodes[0].net, nodes[0].last_up, P2P_SCORE_FULL, "test");
    rogue_closed(&stranger);
    record_of(&r, 1, nodes[1].net->port, 1);
    cr_assert_not_null(p2p_learn(nodes[0].net, &r, false, true));
    SOON(stats_of(0).banned == 2 || nodes[0].ups == 2);
    cr_assert_eq(nodes[0].ups, 1);
    nodes[0].net->options.is_member = NULL;
    SOON(nodes[0].ups == 2);
}

Test(addresses, a_loopback_address_from_another_machine_is_not_dialled)
{
    struct p2p_record r;
    node_prepare(0);
    node_start(0);
    record_of(&r, 5, 9, 1);
    cr_assert_not_null(p2p_learn(nodes[0].net, &r, true, false));
    p2p_dial_tick(nodes[0].net, p2p_now(nodes[0].net));
    cr_expect_eq(stats_of(0).dialled, 0);
    cr_expect(!p2p_record_dialable(&r, false) && p2p_record_dialable(&r, true));
}

Test(addresses, a_validator_that_cannot_be_dialled_reaches_all_through_a_seed)
{
    node_prepare(0);
    node_start(0);
    start_knowing(1, 0);
    start_knowing(2, 0);
    UNTIL(nodes[0].ups == 2);
    node_prepare(3);
    node_knows(3, 0, true, 0);
    as_seeds(3);
    record_at(&nodes[3].options.self, 3, P2P_NO_HOST, 9, 1);
    node_start(3);
    UNTIL(p2p_peer_count(nodes[3].net) == 3);
    cr_expect(!p2p_is_static(nodes[3].net, nodes[0].net->self_key));
}

Test(addresses, a_seed_that_is_down_is_reported_and_tried_again)
{
    node_prepare(0);
    node_start(0);
    const uint16_t port = p2p_net_port(nodes[0].net);
    node_stop(0);
    node_prepare(1);
    node_knows(1, 0, true, port);
    as_seeds(1);
    nodes[1].options.log = &watched;
    node_start(1);
    SOON(seed_reports == 1);
    node_start(0);
    SOON(nodes[1].ups == 1);
}

/* ---- the address book */

static void start_with_book(uint32_t i)
{
    node_prepare(i);
    nodes[i].options.book_path = book;
    nodes[i].options.log = &watched;
    node_start(i);
}

/* Node 0's book with validators 1 and 2, who have stopped. */
static void fill_book(void)
{
    start_with_book(0);
    start_knowing(1, 0);
    start_knowing(2, 0);
    UNTIL(nodes[0].ups == 2);
    for (uint32_t i = 0; i < 3; i++)
        node_stop(i);
    nodes[1].options.peer_count = nodes[2].options.peer_count = 0;
}

Test(addresses, the_book_is_enough_to_find_the_others_after_a_restart)
{
    fill_book();
    node_start(1);
    node_start(2);
    start_with_book(0);
    UNTIL(nodes[0].ups == 2);
    cr_expect_eq(damage_reports, 0);
}

Test(addresses, the_book_is_written_while_the_node_runs)
{
    start_with_book(0);
    start_knowing(1, 0);
    SOON(access(book, F_OK) == 0);
}

Test(addresses, who_was_met_outlasts_an_outage_and_hearsay_does_not)
{
    struct p2p_record hearsay;
    fill_book();
    start_with_book(0);
    record_of(&hearsay, 5, nodes[1].options.listen_port, 1);
    (void)p2p_learn(nodes[0].net, &hearsay, false, true);
    entry(0, 2)->seen_s -= P2P_LEARNT_KEEP_S + 60u;
    entry(0, 1)->dial.failures = entry(0, 2)->dial.failures = entry(0, 5)->dial.failures =
        P2P_LEARNT_FAILURES_MAX;
    p2p_dial_tick(nodes[0].net, p2p_now(nodes[0].net));
    cr_expect_not_null(entry(0, 1));
    cr_expect_null(entry(0, 2));
    cr_expect_null(entry(0, 5));
}

Test(addresses, a_record_of_a_clock_far_ahead_does_not_shut_its_validator_out)
{
    struct p2p_record ahead, moved;
    start_with_book(0);
    const uint64_t now_ms = p2p_wall_s(nodes[0].net) * 1000u;
    record_of(&ahead, 5, 9, now_ms + UINT64_C(86400000));
    record_of(&moved, 5, 10, now_ms);
    moved.transport[0] ^= 1;
    (void)p2p_learn(nodes[0].net, &ahead, true, true);
    cr_expect(!p2p_learn_superseded(nodes[0].net, &moved));
    (void)p2p_learn(nodes[0].net, &moved, true, true);
    (void)p2p_learn(nodes[0].net, &ahead, false, true);
    cr_expect_eq(entry(0, 5)->record.port, 10);
}

/* ---- records of keys that are no validators */

static bool is_one_of_the_first_three(void *ctx, const struct td_addr *validator)
{
    static struct p2p_record members[3];
    (void)ctx;
    for (uint32_t i = 0; i < 3; i++) {
        if (members[i].port == 0)
            record_of(&members[i], i, 1, 1);
        if (td_addr_eq(&members[i].validator, validator))
            return true;
    }
    return false;
}

/* A port that this test holds and nobody listens on. */
static uint16_t dead_port(void)
{
    if (nodes[7].options.listen_port == 0) {
        node_prepare(7);
        node_start(7);
        node_stop(7);
    }
    return nodes[7].options.listen_port;
}

/* Records of throwaway keys, as if each had said Hello. */
static void learn_junk(uint32_t count, const char *host)
{
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t secret[32] = {1, (uint8_t)i, (uint8_t)(i >> 8)};
        struct p2p_record r;
        struct td_secp_key key;
        struct td_secp_pub pub;
        struct td_addr validator;
        struct td_hash digest;
        cr_assert_eq(td_secp_key_init(secp, &key, secret), TD_OK);
        td_secp_key_pub(secp, &pub, &key);
        td_secp_pub_addr(secp, &validator, &pub);
        cr_assert_eq(p2p_record_init(&r, 1, secret, &validator, host, dead_port()), TD_OK);
        p2p_record_digest(&digest, &r, &CHAIN);
        cr_assert_eq(td_secp_sign(secp, &key, &digest, &r.sig), TD_OK);
        (void)p2p_learn(nodes[0].net, &r, true, true);
    }
}

static uint32_t entries(bool proven)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++)
        count += nodes[0].net->learnt[i].used && (nodes[0].net->learnt[i].proven || !proven);
    return count;
}

Test(addresses, a_peer_cannot_vouch_for_other_keys_at_its_own_id)
{
    uint8_t frame[4u + P2P_RECORD_BYTES_MAX] = {P2P_PEERS, 1}, secret[32];
    struct p2p_record r;
    struct td_secp_key key;
    struct td_hash digest;
    start_with_book(0);
    start_knowing(1, 0);
    UNTIL(nodes[0].ups == 1);
    record_of(&r, 6, 9, 1);
    memcpy(r.transport, nodes[1].net->self_key, 32);
    secret_of(secret, 6);
    cr_assert_eq(td_secp_key_init(secp, &key, secret), TD_OK);
    p2p_record_digest(&digest, &r, &CHAIN);
    cr_assert_eq(td_secp_sign(secp, &key, &digest, &r.sig), TD_OK);
    frame[3] = (uint8_t)p2p_record_encode(frame + 4, &r);
    struct p2p_conn *c = p2p_net_find(nodes[0].net, r.transport);
    c->exchange_got_ns = 0;
    p2p_control_take(c, td_bytes_of(frame, 4u + frame[3]));
    cr_expect_null(entry(0, 6));
    cr_expect_not_null(entry(0, 1));

    (void)p2p_learn(nodes[0].net, &r, true, true); /* by Hello: the id has a new owner */
    cr_expect_eq(entries(false), 1);
}

Test(addresses, others_neither_displace_members_nor_stay_nor_reach_the_book)
{
    struct p2p_record member;
    size_t len;
    start_with_book(0);
    nodes[0].net->options.is_member = is_one_of_the_first_three;
    record_of(&member, 1, dead_port(), 1);
    (void)p2p_learn(nodes[0].net, &member, true, true);
    learn_junk(3u * P2P_LEARNT_MAX, "127.0.0.1");
    cr_expect_not_null(entry(0, 1));
    record_of(&member, 2, dead_port(), 1);
    cr_expect_not_null(p2p_learn(nodes[0].net, &member, false, true));

    p2p_dial_tick(nodes[0].net, p2p_now(nodes[0].net));
    cr_assert(entry(0, 1) != NULL && entry(0, 2) != NULL);
    cr_expect(entry(0, 1)->dial.conn != NULL && entry(0, 2)->dial.conn != NULL);
    p2p_book_save(nodes[0].net);
    char *text = (char *)td_file_read(book, (size_t)1u << 20, &len);
    cr_expect(text != NULL && strncmp(text, "tandem-peers 1 1\n", 17) == 0);
    free(text);
}

Test(addresses, members_are_passed_on_before_others)
{
    start_with_book(0);
    nodes[0].net->options.is_member = is_one_of_the_first_three;
    learn_junk(P2P_LEARNT_MAX - 8u, "127.0.0.1");
    nodes[0].net->timing.backoff_min_ns = nodes[0].net->timing.backoff_max_ns;
    start_knowing(1, 0);
    UNTIL(nodes[0].ups == 1);
    start_knowing(2, 0);
    UNTIL(p2p_net_find(nodes[2].net, nodes[0].net->self_key) != NULL &&
          p2p_net_find(nodes[2].net, nodes[0].net->self_key)->exchange_got_ns != 0);
    cr_expect_not_null(entry(2, 1));
}

Test(addresses, an_entry_that_cannot_be_dialled_expires_too)
{
    start_with_book(0);
    nodes[0].net->options.is_member = is_one_of_the_first_three;
    learn_junk(3, P2P_NO_HOST);
    cr_assert_eq(entries(true), 3);
    for (uint32_t i = 0; i < P2P_LEARNT_MAX; i++)
        nodes[0].net->learnt[i].seen_s -= 3600u;
    p2p_dial_tick(nodes[0].net, p2p_now(nodes[0].net));
    cr_expect_eq(entries(false), 0);
}

/* Start on a book of these bytes; returns how many validators it gave. */
static uint32_t load(const void *bytes, size_t len)
{
    FILE *f = fopen(book, "w");
    cr_assert(f != NULL && fwrite(bytes, 1, len, f) == len && fclose(f) == 0);
    damage_reports = 0;
    start_with_book(0);
    const uint32_t known = (entry(0, 1) != NULL ? 1u : 0u) + (entry(0, 2) != NULL ? 1u : 0u);
    node_stop(0);
    return known;
}

Test(addresses, a_damaged_book_is_reported_once_and_its_good_lines_count)
{
    size_t len;
    fill_book();
    char *good = (char *)td_file_read(book, 4096, &len);
    cr_assert_not_null(good);
    char *first = strchr(good, '\n') + 1, *second = strchr(first, '\n') + 1;
    cr_expect(load(good, len) == 2 && damage_reports == 0);
    cr_expect(load(good, 0) == 0 && damage_reports == 1);
    cr_expect(load("\0\xff\n\n \n", 6) == 0 && damage_reports == 1);
    cr_expect(load(good, (size_t)(second - good)) == 1 && damage_reports == 1);
    cr_expect(load(good, (size_t)(second - good) + 100u) == 1 && damage_reports == 1);
    first[125] = first[125] == '1' ? '2' : '1'; /* the port: the signature no longer holds */
    cr_expect(load(good, len) == 1 && damage_reports == 1);
    free(good);

    damage_reports = 0;
    start_with_book(0); /* on what the last start wrote */
    cr_expect_eq(damage_reports, 0);
}

Test(addresses, a_huge_file_or_a_pipe_does_not_hold_up_the_start)
{
    cr_assert_eq(mkfifo(book, 0600), 0);
    start_with_book(0);
    node_stop(0);
    cr_assert_eq(truncate(book, (off_t)1 << 30), 0);
    start_with_book(0);
    cr_expect_eq(damage_reports, 2);
}

Test(addresses, a_book_that_cannot_be_written_is_reported_once)
{
    strcat(book, ".d/peers.txt");
    start_with_book(0);
    start_knowing(1, 0);
    SOON(write_reports == 1);
    cr_expect_eq(p2p_peer_count(nodes[0].net), 1);
    node_stop(0);
    cr_expect_eq(write_reports, 1);
}

/* ---- peers that move */

static atomic_uint name_port, name_asked;
static sem_t name_gate;

/* Names differ in their port here, since every node of a test is at 127.0.0.1. */
static uint32_t resolve_moving(const char *host, uint16_t port, struct p2p_address *out)
{
    (void)port;
    atomic_fetch_add(&name_asked, 1);
    if (strcmp(host, "slow.test") == 0)
        sem_wait(&name_gate);
    (void)p2p_address_parse(&out[0], "0.0.0.0", (uint16_t)atomic_load(&name_port));
    (void)p2p_address_parse(&out[1], "127.0.0.1", (uint16_t)atomic_load(&name_port));
    return strcmp(host, "blocked.test") == 0 ? 1 : 2;
}

static void prepare_by_name(const char *name)
{
    node_prepare(0);
    node_start(0);
    atomic_store(&name_port, p2p_net_port(nodes[0].net));
    node_prepare(1);
    node_knows(1, 0, true, 9);
    strcpy(nodes[1].peers[0].host, name);
    nodes[1].options.resolver = resolve_moving;
}

Test(addresses, a_name_is_resolved_again_when_its_peer_moves)
{
    prepare_by_name("moving.test");
    node_start(1);
    UNTIL(nodes[1].ups == 1);
    node_stop(0);
    node_prepare(0);
    node_start(0);
    cr_assert_neq(atomic_exchange(&name_port, p2p_net_port(nodes[0].net)),
                  p2p_net_port(nodes[0].net));
    UNTIL(nodes[1].ups == 2);
}

Test(addresses, a_name_that_resolves_to_the_unspecified_address_leads_nowhere)
{
    prepare_by_name("blocked.test");
    node_start(1);
    UNTIL(atomic_load(&name_asked) >= 2 || nodes[1].ups > 0);
    cr_expect_eq(stats_of(0).accepted, 0);
}

Test(addresses, a_slow_resolver_holds_up_nothing_and_is_waited_for)
{
    sem_init(&name_gate, 0, 0);
    prepare_by_name("slow.test");
    node_start(1);
    UNTIL(atomic_load(&name_asked) == 1);
    shift_ns += 6u * P2P_SECOND_NS; /* past the handshake's deadline */
    p2p_conn_tick(nodes[1].net->fixed[0].conn, p2p_now(nodes[1].net));
    node_prepare(2);
    node_knows(2, 1, true, 0);
    node_start(2);
    UNTIL(nodes[1].ups == 1);
    sem_post(&name_gate);
    UNTIL(p2p_net_find(nodes[1].net, nodes[0].net->self_key) != NULL);
    cr_expect_eq(atomic_load(&name_asked), 1);
}

/* Node 2 has a stale address of node 1, and hears the new one from node 0. */
static void stale_address(bool hint)
{
    const uint16_t dead = dead_port();
    node_prepare(0);
    node_start(0);
    start_knowing(1, 0);
    UNTIL(entry(1, 0) != NULL && nodes[0].ups == 1);
    node_prepare(2);
    node_knows(2, 1, true, dead);
    nodes[2].peers[0].hint = hint;
    node_knows(2, 0, true, 0);
    node_start(2);
    UNTIL(entry(2, 1) != NULL && nodes[2].net->fixed[0].failures >= P2P_HINT_FAILURES);
    p2p_dial_tick(nodes[2].net, p2p_now(nodes[2].net));
}

Test(addresses, a_stale_hint_gives_way_to_the_validators_own_record)
{
    stale_address(true);
    UNTIL(nodes[2].ups == 2);
}

/* Node 1's genesis file has this validator, with transport key 7, at node 0's address. */
static void stale_key(uint32_t validator)
{
    struct p2p_record listed;
    record_of(&listed, validator, 1, 1);
    node_prepare(0);
    node_start(0);
    node_prepare(1);
    node_knows(1, 7, true, p2p_net_port(nodes[0].net));
    nodes[1].peers[0].hint = true;
    nodes[1].peers[0].validator = listed.validator;
    nodes[1].options.log = &watched;
    record_at(&nodes[1].options.self, 1, P2P_NO_HOST, 2, 1); /* so that node 0 does not dial it */
    node_start(1);
}

Test(addresses, a_validator_of_the_genesis_may_replace_its_transport_key)
{
    stale_key(0);
    UNTIL(nodes[1].ups == 1);
    cr_expect(p2p_is_static(nodes[1].net, nodes[0].net->self_key));
    cr_expect_eq(key_reports, 0);
}

Test(addresses, another_node_at_a_hints_address_is_refused_and_reported_once)
{
    stale_key(7);
    for (uint32_t failures = 1; failures <= 5; failures++) {
        UNTIL(nodes[1].net->fixed[0].failures >= failures);
        shift_ns += 60u * P2P_SECOND_NS; /* past the backoff, and the pause between warnings */
    }
    cr_expect_eq(nodes[1].ups, 0);
    cr_expect_leq(nodes[0].ups, 1, "it is greeted once, not at each attempt");
    cr_expect_not(p2p_is_static(nodes[1].net, nodes[0].net->self_key));
    cr_expect_eq(key_reports, 1);
}

/* As one whose remote signer is not attached yet. */
Test(addresses, a_validator_with_a_new_transport_key_may_be_anonymous_at_first)
{
    struct p2p_record anonymous;
    stale_key(0);
    const struct p2p_record *own = &nodes[0].options.self;
    cr_assert_eq(
        p2p_record_init(&anonymous, 1, own->transport, &(struct td_addr){{0}}, P2P_NO_HOST, 1),
        TD_OK);
    p2p_net_set_self(nodes[0].net, &anonymous, true);
    UNTIL(nodes[1].net->fixed[0].failures >= 1);
    cr_assert_eq(nodes[1].ups, 0);
    p2p_net_set_self(nodes[0].net, own, true);
    SOON(nodes[1].ups == 1);
    cr_expect(p2p_is_static(nodes[1].net, nodes[0].net->self_key));
}

/* Node i becomes validator 1 with its own transport key, and dials node 0. */
static void start_as_validator_1(uint32_t i, uint64_t sequence)
{
    struct td_hash digest;
    struct td_secp_key key;
    uint8_t secret[32];
    struct p2p_record first, *r = &nodes[i].options.self;
    node_prepare(i);
    record_of(&first, 1, 1, 1);
    record_at(r, i, P2P_NO_HOST, 2, sequence);
    r->validator = first.validator;
    secret_of(secret, 1);
    cr_assert_eq(td_secp_key_init(secp, &key, secret), TD_OK);
    p2p_record_digest(&digest, r, &CHAIN);
    cr_assert_eq(td_secp_sign(secp, &key, &digest, &r->sig), TD_OK);
    node_knows(i, 0, true, 0);
    node_start(i);
}

Test(addresses, the_newest_record_of_a_validator_is_the_one_owed_room)
{
    node_prepare(0);
    nodes[0].options.max_peers = 2;
    node_start(0);
    for (uint32_t i = 1; i <= 4; i++) {
        start_as_validator_1(i, i);
        UNTIL(p2p_net_find(nodes[0].net, nodes[i].net->self_key) != NULL);
        /* A superseded connection stays while there is room, and never exceeds the limit. */
        cr_assert_eq(p2p_peer_count(nodes[0].net), i == 1 ? 1 : 2);
    }
}

Test(addresses, an_address_that_the_operator_gave_is_the_only_one_tried)
{
    stale_address(false);
    cr_expect_null(entry(2, 1)->dial.conn);
}

Test(addresses, a_node_that_becomes_a_validator_introduces_itself_anew)
{
    struct p2p_peer_info info;
    struct p2p_record validator;
    node_prepare(0);
    node_start(0);
    node_prepare(1);
    node_knows(1, 0, true, 0);
    record_of(&validator, 1, 9, 1);
    cr_assert_eq(p2p_record_init(&nodes[1].options.self, 1, validator.transport,
                                 &(struct td_addr){{0}}, "127.0.0.1", 9),
                 TD_OK);
    node_start(1);
    UNTIL(nodes[0].ups == 1 && nodes[1].ups == 1);
    p2p_net_set_self(nodes[1].net, &validator, true);
    cr_expect_eq(nodes[1].downs, 1);
    UNTIL(nodes[0].ups == 2 && nodes[1].ups == 2);
    cr_assert(p2p_peer_info(nodes[0].net, nodes[0].last_up, &info));
    cr_expect(td_addr_eq(&info.validator, &validator.validator));
    p2p_net_set_self(nodes[1].net, &validator, true);
    cr_expect_eq(nodes[1].downs, 1);
}
