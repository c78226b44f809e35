/* `tandem validator endorse`.  [P-18.6] */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "cli/era/halt.h"
#include "node/signer/home.h"

/* A node looks for the mark every second, and then closes its files. */
#define GUARD_WAIT_S 120u

/* ---- signing */

/* Has the node give up the key.  Signing through its guard then moves that to the next era. */
static int take_key(struct era_session *s, const struct era_halt *h)
{
    char path[NODE_PATH_BYTES];
    struct store_error error;
    const struct node_keeper_options options = {s->c->genesis, s->secp, &s->key, path};
    if (!node_endorsed_write(h->archive, s->c->genesis, s->chain.era))
        return ERA_FAIL(s, NODE_EXIT_CANT_CREATE, "%s: %s", h->archive, strerror(errno));
    if (node_signer_is_remote(s->c->cli))
        return NODE_EXIT_OK;
    node_home_guard_path(path, s->c->cli);
    enum td_error err;
    for (uint32_t waited_s = 0;
         (err = node_keeper_open(&s->keeper, &options, &error)) == TD_E_BUSY &&
         waited_s < GUARD_WAIT_S;
         waited_s++)
        (void)sleep(1);
    if (err == TD_E_CANCELLED)
        return node_home_guard_fail(s->c->cli, s->c->err, err, &error);
    return err == TD_OK
               ? NODE_EXIT_OK
               : ERA_FAIL(s, NODE_EXIT_IO,
                          "%s\nNothing was signed; stop the node and run this again", error.text);
}

/* Fills s->batches with the newest that L1 lacks: other operators may not have their certificates.
 */
static int choose_batches(struct era_session *s, struct era_halt *h)
{
    const struct node_era_tip *tip = &h->source.tip;
    struct store_error error;
    if (tip->in_batch && node_unproven_end_batch(&h->source, &h->home, &error) != TD_OK)
        return ERA_FAIL(s, NODE_EXIT_IO, "%s", error.text);
    const uint64_t end = tip->batches + tip->in_batch;
    const uint64_t first =
        end - h->provable_count > ERA_BATCHES_MAX ? end - ERA_BATCHES_MAX : h->provable_count;
    for (uint64_t n = first; n < end; n++) {
        struct node_archive_batch b;
        if (node_archive_batch(h->archive, n, &b) != TD_OK)
            return ERA_FAIL(s, NODE_EXIT_IO, "%s lacks batch %" PRIu64, h->archive, n);
        s->batches[s->batch_count++] = b.hash;
    }
    return NODE_EXIT_OK;
}

static int sign(struct era_session *s, struct era_halt *h)
{
    const struct node_era_tip *tip = &h->source.tip;
    const uint64_t committed = h->provable.closed.last_block;
    if (tip->final != tip->cursor.number || tip->mark.era != s->chain.era)
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "this node is behind\nStart it, and run this again when it has caught up");
    if (tip->final <= committed || tip->batches + tip->in_batch <= h->provable_count)
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "nothing to endorse: L1 has the blocks up to %" PRIu64
                        "\nGo on with `tandem validator restart`",
                        committed);
    int code = era_require_provable(s, h, tip->final);
    if (code != NODE_EXIT_OK)
        return code;
    (void)fprintf(s->c->err,
                  "This endorses the blocks %" PRIu64 " to %" PRIu64
                  "; a quorum must have the same last block.\n"
                  "This validator then signs NO MORE BLOCKS until the chain is restarted.\n",
                  committed + 1u, tip->final);
    code = era_confirm(s);
    if (code == NODE_EXIT_OK)
        code = era_unlock(s);
    if (code != NODE_EXIT_OK)
        return code;
    code = take_key(s, h);
    if (code == NODE_EXIT_OK)
        code = choose_batches(s, h);
    if (code == NODE_EXIT_OK)
        code = era_sign(s);
    if (code != NODE_EXIT_OK)
        (void)fprintf(s->c->err,
                      "Run this again. If the key has endorsed nothing, deleting %s/endorsed and "
                      "restarting the node lets it vote again.\n",
                      h->archive);
    return code;
}

/* ---- sending */

static int put_endorse(struct era_session *s, const struct bft_bitmap *signers)
{
    abi_chain_endorse(&s->call, s->request.batch_hash, s->request.deadline_s,
                      node_l1_signers(signers), node_l1_signatures(s->sigs, s->count));
    return NODE_EXIT_OK;
}

/* A batch that only a few have signed does not hold up the others. */
static int send_all(struct era_session *s)
{
    uint32_t endorsed = 0;
    if (s->batch_count == 0)
        return ERA_FAIL(
            s, NODE_EXIT_NO_INPUT,
            "these signatures name no batch\nPass on all that the operators' commands printed");
    for (uint32_t i = 0; i < s->batch_count; i++) {
        char hash[TD_HASH_TEXT_BYTES];
        s->request.batch_hash = s->batches[i];
        td_hash_print(hash, &s->batches[i]);
        (void)fprintf(s->c->out, "batch %s\n", hash);
        const int code = era_send_quorum(s, "endorse", put_endorse);
        if (code == NODE_EXIT_OK)
            endorsed++;
        else if (code != NODE_EXIT_CHECK_FAILED)
            return code;
    }
    if (endorsed < s->batch_count)
        return ERA_FAIL(
            s, NODE_EXIT_CHECK_FAILED,
            "%" PRIu32 " of %" PRIu32
            " batches are endorsed\nOperators whose last block differs must endorse again",
            endorsed, s->batch_count);
    (void)fputs("The signers' settlement daemons now commit. Restart the chain after that.\n",
                s->c->err);
    return NODE_EXIT_OK;
}

static int endorse(struct era_session *s)
{
    uint64_t discardable_s;
    int code = era_read_discardable(s, &discardable_s);
    if (code == NODE_EXIT_OK && (discardable_s == 0 || s->chain.closed))
        return ERA_FAIL(s, NODE_EXIT_CHECK_FAILED,
                        "%s no endorsement\nGo on with `tandem validator restart`",
                        s->chain.closed ? "a closed era takes" : NODE_L1_OLD_CONTRACTS_TAKE);
    if (code == NODE_EXIT_OK)
        code = era_require_halted(s);
    if (code != NODE_EXIT_OK)
        return code;
    s->request = (struct node_signer_request){.kind = NODE_SIGNER_ENDORSE, .era = s->chain.era};
    return s->c->word_count > 0 ? send_all(s) : era_with_halt(s, sign);
}

int node_era_endorse(const struct node_era_command *c)
{
    return era_run(c, endorse);
}
