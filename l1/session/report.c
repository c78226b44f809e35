#include <stdarg.h>

#include "l1/session/session.h"
#include "settlement/client/revert.h"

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

bool session_refused(struct l1_session *s, const char *what, const uint8_t reason[L1_REVERT_BYTES])
{
    char text[L1_REVERT_TEXT_BYTES];
    if (l1_revert_name(reason) != NULL)
        session_put_text(s->result, "revert", l1_revert_name(reason));
    return session_fail(s, NODE_EXIT_CHECK_FAILED, "%s is refused\n%s", what,
                        l1_revert_text(text, reason));
}

void session_say(struct l1_session *s, const char *format, ...)
{
    char text[2u * SESSION_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    l1_print_line(s->cli->json ? s->err : s->out, "", text);
}

uint64_t session_wait(struct l1_session *s, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    const uint64_t waited_s = l1_wait(&s->waiting, s->err, 0, format, args);
    va_end(args);
    return waited_s;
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
