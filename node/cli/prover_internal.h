/* Shared by prover.c (commands over files), prover_jobs.c (the job store as seen from outside) and
 * prover_work.c (its workers). */
#pragma once

#include "node/home/options.h"
#include "node/prove/prover.h"
#include "storage/jobs.h"

/* The input of a NODE_JOB_RUN: the program's digest, nine little-endian words; then what the guest
 * finds in its input region. */
#define PROVER_JOB_ID_BYTES sizeof(struct td_p2_digest)

struct prover_command {
    struct node_cli cli;
    FILE *out, *err;
    const char *elf_path, *set_name, *file, *threads, *repeat, *gas_rate;
    const char *l1, *verifier, *sender;
    bool onchain;
    struct td_addr verifier_address;
    const char *worker, *lease; /* its name in the job store; seconds */
    bool old_job;               /* the one that the command line names is release 0.1's */
    uint8_t *elf;
    size_t elf_bytes;
    bool loaded;
    struct node_prover prover;
    struct node_prover_watch watch;
    /* Of prover_device.h. */
    const char *device;
    uint32_t device_entry; /* this worker's in prover.devices, from 1; 0: any */
    FILE *device_news;     /* is told what proves; NULL: this command makes no proof */
    bool chosen, has_gpu;
    bool successor; /* of a process that lost its GPU */
    uint64_t
        replaceable_ns; /* from then on a new process follows one that lost its GPU; 0: never */
    struct gpu gpu;
    /* Of the progress line. */
    uint64_t begun_ns, job; /* job: of a worker, or 0 */
    bool drawn, stopped;
};

/* The image of --elf with set, threads and memory as asked: c->prover.  An exit code. */
int prover_load(struct prover_command *c);
void prover_unload(struct prover_command *c);

/* A node_prover_watch function over a struct prover_command: the progress line. */
bool prover_progress(void *self, enum node_prover_step step, uint32_t part, uint32_t parts);

/* "0x" and the output's nine words, each as eight digits. */
void prover_print_output(FILE *to, const uint32_t output[RV32_OUTPUT_WORDS]);

int prover_security(struct prover_command *c);

/* A line of figures; a digest and a line's end. */
void prover_print_run(const struct prover_command *c, const struct node_proof *proof);
void prover_print_digest(FILE *to, const struct td_p2_digest *digest);
uint64_t prover_now_ns(void);

int prover_final(struct prover_command *c);
int prover_whitelist(struct prover_command *c);
/* `tandem prover verify` for the proof of a circuit, and --onchain.  An exit code. */
int prover_verify_aggregate(struct prover_command *c, struct td_bytes proof);
/* Check --onchain and what goes with it; fills *out if it is given.  An exit code. */
int prover_verifier(struct prover_command *c, struct td_addr *out);
/* Verify a proof of set F and cut it into what L1 takes; l1_proof_free after NODE_EXIT_OK. */
struct l1_proof;
int prover_cut(struct prover_command *c, struct l1_proof *out, const struct prv_key *key,
               const struct td_addr *verifier, struct td_bytes proof);
/* The same, and send it to the contract of --verifier. */
int prover_post(struct prover_command *c, const struct prv_key *key, struct td_bytes proof);
int prover_contract(struct prover_command *c);
int prover_add(struct prover_command *c);
/* The guest's part of a NODE_JOB_RUN's input; false when it is not for c->prover. */
TD_MUST_CHECK bool prover_run_body(struct td_bytes *out, const struct prover_command *c,
                                   struct td_bytes input);
int prover_retry(struct prover_command *c);
/* An exit code; or, from c->replaceable_ns on, this: the GPU is lost and no job is left half done.
 */
#define PROVER_WORK_AGAIN 75
int prover_work(struct prover_command *c);

/* The job store that prover.queue names; an exit code, and the reason is printed. */
int prover_store_open(struct prover_command *c, bool create, struct store_jobs **jobs);
/* The one that release 0.1 kept there, for reading; NULL without one.  Its workers lease jobs of
 * any kind, so this release's jobs are elsewhere, under higher ids. */
struct store_jobs *prover_store_open_old(struct prover_command *c);
int prover_store_failed(struct prover_command *c, enum td_error err,
                        const struct store_error *error);
/* The first word as a job's number, and the store that has it. */
int prover_open_job(struct prover_command *c, uint64_t *id, struct store_jobs **jobs);
uint64_t prover_now_ms(void);

/* Write a new file whole; an existing one is never replaced.  An exit code. */
int prover_write_new(struct prover_command *c, const char *path, const void *bytes, size_t len);
