/* Between the parts of cli/deploy/upgrade.h: upgrade_next.c decides the next step from what L1
 * says, with the table of legacy/table.c, and upgrade.c takes it, waits and reports. */
#pragma once

#include "cli/deploy/upgrade.h"
#include "common/exit_codes.h"
#include "l1/deploy/migration.h"
#include "services/txmgr/txmgr.h"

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

#define UPGRADE_UNDECIDED ((struct step){.kind = STEP_UNDECIDED, .code = NODE_EXIT_CHECK_FAILED})

/* What L1 has, as the table's rows ask. */
struct upgrade_survey {
    struct node_l1_addresses at; /* what stays; under `previous`, what is replaced */
    struct abi_delays delays;    /* of the chain, with `old_code` */
    bool migrates;               /* the chain has no council */
    uint32_t unlisted;           /* a bit for each version from 3 on that its council lacks */
    bool old_code;               /* some proxy has an earlier release's; only then: */
    bool old_council, old_bridge, old_chains, old_factory;
    bool old_rewards; /* of the chain, with or without `old_code` */
};

static inline bool upgrade_replaces_code(const struct upgrade_survey *s)
{
    return s->migrates || s->old_code;
}

/* In each, the pending operations are read once. */
enum upgrade_phase { PHASE_NONE, PHASE_PREPARATION, PHASE_EXECUTION };

struct upgrading {
    enum upgrade_phase checked_pending;
    bool checked_proofs;
    bool ending_waits; /* that of version 1, for another chain's upgrade */
    bool succeeded;    /* nothing is left to do for a replaced council */
    const struct node_l1_upgrade *c;
    FILE *progress;
    struct node_l1_plan plan;              /* empty until the new contracts are needed */
    struct upgrade_survey survey, planned; /* of u->latest, and what `plan` was made from */
    struct node_l1_addresses to;           /* after the operation */
    struct node_l1_plan_input in;
    char contracts[NODE_PATH_BYTES]; /* empty until they are needed */
    struct node_l1_plan wrap_plan;
    /* By version: its entry, and what replaces that for another kind of proof (zero: nothing). */
    uint64_t listed[EXEC_VERSION_MAX + 1];
    struct node_l1_program relisted[EXEC_VERSION_MAX + 1];
    struct node_l1_genesis_file file;
    struct node_l1_migration migration;
    struct node_l1_outdated outdated;
    bool raised; /* all chains were seen with a final batch of version 2 */
    bool warned; /* of a capacity that stays undeclared, if need be */
    bool warned_of_attesters;
    struct td_wei unbacked; /* genesis ether that the bridge lacks */
    struct l1_txmgr txmgr;  /* closed until something may have to be sent */
    struct node_l1_at latest;
    struct td_addr hub, verifier;
    struct td_addr council; /* the chain's at present, or zero */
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
/* Make u->step one of this kind, with this text.  Returns TD_OK. */
__attribute__((format(printf, 3, 4))) enum td_error
upgrade_next_is(struct upgrading *u, enum step_kind kind, const char *format, ...);
/* The same for sending what u->w holds. */
enum td_error upgrade_next_is_call(struct upgrading *u, const struct td_addr *to, const char *name,
                                   const char *text);
/* The step that an operation needs, with `due_s` as node_l1_read_due has it.  `op` NULL:
 * u->migration. */
enum td_error upgrade_next_of_operation(struct upgrading *u, const struct node_l1_operation *op,
                                        const char *what, uint64_t due_s);

static inline bool upgrade_is_undecided(const struct upgrading *u, enum td_error err)
{
    return err == TD_OK && u->step.kind == STEP_UNDECIDED;
}

/* As node_l1_check_entry, but the entry may pin any guest. */
enum td_error upgrade_check_verifier(const struct upgrading *u, const struct node_l1_program *entry,
                                     enum node_l1_verifier *out);
/* Fills u->contracts.  After false, u->step is a failure. */
bool upgrade_find_contracts(struct upgrading *u);
/* A step, unless all contracts of the plan are on L1. */
enum td_error upgrade_next_of_plan(struct upgrading *u, const struct node_l1_plan *plan);

/* ---- upgrade_proofs.c */

/* For a chain that migrates, once u->plan is on L1.  Without a choice of proofs, u->verifier
 * becomes the one that another chain's upgrade has listed.  It may make u->step a failure. */
enum td_error upgrade_choose_verifier(struct upgrading *u);
/* A step, unless the chosen kind of proof has its verifiers.  Fills u->relisted. */
enum td_error upgrade_next_of_proofs(struct upgrading *u, const struct td_addr *council);
/* Appends the calls that list them to u->migration. */
enum td_error upgrade_add_proofs(struct upgrading *u, const struct td_addr *council);

/* ---- upgrade_pending.c */

/* Whether the error of a search says that the endpoint does not have old events. */
bool upgrade_lacks_events(const struct upgrading *u, enum td_error err);
/* A step that fails, if a pending operation does not go with the one that leads to u->to. */
enum td_error upgrade_check_pending(struct upgrading *u, enum upgrade_phase phase);
/* Appends to u->migration the chosen kind of proof, the scheduler's roles if it lacks them, and
 * stage 2 if that was chosen.  It may make u->step a failure. */
enum td_error upgrade_add_governance(struct upgrading *u);

/* ---- legacy/ */

/* Fills u->survey.  It may make u->step a failure. */
enum td_error upgrade_survey(struct upgrading *u);
/* Makes u->plan of the contracts that the table's rows create, as node_l1_plan_verifier does. */
enum td_error upgrade_plan_rows(struct upgrading *u, char text[NODE_L1_PLAN_TEXT_BYTES]);
/* Makes u->migration of their calls, once those contracts are on L1. */
enum td_error upgrade_call_rows(struct upgrading *u);

/* For a chain that migrates: a step, unless its genesis file is on L1.  *since: then the block of
 * its first part. */
enum td_error upgrade_next_of_genesis_file(struct upgrading *u, uint64_t *since);
/* For the same: a step that fails if `owner`, that of the message hub now or after a pending
 * operation, is a factory with another bridge. */
enum td_error upgrade_check_same_bridge(struct upgrading *u, const struct td_addr *owner);

/* A step, while the council has replaced another and does not know of a frozen chain, or an
 * operation of the old scheduler is pending. */
enum td_error upgrade_next_of_succession(struct upgrading *u);

/* The step that the end of version 1 needs, or STEP_DONE. */
enum td_error upgrade_next_of_version_1(struct upgrading *u);
/* The same while u->step waits in the timelock, which stays the step if there is no other. */
enum td_error upgrade_next_meanwhile(struct upgrading *u);
