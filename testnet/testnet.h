/* `tandem testnet up|down|ps|logs|load|fault|run|report`: a local network of real node processes.
 */
#pragma once

#include <stdbool.h>
#include <stdio.h>

/* argv[0] is "testnet".  Writes to the standard streams.  Returns an exit code of
 * common/exit_codes.h. */
int testnet_main(int argc, char **argv);

/* Returns whether `tandem sim WORD` is one of the commands that simulate whole processes. */
bool testnet_sim_has(const char *word);
/* Runs such a command; argv[0] is "sim".  Returns an exit code. */
int testnet_sim_main(int argc, char **argv);
/* Prints the list of such commands. */
void testnet_sim_help(FILE *to);
