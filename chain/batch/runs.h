/* Runs for the prover out of the archive.  A run is whole blocks, at least one: it ends before the
 * block that would take it beyond one of the bounds below.  It may cross batches and a raise of the
 * protocol version.  Equal archives give equal runs. */
#pragma once

#include "chain/batch/archive.h"

/* Of node_runs_cells.  That is about 16 segments: enough that the padding of a run's last one
 * weighs little, and few enough that a proof has runs for many threads to plan: one run is planned
 * by one thread.  The worst run has about ten times its estimate. */
#define NODE_RUN_CELLS UINT64_C(10000000000)
#define NODE_RUN_BYTES ((size_t)64 << 20)

/* Estimates the cells of a block's proof.  Units price the worst case, at 100 cells each, and most
 * of what contracts do costs a tenth of that.  Version 4 counts fewer units for the same work. */
static inline uint64_t node_runs_cells(uint32_t version, uint32_t entries, uint64_t units)
{
    const uint64_t per_unit = td_protocol_has_shared_reads(version) ? 15 : 10;
    return 400000u + UINT64_C(700000) * entries + per_unit * units;
}

/* The run that begins with block *height and ends at `last` or before; *height <= last.  *run: a
 * guest's input region, its length first (executor/run.h), which the caller frees.  *height becomes
 * the block after it.  TD_E_NOTFOUND: a block is missing, or was kept without what provers need.
 * TD_E_CORRUPT, TD_E_IO, TD_E_NOMEM.  After an error *run is empty and *height as it was. */
TD_MUST_CHECK enum td_error node_runs_next(struct td_bytes *run, const char *archive,
                                           uint64_t *height, uint64_t last);

/* Native units of blocks `first` to `last`, reading 28 bytes of each.  Errors as above. */
TD_MUST_CHECK enum td_error node_runs_units(uint64_t *units, const char *archive, uint64_t first,
                                            uint64_t last);

/* Replace a run of node_runs_next by one whose proof names this beneficiary.  TD_E_CORRUPT,
 * TD_E_NOMEM; the run is then freed and empty. */
TD_MUST_CHECK enum td_error node_runs_set_beneficiary(struct td_bytes *run,
                                                      const struct td_addr *beneficiary);

/* Sets *out to what exec_run_rewrite makes of a guest's input, for the caller to free.
 * TD_E_CORRUPT: the input is no run; TD_E_NOMEM.  *out is then empty. */
TD_MUST_CHECK enum td_error node_runs_rewrite(struct td_bytes *out, struct td_bytes input);
