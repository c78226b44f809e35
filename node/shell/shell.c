#include "node/shell/shell.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/secret.h"
#include "chain/blocks/form.h"
#include "chain/blocks/oldest.h"
#include "home/home.h"
#include "node/mempool/arrival.h"
#include "node/shell/absence.h"
#include "node/shell/backlog.h"
#include "node/shell/early.h"
#include "node/shell/gossip.h"
#include "node/shell/opening.h"
#include "node/shell/pacing.h"
#include "node/shell/prune.h"
#include "node/shell/relaying.h"
#include "node/shell/remote.h"
#include "node/shell/snapshot.h"
#include "node/shell/sole.h"
#include "node/signer/halt.h"
#include "storage/vfs.h"

_Static_assert(P2P_PEERS_MAX <= BFT_PEERS_MAX, "every connection has a place in the core");

#define CATCHUP_US 250000
#define SIGCACHE_LOG_SETS 12u /* 8,192 signatures: 20 rounds of 128 validators */

int64_t shell_mono(const struct node_shell *s)
{
    return (int64_t)td_clock_mono_ns(&s->o.clock);
}

void shell_stop(struct node_shell *s, int exit_code, enum node_code code, const char *what,
                const char *hint)
{
    if (s->exit_code != 0)
        return;
    s->exit_code = exit_code;
    td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_ERROR,
                                                .mod = "node",
                                                .msg = what,
                                                .code = (uint16_t)code,
                                                .hint = hint});
    /* A break before the loop runs is forgotten when it begins; an exit is not. */
    event_base_loopexit(s->o.base, NULL);
    event_base_loopbreak(s->o.base);
}

/* Only from within the loop, where a break is not forgotten. */
void shell_again(struct node_shell *s, const char *why)
{
    if (s->exit_code != 0)
        return;
    s->exit_code = NODE_SHELL_AGAIN;
    TD_LOG(s->o.log, TD_LOG_INFO, "node", why, TD_LOG_U64("was", s->final));
    event_base_loopbreak(s->o.base);
}

void shell_no_memory(struct node_shell *s)
{
    shell_stop(s, NODE_EXIT_INTERNAL, NODE_T_MEMORY, "no memory left",
               "give the process more memory, then start again");
}

/* ---- stepping the core */

void shell_local_put(struct node_shell *s, struct shell_local *l)
{
    l->next = NULL;
    *s->local_end = l;
    s->local_end = &l->next;
}

static enum bft_verdict step_once(struct node_shell *s, struct bft_event *ev)
{
    ev->mono_ns = shell_mono(s);
    ev->wall_ms = shell_time_ms(s);
    s->stats.steps++;
    enum bft_verdict v = bft_step(s->replica, ev, s->fx);
    bft_view_get(s->replica, &s->view);
    shell_effects(s);
    shell_remote_stepped(s);
    shell_slots_stepped(s);
    return v;
}

/* The step that gets a signature asks at once for it to be kept, with all it stands on. */
static void given(struct node_shell *s, const struct shell_local *l)
{
    struct bft_signed m = l->u.msg;
    if (bft_guard_admit(&s->given, &m) == BFT_GUARD_OK)
        bft_guard_keep(&s->given, &m, l->parent_round);
}

static void local_event(struct node_shell *s, const struct shell_local *l)
{
    struct bft_event ev = {.kind = l->kind, .peer = BFT_NO_PEER};
    if (l->kind == BFT_EV_SIGNED) {
        given(s, l);
        ev.u.signed_msg = &l->u.msg;
    } else if (l->kind == BFT_EV_PAYLOAD_READY || l->kind == BFT_EV_ORIGIN_VERDICT) {
        ev.u.verdict.hash = l->u.verdict.hash;
        ev.u.verdict.valid = l->u.verdict.valid;
    } else if (l->kind == BFT_EV_PERSISTED) {
        ev.u.persist_id = l->u.persist_id;
    } else
        ev.u.built = l->u.built;
    step_once(s, &ev);
}

static void drain_local(struct node_shell *s)
{
    while (s->local_first != NULL && !s->halted && s->exit_code == 0) {
        struct shell_local *l = s->local_first;
        s->local_first = l->next;
        if (s->local_first == NULL)
            s->local_end = &s->local_first;
        local_event(s, l);
        free(l);
    }
    s->stepping = false;
    shell_sign_release(s);
    if (s->net != NULL)
        p2p_flush(s->net);
}

