/* What is said to the chain's contracts.  They know best what is due: a call is built from what the
 * archive has, tried on L1's newest block, and sent when it would go through and it is our turn. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/message.h"
#include "node/l1/data.h"
#include "node/settle/settle_internal.h"

/* Blocks between two looks at every member of the registry, at least and for each member. */
#define THOROUGH_BLOCKS 64u
#define THOROUGH_BLOCKS_EACH 4u
/* For events at one look: commits wait meanwhile. */
#define SEARCH_REQUESTS 64u

/* What L1 would revert is given up: it is built anew if it is due again. */
enum l1_need settle_need(void *ctx, const char *key, const struct l1_head *at)
{
    struct settle *s = ctx;
    struct l1_progress is;
    if (strncmp(key, "proof ", 6) == 0)
        return l1_proof_need(&s->proving.proof, s->l1.rpc, key, at, L1_NEED_NO);
    if (l1_sender_get(s->sender, key, &is) != TD_OK)
        return L1_NEED_LATER;
    return is.stage == L1_STAGE_REFUSED ? L1_NEED_NO : L1_NEED_YES;
}

bool settle_is_my_turn(struct settle *s, struct node_turn *turn, const struct node_archive_batch *b,
                       enum node_option each)
{
    struct bft_header header;
    struct td_reader r;
    if ((s->signers.count == 0 || s->signers.epoch != b->closed.epoch) &&
        !settle_answered(s, node_l1_read_signers(&s->l1, &s->config.genesis->contract,
                                                 b->closed.epoch, &s->signers))) {
        s->signers.count = 0;
        return false;
    }
    td_reader_init(&r, b->header, sizeof b->header);
    bft_header_decode(&r, &header);
    uint32_t place =
        s->hurry ? 0 : node_turn_place(&s->signers, header.proposer, &s->config.validator);
    return node_turn_is_mine(turn, b->closed.number, place, settle_option_ms(s, each),
                             settle_now_ms());
}

/* ---- one call */

/* A call being built, about a batch. */
struct offer {
    enum node_l1_call kind;
    char name[48];
    struct node_archive_batch batch;
    struct l1_call call;
    struct td_writer data;
};

/* False: the batch has not ended here, or the call is on its way. */
static bool offer_init(struct offer *o, struct settle *s, enum node_l1_call kind, uint64_t number)
{
    *o = (struct offer){.kind = kind, .call.to = s->config.genesis->contract};
    snprintf(o->name, sizeof o->name, "%s %" PRIu64, node_l1_call_name(kind), number);
    td_writer_init(&o->data, s->calldata, sizeof s->calldata);
    enum td_error err = node_archive_batch(s->config.archive, number, &o->batch);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        settle_wait(s, "batch %" PRIu64 ": %s in %.150s", number, td_error_text(err),
                    s->config.archive);
    return err == TD_OK && l1_sender_may_try(s->sender, o->name);
}

/* `usual`: an error that only says "not yet", and is no news. */
static bool goes_through(struct settle *s, struct offer *o, const char *usual)
{
    const bool timed =
        o->kind == NODE_L1_FINALIZE || o->kind == NODE_L1_DROP || o->kind == NODE_L1_SEAL;
    char text[NODE_L1_ERROR_BYTES];
    if (o->data.err != TD_OK) {
        settle_obstruct(s, L1_OBSTACLE_TOO_LARGE, "%s is too large for one transaction on L1",
                        o->name);
        return false;
    }
    o->call.data = td_bytes_of(o->data.ptr, o->data.len);
    const struct settle_trial *t = settle_try(s, o->name, &o->call, timed ? usual : "");
    if (t == NULL)
        return false;
    const enum l1_verdict limit = l1_sender_admits(s->sender, t->estimate.gas + 1, o->data.len);
    if (t->estimate.result == L1_ESTIMATE_REVERTS) {
        if (strcmp(node_l1_error_text(text, t->estimate.reason), usual) != 0)
            settle_wait(s, "L1 would refuse %s: %s", o->name, text);
    } else if (t->estimate.result == L1_ESTIMATE_FUNDS) {
        settle_obstruct(s, L1_OBSTACLE_FUNDS, "the account cannot pay for %s: %s", o->name, t->why);
    } else if (t->estimate.result == L1_ESTIMATE_TOO_LARGE) {
        settle_obstruct(s, L1_OBSTACLE_TOO_LARGE, "%s is too large for L1: %s", o->name, t->why);
    } else if (limit == L1_TX_OVERSIZED || limit == L1_TX_GAS_HIGH) {
        settle_obstruct(s, L1_OBSTACLE_TOO_LARGE,
                        "%s is too large for L1: the endpoints rejected one of this size", o->name);
    } else {
        return true;
    }
    return false;
}

