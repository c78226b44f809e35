#include "tests/executor/released/request_bed.h"

#include <stdio.h>

#include "base/core/assert.h"
#include "chain/batch/runs.h"
#include "executor/genesis.h"

/* L1 and the executor have the same bounds. */
_Static_assert(L1_DATA_BYTES_MAX == EXEC_INBOX_DATA_BYTES_MAX &&
                   L1_SPEND_PREFIX_BYTES == EXEC_INBOX_SPEND_PREFIX_BYTES &&
                   L1_RAW_WEIGHT == EXEC_TX_GAS_MAX && L1_FORCED_MAX <= EXEC_INBOX_PER_BLOCK_MAX,
               "requests");
_Static_assert(L1_CALL == EXEC_INBOX_CALL && L1_RAW == EXEC_INBOX_RAW &&
                   L1_SPEND == EXEC_INBOX_SPEND && L1_REFUNDABLE == EXEC_INBOX_REFUNDABLE &&
                   L1_KIND == EXEC_INBOX_FEE_FLOOR,
               "their kinds");
_Static_assert(L1_LIMIT_MAX <= EXEC_GAS_LIMIT_MAX && L1_LIMIT_MAX <= EXEC_TARGET_MAX, "chains");

#define STORER_CODE                                                                                \
    "CALLDATASIZE 0 0 CALLDATACOPY CALLDATASIZE 0 KECCAK256 0 SSTORE 0 0 0 CREATE 1 SSTORE"

struct bed bed;
static struct world *assembler;
static bool case_holds;

static void set_limits(struct chain *c, bool tight)
{
    struct exec_chain *p = &c->l.params;
    p->gas_limit = tight ? L1_GAS_LIMIT_MIN : L1_LIMIT_MAX;
    p->prices.native_per_gas = tight ? L1_NATIVE_PER_GAS_MIN : L1_NATIVE_PER_GAS_MAX;
    p->prices.gas_per_pubdata_byte = tight ? L1_GAS_PER_BYTE_MAX : 0;
    p->base_fee_min = c->l.cursor.base_fee = exec_u256_of(tight ? L1_BASE_FEE_MAX : 0);
    exec_cursor_start_v2(&c->l.cursor, tight ? L1_NATIVE_TARGET_MIN : L1_LIMIT_MAX,
                         tight ? L1_DATA_TARGET_MIN : L1_LIMIT_MAX);
}

