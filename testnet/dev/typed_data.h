/* EIP-712 for types that are known only from their JSON, as eth_signTypedData_v4 gets them. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/core/types.h"

#define DEV_TYPED_WHY_BYTES 200u

/* Computes the digest to sign of {types, primaryType, domain, message}.  False: `why` names the
 * member that is wrong. */
bool dev_typed_digest(struct td_hash *out, const json_t *data, char why[DEV_TYPED_WHY_BYTES]);
