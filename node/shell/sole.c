#include "node/shell/sole.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/core/hex.h"

#define POLL_US 100000
/* L1 and followers usually answer sooner than the first warning. */
#define WARN_FIRST_NS INT64_C(5000000000)
#define WARN_AGAIN_NS INT64_C(60000000000)
/* The most that a vote is ahead of the chain database. */
#define UNWRITTEN_BLOCKS_MAX (TD_ATTEST_SLOTS + NODE_CHANGES_MAX)

struct shell_sole {
    struct event *timer;
    int64_t warn_ns;
    int64_t patient_ns;    /* until when a replaced guard waits for L1's answer */
    uint64_t remote_voted; /* height of the last vote of a remote signer, when it attached */
    uint64_t start_voted;  /* that of this key's last vote when it began to sign, at start_ns */
    int64_t start_ns;
    uint64_t lost_epoch; /* of the guard's vote, if the database was in an earlier one; else 0 */
    char why[150];       /* empty: no obstacle */
};

static bool is_sole(const struct node_shell *s, const struct bft_set *set)
{
    const uint16_t self = set == NULL ? BFT_NO_SIGNER : bft_set_find(set, &s->self);
    return self != BFT_NO_SIGNER && set->v[self].stake >= set->quorum;
}

bool shell_is_sole(const struct node_shell *s)
{
    const struct bft_set *set = s->verify_ctx.sets.cur;
    return set != NULL && s->view.signer < set->count &&
           set->v[s->view.signer].stake >= set->quorum;
}

static uint64_t last_vote(const struct bft_guard *guard)
{
    return guard->present[BFT_SIGNED_VOTE - 1] ? guard->vote.height : 0;
}

static uint64_t voted_height(const struct node_shell *s)
{
    return s->remote != NULL ? s->sole->remote_voted : last_vote(&s->given);
}

static bool guard_agrees(struct node_shell *s)
{
    const uint64_t final = s->view.final_height;
    const bool own = final > s->config.genesis.height && s->view.final_slot.round > 0 &&
                     is_sole(s, bft_sets_find(&s->verify_ctx.sets, s->view.final_slot.epoch));
    if (!own || voted_height(s) >= final)
        return true;
    (void)snprintf(s->sole->why, sizeof s->sole->why,
                   "the sign guard ends at block %" PRIu64 " and the chain at %" PRIu64
                   ": the guard is an old copy",
                   voted_height(s), final);
    return false;
}

static void note_guard_is_ahead(struct node_shell *s, uint64_t voted)
{
    (void)snprintf(s->sole->why, sizeof s->sole->why,
                   "the sign guard is ahead of the chain (block %" PRIu64 ", not %" PRIu64
                   "); see docs/operate/sequencer.md, Restore from a backup",
                   voted, s->view.final_height);
}

/* The core takes the guard's lock only at its start, and only if it is of that epoch.  Signing
 * without it would replace it in the guard, and nobody else need have it. */
static bool epoch_agrees(struct node_shell *s)
{
    if (s->sole->lost_epoch == 0 || s->view.epoch > s->sole->lost_epoch)
        return true;
    if (s->view.epoch < s->sole->lost_epoch)
        note_guard_is_ahead(s, voted_height(s));
    else if (s->written >= s->epoch_serial) /* or it would open in the earlier epoch again */
        shell_again(s, "starting again in the sign guard's epoch");
    return false;
}

static bool l1_agrees(struct node_shell *s, uint64_t head)
{
    /* A lone validator of another chain, such as a developer's, starts while L1 is away.  After a
     * lost guard it gives L1 some time: it may be alone only in an epoch that has long ended. */
    const bool must = s->o.genesis->profile == NODE_PROFILE_SINGLE || s->o.follower_count > 0;
    const struct node_shell_l1 *l1 = must || s->given.replaces_lost ? s->o.l1 : NULL;
    const bool waits = must || shell_mono(s) < s->sole->patient_ns;
    uint64_t committed = 0;
    if (l1 != NULL && l1->committed != NULL && !l1->committed(l1->ctx, &committed) && waits)
        (void)snprintf(s->sole->why, sizeof s->sole->why, "L1 has not reported its last block");
    else if (committed > head)
        (void)snprintf(s->sole->why, sizeof s->sole->why,
                       "this node is behind: L1 has block %" PRIu64 ", and it has %" PRIu64,
                       committed, head);
    return s->sole->why[0] == '\0';
}

/* NULL: it is not connected, or has sent no Status. */
static const struct shell_peer *follower(const struct node_shell *s, const uint8_t id[32])
{
    struct p2p_peer_info info;
    for (uint32_t i = 0; i < P2P_PEERS_MAX; i++)
        if (s->peers[i].up && s->peers[i].has_status && p2p_peer_info(s->net, i, &info) &&
            memcmp(info.transport, id, sizeof info.transport) == 0)
            return &s->peers[i];
    return NULL;
}

