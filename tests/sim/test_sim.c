/* The simulator's own tests.
 *
 * Goal: a run depends on its seed alone; the modes work; and the checker bites: every property is
 * fed one planted violation, and a run in which it stays silent fails.  Method: plain main, one
 * line per case, closing with "N passed, N failed, N skipped". */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sim/run.h"
#include "sim/sim.h"

#define QUICK_SEEDS 20u

static uint32_t passed, failed, skipped;

static void verdict(const char *name, bool ok)
{
    printf("%s %s\n", ok ? "ok    " : "FAILED", name);
    fflush(stdout);
    if (ok)
        passed++;
    else
        failed++;
}

static struct sim_config quick(uint64_t seed, int64_t minutes, uint64_t faults)
{
    return (struct sim_config){.seed = seed,
                               .nodes = 7,
                               .duration_ns = minutes * 60 * SIM_SEC,
                               .interval_ns = SIM_SEC,
                               .delta_ns = 250 * SIM_MS,
                               .faults = faults};
}

/* Run the command line with output discarded; returns its exit code. */
static int run_cli(const char *const *args)
{
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        char *argv[16];
        int argc = 0;
        argv[argc++] = (char *)(uintptr_t) "sim";
        for (; args[argc - 1] != NULL && argc < 15; argc++)
            argv[argc] = (char *)(uintptr_t)args[argc - 1];
        argv[argc] = NULL;
        if (freopen("/dev/null", "w", stdout) == NULL || freopen("/dev/null", "w", stderr) == NULL)
            _exit(99);
        int code = sim_main(argc, argv);
        fflush(NULL);
        _exit(code);
    }
    int status = 0;
    if (pid < 0 || waitpid(pid, &status, 0) != pid || !WIFEXITED(status))
        return -1;
    return WEXITSTATUS(status);
}

/* ---- runs */

static void test_seeds(void)
{
    static struct sim_outcome o;
    uint32_t clean = 0, moved = 0;
    for (uint64_t seed = 1; seed <= QUICK_SEEDS; seed++) {
        struct sim_config cfg = quick(seed, 2, SIM_FAULT_ALL);
        sim_run(&cfg, &o);
        if (o.violation.set)
            sim_report_violation(&o, "tandem sim", stdout);
        clean += o.violation.set ? 0 : 1;
        moved += o.blocks > 20 ? 1 : 0;
    }
    verdict("20 seeds of 2 minutes with all faults: no violation", clean == QUICK_SEEDS);
    verdict("... and every one of them finalizes blocks", moved == QUICK_SEEDS);
    bool injected = true;
    for (uint64_t seed = 1; seed <= 4u; seed++) {
        struct sim_config cfg =
            quick(seed, 1 + (int64_t)(seed % 2u),
                  SIM_FAULT_BIT(SIM_FAULT_PARTITION) | SIM_FAULT_BIT(SIM_FAULT_KILLALL));
        sim_run(&cfg, &o);
        injected = injected && !o.violation.set && o.stats.fault[SIM_FAULT_PARTITION] > 0 &&
                   o.stats.fault[SIM_FAULT_KILLALL] > 0 && o.worst_heal_ns > 0;
    }
    verdict("a short run injects each fault that it is given, and watches the recovery", injected);
}

/* Above 64 members a TC goes to the next leader alone, and a long delta stretches repetitions. */
static void test_large_set(void)
{
    static struct sim_outcome o;
    struct sim_config cfg = quick(1, 1, 0);
    cfg.nodes = BFT_LARGE_SET + 1u;
    cfg.interval_ns = 20 * SIM_SEC;
    sim_run(&cfg, &o);
    const uint64_t sent = o.stats.sent, blocks = o.blocks;
    cfg.delta_ns = 8 * SIM_SEC;
    sim_run(&cfg, &o);
    verdict("a large set with a long delta repeats less",
            !o.violation.set && o.blocks >= blocks && blocks > 0 && 3u * o.stats.sent < 2u * sent);
    cfg = quick(1, 2, SIM_FAULT_ALL);
    cfg.nodes = BFT_LARGE_SET + 1u;
    cfg.interval_ns = 4 * SIM_SEC;
    cfg.delta_ns = SIM_SEC;
    sim_run(&cfg, &o);
    verdict("a large set under all faults", !o.violation.set && o.blocks > 0);
}

