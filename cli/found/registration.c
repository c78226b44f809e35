#include "cli/found/registration.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/escape.h"
#include "base/host/file.h"
#include "common/json/json.h"
#include "l1/deploy/factory.h"

#define FORMAT "tandem-validator"
#define FILE_BYTES_MAX (16u << 10) /* written ones have under 2 KiB */
#define SIGNED_BYTES_MAX 512u      /* 203 of fixed size, a host of 129 and a name of 64 */

static struct td_secp *secp_new(void)
{
    struct td_secp *secp = td_secp_new();
    TD_ASSERT(secp != NULL);
    return secp;
}

static void file_digest(struct td_hash *out, const struct node_registration *r)
{
    static const char TAG[] = "TandemValidator1";
    const struct node_genesis_validator *v = &r->validator;
    uint8_t bytes[SIGNED_BYTES_MAX];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_bytes(&w, TAG, sizeof TAG - 1u);
    td_put_u64(&w, r->chain_id);
    td_put_u64(&w, r->l1_chain_id);
    td_put_addr(&w, &r->contract);
    td_put_bytes(&w, v->member.key.b, sizeof v->member.key.b);
    td_put_bytes(&w, v->transport, sizeof v->transport);
    td_put_u16(&w, v->port);
    td_put_addr(&w, &v->owner);
    td_put_bytes(&w, v->registration.b, sizeof v->registration.b);
    td_put_bytes(&w, v->host, strlen(v->host) + 1u);
    td_put_bytes(&w, v->name, strlen(v->name) + 1u);
    TD_ASSERT(w.err == TD_OK);
    td_keccak256(out, bytes, w.len);
}

static void consent_digest(struct td_hash *out, const struct node_genesis *g,
                           const struct td_addr *owner)
{
    const struct td_addr registry = node_l1_registry_address(g);
    node_l1_registration_digest(out, g->l1_chain_id, &registry, owner);
}

static bool signed_by(const struct bft_validator *who, const struct td_hash *digest,
                      const struct td_sig *sig)
{
    struct td_secp *secp = secp_new();
    struct td_addr signer;
    const bool good = td_secp_verify_pubkey(secp, &who->key, digest, sig) &&
                      td_secp_recover(secp, &signer, NULL, digest, sig) == TD_OK &&
                      td_addr_eq(&signer, &who->addr);
    td_secp_free(secp);
    return good;
}

bool node_registration_sign(struct node_registration *r, const struct node_genesis *g,
                            const struct td_secp_key *key)
{
    struct node_genesis_validator *v = &r->validator;
    struct td_secp *secp = secp_new();
    struct td_secp_pub pub;
    struct td_hash digest;
    bool good = true;
    td_secp_key_pub(secp, &pub, key);
    td_secp_pub_encode(secp, &v->member.key, &pub);
    td_secp_pub_addr(secp, &v->member.addr, &pub);
    r->chain_id = g->chain_id;
    r->l1_chain_id = g->l1_chain_id;
    r->contract = g->contract;
    if (td_addr_is_zero(&g->contract)) {
        v->owner = (struct td_addr){{0}};
    } else {
        consent_digest(&digest, g, &v->owner);
        good = good && td_secp_sign(secp, key, &digest, &v->registration) == TD_OK;
    }
    file_digest(&digest, r);
    good = good && td_secp_sign(secp, key, &digest, &r->signature) == TD_OK;
    td_secp_free(secp);
    return good;
}

bool node_registration_consents(const struct node_genesis *g,
                                const struct node_genesis_validator *v)
{
    struct td_hash digest;
    consent_digest(&digest, g, &v->owner);
    return !td_addr_is_zero(&v->owner) && signed_by(&v->member, &digest, &v->registration);
}

bool node_registration_fits(const struct node_registration *r, const struct node_genesis *g,
                            char why[NODE_REGISTRATION_WHY_BYTES])
{
    const char *other = r->chain_id != g->chain_id                ? "chainId"
                        : r->l1_chain_id != g->l1_chain_id        ? "l1.chainId"
                        : !td_addr_eq(&r->contract, &g->contract) ? "l1.contract"
                                                                  : NULL;
    if (other == NULL && !td_addr_is_zero(&g->contract) &&
        !node_registration_consents(g, &r->validator))
        other = "l1.deployer";
    if (other != NULL)
        snprintf(why, NODE_REGISTRATION_WHY_BYTES,
                 "made for a genesis with another %s; its validator has to run `tandem init "
                 "--validator --genesis FILE` again with this one",
                 other);
    return other == NULL;
}

/* ---- writing */

static void put_piece(void *out, const char *bytes, size_t len)
{
    fwrite(bytes, 1, len, out);
}

static void put_text(FILE *out, const char *key, const char *text)
{
    fprintf(out, ",\n \"%s\": \"", key);
    td_json_escape(put_piece, out, td_bytes_of_text(text), TD_ESCAPE_SHORT);
    fputc('"', out);
}

static void put_hex(FILE *out, const char *key, const uint8_t *bytes, size_t len)
{
    char text[2u * sizeof(struct td_sig) + 3u];
    TD_ASSERT(td_hex_encode(text, sizeof text, TD_HEX_PREFIXED, bytes, len) == TD_OK);
    put_text(out, key, text);
}

static void put_address(FILE *out, const char *key, const struct td_addr *addr)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, addr);
    put_text(out, key, text);
}

