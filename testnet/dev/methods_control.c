/* Test methods for mining, time, snapshots and the pool, and the methods that cannot be served. */
#include <inttypes.h>
#include <string.h>

#include "td_version.h"
#include "testnet/dev/dev_internal.h"

/* Hardhat's network helpers refuse a node unless this begins with the name of one that they know.
 */
#define CLIENT_VERSION "anvil-compatible/tandem-dev/v" TD_VERSION
/* evm_setIntervalMining is in seconds on anvil and in milliseconds on Hardhat. */
#define LEAST_MILLISECONDS 100u
#define MINING_MS_MAX UINT32_MAX
/* evm_setTime takes a larger time as milliseconds, as Date.now() gives them. */
#define SECONDS_MAX UINT64_C(1000000000000)

bool dev_called_as(const struct node_rpc_call *c, const char *prefix)
{
    return strncmp(c->method->name, prefix, strlen(prefix)) == 0;
}

void dev_answer_done(struct node_rpc_call *c, enum td_error err)
{
    node_rpc_fail_error(c, err, "state");
    if (dev_called_as(c, "hardhat_"))
        node_rpc_answer_bool(c, true);
    else
        node_rpc_answer_null(c);
}

static void answer_number(struct node_rpc_call *c, int64_t v)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRId64, v);
    node_text_raw(&c->out, text);
    node_rpc_answer(c);
}

static bool one_number(struct node_rpc_call *c, uint64_t *out)
{
    return node_rpc_params(c, 1, 1) && dev_param_u64(c, 0, out);
}

static bool one_flag(struct node_rpc_call *c, bool *out)
{
    return node_rpc_params(c, 1, 1) &&
           node_rpc_read_bool(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0), out);
}

/* Leaves *out alone where `v` is left out.  False: answered. */
static bool optional(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                     uint64_t *out)
{
    return v == NULL ? !c->done : dev_read_u64(c, at, v, DEV_NUMBER_MAX, out);
}

/* ---- time */

static bool is_not_past(struct node_rpc_call *c, uint64_t time)
{
    const uint64_t head = dev_head_time(dev_of(c));
    if (time < head)
        node_rpc_fail(c, NODE_RPC_PARAMS,
                      "timestamp %" PRIu64 " is lower than previous block's timestamp %" PRIu64
                      ": revert to a snapshot, or start with --timestamp",
                      time, head);
    return !c->done;
}

static void increase_time(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    uint64_t seconds;
    /* The test believes that the refused transaction has used up the fixed time. */
    const bool unpins = d->plan.pinned != DEV_NOW && d->plan.is_pin_tried;
    const int64_t ahead =
        unpins ? (int64_t)d->plan.pinned - (int64_t)dev_system_time() : d->plan.ahead;
    if (!node_rpc_params(c, 1, 1) ||
        !dev_read_u64(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0),
                      DEV_NUMBER_MAX - (uint64_t)(ahead > 0 ? ahead : 0), &seconds))
        return;
    d->plan.pinned = unpins ? DEV_NOW : d->plan.pinned;
    d->plan.ahead = ahead + (int64_t)seconds;
    answer_number(c, d->plan.ahead);
}

static void set_time(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    uint64_t time;
    if (!one_number(c, &time))
        return;
    time = time > SECONDS_MAX ? time / 1000u : time;
    if (!is_not_past(c, time))
        return;
    const int64_t was = d->plan.ahead;
    d->plan.ahead = (int64_t)time - (int64_t)dev_system_time();
    d->plan.pinned = DEV_NOW;
    answer_number(c, d->plan.ahead > was ? d->plan.ahead - was : 0);
}

static void set_next_timestamp(struct node_rpc_call *c)
{
    uint64_t time;
    if (one_number(c, &time) && is_not_past(c, time)) {
        dev_of(c)->plan.pinned = time;
        dev_of(c)->plan.is_pin_tried = false;
    }
    dev_answer_done(c, TD_OK);
}

