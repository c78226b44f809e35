#include "l1/calls/calls.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "l1/calls/committee.h"
#include "l1/calls/tee.h"
#include "settlement/client/revert.h"

#define WORD L1_ABI_WORD
#define BATCH_WORDS NODE_L1_BATCH_WORDS
#define BATCH NODE_L1_BATCH_TYPE
#define IMPORT "(uint64,uint64,bytes32)"
#define STATUS_WORDS 8u
#define PROGRAM_WORDS (2u + 2u * TD_P2_DIGEST)
#define ERA_WORDS 15u
#define READ_GAS 5000000u /* a registry with 256 carried members takes 4 million to count them */

/* ---- names */

static const struct {
    const char *name, *signature;
    const char *newer; /* what does the same for protocol version 2; may be NULL */
} CALLS[NODE_L1_CALLS] = {
    [NODE_L1_COMMIT] = {.name = "commit",
                        .signature = "commit(" BATCH ",uint256,bytes,bytes)",
                        .newer = NODE_L1_COMMIT_CHUNKS_SIGNATURE},
    [NODE_L1_EPOCH] = {.name = "epoch", .signature = "openEpoch(" BATCH ",bytes)"},
    [NODE_L1_HEADER] = {.name = "header", .signature = L1_PROOF_HEADER},
    [NODE_L1_PART] = {.name = "part", .signature = L1_PROOF_PART},
    [NODE_L1_FINISH] = {.name = "finish", .signature = L1_PROOF_FINISH},
    [NODE_L1_PROVE] = {.name = "prove",
                       .signature = "prove(" BATCH ")",
                       .newer = "proveFrom(uint64," BATCH "," BATCH ",address)"},
    [NODE_L1_FINALIZE] = {.name = "finalize", .signature = "finalize(" BATCH "[]," IMPORT "[][])"},
    [NODE_L1_SEAL] = {.name = "seal", .signature = "seal(address[])"},
    [NODE_L1_DROP] = {.name = "drop", .signature = "dropUnproven()"},
    [NODE_L1_PUBLISH] = {.name = "data", .signature = NODE_L1_PUBLISH_SIGNATURE},
    [NODE_L1_REWARD] = {.name = "reward", .signature = "distribute(uint64,bytes)"},
};

static bool selects(const uint8_t selector[4], const char *signature)
{
    struct td_hash hash;
    td_keccak256(&hash, signature, strlen(signature));
    return memcmp(hash.b, selector, 4) == 0;
}

const char *node_l1_call_name(enum node_l1_call call)
{
    return CALLS[call].name;
}

enum node_l1_call node_l1_call_of(const uint8_t selector[4])
{
    enum node_l1_call call = 0;
    if (selects(selector, NODE_L1_COMMIT_ATTESTED_SIGNATURE))
        return NODE_L1_COMMIT;
    if (selects(selector, NODE_L1_FINALIZE_ATTESTED_SIGNATURE))
        return NODE_L1_FINALIZE;
    while (call < NODE_L1_CALLS && !selects(selector, CALLS[call].signature) &&
           (CALLS[call].newer == NULL || !selects(selector, CALLS[call].newer)))
        call++;
    return call;
}

const char *node_l1_error_text(char out[NODE_L1_ERROR_BYTES], const uint8_t reason[4])
{
    const char *name = l1_revert_name(reason);
    if (name != NULL)
        snprintf(out, NODE_L1_ERROR_BYTES, "%s", name);
    else
        snprintf(out, NODE_L1_ERROR_BYTES, "error 0x%02x%02x%02x%02x", reason[0], reason[1],
                 reason[2], reason[3]);
    return out;
}

/* ---- reading */

enum td_error node_l1_ask(const struct node_l1_at *at, const struct td_addr *to,
                          struct td_bytes calldata, uint8_t *out, size_t words)
{
    const struct l1_rpc_call call = {.to = *to, .gas = READ_GAS, .data = calldata};
    size_t len = 0;
    enum td_error err = l1_rpc_read(at->rpc, &call, &at->head, out, words * WORD, &len);
    return err == TD_E_NOSPACE || (err == TD_OK && len != words * WORD) ? TD_E_NOTFOUND : err;
}

