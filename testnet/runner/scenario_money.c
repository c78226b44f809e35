/* Holds the network to what a scenario's users were told, once the faults are over. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "testnet/runner/scenario_run.h"
#include "testnet/services/chains.h"

#define SETTLEMENT_MS 240000
/* For what follows settlement: L1's finality, claims, and the filler's own. */
#define ARRIVAL_MS 180000
#define HEALTH_MS 120000
#define ORDER_S 600u /* for which `tandem bridge` offers one */
#define POLL_STEPS 20u
#define TIMEOUT_MS 5000u
#define LINE_BYTES 256u
#define ETHER UINT64_C(1000000000000000000)
#define FAST_FEE_MAX (ETHER / 100u) /* the command's default */

/* Calls `take` with each line of each ledger, until that returns false. */
static bool each_line(struct scenario_run *r,
                      bool (*take)(struct scenario_run *r, uint32_t user, const char *line,
                                   void *ctx),
                      void *ctx)
{
    char path[NODE_PATH_BYTES], line[LINE_BYTES];
    bool goes_on = true;
    for (uint32_t i = 0; i < r->s.user_count && goes_on; i++) {
        scenario_user_path(path, r, i, "/ledger");
        FILE *ledger = fopen(path, "re");
        while (ledger != NULL && goes_on && fgets(line, sizeof line, ledger) != NULL)
            goes_on = take(r, i, line, ctx);
        if (ledger != NULL)
            (void)fclose(ledger);
    }
    return goes_on;
}

/* Returns false if `holds` is still false after so long. */
static bool await(struct scenario_run *r,
                  bool (*holds)(struct scenario_run *r, struct scenario_check *c),
                  struct scenario_check *c, int64_t ms)
{
    const int64_t end = scenario_now_ms(r) + ms;
    while (!holds(r, c)) {
        if (r->stop || scenario_now_ms(r) >= end)
            return false;
        for (uint32_t i = 0; i < POLL_STEPS; i++)
            scenario_wait_step(r);
        scenario_look(r);
        if (r->s.l1)
            scenario_l1_look(r);
    }
    return true;
}

/* ---- liveness */

static bool has_settled(struct scenario_run *r, struct scenario_check *c)
{
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        if (scenario_honest(r, i) && r->l1.tags[i][1] < r->healed_height)
            return scenario_result(
                c, "liveness", false,
                "n%" PRIu32 "%s has block %" PRIu64 " finalized on L1, and not yet %" PRIu64, i,
                r->first != NULL ? " of chain 2" : "", r->l1.tags[i][1], r->healed_height);
    return r->second == NULL || has_settled(r->second, c);
}

static bool may_wait_for_order(const struct scenario_run *r, uint32_t user)
{
    return r->s.users[user].does == SCENARIO_WITHDRAWS_FAST && !r->orders_have_expired;
}

static bool note_served(struct scenario_run *r, uint32_t user, const char *line, void *served)
{
    (void)r;
    ((bool *)served)[user] |= strcmp(line, SCENARIO_SERVED) == 0;
    return true;
}

static bool have_users_ended(struct scenario_run *r, struct scenario_check *c)
{
    bool served[SCENARIO_USERS_MAX] = {false};
    (void)each_line(r, note_served, served);
    for (uint32_t i = 0; i < r->s.user_count; i++) {
        struct scenario_user_state *u = &r->users[i];
        if (u->pid > 0 && waitpid(u->pid, &u->status, WNOHANG) == u->pid)
            u->pid = 0;
        if (u->pid > 0 && !(served[i] && may_wait_for_order(r, i)))
            return scenario_result(
                c, "liveness", false, "the user of line %" PRIu32 " %s; see users/%" PRIu32 "/log",
                r->s.users[i].line, served[i] ? "still waits" : "is not served", i);
    }
    return true;
}

static void check_liveness(struct scenario_run *r, struct scenario_check *c)
{
    const bool settles = r->net.mock || r->net.proves;
    if (!r->recovered || (r->second != NULL && !r->second->recovered)) {
        scenario_result(c, "liveness", false, "not every node has new blocks");
        return;
    }
    if ((settles && !await(r, has_settled, c, SETTLEMENT_MS)) ||
        !await(r, have_users_ended, c, ARRIVAL_MS))
        return;
    scenario_result(c, "liveness", true, "the users have finished%s",
                    settles ? ", and L1 has settled all blocks of the faults" : "");
    for (uint32_t i = 0; i < r->s.user_count; i++)
        if (r->users[i].status != 0)
            scenario_result(c, "liveness", false,
                            "a command of line %" PRIu32
                            " has crashed or is wrong; see users/%" PRIu32 "/log",
                            r->s.users[i].line, i);
}

