/* Which daemons a fault hits, and the faults of whole machines, which the simulator carries out. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "common/exit_codes.h"
#include "testnet/faults/fault.h"
#include "testnet/network/daemons.h"

#define MS_NS UINT64_C(1000000)

static const char *const CALLS[SIMK_SITES] = {
    [SIMK_AT_ONCE] = "",         [SIMK_AT_ANY] = "any",       [SIMK_AT_OPEN] = "open",
    [SIMK_AT_READ] = "read",     [SIMK_AT_WRITE] = "write",   [SIMK_AT_SYNC] = "sync",
    [SIMK_AT_RENAME] = "rename", [SIMK_AT_UNLINK] = "unlink", [SIMK_AT_ACCEPT] = "accept",
    [SIMK_AT_SEND] = "send"};

const char *testnet_call_name(enum simk_site site)
{
    return CALLS[site];
}

bool testnet_call_parse(enum simk_site *out, const char *text)
{
    for (uint32_t i = 0; i < SIMK_SITES; i++) {
        *out = (enum simk_site)i;
        if (strcmp(text, CALLS[i]) == 0)
            return true;
    }
    return false;
}

const char *testnet_trigger_read(struct testnet_fault *f, const char *call, const char *file,
                                 uint32_t nth)
{
    struct simk_trigger *t = &f->trigger;
    const bool is_io = f->kind == TESTNET_FAULT_IO,
               is_given = call != NULL || file != NULL || nth != 0;
    const bool ignores_syncs = is_io && strcmp(f->word, "no-sync") == 0;
    if (!is_io && f->kind != TESTNET_FAULT_POWER)
        return is_given ? "no call, file or nth, which are for power and io" : NULL;
    if (ignores_syncs && (call != NULL || nth != 0))
        return "no call or nth with no-sync";
    t->site = is_given || (is_io && strcmp(f->word, "error") == 0) ? SIMK_AT_ANY : SIMK_AT_ONCE;
    t->nth = nth;
    if (call != NULL && (call[0] == '\0' || !testnet_call_parse(&t->site, call)))
        return "a call among " TESTNET_CALL_WORDS;
    if (t->site == SIMK_AT_ACCEPT && (file != NULL || (is_io && strcmp(f->word, "error") != 0)))
        return "io = \"error\" and no file with accept";
    if (t->site == SIMK_AT_SEND && is_io)
        return "kind = \"power\" with send";
    if (file != NULL &&
        (file[0] == '\0' || strlen(file) >= sizeof t->file || strpbrk(file, "/\"\\\n") != NULL))
        return "a file's name without its folder, such as guard.db or *.db-wal";
    (void)snprintf(t->file, sizeof t->file, "%s", file != NULL ? file : "");
    return NULL;
}

void testnet_trigger_print(const struct simk_trigger *t, FILE *out)
{
    if (t->site != SIMK_AT_ONCE)
        fprintf(out, " at %s", t->site == SIMK_AT_ANY ? "call" : CALLS[t->site]);
    if (t->nth != 0)
        fprintf(out, " %" PRIu32, t->nth);
    if (t->file[0] != '\0')
        fprintf(out, " of %s", t->file);
}

/* ---- whom it hits */

static bool names(const struct testnet_fault *f, const struct testnet *t, uint32_t daemon)
{
    return f->service[0] != '\0'
               ? daemon == testnet_service_daemon(testnet_service_find(t, f->service))
               : testnet_nodes_have(f->a, daemon);
}

bool testnet_fault_covers(const struct testnet_fault *f, const struct testnet *t, uint32_t daemon)
{
    char home[NODE_PATH_BYTES], other[NODE_PATH_BYTES];
    if (f->kind == TESTNET_FAULT_SUBMITTER) {
        for (uint32_t i = 0; i < testnet_count(t); i++)
            if (testnet_fault_hits(f, i) &&
                daemon == testnet_service_daemon(testnet_settle_service(i)))
                return true;
        return false;
    }
    if (f->kind == TESTNET_FAULT_OPERATOR && daemon >= TESTNET_NODES_MAX)
        return t->has_l1 &&
               testnet_fault_covers(
                   &(struct testnet_fault){.kind = TESTNET_FAULT_SUBMITTER, .a = f->a}, t, daemon);
    if (f->kind == TESTNET_FAULT_PROVER)
        return daemon == testnet_service_daemon(TESTNET_PROVER);
    if (!testnet_is_machine_fault(f))
        return f->kind < TESTNET_FAULT_L1 && names(f, t, daemon);
    if (!testnet_daemon_home(home, t, daemon))
        return false;
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++)
        if (testnet_daemon_home(other, t, i) && strcmp(home, other) == 0 && names(f, t, i))
            return true;
    return false;
}

bool testnet_faults_hold(const struct testnet_faults *list, const struct testnet *t,
                         uint32_t daemon)
{
    for (const struct testnet_fault *f = list->list; f < list->list + list->count; f++)
        if ((f->kind == TESTNET_FAULT_KILL || f->kind == TESTNET_FAULT_STOP ||
             f->kind == TESTNET_FAULT_POWER || f->kind == TESTNET_FAULT_SUBMITTER ||
             f->kind == TESTNET_FAULT_PROVER) &&
            testnet_fault_covers(f, t, daemon))
            return true;
    return false;
}

/* ---- the simulator's part */

static enum simk_fault_kind simulated_kind(const struct testnet_fault *f)
{
    if (f->kind != TESTNET_FAULT_IO)
        return f->kind == TESTNET_FAULT_POWER ? SIMK_POWER : SIMK_BUSY;
    return strcmp(f->word, "error") == 0  ? SIMK_ERROR
           : strcmp(f->word, "full") == 0 ? SIMK_FULL
                                          : SIMK_NO_SYNC;
}

int testnet_machine_request(struct simk_fault *out, enum simk_request request,
                            const struct testnet_fault *f, const struct testnet *t, uint32_t daemon)
{
    char home[NODE_PATH_BYTES];
    errno = ENOENT;
    if (!testnet_daemon_home(home, t, daemon) || !names(f, t, daemon))
        return -1;
    *out = (struct simk_fault){.id = f->id,
                               .home = home,
                               .kind = simulated_kind(f),
                               .trigger = f->trigger,
                               .span_ns = f->span_ms * MS_NS};
    const int result = simk_control(request, out);
    out->home = NULL;
    return result;
}

int testnet_machine_fault(const struct testnet *t, const struct testnet_fault *f, bool begins,
                          const struct node_cli *cli, FILE *err)
{
    struct simk_fault unused;
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++)
        if (testnet_machine_request(&unused, begins ? SIMK_BEGIN : SIMK_END, f, t, i) != 0 &&
            errno != ENOENT)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "the simulator refuses the fault: %s",
                                 strerror(errno));
    return NODE_EXIT_OK;
}
