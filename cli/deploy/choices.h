/* Reads what the operator chooses for a deployment or an upgrade from the command line. */
#pragma once

#include "home/options.h"
#include "l1/deploy/plan.h"

/* The members of struct node_l1_choices as typed; NULL: not given. */
struct node_l1_choice_flags {
    const char *council;    /* "none", "development", or twelve addresses with commas between */
    const char *admission;  /* an address */
    const char *inbox_rate; /* a number */
    const char *capacity;   /* a number */
    bool back, test_token;
    const char *governance; /* "stage1" or "stage2" */
    const char *proofs;     /* "hash" or "pairing" */
    const char *data;       /* "rollup", "validium" or "volition" */
    const char *committee;  /* "development", or addresses with commas between */
};

/* An exit code, whose reason is on `err`. */
int node_l1_choices_read(struct node_l1_choices *out, const struct node_cli *cli, FILE *err,
                         const struct node_l1_choice_flags *flags, const struct node_genesis *g);
/* The same for a capacity, typed as the argument `name`. */
int node_l1_capacity_read(uint64_t *out, const struct node_cli *cli, FILE *err, const char *name,
                          const char *text, const struct node_genesis *g);

/* --deposit AMOUNT --for LIST, as typed or NULL.  An exit code, whose reason is on `err`. */
int node_l1_deposits_read(struct node_l1_deposits *out, const struct node_cli *cli, FILE *err,
                          const char *amount, const char *list);
