/* The remote signer by itself: its wire format, attempts to make it sign twice, and who may ask. */
#include <criterion/criterion.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <unistd.h>

#include "consensus/digest.h"
#include "l1/deploy/plan.h"
#include "node/signer/client.h"
#include "storage/fault.h"
#include "tests/node/signer_bed.h"

static struct shell_bed bed;
static struct signer_bed signer;
static struct bft_config config;
static uint8_t frame[NODE_SIGNER_FRAME_BYTES], again[NODE_SIGNER_FRAME_BYTES];

#define SIGNED 0 /* beside enum node_signer_refusal */

/* A node that says what the test wants. */
struct caller {
    struct node_signer_client *client;
    uint8_t secret[32];
    bool identified, in_use, done;
    const char *lost;
    int result; /* of the last request: SIGNED, a refusal, or -1 without an answer */
};
static struct caller callers[2];

static void set_up(void)
{
    cr_assert(store_fault_install());
    shell_bed_init(&bed, 4, 0);
    signer_bed_init(&signer, &bed);
    node_genesis_bft(bed.genesis, &config, &signer.validator);
}

static void tear_down(void)
{
    for (uint32_t i = 0; i < 2; i++)
        node_signer_client_free(callers[i].client);
    signer_bed_free(&signer);
    shell_bed_free(&bed);
}

TestSuite(signer, .init = set_up, .fini = tear_down);

/* ---- requests; `what` tells contents apart */

static struct node_signer_request message(struct bft_signed m)
{
    return (struct node_signer_request){.kind = NODE_SIGNER_SIGN, .message = m};
}

static struct node_signer_request propose(uint64_t epoch, uint64_t round, uint8_t what)
{
    return message((struct bft_signed){
        BFT_SIGNED_PROPOSE, .u.propose = {.epoch = epoch, .round = round, .hash = {{what}}}});
}

static struct node_signer_request vote(uint64_t epoch, uint64_t round, uint64_t parent_round)
{
    struct node_signer_request q = message((struct bft_signed){
        BFT_SIGNED_VOTE, .u.vote = {.epoch = epoch, .round = round, .height = 7}});
    q.header = (struct bft_header){
        .epoch = epoch, .round = round, .height = 7, .parent_round = parent_round};
    bft_header_hash(&q.message.u.vote.hash, &q.header);
    return q;
}

static struct node_signer_request commit(uint64_t epoch, uint64_t round, uint8_t what)
{
    return message((struct bft_signed){
        BFT_SIGNED_COMMIT, .u.commit = {.epoch = epoch, .round = round, .hash = {{what}}}});
}

static struct node_signer_request timeout(uint64_t epoch, uint64_t round, uint64_t lock)
{
    return message((struct bft_signed){
        BFT_SIGNED_TIMEOUT, .u.timeout = {.epoch = epoch, .round = round, .lock_round = lock}});
}

static struct node_signer_request attest(uint64_t epoch, uint64_t height, uint8_t what)
{
    return message((struct bft_signed){
        BFT_SIGNED_ATTEST,
        .u.attest.fields = {.epoch = epoch, .height = height, .state_commitment = {{what}}}});
}

static struct node_signer_request batch(uint64_t epoch, uint64_t height, uint8_t what)
{
    return message((struct bft_signed){
        BFT_SIGNED_BATCH, .u.batch = {.epoch = epoch, .height = height, .batch_hash = {{what}}}});
}

static struct node_signer_request shown_batch(uint64_t number, uint64_t height)
{
    struct node_signer_request q = batch(1, height, 0);
    q.kind = NODE_SIGNER_BATCH;
    q.batch = (struct node_closed){.version = 2, .number = number, .last_block = height};
    node_closed_hash(&q.message.u.batch.batch_hash, &q.batch, &bed.genesis->params, &q.inbox_acc);
    return q;
}

static struct node_signer_request disperse(uint64_t round, uint8_t what)
{
    return (struct node_signer_request){
        .kind = NODE_SIGNER_DISPERSE,
        .plan = {.epoch = 1, .round = round, .count = 3, .needed = 2, .bytes = 900},
        .root = {{what}}};
}

