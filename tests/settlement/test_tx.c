/* settlement/client/tx: what is signed is what was asked for.
 * Method: the executor, which reads transactions for a living, reads ours back; blobs, which it
 * does not take, are compared with the fields one by one. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/core/rlp.h"
#include "executor/tx.h"
#include "settlement/client/tx.h"

static const uint8_t SECRET[32] = {1, 2, 3}, DATA[] = {0, 1, 2, 3};
static const struct l1_fees FEES = {.cap = 300, .tip = 7, .blob = 99};
static struct td_secp *secp;
static struct td_secp_key key;
static struct l1_signer by;
static uint8_t room[4096];
static struct td_hash hash;

static void begin(void)
{
    secp = td_secp_new();
    cr_assert_eq(td_secp_key_init(secp, &key, SECRET), TD_OK);
    by = (struct l1_signer){.secp = secp, .key = &key, .chain_id = 5};
}

static void end(void)
{
    td_secp_free(secp);
}

static struct l1_call a_call(void)
{
    return (struct l1_call){.to = {{9, 8, 7}},
                            .value = td_wei_of_u64(1234),
                            .gas_limit = 60000,
                            .data = td_bytes_of(DATA, sizeof DATA)};
}

static struct td_bytes sign(const struct l1_call *c, uint64_t nonce)
{
    struct td_writer w;
    td_writer_init(&w, room, sizeof room);
    cr_assert_eq(l1_tx_sign(&w, &hash, &by, nonce, &FEES, c), TD_OK);
    return td_bytes_of(room, w.len);
}

static void read_back(struct exec_tx *tx, struct td_bytes bytes)
{
    static _Alignas(16) uint8_t memory[EXEC_TX_ARENA_BYTES(sizeof room)];
    struct td_arena arena;
    td_arena_init(&arena, memory, sizeof memory);
    cr_assert_eq(exec_tx_decode(tx, &arena, bytes, by.chain_id), EXEC_TX_OK);
    cr_assert_eq(exec_tx_recover(tx), EXEC_TX_OK);
}

Test(l1_tx, the_executor_reads_it, .init = begin, .fini = end)
{
    struct exec_tx tx;
    struct td_secp_pub pub;
    struct td_addr account;
    struct l1_call call = a_call();
    td_secp_key_pub(secp, &pub, &key);
    td_secp_pub_addr(secp, &account, &pub);
    for (uint64_t nonce = 0; nonce < 300; nonce++) { /* r and s with leading zeros among them */
        read_back(&tx, sign(&call, nonce));
        cr_assert(tx.type == 2 && tx.nonce == nonce && tx.gas_limit == 60000 && !tx.is_create);
        cr_assert(tx.fee_cap.w[0] == 300 && tx.tip_cap.w[0] == 7 && tx.value.w[0] == 1234);
        cr_assert(td_addr_eq(&tx.to, &call.to) && td_addr_eq(&tx.sender, &account));
        cr_assert(td_bytes_eq(tx.data, call.data) && td_hash_eq(&tx.hash, &hash));
    }
    call.create = true;
    read_back(&tx, sign(&call, 1));
    cr_assert(tx.is_create);
}

Test(l1_tx, the_same_bytes_every_time, .init = begin, .fini = end)
{
    static uint8_t before[sizeof room];
    struct l1_call call = a_call();
    size_t len = sign(&call, 3).len;
    memcpy(before, room, len);
    memset(room, 0, sizeof room);
    cr_assert(td_bytes_eq(sign(&call, 3), td_bytes_of(before, len)));
    struct td_writer w;
    for (size_t cap = 0; cap < len; cap++) {
        td_writer_init(&w, room, cap);
        cr_assert_eq(l1_tx_sign(&w, &hash, &by, 3, &FEES, &call), TD_E_NOSPACE);
    }
}

