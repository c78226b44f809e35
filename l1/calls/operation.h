/* The calls of a timelock operation in words, for those who must approve or watch them. */
#pragma once

#include <stdio.h>

#include "base/core/types.h"

/* "setVersion(uint64,uint64)"; NULL unless the timelock of a deployment has a right to call such a
 * function. */
const char *node_l1_operation_signature(struct td_bytes calldata);

/* Write one line of ASCII without its end: the function's name and what it does with these
 * arguments, if the target is a contract of Tandem that has it.  `value` is the ether that goes
 * along.  Takes any bytes.  False: the line says that a function is unknown, or that its arguments
 * are not exactly their standard encoding, and the reader needs the calldata itself. */
bool node_l1_operation_describe(FILE *out, const struct td_wei *value, struct td_bytes calldata);
