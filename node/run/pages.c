/* The ops server: what the pages say of this node, and the pages over HTTP. */
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/blocks/form.h"
#include "common/codes.h"
#include "node/rpc/index/indexer.h"
#include "node/rpc/index/lookups.h"
#include "node/run/earnings.h"
#include "storage/files.h"
#include "td_version.h"

#define SHOWN_PEERS P2P_PEERS_MAX
#define SHOWN_METHODS 256u /* more than all namespaces have */
#define STALL_AGAIN_NS UINT64_C(60000000000)
/* The dashboard asks for 200 blocks' counts of transactions at once, in 100 bytes each. */
#define REQUEST_BYTES_MAX 32768u

/* What the dashboard may call at /rpc: nothing that sends.  The first ones execute or search,
 * and are offered only with ops.traces. */
#define EXECUTING_METHODS 3u
static const char *const DASHBOARD_METHODS[] = {"debug_traceTransaction",
                                                "eth_call",
                                                "eth_getLogs",
                                                "eth_getBalance",
                                                "eth_getBlockByHash",
                                                "eth_getBlockByNumber",
                                                "eth_getBlockTransactionCountByNumber",
                                                "eth_getCode",
                                                "eth_getStorageAt",
                                                "eth_getTransactionByHash",
                                                "eth_getTransactionCount",
                                                "eth_getTransactionReceipt",
                                                "ots_getContractCreator",
                                                "ots_searchTransactionsBefore",
                                                "tandem_getBatch",
                                                "tandem_getDataMode",
                                                "tandem_getLeader",
                                                "tandem_getTurns",
                                                "tandem_getTwin",
                                                "tandem_getWithdrawals",
                                                "tandem_status",
                                                NULL};

/* Everything a view borrows; [loop] only. */
struct pages {
    struct node_ops_validator validators[BFT_SIGNERS_MAX];
    struct node_shell_validator known[BFT_SIGNERS_MAX];
    struct node_ops_peer peers[SHOWN_PEERS];
    char hosts[SHOWN_PEERS][P2P_HOST_BYTES_MAX + 1u];
    struct node_ops_block blocks[NODE_SHELL_RECENT];
    char leaders[NODE_SHELL_RECENT][TD_ADDR_TEXT_BYTES];
    struct node_ops_count rejected[1], faults[3], relay_silence[P2P_RELAYS_MAX];
    struct node_ops_count relayed[2], shards[NODE_RELAY_VERDICTS + 1u];
    struct node_ops_count proposals[2], votes[2], sign_refused[3], rpc_errors[NODE_RPC_ERROR_KINDS];
    struct node_ops_method methods[SHOWN_METHODS];
    struct node_shell_status status;
    struct node_l1_reading reading;
    struct node_l1_standing standing;
    struct node_indexer_status index;
    struct node_lookup_status lookup;
};
static struct pages pages;

/* The operator's name for it, else this node's own, else the genesis file's.  NULL: none. */
static const char *name_of(const struct run *r, const struct node_shell_validator *v)
{
    for (uint32_t i = 0; i < node_config_count(r->o.config, NODE_OPT_OPS_VALIDATOR_NAMES); i++) {
        const char *label = node_config_item(r->o.config, NODE_OPT_OPS_VALIDATOR_NAMES, i)->text;
        const size_t len = strcspn(label, "=");
        struct td_addr addr;
        if (td_addr_parse(&addr, label, len) == TD_OK && td_addr_eq(&addr, &v->addr))
            return label + len + 1u;
    }
    if (v->self && r->o.name[0] != '\0')
        return r->o.name;
    for (uint32_t i = 0; i < r->o.genesis->validator_count; i++) {
        const struct node_genesis_validator *founder = &r->o.genesis->validators[i];
        if (founder->name[0] != '\0' && td_addr_eq(&founder->member.addr, &v->addr))
            return founder->name;
    }
    return NULL;
}

static void fill_validators(const struct run *r, struct node_ops_view *v)
{
    v->validator_count = node_shell_validators(r->shell, pages.known, BFT_SIGNERS_MAX);
    uint64_t total = 0;
    for (uint32_t i = 0; i < v->validator_count; i++) {
        const struct node_shell_validator *k = &pages.known[i];
        total += k->stake;
        pages.validators[i] = (struct node_ops_validator){.addr = k->addr,
                                                          .name = name_of(r, k),
                                                          .stake = k->stake,
                                                          .blocks_proposed = k->slots.proposed,
                                                          .missed_slots = k->slots.missed,
                                                          .order_inversions = k->slots.inversions,
                                                          .last_vote_round = k->last_vote_round,
                                                          .rtt_ns = k->rtt_ns,
                                                          .evidence = k->evidence,
                                                          .online = k->online,
                                                          .self = k->self};
    }
    v->validators = pages.validators;
    v->quorum_stake = 2u * total / 3u + 1u;
}

