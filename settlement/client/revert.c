#include "settlement/client/revert.h"

#include <stdio.h>
#include <string.h>

#include "base/core/hex.h"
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

bool l1_revert_has_reason(const uint8_t selector[4])
{
    return memcmp(selector, "\0\0\0", 4) != 0;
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

/* ---- arguments.  Each function returns false, and writes nothing, if they are missing. */

#define WORD 32u

/* UINT64_MAX if it is larger. */
static uint64_t number_at(const uint8_t *word)
{
    struct td_wei v;
    td_wei_decode(&v, word);
    return td_wei_is_u64(&v) ? v.limb[0] : UINT64_MAX;
}

static bool print_message(char out[L1_REVERT_TEXT_BYTES], const uint8_t *words)
{
    char text[L1_REVERT_BYTES - 4u - 2u * WORD + 1u] = "";
    const uint8_t *bytes = words + (size_t)2 * WORD;
    const uint64_t len = number_at(words) == WORD ? number_at(words + WORD) : 0;
    if (len == 0)
        return false;
    for (size_t i = 0; i < len && i + 1u < sizeof text; i++) /* it ends up on terminals */
        text[i] = (char)(bytes[i] >= ' ' && bytes[i] <= '~' ? bytes[i] : '?');
    snprintf(out, L1_REVERT_TEXT_BYTES, "Error: a token or another contract says \"%s%s\"", text,
             len >= sizeof text ? "..." : "");
    return true;
}

static bool print_panic(char out[L1_REVERT_TEXT_BYTES], const uint8_t *words)
{
    static const char *const CAUSES[] = {[0x01] = "an assertion failed",
                                         [0x11] = "arithmetic underflow or overflow",
                                         [0x12] = "division by zero",
                                         [0x21] = "a value is outside its enum",
                                         [0x22] = "a byte array in storage is damaged",
                                         [0x31] = "pop from an empty array",
                                         [0x32] = "an index is out of range",
                                         [0x41] = "too much memory",
                                         [0x51] = "a call of an unset function"};
    const uint64_t code = number_at(words);
    if (code >= sizeof CAUSES / sizeof CAUSES[0] || CAUSES[code] == NULL)
        return false;
    snprintf(out, L1_REVERT_TEXT_BYTES, "Panic: %s (code 0x%02x); check the arguments",
             CAUSES[code], (unsigned)code);
    return true;
}

/* The errors of ERC-6093 name an account; two of them also what it has and needs. */
static bool print_erc20(char out[L1_REVERT_TEXT_BYTES], const struct revert *revert,
                        const uint8_t *words)
{
    char account[TD_ADDR_TEXT_BYTES], amounts[2][TD_WEI_TEXT_BYTES];
    struct td_addr who;
    memcpy(who.b, words + WORD - TD_ADDR_BYTES, TD_ADDR_BYTES);
    td_addr_print(account, &who);
    for (size_t i = 0; i < 2; i++) {
        struct td_wei amount;
        td_wei_decode(&amount, words + (i + 1u) * WORD);
        td_wei_print(amounts[i], &amount);
    }
    if (strchr(revert->signature, ',') == NULL)
        return snprintf(out, L1_REVERT_TEXT_BYTES, "%s(%s): %s", revert->name, account,
                        revert->advice) > 0;
    return strcmp(amounts[1], "0") != 0 &&
           snprintf(out, L1_REVERT_TEXT_BYTES,
                    "%s: %s %s %s and needs %s, in the token's base units", revert->name, account,
                    strstr(revert->name, "Allowance") != NULL ? "may spend" : "has", amounts[0],
                    amounts[1]) > 0;
}

static bool print_arguments(char out[L1_REVERT_TEXT_BYTES], const struct revert *revert,
                            const uint8_t *words)
{
    if (strcmp(revert->name, "Error") == 0)
        return print_message(out, words);
    if (strcmp(revert->name, "Panic") == 0)
        return print_panic(out, words);
    return strncmp(revert->name, "ERC20", 5) == 0 && print_erc20(out, revert, words);
}

const char *l1_revert_text(char out[L1_REVERT_TEXT_BYTES], const uint8_t reason[L1_REVERT_BYTES])
{
    const struct revert *revert = find(reason);
    if (!l1_revert_has_reason(reason))
        snprintf(out, L1_REVERT_TEXT_BYTES,
                 "a revert without a reason; check the address, and that the contract there has "
                 "this function (`tandem l1 verify`)");
    else if (revert == NULL)
        snprintf(out, L1_REVERT_TEXT_BYTES,
                 "error 0x%02x%02x%02x%02x, which none of this release's contracts has; it is a "
                 "token's or a recipient's, or tandem needs an update",
                 reason[0], reason[1], reason[2], reason[3]);
    else if (!print_arguments(out, revert, reason + 4))
        snprintf(out, L1_REVERT_TEXT_BYTES, "%s: %s", revert->name, revert->advice);
    return out;
}
