/* TOML 1.0.0's floats, dates and times, for common/config/toml.c.  Each function returns the length
 * of the value at the start of `text`, or 0 if there is none. */
#pragma once

#include <stdbool.h>

#include "base/core/types.h"

/* *whole: the float times 10^places is exactly an integer of 64 bits, which is then in *value.  The
 * arithmetic is decimal, so nothing is rounded. */
size_t node_toml_float_length(struct td_bytes text, int places, bool *whole, int64_t *value);

/* By shape only: no option takes a date, so the calendar is not checked. */
size_t node_toml_date_length(struct td_bytes text);
