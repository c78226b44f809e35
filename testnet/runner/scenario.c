#include "testnet/runner/scenario.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/list.h"
#include "common/config/options.h"
#include "common/config/suggest.h"
#include "common/fault/fault.h"
#include "home/scope.h"
#include "node/ops/metric_names.h"
#include "testnet/faults/abuse.h"
#include "testnet/faults/mistakes.h"
#include "testnet/network/accounts.h"

#define COMMAND_TIMEOUT_MS 600000
#define COMMAND_TIMES_MAX 1000000
/* Commands take turns at the accounts between the load's and the last, which deploys on L1. */
#define COMMAND_ACCOUNTS (TESTNET_DEV_ACCOUNTS - 1u - SCENARIO_LOAD_ACCOUNTS)

#define LIMIT_MS 900000
#define PAY_EVERY_MS 1000
#define MOVE_EVERY_MS 8000
/* Longer than most clients wait: viem gives up after 10 s. */
#define LOST_MS 30000
#define LATE_MS 15000
#define ALL_PPM 1000000u

#define OPTION(key, flag, member, is_path) {key, flag, is_path},
const struct scenario_option_key scenario_option_keys[] = {SCENARIO_OPTION_LIST(OPTION)};

#define METRIC(name, type) {"tandem_" #name, #type},
static const struct {
    const char *name, *type;
} NODE_METRIC_LIST[] = {NODE_METRICS(METRIC) NODE_OPTIONAL_METRICS(METRIC)};
#define NODE_METRIC_COUNT (sizeof NODE_METRIC_LIST / sizeof NODE_METRIC_LIST[0])

static const char *const OPS[] = {"==", "!=", "<", "<=", ">", ">="};

const char *scenario_op_text(enum scenario_op op)
{
    return OPS[op];
}

const char *scenario_event_name(uint32_t event)
{
    return event < NODE_L1_CALLS       ? node_l1_call_name((enum node_l1_call)event)
           : event == SCENARIO_PROVING ? "proving"
                                       : "new-set";
}

const char *scenario_activity_name(enum scenario_activity does)
{
    static const char *const NAMES[SCENARIO_ACTIVITIES] = {
        "pay", "pay-encrypted", "deposit", "withdraw", "withdraw-fast", "transfer", "volition"};
    return NAMES[does];
}

const char *scenario_mishap_name(enum scenario_mishap what)
{
    static const char *const NAMES[SCENARIO_MISHAPS] = {"lost", "late", "repeated", "stale"};
    return NAMES[what];
}

bool scenario_compare(int64_t value, enum scenario_op op, int64_t with)
{
    switch (op) {
    case SCENARIO_EQ:
        return value == with;
    case SCENARIO_NE:
        return value != with;
    case SCENARIO_LT:
        return value < with;
    case SCENARIO_LE:
        return value <= with;
    case SCENARIO_GT:
        return value > with;
    case SCENARIO_GE:
        return value >= with;
    }
    return false;
}

struct parse {
    const struct node_toml *toml;
    struct node_toml_error *error;
    struct scenario *s;
    bool failed;
};

__attribute__((format(printf, 4, 5))) static void refuse(struct parse *p, uint32_t line,
                                                         uint32_t column, const char *format, ...)
{
    va_list args;
    if (p->failed)
        return;
    p->failed = true;
    p->error->line = line;
    p->error->column = column;
    va_start(args, format);
    vsnprintf(p->error->text, sizeof p->error->text, format, args);
    va_end(args);
}

/* ---- values of one table */

static const struct node_toml_entry *entry(struct parse *p, const struct node_toml_table *t,
                                           const char *key, enum node_toml_type type)
{
    const struct node_toml_entry *e = node_toml_find(p->toml, t->name, t->index, key);
    if (e != NULL && e->value.type != type) {
        refuse(p, e->value.line, e->value.column, "%s: expected %s", key,
               node_toml_type_text(type));
        return NULL;
    }
    return e;
}

static const char *text(struct parse *p, const struct node_toml_table *t, const char *key)
{
    const struct node_toml_entry *e = entry(p, t, key, NODE_TOML_STRING);
    return e == NULL ? NULL : e->value.text;
}

static void bad(struct parse *p, const struct node_toml_table *t, const char *key, const char *what)
{
    const struct node_toml_entry *e = node_toml_find(p->toml, t->name, t->index, key);
    if (e != NULL)
        refuse(p, e->value.line, e->value.column, "%s: expected %s", key, what);
    else
        refuse(p, t->line, 1, "[[%s]] has no %s: expected %s", t->name, key, what);
}

static int64_t number(struct parse *p, const struct node_toml_table *t, const char *key,
                      int64_t initial, int64_t least, int64_t most)
{
    const struct node_toml_entry *e = entry(p, t, key, NODE_TOML_INTEGER);
    if (e == NULL)
        return initial;
    if (e->value.integer < least || e->value.integer > most)
        refuse(p, e->value.line, e->value.column, "%s: expected %" PRId64 " to %" PRId64, key,
               least, most);
    return e->value.integer;
}

static int64_t time_of(struct parse *p, const struct node_toml_table *t, const char *key,
                       int64_t initial, int64_t most)
{
    const char *v = text(p, t, key);
    int64_t ms = initial;
    if (v != NULL && !testnet_duration_parse(&ms, v, false, most))
        bad(p, t, key,
            most == SCENARIO_MS_MAX ? "a time like \"250ms\" or \"5s\", of at most an hour"
                                    : "a time like \"250ms\" or \"5s\", of at most a minute");
    return ms;
}

/* Whether one of scenario.h's lists has the word. */
static bool listed(const char *list, const char *word)
{
    for (size_t len; *list != '\0'; list += len + 1u) {
        len = strcspn(list, " ");
        if (strncmp(list, word, len) == 0 && word[len] == '\0')
            return true;
    }
    return false;
}

