#include "l1/calls/operation.h"

#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "common/config/typed.h"
#include "settlement/bindings.h"

/* Of decoded arguments, of their lists, and of calldata: twice the longest, which is an upgrade or
 * an eviction with a few signatures.  A longer call is not described. */
#define ROOM_BYTES 2048u
#define DAY_S 86400u

/* What the timelock of a deployment has a right to call.  In a text, "$N" is argument N, and a
 * letter behind it says how: e ether, d duration, r role, c calldata.  "$N{A|B}" is A if the
 * argument is true or not zero, else B. */
static const struct function {
    const struct l1_abi_entry *entry;
    const char *text;
} FUNCTIONS[] = {
    {&ABI_BRIDGE_DECLARE, "declare that chain $0 began with $1e, and that $2 pays its rewards"},
    {&ABI_BRIDGE_SWITCH_REWARDS, "let $1 take the fees of chain $0, and pay its rewards"},
    {&ABI_BRIDGE_UPGRADE_L2_BRIDGE,
     "replace the code of chain $0's L2 bridge by that of $1, with code hash $2"},
    {&ABI_CHAIN_CLOSE_ERA, "stop commits until a new era starts"},
    {&ABI_CHAIN_MIGRATE, "move to the registry $0, with inbox rate $1"},
    {&ABI_CHAIN_REPLACE_REGISTRY, "take validators from the registry $0"},
    {&ABI_CHAIN_RESUME, "end the fault freeze"},
    {&ABI_CHAIN_REVERT_TO, "drop the batches after the first $0"},
    {&ABI_CHAIN_SET_CAPACITY,
     "declare a proving capacity of $0 native units a second, which sets the inbox rate"},
    {&ABI_CHAIN_SET_COMMITTEE, "replace the data committee by $0"},
    {&ABI_CHAIN_SET_VOLITION_COMMITTEE, "entrust off-chain storage to the committee $0"},
    {&ABI_COUNCIL_SET_MEMBERS, "replace the council by $0"},
    {&ABI_COUNCIL_SET_SCHEDULER, "let the council obey the proposers and operations of $0"},
    {&ABI_COUNCIL_SET_STRICT, "let the council act $0{only on|also without} a proven fault"},
    {&ABI_COUNCIL_SET_TEE_FACTOR, "replace the TEE factor by $0"},
    {&ABI_COUNCIL_TAKE_OVER, "take over members, table, freeze and faults of the previous council"},
    {&ABI_COUNCIL_SET_VERSION,
     "$1{verify|refuse} proofs of protocol version $0, by entry $1 of the verifier hub"},
    {&ABI_FACTORY_RELEASE_HUB, "give the message hub to $0"},
    {&ABI_FACTORY_UPGRADE_TO, "replace the code of all the factory's chains by that of $0"},
    {&ABI_MESSAGE_HUB_ENROLL, "let $1 publish the messages of chain $0"},
    {&ABI_MESSAGE_HUB_RENOUNCE_OWNERSHIP, "leave this contract without an owner, permanently"},
    {&ABI_MESSAGE_HUB_TRANSFER_OWNERSHIP, "make $0 the owner of this contract"},
    {&ABI_PROXY_ADMIN_UPGRADE_AND_CALL, "replace the code of $0 by that of $1$2c"},
    {&ABI_REGISTRY_ADMIT, "$1{let|take back the governor's own admission of} the validator $0"
                          "$1{ register|, which is no ban: it stays a member if it is one, and may "
                          "register if the gatekeeper admits it or joining is open}"},
    {&ABI_REGISTRY_APPOINT, "appoint the validator $0 with weight $1"},
    {&ABI_REGISTRY_CARRY_OVER, "take over the validators of the previous registry"},
    {&ABI_REGISTRY_EVICT, "remove the validator $0 without a penalty"},
    {&ABI_REGISTRY_RESET, "remove all validators but $1, and make $0 the gatekeeper"},
    {&ABI_REGISTRY_SET_GATEKEEPER, "make $0 the gatekeeper, who admits validators, or in a closed "
                                   "registry appoints and evicts them"},
    {&ABI_TEE_ADMIT_MEASUREMENT, "trust TEEs with the measurement $0"},
    {&ABI_TEE_ADMIT_PLATFORM, "trust the TEE platform with the key $0 $1, from TCB version $2 and "
                              "quoting enclave version $3"},
    {&ABI_TEE_ADMIT_PLATFORM_KEY, "trust the TEE platform $0 with the key $2 $3 in place of "
                                  "admission $1, from TCB version $4 and "
                                  "quoting enclave version $5"},
    {&ABI_TEE_REVOKE, "end TEE admission $0, and its keys"},
    {&ABI_TEE_SET_REQUIRED, "switch the TEE factor $1{on|off} for the chain $0"},
    {&ABI_TIMELOCK_GRANT_ROLE, "give $1 the role $0r"},
    {&ABI_TIMELOCK_RENOUNCE_ROLE, "give up the role $0r of $1"},
    {&ABI_TIMELOCK_REVOKE_ROLE, "take the role $0r from $1"},
    {&ABI_TIMELOCK_UPDATE_DELAY, "set the timelock's delay to $0d"},
    {&ABI_VERIFIER_HUB_ADD,
     "add entry $0 to the verifier hub: verifier $1, whitelist $2, program $3"},
    {&ABI_VERIFIER_HUB_DISABLE, "disable entry $0 of the verifier hub, permanently"},
};

