#include "chain/batch/due.h"

#include "base/core/assert.h"
#include "executor/inbox.h"

#define DAY_S UINT64_C(86400)
/* Of `within_s`, a batch takes one such part, and sending its proof half of one. */
#define BATCH_PARTS 6u
/* A local network may have the long batches of a production genesis file. */
#define PROMPT_BATCH_S 600u
/* The least that a chain can name with the default nativePerGas. */
#define CAPACITY_ASSUMED UINT64_C(640000)

/* In this time a peer has seen a proof on L1, and has said that it needs none any more. */
#define NOTICE_S 60u

static const struct node_due NEVER = {.at_s = NODE_DUE_NEVER};

static const struct {
    const char *name, *text;
} REASONS[NODE_DUE_REASONS] = {
    [NODE_DUE_AT_ONCE] = {"at_once", "each batch is proven at once"},
    [NODE_DUE_EMPTY] = {"empty", "empty batches wait as long as is safe"},
    [NODE_DUE_TRANSACTION] = {"transaction", "a transaction waits"},
    [NODE_DUE_QUOTA] = {"quota", "a transaction waits, and the day's urgent proofs are used up"},
    [NODE_DUE_MESSAGE] = {"message", "a withdrawal or a transfer to another chain waits"},
    [NODE_DUE_FORCED] = {"forced", "a forced transaction waits"},
    [NODE_DUE_SNAPSHOT] = {"snapshot", "a validator that began from a snapshot waits for it"},
    [NODE_DUE_FEES] = {"fees", "the fees pay for it"},
    [NODE_DUE_AGE] = {"age", "a batch has waited as long as it may"},
    [NODE_DUE_BLOCKS] = {"blocks", "the node would stop taking transactions (max_lag_blocks)"},
    [NODE_DUE_UNITS] = {"units", "unproven work would soon hold up transactions"},
    [NODE_DUE_REQUEST] = {"request", "a request from L1 would become overdue"},
    [NODE_DUE_ESCAPE] = {"escape", "an escape round is open, or the era is closed"},
};

const char *node_due_name(enum node_due_reason reason)
{
    TD_ASSERT(reason < NODE_DUE_REASONS);
    return REASONS[reason].name;
}

const char *node_due_text(enum node_due_reason reason)
{
    TD_ASSERT(reason < NODE_DUE_REASONS);
    return REASONS[reason].text;
}

