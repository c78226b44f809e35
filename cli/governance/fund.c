/* `tandem rewards fund` (settlement/contracts/stake/Refunds.sol). */
#include "cli/governance/governance_internal.h"
#include "home/argument.h"
#include "l1/calls/pool.h"

#define FUND_SLOTS 3u

bool gov_rewards_fund(struct l1_session *s)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    struct session_step step = {.name = "gift", .event = &ABI_REFUNDS_FUNDED_EVENT};
    struct td_addr rewards;
    struct td_writer w;
    struct td_wei fund;
    bool started;
    s->code = node_cli_amount(s->cli, s->err, "AMOUNT", s->cli->words[0], &step.amount);
    if (s->code != NODE_EXIT_OK ||
        !session_read_address(s, &s->chain, abi_chain_rewards, &rewards) ||
        !session_read_address(s, &rewards, abi_rewards_refunds, &step.call.to))
        return false;
    if (td_wei_is_zero(&step.amount))
        return session_fail(s, NODE_EXIT_USAGE, "AMOUNT is zero");
    if (td_addr_is_zero(&step.call.to))
        return session_fail(s, NODE_EXIT_CHECK_FAILED, NODE_OLD_REWARDS_TEXT);
    if (!session_begin(s, "rewards fund %s", node_amount_print(text, &step.amount)) ||
        !session_started(s, &step, &started) ||
        !(started || session_afford(s, step.amount, s->cold.file != NULL ? 0 : FUND_SLOTS)))
        return false;
    session_say(s, "giving %s to the refunds of this chain's commits, for good", text);
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_refunds_fund(&w, s->chain_id);
    step.call.data = td_bytes_of(s->calldata, w.len);
    step.call.value = step.amount;
    if (!session_send(s, &step) ||
        !gov_call(s, &step.call.to, abi_refunds_fund_of(s->chain_id, &fund)))
        return false;
    session_say(s, "the fund has %s", node_amount_print(text, &fund));
    session_put_hash(s->result, "transaction", &step.tx);
    session_put_amount(s->result, "fund", &fund);
    session_end(s);
    return true;
}
