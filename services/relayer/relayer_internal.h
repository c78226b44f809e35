/* Between the parts of relayer.h.  A function that returns bool has, when it returns false,
 * recorded a layer's error; the next round tries again. */
#pragma once

#include "common/codes.h"
#include "services/multichain/ops.h"
#include "services/relayer/relayer.h"

/* Unfinished transfers of one source in memory; further ones are read when there is room. */
#define RELAYER_ITEMS_MAX 4096u
#define RELAYER_TOKENS_MAX 32u
/* A message of 141 + 1,024 bytes with its proof, and a relay's batch numbers. */
#define RELAYER_CALLDATA_BYTES 4096u

/* Requests on L1 that had the same purpose. */
struct relayer_repeats {
    uint32_t count;
    uint64_t due_ms; /* of the next one */
};

/* A final transfer to one of the relayer's chains that is neither delivered nor returned. */
struct relayer_item {
    uint64_t batch, index, deadline;
    uint32_t to; /* index of the destination */
    struct td_addr token;
    struct td_wei total;
    enum {
        RELAYER_UNSEEN,    /* the destination has to be asked */
        RELAYER_UNRELAYED, /* it lacks the root or the total */
        RELAYER_ARRIVED,
        RELAYER_FINISHED,
    } stage;
    bool sent;        /* this process has sent its delivery or return */
    bool refused;     /* the last attempt to relay or deliver it */
    uint32_t tries;   /* to deliver it */
    uint64_t due_ms;  /* of the next one */
    uint64_t read_ms; /* when the scan found it */
    struct relayer_repeats relays;
};

/* The account's transactions on a layer. */
struct relayer_sending {
    bool idle;         /* in this round: the layer answers, and no transaction is open */
    bool hindered;     /* in this round: it is silent, or takes no transaction */
    uint64_t serial;   /* transactions that this process has planned */
    double spent_gwei; /* at `spent_ms`; it falls by a budget in a day */
    uint64_t spent_ms;
    uint64_t counted_gwei; /* of the sender's fees */
};

/* A message of a chain. */
struct relayer_position {
    uint64_t batch, index;
};

struct relayer_chain {
    struct layer at;
    struct relayer_sending sending;
    uint64_t era; /* the latest that its node has been in */
    /* Requests that the chain has to consume before L1 is asked for more; UINT64_MAX: not read. */
    uint64_t barrier;
    uint64_t barrier_ms; /* when it was read */
    bool caught_up, stalled;
    uint32_t first_source; /* whose relays to this chain go first */
    bool has_bridge, introduced, has_introduction;
    uint64_t introduction_batch, introduction_index;
    uint32_t announced; /* bit i: chain i is a destination here */
    struct relayer_repeats announcements[NODE_RELAYER_CHAINS_MAX];
    /* The scan of its final batches. */
    bool scanning;
    char path[NODE_PATH_BYTES];   /* of the file with `saved` */
    struct relayer_position next; /* where it goes on */
    uint64_t saved;
    uint64_t dropped_from, rescan_ms; /* the first batch with a dropped item, if rescan_ms != 0 */
    bool rescanning;                  /* the hourly scan reads dropped items again */
    struct relayer_position again;    /* where that goes on */
    uint32_t count;
    struct relayer_item items[RELAYER_ITEMS_MAX]; /* in the order of the source */
};

enum relayer_act {
    RELAYER_CREATE,
    RELAYER_INTRODUCE,
    RELAYER_ANNOUNCE,
    RELAYER_RELAY,
    RELAYER_DELIVER,
    RELAYER_RETURN,
    RELAYER_ACTS
};
extern const char *const RELAYER_ACT_NAMES[RELAYER_ACTS];

struct relayer {
    struct multichain base;
    uint64_t max_gas;
    struct td_wei max_fee, daily_budget;
    uint64_t gather_ms;
    uint32_t token_count; /* 0: any */
    struct td_addr tokens[RELAYER_TOKENS_MAX];

    struct node_l1_contracts contracts; /* those that node_loss_of_delivery reads */
    struct relayer_sending l1;
    struct relayer_chain chains[NODE_RELAYER_CHAINS_MAX];

    uint32_t first_destination; /* whose requests go first */

    bool busy;  /* in this round work has advanced, or is under way without an error */
    bool hurry; /* that is on a chain, which does not wait for a block of L1 */
    uint64_t acts[RELAYER_ACTS], failures;
    uint8_t calldata[RELAYER_CALLDATA_BYTES];
    struct multichain_ops *ops; /* NULL without --listen */
};

/* ---- relayer_calls.c */

/* A message of `source` with its proof. */
bool relayer_get_message(struct relayer *r, struct bridge_message *out,
                         struct relayer_chain *source, uint64_t batch, uint64_t index);
/* An empty writer into r->calldata. */
struct td_writer relayer_calldata(struct relayer *r);
/* Send a call on `chain`, or on L1 if that is NULL, if its estimate passes within `max_gas`.
 * `refusal` is as in layer_simulate. */
bool relayer_send(struct relayer *r, struct relayer_chain *chain, enum relayer_act act,
                  const struct l1_call *call, uint64_t max_gas, char refusal[LAYER_TEXT_BYTES]);
/* Read the layer's head and drive its transactions; sets `up` and *sending. */
void relayer_poll(struct relayer *r, struct layer *at, struct relayer_sending *sending);

/* ---- relayer_scan.c: read the source's newly final transfers, and drop finished ones */

void relayer_scan(struct relayer *r, struct relayer_chain *source);

/* ---- relayer_deliver.c */

/* Ask the destination about an item, and set its stage. */
bool relayer_locate(struct relayer *r, const struct relayer_chain *source,
                    struct relayer_item *item);
void relayer_deliver(struct relayer *r, uint32_t destination);

/* ---- relayer_l1.c */

void relayer_work_on_l1(struct relayer *r);

/* ---- relayer_metrics.c */

/* Write the page /metrics; `ctx` is the relayer. */
void relayer_put_metrics(FILE *f, const void *ctx);
