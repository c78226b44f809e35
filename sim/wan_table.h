/* The table of `tandem sim --wan`: round-trip time and bandwidth for each ordered pair of regions.
 *
 *     from,to,rtt_ms,bandwidth_bps
 *     us-central,eu-west,103.4,300000000
 *
 * It is CSV (RFC 4180) as spreadsheets save it.
 *
 * 1. Commas, semicolons, tabs or bars separate the fields; a field may be quoted or padded.  Empty
 *    rows, lines that start with # and lines above the header are skipped.
 * 2. The header is optional.  With one, columns may have any order and others may be present.
 * 3. Numbers may have a decimal comma, an exponent or groups of thousands.  "1,234" could be either
 *    of two numbers and is refused.
 * 4. Regions are numbered in the order of their first appearance. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#define SIM_WAN_REGIONS_MAX 16u
#define SIM_WAN_NAME_BYTES 32u       /* with the terminator */
#define SIM_WAN_BYTES_MAX (1u << 20) /* 4 KiB for each of the 256 pairs */

struct sim_wan_table {
    char name[SIM_WAN_REGIONS_MAX][SIM_WAN_NAME_BYTES];
    uint32_t first_line[SIM_WAN_REGIONS_MAX]; /* of each name, for messages */
    uint32_t count;
    int64_t one_way_ns[SIM_WAN_REGIONS_MAX][SIM_WAN_REGIONS_MAX]; /* half the round trip */
    uint64_t bandwidth_bps[SIM_WAN_REGIONS_MAX][SIM_WAN_REGIONS_MAX];
    uint64_t best_bps;
};

/* Read the file at `path`.  Returns an exit code of common/exit_codes.h; errors and warnings go to
 * `err` as "program: path:line: cause". */
int sim_wan_table_load(struct sim_wan_table *out, FILE *err, const char *program, const char *path);
