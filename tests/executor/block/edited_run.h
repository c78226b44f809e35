/* A copy of the bed's run that a test edits, and gives both to the native program and to the guest
 * that TD_GUEST names.  The two must always agree. */
#pragma once

#include "tests/executor/block/bed_v2.h"

enum run_form { RUN_ARCHIVED, RUN_REWRITTEN, RUN_BATCHED };

extern struct edited_run {
    uint32_t *words;
    size_t count;
    struct exec_statement stated; /* by the last edited_run_accepted that returned true */
} edited;

/* Opens the bed on a chain of this version, whose blocks bed_block then runs in every form. */
void edited_run_open(uint32_t version);
void edited_run_close(void);

/* Starts again from the bed's run. */
void edited_run_take(enum run_form form);
bool edited_run_accepted(void);
/* Returns whether it is accepted, and with the bed's statement. */
bool edited_run_holds(void);

/* Each returns an index of a word of one block: its first part, the word after the block, and its
 * first hint for a signature. */
size_t edited_run_parts(uint32_t block);
size_t edited_run_end(uint32_t block);
size_t edited_run_hints(uint32_t block);
/* Replaces `removed` words among a block's parts with `count` others, and mends the totals. */
void edited_run_splice(uint32_t block, size_t at, size_t removed, const uint32_t *words,
                       size_t count);
