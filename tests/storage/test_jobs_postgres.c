/* storage/jobs on PostgreSQL: locks, notifications, clocks, lost connections, credentials.
 * Method: a real server, which postgres.py starts; a database for each test. */
#define _POSIX_C_SOURCE 200809L
#include <libpq-fe.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/lib/deadline.h"
#include "tests/storage/jobs_fixture.h"

#define DAY_MS UINT64_C(86400000)
#define LONG_MS ((uint32_t)deadline_scaled(20000u))

static char url[200];
static PGconn *admin;

void fixture_sql(const char *sql)
{
    PGresult *result = PQexec(admin, sql);
    cr_assert(PQresultStatus(result) != PGRES_FATAL_ERROR, "%s", PQerrorMessage(admin));
    PQclear(result);
}

void fixture_make(void)
{
    char sql[64];
    const char *server = getenv("TD_TEST_POSTGRES");
    cr_assert_not_null(server, "run this through tests/lib/postgres.py");
    snprintf(url, sizeof url, "%s/postgres", server);
    admin = PQconnectdb(url);
    snprintf(sql, sizeof sql, "CREATE DATABASE test%ld", (long)getpid());
    fixture_sql(sql);
    PQfinish(admin);
    snprintf(url, sizeof url, "%s/test%ld", server, (long)getpid());
    admin = PQconnectdb(url);
    fixture_sql("SET search_path = tandem");
}

void fixture_remove(void)
{
    PQfinish(admin);
}

enum td_error fixture_open(struct store_jobs **out, bool create, struct store_error *error)
{
    return store_jobs_connect(out, url, "tandem", create, NULL, error);
}

TestSuite(storage_jobs_postgres, .init = fixture_make, .fini = fixture_remove);

Test(storage_jobs_postgres, a_locked_job_holds_up_nobody)
{
    struct store_jobs *jobs = open_jobs();
    add(jobs, "run out", 0);
    add(jobs, "waiting", 0);
    uint64_t third = add(jobs, "free", 0);
    lease(jobs, "dead", 0);
    fixture_sql("BEGIN; SELECT id FROM jobs WHERE id <= 2 FOR UPDATE");
    cr_assert_eq(lease(jobs, "a", LEASE + 1).id, third);
    fixture_sql("COMMIT");
    cr_assert_eq(lease(jobs, "b", LEASE + 1).id, 1);
    store_jobs_close(jobs);
}

Test(storage_jobs_postgres, a_drop_waits_for_a_job_that_is_being_added)
{
    struct store_jobs *jobs = open_jobs();
    uint64_t child = add(jobs, "child", 0), parent;
    int status;
    fixture_sql("CREATE SEQUENCE begun; ALTER TABLE needs ADD CHECK"
                " (pg_sleep(0.5 * nextval('begun'))::TEXT = '')");
    if (fork() == 0)
        _exit(fixture_open(&jobs, false, &e) != TD_OK ||
              store_jobs_add_after(jobs, &(struct td_hash){{1}}, 7, td_bytes_of_text("parent"),
                                   &child, 1, 0, &parent, &e) != TD_OK);
    fixture_sql("DO 'BEGIN WHILE NOT (SELECT is_called FROM begun) LOOP"
                " PERFORM pg_sleep(0.01); END LOOP; END'");
    cr_expect_eq(store_jobs_drop(jobs, child, &e), TD_E_EXISTS);
    cr_assert(wait(&status) > 0 && status == 0);
    store_jobs_close(jobs);
}

/* The server's timeouts do not end a session in the middle of a message. */
Test(storage_jobs_postgres, a_worker_that_freezes_in_an_upload_holds_no_lock)
{
    static uint8_t big[16u << 20]; /* more than sockets hold */
    struct store_jobs *jobs = open_jobs();
    struct store_job job;
    uint64_t id = add(jobs, "one", 0);
    lease(jobs, "frozen", 0);
    fixture_sql("BEGIN; LOCK artefacts IN SHARE MODE"); /* the server stops reading */
    pid_t child = fork();
    if (child == 0)
        _exit(fixture_open(&jobs, false, &e) != TD_OK ||
              store_jobs_finish(jobs, id, 1, td_bytes_of(big, sizeof big), 1, &e) != TD_OK);
    fixture_sql("DO $$BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND"
                " relation = 'artefacts'::regclass) LOOP PERFORM pg_sleep(0.01); END LOOP; END$$");
    kill(child, SIGSTOP);
    waitpid(child, NULL, WUNTRACED);
    fixture_sql("COMMIT");
    cr_expect_eq(store_jobs_lease(jobs, "next", LEASE + 1, LEASE, FAILURES, &job, &e), TD_OK);
    cr_expect_eq(store_jobs_drop(jobs, id, &e), TD_OK, "%s", e.text);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    store_jobs_close(jobs);
}

