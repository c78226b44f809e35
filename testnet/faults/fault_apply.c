/* Carrying faults out, and undoing them. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "common/fault/fault.h"
#include "testnet/faults/fault.h"
#include "testnet/faults/mistakes.h"
#include "testnet/network/daemons.h"
#include "testnet/network/process.h"
#include "testnet/network/restart.h"

static int load(struct testnet_faults *f, const struct testnet *t, const struct node_cli *cli,
                FILE *err)
{
    if (testnet_faults_load(f, t->dir) == TD_OK)
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "%s/faults.json is damaged\nRemove it to clear every fault", t->dir);
}

static int save(const struct testnet_faults *f, const struct testnet *t, const struct node_cli *cli,
                FILE *err)
{
    if (testnet_faults_save(f, t->dir) == 0)
        return NODE_EXIT_OK;
    return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s/faults.json: %s", t->dir,
                         strerror(errno));
}

/* ---- files that nodes read */

/* Replace DIR/nK/fault/name, whole or not at all; NULL removes it.  0, or -1 with errno. */
static int tell(const struct testnet *t, uint32_t node, const char *name, const char *text)
{
    char path[NODE_PATH_BYTES];
    testnet_path(path, t, node, "fault");
    if (text != NULL && mkdir(path, 0700) != 0 && errno != EEXIST)
        return -1;
    char under[32];
    snprintf(under, sizeof under, "fault/%s", name);
    testnet_path(path, t, node, under);
    if (text == NULL)
        return unlink(path) == 0 || errno == ENOENT ? 0 : -1;
    struct td_bytes line[] = {td_bytes_of_text(text), td_bytes_of_text("\n")};
    return td_file_replace_shared(path, 0666, line, 2);
}

static int tell_all(const struct testnet *t, uint64_t set, const char *name, const char *text,
                    const struct node_cli *cli, FILE *err)
{
    for (uint32_t i = 0; i < testnet_count(t); i++)
        if (testnet_nodes_have(set, i) && tell(t, i, name, text) != 0)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "%s/n%" PRIu32 "/fault/%s: %s", t->dir, i,
                                 name, strerror(errno));
    return NODE_EXIT_OK;
}

/* ---- processes */

static int all_run(const struct testnet *t, uint64_t set, const struct node_cli *cli, FILE *err)
{
    for (uint32_t i = 0; i < testnet_count(t); i++)
        if (testnet_nodes_have(set, i) && !testnet_alive(&t->nodes[i]))
            return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                                 "n%" PRIu32 " does not run\nStart it: tandem testnet fault "
                                 "restart n%" PRIu32 " --dir %s",
                                 i, i, t->dir);
    return NODE_EXIT_OK;
}

static struct testnet_fault of_nodes(uint64_t set)
{
    return (struct testnet_fault){.kind = TESTNET_FAULT_STOP, .a = set};
}

static void signal_all(const struct testnet *t, const struct testnet_fault *f, int number)
{
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++)
        if (testnet_fault_covers(f, t, i) && testnet_alive(testnet_daemon(t, i)))
            kill(testnet_daemon(t, i)->pid, number);
}

static void stop_all(const struct testnet *t, const struct testnet_fault *f)
{
    struct testnet_process list[TESTNET_NODES_MAX] = {{0}};
    uint32_t count = 0;
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++)
        if (testnet_fault_covers(f, t, i))
            list[count++] = *testnet_daemon(t, i);
    signal_all(t, f, SIGCONT); /* as systemd does, for one that is paused */
    testnet_stop(list, count, simk_is_inside() ? TESTNET_STOP_MS : TESTNET_GRACE_MS);
}

/* What a fault is carried out or undone with. */
struct doing {
    struct testnet *t;
    struct testnet_faults others; /* that are active meanwhile */
    const struct node_cli *cli;
    FILE *err;
    bool bound;
};

/* Starts what the fault covers, unless it runs or another keeps it down.  byz NULL: honestly. */
static int start_as(const struct doing *d, const struct testnet_fault *f, const char *byz)
{
    struct testnet *t = d->t;
    char name[TESTNET_SERVICE_NAME_BYTES];
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++) {
        if (!testnet_fault_covers(f, t, i) || testnet_alive(testnet_daemon(t, i)) ||
            (byz == NULL && testnet_faults_hold(&d->others, t, i)))
            continue;
        testnet_daemon_name(name, i);
        if ((byz == NULL ? testnet_daemon_start(t, i, d->bound)
                         : testnet_spawn_byz(t, i, byz, d->bound)) != 0)
            return node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "cannot start %s: %s", name,
                                 strerror(errno));
    }
    return testnet_save(t) == 0 ? NODE_EXIT_OK
                                : node_cli_fail(d->cli, d->err, NODE_EXIT_CANT_CREATE,
                                                "%s/testnet.json: %s", t->dir, strerror(errno));
}

