#include "services/escape/beneficiary.h"

#include <stdio.h>
#include <string.h>

#include "base/core/hex.h"
#include "l1/calls/loss.h"

bool node_beneficiary_read(struct td_addr *out, const struct node_config *options)
{
    const char *text = node_config_text(options, NODE_OPT_L1_BENEFICIARY);
    *out = (struct td_addr){};
    return text[0] == '\0' ||
           (td_addr_parse(out, text, strlen(text)) == TD_OK && !td_addr_is_zero(out));
}

enum td_error node_beneficiary_check(const struct node_l1_at *at, const struct node_genesis *g,
                                     const struct td_addr *beneficiary,
                                     char text[NODE_BENEFICIARY_TEXT_BYTES])
{
    char shown[TD_ADDR_TEXT_BYTES];
    struct node_loss_chain chain = {.contract = g->contract};
    struct node_loss loss;
    if (g->development || td_addr_is_zero(beneficiary))
        return TD_OK;
    const enum td_error err = node_l1_read_contracts(at, &g->contract, g->l1_chain_id, &chain.l1);
    if (!node_loss_on_l1(&loss, &chain, beneficiary))
        return err == TD_E_RANGE ? TD_E_MALFORMED : err;
    td_addr_print(shown, beneficiary);
    (void)snprintf(text, NODE_BENEFICIARY_TEXT_BYTES, "%s is %s, and could never claim a reward",
                   shown, loss.what);
    return TD_E_RANGE;
}