enum node_demand node_demand_of_request(uint8_t kind)
{
    return kind == EXEC_INBOX_FEE_FLOOR                         ? NODE_DEMAND_NONE
           : kind == EXEC_INBOX_RAW || kind == EXEC_INBOX_SPEND ? NODE_DEMAND_FORCED
                                                                : NODE_DEMAND_USER;
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t less(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

/* ---- the quota */

static void spend(struct node_quota *q, uint64_t now_s)
{
    if (now_s / DAY_S > q->day)
        *q = (struct node_quota){.day = now_s / DAY_S};
    q->used++;
}

static uint64_t quota_from(const struct node_quota *q, uint64_t per_day)
{
    return per_day == 0 ? NODE_DUE_NEVER : q->used < per_day ? 0 : (q->day + 1u) * DAY_S;
}

/* ---- batches */

uint64_t node_due_batch_s(uint64_t within_s)
{
    return within_s != 0 ? within_s / BATCH_PARTS : PROMPT_BATCH_S;
}

static bool is_young(const struct node_open_batch *b, uint64_t within_s)
{
    return b->last_s < b->first_s + node_due_batch_s(within_s);
}

bool node_due_ends_batch(const struct node_open_batch *b, const struct node_quota *ends,
                         uint64_t within_s, uint64_t urgent_per_day)
{
    if (!is_young(b, within_s))
        return b->demand != NODE_DEMAND_NONE;
    return within_s != 0 && b->demand >= NODE_DEMAND_FORCED &&
           quota_from(ends, urgent_per_day) <= b->last_s;
}

void node_due_count_batch(struct node_quota *ends, const struct node_open_batch *b,
                          uint64_t within_s)
{
    if (b->demand >= NODE_DEMAND_FORCED && is_young(b, within_s))
        spend(ends, b->last_s);
}

/* ---- proofs */

void node_unproven_init(struct node_unproven *u, uint64_t first)
{
    *u = (struct node_unproven){
        .first = first, .end = first, .user = NEVER, .urgent = NEVER, .paid = NEVER, .full = NEVER};
}

/* Keeps the earlier of the two, and *due if they are equal. */
static void advance(struct node_due *due, uint64_t at_s, enum node_due_reason reason,
                    uint64_t batch)
{
    if (at_s < due->at_s)
        *due = (struct node_due){.at_s = at_s, .reason = reason, .batch = batch};
}

/* Whether one more batch like the last would use half of a limit.  The other half is for what the
 * chain adds while the proof is made. */
static bool nears(uint64_t sum, uint64_t last, uint64_t limit)
{
    return limit != 0 && sum + last > limit / 2u;
}

void node_unproven_add(struct node_unproven *u, const struct node_due_policy *p,
                       const struct node_due_batch *b)
{
    const uint64_t number = u->end++;
    if (number == u->first) {
        u->first_s = b->first_s;
        u->ended_s = b->last_s;
    }
    u->blocks += b->blocks;
    u->units += u->last_units = b->units;
    if (__builtin_add_overflow(u->fees_wei, b->fees_wei, &u->fees_wei))
        u->fees_wei = UINT64_MAX;
    /* A transaction that came any earlier would have ended the batch sooner. */
    if (b->demand != NODE_DEMAND_NONE && u->user.at_s == NODE_DUE_NEVER) {
        const uint64_t span_s = later(node_due_batch_s(p->within_s), p->batch_min_s);
        u->user_since_s = later(b->first_s, less(b->last_s, span_s));
        advance(&u->user, b->last_s, NODE_DUE_TRANSACTION, number);
    }
    if (b->demand >= NODE_DEMAND_FORCED)
        advance(&u->urgent, b->last_s,
                b->demand == NODE_DEMAND_MESSAGE ? NODE_DUE_MESSAGE : NODE_DUE_FORCED, number);
    if (b->fees_wei > 0 && u->fees_wei / 2u >= b->proof_wei) /* the prover gets half */
        advance(&u->paid, b->last_s, NODE_DUE_FEES, number);
    if (nears(u->blocks, b->blocks, p->blocks_max))
        advance(&u->full, b->last_s, NODE_DUE_BLOCKS, u->first);
    if (nears(u->units, b->units, p->units_max))
        advance(&u->full, b->last_s, NODE_DUE_UNITS, u->first);
}

void node_due_note_claim(struct node_due_l1 *l1, bool is_lacking, uint64_t proof_s, uint64_t now_s)
{
    if (is_lacking && now_s >= proof_s + NOTICE_S)
        l1->lacked_s = proof_s + NOTICE_S;
}

/* The time that provers at half the capacity take, if one more batch joins. */
static uint64_t proving_s(const struct node_unproven *u, const struct node_due_policy *p)
{
    return 2u * (u->units + u->last_units) / (p->capacity != 0 ? p->capacity : CAPACITY_ASSUMED);
}

/* After a quarter of the delay: a day in production. */
uint64_t node_due_request_s(const struct node_due_l1 *l1, uint64_t overdue_s)
{
    return l1->overdue_at_s != 0 ? less(l1->overdue_at_s, overdue_s / 4u * 3u) : NODE_DUE_NEVER;
}

struct node_due node_due_deadline(const struct node_unproven *u, const struct node_due_policy *p,
                                  const struct node_due_l1 *l1)
{
    struct node_due due = NEVER;
    if (u->end == u->first)
        return due;
    if (l1->is_escaping)
        advance(&due, u->ended_s, NODE_DUE_ESCAPE, u->first);
    advance(&due, later(u->ended_s, less(u->first_s + p->pause_s, proving_s(u, p))), NODE_DUE_AGE,
            u->first);
    advance(&due, u->full.at_s, u->full.reason, u->first);
    advance(&due, later(u->ended_s, node_due_request_s(l1, p->overdue_s)), NODE_DUE_REQUEST,
            u->first);
    return due;
}

static bool is_committed(const struct node_due *due, const struct node_due_l1 *l1)
{
    return due->at_s != NODE_DUE_NEVER && due->batch < l1->committed;
}

struct node_due node_due_proof(const struct node_unproven *u, const struct node_due_policy *p,
                               const struct node_due_l1 *l1, const struct node_quota *proofs)
{
    struct node_due due = NEVER;
    if (u->end == u->first)
        return due;
    if (p->within_s == 0)
        return (struct node_due){.at_s = u->ended_s, .reason = NODE_DUE_AT_ONCE, .batch = u->first};
    /* What is due anyway comes first, and so takes nothing from the quota. */
    const uint64_t lead = p->turns_s + proving_s(u, p) + node_due_batch_s(p->within_s) / 2u;
    const bool has_urgent = is_committed(&u->urgent, l1);
    const uint64_t allowed_s = quota_from(proofs, p->urgent_per_day);
    /* Nobody waits for these, so they leave half of the quota to those who do. */
    const uint64_t paid_s = quota_from(proofs, p->urgent_per_day / 2u);
    due = node_due_deadline(u, p, l1);
    if (is_committed(&u->user, l1))
        advance(&due, later(u->user.at_s, less(u->user_since_s + p->within_s, lead)),
                has_urgent && allowed_s > u->urgent.at_s ? NODE_DUE_QUOTA : NODE_DUE_TRANSACTION,
                u->user.batch);
    advance(&due, later(u->ended_s, less(u->first_s + p->pause_s, lead)), NODE_DUE_EMPTY, u->first);
    if (is_committed(&u->paid, l1))
        advance(&due, later(u->paid.at_s, paid_s), NODE_DUE_FEES, u->paid.batch);
    if (has_urgent)
        advance(&due, later(u->urgent.at_s, allowed_s), u->urgent.reason, u->urgent.batch);
    /* Such a validator may keep all transactions out of the batches, so it counts as one.  It does
     * not say which batch it lacks.  Near a limit, one proof might not reach the last. */
    if (l1->lacked_s != 0 && l1->committed > u->first && u->full.at_s == NODE_DUE_NEVER) {
        const uint64_t since_s = later(u->ended_s, l1->lacked_s);
        const uint64_t last = (u->end < l1->committed ? u->end : l1->committed) - 1u;
        advance(&due, later(since_s, allowed_s), NODE_DUE_SNAPSHOT, last);
        advance(&due, later(since_s, less(u->first_s + p->within_s, lead)), NODE_DUE_QUOTA, last);
    }
    return due;
}

static bool is_urgent(const struct node_due *due)
{
    return due->reason >= NODE_DUE_MESSAGE && due->reason <= NODE_DUE_FEES;
}

bool node_due_skips_turn(const struct node_due *next, const struct node_unproven *current,
                         const struct node_due_policy *p)
{
    return is_urgent(next) && current->first_s + p->within_s <= next->at_s;
}

void node_due_count_proof(struct node_quota *proofs, const struct node_due *due, uint64_t now_s)
{
    if (due->at_s <= now_s && is_urgent(due))
        spend(proofs, now_s);
}
