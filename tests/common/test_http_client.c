/* The HTTP client against a server that answers from a script: what is read, what is refused, that
 * every wait ends; and that its users for L1 and beacon APIs retry and hide keys.
 * Method: a thread accepts on 127.0.0.1, reads a request and writes the scripted bytes. */
#define _POSIX_C_SOURCE 200809L
#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "common/http/client.h"
#include "common/http/redact.h"
#include "settlement/client/any_method.h"
#include "settlement/client/blobs.h"
#include "settlement/client/submit.h"

/* ---- a scripted server */

struct server {
    int fd;
    uint16_t port;
    const char *answers[8]; /* one per request; NULL: silence until the client goes away */
    size_t answer_count;
    bool close_each; /* after each answer */
    uint32_t connections;
    char requests[8][4096];
    pthread_t thread;
};

/* Up to the end of a head and what its Content-Length promises. */
static bool read_request(int fd, char text[4096])
{
    size_t len = 0;
    text[0] = '\0';
    for (;;) {
        const char *end = strstr(text, "\r\n\r\n");
        const char *says = strstr(text, "Content-Length: ");
        size_t body = says == NULL ? 0 : strtoul(says + 16, NULL, 10);
        if (end != NULL && len >= (size_t)(end - text) + 4u + body)
            return true;
        ssize_t n = read(fd, text + len, 4095u - len);
        if (n <= 0)
            return false;
        len += (size_t)n;
        text[len] = '\0';
    }
}

static void *serve(void *arg)
{
    struct server *s = arg;
    int fd = -1;
    for (size_t i = 0; i < s->answer_count;) {
        if (fd < 0) {
            fd = accept(s->fd, NULL, NULL);
            if (fd < 0) /* stopped */
                break;
            s->connections++;
        }
        if (!read_request(fd, s->requests[i])) {
            close(fd);
            fd = -1;
            continue;
        }
        if (s->answers[i] == NULL) {
            char byte;
            while (read(fd, &byte, 1) > 0) /* ends when the client gives up */
                ;
        } else {
            const char *at = s->answers[i];
            (void)!write(fd, at, strlen(at));
        }
        if (s->close_each || s->answers[i] == NULL) {
            close(fd);
            fd = -1;
        }
        i++;
    }
    if (fd >= 0)
        close(fd);
    return NULL;
}

static void start(struct server *s)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    s->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq(bind(s->fd, (struct sockaddr *)&at, sizeof at), 0);
    cr_assert_eq(listen(s->fd, 4), 0);
    cr_assert_eq(getsockname(s->fd, (struct sockaddr *)&at, &len), 0);
    s->port = ntohs(at.sin_port);
    cr_assert_eq(pthread_create(&s->thread, NULL, serve, s), 0);
}

static void stop(struct server *s)
{
    shutdown(s->fd, SHUT_RDWR);
    pthread_join(s->thread, NULL);
    close(s->fd);
}

Test(http_client, one_connection_serves_many_requests)
{
    struct server s = {.answers = {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nfirst",
                                   "HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n"},
                       .answer_count = 2};
    struct node_http_client c;
    start(&s);
    node_http_client_init(&c, "127.0.0.1", s.port, 10000);
    cr_assert_eq(node_http_get(&c, "/status"), TD_OK, "%s", c.why);
    cr_expect_str_eq(c.body, "first");
    cr_expect_eq(c.status, 200);
    cr_assert_eq(node_http_post(&c, td_bytes_of_text("{}")), TD_OK, "%s", c.why);
    cr_expect_str_eq(c.body, "");
    cr_expect_eq(c.status, 500);
    node_http_client_free(&c);
    stop(&s);
    cr_expect_eq(s.connections, 1);
}

Test(http_client, a_closed_connection_is_dialled_again)
{
    struct server s = {.answers = {"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\na",
                                   "HTTP/1.1 200 OK\r\n\r\nuntil the end"},
                       .answer_count = 2,
                       .close_each = true};
    struct node_http_client c;
    start(&s);
    node_http_client_init(&c, "127.0.0.1", s.port, 10000);
    cr_assert_eq(node_http_get(&c, "/"), TD_OK, "%s", c.why);
    cr_assert_eq(node_http_get(&c, "/"), TD_OK, "%s", c.why);
    cr_expect_str_eq(c.body, "until the end");
    node_http_client_free(&c);
    stop(&s);
    cr_expect_eq(s.connections, 2);
}

