/* `tandem rewards` (settlement/contracts/chain/Rewards.sol).
 *
 *     finalized proof ─ distribute ─▶ a set's pot ─ collect ─▶ owed ─ claim ─▶ paid
 *                           ╰──────── the prover's part ────────╯
 *
 * Only the chain's present contract distributes.  Those that it has replaced still pay. */
#include <inttypes.h>
#include <string.h>

#include "cli/bridge/bridge.h"
#include "cli/governance/governance_internal.h"
#include "cli/session/due.h"
#include "consensus/validators.h"
#include "home/home.h"
#include "l1/calls/payers.h"
#include "l1/data/fetch.h"
#include "settlement/client/revert.h"

/* A set's code [P-1.5]: a count, then address, key and weight of each member. */
#define SET_HEAD_BYTES 2u
#define SET_ENTRY_BYTES 61u
/* Each distribution is a transaction, and most pay others. */
#define PROOFS_DEFAULT 32u

struct rewards {
    struct l1_session *s;
    struct node_payers payers;
    uint32_t index; /* of the one that is being visited */
    struct td_addr registry, account;
    json_t *owned;               /* by validator: whether `account` owns its stake */
    struct node_l1_fetch *fetch; /* made when a cursor is first needed */
};

static const struct td_addr *visited(const struct rewards *r)
{
    return &r->payers.list[r->index].rewards;
}

static bool open_rewards(struct rewards *r, struct l1_session *s, const struct td_addr *account)
{
    struct node_l1_at at;
    *r = (struct rewards){.s = s, .account = *account, .owned = json_object()};
    return session_need_contract(s) && gov_head(s, &at) &&
           gov_answered(s, node_payers_read(&r->payers, &at, &s->chain, s->chain_id)) &&
           gov_call(s, &s->chain, abi_chain_registry(&r->registry));
}

static void close_rewards(struct rewards *r)
{
    json_decref(r->owned);
    node_l1_fetch_free(r->fetch);
}

static bool add(struct rewards *r, struct td_wei *sum, const struct td_wei *amount)
{
    return td_wei_add(sum, sum, amount) == TD_OK ||
           session_fail(r->s, NODE_EXIT_CHECK_FAILED, "L1 reports impossible amounts");
}

static bool read_owed(struct rewards *r, struct td_wei *out)
{
    return gov_call(r->s, visited(r), abi_rewards_owed(r->account, out));
}

/* What the visited contract's forwarder owes the account for its commits. */
static bool read_refund(struct rewards *r, struct td_wei *out)
{
    const struct td_addr *refunds = &r->payers.list[r->index].refunds;
    struct abi_refunds_account_of_result is = {};
    const bool good =
        td_addr_is_zero(refunds) ||
        gov_call(r->s, refunds, abi_refunds_account_of(r->s->chain_id, r->account, &is));
    *out = is.credit;
    return good;
}

/* ---- proofs */

static bool read_proof(struct rewards *r, struct abi_proof *out, uint64_t index)
{
    return gov_call(r->s, &r->s->chain, abi_chain_proof_of(index, out));
}

/* The finalized proofs from *next on are not distributed yet; there are *count of them. */
static bool read_undistributed(struct rewards *r, uint64_t *next, uint64_t *count)
{
    struct abi_chain_proofs_result proofs;
    if (!gov_call(r->s, &r->payers.list[0].rewards, abi_rewards_next_proof(r->s->chain_id, next)) ||
        !gov_call(r->s, &r->s->chain, abi_chain_proofs(&proofs)))
        return false;
    uint64_t low = *next, high = proofs.count;
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2u;
        struct abi_proof proof;
        if (!read_proof(r, &proof, middle))
            return false;
        if (proof.finalized)
            low = middle + 1u;
        else
            high = middle;
    }
    *count = low - *next;
    return true;
}

