#include "chain/batch/claims.h"

#include <limits.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/host/file.h"

#define ENTRY_BYTES (TD_ADDR_BYTES + 1u)

static const char *path_of(char out[PATH_MAX], const char *dir)
{
    if (snprintf(out, PATH_MAX, "%s/claims", dir) >= PATH_MAX)
        out[0] = '\0';
    return out;
}

int node_claims_put(const char *dir, const struct node_claims *claims)
{
    char path[PATH_MAX];
    struct td_file_draft draft;
    static_assert(sizeof claims->list[0] == ENTRY_BYTES);
    TD_ASSERT(claims->count <= NODE_CLAIMS_MAX);
    if (td_file_begin(&draft, path_of(path, dir), 0666) != 0)
        return -1;
    /* The commit reports write errors. */
    (void)fwrite(claims->list, ENTRY_BYTES, claims->count, draft.stream);
    return td_file_commit(&draft, TD_FILE_UNSYNCED);
}

struct node_claims_summary node_claims_read(const char *dir, const struct bft_set *set,
                                            const struct td_addr *self)
{
    char path[PATH_MAX];
    struct node_claims_summary plain = {.unsure_turns = set->count > 0 ? set->count - 1u : 0};
    struct bft_bitmap provers = {}, unknown = {};
    bool is_lacking = false, is_standby = false;
    struct td_reader r;
    size_t len;
    uint8_t *bytes = td_file_read(path_of(path, dir), (size_t)NODE_CLAIMS_MAX * ENTRY_BYTES, &len);
    if (bytes == NULL)
        return plain;
    const uint16_t own = self != NULL ? bft_set_find(set, self) : BFT_NO_SIGNER;
    bool is_claimed = own != BFT_NO_SIGNER;
    if (is_claimed)
        bft_bitmap_add(&provers, own);
    td_reader_init(&r, bytes, len);
    for (size_t i = 0; i < len / ENTRY_BYTES; i++) {
        struct td_addr validator;
        td_get_addr(&r, &validator);
        const uint8_t claim = td_get_u8(&r);
        const uint16_t member = bft_set_find(set, &validator);
        is_lacking |= claim == NODE_CLAIM_LACKING;
        is_standby |= claim == NODE_CLAIM_STANDBY;
        if (member == BFT_NO_SIGNER || claim == NODE_CLAIM_LACKING || claim == NODE_CLAIM_STANDBY)
            continue;
        bft_bitmap_add(&provers, member);
        if (claim == NODE_CLAIM_WORKERS)
            is_claimed = true;
        else
            bft_bitmap_add(&unknown, member);
    }
    const bool is_whole = td_reader_finish(&r) == TD_OK;
    free(bytes);
    plain.is_lacking = is_whole && is_lacking;
    plain.is_standby = is_whole && is_standby;
    return is_whole && is_claimed
               ? (struct node_claims_summary){provers, bft_bitmap_count(&unknown), is_lacking,
                                              is_standby}
               : plain;
}
