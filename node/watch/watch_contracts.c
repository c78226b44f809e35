/* What the watcher reads from the chain's other contracts: validator sets, addresses, the hub. */
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "node/watch/watch_internal.h"

/* Older sets that one lookup reads: other work waits meanwhile. */
#define OLDER_SETS_MAX 32u
#define CONTRACTS_SECONDS 600u /* an upgrade may name others */
#define RETRY_MS 4000u
/* Between readings of the standing: 4,300 requests a day; on an L1 with blocks under FAST_BLOCK_MS.
 */
#define STANDING_MS 180000u
#define STANDING_FAST_MS 4000u
#define FAST_BLOCK_MS 3000u
#define STANDING_PAGES 8u

static enum td_error read_view(const struct node_l1_at *at, const struct td_addr *to,
                               struct l1_view view)
{
    view.may_be_longer = true;
    const enum td_error err = l1_view_read(at->rpc, &at->head, to, view);
    return err == TD_E_RANGE ? TD_E_MALFORMED : err;
}

/* The final head, or the latest one while the endpoints lack the state of the final one. */
static enum td_error readable_head(struct node_l1_watch *w, struct node_l1_at *out)
{
    *out = (struct node_l1_at){.rpc = w->config.rpc, .head = w->inputs.head};
    return w->origin_failures == 0 ? TD_OK : l1_rpc_head(out->rpc, L1_LATEST, &out->head);
}

/* ---- validators */

static enum td_error read_set(const struct node_l1_at *at, const struct watch_sealed *sealed,
                              struct watch_members *m)
{
    enum td_error err =
        l1_rpc_code(at->rpc, &sealed->code, &at->head, m->bytes, sizeof m->bytes, &m->len);
    td_keccak256(&m->hash, m->bytes, m->len);
    if (err != TD_OK || m->len > 0)
        return err;
    l1_rpc_fail(at->rpc, L1_CAUSE_BEHIND, "eth_getCode: a sealed set is empty");
    return TD_E_BUSY;
}

static void keep_set(struct node_l1_watch *w, enum node_l1_asker asker,
                     const struct watch_members *m)
{
    pthread_mutex_lock(&w->mutex);
    w->sets[asker * WATCH_SETS + w->next_set[asker]++ % WATCH_SETS] = *m;
    if (td_hash_eq(&w->wanted_set[asker], &m->hash))
        w->wanted_set[asker] = (struct td_hash){{0}};
    pthread_mutex_unlock(&w->mutex);
}

static const struct watch_sealed *sealed_as(const struct node_l1_watch *w,
                                            const struct td_hash *hash)
{
    for (size_t i = w->sealed_count; i-- > 0;)
        if (td_hash_eq(&w->sealed[i].hash, hash))
            return &w->sealed[i];
    return NULL;
}

/* `number` is next to those that are known, above or below. */
static enum td_error learn_set(struct node_l1_watch *w, const struct node_l1_at *at,
                               const struct td_addr *registry, uint64_t number,
                               struct watch_members *m)
{
    struct watch_sealed *more = realloc(w->sealed, (w->sealed_count + 1) * sizeof *more);
    if (more == NULL)
        return TD_E_NOMEM;
    w->sealed = more;
    struct watch_sealed *set = &more[w->sealed_count];
    struct abi_registry_sets_result is = {.weight = 0};
    enum td_error err = read_view(at, registry, abi_registry_sets(td_wei_of_u64(number), &is));
    set->code = is.code;
    if (err == TD_OK)
        err = read_set(at, set, m);
    if (err == TD_OK) {
        set->hash = m->hash;
        w->sealed_count++;
        w->sealed_from = number < w->sealed_from ? number : w->sealed_from;
    }
    return err;
}

/* The registry writes each set down as a contract's code.  Which hash is where is learnt once, from
 * the newest set back as far as needed.  A registry that replaces another answers for its sets too.
 */
