#define _POSIX_C_SOURCE 200809L
#include "l1/deploy/genesis_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/keccak.h"

#define LISTING_BYTES (L1_ABI_SELECTOR + (3u + NODE_L1_PARTS_MAX) * L1_ABI_WORD)

/* ---- publishing */

static struct td_bytes part_of(const struct node_l1_genesis_file *f, uint32_t part)
{
    const size_t from = (size_t)part * NODE_L1_PART_BYTES, left = f->len - from;
    return td_bytes_of(f->text + from, left < NODE_L1_PART_BYTES ? left : NODE_L1_PART_BYTES);
}

enum td_error node_l1_genesis_file_init(struct node_l1_genesis_file *out,
                                        const struct node_genesis *g)
{
    *out = (struct node_l1_genesis_file){.text = NULL};
    /* The addresses alone would not fit. */
    if (g->account_count > NODE_L1_PARTS_MAX * NODE_L1_PART_BYTES / (2u * TD_ADDR_BYTES))
        return TD_OK;
    struct node_genesis *bare = malloc(sizeof *bare);
    FILE *stream = bare != NULL ? open_memstream(&out->text, &out->len) : NULL;
    bool good = stream != NULL;
    if (good) {
        *bare = *g;
        bare->deployer = bare->factory = (struct td_addr){{0}};
        for (uint32_t i = 0; i < bare->validator_count; i++)
            bare->validators[i] =
                (struct node_genesis_validator){.member = g->validators[i].member};
        good = node_genesis_write(bare, stream) == 0;
        good = fclose(stream) == 0 && good;
    }
    free(bare);
    if (!good)
        return TD_E_NOMEM;
    if (out->len <= (size_t)NODE_L1_PARTS_MAX * NODE_L1_PART_BYTES)
        out->count = (uint32_t)((out->len + NODE_L1_PART_BYTES - 1u) / NODE_L1_PART_BYTES);
    for (uint32_t i = 0; i < out->count; i++) {
        const struct td_bytes part = part_of(out, i);
        td_keccak256(&out->parts[i], part.ptr, part.len);
    }
    return TD_OK;
}

void node_l1_genesis_file_free(struct node_l1_genesis_file *f)
{
    free(f->text);
    f->text = NULL;
}

void node_l1_put_part(struct td_writer *w, const struct node_l1_genesis_file *f, uint32_t part)
{
    abi_files_publish(w, part_of(f, part));
}

void node_l1_put_listing(struct td_writer *w, const struct node_l1_genesis_file *f,
                         const struct td_addr *chain)
{
    abi_files_list(w, *chain, f->parts, f->count);
}

/* ---- reading */

enum td_error node_l1_read_part_block(const struct node_l1_at *at, const struct td_addr *files,
                                      const struct td_hash *part, uint64_t *out)
{
    return node_l1_view(at, files, abi_files_published_in_u64(*part, out));
}

enum td_error node_l1_read_listed(const struct node_l1_at *at, const struct td_addr *files,
                                  const struct node_l1_genesis_file *f, const struct td_addr *chain,
                                  bool *out)
{
    uint8_t data[LISTING_BYTES];
    struct td_writer w;
    struct td_hash key;
    *out = false;
    td_writer_init(&w, data, sizeof data);
    node_l1_put_listing(&w, f, chain);
    TD_ASSERT(w.err == TD_OK);
    td_keccak256(&key, data + L1_ABI_SELECTOR, w.len - L1_ABI_SELECTOR);
    return node_l1_view(at, files, abi_files_listed(key, out));
}

enum td_error node_l1_read_first_domain(const struct node_l1_at *at, const struct td_addr *chain,
                                        struct td_hash *out)
{
    const enum td_error err = node_l1_view(at, chain, abi_chain_domain_of(0, out));
    return err == TD_E_NOTFOUND ? node_l1_view(at, chain, abi_chain_domain_separator(out)) : err;
}

struct fetching {
    const struct node_l1_at *at;
    struct td_addr chain, files;
    struct td_hash domain;
    struct td_hash parts[NODE_L1_PARTS_MAX];
    size_t len;
    uint8_t text[(size_t)NODE_L1_PARTS_MAX * NODE_L1_PART_BYTES];
};

