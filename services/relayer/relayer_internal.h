/* Between the parts of relayer.h.  A function that returns bool has, when it returns false, noted
 * the trouble; the next round tries again. */
#pragma once

#include "base/host/log.h"
#include "common/codes.h"
#include "l1/session/message.h"
#include "services/relayer/relayer.h"
#include "settlement/client/pace.h"

/* Unfinished transfers of one source in memory; further ones are read when there is room. */
#define RELAYER_ITEMS_MAX 4096u
#define RELAYER_TOKENS_MAX 32u
/* A message of 141 + 1,024 bytes with its proof, and a relay's batch numbers. */
#define RELAYER_CALLDATA_BYTES 4096u
#define RELAYER_TEXT_BYTES 400u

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
};

/* L1, or one chain. */
struct relayer_layer {
    char name[32]; /* "L1", "chain 7" */
    struct l1_rpc *rpc;
    struct l1_txmgr txmgr; /* closed until the layer has answered */
    struct l1_head head;   /* of this round */
    struct l1_pace pace;   /* when it moved */
    bool up, idle;         /* in this round: it answers; no transaction is open */
    bool hindered;         /* in this round: it is silent, or takes no transaction */
    char prefix[24];       /* of the keys that are still wanted */
    uint64_t serial;
    char trouble[RELAYER_TEXT_BYTES], logged[RELAYER_TEXT_BYTES];
    uint64_t logged_ms;
};

/* A message of a chain. */
struct relayer_position {
    uint64_t batch, index;
};

struct relayer_chain {
    struct relayer_layer at;
    uint64_t id;
    struct td_addr contract;
    struct td_hash genesis;
    /* Requests that the chain has to consume before L1 is asked for more; UINT64_MAX: not read. */
    uint64_t barrier;
    uint64_t barrier_ms; /* when it was read */
    bool caught_up, stalled;
    uint32_t first_source; /* whose relays to this chain go first */
    bool has_bridge, introduced, has_introduction;
    uint64_t introduction_batch, introduction_index;
    uint32_t announced; /* bit i: chain i is a destination here */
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
    const struct node_cli *cli;
    FILE *err;
    struct td_log log;
    uint8_t secret[32];
    struct td_addr account;
    uint64_t max_gas;
    struct td_wei max_fee;
    uint32_t token_count; /* 0: any */
    struct td_addr tokens[RELAYER_TOKENS_MAX];

    struct relayer_layer l1;
    struct td_addr bridge, l2_bridge;
    uint32_t count;
    struct relayer_chain chains[NODE_RELAYER_CHAINS_MAX];

    uint32_t first_destination; /* whose requests go first */

    bool busy;  /* in this round work has advanced, or is under way without trouble */
    bool hurry; /* that is on a chain, which does not wait for a block of L1 */
    uint64_t acts[RELAYER_ACTS], failures;
    uint8_t calldata[RELAYER_CALLDATA_BYTES];
    struct relayer_ops *ops; /* NULL without --listen */
};

/* ---- relayer_calls.c */

uint64_t relayer_now_ms(void);
/* What stops work on a layer in this round; the first one counts.  Always false. */
__attribute__((format(printf, 2, 3))) bool relayer_trouble(struct relayer_layer *at,
                                                           const char *format, ...);
/* Call a view at the layer's head. */
bool relayer_read(struct relayer_layer *at, const struct td_addr *to, struct l1_view view);
/* A method of a chain's node.  *result, which the caller releases, is NULL for JSON's null. */
__attribute__((format(printf, 4, 5))) bool relayer_ask(struct relayer_layer *at, json_t **result,
                                                       const char *method, const char *params, ...);
/* A message of `source` with its proof. */
bool relayer_get_message(struct relayer *r, struct bridge_message *out,
                         struct relayer_chain *source, uint64_t batch, uint64_t index);
/* An empty writer into r->calldata. */
struct td_writer relayer_calldata(struct relayer *r);
/* Send a call if its estimate passes within `max_gas`.  False with refusal[0] != 0: it would fail,
 * for that reason, which is no trouble of the layer. */
bool relayer_send(struct relayer *r, struct relayer_layer *at, enum relayer_act act,
                  const struct l1_call *call, uint64_t max_gas, char refusal[RELAYER_TEXT_BYTES]);
/* Read the layer's head and drive its transactions; sets `up` and `idle`. */
void relayer_look(struct relayer *r, struct relayer_layer *at);
/* For struct l1_sender_config, with the layer as its context. */
enum l1_need relayer_need(void *ctx, const char *key, const struct l1_head *head);

/* ---- relayer_scan.c: read the source's newly final transfers, and drop finished ones */

void relayer_scan(struct relayer *r, struct relayer_chain *source);

/* ---- relayer_deliver.c */

/* Ask the destination about an item, and set its stage. */
bool relayer_locate(struct relayer *r, const struct relayer_chain *source,
                    struct relayer_item *item);
void relayer_deliver(struct relayer *r, uint32_t destination);

/* ---- relayer_l1.c */

void relayer_work_on_l1(struct relayer *r);

/* ---- relayer_ops.c: /healthz and /metrics, on a thread of their own */

/* An exit code. */
int relayer_ops_start(struct relayer *r, const char *address);
void relayer_ops_publish(struct relayer *r);
void relayer_ops_stop(struct relayer *r);