static bool open_fetch(struct rewards *r)
{
    struct l1_session *s = r->s;
    struct node_l1_at at;
    if (!gov_head(s, &at))
        return false;
    const struct node_l1_fetch_config config = {.rpc = s->l1,
                                                .contract = s->chain,
                                                .head = at.head,
                                                .options = &s->cli->config,
                                                .nodes = &s->o->rpc,
                                                .node_count = s->o->rpc != NULL ? 1u : 0u};
    return node_l1_fetch_new(&r->fetch, &config) == TD_OK ||
           session_fail(s, NODE_EXIT_CONFIG,
                        "--rpc and l1.beacon must be http:// or https:// URLs");
}

/* An escape batch publishes nothing, so only a home that has executed it knows its cursor. */
static bool archived_cursor(struct rewards *r, struct node_l1_fetched *out,
                            const struct abi_proof *proof)
{
    char archive[NODE_PATH_BYTES];
    node_home_archive_path(archive, r->s->cli);
    return node_archive_batch(archive, proof->end - 1u, &out->batch) == TD_OK &&
           td_hash_eq(&out->batch.closed.post_state, &proof->state) &&
           node_archive_cursor(archive, &out->batch, out->cursor, &out->cursor_len) == TD_OK;
}

static bool put_distribute(struct rewards *r, struct td_writer *w, const struct abi_proof *proof,
                           uint64_t index)
{
    struct node_l1_fetched batch = {.escape = false};
    enum td_error err = TD_OK;
    if (!archived_cursor(r, &batch, proof)) {
        if (r->fetch == NULL && !open_fetch(r))
            return false;
        err = node_l1_fetch_commit(r->fetch, proof->end - 1u, &batch);
        if (err == TD_OK)
            err = node_l1_fetch_cursor(r->fetch, &batch);
    }
    if (err == TD_OK)
        abi_rewards_distribute(w, r->s->chain_id, td_bytes_of(batch.cursor, batch.cursor_len));
    node_l1_fetched_free(&batch);
    return err == TD_OK || session_fail(r->s, NODE_EXIT_UNAVAILABLE,
                                        "cannot distribute proof %" PRIu64 ": %s\n"
                                        "Use a home that has executed its batches: --home DIR",
                                        index, node_l1_fetch_why(r->fetch));
}

/* At most `limit` of those that are finalized now. */
static bool distribute(struct rewards *r, uint64_t limit)
{
    struct l1_session *s = r->s;
    uint64_t next, count;
    if (!read_undistributed(r, &next, &count))
        return false;
    const uint64_t end = next + (count < limit ? count : limit);
    if (count > limit)
        session_say(s, "%" PRIu64 " settled proofs are left for another run (see --proofs)",
                    count - limit);
    for (; next < end; next++) {
        char name[48];
        struct session_step step = {
            .name = name, .preparatory = true, .call.to = r->payers.list[0].rewards};
        struct td_writer w;
        struct abi_proof proof;
        snprintf(name, sizeof name, "distribution of proof %" PRIu64, next);
        td_writer_init(&w, s->calldata, sizeof s->calldata);
        if (!read_proof(r, &proof, next) || !put_distribute(r, &w, &proof, next))
            return false;
        step.call.data = td_bytes_of(s->calldata, w.len);
        if (!session_try(s, &step))
            return false;
        /* With these two, somebody else was quicker. */
        if (step.refused && !l1_revert_is(step.reason, "NoFinalProof|BadCursor"))
            return session_refused(s, name, step.reason);
    }
    return true;
}

/* ---- validators' shares */

static bool owns(struct rewards *r, const struct td_addr *validator, bool *out)
{
    char key[TD_ADDR_TEXT_BYTES];
    struct td_addr owner;
    td_addr_print(key, validator);
    const json_t *known = json_object_get(r->owned, key);
    *out = json_is_true(known);
    if (known != NULL)
        return true;
    if (!gov_call(r->s, &r->registry, abi_registry_owner_of(*validator, &owner)))
        return false;
    *out = td_addr_eq(&owner, &r->account);
    (void)json_object_set_new(r->owned, key, json_boolean(*out));
    return true;
}

