/* Prometheus text exposition format 0.0.4. */
#include <inttypes.h>

#include "base/core/hex.h"
#include "node/ops/ops_internal.h"

static void head(struct node_ops_text *t, const char *name, const char *type, const char *help)
{
    node_ops_print(t, "# HELP tandem_%s %s\n# TYPE tandem_%s %s\n", name, help, name, type);
}

void node_ops_family(struct node_ops_text *t, const char *name, const char *type, const char *help)
{
    head(t, name, type, help);
}

static void one(struct node_ops_text *t, const char *name, const char *type, const char *help,
                uint64_t value)
{
    head(t, name, type, help);
    node_ops_print(t, "tandem_%s %" PRIu64 "\n", name, value);
}

static void seconds(struct node_ops_text *t, const char *name, const char *help, int64_t ns)
{
    head(t, name, "gauge", help);
    node_ops_print(t, "tandem_%s ", name);
    node_ops_seconds(t, ns);
    node_ops_append(t, "\n", 1);
}

static void sample(struct node_ops_text *t, const char *name, const char *label, const char *value,
                   uint64_t number)
{
    node_ops_print(t, "tandem_%s{%s=", name, label);
    node_ops_label(t, value);
    node_ops_print(t, "} %" PRIu64 "\n", number);
}

static void labelled(struct node_ops_text *t, const char *name, const char *type, const char *label,
                     const char *help, const struct node_ops_counts *counts)
{
    if (counts->count == 0)
        return;
    head(t, name, type, help);
    for (uint32_t i = 0; i < counts->count; i++)
        sample(t, name, label, counts->items[i].label, counts->items[i].value);
}

/* `label` NULL: none. */
static void series(struct node_ops_text *t, const char *name, const char *label, const char *value,
                   const struct node_histogram *h)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i <= NODE_HISTOGRAM_BUCKETS; i++) {
        bool last = i == NODE_HISTOGRAM_BUCKETS;
        sum = last ? h->count : sum + h->bucket[i];
        node_ops_print(t, "tandem_%s_bucket{", name);
        if (label != NULL) {
            node_ops_print(t, "%s=", label);
            node_ops_label(t, value);
            node_ops_append(t, ",", 1);
        }
        node_ops_append(t, "le=\"", 4);
        if (last)
            node_ops_append(t, "+Inf", 4);
        else
            node_ops_seconds(t, (int64_t)node_histogram_bounds_ns[i]);
        node_ops_print(t, "\"} %" PRIu64 "\n", sum);
    }
    for (uint32_t i = 0; i < 2; i++) {
        node_ops_print(t, "tandem_%s%s", name, i == 0 ? "_sum" : "_count");
        if (label != NULL) {
            node_ops_print(t, "{%s=", label);
            node_ops_label(t, value);
            node_ops_append(t, "}", 1);
        }
        node_ops_append(t, " ", 1);
        if (i == 0) {
            node_ops_print(t, "%" PRIu64 ".%09" PRIu64 "\n", h->sum_ns / 1000000000u,
                           h->sum_ns % 1000000000u);
        } else {
            node_ops_print(t, "%" PRIu64 "\n", h->count);
        }
    }
}

static void histogram(struct node_ops_text *t, const char *name, const char *help,
                      const struct node_histogram *h)
{
    if (h == NULL)
        return;
    head(t, name, "histogram", help);
    series(t, name, NULL, NULL, h);
}

