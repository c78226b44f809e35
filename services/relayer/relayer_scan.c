/* Which transfers the relayer looks after.
 *
 *     HOME/relay/HASH.next   the source's first batch with unfinished work, in decimal
 *
 * HASH covers the source, the destinations and the tokens, since other transfers are skipped, and
 * each destination's era from 1 on, since a new one may drop deliveries.  The file only saves time:
 * without it the scan begins at batch 0. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "services/relayer/relayer_internal.h"

#define PAGE_ITEMS 256u /* of tandem_getTransfers */
/* A page is read while there are at most so many items.  The hourly scan leaves room for new ones.
 */
#define SCAN_ITEMS (RELAYER_ITEMS_MAX - PAGE_ITEMS)
#define RESCAN_ITEMS (RELAYER_ITEMS_MAX / 2u)
#define NUMBER_BYTES 24u
#define STUCK_MS 3600000u /* twice what a relay takes to arrive */
#define RESCAN_MS 3600000u

static void begin_scan(const struct relayer *r, struct relayer_chain *source)
{
    char name[TD_HASH_TEXT_BYTES + 16u], text[TD_HASH_TEXT_BYTES];
    struct td_keccak k;
    struct td_hash hash;
    size_t len;
    td_keccak_init(&k);
    td_keccak_update(&k, source->at.genesis.b, TD_HASH_BYTES);
    for (uint32_t i = 0; i < r->base.count; i++) {
        const struct relayer_chain *chain = &r->chains[i];
        if (chain->at.id != 0)
            td_keccak_update(&k, chain->at.genesis.b, TD_HASH_BYTES);
        if (chain != source && chain->era != 0)
            td_keccak_update(&k, &chain->era, sizeof chain->era);
    }
    td_keccak_update(&k, r->tokens, r->token_count * sizeof r->tokens[0]);
    td_keccak_final(&k, &hash);
    td_hash_print(text, &hash);
    snprintf(name, sizeof name, "relay/%.16s.next", text + 2);
    node_cli_home_path(source->path, r->base.cli, name);
    char *kept = (char *)td_file_read(source->path, NUMBER_BYTES, &len);
    if (kept == NULL || !node_cli_number(&source->saved, kept, 0, INT64_MAX))
        source->saved = 0;
    free(kept);
    source->next = (struct relayer_position){source->saved, 0};
    source->rescan_ms = source->count = 0;
    source->rescanning = false;
    source->scanning = true;
}

static void save(struct relayer_chain *source)
{
    char text[NUMBER_BYTES];
    uint64_t first = source->count > 0 ? source->items[0].batch : source->next.batch;
    if (source->rescanning && source->again.batch < first)
        first = source->again.batch;
    if (source->rescan_ms != 0 && source->dropped_from < first)
        first = source->dropped_from;
    if (!source->introduced || first <= source->saved)
        return;
    snprintf(text, sizeof text, "%" PRIu64, first);
    const struct td_bytes content = td_bytes_of_text(text);
    if (td_file_replace(source->path, 0644, &content, 1) == 0)
        source->saved = first;
    else
        (void)layer_fail(&source->at, "cannot write %s: %s", source->path, strerror(errno));
}

static bool is_stuck(const struct relayer *r, const struct relayer_item *item)
{
    const struct relayer_chain *destination = &r->chains[item->to];
    return item->refused || item->tries >= 2u || destination->sending.hindered ||
           destination->stalled || layer_now_ms() - item->read_ms > r->gather_ms + STUCK_MS;
}

/* Stuck transfers must not crowd out the others, so they wait for the hourly scan. */
static void compact(const struct relayer *r, struct relayer_chain *source)
{
    const bool full = source->count > (source->rescanning ? RESCAN_ITEMS : SCAN_ITEMS);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < source->count; i++) {
        const struct relayer_item *item = &source->items[i];
        if (item->stage == RELAYER_FINISHED)
            continue;
        if (!full || !is_stuck(r, item)) {
            source->items[kept++] = *item;
        } else if (source->rescan_ms == 0) {
            source->dropped_from = item->batch;
            source->rescan_ms = layer_now_ms() + RESCAN_MS;
        } else if (item->batch < source->dropped_from) {
            source->dropped_from = item->batch;
        }
    }
    source->count = kept;
    if (source->rescan_ms != 0)
        (void)layer_fail(&source->at,
                         "too many of its transfers are stuck; some wait for the hourly scan");
}

static bool is_wanted(const struct relayer *r, const struct td_addr *token)
{
    bool wanted = r->token_count == 0;
    for (uint32_t i = 0; i < r->token_count; i++)
        wanted = wanted || td_addr_eq(&r->tokens[i], token);
    return wanted;
}

static bool is_before(struct relayer_position a, struct relayer_position b)
{
    return a.batch < b.batch || (a.batch == b.batch && a.index < b.index);
}

