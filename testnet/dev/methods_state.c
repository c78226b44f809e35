/* Test methods that set the state after the newest block. */
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/state/json_u256.h"
#include "executor/precompiles.h"
#include "executor/system.h"
#include "l1/calls/calls.h"
#include "node/rpc/evm/stage.h"
#include "testnet/dev/dev_internal.h"

#define WORD_BYTES 32u

/* ---- accounts */

static enum td_error get_account(struct node_rpc_call *c, const struct td_addr *addr,
                                 struct exec_account *out)
{
    return node_rpc_account(&c->rpc->backend, addr, out);
}

/* Reads the account of argument 0, of two.  False: answered. */
static bool read_account(struct node_rpc_call *c, struct td_addr *addr, struct exec_account *out)
{
    if (node_rpc_params(c, 2, 2) && node_rpc_param_addr(c, 0, addr))
        node_rpc_fail_error(c, get_account(c, addr, out), "state");
    return !c->done;
}

static void put_account(struct node_rpc_call *c, const struct td_addr *addr,
                        const struct exec_account *account, const struct td_bytes *code)
{
    dev_answer_done(c, dev_chain_put_account(&dev_of(c)->chain, addr, *account, code));
    dev_pool_review(dev_of(c), addr);
}

static void set_balance(struct node_rpc_call *c)
{
    struct td_addr addr;
    struct exec_account account = {0};
    if (read_account(c, &addr, &account) && dev_param_u256(c, 1, &account.balance))
        put_account(c, &addr, &account, NULL);
}

static void add_balance(struct node_rpc_call *c)
{
    struct td_addr addr;
    struct exec_account account = {0};
    struct exec_u256 more;
    if (!read_account(c, &addr, &account) || !dev_param_u256(c, 1, &more))
        return;
    if (exec_u256_add(&account.balance, &account.balance, &more))
        node_rpc_bad(c, (struct node_rpc_place){.argument = 1}, "the sum exceeds 256 bits");
    else
        put_account(c, &addr, &account, NULL);
}

static void set_nonce(struct node_rpc_call *c)
{
    struct td_addr addr;
    struct exec_account account = {0};
    if (read_account(c, &addr, &account) &&
        dev_read_u64(c, (struct node_rpc_place){.argument = 1}, node_rpc_param(c, 1), UINT64_MAX,
                     &account.nonce))
        put_account(c, &addr, &account, NULL);
}

static void set_code(struct node_rpc_call *c)
{
    const struct node_rpc_place at = {.argument = 1};
    struct td_addr addr;
    struct exec_account account = {0};
    struct td_bytes code;
    if (!read_account(c, &addr, &account) ||
        !node_rpc_read_bytes(c, at, node_rpc_param(c, 1), &code))
        return;
    if (exec_system_is(&addr) || exec_precompile_index(&addr, dev_of(c)->genesis.version - 1u) != 0)
        node_rpc_fail_override(c, &addr,
                               "is built into the executor, and would not run other code");
    else if (code.len > EXEC_OVERRIDE_CODE_BYTES_MAX)
        node_rpc_bad(c, at, "more than 1 MiB");
    else
        put_account(c, &addr, &account, &code);
}

static void set_storage(struct node_rpc_call *c)
{
    struct td_addr addr;
    struct exec_u256 slot, value;
    if (node_rpc_params(c, 3, 3) && node_rpc_param_addr(c, 0, &addr) &&
        dev_param_u256(c, 1, &slot) && dev_param_u256(c, 2, &value))
        node_rpc_fail_error(c, dev_chain_put_slot(&dev_of(c)->chain, &addr, &slot, &value),
                            "state");
    node_rpc_answer_bool(c, true);
}

/* ---- tokens: the slot is among those that the getter reads */

/* Runs the stage's call.  False: it gave no word, or c is answered. */
static bool call_getter(struct node_rpc_call *c, struct node_rpc_stage *stage,
                        struct exec_call_result *run, struct exec_u256 *out)
{
    td_arena_reset(&c->worker->vm_arena);
    node_rpc_fail_stage(c, exec_call(&stage->at, &stage->tx, run));
    if (c->done || !run->receipt.success || run->receipt.output.len < WORD_BYTES)
        return false;
    exec_u256_from_be(out, run->receipt.output.ptr, WORD_BYTES);
    return true;
}

/* Whether the getter follows this slot.  Two values are tried, since it may give `amount` anyway.
 */
