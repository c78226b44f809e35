#define _POSIX_C_SOURCE 200809L /* strncasecmp */
#include "chain/genesis/accounts_csv.h"

#include <ctype.h>
#include <stdarg.h>
#include <string.h>
#include <strings.h>

#include "base/host/text.h"

#define FIELD_BYTES NODE_ACCOUNTS_FIELD_BYTES
#define DIGITS "0123456789"
#define TITLE_ROWS_MAX 64u /* in which the separator is looked for */
#define BIT(column) (UINT64_C(1) << (column))

_Static_assert(TD_CSV_FIELDS_MAX <= 64u, "a set of columns is one word");

static const char WEI[] = "wei", ETHER[] = "ether", GWEI[] = "gwei";
static const char FOREIGN[] = "?"; /* a unit that is none of these, or several */

static const char ADDRESS_NAMES[] = "address addr account wallet recipient holder beneficiary to";
static const char AMOUNT_NAMES[] = "amount amounts balance value allocation quantity";
static const char UNIT_NAMES[] = "unit units currency denomination token asset symbol";
static const char NOTE_NAMES[] = "note notes comment comments memo name label description date";

/* ---- cells */

static void copy_field(char out[FIELD_BYTES], const struct td_csv_row *row, size_t column)
{
    const struct td_bytes text = column < row->count ? row->fields[column] : td_bytes_of_text("");
    const bool fits = text.len < FIELD_BYTES && memchr(text.ptr, 0, text.len) == NULL;
    snprintf(out, FIELD_BYTES, "%.*s", fits ? (int)text.len : 3,
             fits ? (const char *)text.ptr : "...");
}

/* A mistyped address too, so that it is reported as one. */
static bool is_like_address(struct td_bytes text)
{
    for (size_t i = 0; i < text.len; i++)
        if (!isalnum(text.ptr[i]) ||
            (i < 2u && !isxdigit(text.ptr[i]) && (text.ptr[i] | 0x20) != 'x'))
            return false;
    return text.len >= 38u && text.len <= 46u;
}

static bool is_among(const char *word, const char *names)
{
    const size_t len = strlen(word);
    while (*names != '\0') {
        const size_t n = strcspn(names, " ");
        if (n == len && strncasecmp(names, word, n) == 0)
            return true;
        names += n + (names[n] == ' ');
    }
    return false;
}

static const char *unit_named(const char *word)
{
    if (is_among(word, "eth ether ethers Ξ"))
        return ETHER;
    return is_among(word, GWEI) ? GWEI : is_among(word, WEI) ? WEI : NULL;
}

/* Bytes of the number at the start of a cell, with whatever groups its digits. */
static size_t number_length(const char *text)
{
    if (!isdigit((unsigned char)text[text[0] == '.' || text[0] == ',']))
        return 0;
    size_t len = strspn(text, DIGITS ".,' _\xC2\xA0\xE2\x80\xAF");
    while (!isdigit((unsigned char)text[len - 1u]))
        len--;
    return len;
}

/* Anything that begins as a number does, except a date. */
static bool is_like_amount(const char *text)
{
    text += text[0] == '-' || text[0] == '+' || text[0] == '$';
    const size_t len = number_length(text);
    return len > 0 && text[len] != '-' && text[len] != '/';
}

struct cells {
    uint64_t addresses, amounts, units; /* columns, as bits, that look so */
};

static struct cells classify(const struct td_csv_row *row)
{
    struct cells out = {0, 0, 0};
    for (size_t i = 0; i < row->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, row, i);
        if (is_like_address(row->fields[i]))
            out.addresses |= BIT(i);
        else if (is_like_amount(text))
            out.amounts |= BIT(i);
        else if (unit_named(text) != NULL)
            out.units |= BIT(i);
    }
    return out;
}

/* ---- headers */

