/* Shared by the subcommands of `tandem prover`. */
#pragma once

#include "home/options.h"
#include "services/worker/setup.h"
#include "services/worker/worker.h"

struct prover_command {
    struct node_cli cli;
    FILE *out, *err;
    const char *elf_path, *guest, *set_name, *file, *threads, *repeat, *gas_rate, *scale, *limit;
    const char *l1, *verifier, *sender;
    bool onchain, wrap;
    const char *setup_name;
    struct node_setup setup; /* zeroed until a command opens it */
    struct td_addr verifier_address;
    const char *worker, *lease, *listen, *device;
    struct td_log log;
    struct node_worker w; /* configured from the above */
    /* Of the progress line. */
    uint64_t begun_ns, job; /* job: of a worker, or 0 */
    bool drawn, stopped;
};

/* A node_prover_watch function over a struct prover_command: the progress line. */
bool prover_progress(void *self, enum node_prover_step step, uint32_t part, uint32_t parts);

/* "0x" and the output's nine words, each as eight digits. */
void prover_print_output(FILE *to, const uint32_t output[RV32_OUTPUT_WORDS]);

/* Reports a valid proof with its output, and posts it if --onchain is given.  An exit code. */
int prover_valid(struct prover_command *c, const uint32_t output[RV32_OUTPUT_WORDS],
                 const struct prv_key *key, struct td_bytes proof);
/* Reports why a proof is not valid, and returns the exit code for that. */
int prover_not_valid(struct prover_command *c, const char *why);

int prover_security(struct prover_command *c);

/* A line of figures; a digest and a line's end. */
void prover_print_run(const struct prover_command *c, const struct node_proof *proof);
void prover_print_digest(FILE *to, const struct td_p2_digest *digest);

int prover_final(struct prover_command *c);
int prover_whitelist(struct prover_command *c);
/* `tandem prover verify` for the proof of a circuit, and --onchain.  An exit code. */
int prover_verify_aggregate(struct prover_command *c, struct td_bytes proof);
/* Check --onchain and what goes with it; fills *out if it is given.  An exit code. */
int prover_verifier(struct prover_command *c, struct td_addr *out);
/* Verify a proof of set F and send it to the contract of --verifier. */
int prover_post(struct prover_command *c, const struct prv_key *key, struct td_bytes proof);
int prover_contract(struct prover_command *c);
/* Before long work: can this new file be made?  An exit code. */
int prover_check_new(struct prover_command *c, const char *path);

/* ---- prover_wrap.c; exit codes */

/* Opens c->setup. */
int prover_need_wrap_key(struct prover_command *c, struct plonk_key *out);
int prover_wrap_keys(struct prover_command *c);
int prover_setup(struct prover_command *c);
int prover_verify_wrap(struct prover_command *c, struct td_bytes proof);
/* Asks the contract of --verifier about a valid wrap. */
int prover_post_wrap(struct prover_command *c, struct td_bytes proof);
/* False, without output, if it is no wrap. */
bool prover_inspect_wrap(struct prover_command *c, struct td_bytes proof);
