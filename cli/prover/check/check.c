/* The command line of `tandem prover check`, its parts, and the head of its report. */
#define _POSIX_C_SOURCE 200809L
#include "cli/prover/check/check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "base/host/limits.h"
#include "cli/prover/check/check_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "td_version.h"

#define SCALE_MIN 0.00001
#define SCALE_MAX 20.0 /* at which a workload has nearly as many runs as `prover batch` takes */
#define LIMIT_S_MAX 86400u
#define WITH(workload) (1u << CHECK_##workload)

/* Those that need the least preparation come first.  A limit suits the slowest cards. */
static const struct check_part PARTS[] = {
    {"card", check_card, .limit_s = 30},
    {"self-check", check_fast_kernels, .limit_s = 90},
    {"plain", check_plain_kernels, .limit_s = 90},
    {"proof", check_proof, .limit_s = 120, .needs = WITH(SMALL)},
    {"kernels", check_kernel_tests, .limit_s = 180},
    {"transfers", check_transfers, .limit_s = 300, .needs = WITH(TRANSFERS), .is_timed = true},
    {"erc20", check_erc20, .limit_s = 300, .needs = WITH(ERC20), .is_timed = true},
    {"swaps", check_swaps, .limit_s = 300, .needs = WITH(SWAPS), .is_timed = true},
    {"latency", check_latency, .limit_s = 180, .needs = WITH(SMALL) | WITH(LARGE),
     .is_timed = true},
    {"profile", check_profile, .limit_s = 120, .needs = WITH(SMALL) | WITH(TRANSFERS),
     .uses = WITH(SWAPS), .is_timed = true},
    {"network", check_network, .limit_s = 240, .is_timed = true},
    {"sanitizer", check_sanitizer, .limit_s = 3600, .is_optional = true},
};
#define PART_COUNT (sizeof PARTS / sizeof PARTS[0])

static int unknown_part(struct prover_command *c, const char *word)
{
    char names[CHECK_LINE_BYTES];
    size_t len = 0;
    for (size_t i = 0; i < PART_COUNT; i++)
        len += (size_t)snprintf(names + len, sizeof names - len, " %s", PARTS[i].name);
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                         "there is no part \"%.20s\"\nThe parts are:%s", word, names);
}

static int choose_parts(struct check_plan *plan, struct prover_command *c)
{
    plan->parts[plan->count++] = &PARTS[0];
    for (size_t i = 1; i < PART_COUNT && c->cli.word_count == 0; i++)
        if (!PARTS[i].is_optional)
            plan->parts[plan->count++] = &PARTS[i];
    for (size_t word = 0; word < c->cli.word_count; word++) {
        size_t i = 0;
        while (i < PART_COUNT && strcmp(PARTS[i].name, c->cli.words[word]) != 0)
            i++;
        if (i == PART_COUNT)
            return unknown_part(c, c->cli.words[word]);
        if (i > 0)
            plan->parts[plan->count++] = &PARTS[i];
    }
    return NODE_EXIT_OK;
}

static int read_options(struct check *k, struct check_plan *plan)
{
    struct prover_command *c = k->c;
    const struct node_config *config = &c->cli.config;
    char *end = NULL;
    k->scale = c->scale != NULL ? strtod(c->scale, &end) : 1;
    if ((end != NULL && *end != '\0') || !(k->scale >= SCALE_MIN && k->scale <= SCALE_MAX))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--scale is %.5f .. %.0f, not \"%.20s\"", SCALE_MIN, SCALE_MAX,
                             c->scale);
    if (c->limit != NULL &&
        !node_cli_duration(&plan->limit_s, c->limit, NODE_CLI_SECOND_NS, 1, LIMIT_S_MAX))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--limit is 1 .. %u seconds, not \"%.20s\"", LIMIT_S_MAX, c->limit);
    if (c->elf_path != NULL || c->guest != NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "it proves with this release's guest: no --elf or --guest");
    if (c->w.config.has_device)
        k->device = c->w.config.device;
    else if (node_config_count(config, NODE_OPT_PROVER_DEVICES) > 0)
        k->device = (uint32_t)node_config_item(config, NODE_OPT_PROVER_DEVICES, 0)->number;
    return choose_parts(plan, c);
}

/* Empty where the system does not name it. */
static void read_processor(char out[CHECK_LINE_BYTES])
{
    char line[CHECK_LINE_BYTES];
    FILE *info = fopen("/proc/cpuinfo", "re");
    out[0] = '\0';
    while (info != NULL && out[0] == '\0' && check_line(line, info))
        (void)sscanf(line, "model name : %200[^\n]", out);
    if (info != NULL)
        (void)fclose(info);
}

static void say_head(const struct check *k, const char *path)
{
    const struct td_limits host = td_limits_read();
    char processor[CHECK_LINE_BYTES], options[CHECK_LINE_BYTES] = "";
    struct check_words w = {.count = 0};
    struct utsname system = {.sysname = ""};
    read_processor(processor);
    (void)uname(&system);
    check_words_options(&w, k);
    for (size_t i = 0; i < w.count; i++) {
        const size_t len = strlen(options);
        (void)snprintf(options + len, sizeof options - len, " %s", w.argv[i]);
        free(w.argv[i]);
    }
    check_say(k, "tandem %s (%s), on %s %s %s", TD_VERSION, TD_COMMIT, system.sysname,
              system.release, system.machine);
    check_say(k, "%" PRIu32 " cores%s%s, %" PRIu64 " GiB", host.processors,
              processor[0] != '\0' ? " of " : "", processor, host.memory_bytes >> 30);
    check_say(k, "--scale=%g%s", k->scale, options);
    check_say(k, "This report is also in %s.", path);
}

int prover_check(struct prover_command *c)
{
    struct check k = {.c = c, .screen = c->cli.json ? c->err : c->out};
    struct check_plan plan = {.count = 0};
    char name[64];
    struct tm today;
    int code = read_options(&k, &plan);
    if (code != NODE_EXIT_OK)
        return code;
    const size_t len = strftime(name, sizeof name, "gpu-report-%Y%m%d-%H%M",
                                gmtime_r(&(time_t){time(NULL)}, &today));
    (void)snprintf(name + len, sizeof name - len, "-%d.txt", (int)getpid());
    const char *path = c->file != NULL ? c->file : name;
    k.report = fopen(path, "wxe");
    if (k.report == NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_CANT_CREATE,
                             "%s: %s\n--out names another file for the report", path,
                             strerror(errno));
    say_head(&k, path);
    code = check_supervise(&k, &plan);
    (void)fclose(k.report);
    return code;
}