void shell_local_run(struct node_shell *s)
{
    if (s->stepping || s->local_first == NULL || s->replica == NULL)
        return;
    s->stepping = true;
    drain_local(s);
}

enum bft_verdict shell_step(struct node_shell *s, struct bft_event *ev)
{
    if (s->halted || s->exit_code != 0)
        return BFT_STALE;
    TD_ASSERT(!s->stepping);
    s->stepping = true;
    enum bft_verdict v = step_once(s, ev);
    drain_local(s);
    return v;
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    struct bft_event ev = {.kind = BFT_EV_TICK, .peer = BFT_NO_PEER};
    (void)fd;
    (void)what;
    shell_step(arg, &ev);
}

/* Logs the failure of a checkpoint, if there is one. */
static bool tell_failed_checkpoint(struct node_shell *s)
{
    struct store_error error;
    (void)snprintf(error.text, sizeof error.text, "%s", node_form_failure(s->chain));
    if (error.text[0] != '\0')
        shell_write_error(s, &error);
    return error.text[0] != '\0';
}

/* A failed checkpoint would stop the next block, but there may be none. */
static void stop_if_checkpoint_failed(struct node_shell *s)
{
    struct node_state_stats stats;
    if (s->exit_code != 0 || !tell_failed_checkpoint(s))
        return;
    node_chain_state_stats(s->chain, &stats);
    shell_write_stop(s, stats.checkpoint_error == TD_E_CORRUPT);
}

/* An RPC call that meets a damaged page only fails, and its client may never tell. */
static void tell_damage(struct node_shell *s)
{
    struct store_error why;
    const uint64_t count = node_form_new_damage(s->chain, &why);
    if (count == 0)
        return;
    const struct td_log_field fields[] = {TD_LOG_STR("why", why.text), TD_LOG_U64("reads", count)};
    td_log_put(s->o.log, &(struct td_log_event){
                             .level = TD_LOG_ERROR,
                             .mod = "storage",
                             .msg = "a page of the state cannot be read",
                             .code = NODE_T_PAGE_DAMAGE,
                             .hint = "a block that needs it stops the node; see "
                                     "docs/operate/troubleshooting.md, \"Damaged database\"",
                             .fields = fields,
                             .field_count = 2});
}

static void on_catchup_timer(evutil_socket_t fd, short what, void *arg)
{
    struct node_shell *s = arg;
    (void)fd;
    (void)what;
    s->catchup = shell_catchup_now(s);
    tell_damage(s);
    stop_if_checkpoint_failed(s);
}

/* ---- connections */

static void peer_up(void *ctx, uint32_t peer, const struct p2p_peer_info *info)
{
    struct node_shell *s = ctx;
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++) /* its Status lists the newest of its key */
        if (s->peers[i].up && td_addr_eq(&s->peers[i].addr, &info->validator))
            shell_surplus_deliver(s, i);
    s->peers[peer] =
        (struct shell_peer){.up = true, .serial = ++s->peer_serial, .addr = info->validator};
    struct bft_event ev = {.kind = BFT_EV_PEER_UP, .peer = peer, .u.peer_addr = info->validator};
    shell_step(s, &ev);
    shell_opening_peer_up(s, peer);
}

static void peer_down(void *ctx, uint32_t peer)
{
    struct node_shell *s = ctx;
    shell_surplus_deliver(s, peer);
    s->peers[peer].up = false;
    struct bft_event ev = {.kind = BFT_EV_PEER_DOWN, .peer = peer};
    shell_step(s, &ev);
}

static bool is_member(void *ctx, const struct td_addr *validator)
{
    const struct node_shell *s = ctx;
    struct bft_sets sets;
    bft_sets_get(s->replica, &sets);
    return bft_set_find(sets.cur, validator) != BFT_NO_SIGNER ||
           (sets.next != NULL && bft_set_find(sets.next, validator) != BFT_NO_SIGNER) ||
           (sets.prev != NULL && bft_set_find(sets.prev, validator) != BFT_NO_SIGNER);
}

/* Questions are small and answered at a price: they count against the smaller quota. */
static enum p2p_class frame_class(uint8_t kind)
{
    if (kind == BFT_MSG_TX || kind == NODE_BUNDLE_KIND)
        return P2P_TX;
    return kind == BFT_MSG_BLOCKS || kind == BFT_MSG_BY_HASH || kind == NODE_RELAY_KIND ||
                   kind == NODE_SNAPSHOT_PART
               ? P2P_BLOCKS
               : P2P_CONSENSUS;
}

