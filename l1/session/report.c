#define _POSIX_C_SOURCE 200809L
#include <stdarg.h>
#include <string.h>
#include <time.h>

#include "base/host/clock.h"
#include "base/host/text.h"
#include "l1/session/session.h"
#include "settlement/client/revert.h"

#define SECOND_NS UINT64_C(1000000000)
#define REPEAT_NS (60u * SECOND_NS)
/* A pause is a twentieth of the wait so far: quick on a local network, modest for hours. */
#define PAUSE_MIN_NS (SECOND_NS / 4u)
#define PAUSE_MAX_NS (12u * SECOND_NS)

static uint64_t now_ns(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

bool bridge_fail(struct bridge *b, int code, const char *format, ...)
{
    char text[3u * BRIDGE_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    b->code = node_cli_fail(b->cli, b->err, code, "%s", text);
    bridge_put_text(b->result, "error", text);
    return false;
}

bool bridge_refused(struct bridge *b, const char *what, const uint8_t reason[4])
{
    char text[L1_REVERT_TEXT_BYTES];
    if (l1_revert_name(reason) != NULL)
        bridge_put_text(b->result, "revert", l1_revert_name(reason));
    return bridge_fail(b, NODE_EXIT_CHECK_FAILED, "%s is refused\n%s", what,
                       l1_revert_text(text, reason));
}

static void print_line(FILE *to, const char *prefix, const char *text)
{
    fputs(prefix, to);
    td_text_print(to, td_bytes_of_text(text));
    fputc('\n', to);
    fflush(to);
}

void bridge_say(struct bridge *b, const char *format, ...)
{
    char text[2u * BRIDGE_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    print_line(b->cli->json ? b->err : b->out, "", text);
}

void bridge_wait(struct bridge *b, const char *format, ...)
{
    const uint64_t now = now_ns();
    char text[BRIDGE_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    const bool changed = strcmp(text, b->waiting) != 0;
    if (changed) {
        memcpy(b->waiting, text, sizeof text);
        b->waiting_since_ns = now;
    }
    if (changed || now - b->waiting_said_ns >= REPEAT_NS) {
        b->waiting_said_ns = now;
        print_line(b->err, "waiting for ", text);
    }
    uint64_t pause = (now - b->waiting_since_ns) / 20u;
    pause = pause < PAUSE_MIN_NS ? PAUSE_MIN_NS : pause > PAUSE_MAX_NS ? PAUSE_MAX_NS : pause;
    nanosleep(&(struct timespec){(time_t)(pause / SECOND_NS), (long)(pause % SECOND_NS)}, NULL);
}

uint64_t bridge_waited_s(const struct bridge *b)
{
    return (now_ns() - b->waiting_since_ns) / SECOND_NS;
}

void bridge_put_text(json_t *object, const char *name, const char *text)
{
    (void)json_object_set_new(object, name, json_string(text));
}

void bridge_put_number(json_t *object, const char *name, uint64_t v)
{
    (void)json_object_set_new(object, name, json_integer((json_int_t)v));
}

void bridge_put_address(json_t *object, const char *name, const struct td_addr *v)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, v);
    bridge_put_text(object, name, text);
}

void bridge_put_hash(json_t *object, const char *name, const struct td_hash *v)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, v);
    bridge_put_text(object, name, text);
}

void bridge_put_amount(json_t *object, const char *name, const struct td_wei *v)
{
    char text[TD_WEI_TEXT_BYTES];
    td_wei_print(text, v);
    bridge_put_text(object, name, text);
}
