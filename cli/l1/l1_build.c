/* The contracts, compiled by forge as the checkout's foundry.toml says.  Offline: compiler and
 * libraries are npm's. */
#define _GNU_SOURCE /* environ */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/host/file.h"
#include "cli/l1/subcommands.h"
#include "common/exit_codes.h"
#include "home/artifacts.h"
#include "home/assets.h"
#include "home/npm.h"

/* What is deployed; the proxy is a library's, which nothing else names. */
#define SOURCES "settlement/contracts"
#define PROXY                                                                                      \
    "node_modules/@openzeppelin/contracts/proxy/transparent/TransparentUpgradeableProxy.sol"

#define LOOK_NS 50000000L

static volatile sig_atomic_t told_to_stop;
static void on_signal(int number)
{
    told_to_stop = number;
}

static _Noreturn void become(const char *forge, const char *root)
{
    char name[] = "forge", build[] = "build", sources[] = SOURCES, proxy[] = PROXY;
    char *const argv[] = {name, build, sources, proxy, NULL};
    int out = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (setpgid(0, 0) != 0 || prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || out < 0 ||
        dup2(out, 1) < 0 || chdir(root) != 0)
        _exit(126);
    /* The user's settings for their own Foundry projects would override our foundry.toml. */
    char **kept = environ;
    for (char **entry = environ; *entry != NULL; entry++)
        if (strncmp(*entry, "FOUNDRY_", 8) != 0 && strncmp(*entry, "DAPP_", 5) != 0)
            *kept++ = *entry;
    *kept = NULL;
    execve(forge, argv, environ);
    _exit(127);
}

/* Until forge ends.  It has children of its own: its whole group gets what this process is told. */
static int await(pid_t pid)
{
    struct sigaction action = {.sa_handler = on_signal}, interrupt, terminate;
    int status = -1;
    pid_t ended;
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, &interrupt);
    sigaction(SIGTERM, &action, &terminate);
    while ((ended = waitpid(pid, &status, WNOHANG)) == 0 || (ended < 0 && errno == EINTR)) {
        if (told_to_stop != 0)
            kill(-pid, SIGTERM);
        nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    sigaction(SIGINT, &interrupt, NULL);
    sigaction(SIGTERM, &terminate, NULL);
    if (told_to_stop != 0)
        raise(told_to_stop);
    return status;
}

static json_t *load_artifact(char path[NODE_PATH_BYTES], const char *root, const char *name)
{
    snprintf(path, NODE_PATH_BYTES, "%s/build/forge/out/%s.sol/%s.json", root, name, name);
    return json_load_file(path, 0, NULL);
}

static bool same_member(const json_t *a, const json_t *b, const char *name)
{
    const json_t *x = json_object_get(a, name), *y = json_object_get(b, name);
    return x == y || json_equal(x, y);
}

/* The names of parameters are no part of a signature. */
static bool same_types(const json_t *a, const json_t *b)
{
    bool same = json_array_size(a) == json_array_size(b);
    for (size_t i = 0; same && i < json_array_size(a); i++) {
        const json_t *x = json_array_get(a, i), *y = json_array_get(b, i);
        same = same_member(x, y, "type") &&
               same_types(json_object_get(x, "components"), json_object_get(y, "components"));
    }
    return same;
}

static bool declares(const json_t *abi, const json_t *entry)
{
    for (size_t i = 0; i < json_array_size(abi); i++) {
        const json_t *own = json_array_get(abi, i);
        if (same_member(own, entry, "type") && same_member(own, entry, "name") &&
            same_types(json_object_get(own, "inputs"), json_object_get(entry, "inputs")))
            return true;
    }
    return false;
}

/* A chain's address answers its whole interface, but the compiler lists under the contract's name
 * only what its own code has, and not what it delegates.  Programs load the ABI by that name. */