static const struct node_signer_request ATTACH = {
    .kind = NODE_SIGNER_ATTACH, .host = "node.example", .port = 30645};
static const struct node_signer_request REGISTER = {
    .kind = NODE_SIGNER_REGISTER, .registry = {{1}}, .owner = {{2}}};

static int result_of(const struct node_signer_answer *answer)
{
    return answer->kind == NODE_SIGNER_REFUSED ? (int)answer->refusal : SIGNED;
}

static int ask(struct node_signer_request request)
{
    const struct node_signer_answer answer = signer_bed_ask(&signer, request);
    return result_of(&answer);
}

static bool by_validator(const struct td_hash *digest, const struct td_sig *signature)
{
    struct td_addr who;
    return td_secp_recover(bed.secp, &who, NULL, digest, signature) == TD_OK &&
           td_addr_eq(&who, &signer.validator);
}

/* ---- wire format */

Test(signer, every_request_reads_back_and_no_part_or_extension_of_it_does)
{
    struct node_signer_request all[] = {{.kind = NODE_SIGNER_IDENTIFY, .genesis = {{9}}},
                                        ATTACH,
                                        REGISTER,
                                        disperse(3, 1),
                                        propose(1, 2, 3),
                                        commit(1, 2, 3),
                                        timeout(1, 3, 2),
                                        attest(1, 2, 3),
                                        batch(1, 2, 3),
                                        shown_batch(1, 2),
                                        {.kind = NODE_SIGNER_PROBE},
                                        {.kind = NODE_SIGNER_HALT},
                                        vote(1, 3, 2)};
    struct node_signer_request read;
    all[9].lock = td_bytes_of_text("lock");
    all[9].entry = td_bytes_of_text("entry");
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        const size_t len = node_signer_request_encode(frame, &all[i]);
        cr_assert_eq(node_signer_request_decode(&read, td_bytes_of(frame, len)), TD_OK, "%zu", i);
        cr_expect(node_signer_request_encode(again, &read) == len &&
                  memcmp(frame, again, len) == 0);
        cr_expect_neq(node_signer_request_decode(&read, td_bytes_of(frame, len + 1u)), TD_OK);
        for (size_t cut = 0; cut < len; cut++) {
            uint8_t *part = malloc(cut + 1u); /* a sanitizer sees a read past its end */
            memcpy(part + 1, frame, cut);
            cr_expect_neq(node_signer_request_decode(&read, td_bytes_of(part + 1, cut)), TD_OK,
                          "request %zu cut at %zu", i, cut);
            free(part);
        }
    }
}

Test(signer, every_answer_reads_back_and_no_part_of_it_does)
{
    const struct node_signer_answer all[] = {
        {.kind = NODE_SIGNER_IDENTITY, .validator = {{3}}, .in_use = true},
        {.kind = NODE_SIGNER_SIGNATURE, .signature = {{4}}},
        {.kind = NODE_SIGNER_REFUSED, .refusal = NODE_SIGNER_LOCKED},
        signer_bed_ask(&signer, ATTACH)};
    struct node_signer_answer read;
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        const size_t len = node_signer_answer_encode(frame, &all[i]);
        cr_assert_eq(node_signer_answer_decode(&read, td_bytes_of(frame, len)), TD_OK, "%zu", i);
        cr_expect(node_signer_answer_encode(again, &read) == len && memcmp(frame, again, len) == 0);
        for (size_t cut = 0; cut < len; cut++)
            cr_assert_neq(node_signer_answer_decode(&read, td_bytes_of(frame, cut)), TD_OK);
    }
}

/* ---- the keeper */

