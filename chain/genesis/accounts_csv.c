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
/* 10^12 ether is far more than exists, and 10^12 wei is a millionth of one. */
#define ETHER_DIGITS_MAX 12u
#define BIT(column) (UINT64_C(1) << (column))

_Static_assert(TD_CSV_FIELDS_MAX <= 64u, "a set of columns is one word");

static const char WEI[] = "wei", ETHER[] = "ether", GWEI[] = "gwei";
static const char FOREIGN[] = "?"; /* a unit that is none of these, or several */
static const char UNSURE[] = "~";  /* perhaps a unit: only what is too large for ether is wei */

#define AMOUNT_NAMES "amount amounts balance balances value allocation quantity"
#define ETHER_NAMES "eth ether ethers"
#define FILLERS "in initial genesis"
#define PRICE_NAMES "price rate fee fees gas"
static const char ADDRESS_NAMES[] = "address addresses addr account accounts wallet wallets "
                                    "recipient receiver holder owner payee beneficiary to";
static const char UNIT_NAMES[] = "unit units currency denomination token asset symbol decimals";
/* Of columns that say neither who is paid nor how much. */
static const char NOTE_NAMES[] =
    "note notes comment comments memo name label description date type "
    "from sender refund delegate delegated referrer " PRICE_NAMES;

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
    if (is_among(word, ETHER_NAMES " Ξ"))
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

static bool is_digits(const char *text)
{
    return text[strspn(text, DIGITS)] == '\0';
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
        /* After an address alone, a long or padded number is no second one. */
        const bool padded = row->count == 2u && out.addresses != 0 &&
                            (strncmp(text, "0x00000000", 10) == 0 || is_digits(text));
        if (is_like_address(row->fields[i]) && !padded)
            out.addresses |= BIT(i);
        else if (is_like_amount(text))
            out.amounts |= BIT(i);
        else if (unit_named(text) != NULL)
            out.units |= BIT(i);
    }
    return out;
}

static bool is_one(uint64_t columns)
{
    return columns != 0 && (columns & (columns - 1u)) == 0;
}

static bool is_data(const struct td_csv_row *row, struct cells is)
{
    return is.addresses != 0 || (is.amounts != 0 && row->count > 1);
}

/* Rows that were pasted together may differ in their separators. */
static bool next_row(struct td_csv *csv, struct td_csv_row *row)
{
    const struct td_csv before = *csv;
    if (!td_csv_next(csv, row))
        return false;
    for (const char *s = TD_CSV_SEPARATORS; *s != '\0' && row->count == 1; s++) {
        struct td_csv trial = {before.rest, before.line, *s};
        struct td_csv_row other;
        if (td_csv_next(&trial, &other) && other.count > 1 && classify(&other).addresses != 0) {
            *csv = trial;
            *row = other;
        }
    }
    return true;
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

static bool has_only(const char *text, const char *names)
{
    char word[FIELD_BYTES];
    while (next_word(word, &text))
        if (!is_among(word, names))
            return false;
    return true;
}

static const char *common_unit(const char *unit, const char *other)
{
    return unit == NULL || unit == other ? other : other == NULL ? unit : FOREIGN;
}

static const char *unit_mentioned(const char *text)
{
    static const char OTHERS[] =
        "usd eur gbp chf usdc usdt dai btc weth keth meth kwei mwei finney "
        "szabo milli milliether micro microether nano pico kilo mega k m mm mn bn thousand "
        "thousands million millions billion billions";
    char word[FIELD_BYTES];
    const char *unit = strchr(text, '$') != NULL || strstr(text, "€") != NULL ? FOREIGN
                       : strstr(text, "Ξ") != NULL                            ? ETHER
                                                                              : NULL;
    while (next_word(word, &text))
        unit = common_unit(unit, is_among(word, OTHERS) ? FOREIGN : unit_named(word));
    return unit;
}

/* "000s", "10^18" or "1e-18". */
static bool has_scale(const char *text)
{
    for (const char *at = text; *at != '\0'; at++)
        if (isdigit((unsigned char)*at) && (at[1] | 0x20) == 'e' && strspn(at + 2, DIGITS "+-") > 0)
            return true;
    return strstr(text, "00") != NULL || strchr(text, '^') != NULL;
}

/* Of the header of amounts.  Whatever else stands in brackets may scale the unit, or be one. */
static const char *header_unit(const char *text)
{
    const char *unit = unit_mentioned(text), *brackets = strpbrk(text, "([");
    const bool more = brackets != NULL && (strpbrk(brackets, DIGITS) != NULL ||
                                           !has_only(brackets, ETHER_NAMES " gwei " FILLERS));
    if (unit == NULL)
        return more || (has_word(text, "in") && !has_only(text, AMOUNT_NAMES " " FILLERS)) ? UNSURE
                                                                                           : NULL;
    return has_scale(text) || has_word(text, PRICE_NAMES) || (more && unit != WEI) ? FOREIGN : unit;
}

struct header {                /* columns, as bits */
    uint64_t addresses, plain; /* "payee" or "L1 address"; of these, just "address" */
    uint64_t amounts, foreign; /* "balance" or "ETH"; "value (USD)" */
    uint64_t mentions;         /* "bonus (ETH)" */
    uint64_t units, notes;
};

static struct header read_header(const struct td_csv_row *row)
{
    struct header h = {.addresses = 0};
    for (size_t i = 0; i < row->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, row, i);
        const bool unit = unit_mentioned(text) != NULL;
        if (has_word(text, NOTE_NAMES))
            h.notes |= BIT(i);
        else if (has_word(text, AMOUNT_NAMES) ||
                 (unit && has_only(text, ETHER_NAMES " gwei wei " FILLERS)))
            *(header_unit(text) == FOREIGN ? &h.foreign : &h.amounts) |= BIT(i);
        else if (has_word(text, ADDRESS_NAMES))
            h.addresses |= BIT(i);
        else if (unit)
            h.mentions |= BIT(i);
        else if (has_word(text, UNIT_NAMES))
            h.units |= BIT(i);
        if (has_word(text, "address addresses") &&
            has_only(text, "address addresses wallet eth ethereum"))
            h.plain |= BIT(i);
    }
    return h;
}