static bool read_members(struct rewards *r, uint8_t *code, size_t cap, size_t *count, uint64_t set)
{
    struct abi_registry_sets_result sealed;
    struct node_l1_at at;
    size_t len;
    if (!gov_call(r->s, &r->registry, abi_registry_sets(td_wei_of_u64(set), &sealed)) ||
        !gov_head(r->s, &at))
        return false;
    while (l1_rpc_code(r->s->l1, &sealed.code, &at.head, code, cap, &len) != TD_OK)
        if (!session_retry(r->s, r->s->l1))
            return false;
    *count = len < SET_HEAD_BYTES ? 0 : (len - SET_HEAD_BYTES) / SET_ENTRY_BYTES;
    return true;
}

/* A step's name is unique in the command. */
static void qualify(const struct rewards *r, char *name, size_t cap)
{
    const size_t len = strlen(name);
    if (r->index > 0)
        snprintf(name + len, cap - len, " (old %" PRIu32 ")", r->index);
}

static bool collect(struct rewards *r, uint64_t set, size_t member)
{
    char name[56];
    struct session_step step = {.name = name, .preparatory = true, .call.to = *visited(r)};
    struct td_writer w;
    snprintf(name, sizeof name, "share %zu of set %" PRIu64, member, set);
    qualify(r, name, sizeof name);
    td_writer_init(&w, r->s->calldata, sizeof r->s->calldata);
    abi_rewards_collect(&w, r->s->chain_id, td_wei_of_u64(set), td_wei_of_u64(member));
    step.call.data = td_bytes_of(r->s->calldata, w.len);
    return session_try_due(r->s, &step) &&
           (!step.refused || l1_revert_is(step.reason, "NothingOwed") ||
            session_refused(r->s, name, step.reason));
}

static bool visit_set(struct rewards *r, struct td_wei *sum, uint64_t set, bool collecting)
{
    uint8_t code[SET_HEAD_BYTES + BFT_SIGNERS_MAX * SET_ENTRY_BYTES];
    const struct td_wei number = td_wei_of_u64(set);
    struct td_wei amount;
    size_t count = 0;
    if (!gov_call(r->s, visited(r), abi_rewards_earned(r->s->chain_id, number, &amount)) ||
        (!td_wei_is_zero(&amount) && !read_members(r, code, sizeof code, &count, set)))
        return false;
    for (size_t i = 0; i < count; i++) {
        struct td_addr validator;
        bool own;
        memcpy(validator.b, code + SET_HEAD_BYTES + i * SET_ENTRY_BYTES, TD_ADDR_BYTES);
        if (!owns(r, &validator, &own))
            return false;
        if (!own)
            continue;
        if (!gov_call(r->s, visited(r),
                      abi_rewards_share(r->s->chain_id, number, td_wei_of_u64(i), &amount)))
            return false;
        if (!add(r, sum, &amount) ||
            (collecting && !td_wei_is_zero(&amount) && !collect(r, set, i)))
            return false;
    }
    return true;
}

/* The uncollected shares of the validators that the account owns.  One request for each set that
 * was ever sealed, and a few more for each that has earned something. */
static bool visit_shares(struct rewards *r, struct td_wei *sum, bool collecting)
{
    uint64_t sets;
    *sum = td_wei_of_u64(0);
    if (!gov_call(r->s, &r->registry, abi_registry_set_count_u64(&sets)))
        return false;
    for (uint64_t set = 0; set < sets; set++)
        if (!visit_set(r, sum, set, collecting))
            return false;
    return true;
}

/* ---- the commands */

/* Of all contracts together. */
static bool read_sums(struct rewards *r, struct td_wei *owed, struct td_wei *shares,
                      struct td_wei *refunds)
{
    *owed = *shares = *refunds = td_wei_of_u64(0);
    for (r->index = 0; r->index < r->payers.count; r->index++) {
        struct td_wei own, uncollected, refund;
        if (!read_owed(r, &own) || !visit_shares(r, &uncollected, false) || !add(r, owed, &own) ||
            !add(r, shares, &uncollected) || !read_refund(r, &refund) || !add(r, refunds, &refund))
            return false;
    }
    return true;
}

