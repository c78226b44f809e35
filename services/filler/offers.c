#define _POSIX_C_SOURCE 200809L /* strcasecmp */
#include "services/filler/offers.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/quantity.h"
#include "base/host/text.h"
#include "common/config/suggest.h"
#include "common/config/toml.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"

#define PERCENT_DECIMALS 4u /* a millionth */
/* Until L1 has told a token's decimals, its amounts are checked with more than tokens have. */
#define TRIAL_DECIMALS 36u
#define WEI_PER_GWEI UINT64_C(1000000000)
/* Twice the 5,000 gwei at which the filler stops on a chain anyway. */
#define PLAUSIBLE_GWEI_MAX 10000u

enum key { SOURCE, DESTINATION, TOKEN, FLAT_FEE, RATE, LIMIT, MAX_GAS_PRICE, KEYS };
static const char *const KEY_NAMES[KEYS] = {"source", "destination", "token",        "flat_fee",
                                            "rate",   "limit",       "max_gas_price"};
static const char *const EXAMPLES[KEYS] = {"271828",          "271829, or \"l1\"", "\"ether\"",
                                           "\"0.0001ether\"", "\"0.05%\"",         "\"100ether\"",
                                           "\"5gwei\""};

struct reader {
    struct filler_offers *offers;
    const struct node_cli *cli;
    FILE *err;
};

__attribute__((format(printf, 3, 4))) static int fail(const struct reader *r, uint32_t line,
                                                      const char *format, ...)
{
    char text[400];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return node_cli_fail(r->cli, r->err, NODE_EXIT_CONFIG, "%s:%" PRIu32 ": %s", r->offers->path,
                         line, text);
}

/* ---- values.  Parsers return NULL, or a phrase that says what is wrong. */

static const char *parse_chain(uint64_t *out, const char *text, bool may_be_l1)
{
    *out = 0;
    if (strcasecmp(text, "l1") == 0)
        return may_be_l1 ? NULL : "is no source: a deposit from L1 needs no filler";
    return node_cli_number(out, text, 1, INT64_MAX) ? NULL
           : may_be_l1                              ? "is neither a chain id nor \"l1\""
                                                    : "is not a chain id";
}

static const char *parse_token(struct td_addr *out, const char *text)
{
    if (strcasecmp(text, "ether") == 0)
        return NULL;
    return strncasecmp(text, "0x", 2) == 0 ? node_address_parse(out, text)
                                           : "is neither \"ether\" nor a token's address on L1";
}

static const char *parse_rate(uint32_t *out, const char *text)
{
    struct td_wei ppm;
    if (strchr(text, '%') == NULL ||
        node_token_amount_parse(&ppm, text, PERCENT_DECIMALS, "%") != NULL)
        return "is not a percentage with up to four decimals, such as \"0.05%\"";
    *out = (uint32_t)ppm.limb[0];
    return l1_abi_u64(ppm) < FILLER_PPM ? NULL : "is not below 100%";
}

static const char *parse_gas_price(uint64_t *out, const char *text)
{
    int64_t wei;
    if (!td_gwei_parse(&wei, text) || wei == 0)
        return "is not a price of gas, such as \"5gwei\"";
    *out = (uint64_t)wei;
    return NULL;
}

/* Without a symbol, any unit is taken for the token's. */
static const char *parse_amount(struct td_wei *out, const struct td_addr *token, const char *text,
                                uint32_t decimals, const char *symbol)
{
    if (!td_addr_is_zero(token))
        return node_token_amount_parse(
            out, text, decimals, symbol != NULL ? symbol : text + strspn(text, "0123456789. "));
    const char *why = node_amount_parse(out, text);
    return why == NULL && node_amount_is_bare_dust(out, text) ? "has no unit: add ether or wei"
                                                              : why;
}

static int scale(const struct reader *r, struct filler_offer_entry *e, uint32_t decimals,
                 const char *symbol)
{
    struct filler_offer *o = &e->terms;
    const char *why = parse_amount(&o->flat_fee, &o->token, e->flat_fee.text, decimals, symbol);
    if (why != NULL)
        return fail(r, e->flat_fee.line, "flat_fee: \"%s\" %s", e->flat_fee.text, why);
    why = parse_amount(&o->limit, &o->token, e->limit.text, decimals, symbol);
    /* Before the decimals are known, whole tokens and smallest units do not compare. */
    if (why == NULL &&
        (symbol != NULL ? td_wei_cmp(&o->limit, &o->flat_fee) <= 0 : td_wei_is_zero(&o->limit)))
        why = "is not above flat_fee, so no order would fit";
    return why == NULL ? NODE_EXIT_OK
                       : fail(r, e->limit.line, "limit: \"%s\" %s", e->limit.text, why);
}

