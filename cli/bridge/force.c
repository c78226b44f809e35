/* `tandem force`: a transaction that reaches L2 through L1's inbox. */
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "cli/bridge/bridge_internal.h"
#include "common/config/typed.h"

#define NAME "request"
#define RELEASE_01_ARGUMENTS UINT64_C(4)

static bool read_hex(struct bridge *b, const char *name, const char *text,
                     uint8_t out[EXEC_INBOX_DATA_BYTES_MAX], size_t *len)
{
    const enum td_error err =
        td_hex_decode(out, EXEC_INBOX_DATA_BYTES_MAX, len, TD_HEX_EITHER, text, strlen(text));
    if (err == TD_E_NOSPACE)
        return bridge_fail(b, NODE_EXIT_USAGE, "%s is longer than the %u bytes of a request", name,
                           EXEC_INBOX_DATA_BYTES_MAX);
    return err == TD_OK ||
           bridge_fail(b, NODE_EXIT_USAGE, "%s is not an even number of hex digits", name);
}

/* L2 would consume anything else without effect, and keep the fee. */
static bool check_transaction(struct bridge *b, struct td_bytes raw)
{
    struct td_arena arena;
    struct exec_tx tx;
    if (td_mem_arena_new(&arena, EXEC_TX_ARENA_BYTES(raw.len)) != TD_OK)
        return bridge_fail(b, NODE_EXIT_INTERNAL, "out of memory");
    const enum exec_tx_verdict verdict = exec_tx_decode(&tx, &arena, raw, b->chain_id);
    td_mem_arena_free(&arena);
    return verdict == EXEC_TX_OK ||
           bridge_fail(b, NODE_EXIT_USAGE,
                       "that is no signed transaction of this chain: %s\nMake one with `cast mktx` "
                       "or a wallet's eth_signTransaction",
                       exec_tx_verdict_text(verdict));
}

/* Release 0.1's contract has only `request`, and takes no fee for this kind. */
static bool force_on_old_contract(struct bridge *b, struct td_bytes raw)
{
    const struct bridge_words words = {"request(uint8,address,uint64,bytes)",
                                       RELEASE_01_ARGUMENTS,
                                       {td_wei_of_u64(EXEC_INBOX_RAW), td_wei_of_u64(0),
                                        td_wei_of_u64(0),
                                        td_wei_of_u64(RELEASE_01_ARGUMENTS * L1_ABI_WORD)}};
    struct bridge_step step = {.name = NAME, .call.to = b->chain};
    struct td_writer w;
    td_writer_init(&w, b->calldata, sizeof b->calldata);
    bridge_put_call(&w, &words);
    l1_abi_bytes(&w, raw);
    step.call.data = td_bytes_of(b->calldata, w.len);
    return bridge_send(b, &step) && bridge_follow(b, &step.tx);
}

/* That contract does not tell its chain's id. */
static bool learn_chain_id(struct bridge *b)
{
    json_t *id;
    if (b->chain_id != 0)
        return true;
    if (!bridge_need_node(b) || !bridge_ask(b, &id, NULL, "eth_chainId", "[]"))
        return false;
    const bool good = bridge_get_number(&b->chain_id, id, NULL);
    json_decref(id);
    return good || bridge_bad_answer(b, "eth_chainId");
}

static const char *hash_text(char out[TD_HASH_TEXT_BYTES], struct td_bytes bytes)
{
    struct td_hash hash;
    td_keccak256(&hash, bytes.ptr, bytes.len);
    td_hash_print(out, &hash);
    return out;
}

static bool force_signed(struct bridge *b)
{
    uint8_t raw[EXEC_INBOX_DATA_BYTES_MAX];
    char hash[TD_HASH_TEXT_BYTES];
    struct exec_inbox_op op = {.kind = EXEC_INBOX_RAW, .data.ptr = raw};
    if (!read_hex(b, "the transaction", b->o->argument, raw, &op.data.len) || !learn_chain_id(b) ||
        !check_transaction(b, op.data) || !bridge_begin(b, "force %s", hash_text(hash, op.data)))
        return false;
    bridge_say(b, "forcing transaction %s", hash);
    return td_addr_is_zero(&b->contract) ? force_on_old_contract(b, op.data)
                                         : bridge_submit(b, NAME, &op);
}

static bool force_call(struct bridge *b)
{
    uint8_t data[EXEC_INBOX_DATA_BYTES_MAX];
    char to[TD_ADDR_TEXT_BYTES], value[BRIDGE_AMOUNT_BYTES], hash[TD_HASH_TEXT_BYTES];
    struct l1_call call = {.data.ptr = data};
    const char *why = b->o->value != NULL ? node_amount_parse(&call.value, b->o->value) : NULL;
    bool started;
    if (why != NULL)
        return bridge_fail(b, NODE_EXIT_USAGE, "--value \"%.80s\" %s", b->o->value, why);
    if (!bridge_need_contract(b) || !bridge_address_option(b, "--to", b->o->to, &call.to) ||
        (b->o->data != NULL && !read_hex(b, "--data", b->o->data, data, &call.data.len)))
        return false;
    td_addr_print(to, &call.to);
    if (!bridge_begin(b, "force %s %s %s", to, bridge_ether_print(value, &call.value),
                      hash_text(hash, call.data)))
        return false;
    bridge_say(b, "forcing a call of %s with %s from the sender's balance on L2", to, value);
    return bridge_started(b, &(struct bridge_step){.name = NAME}, &started) &&
           bridge_submit_call(b, NAME, &call, started);
}

bool bridge_force(struct bridge *b)
{
    const struct node_bridge_options *o = b->o;
    if (o->argument == NULL
            ? o->to == NULL
            : o->to != NULL || o->value != NULL || o->data != NULL || o->gas_limit != NULL)
        return bridge_fail(b, NODE_EXIT_USAGE,
                           "name either a signed transaction, or a call with --to ADDRESS");
    return o->argument != NULL ? force_signed(b) : force_call(b);
}
