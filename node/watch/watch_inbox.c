/* The watcher's reading of the inbox.
 *
 * The contract counts its requests, and events carry their index.  So the count at the final head
 * says whether there is anything to read, and an eth_getLogs that leaves events out is found out.
 * Blocks without a request that the chain still needs are passed without reading them.
 *
 *     settled           position ──▶          ◀── end              head
 *        ├─────────────────┼───────── the next request? ──┼─────────────┤
 *
 * A request that is missing is searched from both ends: forward from where reading stopped, if that
 * is known, and backward from the head, never past the contract's deployment.  Where the endpoints
 * keep old state, the count at older blocks bisects the range.  watch_internal.h draws the states.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/codes.h"
#include "l1/calls/entries.h"
#include "node/watch/watch_internal.h"

/* Without a request to read, eth_getLogs is still tried every so many blocks: an endpoint that
 * refuses it should be noticed before a deposit waits for it. */
#define TEST_BLOCKS 4u
/* A lagging backend cuts its answers within this many blocks of the final head. */
#define RECENT_BLOCKS 256u
/* One step of a long search in so many rereads those blocks. */
#define ROUND_STEPS 16u
/* Bisection takes two requests a step: it pays from this many pages on. */
#define BISECT_PAGES 8u
#define RETRY_FIRST_MS 500u
#define RETRY_MOST_MS 16000u
/* A search that found nothing is repeated after this long for each of its steps, so that an
 * endpoint that hides events costs a bounded number of requests a day.  Meanwhile only the newest
 * blocks are searched. */
#define RETRY_STEP_MS 2000u
#define RETRY_SEARCH_MOST_MS 600000u
/* After so many searches in vain, and rarely again, one doubts that the request is after `settled`.
 */
#define DOUBT_AFTER 7u
#define DOUBT_EVERY 128u
#define STORE_MS 60000u

static uint64_t min_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t next_index(void *ctx)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    const uint64_t next = w->next;
    pthread_mutex_unlock(&w->mutex);
    return next;
}

/* Not for every entry that the chain takes: each time, a page is read again. */
static bool has_room(struct node_l1_watch *w)
{
    pthread_mutex_lock(&w->mutex);
    const bool room = w->next - w->first <= WATCH_ENTRIES_MAX - WATCH_ENTRIES_MAX / 4u;
    pthread_mutex_unlock(&w->mutex);
    return room;
}

uint64_t watch_inbox_missing(struct node_l1_watch *w)
{
    const uint64_t next = next_index(w);
    return w->count_exact && w->count > next && has_room(w) ? w->count - next : 0;
}

/* ---- events */

static bool index_of(const struct l1_log *log, uint64_t *out)
{
    struct abi_chain_requested_event e;
    if (!abi_chain_requested_event(&e, log))
        return false;
    *out = e.index;
    return true;
}

static bool entry_of(struct watch_entry *out, uint64_t index, const struct l1_log *log)
{
    struct td_bytes entry;
    if (!node_l1_entry_of(&entry, index, log))
        return false;
    out->bytes = (uint8_t *)(uintptr_t)entry.ptr;
    out->len = entry.len;
    return true;
}

/* Takes `e`.  False: there is no room. */
static bool keep_entry(struct node_l1_watch *w, uint64_t index, struct watch_entry e)
{
    pthread_mutex_lock(&w->mutex);
    const bool useless = index < w->next;
    const bool kept = index == w->next && w->next - w->first < WATCH_ENTRIES_MAX;
    if (kept) {
        w->entries[index % WATCH_ENTRIES_MAX] = e;
        w->next++;
    }
    pthread_mutex_unlock(&w->mutex);
    if (!kept)
        free(e.bytes);
    return kept || useless;
}

