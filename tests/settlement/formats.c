/* What C hashes and signs, for the contracts to say the same:  l1_formats [FILE]
 *
 * A small chain is executed, its batches are certified, and everything that L1 is told or
 * recomputes is printed as JSON: names, each with bytes in hex that Solidity decodes.  With FILE,
 * which the tests of the contracts read, nothing is printed but what differs.
 *
 * Epochs have four blocks here; a sixth validator joins in the second one. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/codec.h"
#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "chain/batch/closed.h"
#include "consensus/digest.h"
#include "consensus/header.h"
#include "consensus/verify.h"
#include "executor/inbox.h"
#include "executor/system.h"
#include "settlement/client/kzg.h"
#include "tests/executor/block/chain.h"

#define EPOCH_BLOCKS 4u
#define BATCHES 5u
#define VALIDATORS 6u
#define TEXT_BYTES (1u << 20)

static const uint64_t STAKES[VALIDATORS] = {5, 1, 3, 2, 4, 3};
static const struct td_addr REGISTRY = {{0xdd}};

static struct chain *chain;
static struct bft_domain domain;
static struct bft_set sets[2];         /* epoch 0's, and those with the sixth */
static uint32_t key_of[2][VALIDATORS]; /* of a set's members */
static struct td_hash points[BATCHES + 1u];
static struct td_p2_digest whitelist, program;
static uint8_t data[1u << 16];
static size_t data_bytes;
static char text[TEXT_BYTES];
static size_t text_bytes;

static void check(bool good, const char *what)
{
    if (good)
        return;
    fprintf(stderr, "l1_formats: %s\n", what);
    exit(1);
}

/* ---- output */

static void put(const char *name, uint32_t number, const void *bytes, size_t len)
{
    int n = snprintf(text + text_bytes, TEXT_BYTES - text_bytes, "%s\n  \"%s%u\": \"",
                     text_bytes == 0 ? "{" : ",", name, number);
    text_bytes += (size_t)n;
    check(td_hex_encode(text + text_bytes, TEXT_BYTES - text_bytes, TD_HEX_PREFIXED, bytes, len) ==
              TD_OK,
          "too much to say");
    text_bytes += strlen(text + text_bytes);
    text[text_bytes++] = '"';
}

/* Static values as the ABI has them, 32 bytes each. */
struct words {
    uint8_t b[64][32];
    uint32_t count;
};

static uint8_t *next(struct words *w)
{
    check(w->count < 64, "too many words");
    memset(w->b[w->count], 0, 32);
    return w->b[w->count++];
}

static void number(struct words *w, uint64_t v)
{
    uint8_t *at = next(w);
    for (uint32_t i = 0; i < 8; i++)
        at[31u - i] = (uint8_t)(v >> (8u * i));
}

static void hash(struct words *w, const struct td_hash *h)
{
    memcpy(next(w), h->b, 32);
}

static void addr(struct words *w, const struct td_addr *a)
{
    memcpy(next(w) + 12, a->b, 20);
}

static void big(struct words *w, const struct exec_u256 *v)
{
    exec_u256_to_be(next(w), v);
}

static void put_words(const char *name, uint32_t i, const struct words *w)
{
    put(name, i, w->b, (size_t)w->count * 32u);
}

/* ---- Poseidon2 and the statement */

static void permutations(void)
{
    struct td_kb s[TD_P2_WIDTH];
    for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
        s[i].v = i == 0 ? TD_KB_P - 1u : i * i * UINT32_C(0x1234567) % TD_KB_P;
    for (uint32_t n = 0; n < 5; n++) {
        struct words w = {.count = 0};
        for (uint32_t i = 0; i < TD_P2_WIDTH; i++)
            number(&w, s[i].v);
        put_words("permuted", n, &w);
        td_poseidon2_24(s);
    }
}

