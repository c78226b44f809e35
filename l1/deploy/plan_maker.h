/* For those who make a plan (l1/deploy/plan.h).  plan_steps.c writes transactions, plan_contracts.c
 * those that a deployment and an upgrade share, plan_chain.c those that each chain has, and plan.c
 * the rest of a deployment.
 *
 * The first error stays in m->err, with its text, and makes all later functions do nothing. */
#pragma once

#include "l1/deploy/plan.h"

struct plan_maker {
    struct node_l1_plan *p;
    const struct node_l1_plan_input *in;
    struct node_l1_delays delays;
    char *text;
    enum td_error err;
    struct td_addr hash_verifier; /* after plan_add_verifier */
    bool by_deployer;             /* contracts are created through NODE_L1_CREATE2_DEPLOYER */
    struct td_arena_mark mark;    /* before it, */
    struct td_writer w;           /* the call being written */
    struct node_l1_artifact *artifact;
};

void plan_start(struct plan_maker *m, struct node_l1_plan *out, const struct node_l1_plan_input *in,
                char text[NODE_L1_PLAN_TEXT_BYTES]);
/* An error, if the folder has an earlier release's artifacts: their constructors differ. */
void plan_require_own_contracts(struct plan_maker *m);
/* m->err; the plan is freed unless that is TD_OK. */
enum td_error plan_finish(struct plan_maker *m);

/* Begin a transaction, whose data is written to m->w until it is ended. */
void plan_begin(struct plan_maker *m);
/* The same with the salt if the deployer needs one, and with that and a contract's linked code. */
void plan_begin_creation(struct plan_maker *m);
void plan_begin_contract(struct plan_maker *m, const char *source, const char *name);
/* The same for the creation code that m->artifact holds. */
void plan_begin_artifact(struct plan_maker *m);

/* `waits` and `work` as in struct node_l1_step.  A creation returns the contract's address. */
void plan_end_call(struct plan_maker *m, const char *name, struct l1_call call, bool waits,
                   struct node_l1_work work);
struct td_addr plan_end_creation(struct plan_maker *m, const char *name, bool waits,
                                 struct node_l1_work work);

/* Of a step that L1 can estimate at any time. */
#define PLAN_STANDS_ALONE ((struct node_l1_work){.gas = 0})

/* ---- plan_contracts.c.  Each reads addresses from m->p->at, and writes those it creates there. */

/* Those from index `first` to before `end`. */
void plan_add_libraries(struct plan_maker *m, uint32_t first, uint32_t end);
void plan_add_chain_code(struct plan_maker *m);
void plan_add_registry(struct plan_maker *m);
/* Ends the creation of a registry, whose code is begun. */
void plan_end_registry(struct plan_maker *m);
/* Its code and proxy.  With its members and the table that gives `versions` 1 and 2, or only 2,
 * their own entries; for 0, without either, and without scheduler and TEE factor. */
void plan_add_council(struct plan_maker *m, uint32_t versions);
/* With a zero `proposer`, the timelock has to grant the roles. */
void plan_add_scheduler(struct plan_maker *m, const struct td_addr *proposer);
void plan_add_bridge_code(struct plan_maker *m);
/* Its proxy. */
void plan_add_bridge(struct plan_maker *m);
void plan_add_rewards(struct plan_maker *m);
void plan_add_l2_code(struct plan_maker *m);
void plan_add_factory(struct plan_maker *m);
void plan_add_genesis_files(struct plan_maker *m);
void plan_add_tee_factor(struct plan_maker *m);
void plan_add_test_token(struct plan_maker *m);
void plan_add_verifier(struct plan_maker *m);
/* A TransparentUpgradeableProxy that the timelock owns. */
struct td_addr plan_add_proxy(struct plan_maker *m, const char *name, const struct td_addr *code,
                              struct td_bytes initializer, uint32_t slots);

/* ---- plan_chain.c */

/* The genesis file; with registrations also validators, gifts, committee and the start. */
void plan_add_chain(struct plan_maker *m);
