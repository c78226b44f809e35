#define _POSIX_C_SOURCE 200809L
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "testnet/virtual/swarm/draft.h"
#include "testnet/virtual/swarm/generate_internal.h"

#define SHORT_EPOCH 64u
#define SINGLE_EPOCHS 3u /* whose ends a lone sequencer reaches under its load */
#define EPOCH_SYNCS 24u  /* about so many hand the chain over */
#define STAKE_MAX 5u
#define VARIATIONS 2u
#define VARIATION_BITS 15u
#define SLOTS 128u /* of the span, at one of which a variation strikes */
#define ANY_NODE 7u
#define SALTS 31u        /* and 0 for no variation */
#define RAISE_SYNCS 256u /* about so many does a node make until a batch has the new version */

const char *hunt_mode_name(enum hunt_mode mode)
{
    static const char *const NAMES[HUNT_MODES] = {"plain",     "single",     "validium", "volition",
                                                  "encrypted", "chains",     "log",      "prune",
                                                  "join",      "activation", "standby",  "old"};
    return NAMES[mode];
}

bool hunt_mode_takes(enum hunt_mode mode, uint32_t validators)
{
    /* The later ones name their nodes. */
    return validators == 0 ||
           (mode != HUNT_SINGLE && (validators == VALIDATORS || mode < HUNT_PRUNE));
}

bool gen_can_spare(const struct generator *g, uint32_t set)
{
    uint32_t part = 0, all = 0;
    for (uint32_t i = 0; i < g->validators; i++) {
        part += (set >> i & 1u) * g->stakes[i];
        all += ((set | ~g->leavers) >> i & 1u) * g->stakes[i];
    }
    return 3u * part < all;
}

uint32_t gen_one_of(struct generator *g, uint32_t set)
{
    TD_ASSERT(set != 0);
    for (uint32_t skips = below(g, (uint32_t)__builtin_popcount(set)); skips > 0; skips--)
        set &= set - 1u;
    return set & -set;
}

/* ---- the network and its users */

/* Writes lines of [network], but for those whose keys the team has. */
static void write_keys(struct generator *g, const char *lines)
{
    char key[NODE_TOML_NAME_MAX], value[DRAFT_VALUE_BYTES];
    for (size_t len; (len = strcspn(lines, "\n")) > 0; lines += len + 1u) {
        (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(lines, " "), lines);
        if (g->recipe->team == NULL || !draft_get(value, g->recipe->team->network, key))
            fprintf(g->out, "%.*s\n", (int)len, lines);
    }
}

static void add_service(struct generator *g, const char *name)
{
    g->services[g->service_count++] = name;
}

static void choose_validators(struct generator *g)
{
    const enum hunt_mode mode = g->recipe->mode;
    const uint32_t given = g->recipe->team != NULL ? g->recipe->team->validators : 0;
    const bool is_large =
        below(g, 4) == 0 && hunt_mode_takes(mode, HUNT_VALIDATORS_MAX) && g->recipe->faults > 0;
    g->validators = mode == HUNT_SINGLE ? 1u
                    : given != 0        ? given
                    : is_large ? VALIDATORS + 1u + below(g, HUNT_VALIDATORS_MAX - VALIDATORS)
                               : VALIDATORS;
    g->nodes = g->validators + (mode == HUNT_SINGLE || mode == HUNT_JOIN || mode == HUNT_PRUNE ||
                                mode == HUNT_STANDBY);
    for (uint32_t i = 0; i < g->validators; i++) /* a newcomer may have a tenth of the stake */
        g->stakes[i] = mode == HUNT_JOIN            ? 3u
                       : g->validators > VALIDATORS ? 1u + below(g, STAKE_MAX)
                                                    : 1u;
    /* No quorum forms without that one, so nobody covers up what it loses. */
    if (mode == HUNT_STANDBY)
        g->stakes[3] = 2;
    else if (g->validators == VALIDATORS && mode != HUNT_JOIN && below(g, 3) == 0)
        g->stakes[0] = 2;
}