static struct relayer_position position_of(const struct relayer_item *item)
{
    return (struct relayer_position){item->batch, item->index};
}

/* The hourly scan also meets items that were kept. */
static void insert(struct relayer_chain *source, const struct relayer_item *item)
{
    uint32_t at = source->count;
    while (at > 0 && is_before(position_of(item), position_of(&source->items[at - 1u])))
        at--;
    if (at > 0 && !is_before(position_of(&source->items[at - 1u]), position_of(item)))
        return;
    memmove(&source->items[at + 1u], &source->items[at], (source->count - at) * sizeof *item);
    source->items[at] = *item;
    source->count++;
}

static bool take(struct relayer *r, struct relayer_chain *source, const json_t *entry,
                 struct relayer_item *item)
{
    uint64_t destination;
    if (session_is(entry, "type", "introduction")) {
        source->has_introduction = true;
        source->introduction_batch = item->batch;
        source->introduction_index = item->index;
        return true;
    }
    const json_t *token = json_object_get(entry, "token");
    if (!session_get_number(&destination, entry, "destination") ||
        !session_get_number(&item->deadline, entry, "deadline") ||
        !session_get_word(&item->total, entry, "total") ||
        !(json_is_null(token) || session_get_fixed(item->token.b, TD_ADDR_BYTES, token)))
        return false;
    while (item->to < r->base.count && r->chains[item->to].at.id != destination)
        item->to++;
    if (destination != 0 && item->to < r->base.count && &r->chains[item->to] != source &&
        is_wanted(r, &item->token))
        insert(source, item);
    return true;
}

/* One page, as far as it lies below batch `end`. */
static bool read_page(struct relayer *r, struct relayer_chain *source, struct relayer_position *at,
                      uint64_t end)
{
    const struct relayer_position from = *at;
    struct relayer_position after = {0, 0};
    json_t *page;
    if (!layer_ask(&source->at, &page, "tandem_getTransfers",
                   "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]", from.batch,
                   from.index))
        return false;
    if (session_get_number(&after.batch, page, "oldest")) {
        json_decref(page);
        return layer_fail(&source->at,
                          "its node began with a snapshot, and lacks the transfers before batch "
                          "%" PRIu64 "; use an older node",
                          after.batch);
    }
    const json_t *list = json_object_get(page, "transfers"), *next = json_object_get(page, "next");
    bool good = json_is_array(list) && json_array_size(list) <= PAGE_ITEMS;
    for (size_t i = 0; good && i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        struct relayer_item item = {.stage = RELAYER_UNSEEN, .read_ms = layer_now_ms()};
        good = session_get_number(&item.batch, entry, "batch") &&
               session_get_number(&item.index, entry, "index");
        if (!good || item.batch >= end)
            break;
        good = take(r, source, entry, &item);
        *at = (struct relayer_position){item.batch, item.index + (good ? 1u : 0u)};
    }
    /* A node that lags behind L1 has not closed all final batches. */
    if (!session_get_number(&after.batch, next, "batch") ||
        !session_get_number(&after.index, next, "index")) {
        after.index = 0;
        good = good && session_get_number(&after.batch, page, "open");
    }
    json_decref(page);
    if (!good)
        return layer_fail(&source->at, "the answer to tandem_getTransfers makes no sense");
    if (after.batch >= end)
        after = (struct relayer_position){end, 0};
    if (is_before(*at, after))
        *at = after;
    r->busy = r->busy || is_before(from, *at);
    return is_before(from, *at) ||
           layer_fail(&source->at, "the node lacks batch %" PRIu64 ", which is settled",
                      from.batch);
}

/* With a position of its own, so that new transfers never wait behind the dropped ones. */
static void rescan(struct relayer *r, struct relayer_chain *source)
{
    if (!source->rescanning && source->rescan_ms != 0 && layer_now_ms() >= source->rescan_ms) {
        source->again = (struct relayer_position){source->dropped_from, 0};
        source->rescan_ms = 0;
        source->rescanning = true;
    }
    while (source->rescanning && source->count <= RESCAN_ITEMS &&
           read_page(r, source, &source->again, source->next.batch))
        source->rescanning = source->again.batch < source->next.batch;
}

void relayer_scan(struct relayer *r, struct relayer_chain *source)
{
    const struct node_l1_at l1 = {r->base.l1.rpc, r->base.l1.head};
    struct abi_status status;
    if (!source->scanning)
        begin_scan(r, source);
    compact(r, source);
    if (!r->base.l1.up || node_l1_read_status(&l1, &source->at.contract, &status) != TD_OK) {
        (void)layer_fail(&r->base.l1, "it does not have the contract of %s", source->at.name);
        return;
    }
    bool going = true;
    while (going && source->next.batch < status.finalized && source->count <= SCAN_ITEMS)
        going = read_page(r, source, &source->next, status.finalized);
    if (source->next.batch >= status.finalized && source->next.index == 0)
        rescan(r, source);
    save(source);
}