/* Of a row that is not data.  Within a table, a header must name both columns. */
static bool is_header(const struct td_csv_row *row, bool begun)
{
    const struct header h = read_header(row);
    const bool addresses = h.addresses != 0, amounts = (h.amounts | h.foreign | h.mentions) != 0;
    return row->count >= 2u && (begun ? addresses && amounts : addresses || amounts);
}

/* What the rows up to the next header hold in each column; *width is that of the widest. */
static struct cells survey(size_t *width, struct td_csv csv)
{
    struct cells all = {0, 0, 0};
    struct td_csv_row row;
    *width = 0;
    while (next_row(&csv, &row)) {
        const struct cells is = classify(&row);
        if (!is_data(&row, is) && is_header(&row, true))
            break;
        all.addresses |= is.addresses;
        all.amounts |= is.amounts;
        *width = row.count > *width ? row.count : *width;
    }
    return all;
}

/* Chooses the columns for the whole table under `header`, whose rows begin at `rows`. */
static void begin_table(struct node_accounts_csv *r, const struct td_csv_row *header,
                        struct td_csv rows)
{
    size_t width;
    const struct header h = read_header(header);
    const struct cells seen = survey(&width, rows);
    const bool pairs = width <= 2u && seen.addresses == BIT(0);
    const uint64_t named = h.amounts != 0 ? h.amounts : h.foreign; /* else, say, their worth */
    uint64_t addresses = is_one(h.plain) ? h.plain : h.addresses | (seen.addresses & ~named);
    if (is_one(addresses) && !pairs)
        addresses &= ~h.notes;
    uint64_t amounts = named != 0 ? named : h.mentions | (seen.amounts & ~h.notes & ~h.units);
    if (header->count == 0 && addresses == 0) /* so that the first cell is reported */
        addresses = BIT(0);
    if (header->count == 2u && pairs) { /* ADDRESS,AMOUNT, whatever they are called */
        addresses = BIT(0);
        amounts = BIT(1);
    }
    amounts &= ~addresses;
    *r = (struct node_accounts_csv){.csv = r->csv,
                                    .begun = true,
                                    .width = header->count,
                                    .addresses = addresses,
                                    .amounts = amounts,
                                    .units = h.units & ~amounts,
                                    .notes = h.notes,
                                    .title_unit = r->title_unit,
                                    .hint = r->title_unit};
    for (size_t i = 0; i < header->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, header, i);
        if ((amounts & BIT(i)) != 0)
            r->unit = header_unit(text);
        else if (((h.addresses | h.foreign) & BIT(i)) == 0)
            r->hint = common_unit(r->hint, unit_mentioned(text));
    }
}

