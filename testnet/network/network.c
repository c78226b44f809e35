#define _POSIX_C_SOURCE 200809L
#include "testnet/network/network.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "common/exit_codes.h"
#include "common/json/json.h"
#include "testnet/network/accounts.h"
#include "testnet/services/chains.h"

/* Left in a path of DIR for "/n255/keys/transport.key" and the like. */
#define NAME_ROOM 64u

/* Later nodes in each ten ports but the first, where committee, filler and relayer listen. */
#define LATER_NODES_A_TEN 3u

uint32_t testnet_port_span(uint32_t nodes)
{
    return 10u * (nodes <= TESTNET_FIRST_NODES ? nodes : TESTNET_FIRST_NODES + 1u);
}

uint16_t testnet_http_port(const struct testnet *t, uint32_t node)
{
    if (node < TESTNET_FIRST_NODES)
        return (uint16_t)(t->base_port + 10u * node);
    const uint32_t later = node - TESTNET_FIRST_NODES;
    return (uint16_t)(t->base_port + 10u * (1u + later / LATER_NODES_A_TEN) +
                      2u * (1u + later % LATER_NODES_A_TEN));
}

uint16_t testnet_ws_port(const struct testnet *t, uint32_t node)
{
    return (uint16_t)(testnet_http_port(t, node) + 1u);
}

uint16_t testnet_ops_port(const struct testnet *t, uint32_t node)
{
    return (uint16_t)(testnet_http_port(t, node) + TESTNET_OPS_OFFSET);
}

uint16_t testnet_p2p_port(const struct testnet *t, uint32_t node)
{
    return (uint16_t)(testnet_http_port(t, node) + TESTNET_P2P_OFFSET);
}

uint16_t testnet_gateway_port(const struct testnet *t, uint32_t node)
{
    return (uint16_t)(node < TESTNET_FIRST_NODES ? testnet_http_port(t, node) + 8u
                                                 : testnet_ops_port(t, node) + 1u);
}

bool testnet_l1_is(const struct testnet *t, const char *node)
{
    return strcmp(t->l1, node) == 0;
}

bool testnet_owns_l1(const struct testnet *t)
{
    return testnet_l1_is(t, TESTNET_ANVIL) || testnet_l1_is(t, TESTNET_HARDHAT) ||
           testnet_l1_is(t, TESTNET_GETH);
}

bool testnet_has_gateway(const struct testnet *t)
{
    return testnet_owns_l1(t) && (t->faults || t->l1_profile != TESTNET_PROFILE_DEV);
}

uint16_t testnet_l1_port(const struct testnet *t)
{
    return (uint16_t)(t->base_port + 9u);
}

uint16_t testnet_l1_control_port(const struct testnet *t)
{
    return (uint16_t)(testnet_l1_port(t) + (testnet_l1_is(t, TESTNET_GETH) ? 10u : 0u));
}

const char *testnet_prover(const struct testnet *t)
{
    return t->mock ? TESTNET_MOCK : t->proves ? t->prover_mode : "off";
}

void testnet_path(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t node,
                  const char *name)
{
    int len = snprintf(out, NODE_PATH_BYTES, "%s/n%" PRIu32 "%s%s", t->dir, node,
                       name == NULL ? "" : "/", name == NULL ? "" : name);
    TD_ASSERT(len > 0 && (size_t)len < NODE_PATH_BYTES); /* testnet_dir left room */
}

int testnet_dir(char out[NODE_PATH_BYTES], const struct node_cli *cli, FILE *err, const char *given)
{
    char here[NODE_PATH_BYTES];
    const char *from = given != NULL ? given : getenv("TANDEM_TESTNET");
    if (from == NULL || from[0] == '\0')
        from = ".testnet";
    if (from[0] != '/' && getcwd(here, sizeof here) == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_IO, "the current folder: %s", strerror(errno));
    int len = from[0] == '/' ? snprintf(out, NODE_PATH_BYTES, "%s", from)
                             : snprintf(out, NODE_PATH_BYTES, "%s/%s", here, from);
    if (len < 0 || (size_t)len >= NODE_PATH_BYTES - NAME_ROOM)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "the folder's path is too long");
    return NODE_EXIT_OK;
}

/* ---- processes */

/* State and start time of a process (proc(5), stat); false when there is none. */
static bool stat_of(pid_t pid, char *state, uint64_t *start)
{
    char path[48], text[1024];
    snprintf(path, sizeof path, "/proc/%ld/stat", (long)pid);
    FILE *f = fopen(path, "re");
    size_t len = f == NULL ? 0 : fread(text, 1, sizeof text - 1u, f);
    if (f != NULL)
        fclose(f);
    text[len] = '\0';
    const char *end = strrchr(text, ')'); /* the name may hold anything, brackets too */
    if (end == NULL)
        return false;
    long threads;
    if (sscanf(end + 1,
               " %c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %*u %*u %*d %*d %*d %*d %ld %*d "
               "%" SCNu64,
               state, &threads, start) != 3)
        return false;
    /* The state is the first thread's.  Locks and ports are held until the last has ended. */
    if (threads > 1)
        *state = 'R';
    return true;
}

