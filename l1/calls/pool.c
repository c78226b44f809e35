#include "l1/calls/pool.h"

#include <stdio.h>
#include <string.h>

#include "common/config/typed.h"

#define COMMISSION_DECIMALS 2u

enum td_error node_pool_read(struct node_pool *out, const struct node_l1_at *at,
                             const struct node_payers *payers, uint64_t chain_id,
                             const struct td_addr *address)
{
    struct td_wei next_s = {}, reduced_s = {};
    *out = (struct node_pool){};
    uint32_t payer;
    enum td_error err = node_payers_find_pool(payers, &payer, at, chain_id, address);
    if (err != TD_OK || payer == payers->count)
        return err;
    const struct l1_view views[] = {abi_pool_registry(&out->registry),
                                    abi_pool_operator(&out->operator),
                                    abi_pool_validator(&out->validator),
                                    abi_pool_commission(&out->commission),
                                    abi_pool_next_commission(&out->next_commission),
                                    abi_pool_next_commission_at(&next_s),
                                    abi_pool_reduced_at(&reduced_s),
                                    abi_pool_shared_out(&out->is_shared_out),
                                    abi_pool_totals(&out->totals)};
    for (size_t i = 0; err == TD_OK && i < sizeof views / sizeof views[0]; i++)
        err = node_l1_view(at, address, views[i]);
    if (err != TD_OK)
        return err;
    out->address = *address;
    out->payer = payer;
    out->next_commission_s = l1_abi_u64(next_s);
    out->reduced_s = l1_abi_u64(reduced_s);
    err = node_l1_view(at, address, abi_pool_capacity(&out->capacity));
    out->has_ended = err == TD_E_NOTFOUND;
    return out->has_ended ? TD_OK : err;
}

/* The sign is required, since a bare 0.05 could mean 5%. */
bool node_commission_parse(uint16_t *out, const char *text)
{
    struct td_wei rate;
    const size_t len = strspn(text, "0123456789.");
    char number[NODE_COMMISSION_TEXT_BYTES];
    if (len >= sizeof number || strcmp(text + len, "%") != 0)
        return false;
    snprintf(number, sizeof number, "%.*s", (int)len, text);
    if (node_token_amount_parse(&rate, number, COMMISSION_DECIMALS, "percent") != NULL ||
        l1_abi_u64(rate) > NODE_COMMISSION_WHOLE)
        return false;
    *out = (uint16_t)rate.limb[0];
    return true;
}

const char *node_commission_print(char out[NODE_COMMISSION_TEXT_BYTES], uint16_t commission)
{
    snprintf(out, NODE_COMMISSION_TEXT_BYTES, "%g%%", commission / 100.0);
    return out;
}