/* Whether L1 or the endpoints would take the call only if it were smaller. */
static bool is_too_large(struct settle *s, const char *name, const struct l1_call *call)
{
    const struct settle_trial *t = settle_try(s, name, call, "");
    return t != NULL &&
           (t->estimate.result == L1_ESTIMATE_TOO_LARGE ||
            (t->estimate.result == L1_ESTIMATE_OK &&
             l1_sender_admits(s->sender, t->estimate.gas, call->data.len) != L1_TX_ACCEPTED));
}

/* Who has a proof sends it; for the rest everybody waits for their turn. */
static void offer_if(struct settle *s, const struct offer *o, bool due)
{
    struct node_turn *turn = &s->turns[o->kind];
    turn->due = turn->due && due;
    if (!due || (o->kind != NODE_L1_PROVE &&
                 !settle_is_my_turn(s, turn, &o->batch, NODE_OPT_L1_RESUBMIT_AFTER)))
        return;
    if (l1_sender_try(s->sender, o->name, &o->call) == TD_OK)
        TD_LOG(s->config.log, TD_LOG_INFO, "settle", "call is on its way",
               TD_LOG_STR("call", o->name));
    else
        settle_wait(s, "%s: %.180s", o->name, l1_sender_why(s->sender));
}

/* ---- the calls */

/* Put a piece on its way.  TD_OK: it is in a block.  TD_E_BUSY: not yet.
 * TD_E_LIMIT: it has to be smaller.  Others as l1_sender_try. */
static enum td_error publish_piece(struct settle *s, const struct node_l1_data *data, size_t from)
{
    uint8_t room[L1_TX_BYTES_MAX];
    struct l1_progress is;
    struct l1_call call;
    char name[56];
    const int len =
        snprintf(name, sizeof name, "data %" PRIu64 ".%zu", s->pieces_batch, from / s->piece_bytes);
    if (s->piece_bytes != NODE_L1_PIECE_BYTES)
        snprintf(name + len, sizeof name - (size_t)len, " by %zu", s->piece_bytes);
    enum td_error err = l1_sender_last_try(s->sender, name, &is);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    if (err == TD_OK && (is.success || is.outcome == L1_DONE))
        return TD_OK;
    if (err == TD_OK && !is.cancelled && is.stage < L1_STAGE_MINED)
        return TD_E_BUSY;
    node_l1_data_piece(data, &call, room, &s->config.genesis->contract, from, s->piece_bytes);
    if (s->piece_bytes > NODE_L1_PIECE_BYTES_MIN && is_too_large(s, name, &call))
        return TD_E_LIMIT;
    err = l1_sender_try(s->sender, name, &call);
    return err == TD_OK || err == TD_E_EXISTS || err == TD_E_LIMIT ? TD_E_BUSY : err;
}

