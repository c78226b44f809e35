/* Headers and payloads the node has met: put together from transactions it knows, fetched where
 * they are missing, kept until they are executed and a little longer for those who come late.
 *
 *     proposal: hashes ─▶ parts from the mempool, and from what came with it in shards
 *                              ╰─▶ rest from its sender ─▶ whole, from anybody
 *     final block without payload ──────────────────────────────────────▶ database, then anybody
 *
 * What was told to the core as ready went to the writer first, so it is on disk before a vote for
 * it leaves, or with it in the guard's file (signing.c). */
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/keccak_batch.h"
#include "node/shell/opening.h"
#include "node/shell/pool.h"
#include "node/shell/relaying.h"

/* Missing transactions asked for one by one up to here; beyond, the payload is asked for whole. */
#define PARTS_MAX (2u * BFT_BY_HASH_MAX)
/* Executed payloads stay this many heights for peers a little behind. */
#define KEEP_HEIGHTS 4u

/* ---- headers */

static void block_forget(struct node_shell *s, struct shell_block *b)
{
    if (b->held && s->mempool != NULL)
        shell_pool_release(s, &b->hash);
    node_table_remove(&s->blocks, &b->hash);
    free(b);
}

/* At the bound the lowest header goes: a peer can fill it only with what validators signed. */
static void blocks_trim(struct node_shell *s)
{
    struct shell_block *lowest = NULL, *b;
    uint32_t at = 0;
    if (s->blocks.count < NODE_BLOCKS_MAX)
        return;
    while ((b = node_table_next(&s->blocks, &at)) != NULL)
        if (!(b->final && b->header.height > s->executed) &&
            (lowest == NULL || b->header.height < lowest->header.height))
            lowest = b;
    if (lowest != NULL)
        block_forget(s, lowest);
}

struct shell_block *shell_block_add(struct node_shell *s, const struct td_hash *hash,
                                    const struct bft_header *h)
{
    struct shell_block *b = node_table_find(&s->blocks, hash);
    if (b != NULL)
        return b;
    blocks_trim(s);
    b = calloc(1, sizeof *b);
    if (b == NULL)
        return NULL;
    b->hash = *hash;
    b->header = *h;
    b->met_ns = shell_mono(s);
    if (!node_table_put(&s->blocks, b)) {
        free(b);
        return NULL;
    }
    return b;
}

/* ---- payloads */

static void recount(struct node_shell *s, struct shell_payload *p)
{
    size_t cost = p->bytes == NULL ? 0 : p->bytes->len;
    cost += p->hashes == NULL ? 0 : p->count * sizeof *p->hashes;
    cost += p->parts == NULL ? 0 : p->count * sizeof(struct node_blob *) + p->parts_bytes;
    cost += p->absent.cap * sizeof *p->absent.slot;
    s->payload_bytes += cost - p->cost;
    p->cost = cost;
}

static void parts_free(struct node_shell *s, struct shell_payload *p)
{
    s->assembling -= p->parts != NULL ? 1u : 0u;
    for (uint32_t i = 0; p->parts != NULL && i < p->count; i++)
        node_blob_drop(p->parts[i]);
    free(p->parts);
    p->parts = NULL;
    node_table_free(&p->absent);
    p->missing = 0;
    p->parts_bytes = 0;
}

static void payload_forget(struct node_shell *s, struct shell_payload *p)
{
    s->payload_bytes -= p->cost;
    node_table_remove(&s->payloads, &p->root);
    parts_free(s, p);
    node_blob_drop(p->bytes);
    free(p->hashes);
    free(p);
}

/* All whole payloads are on disk: over the bound the lowest go, to be read again if needed. */
static void payloads_trim(struct node_shell *s)
{
    while (s->payload_bytes > NODE_PAYLOADS_BYTES || s->payloads.count >= NODE_BLOCKS_MAX) {
        struct shell_payload *lowest = NULL, *p;
        uint32_t at = 0;
        while ((p = node_table_next(&s->payloads, &at)) != NULL)
            if (lowest == NULL || p->height < lowest->height)
                lowest = p;
        if (lowest == NULL)
            return;
        payload_forget(s, lowest);
    }
}

