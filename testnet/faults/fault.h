/* Faults that are active in a local network, and the file that says so to the link proxy and to
 * every terminal: DIR/faults.json.
 *
 *     tandem testnet fault … ──▶ faults.json ──inotify──▶ `tandem testnet links` (links.h)
 *            │                                             delays, holds and cuts what it carries
 *            ├──▶ signals to processes                     kill stop pause
 *            ├──▶ the simulator                            power io busy
 *            ├──▶ another program in their place           byz
 *            ├──▶ other options and files (mistakes.h)     operator
 *            └──▶ DIR/nK/fault/{clock,disk,point}          read by the node (common/fault/fault.h)
 *
 * 1. A fault has a number, never used twice, until it is cleared.
 * 2. Sets of nodes are bit masks, so they can name only the first TESTNET_FIRST_NODES. */
#pragma once

#include <string.h>

#include "testnet/services/services.h"
#include "testnet/virtual/kernel/control.h"

/* A partition of every pair of a network of eight. */
#define TESTNET_FAULTS_MAX 64u
#define TESTNET_FAULT_WORD 24u
/* A minute is longer than any timeout of the protocol. */
#define TESTNET_DELAY_MS_MAX 60000u
#define TESTNET_SKEW_MS_MAX INT64_C(86400000)

enum testnet_fault_kind {
    TESTNET_FAULT_KILL,      /* nodes a: SIGKILL, at once or at the point `word` */
    TESTNET_FAULT_STOP,      /* nodes a: SIGTERM */
    TESTNET_FAULT_PAUSE,     /* nodes a: SIGSTOP */
    TESTNET_FAULT_PARTITION, /* bytes from a to b are held, from b to a too unless one_way */
    TESTNET_FAULT_LINK,      /* bytes from a to b as `link` says */
    TESTNET_FAULT_CLOCK,     /* nodes a: wall clock + skew_ms */
    TESTNET_FAULT_DISK,      /* nodes a: `word` of TESTNET_DISK_WORDS */
    TESTNET_FAULT_BYZ,       /* nodes a run as `tandem-byz`, which lies as `word` says */
    TESTNET_FAULT_OPERATOR,  /* nodes a and their `tandem settle` restart with the mistake `word` */
    /* Of the machines of nodes a, in the simulator (testnet/virtual/kernel/control.h). */
    TESTNET_FAULT_POWER, /* is cut, at once or at the `trigger` */
    TESTNET_FAULT_IO,    /* calls on the disk fail as `word` says, from the `trigger` on */
    TESTNET_FAULT_BUSY,  /* calls stall for up to `span_ms` */
    /* Of what runs beside the nodes: `word` and `amount` as in TESTNET_SERVICE_FAULTS;
     * nodes a, or all when that is empty. */
    TESTNET_FAULT_L1,
    TESTNET_FAULT_SUBMITTER,
    TESTNET_FAULT_PROVER,
    TESTNET_FAULT_FORGE,
    TESTNET_FAULT_VALIDATOR,
};
#define TESTNET_FAULT_KINDS 17u
#define TESTNET_AMOUNT_MAX 10000u

#define TESTNET_SERVICE_FAULTS                                                                     \
    "  l1 reorg 3                      other, empty blocks replace L1's newest three\n"            \
    "     gas x50                      its base fee is 50 gwei instead of 1 or less\n"             \
    "     outage|drop-tx [n1]          it does not answer; it loses what is sent\n"                \
    "     lag 20|lie [n1]              nodes see it 20 blocks late; with another inbox\n"          \
    "     fork|bad-logs [n1]           its blocks have other hashes; deposits other values\n"      \
    "     lost-logs [n1]               it leaves out every other deposit\n"                        \
    "     pool-full|no-blobs [n1]      it refuses every transaction; blobs\n"                      \
    "     tx-size 300 [n1]             or those of more bytes\n"                                   \
    "     no-forwarder [n1]            it estimates no refund\n"                                   \
    "     mine 96                      so many blocks come at once\n"                              \
    "     log-range 10 [n1]            eth_getLogs spans at most so many blocks\n"                 \
    "     log-results 100 [n1]         and returns at most so many logs\n"                         \
    "     rate-limit 5 [n1]            requests a second; more get HTTP 429\n"                     \
    "     busy 20 [n1]                 percent of requests that end in 502, 503 or a timeout\n"    \
    "     balanced 3 [n1]              three backends answer, up to 3 blocks behind\n"             \
    "     pruned-history 64 [n1]       only the newest 64 blocks and their logs are kept\n"        \
    "     pruned-state 128 [n1]        only the newest 128 states are kept\n"                      \
    "     no-base-fee [n1]             block 0 is from before EIP-1559, as mainnet's\n"            \
    "     fee-cap [n1]                 it refuses a transaction that may cost over 1 ether\n"      \
    "     stall-finality [n1]          `safe` and `finalized` stand still\n"                       \
    "     reprice [n1]                 it estimates and refuses by EIP-8037 and EIP-7976\n"        \
    "     as-geth [n1]                 errors in the words of geth, reth, nethermind, besu,\n"     \
    "                                  erigon, alchemy, infura or quicknode\n"                     \
    "  submitter kill [n1]             SIGKILL for `tandem settle`\n"                              \
    "  prover crash|hang|oom|bad-proof a hung one gets a second beside it\n"                       \
    "  forge factors|old-set           attacks on the contract with the validators' keys\n"        \
    "  validator join|exit n4          no fault, and not undone: `tandem validator` there\n"

