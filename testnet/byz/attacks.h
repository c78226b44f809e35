/* Lies of `tandem-byz` that need no running validator.  Each returns an exit code. */
#pragma once

/* A worker of the job store that hands in noise, until it is killed.  argv: a name, --home HOME. */
int byz_bad_proof_run(int argc, char **argv);

/* "factors" or "old-set" against the L1 of the local network in `dir`; 0: L1 refused all that it
 * must, each for the right reason.  In testnet/byz/forge.c, as it needs every layer. */
int byz_forge_run(const char *word, const char *dir);
