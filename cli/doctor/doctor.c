#define _POSIX_C_SOURCE 200809L
#include "cli/doctor/doctor.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/escape.h"
#include "base/host/text.h"
#include "cli/doctor/doctor_internal.h"
#include "cli/doctor/rules.h"
#include "common/exit_codes.h"

#define LINE_BYTES 1024u

/* ---- lines */

/* A complaint's lines as sentences of one line, cut to fit. */
static void one_line(char out[LINE_BYTES], const char *text)
{
    size_t len = 0;
    for (; *text != '\0' && len + 3u < LINE_BYTES; text++) {
        if (*text != '\n') {
            out[len++] = *text;
        } else if (text[1] != '\0') {
            out[len++] = '.';
            out[len++] = ' ';
        }
    }
    out[len] = '\0';
}

static void put_piece(void *out, const char *bytes, size_t len)
{
    fwrite(bytes, 1, len, out);
}

void doctor_say(struct doctor *d, const char *check, enum doctor_verdict verdict,
                const char *format, ...)
{
    static const char *const MARKS[] = {"✓", "!", "✗"};
    static const char *const COLORS[] = {"\033[32m", "\033[33m", "\033[31m"};
    char text[LINE_BYTES], line[LINE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    one_line(line, text);
    d->failed += verdict == DOCTOR_FAIL ? 1 : 0;
    if (d->cli.json) {
        fprintf(d->out, "%s{\"check\":\"%s\",\"good\":%s,%s\"text\":\"",
                d->count == 0 ? "[" : ",\n ", check, verdict == DOCTOR_FAIL ? "false" : "true",
                verdict == DOCTOR_WARN ? "\"warning\":true," : "");
        td_json_escape(put_piece, d->out, td_bytes_of_text(line), TD_ESCAPE_SHORT);
        fputs("\"}", d->out);
    } else {
        fprintf(d->out, "%s%s%s %-13s ", d->cli.color ? COLORS[verdict] : "", MARKS[verdict],
                d->cli.color ? "\033[0m" : "", check);
        td_text_print(d->out, td_bytes_of_text(line));
        fputc('\n', d->out);
    }
    d->count++;
    fflush(d->out); /* the next check may wait for a network */
}

bool doctor_result(struct doctor *d, const char *check, int code)
{
    static const char LEAD[] = "tandem doctor: ", WARNING[] = "warning: ";
    fflush(d->err);
    const char *text = d->complaint;
    text += strncmp(text, LEAD, sizeof LEAD - 1u) == 0 ? sizeof LEAD - 1u : 0;
    if (code != NODE_EXIT_OK)
        doctor_say(d, check, DOCTOR_FAIL, "%s", text);
    else if (strncmp(text, WARNING, sizeof WARNING - 1u) == 0)
        doctor_say(d, check, DOCTOR_WARN, "%s", text + sizeof WARNING - 1u);
    rewind(d->err);
    memset(d->complaint, 0, sizeof d->complaint);
    return code == NODE_EXIT_OK;
}

/* ---- the command */

static void say_mistake(void *d, const char *text)
{
    doctor_say(d, "configuration", DOCTOR_FAIL, "%s", text);
}

static void check_config(struct doctor *d)
{
    struct node_cli *cli = &d->cli;
    char path[NODE_PATH_BYTES];
    const bool loads = doctor_result(d, "configuration", node_cli_load(cli, d->err));
    if (!loads) { /* the other checks run with the defaults */
        node_cli_free(cli);
        node_config_init(&cli->config);
        cli->loaded = true;
    }
    node_cli_home_path(path, cli, "genesis.json");
    d->checked = node_checked_read(path, NODE_GENESIS_NO_STATE);
    node_checked_complete(d->checked, cli);
    d->genesis = d->checked->report.err == TD_OK ? &d->checked->genesis : NULL;
    d->validator = strcmp(doctor_option(d, NODE_OPT_NODE_ROLE), "validator") == 0;
    d->remote = doctor_option(d, NODE_OPT_SIGNER_REMOTE)[0] != '\0';
    d->signer = node_config_count(&cli->config, NODE_OPT_SIGNER_NODES) > 0;
    if (loads && node_rules_check(cli, d->genesis, say_mistake, d) == 0)
        doctor_say(d, "configuration", DOCTOR_PASS, "%s",
                   cli->config.file != NULL ? cli->config.file
                                            : "defaults: there is no tandem.toml");
}

static void check_all(struct doctor *d)
{
    check_config(d);
    const bool fills = doctor_has_filler(d);
    if (fills && d->checked->report.err == TD_E_NOTFOUND) { /* no node lives there */
        doctor_check_folder(d);
        doctor_check_outboxes(d, "l1");
    } else {
        doctor_check_home(d);
        if (!d->signer)
            doctor_check_stores(d);
        doctor_check_machine(d);
        doctor_check_network(d);
        if (!d->signer)
            doctor_check_l1(d);
    }
    if (fills)
        doctor_check_filler(d);
}

int node_doctor_run(FILE *out, FILE *err, int argc, char **argv)
{
    const struct node_cli_spec spec = {
        .command = "doctor",
        .prints_json = true,
        .usage = "usage: tandem doctor [--home DIR] [--json]\n\n"
                 "Checks what the daemons will need: options, genesis, keys and passwords, sign "
                 "guard,\ndatabases, disk, clock, ports, peers, guest images and L1. It changes "
                 "nothing. Beside a\nrunning node it also reports that node's health. Exit 1 when "
                 "a check fails (✗);\nwarnings (!) do not count."};
    struct doctor *d = calloc(1, sizeof *d);
    TD_ASSERT(d != NULL);
    d->out = out;
    d->err = fmemopen(d->complaint, sizeof d->complaint - 1u, "w");
    TD_ASSERT(d->err != NULL);
    int code = node_cli_parse(&d->cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !d->cli.help) {
        check_all(d);
        fputs(d->cli.json ? "]\n" : "", out);
        code = d->failed == 0 ? NODE_EXIT_OK : NODE_EXIT_CHECK_FAILED;
    }
    fclose(d->err);
    node_checked_free(d->checked);
    node_cli_free(&d->cli);
    free(d);
    return code;
}
