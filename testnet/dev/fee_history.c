/* eth_feeHistory on a fork.  The forked chain answers for its blocks, in one request. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "testnet/dev/dev_internal.h"

#define BLOCKS_MAX 1024u /* as in the node's method, and in geth's */

static void set_number(json_t *params, size_t i, uint64_t number)
{
    (void)json_array_set_new(params, i, json_sprintf("0x%" PRIx64, number));
}

/* Takes `history`. */
static void answer_with(struct node_rpc_call *c, json_t *history)
{
    char *text = json_dumps(history, JSON_COMPACT);
    c->out.len = 0;
    c->out.failed = text == NULL;
    if (text != NULL)
        node_text_put(&c->out, text, strlen(text));
    free(text);
    json_decref(history);
    node_rpc_answer(c);
}

/* The fee after the last shared block is the fork's, which a test may have set. */
static void forward_with_own_next_fee(struct dev *d, struct node_rpc_call *c, json_t *params,
                                      uint64_t head)
{
    const struct exec_cursor cursor = dev_chain_cursor(&d->chain, head);
    struct node_text fee;
    set_number(params, 1, head);
    json_t *history = dev_fork_result(&d->chain.fork, c, json_incref(params));
    if (history == NULL)
        return;
    json_t *fees = json_object_get(history, "baseFeePerGas");
    node_text_init(&fee, c->out.max);
    node_text_u256(&fee, &cursor.base_fee);
    (void)json_array_set_new(fees, json_array_size(fees) - 1u,
                             json_loadb(fee.ptr, fee.len, JSON_DECODE_ANY, NULL));
    node_text_free(&fee);
    answer_with(c, history);
}

/* What it cannot read, it leaves for the node's method to refuse. */
static void ask_forked_chain(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    json_t *params = json_object_get(c->root, "params");
    struct node_rpc_block_ref newest;
    struct exec_u256 asked;
    if (json_array_size(params) < 2 || !dev_number(&asked, NULL, node_rpc_param(c, 0)) ||
        !node_rpc_param_block(c, 1, &newest) || newest.number > dev_chain_head(&d->chain))
        return;
    const uint64_t fork = d->chain.records[0].last, wanted = exec_u256_u64_or_max(&asked);
    const uint64_t count = wanted < BLOCKS_MAX ? wanted : BLOCKS_MAX;
    const uint64_t own = newest.number > fork ? newest.number - fork : 0;
    if (count <= own)
        return;
    if (own == 0 && newest.number == dev_chain_head(&d->chain)) {
        forward_with_own_next_fee(d, c, params, newest.number);
        return;
    }
    if (own == 0) {
        set_number(params, 1, newest.number);
        dev_fork_forward(&d->chain.fork, c);
        return;
    }
    json_t *older = json_copy(params);
    set_number(older, 0, count - own);
    set_number(older, 1, fork);
    set_number(params, 0, own);
    d->older_fees = dev_fork_result(&d->chain.fork, c, older);
}

/* Puts the forked chain's blocks before those in c's answer. */
static void join(struct node_rpc_call *c, json_t *older)
{
    json_t *own = json_loadb(c->out.ptr, c->out.len, 0, NULL), *list;
    const size_t blocks = json_array_size(json_object_get(older, "gasUsedRatio"));
    const char *name;
    json_object_foreach(own, name, list)
    {
        /* A list of fees ends with the next block's, which is the first of the own ones. */
        json_t *before = json_object_get(older, name);
        for (size_t i = 0; i < blocks && json_is_array(list); i++)
            (void)json_array_insert(list, i, json_array_get(before, i));
    }
    if (blocks > 0)
        (void)json_object_set(own, "oldestBlock", json_object_get(older, "oldestBlock"));
    answer_with(c, own);
}

void dev_serve_fee_history(struct dev *d, struct node_rpc_call *c, struct node_rpc_worker *w)
{
    d->older_fees = NULL;
    node_rpc_call_part(c, ask_forked_chain, w);
    node_rpc_call_whole(c, w);
    if (d->older_fees != NULL && c->code == NODE_RPC_OK)
        join(c, d->older_fees);
    json_decref(d->older_fees);
}
