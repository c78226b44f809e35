/* The port on NVIDIA's driver.  libcuda.so.1 is loaded when a device is opened, so that one binary
 * runs with and without it; the kernels are embedded as a fatbin.  [prover] */
#pragma once

#include "prover/cuda/port.h"

/* TD_E_UNSUPPORTED: built without nvcc, or the device is too old; TD_E_NOTFOUND: no driver, or no
 * such device; TD_E_IO: it is busy or faulty, and may open later. */
TD_MUST_CHECK gpu_open_fn gpu_driver_open;

/* The same with the plain kernels (check.h); NULL in a build without them. */
extern gpu_open_fn *const GPU_DRIVER_OPEN_PLAIN;

/* The same with a library and a fatbin of choice. */
TD_MUST_CHECK enum td_error gpu_driver_open_with(struct gpu_port *out, const char *library,
                                                 const void *fatbin, uint32_t ordinal,
                                                 uint64_t bytes_max, char text[GPU_TEXT_BYTES]);

/* Returns whether a folder like /sys/bus/pci/devices lists one of NVIDIA's graphics or compute
 * cards, with or without a driver. */
bool gpu_card_is_listed(const char *folder);

/* Are there kernels and a driver?  It is not started, so the process may still fork. */
bool gpu_driver_is_there(void);