static void known(struct parse *p, const struct node_toml_table *t, const char *keys)
{
    for (uint32_t i = 0; i < p->toml->entry_count; i++) {
        const struct node_toml_entry *e = &p->toml->entries[i];
        if (strcmp(e->table, t->name) == 0 && e->table_index == t->index && !listed(keys, e->key))
            refuse(p, e->line, e->column, "unknown key \"%.24s\"; known: %s", e->key, keys);
    }
}

static bool has(const struct parse *p, const struct node_toml_table *t, const char *key)
{
    return node_toml_find(p->toml, t->name, t->index, key) != NULL;
}

static bool flag(struct parse *p, const struct node_toml_table *t, const char *key)
{
    const struct node_toml_entry *e = entry(p, t, key, NODE_TOML_BOOLEAN);
    return e != NULL && e->value.boolean;
}

static void copy_text(struct parse *p, const struct node_toml_table *t, const char *key, char *out,
                      size_t room)
{
    const char *v = text(p, t, key);
    if (v != NULL && (v[0] == '\0' || (size_t)snprintf(out, room, "%s", v) >= room))
        bad(p, t, key, "a text that is neither empty nor this long");
}

/* Of a key that is true, false, or a word of `tandem testnet up`, which is copied. */
static bool flag_or_word(struct parse *p, const struct node_toml_table *t, const char *key,
                         char *out, size_t room)
{
    const struct node_toml_entry *e = node_toml_find(p->toml, t->name, t->index, key);
    if (e == NULL || e->value.type != NODE_TOML_STRING)
        return flag(p, t, key);
    copy_text(p, t, key, out, room);
    return strcmp(out, "off") != 0;
}

static struct scenario_gate gate_of(struct parse *p, const struct node_toml_table *t)
{
    const struct scenario_gate gate = {(uint64_t)number(p, t, "after_block", 0, 1, INT32_MAX),
                                       (uint64_t)number(p, t, "after_batch", 0, 1, INT32_MAX)};
    if (gate.batch != 0 && !p->s->l1)
        bad(p, t, "after_batch", "l1 = true in [network]");
    p->s->is_open_ended |= scenario_is_gated(&gate);
    return gate;
}

static uint32_t node_count(const struct scenario *s)
{
    return s->nodes + s->spares + s->followers;
}

/* ---- tables */

static void network_l1(struct parse *p, const struct node_toml_table *t)
{
    struct scenario *s = p->s;
    const bool proves = flag_or_word(p, t, "prover", s->prover_mode, sizeof s->prover_mode);
    if (!proves)
        (void)snprintf(s->prover_mode, sizeof s->prover_mode, "off");
    else if (s->prover_mode[0] != '\0' && !listed("mock cpu cuda ", s->prover_mode))
        bad(p, t, "prover", "true, false, \"mock\", \"cpu\" or \"cuda\"");
    s->l1 = has(p, t, "l1") ? flag_or_word(p, t, "l1", s->l1_node, sizeof s->l1_node)
                            : strcmp(s->prover_mode, TESTNET_MOCK) == 0;
    s->is_open_ended = s->l1;
    s->deposits = flag(p, t, "deposits");
    s->spares = (uint32_t)number(p, t, "spares", 0, 0, SCENARIO_NODES_MAX);
    s->epoch = (uint32_t)number(p, t, "epoch", 0, TD_EPOCH_BLOCKS_MIN, 100000);
    s->batch = (uint32_t)number(p, t, "batch", 0, 30, 300);
    s->max_lag = (uint32_t)number(p, t, "max_lag", 0, 1, 100000);
    s->end_ms = time_of(p, t, "limit", 0, SCENARIO_MS_MAX);
    const char *profile = text(p, t, "l1_profile");
    if (profile != NULL && !testnet_profile_find(&s->l1_profile, profile))
        bad(p, t, "l1_profile", TESTNET_PROFILE_NAMES);
    if (!s->l1 &&
        (profile != NULL || proves || s->deposits || s->spares + s->batch + s->max_lag > 0))
        bad(p, t, "l1", "true, for what else is asked for");
}

/* `tandem testnet up` judges their values. */
static void options_of(struct parse *p, const struct node_toml_table *t)
{
    for (size_t i = 0; i < SCENARIO_OPTIONS; i++) {
        const char *key = scenario_option_keys[i].key;
        const struct node_toml_entry *e = node_toml_find(p->toml, t->name, t->index, key);
        struct scenario_option *o = &p->s->options[i];
        if (e == NULL)
            continue;
        o->line = e->value.line;
        o->column = e->value.column;
        if (e->value.type == NODE_TOML_INTEGER)
            (void)snprintf(o->text, sizeof o->text, "%" PRId64, e->value.integer);
        else if (e->value.type == NODE_TOML_BOOLEAN)
            (void)snprintf(o->text, sizeof o->text, "%s", e->value.boolean ? "on" : "off");
        else
            copy_text(p, t, key, o->text, sizeof o->text);
    }
}

static void network(struct parse *p, const struct node_toml_table *t)
{
    struct scenario *s = p->s;
    known(p, t, SCENARIO_NETWORK_KEYS);
    network_l1(p, t);
    options_of(p, t);
    const char *profile = text(p, t, "profile");
    const bool is_single = profile != NULL && strcmp(profile, "single") == 0;
    const bool is_fast = profile != NULL && strcmp(profile, "fast") == 0;
    s->restarts = flag(p, t, "restart");
    s->has_interval = has(p, t, "interval") || !(is_single || is_fast || has(p, t, "genesis"));
    s->nodes = (uint32_t)number(p, t, "nodes", is_single ? 1 : 4, 1, SCENARIO_NODES_MAX);
    s->followers = (uint32_t)number(p, t, "followers", 0, 0, SCENARIO_NODES_MAX);
    s->load = (uint32_t)number(p, t, "load", 0, 0, 10000);
    s->interval_ms = time_of(p, t, "interval", 500, 60000);
    s->settle_ms = time_of(p, t, "settle", 30000, SCENARIO_MS_MAX);
    (void)text(p, t, "about");
    copy_text(p, t, "folder", s->folder, sizeof s->folder);
    if (!p->failed && node_count(s) > SCENARIO_NODES_MAX)
        bad(p, t, "followers", "sixteen nodes at most, together");
}

