#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/text.h"
#include "chain/genesis/accounts_csv.h"
#include "cli/found/draft_internal.h"
#include "cli/found/registration.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "l1/deploy/factory.h"

#define FLAGS (NODE_GENESIS_DRAFT | NODE_GENESIS_NO_STATE)

int node_draft_save(const struct node_draft *d, const struct node_genesis *g)
{
    struct td_file_draft file;
    if (td_file_begin_shared(&file, d->path, 0644) != 0)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_CANT_CREATE, "%s: %s", d->path,
                             strerror(errno));
    struct node_checked *written = NULL;
    int code = NODE_EXIT_OK;
    if (node_genesis_write(g, file.stream) != 0) {
        code = node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "%s: %s", d->path, strerror(errno));
    } else {
        written = node_checked_read(file.draft.path, FLAGS);
        node_checked_review_stakes(written);
        code = node_checked_print(written, d->err, d->path, NODE_FINDING_UNSAFE);
    }
    if (code != NODE_EXIT_OK) {
        td_file_discard(&file);
    } else if (td_file_commit(&file, TD_FILE_SYNCED) != 0) {
        code = node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "%s: %s", d->path, strerror(errno));
    } else {
        node_genesis_describe(&written->genesis, d->out, d->cli->json);
    }
    node_checked_free(written);
    return code;
}

/* The file to change.  *out is the caller's to free, also after a failure. */
static int open_draft(const struct node_draft *d, struct node_checked **out)
{
    char database[NODE_PATH_BYTES + 16u];
    const char *slash = strrchr(d->path, '/');
    *out = NULL;
    snprintf(database, sizeof database, "%.*sdata/chain.db",
             slash == NULL ? 0 : (int)(slash + 1 - d->path), d->path);
    if (access(database, F_OK) == 0)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_CANT_CREATE,
                             "%s belongs to a chain that has started (%s), and never changes\n"
                             "Validators join it with `tandem validator join`",
                             d->path, database);
    struct node_checked *c = *out = node_checked_read(d->path, FLAGS);
    if (c->report.err == TD_E_NOTFOUND)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_NO_INPUT,
                             "no genesis at %s\n`tandem genesis new` makes one; --genesis FILE "
                             "names another",
                             d->path);
    /* Written again, a mistyped address would lose the checksum that shows it. */
    if (c->report.err != TD_OK || c->report.count[NODE_FINDING_UNSAFE] > 0)
        return node_checked_print(c, d->err, d->path, NODE_FINDING_UNSAFE);
    memset(&c->report, 0, sizeof c->report); /* from here on, for the command's own input */
    return NODE_EXIT_OK;
}

static int save_unless_refused(const struct node_draft *d, const struct node_checked *c)
{
    char name[64];
    snprintf(name, sizeof name, "tandem %s", d->cli->spec->command);
    const int code = node_checked_print(c, d->err, name, NODE_FINDING_INVALID);
    return code == NODE_EXIT_OK ? node_draft_save(d, &c->genesis) : code;
}

/* ---- accounts */

struct adding {
    struct node_checked *c;
    struct node_genesis_account *accounts; /* the file's, then the new ones; owned */
    uint32_t count, cap;
    uint32_t dust_count;  /* of bare numbers that may have been meant as ether */
    char first_dust[160]; /* place and number */
};

static void add_account(struct adding *a, const char *where, const char *address,
                        const char *amount)
{
    struct node_genesis_report *report = &a->c->report;
    struct node_genesis_account account = {.nonce = 0};
    struct td_wei balance;
    const char *bad_address = node_address_parse(&account.addr, address);
    const char *bad_amount = node_amount_parse(&balance, amount);
    if (bad_address != NULL)
        node_genesis_refuse(report, TD_E_MALFORMED, "%s\"%.60s\" %s", where, address, bad_address);
    if (bad_amount != NULL)
        node_genesis_refuse(report, TD_E_MALFORMED, "%s\"%.60s\" %s", where, amount, bad_amount);
    if (bad_address != NULL || bad_amount != NULL)
        return;
    if (node_amount_is_bare_dust(&balance, amount) && a->dust_count++ == 0)
        snprintf(a->first_dust, sizeof a->first_dust, "%s%.20s", where, amount);
    memcpy(account.balance.w, balance.limb, sizeof account.balance.w);
    const struct node_genesis_account *old = node_genesis_account(&a->c->genesis, &account.addr);
    if (old != NULL && !exec_u256_eq(&old->balance, &account.balance))
        node_genesis_refuse(report, TD_E_EXISTS,
                            "%s%s is in the file already, with another balance", where, address);
    else if (a->count == a->cap)
        node_genesis_refuse(report, TD_E_LIMIT, "%smore than %u accounts", where,
                            NODE_GENESIS_LEAVES_MAX);
    else if (old == NULL)
        a->accounts[a->count++] = account;
}

