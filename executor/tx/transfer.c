/* A plain transfer cannot fail once it is valid, and 21,000 gas cover it at any prices (apply.c).
 * So it needs no frame and no journal.  Apart from the meters, its results are the general path's,
 * and it reads the same accounts in the same order. */
#include "base/core/assert.h"
#include "executor/precompiles.h"
#include "executor/system.h"
#include "executor/tx/tx_internal.h"

static bool is_plain(const struct exec_block_env *b, const struct exec_tx *tx)
{
    return tx->data.len == 0 && td_protocol_has_plain_transfers(exec_env_version(b)) &&
           !tx->is_create && tx->access_count == 0 && tx->auth_count == 0 && !b->tree_full &&
           !exec_system_is(&tx->to) && exec_precompile_index(&tx->to, b->upgrades) == 0;
}

/* What a change of this account publishes. */
static uint32_t published_bytes(const struct exec_account *before)
{
    const bool is_new =
        before->nonce == 0 && before->code_bytes == 0 && exec_u256_is_zero(&before->balance);
    return EXEC_PUBDATA_V2_ACCOUNT_BYTES + (is_new ? EXEC_PUBDATA_V2_KEY_BYTES : 0u);
}

#if __STDC_HOSTED__
/* Shows a tracer the call and the balances that the general path has at its two ends, then puts the
 * balances back.  Tracing must not choose the path, since the meters decide which entries run. */
static void trace(struct exec_vm *vm, const struct exec_tx *tx, const struct exec_u256 *price,
                  struct exec_account *sender, struct exec_account *recipient)
{
    const struct exec_tracer *t = vm->tracer;
    const struct exec_u256 had[2] = {sender->balance, recipient->balance};
    const struct exec_message msg = {.kind = EXEC_CALL,
                                     .gas = (int64_t)(tx->gas_limit - GAS_TX),
                                     .sender = tx->sender,
                                     .to = tx->to,
                                     .code_addr = tx->to,
                                     .value = tx->value,
                                     .input = tx->data};
    struct exec_u256 bought = exec_u256_of(tx->gas_limit);
    vm->origin = tx->sender;
    vm->gas_price = *price;
    exec_state_tx_begin(vm->state); /* the last transaction's logs are not this one's */
    exec_u256_mul(&bought, &bought, price);
    (void)exec_u256_sub(&sender->balance, &sender->balance, &bought);
    if (t->enter != NULL)
        t->enter(t->self, &msg);
    (void)exec_u256_sub(&sender->balance, &sender->balance, &tx->value);
    (void)exec_u256_add(&recipient->balance, &recipient->balance, &tx->value);
    if (t->leave != NULL)
        t->leave(t->self, &msg,
                 &(struct exec_outcome){.status = EXEC_SUCCESS, .gas_left = msg.gas});
    sender->balance = had[0];
    recipient->balance = had[1];
}
#endif

static void pay_tip(struct exec_vm *vm, const struct exec_u256 *price, const struct exec_u256 *gas)
{
    struct exec_u256 tip;
    (void)exec_u256_sub(&tip, price, &vm->block->base_fee);
    if (exec_u256_is_zero(&tip))
        return;
    exec_u256_mul(&tip, &tip, gas);
    struct exec_account *vault = exec_state_edit_vault(vm->state, &vm->block->coinbase);
    if (!exec_u256_add(&tip, &tip, &vault->balance))
        vault->balance = tip;
}

bool exec_tx_transfer(struct exec_vm *vm, const struct exec_tx *tx, const struct exec_u256 *price,
                      struct exec_receipt *out)
{
    static const struct exec_u256 GAS = {{GAS_TX}};
    struct exec_state *s = vm->state;
    struct exec_u256 received, paid;
    if (!is_plain(vm->block, tx))
        return false;
    struct exec_account *sender = exec_state_edit(s, &tx->sender);
    struct exec_account *recipient = exec_state_edit(s, &tx->to);
    if (recipient == sender || recipient->code_bytes != 0 || exec_state_error(s) != TD_OK ||
        exec_u256_add(&received, &recipient->balance, &tx->value))
        return false;

    out->pubdata_bytes = published_bytes(sender);
    sender->nonce++;
#if __STDC_HOSTED__
    if (vm->tracer != NULL)
        trace(vm, tx, price, sender, recipient);
#endif
    exec_u256_mul(&paid, price, &GAS);
    (void)exec_u256_add(&paid, &paid, &tx->value);
    const bool short_of_funds = exec_u256_sub(&sender->balance, &sender->balance, &paid);
    TD_ASSERT(!short_of_funds); /* it is valid, and pays no more than its cap for its limit */
    if (!exec_u256_is_zero(&tx->value)) {
        out->pubdata_bytes += published_bytes(recipient);
        recipient->balance = received;
    }
    pay_tip(vm, price, &GAS);
    out->success = true;
    out->gas_used = GAS_TX;
    out->err = exec_state_error(s);
    return true;
}