static const struct function *function_of(struct td_bytes calldata)
{
    for (size_t i = 0; i < sizeof FUNCTIONS / sizeof FUNCTIONS[0]; i++)
        if (l1_abi_is_call(FUNCTIONS[i].entry, calldata))
            return &FUNCTIONS[i];
    return NULL;
}

const char *node_l1_operation_signature(struct td_bytes calldata)
{
    const struct function *f = function_of(calldata);
    return f != NULL ? f->entry->signature : NULL;
}

/* ---- arguments, in the C form that settlement/client/abi.h decodes to */

static void put_hex(FILE *out, struct td_bytes bytes)
{
    fputs("0x", out);
    for (size_t i = 0; i < bytes.len; i++)
        fprintf(out, "%02x", bytes.ptr[i]);
}

/* Of a type of one word. */
static struct td_wei number_of(const struct l1_abi_type *type, const void *value)
{
    uint8_t word[L1_ABI_WORD];
    struct td_writer w;
    struct td_wei number;
    td_writer_init(&w, word, sizeof word);
    l1_abi_encode(&w, type, value);
    TD_ASSERT(w.err == TD_OK);
    td_wei_decode(&number, word);
    return number;
}

static void put_word(FILE *out, const struct l1_abi_type *type, const void *value)
{
    char text[TD_WEI_TEXT_BYTES];
    const struct td_wei number = number_of(type, value);
    if (type->kind == L1_ABI_FIXED) {
        put_hex(out, td_bytes_of(value, type->count));
        return;
    }
    if (type->kind == L1_ABI_ADDRESS)
        td_addr_print(text, value);
    else
        td_wei_print(text, &number);
    fputs(text, out);
}

/* In FUNCTIONS, items are words or structs of words. */
static void put_value(FILE *out, const struct l1_abi_type *type, const void *value)
{
    struct abi_address_list items = {value, type->count}; /* all lists have this layout */
    if (type->kind != L1_ABI_LIST && type->kind != L1_ABI_ARRAY) {
        put_word(out, type, value);
        return;
    }
    if (type->kind == L1_ABI_LIST)
        memcpy(&items, value, sizeof items);
    const struct l1_abi_type *item = type->fields[0].type;
    fputs(items.count == 0 ? "nobody" : "[", out);
    for (size_t i = 0; i < items.count; i++) {
        const uint8_t *one = (const uint8_t *)items.items + i * item->size;
        if (item->kind != L1_ABI_TUPLE)
            put_word(out, item, one);
        for (uint32_t k = 0; item->kind == L1_ABI_TUPLE && k < item->count; k++) {
            fputs(k > 0 ? ":" : "", out);
            put_word(out, item->fields[k].type, one + item->fields[k].offset);
        }
        fputs(i + 1u < items.count ? ", " : "]", out);
    }
}

