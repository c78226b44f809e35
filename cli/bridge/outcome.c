/* Outcomes that only a node shows.  A script books a payment by its status, so a remote node's word
 * never gets there. */
#include <stdarg.h>

#include "cli/bridge/bridge_internal.h"

bool bridge_trusts_nodes(const struct l1_session *s)
{
    return session_trusts(s, s->o->rpc) && session_trusts(s, bridge_options(s)->destination_rpc);
}

bool bridge_check_redirect_by_hash(struct l1_session *s)
{
    struct td_addr to;
    return session_address_option(s, "--to", bridge_options(s)->to, &to) &&
           (td_addr_eq(&to, &s->account) || bridge_trusts_nodes(s) ||
            session_fail(s, NODE_EXIT_USAGE,
                         "a remote node could choose which of your payments --to redirects\n"
                         "Leave out --to and pass the money on, or add --trust-nodes if the node "
                         "is your own"));
}

void bridge_put_outcome(json_t *report, bool is_sure, const char *status)
{
    session_put_text(report, "status", is_sure ? status : "unconfirmed");
    if (!is_sure)
        session_put_text(report, "nodeSays", status);
}

void bridge_say_outcome(struct l1_session *s, bool is_sure, const char *format, ...)
{
    char text[SESSION_LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    session_say(s, "%s%s", is_sure ? "" : "unconfirmed, since only a remote node says so: ", text);
}

void bridge_sent_only(struct l1_session *s)
{
    const bool is_sure = session_trusts(s, s->o->rpc);
    bridge_put_outcome(s->result, is_sure, "sent");
    if (!is_sure)
        bridge_say_outcome(s, false, "it is sent");
}

void bridge_executed(struct l1_session *s, const struct session_step *step)
{
    session_end(s);
    bridge_put_outcome(s->result, bridge_trusts_nodes(s), "executed");
    session_put_hash(s->result, "l2Transaction", &step->tx);
    session_put_number(s->result, "l2Block", step->block);
    if (!bridge_trusts_nodes(s))
        bridge_say_outcome(s, false, "it is executed");
}