/* A restored home looks whole from inside, and L1, if there is one, is minutes behind. */
static bool followers_agree(struct node_shell *s, uint64_t head)
{
    if (s->o.follower_count == 0 && !s->o.genesis->development) {
        (void)snprintf(s->sole->why, sizeof s->sole->why,
                       "sequencer.followers is empty, and only a follower can tell that this home "
                       "is no old copy");
        return false;
    }
    for (uint32_t i = 0; i < s->o.follower_count; i++) {
        const struct shell_peer *p = follower(s, s->o.followers[i].id);
        char id[9] = "";
        if (p != NULL && p->final_height <= head)
            continue;
        (void)!td_hex_encode(id, sizeof id, TD_HEX_BARE, s->o.followers[i].id, sizeof id / 2u);
        if (p == NULL)
            (void)snprintf(s->sole->why, sizeof s->sole->why,
                           "follower %s.. of sequencer.followers has not reported its head", id);
        else
            (void)snprintf(s->sole->why, sizeof s->sole->why,
                           "this node is behind: follower %s.. has block %" PRIu64
                           ", and it has %" PRIu64,
                           id, p->final_height, head);
        return false;
    }
    return true;
}

static bool is_current(struct node_shell *s)
{
    const uint64_t final = s->view.final_height, voted = voted_height(s);
    const uint64_t head = voted > final && voted - final <= UNWRITTEN_BLOCKS_MAX ? voted : final;
    return guard_agrees(s) && epoch_agrees(s) && l1_agrees(s, head) && followers_agree(s, head) &&
           !shell_clock_waits(s);
}

/* The core cannot build on a block that it has lost, and waits for a peer that has it.  A few
 * blocks may still come back from the guard and become final with the next rounds. */
static void note_lost_blocks(struct node_shell *s)
{
    const uint64_t final = s->view.final_height, voted = s->sole->start_voted;
    const int64_t round_ns = (int64_t)s->o.genesis->block_interval_ms * 1000000 + s->o.idle_wait_ns;
    const bool overdue = shell_mono(s) - s->sole->start_ns >= WARN_FIRST_NS + 3 * round_ns &&
                         !shell_disk_full(s) && !shell_disk_behind(s);
    if (voted > final && (voted - final > UNWRITTEN_BLOCKS_MAX || overdue))
        note_guard_is_ahead(s, voted);
}

static void warn(struct node_shell *s)
{
    const struct td_log_field why = TD_LOG_STR("why", s->sole->why);
    if (shell_mono(s) < s->sole->warn_ns)
        return;
    s->sole->warn_ns = shell_mono(s) + WARN_AGAIN_NS;
    td_log_put(s->o.log,
               &(struct td_log_event){.level = TD_LOG_WARN,
                                      .mod = "consensus",
                                      .msg = "the sole sequencer does not sign yet",
                                      .code = NODE_T_START_REFUSED,
                                      .hint = "see docs/operate/sequencer.md, \"The start check\"",
                                      .fields = &why,
                                      .field_count = 1});
}

void shell_sole_look(struct node_shell *s)
{
    if (s->sole == NULL)
        return;
    s->sole->why[0] = '\0';
    shell_clock_check(s);
    /* Also while it is not sole: it may have become so in the epochs that were lost. */
    if (s->remote == NULL && last_vote(&s->given) != 0 && s->given.vote.epoch > s->view.epoch)
        s->sole->lost_epoch = s->given.vote.epoch;
    if (s->view.mode == BFT_MODE_STARTING && !s->view.detached && shell_is_sole(s)) {
        s->sole->start_voted = voted_height(s);
        s->sole->start_ns = shell_mono(s);
        if (is_current(s))
            shell_step(s, &(struct bft_event){.kind = BFT_EV_CURRENT, .peer = BFT_NO_PEER});
    }
    if (s->view.mode == BFT_MODE_ACTIVE && shell_is_sole(s))
        note_lost_blocks(s);
    if (s->sole->why[0] != '\0')
        warn(s);
    /* Also while active: the core starts again when it rejoins or its remote signer reconnects. */
    event_add(s->sole->timer, &(struct timeval){.tv_usec = POLL_US});
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    shell_sole_look(arg);
}

bool shell_sole_new(struct node_shell *s)
{
    if (td_addr_is_zero(&s->self))
        return true;
    s->sole = calloc(1, sizeof *s->sole);
    if (s->sole == NULL)
        return false;
    s->sole->warn_ns = s->sole->patient_ns = shell_mono(s) + WARN_FIRST_NS;
    s->sole->timer = evtimer_new(s->o.base, on_timer, s);
    return s->sole->timer != NULL;
}

void shell_sole_free(struct node_shell *s)
{
    if (s->sole != NULL && s->sole->timer != NULL)
        event_free(s->sole->timer);
    free(s->sole);
    s->sole = NULL;
}

void shell_sole_attached(struct node_shell *s, const struct bft_guard *guard)
{
    if (s->sole == NULL)
        return;
    s->sole->remote_voted = last_vote(guard);
}

const char *shell_sole_obstacle(const struct node_shell *s)
{
    return s->sole != NULL && s->sole->why[0] != '\0' ? s->sole->why : NULL;
}
