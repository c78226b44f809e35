/* What is said of an account that cannot pay. */
#pragma once

#include "base/core/types.h"

#define L1_SHORTFALL_BYTES 200u

/* "0x… has 0.001ether and needs 0.02ether", rounded down and up to a millionth.  Returns `out`. */
const char *l1_shortfall_text(char out[L1_SHORTFALL_BYTES], const struct td_addr *account,
                              struct td_wei has, struct td_wei needs);

/* What to send so that the account has `needs`, of which `fees` depend on the price of gas: with a
 * quarter of those to spare.  In the form above; returns `out`. */
const char *l1_top_up_text(char out[L1_SHORTFALL_BYTES], struct td_wei has, struct td_wei needs,
                           struct td_wei fees);