static enum td_error learn_sets(struct node_l1_watch *w, const struct node_l1_at *at,
                                const struct td_hash *wanted, struct watch_members *m)
{
    struct td_addr registry;
    uint64_t count = 0;
    enum td_error err = read_view(at, &w->config.contract, abi_chain_registry(&registry));
    if (err == TD_OK)
        err = read_view(at, &registry, abi_registry_set_count_u64(&count));
    if (err == TD_OK && w->sealed_count == 0)
        w->sealed_from = count;
    while (err == TD_OK && w->sealed_from + w->sealed_count < count)
        err = learn_set(w, at, &registry, w->sealed_from + w->sealed_count, m);
    for (uint32_t i = 0;
         i < OLDER_SETS_MAX && err == TD_OK && w->sealed_from > 0 && sealed_as(w, wanted) == NULL;
         i++)
        err = learn_set(w, at, &registry, w->sealed_from - 1u, m);
    return err;
}

/* A set is checked by its hash, so any block may serve it; but what a block that is not final says
 * about the list is not kept. */
static enum td_error find_set(struct node_l1_watch *w, enum node_l1_asker asker,
                              const struct td_hash *wanted, struct watch_members *m)
{
    struct node_l1_at at;
    const size_t known = w->sealed_count;
    const uint64_t known_from = w->sealed_from;
    if (sealed_as(w, wanted) == NULL && w->sealed_at == w->inputs.head.number)
        return TD_OK;
    enum td_error err = readable_head(w, &at);
    if (err == TD_OK && sealed_as(w, wanted) == NULL)
        err = learn_sets(w, &at, wanted, m);
    const struct watch_sealed *sealed = sealed_as(w, wanted);
    if (err == TD_OK && sealed != NULL)
        err = read_set(&at, sealed, m);
    if (err == TD_OK && sealed != NULL)
        keep_set(w, asker, m);
    if (at.head.number != w->inputs.head.number) {
        w->sealed_count = known;
        w->sealed_from = known_from;
        w->contracts_ms = watch_now_ms(w) + RETRY_MS;
    } else if (err == TD_OK && sealed == NULL && w->sealed_from == 0) {
        w->sealed_at = at.head.number;
    }
    return err;
}

/* One try: who still wants it asks again. */
static void answer_set(struct node_l1_watch *w, enum node_l1_asker asker)
{
    pthread_mutex_lock(&w->mutex);
    const struct td_hash wanted = w->wanted_set[asker];
    w->wanted_set[asker] = (struct td_hash){{0}};
    pthread_mutex_unlock(&w->mutex);
    enum td_error err = TD_OK;
    if (!td_hash_is_zero(&wanted)) {
        struct watch_members *m = malloc(sizeof *m);
        err = m == NULL ? TD_E_NOMEM : find_set(w, asker, &wanted, m);
        free(m);
    }
    if (err != TD_OK)
        w->contracts_ms = watch_now_ms(w) + RETRY_MS;
    if (asker == NODE_L1_FOR_SELF)
        watch_outcome(w, WATCH_SET, err);
}

/* ---- addresses */

static void read_contracts(struct node_l1_watch *w)
{
    struct node_l1_contracts c;
    struct node_l1_at at;
    if (w->inputs.head.time < w->contracts_due || readable_head(w, &at) != TD_OK ||
        node_l1_read_contracts(&at, &w->config.contract, w->config.chain_id, &c) != TD_OK ||
        td_addr_is_zero(&c.registry))
        return;
    w->contracts_due = w->inputs.head.time + CONTRACTS_SECONDS;
    pthread_mutex_lock(&w->mutex);
    w->contracts = c;
    pthread_mutex_unlock(&w->mutex);
}

static void read_standing(struct node_l1_watch *w)
{
    const bool fast = w->pace.block_ms > 0 && w->pace.block_ms < FAST_BLOCK_MS;
    struct node_l1_at at = {.rpc = w->config.rpc};
    struct node_l1_standing standing;
    pthread_mutex_lock(&w->mutex);
    const bool wanted = w->standing_wanted;
    pthread_mutex_unlock(&w->mutex);
    if (!wanted || (w->standing_tried &&
                    watch_now_ms(w) - w->standing_ms < (fast ? STANDING_FAST_MS : STANDING_MS)))
        return;
    w->standing_tried = true;
    w->standing_ms = watch_now_ms(w);
    if (l1_rpc_head(at.rpc, L1_LATEST, &at.head) != TD_OK ||
        node_l1_standing_update(&w->standing_reader, &standing, &at, &w->config.contract,
                                STANDING_PAGES) != TD_OK)
        return;
    pthread_mutex_lock(&w->mutex);
    w->standing = standing;
    w->standing_wanted = false;
    if (standing.upgraded && !td_addr_eq(&w->contracts.council, &w->standing_reader.council))
        w->contracts_due = 0;
    pthread_mutex_unlock(&w->mutex);
}

