/* The byte strings that other tools may have made of one password, most likely first.
 *
 *     as given                      geth, web3.js, Tandem
 *     without white space at its end, then at both ends      Foundry; a stray space in a file
 *     in Unicode form NFKC          ethers
 *     behind a byte order mark      Tandem 0.1 and geth, from a file that starts with one;
 *                                   also without white space at its end
 *
 * Trying them costs one key derivation each.  It gives an attacker nothing, who can try any
 * password on a keystore anyway. */
#pragma once

#include "common/keys/keystore.h"

#define NODE_PASSWORD_FORMS_MAX 6u

/* Holds copies of the password: wipe it after use. */
struct node_password_forms {
    struct td_bytes form[NODE_PASSWORD_FORMS_MAX]; /* distinct; views of the argument or of below */
    size_t count;
    const char *remark; /* what is unusual about the password, for a failure's message; or NULL */
    uint8_t normalized[3u * NODE_PASSWORD_BYTES_MAX], marked[3u + NODE_PASSWORD_BYTES_MAX];
};

/* `password` has at most NODE_PASSWORD_BYTES_MAX bytes and is borrowed for the life of *out. */
void node_password_forms_init(struct node_password_forms *out, struct td_bytes password);
