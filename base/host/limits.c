#define _GNU_SOURCE /* sched_getaffinity */
#include "base/host/limits.h"

#include <limits.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns the positive number that is the file's word with this index, or 0.  No limit is written
 * as "max" or -1. */
static uint64_t read_number(const char *folder, const char *name, unsigned index)
{
    char path[PATH_MAX], words[2][24] = {"", ""};
    FILE *file = (size_t)snprintf(path, sizeof path, "%s/%s", folder, name) < sizeof path
                     ? fopen(path, "re")
                     : NULL;
    if (file == NULL)
        return 0;
    const int count = fscanf(file, "%23s %23s", words[0], words[1]);
    fclose(file);
    return count > (int)index && words[index][0] != '-' ? strtoull(words[index], NULL, 10) : 0;
}

static void lower_memory(struct td_limits *limits, uint64_t bytes)
{
    if (bytes != 0 && bytes < limits->memory_bytes)
        limits->memory_bytes = bytes;
}

static void lower_processors(struct td_limits *limits, uint64_t quota_us, uint64_t period_us)
{
    if (quota_us != 0 && period_us != 0 && (quota_us - 1u) / period_us < limits->processors)
        limits->processors = (uint32_t)((quota_us - 1u) / period_us + 1u);
}

static void apply_group(struct td_limits *limits, const char *folder)
{
    lower_memory(limits, read_number(folder, "memory.max", 0));
    /* Above this one the kernel slows the process to a halt. */
    lower_memory(limits, read_number(folder, "memory.high", 0));
    lower_memory(limits, read_number(folder, "memory.limit_in_bytes", 0));
    lower_processors(limits, read_number(folder, "cpu.max", 0), read_number(folder, "cpu.max", 1));
    lower_processors(limits, read_number(folder, "cpu.cfs_quota_us", 0),
                     read_number(folder, "cpu.cfs_period_us", 0));
}

void td_limits_apply_cgroups(struct td_limits *limits, const char *membership, const char *mount)
{
    char line[PATH_MAX], folder[2u * PATH_MAX];
    FILE *file = fopen(membership, "re");
    if (file == NULL)
        return;
    /* "NUMBER:CONTROLLERS:/GROUP".  In version 1 the controllers name a folder. */
    while (fgets(line, sizeof line, file) != NULL) {
        char *controllers = strchr(line, ':'), *group = strstr(line, ":/");
        if (group == NULL || group == controllers)
            continue;
        *group++ = '\0';
        group[strcspn(group, "\n")] = '\0';
        /* A container may see the host's name of its group, but have it as the root. */
        for (char *end = group + strlen(group); end != NULL; end = strrchr(group, '/')) {
            *end = '\0';
            (void)snprintf(folder, sizeof folder, "%s/%s%s", mount, controllers + 1, group);
            apply_group(limits, folder);
        }
    }
    fclose(file);
}

struct td_limits td_limits_read(void)
{
    cpu_set_t allowed; /* of 1,024 processors: the call fails on a larger machine */
    const long online = sched_getaffinity(0, sizeof allowed, &allowed) == 0
                            ? CPU_COUNT(&allowed)
                            : sysconf(_SC_NPROCESSORS_ONLN);
    struct td_limits limits = {.memory_bytes = (uint64_t)sysconf(_SC_PHYS_PAGES) *
                                               (uint64_t)sysconf(_SC_PAGESIZE),
                               .processors = online < 1 ? 1u : (uint32_t)online};
    td_limits_apply_cgroups(&limits, "/proc/self/cgroup", "/sys/fs/cgroup");
    return limits;
}
