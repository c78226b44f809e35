#include "l1/calls/eras.h"

#include <string.h>

#define WORD ((size_t)L1_ABI_WORD)

/* The members of IChain2's Era, in words. */
enum {
    ERA_NUMBER,
    ERA_CLOSED,
    ERA_BATCHES,
    ERA_LAST_BLOCK,
    ERA_FIRST_EPOCH,
    ERA_SET,
    ERA_LAST_TIME,
    ERA_L1_BLOCK,
    ERA_L1_TIME,
    ERA_DEPOSIT_COUNT,
    ERA_BATCH_HASH,
    ERA_LAST_BLOCK_HASH,
    ERA_POST_STATE,
    ERA_PRIORITY_HASH,
    ERA_SET_HASH,
    ERA_WORDS
};

/* A function without arguments that returns `count` words, of which the first `numbers` are
 * numbers. */
static enum td_error read_struct(const struct node_l1_at *at, const struct td_addr *chain,
                                 const char *function, uint8_t *words, size_t count, uint64_t *out,
                                 size_t numbers)
{
    enum td_error err = node_l1_read(at, chain, function, NULL, words, count);
    for (size_t i = 0; i < numbers && err == TD_OK; i++)
        if (!l1_abi_read(&out[i], td_bytes_of(words, count * WORD), i))
            err = TD_E_MALFORMED;
    return err;
}

struct era_words {
    uint8_t words[ERA_WORDS * WORD];
    uint64_t number[ERA_BATCH_HASH];
};

static enum td_error read_era_words(const struct node_l1_at *at, const struct td_addr *chain,
                                    struct era_words *out)
{
    return read_struct(at, chain, "currentEra()", out->words, ERA_WORDS, out->number,
                       ERA_BATCH_HASH);
}

static struct td_hash hash_at(const uint8_t *words, size_t i)
{
    struct td_hash hash;
    memcpy(hash.b, words + i * WORD, WORD);
    return hash;
}

enum td_error node_l1_read_era_news(const struct node_l1_at *at, const struct td_addr *chain,
                                    struct node_l1_era_news *out)
{
    struct era_words e;
    struct node_l1_status status;
    enum td_error err = read_era_words(at, chain, &e);
    if (err != TD_OK)
        return err;
    *out = (struct node_l1_era_news){.number = e.number[ERA_NUMBER]};
    if (e.number[ERA_CLOSED] == 0)
        return TD_OK;
    err = node_l1_read_status(at, chain, &status);
    out->ended = err == TD_OK && status.committed == status.proven;
    out->proven = out->ended ? status.proven : 0;
    return err;
}

enum td_error node_l1_read_set(const struct node_l1_at *at, const struct td_addr *registry,
                               uint64_t number, uint64_t epoch, struct bft_set *out)
{
    uint8_t words[2 * WORD], members[BFT_SET_BYTES_MAX];
    struct td_addr code;
    size_t len;
    enum td_error err = node_l1_read(at, registry, "sets(uint256)", &number, words, 2);
    if (err != TD_OK)
        return err;
    memcpy(code.b, words + WORD - sizeof code.b, sizeof code.b);
    err = l1_rpc_code(at->rpc, &code, &at->head, members, sizeof members, &len);
    return err == TD_OK ? bft_set_decode(out, epoch, members, len, BFT_SIGNERS_MAX) : err;
}

enum td_error node_l1_read_era(const struct node_l1_at *at, const struct node_genesis *g,
                               struct node_era *out)
{
    struct era_words e;
    struct l1_head call;
    struct td_addr registry;
    memset(out, 0, sizeof *out);
    enum td_error err = read_era_words(at, &g->contract, &e);
    if (err != TD_OK || e.number[ERA_NUMBER] == 0)
        return err;
    /* L1 knows the last block's time only in seconds. */
    const uint64_t last_ms = e.number[ERA_LAST_TIME] * 1000u + 999u;
    const uint64_t call_ms = e.number[ERA_L1_TIME] * 1000u;
    err = l1_rpc_block(at->rpc, e.number[ERA_L1_BLOCK], &call);
    if (err == TD_OK)
        err = node_l1_read_address(at, &g->contract, "registry()", &registry);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND ? TD_E_BUSY : err;
    out->batches = e.number[ERA_BATCHES];
    out->start = (struct bft_era){
        .number = e.number[ERA_NUMBER],
        .height = e.number[ERA_LAST_BLOCK],
        .block_hash = out->batches > 0 ? hash_at(e.words, ERA_LAST_BLOCK_HASH) : g->genesis_hash,
        .state = hash_at(e.words, ERA_POST_STATE),
        .ts_ms = call_ms > last_ms ? call_ms : last_ms,
        .origin = {.number = call.number,
                   .hash = call.hash,
                   .deposit_count = e.number[ERA_DEPOSIT_COUNT],
                   .priority_hash = hash_at(e.words, ERA_PRIORITY_HASH),
                   .registry_set_hash = hash_at(e.words, ERA_SET_HASH)}};
    return node_l1_read_set(at, &registry, e.number[ERA_SET], e.number[ERA_FIRST_EPOCH],
                            &out->start.set);
}

