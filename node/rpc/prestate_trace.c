#include "node/rpc/prestate_trace.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"

enum opcode {
    OP_BALANCE = 0x31,
    OP_EXTCODESIZE = 0x3b,
    OP_EXTCODECOPY = 0x3c,
    OP_EXTCODEHASH = 0x3f,
    OP_SLOAD = 0x54,
    OP_SSTORE = 0x55,
    OP_CALL = 0xf1,
    OP_CALLCODE = 0xf2,
    OP_DELEGATECALL = 0xf4,
    OP_STATICCALL = 0xfa,
    OP_SELFDESTRUCT = 0xff,
};

/* An account or a slot: a node of a digital search tree, whose depth the key's bits bound whatever
 * keys a contract chooses, and of a list that starts at the tree's root. */
struct node_prestate_entry {
    struct node_prestate_entry *child[2], *next;
    struct exec_u256 key;
    struct exec_u256 value;                   /* of a slot */
    struct exec_account account;              /* the rest: of an account */
    struct node_prestate_entry *slots, *last; /* its own tree */
    bool created;
};

static void note(struct node_prestate_trace *t, enum td_error err)
{
    if (t->err == TD_OK)
        t->err = err;
}

/* The entry of `key`, *fresh if it was added; NULL without memory. */
static struct node_prestate_entry *find(struct node_prestate_trace *t,
                                        struct node_prestate_entry **root,
                                        struct node_prestate_entry **last,
                                        const struct exec_u256 *key, bool *fresh)
{
    struct node_prestate_entry **at = root;
    for (uint32_t bit = 0; *at != NULL && !exec_u256_eq(&(*at)->key, key); bit++)
        at = &(*at)->child[key->w[bit / 64u] >> bit % 64u & 1u];
    *fresh = false;
    if (*at != NULL)
        return *at;
    *at = TD_ARENA_NEW(t->arena, struct node_prestate_entry, 1);
    if (*at == NULL) {
        note(t, TD_E_NOSPACE);
        return NULL;
    }
    (*at)->key = *key;
    if (*last != NULL)
        (*last)->next = *at;
    *last = *at;
    *fresh = true;
    return *at;
}

static struct td_addr addr_of(const struct exec_u256 *word)
{
    uint8_t bytes[32];
    struct td_addr addr;
    exec_u256_to_be(bytes, word);
    memcpy(addr.b, bytes + sizeof bytes - TD_ADDR_BYTES, TD_ADDR_BYTES);
    return addr;
}

/* Not through exec_state_code, which would charge the run's memory meter. */
static struct td_bytes code_of(struct node_prestate_trace *t, const struct exec_account *account)
{
    struct td_bytes code = td_bytes_of(NULL, 0);
    if (account->code_bytes == 0)
        return code;
    for (uint32_t i = 0; *t->state != NULL && i < exec_state_code_count(*t->state); i++) {
        const struct exec_state_code *known = exec_state_code_at(*t->state, i);
        if (known->bytes.len > 0 && td_hash_eq(&known->hash, &account->code_hash))
            return known->bytes;
    }
    note(t, t->reader->code(t->reader->self, &account->code_hash, &code));
    return code;
}

/* ---- recording */

static struct node_prestate_entry *record_account(struct node_prestate_trace *t,
                                                  const struct td_addr *addr)
{
    struct exec_u256 key;
    bool fresh;
    exec_u256_from_be(&key, addr->b, TD_ADDR_BYTES);
    struct node_prestate_entry *e = find(t, &t->accounts, &t->last, &key, &fresh);
    if (fresh && *t->state != NULL)
        e->account = *exec_state_get(*t->state, addr);
    else if (fresh)
        note(t, t->reader->account(t->reader->self, addr, &e->account));
    return e;
}

/* With the account that it delegates to (EIP-7702). */
static void record_callee(struct node_prestate_trace *t, const struct td_addr *addr)
{
    const struct node_prestate_entry *e = record_account(t, addr);
    struct td_addr target;
    if (e == NULL)
        return;
    const struct exec_account *now =
        *t->state != NULL ? exec_state_get(*t->state, addr) : &e->account;
    if (now->code_bytes == EXEC_DELEGATION_BYTES && exec_code_delegation(&target, code_of(t, now)))
        (void)record_account(t, &target);
}

static void record_slot(struct node_prestate_trace *t, const struct td_addr *addr,
                        const struct exec_u256 *slot)
{
    struct node_prestate_entry *owner = record_account(t, addr);
    bool fresh;
    if (owner == NULL || t->options.no_storage)
        return;
    struct node_prestate_entry *e = find(t, &owner->slots, &owner->last, slot, &fresh);
    if (fresh)
        exec_state_peek(*t->state, addr, slot, &e->value);
}

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_prestate_trace *t = self;
    const uint8_t op = s->opcode;
    if (s->stack_count == 0)
        return;
    if (op == OP_SLOAD || op == OP_SSTORE) {
        record_slot(t, &s->to, s->stack_top);
    } else if (op == OP_BALANCE || op == OP_EXTCODESIZE || op == OP_EXTCODECOPY ||
               op == OP_EXTCODEHASH || op == OP_SELFDESTRUCT) {
        const struct td_addr addr = addr_of(s->stack_top);
        (void)record_account(t, &addr);
    } else if (s->stack_count > 1u && (op == OP_CALL || op == OP_CALLCODE ||
                                       op == OP_DELEGATECALL || op == OP_STATICCALL)) {
        const struct td_addr addr = addr_of(&s->stack_top[-1]);
        record_callee(t, &addr);
    }
}

