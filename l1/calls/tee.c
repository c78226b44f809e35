#include "l1/calls/tee.h"

#include <string.h>

enum td_error node_l1_tee_required(const struct node_l1_at *at, const struct td_addr *council,
                                   const struct td_addr *chain, struct td_addr *factor, bool *out)
{
    *out = false;
    struct td_addr found = {{0}};
    const enum td_error err = node_l1_view(at, council, abi_council_tee_factor(&found));
    if (err == TD_OK || err == TD_E_NOTFOUND)
        *factor = found;
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_OK : err;
    return td_addr_is_zero(factor) ? TD_OK
                                   : node_l1_view(at, factor, abi_tee_required(*chain, out));
}

enum td_error node_l1_tee_key_valid(const struct node_l1_at *at, const struct td_addr *factor,
                                    const struct td_addr *key, bool *out)
{
    *out = false;
    return node_l1_view(at, factor, abi_tee_valid(*key, out));
}

enum td_error node_l1_tee_next(const struct node_l1_at *at, const struct td_addr *factor,
                               struct node_l1_admission *out)
{
    struct abi_tee_admissions_result a;
    uint64_t count = 0;
    enum td_error err = node_l1_view(at, factor, abi_tee_admission_count(&count));
    while (err == TD_OK && out->number < count) {
        out->number++;
        err = node_l1_view(at, factor, abi_tee_admissions(out->number, &a));
        if (err != TD_OK || a.kind == NODE_L1_REVOKED)
            continue;
        out->kind = a.kind == NODE_L1_PLATFORM ? NODE_L1_PLATFORM : NODE_L1_MEASUREMENT;
        memcpy(out->xy, a.x.b, sizeof a.x.b);
        memcpy(out->xy + sizeof a.x.b, a.y.b, sizeof a.y.b);
        return TD_OK;
    }
    out->number = 0;
    return err;
}
