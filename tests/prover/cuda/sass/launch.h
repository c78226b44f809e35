/* What tests may change about the launches of launch.c. */
#pragma once

#include "prover/cuda/kernels.h"
#include "tests/prover/cuda/sass/machine.h"

/* The only kernel to be interpreted, while the others run as C; GPU_KERNEL_COUNT for all. */
extern enum gpu_kernel sass_only;

/* Returns the module that launches run, and loads it at the first call. */
struct sass_module *sass_loaded(void);
