/* How chunks of data reach L1: as blobs or as calldata, in a commit or ahead of it. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "services/settle/settle_internal.h"
#include "settlement/client/sidecar.h"

/* A chunk that goes stale within this time is published again: the commit may have to wait. */
#define FRESH_S 3600u
/* What the endpoints refused is tried again after this time. */
#define REFUSED_MS 600000u
/* Transactions that are added at once; the outbox has room for eight times as many. */
#define WAVE_MAX 32u

/* Blobs in one transaction, after so many were refused. */
static const uint32_t BLOBS_MAX[] = {L1_BLOBS_MAX, L1_BLOBS_MAX / 2u, 1, 0};
#define NO_BLOBS 3u

enum data_option { DATA_AUTO, DATA_BLOBS, DATA_CALLDATA };

static enum data_option data_option(const struct settle *s)
{
    return (enum data_option)node_config_number(s->config.options, NODE_OPT_L1_DATA);
}

/* ---- blob or calldata */

uint32_t settle_blobs_max(const struct settle *s)
{
    const uint32_t most = BLOBS_MAX[s->carriers.blob_refusals];
    return most == 0 && data_option(s) == DATA_BLOBS ? 1 : most;
}

static void note_blobs_refused(struct settle *s, uint32_t refusals, const char *why)
{
    struct settle_carriers *c = &s->carriers;
    c->refused_ms = settle_now_ms();
    if (refusals > NO_BLOBS || refusals == c->blob_refusals)
        return;
    c->blob_refusals = refusals;
    settle_warn(s, NODE_T_BLOBS_REFUSED,
                refusals == NO_BLOBS ? "the endpoints take no blobs"
                                     : "the endpoints refuse blobs: trying fewer",
                why);
}

void settle_note_rejection(struct settle *s, const struct l1_sender_state *l1)
{
    struct settle_carriers *c = &s->carriers;
    if (l1->counts.blobs_cancelled != c->blobs_cancelled && !c->lowered) {
        note_blobs_refused(s, c->blob_refusals + 1u, l1->rejection);
        c->lowered = true;
    }
    c->blobs_cancelled = l1->counts.blobs_cancelled;
}

static enum node_l1_carrier carrier_of(const struct settle *s, const struct l1_sender_state *l1,
                                       size_t length)
{
    const size_t too_long = s->carriers.calldata_refused;
    if (data_option(s) != DATA_AUTO)
        return data_option(s) == DATA_BLOBS ? NODE_L1_BY_BLOB : NODE_L1_BY_CALLDATA;
    if (settle_blobs_max(s) == 0 || l1->blob_fee == 0 || l1->blobs_too_dear)
        return NODE_L1_BY_CALLDATA;
    return too_long != 0 && length >= too_long
               ? NODE_L1_BY_BLOB
               : node_l1_cheaper_carrier(length, l1->fee, l1->blob_fee);
}

bool settle_choose_carriers(struct settle *s, struct node_l1_chunk *chunks, uint32_t count)
{
    struct settle_carriers *c = &s->carriers;
    struct l1_sender_state l1;
    l1_sender_state(s->txmgr.sender, &l1);
    c->lowered = false;
    if (s->hurry || settle_now_ms() - c->refused_ms >= REFUSED_MS)
        *c = (struct settle_carriers){.blobs_cancelled = c->blobs_cancelled};
    for (uint32_t i = 0; i < count; i++)
        if (chunks[i].carrier != NODE_L1_BY_REFERENCE)
            chunks[i].carrier = carrier_of(s, &l1, chunks[i].bytes.len);
    return l1.looked && (!l1.awaits_prices || data_option(s) != DATA_AUTO);
}

bool settle_still_wants_blobs(const struct settle *s)
{
    struct l1_sender_state l1;
    l1_sender_state(s->txmgr.sender, &l1);
    return carrier_of(s, &l1, L1_CHUNK_BYTES) == NODE_L1_BY_BLOB;
}

/* ---- one transaction */

bool settle_open_chunks(struct settle *s, struct node_l1_chunk *chunks, uint32_t count)
{
    for (struct node_l1_chunk *c = chunks; c < chunks + count; c++) {
        if (c->carrier != NODE_L1_BY_BLOB || c->opened)
            continue;
        c->opened = l1_kzg_open(&c->record, &c->opening, c->bytes) == TD_OK;
        if (!c->opened) {
            settle_wait(s, "no memory for a blob's proof");
            return false;
        }
    }
    return true;
}

/* Learns from a call that cannot be sent which carrier the endpoints do not take. */
static void note_refusal(struct settle *s, const struct settle_offer *o, size_t calldata_bytes)
{
    if (o->call.blob_count > 0 && (o->not_understood || l1_revert_is(o->reason, "BlobMissing")))
        note_blobs_refused(s, NO_BLOBS, "they cannot estimate a call with blobs");
    if (o->too_large && o->kind == NODE_L1_PUBLISH && calldata_bytes > 0) {
        s->carriers.calldata_refused = calldata_bytes;
        s->carriers.refused_ms = settle_now_ms();
    }
}

