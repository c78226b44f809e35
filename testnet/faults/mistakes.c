#define _POSIX_C_SOURCE 200809L
#include "testnet/faults/mistakes.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "base/host/secret.h"
#include "chain/batch/evictions.h"
#include "chain/genesis/genesis.h"
#include "common/keys/keystore.h"
#include "home/home.h"
#include "l1/era/unproven.h"
#include "testnet/faults/fault.h"
#include "testnet/faults/links.h"
#include "testnet/network/process.h"
#include "testnet/services/signers.h"

/* A valid id that no node has: the base point of Curve25519. */
#define NOBODY "0900000000000000000000000000000000000000000000000000000000000000"
#define EMPTY_KEY "fault/empty.key"
#define ENVELOPE_KEY "keys/envelope.key"
#define ARCHIVE "data/l1"
constexpr size_t VALUE_BYTES = 256;
constexpr size_t GENESIS_BYTES_MAX = 64u << 20;

struct home {
    const struct testnet *t;
    uint32_t node;
};

static uint32_t next_node(struct home h)
{
    return (h.node + 1u) % testnet_count(h.t);
}

/* ---- values of options.  Each address is one of this network. */

static void next_peer(char out[VALUE_BYTES], struct home h)
{
    (void)snprintf(out, VALUE_BYTES, NOBODY "@127.0.0.1:%u",
                   (unsigned)testnet_p2p_port(h.t, next_node(h)));
}

static void next_ops_port(char out[VALUE_BYTES], struct home h)
{
    (void)snprintf(out, VALUE_BYTES, NOBODY "@127.0.0.1:%u",
                   (unsigned)testnet_ops_port(h.t, next_node(h)));
}

static void next_link(char out[VALUE_BYTES], struct home h)
{
    testnet_link_host(out, next_node(h) % TESTNET_FIRST_NODES, h.node);
}

/* ---- files */

static int write_new_key(const char *path)
{
    uint8_t secret[32];
    char hex[2u * sizeof secret + 1u];
    td_secret_random(secret, sizeof secret);
    const enum td_error encoded =
        td_hex_encode(hex, sizeof hex, TD_HEX_BARE, secret, sizeof secret);
    TD_ASSERT(encoded == TD_OK);
    const struct td_bytes content = td_bytes_of_text(hex);
    return td_file_replace(path, 0600, &content, 1);
}

/* If two faults overlap, the first file is the one that comes back. */
static int set_aside(char path[NODE_PATH_BYTES], struct home h, const char *name, bool begins)
{
    char kept[NODE_PATH_BYTES + sizeof ".kept"];
    testnet_path(path, h.t, h.node, name);
    (void)snprintf(kept, sizeof kept, "%s.kept", path);
    if (begins && !td_file_is_missing(kept))
        return 0;
    return td_file_rename(begins ? path : kept, begins ? kept : path) == 0 || errno == ENOENT ? 0
                                                                                              : -1;
}

static int write_new_keystore(const char *path, struct home h)
{
    char password_path[NODE_PATH_BYTES], json[NODE_KEYSTORE_BYTES_MAX];
    uint8_t secret[32];
    struct td_addr address;
    size_t password_len, len;
    testnet_path(password_path, h.t, h.node, "password");
    uint8_t *password = td_file_read(password_path, VALUE_BYTES, &password_len);
    if (password == NULL)
        return -1;
    td_secret_random(secret, sizeof secret);
    const bool encrypted =
        node_key_address(&address, NULL, secret) &&
        node_keystore_encode(json, &len, secret, &address, td_bytes_of(password, password_len),
                             NODE_SCRYPT_LOG_N_LIGHT) == TD_OK;
    TD_ASSERT(encrypted);
    free(password);
    const struct td_bytes content = td_bytes_of(json, len);
    return td_file_replace(path, 0600, &content, 1);
}

static int replace_accounts(struct home h, bool begins)
{
    char path[NODE_PATH_BYTES];
    if (h.t->has_l1 && h.node < testnet_keyed(h.t) &&
        (set_aside(path, h, "l1/key.json", begins) != 0 ||
         (begins && write_new_keystore(path, h) != 0)))
        return -1;
    testnet_path(path, h.t, h.node, EMPTY_KEY);
    return begins ? write_new_key(path) : 0;
}

