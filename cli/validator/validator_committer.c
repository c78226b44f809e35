/* The account whose commits are refunded for this key (settlement/contracts/stake/Refunds.sol). */
#include <string.h>

#include "base/core/hex.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"

/* The one that `tandem settle` sends from, or zero if the home has none.  It may take a login. */
static int home_account(const struct validator_command *v, struct td_addr *out)
{
    const struct node_cli *cli = &v->l1.prover.cli;
    struct node_key_file key = {.readable = false};
    const int code = node_config_text(&cli->config, NODE_OPT_L1_KEYSTORE)[0] != '\0'
                         ? node_home_l1_key(cli, v->l1.prover.err, &key)
                         : NODE_EXIT_OK;
    *out = key.readable ? key.addr : (struct td_addr){};
    return code;
}

enum td_error validator_read_committer(const struct validator_command *v,
                                       const struct td_addr *validator, struct td_addr *out)
{
    *out = (struct td_addr){};
    return td_addr_is_zero(&v->payers.list[0].refunds)
               ? TD_OK
               : node_l1_view(&VALIDATOR_AT(v), &v->payers.list[0].refunds,
                              abi_refunds_committer_of(v->l1.genesis.chain_id, *validator, out));
}

/* A name that stands is left alone, since it may be that of a standby. */
int validator_find_unnamed(struct validator_command *v)
{
    struct td_addr named;
    const int code = validator_check(v, validator_read_committer(v, &v->key.addr, &named));
    if (code == NODE_EXIT_OK && td_addr_is_zero(&named) &&
        !td_addr_is_zero(&v->payers.list[0].refunds) && !v->is_successor)
        return home_account(v, &v->unnamed);
    return code;
}

int validator_send_name(struct validator_command *v, const char **refusal,
                        const struct td_addr *account)
{
    uint8_t data[L1_ABI_SELECTOR + 3u * L1_ABI_WORD];
    const struct td_addr *pool = v->creation.is_wanted ? &v->creation.pool : &v->pool.address;
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    if (td_addr_is_zero(pool))
        abi_refunds_name(&w, v->l1.genesis.chain_id, v->key.addr, *account);
    else
        abi_pool_name_committer(&w, *account);
    const struct l1_call call = {.to = td_addr_is_zero(pool) ? v->payers.list[0].refunds : *pool,
                                 .data = td_bytes_of(data, w.len)};
    return validator_send(v, refusal, "name", &call);
}

static int check_account(struct validator_command *v, const struct td_addr *account)
{
    uint8_t first;
    size_t len = 0;
    if (td_addr_is_zero(&v->payers.list[0].refunds))
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, NODE_OLD_REWARDS_TEXT);
    if (v->own.present.state != NODE_STAKE_ACTIVE && v->own.present.state != NODE_STAKE_LEAVING)
        return VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED, "the key in %s has no stake", v->key.path);
    const enum td_error err = l1_rpc_code(v->l1.rpc, account, &v->stakes.at, &first, 1, &len);
    const bool has_code = err == TD_E_NOSPACE || (err == TD_OK && len > 0);
    return has_code ? VALIDATOR_FAIL(v, NODE_EXIT_CHECK_FAILED,
                                     "an account with code gets no refunds\nName the one that the "
                                     "node's settlement daemon sends from")
                    : validator_check(v, err);
}

int validator_name_committer(struct validator_command *v)
{
    char text[TD_ADDR_TEXT_BYTES];
    const struct node_cli *cli = &v->l1.prover.cli;
    const char *refusal = NULL;
    struct td_addr account = {}, named;
    int code = cli->word_count > 0 ? NODE_EXIT_OK : home_account(v, &account);
    if (code == NODE_EXIT_OK && td_addr_is_zero(&account))
        code = node_cli_address(cli, v->l1.prover.err, "ADDRESS",
                                cli->word_count > 0 ? cli->words[0] : NULL, &account);
    if (code == NODE_EXIT_OK)
        code = validator_begin(v);
    if (code == NODE_EXIT_OK)
        code = check_account(v, &account);
    if (code == NODE_EXIT_OK)
        code = validator_check(v, validator_read_committer(v, &v->key.addr, &named));
    if (code == NODE_EXIT_OK && !td_addr_eq(&named, &account))
        code = validator_send_name(v, &refusal, &account);
    if (code == NODE_EXIT_OK && refusal != NULL)
        return strcmp(refusal, "Unauthorized") == 0 ? validator_refuse_sender(v)
                                                    : validator_refused(v, refusal);
    td_addr_print(text, &account);
    if (code == NODE_EXIT_OK)
        fprintf(v->l1.prover.out, "the commits of %s are refunded\n", text);
    return code;
}