bool testnet_alive(const struct testnet_process *p)
{
    char state;
    uint64_t start;
    return p->pid > 0 && stat_of(p->pid, &state, &start) && start == p->start && state != 'Z' &&
           state != 'X';
}

void testnet_process_of(struct testnet_process *p, pid_t pid)
{
    char state;
    p->pid = pid;
    if (!stat_of(pid, &state, &p->start))
        p->start = 0;
}

/* ---- the file */

static void state_path(char out[NODE_PATH_BYTES], const struct testnet *t)
{
    int len = snprintf(out, NODE_PATH_BYTES, "%s/testnet.json", t->dir);
    TD_ASSERT(len > 0 && (size_t)len < NODE_PATH_BYTES); /* testnet_dir left room */
}

static bool number(uint64_t *out, const json_t *object, const char *name, uint64_t least,
                   uint64_t most)
{
    const json_t *v = json_object_get(object, name);
    if (!json_is_integer(v) || json_integer_value(v) < 0)
        return false;
    *out = (uint64_t)json_integer_value(v);
    return *out >= least && *out <= most;
}

static bool process(struct testnet_process *out, const json_t *v)
{
    uint64_t pid;
    if (!number(&pid, v, "pid", 0, INT32_MAX) || !number(&out->start, v, "start", 0, INT64_MAX))
        return false;
    out->pid = (pid_t)pid;
    return true;
}

/* Not there in a network without L1. */
static bool read_services(struct testnet *t, const json_t *root)
{
    const json_t *list = json_object_get(root, "services");
    const char *l1 = json_string_value(json_object_get(root, "l1"));
    const char *profile = json_string_value(json_object_get(root, "l1Profile"));
    size_t count = json_array_size(list);
    const char *deployer = json_string_value(json_object_get(root, "deployer"));
    t->deployer = (struct td_addr){{0}};
    if (deployer != NULL && td_addr_parse(&t->deployer, deployer, strlen(deployer)) != TD_OK)
        return false;
    const char *first = json_string_value(json_object_get(root, "firstDeployer"));
    t->two_chains = json_is_true(json_object_get(root, "twoChains"));
    if (first != NULL && td_addr_parse(&t->first_deployer, first, strlen(first)) != TD_OK)
        return false;
    t->l1_profile = TESTNET_PROFILE_DEV;
    if (profile != NULL && !testnet_profile_find(&t->l1_profile, profile))
        return false;
    memset(t->services, 0, sizeof t->services);
    if ((l1 != NULL && strlen(l1) >= sizeof t->l1) || count > TESTNET_SERVICES_MAX)
        return false;
    strcpy(t->l1, l1 == NULL ? "" : l1);
    for (size_t i = 0; i < count; i++)
        if (!process(&t->services[i], json_array_get(list, i)))
            return false;
    return true;
}

/* Each node has an entry, which is null if it signs by itself. */
static bool read_signers(struct testnet *t, const json_t *root)
{
    const json_t *list = json_object_get(root, "signers");
    t->signers = 0;
    for (uint32_t i = 0; i < json_array_size(list) && i < TESTNET_FIRST_NODES; i++) {
        if (json_is_null(json_array_get(list, i)))
            continue;
        t->signers |= UINT64_C(1) << i;
        if (!process(&t->services[TESTNET_SIGNER + i], json_array_get(list, i)))
            return false;
    }
    return true;
}

/* A folder of an earlier release has none of these. */
static bool read_choices(struct testnet *t, const json_t *root)
{
    static const char *const PROVERS[] = {"auto", "cpu", "cuda", "off", TESTNET_MOCK};
    const json_t *prover = json_object_get(root, "prover");
    const char *hash = json_string_value(json_object_get(root, "inputsHash"));
    uint64_t accounts = TESTNET_DEV_ACCOUNTS;
    t->prover_mode = prover == NULL ? PROVERS[0] : NULL;
    for (size_t i = 0; json_is_string(prover) && i < sizeof PROVERS / sizeof PROVERS[0]; i++)
        if (strcmp(json_string_value(prover), PROVERS[i]) == 0)
            t->prover_mode = PROVERS[i];
    if (t->prover_mode == NULL ||
        (json_object_get(root, "accounts") != NULL &&
         !number(&accounts, root, "accounts", TESTNET_DEV_ACCOUNTS, TESTNET_ACCOUNTS_MAX)) ||
        (json_object_get(root, "chainId") != NULL &&
         !number(&t->chain_id, root, "chainId", 1, INT64_MAX)))
        return false;
    t->accounts = (uint32_t)accounts;
    t->free_ports = json_is_true(json_object_get(root, "freePorts"));
    t->has_l1 = t->l1[0] != '\0' && !json_is_true(json_object_get(root, "l1Off"));
    t->mock = strcmp(t->prover_mode, TESTNET_MOCK) == 0;
    t->proves = t->has_l1 && !t->mock && strcmp(t->prover_mode, "off") != 0;
    return hash == NULL || td_hex_decode_fixed(t->inputs_hash.b, TD_HASH_BYTES, TD_HEX_PREFIXED,
                                               hash, strlen(hash)) == TD_OK;
}

