/* Between the parts of l1/deploy/upgrade.h: upgrade_next.c decides the next step from what L1 says,
 * and upgrade.c takes it, waits and reports. */
#pragma once

#include "l1/deploy/migration.h"
#include "l1/deploy/upgrade.h"
#include "l1/session/txmgr.h"

#define CODE_BYTES_MAX 24576u /* EIP-170 */
#define PENDING_PAGES 256u
#define TEXT_BYTES 640u
#define CALLDATA_BYTES NODE_L1_MIGRATION_BYTES
_Static_assert(4u + 2u * L1_ABI_WORD + NODE_L1_PART_BYTES <= CALLDATA_BYTES, "a part fits");

enum step_kind {
    STEP_UNDECIDED,
    STEP_SEND,     /* `call` */
    STEP_TIMELOCK, /* until `due_s` */
    STEP_FINALITY, /* until L1 cannot undo the upgrade */
    STEP_GOVERNOR, /* has to send `call` */
    STEP_ACTIVATE, /* the validators' turn */
    STEP_CHAINS,   /* a chain on the hub has not finalized a batch of version 2 */
    STEP_DONE,
    STEP_FAIL, /* with `code` */
};

struct step {
    enum step_kind kind;
    char name[56]; /* of the intent */
    char text[TEXT_BYTES];
    char meanwhile[TEXT_BYTES]; /* another operation that waits, or empty */
    struct l1_call call;        /* unless it is sent: empty, or for the governor */
    bool deploys;               /* `call` is a step of the plan */
    uint64_t due_s, height;
    int code;
};

struct upgrading {
    struct td_addr hub_owner; /* of the message hub */
    bool checked_pending, checked_proofs;
    bool ending_waits; /* that of version 1, for another chain's upgrade */
    const struct node_l1_upgrade *c;
    FILE *progress;
    struct node_l1_plan plan; /* empty until the new contracts are needed */
    struct node_l1_plan_input in;
    char contracts[NODE_PATH_BYTES]; /* empty until wrap_plan needs them */
    struct node_l1_plan wrap_plan;
    /* By version: its entry, and what replaces that for another kind of proof (zero: nothing). */
    uint64_t listed[EXEC_VERSION_MAX + 1];
    struct node_l1_program relisted[EXEC_VERSION_MAX + 1];
    struct node_l1_genesis_file file;
    struct node_l1_migration migration;
    struct node_l1_outdated outdated;
    bool replaces;          /* the plan is for release 0.2 */
    bool raised;            /* all chains were seen with a final batch of version 2 */
    bool warned;            /* of a capacity that stays undeclared, if need be */
    struct td_wei unbacked; /* genesis ether that the bridge lacks */
    struct l1_txmgr txmgr;  /* closed until something may have to be sent */
    struct node_l1_at latest;
    struct td_addr hub, verifier;
    struct node_l1_timelock timelock;
    struct node_l1_grants grants; /* none until they are read, or if they cannot be */
    bool read_grants;
    struct step step;
    char said[TEXT_BYTES], tried[56];
    bool resumed; /* `tried` was open from an earlier run */
    bool funded;  /* the account was found to have enough */
    uint32_t reverts;
    uint64_t stuck_s; /* since when L1 is silent or does not show a step's effect; 0: it is not */
    uint8_t calldata[CALLDATA_BYTES], code[CODE_BYTES_MAX];
    struct td_writer w; /* to `calldata` */
};

/* Unless it is open.  An exit code. */
int upgrade_open_sender(struct upgrading *u);
enum td_error upgrade_has_code(struct upgrading *u, const struct td_addr *at, bool *out);
/* Fills u->step for the block u->latest. */
enum td_error upgrade_decide(struct upgrading *u);
/* A step, unless all contracts of the plan are on L1. */
enum td_error upgrade_next_of_plan(struct upgrading *u, const struct node_l1_plan *plan);

/* ---- upgrade_proofs.c */

/* For a chain of release 0.1, once u->plan is on L1.  Without a choice of proofs, u->verifier
 * becomes the one that another chain's upgrade has listed.  It may make u->step a failure. */
enum td_error upgrade_choose_verifier(struct upgrading *u);
/* A step, unless the chosen kind of proof has its verifiers.  Fills u->relisted. */
enum td_error upgrade_next_of_proofs(struct upgrading *u, const struct td_addr *council);
/* Appends the calls that list them to u->migration. */
enum td_error upgrade_add_proofs(struct upgrading *u, const struct td_addr *council);

/* ---- upgrade_governance.c */

/* What node_l1_plan_replacement needs. */
enum td_error upgrade_read_constants(struct upgrading *u, struct node_l1_addresses *old,
                                     struct abi_delays *delays);
/* Appends to u->migration what governance lacks under this Council2: the scheduler's roles, and
 * stage 2 if that was chosen.  It may make u->step a failure. */
enum td_error upgrade_add_governance(struct upgrading *u, const struct td_addr *council);
