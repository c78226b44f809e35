/* What Tandem has beside Ethereum: consensus, finality, certificates and settlement. */
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/blocks/chunks.h"
#include "chain/twin/twin.h"
#include "consensus/message.h"
#include "executor/volition.h"
#include "node/ops/ops.h"
#include "node/rpc/blocks/batches.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/blocks/load.h"
#include "node/rpc/blocks/messages.h"
#include "td_version.h"

static void put_quantity(struct node_text *t, const char *name, uint64_t v)
{
    node_text_key(t, name);
    node_text_quantity(t, v);
}

static void put_hash(struct node_text *t, const char *name, const struct td_hash *v)
{
    node_text_key(t, name);
    node_text_hex(t, v->b, TD_HASH_BYTES);
}

static void put_name(struct node_text *t, const char *name, const char *v)
{
    node_text_key(t, name);
    node_text_cstring(t, v);
}

static void put_bool(struct node_text *t, const char *name, bool v)
{
    node_text_key(t, name);
    node_text_bool(t, v);
}

/* null for nobody */
static void put_signer(struct node_text *t, const char *name, uint16_t signer)
{
    node_text_key(t, name);
    if (signer == BFT_NO_SIGNER)
        node_text_null(t);
    else
        node_text_quantity(t, signer);
}

static const char *halt_text(enum bft_halt_reason reason)
{
    switch (reason) {
    case BFT_HALT_NONE:
        return "none";
    case BFT_HALT_TWO_QCS:
        return "two certified blocks in one round";
    case BFT_HALT_TWO_FINALS:
        return "a proof contradicts a final block";
    case BFT_HALT_DOPPELGANGER:
        return "somebody else signs with this key";
    case BFT_HALT_GUARD:
        return "the sign guard refused";
    case BFT_HALT_VERSION:
        return "unknown protocol version";
    }
    return "unknown";
}

/* ---- where this node stands */

static void put_wei(struct node_text *t, const char *name, const struct td_wei *v)
{
    char text[TD_QUANTITY_TEXT_BYTES];
    td_quantity_print(text, v);
    put_name(t, name, text);
}

static void put_standing(struct node_text *t, const struct node_shell_l1 *l1)
{
    struct node_l1_standing s = {.known = false};
    if (l1 != NULL && l1->standing != NULL)
        l1->standing(l1->ctx, &s);
    node_text_key(t, "rollup");
    if (!s.known) {
        node_text_null(t);
        return;
    }
    node_text_open(t, '{');
    put_quantity(t, "l1Block", s.block);
    put_quantity(t, "era", s.era);
    put_bool(t, "eraClosed", s.era_closed);
    put_bool(t, "escapeOpen", s.escape_open);
    put_bool(t, "faultFreeze", s.fault_frozen);
    put_quantity(t, "councilFreezeUntil", s.council_frozen_until);
    if (s.upgraded) {
        put_wei(t, "bridgeBalance", &s.bridge_balance);
        put_wei(t, "unbacked", &s.backing_owed);
    }
    put_name(t, "dataMode", s.committee != 0 ? "validium" : "rollup");
    if (s.committee != 0) {
        put_quantity(t, "committee", s.committee);
        put_quantity(t, "committeeMembers", s.committee_members);
        put_quantity(t, "committeeQuorum", s.committee_quorum);
    }
    put_bool(t, "teeFactor", s.tee_required);
    put_bool(t, "upgradesComplete", s.upgrades_complete);
    node_text_key(t, "upgrades");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < s.upgrade_count; i++) {
        node_text_item(t);
        node_text_open(t, '{');
        put_hash(t, "id", &s.upgrades[i].id);
        put_quantity(t, "readyTime", s.upgrades[i].ready_time);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
    node_text_close(t, '}');
}

/* Nothing before protocol version 3. */
static void put_volition(struct node_text *t, const struct node_rpc_backend *b)
{
    struct node_l1_standing s = {.known = false};
    const struct exec_cursor cursor = node_rpc_cursor(b);
    if (exec_cursor_version(&cursor) < 3u)
        return;
    if (b->l1 != NULL && b->l1->standing != NULL)
        b->l1->standing(b->l1->ctx, &s);
    node_text_key(t, "volition");
    node_text_open(t, '{');
    put_bool(t, "open", cursor.off_open);
    put_bool(t, "hasData", node_rpc_has_off_tree(b));
    put_quantity(t, "committee", s.volition_committee);
    put_quantity(t, "quorum", s.volition_committee != 0 ? s.committee_quorum : 0);
    node_text_key(t, "members");
    node_text_open(t, '[');
    for (uint32_t i = 0; s.volition_committee != 0 && i < s.committee_members; i++) {
        node_text_item(t);
        node_text_hex(t, s.members[i].b, TD_ADDR_BYTES);
    }
    node_text_close(t, ']');
    node_text_close(t, '}');
}

