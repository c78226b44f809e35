#define _XOPEN_SOURCE 700 /* open_memstream, nftw */
#include "cli/monitor/bundle.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/core/limits.h"
#include "base/host/limits.h"
#include "base/host/log.h"
#include "cli/doctor/doctor.h"
#include "cli/monitor/ask.h"
#include "cli/monitor/tar.h"
#include "common/exit_codes.h"
#include "common/http/redact.h"
#include "td_version.h"

/* Of the log: a few hours of a quiet node. */
#define LOG_BYTES ((size_t)4 << 20)
#define GENESIS_BYTES ((size_t)64 << 20)

struct bundle {
    struct node_cli cli;
    FILE *to;
    uint64_t now;
    bool good;
    uint32_t count;
};

static void put(struct bundle *b, const char *name, const void *content, size_t len)
{
    char path[100];
    snprintf(path, sizeof path, "tandem-debug/%.60s", name);
    b->good = b->good && node_tar_put(b->to, path, b->now, content, len);
    b->count++;
}

/* What `write` prints. */
static void put_printed(struct bundle *b, const char *name,
                        void (*write_to)(struct bundle *b, FILE *out))
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    if (out != NULL)
        write_to(b, out);
    if (out != NULL && fclose(out) == 0)
        put(b, name, text, len);
    else
        b->good = false;
    free(text);
}

/* The credentials of all outside services, for node_http_redact.  NULL without memory. */
static char *secrets_of(const struct node_config *config)
{
    static const enum node_option OPTIONS[] = {NODE_OPT_L1_ENDPOINTS, NODE_OPT_L1_BEACON,
                                               NODE_OPT_DA_MEMBERS};
    char *all = NULL;
    size_t len;
    FILE *out = open_memstream(&all, &len);
    bool good = out != NULL;
    for (size_t i = 0; i < sizeof OPTIONS / sizeof OPTIONS[0]; i++)
        for (uint32_t k = 0; good && k < node_config_count(config, OPTIONS[i]); k++) {
            char *secrets = node_http_secrets(node_config_item(config, OPTIONS[i], k)->text);
            good = secrets != NULL && fprintf(out, "%s ", secrets) > 0;
            free(secrets);
        }
    if (out != NULL && fclose(out) == 0 && good)
        return all;
    free(all);
    return NULL;
}

static void print_redacted(FILE *out, const char *secrets, const char *text, size_t len)
{
    char copy[4u * TD_LOG_LINE_BYTES_MAX], clean[sizeof copy];
    snprintf(copy, sizeof copy, "%.*s", (int)len, text);
    fputs(node_http_redact(clean, sizeof clean, secrets, copy) ? clean : copy, out);
}

/* Of the value at `at`, with its quotes if it has any. */
static size_t value_len(const char *at)
{
    size_t len = 1;
    if (at[0] != '"')
        return strcspn(at, " ");
    while (at[len] != '\0' && at[len] != '"')
        len += at[len] == '\\' && at[len + 1] != '\0' ? 2 : 1;
    return at[len] == '"' ? len + 1u : len;
}

/* The next value from `at` on that may be a service's text, or the line's end.  Numbers are not,
 * nor is what a line begins with (base/host/log.h, invariant 1). */
static const char *next_text_value(const char *at, bool json)
{
    static const char *const OWN[] = {"\"ts\":", "\"level\":", "\"mod\":", "\"msg\":", "\"code\":"};
    for (; *at != '\0'; at++) {
        for (size_t i = 0; json && i < sizeof OWN / sizeof OWN[0]; i++)
            if (strncmp(at, OWN[i], strlen(OWN[i])) == 0)
                at += strlen(OWN[i]) + value_len(at + strlen(OWN[i])) - 1u;
        if (json ? at[0] == ':' && at[1] == '"'
                 : at[0] == '=' && strspn(at + 1, "0123456789") < value_len(at + 1))
            return at + 1;
    }
    return at;
}

/* A path such as /rpc cannot be told from a short key.  So all `secrets` are hidden in the text of
 * fields and in lines of another origin, and only the `rare` ones in the rest. */
static void print_log_line(FILE *out, const char *secrets, const char *rare, const char *line)
{
    const bool json = strncmp(line, "{\"ts\":", 6) == 0;
    const bool event = json || (isdigit((unsigned char)line[0]) &&
                                strcspn(line, " ") == TD_TIMESTAMP_TEXT_BYTES - 1u);
    for (const char *at = line; *at != '\0';) {
        const char *value = event ? next_text_value(at, json) : at;
        const size_t len = event ? value_len(value) : strlen(value);
        print_redacted(out, rare, at, (size_t)(value - at));
        print_redacted(out, secrets, value, len);
        at = value + len;
    }
    fputc('\n', out);
}

