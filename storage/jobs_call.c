/* Statements and transactions of the job store, over either driver. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/core/utf8.h"
#include "storage/jobs_internal.h"

struct store_call store_call_begin(struct store_jobs *jobs, enum store_access access,
                                   struct store_error *error)
{
    struct store_call call = {
        .jobs = jobs, .access = access, .error = error, .uptime_ms = UINT64_MAX};
    if (access != STORE_ACCESS_READ)
        jobs->driver->begin(&call);
    return call;
}

enum td_error store_call_end(struct store_call *call)
{
    if (call->access == STORE_ACCESS_READ)
        return call->err;
    store_call_run(call, "COMMIT", NULL);
    if (call->err != TD_OK)
        call->jobs->driver->rollback(call->jobs);
    return call->err;
}

void store_call_fail(struct store_call *call, enum td_error err, const char *format, ...)
{
    char text[sizeof call->error->text];
    va_list args;
    if (call->err != TD_OK)
        return;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    call->err = store_fail(call->error, err, call->jobs->name, "%s", text);
}

size_t store_call_rows(struct store_call *call, const char *sql, const struct store_value *values,
                       store_row_fn *take, void *out, size_t rows_max)
{
    const struct store_jobs_query query = {sql, values, take, out, rows_max};
    size_t count = call->err == TD_OK ? call->jobs->driver->query(call, &query) : 0;
    return call->err == TD_OK ? count : 0;
}

void store_call_run(struct store_call *call, const char *sql, const struct store_value *values)
{
    store_call_rows(call, sql, values, NULL, NULL, 0);
}

static void take_number(struct store_call *call, void *out, size_t index,
                        const struct store_cell *row)
{
    (void)call;
    ((uint64_t *)out)[index] = row[0].number;
}

size_t store_call_numbers(struct store_call *call, const char *sql,
                          const struct store_value *values, uint64_t *out, size_t rows_max)
{
    return store_call_rows(call, sql, values, take_number, out, rows_max);
}

uint64_t store_call_number(struct store_call *call, const char *sql,
                           const struct store_value *values)
{
    uint64_t number = 0;
    return store_call_numbers(call, sql, values, &number, 1) == 1 ? number : 0;
}

void store_call_notify(struct store_call *call)
{
    call->jobs->driver->notify(call);
}

/* Our clock is read after the server's, so a delay makes our times too early, never too late: it
 * cannot end another worker's lease. */
static void take_clock(struct store_call *call, void *out, size_t index,
                       const struct store_cell *row)
{
    (void)out, (void)index;
    call->offset_ms = row[0].number - td_clock_wall_ms(&call->jobs->clock);
    if (call->jobs->away)
        call->jobs->back_ms = row[0].number;
    call->jobs->away = false;
    call->uptime_ms =
        row[0].number - (row[1].number > call->jobs->back_ms ? row[1].number : call->jobs->back_ms);
}

uint64_t store_call_clock(struct store_call *call, uint64_t caller_ms)
{
    if (call->jobs->has_clock)
        store_call_rows(call, call->jobs->driver->clock_sql, NULL, take_clock, NULL, 1);
    return caller_ms + call->offset_ms;
}

uint64_t store_call_caller_ms(const struct store_call *call, uint64_t store_ms)
{
    return store_ms == 0 ? 0 : store_ms - call->offset_ms;
}

void store_job_text(char out[STORE_JOB_TEXT_BYTES], struct td_bytes text)
{
    size_t len = text.len < STORE_JOB_TEXT_BYTES ? text.len : STORE_JOB_TEXT_BYTES - 1;
    for (size_t i = 0; i < len;) {
        const uint8_t *at = text.ptr + i;
        size_t n = td_utf8_bytes(at, text.ptr + len);
        if (n == 0 || at[0] < ' ' || at[0] == 0x7F || (at[0] == 0xC2 && at[1] < 0xA0)) {
            out[i++] = '?';
        } else {
            memcpy(out + i, at, n);
            i += n;
        }
    }
    out[len] = '\0';
}
