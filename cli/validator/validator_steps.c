/* Joining in two steps.  Only a member can register an envelope key, and an epoch in which over a
 * tenth of the stake has none offers no encryption [P-20].  So a newcomer joins with what fits
 * into that tenth, and adds the rest once its key is registered. */
#define _POSIX_C_SOURCE 200809L
#include <string.h>
#include <unistd.h>

#include "cli/monitor/ask.h"
#include "cli/validator/validator_internal.h"
#include "common/exit_codes.h"
#include "node/ops/ops.h"

#define POLL_S 2u
/* Five minutes without a new block or an answer: the chain may need the rest of the stake. */
#define IDLE_POLLS_MAX (300u / POLL_S)
/* Half a minute without a new block, while the node says that it is behind. */
#define STUCK_POLLS_MAX (30u / POLL_S)
/* One until a set can be sealed, two until it signs, one for a turn to lead, and as many again for
 * a newcomer who came first. */
#define EPOCHS_MAX 8u

struct key_status {
    bool known, offered, needs_key;
    uint64_t keyed_stake, epoch, final;
};

static uint64_t number(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static bool poll_status(struct node_ask *node, struct key_status *out)
{
    json_t *status = node_ask_status(node);
    const json_t *envelopes = json_object_get(status, "envelopes");
    const json_t *keyed = json_object_get(envelopes, "keyed_stake"); /* an older node has none */
    const char *key = json_string_value(json_object_get(envelopes, "key"));
    const char *state = json_string_value(json_object_get(envelopes, "state"));
    const bool is_behind =
        json_is_true(json_object_get(status, "syncing")) ||
        (state != NULL && strcmp(state, node_offer_text(NODE_OFFER_UNKNOWN)) == 0);
    if (status != NULL)
        *out = (struct key_status){
            .known = !is_behind,
            .offered = json_is_true(json_object_get(envelopes, "offered")),
            .needs_key = key != NULL && strcmp(key, "waiting") == 0,
            .keyed_stake = keyed != NULL ? (uint64_t)json_integer_value(keyed) : UINT64_MAX,
            .epoch = number(status, "epoch"),
            .final = number(status, "final")};
    json_decref(status);
    return status != NULL;
}

/* The stake in wei that a key may have without an envelope key.  With weight w of its own, the
 * others' stake without keys must satisfy 10 (keyless + w) <= others + w. */
static struct td_wei room(const struct validator_command *v, uint64_t others, uint64_t keyed)
{
    const uint64_t keyless = others > keyed ? others - keyed : 0;
    const uint64_t weight = keyless > others / 10u ? 0 : (others - 10u * keyless) / 9u;
    struct td_wei stake;
    return td_wei_mul_u64(&stake, &v->stakes.unit, weight, 0) == TD_OK ? stake : td_wei_of_u64(0);
}

static bool is_active(const struct validator_command *v)
{
    return v->own.state == NODE_STAKE_ACTIVE;
}

static struct td_wei room_now(const struct validator_command *v, uint64_t keyed)
{
    return room(v, v->stakes.active_weight - (is_active(v) ? v->own.weight : 0), keyed);
}

/* Less than a unit has no weight. */
static bool fits(const struct validator_command *v, struct td_wei total, struct td_wei space)
{
    return td_wei_add(&space, &space, &v->stakes.unit) != TD_OK || td_wei_cmp(&total, &space) < 0;
}

static int in_one_step(struct validator_command *v, const char *why)
{
    node_cli_warn(&v->l1.prover.cli, v->l1.prover.err,
                  "encrypted transactions, if the chain offers them, may stop for an epoch: %s",
                  why);
    return NODE_EXIT_OK;
}

static int first_step(struct validator_command *v, const char **refusal, struct td_wei stake,
                      const struct td_addr *weaker)
{
    int code = validator_raise_stake(v, refusal, stake, weaker);
    if (code == NODE_EXIT_OK && *refusal == NULL)
        code = validator_seal(v);
    return code == NODE_EXIT_OK ? validator_check(v, validator_read(v)) : code;
}

static int await_key(struct validator_command *v, struct node_ask *node, struct key_status now,
                     struct td_wei total, const struct td_addr *weaker)
{
    const uint64_t last_epoch = now.epoch + EPOCHS_MAX;
    for (uint32_t idle = 0; now.needs_key && !fits(v, total, room_now(v, now.keyed_stake));) {
        const struct td_wei space = room_now(v, now.keyed_stake);
        const struct key_status before = now;
        const char *refusal = NULL;
        int code = NODE_EXIT_OK;
        if (!is_active(v) && !td_wei_is_zero(&space))
            code = first_step(v, &refusal, space, weaker);
        if (code != NODE_EXIT_OK)
            return code;
        if (refusal != NULL)
            return in_one_step(v, "the registry refuses a part of the stake");
        if (idle >= IDLE_POLLS_MAX || now.epoch > last_epoch)
            return in_one_step(v, "the node has not registered its envelope key");
        fflush(v->l1.prover.out);
        sleep(POLL_S);
        idle = poll_status(node, &now) && now.final > before.final ? 0 : idle + 1u;
        /* Nobody else may be sealing, and others may have joined or left. */
        if (now.epoch != before.epoch && validator_read(v) == TD_OK && is_active(v) &&
            v->own.first_set == NODE_STAKE_NEVER)
            (void)validator_seal(v);
        if (now.epoch != before.epoch &&
            (code = validator_check(v, validator_read(v))) != NODE_EXIT_OK)
            return code;
    }
    return validator_check(v, validator_read(v));
}

/* A node that is behind tells of an old epoch, or of none. */
static bool await_node(struct validator_command *v, struct node_ask *node, struct key_status *now)
{
    fputs(
        "waiting until this home's node has caught up, to see whether the chain offers encryption; "
        "--at-once does not wait\n",
        v->l1.prover.out);
    fflush(v->l1.prover.out);
    for (uint32_t stuck = 0; !now->known && stuck < STUCK_POLLS_MAX;) {
        const uint64_t final = now->final;
        sleep(POLL_S);
        stuck = poll_status(node, now) && now->final > final ? 0 : stuck + 1u;
    }
    return now->known;
}

/* Whether it is harmless if every other member has an envelope key. */
static bool is_small(const struct validator_command *v, struct td_wei total)
{
    return is_active(v) || fits(v, total, room_now(v, UINT64_MAX));
}

/* An admission without a weight takes any first payment, and then bounds the key by a third of the
 * others.  Only a key that needs no allowance can want more than that. */
static enum td_error read_is_bound(const struct validator_command *v, struct td_wei total,
                                   bool *out)
{
    struct td_wei appointed = {}, third;
    const enum td_error err = node_l1_view(&VALIDATOR_AT(v), &v->stakes.registry,
                                           abi_registry_appointed(v->key.addr, &appointed));
    *out = err == TD_OK && l1_abi_u64(appointed) == UINT64_MAX &&
           td_wei_mul_u64(&third, &v->stakes.unit, v->stakes.active_weight / 3u, 0) == TD_OK &&
           !fits(v, total, third);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static int step(struct validator_command *v, struct node_ask *node, struct td_wei total,
                const struct td_addr *weaker)
{
    struct key_status now;
    if (is_active(v) && td_wei_cmp(&total, &v->own.amount) <= 0)
        return NODE_EXIT_OK;
    if (!poll_status(node, &now))
        return is_small(v, total) ? NODE_EXIT_OK
                                  : in_one_step(v, "this home's node does not answer");
    if (!now.known && !fits(v, total, room_now(v, UINT64_MAX))) {
        if (!await_node(v, node, &now))
            return in_one_step(v, "this home's node does not catch up");
        const int code = validator_check(v, validator_read(v));
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (!now.offered || !now.needs_key || fits(v, total, room_now(v, now.keyed_stake)))
        return NODE_EXIT_OK;
    const struct td_wei most = room_now(v, UINT64_MAX);
    if (td_wei_is_zero(&most))
        return in_one_step(v, "one unit of stake is over a tenth of the set");
    bool is_bound;
    const int code = validator_check(v, read_is_bound(v, total, &is_bound));
    if (code != NODE_EXIT_OK || is_bound)
        return is_bound ? in_one_step(v, "its admission would not let the stake grow so far")
                        : code;
    const struct td_wei first = room_now(v, now.keyed_stake);
    validator_print_plan(v, total, td_wei_is_zero(&first) ? &most : &first);
    fputs("joining in two steps keeps encryption on.  If this is interrupted, run it again\n",
          v->l1.prover.out);
    return await_key(v, node, now, total, weaker);
}

int validator_await_envelope_key(struct validator_command *v, struct td_wei total,
                                 const struct td_addr *weaker)
{
    struct node_ask node;
    if (node_config_text(&v->l1.prover.cli.config, NODE_OPT_OPS_LISTEN)[0] == '\0')
        return is_small(v, total) ? NODE_EXIT_OK
                                  : in_one_step(v, "without ops.listen the node cannot be asked");
    int code = node_ask_init(&node, &v->l1.prover.cli, v->l1.prover.err);
    if (code == NODE_EXIT_OK)
        code = step(v, &node, total, weaker);
    node_ask_reset(&node);
    return code;
}
