/* One run of a command that acts on a chain's contracts: the chain and the account, questions to
 * both layers, reports, and transactions that survive an interruption.  A function that returns
 * bool has, when it returns false, complained and set s->code; the command then ends. */
#pragma once

#include <jansson.h>

#include "base/core/hex.h"
#include "cli/session/unsigned.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "executor/inbox.h"
#include "l1/calls/calls.h"
#include "l1/format/values.h"
#include "services/txmgr/txmgr.h"

/* An entry's data, and a claim's proof around it. */
#define SESSION_CALLDATA_BYTES (EXEC_INBOX_DATA_BYTES_MAX + 2048u)
#define SESSION_LINE_BYTES L1_LINE_BYTES

/* As typed; NULL where left out.  A command may make this the first member of its own options. */
struct session_options {
    const char *l1, *rpc, *contract, *sender, *again;
    bool no_wait, trust_nodes, trust_recipient;
    bool pays; /* never typed: a repeat would pay once more, so the command has --again */
    struct l1_unsigned cold; /* as the flags fill it */
};

struct l1_session {
    const struct session_options *o;
    const struct node_cli *cli;
    FILE *out, *err;
    int code;
    json_t *result;

    struct l1_rpc *l1, *l2;
    uint64_t chain_id;
    bool development; /* by the home's genesis */
    struct td_addr chain;
    struct td_addr contract; /* the bridge; zero where session_need_contract fails */
    uint64_t l2_max_cost;    /* wei that the gas of a transaction on L2 may cost; 0: any */
    struct td_secp_key secret;
    struct td_addr account;
    struct l1_unsigned cold; /* if in use, `account` is its account, and there is no secret */

    char journal[NODE_PATH_BYTES]; /* the file that holds `run` while the command is unfinished */
    char run[17];                  /* names this command's transactions in the outbox */
    int journal_lock;              /* a descriptor of `journal`; -1: none */
    bool ended;                    /* `journal` goes once the result has been written */
    struct l1_waiting waiting;

    uint8_t calldata[SESSION_CALLDATA_BYTES]; /* of the transaction being sent */
};

/* Connect, find the chain, call `run` and print its result.  Without `with_key`, s->account is
 * zero until session_load_key.  Returns the exit code. */
int session_run(bool (*run)(struct l1_session *s), bool with_key,
                const struct session_options *options, const struct node_cli *cli, FILE *out,
                FILE *err);
bool session_load_key(struct l1_session *s);

/* ---- report.c */

/* Always false. */
__attribute__((format(printf, 3, 4))) bool session_fail(struct l1_session *s, int code,
                                                        const char *format, ...);
/* A contract's error by name, with what to do.  Always false. */
bool session_refused(struct l1_session *s, const char *what, const uint8_t reason[L1_REVERT_BYTES]);
/* A line of progress. */
__attribute__((format(printf, 2, 3))) void session_say(struct l1_session *s, const char *format,
                                                       ...);
/* As l1_wait, on s->err. */
__attribute__((format(printf, 2, 3))) uint64_t session_wait(struct l1_session *s,
                                                            const char *format, ...);

/* ---- session.c: questions.  An endpoint that does not answer is waited for, within limits. */

/* False: `rpc` has failed for too long.  True: it was waited for, so ask again. */
bool session_retry(struct l1_session *s, struct l1_rpc *rpc);
/* Call a view at the block `tag`.  *answered is false if it reverts or its result does not decode.
 */
bool session_try_call(struct l1_session *s, struct l1_rpc *rpc, enum l1_tag tag,
                      const struct td_addr *to, struct l1_view view, bool *answered);
/* At the newest block; anything but an answer is a failure. */
bool session_call(struct l1_session *s, struct l1_rpc *rpc, const struct td_addr *to,
                  struct l1_view view);
bool session_balance(struct l1_session *s, struct l1_rpc *rpc, struct td_wei *out);

/* A method of the L2 node.  *result, which the caller releases, is NULL for JSON's null.  If
 * `refusal` is given, an error of the method is no failure: its message is there, else "". */