static int replace_node_key(struct home h, bool begins)
{
    char path[NODE_PATH_BYTES];
    const int result = set_aside(path, h, "keys/transport.key", begins);
    return result == 0 && begins ? write_new_key(path) : result;
}

static int lose_envelope_key(struct home h, bool begins)
{
    char path[NODE_PATH_BYTES];
    return set_aside(path, h, ENVELOPE_KEY, begins);
}

static int open_envelope_key(struct home h, bool begins)
{
    char path[NODE_PATH_BYTES];
    testnet_path(path, h.t, h.node, ENVELOPE_KEY);
    return chmod(path, begins ? 0644 : 0600) == 0 || errno == ENOENT ? 0 : -1;
}

static int write_text(struct home h, const char *folder, const char *name, const char *text)
{
    char path[NODE_PATH_BYTES];
    const struct td_bytes content = td_bytes_of_text(text);
    testnet_path(path, h.t, h.node, folder);
    if (td_folder_make(path, NULL) != 0)
        return -1;
    (void)snprintf(path + strlen(path), sizeof path - strlen(path), "/%s", name);
    return td_file_replace(path, 0600, &content, 1);
}

static int remove_file(struct home h, const char *name)
{
    char path[NODE_PATH_BYTES];
    testnet_path(path, h.t, h.node, name);
    return td_folder_remove(path) == 0 || errno == ENOENT ? 0 : -1;
}

/* The first address gets one capital.  It means the same, but its checksum is wrong. */
static int edit_genesis(struct home h, bool begins)
{
    char path[NODE_PATH_BYTES];
    size_t len;
    testnet_path(path, h.t, h.node, "genesis.json");
    char *text = (char *)td_file_read(path, GENESIS_BYTES_MAX, &len), *at = text;
    int result = text != NULL ? set_aside(path, h, "genesis.json", begins) : -1;
    if (result == 0 && begins) {
        while ((at = strstr(at, "\"0x")) != NULL && strcspn(++at, "\"") != TD_ADDR_TEXT_BYTES - 1u)
            continue;
        if (at != NULL && (at = strpbrk(at, "abcdef\"")) != NULL)
            *at = (char)toupper((unsigned char)*at);
        const struct td_bytes content = td_bytes_of(text, len);
        result = td_file_replace(path, 0644, &content, 1);
    }
    free(text);
    return result;
}

/* The copy of a backup was cut short: the job store is missing, and that of release 0.1 and an
 * unsent proof have only their first bytes.  Only a daemon that proves reads them. */
static int restore_half(struct home h, bool begins)
{
    if (!begins)
        return remove_file(h, "data/proofs.db");
    return remove_file(h, "data/jobs.db-wal") || remove_file(h, "data/jobs.db-shm") ||
                   remove_file(h, "data/jobs.db") ||
                   write_text(h, "data", "proofs.db", "SQLite format") ||
                   write_text(h, ARCHIVE "/unsent", "00000000000000000001-0000000000000000", "0")
               ? -1
               : 0;
}

/* Folders have the names of drafts, so these files can be read but not replaced. */
static int freeze_files(struct home h, bool begins)
{
    static const char *const DRAFTS[] = {ARCHIVE "/claims.new", ARCHIVE "/position.json.new"};
    char path[NODE_PATH_BYTES];
    for (size_t i = 0; i < sizeof DRAFTS / sizeof DRAFTS[0]; i++) {
        testnet_path(path, h.t, h.node, DRAFTS[i]);
        if (remove_file(h, DRAFTS[i]) != 0 || (begins && td_folder_make(path, NULL) != 0))
            return -1;
    }
    return 0;
}

/* Returns NULL if it cannot be read. */
static struct node_genesis *load_genesis(struct home h)
{
    char path[NODE_PATH_BYTES];
    struct node_genesis_error why;
    struct node_genesis *g = calloc(1, sizeof *g);
    TD_ASSERT(g != NULL);
    testnet_path(path, h.t, h.node, "genesis.json");
    if (node_genesis_load(g, path, &why) == TD_OK)
        return g;
    free(g);
    return NULL;
}

