/* The state that the supervisor and all simulated processes share.  docs/internals/simulator.md
 * explains the method.
 *
 *     thread ──system call──▶ preloaded library ──would wait──▶ scheduler ──turn──▶ next thread
 *                                    └──ends, cuts the power, or cannot go on──▶ supervisor
 *
 * 1. One thread has the turn, or the supervisor has.  Only that one touches this state, so it has
 *    no locks.
 * 2. A thread without the turn sleeps on its word `go`, with every signal blocked.
 * 3. Nothing here depends on real time.  The large tables take memory only where they are used. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "testnet/virtual/kernel/control.h"

#define SIMK_NEVER UINT64_MAX
#define SIMK_MS UINT64_C(1000000)
#define SIMK_SECOND UINT64_C(1000000000)
/* The two clocks at the beginning of a run. */
#define SIMK_BOOT_NS (1000u * SIMK_SECOND)
#define SIMK_WALL_NS (SIMK_EPOCH_S * SIMK_SECOND)

/* Open in every process, and below the usual limit of 1,024 descriptors. */
enum { SIMK_READY_FD = 1000, SIMK_STATE_FD = 1001 };

/* A node with its `tandem settle` has about 25 threads, so 64 of them fit. */
#define SIMK_THREADS_MAX 2048u
#define SIMK_PROCESSES_MAX 512u
#define SIMK_WATCHES_MAX 512u /* descriptors in a poll that events can end */
#define SIMK_INODES_MAX (1u << 20)
#define SIMK_PAGE_BYTES 4096u
#define SIMK_PAGES_MAX (1u << 17)    /* 512 MiB that are overwritten and not synced */
#define SIMK_CHANGES_MAX 8192u       /* of folders that are not synced */
#define SIMK_BINDINGS_MAX (1u << 15) /* TCP sockets that a program has bound */
#define SIMK_STREAMS_MAX (1u << 21)
#define SIMK_FAULTS_MAX 256u
#define SIMK_COUNTERS 4096u /* of a table by hash, in which collisions do no harm */
#define SIMK_RECORDS_MAX (1u << 14)
#define SIMK_PATH_BYTES 4096u
/* Linux writes a file back after this time, also without a sync. */
#define SIMK_WRITEBACK_NS (30u * SIMK_SECOND)
/* With restartable sequences, the kernel would tell each thread its real processor. */
#define SIMK_TUNABLES "GLIBC_TUNABLES=glibc.pthread.rseq=0"
#define SIMK_MEMORY_BYTES (UINT64_C(16) << 30) /* that a program is told of */
/* Has a hard link to each file that a power cut could bring back. */
#define SIMK_KEPT "/.kept"

enum simk_wait {
    SIMK_RUNS,
    SIMK_ON_FUTEX,
    SIMK_ON_FILES,
    SIMK_ON_CHILD,
    SIMK_ON_LOCK,
    SIMK_ON_FIFO,
    SIMK_SLEEPS,
    SIMK_STALLS, /* no signal ends this */
};

/* `key` names the open file in all processes. */
struct simk_watch {
    uint64_t key;
    uint32_t events;
};

struct simk_thread {
    uint32_t go;
    uint32_t slot;    /* its own; the thread's register gs points here */
    uint32_t process; /* 0: the slot is free */
    int tid, nice;
    bool woken;           /* by what it waited for */
    bool signalled;       /* a signal may be pending */
    bool kill_pending;    /* it kills its own process at the end of its call */
    uint64_t mask;        /* of the signals that its program blocks */
    bool is_vforked;      /* it uses its parent's memory until it begins a program */
    uint32_t vfork_child; /* the process for which it waits so; 0: none */
    uintptr_t futex, exit_futex;
    uint32_t futex_bits;
    bool futex_shared;
    uint64_t futex_since; /* the number of its call, for waking the oldest */
    uint32_t watch_count;
    struct simk_watch watches[SIMK_WATCHES_MAX];
};

/* Each use has a stream of its own, so that a removed fault shifts no other draws. */
struct simk_streams {
    uint64_t entropy, preemption, faults;
};

struct simk_process {
    int pid; /* 0: the slot is free */
    int parent, death_signal;
    bool stopped, is_subreaper;
    int unreported;     /* the signal that has stopped or continued it, until its parent asks */
    uint32_t machine;   /* the inode of its home; 0: none */
    bool keeps_machine; /* whatever home a later program has */
    uint64_t alarm_ns, alarm_interval_ns; /* 0: none */
    uint64_t last_call, cpu_ns;
    struct simk_streams streams;
    char name[SIMK_NAME_BYTES]; /* such as "tandem start n2" */
    /* The pattern of the file, other than its log, that it has last written since its last send. */
    char written[SIMK_FILE_BYTES];
};

/* A file or folder of the disk, at the index of its inode number. */
struct simk_inode {
    bool is_known;       /* the members below are set */
    uint16_t kept;       /* its links in SIMK_KEPT */
    uint32_t machine;    /* that has written it since its last sync; 0: it is synced */
    uint32_t failed_on;  /* the machine on which a sync of it has failed; 0: none */
    uint32_t pages;      /* the first of its saved pages; 0: none */
    uint64_t changed_ns; /* by the wall clock; 0: never, and the next two are not set */
    struct timespec modified, accessed;
    uint64_t dirty_ns, synced_bytes;
    char pattern[SIMK_FILE_BYTES]; /* its name, with * for numbers */
};

