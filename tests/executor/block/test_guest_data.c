/* Chunks, old block hashes and escape blocks in the guest: it states what the node does, and takes
 * no more units than the blocks count.
 *
 *     test_guest_data GUEST.elf */
#include <stdio.h>

#include "executor/block/costs.h"
#include "tests/executor/block/guest.h"
#include "tests/executor/evm/world.h"

#define READS_HISTORY 0xc2u

static struct guest guest;
static uint32_t passed, failed;

/* Of a run of the last block alone. */
static void check(struct chain *c, const char *name)
{
    const struct exec_statement want = chain_run_statement(c);
    const struct guest_outcome o = guest_run_both_forms(&guest, c, false);
    const uint64_t price = c->l.result.native_used + EXEC_NATIVE_RUN;
    const bool good = guest_states(&o, &want) && o.units <= price;
    printf("version %u, %-40s %9lu of %9lu units%s\n", exec_cursor_version(&c->l.cursor), name,
           (unsigned long)o.units, (unsigned long)price, good ? "" : "  FAILED");
    *(good ? &passed : &failed) += 1u;
    c->running = false;
}

static void call(struct chain *c, uint64_t to, struct td_bytes data)
{
    struct exec_tx tx = chain_tx(c, 0, chain_nonce(c, 0) + c->l.payload_count);
    tx.to = world_addr(to);
    tx.gas_limit = 2000000;
    tx.data = data;
    chain_sign(c, &tx, 0);
    chain_add(c, &tx);
}

static void send_messages(struct chain *c, uint32_t count)
{
    static uint8_t data[68u + 31488u] = {0x62, 0xf8, 0x4b, 0x24, [35] = 32, [66] = 0x7b};
    memset(data + 68, 0xff, sizeof data - 68u);
    for (uint32_t i = 0; i < count; i++)
        call(c, 0x8002, td_bytes_of(data, sizeof data));
}

static void chunks(struct chain *c)
{
    send_messages(c, 4);
    chain_block(c, false);
    chain_run_begin(c);
    chain_block(c, true);
    check(c, "an empty block closes a full chunk");
    send_messages(c, 9);
    chain_run_begin(c);
    chain_block(c, false);
    check(c, "a block fills two chunks");
}

static void history(struct chain *c)
{
    uint8_t number[32];
    while (c->l.cursor.number < EXEC_HISTORY_WINDOW + 3u)
        chain_block(c, false);
    const struct exec_u256 oldest = exec_u256_of(c->l.cursor.number + 1u - EXEC_HISTORY_WINDOW);
    exec_u256_to_be(number, &oldest);
    call(c, READS_HISTORY, td_bytes_of(number, sizeof number));
    chain_run_begin(c);
    chain_block(c, false);
    check(c, "the oldest block hash");
    failed += c->l.result.history_depth != EXEC_HISTORY_WINDOW - 1u;
    chain_block(c, true);
}

static void escape(struct chain *c, const char *name)
{
    const struct exec_inbox_op op = {.kind = EXEC_INBOX_REFUNDABLE, .value = exec_u256_of(5)};
    chain_run_begin(c);
    chain_escape(c, &(struct exec_round){1800000000, 1}, &op);
    check(c, name);
}

static struct chain *open_chain(struct chain *c, struct world *assembler)
{
    const struct td_addr reader = world_addr(READS_HISTORY);
    c->l.slopes = false;
    chain_put(c, &c->addr[0], 1000, td_bytes_of(NULL, 0));
    chain_put(c, &reader, 0,
              world_code(assembler, "0 CALLDATALOAD 0 MSTORE 32 0 32 0 "
                                    "0xF90827F1C53a10cb7A02335B175320002935 GAS STATICCALL STOP"));
    chain_genesis(c);
    return c;
}

int main(int argc, char **argv)
{
    if (argc != 2)
        return 64;
    struct world *assembler = world_new();
    guest_load(&guest, argv[1]);
    static const uint32_t VERSIONS[] = {2, EXEC_VERSION_MAX};
    for (size_t i = 0; i < sizeof VERSIONS / sizeof VERSIONS[0]; i++) {
        struct chain *c = open_chain(chain_new_at(VERSIONS[i]), assembler);
        chunks(c);
        history(c);
        escape(c, "an escape batch");
        chain_free(c);
    }
    struct chain *c = open_chain(chain_new(), assembler);
    escape(c, "an escape batch after version 1");
    chain_free(c);
    guest_free(&guest);
    world_free(assembler);
    printf("%u passed, %u failed, 0 skipped\n", passed, failed);
    return failed > 0;
}