static void set_of(struct parse *p, const struct node_toml_table *t, const char *key, uint64_t *out)
{
    const char *v = text(p, t, key);
    if (v == NULL || !testnet_nodes_parse(out, v, node_count(p->s)))
        bad(p, t, key, "nodes like \"n0,n2\"");
}

static void add_option(struct parse *p, const struct node_toml_value *v,
                       char flags[SCENARIO_FLAGS_BYTES])
{
    char name[NODE_TOML_NAME_MAX + 1u];
    struct node_config config;
    struct node_config_error why = {"expected a text like \"storage.prune=64\""};
    const char *equals =
        v->type == NODE_TOML_STRING && strchr(v->text, '\n') == NULL ? strchr(v->text, '=') : NULL;
    const size_t len = strlen(flags);
    node_config_init(&config);
    if (equals != NULL)
        (void)snprintf(name, sizeof name, "%.*s", (int)(equals - v->text), v->text);
    if (equals == NULL || node_config_flag(&config, &why, name, equals + 1) != TD_OK)
        refuse(p, v->line, v->column, "options: %.140s", why.text);
    else if (!node_scope_has("start", name) && !node_scope_has("settle", name))
        refuse(p, v->line, v->column, "options: neither a node nor its daemon reads %s", name);
    else if ((size_t)snprintf(flags + len, SCENARIO_FLAGS_BYTES - len, "--%s\n", v->text) >=
             SCENARIO_FLAGS_BYTES - len)
        refuse(p, v->line, v->column, "options: more than %u bytes for one node",
               SCENARIO_FLAGS_BYTES);
    node_config_reset(&config);
}

static void node_settings(struct parse *p, const struct node_toml_table *t)
{
    const struct node_toml_entry *options = entry(p, t, "options", NODE_TOML_ARRAY);
    uint64_t set = UINT64_MAX;
    known(p, t, SCENARIO_NODE_KEYS);
    if (has(p, t, "nodes"))
        set_of(p, t, "nodes", &set);
    for (uint32_t i = 0; i < node_count(p->s) && !p->failed; i++) {
        struct scenario_settings *own = &p->s->settings[i];
        if (!testnet_nodes_have(set, i))
            continue;
        own->line = has(p, t, "program") ? t->line : own->line;
        copy_text(p, t, "program", own->program, sizeof own->program);
        for (uint32_t k = 0; options != NULL && k < options->value.item_count; k++)
            add_option(p, &options->value.items[k], own->flags);
    }
}

/* SCENARIO_ACTIVITIES if none has the name. */
static enum scenario_activity activity_named(const char *name)
{
    enum scenario_activity does = SCENARIO_PAYS;
    while (does < SCENARIO_ACTIVITIES &&
           (name == NULL || strcmp(name, scenario_activity_name(does)) != 0))
        does++;
    return does;
}

static void user(struct parse *p, const struct node_toml_table *t)
{
    struct scenario *s = p->s;
    struct scenario_user u = {.nodes = (UINT64_C(1) << node_count(s)) - 1u, .line = t->line};
    known(p, t, SCENARIO_USER_KEYS);
    u.does = activity_named(text(p, t, "does"));
    u.is_on_second = number(p, t, "chain", 1, 1, 2) == 2;
    if (u.is_on_second && (u.does != SCENARIO_PAYS || has(p, t, "nodes")))
        bad(p, t, "chain", "does = \"pay\" beside it, and no nodes");
    if (u.does == SCENARIO_ACTIVITIES)
        bad(p, t, "does",
            "pay, pay-encrypted, deposit, withdraw, withdraw-fast, transfer or volition");
    u.at_ms = time_of(p, t, "at", 0, SCENARIO_MS_MAX);
    u.for_ms = time_of(p, t, "for", 0, SCENARIO_MS_MAX);
    u.every_ms =
        time_of(p, t, "every", u.does <= SCENARIO_PAYS_ENCRYPTED ? PAY_EVERY_MS : MOVE_EVERY_MS,
                SCENARIO_MS_MAX);
    if (u.for_ms == 0 || u.every_ms == 0)
        bad(p, t, u.for_ms == 0 ? "for" : "every", "a time of 1 ms or more");
    if (has(p, t, "nodes"))
        set_of(p, t, "nodes", &u.nodes);
    if (s->user_count == SCENARIO_USERS_MAX)
        refuse(p, t->line, 1, "more than %u users", SCENARIO_USERS_MAX);
    if (p->failed)
        return;
    s->end_ms = u.at_ms + u.for_ms > s->end_ms ? u.at_ms + u.for_ms : s->end_ms;
    s->users[s->user_count++] = u;
}

static void link_of(struct parse *p, const struct node_toml_table *t, struct testnet_link *l)
{
    const char *loss = text(p, t, "loss"), *rate = text(p, t, "rate");
    l->delay_ms = (uint32_t)time_of(p, t, "delay", 0, TESTNET_DELAY_MS_MAX);
    l->jitter_ms = (uint32_t)time_of(p, t, "jitter", 0, TESTNET_DELAY_MS_MAX);
    l->flap_ms = (uint32_t)time_of(p, t, "flap", 0, TESTNET_DELAY_MS_MAX);
    if (loss != NULL && !testnet_percent_parse(&l->loss_ppm, loss))
        bad(p, t, "loss", "a share like \"5%\"");
    if (rate != NULL && !testnet_rate_parse(&l->rate_bps, rate))
        bad(p, t, "rate", "\"8kbit\" to \"1000mbit\"");
}

