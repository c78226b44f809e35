#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/eip712.h"
#include "base/host/file.h"
#include "base/host/secp.h"
#include "cli/governance/governance_internal.h"
#include "common/json/json.h"

#define DOMAIN_TYPE                                                                                \
    "EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)"
#define ACTION_TYPE "Action(uint8 kind,address chain,uint64 count,uint256 nonce,uint64 expiry)"
#define DECISION_TYPE "Decision(uint8 kind,bytes32 operation,uint256 nonce,uint64 expiry)"
#define DOMAIN_NAME "Tandem Council"
#define DOMAIN_VERSION "1"

/* ---- the digest.  Source: EIP-712. */

void gov_proposal_digest(struct td_hash *out, const struct gov_proposal *p)
{
    struct td_hash domain, type, message;
    struct td_eip712_struct action;
    td_eip712_domain_hash(&domain, &(struct td_eip712_domain){.name = DOMAIN_NAME,
                                                              .version = DOMAIN_VERSION,
                                                              .has_chain_id = true,
                                                              .chain_id = p->l1_chain_id,
                                                              .verifying_contract = &p->council});
    const bool decision = gov_action_has_operation(p->action);
    td_eip712_typehash(&type, decision ? DECISION_TYPE : ACTION_TYPE);
    td_eip712_struct_init(&action, &type);
    td_eip712_put_u64(&action, p->action);
    if (decision) {
        td_eip712_put_hash(&action, &p->operation);
    } else {
        td_eip712_put_addr(&action, &p->chain);
        td_eip712_put_u64(&action, p->count);
    }
    td_eip712_put_u64(&action, p->nonce);
    td_eip712_put_u64(&action, p->expiry_s);
    td_eip712_struct_final(&action, &message);
    td_eip712_digest(out, &domain, &message);
}

/* ---- signatures */

const char *gov_signature_parse(struct gov_signature *out, const char *text)
{
    const char *colon = strchr(text, ':'), *hex = colon != NULL ? colon + 1 : text;
    uint8_t *bytes = out->bytes;
    *out = (struct gov_signature){.by_contract = colon != NULL};
    const bool read = td_hex_decode(bytes, sizeof out->bytes, &out->len, TD_HEX_PREFIXED, hex,
                                    strlen(hex)) == TD_OK;
    if (colon != NULL)
        return read && td_addr_parse(&out->signer, text, (size_t)(colon - text)) == TD_OK
                   ? NULL
                   : "a contract's signature is MEMBER:0x and at most 1,300 bytes";
    if (!read || out->len < TD_SIG_BYTES || out->len > TD_SIG_BYTES + 1u)
        return "a signature has 64 or 65 bytes";
    if (out->len == TD_SIG_BYTES)
        return NULL;
    const uint32_t parity = bytes[64] >= 27u ? bytes[64] - 27u : bytes[64];
    if (parity > 1u || bytes[32] >= 0x80u)
        return "its v or s is out of range";
    bytes[32] |= (uint8_t)(parity << 7);
    out->len = TD_SIG_BYTES;
    return NULL;
}

static bool recover(struct l1_session *s, const struct gov_proposal *p,
                    struct gov_signature *signature, const char *source)
{
    struct td_secp *secp = td_secp_new();
    struct td_hash digest;
    struct td_sig sig;
    if (secp == NULL)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    gov_proposal_digest(&digest, p);
    memcpy(sig.b, signature->bytes, sizeof sig.b);
    const enum td_error err = td_secp_recover(secp, &signature->signer, NULL, &digest, &sig);
    td_secp_free(secp);
    return err == TD_OK ||
           session_fail(s, NODE_EXIT_CHECK_FAILED, "%s: not a valid signature", source);
}