static void fill_peers(const struct run *r, struct node_ops_view *v, uint64_t now_ns)
{
    struct p2p_net *net = node_shell_net(r->shell);
    for (uint32_t i = 0; i < P2P_PEERS_MAX; i++) {
        struct p2p_peer_info info;
        if (!p2p_peer_info(net, i, &info))
            continue;
        uint32_t n = v->peer_count++;
        memcpy(pages.hosts[n], info.host, sizeof pages.hosts[n]);
        pages.peers[n] =
            (struct node_ops_peer){.host = pages.hosts[n],
                                   .port = info.port,
                                   .validator = info.validator,
                                   .outgoing = info.outgoing,
                                   .since_ns = now_ns > info.since_ns ? now_ns - info.since_ns : 0,
                                   .rtt_ns = info.rtt_ns,
                                   .bytes_in = info.bytes_in,
                                   .bytes_out = info.bytes_out,
                                   .score = info.score};
    }
    v->peers = pages.peers;
    struct p2p_net_stats stats;
    p2p_net_stats(net, &stats);
    v->p2p_bytes_in = stats.bytes_in;
    v->p2p_bytes_out = stats.bytes_out;
    pages.rejected[0] = (struct node_ops_count){"frame", stats.frames_rejected};
    v->frames_rejected = (struct node_ops_counts){pages.rejected, 1};
    const uint32_t relays = (uint32_t)node_config_count(r->o.config, NODE_OPT_P2P_RELAYS);
    for (uint32_t i = 0; i < relays; i++)
        pages.relay_silence[i] =
            (struct node_ops_count){node_config_item(r->o.config, NODE_OPT_P2P_RELAYS, i)->text,
                                    p2p_relay_silence_ns(net, i) / 1000000000u};
    v->relay_silence_s = (struct node_ops_counts){pages.relay_silence, relays};
}

static void fill_relay(struct node_ops_view *v)
{
    const struct node_shell_relay *r = &pages.status.relay;
    pages.relayed[0] = (struct node_ops_count){"cut", r->made};
    pages.relayed[1] = (struct node_ops_count){"whole", r->whole};
    for (uint32_t i = 0; i < NODE_RELAY_VERDICTS; i++)
        pages.shards[i] =
            (struct node_ops_count){node_relay_text((enum node_relay_verdict)i), r->shards[i]};
    pages.shards[NODE_RELAY_VERDICTS] = (struct node_ops_count){"passed_on", r->passed};
    v->relay_proposals = (struct node_ops_counts){pages.relayed, 2};
    v->relay_shards = (struct node_ops_counts){pages.shards, NODE_RELAY_VERDICTS + 1u};
}

/* All are there from the start, since Prometheus sees no increase in a series that begins at 1. */
static void fill_signatures(struct node_ops_view *v)
{
    const struct node_shell_status *s = &pages.status;
    pages.proposals[0] = (struct node_ops_count){"made", s->proposals_made};
    pages.proposals[1] = (struct node_ops_count){"received", s->proposals_received};
    pages.votes[0] = (struct node_ops_count){"cast", s->votes_cast};
    pages.votes[1] = (struct node_ops_count){"received", s->votes_received};
    pages.sign_refused[0] = (struct node_ops_count){"conflict", s->sign_refused.conflict};
    pages.sign_refused[1] = (struct node_ops_count){"old", s->sign_refused.old};
    pages.sign_refused[2] = (struct node_ops_count){"locked", s->sign_refused.locked};
    v->proposals = (struct node_ops_counts){pages.proposals, 2};
    v->votes = (struct node_ops_counts){pages.votes, 2};
    v->sign_refused = (struct node_ops_counts){pages.sign_refused, 3};
}