/* ---- tables */

static int read_text(const struct reader *r, struct filler_amount_text *out,
                     const struct node_toml *toml, const struct node_toml_table *table,
                     enum key key)
{
    const struct node_toml_entry *e = node_toml_find(toml, "offer", table->index, KEY_NAMES[key]);
    *out = (struct filler_amount_text){.line = 0};
    if (e == NULL && key == MAX_GAS_PRICE)
        return NODE_EXIT_OK;
    if (e == NULL)
        return fail(r, table->line, "this offer has no %s\nAn example: %s = %s", KEY_NAMES[key],
                    KEY_NAMES[key], EXAMPLES[key]);
    out->line = e->line;
    if (e->value.type == NODE_TOML_INTEGER)
        snprintf(out->text, sizeof out->text, "%" PRId64, e->value.integer);
    else if (e->value.type != NODE_TOML_STRING)
        return fail(r, e->line, "%s cannot be %s\nAn example: %s = %s", e->key,
                    node_toml_type_text(e->value.type), e->key, EXAMPLES[key]);
    else if ((size_t)snprintf(out->text, sizeof out->text, "%s", e->value.text) >= sizeof out->text)
        return fail(r, e->line, "%s is longer than %zu bytes", e->key, sizeof out->text - 1u);
    return NODE_EXIT_OK;
}

static int read_offer(const struct reader *r, struct filler_offer_entry *out,
                      const struct node_toml *toml, const struct node_toml_table *table)
{
    struct filler_amount_text v[KEYS];
    struct filler_offer *o = &out->terms;
    for (enum key key = SOURCE; key < KEYS; key++) {
        const int code = read_text(r, &v[key], toml, table, key);
        if (code != NODE_EXIT_OK)
            return code;
    }
    const char *why[KEYS] = {[SOURCE] = parse_chain(&o->source, v[SOURCE].text, false),
                             [DESTINATION] =
                                 parse_chain(&o->destination, v[DESTINATION].text, true),
                             [TOKEN] = parse_token(&o->token, v[TOKEN].text),
                             [RATE] = parse_rate(&o->rate_ppm, v[RATE].text)};
    /* An order of ether is judged by what its gas costs.  Only the operator knows what a token's
     * fee buys, so until then its offer is stopped, and its fills are still collected. */
    o->max_gas_price = td_addr_is_zero(&o->token) ? UINT64_MAX : 0;
    if (v[MAX_GAS_PRICE].line != 0)
        why[MAX_GAS_PRICE] = parse_gas_price(&o->max_gas_price, v[MAX_GAS_PRICE].text);
    for (enum key key = SOURCE; key < KEYS; key++)
        if (why[key] != NULL)
            return fail(r, v[key].line, "%s: \"%s\" %s", KEY_NAMES[key], v[key].text, why[key]);
    if (o->source == o->destination)
        return fail(r, v[DESTINATION].line, "destination: it is the source as well");
    out->line = table->line;
    out->flat_fee = v[FLAT_FEE];
    out->limit = v[LIMIT];
    out->max_gas_price = v[MAX_GAS_PRICE];
    return scale(r, out, TRIAL_DECIMALS, td_addr_is_zero(&o->token) ? "" : NULL);
}

static const char *key_name(size_t index)
{
    return KEY_NAMES[index];
}

static int check_names(const struct reader *r, const struct node_toml *toml)
{
    for (const struct node_toml_table *t = toml->tables; t < toml->tables + toml->table_count; t++)
        if (strcmp(t->name, "offer") != 0 || !t->repeated)
            return fail(r, t->line,
                        "\"%s\" is not a list of offers\nBegin each offer with [[offer]]", t->name);
    for (uint32_t i = 0; i < toml->entry_count; i++) {
        const struct node_toml_entry *e = &toml->entries[i];
        const size_t near = node_suggest(e->key, key_name, KEYS);
        if (near == KEYS)
            return fail(r, e->line,
                        "an offer has no key \"%s\"\nIts keys are source, destination, token, "
                        "flat_fee, rate, limit and max_gas_price",
                        e->key);
        if (strcmp(KEY_NAMES[near], e->key) != 0)
            return fail(r, e->line, "an offer has no key \"%s\"; did you mean %s?", e->key,
                        KEY_NAMES[near]);
    }
    return NODE_EXIT_OK;
}