static void add_csv(struct adding *a, const char *path, struct td_bytes text)
{
    struct node_accounts_csv csv;
    struct node_accounts_row row;
    uint64_t rows = 0;
    for (node_accounts_csv_init(&csv, text); node_accounts_csv_next(&csv, &row); rows++) {
        char where[128];
        snprintf(where, sizeof where, "%.100s:%" PRIu32 ": ", path, row.line);
        if (row.fault[0] != '\0')
            node_genesis_refuse(&a->c->report, TD_E_MALFORMED, "%s%s", where, row.fault);
        else
            add_account(a, where, row.address, row.amount);
    }
    if (rows == 0)
        node_genesis_refuse(&a->c->report, TD_E_MALFORMED, "%.100s: no rows of ADDRESS,AMOUNT",
                            path);
}

int node_draft_merge_accounts(const struct node_draft *d, struct node_checked *c,
                              struct td_bytes csv)
{
    struct node_genesis *g = &c->genesis;
    const uint64_t most = g->account_count + d->cli->word_count + csv.len / TD_ADDR_TEXT_BYTES + 1u;
    struct adding a = {.c = c, .count = g->account_count};
    a.cap = most < NODE_GENESIS_LEAVES_MAX ? (uint32_t)most : NODE_GENESIS_LEAVES_MAX;
    a.accounts = malloc(a.cap * sizeof *a.accounts);
    if (a.accounts == NULL)
        return node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "no memory for the accounts");
    if (a.count > 0)
        memcpy(a.accounts, g->accounts, a.count * sizeof *a.accounts);
    for (size_t i = 0; i < d->cli->word_count; i += 2)
        add_account(&a, "", d->cli->words[i], d->cli->words[i + 1u]);
    if (d->csv != NULL)
        add_csv(&a, d->csv, csv);
    if (a.dust_count > 0)
        node_cli_warn(d->cli, d->err,
                      "%s without a unit is wei, less than one gwei (%" PRIu32
                      " such in all)\nFor ether, write the unit after each number, or head a CSV "
                      "column \"amount (ETH)\"",
                      a.first_dust, a.dust_count);
    g->accounts = a.accounts;
    g->account_count = a.count;
    return NODE_EXIT_OK;
}

int node_draft_add_accounts(const struct node_draft *d)
{
    struct node_checked *c = NULL;
    size_t len = 0;
    if (d->cli->word_count % 2u != 0 || (d->cli->word_count == 0 && d->csv == NULL))
        return node_cli_fail(d->cli, d->err, NODE_EXIT_USAGE,
                             "expected pairs such as 0x… 32ether, or --csv FILE");
    uint8_t *file = d->csv == NULL ? NULL : td_file_read(d->csv, NODE_GENESIS_BYTES_MAX, &len);
    if (d->csv != NULL && file == NULL)
        return node_cli_fail(d->cli, d->err, errno == ENOENT ? NODE_EXIT_NO_INPUT : NODE_EXIT_IO,
                             "%s: %s", d->csv, strerror(errno));
    struct td_bytes csv = td_bytes_of(file, len);
    const char *why = len == 0 ? NULL : td_text_begin(&csv);
    int code = why != NULL ? node_cli_fail(d->cli, d->err, NODE_EXIT_CONFIG, "%s: %s", d->csv, why)
                           : open_draft(d, &c);
    TD_ASSERT(code != NODE_EXIT_OK || c != NULL);
    if (code == NODE_EXIT_OK && !td_addr_is_zero(&c->genesis.factory))
        code = node_cli_fail(d->cli, d->err, NODE_EXIT_CONFIG,
                             "%s is of a factory's chain, which begins without accounts\nFund them "
                             "with tandem chain create --deposit AMOUNT --for LIST",
                             d->path);
    if (code == NODE_EXIT_OK)
        code = node_draft_merge_accounts(d, c, csv);
    if (code == NODE_EXIT_OK) {
        code = save_unless_refused(d, c);
        free(c->genesis.accounts);
    }
    node_checked_free(c);
    free(file);
    return code;
}