/* Returns the nodes that the team asks, or all if it has liars of its own. */
static uint32_t trusted_by(const struct hunt_team *team)
{
    const struct scenario *s = team != NULL ? team->parsed : NULL;
    uint64_t set = 0;
    for (uint32_t i = 0; s != NULL && i < s->command_count; i++)
        set |= s->commands[i].line <= team->lines ? 1u << s->commands[i].node : 0;
    for (uint32_t i = 0; s != NULL && i < s->user_count; i++)
        set |= s->users[i].line <= team->lines ? s->users[i].nodes : 0;
    for (uint32_t i = 0; s != NULL && i < s->fault_count; i++)
        set |= s->faults[i].fault.kind == TESTNET_FAULT_BYZ ? UINT32_MAX : 0;
    /* A user's default is all nodes, of a network that may be larger than the one it was read in.
     */
    return s != NULL && set == (1u << (s->nodes + s->spares + s->followers)) - 1u ? UINT32_MAX
                                                                                  : (uint32_t)set;
}

static bool acts(const struct hunt_team *team)
{
    const struct scenario *s = team != NULL ? team->parsed : NULL;
    bool does = s != NULL && s->fault_count > 0 && s->faults[0].line <= team->lines;
    for (uint32_t i = 0; s != NULL && i < s->command_count; i++)
        does |= s->commands[i].phase == SCENARIO_TIMELINE;
    return does;
}

/* Users and commands ask n0 by default, and a signer or another release cannot be made to lie. */
static void choose_liars(struct generator *g, bool has_signer)
{
    uint32_t rest = ((1u << g->validators) - 2u) & ~g->old_nodes & ~((uint32_t)has_signer << 3) &
                    ~trusted_by(g->recipe->team);
    if (g->recipe->faults == 0 || rest == 0)
        return;
    if (g->validators > VALIDATORS && g->epoch != 0 && below(g, 2) == 0)
        rest &= ~(g->leavers = gen_one_of(g, rest));
    /* Activation needs the consent of three. */
    if (g->recipe->mode == HUNT_ACTIVATION || below(g, 2) != 0)
        return;
    for (uint32_t node; rest != 0; rest &= ~node)
        if (gen_can_spare(g, g->liars | (node = gen_one_of(g, rest))))
            g->liars |= node;
}

static void write_validators(struct generator *g)
{
    char line[32];
    (void)snprintf(line, sizeof line, "nodes = %" PRIu32 "\n", g->validators);
    write_keys(g, line);
    fputs("stake = \"", g->out);
    for (uint32_t i = 0; i < g->validators; i++)
        fprintf(g->out, "%" PRIu32 "%s", g->stakes[i], i + 1u < g->validators ? "," : "\"\n");
    fputs("interval = \"1s\"\nbatch = 30\n", g->out);
}

static void write_folder(struct generator *g)
{
    json_t *folder = json_string(g->recipe->team != NULL ? g->recipe->team->folder : "/");
    fputs("folder = ", g->out);
    (void)json_dumpf(folder, g->out, JSON_ENCODE_ANY); /* TOML reads its strings alike */
    fputc('\n', g->out);
    json_decref(folder);
}

static void write_mode(struct generator *g)
{
    const enum hunt_mode mode = g->recipe->mode;
    if (mode == HUNT_OLD || mode == HUNT_ACTIVATION)
        fputs("protocol = 3\n", g->out);
    if (mode == HUNT_VALIDIUM || mode == HUNT_VOLITION) {
        fprintf(g->out, "data = \"%s\"\n", hunt_mode_name(mode));
        add_service(g, "da0");
        add_service(g, "da1");
    }
    if (mode == HUNT_CHAINS) {
        g->second_nodes = below(g, 3) == 0 ? VALIDATORS : 1u;
        fprintf(g->out, "chains = 2\n%s\n",
                g->second_nodes == 1 ? "second_profile = \"single\"" : "second_nodes = 4");
        add_service(g, "relay");
    }
    if (g->nodes > g->validators)
        fputs(mode == HUNT_JOIN ? "spares = 1\n" : "followers = 1\n", g->out);
    if (mode == HUNT_LOG)
        fputs("\n[[node]]\noptions = [\"storage.form=log\"]\n", g->out);
    if (mode == HUNT_PRUNE)
        fputs("\n[[node]]\noptions = [\"storage.snapshot_blocks=16\"]\n"
              "\n[[node]]\nnodes = \"n1,n2,n3,n4\"\noptions = [\"storage.prune=32\"]\n",
              g->out);
    if (g->old_nodes != 0) {
        fprintf(g->out, "\n[[node]]\nprogram = '%s'\n", g->recipe->old);
        gen_set(g, "nodes", g->old_nodes);
    }
}

