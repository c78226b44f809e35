#include "node/snapshot/make.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/codec.h"
#include "base/host/poseidon2_vector.h"
#include "node/snapshot/check.h"
#include "node/snapshot/origin.h"
#include "node/snapshot/sets.h"

static const struct exec_tree_hasher HASHER = {td_p2_permute_many};

/* Rows hashed together: fills the vector units and little memory. */
#define ROWS 1024u
/* A block's record and header, certificates of 256 signers. */
#define ARENA_BYTES ((size_t)1 << 20)
#define NO_CODE UINT32_MAX
/* Signers repeat what is not certified for a few seconds, and old batches not at all. */
#define PATIENCE_BLOCKS 256u

/* What a leaf stands for, small: they are all in memory at once. */
struct place {
    struct td_addr addr;
    uint8_t kind; /* enum exec_item_kind; SENTINEL: nobody yet */
    bool da_off;
    uint32_t code; /* number in codes, NO_CODE */
    uint64_t nonce;
    uint8_t slot[32], value[32]; /* balance of an account */
};

/* 124 bits of a key: enough that nobody finds two keys that share them (2^62 hashes). */
struct found {
    uint64_t high, low;
    uint32_t leaf;
};

struct code {
    struct td_hash hash;
    struct td_p2_digest digest;
    uint32_t len;
};

struct node_snapshot_making {
    const struct node_genesis *genesis;
    const atomic_bool *stop;
    struct node_snapshot_file *file;
    struct node_snapshot_head head;
    uint32_t next_part;
    /* of begin */
    struct store_chain_reader *reader;
    struct found *found; /* [leaf_count] by key */
    struct place *places;
    struct code *codes; /* by hash */
    uint32_t leaves, code_count, code_cap;
    struct exec_item *items;       /* [ROWS], later [EXEC_CHUNK_LEAVES] */
    struct td_p2_digest *keys;     /* the same */
    struct exec_tree_leaf *hashed; /* [EXEC_CHUNK_LEAVES] */
    struct place rows[ROWS];
    uint32_t row_count, chunk_count;
    struct node_snapshot_codes needed;
    uint8_t *part; /* [NODE_SNAPSHOT_PART_BYTES] */
    size_t part_len;
    uint32_t code_next, code_part;
};

static bool stopped(const struct node_snapshot_making *m)
{
    return m->stop != NULL && atomic_load_explicit(m->stop, memory_order_relaxed);
}

static enum td_error put_part(struct node_snapshot_making *m, size_t len)
{
    if (stopped(m))
        return TD_E_BUSY;
    return node_snapshot_file_put(m->file, m->next_part++, td_bytes_of(m->part, len));
}

/* ---- where each key is */

static struct found found_of(const struct td_p2_digest *key, uint32_t leaf)
{
    return (struct found){(uint64_t)key->e[0].v << 32 | key->e[1].v,
                          (uint64_t)key->e[2].v << 32 | key->e[3].v, leaf};
}

static int by_key(const void *a, const void *b)
{
    const struct found *x = a, *y = b;
    if (x->high != y->high)
        return x->high < y->high ? -1 : 1;
    return (x->low > y->low) - (x->low < y->low);
}

static enum td_error one_key(void *ctx, struct td_bytes key, struct td_bytes value)
{
    struct node_snapshot_making *m = ctx;
    struct exec_tree_leaf leaf;
    if (stopped(m))
        return TD_E_BUSY;
    if (key.len != 4u || m->leaves == m->head.cursor.leaf_count ||
        node_leaf_decode(&leaf, value) != TD_OK)
        return TD_E_CORRUPT;
    m->found[m->leaves] = found_of(&leaf.key, m->leaves);
    m->leaves++;
    return TD_OK;
}

/* ---- codes */

static enum td_error one_code(void *ctx, struct td_bytes key, struct td_bytes value)
{
    struct node_snapshot_making *m = ctx;
    if (stopped(m))
        return TD_E_BUSY;
    if (key.len != TD_HASH_BYTES || value.len > EXEC_TREE_CODE_BYTES_MAX)
        return TD_E_CORRUPT;
    if (m->code_count == m->code_cap) {
        uint32_t cap = m->code_cap == 0 ? 256u : 2u * m->code_cap;
        struct code *more = realloc(m->codes, (size_t)cap * sizeof *more);
        if (more == NULL)
            return TD_E_NOMEM;
        m->codes = more;
        m->code_cap = cap;
    }
    struct code *c = &m->codes[m->code_count++];
    memcpy(c->hash.b, key.ptr, key.len);
    c->len = (uint32_t)value.len;
    exec_code_digest(&c->digest, value);
    return TD_OK;
}