enum td_error node_l1_read_newest(const struct node_l1_at *at, const struct td_addr *registry,
                                  struct node_l1_newest *known)
{
    struct node_l1_newest now;
    uint64_t count, absence_s;
    enum td_error err = node_l1_read_number(at, registry, "setCount()", NULL, &count);
    if (err != TD_OK || (known->set.count > 0 && known->number + 1u == count))
        return err;
    err = node_l1_read_number(at, registry, "absenceDelay()", NULL, &absence_s);
    if (err == TD_OK)
        err = node_l1_read_set(at, registry, count - 1u, 0, &now.set);
    if (err != TD_OK)
        return err;
    now.number = count - 1u;
    now.absence_ms = absence_s < UINT64_MAX / 1000u ? absence_s * 1000u : UINT64_MAX;
    *known = now;
    return TD_OK;
}

enum td_error node_l1_read_batch_hash(const struct node_l1_at *at, const struct td_addr *chain,
                                      uint64_t number, struct td_hash *out)
{
    return node_l1_read(at, chain, "batchHash(uint64)", &number, out->b, 1);
}

enum td_error node_l1_read_exit(const struct node_l1_at *at, const struct td_addr *chain,
                                struct node_l1_exit *out)
{
    struct era_words e;
    uint8_t words[3 * WORD];
    uint64_t round[2] = {0};
    *out = (struct node_l1_exit){.era = 0};
    enum td_error err = read_era_words(at, chain, &e);
    if (err != TD_OK)
        return err;
    out->era = e.number[ERA_NUMBER];
    out->closed = e.number[ERA_CLOSED] != 0;
    err = node_l1_read_status(at, chain, &out->status);
    if (err == TD_OK)
        err = read_struct(at, chain, "origin()", words, 3, &out->requests, 1);
    if (err == TD_OK)
        err = read_struct(at, chain, "round()", words, 3, round, 2);
    if (err == TD_OK)
        err = node_l1_read_number(at, chain, "overdueAt()", NULL, &out->overdue_at);
    if (err == TD_OK)
        err = node_l1_read_number(at, chain, "haltedAt()", NULL, &out->halted_at);
    if (err == TD_OK && out->status.proven > 0)
        err = node_l1_read_batch_hash(at, chain, out->status.proven - 1u, &out->proven_hash);
    out->round_time = round[0];
    out->round_limit = round[1];
    return err;
}

/* ---- calldata */

static void put_signatures(struct td_writer *w, const struct td_sig *signatures, uint32_t count)
{
    l1_abi_bytes(w, td_bytes_of((const uint8_t *)signatures, count * sizeof *signatures));
}

void node_l1_put_evict(struct td_writer *w, const struct td_addr *validator,
                       const struct td_sig *signatures, uint32_t count)
{
    l1_abi_function(w, "evict(address,bytes)");
    l1_abi_address(w, validator);
    l1_abi_number(w, 2 * WORD);
    put_signatures(w, signatures, count);
}

void node_l1_put_start_era(struct td_writer *w, const struct node_archive_batch *last,
                           const struct bft_bitmap *signers, const struct td_sig *signatures)
{
    l1_abi_function(w, "startEra(" NODE_L1_BATCH_TYPE ",uint256,bytes)");
    node_l1_put_batch(w, last);
    for (uint32_t i = BFT_BITMAP_WORDS; i-- > 0;)
        td_put_u64(w, signers->word[i]);
    l1_abi_number(w, (NODE_L1_BATCH_WORDS + 2u) * WORD);
    put_signatures(w, signatures, bft_bitmap_count(signers));
}

void node_l1_put_settle_escape(struct td_writer *w, const struct node_archive_batch *batch,
                               const struct td_addr *beneficiary)
{
    l1_abi_function(w, "settleEscape(" NODE_L1_BATCH_TYPE ",address)");
    node_l1_put_batch(w, batch);
    l1_abi_address(w, beneficiary);
}

void node_l1_put_fault(struct td_writer *w, const struct node_archive_batch *parent,
                       const struct node_archive_batch pair[2],
                       const struct td_addr beneficiaries[2])
{
    l1_abi_function(w, "proveFaultFor(" NODE_L1_BATCH_TYPE "," NODE_L1_BATCH_TYPE
                       "," NODE_L1_BATCH_TYPE ",address,address)");
    node_l1_put_batch(w, parent);
    node_l1_put_batch(w, &pair[0]);
    node_l1_put_batch(w, &pair[1]);
    l1_abi_address(w, &beneficiaries[0]);
    l1_abi_address(w, &beneficiaries[1]);
}