static bool are_healthy(struct scenario_run *r, struct scenario_check *c)
{
    struct scenario_check second;
    if (scenario_is_healthy(r, c) && r->second != NULL && !scenario_is_healthy(r->second, &second))
        scenario_check_merge(c, &second);
    return c->good;
}

/* ---- receipts */

struct receipts {
    struct scenario_check *check;
    uint64_t count, answers;
};

bool scenario_lacks_block(struct node_http_client *node, uint64_t height)
{
    char params[48];
    (void)snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", height);
    json_t *block = testnet_rpc_call(node, "eth_getBlockByNumber", params);
    json_decref(block);
    return block == NULL && strstr(node->why, "pruned") != NULL;
}

static bool take_receipt(struct scenario_run *r, uint32_t user, const char *line, void *ctx)
{
    struct receipts *all = ctx;
    char tx[TD_HASH_TEXT_BYTES], block[TD_HASH_TEXT_BYTES], number[24], params[sizeof tx + 4u];
    r = r->s.users[user].is_on_second ? r->second : r;
    if (sscanf(line, "receipt %66s %23s %66s", tx, number, block) != 3)
        return true;
    const uint64_t height = strtoull(number, NULL, 10);
    all->count++;
    (void)snprintf(params, sizeof params, "[\"%s\"]", tx);
    for (uint32_t i = 0; i < testnet_count(&r->net); i++) {
        struct node_http_client *node = &r->nodes[i].rpc;
        if (!scenario_honest(r, i))
            continue;
        json_t *receipt = testnet_rpc_call(node, "eth_getTransactionReceipt", params);
        const char *now = json_string_value(json_object_get(receipt, "blockHash"));
        const bool stands = now != NULL && strcmp(now, block) == 0,
                   has_other = now != NULL && !stands;
        json_decref(receipt);
        all->answers += stands;
        if (has_other || (!stands && !scenario_lacks_block(node, height)))
            return scenario_result(all->check, "receipts", false,
                                   "n%" PRIu32 "%s has %s of %.18s…, which was in block %" PRIu64,
                                   i, r->first != NULL ? " of chain 2" : "",
                                   has_other ? "another" : "none", tx, height);
    }
    return true;
}

static void check_receipts(struct scenario_run *r, struct scenario_check *c)
{
    struct receipts all = {.check = c};
    if (each_line(r, take_receipt, &all))
        scenario_result(c, "receipts", true,
                        "%" PRIu64 " were given, and stand in %" PRIu64 " answers", all.count,
                        all.answers);
    scenario_examined(c, all.answers);
}

/* ---- money */

/* What the bridge holds for the chains, and has paid out of that as rewards. */
static bool read_held(struct scenario_run *r, struct td_wei *out)
{
    struct node_l1_addresses contracts;
    struct node_l1_at at = {.rpc = r->l1.at.rpc};
    struct td_wei balance, burned;
    struct td_addr rewards; /* a successor goes on with its predecessor's sum */
    testnet_contracts(&contracts, &r->net);
    *out = td_wei_of_u64(0);
    bool good = l1_rpc_head(at.rpc, L1_LATEST, &at.head) == TD_OK;
    for (uint64_t id = r->net.chain_id; good && id <= r->net.chain_id + r->net.two_chains; id++)
        good = node_l1_view(&at, &contracts.bridge,
                            abi_bridge_balance(id, (struct td_addr){{0}}, &balance)) == TD_OK &&
               node_l1_view(&at, &contracts.bridge, abi_bridge_rewards(id, &rewards)) == TD_OK &&
               node_l1_view(&at, &rewards, abi_rewards_burned(id, &burned)) == TD_OK &&
               td_wei_add(out, out, &balance) == TD_OK && td_wei_add(out, out, &burned) == TD_OK;
    return good;
}

