/* Snapshots of this node's state for peers that are new, and theirs for this one when it is.
 *
 *     [writer] block h ends a batch, committed ─▶ reader stands at h
 *     [work]   begin ── some blocks later ─▶ finish ─▶ DATABASE.snapshot-h      one in `blocks`
 *     [files]  ask(height, part) ─▶ part                                         the newest two
 *
 *     idle ──few blocks here, far behind──▶ heads ──▶ parts ──▶ loading ──▶ the shell is opened
 * again ▲                                    │          │          │        with the loaded
 * database └────── nothing to be had, for 10 s ─┴──────────┴──────────╯        (block sync goes on)
 *
 * What bounds it:
 *   disk       three files, about 120 bytes a leaf each, and the log while a state is read: what
 * the chain writes in that time (10 µs a leaf) memory     making: 140 bytes a leaf; fetching: 2 *
 * SHELL_PARTS_ASKED parts peers      bytes a second and answers under way, as for blocks
 * (serving.c); two parts each the disk's syncs   a part at a time, so a vote's waits for one part
 * at most
 *
 * Everything here is the loop's unless it says otherwise. */
#pragma once

#include <limits.h>
#include <stdatomic.h>

#include "chain/snapshot/load.h"
#include "chain/snapshot/make.h"
#include "node/shell/legacy/sets_walk.h"
#include "node/shell/snapshot_l1.h"

/* Parts under way to this node, and as many again that wait to be judged: 128 MiB if all were as
 * large as a frame, mostly a tenth of it. */
#define SHELL_PARTS_ASKED 16u
#define SHELL_PARTS_PER_PEER 2u
/* Whose heads are looked at: one honest peer among them is enough. */
#define SHELL_HEADS 8u
/* A part that a peer has not sent by then is asked of another: 700 KB at 1 Mbit/s. */
#define SHELL_PART_NS (INT64_C(6) * 1000000000)
#define SHELL_HEADS_NS (INT64_C(5) * 1000000000)
#define SHELL_HEADS_MORE_NS (INT64_C(1) * 1000000000)
#define SHELL_FETCH_STUCK_NS (INT64_C(30) * 1000000000)
/* Heads that turned out false after which others are asked at once; then blocks have their turn. */
#define SHELL_FETCH_LIES 3u
#define SHELL_FETCH_AGAIN_NS (INT64_C(10) * 1000000000)

struct shell_asked {
    bool used;
    uint32_t peer, part;
    uint64_t serial;
    int64_t at_ns;
};

struct shell_head {
    uint32_t peer;
    uint64_t serial, height; /* height 0: no answer yet, or none to give */
    uint8_t *frame;
    size_t len;
    bool answered;
};

enum shell_fetch_state {
    SHELL_FETCH_IDLE,
    SHELL_FETCH_HEADS,
    SHELL_FETCH_PARTS,
    SHELL_FETCH_LOADING
};

struct shell_fetch {
    enum shell_fetch_state state;
    int64_t began_ns, again_ns, moved_ns, told_ns;
    bool resumed;  /* the file of an earlier life was looked at */
    bool resuming; /* it is being judged, and blocks wait for that */
    struct shell_head heads[SHELL_HEADS];
    uint32_t head_count;
    /* of the snapshot being fetched */
    uint64_t height;
    uint32_t source; /* whose head it is */
    uint64_t source_serial;
    uint8_t *have; /* [parts]: enum part_state of snapshot_fetch.c */
    uint32_t parts, header_parts, taken, under_way;
    bool certified; /* else the changes of validators that prove its head are still to come */
    uint32_t had;   /* parts of them that were here when it began */
    uint32_t lies;  /* false heads so far */
    struct bft_set *senders; /* owned; the only peers to ask for parts; NULL: any */
    uint64_t bytes;
    struct shell_asked asked[SHELL_PARTS_ASKED];
    /* Serials of connections: that do not hold this snapshot, and that are asked for no other. */
    uint64_t lacks[BFT_PEERS_MAX], excluded[BFT_PEERS_MAX];
    /* The snapshot of which a connection sent a bad part: only newer ones are taken from it. */
    struct {
        uint64_t serial, height;
    } damaged[BFT_PEERS_MAX];
    atomic_uint loaded, to_load;
    /* [work] */
    struct node_snapshot_check *check;
    struct node_snapshot_file *file;
};

/* Who moves it on: OFF ◀─loop─▶ FREE ─writer─▶ PINNED ─loop─▶ USED ─loop─▶ OFF. */
enum shell_reading {
    SHELL_READING_OFF,
    SHELL_READING_FREE,   /* the next block that is due is to be read */
    SHELL_READING_PINNED, /* it stands there */
    SHELL_READING_USED,   /* a snapshot is being made */
};

struct shell_snapshots {
    struct node_shell *s;
    uint64_t blocks;
    struct node_thread *work, *files;
    struct event *timer;
    atomic_bool stop;
    /* making */
    struct store_chain_reader *reader; /* [writer] while FREE, else [work] */
    _Atomic enum shell_reading reading;
    struct node_state_view *view;        /* of the pinned transaction, or NULL */
    struct node_snapshot_making *making; /* [work] while `busy` */
    bool busy;
    struct shell_sets_walk sets;
    uint64_t published; /* the highest that [files] was given; 0: it serves none */
    /* [files]: newest first */
    struct node_snapshot_file *file[2];
    uint64_t file_height[2];
    _Atomic uint64_t older_height; /* file_height[1], for the loop */
    struct shell_fetch fetch;
};

/* DATABASE.snapshot-HEIGHT, or with height 0 the one being fetched, or made. */
void shell_snapshot_path(const struct node_shell *s, char out[PATH_MAX], const char *what,
                         uint64_t height);

/* ---- snapshot.c */
bool shell_snapshots_new(struct node_shell *s);
void shell_snapshots_stop(struct node_shell *s); /* threads, before the mailbox goes */
void shell_snapshots_free(struct node_shell *s);
/* [writer] Is a snapshot to be made of the state after this?  Then it is committed by itself, and
 */
bool shell_snapshot_due(const struct node_shell *s, const struct shell_write *w);
void shell_snapshot_pin(struct node_shell *s);
/* The block at this height is on disk. */
void shell_snapshot_block(struct node_shell *s, uint64_t height);
/* True: it was one of ours, and the frame is taken. */
bool shell_snapshot_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len);
/* Serve this file from now on; the oldest goes. */
void shell_snapshot_publish(struct shell_snapshots *n, uint64_t height);
/* Whether pruning up to block `end` may disregard snapshots.  A node that is far behind makes none,
 * so its old ones would hold all blocks until it has caught up: this removes them once `end` has
 * passed them, and is true when they are gone. */
bool shell_snapshots_release(struct shell_snapshots *n, uint64_t end);

/* ---- snapshot_fetch.c */
void shell_fetch_timer(struct shell_snapshots *n);
/* A peer has told its height. */
void shell_fetch_status(struct node_shell *s, uint32_t peer);
void shell_fetch_part(struct shell_snapshots *n, uint32_t peer, const struct node_snapshot_frame *f,
                      uint8_t *frame, size_t len);
/* [work] */
void shell_fetch_run(struct node_job *job);
void shell_fetch_free(struct shell_fetch *f);
/* Blocks that come now would only be thrown away. */
bool shell_fetching(const struct node_shell *s);
