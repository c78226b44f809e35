#define _POSIX_C_SOURCE 200809L
#include "services/worker/prover_device.h"

#include <inttypes.h>
#include <string.h>

#include "common/codes.h"
#include "common/exit_codes.h"
#include "prover/cuda/check.h"
#include "prover/cuda/driver.h"

#define MINUTE_NS UINT64_C(60000000000)
#define PROBE_BYTES (2 * GPU_CHECK_BYTES) /* the doctor takes nothing from a worker that runs */
#define PCI_DEVICES "/sys/bus/pci/devices"

static bool mode_is(const struct node_config *config, const char *mode)
{
    return strcmp(node_config_text(config, NODE_OPT_PROVER_MODE), mode) == 0;
}

uint32_t prover_devices_listed(const struct node_config *config)
{
    bool wanted = mode_is(config, "auto") || mode_is(config, "cuda");
    return wanted ? node_config_count(config, NODE_OPT_PROVER_DEVICES) : 0;
}

static uint32_t listed(const struct node_config *config, uint32_t index)
{
    return (uint32_t)node_config_item(config, NODE_OPT_PROVER_DEVICES, index)->number;
}

static const char *why_none(const struct node_config *config)
{
    return mode_is(config, "cpu")   ? "prover.mode is cpu"
           : mode_is(config, "off") ? "prover.mode is off"
                                    : "prover.devices is empty";
}

/* Returns whether a device that did not open with this error is worth a warning. */
static bool card_is_there(enum td_error err)
{
    return (err != TD_E_NOTFOUND && gpu_driver_is_there()) || gpu_card_is_listed(PCI_DEVICES);
}

static enum td_error open_device(struct gpu *g, bool plain, uint32_t ordinal, uint64_t limit)
{
    if (!plain)
        return gpu_open_checked(g, gpu_driver_open, GPU_DRIVER_OPEN_PLAIN, ordinal, limit);
    enum td_error err = gpu_open_checked(g, GPU_DRIVER_OPEN_PLAIN, NULL, ordinal, limit);
    snprintf(g->why_plain, sizeof g->why_plain, "the fast ones failed in an earlier process");
    return err;
}

/* What goes before g->why_plain. */
static const char *plain_note(const struct gpu *g)
{
    return g->why_plain[0] != '\0' ? ", with the slower plain kernels: " : "";
}

/* Workers that share a card take no more than they need, or the last one would get nothing. */
static bool is_listed_twice(const struct node_config *config, uint32_t ordinal)
{
    uint32_t times = 0;
    for (uint32_t i = 0; i < prover_devices_listed(config); i++)
        times += listed(config, i) == ordinal;
    return times > 1;
}

static enum td_error open_for_proofs(struct node_worker *c, uint32_t ordinal)
{
    const struct node_config *config = c->config.options;
    const uint64_t chosen = (uint64_t)node_config_number(config, NODE_OPT_PROVER_DEVICE_MEMORY);
    const uint64_t limit =
        chosen != 0 ? (chosen > GPU_CHECK_BYTES ? chosen : GPU_CHECK_BYTES) / 13 * 16 + 16
                    : (uint64_t)node_config_number(config, NODE_OPT_PROVER_MEM_LIMIT);
    const enum td_error err = open_device(&c->gpu, c->plain_kernels, ordinal, limit);
    return err != TD_OK || chosen != 0 || is_listed_twice(config, ordinal) ? err
                                                                           : gpu_grow(&c->gpu);
}

/* It may be busy, or in a reset: it counts as unusable, and a later process tries again. */
static void still_lost(struct node_worker *c)
{
    prover_tell(c, c->device_news, "device chosen",
                "proving on the CPU until GPU %" PRIu32 " is back: %s", c->gpu.ordinal,
                c->gpu.text);
    c->gpu.port = (struct gpu_port){0};
    c->gpu.lost = c->has_gpu = true;
    c->replaceable_ns += MINUTE_NS;
}

