/* The mempool across a restart: saved beside the chain database, validated again at the start. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/codes.h"
#include "executor/call.h"
#include "l1/era/home.h"
#include "node/mempool/journal.h"
#include "node/run/run_internal.h"

#define PATH_BYTES 4096u

struct restoring {
    struct run *run;
    uint64_t restored, dropped;
};

static bool journal_path(char out[PATH_BYTES], const struct run *r)
{
    errno = ENAMETOOLONG;
    return (size_t)snprintf(out, PATH_BYTES, "%s.mempool", r->o.database_path) < PATH_BYTES;
}

void run_mempool_save(struct run *r)
{
    char path[PATH_BYTES];
    if (r->o.genesis->era.read_only ||
        (journal_path(path, r) &&
         node_mempool_journal_write(node_shell_mempool(r->shell), path) == 0))
        return;
    const struct td_log_field fields[] = {TD_LOG_STR("file", path),
                                          TD_LOG_STR("error", strerror(errno))};
    td_log_put(r->o.log, &(struct td_log_event){
                             .level = TD_LOG_WARN,
                             .mod = "mempool",
                             .msg = "cannot save the mempool",
                             .code = NODE_T_MEMPOOL_SAVE,
                             .hint = "senders must resubmit what no peer has; check the disk",
                             .fields = fields,
                             .field_count = 2});
}

/* Through the same checks as a new transaction, and announced to peers like one. */
static bool resubmit(struct run *r, struct td_arena *arena, struct td_bytes raw)
{
    const struct exec_chain *params = &r->o.genesis->params;
    const struct exec_recoverer by = node_chain_recoverer(node_shell_chain(r->shell));
    struct exec_tx tx;
    if (exec_tx_decode(&tx, arena, raw, params->chain_id) != EXEC_TX_OK ||
        exec_tx_check_uncapped(&tx, params->chain_id, EXEC_VERSION_MAX) != EXEC_TX_OK ||
        exec_tx_recover_by(&tx, &by) != EXEC_TX_OK)
        return false;
    const enum node_mempool_verdict v = node_shell_submit(r->shell, &tx, raw);
    return v == NODE_MEMPOOL_OK || v == NODE_MEMPOOL_QUEUED;
}

static void restore(void *ctx, struct td_bytes raw)
{
    struct restoring *x = ctx;
    struct td_arena arena;
    const size_t room = EXEC_TX_ARENA_BYTES(raw.len);
    void *memory = malloc(room);
    if (memory != NULL)
        td_arena_init(&arena, memory, room);
    if (memory != NULL && resubmit(x->run, &arena, raw))
        x->restored++;
    else
        x->dropped++;
    free(memory);
}

/* The transactions of blocks that a new era has dropped.  [P-18.5] */
static void restore_dropped(struct run *r)
{
    char path[PATH_BYTES];
    uint8_t head[4];
    struct restoring x = {.run = r};
    (void)snprintf(path, sizeof path, "%.4000s" NODE_ERA_RETURNING, r->o.database_path);
    FILE *in = fopen(path, "rbe");
    if (in == NULL)
        return;
    uint8_t *raw = malloc(TD_TX_BYTES_MAX_V2);
    while (raw != NULL && fread(head, sizeof head, 1, in) == 1) {
        struct td_reader length;
        td_reader_init(&length, head, sizeof head);
        const uint32_t len = td_get_u32(&length);
        if (len > TD_TX_BYTES_MAX_V2 || fread(raw, len, 1, in) != 1)
            break;
        if (raw[0] != EXEC_TX_DEPOSIT)
            restore(&x, td_bytes_of(raw, len));
    }
    free(raw);
    (void)fclose(in);
    (void)unlink(path);
    TD_LOG(r->o.log, TD_LOG_INFO, "mempool", "transactions of dropped blocks return",
           TD_LOG_U64("txs", x.restored), TD_LOG_U64("refused", x.dropped));
}

void run_mempool_load(struct run *r)
{
    char path[PATH_BYTES];
    struct restoring x = {.run = r};
    uint64_t damaged = 0;
    if (r->o.genesis->era.read_only) { /* the files wait for the next era */
        node_mempool_pause(node_shell_mempool(r->shell), true);
        return;
    }
    node_mempool_allow_slack(node_shell_mempool(r->shell), true);
    restore_dropped(r);
    const bool read =
        journal_path(path, r) && node_mempool_journal_read(path, &damaged, restore, &x) == 0;
    node_mempool_allow_slack(node_shell_mempool(r->shell), false);
    if (!read || damaged > 0) {
        const struct td_log_field fields[] = {
            TD_LOG_STR("file", path), TD_LOG_STR("error", read ? "damaged lines" : strerror(errno)),
            TD_LOG_U64("lost", damaged)};
        td_log_put(r->o.log, &(struct td_log_event){
                                 .level = TD_LOG_WARN,
                                 .mod = "mempool",
                                 .msg = "cannot restore all of the saved mempool",
                                 .code = NODE_T_MEMPOOL_LOAD,
                                 .hint = "senders must resubmit what no peer has; check the disk",
                                 .fields = fields,
                                 .field_count = 3});
    }
    if (x.restored + x.dropped > 0)
        TD_LOG(r->o.log, TD_LOG_INFO, "mempool", "mempool restored", TD_LOG_U64("txs", x.restored),
               TD_LOG_U64("dropped", x.dropped));
}
