/* What a seed holds for. */
#define _GNU_SOURCE
#include <cpuid.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/host/checksum.h"
#include "base/host/file.h"
#include "td_version.h"
#include "testnet/virtual/supervisor/supervisor_internal.h"

#define PART_MASK 0xFFFFu

static void add_text(uint64_t *sum, const char *text)
{
    *sum = simk_mix(*sum, td_checksum(td_bytes_of_text(text)));
}

/* Reading every library would take longer than a short run does. */
static void add_file(uint64_t *sum, const char *path)
{
    struct stat about = {0};
    (void)stat(path, &about);
    *sum = simk_mix(simk_mix(*sum, (uint64_t)about.st_size), (uint64_t)about.st_mtime);
}

static int add_library(struct dl_phdr_info *library, size_t size, void *sum)
{
    (void)size;
    if (strchr(library->dlpi_name, '/') != NULL)
        add_file(sum, library->dlpi_name);
    return 0;
}

static uint64_t sum_programs(const struct simv_options *o)
{
    uint64_t sum = 0;
    add_text(&sum, TD_COMMIT);
    add_file(&sum, "/proc/self/exe");
    add_file(&sum, o->library);
    add_file(&sum, o->program);
    (void)dl_iterate_phdr(add_library, &sum);
    return sum;
}

static uint64_t sum_kernel(void)
{
    static const char *const BUFFERS[] = {"/proc/sys/net/core/wmem_default",
                                          "/proc/sys/net/core/wmem_max"};
    struct utsname names = {0};
    uint64_t sum = 0;
    (void)uname(&names);
    add_text(&sum, names.release);
    add_text(&sum, names.version);
    for (size_t i = 0, len; i < sizeof BUFFERS / sizeof BUFFERS[0]; i++) {
        char *setting = (char *)td_file_read(BUFFERS[i], SIMK_PAGE_BYTES, &len);
        add_text(&sum, setting != NULL ? setting : "");
        free(setting);
    }
    return sum;
}

static uint64_t sum_processor(void)
{
    unsigned a = 0, b = 0, c = 0, d = 0;
    (void)__get_cpuid(1, &a, &b, &c, &d);
    const uint64_t basic = (uint64_t)c << 32 | d; /* `b` has the number of the core */
    (void)__get_cpuid_count(7, 0, &a, &b, &c, &d);
    return simk_mix(basic, (uint64_t)b << 32 | c);
}

/* A word that names a file is most likely a script. */
static uint64_t sum_command(const struct simv_options *o)
{
    char folder[SIMK_PATH_BYTES];
    struct rlimit files = {0};
    struct stat about;
    (void)getrlimit(RLIMIT_NOFILE, &files);
    uint64_t sum = simk_mix(simk_mix(o->cores, o->stall_ns), simk_mix(geteuid(), files.rlim_max));
    if (o->folder != NULL)
        add_text(&sum, o->folder);
    else if (getcwd(folder, sizeof folder) != NULL)
        add_text(&sum, folder);
    sum = simk_mix(sum, td_checksum(o->input));
    add_text(&sum, o->copy != NULL ? o->copy : "");
    for (char *const *word = o->argv; *word != NULL; word++) {
        add_text(&sum, *word);
        if (stat(*word, &about) == 0 && S_ISREG(about.st_mode) && access(*word, X_OK) != 0)
            add_file(&sum, *word);
    }
    for (char *const *variable = o->variables; *variable != NULL; variable++)
        add_text(&sum, *variable);
    return sum;
}

void simv_fingerprint(char out[SIMV_FINGERPRINT_BYTES], const struct simv_options *options)
{
    (void)snprintf(out, SIMV_FINGERPRINT_BYTES, "%04x-%04x-%04x-%04x",
                   (unsigned)sum_programs(options) & PART_MASK, (unsigned)sum_kernel() & PART_MASK,
                   (unsigned)sum_processor() & PART_MASK,
                   (unsigned)sum_command(options) & PART_MASK);
}

const char *simv_fingerprint_part(size_t index)
{
    static const char *const PARTS[] = {"the program or a library", "the kernel", "the processor",
                                        "the command, its files, folder or environment"};
    return PARTS[index];
}
