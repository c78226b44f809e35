/* The options of a node: one table of what there is, and where each value came from.
 *
 *     flag  >  TANDEM_SECTION_KEY in the environment  >  tandem.toml  >  default
 *
 * Apply the sources from the weakest to the strongest: defaults at init, then the file, the
 * environment, the flags.  What all nodes must have equal is in genesis, not here.
 *
 * 1. Every value was checked when it was set: type, range, form.  Getters cannot fail.
 * 2. An unknown key or section is an error with a suggestion: a mistyped limit must not silently be
 *    the default.  An unknown TANDEM_ variable is a warning, since Kubernetes sets some.
 * 3. No secret is an option: passwords and keys are named by the path of their file. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/core/error.h"
#include "common/config/toml.h"

/* The highest value of upgrade.version. */
#define NODE_OPTION_VERSION_MAX 4

#define NODE_OPTION_TEXT_MAX 1024u /* bytes of one string */
#define NODE_OPTION_ITEMS_MAX NODE_TOML_ITEMS_MAX

/* A file with this comment has nothing to migrate (legacy/defaults.h). */
#define NODE_CONFIG_MARK "# Each value in this file holds, even where it equals a default."

enum node_option {
    NODE_OPT_NODE_NAME,
    NODE_OPT_NODE_HOME,
    NODE_OPT_NODE_ROLE,
    NODE_OPT_NODE_ADMISSION_THREADS,
    NODE_OPT_NODE_EXECUTION_THREADS,
    NODE_OPT_NODE_GUEST_CHECK,
    NODE_OPT_P2P_LISTEN,
    NODE_OPT_P2P_EXTERNAL_ADDRESS,
    NODE_OPT_P2P_PEERS,
    NODE_OPT_P2P_SEEDS,
    NODE_OPT_P2P_RELAYS,
    NODE_OPT_P2P_MAX_PEERS,
    NODE_OPT_P2P_HANDSHAKE_TIMEOUT,
    NODE_OPT_MEMPOOL_MAX_TXS,
    NODE_OPT_MEMPOOL_MAX_BYTES,
    NODE_OPT_MEMPOOL_PER_ACCOUNT,
    NODE_OPT_MEMPOOL_IDLE_WAIT,
    NODE_OPT_MEMPOOL_ORDERING,
    NODE_OPT_SEQUENCER_BLOCK_GAP,
    NODE_OPT_SEQUENCER_GAS_PER_SECOND,
    NODE_OPT_SEQUENCER_FOLLOWERS,
    NODE_OPT_RPC_HTTP,
    NODE_OPT_RPC_WS,
    NODE_OPT_RPC_NAMESPACES,
    NODE_OPT_RPC_JS_TRACERS,
    NODE_OPT_RPC_MAX_BODY_BYTES,
    NODE_OPT_RPC_MAX_ANSWER_BYTES,
    NODE_OPT_RPC_MAX_CONNS,
    NODE_OPT_RPC_RATE_PER_IP,
    NODE_OPT_RPC_ALLOWED_HOSTS,
    NODE_OPT_RPC_MAX_BATCH_CALLS,
    NODE_OPT_RPC_THREADS,
    NODE_OPT_RPC_SYNC_TIMEOUT,
    NODE_OPT_RPC_ENVELOPE_PAYER,
    NODE_OPT_RPC_ENVELOPE_PASSWORD_FILE,
    NODE_OPT_RPC_ENVELOPES_PER_MINUTE,
    NODE_OPT_RPC_GAS_CAP,
    NODE_OPT_RPC_TX_FEE_CAP,
    NODE_OPT_OPS_LISTEN,
    NODE_OPT_OPS_ALLOWED_HOSTS,
    NODE_OPT_OPS_METRICS,
    NODE_OPT_OPS_DASHBOARD,
    NODE_OPT_OPS_VALIDATOR_NAMES,
    NODE_OPT_OPS_TRACES,
    NODE_OPT_OPS_TOKENS,
    NODE_OPT_OPS_ABIS,

