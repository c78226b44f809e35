#include "node/watch/op_hashes.h"

#include "base/core/keccak.h"
#include "base/core/rlp.h"
#include "executor/inbox.h"
#include "settlement/client/abi.h"

/* Of a kind 2 entry's data: the call's value and the creation flag. */
#define PREFIX_BYTES (TD_WEI_BYTES + 1u)

static void source_hash(struct td_hash *out, const struct td_hash *l1_block, uint64_t log_index)
{
    struct td_hash words[2] = {*l1_block, l1_abi_word_of_u64(log_index)};
    td_keccak256(out, words, sizeof words);
    words[0] = (struct td_hash){{0}};
    words[1] = *out;
    td_keccak256(out, words, sizeof words);
}

static void put_word(struct td_writer *w, const uint8_t bytes[TD_WEI_BYTES])
{
    struct td_wei v;
    td_wei_decode(&v, bytes);
    td_rlp_put_wei(w, &v);
}

void node_l1_op_hashes_add(struct node_l1_op_hashes *h, struct td_bytes entry,
                           const struct td_hash *l1_block, uint64_t log_index)
{
    uint8_t bytes[EXEC_INBOX_DATA_BYTES_MAX + 256u], mint[TD_WEI_BYTES];
    struct exec_inbox_op op;
    struct td_writer w;
    struct td_hash source;
    if (exec_inbox_decode(&op, entry) != TD_OK || op.kind != EXEC_INBOX_SPEND ||
        op.data.len < PREFIX_BYTES)
        return;
    source_hash(&source, l1_block, log_index + 1u);
    exec_u256_to_be(mint, &op.value);
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u8(&w, EXEC_TX_DEPOSIT);
    const size_t list = td_rlp_list_begin(&w);
    td_rlp_put_bytes(&w, source.b, TD_HASH_BYTES);
    td_rlp_put_bytes(&w, op.sender.b, TD_ADDR_BYTES);
    td_rlp_put_bytes(&w, op.to.b, op.data.ptr[TD_WEI_BYTES] != 0 ? 0 : TD_ADDR_BYTES);
    put_word(&w, mint);
    put_word(&w, op.data.ptr);
    td_rlp_put_u64(&w, op.gas_limit);
    td_rlp_put_u64(&w, 0);
    td_rlp_put_bytes(&w, op.data.ptr + PREFIX_BYTES, op.data.len - PREFIX_BYTES);
    td_rlp_list_end(&w, list);
    const size_t at = h->count++ % NODE_L1_OP_HASHES;
    td_keccak256(&h->op[at], bytes, w.len);
    h->index[at] = op.index;
}

bool node_l1_op_hashes_find(const struct node_l1_op_hashes *h, uint64_t *index,
                            const struct td_hash *op)
{
    for (size_t i = 0; i < NODE_L1_OP_HASHES && i < h->count; i++) {
        if (td_hash_eq(&h->op[i], op)) {
            *index = h->index[i];
            return true;
        }
    }
    return false;
}

bool node_l1_op_hashes_get(const struct node_l1_op_hashes *h, struct td_hash *op, uint64_t index)
{
    for (size_t age = 0; age < NODE_L1_OP_HASHES && age < h->count; age++) {
        const size_t at = (h->count - 1u - age) % NODE_L1_OP_HASHES;
        if (h->index[at] == index) {
            *op = h->op[at];
            return true;
        }
    }
    return false;
}