static void chain(struct node_ops_text *t, const struct node_ops_view *v)
{
    struct node_ops_count rounds[] = {{"certificate", v->core.rounds_entered_qc},
                                      {"timeout", v->core.rounds_entered_tc}};
    struct node_component_health parts[NODE_COMPONENT_COUNT];
    one(t, "head_height", "gauge", "Newest block that is final by quorum and executed here.",
        v->latest);
    one(t, "highest_known_height", "gauge", "Newest block that is certified or that peers confirm.",
        v->highest_known);
    one(t, "syncing", "gauge", "1: this node has not executed up to a head that peers confirm.",
        v->sync != NODE_SYNC_CURRENT);
    one(t, "ready", "gauge", "1: /readyz answers 200.", node_ops_health(v, parts) < NODE_NOT_READY);
    one(t, "final_height", "gauge", "Newest block that is final by quorum, executed here or not.",
        v->core.final_height);
    one(t, "finalized_height", "gauge",
        "What the tag finalized names: its L1 block is finalized (genesis without L1).",
        v->finalized);
    seconds(t, "head_age_seconds", "Time since the newest block.",
            (int64_t)(v->head_age_ns < INT64_MAX ? v->head_age_ns : INT64_MAX));
    one(t, "protocol_version", "gauge", "Protocol version of the newest final block.",
        v->core.version);
    one(t, "upgrade_ready", "gauge", "1: this node is ready for the next protocol version.",
        v->upgrade == NODE_UPGRADE_READY);
    one(t, "round", "gauge", "Round of consensus within the epoch.", v->core.round);
    labelled(t, "round_changes_total", "counter", "reason", "Rounds entered, and by what.",
             &(struct node_ops_counts){rounds, 2});
    one(t, "rounds_skipped_total", "counter",
        "Rounds given up at once, since their leader was not heard.", v->core.rounds_skipped);
    histogram(t, "commit_latency_seconds", "From proposal to final.", v->commit_latency);
    labelled(t, "proposals_total", "counter", "result", "Proposals seen or made.", &v->proposals);
    labelled(t, "votes_total", "counter", "result", "Votes seen or cast.", &v->votes);
    one(t, "missed_leader_slots_total", "counter", "Own turns to propose that brought no block.",
        v->missed_leader_slots);
    one(t, "equivocations_seen_total", "counter", "Proofs that a validator signed twice.",
        v->equivocations_seen);
    if (!v->remote_signer)
        return;
    one(t, "remote_signer_attached", "gauge", "1: the remote signer serves this node.",
        v->signer_attached);
    one(t, "remote_signer_losses_total", "counter", "Attachments to the remote signer that ended.",
        v->signer_losses);
}

static void network(struct node_ops_text *t, const struct node_ops_view *v)
{
    struct node_ops_online on;
    uint64_t out = 0;
    node_ops_online(v, &on);
    for (uint32_t i = 0; i < v->peer_count; i++)
        out += v->peers[i].outgoing ? 1u : 0u;
    one(t, "validators_online", "gauge", "Validators connected, this one included.", on.count);
    one(t, "quorum_single_key", "gauge", "1: one key alone certifies blocks.", on.single_key);
    head(t, "quorum_margin", "gauge",
         "Stake online above what a quorum needs; below 0 blocks stop.");
    if (on.stake >= v->quorum_stake)
        node_ops_print(t, "tandem_quorum_margin %" PRIu64 "\n", on.stake - v->quorum_stake);
    else
        node_ops_print(t, "tandem_quorum_margin -%" PRIu64 "\n", v->quorum_stake - on.stake);
    one(t, "quorum_margin_max", "gauge", "That margin while all validators are online.",
        on.stake_all > v->quorum_stake ? on.stake_all - v->quorum_stake : 0);
    struct node_ops_count peers[] = {{"in", v->peer_count - out}, {"out", out}};
    labelled(t, "peers", "gauge", "dir", "Connections to other nodes.",
             &(struct node_ops_counts){peers, 2});
    struct node_ops_count bytes[] = {{"in", v->p2p_bytes_in}, {"out", v->p2p_bytes_out}};
    labelled(t, "p2p_bytes_total", "counter", "dir", "Bytes exchanged with other nodes.",
             &(struct node_ops_counts){bytes, 2});
    labelled(t, "p2p_frames_rejected_total", "counter", "reason", "Frames of peers turned away.",
             &v->frames_rejected);
    labelled(t, "p2p_relay_silence_seconds", "gauge", "relay",
             "Time without a peer or a health check from this address of p2p.relays.",
             &v->relay_silence_s);
    labelled(t, "relay_proposals_total", "counter", "result",
             "Big proposals: cut into shards here, or whole again from shards of others.",
             &v->relay_proposals);
    labelled(t, "relay_shards_total", "counter", "result",
             "Shards of big proposals: passed on, or what became of those that came.",
             &v->relay_shards);
    histogram(t, "p2p_rtt_seconds", "Round trips to peers.", v->p2p_rtt);
}

