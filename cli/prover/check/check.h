/* `tandem prover check`: tests and measures a GPU, with nothing else installed.
 * docs/operate/gpu-check.md.
 *
 *     command ─▶ supervisor ─┬─▶ a process for each workload, all at the start
 *                            ╰─▶ a process for each part, in turn ─▶ workers, planners, a network
 *
 * 1. A figure is reported only if the card made every proof behind it, at the first attempt.
 * 2. Only the parts open the card, so a fault spoils no other part's process.
 * 3. The command and the supervisor each remove all processes and files when the other one ends,
 *    however it ends. */
#pragma once

#include "cli/prover/subcommands.h"

/* An exit code. */
int prover_check(struct prover_command *c);