static bool take(void *ctx, struct l1_logs *events, const struct l1_position *after)
{
    struct node_l1_watch *w = ctx;
    struct l1_head block = w->inputs.head;
    struct watch_entry e;
    struct l1_log log;
    uint64_t index;
    (void)after;
    while (l1_logs_next(events, &log)) {
        if (!index_of(&log, &index) || index < next_index(w))
            continue;
        w->gap = index > next_index(w);
        if (w->gap ||
            (block.number != log.block &&
             l1_rpc_block(w->config.rpc, log.block, &block) != TD_OK) ||
            !entry_of(&e, index, &log))
            return false;
        pthread_mutex_lock(&w->mutex);
        node_l1_op_hashes_add(&w->op_hashes, td_bytes_of(e.bytes, e.len), &block.hash, log.index);
        pthread_mutex_unlock(&w->mutex);
        e.time = block.time;
        e.at = w->settled = (struct l1_position){block.number, block.parent};
        if (!keep_entry(w, index, e))
            return false;
    }
    return true;
}

/* ---- the search */

/* A new lower bound; next_state says whether it is read at once. */
static void seek(struct node_l1_watch *w, uint64_t block)
{
    w->inputs.config.position = (struct l1_position){.next = block};
    w->inputs.in_parts = false;
    w->search.state = WATCH_SEARCH_FORWARD;
}

static uint64_t floor_of(const struct node_l1_watch *w)
{
    return w->inputs.config.position.next;
}

/* The stored position counts if the chain has not gone back behind it, and L1 is still the same. */
static enum td_error try_stored(struct node_l1_watch *w, uint64_t wanted)
{
    const struct l1_position *at = &w->stored.at;
    struct l1_head block;
    if (!w->stored_untried || w->settled.next > 0 || wanted < w->stored.index)
        return TD_OK;
    enum td_error err = l1_rpc_block(w->config.rpc, at->next - 1u, &block);
    const enum l1_cause cause = l1_rpc_cause(w->config.rpc);
    if (err != TD_OK && (cause == L1_CAUSE_BUSY || cause == L1_CAUSE_UNREACHABLE))
        return err;
    if (err == TD_OK && td_hash_eq(&block.hash, &at->last))
        w->settled = *at;
    w->stored_untried = false;
    return TD_OK;
}

/* Leaves IDLE.  Every second search goes another way: without state, for which some endpoints
 * answer as if it were empty when they lack it, and by index in the first block, which a silently
 * cut list never gets through. */
static void begin_search(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    const bool other_way = s->full % 2u == 1;
    uint64_t floor = s->full % DOUBT_EVERY == DOUBT_AFTER ? 0 : w->settled.next;
    s->top = w->counted_at.number;
    s->end = s->top + 1u;
    s->recent = s->turn = s->steps = 0;
    s->bisects = !other_way;
    s->confined = watch_now_ms(w) < s->full_ms && s->end > floor + RECENT_BLOCKS;
    if (s->confined)
        floor = s->end - RECENT_BLOCKS;
    seek(w, floor);
    s->state = floor > 0 ? WATCH_SEARCH_FORWARD : WATCH_SEARCH_BACKWARD;
    w->inputs.in_parts = floor > 0 && other_way && !s->confined;
}

/* The proxy's constructor emits it. */
static bool is_deployment(const struct l1_log *log)
{
    struct abi_chain_initialized_event e;
    return abi_chain_initialized_event(&e, log) && e.version == 1;
}

/* Narrows the search by the events of blocks from .. end - 1.  Where those have the request, an
 * earlier one or the deployment, reading goes on forward from there. */
static enum td_error scan(struct node_l1_watch *w, uint64_t from, uint64_t end)
{
    struct watch_search *s = &w->search;
    struct l1_logs events;
    struct l1_log log;
    enum td_error err = l1_rpc_logs_of(w->config.rpc, &w->config.contract, from, end - 1u,
                                       &w->inputs.config.filter, &events);
    if (err != TD_OK) {
        l1_range_failed(&w->inputs.range, (uint32_t)(end - from), err == TD_E_LIMIT);
        return err;
    }
    l1_range_served(&w->inputs.range, (uint32_t)(end - from));
    if (end == s->end)
        s->end = from;
    while (l1_logs_next(&events, &log)) {
        uint64_t index = UINT64_MAX;
        const bool earlier = index_of(&log, &index) ? index < s->wanted : is_deployment(&log);
        if (index == s->wanted || (earlier && log.block > floor_of(w))) {
            seek(w, log.block);
            s->end = end;
            s->turn = 0;
        }
    }
    l1_logs_free(&events);
    return TD_OK;
}

