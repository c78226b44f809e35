#include "cli/monitor/top_frame.h"

#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>
#include <strings.h>
#include <unictype.h>
#include <unistr.h>
#include <uniwidth.h>

#include "base/core/hex.h"
#include "chain/batch/settling.h"
#include "common/config/typed.h"

#define LINE_BYTES 512u
#define NAME_COLUMNS 20u
#define NAME_BYTES 96u
/* Lines of peers are the first to go where there is little room. */
#define PEERS_SHOWN 8u
#define BLOCKS_SHOWN 16u
/* Of a report; --json has all. */
#define REPORT_VALIDATORS 32u
#define REPORT_BLOCKS 5u

enum paint { PLAIN, BOLD, DIM, GREEN, YELLOW, RED };
static const char *const PAINTS[] = {"", "\033[1m", "\033[2m", "\033[32m", "\033[33m", "\033[31m"};

struct frame {
    FILE *out;
    struct node_top_size size;
    unsigned lines;
    bool color, report, piped;
};

/* Cut UTF-8 text to `most` columns, in place, and replace by '?' whatever a terminal would not just
 * show.  Returns the columns it takes. */
static unsigned fit(char *text, unsigned most)
{
    const uint8_t *from = (const uint8_t *)text, *end = from + strlen(text);
    unsigned columns = 0;
    while (from < end) {
        ucs4_t c;
        const size_t len = (size_t)u8_mbtouc(&c, from, (size_t)(end - from));
        const bool shown = c != 0xFFFDu && uc_is_print(c) && !uc_is_general_category(c, UC_FORMAT);
        const unsigned width = shown ? (unsigned)uc_width(c, "UTF-8") : 1u;
        if (columns + width > most)
            break;
        memmove(text, shown ? (const void *)from : "?", shown ? len : 1u);
        text += shown ? len : 1u;
        from += len;
        columns += width;
    }
    *text = '\0';
    return columns;
}

/* A line, cut at the last column. */
__attribute__((format(printf, 3, 4))) static void line(struct frame *f, enum paint paint,
                                                       const char *format, ...)
{
    char text[LINE_BYTES];
    va_list args;
    if (f->lines == f->size.lines)
        return;
    f->lines++;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    fit(text, f->size.columns);
    if (f->color)
        fprintf(f->out, "%s%s\033[0m\033[K\n", PAINTS[paint], text);
    else
        fprintf(f->out, "%s\n", text);
}

/* ---- members */

static uint64_t number(const json_t *o, const char *key)
{
    json_int_t v = json_integer_value(json_object_get(o, key));
    return v < 0 ? 0 : (uint64_t)v;
}

static const char *text(const json_t *o, const char *key)
{
    const char *v = json_string_value(json_object_get(o, key));
    return v == NULL || v[0] == '\0' ? "-" : v;
}

static bool has(const json_t *o, const char *key)
{
    return json_is_string(json_object_get(o, key));
}

static bool yes(const json_t *o, const char *key)
{
    return json_is_true(json_object_get(o, key));
}

/* The name of the validator with that address, or "0x3205f8c3.."; `padded` to NAME_COLUMNS. */
static const char *who(char out[NAME_BYTES], const json_t *s, const char *address, bool padded)
{
    const json_t *v;
    size_t i;
    snprintf(out, NAME_BYTES, "%.10s..", address);
    for (char *c = out; *c != '\0'; c++)
        *c = *c >= 'A' && *c <= 'F' ? (char)(*c - 'A' + 'a') : *c;
    json_array_foreach(json_object_get(s, "validators"), i, v)
    {
        if (strcasecmp(text(v, "address"), address) == 0 && strcmp(text(v, "name"), "-") != 0)
            snprintf(out, NAME_BYTES - NAME_COLUMNS, "%s", text(v, "name"));
    }
    const unsigned spaces = NAME_COLUMNS - fit(out, NAME_COLUMNS);
    snprintf(out + strlen(out), NAME_COLUMNS + 1u, "%*s", padded ? (int)spaces : 0, "");
    return out;
}

static const char *span(char out[24], uint64_t ms)
{
    uint64_t s = ms / 1000u;
    if (s < 60u)
        snprintf(out, 24, "%" PRIu64 ".%" PRIu64 " s", s, ms % 1000u / 100u);
    else if (s < 3600u)
        snprintf(out, 24, "%" PRIu64 " min %" PRIu64 " s", s / 60u, s % 60u);
    else if (s < 86400u)
        snprintf(out, 24, "%" PRIu64 " h %" PRIu64 " min", s / 3600u, s / 60u % 60u);
    else
        snprintf(out, 24, "%" PRIu64 " d %" PRIu64 " h", s / 86400u, s / 3600u % 24u);
    return out;
}

