/* execve, and what the simulator learns from a new program's command line. */
#define _GNU_SOURCE
#include <signal.h>
#include <string.h>

#include "testnet/virtual/kernel/executable.h"
#include "testnet/virtual/kernel/kernel_internal.h"

#define VARIABLES_MAX 1024u
#define NAME_WORDS 3
#define HOME_FLAG "--home"

static bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* A program cannot leave the simulation by clearing its environment. */
long simk_call_execve(struct simk_call *c)
{
    const char *path = simk_real_path(c->a[0].p);
    const char *problem = simk_executable_problem(simk->static_program, path);
    const char *variables[VARIABLES_MAX + 3u];
    const uint64_t all = UINT64_MAX;
    size_t count = 0;
    if (problem != NULL)
        simk_stop(SIMK_UNSUPPORTED, "%.400s %s, and cannot be simulated", path, problem);
    for (char *const *v = c->a[2].p; v != NULL && *v != NULL; v++) {
        if (count == VARIABLES_MAX)
            return -E2BIG;
        if (!begins_with(*v, "LD_PRELOAD=") && !begins_with(*v, "GLIBC_TUNABLES="))
            variables[count++] = *v;
    }
    variables[count++] = simk->settings.preload;
    variables[count++] = SIMK_TUNABLES;
    variables[count] = NULL;
    simk_sum_text(c, path);
    for (char *const *word = c->a[1].p; word != NULL && *word != NULL; word++)
        simk_sum_text(c, *word);
    simk_record(c, 0);
    simk_take_fatal_signal(c);
    simk->may_be_ready = true; /* it closes descriptors */
    SYS(rt_sigprocmask, SIG_SETMASK, &c->mask, 0, sizeof all);
    const long result = simk_execute(path, c->a[1].p, variables);
    SYS(rt_sigprocmask, SIG_SETMASK, &all, 0, sizeof all);
    return result;
}

static const char *home_of(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], HOME_FLAG) == 0 && i + 1 < argc)
            return argv[i + 1];
        if (begins_with(argv[i], HOME_FLAG "="))
            return argv[i] + sizeof HOME_FLAG;
    }
    return NULL;
}

static void add_word(char name[SIMK_NAME_BYTES], const char *path)
{
    const char *slash = strrchr(path, '/');
    const size_t len = strlen(name);
    (void)simk_format(name + len, SIMK_NAME_BYTES - len, "%s%.20s", len > 0 ? " " : "",
                      slash != NULL ? slash + 1 : path);
    for (char *at = name; *at != '\0'; at++)
        if ((unsigned char)*at < ' ' || (unsigned char)*at > '~')
            *at = '?';
}

/* The streams depend on the command line, and on how often that was run.  So a process draws the
 * same numbers whatever the others have done. */
static void seed_streams(struct simk_process *p, int argc, char **argv)
{
    struct simk_call sum = {0};
    for (int i = 0; i < argc; i++)
        simk_sum_text(&sum, argv[i]);
    const uint64_t start = simk->starts[sum.checksum % SIMK_COUNTERS]++;
    const uint64_t seed = simk_mix(simk->settings.seed, start << 32 | sum.checksum);
    p->streams = (struct simk_streams){simk_mix(seed, 1), simk_mix(seed, 2), simk_mix(seed, 3)};
}

void simk_program_begins(int argc, char **argv)
{
    struct simk_process *p = simk_process();
    const char *home = home_of(argc, argv);
    struct stat about;
    for (uint32_t i = simk->thread_end; i-- > 0;) /* execve has ended the other threads */
        if (i != simk_self() && simk->threads[i].process == simk_thread()->process)
            simk_thread_remove(i);
    simk_thread()->tid = p->pid;
    simk_thread()->exit_futex = 0;
    simk_thread()->is_vforked = false;
    simk_vfork_end(simk_thread()->process);
    p->name[0] = '\0';
    for (int i = 0; i < argc && i < NAME_WORDS && (i == 0 || argv[i][0] != '-'); i++)
        add_word(p->name, argv[i]);
    if (home != NULL && SYS(stat, home, &about) == 0) {
        p->machine = p->keeps_machine ? p->machine : simk_inode_of(&about);
        add_word(p->name, home);
    }
    seed_streams(p, argc, argv);
}
