/* Rows of final blocks that rotted on the disk: found by looking at two old blocks for each new
 * one, fetched again from peers.
 *
 *     new block ─▶ look [serve thread] ── well ──▶ the next two
 *                    ▲       └─ damaged ─▶ ask a peer ─▶ write over it ─┐
 *                    └─────────── again, after a second ───────────────┘
 *
 * A header is known by its child's prevHash, a payload by its root, so any peer's word will do; a
 * certificate is taken with its signatures verified.  What nobody else has (records, receipts), or
 * nobody gives, ends the process: its chain database is to be replaced. */
#include <stdlib.h>

#include "chain/blocks/record.h"
#include "node/shell/shell_internal.h"

/* At two for each new one a whole turn takes half as long as the chain is old. */
#define LOOK_HEIGHTS 2u
/* Fast blocks share a look: so many, or the first that reach so many bytes of payloads.  Looks
 * must outrun the fastest chain of small blocks, or they never return to the oldest one. */
#define LOOK_NS INT64_C(100000000)
#define LOOK_HEIGHTS_MAX 1024u
#define LOOK_BYTES (64u << 10)
#define ASK_NS INT64_C(1000000000)
/* A minute of blocks, and every peer of a full mesh of sixty asked. */
#define TRIES_MAX 60u

/* ---- on the serve thread */

/* The header of `height` by its child's word; false: the child is damaged itself. */
static bool identify(struct node_shell *s, struct shell_look *k, uint64_t height,
                     struct td_arena *arena)
{
    struct node_block child;
    k->hash = k->head_hash;
    if (height == k->head)
        return true;
    enum td_error err =
        node_block_load(s->o.genesis, s->serve_reader, height + 1u, false, false, arena, &child);
    k->hash = child.header.prev_hash;
    return err == TD_OK;
}

/* How a part of a block reads; what it took of the arena is given back. */
static bool part_rotten(struct node_shell *s, uint64_t height, bool payload, struct td_arena *arena,
                        struct node_block *out)
{
    struct td_arena_mark mark = td_arena_mark(arena);
    enum td_error err =
        node_block_load(s->o.genesis, s->serve_reader, height, payload, false, arena, out);
    td_arena_rewind(arena, mark);
    return err == TD_E_CORRUPT;
}

static bool cert_rotten(struct node_shell *s, enum node_cert kind, uint64_t height,
                        struct td_arena *arena)
{
    struct td_bytes bytes;
    struct td_arena_mark mark = td_arena_mark(arena);
    enum td_error err = store_chain_cert(s->serve_reader, (uint32_t)kind, height, arena, &bytes);
    td_arena_rewind(arena, mark);
    return err == TD_E_CORRUPT;
}

static void look_at(struct node_shell *s, struct shell_look *k, uint64_t height,
                    struct td_arena *arena)
{
    struct node_block b;
    struct td_bytes bytes;
    if (part_rotten(s, height, false, arena, &b)) {
        while (!identify(s, k, height, arena))
            height++; /* from the top down, each by its child */
        k->damage = SHELL_ROT_BLOCK;
    } else {
        k->root = b.header.payload_root;
        k->bytes += b.header.payload_bytes;
        if (part_rotten(s, height, true, arena, &b))
            k->damage |= SHELL_ROT_PAYLOAD;
        if (store_chain_receipts(s->serve_reader, height, arena, &bytes) == TD_E_CORRUPT)
            k->damage |= SHELL_ROT_OWN;
    }
    if (cert_rotten(s, NODE_CERT_ATTEST, height, arena))
        k->damage |= SHELL_ROT_CERT;
    if (cert_rotten(s, NODE_CERT_PROOF, height, arena))
        k->damage |= SHELL_ROT_PROOF;
    k->height = height;
}

void shell_look_run(struct node_shell *s, struct shell_look *k, struct td_arena *arena)
{
    for (uint32_t i = 0; i < k->count && k->damage == 0 && k->from + i < k->head; i++) {
        struct td_arena_mark mark = td_arena_mark(arena);
        look_at(s, k, k->from + i, arena);
        td_arena_rewind(arena, mark);
        if (k->bytes >= LOOK_BYTES)
            k->count = i + 1u;
    }
    k->done = true;
}

/* ---- asking */

static void give_up(struct node_shell *s)
{
    struct shell_mend *m = &s->mend;
    if ((m->damage & ~(SHELL_ROT_CERT | SHELL_ROT_PROOF)) == 0) {
        shell_write_mend(s, m, NULL, NULL, NULL, NULL); /* nobody has one: then nor do we */
        return;
    }
    shell_stop(s, NODE_EXIT_CORRUPT, NODE_T_ROTTEN,
               "the chain database is damaged, and no peer can mend it",
               "look at the disk; then restore a backup or let the node sync anew: "
               "docs/operate/troubleshooting.md, \"Damaged database\"");
}

static void ask(struct node_shell *s)
{
    struct shell_mend *m = &s->mend;
    uint32_t known = SHELL_ROT_BLOCK | SHELL_ROT_CERT;
    m->asked_ns = shell_mono(s);
    if ((m->damage & SHELL_ROT_OWN) != 0 || m->tries >= TRIES_MAX) {
        give_up(s);
        return;
    }
    if ((m->damage & SHELL_ROT_PAYLOAD) != 0)
        shell_payload_again(s, &m->root);
    m->peer = (m->damage & known) == 0 ? BFT_NO_PEER : shell_peer_pick(s, m->tries);
    m->tries++;
    if (m->damage == SHELL_ROT_PROOF)
        give_up(s);
    if (m->peer == BFT_NO_PEER)
        return;
    struct bft_msg q = {.kind = BFT_MSG_GET_BLOCKS,
                        .u.get_blocks = {.from = m->height, .count = 1}};
    shell_send(s, m->peer, &q);
}

