#include <stdarg.h>

#include "cli/session/session.h"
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