static void twin(struct node_rpc_call *c)
{
    struct node_text *t = &c->out;
    struct td_addr token;
    struct node_twin is;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_addr(c, 0, &token))
        return;
    node_twin_of(&is, &token);
    node_text_open(t, '{');
    node_text_put_hex(t, "address", is.address.b, TD_ADDR_BYTES);
    node_text_put_hex(t, "factory", EXEC_OFF_FACTORY_ADDRESS.b, TD_ADDR_BYTES);
    node_text_put_hex(t, "creation", is.creation, is.creation_len);
    node_text_key(t, "risks");
    node_text_open(t, '[');
    for (const char *const *risk = NODE_TWIN_RISKS; *risk != NULL; risk++) {
        node_text_item(t);
        node_text_cstring(t, *risk);
    }
    node_text_close(t, ']');
    node_text_close(t, '}');
    node_rpc_answer(c);
}

/* Whether one key alone certifies blocks. */
static bool has_single_key(const struct node_rpc_backend *b)
{
    struct node_rpc_validator list[BFT_SIGNERS_MAX];
    const uint32_t count = b->validators(b->self, list, BFT_SIGNERS_MAX);
    uint64_t total = 0, most = 0;
    for (uint32_t i = 0; i < count && i < BFT_SIGNERS_MAX; i++) {
        total += list[i].stake;
        most = list[i].stake > most ? list[i].stake : most;
    }
    return most > 2u * total / 3u;
}

static void status(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct node_rpc_status s;
    struct node_text *t = &c->out;
    if (!node_rpc_params(c, 0, 0))
        return;
    struct node_rpc_heads heads = b->heads(b->self);
    b->status(b->self, &s);
    node_text_open(t, '{');
    put_name(t, "name", s.name == NULL ? "" : s.name);
    put_name(t, "version", TD_VERSION);
    put_name(t, "chain", b->genesis->name);
    put_quantity(t, "chainId", b->genesis->chain_id);
    put_hash(t, "genesisHash", &b->genesis->genesis_hash);
    put_quantity(t, "era", b->genesis->era.start.number);
    put_name(t, "mode", node_ops_mode(s.view.mode));
    put_bool(t, "syncing", s.syncing);
    put_quantity(t, "latest", heads.latest);
    put_quantity(t, "safe", heads.safe);
    put_quantity(t, "finalized", heads.finalized);
    put_quantity(t, "ordered", s.view.final_height);
    put_quantity(t, "executed", s.view.executed_height);
    put_quantity(t, "attested", s.view.attested_height);
    put_quantity(t, "highestKnown", s.highest_known);
    put_quantity(t, "headAgeMs", s.head_age_ms);
    put_bool(t, "stalled", s.is_stalled);
    node_text_key(t, "peers");
    node_text_open(t, '{');
    put_quantity(t, "in", s.peers.in);
    put_quantity(t, "out", s.peers.out);
    node_text_close(t, '}');
    put_bool(t, "singleKeyQuorum", has_single_key(b));
    put_name(t, "ordering", b->submit_stamped != NULL ? "arrival" : "tip");
    put_standing(t, b->l1);
    put_volition(t, b);
    node_text_close(t, '}');
    node_rpc_answer(c);
}

static void consensus(struct node_rpc_call *c)
{
    struct node_rpc_status s;
    struct node_text *t = &c->out;
    if (!node_rpc_params(c, 0, 0))
        return;
    c->rpc->backend.status(c->rpc->backend.self, &s);
    const struct bft_view *v = &s.view;
    node_text_open(t, '{');
    put_name(t, "mode", node_ops_mode(v->mode));
    put_name(t, "halt", halt_text(v->halt));
    put_quantity(t, "epoch", v->epoch);
    put_quantity(t, "round", v->round);
    put_signer(t, "leader", v->leader);
    put_signer(t, "signer", v->signer);
    put_quantity(t, "finalHeight", v->final_height);
    put_hash(t, "finalHash", &v->final_hash);
    put_quantity(t, "finalEpoch", v->final_slot.epoch);
    put_quantity(t, "finalRound", v->final_slot.round);
    put_quantity(t, "attestedHeight", v->attested_height);
    put_quantity(t, "highQcRound", v->high_qc_round);
    put_quantity(t, "lastVoted", v->last_voted);
    put_quantity(t, "lastTimeout", v->last_timeout);
    put_quantity(t, "lastCommit", v->last_commit);
    put_quantity(t, "headersHeld", v->tree_nodes);
    put_quantity(t, "roundsByCertificate", v->rounds_entered_qc);
    put_quantity(t, "roundsByTimeout", v->rounds_entered_tc);
    node_text_close(t, '}');
    node_rpc_answer(c);
}

