/* The job store on a PostgreSQL server, in a schema of the address's database. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <libpq-fe.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/log.h"
#include "storage/jobs_fleet.h"
#include "storage/jobs_internal.h"

/* Without a byte either way for so long the server hangs: time to write the largest artefact at
 * 10 MB/s. */
#define SILENCE_MS 60000
/* The same for statements that wait for nothing.  Most calls begin with one, and so learn of a dead
 * connection well within a lease's time. */
#define PROMPT_SILENCE_MS 5000
#define STORE_LOCK "1415858786" /* an advisory lock's key: "TdJb" */
#define CHANNEL "tandem_jobs"

/* Fixed in the server's catalog, pg_type. */
enum { OID_BYTEA = 17, OID_INT8 = 20, OID_INT4 = 23, OID_TEXT = 25 };

/* A client that freezes or vanishes inside a transaction loses its locks; who waits for them holds
 * out a little longer.  SQL_ASCII: text is not converted, which could fail. */
static const char SESSION[] = "SET client_encoding = SQL_ASCII;"
                              "SET idle_in_transaction_session_timeout = '15s';"
                              "SET lock_timeout = '20s'; SET tcp_keepalives_idle = 10;"
                              "SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3";

static const char BEGIN[] = "BEGIN ISOLATION LEVEL READ COMMITTED";
static const char CLOCK[] = "SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)::BIGINT,"
                            " floor(extract(epoch FROM pg_postmaster_start_time()) * 1000)::BIGINT";

#define FIRST_VERSION 4u /* earlier ones were files only */
static const char SCHEMA[] =
    "CREATE TABLE version(number BIGINT NOT NULL); INSERT INTO version VALUES (4);"
    "CREATE TABLE jobs(id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,"
    " key BYTEA NOT NULL UNIQUE, kind BIGINT NOT NULL, state BIGINT NOT NULL,"
    " attempt BIGINT NOT NULL, added BIGINT NOT NULL, changed BIGINT NOT NULL,"
    " lease_end BIGINT NOT NULL, worker TEXT NOT NULL, reason TEXT NOT NULL,"
    " ready BIGINT NOT NULL DEFAULT 0, taken BIGINT NOT NULL DEFAULT 0, input BYTEA, proof BYTEA);"
    "CREATE INDEX jobs_open ON jobs(state, id);"
    "CREATE TABLE needs(job BIGINT, place BIGINT, child BIGINT NOT NULL, PRIMARY KEY(job, place));"
    "CREATE TABLE failures(job BIGINT, worker TEXT COLLATE \"C\", fault BIGINT,"
    " count BIGINT NOT NULL, PRIMARY KEY(job, worker, fault));"
    "CREATE TABLE artefacts(hash BYTEA PRIMARY KEY, bytes BYTEA NOT NULL);"
    "ALTER TABLE artefacts ALTER bytes SET STORAGE EXTERNAL;" /* proofs do not compress */
    "CREATE TABLE workers(name TEXT COLLATE \"C\" PRIMARY KEY, alive BIGINT NOT NULL);"
    "CREATE TABLE history(job BIGINT, attempt BIGINT, worker TEXT NOT NULL, fault BIGINT NOT NULL,"
    " ended BIGINT NOT NULL, took BIGINT NOT NULL, PRIMARY KEY(job, attempt));"
    "CREATE INDEX history_ended ON history(ended)";

/* Each leads to the next version.  Processes of the one before may be at work meanwhile. */
static const struct store_migration MIGRATIONS[] = {
    {"ALTER TABLE workers ADD gpu TEXT NOT NULL DEFAULT '';"
     "ALTER TABLE workers ADD gpu_usable BIGINT NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_memory BIGINT NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_proofs BIGINT NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_failures BIGINT NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_fallbacks BIGINT NOT NULL DEFAULT 0;"
     "CREATE TABLE gpu_totals(proofs BIGINT NOT NULL, failures BIGINT NOT NULL,"
     " fallbacks BIGINT NOT NULL); INSERT INTO gpu_totals VALUES (0, 0, 0);"},
};
_Static_assert(FIRST_VERSION + sizeof MIGRATIONS / sizeof MIGRATIONS[0] == STORE_JOBS_VERSION,
               "a step for each version");

struct server {
    struct store_jobs jobs;
    PGconn *conn;      /* NULL: the next statement connects */
    bool listening;    /* on this connection */
    bool notified;     /* since the last wait */
    uint64_t woken_ns; /* monotonic: when news last ended a wait */
    char *url;
    char schema[32];
    char session[sizeof SESSION + 64]; /* with the schema */
};