/* Earlier releases wrote keys into the log.  `text` is NUL-terminated behind `len`. */
static void put_log(struct bundle *b, const char *name, char *text, size_t len)
{
    char *clean = NULL, *secrets = secrets_of(&b->cli.config);
    char *rare = secrets != NULL ? strdup(secrets) : NULL;
    size_t clean_len = 0;
    FILE *out = rare != NULL ? open_memstream(&clean, &clean_len) : NULL;
    if (rare != NULL)
        node_http_secrets_drop_plain(rare);
    for (char *at = text, *end; out != NULL && at < text + len; at = end + 1) {
        end = at + strcspn(at, "\n");
        *end = '\0';
        print_log_line(out, secrets, rare, at);
    }
    if (out != NULL && fclose(out) == 0)
        put(b, name, clean, clean_len);
    else
        b->good = false;
    free(clean);
    free(rare);
    free(secrets);
}

/* The last `most` bytes of a file, from the beginning of a line; nothing where there is none. */
static void put_end(struct bundle *b, const char *name, const char *path, size_t most, bool is_log)
{
    struct stat about;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &about) != 0 || !S_ISREG(about.st_mode)) {
        if (fd >= 0)
            close(fd);
        return;
    }
    size_t size = (size_t)about.st_size, len = size < most ? size : most, at = 0;
    char *text = malloc(len + 1u);
    ssize_t got = text == NULL ? -1 : pread(fd, text, len, (off_t)(size - len));
    close(fd);
    if (got > 0) {
        const char *end = len < size ? memchr(text, '\n', (size_t)got) : NULL;
        at = end == NULL ? 0 : (size_t)(end - text) + 1u;
        text[got] = '\0';
        if (is_log)
            put_log(b, name, text + at, (size_t)got - at);
        else
            put(b, name, text + at, (size_t)got - at);
    }
    free(text);
}

/* ---- members */

static void print_version(struct bundle *b, FILE *out)
{
    (void)b;
    const struct td_limits limits = td_limits_read();
    fprintf(out,
            "{\"name\":\"tandem\",\"version\":\"%s\",\"commit\":\"%s\",\"processors\":%" PRIu32
            ",\"memory_bytes\":%" PRIu64 "}\n",
            TD_VERSION, TD_COMMIT, limits.processors, limits.memory_bytes);
}

static void print_config(struct bundle *b, FILE *out)
{
    node_config_print(&b->cli.config, out, true);
}

static void print_doctor(struct bundle *b, FILE *out)
{
    char flags[NODE_CLI_SETTINGS_MAX][sizeof b->cli.setting_names[0] + 2u];
    char *argv[6u + 2u * NODE_CLI_SETTINGS_MAX] = {(char *)"doctor",   (char *)"--json",
                                                   (char *)"--home",   b->cli.home,
                                                   (char *)"--config", b->cli.file};
    /* A file that is not there may only be left out. */
    int argc = access(b->cli.file, F_OK) == 0 ? 6 : 4;
    for (size_t i = 0; i < b->cli.setting_count; i++) {
        snprintf(flags[i], sizeof flags[i], "--%s", b->cli.settings[i].name);
        argv[argc++] = flags[i];
        argv[argc++] = (char *)b->cli.settings[i].value;
    }
    (void)node_doctor_run(out, out, argc, argv);
}

static FILE *listing; /* nftw has no argument of the caller's */

static int list_one(const char *path, const struct stat *about, int flag, struct FTW *ftw)
{
    (void)flag;
    (void)ftw;
    fprintf(listing, "%04o %12" PRIu64 " %s\n", (unsigned)about->st_mode & 07777u,
            (uint64_t)about->st_size, path);
    return 0;
}

static void print_files(struct bundle *b, FILE *out)
{
    listing = out;
    if (nftw(b->cli.home, list_one, 16, FTW_PHYS) != 0)
        fprintf(out, "%s: %s\n", b->cli.home, strerror(errno));
}

