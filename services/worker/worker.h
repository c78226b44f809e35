/* The prover as a library: one process's guest image, device and job store.  `tandem prover` and
 * the settlement daemon each fill a configuration and own one struct node_worker.
 *
 * 1. A function that returns int returns an exit code (common/exit_codes.h) and has reported the
 *    reason by prover_fail.
 * 2. Until `serving` is set, reports are plain lines on config.err, as a command's are.  From then
 *    on they are log events with a code. */
#pragma once

#include <stdio.h>

#include "base/host/log.h"
#include "common/config/options.h"
#include "home/image.h"
#include "services/worker/prover.h"
#include "storage/jobs.h"

/* The input of a NODE_JOB_RUN: the program's digest, nine little-endian words; then what the guest
 * finds in its input region. */
#define PROVER_JOB_ID_BYTES sizeof(struct td_p2_digest)

/* Pointers are borrowed for the life of the worker.  Zero is a default for all but the first five.
 */
struct node_worker_config {
    const struct node_config *options; /* the section [prover] */
    const char *home;                  /* has data/jobs.db, unless prover.queue names a server */
    const struct td_log *log;
    FILE *err;
    const char *command; /* begins the lines on err: "prover work" */

    FILE *out;                      /* results, a line each; NULL: none */
    const char *elf_path;           /* NULL: `guest` */
    enum node_guest guest;          /* unless a job or L1 names another */
    const char *name;               /* in the job store; NULL: host and process */
    const struct node_setup *setup; /* of wraps; NULL: none */
    uint32_t threads;               /* 0: one for each core */
    uint32_t lease_s;               /* 0: 60 */
    bool has_device;                /* `device` overrides prover.mode and prover.devices */
    uint32_t device;
    /* Progress of a proof, while one at a time is made.  `job` is called with its id before it, and
     * with 0 after it.  Both take progress.self. */
    struct node_prover_watch progress;
    void (*job)(void *self, uint64_t id);
};

/* Zeroed but for `config` at first; prover_close at the end. */
struct node_worker {
    struct node_worker_config config;
    bool serving;
    uint8_t *elf;
    size_t elf_bytes;
    bool loaded, memory_checked;
    struct node_prover prover;
    bool knows_newest;
    struct td_p2_digest newest; /* see prover_newest_program */
    /* Of prover_device.h. */
    uint32_t device_entry; /* this worker's in prover.devices, from 1; 0: any */
    FILE *device_news;     /* is told what proves; may be NULL */
    bool proves;           /* false: no device is opened */
    bool chosen, has_gpu;
    char why_unused[128]; /* a card that is there and did not open; or empty */
    bool successor;       /* of a process that lost its GPU */
    bool plain_kernels;   /* an earlier process gave up the fast ones */
    uint64_t
        replaceable_ns; /* from then on a new process follows one that lost its GPU; 0: never */
    struct gpu gpu;
};

/* The configured image, ready to prove and verify: c->prover. */
int prover_load(struct node_worker *c);
/* The image at `path` (NULL: that of `guest`) with the configured threads, memory and device.
 * When *elf is not NULL afterwards, the caller frees it and *out. */
int prover_load_image(struct node_worker *c, struct node_prover *out, uint8_t **elf, size_t *len,
                      const char *path, enum node_guest guest);
/* The program of the installed newest guest, for l1/calls/guest.h; zero if it does not load.  The
 * first call takes a second if that image is not the released one.  For one thread at a time. */
const struct td_p2_digest *prover_newest_program(struct node_worker *c);
/* Threads beside the caller's. */
size_t prover_pool_threads(const struct node_worker *c);
#define PROVER_MEMORY_TEXT_BYTES 160u
/* Returns whether prover.mem_limit exceeds this process's memory, and writes both into `text`. */
bool prover_lacks_memory(const struct node_config *options, char text[PROVER_MEMORY_TEXT_BYTES]);
/* Returns how many threads plan runs: prover.plan_threads, or what cores and memory allow. */
uint32_t prover_plan_threads(const struct node_worker *c);
void prover_close(struct node_worker *c);

/* Report why something ends or cannot begin; returns `code`. */
__attribute__((format(printf, 3, 4))) int prover_fail(const struct node_worker *c, int code,
                                                      const char *format, ...);
/* A warning with a code of common/codes.h; `job` is 0 where it is about none. */
void prover_warn(const struct node_worker *c, uint16_t code, const char *message, uint64_t job,
                 const char *why);
/* A line of routine news on `to`.  It is logged too if `to` is NULL or the log is JSON. */
__attribute__((format(printf, 4, 5))) void
prover_tell(const struct node_worker *c, FILE *to, const char *message, const char *format, ...);

uint64_t prover_now_ns(void); /* monotonic */
uint64_t prover_now_ms(void); /* since 1970 */

/* Write a new file whole; an existing one is never replaced. */
int prover_write_new(struct node_worker *c, const char *path, const void *bytes, size_t len);

/* ---- prover_work.c */

/* The GPU is lost and no job is left half done; returned from c->replaceable_ns on. */
#define PROVER_WORK_AGAIN 75
/* Prove jobs until SIGINT or SIGTERM. */
int prover_work(struct node_worker *c);

/* ---- prover_jobs.c */

/* Of a job store: in the home folder, or on a PostgreSQL server. */
struct prover_place {
    const char *file, *schema;
};

/* Opens the job store at that place, with the errors of storage/jobs.h, and reports nothing. */
TD_MUST_CHECK enum td_error prover_store_open_at(struct node_worker *c,
                                                 const struct prover_place *place, bool create,
                                                 struct store_jobs **jobs,
                                                 struct store_error *error);
/* The job store that prover.queue names. */
int prover_store_open(struct node_worker *c, bool create, struct store_jobs **jobs);
/* Opens the store that has job `id`, or else today's; *old_job: it is release 0.1's.  An exit code.
 */
int prover_open_job(struct node_worker *c, uint64_t id, struct store_jobs **jobs, bool *old_job);
/* Whether it would open; changes nothing.  TD_E_NOTFOUND: it would be made.  *workers gets the
 * number that are alive, or 0. */
TD_MUST_CHECK enum td_error prover_store_check(const struct node_config *options, const char *home,
                                               uint64_t *workers, struct store_error *error);
int prover_store_failed(struct node_worker *c, enum td_error err, const struct store_error *error);
/* Add a job that proves the configured image on the file at `path`. */
int prover_add(struct node_worker *c, const char *path);
/* The guest's part of a NODE_JOB_RUN's input; false when it is not for `prover`. */
TD_MUST_CHECK bool prover_run_body(struct td_bytes *out, const struct node_prover *prover,
                                   struct td_bytes input);
int prover_retry(struct node_worker *c, uint64_t id);
