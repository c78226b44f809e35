#define _POSIX_C_SOURCE 200809L
#include "l1/rebuild/snapshot.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/draft.h"
#include "base/host/file.h"
#include "chain/state/build.h"
#include "l1/rebuild/rebuild_internal.h"
#include "settlement/client/any_method.h"

#define TIMEOUT_MS 60000u
#define MAKING_S 3600u /* that a member may take to make its snapshot */
#define BYTES_MAX (L1_ANSWER_BYTES_MAX / 2u)

struct node_rebuild_snapshot {
    struct l1_rpc *rpc;
    json_t *codes; /* the set of those that are stored, by hash */
    uint8_t part[BYTES_MAX], code[BYTES_MAX];
};

/* The result's length; 0 if there is none. */
static size_t ask_bytes(struct l1_rpc *rpc, const char *method, const char *params,
                        uint8_t out[BYTES_MAX])
{
    json_t *answer;
    size_t len = 0;
    if (l1_rpc_any(rpc, method, params, &answer) != TD_OK)
        return 0;
    const json_t *hex = json_object_get(answer, "result");
    if (!json_is_string(hex) ||
        td_hex_decode(out, BYTES_MAX, &len, TD_HEX_PREFIXED, json_string_value(hex),
                      json_string_length(hex)) != TD_OK)
        len = 0;
    json_decref(answer);
    return len;
}

static enum td_error take_code(struct rebuild *r, const struct td_hash *hash)
{
    struct node_rebuild_snapshot *s = r->options->snapshot;
    char name[TD_HASH_TEXT_BYTES], params[TD_HASH_TEXT_BYTES + 4u];
    struct td_hash is;
    td_hash_print(name, hash);
    if (json_object_get(s->codes, name) != NULL)
        return TD_OK;
    (void)snprintf(params, sizeof params, "[\"%s\"]", name);
    const size_t len = ask_bytes(s->rpc, "tandem_getSnapshotCode", params, s->code);
    td_keccak256(&is, s->code, len);
    if (!td_hash_eq(&is, hash))
        return TD_E_NOTFOUND;
    store_chain_put_code(r->writer, hash, td_bytes_of(s->code, len));
    return json_object_set_new(s->codes, name, json_true()) == 0 ? TD_OK : TD_E_NOMEM;
}

/* *left: leaves that the state still lacks. */
static enum td_error take_part(struct rebuild *r, struct node_state_build *build, uint32_t part,
                               uint32_t *left)
{
    struct node_rebuild_snapshot *s = r->off ? r->options->off_snapshot : r->options->snapshot;
    char params[48];
    (void)snprintf(params, sizeof params, "[%" PRIu64 ",%" PRIu32 "]", r->options->batches, part);
    const size_t len = ask_bytes(s->rpc, "tandem_getSnapshotPart", params, s->part);
    enum td_error err = len > 0 ? TD_OK : TD_E_NOTFOUND;
    for (size_t at = 0; err == TD_OK && at < len; --*left) {
        struct node_leaf leaf;
        const size_t used = node_leaf_read(&leaf, s->part + at, len - at);
        if (used == 0 || *left == 0 || (r->off && leaf.record.is_account))
            return TD_E_CORRUPT;
        at += used;
        if (leaf.record.is_account && leaf.record.account.code_bytes > 0)
            err = take_code(r, &leaf.record.account.code_hash);
        if (err == TD_OK)
            err = node_state_build_add(build, &leaf, 1);
    }
    return err;
}

enum td_error rebuild_snapshot_state(struct rebuild *r)
{
    struct store_error error = {.text = ""};
    struct node_state_build *build = node_state_build_new(r->writer, &error);
    enum td_error err = build != NULL ? TD_OK : TD_E_NOMEM;
    if (err == TD_OK && r->off)
        node_state_build_off(build);
    for (uint32_t part = 0, left = r->at.tree.leaf_count; err == TD_OK && left > 0; part++)
        err = take_part(r, build, part, &left);
    if (err == TD_OK)
        err = node_state_build_end(build, r->at.height, &r->at.tree);
    node_state_build_free(build);
    if (err == TD_E_NOTFOUND || err == TD_E_CORRUPT)
        return rebuild_fail(r, TD_E_NOTFOUND,
                            "the member's snapshot is %s; name another member, or leave "
                            "--snapshot out",
                            err == TD_E_CORRUPT ? "not the state that L1 has" : "incomplete");
    return err == TD_OK ? TD_OK : rebuild_fail_database(r, err, td_error_text(err));
}

/* ---- the whole */

/* 0 if the member has no snapshot. */
static uint64_t ask_batches(struct l1_rpc *rpc, bool *off_chain)
{
    json_int_t batches = 0;
    for (uint32_t waited_s = 0; waited_s < MAKING_S; waited_s++) {
        json_t *answer;
        if (l1_rpc_any(rpc, "tandem_getSnapshot", "[]", &answer) != TD_OK)
            return 0;
        const json_t *result = json_object_get(answer, "result");
        const bool making = json_is_true(json_object_get(result, "making"));
        batches = json_integer_value(json_object_get(result, "batches"));
        *off_chain = json_is_true(json_object_get(result, "offChain"));
        json_decref(answer);
        if (!making)
            break;
        (void)sleep(1);
    }
    return batches > 0 ? (uint64_t)batches : 0;
}

static enum td_error fail(struct node_rebuild_result *out, enum td_error err, const char *why)
{
    (void)snprintf(out->why, sizeof out->why, "--snapshot: %s", why);
    return err;
}

/* Commits in a log that is left would be lost with the draft's folder. */
static bool is_closed(const char *database)
{
    char log[TD_DRAFT_PATH_BYTES + sizeof "-wal"];
    (void)snprintf(log, sizeof log, "%s-wal", database);
    return td_file_is_missing(log);
}

static enum td_error load(struct node_rebuild_snapshot *s,
                          const struct node_rebuild_options *options,
                          struct node_rebuild_result *out)
{
    struct node_rebuild_options part = *options;
    struct td_draft draft;
    bool off_chain = false;
    part.batches = ask_batches(s->rpc, &off_chain);
    *(off_chain ? &part.off_snapshot : &part.snapshot) = s;
    if (part.batches == 0 || part.batches > options->batches)
        return fail(out, TD_E_NOTFOUND, "this member offers none of the batches that are wanted");
    if (td_draft_begin(&draft, options->database) != 0)
        return fail(out, TD_E_IO, strerror(errno));
    part.database = draft.path;
    enum td_error err = node_rebuild(&part, out);
    if (err == TD_OK && !is_closed(draft.path))
        err = fail(out, TD_E_IO, "the database could not be closed; is the disk full?");
    if (err == TD_OK && td_draft_publish(&draft, options->database) != 0)
        err = fail(out, TD_E_IO, "the database cannot be given its name");
    td_draft_end(&draft);
    return err;
}

enum td_error node_rebuild_from_snapshot(const struct node_rebuild_options *options,
                                         const char *url, struct node_rebuild_result *out)
{
    const struct l1_rpc_config member = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
    char why[160];
    *out = (struct node_rebuild_result){.why = ""};
    if (access(options->database, F_OK) == 0)
        return TD_OK;
    struct node_rebuild_snapshot *s = calloc(1, sizeof *s);
    if (s == NULL)
        return fail(out, TD_E_NOMEM, "out of memory");
    s->codes = json_object();
    enum td_error err = l1_rpc_new(&s->rpc, &member, why);
    err = err == TD_OK ? load(s, options, out) : fail(out, err, why);
    l1_rpc_free(s->rpc);
    json_decref(s->codes);
    free(s);
    return err;
}