static void free_genesis(struct node_genesis *g)
{
    if (g != NULL)
        node_genesis_free(g);
    free(g);
}

/* Returns false if that node is no validator of the genesis. */
static bool find_founder(struct td_addr *out, struct td_hash *genesis, struct home h)
{
    char name[16];
    struct node_genesis *g = load_genesis(h);
    bool is_found = false;
    (void)snprintf(name, sizeof name, "n%" PRIu32, h.node);
    for (uint32_t i = 0; g != NULL && i < g->validator_count && !is_found; i++) {
        *genesis = g->genesis_hash;
        *out = g->validators[i].member.addr;
        is_found = strcmp(g->validators[i].name, name) == 0;
    }
    free_genesis(g);
    return is_found;
}

/* The mark of an endorsement in the first era, though the chain has not halted. */
static int endorse(struct home h, bool begins)
{
    char folder[NODE_PATH_BYTES];
    if (!begins)
        return remove_file(h, ARCHIVE "/endorsed");
    struct node_genesis *g = load_genesis(h);
    testnet_path(folder, h.t, h.node, ARCHIVE);
    const bool is_written =
        g != NULL && td_folder_make(folder, NULL) == 0 && node_endorsed_write(folder, g, 0);
    free_genesis(g);
    return is_written ? 0 : -1;
}

/* As the manual says, the operator makes a new one and never brings the old one back. */
static int lose_guard(struct home h, bool begins)
{
    static const char *const PARTS[] = {"guard.db-wal", "guard.db-shm", "guard.db"};
    char path[NODE_PATH_BYTES];
    struct td_addr validator;
    struct td_hash genesis;
    struct store_error why;
    if (!begins || testnet_has_signer(h.t, h.node) || !find_founder(&validator, &genesis, h))
        return 0;
    for (size_t i = 0; i < sizeof PARTS / sizeof PARTS[0]; i++) {
        testnet_path(path, h.t, h.node, PARTS[i]);
        if (unlink(path) != 0 && errno != ENOENT)
            return -1;
    }
    if (node_home_guard_replace(path, &validator, &genesis, &why) == TD_OK)
        return 0;
    errno = EIO;
    return -1;
}

static int order_eviction(struct home h, uint32_t node, bool begins)
{
    char folder[NODE_PATH_BYTES];
    struct td_addr validator;
    struct td_hash genesis;
    const struct home victim = {h.t, node % h.t->validators};
    if (victim.node == h.node || !find_founder(&validator, &genesis, victim))
        return 0;
    testnet_path(folder, h.t, h.node, ARCHIVE);
    if (begins)
        return td_folder_make(folder, NULL) == 0 ? node_evictions_order(folder, &validator) : -1;
    node_evictions_remove(folder, NODE_EVICTIONS_ORDERED, &validator);
    return 0;
}

static int evict_next(struct home h, bool begins)
{
    return order_eviction(h, h.node + 1u, begins);
}

/* All have the same victim, so they can be a quorum.  A file is where its signatures belong. */
static int block_eviction(struct home h, bool begins)
{
    if (order_eviction(h, 1, begins) != 0 || remove_file(h, ARCHIVE "/evictions") != 0)
        return -1;
    return begins ? write_text(h, ARCHIVE, "evictions", "") : 0;
}

/* ---- the mistakes */

