/* Whole nodes in one process, in one event loop on 127.0.0.1, each with its files in a folder. */
#pragma once

#include <event2/event.h>
#include <limits.h>

#include "node/shell/shell.h"
#include "tests/lib/deadline.h"

#define SHELL_BED_NODES 5u

struct shell_bed_node {
    struct node_shell *shell; /* NULL: not running */
    bool follower;
    bool no_guard;   /* started without making one */
    bool lost_guard; /* the one that is made replaces a lost one */
    struct td_secp_key key;
    char database[PATH_MAX], guard[PATH_MAX];
    const char *archive; /* NULL: none */
    uint16_t port;
    int keeper; /* a socket that holds the port once the node has stopped; -1: none */
    const struct node_shell_l1 *l1;          /* of nodes started from now on; NULL: it reads none */
    const struct node_signer_remote *remote; /* the same, for a `follower`: its key is there */
    struct bft_readiness upgrade;            /* the same; 0: never ready */
    uint64_t prune;                          /* the same; 0: all blocks are kept */
    void (*tune)(struct node_shell_options *o); /* the same; NULL: the options stay */
    uint64_t blocks, pending;                   /* calls of on_block; newest height told */
};

struct shell_bed {
    struct event_base *base;
    struct event *alarm;
    struct td_secp *secp;
    struct node_genesis *genesis;
    char dir[64];
    struct td_log log;
    uint64_t snapshot_blocks; /* of nodes started from now on */
    uint64_t min_free_bytes;  /* the same */
    size_t cache_bytes;       /* of the state */
    _Atomic uint32_t errors;  /* lines of the log at level error, of any thread */
    size_t relay_saved_min;   /* of nodes started from now on */
    struct shell_bed_node node[SHELL_BED_NODES];
};

/* A new folder, and a genesis of so many validators whose blocks follow each other at once;
 * `interval_ms` 0: as fast as they can. */
void shell_bed_init(struct shell_bed *b, uint32_t validators, uint64_t interval_ms);
/* The same, and: batches of exactly so many blocks (0: as usual); blocks as large as one proof
 * allows, with a contract at SHELL_BED_WRITER that writes as many new slots as it is sent wei. */
#define SHELL_BED_WRITER ((struct td_addr){{0xab, [19] = 1}})
struct shell_bed_chain {
    uint32_t validators;
    uint64_t interval_ms;
    uint32_t batch_blocks;
    bool writer;
    uint64_t native_limit;   /* of a block; 0: as usual */
    struct td_addr contract; /* on L1; zero: none */
    uint32_t version;        /* protocol version of genesis; 0: 1 */
    struct td_bytes code;    /* at SHELL_BED_WRITER, in blocks of the usual size; empty: none */
    bool long_batches;       /* of 8 blocks at least, and no bound but the epoch's 1,024 */
};
/* The writer's code. */
struct td_bytes shell_bed_writer(void);
void shell_bed_init_as(struct shell_bed *b, const struct shell_bed_chain *chain);
/* Stops whatever runs; the folder goes. */
void shell_bed_free(struct shell_bed *b);
/* Node i, connected to all that have run before it.  False: *e says why. */
bool shell_bed_try(struct shell_bed *b, uint32_t i, struct node_shell_error *e);
void shell_bed_start(struct shell_bed *b, uint32_t i);
void shell_bed_stop(struct shell_bed *b, uint32_t i);
/* One turn of the loop: what is ready, or up to `ms` of waiting. */
void shell_bed_turn(struct shell_bed *b, int ms);
uint64_t shell_bed_now_ns(void);
uint64_t shell_bed_head(const struct shell_bed *b, uint32_t i);
/* A transfer of one wei from account `from`, handed to node i. */
enum node_mempool_verdict shell_bed_transfer(struct shell_bed *b, uint32_t i, uint32_t from,
                                             uint64_t nonce, struct td_hash *hash);
/* Have the writer write `slots` new ones, at most SHELL_BED_SLOTS_MAX. */
#define SHELL_BED_SLOTS_MAX 6000u
enum node_mempool_verdict shell_bed_write(struct shell_bed *b, uint32_t i, uint32_t from,
                                          uint64_t nonce, uint32_t slots);
/* The same, into the pool of node i alone, as if it came a minute from now: no other node hears of
 * it, and it stays young. */
enum node_mempool_verdict shell_bed_keep(struct shell_bed *b, uint32_t i, uint32_t from,
                                         uint64_t nonce);
/* The same, as if it had come long ago. */
enum node_mempool_verdict shell_bed_hide(struct shell_bed *b, uint32_t i, uint32_t from,
                                         uint64_t nonce);
/* Any call, signed by account `from` and handed to node i. */
struct shell_bed_tx {
    uint32_t from;
    uint64_t nonce, gas_limit, value;
    struct td_addr to;
    struct td_bytes data;
};
enum node_mempool_verdict shell_bed_send(struct shell_bed *b, uint32_t i,
                                         const struct shell_bed_tx *t);
/* The block a closed node's files hold at a height: false where none. */
bool shell_bed_block(const struct shell_bed *b, uint32_t i, uint64_t height, struct td_hash *hash);
/* The sign guard's record of a node that does not run. */
void shell_bed_guard(const struct shell_bed *b, uint32_t i, struct bft_guard *out);

/* Run the loop until `cond`; fails the test after `seconds`. */
#define SHELL_BED_UNTIL(b, seconds, cond)                                                          \
    do {                                                                                           \
        uint64_t until_ = shell_bed_now_ns() + deadline_scaled((uint64_t)(seconds)*1000000000u);   \
        while (!(cond)) {                                                                          \
            cr_assert_lt(shell_bed_now_ns(), until_, "never: %s", #cond);                          \
            shell_bed_turn((b), 5);                                                                \
        }                                                                                          \
    } while (0)
