#define _POSIX_C_SOURCE 200809L
/* `tandem prover verify --onchain`: a final proof to the contract that verifies it
 * (docs/internals/settlement.md), the header first, then its parts, then the end. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/hex.h"
#include "base/host/mem.h"
#include "base/host/secret.h"
#include "cli/prover_internal.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/image.h"
#include "l1/session/client.h"
#include "prover/stark/contract.h"
#include "services/worker/proof_cut.h"
#include "services/worker/prover_programs.h"
#include "settlement/client/pace.h"
#include "settlement/client/proof.h"
#include "settlement/client/revert.h"

#define LOOK_NS 500000000L
#define SAY_NS (30 * UINT64_C(1000000000))
/* A node may lag: only what is refused for so long is. */
#define REFUSED_NS (10 * UINT64_C(1000000000))
#define GIVE_UP_NS (600 * UINT64_C(1000000000))

struct posting {
    struct prover_command *c;
    struct l1_rpc *rpc;
    struct l1_sender *sender;
    struct l1_proof proof;
    struct l1_pace pace;
    bool given_up;
    uint32_t told;       /* pieces */
    uint64_t refused_ns; /* since when L1 would revert the next one; 0: it would not */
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

/* Tell of the next piece once a block has it; an exit code. */
static int tell(struct posting *p, bool proven)
{
    char name[L1_PROOF_NAME_BYTES], text[L1_REVERT_TEXT_BYTES];
    struct l1_progress now = {.stage = L1_STAGE_WAITING};
    struct l1_receipt receipt;
    const char *piece = l1_proof_name(&p->proof, name, p->told);
    enum td_error err = l1_sender_last_try(p->sender, name, &now);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return failed(p, NODE_EXIT_IO, piece, l1_sender_why(p->sender));
    if (now.stage != L1_STAGE_REFUSED)
        p->refused_ns = 0;
    else if (p->refused_ns == 0)
        p->refused_ns = prover_now_ns();
    if ((now.stage == L1_STAGE_MINED && !now.success) ||
        (p->refused_ns != 0 && prover_now_ns() - p->refused_ns > REFUSED_NS))
        return failed(p, NODE_EXIT_CHECK_FAILED, piece,
                      now.too_large ? l1_sender_why(p->sender)
                      : now.stage == L1_STAGE_REFUSED
                          ? l1_revert_text(text, now.reason)
                          : "it reverted in its block; run the command again to see why");
    if (now.stage >= L1_STAGE_MINED && p->proof.context != NULL &&
        l1_rpc_receipt(p->rpc, &now.tx, &receipt, NULL) == TD_OK) {
        const struct l1_call call = l1_proof_call(&p->proof, p->told++);
        fprintf(p->c->out, "%-8s %8zu bytes  %10" PRIu64 " gas\n", piece, call.data.len,
                receipt.gas_used);
        p->gas += receipt.gas_used;
        p->floor += l1_call_gas(&call);
    } else if (proven && now.stage < L1_STAGE_SENT) {
        fprintf(p->c->out, "%-8s was sent by somebody else\n", piece);
        p->told++;
    }
    fflush(p->c->out);
    return NODE_EXIT_OK;
}

static int step(struct posting *p, bool *proven)
{
    struct l1_head head;
    const uint64_t now_ms = prover_now_ns() / 1000000u;
    if (l1_pace_due(&p->pace, now_ms))
        (void)l1_pace_seen(&p->pace, now_ms,
                           l1_rpc_head(p->rpc, L1_LATEST, &head) == TD_OK ? &head : NULL);
    enum td_error err = p->pace.seen
                            ? l1_proof_step(&p->proof, p->rpc, p->sender, &p->pace.head, proven)
                            : TD_E_BUSY;
    if (err == TD_E_NOTFOUND)
        return failed(p, NODE_EXIT_CHECK_FAILED, p->c->verifier, "no verifier of proofs there");
    if (err == TD_OK || err == TD_E_BUSY)
        err = l1_sender_poll(p->sender);
    return err == TD_OK || err == TD_E_BUSY
               ? NODE_EXIT_OK
               : failed(p, NODE_EXIT_IO, "L1", l1_sender_why(p->sender));
}

static void say_why(struct posting *p)
{
    const char *why = l1_sender_why(p->sender);
    fprintf(p->c->err, "tandem prover: the proof waits: %s\n",
            why[0] != '\0' ? why : "no block has taken it yet");
}

/* Until the contract says that the statement is proven. */
static int send_all(struct posting *p)
{
    const uint32_t pieces = p->proof.parts + 2;
    uint64_t since = prover_now_ns(), said = since;
    for (bool proven = false; !proven || p->told < pieces;) {
        uint32_t before = p->told;
        int code = step(p, &proven);
        if (code == NODE_EXIT_OK && prover_now_ns() - said > SAY_NS) {
            say_why(p);
            said = prover_now_ns();
        }
        if (code == NODE_EXIT_OK && p->told < pieces)
            code = tell(p, proven);
        if (code != NODE_EXIT_OK)
            return code;
        if (p->told > before)
            since = said = prover_now_ns();
        else if (prover_now_ns() - since > GIVE_UP_NS)
            return failed(p, NODE_EXIT_UNAVAILABLE, "L1",
                          "nothing in ten minutes; the same command goes on from here");
        else
            nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    return NODE_EXIT_OK;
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
    uint8_t secret[32];
    int code = node_l1_secret(&c->cli, c->err, c->sender, secret);
    if (code == NODE_EXIT_OK)
        code = node_l1_connect(&c->cli, c->err, c->l1, &p->rpc);
    if (code == NODE_EXIT_OK)
        code = node_l1_open(&c->cli, c->err, p->rpc, secret, is_needed, p, &p->sender);
    td_secret_wipe(secret, sizeof secret);
    return code;
}

/* What no nonce was spent on is no more to be sent: the next run tries anew. */
static void close_account(struct posting *p, int code)
{
    p->given_up = code == NODE_EXIT_CHECK_FAILED;
    if (p->given_up && l1_sender_step(p->sender) != TD_OK)
        fprintf(p->c->err, "tandem prover verify: %s\n", l1_sender_why(p->sender));
    l1_sender_close(p->sender);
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
    if (p->sender != NULL)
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