static void write_network(struct generator *g)
{
    const struct hunt_team *team = g->recipe->team;
    const enum hunt_mode mode = g->recipe->mode;
    if (team !=
        NULL) /* first, so that its commands have the same lines and accounts in each seed */
        fprintf(g->out, "%s\n%s\n", team->tables, team->network);
    else
        fputs("[network]\n", g->out);
    write_folder(g);
    write_keys(g, "prover = \"mock\"\nfiller = true\nrestart = true\nsettle = \"90s\"\n");
    add_service(g, "fill");
    g->epoch = below(g, 4) != 0 || mode == HUNT_ENCRYPTED ? SHORT_EPOCH : 0;
    if (g->epoch != 0)
        fprintf(g->out, "epoch = %" PRIu32 "\n", g->epoch);
    choose_validators(g);
    if (mode == HUNT_SINGLE)
        write_keys(g, "profile = \"single\"\nload = 2\n");
    else
        write_validators(g);
    if (mode == HUNT_OLD)
        g->old_nodes = 1u << 2 | 1u << 3;
    if (mode == HUNT_ACTIVATION && g->recipe->old[0] != '\0')
        g->old_nodes = 1u << 3;
    const bool has_signer =
        mode == HUNT_STANDBY ||
        (mode != HUNT_SINGLE && g->old_nodes == 0 &&
         (below(g, 2) == 0 || (team != NULL && strstr(team->tables, "signer3") != NULL)));
    if (has_signer) {
        fputs("signers = \"n3\"\n", g->out);
        add_service(g, "signer3");
    }
    choose_liars(g, has_signer);
    gen_choose_stake(g);
    write_mode(g);
}

static void write_user(struct generator *g, enum scenario_activity does, bool is_on_second)
{
    fprintf(g->out, "\n[[user]]\ndoes = \"%s\"\nfor = \"%" PRIu32 "s\"\n%s",
            scenario_activity_name(does), g->recipe->seconds, is_on_second ? "chain = 2\n" : "");
    if (g->liars != 0 && !is_on_second)
        gen_set(g, "nodes", all_nodes(g) & ~g->liars);
    if (does > SCENARIO_PAYS_ENCRYPTED)
        g->movers[g->mover_count++] = scenario_activity_name(does);
}

static void write_users(struct generator *g)
{
    const enum hunt_mode mode = g->recipe->mode;
    write_user(g, mode == HUNT_ENCRYPTED ? SCENARIO_PAYS_ENCRYPTED : SCENARIO_PAYS, false);
    write_user(g, SCENARIO_DEPOSITS, false);
    write_user(g, SCENARIO_WITHDRAWS, false);
    write_user(g, SCENARIO_WITHDRAWS_FAST, false);
    if (mode == HUNT_CHAINS) {
        write_user(g, SCENARIO_TRANSFERS, false);
        write_user(g, SCENARIO_PAYS, true);
    }
    if (mode == HUNT_VOLITION)
        write_user(g, SCENARIO_USES_VOLITION, false);
}

/* ---- what makes a mode's special code run */

/* A crash among an epoch's last blocks, where certificates hand the chain over.  Mostly it takes
 * all nodes, each between two of its syncs, so that no survivor has what the others lose. */
static void write_epoch_fault(struct generator *g, uint32_t last_block)
{
    if (below(g, 4) == 0) {
        gen_crash(g, 0, 3000);
    } else {
        gen_begin(g, "power", 0, 3000);
        gen_set(g, "nodes", all_nodes(g));
        gen_call(g, "sync", EPOCH_SYNCS);
    }
    fprintf(g->out, "after_block = %" PRIu32 "\n", last_block - 1u);
}

static void write_upgrade(struct generator *g, uint32_t node, uint32_t at_ms)
{
    fprintf(g->out, "\n[[fault]]\nat = \"%" PRIu32 "ms\"\nkind = \"upgrade\"\n", at_ms);
    gen_set(g, "nodes", 1u << node);
}