static size_t frame_bytes_max(uint8_t kind)
{
    size_t snapshot = node_snapshot_frame_max(kind);
    if (kind == NODE_RELAY_KIND)
        return NODE_RELAY_FRAME_MAX;
    if (kind == SHELL_ABSENT_KIND)
        return SHELL_ABSENT_BYTES;
    if (kind == BFT_SHARES_KIND)
        return SHELL_SHARES_BYTES_MAX;
    if (kind == NODE_BUNDLE_KIND)
        return NODE_BUNDLE_BYTES_MAX;
    return snapshot > 0 ? snapshot : bft_msg_bytes_max(kind);
}

/* ---- making one */

static bool read_account(struct node_shell *s, const struct td_addr *addr, struct exec_account *out)
{
    node_chain_lock(s->chain);
    const enum td_error err = node_chain_account(s->chain, addr, out);
    node_chain_unlock(s->chain);
    return err == TD_OK;
}

static bool has_code(void *self, const struct td_addr *addr)
{
    struct exec_account a;
    return read_account(self, addr, &a) && a.code_bytes > 0;
}

static bool account(void *self, const struct td_addr *addr, uint64_t *nonce,
                    struct exec_u256 *balance)
{
    struct exec_account a;
    if (!read_account(self, addr, &a))
        return false;
    *nonce = a.nonce;
    *balance = a.balance;
    return true;
}

static bool fail(struct node_shell_error *e, int exit_code, const char *what)
{
    if (e->text[0] == '\0')
        snprintf(e->text, sizeof e->text, "%s", what);
    e->exit_code = exit_code;
    return false;
}

static int exit_of(enum td_error err)
{
    switch (err) {
    case TD_E_BUSY:
        return NODE_EXIT_RUNNING;
    case TD_E_CORRUPT:
        return NODE_EXIT_CORRUPT;
    case TD_E_RANGE:
    case TD_E_UNSUPPORTED:
        return NODE_EXIT_CONFIG;
    case TD_E_NOTFOUND:
        return NODE_EXIT_NO_INPUT;
    case TD_OK:
    case TD_E_NOSPACE:
    case TD_E_TRUNCATED:
    case TD_E_MALFORMED:
    case TD_E_IO:
    case TD_E_EXISTS:
    case TD_E_NOMEM:
    case TD_E_SIGNATURE:
    case TD_E_LIMIT:
    case TD_E_CANCELLED:
        break;
    }
    return NODE_EXIT_IO;
}

/* Traces and state of earlier blocks go on over a restart; without them, too. */
static void load_past(struct node_shell *s)
{
    char path[4096];
    (void)snprintf(path, sizeof path, "%.4000s.past", s->o.database_path);
    (void)!node_chain_load_past(s->chain, path);
    (void)snprintf(path, sizeof path, "%.4000s" NODE_PAST_JOURNAL_SUFFIX, s->o.database_path);
    node_chain_keep_past(s->chain, path);
    if (node_chain_executed(s->chain) > 0)
        TD_LOG(s->o.log, TD_LOG_INFO, "node", "state of earlier blocks",
               TD_LOG_U64("from", node_chain_oldest(s->chain)));
}

struct migration {
    struct node_shell *s;
    uint64_t next_percent;
};

static void tell_migration(void *ctx, uint64_t done, uint64_t all)
{
    struct migration *m = ctx;
    const uint64_t percent = done >= all ? 100u : done * 100u / all;
    if (percent < m->next_percent && percent < 100u)
        return;
    m->next_percent = percent + 5u;
    TD_LOG(m->s->o.log, TD_LOG_INFO, "storage", "migrating the state to database version 2",
           TD_LOG_U64("percent", percent));
}

static struct node_chain_options chain_options(const struct node_shell *s)
{
    const struct node_genesis *g = s->o.genesis;
    return (struct node_chain_options){.genesis = g,
                                       .cache_bytes = s->o.cache_bytes,
                                       .keep_history = s->o.keep_history,
                                       .drop_history = s->o.drop_history,
                                       .keep_callees = s->o.keep_callees,
                                       .mempool_txs = s->o.mempool.max_txs,
                                       .pool = s->o.execution_pool,
                                       .archive = s->o.archive,
                                       .archive_runs = s->o.archive_runs,
                                       .paranoid = s->o.guest != NULL,
                                       .guest = s->o.guest,
                                       .archive_packs =
                                           g->block_interval_ms == 0 && s->o.block_gap_ns > 0};
}