/* The signer restarts between the two requests of each attempt: only the disk can refuse. */
Test(signer, attempts_to_sign_twice_are_refused_over_a_restart)
{
    const struct {
        const char *name;
        struct node_signer_request first, second;
        enum node_signer_refusal refusal;
    } attempts[] = {
        {"two proposals", propose(1, 5, 1), propose(1, 5, 2), NODE_SIGNER_CONFLICT},
        {"two votes", vote(1, 5, 4), vote(1, 5, 3), NODE_SIGNER_CONFLICT},
        {"two commit votes", commit(1, 5, 1), commit(1, 5, 2), NODE_SIGNER_CONFLICT},
        {"two timeouts", timeout(1, 5, 3), timeout(1, 5, 4), NODE_SIGNER_CONFLICT},
        {"two attestations", attest(1, 9, 1), attest(1, 9, 2), NODE_SIGNER_CONFLICT},
        {"a height in two epochs", attest(1, 9, 1), attest(2, 9, 1), NODE_SIGNER_CONFLICT},
        {"a forgotten height", attest(1, 25, 1), attest(1, 9, 2), NODE_SIGNER_OLD},
        {"two batches", batch(1, 9, 1), batch(1, 9, 2), NODE_SIGNER_CONFLICT},
        {"an earlier batch", batch(1, 9, 1), batch(1, 8, 2), NODE_SIGNER_OLD},
        {"one number at two heights", shown_batch(3, 9), shown_batch(3, 10), NODE_SIGNER_OLD},
        {"a batch that is not shown", shown_batch(3, 9), batch(1, 10, 1), NODE_SIGNER_OLD},
        {"an earlier vote", vote(1, 5, 4), vote(1, 4, 3), NODE_SIGNER_OLD},
        {"vote after timeout", timeout(1, 5, 1), vote(1, 5, 4), NODE_SIGNER_OLD},
        {"commit after timeout", timeout(1, 5, 1), commit(1, 5, 1), NODE_SIGNER_OLD},
        {"lock below a commit", commit(1, 5, 1), timeout(1, 6, 4), NODE_SIGNER_LOCKED},
        {"lock below a vote's parent", vote(1, 5, 4), timeout(1, 6, 3), NODE_SIGNER_LOCKED},
        {"the epoch before", vote(2, 1, 0), timeout(1, 90, 0), NODE_SIGNER_OLD},
    };
    for (size_t i = 0; i < sizeof attempts / sizeof attempts[0]; i++) {
        struct td_hash digest;
        signer_bed_reopen(&signer, true);
        const struct node_signer_answer first = signer_bed_ask(&signer, attempts[i].first);
        bft_digest_signed(&digest, &config.domain, &attempts[i].first.message);
        cr_assert(by_validator(&digest, &first.signature), "%s", attempts[i].name);
        signer_bed_reopen(&signer, false);
        cr_expect_eq(ask(attempts[i].second), (int)attempts[i].refusal, "%s", attempts[i].name);
        const struct node_signer_answer repeated = signer_bed_ask(&signer, attempts[i].first);
        cr_expect(td_sig_eq(&repeated.signature, &first.signature), "%s", attempts[i].name);
    }
}

Test(signer, a_vote_cannot_hide_its_lock_behind_another_header)
{
    struct node_signer_request lower = vote(1, 5, 4), moved = vote(1, 5, 4);
    lower.header.parent_round = 0;
    moved.message.u.vote.round = 6;
    cr_expect_eq(ask(lower), NODE_SIGNER_MALFORMED);
    cr_expect_eq(ask(moved), NODE_SIGNER_MALFORMED);
    cr_expect_eq(ask(vote(1, 5, 4)), SIGNED);
}

Test(signer, what_is_no_certificate_is_not_stored)
{
    struct node_signer_request q = propose(1, 5, 1);
    q.entry = td_bytes_of_text("junk");
    cr_expect_eq(ask(q), NODE_SIGNER_MALFORMED);
}

/* [P-12.1], written without the guard. */
static bool is_evidence(const struct node_signer_request *x, const struct node_signer_request *y)
{
    const struct bft_signed *a = &x->message, *b = &y->message;
    const struct bft_slot at = bft_signed_slot(a), bt = bft_signed_slot(b);
    if (a->kind == b->kind)
        return bft_slot_cmp(at, bt) == 0 && !bft_signed_same(a, b);
    if (b->kind != BFT_SIGNED_TIMEOUT || at.epoch != bt.epoch || bt.round < at.round)
        return false;
    return (a->kind == BFT_SIGNED_COMMIT && b->u.timeout.lock_round < at.round) ||
           (a->kind == BFT_SIGNED_VOTE && b->u.timeout.lock_round < x->header.parent_round);
}

