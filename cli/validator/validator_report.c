/* `tandem validator report`: a member's turns from the chain database, its earnings from L1, and
 * this home's gas from `tandem settle`.  The text is made from the JSON, so the two agree. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "chain/batch/settling.h"
#include "chain/blocks/turns.h"
#include "cli/session/session.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/l1_client.h"
#include "l1/calls/earnings.h"

#define ETHER_DECIMALS 18u
#define DAY_S 86400u
#define GWEI UINT64_C(1000000000)

struct day {
    uint64_t blocks, missed, excluded_epochs;
    bool is_incomplete; /* some of its blocks are pruned, or their missed turns unknown */
};

struct report {
    struct validator_command *v;
    const struct node_cli *cli;
    struct td_addr member;
    bool is_own, has_earnings, has_causes;
    uint64_t today, day_count;
    struct day days[NODE_EARNINGS_DAYS_MAX]; /* today first */
    uint64_t causes[NODE_MISSES];
    json_t *missed_after; /* counts by address */
    struct node_turns turns;
    struct node_earnings earnings;
    struct node_settling settling;
};

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* ---- turns */

static void add_turns(struct report *r, struct day *day)
{
    const struct node_turns *t = &r->turns;
    const uint16_t member = bft_set_find(&t->set, &r->member);
    char address[TD_ADDR_TEXT_BYTES];
    if (member == BFT_NO_SIGNER)
        return;
    day->blocks += t->blocks[member];
    day->missed += t->missed[member];
    day->excluded_epochs += bft_bitmap_has(&t->excluded, member);
    day->is_incomplete |= !t->has_table;
    r->has_causes |= member == t->own;
    for (uint32_t i = 0; i < NODE_MISSES && member == t->own; i++)
        r->causes[i] += t->causes[i];
    for (uint32_t before = 0; before < t->set.count; before++) {
        if (t->missed_after[member][before] == 0)
            continue;
        td_addr_print(address, &t->set.v[before].addr);
        const json_int_t sum = json_integer_value(json_object_get(r->missed_after, address));
        session_put_number(r->missed_after, address,
                           (uint64_t)sum + t->missed_after[member][before]);
    }
}

