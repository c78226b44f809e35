#include "tests/executor/released/reached.h"

#include <stdio.h>

#include "executor/control.h"
#include "executor/evm/code.h"

static uint64_t counts[REACHED_COUNT][1u + EXEC_VERSION_MAX];

void reached(const struct chain *c, uint32_t what, bool happened)
{
    counts[what][exec_cursor_version(&c->l.cursor)] += happened;
}

static void count_entry(const struct chain *c, uint32_t index)
{
    const struct exec_tx_result *x = &c->l.result.txs[index];
    const struct td_bytes entry = c->l.block.payload[index];
    const bool ran = x->verdict == EXEC_TX_OK, success = ran && x->receipt.success;
    struct exec_inbox_op op;
    if (x->verdict == EXEC_TX_CONTROL) {
        reached(c, REACHED_ENVELOPE_KEY, entry.ptr[1] == EXEC_CONTROL_KEY);
        reached(c, REACHED_PLAINTEXT,
                entry.ptr[1] == EXEC_CONTROL_OPENING && entry.ptr[2] > 0 &&
                    index + 1u < c->l.block.payload_count && x[1].verdict == EXEC_TX_OK);
    } else if (exec_inbox_decode(&op, entry) == TD_OK) {
        const uint32_t first = c->l.block.round != NULL ? REACHED_ESCAPED_REQUEST : REACHED_REQUEST;
        reached(c, first + op.kind, success);
        reached(c, REACHED_REFUND, x->refunded);
    } else {
        reached(c, success ? REACHED_TX : ran ? REACHED_TX_FAILED : REACHED_TX_SKIPPED, true);
    }
    reached(c, REACHED_CREATION, success && !td_addr_is_zero(&x->receipt.created));
    reached(c, REACHED_MESSAGE, success && x->receipt.message_count > 0);
    reached(c, REACHED_REBATE, ran && x->receipt.rebated);
    reached(c, REACHED_CLOSED_STORAGE, ran && x->receipt.status == EXEC_STORAGE_CLOSED);
}

void reached_by_block(const struct chain *c, const struct exec_cursor *before)
{
    const struct exec_result *r = &c->l.result;
    for (uint32_t i = 0; i < c->l.block.payload_count; i++)
        count_entry(c, i);
    for (uint32_t i = 0; i < exec_state_account_count(r->state); i++) {
        const struct exec_state_account *a = exec_state_account_at(r->state, i);
        /* Only a delegation gives code to an account that has sent a transaction. */
        reached(c, REACHED_DELEGATION,
                a->original.nonce > 0 && a->now.code_bytes == EXEC_DELEGATION_BYTES &&
                    !td_hash_eq(&a->original.code_hash, &a->now.code_hash));
    }
    for (uint32_t i = 0; i < r->chunk_count; i++)
        reached(c, r->chunks[i].bytes.len == EXEC_CHUNK_BYTES ? REACHED_FULL_CHUNK : REACHED_CHUNK,
                true);
    reached(c, REACHED_REOPENED_CHUNK, r->reopened_bytes > 0);
    reached(c, REACHED_OFF_CHUNK, r->off_chunk_count > 0);
    reached(c, REACHED_REOPENED_OFF_CHUNK, r->off_reopened_bytes > 0);
    reached(c, REACHED_HISTORY, r->history_depth > 0);
    reached(c, c->l.block.round != NULL ? REACHED_ESCAPE_RAISE : REACHED_RAISE,
            c->l.cursor.upgrades > before->upgrades);
    reached(c, REACHED_ERA, c->era_start);
    reached(c, REACHED_EPOCH, c->l.cursor.epoch > before->epoch);
}

void reached_by_guest(const struct chain *c, const struct guest_outcome *o)
{
    reached(c, REACHED_PROGRAM, o->user_instructions > 0);
    for (uint32_t kind = 0; kind < RV32_LINK_KINDS; kind++)
        reached(c, REACHED_LINK + kind, o->links[kind] > 0);
}

static bool report(uint32_t what, uint32_t first_version, const char *text)
{
    const uint32_t last_version = what == REACHED_ESCAPE_RAISE ? 2 : EXEC_VERSION_MAX;
    bool all = true;
    for (uint32_t version = 1; version <= EXEC_VERSION_MAX; version++) {
        printf("%8llu", (unsigned long long)counts[what][version]);
        all &= version < first_version || version > last_version || counts[what][version] > 0;
    }
    printf("  %s%s\n", all ? "" : "NOT REACHED: ", text);
    return all;
}

bool reached_everything(void)
{
    static const struct {
        uint32_t what, count, version, first_number;
        const char *text;
    } ROWS[] = {
#define ROW(name, version, text) {REACHED_##name, 1, version, 0, text},
        REACHED_LIST(ROW)
#undef ROW
            {REACHED_PRECOMPILE, REACHED_PRECOMPILES - 1u, 2, 1, "precompile"},
        {REACHED_PRECOMPILE + REACHED_PRECOMPILES - 1u, 1, 2, 0, "precompile 256"},
        {REACHED_REQUEST, REACHED_REQUEST_KINDS, 2, 0, "a request of kind"},
        {REACHED_ESCAPED_REQUEST, REACHED_REQUEST_KINDS, 2, 0, "in an escape, a request of kind"},
        {REACHED_LINK, RV32_LINK_KINDS, 2, 0, "EVM table"},
#define ROWS_OF(name, version, text)                                                               \
    {REACHED_THRESHOLD + METER_##name * REACHED_OFFSETS, 1, version, 0,                            \
     text ": one below the threshold"},                                                            \
        {REACHED_THRESHOLD + METER_##name * REACHED_OFFSETS + 1u, 1, version, 0, text ": at it"},  \
        {REACHED_THRESHOLD + METER_##name * REACHED_OFFSETS + 2u, 1, version, 0,                   \
         text ": one above"},
        REACHED_METER_LIST(ROWS_OF)
#undef ROWS_OF
    };
    bool all = true;
    printf("in versions 1 to %u\n", EXEC_VERSION_MAX);
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        for (uint32_t k = 0; k < ROWS[i].count; k++) {
            char text[80];
            snprintf(text, sizeof text, "%s %u", ROWS[i].text, ROWS[i].first_number + k);
            all &=
                report(ROWS[i].what + k, ROWS[i].version, ROWS[i].count > 1 ? text : ROWS[i].text);
        }
    }
    return all;
}