/* A method takes 19 series, so one that nobody has called is left out. */
static void fill_rpc(const struct run *r, struct node_ops_view *v)
{
    struct node_rpc_method_stats all[SHOWN_METHODS];
    if (r->rpc == NULL)
        return;
    const uint32_t count = node_rpc_stats(r->rpc, all, SHOWN_METHODS);
    for (uint32_t i = 0; i < count && i < SHOWN_METHODS; i++)
        if (all[i].calls > 0)
            pages.methods[v->rpc_count++] = (struct node_ops_method){all[i].name, all[i].seconds};
    v->rpc = pages.methods;
    node_rpc_errors(r->rpc, pages.rpc_errors);
    v->rpc_errors = (struct node_ops_counts){pages.rpc_errors, NODE_RPC_ERROR_KINDS};
}

static void fill_blocks(struct node_ops_view *v)
{
    const uint64_t now = pages.status.now_ms;
    for (uint32_t i = 0; i < pages.status.recent_count; i++) {
        const struct node_shell_block *b = &pages.status.recent[i];
        td_addr_print(pages.leaders[i], &b->proposer);
        pages.blocks[i] = (struct node_ops_block){
            .height = b->height,
            .round = b->round,
            .age_ns = now > b->ts_ms ? (now - b->ts_ms) * 1000000u : 0,
            .gas_used = b->gas_used,
            .hash = b->hash,
            .txs = b->txs,
            .leader = td_addr_is_zero(&b->proposer) ? NULL : pages.leaders[i]};
    }
    v->blocks = pages.blocks;
    v->block_count = pages.status.recent_count;
}

static void fill_disk(const struct run *r, struct node_ops_view *v)
{
    const struct store_space space = store_chain_space(r->o.database_path);
    v->disk_known = space.database_bytes != TD_DISK_UNKNOWN && space.pages_bytes != TD_DISK_UNKNOWN;
    v->disk_free_bytes =
        space.pages_bytes < space.database_bytes ? space.pages_bytes : space.database_bytes;
    v->disk_min_bytes = (uint64_t)node_config_number(r->o.config, NODE_OPT_STORAGE_MIN_FREE_BYTES);
}

static void fill_l1(const struct run *r, struct node_ops_view *v, uint64_t wall_ms)
{
    const uint64_t advanced =
        pages.status.origin_ts_ms > 0 ? pages.status.origin_ts_ms : r->o.genesis->header.ts_ms;
    v->has_l1 = !td_addr_is_zero(&r->o.genesis->contract);
    v->origin = pages.status.origin;
    v->origin_age_ms = wall_ms > advanced ? wall_ms - advanced : 0;
    if (r->o.l1 != NULL && r->o.l1->standing != NULL) {
        r->o.l1->standing(r->o.l1->ctx, &pages.standing);
        v->standing = pages.standing.known ? &pages.standing : NULL;
    }
    if (r->o.l1 != NULL && r->o.l1->reading != NULL) {
        r->o.l1->reading(r->o.l1->ctx, &pages.reading);
        v->reading = &pages.reading;
    }
}

static void fill_state(const struct run *r, struct node_ops_view *v)
{
    struct node_chain *chain = node_shell_chain(r->shell);
    struct node_state_stats stats;
    node_chain_state_stats(chain, &stats);
    node_chain_lock(chain);
    v->state_oldest = node_chain_oldest(chain);
    v->off_chain_open = node_chain_cursor(chain)->off_open;
    v->off_chain_missing = !node_chain_has_off_tree(chain);
    node_chain_unlock(chain);
    v->state_leaves = stats.leaves;
    v->state_cache_bytes = stats.cache_bytes;
    v->state_hits = stats.hits;
    v->state_misses = stats.misses;
    v->state_errors = stats.errors;
    v->checkpoints = stats.checkpoints;
    v->checkpoint_waits = stats.checkpoint_waits;
    v->db_bytes = node_form_bytes(r->o.database_path);
}

static void fill_index(const struct run *r, struct node_ops_view *v)
{
    const struct node_indexer_status *s = &pages.index;
    if (node_indexer_status(r->rpc, &pages.index))
        v->index = (struct node_ops_index){true, s->range.first, s->range.last, s->range.bytes,
                                           s->problem[0] == '\0' ? NULL : s->problem};
    if (node_rpc_lookup(r->rpc) == NULL)
        return;
    node_lookup_status(node_rpc_lookup(r->rpc), &pages.lookup);
    v->lookup = (struct node_ops_index){
        .on = true,
        .bytes = pages.lookup.bytes,
        .problem = pages.lookup.problem[0] == '\0' ? NULL : pages.lookup.problem};
}