/* keccak of the nine words of a proof that leads from one batch's end to another's. */
static void statements(void)
{
    struct exec_statement s = {.whitelist = whitelist, .program = program};
    exec_chain_digest(&s.chain, &chain->l.params);
    for (uint32_t from = 0; from < BATCHES; from++) {
        for (uint32_t to = from + 1u; to <= BATCHES; to++) {
            struct td_p2_digest digest;
            struct td_hash h;
            uint8_t bytes[4u * TD_P2_DIGEST];
            s.before = points[from];
            s.after = points[to];
            exec_statement_digest(&digest, &s);
            for (uint32_t i = 0; i < sizeof bytes; i++)
                bytes[i] = (uint8_t)(digest.e[i / 4u].v >> (24u - i % 4u * 8u));
            td_keccak256(&h, bytes, sizeof bytes);
            put("statement", 10u * from + to, h.b, sizeof h.b);
        }
    }
}

/* ---- validators */

static struct td_sig sign(uint32_t key, const struct td_hash *digest)
{
    struct td_sig sig;
    check(td_secp_sign(chain->l.secp, &chain->key[key], digest, &sig) == TD_OK, "no signature");
    return sig;
}

/* Register(address owner), of the validator himself. */
static struct td_sig registration(uint32_t key)
{
    struct td_hash separator, type, inner, digest;
    struct td_eip712_struct s;
    td_eip712_domain_hash(&separator, &(struct td_eip712_domain){.has_chain_id = true,
                                                                 .chain_id = 31337,
                                                                 .verifying_contract = &REGISTRY});
    td_eip712_typehash(&type, "Register(address owner)");
    td_eip712_struct_init(&s, &type);
    td_eip712_put_addr(&s, &chain->addr[key]);
    td_eip712_struct_final(&s, &inner);
    td_eip712_digest(&digest, &separator, &inner);
    return sign(key, &digest);
}

static void validator(struct bft_validator *out, uint32_t key)
{
    struct td_secp_pub pub;
    td_secp_key_pub(chain->l.secp, &pub, &chain->key[key]);
    td_secp_pub_encode(chain->l.secp, &out->key, &pub);
    out->addr = chain->addr[key];
    out->stake = STAKES[key];

    /* Who signs is found with both coordinates. */
    const struct td_hash any = {{1}};
    struct td_sig sig = sign(key, &any), pop = registration(key);
    struct td_secp_signed item = {.digest = any, .parity = sig.b[32] >> 7};
    struct td_secp_signer signer;
    memcpy(item.r, sig.b, 32);
    memcpy(item.s, sig.b + 32, 32);
    item.s[0] &= 0x7f;
    check(td_secp_recover_many(chain->l.secp, NULL, &signer, &item, 1) == 1 &&
              td_addr_eq(&signer.addr, &out->addr),
          "another signer");
    struct words w = {.count = 0};
    addr(&w, &out->addr);
    memcpy(next(&w), signer.xy, 32);
    memcpy(next(&w), signer.xy + 32, 32);
    memcpy(next(&w), pop.b, 32);
    memcpy(next(&w), pop.b + 32, 32);
    number(&w, out->stake);
    put_words("validator", key, &w);
}

static void validators(void)
{
    struct bft_validator all[VALIDATORS];
    uint8_t bytes[BFT_SET_BYTES_MAX];
    for (uint32_t i = 0; i < VALIDATORS; i++)
        validator(&all[i], i);
    for (uint32_t s = 0; s < 2; s++) {
        check(bft_set_init(&sets[s], s, all, VALIDATORS - 1u + s, BFT_SIGNERS_MAX) == TD_OK,
              "no set");
        for (uint32_t i = 0; i < VALIDATORS - 1u + s; i++)
            key_of[s][bft_set_find(&sets[s], &chain->addr[i])] = i;
        put("set", s, bytes, bft_set_encode(bytes, sizeof bytes, &sets[s]));
    }
}

/* ---- the chain */

