/* The accounts of a genesis file, in geth's `alloc` format: every field is optional, an address may
 * lack its 0x, and balance and nonce may be decimal or hex. */
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/mem.h"
#include "chain/genesis/genesis_internal.h"
#include "chain/genesis/reader.h"
#include "common/config/typed.h"
#include "executor/system.h"

/* The shortest text of an account, "ADDRESS":{}, and of a slot, "0x1":"0x1". */
#define ACCOUNT_TEXT_MIN 45u
#define SLOT_TEXT_MIN 11u
#define WORD_DIGITS 64u

static uint32_t room_for(uint64_t bytes, uint32_t each)
{
    return bytes / each < NODE_GENESIS_LEAVES_MAX ? (uint32_t)(bytes / each) + 1u
                                                  : NODE_GENESIS_LEAVES_MAX;
}

bool node_read_alloc_begin(struct node_reader *r, uint64_t bytes)
{
    struct node_genesis *g = r->g;
    r->accounts_max = room_for(bytes, ACCOUNT_TEXT_MIN);
    r->slots_max = room_for(bytes, SLOT_TEXT_MIN);
    /* Behind both lists come the codes, and the findings of a file that loads. */
    if (td_mem_arena_new(&g->arena, r->accounts_max * sizeof *g->accounts +
                                        r->slots_max * sizeof *r->slots + (size_t)(bytes / 2u) +
                                        sizeof *r->report + 4096u) != TD_OK)
        return false;
    /* td_arena_get does not touch what it hands out. */
    g->accounts = td_arena_get(&g->arena, r->accounts_max * sizeof *g->accounts, 16);
    r->slots = td_arena_get(&g->arena, r->slots_max * sizeof *r->slots, 16);
    return true;
}

static bool has_room(struct node_reader *r, uint32_t used, uint32_t most)
{
    if (used < most && r->g->account_count + r->slot_count < NODE_GENESIS_LEAVES_MAX)
        return true;
    if (r->scan.err == TD_OK)
        snprintf(r->scan.error, sizeof r->scan.error, "alloc: more than %u accounts and slots",
                 NODE_GENESIS_LEAVES_MAX);
    r->scan.err = TD_E_LIMIT;
    return false;
}

/* ---- storage */

/* "0x" and hex digits, or exactly 64 of them without it. */
static bool parse_word(struct exec_u256 *out, const char *text)
{
    char prefixed[2u + WORD_DIGITS + 1u];
    struct td_wei word;
    if (strncmp(text, "0x", 2) != 0) {
        if (strlen(text) != WORD_DIGITS)
            return false;
        snprintf(prefixed, sizeof prefixed, "0x%.64s", text);
        text = prefixed;
    }
    const bool good = node_amount_parse(&word, text) == NULL;
    memcpy(out->w, word.limb, sizeof out->w);
    return good;
}

static int by_slot(const void *a, const void *b)
{
    const struct node_genesis_slot *x = a, *y = b;
    return exec_u256_cmp(&x->slot, &y->slot);
}

/* Sort, and leave out slots that hold zero: they are the same as none. */
static void order_slots(struct node_reader *r, const char *path, struct node_genesis_account *a)
{
    uint32_t kept = 0;
    qsort(a->slots, a->slot_count, sizeof *a->slots, by_slot);
    for (uint32_t i = 1; i < a->slot_count; i++)
        if (exec_u256_eq(&a->slots[i - 1u].slot, &a->slots[i].slot))
            node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: one slot is listed twice", path);
    for (uint32_t i = 0; i < a->slot_count; i++)
        if (!exec_u256_is_zero(&a->slots[i].value))
            a->slots[kept++] = a->slots[i];
    r->slot_count -= a->slot_count - kept;
    a->slot_count = kept;
}

