/* A fill from its signature to its repayment.
 *
 * A fill ends when a block of its destination shows it as repaid or void, and its file goes when
 * that block cannot be undone any more.  On a chain it stops counting against the limit as soon as
 * it ends, because whatever drops that block drops all later fills too.  On L1, where a
 * reorganization can keep the later ones, it counts until the block is final. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "services/filler/filler_internal.h"

/* A fill is checked again after a 32nd of the time since this process met it, within these bounds.
 */
#define CHECK_MIN_MS 2000u
#define CHECK_MAX_MS 300000u
/* Fills that a round checks, so that new orders get their turn. */
#define CHECKS_MAX 16u
#define WARN_MS 3600000u
#define COLLECT_GAS_MAX 2000000u
/* An order, and a withdrawal of up to 73 bytes with its proof. */
#define COLLECT_BYTES 2560u

/* ---- the list */

void filler_set_fill(struct filler_worker *w, uint32_t index, const struct filler_fill *fill)
{
    TD_ASSERT(index <= w->count && index < FILLER_FILLS_MAX);
    w->fills[index] = *fill;
    w->tracking[index] = (struct filler_tracking){.since_ms = layer_now_ms()};
    w->count += index == w->count ? 1 : 0;
}

static int load_fill(void *worker, const struct filler_fill *fill, const struct td_addr *account)
{
    struct filler_worker *w = worker;
    (void)account;
    if (fill->order.destination != w->id)
        return NODE_EXIT_OK;
    if (w->count == FILLER_FILLS_MAX)
        return node_cli_fail(w->f->base.cli, w->f->base.err, NODE_EXIT_CORRUPT,
                             "%s has more than %u fills for %s", w->f->store.folder,
                             FILLER_FILLS_MAX, w->at->name);
    filler_set_fill(w, w->count, fill);
    return NODE_EXIT_OK;
}

int filler_load_fills(struct filler_worker *w)
{
    w->loaded = true;
    return filler_store_each(&w->f->store, w->f->base.cli, w->f->base.err, load_fill, w);
}

static bool store_failed(struct filler_worker *w)
{
    return layer_fail(w->at, "cannot write to %.200s: %s", w->f->store.folder, strerror(errno));
}

bool filler_save_fill(struct filler_worker *w, const struct filler_fill *fill)
{
    return filler_store_put(&w->f->store, fill, &w->f->base.account) || store_failed(w);
}

void filler_remove_fill(struct filler_worker *w, uint32_t index)
{
    if (!filler_store_remove(&w->f->store, &w->fills[index].id)) {
        (void)store_failed(w);
        return;
    }
    w->fills[index] = w->fills[--w->count];
    w->tracking[index] = w->tracking[w->count];
}

static void warn_unrepaid(struct filler_worker *w, uint32_t index, const char *reason)
{
    const struct filler_fill *fill = &w->fills[index];
    uint64_t *warned_ms = &w->tracking[index].warned_ms;
    if (*warned_ms != 0 && layer_now_ms() - *warned_ms < WARN_MS)
        return;
    *warned_ms = layer_now_ms();
    const struct td_log_field fields[] = {
        TD_LOG_HEX("order", fill->id.b, TD_HASH_BYTES), TD_LOG_U64("source", fill->order.source),
        TD_LOG_HEX("tx", fill->tx.b, TD_HASH_BYTES), TD_LOG_STR("reason", reason)};
    td_log_put(&w->f->base.log,
               &(struct td_log_event){.level = TD_LOG_WARN,
                                      .mod = "fill",
                                      .msg = "a fill is not repaid",
                                      .code = NODE_T_FILL_UNREPAID,
                                      .hint = "it keeps counting against its limit",
                                      .fields = fields,
                                      .field_count = 4});
}

/* ---- withdrawals */

/* Anybody can withdraw dust to the escrow, and a new era can give a position to another message. */
static bool is_withdrawal_of(const struct filler_fill *fill, const struct td_addr *escrow,
                             const json_t *answer)
{
    const bool ether = td_addr_is_zero(&fill->order.token);
    struct td_addr to, token = {{0}};
    struct td_wei amount;
    return session_is(answer, "type", ether ? "ether" : "token") &&
           session_get_fixed(to.b, TD_ADDR_BYTES, json_object_get(answer, "to")) &&
           (ether || session_get_fixed(token.b, TD_ADDR_BYTES, json_object_get(answer, "token"))) &&
           session_get_word(&amount, answer, "amount") && td_addr_eq(&to, escrow) &&
           td_addr_eq(&token, &fill->order.token) && td_wei_cmp(&amount, &fill->order.amount) == 0;
}