static struct server *server_of(struct store_jobs *jobs)
{
    return (struct server *)jobs;
}

static void disconnect(struct server *s)
{
    PQfinish(s->conn);
    s->conn = NULL;
    s->listening = false;
}

/* ---- one exchange with the server */

/* Without parameters and rows it may be several statements.  Else all is binary, numbers
 * big-endian. */
static bool send_query(PGconn *conn, const struct store_jobs_query *query)
{
    static const Oid OIDS[] = {[STORE_VALUE_NUMBER] = OID_INT8,
                               [STORE_VALUE_TEXT] = OID_TEXT,
                               [STORE_VALUE_BYTES] = OID_BYTEA};
    uint8_t numbers[STORE_VALUES_MAX][8];
    const char *values[STORE_VALUES_MAX] = {NULL};
    Oid types[STORE_VALUES_MAX] = {0};
    int lengths[STORE_VALUES_MAX] = {0}, binary[STORE_VALUES_MAX] = {0}, n = 0;
    if (query->values == NULL && query->take == NULL)
        return PQsendQuery(conn, query->sql) == 1;
    for (const struct store_value *v = query->values; v != NULL && v->kind != STORE_VALUE_END;
         v++, n++) {
        TD_ASSERT(n < (int)STORE_VALUES_MAX);
        for (unsigned i = 0; i < 8; i++)
            numbers[n][i] = (uint8_t)(v->cell.number >> (56 - 8 * i));
        struct td_bytes bytes =
            v->kind == STORE_VALUE_NUMBER ? td_bytes_of(numbers[n], 8) : v->cell.bytes;
        values[n] = bytes.len == 0 ? "" : (const char *)bytes.ptr;
        lengths[n] = (int)bytes.len;
        types[n] = OIDS[v->kind];
        binary[n] = 1;
    }
    return PQsendQueryParams(conn, query->sql, n, types, values, lengths, binary, 1) == 1;
}

/* Until PQgetResult will not block; false: the connection is of no more use. */
static bool await_result(PGconn *conn, int silence_ms)
{
    for (;;) {
        int unsent = PQflush(conn);
        if (unsent < 0 || PQstatus(conn) != CONNECTION_OK)
            return false;
        if (unsent == 0 && PQisBusy(conn) == 0)
            return true;
        struct pollfd p = {.fd = PQsocket(conn), .events = unsent ? POLLIN | POLLOUT : POLLIN};
        int ready = poll(&p, 1, silence_ms);
        if (ready == 0 || (ready < 0 && errno != EINTR) || PQconsumeInput(conn) == 0)
            return false;
    }
}

/* libpq keeps notifications without bound until they are taken. */
static void take_notifications(struct server *s)
{
    for (PGnotify *n; (n = PQnotifies(s->conn)) != NULL; PQfreemem(n))
        s->notified = true;
}

/* The last result, which is the error if there was one.  NULL: the connection is lost, and closed.
 */
static PGresult *exchange(struct server *s, const struct store_jobs_query *query)
{
    PGresult *last = NULL;
    bool sent = send_query(s->conn, query);
    bool prompt = query->sql == s->session || query->sql == BEGIN || query->sql == CLOCK;
    while (sent && await_result(s->conn, prompt ? PROMPT_SILENCE_MS : SILENCE_MS)) {
        PGresult *next = PQgetResult(s->conn);
        if (next == NULL && last != NULL) {
            take_notifications(s);
            return last;
        }
        PQclear(last);
        last = next;
        if (PQresultStatus(last) != PGRES_COMMAND_OK && PQresultStatus(last) != PGRES_TUPLES_OK &&
            PQresultErrorField(last, PG_DIAG_SQLSTATE) == NULL)
            break; /* neither an answer nor the server's refusal */
    }
    PQclear(last);
    disconnect(s);
    return NULL;
}

static bool command(struct server *s, const char *sql)
{
    PGresult *result = exchange(s, &(struct store_jobs_query){.sql = sql});
    bool done = PQresultStatus(result) == PGRES_COMMAND_OK;
    PQclear(result);
    return done;
}

/* ---- errors */

