/* What the checks share.  doctor.c runs them and prints; files.c looks at the home, stores.c at
 * its databases, machine.c at limits and programs, network.c at ports, peers and a running node,
 * l1.c at L1, filler.c at what `tandem fill` keeps. */
#pragma once

#include "cli/found/check.h"
#include "home/home.h"

enum doctor_verdict { DOCTOR_PASS, DOCTOR_WARN, DOCTOR_FAIL };

struct doctor {
    struct node_cli cli;
    FILE *out;
    uint32_t failed, count;
    /* Functions that complain get `err`; doctor_result turns the complaint into a line. */
    FILE *err;
    char complaint[2048];
    struct node_checked *checked;
    const struct node_genesis *genesis; /* NULL: none that loads */
    bool validator, remote, signer; /* role; signer.remote is set; the home of `tandem signer` */
    bool running;                   /* a process holds the chain database */
    bool has_key;
    struct node_key_file key;
};

__attribute__((format(printf, 4, 5))) void doctor_say(struct doctor *d, const char *check,
                                                      enum doctor_verdict verdict,
                                                      const char *format, ...);
/* Whether `code` is NODE_EXIT_OK.  If not, `check` fails with what was written to d->err. */
bool doctor_result(struct doctor *d, const char *check, int code);

static inline const char *doctor_option(const struct doctor *d, enum node_option option)
{
    return node_config_text(&d->cli.config, option);
}

static inline bool doctor_has_l1(const struct doctor *d)
{
    return d->genesis != NULL && !td_addr_is_zero(&d->genesis->contract);
}

/* Checks that the home exists and is private. */
void doctor_check_folder(struct doctor *d);
void doctor_check_home(struct doctor *d);
void doctor_check_database(struct doctor *d, const char *path);
/* Advises on the form and size of that database, and names page files that are not its own. */
struct store_chain_reader;
void doctor_check_form(struct doctor *d, const char *path, struct store_chain_reader *reader);
void doctor_check_stores(struct doctor *d);
/* Checks the outboxes in the home's folder `name`, if there is one. */
void doctor_check_outboxes(struct doctor *d, const char *name);
/* Returns whether the home has a filler's offers or its folder. */
bool doctor_has_filler(const struct doctor *d);
/* Checks that filler's offers, fills, outboxes on the chains, and ether on L1. */
void doctor_check_filler(struct doctor *d);
/* Whether `tandem settle` finds its outbox on this L1. */
struct l1_rpc;
void doctor_check_outbox_l1(struct doctor *d, struct l1_rpc *rpc, const struct td_addr *account);
void doctor_check_machine(struct doctor *d);
void doctor_check_network(struct doctor *d);
void doctor_check_l1(struct doctor *d);
struct l1_rpc;
/* `rpc`: NULL if L1 does not answer. */
void doctor_check_blobs(struct doctor *d, struct l1_rpc *rpc);
