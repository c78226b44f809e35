#include "node/shell/key_list.h"

#include "executor/envelope_keys.h"

static const uint8_t NO_KEY[EXEC_ENVELOPE_KEY_BYTES];

static bool read_key(struct node_shell *s, uint8_t out[EXEC_ENVELOPE_KEY_BYTES],
                     const struct td_addr *validator, uint64_t epoch)
{
    struct exec_u256 values[EXEC_KEY_SLOTS];
    enum td_error err = TD_OK;
    node_chain_lock(s->chain);
    for (uint32_t i = 0; i < EXEC_KEY_SLOTS && err == TD_OK; i++) {
        const struct exec_u256 slot = exec_envelope_key_slot(validator, i);
        err = node_chain_slot_at(s->chain, node_chain_cursor(s->chain)->number,
                                 &EXEC_ENVELOPE_ADDRESS, &slot, &values[i]);
    }
    node_chain_unlock(s->chain);
    if (err == TD_OK)
        exec_envelope_key_of(out, values, epoch);
    return err == TD_OK;
}

static enum node_offer read_list(struct node_shell *s, const struct bft_set *set)
{
    struct envelope_list *list = s->key_list;
    uint64_t stakes[BFT_SIGNERS_MAX];
    uint8_t key[EXEC_ENVELOPE_KEY_BYTES];
    uint32_t count = 0;
    uint64_t keyed = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        if (!read_key(s, key, &set->v[i].addr, set->epoch))
            return NODE_OFFER_UNKNOWN;
        if (!envelope_member_init(&list->members[count], &set->v[i].addr, key))
            continue;
        stakes[count++] = set->v[i].stake;
        keyed += set->v[i].stake;
    }
    s->stats.envelopes.keyed_stake = keyed;
    const enum bft_sharing_verdict verdict =
        bft_sharing_init(&list->sharing, stakes, count, set->total);
    if (verdict != BFT_SHARING_OK)
        return verdict == BFT_SHARING_FEW_KEYS ? NODE_OFFER_FEW_KEYS : NODE_OFFER_CONCENTRATED;
    list->domain = s->config.domain.separator;
    envelope_list_hash(list);
    return NODE_OFFER_OPEN;
}

static void check_own_key(struct node_shell *s)
{
    const struct envelope_key *own = s->o.envelope_key;
    enum node_own_key *state = &s->stats.envelopes.key;
    const enum node_own_key was = *state;
    uint8_t key[EXEC_ENVELOPE_KEY_BYTES];
    if (td_addr_is_zero(&s->self) || !read_key(s, key, &s->self, UINT64_MAX))
        return;
    if (own == NULL)
        *state = NODE_OWN_KEY_UNREADABLE;
    else if (memcmp(key, own->pub, sizeof key) == 0)
        *state = NODE_OWN_KEY_REGISTERED;
    else if (memcmp(key, NO_KEY, sizeof key) == 0 || s->o.replace_envelope_key)
        *state = NODE_OWN_KEY_WAITING;
    else
        *state = NODE_OWN_KEY_DIFFERS;
    if (*state == NODE_OWN_KEY_REGISTERED) /* once, or two nodes on one signer would take turns */
        s->o.replace_envelope_key = false;
    if (*state == NODE_OWN_KEY_DIFFERS && was != *state)
        td_log_put(s->o.log, &(struct td_log_event){
                                 .level = TD_LOG_WARN,
                                 .mod = "consensus",
                                 .msg = "the chain has another envelope key for this validator",
                                 .code = NODE_T_ENVELOPE_KEY,
                                 .hint = "see docs/use/encrypted.md"});
}

static void note_replaced(struct node_shell *s)
{
    struct node_envelopes *e = &s->stats.envelopes;
    const uint16_t member =
        e->offer == NODE_OFFER_OPEN ? envelope_list_find(s->key_list, &s->self) : BFT_NO_SIGNER;
    e->key_replaced = e->key == NODE_OWN_KEY_REGISTERED && member != BFT_NO_SIGNER &&
                      memcmp(s->key_list->members[member].key, s->o.envelope_key->pub,
                             EXEC_ENVELOPE_KEY_BYTES) != 0;
}

void shell_key_list_refresh(struct node_shell *s, bool registered)
{
    const uint64_t epoch = bft_epoch_of(bft_epochs_of(&s->config), s->executed + 1u);
    const struct envelope_list *list;
    const bool known = shell_key_list_of(s, epoch, &list);
    struct bft_sets sets;
    if (registered || !known)
        check_own_key(s);
    note_replaced(s);
    if (known)
        return;
    bft_sets_get(s->replica, &sets);
    const struct bft_set *set = bft_sets_find(&sets, epoch);
    const enum node_offer offer = set == NULL ? NODE_OFFER_UNKNOWN : read_list(s, set);
    if (offer != s->stats.envelopes.offer && offer != NODE_OFFER_UNKNOWN)
        TD_LOG(s->o.log, TD_LOG_INFO, "consensus", "encrypted mempool", TD_LOG_U64("epoch", epoch),
               TD_LOG_STR("state", node_offer_text(offer)));
    s->stats.envelopes.offer = offer;
    s->stats.envelopes.was_offered |= offer == NODE_OFFER_OPEN;
    s->key_list_epoch = epoch;
    note_replaced(s);
}

bool shell_key_list_of(const struct node_shell *s, uint64_t epoch, const struct envelope_list **out)
{
    const enum node_offer offer =
        epoch == s->key_list_epoch ? s->stats.envelopes.offer : NODE_OFFER_UNKNOWN;
    *out = offer == NODE_OFFER_OPEN ? s->key_list : NULL;
    return offer != NODE_OFFER_UNKNOWN && offer != NODE_OFFER_VERSION;
}

const struct envelope_key *shell_key_in(const struct node_shell *s,
                                        const struct envelope_list *list)
{
    const struct envelope_key *own = s->o.envelope_key;
    const uint16_t member = envelope_list_find(list, &s->self);
    const bool listed = own != NULL && member != BFT_NO_SIGNER &&
                        memcmp(list->members[member].key, own->pub, sizeof own->pub) == 0;
    return listed && list->sharing.shares[member] > 0 ? own : NULL;
}

bool shell_key_awaited(struct node_shell *s, uint64_t round)
{
    const struct bft_set *set = s->verify_ctx.sets.cur;
    const uint16_t leader = bft_leader_of(s->replica, set->epoch, round);
    uint8_t key[EXEC_ENVELOPE_KEY_BYTES];
    if (leader == s->view.signer)
        return s->stats.envelopes.key == NODE_OWN_KEY_WAITING;
    return leader < set->count && read_key(s, key, &set->v[leader].addr, UINT64_MAX) &&
           memcmp(key, NO_KEY, sizeof key) == 0;
}