/* Whether the report that `print` writes has `words`. */
static bool reports(void (*print)(const struct sim_outcome *, FILE *), const struct sim_outcome *o,
                    const char *words)
{
    char text[4096] = {0};
    FILE *f = fmemopen(text, sizeof text - 1u, "w");
    if (f == NULL)
        return false;
    print(o, f);
    fclose(f);
    return strstr(text, words) != NULL;
}

static void print_command(const struct sim_outcome *o, FILE *out)
{
    sim_report_command(&o->cfg, "tandem sim", out);
}

/* [P-5.2, P-5.4, P-9.4, P-9.7, P-11.2, P-13.5] */
static void test_rules(void)
{
    static struct sim_outcome o;
    struct sim_config cfg = quick(1, 5, SIM_FAULT_ALL);
    cfg.with_l1 = true;
    cfg.large_set = cfg.nodes;
    sim_run(&cfg, &o);
    bool ok = !o.violation.set;
    for (uint32_t i = 0; i < SIM_RULES; i++)
        ok = ok && (o.stats.rule[i] > 0) == (i < SIM_RULE_TC_TO_LEADER);
    verdict("a set at the threshold shortens and strips, and is not large", ok);

    cfg.large_set = 3;
    sim_run(&cfg, &o);
    ok = !o.violation.set && o.blocks > 40;
    for (uint32_t i = 0; i < SIM_RULES; i++)
        ok = ok && o.stats.rule[i] > 0;
    verdict("seven validators above a lowered threshold apply every rule", ok);

    o.stats.rule[SIM_RULE_TC_TO_LEADER] = 1234;
    verdict("both reports count the rules",
            reports(sim_report_text, &o, " 1234 TCs sent only to the next leader\n") &&
                reports(sim_report_json, &o, ",\"tcs_to_leader\":1234,"));
    verdict("the command that repeats a run names its threshold",
            reports(print_command, &o, " --large-set 3"));
}

static void test_swarm_thresholds(void)
{
    struct sim_config open = quick(1, 1, 0), fixed = open, sole = open;
    uint32_t drawn[BFT_LARGE_SET + 1u] = {0};
    bool ok = true;
    fixed.large_set = BFT_LARGE_SET;
    sole.nodes = 1;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        const struct sim_config cfg = sim_config_in_swarm(open, seed);
        drawn[sim_large_set(&cfg)]++;
        ok = ok && cfg.seed == seed && sim_config_in_swarm(sole, seed).large_set == 0 &&
             sim_config_in_swarm(fixed, seed).large_set == BFT_LARGE_SET;
    }
    for (uint32_t i = 1; i < BFT_LARGE_SET; i++)
        ok = ok && (drawn[i] > 0) == (i < open.nodes);
    verdict("a swarm lowers the threshold for about half of its seeds, unless it is given one",
            ok && drawn[BFT_LARGE_SET] > 70 && drawn[BFT_LARGE_SET] < 130);
}

static void test_genesis_version(void)
{
    static struct sim_outcome o;
    struct sim_config cfg = quick(1, 1, 0);
    sim_run(&cfg, &o);
    verdict("a run has the newest protocol version by default",
            !o.violation.set && o.blocks > 0 && o.version == BFT_VERSION_KNOWN);
    cfg = quick(2, 4, SIM_FAULT_BIT(SIM_FAULT_GARBAGE) | SIM_FAULT_BIT(SIM_FAULT_CRASH));
    cfg.version = BFT_VERSION_KNOWN - 1u;
    cfg.ready = SIM_NODES_MAX;
    sim_run(&cfg, &o);
    verdict("ready validators raise the version before the newest",
            !o.violation.set && o.stats.raises > 0 && o.version == BFT_VERSION_KNOWN);
}

