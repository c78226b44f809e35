/* `tandem relay`: connects chains behind one bridge, and takes their transfers to the destination
 * (docs/use/chains.md).
 *
 *     on L1   create L2 bridges ─▶ introduce ─▶ announce;  relay each route's final transfers
 *     on L2   deliver what was relayed, or send it back after its deadline
 *
 * 1. The contracts say what is left to do.  The home holds only the signed transactions and, for
 *    each chain, the first batch that may have an unfinished transfer.
 * 2. Nothing is planned for a layer while a transaction of the account is open there, nor on L1
 *    before the chains have consumed its earlier requests.  So a process that is killed at any
 *    point neither loses nor repeats anything.
 * 3. A chain that does not answer, or a transfer that fails, holds up nothing else. */
#pragma once

#include "services/multichain/multichain.h"

#define NODE_RELAYER_CHAINS_MAX MULTICHAIN_CHAINS_MAX

/* As typed; NULL where left out.  The command's words are the URLs of the chains' nodes. */
struct node_relayer_options {
    const char *l1, *sender, *contract;
    const char *tokens, *max_gas, *max_fee, *daily_budget, *gather;
    const char *listen;
    bool once;
};

/* `cli` is loaded.  Runs until SIGINT or SIGTERM; with `once` until nothing can be done now.  Logs
 * to `err`.  Returns an exit code (common/exit_codes.h). */
int node_relayer_run(const struct node_relayer_options *options, const struct node_cli *cli,
                     FILE *err);