static void write_await_version(struct generator *g, uint32_t version, const char *at,
                                const char *then)
{
    fprintf(g->out,
            "\n[[command]]\nname = \"version-%" PRIu32
            "\"\nnode = \"n3\"\nat = \"%s\"\ntimeout = \"3m\"\n"
            "run = \"\"\"\nuntil tandem status --json | grep -q '\"protocol\": *{ *\"version\": "
            "*%" PRIu32 "'\n"
            "do sleep 1; done\n%s\"\"\"\n",
            version, at, version, then);
}

/* Three validators consent to protocol version 4 when they next start, the last by `at_ms`.  The
 * power fails while the chain changes over, and the fourth is updated only afterwards. */
static void write_activation(struct generator *g, uint32_t at_ms, uint32_t end_ms)
{
    write_await_version(
        g, 3, "setup",
        "cd $TANDEM_TESTNET && sed -i 's/^version = 3$/version = 4/' n[012]/tandem.toml\n"
        "sync n[012] n[012]/tandem.toml\n");
    write_await_version(g, 4, "end", "");
    for (uint32_t node = 0; node < VALIDATORS - 1u; node++)
        write_upgrade(g, node, node == 0 ? at_ms : below(g, at_ms + 1u));
    gen_begin(g, "power", at_ms + 1000u, 3u * LONGEST_MS);
    gen_nodes(g);
    gen_call(g, "sync", RAISE_SYNCS);
    write_upgrade(g, VALIDATORS - 1u, at_ms + below(g, end_ms - at_ms));
}

/* The follower n4 becomes a second node of n3's signer once the three have restarted.  Then n3 is
 * away for long enough that n4 must take over, since no quorum forms without their key. */
static void write_standby(struct generator *g, uint32_t ms)
{
    static const char SET_UP[] = {
#embed "testnet/virtual/swarm/standby.toml" suffix(, 0)
    };
    fprintf(g->out, "\n%s", SET_UP);
    const bool is_cut = below(g, 2) == 0;
    gen_begin(g, is_cut ? "partition" : "kill", ms / 8u + below(g, ms / 4u),
              ms / 4u + below(g, ms / 4u));
    fputs(is_cut ? "nodes = \"n3\"\nto = \"rest\"\n" : "nodes = \"n3\"\n", g->out);
    if (is_cut && below(g, 2) == 0)
        fputs("oneway = true\n", g->out);
}

static void write_set_change(struct generator *g, const char *what, uint32_t nodes)
{
    gen_begin(g, "validator", 0, 1000);
    fprintf(g->out, "what = \"%s\"\n", what);
    gen_set(g, "nodes", nodes);
}

static void write_mode_steps(struct generator *g)
{
    const uint32_t ms = g->recipe->seconds * 1000u;
    if (g->leavers != 0)
        write_set_change(g, "exit", g->leavers);
    gen_stake(g);
    if (g->recipe->mode == HUNT_JOIN && !g->has_pool) {
        write_set_change(g, "join", 1u << VALIDATORS);
    } else if (g->recipe->mode == HUNT_STANDBY) {
        write_standby(g, ms);
    } else if (g->recipe->mode == HUNT_PRUNE) { /* so long that it needs a snapshot */
        gen_begin(g, "stop", 0, ms * 3u / 5u);
        fputs("nodes = \"n4\"\n", g->out);
        /* Its peers may replace the snapshot that it was fetching. */
        gen_begin(g, "power", ms * 3u / 5u - 150u, 1000u + below(g, ms * 2u / 5u));
        fputs("nodes = \"n4\"\n", g->out);
        gen_call(g, "sync", EPOCH_SYNCS);
    } else if (g->recipe->mode == HUNT_OLD) {
        write_upgrade(g, 2, below(g, ms));
    } else if (g->recipe->mode == HUNT_ACTIVATION) {
        write_activation(g, below(g, ms / 2u), ms);
    }
}

/* ---- the whole */

/* The random faults begin within this time. */
static uint32_t span_of(const struct hunt_recipe *recipe)
{
    return recipe->seconds * 1000u - LONGEST_MS;
}