static void read_storage(struct node_reader *r, const char *path, struct node_genesis_account *a)
{
    a->slots = r->slots + r->slot_count;
    for (bool first = true; node_scan_member(&r->scan, &first);) {
        struct node_genesis_slot s;
        const enum node_token token = node_scan_value(&r->scan);
        if (token == NODE_TOKEN_BROKEN)
            return;
        if (token != NODE_TOKEN_STRING || !parse_word(&s.slot, r->scan.key) ||
            !parse_word(&s.value, r->scan.text)) {
            node_genesis_refuse(
                r->report, TD_E_MALFORMED,
                "%s.%.66s: slot and value are hex of at most 256 bits, like \"0x1f\"", path,
                r->scan.key);
            node_scan_skip(&r->scan, token);
        } else if (has_room(r, r->slot_count, r->slots_max)) {
            a->slots[a->slot_count++] = s;
            r->slot_count++;
        }
    }
    order_slots(r, path, a);
}

/* ---- accounts */

static void read_code(struct node_reader *r, const char *path, struct node_genesis_account *a)
{
    const size_t len = strlen(r->scan.text);
    if (len <= 2u && (len == 0 || strcmp(r->scan.text, "0x") == 0))
        return;
    uint8_t *code = td_arena_get(&r->g->arena, len / 2u, 1);
    if (len == sizeof r->scan.text - 1u)
        node_genesis_refuse(r->report, TD_E_RANGE, "%s: %s", path,
                            exec_genesis_text(EXEC_GENESIS_CODE));
    else if (code == NULL || td_hex_decode(code, len / 2u, &a->code.len, TD_HEX_PREFIXED,
                                           r->scan.text, len) != TD_OK)
        node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: not bytes like \"0x60ff\"", path);
    else
        a->code.ptr = code;
}

static void read_nonce(struct node_reader *r, const char *path, struct node_genesis_account *a)
{
    struct td_wei nonce;
    const char *text = r->scan.text;
    if (strncmp(text, "0x", 2) == 0 && node_amount_parse(&nonce, text) == NULL)
        td_wei_print(r->scan.text, &nonce);
    (void)node_check_number(r->report, path, text, 0, INT64_MAX, &a->nonce);
}

static void read_balance(struct node_reader *r, const char *path, struct node_genesis_account *a)
{
    struct td_wei wei;
    const char *text = r->scan.text;
    if (!node_check_amount(r->report, path, text, &a->balance))
        return;
    memcpy(wei.limb, a->balance.w, sizeof wei.limb);
    /* One wei is how other clients' files keep an account from being empty. */
    if (node_amount_is_bare_dust(&wei, text) && wei.limb[0] > 1u)
        node_genesis_note(r->report, NODE_FINDING_WARNING,
                          "%s: %.20s without a unit is wei; ether is written \"%.20sether\"", path,
                          text, text);
}

/* Files of geth and Besu have these beside an account's state. */
static bool is_annotation(const char *key)
{
    return strcmp(key, "secretKey") == 0 || strcmp(key, "privateKey") == 0 ||
           strcmp(key, "comment") == 0;
}

static void read_fields(struct node_reader *r, const char *prefix, struct node_genesis_account *a)
{
    enum { BALANCE, NONCE, CODE, STORAGE, FIELDS };
    static const char *const KEYS[FIELDS] = {"balance", "nonce", "code", "storage"};
    char path[NODE_PATH_TEXT_BYTES];
    uint32_t seen = 0;
    for (bool first = true; node_scan_member(&r->scan, &first);) {
        if (is_annotation(r->scan.key)) {
            node_scan_skip(&r->scan, node_scan_value(&r->scan));
            continue;
        }
        const uint32_t i = node_read_key(r, path, prefix, KEYS, FIELDS, &seen);
        const enum node_token token = i < FIELDS ? node_scan_value(&r->scan) : NODE_TOKEN_NULL;
        const bool scalar = token == NODE_TOKEN_STRING || token == NODE_TOKEN_INTEGER;
        if (i == BALANCE && scalar) {
            read_balance(r, path, a);
        } else if (i == NONCE && scalar) {
            read_nonce(r, path, a);
        } else if (i == CODE && token == NODE_TOKEN_STRING) {
            read_code(r, path, a);
        } else if (i == STORAGE && token == NODE_TOKEN_OBJECT) {
            read_storage(r, path, a);
        } else if (token != NODE_TOKEN_NULL && token != NODE_TOKEN_BROKEN) {
            node_genesis_refuse(r->report, TD_E_MALFORMED, "%s: not %s", path,
                                i == STORAGE ? "an object"
                                : i == CODE  ? "a string"
                                             : "a whole number or a string");
            node_scan_skip(&r->scan, token);
        }
    }
}

