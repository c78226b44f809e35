/* How many proofs a GPU gets at once, by the cores and memory of its host. */
#include <inttypes.h>

#include "services/worker/prover_device.h"

#define IN_FLIGHT_MAX 16u   /* unless the option says more */
#define IN_FLIGHT_LEAST 6u  /* that keep a card busy on a fast host */
#define IN_FLIGHT_AMPLE 14u /* that do so on a slow one */
#define PROOF_BYTES                                                                                \
    (UINT64_C(666) << 20) /* 0.65 GiB: a thread's mapping, its input and its proof */

uint32_t prover_in_flight_for(struct td_limits host, uint64_t mem_limit_bytes, uint32_t devices)
{
    const uint64_t memory = host.memory_bytes / devices;
    const uint64_t fit = memory > mem_limit_bytes ? (memory - mem_limit_bytes) / PROOF_BYTES : 0;
    uint64_t count = host.processors / devices;
    count = count < IN_FLIGHT_MAX ? count : IN_FLIGHT_MAX;
    count = count < fit ? count : fit;
    return count > 0 ? (uint32_t)count : 1;
}

static uint32_t in_flight_here(const struct node_config *config, uint32_t devices)
{
    return prover_in_flight_for(
        td_limits_read(), (uint64_t)node_config_number(config, NODE_OPT_PROVER_MEM_LIMIT), devices);
}

uint32_t prover_in_flight(const struct node_worker *c)
{
    const struct node_config *config = c->config.options;
    const uint32_t chosen = (uint32_t)node_config_number(config, NODE_OPT_PROVER_IN_FLIGHT);
    const uint32_t listed_devices =
        prover_devices_listed(config); /* whose workers share the host */
    return !c->has_gpu   ? 1
           : chosen != 0 ? chosen
                         : in_flight_here(config, listed_devices > 0 ? listed_devices : 1);
}

bool prover_in_flight_is_low(const struct node_config *config, char *text, size_t cap)
{
    const uint32_t chosen = (uint32_t)node_config_number(config, NODE_OPT_PROVER_IN_FLIGHT);
    const uint32_t allowed = in_flight_here(config, prover_devices_listed(config));
    const uint32_t count = chosen != 0 ? chosen : allowed;
    const bool is_low = count < allowed && count < IN_FLIGHT_AMPLE;
    if (is_low)
        (void)snprintf(
            text, cap,
            "prover.in_flight is %" PRIu32
            ", which leaves a GPU waiting for the host; set it to 0, which gives %" PRIu32 " here",
            count, allowed);
    else if (allowed < IN_FLIGHT_LEAST)
        (void)snprintf(text, cap,
                       "cores and memory allow a GPU %" PRIu32
                       " proofs at once, so it will wait for the host; it needs %u or more, each "
                       "with a core and 0.65 GiB beyond prover.mem_limit",
                       allowed, IN_FLIGHT_LEAST);
    else
        (void)snprintf(text, cap, "%" PRIu32 " proofs at once for each GPU", count);
    return is_low || allowed < IN_FLIGHT_LEAST;
}