static enum td_error read_stretches(struct report *r, struct store_chain_reader *db)
{
    uint64_t final, last, age = 0;
    enum td_error err = store_chain_heights(db, &final, &last);
    for (; err == TD_OK && last > 0; last = r->turns.first - 1u) {
        /* A transaction for each block would cost locks; one for all would hold up checkpoints. */
        if ((err = store_chain_read_begin(db)) != TD_OK)
            break;
        err = node_turns_read(&r->turns, &r->v->l1.genesis, db, last, false);
        store_chain_read_end(db);
        if (err != TD_OK)
            break;
        age = r->today > r->turns.day ? r->today - r->turns.day : 0;
        if (age >= r->day_count)
            break;
        add_turns(r, &r->days[age]);
    }
    for (; err == TD_E_NOTFOUND && age < r->day_count; age++)
        r->days[age].is_incomplete = true;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static int read_turns(struct report *r)
{
    char path[NODE_PATH_BYTES];
    struct store_chain_reader *db;
    struct store_error why;
    node_cli_path(path, r->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    enum td_error err = store_chain_inspect(&db, path, &r->v->l1.genesis.genesis_hash, &why);
    if (err == TD_E_NOTFOUND)
        return VALIDATOR_FAIL(r->v, NODE_EXIT_NO_INPUT,
                              "%s is missing\nRun this in the home of a node that has synced",
                              path);
    if (err != TD_OK)
        return VALIDATOR_FAIL(r->v, err == TD_E_CORRUPT ? NODE_EXIT_CORRUPT : NODE_EXIT_IO, "%s",
                              why.text);
    err = read_stretches(r, db);
    store_chain_reader_close(db);
    return err == TD_OK
               ? NODE_EXIT_OK
               : VALIDATOR_FAIL(r->v, err == TD_E_CORRUPT ? NODE_EXIT_CORRUPT : NODE_EXIT_IO,
                                "%s: %s", path, td_error_text(err));
}

/* ---- money */

static int read_earnings(struct report *r)
{
    const struct node_stakes *s = &r->v->stakes;
    const struct node_earnings_query query = {.at = {s->rpc, s->at},
                                              .chain = s->chain,
                                              .registry = s->registry,
                                              .chain_id = r->v->l1.genesis.chain_id,
                                              .validator = r->member,
                                              .prover = node_l1_beneficiary(r->cli),
                                              .today = r->today,
                                              .day_count = (uint32_t)r->day_count};
    const enum td_error err = node_earnings_read(&r->earnings, &query);
    r->has_earnings = err == TD_OK;
    return err == TD_E_NOTFOUND ? NODE_EXIT_OK : validator_check(r->v, err);
}

static void read_gas(struct report *r)
{
    char folder[NODE_PATH_BYTES], path[NODE_PATH_BYTES + sizeof NODE_SETTLING_FILE + 1u];
    node_home_archive_path(folder, r->cli);
    (void)snprintf(path, sizeof path, "%s/" NODE_SETTLING_FILE, folder);
    if (!r->is_own || node_settling_read(&r->settling, path) != TD_OK)
        r->settling.spent_count = 0;
}

/* ---- output */

static void put_amount_or_null(json_t *object, const char *name, bool is_known, struct td_wei wei)
{
    if (is_known)
        session_put_amount(object, name, &wei);
    else
        (void)json_object_set_new(object, name, json_null());
}

static bool has_refunds(const struct report *r)
{
    return r->has_earnings && !td_addr_is_zero(&r->earnings.committer);
}

static json_t *describe_day(const struct report *r, uint64_t age)
{
    const struct day *d = &r->days[age];
    const struct node_settling *s = &r->settling;
    const uint64_t day = r->today - age;
    const bool is_paid = r->has_earnings && age < r->earnings.known_days;
    struct td_wei gas = td_wei_of_u64(0);
    char date[16] = "";
    struct tm utc;
    if (gmtime_r(&(time_t){(time_t)(day * DAY_S)}, &utc) != NULL)
        (void)strftime(date, sizeof date, "%Y-%m-%d", &utc);
    for (uint32_t i = 0; i < s->spent_count; i++)
        if (s->spent[i].day == day)
            TD_ASSERT(td_wei_mul_u64(&gas, &(struct td_wei){{s->spent[i].gwei}}, GWEI, 0) == TD_OK);
    json_t *row =
        json_pack("{s:s,s:I,s:I,s:I,s:I,s:b}", "date", date, "turns",
                  (json_int_t)d->blocks + (json_int_t)d->missed, "blocks", (json_int_t)d->blocks,
                  "missed", (json_int_t)d->missed, "excludedEpochs", (json_int_t)d->excluded_epochs,
                  "pruned", d->is_incomplete);
    put_amount_or_null(row, "earned", is_paid, r->earnings.days[age].validating);
    put_amount_or_null(row, "earnedByProving", is_paid && r->is_own, r->earnings.days[age].proving);
    put_amount_or_null(row, "gas", s->spent_count > 0 && day >= s->spent[0].day, gas);
    put_amount_or_null(row, "refunded", is_paid && has_refunds(r), r->earnings.days[age].refunded);
    return row;
}

static json_t *describe(const struct report *r)
{
    json_t *root = json_object(), *days = json_array(), *causes = json_object();
    session_put_address(root, "address", &r->member);
    if (r->has_earnings && r->v->own.state != NODE_STAKE_UNKNOWN)
        session_put_address(root, "owner", &r->v->own.owner);
    if (!td_addr_is_zero(&r->v->pool.address))
        session_put_number(root, "commission", r->v->pool.commission);
    if (has_refunds(r))
        session_put_address(root, "committer", &r->earnings.committer);
    for (uint64_t age = r->day_count; age-- > 0;)
        (void)json_array_append_new(days, describe_day(r, age));
    (void)json_object_set_new(root, "days", days);
    (void)json_object_set(root, "missedAfter", r->missed_after);
    for (enum node_miss miss = NODE_MISS_DOWN; miss < NODE_MISSES; miss++)
        session_put_number(causes, node_miss_name(miss), r->causes[miss]);
    (void)json_object_set(root, "causes", r->has_causes ? causes : json_null());
    json_decref(causes);
    put_amount_or_null(root, "earned", r->has_earnings, r->earnings.total);
    put_amount_or_null(root, "uncollected", r->has_earnings, r->earnings.uncollected);
    put_amount_or_null(root, "refundsUncovered", has_refunds(r), r->earnings.uncovered);
    put_amount_or_null(root, "refundsUnclaimed", has_refunds(r), r->earnings.credit);
    return root;
}

/* In ether, cut after the gwei, so that a column's points line up. */
static const char *ether(char out[NODE_AMOUNT_TEXT_BYTES], const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    char whole[TD_WEI_TEXT_BYTES];
    struct td_wei amount;
    if (text == NULL || node_amount_parse(&amount, text) != NULL)
        return "-";
    (void)td_wei_div_u32(&amount, (uint32_t)GWEI);
    const uint32_t gwei = td_wei_div_u32(&amount, (uint32_t)GWEI);
    td_wei_print(whole, &amount);
    (void)snprintf(out, NODE_AMOUNT_TEXT_BYTES, "%.60s.%09" PRIu32, whole, gwei);
    return out;
}

static uint64_t count(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static void print_missed(FILE *out, json_t *root)
{
    static const char *const WORDS[NODE_MISSES] = {"down", "no signer", "skipped", "late",
                                                   "refused"};
    const json_t *causes = json_object_get(root, "causes"), *number;
    const char *address;
    if (json_object_size(json_object_get(root, "missedAfter")) == 0)
        return;
    fputs("\nmissed turns, by the leader before\n", out);
    json_object_foreach(json_object_get(root, "missedAfter"), address, number)
        fprintf(out, "  %-42s %8" PRIu64 "\n", address, (uint64_t)json_integer_value(number));
    if (json_is_object(causes))
        fputs("missed turns, by cause\n", out);
    for (enum node_miss miss = NODE_MISS_DOWN; miss < NODE_MISSES; miss++)
        if (count(causes, node_miss_name(miss)) > 0)
            fprintf(out, "  %-42s %8" PRIu64 "\n", WORDS[miss],
                    count(causes, node_miss_name(miss)));
}

static void print_totals(const struct report *r, FILE *out)
{
    char a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES], account[TD_ADDR_TEXT_BYTES];
    fprintf(out, "\nearned in all  %s, of which %s is not collected yet\n",
            session_ether_print(a, &r->earnings.total),
            session_ether_print(b, &r->earnings.uncollected));
    td_addr_print(account, &r->earnings.committer);
    if (has_refunds(r))
        fprintf(out, "refunds        to %s: %s is not claimed yet, and %s waits for fees\n",
                account, session_ether_print(a, &r->earnings.credit),
                session_ether_print(b, &r->earnings.uncovered));
    else if (!td_addr_is_zero(&r->v->payers.list[0].refunds))
        fputs("refunds        none, until its owner runs `tandem validator name-committer`\n", out);
}

static void print(const struct report *r, FILE *out, json_t *root)
{
    char a[NODE_AMOUNT_TEXT_BYTES], b[NODE_AMOUNT_TEXT_BYTES], c[NODE_AMOUNT_TEXT_BYTES];
    char d[NODE_AMOUNT_TEXT_BYTES];
    const char *owner = json_string_value(json_object_get(root, "owner"));
    const json_t *day;
    size_t index;
    bool is_pruned = false;
    fprintf(out, "validator  %s%s\n", json_string_value(json_object_get(root, "address")),
            r->is_own ? ", this home's" : "");
    if (!td_addr_is_zero(&r->v->pool.address))
        fprintf(
            out,
            "owner      %s, a pool: its accounts share what it earns, less a commission of %s\n",
            owner, node_commission_print(a, r->v->pool.commission));
    else if (owner != NULL)
        fprintf(out, "owner      %s\n", owner);
    fprintf(out, "\n%-10s  %7s %7s %7s %8s  %12s %12s %12s %12s\n", "day (UTC)", "turns", "blocks",
            "missed", "excluded", "earned ETH", "proving ETH", "gas ETH", "refunded ETH");
    json_array_foreach(json_object_get(root, "days"), index, day)
    {
        const bool lacks = json_is_true(json_object_get(day, "pruned"));
        is_pruned |= lacks;
        fprintf(out,
                "%-10s%c %7" PRIu64 " %7" PRIu64 " %7" PRIu64 " %8" PRIu64
                "  %12s %12s %12s %12s\n",
                json_string_value(json_object_get(day, "date")), lacks ? '*' : ' ',
                count(day, "turns"), count(day, "blocks"), count(day, "missed"),
                count(day, "excludedEpochs"), ether(a, day, "earned"),
                ether(b, day, "earnedByProving"), ether(c, day, "gas"), ether(d, day, "refunded"));
    }
    if (is_pruned)
        fputs("* incomplete: this node has pruned blocks of the day, or never had them\n", out);
    if (r->has_earnings && r->earnings.known_days < r->day_count)
        fputs("L1's endpoint has pruned the events of the days without earnings\n", out);
    print_missed(out, root);
    if (r->has_earnings)
        print_totals(r, out);
}

/* The JSON's days, with its names.  Amounts are exact and in ether, and empty where unknown. */
static void print_csv(FILE *out, const json_t *root)
{
    char text[NODE_TOKEN_AMOUNT_TEXT_BYTES];
    const char *name;
    json_t *day, *value;
    size_t index;
    json_array_foreach(json_object_get(root, "days"), index, day)
    {
        struct td_wei amount;
        if (index == 0)
            json_object_foreach(day, name, value)
                fprintf(out, "%s%s", strcmp(name, "date") == 0 ? "" : ",", name);
        json_object_foreach(day, name, value)
        {
            const char *string = json_string_value(value);
            fputc(strcmp(name, "date") == 0 ? '\n' : ',', out);
            if (string != NULL && node_amount_parse(&amount, string) == NULL)
                string = node_token_amount_print(text, &amount, ETHER_DECIMALS, "ETH");
            if (string != NULL)
                fprintf(out, "%.*s", (int)strcspn(string, " "), string);
            else if (!json_is_null(value))
                (void)json_dumpf(value, out, JSON_ENCODE_ANY);
        }
    }
    fputc('\n', out);
}

/* ---- the command */

static int choose_member(struct report *r)
{
    struct validator_command *v = r->v;
    char ignored[1];
    /* A follower has no key, and may report on any member. */
    FILE *err = r->cli->word_count > 0 ? fmemopen(ignored, sizeof ignored, "w") : v->l1.prover.err;
    TD_ASSERT(err != NULL);
    const int own = node_signer_key(r->cli, err, &v->key);
    int code = own;
    r->member = v->key.addr;
    if (r->cli->word_count > 0) {
        (void)fclose(err);
        code = node_cli_address(r->cli, v->l1.prover.err, "ADDRESS", r->cli->words[0], &r->member);
    }
    r->is_own = own == NODE_EXIT_OK && td_addr_eq(&r->member, &v->key.addr);
    v->key.addr = r->member;
    return code;
}

static int gather(struct report *r)
{
    struct validator_command *v = r->v;
    if (v->days != NULL && !node_cli_number(&r->day_count, v->days, 1, NODE_EARNINGS_DAYS_MAX))
        return VALIDATOR_FAIL(v, NODE_EXIT_USAGE, "--days: 1 to %u", NODE_EARNINGS_DAYS_MAX);
    if (v->csv && r->cli->json)
        return VALIDATOR_FAIL(v, NODE_EXIT_USAGE, "--csv and --json exclude each other");
    int code = validator_connect(v);
    if (code == NODE_EXIT_OK)
        code = choose_member(r);
    if (code == NODE_EXIT_OK && v->l1.rpc != NULL)
        code = validator_check(v, validator_read(v));
    if (code != NODE_EXIT_OK)
        return code;
    /* The clock of a development L1 may be days ahead. */
    r->today = larger((uint64_t)time(NULL), v->stakes.at.time) / DAY_S;
    const uint64_t born = v->l1.genesis.timestamp_ms / NODE_DAY_MS;
    if (born <= r->today && r->today - born < r->day_count)
        r->day_count = r->today - born + 1u;
    read_gas(r);
    code = read_turns(r);
    return code == NODE_EXIT_OK && v->l1.rpc != NULL ? read_earnings(r) : code;
}

int validator_report(struct validator_command *v)
{
    struct report *r = calloc(1, sizeof *r);
    TD_ASSERT(r != NULL && (r->missed_after = json_object()) != NULL);
    r->v = v;
    r->cli = &v->l1.prover.cli;
    r->day_count = NODE_EARNINGS_DAYS_DEFAULT;
    const int code = gather(r);
    json_t *root = code == NODE_EXIT_OK ? describe(r) : NULL;
    if (root != NULL && r->cli->json) {
        (void)json_dumpf(root, v->l1.prover.out, JSON_COMPACT);
        fputc('\n', v->l1.prover.out);
    } else if (root != NULL && v->csv) {
        print_csv(v->l1.prover.out, root);
    } else if (root != NULL) {
        print(r, v->l1.prover.out, root);
    }
    json_decref(root);
    json_decref(r->missed_after);
    free(r);
    return code;
}