    NODE_OPT_PORTAL_ENABLED,
    NODE_OPT_PORTAL_RPC,
    NODE_OPT_PORTAL_L1_RPC,
    NODE_OPT_PORTAL_DESTINATIONS,
    NODE_OPT_PORTAL_TOKENS,
    NODE_OPT_PORTAL_FILLERS,
    NODE_OPT_PORTAL_NAME,
    NODE_OPT_PORTAL_LOGO,
    NODE_OPT_PORTAL_COLOR,
    NODE_OPT_PORTAL_DARK_COLOR,
    NODE_OPT_PORTAL_EXPLORER,
    NODE_OPT_PORTAL_L1_EXPLORER,
    NODE_OPT_STORAGE_PATH,
    NODE_OPT_STORAGE_FORM,
    NODE_OPT_STORAGE_SYNCHRONOUS,
    NODE_OPT_STORAGE_MIN_FREE_BYTES,
    NODE_OPT_STORAGE_SNAPSHOT_BLOCKS,
    NODE_OPT_STORAGE_PRUNE,
    NODE_OPT_STORAGE_CACHE_BYTES,
    NODE_OPT_STORAGE_ARCHIVE,
    NODE_OPT_STORAGE_DROP_ARCHIVE,
    NODE_OPT_STORAGE_ADDRESS_INDEX,
    NODE_OPT_PROVER_MODE,
    NODE_OPT_PROVER_DEVICES,
    NODE_OPT_PROVER_IN_FLIGHT,
    NODE_OPT_PROVER_DEVICE_MEMORY,
    NODE_OPT_PROVER_MEM_LIMIT,
    NODE_OPT_PROVER_PLAN_THREADS,
    NODE_OPT_PROVER_BATCH_BLOCKS,
    NODE_OPT_PROVER_QUEUE,
    NODE_OPT_PROVER_RETRIES,
    NODE_OPT_PROVER_TAKEOVER_AFTER,
    NODE_OPT_PROVER_URGENT_PER_DAY,
    NODE_OPT_PROVER_MAX_LAG_BLOCKS,
    NODE_OPT_PROVER_MAX_LAG_UNITS,
    NODE_OPT_PROVER_SETUP,
    NODE_OPT_PROVER_WRAP,
    NODE_OPT_PROVER_WRAP_WAIT,
    NODE_OPT_L1_ENDPOINTS,
    NODE_OPT_L1_QUORUM,
    NODE_OPT_L1_CONFIRMATIONS,
    NODE_OPT_L1_MAX_FEE,
    NODE_OPT_L1_MIN_TIP,
    NODE_OPT_L1_DAILY_BUDGET,
    NODE_OPT_L1_RESUBMIT_AFTER,
    NODE_OPT_L1_MAX_HEAD_AGE,
    NODE_OPT_L1_CANCEL_FEE_FACTOR,
    NODE_OPT_L1_MAX_LAG_BLOCKS,
    NODE_OPT_L1_KEYSTORE,
    NODE_OPT_L1_PASSWORD_FILE,
    NODE_OPT_L1_DATA,
    NODE_OPT_L1_BENEFICIARY,
    NODE_OPT_L1_BEACON,
    NODE_OPT_DA_MEMBERS,
    NODE_OPT_DA_FALLBACK_AFTER,
    NODE_OPT_DA_LISTEN,
    NODE_OPT_TEE_ATTESTER,
    NODE_OPT_TEE_LISTEN,
    NODE_OPT_TEE_QUOTES,
    NODE_OPT_UPGRADE_VERSION,
    NODE_OPT_UPGRADE_HEIGHT,
    NODE_OPT_SIGNER_KEYSTORE,
    NODE_OPT_SIGNER_PASSWORD_FILE,
    NODE_OPT_SIGNER_GUARD_DB,
    NODE_OPT_SIGNER_REMOTE,
    NODE_OPT_SIGNER_YIELD,
    NODE_OPT_SIGNER_LISTEN,
    NODE_OPT_SIGNER_NODES,
    NODE_OPT_LOG_LEVEL,
    NODE_OPT_LOG_FORMAT,
    NODE_OPT_LOG_FILE,
    NODE_OPT_LOG_ROTATE_BYTES,
    NODE_OPT_FAULT_ENABLED,
    NODE_OPTIONS_COUNT,
};