/* A block with more events than an answer holds: it has the request, or is passed. */
static enum td_error scan_crowded(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    struct l1_logs events;
    struct l1_log log;
    enum td_error err = l1_rpc_logs_numbered(w->config.rpc, &w->config.contract, s->end - 1u,
                                             &w->inputs.config.numbered, s->wanted, 1, &events);
    if (err == TD_OK && l1_logs_next(&events, &log)) {
        seek(w, s->end - 1u);
        w->inputs.in_parts = true;
    } else if (err == TD_OK) {
        s->end--;
    }
    l1_logs_free(&events);
    return err;
}

static enum td_error read_backward(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    const uint64_t blocks = l1_range_next(&w->inputs.range, s->end - floor_of(w));
    enum td_error err = scan(w, s->end - blocks, s->end);
    if (err != TD_E_LIMIT)
        return err;
    s->turn--; /* the same again, narrower */
    return blocks > 1 ? TD_OK : scan_crowded(w);
}

/* The blocks below the head once more, a page at a time and round and round. */
static void scan_recent(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    if (s->recent >= min_of(RECENT_BLOCKS, s->top))
        s->recent = 0;
    const uint64_t end = s->top + 1u - s->recent;
    const uint64_t blocks = l1_range_next(&w->inputs.range, min_of(RECENT_BLOCKS, end));
    if (scan(w, end - blocks, end) == TD_OK)
        s->recent += blocks;
}

/* Whether the same request may work later. */
static bool passes(const struct node_l1_watch *w, enum td_error err)
{
    const enum l1_cause cause = l1_rpc_cause(w->config.rpc);
    return err == TD_E_BUSY || cause == L1_CAUSE_BUSY || cause == L1_CAUSE_UNREACHABLE ||
           cause == L1_CAUSE_BEHIND;
}

/* Blocks at the position may be pruned while those of the request are not: after a failure the
 * search goes on from the other end. */
static enum td_error step_forward(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    const uint64_t from = floor_of(w);
    bool more;
    enum td_error err = l1_inputs_read(&w->inputs, &more);
    if (err == TD_OK && floor_of(w) == from)
        s->turn--; /* the same again, narrower */
    if (err == TD_OK || w->gap || l1_rpc_cause(w->config.rpc) == L1_CAUSE_BUSY)
        return err;
    s->state = WATCH_SEARCH_BACKWARD;
    w->inputs.in_parts = false;
    if (passes(w, err))
        return err;
    l1_range_init(&w->inputs.range);
    return TD_E_BUSY;
}

/* Without a lower bound the distance from the head doubles, so that no needlessly old block is
 * asked for.  Any failure ends the bisection: it only saves time. */
static void bisect(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    const uint64_t half = (s->end - floor_of(w)) / 2u, back = s->top + 1u - s->end;
    const uint64_t number =
        s->end - 1u - (s->state == WATCH_SEARCH_BACKWARD ? min_of(half, back) : half);
    struct bft_origin origin;
    struct l1_head block;
    s->bisects = l1_rpc_block(w->config.rpc, number, &block) == TD_OK &&
                 watch_read_origin(w, &block, &origin) == TD_OK &&
                 (!w->silent || s->failures == 0); /* silence may mean pruned */
    if (s->bisects && origin.deposit_count > s->wanted)
        s->end = number + 1u;
    else if (s->bisects)
        seek(w, number + 1u);
}

static uint64_t pages_left(const struct node_l1_watch *w)
{
    return (w->search.end - floor_of(w)) / w->inputs.range.blocks;
}

/* Once the newest page is behind, a turn may go to the recent blocks or to bisection instead of the
 * next page.  True: this one did. */
