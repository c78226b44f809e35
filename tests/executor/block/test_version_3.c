/* The raise to protocol version 3, its formats and its control entries. */
#include "executor/control.h"
#include "tests/executor/block/bed_v2.h"

#define TARGET UINT64_C(5000000)

static void open_before_the_raise(void)
{
    bed_open_v2();
    bed_start();
    bed_send(0, 0x51, 21000);
    bed_block(true);
    bed->version = 3;
}

TestSuite(version_3, .init = open_before_the_raise, .fini = bed_close);

static struct td_bytes control(uint8_t kind, uint64_t target, size_t len)
{
    static uint8_t room[32][EXEC_CONTROL_TARGET_BYTES + 1u];
    static size_t used;
    uint8_t *entry = room[used++];
    exec_control_put_target(entry, target);
    entry[1] = kind;
    return td_bytes_of(entry, len);
}

static void add_target(uint64_t target)
{
    chain_add_bytes(bed, control(4, target, 10));
}

static void expect_no_new_target(void)
{
    const uint64_t before = bed->l.cursor.native_target;
    bed_block(false);
    cr_expect_eq(bed->l.cursor.native_target, before);
    cr_expect_eq(bed->l.result.skipped, 1);
}

Test(version_3, the_raise_appends_to_the_cursor_and_keeps_what_rewards_reads)
{
    uint8_t two[EXEC_CURSOR_BYTES_MAX], three[EXEC_CURSOR_BYTES_MAX];
    struct exec_cursor c = bed->l.cursor;
    c.native_excess = 7;
    cr_assert_eq(exec_cursor_encode(two, &c), 340);
    exec_cursor_upgrade(&c, &bed->l.params);
    const size_t len = exec_cursor_encode(three, &c);
    two[191] = 3;
    cr_expect_arr_eq(two, three, 340);
    cr_expect_eq(exec_cursor_decode(&c, td_bytes_of(three, len)), TD_OK);
    cr_expect_neq(exec_cursor_decode(&c, td_bytes_of(three, 340)), TD_OK);
    cr_expect_eq(len, 381);
    three[191] = 2;
    cr_expect_neq(exec_cursor_decode(&c, td_bytes_of(three, len)), TD_OK);
}

Test(version_3, only_its_own_raise_installs_the_factory)
{
    for (bed->version = 3; bed->version <= EXEC_VERSION_MAX; bed->version++) {
        bed_block(true);
        cr_expect_eq(exec_state_account_count(bed->l.result.state), bed->version == 3 ? 1 : 0);
    }
}

Test(version_3, data_and_runs_name_it)
{
    size_t count;
    bed_block(true);
    cr_expect_eq(bed->l.result.data_on.ptr[0], 3);
    chain_run_begin(bed);
    chain_block(bed, false);
    uint32_t *words = (uint32_t *)(uintptr_t)chain_run_words(bed, &count);
    for (words[1] = 1; words[1] <= 5; words[1]++)
        cr_expect_eq(bed_replay(), words[1] == 4 ? TD_OK : TD_E_CORRUPT, "format %u", words[1]);
}

Test(version_3, entries_of_the_raising_block_run_under_it)
{
    bed_inbox((struct exec_inbox_op){.to = world_addr(0x52), .gas_limit = 21000});
    add_target(TARGET);
    bed_send(1, 0x51, 21000);
    bed_block(false);
    const struct exec_result *r = &bed->l.result;
    cr_expect_eq(bed->l.cursor.native_target, TARGET);
    cr_expect(r->tx_count == 2 && r->skipped == 0, "no receipt");
    cr_expect_eq(bed->l.batch.l2_tx_count, 2);
}

Test(version_3, a_target_counts_from_the_next_block)
{
    add_target(EXEC_NATIVE_TARGET_MIN);
    for (uint32_t block = 0; block < 2; block++) {
        for (uint32_t i = 0; i < 10; i++)
            bed_send(1, 0x51, 21000);
        bed_block(false);
        cr_expect_eq(bed->l.cursor.native_excess > 0, block == 1);
    }
}

Test(version_3, a_malformed_control_entry_is_skipped)
{
    const struct td_bytes wrong[] = {control(4, TARGET, 1),
                                     control(4, TARGET, 9),
                                     control(4, TARGET, 11),
                                     control(5, TARGET, 10),
                                     control(4, EXEC_NATIVE_TARGET_MIN - 1u, 10),
                                     control(4, EXEC_TARGET_MAX + 1u, 10)};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        chain_add_bytes(bed, wrong[i]);
        expect_no_new_target();
    }
}

Test(version_3, a_misplaced_control_entry_is_skipped)
{
    bed_send(1, 0x51, 21000);
    add_target(TARGET);
    expect_no_new_target();
    bed_inbox((struct exec_inbox_op){.kind = EXEC_INBOX_RAW, .data = control(4, TARGET, 10)});
    expect_no_new_target();
    add_target(bed->l.cursor.native_target);
    add_target(TARGET);
    expect_no_new_target();
}

Test(version_3, version_2_has_no_control_entries)
{
    bed->version = 2;
    add_target(TARGET);
    expect_no_new_target();
}

Test(version_3, an_escape_keeps_the_version)
{
    for (uint32_t version = 2; version <= EXEC_VERSION_MAX; version++) {
        const struct exec_inbox_op op = {.index = bed->l.cursor.inbox_index, .gas_limit = 21000};
        bed->inbox_ready = op.index + 1u;
        chain_escape(bed, &(struct exec_round){bed->l.cursor.ts_ms / 1000u, op.index + 1u}, &op);
        cr_expect_eq(exec_cursor_version(&bed->l.cursor), version);
        bed->version = version < EXEC_VERSION_MAX ? version + 1u : version;
        chain_block(bed, true);
    }
}
