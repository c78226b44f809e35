#include "cli/user/encrypt.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/envelope/enclose.h"
#include "common/exit_codes.h"
#include "common/http/client.h"
#include "common/json/json.h"
#include "common/keys/keystore.h"
#include "home/argument.h"
#include "home/l1_client.h"
#include "l1/calls/loss.h"
#include "l1/format/values.h"
#include "settlement/client/any_method.h"

static const char USAGE[] =
    "usage: tandem encrypt SIGNED_TRANSACTION --sender FILE --rpc URL [--keys HASH]\n"
    "                      [--last-height N]\n\n"
    "Encrypts a transaction to the validators' keys, and prints a signed transaction with the\n"
    "envelope.  Send that within a minute, as by `cast publish`.  The node sees no plaintext.\n"
    "With - for the transaction it is read from standard input, hidden from `ps`.\n\n"
    "  --sender FILE    keystore or hex key of the account that pays for the envelope in public\n"
    "  --rpc URL        a node of L2\n"
    "  --keys HASH      refuse any other key list; only a node on loopback is trusted without it\n"
    "  --last-height N  the last block that may include the envelope; else the node's suggestion";

struct encrypting {
    struct node_cli cli;
    FILE *err;
    const char *sender, *url, *keys, *last_height;
    struct l1_rpc *rpc;
    struct td_secp_key key;
    struct td_addr payer;
    uint64_t chain_id, nonce;
    struct node_loss_chain chain;
    struct exec_reader state;
    struct td_addr landmarks[NODE_LOSS_LANDMARKS_MAX];
    uint32_t code_bytes[NODE_LOSS_LANDMARKS_MAX], landmark_count; /* of those that are read */
    struct envelope_list list;
    struct envelope_offer offer;
    struct td_arena arena; /* for the members' keys, and the plaintext's lists */
    _Alignas(16) uint8_t room[2u * EXEC_TX_ARENA_BYTES(ENVELOPE_PADDED_MAX)];
    uint8_t raw[ENVELOPE_PADDED_MAX], sealed[ENVELOPE_TX_BYTES_MAX];
    char text[2u * ENVELOPE_TX_BYTES_MAX + 3u];
};

static void read_chain_id(struct encrypting *e, struct node_json *j, const json_t *answer)
{
    e->chain_id = node_json_u64(j, answer, "result");
}

static void read_nonce(struct encrypting *e, struct node_json *j, const json_t *answer)
{
    e->nonce = node_json_u64(j, answer, "result");
}

/* They can only make the command refuse, so any node's word will do. */
static void read_contracts(struct encrypting *e, struct node_json *j, const json_t *answer)
{
    struct node_l1_contracts *c = &e->chain.l1;
    const struct {
        const char *name;
        struct td_addr *out;
    } members[] = {{"chain", &e->chain.contract},     {"registry", &c->registry},
                   {"verifierHub", &c->verifier_hub}, {"messageHub", &c->message_hub},
                   {"timelock", &c->timelock},        {"bridge", &c->bridge},
                   {"l2Bridge", &c->l2_bridge},       {"council", &c->council},
                   {"rewards", &c->rewards},          {"advance", &c->advance},
                   {"lockbox", &c->lockbox}};
    const json_t *result = json_object_get(answer, "result");
    (void)j;
    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++)
        (void)session_get_fixed(members[i].out->b, TD_ADDR_BYTES,
                                json_object_get(result, members[i].name));
}

static void read_code(struct encrypting *e, struct node_json *j, const json_t *answer)
{
    const size_t letters = json_string_length(json_object_get(answer, "result"));
    if (letters < 2u)
        node_json_fail(j, "result", "no code");
    else
        e->code_bytes[e->landmark_count++] = (uint32_t)(letters / 2u - 1u);
}

/* Reads the tip that a node's offer asks for, in wei.  A node of release 0.3 asks none. */
static uint64_t encrypt_backlog_tip(struct node_json *j, const json_t *offer)
{
    return node_json_opt_u64(j, offer, "backlogTip", 0);
}

static void read_offer(struct encrypting *e, struct node_json *j, const json_t *answer)
{
    const json_t *result = node_json_object(j, answer, "result");
    const json_t *members = node_json_array(j, result, "members");
    struct bft_sharing *sharing = &e->list.sharing;
    e->offer = (struct envelope_offer){.list = &e->list,
                                       .gas_max = node_json_u64(j, result, "gasMax"),
                                       .base_fee = node_json_u64(j, result, "baseFeeNext"),
                                       .last_height = node_json_u64(j, result, "lastHeight")};
    e->offer.tip = encrypt_backlog_tip(j, result);
    node_json_hash(j, result, "domain", &e->list.domain);
    for (uint32_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const struct td_bytes key = node_json_bytes(j, member, "key");
        const uint64_t shares = node_json_u64(j, member, "shares");
        struct td_addr addr;
        node_json_addr(j, member, "address", &addr);
        if (i == BFT_SIGNERS_MAX || shares > BFT_SHARES_MAX - sharing->total ||
            key.len != ENVELOPE_POINT_BYTES ||
            !envelope_member_init(&e->list.members[i], &addr, key.ptr))
            break;
        sharing->shares[sharing->count++] = (uint16_t)shares;
        sharing->total += (uint32_t)shares;
    }
    if (sharing->count < json_array_size(members) || sharing->total < 2u)
        node_json_fail(j, "members", "no valid key list");
    envelope_list_hash(&e->list);
}

