/* How a command waits: a line that says what for, a pause, and the limits of its patience. */
#pragma once

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

/* An endpoint may lag or rest, so only what is wrong for this long is an error. */
#define L1_PATIENCE_S 30u
/* Without progress for this long a command ends, and continues when it is run again.  A lost nonce
 * and the next one both wait for finality, a quarter of an hour each. */
#define L1_STALL_S 3600u
#define L1_LINE_BYTES 320u

/* Zero it first. */
struct l1_waiting {
    char text[L1_LINE_BYTES];
    uint64_t since_s, said_s; /* on l1_now_s's clock; said_s 0: not yet */
};

/* Monotonic seconds, never 0. */
uint64_t l1_now_s(void);
/* Print "waiting for TEXT" once it has been so for `after_s`, and then every minute.  Then pause,
 * for 0.25 s at first and up to 12 s.  Returns the seconds since the text last changed. */
__attribute__((format(printf, 4, 0))) uint64_t
l1_wait(struct l1_waiting *w, FILE *err, uint64_t after_s, const char *format, va_list args);
/* A line of text that may come from outside. */
void l1_print_line(FILE *to, const char *prefix, const char *text);
