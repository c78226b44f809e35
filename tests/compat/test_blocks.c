/* A version stays what its release executed: 400 stored random blocks give the same points,
 * receipts and witnesses.  The witnesses matter because the released guests have to accept them,
 * and each that knows a block's version states the same of it.
 *
 * TD_BLOCKS names the file.  Numbers are u32, big-endian; `bytes` is a length and as many bytes.
 *
 *     accounts   each: address (bytes), ether, code (bytes); then an empty address
 *     blocks     each: header (bytes), count, entries (bytes each), and three hashes (bytes each):
 *                the point after it, its receipts' root, Keccak of a run of it alone */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "tests/executor/block/chain.h"

#ifdef TD_GUESTS
#include "tests/executor/released/released.h"
#endif

#define FILE_BYTES_MAX ((size_t)1 << 20)

static struct td_bytes get_bytes(struct td_reader *r)
{
    return td_get_view(r, td_get_u32(r));
}

static bool is_next(struct td_reader *r, const struct td_hash *hash)
{
    const struct td_bytes stored = get_bytes(r);
    return stored.len == sizeof hash->b && memcmp(stored.ptr, hash->b, stored.len) == 0;
}

/* Prices and targets were the releases' defaults, which may change. */
static struct chain *genesis(struct td_reader *r)
{
    struct chain *c = chain_new_v2();
    c->l.params.prices = (struct exec_prices){.native_per_gas = 32, .gas_per_pubdata_byte = 16};
    exec_cursor_start_v2(&c->l.cursor, 80000000, 192 << 10);
    c->l.slopes = false;
    while (td_get_u32(r) == TD_ADDR_BYTES) {
        struct td_addr addr;
        td_get_addr(r, &addr);
        const uint32_t ether = td_get_u32(r);
        chain_put(c, &addr, ether, get_bytes(r));
    }
    chain_genesis(c);
    return c;
}

static void execute(struct chain *c, struct td_reader *r)
{
    struct bft_header h;
    struct td_reader header;
    const struct td_bytes encoded = get_bytes(r);
    td_reader_init(&header, encoded.ptr, encoded.len);
    bft_header_decode(&header, &h);
    node_ledger_clear(&c->l);
    for (uint32_t count = td_get_u32(r); count > 0; count--)
        chain_add_bytes(c, get_bytes(r));
    chain_run_begin(c);
    cr_assert_eq(node_ledger_execute_as(&c->l, &h, c->l.payload, c->l.payload_count, NULL), TD_OK);
    cr_assert_eq(node_ledger_keep(&c->l), TD_OK);
    cr_assert_eq(node_ledger_run_add(&c->l), TD_OK);
}

Test(blocks, are_bit_for_bit_what_the_release_executed)
{
    struct td_reader r;
    size_t len;
    uint8_t *file = td_file_read(getenv("TD_BLOCKS"), FILE_BYTES_MAX, &len);
    cr_assert_not_null(file);
    td_reader_init(&r, file, len);
    struct chain *c = genesis(&r);
#ifdef TD_GUESTS
    released_load(1 + RELEASED_COUNT, (char *[]){NULL, TD_GUESTS});
#endif
    for (uint32_t block = 1; block <= 400; block++) {
        struct td_hash witness;
        size_t count;
        execute(c, &r);
        const uint32_t *words = chain_run_words(c, &count);
        const struct exec_statement statement = chain_run_statement(c);
        td_keccak256(&witness, words, 4u * count);
        cr_assert(is_next(&r, &statement.after), "the point after block %u", block);
        cr_assert(is_next(&r, &c->l.result.receipts_root), "the receipts of block %u", block);
        cr_assert(is_next(&r, &witness), "the witness of block %u", block);
#ifdef TD_GUESTS
        struct guest_outcome outcome;
        uint64_t clks;
        const struct released_run run = released_run_of(c);
        cr_assert(released_agree(&outcome, &clks, &run), "the guests on block %u", block);
#endif
    }
#ifdef TD_GUESTS
    released_free();
#endif
    cr_expect_eq(td_reader_finish(&r), TD_OK);
    chain_free(c);
    free(file);
}