Test(signer, no_order_of_requests_and_restarts_yields_evidence)
{
    enum { REQUESTS = 1500 };
    static struct node_signer_request granted[REQUESTS];
    uint64_t state = 1;
    size_t count = 0;
    for (uint32_t i = 0; i < REQUESTS; i++) {
        state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
        const uint64_t epoch = (i + (state >> 20) % 60u) / 500u;
        const uint64_t round = 4u + i % 500u / 25u + (state >> 30) % 4u, height = round + i / 20u;
        const uint8_t what = (uint8_t)((state >> 40) % 3u);
        const struct node_signer_request choices[] = {
            propose(epoch, round, what), vote(epoch, round, round - 1u - what),
            commit(epoch, round, what),  timeout(epoch, round, round - 1u - what),
            attest(epoch, height, what), batch(epoch, height, what)};
        granted[count] = choices[(state >> 50) % 6u];
        count += ask(granted[count]) == SIGNED;
        if (i % 97u == 0)
            signer_bed_reopen(&signer, false);
    }
    cr_assert(count > REQUESTS / 20 && count < REQUESTS / 2, "%zu", count);
    for (size_t a = 0; a < count; a++)
        for (size_t b = 0; b < count; b++)
            if (is_evidence(&granted[a], &granted[b]))
                cr_assert_fail("messages %zu and %zu", a, b);
}

Test(signer, one_dispersal_for_the_newest_proposal)
{
    const struct node_signer_request q = disperse(5, 1);
    struct td_hash digest;
    cr_expect_eq(ask(q), NODE_SIGNER_OLD);
    cr_assert_eq(ask(propose(1, 5, 1)), SIGNED);
    const struct node_signer_answer answer = signer_bed_ask(&signer, q);
    node_relay_digest(&digest, &config.domain.separator, &q.plan, &q.root);
    cr_expect(by_validator(&digest, &answer.signature));
    signer_bed_reopen(&signer, false);
    cr_expect_eq(ask(disperse(5, 2)), NODE_SIGNER_CONFLICT);
    cr_expect_eq(ask(q), SIGNED);
    cr_expect_eq(ask(disperse(6, 2)), NODE_SIGNER_OLD);
}

Test(signer, address_records_name_the_caller_and_count_up_though_the_clock_stands)
{
    const struct p2p_chain chain = {bed.genesis->params.chain_id, bed.genesis->genesis_hash};
    const struct p2p_record first = signer_bed_ask(&signer, ATTACH).record;
    cr_expect_eq(p2p_record_verify(&first, bed.secp, &chain), TD_OK);
    cr_expect_arr_eq(first.transport, signer.nodes[0], 32);
    signer_bed_reopen(&signer, false);
    cr_expect_gt(signer_bed_ask(&signer, ATTACH).record.sequence, first.sequence);
}

Test(signer, a_registration_is_for_this_l1_and_a_real_owner)
{
    struct td_hash digest;
    const struct node_signer_answer answer = signer_bed_ask(&signer, REGISTER);
    node_l1_registration_digest(&digest, bed.genesis->l1_chain_id, &REGISTER.registry,
                                &REGISTER.owner);
    cr_expect(by_validator(&digest, &answer.signature));
    cr_expect_eq(ask((struct node_signer_request){.kind = NODE_SIGNER_REGISTER, .registry = {{1}}}),
                 NODE_SIGNER_MALFORMED);
}

