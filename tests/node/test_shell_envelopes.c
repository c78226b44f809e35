/* Whole nodes with the encrypted mempool, and a payer at node 0.  [P-20] */
#include <criterion/criterion.h>

#include "chain/envelope/enclose.h"
#include "node/payer/payer.h"
#include "node/shell/backlog.h"
#include "node/shell/control.h"
#include "node/shell/opening.h"
#include "testnet/wallet/transfer.h"
#include "tests/node/l1_registry.h"

#define UNTIL(condition) SHELL_BED_UNTIL(&bed, 120, condition)

static struct shell_bed bed;
static struct l1_registry l1[4];
static struct envelope_key keys[5];
static const struct envelope_key *key_of[4];
static struct node_payer *payer;
static bool misnames_list; /* the payer, after each block */
static _Atomic uint64_t skipped_ns, skipped_wall_ms;

static struct node_shell *node(uint32_t i)
{
    return bed.node[i].shell;
}

static uint64_t mono_ns(void *ctx)
{
    (void)ctx;
    return shell_bed_now_ns() + skipped_ns;
}

static uint64_t wall_ms(void *ctx)
{
    return td_clock_system().wall_ms(ctx) + skipped_wall_ms;
}

static void on_block(void *ctx, uint64_t height)
{
    (void)height;
    if (ctx != bed.node || payer == NULL)
        return;
    node(0)->key_list->hash.b[0] ^= misnames_list;
    node_payer_block(payer);
    node(0)->key_list->hash.b[0] ^= misnames_list;
}

static void tune(struct node_shell_options *o)
{
    o->envelope_key = key_of[(struct shell_bed_node *)o->ctx - bed.node];
    o->clock.mono_ns = mono_ns;
    o->clock.wall_ms = wall_ms;
    o->on_block = on_block;
}

static struct node_envelopes status(uint32_t i)
{
    struct node_shell_status s;
    node_shell_status(node(i), &s);
    if (payer != NULL)
        node_payer_status(payer, &s.envelopes);
    return s.envelopes;
}

static void start(uint32_t i, const struct envelope_key *key)
{
    shell_bed_stop(&bed, i);
    key_of[i] = key;
    shell_bed_start(&bed, i);
}

static void set_up(void)
{
    shell_bed_init_as(&bed, &(struct shell_bed_chain){.validators = 4,
                                                      .interval_ms = 5,
                                                      .batch_blocks = 4,
                                                      .version = 2,
                                                      .contract = {{0xc0}}});
    bed.genesis->delta_ms = 25; /* a lapse takes 128 of them */
    for (uint8_t i = 0; i < 5; i++)
        envelope_key_init(&keys[i], (uint8_t[32]){i});
    for (uint32_t i = 0; i < 4; i++) {
        l1_registry_init(&l1[i], &bed);
        l1[i].listed = bed.node[i].upgrade.version = 3;
        l1_registry_seal(&l1[i], &bed, 15);
        bed.node[i].tune = tune;
        start(i, &keys[i]);
    }
    payer = node_payer_new(&(struct node_payer_options){.shell = node(0),
                                                        .base = bed.base,
                                                        .secp = bed.secp,
                                                        .key = &bed.node[0].key,
                                                        .chain_id = bed.genesis->chain_id,
                                                        .per_minute = 2,
                                                        .log = &bed.log,
                                                        .clock = node(0)->o.clock});
    UNTIL(status(0).offer == NODE_OFFER_OPEN);
}

static void tear_down(void)
{
    node_payer_free(payer);
    shell_bed_free(&bed);
}

TestSuite(shell_envelopes, .init = set_up, .fini = tear_down);

static struct exec_tx decoded(struct td_bytes raw)
{
    struct td_arena arena;
    struct exec_tx tx;
    td_arena_init(&arena, (uint64_t[8]){0}, 64);
    cr_assert(exec_tx_decode(&tx, &arena, raw, 0) == EXEC_TX_OK &&
              exec_tx_recover(&tx) == EXEC_TX_OK);
    return tx;
}

