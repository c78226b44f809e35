/* Options that parse one by one and still cannot work: what `tandem config check`, `tandem doctor`
 * and `tandem init` refuse.  `tandem start` does not apply these rules, so that a configuration
 * that an earlier release ran with keeps starting.  No network is used. */
#pragma once

#include "chain/genesis/genesis.h"
#include "home/options.h"

/* Call `mistake` with a sentence for each one, and return their number.  With `g`, the home's
 * genesis, also what depends on the chain; it may be NULL. */
uint32_t node_rules_check(const struct node_cli *cli, const struct node_genesis *g,
                          void (*mistake)(void *ctx, const char *text), void *ctx);

/* The same with each mistake as a complaint on `err`: NODE_EXIT_OK or NODE_EXIT_CONFIG. */
int node_rules_enforce(const struct node_cli *cli, const struct node_genesis *g, FILE *err);

/* The same for the mistakes that a node would not notice. */
int node_rules_enforce_unnoticed(const struct node_cli *cli, FILE *err);

/* `tandem config check` after loading: the rules, and in a home with a genesis also that the files
 * which options name are there.  On success it says so on `out`, and names options without effect.
 */
int node_rules_report(const struct node_cli *cli, FILE *out, FILE *err);