static bool read_state(struct testnet *t, const json_t *root)
{
    uint64_t version, validators, followers, spares = 0, base;
    const json_t *nodes = json_object_get(root, "processes");
    const json_t *links = json_object_get(root, "links");
    if (!number(&version, root, "version", 1, 1) ||
        !number(&validators, root, "validators", 1, TESTNET_NODES_MAX) ||
        !number(&followers, root, "followers", 0, TESTNET_NODES_MAX - validators) ||
        (json_object_get(root, "spares") != NULL &&
         !number(&spares, root, "spares", 0, TESTNET_NODES_MAX - validators - followers)) ||
        !number(&base, root, "basePort", 1, TESTNET_BASE_PORT_MAX) ||
        !number(&t->interval_ms, root, "intervalMs", 0, INT64_MAX) ||
        !process(&t->supervisor, json_object_get(root, "supervisor")) ||
        (links != NULL && !process(&t->links, links)) ||
        json_array_size(nodes) != validators + spares + followers)
        return false;
    /* Releases 0.3 and 0.4 write only "raises", and earlier ones neither. */
    uint64_t protocol =
        json_is_true(json_object_get(root, "raises")) ? TD_PROTOCOL_ENVELOPES : TD_PROTOCOL_CHUNKS;
    if (json_object_get(root, "protocol") != NULL &&
        !number(&protocol, root, "protocol", TD_PROTOCOL_CHUNKS, EXEC_VERSION_MAX))
        return false;
    t->protocol = (uint32_t)protocol;
    t->validium = json_is_true(json_object_get(root, "validium"));
    t->volition = json_is_true(json_object_get(root, "volition"));
    t->pairing = json_is_true(json_object_get(root, "pairing"));
    t->has_filler = json_is_true(json_object_get(root, "filler"));
    t->faults = json_is_true(json_object_get(root, "faults"));
    t->validators = (uint32_t)validators;
    if (json_is_true(json_object_get(root, "single")))
        t->profile = NODE_PROFILE_SINGLE;
    if (json_is_true(json_object_get(root, "fast")))
        t->profile = NODE_PROFILE_FAST;
    if (json_is_true(json_object_get(root, "arrival")))
        t->ordering = NODE_ORDERING_ARRIVAL;
    t->followers = (uint32_t)followers;
    t->spares = (uint32_t)spares;
    t->base_port = (uint32_t)base;
    for (uint32_t i = 0; i < testnet_count(t); i++)
        if (!process(&t->nodes[i], json_array_get(nodes, i)))
            return false;
    return read_services(t, root) && read_signers(t, root) && read_choices(t, root);
}

enum td_error testnet_load(struct testnet *t)
{
    char path[NODE_PATH_BYTES];
    json_error_t where;
    state_path(path, t);
    if (access(path, R_OK) != 0)
        return errno == ENOENT || errno == ENOTDIR ? TD_E_NOTFOUND : TD_E_IO;
    json_t *root = node_json_load_file(path, JSON_REJECT_DUPLICATES, &where);
    bool good = root != NULL && read_state(t, root);
    json_decref(root);
    return good ? TD_OK : TD_E_MALFORMED;
}

int testnet_find(struct testnet *t, const struct node_cli *cli, FILE *err, const char *given)
{
    memset(t, 0, sizeof *t);
    int code = testnet_dir(t->dir, cli, err, given);
    if (code != NODE_EXIT_OK)
        return code;
    enum td_error e = testnet_load(t);
    if (e == TD_OK)
        return NODE_EXIT_OK;
    if (e == TD_E_NOTFOUND)
        return node_cli_fail(
            cli, err, NODE_EXIT_NO_INPUT,
            "no network in %s\nStart one: tandem testnet up --dir %s; or name another folder",
            t->dir, t->dir);
    return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                         "%s/testnet.json is damaged\nStop its nodes by hand, then start anew: "
                         "tandem testnet up --fresh --dir %s",
                         t->dir, t->dir);
}