static void take_title(struct node_accounts_csv *r, const struct td_csv_row *row)
{
    for (size_t i = 0; i < row->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, row, i);
        r->title_unit = common_unit(r->title_unit, unit_mentioned(text));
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

/* Whether a comma may have cut one number in two.  Any number is suspect as a note; elsewhere, a
 * group of thousands is. */
static bool is_split(const char *text, const char *next, bool note)
{
    const char *unit = next + strspn(next, DIGITS ". ");
    return is_digits(text) && is_like_amount(next) && (*unit == '\0' || unit_named(unit) != NULL) &&
           (note || (strlen(text) <= 3u && strspn(next, DIGITS) == 3u));
}

static bool find_columns(const struct node_accounts_csv *r, struct node_accounts_row *out,
                         size_t *amount, const struct td_csv_row *row, struct cells is)
{
    char text[FIELD_BYTES], next[FIELD_BYTES];
    const uint64_t addresses = r->addresses;
    const uint64_t amounts = r->width > 0 ? r->amounts : is.amounts & ~addresses;
    if (r->width > 0 && row->count > r->width)
        return refuse(out,
                      "%zu fields, but the header has %zu: name every column, and put numbers that "
                      "contain \"%c\" in quotes",
                      row->count, r->width, r->csv.separator);
    if (addresses == 0)
        return refuse(out, "no column of accounts: name one \"address\" in the header");
    if (amounts == 0 && r->width > 0)
        return refuse(out, "no column of amounts: name one \"amount\" in the header");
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
    copy_field(text, row, *amount);
    copy_field(next, row, *amount + 1u);
    if (*amount + 1u < row->count && r->csv.separator == ',' &&
        is_split(text, next, (r->notes & BIT(*amount + 1u)) != 0))
        return refuse(out,
                      "\"%.40s,%.40s\" may be one number: write the amount with its unit and "
                      "without a comma",
                      text, next);
    return true;
}

/* The unit of an amount that has none of its own. */
static const char *unit_beside(const struct node_accounts_csv *r, const struct td_csv_row *row,
                               struct cells is)
{
    const char *unit = r->unit, *hinted = r->hint;
    for (size_t i = 0; i < row->count; i++) {
        char text[FIELD_BYTES];
        copy_field(text, row, i);
        if ((is.units & ~r->notes & BIT(i)) != 0)
            unit = common_unit(unit, unit_named(text));
        else if ((r->units & BIT(i)) != 0 && text[0] != '\0')
            unit = FOREIGN;
        else if (((is.addresses | is.amounts) & BIT(i)) == 0 && unit == NULL)
            hinted = common_unit(hinted, unit_mentioned(text));
    }
    /* A title or a note does not set the unit, but speaks against wei. */
    if (unit != NULL || hinted == NULL || hinted == WEI)
        return unit;
    return hinted == ETHER ? UNSURE : FOREIGN;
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
        return beside == NULL || beside == WEI || beside == UNSURE ||
               refuse(out, "\"%.60s\" is in hex, which means wei, but the table names another unit",
                      text);
    if (len > 0 && (*own | 0x20) == 'e' && own[1] != '\0' && strchr(DIGITS "+-", own[1]) != NULL)
        return refuse(out,
                      "\"%.60s\" may have been rounded by the spreadsheet: format the column as "
                      "text, or give it in ether",
                      text);
    if (len == 0 || (*own != '\0' && unit == NULL))
        return true; /* no amount, as the caller will say */
    snprintf(number, sizeof number, "%.*s", (int)len, text);
    const char *fault = td_csv_number(plain, number);
    const bool large =
        fault == NULL && strspn(plain + strspn(plain, "0"), DIGITS) > ETHER_DIGITS_MAX;
    if (unit == UNSURE && (large || strcmp(number, "0") == 0))
        unit = WEI;
    if (unit == ETHER && *own == '\0' && large)
        return refuse(out,
                      "\"%.60s\" looks like wei, but the table says ether: write its unit after it",
                      text);
    if (unit == FOREIGN || unit == UNSURE)
        return refuse(out,
                      "the unit of \"%.60s\" is not clear: head its column \"amount (ETH)\", "
                      "\"amount (gwei)\" or \"amount (wei)\", and name no other",
                      text);
    const size_t whole = strspn(number, DIGITS);
    /* Spreadsheets that part fields otherwise than by commas often group thousands by points. */
    if (fault == NULL && *own == '\0' && (r->csv.separator != ',' || unit == WEI) &&
        number[0] != '0' && whole >= 1u && whole <= 3u && number[whole] == '.' && len == whole + 4u)
        fault = "is ambiguous: write it without a thousands separator, or with its unit";
    snprintf(out->amount, sizeof out->amount, "%s%s", fault == NULL ? plain : "",
             unit != NULL ? unit : "");
    return fault == NULL || refuse(out, "\"%.60s\" %s", text, fault);
}

bool node_accounts_csv_next(struct node_accounts_csv *r, struct node_accounts_row *out)
{
    struct td_csv_row row;
    for (struct td_csv before = r->csv; next_row(&r->csv, &row); before = r->csv) {
        const struct cells is = classify(&row);
        const bool data = is_data(&row, is);
        char text[FIELD_BYTES];
        size_t amount = 0;
        *out = (struct node_accounts_row){.line = row.line};
        if (hides_rows(&row))
            return !refuse(out, "a quoted field takes in the following rows: close its quote");
        if (!data && is_header(&row, r->begun)) {
            begin_table(r, &row, r->csv);
            continue;
        }
        copy_field(text, &row, 0);
        if (!data && !r->begun && strstr(text, "0x") == NULL) {
            take_title(r, &row);
            continue;
        }
        if (!r->begun)
            begin_table(r, &(struct td_csv_row){.count = 0}, before);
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