static bool refuse_database(struct node_shell_error *e, enum td_error err,
                            const struct store_error *error)
{
    snprintf(e->text, sizeof e->text, "the chain database cannot be used: %.200s", error->text);
    return fail(e, exit_of(err), "");
}

static bool is_halted(const struct node_shell *s, struct node_shell_error *e)
{
    const int code = node_halt_check(s->o.guard_path, e->text, sizeof e->text);
    if (code != NODE_EXIT_OK)
        e->exit_code = code;
    return code != NODE_EXIT_OK;
}

/* It misses what the signer gives other nodes, so a key that is brought here must not sign by it.
 */
static enum td_error retire_copy(const struct node_shell *s, struct store_error *error)
{
    if (node_home_guard_check(s->o.guard_path, error) == TD_E_CANCELLED ||
        node_home_guard_set_retired(s->o.guard_path, true) == 0)
        return TD_OK;
    (void)snprintf(error->text, sizeof error->text, "%.120s cannot be marked as a copy: %s",
                   s->o.guard_path, strerror(errno));
    return TD_E_IO;
}

static bool open_stores(struct node_shell *s, struct node_shell_error *e)
{
    struct store_error error = {{0}};
    const struct node_genesis *g = s->o.genesis;
    const bool signs = !td_addr_is_zero(&s->self);
    const struct store_chain_options options = {.genesis = g->genesis_hash,
                                                .create = s->o.create,
                                                .background = true,
                                                .normal = s->o.sync_normal && !signs};
    if (is_halted(s, e))
        return false;
    if (signs) {
        struct store_guard_identity id = {.validator = s->self, .genesis = g->genesis_hash};
        enum td_error err = s->o.remote != NULL ? shell_remote_prepare(s, &error) : TD_OK;
        if (err == TD_OK)
            err = store_guard_open(&s->guard_file, s->o.guard_path, &id, &error);
        if (err == TD_OK)
            err = s->o.remote == NULL ? node_home_guard_check(s->o.guard_path, &error)
                                      : retire_copy(s, &error);
        if (err == TD_OK)
            err = store_guard_reserve(s->guard_file, &error);
        if (err != TD_OK) {
            snprintf(e->text, sizeof e->text, "the sign guard cannot be used: %.160s%s", error.text,
                     node_guard_advice(err));
            const bool halts = err == TD_E_CORRUPT || err == TD_E_CANCELLED;
            return fail(e, halts ? NODE_EXIT_SAFETY_HALT : exit_of(err), "");
        }
        if (!shell_era_guard(s, false, e))
            return false;
    }
    enum td_error err = node_snapshot_adopt(s->o.database_path, &error);
    if (err == TD_OK)
        err = store_chain_open(&s->database, s->o.database_path, &options, &error);
    if (err == TD_OK && s->guard_file != NULL)
        err = shell_redo_restore(s, &error);
    if (err == TD_OK)
        err = store_chain_reader_open(&s->reader, s->o.database_path, &g->genesis_hash, &error);
    if (err == TD_OK)
        err =
            store_chain_reader_open(&s->serve_reader, s->o.database_path, &g->genesis_hash, &error);
    if (err == TD_OK && s->o.page_log)
        err = shell_form_convert(s, &error);
    struct migration migration = {.s = s};
    struct node_chain_options chain = chain_options(s);
    chain.progress = tell_migration;
    chain.progress_ctx = &migration;
    chain.disk = shell_disk_waiter(s);
    if (err == TD_OK)
        err = node_chain_open(&s->chain, &chain, s->database, s->reader, &error);
    if (err != TD_OK)
        return refuse_database(e, err, &error);
    atomic_store(&s->reusable_bytes, store_chain_free_bytes(s->database));
    load_past(s);
    shell_form_advise(s, 0);
    return shell_era_database(s, e);
}

static bool find_history(struct node_shell *s, struct node_shell_error *e)
{
    struct node_history history;
    if (node_history_find(&history, s->o.genesis, s->reader, s->executed) != TD_OK)
        return fail(e, NODE_EXIT_IO, "the chain database cannot be read");
    s->lowest = history.header;
    atomic_store(&s->oldest, history.block > 1u ? history.block : 0);
    return true;
}

