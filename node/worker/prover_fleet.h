/* `tandem prover fleet status | serve`: workers, jobs and throughput, as the job store has them. */
#pragma once

#include "node/cli/prover_internal.h"

int prover_fleet(struct prover_command *c);
