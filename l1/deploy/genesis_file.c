#define _POSIX_C_SOURCE 200809L
#include "l1/deploy/genesis_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/keccak.h"

#define WORD ((size_t)L1_ABI_WORD)
#define SELECTOR_BYTES 4u
#define LISTING_BYTES (SELECTOR_BYTES + (3u + NODE_L1_PARTS_MAX) * WORD)
#define READ_GAS 2000000u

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
    l1_abi_function(w, "publish(bytes)");
    l1_abi_number(w, WORD);
    l1_abi_bytes(w, part_of(f, part));
}

void node_l1_put_listing(struct td_writer *w, const struct node_l1_genesis_file *f,
                         const struct td_addr *chain)
{
    l1_abi_function(w, "list(address,bytes32[])");
    l1_abi_address(w, chain);
    l1_abi_number(w, 2u * WORD);
    l1_abi_number(w, f->count);
    for (uint32_t i = 0; i < f->count; i++)
        l1_abi_hash(w, &f->parts[i]);
}

/* ---- reading */

static enum td_error read_by_word(const struct node_l1_at *at, const struct td_addr *files,
                                  const char *function, const struct td_hash *key, uint64_t *out)
{
    uint8_t data[SELECTOR_BYTES + WORD], word[WORD];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    l1_abi_function(&w, function);
    l1_abi_hash(&w, key);
    const enum td_error err = node_l1_ask(at, files, td_bytes_of(data, w.len), word, 1);
    return err == TD_OK && !l1_abi_read(out, td_bytes_of(word, WORD), 0) ? TD_E_NOTFOUND : err;
}

enum td_error node_l1_read_part_block(const struct node_l1_at *at, const struct td_addr *files,
                                      const struct td_hash *part, uint64_t *out)
{
    return read_by_word(at, files, "publishedIn(bytes32)", part, out);
}

enum td_error node_l1_read_listed(const struct node_l1_at *at, const struct td_addr *files,
                                  const struct node_l1_genesis_file *f, const struct td_addr *chain,
                                  bool *out)
{
    uint8_t data[LISTING_BYTES];
    struct td_writer w;
    struct td_hash key;
    uint64_t listed = 0;
    td_writer_init(&w, data, sizeof data);
    node_l1_put_listing(&w, f, chain);
    TD_ASSERT(w.err == TD_OK);
    td_keccak256(&key, data + SELECTOR_BYTES, w.len - SELECTOR_BYTES);
    const enum td_error err = read_by_word(at, files, "listed(bytes32)", &key, &listed);
    *out = listed != 0;
    return err;
}

enum td_error node_l1_read_first_domain(const struct node_l1_at *at, const struct td_addr *chain,
                                        struct td_hash *out)
{
    const enum td_error err =
        node_l1_read(at, chain, "domainOf(uint64)", &(uint64_t){0}, out->b, 1);
    return err == TD_E_NOTFOUND ? node_l1_read(at, chain, "domainSeparator()", NULL, out->b, 1)
                                : err;
}

struct fetching {
    const struct node_l1_at *at;
    struct td_addr chain, files;
    struct td_hash domain;
    uint8_t listing[LISTING_BYTES]; /* as partsOf returns it: offset, count, hashes */
    size_t len;
    uint8_t text[(size_t)NODE_L1_PARTS_MAX * NODE_L1_PART_BYTES];
};

/* Append it to f->text.  TD_E_MALFORMED: no file of this release has such a part. */
static enum td_error fetch_part(struct fetching *f, const struct td_hash *part)
{
    struct l1_logs events = {.bytes = NULL};
    struct l1_log log;
    uint64_t block = 0, len = 0;
    bool found = false;
    enum td_error err = node_l1_read_part_block(f->at, &f->files, part, &block);
    if (err == TD_OK)
        err = l1_rpc_logs(f->at->rpc, &f->files, block, block, &events);
    while (err == TD_OK && !found && l1_logs_next(&events, &log))
        found = log.topic_count == 2 && td_hash_eq(&log.topics[1], part) &&
                l1_abi_read(&len, log.data, 1) && len <= log.data.len - 2u * WORD;
    if (found && len <= NODE_L1_PART_BYTES) {
        memcpy(f->text + f->len, log.data.ptr + 2u * WORD, len);
        f->len += len;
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
    uint8_t data[SELECTOR_BYTES + 2u * WORD];
    struct td_writer w;
    struct node_genesis_error why;
    struct td_hash hash;
    size_t len = 0;
    td_writer_init(&w, data, sizeof data);
    l1_abi_function(&w, "partsOf(address,uint256)");
    l1_abi_address(&w, &f->chain);
    l1_abi_number(&w, file);
    const struct l1_rpc_call call = {
        .to = f->files, .gas = READ_GAS, .data = td_bytes_of(data, w.len)};
    enum td_error err = l1_rpc_read(f->at->rpc, &call, &f->at->head, f->listing,
                                    (2u + NODE_L1_PARTS_MAX) * WORD, &len);
    if (err == TD_E_NOSPACE || err == TD_E_NOTFOUND) /* too many parts to return */
        return TD_E_MALFORMED;
    f->len = 0;
    for (size_t at = 2u * WORD; err == TD_OK && at + WORD <= len; at += WORD) {
        memcpy(hash.b, f->listing + at, WORD);
        err = fetch_part(f, &hash);
    }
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
    struct td_hash chain = {{0}};
    uint64_t count = 0;
    enum td_error trouble = TD_E_NOTFOUND;
    memcpy(chain.b + WORD - TD_ADDR_BYTES, f->chain.b, TD_ADDR_BYTES);
    enum td_error err = node_l1_read_address(f->at, &f->chain, "council()", &council);
    if (err == TD_OK)
        err = node_l1_read_address(f->at, &council, "genesisFiles()", &f->files);
    if (err == TD_OK)
        err = node_l1_read_first_domain(f->at, &f->chain, &f->domain);
    if (err == TD_OK)
        err = read_by_word(f->at, &f->files, "fileCount(address)", &chain, &count);
    /* A stranger's file must not hide a later one, whatever goes wrong with it. */
    for (uint64_t file = 0; err == TD_OK && file < count; file++) {
        const enum td_error tried = fetch_file(f, out, file);
        if (tried == TD_OK || tried == TD_E_CANCELLED)
            return tried;
        trouble = tried == TD_E_MALFORMED ? trouble : tried;
    }
    return err == TD_OK ? trouble : err;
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