static const char *refusal_label(uint32_t verdict)
{
    static const char *const labels[NODE_MEMPOOL_COUNT] = {
        [NODE_MEMPOOL_KNOWN] = "known",
        [NODE_MEMPOOL_NONCE_LOW] = "nonce_low",
        [NODE_MEMPOOL_NONCE_FAR] = "nonce_far",
        [NODE_MEMPOOL_UNDERPRICED] = "underpriced",
        [NODE_MEMPOOL_REPLACE_UNDERPRICED] = "replace_underpriced",
        [NODE_MEMPOOL_FUNDS] = "funds",
        [NODE_MEMPOOL_GAS] = "gas",
        [NODE_MEMPOOL_GAS_CAP] = "gas_cap",
        [NODE_MEMPOOL_SIZE] = "size",
        [NODE_MEMPOOL_ACCOUNT_LIMIT] = "account_limit",
        [NODE_MEMPOOL_HELD] = "held",
        [NODE_MEMPOOL_PAUSED] = "l1_lag",
        [NODE_MEMPOOL_FULL] = "full",
        [NODE_MEMPOOL_NOMEM] = "no_memory",
        [NODE_MEMPOOL_UNREADABLE] = "state_unreadable",
    };
    return labels[verdict];
}

static void transactions(struct node_ops_text *t, const struct node_ops_view *v)
{
    struct node_ops_count refused[NODE_MEMPOOL_COUNT];
    uint32_t n = 0;
    for (uint32_t i = 0; i < NODE_MEMPOOL_COUNT; i++)
        if (refusal_label(i) != NULL)
            refused[n++] = (struct node_ops_count){refusal_label(i), v->mempool.refused[i]};
    one(t, "mempool_txs", "gauge", "Transactions that wait.", v->mempool.txs);
    one(t, "mempool_bytes", "gauge", "Memory that they take.", v->mempool.bytes);
    labelled(t, "tx_rejected_total", "counter", "reason", "Transactions the mempool turned away.",
             &(struct node_ops_counts){refused, n});
    histogram(t, "exec_seconds", "Execution of a block.", v->exec);
    one(t, "gas_used_total", "counter", "Gas of executed blocks.", v->gas_used);
}

static void inversions(struct node_ops_text *t, const struct node_ops_view *v)
{
    char leader[TD_ADDR_TEXT_BYTES];
    if (!v->by_arrival || v->validator_count == 0)
        return;
    head(t, "order_inversions_total", "counter",
         "Transactions that overtook one that had waited here for more than two deltas.");
    for (uint32_t i = 0; i < v->validator_count; i++) {
        td_addr_print(leader, &v->validators[i].addr);
        sample(t, "order_inversions_total", "leader", leader, v->validators[i].order_inversions);
    }
}

static void machine(struct node_ops_text *t, const struct node_ops_view *v)
{
    histogram(t, "db_fsync_seconds", "Commits of the chain database.", v->db_fsync);
    one(t, "db_size_bytes", "gauge", "Size of the chain database, with its page log.", v->db_bytes);
    one(t, "db_oldest_block", "gauge", "Oldest block kept in full; 0: all since genesis.",
        v->oldest);
    one(t, "state_leaves", "gauge", "Accounts and slots in the state tree.", v->state_leaves);
    one(t, "off_chain_open", "gauge", "1: off-chain storage can be used.", v->off_chain_open);
    one(t, "off_chain_missing", "gauge", "1: this node lacks the off-chain storage.",
        v->off_chain_missing);
    one(t, "state_oldest_block", "gauge", "Oldest block whose state can be read.", v->state_oldest);
    one(t, "state_cache_bytes", "gauge", "Pages and codes in the cache.", v->state_cache_bytes);
    one(t, "state_cache_hits_total", "counter", "Reads that the cache answered.", v->state_hits);
    one(t, "state_cache_misses_total", "counter", "Pages and codes read from the database.",
        v->state_misses);
    one(t, "state_read_errors_total", "counter", "Reads of the state that failed.",
        v->state_errors);
    one(t, "state_checkpoints_total", "counter", "Checkpoints appended to the page log.",
        v->checkpoints);
    one(t, "state_checkpoint_waits_total", "counter", "Checkpoints that execution waited for.",
        v->checkpoint_waits);
    one(t, "db_mended_total", "counter", "Damaged blocks on disk that peers made whole again.",
        v->rows_mended);
    if (v->disk_known)
        one(t, "disk_free_bytes", "gauge", "Left for the chain database or its page log.",
            v->disk_free_bytes);
    if (v->clock_known)
        seconds(t, "clock_skew_seconds", "Others' clocks against this one; above 0: it is behind.",
                v->clock_skew_ns);
    one(t, "clock_doubted", "gauge", "1: a sole sequencer doubts its clock; /healthz says why.",
        v->clock_problem != NULL);
    labelled(t, "sign_refused_total", "counter", "reason", "Signatures that the guard refused.",
             &v->sign_refused);
    labelled(t, "fault_active", "gauge", "kind", "Faults injected (development only).", &v->faults);
}

