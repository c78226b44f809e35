/* What a launch asks of a multiprocessor's units, from a few of its blocks in the interpreter. */
#pragma once

#include <stdio.h>

#include "prover/cuda/port.h"
#include "tests/prover/cuda/sass/machine.h"

/* Prints the means for a block as " name=value" for model.py, and aborts if the interpreter refuses
 * the launch. */
void sample_launch(FILE *out, struct sass_launch launch, const struct gpu_command *command);