struct moves {
    struct scenario_check *check;
    struct node_http_client l1, second;
    uint64_t count;         /* that have arrived */
    struct td_wei unfilled; /* the ether of orders that cannot be claimed yet */
};

static bool take_move(struct scenario_run *r, uint32_t user, const char *line, void *ctx)
{
    struct moves *all = ctx;
    const enum scenario_activity does = r->s.users[user].does;
    char to[TD_ADDR_TEXT_BYTES], answer[16];
    struct td_addr address;
    struct td_wei got;
    if (sscanf(line, "move %42s %15s", to, answer) != 2 ||
        td_addr_parse(&address, to, strlen(to)) != TD_OK)
        return true;
    struct node_http_client *layer = does == SCENARIO_DEPOSITS
                                         ? &r->nodes[scenario_first_honest(r)].rpc
                                     : does == SCENARIO_TRANSFERS ? &all->second
                                                                  : &all->l1;
    if (!testnet_rpc_balance(&got, layer, &address, "latest"))
        return scenario_result(all->check, "money", false, "a balance cannot be read: %s",
                               layer->why);
    const bool has_arrived = !td_wei_is_zero(&got);
    const uint64_t least = ETHER - (does == SCENARIO_WITHDRAWS_FAST ? FAST_FEE_MAX : 0);
    if (has_arrived ? !td_wei_is_u64(&got) || got.limb[0] > ETHER || got.limb[0] < least
                    : strcmp(answer, "accepted") == 0 && !may_wait_for_order(r, user))
        return scenario_result(all->check, "money", false, "%s of line %" PRIu32 " has got %s", to,
                               r->s.users[user].line,
                               !has_arrived                                 ? "nothing"
                               : td_wei_is_u64(&got) && got.limb[0] < least ? "too little"
                                                                            : "too much");
    r->users[user].arrived += has_arrived;
    all->count += has_arrived;
    const struct td_wei unfilled =
        td_wei_of_u64(!has_arrived && strcmp(answer, "accepted") == 0 ? ETHER : 0);
    const enum td_error sum = td_wei_add(&all->unfilled, &all->unfilled, &unfilled);
    TD_ASSERT(sum == TD_OK);
    return true;
}

static bool take_claim(struct scenario_run *r, uint32_t user, const char *line, void *ctx)
{
    struct moves *all = ctx;
    char to[TD_ADDR_TEXT_BYTES], told[32], paid[TD_WEI_TEXT_BYTES] = "an unknown amount";
    struct td_addr address;
    struct td_wei got;
    if (sscanf(line, "claimed %42s %31s", to, told) != 2 ||
        td_addr_parse(&address, to, strlen(to)) != TD_OK)
        return true;
    if (testnet_rpc_balance(&got, &all->l1, &address, "latest"))
        td_wei_print(paid, &got);
    return strcmp(told, paid) == 0 ||
           scenario_result(all->check, "money", false,
                           "a claim of line %" PRIu32 " has reported %s wei for %s, and L1 paid %s",
                           r->s.users[user].line, told, to, paid);
}

/* The bridge holds what backs the genesis, and what the chains have minted since, less what it has
 * paid of what they have burnt.  The users have been paid, and a filler that paid one of them is
 * repaid in the end.  Others may not have claimed. */
static bool is_bridge_right(struct scenario_run *r, struct scenario_check *c,
                            const struct moves *all)
{
    const uint64_t moves = all->count;
    struct scenario_flows flows = {0};
    struct td_wei held, owed, least,
        most; /* `held` with what has certainly left, and what may have */
    if (!scenario_flows_add(&flows, r) ||
        (r->second != NULL && !scenario_flows_add(&flows, r->second)))
        return scenario_result(c, "money", false, "no node has every block and trace");
    if (!read_held(r, &held) || td_wei_add(&owed, &r->net.backing, &flows.minted) != TD_OK ||
        td_wei_add(&owed, &owed, &all->unfilled) != TD_OK ||
        td_wei_add(&least, &held, &flows.burnt_by_users) != TD_OK ||
        td_wei_add(&most, &least, &flows.burnt_by_others) != TD_OK)
        return scenario_result(c, "money", false, "the bridge's balance cannot be read");
    const bool has_more = td_wei_cmp(&least, &owed) > 0;
    char wei[TD_WEI_TEXT_BYTES];
    struct td_wei gap;
    if ((has_more ? td_wei_sub(&gap, &least, &owed) : td_wei_sub(&gap, &owed, &most)) == TD_OK &&
        !td_wei_is_zero(&gap)) {
        td_wei_print(wei, &gap);
        return scenario_result(c, "money", false,
                               "after %" PRIu64 " moves the bridge holds too %s, by %s wei", moves,
                               has_more ? "much" : "little", wei);
    }
    return scenario_result(
        c, "money", true, "%" PRIu64 " moves arrived once, and the bridge holds the difference%s",
        moves, td_wei_cmp(&most, &owed) > 0 ? ", with what others may still claim" : "");
}