struct shell_payload *shell_payload_of(struct node_shell *s, const struct td_hash *root)
{
    struct shell_payload *p = node_table_find(&s->payloads, root);
    if (p != NULL)
        return p;
    payloads_trim(s);
    p = calloc(1, sizeof *p);
    if (p == NULL)
        return NULL;
    p->root = *root;
    p->source = BFT_NO_PEER;
    p->gas = s->o.genesis->params.gas_limit;
    if (!node_table_put(&s->payloads, p)) {
        free(p);
        return NULL;
    }
    return p;
}

/* ---- telling the core */

static void hold(struct node_shell *s, struct shell_block *b, const struct shell_payload *p)
{
    if (b->held || p->hashes == NULL || b->header.height <= s->executed)
        return;
    shell_pool_hold(s, &b->hash, p->hashes, p->count);
    b->held = true;
}

/* The disk forgets what was seen 64 executed blocks ago (persist.c): what a vote will stand on must
 * have been written for a height near the vote's. */
#define WRITTEN_HEIGHTS 32u

/* `p` NULL: the block is empty. */
static void tell(struct node_shell *s, struct shell_block *b, struct shell_payload *p)
{
    const struct td_bytes bytes = node_blob_view(p == NULL ? NULL : p->bytes);
    const enum bft_consent consent = shell_opening_vote(s, &b->header, bytes);
    if (consent == BFT_CONSENT_WAITS)
        return;
    enum node_l1_answer inbox = shell_l1_payload(s, &b->header, bytes);
    struct shell_local *l = inbox == NODE_L1_LATER ? NULL : calloc(1, sizeof *l);
    if (l == NULL)
        return; /* the block gets no vote from here, or a later one */
    l->kind = BFT_EV_PAYLOAD_READY;
    l->u.verdict.hash = b->hash;
    l->u.verdict.valid = consent == BFT_CONSENT_GIVEN && inbox == NODE_L1_YES &&
                         (p == NULL || (shell_payload_matches(p, &b->header) &&
                                        node_chain_payload_fits(s->o.genesis, &b->header, bytes)));
    b->told = true;
    shell_local_put(s, l);
    if (p == NULL)
        return;
    if (b->header.height > p->written + WRITTEN_HEIGHTS)
        shell_write_payload(s, p);
    hold(s, b, p);
}

void shell_payloads_retry(struct node_shell *s)
{
    struct shell_block *b;
    uint32_t at = 0;
    while ((b = node_table_next(&s->blocks, &at)) != NULL) {
        if (!b->proposed || b->told)
            continue;
        struct shell_payload *p = node_table_find(&s->payloads, &b->header.payload_root);
        if (b->header.tx_count == 0)
            tell(s, b, NULL);
        else if (p != NULL && p->bytes != NULL)
            tell(s, b, p);
    }
}

static void tell_all(struct node_shell *s, struct shell_payload *p)
{
    struct shell_block *b;
    uint32_t at = 0;
    while ((b = node_table_next(&s->blocks, &at)) != NULL)
        if (b->proposed && !b->told && td_hash_eq(&b->header.payload_root, &p->root))
            tell(s, b, p);
}

/* Hashes of the entries, malloc'ed; NULL: no payload at all. */
static struct td_hash *hashes_of(struct node_shell *s, struct td_bytes bytes, uint32_t *count)
{
    if (node_payload_decode(bytes, s->built_entries, count) != TD_OK || *count == 0)
        return NULL;
    struct td_hash *hashes = malloc(*count * sizeof *hashes);
    if (hashes != NULL)
        td_keccak256_batch(hashes, s->built_entries, *count);
    return hashes;
}