static void genesis(void)
{
    const struct exec_chain *p = &chain->l.params;
    struct words w = {.count = 0};
    struct td_hash state;
    exec_cursor_commit(&state, &chain->l.cursor);
    number(&w, p->chain_id);
    number(&w, chain->l.cursor.ts_ms / 1000u);
    hash(&w, &chain->l.cursor.block_hash);
    hash(&w, &state);
    number(&w, 0); /* set */
    hash(&w, &p->config_hash);
    number(&w, p->gas_limit);
    number(&w, p->native_limit);
    big(&w, &p->base_fee_min);
    number(&w, p->prices.native_per_gas);
    number(&w, p->prices.gas_per_pubdata_byte);
    number(&w, p->prices.tx_native_max);
    addr(&w, &p->fee_vault);
    number(&w, EPOCH_BLOCKS);
    number(&w, 43200);  /* finality */
    number(&w, 86400);  /* forced */
    number(&w, 259200); /* stall */
    number(&w, 1000);   /* wei a unit of gas */
    number(&w, 1);      /* publishes */
    put_words("genesis", 0, &w);
}

static void put_batch(const char *name, uint32_t n, const struct bft_header *h)
{
    struct node_closed c;
    struct words w = {.count = 0};
    check(node_closed_of(&c, &chain->l, h), "not the batch's hash");
    const uint64_t numbers[] = {c.number,     c.version,    c.epoch,     c.first_block,
                                c.last_block, c.first_time, c.last_time, c.inbox_from,
                                c.inbox_to,   c.tx_count};
    const struct td_hash *const hashes[] = {&c.parent,     &c.pre_state,
                                            &c.post_state, &c.last_block_hash,
                                            &c.inputs,     &chain->l.next_cursor.inbox_acc,
                                            &c.messages,   &c.imports,
                                            &c.on,         &c.off};
    for (uint32_t i = 0; i < 10; i++)
        number(&w, numbers[i]);
    for (uint32_t i = 0; i < 10; i++)
        hash(&w, hashes[i]);
    put_words(name, n, &w);
}

static void closed(const struct bft_header *h)
{
    uint32_t n = (uint32_t)chain->l.batch.number;
    put_batch("batch", n, h);
    put("data", n, data, data_bytes);
    data_bytes = 0;
    put("hash", n, chain->l.result.batch_hash.b, 32);
    exec_point_digest(&points[n + 1u], &chain->l.next_cursor, &chain->l.next_batch);
}

/* By all but the set's member number `batch`, who has little enough. */
static void certify(uint32_t batch, uint64_t epoch)
{
    struct bft_set set;
    uint32_t s = epoch == 0 ? 0 : 1;
    struct words w = {.count = 0};
    uint8_t sigs[VALIDATORS][64];
    uint32_t count = 0, bitmap = 0;
    struct td_hash digest;
    bft_set_advance(&set, &sets[s], epoch);
    bft_digest_batch(&digest, &domain, epoch, &set.hash, &chain->l.result.batch_hash);
    for (uint32_t i = 0; i < set.count; i++) {
        if (key_of[s][i] == 1) /* weighs 1 */
            continue;
        struct td_sig sig = sign(key_of[s][i], &digest);
        memcpy(sigs[count++], sig.b, 64);
        bitmap |= 1u << i;
    }
    number(&w, bitmap);
    put_words("signers", batch, &w);
    put("signatures", batch, sigs, (size_t)count * 64u);
}

/* The second of two messages of batch 1: its sibling is the first. */
static void message(void)
{
    const struct exec_result *r = &chain->l.result;
    struct td_hash first;
    struct words w = {.count = 0};
    check(r->txs[0].receipt.message_count == 1 && r->txs[1].receipt.message_count == 1,
          "no messages");
    const struct exec_l1_message *m = &r->txs[0].receipt.messages[0];
    exec_message_leaf(&first, chain->l.params.chain_id, 1, 0, &m->sender, m->payload);
    m = &r->txs[1].receipt.messages[0];
    number(&w, 1); /* index */
    addr(&w, &m->sender);
    hash(&w, &first);
    for (uint32_t d = 1; d < EXEC_MESSAGES_DEPTH; d++)
        hash(&w, &EXEC_MESSAGES_EMPTY[d]);
    put_words("message", 0, &w);
    put("payload", 0, m->payload.ptr, m->payload.len);
}