/* ERC-1271.  One wrong signature would void those of all others. */
static bool ask_contract(struct l1_session *s, const struct gov_proposal *p,
                         const struct gov_signature *signature, const char *source)
{
    uint8_t data[GOV_SIGNATURE_BYTES_MAX + 5u * L1_ABI_WORD], answer[L1_ABI_WORD] = {0};
    struct node_l1_at at;
    struct td_hash digest;
    struct td_writer w;
    size_t len = 0;
    if (!gov_head(s, &at))
        return false;
    gov_proposal_digest(&digest, p);
    td_writer_init(&w, data, sizeof data);
    abi_wallet_is_valid_signature(&w, digest, td_bytes_of(signature->bytes, signature->len));
    const struct l1_rpc_call call = {
        .from = p->council, .to = signature->signer, .data = td_bytes_of(data, w.len)};
    const enum td_error err = l1_rpc_read(s->l1, &call, &at.head, answer, sizeof answer, &len);
    if (err != TD_OK && err != TD_E_NOTFOUND && err != TD_E_NOSPACE)
        return session_fail(s, NODE_EXIT_UNAVAILABLE, "L1: %s", l1_rpc_why(s->l1));
    return (err == TD_OK && memcmp(answer, data, L1_ABI_SELECTOR) == 0) ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "%.200s: a member's contract does not accept its signature", source);
}

bool gov_proposal_add(struct l1_session *s, struct gov_proposal *p, struct gov_signature signature,
                      const char *source)
{
    uint32_t i = 0;
    if (signature.by_contract ? !ask_contract(s, p, &signature, source)
                              : !recover(s, p, &signature, source))
        return false;
    while (i < p->signed_count && !td_addr_eq(&p->signatures[i].signer, &signature.signer))
        i++;
    if (i == NODE_L1_COUNCIL_MEMBERS)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s: more signers than the council has members", source);
    p->signatures[i] = signature;
    p->signed_count += i == p->signed_count ? 1u : 0u;
    return true;
}

bool gov_proposal_sign(struct l1_session *s, struct gov_proposal *p)
{
    struct td_secp *secp = td_secp_new();
    struct td_hash digest;
    struct td_sig sig = {{0}};
    struct gov_signature signature = {.len = sizeof sig.b};
    gov_proposal_digest(&digest, p);
    TD_ASSERT(secp != NULL);
    const bool good = td_secp_sign(secp, &s->secret, &digest, &sig) == TD_OK;
    td_secp_free(secp);
    memcpy(signature.bytes, sig.b, sizeof sig.b);
    return good ? gov_proposal_add(s, p, signature, "the own signature")
                : session_fail(s, NODE_EXIT_UNAVAILABLE, "%s", td_secp_sign_error(&s->secret));
}

/* ---- the file */

/* "Name(uint8 a,address s)" as [{"name":"a","type":"uint8"}, …]. */
static json_t *fields_of(const char *type)
{
    json_t *fields = json_array();
    for (const char *at = strchr(type, '('); *at != ')';) {
        const char *kind = at + 1;
        const char *name = strchr(kind, ' ') + 1;
        at = name + strcspn(name, ",)");
        (void)json_array_append_new(fields,
                                    json_pack("{s:s%,s:s%}", "name", name, (size_t)(at - name),
                                              "type", kind, (size_t)(name - 1 - kind)));
    }
    return fields;
}

static json_t *typed_data(const struct gov_proposal *p)
{
    char council[TD_ADDR_TEXT_BYTES], chain[TD_ADDR_TEXT_BYTES];
    td_addr_print(council, &p->council);
    td_addr_print(chain, &p->chain);
    const bool decision = gov_action_has_operation(p->action);
    const char *name = decision ? "Decision" : "Action";
    json_t *message = decision
                          ? json_pack("{s:i,s:o}", "kind", (int)p->action, "operation",
                                      node_json_hex(td_bytes_of(p->operation.b, TD_HASH_BYTES)))
                          : json_pack("{s:i,s:s,s:I}", "kind", (int)p->action, "chain", chain,
                                      "count", (json_int_t)p->count);
    session_put_number(message, "nonce", p->nonce);
    session_put_number(message, "expiry", p->expiry_s);
    return json_pack("{s:{s:o,s:o}, s:s, s:{s:s,s:s,s:I,s:s}, s:o}", "types", "EIP712Domain",
                     fields_of(DOMAIN_TYPE), name,
                     fields_of(decision ? DECISION_TYPE : ACTION_TYPE), "primaryType", name,
                     "domain", "name", DOMAIN_NAME, "version", DOMAIN_VERSION, "chainId",
                     (json_int_t)p->l1_chain_id, "verifyingContract", council, "message", message);
}

/* The file must be exactly what would be written for the values in it, so that a wallet and this
 * program sign the same. */
