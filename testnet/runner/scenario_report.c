/* What a run tells: its timeline, its table, and its results as JSON and JUnit. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/host/log.h"
#include "common/exit_codes.h"
#include "td_version.h"
#include "testnet/runner/junit.h"
#include "testnet/runner/scenario_run.h"

constexpr size_t CAUSE_BYTES = 256;

void scenario_say(const struct scenario_run *r, const char *format, ...)
{
    char now[TD_TIMESTAMP_TEXT_BYTES];
    va_list args;
    td_timestamp_print(now, td_clock_wall_ms(&r->clock));
    if (simk_is_inside()) /* as the logs have it, and as --stop-at takes it */
        fprintf(r->out, "%.12s ", strchr(now, 'T') + 1);
    fprintf(r->out, "%6.1f s  ", (double)scenario_now_ms(r) / 1000.0);
    va_start(args, format);
    (void)vfprintf(r->out, format, args);
    va_end(args);
}

bool scenario_report(const struct scenario_run *r)
{
    uint32_t failed = 0, skipped = 0;
    fprintf(r->out, "\n%s · %" PRIu32 " nodes · %" PRId64 " ms a block\n", r->file,
            testnet_count(&r->net), (int64_t)r->net.interval_ms);
    for (const struct scenario_check *c = r->checks; c < r->checks + r->check_count; c++) {
        fprintf(r->out, "  %s %-15s %s\n",
                c->is_skipped ? "–"
                : c->good     ? "✓"
                              : "✗",
                c->name, c->is_skipped ? "skipped: nothing to examine" : c->text);
        failed += !c->good;
        skipped += c->is_skipped;
    }
    for (uint32_t i = 0; i < r->s.expect_count; i++)
        *(r->s.expects[i].sometimes ? &skipped : &failed) += !r->expects[i].good;
    fprintf(r->out,
            "    longest stall   %.1f s\n    recovery        %.1f s\n    seed            %" PRIu64
            "\n    commit          %s\n",
            (double)r->stall_ns / 1e9, (double)r->recovery_ns / 1e9, r->seed, TD_COMMIT);
    fprintf(r->out, "%s %" PRIu32 " expectations, %" PRIu32 " checks, %" PRIu32 " failed",
            failed == 0 ? "passed:" : "FAILED:", r->s.expect_count, r->check_count, failed);
    fprintf(r->out, skipped > 0 ? ", %" PRIu32 " skipped\n" : "\n", skipped);
    return failed == 0;
}

/* ---- results.  A failure's `cause` is equal in two runs that fail in the same way. */

/* Copies the last line that has a letter, without its numbers, hashes and addresses. */
static void last_words(char out[CAUSE_BYTES], const char *text)
{
    size_t len = 0;
    bool begins_line = true;
    out[0] = '\0';
    for (size_t word; *text != '\0'; text += word + (word == 0)) {
        for (word = 0; isalnum((unsigned char)text[word]);)
            word++;
        begins_line |= *text == '\n';
        if (word == 0 || strcspn(text, "0123456789") < word)
            continue;
        len = begins_line ? 0 : len;
        begins_line = false;
        if (len + word + 2u < CAUSE_BYTES)
            len += (size_t)snprintf(out + len, CAUSE_BYTES - len, " %.*s", (int)word, text);
    }
}

static void add_failed_command(json_t *result, const struct scenario_run *r)
{
    char words[CAUSE_BYTES];
    uint32_t i = 0;
    while (r->commands[i].failures == 0 || r->s.commands[i].may_fail)
        i++;
    const struct scenario_command_state *st = &r->commands[i];
    last_words(words, st->error[0] != '\0' ? st->error : st->output);
    (void)json_object_update_new(
        result, json_pack("{s:s,s:b,s:o,s:o}", "command", r->s.commands[i].name, "timedOut",
                          st->has_timed_out, "output", testnet_result_string(st->output), "cause",
                          json_sprintf("command %s ends with %d%s%s", r->s.commands[i].name,
                                       st->exit_code, words[0] != '\0' ? " after:" : "", words)));
}

static json_t *result_of_check(const struct scenario_run *r, const struct scenario_check *c)
{
    const char *code = strstr(c->text, ", exit code ");
    json_t *result = json_pack(
        "{s:s,s:s,s:o,s:o*}", "name", c->name, "outcome",
        c->is_skipped ? "skipped"
        : c->good     ? "passed"
                      : "failed",
        "text", testnet_result_string(c->is_skipped ? "nothing to examine" : c->text), "cause",
        c->good ? NULL : json_sprintf("%s%s", c->name, code != NULL ? code : ""));
    if (!c->good && strcmp(c->name, "commands") == 0)
        add_failed_command(result, r);
    return result;
}

