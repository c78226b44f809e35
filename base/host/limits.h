/* The memory and the processors that this process may use. */
#pragma once

#include <stdint.h>

struct td_limits {
    uint64_t memory_bytes;
    uint32_t processors; /* at least 1; a quota of 1.5 counts as 2 */
};

/* Returns the least of the machine's resources, this thread's affinity, and the limits of the
 * process's control groups, which a container or systemd's MemoryMax= and CPUQuota= set. */
struct td_limits td_limits_read(void);

/* Lowers *limits to those of the control groups of version 1 or 2 that the file `membership` lists
 * as /proc/self/cgroup does, and of their parents, below the folder `mount`.  What cannot be read
 * limits nothing. */
void td_limits_apply_cgroups(struct td_limits *limits, const char *membership, const char *mount);
