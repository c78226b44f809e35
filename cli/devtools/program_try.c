/* `tandem program run`.  Its gas is that of the call, without a transaction's own. */
#define _GNU_SOURCE /* environ */
#include <inttypes.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/host/escape.h"
#include "base/host/mem.h"
#include "base/host/text.h"
#include "chain/genesis/genesis.h"
#include "cli/devtools/program.h"
#include "cli/devtools/world.h"
#include "common/exit_codes.h"
#include "executor/block.h"
#include "executor/evm/opcodes.h"
#include "executor/program/format.h"
#include "node/rpc/evm/revert.h"

/* sdk/runtime.c prints by the host call ADDMOD, with this mark, an address and a length. */
#define PRINT_MARK UINT64_C(0x746e697270206474)

struct trying {
    const struct node_cli *cli;
    FILE *out, *err;
    struct exec_vm vm;
    struct exec_message msg;
    char line[1024]; /* what the program has printed since its last line ended */
    size_t line_len;
};

static void end_line(struct trying *t)
{
    fputs("print: ", t->out);
    td_text_print(t->out, td_bytes_of(t->line, t->line_len));
    fputc('\n', t->out);
    t->line_len = 0;
}

static void watch_step(void *self, const struct exec_trace_step *s)
{
    struct trying *t = self;
    if (s->opcode != EXEC_OP_ADDMOD || s->stack_count < 3 ||
        exec_u256_u64_or_max(s->stack_top) != PRINT_MARK)
        return;
    const uint64_t at = exec_u256_u64_or_max(s->stack_top - 1) - s->memory_base,
                   len = exec_u256_u64_or_max(s->stack_top - 2);
    for (uint64_t i = at; i < s->memory.len && i - at < len; i++) {
        if (s->memory.ptr[i] != '\n')
            t->line[t->line_len++] = (char)s->memory.ptr[i];
        if (s->memory.ptr[i] == '\n' || t->line_len == sizeof t->line)
            end_line(t);
    }
}

static void print_bytes(FILE *to, const char *label, struct td_bytes bytes)
{
    fprintf(to, "  %-7s0x", label);
    for (size_t i = 0; i < bytes.len; i++)
        fprintf(to, "%02x", bytes.ptr[i]);
    fputc('\n', to);
}

static void print_piece(void *to, const char *bytes, size_t len)
{
    (void)fwrite(bytes, 1, len, to);
}

/* The tool comes with the cross compiler.  Without it the pc has to do. */
static void print_source(const struct trying *t, const char *label, uint32_t pc)
{
    char address[16], *argv[] = {"riscv64-unknown-elf-addr2line", "-Cfipe",
                                 (char *)(uintptr_t)t->cli->words[0], address, NULL};
    pid_t child;
    snprintf(address, sizeof address, "0x%08" PRIx32, pc);
    fprintf(t->out, "  %s pc %s: ", label, address);
    fflush(t->out);
    if (posix_spawnp(&child, argv[0], NULL, NULL, argv, environ) == 0)
        waitpid(child, NULL, 0);
    else
        fprintf(t->out, "%s would name the source line\n", argv[0]);
}

