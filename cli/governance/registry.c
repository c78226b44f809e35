/* `tandem gov new-registry`, and the seats that governance names (Registry.sol). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/list.h"
#include "cli/governance/governance_internal.h"
#include "l1/calls/eras.h"
#include "l1/deploy/factory.h"
#include "l1/deploy/pending.h"

#define WEIGHT_MAX (UINT64_C(1) << 53) /* all seats stay below the registry's 2^62 */

static int by_validator(const void *a, const void *b)
{
    return memcmp(&((const struct abi_seat *)a)->validator,
                  &((const struct abi_seat *)b)->validator, TD_ADDR_BYTES);
}

bool gov_read_seats(struct l1_session *s, struct gov_seats *out, const char *text)
{
    char word[2u * TD_ADDR_TEXT_BYTES];
    struct td_addr registry;
    uint64_t most;
    if (!gov_call(s, &s->chain, abi_chain_registry(&registry)) ||
        !gov_call(s, &registry, abi_registry_validators_max(&most)))
        return false;
    for (out->count = 0; td_list_next(word, sizeof word, &text, TD_LIST_WORDS); out->count++) {
        if (out->count == most || out->count == BFT_SIGNERS_MAX)
            return session_fail(s, NODE_EXIT_USAGE, "SEATS: this chain has at most %zu",
                                out->count);
        struct abi_seat *seat = &out->items[out->count];
        char *colon = strchr(word, ':');
        if (colon == NULL || !node_cli_number(&seat->weight, colon + 1, 1, WEIGHT_MAX))
            return session_fail(
                s, NODE_EXIT_USAGE,
                "SEATS: \"%s\" is not VALIDATOR:WEIGHT, with a number of stake units", word);
        *colon = '\0';
        if (!session_address_option(s, "SEATS", word, &seat->validator))
            return false;
        for (size_t i = 0; i < out->count; i++)
            if (by_validator(&out->items[i], seat) == 0)
                return session_fail(s, NODE_EXIT_USAGE, "SEATS: %s is named twice", word);
    }
    qsort(out->items, out->count, sizeof out->items[0], by_validator);
    return out->count > 0 || session_fail(s, NODE_EXIT_USAGE, "SEATS: none is named");
}

static void print_gatekeeper(struct l1_session *s, const struct td_addr *gatekeeper)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, gatekeeper);
    session_say(s, "gatekeeper  %s",
                td_addr_is_zero(gatekeeper) ? "none, so the quorum can be bought" : text);
}

bool gov_show_successor(struct l1_session *s, const struct td_addr *registry)
{
    char text[TD_ADDR_TEXT_BYTES];
    struct abi_seat room[BFT_SIGNERS_MAX];
    struct abi_seat_list seats;
    struct td_addr present, previous, gatekeeper, penalties;
    struct node_l1_at at;
    bool known;
    if (!gov_head(s, &at) ||
        !gov_answered(s, node_l1_is_successor(&at, &s->chain, registry, &known)) ||
        !gov_call(s, &s->chain, abi_chain_registry(&present)) ||
        (known && !gov_call(s, registry, abi_registry_previous(&previous))))
        return false;
    td_addr_print(text, registry);
    if (!known || !td_addr_eq(&previous, &present))
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "%s is no successor of this chain's registry from `tandem gov new-registry`", text);
    if (!gov_call(s, registry, abi_registry_gatekeeper(&gatekeeper)) ||
        !gov_call(s, registry, abi_registry_seats(&seats, L1_ABI_ROOM(room))) ||
        !session_read_address(s, registry, abi_registry_penalties, &penalties))
        return false;
    if (td_addr_is_zero(&penalties))
        node_cli_warn(s->cli, s->err,
                      "this successor is an earlier release's, without reductions and pools\n"
                      "The factory creates newer ones after `tandem l1 upgrade`");
    session_say(s, "registry    %s", text);
    print_gatekeeper(s, &gatekeeper);
    for (size_t i = 0; i < seats.count; i++) {
        struct abi_validator is;
        if (!gov_call(s, registry, abi_registry_validator_of_v2(room[i].validator, &is)))
            return false;
        td_addr_print(text, &room[i].validator);
        session_say(s, "  seat      %s  staked %" PRIu64 " of %" PRIu64, text,
                    is.left_at == 0 ? is.weight : 0, room[i].weight);
    }
    return true;
}

struct replacement {
    struct td_addr chain;
    struct td_hash *id;
};

static enum td_error on_replacement(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    const struct replacement *r = ctx;
    if (td_addr_eq(&call->target, &r->chain) &&
        l1_abi_is_call(&ABI_CHAIN_REPLACE_REGISTRY, call->data))
        *r->id = call->id;
    return TD_OK;
}

