/* The sources in l1.beacon: each is asked for a recent blob of L1, a late and an expired one. */
#include <inttypes.h>
#include <stdio.h>

#include "base/host/log.h"
#include "cli/doctor/doctor_internal.h"
#include "home/l1_client.h"
#include "l1/data/fetch.h"
#include "settlement/client/history.h"
#include "settlement/client/scan.h"

#define CHECK "blob source"
#define DAY_S UINT64_C(86400)
/* A complete node has a blob of this age, whenever it prunes. */
#define LATE_S (17u * DAY_S)
#define EXPIRED_S (19u * DAY_S)
/* Where blobs are looked for: any in so many blocks, which on Ethereum suffices, then this chain's.
 */
#define SAMPLE_BLOCKS 8u
#define SAMPLE_PAGES 4u

static bool find_own_blob(const struct doctor *d, struct l1_blob_query *out, uint64_t last)
{
    static const struct l1_abi_entry *const EVENTS[] = {&ABI_CHAIN_PUBLISHED_EVENT, NULL};
    struct l1_scan scan;
    bool found = false;
    enum td_error err = TD_OK;
    l1_scan_init(&scan, out->rpc, &d->genesis->contract, EVENTS);
    scan.end = last + 1u;
    for (uint32_t i = 0; i < SAMPLE_PAGES && scan.end > 0 && err == TD_OK && !found; i++) {
        struct abi_chain_published_event e;
        struct l1_logs events;
        struct l1_log log;
        err = l1_scan_page(&scan, true, &events);
        while (l1_logs_next(&events, &log))
            if (abi_chain_published_event(&e, &log) && e.data.len == 0) {
                out->versioned_hash = e.versioned_hash;
                out->block.number = log.block;
                found = true;
            }
        l1_logs_free(&events);
    }
    return found;
}

/* A blob in block `last` or shortly before it. */
static bool find_blob(const struct doctor *d, struct l1_blob_query *out, uint64_t last)
{
    bool found = false;
    for (uint64_t back = 0; back < SAMPLE_BLOCKS && back <= last && !found; back++) {
        out->block.number = last - back;
        found = l1_rpc_first_blob(out->rpc, last - back, &out->versioned_hash) == TD_OK;
    }
    found = found || (doctor_has_l1(d) && find_own_blob(d, out, last));
    return found && l1_rpc_block(out->rpc, out->block.number, &out->block) == TD_OK;
}

/* A blob that is at least so old. */
static bool find_aged_blob(const struct doctor *d, struct l1_blob_query *out,
                           const struct l1_head *latest, uint64_t age_s)
{
    uint64_t younger = 0;
    return latest->time > age_s &&
           l1_rpc_block_since(out->rpc, latest->time - age_s, latest->number, &younger) == TD_OK &&
           younger > 0 && find_blob(d, out, younger - 1u);
}

