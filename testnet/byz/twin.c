/* What happens when an operator starts a copied home: two nodes with one key, one guard each.  Both
 * are honest, so one of them must notice and stop.  [P-10.6] */
#define _GNU_SOURCE /* prctl, sigwaitinfo */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/host/secret.h"
#include "cli/daemons/start.h"
#include "common/exit_codes.h"
#include "node/shell/byz.h"
#include "storage/files.h"

/* Everything of a home but the transport key, which is the twin's own: peers would take two
 * connections with one key for one node. */
static const char *const FILES[] = {
    "tandem.toml",    "genesis.json", "password",     "keys/validator.json", "keys/envelope.key",
    "keys/payer.key", "guard.db",     "guard.db-wal", "data/chain.db",       "data/chain.db-wal"};

/* 0, or -1 with errno; a file that is not there has no copy. */
static int copy(const char *from, const char *to)
{
    char buf[65536];
    ssize_t n = 0;
    if (unlink(to) != 0 && errno != ENOENT)
        return -1;
    int in = open(from, O_RDONLY | O_CLOEXEC);
    if (in < 0)
        return errno == ENOENT ? 0 : -1;
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    while (out >= 0 && (n = read(in, buf, sizeof buf)) > 0)
        if (write(out, buf, (size_t)n) != n)
            n = -1;
    close(in);
    return out >= 0 && close(out) == 0 && n == 0 ? 0 : -1;
}

static int make_folder(const char *path)
{
    return mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : -1;
}

struct page_files {
    struct store_files from, to;
    int result;
};

static void copy_page_file(void *ctx, const struct store_files_entry *e)
{
    struct page_files *p = ctx;
    char from[STORE_FILES_PATH_BYTES], to[STORE_FILES_PATH_BYTES];
    p->from.id = p->to.id = e->id;
    store_files_path(&p->from, from, e->number);
    store_files_path(&p->to, to, e->number);
    if (make_folder(p->to.folder) != 0 || copy(from, to) != 0)
        p->result = -1;
}

static int copy_page_log(const char *home, const char *twin)
{
    struct page_files p = {.result = 0};
    char from[4096], to[4096];
    snprintf(from, sizeof from, "%s/data/chain.db", home);
    snprintf(to, sizeof to, "%s/data/chain.db", twin);
    if (store_files_locate(&p.from, from) && store_files_locate(&p.to, to))
        store_files_each(&p.from, copy_page_file, &p);
    return p.result;
}

static int copy_home(const char *home, const char *twin)
{
    char from[4096], to[4096];
    uint8_t key[32];
    static const char *const folders[] = {"", "/keys", "/data"};
    for (size_t i = 0; i < 3; i++) {
        snprintf(to, sizeof to, "%s%s", twin, folders[i]);
        if (make_folder(to) != 0)
            return -1;
    }
    for (size_t i = 0; i < sizeof FILES / sizeof FILES[0]; i++) {
        snprintf(from, sizeof from, "%s/%s", home, FILES[i]);
        snprintf(to, sizeof to, "%s/%s", twin, FILES[i]);
        if (copy(from, to) != 0)
            return -1;
    }
    if (copy_page_log(home, twin) != 0)
        return -1;
    snprintf(to, sizeof to, "%s/keys/transport.key", twin);
    int fd = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    td_secret_random(key, sizeof key);
    for (size_t i = 0; fd >= 0 && i < sizeof key; i++)
        dprintf(fd, "%02x", key[i]);
    return fd >= 0 && write(fd, "\n", 1) == 1 && close(fd) == 0 ? 0 : -1;
}

static pid_t start(int argc, char **argv)
{
    pid_t parent = getpid(), pid = fork();
    if (pid != 0)
        return pid;
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent)
        _exit(126);
    exit(node_start_run(stdout, stderr, argc, argv));
}

/* Until one ends; the other is told to. */
static int supervise(const pid_t pid[2])
{
    sigset_t set;
    siginfo_t info;
    int status = 0, code = NODE_EXIT_OK;
    pid_t first = 0;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGCHLD);
    while (first == 0) {
        int number = sigwaitinfo(&set, &info);
        if (number == SIGTERM || number == SIGINT)
            break;
        first = waitpid(-1, &status, WNOHANG);
    }
    if (first > 0) {
        code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        fprintf(stderr, "tandem-byz: %s ended first, exit code %d\n",
                first == pid[0] ? "the node" : "its twin", code);
    }
    for (size_t i = 0; i < 2; i++)
        if (pid[i] > 0 && pid[i] != first)
            kill(pid[i], SIGTERM);
    while (waitpid(-1, NULL, 0) > 0)
        ;
    return code;
}

/* "--NAME=127.0.0.1:PORT", the port free a moment ago. */
static void listen_option(char out[64], const char *name)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&at, len) != 0 ||
        getsockname(fd, (struct sockaddr *)&at, &len) != 0)
        at.sin_port = htons(1); /* the twin will say that it cannot */
    if (fd >= 0)
        close(fd);
    snprintf(out, 64, "--%s=127.0.0.1:%u", name, (unsigned)ntohs(at.sin_port));
}

int byz_twin_run(int argc, char **argv)
{
    static const char *const names[] = {"p2p.listen", "rpc.http", "rpc.ws", "ops.listen"};
    char twin[3072], ports[4][64];
    /* argv: start --home HOME ... */
    char *other[BYZ_WORDS_MAX + 6] = {argv[0],  argv[1],  twin,     ports[0],
                                      ports[1], ports[2], ports[3], (char *)"--node.name=twin"};
    memcpy(other + 8, argv + 3, (size_t)(argc - 3) * sizeof *argv);
    sigset_t set;
    sigfillset(&set);
    sigprocmask(SIG_BLOCK, &set, NULL);
    for (size_t i = 0; i < 4; i++)
        listen_option(ports[i], names[i]);
    snprintf(twin, sizeof twin, "%s/twin", argv[2]);
    if (copy_home(argv[2], twin) != 0) {
        fprintf(stderr, "tandem-byz: %s: %s\n", twin, strerror(errno));
        return NODE_EXIT_CANT_CREATE;
    }
    /* Peers refuse the older address record once they have the newer one.  The twin, which nobody
     * dials, needs only its first connections, so it takes the older. */
    const pid_t first = start(argc + 5, other);
    nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
    const pid_t pid[2] = {start(argc, argv), first};
    if (pid[0] < 0 || pid[1] < 0)
        fprintf(stderr, "tandem-byz: the system refuses processes\n");
    return supervise(pid);
}
