/* A chain's profile and ordering: hints in the genesis file that choose the defaults of its nodes
 * (docs/operate/sequencer.md, docs/use/ordering.md).  Neither is in the canonical form or a rule of
 * consensus.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct node_config;
struct node_genesis;
struct node_genesis_report;

/* The block interval of the profile `fast`. */
#define NODE_FAST_INTERVAL_MS 250u

enum node_profile { NODE_PROFILE_NONE, NODE_PROFILE_SINGLE, NODE_PROFILE_FAST, NODE_PROFILES };
enum node_ordering { NODE_ORDERING_TIP, NODE_ORDERING_ARRIVAL };

/* "none" or "single"; "tip" or "arrival".  False for any other name, and *out stays. */
bool node_profile_parse(enum node_profile *out, const char *name);
/* Returns the static name that node_profile_parse takes. */
const char *node_profile_name(enum node_profile profile);
bool node_ordering_parse(enum node_ordering *out, const char *name);

/* Give a new chain the profile and its genesis parameters.  Explicit values come afterwards. */
void node_profile_apply(struct node_genesis *g, enum node_profile profile);

/* Set the key "profile" or "ordering" alone, or add a finding.  False: it is another key. */
bool node_profile_set(struct node_genesis *g, struct node_genesis_report *report, const char *key,
                      const char *text);

/* Replace general defaults by this chain's.  A value that is set stays, whatever it is. */
void node_profile_configure(struct node_config *c, const struct node_genesis *g);

/* Milliseconds between blocks under load, and between empty ones, with the nodes' default settings.
 * Without a block interval the first is a sequencer's gap. */
uint64_t node_profile_busy_gap_ms(const struct node_genesis *g);
uint64_t node_profile_idle_gap_ms(const struct node_genesis *g);

/* Returns the seconds within which a transaction is to be proven (chain/batch/due.h).  Unless the
 * file names them, that is an hour, and on a development chain 0: each batch is proven at once. */
uint64_t node_profile_proven_within_s(const struct node_genesis *g);

/* Returns by how much the profile multiplies a number of blocks that is meant for one a second. */
uint32_t node_profile_scale(const struct node_genesis *g);