static int code_by_hash(const void *a, const void *b)
{
    return memcmp(a, ((const struct code *)b)->hash.b, TD_HASH_BYTES);
}

static bool find_code(const struct node_snapshot_making *m, const struct exec_account *a,
                      uint32_t *out)
{
    *out = NO_CODE;
    if (a->code_bytes == 0)
        return true;
    const struct code *c = m->code_count == 0 ? NULL
                                              : bsearch(a->code_hash.b, m->codes, m->code_count,
                                                        sizeof *c, code_by_hash);
    if (c == NULL || c->len != a->code_bytes || c->len > NODE_SNAPSHOT_CODE_MAX)
        return false;
    *out = (uint32_t)(c - m->codes);
    return true;
}

/* ---- accounts and slots to their leaves */

static void item_of(const struct node_snapshot_making *m, const struct place *p,
                    struct exec_item *x)
{
    memset(x, 0, sizeof *x);
    x->kind = (enum exec_item_kind)p->kind;
    x->addr = p->addr;
    if (x->kind == EXEC_ITEM_SLOT) {
        exec_u256_from_be(&x->slot, p->slot, 32);
        exec_u256_from_be(&x->value, p->value, 32);
    } else if (x->kind == EXEC_ITEM_ACCOUNT) {
        const struct code *c = p->code == NO_CODE ? NULL : &m->codes[p->code];
        x->account = (struct exec_account){.nonce = p->nonce,
                                           .da_off = p->da_off,
                                           .code_hash = c == NULL ? EXEC_EMPTY_CODE_HASH : c->hash,
                                           .code_bytes = c == NULL ? 0 : c->len};
        exec_u256_from_be(&x->account.balance, p->value, 32);
        x->code_digest = c == NULL ? EXEC_EMPTY_CODE_DIGEST : c->digest;
    }
}

/* Rows without a leaf say what is so without them: nothing.  If one said more, its leaf would be
 * missing from the tree, and the chunks would not join to the root. */
static void place_rows(struct node_snapshot_making *m)
{
    for (uint32_t i = 0; i < m->row_count; i++)
        item_of(m, &m->rows[i], &m->items[i]);
    exec_items_key(m->keys, m->items, m->row_count, &HASHER);
    for (uint32_t i = 0; i < m->row_count; i++) {
        const struct found want = found_of(&m->keys[i], 0);
        const struct found *f = bsearch(&want, m->found, m->leaves, sizeof *f, by_key);
        if (f != NULL)
            m->places[f->leaf] = m->rows[i];
    }
    m->row_count = 0;
}

static struct place *row_new(struct node_snapshot_making *m, struct td_bytes addr)
{
    if (m->row_count == ROWS)
        place_rows(m);
    struct place *p = &m->rows[m->row_count++];
    *p = (struct place){.code = NO_CODE};
    memcpy(p->addr.b, addr.ptr, sizeof p->addr.b);
    return p;
}

static enum td_error one_account(void *ctx, struct td_bytes key, struct td_bytes value)
{
    struct node_snapshot_making *m = ctx;
    struct exec_account a;
    uint32_t code;
    if (stopped(m))
        return TD_E_BUSY;
    if (key.len != TD_ADDR_BYTES || node_account_decode(&a, value) != TD_OK ||
        !find_code(m, &a, &code))
        return TD_E_CORRUPT;
    struct place *p = row_new(m, key);
    p->kind = EXEC_ITEM_ACCOUNT;
    p->da_off = a.da_off;
    p->code = code;
    p->nonce = a.nonce;
    exec_u256_to_be(p->value, &a.balance);
    return TD_OK;
}

static enum td_error one_slot(void *ctx, struct td_bytes key, struct td_bytes value)
{
    struct node_snapshot_making *m = ctx;
    if (stopped(m))
        return TD_E_BUSY;
    if (key.len != TD_ADDR_BYTES + 32u || value.len != 32u)
        return TD_E_CORRUPT;
    struct place *p = row_new(m, key);
    p->kind = EXEC_ITEM_SLOT;
    memcpy(p->slot, key.ptr + TD_ADDR_BYTES, 32);
    memcpy(p->value, value.ptr, 32);
    return TD_OK;
}