bool gov_rewards_show(struct l1_session *s)
{
    char text[NODE_AMOUNT_TEXT_BYTES];
    const char *named = s->cli->word_count > 0 ? s->cli->words[0] : NULL;
    struct td_wei owed, shares, refunds;
    struct td_addr account;
    struct rewards r;
    uint64_t next, count;
    if ((named == NULL && !session_load_key(s)) ||
        !session_address_option(s, "ADDRESS", named, &account))
        return false;
    const bool good = open_rewards(&r, s, &account) && read_sums(&r, &owed, &shares, &refunds) &&
                      read_undistributed(&r, &next, &count);
    close_rewards(&r);
    if (!good)
        return false;
    td_addr_print(text, &account);
    session_say(s, "account        %s", text);
    session_say(s, "owed           %s", session_ether_print(text, &owed));
    session_say(s, "uncollected    %s, of its validators' sets",
                session_ether_print(text, &shares));
    session_say(s, "refunds        %s, of its commits", session_ether_print(text, &refunds));
    session_say(s, "undistributed  %" PRIu64 " settled proofs, which may add to both", count);
    session_put_address(s->result, "account", &account);
    session_put_amount(s->result, "owed", &owed);
    session_put_amount(s->result, "uncollected", &shares);
    session_put_amount(s->result, "refunds", &refunds);
    session_put_number(s->result, "undistributedProofs", count);
    return true;
}

/* What a claim or a refund has paid, by its event. */
static bool read_claimed(struct rewards *r, struct td_wei *out, const struct td_hash *tx)
{
    struct l1_receipt receipt;
    struct l1_logs logs;
    struct l1_log log;
    struct abi_rewards_claimed_event claimed;
    struct abi_refunds_refunded_event refunded;
    while (l1_rpc_receipt(r->s->l1, tx, &receipt, &logs) != TD_OK)
        if (!session_retry(r->s, r->s->l1))
            return false;
    while (l1_logs_next(&logs, &log))
        if (td_addr_eq(&log.contract, visited(r)) && abi_rewards_claimed_event(&claimed, &log))
            *out = claimed.amount;
        else if (td_addr_eq(&log.contract, &r->payers.list[r->index].refunds) &&
                 abi_refunds_refunded_event(&refunded, &log))
            *out = refunded.amount;
    l1_logs_free(&logs);
    return true;
}

/* Of the visited contract.  Adds to *paid, and sets *sent if there was anything. */
static bool claim_one(struct rewards *r, const struct td_addr *to, struct session_step *step,
                      bool started, struct td_wei *paid, bool *sent)
{
    struct l1_session *s = r->s;
    const bool is_cold = s->cold.file != NULL;
    struct td_wei amount = td_wei_of_u64(0), shares;
    struct td_writer w;
    if (!started && (!visit_shares(r, &shares, true) || !read_owed(r, &amount)))
        return false;
    if (!started && td_wei_is_zero(&amount) && (!is_cold || td_wei_is_zero(&shares)))
        return true;
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_rewards_claim(&w, *to);
    step->call = (struct l1_call){.to = *visited(r), .data = td_bytes_of(s->calldata, w.len)};
    step->preparatory = is_cold; /* the file takes the other contracts' calls too */
    *sent = true;
    if (!session_send(s, step) ||
        (!is_cold && (!read_claimed(r, &amount, &step->tx) || !add(r, paid, &amount))))
        return false;
    if (started) {
        session_put_hash(s->result, "resumed", &step->tx);
        node_cli_warn(s->cli, s->err,
                      "nothing new is claimed: that is the claim of an earlier run, which has "
                      "not reported it\nRun this again for what has been earned since");
    }
    return true;
}