/* [P-16] */
static void test_versions(void)
{
    static const struct {
        const char *name;
        uint64_t faults;
        uint32_t ready, version;
    } CASES[] = {
        {"2 of 7 ready, all faults: raises are proposed and lost, blocks go on", SIM_FAULT_ALL, 2,
         1},
        {"6 of 7 ready, crashes: version 2, and the seventh follows",
         SIM_FAULT_BIT(SIM_FAULT_CRASH) | SIM_FAULT_BIT(SIM_FAULT_KILLALL), 6, 2},
        {"all ready, all faults: version 2", SIM_FAULT_ALL, SIM_NODES_MAX, 2},
        {"all ready, leaders that change the version at will: version 2",
         SIM_FAULT_BIT(SIM_FAULT_GARBAGE) | SIM_FAULT_BIT(SIM_FAULT_EPOCHS), SIM_NODES_MAX, 2},
    };
    static struct sim_outcome o;
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        uint64_t raises = 0;
        bool ok = true;
        for (uint64_t seed = 1; seed <= 3; seed++) {
            struct sim_config cfg = quick(seed, 4, CASES[i].faults);
            cfg.ready = CASES[i].ready;
            sim_run(&cfg, &o);
            if (o.violation.set)
                sim_report_violation(&o, "tandem sim", stdout);
            ok = ok && !o.violation.set && o.version == CASES[i].version && o.blocks > 40;
            raises += o.stats.raises;
        }
        verdict(CASES[i].name, ok && raises > 0);
    }
}

static void test_replay(void)
{
    static struct sim_outcome a, b, c;
    struct sim_config cfg = quick(77, 2, SIM_FAULT_ALL), other = quick(78, 2, SIM_FAULT_ALL);
    sim_run(&cfg, &a);
    sim_run(&cfg, &b);
    sim_run(&other, &c);
    verdict("the same seed gives the same events and the same state",
            a.event_hash == b.event_hash && a.state_hash == b.state_hash &&
                a.stats.events == b.stats.events);
    verdict("another seed gives another run",
            a.event_hash != c.event_hash && a.state_hash != c.state_hash);
}

static void test_real_signatures(void)
{
    static struct sim_outcome o;
    struct sim_config cfg = quick(5, 1, SIM_FAULT_BIT(SIM_FAULT_GARBAGE));
    cfg.nodes = 4;
    cfg.duration_ns = 10 * SIM_SEC;
    cfg.real_signatures = true;
    sim_run(&cfg, &o);
    verdict("real secp256k1 signatures carry the protocol as tokens do",
            !o.violation.set && o.blocks >= 7);
}

