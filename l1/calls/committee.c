#include "l1/calls/committee.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "common/config/typed.h"
#include "common/keys/keystore.h"

#define WORD ((size_t)L1_ABI_WORD)
#define READ_GAS 1000000u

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
    for (const char *next = text; next != NULL;) {
        const size_t len = strcspn(next, ",");
        char word[TD_ADDR_TEXT_BYTES + 8u];
        struct td_addr member;
        if (out->count == NODE_L1_COMMITTEE_MAX)
            return "a committee has at most 16 members";
        snprintf(word, sizeof word, "%.*s", (int)(len < sizeof word ? len : sizeof word - 1u),
                 next);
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
        next = next[len] == ',' ? next + len + 1 : NULL;
    }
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
        TD_ASSERT(node_key_address(&out->members[i], &unused, secret));
    }
    qsort(out->members, out->count, sizeof out->members[0], compare);
}

/* The answer is the number, where the list is, its length, and the members. */
enum td_error node_l1_committee_read(const struct node_l1_at *at, const struct td_addr *chain,
                                     struct node_l1_committee *out)
{
    uint8_t selector[4], words[(3u + NODE_L1_COMMITTEE_MAX) * WORD];
    struct td_writer w;
    uint64_t number, count;
    size_t len = 0;
    *out = (struct node_l1_committee){.count = 0};
    td_writer_init(&w, selector, sizeof selector);
    l1_abi_function(&w, "committee()");
    const struct l1_rpc_call call = {
        .to = *chain, .gas = READ_GAS, .data = td_bytes_of(selector, sizeof selector)};
    const enum td_error err = l1_rpc_read(at->rpc, &call, &at->head, words, sizeof words, &len);
    if (err == TD_E_NOTFOUND || (err == TD_OK && len < 3 * WORD))
        return TD_OK;
    if (err != TD_OK)
        return err == TD_E_NOSPACE ? TD_E_MALFORMED : err;
    if (!l1_abi_read(&number, td_bytes_of(words, len), 0) ||
        !l1_abi_read(&count, td_bytes_of(words, len), 2) || count != len / WORD - 3u)
        return TD_E_MALFORMED;
    out->number = number;
    out->count = (uint32_t)count;
    for (size_t i = 0; i < count; i++)
        memcpy(out->members[i].b, words + (i + 4u) * WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return TD_OK;
}

enum td_error node_l1_committee_digest(struct td_hash *out, const struct node_l1_at *at,
                                       const struct td_addr *chain, uint64_t number,
                                       const struct td_hash *batch_hash)
{
    uint8_t words[3 * WORD];
    struct td_hash separator, type, inner;
    struct td_writer w;
    const enum td_error err = node_l1_read(at, chain, "domainSeparator()", NULL, separator.b, 1);
    if (err != TD_OK)
        return err;
    td_eip712_typehash(&type, "DataAttest(uint64 committee,bytes32 batchHash)");
    td_writer_init(&w, words, sizeof words);
    l1_abi_hash(&w, &type);
    l1_abi_number(&w, number);
    l1_abi_hash(&w, batch_hash);
    td_keccak256(&inner, words, sizeof words);
    td_eip712_digest(out, &separator, &inner);
    return TD_OK;
}

void node_l1_committee_put(struct td_writer *w, const struct node_l1_committee *c)
{
    l1_abi_number(w, c->count);
    for (uint32_t i = 0; i < c->count; i++)
        l1_abi_address(w, &c->members[i]);
}

void node_l1_put_commit_attested(struct td_writer *w, const struct node_archive_batch *b,
                                 const struct bft_batch_cert *cert,
                                 const struct node_l1_data_cert *data, uint32_t needed)
{
    const size_t head = (NODE_L1_BATCH_WORDS + 4u) * WORD;
    const struct td_bytes sigs = td_bytes_of(cert->sigs, cert->sig_count * sizeof *cert->sigs);
    struct td_sig chosen[NODE_L1_COMMITTEE_MAX];
    uint8_t signers[WORD] = {0};
    uint32_t members = 0, count = 0;
    for (uint32_t i = 0; i < BFT_SIGNERS_MAX; i++)
        if (bft_bitmap_has(&cert->signers, i))
            signers[WORD - 1u - i / 8u] |= (uint8_t)(1u << i % 8u);
    for (uint32_t i = 0; i < NODE_L1_COMMITTEE_MAX && count < needed; i++) {
        if ((data->members >> i & 1u) == 0)
            continue;
        members |= 1u << i;
        chosen[count++] = data->sigs[i];
    }
    l1_abi_function(w, NODE_L1_COMMIT_ATTESTED_SIGNATURE);
    node_l1_put_batch(w, b);
    td_put_bytes(w, signers, sizeof signers);
    l1_abi_number(w, head);
    l1_abi_number(w, members);
    l1_abi_number(w, head + l1_abi_bytes_size(sigs.len));
    l1_abi_bytes(w, sigs);
    l1_abi_bytes(w, td_bytes_of(chosen, count * sizeof chosen[0]));
}
