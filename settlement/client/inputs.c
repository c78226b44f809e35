#include "settlement/client/inputs.h"

#include <inttypes.h>

/* A lagging backend soon has a block that a pruned one never will: reading waits this often. */
#define CHECK_TRIES 3u

void l1_inputs_init(struct l1_inputs *in, const struct l1_inputs_config *config)
{
    *in = (struct l1_inputs){.config = *config, .part = L1_NUMBERED_LOGS};
    l1_range_init(&in->range);
}

static enum td_error compare(struct l1_inputs *in, uint64_t block, const struct td_hash *was,
                             const struct td_hash *is)
{
    in->unchecked = 0;
    if (td_hash_eq(was, is))
        return TD_OK;
    in->contradicted = true;
    l1_rpc_fail(in->config.rpc, L1_CAUSE_OTHER,
                "L1 has another block %" PRIu64 " than the one that was final", block);
    return TD_E_CORRUPT;
}

/* Is `block`, at or below `head`, still what it was? */
static enum td_error check(struct l1_inputs *in, const struct l1_head *head, uint64_t block,
                           const struct td_hash *hash)
{
    struct l1_head now;
    if (block == head->number)
        return compare(in, block, hash, &head->hash);
    if (block + 1u == head->number && td_hash_eq(hash, &head->parent))
        return TD_OK;
    enum td_error err = l1_rpc_block(in->config.rpc, block, &now);
    if (err == TD_OK)
        return compare(in, block, hash, &now.hash);
    if (err == TD_E_CANCELLED)
        return err;
    if (l1_rpc_cause(in->config.rpc) != L1_CAUSE_PRUNED && ++in->unchecked < CHECK_TRIES)
        return TD_E_BUSY;
    in->unchecked = 0;
    return TD_OK;
}

enum td_error l1_inputs_look(struct l1_inputs *in)
{
    struct l1_head head;
    if (in->contradicted)
        return TD_E_CORRUPT;
    enum td_error err = l1_rpc_head(in->config.rpc, in->config.final, &head);
    if (err != TD_OK || head.number < in->head.number) /* a node that lags may say less */
        return err;
    if (in->head.number > 0)
        err = check(in, &head, in->head.number, &in->head.hash);
    if (err == TD_OK)
        in->head = head;
    return err;
}

static uint32_t count_of(struct l1_logs events)
{
    struct l1_log log;
    uint32_t count = 0;
    while (l1_logs_next(&events, &log))
        count++;
    return count;
}

static enum td_error ask_page(struct l1_inputs *in, uint32_t blocks, struct l1_logs *out)
{
    const struct l1_inputs_config *c = &in->config;
    const uint64_t from = c->position.next;
    if (in->in_parts)
        return l1_rpc_logs_numbered(c->rpc, &c->contract, from, &c->numbered,
                                    c->next_number(c->ctx), in->part, out);
    enum td_error err =
        l1_rpc_logs_of(c->rpc, &c->contract, from, from + blocks - 1u, &c->filter, out);
    if (err == TD_OK)
        l1_range_served(&in->range, blocks);
    else
        l1_range_failed(&in->range, blocks, err == TD_E_LIMIT);
    return err;
}

static enum td_error read_page(struct l1_inputs *in, uint32_t blocks)
{
    const uint64_t to = in->config.position.next + blocks - 1u;
    struct l1_position after = {.next = to + 1};
    struct l1_logs events;
    enum td_error err = ask_page(in, blocks, &events);
    const bool partial = in->in_parts && count_of(events) > 0; /* the answer may have been cut */
    if (partial)
        after = in->config.position;
    else if (to == in->head.number)
        after.last = in->head.hash;
    if (err == TD_OK && !in->config.take(in->config.ctx, &events, &after)) {
        in->incomplete++;
        l1_rpc_fail(in->config.rpc, L1_CAUSE_BEHIND,
                    "eth_getLogs: events are missing up to block %" PRIu64, to);
        err = TD_E_BUSY;
    }
    l1_logs_free(&events);
    if (err == TD_OK) {
        in->config.position = after;
        in->in_parts = partial;
    }
    return err;
}

/* After TD_E_LIMIT.  False: there is no smaller request.  Nodes say no for other reasons too, so
 * the next try is a plain one again. */
static bool ask_for_less(struct l1_inputs *in, uint32_t blocks)
{
    if (blocks > 1)
        return true;
    if (in->config.next_number == NULL)
        return false;
    in->part = in->in_parts ? in->part / 2u : L1_NUMBERED_LOGS;
    in->in_parts = in->part > 0;
    if (in->part == 0)
        in->part = L1_NUMBERED_LOGS;
    return in->in_parts;
}

enum td_error l1_inputs_read(struct l1_inputs *in, bool *more)
{
    const struct l1_position *at = &in->config.position;
    enum td_error err = in->contradicted ? TD_E_CORRUPT : TD_OK;
    *more = false;
    if (err != TD_OK || at->next > in->head.number)
        return err;
    if (at->next > 0 && !td_hash_is_zero(&at->last))
        err = check(in, &in->head, at->next - 1, &at->last);
    if (err != TD_OK)
        return err;
    const uint32_t blocks =
        in->in_parts ? 1 : l1_range_next(&in->range, in->head.number - at->next + 1);
    err = read_page(in, blocks);
    if (err == TD_E_LIMIT)
        err = ask_for_less(in, blocks) ? TD_OK : TD_E_IO;
    *more = err == TD_OK && at->next <= in->head.number;
    return err;
}
