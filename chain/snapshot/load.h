/* A chain database out of a snapshot: as if every block up to the snapshot's had been executed
 * here, with the blocks before it left out.
 *
 *     FILE ─▶ check ─▶ PATH.loading ─▶ (whole, closed) ─▶ PATH.loaded ─▶ adopt ─▶ PATH
 *
 * 1. Nothing of the file is believed: every part is judged again (chain/snapshot/check.h).
 * 2. PATH.loaded is whole or not there.  A node that finds one when it starts takes it for its
 *    database; the old one goes, unless it has more.  A crash at any moment leaves the old or the
 *    new one. */
#pragma once

#include "chain/snapshot/check.h"

struct node_snapshot_progress {
    void *ctx;
    /* Parts done and in all, after each.  False: stop (TD_E_BUSY). */
    bool (*tell)(void *ctx, uint32_t done, uint32_t all);
};

/* Make PATH.loaded.  TD_E_CORRUPT: the file is no snapshot of this chain; TD_E_NOTFOUND: no file,
 * or parts are missing; TD_E_BUSY, TD_E_NOMEM, TD_E_IO.  *height: the snapshot's. */
TD_MUST_CHECK enum td_error node_snapshot_load(const char *file, const char *path,
                                               const struct node_genesis *genesis,
                                               const struct td_secp *secp,
                                               const struct node_snapshot_progress *progress,
                                               uint64_t *height, struct store_error *error);
/* PATH.loaded, if there is one, becomes PATH; where PATH has more (store_chain_replace), it goes
 * instead.  Nobody may have PATH open.  TD_E_IO. */
TD_MUST_CHECK enum td_error node_snapshot_adopt(const char *path, struct store_error *error);
/* Fills out[cap] with the name that the file at PATH after node_snapshot_adopt has now.  Changes
 * nothing.  TD_E_IO as there. */
TD_MUST_CHECK enum td_error node_snapshot_successor(char *out, size_t cap, const char *path,
                                                    struct store_error *error);
/* PATH.loaded goes: the operator put another database in place.  TD_E_BUSY, TD_E_IO. */
TD_MUST_CHECK enum td_error node_snapshot_forget(const char *path, struct store_error *error);
