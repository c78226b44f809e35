/* Any JSON as the typed data of eth_signTypedData_v4: a digest, or a complaint. */
#include "base/core/assert.h"
#include "common/json/json.h"
#include "testnet/dev/typed_data.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    json_t *root =
        node_json_load(td_bytes_of(data, len), JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
    char why[DEV_TYPED_WHY_BYTES] = "";
    struct td_hash digest;
    const bool good = dev_typed_digest(&digest, root, why);
    TD_ASSERT(good == (why[0] == '\0'));
    json_decref(root);
    return 0;
}
