/* `tandem prover verify --onchain`: a final proof to the contract that verifies it
 * (docs/internals/settlement.md), the header first, then its parts, then the end. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/mem.h"
#include "cli/prover/subcommands.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/image.h"
#include "prover/stark/contract.h"
#include "services/txmgr/txmgr.h"
#include "services/worker/proof_cut.h"
#include "services/worker/prover_programs.h"
#include "settlement/client/pace.h"
#include "settlement/client/proof.h"

struct posting {
    struct prover_command *c;
    struct l1_rpc *rpc;
    struct l1_txmgr txmgr;
    struct l1_proof proof;
    struct l1_pace pace;
    bool given_up;
    uint32_t reverts;
    struct td_hash reverted; /* the last of those transactions */
    uint64_t gas, floor;
};

/* Of this proof, and not given up: others stay where they are. */
static enum l1_need is_needed(void *ctx, const char *key, const struct l1_head *at)
{
    const struct posting *p = ctx;
    if (p->given_up && strstr(key, p->proof.id) != NULL)
        return L1_NEED_NO;
    return l1_proof_need(&p->proof, p->rpc, key, at, L1_NEED_LATER);
}

static int failed(struct posting *p, int code, const char *name, const char *why)
{
    return node_cli_fail(&p->c->cli, p->c->err, code, "%s: %s", name, why);
}

/* Hand the sender what the contract lacks. */
static int add_pieces(struct posting *p, bool *proven)
{
    struct l1_head head;
    const uint64_t now_ms = prover_now_ns() / 1000000u;
    if (l1_pace_due(&p->pace, now_ms))
        (void)l1_pace_seen(&p->pace, now_ms,
                           l1_rpc_head(p->rpc, L1_LATEST, &head) == TD_OK ? &head : NULL);
    enum td_error err =
        p->pace.seen ? l1_proof_step(&p->proof, p->rpc, p->txmgr.sender, &p->pace.head, proven)
                     : TD_E_BUSY;
    if (err == TD_E_NOTFOUND)
        return failed(p, NODE_EXIT_CHECK_FAILED, p->c->verifier, "no verifier of proofs there");
    return err == TD_OK || err == TD_E_BUSY
               ? NODE_EXIT_OK
               : failed(p, NODE_EXIT_IO, "L1", l1_sender_why(p->txmgr.sender));
}

/* One round for a piece: tell of it once a block has it, of the last once the statement is proven.
 */
static int tell(struct posting *p, uint32_t index, bool *proven)
{
    char name[L1_PROOF_NAME_BYTES];
    struct l1_progress now;
    struct l1_receipt receipt;
    const char *piece = l1_proof_name(&p->proof, name, index);
    int code = add_pieces(p, proven);
    if (code == NODE_EXIT_OK)
        code = l1_txmgr_await(&p->txmgr, name, piece, *proven ? L1_STAGE_WAITING : L1_STAGE_MINED,
                              &now);
    if (code != NODE_EXIT_OK)
        return code;
    if (now.stage == L1_STAGE_MINED && !now.success && !*proven) {
        const struct l1_failure *failure = l1_sender_failure(p->txmgr.sender, name);
        p->reverts += !td_hash_eq(&p->reverted, &now.tx);
        p->reverted = now.tx;
        return failure != NULL && !failure->by_contract && p->reverts < L1_TRIES_MAX
                   ? l1_txmgr_pause(&p->txmgr, piece, &now) /* for the try with more gas */
                   : node_cli_fail(&p->c->cli, p->c->err, NODE_EXIT_CHECK_FAILED,
                                   "%s: it reverted in its block\n%s", piece,
                                   l1_txmgr_failure(&p->txmgr, name));
    }
    if (now.stage >= L1_STAGE_MINED && p->proof.context != NULL &&
        (*proven || index <= p->proof.parts) &&
        l1_rpc_receipt(p->rpc, &now.tx, &receipt, NULL) == TD_OK) {
        const struct l1_call call = l1_proof_call(&p->proof, index);
        fprintf(p->c->out, "%-8s %8zu bytes  %10" PRIu64 " gas\n", piece, call.data.len,
                receipt.gas_used);
        p->gas += receipt.gas_used;
        p->floor += l1_call_gas(&call);
    } else if (*proven &&
               (now.stage < L1_STAGE_SENT || (now.stage == L1_STAGE_MINED && !now.success))) {
        fprintf(p->c->out, "%-8s was sent by somebody else\n", piece);
    } else {
        return l1_txmgr_pause(&p->txmgr, piece, &now);
    }
    fflush(p->c->out);
    return NODE_EXIT_OK;
}

