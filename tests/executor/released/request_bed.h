/* A chain at the bounds that L1 sets, which takes requests one by one and has the released guests
 * prove them.  One at a time. */
#pragma once

#include "base/core/rng.h"
#include "tests/executor/costs/cost.h"
#include "tests/executor/released/l1_limits.h"
#include "tests/executor/released/released.h"

/* Accounts of genesis, beside the funded keys. */
#define BED_STORER 0xc0deu     /* stores the hash of its calldata, and creates a contract */
#define BED_LAST_NONCE 0xa001u /* its nonce is 2^64 - 2 */
#define BED_NO_NONCE 0xa002u   /* 2^64 - 1, with the storer's code */
#define BED_RICHEST 0xa003u    /* its balance is 2^256 - 1 */

enum bed_limits {
    BED_TIGHT,    /* the factory's least gas and targets, and its highest prices */
    BED_LOOSE,    /* the other end of each bound: gas buys most */
    BED_VERSION_1 /* a chain that began in version 1, with its prices */
};

struct bed_setting {
    enum bed_limits limits;
    uint32_t version;           /* of the latest block; an escape raises 1 to 2 */
    bool escapes;               /* requests are taken by escape blocks, else by the validators' */
    const struct cost_row *row; /* whose genesis the chain has too, or NULL */
};

struct bed {
    struct chain *c;
    struct bed_setting setting;
    struct exec_round round; /* a test may open one; otherwise each request has its own */
    const char *name;        /* of the case at hand */
    struct td_rng rng;
    uint64_t share; /* the test is to take one in so many of its cases, or of its gas */
    uint64_t run_cells;
    uint64_t requests, most_clks, most_words; /* in all; of any run */
    uint32_t passed, failed;
};

extern struct bed bed;

void bed_open(const char *name, struct bed_setting setting);
/* Proves what is left, and counts the case. */
void bed_close(void);
/* Fails the case unless it `holds`. */
void bed_expect(bool holds, const char *what);
/* True once in bed.share times. */
bool bed_takes_case(void);

/* Bytes of assembly text (tests/executor/evm/world.h); valid until bed_close. */
struct td_bytes bed_code(const char *text);
/* The request that creates a contract from this init code, with all gas; valid until the next. */
struct exec_inbox_op bed_creation(struct td_bytes init);

/* Execute the next block, which must consume this request; its index is set here.  Returns its
 * result, which is valid until the next block. */
const struct exec_tx_result *bed_request(struct exec_inbox_op op);
/* The same for as many copies of it as a block takes.  Returns how many it consumed. */
uint32_t bed_full_block(struct exec_inbox_op op);

/* The cases: request_forms.c, request_loads.c. */
void try_forms(struct bed_setting setting);
void try_loads(uint32_t version);
