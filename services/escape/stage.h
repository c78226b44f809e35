/* What an escape waits for, or does next.  It follows from one block of L1 and the goal alone, so a
 * kill or a reorg needs no case of its own.
 *
 *     wait until overdue ─▶ open a round ─▶ prove, settle ─▶ wait for finality ─▶ finalize ─▶
 * reached ▲                │ ╰── requests of the goal still wait */
#pragma once

#include "l1/calls/eras.h"

struct node_escape_goal {
    uint64_t requests; /* so many are consumed by finalized batches */
    uint64_t batches;  /* and so many are finalized, if that many are proven */
};

/* What L1 says. */
struct node_escape_facts {
    uint64_t now; /* its time */
    struct node_l1_exit chain;
    uint64_t proven_requests, final_requests; /* consumed by the proven, the finalized batches */
    uint64_t final_at; /* of the first batch that is proven and not finalized; 0: there is none */
};

enum node_escape_stage {
    NODE_ESCAPE_FROZEN,
    NODE_ESCAPE_NOT_OVERDUE,
    NODE_ESCAPE_OPEN,
    NODE_ESCAPE_PROVE,
    NODE_ESCAPE_NOT_FINAL,
    NODE_ESCAPE_FINALIZE,
    NODE_ESCAPE_REACHED,
};

enum node_escape_stage node_escape_stage_of(const struct node_escape_facts *f,
                                            const struct node_escape_goal *goal);

/* A word for programs: "frozen", "not_overdue", ... */
const char *node_escape_stage_name(enum node_escape_stage stage);
#define NODE_ESCAPE_TEXT_BYTES 256u
/* A line for people.  Returns `out`. */
const char *node_escape_stage_text(char out[NODE_ESCAPE_TEXT_BYTES], enum node_escape_stage stage,
                                   const struct node_escape_facts *f);

/* Brings *f, zeroed at first, to l1->head.  Errors as in l1/calls/eras.h; *f is unchanged then. */
TD_MUST_CHECK enum td_error node_escape_facts_read(struct node_escape_facts *f,
                                                   const struct node_l1_at *l1,
                                                   const struct exec_chain *chain);