static void words_of(struct parse *p, const struct node_toml_table *t, struct testnet_fault *f)
{
    const char *disk = text(p, t, "disk"), *point = text(p, t, "point"), *skew = text(p, t, "skew");
    if (f->kind == TESTNET_FAULT_DISK && (disk == NULL || !testnet_disk_word(disk)))
        bad(p, t, "disk", TESTNET_DISK_WORDS);
    else if (f->kind == TESTNET_FAULT_DISK)
        snprintf(f->word, sizeof f->word, "%s", disk);
    const char *what = text(p, t, "what");
    if (f->kind >= TESTNET_FAULT_L1 && !p->s->l1)
        bad(p, t, "kind", "l1 = true in [network]");
    else if (f->kind >= TESTNET_FAULT_L1 && (what == NULL || !testnet_service_fault_parse(f, what)))
        bad(p, t, "what", "one of this kind in `tandem testnet fault --help`");
    if (f->kind == TESTNET_FAULT_OPERATOR && !testnet_mistake_word(what))
        bad(p, t, "what", "a mistake such as no-l1, wrong-peer or lost-guard");
    else if (f->kind == TESTNET_FAULT_OPERATOR)
        snprintf(f->word, sizeof f->word, "%s", what);
    const char *byz = text(p, t, "byz");
    if (f->kind == TESTNET_FAULT_BYZ && (byz == NULL || !testnet_byz_word(byz)))
        bad(p, t, "byz", TESTNET_BYZ_WORDS);
    else if (f->kind == TESTNET_FAULT_BYZ)
        snprintf(f->word, sizeof f->word, "%s", byz);
    if (point != NULL && node_fault_point_parse(point) == NODE_FAULT_NONE)
        bad(p, t, "point", node_fault_point_names());
    else if (point != NULL)
        snprintf(f->word, sizeof f->word, "%s", point);
    if (f->kind == TESTNET_FAULT_CLOCK &&
        (skew == NULL || !testnet_duration_parse(&f->skew_ms, skew, true, TESTNET_SKEW_MS_MAX)))
        bad(p, t, "skew", "a time like \"+30s\" or \"-1h\"");
}

static void machine_of(struct parse *p, const struct node_toml_table *t, struct scenario_fault *f)
{
    struct testnet_fault *one = &f->fault;
    const char *io = text(p, t, "io");
    if (one->kind == TESTNET_FAULT_IO && (io == NULL || !testnet_io_word(io)))
        bad(p, t, "io", TESTNET_IO_WORDS);
    else if (one->kind == TESTNET_FAULT_IO)
        snprintf(one->word, sizeof one->word, "%s", io);
    const char *expected = testnet_trigger_read(one, text(p, t, "call"), text(p, t, "file"),
                                                (uint32_t)number(p, t, "nth", 0, 1, INT32_MAX));
    if (expected != NULL)
        refuse(p, t->line, 1, "expected %s", expected);
    if (one->kind == TESTNET_FAULT_BUSY)
        one->span_ms = has(p, t, "delay") ? one->link.delay_ms : TESTNET_STALL_MS;
    else if (testnet_is_machine_fault(one))
        one->span_ms = f->for_ms > 0 ? (uint32_t)f->for_ms : TESTNET_STRIKE_MS;
}

static bool kind_of(enum testnet_fault_kind *out, const char *word)
{
    for (uint32_t k = 0; k < TESTNET_FAULT_KINDS; k++) {
        *out = (enum testnet_fault_kind)k;
        if (strcmp(word, testnet_fault_name(*out)) == 0)
            return true;
    }
    return false;
}

static void nodes_of(struct parse *p, const struct node_toml_table *t, struct scenario_fault *f)
{
    const char *nodes = text(p, t, "nodes"), *to = text(p, t, "to");
    bool two = f->rpc[0] == '\0' &&
               (f->fault.kind == TESTNET_FAULT_PARTITION || f->fault.kind == TESTNET_FAULT_LINK);
    f->leader = nodes != NULL && strcmp(nodes, "leader") == 0;
    f->random = nodes != NULL && strcmp(nodes, "random") == 0;
    f->to_rest = two && to != NULL && strcmp(to, "rest") == 0;
    copy_text(p, t, "service", f->fault.service, sizeof f->fault.service);
    if (has(p, t, "service") && (nodes != NULL || has(p, t, "point") || f->rpc[0] != '\0' ||
                                 f->upgrades || !testnet_fault_takes_service(&f->fault)))
        bad(p, t, "service",
            "kill, stop, pause, power, io or busy beside it, without nodes or point");
    if (!f->leader && !f->random && !has(p, t, "service") &&
        (nodes != NULL || f->fault.kind < TESTNET_FAULT_L1))
        set_of(p, t, "nodes", &f->fault.a);
    if (two && !f->to_rest)
        set_of(p, t, "to", &f->fault.b);
    if ((f->fault.a & f->fault.b) != 0)
        bad(p, t, "to", "nodes that are not among \"nodes\"");
}

/* scenario_network.c knows whether there is a second chain, and how many nodes it has. */
static void second_nodes_of(struct parse *p, const struct node_toml_table *t,
                            struct scenario_fault *f)
{
    const char *nodes = text(p, t, "nodes");
    if (!listed("kill stop pause clock disk power io busy ", text(p, t, "kind")) ||
        has(p, t, "service"))
        bad(p, t, "chain", "kill, stop, pause, clock, disk, power, io or busy of nodes beside it");
    if (nodes == NULL || !testnet_nodes_parse(&f->fault.a, nodes, SCENARIO_NODES_MAX))
        bad(p, t, "nodes", "nodes like \"n0,n2\"");
}

