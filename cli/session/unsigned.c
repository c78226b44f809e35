#define _POSIX_C_SOURCE 200809L
#include "cli/session/unsigned.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "common/exit_codes.h"
#include "common/json/json.h"
#include "home/argument.h"

#define NAME_PREFIX "tandem "

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

/* Reading a pipe or a terminal might never end. */
static bool is_own_batch(const char *path)
{
    struct stat st;
    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode))
        return false;
    json_t *batch = node_json_load_file(path, 0, NULL);
    const char *name = text_of(json_object_get(batch, "meta"), "name");
    const bool is_own = name != NULL && strncmp(name, NAME_PREFIX, strlen(NAME_PREFIX)) == 0;
    json_decref(batch);
    return is_own;
}

int l1_unsigned_open(struct l1_unsigned *u, const struct node_cli *cli, FILE *err,
                     const char *sender)
{
    if (u->file == NULL && u->from == NULL)
        return NODE_EXIT_OK;
    if (u->file == NULL || u->from == NULL || sender != NULL)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "for an account whose key is elsewhere, give " L1_UNSIGNED_USAGE
                             " together, and no --sender");
    if (!td_file_is_missing(u->file) && !is_own_batch(u->file))
        return node_cli_fail(
            cli, err, NODE_EXIT_CANT_CREATE,
            "%s exists, holds no calls of tandem, and stays as it is\nName another "
            "file",
            u->file);
    /* Its calls may have been executed, and must not outlast a run that fails. */
    if (unlink(u->file) != 0 && errno != ENOENT)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", u->file, strerror(errno));
    TD_ASSERT((u->calls = json_array()) != NULL);
    return node_cli_address(cli, err, "--from", u->from, &u->account);
}

static int fail_silent(const struct node_cli *cli, FILE *err, struct l1_rpc *rpc)
{
    return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "L1 does not answer: %s",
                         l1_rpc_why(rpc));
}

int l1_unsigned_add(struct l1_unsigned *u, const struct node_cli *cli, FILE *err,
                    struct l1_rpc *rpc, const char *name, const struct l1_call *call, bool *refused,
                    uint8_t reason[L1_REVERT_BYTES])
{
    const struct l1_rpc_call trial = {
        .from = u->account, .to = call->to, .value = call->value, .data = call->data};
    char to[TD_ADDR_TEXT_BYTES], value[TD_WEI_TEXT_BYTES];
    struct l1_head head;
    TD_ASSERT(!call->create && call->blob_count == 0);
    *refused = false;
    if (json_array_size(u->calls) == 0 &&
        (l1_rpc_head(rpc, L1_LATEST, &head) != TD_OK ||
         l1_rpc_try(rpc, &trial, &head, refused, reason) != TD_OK))
        return fail_silent(cli, err, rpc);
    if (*refused)
        return NODE_EXIT_OK;
    td_addr_print(to, &call->to);
    td_wei_print(value, &call->value);
    TD_ASSERT(json_array_append_new(u->calls,
                                    json_pack("{s:s,s:s,s:s,s:o}", "name", name, "to", to, "value",
                                              value, "data", node_json_hex(call->data))) == 0);
    return NODE_EXIT_OK;
}

/* ---- the file */

static void hash_text(struct td_keccak *k, const char *text)
{
    td_keccak_update(k, text, strlen(text));
}

static void hash_json(struct td_keccak *k, const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    TD_ASSERT(text != NULL);
    hash_text(k, text);
    free(text);
}

/* The builder's checksum takes an object as the list of its keys, and then each value with a comma.
 * Keys must be in ascending order, which is how those of a batch are written here. */
static void hash_for_builder(struct td_keccak *k, json_t *value)
{
    const char *key;
    json_t *member;
    size_t index;
    if (json_is_array(value)) {
        hash_text(k, "[");
        json_array_foreach(value, index, member)
        {
            hash_text(k, index > 0 ? "," : "");
            hash_for_builder(k, member);
        }
        hash_text(k, "]");
    } else if (json_is_object(value)) {
        json_t *keys = json_array();
        json_object_foreach(value, key, member)
            TD_ASSERT(json_array_append_new(keys, json_string(key)) == 0);
        hash_text(k, "{");
        hash_json(k, keys);
        json_decref(keys);
        json_object_foreach(value, key, member)
        {
            hash_for_builder(k, member);
            hash_text(k, ",");
        }
        hash_text(k, "}");
    } else {
        hash_json(k, value);
    }
}