Test(l1_tx, blobs_are_in_the_wrapper_and_not_in_the_hash, .init = begin, .fini = end)
{
    static const struct td_hash BLOBS[2] = {{{1, 1}}, {{1, 2}}};
    static const uint8_t SIDECAR[] = {1, 0xc1, 5, 0xc0, 0xc0};
    struct td_rlp_reader all, wrapper, body, hashes;
    struct td_hash first, seen;
    struct l1_call call = a_call();
    struct td_keccak k;
    call.blob_count = 2;
    call.blobs = BLOBS;
    call.sidecar = td_bytes_of(SIDECAR, sizeof SIDECAR);
    struct td_bytes bytes = sign(&call, 3);
    cr_assert_eq(bytes.ptr[0], 3);
    td_rlp_reader_init(&all, td_bytes_of(bytes.ptr + 1, bytes.len - 1));
    td_rlp_get_list(&all, &wrapper);
    struct td_rlp_reader again = wrapper;
    struct td_rlp_item item = td_rlp_get_item(&again);
    td_keccak_init(&k);
    td_keccak_update(&k, "\3", 1);
    td_keccak_update(&k, item.whole.ptr, item.whole.len);
    td_keccak_final(&k, &seen);
    cr_assert(td_hash_eq(&seen, &hash));
    td_rlp_get_list(&wrapper, &body);
    const uint64_t numbers[] = {5, 3, 7, 300, 60000};
    for (size_t i = 0; i < 5; i++)
        cr_assert_eq(td_rlp_get_u64(&body), numbers[i]);
    for (size_t i = 0; i < 4; i++) /* to, value, data, access list */
        td_rlp_get_item(&body);
    cr_assert_eq(td_rlp_get_u64(&body), 99);
    td_rlp_get_list(&body, &hashes);
    td_rlp_get_fixed(&hashes, first.b, sizeof first.b);
    cr_assert(td_hash_eq(&first, &BLOBS[0]));
    cr_assert_eq(td_rlp_get_u64(&wrapper), 1);
    cr_assert(td_bytes_eq(td_bytes_of(wrapper.in.ptr + wrapper.pos, wrapper.in.len - wrapper.pos),
                          td_bytes_of(SIDECAR + 1, sizeof SIDECAR - 1)));
}

Test(l1_tx, a_call_survives_the_disk)
{
    static const struct td_hash BLOBS[1] = {{{1, 1}}};
    struct l1_call call = a_call(), back;
    struct td_writer w;
    call.blob_count = 1;
    call.blobs = BLOBS;
    call.sidecar = td_bytes_of(SECRET, 5);
    call.needs_reserve = true;
    call.gas_max = 500000;
    td_writer_init(&w, room, l1_call_size(&call));
    l1_call_encode(&w, &call);
    cr_assert(w.err == TD_OK && w.len == l1_call_size(&call));
    cr_assert_eq(l1_call_decode(&back, td_bytes_of(room, w.len)), TD_OK);
    cr_assert(td_addr_eq(&back.to, &call.to) && back.gas_limit == call.gas_limit &&
              td_wei_cmp(&back.value, &call.value) == 0 && !back.create && back.needs_reserve &&
              back.gas_max == 500000);
    cr_assert(td_bytes_eq(back.data, call.data) && td_bytes_eq(back.sidecar, call.sidecar) &&
              td_hash_eq(&back.blobs[0], &BLOBS[0]));
    for (size_t len = 0; len < w.len - call.sidecar.len; len++)
        cr_assert_eq(l1_call_decode(&back, td_bytes_of(room, len)), TD_E_MALFORMED);
}

Test(l1_tx, refuses_what_no_node_takes)
{
    static uint8_t much[L1_TX_BYTES_MAX];
    struct l1_call call = a_call();
    cr_assert_null(l1_call_flaw(&call));
    cr_assert_eq(l1_call_gas(&call), 21000 + 10 * 13, "a zero byte and three others");
    call.gas_limit = 38000000;
    cr_assert_null(l1_call_flaw(&call), "what gas is too much is L1's to say");
    call.data = td_bytes_of(much, sizeof much);
    cr_assert_not_null(l1_call_flaw(&call));
    call.data.len -= L1_TX_OVERHEAD_BYTES;
    cr_assert_null(l1_call_flaw(&call));
    call = a_call();
    call.blob_count = 1;
    cr_assert_not_null(l1_call_flaw(&call), "a blob without its bytes");
}

/* ---- calldata */
