/* The settlement daemon and the worker as libraries: configured by a struct, in a temporary home,
 * with a JSON log whose every line is parsed. */
#define _XOPEN_SOURCE 700
#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <ftw.h>
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "chain/batch/settling.h"
#include "common/exit_codes.h"
#include "home/log.h"
#include "services/settle/settle.h"
#include "services/worker/job.h"
#include "services/worker/worker.h"
#include "tests/chain/genesis_of.h"

static char home[] = "/tmp/td-daemons-XXXXXX";
static struct node_config options;
static struct td_log logger;
static json_t *events;
static const char *stop_at; /* the code that ends a worker */

static bool has_code(const json_t *event, const char *code)
{
    const char *own = json_string_value(json_object_get(event, "code"));
    return own != NULL && strcmp(own, code) == 0;
}

static void on_line(void *ctx, const char *line, size_t len)
{
    json_t *event = json_loadb(line, len, 0, NULL);
    (void)ctx;
    cr_assert_not_null(event, "%.*s", (int)len, line);
    json_array_append_new(events, event);
    if (stop_at != NULL && has_code(event, stop_at))
        cr_assert_eq(raise(SIGTERM), 0);
}

static size_t logged(const char *code, const char *why)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        count += has_code(event, code) &&
                 strstr(json_string_value(json_object_get(event, "why")), why) != NULL;
    }
    return count;
}

static void begin(void)
{
    struct node_config_error error;
    cr_assert_not_null(mkdtemp(home));
    events = json_array();
    node_config_init(&options);
    cr_assert_eq(node_config_flag(&options, &error, "log.format", "json"), TD_OK);
    cr_assert_eq(node_config_flag(&options, &error, "prover.mode", "off"), TD_OK);
    node_log_init(&logger, &options, (struct td_log_sink){.put = on_line});
}

static int remove_one(const char *path, const struct stat *about, int kind, struct FTW *walk)
{
    (void)about, (void)kind, (void)walk;
    return remove(path);
}

static void end(void)
{
    nftw(home, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    node_config_reset(&options);
    json_decref(events);
}

TestSuite(daemons, .init = begin, .fini = end);

Test(daemons, settlement_without_an_l1_says_so_once_and_keeps_its_status)
{
    /* Bound, so nobody else has the port, and not listening. */
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(bind(fd, (struct sockaddr *)&at, len), 0);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&at, &len), 0);
    char url[40], why[160], status[80];
    const char *urls[] = {url};
    snprintf(url, sizeof url, "http://127.0.0.1:%u", ntohs(at.sin_port));
    struct node_config_error error;
    cr_assert_eq(node_config_flag(&options, &error, "l1.endpoints", url), TD_OK);
    static struct node_genesis genesis;
    genesis_parsed(&genesis);
    struct node_settle_config config = {.options = &options,
                                        .home = home,
                                        .archive = home,
                                        .genesis = &genesis,
                                        .log = &logger,
                                        .err = stderr};
    cr_assert_eq(l1_rpc_new(&config.rpc,
                            &(struct l1_rpc_config){.urls = urls, .count = 1, .timeout_ms = 1000},
                            why),
                 TD_OK);

    struct settle *s;
    cr_assert_eq(node_settle_open(&s, &config), NODE_EXIT_OK);
    cr_expect_eq(node_settle_step(s), NODE_EXIT_OK);
    cr_expect_eq(node_settle_step(s), NODE_EXIT_OK);
    node_settle_close(s);
    cr_expect_eq(logged("T4001", "L1: "), 1);
    struct node_settling told;
    snprintf(status, sizeof status, "%s/" NODE_SETTLING_FILE, home);
    cr_assert_eq(node_settling_read(&told, status), TD_OK);
    cr_expect(td_hash_eq(&told.final_state, &genesis.state_commitment));
    l1_rpc_free(config.rpc);
    node_genesis_free(&genesis);
    close(fd);
}

Test(daemons, a_worker_gives_back_the_job_of_another_program_with_a_code)
{
#ifndef TD_GUEST
    cr_skip_test("no RISC-V compiler, so no guest image");
#else
    static const uint8_t INPUT[PROVER_JOB_ID_BYTES + 4u] = {1};
    static struct node_worker w;
    struct store_jobs *jobs;
    struct store_error error;
    struct store_job job;
    uint64_t id;
    w.config = (struct node_worker_config){.options = &options,
                                           .home = home,
                                           .log = &logger,
                                           .err = stderr,
                                           .command = "test",
                                           .elf_path = TD_GUEST,
                                           .name = "w",
                                           .threads = 1};
    cr_assert_eq(prover_store_open(&w, true, &jobs), NODE_EXIT_OK);
    cr_assert_eq(store_jobs_add(jobs, &(struct td_hash){{1}}, NODE_JOB_RUN,
                                td_bytes_of(INPUT, sizeof INPUT), prover_now_ms(), &id, &error),
                 TD_OK);
    stop_at = "T5003";
    cr_expect_eq(prover_work(&w), NODE_EXIT_OK);
    prover_close(&w);
    cr_expect_eq(logged("T5003", "another program"), 1);
    cr_assert_eq(store_jobs_get(jobs, id, &job, &error), TD_OK);
    cr_expect(job.state == STORE_JOB_WAITING && job.failures == 1);
    store_jobs_close(jobs);
#endif
}