/* Append it to f->text.  TD_E_MALFORMED: no file of this release has such a part. */
static enum td_error fetch_part(struct fetching *f, const struct td_hash *part)
{
    struct l1_logs events = {.bytes = NULL};
    struct l1_log log;
    struct abi_files_part_event e;
    uint64_t block = 0;
    bool found = false;
    enum td_error err = node_l1_read_part_block(f->at, &f->files, part, &block);
    if (err == TD_OK)
        err = l1_rpc_logs(f->at->rpc, &f->files, block, block, &events);
    while (err == TD_OK && !found && l1_logs_next(&events, &log))
        found = abi_files_part_event(&e, &log) && td_hash_eq(&e.hash, part);
    if (found && e.data.len <= NODE_L1_PART_BYTES) {
        memcpy(f->text + f->len, e.data.ptr, e.data.len);
        f->len += e.data.len;
    } else if (found) {
        err = TD_E_MALFORMED;
    } else if (err == TD_OK) {
        l1_rpc_fail(f->at->rpc, L1_CAUSE_PRUNED,
                    "the endpoint lacks the events of block %" PRIu64 ", with the genesis file",
                    block);
        err = TD_E_BUSY;
    }
    l1_logs_free(&events);
    return err;
}

/* TD_E_MALFORMED: it is not this chain's genesis. */
static enum td_error fetch_file(struct fetching *f, struct node_genesis *out, uint64_t file)
{
    struct abi_bytes32_list parts;
    struct node_genesis_error why;
    struct td_hash hash;
    enum td_error err = node_l1_view(
        f->at, &f->files,
        abi_files_parts_of(f->chain, td_wei_of_u64(file), &parts, L1_ABI_ROOM(f->parts)));
    if (err == TD_E_NOTFOUND) /* too many parts to return */
        return TD_E_MALFORMED;
    f->len = 0;
    for (size_t i = 0; err == TD_OK && i < parts.count; i++)
        err = fetch_part(f, &parts.items[i]);
    if (err != TD_OK)
        return err;
    err = node_genesis_parse(out, td_bytes_of(f->text, f->len), &why);
    if (err != TD_OK)
        return err == TD_E_NOMEM ? err : TD_E_MALFORMED;
    td_eip712_domain_tandem(&hash, out->l1_chain_id, &out->contract, out->chain_id,
                            &out->genesis_hash);
    if (td_hash_eq(&hash, &f->domain))
        return TD_OK;
    node_genesis_free(out);
    return TD_E_MALFORMED;
}

static enum td_error fetch(struct fetching *f, struct node_genesis *out)
{
    struct td_addr council;
    uint64_t count = 0;
    enum td_error problem = TD_E_NOTFOUND;
    enum td_error err = node_l1_view(f->at, &f->chain, abi_chain_council(&council));
    if (err == TD_OK)
        err = node_l1_view(f->at, &council, abi_council_genesis_files(&f->files));
    if (err == TD_OK)
        err = node_l1_read_first_domain(f->at, &f->chain, &f->domain);
    if (err == TD_OK)
        err = node_l1_view(f->at, &f->files, abi_files_file_count_u64(f->chain, &count));
    /* A stranger's file must not hide a later one, whatever goes wrong with it. */
    for (uint64_t file = 0; err == TD_OK && file < count; file++) {
        const enum td_error tried = fetch_file(f, out, file);
        if (tried == TD_OK || tried == TD_E_CANCELLED)
            return tried;
        problem = tried == TD_E_MALFORMED ? problem : tried;
    }
    return err == TD_OK ? problem : err;
}

enum td_error node_l1_genesis_fetch(struct node_genesis *out, const struct node_l1_at *at,
                                    const struct td_addr *chain)
{
    struct fetching *f = malloc(sizeof *f);
    if (f == NULL)
        return TD_E_NOMEM;
    f->at = at;
    f->chain = *chain;
    const enum td_error err = fetch(f, out);
    free(f);
    return err;
}
