#include "l1/format/funds.h"

#include <stdio.h>

#include "base/core/hex.h"
#include "common/config/typed.h"

#define MILLION 1000000u
#define MICROETHER UINT64_C(1000000000000)

static const char *ether(char out[NODE_AMOUNT_TEXT_BYTES], struct td_wei wei, bool up)
{
    const uint32_t low = td_wei_div_u32(&wei, MILLION), high = td_wei_div_u32(&wei, MILLION);
    if (td_wei_mul_u64(&wei, &wei, MICROETHER, up && (low | high) != 0 ? MICROETHER : 0) != TD_OK)
        return "more than all ether";
    if (td_wei_is_zero(&wei))
        return "0ether";
    node_amount_print(out, &wei);
    return out;
}

const char *l1_shortfall_text(char out[L1_SHORTFALL_BYTES], const struct td_addr *account,
                              struct td_wei has, struct td_wei needs)
{
    char address[TD_ADDR_TEXT_BYTES], a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES];
    td_addr_print(address, account);
    snprintf(out, L1_SHORTFALL_BYTES, "%s has %.66s and needs %.66s", address, ether(a, has, false),
             ether(b, needs, true));
    return out;
}

const char *l1_top_up_text(char out[L1_SHORTFALL_BYTES], struct td_wei has, struct td_wei needs,
                           struct td_wei fees)
{
    char amount[NODE_AMOUNT_TEXT_BYTES];
    (void)td_wei_div_u32(&fees, 4);
    const bool known =
        td_wei_sub(&needs, &needs, &has) == TD_OK && td_wei_add(&needs, &needs, &fees) == TD_OK;
    snprintf(out, L1_SHORTFALL_BYTES, "%s", known ? ether(amount, needs, true) : "more ether");
    return out;
}
