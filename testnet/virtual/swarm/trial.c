/* One run of a scenario in the simulator, as a user would start it, and what its output says. */
#define _GNU_SOURCE /* strchrnul */
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "testnet/network/process.h"
#include "testnet/virtual/swarm/hunt.h"

#define LINE_BYTES 512u
#define FAILED_MARK "✗ "
#define CHECK_COLUMNS 15 /* of a name in the table */

const char *hunt_path(char out[NODE_PATH_BYTES], const char *folder, const char *name)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%.4000s/%.90s", folder, name);
    return out;
}

bool hunt_has_failed(const struct hunt_outcome *outcome, const char *check)
{
    for (uint32_t i = 0; i < outcome->failure_count; i++)
        if (strcmp(outcome->failures[i], check) == 0)
            return true;
    return false;
}

/* A node that has crashed fails most checks, so causes come before their consequences. */
static size_t rank(const char *check)
{
    static const char *const CAUSES[] = {"no double vote", "exit codes",  "processes",
                                         "services",       "state roots", "durability"};
    size_t i = 0;
    while (i < sizeof CAUSES / sizeof CAUSES[0] && strcmp(check, CAUSES[i]) != 0)
        i++;
    return i + (strcmp(check, "faults") == 0);
}

static void add_failure(struct hunt_outcome *o, const char *name, size_t len, const char *detail)
{
    if (o->failure_count == HUNT_FAILURES_MAX)
        return;
    char *added = o->failures[o->failure_count++], first[HUNT_CHECK_BYTES];
    while (len > 0 && name[len - 1u] == ' ')
        len--;
    (void)snprintf(added, HUNT_CHECK_BYTES, "%.*s", (int)len, name);
    if (o->failure_count > 1 && rank(added) >= rank(o->failures[0]))
        return;
    memcpy(first, added, sizeof first);
    memmove(added, o->failures[0], sizeof first);
    memcpy(o->failures[0], first, sizeof first);
    (void)snprintf(o->detail, sizeof o->detail, "%.*s", (int)strcspn(detail, "\n"), detail);
}

static void read_line(struct hunt_outcome *o, const char *line)
{
    const char *mark = strstr(line, FAILED_MARK), *strike = strstr(line, "`: call = "), *at;
    struct hunt_strike *s = &o->strikes[o->strike_count % HUNT_STRIKES_MAX];
    if (mark == line + 2 && strlen(mark) > sizeof FAILED_MARK + CHECK_COLUMNS) {
        add_failure(o, mark + strlen(FAILED_MARK), CHECK_COLUMNS,
                    mark + sizeof FAILED_MARK + CHECK_COLUMNS);
    } else if (mark != NULL && strncmp(mark + strlen(FAILED_MARK), "line ", 5) == 0 &&
               (at = strstr(mark, ": ")) != NULL) {
        /* Without its line, which moves when the file shrinks. */
        add_failure(o, at + 2, strcspn(at + 2, "("), strchrnul(at, '('));
    } else if (strike != NULL && o->strike_count < HUNT_STRIKES_MAX &&
               (at = strstr(line, " line ")) != NULL &&
               sscanf(strike, "`: call = \"%15[^\"]\", file = \"%63[^\"]\", nth = %15[0-9]",
                      s->call, s->file, s->nth) == 3) {
        s->line = (uint32_t)strtoul(at + 6, NULL, 10);
        o->strike_count++;
    } else if (strstr(line, " s of CPU time: ") != NULL) {
        o->cpu_s = strtod(line, NULL);
    } else if ((at = strstr(line, " calls in ")) != NULL && strstr(line, ", digest ") != NULL) {
        o->virtual_s = strtod(at + 10, NULL);
        o->digest = strtoull(strrchr(line, ' '), NULL, 16);
    } else if (strncmp(line, "tandem ", 7) == 0 && o->failure_count == 0) {
        (void)snprintf(o->detail, sizeof o->detail, "%.*s", (int)strcspn(line, "\n"), line);
    }
}

bool hunt_try(struct hunt_outcome *out, const char *file, uint64_t seed, const char *log,
              const char *flag)
{
    char program[NODE_PATH_BYTES], folder[NODE_PATH_BYTES], number[24], line[LINE_BYTES];
    char *argv[] = {"tandem", "testnet", "run",        (char *)file, "--virtual",
                    "--seed", number,    (char *)flag, NULL};
    const struct testnet_program p = {.path = program, .argv = argv, .log = log, .bound = true};
    struct testnet_process run;
    int status;
    memset(out, 0, sizeof *out);
    (void)snprintf(number, sizeof number, "%" PRIu64, seed);
    (void)snprintf(folder, sizeof folder, "%s", log);
    (void)unlink(log);
    /* A run that fails saves its network there. */
    if (setenv("TMPDIR", dirname(folder), 1) != 0 || testnet_own_program(program, "") != 0 ||
        testnet_run_program(&run, &p) != 0 || waitpid(run.pid, &status, 0) != run.pid)
        return false;
    out->code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    FILE *output = fopen(log, "re");
    while (output != NULL && fgets(line, sizeof line, output) != NULL)
        read_line(out, line);
    if (out->code != 0 && out->failure_count == 0)
        (void)snprintf(out->failures[out->failure_count++], HUNT_CHECK_BYTES, "exit code %d",
                       out->code);
    return output != NULL && fclose(output) == 0;
}