static void rpc(struct node_ops_text *t, const struct node_ops_view *v)
{
    if (v->rpc_count > 0)
        head(t, "rpc_request_seconds", "histogram", "JSON-RPC requests.");
    for (uint32_t i = 0; i < v->rpc_count; i++)
        series(t, "rpc_request_seconds", "method", v->rpc[i].name, v->rpc[i].seconds);
    labelled(t, "rpc_errors_total", "counter", "code", "JSON-RPC errors answered.", &v->rpc_errors);
}

static void l1(struct node_ops_text *t, const struct node_ops_l1 *v)
{
    if (v->looked) {
        one(t, "l1_head_height", "gauge", "L1's newest block.", v->head);
        one(t, "l1_final_height", "gauge", "L1's newest block that counts as finalized.", v->final);
        seconds(t, "l1_head_age_seconds", "Since L1's newest block, as far as it was seen.",
                (int64_t)(v->head_age_ns < INT64_MAX ? v->head_age_ns : INT64_MAX));
        head(t, "l1_fee_gwei", "gauge", "What a unit of L1's gas costs now.");
        node_ops_print(t, "tandem_l1_fee_gwei ");
        node_ops_seconds(t, (int64_t)(v->fee_wei < INT64_MAX ? v->fee_wei : INT64_MAX));
        node_ops_append(t, "\n", 1);
    }
    one(t, "l1_waiting", "gauge", "What is to be sent to L1 and has no nonce yet.", v->waiting);
    one(t, "l1_refused", "gauge", "Of that, what L1 would revert as things stand.", v->refused);
    one(t, "l1_inflight", "gauge", "Nonces that are sent and not finalized.", v->unfinal);
    one(t, "l1_reorgs_total", "counter", "Transactions that lost their block.", v->reorgs);
    one(t, "l1_fee_bumps_total", "counter", "Transactions replaced with higher fees.", v->raised);
    one(t, "l1_rejected_total", "counter", "Transactions sent that no endpoint took.", v->rejected);
    if (v->balance_known) {
        head(t, "l1_balance_ether", "gauge", "Balance of the account that sends to L1.");
        node_ops_print(t, "tandem_l1_balance_ether %" PRIu64 ".%09" PRIu64 "\n",
                       v->balance_gwei / 1000000000u, v->balance_gwei % 1000000000u);
    }
    labelled(t, "l1_submit_total", "counter", "result", "What became of what was to be sent.",
             &v->finished);
    if (v->endpoint_count > 0)
        head(t, "l1_endpoint_troubles_total", "counter", "Answers of L1's nodes that were none.");
    for (uint32_t i = 0; i < v->endpoint_count; i++)
        for (uint32_t k = 0; k < v->endpoints[i].troubles.count; k++) {
            const struct node_ops_count *c = &v->endpoints[i].troubles.items[k];
            node_ops_print(t, "tandem_l1_endpoint_troubles_total{endpoint=");
            node_ops_label(t, v->endpoints[i].name);
            node_ops_print(t, ",reason=");
            node_ops_label(t, c->label);
            node_ops_print(t, "} %" PRIu64 "\n", c->value);
        }
}

static void milliseconds(struct node_ops_text *t, const char *name, const char *help, uint64_t ms)
{
    seconds(t, name, help, ms < INT64_MAX / 1000000 ? (int64_t)ms * 1000000 : INT64_MAX);
}

static void reading(struct node_ops_text *t, const struct node_l1_reading *r)
{
    one(t, "l1_read_height", "gauge", "Newest finalized block of L1 that this node has read.",
        r->block);
    one(t, "l1_read_blocked", "gauge", "1: this node cannot read L1; /healthz says why.",
        r->cause != NULL);
    one(t, "l1_inbox_missing", "gauge", "Requests on L1 whose events this node has not found yet.",
        r->missing);
    if (r->endpoint_count > 0)
        head(t, "l1_endpoint_up", "gauge", "1: the endpoint answered the node's last request.");
    for (uint32_t i = 0; i < r->endpoint_count; i++)
        sample(t, "l1_endpoint_up", "endpoint", r->endpoints[i].name,
               r->endpoints[i].cause == NULL);
}