/* The input is the first `len` of `cap` bytes, and then `hex`. */
static int send_message(struct trying *t, uint8_t *input, size_t len, size_t cap, const char *hex)
{
    char panic[NODE_RPC_PANIC_BYTES], cause[NODE_FAILURE_CAUSE_BYTES];
    struct exec_outcome done;
    size_t added = 0;
    uint32_t logs;
    hex += strncmp(hex, "0x", 2) == 0 ? 2 : 0;
    if (td_hex_decode(input + len, cap - len, &added, TD_HEX_BARE, hex, strlen(hex)) != TD_OK)
        return node_cli_fail(
            t->cli, t->err, NODE_EXIT_USAGE,
            "\"%.20s\" is not hex of at most %zu bytes, as `cast calldata` prints it", hex,
            cap - len);
    t->msg.input = td_bytes_of(input, len + added);
    t->vm.native_left = exec_entry_native_max(EXEC_VERSION_MAX);
    td_arena_reset(t->vm.arena);
    exec_state_tx_begin(t->vm.state);
    exec_state_set_nonce(t->vm.state, &t->msg.sender, 1);
    const bool funded = exec_state_add_balance(t->vm.state, &t->msg.sender, &t->msg.value);
    TD_ASSERT(funded); /* a few hundred amounts of 64 bits */
    exec_evm_run(&t->vm, &t->msg, &done);
    if (t->line_len > 0)
        end_line(t);
    const struct td_bytes reason = done.status == EXEC_REVERT
                                       ? node_rpc_revert_reason(panic, done.output)
                                       : td_bytes_of(NULL, 0);
    node_failure_cause(cause, &done.halt);
    fprintf(t->out, "%s: %s%s%s", len > 0 ? "creation" : "call", exec_status_text(done.status),
            cause, reason.len > 0 ? ": " : "");
    td_json_escape(print_piece, t->out, reason,
                   TD_ESCAPE_SHORT); /* the program chooses its bytes */
    fprintf(t->out, "; %" PRId64 " gas, %" PRId64 " native units\n", t->msg.gas - done.gas_left,
            (int64_t)exec_entry_native_max(EXEC_VERSION_MAX) - t->vm.native_left);
    if (done.output.len > 0 && reason.len == 0)
        print_bytes(t->out, "output", done.output);
    for (const struct exec_log *log = exec_state_logs(t->vm.state, &logs); logs-- > 0; log++) {
        print_bytes(t->out, "log", log->data);
        for (uint32_t i = 0; i < log->topic_count; i++)
            print_bytes(t->out, " topic", td_bytes_of(log->topic[i].b, TD_HASH_BYTES));
    }
    if (done.halt.in_program)
        print_source(t, "at", done.halt.pc);
    if (done.status == EXEC_FAULT_PC && done.halt.return_pc > EXEC_PROGRAM_TEXT)
        print_source(t, "last call", done.halt.return_pc - 4u);
    if (done.halt.cause == EXEC_CAUSE_STACK_OVERFLOW)
        fputs("  raise STACK in the Makefile\n", t->out);
    exec_state_tx_end(t->vm.state);
    if (len > 0)
        t->msg.to = t->msg.code_addr = done.created;
    t->msg.kind = EXEC_CALL;
    return done.status == EXEC_SUCCESS ? NODE_EXIT_OK : NODE_EXIT_CHECK_FAILED;
}

int node_program_try(const struct node_cli *cli, FILE *out, FILE *err, struct node_packed *packed,
                     const char *arguments, const char *wei)
{
    const struct exec_block_env block = {
        .number = 1, .gas_limit = EXEC_TX_GAS_MAX, .upgrades = EXEC_VERSION_MAX - 1u};
    const struct node_world empty = {.account_count = 0};
    const struct exec_reader reader = node_world_reader(&empty);
    const struct td_addr sender = node_genesis_published(0);
    struct exec_code_cache codes;
    struct td_arena arena, frames;
    uint64_t value;
    if (!node_cli_number(&value, wei, 0, UINT64_MAX))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--value takes a whole number of wei below 2^64, not \"%.40s\"", wei);
    if (td_mem_arena_new(&arena, EXEC_BLOCK_ARENA_BYTES) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    td_arena_init(&frames, td_arena_get(&arena, EXEC_BLOCK_FRAME_BYTES, 64),
                  EXEC_BLOCK_FRAME_BYTES);
    exec_code_cache_init(&codes, &arena);
    struct trying t;
    const struct exec_tracer tracer = {.self = &t, .step = watch_step};
    t = (struct trying){
        .cli = cli,
        .out = out,
        .err = err,
        .vm = {.state = exec_state_init(td_arena_get(&arena, exec_state_footprint(), 64), &arena,
                                        &reader),
               .block = &block,
               .arena = &frames,
               .origin = sender,
               .codes = &codes,
               .tracer = &tracer},
        .msg = {.kind = EXEC_CREATE, .gas = EXEC_TX_GAS_MAX, .sender = sender}};
    int code = send_message(&t, packed->code, packed->len, sizeof packed->code, arguments);
    t.msg.value.w[0] = value;
    for (size_t i = 1; i < cli->word_count && code == NODE_EXIT_OK; i++)
        code = send_message(&t, packed->code, 0, sizeof packed->code, cli->words[i]);
    td_mem_arena_free(&arena);
    return code;
}