static struct td_bytes transfer(uint32_t from, uint64_t nonce)
{
    static uint8_t raw[3][NODE_TRANSFER_BYTES_MAX];
    const struct node_transfer t = {.chain_id = bed.genesis->chain_id,
                                    .nonce = nonce,
                                    .gas_limit = 21000,
                                    .fee_cap = td_wei_of_u64(100000000000),
                                    .to = {{0xaa}}};
    struct td_hash hash;
    size_t len;
    cr_assert_eq(node_transfer_sign(raw[from], &len, &hash, bed.secp, &bed.node[from].key, &t),
                 TD_OK);
    return td_bytes_of(raw[from], len);
}

static const char *submit(uint32_t from, uint64_t nonce)
{
    const struct td_bytes raw = transfer(from, nonce);
    const struct exec_tx tx = decoded(raw);
    return node_payer_submit(payer, &tx, raw, from);
}

/* Of account 0, past the payer. */
static struct td_bytes enclosed(struct td_bytes plaintext, uint64_t nonce, uint64_t last_height,
                                uint64_t fee_cap)
{
    static uint8_t raw[ENVELOPE_TX_BYTES_MAX];
    const struct envelope_plan plan = {.terms = {node(0)->self, nonce, last_height, 21000, 128},
                                       .fees.cap = fee_cap,
                                       .gas_limit = 50000};
    return td_bytes_of(raw, envelope_enclose(raw,
                                             &(struct l1_signer){bed.secp, &bed.node[0].key,
                                                                 bed.genesis->chain_id},
                                             node(0)->key_list, &plan, plaintext));
}

static void publish(struct td_bytes raw)
{
    const struct exec_tx tx = decoded(raw);
    cr_assert_leq(node_shell_submit(node(0), &tx, raw), NODE_MEMPOOL_QUEUED);
}

static uint64_t nonce_of(uint32_t account)
{
    struct exec_account a;
    node_chain_lock(node(0)->chain);
    cr_assert_eq(node_chain_account(node(0)->chain, &node(account)->self, &a), TD_OK);
    node_chain_unlock(node(0)->chain);
    return a.nonce;
}

/* Two transfers and a void envelope are due, and half of the shares are missing. */
static void stall(void)
{
    start(2, NULL);
    start(3, &keys[4]);
    UNTIL(status(2).key == NODE_OWN_KEY_UNREADABLE && status(3).key == NODE_OWN_KEY_DIFFERS);
    for (uint32_t i = 3; i-- > 0;) /* the first comes last, so that one block takes all */
        publish(enclosed(i < 2 ? transfer(i + 1u, 0) : td_bytes_of("\x7e", 1), i, UINT64_MAX,
                         100000000000));
    UNTIL(status(0).due == 3);
}

/* A letter for each entry: a digit opens so many; a and b are the plaintexts, x is another
 * transaction, i an inbox entry and c a target. */
static enum bft_consent vote_on(const char *letters)
{
    struct node_shell *s = node(0);
    struct bft_header h = {.epoch = s->view.epoch,
                           .round = s->view.round,
                           .height = s->final + 1u,
                           .prev_hash = s->view.final_hash,
                           .upgrades = 2,
                           .origin.deposit_count = 1};
    uint8_t opening[] = {EXEC_CONTROL_TYPE, EXEC_CONTROL_OPENING, 0},
            target[EXEC_CONTROL_TARGET_BYTES], bytes[1024];
    const struct td_bytes kinds[] = {transfer(0, 3),
                                     transfer(1, 0),
                                     transfer(2, 0),
                                     td_bytes_of("\x7e", 1),
                                     td_bytes_of(target, sizeof target),
                                     td_bytes_of(opening, sizeof opening)};
    struct td_bytes entries[8];
    exec_control_put_target(target, EXEC_NATIVE_TARGET_MIN);
    for (; *letters != '\0'; letters++) {
        entries[h.tx_count++] = kinds[strcspn("xabic", (char[]){*letters, 0})];
        opening[2] = *letters <= '9' ? (uint8_t)(*letters - '0') : opening[2];
    }
    h.payload_bytes = (uint32_t)node_payload_bytes(entries, h.tx_count);
    node_payload_encode(bytes, entries, h.tx_count);
    const struct td_bytes payload = td_bytes_of(bytes, h.payload_bytes);
    return node_chain_payload_fits(bed.genesis, &h, payload) ? shell_opening_vote(s, &h, payload)
                                                             : BFT_CONSENT_REFUSED;
}