/* ---- chunks */

static enum td_error end_chunk(struct node_snapshot_making *m)
{
    struct td_writer w;
    enum td_error err = exec_chunk_root(&m->head.roots[m->head.root_count++], m->hashed, m->keys,
                                        m->items, m->chunk_count, &HASHER);
    td_writer_init(&w, m->part, NODE_SNAPSHOT_PART_BYTES);
    for (uint32_t i = 0; i < m->chunk_count; i++)
        node_snapshot_item_encode(&w, &m->items[i]);
    m->chunk_count = 0;
    if (err == TD_OK)
        err = w.err;
    return err == TD_OK ? put_part(m, w.len) : err;
}

static enum td_error one_leaf(void *ctx, struct td_bytes key, struct td_bytes value)
{
    struct node_snapshot_making *m = ctx;
    struct exec_tree_leaf leaf;
    const struct place *p = &m->places[m->leaves];
    if (key.len != 4u || node_leaf_decode(&leaf, value) != TD_OK ||
        (p->kind == EXEC_ITEM_SENTINEL) != (m->leaves == 0))
        return TD_E_CORRUPT;
    struct exec_item *x = &m->items[m->chunk_count++];
    item_of(m, p, x);
    x->next = leaf.next;
    m->leaves++;
    if (x->account.code_bytes > 0 &&
        !node_snapshot_codes_add(&m->needed, &x->account.code_hash, x->account.code_bytes))
        return TD_E_NOMEM;
    return m->chunk_count == EXEC_CHUNK_LEAVES ? end_chunk(m) : TD_OK;
}

/* ---- codes of accounts, in the table's order, which is theirs */

static enum td_error write_code(void *ctx, struct td_bytes key, struct td_bytes value)
{
    struct node_snapshot_making *m = ctx;
    const struct node_snapshot_codes *n = &m->needed;
    if (m->code_next == n->count ||
        memcmp(key.ptr, n->list[m->code_next].hash.b, TD_HASH_BYTES) != 0)
        return TD_OK;                                    /* no account has it any more */
    memcpy(m->part + m->part_len, value.ptr, value.len); /* parts were planned to fit */
    m->part_len += value.len;
    m->code_next++;
    if (n->first[m->code_part + 1u] != m->code_next)
        return TD_OK;
    m->code_part++;
    size_t len = m->part_len;
    m->part_len = 0;
    return put_part(m, len);
}

/* ---- headers below the head's */

static enum td_error load_header(struct store_chain_reader *r, uint64_t height,
                                 struct td_arena *arena, struct store_chain_block *b)
{
    enum td_error err = store_chain_block(r, height, arena, b);
    return err == TD_OK && b->header.len != BFT_HEADER_BYTES ? TD_E_CORRUPT : err;
}

static enum td_error write_headers(struct node_snapshot_making *m, struct td_arena *arena)
{
    uint64_t low = node_snapshot_low(m->head.height, node_genesis_epochs(m->genesis));
    size_t len = 0;
    for (uint64_t h = m->head.height - NODE_SNAPSHOT_RESULTS; h >= low; h--) {
        struct td_arena_mark mark = td_arena_mark(arena);
        struct store_chain_block b;
        enum td_error err = load_header(m->reader, h, arena, &b);
        if (err != TD_OK)
            return err;
        memcpy(m->part + len, b.header.ptr, BFT_HEADER_BYTES);
        len += BFT_HEADER_BYTES;
        td_arena_rewind(arena, mark);
        if (h == low || len == (size_t)NODE_SNAPSHOT_HEADERS * BFT_HEADER_BYTES) {
            err = put_part(m, len);
            len = 0;
        }
        if (err != TD_OK)
            return err;
    }
    return TD_OK;
}

/* Those below the lowest one that the search for the origin's age needs.  [P-15.6] */
static enum td_error write_older_headers(struct node_snapshot_making *m, struct td_arena *arena)
{
    const uint64_t low = node_snapshot_low(m->head.height, node_genesis_epochs(m->genesis));
    struct node_origin_search search = {.done = false};
    struct td_writer w;
    enum td_error err = TD_OK;
    td_writer_init(&w, m->part, (size_t)NODE_SNAPSHOT_HEADERS * BFT_HEADER_BYTES);
    for (uint64_t h = m->head.height; !search.done && err == TD_OK; h--) {
        const struct td_arena_mark mark = td_arena_mark(arena);
        struct node_block b;
        err = node_block_load(m->genesis, m->reader, h, false, false, arena, &b);
        if (err != TD_OK)
            return err;
        td_arena_rewind(arena, mark);
        if (h == m->head.height)
            node_origin_search_init(&search, m->genesis, &b.header);
        node_origin_search_step(&search, &b.header);
        if (h >= low)
            continue;
        bft_header_encode(&w, &b.header);
        if (search.done || w.len == w.cap) {
            err = put_part(m, w.len);
            td_writer_init(&w, m->part, w.cap);
        }
    }
    return err;
}

