/* The files that simulated processes see. */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "testnet/virtual/supervisor/supervisor_internal.h"

/* Fixed, since programs ask for the free space.  Memory is taken only for what is written. */
#define DISK_OPTIONS "size=16g,nr_inodes=1m,mode=755,huge=never"
#define STAND_INS SIMV_ROOT "/sys"
#define PROCESSORS STAND_INS "/devices/system/cpu"
#define ATTRIBUTE_READ_ONLY 1u
#define RECURSIVE 0x8000

static bool make_read_only(const char *path, bool with_submounts)
{
    const uint64_t attributes[4] = {ATTRIBUTE_READ_ONLY}; /* glibc 2.35 lacks struct mount_attr */
    return syscall(SYS_mount_setattr, AT_FDCWD, path, with_submounts ? RECURSIVE : 0, attributes,
                   sizeof attributes) == 0;
}

static bool bind_mount(const char *from, const char *to)
{
    return mount(from, to, NULL, MS_BIND | MS_REC, NULL) == 0;
}

static bool mount_new(const char *type, const char *path, const char *options, uint64_t *device)
{
    struct stat about;
    if ((mkdir(path, 0755) != 0 && errno != EEXIST) ||
        mount(type, path, type, MS_NOSUID | MS_NODEV, options) != 0 || stat(path, &about) != 0)
        return false;
    *device = about.st_dev;
    return true;
}

static bool show_host_entry(const char *name)
{
    char host[NAME_MAX + 2u], inside[sizeof SIMV_ROOT + sizeof host], target[SIMK_PATH_BYTES] = "";
    struct stat about;
    (void)snprintf(host, sizeof host, "/%s", name);
    (void)snprintf(inside, sizeof inside, SIMV_ROOT "%s", host);
    /* What is there already is the simulator's own. */
    if (access(inside, F_OK) == 0 || lstat(host, &about) != 0)
        return true;
    if (S_ISLNK(about.st_mode))
        return readlink(host, target, sizeof target - 1u) > 0 && symlink(target, inside) == 0;
    const bool has_place =
        S_ISDIR(about.st_mode) ? mkdir(inside, 0755) == 0 : simv_write_file(inside, "");
    return has_place && bind_mount(host, inside) && make_read_only(inside, true);
}

static bool show_host(void)
{
    DIR *root = opendir("/");
    int cause = root == NULL ? errno : 0;
    for (const struct dirent *e; cause == 0 && (e = td_folder_next(root, &cause)) != NULL;)
        if (!show_host_entry(e->d_name))
            cause = errno;
    if (root != NULL)
        closedir(root);
    errno = cause;
    return cause == 0;
}

static bool replace_in_proc(const char *name, const char *text)
{
    char own[64], real[64];
    (void)snprintf(own, sizeof own, STAND_INS "/%s", basename(name));
    (void)snprintf(real, sizeof real, SIMV_ROOT "/proc/%s", name);
    return simv_write_file(own, text) && bind_mount(own, real);
}

static bool describe_machine(uint32_t cores)
{
    char range[16], memory[160], processors[SIMV_CORES_MAX * 80u] = "", times[SIMV_CORES_MAX * 40u];
    const uint64_t kib = SIMK_MEMORY_BYTES >> 10;
    (void)snprintf(range, sizeof range, "0-%" PRIu32 "\n", cores - 1u);
    (void)snprintf(memory, sizeof memory,
                   "MemTotal: %" PRIu64 " kB\nMemFree: %" PRIu64 " kB\nMemAvailable: %" PRIu64
                   " kB\n",
                   kib, kib / 2u, kib / 2u);
    (void)snprintf(times, sizeof times, "cpu  0 0 0 0 0 0 0 0 0 0\n");
    for (uint32_t i = 0; i < cores; i++) {
        const size_t len = strlen(processors), used = strlen(times);
        (void)snprintf(processors + len, sizeof processors - len,
                       "processor\t: %" PRIu32 "\nmodel name\t: simulated\ncpu MHz\t\t: 1000\n\n",
                       i);
        (void)snprintf(times + used, sizeof times - used, "cpu%" PRIu32 " 0 0 0 0 0 0 0 0 0 0\n",
                       i);
    }
    return td_folder_make(PROCESSORS, NULL) == 0 && simv_write_file(PROCESSORS "/online", range) &&
           simv_write_file(PROCESSORS "/possible", range) && replace_in_proc("meminfo", memory) &&
           replace_in_proc("cpuinfo", processors) && replace_in_proc("stat", times) &&
           replace_in_proc("uptime", "1000.00 0.00\n") &&
           replace_in_proc("loadavg", "0.00 0.00 0.00 1/1 1\n") &&
           replace_in_proc("sys/kernel/random/boot_id", "00000000-0000-4000-8000-000000000000\n");
}