/* Each query may be NULL, but not both `recent` and `old`. */
static void try_source(struct doctor *d, struct l1_blobs *blobs, uint32_t index,
                       const struct l1_blob_query *recent, const struct l1_blob_query *late,
                       const struct l1_blob_query *old)
{
    char name[L1_NAME_BYTES], why[L1_NAME_BYTES + L1_BLOB_SOURCE_WHY_BYTES + 4u] = "";
    const char *url = node_config_item(&d->cli.config, NODE_OPT_L1_BEACON, index)->text;
    (void)td_url_redact(name, sizeof name, td_bytes_of_text(url));
    const enum td_error of_recent =
        recent != NULL ? l1_blobs_find_at(blobs, recent, index) : TD_E_NOTFOUND;
    if (recent != NULL && of_recent != TD_OK)
        snprintf(why, sizeof why, "%s", l1_blobs_why(blobs));
    const enum td_error of_old =
        old != NULL && of_recent != TD_E_BUSY ? l1_blobs_find_at(blobs, old, index) : TD_E_NOTFOUND;
    if (of_recent == TD_OK && late != NULL && l1_blobs_find_at(blobs, late, index) != TD_OK)
        doctor_say(d, CHECK, DOCTOR_WARN,
                   "%s gave a blob of block %" PRIu64 ", but not one of 17 days ago, so it cannot "
                   "serve a rebuild; let it backfill blobs, or add an archive to l1.beacon",
                   name, recent->block.number);
    else if (of_recent == TD_OK)
        doctor_say(d, CHECK, DOCTOR_PASS, "%s gave a blob of block %" PRIu64 "%s", name,
                   recent->block.number,
                   old == NULL       ? ""
                   : of_old == TD_OK ? ", and one older than 18 days"
                   : of_old == TD_E_NOTFOUND
                       ? ", but not one older than 18 days: for those, add an archive to l1.beacon"
                       : ", and did not answer for one older than 18 days");
    else if (of_old == TD_OK)
        doctor_say(d, CHECK, recent != NULL ? DOCTOR_WARN : DOCTOR_PASS,
                   "%s gave a blob older than 18 days%s%s", name,
                   recent != NULL ? ", but no recent one: " : "", why);
    else if (of_recent == TD_E_BUSY || of_old == TD_E_BUSY)
        doctor_say(d, CHECK, DOCTOR_FAIL, "no answer from %s; try again later, or check l1.beacon",
                   l1_blobs_why(blobs));
    else if (recent == NULL)
        doctor_say(d, CHECK, DOCTOR_WARN,
                   "no blob older than 18 days from %s; L1 has no recent one to try",
                   l1_blobs_why(blobs));
    else
        doctor_say(
            d, CHECK, DOCTOR_FAIL,
            "no blob of block %" PRIu64
            " from %s; l1.beacon needs a node with half of the columns, or an archive, of this L1",
            recent->block.number, why);
}

void doctor_check_blobs(struct doctor *d, struct l1_rpc *rpc)
{
    const uint32_t count = node_config_count(&d->cli.config, NODE_OPT_L1_BEACON);
    struct l1_blob_query recent = {.rpc = rpc}, late = {.rpc = rpc}, old = {.rpc = rpc};
    struct l1_head final, latest;
    struct l1_blobs *blobs;
    if (count == 0 && rpc != NULL && doctor_has_l1(d) && !d->genesis->development)
        doctor_say(d, CHECK, DOCTOR_WARN,
                   "l1.beacon names none, so the data of a secret batch could not be kept "
                   "(docs/operate/rebuild.md)");
    if (count == 0 || node_l1_blobs_new(&blobs, &d->cli.config) != TD_OK)
        return; /* a rule of the options says why not */
    const bool answers = rpc != NULL && l1_rpc_head(rpc, L1_FINALIZED, &final) == TD_OK &&
                         l1_rpc_head(rpc, L1_LATEST, &latest) == TD_OK;
    /* An archive may lack the newest blocks. */
    const bool has_recent = answers && ((find_blob(d, &recent, final.number) &&
                                         recent.block.time + L1_BLOBS_KEPT_S > latest.time) ||
                                        (find_blob(d, &recent, latest.number) &&
                                         recent.block.time + L1_BLOBS_KEPT_S > latest.time));
    const bool has_late = has_recent && find_aged_blob(d, &late, &latest, LATE_S) &&
                          late.block.time + L1_BLOBS_KEPT_S > latest.time;
    const bool has_old = answers && find_aged_blob(d, &old, &latest, EXPIRED_S);
    if (!has_recent && !has_old)
        doctor_say(d, CHECK, DOCTOR_WARN, "l1.beacon was not tried: %s",
                   answers ? "no blob was found on L1"
                           : "that needs an endpoint of L1 that answers");
    for (uint32_t i = 0; i < count && (has_recent || has_old); i++)
        try_source(d, blobs, i, has_recent ? &recent : NULL, has_late ? &late : NULL,
                   has_old ? &old : NULL);
    l1_blobs_free(blobs);
}
