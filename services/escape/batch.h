/* The batch of an escape round, executed on a copy of a home's state.
 *
 *     FOLDER/chain.db   the copy: at the parent batch, and afterwards at the end of the escape
 * batch FOLDER/l1         its archive, with what provers need
 *
 * The home's own database is only read, so its node may run, and a round that is cancelled costs it
 * nothing.  The next round continues the copy. */
#pragma once

#include "executor/escape.h"
#include "home/options.h"
#include "l1/era/copy.h"

/* Pointers are borrowed. */
struct node_escape_place {
    const struct node_genesis *genesis;
    const struct node_config *config;
    const struct td_log *log;
    const _Atomic bool *stop;       /* may be NULL */
    char database[NODE_PATH_BYTES]; /* the home's */
    char kept[NODE_PATH_BYTES];     /* the home's archive */
    char folder[NODE_PATH_BYTES];
};

void node_escape_archive(char out[NODE_PATH_BYTES], const struct node_escape_place *p);

/* Batch `number` as that round must give it, after the batches and with the entries that L1 has.
 * One that is there already is not executed again.  TD_E_BUSY: L1 does not answer; try again. */
TD_MUST_CHECK enum td_error node_escape_batch(struct node_archive_batch *out,
                                              const struct node_escape_place *p,
                                              const struct node_l1_at *l1, uint64_t number,
                                              const struct exec_round *round,
                                              struct store_error *error);