static bool is_money_right(struct scenario_run *r, struct scenario_check *c)
{
    struct moves all = {.check = c};
    for (uint32_t i = 0; i < r->s.user_count; i++)
        r->users[i].arrived = 0;
    testnet_rpc_init_l1(&all.l1, &r->net);
    node_http_client_init(&all.second, "127.0.0.1", (uint16_t)testnet_chains_other_port(&r->net),
                          TIMEOUT_MS);
    const bool have_arrived = each_line(r, take_claim, &all) && each_line(r, take_move, &all);
    node_http_client_free(&all.second);
    node_http_client_free(&all.l1);
    return have_arrived && is_bridge_right(r, c, &all);
}

/* An order that nobody fills can be claimed after ten minutes.  L1's clock skips them, once all
 * else has arrived. */
static bool expire_orders(struct scenario_run *r)
{
    bool waits = false;
    for (uint32_t i = 0; i < r->s.user_count; i++)
        waits |= r->users[i].pid > 0;
    r->orders_have_expired = true;
    if (waits) /* if it fails, the users still wait, and the checks say so */
        (void)testnet_rpc_do(&r->l1.anvil, "evm_increaseTime", "[%u]", ORDER_S);
    return waits;
}

/* A withdrawal that a command has sent twice is claimed once, so only its sender misses it. */
static void check_senders(const struct scenario_run *r, struct scenario_check *c)
{
    for (uint32_t i = 0; i < r->s.user_count && c->good; i++) {
        const enum scenario_activity does = r->s.users[i].does;
        const struct scenario_user_state *u = &r->users[i];
        if ((does == SCENARIO_WITHDRAWS || does == SCENARIO_WITHDRAWS_FAST ||
             does == SCENARIO_TRANSFERS) &&
            u->sent != u->arrived)
            scenario_result(c, "money", false,
                            "the user of line %" PRIu32 " has paid for %" PRIu64
                            " moves, and %" PRIu64 " arrived",
                            r->s.users[i].line, u->sent, u->arrived);
    }
}

/* A user that misses it is not served, which the check of liveness says. */
static void signal_healed(const struct scenario_run *r)
{
    char path[NODE_PATH_BYTES];
    const struct td_bytes nothing = td_bytes_of_text("");
    for (uint32_t i = 0; i < r->s.user_count; i++) {
        scenario_user_path(path, r, i, SCENARIO_HEALED);
        (void)td_file_replace(path, 0600, &nothing, 1);
    }
}

void scenario_check_users(struct scenario_run *r)
{
    struct scenario_check *liveness = scenario_add_check(r);
    struct scenario_check *money =
        r->s.l1 && testnet_owns_l1(&r->net) ? scenario_add_check(r) : NULL;
    signal_healed(r);
    do {
        check_liveness(r, liveness);
        if (money != NULL)
            (void)await(r, is_money_right, money, liveness->good ? ARRIVAL_MS : 0);
    } while (money != NULL && money->good && liveness->good && !r->orders_have_expired &&
             expire_orders(r));
    if (money != NULL)
        scenario_check_stake(r);
    if (testnet_has_committee(&r->net))
        scenario_check_committee(r, scenario_add_check(r));
    check_receipts(r, scenario_add_check(r));
    struct scenario_check *balances = scenario_add_check(r);
    scenario_check_balances(r, balances);
    if (money != NULL && balances->good)
        check_senders(r, money);
    (void)await(r, are_healthy, scenario_add_check(r), liveness->good ? HEALTH_MS : 0);
    for (struct scenario_run *chain = r; chain != NULL; chain = chain->second)
        scenario_check_answers(chain, scenario_add_check(chain));
}