static void block(bool end_batch)
{
    struct node_ledger *l = &chain->l;
    uint64_t height = l->cursor.number + 1u, epoch = l->cursor.number / EPOCH_BLOCKS;
    struct bft_header h = {.epoch = epoch,
                           .end_batch = end_batch,
                           .ts_ms = l->cursor.ts_ms + 1000u,
                           .origin.deposit_count = chain->inbox_ready};
    if (height % EPOCH_BLOCKS == 0) {
        struct bft_set set;
        bft_set_advance(&set, &sets[1], epoch + 1u);
        h.next_set_hash = set.hash;
    }
    check(node_ledger_execute(l, &h) == TD_OK, "the block fails");
    if (data_bytes == 0)
        data[data_bytes++] = EXEC_DATA_VERSION;
    memcpy(data + data_bytes, l->result.data_on.ptr, l->result.data_on.len);
    data_bytes += l->result.data_on.len;
    if (l->payload_count == 2)
        message();
    if (end_batch) {
        uint32_t n = (uint32_t)l->batch.number;
        closed(&h);
        put("header", n, l->header, sizeof l->header);
        certify(n, epoch);
    }
    check(node_ledger_keep(l) == TD_OK, "the block is lost");
    node_ledger_clear(l);
}

/* ---- what goes in and comes out */

static void request(uint64_t index)
{
    static const uint8_t call[5] = {1, 2, 3, 4, 5};
    struct exec_inbox_op op = {.index = index,
                               .gas_limit = 100000,
                               .l1_block = 77u + index,
                               .sender = {{0xaa, (uint8_t)index}},
                               .to = {{0xbb}},
                               .value = exec_u256_of(1000000000000000000u),
                               .data = td_bytes_of(call, index == 0 ? 0 : sizeof call)};
    struct words w = {.count = 0};
    struct td_hash h;
    exec_inbox_hash(&h, &op, chain->l.params.chain_id);
    addr(&w, &op.sender);
    addr(&w, &op.to);
    big(&w, &op.value);
    number(&w, op.gas_limit);
    number(&w, op.l1_block);
    hash(&w, &h);
    put_words("request", (uint32_t)index, &w);
    put("call", (uint32_t)index, op.data.ptr, op.data.len);
    chain_add_inbox(chain, &op);
    chain->inbox_ready = index + 1u;
}

static void withdraw(uint32_t from, uint64_t value)
{
    static uint8_t call[36] = {0x51, 0xcf, 0xf8, 0xd9, [35] = 0x99}; /* withdraw(address) */
    struct exec_tx tx = chain_tx(chain, from, chain_nonce(chain, from));
    tx.to = (struct td_addr){{[18] = 0x80, 0x01}};
    tx.value = exec_u256_of(value);
    tx.data = td_bytes_of(call, sizeof call);
    chain_sign(chain, &tx, from);
    chain_add(chain, &tx);
}

/* ---- evidence */

static struct bft_signed voted(uint64_t round, uint64_t height, const struct td_hash *h)
{
    return (struct bft_signed){.kind = BFT_SIGNED_VOTE,
                               .u.vote = {.round = round, .height = height, .hash = *h}};
}

static struct bft_signed committed(uint64_t round, uint8_t h)
{
    return (struct bft_signed){.kind = BFT_SIGNED_COMMIT,
                               .u.commit = {.round = round, .hash = {{h}}}};
}

static struct bft_signed proposed(uint64_t round, uint8_t h)
{
    return (struct bft_signed){.kind = BFT_SIGNED_PROPOSE,
                               .u.propose = {.round = round, .hash = {{h}}}};
}

static struct bft_signed timed_out(uint64_t round, uint64_t lock)
{
    return (struct bft_signed){.kind = BFT_SIGNED_TIMEOUT,
                               .u.timeout = {.round = round, .lock_round = lock}};
}

