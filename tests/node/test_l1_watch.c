/* node/watch/watch.h against an L1 that is a thread of this test: one block has all requests. */
#define _DEFAULT_SOURCE /* syscall */
#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <jansson.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "chain/batch/archive.h"
#include "executor/inbox.h"
#include "node/watch/watch.h"
#include "tests/lib/deadline.h"
#include "tests/storage/chain_folder.h"

#define HEAD 2u /* has one more request; the others are in the block before */

static unsigned requests, request_bytes;
static atomic_uint fork_number, alarms, later_blocks, key_computations;
/* The hub's entry: a verifier's address, a flag, and one element of each key; the node's are 7. */
static atomic_uint entry_verifier, entry_disabled, entry_whitelist, entry_program, entry_key;
/* The council's address, and the entry that its table names; the hub has only entry 5. */
static atomic_uint council = 1, listed_entry = 5;
/* The registry's sets; set n is the code "set" followed by n in three bytes, if n > 0. */
static atomic_uint set_count = 1, sets_read;
static atomic_uint proven_batches, capacity = 7;
/* If set, HEAD stays the finalized block, and has other batches than the later ones. */
static atomic_bool reverted;
static const char *folder;
static char url[64];
static int listener;
static pthread_t server;
static struct td_log logger;
static struct node_l1_watch *watch;
static const struct node_shell_l1 *l1;

static unsigned number_of(const json_t *text)
{
    return (unsigned)strtoul(json_string_value(text), NULL, 16);
}

static bool matches(const json_t *filter, unsigned block, unsigned index)
{
    const json_t *indexes = json_array_get(json_object_get(filter, "topics"), 1);
    bool named = indexes == NULL;
    for (size_t i = 0; i < json_array_size(indexes); i++)
        named |= number_of(json_array_get(indexes, i)) == index;
    return named && number_of(json_object_get(filter, "fromBlock")) <= block &&
           block <= number_of(json_object_get(filter, "toBlock"));
}

static void put_logs(FILE *out, const json_t *filter)
{
    static const char EVENT[] =
        "Requested(uint64,address,uint8,address,uint256,uint64,uint64,bytes)";
    char topic[2 * TD_HASH_BYTES + 1];
    struct td_hash hash;
    td_keccak256(&hash, EVENT, sizeof EVENT - 1u);
    for (size_t i = 0; i < TD_HASH_BYTES; i++)
        snprintf(topic + 2 * i, 3, "%02x", hash.b[i]);
    fputc('[', out);
    for (unsigned i = 0, count = 0; i <= requests; i++) {
        const unsigned block = i < requests ? HEAD - 1u : HEAD;
        if (matches(filter, block, i))
            fprintf(out,
                    "%s{\"blockNumber\":\"0x%x\",\"logIndex\":\"0x%x\",\"address\":\"0x%040x\","
                    "\"transactionHash\":\"0x%064x\",\"topics\":[\"0x%s\",\"0x%064x\",\"0x%064x\"],"
                    "\"data\":\"0x%0384x%064x%0*x\"}",
                    count++ > 0 ? "," : "", block, i, 0u, i, topic, i, 0u, 6u * 32u, request_bytes,
                    2 * (int)request_bytes, i % 256u);
    }
    fputc(']', out);
}

static bool calls(const json_t *call, const char *function)
{
    char selector[11];
    struct td_hash hash;
    const char *data = json_string_value(json_object_get(call, "data"));
    td_keccak256(&hash, function, strlen(function));
    return data != NULL &&
           td_hex_encode(selector, sizeof selector, TD_HEX_PREFIXED, hash.b, 4) == TD_OK &&
           strncmp(data, selector, 10) == 0;
}

static bool own_keys(void *ctx, enum node_guest guest, struct node_l1_keys *out)
{
    cr_expect_neq(guest, NODE_GUEST_0_2);
    (void)ctx;
    *out = (struct node_l1_keys){.whitelist.e[8].v = 7, .program.e[8].v = 7, .key_hash.b[31] = 7};
    if (guest == NODE_GUEST_0_3)
        out->program.e[8].v = 6;
    atomic_fetch_add(&key_computations, 1u);
    return true;
}