bool settle_send_chunks(struct settle *s, struct settle_offer *o,
                        const struct node_l1_chunk *chunks, uint32_t count, const char *usual)
{
    struct td_hash hashes[L1_BLOBS_MAX];
    struct td_bytes blobs[L1_BLOBS_MAX];
    struct l1_kzg_opening openings[L1_BLOBS_MAX];
    uint8_t *sidecar = NULL;
    size_t sidecar_len = 0, calldata_bytes = 0;
    uint32_t blob_count = 0;
    bool sent = false;
    for (const struct node_l1_chunk *c = chunks; c < chunks + count; c++) {
        calldata_bytes += c->carrier == NODE_L1_BY_CALLDATA ? c->bytes.len : 0;
        if (c->carrier != NODE_L1_BY_BLOB)
            continue;
        TD_ASSERT(blob_count < L1_BLOBS_MAX && c->opened);
        hashes[blob_count] = c->record.versioned_hash;
        blobs[blob_count] = c->bytes;
        openings[blob_count++] = c->opening;
    }
    o->call.blob_count = blob_count;
    o->call.blobs = hashes;
    if (!settle_goes_through(s, o, usual)) {
        note_refusal(s, o, calldata_bytes);
    } else if (blob_count > 0 &&
               l1_sidecar_new(&sidecar, &sidecar_len, blobs, openings, blob_count) != TD_OK) {
        settle_wait(s, "%s: no memory for its blobs", o->name);
    } else {
        o->call.sidecar = td_bytes_of(sidecar, sidecar_len);
        if (o->kind == NODE_L1_COMMIT)
            settle_put_commit(s, o);
        else
            settle_put(s, o);
        sent = true;
    }
    o->call = (struct l1_call){.to = o->call.to};
    free(sidecar);
    return sent;
}

/* ---- ahead of a commit */

bool settle_find_published(struct settle *s, struct node_l1_chunk *chunks, uint32_t count)
{
    for (struct node_l1_chunk *c = chunks; c < chunks + count; c++) {
        uint64_t until_s;
        if (c->carrier == NODE_L1_BY_REFERENCE)
            continue;
        if (!settle_answered(s, node_l1_read_published(&s->l1, &s->config.genesis->contract,
                                                       &c->record, &until_s)))
            return false;
        if (until_s >= s->l1.head.time + FRESH_S)
            c->carrier = NODE_L1_BY_REFERENCE;
    }
    return true;
}

bool settle_is_publishing(struct settle *s, uint64_t number)
{
    struct store_intent open[L1_INTENTS_MAX];
    char prefix[32];
    size_t count = 0;
    const size_t len = (size_t)snprintf(prefix, sizeof prefix, "data %" PRIu64 ".", number);
    if (l1_sender_list(s->txmgr.sender, open, L1_INTENTS_MAX, &count) != TD_OK)
        return true;
    for (size_t i = 0; i < count; i++) {
        struct l1_progress is;
        if (strncmp(open[i].key, prefix, len) == 0 &&
            l1_sender_get(s->txmgr.sender, open[i].key, &is) == TD_OK && is.stage < L1_STAGE_MINED)
            return true;
    }
    return false;
}

bool settle_publish_one(struct settle *s, const struct node_archive_batch *b, const char *part,
                        const struct node_l1_chunk *chunks, uint32_t count)
{
    struct settle_offer o = {.kind = NODE_L1_PUBLISH, .call.to = s->config.genesis->contract};
    snprintf(o.name, sizeof o.name, "data %" PRIu64 ".%s", b->closed.number, part);
    td_writer_init(&o.data, s->calldata, sizeof s->calldata);
    node_l1_put_publish(&o.data, chunks, count);
    return !settle_may_try(s, o.name, true) || settle_send_chunks(s, &o, chunks, count, "");
}

/* A transaction is named after its first chunk's hash: a batch of another era may have the number.
 */
static bool publish_group(struct settle *s, const struct node_archive_batch *b,
                          const struct node_l1_chunk *group, uint32_t count)
{
    char part[16];
    const uint8_t *hash = group->record.hash.b;
    snprintf(part, sizeof part, "%02x%02x%02x%02x", hash[0], hash[1], hash[2], hash[3]);
    return settle_publish_one(s, b, part, group, count);
}

void settle_publish(struct settle *s, const struct node_archive_batch *b,
                    struct node_l1_chunk *chunks, uint32_t count)
{
    struct node_l1_chunk group[L1_BLOBS_MAX];
    const uint32_t blobs_max = settle_blobs_max(s);
    uint32_t grouped = 0, sent = 0;
    bool good = true;
    for (uint32_t i = 0; i < count && sent < WAVE_MAX && good; i++) {
        if (chunks[i].carrier == NODE_L1_BY_CALLDATA) {
            good = publish_group(s, b, &chunks[i], 1);
            sent++;
        } else if (chunks[i].carrier == NODE_L1_BY_BLOB) {
            good = settle_open_chunks(s, &chunks[i], 1);
            group[grouped++] = chunks[i];
        }
        if (good && grouped > 0 && (grouped == blobs_max || i + 1u == count)) {
            good = publish_group(s, b, group, grouped);
            settle_write_status(s); /* six blobs take seconds: the process is still alive */
            grouped = 0;
            sent++;
        }
    }
}