static bool complete_abi(const char *root, const char *name)
{
    char path[NODE_PATH_BYTES];
    json_t *interface = load_artifact(path, root, "IChain");
    json_t *artifact = load_artifact(path, root, name), *abi = json_object_get(artifact, "abi");
    const json_t *whole = json_object_get(interface, "abi");
    const size_t before = json_array_size(abi);
    for (size_t i = 0; abi != NULL && i < json_array_size(whole); i++)
        if (!declares(abi, json_array_get(whole, i)))
            json_array_append(abi, json_array_get(whole, i));
    bool good = json_array_size(abi) == before;
    char *text = good ? NULL : json_dumps(artifact, JSON_COMPACT);
    if (text != NULL)
        good =
            td_file_replace_shared(path, 0644, (struct td_bytes[]){td_bytes_of_text(text)}, 1) == 0;
    free(text);
    json_decref(artifact);
    json_decref(interface);
    return good;
}

static int build_contracts(struct l1_command *c, const char *root)
{
    struct node_cli *cli = &c->prover.cli;
    char forge[NODE_PATH_BYTES];
    if (!node_npm_program(forge, root, "forge"))
        return node_cli_fail(cli, c->prover.err, NODE_EXIT_NO_INPUT,
                             "no forge in %s/node_modules\nInstall npm's packages there: make npm",
                             root);
    FILE *progress = l1_progress_stream(c);
    fprintf(progress, "compiling the contracts (minutes, unless nothing changed)\n");
    fflush(progress);
    pid_t pid = fork();
    if (pid == 0)
        become(forge, root);
    int status = pid < 0 ? -1 : await(pid);
    if (status == 0 && !(complete_abi(root, "Chain") && complete_abi(root, "Inbox")))
        return node_cli_fail(cli, c->prover.err, NODE_EXIT_CANT_CREATE,
                             "cannot write to %s/build/forge/out: %s", root, strerror(errno));
    return status == 0 ? NODE_EXIT_OK
                       : node_cli_fail(cli, c->prover.err, NODE_EXIT_CHECK_FAILED,
                                       "forge could not compile the contracts of %s", root);
}

int l1_find_contracts(struct l1_command *c, char out[NODE_PATH_BYTES])
{
    char root[NODE_PATH_BYTES];
    const char *source = c->source;
    if (source == NULL && c->contracts == NULL &&
        node_artifacts_check(root) == NODE_ARTIFACTS_STALE) {
        node_cli_warn(&c->prover.cli, c->prover.err,
                      "settlement/compiled is out of date, so the sources are compiled instead\n"
                      "Refresh it: make artifacts");
        source = root;
    }
    int code = source != NULL ? build_contracts(c, source) : NODE_EXIT_OK;
    if (c->contracts != NULL) {
        snprintf(out, NODE_PATH_BYTES, "%s", c->contracts);
    } else if (source != NULL) {
        snprintf(out, NODE_PATH_BYTES, "%.4000s/build/forge/out", source);
    } else {
        (void)node_asset_find(out, NODE_ASSET_CONTRACTS, NULL);
    }
    if (code == NODE_EXIT_OK && access(out, R_OK) != 0)
        code = node_cli_fail(
            &c->prover.cli, c->prover.err, NODE_EXIT_NO_INPUT,
            "no compiled contracts in %.200s\n%s; or name their folder with --contracts", out,
            node_is_installed() ? "Install Tandem again" : "Compile them: tandem l1 build");
    return code;
}

int l1_build(struct l1_command *c)
{
    char root[NODE_PATH_BYTES];
    const char *named = c->prover.cli.word_count > 0 ? c->prover.cli.words[0] : c->source;
    if (named != NULL)
        return build_contracts(c, named);
    if (node_is_installed() || c->contracts != NULL) {
        int code = l1_find_contracts(c, root);
        if (code == NODE_EXIT_OK)
            fprintf(c->prover.out,
                    "the contracts are compiled already, in %s\n`tandem l1 build DIR` compiles "
                    "those of a checkout\n",
                    root);
        return code;
    }
    return node_npm_root(root)
               ? build_contracts(c, root)
               : node_cli_fail(&c->prover.cli, c->prover.err, NODE_EXIT_NO_INPUT,
                               "neither here nor beside this program is a checkout with npm's "
                               "packages\nInstall them: make npm");
}
