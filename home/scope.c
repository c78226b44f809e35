#include "home/scope.h"

#include <string.h>

#define LOG "log.level log.format "
#define KEYS "signer.keystore signer.password_file signer.remote l1.keystore l1.password_file "
#define SENDER "l1.* signer.password_file -l1.daily_budget_gwei -l1.max_lag_blocks "
/* What commands on L1 read of the home's node. */
#define CLIENT LOG SENDER KEYS "node.role rpc.http ops.listen da.members storage.path "
#define OPERATOR CLIENT "prover.* signer.guard_db storage.cache_bytes tee.quotes upgrade.version "
#define DAEMON LOG "node.name "
#define NO_WORKER                                                                                  \
    "-prover.devices -prover.device_memory -prover.in_flight -prover.retries -prover.wrap"

/* The first row whose words begin a command's name holds. */
static const struct scope {
    const char *command;
    bool has_home;
    const char *options; /* "section.key", "section.*" or "*"; a leading "-" excludes */
} SCOPES[] = {
    {"testnet up", false, "prover.* -prover.max_lag_blocks -prover.max_lag_units"},
    {"testnet", false, ""},
    {"sim", false, ""},
    {"dev", false, ""},
    {"bench", false, ""},
    {"program", false, ""},
    {"config defaults", true, ""},
    {"status", true, LOG "ops.listen l1.endpoints l1.keystore"},
    {"top", true, LOG "ops.listen l1.endpoints l1.keystore"},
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
    {"signer", true, "log.* node.name node.role signer.* l1.keystore -signer.yield"},
    {"da", true,
     DAEMON SENDER "da.listen da.members rpc.max_conns rpc.rate_per_ip storage.cache_bytes"},
    {"attest", true, DAEMON "tee.listen"},
    {"relay", true, DAEMON SENDER},
    {"fill", true, DAEMON SENDER "fault.enabled"},
    {"prover fleet", true, DAEMON "prover.* ops.listen ops.allowed_hosts"},
    {"prover", true, DAEMON SENDER "prover.* upgrade.version"},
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

bool node_scope_has(const char *command, const char *option)
{
    bool has = false;
    for (const char *at = scope_of(command)->options; *at != '\0'; at += strspn(at, " ")) {
        const size_t len = strcspn(at, " ");
        if (at[0] == '-' && matches(at + 1, len - 1u, option))
            return false;
        has = has || matches(at, len, option);
        at += len;
    }
    return has;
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