/* ---- what the database says of the block itself */

static enum td_error read_state(struct node_snapshot_making *m, struct td_arena *arena)
{
    struct node_snapshot_head *h = &m->head;
    struct td_bytes bytes;
    enum td_error err = store_chain_item(m->reader, NODE_ITEM_CURSOR, arena, &bytes);
    if (err == TD_OK)
        err = node_cursor_decode(&h->cursor, &h->batch, bytes);
    if (err != TD_OK)
        return err;
    h->height = h->cursor.number;
    if (h->batch.open || !node_snapshot_possible(h->height, node_genesis_epochs(m->genesis)))
        return TD_E_RANGE;
    err = store_chain_item(m->reader, NODE_ITEM_CLOSED, arena, &bytes);
    if (err == TD_OK)
        err = node_closed_decode(&h->closed, bytes);
    if (err == TD_OK && h->closed.last_block != h->height)
        err = TD_E_NOTFOUND;
    return err;
}

/* epoch 8 | seed 32 | exclusions: node/shell/persist.c.  Gone once the next epoch has begun. */
static enum td_error read_excluded(struct node_snapshot_making *m, struct td_arena *arena)
{
    struct td_bytes bytes;
    struct td_reader r;
    struct td_hash seed;
    uint64_t epoch = bft_epoch_of(node_genesis_epochs(m->genesis), m->head.height);
    enum td_error err = store_chain_item(m->reader, NODE_ITEM_EPOCH, arena, &bytes);
    if (err == TD_E_NOTFOUND && epoch == node_genesis_epochs(m->genesis).first)
        return TD_OK;
    if (err != TD_OK)
        return err;
    td_reader_init(&r, bytes.ptr, bytes.len);
    uint64_t stored = td_get_u64(&r);
    td_get_hash(&r, &seed);
    for (uint32_t i = 0; i < BFT_BITMAP_WORDS; i++)
        m->head.excluded.word[i] = td_get_u64(&r);
    if (r.err != TD_OK)
        return TD_E_CORRUPT;
    if (stored == epoch)
        return TD_OK;
    memset(&m->head.excluded, 0, sizeof m->head.excluded);
    return epoch == node_genesis_epochs(m->genesis).first ? TD_OK : TD_E_NOTFOUND;
}

static enum td_error take_memory(struct node_snapshot_making *m)
{
    size_t n = m->head.cursor.leaf_count;
    m->found = malloc(n * sizeof *m->found);
    m->places = calloc(n, sizeof *m->places);
    m->items = malloc(EXEC_CHUNK_LEAVES * sizeof *m->items);
    m->keys = malloc(EXEC_CHUNK_LEAVES * sizeof *m->keys);
    m->hashed = malloc(EXEC_CHUNK_LEAVES * sizeof *m->hashed);
    m->part = malloc(NODE_SNAPSHOT_PART_BYTES);
    m->head.roots = malloc(node_snapshot_chunks((uint32_t)n) * sizeof *m->head.roots);
    return m->found != NULL && m->places != NULL && m->items != NULL && m->keys != NULL &&
                   m->hashed != NULL && m->part != NULL && m->head.roots != NULL
               ? TD_OK
               : TD_E_NOMEM;
}

static void drop_memory(struct node_snapshot_making *m)
{
    free(m->found);
    free(m->places);
    free(m->codes);
    free(m->items);
    free(m->keys);
    free(m->hashed);
    free(m->part);
    node_snapshot_codes_free(&m->needed);
    m->found = NULL;
    m->places = NULL;
    m->codes = NULL;
    m->items = NULL;
    m->keys = NULL;
    m->hashed = NULL;
    m->part = NULL;
}