/* What a start from a snapshot leaves to do. */
static bool open_history(struct node_shell *s, struct node_shell_error *e)
{
    if (!find_history(s, e))
        return false;
    if (shell_archive_snapshot_batch(s))
        return true;
    snprintf(e->text, sizeof e->text, "%.200s: the snapshot's batch cannot be written",
             s->o.archive);
    return fail(e, NODE_EXIT_IO, "");
}

static bool make_memory(struct node_shell *s, struct node_shell_error *e)
{
    uint64_t secret[2];
    td_secret_random(secret, sizeof secret);
    node_table_init(&s->blocks, secret[0]);
    node_table_init(&s->payloads, secret[0]);
    s->fx = malloc(sizeof *s->fx);
    s->scratch = malloc(BFT_SIG_CHECKS_MAX * sizeof *s->scratch);
    s->final_hash = calloc(NODE_BLOCKS_MAX, sizeof *s->final_hash);
    s->built_hashes = malloc(TD_TXS_PER_BLOCK_MAX * sizeof *s->built_hashes);
    s->built_entries = malloc(TD_TXS_PER_BLOCK_MAX * sizeof *s->built_entries);
    s->taken = malloc(TD_TXS_PER_BLOCK_MAX * sizeof *s->taken);
    s->cache_region = malloc(bft_sigcache_footprint(SIGCACHE_LOG_SETS));
    if (s->fx == NULL || s->scratch == NULL || s->final_hash == NULL || s->built_hashes == NULL ||
        s->built_entries == NULL || s->taken == NULL || s->cache_region == NULL)
        return fail(e, NODE_EXIT_INTERNAL, "no memory to start with");
    bft_sigcache_init(&s->cache, s->cache_region, SIGCACHE_LOG_SETS, secret[1]);
    s->final_hash[s->config.genesis.height % NODE_BLOCKS_MAX] = s->config.genesis_hash;
    s->native_per_gas_milli = 4000; /* what transfers cost beyond being looked at */
    return true;
}

static bool make_pool(struct node_shell *s, struct node_shell_error *e)
{
    struct node_mempool_options m = s->o.mempool;
    m.chain_id = s->o.genesis->params.chain_id;
    m.block_gas = s->o.genesis->params.gas_limit;
    m.payload_bytes = s->o.genesis->payload_bytes_max;
    m.base_fee_min = s->o.genesis->params.base_fee_min;
    m.tx_native_max = s->o.genesis->params.prices.tx_native_max;
    m.native_per_gas = s->o.genesis->params.prices.native_per_gas;
    m.version = exec_cursor_version(node_chain_cursor(s->chain)); /* no other thread runs yet */
    m.block_native = m.version == 1 ? shell_block_native(&s->o.genesis->params) : 0;
    m.accounts_self = s;
    m.account = account;
    m.has_code = has_code;
    s->mempool = node_mempool_new(&m);
    if (s->mempool != NULL)
        node_mempool_set_base_fee(s->mempool, &node_chain_cursor(s->chain)->base_fee, 0);
    return s->mempool != NULL || fail(e, NODE_EXIT_INTERNAL, "no memory for the mempool");
}

static bool make_threads(struct node_shell *s, struct node_shell_error *e)
{
    s->mailbox = node_mailbox_new(s->o.base);
    if (s->mailbox != NULL) {
        s->verify = node_thread_new(s->mailbox, "verify", s, shell_verify_run);
        s->signer = node_thread_new(s->mailbox, "signer", s, shell_guard_run);
        s->writer = node_thread_new(s->mailbox, "writer", s, shell_writer_run);
        s->exec = node_thread_new(s->mailbox, "exec", s, shell_exec_run);
        s->serve = node_thread_new(s->mailbox, "serve", s, shell_serve_run);
        s->tx = node_thread_new(s->mailbox, "tx", s, shell_tx_run);
    }
    s->timer = evtimer_new(s->o.base, on_timer, s);
    s->fetch_timer = evtimer_new(s->o.base, shell_fetch_tick, s);
    s->flush_timer = evtimer_new(s->o.base, shell_flush_tick, s);
    s->sign_timer = evtimer_new(s->o.base, shell_sign_tick, s);
    s->make_timer = evtimer_new(s->o.base, shell_make_tick, s);
    s->tx_timer = evtimer_new(s->o.base, shell_tx_tick, s);
    s->table_timer = evtimer_new(s->o.base, shell_table_tick, s);
    s->catchup_timer = event_new(s->o.base, -1, EV_PERSIST, on_catchup_timer, s);
    if (s->o.l1 != NULL)
        s->l1_timer = event_new(s->o.base, -1, EV_PERSIST, shell_l1_tick, s);
    if ((s->o.l1 != NULL && s->l1_timer == NULL) || s->verify == NULL || s->signer == NULL ||
        s->flush_timer == NULL || s->sign_timer == NULL || s->make_timer == NULL ||
        s->writer == NULL || s->exec == NULL || s->serve == NULL || s->tx == NULL ||
        !shell_relay_start(s) || !shell_remote_start(s) || s->timer == NULL ||
        s->tx_timer == NULL || s->table_timer == NULL || s->fetch_timer == NULL ||
        s->catchup_timer == NULL || !shell_gossip_new(s) || !shell_opening_new(s))
        return fail(e, NODE_EXIT_INTERNAL, "the system refuses threads or descriptors");
    return true;
}