static const struct mistake {
    const char *word;
    const char *start, *settle;                /* a flag of that command, or NULL */
    void (*value)(char *out, struct home h);   /* which follows that of `start` */
    int (*change)(struct home h, bool begins); /* of files */
    const char *variable;
    uint32_t files_max;
} MISTAKES[] = {
    {"no-l1", .start = "--l1.endpoints="},
    {"bad-address", .start = "--p2p.external_address=my_node:30645"},
    {"wrong-peer", .start = "--p2p.peers=", .value = next_peer},
    {"wrong-port", .start = "--p2p.peers=", .value = next_ops_port},
    {"wrong-seed", .start = "--p2p.seeds=", .value = next_ops_port},
    {"false-relay", .start = "--p2p.relays=", .value = next_link},
    {.word = "unlisted-relay"}, /* the links carry it out */
    {"empty-account", .start = "--rpc.envelope_payer=" EMPTY_KEY, .change = replace_accounts},
    {"small-budget", .settle = "--l1.daily_budget_gwei=1"},
    {"small-backlog", .start = "--prover.max_lag_units=1"},
    {"no-fee-limit", .settle = "--l1.max_fee_gwei=1000000"},
    {"late-index", .start = "--storage.address_index=true"},
    {"settle-twice", .start = "--settle"},
    /* Kubernetes sets such a one for a service that is called tandem.  Only a log in JSON has a
       code for it. */
    {"stray-variable", .start = "--log.format=json", .variable = "TANDEM_SERVICE_PORT=8645"},
    {"few-files", .files_max = 1024},
    {"new-node-key", .change = replace_node_key},
    {"lost-envelope-key", .change = lose_envelope_key},
    {"open-envelope-key", .change = open_envelope_key},
    {"lost-guard", .change = lose_guard},
    {"evict", .change = evict_next},
    {"blocked-eviction", .change = block_eviction},
    {"endorse", .change = endorse},
    {"edited-genesis", .change = edit_genesis},
    {"half-restored", .settle = "--prover.mode=cpu", .change = restore_half},
    {"unwritable-files", .change = freeze_files},
    {"only-blobs", .settle = "--l1.data=blobs"},
};

static const struct mistake *find(const char *word)
{
    for (size_t i = 0; word != NULL && i < sizeof MISTAKES / sizeof MISTAKES[0]; i++)
        if (strcmp(word, MISTAKES[i].word) == 0)
            return &MISTAKES[i];
    return NULL;
}

static struct mistake present(const struct testnet *t, uint32_t node)
{
    char path[NODE_PATH_BYTES];
    size_t len;
    testnet_path(path, t, node, TESTNET_MISTAKE_FILE);
    char *word = (char *)td_file_read(path, TESTNET_FAULT_WORD, &len);
    const struct mistake *m = find(word);
    free(word);
    return m != NULL ? *m : (struct mistake){};
}

bool testnet_mistake_word(const char *text)
{
    return find(text) != NULL;
}

int testnet_mistake_set(const struct testnet *t, uint32_t node, const char *word, bool begins)
{
    char path[NODE_PATH_BYTES];
    const struct mistake *m = find(word);
    const struct td_bytes content = td_bytes_of_text(begins ? word : "");
    if (m == NULL) { /* faults.json can say anything */
        errno = EINVAL;
        return -1;
    }
    testnet_path(path, t, node, "fault");
    if (td_folder_make(path, NULL) != 0 ||
        (m->change != NULL && m->change((struct home){t, node}, begins) != 0))
        return -1;
    if (m->start == NULL && m->settle == NULL && m->variable == NULL && m->files_max == 0)
        return 0;
    testnet_path(path, t, node, TESTNET_MISTAKE_FILE);
    return td_file_replace(path, 0600, &content, 1);
}

void testnet_mistake_words(struct testnet_words *w, const struct testnet *t, uint32_t node,
                           bool is_settle)
{
    const struct mistake m = present(t, node);
    const char *flag = is_settle ? m.settle : m.start;
    char value[VALUE_BYTES] = "";
    size_t kept = 0;
    if (flag == NULL)
        return;
    if (m.value != NULL)
        m.value(value, (struct home){t, node});
    for (size_t i = 0; i < w->count; i++) { /* a flag may be given only once */
        char *word = w->argv[i];
        w->argv[i] = NULL;
        if (strncmp(word, flag, strcspn(flag, "=") + 1u) == 0)
            free(word);
        else
            w->argv[kept++] = word;
    }
    w->count = kept;
    testnet_words_add(w, "%s%s", flag, value);
}

void testnet_mistake_program(struct testnet_program *p, const struct testnet *t, uint32_t node)
{
    const struct mistake m = present(t, node);
    p->variable = m.variable;
    p->files_max = m.files_max;
}