static void validators(struct node_rpc_call *c)
{
    struct node_rpc_validator list[BFT_SIGNERS_MAX];
    struct node_text *t = &c->out;
    if (!node_rpc_params(c, 0, 0))
        return;
    uint32_t count = c->rpc->backend.validators(c->rpc->backend.self, list, BFT_SIGNERS_MAX);
    node_text_open(t, '[');
    for (uint32_t i = 0; i < count && i < BFT_SIGNERS_MAX; i++) {
        const struct node_rpc_validator *v = &list[i];
        node_text_item(t);
        node_text_open(t, '{');
        put_quantity(t, "index", i);
        node_text_key(t, "address");
        node_text_hex(t, v->addr.b, TD_ADDR_BYTES);
        put_quantity(t, "stake", v->stake);
        put_bool(t, "online", v->online);
        put_bool(t, "self", v->self);
        put_quantity(t, "lastVoteRound", v->last_vote_round);
        put_quantity(t, "rttNs", v->rtt_ns);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
    node_rpc_answer(c);
}

/* ---- certificates */

static void put_signatures(struct node_text *t, const struct bft_bitmap *signers,
                           const struct td_sig *sigs, uint32_t sig_count)
{
    node_text_key(t, "signatures");
    node_text_open(t, '[');
    for (uint32_t i = 0, n = 0; i < BFT_SIGNERS_MAX && n < sig_count; i++) {
        if (!bft_bitmap_has(signers, i))
            continue;
        node_text_item(t);
        node_text_open(t, '{');
        put_quantity(t, "signer", i);
        node_text_key(t, "signature");
        node_text_hex(t, sigs[n++].b, TD_SIG_BYTES);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
}

static void put_cert(struct node_text *t, const struct bft_attest_cert *cert)
{
    const struct bft_attest_fields *f = &cert->fields;
    node_text_open(t, '{');
    put_quantity(t, "epoch", f->epoch);
    put_hash(t, "setHash", &f->set_hash);
    put_quantity(t, "height", f->height);
    put_hash(t, "blockHash", &f->block_hash);
    put_hash(t, "parentHash", &f->parent_hash);
    put_hash(t, "stateCommitment", &f->state_commitment);
    put_hash(t, "messagesRoot", &f->messages_root);
    put_hash(t, "daCommitment", &f->da_commitment);
    put_hash(t, "priorityHash", &f->priority_hash);
    put_hash(t, "nextSetHash", &f->next_set_hash);
    put_signatures(t, &cert->signers, cert->sigs, cert->sig_count);
    node_text_close(t, '}');
}

static void certificate(struct node_rpc_call *c)
{
    struct node_rpc_block_ref ref;
    struct bft_msg m;
    struct td_bytes bytes;
    uint64_t height;
    enum td_error err;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_state_block(c, 0, &ref))
        return;
    err = ref.pending ? TD_E_NOTFOUND : node_rpc_height(c, &ref, &height);
    struct store_chain_reader *r = err == TD_OK ? node_rpc_reader(c->worker, &err) : NULL;
    if (err == TD_OK)
        err = store_chain_cert(r, NODE_CERT_ATTEST, height, &c->worker->arena, &bytes);
    if (err == TD_E_NOTFOUND) {
        node_rpc_answer_null(c);
        return;
    }
    if (err == TD_OK) {
        err = bft_msg_decode(&m, &c->worker->arena, bytes.ptr, bytes.len);
        if (err == TD_OK && m.kind != BFT_MSG_ATTEST_CERT)
            err = TD_E_CORRUPT;
    }
    if (err == TD_OK)
        put_cert(&c->out, &m.u.attest_cert);
    node_rpc_fail_error(c, err, "certificate");
    node_rpc_answer(c);
}

/* ---- finality of a block or of a transaction */

static void put_finality(struct node_rpc_call *c, const struct node_block *block, uint64_t attested)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct node_rpc_heads heads = b->heads(b->self);
    uint64_t height = block->header.height;
    const char *stage = height <= heads.finalized ? "finalized"
                        : height <= heads.safe    ? "safe"
                        : height <= attested      ? "attested"
                                                  : "final";
    node_text_open(&c->out, '{');
    put_quantity(&c->out, "blockNumber", height);
    put_hash(&c->out, "blockHash", &block->execution.hash);
    put_name(&c->out, "stage", stage);
    put_bool(&c->out, "final", true); /* what is shown at all has a quorum's commit votes */
    put_bool(&c->out, "attested", height <= attested);
    put_bool(&c->out, "safe", height <= heads.safe);
    put_bool(&c->out, "finalized", height <= heads.finalized);
    node_text_close(&c->out, '}');
    node_rpc_answer(c);
}