static int choose(struct node_worker *c)
{
    const struct node_config *config = c->config.options;
    uint64_t ordinal = c->config.device;
    uint32_t count =
        c->config.has_device || c->device_entry > 0 ? 1 : prover_devices_listed(config);
    bool demanded = c->config.has_device || mode_is(config, "cuda");
    enum td_error err = TD_E_NOTFOUND;

    c->chosen = true;
    for (uint32_t i = 0; i < count && !c->has_gpu; i++) {
        if (!c->config.has_device)
            ordinal = listed(config, c->device_entry > 0 ? c->device_entry - 1 : i);
        err = open_for_proofs(c, (uint32_t)ordinal);
        c->has_gpu = err == TD_OK;
    }
    const char *why = count > 0 ? c->gpu.text : why_none(config);
    if (!c->has_gpu && count > 0 && (c->successor || card_is_there(err)))
        (void)snprintf(c->why_unused, sizeof c->why_unused, "GPU %" PRIu32 ": %.110s",
                       c->gpu.ordinal, why);
    if (c->has_gpu)
        prover_tell(c, c->device_news, "device chosen",
                    "proving on GPU %" PRIu64 ": %s, %" PRIu64 " MiB%s%s", ordinal,
                    c->gpu.port.name, c->gpu.port.arena_bytes >> 20, plain_note(&c->gpu),
                    c->gpu.why_plain);
    else if (c->successor || (c->device_entry > 0 && err == TD_E_IO && !demanded))
        still_lost(c);
    else if (!demanded)
        prover_tell(c, c->device_news, "device chosen", "proving on the CPU: %s", why);
    else
        return prover_fail(
            c, NODE_EXIT_PROVER,
            "GPU %" PRIu64
            " cannot be used: %s\nWith prover.mode auto and no --device, the CPU takes over.",
            ordinal, why);
    return NODE_EXIT_OK;
}

static void on_gpu_trouble(void *worker, const char *text)
{
    const struct node_worker *c = worker;
    if (c->serving)
        prover_warn(c, NODE_T_GPU_TROUBLE, "the GPU had trouble with a proof", 0, text);
    else
        fprintf(c->config.err, "%s\n", text);
}

int prover_device_attach(struct node_worker *c, struct node_prover *prover)
{
    int code = c->proves && !c->chosen ? choose(c) : NODE_EXIT_OK;
    prover->gpu = c->has_gpu ? &c->gpu : NULL;
    prover->gpu_log = on_gpu_trouble;
    prover->gpu_log_ctx = c;
    return code;
}

struct prover_devices prover_devices_check(const struct node_config *config, char *text, size_t cap)
{
    uint32_t count = prover_devices_listed(config), usable = 0, unused = 0, full = 0;
    size_t len = (size_t)snprintf(text, cap, "%s", count == 0 ? why_none(config) : "");
    for (uint32_t i = 0; i < count; i++) {
        struct gpu g;
        const enum td_error err = open_device(&g, false, listed(config, i), PROBE_BYTES);
        const bool good = err == TD_OK;
        usable += good;
        unused += !good && card_is_there(err);
        full += g.port.is_full;
        if (len < cap)
            len += (size_t)snprintf(text + len, cap - len, "%sGPU %" PRIu32 ": %s%s%s",
                                    i == 0 ? "" : "; ", g.ordinal, good ? g.port.name : g.text,
                                    good ? plain_note(&g) : "", good ? g.why_plain : "");
        gpu_close(&g);
    }
    bool good = !mode_is(config, "cuda") || (count > 0 && usable == count);
    if (len < cap && (!good || usable == 0))
        snprintf(text + len, cap - len, "; %s",
                 !good        ? "correct prover.devices, or set prover.mode to auto"
                 : full > 0   ? "unless a worker has it already, proofs are made on the CPU"
                 : unused > 0 ? "a card is present, but proofs are made on the CPU; prover.mode = "
                                "\"cpu\" accepts that"
                              : "proofs are made on the CPU");
    return (struct prover_devices){good, usable, unused};
}