static bool follows(struct node_rpc_call *c, struct node_rpc_stage *stage,
                    const struct exec_state_slot *slot, const struct exec_u256 *amount)
{
    struct exec_override_slot trial = {slot->slot, *amount};
    const struct exec_override override = {.addr = slot->addr, .slot_count = 1, .slots = &trial};
    const struct td_arena_mark mark = td_arena_mark(stage->at.arena);
    bool same = true;
    stage->at.overrides = &override;
    stage->at.override_count = 1;
    for (uint32_t i = 0; i < 2u && same; i++, trial.value.w[0] ^= 1u) {
        struct exec_call_result run;
        struct exec_u256 got;
        same = call_getter(c, stage, &run, &got) && exec_u256_eq(&got, &trial.value);
        td_arena_rewind(stage->at.arena, mark);
    }
    stage->at.overrides = NULL;
    stage->at.override_count = 0;
    return same;
}

/* The token is argument `at`, and the amount is the one after it. */
static void set_token_word(struct node_rpc_call *c, struct l1_view getter, size_t at)
{
    const struct node_rpc_value none = {.v = NULL};
    struct node_rpc_stage stage;
    struct exec_call_result first;
    struct exec_u256 amount, now;
    struct td_addr token;
    if (!node_rpc_param_addr(c, at, &token) || !dev_param_u256(c, at + 1u, &amount) ||
        !node_rpc_stage_init_at(&stage, c, at + 2u, none, none))
        return;
    stage.tx = (struct exec_tx){.to = token, .data = td_bytes_of(getter.calldata, getter.len)};
    const bool answers = call_getter(c, &stage, &first, &now);
    for (uint32_t i = 0; answers && i < exec_state_slot_count(first.state) && !c->done; i++) {
        const struct exec_state_slot *slot = exec_state_slot_at(first.state, i);
        if (follows(c, &stage, slot, &amount))
            dev_answer_done(
                c, dev_chain_put_slot(&dev_of(c)->chain, &slot->addr, &slot->slot, &amount));
    }
    node_rpc_fail(c, NODE_RPC_SERVER,
                  "no slot of the token holds what %s returns: use anvil_setStorageAt",
                  getter.function->signature);
}

static void deal(struct node_rpc_call *c)
{
    struct td_addr owner;
    if (node_rpc_params(c, 3, 3) && node_rpc_param_addr(c, 0, &owner))
        set_token_word(c, abi_erc20_balance_of(owner, NULL), 1);
}

static void set_allowance(struct node_rpc_call *c)
{
    struct td_addr owner, spender;
    if (node_rpc_params(c, 4, 4) && node_rpc_param_addr(c, 0, &owner) &&
        node_rpc_param_addr(c, 1, &spender))
        set_token_word(c, abi_erc20_allowance(owner, spender, NULL), 2);
}

/* ---- all that was changed, as the hex of {address: {nonce, balance, code, offChain, storage}} */

/* The one member of a dump that is no address.  Those of release 0.4 lack it. */
#define HEAD "head"

static json_t *word_text(const struct exec_u256 *v)
{
    uint8_t word[WORD_BYTES];
    exec_u256_to_be(word, v);
    return node_json_hex(td_bytes_of(word, sizeof word));
}

/* Gives the object of that name, which is made if need be; NULL without memory. */
static json_t *child(json_t *parent, const char *name)
{
    if (json_object_get(parent, name) == NULL)
        (void)json_object_set_new(parent, name, json_object());
    return json_object_get(parent, name);
}

static bool dump_entry(struct node_rpc_call *c, json_t *root, const struct dev_entry *e)
{
    const struct exec_account *a = &e->value.account;
    struct td_bytes code = td_bytes_of(NULL, 0);
    char name[TD_ADDR_TEXT_BYTES];
    td_addr_print(name, &e->key.addr);
    json_t *out = child(root, name);
    if (e->key.kind == DEV_SLOT) {
        json_t *slot = word_text(&e->key.word);
        const int failed = json_object_set_new(child(out, "storage"), json_string_value(slot),
                                               word_text(&e->value.slot));
        json_decref(slot);
        return failed == 0;
    }
    const struct exec_u256 nonce = exec_u256_of(a->nonce);
    return (a->code_bytes == 0 ||
            node_rpc_code(&c->rpc->backend, &a->code_hash, NULL, &code) == TD_OK) &&
           json_object_update_new(out, json_pack("{sosososb}", "nonce", word_text(&nonce),
                                                 "balance", word_text(&a->balance), "code",
                                                 node_json_hex(code), "offChain", a->da_off)) == 0;
}

static void dump_state(struct node_rpc_call *c)
{
    const struct dev_store *changes = &dev_of(c)->chain.changes;
    json_t *root = json_object();
    const struct exec_u256 number = exec_u256_of(dev_chain_head(&dev_of(c)->chain));
    const struct exec_u256 time = exec_u256_of(dev_head_time(dev_of(c)));
    bool good = node_rpc_params(c, 0, 1);
    for (uint32_t i = 0; good && i < changes->count; i++) {
        const struct dev_entry *e = &changes->entries[i];
        if (dev_store_find(changes, &e->key, UINT64_MAX) == &e->value)
            good = dump_entry(c, root, e);
    }
    good = good && json_object_set_new(root, HEAD,
                                       json_pack("{soso}", "number", word_text(&number), "time",
                                                 word_text(&time))) == 0;
    char *text = good ? json_dumps(root, JSON_COMPACT) : NULL;
    if (text != NULL)
        node_text_hex(&c->out, text, strlen(text));
    else
        node_rpc_fail_error(c, TD_E_NOMEM, "state");
    node_rpc_answer(c);
    free(text);
    json_decref(root);
}