/* True: each piece is in a block.  One that only has a nonce may yet be cancelled. */
static bool publish(struct settle *s, const struct node_archive_batch *b)
{
    struct node_l1_data data;
    bool all = true;
    if (s->piece_bytes == 0 || s->pieces_batch != b->closed.number)
        s->piece_bytes = NODE_L1_PIECE_BYTES;
    s->pieces_batch = b->closed.number;
    enum td_error err = node_l1_data_read(&data, s->config.archive, b);
    for (size_t from = 0; from < data.len && err == TD_OK; from += s->piece_bytes) {
        err = publish_piece(s, &data, from);
        all = all && err == TD_OK;
        err = err == TD_E_BUSY ? TD_OK : err;
    }
    free(data.bytes);
    if (err == TD_E_LIMIT)
        s->piece_bytes /= 2;
    else if (err != TD_OK)
        settle_wait(s, "data of batch %" PRIu64 ": %s", b->closed.number, td_error_text(err));
    return err == TD_OK && all;
}

/* Whether the commit can carry the data that it was built with. */
static bool carries_data(struct settle *s, struct offer *o)
{
    o->call.data = td_bytes_of(o->data.ptr, o->data.len);
    return o->data.err == TD_OK && o->data.len <= L1_TX_BYTES_MAX - L1_TX_OVERHEAD_BYTES &&
           (o->data.len <= NODE_L1_PIECE_BYTES_MIN || !is_too_large(s, o->name, &o->call));
}

/* Data that one transaction cannot carry goes ahead in pieces. */
static void commit_large(struct settle *s, struct offer *o, const struct bft_batch_cert *cert)
{
    td_writer_init(&o->data, s->calldata, sizeof s->calldata);
    bool due = node_l1_put_commit(&o->data, NULL, &o->batch, cert) == TD_OK &&
               goes_through(s, o, "EpochNotOpen");
    if (!due || (settle_is_my_turn(s, &s->turns[o->kind], &o->batch, NODE_OPT_L1_RESUBMIT_AFTER) &&
                 publish(s, &o->batch)))
        offer_if(s, o, due);
}

void settle_commit(struct settle *s)
{
    uint8_t memory[BFT_DECODE_ARENA_BYTES], *room;
    struct td_arena arena;
    struct td_bytes cert;
    struct bft_msg m;
    struct offer o;
    if (!offer_init(&o, s, NODE_L1_COMMIT, s->now.committed) ||
        node_archive_cert(s->config.archive, o.batch.closed.last_block, &room, &cert) != TD_OK)
        return;
    td_arena_init(&arena, memory, sizeof memory);
    if (bft_msg_decode(&m, &arena, cert.ptr, cert.len) != TD_OK || m.kind != BFT_MSG_BATCH_CERT ||
        !td_hash_eq(&m.u.batch_cert.batch_hash, &o.batch.hash))
        settle_wait(s, "%s: its certificate here is damaged; another node has to send it", o.name);
    else if (node_l1_put_commit(&o.data, s->config.archive, &o.batch, &m.u.batch_cert) != TD_OK)
        settle_wait(s, "%s: its blocks are not all here; another node has to send it", o.name);
    else if (!carries_data(s, &o))
        commit_large(s, &o, &m.u.batch_cert);
    else
        offer_if(s, &o, goes_through(s, &o, "EpochNotOpen"));
    free(room);
}

void settle_open_epoch(struct settle *s)
{
    struct offer o;
    if (s->now.last_block != s->now.epochs * s->config.genesis->epoch_length ||
        !offer_init(&o, s, NODE_L1_EPOCH, s->now.committed - 1))
        return;
    node_l1_put_epoch(&o.data, &o.batch);
    offer_if(s, &o, goes_through(s, &o, ""));
}

void settle_prove_batch(struct settle *s, uint64_t number)
{
    struct offer o;
    if (!offer_init(&o, s, NODE_L1_PROVE, number))
        return;
    node_l1_put_prove(&o.data, &o.batch);
    offer_if(s, &o, goes_through(s, &o, "NotCommitted"));
}