static bool decode(struct gov_proposal *out, json_t *file)
{
    json_int_t id, kind, count = 0, nonce, expiry;
    const char *council, *chain = NULL;
    json_t *operation = NULL;
    if (json_unpack(file, "{s:{s:I,s:s}, s:{s:I,s?s,s?I,s?o,s:I,s:I}}", "domain", "chainId", &id,
                    "verifyingContract", &council, "message", "kind", &kind, "chain", &chain,
                    "count", &count, "operation", &operation, "nonce", &nonce, "expiry",
                    &expiry) != 0 ||
        id < 0 || kind < 0 || kind >= GOV_ACTIONS || count < 0 || nonce < 0 || expiry < 0)
        return false;
    *out = (struct gov_proposal){.l1_chain_id = (uint64_t)id,
                                 .action = (enum gov_action)kind,
                                 .count = (uint64_t)count,
                                 .nonce = (uint64_t)nonce,
                                 .expiry_s = (uint64_t)expiry};
    if (td_addr_parse(&out->council, council, strlen(council)) != TD_OK ||
        (chain != NULL && td_addr_parse(&out->chain, chain, strlen(chain)) != TD_OK) ||
        (operation != NULL && !session_get_fixed(out->operation.b, TD_HASH_BYTES, operation)))
        return false;
    json_t *signatures = json_object_get(file, "signatures");
    json_t *wanted = typed_data(out);
    const bool same = json_is_array(signatures) &&
                      json_object_set(wanted, "signatures", signatures) == 0 &&
                      json_equal(wanted, file);
    json_decref(wanted);
    return same && (gov_action_has_count(out->action) || out->count == 0) &&
           td_addr_is_zero(&out->chain) != gov_action_has_chain(out->action);
}

bool gov_proposal_read(struct l1_session *s, struct gov_proposal *out, const char *path)
{
    json_error_t error;
    FILE *probe = fopen(path, "re");
    if (probe == NULL)
        return session_fail(s, NODE_EXIT_NO_INPUT, "cannot read %s: %s", path, strerror(errno));
    fclose(probe);
    json_t *file = node_json_load_file(path, JSON_REJECT_DUPLICATES, &error);
    if (file == NULL)
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "%s:%d: %s", path, error.line, error.text);
    bool good = decode(out, file) ||
                session_fail(s, NODE_EXIT_CHECK_FAILED,
                             "%s is not a proposal for the council, or it was changed\n"
                             "Use the file that `tandem council new` wrote",
                             path);
    const json_t *signatures = json_object_get(file, "signatures");
    for (size_t i = 0; good && i < json_array_size(signatures); i++) {
        struct gov_signature signature;
        const char *text = json_string_value(json_array_get(signatures, i));
        const char *wrong = gov_signature_parse(&signature, text != NULL ? text : "");
        good = wrong == NULL ? gov_proposal_add(s, out, signature, path)
                             : session_fail(s, NODE_EXIT_CHECK_FAILED, "%s: signature %zu: %s",
                                            path, i + 1u, wrong);
    }
    json_decref(file);
    return good;
}

bool gov_proposal_write(struct l1_session *s, const struct gov_proposal *p, const char *path)
{
    json_t *file = typed_data(p), *signatures = json_array();
    bool whole = true;
    for (uint32_t i = 0; i < p->signed_count && whole; i++) {
        const struct gov_signature *one = &p->signatures[i];
        char member[TD_ADDR_TEXT_BYTES], hex[2u * sizeof one->bytes + sizeof "0x"];
        td_addr_print(member, &one->signer);
        whole =
            td_hex_encode(hex, sizeof hex, TD_HEX_PREFIXED, one->bytes, one->len) == TD_OK &&
            json_array_append_new(signatures, one->by_contract ? json_sprintf("%s:%s", member, hex)
                                                               : json_string(hex)) == 0;
    }
    whole = json_object_set_new(file, "signatures", signatures) == 0 && whole;
    char *text = whole ? json_dumps(file, JSON_INDENT(2)) : NULL;
    json_decref(file);
    if (text == NULL)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    const struct td_bytes parts[] = {td_bytes_of_text(text), td_bytes_of_text("\n")};
    const bool good = td_file_replace_shared(path, 0644, parts, 2) == 0 ||
                      session_fail(s, NODE_EXIT_IO, "cannot write %s: %s", path, strerror(errno));
    free(text);
    return good;
}
