/* Somebody who has every validator's key of a local network, and one factor at a time.  Each attack
 * is a transaction in a block of L1; beside it stands a control that differs in the one point and
 * would go through, so that a refusal is never for a slip of the forger's.
 *
 *     factors   needs a proof that the verifier has accepted and the chain has not used yet
 *     old-set   needs an epoch whose validators are others than the first ones */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/exit_codes.h"
#include "consensus/digest.h"
#include "home/home.h"
#include "home/l1_client.h"
#include "l1/data/chunks.h"
#include "l1/deploy/plan.h"
#include "testnet/byz/attacks.h"
#include "testnet/network/accounts.h"
#include "testnet/network/rpc.h"
#include "testnet/services/services.h"

#define ACCOUNT 8u /* of the development accounts: pays */
#define GAS 8000000u
#define FEE UINT64_C(100000000000)
#define TIP UINT64_C(1000000000) /* geth builds no block with a tip of a few wei */
#define LOOK_NS 100000000L
#define LOOKS 600u
#define UNDO_MAX 4u /* blocks of L1 */

static const struct node_cli_spec SPEC = {.command = "forge", .usage = ""};

static struct {
    struct testnet net;
    struct node_genesis genesis;
    char archive[NODE_PATH_BYTES];
    struct td_secp *secp;
    struct td_secp_key keys[TESTNET_NODES_MAX], payer;
    struct td_addr validators[TESTNET_NODES_MAX], account;
    struct td_addr beneficiary; /* of the proofs: n0's account on L1 */
    struct node_http_client anvil;
    struct node_l1_at l1;
    struct abi_status now;
    struct bft_set set;
    struct td_writer call;
    uint8_t calldata[L1_TX_BYTES_MAX], tx[2 * L1_TX_BYTES_MAX];
} f;

static void need(bool good, const char *what)
{
    if (good)
        return;
    printf("✗ %s\n", what);
    exit(NODE_EXIT_CHECK_FAILED);
}

static void rob_home(uint32_t node)
{
    static struct node_cli cli;
    char home[NODE_PATH_BYTES], *argv[] = {"forge", "--home", home, NULL};
    struct node_key_file file;
    struct node_password password;
    testnet_path(home, &f.net, node, NULL);
    need(node_cli_parse(&cli, &SPEC, stdout, stdout, 3, argv) == NODE_EXIT_OK &&
             node_cli_load(&cli, stdout) == NODE_EXIT_OK &&
             node_home_signer(&cli, stdout, NULL, &file) == NODE_EXIT_OK &&
             node_home_password(&cli, stdout, NULL, false, &password) == NODE_EXIT_OK &&
             node_home_unlock(&cli, stdout, &file, &password, &f.keys[node]) == NODE_EXIT_OK,
         "a validator's key cannot be read");
    f.validators[node] = file.addr;
    if (node == 0) {
        node_home_archive_path(f.archive, &cli);
        node_cli_path(home, &cli, NODE_OPT_L1_KEYSTORE, "");
        node_home_key_look(&file, home);
        f.beneficiary = file.addr;
        need(node_home_genesis(&cli, stdout, &f.genesis) == NODE_EXIT_OK && f.genesis.development,
             "this is no development chain");
    }
    node_cli_free(&cli);
}

/* ---- calls */

static void look(void)
{
    need(l1_rpc_head(f.l1.rpc, L1_LATEST, &f.l1.head) == TD_OK &&
             node_l1_read_status(&f.l1, &f.genesis.contract, &f.now) == TD_OK,
         l1_rpc_why(f.l1.rpc));
}

static struct td_writer *new_call(void)
{
    td_writer_init(&f.call, f.calldata, sizeof f.calldata);
    return &f.call;
}

/* Why L1 would refuse f.call; "" if it would not. */
static const char *verdict(void)
{
    static char text[NODE_L1_ERROR_BYTES];
    const struct l1_rpc_call call = {
        .to = f.genesis.contract, .gas = GAS, .data = td_bytes_of(f.call.ptr, f.call.len)};
    uint8_t reason[4];
    bool reverted = true;
    look();
    need(l1_rpc_try(f.l1.rpc, &call, &f.l1.head, &reverted, reason) == TD_OK, l1_rpc_why(f.l1.rpc));
    return reverted ? node_l1_error_text(text, reason) : "";
}

