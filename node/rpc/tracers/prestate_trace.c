#include "node/rpc/tracers/prestate_trace.h"

#include "node/rpc/tracers/trace_opcode.h"

/* An account or a slot. */
struct node_prestate_entry {
    struct node_trace_entry entry;
    struct exec_u256 value;      /* of a slot */
    struct exec_account account; /* the rest: of an account */
    struct node_trace_map slots;
    bool created, destroyed; /* in this transaction, even if that was reverted */
};

static const struct node_prestate_entry *first(const struct node_trace_map *map)
{
    return (const struct node_prestate_entry *)map->first;
}

static const struct node_prestate_entry *next(const struct node_prestate_entry *e)
{
    return (const struct node_prestate_entry *)e->entry.next;
}

static struct td_addr addr_of(const struct exec_u256 *word)
{
    struct td_addr addr;
    exec_addr_of_word(&addr, word);
    return addr;
}

/* ---- recording */

static struct node_prestate_entry *record_account(struct node_prestate_trace *t,
                                                  const struct td_addr *addr)
{
    struct exec_u256 key;
    bool fresh;
    exec_u256_from_be(&key, addr->b, TD_ADDR_BYTES);
    struct node_prestate_entry *e =
        node_trace_map_get(&t->accounts, t->run->c, &key, sizeof *e, &fresh);
    if (fresh && *t->run->state != NULL)
        e->account = *exec_state_get(*t->run->state, addr);
    else if (fresh)
        node_rpc_fail_error(
            t->run->c, t->run->before.account(t->run->before.self, addr, &e->account), "trace");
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
        *t->run->state != NULL ? exec_state_get(*t->run->state, addr) : &e->account;
    if (now->code_bytes == EXEC_DELEGATION_BYTES &&
        exec_code_delegation(&target, node_trace_code(t->run, now)))
        (void)record_account(t, &target);
}

static void record_slot(struct node_prestate_trace *t, const struct td_addr *addr,
                        const struct exec_u256 *slot)
{
    struct node_prestate_entry *owner = record_account(t, addr);
    bool fresh;
    if (owner == NULL || t->options.no_storage)
        return;
    struct node_prestate_entry *e =
        node_trace_map_get(&owner->slots, t->run->c, slot, sizeof *e, &fresh);
    if (fresh)
        exec_state_peek(*t->run->state, addr, slot, &e->value);
}