/* ---- parts */

static enum paint paint_of(const char *health)
{
    if (strcmp(health, "ready") == 0)
        return GREEN;
    return strcmp(health, "affected") == 0 ? YELLOW : RED;
}

static const char *amount(char out[NODE_AMOUNT_TEXT_BYTES], const json_t *object, const char *name)
{
    const char *digits = text(object, name);
    struct td_wei wei;
    return td_wei_parse(&wei, digits, strlen(digits)) == TD_OK ? node_amount_print(out, &wei) : "?";
}

static void refunds(struct frame *f, const json_t *r)
{
    char a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES];
    if (has(r, "problem")) {
        line(f, YELLOW, "commits are not refunded:");
        line(f, YELLOW, "  %s", text(r, "problem"));
    } else if (json_is_object(r)) {
        line(f, PLAIN, "refunds %s to claim, %s not covered yet", amount(a, r, "credit"),
             amount(b, r, "uncovered"));
    }
}

/* In blocks, as the dashboard and `tandem testnet up` say it. */
static void settlement(struct frame *f, const json_t *s)
{
    const json_t *l1 = json_object_get(s, "l1"), *proving = json_object_get(l1, "proving");
    if (json_is_object(l1))
        line(f, PLAIN,
             "final %-10" PRIu64 " committed %-9" PRIu64 " proven %-9" PRIu64 " settled %" PRIu64,
             number(s, "latest"), number(l1, "committed"), number(s, "safe"),
             number(l1, "final_block"));
    else if (number(s, "safe") > 0)
        line(f, PLAIN, "final %-10" PRIu64 " proven %" PRIu64, number(s, "latest"),
             number(s, "safe"));
    else
        line(f, PLAIN, "final %" PRIu64, number(s, "latest"));
    if (yes(l1, "mock_proofs"))
        line(f, YELLOW, NODE_MOCK_PROOFS_TEXT);
    if (json_is_object(proving))
        line(f, PLAIN, "proving %s", text(proving, "stage"));
    refunds(f, json_object_get(l1, "refunds"));
}

static void backlog(struct frame *f, const json_t *s)
{
    const json_t *b = json_object_get(s, "backlog");
    const double units = (double)number(b, "units"), bound = (double)number(b, "bound"),
                 hour = 3600 * (double)number(b, "capacity");
    const enum paint paint = has(b, "waits") ? RED : 2 * units >= bound ? YELLOW : PLAIN;
    if (hour > 0)
        line(f, paint, "unproven %.1f of at most %.1f hours of proving", units / hour,
             bound / hour);
    else if (bound > 0)
        line(f, paint, "unproven %.0f %% of the bound; no proving capacity is named",
             100 * units / bound);
}

static void modes(struct frame *f, const json_t *s)
{
    const json_t *rollup = json_object_get(s, "rollup"), *data = json_object_get(rollup, "data");
    if (strcmp(text(data, "mode"), "validium") == 0)
        line(f, YELLOW, "validium: data with a committee, %" PRIu64 " of %" PRIu64 " sign",
             number(data, "quorum"), number(data, "members"));
    else if (number(data, "committee") > 0)
        line(f, PLAIN, "volition: data on L1, except for off-chain balances");
    if (yes(rollup, "tee_factor"))
        line(f, PLAIN, "TEE factor on");
}

/* A follower has no duty, and an older node does not say. */
static void duty(struct frame *f, const json_t *d)
{
    const char *state = text(d, "state");
    char age[24];
    if (strcmp(state, "signing") == 0)
        line(f, GREEN, "signing, last vote %s ago", span(age, number(d, "last_vote_age_ms")));
    else if (strcmp(state, "slow") == 0)
        line(f, YELLOW, "SLOW signing: %.200s", text(d, "reason"));
    else if (strcmp(state, "not_signing") == 0)
        line(f, RED, "NOT signing: %.200s", text(d, "reason"));
    else if (strcmp(state, "standby") == 0)
        line(f, GREEN, "%s", "standby: the signer serves another node");
    else if (strcmp(state, "not_in_set") == 0)
        line(f, YELLOW, "%s", "NOT signing: this key is not in the validator set");
    if (!f->report || !yes(d, "in_set"))
        return;
    line(f, PLAIN,
         "  stake %" PRIu64 " of %" PRIu64 "; since the start %" PRIu64 " blocks proposed, %" PRIu64
         " turns missed",
         number(d, "stake"), number(d, "total_stake"), number(d, "blocks_proposed"),
         number(d, "missed_slots"));
    line(f, yes(d, "chain_needs_node") ? YELLOW : PLAIN, "  the chain %s without this node",
         yes(d, "chain_needs_node") ? "stops" : "goes on");
}

