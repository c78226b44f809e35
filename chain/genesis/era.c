#include "chain/genesis/era.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "chain/genesis/genesis.h"
#include "common/json/json.h"

/* Whether an era's file names no state: release 0.2 saves it so before `showEraBatch`. */
static bool node_legacy_era_unfinished(const struct bft_era *e)
{
    return td_hash_is_zero(&e->state);
}

static void read_fields(struct node_era *out, struct node_json *j, const json_t *root)
{
    struct bft_era *e = &out->start;
    e->number = node_json_u64(j, root, "era");
    const uint64_t version = node_json_opt_u64(j, root, "version", BFT_ERA_VERSION_MIN);
    if (version < BFT_ERA_VERSION_MIN || version > BFT_VERSION_MAX)
        node_json_fail(j, "version", "must be a protocol version from 2 to 16");
    e->version = (uint32_t)version;
    out->batches = node_json_u64(j, root, "batches");
    e->height = node_json_u64(j, root, "block");
    node_json_hash(j, root, "blockHash", &e->block_hash);
    node_json_hash(j, root, "state", &e->state);
    if (node_legacy_era_unfinished(e))
        node_json_fail(j, "state", "must not be zero");
    e->ts_ms = node_json_u64(j, root, "timestampMs");
    e->origin.number = node_json_u64(j, root, "l1Block");
    node_json_hash(j, root, "l1Hash", &e->origin.hash);
    e->origin.deposit_count = node_json_u64(j, root, "depositCount");
    node_json_hash(j, root, "priorityHash", &e->origin.priority_hash);
    node_json_hash(j, root, "registrySetHash", &e->origin.registry_set_hash);
    const uint64_t epoch = node_json_u64(j, root, "epoch");
    const struct td_bytes members = node_json_bytes(j, root, "members");
    if (bft_set_decode(&e->set, epoch, members.ptr, members.len, BFT_SIGNERS_MAX) != TD_OK)
        node_json_fail(j, "members", "no validator set");
    if (e->number == 0 || epoch == 0)
        node_json_fail(j, NULL, "era and epoch must not be 0");
}

enum td_error node_era_load(struct node_era *out, const char *path, const struct td_hash *genesis,
                            char why[200])
{
    _Alignas(8) uint8_t memory[2u * BFT_SET_BYTES_MAX];
    struct td_arena arena;
    struct node_json j;
    struct td_hash of;
    memset(out, 0, sizeof *out);
    size_t len;
    char *text = (char *)td_file_read(path, NODE_JSON_BYTES_MAX, &len);
    if (text == NULL) {
        const int cause = errno;
        (void)snprintf(why, 200, "%s", strerror(cause));
        return cause == ENOENT                     ? TD_E_NOTFOUND
               : cause == EFBIG || cause == EISDIR ? TD_E_MALFORMED
                                                   : TD_E_IO;
    }
    td_arena_init(&arena, memory, sizeof memory);
    node_json_init(&j, &arena);
    json_t *root = node_json_parse(&j, text, len);
    free(text);
    node_json_hash(&j, root, "genesis", &of);
    if (!td_hash_eq(&of, genesis))
        node_json_fail(&j, "genesis", "of another chain");
    read_fields(out, &j, root);
    json_decref(root);
    if (node_json_ok(&j))
        return TD_OK;
    memset(out, 0, sizeof *out);
    snprintf(why, 200, "%.199s", j.error);
    return TD_E_MALFORMED;
}

static void put_number(FILE *out, const char *name, uint64_t number)
{
    (void)fprintf(out, "  \"%s\": \"0x%" PRIx64 "\",\n", name, number);
}

static void put_bytes(FILE *out, const char *name, const uint8_t *bytes, size_t len, bool last)
{
    (void)fprintf(out, "  \"%s\": \"0x", name);
    for (size_t i = 0; i < len; i++)
        (void)fprintf(out, "%02x", bytes[i]);
    (void)fputs(last ? "\"\n}\n" : "\",\n", out);
}

static void put_hash(FILE *out, const char *name, const struct td_hash *hash)
{
    put_bytes(out, name, hash->b, sizeof hash->b, false);
}

int node_era_save(const struct node_era *era, const char *path, const struct td_hash *genesis)
{
    const struct bft_era *e = &era->start;
    uint8_t members[BFT_SET_BYTES_MAX];
    struct td_file_draft draft;
    if (td_file_begin_shared(&draft, path, 0644) != 0)
        return -1;
    FILE *out = draft.stream; /* the commit reports write errors */
    (void)fputs("{\n", out);
    put_hash(out, "genesis", genesis);
    put_number(out, "era", e->number);
    put_number(out, "version", e->version);
    put_number(out, "epoch", e->set.epoch);
    put_number(out, "batches", era->batches);
    put_number(out, "block", e->height);
    put_hash(out, "blockHash", &e->block_hash);
    put_hash(out, "state", &e->state);
    put_number(out, "timestampMs", e->ts_ms);
    put_number(out, "l1Block", e->origin.number);
    put_hash(out, "l1Hash", &e->origin.hash);
    put_number(out, "depositCount", e->origin.deposit_count);
    put_hash(out, "priorityHash", &e->origin.priority_hash);
    put_hash(out, "registrySetHash", &e->origin.registry_set_hash);
    put_bytes(out, "members", members, bft_set_encode(members, sizeof members, &e->set), true);
    return td_file_commit(&draft, TD_FILE_SYNCED);
}

/* ---- a genesis in its era */

struct bft_epochs node_genesis_epochs(const struct node_genesis *g)
{
    return (struct bft_epochs){g->epoch_length, g->era.start.set.epoch, g->era.start.height};
}

struct bft_chain_id node_genesis_id(const struct node_genesis *g)
{
    return (struct bft_chain_id){g->l1_chain_id, g->chain_id, g->contract, g->genesis_hash};
}

struct bft_header node_genesis_start(const struct node_genesis *g)
{
    struct bft_header header = g->header;
    if (node_era_is_later(&g->era))
        bft_era_header(&header, &g->era.start);
    return header;
}

struct td_hash node_genesis_era_id(const struct node_genesis *g)
{
    uint8_t bytes[TD_HASH_BYTES + 8u];
    struct td_hash id = {{0}};
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_hash(&w, &g->genesis_hash);
    td_put_u64(&w, g->era.read_only ? UINT64_MAX : g->era.start.number);
    if (node_era_is_later(&g->era))
        td_keccak256(&id, bytes, sizeof bytes);
    return id;
}