static void step(void *self, const struct exec_trace_step *s)
{
    struct node_prestate_trace *t = self;
    const uint8_t op = s->opcode;
    struct td_addr addr;
    struct node_step_charge charge;
    const bool names_slot = op == EXEC_OP_SLOAD || op == EXEC_OP_SSTORE;
    if (!names_slot && !node_step_account(s, &addr))
        return;
    node_step_charge(&charge, s, t->run->upgrades, t->run);
    if (charge.error[0] != '\0')
        return;
    if (names_slot)
        record_slot(t, &s->to, s->stack_top);
    else if (node_opcode_is_call(op))
        record_callee(t, &addr);
    else
        (void)record_account(t, &addr);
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

static void destroy(void *self, const struct exec_message *msg, const struct td_addr *heir,
                    const struct exec_u256 *balance)
{
    struct node_prestate_entry *e = record_account(self, &msg->to);
    (void)heir, (void)balance;
    if (e != NULL)
        e->destroyed = e->created; /* EIP-6780 */
}

struct exec_tracer node_prestate_trace_begin(void *self, const struct node_trace_run *run)
{
    struct node_prestate_trace *t = self;
    const struct exec_tx *tx = run->tx;
    t->run = run;
    t->accounts = (struct node_trace_map){0};
    (void)record_account(t, &tx->sender);
    (void)record_account(t, &run->coinbase);
    if (!tx->is_create)
        record_callee(t, &tx->to);
    for (uint32_t i = 0; i < tx->auth_count; i++)
        if (tx->auth[i].has_authority)
            (void)record_account(t, &tx->auth[i].authority);
    return (struct exec_tracer){.self = t, .step = step, .enter = enter, .destroy = destroy};
}

/* ---- JSON */

static bool is_empty(const struct exec_account *a)
{
    return a->nonce == 0 && a->code_bytes == 0 && exec_u256_is_zero(&a->balance);
}

static struct exec_u256 slot_now(const struct node_prestate_trace *t, const struct td_addr *addr,
                                 const struct node_prestate_entry *slot)
{
    struct exec_u256 now;
    exec_state_peek(*t->run->state, addr, &slot->entry.key, &now);
    return now;
}

static bool is_modified(const struct node_prestate_trace *t, const struct td_addr *addr,
                        const struct node_prestate_entry *e)
{
    const struct exec_account *now = exec_state_get(*t->run->state, addr);
    bool modified = now->nonce != e->account.nonce ||
                    !exec_u256_eq(&now->balance, &e->account.balance) ||
                    !td_hash_eq(&now->code_hash, &e->account.code_hash);
    for (const struct node_prestate_entry *s = first(&e->slots); s != NULL && !modified;
         s = next(s)) {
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
    for (const struct node_prestate_entry *s = first(&e->slots); s != NULL; s = next(s)) {
        const struct exec_u256 now = slot_now(t, addr, s), *shown = post ? &now : &s->value;
        if (t->options.diff && (exec_u256_eq(&now, &s->value) || exec_u256_is_zero(shown)))
            continue;
        if (!open) {
            node_text_key(out, "storage");
            node_text_open(out, '{');
        }
        open = true;
        node_trace_put_key(out, &s->entry.key, 32);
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
        const struct td_bytes code = node_trace_code(t->run, a);
        node_text_key(out, "code");
        node_text_hex(out, code.ptr, code.len);
    }
}

static void put_accounts(struct node_text *out, struct node_prestate_trace *t, bool post)
{
    node_text_open(out, '{');
    for (const struct node_prestate_entry *e = first(&t->accounts); e != NULL && !out->failed;
         e = next(e)) {
        const struct td_addr addr = addr_of(&e->entry.key);
        const struct exec_account *now = exec_state_get(*t->run->state, &addr);
        /* go-ethereum gives an account that does not exist the code hash 0, and calls that a
         * change. */
        const bool missing = post && is_empty(now);
        const bool hidden =
            post ? e->destroyed && is_empty(now) : is_empty(&e->account) && !t->options.with_empty;
        if (hidden || (t->options.diff && !missing && !is_modified(t, &addr, e)))
            continue;
        node_trace_put_key(out, &e->entry.key, TD_ADDR_BYTES);
        node_text_open(out, '{');
        put_members(out, t, post ? now : &e->account, post ? &e->account : NULL);
        if (missing && e->account.code_bytes == 0)
            node_text_put_hex(out, "codeHash", &(struct td_hash){{0}}, TD_HASH_BYTES);
        put_storage(out, t, &addr, e, post);
        node_text_close(out, '}');
    }
    node_text_close(out, '}');
}

void node_prestate_trace_end(void *self, const struct node_trace_run *run)
{
    struct node_prestate_trace *t = self;
    struct node_text *out = run->out;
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

/* ---- Parity's stateDiff */

enum form { QUANTITY, WORD, BYTES };

/* A value before and after; `exists` is its account's. */
struct change {
    bool exists[2];
    enum form form;
    struct exec_u256 number[2];
    struct td_bytes bytes[2];
};

static void put_side(struct node_text *out, const char *name, const struct change *c, size_t side)
{
    node_text_key(out, name);
    if (c->form == QUANTITY)
        node_text_u256(out, &c->number[side]);
    else if (c->form == WORD)
        node_text_word(out, &c->number[side]);
    else
        node_text_hex(out, c->bytes[side].ptr, c->bytes[side].len);
}

static void put_change(struct node_text *out, struct change *c, enum form form,
                       struct exec_u256 from, struct exec_u256 to)
{
    c->form = form;
    c->number[0] = from;
    c->number[1] = to;
    if (c->exists[0] != c->exists[1]) {
        node_text_open(out, '{');
        put_side(out, c->exists[1] ? "+" : "-", c, c->exists[1]);
        node_text_close(out, '}');
    } else if (exec_u256_eq(&from, &to)) {
        node_text_cstring(out, "=");
    } else {
        node_text_raw(out, "{\"*\":{");
        put_side(out, "from", c, 0);
        put_side(out, "to", c, 1);
        node_text_raw(out, "}}");
    }
}

void node_prestate_trace_put_state_diff(struct node_text *out, const struct node_prestate_trace *t)
{
    node_text_open(out, '{');
    for (const struct node_prestate_entry *e = first(&t->accounts); e != NULL; e = next(e)) {
        const struct td_addr addr = addr_of(&e->entry.key);
        const struct exec_account *was = &e->account, *now = exec_state_get(*t->run->state, &addr);
        if (!is_modified(t, &addr, e))
            continue;
        struct change c = {.exists = {!is_empty(was), !is_empty(now)},
                           .bytes = {node_trace_code(t->run, was), node_trace_code(t->run, now)}};
        struct exec_u256 hashes[2];
        exec_u256_from_be(&hashes[0], was->code_hash.b, TD_HASH_BYTES);
        exec_u256_from_be(&hashes[1], now->code_hash.b, TD_HASH_BYTES);
        node_trace_put_key(out, &e->entry.key, TD_ADDR_BYTES);
        node_text_raw(out, "{\"balance\":");
        put_change(out, &c, QUANTITY, was->balance, now->balance);
        node_text_key(out, "code");
        put_change(out, &c, BYTES, hashes[0], hashes[1]);
        node_text_key(out, "nonce");
        put_change(out, &c, QUANTITY, exec_u256_of(was->nonce), exec_u256_of(now->nonce));
        node_text_raw(out, ",\"storage\":{");
        for (const struct node_prestate_entry *s = first(&e->slots); s != NULL; s = next(s)) {
            const struct exec_u256 value = slot_now(t, &addr, s);
            if (exec_u256_eq(&value, &s->value))
                continue;
            node_trace_put_key(out, &s->entry.key, 32);
            put_change(out, &c, WORD, s->value, value);
        }
        node_text_raw(out, "}}");
    }
    node_text_close(out, '}');
}