/* Each would have a limit of its own, and count the same fills. */
static int check_routes(const struct reader *r)
{
    const struct filler_offer_entry *list = r->offers->list;
    for (const struct filler_offer_entry *b = list; b < list + r->offers->count; b++)
        for (const struct filler_offer_entry *a = list; a < b; a++)
            if (a->terms.source == b->terms.source &&
                a->terms.destination == b->terms.destination &&
                td_addr_eq(&a->terms.token, &b->terms.token))
                return fail(r, b->line,
                            "the offer in line %" PRIu32
                            " has the same source, destination and token",
                            a->line);
    return NODE_EXIT_OK;
}

static int read_offers(const struct reader *r, struct td_arena *arena, struct td_bytes text)
{
    struct filler_offers *out = r->offers;
    struct node_toml toml;
    struct node_toml_error error;
    if (node_toml_parse(&toml, &error, arena, text) != TD_OK)
        return fail(r, error.line, "%s", error.text);
    /* A failed copy leaves such a file, and would end all offers. */
    if (td_text_trim(text).len == 0)
        return fail(r, 1, "the file is empty\nTo offer nothing, leave a comment in it");
    int code = check_names(r, &toml);
    if (code == NODE_EXIT_OK && toml.table_count > FILLER_OFFERS_MAX)
        return fail(r, toml.tables[FILLER_OFFERS_MAX].line, "more than %u offers",
                    FILLER_OFFERS_MAX);
    for (; code == NODE_EXIT_OK && out->count < toml.table_count; out->count++)
        code = read_offer(r, &out->list[out->count], &toml, &toml.tables[out->count]);
    return code == NODE_EXIT_OK ? check_routes(r) : code;
}

int filler_offers_load(struct filler_offers *out, const struct node_cli *cli, FILE *err,
                       const char *path)
{
    struct td_arena arena;
    size_t len;
    memset(out, 0, sizeof *out);
    if (path != NULL)
        snprintf(out->path, sizeof out->path, "%s", path);
    else
        node_cli_home_path(out->path, cli, "offers.toml");
    uint8_t *text = td_file_read(out->path, NODE_TOML_BYTES_MAX, &len);
    if (text == NULL)
        return node_cli_fail(cli, err,
                             errno == ENOENT            ? NODE_EXIT_NO_INPUT
                             : td_errno_may_pass(errno) ? NODE_EXIT_IO
                                                        : NODE_EXIT_CONFIG,
                             "cannot read the offers in %s: %s\nSee docs/operate/filler.md",
                             out->path, strerror(errno));
    void *memory = malloc(NODE_TOML_ARENA_BYTES);
    TD_ASSERT(memory != NULL);
    td_arena_init(&arena, memory, NODE_TOML_ARENA_BYTES);
    const int code = read_offers(&(struct reader){out, cli, err}, &arena, td_bytes_of(text, len));
    free(memory);
    free(text);
    return code;
}

int filler_offer_scale(struct filler_offers *offers, const struct node_cli *cli, FILE *err,
                       uint32_t index, uint32_t decimals, const char *symbol)
{
    return scale(&(struct reader){offers, cli, err}, &offers->list[index], decimals, symbol);
}

bool filler_offer_doubt(char out[FILLER_DOUBT_BYTES], const struct filler_offers *offers,
                        uint32_t index)
{
    char as_wei[TD_GWEI_TEXT_BYTES];
    const struct filler_amount_text *price = &offers->list[index].max_gas_price;
    const uint64_t gwei = offers->list[index].terms.max_gas_price / WEI_PER_GWEI;
    if (offers->list[index].terms.max_gas_price == 0) {
        (void)snprintf(out, FILLER_DOUBT_BYTES,
                       "%.200s:%" PRIu32 ": this offer of a token is stopped until it has a "
                       "max_gas_price, at which its flat fee buys the gas of a fill",
                       offers->path, offers->list[index].line);
        return true;
    }
    if (price->line == 0 || strpbrk(price->text, "wW") != NULL || gwei <= PLAUSIBLE_GWEI_MAX)
        return false;
    (void)snprintf(out, FILLER_DOUBT_BYTES,
                   "%.200s:%" PRIu32 ": max_gas_price has no unit, and is read as %" PRIu64
                   " gwei, which never stops the offer; for that many wei, write \"%sgwei\"",
                   offers->path, price->line, gwei, td_gwei_print(as_wei, gwei));
    return true;
}

int filler_offers_set_l1(struct filler_offers *offers, const struct node_cli *cli, FILE *err,
                         uint64_t l1_id)
{
    for (uint32_t i = 0; i < offers->count; i++)
        if (offers->list[i].terms.destination == 0)
            offers->list[i].terms.destination = l1_id;
    return check_routes(&(struct reader){offers, cli, err});
}