static void head(struct frame *f, const json_t *s)
{
    const json_t *pool = json_object_get(s, "mempool"), *part;
    const char *health = text(s, "health");
    const bool plain = strcmp(text(s, "mode"), text(s, "role")) == 0; /* a follower */
    char up[24], age[24], sync[48] = "";
    size_t i;
    if (yes(s, "syncing") && number(s, "highest_known") > number(s, "latest"))
        snprintf(sync, sizeof sync, "  catching up to %" PRIu64, number(s, "highest_known"));
    else if (yes(s, "syncing"))
        snprintf(sync, sizeof sync, "  unconfirmed");
    line(f, BOLD, "%.64s  %s%s%s  tandem %.20s  chain %" PRIu64 "  up %s", text(s, "name"),
         plain ? "" : text(s, "mode"), plain ? "" : " ", text(s, "role"), text(s, "version"),
         number(s, "chain_id"), span(up, number(s, "uptime_ms")));
    if (f->report)
        line(f, paint_of(health), "health %.20s", health);
    else
        line(f, paint_of(health), "%s%s%.200s", health, has(s, "cause") ? ": " : "",
             has(s, "cause") ? text(s, "cause") : "");
    if (f->report && has(s, "cause"))
        line(f, RED, "cause  %.200s", text(s, "cause"));
    json_array_foreach(json_object_get(s, "affected"), i, part)
        line(f, paint_of(text(part, "health")), "  %-10.20s %.200s", text(part, "component"),
             text(part, "reason"));
    duty(f, json_object_get(s, "duty"));
    line(f, PLAIN, "%s", "");
    span(age, number(s, "head_age_ms"));
    if (f->piped)
        line(f, PLAIN,
             "latest %-9" PRIu64 " safe %-9" PRIu64 " finalized %-9" PRIu64 " newest %s ago%s",
             number(s, "latest"), number(s, "safe"), number(s, "finalized"), age, sync);
    else
        line(f, PLAIN, "newest block %s ago%s", age, sync);
    settlement(f, s);
    backlog(f, s);
    modes(f, s);
    line(f, PLAIN, "epoch %-10" PRIu64 " round %-8" PRIu64 " rounds by timeout %" PRIu64,
         number(s, "epoch"), number(s, "round"), number(s, "rounds_by_timeout"));
    line(f, PLAIN,
         "waiting %" PRIu64 " transactions: %" PRIu64 " ready, %" PRIu64 " behind a gap, %" PRIu64
         " in proposals",
         number(pool, "txs"), number(pool, "executable"), number(pool, "queued"),
         number(pool, "held"));
}

static void validators(struct frame *f, const json_t *s, unsigned most)
{
    const json_t *q = json_object_get(s, "quorum"), *v;
    size_t i, all = json_array_size(json_object_get(s, "validators"));
    uint64_t stake = number(q, "stake"), needed = number(q, "needed");
    char name[NAME_BYTES];
    line(f, PLAIN, "%s", "");
    line(f, stake < needed ? RED : BOLD,
         "VALIDATORS  %" PRIu64 " of %" PRIu64 " online, stake %" PRIu64 ", needed %" PRIu64 "%s",
         number(q, "online"), number(q, "count"), stake, needed,
         json_is_true(json_object_get(q, "single_key")) ? ": the quorum is one key" : "");
    json_array_foreach(json_object_get(s, "validators"), i, v)
    {
        if (i + 1u == most && all > most) {
            line(f, DIM, "  and %zu more", all - i);
            return;
        }
        char round[24] = "-";
        if (number(v, "last_vote_round") > 0)
            snprintf(round, sizeof round, "%" PRIu64, number(v, "last_vote_round"));
        line(f, yes(v, "online") ? PLAIN : RED,
             "  %s %-6s stake %-4" PRIu64 " voted in %-7s missed %-4" PRIu64 " %5.1f ms%s%s",
             who(name, s, text(v, "address"), true), yes(v, "online") ? "online" : "away",
             number(v, "stake"), round, number(v, "missed_slots"),
             (double)number(v, "rtt_us") / 1000.0, yes(v, "self") ? "  this node" : "",
             yes(v, "leader") ? "  leads" : "");
    }
}