/* The list a proposal brought gives the root already: comparing with it is a tenth of the tree. */
static bool is_list_of(const struct shell_payload *p, const struct td_hash *hashes, uint32_t count)
{
    return p->hashes != NULL && p->count == count &&
           memcmp(p->hashes, hashes, count * sizeof *hashes) == 0;
}

/* A payload may come before its header, so both forms of the root are tried: the cheaper first. */
static const uint32_t ROOT_VERSIONS[] = {TD_PROTOCOL_EXECUTION_HASH, TD_PROTOCOL_FIRST};
#define ROOT_FORMS (sizeof ROOT_VERSIONS / sizeof ROOT_VERSIONS[0])

static bool is_payload(struct node_shell *s, struct shell_payload *p, const struct td_hash *hashes,
                       uint32_t count)
{
    struct td_hash root;
    if (is_list_of(p, hashes, count))
        return true;
    for (size_t i = 0; i < ROOT_FORMS; i++) {
        td_payload_root_batch(&root, s->built_hashes, hashes, count, ROOT_VERSIONS[i]);
        if (td_hash_eq(&root, &p->root)) {
            p->root_version = ROOT_VERSIONS[i];
            return true;
        }
    }
    return false;
}

/* Owns `hashes` and counts `bytes` for itself. */
static void take_over(struct node_shell *s, struct shell_payload *p, struct node_blob *bytes,
                      struct td_hash *hashes, uint32_t count)
{
    parts_free(s, p);
    free(p->hashes);
    p->hashes = hashes;
    p->count = count;
    p->bytes = node_blob_ref(bytes);
    recount(s, p);
}

/* Owns `hashes`.  The steps it causes may make room: p must not be used afterwards. */
static void arrived(struct node_shell *s, struct shell_payload *p, struct node_blob *bytes,
                    struct td_hash *hashes, uint32_t count)
{
    take_over(s, p, bytes, hashes, count);
    shell_write_payload(s, p);
    shell_opening_wake(s);
    tell_all(s, p);
    shell_local_run(s);
    shell_exec_next(s);
}

bool shell_payload_arrived(struct node_shell *s, struct shell_payload *p, struct node_blob *bytes)
{
    uint32_t count = 0;
    if (p->bytes != NULL)
        return true;
    struct td_hash *hashes = hashes_of(s, node_blob_view(bytes), &count);
    if (hashes == NULL || !is_payload(s, p, hashes, count)) {
        free(hashes);
        return false;
    }
    arrived(s, p, bytes, hashes, count);
    return true;
}

struct shell_payload *shell_payload_own(struct node_shell *s, const struct td_hash *root,
                                        struct node_blob *bytes, const struct td_hash *hashes,
                                        uint32_t count, uint32_t version, uint64_t gas)
{
    struct shell_payload *p = shell_payload_of(s, root);
    if (p == NULL || p->bytes != NULL)
        return p;
    struct td_hash *own = malloc(count * sizeof *own);
    if (own == NULL)
        return NULL;
    memcpy(own, hashes, count * sizeof *own);
    take_over(s, p, bytes, own, count);
    p->gas = gas;
    p->root_version = version;
    return p;
}

/* ---- putting together */

/* Every part was found by its hash, and the hashes give the root.  True: it is whole, and p must
 * not be used any more. */
static bool assemble(struct node_shell *s, struct shell_payload *p)
{
    for (uint32_t i = 0; i < p->count; i++)
        s->built_entries[i] = node_blob_view(p->parts[i]);
    struct node_blob *bytes = node_blob_new(node_payload_bytes(s->built_entries, p->count));
    if (bytes == NULL)
        return false;
    node_payload_encode(bytes->bytes, s->built_entries, p->count);
    struct td_hash *hashes = p->hashes;
    p->hashes = NULL; /* taken over below */
    arrived(s, p, bytes, hashes, p->count);
    node_blob_drop(bytes);
    return true;
}