static enum td_error load_account(struct dev_chain *chain, struct node_json *j, const char *name,
                                  json_t *in)
{
    struct td_addr addr;
    const char *key;
    json_t *value, *storage = json_object_get(in, "storage");
    enum td_error err = TD_OK;
    node_json_at(j, "%.42s", name);
    node_json_text_addr(j, name, "address", &addr);
    if (!json_is_object(in) || (storage != NULL && !json_is_object(storage)))
        node_json_fail(j, NULL, "it and its storage must be objects");
    node_json_known(j, in, "nonce balance code offChain storage");
    if (json_object_size(in) > (storage != NULL ? 1u : 0u)) {
        struct exec_account account = {.nonce = node_json_u64(j, in, "nonce"),
                                       .da_off = node_json_opt_bool(j, in, "offChain", false)};
        const struct td_bytes code = node_json_bytes(j, in, "code");
        node_json_u256(j, in, "balance", &account.balance);
        if (code.len > EXEC_OVERRIDE_CODE_BYTES_MAX)
            node_json_fail(j, "code", "more than 1 MiB");
        err = dev_chain_put_account(chain, &addr, account, &code);
    }
    json_object_foreach(storage, key, value)
    {
        struct exec_u256 slot, word;
        node_json_text_u256(j, key, "storage", &slot);
        node_json_u256(j, storage, key, &word);
        if (err == TD_OK)
            err = dev_chain_put_slot(chain, &addr, &slot, &word);
    }
    return err;
}

/* Contracts in a dump hold times and numbers of blocks, which must not lie in the future. */
static enum td_error catch_up(struct dev *d, uint64_t number, uint64_t time)
{
    const uint64_t head = dev_chain_head(&d->chain), head_time = dev_head_time(d);
    const int64_t ahead = (int64_t)time - (int64_t)dev_system_time();
    if (time > head_time && ahead > d->plan.ahead)
        d->plan.ahead = ahead;
    return number > head ? dev_mine(d, number - head, time > head_time ? time : head_time, 0)
                         : TD_OK;
}

static void load_state(struct node_rpc_call *c)
{
    const struct node_rpc_place at = {.argument = 0};
    struct dev *d = dev_of(c);
    const uint32_t changes = d->chain.changes.count;
    struct node_json j;
    struct td_bytes text;
    const char *name;
    json_t *account;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_read_bytes(c, at, node_rpc_param(c, 0), &text))
        return;
    json_t *root = node_json_load(text, JSON_REJECT_DUPLICATES, NULL);
    node_json_init(&j, &c->worker->arena);
    if (!json_is_object(root))
        node_json_fail(&j, NULL, "want a result of anvil_dumpState from tandem dev");
    const json_t *head = json_object_get(root, HEAD);
    const uint64_t number = head != NULL ? node_json_u64(&j, head, "number") : 0;
    const uint64_t time = head != NULL ? node_json_u64(&j, head, "time") : 0;
    if (number > DEV_NUMBER_MAX || time > DEV_NUMBER_MAX)
        node_json_fail(&j, HEAD, "a block's number and time must stay below 2^53");
    (void)json_object_del(root, HEAD);
    json_object_foreach(root, name, account)
    {
        node_rpc_fail_error(c, load_account(&d->chain, &j, name, account), "state");
    }
    json_decref(root);
    if (!node_json_ok(&j))
        node_rpc_bad(c, at, j.error);
    if (c->done)
        dev_chain_cut(&d->chain, dev_chain_head(&d->chain), changes);
    for (uint32_t i = changes; i < d->chain.changes.count; i++)
        dev_pool_review(d, &d->chain.changes.entries[i].key.addr);
    if (!c->done)
        node_rpc_fail_error(c, catch_up(d, number, time), "block");
    node_rpc_answer_bool(c, true);
}

const struct node_rpc_method DEV_STATE[] = {
    DEV_METHOD("setBalance", set_balance),
    DEV_METHOD("addBalance", add_balance),
    DEV_METHOD("setNonce", set_nonce),
    DEV_METHOD("setCode", set_code),
    DEV_METHOD("setStorageAt", set_storage),
    DEV_METHOD("dealERC20", deal),
    DEV_METHOD("setERC20Allowance", set_allowance),
    DEV_METHOD("dumpState", dump_state),
    DEV_METHOD("loadState", load_state),
    {.name = NULL},
};
