/* The frame of a daemon that sends from one account on L1 and on several chains behind one bridge,
 * as `tandem relay` and `tandem fill` do: options, connections, which chain a node serves, the log
 * of what stops work, and signals.
 *
 * Functions that return int return an exit code (common/exit_codes.h), and have printed the reason
 * of a failure.  What can pass by itself is no failure, but an error of its layer. */
#pragma once

#include "base/host/log.h"
#include "services/multichain/layer.h"

#define MULTICHAIN_CHAINS_MAX 16u

/* Static strings. */
struct multichain_kind {
    const char *name;    /* "relayer", in texts and in the names of metrics */
    const char *command; /* "relay", which is also its module in the log and its folder in HOME */
    enum l1_role role;
    const char *starts, *waits, *continues; /* messages of the log */
    uint16_t waits_code;
    const char *waits_hint;
};

/* The owner zeroes it, calls multichain_init, and points `chains` to zeroed layers. */
struct multichain {
    const struct multichain_kind *kind;
    const struct node_cli *cli; /* its words are the URLs of the chains' nodes */
    FILE *err;
    struct td_log log;
    struct td_secp_key secret;
    struct td_addr account;

    struct layer l1;
    struct td_addr known; /* a chain's contract on L1; zero: all nodes are trusted to name theirs */
    struct td_addr bridge, l2_bridge; /* zero until a chain is identified */
    uint64_t remote_max_cost;         /* wei for a transaction's gas at a remote node; 0: any */
    uint32_t count;
    struct layer *chains[MULTICHAIN_CHAINS_MAX];
};

/* Borrows all arguments.  `cli` is loaded, and the log goes to `err`. */
void multichain_init(struct multichain *m, const struct multichain_kind *kind,
                     const struct node_cli *cli, FILE *err);
/* Prepares the connections, reads the key and makes the daemon's folder.  `l1`, `sender` and
 * `contract` are the values of those flags, or NULL.  No request is made. */
int multichain_configure(struct multichain *m, const char *l1, const char *sender,
                         const char *contract);
/* Closes all layers and wipes the key. */
void multichain_reset(struct multichain *m);

/* Prepares a connection to the node with this index.  A second layer for it serves another thread.
 */
int multichain_connect(const struct multichain *m, struct layer *at, uint32_t index);
/* Opens the account's outbox on L1 or on an identified chain, unless it is open.  It stays closed
 * while the layer does not answer.  Any thread may call this for a layer of its own. */
int multichain_open(const struct multichain *m, struct layer *at);
/* Asks the node which chain it serves, and L1 about that chain.  chain->id stays 0 until both know.
 * It fails for a chain behind another bridge, and for one that another URL serves. */
int multichain_identify(struct multichain *m, struct layer *chain);

/* Ends a round: notices heads that stand still, and logs each error that has changed or has lasted
 * five minutes.  Returns the first layer that has one, chains before L1, or NULL. */
const struct layer *multichain_report(struct multichain *m);

/* Takes over SIGINT and SIGTERM, logs the start, and tells the service manager. */
void multichain_start(const struct multichain *m);
/* Returns whether one of those signals has arrived.  Any thread may ask. */
bool multichain_stopping(void);