static void requests_of(struct node_ops_text *t, const char *process, const char *endpoint,
                        uint64_t count)
{
    node_ops_print(t, "tandem_l1_requests_total{process=\"%s\",endpoint=", process);
    node_ops_label(t, endpoint);
    node_ops_print(t, "} %" PRIu64 "\n", count);
}

static void l1_requests(struct node_ops_text *t, const struct node_ops_view *v)
{
    const uint32_t readers = v->reading != NULL ? v->reading->endpoint_count : 0;
    const uint32_t senders = v->l1 != NULL ? v->l1->endpoint_count : 0;
    if (readers + senders > 0)
        head(t, "l1_requests_total", "counter", "JSON-RPC requests to L1.");
    for (uint32_t i = 0; i < readers; i++)
        requests_of(t, "start", v->reading->endpoints[i].name, v->reading->endpoints[i].requests);
    for (uint32_t i = 0; i < senders; i++)
        requests_of(t, "settle", v->l1->endpoints[i].name, v->l1->endpoints[i].requests);
}

static void money(struct node_ops_text *t, const struct node_money *m)
{
    if (m->has_earned)
        node_ops_ether(t, "earned_ether", "This validator's share of the fees.", m->earned);
    if (!m->has_refunds)
        return;
    node_ops_ether(t, "refund_uncovered_ether",
                   "What commits have cost that fees have not covered.", m->uncovered);
    node_ops_ether(t, "refund_credit_ether", "Refunds that can be claimed.", m->credit);
    one(t, "commits_not_refunded", "gauge", "1: they could be; `tandem status` says how.",
        m->not_refunded[0] != '\0');
}

static void settlement(struct node_ops_text *t, const struct node_ops_view *v)
{
    const struct node_ops_settling *s = v->settling;
    char problem[NODE_REASON_BYTES];
    one(t, "l1_settle_blocked", "gauge", "1: settlement is held up; /healthz says why.",
        node_ops_settle_problem(s, problem));
    one(t, "fault_stands", "gauge", "1: a fault stands on some chain of this deployment.",
        s->fault_stands);
    one(t, "batch_unprovable", "gauge", "1: the guest cannot prove a committed batch.",
        s->unprovable[0] != '\0');
    one(t, "da_fallback", "gauge", "1: a validium's committee is absent, and data goes to L1.",
        s->data_fallback[0] != '\0');
    one(t, "da_fallback_batches_total", "counter", "Batches that this node sent there.",
        s->data_fallbacks);
    one(t, "wrap_fallbacks_total", "counter", "Pairing proofs that a hash proof replaced.",
        s->wrap_fallbacks);
    one(t, "l1_budget_overruns_total", "counter", "Deadlines that the daily budget yielded to.",
        s->budget_overruns);
    one(t, "l1_budget_until_seconds", "gauge", "Unix time up to which that budget is spent.",
        s->budget_until_s);
    one(t, "prover_queue_blocks", "gauge", "Committed blocks that have no proof yet.",
        s->committed > s->proven ? s->committed - s->proven : 0);
    one(t, "proof_delay_seconds", "gauge", "How long the next proof has been due; 0: it is not.",
        node_ops_proof_delay_s(s));
    one(t, "l1_batch_lag", "gauge", "Batches that have ended and are not committed.", s->batch_lag);
    money(t, &s->money);
}

static void backlog(struct node_ops_text *t, const struct node_ops_view *v)
{
    const struct node_backlog *b = &v->backlog;
    one(t, "committed_height", "gauge", "Newest block that L1 has under a quorum's signatures.",
        b->committed);
    one(t, "safe_height", "gauge", "Newest block that L1 has accepted by quorum and proof.",
        v->safe);
    one(t, "proof_lag_blocks", "gauge", "Final blocks whose proof L1 has not accepted.",
        v->latest > v->safe ? v->latest - v->safe : 0);
    one(t, "proof_lag_units", "gauge", "Native units of those blocks.", b->unproven_units);
    one(t, "mempool_paused", "gauge", "1: L1 is so far behind that no transactions are taken.",
        b->paused);
    one(t, "backlog_tip_wei", "gauge", "The tip a gas that leaders ask while proofs are behind.",
        b->tip);
    one(t, "backlog_blocked", "gauge", "1: transactions wait for proofs; /status says why.",
        b->state != NODE_BACKLOG_OPEN);
    if (!b->known)
        return;
    one(t, "backlog_units", "gauge", "Native units without a proof in L1's finalized block.",
        b->units);
    one(t, "backlog_bound_units", "gauge", "Above so many, transactions wait; 0: no bound.",
        b->bound);
    one(t, "proving_capacity", "gauge", "Native units a second; 0: the chain has named none.",
        b->capacity);
}