static void set_timestamp_interval(struct node_rpc_call *c)
{
    uint64_t interval;
    if (one_number(c, &interval)) /* viem sends milliseconds in its mode hardhat */
        dev_of(c)->plan.interval = dev_called_as(c, "hardhat_") ? interval / 1000u : interval;
    dev_answer_done(c, TD_OK);
}

static void remove_timestamp_interval(struct node_rpc_call *c)
{
    struct dev_plan *plan = &dev_of(c)->plan;
    if (!node_rpc_params(c, 0, 0))
        return;
    node_rpc_answer_bool(c, plan->interval != DEV_NOW);
    plan->interval = DEV_NOW;
}

/* ---- mining */

/* `step`: DEV_NOW if the call names none.  False: answered. */
static bool mine_blocks(struct node_rpc_call *c, uint64_t count, uint64_t time, uint64_t step)
{
    struct dev *d = dev_of(c);
    uint64_t span;
    if (step == DEV_NOW)
        step = d->plan.interval != DEV_NOW ? d->plan.interval : 1u;
    if (count > 0 &&
        (count + dev_chain_head(&d->chain) > DEV_NUMBER_MAX || time > DEV_NUMBER_MAX ||
         __builtin_mul_overflow(count - 1u, step, &span) || span > DEV_NUMBER_MAX - time))
        node_rpc_fail(c, NODE_RPC_PARAMS, "a block's number and time must stay below 2^53");
    else
        node_rpc_fail_error(c, dev_mine(d, count, time, step), "block");
    return !c->done;
}

/* anvil_mine leaves the interval before the first block too, and hardhat_mine does not. */
static void mine_many(struct node_rpc_call *c)
{
    const struct dev *d = dev_of(c);
    uint64_t count = 1, step = DEV_NOW, time = dev_next_time(d);
    if (!node_rpc_params(c, 0, 2) ||
        !optional(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0), &count) ||
        !optional(c, (struct node_rpc_place){.argument = 1}, node_rpc_param(c, 1), &step))
        return;
    const bool is_anvil = dev_called_as(c, "anvil_");
    /* anvil adds the interval to its clock, which a fixed time between blocks ignores.  viem sends
     * 0 where its caller names none. */
    if (is_anvil && step == 0 && d->plan.interval != DEV_NOW)
        step = DEV_NOW;
    /* `time` is a second after the parent's if the clock has not moved. */
    const uint64_t from =
        time == dev_head_time(d) + 1u || d->plan.interval != DEV_NOW ? dev_head_time(d) : time;
    if (is_anvil && step != DEV_NOW && d->plan.pinned == DEV_NOW && from + step > time)
        time = from + step;
    if (mine_blocks(c, count, time, step))
        dev_answer_done(c, TD_OK);
}

/* The argument is a time, or {timestamp, blocks}. */
static void mine_one(struct node_rpc_call *c)
{
    const json_t *v = node_rpc_param(c, 0);
    uint64_t count = 1, time = DEV_NOW;
    if (!node_rpc_params(c, 0, 1) ||
        !optional(c, (struct node_rpc_place){0, "timestamp"},
                  json_is_object(v) ? node_rpc_member(v, "timestamp") : v, &time) ||
        !optional(c, (struct node_rpc_place){0, "blocks"}, node_rpc_member(v, "blocks"), &count) ||
        !is_not_past(c, time))
        return;
    struct dev *d = dev_of(c);
    if (!mine_blocks(c, count, time != DEV_NOW ? time : dev_next_time(d), DEV_NOW))
        return;
    if (time != DEV_NOW && count > 0) /* the clock goes on from there, also if it was further */
        d->plan.ahead = (int64_t)dev_head_time(d) - (int64_t)dev_system_time();
    node_rpc_answer_quantity(c, 0);
}

static void set_automine(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    enum exec_tx_verdict ignored;
    bool on;
    if (!one_flag(c, &on))
        return;
    d->automine = on;
    dev_answer_done(c, on ? dev_mine_pool(d, NULL, &ignored) : TD_OK);
}

static void get_automine(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 0))
        node_rpc_answer_bool(c, dev_of(c)->automine);
}

