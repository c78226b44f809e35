#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "testnet/runner/scenario_run.h"

/* Heights asked for at once, so that an answer stays small. */
#define BATCH TESTNET_BATCH_BLOCKS_MAX
/* The table begins with the checks that every run has. */
#define FIRST_CHECKS 6u
#define PROCESSES 4u

struct compared {
    struct td_hash hash, state;
    bool block, cert;
    bool pruned;    /* the node says that it no longer has the block */
    bool cert_fits; /* it certifies that block and that state */
};

struct scenario_check *scenario_add_check(struct scenario_run *r)
{
    TD_ASSERT(r->check_count < SCENARIO_CHECKS);
    return &r->checks[r->check_count++];
}

bool scenario_result(struct scenario_check *c, const char *name, bool good, const char *format, ...)
{
    va_list args;
    c->name = name;
    c->good = good;
    c->is_skipped = false;
    va_start(args, format);
    vsnprintf(c->text, sizeof c->text, format, args);
    va_end(args);
    return good;
}

void scenario_examined(struct scenario_check *c, uint64_t count)
{
    c->is_skipped = c->good && count == 0;
}

void scenario_check_merge(struct scenario_check *c, const struct scenario_check *second)
{
    const struct scenario_check first = *c;
    if (!first.good || second->is_skipped)
        return;
    const bool has_both = second->good && !first.is_skipped;
    scenario_result(c, first.name, second->good, "%.150s%schain 2: %.150s",
                    has_both ? first.text : "", has_both ? "; " : "", second->text);
}

/* ---- all nodes' chains */

