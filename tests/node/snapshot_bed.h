/* A snapshot made of a small network's chain, for tests of its parts. */
#pragma once

#include "chain/snapshot/load.h"
#include "chain/snapshot/make.h"
#include "tests/node/shell_bed.h"

/* Run the bed's loop until node i's database stands at the end of a batch at or above `height`,
 * write the snapshot of it to `path`, and go on until it is certified.  Returns its height. */
uint64_t snapshot_bed_make(struct shell_bed *b, uint32_t i, uint64_t height, const char *path);