bool gov_find_replacement(struct l1_session *s, struct td_hash *id)
{
    struct node_l1_at at;
    if (!gov_head(s, &at))
        return false;
    if (node_l1_each_pending(&at, &s->chain, 0, on_replacement,
                             &(struct replacement){s->chain, id}) != TD_OK)
        node_cli_warn(s->cli, s->err, "not all pending operations were read: %s",
                      l1_rpc_why(s->l1));
    return true;
}

/* A key keeps its owner in a successor, and a pool stakes in one registry for life.  So its seat
 * could never be taken, and would count against the two thirds that must be. */
static bool leave_out_pools(struct l1_session *s, const struct td_addr *registry,
                            struct gov_seats *seats)
{
    size_t kept = 0;
    for (size_t i = 0; i < seats->count; i++) {
        char text[TD_ADDR_TEXT_BYTES];
        const struct abi_seat seat = seats->items[i];
        struct td_addr owner, key;
        if (!gov_call(s, registry, abi_registry_owner_of(seat.validator, &owner)) ||
            !session_read_address(s, &owner, abi_pool_validator, &key))
            return false;
        td_addr_print(text, &seat.validator);
        if (!td_addr_eq(&key, &seat.validator))
            seats->items[kept++] = seat;
        else if (s->cli->word_count > 0)
            return session_fail(s, NODE_EXIT_CHECK_FAILED,
                                "SEATS: %s is a pool's key, which cannot move to a successor\n"
                                "Its operator needs a new key",
                                text);
        else
            node_cli_warn(s->cli, s->err,
                          "%s gets no seat, since a pool's key cannot move to a successor\n"
                          "Its operator needs a new key",
                          text);
    }
    seats->count = kept;
    return kept > 0 || session_fail(s, NODE_EXIT_USAGE, "all members are pools; name the SEATS");
}

/* By default, all is as in the present registry. */
static bool put_creation(struct l1_session *s, const struct node_l1_at *at, struct td_writer *w)
{
    const char *admission = gov_options(s)->admission;
    struct node_l1_newest newest = {.number = 0};
    struct gov_seats seats = {.count = 0};
    struct td_addr registry, gatekeeper;
    if (!gov_call(s, &s->chain, abi_chain_registry(&registry)) ||
        !gov_call(s, &registry, abi_registry_gatekeeper(&gatekeeper)) ||
        (admission != NULL && !session_address_option(s, "--admission", admission, &gatekeeper)))
        return false;
    if (s->cli->word_count > 0 ? !gov_read_seats(s, &seats, s->cli->words[0])
                               : !gov_answered(s, node_l1_read_newest(at, &registry, &newest)))
        return false;
    for (uint32_t i = 0; i < newest.set.count; i++)
        seats.items[seats.count++] = (struct abi_seat){newest.set.v[i].addr, newest.set.v[i].stake};
    if (!leave_out_pools(s, &registry, &seats))
        return false;
    abi_factory_create_successor(w, s->chain_id, gatekeeper, seats.items, seats.count);
    return true;
}

bool gov_new_registry(struct l1_session *s)
{
    char text[TD_ADDR_TEXT_BYTES];
    struct session_step step = {.name = "creation"};
    struct node_l1_at at;
    struct td_writer w;
    struct td_hash word = {{0}};
    size_t len = 0;
    bool exists, started;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    if (!session_need_contract(s) || !gov_head(s, &at) || !put_creation(s, &at, &w) ||
        !gov_answered(s, node_l1_read_hub_owner(&at, &s->chain, &step.call.to)))
        return false;
    step.call.data = td_bytes_of(s->calldata, w.len);
    const struct l1_rpc_call trial = {.to = step.call.to, .data = step.call.data};
    const enum td_error err = l1_rpc_read(s->l1, &trial, &at.head, word.b, sizeof word.b, &len);
    if (err == TD_E_NOTFOUND || (err == TD_OK && len != sizeof word.b))
        return session_fail(
            s, NODE_EXIT_CHECK_FAILED,
            "the factory refuses: it creates registries only after `tandem l1 upgrade`");
    const struct td_addr registry = l1_abi_addr_of_word(&word);
    td_addr_print(text, &registry);
    if (!gov_answered(s, err) ||
        !gov_call(s, &step.call.to, abi_factory_is_successor(registry, &exists)) ||
        !session_begin(s, "gov new-registry %s", text) || !session_started(s, &step, &started) ||
        ((started || !exists) && !session_send(s, &step)))
        return false;
    session_end(s);
    session_put_text(s->result, "registry", text);
    if (!gov_show_successor(s, &registry))
        return false;
    session_say(s, "Each validator runs: tandem validator join --registry %s --stake AMOUNT", text);
    session_say(s, "A proposer runs: tandem gov schedule replace-registry %s", text);
    return true;
}