static bool take_shortcut(struct node_l1_watch *w, uint32_t turn)
{
    const struct watch_search *s = &w->search;
    if (s->end > s->top)
        return false;
    if (turn % ROUND_STEPS == ROUND_STEPS - 1u)
        scan_recent(w);
    else if (s->bisects && pages_left(w) >= BISECT_PAGES)
        bisect(w);
    else
        return false;
    return true;
}

static enum td_error step_both_ends(struct node_l1_watch *w, uint32_t turn)
{
    if (take_shortcut(w, turn))
        return TD_OK;
    return turn % 2u == 0 ? step_forward(w) : read_backward(w);
}

static enum td_error step_backward(struct node_l1_watch *w, uint32_t turn)
{
    return take_shortcut(w, turn) ? TD_OK : read_backward(w);
}

/* Between FORWARD and BOTH_ENDS.  A request that was just located has turn 0. */
static enum watch_search_state next_state(const struct node_l1_watch *w)
{
    const struct watch_search *s = &w->search;
    if (s->state == WATCH_SEARCH_BACKWARD)
        return s->state;
    const bool near = s->turn == 0 || pages_left(w) == 0 || w->inputs.in_parts;
    return near ? WATCH_SEARCH_FORWARD : WATCH_SEARCH_BOTH_ENDS;
}

static enum td_error search_step(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    TD_ASSERT(s->state != WATCH_SEARCH_IDLE);
    s->state = next_state(w);
    const uint32_t turn = s->turn++;
    s->steps++;
    switch (s->state) {
    case WATCH_SEARCH_FORWARD:
        return step_forward(w);
    case WATCH_SEARCH_BOTH_ENDS:
        return step_both_ends(w, turn);
    case WATCH_SEARCH_BACKWARD:
        return step_backward(w, turn);
    case WATCH_SEARCH_IDLE:
        break;
    }
    return TD_OK;
}

static void retry_later(struct node_l1_watch *w, uint32_t tries)
{
    w->search.again_ms =
        watch_now_ms(w) + min_of((uint64_t)RETRY_FIRST_MS << min_of(tries, 8), RETRY_MOST_MS);
}

static void report_missing(struct node_l1_watch *w, const char *how)
{
    if (w->count_exact)
        watch_held_up(w, WATCH_INBOX, "missing_logs",
                      "use an endpoint that has all logs since the contract's deployment",
                      "inbox: the event of request %" PRIu64 " %s", w->search.wanted, how);
}

static void end_search(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    s->state = WATCH_SEARCH_IDLE;
    if (!s->confined && s->full++ > 0)
        s->full_ms =
            watch_now_ms(w) + min_of((uint64_t)s->steps * RETRY_STEP_MS, RETRY_SEARCH_MOST_MS);
    retry_later(w, s->failures++);
}

/* A request was found.  After a whole page the search for the next one begins behind it. */
static void continue_search(struct node_l1_watch *w, bool whole)
{
    const uint64_t floor = floor_of(w);
    const bool in_parts = w->inputs.in_parts;
    w->search = (struct watch_search){.wanted = next_index(w)};
    w->logs_tested = w->counted_at.number;
    watch_outcome(w, WATCH_INBOX, TD_OK);
    if (!whole)
        return;
    begin_search(w);
    seek(w, floor);
    w->inputs.in_parts = in_parts;
}

/* True: there is more to do at once. */
static bool search(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    enum td_error err = try_stored(w, s->wanted);
    if (err == TD_OK && s->state == WATCH_SEARCH_IDLE)
        begin_search(w);
    w->gap = false;
    if (err == TD_OK && floor_of(w) < s->end)
        err = search_step(w);
    if (next_index(w) != s->wanted) {
        continue_search(w, err == TD_OK && s->state != WATCH_SEARCH_BACKWARD);
        return true;
    }
    if (err == TD_OK && floor_of(w) < s->end) {
        if (s->failures == 0 && s->errors == 0)
            report_missing(w, "is still being searched for");
        s->errors = 0;
        return true;
    }
    if (err == TD_OK || w->gap) {
        if (!s->confined)
            report_missing(w, "is not among the endpoints' logs");
        end_search(w);
        return false;
    }
    watch_outcome(w, WATCH_INBOX, err);
    if (passes(w, err)) {
        retry_later(w, s->errors++);
    } else {
        l1_range_init(&w->inputs.range);
        end_search(w);
    }
    return false;
}