static void set_interval_mining(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    uint64_t v;
    if (!node_rpc_params(c, 1, 1) || !dev_read_u64(c, (struct node_rpc_place){.argument = 0},
                                                   node_rpc_param(c, 0), MINING_MS_MAX, &v))
        return;
    const bool seconds =
        dev_called_as(c, "anvil_") || (dev_called_as(c, "evm_") && v < LEAST_MILLISECONDS);
    d->mining_ms = seconds ? 1000u * v : v;
    d->automine = d->automine && v == 0;
    const struct timeval every = {.tv_sec = (time_t)(d->mining_ms / 1000u),
                                  .tv_usec = (suseconds_t)(d->mining_ms % 1000u * 1000u)};
    const int failed = v == 0 ? event_del(d->timer) : event_add(d->timer, &every);
    dev_answer_done(c, failed != 0 ? TD_E_NOMEM : TD_OK);
}

static void get_interval_mining(struct node_rpc_call *c)
{
    const uint64_t ms = dev_of(c)->mining_ms;
    if (node_rpc_params(c, 0, 0) && ms > 0)
        answer_number(c, (int64_t)((ms + 999u) / 1000u));
    node_rpc_answer_null(c);
}

/* ---- the next block */

static void planned(struct node_rpc_call *c)
{
    dev_plan_changed(dev_of(c));
    dev_answer_done(c, TD_OK);
}

static void set_base_fee(struct node_rpc_call *c)
{
    struct dev_chain *chain = &dev_of(c)->chain;
    struct exec_u256 fee;
    if (!node_rpc_params(c, 1, 1) || !dev_param_u256(c, 0, &fee))
        return;
    if (exec_u256_byte_length(&fee) > 16u)
        node_rpc_bad(c, (struct node_rpc_place){.argument = 0}, "want a base fee below 2^128");
    else
        chain->records[chain->count - 1u].after.base_fee = fee;
    planned(c);
}

static void set_coinbase(struct node_rpc_call *c)
{
    struct td_addr addr;
    if (node_rpc_params(c, 1, 1) && node_rpc_param_addr(c, 0, &addr))
        dev_of(c)->plan.setting.coinbase = addr;
    planned(c);
}

static void coinbase(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 0))
        node_text_hex(&c->out, dev_of(c)->plan.setting.coinbase.b, TD_ADDR_BYTES);
    node_rpc_answer(c);
}

static void set_gas_limit(struct node_rpc_call *c)
{
    uint64_t gas;
    if (!one_number(c, &gas))
        return;
    if (gas < DEV_GAS_LIMIT_MIN)
        node_rpc_bad(c, (struct node_rpc_place){.argument = 0}, "want at least 21000 gas");
    else
        dev_of(c)->plan.setting.gas_limit = gas;
    node_rpc_answer_bool(c, true);
    planned(c);
}

static void set_randao(struct node_rpc_call *c)
{
    struct dev_setting *setting = &dev_of(c)->plan.setting;
    struct exec_u256 randao;
    if (!node_rpc_params(c, 1, 1) || !dev_param_u256(c, 0, &randao))
        return;
    setting->has_randao = true;
    setting->randao = randao;
    planned(c);
}

/* ---- going back */

static void snapshot(struct node_rpc_call *c)
{
    uint64_t id = 0;
    if (node_rpc_params(c, 0, 0))
        node_rpc_fail_error(c, dev_snapshot(dev_of(c), &id), "snapshot");
    node_rpc_answer_quantity(c, id);
}

static void revert(struct node_rpc_call *c)
{
    uint64_t id;
    if (one_number(c, &id))
        node_rpc_answer_bool(c, dev_revert(dev_of(c), id));
}

static void rollback(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    const uint64_t head = dev_chain_head(&d->chain), own = head - d->chain.records[0].last;
    uint64_t depth = 1;
    if (!node_rpc_params(c, 0, 1) ||
        !optional(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0), &depth))
        return;
    if (depth > own)
        node_rpc_fail(c, NODE_RPC_PARAMS, "only %" PRIu64 " blocks can be taken back", own);
    else
        dev_answer_done(c, dev_rollback(d, head - depth));
}