/* Looks for the withdrawal by its transaction.  The position is stored, and only ever replaced by
 * another, since a node that was rebuilt from L1 knows no transactions. */
static void locate(struct filler_worker *w, uint32_t index, struct layer *node,
                   const struct td_addr *escrow)
{
    struct filler_fill *fill = &w->fills[index];
    struct filler_tracking *t = &w->tracking[index];
    char tx[TD_HASH_TEXT_BYTES];
    uint64_t count = 0, batch = 0, place = 0;
    bool found = false;
    td_hash_print(tx, &fill->tx);
    /* A contract's transaction may have sent any number of other messages first. */
    for (uint32_t n = 0; n < CHECKS_MAX && !found && (n == 0 || t->message != 0); n++) {
        json_t *answer;
        if (layer_ask(node, &answer, "tandem_getWithdrawal", "[\"%s\",\"0x%" PRIx64 "\"]", tx,
                      t->message) &&
            answer == NULL)
            (void)layer_fail(node, "the source does not have the order's transaction");
        found = is_withdrawal_of(fill, escrow, answer) &&
                session_get_number(&batch, answer, "batch") &&
                session_get_number(&place, answer, "index");
        (void)session_get_number(&count, answer, "messageCount");
        t->message = !found && t->message + 1u < count ? t->message + 1u : 0;
        json_decref(answer);
    }
    if (!found && t->message == 0)
        (void)layer_fail(node, "the order's transaction has not made its withdrawal");
    if (!found)
        return;
    fill->located = true;
    fill->batch = batch;
    fill->index = place;
    (void)filler_save_fill(w, fill);
}

/* False without an error of the source's `probe`: the withdrawal is not final yet. */
static bool read_withdrawal(struct filler_worker *w, uint32_t index, struct filler_worker *source,
                            const struct td_addr *escrow, struct bridge_message *out)
{
    struct filler_fill *fill = &w->fills[index];
    struct layer *node = &source->probe;
    json_t *answer;
    if (!fill->located)
        locate(w, index, node, escrow);
    if (!fill->located || fill->batch >= source->finalized)
        return false;
    (void)layer_ask(node, &answer, "tandem_getWithdrawal",
                    "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]", fill->batch,
                    fill->index);
    out->abi = (struct abi_message){.chain_id = fill->order.source,
                                    .batch = fill->batch,
                                    .index = fill->index,
                                    .sender = td_addr_is_zero(&fill->order.token)
                                                  ? (struct td_addr){{[18] = 0x80, 0x01}}
                                                  : w->f->network.l2_bridge};
    const bool good = is_withdrawal_of(fill, escrow, answer) && bridge_message_read(out, answer);
    json_decref(answer);
    if (!good) /* its transaction may have run again in a new era */
        locate(w, index, node, escrow);
    return good;
}

static void collect(struct filler_worker *w, uint32_t index, const char *name,
                    const struct bridge_message *message)
{
    const struct filler_fill *fill = &w->fills[index];
    char refusal[LAYER_TEXT_BYTES];
    uint8_t calldata[COLLECT_BYTES];
    struct td_writer writer;
    uint32_t collecting = 0;
    for (uint32_t i = 0; i < w->count; i++)
        collecting += w->tracking[i].collecting ? 1 : 0;
    if (collecting >= FILLER_COLLECTING_MAX || w->at->txmgr.state.too_dear ||
        w->at->txmgr.state.nonces >= L1_SLOTS_MAX - L1_OPEN_MAX ||
        !l1_sender_may_try(w->at->txmgr.sender, name))
        return;
    td_writer_init(&writer, calldata, sizeof calldata);
    abi_advance_collect(&writer, fill->order, message->abi);
    TD_ASSERT(writer.err == TD_OK);
    const struct l1_call call = {.to = w->f->network.advance,
                                 .needs_reserve = true, /* a stranger's claim changes its work */
                                 .gas_max = COLLECT_GAS_MAX,
                                 .data = td_bytes_of(calldata, writer.len)};
    const struct l1_rpc_call trial = {
        .from = w->f->base.account, .to = call.to, .gas = COLLECT_GAS_MAX, .data = call.data};
    if (layer_simulate(w->at, &trial, COLLECT_GAS_MAX, "collecting needs too much gas", refusal,
                       NULL))
        w->tracking[index].collecting = filler_send(w, FILLER_COLLECT, name, &call);
    else if (refusal[0] != '\0')
        warn_unrepaid(w, index, refusal);
    if (w->tracking[index].collecting)
        TD_LOG(&w->f->base.log, TD_LOG_INFO, "fill", "collecting a withdrawal",
               TD_LOG_HEX("order", fill->id.b, TD_HASH_BYTES));
}