/* ---- nothing is missing */

static void test_logs(struct node_l1_watch *w)
{
    const uint64_t head = w->counted_at.number;
    struct l1_logs events;
    if (w->logs_tested > 0 && head < w->logs_tested + TEST_BLOCKS)
        return;
    enum td_error err = l1_rpc_logs_numbered(w->config.rpc, &w->config.contract, head,
                                             &w->inputs.config.numbered, w->count, 1, &events);
    l1_logs_free(&events);
    watch_outcome(w, WATCH_INBOX, err);
    if (err == TD_OK) {
        w->logs_tested = head;
        w->search.errors = 0;
    } else {
        retry_later(w, w->search.errors++);
    }
}

bool watch_inbox_step(struct node_l1_watch *w)
{
    struct watch_search *s = &w->search;
    pthread_mutex_lock(&w->mutex);
    const bool known = w->consumed_known;
    const uint64_t next = w->next;
    pthread_mutex_unlock(&w->mutex);
    if (!known || w->counted_at.number == 0)
        return false;
    if (next != s->wanted) { /* the chain has taken what others found */
        *s = (struct watch_search){.wanted = next};
        watch_outcome(w, WATCH_INBOX, TD_OK);
    }
    const bool due = watch_now_ms(w) >= s->again_ms;
    if (next >= w->count) {
        if (!w->count_silent)
            w->settled = (struct l1_position){w->counted_at.number + 1u, w->counted_at.hash};
        s->state = WATCH_SEARCH_IDLE;
        if (due)
            test_logs(w);
        return false;
    }
    return due && has_room(w) && search(w);
}

/* ---- the stored position */

void watch_inbox_store(struct node_l1_watch *w, bool now)
{
    pthread_mutex_lock(&w->mutex);
    const struct node_l1_position at = {
        w->first, w->first < w->next ? w->entries[w->first % WATCH_ENTRIES_MAX].at : w->settled};
    pthread_mutex_unlock(&w->mutex);
    if (w->path[0] == '\0' || at.at.next == 0 || w->inputs.contradicted ||
        (at.index == w->stored.index && at.at.next == w->stored.at.next) ||
        (!now && watch_now_ms(w) < w->stored_ms))
        return;
    w->stored_ms = watch_now_ms(w) + STORE_MS;
    const bool failed = node_l1_position_write(w->path, &w->config.contract, &at) != 0;
    if (!failed) {
        w->stored = at;
    } else if (!w->store_failed) {
        const struct td_log_field fields[] = {TD_LOG_STR("why", strerror(errno)),
                                              TD_LOG_STR("path", w->path)};
        td_log_put(w->config.log,
                   &(struct td_log_event){.level = TD_LOG_WARN,
                                          .mod = "l1",
                                          .msg = "cannot store the L1 position",
                                          .code = NODE_T_L1_POSITION,
                                          .hint = "check the disk and the folder's permissions",
                                          .fields = fields,
                                          .field_count = 2});
    }
    w->store_failed = failed;
}

void watch_inbox_init(struct node_l1_watch *w)
{
    const struct td_hash requested = l1_abi_id(&ABI_CHAIN_REQUESTED_EVENT);
    /* The contract's other events carry whole chunks of data. */
    const struct l1_log_filter filter = {
        .event_count = 2, .events = {requested, l1_abi_id(&ABI_CHAIN_INITIALIZED_EVENT)}};
    l1_inputs_init(&w->inputs, &(struct l1_inputs_config){.rpc = w->config.rpc,
                                                          .final = w->config.final,
                                                          .contract = w->config.contract,
                                                          .filter = filter,
                                                          .take = take,
                                                          .numbered = requested,
                                                          .next_number = next_index,
                                                          .ctx = w});
    if (w->path[0] != '\0')
        node_l1_position_read(&w->stored, w->path, &w->config.contract);
    w->stored_untried = w->stored.at.next > 0;
}