static void count_round_trip(void *shell, uint64_t ns)
{
    struct node_shell *s = shell;
    node_histogram_observe(&s->stats.rtt_seconds, ns);
}

static bool listen_peers(struct node_shell *s, struct node_shell_error *e)
{
    struct p2p_net_options n = s->o.net;
    char why[160] = "";
    n.base = s->o.base;
    n.secp = s->o.secp;
    n.chain = (struct p2p_chain){.chain_id = s->o.genesis->params.chain_id,
                                 .genesis = s->o.genesis->genesis_hash};
    n.frame_bytes_max = frame_bytes_max;
    n.frame_class = frame_class;
    n.is_member = is_member;
    n.log = s->o.log;
    const struct p2p_net_events events = {s, peer_up, peer_down, shell_frame};
    enum td_error err = p2p_net_new(&s->net, &n, &events, why);
    if (err == TD_OK) {
        p2p_net_time_round_trips(s->net, count_round_trip);
        return true;
    }
    snprintf(e->text, sizeof e->text, "%s", why);
    return fail(e, err == TD_E_BUSY ? NODE_EXIT_UNAVAILABLE : NODE_EXIT_CONFIG, "cannot listen");
}

static void configure(struct node_shell *s)
{
    if (s->o.key != NULL) {
        struct td_secp_pub pub;
        td_secp_key_pub(s->o.secp, &pub, s->o.key);
        td_secp_pub_addr(s->o.secp, &s->self, &pub);
    } else if (s->o.remote != NULL) { /* zero until the signer has told it */
        (void)node_signer_address_read(&s->self, s->o.remote->address_path);
    }
    node_genesis_bft(s->o.genesis, &s->config, &s->self);
    s->verify_ctx = (struct bft_verify_ctx){.domain = &s->config.domain,
                                            .genesis_hash = s->config.genesis_hash,
                                            .validators_max = s->config.validators_max};
    shell_era_configure(s);
    s->config.sole_waits = true;
    s->config.envelope_version = BFT_ENVELOPE_VERSION;
}

static void begin(struct node_shell *s)
{
    struct bft_event ev = {.kind = BFT_EV_START, .peer = BFT_NO_PEER};
    shell_epoch_keys(s);
    bft_view_get(s->replica, &s->view);
    s->final_version = s->view.version;
    shell_clock_start(s);
    shell_step(s, &ev);
    shell_sole_look(s);
    s->catchup = shell_catchup_now(s);
    event_add(s->catchup_timer, &(struct timeval){.tv_usec = CATCHUP_US});
    shell_upgrade_look(s);
    shell_exec_next(s);
    if (s->l1_timer != NULL)
        event_add(s->l1_timer, &(struct timeval){.tv_usec = SHELL_L1_TICK_MS * 1000});
}

/* `self` NULL: as the options say. */
static struct node_shell *make_shell(const struct node_shell_options *options,
                                     const struct td_addr *self, struct node_shell_error *error)
{
    struct node_shell *s = calloc(1, sizeof *s);
    *error = (struct node_shell_error){.exit_code = NODE_EXIT_INTERNAL};
    if (s == NULL) {
        fail(error, NODE_EXIT_INTERNAL, "no memory to start with");
        return NULL;
    }
    s->o = *options;
    s->local_end = &s->local_first;
    s->in_end = &s->in_first;
    s->sign_end = &s->sign_first;
    s->write_end = &s->write_first;
    if (self != NULL)
        s->self = *self;
    configure(s);
    return s;
}