static unsigned argument_of(const json_t *call)
{
    return (unsigned)strtoul(json_string_value(json_object_get(call, "data")) + 10, NULL, 16);
}

/* Every other call returns 1. */
static void put_result(FILE *out, const char *method, const json_t *params)
{
    const json_t *param = json_array_get(params, 0);
    if (strcmp(method, "eth_getLogs") == 0) {
        put_logs(out, param);
    } else if (strcmp(method, "eth_getBlockByNumber") == 0) {
        const char *tag = json_string_value(param);
        const unsigned later =
            atomic_load(&reverted) && tag[0] == 'f' ? 0 : atomic_load(&later_blocks);
        const unsigned n = tag[0] == '0' ? number_of(param) : HEAD + later;
        fprintf(out,
                "{\"number\":\"0x%x\",\"timestamp\":\"0x1\",\"baseFeePerGas\":\"0x1\","
                "\"hash\":\"0x%032x%032x\",\"parentHash\":\"0x%064x\"}",
                n, atomic_load(&fork_number), n + 1u, n);
    } else if (strcmp(method, "eth_getCode") == 0) {
        atomic_fetch_add(&sets_read, 1u);
        fprintf(out, number_of(param) == 0 ? "\"0x736574\"" : "\"0x736574%06x\"", number_of(param));
    } else if (calls(param, "setCount()")) {
        fprintf(out, "\"0x%064x\"", atomic_load(&set_count));
    } else if (calls(param, "sets(uint256)")) {
        fprintf(out, "\"0x%064x%064x\"", argument_of(param), 1u);
    } else if (calls(param, "council()")) {
        fprintf(out, "\"0x%.*x\"", atomic_load(&council) != 0 ? 64 : 0, atomic_load(&council));
    } else if (calls(param, "entryOf(uint64)")) {
        fprintf(out, "\"0x%064x\"", atomic_load(&listed_entry));
    } else if (calls(param, "origin()")) {
        fprintf(out, "\"0x%064x%0128x\"", requests + 1u, 0u);
    } else if (calls(param, "status()")) {
        fprintf(out, "\"0x%064x%064x%0384x\"", 99u, atomic_load(&proven_batches), 0u);
    } else if (calls(param, "batchHash(uint64)")) {
        const unsigned block =
            number_of(json_object_get(json_array_get(params, 1), "blockHash")) - 1u;
        fprintf(out, "\"0x%064x\"", atomic_load(&reverted) && block == HEAD ? 2u : 1u);
    } else if (calls(param, "provingCapacity()")) {
        fprintf(out, "\"0x%.*x\"", atomic_load(&capacity) != 0 ? 64 : 0, atomic_load(&capacity));
    } else if (calls(param, "verifierHub()")) {
        fprintf(out, "\"0x%064x\"", 1u);
    } else if (calls(param, "programOf(uint64)")) {
        fprintf(out, "\"0x%064x%064x%0576x%0576x\"",
                argument_of(param) == 5 || atomic_load(&council) == 0 ? atomic_load(&entry_verifier)
                                                                      : 0,
                atomic_load(&entry_disabled), atomic_load(&entry_whitelist),
                atomic_load(&entry_program));
    } else if (calls(param, "programHash()")) {
        fprintf(out, "\"0x%064x\"", atomic_load(&entry_key));
    } else {
        fprintf(out, "\"0x%064x%0128x\"", 1u, 0u);
    }
}

static void *serve(void *arg)
{
    for (int fd; (fd = accept(listener, NULL, NULL)) >= 0;) {
        FILE *in = fdopen(fd, "r"), *out = fdopen(dup(fd), "w");
        char line[256];
        while (fgets(line, sizeof line, in) != NULL && line[0] != '\r')
            ;
        json_t *q = json_loadf(in, JSON_DISABLE_EOF_CHECK, NULL);
        if (q != NULL) {
            fprintf(out, "HTTP/1.0 200 OK\r\n\r\n{\"id\":%lld,\"result\":",
                    json_integer_value(json_object_get(q, "id")));
            put_result(out, json_string_value(json_object_get(q, "method")),
                       json_object_get(q, "params"));
            fputc('}', out);
        }
        json_decref(q);
        fclose(out);
        fclose(in);
    }
    return arg;
}