static struct bft_signed attested(uint64_t height, uint8_t state)
{
    return (struct bft_signed){.kind = BFT_SIGNED_ATTEST,
                               .u.attest.fields = {.set_hash = sets[0].hash,
                                                   .height = height,
                                                   .block_hash = {{7}},
                                                   .state_commitment = {{state}}}};
}

static struct bft_signed batch_attested(uint64_t height, uint8_t h)
{
    return (struct bft_signed){
        .kind = BFT_SIGNED_BATCH,
        .u.batch = {.set_hash = sets[0].hash, .batch_hash = {{h}}, .height = height}};
}

/* By member `signer` of epoch 0. */
static void sign_message(struct bft_signed *m, uint16_t signer)
{
    struct td_hash digest;
    bft_digest_signed(&digest, &domain, m);
    struct td_sig sig = sign(key_of[0][signer], &digest);
    switch (m->kind) {
    case BFT_SIGNED_PROPOSE:
        m->u.propose.signer = signer, m->u.propose.sig = sig;
        return;
    case BFT_SIGNED_VOTE:
        m->u.vote.signer = signer, m->u.vote.sig = sig;
        return;
    case BFT_SIGNED_COMMIT:
        m->u.commit.signer = signer, m->u.commit.sig = sig;
        return;
    case BFT_SIGNED_TIMEOUT:
        m->u.timeout.signer = signer, m->u.timeout.sig = sig;
        return;
    case BFT_SIGNED_ATTEST:
        m->u.attest.signer = signer, m->u.attest.sig = sig;
        return;
    case BFT_SIGNED_BATCH:
        m->u.batch.signer = signer, m->u.batch.sig = sig;
        return;
    }
}

/* Is it evidence to a node? */
static bool convicts(struct bft_msg *m)
{
    static struct bft_sig_check checks[BFT_SIG_CHECKS_MAX];
    const struct bft_verify_ctx ctx = {
        .domain = &domain, .sets.cur = &sets[0], .validators_max = BFT_SIGNERS_MAX};
    uint32_t count;
    bool good = bft_verify_collect(&ctx, m, checks, &count) == BFT_OK;
    for (uint32_t i = 0; good && i < count; i++) {
        struct td_secp_pub pub;
        good = td_secp_pub_decode(chain->l.secp, &pub, checks[i].key) == TD_OK &&
               td_secp_verify(chain->l.secp, &pub, &checks[i].digest, &checks[i].sig);
    }
    return good;
}

/* Signed by member 2, or the second message by another one. */
static void evidence(enum bft_evidence_kind kind, struct bft_signed a, struct bft_signed b,
                     const struct bft_header *header, uint16_t second, bool wanted)
{
    static uint32_t count;
    uint8_t bytes[2048];
    struct td_writer w;
    struct words who = {.count = 0};
    struct bft_msg m = {.kind = BFT_MSG_EVIDENCE, .u.evidence = {.kind = kind, .header = header}};
    sign_message(&a, 2);
    sign_message(&b, second);
    m.u.evidence.a = a;
    m.u.evidence.b = b;
    td_writer_init(&w, bytes, sizeof bytes);
    bft_msg_encode(&w, &m);
    check(w.err == TD_OK && convicts(&m) == wanted, "a node judges evidence otherwise");
    put("evidence", count, bytes + 1, w.len - 1u);
    addr(&who, wanted ? &sets[0].v[2].addr : &(struct td_addr){{0}});
    put_words("culprit", count++, &who);
}