static int start_all(const struct doing *d, const struct testnet_fault *f)
{
    return start_as(d, f, NULL);
}

/* Files of a node that runs are its own: it restarts on what it finds. */
static int flip_guards(const struct doing *d, const struct testnet_fault *f)
{
    char path[NODE_PATH_BYTES];
    stop_all(d->t, f);
    for (uint32_t i = 0; i < testnet_count(d->t); i++) {
        testnet_path(path, d->t, i, "guard.db");
        if (testnet_nodes_have(f->a, i) && !node_fault_guard_flip(path))
            return node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "%s: cannot be damaged", path);
    }
    return start_all(d, f);
}

/* Returns 0, or -1 with errno. */
static int remove_chain(const struct testnet *t, uint32_t node)
{
    char path[NODE_PATH_BYTES];
    static const char *const PARTS[] = {"-wal", "-shm", "", ".pages"};
    for (size_t i = 0; i < sizeof PARTS / sizeof PARTS[0]; i++) {
        (void)snprintf(path, sizeof path, "%.4000s/n%" PRIu32 "/data/chain.db%s", t->dir, node,
                       PARTS[i]);
        if (td_folder_remove(path) != 0 && errno != ENOENT)
            return -1;
    }
    return 0;
}

/* As an operator would replace a damaged database: `tandem settle` stops too, and the guard stays.
 */
static int lose_chains(const struct doing *d, const struct testnet_fault *f)
{
    const struct testnet_fault settles = {.kind = TESTNET_FAULT_SUBMITTER, .a = f->a};
    stop_all(d->t, &settles);
    stop_all(d->t, f);
    for (uint32_t i = 0; i < testnet_count(d->t); i++)
        if (testnet_nodes_have(f->a, i) && remove_chain(d->t, i) != 0)
            return node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "%s/n%" PRIu32 "/data/chain.db: %s",
                                 d->t->dir, i, strerror(errno));
    const int code = start_all(d, f);
    return code == NODE_EXIT_OK && d->t->has_l1 ? start_all(d, &settles) : code;
}

static bool flip_bit(const char *path)
{
    struct stat about;
    uint8_t byte;
    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode) || about.st_size == 0)
        return true;
    const int fd = open(path, O_RDWR | O_DSYNC | O_CLOEXEC);
    const bool is_flipped = fd >= 0 && pread(fd, &byte, 1, about.st_size / 2) == 1 &&
                            pwrite(fd, &(uint8_t){byte ^ 0x40u}, 1, about.st_size / 2) == 1;
    if (fd >= 0)
        (void)close(fd);
    return is_flipped;
}

/* Damages each file that the manual says a node can do without, or make again. */
static int rot(const struct doing *d, const struct testnet_fault *f)
{
    static const char *const FILES[] = {"data/peers.txt",           "data/chain.db.mempool",
                                        "data/chain.db.lookup/*",   "data/chain.db.addresses/*",
                                        "data/chain.db.snapshot-*", "data/chain.db.window*"};
    char pattern[NODE_PATH_BYTES];
    int code = NODE_EXIT_OK;
    stop_all(d->t, f);
    for (uint32_t node = 0; node < testnet_count(d->t); node++) {
        for (size_t i = 0; i < sizeof FILES / sizeof FILES[0] && testnet_nodes_have(f->a, node);
             i++) {
            glob_t found = {};
            testnet_path(pattern, d->t, node, FILES[i]);
            (void)glob(pattern, 0, NULL, &found);
            for (size_t k = 0; k < found.gl_pathc && code == NODE_EXIT_OK; k++)
                if (!flip_bit(found.gl_pathv[k]))
                    code = node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "%s: %s", found.gl_pathv[k],
                                         strerror(errno));
            globfree(&found);
        }
    }
    return code == NODE_EXIT_OK ? start_all(d, f) : code;
}

static int set_mistakes(const struct doing *d, const struct testnet_fault *f, bool begins)
{
    stop_all(d->t, f);
    for (uint32_t i = 0; i < testnet_count(d->t); i++)
        if (testnet_nodes_have(f->a, i) && testnet_mistake_set(d->t, i, f->word, begins) != 0)
            return node_cli_fail(d->cli, d->err, NODE_EXIT_IO, "%s/n%" PRIu32 ": %s: %s", d->t->dir,
                                 i, f->word, strerror(errno));
    return start_all(d, f);
}

