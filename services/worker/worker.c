#define _POSIX_C_SOURCE 200809L
#include "services/worker/worker.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/limits.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "services/worker/aggregator.h"
#include "services/worker/prover_device.h"

/* A path and a reason. */
#define REPORT_BYTES (NODE_PATH_BYTES + 512u)
/* Of the machine's memory, for each planning thread.  One takes a fraction of this for a witness,
 * the guest's memory and the jobs that it holds, and the node needs the rest. */
#define PLAN_THREAD_BYTES (UINT64_C(1) << 30)

uint64_t prover_now_ns(void)
{
    struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

uint64_t prover_now_ms(void)
{
    struct td_clock clock = td_clock_system();
    return td_clock_wall_ms(&clock);
}

/* ---- reports */

void prover_warn(const struct node_worker *c, uint16_t code, const char *message, uint64_t job,
                 const char *why)
{
    const struct td_log_field fields[] = {TD_LOG_STR("why", why), TD_LOG_U64("job", job)};
    td_log_put(c->config.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                     .mod = "prover",
                                                     .msg = message,
                                                     .code = code,
                                                     .fields = fields,
                                                     .field_count = job != 0 ? 2 : 1});
}

int prover_fail(const struct node_worker *c, int code, const char *format, ...)
{
    char text[REPORT_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (c->serving)
        prover_warn(c, NODE_T_PROVER_FAILED, "proving cannot go on", 0, text);
    else
        fprintf(c->config.err, "tandem %s: %s\n", c->config.command, text);
    return code;
}

void prover_tell(const struct node_worker *c, FILE *to, const char *message, const char *format,
                 ...)
{
    char text[512];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (to != NULL) {
        fprintf(to, "%s\n", text);
        fflush(to);
    }
    if (to == NULL || (c->serving && c->config.log->format == TD_LOG_JSON))
        TD_LOG(c->config.log, TD_LOG_INFO, "prover", message, TD_LOG_STR("what", text));
}

/* ---- the image */

size_t prover_pool_threads(const struct node_worker *c)
{
    return (c->config.threads != 0 ? c->config.threads : td_processor_count()) - 1;
}

bool prover_lacks_memory(const struct node_config *options, char text[PROVER_MEMORY_TEXT_BYTES])
{
    const uint64_t limit = (uint64_t)node_config_number(options, NODE_OPT_PROVER_MEM_LIMIT);
    const uint64_t there = td_limits_read().memory_bytes;
    (void)snprintf(
        text, PROVER_MEMORY_TEXT_BYTES,
        "prover.mem_limit is %" PRIu64 " MiB, and this process may use %" PRIu64 " MiB%s",
        limit >> 20, there >> 20,
        limit > there ? ": a large proof gets it killed, so lower prover.mem_limit" : "");
    return limit > there;
}

uint32_t prover_plan_threads(const struct node_worker *c)
{
    const int64_t chosen = node_config_number(c->config.options, NODE_OPT_PROVER_PLAN_THREADS);
    if (chosen != 0)
        return (uint32_t)chosen;
    const uint64_t cores = prover_pool_threads(c) + 1,
                   fit = td_limits_read().memory_bytes / PLAN_THREAD_BYTES;
    return (uint32_t)(fit == 0 ? 1 : fit < cores ? fit : cores);
}

int prover_load_image(struct node_worker *c, struct node_prover *out, uint8_t **elf, size_t *len,
                      const char *path, enum node_guest guest)
{
    char text[NODE_PROVER_TEXT_BYTES];
    uint64_t memory = (uint64_t)node_config_number(c->config.options, NODE_OPT_PROVER_MEM_LIMIT);
    *elf = node_image_read(c->config.err, "prover", path, NODE_GUESTS[guest].file, len);
    if (*elf == NULL)
        return NODE_EXIT_NO_INPUT;
    enum td_error err = node_prover_init(out, td_bytes_of(*elf, *len), prv_set_get(PRV_SET_BASE),
                                         prover_pool_threads(c), memory, text);
    if (err == TD_OK)
        return prover_device_attach(c, out);
    free(*elf);
    *elf = NULL;
    return prover_fail(c, err == TD_E_NOMEM ? NODE_EXIT_PROVER : NODE_EXIT_CONFIG, "%s: %s",
                       path == NULL ? "the guest image" : path, text);
}

const struct td_p2_digest *prover_newest_program(struct node_worker *c)
{
    const uint64_t memory =
        (uint64_t)node_config_number(c->config.options, NODE_OPT_PROVER_MEM_LIMIT);
    char text[NODE_PROVER_TEXT_BYTES], warning[NODE_IMAGE_TEXT_BYTES];
    size_t len;
    if (c->knows_newest)
        return &c->newest;
    c->knows_newest = true;
    uint8_t *elf =
        node_image_read(c->config.err, "prover", NULL, NODE_GUESTS[NODE_GUEST_NEWEST].file, &len);
    struct node_prover *guest = elf != NULL ? calloc(1, sizeof *guest) : NULL;
    if (elf != NULL && node_image_is_released(warning, NODE_GUEST_NEWEST, elf, len)) {
        c->newest = node_guest_released_program(NODE_GUEST_NEWEST);
    } else if (guest != NULL &&
               node_prover_init(guest, td_bytes_of(elf, len), prv_set_get(PRV_SET_BASE), 0, memory,
                                text) == TD_OK) {
        prv_program_digest(&c->newest, &guest->key.key.id, &guest->image_root);
        node_prover_free(guest);
    }
    free(guest);
    free(elf);
    return &c->newest;
}

static void warn_of_memory(struct node_worker *c)
{
    char text[PROVER_MEMORY_TEXT_BYTES];
    if (c->memory_checked || !prover_lacks_memory(c->config.options, text))
        return;
    c->memory_checked = true;
    if (c->serving)
        prover_warn(c, NODE_T_PROVER_MEMORY, "there is less memory than proofs may take", 0, text);
    else
        fprintf(c->config.err, "tandem %s: warning: %s\n", c->config.command, text);
}

int prover_load(struct node_worker *c)
{
    warn_of_memory(c);
    int code = prover_load_image(c, &c->prover, &c->elf, &c->elf_bytes, c->config.elf_path,
                                 c->config.guest);
    c->loaded = c->elf != NULL;
    return code;
}

void prover_close(struct node_worker *c)
{
    if (c->loaded)
        node_prover_free(&c->prover);
    free(c->elf);
    c->loaded = false;
    c->elf = NULL;
    gpu_close(&c->gpu);
}

int prover_write_new(struct node_worker *c, const char *path, const void *bytes, size_t len)
{
    if (node_home_write(path, bytes, len, 0644) == TD_OK)
        return NODE_EXIT_OK;
    bool written = errno == ENOSPC || errno == EDQUOT || errno == EFBIG || errno == EIO;
    return prover_fail(c, written ? NODE_EXIT_IO : NODE_EXIT_CANT_CREATE, "%s: %s", path,
                       strerror(errno));
}