static bool hash_member(struct td_hash *out, const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL &&
           td_hex_decode_fixed(out->b, sizeof out->b, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK;
}

/* blocks `from` .. `from + count - 1` of a node with their certificates. */
static bool fetch(struct scenario_run *r, uint32_t node, uint64_t from, uint32_t count,
                  struct compared out[BATCH])
{
    char text[BATCH * 256u];
    json_t *answers[2u * BATCH];
    size_t len = 0;
    text[len++] = '[';
    for (uint32_t i = 0; i < 2u * count; i++) {
        bool block = i % 2u == 0;
        int n = snprintf(text + len, sizeof text - len,
                         "%s{\"jsonrpc\":\"2.0\",\"id\":%" PRIu32
                         ",\"method\":\"%s\",\"params\":[\"0x%" PRIx64 "\"%s]}",
                         i == 0 ? "" : ",", i,
                         block ? "eth_getBlockByNumber" : "tandem_getQuorumCertificate",
                         from + i / 2u, block ? ",false" : "");
        TD_ASSERT(n > 0 && (size_t)n < sizeof text - len - 1u);
        len += (size_t)n;
    }
    text[len++] = ']';
    memset(out, 0, count * sizeof *out);
    json_t *root =
        testnet_rpc_batch(&r->nodes[node].rpc, td_bytes_of(text, len), answers, 2u * count);
    for (uint32_t i = 0; root != NULL && i < count; i++) {
        const json_t *block = json_object_get(answers[2u * i], "result");
        const json_t *cert = json_object_get(answers[2u * i + 1u], "result");
        struct td_hash hash, state;
        struct td_hash signed_hash, signed_state;
        out[i].block = hash_member(&out[i].hash, block, "hash") &&
                       hash_member(&out[i].state, block, "stateRoot");
        /* A block with an Ethereum header has elsewhere what its certificate names. */
        if (!hash_member(&signed_hash, block, "extraData") ||
            !hash_member(&signed_state, json_object_get(block, "tandem"), "stateCommitment")) {
            signed_hash = out[i].hash;
            signed_state = out[i].state;
        }
        const char *refusal = json_string_value(
            json_object_get(json_object_get(answers[2u * i], "error"), "message"));
        out[i].pruned = refusal != NULL && strstr(refusal, "pruned") != NULL;
        out[i].cert =
            hash_member(&hash, cert, "blockHash") && hash_member(&state, cert, "stateCommitment");
        out[i].cert_fits =
            out[i].cert && td_hash_eq(&hash, &signed_hash) && td_hash_eq(&state, &signed_state);
    }
    json_decref(root);
    return root != NULL;
}

/* A busy node that does not answer in time (scenario_watch.c) is no node without blocks. */
static void fetch_surely(struct scenario_run *r, uint32_t node, uint64_t from, uint32_t count,
                         struct compared out[BATCH])
{
    for (uint32_t tries = 0; tries < 10u; tries++)
        if (fetch(r, node, from, count, out))
            return;
    memset(out, 0, count * sizeof *out);
}

struct comparison {
    uint64_t blocks, certs, missing, other_block, other_state, other_cert, lost;
};

static void count_once(uint64_t *first, uint64_t height)
{
    if (*first == 0)
        *first = height;
}

static void compare_range(struct scenario_run *r, struct comparison *c, uint64_t from,
                          uint32_t count)
{
    struct compared one[BATCH], other[BATCH];
    uint32_t first = 0;
    while (!scenario_honest(r, first))
        first++; /* there is one, or there would be nothing to compare */
    fetch_surely(r, first, from, count, one);
    for (uint32_t node = first; node < testnet_count(&r->net); node++) {
        if (!scenario_honest(r, node))
            continue;
        fetch_surely(r, node, from, count, other);
        for (uint32_t i = 0; i < count; i++) {
            uint64_t h = from + i;
            if (one[i].pruned)
                one[i] = other[i];
            if (other[i].pruned)
                continue;
            if (!one[i].block || !other[i].block)
                count_once(&c->missing, h);
            else if (!td_hash_eq(&one[i].hash, &other[i].hash))
                count_once(&c->other_block, h);
            else if (!td_hash_eq(&one[i].state, &other[i].state))
                count_once(&c->other_state, h);
            if (other[i].cert && !other[i].cert_fits)
                count_once(&c->other_cert, h);
            c->certs += other[i].cert ? 1 : 0;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (one[i].pruned)
            continue;
        c->blocks++;
        if (!td_hash_is_zero(&r->seen[from + i]) &&
            (!one[i].block || !td_hash_eq(&r->seen[from + i], &one[i].hash)))
            c->lost++;
    }
}

/* Blocks that a node told of, and that are above what all of them have now. */
static uint64_t lost_above(const struct scenario_run *r, uint64_t height)
{
    uint64_t lost = 0;
    for (uint64_t h = height + 1u; h < SCENARIO_HEIGHTS_MAX; h++)
        lost += td_hash_is_zero(&r->seen[h]) ? 0 : 1;
    return lost;
}

/* "n3", "n1,n3". */
static void names(char out[64], uint64_t set)
{
    size_t len = 0;
    out[0] = '\0';
    for (uint32_t i = 0; i < SCENARIO_NODES_MAX; i++)
        if ((set >> i & 1u) != 0 && len + 5u < 64u)
            len += (size_t)snprintf(out + len, 64u - len, "%sn%" PRIu32, len > 0 ? "," : "", i);
}

static void check_evidence(struct scenario_run *r, struct scenario_check *c)
{
    uint64_t honest, liars, slots;
    char who[64];
    scenario_identify(r); /* some have become validators, or standbys */
    scenario_evidence(r, &honest, &liars);
    names(who, r->liars);
    if (!scenario_signed_once(r, c, &slots))
        return;
    if (honest > 0 || r->liars == 0)
        scenario_result(c, "no double vote", honest == 0,
                        "%" PRIu64 " proofs of one; %" PRIu64 " signed messages compared", honest,
                        slots);
    else
        scenario_result(c, "no double vote", true, "of honest nodes; %" PRIu64 " proofs against %s",
                        liars, who);
    scenario_examined(c, slots);
}

static void check_l1(struct scenario_run *r)
{
    const struct scenario_l1 *l = &r->l1;
    struct scenario_check *c = &r->checks[r->check_count];
    if (l->bad_state[0] != '\0')
        scenario_result(c++, "state on L1", false, "%s", l->bad_state);
    else
        scenario_result(c++, "state on L1", l->status.proven == 0 || l->compared > 0,
                        "%" PRIu64 " batches committed, %" PRIu64 " proven, %" PRIu64
                        " settled; equal to "
                        "a node's %" PRIu64 " times",
                        l->status.committed, l->status.proven, l->status.finalized, l->compared);
    scenario_examined(c - 1, l->compared);
    scenario_result(c++, "tags", l->bad_tag[0] == '\0', "%s",
                    l->bad_tag[0] == '\0' ? "never back, never ahead of L1" : l->bad_tag);
    uint64_t highest_tag = 0;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        highest_tag |= l->tags[i][0];
    scenario_examined(c - 1, highest_tag);
    r->check_count = (uint32_t)(c - r->checks);
}

/* A fault that names a file is meant to strike there. */
static bool has_missed(const struct scenario_run *r, uint32_t i)
{
    return r->s.faults[i].fault.trigger.file[0] != '\0' && !r->faults[i].has_hit;
}

static void check_faults(const struct scenario_run *r, struct scenario_check *c)
{
    uint32_t i = 0, idle = 0;
    for (; i < r->s.fault_count && r->faults[i].state != SCENARIO_WAITS &&
           !r->faults[i].cut_short && !has_missed(r, i);
         i++)
        idle += !r->faults[i].has_hit;
    const struct scenario_fault *f = &r->s.faults[i];
    if (i == r->s.fault_count && idle > 0)
        scenario_result(c, "faults", true,
                        "%" PRIu32 " happened, and %" PRIu32 " met nothing to strike", i - idle,
                        idle);
    else if (i == r->s.fault_count)
        scenario_result(c, "faults", true, "all %" PRIu32 " happened", i);
    else if (r->faults[i].cut_short)
        scenario_result(c, "faults", false, "line %" PRIu32 " did not reach its end on L1",
                        f->line);
    else if (r->faults[i].state == SCENARIO_WAITS)
        scenario_result(c, "faults", false, "line %" PRIu32 " still waits for %s", f->line,
                        scenario_is_open(r, &f->gate) ? scenario_event_name(f->on)
                                                      : "its block or batch");
    else
        scenario_result(c, "faults", false, "line %" PRIu32 " met no such call on %s", f->line,
                        f->fault.trigger.file);
    scenario_examined(c, i - idle);
}

static void check_ends(struct scenario_run *r)
{
    const struct scenario_daemons *d = &r->daemons;
    struct scenario_check *processes = &r->checks[PROCESSES];
    if (simk_is_inside()) /* in real time a busy prover would hold the end up */
        scenario_stop_daemons(r);
    if (d->bad_node[0] == '\0' && d->late > 0)
        scenario_result(processes, "processes", false,
                        "%" PRIu32 " did not end within %u s of SIGTERM", d->late,
                        TESTNET_STOP_MS / 1000u);
    else
        scenario_result(processes, "processes", d->bad_node[0] == '\0', "%s",
                        d->bad_node[0] == '\0' ? "none ended by itself" : d->bad_node);
    if (r->s.l1 || r->net.signers != 0)
        scenario_result(scenario_add_check(r), "services", d->bad_service[0] == '\0', "%s",
                        d->bad_service[0] == '\0' ? "none ended by itself" : d->bad_service);
    if (d->bad_code[0] != '\0')
        scenario_result(scenario_add_check(r), "exit codes", false, "%s", d->bad_code);
    if (scenario_main(r)->s.user_count == 0)
        return;
    scenario_check_alarms(r, scenario_add_check(r));
    if (r->stops_daemons)
        scenario_check_databases(r, scenario_add_check(r));
}

void scenario_check_commands(const struct scenario_run *r, struct scenario_check *c)
{
    uint64_t runs = 0;
    for (uint32_t i = 0; i < r->s.command_count; i++) {
        const struct scenario_command_state *st = &r->commands[i];
        runs += st->runs;
        if (st->failures == 0 || r->s.commands[i].may_fail)
            continue;
        scenario_result(c, "commands", false,
                        "%s failed in %" PRIu32 " of %" PRIu32 " runs, first with exit code %d",
                        r->s.commands[i].name, st->failures, st->runs, st->exit_code);
        return;
    }
    scenario_result(c, "commands", true, "no failure without an expectation");
    scenario_examined(c, runs);
}

static void check_chain(struct scenario_run *r)
{
    struct comparison c = {0};
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        if (scenario_honest(r, i) && r->nodes[i].height < least)
            least = r->nodes[i].height;
    if (least == UINT64_MAX)
        least = 0; /* none is honest: nothing is shown */
    if (least >= SCENARIO_HEIGHTS_MAX)
        least = SCENARIO_HEIGHTS_MAX - 1u;
    for (uint64_t h = 1; h <= least; h += BATCH)
        compare_range(r, &c, h, (uint32_t)(least + 1u - h < BATCH ? least + 1u - h : BATCH));
    uint64_t lost = c.lost + lost_above(r, r->highest < least ? least : r->highest);
    const uint64_t fork = r->contradiction != 0 ? r->contradiction : c.other_block;
    if (fork != 0 || c.missing != 0)
        scenario_result(&r->checks[0], "one chain", false, "%s %" PRIu64,
                        fork != 0 ? "differs at" : "a node lacks block",
                        fork != 0 ? fork : c.missing);
    else
        scenario_result(&r->checks[0], "one chain", c.blocks > 0, "%" PRIu64 " blocks on all nodes",
                        c.blocks);
    scenario_result(&r->checks[1], "state roots", c.other_state == 0,
                    c.other_state == 0 ? "equal" : "differ at %" PRIu64, c.other_state);
    scenario_examined(&r->checks[1], c.blocks * (testnet_count(&r->net) - 1u));
    scenario_result(&r->checks[2], "certificates", c.other_cert == 0 && c.certs > 0,
                    c.other_cert == 0 ? "%" PRIu64 " fit their blocks" : "wrong at %" PRIu64,
                    c.other_cert == 0 ? c.certs : c.other_cert);
    check_evidence(r, &r->checks[3]);
    scenario_result(&r->checks[5], "blocks lost", lost == 0 && r->recovered, "%" PRIu64 "%s", lost,
                    r->recovered ? "" : "; not all nodes came to the head again");
    scenario_check_durability(r, scenario_add_check(r));
    if (r->s.l1)
        check_l1(r);
    for (uint32_t i = 0; i < r->check_count; i++)
        if (!r->checks[i].good && i != PROCESSES)
            simk_mark_failure(0);
}

static void merge_second(struct scenario_run *r)
{
    for (uint32_t i = 0; i < r->second->check_count; i++) {
        const struct scenario_check *second = &r->second->checks[i];
        struct scenario_check *c = r->checks;
        while (c < r->checks + r->check_count && strcmp(c->name, second->name) != 0)
            c++;
        if (c == r->checks + r->check_count)
            scenario_result(scenario_add_check(r), second->name, true, "%s", "");
        scenario_check_merge(c, second);
    }
}

void scenario_check(struct scenario_run *r)
{
    for (struct scenario_run *chain = r; chain != NULL; chain = chain->second)
        chain->check_count = FIRST_CHECKS;
    if (r->s.user_count > 0) /* first, since the chain goes on meanwhile */
        scenario_check_users(r);
    for (struct scenario_run *chain = r; chain != NULL; chain = chain->second)
        check_chain(chain);
    scenario_try_forbidden(r);
    for (struct scenario_run *chain = r; chain != NULL; chain = chain->second)
        check_ends(chain);
    if (r->second != NULL)
        merge_second(r);
    if (r->s.is_open_ended || (simk_is_inside() && r->s.fault_count > 0))
        check_faults(r, scenario_add_check(r));
    if (r->s.command_count > 0)
        scenario_check_commands(r, scenario_add_check(r));
}
