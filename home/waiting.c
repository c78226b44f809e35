#define _POSIX_C_SOURCE 200809L
#include "home/waiting.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/host/clock.h"
#include "base/host/text.h"

#define REPEAT_S 60u
#define PAUSE_MIN_MS 250u
#define PAUSE_MAX_MS 12000u

uint64_t l1_now_s(void)
{
    const struct td_clock clock = td_clock_system();
    return 1u + td_clock_mono_ns(&clock) / 1000000000u;
}

void l1_print_line(FILE *to, const char *prefix, const char *text)
{
    /* Standard error has no buffer, and a reader should not see half a line. */
    char *line = NULL;
    size_t len = 0;
    FILE *whole = open_memstream(&line, &len), *out = whole != NULL ? whole : to;
    (void)fputs(prefix, out);
    td_text_print(out, td_bytes_of_text(text));
    (void)fputc('\n', out);
    if (whole != NULL && fclose(whole) == 0)
        (void)fwrite(line, 1, len, to);
    free(line);
    (void)fflush(to);
}

uint64_t l1_wait(struct l1_waiting *w, FILE *err, uint64_t after_s, const char *format,
                 va_list args)
{
    const uint64_t now = l1_now_s();
    struct l1_waiting fresh = {.since_s = now};
    (void)vsnprintf(fresh.text, sizeof fresh.text, format, args);
    if (strcmp(fresh.text, w->text) != 0)
        *w = fresh;
    if (w->said_s == 0 ? now - w->since_s >= after_s : now - w->said_s >= REPEAT_S) {
        w->said_s = now;
        l1_print_line(err, "waiting for ", w->text);
    }
    /* A twentieth of the wait so far: quick on a local network, modest for hours. */
    uint64_t ms = (now - w->since_s) * 50u;
    ms = ms < PAUSE_MIN_MS ? PAUSE_MIN_MS : ms > PAUSE_MAX_MS ? PAUSE_MAX_MS : ms;
    (void)nanosleep(&(struct timespec){(time_t)(ms / 1000u), (long)(ms % 1000u) * 1000000L}, NULL);
    return l1_now_s() - w->since_s;
}