/* Returns whether a filled withdrawal is repaid, and collects it if it can be.  Advance's event
 * would not tell, since anybody can have it emitted for a gift to the escrow. */
static bool check_withdrawal(struct filler_worker *w, uint32_t index)
{
    struct filler *f = w->f;
    const struct filler_fill *fill = &w->fills[index];
    const struct td_addr escrow = node_order_escrow(&f->network.advance, &fill->id);
    /* This is L1's thread, which alone writes the workers' ids. */
    struct filler_worker *source = filler_worker_of(f, fill->order.source);
    char name[FILLER_NAME_BYTES];
    struct bridge_message message;
    struct l1_progress progress;
    struct td_wei held;
    bool claimed, answered;
    filler_name(name, FILLER_COLLECT, td_bytes_of(fill->id.b, TD_HASH_BYTES));
    if (source == NULL || !filler_progress(w, name, &progress))
        return false;
    w->tracking[index].collecting = progress.stage == L1_STAGE_SENT;
    source->probe.up = true;
    source->probe.error[0] = '\0';
    if (!read_withdrawal(w, index, source, &escrow, &message)) {
        if (source->probe.error[0] != '\0' && source->probe.up)
            warn_unrepaid(w, index, source->probe.error);
        return false;
    }
    if (!layer_read(w->at, &f->base.bridge,
                    abi_bridge_spent(fill->order.source, fill->batch, fill->index, &claimed)) ||
        !filler_read_balance(w, &fill->order.token, &escrow, &held, &answered))
        return false;
    if (claimed && !answered) {
        warn_unrepaid(w, index, "the token does not say what the escrow holds");
        return false;
    }
    if (filler_is_collected(&fill->order, claimed, &held))
        return true;
    collect(w, index, name, &message);
    return false;
}

/* ---- checks */

static bool note_failure(struct filler_worker *w, struct filler_fill *fill, const char *name,
                         const struct l1_progress *progress)
{
    struct l1_receipt receipt;
    const enum td_error err = l1_rpc_receipt(w->at->rpc, &progress->tx, &receipt, NULL);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return layer_unreachable(w->at);
    fill->failed_s = filler_wall_s();
    fill->failure_gwei = err == TD_OK ? receipt.fees_gwei : 0;
    w->draft.failures++;
    const struct td_log_field fields[] = {
        TD_LOG_HEX("order", fill->id.b, TD_HASH_BYTES), TD_LOG_STR("layer", w->at->name),
        TD_LOG_U64("cost_gwei", fill->failure_gwei),
        TD_LOG_STR("reason", l1_txmgr_failure(&w->at->txmgr, name))};
    td_log_put(&w->f->base.log,
               &(struct td_log_event){.level = TD_LOG_WARN,
                                      .mod = "fill",
                                      .msg = "a fill has reverted",
                                      .code = NODE_T_FILL_REVERTED,
                                      .hint = "only its gas is lost; it is not tried again",
                                      .fields = fields,
                                      .field_count = 4});
    return filler_save_fill(w, fill);
}

/* Whether the block in which the fill has ended is final.  If another block has replaced it, the
 * wait begins again at the head. */
static bool has_ended_for_good(struct filler_worker *w, struct filler_tracking *t)
{
    struct layer *at = w->at;
    struct l1_head block;
    const enum l1_tag tag = filler_is_l1(w) ? node_l1_final(&w->f->base.cli->config) : L1_FINALIZED;
    if (l1_rpc_head(at->rpc, tag, &block) != TD_OK || block.number < t->ended_block)
        return false;
    if (l1_rpc_block(at->rpc, t->ended_block, &block) == TD_OK &&
        td_hash_eq(&block.hash, &t->ended_hash))
        return true;
    t->ended_block = at->head.number;
    t->ended_hash = at->head.hash;
    return false;
}

