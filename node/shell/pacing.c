#include "node/shell/pacing.h"

#include <stdlib.h>

#include "node/mempool/arrival.h"
#include "node/shell/early.h"

#define SECOND_NS INT64_C(1000000000)
/* Longer than any wait here; times the highest rate, in microseconds, it stays below 2^63. */
#define REFILL_NS_MAX (4 * SECOND_NS)
/* Between looks at a pool that expects an earlier transaction, or at an empty bucket. */
#define RETRY_NS INT64_C(2000000)
#define BOOKED_BLOCKS ((uint64_t)2 * TD_EXEC_LAG) /* more than are ordered ahead of execution */

struct shell_pacer {
    struct event *timer;
    struct bft_effect fx; /* the MAKE_PAYLOAD that waits, if `waits` */
    bool waits;
    int64_t idle_ns;     /* when even an empty payload is made */
    int64_t next_ns;     /* before which none is */
    int64_t gas, gas_ns; /* in the bucket, at that time; negative: overdrawn */
    int64_t log_ns;      /* before which no block is logged */
    struct {
        uint64_t height, gas;
    } booked[BOOKED_BLOCKS];
};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void refill(struct node_shell *s, int64_t now_ns)
{
    struct shell_pacer *p = s->pacer;
    const int64_t rate = (int64_t)s->o.gas_per_second;
    const int64_t gain = least(now_ns - p->gas_ns, REFILL_NS_MAX) / 1000 * rate / 1000000;
    if (gain > 0)
        p->gas_ns = now_ns;
    p->gas = least(p->gas + gain, rate);
}

/* Returns when to try again; 0: the payload is made. */
static int64_t try_make(struct node_shell *s, int64_t now_ns)
{
    struct shell_pacer *p = s->pacer;
    const bool patient = now_ns < p->idle_ns && !p->fx.u.make.empty;
    const int64_t soon_ns = least(now_ns + RETRY_NS, p->idle_ns);
    if (now_ns < p->next_ns)
        return p->next_ns;
    /* Behind a slow disk, blocks grow rather than queue. */
    if (patient && shell_withholds(s))
        return p->idle_ns;
    /* Further ahead of execution, the core would propose fillers as fast as the disk syncs. */
    if (patient && s->executed + 2u < p->fx.u.make.height)
        return p->idle_ns;
    refill(s, now_ns);
    if (patient && shell_pacer_budget(s) == 0)
        return soon_ns;
    if (!shell_make_now(s, &p->fx, patient))
        return node_mempool_expects(s->mempool, (uint64_t)now_ns) ? soon_ns : p->idle_ns;
    p->next_ns = now_ns + least(s->o.block_gap_ns, s->config.delta_ns);
    return 0;
}

static void advance(struct node_shell *s)
{
    struct shell_pacer *p = s->pacer;
    const int64_t now_ns = shell_mono(s), at_ns = try_make(s, now_ns);
    const int64_t us = (at_ns - now_ns + 999) / 1000;
    p->waits = at_ns != 0;
    if (p->waits)
        event_add(p->timer, &(struct timeval){.tv_sec = us / 1000000, .tv_usec = us % 1000000});
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    struct node_shell *s = arg;
    (void)fd;
    (void)what;
    if (s->pacer->waits)
        advance(s);
    shell_local_run(s);
}

bool shell_pacer_new(struct node_shell *s)
{
    if (s->config.block_interval_ns != 0 || (s->o.block_gap_ns == 0 && s->o.gas_per_second == 0))
        return true;
    s->pacer = calloc(1, sizeof *s->pacer);
    if (s->pacer == NULL)
        return false;
    s->pacer->gas = (int64_t)s->o.gas_per_second;
    s->pacer->gas_ns = shell_mono(s);
    s->pacer->timer = evtimer_new(s->o.base, on_timer, s);
    return s->pacer->timer != NULL;
}

void shell_pacer_free(struct node_shell *s)
{
    if (s->pacer != NULL && s->pacer->timer != NULL)
        event_free(s->pacer->timer);
    free(s->pacer);
    s->pacer = NULL;
}

bool shell_pacer_make(struct node_shell *s, const struct bft_effect *fx)
{
    if (s->pacer == NULL)
        return false;
    s->pacer->fx = *fx;
    s->pacer->idle_ns = shell_mono(s) + least(s->o.idle_wait_ns, s->config.delta_ns);
    advance(s);
    return true;
}

void shell_pacer_wake(struct node_shell *s)
{
    if (s->pacer != NULL && s->pacer->waits && shell_mono(s) >= s->pacer->next_ns)
        event_active(s->pacer->timer, EV_TIMEOUT, 0);
}

uint64_t shell_pacer_budget(const struct node_shell *s)
{
    if (s->pacer == NULL || s->o.gas_per_second == 0)
        return UINT64_MAX;
    return s->pacer->gas > 0 ? (uint64_t)s->pacer->gas : 0;
}

void shell_pacer_booked(struct node_shell *s, uint64_t gas)
{
    struct shell_pacer *p = s->pacer;
    if (p == NULL || s->o.gas_per_second == 0)
        return;
    const uint64_t height = p->fx.u.make.height;
    p->gas -= (int64_t)gas;
    p->booked[height % BOOKED_BLOCKS].height = height;
    p->booked[height % BOOKED_BLOCKS].gas = gas;
}

void shell_pacer_executed(struct node_shell *s, const struct node_executed *x)
{
    struct shell_pacer *p = s->pacer;
    if (p != NULL && p->booked[x->height % BOOKED_BLOCKS].height == x->height)
        p->gas += (int64_t)p->booked[x->height % BOOKED_BLOCKS].gas - (int64_t)x->gas_used;
    shell_pacer_wake(s);
}

bool shell_pacer_logs(struct node_shell *s)
{
    if (s->pacer == NULL)
        return true;
    const int64_t now_ns = shell_mono(s);
    if (now_ns < s->pacer->log_ns)
        return false;
    s->pacer->log_ns = now_ns + SECOND_NS;
    return true;
}