static json_t *make_batch(const struct l1_unsigned *u, const char *command, uint64_t chain_id)
{
    char from[TD_ADDR_TEXT_BYTES], chain[24], checksum[TD_HASH_TEXT_BYTES];
    json_t *transactions = json_array(), *call;
    size_t index;
    struct td_keccak k;
    struct td_hash hash;
    json_array_foreach(u->calls, index, call) TD_ASSERT(
        json_array_append_new(
            transactions, json_pack("{s:s,s:s,s:s}", "data", text_of(call, "data"), "to",
                                    text_of(call, "to"), "value", text_of(call, "value"))) == 0);
    td_addr_print(from, &u->account);
    (void)snprintf(chain, sizeof chain, "%" PRIu64, chain_id);
    json_t *meta = json_pack("{s:s,s:n}", "createdFromSafeAddress", from, "name");
    json_t *batch = json_pack("{s:s,s:I,s:o,s:o,s:s}", "chainId", chain, "createdAt",
                              (json_int_t)time(NULL) * 1000, "meta", meta, "transactions",
                              transactions, "version", "1.0");
    TD_ASSERT(batch != NULL);
    td_keccak_init(&k);
    hash_for_builder(&k, batch); /* without the name, which users may change */
    td_keccak_final(&k, &hash);
    td_hash_print(checksum, &hash);
    TD_ASSERT(json_object_set_new(meta, "name", json_sprintf(NAME_PREFIX "%s", command)) == 0 &&
              json_object_set_new(meta, "checksum", json_string(checksum)) == 0);
    return batch;
}

static int write_batch(const struct l1_unsigned *u, const struct node_cli *cli, FILE *err,
                       uint64_t chain_id)
{
    json_t *batch = make_batch(u, cli->spec->command, chain_id);
    char *text = json_dumps(batch, JSON_INDENT(2));
    TD_ASSERT(text != NULL);
    const struct td_bytes parts[] = {td_bytes_of_text(text), td_bytes_of_text("\n")};
    const int code =
        td_file_replace_shared(u->file, 0644, parts, 2) == 0
            ? NODE_EXIT_OK
            : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", u->file, strerror(errno));
    free(text);
    json_decref(batch);
    return code;
}

static void print_calls(const struct l1_unsigned *u, FILE *out)
{
    char from[TD_ADDR_TEXT_BYTES];
    const json_t *call;
    size_t index;
    json_array_foreach(u->calls, index, call)
        fprintf(out, "%s\n  to     %s\n  value  %s wei\n  data   %s\n", text_of(call, "name"),
                text_of(call, "to"), text_of(call, "value"), text_of(call, "data"));
    td_addr_print(from, &u->account);
    fprintf(out,
            "Nothing was sent.  Send %s once from %s,\nor import %s into Safe's transaction "
            "builder.\n",
            json_array_size(u->calls) == 1 ? "this" : "these, in order and each", from, u->file);
    if (u->has_more)
        fputs("When that is in a block of L1, and not before, run this command again.\n", out);
}

int l1_unsigned_finish(struct l1_unsigned *u, const struct node_cli *cli, FILE *err,
                       struct l1_rpc *rpc, FILE *out, json_t *result)
{
    uint64_t chain_id;
    TD_ASSERT(result == NULL || json_object_set(result, "calls", u->calls) == 0);
    if (json_array_size(u->calls) == 0) {
        if (out != NULL)
            fputs("There is nothing to sign now.\n", out);
        return NODE_EXIT_OK;
    }
    if (l1_rpc_chain_id(rpc, &chain_id) != TD_OK)
        return fail_silent(cli, err, rpc);
    const int code = write_batch(u, cli, err, chain_id);
    if (code == NODE_EXIT_OK && out != NULL)
        print_calls(u, out);
    return code;
}

void l1_unsigned_close(struct l1_unsigned *u)
{
    json_decref(u->calls);
    u->calls = NULL;
}