/* s->command_count if none has the name. */
static uint32_t command_named(const struct scenario *s, const char *name)
{
    uint32_t i = 0;
    while (i < s->command_count && (name == NULL || strcmp(s->commands[i].name, name) != 0))
        i++;
    return i;
}

static void client_of(struct parse *p, const struct node_toml_table *t, struct scenario_fault *f)
{
    const bool is_command = has(p, t, "command");
    const char *key = is_command ? "command" : "user";
    if (!listed("kill power ", text(p, t, "kind")) || (is_command && has(p, t, "user")) ||
        has(p, t, "nodes") || has(p, t, "service") || has(p, t, "point") || has(p, t, "chain"))
        bad(p, t, key, "kill or power beside it, and no other target");
    f->victim = is_command ? SCENARIO_COMMAND : SCENARIO_USERS;
    f->client = is_command ? command_named(p->s, text(p, t, key)) : activity_named(text(p, t, key));
    if (is_command &&
        (f->client == p->s->command_count || p->s->commands[f->client].phase != SCENARIO_TIMELINE))
        bad(p, t, key, "the name of a [[command]] of the timeline");
    bool has_user = false;
    for (uint32_t i = 0; i < p->s->user_count; i++)
        has_user |= p->s->users[i].does == f->client;
    if (!is_command && (!has_user || f->client <= SCENARIO_PAYS_ENCRYPTED))
        bad(p, t, key, "what a [[user]] does, other than paying");
}

static void answers_of(struct parse *p, const struct node_toml_table *t, struct scenario_fault *f)
{
    struct scenario_answers *a = &f->answers;
    const char *what = text(p, t, "what"), *share = text(p, t, "share"),
               *service = text(p, t, "service");
    while (a->what < SCENARIO_MISHAPS &&
           (what == NULL || strcmp(what, scenario_mishap_name(a->what)) != 0))
        a->what++;
    if (a->what == SCENARIO_MISHAPS)
        bad(p, t, "what", "lost, late, repeated or stale");
    copy_text(p, t, "method", a->method, sizeof a->method);
    a->share_ppm = ALL_PPM;
    if (share != NULL && !testnet_percent_parse(&a->share_ppm, share))
        bad(p, t, "share", "a share like \"50%\"");
    a->delay_ms = (uint32_t)time_of(p, t, "delay", a->what == SCENARIO_LOST ? LOST_MS : LATE_MS,
                                    TESTNET_DELAY_MS_MAX);
    if (a->what > SCENARIO_LATE && has(p, t, "delay"))
        bad(p, t, "delay", "lost or late beside it");
    if (service != NULL && (strcmp(service, "l1") != 0 || !p->s->l1 || has(p, t, "nodes")))
        bad(p, t, "service", "\"l1\" in place of nodes, and l1 = true in [network]");
    if (has(p, t, "chain") || has(p, t, "command") || has(p, t, "user"))
        bad(p, t, "kind", "no chain, command or user beside answer");
    a->hits_l1 = !has(p, t, "nodes");
    if (has(p, t, "nodes") || a->what == SCENARIO_STALE)
        set_of(p, t, "nodes", &f->fault.a);
    else if (service == NULL)
        f->fault.a = (UINT64_C(1) << node_count(p->s)) - 1u;
}

static void put_fault(struct parse *p, const struct node_toml_table *t,
                      const struct scenario_fault *f)
{
    struct scenario *s = p->s;
    int64_t times = number(p, t, "times", 1, 1, SCENARIO_FAULTS_MAX);
    int64_t every = time_of(p, t, "every", 0, SCENARIO_MS_MAX);
    const bool recurs = every > 0 && !has(p, t, "times");
    if (recurs && (f->waits || scenario_is_gated(&f->gate) || f->upgrades ||
                   f->fault.kind == TESTNET_FAULT_VALIDATOR))
        bad(p, t, "every", "a fault that has a time, and is undone");
    if (!p->failed && (times > 1 || recurs) && (f->for_ms == 0 || every <= f->for_ms))
        bad(p, t, "every", "a time longer than \"for\", which is needed too");
    for (int64_t i = 0; i < times && !p->failed; i++) {
        if (s->fault_count == SCENARIO_FAULTS_MAX) {
            refuse(p, t->line, 1, "more than %u faults", SCENARIO_FAULTS_MAX);
            return;
        }
        struct scenario_fault *one = &s->faults[s->fault_count++];
        *one = *f;
        one->at_ms += i * every;
        one->again_ms = recurs ? every : 0;
        s->has_recurring |= recurs;
        int64_t end = one->at_ms + one->for_ms;
        s->end_ms = end > s->end_ms ? end : s->end_ms;
    }
}

/* One for each event of `on`. */
static void put_faults(struct parse *p, const struct node_toml_table *t, struct scenario_fault *f)
{
    const char *at = text(p, t, "on");
    f->waits = at != NULL;
    if (at == NULL)
        put_fault(p, t, f);
    char name[32] = "";
    bool more = at != NULL; /* an empty list is refused as an empty name */
    (void)td_list_next(name, sizeof name, &at, TD_LIST_WORDS);
    for (; more && !p->failed; more = td_list_next(name, sizeof name, &at, TD_LIST_WORDS)) {
        for (f->on = 0; f->on < SCENARIO_EVENTS; f->on++)
            if (strcmp(name, scenario_event_name(f->on)) == 0)
                break;
        if (f->on == SCENARIO_EVENTS || !p->s->l1)
            bad(p, t, "on",
                "l1 = true and "
                "commit,epoch,header,part,finish,prove,finalize,seal,drop,data,reward,"
                "proving,new-set");
        else
            put_fault(p, t, f);
    }
}