/* The next word of "amount (ETH)", "amount_eth" or "amountEth". */
static bool next_word(char out[FIELD_BYTES], const char **rest)
{
    const unsigned char *at = (const unsigned char *)*rest;
    size_t len = 0;
    while (*at != '\0' && !isalpha(*at))
        at++;
    /* One letter before a capital is a prefix: kETH, GWei. */
    for (; isalpha(at[len]) && !(len > 1 && isupper(at[len]) && islower(at[len - 1u])); len++)
        out[len] = (char)at[len];
    out[len] = '\0';
    *rest = (const char *)at + len;
    return len > 0;
}

static bool has_word(const char *text, const char *names)
{
    char word[FIELD_BYTES];
    while (next_word(word, &text))
        if (is_among(word, names))
            return true;
    return false;
}

static const char *both(const char *unit, const char *other)
{
    return unit == NULL || unit == other ? other : other == NULL ? unit : FOREIGN;
}

static const char *unit_mentioned(const char *text)
{
    static const char OTHERS[] =
        "usd eur gbp chf usdc usdt dai btc weth keth meth kwei mwei finney "
        "szabo milli milliether micro microether k thousands millions";
    char word[FIELD_BYTES];
    const char *unit = strchr(text, '$') != NULL || strstr(text, "€") != NULL ? FOREIGN
                       : strstr(text, "Ξ") != NULL                            ? ETHER
                                                                              : NULL;
    while (next_word(word, &text))
        unit = both(unit, is_among(word, OTHERS) ? FOREIGN : unit_named(word));
    return unit;
}

/* Of the header of amounts, where "(X)" and "in X" name a unit even if it is unknown, and a number
 * is a scale. */
static const char *header_unit(const char *text)
{
    const char *unit = unit_mentioned(text), *brackets = strpbrk(text, "([");
    if (unit == NULL)
        return brackets != NULL || has_word(text, "in") ? FOREIGN : NULL;
    return strstr(text, "00") != NULL || strchr(text, '^') != NULL ? FOREIGN : unit;
}

/* False if the row names neither addresses nor amounts. */
static bool take_header(struct node_accounts_csv *r, const struct td_csv_row *row)
{
    struct node_accounts_csv h = {
        .csv = r->csv, .begun = true, .width = row->count, .title_unit = r->title_unit};
    uint64_t foreign = 0;
    for (size_t i = 0; i < row->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, row, i);
        const bool amount = has_word(text, AMOUNT_NAMES);
        if (has_word(text, NOTE_NAMES)) {
            h.notes |= BIT(i);
        } else if (!amount && has_word(text, ADDRESS_NAMES)) {
            h.addresses |= BIT(i);
        } else if (amount || unit_mentioned(text) != NULL) {
            const char *unit = header_unit(text);
            *(unit == FOREIGN ? &foreign : &h.amounts) |= BIT(i);
            h.unit = unit == FOREIGN ? h.unit : unit;
        } else if (has_word(text, UNIT_NAMES)) {
            h.units |= BIT(i);
        }
    }
    if (h.amounts == 0 && foreign != 0) { /* else it is, say, the worth in dollars */
        h.amounts = foreign;
        h.unit = FOREIGN;
    }
    const bool named =
        r->begun ? h.addresses != 0 && h.amounts != 0 : (h.addresses | h.amounts) != 0;
    if (named && row->count >= 2u)
        *r = h;
    return named && row->count >= 2u;
}

static void take_title(struct node_accounts_csv *r, const struct td_csv_row *row)
{
    for (size_t i = 0; i < row->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, row, i);
        r->title_unit = both(r->title_unit, unit_mentioned(text));
    }
}

/* ---- accounts */

__attribute__((format(printf, 2, 3))) static bool refuse(struct node_accounts_row *out,
                                                         const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(out->fault, sizeof out->fault, format, args);
    va_end(args);
    return false;
}

static bool is_one(uint64_t columns)
{
    return columns != 0 && (columns & (columns - 1u)) == 0;
}

static size_t first_of(uint64_t columns)
{
    return (size_t)__builtin_ctzll(columns);
}