static void reset_modes(struct dev *d)
{
    d->automine = true;
    d->mining_ms = 0;
    d->impersonates_all = false;
    (void)event_del(d->timer);
}

/* The argument is {forking: {jsonRpcUrl, blockNumber}}; what it leaves out is as at the start. */
static void reset(struct node_rpc_call *c)
{
    struct dev *d = dev_of(c);
    const json_t *forking = node_rpc_member(node_rpc_param(c, 0), "forking");
    const json_t *url = node_rpc_member(forking, "jsonRpcUrl");
    const json_t *height = node_rpc_member(forking, "blockNumber");
    struct dev_origin origin = d->origin;
    char why[DEV_WHY_BYTES];
    if (url != NULL)
        origin = (struct dev_origin){json_string_value(url), DEV_FORK_LATEST};
    else if (height != NULL)
        origin.url = d->chain.fork.client.url;
    if (!node_rpc_params(c, 0, 1) ||
        !node_rpc_object(c, (struct node_rpc_place){.argument = 0}, node_rpc_param(c, 0)) ||
        !node_rpc_object(c, (struct node_rpc_place){0, "forking"}, forking) ||
        !optional(c, (struct node_rpc_place){0, "blockNumber"}, height, &origin.height))
        return;
    if ((url != NULL || height != NULL) && origin.url == NULL)
        node_rpc_bad(c, (struct node_rpc_place){0, "jsonRpcUrl"},
                     "want the URL of a chain to fork");
    else if (!dev_restart(d, &origin, why))
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", why);
    else if (dev_called_as(c, "hardhat_")) /* anvil keeps them */
        reset_modes(d);
    dev_answer_done(c, TD_OK);
}

static void set_rpc_url(struct node_rpc_call *c)
{
    struct dev_fork *now = &dev_of(c)->chain.fork, other = {.waited_ns = 0};
    const char *url = json_string_value(node_rpc_param(c, 0));
    if (!node_rpc_params(c, 1, 1) || url == NULL)
        node_rpc_bad(c, (struct node_rpc_place){.argument = 0}, "want a URL");
    else if (!dev_of(c)->chain.forked)
        node_rpc_fail(c, NODE_RPC_SERVER, "this chain is no fork: anvil_reset makes one");
    else if (!dev_fork_init(&other, url, now->block.header.height))
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", other.why);
    else if (!td_hash_eq(&other.block.hash, &now->block.hash))
        node_rpc_fail(c, NODE_RPC_SERVER, "that is another chain: anvil_reset forks it");
    if (!c->done) {
        const struct node_http_client old = now->client;
        now->client = other.client;
        other.client = old;
    }
    dev_fork_reset(&other);
    dev_answer_done(c, TD_OK);
}

/* ---- the pool */

static void drop_transaction(struct node_rpc_call *c)
{
    struct td_hash hash;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_hash(c, 0, &hash))
        return;
    const bool dropped = dev_pool_drop(dev_of(c), &hash, NULL) > 0;
    if (dev_called_as(c, "hardhat_"))
        node_text_bool(&c->out, dropped);
    else if (dropped)
        node_text_hex(&c->out, hash.b, TD_HASH_BYTES);
    else
        node_text_null(&c->out);
    node_rpc_answer(c);
}

static void drop_all(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 0))
        (void)dev_pool_drop(dev_of(c), NULL, NULL);
    dev_answer_done(c, TD_OK);
}

static void drop_of_sender(struct node_rpc_call *c)
{
    struct td_addr sender;
    if (node_rpc_params(c, 1, 1) && node_rpc_param_addr(c, 0, &sender))
        (void)dev_pool_drop(dev_of(c), NULL, &sender);
    dev_answer_done(c, TD_OK);
}

/* ---- the process */

static void set_logging(struct node_rpc_call *c)
{
    bool on;
    if (one_flag(c, &on))
        dev_of(c)->quiet = !on;
    dev_answer_done(c, TD_OK);
}

static void client_version(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 0))
        node_text_cstring(&c->out, CLIENT_VERSION);
    node_rpc_answer(c);
}

static void put_decimal(struct node_text *t, const char *name, uint64_t v)
{
    node_text_key(t, name);
    node_text_decimal(t, v);
}