static const struct {
    const char *answer;
    enum td_error error;
    const char *why;
} BAD[] = {
    {NULL, TD_E_IO, "no answer in time"},
    {"no HTTP at all\r\n\r\n", TD_E_IO, "not an answer of HTTP"},
    {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut", TD_E_IO, "closed"},
    {"HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n\r\n", TD_E_LIMIT, "larger than 16 MiB"},
    {"", TD_E_IO, "closed"},
};

Test(http_client, bad_answers_end_in_a_reason)
{
    for (size_t i = 0; i < sizeof BAD / sizeof BAD[0]; i++) {
        struct server s = {.answers = {BAD[i].answer}, .answer_count = 1, .close_each = true};
        struct node_http_client c;
        start(&s);
        node_http_client_init(&c, "127.0.0.1", s.port, BAD[i].answer == NULL ? 100 : 10000);
        cr_expect_eq(node_http_get(&c, "/"), BAD[i].error, "row %zu", i);
        cr_expect_not_null(strstr(c.why, BAD[i].why), "row %zu: %s", i, c.why);
        node_http_client_free(&c);
        stop(&s);
    }
}

Test(http_client, nobody_there)
{
    struct server s = {.answer_count = 0};
    struct node_http_client c;
    start(&s);
    stop(&s);
    node_http_client_init(&c, "127.0.0.1", s.port, 5000);
    cr_expect_eq(node_http_get(&c, "/"), TD_E_IO);
    cr_expect_str_eq(c.why, "Connection refused");
    node_http_client_free(&c);
}

/* ---- outside services */

#define ANSWER(status, body) "HTTP/1.1 " #status " -\r\n\r\n" body
#define GENESIS ANSWER(200, "{\"data\":{\"genesis_time\":\"1000\"}}")
#define SPEC(name, value) ANSWER(200, "{\"data\":{\"" name "\":\"" value "\"}}")

/* Starts it, with a connection for each answer.  The URL is valid until the next call. */
static const char *start_at(struct server *s, const char *userinfo, const char *rest)
{
    static char url[128];
    while (s->answer_count < sizeof s->answers / sizeof s->answers[0] &&
           s->answers[s->answer_count] != NULL)
        s->answer_count++;
    s->close_each = true;
    start(s);
    snprintf(url, sizeof url, "http://%s127.0.0.1:%u%s", userinfo, s->port, rest);
    return url;
}

static void expect_in(const char *text, const char *part)
{
    cr_expect_not_null(strstr(text, part), "no \"%s\" in: %s", part, text);
}

Test(http_client, credentials_of_any_length_are_hidden_in_foreign_text)
{
    static const char *const CASES[][3] = {
        {"http://h/v3/abc", "invalid key /v3/abc.", "invalid key /v3/***."},
        {"http://h/v3/abc", "no route %2Fv3%2FABC", "no route %2Fv3%2F***"},
        {"http://h/eth", "h: method eth_call", "h: method eth_call"},
        {"http://me:pw@h:1/?key=k1&k2=", "me:pw, key=k1 or k2", "***:***, key=*** or ***"},
        {"http://h?key=a%2Bb%3Dc", "a+b=c or a%2Bb%3Dc", "***=*** or ***"},
        {"http://h/0123456789abcdef", "id_0123456789.. x89abcdef", "id_***.. x***"},
        {"http://h/0123456789abcdef", "is it cut? 0123456789abcdef 0123456789abcdef",
         "is it cut? *** ***"},
        {"http://h/a+b", "%61%2Bb a%252Bb \\u0061+b a&#43;b", "*** *** *** ***"},
        {"http://me:pw@h", "Basic bWU6cHc=", "Basic ***="},
        {"http://h/secret", "key_secret1", "key_***1"},
        {"http://h/0123456789abcdef", "0123...cdef, not 0123", "***...***, not 0123"},
        {"http://k3y5ecr3t.example", "no host k3y5ecr3t", "no host ***"},
        {"http://h/1/abc", "127.0.0.1 has 1 of /1/abc", "127.0.0.1 has 1 of /***/***"},
        {"http://h?chain=1", "HTTP/1.1 chain=1 %3D1", "HTTP/1.1 chain=*** %3D***"},
        {"http://me:7@h/123", "7 for me:7@h, 123", "7 for ***:***@h, ***"},
        {"http://h", "\x1b[2J\n", " [2J "},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        char out[32], *secrets = node_http_secrets(CASES[i][0]);
        node_http_redact(out, sizeof out, secrets, CASES[i][1]);
        cr_expect_str_eq(out, CASES[i][2]);
        free(secrets);
    }
}

Test(http_client, a_proxy_is_used_for_the_outside_only)
{
    struct server proxy = {.answers = {ANSWER(200, "proxy"), ANSWER(200, "proxy")}};
    struct server local = {.answers = {ANSWER(200, "local")}};
    struct node_http_client c;
    setenv("http_proxy", start_at(&proxy, "", ""), 1);
    setenv("no_proxy", "none.invalid", 1);
    const char *const cases[][2] = {{start_at(&local, "me:pw@", ""), "local"},
                                    {"http://localhost.invalid", "proxy"}};
    for (size_t i = 0; i < 2; i++) {
        cr_assert_eq(node_http_client_open(&c, cases[i][0], 10000, 1u << 20), TD_OK);
        cr_expect_eq(node_http_get(&c, "/"), TD_OK, "%s", c.why);
        cr_expect_str_eq(c.body, cases[i][1]);
        node_http_client_free(&c);
    }
    setenv("http_proxy", "htp://me:pw@127.0.0.1:1", 1);
    cr_assert_eq(node_http_client_open(&c, cases[1][0], 10000, 1u << 20), TD_OK);
    cr_expect_eq(node_http_get(&c, "/"), TD_E_IO);
    cr_expect(strstr(c.why, "proxy") != NULL && strstr(c.why, "pw") == NULL, "%s", c.why);
    node_http_client_free(&c);
    stop(&proxy);
    stop(&local);
}

Test(http_client, an_l1_endpoint_that_repeats_its_key)
{
    struct server s = {
        .answers = {ANSWER(200, "{\"error\":{\"code\":1,\"message\":\"not for abc\"}}"),
                    ANSWER(401, "{\"message\":\"no key\",\"data\":\"/v3/abc\"}")}};
    const char *url = start_at(&s, "", "/v3/abc");
    struct l1_rpc *rpc;
    char why[160];
    json_t *answer;
    uint64_t chain;
    cr_assert_eq(l1_rpc_new(&rpc, &(struct l1_rpc_config){&url, 1, 1, 10000}, why), TD_OK);
    cr_assert_eq(l1_rpc_any(rpc, "m", "[]", &answer), TD_OK);
    cr_expect_str_eq(
        json_string_value(json_object_get(json_object_get(answer, "error"), "message")),
        "not for ***");
    cr_expect_eq(l1_rpc_chain_id(rpc, &chain), TD_E_IO);
    expect_in(l1_rpc_why(rpc), "/v3/***: eth_chainId: HTTP status 401: no key: /v3/***");
    json_decref(answer);
    l1_rpc_free(rpc);
    stop(&s);
    expect_in(s.requests[0], "POST /v3/abc HTTP");
}

Test(http_client, an_error_is_classified_before_the_words_of_the_path_are_hidden)
{
    struct server s = {
        .answers = {ANSWER(200, "{\"error\":{\"code\":-32015,\"message\":\"VM execution error.\","
                                "\"data\":\"Reverted 0x01020304\"}}"),
                    ANSWER(200, "{\"error\":{\"code\":1,\"message\":\"insufficient funds\"}}")}};
    const char *url = start_at(&s, "", "/execution/funds");
    struct l1_rpc *rpc;
    char why[160];
    bool reverted = false;
    uint8_t reason[4];
    uint64_t cap_wei;
    cr_assert_eq(l1_rpc_new(&rpc, &(struct l1_rpc_config){&url, 1, 1, 10000}, why), TD_OK);
    cr_expect_eq(
        l1_rpc_try(rpc, &(struct l1_rpc_call){.gas = 1}, &(struct l1_head){0}, &reverted, reason),
        TD_OK);
    cr_expect(reverted && reason[3] == 4);
    cr_expect_eq(l1_rpc_submit(rpc, td_bytes_of("x", 1), &cap_wei), L1_TX_FUNDS);
    expect_in(l1_rpc_why(rpc), "insufficient ***");
    l1_rpc_free(rpc);
    stop(&s);
}

Test(http_client, a_service_may_name_https_addresses_and_its_own_origin)
{
    struct node_http_client c; /* it makes no request */
    cr_assert_eq(node_http_client_open(&c, "http://me@api.invalid:1/key", 1, 1), TD_OK);
    cr_expect(node_http_may_follow(&c, "https://storage.invalid/a"));
    cr_expect(node_http_may_follow(&c, "http://API.invalid:1/a"));
    cr_expect_not(node_http_may_follow(&c, "http://api.invalid:2/a"));
    cr_expect_not(node_http_may_follow(&c, "http://api.invalid/a"));
    cr_expect_not(node_http_may_follow(&c, "http://storage.invalid/a"));
    cr_expect_not(node_http_may_follow(&c, "http://api.invalid@storage.invalid/a"));
    node_http_client_free(&c);
    cr_assert_eq(node_http_client_open(&c, "http://api.invalid", 1, 1), TD_OK);
    cr_expect(node_http_may_follow(&c, "http://api.invalid:80/a"));
    node_http_client_free(&c);
    cr_assert_eq(node_http_client_open(&c, "https://api.invalid", 1, 1), TD_OK);
    cr_expect_not(node_http_may_follow(&c, "http://api.invalid:443/a"));
    for (int len = 4096; len <= 4097; len++) {
        char url[4098];
        snprintf(url, sizeof url, "https://a.invalid/%0*d", len - 18, 0);
        cr_expect_eq(node_http_may_follow(&c, url), len == 4096, "%d bytes", len);
    }
    node_http_client_free(&c);
}

/* ---- sources of blobs */

#define SLOTS_12 GENESIS, SPEC("SECONDS_PER_SLOT", "12")
#define NO_BLOBS ANSWER(200, "{\"data\":[]}")
#define BUSY_FOR_LONG(status) "HTTP/1.1 " #status " -\r\nRetry-After: 200\r\n\r\n"

/* Of the block 120 s after the genesis. */
#define AT_SLOT(slot) ANSWER(200, "{\"data\":{\"head_slot\":\"" #slot "\",\"is_syncing\":false}}")
static const struct l1_blob_query QUERY = {.block.time = 1120};

/* Asks twice if `err` is TD_E_BUSY. */
static void expect_of_source(struct server *s, const char *url, enum td_error err, const char *why)
{
    struct l1_blobs *b;
    cr_assert_eq(l1_blobs_new(&b, &url, 1), TD_OK);
    for (int i = 0; i < (err == TD_E_BUSY ? 2 : 1); i++) {
        cr_expect_eq(l1_blobs_find(b, &QUERY), err, "%s", why);
        expect_in(l1_blobs_why(b), why);
    }
    l1_blobs_free(b);
    stop(s);
}

Test(http_client, a_beacon_api_gets_its_keys_and_they_are_not_shown)
{
    struct server s = {.answers = {GENESIS, SPEC("SLOT_DURATION_MS", "6000"), ANSWER(404, ""),
                                   ANSWER(401, "{\"message\":\"pw, abc, def\"}"), AT_SLOT(20)}};
    expect_of_source(&s, start_at(&s, "me:pw@", "/abc/?key=def"), TD_E_NOTFOUND,
                     "/***/?***: HTTP status 401: ***, ***, ***");
    expect_in(s.requests[0], "GET /abc/eth/v1/beacon/genesis?key=def HTTP");
    expect_in(s.requests[0], "Authorization: Basic bWU6cHc=");
    expect_in(s.requests[2], "GET /abc/eth/v1/beacon/blobs/20?versioned_hashes=0x00");
    expect_in(s.requests[2], "00&key=def HTTP");
    expect_in(s.requests[3], "GET /abc/eth/v1/beacon/blob_sidecars/20?key=def HTTP");
}

Test(http_client, a_beacon_api_is_asked_again_after_a_lost_connection_and_429)
{
    struct server s = {.answers = {"", SLOTS_12, ANSWER(429, ""), NO_BLOBS, NO_BLOBS, AT_SLOT(10)}};
    expect_of_source(&s, start_at(&s, "", ""), TD_E_NOTFOUND, "does not have the blob");
    expect_in(s.requests[4], "GET /eth/v1/beacon/blobs/10?");
}

Test(http_client, sidecars_are_tried_in_an_outage_and_their_absence_is_no_answer)
{
    struct server s = {.answers = {SLOTS_12, BUSY_FOR_LONG(503), NO_BLOBS}};
    expect_of_source(&s, start_at(&s, "", ""), TD_E_BUSY, "HTTP status 503");
    expect_in(s.requests[3], "GET /eth/v1/beacon/blob_sidecars/10 ");
}

Test(http_client, a_beacon_api_is_left_alone_for_as_long_as_it_says)
{
    struct server s = {.answers = {BUSY_FOR_LONG(429), GENESIS}};
    expect_of_source(&s, start_at(&s, "", ""), TD_E_BUSY, "HTTP status 429");
    cr_expect_eq(s.connections, 1);
}

Test(http_client, a_node_that_is_no_supernode_says_no_whatever_its_status)
{
    static const char *const ANSWERS[] = {
        ANSWER(500, "{\"message\":\"Insufficient data columns to reconstruct blobs\"}"),
        ANSWER(404, "{\"message\":\"the node does not custody enough data columns to reconstruct "
                    "blobs\"}")};
    for (size_t i = 0; i < 2; i++) {
        struct server s = {
            .answers = {SLOTS_12, ANSWERS[i], ANSWER(410, "{\"message\":\"gone\"}"), AT_SLOT(10)}};
        expect_of_source(&s, start_at(&s, "", ""), TD_E_NOTFOUND,
                         "data columns to reconstruct blobs (it has pruned");
    }
}

Test(http_client, a_beacon_node_that_is_behind_the_slot_has_not_said_no)
{
    struct server s = {
        .answers = {SLOTS_12, NO_BLOBS, NO_BLOBS, AT_SLOT(8), NO_BLOBS, NO_BLOBS, AT_SLOT(9)}};
    expect_of_source(&s, start_at(&s, "", ""), TD_E_BUSY, "still syncing: at slot 9");
}

Test(http_client, a_busy_source_does_not_keep_the_next_one_from_being_asked)
{
    struct server busy = {.answers = {BUSY_FOR_LONG(429)}},
                  next = {.answers = {SLOTS_12, NO_BLOBS, NO_BLOBS, AT_SLOT(10)}};
    struct l1_blobs *b;
    char *first = strdup(start_at(&busy, "", ""));
    cr_assert_eq(l1_blobs_new(&b, (const char *[]){first, start_at(&next, "", "")}, 2), TD_OK);
    cr_expect_eq(l1_blobs_find(b, &QUERY), TD_E_BUSY);
    expect_in(l1_blobs_why(b), "HTTP status 429; http://127.0.0.1:");
    expect_in(l1_blobs_why(b), "does not have the blob");
    l1_blobs_stop(b);
    cr_expect_eq(l1_blobs_find(b, &QUERY), TD_E_CANCELLED);
    l1_blobs_free(b);
    free(first);
    stop(&busy);
    stop(&next);
}

/* In one test, since the trusted setup takes seconds to load. */
Test(http_client, each_kind_of_source_gives_a_blob_and_a_false_one_is_refused)
{
    static const char ZERO_BLOB[] =
        "0x010657f37554c781402a22917dee2f75def7ab966d7b770905398eba3c444014";
    static const struct {
        const char *before[3], *head, *tail, *path;
    } KINDS[] = {
        {{SLOTS_12}, "{\"data\":[\"", "\"]}", "/beacon/blobs/10?"},
        {{SLOTS_12, ANSWER(404, "")},
         "{\"data\":[{\"blob\":\"",
         "\"}]}",
         "/beacon/blob_sidecars/10 "},
        {{ANSWER(404, "")}, "\"", "\"", "444014/data "},
        {{ANSWER(404, ""), ANSWER(401, "")}, "{\"data\":\"", "\"}", "444014 "},
    };
    static char answer[2u * L1_BLOB_BYTES + 100u];
    struct l1_blob_query query = QUERY;
    cr_assert_eq(td_hex_decode_fixed(query.versioned_hash.b, TD_HASH_BYTES, TD_HEX_PREFIXED,
                                     ZERO_BLOB, strlen(ZERO_BLOB)),
                 TD_OK);
    for (size_t i = 0; i < 2u * (sizeof KINDS / sizeof KINDS[0]); i++) {
        const size_t kind = i / 2u;
        const bool is_false = i % 2u == 1;
        struct server s = {.answers = {NULL}};
        struct l1_blobs *b;
        size_t n = 0;
        for (; n < 3 && KINDS[kind].before[n] != NULL; n++)
            s.answers[n] = KINDS[kind].before[n];
        snprintf(answer, sizeof answer, ANSWER(200, "%s0x%0*d%s"), KINDS[kind].head,
                 (int)(2u * L1_BLOB_BYTES), is_false, KINDS[kind].tail);
        s.answers[n] = answer;
        s.answers[n + 1u] = s.answers[n + 2u] = ANSWER(404, "");
        cr_assert_eq(l1_blobs_new(&b, (const char *[]){start_at(&s, "", "")}, 1), TD_OK);
        cr_expect_eq(l1_blobs_find(b, &query), is_false ? TD_E_NOTFOUND : TD_OK, "row %zu: %s", i,
                     l1_blobs_why(b));
        l1_blobs_free(b);
        stop(&s);
        expect_in(s.requests[n], KINDS[kind].path);
    }
}
