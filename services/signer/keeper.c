#include "services/signer/keeper.h"

#include <stdio.h>
#include <stdlib.h>

#include "consensus/digest.h"
#include "consensus/message.h"
#include "home/home.h"
#include "l1/deploy/plan.h"
#include "node/signer/history.h"

enum {
    SLOT_RECORD = 0,
    SLOT_LOCK = 1,
    SLOT_ENTRY = 2,
    SLOT_REDO = 3,
    SLOT_OWN = 4,
    SLOT_BATCH = NODE_GUARD_SLOT_BATCH
};
#define OWN_BYTES (8u + 8u + 8u + TD_HASH_BYTES)

struct node_keeper {
    struct node_keeper_options o;
    struct td_addr validator;
    struct bft_chain_id chain;
    struct bft_domain domain; /* of the guard's era */
    struct store_guard *file;
    bool failed;
    struct store_error failure;
    struct bft_guard guard;
    uint64_t sequence;
    struct bft_slot dispersed;
    struct td_hash dispersal;
    _Alignas(16) uint8_t arena[BFT_DECODE_ARENA_BYTES];
};

/* ---- the file */

static enum td_error load(struct node_keeper *k, struct store_error *error)
{
    const struct td_bytes record = store_guard_get(k->file, SLOT_RECORD);
    const struct td_bytes own = store_guard_get(k->file, SLOT_OWN);
    struct td_reader r;
    td_reader_init(&r, own.ptr, own.len);
    k->sequence = td_get_u64(&r);
    k->dispersed.epoch = td_get_u64(&r);
    k->dispersed.round = td_get_u64(&r);
    td_get_hash(&r, &k->dispersal);
    if (bft_guard_decode(&k->guard, record.ptr, record.len) == TD_OK &&
        (own.len == 0 || td_reader_finish(&r) == TD_OK)) {
        bft_domain_of_era(&k->domain, &k->chain, k->guard.era);
        return TD_OK;
    }
    snprintf(error->text, sizeof error->text, "sign guard: its record cannot be read back");
    return TD_E_CORRUPT;
}

enum td_error node_keeper_open(struct node_keeper **out, const struct node_keeper_options *options,
                               struct store_error *error)
{
    const struct node_genesis *g = options->genesis;
    struct node_keeper *k = calloc(1, sizeof *k);
    struct td_secp_pub pub;
    *out = NULL;
    if (k == NULL) {
        snprintf(error->text, sizeof error->text, "sign guard: out of memory");
        return TD_E_NOMEM;
    }
    k->o = *options;
    td_secp_key_pub(options->secp, &pub, options->key);
    td_secp_pub_addr(options->secp, &k->validator, &pub);
    k->chain = node_genesis_id(g);
    const struct store_guard_identity identity = {k->validator, g->genesis_hash};
    enum td_error err = store_guard_open(&k->file, options->guard_path, &identity, error);
    if (err == TD_OK)
        err = node_home_guard_check(options->guard_path, error);
    if (err == TD_OK)
        err = load(k, error);
    if (err == TD_OK)
        err = store_guard_reserve(k->file, error);
    if (err == TD_OK)
        *out = k;
    else
        node_keeper_close(k);
    return err;
}

void node_keeper_close(struct node_keeper *keeper)
{
    if (keeper != NULL)
        store_guard_close(keeper->file);
    free(keeper);
}

const struct td_addr *node_keeper_validator(const struct node_keeper *keeper)
{
    return &keeper->validator;
}

static void put(struct node_keeper *k, const struct store_guard_item *items, size_t count)
{
    if (!k->failed && store_guard_put(k->file, items, count, &k->failure) != TD_OK)
        k->failed = true;
}

static struct store_guard_item own_item(const struct node_keeper *k, uint8_t bytes[OWN_BYTES])
{
    struct td_writer w;
    td_writer_init(&w, bytes, OWN_BYTES);
    td_put_u64(&w, k->sequence);
    td_put_u64(&w, k->dispersed.epoch);
    td_put_u64(&w, k->dispersed.round);
    td_put_hash(&w, &k->dispersal);
    return (struct store_guard_item){SLOT_OWN, td_bytes_of(bytes, w.len)};
}

static void put_own(struct node_keeper *k)
{
    uint8_t bytes[OWN_BYTES];
    const struct store_guard_item item = own_item(k, bytes);
    put(k, &item, 1);
}

/* Guard and domain change together, and never back.  [P-18.4] */
static void enter_era(struct node_keeper *k, uint64_t era)
{
    uint8_t record[BFT_GUARD_BYTES_MAX], own[OWN_BYTES];
    if (era == k->guard.era || !bft_guard_enter_era(&k->guard, era))
        return;
    bft_domain_of_era(&k->domain, &k->chain, era);
    k->dispersed = (struct bft_slot){0};
    const struct store_guard_item items[] = {
        {SLOT_RECORD, td_bytes_of(record, bft_guard_encode(record, sizeof record, &k->guard))},
        {.slot = SLOT_LOCK},
        {.slot = SLOT_ENTRY},
        {.slot = SLOT_REDO},
        own_item(k, own)};
    put(k, items, sizeof items / sizeof items[0]);
}