/* By SQLSTATE (PostgreSQL manual, appendix A); the first prefix that fits. */
static enum td_error error_of(const char *state)
{
    static const struct {
        const char *prefix;
        enum td_error err;
    } STATES[] = {
        {"08", TD_E_BUSY},    /* connection */
        {"25", TD_E_BUSY},    /* read-only: a standby, until it is promoted */
        {"40", TD_E_BUSY},    /* rolled back */
        {"53", TD_E_BUSY},    /* disk, memory or connections are used up */
        {"55P03", TD_E_BUSY}, /* lock timeout */
        {"57", TD_E_BUSY},    /* cancelled, shutting down */
        {"42", TD_E_RANGE},   /* no permission, or not our tables */
        {"XX", TD_E_CORRUPT},
    };
    for (size_t i = 0; i < sizeof STATES / sizeof STATES[0]; i++) {
        if (strncmp(state, STATES[i].prefix, strlen(STATES[i].prefix)) == 0)
            return STATES[i].err;
    }
    return TD_E_IO;
}

/* libpq and the server put what they repeat of the address in quotes: all of that is left out.  If
 * the address has a quote itself, nobody knows which of them pair up. */
static void hide_quoted(char out[STORE_JOB_TEXT_BYTES], const char *message, const char *url)
{
    const bool paired = strchr(url, '"') == NULL && strstr(url, "%22") == NULL;
    char line[STORE_JOB_TEXT_BYTES] = "";
    size_t len = 0;
    for (const char *at = message; *at != '\0' && *at != '\n' && len + 3 < sizeof line; at++) {
        if (*at != '"') {
            line[len++] = *at;
            continue;
        }
        memset(line + len, '*', 3);
        len += 3;
        if (!paired || (at = strchr(at + 1, '"')) == NULL)
            break;
    }
    store_job_text(out, td_bytes_of(line, len));
}

static void fail_to_connect(struct store_call *call, const char *message)
{
    static const char LEAD[] = " failed: ";
    char line[STORE_JOB_TEXT_BYTES];
    const char *cause = strstr(message, LEAD);
    hide_quoted(line, cause == NULL ? message : cause + strlen(LEAD), server_of(call->jobs)->url);
    store_call_fail(call, TD_E_BUSY, "cannot connect (%s); check %s", line,
                    strstr(line, "certificate") != NULL ? "host and sslrootcert"
                    : strstr(line, "password") != NULL  ? "user and ~/.pgpass"
                                                        : "server and address");
}

/* ---- the driver */

static void ignore_notice(void *self, const char *message)
{
    (void)self, (void)message;
}

/* `session`: a value of libpq's target_session_attrs. */
static PGconn *connect_to(const char *url, const char *session)
{
    /* The address comes last, so that what it says counts. */
    const char *const keys[] = {"fallback_application_name", "connect_timeout", "tcp_user_timeout",
                                "target_session_attrs",      "dbname",          NULL};
    const char *const values[] = {"tandem", "5", "20000", session, url, NULL};
    return PQconnectdbParams(keys, values, 1);
}

static bool reconnect(struct server *s, struct store_call *call)
{
    /* After a failover the first host may be a standby.  If no other answers, reads still work. */
    s->conn = connect_to(s->url, "read-write");
    if (PQstatus(s->conn) != CONNECTION_OK &&
        strstr(PQerrorMessage(s->conn), "read-only") != NULL) {
        PQfinish(s->conn);
        s->conn = connect_to(s->url, "any");
    }
    if (PQstatus(s->conn) == CONNECTION_OK && PQsetnonblocking(s->conn, 1) == 0) {
        PQsetNoticeProcessor(s->conn, ignore_notice, NULL);
        if (command(s, s->session))
            return true;
    }
    if (s->conn != NULL)
        fail_to_connect(call, PQerrorMessage(s->conn));
    disconnect(s);
    s->jobs.away = true;
    return false;
}

static void read_row(const PGresult *result, int index, struct store_cell row[STORE_VALUES_MAX])
{
    for (int i = 0; i < PQnfields(result) && i < (int)STORE_VALUES_MAX; i++) {
        struct td_bytes bytes =
            td_bytes_of(PQgetvalue(result, index, i), (size_t)PQgetlength(result, index, i));
        if (PQftype(result, i) != OID_INT8 && PQftype(result, i) != OID_INT4) {
            row[i].bytes = bytes;
            continue;
        }
        for (size_t k = 0; k < bytes.len; k++)
            row[i].number = row[i].number << 8 | bytes.ptr[k];
    }
}

