/* Shared by the files of `tandem prover check`.  What a part calls does not return after an error,
 * and frees nothing: the part's process ends, and the supervisor clears up. */
#pragma once

#include <jansson.h>
#include <sys/resource.h>
#include <sys/types.h>

#include "cli/prover/subcommands.h"
#include "storage/jobs.h"

enum check_workload {
    CHECK_SMALL, /* two runs of five transfers */
    CHECK_LARGE, /* two of 5,000 */
    CHECK_TRANSFERS,
    CHECK_ERC20,
    CHECK_SWAPS,
    CHECK_WORKLOADS
};

/* A workload, whose runs are files that check_run_path names. */
struct check_runs {
    uint32_t count;
    uint64_t transactions, gas;
};

struct check {
    struct prover_command *c;
    uint32_t device;
    double scale;                 /* of the sizes; 1 by default */
    FILE *screen, *report;        /* both get every line */
    char folder[NODE_PATH_BYTES]; /* temporary */
    char bus_id[32];              /* of the card; empty if the driver does not say */
    struct check_runs runs[CHECK_WORKLOADS];
    /* Of the task that this process is: a part, or the preparation of a workload. */
    const char *task;
    json_t *figures;
};

/* ---- report.c */

/* A line of the report. */
__attribute__((format(printf, 2, 3))) void check_say(const struct check *k, const char *format,
                                                     ...);
/* Takes an object, and adds its members to the task's figures. */
void check_record(const struct check *k, json_t *members);

/* These end the task's process, and leave its result for check_result. */
[[noreturn]] void check_pass(const struct check *k);
[[noreturn]] __attribute__((format(printf, 2, 3))) void check_fail(const struct check *k,
                                                                   const char *format, ...);
[[noreturn]] __attribute__((format(printf, 2, 3))) void check_skip(const struct check *k,
                                                                   const char *format, ...);
/* The caller's {"result", "why", "figures"}; NULL if the task left none. */
json_t *check_result(const struct check *k, const char *task);

/* A name in the temporary folder. */
__attribute__((format(printf, 3, 4))) void
check_path(char out[NODE_PATH_BYTES], const struct check *k, const char *format, ...);
/* `size` times the scale, and at least 1. */
uint64_t check_scaled(const struct check *k, uint64_t size);
/* Monotonic. */
double check_seconds(void);
/* Sorts the values, of which there is at least one. */
double check_median(double *values, size_t count);

/* ---- process.c */

#define CHECK_WORDS_MAX (NODE_CLI_WORDS_MAX + NODE_OPTIONS_COUNT)
#define CHECK_LINE_BYTES 1024u

/* A command line that owns its words, and begins zeroed. */
struct check_words {
    size_t count;
    char *argv[CHECK_WORDS_MAX + 1u];
};

struct check_child {
    pid_t pid; /* 0: it has ended, and the next two are set */
    int status;
    struct rusage usage; /* with that of the children that it has waited for */
    char log[NODE_PATH_BYTES];
    FILE *unread; /* of the log */
};

__attribute__((format(printf, 2, 3))) void check_word(struct check_words *w, const char *format,
                                                      ...);
/* Adds the words that blanks part. */
void check_words_split(struct check_words *w, const char *text);
/* Begins the line with this program, and then the words of `command`. */
void check_words_tandem(struct check_words *w, const struct check *k, const char *command);
/* Adds the options of section [prover] that the user has set, in whatever way. */
void check_words_options(struct check_words *w, const struct check *k);

/* Starts the program that the first word names, and frees the words.  Its output goes to a log of
 * this name in the temporary folder. */
void check_start(struct check_child *out, const struct check *k, struct check_words *w,
                 const char *name);
/* Does not wait. */
bool check_has_ended(struct check_child *child);
/* Waits for the end, and fails with the last lines of the log unless that was a success. */
void check_finish(const struct check *k, struct check_child *child, const char *what);
/* Says the last lines of a log. */
void check_say_tail(const struct check *k, const char *path, uint32_t lines);
/* The next line of a file that grows, from malloc and without its end; NULL until it is whole. */
char *check_whole_line(FILE *from);
/* The same, cut to fit. */
bool check_line(char out[CHECK_LINE_BYTES], FILE *from);
double check_core_seconds(const struct rusage *usage);
/* Between two looks at something that is timed. */
void check_nap(void);