/* One part.  False: more than a payload can hold, so no payload: its parts are given up. */
static bool part_put(struct node_shell *s, struct shell_payload *p, uint32_t i, struct td_bytes raw)
{
    if (p->parts_bytes + raw.len + 4u > s->o.genesis->payload_bytes_max) {
        parts_free(s, p);
        p->whole = true;
        return false;
    }
    p->parts[i] = node_blob_copy(raw);
    if (p->parts[i] == NULL)
        return true;
    p->parts_bytes += raw.len + 4u;
    p->missing--;
    return true;
}

/* Transactions that came along, each met in its turn. */
struct along {
    const struct td_bytes *entry; /* the shell's scratch */
    uint32_t count, at;
    struct td_hash hash; /* of entry[at] */
};

static void along_next(struct along *a, uint32_t at)
{
    a->at = at;
    if (at < a->count)
        td_keccak256(&a->hash, a->entry[at].ptr, a->entry[at].len);
}

/* Parts that are here; stops when they are more than a payload can hold. */
static void take_parts(struct node_shell *s, struct shell_payload *p, uint32_t version,
                       const struct node_blob *txs)
{
    const struct shell_rates rates = shell_booking_rates(&s->booking);
    const uint64_t limit = s->o.genesis->params.gas_limit;
    struct along a = {.entry = s->built_entries};
    if (node_payload_decode(node_blob_view(txs), s->built_entries, &a.count) != TD_OK)
        a.count = 0; /* the leader's fault, and it is asked for them */
    along_next(&a, 0);
    p->gas = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        struct node_mempool_tx tx = {0};
        bool known = shell_pool_find(s, &p->hashes[i], &tx);
        const uint64_t gas = known ? shell_gas_expected(&rates, version, &tx) : limit;
        if (a.at < a.count && td_hash_eq(&a.hash, &p->hashes[i])) {
            tx.raw = a.entry[a.at];
            known = true;
            along_next(&a, a.at + 1u);
        }
        p->gas += gas < limit - p->gas ? gas : limit - p->gas;
        if (known && !part_put(s, p, i, tx.raw)) {
            p->gas = limit;
            return;
        }
        /* A repeated hash, or one without memory, stays missing: the payload is fetched whole. */
        if (!known && node_table_find(&p->absent, &p->hashes[i]) == NULL)
            (void)node_table_put(&p->absent, &p->hashes[i]);
    }
}

/* Are these the hashes the root is made of?  They may still be of anything, the same one again and
 * again. */
static bool take_hashes(struct node_shell *s, struct shell_payload *p, const struct bft_proposal *m,
                        const struct node_blob *txs)
{
    struct td_hash root;
    uint32_t count = m->header.tx_count;
    const uint32_t version = bft_header_version(&m->header);
    td_payload_root_batch(&root, s->built_hashes, m->tx_hashes, count, version);
    if (!td_hash_eq(&root, &p->root))
        return false;
    p->root_version = version;
    p->hashes = malloc(count * sizeof *p->hashes);
    p->parts = calloc(count, sizeof(struct node_blob *));
    if (p->hashes == NULL || p->parts == NULL) {
        free(p->hashes);
        free(p->parts);
        p->hashes = NULL;
        p->parts = NULL;
        return false;
    }
    memcpy(p->hashes, m->tx_hashes, count * sizeof *p->hashes);
    s->assembling++;
    p->count = p->missing = count;
    node_table_init(&p->absent, s->payloads.secret);
    take_parts(s, p, version, txs);
    return true;
}

/* ---- asking */

uint32_t shell_peer_pick(const struct node_shell *s, uint64_t turn)
{
    uint32_t count = 0, at = 0;
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        count += s->peers[i].up ? 1u : 0u;
    if (count == 0)
        return BFT_NO_PEER;
    for (uint64_t left = turn % count;; at++)
        if (s->peers[at].up && left-- == 0)
            return at;
}

