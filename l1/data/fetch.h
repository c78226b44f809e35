/* Reads committed batches and their data back from L1, and checks the data against daOn.
 *
 *     version 2   each chunk: calldata in a Published event; else its blob, from l1.beacon or
 *                 anvil; else tandem_getChunk of the given nodes
 *     a validium  records and chunks from the given nodes and committee members
 *     version 1   the commit's calldata, or one of the places that l1/data/data.h describes
 *
 * 1. Everything is read as of one block, and the newest commit of a batch counts.
 * 2. Commits are found in one pass from that block backwards, which keeps 8 bytes for each batch.
 *    After that a batch takes about three requests, and one or two for each chunk.
 * 3. If no source has a chunk's blob, the contract tells when the chunk was last published, and
 * only that block is read.
 *
 * One thread at a time, except node_l1_fetch_stop. */
#pragma once

#include "common/config/options.h"
#include "l1/calls/calls.h"
#include "settlement/client/blobs.h"

/* In da.members: a committee and its successor. */
#define NODE_L1_MEMBER_URLS_MAX 32u
/* Of node_l1_fetch_why: what the sources of blobs said, and two sentences. */
#define NODE_L1_FETCH_WHY_BYTES (L1_BLOBS_WHY_BYTES + 600u)

struct node_l1_fetch_config {
    struct l1_rpc *rpc; /* borrowed */
    struct td_addr contract;
    struct l1_head head;
    const char *const *nodes;          /* [node_count] JSON-RPC addresses of this chain's nodes */
    uint32_t node_count;               /* at most L1_ENDPOINTS_MAX */
    const struct node_config *options; /* l1.beacon, and da.members for after the nodes */
    const char
        *archive; /* borrowed; its chunks are taken before any source is asked.  May be NULL. */
    /* After nodes and members have taken so long over second streams, in all, they are not asked
     * for those any more.  0: no limit. */
    uint64_t off_wait_ns;
    bool off_unasked; /* they are not asked for those at all */
};

/* node_l1_fetched_free releases it, after any result. */
struct node_l1_fetched {
    struct node_archive_batch batch; /* without header and native units */
    uint64_t l1_block;               /* that has the commit */
    struct td_hash tx;               /* ... and its transaction */
    bool escape;                     /* then it has no data, and this round: */
    uint64_t escape_time, escape_limit;
    struct td_addr beneficiary;
    bool attested;         /* by a committee: L1 has no chunks, nor a validium's records */
    uint32_t record_count; /* 0 in version 1; if attested, until the data is added */
    struct l1_chunk_record *records;
    uint8_t *data; /* all chunks joined */
    size_t data_len;
    uint8_t cursor[NODE_ARCHIVE_CURSOR_BYTES_MAX]; /* of node_l1_fetch_cursor */
    size_t cursor_len;
    bool off_chain; /* records and data are the second stream's: node_l1_fetched_select_off */
    struct {        /* that stream, until then */
        bool attested;
        uint32_t record_count;
        struct l1_chunk_record *records;
    } off;
};

struct node_l1_fetch;

/* The sources in l1.beacon.  Errors as l1_blobs_new. */
TD_MUST_CHECK enum td_error node_l1_blobs_new(struct l1_blobs **out,
                                              const struct node_config *options);

/* Copies the addresses and does not connect.  TD_E_RANGE: one of them is no http:// or https://
 * address, or there are too many.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_l1_fetch_new(struct node_l1_fetch **out,
                                              const struct node_l1_fetch_config *config);
/* NULL is allowed. */
void node_l1_fetch_free(struct node_l1_fetch *f);
/* From any thread: requests to the sources end soon, and for good.  config->rpc is not stopped. */
void node_l1_fetch_stop(struct node_l1_fetch *f);
/* Why the last call failed and what to do, for people. */
const char *node_l1_fetch_why(const struct node_l1_fetch *f);
void node_l1_fetched_free(struct node_l1_fetched *fetched);
/* Once, before data is added: from now on it stands for the second stream and daOff. */
void node_l1_fetched_select_off(struct node_l1_fetched *fetched);
/* Gives a batch without records those in `words`, as node_l1_put_record writes them.  False, and
 * *to is unchanged, unless they hash to its daOn. */
bool node_l1_fetched_records(struct node_l1_fetched *to, struct td_bytes words);

/* Errors of all: TD_E_NOTFOUND: no source has it.  TD_E_CORRUPT: L1's answers contradict each
 * other.  TD_E_NOMEM.  Others: L1 or a source does not answer, and the call may be repeated. */

/* A batch that L1 holds, with its records and without its data. */
TD_MUST_CHECK enum td_error node_l1_fetch_commit(struct node_l1_fetch *f, uint64_t number,
                                                 struct node_l1_fetched *out);
/* Adds the data to what node_l1_fetch_commit filled.  `piece_blocks`: how many blocks before a
 * version 1 commit are searched for pieces, each with one large request. */
TD_MUST_CHECK enum td_error node_l1_fetch_data(struct node_l1_fetch *f, struct node_l1_fetched *to,
                                               uint32_t piece_blocks);
/* Both; for version 1 also from earlier commits of the same batch. */
TD_MUST_CHECK enum td_error node_l1_fetch_batch(struct node_l1_fetch *f, uint64_t number,
                                                struct node_l1_fetched *out);
/* Fills out[batch->records[index].length] with one chunk. */
TD_MUST_CHECK enum td_error node_l1_fetch_chunk(struct node_l1_fetch *f, uint8_t *out,
                                                const struct node_l1_fetched *batch,
                                                uint32_t index);
/* Adds the cursor after the batch, checked against its post-state: the end of a version 2 batch's
 * data, or what was published for one of version 1. */
TD_MUST_CHECK enum td_error node_l1_fetch_cursor(struct node_l1_fetch *f,
                                                 struct node_l1_fetched *to);
