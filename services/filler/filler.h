/* `tandem fill`: pays the recipients of fast transfers and withdrawals in advance, and is repaid by
 * the ordinary payment (docs/operate/filler.md).
 *
 *     source's log ─▶ terms ─▶ queue ─▶ stops, limit, simulation ─▶ file ─▶ fill ─▶ repayment
 *     ╰── source's thread ──╯           ╰───────────── destination's thread ─────────────────╯
 *
 * 1. Each chain has a thread, and the caller's thread has L1.  So a slow L1 delays no fill between
 *    chains, until its last reading is too old.
 * 2. A fill is on disk before it is signed, and counts against its offer's limit from then on
 *    (policy.h).  So the limits hold wherever the process is killed.
 * 3. A transaction is signed right after the decision for it, or never. */
#pragma once

#include "services/multichain/multichain.h"

/* As typed; NULL where left out.  The command's words are the URLs of the chains' nodes. */
struct node_filler_options {
    const char *l1, *sender, *contract, *offers, *failure_budget, *accept_operations, *listen;
    bool trust_nodes;
};

/* Runs until SIGINT or SIGTERM, and logs to `err`.  `cli` is loaded.  Returns an exit code
 * (common/exit_codes.h). */
int node_filler_run(const struct node_filler_options *options, const struct node_cli *cli,
                    FILE *err);