/* A quote that is not closed takes the following rows into its field. */
static bool hides_rows(const struct td_csv_row *row)
{
    for (const struct td_bytes *f = row->fields; f < row->fields + row->count; f++) {
        bool later_line = false;
        for (size_t i = 0; i + 1u < f->len; i++) {
            later_line = later_line || f->ptr[i] == '\n' || f->ptr[i] == '\r';
            if (later_line && f->ptr[i] == '0' && f->ptr[i + 1u] == 'x')
                return true;
        }
    }
    return false;
}

static bool find_columns(const struct node_accounts_csv *r, struct node_accounts_row *out,
                         size_t *amount, const struct td_csv_row *row, struct cells is)
{
    char text[FIELD_BYTES], next[FIELD_BYTES];
    const uint64_t named = r->addresses != 0 ? r->addresses : ~r->notes;
    const uint64_t addresses =
        (is.addresses & named) != 0 ? is.addresses & named : BIT(first_of(named));
    const uint64_t amounts = r->amounts != 0 ? r->amounts : is.amounts & ~r->notes & ~addresses;
    if (r->width > 0 && row->count > r->width)
        return refuse(out,
                      "%zu fields, but the header has %zu: name every column, and put numbers that "
                      "contain \"%c\" in quotes",
                      row->count, r->width, r->csv.separator);
    if (!is_one(addresses))
        return refuse(out, "several addresses: name only the column of the accounts \"address\"");
    if (amounts != 0 && !is_one(amounts)) {
        copy_field(text, row, first_of(amounts));
        copy_field(next, row, first_of(amounts & (amounts - 1u)));
        return refuse(out,
                      "\"%.40s%c%.40s\" are two amounts: write numbers without \"%c\", and in a "
                      "header name only one column \"amount\"",
                      text, r->csv.separator, next, r->csv.separator);
    }
    copy_field(out->address, row, first_of(addresses));
    *amount = amounts != 0 ? first_of(amounts) : addresses == BIT(0) ? 1 : 0;
    if (*amount + 1u < row->count && r->csv.separator == ',' &&
        (is.amounts & r->notes & BIT(*amount + 1u)) != 0) {
        copy_field(text, row, *amount);
        copy_field(next, row, *amount + 1u);
        const char *unit = next + strspn(next, DIGITS ". ");
        if (text[strspn(text, DIGITS)] == '\0' && (*unit == '\0' || unit_named(unit) != NULL))
            return refuse(out,
                          "\"%.40s,%.40s\" may be one number: write the amount with its unit and "
                          "without a comma",
                          text, next);
    }
    return true;
}

/* The unit of an amount that has none of its own. */
static const char *unit_beside(const struct node_accounts_csv *r, const struct td_csv_row *row,
                               struct cells is)
{
    const char *unit = r->unit, *hinted = r->title_unit;
    for (size_t i = 0; i < row->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, row, i);
        if ((is.units & ~r->notes & BIT(i)) != 0)
            unit = both(unit, unit_named(text));
        else if ((r->units & BIT(i)) != 0 && text[0] != '\0')
            unit = FOREIGN;
        else if (((is.addresses | is.amounts) & BIT(i)) == 0 && unit == NULL)
            hinted = both(hinted, unit_mentioned(text));
    }
    /* A title or a note does not set the unit, but speaks against wei. */
    return unit == NULL && hinted != NULL && hinted != WEI ? FOREIGN : unit;
}

