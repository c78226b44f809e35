/* Between the parts of an upgrade that serve earlier releases.  table.c joins them:
 * first_release.c has what only release 0.1 needs, succession.c the replacement of a council, and
 * version_1.c the end of that protocol version.
 *
 * Functions named `next_of` make u->step a step unless L1 needs none, as in upgrade_next.c.  Those
 * named `call` append to u->migration, and take the new contracts from u->to. */
#pragma once

#include "cli/deploy/upgrade_internal.h"
#include "l1/deploy/plan_maker.h"

/* ---- first_release.c */

/* Fills u->survey for a chain without a council. */
enum td_error first_release_survey(struct upgrading *u);
void first_release_create_bridge(struct plan_maker *m);
void first_release_create_registry(struct plan_maker *m);
enum td_error first_release_call_verifier(struct upgrading *u);
enum td_error first_release_call_council(struct upgrading *u);
enum td_error first_release_call_bridge(struct upgrading *u);
enum td_error first_release_call_chain(struct upgrading *u);

/* ---- succession.c */

enum td_error succession_call_council(struct upgrading *u);
