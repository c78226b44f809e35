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
    td_eip712_typehash(&type, ACTION_TYPE);
    td_eip712_struct_init(&action, &type);
    td_eip712_put_u64(&action, p->action);
    td_eip712_put_addr(&action, &p->chain);
    td_eip712_put_u64(&action, p->count);
    td_eip712_put_u64(&action, p->nonce);
    td_eip712_put_u64(&action, p->expiry_s);
    td_eip712_struct_final(&action, &message);
    td_eip712_digest(out, &domain, &message);
}

/* ---- signatures */

bool gov_proposal_add(struct l1_session *s, struct gov_proposal *p, const struct td_sig *sig,
                      const char *source)
{
    struct td_secp *secp = td_secp_new();
    struct td_hash digest;
    struct td_addr signer;
    if (secp == NULL)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    gov_proposal_digest(&digest, p);
    const enum td_error err = td_secp_recover(secp, &signer, NULL, &digest, sig);
    td_secp_free(secp);
    if (err != TD_OK)
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "%s: not a valid signature", source);
    for (uint32_t i = 0; i < p->signed_count; i++)
        if (td_addr_eq(&p->signatures[i].signer, &signer))
            return true;
    if (p->signed_count == NODE_L1_COUNCIL_MEMBERS)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "%s: more signers than the council has members", source);
    p->signatures[p->signed_count].signer = signer;
    p->signatures[p->signed_count++].sig = *sig;
    return true;
}

bool gov_proposal_sign(struct l1_session *s, struct gov_proposal *p)
{
    struct td_secp *secp = td_secp_new();
    struct td_secp_key key;
    struct td_hash digest;
    struct td_sig sig;
    gov_proposal_digest(&digest, p);
    const bool good = secp != NULL && td_secp_key_init(secp, &key, s->secret) == TD_OK &&
                      td_secp_sign(secp, &key, &digest, &sig) == TD_OK;
    td_secp_key_reset(&key);
    td_secp_free(secp);
    return good ? gov_proposal_add(s, p, &sig, "the own signature")
                : session_fail(s, NODE_EXIT_INTERNAL, "cannot sign");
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
    return json_pack(
        "{s:{s:o,s:o}, s:s, s:{s:s,s:s,s:I,s:s}, s:{s:i,s:s,s:I,s:I,s:I}}", "types", "EIP712Domain",
        fields_of(DOMAIN_TYPE), "Action", fields_of(ACTION_TYPE), "primaryType", "Action", "domain",
        "name", DOMAIN_NAME, "version", DOMAIN_VERSION, "chainId", (json_int_t)p->l1_chain_id,
        "verifyingContract", council, "message", "kind", (int)p->action, "chain", chain, "count",
        (json_int_t)p->count, "nonce", (json_int_t)p->nonce, "expiry", (json_int_t)p->expiry_s);
}

/* The file must be exactly what would be written for the values in it, so that a wallet and this
 * program sign the same. */
static bool decode(struct gov_proposal *out, json_t *file)
{
    json_int_t id, kind, count, nonce, expiry;
    const char *council, *chain;
    if (json_unpack(file, "{s:{s:I,s:s}, s:{s:I,s:s,s:I,s:I,s:I}}", "domain", "chainId", &id,
                    "verifyingContract", &council, "message", "kind", &kind, "chain", &chain,
                    "count", &count, "nonce", &nonce, "expiry", &expiry) != 0 ||
        id < 0 || kind < 0 || kind >= GOV_ACTIONS || count < 0 || nonce < 0 || expiry < 0)
        return false;
    *out = (struct gov_proposal){.l1_chain_id = (uint64_t)id,
                                 .action = (enum gov_action)kind,
                                 .count = (uint64_t)count,
                                 .nonce = (uint64_t)nonce,
                                 .expiry_s = (uint64_t)expiry};
    if (td_addr_parse(&out->council, council, strlen(council)) != TD_OK ||
        td_addr_parse(&out->chain, chain, strlen(chain)) != TD_OK)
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
        struct td_sig sig;
        good = session_get_fixed(sig.b, sizeof sig.b, json_array_get(signatures, i))
                   ? gov_proposal_add(s, out, &sig, path)
                   : session_fail(s, NODE_EXIT_CHECK_FAILED,
                                  "%s: signature %zu is not 64 bytes in hex", path, i + 1u);
    }
    json_decref(file);
    return good;
}

bool gov_proposal_write(struct l1_session *s, const struct gov_proposal *p, const char *path)
{
    json_t *file = typed_data(p), *signatures = json_array();
    bool whole = true;
    for (uint32_t i = 0; i < p->signed_count && whole; i++) {
        const struct td_sig *sig = &p->signatures[i].sig;
        whole = json_array_append_new(signatures,
                                      node_json_hex(td_bytes_of(sig->b, sizeof sig->b))) == 0;
    }
    whole = json_object_set_new(file, "signatures", signatures) == 0 && whole;
    char *text = whole ? json_dumps(file, JSON_INDENT(2)) : NULL;
    json_decref(file);
    if (text == NULL)
        return session_fail(s, NODE_EXIT_INTERNAL, "out of memory");
    const struct td_bytes parts[] = {td_bytes_of_text(text), td_bytes_of_text("\n")};
    const bool good = td_file_replace(path, 0644, parts, 2) == 0 ||
                      session_fail(s, NODE_EXIT_IO, "cannot write %s: %s", path, strerror(errno));
    free(text);
    return good;
}