static int send_all(struct posting *p)
{
    bool proven = false;
    int code = NODE_EXIT_OK;
    for (uint32_t i = 0; i < p->proof.parts + 2 && code == NODE_EXIT_OK; i++)
        while ((code = tell(p, i, &proven)) == L1_TXMGR_AGAIN)
            continue;
    return code;
}

/* ---- what is sent, and by whom */

int prover_verifier(struct prover_command *c, struct td_addr *out)
{
    if (!c->onchain && (c->l1 != NULL || c->verifier != NULL || c->sender != NULL))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--l1, --verifier and --sender go with --onchain");
    if (c->onchain && c->verifier == NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--onchain needs --verifier ADDRESS");
    return c->onchain ? node_cli_address(&c->cli, c->err, "--verifier", c->verifier, out)
                      : NODE_EXIT_OK;
}

static int open_account(struct posting *p)
{
    struct prover_command *c = p->c;
    char prefix[32];
    snprintf(prefix, sizeof prefix, "proof %s", p->proof.id);
    const int code = node_l1_connect(&c->cli, c->err, c->l1, &p->rpc);
    const struct l1_txmgr_config config = {.cli = &c->cli,
                                           .err = c->err,
                                           .role = L1_ROLE_PROOF,
                                           .rpc = p->rpc,
                                           .key_file = c->sender,
                                           .old_prefix = prefix,
                                           .waits_for_funds = true,
                                           .need = is_needed,
                                           .ctx = p};
    return code == NODE_EXIT_OK ? l1_txmgr_open(&p->txmgr, &config) : code;
}

/* What no nonce was spent on is no more to be sent: the next run tries anew. */
static void close_account(struct posting *p, int code)
{
    p->given_up = code == NODE_EXIT_CHECK_FAILED;
    if (p->given_up && l1_sender_step(p->txmgr.sender) != TD_OK)
        fprintf(p->c->err, "tandem prover verify: %s\n", l1_sender_why(p->txmgr.sender));
    l1_txmgr_close(&p->txmgr);
    l1_rpc_free(p->rpc);
}

int prover_contract(struct prover_command *c)
{
    struct prover_programs *programs;
    struct td_arena arena;
    struct td_bytes key;
    if (c->file == NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--out FILE is missing");
    int code = prover_programs_open(&c->w, &programs);
    if (code != NODE_EXIT_OK)
        return code;
    if (td_mem_arena_new(&arena, (size_t)64 << 20) != TD_OK)
        code = NODE_EXIT_INTERNAL;
    else if (prv_contract_encode(&key, &programs->aggregator.circuits.keys[PRV_CIRCUIT_FINAL],
                                 &arena) == TD_OK)
        code = prover_write_new(&c->w, c->file, key.ptr, key.len);
    else
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_CONFIG, "no contract takes such a key");
    td_mem_arena_free(&arena);
    prover_programs_close(programs);
    return code;
}

int prover_post(struct prover_command *c, const struct prv_key *key, struct td_bytes proof)
{
    struct posting *p = calloc(1, sizeof *p);
    if (p == NULL)
        return NODE_EXIT_INTERNAL;
    p->c = c;
    int code = prover_cut(&c->w, &p->proof, key, &c->verifier_address, proof);
    if (code == NODE_EXIT_OK)
        code = open_account(p);
    if (code == NODE_EXIT_OK)
        code = send_all(p);
    if (p->txmgr.sender != NULL)
        close_account(p, code);
    else
        l1_rpc_free(p->rpc);
    if (code == NODE_EXIT_OK)
        fprintf(c->out, "accepted: %" PRIu64 " gas in all, %" PRIu64 " of it for calldata\n",
                p->gas, p->floor);
    l1_proof_free(&p->proof);
    free(p);
    return code;
}