/* ---- decisions */

static struct node_signer_answer refuse(enum node_signer_refusal refusal)
{
    return (struct node_signer_answer){.kind = NODE_SIGNER_REFUSED, .refusal = refusal};
}

static struct node_signer_answer sign(struct node_keeper *k, const struct td_hash *digest)
{
    struct node_signer_answer answer = {.kind = NODE_SIGNER_SIGNATURE};
    if (td_secp_sign(k->o.secp, k->o.key, digest, &answer.signature) != TD_OK) {
        snprintf(k->failure.text, sizeof k->failure.text, "cannot sign: %s",
                 td_secp_sign_error(k->o.key));
        k->failed = true;
    }
    return answer;
}

/* The sequence grows with every record, whatever the clocks say: peers follow the newest. */
static struct node_signer_answer attach(struct node_keeper *k, const struct node_signer_request *q,
                                        const uint8_t *node, uint64_t wall_ms)
{
    const struct p2p_chain chain = {k->o.genesis->params.chain_id, k->o.genesis->genesis_hash};
    const uint64_t sequence = wall_ms > k->sequence ? wall_ms : k->sequence + 1u;
    struct node_signer_answer answer = {.kind = NODE_SIGNER_ATTACHED};
    struct td_hash digest;
    if (p2p_record_init(&answer.record, sequence, node, &k->validator, q->host, q->port) != TD_OK)
        return refuse(NODE_SIGNER_MALFORMED);
    p2p_record_digest(&digest, &answer.record, &chain);
    answer.record.sig = sign(k, &digest).signature;
    k->sequence = sequence;
    enter_era(k, q->era);
    put_own(k);
    answer.guard = store_guard_get(k->file, SLOT_RECORD);
    answer.lock = store_guard_get(k->file, SLOT_LOCK);
    answer.entry = store_guard_get(k->file, SLOT_ENTRY);
    return answer;
}

/* Only the form is checked: the signer knows no validator sets, and whoever takes a certificate
 * from here verifies it. */
static bool is_certificate(struct node_keeper *k, struct td_bytes bytes)
{
    struct td_arena arena;
    struct bft_msg m;
    td_arena_init(&arena, k->arena, sizeof k->arena);
    return bytes.len == 0 || (bft_msg_decode(&m, &arena, bytes.ptr, bytes.len) == TD_OK &&
                              m.kind == BFT_MSG_CERTIFICATE &&
                              (m.u.certificate.kind == BFT_CERTIFICATE_QC ||
                               m.u.certificate.kind == BFT_CERTIFICATE_TC));
}

static bool is_header_of(const struct bft_header *h, const struct bft_vote *vote)
{
    struct td_hash hash;
    bft_header_hash(&hash, h);
    return td_hash_eq(&hash, &vote->hash) && h->epoch == vote->epoch && h->round == vote->round &&
           h->height == vote->height && h->parent_round < h->round;
}

/* Whether a batch is signed without being shown, as a node asks that does not find it in its
 * archive.  That passes only until a node has shown one.  last: the guard's record of the last
 * batch shown, or empty. */
static bool node_signer_admits_unshown(struct td_bytes last)
{
    return last.len == 0;
}

/* Two batches of one number cost the stake, and the guard's heights are not signed.  Fills what
 * SLOT_BATCH is to hold. */
static bool admits_batch(const struct node_keeper *k, const struct node_signer_request *q,
                         uint8_t next[NODE_GUARD_BATCH_BYTES])
{
    const struct td_bytes last = store_guard_get(k->file, SLOT_BATCH);
    if (q->kind != NODE_SIGNER_BATCH)
        return node_signer_admits_unshown(last);
    node_guard_batch_encode(next, k->guard.era, q->batch.number);
    return node_guard_batch_follows(next, last);
}

static bool shows_its_batch(const struct node_keeper *k, const struct node_signer_request *q)
{
    struct td_hash hash;
    node_closed_hash(&hash, &q->batch, &k->o.genesis->params, &q->inbox_acc);
    return td_hash_eq(&hash, &q->message.u.batch.batch_hash);
}