static void fill(const struct run *r, struct node_ops_view *v)
{
    const struct node_shell_status *s = &pages.status;
    node_shell_status(r->shell, &pages.status);
    uint64_t mono = td_clock_mono_ns(&r->clock);
    *v = (struct node_ops_view){
        .name = r->o.name,
        .role = r->o.key != NULL || r->o.remote != NULL ? "validator" : "follower",
        .version = TD_VERSION,
        .commit = TD_COMMIT,
        .chain_id = r->o.genesis->params.chain_id,
        .uptime_ns = mono - r->started_ns,
        .block_interval_ns = r->o.genesis->block_interval_ms * 1000000u,
        .shutting_down = r->stopping,
        .core = s->view,
        .latest = s->head,
        .oldest = s->oldest,
        .prune_held = s->prune_held,
        .read_only = r->o.genesis->era.read_only,
        .history_gone = s->history_gone,
        .lacks_next_set = s->lacks_next_set,
        .safe = atomic_load(&r->safe),
        .finalized = atomic_load(&r->finalized),
        .settling = r->settles ? &r->settling : NULL,
        .l1 = r->settles ? &r->l1_page.l1 : NULL,
        .highest_known = s->highest_known,
        .sync = s->sync,
        .head_age_ns = s->head_age_ns,
        .clock_known = s->clock_known,
        .clock_skew_ns = s->clock_skew_ns,
        .clock_problem = s->clock_problem,
        .backlog = r->backlog,
        .envelopes = s->envelopes,
        .inbox_refused = s->inbox_refused,
        .diverged = s->diverged,
        .upgrade = s->upgrade,
        .mempool_max_txs = (uint32_t)node_config_number(r->o.config, NODE_OPT_MEMPOOL_MAX_TXS),
        .mempool_max_bytes = (uint64_t)node_config_number(r->o.config, NODE_OPT_MEMPOOL_MAX_BYTES),
        .storage_error = s->storage_error,
        .signer_error = s->view.mode == BFT_MODE_PASSIVE ? "signs nothing until the next epoch"
                                                         : s->signer_error,
        .start_error = s->start_error,
        .by_arrival = run_by_arrival(r),
        .remote_signer = s->remote_signer,
        .signer_attached = s->signer_error == NULL,
        .is_standby = s->is_standby,
        .has_voted = s->voted_ns != 0,
        .vote_age_ns = mono - (uint64_t)s->voted_ns,
        .signer_losses = s->signer_losses,
        .slow_signature_ms = s->slow_signature_ms,
        .missed_leader_slots = s->missed_leader_slots,
        .equivocations_seen = s->evidence_seen,
        .rows_mended = s->rows_mended,
        .gas_used = s->gas_used,
        .commit_latency = &s->commit_latency,
        .exec = &s->exec_seconds,
        .db_fsync = &s->fsync_seconds,
        .p2p_rtt = &s->rtt_seconds,
    };
    node_mempool_stats(node_shell_mempool(r->shell), &v->mempool);
    if (r->payer != NULL)
        node_payer_status(r->payer, &v->envelopes);
    fill_validators(r, v);
    fill_peers(r, v, mono);
    fill_relay(v);
    fill_signatures(v);
    fill_rpc(r, v);
    fill_blocks(v);
    fill_disk(r, v);
    fill_state(r, v);
    fill_index(r, v);
    fill_l1(r, v, s->now_ms);
    if (r->fault != NULL) {
        const struct node_fault_active on = node_fault_active();
        pages.faults[0] = (struct node_ops_count){"clock", on.clock};
        pages.faults[1] = (struct node_ops_count){"disk", on.disk};
        pages.faults[2] = (struct node_ops_count){"point", on.point};
        v->faults = (struct node_ops_counts){pages.faults, 3};
    }
}

/* The text with its numbers left out: a round that goes up is no other reason. */
static bool same_reason(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, "0123456789");
        b += strspn(b, "0123456789");
        if (*a != *b)
            return false;
        if (*a == '\0')
            return true;
    }
}

