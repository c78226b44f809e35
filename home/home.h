/* The folder of a node: what lies where, and how each file is made and read.
 *
 *     HOME/ 0700
 *       tandem.toml            this node's options
 *       genesis.json           the chain
 *       era.json               its era, once it has been restarted (chain/genesis/era.h)
 *       keys/ 0700  NAME.json  Ethereum keystores, 0600; transport.key and envelope.key:
 *                              64 hex digits, 0600
 *       guard.db               what the validator key has signed
 *       data/  logs/           made by `init`, filled by the node
 *
 * 1. Nothing here replaces a file.
 * 2. Files with a secret are refused if others can read them (exit 77; common/keys/keystore.h).
 * 3. Every function that takes `err` has written a complaint of at most three lines there when it
 *    returns an exit code other than NODE_EXIT_OK. */
#pragma once

#include "chain/genesis/genesis.h"
#include "common/keys/keystore.h"
#include "home/options.h"
#include "storage/guard.h"

#define NODE_KEY_NAME_MAX 64u /* bytes; letters, digits, - _ . and no leading dot */
#define NODE_KEYS_MAX 256u    /* files of one folder that are looked at */
#define NODE_KEY_VALIDATOR "validator"

struct node_password {
    char text[NODE_PASSWORD_BYTES_MAX];
    size_t len;
    bool is_stored; /* it was not typed, so the next start would get it again */
};

/* A key file as far as it is known without its password. */
struct node_key_file {
    char name[NODE_KEY_NAME_MAX + 1u];
    char path[NODE_PATH_BYTES];
    bool readable; /* false: `error` says why */
    bool unnamed; /* a valid keystore without an address: not `readable` until it has been opened */
    enum td_error status;
    struct td_addr addr;
    struct node_keystore_error error;
};

/* Make the folder and those above it, 0700; one that is there stays as it is.  `made` may be NULL.
 */
int node_home_folder(const struct node_cli *cli, FILE *err, const char *path, bool *made);
/* The chain database's path, for a command that creates it.  HOME/data is made if it was deleted;
 * the folder of storage.path is not, since it may be a disk that is not mounted. */
int node_home_database(const struct node_cli *cli, FILE *err, char out[NODE_PATH_BYTES]);
/* Returns the exit code for a failure to read or write that database, or a copy of it. */
int node_home_database_exit(enum td_error e);

/* Write `text` as a new file.  TD_E_EXISTS, TD_E_IO with errno. */
TD_MUST_CHECK enum td_error node_home_write(const char *path, const char *text, size_t len,
                                            unsigned mode);

/* Options that are good one by one and not together. */
int node_home_options(const struct node_cli *cli, FILE *err);

/* HOME/genesis.json and era.json.  node_genesis_free after NODE_EXIT_OK. */
int node_home_genesis(const struct node_cli *cli, FILE *err, struct node_genesis *g);
/* The same without the accounts, and quick however many they are (chain/genesis/brief.h). */
int node_home_genesis_brief(const struct node_cli *cli, FILE *err, struct node_genesis *g);

/* ---- keys */

bool node_key_name_good(const char *name);
void node_home_key_path(char out[NODE_PATH_BYTES], const struct node_cli *cli, const char *name);

/* Look at one key file; fills *out whatever it is. */
void node_home_key_look(struct node_key_file *out, const char *path);

/* Fills files[cap], sorted by name, and *count, which is cap at most.  Returns an exit code, after
 * a complaint if the folder is there but cannot be read. */
int node_home_keys(const struct node_cli *cli, FILE *err, struct node_key_file *files, size_t cap,
                   size_t *count);

/* The key that signs: `name` if not NULL, [signer] keystore, HOME/keys/validator.json, or the only
 * one in HOME/keys beside that of [l1] keystore. */
int node_home_signer(const struct node_cli *cli, FILE *err, const char *name,
                     struct node_key_file *out);

/* Whether there is a sign guard, which shows that the home has or had a validator key. */
bool node_home_has_guard(const struct node_cli *cli);

/* As node_home_signer for [l1] keystore, which must be set.  Both need the password only for a
 * keystore that names no address. */
int node_home_l1_key(const struct node_cli *cli, FILE *err, struct node_key_file *out);

/* For the stake of a production chain.  NODE_EXIT_USAGE, with `advice` as the complaint's hint, if
 * `owner` is the validator (NULL: it has no key yet) or the home's L1 account, for which zero
 * stands too. */
int node_home_check_owner(const struct node_cli *cli, FILE *err, const struct td_addr *validator,
                          const struct td_addr *owner, const char *advice);
#define NODE_L1_KEY_FILE "l1/key.json"
#define NODE_OWNER_ADVICE "Name an account whose key is elsewhere: --owner ADDRESS"

/* The key in the file at `path` ("-": standard input): 64 hex digits, or a keystore whose password
 * is node_home_password(password_file).  The key is valid for secp256k1 and matches the address
 * that the keystore names, if it names one.  For a `pkcs11:` URI the password is the token's PIN.
 * *key is zero after a failure. */
int node_home_key_open(const struct node_cli *cli, FILE *err, const char *path,
                       const char *password_file, struct td_secp_key *key);

