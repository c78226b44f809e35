/* base/host/keccak_batch: every path gives the digests of the scalar code, whatever the lengths. */
#include <criterion/criterion.h>

#include "base/core/keccak.h"
#include "base/core/payload.h"
#include "base/core/versions.h"
#include "base/host/keccak_batch.h"

#define MESSAGES 420u

Test(keccak_batch, agrees_with_single_hashes_for_mixed_lengths_and_any_count)
{
    static uint8_t bytes[2 * MESSAGES];
    static struct td_bytes messages[MESSAGES];
    static struct td_hash want[MESSAGES], got[MESSAGES + 1];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i * i + 7 * i + 1);
    for (size_t i = 0; i < MESSAGES; i++) { /* each length up to three blocks, shuffled */
        messages[i] = td_bytes_of(bytes + i, i * 137u % MESSAGES);
        td_keccak256(&want[i], messages[i].ptr, messages[i].len);
    }
    for (enum td_keccak_path path = 0; path < TD_KECCAK_PATHS; path++)
        for (size_t count = 0; count <= MESSAGES && td_keccak_path_usable(path);
             count += count < 20 ? 1 : 100) {
            memset(got, 0, sizeof got);
            td_keccak256_batch_on(path, got, messages, count);
            cr_assert_arr_eq(got, want, count * sizeof *got, "path %d, %zu", (int)path, count);
            cr_assert(td_hash_is_zero(&got[count]));
        }
}

Test(keccak_batch, the_payload_root_is_that_of_the_scalar_code)
{
    static struct td_hash hashes[MESSAGES], scratch[MESSAGES];
    for (uint32_t i = 0; i < MESSAGES; i++)
        td_keccak256(&hashes[i], &i, sizeof i);
    for (uint32_t count = 0; count <= MESSAGES; count++) {
        struct td_hash want, got, in_place;
        td_payload_root(&want, scratch, hashes, count, TD_PROTOCOL_FIRST);
        td_payload_root_batch(&got, scratch, hashes, count, TD_PROTOCOL_FIRST);
        memcpy(scratch, hashes, sizeof scratch);
        td_payload_root_batch(&in_place, scratch, scratch, count, TD_PROTOCOL_FIRST);
        cr_assert(td_hash_eq(&got, &want) && td_hash_eq(&in_place, &want), "%u", count);
        td_payload_root(&want, scratch, hashes, count, TD_PROTOCOL_EXECUTION_HASH);
        memcpy(scratch, hashes, sizeof scratch);
        td_payload_root_batch(&got, scratch, scratch, count, TD_PROTOCOL_EXECUTION_HASH);
        cr_assert(td_hash_eq(&got, &want), "%u, flat", count);
    }
}