/* What a page of a file held at the file's last sync.  Index 0 is not used. */
struct simk_page {
    uint32_t inode, index;
    uint32_t next_of_inode, next_of_bucket;
    /* Its sync has failed.  Linux then shows the new content, but writes it only if it changes. */
    bool is_abandoned;
};

struct simk_entry {
    uint32_t folder; /* its inode; 0: no entry */
    char name[256];
};

/* A creation has no `from`, a removal no `to`, and a rename both. */
struct simk_change {
    uint32_t machine, inode;
    struct simk_entry from, to;
    uint32_t kept_inode; /* of the file that lost its name; 0: none */
    uint64_t number;     /* also that file's name in SIMK_KEPT */
    uint64_t time_ns;
};

/* A TCP socket that a program has bound.  It may have been closed since. */
struct simk_binding {
    uint32_t host, serial; /* serial 0: the slot is free */
    uint16_t port;
    bool listens, reuses_address, reuses_port;
    uint32_t backlog, queued;
};

struct simk_active_fault {
    uint32_t machine; /* 0: the slot is free */
    struct simk_fault fault;
    uint32_t matches;               /* calls that fit its trigger */
    uint32_t visits[SIMK_COUNTERS]; /* since it began, by kind of call and file */
};

struct simk_record {
    uint64_t time_ns;
    int64_t result;
    uint32_t checksum;
    int32_t tid;
    uint32_t call;
    char process[SIMK_NAME_BYTES];
};

/* What the thread that has the turn asks of the supervisor, which thereby gets the turn. */
enum simk_upcall {
    SIMK_NO_UPCALL,
    SIMK_THREAD_ENDS,
    SIMK_PROCESS_ENDS,
    SIMK_ROOT_KILLED,
    SIMK_FLUSH, /* the output and the trace; the turn then comes back */
    SIMK_CUT,   /* the power of `cut_machine` */
    SIMK_BREAKPOINT,
    SIMK_UNAVAILABLE, /* these four with `why` */
    SIMK_UNSUPPORTED,
    SIMK_HANGS,
    SIMK_BUG,
};

struct simk_settings {
    uint64_t seed, limit_ns;
    uint32_t cores;
    uint64_t stall_ns; /* of every process; 0: none */
    bool traces;
    bool stops; /* at the first call that meets the next three */
    uint64_t stop_call, stop_ns;
    char stop_process[SIMK_NAME_BYTES];
    uint64_t disk_device, root_device, proc_device;
    uint32_t copied_inodes; /* those up to this number were there before the run */
    uint32_t output_inodes[2];
    char preload[SIMK_PATH_BYTES]; /* "LD_PRELOAD=…" */
};

struct simk_state {
    struct simk_settings settings;
    uint32_t upcall; /* enum simk_upcall; the supervisor sleeps on this word */
    uint32_t cut_machine;
    char why[512];
    uint32_t backtrace_done;
    char backtrace[8192];

    uint64_t now_ns, calls, digest;
    uint64_t schedule; /* the stream that picks threads */
    uint32_t turn;
    uint32_t thread_end; /* no slot from here on is used */
    int root_pid;
    bool root_has_ended;
    bool may_be_ready; /* a descriptor, since the kernel was last asked */
    uint64_t next_alarm_ns;
    uint32_t last_output; /* the inode that was last written to */
    /* Apart from the threads, since each switch reads all of these. */
    uint64_t due_ns[SIMK_THREADS_MAX];
    uint8_t waits[SIMK_THREADS_MAX]; /* enum simk_wait */
    struct simk_thread threads[SIMK_THREADS_MAX];
    struct simk_process processes[SIMK_PROCESSES_MAX]; /* index 0 is not used */
    struct {
        int pid;
        uint64_t last_call;
    } ended[SIMK_PROCESSES_MAX];    /* by process id, modulo the size */
    uint64_t failure_call;          /* 0: none is marked */
    uint32_t starts[SIMK_COUNTERS]; /* by command line */

    char static_program[SIMK_PATH_BYTES]; /* that the thread with the turn begins; "": none */

    uint32_t next_port, socket_serial, binding_end;
    struct simk_binding bindings[SIMK_BINDINGS_MAX];
    bool may_abort;                  /* a program has set SO_LINGER */
    uint32_t aborted[SIMK_COUNTERS]; /* the latest ends of connections that were reset so */

    uint64_t stream_count;
    struct {
        uint64_t host_number, number; /* of its inode; `number` 0: the slot is free */
    } streams[SIMK_STREAMS_MAX];      /* pipes and sockets, by hash */

    uint32_t fault_end;
    uint32_t visits[SIMK_COUNTERS]; /* by machine, kind of call and file */
    struct simk_active_fault faults[SIMK_FAULTS_MAX];

    uint32_t change_count, page_end, free_page;
    uint32_t inode_end; /* no record from here on is known */
    uint64_t changes_made;
    struct simk_change changes[SIMK_CHANGES_MAX]; /* oldest first */
    uint32_t buckets[SIMK_PAGES_MAX];
    struct simk_page pages[SIMK_PAGES_MAX];
    struct simk_inode inodes[SIMK_INODES_MAX];
    uint8_t page_bytes[SIMK_PAGES_MAX][SIMK_PAGE_BYTES];

    uint32_t record_count;
    struct simk_record records[SIMK_RECORDS_MAX];
};

/* This process's mapping of it; NULL outside a simulation. */
extern struct simk_state *simk;