static bool can_finalize(struct settle *s, struct offer *o,
                         const struct node_archive_batch *batches, size_t count)
{
    td_writer_init(&o->data, s->calldata, sizeof s->calldata);
    node_l1_put_finalize(&o->data, batches, count);
    return goes_through(s, o, "DelayNotOver");
}

/* As many of the oldest as are through their delay. */
void settle_finalize(struct settle *s)
{
    struct node_archive_batch batches[NODE_L1_FINALIZE_MAX];
    const uint64_t first = s->now.finalized;
    struct offer o;
    size_t count = 0;
    if (first >= s->now.proven || !offer_init(&o, s, NODE_L1_FINALIZE, first))
        return;
    bool due = can_finalize(s, &o, &o.batch, 1);
    while (due && count < NODE_L1_FINALIZE_MAX && first + count < s->now.proven &&
           node_archive_batch(s->config.archive, first + count, &batches[count]) == TD_OK)
        count++;
    while (count > 0 && !can_finalize(s, &o, batches, count))
        count--;
    offer_if(s, &o, count > 0);
}

void settle_drop(struct settle *s)
{
    struct offer o;
    if (s->now.committed == s->now.proven || !offer_init(&o, s, NODE_L1_DROP, s->now.proven))
        return;
    node_l1_put_drop(&o.data);
    offer_if(s, &o, goes_through(s, &o, "DelayNotOver"));
}

/* Whether the registry's totals, or with unsealed changes its count of sets, are as last read. */
static enum td_error is_unchanged(struct settle *s, bool *same)
{
    const struct node_stakes *last = &s->registry.stakes;
    uint8_t words[2 * L1_ABI_WORD];
    uint64_t count = 0, weight = 0, sets = last->sets;
    enum td_error err = node_l1_read(&s->l1, &last->registry, "active()", NULL, words, 2);
    if (err == TD_OK && s->registry.unsealed)
        err = node_l1_read_number(&s->l1, &last->registry, "setCount()", NULL, &sets);
    *same = err == TD_OK && l1_abi_read(&count, td_bytes_of(words, sizeof words), 0) &&
            l1_abi_read(&weight, td_bytes_of(words, sizeof words), 1) &&
            count == last->active_count && weight == last->active_weight && sets == last->sets;
    return err;
}

/* A change of keys leaves the totals as they are: now and then each member is asked about. */
static void read_registry(struct settle *s)
{
    struct settle_registry *r = &s->registry;
    const uint64_t block = s->l1.head.number, each = THOROUGH_BLOCKS_EACH * r->stakes.active_count;
    const bool thoroughly =
        !r->known || s->hurry ||
        block - r->thorough_block >= (each > THOROUGH_BLOCKS ? each : THOROUGH_BLOCKS);
    bool same = false;
    r->checked_block = block;
    if (!thoroughly && (!settle_answered(s, is_unchanged(s, &same)) || same))
        return;
    r->thorough_block = block;
    enum td_error err = node_stakes_read(&r->stakes, s->l1.rpc, &s->config.genesis->contract);
    if (err == TD_OK)
        err =
            node_stakes_search(&r->stakes, &r->search, SEARCH_REQUESTS, &r->members, &r->unsealed);
    r->known = err == TD_OK;
    r->searching = err == TD_E_NOSPACE;
    if (!r->searching)
        (void)settle_answered(s, err);
}

void settle_seal(struct settle *s)
{
    struct settle_registry *r = &s->registry;
    struct offer o;
    if (s->now.committed == 0 || !offer_init(&o, s, NODE_L1_SEAL, s->now.committed - 1))
        return;
    if (s->hurry || settle_is_stale(s, r->checked_block))
        read_registry(s);
    if (r->searching)
        settle_wait(s, "a new validator's registration is not found yet in L1's events");
    if (!r->known)
        return;
    o.call.to = r->stakes.registry;
    node_l1_put_seal(&o.data, r->members.list, r->members.count);
    offer_if(s, &o, r->unsealed && goes_through(s, &o, "TooEarly"));
}