/* What node_home_key_create is to write. */
struct node_key_request {
    const char *name;      /* HOME/keys/NAME.json; node_key_name_good */
    const uint8_t *secret; /* [NODE_SECRET_BYTES], valid for secp256k1; NULL draws a new key */
    const struct node_password *password;
    bool light;                    /* scrypt with 4 MiB, for tests */
    bool guard;                    /* with an empty sign guard for HOME/genesis.json */
    const struct td_hash *genesis; /* unless NULL, the guard is for this one */
    const char *path;              /* unless NULL, the file, in a folder that exists; no `name` */
};

/* Encrypt and write a key; fills *addr and, unless NULL, *pub.  Replaces nothing.  If the guard
 * cannot be made, the key file is removed again. */
int node_home_key_create(const struct node_cli *cli, FILE *err, const struct node_key_request *what,
                         struct td_addr *addr, struct td_pubkey *pub);

/* Open a key file.  The key is checked against the address that the file names. */
int node_home_unlock(const struct node_cli *cli, FILE *err, const struct node_key_file *file,
                     const struct node_password *password, struct td_secp_key *key);

/* Does the same with the password that node_home_password finds without a file. */
int node_home_signer_open(const struct node_cli *cli, FILE *err, const struct node_key_file *file,
                          struct td_secp_key *key);

/* Complains of a key that node_home_key_look has not found `readable`, and returns the exit code.
 */
int node_home_key_fail(const struct node_cli *cli, FILE *err, const struct node_key_file *file);

/* From `file`, or [signer] password_file, or typed twice (`fresh`) or once; without either file and
 * terminal an error.  A file's first line counts, without byte order mark and line end.  Only a
 * password that is not `fresh` may be empty, as geth's and Foundry's can be. */
int node_home_password(const struct node_cli *cli, FILE *err, const char *file, bool fresh,
                       struct node_password *out);
void node_password_wipe(struct node_password *p);

/* The exit code for an error of node_keystore_read. */
int node_secret_exit(enum td_error e);

/* ---- keys without a password */

/* Draw 32 bytes and write them in hex, as node_keystore_write does. */
TD_MUST_CHECK enum td_error node_home_hex_key_new(const char *path, uint8_t secret[32],
                                                  struct node_keystore_error *why);

/* Draw one and write it to HOME/keys/transport.key.  An existing one stays and *made is false. */
int node_home_transport_new(const struct node_cli *cli, FILE *err, bool *made);
int node_home_transport(const struct node_cli *cli, FILE *err, uint8_t secret[32]);
#define NODE_ENVELOPE_KEY "keys/envelope.key"
/* With `create`, one is drawn if there is none.  Errors as in common/keys/keystore.h. */
TD_MUST_CHECK enum td_error node_home_envelope_key(const struct node_cli *cli, uint8_t secret[32],
                                                   struct node_keystore_error *why, bool create);
/* What peers know the node by. */
void node_transport_public(uint8_t out[32], const uint8_t secret[32]);

/* Where blocks wait for L1 and provers: chain/batch/archive.h. */
void node_home_archive_path(char out[NODE_PATH_BYTES], const struct node_cli *cli);

/* ---- sign guard */

void node_home_guard_path(char out[NODE_PATH_BYTES], const struct node_cli *cli);
/* A guard that remembers nothing.  TD_E_EXISTS, TD_E_IO. */
TD_MUST_CHECK enum td_error node_home_guard_new(const char *path, const struct td_addr *validator,
                                                const struct td_hash *genesis,
                                                struct store_error *error);
/* Does the same for a key that may have signed: its node waits for the next epoch.  [P-10.5] */
TD_MUST_CHECK enum td_error node_home_guard_replace(const char *path,
                                                    const struct td_addr *validator,
                                                    const struct td_hash *genesis,
                                                    struct store_error *error);
/* Give a guard that still remembers nothing this genesis; as store_guard_rebind. */
TD_MUST_CHECK enum td_error node_home_guard_rebind(const char *path,
                                                   const struct td_addr *validator,
                                                   const struct td_hash *genesis, bool dry,
                                                   struct store_error *error);
/* An exported guard is retired, by a file beside it, until an import.  Its key must not sign by it;
 * a node's copy of a remote signer's guard may still be kept there.  Returns 0, or -1 with errno.
 */
int node_home_guard_set_retired(const char *path, bool retired);
/* TD_E_CANCELLED if it is retired.  Due once the guard is open, whose lock an export holds. */
TD_MUST_CHECK enum td_error node_home_guard_check(const char *path, struct store_error *error);
/* What to do after that or store_guard_open answered `e`: a line that begins with "\n", or nothing.
 */
const char *node_guard_advice(enum td_error e);
/* Complain that the home's guard did not open, and say what to do; returns node_guard_exit(e).
 * `why` may be NULL for TD_E_NOTFOUND. */
int node_home_guard_fail(const struct node_cli *cli, FILE *err, enum td_error e,
                         const struct store_error *why);
/* The exit code for what store_guard_open answered. */
int node_guard_exit(enum td_error e);
