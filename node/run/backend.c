/* What the JSON-RPC methods see of this node. */
#include "base/host/folder.h"
#include "node/run/run_internal.h"

static struct node_rpc_heads heads(void *self)
{
    struct run *r = self;
    return (struct node_rpc_heads){.latest = node_shell_head(r->shell),
                                   .earliest = node_shell_oldest(r->shell),
                                   .safe = atomic_load(&r->safe),
                                   .finalized = atomic_load(&r->finalized)};
}

static uint64_t backlog_tip(void *self)
{
    return node_shell_backlog_tip(((struct run *)self)->shell);
}

static struct node_mempool *mempool(void *self)
{
    return node_shell_mempool(((struct run *)self)->shell);
}

static enum node_mempool_verdict submit(void *self, const struct exec_tx *tx, struct td_bytes raw)
{
    if (node_fault_censors(&tx->sender))
        return NODE_MEMPOOL_OK;
    return node_shell_submit(((struct run *)self)->shell, tx, raw);
}

static enum node_mempool_verdict submit_stamped(void *self, const struct exec_tx *tx,
                                                struct td_bytes raw, uint64_t stamp)
{
    if (node_fault_censors(&tx->sender))
        return NODE_MEMPOOL_OK;
    return node_shell_submit_stamped(((struct run *)self)->shell, tx, raw, stamp);
}

static void status(void *self, struct node_rpc_status *out)
{
    const struct run *r = self;
    struct node_shell_status s;
    node_shell_status(r->shell, &s);
    const uint64_t now = s.now_ms;
    *out = (struct node_rpc_status){
        .view = s.view,
        .highest_known = s.highest_known,
        .head_age_ms = now > s.head_ts_ms ? now - s.head_ts_ms : 0,
        .syncing = s.sync != NODE_SYNC_CURRENT,
        .is_stalled =
            s.head_age_ns >= node_ops_patience_ns(r->o.genesis->block_interval_ms * 1000000u),
        .name = r->o.name};
    struct p2p_net *net = node_shell_net(r->shell);
    for (uint32_t i = 0; net != NULL && i < P2P_PEERS_MAX; i++) {
        struct p2p_peer_info info;
        if (!p2p_peer_info(net, i, &info))
            continue;
        if (info.outgoing)
            out->peers.out++;
        else
            out->peers.in++;
    }
}

static uint32_t validators(void *self, struct node_rpc_validator *out, uint32_t cap)
{
    static struct node_shell_validator list[BFT_SIGNERS_MAX]; /* [loop] only */
    uint32_t n = node_shell_validators(((struct run *)self)->shell, list, BFT_SIGNERS_MAX);
    for (uint32_t i = 0; i < n && i < cap; i++)
        out[i] = (struct node_rpc_validator){.addr = list[i].addr,
                                             .stake = list[i].stake,
                                             .online = list[i].online,
                                             .self = list[i].self,
                                             .last_vote_round = list[i].last_vote_round,
                                             .rtt_ns = list[i].rtt_ns};
    return n;
}

static const char *offer(void *self, struct envelope_offer *out)
{
    return node_shell_offer(((struct run *)self)->shell, out);
}

void run_backend(struct run *r)
{
    r->backend = (struct node_rpc_backend){
        .self = r,
        .genesis = r->o.genesis,
        .chain = node_shell_chain(r->shell),
        .database = node_shell_database(r->shell),
        .archive = r->o.archive,
        .l1 = r->o.l1,
        .secp = r->o.secp,
        .clock = r->clock,
        .heads = heads,
        .backlog_tip = backlog_tip,
        .mempool = mempool,
        .submit = submit,
        .status = status,
        .validators = validators,
        .offer = offer,
        .payer = {r->payer, node_payer_submit, node_payer_find, node_payer_nonce}};
    r->backend.submit_stamped = run_by_arrival(r) ? submit_stamped : NULL;
    if (node_config_boolean(r->o.config, NODE_OPT_RPC_JS_TRACERS)) {
        static char path[4096];
        (void)td_program_path(path, sizeof path, "tandem-js"); /* a trace reports a failure */
        r->backend.js_program = path;
    }
    r->backend.address_index = node_config_boolean(r->o.config, NODE_OPT_STORAGE_ADDRESS_INDEX);
    r->backend.answer_bytes_max =
        (size_t)node_config_number(r->o.config, NODE_OPT_RPC_MAX_ANSWER_BYTES);
    r->backend.gas_cap = (uint64_t)node_config_number(r->o.config, NODE_OPT_RPC_GAS_CAP);
    r->backend.tx_fee_cap_wei = (uint64_t)node_config_number(r->o.config, NODE_OPT_RPC_TX_FEE_CAP);
    r->backend.sync_timeout_ms =
        (uint64_t)node_config_number(r->o.config, NODE_OPT_RPC_SYNC_TIMEOUT) / 1000000u;
}
