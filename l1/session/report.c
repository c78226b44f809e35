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

bool session_fail(struct l1_session *s, int code, const char *format, ...)
{
    char text[3u * SESSION_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    s->code = node_cli_fail(s->cli, s->err, code, "%s", text);
    session_put_text(s->result, "error", text);
    return false;
}

bool session_refused(struct l1_session *s, const char *what, const uint8_t reason[4])
{
    char text[L1_REVERT_TEXT_BYTES];
    if (l1_revert_name(reason) != NULL)
        session_put_text(s->result, "revert", l1_revert_name(reason));
    return session_fail(s, NODE_EXIT_CHECK_FAILED, "%s is refused\n%s", what,
                        l1_revert_text(text, reason));
}

static void print_line(FILE *to, const char *prefix, const char *text)
{
    fputs(prefix, to);
    td_text_print(to, td_bytes_of_text(text));
    fputc('\n', to);
    fflush(to);
}

void session_say(struct l1_session *s, const char *format, ...)
{
    char text[2u * SESSION_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    print_line(s->cli->json ? s->err : s->out, "", text);
}

void session_wait(struct l1_session *s, const char *format, ...)
{
    const uint64_t now = now_ns();
    char text[SESSION_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    const bool changed = strcmp(text, s->waiting) != 0;
    if (changed) {
        memcpy(s->waiting, text, sizeof text);
        s->waiting_since_ns = now;
    }
    if (changed || now - s->waiting_said_ns >= REPEAT_NS) {
        s->waiting_said_ns = now;
        print_line(s->err, "waiting for ", text);
    }
    uint64_t pause = (now - s->waiting_since_ns) / 20u;
    pause = pause < PAUSE_MIN_NS ? PAUSE_MIN_NS : pause > PAUSE_MAX_NS ? PAUSE_MAX_NS : pause;
    nanosleep(&(struct timespec){(time_t)(pause / SECOND_NS), (long)(pause % SECOND_NS)}, NULL);
}

uint64_t session_waited_s(const struct l1_session *s)
{
    return (now_ns() - s->waiting_since_ns) / SECOND_NS;
}

const char *session_ether_print(char out[NODE_AMOUNT_TEXT_BYTES], const struct td_wei *amount)
{
    node_amount_print(out, amount);
    return out;
}

void session_put_text(json_t *object, const char *name, const char *text)
{
    (void)json_object_set_new(object, name, json_string(text));
}

void session_put_number(json_t *object, const char *name, uint64_t v)
{
    (void)json_object_set_new(object, name, json_integer((json_int_t)v));
}

void session_put_address(json_t *object, const char *name, const struct td_addr *v)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, v);
    session_put_text(object, name, text);
}

void session_put_hash(json_t *object, const char *name, const struct td_hash *v)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, v);
    session_put_text(object, name, text);
}

void session_put_amount(json_t *object, const char *name, const struct td_wei *v)
{
    char text[TD_WEI_TEXT_BYTES];
    td_wei_print(text, v);
    session_put_text(object, name, text);
}
