#include "prover/cuda/mirror.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/host/clock.h"
#include "prover/cuda/device_internal.h"
#include "prover/cuda/host.h"

static void blame(const struct gpu_mirror *m, enum gpu_kernel kernel, const char *what,
                  const char *why)
{
    struct gpu_verdicts *v = m->verdicts;
    v->kernels[kernel].wrong++;
    if (v->first[0] == '\0')
        (void)snprintf(v->first, sizeof v->first, "kernel %s %s%.140s",
                       gpu_kernel_info(kernel)->symbol, what, why);
}

static void compare(const struct gpu_mirror *m, const struct gpu_command *c)
{
    struct gpu *g = m->device;
    if (!gpu_host_launch(c->kernel, c->grid, c->arguments, (uintptr_t)m->copy - g->port.arena))
        gpu_fail(&g->lane, td_error_text(TD_E_NOMEM));
    if (gpu_download(&g->lane, m->fetched, g->port.arena, GPU_CHECK_BYTES) &&
        memcmp(m->fetched, m->copy, GPU_CHECK_BYTES) != 0) {
        blame(m, c->kernel, "differs from the CPU", "");
        gpu_upload(&g->lane, g->port.arena, m->copy, GPU_CHECK_BYTES);
    }
}

static void launch(const struct gpu_mirror *m, const struct gpu_command *c)
{
    struct td_clock clock = td_clock_system();
    const uint64_t begun_ns = td_clock_mono_ns(&clock);
    gpu_submit(&m->device->lane, *c);
    const bool ended = gpu_finish(&m->device->lane);

    m->verdicts->kernels[c->kernel].launches++;
    m->verdicts->kernels[c->kernel].time_ns += td_clock_mono_ns(&clock) - begun_ns;
    if (!ended)
        blame(m, c->kernel, "fails: ", m->device->text);
    else if (m->compares)
        compare(m, c);
}

static uint8_t *copy_at(const struct gpu_mirror *m, uint64_t at, uint64_t bytes)
{
    TD_ASSERT(at >= m->front.port.arena && at + bytes <= m->front.port.arena + GPU_CHECK_BYTES);
    return m->copy + (at - m->front.port.arena);
}

static void fill(uint8_t *to, uint32_t word, uint64_t bytes)
{
    for (uint64_t i = 0; i < bytes; i += sizeof word)
        memcpy(to + i, &word, sizeof word);
}

static bool forward(const struct gpu_mirror *m, const struct gpu_command *c)
{
    switch (c->verb) {
    case GPU_UPLOAD:
        memcpy(copy_at(m, c->to, c->bytes), c->host, c->bytes);
        gpu_upload(&m->device->lane, c->to, c->host, c->bytes);
        break;
    case GPU_DOWNLOAD:
        return gpu_download(&m->device->lane, c->host, c->from, c->bytes);
    case GPU_COPY:
        memcpy(copy_at(m, c->to, c->bytes), copy_at(m, c->from, c->bytes), c->bytes);
        gpu_submit(&m->device->lane, *c);
        break;
    case GPU_FILL:
        fill(copy_at(m, c->to, c->bytes), c->word, c->bytes);
        gpu_submit(&m->device->lane, *c);
        break;
    case GPU_LAUNCH:
        launch(m, c);
        break;
    case GPU_AWAIT:
        return true;
    }
    return gpu_finish(&m->device->lane);
}

static bool submit(void *self, const struct gpu_command *c, char text[GPU_TEXT_BYTES])
{
    const struct gpu_mirror *m = self;
    if (forward(m, c))
        return true;
    memcpy(text, m->device->text, GPU_TEXT_BYTES);
    return false;
}

enum td_error gpu_mirror_open(struct gpu_mirror *m, struct gpu *device,
                              struct gpu_verdicts *verdicts)
{
    if (device->port.arena_bytes < GPU_CHECK_BYTES)
        return TD_E_LIMIT;
    *m = (struct gpu_mirror){.device = device, .verdicts = verdicts};
    m->copy = malloc(2 * GPU_CHECK_BYTES + GPU_BUFFER_BYTES);
    if (m->copy == NULL)
        return TD_E_NOMEM;
    m->fetched = m->copy + GPU_CHECK_BYTES;
    m->front.port = (struct gpu_port){.self = m,
                                      .submit = submit,
                                      .arena = device->port.arena,
                                      .arena_bytes = GPU_CHECK_BYTES,
                                      .pinned = m->fetched + GPU_CHECK_BYTES};
    m->front.lane = (struct gpu_lane){.device = &m->front, .text = m->front.text};
    m->front.frobenius = device->frobenius;
    memcpy(m->front.constants, device->constants, sizeof device->constants);
    return TD_OK;
}

void gpu_mirror_close(struct gpu_mirror *m)
{
    free(m->copy);
}

void gpu_mirror_compare(struct gpu_mirror *m)
{
    gpu_fill(&m->front.lane, m->front.port.arena, 0, GPU_CHECK_BYTES);
    m->compares = true;
}