/* The forwarder pays only the account itself.  `tandem settle` leaves what is not worth its gas. */
static bool claim_refund(struct rewards *r, struct td_wei *paid)
{
    struct l1_session *s = r->s;
    char name[32] = "refund";
    struct session_step step = {
        .name = name, .preparatory = true, .call.to = r->payers.list[r->index].refunds};
    struct td_wei amount;
    struct td_writer w;
    if (!read_refund(r, &amount))
        return false;
    if (td_wei_is_zero(&amount))
        return true;
    qualify(r, name, sizeof name);
    td_writer_init(&w, s->calldata, sizeof s->calldata);
    abi_refunds_claim(&w, s->chain_id, r->account);
    step.call.data = td_bytes_of(s->calldata, w.len);
    if (!session_try(s, &step))
        return false;
    if (step.refused)
        return l1_revert_is(step.reason, "NothingOwed") || session_refused(s, name, step.reason);
    /* The step may be an earlier run's, and the credit newer. */
    return (s->cold.file != NULL || read_claimed(r, &amount, &step.tx)) && add(r, paid, &amount);
}

static bool warn_of_undistributed(struct rewards *r)
{
    uint64_t next, waiting;
    if (!read_undistributed(r, &next, &waiting))
        return false;
    if (waiting > 0)
        node_cli_warn(r->s->cli, r->s->err,
                      "the fees of %" PRIu64 " settled proofs are not distributed yet\n`tandem "
                      "settle` does that, or `tandem rewards claim` with any account's key",
                      waiting);
    return true;
}

static bool claim(struct rewards *r, const struct td_addr *to, uint64_t proofs)
{
    struct l1_session *s = r->s;
    char text[NODE_AMOUNT_TEXT_BYTES], address[TD_ADDR_TEXT_BYTES];
    struct td_wei paid = {}, refunded = {};
    const bool is_cold = s->cold.file != NULL; /* `tandem settle` distributes too */
    bool distributed = true, sent = false;
    td_addr_print(address, to);
    if (!session_begin(s, "rewards claim %s", address) || (is_cold && !warn_of_undistributed(r)))
        return false;
    /* The present one first: a replaced one may obey the freeze of a replaced council. */
    for (r->index = 0; r->index < r->payers.count; r->index++) {
        char name[32] = "claim";
        struct session_step step = {.name = name};
        bool started;
        qualify(r, name, sizeof name);
        if (!session_started(s, &step, &started))
            return false;
        /* A proof that cannot be distributed fails the command, but must not hold back what is
         * owed. */
        if (r->index == 0 && !started && !is_cold)
            distributed = distribute(r, proofs);
        if (!claim_refund(r, &refunded) || !claim_one(r, to, &step, started, &paid, &sent))
            return false;
    }
    const bool refunds = !td_wei_is_zero(&refunded);
    if (is_cold && (sent || refunds))
        return true;
    if (refunds)
        session_say(s, "refunded %s to this account", session_ether_print(text, &refunded));
    if (sent)
        session_say(s, "paid %s to %s", session_ether_print(text, &paid), address);
    else if (!refunds)
        session_say(s, "nothing is owed to this account");
    session_end(s);
    session_put_amount(s->result, "claimed", &paid);
    session_put_amount(s->result, "refunded", &refunded);
    return distributed;
}

bool gov_rewards_claim(struct l1_session *s)
{
    const char *limit = gov_options(s)->proofs;
    uint64_t proofs = PROOFS_DEFAULT;
    struct rewards r;
    struct td_addr to;
    if (!session_address_option(s, "--to", gov_options(s)->to, &to) ||
        (gov_options(s)->to != NULL && !bridge_check_recipient_on_l1(s, &to)) ||
        (limit != NULL && !gov_number_argument(s, "--proofs", limit, &proofs)))
        return false;
    const bool good = open_rewards(&r, s, &s->account) && claim(&r, &to, proofs);
    close_rewards(&r);
    return good;
}