/* Node 0 alone gets the shares of key 2, on the connection of node `from`. */
static void whisper(uint32_t from)
{
    uint8_t frame[SHELL_SHARES_BYTES_MAX];
    struct td_writer w;
    td_writer_init(&w, frame, sizeof frame);
    td_put_u8(&w, BFT_SHARES_KIND);
    td_put_u64(&w, node(0)->final);
    for (uint32_t i = 0; i < 3; i++)
        envelope_share(&shell_opening_due(node(0))->envelopes[i],
                       td_put_space(&w, ENVELOPE_SHARE_BYTES), &keys[2]);
    uint32_t peer = 0;
    UNTIL((peer = shell_peer_pick(node(0), node(0)->stats.steps)) != BFT_NO_PEER &&
          td_addr_eq(&node(0)->peers[peer].addr, &node(from)->self));
    shell_opening_frame(node(0), peer, td_bytes_of(frame, w.len));
}

static void expect_only_the_proposer_s_key(void)
{
    uint8_t data[EXEC_REGISTRATION_BYTES];
    const struct exec_controls controls = {.registration = data};
    envelope_key_register(&keys[4], data, &node(0)->config.domain.separator, &node(1)->self);
    for (uint32_t i = 1; i < 3; i++)
        cr_expect_eq(shell_controls_check(node(0),
                                          &(struct bft_header){.epoch = node(0)->view.epoch,
                                                               .proposer = node(i)->view.signer},
                                          &controls),
                     i == 1 ? NODE_L1_YES : NODE_L1_NO);
}

Test(shell_envelopes, only_the_due_plaintexts_follow_also_after_a_restart_and_over_the_backlog)
{
    static const char *const LIES[] = {"1a",   "1ab",  "0",    "2ba",  "2xab", "3xab",
                                       "3abx", "i2ab", "2abi", "c2ab", "2cab", "2abc"};
    struct td_hash hash;
    expect_only_the_proposer_s_key();
    stall();
    const uint64_t height = node(0)->final;
    whisper(3);
    cr_expect_eq(vote_on("2ab"), BFT_CONSENT_WAITS);
    whisper(2);
    UNTIL(vote_on("2ab") == BFT_CONSENT_GIVEN);
    cr_expect_eq(vote_on("2abx"), BFT_CONSENT_GIVEN);
    cr_expect(vote_on("") == BFT_CONSENT_WAITS && vote_on("xab") == BFT_CONSENT_WAITS);
    for (size_t i = 0; i < sizeof LIES / sizeof LIES[0]; i++)
        cr_expect_eq(vote_on(LIES[i]), BFT_CONSENT_REFUSED, "%s", LIES[i]);

    node_payer_free(payer);
    payer = NULL;
    for (uint32_t i = 0; i < 4; i++) {
        shell_bed_stop(&bed, i);
        l1[i].proofs[l1[i].head].capacity = 1;
    }
    for (uint32_t i = 0; i < 4; i++) {
        start(i, i == 1 ? NULL : &keys[i]);
        cr_assert_eq(shell_bed_transfer(&bed, i, 0, 3, &hash), NODE_MEMPOOL_OK);
    }
    cr_assert_not(shell_backlog_admits(node(0), height + 1u));
    UNTIL(node(0)->executed > height);
    cr_expect(nonce_of(1) == 1 && nonce_of(2) == 1 && nonce_of(0) == 3);
    cr_expect(status(0).opened == 2 && status(0).voided == 1 && status(0).lapsed == 0);
}