__attribute__((format(printf, 5, 6))) bool session_ask(struct l1_session *s, json_t **result,
                                                       char refusal[SESSION_LINE_BYTES],
                                                       const char *method, const char *params, ...);
/* Whether the L2 node answers now.  False with s->code set: it serves another chain. */
bool session_has_node(struct l1_session *s);
/* The same as a demand. */
bool session_need_node(struct l1_session *s);

/* Whether the word of the node at `url` counts, as it does on loopback.  NULL: the home's. */
bool session_trusts(const struct l1_session *s, const char *url);

/* `text` is the value of --max-fee, or NULL for its default. */
bool session_max_fee(struct l1_session *s, const char *text, struct td_wei *out);
/* A node names the price of its gas, so that fee bounds it, unless it is trusted and no fee is
 * given. */
bool session_limit_gas(struct l1_session *s, const char *text, bool is_trusted);

/* Always false. */
bool session_bad_answer(struct l1_session *s, const char *method);

/* An address option; *out is the sender's own where `text` is NULL. */
bool session_address_option(struct l1_session *s, const char *name, const char *text,
                            struct td_addr *out);

/* ---- send.c: transactions that survive an interruption */

struct session_step {
    const char *name; /* unique in the command, at most 40 bytes */
    bool on_l2;
    bool preparatory; /* a later step follows in nonce order: a block suffices, confirmed or not */
    struct l1_call call;
    /* Of a payment that a cold account can make: an event of call.to, whose last topic is the
     * account and whose data is `amount`, unless that is zero. */
    const struct l1_abi_entry *event;
    struct td_wei amount;
    /* Results. */
    bool refused;
    uint8_t reason[L1_REVERT_BYTES];
    struct td_hash tx;
    uint64_t block;
};

/* Continue the unfinished command that has this description, or begin one.  --again replaces
 * the run that has sent its hash.  It fails while another process runs that command.  For a cold
 * account's payment it is session_check_written. */
__attribute__((format(printf, 2, 3))) bool session_begin(struct l1_session *s, const char *format,
                                                         ...);
/* Without --again, it fails if the unfinished command "PAYMENT SUFFIX" has sent its payment, which
 * this one would repeat by another way.  `how` follows "a run". */
bool session_check_other_way(struct l1_session *s, const char *payment, const char *suffix,
                             const char *how);
/* Nothing is left to continue, once the result has been reported. */
void session_end(struct l1_session *s);
/* Releases the journal, after the last output. */
void session_close_journal(struct l1_session *s);
/* Before several steps on L1: whether the account has `value`, and the gas for as much work as
 * filling `slots` storage slots at the present price.  True also if L1 does not say. */
bool session_afford(struct l1_session *s, struct td_wei value, uint32_t slots);
/* Whether an earlier run has signed the step; its preconditions then need not hold any more.  A
 * call that it has stored and not signed is dropped. */
bool session_started(struct l1_session *s, const struct session_step *step, bool *started);
/* Send it, unless that has happened, and wait.  A refusal by the contract is no failure.  For a
 * cold account the call is only noted; unless it is preparatory, that ends the command, with false
 * and without an error. */
bool session_try(struct l1_session *s, struct session_step *step);
/* The same where a refusal ends the command. */
bool session_send(struct l1_session *s, struct session_step *step);

/* ---- written.c: for send.c, which has set s->journal */

/* False if an earlier run has written this payment, unless --again names that: with an error while
 * L1 does not have it, and else without. */
bool session_check_written(struct l1_session *s);
bool session_note_written(struct l1_session *s, const struct session_step *step);

/* Fails unless the chain has a bridge, and with it all contracts of protocol version 2.  With
 * those of release 0.1, s->contract is zero. */
bool session_need_contract(struct l1_session *s);
/* Calls a getter of an address on L1.  *out is zero if `to` is zero, or lacks the getter. */
bool session_read_address(struct l1_session *s, const struct td_addr *to,
                          struct l1_view (*getter)(struct td_addr *out), struct td_addr *out);
