/* A second command of this program that runs for as long as the caller does, for machines without a
 * service manager: `tandem start --settle`.
 *
 *     caller ─ fork ─▶ supervisor ─ exec ─▶ the command, again 10 s after each exit
 *
 * The supervisor stops the command and ends when it is told to, or when the caller dies. */
#pragma once

#include <sys/types.h>

#include "home/options.h"

/* Run `tandem COMMAND` with the home and file of `cli`, which is loaded, and those of its options
 * that COMMAND reads.  COMMAND has one word or two.  Call it before threads are made and keys are
 * opened.  Exits of the command are logged to standard error.  Returns the supervisor, or -1 with
 * errno. */
pid_t node_companion_start(const struct node_cli *cli, const char *command);

/* Stop both and wait for them.  Does nothing unless supervisor > 0. */
void node_companion_stop(pid_t supervisor);