/* [P-10.7] */
static struct node_signer_answer sign_message(struct node_keeper *k,
                                              const struct node_signer_request *q)
{
    struct bft_signed m = q->message;
    struct td_hash digest;
    if ((m.kind == BFT_SIGNED_VOTE && !is_header_of(&q->header, &m.u.vote)) ||
        (q->kind == NODE_SIGNER_BATCH && !shows_its_batch(k, q)) || !is_certificate(k, q->lock) ||
        !is_certificate(k, q->entry))
        return refuse(NODE_SIGNER_MALFORMED);
    switch (bft_guard_admit(&k->guard, &m)) {
    case BFT_GUARD_CONFLICT:
        return refuse(NODE_SIGNER_CONFLICT);
    case BFT_GUARD_OLD:
        return refuse(NODE_SIGNER_OLD);
    case BFT_GUARD_LOCK:
        return refuse(NODE_SIGNER_LOCKED);
    case BFT_GUARD_SAME:
        return (struct node_signer_answer){.kind = NODE_SIGNER_SIGNATURE,
                                           .signature = *bft_signed_sig(&m)};
    case BFT_GUARD_OK:
        break;
    }
    uint8_t batch[NODE_GUARD_BATCH_BYTES];
    if (m.kind == BFT_SIGNED_BATCH && !admits_batch(k, q, batch))
        return refuse(NODE_SIGNER_OLD);
    bft_digest_signed(&digest, &k->domain, &m);
    const struct node_signer_answer answer = sign(k, &digest);
    *bft_signed_sig(&m) = answer.signature;
    bft_guard_keep(&k->guard, &m, q->header.parent_round);

    uint8_t record[BFT_GUARD_BYTES_MAX];
    struct store_guard_item items[4] = {
        {SLOT_RECORD, td_bytes_of(record, bft_guard_encode(record, sizeof record, &k->guard))}};
    size_t count = 1;
    if (q->kind == NODE_SIGNER_BATCH)
        items[count++] = (struct store_guard_item){SLOT_BATCH, td_bytes_of(batch, sizeof batch)};
    if (q->lock.len > 0)
        items[count++] = (struct store_guard_item){SLOT_LOCK, q->lock};
    if (q->entry.len > 0)
        items[count++] = (struct store_guard_item){SLOT_ENTRY, q->entry};
    put(k, items, count);
    return answer;
}

/* One for each round, and only for the newest proposal. */
static struct node_signer_answer sign_dispersal(struct node_keeper *k,
                                                const struct node_signer_request *q)
{
    const struct bft_slot slot = {q->plan.epoch, q->plan.round};
    const struct bft_slot proposed = {k->guard.propose.epoch, k->guard.propose.round};
    struct td_hash digest;
    if (!k->guard.present[BFT_SIGNED_PROPOSE - 1] || bft_slot_cmp(slot, proposed) != 0)
        return refuse(NODE_SIGNER_OLD);
    node_relay_digest(&digest, &k->domain.separator, &q->plan, &q->root);
    if (bft_slot_cmp(slot, k->dispersed) == 0)
        return td_hash_eq(&digest, &k->dispersal) ? sign(k, &digest) : refuse(NODE_SIGNER_CONFLICT);
    k->dispersed = slot;
    k->dispersal = digest;
    put_own(k);
    return sign(k, &digest);
}

/* Its EIP-712 domain has no salt, so it can stand for no message of consensus. */
static struct node_signer_answer sign_registration(struct node_keeper *k,
                                                   const struct node_signer_request *q)
{
    struct td_hash digest;
    if (td_addr_is_zero(&q->owner) || td_addr_is_zero(&q->registry))
        return refuse(NODE_SIGNER_MALFORMED);
    node_l1_registration_digest(&digest, k->o.genesis->l1_chain_id, &q->registry, &q->owner);
    return sign(k, &digest);
}

/* None of these can contradict another, so the guard is not asked. */
static struct node_signer_answer sign_for_l1(struct node_keeper *k,
                                             const struct node_signer_request *q)
{
    struct td_hash digest;
    if (q->kind == NODE_SIGNER_ENDORSE) /* [P-18.6] */
        enter_era(k, q->era + 1u);
    node_signer_l1_digest(&digest, &k->chain, q);
    return sign(k, &digest);
}

static struct node_signer_answer decide(struct node_keeper *k, const struct node_signer_request *q,
                                        const uint8_t *node, uint64_t wall_ms)
{
    switch (q->kind) {
    case NODE_SIGNER_IDENTIFY:
    case NODE_SIGNER_PROBE:
        if (!td_hash_eq(&q->genesis, &k->o.genesis->genesis_hash))
            return refuse(NODE_SIGNER_OTHER_CHAIN);
        return (struct node_signer_answer){.kind = NODE_SIGNER_IDENTITY, .validator = k->validator};
    case NODE_SIGNER_ATTACH:
        return attach(k, q, node, wall_ms);
    case NODE_SIGNER_SIGN:
    case NODE_SIGNER_BATCH:
        return sign_message(k, q);
    case NODE_SIGNER_DISPERSE:
        return sign_dispersal(k, q);
    case NODE_SIGNER_REGISTER:
        return sign_registration(k, q);
    case NODE_SIGNER_ABSENT:
    case NODE_SIGNER_START_ERA:
    case NODE_SIGNER_RESTART:
    case NODE_SIGNER_ENDORSE:
        return sign_for_l1(k, q);
    case NODE_SIGNER_HALT: /* the server's */
        break;
    }
    return refuse(NODE_SIGNER_MALFORMED);
}

enum td_error node_keeper_decide(struct node_keeper *keeper, struct node_signer_answer *answer,
                                 const struct node_signer_request *request,
                                 const uint8_t node[P2P_NOISE_KEY_BYTES], uint64_t wall_ms,
                                 struct store_error *error)
{
    *answer = decide(keeper, request, node, wall_ms);
    if (!keeper->failed)
        return TD_OK;
    *answer = (struct node_signer_answer){0};
    *error = keeper->failure;
    return TD_E_IO;
}
