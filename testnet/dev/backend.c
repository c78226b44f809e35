/* What the node's JSON-RPC methods see of `tandem dev`. */
#include <inttypes.h>

#include "base/host/folder.h"
#include "testnet/dev/dev_internal.h"

#define ANSWER_BYTES ((size_t)256 << 20) /* traces of tests are long, and nobody else waits */

/* ---- the source */

/* What serve.c does not pass on cannot read before the fork. */
static enum td_error view_of(struct dev_view *out, struct dev *d, uint64_t number)
{
    *out = (struct dev_view){&d->chain, number};
    if (dev_chain_record(&d->chain, number) != NULL)
        return TD_OK;
    if (!dev_chain_is_forked(&d->chain, number))
        return TD_E_NOTFOUND;
    snprintf(d->chain.fork.why, sizeof d->chain.fork.why,
             "the state after block %" PRIu64 " is before the fork: ask the forked chain", number);
    return TD_E_IO;
}

static enum td_error account(void *self, uint64_t number, const struct td_addr *addr,
                             struct exec_account *out)
{
    struct dev_view view;
    const enum td_error err = view_of(&view, self, number);
    return err != TD_OK ? err : dev_view_reader(&view).account(&view, addr, out);
}

static enum td_error slot(void *self, uint64_t number, const struct td_addr *addr,
                          const struct exec_u256 *key, struct exec_u256 *out)
{
    struct dev_view view;
    const enum td_error err = view_of(&view, self, number);
    return err != TD_OK ? err : dev_view_reader(&view).slot(&view, addr, key, out);
}

static enum td_error code(void *self, const struct td_hash *hash, struct td_bytes *out)
{
    struct dev_view view = {&((struct dev *)self)->chain, 0};
    return dev_view_reader(&view).code(&view, hash, out);
}

static enum td_error cursor(void *self, uint64_t number, struct exec_cursor *out)
{
    struct dev_view view;
    const enum td_error err = view_of(&view, self, number);
    if (err == TD_OK)
        *out = dev_chain_cursor(view.chain, number);
    return err;
}

static enum td_error block(void *self, uint64_t height, struct td_arena *arena,
                           struct node_block *out)
{
    return dev_chain_block(&((struct dev *)self)->chain, height, arena, out);
}

static enum td_error block_height(void *self, const struct td_hash *hash, uint64_t *height)
{
    return dev_chain_height(&((struct dev *)self)->chain, hash, height);
}

static enum td_error tx(void *self, const struct td_hash *hash, uint64_t *height, uint32_t *place)
{
    return dev_chain_tx(&((struct dev *)self)->chain, hash, height, place) ? TD_OK : TD_E_NOTFOUND;
}

static uint64_t next_filled(void *self, uint64_t height)
{
    return dev_chain_next_filled(&((struct dev *)self)->chain, height);
}

static void older_logs(void *self, struct node_rpc_call *c, const struct node_rpc_criteria *k,
                       uint64_t from, uint64_t to)
{
    struct dev_chain *chain = &((struct dev *)self)->chain;
    const uint64_t last = chain->records[0].last;
    if (from <= to && dev_chain_is_forked(chain, from))
        dev_fork_logs(&chain->fork, c, k, from, to < last ? to : last);
}

static void amend(void *self, struct exec_block_env *env)
{
    const struct dev *d = self;
    const struct dev_record *r = dev_chain_is_forked(&d->chain, env->number)
                                     ? d->chain.records
                                     : dev_chain_record(&d->chain, env->number);
    dev_setting_apply(r != NULL ? &r->setting : &d->plan.setting, env);
}

static enum td_error replay(void *self, const struct node_block *stored,
                            const struct node_rpc_watcher *watcher, struct exec_result *result)
{
    return dev_replay(self, stored, watcher, result);
}

static const char *why(void *self)
{
    return ((const struct dev *)self)->chain.fork.why;
}

static const struct node_rpc_method *const TABLES[] = {DEV_CONTROL, DEV_STATE, DEV_WALLET, NULL};

static const struct node_rpc_source SOURCE = {.tables = TABLES,
                                              .serve = dev_serve,
                                              .account = account,
                                              .slot = slot,
                                              .code = code,
                                              .cursor = cursor,
                                              .block = block,
                                              .block_height = block_height,
                                              .tx = tx,
                                              .next_filled = next_filled,
                                              .older_logs = older_logs,
                                              .amend = amend,
                                              .replay = replay,
                                              .why = why};

/* ---- the rest */

/* Waiting for the forked chain does not count towards a call's time. */
static uint64_t mono_ns(void *self)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock) - ((const struct dev *)self)->chain.fork.waited_ns;
}

/* The methods take it for the time of the pending block. */
static uint64_t wall_ms(void *self)
{
    return 1000u * dev_next_time(self);
}

static struct node_rpc_heads heads(void *self)
{
    const uint64_t head = dev_chain_head(&((const struct dev *)self)->chain);
    return (struct node_rpc_heads){.latest = head, .safe = head, .finalized = head};
}

static struct node_mempool *mempool(void *self)
{
    return ((struct dev *)self)->pool;
}

static void status(void *self, struct node_rpc_status *out)
{
    const uint64_t head = heads(self).latest;
    *out = (struct node_rpc_status){
        .view = {.mode = BFT_MODE_ACTIVE, .final_height = head, .executed_height = head},
        .highest_known = head,
        .name = "dev"};
}

static uint32_t validators(void *self, struct node_rpc_validator *out, uint32_t cap)
{
    (void)self, (void)out, (void)cap;
    return 0;
}

struct node_rpc_backend dev_backend(struct dev *d)
{
    static char js_program[NODE_PATH_BYTES];
    (void)td_program_path(js_program, sizeof js_program,
                          "tandem-js"); /* a trace reports a failure */
    return (struct node_rpc_backend){.self = d,
                                     .genesis = &d->genesis,
                                     .secp = d->secp,
                                     .js_program = js_program,
                                     .clock = {mono_ns, wall_ms, d},
                                     .answer_bytes_max = ANSWER_BYTES,
                                     .heads = heads,
                                     .mempool = mempool,
                                     .submit = dev_submit,
                                     .status = status,
                                     .validators = validators,
                                     .source = &SOURCE};
}