/* ---- the hub */

/* NULL if they cannot be derived.  The first call for a guest takes a second. */
static const struct node_l1_keys *keys_of(struct node_l1_watch *w, enum node_guest guest)
{
    if (!w->guests[guest].asked)
        w->guests[guest].known = w->config.keys(w->config.keys_ctx, guest, &w->guests[guest].keys);
    w->guests[guest].asked = true;
    return w->guests[guest].known ? &w->guests[guest].keys : NULL;
}

/* Those of the guest that the entry names, or the newest's if that cannot prove the version. */
static const struct node_l1_keys *keys_for(struct node_l1_watch *w, uint32_t version,
                                           const struct node_l1_program *entry)
{
    const enum node_guest earlier =
        node_is_base_machine(&entry->whitelist) ? NODE_GUEST_0_2 : NODE_GUEST_0_3;
    const bool may_be_earlier = version <= NODE_GUESTS[earlier].version;
    if (may_be_earlier && earlier == NODE_GUEST_0_2)
        return keys_of(w, earlier);
    const struct node_l1_keys *newest = keys_of(w, NODE_GUEST_NEWEST);
    return may_be_earlier && newest != NULL
               ? keys_of(w, node_guest_of(&entry->whitelist, &entry->exec_key, &newest->program))
               : newest;
}

static enum td_error check_entry(struct node_l1_watch *w, uint32_t version,
                                 enum node_l1_verifier *out)
{
    const struct node_l1_at at = {.rpc = w->config.rpc, .head = w->inputs.head};
    struct node_l1_program entry;
    if (version > NODE_GUESTS[NODE_GUEST_0_2].version && w->started == 0)
        (void)keys_of(w, NODE_GUEST_NEWEST); /* while the contracts arrive */
    enum td_error err = node_l1_read_entry(&at, &w->config.contract, version, &entry);
    *out = entry.disabled ? NODE_L1_VERIFIER_DISABLED : NODE_L1_VERIFIER_MISSING;
    if (err != TD_OK || !node_l1_program_usable(&entry)) /* `commit` needs the version's own */
        return err == TD_E_NOTFOUND ? TD_OK : err;
    const struct node_l1_keys *keys = keys_for(w, version, &entry);
    *out = NODE_L1_VERIFIER_FOREIGN;
    if (keys == NULL)
        return TD_OK;
    err = node_l1_read_program(&at, &w->config.contract, version, &keys->whitelist, &keys->program,
                               &entry);
    return err == TD_OK && node_l1_program_usable(&entry)
               ? node_l1_check_entry(&at, &entry, keys, out)
               : err;
}

static void read_verifier(struct node_l1_watch *w)
{
    enum node_l1_verifier is;
    pthread_mutex_lock(&w->mutex);
    const uint32_t version = w->verifier_wanted;
    pthread_mutex_unlock(&w->mutex);
    if (version == 0 ||
        (version == w->verifier_version && w->checked_at == w->inputs.head.number) ||
        w->origin_failures > 0)
        return;
    if (check_entry(w, version, &is) != TD_OK) {
        w->contracts_ms = watch_now_ms(w) + RETRY_MS;
        return;
    }
    w->checked_at = w->inputs.head.number;
    pthread_mutex_lock(&w->mutex);
    w->verifier = is;
    w->verifier_version = version;
    w->verifier_wanted = 0;
    pthread_mutex_unlock(&w->mutex);
}

void watch_contracts_step(struct node_l1_watch *w, bool moved)
{
    if (moved && w->started > 0)
        read_contracts(w);
    if (w->started > 0)
        read_standing(w);
    if (watch_now_ms(w) < w->contracts_ms)
        return;
    answer_set(w, NODE_L1_FOR_SELF);
    answer_set(w, NODE_L1_FOR_PEER);
    read_verifier(w);
}
