/* Durations and sizes as people write them.  The parsers take the whole text, and return false for
 * anything else or for more than INT64_MAX; *out is then unspecified. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Nanoseconds.  One or more parts, each with a unit: "250ms", "1.5s", "1m30s", "1d", "2 weeks". */
bool td_duration_parse(int64_t *out, const char *text);

/* Bytes, rounded down: "4096", "256MiB", "1.5 GB", in any letter case.  kB, MB, GB and TB are
 * powers of 1000.  KiB to TiB are powers of 1024, as are Ki to Ti (Kubernetes) and K to T (systemd,
 * Docker). */
bool td_size_parse(int64_t *out, const char *text);

/* Wei: "200", "0.5", "0.5 gwei".  A fraction of a wei is refused. */
bool td_gwei_parse(int64_t *out, const char *text);

#define TD_GWEI_TEXT_BYTES 24u /* 20 digits, a point, NUL */

/* `wei` in gwei, exact and without a unit: "200", "0.5".  Returns `out`. */
const char *td_gwei_print(char out[TD_GWEI_TEXT_BYTES], uint64_t wei);