void shell_looked(struct node_shell *s, const struct shell_look *k)
{
    struct shell_mend *m = &s->mend;
    m->looking = false;
    if (!k->done || s->halted)
        return;
    const struct td_log_field fields[] = {TD_LOG_U64("h", k->height),
                                          TD_LOG_U64("parts", k->damage)};
    if (k->damage == 0) {
        uint64_t next = k->from + k->count;
        if (m->height != 0) {
            next = m->next; /* a block below may have waited for this one */
            s->stats.rows_mended++;
            TD_LOG(s->o.log, TD_LOG_INFO, "storage", "a damaged block is whole again",
                   TD_LOG_U64("h", m->height));
        }
        *m = (struct shell_mend){
            .next = next, .head = m->head, .looked_ns = m->looked_ns, .peer = BFT_NO_PEER};
        return;
    }
    if (m->height != k->height) {
        *m = (struct shell_mend){.next = k->from,
                                 .head = m->head,
                                 .looked_ns = m->looked_ns,
                                 .height = k->height,
                                 .peer = BFT_NO_PEER};
        td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                    .mod = "storage",
                                                    .msg = "a block on disk fails its checksum",
                                                    .code = NODE_T_ROT,
                                                    .hint = "it is fetched again; look at the disk",
                                                    .fields = fields,
                                                    .field_count = 2});
    }
    m->damage = k->damage;
    m->hash = k->hash;
    m->root = k->root;
    ask(s);
}

void shell_look_next(struct node_shell *s)
{
    struct shell_mend *m = &s->mend;
    uint64_t head = node_shell_head(s); /* on disk with all below it */
    bool waits = m->height != 0 && shell_mono(s) - m->asked_ns < ASK_NS;
    bool soon = head > 2 && shell_mono(s) - m->looked_ns < LOOK_NS;
    if (m->looking || waits || soon || s->view.syncing || s->halted || head < 2)
        return;
    if (m->height != 0 && m->height < s->lowest) /* pruned meanwhile */
        *m = (struct shell_mend){.head = m->head, .peer = BFT_NO_PEER};
    if (m->next < s->lowest || m->next >= head)
        m->next = s->lowest;
    struct shell_look *k = calloc(1, sizeof *k);
    if (k == NULL)
        return;
    k->from = m->height != 0 ? m->height : m->next;
    k->head = head;
    uint64_t due = head > m->head ? LOOK_HEIGHTS * (head - m->head) : 1u;
    k->count = due < LOOK_HEIGHTS_MAX ? (uint32_t)due : LOOK_HEIGHTS_MAX;
    if (m->height != 0)
        k->count = 1;
    m->head = head;
    k->head_hash = s->final_hash[head % NODE_BLOCKS_MAX];
    m->looking = true;
    m->looked_ns = shell_mono(s);
    shell_serve_look(s, k);
}

/* ---- answers */

/* What later header checks need of the chain up to this block, from the one before. */
static struct node_blob *state_of(struct node_shell *s, const struct bft_header *h)
{
    const size_t room = (size_t)1u << 20; /* a header and records, a few KiB */
    struct node_blob *out = NULL;
    struct node_block before;
    struct td_arena arena;
    void *memory = malloc(room);
    if (memory == NULL)
        return NULL;
    td_arena_init(&arena, memory, room);
    enum td_error err =
        node_block_load(s->o.genesis, s->reader, h->height - 1u, false, false, &arena, &before);
    /* Before the lowest there is none, and nothing reads its state. */
    if ((err == TD_OK || (err == TD_E_NOTFOUND && h->height == s->lowest)) &&
        (out = node_blob_new(NODE_STATE_BYTES)) != NULL) {
        struct bft_chain_state state;
        bft_chain_step(&state, &before.state, &before.header, h);
        node_chain_state_encode(out->bytes, &state);
    }
    free(memory);
    return out;
}

bool shell_mend_arrived(struct node_shell *s, uint32_t peer, const struct bft_blocks *b,
                        bool verified)
{
    struct shell_mend *m = &s->mend;
    struct node_blob *header = NULL, *state = NULL, *cert = NULL;
    struct td_hash hash;
    if (m->height == 0 || peer != m->peer || b->from != m->height)
        return false;
    m->peer = BFT_NO_PEER;
    if (b->header_count == 0)
        return true; /* another is asked in a second */
    const struct bft_header *h = &b->headers[0];
    bft_header_hash(&hash, h);
    if ((m->damage & SHELL_ROT_BLOCK) != 0 && td_hash_eq(&hash, &m->hash) &&
        h->height == m->height && (state = state_of(s, h)) != NULL)
        header = shell_encode_header(h);
    const struct bft_attest_cert *a = b->proof.kind == BFT_PROOF_ATTEST ? b->proof.attest : NULL;
    if ((m->damage & SHELL_ROT_CERT) != 0 && verified && a != NULL &&
        a->fields.height == m->height) {
        struct bft_msg out = {.kind = BFT_MSG_ATTEST_CERT, .u.attest_cert = *a};
        cert = shell_encode_msg(&out);
    }
    if (!verified && (m->damage & (SHELL_ROT_BLOCK | SHELL_ROT_PAYLOAD)) == 0)
        m->tries = TRIES_MAX; /* whoever signed it is forgotten here: it cannot be had */
    if ((header != NULL && state != NULL) || cert != NULL) {
        shell_write_mend(s, m, h, header, state, cert);
    } else {
        node_blob_drop(header);
        node_blob_drop(state);
    }
    return true;
}