Test(shell_envelopes, a_block_that_opens_instead_of_raising_has_its_parent_s_payload_root)
{
    stall();
    whisper(2);
    whisper(3);
    UNTIL(vote_on("2ab") == BFT_CONSENT_GIVEN);
    struct node_shell *s = node(0);
    const struct bft_effect fx = {.u.make = {.epoch = s->view.epoch,
                                             .height = s->final + 1u,
                                             .prev_hash = s->view.final_hash,
                                             .version = 4,
                                             .empty = true,
                                             .raises = true}};
    cr_assert(shell_make_now(s, &fx, false));
    const struct shell_payload *built = shell_payload_of(s, &s->built_root);
    cr_expect_eq(built->count, 3);
    cr_expect_eq(built->root_version, 3);
}

Test(shell_envelopes, shares_that_have_left_are_sent_again_however_old_the_origin_is)
{
    stall();
    whisper(2);
    UNTIL(vote_on("2ab") == BFT_CONSENT_GIVEN); /* node 1 has sent its shares */
    node_payer_free(payer);
    payer = NULL;
    skipped_wall_ms = UINT64_C(13000000);
    start(0, &keys[0]);
    UNTIL(status(0).due == 3);
    whisper(2);
    UNTIL(vote_on("2ab") == BFT_CONSENT_GIVEN);
    cr_expect_eq(status(0).lapsed, 0);
}

Test(shell_envelopes, a_waiting_vote_fetches_its_parent_s_payload)
{
    stall();
    struct node_shell *s = node(0);
    UNTIL(s->final == s->executed);
    const struct shell_block *last = node_table_find(&s->blocks, &s->view.final_hash);
    const struct bft_header parent = last->header;
    struct shell_payload *p = node_table_find(&s->payloads, &parent.payload_root);
    node_blob_drop(p->bytes);
    p->bytes = NULL;
    cr_expect_eq(vote_on(""), BFT_CONSENT_WAITS);
    UNTIL(p->bytes != NULL);
    cr_expect_eq(s->final, parent.height);
}

Test(shell_envelopes, without_shares_they_lapse_and_are_refused_until_the_next_epoch)
{
    stall();
    const struct bft_view then = node(0)->view;
    UNTIL(status(1).due + status(2).due + status(3).due == 9);
    skipped_ns = BFT_LAPSE_NS;
    UNTIL(status(0).lapsed == 3);
    cr_expect(nonce_of(1) == 0 && node(0)->view.round > then.round + BFT_LAPSE_ROUNDS / 2u);
    if (node(0)->key_list_epoch == then.epoch)
        cr_expect_str_eq(submit(1, 0), node_offer_text(NODE_OFFER_LAPSED));
    const uint64_t lapsed = node(0)->executed;
    const struct bft_effect make = {.u.make.epoch = then.epoch};
    UNTIL(node_shell_head(node(1)) >= lapsed);
    start(1, &keys[1]);
    cr_expect(shell_opening_pauses(node(1), &make, BFT_DUTY_OPEN), "also after a restart");
    UNTIL(status(0).offer == NODE_OFFER_OPEN);
}

Test(shell_envelopes, the_payer_keeps_nonce_order_and_gets_past_dead_envelopes)
{
    const uint64_t least = bed.genesis->params.base_fee_min.w[0];
    publish(enclosed(transfer(2, 0), 0, 0, 100000000000)); /* expired */
    publish(enclosed(transfer(2, 0), 1, UINT64_MAX, least));
    cr_assert(submit(1, 1) == NULL && submit(1, 0) == NULL);
    cr_expect_str_eq(submit(1, 0), "already known");
    cr_expect_not_null(strstr(submit(1, 2), "too many"));
    cr_expect_eq(node_payer_nonce(payer, &node(1)->self, 0), 2);
    UNTIL(status(0).held == 0);
    cr_expect(nonce_of(1) == 2 && nonce_of(2) == 0 && status(0).dropped == 0);

    const uint64_t nonce = nonce_of(0);
    misnames_list = true;
    UNTIL(submit(2, 1) == NULL);
    publish(transfer(2, 0));
    UNTIL(status(0).dropped == 1);
    cr_expect(nonce_of(0) == nonce + 4u && nonce_of(2) == 1, "it encrypts again three times");
}
