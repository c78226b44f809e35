/* Why a frame failed, in go-ethereum's words, on which clients match.
 *
 * The executor's status is part of a stored receipt and tells fewer cases apart.  The rest is read
 * from the stopped frame, so no instruction has to be traced for it. */
#pragma once

#include "executor/evm.h"

#define NODE_FAILURE_TEXT_BYTES 112u
#define NODE_FAILURE_CAUSE_BYTES 40u

/* When zeroed, nothing has failed. */
struct node_failure {
    enum exec_status status;
    char text[NODE_FAILURE_TEXT_BYTES];
};

/* Fills *out from the arguments of a tracer's `leave`, and only during that call.  The protocol
 * version is upgrades + 1. */
void node_failure_init(struct node_failure *out, const struct exec_message *msg,
                       const struct exec_outcome *outcome, uint32_t upgrades);
/* Returns the text for `status`, which lives as long as *f.  A transaction may fail otherwise than
 * its top frame, and then gets the executor's text. */
const char *node_failure_text(const struct node_failure *f, enum exec_status status);
/* Tells whether go-ethereum counts that text as an instruction's lack of gas. */
bool node_failure_is_out_of_gas(const char *text);

/* Writes the cause and address of a program's bad access in brackets, after a space; else nothing.
 */
void node_failure_cause(char out[NODE_FAILURE_CAUSE_BYTES], const struct exec_halt *halt);