static void envelopes(struct node_ops_text *t, const struct node_envelopes *e)
{
    static const char *const STATES[] = {
        [NODE_OFFER_VERSION] = "old_version", [NODE_OFFER_UNKNOWN] = "unknown",
        [NODE_OFFER_FEW_KEYS] = "few_keys",   [NODE_OFFER_CONCENTRATED] = "concentrated",
        [NODE_OFFER_LAPSED] = "lapsed",       [NODE_OFFER_OPEN] = "on"};
    const struct node_ops_count outcomes[] = {
        {"opened", e->opened}, {"void", e->voided}, {"lapsed", e->lapsed}};
    head(t, "encryption", "gauge", "1 for the state of the encrypted mempool: on, or why not.");
    for (uint32_t i = 0; i <= NODE_OFFER_OPEN; i++)
        sample(t, "encryption", "state", STATES[i], i == e->offer);
    labelled(t, "envelopes_total", "counter", "outcome", "Envelopes that were due.",
             &(struct node_ops_counts){outcomes, 3});
    one(t, "envelopes_due", "gauge", "Envelopes that the next block must open.", e->due);
    one(t, "envelope_key_faulty", "gauge", "1: this validator lacks its registered envelope key.",
        e->key == NODE_OWN_KEY_DIFFERS || e->key == NODE_OWN_KEY_UNREADABLE || e->key_replaced);
    if (td_addr_is_zero(&e->payer))
        return;
    one(t, "payer_held_txs", "gauge", "Transactions from /encrypted without a receipt.", e->held);
    one(t, "payer_dropped_total", "counter", "Those that were given up.", e->dropped);
    one(t, "payer_blocked", "gauge", "1: the last envelope could not be sent.",
        e->payer_error != NULL);
}

static void address_index(struct node_ops_text *t, const struct node_ops_index *x)
{
    one(t, "address_index_oldest_block", "gauge", "The oldest block that searches cover.",
        x->first);
    one(t, "address_index_height", "gauge", "The newest one.", x->last);
    one(t, "address_index_bytes", "gauge", "Its files.", x->bytes);
    one(t, "address_index_behind", "gauge", "1: it has failed or is catching up.",
        x->problem != NULL);
}

void node_ops_metrics(struct node_ops_text *t, const struct node_ops_view *v)
{
    head(t, "build_info", "gauge", "Always 1; the labels say what runs.");
    node_ops_print(t, "tandem_build_info{version=");
    node_ops_label(t, v->version);
    node_ops_print(t, ",commit=");
    node_ops_label(t, v->commit);
    node_ops_print(t, "} 1\n");
    head(t, "chain_info", "gauge", "Always 1; the label says which chain the node serves.");
    node_ops_print(t, "tandem_chain_info{chain_id=\"%" PRIu64 "\"} 1\n", v->chain_id);
    chain(t, v);
    node_ops_duty_metrics(t, v);
    network(t, v);
    envelopes(t, &v->envelopes);
    transactions(t, v);
    inversions(t, v);
    if (v->has_l1 || v->settling != NULL)
        backlog(t, v);
    machine(t, v);
    rpc(t, v);
    if (v->index.on)
        address_index(t, &v->index);
    if (v->lookup.on) {
        one(t, "lookup_index_bytes", "gauge", "The files that find transactions and logs.",
            v->lookup.bytes);
        one(t, "lookup_index_behind", "gauge", "1: it has failed or is derived again.",
            v->lookup.problem != NULL);
    }
    if (v->settling != NULL)
        settlement(t, v);
    if (v->l1 != NULL)
        l1(t, v->l1);
    if (v->has_l1) {
        one(t, "l1_origin_height", "gauge", "The L1 block that the newest block names.", v->origin);
        milliseconds(t, "l1_origin_age_seconds",
                     "Time since the L1 origin advanced; blocks are empty from 14400 on.",
                     v->origin_age_ms);
    }
    if (v->reading != NULL)
        reading(t, v->reading);
    if (v->standing != NULL)
        node_ops_standing_metrics(t, v->standing);
    l1_requests(t, v);
}