/* ---- begin */

static int needs(const struct testnet *t, const struct testnet_fault *f, const struct node_cli *cli,
                 FILE *err, bool bound)
{
    bool links = f->kind == TESTNET_FAULT_PARTITION || f->kind == TESTNET_FAULT_LINK;
    bool files = f->kind == TESTNET_FAULT_CLOCK || f->kind == TESTNET_FAULT_DISK ||
                 f->kind == TESTNET_FAULT_OPERATOR ||
                 (f->kind == TESTNET_FAULT_KILL && f->word[0] != '\0');
    if ((links || files) && (!t->faults || (links && !testnet_alive(&t->links))))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "this network runs without faults of links, clocks and disks\nStop "
                             "it, and start it with them: tandem testnet up --faults --dir %s",
                             t->dir);
    if (f->kind >= TESTNET_FAULT_L1 && !testnet_alive(&t->services[TESTNET_GATEWAY]))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "this needs a running network with faults and an L1 of its own\nStart "
                             "one: tandem testnet up --faults --l1 anvil --dir %s",
                             t->dir);
    bool lies = f->kind == TESTNET_FAULT_BYZ || f->kind == TESTNET_FAULT_FORGE ||
                strcmp(f->word, "bad-proof") == 0;
    if (lies && !testnet_has_byz())
        return node_cli_fail(
            cli, err, NODE_EXIT_NO_INPUT,
            "no `tandem-byz` beside this program\n`make programs` builds it, and `make "
            "install` installs both");
    if (testnet_is_machine_fault(f) && !simk_is_inside())
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "%s needs the simulator\nRun the network and this command in one: "
                             "tandem sim run -- SCRIPT",
                             testnet_fault_name(f->kind));
    /* In a scenario faults overlap, and one may find a node that another has taken away. */
    return links || bound || testnet_is_machine_fault(f) ? NODE_EXIT_OK
                                                         : all_run(t, f->a, cli, err);
}

static int act(const struct doing *d, const struct testnet_fault *f)
{
    struct testnet *t = d->t;
    const struct node_cli *cli = d->cli;
    FILE *err = d->err;
    char text[32];
    switch (f->kind) {
    case TESTNET_FAULT_KILL:
        if (f->word[0] != '\0')
            return tell_all(t, f->a, "point", f->word, cli, err);
        signal_all(t, f, SIGKILL);
        break;
    case TESTNET_FAULT_STOP:
        stop_all(t, f);
        break;
    case TESTNET_FAULT_PAUSE:
        signal_all(t, f, SIGSTOP);
        break;
    case TESTNET_FAULT_CLOCK:
        snprintf(text, sizeof text, "%" PRId64, f->skew_ms);
        return tell_all(t, f->a, "clock", text, cli, err);
    case TESTNET_FAULT_DISK:
        if (strcmp(f->word, "flip-guard") == 0)
            return flip_guards(d, f);
        if (testnet_loses_chain(f))
            return lose_chains(d, f);
        if (strcmp(f->word, "rot") == 0)
            return rot(d, f);
        return tell_all(t, f->a, "disk", f->word, cli, err);
    case TESTNET_FAULT_BYZ:
        stop_all(t, f);
        return start_as(d, f, f->word);
    case TESTNET_FAULT_OPERATOR:
        return set_mistakes(d, f, true);
    case TESTNET_FAULT_POWER:
    case TESTNET_FAULT_IO:
    case TESTNET_FAULT_BUSY:
        return testnet_machine_fault(t, f, true, cli, err);
    case TESTNET_FAULT_PARTITION:
    case TESTNET_FAULT_LINK:
        break; /* the file is all */
    case TESTNET_FAULT_L1:
    case TESTNET_FAULT_SUBMITTER:
    case TESTNET_FAULT_PROVER:
    case TESTNET_FAULT_FORGE:
    case TESTNET_FAULT_VALIDATOR:
        return testnet_service_fault_begin(t, f, cli, err, d->bound);
    }
    return NODE_EXIT_OK;
}

int testnet_fault_begin(struct testnet *t, struct testnet_fault *fault, const struct node_cli *cli,
                        FILE *err, bool bound)
{
    struct testnet_faults list;
    int code = load(&list, t, cli, err);
    if (code == NODE_EXIT_OK)
        code = needs(t, fault, cli, err, bound);
    if (code == NODE_EXIT_OK && !testnet_faults_add(&list, fault))
        code = node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "%u faults are active, and there is no room for more\nClear some: "
                             "tandem testnet fault clear ID --dir %s",
                             TESTNET_FAULTS_MAX, t->dir);
    if (code == NODE_EXIT_OK)
        code = act(&(struct doing){t, list, cli, err, bound}, fault);
    return code == NODE_EXIT_OK ? save(&list, t, cli, err) : code;
}