/* What of L1 a fault waits for to end. */
static void end_of(struct parse *p, const struct node_toml_table *t, struct scenario_fault *f)
{
    const char *until = text(p, t, "until");
    f->l1_blocks = (uint32_t)number(p, t, "blocks", 0, 1, TESTNET_AMOUNT_MAX);
    for (uint32_t call = 0; until != NULL && call < NODE_L1_CALLS; call++) {
        if (strcmp(until, scenario_event_name(call)) == 0) {
            f->lasts_until = true;
            f->until = (enum node_l1_call)call;
        }
    }
    if (until != NULL && !f->lasts_until)
        bad(p, t, "until",
            "commit, epoch, header, part, finish, prove, finalize, seal, drop, data or reward");
    if (!p->s->l1 && (f->lasts_until || f->l1_blocks > 0))
        bad(p, t, f->lasts_until ? "until" : "blocks", "l1 = true in [network]");
}

/* Refuses a key that only other kinds of fault read. */
static void check_keys_of_kind(struct parse *p, const struct node_toml_table *t, const char *kind)
{
    static const struct {
        const char *keys, *kinds;
    } OWN[] = {{"point ", "kill "},
               {"to flap jitter loss rate ", "partition link "},
               {"oneway ", "partition "},
               {"delay ", "partition link busy answer "},
               {"skew ", "clock "},
               {"disk ", "disk "},
               {"byz ", "byz "},
               {"rpc ", "rpc "},
               {"io ", "io "},
               {"call file nth ", "power io "},
               {"program ", "upgrade "},
               {"method share ", "answer "},
               {"what ", "operator answer l1 submitter prover forge validator "}};
    for (uint32_t i = 0; i < p->toml->entry_count && !p->failed; i++) {
        const struct node_toml_entry *e = &p->toml->entries[i];
        if (strcmp(e->table, t->name) != 0 || e->table_index != t->index)
            continue;
        for (size_t k = 0; k < sizeof OWN / sizeof OWN[0]; k++)
            if (listed(OWN[k].keys, e->key) && !listed(OWN[k].kinds, kind))
                refuse(p, e->value.line, e->value.column, "%s: has no effect on the kind %s",
                       e->key, kind);
    }
}

static void fault(struct parse *p, const struct node_toml_table *t)
{
    struct scenario_fault f = {.line = t->line};
    const char *kind = text(p, t, "kind"), *rpc = text(p, t, "rpc");
    known(p, t, SCENARIO_FAULT_KEYS);
    end_of(p, t, &f);
    f.fault.one_way = flag(p, t, "oneway");
    f.at_ms = time_of(p, t, "at", 0, SCENARIO_MS_MAX);
    f.for_ms = time_of(p, t, "for", 0, SCENARIO_MS_MAX);
    if (kind != NULL && strcmp(kind, "rpc") == 0) {
        if (rpc == NULL || !testnet_abuse_known(rpc) || f.for_ms == 0)
            bad(p, t, "rpc", "flood, slowloris or oversize, and a \"for\"");
        else
            snprintf(f.rpc, sizeof f.rpc, "%s", rpc);
    } else if (kind != NULL && strcmp(kind, "upgrade") == 0) {
        f.upgrades = true;
        copy_text(p, t, "program", f.program, sizeof f.program);
    } else if (kind != NULL && strcmp(kind, "answer") == 0) {
        f.victim = SCENARIO_ANSWERS;
    } else if (kind == NULL || !kind_of(&f.fault.kind, kind)) {
        bad(p, t, "kind",
            "kill stop pause partition link clock disk byz operator power io busy rpc answer "
            "upgrade l1 "
            "submitter prover forge or validator");
    }
    f.gate = gate_of(p, t);
    if (scenario_is_gated(&f.gate) && has(p, t, "times"))
        bad(p, t, "times", "no after_block or after_batch beside it");
    f.hits_second = number(p, t, "chain", 1, 1, 2) == 2;
    if (!p->failed)
        (f.victim == SCENARIO_ANSWERS                ? answers_of
         : has(p, t, "command") || has(p, t, "user") ? client_of
         : f.hits_second                             ? second_nodes_of
                                                     : nodes_of)(p, t, &f);
    if (!p->failed)
        link_of(p, t, &f.fault.link);
    if (!p->failed)
        words_of(p, t, &f.fault);
    if (!p->failed)
        machine_of(p, t, &f);
    check_keys_of_kind(p, t, kind);
    if (!p->failed)
        put_faults(p, t, &f);
}