/* Kills and reaps all descendants but spared[count].  The caller must be a subreaper. */
void check_sweep(const pid_t *spared, size_t count);

/* ---- workload.c */

const char *check_workload_name(enum check_workload workload);
void check_run_path(char out[NODE_PATH_BYTES], const struct check *k, enum check_workload workload,
                    uint32_t index);
/* As a guest sees it, from malloc. */
struct td_bytes check_run_read(const struct check *k, enum check_workload workload, uint32_t index);
/* Writes the runs, and records "runs", "transactions" and "gas". */
void check_prepare(const struct check *k, enum check_workload workload);

/* ---- busy.c: NVIDIA's management library, which comes with the driver */

struct check_busy {
    void *device; /* NULL: the share is unknown */
    int (*read)(void *device, unsigned percents[2]);
    double sum, next_s;
    uint32_t samples;
};

/* Empty if it is unknown.  It starts CUDA's driver in this process. */
void check_bus_id(char *out, size_t cap, uint32_t device);
void check_busy_open(struct check_busy *out, const char *bus_id);
/* Takes a sample if one is due. */
void check_busy_sample(struct check_busy *b);
/* The mean of the samples in percent; negative if there are none. */
double check_busy_percent(const struct check_busy *b);

/* ---- queue.c: a job store with a worker on the card */

struct check_queue {
    char home[NODE_PATH_BYTES];
    struct store_jobs *jobs;
    struct check_child worker;
    bool is_ready; /* the worker has opened the card, and has looked for a job */
};

/* Makes a new store, and starts its worker. */
void check_queue_open(struct check_queue *out, const struct check *k);
/* Begins the line with `tandem COMMAND`, for this store. */
void check_queue_words(struct check_words *w, const struct check_queue *q, const struct check *k,
                       const char *command);
/* Fails if the worker has ended or had trouble. */
void check_queue_watch(struct check_queue *q, const struct check *k);
/* Watches, and returns whether that job is done. */
bool check_queue_is_done(struct check_queue *q, const struct check *k, uint64_t id);
/* All jobs in order, from malloc. */
struct store_job *check_queue_jobs(const struct check_queue *q, const struct check *k,
                                   size_t *count);
/* Stops the worker, and fails unless the card has made each job's proofs at the first attempt.
 * Returns how many those are. */
uint64_t check_queue_close(struct check_queue *q, const struct check *k);

/* Fails if this line of a prover tells of a retry or of the CPU, and repeats it if it is other
 * news. */
void check_heed(const struct check *k, const char *line);
/* Fails if the store's workers have counted a retry or a fallback.  Returns the card's proofs. */
uint64_t check_fleet(const struct check *k, struct store_jobs *jobs);

/* ---- supervisor.c */

struct check_part {
    const char *name;
    void (*run)(const struct check *k);
    uint32_t limit_s;     /* at a scale of 1 or less */
    uint32_t needs, uses; /* workloads, a bit for each; it goes on without the latter */
    bool is_timed;        /* by the host's clock, so no workload may be prepared meanwhile */
    bool is_optional;
};

struct check_plan {
    const struct check_part *parts[NODE_CLI_WORDS_MAX + 1u]; /* the first tries the card */
    size_t count;
    uint64_t limit_s; /* of each part; 0: its own */
};

/* Runs the parts and reports them.  k->folder is made and removed here.  An exit code. */
int check_supervise(struct check *k, const struct check_plan *plan);

/* ---- the parts */

/* card.c */
void check_card(const struct check *k);
void check_fast_kernels(const struct check *k);
void check_plain_kernels(const struct check *k);
/* kernel_tests.c */
void check_kernel_tests(const struct check *k);
void check_sanitizer(const struct check *k);
/* proof.c, rate.c, latency.c, profile.c, network.c */
void check_proof(const struct check *k);
void check_transfers(const struct check *k);
void check_erc20(const struct check *k);
void check_swaps(const struct check *k);
void check_latency(const struct check *k);
void check_profile(const struct check *k);
void check_network(const struct check *k);