static uint32_t next_peer(const struct node_shell *s, const struct shell_payload *p)
{
    if (p->tries == 0 && p->source < BFT_PEERS_MAX && s->peers[p->source].up)
        return p->source;
    return shell_peer_pick(s, (uint64_t)p->source + p->tries);
}

/* Sooner than a slow link carries 2 MiB, but not from everybody at once: 250 ms, and from every
 * fourth try on twice as long, up to 2 s. */
static bool due(const struct node_shell *s, const struct shell_payload *p)
{
    int64_t wait = NODE_FETCH_RETRY_NS << (p->tries < 16 ? p->tries / 4u : 3u);
    return p->asked_ns == 0 || shell_mono(s) - p->asked_ns >= wait;
}

static void ask_hashes(struct node_shell *s, uint32_t peer, enum bft_object_kind kind,
                       const struct td_hash *hashes, uint32_t count)
{
    struct bft_msg m = {.kind = BFT_MSG_GET_BY_HASH};
    m.u.get_by_hash = (struct bft_get_by_hash){.kind = kind, .hash_count = count, .hashes = hashes};
    if (s->peers[peer].asked < NODE_ASKED_MAX)
        s->peers[peer].asked++;
    shell_send(s, peer, &m);
}

static void ask(struct node_shell *s, struct shell_payload *p)
{
    uint32_t peer = next_peer(s, p);
    p->asked_ns = shell_mono(s);
    if (peer == BFT_NO_PEER)
        return;
    p->tries++;
    /* Where most are missing the payload is shorter than its parts, and whoever proposes it may
     * have them nowhere else. */
    if (p->whole || p->parts == NULL || p->missing > PARTS_MAX || p->missing > p->count / 2u ||
        p->tries > 2) {
        ask_hashes(s, peer, BFT_OBJECT_PAYLOAD, &p->root, 1);
        return;
    }
    struct td_hash wanted[BFT_BY_HASH_MAX];
    uint32_t n = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->parts[i] != NULL)
            continue;
        wanted[n++] = p->hashes[i];
        if (n == BFT_BY_HASH_MAX) {
            ask_hashes(s, peer, BFT_OBJECT_TX, wanted, n);
            n = 0;
        }
    }
    if (n > 0)
        ask_hashes(s, peer, BFT_OBJECT_TX, wanted, n);
}

static void arm_for(struct node_shell *s, int64_t wait_ns)
{
    const int64_t at_ns = shell_mono(s) + wait_ns;
    if (event_pending(s->fetch_timer, EV_TIMEOUT, NULL) && s->fetch_at_ns <= at_ns)
        return;
    s->fetch_at_ns = at_ns;
    event_add(s->fetch_timer, &(struct timeval){.tv_usec = wait_ns / 1000});
}

static void arm(struct node_shell *s)
{
    arm_for(s, NODE_FETCH_RETRY_NS);
}

void shell_proposal_seen(struct node_shell *s, uint32_t peer, const struct bft_proposal *m,
                         const struct node_blob *txs)
{
    if (m->header.height > s->final + NODE_HEIGHTS_AHEAD)
        return;
    struct shell_block *b = shell_block_add(s, &m->hash, &m->header);
    if (b == NULL || b->told || !bft_awaits_payload(&s->config, &m->header))
        return;
    b->proposed = true;
    if (m->header.tx_count == 0) {
        tell(s, b, NULL);
        shell_local_run(s);
        return;
    }
    struct shell_payload *p = shell_payload_of(s, &m->header.payload_root);
    if (p == NULL)
        return;
    if (m->header.height > p->height)
        p->height = m->header.height;
    if (p->bytes != NULL) {
        tell(s, b, p);
        shell_local_run(s);
        return;
    }
    if (p->parts == NULL) {
        p->source = peer;
        if (p->hashes == NULL && !take_hashes(s, p, m, txs))
            p->whole = true;
        recount(s, p);
    }
    if (p->parts != NULL && p->missing == 0 && assemble(s, p))
        return;
    if (p->parts != NULL && p->asked_ns == 0) {
        p->patient_ns = shell_mono(s) + NODE_FETCH_PATIENCE_NS;
        arm_for(s, NODE_FETCH_PATIENCE_NS);
        return;
    }
    ask(s, p);
    arm(s);
}

