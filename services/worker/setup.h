/* The wrap's set-up file, and the verifying key that follows from it (docs/operate/pairing.md).
 *
 * Errors come with `text`.  TD_E_NOTFOUND: the file cannot be read, or is needed and not named.
 * TD_E_MALFORMED: it is neither Midnight's nor the development file.  TD_E_NOMEM. */
#pragma once

#include "home/options.h"
#include "prover/wrap/wrap.h"

#define NODE_SETUP_TEXT_BYTES 520u

struct node_setup {
    enum plonk_ceremony ceremony; /* unknown: none is named */
    char path[NODE_PATH_BYTES];   /* empty: there is no file */
};

/* The one of `flag`, or if that is NULL of prover.setup: a file, which is checked by its hash, or
 * "development".  It is no error if neither names one. */
TD_MUST_CHECK enum td_error node_setup_open(struct node_setup *out, const struct node_cli *cli,
                                            const char *flag, char text[NODE_SETUP_TEXT_BYTES]);
/* The same where one is needed.  On a development chain that set-up is the default. */
TD_MUST_CHECK enum td_error node_setup_need(struct node_setup *out, const struct node_cli *cli,
                                            const char *flag, bool development,
                                            char text[NODE_SETUP_TEXT_BYTES]);
/* Checks the file again, and reads its powers into the arena. */
TD_MUST_CHECK enum td_error node_setup_load(struct plonk_setup *out, const struct node_setup *setup,
                                            const struct bls_work *work,
                                            char text[NODE_SETUP_TEXT_BYTES]);

/* False unless the key is checked in, or in the user's cache. */
bool node_setup_known_key(struct plonk_key *out, const struct node_setup *setup);
/* Takes minutes and 1.2 GiB, and caches the key if it can.  Also TD_E_CANCELLED.
 *
 * job  its set-up is ignored; NULL: all cores, and memory of its own */
TD_MUST_CHECK enum td_error node_setup_derive_key(struct plonk_key *out,
                                                  const struct node_setup *setup,
                                                  const struct plonk_job *job,
                                                  char text[NODE_SETUP_TEXT_BYTES]);
/* The known key, or else the derived one, after a line on `progress`. */
TD_MUST_CHECK enum td_error node_setup_key(struct plonk_key *out, const struct node_setup *setup,
                                           FILE *progress, char text[NODE_SETUP_TEXT_BYTES]);

/* The exit code for a result of these functions, after `text` on `to` unless it is TD_OK. */
int node_setup_exit(const struct node_cli *cli, FILE *to, enum td_error err, const char *text);
