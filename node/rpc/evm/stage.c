#include "node/rpc/evm/stage.h"

#include "base/core/versions.h"
#include "executor/volition.h"

/* As the transactions of block `number` saw it. */
static enum td_error env_of(struct node_rpc_call *c, uint64_t number, struct exec_block_env *out,
                            struct td_hash *hash)
{
    const struct node_genesis *g = c->rpc->backend.genesis;
    struct node_block block;
    struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
    enum td_error err = node_rpc_block_load(c->worker, number, false, false, &block);
    td_arena_rewind(&c->worker->arena, mark);
    if (err == TD_E_NOTFOUND) /* the window of states may be longer than storage.prune */
        node_rpc_fail_pruned(c, number);
    if (err != TD_OK)
        return err;
    *hash = block.execution.hash;
    const struct exec_header h = {.version = bft_header_version(&block.header),
                                  .number = number,
                                  .ts_ms = block.header.ts_ms,
                                  .prev_hash = block.header.prev_hash};
    struct node_chain_point point;
    if (block.bare || td_protocol_has_off_chain(h.version))
        err = node_rpc_point_at(&c->rpc->backend, number, &point);
    if (err != TD_OK)
        return err;
    /* Of the block that a node began with, only the next one's base fee is known. */
    exec_call_env_at(out, &g->params, &h, block.bare ? &point.cursor.base_fee : &block.base_fee);
    if (td_protocol_has_off_chain(h.version))
        exec_off_chain_env(out, &point.cursor);
    return TD_OK;
}

/* As the next block's would, were it made now. */
static enum td_error env_next(struct node_rpc_call *c, struct node_rpc_stage *s)
{
    struct node_chain_point point;
    const enum td_error err = node_rpc_point_at(&c->rpc->backend, s->state.number, &point);
    if (err != TD_OK)
        return err;
    uint64_t now = td_clock_wall_ms(&c->rpc->backend.clock), least = point.cursor.ts_ms + 1u;
    exec_call_env_next(&s->env, &c->rpc->backend.genesis->params, &point.cursor,
                       now > least ? now : least);
    s->parent = *exec_cursor_hash(&point.cursor);
    return TD_OK;
}

/* ---- hooks: they replace precompiles, keep the failure, and pass all on to the watcher */

static void step(void *self, const struct exec_trace_step *at)
{
    const struct exec_tracer *w = ((const struct node_rpc_stage *)self)->watcher;
    w->step(w->self, at);
}

static void enter(void *self, const struct exec_message *msg)
{
    const struct node_rpc_stage *s = self;
    if (s->watcher != NULL && s->watcher->enter != NULL)
        s->watcher->enter(s->watcher->self, msg);
    if (s->precompiles.any)
        node_rpc_precompiles_redirect(&s->precompiles, msg);
}

static void leave(void *self, const struct exec_message *msg, const struct exec_outcome *out)
{
    struct node_rpc_stage *s = self;
    const struct exec_tracer *w = s->watcher;
    if (msg->depth == 0)
        node_failure_init(&s->failure, msg, out, s->env.upgrades);
    if (w != NULL && w->leave != NULL)
        w->leave(w->self, msg, out);
}

static void destroy(void *self, const struct exec_message *msg, const struct td_addr *heir,
                    const struct exec_u256 *balance)
{
    const struct exec_tracer *w = ((const struct node_rpc_stage *)self)->watcher;
    if (w != NULL && w->destroy != NULL)
        w->destroy(w->self, msg, heir, balance);
}

void node_rpc_stage_watch(struct node_rpc_stage *s, const struct exec_tracer *watcher)
{
    s->watcher = watcher;
    s->hooks = (struct exec_tracer){.self = s, .enter = enter, .leave = leave, .destroy = destroy};
    if (watcher != NULL && watcher->step != NULL) /* a run without it gets the fast interpreter */
        s->hooks.step = step;
    s->at.tracer = &s->hooks;
}

static enum td_error add_stand_ins(struct node_rpc_stage *s, struct td_arena *arena)
{
    const struct node_rpc_overrides *o = &s->overrides;
    struct exec_override *list = TD_ARENA_NEW(arena, struct exec_override, (size_t)2 * o->count);
    if (list == NULL)
        return TD_E_NOSPACE;
    s->at.overrides = list;
    for (uint32_t i = 0; i < o->count; i++) {
        const uint32_t index = exec_precompile_index(&o->list[i].addr, s->env.upgrades);
        list[i] = o->list[i];
        if (index != 0 && o->list[i].has_code)
            list[s->at.override_count++] =
                (struct exec_override){.addr = node_rpc_precompile_stand_in(index - 1u),
                                       .has_code = true,
                                       .code = o->list[i].code};
    }
    return TD_OK;
}

/* ---- the stage */

bool node_rpc_stage_init(struct node_rpc_stage *out, struct node_rpc_call *c,
                         struct node_rpc_value state_overrides,
                         struct node_rpc_value block_overrides)
{
    return node_rpc_read_tx(c, 0, node_rpc_param(c, 0), &out->tx) &&
           node_rpc_stage_init_at(out, c, 1, state_overrides, block_overrides);
}

bool node_rpc_stage_init_at(struct node_rpc_stage *out, struct node_rpc_call *c,
                            size_t block_argument, struct node_rpc_value state_overrides,
                            struct node_rpc_value block_overrides)
{
    struct node_rpc_worker *w = c->worker;
    struct node_rpc_block_ref ref;
    uint64_t number;
    if (!node_rpc_param_state_block(c, block_argument, &ref) ||
        !node_rpc_state_number(c, &ref, &number) ||
        !node_rpc_read_overrides(c, state_overrides.argument, state_overrides.v, &out->overrides))
        return false;
    out->pending = ref.pending;
    out->failure = (struct node_failure){.status = EXEC_SUCCESS};
    node_rpc_state_init(&out->state, &c->rpc->backend, &w->state_arena, number);
    enum td_error err = ref.pending ? env_next(c, out) : env_of(c, number, &out->env, &out->parent);
    node_rpc_fail_error(c, err, "block");
    if (err == TD_OK)
        node_rpc_amend(&c->rpc->backend, &out->env);
    if (!node_rpc_read_block_overrides(c, block_overrides.argument, block_overrides.v, &out->env,
                                       &out->overridden) ||
        !node_rpc_precompiles_init(&out->precompiles, c, &out->overrides, out->env.upgrades, false))
        return false;
    out->reader = node_rpc_state_reader(&out->state);
    out->at = (struct exec_call_at){
        .block = &out->env,
        .parent_hash = ref.pending && !out->overridden.number ? &out->parent : NULL,
        .reader = &out->reader,
        .overrides = out->overrides.list,
        .override_count = out->overrides.count,
        .gas_cap = c->rpc->backend.gas_cap,
        .chain_gas_limit = c->rpc->backend.genesis->params.gas_limit,
        .arena = &w->state_arena,
        .vm_arena = &w->vm_arena,
        .cancelled = node_rpc_state_late,
        .cancelled_self = &out->state};
    node_rpc_stage_watch(out, NULL);
    if (out->precompiles.any)
        node_rpc_fail_error(c, add_stand_ins(out, &w->arena), "arguments");
    return !c->done;
}

void node_rpc_fail_stage(struct node_rpc_call *c, enum td_error err)
{
    if (err == TD_E_EXISTS)
        node_rpc_fail(c, NODE_RPC_PARAMS, "invalid argument 2: an account or a slot twice");
    node_rpc_fail_error(c, err, "call");
}
