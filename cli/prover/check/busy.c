/* The share of the time in which the card runs a kernel, as NVML measures it.  NVML numbers cards
 * in its own way and ignores CUDA_VISIBLE_DEVICES, so the card is named by its place on the bus. */
#include <dlfcn.h>
#include <string.h>

#include "cli/prover/check/check_internal.h"

/* NVML's own periods are between a sixth of a second and a whole one. */
#define SAMPLE_SECONDS 0.05

/* `to` points to a pointer to a function. */
static bool bind(void *to, const char *library, const char *name)
{
    void *handle = dlopen(library, RTLD_NOW | RTLD_LOCAL);
    void *address = handle != NULL ? dlsym(handle, name) : NULL;
    memcpy(to, (const void *)&address, sizeof address);
    return address != NULL;
}

void check_bus_id(char *out, size_t cap, uint32_t device)
{
    static const char DRIVER[] = "libcuda.so.1";
    unsigned (*init)(unsigned flags), (*get)(int *out, int ordinal);
    unsigned (*get_bus_id)(char *out, int cap, int device);
    int handle;
    if (!bind((void *)&init, DRIVER, "cuInit") || !bind((void *)&get, DRIVER, "cuDeviceGet") ||
        !bind((void *)&get_bus_id, DRIVER, "cuDeviceGetPCIBusId") || init(0) != 0 ||
        get(&handle, (int)device) != 0 || get_bus_id(out, (int)cap, handle) != 0)
        out[0] = '\0';
}

void check_busy_open(struct check_busy *out, const char *bus_id)
{
    static const char NVML[] = "libnvidia-ml.so.1";
    int (*init)(void), (*find)(const char *bus_id, void **out);
    *out = (struct check_busy){.device = NULL};
    if (bus_id[0] == '\0' || !bind((void *)&init, NVML, "nvmlInit_v2") ||
        !bind((void *)&find, NVML, "nvmlDeviceGetHandleByPciBusId_v2") ||
        !bind((void *)&out->read, NVML, "nvmlDeviceGetUtilizationRates") || init() != 0 ||
        find(bus_id, &out->device) != 0)
        out->device = NULL;
}

void check_busy_sample(struct check_busy *b)
{
    unsigned percents[2]; /* of the kernels, and of the memory */
    const double now = check_seconds();
    if (b->device == NULL || now < b->next_s)
        return;
    b->next_s = now + SAMPLE_SECONDS;
    if (b->read(b->device, percents) != 0)
        return;
    b->sum += percents[0];
    b->samples++;
}

double check_busy_percent(const struct check_busy *b)
{
    return b->samples > 0 ? b->sum / b->samples : -1;
}