static int ask(struct encrypting *e, const char *method, const char *params,
               void (*read)(struct encrypting *, struct node_json *, const json_t *))
{
    struct node_json j;
    json_t *answer;
    if (l1_rpc_any(e->rpc, method, params, &answer) != TD_OK)
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_UNAVAILABLE, "--rpc: %s",
                             l1_rpc_why(e->rpc));
    const char *refusal =
        json_string_value(json_object_get(json_object_get(answer, "error"), "message"));
    node_json_init(&j, &e->arena);
    read(e, &j, answer);
    const int code = node_json_ok(&j)
                         ? NODE_EXIT_OK
                         : node_cli_fail(&e->cli, e->err, NODE_EXIT_CHECK_FAILED, "%s: %.300s",
                                         method, refusal != NULL ? refusal : j.error);
    json_decref(answer);
    return code;
}

/* A question about the transaction's own recipient would show the node whom it pays. */
static int ask_landmarks(struct encrypting *e)
{
    const uint32_t count = node_loss_landmarks(e->landmarks, &e->chain.l1);
    int code = NODE_EXIT_OK;
    for (uint32_t i = 0; code == NODE_EXIT_OK && i < count; i++) {
        char text[TD_ADDR_TEXT_BYTES], params[96];
        td_addr_print(text, &e->landmarks[i]);
        (void)snprintf(params, sizeof params, "[\"%s\",\"latest\"]", text);
        code = ask(e, "eth_getCode", params, read_code);
    }
    return code;
}

static int ask_node(struct encrypting *e)
{
    char text[TD_HASH_TEXT_BYTES], params[96];
    struct td_hash wanted;
    td_addr_print(text, &e->payer);
    (void)snprintf(params, sizeof params, "[\"%s\",\"pending\"]", text);
    int code = node_l1_connect(&e->cli, e->err, e->url, &e->rpc);
    if (code == NODE_EXIT_OK)
        code = ask(e, "eth_chainId", "[]", read_chain_id);
    if (code == NODE_EXIT_OK)
        code = ask(e, "eth_getTransactionCount", params, read_nonce);
    if (code == NODE_EXIT_OK)
        code = ask(e, "tandem_l1Contracts", "[]", read_contracts);
    if (code == NODE_EXIT_OK)
        code = ask_landmarks(e);
    if (code == NODE_EXIT_OK)
        code = ask(e, "tandem_getEnvelopeKeys", "[]", read_offer);
    if (code != NODE_EXIT_OK || e->keys == NULL)
        return code;
    td_hash_print(text, &e->list.hash);
    if (td_hex_decode_fixed(wanted.b, TD_HASH_BYTES, TD_HEX_EITHER, e->keys, strlen(e->keys)) !=
            TD_OK ||
        !td_hash_eq(&wanted, &e->list.hash))
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_CHECK_FAILED,
                             "the node has another key list, %s\nThe validators may have changed; "
                             "compare with a node that you trust",
                             text);
    return NODE_EXIT_OK;
}

/* Any other account counts as one without code, which errs on the side of refusing. */
static enum td_error read_landmark(void *self, const struct td_addr *addr, struct exec_account *out)
{
    const struct encrypting *e = self;
    *out = (struct exec_account){};
    for (uint32_t i = 0; i < e->landmark_count; i++)
        if (td_addr_eq(addr, &e->landmarks[i]))
            out->code_bytes = e->code_bytes[i];
    return TD_OK;
}

static int check_loss(struct encrypting *e, const struct exec_tx *tx)
{
    char shown[TD_ADDR_TEXT_BYTES];
    struct node_loss loss;
    if (node_loss_by_replay(tx))
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_CHECK_FAILED, NODE_LOSS_BY_REPLAY);
    e->state = (struct exec_reader){.self = e, .account = read_landmark};
    e->chain.state = &e->state;
    if (tx->is_create ||
        !node_loss_of_call(&loss, &e->chain, &tx->to, !exec_u256_is_zero(&tx->value), tx->data))
        return NODE_EXIT_OK;
    td_addr_print(shown, &loss.addr);
    return node_cli_fail(&e->cli, e->err, NODE_EXIT_CHECK_FAILED, "it would be lost: %s is %s\n%s",
                         shown, loss.what, loss.advice);
}

