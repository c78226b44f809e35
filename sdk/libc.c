/* What picolibc needs from a system.  The linker drops whatever a program does not use, and a
 * program may replace any of it. */
#include "tandem.h"

#if __has_include(<picolibc.h>)
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WEAK __attribute__((weak))

static int put(char letter, FILE *to)
{
    (void)to;
#ifdef TANDEM_DEBUG
    tandem_print(&letter, 1);
#endif
    return (unsigned char)letter;
}

/* NOLINTNEXTLINE(cert-fio38-c): picolibc's streams are defined in this way. */
static FILE console = FDEV_SETUP_STREAM(put, NULL, NULL, _FDEV_SETUP_WRITE);
WEAK FILE *const stdin = &console;
WEAK FILE *const stdout = &console;
WEAK FILE *const stderr = &console;

int tandem_printf(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int len = vfprintf(stdout, format, arguments);
    va_end(arguments);
    return len;
}

WEAK void _exit(int status)
{
    (void)status;
    tandem_fail("exit");
}

WEAK void abort(void)
{
    tandem_fail("abort");
}

/* picolibc's own would link printf. */
WEAK void __assert_func(const char *file, int line, const char *function, const char *condition)
{
    char reason[129] = "assertion failed: ";
    tandem_debug("%s:%d: in %s\n", file, line, function);
    tandem_fail(strncat(reason, condition, sizeof reason - 1 - strlen(reason)));
}

/* picolibc's own are compiled without the check for zero. */
#define DIVISION(name, type)                                                                       \
    WEAK name##_t name(type a, type b)                                                             \
    {                                                                                              \
        return (name##_t){a / b, a % b};                                                           \
    }
DIVISION(div, int)
DIVISION(ldiv, long)
DIVISION(lldiv, long long)
DIVISION(imaxdiv, intmax_t)
#endif