static void on_line(void *ctx, const char *line, size_t len)
{
    char text[512];
    (void)ctx;
    snprintf(text, sizeof text, "%.*s", (int)len, line);
    if (strstr(text, "T1403") != NULL)
        atomic_fetch_add(&alarms, 1u);
}

static void begin(unsigned count, unsigned bytes)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    char why[160];
    requests = count;
    request_bytes = bytes;
    signal(SIGPIPE, SIG_IGN);
    listener = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(bind(listener, (struct sockaddr *)&at, len), 0);
    cr_assert_eq(listen(listener, 4), 0);
    cr_assert_eq(getsockname(listener, (struct sockaddr *)&at, &len), 0);
    cr_assert_eq(pthread_create(&server, NULL, serve, NULL), 0);
    snprintf(url, sizeof url, "http://127.0.0.1:%d", ntohs(at.sin_port));
    const char *const urls[] = {url};
    const struct l1_rpc_config rpc = {.urls = urls, .count = 1, .timeout_ms = 10000};
    struct node_l1_watch_config config = {
        .final = L1_FINALIZED, .log = &logger, .keys = own_keys, .folder = folder};
    td_log_init(&logger, TD_LOG_INFO, TD_LOG_TEXT, NULL, td_clock_system(),
                (struct td_log_sink){on_line, NULL});
    cr_assert_eq(l1_rpc_new(&config.rpc, &rpc, why), TD_OK);
    cr_assert_eq(node_l1_watch_new(&watch, &config), TD_OK);
    l1 = node_l1_watch_shell(watch);
}

static void end(void)
{
    node_l1_watch_free(watch);
    shutdown(listener, SHUT_RDWR);
    pthread_join(server, NULL);
    close(listener);
}

TestSuite(l1_watch, .fini = end);

#define UNTIL(cond)                                                                                \
    for (unsigned turns_ = 0; !(cond); turns_++) {                                                 \
        cr_assert_lt(turns_, deadline_scaled(1500), "never: %s", #cond);                           \
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);                                  \
    }

/* How many are what L1 has.  Room is made only when the watch is full. */
static unsigned take_all(void)
{
    unsigned right = 0;
    for (unsigned i = 0; i <= requests; i++) {
        struct td_bytes e;
        l1->consumed(l1->ctx, i - i % WATCH_ENTRIES_MAX);
        UNTIL(l1->entry(l1->ctx, i, &e));
        right += e.len == EXEC_INBOX_HEADER_BYTES + request_bytes && e.ptr[e.len - 1u] == i % 256u;
    }
    return right;
}

Test(l1_watch, a_block_with_more_events_than_an_answer_holds)
{
    begin(130, EXEC_INBOX_DATA_BYTES_MAX);
    cr_expect_eq(take_all(), requests + 1u);
}

Test(l1_watch, a_block_with_more_requests_than_are_kept)
{
    begin(WATCH_ENTRIES_MAX + 100u, 32);
    cr_expect_eq(take_all(), requests + 1u);
}

Test(l1_watch, peers_do_not_displace_the_lookup_of_the_next_set)
{
    struct td_hash wanted, junk = {{1}};
    struct td_bytes members;
    td_keccak256(&wanted, "set", 3);
    begin(0, 32);
    UNTIL(l1->set(l1->ctx, NODE_L1_FOR_SELF, &wanted, &members) ||
          l1->set(l1->ctx, NODE_L1_FOR_PEER, &junk, &members));
    cr_expect_eq(members.len, 3);
    cr_expect(l1->set(l1->ctx, NODE_L1_FOR_PEER, &wanted, &members));
}