static bool woken(struct store_jobs *jobs, uint32_t timeout_ms)
{
    uint64_t begun = now_ms();
    store_jobs_wait(jobs, timeout_ms);
    return now_ms() - begun < timeout_ms;
}

static void cut_connections(void)
{
    fixture_sql("SELECT pg_terminate_backend(pid, 20000) FROM pg_stat_activity"
                " WHERE datname = current_database() AND application_name = 'tandem'");
}

Test(storage_jobs_postgres, a_stream_of_news_does_not_keep_an_idle_worker_asking)
{
    struct store_jobs *jobs = open_jobs(), *waiter = open_jobs();
    const uint64_t begun = now_ms();
    cr_assert(woken(waiter, LONG_MS), "it did not listen before");
    add(jobs, "one", 0);
    cr_assert(woken(waiter, LONG_MS));
    cr_expect_geq(now_ms() - begun, STORE_JOB_WAKE_GAP_MS);
    store_jobs_close(waiter);
    store_jobs_close(jobs);
}

Test(storage_jobs_postgres, who_waits_is_told_also_after_a_lost_connection)
{
    struct store_jobs *jobs = open_jobs(), *waiter = open_jobs();
    for (int round = 0; round < 2; round++) {
        cr_assert(nothing_for(waiter, "w", 0), "%s", e.text);
        cr_assert(woken(waiter, LONG_MS), "it did not listen before");
        cr_assert(nothing_for(jobs, "idle", 0));
        cr_assert_not(woken(waiter, 50));
        uint64_t id = add(jobs, round == 0 ? "one" : "two", 0);
        cr_assert(woken(waiter, LONG_MS));
        finish(jobs, lease(jobs, "a", 0), "proof", 1);
        get(waiter, id); /* news that arrive with an answer are kept */
        cr_assert(woken(waiter, LONG_MS));
        cr_assert_not(woken(waiter, 50));
        cut_connections();
    }
    store_jobs_close(jobs);
    store_jobs_close(waiter);
}

Test(storage_jobs_postgres, a_call_that_is_cut_off_leaves_nothing_and_can_be_repeated)
{
    struct store_jobs *jobs = open_jobs();
    uint64_t id = add(jobs, "one", 0);
    struct store_job job = lease(jobs, "a", 0);
    fixture_sql("CREATE SEQUENCE once; ALTER TABLE history ADD CHECK"
                " (CASE WHEN nextval('once') = 1 THEN pg_terminate_backend(pg_backend_pid()) END)");
    cr_assert_eq(store_jobs_finish(jobs, id, 1, td_bytes_of_text("proof"), 1, &e), TD_E_BUSY);
    cr_assert_eq(get(jobs, id).state, STORE_JOB_LEASED);
    finish(jobs, job, "proof", 2);
    expect_text(jobs, id, true, "proof");
    store_jobs_close(jobs);
}

static struct store_jobs *open_with(struct td_clock_virtual *time)
{
    struct store_jobs *jobs;
    struct td_clock clock = td_clock_of_virtual(time);
    cr_assert_eq(store_jobs_connect(&jobs, url, "tandem", true, &clock, &e), TD_OK, "%s", e.text);
    return jobs;
}

Test(storage_jobs_postgres, only_the_servers_clock_ends_a_lease)
{
    struct td_clock_virtual slow = {.wall_ms = 100 * DAY_MS}, fast = {.wall_ms = 90000 * DAY_MS};
    struct store_jobs *a = open_with(&slow), *b = open_with(&fast);
    struct store_job job;
    uint64_t id = add(b, "one", fast.wall_ms);
    cr_assert_eq(store_jobs_lease(a, "a", slow.wall_ms, DAY_MS, FAILURES, &job, &e), TD_OK);
    cr_assert_eq(job.lease_end_ms, slow.wall_ms + DAY_MS);
    poll(NULL, 0, LEASE); /* the server is older than b's leases */
    fast.wall_ms += 2 * DAY_MS;
    cr_assert(nothing_for(b, "b", fast.wall_ms));
    uint64_t left_ms = get(b, id).lease_end_ms - fast.wall_ms;
    cr_assert(left_ms < DAY_MS && left_ms > DAY_MS - LONG_MS);

    cr_assert_eq(store_jobs_renew(a, id, 1, slow.wall_ms + 1, &e), TD_OK);
    poll(NULL, 0, 10); /* both of our clocks stand still */
    /* Among leases of a day, this server has only just started. */
    cr_assert_eq(store_jobs_lease(b, "b", fast.wall_ms, DAY_MS, FAILURES, &job, &e), TD_E_NOTFOUND);
    cr_assert_eq(lease(b, "b", fast.wall_ms).attempt, 2);
    store_jobs_close(a);
    store_jobs_close(b);
}

static void allow_connections(const char *allow)
{
    char text[200];
    snprintf(text, sizeof text, "%s/postgres", getenv("TD_TEST_POSTGRES"));
    PGconn *outside = PQconnectdb(text);
    snprintf(text, sizeof text, "ALTER DATABASE %s ALLOW_CONNECTIONS %s", PQdb(admin), allow);
    PQclear(PQexec(outside, text));
    PQfinish(outside);
}

