/* The report's lines, and how a task hands its result to the supervisor. */
#define _POSIX_C_SOURCE 200809L
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "cli/prover/check/check_internal.h"

void check_say(const struct check *k, const char *format, ...)
{
    char line[2u * CHECK_LINE_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(line, sizeof line, format, args);
    va_end(args);
    FILE *const streams[] = {k->screen, k->report};
    for (size_t i = 0; i < 2; i++) {
        (void)fprintf(streams[i], "%s%s\n", k->task != NULL ? "  " : "", line);
        (void)fflush(streams[i]);
    }
}

void check_record(const struct check *k, json_t *members)
{
    const bool stored = json_object_update_new(k->figures, members) == 0;
    TD_ASSERT(stored);
}

/* ---- results */

/* Takes `result`.  The driver's handlers at exit would wait for a device that hangs. */
[[noreturn]] static void end(const struct check *k, json_t *result)
{
    char path[NODE_PATH_BYTES];
    check_path(path, k, "%s.json", k->task);
    _exit(json_dump_file(result, path, JSON_COMPACT) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

__attribute__((format(printf, 2, 0))) static json_t *result_of(const char *result,
                                                               const char *format, va_list args)
{
    char why[2u * CHECK_LINE_BYTES];
    (void)vsnprintf(why, sizeof why, format, args);
    json_t *text = json_string(why);
    /* A path, or a line that was cut, need not be UTF-8. */
    for (char *at = why; text == NULL && *at != '\0'; at++)
        *at = (unsigned char)*at < 0x80u ? *at : (char)'?';
    return json_pack("{ss so}", "result", result, "why", text != NULL ? text : json_string(why));
}

void check_pass(const struct check *k)
{
    end(k, json_pack("{ss sO}", "result", "passed", "figures", k->figures));
}

void check_fail(const struct check *k, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    json_t *result = result_of("failed", format, args);
    va_end(args);
    end(k, result);
}

void check_skip(const struct check *k, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    json_t *result = result_of("skipped", format, args);
    va_end(args);
    end(k, result);
}

json_t *check_result(const struct check *k, const char *task)
{
    char path[NODE_PATH_BYTES];
    check_path(path, k, "%s.json", task);
    json_t *result = json_load_file(path, 0, NULL);
    (void)unlink(path); /* the card's part may run again */
    return result;
}

/* ---- names and numbers */

void check_path(char out[NODE_PATH_BYTES], const struct check *k, const char *format, ...)
{
    char name[128];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(name, sizeof name, format, args);
    va_end(args);
    const int len = snprintf(out, NODE_PATH_BYTES, "%s/%s", k->folder, name);
    TD_ASSERT(len > 0 && (size_t)len < NODE_PATH_BYTES); /* the folder's name leaves room */
}

uint64_t check_scaled(const struct check *k, uint64_t size)
{
    const double scaled = (double)size * k->scale + 0.5;
    return scaled >= 1 ? (uint64_t)scaled : 1;
}

double check_seconds(void)
{
    return (double)prover_now_ns() / 1e9;
}

static int by_value(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

double check_median(double *values, size_t count)
{
    qsort(values, count, sizeof *values, by_value);
    return (values[(count - 1u) / 2u] + values[count / 2u]) / 2;
}