/* A creation's address is known only here, and its account is still untouched. */
static void enter(void *self, const struct exec_message *msg)
{
    struct node_prestate_trace *t = self;
    if (msg->kind == EXEC_CREATE || msg->kind == EXEC_CREATE2) {
        struct node_prestate_entry *e = record_account(t, &msg->to);
        if (e != NULL)
            e->created = true;
    } else if (msg->depth == 0) {
        record_callee(t, &msg->to); /* the transaction may have just set its delegation */
    }
}

struct exec_tracer node_prestate_trace_init(struct node_prestate_trace *t,
                                            struct exec_state *const *state,
                                            const struct exec_tx *tx,
                                            const struct td_addr *coinbase)
{
    t->state = state;
    t->accounts = t->last = NULL;
    (void)record_account(t, &tx->sender);
    (void)record_account(t, coinbase);
    if (!tx->is_create)
        record_callee(t, &tx->to);
    for (uint32_t i = 0; i < tx->auth_count; i++)
        if (tx->auth[i].has_authority)
            (void)record_account(t, &tx->auth[i].authority);
    return (struct exec_tracer){.self = t, .step = step, .enter = enter};
}

/* ---- JSON */

static bool is_empty(const struct exec_account *a)
{
    return a->nonce == 0 && a->code_bytes == 0 && exec_u256_is_zero(&a->balance);
}

static void put_hex_key(struct node_text *out, const uint8_t *bytes, size_t len)
{
    char text[2u * 32u + 3u];
    TD_ASSERT(td_hex_encode(text, sizeof text, TD_HEX_PREFIXED, bytes, len) == TD_OK);
    node_text_key(out, text);
}

static struct exec_u256 slot_now(const struct node_prestate_trace *t, const struct td_addr *addr,
                                 const struct node_prestate_entry *slot)
{
    struct exec_u256 now;
    exec_state_peek(*t->state, addr, &slot->key, &now);
    return now;
}

static bool is_modified(const struct node_prestate_trace *t, const struct td_addr *addr,
                        const struct node_prestate_entry *e)
{
    const struct exec_account *now = exec_state_get(*t->state, addr);
    bool modified = now->nonce != e->account.nonce ||
                    !exec_u256_eq(&now->balance, &e->account.balance) ||
                    !td_hash_eq(&now->code_hash, &e->account.code_hash);
    for (const struct node_prestate_entry *s = e->slots; s != NULL && !modified; s = s->next) {
        const struct exec_u256 value = slot_now(t, addr, s);
        modified = !exec_u256_eq(&value, &s->value);
    }
    return modified;
}

/* A diff leaves out the slots that stayed the same, and zeros. */
static void put_storage(struct node_text *out, const struct node_prestate_trace *t,
                        const struct td_addr *addr, const struct node_prestate_entry *e, bool post)
{
    bool open = false;
    for (const struct node_prestate_entry *s = e->slots; s != NULL; s = s->next) {
        const struct exec_u256 now = slot_now(t, addr, s), *shown = post ? &now : &s->value;
        uint8_t key[32];
        if (t->options.diff && (exec_u256_eq(&now, &s->value) || exec_u256_is_zero(shown)))
            continue;
        if (!open) {
            node_text_key(out, "storage");
            node_text_open(out, '{');
        }
        open = true;
        exec_u256_to_be(key, &s->key);
        put_hex_key(out, key, sizeof key);
        node_text_word(out, shown);
    }
    if (open)
        node_text_close(out, '}');
}

/* The members of `a`; with `before`, those that differ from it. */
static void put_members(struct node_text *out, struct node_prestate_trace *t,
                        const struct exec_account *a, const struct exec_account *before)
{
    if (before == NULL || !exec_u256_eq(&a->balance, &before->balance)) {
        node_text_key(out, "balance");
        node_text_u256(out, &a->balance);
    }
    if (a->nonce != 0 && (before == NULL || a->nonce != before->nonce)) {
        node_text_key(out, "nonce");
        node_text_decimal(out, a->nonce);
    }
    if (td_hash_eq(&a->code_hash, before == NULL ? &EXEC_EMPTY_CODE_HASH : &before->code_hash))
        return;
    node_text_key(out, "codeHash");
    node_text_hex(out, a->code_hash.b, TD_HASH_BYTES);
    if (!t->options.no_code) {
        const struct td_bytes code = code_of(t, a);
        node_text_key(out, "code");
        node_text_hex(out, code.ptr, code.len);
    }
}

static void put_accounts(struct node_text *out, struct node_prestate_trace *t, bool post)
{
    node_text_open(out, '{');
    for (const struct node_prestate_entry *e = t->accounts; e != NULL && !out->failed;
         e = e->next) {
        const struct td_addr addr = addr_of(&e->key);
        const struct exec_account *now = exec_state_get(*t->state, &addr);
        const bool absent =
            post ? e->created && is_empty(now) : is_empty(&e->account) && !t->options.with_empty;
        if (absent || (t->options.diff && !is_modified(t, &addr, e)))
            continue;
        put_hex_key(out, addr.b, TD_ADDR_BYTES);
        node_text_open(out, '{');
        put_members(out, t, post ? now : &e->account, post ? &e->account : NULL);
        put_storage(out, t, &addr, e, post);
        node_text_close(out, '}');
    }
    node_text_close(out, '}');
}

void node_prestate_trace_put(struct node_text *out, struct node_prestate_trace *t)
{
    if (!t->options.diff) {
        put_accounts(out, t, false);
        return;
    }
    node_text_open(out, '{');
    node_text_key(out, "post");
    put_accounts(out, t, true);
    node_text_key(out, "pre");
    put_accounts(out, t, false);
    node_text_close(out, '}');
}
