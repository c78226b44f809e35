/* A session's calls of view functions.  Failures are reported as in session.h. */
#pragma once

#include "l1/session/session.h"

/* At the block `tag`.  *answered is false if it reverts or its result does not decode. */
static inline bool session_try_call(struct l1_session *s, struct l1_rpc *rpc, enum l1_tag tag,
                                    const struct td_addr *to, struct l1_view view, bool *answered)
{
    do {
        struct l1_head head;
        if (l1_rpc_head(rpc, tag, &head) != TD_OK)
            continue;
        const enum td_error err = l1_view_read(rpc, &head, to, 1000000u, view);
        *answered = err == TD_OK;
        if (err == TD_OK || l1_view_rejected(err))
            return true;
    } while (session_retry(s, rpc));
    return false;
}

/* At the newest block; anything but an answer is a failure. */
static inline bool session_call(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *to,
                                struct l1_view view)
{
    char address[TD_ADDR_TEXT_BYTES];
    bool answered;
    td_addr_print(address, to);
    return session_try_call(s, rpc, L1_LATEST, to, view, &answered) &&
           (answered ||
            session_fail(s, NODE_EXIT_CHECK_FAILED,
                         "%s on %s does not answer %s\nCheck the address and the endpoint", address,
                         rpc == s->l1 ? "L1" : "L2", view.function->signature));
}