/* As after a failover, the crash of a backend, a cut network: the server's start is long ago. */
Test(storage_jobs_postgres, who_is_back_first_after_an_outage_takes_nobodys_job)
{
    struct td_clock_virtual time = {.wall_ms = DAY_MS};
    struct store_jobs *jobs = open_with(&time);
    struct store_job job;
    add(jobs, "one", DAY_MS);
    lease(jobs, "busy", DAY_MS);
    allow_connections("false");
    cut_connections();
    cr_assert_eq(store_jobs_lease(jobs, "idle", DAY_MS, LEASE, FAILURES, &job, &e), TD_E_BUSY);
    poll(NULL, 0, 2 * LEASE);
    allow_connections("true");
    cr_assert(nothing_for(jobs, "idle", DAY_MS));
    poll(NULL, 0, 2 * LEASE);
    cr_assert_eq(lease(jobs, "idle", DAY_MS).attempt, 2);
    store_jobs_close(jobs);
}

Test(storage_jobs_postgres, the_servers_words_do_not_steer_a_terminal)
{
    struct store_jobs *jobs = open_jobs();
    struct store_job job;
    fixture_sql("ALTER TABLE workers ADD CHECK (('\033[2J' || name)::INT > 0)");
    cr_assert_eq(store_jobs_lease(jobs, "a", 0, LEASE, FAILURES, &job, &e), TD_E_IO);
    cr_assert_not_null(strstr(e.text, "?[2J"));
    store_jobs_close(jobs);
}

Test(storage_jobs_postgres, no_error_shows_credentials)
{
    static const struct {
        const char *before, *after; /* host and database */
        enum td_error err;
        const char *says;
    } CASES[] = {
        {"postgresql://alice:SECRET@", "", TD_E_BUSY, "authentication failed"},
        {"postgres://SECRET:SECRET@", "", TD_E_BUSY, "authentication failed"},
        {"postgresql://", "?user=alice&password=SECRET", TD_E_BUSY, "authentication failed"},
        {"postgresql://alice:SECRET@", "?port=1", TD_E_BUSY, "refused"},
        {"postgresql://", "?sslmode=SECRET", TD_E_BUSY, "sslmode"},
        {"postgresql://", "?sslmode=a%22SECRET%22", TD_E_BUSY, "sslmode"},
        {"postgresql://", "?password=a&SECRET", TD_E_RANGE, "%40"},
        {"postgresql://alice:SECRET%zz@", "", TD_E_RANGE, "%40"},
        {"postgresql://alice:SECRET@SECRET@", "", TD_E_RANGE, "%40"},
        {"postgresql://alice:SECRET/SECRET@", "", TD_E_RANGE, "%40"},
        {"password=SECRET host=", "", TD_E_RANGE, "postgresql://"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        struct store_jobs *jobs;
        char bad[300];
        snprintf(bad, sizeof bad, "%s%s%s", CASES[i].before, strchr(url, '@') + 1, CASES[i].after);
        cr_expect_eq(store_jobs_connect(&jobs, bad, "tandem", true, NULL, &e), CASES[i].err, "%s",
                     bad);
        cr_expect(strstr(e.text, "SECRET") == NULL && strstr(e.text, CASES[i].says) != NULL, "%s",
                  e.text);
    }
}

Test(storage_jobs_postgres, no_store_and_a_newer_one)
{
    struct store_jobs *jobs;
    cr_assert_eq(fixture_open(&jobs, false, &e), TD_E_NOTFOUND);
    store_jobs_close(open_jobs());
    fixture_sql("UPDATE version SET number = number + 1");
    cr_assert_eq(fixture_open(&jobs, true, &e), TD_E_UNSUPPORTED);
    cr_assert_null(jobs);
}

Test(storage_jobs_postgres, an_older_store_goes_on)
{
    struct store_jobs *jobs = open_jobs(), *newer;
    struct store_device device = {.name = "card", .proofs = 1};
    add(jobs, "one", 0);
    struct store_job job = lease(jobs, "a", 0);
    fixture_sql("UPDATE version SET number = 4; DROP TABLE gpu_totals; ALTER TABLE workers"
                " DROP gpu, DROP gpu_usable, DROP gpu_memory, DROP gpu_proofs, DROP gpu_failures,"
                " DROP gpu_fallbacks");
    cr_assert_eq(store_jobs_report(jobs, "a", &device, 1, &e), TD_E_RANGE);
    cr_assert_eq(fixture_open(&newer, false, &e), TD_OK, "%s", e.text);
    cr_assert_eq(store_jobs_report(newer, "a", &device, 1, &e), TD_OK, "%s", e.text);
    finish(jobs, job, "proof", 2);
    store_jobs_close(newer);
    store_jobs_close(jobs);
}
