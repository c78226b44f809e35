/* What `tandem prover check` asks of a machine beyond the stand-in for the driver: where a card is,
 * and NVML.  The card at the bus address in TD_MACHINE_BUSY is 97 % busy.  With TD_MACHINE_EMPTY
 * there is no card, and with TD_MACHINE_OLD one of compute capability 6. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/prover/cuda/libcuda.h"

extern struct standin standin;

unsigned cuDeviceGetPCIBusId(char *out, int cap, int device);
int nvmlInit_v2(void);
int nvmlDeviceGetHandleByPciBusId_v2(const char *bus_id, void **out);
int nvmlDeviceGetUtilizationRates(void *device, unsigned percents[2]);

__attribute__((constructor)) static void equip(void)
{
    standin.no_device = getenv("TD_MACHINE_EMPTY") != NULL;
    if (getenv("TD_MACHINE_OLD") != NULL)
        standin.major = 6;
}

unsigned cuDeviceGetPCIBusId(char *out, int cap, int device)
{
    (void)snprintf(out, (size_t)cap, "0000:%02X:00.0", (unsigned)device);
    return 0;
}

int nvmlInit_v2(void)
{
    return 0;
}

int nvmlDeviceGetHandleByPciBusId_v2(const char *bus_id, void **out)
{
    static unsigned idle = 0, busy = 97;
    const char *in_use = getenv("TD_MACHINE_BUSY");
    *out = in_use != NULL && strcmp(in_use, bus_id) == 0 ? &busy : &idle;
    return 0;
}

int nvmlDeviceGetUtilizationRates(void *device, unsigned percents[2])
{
    percents[0] = *(const unsigned *)device;
    percents[1] = 0;
    return 0;
}
