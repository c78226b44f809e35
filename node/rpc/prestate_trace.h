/* go-ethereum's prestateTracer: the accounts and slots that one transaction touches, as they were
 * before it, or with `diff` what it changed of them.
 *
 * An account or slot is recorded when it is first named, which is before anything changes it.  The
 * sender, the recipient, the coinbase and the authorities are recorded before the run. */
#pragma once

#include "executor/tx.h"
#include "node/rpc/text.h"

struct node_prestate_options {
    bool diff, no_code, no_storage, with_empty;
};

struct node_prestate_entry;

struct node_prestate_trace {
    struct node_prestate_options options;
    struct td_arena *arena; /* for the entries */
    /* The state before the block or call: for code, and for accounts while *state is NULL. */
    const struct exec_reader *reader;
    struct exec_state *const *state;
    enum td_error err; /* the first of the arena or the reader */
    struct node_prestate_entry *accounts, *last;
};

/* Before `tx` runs; its authorities are recovered.  The tracer borrows *t, whose options, arena and
 * reader the caller has filled. */
struct exec_tracer node_prestate_trace_init(struct node_prestate_trace *t,
                                            struct exec_state *const *state,
                                            const struct exec_tx *tx,
                                            const struct td_addr *coinbase);
/* After the transaction and before the next one.  Look at t->err afterwards. */
void node_prestate_trace_put(struct node_text *out, struct node_prestate_trace *t);