static int enclose(struct encrypting *e, FILE *out, const struct td_secp *secp, struct td_bytes raw)
{
    struct envelope_plan plan;
    struct exec_tx tx;
    char why[ENVELOPE_WHY_BYTES], hash[TD_HASH_TEXT_BYTES];
    enum exec_tx_verdict v = exec_tx_decode(&tx, &e->arena, raw, e->chain_id);
    if (v == EXEC_TX_OK)
        v = exec_tx_check_uncapped(&tx, e->chain_id, EXEC_VERSION_MAX);
    if (v == EXEC_TX_OK)
        v = exec_tx_recover(&tx);
    if (v != EXEC_TX_OK)
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_USAGE,
                             "that is no valid transaction of this chain: %s",
                             exec_tx_verdict_text(v));
    const int code = check_loss(e, &tx);
    if (code != NODE_EXIT_OK)
        return code;
    /* The plaintext's id is all that confirms the node's, for which the envelope is signed. */
    if (!tx.has_chain_id && !node_http_is_loopback(e->url))
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_USAGE,
                             "a remote node could have the envelope signed for another chain\n"
                             "Sign the transaction with the chain's id");
    if (td_addr_eq(&tx.sender, &e->payer) && tx.nonce != e->nonce + 1u)
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_CHECK_FAILED,
                             "the envelope takes nonce %" PRIu64
                             " of the transaction's own account\nSign it with the next one, or let "
                             "another account pay",
                             e->nonce);
    if (!envelope_plan(&plan, why, &e->offer, &tx))
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_CHECK_FAILED, "%s", why);
    plan.terms.payer = e->payer;
    plan.terms.nonce = e->nonce;
    const size_t len = envelope_enclose(e->sealed, &(struct l1_signer){secp, &e->key, e->chain_id},
                                        &e->list, &plan, raw);
    const enum td_error encoded =
        td_hex_encode(e->text, sizeof e->text, TD_HEX_PREFIXED, e->sealed, len);
    TD_ASSERT(encoded == TD_OK);
    td_hash_print(hash, &tx.hash);
    if (e->cli.json)
        (void)fprintf(out, "{\"raw\":\"%s\",\"transactionHash\":\"%s\"}\n", e->text, hash);
    else
        (void)fprintf(out, "%s\n", e->text);
    return NODE_EXIT_OK;
}

static bool read_plaintext(struct encrypting *e, size_t *len)
{
    const char *hex = e->cli.words[0];
    if (strcmp(hex, "-") != 0)
        return td_hex_decode(e->raw, sizeof e->raw, len, TD_HEX_EITHER, hex, strlen(hex)) == TD_OK;
    size_t chars = fread(e->text, 1, sizeof e->text, stdin);
    while (chars > 0 && isspace((unsigned char)e->text[chars - 1u]))
        chars--;
    return td_hex_decode(e->raw, sizeof e->raw, len, TD_HEX_EITHER, e->text, chars) == TD_OK;
}

static int run(struct encrypting *e, FILE *out, const struct td_secp *secp)
{
    size_t len;
    uint64_t last_height = 0;
    if (e->sender == NULL || e->url == NULL)
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_USAGE, "--sender and --rpc are required");
    if (e->keys == NULL && !node_http_is_loopback(e->url))
        return node_cli_fail(
            &e->cli, e->err, NODE_EXIT_USAGE,
            "a remote node could name keys of its own, and read the transaction\n"
            "Add --keys HASH, from tandem_getEnvelopeKeys of a node that you trust");
    if (e->last_height != NULL && !node_cli_number(&last_height, e->last_height, 1, UINT64_MAX))
        return node_cli_fail(&e->cli, e->err, NODE_EXIT_USAGE,
                             "--last-height takes a block's number");
    if (!read_plaintext(e, &len))
        return node_cli_fail(
            &e->cli, e->err, NODE_EXIT_USAGE,
            "the transaction must be less than 8 KiB in hex, as `cast mktx` prints it");
    int code = node_l1_secret(&e->cli, e->err, e->sender, &e->key);
    if (code != NODE_EXIT_OK)
        return code;
    e->payer = node_key_account(&e->key);
    td_arena_init(&e->arena, e->room, sizeof e->room);
    code = ask_node(e);
    if (last_height != 0)
        e->offer.last_height = last_height;
    return code == NODE_EXIT_OK ? enclose(e, out, secp, td_bytes_of(e->raw, len)) : code;
}

int node_encrypt_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct encrypting *e = calloc(1, sizeof *e);
    if (e == NULL)
        return NODE_EXIT_INTERNAL;
    const struct node_cli_flag flags[] = {{"--sender", NULL, &e->sender},
                                          {"--rpc", NULL, &e->url},
                                          {"--keys", NULL, &e->keys},
                                          {"--last-height", NULL, &e->last_height}};
    const struct node_cli_spec spec = {.command = "encrypt",
                                       .prints_json = true,
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0],
                                       .words_min = 1,
                                       .words_max = 1};
    struct td_secp *secp = td_secp_new();
    e->err = err;
    int code = node_cli_parse(&e->cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !e->cli.help)
        code = node_cli_load(&e->cli, err);
    if (code == NODE_EXIT_OK && !e->cli.help)
        code = secp != NULL ? run(e, out, secp) : NODE_EXIT_INTERNAL;
    l1_rpc_free(e->rpc);
    td_secp_key_reset(&e->key);
    td_secp_free(secp);
    node_cli_free(&e->cli);
    free(e);
    return code;
}
