/* Any bytes as an encrypted key file: a key, or an error with a text and no byte of a secret.  What
 * opens is the key that the corpus' file was made of, since nobody forges its mac; unless the iv
 * was changed, which the mac does not cover. */
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/keys/keystore.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* a * number, or more than any file may ask for. */
static uint64_t times(uint64_t a, const json_t *params, const char *name)
{
    json_int_t v = json_integer_value(json_object_get(params, name));
    uint64_t b = v < 1 ? 1u : (uint64_t)v;
    return a > NODE_KDF_WORK_MAX || b > NODE_KDF_WORK_MAX ? UINT64_MAX : a * b;
}

/* All bytes 6, as in the corpus. */
static bool has_iv(const uint8_t *data, size_t len)
{
    static const char iv[] = "06060606060606060606060606060606";
    for (size_t i = 0; i + sizeof iv - 1u <= len; i++)
        if (memcmp(data + i, iv, sizeof iv - 1u) == 0)
            return true;
    return false;
}

/* Files may ask for a second of work, and those would be all that a run does.  Beyond the limit
 * they cost nothing: they are refused. */
static bool is_costly(const uint8_t *data, size_t len)
{
    const uint64_t cheap = 1u << 12;
    json_t *root = json_loadb(len == 0 ? "" : (const char *)data, len, 0, NULL);
    const json_t *crypto = json_object_get(root, "crypto");
    if (crypto == NULL)
        crypto = json_object_get(root, "Crypto");
    const json_t *params = json_object_get(crypto, "kdfparams");
    uint64_t scrypt = times(times(times(1, params, "n"), params, "r"), params, "p");
    uint64_t rounds = times(1, params, "c");
    json_decref(root);
    return (scrypt > cheap && scrypt <= NODE_KDF_WORK_MAX) ||
           (rounds > cheap && rounds <= NODE_KDF_WORK_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static const uint8_t zero[NODE_SECRET_BYTES];
    uint8_t secret[NODE_SECRET_BYTES], want[NODE_SECRET_BYTES];
    struct node_keystore_error e;
    struct td_addr addr;
    if (is_costly(data, len))
        return 0;
    memset(want, 7, sizeof want);
    memset(secret, 1, sizeof secret);
    enum td_error err = node_keystore_decode(
        secret, &addr, &e, td_bytes_of(len == 0 ? NULL : data, len), td_bytes_of("fuzz", 4));
    TD_ASSERT((err == TD_OK) == (e.text[0] == '\0'));
    if (err != TD_OK || has_iv(data, len))
        TD_ASSERT(memcmp(secret, err == TD_OK ? want : zero, sizeof secret) == 0);
    return 0;
}
