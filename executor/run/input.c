/* Making a run's input natively; the reading side is run.c. */
#include "executor/crypto/secp_batch.h"
#include "executor/crypto/words.h"
#include "executor/run.h"
#include "executor/run/words.h"

void exec_run_writer_init(struct exec_run_writer *w, uint32_t *words, size_t cap)
{
    *w = (struct exec_run_writer){.words = words, .cap = cap};
}

static void put_u256(struct exec_run_writer *w, const struct exec_u256 *v)
{
    for (uint32_t i = 0; i < 4; i++)
        put_u64(w, v->w[i]);
}

static void put_digest(struct exec_run_writer *w, const struct td_p2_digest *d)
{
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        put_u32(w, d->e[i].v);
}

static void put_chain(struct exec_run_writer *w, const struct exec_chain *c)
{
    put_u64(w, c->chain_id);
    put_u64(w, c->l1_chain_id);
    put_bytes(w, c->contract.b, sizeof c->contract.b);
    put_bytes(w, c->config_hash.b, sizeof c->config_hash.b);
    put_u64(w, c->gas_limit);
    put_u64(w, c->native_limit);
    put_u256(w, &c->base_fee_min);
    put_u64(w, c->prices.native_per_gas);
    put_u64(w, c->prices.gas_per_pubdata_byte);
    put_u64(w, c->prices.tx_native_max);
    put_bytes(w, c->fee_vault.b, sizeof c->fee_vault.b);
}

static void put_cursor(struct exec_run_writer *w, const struct exec_cursor *c)
{
    put_digest(w, &c->tree_root);
    put_u32(w, c->leaf_count);
    put_u64(w, c->number);
    put_u64(w, c->ts_ms);
    put_u64(w, c->epoch);
    put_bytes(w, c->block_hash.b, sizeof c->block_hash.b);
    put_u256(w, &c->base_fee);
    put_u64(w, c->message_count);
    put_u64(w, c->inbox_index);
    put_bytes(w, c->inbox_acc.b, sizeof c->inbox_acc.b);
    if (c->upgrades > 0) {
        uint8_t extension[EXEC_CURSOR_EXTENSION_BYTES_MAX];
        put_bytes(w, extension, exec_cursor_extension_encode(extension, c));
    }
}

static void put_keccak(struct exec_run_writer *w, const struct td_keccak *k)
{
    for (uint32_t i = 0; i < 25; i++)
        put_u64(w, k->s[i]);
    put_u32(w, k->fill_bytes);
}