/* Source: OpenZeppelin's TimelockController. */
static void put_role(FILE *out, const struct td_hash *role)
{
    static const char *const NAMES[] = {"PROPOSER_ROLE", "EXECUTOR_ROLE", "CANCELLER_ROLE"};
    const char *name = td_hash_is_zero(role) ? "DEFAULT_ADMIN_ROLE" : NULL;
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++) {
        struct td_hash hash;
        td_keccak256(&hash, NAMES[i], strlen(NAMES[i]));
        name = td_hash_eq(&hash, role) ? NAMES[i] : name;
    }
    if (name != NULL)
        fputs(name, out);
    else
        put_hex(out, td_bytes_of(role->b, sizeof role->b));
}

/* The argument at `text`, which begins with "$".  Returns what follows it.  Calldata is left in
 * *inner. */
static const char *put_argument(FILE *out, struct td_bytes *inner, const char *text,
                                const struct l1_abi_type *inputs, const uint8_t *arguments)
{
    char amount[NODE_AMOUNT_TEXT_BYTES];
    TD_ASSERT(inputs != NULL && (uint32_t)(text[1] - '0') < inputs->count);
    const struct l1_abi_type *type = inputs->fields[text[1] - '0'].type;
    const void *value = arguments + inputs->fields[text[1] - '0'].offset;
    const struct td_wei number = type->words == 1 ? number_of(type, value) : td_wei_of_u64(0);
    switch (text[2]) {
    case '{': {
        const char *choice = td_wei_is_zero(&number) ? strchr(text, '|') + 1 : text + 3;
        fprintf(out, "%.*s", (int)strcspn(choice, "|}"), choice);
        return strchr(text, '}') + 1;
    }
    case 'c':
        memcpy(inner, value, sizeof *inner);
        break;
    case 'd':
        put_word(out, type, value);
        fputs(" s", out);
        if (td_wei_is_u64(&number) && number.limb[0] >= DAY_S)
            fprintf(out, " (%" PRIu64 " d %" PRIu64 " h)", number.limb[0] / DAY_S,
                    number.limb[0] % DAY_S / 3600u);
        break;
    case 'e':
        fputs(node_amount_print(amount, &number), out);
        break;
    case 'r':
        put_role(out, value);
        break;
    default:
        put_value(out, type, value);
        return text + 2;
    }
    return text + 3;
}

/* One call.  *calldata becomes the call that it makes in turn, or empty. */
static bool put_call(FILE *out, struct td_bytes *calldata)
{
    _Alignas(max_align_t) uint8_t arguments[ROOM_BYTES], lists[ROOM_BYTES];
    uint8_t again[ROOM_BYTES];
    struct td_writer w;
    const struct td_bytes data = *calldata;
    const struct function *f = function_of(data);
    calldata->len = 0;
    if (f == NULL) {
        fputs("unknown function ", out);
        put_hex(out,
                td_bytes_of(data.ptr, data.len < L1_ABI_SELECTOR ? data.len : L1_ABI_SELECTOR));
        return false;
    }
    const struct l1_abi_type *inputs = f->entry->inputs;
    TD_ASSERT(inputs == NULL || inputs->size <= sizeof arguments);
    fprintf(out, "%.*s: ", (int)strcspn(f->entry->signature, "("), f->entry->signature);
    td_writer_init(&w, again, sizeof again);
    if (inputs == NULL || l1_abi_decode_call(f->entry, arguments, data, L1_ABI_ROOM(lists)))
        l1_abi_encode_call(&w, f->entry, arguments);
    /* Bytes that the words would not show must not pass unseen. */
    if (w.err != TD_OK || w.len != data.len || memcmp(again, data.ptr, data.len) != 0) {
        fputs("its arguments are malformed or too long", out);
        return false;
    }
    for (const char *text = f->text; *text != '\0';)
        if (*text == '$')
            text = put_argument(out, calldata, text, inputs, arguments);
        else
            fputc(*text++, out);
    return true;
}

bool node_l1_operation_describe(FILE *out, const struct td_wei *value, struct td_bytes calldata)
{
    char amount[NODE_AMOUNT_TEXT_BYTES];
    if (calldata.len == 0) {
        fprintf(out, "send %s, and call no function", node_amount_print(amount, value));
        return true;
    }
    if (!td_wei_is_zero(value))
        fprintf(out, "with %s, ", node_amount_print(amount, value));
    bool known = put_call(out, &calldata);
    while (calldata.len > 0) { /* each is shorter than the one that holds it */
        fputs(", then call its ", out);
        known = put_call(out, &calldata);
    }
    return known;
}