static void put_processes(FILE *f, const struct testnet_process *list, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        fprintf(f, "%s{\"pid\":%ld,\"start\":%" PRIu64 "}", i == 0 ? "" : ",", (long)list[i].pid,
                list[i].start);
}

static void put_contracts(FILE *f, const struct testnet *t)
{
    char text[TD_ADDR_TEXT_BYTES];
    struct node_l1_addresses contracts;
    td_addr_print(text, &t->first_deployer);
    if (testnet_is_second(t))
        fprintf(f, ",\"firstDeployer\":\"%s\"", text);
    if (t->two_chains)
        fputs(",\"twoChains\":true", f);
    td_addr_print(text, &t->deployer);
    testnet_contracts(&contracts, t);
    fprintf(f, ",\n \"deployer\":\"%s\",\"contracts\":", text);
    node_l1_addresses_write(f, &contracts, true);
}

static void put_choices(FILE *f, const struct testnet *t)
{
    char hash[TD_HASH_TEXT_BYTES];
    td_hash_print(hash, &t->inputs_hash);
    fprintf(f, ",\n \"prover\":\"%s\"", testnet_prover(t));
    if (t->chain_id != 0)
        fprintf(f, ",\"chainId\":%" PRIu64, t->chain_id);
    if (t->accounts != 0)
        fprintf(f, ",\"accounts\":%" PRIu32, t->accounts);
    if (!td_hash_is_zero(&t->inputs_hash))
        fprintf(f, ",\"inputsHash\":\"%s\"", hash);
    if (t->free_ports)
        fputs(",\"freePorts\":true", f);
    if (t->l1[0] != '\0' && !t->has_l1)
        fputs(",\"l1Off\":true", f);
}

static void put_signers(FILE *f, const struct testnet *t)
{
    for (uint32_t i = 0; i < TESTNET_FIRST_NODES && t->signers >> i != 0; i++) {
        fputs(i == 0 ? ",\n \"signers\":[" : ",", f);
        if ((t->signers >> i & 1u) != 0)
            put_processes(f, &t->services[TESTNET_SIGNER + i], 1);
        else
            fputs("null", f);
    }
    fputs(t->signers != 0 ? "]" : "", f);
}

int testnet_save(const struct testnet *t)
{
    char path[NODE_PATH_BYTES];
    struct td_file_draft draft;
    state_path(path, t);
    if (td_file_begin(&draft, path, 0666) != 0)
        return -1;
    FILE *f = draft.stream;
    fprintf(f,
            "{\"version\":1,\"validators\":%" PRIu32 ",\"followers\":%" PRIu32
            ",\"spares\":%" PRIu32 ",\"basePort\":%" PRIu32 ",\"intervalMs\":%" PRIu64
            ",\"faults\":%s,\n \"supervisor\":{\"pid\":%ld,\"start\":%" PRIu64
            "},\"links\":{\"pid\":%ld,\"start\":%" PRIu64 "},\n \"processes\":[",
            t->validators, t->followers, t->spares, t->base_port, t->interval_ms,
            t->faults ? "true" : "false", (long)t->supervisor.pid, t->supervisor.start,
            (long)t->links.pid, t->links.start);
    put_processes(f, t->nodes, testnet_count(t));
    if (t->l1[0] != '\0') { /* an address without quotes: testnet/services/services.c saw to it */
        fprintf(f, "],\n \"l1\":\"%s\",\"l1Profile\":\"%s\",\"services\":[", t->l1,
                testnet_profile(t->l1_profile)->name);
        const bool has_more = testnet_has_committee(t) || t->two_chains;
        put_processes(f, t->services,
                      testnet_is_large(t) || !(has_more || t->has_filler)
                          ? testnet_settle_service(testnet_count(t) - 1u) + 1u
                      : t->has_filler ? TESTNET_FILLER + 1u
                                      : TESTNET_RELAYER + 1u);
    }
    fputc(']', f);
    put_signers(f, t);
    put_choices(f, t);
    if (testnet_raises(t))
        fprintf(f, ",\"raises\":true,\"protocol\":%" PRIu32, t->protocol);
    if (t->has_filler)
        fputs(",\"filler\":true", f);
    if (t->pairing)
        fputs(",\"pairing\":true", f);
    if (t->volition)
        fputs(",\"volition\":true", f);
    if (t->validium)
        fputs(",\"validium\":true", f);
    if (t->profile != NODE_PROFILE_NONE)
        fprintf(f, ",\"%s\":true", node_profile_name(t->profile));
    if (t->ordering == NODE_ORDERING_ARRIVAL)
        fputs(",\"arrival\":true", f);
    if (!td_addr_is_zero(&t->deployer))
        put_contracts(f, t);
    fputs("}\n", f);
    return td_file_commit(&draft, TD_FILE_SYNCED);
}
