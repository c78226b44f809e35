/* The run's output and its list of calls.  Processes write to two files on the disk, since a real
 * pipe or terminal would make them wait at moments of its own. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/host/file.h"
#include "testnet/virtual/kernel/calls.h"
#include "testnet/virtual/supervisor/supervisor_internal.h"

#define LINE_BYTES 160u
#define NAME(call, function) [SYS_##call] = #call,

static const char *const CALL_NAMES[] = {SIMK_CALLS(NAME)};
static const char *const PATHS[SIMV_OUTPUTS] = {SIMV_DISK "/stdout", SIMV_DISK "/stderr"};
static int sources[SIMV_OUTPUTS];

bool simv_output_begin(void)
{
    static const struct timespec BEGIN = {.tv_sec = SIMK_WALL_NS / SIMK_SECOND};
    struct stat about;
    for (size_t i = 0; i < SIMV_OUTPUTS; i++) {
        sources[i] = open(PATHS[i], O_RDONLY | O_CREAT | O_CLOEXEC, 0644);
        if (sources[i] < 0 || fstat(sources[i], &about) != 0)
            return false;
        /* They are the last files that are made before the run. */
        simk->settings.output_inodes[i] = (uint32_t)about.st_ino;
        simk->settings.copied_inodes = (uint32_t)about.st_ino;
        simk->inodes[about.st_ino] =
            (struct simk_inode){.changed_ns = SIMK_WALL_NS, .modified = BEGIN, .accessed = BEGIN};
    }
    return true;
}

bool simv_output_attach(void)
{
    for (int i = 0; i < (int)SIMV_OUTPUTS; i++) {
        const int file = open(PATHS[i] + sizeof SIMV_ROOT - 1u, O_WRONLY | O_APPEND);
        if (file < 0 || dup2(file, STDOUT_FILENO + i) < 0)
            return false;
    }
    return true;
}

void simv_output_copy(void)
{
    char bytes[1 << 14];
    for (int i = 0; i < (int)SIMV_OUTPUTS; i++)
        for (ssize_t len; (len = read(sources[i], bytes, sizeof bytes)) > 0;)
            (void)td_file_write_all(STDOUT_FILENO + i, bytes, (size_t)len);
}

bool simv_trace_write(int fd)
{
    static char text[SIMK_RECORDS_MAX * LINE_BYTES];
    size_t len = 0;
    for (uint32_t i = 0; i < simk->record_count; i++) {
        const struct simk_record *r = &simk->records[i];
        len += (size_t)snprintf(text + len, LINE_BYTES,
                                "%" PRIu64 " %" PRIu64 ".%09" PRIu64 " [%.47s/%" PRId32
                                "] %s = %" PRId64 " %08" PRIx32 "\n",
                                simk->calls - simk->record_count + i + 1u, r->time_ns / SIMK_SECOND,
                                r->time_ns % SIMK_SECOND, r->process, r->tid, CALL_NAMES[r->call],
                                r->result, r->checksum);
    }
    simk->record_count = 0;
    return len == 0 || td_file_write_all(fd, text, len);
}
