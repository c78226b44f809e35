#define _DEFAULT_SOURCE
#include "tests/prover/cuda/forecast/card.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

#include "prover/cuda/device_internal.h"
#include "tests/prover/cuda/forecast/sample.h"

#define DRIVER_BYTES (UINT64_C(768) << 20) /* its own, and what the port leaves to it */

static struct card *opening;

uint64_t card_cpu_ns(void)
{
    struct timespec t;
    TD_ASSERT(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t) == 0);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* ---- the arrays whose way through the cache is followed */

static void print_range(const struct card *c, char access, uint64_t at, uint64_t bytes)
{
    fprintf(c->out, " %c,%" PRIu64 ",%" PRIu64, access, at - (uintptr_t)c->arena, bytes);
}

static void print_transform(const struct card *c, const struct gpu_command *command)
{
    const struct gpu_ntt *a = command->arguments;
    const bool is_low = command->kernel == GPU_NTT_LOW || command->kernel == GPU_INTT_LOW;
    const uint32_t log_twiddles =
        is_low && a->log_rows > GPU_NTT_LOW_LOG ? GPU_NTT_LOW_LOG : a->log_rows;
    for (uint64_t coset = 0; coset < command->grid.y; coset++) {
        fputs(" then", c->out);
        print_range(c, 'r', a->table + 4 * coset * a->table_pitch, gpu_bytes(1, log_twiddles));
        print_range(c, 'r', a->from + 4 * coset * a->from_pitch, 4 * a->words);
        print_range(c, 'w', a->to + 4 * coset * a->to_pitch, 4 * a->words);
    }
}

static void print_leaves(const struct card *c, const struct gpu_leaves *a, bool is_keccak)
{
    fputs(" then", c->out);
    print_range(c, 'r', a->columns, gpu_bytes((uint64_t)a->count * a->width, a->log_arity));
    for (uint64_t i = 0; i < gpu_digest_words(is_keccak); i++) {
        const uint64_t column = a->out + gpu_bytes(i * a->out_pitch, 0);
        if (a->before > 0)
            print_range(c, 'r', column, gpu_bytes(a->count, 0));
        print_range(c, 'w', column, gpu_bytes(a->count, 0));
    }
}

/* ---- the port */

static void print_launch(struct card *c, const struct gpu_command *command)
{
    const struct gpu_kernel_info *info = gpu_kernel_info(command->kernel);
    const struct sass_kernel *kernel = sass_module_find(&c->module, info->symbol);
    const struct sass_launch launch = {.module = &c->module,
                                       .kernel = kernel,
                                       .arena = c->arena,
                                       .arena_bytes = c->gpu.port.arena_bytes,
                                       .arguments =
                                           td_bytes_of(command->arguments, info->argument_bytes),
                                       .threads = info->threads,
                                       .shared_bytes = 4 * command->grid.shared_words};
    fprintf(c->out, "launch %s blocks=%u threads=%u shared=%u registers=%u traffic=%" PRIu64,
            info->symbol, command->grid.x * command->grid.y, launch.threads, launch.shared_bytes,
            kernel->registers, c->gpu.traffic_bytes);
    sample_launch(c->out, launch, command);
    if (command->kernel >= GPU_NTT_LOW && command->kernel <= GPU_INTT_LOW)
        print_transform(c, command);
    if (command->kernel == GPU_P2_LEAVES || command->kernel == GPU_KECCAK_LEAVES)
        print_leaves(c, command->arguments, command->kernel == GPU_KECCAK_LEAVES);
    fputc('\n', c->out);
}

static void print_command(struct card *c, const struct gpu_command *command)
{
    static const char *const VERBS[] = {"upload", "download", "copy", "fill",
                                        "launch", "record",   "wait", "await"};
    if (command->verb == GPU_LAUNCH)
        print_launch(c, command);
    else
        fprintf(c->out, "%s - stream=%u event=%u bytes=%" PRIu64 "\n", VERBS[command->verb],
                command->stream, command->event, command->bytes);
}

static bool submit(void *self, const struct gpu_command *command, char text[GPU_TEXT_BYTES])
{
    struct card *c = self;
    const uint64_t begun_ns = card_cpu_ns();
    (void)text;
    if (c->has_turn && c->notes == CARD_TIMES)
        fprintf(c->out, " %" PRIu64, begun_ns - c->resumed_ns);
    if (c->has_turn && c->notes == CARD_COMMANDS)
        print_command(c, command);
    /* Programs and records decide what kernels do. */
    if (command->verb == GPU_UPLOAD && c->notes != CARD_TIMES)
        memcpy((void *)(uintptr_t)command->to, command->host, command->bytes);
    c->gpu.traffic_bytes = 0;
    if (command->verb == GPU_DOWNLOAD)
        memset(command->host, 0, command->bytes);
    c->resumed_ns = card_cpu_ns();
    c->own_ns += c->resumed_ns - begun_ns;
    return true;
}

void card_turn(struct card *c, bool begins)
{
    if (begins && c->notes != CARD_NOTHING)
        fputs(c->notes == CARD_TIMES ? "gaps" : "turn\n", c->out);
    if (!begins && c->notes == CARD_TIMES)
        fprintf(c->out, " %" PRIu64 "\n", card_cpu_ns() - c->resumed_ns);
    c->has_turn = begins;
    c->resumed_ns = card_cpu_ns();
}

static bool release(void *self)
{
    const struct card *c = self;
    return munmap(c->arena, c->gpu.port.arena_bytes) == 0;
}

static bool register_host(void *self, const void *host, size_t bytes, char text[GPU_TEXT_BYTES])
{
    (void)self, (void)host, (void)bytes, (void)text;
    return true;
}

static void unregister_host(void *self, const void *host)
{
    (void)self, (void)host;
}

static enum td_error open_port(struct gpu_port *out, uint32_t ordinal, uint64_t bytes_max,
                               char text[GPU_TEXT_BYTES])
{
    static uint8_t pinned[GPU_EVENTS * GPU_BUFFER_BYTES];
    struct card *c = opening;
    const uint64_t left = c->memory_bytes - DRIVER_BYTES,
                   bytes = left < bytes_max ? left : bytes_max;
    (void)ordinal, (void)text;
    c->arena = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    TD_ASSERT(c->arena != MAP_FAILED);
    (void)madvise(c->arena, bytes, MADV_NOHUGEPAGE); /* a block touches little of each column */
    *out = (struct gpu_port){.self = c,
                             .submit = submit,
                             .close = release,
                             .arena = (uintptr_t)c->arena,
                             .arena_bytes = bytes,
                             .pinned = pinned,
                             .register_host = register_host,
                             .unregister_host = unregister_host,
                             .free_bytes = left - bytes,
                             .cache_bytes = c->cache_bytes};
    return TD_OK;
}

void card_open(struct card *c, char *description, uint64_t mem_limit_bytes)
{
    *c = (struct card){.name = strsep(&description, ","), .out = stdout};
    c->memory_bytes = strtoull(strsep(&description, ","), NULL, 10);
    c->cache_bytes = strtoull(strsep(&description, ","), NULL, 10);
    sass_module_load(&c->module, description);
    opening = c;
    TD_ASSERT(gpu_open(&c->gpu, open_port, 0, mem_limit_bytes) == TD_OK &&
              gpu_grow(&c->gpu) == TD_OK);
    td_pool_free(c->gpu.copiers); /* so that their time is this thread's */
    c->gpu.copiers = NULL;
}