static void peers(struct frame *f, const json_t *s)
{
    const json_t *list = json_object_get(s, "peers"), *p;
    char up[24];
    size_t i;
    line(f, PLAIN, "%s", "");
    line(f, BOLD, "PEERS  %zu", json_array_size(list));
    json_array_foreach(list, i, p)
    {
        if (i == PEERS_SHOWN) {
            if (f->report)
                line(f, DIM, "  and %zu more", json_array_size(list) - i);
            break;
        }
        line(f, PLAIN, "  %-3s %s:%" PRIu64 "  %.1f ms  up %s", text(p, "dir"), text(p, "host"),
             number(p, "port"), (double)number(p, "rtt_us") / 1000.0, span(up, number(p, "up_ms")));
    }
}

static void blocks(struct frame *f, const json_t *s, unsigned most)
{
    const json_t *b;
    char age[24], name[NAME_BYTES];
    size_t i;
    line(f, PLAIN, "%s", "");
    line(f, BOLD, "  %-10s %-8s %-13s %6s %12s  %s", "BLOCK", "ROUND", "AGE", "TXS", "GAS",
         "LEADER");
    json_array_foreach(json_object_get(s, "blocks"), i, b)
    {
        if (i == most)
            break;
        line(f, PLAIN, "  %-10" PRIu64 " %-8" PRIu64 " %-13s %6" PRIu64 " %12" PRIu64 "  %s",
             number(b, "height"), number(b, "round"), span(age, number(b, "age_ms")),
             number(b, "txs"), number(b, "gas_used"), who(name, s, text(b, "leader"), false));
    }
}

/* Validators may take half of what is left, peers take theirs, blocks the rest. */
void node_top_frame(FILE *out, const json_t *status, struct node_top_size size, bool color)
{
    struct frame f = {.out = out, .size = size, .color = color};
    size_t peer_count = json_array_size(json_object_get(status, "peers"));
    unsigned below = 4u + (peer_count < PEERS_SHOWN ? (unsigned)peer_count : PEERS_SHOWN);
    head(&f, status);
    unsigned half = (size.lines - f.lines) / 2u;
    validators(&f, status, half > 4u ? half : 4u);
    unsigned left = size.lines > f.lines + below ? size.lines - f.lines - below : 0;
    blocks(&f, status, left < 3u ? 3u : left < BLOCKS_SHOWN ? left : BLOCKS_SHOWN);
    peers(&f, status);
}

/* ---- what only a report has */

static void envelopes(struct frame *f, const json_t *e)
{
    if (has(e, "state"))
        line(f, PLAIN, "%s", text(e, "state"));
    if (yes(e, "offered") || number(e, "opened") + number(e, "lapsed") > 0)
        line(f, PLAIN, "envelopes %" PRIu64 " opened, %" PRIu64 " void, %" PRIu64 " lapsed",
             number(e, "opened"), number(e, "void"), number(e, "lapsed"));
}

static void details(struct frame *f, const json_t *s)
{
    envelopes(f, json_object_get(s, "envelopes"));
    const json_t *protocol = json_object_get(s, "protocol"), *count;
    const char *kind;
    line(f, PLAIN, "protocol %-7" PRIu64 " ordered by %.20s", number(protocol, "version"),
         text(s, "ordering"));
    if (has(protocol, "waits"))
        line(f, PLAIN, "  the next version waits: %.200s", text(protocol, "waits"));
    if (number(s, "oldest") > 0)
        line(f, PLAIN, "oldest %" PRIu64, number(s, "oldest"));
    if (has(s, "prune_held"))
        line(f, YELLOW, "pruning is held: %.200s", text(s, "prune_held"));
    json_object_foreach(json_object_get(s, "faults"), kind, count)
        line(f, YELLOW, "fault injected: %.20s", kind);
}

