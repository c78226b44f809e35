/* Making and collecting the signatures of commands.h.
 *
 * A signature travels as text: "0x" and 128 hex digits, anywhere in a word or a file.  It does not
 * say what it is of; that follows from L1's newest block, so one for another set or era is found to
 * be nobody's.  Only an endorsed batch's hash, of 64 digits, goes along.
 *
 * A quorum must sign the same deadline, but operators sign at different times.  So each signs for
 * the next three midnights (UTC) of L1's clock, and passes on one word, joined by commas.
 *
 * Functions that return int return an exit code, and have complained. */
#pragma once

#include "cli/era/commands.h"
#include "common/exit_codes.h"
#include "services/signer/keeper.h"

#define ERA_DEADLINES 3u
/* Batches that are endorsed at once.  Certificates lag by a few blocks only. */
#define ERA_BATCHES_MAX 16u
#define ERA_SIGNERS_MAX (2u * BFT_SIGNERS_MAX) /* of the newest set and the older one */
#define ERA_GIVEN_MAX (ERA_SIGNERS_MAX * ERA_DEADLINES * ERA_BATCHES_MAX)

struct era_session {
    const struct node_era_command *c;
    struct td_secp *secp;
    struct node_l1_at l1; /* its newest block, which has the next four */
    struct td_addr registry;
    struct node_l1_exit chain;
    struct node_l1_newest newest;
    struct bft_set older; /* whose members may sign too; only for an eviction */
    struct node_signer_request request;
    uint32_t batch_count; /* to endorse, or named in c->words */
    struct td_hash batches[ERA_BATCHES_MAX];

    /* Signing. */
    struct td_addr signer;
    struct td_secp_key key;     /* unless it is remote */
    struct node_keeper *keeper; /* owned; NULL: `key` signs without its guard */

    /* Collecting. */
    uint32_t given_count;
    struct era_given {
        struct td_sig sig;
        size_t word; /* of c->words */
    } given[ERA_GIVEN_MAX];
    uint32_t count; /* of those that are valid for `request`, ascending by signer */
    struct td_addr signers[ERA_SIGNERS_MAX];
    struct td_sig sigs[ERA_SIGNERS_MAX];
    struct td_writer call; /* empty before and after era_send */
    uint8_t calldata[NODE_L1_ERAS_CALL_BYTES];
};

#define ERA_FAIL(s, code, ...) node_cli_fail((s)->c->cli, (s)->c->err, code, __VA_ARGS__)

/* Reads L1 and c->words into a session, and calls `run`. */
int era_run(const struct node_era_command *c, int (*run)(struct era_session *s));
int era_read_l1(struct era_session *s);
int era_l1_failed(const struct era_session *s);

/* Asks the operator, unless c->yes. */
int era_confirm(const struct era_session *s);
/* Fills s->signer, which must be a member, and s->key. */
int era_unlock(struct era_session *s);
/* After that: signs s->request, for each of s->batches if there are any, and prints the word. */
int era_sign(struct era_session *s);

/* Fills s->sigs and lists who has signed s->request.  Its deadline becomes the latest with a
 * quorum. */
void era_collect(struct era_session *s);
struct bft_bitmap era_signers_in(const struct era_session *s, const struct bft_set *set);
/* Sends s->call. */
int era_send(struct era_session *s, const char *what, const struct td_addr *to);
/* Collects a quorum of the newest set, has `put` write s->call, and sends that to the chain; again
 * if a new set came first. */
int era_send_quorum(struct era_session *s, const char *what,
                    int (*put)(struct era_session *s, const struct bft_bitmap *signers));