int node_registration_write(const struct node_registration *r, const char *path)
{
    const struct node_genesis_validator *v = &r->validator;
    struct td_file_draft draft;
    if (td_file_begin_shared(&draft, path, 0644) != 0)
        return -1;
    FILE *out = draft.stream;
    fprintf(out,
            "{\n \"format\": \"" FORMAT "\",\n \"version\": 1,\n \"chainId\": %" PRIu64
            ",\n \"l1ChainId\": %" PRIu64,
            r->chain_id, r->l1_chain_id);
    put_address(out, "contract", &r->contract);
    put_text(out, "name", v->name);
    put_address(out, "address", &v->member.addr);
    put_hex(out, "key", v->member.key.b, sizeof v->member.key.b);
    put_hex(out, "transport", v->transport, sizeof v->transport);
    put_text(out, "host", v->host);
    fprintf(out, ",\n \"port\": %u", (unsigned)v->port);
    put_address(out, "owner", &v->owner);
    put_hex(out, "registration", v->registration.b, sizeof v->registration.b);
    put_hex(out, "signature", r->signature.b, sizeof r->signature.b);
    fputs("\n}\n", out);
    return td_file_commit(&draft, TD_FILE_SYNCED);
}

/* ---- reading */

static bool get_hex(const json_t *root, const char *key, uint8_t *out, size_t len)
{
    const json_t *value = json_object_get(root, key);
    return json_is_string(value) &&
           td_hex_decode_fixed(out, len, TD_HEX_PREFIXED, json_string_value(value),
                               json_string_length(value)) == TD_OK;
}

static bool get_text(const json_t *root, const char *key, char *out, size_t cap)
{
    const char *text = json_string_value(json_object_get(root, key));
    return text != NULL && (size_t)snprintf(out, cap, "%s", text) < cap;
}

static bool get_number(const json_t *root, const char *key, uint64_t most, uint64_t *out)
{
    const json_t *value = json_object_get(root, key);
    *out = (uint64_t)json_integer_value(value);
    return json_is_integer(value) && *out <= most;
}

/* The first key that is missing or malformed, or NULL. */
static const char *get_all(struct node_registration *r, const json_t *root)
{
    struct node_genesis_validator *v = &r->validator;
    uint64_t port = 0, version = 0;
    const char *bad =
        !get_number(root, "version", 1, &version) || version != 1                  ? "version"
        : !get_number(root, "chainId", INT64_MAX, &r->chain_id)                    ? "chainId"
        : !get_number(root, "l1ChainId", INT64_MAX, &r->l1_chain_id)               ? "l1ChainId"
        : !get_hex(root, "contract", r->contract.b, TD_ADDR_BYTES)                 ? "contract"
        : !get_text(root, "name", v->name, sizeof v->name)                         ? "name"
        : !get_hex(root, "address", v->member.addr.b, TD_ADDR_BYTES)               ? "address"
        : !get_hex(root, "key", v->member.key.b, TD_PUBKEY_BYTES)                  ? "key"
        : !get_hex(root, "transport", v->transport, sizeof v->transport)           ? "transport"
        : !get_text(root, "host", v->host, sizeof v->host)                         ? "host"
        : !get_number(root, "port", UINT16_MAX, &port)                             ? "port"
        : !get_hex(root, "owner", v->owner.b, TD_ADDR_BYTES)                       ? "owner"
        : !get_hex(root, "registration", v->registration.b, sizeof(struct td_sig)) ? "registration"
        : !get_hex(root, "signature", r->signature.b, sizeof(struct td_sig))       ? "signature"
                                                                                   : NULL;
    v->port = (uint16_t)port;
    return bad;
}

static void validate(struct node_registration *r, const json_t *root,
                     char why[NODE_REGISTRATION_WHY_BYTES])
{
    const char *format = json_string_value(json_object_get(root, "format"));
    struct td_hash digest;
    if (format == NULL || strcmp(format, FORMAT) != 0) {
        const bool key = json_object_get(root, "crypto") != NULL;
        snprintf(why, NODE_REGISTRATION_WHY_BYTES,
                 "%s; `tandem init --validator` writes the right file, registration.json",
                 key ? "this is a keystore, which must stay with its owner"
                     : "not a validator's registration");
        return;
    }
    const char *bad = get_all(r, root);
    if (bad != NULL) {
        snprintf(why, NODE_REGISTRATION_WHY_BYTES, "%s: missing or malformed", bad);
        return;
    }
    file_digest(&digest, r);
    if (!signed_by(&r->validator.member, &digest, &r->signature))
        snprintf(why, NODE_REGISTRATION_WHY_BYTES,
                 "its signature does not match: the file was changed after it was made");
}

bool node_registration_read(struct node_registration *r, const char *path,
                            char why[NODE_REGISTRATION_WHY_BYTES])
{
    json_error_t where;
    size_t len;
    memset(r, 0, sizeof *r);
    why[0] = '\0';
    uint8_t *text = td_file_read(path, FILE_BYTES_MAX, &len);
    if (text == NULL) {
        snprintf(why, NODE_REGISTRATION_WHY_BYTES, "%s",
                 errno == EFBIG ? "larger than 16 KiB, so no registration" : strerror(errno));
        return false;
    }
    json_t *root = node_json_load(td_bytes_of(text, len), JSON_REJECT_DUPLICATES, &where);
    if (root == NULL)
        snprintf(why, NODE_REGISTRATION_WHY_BYTES, "%d:%d: %s", where.line, where.column,
                 where.text);
    else
        validate(r, root, why);
    json_decref(root);
    free(text);
    return why[0] == '\0';
}
