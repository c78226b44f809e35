#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "base/host/limits.h"

#define GIB (UINT64_C(1) << 30)

static char folder[] = "/tmp/tandem-limits-XXXXXX";

static void enter(void)
{
    cr_assert(mkdtemp(folder) != NULL && chdir(folder) == 0);
}

static void leave(void)
{
    (void)td_folder_remove(folder);
}

TestSuite(limits, .init = enter, .fini = leave);

static void put(const char *path, const char *text)
{
    char parent[128];
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        (void)snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
        (void)mkdir(parent, S_IRWXU);
    }
    FILE *file = fopen(path, "w");
    cr_assert(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
}

static void expect(uint64_t memory_gib, uint32_t processors)
{
    struct td_limits limits = {64u * GIB, 16};
    td_limits_apply_cgroups(&limits, "cgroup", "fs");
    cr_expect_eq(limits.memory_bytes, memory_gib * GIB);
    cr_expect_eq(limits.processors, processors);
}

Test(limits, a_unit_of_systemd_has_the_least_of_its_own_and_its_slices)
{
    put("cgroup", "0::/system.slice/tandem.service\n");
    put("fs/system.slice/tandem.service/memory.max", "max\n");
    put("fs/system.slice/tandem.service/cpu.max", "max 100000\n");
    put("fs/other.slice/memory.max", "1073741824\n");
    expect(64, 16);
    put("fs/system.slice/tandem.service/memory.max", "8589934592\n");
    put("fs/system.slice/tandem.service/cpu.max", "400000 100000\n");
    expect(8, 4);
    put("fs/system.slice/memory.high", "4294967296\n");
    put("fs/system.slice/cpu.max", "150000 100000\n");
    expect(4, 2);
}

Test(limits, a_container_has_its_group_as_the_root)
{
    put("cgroup", "0::/\n");
    put("fs/memory.max", "2147483648\n");
    put("fs/cpu.max", "1000 100000\n");
    expect(2, 1);
    put("cgroup", "0::/docker/5d0e1f6a\n");
    expect(2, 1);
}

Test(limits, version_1_has_a_folder_for_each_controller)
{
    put("cgroup", "5:memory:/a\n4:cpu,cpuacct:/b\n1:name=systemd:/\n0::/\n");
    put("fs/memory/memory.limit_in_bytes", "9223372036854771712\n");
    put("fs/cpu,cpuacct/b/cpu.cfs_quota_us", "-1\n");
    put("fs/cpu,cpuacct/b/cpu.cfs_period_us", "100000\n");
    expect(64, 16);
    put("fs/memory/a/memory.limit_in_bytes", "3221225472\n");
    put("fs/cpu,cpuacct/b/cpu.cfs_quota_us", "300000\n");
    expect(3, 3);
}

Test(limits, what_cannot_be_read_limits_nothing)
{
    expect(64, 16);
    put("cgroup", "garbage\n:/\n0::/\n");
    put("fs/memory.max", "");
    put("fs/cpu.max", "100000\n");
    expect(64, 16);
}