static enum td_error find_places(struct node_snapshot_making *m)
{
    enum td_error err = store_chain_scan(m->reader, STORE_CHAIN_CODES, one_code, m);
    if (err == TD_OK)
        err = store_chain_scan(m->reader, STORE_CHAIN_LEAVES, one_key, m);
    if (err != TD_OK)
        return err;
    if (m->leaves != m->head.cursor.leaf_count)
        return TD_E_CORRUPT;
    qsort(m->found, m->leaves, sizeof *m->found, by_key);
    err = store_chain_scan(m->reader, STORE_CHAIN_ACCOUNTS, one_account, m);
    if (err == TD_OK)
        err = store_chain_scan(m->reader, STORE_CHAIN_SLOTS, one_slot, m);
    place_rows(m);
    return err;
}

static enum td_error write_state(struct node_snapshot_making *m)
{
    struct td_p2_digest root;
    m->leaves = 0;
    enum td_error err = store_chain_scan(m->reader, STORE_CHAIN_LEAVES, one_leaf, m);
    if (err == TD_OK && m->chunk_count > 0)
        err = end_chunk(m);
    if (err != TD_OK)
        return err;
    struct td_p2_digest *copy = malloc(m->head.root_count * sizeof *copy);
    if (copy == NULL || !node_snapshot_codes_plan(&m->needed)) {
        free(copy);
        return TD_E_NOMEM;
    }
    memcpy(copy, m->head.roots, m->head.root_count * sizeof *copy);
    bool joined = exec_chunks_join(&root, copy, m->head.root_count, &HASHER) &&
                  td_p2_digest_eq(&root, &m->head.cursor.tree_root);
    free(copy);
    if (!joined)
        return TD_E_CORRUPT;
    err = store_chain_scan(m->reader, STORE_CHAIN_CODES, write_code, m);
    return err == TD_OK && m->code_next != m->needed.count ? TD_E_CORRUPT : err;
}

enum td_error node_snapshot_begin(struct node_snapshot_making **out,
                                  const struct node_genesis *genesis, struct store_chain_reader *r,
                                  const char *path, const atomic_bool *stop)
{
    struct td_arena arena;
    struct node_snapshot_making *m = calloc(1, sizeof *m);
    void *memory = malloc(ARENA_BYTES);
    *out = NULL;
    if (m == NULL || memory == NULL) {
        free(m);
        free(memory);
        return TD_E_NOMEM;
    }
    m->genesis = genesis;
    m->stop = stop;
    m->reader = r;
    m->next_part = 1;
    td_arena_init(&arena, memory, ARENA_BYTES);
    enum td_error err = read_state(m, &arena);
    if (err == TD_OK)
        err = read_excluded(m, &arena);
    if (err == TD_OK)
        err = take_memory(m);
    if (err == TD_OK)
        err = node_snapshot_file_open(&m->file, path, NODE_SNAPSHOT_MAKE);
    if (err == TD_OK)
        err = write_headers(m, &arena);
    if (err == TD_OK)
        err = find_places(m);
    if (err == TD_OK)
        err = write_state(m);
    if (err == TD_OK)
        err = write_older_headers(m, &arena);
    free(memory);
    drop_memory(m);
    m->reader = NULL;
    if (err != TD_OK)
        node_snapshot_making_free(m);
    else
        *out = m;
    return err;
}

uint64_t node_snapshot_making_height(const struct node_snapshot_making *m)
{
    return m->head.height;
}

void node_snapshot_making_free(struct node_snapshot_making *m)
{
    if (m == NULL)
        return;
    node_snapshot_file_close(m->file);
    free(m->head.roots);
    free(m);
}

/* ---- the head */

static enum td_error fill_headers(struct node_snapshot_making *m, struct store_chain_reader *r,
                                  uint64_t top, struct td_arena *arena)
{
    struct node_snapshot_head *h = &m->head;
    uint64_t from = h->height + 1u - NODE_SNAPSHOT_RESULTS;
    h->header_count = 0;
    for (uint64_t at = from; at <= top; at++) {
        struct node_block b;
        enum td_error err = node_block_load(m->genesis, r, at, false, false, arena, &b);
        if (err != TD_OK)
            return err;
        h->headers[h->header_count++] = b.header;
        if (at > h->height)
            continue;
        if (!b.executed)
            return TD_E_NOTFOUND;
        h->results[at - from] = b.exec.result;
    }
    return TD_OK;
}