static bool read_amount(const struct node_accounts_csv *r, struct node_accounts_row *out,
                        char text[FIELD_BYTES], const char *beside)
{
    char number[FIELD_BYTES], plain[FIELD_BYTES];
    const size_t len = number_length(text);
    const char *own = (const char *)td_text_trim(td_bytes_of_text(text + len)).ptr;
    const char *unit = *own == '\0' ? beside : unit_named(own);
    snprintf(out->amount, sizeof out->amount, "%s", text);
    if (strncmp(text, "0x", 2) == 0)
        return beside == NULL || beside == WEI ||
               refuse(out, "\"%.60s\" is in hex, which means wei, but the table names another unit",
                      text);
    if (len > 0 && (*own | 0x20) == 'e' && own[1] != '\0' && strchr(DIGITS "+-", own[1]) != NULL)
        return refuse(out,
                      "\"%.60s\" may have been rounded by the spreadsheet: format the column as "
                      "text, or give it in ether",
                      text);
    if (len == 0 || (*own != '\0' && unit == NULL))
        return true; /* no amount, as the caller will say */
    if (unit == FOREIGN)
        return refuse(out,
                      "the unit of \"%.60s\" is not clear: head its column \"amount (ETH)\", "
                      "\"amount (gwei)\" or \"amount (wei)\", and name no other",
                      text);
    snprintf(number, sizeof number, "%.*s", (int)len, text);
    const char *fault = td_csv_number(plain, number);
    const size_t whole = strspn(number, DIGITS);
    /* Spreadsheets that part fields otherwise than by commas often group thousands by points. */
    if (fault == NULL && *own == '\0' && (r->csv.separator != ',' || unit == WEI) &&
        number[0] != '0' && whole >= 1u && whole <= 3u && number[whole] == '.' && len == whole + 4u)
        fault = "is ambiguous: write it without a thousands separator, or with its unit";
    snprintf(out->amount, sizeof out->amount, "%s%s", fault == NULL ? plain : "",
             unit != NULL ? unit : "");
    return fault == NULL || refuse(out, "\"%.60s\" %s", text, fault);
}

/* Rows that were pasted together may differ in their separators. */
static bool next_row(struct node_accounts_csv *r, struct td_csv_row *row)
{
    const struct td_csv before = r->csv;
    if (!td_csv_next(&r->csv, row))
        return false;
    for (const char *s = TD_CSV_SEPARATORS; *s != '\0' && row->count == 1; s++) {
        struct td_csv trial = {before.rest, before.line, *s};
        struct td_csv_row other;
        if (td_csv_next(&trial, &other) && other.count > 1 && classify(&other).addresses != 0) {
            r->csv = trial;
            *row = other;
        }
    }
    return true;
}

bool node_accounts_csv_next(struct node_accounts_csv *r, struct node_accounts_row *out)
{
    struct td_csv_row row;
    while (next_row(r, &row)) {
        const struct cells is = classify(&row);
        const bool data = is.addresses != 0 || (is.amounts != 0 && row.count > 1);
        char text[FIELD_BYTES];
        size_t amount = 0;
        *out = (struct node_accounts_row){.line = row.line};
        if (hides_rows(&row))
            return !refuse(out, "a quoted field takes in the following rows: close its quote");
        if (!data && take_header(r, &row))
            continue;
        copy_field(text, &row, 0);
        if (!data && !r->begun && strstr(text, "0x") == NULL) {
            take_title(r, &row);
            continue;
        }
        r->begun = true;
        if (find_columns(r, out, &amount, &row, is)) {
            copy_field(text, &row, amount);
            (void)read_amount(r, out, text, unit_beside(r, &row, is));
        }
        return true;
    }
    return false;
}

/* The separator is the first that sets an address apart, so Excel's "sep=;" is only a title. */
void node_accounts_csv_init(struct node_accounts_csv *r, struct td_bytes text)
{
    uint32_t earliest = UINT32_MAX;
    *r = (struct node_accounts_csv){.csv = {text, 1, ','}};
    for (const char *s = TD_CSV_SEPARATORS; *s != '\0'; s++) {
        struct td_csv trial = {text, 1, *s};
        struct td_csv_row row;
        for (uint32_t i = 0; i < TITLE_ROWS_MAX && td_csv_next(&trial, &row) && row.line < earliest;
             i++)
            if (row.count > 1 && classify(&row).addresses != 0) {
                earliest = row.line;
                r->csv.separator = *s;
            }
    }
}