static void conclude_fill(struct filler_worker *w, uint32_t index, bool is_void)
{
    struct filler_fill *fill = &w->fills[index];
    struct filler_tracking *t = &w->tracking[index];
    if (!t->ended) {
        t->ended = w->funds_stale = true;
        t->ended_block = w->at->head.number;
        t->ended_hash = w->at->head.hash;
        TD_LOG(&w->f->base.log, TD_LOG_INFO, "fill",
               is_void ? "a fill has not happened" : "an order is settled",
               TD_LOG_HEX("order", fill->id.b, TD_HASH_BYTES));
    }
    const bool final = has_ended_for_good(w, t);
    fill->released = fill->released || final || !filler_is_l1(w);
    /* A failure stays on disk for as long as it counts against the budget. */
    if (final && !filler_failed_lately(fill, filler_wall_s()))
        filler_remove_fill(w, index);
}

static void check(struct filler_worker *w, uint32_t index)
{
    struct filler_fill *fill = &w->fills[index];
    struct filler_tracking *t = &w->tracking[index];
    char name[FILLER_NAME_BYTES];
    struct abi_advance_orders_result record;
    struct l1_progress progress;
    filler_name(name, FILLER_FILL, td_bytes_of(fill->id.b, TD_HASH_BYTES));
    if (!filler_progress(w, name, &progress))
        return;
    const bool sending = progress.stage == L1_STAGE_SENT;
    const bool reverted =
        progress.outcome == L1_REVERTED || (progress.stage == L1_STAGE_MINED && !progress.success);
    w->funds_stale = w->funds_stale || sending != fill->sending;
    fill->sending = sending;
    if (sending) {
        t->ended = fill->released = false;
        return;
    }
    if ((reverted && fill->failed_s == 0 && !note_failure(w, fill, name, &progress)) ||
        !layer_read(w->at, &w->f->network.advance, abi_advance_orders(fill->id, &record)))
        return;
    const enum filler_fate fate =
        filler_fate_of(fill, &w->f->base.account, &record, w->at->head.time);
    const bool ended = fate == FILLER_SETTLED || fate == FILLER_VOID ||
                       (fate == FILLER_OWED && filler_is_l1(w) && check_withdrawal(w, index));
    const uint64_t pause_ms = (layer_now_ms() - t->since_ms) / 32u;
    t->due_ms = layer_now_ms() + (pause_ms < CHECK_MIN_MS   ? CHECK_MIN_MS
                                  : pause_ms > CHECK_MAX_MS ? CHECK_MAX_MS
                                                            : pause_ms);
    if (ended) {
        t->collecting = false;
        conclude_fill(w, index, fate == FILLER_VOID);
        return;
    }
    t->ended = fill->released = false;
    t->due_ms = t->collecting ? layer_now_ms() + CHECK_MIN_MS : t->due_ms;
    if (filler_wall_s() > fill->stored_s + FILLER_OVERDUE_S)
        warn_unrepaid(w, index, "two days have passed");
}

static bool has_news(struct filler_worker *w)
{
    pthread_mutex_lock(&w->f->lock);
    const bool woken = w->woken;
    pthread_mutex_unlock(&w->f->lock);
    return woken;
}

void filler_track(struct filler_worker *w, bool sending)
{
    const uint64_t now_ms = layer_now_ms();
    if (sending) { /* downwards, since a fill that is removed gives its index to the last */
        for (uint32_t i = w->count; i-- > 0 && w->at->up;)
            if (w->fills[i].sending)
                check(w, i);
        return;
    }
    uint32_t checks = 0;
    for (uint32_t left = w->count; left > 0 && w->count > 0 && w->at->up; left--) {
        w->turn = (w->turn + 1u) % w->count;
        if (w->fills[w->turn].sending || now_ms < w->tracking[w->turn].due_ms)
            continue;
        check(w, w->turn);
        if (++checks == CHECKS_MAX || has_news(w))
            return;
    }
}