static void reading(struct frame *f, const json_t *s)
{
    const json_t *origin = json_object_get(s, "l1_origin");
    const json_t *reader = json_object_get(s, "l1_reader"), *e;
    char age[24];
    size_t i;
    line(f, BOLD, "L1  origin %" PRIu64 ", advanced %s ago", number(origin, "block"),
         span(age, number(origin, "age_ms")));
    if (!json_is_object(reader))
        line(f, PLAIN, "  this node does not read L1");
    else if (number(reader, "missing_requests") == 0)
        line(f, PLAIN, "  read up to block %" PRIu64, number(reader, "block"));
    else
        line(f, PLAIN, "  read up to block %" PRIu64 ", %" PRIu64 " requests not found yet",
             number(reader, "block"), number(reader, "missing_requests"));
    json_array_foreach(json_object_get(reader, "endpoints"), i, e)
        line(f, strcmp(text(e, "state"), "ok") == 0 ? PLAIN : RED, "  endpoint %.128s  %.20s",
             text(e, "name"), text(e, "state"));
}

static void sending(struct frame *f, const json_t *l1)
{
    const json_t *proving = json_object_get(l1, "proving"), *tx;
    char amount[NODE_AMOUNT_TEXT_BYTES], left[24] = "an unknown time";
    struct td_wei wei = td_wei_of_u64(number(l1, "balance_gwei"));
    size_t i;
    if (json_is_integer(json_object_get(l1, "balance_gwei")) &&
        td_wei_mul_u64(&wei, &wei, 1000000000u, 0) == TD_OK)
        line(f, PLAIN, "  the account has %s", node_amount_print(amount, &wei));
    if (json_is_object(proving))
        line(f, PLAIN, "  the proof is at %" PRIu64 "%%, with %s to go", number(proving, "percent"),
             number(proving, "seconds_left") > 0
                 ? span(left, number(proving, "seconds_left") * 1000u)
                 : left);
    if (has(l1, "waits"))
        line(f, YELLOW, "  waits: %.240s", text(l1, "waits"));
    if (has(l1, "rejection"))
        line(f, YELLOW, "  rejected: %.240s", text(l1, "rejection"));
    json_array_foreach(json_object_get(l1, "transactions"), i, tx)
        line(f, PLAIN, "  %-24.80s %-10.40s %.66s", text(tx, "name"), text(tx, "state"),
             text(tx, "hash"));
}

/* L1's times are shown from its own present. */
static const char *until(char out[24], const json_t *rollup, uint64_t time)
{
    const uint64_t now = number(rollup, "l1_time");
    return span(out, time > now ? (time - now) * 1000u : 0);
}

static void standing(struct frame *f, const json_t *r)
{
    const char *owed = text(json_object_get(r, "backing"), "unbacked_wei");
    const json_t *u;
    char amount[NODE_AMOUNT_TEXT_BYTES], left[24];
    struct td_wei wei;
    size_t i;
    if (number(r, "era") > 0 || yes(r, "era_closed"))
        line(f, yes(r, "era_closed") ? RED : PLAIN, "  era %" PRIu64 "%s", number(r, "era"),
             yes(r, "era_closed") ? " is closed" : "");
    if (json_is_object(json_object_get(r, "escape")))
        line(f, RED, "  an escape round is open");
    if (yes(r, "fault_freeze"))
        line(f, RED, "  fault freeze: nothing is proven or settled until governance resumes");
    if (number(r, "council_freeze_until") > 0)
        line(f, RED, "  the council has frozen settlement and payouts for another %s",
             until(left, r, number(r, "council_freeze_until")));
    if (strcmp(owed, "0") != 0 && td_wei_parse(&wei, owed, strlen(owed)) == TD_OK)
        line(f, RED, "  no ether leaves until %s of the genesis are paid in",
             node_amount_print(amount, &wei));
    json_array_foreach(json_object_get(r, "upgrades"), i, u)
        line(f, YELLOW, "  timelock operation %.66s is ready in %s", text(u, "id"),
             until(left, r, number(u, "ready_time")));
}

void node_top_report(FILE *out, const json_t *status, bool color, bool piped)
{
    struct frame f = {
        .out = out, .size = {UINT_MAX, LINE_BYTES}, .color = color, .report = true, .piped = piped};
    head(&f, status);
    details(&f, status);
    if (json_is_object(json_object_get(status, "l1_origin"))) {
        line(&f, PLAIN, "%s", "");
        reading(&f, status);
        sending(&f, json_object_get(status, "l1"));
        standing(&f, json_object_get(status, "rollup"));
    }
    validators(&f, status, REPORT_VALIDATORS);
    blocks(&f, status, REPORT_BLOCKS);
    peers(&f, status);
}