/* True: it was there, and p must not be used any more. */
static bool from_disk(struct node_shell *s, struct shell_payload *p)
{
    void *memory = malloc(TD_PAYLOAD_BYTES_MAX + 64u);
    struct td_arena arena;
    struct td_bytes stored;
    bool found = false;
    if (memory == NULL)
        return false;
    td_arena_init(&arena, memory, TD_PAYLOAD_BYTES_MAX + 64u);
    if (store_chain_payload(s->reader, &p->root, &arena, &stored) == TD_OK) {
        struct node_blob *bytes = node_blob_copy(stored);
        found = bytes != NULL && shell_payload_arrived(s, p, bytes);
        node_blob_drop(bytes);
    }
    free(memory);
    return found;
}

void shell_payload_want(struct node_shell *s, const struct shell_block *b, uint32_t source)
{
    struct shell_payload *p = shell_payload_of(s, &b->header.payload_root);
    if (p == NULL || p->bytes != NULL)
        return;
    p->height = b->header.height;
    arm(s);
    if (shell_relay_waits(s, b->header.epoch, b->header.round) || !due(s, p) || from_disk(s, p))
        return;
    if (p->source == BFT_NO_PEER)
        p->source = source;
    p->whole = true;
    ask(s, p);
}

void shell_payload_again(struct node_shell *s, const struct td_hash *root)
{
    struct shell_payload *p = shell_payload_of(s, root);
    if (p == NULL)
        return;
    if (p->height < s->executed)
        p->height = s->executed; /* or it would be dropped before the answer */
    if (p->bytes != NULL) {
        shell_write_payload(s, p);
        return;
    }
    p->whole = true;
    ask(s, p);
}

/* ---- answers */

/* One transaction; true when it completed a payload (then the table changed). */
static bool part_arrived(struct node_shell *s, struct shell_payload *p, const struct td_hash *hash,
                         struct td_bytes raw)
{
    const struct td_hash *absent = node_table_find(&p->absent, hash);
    if (absent == NULL)
        return false;
    node_table_remove(&p->absent, hash);
    const bool fits = part_put(s, p, (uint32_t)(absent - p->hashes), raw);
    recount(s, p);
    return fits && p->missing == 0 && assemble(s, p);
}

void shell_tx_arrived(struct node_shell *s, const struct td_hash *hash, struct td_bytes raw)
{
    struct shell_payload *p;
    uint32_t at = 0;
    while (s->assembling > 0 && (p = node_table_next(&s->payloads, &at)) != NULL)
        if (part_arrived(s, p, hash, raw))
            return;
}

/* Which of those that are missing these are the entries of. */
static struct shell_payload *payload_by(struct node_shell *s, const struct td_hash *hashes,
                                        uint32_t count)
{
    struct shell_payload *p;
    struct td_hash root;
    uint32_t at = 0;
    while ((p = node_table_next(&s->payloads, &at)) != NULL)
        if (p->bytes == NULL && is_list_of(p, hashes, count))
            return p;
    for (size_t i = 0; i < ROOT_FORMS; i++) {
        td_payload_root_batch(&root, s->built_hashes, hashes, count, ROOT_VERSIONS[i]);
        p = node_table_find(&s->payloads, &root);
        if (p != NULL && p->bytes == NULL) {
            p->root_version = ROOT_VERSIONS[i];
            return p;
        }
    }
    return NULL;
}