/* Into a block, where it must fail for this reason, or succeed if that is "". */
static void send_call(const char *what, const char *wanted)
{
    const struct l1_signer by = {f.secp, &f.payer, f.genesis.l1_chain_id};
    const struct l1_call call = {
        .to = f.genesis.contract, .gas_limit = GAS, .data = td_bytes_of(f.call.ptr, f.call.len)};
    const char *reason = verdict();
    struct l1_receipt receipt;
    struct td_writer tx;
    struct td_hash hash;
    uint64_t nonce, cap_wei;
    td_writer_init(&tx, f.tx, sizeof f.tx);
    need(l1_rpc_nonce(f.l1.rpc, &f.account, &f.l1.head, &nonce) == TD_OK &&
             l1_tx_sign(&tx, &hash, &by, nonce, &(struct l1_fees){.cap = FEE, .tip = TIP}, &call) ==
                 TD_OK &&
             l1_rpc_submit(f.l1.rpc, td_bytes_of(tx.ptr, tx.len), &cap_wei) == L1_TX_ACCEPTED,
         "L1 takes no transaction");
    for (uint32_t i = 0; l1_rpc_receipt(f.l1.rpc, &hash, &receipt, NULL) != TD_OK; i++) {
        need(i < LOOKS, "no block takes the transaction");
        nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    printf("%s: %s%s\n", what, receipt.success ? "accepted" : "reverted, ", reason);
    need(strcmp(reason, wanted) == 0 && (receipt.success != 0) == (wanted[0] == '\0'),
         "that is not what L1 must say");
}

/* Waits for one that is still to end. */
static struct node_archive_batch batch_of(uint64_t number)
{
    struct node_archive_batch b;
    for (uint32_t i = 0; node_archive_batch(f.archive, number, &b) != TD_OK; i++) {
        need(i < LOOKS, "n0 lacks a batch");
        nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    return b;
}

/* f.call: commit `b`, signed by the least quorum of the validators of `epoch`, less `fewer`. */
static void put_commit(struct node_archive_batch *b, uint64_t epoch, uint32_t fewer)
{
    struct td_sig sigs[BFT_SIGNERS_MAX];
    struct bft_batch_cert cert = {.sigs = sigs};
    struct node_l1_chunks chunks;
    struct bft_domain domain;
    struct td_hash digest;
    look();
    need(node_l1_read_signers(&f.l1, &f.genesis.contract, epoch, &f.set) == TD_OK, "no such epoch");
    bft_set_advance(&f.set, &f.set, b->closed.epoch);
    bft_domain_init(&domain, f.genesis.l1_chain_id, &f.genesis.contract, f.genesis.chain_id,
                    &f.genesis.genesis_hash);
    node_closed_hash(&b->hash, &b->closed, &f.genesis.params, &b->inbox_acc);
    bft_digest_batch(&digest, &domain, b->closed.epoch, &f.set.hash, &b->hash);
    for (uint64_t weight = 0; weight < f.set.quorum;)
        weight += f.set.v[cert.sig_count++].stake;
    cert.sig_count -= fewer;
    for (uint32_t i = 0; i < cert.sig_count; i++) {
        uint32_t node = 0;
        while (node < testnet_keyed(&f.net) && !td_addr_eq(&f.validators[node], &f.set.v[i].addr))
            node++;
        need(node < testnet_keyed(&f.net) &&
                 td_secp_sign(f.secp, &f.keys[node], &digest, &sigs[i]) == TD_OK,
             "a validator is not of this network");
        bft_bitmap_add(&cert.signers, i);
    }
    need(node_l1_chunks_read(&chunks, f.archive, b) == TD_OK, "n0 lacks a block");
    node_l1_put_commit_chunks(new_call(), b, &cert, chunks.list, chunks.count);
    node_l1_chunks_free(&chunks);
}

/* f.call: n0's proof, from the last proven batch, is one of `b`. */
static void put_prove(const struct node_archive_batch *b)
{
    const struct node_archive_batch parent = batch_of(f.now.proven - (f.now.proven > 0));
    node_l1_put_prove_from(new_call(), f.now.proven > 0 ? &parent : NULL, b, &f.beneficiary);
}

/* The chain's own batches, until L1 has `count` of them and would take the next. */
static void commit_up_to(uint64_t count)
{
    for (look();; look()) {
        bool opens = f.now.last_block == f.now.epochs * f.genesis.epoch_length;
        if (!opens && f.now.committed >= count)
            return;
        struct node_archive_batch b = batch_of(f.now.committed - opens);
        if (opens)
            node_l1_put_epoch(new_call(), &b);
        else
            put_commit(&b, b.closed.epoch, 0);
        send_call(opens ? "the next epoch" : "an honest batch", "");
    }
}

/* ---- attacks */

static void let_unproven_expire(void)
{
    struct node_l1_delays delays;
    node_l1_delays(&delays, f.genesis.development);
    need(testnet_rpc_do(&f.anvil, "evm_increaseTime", "[%" PRIu32 "]", delays.stall + 60u) &&
             testnet_rpc_do(&f.anvil, "evm_mine", "[]"),
         f.anvil.why);
}

/* The batch that `prove` would take now: the control.  An honest node that was quicker is undone.
 */
static struct node_archive_batch batch_with_proof(void)
{
    for (uint32_t depth = 1;; depth++) {
        look();
        for (uint64_t n = f.now.proven; n < f.now.committed; n++) {
            struct node_archive_batch b = batch_of(n);
            put_prove(&b);
            if (verdict()[0] == '\0')
                return b;
        }
        need(depth <= UNDO_MAX &&
                 testnet_rpc_do(&f.anvil, "anvil_reorg", "[%" PRIu32 ",[]]", depth) &&
                 testnet_rpc_do(&f.anvil, "anvil_dropAllTransactions", "[]"),
             "no proof waits on L1: forge on \"finish\"");
    }
}

static void forge_factors(void)
{
    struct node_archive_batch b = batch_with_proof(), next = batch_of(b.closed.number + 1),
                              other = b;
    const struct node_archive_batch oldest = batch_of(f.now.proven);
    const struct abi_status before = f.now;
    commit_up_to(next.closed.number + 1);
    put_prove(&next);
    send_call("a quorum for one batch, the proof of another", "BadProof");

    let_unproven_expire();
    abi_chain_drop_unproven(new_call());
    send_call("unproven batches are dropped", "");
    commit_up_to(b.closed.number);
    put_commit(&b, b.closed.epoch, 0);
    need(verdict()[0] == '\0', "the control, with a quorum, would be refused too");
    put_commit(&b, b.closed.epoch, 1);
    send_call("the proven batch with one signature too few", "QuorumTooSmall");

    other.closed.post_state.b[0] ^= 1;
    put_commit(&other, b.closed.epoch, 0);
    send_call("a quorum commits another state", "");
    put_prove(&other);
    send_call("that state with the proof of the true one", "BadProof");
    put_prove(&b);
    send_call("the true one with the quorum of that state", "NotCommitted");
    let_unproven_expire(); /* longer than the delay of finality, and honest nodes may clean up */
    node_l1_put_finalize(new_call(), oldest.closed.number == b.closed.number ? &other : &oldest, 1);
    send_call("finalize by the quorum alone",
              before.finalized == before.proven ? "NotProven" : "HeaderMismatch");
    look();
    need(f.now.proven == before.proven && f.now.finalized == before.finalized, "L1's state moved");
}

static void forge_old_set(void)
{
    commit_up_to(0);
    struct node_archive_batch b = batch_of(f.now.committed);
    put_commit(&b, b.closed.epoch, 0);
    need(verdict()[0] == '\0', "the control, signed by this epoch's set, would be refused too");
    put_commit(&b, 0, 0);
    send_call("the next batch, signed by a quorum of the old set", "BadSignature");
    b.closed.epoch = 0;
    put_commit(&b, 0, 0);
    send_call("the same as a batch of their epoch", "BlockRange");
}

int byz_forge_run(const char *word, const char *dir)
{
    static struct node_cli cli = {.spec = &SPEC};
    char url[TESTNET_URL_BYTES];
    const bool factors = strcmp(word, "factors") == 0;
    need(factors || strcmp(word, "old-set") == 0, "usage: tandem-byz forge factors|old-set DIR");
    need(testnet_find(&f.net, &cli, stdout, dir) == NODE_EXIT_OK && testnet_has_gateway(&f.net),
         "no network with faults and an L1 of its own");
    testnet_l1_url(url, &f.net);
    testnet_rpc_init_l1(&f.anvil, &f.net);
    f.secp = td_secp_new();
    need(f.secp != NULL && node_l1_connect(&cli, stdout, url, &f.l1.rpc) == NODE_EXIT_OK &&
             testnet_rpc_do(&f.anvil, "anvil_dropAllTransactions", "[]"),
         "L1 does not answer");
    testnet_dev_key(f.secp, &f.payer, &f.account, ACCOUNT);
    for (uint32_t i = 0; i < testnet_keyed(&f.net); i++)
        rob_home(i);
    if (factors)
        forge_factors();
    else
        forge_old_set();
    return NODE_EXIT_OK;
}