static void schedule_of(struct parse *p, const struct node_toml_table *t,
                        struct scenario_command *c)
{
    static const char *const timed[] = {"for",        "times",       "every",
                                        "background", "after_block", "after_batch"};
    const char *at = text(p, t, "at");
    c->phase = at != NULL && strcmp(at, "setup") == 0 ? SCENARIO_SETUP
               : at != NULL && strcmp(at, "end") == 0 ? SCENARIO_END
                                                      : SCENARIO_TIMELINE;
    if (at != NULL && c->phase == SCENARIO_TIMELINE &&
        !testnet_duration_parse(&c->at_ms, at, false, SCENARIO_MS_MAX))
        bad(p, t, "at", "a time like \"5s\", \"setup\" or \"end\"");
    for (size_t i = 0; i < sizeof timed / sizeof timed[0]; i++)
        if (c->phase != SCENARIO_TIMELINE && has(p, t, timed[i]))
            bad(p, t, timed[i], "a time in \"at\"; a command at \"setup\" or \"end\" runs once");
    c->gate = gate_of(p, t);
    c->background = flag(p, t, "background");
    c->for_ms = time_of(p, t, "for", 0, SCENARIO_MS_MAX);
    c->every_ms = time_of(p, t, "every", 0, SCENARIO_MS_MAX);
    c->times = (uint32_t)number(p, t, "times", has(p, t, "every") ? 0 : 1, 1, COMMAND_TIMES_MAX);
    const bool gets_stopped = c->background || c->for_ms > 0;
    c->timeout_ms =
        time_of(p, t, "timeout", gets_stopped ? 0 : COMMAND_TIMEOUT_MS, SCENARIO_MS_MAX);
    if (has(p, t, "for") && c->for_ms == 0)
        bad(p, t, "for", "a time of 1 ms or more");
    if (has(p, t, "timeout") && c->timeout_ms == 0)
        bad(p, t, "timeout", "a time of 1 ms or more");
    if (c->times == 0 && !gets_stopped)
        bad(p, t, "every", "\"times\", \"for\" or \"background\" beside it, or it never ends");
}

static void command(struct parse *p, const struct node_toml_table *t)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    struct scenario *s = p->s;
    const char *name = text(p, t, "name"), *run = text(p, t, "run"), *node = text(p, t, "node");
    uint64_t set = 1;
    known(p, t, SCENARIO_COMMAND_KEYS);
    if (s->command_count == SCENARIO_COMMANDS_MAX)
        refuse(p, t->line, 1, "more than %u commands", SCENARIO_COMMANDS_MAX);
    if (name == NULL || name[0] == '\0' || name[strspn(name, letters)] != '\0' ||
        strlen(name) > SCENARIO_NAME_MAX)
        bad(p, t, "name", "1 to 32 of a-z, A-Z, 0-9, - and _");
    else if (command_named(s, name) < s->command_count)
        bad(p, t, "name", "one that no other command has");
    if (run == NULL || run[strspn(run, " \t\n")] == '\0' || strlen(run) > SCENARIO_SCRIPT_MAX)
        bad(p, t, "run", "a command for /bin/sh of at most 8192 bytes");
    if (node != NULL &&
        (!testnet_nodes_parse(&set, node, node_count(s)) || (set & (set - 1u)) != 0))
        bad(p, t, "node", "one node of the network, like \"n1\"");
    if (p->failed)
        return;
    struct scenario_command *c = &s->commands[s->command_count];
    (void)snprintf(c->name, sizeof c->name, "%s", name);
    (void)snprintf(c->run, sizeof c->run, "%s", run);
    c->node = (uint32_t)__builtin_ctzll(set);
    c->account = (uint32_t)number(p, t, "account",
                                  SCENARIO_LOAD_ACCOUNTS + s->command_count % COMMAND_ACCOUNTS, 0,
                                  TESTNET_DEV_ACCOUNTS - 1u);
    if (s->load > 0 && c->account < SCENARIO_LOAD_ACCOUNTS)
        bad(p, t, "account", "4 to 9, since \"load\" sends from the others");
    c->restarts = !has(p, t, "restart") || flag(p, t, "restart");
    c->line = t->line;
    schedule_of(p, t, c);
    s->command_count++;
}

bool scenario_metric_of_l1(const char *metric)
{
    return listed(SCENARIO_L1_METRICS, metric);
}

bool scenario_metric_of_command(const char *metric)
{
    return listed(SCENARIO_COMMAND_METRICS, metric);
}

static const char *node_metric_name(size_t index)
{
    return NODE_METRIC_LIST[index].name;
}

static bool is_node_metric(const char *metric)
{
    for (size_t i = 0; i < NODE_METRIC_COUNT; i++) {
        const size_t len = strlen(node_metric_name(i));
        if (strncmp(metric, node_metric_name(i), len) == 0 &&
            (strcmp(NODE_METRIC_LIST[i].type, "histogram") == 0
                 ? listed("_bucket _count _sum ", metric + len)
                 : metric[len] == '\0'))
            return true;
    }
    return false;
}

static bool metric_known(const char *metric)
{
    return is_node_metric(metric) || listed(SCENARIO_METRICS, metric) ||
           scenario_metric_of_command(metric);
}

static void refuse_node_metric(struct parse *p, const struct node_toml_table *t, const char *metric)
{
    char expected[128] = "a name on a node's /metrics";
    const size_t near = node_suggest(metric, node_metric_name, NODE_METRIC_COUNT);
    if (near < NODE_METRIC_COUNT)
        snprintf(expected, sizeof expected, "a name on a node's /metrics, such as %s%s",
                 node_metric_name(near),
                 strcmp(NODE_METRIC_LIST[near].type, "histogram") == 0 ? "_count" : "");
    bad(p, t, "metric", expected);
}

/* What only metrics of a command have. */
static void command_of(struct parse *p, const struct node_toml_table *t, struct scenario_expect *e)
{
    if (!scenario_metric_of_command(e->metric)) {
        if (has(p, t, "command"))
            bad(p, t, "command", "a metric command_… beside it");
        return;
    }
    e->command = command_named(p->s, text(p, t, "command"));
    if (has(p, t, "of"))
        bad(p, t, "of", "a metric of nodes beside it");
    if (e->command == p->s->command_count)
        bad(p, t, "command", "the name of a [[command]]");
    else if (listed("command_exit_code command_failures ", e->metric) && !e->sometimes)
        p->s->commands[e->command].may_fail = true;
}