enum node_option_kind {
    NODE_OPTION_TEXT,
    NODE_OPTION_CHOICE,   /* one word of a few */
    NODE_OPTION_SOCKET,   /* "host:port", host a name, an IPv4 or a bracketed IPv6 address */
    NODE_OPTION_PEER,     /* "id@host:port"; as SOCKET, it may be empty where that is the default */
    NODE_OPTION_ID,       /* a transport id: 64 hex digits */
    NODE_OPTION_HOST,     /* a host name without a port, "*.suffix" or "*" */
    NODE_OPTION_IP,       /* an IPv4 or IPv6 address, without brackets or a port */
    NODE_OPTION_LABEL,    /* "0xADDRESS=NAME": 42 characters, "=", and at least one more */
    NODE_OPTION_ADDRESS,  /* of an account: "0x" and 40 hex digits */
    NODE_OPTION_COLOR,    /* "#rgb" or "#rrggbb", or empty */
    NODE_OPTION_LINK,     /* an http or https URL that paths can be appended to, or empty */
    NODE_OPTION_DURATION, /* "250ms", "5s", "2m", "1d"; held in nanoseconds */
    NODE_OPTION_BYTES,    /* 4096, "256MiB", "1 GB" */
    NODE_OPTION_GWEI,     /* 200, 0.5; held in wei */
    NODE_OPTION_INTEGER,
    NODE_OPTION_BOOLEAN,
};

enum node_option_origin {
    NODE_ORIGIN_DEFAULT,
    NODE_ORIGIN_FILE,
    NODE_ORIGIN_ENVIRONMENT,
    NODE_ORIGIN_FLAG,
};

/* What one option is. */
struct node_option_info {
    const char *section, *key;
    enum node_option_kind kind;
    bool list;
    const char *initial; /* as a variable would say it; a list's items are parted by commas */
    const char *choices; /* of CHOICE: words parted by spaces */
    int64_t least, most; /* of an item's number */
    const char *summary; /* for `config show` and the manual */
};

/* One item of a value. */
struct node_option_item {
    char *text; /* every kind but INTEGER, BYTES, GWEI and BOOLEAN; malloc'ed */
    int64_t
        number; /* INTEGER, BYTES, DURATION in ns, GWEI in wei, BOOLEAN 0 or 1, CHOICE its index */
};

struct node_option_value {
    struct node_option_item *items; /* [count]; exactly one unless a list */
    uint32_t count;
    enum node_option_origin origin;
    uint32_t line, column; /* FILE */
};

struct node_config {
    struct node_option_value values[NODE_OPTIONS_COUNT];
    char *file; /* as named by the caller; NULL without one */
};

/* Why a value was refused: up to three lines, what and where, then what to do. */
struct node_config_error {
    char text[480];
};

const struct node_option_info *node_option_info(enum node_option option);

/* All defaults.  Aborts when there is no memory for them. */
void node_config_init(struct node_config *c);
void node_config_reset(struct node_config *c);

/* Apply `text`, the content of the file named `name` (for messages).  TD_E_MALFORMED: *error says
 * file:line:column, what was expected and a suggestion; the config is then half changed and must
 * not be used. */
TD_MUST_CHECK enum td_error node_config_file(struct node_config *c, struct node_config_error *error,
                                             const char *name, struct td_bytes text);

/* Apply every TANDEM_SECTION_KEY of an environ-like array.  TANDEM_HOME, TANDEM_CONFIG and
 * TANDEM_TESTNET are the command line's; they and unknown variables are passed over. */
TD_MUST_CHECK enum td_error node_config_environment(struct node_config *c,
                                                    struct node_config_error *error,
                                                    char *const *environment);

/* Whether there are unknown TANDEM_ variables; *warning then names them in one line. */
bool node_config_unknown_variables(struct node_config_error *warning, char *const *environment);

/* Apply one flag: name "section.key" and its value as text. */
TD_MUST_CHECK enum td_error node_config_flag(struct node_config *c, struct node_config_error *error,
                                             const char *name, const char *text);

/* ---- values.  Asking a list for one value, or for another kind, is a bug. */

const char *node_config_text(const struct node_config *c, enum node_option option);
int64_t node_config_number(const struct node_config *c, enum node_option option);
bool node_config_boolean(const struct node_config *c, enum node_option option);
uint32_t node_config_count(const struct node_config *c, enum node_option option);
const struct node_option_item *node_config_item(const struct node_config *c,
                                                enum node_option option, uint32_t index);

/* Whether both have the same value for `option`, wherever it came from. */
bool node_config_same(const struct node_config *a, const struct node_config *b,
                      enum node_option option);

/* Print as TOML that node_config_file reads back to the same values.  `origins` puts behind each
 * line where it came from.  Credentials and access keys in URLs are printed as ***, then it does
 * not read back. */
void node_config_print(const struct node_config *c, FILE *out, bool origins);

/* The same without origins, each option under two comments: its meaning, and what it expects.
 * Obsolete options are left out.  packaging/reference.py reads the comments. */
void node_config_print_commented(const struct node_config *c, FILE *out);