void run_stall(struct run *r)
{
    struct node_ops_view view;
    char why[NODE_REASON_BYTES];
    uint64_t now = td_clock_mono_ns(&r->clock);
    fill(r, &view);
    if (!node_ops_cause(&view, why)) {
        if (r->stalled[0] != '\0')
            TD_LOG(r->o.log, TD_LOG_INFO, "consensus", "blocks again",
                   TD_LOG_U64("h", view.latest));
        r->stalled[0] = '\0';
        return;
    }
    if (same_reason(why, r->stalled) && now - r->stalled_ns < STALL_AGAIN_NS)
        return;
    memcpy(r->stalled, why, sizeof why);
    r->stalled_ns = now;
    const struct td_log_field fields[] = {TD_LOG_STR("why", why),
                                          TD_LOG_U64("s", view.head_age_ns / 1000000000u)};
    td_log_put(r->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                .mod = "consensus",
                                                .msg = "no blocks",
                                                .code = NODE_T_NO_BLOCKS,
                                                .hint = "see `tandem status`",
                                                .fields = fields,
                                                .field_count = 2});
}

void run_reply_json(struct node_http_request *q, json_t *value)
{
    const size_t len = json_dumpb(value, NULL, 0, JSON_COMPACT);
    char *text = len > 0 ? malloc(len) : NULL;
    if (text != NULL && json_dumpb(value, text, len, JSON_COMPACT) == len)
        node_http_reply(q, 200, "application/json", td_bytes_of(text, len));
    else
        node_http_reply(q, 500, "text/plain",
                        td_bytes_of_text("no memory, or an option is not UTF-8\n"));
    free(text);
    json_decref(value);
}

json_t *run_json_list(const struct run *r, enum node_option option)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < node_config_count(r->o.config, option); i++)
        (void)json_array_append_new(list,
                                    json_string(node_config_item(r->o.config, option, i)->text));
    return list;
}

static void on_page(void *ctx, struct node_http_request *q, enum node_http_kind kind,
                    const char *path, struct td_bytes body)
{
    struct run *r = ctx;
    struct node_ops_view view;
    struct node_ops_text text = {0};
    const char *type = "text/plain";
    const bool dashboard = node_config_boolean(r->o.config, NODE_OPT_OPS_DASHBOARD);
    if (dashboard && kind == NODE_HTTP_POST && strcmp(path, "/rpc") == 0) {
        node_rpc_request(&r->dashboard_port, q, kind, path, body);
        return;
    }
    if (kind != NODE_HTTP_GET) {
        node_http_reply(q, 405, type, td_bytes_of_text("this port answers GET only\n"));
        return;
    }
    if (dashboard && strcmp(path, "/dashboard.json") == 0) {
        run_reply_json(q, json_pack("{s:o, s:O*}", "tokens", run_json_list(r, NODE_OPT_OPS_TOKENS),
                                    "signatures", r->o.page_files.signatures));
        return;
    }
    if ((dashboard && run_earnings(r, q, path)) || run_portal(r, q, path))
        return;
    fill(r, &view);
    int status = node_ops_page(&text, &view, path, dashboard,
                               node_config_boolean(r->o.config, NODE_OPT_OPS_METRICS), &type);
    if (text.failed)
        node_http_reply(q, 500, "text/plain", td_bytes_of_text("no memory for this page\n"));
    else
        node_http_reply(q, status, type, td_bytes_of(text.data, text.len));
    free(text.data);
}

static void on_closed(void *ctx, uint64_t conn)
{
    (void)ctx;
    (void)conn;
}

bool run_ops(struct run *r, FILE *err)
{
    const char *text = node_config_text(r->o.config, NODE_OPT_OPS_LISTEN);
    char host[P2P_HOST_BYTES_MAX + 1u], why[160] = "";
    struct node_http_options o = {.base = r->base,
                                  .host = host,
                                  .max_conns = r->descriptors.ops_conns,
                                  .max_body_bytes = REQUEST_BYTES_MAX,
                                  .hosts = r->ops_hosts,
                                  .host_count =
                                      run_texts(r, r->ops_hosts, NODE_OPT_OPS_ALLOWED_HOSTS),
                                  .log = r->o.log,
                                  .ctx = r,
                                  .request = on_page,
                                  .closed = on_closed};
    if (p2p_socket_parse(text, host, &o.port) && node_http_new(&r->ops, &o, why) == TD_OK) {
        const size_t first =
            node_config_boolean(r->o.config, NODE_OPT_OPS_TRACES) ? 0 : EXECUTING_METHODS;
        r->dashboard_port = (struct node_rpc_port){r->rpc, r->ops, DASHBOARD_METHODS + first};
        return true;
    }
    fprintf(err, "tandem start: ops.listen = \"%s\": %s\n", text, why);
    return false;
}