/* What only metrics of /metrics have. */
static void label_of(struct parse *p, const struct node_toml_table *t, struct scenario_expect *e)
{
    const char *label = text(p, t, "label");
    bool named = strncmp(e->metric, "tandem_", 7) == 0 || scenario_metric_of_l1(e->metric) ||
                 strcmp(e->metric, "command_lines") == 0;
    e->gain = flag(p, t, "gain");
    const bool counts =
        scenario_metric_of_command(e->metric) && strcmp(e->metric, "command_exit_code") != 0;
    if (e->gain && !named && !counts)
        bad(p, t, "gain", "a metric tandem_…, of L1, or a count of a command beside it");
    else if (label != NULL && (!named || strlen(label) >= sizeof e->label))
        bad(p, t, "label", "up to 79 bytes, for a metric tandem_…, of L1, or command_lines");
    else if (label != NULL)
        snprintf(e->label, sizeof e->label, "%s", label);
}

static void expect(struct parse *p, const struct node_toml_table *t)
{
    struct scenario *s = p->s;
    struct scenario_expect e = {.line = t->line};
    const char *metric = text(p, t, "metric"), *op = text(p, t, "op");
    known(p, t, SCENARIO_EXPECT_KEYS);
    e.gate = gate_of(p, t);
    e.sometimes = flag(p, t, "sometimes");
    if (metric != NULL && strncmp(metric, "tandem_", 7) == 0 && !is_node_metric(metric))
        refuse_node_metric(p, t, metric);
    else if (metric == NULL || strlen(metric) >= sizeof e.metric ||
             !(metric_known(metric) || (s->l1 && scenario_metric_of_l1(metric))))
        bad(p, t, "metric", SCENARIO_METRICS "command_…, tandem_…, or with l1 = true l1_…");
    else
        snprintf(e.metric, sizeof e.metric, "%s", metric);
    label_of(p, t, &e);
    command_of(p, t, &e);
    uint32_t k = 0;
    while (k < 6 && (op == NULL || strcmp(op, OPS[k]) != 0))
        k++;
    if (k == 6)
        bad(p, t, "op", "== != < <= > or >=");
    e.op = (enum scenario_op)(k % 6u);
    if (!has(p, t, "value"))
        bad(p, t, "value", "a whole number");
    e.value = number(p, t, "value", 0, INT64_MIN, INT64_MAX);
    const char *at = text(p, t, "at");
    e.healed = s->l1 && at != NULL && strcmp(at, "healed") == 0;
    e.at_ms = e.healed ? 0 : time_of(p, t, "at", 0, SCENARIO_MS_MAX);
    e.within_ms = time_of(p, t, "within", -1, SCENARIO_MS_MAX);
    e.during_ms = time_of(p, t, "during", -1, SCENARIO_MS_MAX);
    e.of = (UINT64_C(1) << node_count(s)) - 1u;
    if (has(p, t, "of"))
        set_of(p, t, "of", &e.of);
    if (e.within_ms >= 0 && e.during_ms >= 0)
        bad(p, t, "during", "no \"within\" beside it");
    if (!p->failed && s->expect_count == SCENARIO_EXPECTS_MAX)
        refuse(p, t->line, 1, "more than %u expectations", SCENARIO_EXPECTS_MAX);
    if (p->failed)
        return;
    int64_t end = e.at_ms + (e.within_ms > 0 ? e.within_ms : e.during_ms > 0 ? e.during_ms : 0);
    s->end_ms = end > s->end_ms ? end : s->end_ms;
    s->expects[s->expect_count++] = e;
}

static void tables(struct parse *p)
{
    const struct node_toml_table *net = NULL;
    for (uint32_t i = 0; i < p->toml->table_count && !p->failed; i++) {
        const struct node_toml_table *t = &p->toml->tables[i];
        if (strcmp(t->name, "network") == 0 && !t->repeated)
            net = t;
        else if (!t->repeated || !listed("node fault command user expect ", t->name))
            refuse(p, t->line, 1,
                   "expected [network], [[node]], [[fault]], [[command]], [[user]] or [[expect]]");
    }
    if (net == NULL)
        refuse(p, 1, 1, "no [network]");
    if (!p->failed)
        network(p, net);
    for (uint32_t i = 0; i < p->toml->table_count && !p->failed; i++) {
        const struct node_toml_table *t = &p->toml->tables[i];
        if (strcmp(t->name, "command") == 0) /* first: faults and expectations name them */
            command(p, t);
        else if (strcmp(t->name, "user") == 0)
            user(p, t);
    }
    for (uint32_t i = 0; i < p->toml->table_count && !p->failed; i++) {
        const struct node_toml_table *t = &p->toml->tables[i];
        if (strcmp(t->name, "fault") == 0)
            fault(p, t);
        else if (strcmp(t->name, "expect") == 0)
            expect(p, t);
        else if (strcmp(t->name, "node") == 0)
            node_settings(p, t);
    }
    if (!p->failed && p->s->is_open_ended && !has(p, net, "limit") && p->s->end_ms < LIMIT_MS)
        p->s->end_ms = LIMIT_MS;
    if (!p->failed && p->s->expect_count + p->s->command_count + p->s->user_count == 0)
        refuse(p, 1, 1, "no [[expect]], [[command]] or [[user]]: nothing could fail");
}

enum td_error scenario_parse(struct scenario *out, struct node_toml_error *error,
                             struct td_bytes text_in)
{
    struct node_toml toml;
    struct td_arena arena;
    void *memory = malloc(NODE_TOML_ARENA_BYTES);
    memset(out, 0, sizeof *out);
    memset(error, 0, sizeof *error);
    if (memory == NULL)
        return TD_E_NOMEM;
    td_arena_init(&arena, memory, NODE_TOML_ARENA_BYTES);
    enum td_error err = node_toml_parse(&toml, error, &arena, text_in);
    struct parse p = {.toml = &toml, .error = error, .s = out};
    if (err == TD_OK)
        tables(&p);
    free(memory);
    return err == TD_OK && p.failed ? TD_E_MALFORMED : err;
}
