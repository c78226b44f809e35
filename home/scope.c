#include "home/scope.h"

#include <string.h>

#define LOG "log.level log.format "
#define KEYS "signer.keystore signer.password_file signer.remote l1.keystore l1.password_file "
#define SENDER "l1.* signer.password_file -l1.daily_budget_gwei -l1.max_lag_blocks "
/* What commands on L1 read of the home's node. */
#define CLIENT LOG SENDER KEYS "node.role rpc.http ops.listen da.members storage.path "
#define OPERATOR CLIENT "prover.* signer.guard_db storage.cache_bytes tee.quotes upgrade.version "
#define DAEMON LOG "node.name -log.file "
/* For those that listen at the address of another option or flag. */
#define NOT_THE_NODES " -p2p.listen -rpc.http -rpc.ws"
#define NO_WORKER                                                                                  \
    "-prover.devices -prover.device_memory -prover.in_flight -prover.retries -prover.wrap"

/* The first row whose words begin a command's name holds. */
static const struct scope {
    const char *command;
    bool has_home;
    const char *options; /* "section.key", "section.*" or "*"; a leading "-" refuses */
} SCOPES[] = {
    {"testnet up", false, "prover.* -prover.max_lag_blocks -prover.max_lag_units"},
    {"testnet", false, ""},
    {"sim", false, ""},
    {"dev", false, ""},
    {"bench", false, ""},
    {"program", false, ""},
    {"config defaults", true, ""},
    {"status", true, LOG "ops.listen l1.endpoints l1.keystore -rpc.http"},
    {"top", true, LOG "ops.listen l1.endpoints l1.keystore -rpc.http"},
    {"keys", true, LOG KEYS "node.role signer.guard_db"},
    {"guard", true, LOG KEYS "node.role signer.guard_db"},
    {"db", true, LOG "storage.path storage.form"},
    {"snapshot", true, LOG "storage.path"},
    {"start", true,
     "* -l1.cancel_fee_factor -l1.daily_budget_gwei -l1.data -l1.max_fee_gwei -l1.min_tip_gwei "
     "-l1.resubmit_after -da.fallback_after -da.listen -prover.batch_blocks -prover.plan_threads "
     "-prover.queue -prover.takeover_after -prover.wrap_wait -signer.listen -signer.nodes "
     "-tee.listen -tee.quotes " NO_WORKER},
    {"settle", true,
     DAEMON
     "l1.* prover.* signer.keystore signer.password_file signer.remote node.role da.members "
     "da.fallback_after storage.path storage.cache_bytes tee.attester upgrade.version " NO_WORKER},
    {"signer", true, "log.* node.name node.role signer.* l1.keystore -signer.yield" NOT_THE_NODES},
    {"da", true,
     DAEMON SENDER
     "da.listen da.members rpc.max_conns rpc.rate_per_ip storage.cache_bytes" NOT_THE_NODES},
    {"attest", true, DAEMON "tee.listen" NOT_THE_NODES},
    {"relay", true, DAEMON SENDER "-ops.listen"},
    {"fill", true, DAEMON SENDER "fault.enabled -ops.listen"},
    {"prover fleet", true, DAEMON "prover.* ops.listen ops.allowed_hosts"},
    {"prover", true, DAEMON SENDER "prover.* upgrade.version -ops.listen"},
    {"genesis", true, LOG SENDER},
    {"bridge", true, CLIENT "portal.fillers"},
    {"force", true, CLIENT},
    {"volition", true, CLIENT},
    {"encrypt", true, CLIENT},
    {"council", true, CLIENT},
    {"pool", true, OPERATOR},
    {"rewards", true, OPERATOR},
    {"escape", true, OPERATOR "node.name"},
    {"validator", true, OPERATOR},
    {"gov", true, OPERATOR},
    {"chain", true, OPERATOR},
    {"l1", true, OPERATOR},
};

static const struct scope *scope_of(const char *command)
{
    static const struct scope ALL = {"", true, "*"};
    for (size_t i = 0; i < sizeof SCOPES / sizeof SCOPES[0]; i++) {
        const size_t len = strlen(SCOPES[i].command);
        if (strncmp(command, SCOPES[i].command, len) == 0 && strchr(" ", command[len]) != nullptr)
            return &SCOPES[i];
    }
    return &ALL;
}

bool node_scope_has_home(const char *command)
{
    return scope_of(command)->has_home;
}

static bool matches(const char *pattern, size_t len, const char *option)
{
    return pattern[len - 1u] == '*' ? strncmp(pattern, option, len - 1u) == 0
                                    : strncmp(pattern, option, len) == 0 && option[len] == '\0';
}

enum node_scope_use node_scope_use(const char *command, const char *option)
{
    const struct scope *scope = scope_of(command);
    const bool is_of_log = strcmp(option, "log.level") == 0 || strcmp(option, "log.format") == 0;
    /* Without a home, an option would seem to be meant for the nodes that the command runs. */
    enum node_scope_use use = scope->has_home || is_of_log ? NODE_SCOPE_IDLE : NODE_SCOPE_REFUSED;
    for (const char *at = scope->options; *at != '\0'; at += strspn(at, " ")) {
        const size_t len = strcspn(at, " ");
        if (at[0] == '-' && matches(at + 1, len - 1u, option))
            return NODE_SCOPE_REFUSED;
        use = matches(at, len, option) ? NODE_SCOPE_READ : use;
        at += len;
    }
    return use;
}

bool node_scope_has(const char *command, const char *option)
{
    return node_scope_use(command, option) == NODE_SCOPE_READ;
}

void node_scope_print(FILE *out, const char *command, bool prints_json)
{
    const struct scope *scope = scope_of(command);
    (void)fprintf(out, "Common options: %s%s%s--no-color",
                  scope->has_home ? "--home DIR, --config FILE, " : "",
                  node_scope_has(command, "log.level") ? "--log-level L, --log-format F, -v, " : "",
                  prints_json ? "--json, " : "");
    if (scope->options[0] != '\0')
        (void)fputs(",\n  and --section.key=VALUE for each option of `tandem config defaults` that "
                    "it reads",
                    out);
    (void)fputs(".\n", out);
}