/* ---- validators */

/* Whole ether, which is the registry's unit unless `tandem l1 deploy` is given another. */
static int read_weight(const struct node_draft *d, uint64_t *weight)
{
    struct td_wei stake;
    const int code = node_cli_amount(d->cli, d->err, "--stake", d->stake, &stake);
    if (code != NODE_EXIT_OK)
        return code;
    const uint32_t low = td_wei_div_u32(&stake, 1000000000u);
    const uint32_t high = td_wei_div_u32(&stake, 1000000000u);
    *weight = stake.limb[0];
    if (low == 0 && high == 0 && td_wei_is_u64(&stake) && *weight > 0)
        return NODE_EXIT_OK;
    return node_cli_fail(d->cli, d->err, NODE_EXIT_USAGE,
                         "--stake: \"%.60s\" is not a whole number of ether, such as 32ether",
                         d->stake);
}

/* `weight` 0: as it was, or 1.  given[i]: validator i came from a file of this command. */
static void add_validator(struct node_checked *c, const char *path, uint64_t weight,
                          bool given[BFT_SIGNERS_MAX])
{
    struct node_genesis *g = &c->genesis;
    struct node_registration r;
    char why[NODE_REGISTRATION_WHY_BYTES];
    if (!node_registration_read(&r, path, why) || !node_registration_fits(&r, g, why)) {
        node_genesis_refuse(&c->report, access(path, F_OK) == 0 ? TD_E_MALFORMED : TD_E_NOTFOUND,
                            "%.100s: %s", path, why);
        return;
    }
    const struct node_genesis_validator *old = node_genesis_validator(g, &r.validator.member.addr);
    const uint32_t at = old == NULL ? g->validator_count : (uint32_t)(old - g->validators);
    if (at == g->validators_max || given[at]) {
        node_genesis_refuse(&c->report, TD_E_RANGE, "%.100s: %s", path,
                            old == NULL ? "the file has validatorsMax validators already"
                                        : "an earlier file is of the same validator");
        return;
    }
    r.validator.member.stake = weight != 0 ? weight : old != NULL ? old->member.stake : 1u;
    g->validators[at] = r.validator;
    g->validator_count += old == NULL ? 1u : 0u;
    given[at] = true;
}

int node_draft_add_validators(const struct node_draft *d)
{
    struct node_checked *c = NULL;
    bool given[BFT_SIGNERS_MAX] = {false};
    uint64_t weight = 0;
    int code = d->stake == NULL ? NODE_EXIT_OK : read_weight(d, &weight);
    if (code == NODE_EXIT_OK)
        code = open_draft(d, &c);
    TD_ASSERT(code != NODE_EXIT_OK || c != NULL);
    for (size_t i = 0; code == NODE_EXIT_OK && i < d->cli->word_count; i++)
        add_validator(c, d->cli->words[i], weight, given);
    if (code == NODE_EXIT_OK)
        code = save_unless_refused(d, c);
    if (code == NODE_EXIT_OK && !d->cli->json && !node_genesis_is_draft(&c->genesis))
        fprintf(d->out, "Next: send %s and its hash to the validators%s%s\n", d->path,
                td_addr_is_zero(&c->genesis.contract) ? "" : ", then ",
                td_addr_is_zero(&c->genesis.contract) ? "" : node_l1_deploy_command(&c->genesis));
    node_checked_free(c);
    return code;
}

int node_draft_check(const struct node_draft *d)
{
    /* The reader has all bounds of exec_genesis_check, so the state would tell nothing more. */
    struct node_checked *c = node_checked_read(d->path, NODE_GENESIS_NO_STATE);
    node_checked_review_stakes(c);
    const int code = node_checked_print(c, d->err, d->path, NODE_FINDING_UNDEPLOYABLE);
    if (c->report.err == TD_OK)
        node_genesis_describe(&c->genesis, d->out, d->cli->json);
    node_checked_free(c);
    return code;
}
