#include "cli/devtools/sample.h"

#include <string.h>

#include "cli/devtools/blockfile.h"

#define SENDER "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf" /* of secret key 1 */
#define LOOP "0x0000000000000000000000000000000000220000"

/* Takes `blocks`. */
static json_t *document_of(json_t *blocks)
{
    return json_pack("{s{ss ss ss} s{ss ss} s{s{ss ss ss s{}}} so}", "chain", "chainId", "0x1092",
                     "gasLimit", "0x1c9c380", "version", "0x2", "start", "timestampMs",
                     "0x18bcfe56800", "baseFee", "0x3e8", "pre", SENDER, "nonce", "0x0", "balance",
                     "0xde0b6b3a7640000", "code", "0x", "storage", "blocks", blocks);
}

static json_t *transfers_of(uint32_t blocks, uint32_t transfers)
{
    json_t *all = json_array();
    for (unsigned block = 0; block < blocks; block++) {
        json_t *list = json_array();
        for (unsigned i = block * transfers; i < (block + 1) * transfers; i++)
            json_array_append_new(list, json_pack("{so ss ss ss so ss so}", "nonce",
                                                  json_sprintf("0x%x", i), "gasLimit", "0x5208",
                                                  "maxFeePerGas", "0x3b9aca00",
                                                  "maxPriorityFeePerGas", "0x1", "to",
                                                  json_sprintf("0x%040x", 0x3300 + i), "value",
                                                  "0x5", "secretKey", json_sprintf("0x%064x", 1u)));
        json_array_append_new(all, json_pack("{so}", "transactions", list));
    }
    return document_of(all);
}

static enum td_error run_block(struct td_bytes *out, const struct node_blockfile *file,
                               struct node_json *j, struct node_ledger *l, size_t index)
{
    struct bft_header header;
    size_t count;

    enum td_error err = node_ledger_run_begin(l, NULL, NULL);
    if (err == TD_OK)
        err = node_blockfile_payload(file, j, l, index, &header) ? node_ledger_execute(l, &header)
                                                                 : TD_E_LIMIT;
    if (err != TD_OK || (err = node_ledger_keep(l)) != TD_OK ||
        (err = node_ledger_run_add(l)) != TD_OK ||
        (err = node_ledger_run_finish(l, &count)) != TD_OK)
        return err;
    if (l->result.skipped > 0)
        return TD_E_LIMIT;
    uint32_t *words = TD_ARENA_NEW(j->arena, uint32_t, count + 1);
    if (words == NULL)
        return TD_E_NOMEM;
    words[0] = (uint32_t)(4 * count);
    memcpy(words + 1, l->writer.words, 4 * count);
    *out = td_bytes_of(words, 4 * (count + 1));
    return TD_OK;
}

/* Takes `document`.  *units: of the last block. */
static enum td_error run_all(struct td_bytes *out, uint64_t *units, json_t *document,
                             uint32_t blocks, uint32_t version, struct td_arena *arena)
{
    struct node_blockfile file;
    struct node_ledger ledger;
    struct node_json j;

    if (document == NULL)
        return TD_E_NOMEM;
    node_json_init(&j, arena);
    node_blockfile_open(&file, &j, document);
    const struct node_ledger_limits limits = node_blockfile_limits(&file);
    enum td_error err = node_json_ok(&j) ? node_ledger_new(&ledger, &limits) : TD_E_NOMEM;
    if (err == TD_OK) {
        err = node_blockfile_genesis(&file, &j, &ledger);
        while (exec_cursor_version(&ledger.cursor) < version)
            exec_cursor_upgrade(&ledger.cursor, &ledger.params);
        exec_batch_init(&ledger.batch, &ledger.cursor);
        for (uint32_t i = 0; i < blocks && err == TD_OK; i++)
            err = run_block(&out[i], &file, &j, &ledger, i);
        *units = ledger.result.native_used;
        node_ledger_free(&ledger);
    }
    json_decref(document);
    return err;
}

enum td_error node_sample_runs(struct td_bytes *out, uint32_t blocks, uint32_t transfers,
                               uint32_t version, struct td_arena *arena)
{
    uint64_t units;
    return run_all(out, &units, transfers_of(blocks, transfers), blocks, version, arena);
}

enum td_error node_sample_call(struct td_bytes *out, uint64_t *units, const char *code,
                               uint32_t gas, struct td_arena *arena)
{
    json_t *document = document_of(json_pack("[{s[{ss so ss ss ss so}]}]", "transactions", "nonce",
                                             "0x0", "gasLimit", json_sprintf("0x%x", (unsigned)gas),
                                             "maxFeePerGas", "0x3b9aca00", "to", LOOP, "value",
                                             "0x0", "secretKey", json_sprintf("0x%064x", 1u)));
    if (json_object_set_new(json_object_get(document, "pre"), LOOP,
                            json_pack("{ss ss ss s{}}", "nonce", "0x1", "balance", "0x0", "code",
                                      code, "storage")) != 0) {
        json_decref(document);
        return TD_E_NOMEM;
    }
    return run_all(out, units, document, 1, TD_PROTOCOL_CHUNKS, arena);
}