/* False: no node answers. */
static bool put_pages(struct bundle *b, FILE *err)
{
    static const char *const PAGES[][2] = {
        {"/status", "status.json"}, {"/healthz", "healthz.json"}, {"/metrics", "metrics.txt"}};
    struct node_ask ask;
    size_t len;
    bool any = false;
    if (node_ask_init(&ask, &b->cli, err) != NODE_EXIT_OK)
        return false;
    for (size_t i = 0; i < sizeof PAGES / sizeof PAGES[0]; i++) {
        const char *text = node_ask_page(&ask, PAGES[i][0], &len);
        if (text == NULL)
            break;
        any = true;
        put(b, PAGES[i][1], text, len);
    }
    node_ask_reset(&ask);
    return any;
}

static bool put_all(struct bundle *b, FILE *err)
{
    char path[NODE_PATH_BYTES];
    put_printed(b, "version.json", print_version);
    put_printed(b, "config.toml", print_config);
    put_printed(b, "doctor.json", print_doctor);
    put_printed(b, "files.txt", print_files);
    node_cli_home_path(path, &b->cli, "genesis.json");
    struct stat about;
    if (stat(path, &about) == 0 && (size_t)about.st_size > GENESIS_BYTES)
        node_cli_warn(&b->cli, err, "%s is left out, since it has over 64 MiB", path);
    else
        put_end(b, "genesis.json", path, GENESIS_BYTES, false);
    if (node_config_text(&b->cli.config, NODE_OPT_LOG_FILE)[0] != '\0') {
        node_cli_path(path, &b->cli, NODE_OPT_LOG_FILE, "logs/tandem.log");
        put_end(b, "log.txt", path, LOG_BYTES, true);
    }
    bool runs = put_pages(b, err);
    b->good = b->good && node_tar_end(b->to);
    return runs;
}

/* ---- the command */

static int make_bundle(struct bundle *b, const char *name, FILE *out, FILE *err)
{
    char made[64];
    time_t now = time(NULL);
    struct tm utc;
    b->now = (uint64_t)now;
    gmtime_r(&now, &utc);
    strftime(made, sizeof made, "tandem-debug-%Y%m%dT%H%M%SZ.tar", &utc);
    name = name == NULL ? made : name;
    int fd = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    b->to = fd < 0 ? NULL : fdopen(fd, "w");
    if (b->to == NULL)
        return node_cli_fail(&b->cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", name, strerror(errno));
    b->good = true;
    bool runs = put_all(b, err);
    if (fclose(b->to) != 0 || !b->good) {
        (void)remove(name);
        return node_cli_fail(&b->cli, err, NODE_EXIT_IO, "%s cannot be written whole", name);
    }
    fprintf(out, "%s  %" PRIu32 " files%s\n", name, b->count,
            runs ? "" : "; no node answers, so its pages are missing");
    fprintf(out, "No keys, passwords or access keys are in it; addresses of peers are.%s\n",
            node_config_text(&b->cli.config, NODE_OPT_LOG_FILE)[0] == '\0'
                ? "\nThe log goes to standard error: add its end yourself (journalctl -u tandem)."
                : "");
    return NODE_EXIT_OK;
}

int node_debug_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const char USAGE[] = "usage: tandem debug bundle [--out FILE]\n";
    const char *word = argc < 2 ? "" : argv[1], *name = NULL;
    const struct node_cli_flag flags[] = {{.name = "--out", .value = &name}};
    const struct node_cli_spec spec = {
        .command = "debug bundle",
        .usage = "usage: tandem debug bundle [--out FILE]\n\n"
                 "Writes a tar archive for a bug report: options, checks, log, and what the node "
                 "says of itself.\n"
                 "Keys and passwords are not in it.",
        .flags = flags,
        .flag_count = 1};
    if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
        fputs(USAGE, out);
        return NODE_EXIT_OK;
    }
    if (strcmp(word, "bundle") != 0) {
        if (word[0] != '\0')
            fprintf(err, "tandem debug: unknown subcommand \"%.*s\"\n", node_cli_name_len(word),
                    word);
        fputs(USAGE, err);
        return NODE_EXIT_USAGE;
    }
    struct bundle *b = calloc(1, sizeof *b);
    if (b == NULL)
        return NODE_EXIT_INTERNAL;
    int code = node_cli_parse(&b->cli, &spec, out, err, argc - 1, argv + 1);
    if (code == NODE_EXIT_OK && !b->cli.help)
        code = node_cli_load(&b->cli, err);
    if (code == NODE_EXIT_OK && !b->cli.help)
        code = make_bundle(b, name, out, err);
    node_cli_free(&b->cli);
    free(b);
    return code;
}