static json_t *result_of_expectation(const struct scenario_run *r, uint32_t i)
{
    const struct scenario_expect *e = &r->s.expects[i];
    const bool is_good = r->expects[i].good;
    char text[SCENARIO_EXPECT_TEXT_BYTES];
    scenario_expect_text(text, &r->s, e);
    return json_pack("{s:o,s:s,s:o,s:s*,s:i,s:b}", "name",
                     json_sprintf("line %" PRIu32 ": %s", e->line, text), "outcome",
                     is_good        ? "passed"
                     : e->sometimes ? "skipped"
                                    : "failed",
                     "text", json_sprintf("is %" PRId64, r->expects[i].value), "cause",
                     is_good || e->sometimes ? NULL : text, "line", (int)e->line, "sometimes",
                     e->sometimes);
}

/* Such as "power of a command" or "l1 reorg". */
static json_t *fault_name(const struct scenario_fault *f)
{
    const char *kind = testnet_fault_name(f->fault.kind);
    if (f->victim == SCENARIO_ANSWERS)
        return json_sprintf("answer %s", scenario_mishap_name(f->answers.what));
    if (f->victim != SCENARIO_NETWORK)
        return json_sprintf("%s of a %s", kind, f->victim == SCENARIO_COMMAND ? "command" : "user");
    if (!scenario_hits_daemons(f))
        return f->upgrades ? json_string("upgrade") : json_sprintf("rpc %s", f->rpc);
    const char *service = f->fault.service;
    return json_sprintf("%s%s%s%s%.*s", kind, f->fault.word[0] != '\0' ? " " : "", f->fault.word,
                        service[0] != '\0' ? " of "
                        : f->hits_second   ? " of chain 2"
                                           : "",
                        (int)strcspn(service, "0123456789"), service);
}

static json_t *result_of_fault(const struct scenario_run *r, uint32_t i)
{
    const struct scenario_fault_state *st = &r->faults[i];
    return json_pack("{s:o,s:i,s:b,s:o*}", "name", fault_name(&r->s.faults[i]), "line",
                     (int)r->s.faults[i].line, "struck", st->has_hit, "at",
                     st->strike_count != 1
                         ? NULL
                         : json_pack("{s:s,s:s,s:I}", "call", testnet_call_name(st->strike.site),
                                     "file", st->strike.file, "nth", (json_int_t)st->strike.nth));
}

json_t *scenario_results(const struct scenario_run *r)
{
    json_t *results = json_array(), *faults = json_array(), *reached = json_object();
    int64_t commands_ms = 0;
    for (uint32_t i = 0; i < r->check_count; i++)
        (void)json_array_append_new(results, result_of_check(r, &r->checks[i]));
    for (uint32_t i = 0; i < r->s.expect_count && r->timeline_over; i++)
        (void)json_array_append_new(results, result_of_expectation(r, i));
    for (uint32_t i = 0; i < r->s.fault_count; i++)
        (void)json_array_append_new(faults, result_of_fault(r, i));
    for (uint32_t i = 0; i < r->s.command_count; i++)
        if (scenario_is_client(&r->s.commands[i]) && r->commands[i].over_ms > commands_ms)
            commands_ms = r->commands[i].over_ms;
    for (const struct scenario_run *chain = r; chain != NULL; chain = chain->second)
        scenario_find_reached(reached, chain);
    return json_pack("{s:o,s:o,s:o,s:I}", "results", results, "faults", faults, "reached", reached,
                     "commandsMs", (json_int_t)commands_ms);
}

int scenario_results_write(const struct scenario_run *r, const json_t *results)
{
    const json_t *cases = json_object_get(results, "results");
    const char *failed =
        r->report != NULL && json_dump_file(results, r->report, JSON_INDENT(1)) != 0 ? r->report
        : r->junit != NULL && cases != NULL && testnet_junit_write(r->junit, r->file, cases) != 0
            ? r->junit
            : NULL;
    return failed == NULL ? NODE_EXIT_OK
                          : node_cli_fail(&r->cli, r->err, NODE_EXIT_CANT_CREATE, "%s: %s", failed,
                                          strerror(errno));
}
