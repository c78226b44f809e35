#include "l1/calls/tee.h"

#include <string.h>

#define WORD ((size_t)L1_ABI_WORD)

static enum td_error read_flag(const struct node_l1_at *at, const struct td_addr *factor,
                               const char *function, const struct td_addr *argument, bool *out)
{
    uint8_t call[4 + WORD], word[WORD];
    struct td_writer w;
    td_writer_init(&w, call, sizeof call);
    l1_abi_function(&w, function);
    l1_abi_address(&w, argument);
    const enum td_error err = node_l1_ask(at, factor, td_bytes_of(call, w.len), word, 1);
    *out = err == TD_OK && word[WORD - 1u] != 0;
    return err;
}

enum td_error node_l1_tee_required(const struct node_l1_at *at, const struct td_addr *council,
                                   const struct td_addr *chain, struct td_addr *factor, bool *out)
{
    *out = false;
    if (td_addr_is_zero(factor)) {
        struct td_addr found;
        const enum td_error err = node_l1_read_address(at, council, "teeFactor()", &found);
        if (err != TD_OK)
            return err == TD_E_NOTFOUND ? TD_OK : err;
        *factor = found;
    }
    return td_addr_is_zero(factor) ? TD_OK : read_flag(at, factor, "required(address)", chain, out);
}

enum td_error node_l1_tee_key_valid(const struct node_l1_at *at, const struct td_addr *factor,
                                    const struct td_addr *key, bool *out)
{
    return read_flag(at, factor, "valid(address)", key, out);
}

enum td_error node_l1_tee_next(const struct node_l1_at *at, const struct td_addr *factor,
                               struct node_l1_admission *out)
{
    enum { KIND, TCB_SVN, QE_SVN, X, Y, WORDS };
    uint8_t words[WORDS * WORD];
    uint64_t count = 0;
    enum td_error err = node_l1_read_number(at, factor, "admissionCount()", NULL, &count);
    while (err == TD_OK && out->number < count) {
        out->number++;
        err = node_l1_read(at, factor, "admissions(uint64)", &out->number, words, WORDS);
        if (err != TD_OK || words[WORD - 1u] == NODE_L1_REVOKED)
            continue;
        out->kind = words[WORD - 1u] == NODE_L1_PLATFORM ? NODE_L1_PLATFORM : NODE_L1_MEASUREMENT;
        memcpy(out->xy, words + X * WORD, sizeof out->xy);
        return TD_OK;
    }
    out->number = 0;
    return err;
}

void node_l1_put_tee_register(struct td_writer *w, struct td_bytes quote, uint64_t platform,
                              const struct td_addr *key, uint64_t block)
{
    l1_abi_function(w, "register(bytes,uint64,address,uint256)");
    l1_abi_number(w, 4 * WORD);
    l1_abi_number(w, platform);
    l1_abi_address(w, key);
    l1_abi_number(w, block);
    l1_abi_bytes(w, quote);
}

void node_l1_put_finalize_attested(struct td_writer *w, const struct node_archive_batch *batches,
                                   const struct td_sig *sigs, size_t count)
{
    const size_t imports_at = (4 + count * NODE_L1_BATCH_WORDS) * WORD;
    l1_abi_function(w, NODE_L1_FINALIZE_ATTESTED_SIGNATURE);
    l1_abi_number(w, 3 * WORD);
    l1_abi_number(w, imports_at);
    l1_abi_number(w, imports_at + (1 + 2 * count) * WORD);
    l1_abi_number(w, count);
    for (size_t i = 0; i < count; i++)
        node_l1_put_batch(w, &batches[i]);
    l1_abi_number(w, count); /* of lists of imports, each empty */
    for (size_t i = 0; i < count; i++)
        l1_abi_number(w, (count + i) * WORD);
    for (size_t i = 0; i < count; i++)
        l1_abi_number(w, 0);
    l1_abi_bytes(w, td_bytes_of(sigs, count * sizeof *sigs));
}
