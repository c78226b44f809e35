/* Which transfers the relayer looks after.
 *
 *     HOME/relay/HASH.next   the source's first batch with unfinished work, in decimal
 *
 * HASH covers the source, the destinations and the tokens, since other transfers are skipped.  The
 * file only saves time: without it the scan begins at batch 0. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "node/bridge/relayer_internal.h"

#define PAGE_ITEMS 256u /* of tandem_getTransfers */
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
    td_keccak_update(&k, source->genesis.b, TD_HASH_BYTES);
    for (uint32_t i = 0; i < r->count; i++)
        if (r->chains[i].id != 0)
            td_keccak_update(&k, r->chains[i].genesis.b, TD_HASH_BYTES);
    td_keccak_update(&k, r->tokens, r->token_count * sizeof r->tokens[0]);
    td_keccak_final(&k, &hash);
    td_hash_print(text, &hash);
    snprintf(name, sizeof name, "relay/%.16s.next", text + 2);
    node_cli_home_path(source->path, r->cli, name);
    char *kept = (char *)td_file_read(source->path, NUMBER_BYTES, &len);
    if (kept == NULL || !node_cli_number(&source->saved, kept, 0, INT64_MAX))
        source->saved = 0;
    free(kept);
    source->batch = source->saved;
    source->index = source->rescan_ms = source->count = 0;
    source->scanning = true;
}

static void save(struct relayer_chain *source)
{
    char text[NUMBER_BYTES];
    uint64_t first = source->count > 0 ? source->items[0].batch : source->batch;
    if (source->rescan_ms != 0 && source->dropped_from < first)
        first = source->dropped_from;
    if (!source->introduced || first <= source->saved)
        return;
    snprintf(text, sizeof text, "%" PRIu64, first);
    const struct td_bytes content = td_bytes_of_text(text);
    if (td_file_replace(source->path, 0644, &content, 1) == 0)
        source->saved = first;
    else
        (void)relayer_trouble(&source->at, "cannot write %s: %s", source->path, strerror(errno));
}

static bool is_stuck(const struct relayer *r, const struct relayer_item *item)
{
    return item->tries >= 2u || !r->chains[item->to].at.up ||
           relayer_now_ms() - item->read_ms > STUCK_MS;
}

/* Stuck transfers must not crowd out the others, so they wait for the next full scan. */
static void compact(const struct relayer *r, struct relayer_chain *source)
{
    const bool full = source->count > RELAYER_ITEMS_MAX - PAGE_ITEMS;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < source->count; i++) {
        const struct relayer_item *item = &source->items[i];
        if (item->stage == RELAYER_FINISHED)
            continue;
        if (!full || !is_stuck(r, item)) {
            source->items[kept++] = *item;
        } else if (source->rescan_ms == 0) {
            source->dropped_from = item->batch;
            source->rescan_ms = relayer_now_ms() + RESCAN_MS;
        } else if (item->batch < source->dropped_from) {
            source->dropped_from = item->batch;
        }
    }
    source->count = kept;
    if (source->rescan_ms != 0)
        (void)relayer_trouble(&source->at,
                              "too many of its transfers are stuck; some wait for the hourly scan");
}

static bool is_wanted(const struct relayer *r, const struct td_addr *token)
{
    bool wanted = r->token_count == 0;
    for (uint32_t i = 0; i < r->token_count; i++)
        wanted = wanted || td_addr_eq(&r->tokens[i], token);
    return wanted;
}

static bool take(struct relayer *r, struct relayer_chain *source, const json_t *entry,
                 struct relayer_item *item)
{
    uint64_t destination;
    if (bridge_is(entry, "type", "introduction")) {
        source->has_introduction = true;
        source->introduction_batch = item->batch;
        source->introduction_index = item->index;
        return true;
    }
    const json_t *token = json_object_get(entry, "token");
    if (!bridge_get_number(&destination, entry, "destination") ||
        !bridge_get_number(&item->deadline, entry, "deadline") ||
        !bridge_get_word(&item->total, entry, "total") ||
        !(json_is_null(token) || bridge_get_fixed(item->token.b, TD_ADDR_BYTES, token)))
        return false;
    while (item->to < r->count && r->chains[item->to].id != destination)
        item->to++;
    if (destination != 0 && item->to < r->count && &r->chains[item->to] != source &&
        is_wanted(r, &item->token))
        source->items[source->count++] = *item;
    return true;
}

/* One page, as far as it lies below batch `end`. */
static bool read_page(struct relayer *r, struct relayer_chain *source, uint64_t end)
{
    const uint64_t batch = source->batch, index = source->index;
    uint64_t next_batch, next_index;
    json_t *page;
    if (!relayer_ask(&source->at, &page, "tandem_getTransfers",
                     "[{\"batch\":\"0x%" PRIx64 "\",\"index\":\"0x%" PRIx64 "\"}]", batch, index))
        return false;
    const json_t *list = json_object_get(page, "transfers"), *next = json_object_get(page, "next");
    bool good = json_is_array(list) && json_array_size(list) <= PAGE_ITEMS;
    for (size_t i = 0; good && i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        struct relayer_item item = {.stage = RELAYER_UNSEEN, .read_ms = relayer_now_ms()};
        good = bridge_get_number(&item.batch, entry, "batch") &&
               bridge_get_number(&item.index, entry, "index");
        if (!good || item.batch >= end)
            break;
        good = take(r, source, entry, &item);
        source->batch = item.batch;
        source->index = item.index + (good ? 1u : 0u);
    }
    /* A node that lags behind L1 has not closed all final batches. */
    if (!bridge_get_number(&next_batch, next, "batch") ||
        !bridge_get_number(&next_index, next, "index")) {
        next_index = 0;
        good = good && bridge_get_number(&next_batch, page, "open");
    }
    json_decref(page);
    if (!good)
        return relayer_trouble(&source->at, "the answer to tandem_getTransfers makes no sense");
    if (next_batch >= end) {
        next_batch = end;
        next_index = 0;
    }
    if (next_batch > source->batch || (next_batch == source->batch && next_index > source->index)) {
        source->batch = next_batch;
        source->index = next_index;
    }
    return source->batch != batch || source->index != index ||
           relayer_trouble(&source->at, "the node lacks batch %" PRIu64 ", which is final", batch);
}

void relayer_scan(struct relayer *r, struct relayer_chain *source)
{
    const struct node_l1_at l1 = {r->l1.rpc, r->l1.head};
    struct node_l1_status status;
    if (!source->scanning)
        begin_scan(r, source);
    compact(r, source);
    if (!r->l1.up || node_l1_read_status(&l1, &source->contract, &status) != TD_OK) {
        (void)relayer_trouble(&r->l1, "it does not have the contract of %s", source->at.name);
        return;
    }
    if (source->rescan_ms != 0 && relayer_now_ms() >= source->rescan_ms &&
        source->batch >= status.finalized) {
        source->batch = source->saved;
        source->index = source->rescan_ms = source->count = 0;
    }
    bool going = true;
    while (going && source->batch < status.finalized &&
           source->count <= RELAYER_ITEMS_MAX - PAGE_ITEMS)
        going = read_page(r, source, status.finalized);
    save(source);
}
