/* tandem_getTurns and tandem_getLeader: chain/blocks/turns.h for the dashboard and other tools. */
#include <stdlib.h>

#include "chain/blocks/turns.h"
#include "node/rpc/blocks/load.h"

static void put_missed(struct node_text *t, const struct node_turns *turns, uint16_t member)
{
    node_text_key(t, "excluded");
    node_text_bool(t, bft_bitmap_has(&turns->excluded, member));
    node_text_put_quantity(t, "missed", turns->missed[member]);
    node_text_key(t, "missedAfter");
    node_text_open(t, '[');
    for (uint32_t before = 0; before < turns->set.count; before++) {
        if (turns->missed_after[member][before] == 0)
            continue;
        node_text_item(t);
        node_text_open(t, '{');
        node_text_put_hex(t, "address", turns->set.v[before].addr.b, TD_ADDR_BYTES);
        node_text_put_quantity(t, "missed", turns->missed_after[member][before]);
        node_text_close(t, '}');
    }
    node_text_close(t, ']');
    if (member != turns->own)
        return;
    node_text_key(t, "causes");
    node_text_open(t, '{');
    for (enum node_miss miss = NODE_MISS_DOWN; miss < NODE_MISSES; miss++)
        node_text_put_quantity(t, node_miss_name(miss), turns->causes[miss]);
    node_text_close(t, '}');
}

static void put_turns(struct node_text *t, const struct node_turns *turns,
                      const struct td_addr *validator)
{
    const uint16_t member = bft_set_find(&turns->set, validator);
    node_text_open(t, '{');
    node_text_put_quantity(t, "firstBlock", turns->first);
    node_text_put_quantity(t, "lastBlock", turns->last);
    node_text_put_quantity(t, "epoch", turns->set.epoch);
    node_text_put_quantity(t, "day", turns->day);
    node_text_put_quantity(t, "totalStake", turns->set.total);
    node_text_key(t, "baseFees");
    node_text_u256(t, &turns->base_fees);
    node_text_put_quantity(t, "stake", member != BFT_NO_SIGNER ? turns->set.v[member].stake : 0);
    node_text_put_quantity(t, "blocks", member != BFT_NO_SIGNER ? turns->blocks[member] : 0);
    if (member != BFT_NO_SIGNER && turns->has_table)
        put_missed(t, turns, member);
    node_text_close(t, '}');
}

static void finish(struct node_rpc_call *c, enum td_error err)
{
    if (err == TD_E_NOTFOUND) {
        node_rpc_answer_null(c);
        return;
    }
    node_rpc_fail_error(c, err, "turns");
    node_rpc_answer(c);
}

void node_rpc_get_turns(struct node_rpc_call *c)
{
    struct node_rpc_block_ref ref;
    struct td_addr validator;
    uint64_t last;
    if (!node_rpc_params(c, 2, 2) || !node_rpc_param_addr(c, 0, &validator) ||
        !node_rpc_param_state_block(c, 1, &ref))
        return;
    enum td_error err = node_rpc_height(c, &ref, &last);
    struct store_chain_reader *r = err == TD_OK ? node_rpc_reader(c->worker, &err) : NULL;
    struct node_turns *turns = malloc(sizeof *turns);
    if (err == TD_OK)
        err = turns == NULL ? TD_E_NOMEM
                            : node_turns_read(turns, c->rpc->backend.genesis, r, last, true);
    if (err == TD_OK)
        put_turns(&c->out, turns, &validator);
    free(turns);
    finish(c, err);
}

void node_rpc_get_leader(struct node_rpc_call *c)
{
    struct node_rpc_block_ref ref;
    struct td_addr leader;
    uint64_t height;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_state_block(c, 0, &ref))
        return;
    enum td_error err = node_rpc_height(c, &ref, &height);
    struct store_chain_reader *r = err == TD_OK ? node_rpc_reader(c->worker, &err) : NULL;
    if (err == TD_OK)
        err = node_turns_leader(&leader, c->rpc->backend.genesis, r, height);
    if (err == TD_OK)
        node_text_hex(&c->out, leader.b, TD_ADDR_BYTES);
    finish(c, err);
}