/* The supervisor's links lead to the host's files, and root could change the kernel's settings. */
static bool close_proc(void)
{
    return mkdir(STAND_INS "/empty", 0755) == 0 &&
           bind_mount(STAND_INS "/empty", SIMV_ROOT "/proc/1") &&
           make_read_only(SIMV_ROOT "/proc", true);
}

static bool populate_disk(const struct simv_options *o)
{
    static const char *const FOLDERS[] = {SIMV_DISK SIMK_KEPT, SIMV_DISK "/home", SIMV_DISK "/tmp",
                                          SIMV_DISK "/shm"};
    for (size_t i = 0; i < sizeof FOLDERS / sizeof FOLDERS[0]; i++)
        if (mkdir(FOLDERS[i], 0755) != 0)
            return false;
    if (o->input.len > 0 && td_file_replace(SIMV_ROOT SIMV_INPUT, 0644, &o->input, 1) != 0)
        return false;
    return access(SIMV_ROOT "/dev/shm", F_OK) != 0 ||
           bind_mount(SIMV_DISK "/shm", SIMV_ROOT "/dev/shm");
}

static int mount_copy(const char *folder)
{
    char inside[sizeof SIMV_ROOT + SIMK_PATH_BYTES];
    (void)snprintf(inside, sizeof inside, SIMV_ROOT "%s", folder);
    return simv_copy(folder, SIMV_DISK "/copy") && bind_mount(SIMV_DISK "/copy", inside)
               ? NODE_EXIT_OK
               : simv_fail(NODE_EXIT_IO, "--copy: %s cannot be copied", folder);
}

static bool hide(const char *folder)
{
    char inside[sizeof SIMV_ROOT + SIMK_PATH_BYTES];
    (void)snprintf(inside, sizeof inside, SIMV_ROOT "%s", folder);
    return bind_mount(STAND_INS "/empty", inside) && make_read_only(inside, false);
}

int simv_mount_root(const struct simv_options *options)
{
    struct simk_settings *s = &simk->settings;
    uint64_t own_proc;
    (void)umask(022);
    if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        !mount_new("proc", "/proc", NULL, &own_proc) ||
        !mount_new("tmpfs", SIMV_ROOT, "mode=755", &s->root_device) ||
        !mount_new("proc", SIMV_ROOT "/proc", NULL, &s->proc_device) ||
        !mount_new("tmpfs", SIMV_DISK, DISK_OPTIONS, &s->disk_device) ||
        !describe_machine(options->cores) || !close_proc() || !show_host() ||
        !populate_disk(options) || (options->hidden != NULL && !hide(options->hidden)) ||
        !make_read_only(SIMV_ROOT, false))
        return simv_fail(
            NODE_EXIT_UNAVAILABLE, "cannot mount the simulated file system: %s\n%s",
            strerror(errno),
            errno == ENOSYS ? "It needs Linux 5.12 or later."
                            : "It needs a /proc that is not masked: in a container, --privileged.");
    const int code = options->copy != NULL ? mount_copy(options->copy) : NODE_EXIT_OK;
    return code != NODE_EXIT_OK || simv_output_begin()
               ? code
               : simv_fail(NODE_EXIT_IO, "cannot write to the simulated disk: %s", strerror(errno));
}