static void payload_object(struct node_shell *s, struct td_bytes object)
{
    uint32_t count = 0;
    struct td_hash *hashes = hashes_of(s, object, &count);
    struct shell_payload *p = hashes == NULL ? NULL : payload_by(s, hashes, count);
    struct node_blob *bytes = p == NULL ? NULL : node_blob_copy(object);
    if (bytes != NULL)
        arrived(s, p, bytes, hashes, count);
    else
        free(hashes); /* nobody asked, or it came some other way */
    node_blob_drop(bytes);
}

/* Hashing megabytes is work: only as many answers are looked at as questions went out.  What comes
 * late was asked for all the same. */
void shell_objects_arrived(struct node_shell *s, uint32_t peer, const struct bft_by_hash *m)
{
    if (s->peers[peer].asked == 0) {
        p2p_penalize(s->net, peer, 10, "an answer that nobody asked for");
        return;
    }
    s->peers[peer].asked--;
    for (uint32_t i = 0; i < m->object_count; i++) {
        struct td_hash hash;
        if (m->kind != BFT_OBJECT_TX) {
            payload_object(s, m->objects[i]);
            continue;
        }
        td_keccak256(&hash, m->objects[i].ptr, m->objects[i].len);
        shell_tx_arrived(s, &hash, m->objects[i]);
    }
}

static bool wanted(const struct node_shell *s, const struct shell_payload *p)
{
    const struct shell_block *b;
    uint32_t at = 0;
    if (p->bytes != NULL)
        return false;
    while ((b = node_table_next(&s->blocks, &at)) != NULL)
        if (td_hash_eq(&b->header.payload_root, &p->root) && b->header.height > s->executed &&
            (b->final || (b->proposed && b->header.height > s->final)))
            return true;
    return false;
}

/* What came with the proposal may make asking needless. */
static bool coming(const struct node_shell *s, const struct shell_payload *p)
{
    const struct shell_block *b;
    uint32_t at = 0;
    while ((b = node_table_next(&s->blocks, &at)) != NULL)
        if (td_hash_eq(&b->header.payload_root, &p->root) &&
            shell_relay_waits(s, b->header.epoch, b->header.round))
            return true;
    return false;
}

void shell_fetch_tick(evutil_socket_t fd, short what, void *arg)
{
    struct node_shell *s = arg;
    struct shell_payload *p;
    uint32_t at = 0;
    bool any = false;
    (void)fd;
    (void)what;
    while ((p = node_table_next(&s->payloads, &at)) != NULL) {
        if (!wanted(s, p))
            continue;
        any = true;
        const int64_t patience_ns = p->patient_ns - shell_mono(s);
        if (patience_ns > 0)
            arm_for(s, patience_ns);
        else if (due(s, p) && !coming(s, p))
            ask(s, p);
    }
    if (any)
        arm(s);
}

/* ---- end of life */

void shell_payloads_drop(struct node_shell *s)
{
    uint64_t below = s->executed > KEEP_HEIGHTS ? s->executed - KEEP_HEIGHTS : 0;
    bool again = true;
    while (again) {
        again = false;
        uint32_t at = 0;
        for (struct shell_payload *p; (p = node_table_next(&s->payloads, &at)) != NULL;)
            if (p->height < below) {
                payload_forget(s, p);
                again = true;
                break;
            }
        at = 0;
        for (struct shell_block *b; !again && (b = node_table_next(&s->blocks, &at)) != NULL;)
            if (b->header.height < below) {
                block_forget(s, b);
                again = true;
            }
    }
}

void shell_payloads_free(struct node_shell *s)
{
    uint32_t at = 0;
    for (struct shell_payload *p; (p = node_table_next(&s->payloads, &at)) != NULL; at = 0)
        payload_forget(s, p);
    at = 0;
    for (struct shell_block *b; (b = node_table_next(&s->blocks, &at)) != NULL; at = 0)
        block_forget(s, b);
    node_table_free(&s->payloads);
    node_table_free(&s->blocks);
}
