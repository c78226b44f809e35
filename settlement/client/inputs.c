#include "settlement/client/inputs.h"

#include <inttypes.h>

#include "settlement/client/rpc_internal.h"

void l1_inputs_init(struct l1_inputs *in, const struct l1_inputs_config *config)
{
    *in = (struct l1_inputs){.config = *config, .page = L1_PAGE_BLOCKS};
}

/* Is `block` still what it was? */
static enum td_error check(struct l1_inputs *in, uint64_t block, const struct td_hash *hash)
{
    struct l1_head now;
    enum td_error err = l1_rpc_block(in->config.rpc, block, &now);
    if (err == TD_E_NOTFOUND || (err == TD_OK && !td_hash_eq(&now.hash, hash))) {
        in->contradicted = true;
        l1_rpc_say(in->config.rpc, "L1 has another block %" PRIu64 " than the one that was final",
                   block);
        return TD_E_CORRUPT;
    }
    return err;
}

/* The newest final block, if it is newer than the one known.  A node that lags may say less. */
static enum td_error look(struct l1_inputs *in)
{
    struct l1_head head;
    enum td_error err = l1_rpc_head(in->config.rpc, in->config.final, &head);
    if (err != TD_OK || head.number < in->head.number)
        return err;
    if (in->head.number > 0 && !td_hash_eq(&head.hash, &in->head.hash))
        err = check(in, in->head.number, &in->head.hash);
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

static enum td_error read_page(struct l1_inputs *in, uint64_t to)
{
    const struct l1_position *from = &in->config.position;
    struct l1_position after = {.next = to + 1, .last = in->head.hash};
    struct l1_logs events;
    struct l1_head last;
    const struct l1_inputs_config *c = &in->config;
    enum td_error err = in->in_parts ? l1_rpc_logs_numbered(c->rpc, &c->contract, to, &c->numbered,
                                                            c->next_number(c->ctx), &events)
                                     : l1_rpc_logs(c->rpc, &c->contract, from->next, to, &events);
    const bool partial = in->in_parts && count_of(events) >= L1_NUMBERED_LOGS;
    if (partial) {
        after = *from;
    } else if (err == TD_OK && to != in->head.number) {
        err = l1_rpc_block(in->config.rpc, to, &last);
        after.last = last.hash;
    }
    if (err == TD_OK && !in->config.take(in->config.ctx, &events, &after)) {
        in->incomplete++;
        l1_rpc_say(in->config.rpc, "eth_getLogs: events are missing up to block %" PRIu64, to);
        err = TD_E_BUSY;
    }
    l1_logs_free(&events);
    if (err == TD_OK) {
        in->config.position = after;
        in->in_parts = partial;
    }
    return err;
}

enum td_error l1_inputs_step(struct l1_inputs *in, bool *more)
{
    const struct l1_position *at = &in->config.position;
    *more = false;
    if (in->contradicted)
        return TD_E_CORRUPT;
    enum td_error err = look(in);
    if (err != TD_OK || at->next > in->head.number)
        return err;
    if (at->next > 0 && !td_hash_is_zero(&at->last))
        err = check(in, at->next - 1, &at->last);
    if (err != TD_OK)
        return err;
    uint64_t left = in->head.number - at->next + 1;
    const uint32_t blocks = left < in->page ? (uint32_t)left : in->page;
    err = read_page(in, at->next + blocks - 1);
    if (err == TD_E_LIMIT && blocks > 1) {
        in->page = blocks / 2;
        err = TD_OK;
    } else if (err == TD_E_LIMIT && in->config.next_number != NULL) {
        /* Nodes say no for other reasons too: neither way of asking is insisted on. */
        in->page = 1;
        in->in_parts = !in->in_parts;
    } else if (err == TD_OK && !in->in_parts && in->page < L1_PAGE_BLOCKS) {
        in->page += in->page / 8 + 1; /* it may have been a bad moment */
    }
    *more = err == TD_OK && at->next <= in->head.number;
    return err == TD_E_LIMIT ? TD_E_IO : err;
}