Test(signer, after_a_failed_sync_not_even_the_same_message_is_answered)
{
    const struct node_signer_request q = vote(1, 5, 4);
    struct node_signer_answer answer;
    struct store_error error;
    store_fault_disk_set(STORE_FAULT_EIO);
    for (uint32_t i = 0; i < 2; i++) {
        cr_expect_eq(node_keeper_decide(signer.keeper, &answer, &q, signer.nodes[0], 1, &error),
                     TD_E_IO);
        cr_expect(td_sig_eq(&answer.signature, &(struct td_sig){{0}}));
        store_fault_disk_set(STORE_FAULT_NONE);
    }
}

/* ---- the server */

static void on_identified(void *ctx, const struct node_signer_answer *identity)
{
    struct caller *c = ctx;
    c->identified = true;
    c->in_use = identity->in_use;
}

static void on_lost(void *ctx, const char *why)
{
    struct caller *c = ctx;
    c->identified = false;
    c->lost = why;
}

static void on_answer(void *ctx, const struct node_signer_answer *answer)
{
    struct caller *c = ctx;
    c->done = true;
    c->result = answer == NULL ? -1 : result_of(answer);
}

/* With the transport key of the bed's node `node`. */
static struct caller *dial(uint32_t which, uint32_t node, const struct td_hash *genesis)
{
    struct caller *c = &callers[which];
    signer_bed_secret(c->secret, node);
    c->client =
        node_signer_client_new(&(struct node_signer_client_options){.base = bed.base,
                                                                    .signer = signer.peer,
                                                                    .secret = c->secret,
                                                                    .genesis = *genesis,
                                                                    .clock = td_clock_system(),
                                                                    .ctx = c,
                                                                    .identified = on_identified,
                                                                    .lost = on_lost});
    SHELL_BED_UNTIL(&bed, 20, c->identified || c->lost != NULL);
    return c;
}

static int call(struct caller *c, struct node_signer_request request)
{
    SHELL_BED_UNTIL(&bed, 20, c->identified);
    c->done = false;
    if (!node_signer_client_ask(c->client, &request, on_answer, c))
        return -1;
    SHELL_BED_UNTIL(&bed, 20, c->done);
    return c->result;
}

Test(signer, an_unlisted_node_and_another_chain_are_told_why)
{
    signer_bed_start(&signer);
    cr_expect_str_eq(dial(0, 2, &bed.genesis->genesis_hash)->lost,
                     node_signer_refusal_text(NODE_SIGNER_UNKNOWN_NODE));
    cr_expect_str_eq(dial(1, 0, &(struct td_hash){{1}})->lost,
                     node_signer_refusal_text(NODE_SIGNER_OTHER_CHAIN));
}

Test(signer, a_node_talks_to_no_signer_but_the_pinned_one)
{
    signer_bed_start(&signer);
    signer.peer.transport[0] ^= 1;
    const struct caller *c = dial(0, 0, &bed.genesis->genesis_hash);
    cr_assert_not_null(c->lost);
    cr_expect_not_null(strstr(c->lost, "another transport id"));
}

Test(signer, an_endorsement_detaches_the_node)
{
    signer_bed_start(&signer);
    struct caller *node = dial(0, 0, &bed.genesis->genesis_hash);
    cr_assert_eq(call(node, ATTACH), SIGNED);
    struct caller *command = dial(1, 0, &bed.genesis->genesis_hash);
    cr_expect_eq(call(command, (struct node_signer_request){.kind = NODE_SIGNER_RESTART, .era = 1}),
                 SIGNED);
    cr_expect_eq(call(node, vote(1, 5, 4)), SIGNED);
    cr_expect_eq(call(command, (struct node_signer_request){.kind = NODE_SIGNER_ENDORSE}), SIGNED);
    cr_expect_neq(call(node, vote(1, 6, 5)), SIGNED);
}