static size_t server_query(struct store_call *call, const struct store_jobs_query *query)
{
    struct server *s = server_of(call->jobs);
    size_t count = 0;
    /* Outside a transaction a statement reads or begins one: it may be sent twice. */
    bool repeatable = s->conn == NULL || PQtransactionStatus(s->conn) == PQTRANS_IDLE;
    PGresult *result = s->conn == NULL ? NULL : exchange(s, query);
    if (result == NULL && repeatable && reconnect(s, call))
        result = exchange(s, query);
    if (result == NULL) {
        store_call_fail(call, TD_E_BUSY, "the connection was lost; try again");
        return 0;
    }
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    if (state != NULL) {
        const char *text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
        char line[2 * STORE_JOB_TEXT_BYTES], plain[STORE_JOB_TEXT_BYTES];
        snprintf(line, sizeof line, "%.140s (SQLSTATE %.5s)", text == NULL ? "" : text, state);
        store_job_text(plain, td_bytes_of_text(line));
        store_call_fail(call, error_of(state), "%s", plain);
        disconnect(s); /* the address may lead to a better server by now */
    }
    for (; count < (size_t)PQntuples(result) && count < query->rows_max; count++) {
        struct store_cell row[STORE_VALUES_MAX] = {{0}};
        read_row(result, (int)count, row);
        query->take(call, query->out, count, row);
    }
    PQclear(result);
    return count;
}

static void server_begin(struct store_call *call)
{
    store_call_run(call, BEGIN, NULL);
    if (call->access == STORE_ACCESS_REMOVE)
        store_call_run(call, "SELECT pg_advisory_xact_lock(" STORE_LOCK ")", NULL);
}

static void server_rollback(struct store_jobs *jobs)
{
    struct server *s = server_of(jobs);
    if (s->conn != NULL && PQtransactionStatus(s->conn) != PQTRANS_IDLE && !command(s, "ROLLBACK"))
        disconnect(s);
}

/* Every new or finished job wakes all idle workers, and each then asks for a lease.  Without this
 * pause, a fleet's spare workers could leave the server no time to add jobs. */
static void space_wakeups(struct server *s, uint32_t timeout_ms)
{
    const struct td_clock clock = td_clock_system();
    const uint64_t since_ms = (td_clock_mono_ns(&clock) - s->woken_ns) / 1000000u;
    if (since_ms < STORE_JOB_WAKE_GAP_MS) {
        const uint64_t left_ms = STORE_JOB_WAKE_GAP_MS - since_ms;
        (void)poll(NULL, 0, (int)(left_ms < timeout_ms ? left_ms : timeout_ms));
    }
    s->woken_ns = td_clock_mono_ns(&clock);
}

static void server_notify(struct store_call *call)
{
    store_call_run(call, "NOTIFY " CHANNEL, NULL);
}

static void server_wait(struct store_jobs *jobs, uint32_t timeout_ms)
{
    struct server *s = server_of(jobs);
    if (s->conn != NULL && !s->listening) {
        s->listening = command(s, "LISTEN " CHANNEL);
        s->notified = s->listening; /* what came before was missed */
    }
    /* poll passes over the -1 of no connection, and sleeps. */
    struct pollfd p = {.fd = PQsocket(s->conn), .events = POLLIN};
    if (!s->notified && poll(&p, 1, timeout_ms < INT32_MAX ? (int)timeout_ms : INT32_MAX) > 0) {
        if (PQconsumeInput(s->conn) == 1)
            take_notifications(s);
        else
            disconnect(s);
    }
    if (s->notified)
        space_wakeups(s, timeout_ms);
    s->notified = false;
}

static void server_close(struct store_jobs *jobs)
{
    disconnect(server_of(jobs));
    free(server_of(jobs)->url);
    free(jobs);
}

static const struct store_driver DRIVER = {
    .query = server_query,
    .begin = server_begin,
    .rollback = server_rollback,
    .notify = server_notify,
    .wait = server_wait,
    .close = server_close,
    .put_sql = SQL_PUT_ARTEFACT("FROM pg_advisory_xact_lock_shared(" STORE_LOCK ")"),
    .begin_after_sql = "SELECT setval('jobs_id_seq', $1) FROM jobs_id_seq WHERE NOT is_called",
    .clock_sql = CLOCK,
};

/* ---- opening */

/* Of a password with a bare @ or /, libpq would take a part for the host and ask DNS for it. */
static bool well_formed(const char *url)
{
    if (strncmp(url, "postgresql://", 13) != 0 && strncmp(url, "postgres://", 11) != 0)
        return false;
    const char *authority = strstr(url, "://") + 3, *at = strrchr(authority, '@');
    if (at != NULL && at != strpbrk(authority, "@/?"))
        return false;
    PQconninfoOption *options = PQconninfoParse(url, NULL);
    bool parsed = options != NULL;
    PQconninfoFree(options);
    return parsed;
}