/* ---- end */

static int undo(const struct doing *d, const struct testnet_fault *f)
{
    struct testnet *t = d->t;
    const struct node_cli *cli = d->cli;
    FILE *err = d->err;
    int code = NODE_EXIT_OK;
    switch (f->kind) {
    case TESTNET_FAULT_KILL:
        code = tell_all(t, f->word[0] != '\0' ? f->a : 0, "point", NULL, cli, err);
        return code == NODE_EXIT_OK ? start_all(d, f) : code;
    case TESTNET_FAULT_STOP:
    case TESTNET_FAULT_SUBMITTER:
        return start_all(d, f);
    case TESTNET_FAULT_PAUSE:
        signal_all(t, f, SIGCONT);
        break;
    case TESTNET_FAULT_CLOCK:
        return tell_all(t, f->a, "clock", NULL, cli, err);
    case TESTNET_FAULT_DISK:
        if (strcmp(f->word, "flip-guard") == 0) /* the same bit back */
            return flip_guards(d, f);
        code = tell_all(t, testnet_loses_chain(f) ? 0 : f->a, "disk", NULL, cli, err);
        return code == NODE_EXIT_OK ? start_all(d, f) : code;
    case TESTNET_FAULT_BYZ:
        stop_all(t, f);
        return start_all(d, f);
    case TESTNET_FAULT_OPERATOR:
        return set_mistakes(d, f, false);
    case TESTNET_FAULT_POWER:
    case TESTNET_FAULT_IO:
    case TESTNET_FAULT_BUSY:
        code = testnet_machine_fault(t, f, false, cli, err);
        return code == NODE_EXIT_OK && f->kind != TESTNET_FAULT_BUSY ? start_all(d, f) : code;
    case TESTNET_FAULT_PARTITION:
    case TESTNET_FAULT_LINK:
        break;
    case TESTNET_FAULT_L1:
    case TESTNET_FAULT_PROVER:
    case TESTNET_FAULT_FORGE:
    case TESTNET_FAULT_VALIDATOR:
        return testnet_service_fault_end(t, f, cli, err, d->bound);
    }
    return code;
}

int testnet_fault_end(struct testnet *t, uint32_t id, const struct node_cli *cli, FILE *err,
                      bool bound)
{
    struct testnet_faults list;
    int code = load(&list, t, cli, err);
    for (uint32_t i = 0; code == NODE_EXIT_OK && i < list.count; i++) {
        if (list.list[i].id != id)
            continue;
        const struct testnet_fault f = list.list[i];
        testnet_faults_drop(&list, i);
        code = undo(&(struct doing){t, list, cli, err, bound}, &f);
        return code == NODE_EXIT_OK ? save(&list, t, cli, err) : code;
    }
    if (code == NODE_EXIT_OK)
        code = node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "no fault %" PRIu32
                             " is active\nWhich are: tandem testnet fault list --dir %s",
                             id, t->dir);
    return code;
}

int testnet_fault_restart(struct testnet *t, uint64_t set, const struct node_cli *cli, FILE *err)
{
    struct testnet_faults list;
    int code = load(&list, t, cli, err);
    if (code != NODE_EXIT_OK)
        return code;
    /* A node that is asked for is no longer missing. */
    for (uint32_t i = list.count; i-- > 0;) {
        struct testnet_fault *f = &list.list[i];
        if ((f->kind != TESTNET_FAULT_KILL && f->kind != TESTNET_FAULT_STOP &&
             f->kind != TESTNET_FAULT_PAUSE && f->kind != TESTNET_FAULT_BYZ) ||
            f->service[0] != '\0')
            continue;
        f->a &= ~set;
        if (f->a == 0)
            testnet_faults_drop(&list, i);
    }
    code = tell_all(t, set, "point", NULL, cli, err);
    if (code != NODE_EXIT_OK)
        return code;
    const struct testnet_fault nodes = of_nodes(set);
    signal_all(t, &nodes, SIGCONT);
    stop_all(t, &nodes);
    code = start_all(&(struct doing){t, list, cli, err, false}, &nodes);
    return code == NODE_EXIT_OK ? save(&list, t, cli, err) : code;
}