static void write_faults(struct generator *g)
{
    const struct hunt_recipe *recipe = g->recipe;
    const uint32_t span_ms = span_of(recipe);
    uint32_t written = 0;
    if (g->epoch != 0 && recipe->seconds > g->epoch) {
        write_epoch_fault(g, g->epoch);
        written++;
        for (uint32_t i = 2; i <= SINGLE_EPOCHS && recipe->mode == HUNT_SINGLE; i++)
            write_epoch_fault(g, i * g->epoch);
    }
    /* These come on top of the number that was asked for. */
    gen_ending(g, recipe->seconds * 1000u + LONGEST_MS);
    g->recurs = g->team_acts;
    gen_spells(g, span_ms);
    gen_client_faults(g, span_ms);
    /* Half of the faults follow another closely, and so meet a recovery or a start. */
    for (uint32_t at_ms = 0; written < recipe->faults;) {
        const uint32_t mean_ms = (span_ms - at_ms) / (recipe->faults - written + 1u);
        at_ms += below(g, 1u + (below(g, 2) == 0 ? mean_ms / 2u : mean_ms * 7u / 2u));
        at_ms = at_ms < span_ms ? at_ms : span_ms;
        written += gen_random_faults(g, at_ms, span_ms - at_ms, recipe->faults - written);
    }
    gen_rare_troubles(g, span_ms);
    gen_routine(g, span_ms);
}

static uint32_t variation_of(uint64_t seed, uint32_t index)
{
    return (uint32_t)(seed >> (32u + index * VARIATION_BITS)) % (1u << VARIATION_BITS);
}

uint64_t hunt_vary(const struct hunt_recipe *recipe, int64_t at_ms, uint32_t node, uint64_t chance)
{
    const int64_t span_ms = span_of(recipe);
    const uint32_t shift = 32u + (variation_of(recipe->seed, 0) != 0 ? VARIATION_BITS : 0);
    const uint64_t slot = at_ms >= 0 && at_ms < span_ms ? (uint64_t)(at_ms * SLOTS / span_ms)
                                                        : chance / SALTS % SLOTS;
    const uint64_t variation =
        (slot << 3 | (node < ANY_NODE ? node : ANY_NODE)) << 5 | (1u + chance % SALTS);
    return recipe->seed % (UINT64_C(1) << shift) | variation << shift;
}

/* One fault for that node, and what else comes. */
static void write_variation(struct generator *g, uint32_t variation)
{
    const uint32_t span_ms = span_of(g->recipe), node = variation >> 5 & ANY_NODE;
    td_rng_init(&g->rng, (g->recipe->seed & UINT32_MAX) << VARIATION_BITS | variation);
    const uint32_t at_ms = (variation >> 8) * (span_ms / SLOTS) + below(g, 2u * span_ms / SLOTS);
    const uint32_t later_ms = at_ms + below(g, LONGEST_MS / 2u);
    g->target = (struct target){
        node < g->nodes && node != ANY_NODE ? 1u << node : 1u + below(g, all_nodes(g)), NO_SERVICE};
    gen_aimed_fault(g, at_ms);
    if (later_ms < span_ms)
        (void)gen_random_faults(g, later_ms, span_ms - later_ms, 2);
}

char *hunt_generate(const struct hunt_recipe *recipe)
{
    char *text = NULL;
    size_t len;
    struct generator g = {.out = open_memstream(&text, &len),
                          .recipe = recipe,
                          .team_acts = acts(recipe->team),
                          .target.service = NO_SERVICE};
    TD_ASSERT(g.out != NULL);
    td_rng_init(&g.rng, recipe->seed & UINT32_MAX);
    write_network(&g);
    write_users(&g);
    write_mode_steps(&g);
    if (recipe->faults > 0)
        write_faults(&g);
    for (uint32_t i = 0; i < VARIATIONS; i++)
        if (variation_of(recipe->seed, i) != 0)
            write_variation(&g, variation_of(recipe->seed, i));
    (void)fclose(g.out);
    return text;
}

bool hunt_generate_file(const char *path, const struct hunt_recipe *recipe)
{
    FILE *out = fopen(path, "we");
    if (out == NULL)
        return false;
    char *text = hunt_generate(recipe);
    fputs(text, out);
    free(text);
    return fclose(out) == 0;
}