static void read_account(struct node_reader *r)
{
    char prefix[64] = "alloc.", address[64] = "0x";
    struct node_genesis_account a = {.nonce = 0};
    const uint64_t before = r->report->count[NODE_FINDING_INVALID];
    strncat(prefix, r->scan.key, 50);
    strncat(address, r->scan.key + (strncmp(r->scan.key, "0x", 2) == 0 ? 2 : 0), 50);
    const bool named = node_check_address(r->report, prefix, address, &a.addr);
    if (node_read_kind(r, prefix, NODE_TOKEN_OBJECT))
        read_fields(r, prefix, &a);
    if (r->scan.err != TD_OK || !named)
        return;
    const struct exec_account account = {.nonce = a.nonce, .code_bytes = (uint32_t)a.code.len};
    const enum exec_genesis verdict = exec_genesis_account(&account, a.code, a.slot_count > 0);
    if (verdict != EXEC_GENESIS_OK && r->report->count[NODE_FINDING_INVALID] == before)
        node_genesis_refuse(r->report, TD_E_RANGE, "%s: %s", prefix, exec_genesis_text(verdict));
    /* A file for Prague or later lists it, since geth does not add it. */
    if (td_addr_eq(&a.addr, &EXEC_HISTORY_ADDRESS) && exec_u256_is_zero(&a.balance) &&
        a.slot_count == 0) {
        node_genesis_note(r->report, NODE_FINDING_WARNING,
                          "%s: is ignored, since the node adds its own contract of EIP-2935",
                          prefix);
        return;
    }
    if (node_genesis_is_system(&a.addr))
        node_genesis_refuse(r->report, TD_E_RANGE,
                            "%s: the system writes this account itself: leave it out", prefix);
    if (has_room(r, r->g->account_count, r->accounts_max))
        r->g->accounts[r->g->account_count++] = a;
}

static int by_addr(const void *a, const void *b)
{
    const struct node_genesis_account *x = a, *y = b;
    return td_addr_cmp(&x->addr, &y->addr);
}

/* As in every file that Tandem has written.  Sorting would be an eighth of the reading. */
static bool is_ascending(const struct node_genesis *g)
{
    for (uint32_t i = 1; i < g->account_count; i++)
        if (by_addr(&g->accounts[i - 1u], &g->accounts[i]) >= 0)
            return false;
    return true;
}

void node_read_alloc(struct node_reader *r)
{
    struct node_genesis *g = r->g;
    char text[TD_ADDR_TEXT_BYTES];
    if (!node_read_kind(r, "alloc", NODE_TOKEN_OBJECT))
        return;
    for (bool first = true; node_scan_member(&r->scan, &first);)
        read_account(r);
    if (is_ascending(g))
        return;
    qsort(g->accounts, g->account_count, sizeof *g->accounts, by_addr);
    for (uint32_t i = 1; i < g->account_count; i++) {
        if (!td_addr_eq(&g->accounts[i - 1u].addr, &g->accounts[i].addr))
            continue;
        td_addr_print(text, &g->accounts[i].addr);
        node_genesis_refuse(r->report, TD_E_MALFORMED, "alloc.%s: is listed twice", text);
    }
}