static void metadata(struct node_rpc_call *c)
{
    const struct dev *d = dev_of(c);
    const struct exec_cursor head = dev_chain_cursor(&d->chain, dev_chain_head(&d->chain));
    const struct dev_fork *fork = &d->chain.fork;
    struct node_text *t = &c->out;
    if (!node_rpc_params(c, 0, 0))
        return;
    node_text_open(t, '{');
    node_text_put_string(t, "clientVersion", CLIENT_VERSION);
    put_decimal(t, "chainId", d->genesis.chain_id);
    node_text_put_hex(t, "instanceId", d->instance.b, TD_HASH_BYTES);
    put_decimal(t, "latestBlockNumber", head.number);
    node_text_put_hex(t, "latestBlockHash", exec_cursor_hash(&head)->b, TD_HASH_BYTES);
    if (d->chain.forked) {
        node_text_key(t, "forkedNetwork");
        node_text_open(t, '{');
        put_decimal(t, "chainId", fork->params.chain_id);
        put_decimal(t, "forkBlockNumber", fork->block.header.height);
        node_text_put_hex(t, "forkBlockHash", fork->block.execution.hash.b, TD_HASH_BYTES);
        node_text_close(t, '}');
    }
    node_text_close(t, '}');
    node_rpc_answer(c);
}

static void node_info(struct node_rpc_call *c)
{
    const struct dev *d = dev_of(c);
    const struct exec_cursor head = dev_chain_cursor(&d->chain, dev_chain_head(&d->chain));
    struct node_text *t = &c->out;
    if (!node_rpc_params(c, 0, 0))
        return;
    node_text_open(t, '{');
    node_text_put_quantity(t, "currentBlockNumber", head.number);
    put_decimal(t, "currentBlockTimestamp", dev_head_time(d));
    node_text_put_hex(t, "currentBlockHash", exec_cursor_hash(&head)->b, TD_HASH_BYTES);
    node_text_put_string(t, "hardFork", "Osaka");
    node_text_put_string(t, "transactionOrder", "fees");
    node_text_key(t, "environment");
    node_text_open(t, '{');
    node_text_key(t, "baseFee");
    node_text_u256(t, &head.base_fee);
    put_decimal(t, "chainId", d->genesis.chain_id);
    node_text_put_quantity(t, "gasLimit", d->plan.setting.gas_limit);
    node_text_key(t, "gasPrice");
    node_text_u256(t, &head.base_fee);
    node_text_close(t, '}');
    /* Without anvil's forkUrl, which may hold an access key. */
    node_text_key(t, "forkConfig");
    node_text_open(t, '{');
    if (d->chain.forked)
        put_decimal(t, "forkBlockNumber", d->chain.fork.block.header.height);
    node_text_close(t, '}');
    node_text_close(t, '}');
    node_rpc_answer(c);
}

/* ---- what cannot be served */

static void refuse(struct node_rpc_call *c, const char *why)
{
    node_rpc_fail(c, NODE_RPC_METHOD, "tandem dev does not support %s: %s", c->method->name, why);
}

static void needs_network(struct node_rpc_call *c)
{
    refuse(c,
           "it has no validators, L1, state tree or address index; `tandem testnet up` has them");
}

static void set_chain_id(struct node_rpc_call *c)
{
    refuse(c, "start it with --chain-id");
}

static void set_min_gas_price(struct node_rpc_call *c)
{
    refuse(c, "its blocks have a base fee, which anvil_setNextBlockBaseFeePerGas sets");
}

static void reorg(struct node_rpc_call *c)
{
    refuse(c, "Tandem's blocks are final; anvil_rollback takes blocks back for a test");
}

static void mine_detailed(struct node_rpc_call *c)
{
    refuse(c, "call evm_mine, then eth_getBlockByNumber");
}

static void genesis_time(struct node_rpc_call *c)
{
    refuse(c, "it is the timestamp of block 0");
}

static void impersonate_signature(struct node_rpc_call *c)
{
    refuse(c, "ecrecover is the chain's own; anvil_impersonateAccount sends from any address");
}

