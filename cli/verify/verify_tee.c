/* The two options of a chain: where its data is, and the TEE factor with the platforms that it
 * trusts.  L1 cannot check a platform's certificates, so that is done here. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "cli/verify/legacy/releases.h"
#include "l1/calls/tee.h"
#include "services/attest/quote.h"

#define FILE_BYTES_MAX (1u << 20)

/* The certified platforms so far.  Each takes a file of tee.quotes. */
struct platforms {
    uint32_t count;
    struct {
        uint64_t number;
        struct td_hash id;
    } items[NODE_OPTION_ITEMS_MAX];
};

void verify_check_data(struct verifying *v)
{
    struct node_l1_committee c = {.count = 0}, published;
    verify_begin(v, "data");
    if (v->err == TD_OK && v->upgraded)
        v->err = node_l1_any_committee_read(&v->at, &v->is.chain, &c);
    v->validium = c.count > 0 && !c.volition;
    node_l1_dev_committee(&published);
    for (uint32_t i = 0; i < c.count && !v->c->genesis->development; i++)
        if (node_l1_committee_index(&published, &c.members[i]) < published.count ||
            node_genesis_exposed_on_l1(v->c->genesis, &c.members[i]))
            verify_report(v, NODE_L1_FAILED, "the key of committee member %s is published",
                          verify_name(v, &c.members[i]));
    if (c.volition)
        verify_report(v, NODE_L1_NOTICE,
                      "a rollup with volition: %" PRIu32 " of %" PRIu32
                      " committee members sign for off-chain storage, which has no forced exit",
                      node_l1_committee_quorum(&c), c.count);
    if (v->validium)
        verify_report(v, NODE_L1_NOTICE,
                      "a validium: %" PRIu32 " of %" PRIu32 " committee members sign in place of "
                      "publication; together with the validators they can freeze all funds",
                      node_l1_committee_quorum(&c), c.count);
    verify_pass(v, "a rollup: each batch's data is on L1");
}

static void note_platform(struct verifying *v, struct platforms *seen, uint64_t number,
                          const struct td_hash *id)
{
    for (uint32_t i = 0; i < seen->count; i++)
        if (td_hash_eq(&seen->items[i].id, id))
            verify_report(v, NODE_L1_FAILED,
                          "admissions %" PRIu64 " and %" PRIu64
                          " are keys of one platform, before and after a microcode update\n"
                          "End the older key: tandem gov schedule tee-revoke NUMBER",
                          seen->items[i].number, number);
    if (seen->count < sizeof seen->items / sizeof seen->items[0]) {
        seen->items[seen->count].number = number;
        seen->items[seen->count++].id = *id;
    }
}

/* Whether a file in tee.quotes is about this key; a chain that does not hold is reported. */
static bool find_certificate(struct verifying *v, struct platforms *seen,
                             const struct node_l1_admission *a)
{
    const struct node_config *o = &v->c->cli->config;
    char why[NODE_QUOTE_WHY_BYTES] = "";
    bool named = false;
    for (uint32_t i = 0; i < node_config_count(o, NODE_OPT_TEE_QUOTES); i++) {
        const char *path = node_config_item(o, NODE_OPT_TEE_QUOTES, i)->text;
        char wrong[NODE_QUOTE_WHY_BYTES];
        struct node_quote_platform platform;
        size_t len;
        uint8_t *file = td_file_read(path, FILE_BYTES_MAX, &len);
        if (file == NULL)
            (void)snprintf(wrong, sizeof wrong, "%s", strerror(errno));
        const enum td_error err =
            file == NULL
                ? TD_E_MALFORMED
                : node_quote_platform(&platform, td_bytes_of(file, len), time(NULL), wrong);
        free(file);
        if (err == TD_E_MALFORMED) {
            verify_report(v, NODE_L1_FAILED, "tee.quotes: %.200s: %s", path, wrong);
        } else if (memcmp(platform.key.xy, a->xy, sizeof a->xy) == 0) {
            if (err == TD_OK) {
                note_platform(v, seen, a->number, &platform.id);
                return true;
            }
            named = true;
            memcpy(why, wrong, sizeof why);
        }
    }
    if (named)
        verify_report(v, NODE_L1_FAILED,
                      "platform %" PRIu64 " is not certified by Intel's root: %s", a->number, why);
    return named;
}

static void check_platform(struct verifying *v, struct platforms *seen,
                           const struct node_l1_admission *a, bool required)
{
    struct node_p256_key software;
    if (node_quote_software_key(&software) && memcmp(software.xy, a->xy, sizeof a->xy) == 0)
        verify_report(v, v->c->genesis->development ? NODE_L1_NOTICE : NODE_L1_FAILED,
                      "platform %" PRIu64
                      " is the software key, with which anybody can attest; it is "
                      "for development chains only",
                      a->number);
    else if (!find_certificate(v, seen, a))
        verify_report(v, required ? NODE_L1_FAILED : NODE_L1_NOTICE,
                      "there is no certificate of platform %" PRIu64
                      "\nGet a quote from its operator, and add --tee.quotes FILE",
                      a->number);
}

/* Their flags count until they are set anew. */
static void check_replaced_factors(struct verifying *v, const struct td_addr *factor)
{
    struct node_l1_lineage factors;
    verify_lineage(v, factor, &factors);
    for (uint32_t i = 1; i < factors.count; i++)
        if (!verify_is(v, &factors.items[i], "TeeFactor"))
            verify_report_unknown(v, &factors.items[i], "TeeFactor");
}

void verify_check_tee(struct verifying *v)
{
    struct node_l1_admission a = {.number = 0};
    struct td_addr factor = {{0}};
    struct platforms seen = {.count = 0};
    uint32_t platforms = 0;
    bool required = false;
    if (!v->upgraded)
        return;
    verify_begin(v, "tee");
    if (v->err == TD_OK)
        v->err = node_l1_tee_required(&v->at, &v->is.council, &v->is.chain, &factor, &required);
    const struct td_addr governor = verify_address(v, &factor, abi_tee_governor);
    const struct td_addr council = verify_address(v, &factor, abi_tee_council);
    const enum node_l1_release release = verify_identify(v, &factor, "TeeFactor").release;
    if (!node_l1_is_release(release) || !td_addr_eq(&governor, &v->is.timelock) ||
        !td_addr_eq(&council, &v->is.council)) {
        verify_report(v, NODE_L1_FAILED,
                      "%s is not this release's TeeFactor under the chain's timelock and council",
                      verify_name(v, &factor));
        return;
    }
    check_replaced_factors(v, &factor);
    if (required)
        verify_warn_of_tee_factor(v, release);
    while (v->err == TD_OK && (v->err = node_l1_tee_next(&v->at, &factor, &a)) == TD_OK &&
           a.number != 0) {
        if (a.kind != NODE_L1_PLATFORM)
            continue;
        check_platform(v, &seen, &a, required);
        platforms++;
    }
    verify_pass(v, "the TEE factor is %s; %" PRIu32 " platforms are admitted%s",
                required ? "on" : "off", platforms,
                platforms > 0 ? ", each certified by Intel's root" : "");
}