static void test_cli(void)
{
    static const struct {
        const char *name;
        int want;
        const char *args[10];
    } CASES[] = {
        {"--help is a success", 0, {"--help"}},
        {"an unknown option is a usage error", 64, {"--sede", "1"}},
        {"a missing value is a usage error", 64, {"--seed"}},
        {"a number that is none is a usage error", 64, {"--nodes", "seven"}},
        {"more validators than the protocol has are refused", 64, {"--nodes", "257"}},
        {"an unknown fault is a usage error", 64, {"--faults", "loss,rain"}},
        {"an unknown protocol version is refused", 64, {"--protocol", "16"}},
        {"nobody can be ready beyond the newest version", 64, {"--protocol", "4", "--ready", "1"}},
        {"the threshold for large sets cannot be raised", 64, {"--large-set", "65"}},
        {"twins run above a lowered threshold",
         0,
         {"--twins", "--sample", "100", "--large-set", "3"}},
        {"the release binary refuses --planted", 64, {"--planted"}},
        {"a missing table is named", 66, {"--wan", "/nonexistent.csv", "--nodes", "6"}},
        {"--replay of one minute is identical", 0, {"--replay", "--minutes", "1"}},
        {"--expect notices another hash", 1, {"--expect", "1", "--minutes", "1"}},
        {"a swarm of four seeds on two processes",
         0,
         {"--swarm", "4", "-j", "2", "--minutes", "1"}},
        {"a sample of twins, and f + 1 twins fork", 0, {"--twins", "--sample", "300", "-j", "2"}},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        verdict(CASES[i].name, run_cli(CASES[i].args) == CASES[i].want);
}

static void test_skipping(void)
{
    static const char *const NAMES[] = {"nobody is skipped in slow rounds",
                                        "nobody is skipped while a third hide their blocks",
                                        "a node that hears nobody skips nobody"};
    const struct sim_config cfg = {.seed = 1,
                                   .nodes = 13,
                                   .duration_ns = 90 * SIM_SEC,
                                   .interval_ns = SIM_SEC,
                                   .delta_ns = 250 * SIM_MS};
    for (uint32_t kind = 0; kind < sizeof NAMES / sizeof NAMES[0]; kind++) {
        uint64_t blocks;
        const struct sim_violation v = sim_run_skipping(cfg, (enum sim_skipping)kind, &blocks);
        if (v.set)
            printf("    %s\n", v.text);
        verdict(NAMES[kind], !v.set && blocks > 20);
    }
}

static void test_wan(void)
{
    const char *const file = TD_VECTORS_DIR "/wan_six_regions.csv";
    const char *const table[] = {"--wan",     file, "--nodes",          "12", "--dead", "3",
                                 "--minutes", "1",  "--block-interval", "0",  NULL};
    FILE *f = fopen(file, "r");
    if (f == NULL) {
        printf("SKIP: %s is not there\n", file);
        skipped++;
        return;
    }
    fclose(f);
    verdict("WAN: 12 validators over six regions, 3 dead", run_cli(table) == 0);
}

/* ---- the checker: one planted violation each */

static struct sim_world *running(uint64_t faults)
{
    struct sim_config cfg = quick(3, 1, faults);
    struct sim_world *w = sim_world_new(&cfg);
    for (uint32_t i = 0; i < w->node_count; i++)
        sim_push(w, SIM_IT_BOOT, i, 0, 0);
    sim_world_run(w, 12 * SIM_SEC);
    return w;
}

/* The violation seen is of this property, and its text says this. */
static bool caught(const struct sim_world *w, const char *property, const char *words)
{
    const struct sim_violation *v = &w->violation;
    if (v->set && strcmp(v->property, property) == 0 && strstr(v->text, words) != NULL)
        return true;
    printf("    wanted %s (%s), got %s: %s\n", property, words, v->set ? v->property : "nothing",
           v->text);
    return false;
}

static void plant_agreement(struct sim_world *w)
{
    struct sim_node *n = &w->node[2];
    const struct sim_final *f = &w->chain.final[5];
    struct td_hash other = f->block->hash;
    other.b[0] ^= 1;
    n->disk.live.final_height = 4;
    sim_check_final(w, n, &f->block->header, &other, &f->state);
}

static void plant_state(struct sim_world *w)
{
    struct sim_node *n = &w->node[2];
    const struct sim_final *f = &w->chain.final[5];
    struct bft_chain_state state = f->state;
    state.batch_count++;
    n->disk.live.final_height = 4;
    sim_check_final(w, n, &f->block->header, &f->block->hash, &state);
}

static void plant_order(struct sim_world *w)
{
    struct sim_node *n = &w->node[2];
    const struct sim_final *f = &w->chain.final[5];
    n->disk.live.final_height = 3;
    sim_check_final(w, n, &f->block->header, &f->block->hash, &f->state);
}

/* A next final block that skips a version. */
static void plant_version(struct sim_world *w)
{
    const struct sim_final *f = &w->chain.final[w->chain.final_height];
    struct bft_header h = {.height = w->chain.final_height + 1u, .prev_hash = f->block->hash};
    bft_header_set_version(&h, BFT_VERSION_KNOWN + 2u);
    w->node[2].disk.live.final_height = w->chain.final_height;
    sim_check_final(w, &w->node[2], &h, &(struct td_hash){{9}}, &f->state);
}

static void plant_double_vote(struct sim_world *w)
{
    struct sim_node *n = &w->node[1];
    struct bft_signed m = {.kind = BFT_SIGNED_VOTE};
    m.u.vote = (struct bft_vote){.round = n->made.vote.round, .height = 3};
    m.u.vote.signer = n->view.signer;
    sim_check_made(w, n, &m, 0);
}

static void plant_two_sent(struct sim_world *w)
{
    struct sim_node *n = &w->node[1];
    struct bft_signed m = {.kind = BFT_SIGNED_VOTE};
    m.u.vote = (struct bft_vote){.round = 2, .height = 99};
    m.u.vote.signer = n->view.signer;
    sim_check_sent(w, n, &m);
}

static void plant_low_timeout(struct sim_world *w)
{
    struct sim_node *n = &w->node[1];
    struct bft_signed m = {.kind = BFT_SIGNED_TIMEOUT};
    m.u.timeout = (struct bft_timeout){.round = n->view.round, .lock_round = 1};
    m.u.timeout.signer = n->view.signer;
    sim_check_made(w, n, &m, 0);
}

static void plant_commit_after_timeout(struct sim_world *w)
{
    struct sim_node *n = &w->node[1];
    n->made.has[BFT_SIGNED_TIMEOUT - 1] = true;
    n->made.timeout.round = n->view.round + 5;
    struct bft_signed m = {.kind = BFT_SIGNED_COMMIT};
    m.u.commit = (struct bft_commit){.round = n->view.round + 3};
    m.u.commit.signer = n->view.signer;
    sim_check_made(w, n, &m, 0);
}

/* A vote for a real block, changed in one field, in a round not voted in yet. */
static struct bft_signed vote_for_changed(struct sim_world *w, struct sim_node *n,
                                          const struct sim_block *like, struct sim_block **made)
{
    struct bft_header h = like->header;
    struct td_hash hash;
    h.ts_ms += 1;
    bft_header_hash(&hash, &h);
    struct sim_block *b = sim_block_add(&w->chain, &h, &hash);
    b->has_cert = true;
    b->qc_round = like->qc_round;
    b->qc_hash = like->qc_hash;
    n->made = (struct sim_signs){0};
    struct bft_signed m = {.kind = BFT_SIGNED_VOTE};
    m.u.vote =
        (struct bft_vote){.epoch = h.epoch, .round = h.round, .height = h.height, .hash = hash};
    m.u.vote.signer = n->view.signer;
    *made = b;
    return m;
}

static void plant_vote(struct sim_world *w, uint32_t what)
{
    struct sim_node *n = &w->node[1];
    struct sim_block *b = NULL;
    struct bft_signed m = vote_for_changed(w, n, w->chain.final[8].block, &b);
    static const struct td_hash WRONG = {{7}};
    switch (what) {
    case 0:
        b->header.result_digest = WRONG;
        break;
    case 1:
        b->header.att_height = 0;
        b->header.height = m.u.vote.height = 13;
        b->header.result_digest = w->chain.final[10].digest;
        break;
    case 2:
        b->header.ts_ms = sim_wall_ms(w, n) + 60000;
        break;
    case 3:
        b->header.tx_count = 1;
        b->payload = NULL;
        break;
    case 4:
        b->qc_round -= 1;
        break;
    case 5:
        b->header.round = m.u.vote.round = b->header.round + 2;
        break;
    case 6:
        b->header.origin.number = 9;
        break;
    default:
        b->has_cert = false;
        break;
    }
    if (what == 1) { /* its parent must carry the height below */
        struct sim_block *p = sim_block_find(&w->chain, &b->header.parent);
        p->header.height = 12;
    }
    sim_check_made(w, n, &m, b->header.parent_round);
}

static void plant_unready_vote(struct sim_world *w)
{
    struct sim_block *b = NULL;
    struct bft_signed m = vote_for_changed(w, &w->node[1], w->chain.final[1].block, &b);
    bft_header_set_version(&b->header, BFT_VERSION_KNOWN + 1u);
    sim_check_made(w, &w->node[1], &m, 0);
}

static void plant_early_commit(struct sim_world *w)
{
    struct sim_node *n = &w->node[1];
    struct sim_block *b = NULL;
    vote_for_changed(w, n, w->chain.final[8].block, &b);
    struct bft_signed m = {.kind = BFT_SIGNED_COMMIT};
    m.u.commit = (struct bft_commit){.round = b->header.round, .hash = b->hash};
    m.u.commit.signer = n->view.signer;
    sim_check_made(w, n, &m, 0);
}

static void plant_attest(struct sim_world *w)
{
    struct sim_node *n = &w->node[1];
    struct bft_signed m = {.kind = BFT_SIGNED_ATTEST};
    m.u.attest.fields.height = 5;
    m.u.attest.signer = n->view.signer;
    sim_check_made(w, n, &m, 0);
}

/* The certificate everybody's votes for a final block make. */
static struct bft_qc qc_of(const struct sim_world *w, uint64_t height)
{
    const struct sim_block *b = w->chain.final[height].block;
    struct bft_qc qc = {.round = b->header.round, .height = height, .hash = b->hash};
    uint64_t content = sim_content_block(height, &qc.hash);
    for (uint32_t i = 0; i < w->chain.epoch[0].set.count; i++)
        if (sim_tally_has(w, BFT_SIGNED_VOTE, 0, qc.round, content, w->chain.epoch[0].key_of[i]))
            bft_bitmap_add(&qc.signers, i);
    return qc;
}

/* A real QC short of signers, or for another block. */
static void plant_cert(struct sim_world *w, bool light)
{
    struct bft_msg m = {.kind = BFT_MSG_CERTIFICATE};
    struct bft_qc qc = qc_of(w, 6);
    if (light)
        qc.signers.word[0] &= 7u;
    else
        qc.hash.b[1] ^= 1;
    m.u.certificate = (struct bft_certificate){.kind = BFT_CERTIFICATE_QC, .qc = &qc};
    sim_check_frame(w, &w->node[1], NULL, &m);
}

static void plant_two_chain(struct sim_world *w)
{
    struct bft_qc qc = qc_of(w, 6), child = qc_of(w, 8);
    struct bft_proof p = {.kind = BFT_PROOF_TWO_CHAIN,
                          .qc = &qc,
                          .qc_child = &child,
                          .tip = &w->chain.final[6].block->header,
                          .child = &w->chain.final[8].block->header};
    sim_check_proof(w, &w->node[1], &p);
}

static void plant_evidence(struct sim_world *w)
{
    struct bft_evidence e = {.kind = BFT_EVIDENCE_TWO_VOTES};
    e.a.kind = e.b.kind = BFT_SIGNED_VOTE;
    e.a.u.vote.signer = e.b.u.vote.signer = w->node[3].view.signer;
    sim_check_evidence(w, &w->node[1], &e);
}

static void plant_canary(struct sim_world *w)
{
    struct bft_view before = w->node[1].view;
    w->node[1].region[w->region_bytes - 1] ^= 1;
    sim_check_step(w, &w->node[1], &before);
}

static void plant_headers(struct sim_world *w)
{
    struct bft_view before = w->node[1].view;
    w->node[1].view.tree_nodes = TD_UNFINAL_HEADERS_MAX + 1;
    sim_check_step(w, &w->node[1], &before);
}

static void plant_back(struct sim_world *w)
{
    struct bft_view before = w->node[1].view;
    before.round++;
    sim_check_step(w, &w->node[1], &before);
}

static void plant_stuck(struct sim_world *w)
{
    for (uint32_t i = 0; i < w->node_count * w->node_count; i++)
        w->link[i].cut = true;
    sim_liveness_begin(w, 60 * SIM_SEC);
    sim_world_run(w, w->now_ns + 40 * SIM_SEC);
}

static void plant_straggler(struct sim_world *w)
{
    for (uint32_t i = 0; i < w->node_count; i++)
        sim_link_at(w, i, 4)->cut = sim_link_at(w, 4, i)->cut = true;
    sim_liveness_begin(w, 60 * SIM_SEC);
    sim_world_run(w, w->now_ns + 50 * SIM_SEC);
}

/* Node 1 believes that node 2 has this round's QC, or is in the next round, and sends it Status. */
static void plant_omission(struct sim_world *w, bool of_qc)
{
    const struct bft_qc qc = {.round = w->node[2].view.round};
    const struct bft_slot lock = bft_qc_slot(&qc), next = {0, qc.round + 1u};
    struct bft_status s = {.round = next.round,
                           .high_qc = of_qc ? &qc : NULL,
                           .entry = {.kind = BFT_ENTRY_QC, .qc = &qc}};
    sim_link_at(w, 1, 2)->shown = (struct bft_wire_peer){.slot = next, .lock = lock};
    sim_wire_status_shorten(w, &w->node[1], 2, &s);
}

static void plant_omitted_qc(struct sim_world *w)
{
    plant_omission(w, true);
}

static void plant_omitted_entry(struct sim_world *w)
{
    plant_omission(w, false);
}

static void plant_one(struct sim_world *w, uint32_t which)
{
    if (which < 8)
        plant_vote(w, which);
    else if (which == 8)
        plant_cert(w, true);
    else if (which == 9)
        plant_cert(w, false);
    else if (which == 10)
        sim_check_refusal(w, &w->node[1], 2, BFT_MSG_VOTE, BFT_BAD_SIGNATURE);
    else if (which == 11)
        sim_check_halt(w, &w->node[1], BFT_HALT_TWO_QCS);
    else {
        w->node[1].acked_height = 10;
        sim_check_restart(w, &w->node[1], 9);
    }
}

static void test_checker(void)
{
    static const struct {
        const char *name;
        const char *property;
        const char *words;
        void (*plant)(struct sim_world *w);
        uint32_t which; /* of plant_one, when plant is NULL */
    } CASES[] = {
        {"two final blocks at a height", "agreement", "two final blocks", plant_agreement, 0},
        {"another chain state at a height", "agreement", "another chain state", plant_state, 0},
        {"a height skipped", "finality order", "right after height", plant_order, 0},
        {"a final block that skips a version", "version", "after version", plant_version, 0},
        {"a vote for a raise without readiness", "vote rule", "not ready", plant_unready_vote, 0},
        {"two votes in a round", "signatures", "votes a second time", plant_double_vote, 0},
        {"two votes sent for a round", "signatures", "two different votes", plant_two_sent, 0},
        {"a timeout below the lock", "signatures", "times out below", plant_low_timeout, 0},
        {"a commit vote after a timeout", "signatures", "commit vote in a round it has timed out",
         plant_commit_after_timeout, 0},
        {"a vote for a wrong result digest", "vote rule", "another execution result", NULL, 0},
        {"a vote outside the attestation window", "vote rule", "attestation window", NULL, 1},
        {"a vote for a block from the future", "vote rule", "from the future", NULL, 2},
        {"a vote without the payload", "vote rule", "payload", NULL, 3},
        {"a vote for a certificate of another round", "vote rule", "certificate is not its parent",
         NULL, 4},
        {"a vote for an unjustified round", "vote rule", "do not allow in that round", NULL, 5},
        {"a vote for an invented L1 origin", "vote rule", "L1 origin", NULL, 6},
        {"a vote for a block nobody proposed", "vote rule", "nobody proposed", NULL, 7},
        {"a commit vote without a quorum of votes", "vote rule", "without a quorum",
         plant_early_commit, 0},
        {"an attestation of other roots", "equal roots", "other results", plant_attest, 0},
        {"a certificate short of a quorum", "certificates", "weighs", NULL, 8},
        {"a certificate nobody signed", "certificates", "never signed", NULL, 9},
        {"a two-chain with a gap", "certificates", "two-chain", plant_two_chain, 0},
        {"evidence against an honest signer", "evidence", "honest signer", plant_evidence, 0},
        {"an honest message judged bad", "refusal", "bad-signature", NULL, 10},
        {"a QC left out for a peer without it", "omission", "the QC of", plant_omitted_qc, 0},
        {"an entry left out for a peer that is behind", "omission", "the entry into",
         plant_omitted_entry, 0},
        {"an honest node that stops", "halt", "stops for good", NULL, 11},
        {"an acknowledged block lost", "durability", "comes back", NULL, 12},
        {"a write behind the region", "bounds", "behind its region", plant_canary, 0},
        {"too many headers", "bounds", "headers", plant_headers, 0},
        {"a round that goes back", "monotony", "goes back", plant_back, 0},
        {"no block after healing", "liveness", "no block", plant_stuck, 0},
        {"a node that never catches up", "liveness", "long ago", plant_straggler, 0},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        char name[96];
        struct sim_world *w = running(0);
        bool clean = !w->violation.set && w->chain.final_height > 8;
        if (CASES[i].plant != NULL)
            CASES[i].plant(w);
        else
            plant_one(w, CASES[i].which);
        snprintf(name, sizeof name, "checker: %s", CASES[i].name);
        verdict(name, clean && caught(w, CASES[i].property, CASES[i].words));
        sim_world_free(w);
    }
}

static void test_overload(void)
{
    struct sim_overload r;
    sim_run_overloaded(&(struct sim_config){.seed = 1,
                                            .nodes = 4,
                                            .duration_ns = SIM_DAY,
                                            .interval_ns = SIM_OVERLOAD_INTERVAL_NS,
                                            .delta_ns = 250 * SIM_MS},
                       &r);
    verdict("overload: the backlog reaches its bound, and stays under ten hours",
            !r.violation.set && r.backlog_s > 6u * 3600 && r.timeouts > 0);
}

/* A vote waits for the parent's payload, which shows whether envelopes are due. */
static void test_old_parent(void)
{
    struct sim_world *w = running(0);
    struct sim_node *n = &w->node[1];
    const struct sim_payload *missing = sim_payload_new(&w->chain, &w->net_rng, 2, 1);
    const struct td_hash parent_hash = {{1}}, child_hash = {{2}};
    const struct bft_header old = {.round = 1,
                                   .height = w->chain.final_height + 1u,
                                   .tx_count = 1,
                                   .payload_root = missing->root};
    const struct bft_header current = {
        .round = n->view.round, .height = old.height + 1u, .prev_hash = parent_hash};
    const struct sim_block *parent = sim_block_add(&w->chain, &old, &parent_hash);
    (void)w->may_vote(w, n, sim_block_add(&w->chain, &current, &child_hash));
    sim_envelopes_poll(w, n);
    sim_fetch_payloads(w, n);
    bool asks = false;
    for (uint32_t i = 0; i < n->waiting_count; i++)
        asks = asks || n->waiting[i] == parent;
    verdict("a voter fetches the payload of a parent that is many rounds old",
            asks && n->view.round > old.round + 8u);
    sim_world_free(w);
}

static void envelopes(void)
{
    static struct sim_outcome out;
    struct sim_config cfg = quick(1, 5, SIM_FAULT_ALL);
    sim_run(&cfg, &out);
    verdict("an ordinary world opens envelopes", !out.violation.set && out.stats.opened > 0);
    cfg = sim_config_hostile(cfg, SIM_ENVELOPES_SIEGE);
    sim_run(&cfg, &out);
    verdict("corrupt shares and 32 faulty leaders in a row cause no lapse",
            !out.violation.set && out.stats.opened > 0);

    cfg.envelopes = SIM_ENVELOPES_MUTE;
    struct sim_world *w = sim_world_new(&cfg);
    uint32_t held = 0;
    sim_world_boot(w);
    sim_world_run(w, cfg.duration_ns);
    for (uint64_t h = 2; h <= w->chain.final_height; h++) {
        const struct sim_final *f = &w->chain.final[h];
        const uint64_t span_ms = f->block->header.ts_ms - f[-1].state.batch_ts;
        held += span_ms / 1000u == 21600u && f->final_ns - f[-1].final_ns > BFT_LAPSE_NS;
    }
    verdict("without shares blocks go on, also with an old origin and held timestamps",
            !w->violation.set && w->stats.lapses > 2 && held == 1);
    sim_world_free(w);
}

int main(void)
{
    envelopes();
    test_old_parent();
    test_checker();
    test_cli();
    test_genesis_version();
    test_versions();
    test_replay();
    test_real_signatures();
    test_skipping();
    test_wan();
    test_overload();
    test_large_set();
    test_rules();
    test_swarm_thresholds();
    test_seeds();
    printf("%u passed, %u failed, %u skipped\n", passed, failed, skipped);
    return failed == 0 ? 0 : 1;
}
