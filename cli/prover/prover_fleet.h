/* `tandem prover fleet status | serve`: workers, jobs and throughput, as the job store has them. */
#pragma once

#include "services/worker/worker.h"

enum prover_fleet_form {
    PROVER_FLEET_TEXT, /* once, on config.out */
    PROVER_FLEET_JSON,
    PROVER_FLEET_SERVE, /* as metrics at ops.listen, until a signal ends the process */
};

int prover_fleet(struct node_worker *c, enum prover_fleet_form form);