struct testnet_link {
    uint32_t delay_ms, jitter_ms; /* delay ± jitter, order kept */
    uint32_t loss_ppm;            /* of segments of 1,448 bytes, in millionths */
    uint64_t rate_bps;            /* bits a second; 0: unbounded */
    uint32_t flap_ms;             /* held for so long, then open for so long, and again; 0: never */
    bool held;
    bool is_relayed; /* a new connection begins with a PROXY header */
};

struct testnet_fault {
    uint32_t id;
    enum testnet_fault_kind kind;
    uint64_t a, b;
    bool one_way;
    struct testnet_link link;
    int64_t skew_ms;
    uint32_t amount;
    char word[TESTNET_FAULT_WORD]; /* "": none */
    /* For kill, stop, pause and the faults of machines: its name, in the place of nodes a. */
    char service[TESTNET_SERVICE_NAME_BYTES];
    struct simk_trigger trigger;
    uint32_t span_ms; /* as in struct simk_fault */
};

static inline bool testnet_is_machine_fault(const struct testnet_fault *f)
{
    return f->kind >= TESTNET_FAULT_POWER && f->kind <= TESTNET_FAULT_BUSY;
}

static inline bool testnet_loses_chain(const struct testnet_fault *f)
{
    return f->kind == TESTNET_FAULT_DISK && strcmp(f->word, "lose-chain") == 0;
}

static inline bool testnet_fault_takes_service(const struct testnet_fault *f)
{
    return f->kind <= TESTNET_FAULT_PAUSE || testnet_is_machine_fault(f);
}

struct testnet_faults {
    uint32_t next, count;
    struct testnet_fault list[TESTNET_FAULTS_MAX];
};

static inline bool testnet_nodes_have(uint64_t set, uint32_t node)
{
    return node < TESTNET_FIRST_NODES && (set >> node & 1u) != 0;
}

static inline bool testnet_fault_hits(const struct testnet_fault *f, uint32_t node)
{
    return f->a == 0 || testnet_nodes_have(f->a, node);
}

const char *testnet_fault_name(enum testnet_fault_kind kind);

/* The file as it is, nothing active without one.  TD_E_MALFORMED, TD_E_IO. */
TD_MUST_CHECK enum td_error testnet_faults_load(struct testnet_faults *out, const char *dir);
/* Replace it, whole or not at all.  0, or -1 with errno. */
int testnet_faults_save(const struct testnet_faults *f, const char *dir);

/* Add a copy of *fault under a number of its own; false when the list is full. */
bool testnet_faults_add(struct testnet_faults *f, struct testnet_fault *fault);
void testnet_faults_drop(struct testnet_faults *f, uint32_t index);

/* What happens to bytes from node i to node j.  Of several, the latest counts for delay, loss, rate
 * and flapping; any partition holds. */
void testnet_faults_link(struct testnet_link *out, const struct testnet_faults *f, uint32_t i,
                         uint32_t j);

/* One line for people, without an end. */
void testnet_fault_print(const struct testnet_fault *f, FILE *out);

/* ---- what people write */

