/* A request for any JSON-RPC method, through the transport of rpc.h: for methods that only Tandem's
 * own nodes have. */
#pragma once

#include <jansson.h>

#include "settlement/client/rpc.h"

/* `params` is a JSON array.  *answer, which the caller releases, is {"result": …} or {"error": …}.
 * Errors as in rpc.h, also for an internal error of the node, and then *answer is NULL. */
TD_MUST_CHECK enum td_error l1_rpc_any(struct l1_rpc *r, const char *method, const char *params,
                                       json_t **answer);