static void put_accounts(struct chain *c)
{
    const struct td_addr storer = world_addr(BED_STORER), last = world_addr(BED_LAST_NONCE),
                         none = world_addr(BED_NO_NONCE), richest = world_addr(BED_RICHEST);
    const struct exec_u256 most = {{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    for (uint32_t key = 0; key < CHAIN_KEYS; key++)
        chain_put(c, &c->addr[key], 1000000000, td_bytes_of(NULL, 0));
    chain_put(c, &storer, 0, bed_code(STORER_CODE));
    chain_put(c, &none, 0, bed_code(STORER_CODE));
    exec_state_set_nonce(c->l.genesis, &last, UINT64_MAX - 1u);
    exec_state_set_nonce(c->l.genesis, &none, UINT64_MAX);
    exec_state_set_nonce(c->l.genesis, &c->addr[CHAIN_KEYS - 1u], UINT64_MAX - 1u);
    exec_state_set_balance(c->l.genesis, &richest, &most);
}

void bed_open(const char *name, struct bed_setting setting)
{
    struct chain *c = setting.limits == BED_VERSION_1 ? chain_new() : chain_new_v2();
    assembler = world_new();
    case_holds = true;
    bed.c = c;
    bed.name = name;
    bed.setting = setting;
    bed.round = (struct exec_round){0, 0};
    c->l.slopes = false; /* the images have chips */
    if (setting.limits != BED_VERSION_1)
        set_limits(c, setting.limits == BED_TIGHT);
    put_accounts(c);
    if (setting.row != NULL)
        setting.row->genesis(c, setting.row);
    chain_genesis(c);
    while (exec_cursor_version(&c->l.cursor) < setting.version) {
        c->version = exec_cursor_version(&c->l.cursor) + 1u;
        chain_block(c, true);
    }
    c->version = 0;
}

void bed_expect(bool holds, const char *what)
{
    if (holds)
        return;
    printf("FAIL %s (limits %d, version %u%s), by block %llu: %s\n", bed.name,
           (int)bed.setting.limits, bed.setting.version, bed.setting.escapes ? ", escape" : "",
           (unsigned long long)bed.c->l.cursor.number, what);
    case_holds = false;
}

static void prove_run(void)
{
    struct guest_outcome outcome;
    uint64_t clks;
    if (!bed.c->running)
        return;
    const struct released_run run = released_run_of(bed.c);
    bed_expect(released_agree(&outcome, &clks, &run), "it has no proof");
    bed.most_clks = clks > bed.most_clks ? clks : bed.most_clks;
    bed.most_words = bed.c->l.writer.need > bed.most_words ? bed.c->l.writer.need : bed.most_words;
    bed.c->running = false;
    bed.run_cells = 0;
}

void bed_close(void)
{
    prove_run();
    chain_free(bed.c);
    world_free(assembler);
    bed.passed += case_holds;
    bed.failed += !case_holds;
    (void)fflush(stdout);
}

bool bed_takes_case(void)
{
    return td_rng_below(&bed.rng, bed.share) == 0;
}

struct td_bytes bed_code(const char *text)
{
    return world_code(assembler, text);
}

struct exec_inbox_op bed_creation(struct td_bytes init)
{
    static uint8_t data[L1_DATA_BYTES_MAX] = {[L1_SPEND_PREFIX_BYTES - 1u] = 1};
    TD_ASSERT(init.len <= sizeof data - L1_SPEND_PREFIX_BYTES);
    memcpy(data + L1_SPEND_PREFIX_BYTES, init.ptr, init.len);
    return (struct exec_inbox_op){.kind = L1_SPEND,
                                  .sender = bed.c->addr[0],
                                  .gas_limit = bed.c->l.params.gas_limit,
                                  .data = td_bytes_of(data, L1_SPEND_PREFIX_BYTES + init.len)};
}

/* Inbox._admit, and what FeeFloor appends. */
static void begin_block(const struct exec_inbox_op *op)
{
    const bool has_gas = op->kind != L1_RAW && op->kind != L1_KIND;
    TD_ASSERT(op->data.len <= L1_DATA_BYTES_MAX);
    TD_ASSERT(has_gas ? op->gas_limit >= L1_GAS_MIN && op->gas_limit <= bed.c->l.params.gas_limit
                      : op->gas_limit == 0);
    if (!bed.c->running)
        chain_run_begin(bed.c);
}

/* A run ends a block later than the node's would, which is harder for the guest. */
static uint32_t end_block(uint64_t first_index)
{
    const struct node_ledger *l = &bed.c->l;
    const uint32_t consumed = (uint32_t)(l->cursor.inbox_index - first_index);
    bed_expect(consumed > 0, "the request is not consumed");
    bed.requests += consumed;
    bed.run_cells += node_runs_cells(exec_cursor_version(&l->cursor), l->block.payload_count,
                                     l->result.native_used);
    if (bed.run_cells >= NODE_RUN_CELLS || 4u * l->writer.need >= NODE_RUN_BYTES ||
        l->run_blocks == EXEC_RUN_BLOCKS_MAX)
        prove_run();
    return consumed;
}

const struct exec_tx_result *bed_request(struct exec_inbox_op op)
{
    struct chain *c = bed.c;
    op.index = c->l.cursor.inbox_index;
    c->inbox_ready = op.index + 1u;
    begin_block(&op);
    if (!bed.setting.escapes) {
        chain_add_inbox(c, &op);
        chain_block(c, false);
    } else {
        if (bed.round.limit <= op.index)
            bed.round = (struct exec_round){c->l.cursor.ts_ms / 1000u, op.index + 1u};
        chain_escape(c, &bed.round, &op);
    }
    end_block(op.index);
    return c->l.result.txs;
}

uint32_t bed_full_block(struct exec_inbox_op op)
{
    struct chain *c = bed.c;
    const uint64_t first = c->l.cursor.inbox_index;
    c->inbox_ready = first + EXEC_INBOX_PER_BLOCK_MAX;
    begin_block(&op);
    for (op.index = first; op.index < c->inbox_ready; op.index++)
        chain_add_inbox(c, &op);
    chain_block(c, false);
    return end_block(first);
}