static void finality(struct node_rpc_call *c)
{
    struct node_rpc_block_ref ref;
    struct node_block block;
    const struct node_receipt *receipt;
    uint64_t attested = 0;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_state_block(c, 0, &ref))
        return;
    enum td_error err =
        ref.pending ? TD_E_NOTFOUND : node_rpc_load_ref(c, &ref, false, false, &block);
    if (err == TD_E_NOTFOUND && ref.by_hash)
        err = node_rpc_find_tx(c, &ref.hash, &block, &receipt);
    if (err == TD_E_NOTFOUND) {
        node_rpc_answer_null(c);
        return;
    }
    if (err != TD_OK)
        return;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK)
        err = store_chain_cert_last(r, NODE_CERT_ATTEST, INT64_MAX, &attested);
    if (err == TD_OK || err == TD_E_NOTFOUND)
        put_finality(c, &block, err == TD_OK ? attested : 0);
    else
        node_rpc_fail_error(c, err, "certificates");
}

/* ---- settlement */

/* Batch of IChain.sol, by its names and in its order. */
static void put_members(struct node_text *t, const struct node_archive_batch *b)
{
    const struct node_closed *m = &b->closed;
    put_quantity(t, "number", m->number);
    put_quantity(t, "version", m->version);
    put_quantity(t, "epoch", m->epoch);
    put_quantity(t, "firstBlock", m->first_block);
    put_quantity(t, "lastBlock", m->last_block);
    put_quantity(t, "firstTime", m->first_time);
    put_quantity(t, "lastTime", m->last_time);
    put_quantity(t, "inboxFrom", m->inbox_from);
    put_quantity(t, "inboxTo", m->inbox_to);
    put_quantity(t, "l2TxCount", m->tx_count);
    put_hash(t, "parent", &m->parent);
    put_hash(t, "preState", &m->pre_state);
    put_hash(t, "postState", &m->post_state);
    put_hash(t, "lastBlockHash", &m->last_block_hash);
    put_hash(t, "inputs", &m->inputs);
    put_hash(t, "inboxAcc", &b->inbox_acc);
    put_hash(t, "messages", &m->messages);
    put_hash(t, "imports", &m->imports);
    put_hash(t, "daOn", &m->on);
    put_hash(t, "daOff", &m->off);
}

static void batch(struct node_rpc_call *c)
{
    struct node_archive_batch b;
    struct bft_batch_cert cert;
    struct node_text *t = &c->out;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_batch(c, 0, &b))
        return;
    const char *stage = node_rpc_batch_stage(c, &b); /* first: "certified" has a certificate */
    enum td_error err = node_rpc_batch_cert(c, &b, &cert);
    if (err != TD_OK && err != TD_E_NOTFOUND) {
        node_rpc_fail_error(c, err, "certificate");
        return;
    }
    node_text_open(t, '{');
    put_members(t, &b);
    put_hash(t, "hash", &b.hash);
    put_name(t, "stage", stage);
    node_text_key(t, "certificate");
    if (err == TD_OK) {
        node_text_open(t, '{');
        put_quantity(t, "epoch", cert.epoch);
        put_hash(t, "setHash", &cert.set_hash);
        put_signatures(t, &cert.signers, cert.sigs, cert.sig_count);
        node_text_close(t, '}');
    } else {
        node_text_null(t);
    }
    node_text_close(t, '}');
    node_rpc_answer(c);
}

static void batch_proof(struct node_rpc_call *c)
{
    struct node_archive_batch b;
    struct node_archive_proof proof;
    struct node_text *t = &c->out;
    uint8_t *room;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_batch(c, 0, &b))
        return;
    enum td_error err = node_archive_proof(c->rpc->backend.archive, b.closed.number, &room, &proof);
    if (err == TD_E_NOTFOUND)
        node_rpc_answer_null(c);
    else
        node_rpc_fail_error(c, err, "proof");
    if (err != TD_OK)
        return;
    node_text_open(t, '{');
    put_quantity(t, "firstBatch", proof.first_batch);
    put_quantity(t, "lastBatch", proof.last_batch);
    node_text_key(t, "proof");
    node_text_hex(t, proof.bytes.ptr, proof.bytes.len);
    node_text_close(t, '}');
    free(room);
    node_rpc_answer(c);
}