/* After a failed read, neither a finding of damage nor a row that seemed absent can be believed. */
static bool read_state(struct node_shell *s, struct node_shell_error *e)
{
    const uint64_t failed_reads = store_failed_reads();
    const bool good =
        open_stores(s, e) && make_pool(s, e) && shell_restore(s, e) && open_history(s, e);
    if (store_failed_reads() == failed_reads)
        return good;
    (void)snprintf(e->text, sizeof e->text, "the databases cannot be used: " STORE_READ_FAILED);
    return fail(e, NODE_EXIT_IO, "");
}

struct node_shell *node_shell_new(const struct node_shell_options *options,
                                  struct node_shell_error *error)
{
    struct node_shell *s = make_shell(options, NULL, error);
    if (s == NULL)
        return NULL;
    /* The core steps once the sockets are there: what it sends at start goes to who connects. */
    if (make_memory(s, error) && read_state(s, error) && make_threads(s, error) &&
        listen_peers(s, error) &&
        (shell_snapshots_new(s) ||
         fail(error, NODE_EXIT_IO, "cannot open the database for snapshots")) &&
        (shell_absence_new(s) || fail(error, NODE_EXIT_INTERNAL, "no memory to start with")) &&
        ((shell_pacer_new(s) && shell_sole_new(s) && shell_backlog_new(s)) ||
         fail(error, NODE_EXIT_INTERNAL, "no memory to start with")) &&
        (shell_prune_new(s) || fail(error, NODE_EXIT_IO, "cannot open the database for pruning"))) {
        begin(s);
        return s;
    }
    node_shell_free(s);
    return NULL;
}

static void stop_threads(struct node_shell *s)
{
    s->halted = true;
    atomic_store(&s->closing, true);
    shell_remote_free(s);
    if (s->net != NULL) {
        shell_gossip_flush(s);
        p2p_flush(s->net);
        p2p_net_free(s->net);
    }
    s->net = NULL;
    node_thread_stop(s->verify, 0);
    shell_tx_release(s);
    node_thread_stop(s->tx, 0);
    shell_relay_stop(s);
    shell_opening_stop(s);
    node_thread_stop(s->serve, 0);
    node_thread_stop(s->exec, 0);
    node_thread_stop(s->signer, 1);
    if (s->writer != NULL)
        shell_write_flush(s);
    node_thread_stop(s->writer, 1);
    shell_snapshots_stop(s);
    shell_prune_stop(s);
    node_mailbox_free(s->mailbox);
}

static void close_chain(struct node_shell *s)
{
    if (s->chain != NULL && s->stats.storage_error == NULL) /* it may have failed during the stop */
        (void)tell_failed_checkpoint(s);
    node_chain_close(s->chain);
}

void node_shell_free(struct node_shell *s)
{
    if (s == NULL)
        return;
    stop_threads(s);
    shell_inbound_clear(s);
    shell_payloads_free(s);
    shell_redo_free(s);
    shell_early_free(s);
    shell_relay_free(s);
    shell_opening_free(s);
    shell_absence_free(s);
    shell_pacer_free(s);
    shell_sole_free(s);
    shell_gossip_free(s);
    while (s->local_first != NULL) {
        struct shell_local *l = s->local_first;
        s->local_first = l->next;
        free(l);
    }
    struct event *const timers[] = {s->timer,      s->fetch_timer, s->flush_timer,
                                    s->sign_timer, s->make_timer,  s->l1_timer,
                                    s->tx_timer,   s->table_timer, s->catchup_timer};
    for (size_t i = 0; i < sizeof timers / sizeof timers[0]; i++)
        if (timers[i] != NULL)
            event_free(timers[i]);
    node_mempool_free(s->mempool);
    shell_snapshots_free(s);
    shell_prune_free(s);
    close_chain(s);
    store_chain_reader_close(s->reader);
    store_chain_reader_close(s->serve_reader);
    store_chain_close(s->database);
    store_guard_close(s->guard_file);
    free(s->backlog);
    free(s->region);
    free(s->fx);
    free(s->scratch);
    free(s->final_hash);
    free(s->built_hashes);
    free(s->built_entries);
    free(s->taken);
    free(s->cache_region);
    free(s);
}

