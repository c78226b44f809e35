/* `tandem pool create` is `join` for a stake that a pool owns.  The sender is the pool's operator,
 * and --stake is the total of its own part. */
#include "base/core/hex.h"
#include "cli/session/session.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"

enum td_error validator_read_payers(struct validator_command *v)
{
    const enum td_error err =
        node_payers_read(&v->payers, &VALIDATOR_AT(v), &v->stakes.chain, v->l1.genesis.chain_id);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* Anybody can register a key with a pool as its owner. */
enum td_error validator_read_pool(const struct validator_command *v, struct node_pool *out,
                                  const struct td_addr *validator, const struct td_addr *owner)
{
    const enum td_error err =
        node_pool_read(out, &VALIDATOR_AT(v), &v->payers, v->l1.genesis.chain_id, owner);
    if (!td_addr_eq(&out->validator, validator))
        *out = (struct node_pool){};
    return err;
}

enum td_error validator_read_creation(struct validator_command *v)
{
    struct abi_position own = {};
    v->creation.own = td_wei_of_u64(0);
    v->creation.exists = !td_addr_is_zero(&v->pool.address) &&
                         td_addr_eq(&v->pool.operator, & v->account) &&
                         td_addr_eq(&v->pool.registry, &v->stakes.registry);
    if (!v->creation.exists)
        return TD_OK;
    const enum td_error err =
        node_l1_view(&VALIDATOR_AT(v), &v->pool.address, abi_pool_position_of(v->account, &own));
    return err == TD_OK && td_wei_add(&v->creation.own, &own.staked, &own.waiting) != TD_OK
               ? TD_E_MALFORMED
               : err;
}

int validator_check_creation(struct validator_command *v, struct td_wei total)
{
    char text[TD_ADDR_TEXT_BYTES], rate[NODE_COMMISSION_TEXT_BYTES];
    struct abi_registry_exit_allowance_result exits;
    if (td_addr_is_zero(&v->payers.list[0].pools))
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, NODE_OLD_REWARDS_TEXT);
    enum td_error err =
        node_l1_view(&VALIDATOR_AT(v), &v->stakes.registry, abi_registry_exit_allowance(&exits));
    if (err == TD_E_NOTFOUND)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, NODE_OLD_REGISTRY_TEXT);
    if (err == TD_OK)
        err = node_l1_view(&VALIDATOR_AT(v), &v->payers.list[0].pools,
                           abi_pools_address_of(v->l1.genesis.chain_id, v->account, v->key.addr,
                                                &v->creation.pool));
    if (err != TD_OK)
        return validator_check(v, err);
    td_addr_print(text, &v->own.owner);
    if (v->own.state != NODE_STAKE_UNKNOWN && !td_addr_eq(&v->own.owner, &v->creation.pool))
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                              "this key's stake belongs to %s, and a key has one owner for life\n"
                              "A pool needs a new key, in a home of its own",
                              text);
    if (!v->creation.exists && validator_has_third(v, total))
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                              "a pool with a third of the weight could take no deposit\nOpen it "
                              "with a smaller stake");
    if (v->creation.exists && v->pool.next_commission != v->creation.commission)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                              "the pool exists, with a commission of %s\nTo change that, run "
                              "`tandem pool commission`",
                              node_commission_print(rate, v->pool.next_commission));
    td_addr_print(text, &v->creation.pool);
    fprintf(v->l1.prover.out, "the pool's address is %s\n", text);
    if (v->result != NULL)
        session_put_address(v->result, "pool", &v->creation.pool);
    return NODE_EXIT_OK;
}

int validator_pay_pool(struct validator_command *v, const char **refusal, struct td_wei amount,
                       const struct td_addr *weaker)
{
    uint8_t data[L1_ABI_SELECTOR + 7u * L1_ABI_WORD];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    if (v->creation.exists) {
        abi_pool_deposit(&w);
        const struct l1_call call = {
            .to = v->creation.pool, .value = amount, .data = td_bytes_of(data, w.len)};
        return validator_change_stake(v, refusal, "deposit", &call, amount);
    }
    const int code = validator_sign_for(v, &v->creation.pool, weaker);
    if (code != NODE_EXIT_OK)
        return code;
    abi_pools_create(&w, v->l1.genesis.chain_id, v->creation.commission, v->registration);
    const struct l1_call call = {
        .to = v->payers.list[0].pools, .value = amount, .data = td_bytes_of(data, w.len)};
    return validator_send(v, refusal, "create", &call);
}

int validator_create_pool(struct validator_command *v)
{
    if (v->commission == NULL || !node_commission_parse(&v->creation.commission, v->commission))
        return VALIDATOR_FAIL(v, NODE_EXIT_USAGE, "--commission takes a percentage, such as 10%%");
    v->creation.is_wanted = true;
    return validator_join(v);
}
