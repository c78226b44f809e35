#include "settlement/client/revert.h"

#include <stdio.h>
#include <string.h>

#include "base/core/keccak.h"
#include "settlement/bindings.h"

struct revert {
    const char *name, *signature, *advice;
};

static const struct revert REVERTS[] = {
#define REVERT(name, advice) {#name, ABI_ERROR_##name, advice},
#include "settlement/client/reverts.def"
#undef REVERT
};

/* The enum refuses a name that stands twice. */
#define REVERT(name, advice)                                                                       \
    enum { LISTED_##name };                                                                        \
    _Static_assert(sizeof(#name ": " advice) <= L1_REVERT_TEXT_BYTES, "shorten this advice");
#include "settlement/client/reverts.def"
#undef REVERT
_Static_assert(sizeof REVERTS / sizeof REVERTS[0] == ABI_ERROR_COUNT,
               "add the contracts' new errors to settlement/client/reverts.def");

static const struct revert *find(const uint8_t selector[4])
{
    for (size_t i = 0; i < sizeof REVERTS / sizeof REVERTS[0]; i++) {
        struct td_hash hash;
        td_keccak256(&hash, REVERTS[i].signature, strlen(REVERTS[i].signature));
        if (memcmp(hash.b, selector, 4) == 0)
            return &REVERTS[i];
    }
    return NULL;
}

const char *l1_revert_name(const uint8_t selector[4])
{
    const struct revert *revert = find(selector);
    return revert != NULL ? revert->name : NULL;
}

bool l1_revert_is(const uint8_t selector[4], const char *names)
{
    const char *name = l1_revert_name(selector);
    while (name != NULL && *names != '\0') {
        const size_t len = strcspn(names, "|");
        if (len == strlen(name) && memcmp(names, name, len) == 0)
            return true;
        names += len + (names[len] == '|' ? 1u : 0u);
    }
    return false;
}

const char *l1_revert_text(char out[L1_REVERT_TEXT_BYTES], const uint8_t selector[4])
{
    const struct revert *revert = find(selector);
    if (revert != NULL)
        snprintf(out, L1_REVERT_TEXT_BYTES, "%s: %s", revert->name, revert->advice);
    else if (memcmp(selector, "\0\0\0", 4) == 0)
        snprintf(out, L1_REVERT_TEXT_BYTES,
                 "a revert without a reason; check the address, and that the contract there has "
                 "this function (`tandem l1 verify`)");
    else
        snprintf(out, L1_REVERT_TEXT_BYTES,
                 "error 0x%02x%02x%02x%02x, which none of this release's contracts has; it is a "
                 "token's or a recipient's, or tandem needs an update",
                 selector[0], selector[1], selector[2], selector[3]);
    return out;
}