static void find_set(unsigned number)
{
    const uint8_t code[] = {
        's', 'e', 't', (uint8_t)(number >> 16), (uint8_t)(number >> 8), (uint8_t)number};
    struct td_hash wanted;
    struct td_bytes members;
    td_keccak256(&wanted, code, sizeof code);
    UNTIL(l1->set(l1->ctx, NODE_L1_FOR_SELF, &wanted, &members));
}

Test(l1_watch, of_many_sets_only_the_newest_are_read)
{
    atomic_store(&set_count, 100000u);
    begin(0, 32);
    find_set(99999);
    cr_expect_lt(atomic_load(&sets_read), 5);
    find_set(99950);
    atomic_store(&set_count, 100002u);
    find_set(100000);
    cr_expect_lt(atomic_load(&sets_read), 65);
}

/* Sets one part of the entry in a new final block, and waits until the shell hears `wanted`. */
static void change_entry(atomic_uint *part, unsigned value, enum node_l1_verifier wanted)
{
    cr_assert_neq(l1->verifier(l1->ctx, 2), wanted);
    atomic_store(part, value);
    atomic_fetch_add(&later_blocks, 1u);
    UNTIL(l1->verifier(l1->ctx, 2) == wanted);
}

Test(l1_watch, an_entry_is_usable_only_with_all_of_the_nodes_keys)
{
    atomic_uint *const keys[] = {&entry_whitelist, &entry_program, &entry_key};
    for (size_t i = 0; i < 3; i++)
        atomic_store(keys[i], 7u);
    begin(0, 32);
    UNTIL(l1->verifier(l1->ctx, 2) == NODE_L1_VERIFIER_MISSING);
    cr_expect_eq(atomic_load(&key_computations), 0);
    change_entry(&entry_verifier, 1, NODE_L1_VERIFIER_USABLE);
    for (size_t i = 0; i < 3; i++) {
        change_entry(keys[i], 8, NODE_L1_VERIFIER_FOREIGN);
        change_entry(keys[i], 7, NODE_L1_VERIFIER_USABLE);
    }
    change_entry(&listed_entry, 0, NODE_L1_VERIFIER_MISSING);
    change_entry(&listed_entry, 5, NODE_L1_VERIFIER_USABLE);
    change_entry(&council, 0, NODE_L1_VERIFIER_MISSING); /* release 0.1's contract */
    change_entry(&council, 1, NODE_L1_VERIFIER_USABLE);
    change_entry(&entry_program, 8, NODE_L1_VERIFIER_FOREIGN);
    change_entry(&entry_program, 6, NODE_L1_VERIFIER_USABLE);
    UNTIL(l1->verifier(l1->ctx, 4) ==
          NODE_L1_VERIFIER_FOREIGN); /* which 0.3's guest cannot prove */
    change_entry(&entry_disabled, 1, NODE_L1_VERIFIER_DISABLED);
    cr_expect_eq(atomic_load(&key_computations), 2, "once for each guest");
}

Test(l1_watch, a_final_block_that_changes_is_reported)
{
    begin(0, 32);
    cr_assert_eq(take_all(), 1);
    cr_expect_eq(atomic_load(&alarms), 0);
    atomic_store(&fork_number, 1u);
    UNTIL(atomic_load(&alarms) == 1);
}

static atomic_int wall_lead_s;

/* To a wait, a reading that is ahead of the kernel's is as if the clock had been set back since. */
int clock_gettime(clockid_t clock, struct timespec *out)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, out);
    if (clock == CLOCK_REALTIME)
        out->tv_sec += atomic_load(&wall_lead_s);
    return result;
}

Test(l1_watch, a_clock_that_is_set_back_does_not_stop_it)
{
    atomic_store(&wall_lead_s, 3600);
    begin(0, 32);
    cr_assert_eq(take_all(), 1);
    atomic_store(&fork_number, 1u);
    UNTIL(atomic_load(&alarms) == 1);
}

