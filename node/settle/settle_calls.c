/* What is said to the chain's contracts.  They know best what is due: a call is built from what the
 * archive has, tried on L1's newest block, and sent when it would go through and it is our turn. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/message.h"
#include "node/l1/data.h"
#include "node/settle/settle_internal.h"

/* Execution of commit at 256 validators, of finalize for all batches; calldata comes on top. */
#define CALL_GAS UINT64_C(2000000)
#define GAS_PER_BYTE 50u
#define SEAL_GAS_PER_BYTE 600u /* a member is a word, and 18,000 gas */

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
    struct l1_progress is;
    *o = (struct offer){.kind = kind, .call.to = s->config.genesis->contract};
    snprintf(o->name, sizeof o->name, "%s %" PRIu64, node_l1_call_name(kind), number);
    td_writer_init(&o->data, s->calldata, sizeof s->calldata);
    enum td_error err = node_archive_batch(s->config.archive, number, &o->batch);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        settle_wait(s, "batch %" PRIu64 ": %s in %.150s", number, td_error_text(err),
                    s->config.archive);
    return err == TD_OK &&
           (l1_sender_last_try(s->sender, o->name, &is) != TD_OK || is.stage == L1_STAGE_FINISHED);
}

/* `usual`: an error that only says "not yet", and is no news. */
static bool goes_through(struct settle *s, struct offer *o, const char *usual)
{
    char text[NODE_L1_ERROR_BYTES];
    uint8_t reason[4];
    bool reverted;
    if (o->data.err != TD_OK) {
        settle_wait(s, "%s is too large for one transaction on L1", o->name);
        return false;
    }
    o->call.data = td_bytes_of(o->data.ptr, o->data.len);
    o->call.gas_limit = CALL_GAS + (o->kind == NODE_L1_SEAL ? SEAL_GAS_PER_BYTE : GAS_PER_BYTE) *
                                       (uint64_t)o->data.len;
    const struct l1_rpc_call call = {
        .to = o->call.to, .gas = o->call.gas_limit, .data = o->call.data};
    if (!settle_answered(s, l1_rpc_try(s->l1.rpc, &call, &s->l1.head, &reverted, reason)))
        return false;
    if (reverted && strcmp(node_l1_error_text(text, reason), usual) != 0)
        settle_wait(s, "L1 would refuse %s: %s", o->name, text);
    return !reverted;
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

/* True: each piece has a nonce, so that no later transaction of the account overtakes it. */
static bool publish(struct settle *s, const struct node_archive_batch *b)
{
    struct node_l1_data data;
    uint8_t room[L1_TX_BYTES_MAX];
    uint32_t sent = 0;
    enum td_error err = node_l1_data_read(&data, s->config.archive, b);
    for (uint32_t i = 0; i < data.piece_count && err == TD_OK; i++) {
        struct l1_progress is;
        struct l1_call call;
        char name[48];
        snprintf(name, sizeof name, "data %" PRIu64 ".%" PRIu32, b->closed.number, i);
        err = l1_sender_last_try(s->sender, name, &is);
        if (err == TD_OK && is.stage >= L1_STAGE_SENT)
            sent++;
        if (err == TD_E_NOTFOUND) {
            node_l1_data_piece(&data, &call, room, &s->config.genesis->contract, i);
            err = l1_sender_try(s->sender, name, &call);
        }
    }
    free(data.bytes);
    if (err != TD_OK)
        settle_wait(s, "data of batch %" PRIu64 ": %s", b->closed.number, td_error_text(err));
    return err == TD_OK && sent == data.piece_count;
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
    else if (o.data.err != TD_OK || o.data.len > L1_TX_BYTES_MAX - L1_TX_OVERHEAD_BYTES)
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

void settle_seal(struct settle *s, bool thoroughly)
{
    struct node_stakes stakes;
    struct node_members members;
    struct offer o;
    if (s->now.committed == 0 || !offer_init(&o, s, NODE_L1_SEAL, s->now.committed - 1) ||
        node_stakes_read(&stakes, s->l1.rpc, &s->config.genesis->contract) != TD_OK ||
        !(thoroughly || s->unsealed || stakes.active_weight != stakes.sealed_weight) ||
        node_stakes_active(&stakes, &members, &s->unsealed) != TD_OK)
        return;
    o.call.to = stakes.registry;
    node_l1_put_seal(&o.data, members.list, members.count);
    offer_if(s, &o, s->unsealed && goes_through(s, &o, "TooEarly"));
}