Test(signer, the_second_node_waits_and_then_is_bound_by_what_the_first_had_signed)
{
    signer_bed_start(&signer);
    struct caller *a = dial(0, 0, &bed.genesis->genesis_hash);
    cr_expect_eq(call(a, vote(1, 5, 4)), NODE_SIGNER_NOT_ATTACHED);
    cr_assert_eq(call(a, ATTACH), SIGNED);
    cr_assert_eq(call(a, vote(1, 5, 4)), SIGNED);
    struct caller *b = dial(1, 4, &bed.genesis->genesis_hash);
    cr_expect(b->in_use);
    cr_expect_eq(call(b, ATTACH), NODE_SIGNER_IN_USE);
    cr_expect_eq(call(b, vote(1, 6, 5)), NODE_SIGNER_NOT_ATTACHED);
    cr_expect_eq(call(b, REGISTER), SIGNED);

    do /* until no sign of life of the first comes between */
        signer.shift_ns += NODE_SIGNER_LEASE_NS;
    while (call(b, ATTACH) != SIGNED);
    cr_expect_neq(call(a, vote(1, 6, 5)), SIGNED);
    cr_expect_eq(call(b, vote(1, 5, 3)), NODE_SIGNER_CONFLICT);
    cr_expect_eq(call(b, timeout(1, 5, 3)), NODE_SIGNER_LOCKED);
    cr_expect_eq(call(b, vote(1, 6, 5)), SIGNED);
}

/* A connection from 127.0.0.`host` that says nothing; the server has looked at it on return. */
static int silent_connection(uint8_t host)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(0x7f000000u + host)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    at.sin_port = htons(signer.peer.port);
    cr_assert_eq(connect(fd, (struct sockaddr *)&at, sizeof at), 0);
    shell_bed_turn(&bed, 1);
    return fd;
}

static bool is_open(int fd)
{
    char byte;
    return recv(fd, &byte, 1, MSG_DONTWAIT) < 0;
}

Test(signer, strangers_do_not_push_out_a_node_that_is_in_its_handshake)
{
    enum { HOSTS = 10, EACH = 12 };
    int strangers[HOSTS * EACH];
    uint32_t of_the_last = 0;
    signer.stopped_ns = shell_bed_now_ns(); /* no deadline passes */
    signer_bed_start(&signer);
    const int node = silent_connection(1);
    for (uint32_t i = 0; i < HOSTS * EACH; i++)
        strangers[i] = silent_connection((uint8_t)(2u + i / EACH));
    cr_assert(dial(0, 0, &bed.genesis->genesis_hash)->identified);
    cr_expect(is_open(node));
    for (uint32_t i = 0; i < HOSTS * EACH; i++) {
        of_the_last += i / EACH == HOSTS - 1u && is_open(strangers[i]);
        close(strangers[i]);
    }
    cr_expect_leq(of_the_last, NODE_SIGNER_STRANGERS_PER_HOST);
    close(node);
}

Test(signer, a_server_that_cannot_write_sends_no_answer)
{
    const struct node_signer_request q = vote(1, 5, 4);
    signer_bed_start(&signer);
    struct caller *a = dial(0, 0, &bed.genesis->genesis_hash);
    cr_assert_eq(call(a, ATTACH), SIGNED);
    store_fault_disk_set(STORE_FAULT_FULL);
    a->done = false;
    cr_assert(node_signer_client_ask(a->client, &q, on_answer, a));
    SHELL_BED_UNTIL(&bed, 20, node_signer_server_failed(signer.server));
    signer_bed_stop(&signer);
    SHELL_BED_UNTIL(&bed, 20, a->done);
    cr_expect_eq(a->result, -1);
    store_fault_disk_set(STORE_FAULT_NONE);
}

Test(signer, batch_numbers_are_read_from_the_hash_and_ascend_within_an_era)
{
    struct node_signer_request relabelled = shown_batch(255, 10), next_era = ATTACH;
    relabelled.batch.number++;
    next_era.era = 1;
    cr_expect_eq(ask(shown_batch(255, 9)), SIGNED);
    cr_expect_eq(ask(relabelled), NODE_SIGNER_MALFORMED);
    cr_expect_eq(ask(shown_batch(256, 10)), SIGNED);
    cr_expect_eq(ask(shown_batch(255, 9)), SIGNED, "the same again");
    cr_expect_eq(ask(next_era), SIGNED);
    cr_expect_eq(ask(shown_batch(200, 5)), SIGNED);
}