enum td_error node_l1_read(const struct node_l1_at *at, const struct td_addr *to,
                           const char *function, const uint64_t *argument, uint8_t *out,
                           size_t words)
{
    uint8_t data[4 + WORD];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    l1_abi_function(&w, function);
    if (argument != NULL)
        l1_abi_number(&w, *argument);
    return node_l1_ask(at, to, td_bytes_of(data, w.len), out, words);
}

static enum td_error number_at(uint64_t *out, const uint8_t *words, size_t i)
{
    return l1_abi_read(out, td_bytes_of(words + i * WORD, WORD), 0) ? TD_OK : TD_E_NOTFOUND;
}

static void address_at(struct td_addr *out, const uint8_t word[WORD])
{
    memcpy(out->b, word + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
}

enum td_error node_l1_read_number(const struct node_l1_at *at, const struct td_addr *to,
                                  const char *function, const uint64_t *argument, uint64_t *out)
{
    uint8_t word[WORD];
    enum td_error err = node_l1_read(at, to, function, argument, word, 1);
    return err == TD_OK ? number_at(out, word, 0) : err;
}

enum td_error node_l1_read_address(const struct node_l1_at *at, const struct td_addr *to,
                                   const char *function, struct td_addr *out)
{
    uint8_t word[WORD];
    enum td_error err = node_l1_read(at, to, function, NULL, word, 1);
    if (err == TD_OK)
        address_at(out, word);
    return err;
}

enum td_error node_l1_read_status(const struct node_l1_at *at, const struct td_addr *chain,
                                  struct node_l1_status *out)
{
    uint8_t words[STATUS_WORDS * WORD];
    uint64_t *const to[STATUS_WORDS] = {&out->committed,  &out->proven,    &out->finalized,
                                        &out->last_block, &out->last_time, &out->consumed,
                                        &out->epochs,     &out->frozen};
    enum td_error err = node_l1_read(at, chain, "status()", NULL, words, STATUS_WORDS);
    for (size_t i = 0; i < STATUS_WORDS && err == TD_OK; i++)
        err = number_at(to[i], words, i);
    return err;
}

enum td_error node_l1_read_council(const struct node_l1_at *at, const struct td_addr *chain,
                                   struct td_addr *out)
{
    *out = (struct td_addr){{0}};
    const enum td_error err = node_l1_read_address(at, chain, "council()", out);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error node_l1_read_era_state(const struct node_l1_at *at, const struct td_addr *chain,
                                     struct node_l1_era_state *out)
{
    uint8_t words[ERA_WORDS * WORD];
    uint64_t *const to[] = {&out->number, &out->closed, &out->batches, &out->last_block,
                            &out->first_epoch};
    enum td_error err = node_l1_read(at, chain, "currentEra()", NULL, words, ERA_WORDS);
    for (size_t i = 0; i < sizeof to / sizeof to[0] && err == TD_OK; i++)
        err = number_at(to[i], words, i);
    return err;
}

enum td_error node_l1_read_round(const struct node_l1_at *at, const struct td_addr *chain,
                                 struct node_l1_round *out)
{
    uint8_t words[3 * WORD];
    uint64_t *const to[] = {&out->time, &out->limit, &out->due};
    enum td_error err = node_l1_read(at, chain, "round()", NULL, words, 3);
    for (size_t i = 0; i < 3 && err == TD_OK; i++)
        err = number_at(to[i], words, i);
    return err;
}

enum td_error node_l1_read_signers(const struct node_l1_at *at, const struct td_addr *chain,
                                   uint64_t epoch, struct bft_set *out)
{
    uint8_t words[2 * WORD], members[BFT_SET_BYTES_MAX];
    struct td_addr registry, code;
    uint64_t set;
    size_t len;
    enum td_error err = node_l1_read_address(at, chain, "registry()", &registry);
    if (err == TD_OK)
        err = node_l1_read_number(at, chain, "setOf(uint64)", &epoch, &set);
    if (err == TD_OK)
        err = node_l1_read(at, &registry, "sets(uint256)", &set, words, 2);
    if (err != TD_OK)
        return err;
    address_at(&code, words);
    err = l1_rpc_code(at->rpc, &code, &at->head, members, sizeof members, &len);
    return err == TD_OK ? bft_set_decode(out, epoch, members, len, BFT_SIGNERS_MAX) : err;
}

enum td_error node_l1_read_hub_entry(const struct node_l1_at *at, const struct td_addr *hub,
                                     uint64_t entry, struct node_l1_program *out)
{
    uint8_t words[PROGRAM_WORDS * WORD];
    enum td_error err = node_l1_read(at, hub, "programOf(uint64)", &entry, words, PROGRAM_WORDS);
    if (err != TD_OK)
        return err;
    address_at(&out->verifier, words);
    out->disabled = words[2 * WORD - 1] != 0;
    for (size_t i = 0; i < 2u * TD_P2_DIGEST && err == TD_OK; i++) {
        uint64_t element = 0;
        err = number_at(&element, words, 2 + i);
        (i < TD_P2_DIGEST ? &out->whitelist : &out->exec_key)->e[i % TD_P2_DIGEST].v =
            (uint32_t)element;
    }
    return err;
}

enum td_error node_l1_read_entry(const struct node_l1_at *at, const struct td_addr *chain,
                                 uint64_t version, struct node_l1_program *out)
{
    struct td_addr hub, council;
    uint64_t entry = version == 1 ? 1 : 0; /* without a table */
    enum td_error err = node_l1_read_address(at, chain, "verifierHub()", &hub);
    if (err == TD_OK)
        err = node_l1_read_council(at, chain, &council);
    if (err == TD_OK && !td_addr_is_zero(&council))
        err = node_l1_read_number(at, &council, "entryOf(uint64)", &version, &entry);
    *out = (struct node_l1_program){.disabled = false};
    return err == TD_OK && entry != 0 ? node_l1_read_hub_entry(at, &hub, entry, out) : err;
}

enum td_error node_l1_read_program(const struct node_l1_at *at, const struct td_addr *chain,
                                   struct node_l1_program *out)
{
    return node_l1_read_entry(at, chain, NODE_L1_PROVEN_VERSION, out);
}

/* ---- calldata */

void node_l1_put_batch(struct td_writer *w, const struct node_archive_batch *b)
{
    const struct node_closed *c = &b->closed;
    const uint64_t numbers[] = {c->number,     c->version,    c->epoch,     c->first_block,
                                c->last_block, c->first_time, c->last_time, c->inbox_from,
                                c->inbox_to,   c->tx_count};
    const struct td_hash *const hashes[] = {
        &c->parent, &c->pre_state, &c->post_state, &c->last_block_hash,
        &c->inputs, &b->inbox_acc, &c->messages,   &c->imports,
        &c->on,     &c->off};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        l1_abi_number(w, numbers[i]);
    for (size_t i = 0; i < sizeof hashes / sizeof hashes[0]; i++)
        l1_abi_hash(w, hashes[i]);
}

bool node_l1_batch_decode(struct node_archive_batch *out, struct td_bytes words)
{
    struct node_closed *c = &out->closed;
    uint64_t version = 0;
    uint64_t *const numbers[] = {&c->number,     &version,       &c->epoch,     &c->first_block,
                                 &c->last_block, &c->first_time, &c->last_time, &c->inbox_from,
                                 &c->inbox_to,   &c->tx_count};
    struct td_hash *const hashes[] = {
        &c->parent, &c->pre_state,   &c->post_state, &c->last_block_hash,
        &c->inputs, &out->inbox_acc, &c->messages,   &c->imports,
        &c->on,     &c->off};
    const size_t count = sizeof numbers / sizeof numbers[0];
    *out = (struct node_archive_batch){.native_used = 0};
    bool good = words.len >= (size_t)BATCH_WORDS * WORD;
    for (size_t i = 0; i < count && good; i++) {
        good = l1_abi_read(numbers[i], words, i);
        memcpy(hashes[i]->b, words.ptr + (count + i) * WORD, WORD);
    }
    c->version = (uint32_t)version;
    return good && version == c->version;
}

/* As `bytes`: the version, then each block's part. */
static enum td_error put_published(struct td_writer *w, const char *archive,
                                   const struct node_closed *batch)
{
    struct td_writer length = *w;
    l1_abi_number(w, 0);
    if (archive == NULL)
        return TD_OK;
    size_t from = w->len;
    td_put_u8(w, EXEC_DATA_VERSION);
    for (uint64_t height = batch->first_block; height <= batch->last_block; height++) {
        struct node_archive_block block;
        uint8_t *room;
        enum td_error err = node_archive_block(archive, height, &room, &block);
        if (err != TD_OK)
            return err;
        td_put_bytes(w, block.data.ptr, block.data.len);
        free(room);
    }
    l1_abi_number(&length, w->len - from);
    while (w->err == TD_OK && (w->len - from) % WORD != 0)
        td_put_u8(w, 0);
    return TD_OK;
}

void node_l1_put_certified(struct td_writer *w, const struct node_archive_batch *b,
                           const struct bft_batch_cert *cert)
{
    uint8_t signers[WORD] = {0};
    const struct td_bytes sigs =
        td_bytes_of((const uint8_t *)cert->sigs, cert->sig_count * sizeof *cert->sigs);
    for (uint32_t i = 0; i < BFT_SIGNERS_MAX; i++) {
        if (bft_bitmap_has(&cert->signers, i))
            signers[WORD - 1 - i / 8] |= (uint8_t)(1u << i % 8);
    }
    node_l1_put_batch(w, b);
    td_put_bytes(w, signers, sizeof signers);
    l1_abi_number(w, (BATCH_WORDS + 3) * WORD);
    l1_abi_number(w, (BATCH_WORDS + 3) * WORD + l1_abi_bytes_size(sigs.len));
    l1_abi_bytes(w, sigs);
}

enum td_error node_l1_put_commit(struct td_writer *w, const char *archive,
                                 const struct node_archive_batch *b,
                                 const struct bft_batch_cert *cert)
{
    l1_abi_function(w, CALLS[NODE_L1_COMMIT].signature);
    node_l1_put_certified(w, b, cert);
    return put_published(w, archive, &b->closed);
}

void node_l1_put_epoch(struct td_writer *w, const struct node_archive_batch *last)
{
    l1_abi_function(w, CALLS[NODE_L1_EPOCH].signature);
    node_l1_put_batch(w, last);
    l1_abi_number(w, (BATCH_WORDS + 1) * WORD);
    l1_abi_bytes(w, td_bytes_of(last->header, sizeof last->header));
}

void node_l1_put_prove(struct td_writer *w, const struct node_archive_batch *b)
{
    l1_abi_function(w, CALLS[NODE_L1_PROVE].signature);
    node_l1_put_batch(w, b);
}

void node_l1_put_prove_from(struct td_writer *w, const struct node_archive_batch *parent,
                            const struct node_archive_batch *last,
                            const struct td_addr *beneficiary)
{
    static const struct node_archive_batch NONE;
    l1_abi_function(w, CALLS[NODE_L1_PROVE].newer);
    l1_abi_number(w, parent != NULL ? parent->closed.number + 1u : 0);
    node_l1_put_batch(w, parent != NULL ? parent : &NONE);
    node_l1_put_batch(w, last);
    l1_abi_address(w, beneficiary);
}

void node_l1_put_finalize(struct td_writer *w, const struct node_archive_batch *batches,
                          size_t count)
{
    l1_abi_function(w, CALLS[NODE_L1_FINALIZE].signature);
    l1_abi_number(w, 2 * WORD);
    l1_abi_number(w, (3 + count * BATCH_WORDS) * WORD);
    l1_abi_number(w, count);
    for (size_t i = 0; i < count; i++)
        node_l1_put_batch(w, &batches[i]);
    l1_abi_number(w, count); /* of lists of imports, each empty */
    for (size_t i = 0; i < count; i++)
        l1_abi_number(w, (count + i) * WORD);
    for (size_t i = 0; i < count; i++)
        l1_abi_number(w, 0);
}

void node_l1_put_drop(struct td_writer *w)
{
    l1_abi_function(w, CALLS[NODE_L1_DROP].signature);
}

void node_l1_put_seal(struct td_writer *w, const struct td_addr *members, uint32_t count)
{
    l1_abi_function(w, CALLS[NODE_L1_SEAL].signature);
    l1_abi_number(w, WORD);
    l1_abi_number(w, count);
    for (uint32_t i = 0; i < count; i++)
        l1_abi_address(w, &members[i]);
}

void node_l1_put_distribute(struct td_writer *w, uint64_t chain_id, struct td_bytes cursor)
{
    l1_abi_function(w, CALLS[NODE_L1_REWARD].signature);
    l1_abi_number(w, chain_id);
    l1_abi_number(w, 2 * WORD);
    l1_abi_bytes(w, cursor);
}