static bool has_schema(struct store_call *call)
{
    return store_call_number(call,
                             "SELECT count(*) FROM pg_tables"
                             " WHERE schemaname = $1 AND tablename = 'version'",
                             SQL_WITH(SQL_TEXT(server_of(call->jobs)->schema))) > 0;
}

/* 0: there is no store, or an error. */
static uint64_t read_version(struct store_call *call)
{
    if (!has_schema(call))
        return 0;
    uint64_t version = store_call_number(call, "SELECT number FROM version", NULL);
    if (version > STORE_JOBS_VERSION)
        store_call_fail(call, TD_E_UNSUPPORTED, "made by a newer version; use that one");
    if (version < FIRST_VERSION)
        store_call_fail(call, TD_E_RANGE, "its schema \"%s\" is not a job store",
                        server_of(call->jobs)->schema);
    return call->err == TD_OK ? version : 0;
}

/* Under the store's lock: a fleet's workers may all start at once. */
static enum td_error migrate(struct store_jobs *jobs, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_REMOVE, error);
    uint64_t version = read_version(&call);
    if (version == 0) {
        char create[64];
        snprintf(create, sizeof create, "CREATE SCHEMA IF NOT EXISTS %s", server_of(jobs)->schema);
        /* Even with IF NOT EXISTS it takes a right that the owner of a given schema may lack. */
        if (store_call_number(&call, "SELECT count(*) FROM pg_namespace WHERE nspname = $1",
                              SQL_WITH(SQL_TEXT(server_of(jobs)->schema))) == 0)
            store_call_run(&call, create, NULL);
        store_call_run(&call, SCHEMA, NULL);
        version = FIRST_VERSION;
    }
    for (; version < STORE_JOBS_VERSION; version++)
        store_call_run(&call, MIGRATIONS[version - FIRST_VERSION].sql, NULL);
    store_call_run(&call, "UPDATE version SET number = $1", SQL_WITH(SQL_NUMBER(version)));
    return store_call_end(&call);
}

enum opening { OPEN_CHECK, OPEN_EXISTING, OPEN_CREATE };

static enum td_error identify(struct store_jobs *jobs, enum opening how, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    uint64_t version = read_version(&call);
    if (version == 0 && how != OPEN_CREATE)
        store_call_fail(&call, TD_E_NOTFOUND, "it has no job store");
    enum td_error err = store_call_end(&call);
    return err == TD_OK && how != OPEN_CHECK && version < STORE_JOBS_VERSION ? migrate(jobs, error)
                                                                             : err;
}

static enum td_error open_server(struct store_jobs **out, const char *url, const char *schema,
                                 enum opening how, const struct td_clock *clock,
                                 struct store_error *error)
{
    *out = NULL;
    if (!well_formed(url))
        return store_fail(error, TD_E_RANGE, "on PostgreSQL",
                          "the address is not postgresql://USER:PASSWORD@HOST:PORT/NAME; "
                          "in a password write %%40 for @, %%2F for /, %%3F for ?, %%25 for %%");
    struct server *s = calloc(1, sizeof *s);
    if (s == NULL || (s->url = strdup(url)) == NULL) {
        free(s);
        return store_fail(error, TD_E_NOMEM, "on PostgreSQL", "out of memory");
    }
    snprintf(s->schema, sizeof s->schema, "%s", schema);
    snprintf(s->session, sizeof s->session, "SET search_path = %s; %s", s->schema, SESSION);
    s->jobs.driver = &DRIVER;
    s->jobs.has_clock = clock != NULL;
    if (clock != NULL)
        s->jobs.clock = *clock;
    td_url_redact(s->jobs.name, sizeof s->jobs.name, td_bytes_of_text(url));
    enum td_error err = identify(&s->jobs, how, error);
    if (err == TD_OK)
        *out = &s->jobs;
    else
        server_close(&s->jobs);
    return err;
}

enum td_error store_jobs_connect(struct store_jobs **out, const char *url, const char *schema,
                                 bool create, const struct td_clock *clock,
                                 struct store_error *error)
{
    return open_server(out, url, schema, create ? OPEN_CREATE : OPEN_EXISTING, clock, error);
}

enum td_error store_jobs_check_server(const char *url, const char *schema,
                                      const struct td_clock *clock, uint64_t *workers,
                                      struct store_error *error)
{
    struct store_jobs *jobs;
    enum td_error err = open_server(&jobs, url, schema, OPEN_CHECK, clock, error);
    *workers = 0;
    if (err == TD_OK)
        err = store_fleet_count(jobs, td_clock_wall_ms(clock), workers, error);
    store_jobs_close(jobs);
    return err;
}
