#include "cli/top_frame.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <strings.h>
#include <unictype.h>
#include <unistr.h>
#include <uniwidth.h>

#define LINE_BYTES 512u
#define NAME_COLUMNS 20u
#define NAME_BYTES 96u
/* Lines of peers are the first to go where there is little room. */
#define PEERS_SHOWN 8u
#define BLOCKS_SHOWN 16u

enum paint { PLAIN, BOLD, DIM, GREEN, YELLOW, RED };
static const char *const PAINTS[] = {"", "\033[1m", "\033[2m", "\033[32m", "\033[33m", "\033[31m"};

struct frame {
    FILE *out;
    struct node_top_size size;
    unsigned lines;
    bool color;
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

/* In blocks, as the dashboard and `tandem testnet up` say it. */
static void settlement(struct frame *f, const json_t *s)
{
    const json_t *l1 = json_object_get(s, "l1"), *proving = json_object_get(l1, "proving");
    if (!json_is_object(l1))
        return;
    line(f, PLAIN, "committed %-6" PRIu64 " proven %-7" PRIu64 " %s%s", number(l1, "committed"),
         number(l1, "proven"), json_is_object(proving) ? "proving " : "",
         json_is_object(proving) ? text(proving, "stage") : "");
}

static void modes(struct frame *f, const json_t *s)
{
    const json_t *rollup = json_object_get(s, "rollup"), *data = json_object_get(rollup, "data");
    const char *tee = yes(rollup, "tee_factor") ? "on" : "off";
    if (strcmp(text(data, "mode"), "validium") == 0)
        line(f, YELLOW,
             "validium: data with a committee, %" PRIu64 " of %" PRIu64 " sign  TEE factor %s",
             number(data, "quorum"), number(data, "members"), tee);
    else if (json_is_object(data))
        line(f, PLAIN, "rollup: data on L1  TEE factor %s", tee);
}

static void head(struct frame *f, const json_t *s)
{
    const json_t *pool = json_object_get(s, "mempool"), *part;
    const char *health = text(s, "health");
    char up[24], age[24];
    size_t i;
    line(f, BOLD, "%.64s  %s %s  tandem %.20s  chain %" PRIu64 "  up %s", text(s, "name"),
         text(s, "mode"), text(s, "role"), text(s, "version"), number(s, "chain_id"),
         span(up, number(s, "uptime_ms")));
    line(f, paint_of(health), "%s%s%.200s", health,
         json_is_string(json_object_get(s, "cause")) ? ": " : "",
         json_is_string(json_object_get(s, "cause")) ? text(s, "cause") : "");
    json_array_foreach(json_object_get(s, "affected"), i, part)
        line(f, paint_of(text(part, "health")), "  %-10.20s %.200s", text(part, "component"),
             text(part, "reason"));
    line(f, PLAIN, "%s", "");
    line(f, PLAIN,
         "latest %-9" PRIu64 " safe %-9" PRIu64 " finalized %-9" PRIu64 " newest %s ago%s",
         number(s, "latest"), number(s, "safe"), number(s, "finalized"),
         span(age, number(s, "head_age_ms")), yes(s, "syncing") ? "  catching up" : "");
    settlement(f, s);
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
        line(f, yes(v, "online") ? PLAIN : RED,
             "  %s %-6s stake %-4" PRIu64 " voted in %-7" PRIu64 " missed %-4" PRIu64
             " %5.1f ms%s%s",
             who(name, s, text(v, "address"), true), yes(v, "online") ? "online" : "away",
             number(v, "stake"), number(v, "last_vote_round"), number(v, "missed_slots"),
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
        if (i == PEERS_SHOWN)
            break;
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
