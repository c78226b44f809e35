#include "l1/calls/committee.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/list.h"
#include "common/config/typed.h"
#include "common/keys/keystore.h"

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, TD_ADDR_BYTES);
}

uint32_t node_l1_committee_index(const struct node_l1_committee *c, const struct td_addr *account)
{
    uint32_t i = 0;
    while (i < c->count && !td_addr_eq(&c->members[i], account))
        i++;
    return i;
}

const char *node_l1_committee_parse(struct node_l1_committee *out, const char *text,
                                    char why[NODE_L1_COMMITTEE_WHY_BYTES])
{
    *out = (struct node_l1_committee){.count = 0};
    char word[TD_ADDR_TEXT_BYTES + 8u];
    while (td_list_next(word, sizeof word, &text, TD_LIST_WORDS)) {
        struct td_addr member;
        if (out->count == NODE_L1_COMMITTEE_MAX)
            return "a committee has at most 16 members";
        const char *wrong = node_address_parse(&member, word);
        if (wrong == NULL && td_addr_is_zero(&member))
            wrong = "is the zero address";
        if (wrong == NULL && node_l1_committee_index(out, &member) < out->count)
            wrong = "is named twice";
        if (wrong != NULL) {
            snprintf(why, NODE_L1_COMMITTEE_WHY_BYTES, "member %u, \"%s\", %s",
                     (unsigned)out->count + 1u, word, wrong);
            return why;
        }
        out->members[out->count++] = member;
    }
    if (out->count == 0)
        return "no member is named";
    qsort(out->members, out->count, sizeof out->members[0], compare);
    return NULL;
}

void node_l1_dev_committee_key(uint8_t secret[32], uint32_t index)
{
    char text[] = "tandem development committee";
    struct td_hash hash;
    text[sizeof text - 1u] = (char)index;
    td_keccak256(&hash, text, sizeof text);
    memcpy(secret, hash.b, sizeof hash.b);
}

void node_l1_dev_committee(struct node_l1_committee *out)
{
    *out = (struct node_l1_committee){.count = NODE_L1_DEV_COMMITTEE};
    for (uint32_t i = 0; i < out->count; i++) {
        uint8_t secret[32];
        struct td_pubkey unused;
        node_l1_dev_committee_key(secret, i);
        const bool is_key = node_key_address(&out->members[i], &unused, secret);
        TD_ASSERT(is_key);
    }
    qsort(out->members, out->count, sizeof out->members[0], compare);
}

/* Contracts that lack the view have no such committee. */
static enum td_error unless_absent(enum td_error err)
{
    return err == TD_E_NOTFOUND ? TD_OK : l1_view_rejected(err) ? TD_E_MALFORMED : err;
}

enum td_error node_l1_committee_read(const struct node_l1_at *at, const struct td_addr *chain,
                                     struct node_l1_committee *out)
{
    struct abi_chain_committee_result r;
    *out = (struct node_l1_committee){.count = 0};
    const enum td_error err =
        node_l1_view_strict(at, chain, abi_chain_committee(&r, L1_ABI_ROOM(out->members)));
    if (err != TD_OK)
        return unless_absent(err);
    out->number = r.value0;
    out->count = (uint32_t)r.value1.count;
    return TD_OK;
}

enum td_error node_l1_volition_read(const struct node_l1_at *at, const struct td_addr *chain,
                                    struct node_l1_committee *out)
{
    struct abi_chain_volition_committee_result r;
    *out = (struct node_l1_committee){.count = 0};
    const enum td_error err =
        node_l1_view_strict(at, chain, abi_chain_volition_committee(&r, L1_ABI_ROOM(out->members)));
    if (err != TD_OK)
        return unless_absent(err);
    out->number = r.value0;
    out->count = (uint32_t)r.value1.count;
    out->volition = out->count > 0;
    return TD_OK;
}

enum td_error node_l1_any_committee_read(const struct node_l1_at *at, const struct td_addr *chain,
                                         struct node_l1_committee *out)
{
    const enum td_error err = node_l1_committee_read(at, chain, out);
    return err == TD_OK && out->count == 0 ? node_l1_volition_read(at, chain, out) : err;
}

const char *node_l1_data_mode(const struct node_l1_committee *c)
{
    return c->count == 0 ? "rollup" : c->volition ? "volition" : "validium";
}

enum td_error node_l1_committee_digest(struct td_hash *out, const struct node_l1_at *at,
                                       const struct td_addr *chain, uint64_t number,
                                       const struct td_hash *batch_hash)
{
    struct td_hash separator, type, inner;
    struct td_eip712_struct s;
    const enum td_error err = node_l1_view(at, chain, abi_chain_domain_separator(&separator));
    if (err != TD_OK)
        return err;
    td_eip712_typehash(&type, "DataAttest(uint64 committee,bytes32 batchHash)");
    td_eip712_struct_init(&s, &type);
    td_eip712_put_u64(&s, number);
    td_eip712_put_hash(&s, batch_hash);
    td_eip712_struct_final(&s, &inner);
    td_eip712_digest(out, &separator, &inner);
    return TD_OK;
}

uint32_t node_l1_data_cert_choose(struct td_sig chosen[NODE_L1_COMMITTEE_MAX],
                                  const struct node_l1_data_cert *data, uint32_t needed)
{
    uint32_t members = 0, count = 0;
    for (uint32_t i = 0; i < NODE_L1_COMMITTEE_MAX && count < needed; i++) {
        if ((data->members >> i & 1u) == 0)
            continue;
        members |= 1u << i;
        chosen[count++] = data->sigs[i];
    }
    return members;
}

void node_l1_put_commit_attested(struct td_writer *w, const struct node_archive_batch *b,
                                 const struct bft_batch_cert *cert,
                                 const struct node_l1_data_cert *data, uint32_t needed)
{
    struct td_sig chosen[NODE_L1_COMMITTEE_MAX];
    const uint32_t members = node_l1_data_cert_choose(chosen, data, needed);
    abi_chain_commit_attested(w, node_l1_batch_to_abi(b), node_l1_signers(&cert->signers),
                              node_l1_signatures(cert->sigs, cert->sig_count),
                              td_wei_of_u64(members),
                              node_l1_signatures(chosen, (uint32_t)__builtin_popcount(members)));
}