static void all_evidence(void)
{
    const struct bft_header h = {.round = 9, .height = 3, .parent_round = 6};
    struct td_hash voted_for, other = {{1}};
    bft_header_hash(&voted_for, &h);
    const struct bft_signed vote = voted(9, 3, &voted_for);

    evidence(BFT_EVIDENCE_TWO_PROPOSALS, proposed(5, 1), proposed(5, 2), NULL, 2, true);
    evidence(BFT_EVIDENCE_TWO_VOTES, vote, voted(9, 3, &other), NULL, 2, true);
    evidence(BFT_EVIDENCE_TWO_VOTES, vote, voted(9, 4, &voted_for), NULL, 2, true);
    evidence(BFT_EVIDENCE_TWO_TIMEOUTS, timed_out(5, 1), timed_out(5, 2), NULL, 2, true);
    evidence(BFT_EVIDENCE_TWO_ATTESTS, attested(5, 1), attested(5, 2), NULL, 2, true);
    evidence(BFT_EVIDENCE_COMMIT_THEN_LOWER_LOCK, committed(5, 1), timed_out(5, 4), NULL, 2, true);
    evidence(BFT_EVIDENCE_VOTE_THEN_LOWER_LOCK, vote, timed_out(9, 5), &h, 2, true);

    /* An honest node says things again, goes on, and keeps its lock. */
    evidence(BFT_EVIDENCE_TWO_PROPOSALS, proposed(5, 1), proposed(5, 1), NULL, 2, false);
    evidence(BFT_EVIDENCE_TWO_PROPOSALS, proposed(5, 1), proposed(6, 2), NULL, 2, false);
    evidence(BFT_EVIDENCE_TWO_VOTES, vote, vote, NULL, 2, false);
    evidence(BFT_EVIDENCE_TWO_ATTESTS, attested(5, 1), attested(6, 2), NULL, 2, false);
    evidence(BFT_EVIDENCE_COMMIT_THEN_LOWER_LOCK, committed(5, 1), timed_out(5, 5), NULL, 2, false);
    evidence(BFT_EVIDENCE_COMMIT_THEN_LOWER_LOCK, committed(5, 1), timed_out(4, 3), NULL, 2, false);
    evidence(BFT_EVIDENCE_VOTE_THEN_LOWER_LOCK, vote, timed_out(9, 6), &h, 2, false);
    evidence(BFT_EVIDENCE_VOTE_THEN_LOWER_LOCK, voted(9, 3, &other), timed_out(9, 5), &h, 2, false);
    evidence(BFT_EVIDENCE_VOTE_THEN_LOWER_LOCK, voted(8, 3, &voted_for), timed_out(9, 5), &h, 2,
             false);
    /* Named as something else, by two, or with a height that nobody signed. */
    evidence(BFT_EVIDENCE_TWO_VOTES, proposed(5, 1), proposed(5, 2), NULL, 2, false);
    evidence(BFT_EVIDENCE_TWO_VOTES, vote, voted(9, 3, &other), NULL, 3, false);
    evidence(BFT_EVIDENCE_TWO_BATCHES, batch_attested(5, 1), batch_attested(5, 2), NULL, 2, false);
}

/* ---- protocol version 2: the chain is upgraded for one batch, and then somebody escapes */

static void put_entry(const struct exec_inbox_op *op)
{
    struct words w = {.count = 0};
    struct td_hash h;
    number(&w, op->index);
    number(&w, op->kind);
    addr(&w, &op->sender);
    addr(&w, &op->to);
    big(&w, &op->value);
    number(&w, op->gas_limit);
    td_keccak256(&h, op->data.ptr, op->data.len);
    hash(&w, &h);
    number(&w, op->l1_block);
    put_words("entry", 0, &w);
    put("failure", 0, chain->l.result.txs[0].receipt.messages[0].payload.ptr, EXEC_FAILURE_BYTES);
}

/* The executor's record, and c-kzg's proof of its y. */
static void put_chunk(const struct exec_chunk *chunk)
{
    struct l1_chunk_record record;
    struct l1_kzg_opening opening;
    struct words w = {.count = 0};
    check(l1_kzg_open(&record, &opening, chunk->bytes) == TD_OK, "no opening");
    number(&w, chunk->record.length);
    hash(&w, &chunk->record.hash);
    hash(&w, &chunk->record.versioned_hash);
    memcpy(next(&w), chunk->record.y, 32);
    put_words("record", 0, &w);
    put("opening", 0, &opening, sizeof opening);
    put("chunk", 0, chunk->bytes.ptr, chunk->bytes.len);
}

