/* What proves, by prover.mode, prover.devices and --device:
 *
 *     auto        the first listed GPU that can be opened, else the CPU
 *     cuda        the same, but without one the command fails; --device N asks for that one
 *     cpu, off    the CPU */
#pragma once

#include "base/host/limits.h"
#include "services/worker/worker.h"

/* Give the prover the command's device, if c->proves.  The first call opens it and says on
 * c->device_news what is used.  An exit code. */
int prover_device_attach(struct node_worker *c, struct node_prover *prover);

/* Returns the number of entries of prover.devices, or 0 if prover.mode wants no GPU. */
uint32_t prover_devices_listed(const struct node_config *config);

/* ---- supervisor.c */

/* prover_work, in a process for each entry of prover.devices: a fault of a GPU spoils its whole
 * process, which is then replaced. */
int prover_work_on_devices(struct node_worker *c);

/* ---- in_flight.c */

/* How many proofs to have under way, once attached: 1 on the CPU. */
uint32_t prover_in_flight(const struct node_worker *c);

/* Returns what prover.in_flight = 0 means for each of so many devices, at least one, on this host.
 */
uint32_t prover_in_flight_for(struct td_limits host, uint64_t mem_limit_bytes, uint32_t devices);

/* ---- for `tandem doctor` */

struct prover_devices {
    bool suffice;            /* false: prover.mode demands one that does not work */
    uint32_t usable, unused; /* of those listed; the latter did not open, though there is a card */
};

/* Opens each listed device in turn, and writes a line about them all into `text`. */
struct prover_devices prover_devices_check(const struct node_config *config, char *text,
                                           size_t cap);

/* Returns whether the listed devices, at least one, get too few proofs at once to stay busy. Writes
 * the number, or what to change, into `text`. */
bool prover_in_flight_is_low(const struct node_config *config, char *text, size_t cap);