Test(l1_watch, proofs_are_known_as_of_each_final_block)
{
    struct node_l1_proofs is = {0};
    atomic_store(&proven_batches, 5);
    begin(0, 32);
    UNTIL(l1->proofs(l1->ctx, UINT64_MAX, &is));
    cr_expect_eq(is.proven, 5);
    atomic_store(&capacity, 0);       /* an empty answer must not lift the bound */
    atomic_store(&proven_batches, 3); /* governance has reverted two */
    atomic_store(&later_blocks, 2);
    UNTIL(l1->proofs(l1->ctx, UINT64_MAX, &is) && is.proven == 3);
    cr_expect_eq(is.capacity, 7);
    cr_expect(l1->proofs(l1->ctx, HEAD + 1u, &is) && is.proven == 5);
    cr_expect(l1->proofs(l1->ctx, 0, &is) && is.proven == 5, "for a quorum that lags");
}

Test(l1_watch, a_batch_that_replaces_a_reverted_one_is_not_finalized_by_its_number)
{
    const struct node_archive_batch own = {.closed = {.version = 2, .last_block = 9},
                                           .hash.b[31] = 1};
    chain_folder_make();
    folder = chain_folder;
    cr_assert_eq(node_archive_open(folder), TD_OK);
    cr_assert_eq(node_archive_put_batch(folder, &own), TD_OK);
    atomic_store(&proven_batches, 1);
    atomic_store(&later_blocks, 5);
    atomic_store(&reverted, true);
    begin(0, 32);
    UNTIL(l1->progress(l1->ctx).safe_block == 9);
    cr_expect_eq(l1->progress(l1->ctx).final_block, 0);
    atomic_store(&reverted, false);
    UNTIL(l1->progress(l1->ctx).final_block == 9);
    chain_folder_remove();
}

Test(l1_watch, the_capacity_is_known_only_between_readings_that_agree)
{
    uint64_t is = 0;
    begin(0, 32);
    UNTIL(l1->capacity(l1->ctx, HEAD, &is));
    cr_expect_not(l1->capacity(l1->ctx, HEAD - 1u, &is) || l1->capacity(l1->ctx, HEAD + 1u, &is));
    atomic_store(&proven_batches, 3);
    atomic_store(&later_blocks, 2);
    UNTIL(l1->capacity(l1->ctx, HEAD + 1u, &is));
    cr_expect_eq(is, 7);
    atomic_store(&capacity, 9);
    atomic_store(&later_blocks, 4);
    UNTIL(l1->capacity(l1->ctx, HEAD + 4u, &is));
    cr_expect_eq(is, 9);
    cr_expect_not(l1->capacity(l1->ctx, HEAD + 3u, &is));
}

/* Of a watcher that starts in the folder and never reaches L1; 0: it knows nothing. */
static uint64_t proven_after_restart(struct td_addr contract)
{
    struct node_l1_watch_config config = {.stepped = true, .folder = folder, .contract = contract};
    struct node_l1_proofs is = {0};
    const char *const urls[] = {url};
    char why[160];
    node_l1_watch_free(watch);
    cr_assert_eq(l1_rpc_new(&config.rpc,
                            &(struct l1_rpc_config){.urls = urls, .count = 1, .timeout_ms = 1000},
                            why),
                 TD_OK);
    cr_assert_eq(node_l1_watch_new(&watch, &config), TD_OK);
    l1 = node_l1_watch_shell(watch);
    return l1->proofs(l1->ctx, 0, &is) ? is.proven : 0;
}

Test(l1_watch, the_last_reading_of_proofs_outlives_a_restart)
{
    struct node_l1_proofs is;
    chain_folder_make();
    folder = chain_folder;
    atomic_store(&proven_batches, 5);
    begin(0, 32);
    UNTIL(l1->proofs(l1->ctx, UINT64_MAX, &is));
    cr_expect_eq(proven_after_restart((struct td_addr){{0}}), 5);
    cr_expect_eq(proven_after_restart((struct td_addr){{1}}), 0, "of another chain");
    cr_assert_eq(truncate(chain_folder_file("proven"), 30), 0);
    cr_expect_eq(proven_after_restart((struct td_addr){{0}}), 0);
    chain_folder_remove();
}