/* The first certificate that comes after the results of the block are agreed on. */
static enum td_error find_proof(struct node_snapshot_making *m, struct store_chain_reader *r,
                                struct td_arena *arena, uint64_t *top)
{
    const uint64_t last = m->head.height - NODE_SNAPSHOT_RESULTS + NODE_SNAPSHOT_HEAD_HEADERS;
    uint64_t final, executed;
    enum td_error err = store_chain_heights(r, &final, &executed);
    if (err != TD_OK)
        return err;
    for (*top = m->head.height + TD_EXEC_LAG; *top <= last && *top <= final; ++*top) {
        err = store_chain_cert(r, NODE_CERT_ATTEST, *top, arena, &m->head.proof);
        if (err != TD_E_NOTFOUND)
            return err;
    }
    return final > last ? TD_E_RANGE : TD_E_NOTFOUND;
}

/* Only the checker can tell whether the stored changes lead to the sets that signed. */
static enum td_error check_changes(const struct node_genesis *genesis, struct td_bytes head)
{
    struct td_secp *secp = td_secp_new();
    struct node_snapshot_check *c = secp == NULL ? NULL : node_snapshot_check_new(genesis, secp);
    enum td_error err = TD_E_NOMEM;
    if (c != NULL)
        err = node_snapshot_take(c, 0, head, NULL) == NODE_SNAPSHOT_BAD ? TD_E_UNSUPPORTED : TD_OK;
    node_snapshot_check_free(c);
    td_secp_free(secp);
    return err;
}

static enum td_error put_head(struct node_snapshot_making *m, struct store_chain_reader *r,
                              struct td_arena *arena)
{
    struct node_snapshot_head *h = &m->head;
    struct bft_config config;
    node_genesis_bft(m->genesis, &config, NULL);
    h->changes = td_bytes_of(NULL, 0);
    uint8_t *bytes = malloc(2u * (size_t)NODE_SNAPSHOT_PART_BYTES);
    if (bytes == NULL)
        return TD_E_NOMEM;
    const size_t fixed = node_snapshot_head_bytes(h);
    enum td_error err = fixed > NODE_SNAPSHOT_PART_BYTES ? TD_E_LIMIT : TD_OK;
    if (err == TD_OK && config.has_l1)
        err = node_sets_read(&h->changes, bytes + NODE_SNAPSHOT_PART_BYTES,
                             NODE_SNAPSHOT_PART_BYTES - fixed, r, bft_epochs_of(&config),
                             h->headers[h->header_count - 1u].epoch, arena);
    const struct td_bytes head = td_bytes_of(bytes, node_snapshot_head_bytes(h));
    if (err == TD_OK)
        node_snapshot_head_encode(bytes, h);
    if (err == TD_OK && config.has_l1)
        err = check_changes(m->genesis, head);
    if (err == TD_OK)
        err = node_snapshot_file_put(m->file, 0, head);
    free(bytes);
    return err;
}

const char *node_snapshot_making_why(enum td_error err)
{
    if (err == TD_E_UNSUPPORTED)
        return "validator sets of earlier epochs are missing; a running node reads them from "
               "l1.endpoints";
    return err == TD_E_LIMIT ? "the changes of the validator set exceed the 4 MiB of one part"
                             : td_error_text(err);
}

enum td_error node_snapshot_finish(struct node_snapshot_making *m, struct store_chain_reader *r)
{
    struct td_arena arena;
    uint64_t top = 0, begin = bft_epoch_of(node_genesis_epochs(m->genesis), m->head.height);
    void *memory = malloc(ARENA_BYTES);
    if (memory == NULL)
        return TD_E_NOMEM;
    td_arena_init(&arena, memory, ARENA_BYTES);
    m->head.epoch_cert = td_bytes_of(NULL, 0);
    enum td_error err = find_proof(m, r, &arena, &top);
    if (err == TD_OK)
        err = store_chain_cert(r, NODE_CERT_BATCH, m->head.height, &arena, &m->head.batch_cert);
    if (err == TD_OK && begin > node_genesis_epochs(m->genesis).first)
        err = store_chain_cert(r, NODE_CERT_ATTEST,
                               bft_epoch_base(node_genesis_epochs(m->genesis), begin), &arena,
                               &m->head.epoch_cert);
    if (err == TD_OK)
        err = fill_headers(m, r, top, &arena);
    if (err == TD_OK)
        err = put_head(m, r, &arena);
    free(memory);
    uint64_t final, executed;
    if (err == TD_E_NOTFOUND && store_chain_heights(r, &final, &executed) == TD_OK &&
        final > m->head.height + PATIENCE_BLOCKS)
        err = TD_E_RANGE;
    return err;
}
