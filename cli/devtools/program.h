/* `tandem program`: native programs for developers (docs/use/programs.md). */
#pragma once

#include "executor/program/format.h"
#include "home/options.h"

/* An exit code. */
int node_program_run(FILE *out, FILE *err, int argc, char **argv);

/* ---- program_pack.c */

#define NODE_PACK_TEXT_BYTES 480u

struct node_packed {
    uint8_t code[EXEC_PROGRAM_INITCODE_BYTES_MAX];
    size_t len;
    char text[NODE_PACK_TEXT_BYTES]; /* why it is refused, and what to do */
};

/* The creation code of any bytes that are a program's ELF file. */
TD_MUST_CHECK bool node_program_pack(struct node_packed *out, struct td_bytes elf);

/* ---- program_try.c */

/* Creates the program in an empty state, and calls it with each of cli->words behind the first,
 * which is its ELF file.  `arguments` are the constructor's, in hex, and each call carries
 * `wei`, in decimal.  An exit code. */
int node_program_try(const struct node_cli *cli, FILE *out, FILE *err, struct node_packed *packed,
                     const char *arguments, const char *wei);