/* ---- checking the files of one */

static bool check_stores(struct node_shell *s, bool in_use, struct node_shell_error *e)
{
    const struct store_guard_identity id = {s->self, s->o.genesis->genesis_hash};
    const struct node_chain_options chain = chain_options(s);
    struct store_error error;
    if (is_halted(s, e))
        return false;
    if (!in_use && !td_addr_is_zero(&s->self) &&
        store_guard_inspect(&s->guard_file, s->o.guard_path, &id, &error) == TD_OK &&
        !shell_era_guard(s, true, e))
        return false;
    const enum td_error err = node_chain_check(&chain, s->reader, in_use, &error);
    if (err != TD_OK && err != TD_E_CANCELLED)
        return refuse_database(e, err, &error);
    if (!shell_era_database(s, e))
        return false;
    return in_use || (shell_restore(s, e) && find_history(s, e));
}

bool node_shell_check(const struct node_shell_options *options, struct store_chain_reader *reader,
                      const struct td_addr *signer, bool in_use, struct node_shell_error *error)
{
    struct node_shell *s = make_shell(options, signer, error);
    if (s == NULL)
        return false;
    s->reader = reader;
    const bool good = make_memory(s, error) && check_stores(s, in_use, error);
    s->reader = NULL;
    node_shell_free(s);
    return good;
}

/* ---- looking at one */

int node_shell_exit_code(const struct node_shell *s)
{
    return s->exit_code;
}

struct node_chain *node_shell_chain(struct node_shell *s)
{
    return s->chain;
}

struct node_mempool *node_shell_mempool(struct node_shell *s)
{
    return s->mempool;
}

struct p2p_net *node_shell_net(struct node_shell *s)
{
    return s->net;
}

const char *node_shell_database(const struct node_shell *s)
{
    return s->o.database_path;
}

uint64_t node_shell_head(const struct node_shell *s)
{
    return atomic_load(&((struct node_shell *)(uintptr_t)s)->head);
}

uint64_t node_shell_oldest(const struct node_shell *s)
{
    return atomic_load(&((struct node_shell *)(uintptr_t)s)->oldest);
}

void node_shell_status(const struct node_shell *s, struct node_shell_status *out)
{
    *out = s->stats;
    out->view = s->view;
    out->head = node_shell_head(s);
    out->oldest = node_shell_oldest(s);
    out->history_gone = shell_history_gone(s);
    out->lacks_next_set = !td_hash_is_zero(&s->l1_set);
    out->head_ts_ms = s->head_ts_ms;
    if (shell_disk_full(s))
        out->storage_error = "the disk is full; it signs again once there is space";
    else if (shell_disk_behind(s))
        out->storage_error = "the disk is too slow for the chain; the node waits for it";
    shell_remote_status(s, out);
    out->start_error = shell_sole_obstacle(s);
    out->payloads_held = s->payloads.count;
    out->inbox_refused = s->inbox.refused != 0;
    shell_catchup_status(s, out);
    shell_clock_status(s, out);
    shell_opening_status(s, &out->envelopes);
}

uint32_t node_shell_validators(const struct node_shell *s, struct node_shell_validator *out,
                               uint32_t cap)
{
    const struct bft_set *set = s->verify_ctx.sets.cur;
    uint32_t n = set == NULL ? 0 : set->count;
    for (uint32_t i = 0; i < n && i < cap; i++) {
        out[i] = (struct node_shell_validator){.addr = set->v[i].addr,
                                               .stake = set->v[i].stake,
                                               .evidence = s->evidence_of[i],
                                               .slots = s->slots_of[i],
                                               .self = td_addr_eq(&set->v[i].addr, &s->self)};
        out[i].online = out[i].self;
        out[i].last_vote_round = out[i].self ? s->view.last_voted : 0;
    }
    for (uint32_t p = 0; n > 0 && p < BFT_PEERS_MAX; p++) {
        const uint16_t i = s->peers[p].up ? bft_set_find(set, &s->peers[p].addr) : BFT_NO_SIGNER;
        if (i == BFT_NO_SIGNER || i >= cap)
            continue;
        struct p2p_peer_info info;
        out[i].online = true;
        out[i].last_vote_round = s->peers[p].last_vote_round;
        if (p2p_peer_info(s->net, p, &info))
            out[i].rtt_ns = info.rtt_ns;
    }
    return n;
}