static void chunk(struct node_rpc_call *c)
{
    struct exec_chunk found;
    struct td_hash hash;
    enum td_error err;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_hash(c, 0, &hash))
        return;
    struct store_chain_reader *r = node_rpc_reader(c->worker, &err);
    if (err == TD_OK)
        err = node_chunk_load(r, &hash, &c->worker->arena, &found);
    uint8_t *kept = NULL;
    if (err == TD_E_NOTFOUND && c->rpc->backend.archive != NULL) {
        err = node_archive_chunk(c->rpc->backend.archive, &hash, &kept, &found.bytes.len);
        found.bytes.ptr = kept;
    }
    if (err == TD_E_NOTFOUND) {
        node_rpc_answer_null(c);
        return;
    }
    if (err == TD_OK)
        node_text_hex(&c->out, found.bytes.ptr, found.bytes.len);
    free(kept);
    node_rpc_fail_error(c, err, "chunk");
    node_rpc_answer(c);
}

static void message_proof(struct node_rpc_call *c)
{
    struct node_rpc_message_query query = {.by_tx = true};
    struct node_rpc_span span;
    struct node_rpc_message m;
    if (!node_rpc_params(c, 1, 2) || !node_rpc_param_hash(c, 0, &query.tx) ||
        (node_rpc_param(c, 1) != NULL && !node_rpc_param_u64(c, 1, &query.nth)) ||
        !node_rpc_span_of_tx(c, &span, &query.tx))
        return;
    if (!span.closed) {
        node_rpc_answer_null(c);
        return;
    }
    const enum td_error err = node_rpc_message_find(c, &m, &span, &query);
    if (err == TD_E_NOTFOUND)
        node_rpc_fail(c, NODE_RPC_SERVER, "the transaction sent no such message to L1");
    if (err != TD_OK)
        return;
    node_text_open(&c->out, '{');
    node_rpc_put_proof(c, &span, &m);
    put_name(&c->out, "stage", node_rpc_batch_stage(c, &span.batch));
    node_text_close(&c->out, '}');
    node_rpc_answer(c);
}

/* null while it is not known */
static void put_contract(struct node_text *t, const char *name, const struct td_addr *v)
{
    node_text_key(t, name);
    if (td_addr_is_zero(v))
        node_text_null(t);
    else
        node_text_hex(t, v->b, TD_ADDR_BYTES);
}

static void contracts(struct node_rpc_call *c)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct node_l1_contracts known = {.registry = {{0}}};
    struct node_text *t = &c->out;
    if (!node_rpc_params(c, 0, 0))
        return;
    if (td_addr_is_zero(&b->genesis->contract)) {
        node_rpc_answer_null(c);
        return;
    }
    if (b->l1 != NULL)
        b->l1->contracts(b->l1->ctx, &known);
    node_text_open(t, '{');
    put_quantity(t, "l1ChainId", b->genesis->l1_chain_id);
    put_contract(t, "chain", &b->genesis->contract);
    put_contract(t, "registry", &known.registry);
    put_contract(t, "verifierHub", &known.verifier_hub);
    put_contract(t, "messageHub", &known.message_hub);
    put_contract(t, "timelock", &known.timelock);
    put_contract(t, "bridge", &known.bridge);
    put_contract(t, "l2Bridge", &known.l2_bridge);
    put_contract(t, "council", &known.council);
    put_contract(t, "rewards", &known.rewards);
    put_contract(t, "advance", &known.advance);
    put_contract(t, "lockbox", &known.lockbox);
    node_text_close(t, '}');
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_TANDEM[] = {
    {.name = "tandem_status", .loop = status},
    {.name = "tandem_consensus", .loop = consensus},
    {.name = "tandem_validators", .loop = validators},
    {.name = "tandem_getQuorumCertificate", .prepare = certificate},
    {.name = "tandem_getFinality", .prepare = finality},
    {.name = "tandem_getBatch", .prepare = batch},
    {.name = "tandem_getBatchProof", .prepare = batch_proof},
    {.name = "tandem_getChunk", .prepare = chunk},
    {.name = "tandem_getLeader", .prepare = node_rpc_get_leader},
    {.name = "tandem_getTurns", .prepare = node_rpc_get_turns},
    {.name = "tandem_getTwin", .prepare = twin},
    {.name = "tandem_getMessageProof", .prepare = message_proof},
    {.name = "tandem_l1Contracts", .loop = contracts},
    {.name = NULL},
};