static void blobs(struct node_rpc_call *c)
{
    refuse(c, "Tandem has no blob transactions");
}

const struct node_rpc_method DEV_CONTROL[] = {
    DEV_METHOD("increaseTime", increase_time),
    DEV_METHOD("setTime", set_time),
    DEV_METHOD("setNextBlockTimestamp", set_next_timestamp),
    DEV_METHOD("setBlockTimestampInterval", set_timestamp_interval),
    DEV_METHOD("removeBlockTimestampInterval", remove_timestamp_interval),
    {.name = "anvil_mine", .prepare = mine_many},
    {.name = "hardhat_mine", .prepare = mine_many},
    {.name = "evm_mine", .prepare = mine_one},
    DEV_METHOD("setAutomine", set_automine),
    DEV_METHOD("getAutomine", get_automine),
    DEV_METHOD("setIntervalMining", set_interval_mining),
    DEV_METHOD("getIntervalMining", get_interval_mining),
    DEV_METHOD("setNextBlockBaseFeePerGas", set_base_fee),
    DEV_METHOD("setCoinbase", set_coinbase),
    {.name = "eth_coinbase", .prepare = coinbase},
    DEV_METHOD("setBlockGasLimit", set_gas_limit),
    DEV_METHOD("setPrevRandao", set_randao),
    DEV_METHOD("snapshot", snapshot),
    DEV_METHOD("revert", revert),
    DEV_METHOD("rollback", rollback),
    DEV_METHOD("reset", reset),
    DEV_METHOD("setRpcUrl", set_rpc_url),
    DEV_METHOD("dropTransaction", drop_transaction),
    DEV_METHOD("dropAllTransactions", drop_all),
    DEV_METHOD("removePoolTransactions", drop_of_sender),
    DEV_METHOD("setLoggingEnabled", set_logging),
    DEV_METHOD("metadata", metadata),
    {.name = "anvil_nodeInfo", .prepare = node_info},
    {.name = "web3_clientVersion", .prepare = client_version},
    DEV_METHOD("setChainId", set_chain_id),
    DEV_METHOD("setMinGasPrice", set_min_gas_price),
    DEV_METHOD("reorg", reorg),
    DEV_METHOD("mine_detailed", mine_detailed),
    {.name = "anvil_getGenesisTime", .prepare = genesis_time},
    {.name = "anvil_impersonateSignature", .prepare = impersonate_signature},
    {.name = "anvil_getBlobByHash", .prepare = blobs},
    {.name = "anvil_getBlobsByBlockId", .prepare = blobs},
    {.name = "anvil_getBlobsByTransactionHash", .prepare = blobs},
    {.name = "eth_getProof", .prepare = needs_network},
    {.name = "ots_getContractCreator", .prepare = needs_network},
    {.name = "ots_getTransactionBySenderAndNonce", .prepare = needs_network},
    {.name = "ots_searchTransactionsAfter", .prepare = needs_network},
    {.name = "ots_searchTransactionsBefore", .prepare = needs_network},
    {.name = "tandem_consensus", .prepare = needs_network},
    {.name = "tandem_getBatch", .prepare = needs_network},
    {.name = "tandem_getBatchProof", .prepare = needs_network},
    {.name = "tandem_getChunk", .prepare = needs_network},
    {.name = "tandem_getEnvelopeKeys", .prepare = needs_network},
    {.name = "tandem_getFinality", .prepare = needs_network},
    {.name = "tandem_getLeader", .prepare = needs_network},
    {.name = "tandem_getTurns", .prepare = needs_network},
    {.name = "tandem_getMessageProof", .prepare = needs_network},
    {.name = "tandem_getQuorumCertificate", .prepare = needs_network},
    {.name = "tandem_getRequest", .prepare = needs_network},
    {.name = "tandem_getTransfer", .prepare = needs_network},
    {.name = "tandem_getTransfers", .prepare = needs_network},
    {.name = "tandem_getWithdrawal", .prepare = needs_network},
    {.name = "tandem_getWithdrawals", .prepare = needs_network},
    {.name = NULL},
};
