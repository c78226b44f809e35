/* What proves, by prover.mode, prover.devices and --device:
 *
 *     auto        the first listed GPU that can be opened, else the CPU
 *     cuda        the same, but without one the command fails; --device N asks for that one
 *     cpu, off    the CPU */
#pragma once

#include "services/worker/worker.h"

/* Give the prover the command's device, if c->proves.  The first call opens it and says on
 * c->device_news what is used.  An exit code. */
int prover_device_attach(struct node_worker *c, struct node_prover *prover);

/* prover_work, in a process for each entry of prover.devices: a fault of a GPU spoils its whole
 * process, which is then replaced. */
int prover_work_on_devices(struct node_worker *c);

/* How many proofs to have under way, once attached: 1 on the CPU. */
uint32_t prover_in_flight(const struct node_worker *c);

/* For `tandem doctor`: a line about each device; false when prover.mode demands one that does not
 * work. */
bool prover_devices_check(const struct node_config *config, char *text, size_t cap);
