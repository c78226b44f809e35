/* Unencrypted keys: their hex form and their address.  Declared in common/keys/keystore.h. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/secp.h"
#include "base/host/secret.h"
#include "base/host/text.h"
#include "common/keys/keystore.h"

#define MNEMONIC_WORDS_MIN 12u /* BIP-39 */

/* What the text seems to be instead of a key. */
static void explain(char *out, size_t size, struct td_bytes text)
{
    size_t digits = 0, letters = 0, spaces = 0, lines = 1;
    for (size_t i = 0; i < text.len; i++) {
        digits += isxdigit(text.ptr[i]) != 0;
        letters += isalpha(text.ptr[i]) != 0;
        spaces += isspace(text.ptr[i]) != 0;
        lines += text.ptr[i] == '\n';
    }
    const char *found = "characters that are not hex digits";
    if (text.len == 0)
        found = "nothing";
    else if (text.len > 10 && memcmp(text.ptr, "-----BEGIN", 10) == 0)
        found = "a PEM file";
    else if (letters + spaces == text.len && spaces + 1u >= MNEMONIC_WORDS_MIN)
        found = "words, perhaps a mnemonic; derive the key from them with your wallet";
    else if (lines > 1)
        found = "several lines; keep only the key";
    else if (memchr(text.ptr, '=', text.len) != NULL || memchr(text.ptr, ':', text.len) != NULL)
        found = "a name and a value; keep only the key";
    if (text.len > 0 && digits == text.len)
        (void)snprintf(out, size, "expected 64 hex digits, found %zu%s", digits,
                       digits == 40 ? ", which is the length of an address" : "");
    else
        (void)snprintf(out, size, "expected 64 hex digits, found %s", found);
}

enum td_error node_key_hex_decode(uint8_t secret[NODE_SECRET_BYTES],
                                  struct node_keystore_error *error, struct td_bytes text)
{
    const char *encoding = td_text_begin(&text);
    text = td_text_trim(text);
    if (text.len >= 2 && (text.ptr[0] == '"' || text.ptr[0] == '\'') &&
        text.ptr[text.len - 1u] == text.ptr[0])
        text = td_text_trim(td_bytes_of(text.ptr + 1, text.len - 2u));
    if (text.len >= 2 && text.ptr[0] == '0' && tolower(text.ptr[1]) == 'x')
        text = td_bytes_of(text.ptr + 2, text.len - 2u);
    if (encoding == NULL && td_hex_decode_fixed(secret, NODE_SECRET_BYTES, TD_HEX_BARE,
                                                (const char *)text.ptr, text.len) == TD_OK)
        return TD_OK;
    td_secret_wipe(secret, NODE_SECRET_BYTES);
    if (encoding != NULL)
        (void)snprintf(error->text, sizeof error->text, "%s", encoding);
    else
        explain(error->text, sizeof error->text, text);
    return TD_E_MALFORMED;
}

bool node_key_address(struct td_addr *addr, struct td_pubkey *pub,
                      const uint8_t secret[NODE_SECRET_BYTES])
{
    struct td_secp *secp = td_secp_new();
    struct td_secp_key key;
    struct td_secp_pub point;
    TD_ASSERT(secp != NULL);
    bool good = td_secp_key_init(secp, &key, secret) == TD_OK;
    if (good) {
        td_secp_key_pub(secp, &point, &key);
        td_secp_pub_addr(secp, addr, &point);
    }
    if (good && pub != NULL)
        td_secp_pub_encode(secp, pub, &point);
    td_secp_key_reset(&key);
    td_secp_free(secp);
    return good;
}

struct td_addr node_key_account(const struct td_secp_key *key)
{
    struct td_secp *secp = td_secp_new();
    struct td_secp_pub point;
    struct td_addr account;
    TD_ASSERT(secp != NULL);
    td_secp_key_pub(secp, &point, key);
    td_secp_pub_addr(secp, &account, &point);
    td_secp_free(secp);
    return account;
}