static void put_batch(struct exec_run_writer *w, const struct exec_batch *b, uint32_t version)
{
    put_u32(w, b->open);
    put_u64(w, b->number);
    put_bytes(w, b->parent.b, sizeof b->parent.b);
    put_bytes(w, b->post_state.b, sizeof b->post_state.b);
    if (!b->open)
        return;
    const uint64_t numbers[] = {b->epoch,       b->first_block, b->last_block, b->first_time,
                                b->last_time,   b->inbox_from,  b->inbox_to,   b->l2_tx_count,
                                b->native_used, b->data_bytes};
    const struct td_hash *const hashes[] = {&b->pre_state, &b->last_block_hash, &b->inputs,
                                            &b->inbox_acc, &b->imports};
    for (uint32_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        put_u64(w, numbers[i]);
    for (uint32_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++)
        put_bytes(w, hashes[i]->b, sizeof hashes[i]->b);
    put_u32(w, b->messages.count);
    for (uint32_t i = 0; i <= EXEC_MESSAGES_DEPTH; i++)
        if ((b->messages.count >> i & 1u) != 0)
            put_bytes(w, b->messages.edge[i].b, sizeof b->messages.edge[i].b);
    put_keccak(w, &b->on.sponge);
    put_keccak(w, &b->off.sponge);
    if (version < 2)
        return;
    put_u32(w, b->escape);
    put_u32(w, b->on.chunk_bytes);
    put_bytes(w, b->on.records.b, sizeof b->on.records.b);
    if (version < 3)
        return;
    put_u32(w, b->off.chunk_bytes);
    put_bytes(w, b->off.records.b, sizeof b->off.records.b);
}

void exec_run_put_start(struct exec_run_writer *w, const struct exec_run_start *start)
{
    const bool named = !td_addr_is_zero(&start->beneficiary);
    put_u32(w, EXEC_RUN_MAGIC);
    put_u32(w, EXEC_RUN_VERSION + start->cursor.upgrades + (named ? EXEC_RUN_BENEFICIARY : 0u) +
                   (start->depth_first ? EXEC_RUN_DEPTH_FIRST : 0u));
    put_u32(w, 0);
    put_u32(w, 0);
    put_digest(w, &start->whitelist);
    put_digest(w, &start->program);
    put_chain(w, &start->chain);
    if (named)
        put_bytes(w, start->beneficiary.b, sizeof start->beneficiary.b);
    put_cursor(w, &start->cursor);
    put_batch(w, &start->batch, exec_cursor_version(&start->cursor));
}

void exec_run_put_block(struct exec_run_writer *w, const uint32_t *witness, uint32_t word_count)
{
    w->block_at = w->need;
    put_u32(w, word_count);
    for (uint32_t i = 0; i < word_count; i++)
        put_u32(w, witness[i]);
}

void exec_run_put_off_witness(struct exec_run_writer *w, const uint32_t *witness,
                              uint32_t word_count)
{
    if (word_count == 0)
        return;
    put_u32(w, PART_OFF_WITNESS);
    put_u32(w, word_count);
    for (uint32_t i = 0; i < word_count; i++)
        put_u32(w, witness[i]);
}

static enum td_error put_hashes(struct exec_run_writer *w, const struct exec_result *result,
                                const struct exec_recent *recent)
{
    const uint64_t parent = result->env.number - 1u, oldest = parent - result->history_depth;
    put_u32(w, PART_HASHES);
    put_u32(w, result->history_depth);
    for (uint64_t number = oldest; number < parent; number++) {
        const struct exec_recent_hash *entry = exec_recent_find(recent, number);
        struct td_p2_digest limbs;
        if (entry == NULL)
            return TD_E_NOTFOUND;
        if (number == oldest)
            put_digest(w, &entry->before);
        exec_history_limbs(&limbs, &entry->hash);
        put_digest(w, &limbs);
    }
    return TD_OK;
}

static void put_chunks(struct exec_run_writer *w, const struct exec_result *result)
{
    if (result->off_reopened_bytes > 0) {
        put_u32(w, PART_OFF_CHUNK);
        put_u32(w, result->off_reopened_bytes);
        put_bytes(w, result->chunks[result->chunk_count - result->off_chunk_count].bytes.ptr,
                  result->off_reopened_bytes);
    }
    put_u32(w, PART_CHUNKS);
    put_u32(w, result->reopened_bytes);
    put_bytes(w, result->chunks[0].bytes.ptr, result->reopened_bytes);
    put_u32(w, result->chunk_count);
    for (uint32_t i = 0; i < result->chunk_count; i++)
        put_bytes(w, result->chunks[i].record.versioned_hash.b, TD_HASH_BYTES);
}

size_t exec_run_parts_words(const struct exec_result *result)
{
    const size_t round = 5u, hint = 1u + TD_HASH_BYTES / 4u;
    const size_t hashes = 2u + TD_P2_DIGEST * (1u + (size_t)result->history_depth);
    return round + hint + hashes + 4u + result->reopened_bytes / 4u + 3u +
           result->off_reopened_bytes / 4u + 8u * (size_t)result->chunk_count;
}

enum td_error exec_run_put_parts(struct exec_run_writer *w, const struct exec_block *block,
                                 const struct exec_result *result, const struct exec_recent *recent)
{
    enum td_error err = TD_OK;
    if (block->round != NULL) {
        put_u32(w, PART_ROUND);
        put_u64(w, block->round->time);
        put_u64(w, block->round->limit);
    }
    if (exec_has_eth_header(exec_env_version(&result->env), block->round != NULL)) {
        put_u32(w, PART_EXECUTION_HASH);
        put_bytes(w, result->execution_hash.b, TD_HASH_BYTES);
    }
    if (result->history_depth > 0)
        err = put_hashes(w, result, recent);
    if (result->chunk_count > 0)
        put_chunks(w, result);
    if (w->block_at < w->cap)
        w->words[w->block_at] = (uint32_t)(w->need - w->block_at - 1u);
    return err;
}

enum td_error exec_run_finish(struct exec_run_writer *w, uint32_t block_count)
{
    if (w->need > w->cap || w->need > UINT32_MAX)
        return TD_E_NOSPACE;
    w->words[2] = (uint32_t)w->need;
    w->words[3] = block_count;
    return TD_OK;
}

/* ---- a block's input section */

static void put_key(struct exec_run_writer *w, const struct exec_run_key *k, uint32_t *slopes)
{
    struct exec_secp_hint hint;
    if (!k->found ||
        !(slopes != NULL
              ? exec_secp_hint(&hint, slopes, &k->digest, k->r, k->s, k->parity, k->xy)
              : exec_secp_hint_recovered(&hint, &k->digest, k->r, k->s, k->parity, k->xy))) {
        put_u32(w, HINT_NONE);
        return;
    }
    put_u32(w, HINT_CHECK);
    put_bytes(w, k->xy, sizeof k->xy);
    put_bytes(w, &hint, sizeof hint);
    if (slopes != NULL)
        put_bytes(w, slopes, 32u * (size_t)hint.slope_count);
}

static void put_claim(struct exec_run_writer *w, const struct exec_run_key *k)
{
    struct exec_secp_claim claim;
    memcpy(claim.r_y, k->r_y, sizeof claim.r_y);
    if (!k->found ||
        (exec_words_length(k->r_y, 8) == 0 && !exec_secp_nonce_y(claim.r_y, k->r, k->parity))) {
        put_u32(w, HINT_NONE);
        return;
    }
    memcpy(claim.key, k->xy, sizeof claim.key);
    put_u32(w, HINT_CLAIM);
    put_bytes(w, &claim, sizeof claim);
}

static void put_block(struct exec_run_writer *w, const struct exec_block *block)
{
    uint8_t header[HEADER_PAD + EXEC_HEADER_BYTES] = {0};
    memcpy(header + HEADER_PAD, block->header.ptr, EXEC_HEADER_BYTES);
    put_bytes(w, header, sizeof header);
    put_u32(w, block->payload_count);
    for (uint32_t i = 0; i < block->payload_count; i++) {
        put_u32(w, (uint32_t)block->payload[i].len);
        put_bytes(w, block->payload[i].ptr, block->payload[i].len);
    }
}

/* Each hint is first written to room of its own, since its length is known only afterwards. */
struct hinting {
    const struct exec_run_key *keys;
    bool slopes, claims;
    uint32_t *words, *used; /* for each key: `room` words; how many of them its hint has */
    size_t room;
};

static void hint_key(void *ctx, size_t i)
{
    const struct hinting *h = ctx;
    uint32_t scratch[8u * EXEC_SECP_SLOPES_MAX];
    struct exec_run_writer w;
    exec_run_writer_init(&w, h->words + i * h->room, h->room);
    if (h->claims)
        put_claim(&w, &h->keys[i]);
    else
        put_key(&w, &h->keys[i], h->slopes ? scratch : NULL);
    h->used[i] = (uint32_t)w.need;
}

enum td_error exec_run_block_input(struct td_bytes *out, const struct exec_block *block,
                                   const struct exec_run_key *keys, uint32_t key_count, bool slopes,
                                   const struct exec_workers *workers, struct td_arena *arena)
{
    struct exec_run_writer w;
    *out = (struct td_bytes){0};
    struct exec_header header;
    if (exec_header_read(&header, block->header) != TD_OK)
        return TD_E_MALFORMED;
    const bool claims = td_protocol_has_signature_batches(header.version) && !slopes;
    exec_run_writer_init(&w, NULL, 0);
    put_block(&w, block);
    size_t hint_words = 17u + sizeof(struct exec_secp_hint) / 4u;
    if (slopes)
        hint_words += 8u * EXEC_SECP_SLOPES_MAX;
    size_t cap = w.need + key_count * hint_words;
    uint32_t *words = TD_ARENA_NEW(arena, uint32_t, cap + key_count);
    if (words == NULL)
        return TD_E_NOSPACE;
    exec_run_writer_init(&w, words, cap);
    put_block(&w, block);
    struct hinting h = {keys, slopes, claims, words + w.need, words + cap, hint_words};
    exec_workers_run(workers, hint_key, &h, key_count);
    for (uint32_t i = 0; i < key_count; i++) {
        memmove(words + w.need, h.words + i * h.room, h.used[i] * sizeof *words);
        w.need += h.used[i];
    }
    *out = td_bytes_of(words, 4u * w.need);
    return TD_OK;
}