/* "n0,n2" or "n1", nodes below `count` and TESTNET_FIRST_NODES. */
bool testnet_nodes_parse(uint64_t *out, const char *text, uint32_t count);
/* "250ms", "5s", "2m", a sign allowed with `negative`; at most `most_ms`. */
bool testnet_duration_parse(int64_t *out_ms, const char *text, bool negative, int64_t most_ms);
/* "5%", "0.5%", at most 100%. */
bool testnet_percent_parse(uint32_t *out_ppm, const char *text);
/* "64kbit", "1mbit": bits a second, at least 8,000. */
bool testnet_rate_parse(uint64_t *out_bps, const char *text);
/* One of the words that a disk, or a point of `--at-failpoint`, may be called. */
#define TESTNET_DISK_WORDS "full eio slow torn flip flip-guard rot lose-chain"
bool testnet_disk_word(const char *text);
#define TESTNET_BYZ_WORDS                                                                          \
    "equivocate withhold bad-root bad-qc amnesia twin reorder front-run no-shares garble newer "   \
    "flood"
bool testnet_byz_word(const char *text);
/* "reorg 3", "crash": word and amount of a fault of f->kind, TESTNET_FAULT_L1 or later. */
bool testnet_service_fault_parse(struct testnet_fault *f, const char *text);

#define TESTNET_SERVICE_WORDS "settleK, signerK, daK, prover, fill or relay"
#define TESTNET_IO_WORDS "error full no-sync"
bool testnet_io_word(const char *text);
#define TESTNET_CALL_WORDS "any open read write sync rename unlink accept send"
/* The default of `span_ms`. */
#define TESTNET_STALL_MS 500u
#define TESTNET_STRIKE_MS 5000u

/* ---- fault_machine.c */

/* Returns one of TESTNET_CALL_WORDS, or "" for SIMK_AT_ONCE; and the way back. */
const char *testnet_call_name(enum simk_site site);
bool testnet_call_parse(enum simk_site *out, const char *text);
/* Fills f->trigger for its kind and word from what is given; NULL and 0 are not.  Returns NULL, or
 * what was expected instead. */
const char *testnet_trigger_read(struct testnet_fault *f, const char *call, const char *file,
                                 uint32_t nth);
/* Prints " at sync 3 of guard.db" or a part of that. */
void testnet_trigger_print(const struct simk_trigger *t, FILE *out);
/* Returns whether a fault hits that daemon of testnet/network/daemons.h. */
bool testnet_fault_covers(const struct testnet_fault *f, const struct testnet *t, uint32_t daemon);
/* Returns whether one of the faults forbids starting that daemon. */
bool testnet_faults_hold(const struct testnet_faults *list, const struct testnet *t,
                         uint32_t daemon);
/* Makes a request of the simulator for the machine of one daemon.  Returns 0, or -1 with errno:
 * ENOENT if the fault does not name that daemon. */
int testnet_machine_request(struct simk_fault *out, enum simk_request request,
                            const struct testnet_fault *f, const struct testnet *t,
                            uint32_t daemon);
/* Begins or ends the fault on all its machines, and returns an exit code. */
int testnet_machine_fault(const struct testnet *t, const struct testnet_fault *f, bool begins,
                          const struct node_cli *cli, FILE *err);

/* ---- doing it */

/* Parts of begin and end for those kinds; exit codes. */
int testnet_service_fault_begin(struct testnet *t, const struct testnet_fault *f,
                                const struct node_cli *cli, FILE *err, bool bound);
int testnet_service_fault_end(struct testnet *t, const struct testnet_fault *f,
                              const struct node_cli *cli, FILE *err, bool bound);

/* Add the fault to the file and carry it out; what it starts is a child that ends with this process
 * if `bound`.  Returns an exit code, a complaint on `err`.  Fills fault->id. */
int testnet_fault_begin(struct testnet *t, struct testnet_fault *fault, const struct node_cli *cli,
                        FILE *err, bool bound);
/* Undo and forget the fault with that number: what was killed or stopped starts again (as children
 * that end with this process if `bound`), what was paused goes on.  A node whose disk is whole
 * again starts again if it has died of it. */
int testnet_fault_end(struct testnet *t, uint32_t id, const struct node_cli *cli, FILE *err,
                      bool bound);
/* Stop those of the set that run, then start all of them; faults that took them away are over. */
int testnet_fault_restart(struct testnet *t, uint64_t set, const struct node_cli *cli, FILE *err);
