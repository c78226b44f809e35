/* The readers of set-ups and wraps.  The input is a set-up file, and also a list of changes to a
 * valid wrap: two bytes of position and a mask each.  No changed wrap is valid. */
#include <string.h>

#include "prover/wrap/wrap.h"
#include "tests/prover/wrap/cases.h"

#define LOG_POWERS 6u /* of the smallest set-up */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct plonk_case c;
    static struct wrap_file valid;
    struct plonk_setup setup;
    if (!c.valid) {
        c.key = WRAP_STORED_KEYS.development;
        case_forge(&c);
        wrap_file_init(&valid, &c.key, &c.statement);
        valid.proof = c.proof;
    }
    struct wrap_file file = valid;
    for (size_t i = 0; i + 3 <= len; i += 3)
        ((uint8_t *)&file)[(data[i] + 256u * data[i + 1]) % sizeof file] ^= data[i + 2];
    TD_ASSERT((wrap_verify(&c.key, &c.statement, td_bytes_of(&file, sizeof file)) == PRV_VALID) ==
              (memcmp(&file, &valid, sizeof file) == 0));
    TD_ASSERT(wrap_verify(&c.key, &c.statement, td_bytes_of(data, len)) != PRV_VALID);
    TD_ASSERT(plonk_setup_header(&setup, td_bytes_of(data, len), LOG_POWERS) != TD_OK ||
              len == plonk_setup_bytes(LOG_POWERS));
    return 0;
}