static void put_cursor_and_digests(void)
{
    static const struct td_addr BENEFICIARY = {{0xbe}};
    uint8_t cursor[EXEC_CURSOR_BYTES_MAX];
    struct words w = {.count = 0};
    struct td_hash digest;
    put("cursor", 0, cursor, exec_cursor_encode(cursor, &chain->l.next_cursor));
    big(&w, &chain->l.next_cursor.burned);
    put_words("burned", 0, &w);
    exec_chain_digest(&digest, &chain->l.params);
    put("chain", 0, digest.b, sizeof digest.b);
    exec_chain_digest_for(&digest, &chain->l.params, &BENEFICIARY);
    put("chain", 1, digest.b, sizeof digest.b);
}

static void version_2(void)
{
    static const uint8_t CALL[4] = {1, 2, 3, 4};
    struct node_ledger *l = &chain->l;
    struct exec_inbox_op op = {.index = l->cursor.inbox_index,
                               .kind = EXEC_INBOX_REFUNDABLE,
                               .gas_limit = 100000,
                               .l1_block = 80,
                               .sender = {{0xaa}},
                               .to = {{0xbb}},
                               .value = exec_u256_of(7),
                               .data = td_bytes_of(CALL, sizeof CALL)};
    struct bft_header h = {.epoch = l->cursor.epoch,
                           .end_batch = true,
                           .ts_ms = l->cursor.ts_ms + 1000u,
                           .origin.deposit_count = op.index + 1u};
    bft_header_set_version(&h, 2);
    l->kzg = (struct exec_kzg){NULL, l1_kzg_hint};
    chain_add_inbox(chain, &op);
    withdraw(0, 8);
    check(node_ledger_execute(l, &h) == TD_OK && l->result.txs[0].refunded, "no refund");
    put_batch("upgraded", 0, &h);
    put_entry(&op);
    put_chunk(&l->result.chunks[0]);
    put_cursor_and_digests();
    check(node_ledger_keep(l) == TD_OK, "the block is lost");

    const struct exec_round round = {1800000000, ++op.index + 1u};
    check(chain_try_escape(chain, &round, &op) == TD_OK &&
              node_ledger_escape_header(l, &h, &round, l->payload[0]) == TD_OK,
          "no escape");
    put_batch("escape", 0, &h);
}

/* ---- all of it */

static void run(void)
{
    chain = chain_new();
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        whitelist.e[i].v = 100u + i, program.e[i].v = 200u + i;
    for (uint32_t i = 0; i < 2; i++)
        chain_put(chain, &chain->addr[i], 10, td_bytes_of(NULL, 0));
    chain_genesis(chain);
    const struct exec_chain *p = &chain->l.params;
    bft_domain_init(&domain, p->l1_chain_id, &p->contract, p->chain_id,
                    &chain->l.cursor.block_hash);
    exec_point_digest(&points[0], &chain->l.cursor, &chain->l.batch);
    permutations();
    validators();
    genesis();
    request(0);
    block(false);
    request(1);
    block(true);
    block(false);
    withdraw(0, 5);
    withdraw(1, 6);
    block(true); /* ends epoch 0 */
    block(false);
    block(false);
    block(true);
    block(true); /* ends epoch 1 */
    block(true);
    statements();
    all_evidence();
    version_2();
    chain_free(chain);
    memcpy(text + text_bytes, "\n}\n", 4);
}

int main(int argc, char **argv)
{
    static char held[TEXT_BYTES];
    check(argc <= 2, "usage: l1_formats [FILE]");
    run();
    if (argc == 1)
        return fputs(text, stdout) < 0;
    FILE *file = fopen(argv[1], "rb");
    check(file != NULL, "cannot open the file");
    size_t len = fread(held, 1, sizeof held - 1u, file);
    fclose(file);
    check(len == strlen(text) && memcmp(held, text, len) == 0,
          "C hashes or signs otherwise than the file says; `l1_formats >FILE` writes it anew");
    return 0;
}
