#define _POSIX_C_SOURCE 200809L
#include "home/options.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/list.h"
#include "base/host/log.h"
#include "base/host/text.h"
#include "common/codes.h"
#include "common/config/legacy/defaults.h"
#include "common/config/suggest.h"
#include "common/exit_codes.h"
#include "common/keys/token.h"
#include "home/credentials.h"
#include "home/scope.h"

extern char **environ;

/* How much of a mistyped word is repeated, in bytes. */
#define COPY_SUFFIX ".before-0.6"
#define WORD_SHOWN 64
#define NAME_SHOWN 32
#define URL_SHOWN 256u
#define URL_CUT_MIN 16u /* no message repeats less of a word */
/* Room for a report of many mistakes, or for several paths of the greatest length. */
#define MESSAGE_BYTES (32u << 10)

int node_cli_name_len(const char *word)
{
    const size_t len = strcspn(word, "=:");
    return len < NAME_SHOWN ? (int)len : NAME_SHOWN;
}

/* If `at` begins with one of the command line's URLs, perhaps cut short, and shows more of it than
 * `shown`, its redacted form, would: how many bytes.  Else 0.  `listed`: a comma is before it, so
 * that a list may have been cut anywhere in it. */
static size_t url_len(const struct node_cli *cli, char shown[URL_SHOWN], const char *at,
                      bool listed)
{
    size_t longest = 0;
    for (size_t i = 0; i < cli->url_count; i++) {
        const struct td_bytes url = cli->urls[i];
        char redacted[URL_SHOWN];
        size_t len = 0;
        while (len < url.len && (uint8_t)at[len] == url.ptr[len])
            len++;
        if (len <= longest || len < strcspn((const char *)url.ptr, ":") + 3u)
            continue;
        (void)td_url_redact(redacted, sizeof redacted, url);
        const bool whole = len == url.len;
        /* Another URL that begins alike, as in a hint, goes on with other bytes. */
        if (strncmp(at, redacted, len) != 0 &&
            (whole || len >= URL_CUT_MIN || (listed && !isalnum((unsigned char)at[len])))) {
            longest = len;
            strcpy(shown, redacted);
        }
    }
    return longest;
}

/* The length of a secret key in hex that was given for its file's name; else 0. */
static size_t key_len(const char *at)
{
    const size_t len = strspn(at, "0123456789abcdefABCDEF");
    return len == 64 && at[len] == ':' && strstr(at, strerror(ENOENT)) != NULL ? len : 0;
}

/* Any word of the command line may end up in a message, also under the wrong flag. */
static void hide_secrets(const struct node_cli *cli, char text[MESSAGE_BYTES])
{
    bool listed = false;
    for (char *at = text; *at != '\0';) {
        char shown[URL_SHOWN] = "***";
        const size_t len = key_len(at) > 0 ? key_len(at) : url_len(cli, shown, at, listed);
        const size_t rest = strlen(len > 0 ? at + len : "") + 1u;
        listed = *at == ',' || (listed && isspace((unsigned char)*at));
        if (len == 0) {
            at++;
            continue;
        }
        if ((size_t)(at - text) + strlen(shown) + rest > MESSAGE_BYTES)
            shown[3] = '\0'; /* shorter than what it replaces */
        memmove(at + strlen(shown), at + len, rest);
        memcpy(at, shown, strlen(shown));
        at += strlen(shown);
    }
}

/* Messages repeat file names and values, so each of their lines is escaped for the terminal. */
__attribute__((format(printf, 3, 0))) static void
print_message(const struct node_cli *cli, FILE *err, const char *format, va_list args)
{
    char text[MESSAGE_BYTES];
    vsnprintf(text, sizeof text, format, args);
    hide_secrets(cli, text);
    for (const char *line = text; line != NULL;) {
        const char *end = strchr(line, '\n');
        td_text_print(err, td_bytes_of(line, end == NULL ? strlen(line) : (size_t)(end - line)));
        fputc('\n', err);
        line = end == NULL ? NULL : end + 1;
    }
}

int node_cli_fail(const struct node_cli *cli, FILE *err, int code, const char *format, ...)
{
    va_list args;
    fprintf(err, "tandem %s: ", cli->spec->command);
    va_start(args, format);
    print_message(cli, err, format, args);
    va_end(args);
    return code;
}

void node_cli_warn(const struct node_cli *cli, FILE *err, const char *format, ...)
{
    va_list args;
    fprintf(err, "tandem %s: warning: ", cli->spec->command);
    va_start(args, format);
    print_message(cli, err, format, args);
    va_end(args);
}

/* A mistake in the words: what, and the first line of the usage. */
__attribute__((format(printf, 3, 4))) static int mistake(const struct node_cli *cli, FILE *err,
                                                         const char *format, ...)
{
    va_list args;
    fprintf(err, "tandem %s: ", cli->spec->command);
    va_start(args, format);
    print_message(cli, err, format, args);
    va_end(args);
    fprintf(err, "%.*s\n", (int)strcspn(cli->spec->usage, "\n"), cli->spec->usage);
    return NODE_EXIT_USAGE;
}

bool node_cli_number(uint64_t *out, const char *text, uint64_t least, uint64_t most)
{
    char *end;
    errno = 0;
    unsigned long long v = strtoull(text, &end, 10);
    *out = v;
    return text[0] >= '0' && text[0] <= '9' && *end == '\0' && errno == 0 && v >= least &&
           v <= most;
}

/* ---- flags */

struct cursor {
    int argc, at;
    char **argv;
};

/* Whether argv[at] is the flag `name`.  One with a value has it behind "=" or as the next word;
 * *value stays NULL when there is none. */
static bool is_flag(struct cursor *c, const char *name, bool valued, const char **value)
{
    const char *word = c->argv[c->at];
    size_t len = strlen(name);
    *value = NULL;
    if (strncmp(word, name, len) != 0 || (word[len] != '\0' && !(valued && word[len] == '=')))
        return false;
    if (valued && word[len] == '=')
        *value = word + len + 1;
    else if (valued && c->at + 1 < c->argc)
        *value = c->argv[++c->at];
    return true;
}

/* Whoever repeats the flag of a list means to add to it.  An empty one clears it on purpose. */
static int check_repeat(const struct node_cli *cli, FILE *err, const char *name,
                        const char *earlier, const char *value)
{
    return earlier == NULL || earlier[0] == '\0' || value[0] == '\0' || strcmp(earlier, value) == 0
               ? NODE_EXIT_OK
               : mistake(cli, err,
                         "--%s is given twice; give it once, with commas between its values", name);
}

/* NULL if there is no such option. */
static const struct node_option_info *find_setting(const char *name)
{
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT; option++) {
        const struct node_option_info *info = node_option_info(option);
        const size_t len = strlen(info->section);
        if (strncmp(name, info->section, len) == 0 && name[len] == '.' &&
            strcmp(name + len + 1, info->key) == 0)
            return info;
    }
    return NULL;
}

/* Whoever repeats one of these means both files. */
static bool adds_a_file(const char *name)
{
    return strcmp(name, "--csv") == 0 || strcmp(name, "--alloc") == 0 ||
           strcmp(name, "--with") == 0 || strcmp(name, "--copy") == 0;
}

static bool is_list_flag(const char *usage, const char *name)
{
    for (const char *at = usage; (at = strstr(at, name)) != NULL;) {
        at += strlen(name);
        const size_t len = *at == ' ' ? strcspn(at + 1, ", \n") : 0;
        if (strncmp(at, " LIST", 5) == 0 ||
            (len > 0 && at[1 + len] == ',' && !isspace((unsigned char)at[2 + len])))
            return true;
    }
    return false;
}

static int add_setting(struct node_cli *cli, FILE *err, const char *name, const char *value)
{
    const struct node_option_info *info = find_setting(name);
    for (size_t i = 0; info != NULL && info->list && i < cli->setting_count; i++)
        if (strcmp(cli->settings[i].name, name) == 0 &&
            check_repeat(cli, err, name, cli->settings[i].value, value) != NODE_EXIT_OK)
            return NODE_EXIT_USAGE;
    if (cli->setting_count == NODE_CLI_SETTINGS_MAX)
        return mistake(cli, err, "more than %u options; put them into tandem.toml",
                       NODE_CLI_SETTINGS_MAX);
    cli->settings[cli->setting_count].name = name;
    cli->settings[cli->setting_count++].value = value;
    return NODE_EXIT_OK;
}

static const struct {
    const char *flag, *setting;
} GLOBAL_SETTINGS[] = {
    {"--log-level", "log.level"},
    {"--log-format", "log.format"},
};

/* --section.key.  The name is copied, as argv has the value in the same word. */
static int take_setting(struct node_cli *cli, FILE *err, struct cursor *c)
{
    const char *word = c->argv[c->at] + 2;
    size_t len = strcspn(word, "=");
    char *name = cli->setting_names[cli->setting_count % NODE_CLI_SETTINGS_MAX];
    const char *value = NULL;
    if (len >= sizeof cli->setting_names[0])
        return mistake(cli, err, "unknown option \"--%.*s\"", node_cli_name_len(word), word);
    if (word[len] == '=')
        value = word + len + 1;
    else if (c->at + 1 < c->argc)
        value = c->argv[++c->at];
    if (value == NULL)
        return mistake(cli, err, "a value is missing after --%s", word);
    if (cli->setting_count < NODE_CLI_SETTINGS_MAX) {
        memcpy(name, word, len);
        name[len] = '\0';
    }
    return add_setting(cli, err, name, value);
}

static _Thread_local const struct node_cli_spec *suggest_spec;

static const char *const GLOBALS[] = {"--home",     "--config", "--log-level", "--log-format",
                                      "--no-color", "--json",   "--help"};
#define GLOBALS_COUNT (sizeof GLOBALS / sizeof GLOBALS[0])

static const char *flag_name(size_t i)
{
    return i < GLOBALS_COUNT ? GLOBALS[i] : suggest_spec->flags[i - GLOBALS_COUNT].name;
}

static int unknown_flag(struct node_cli *cli, FILE *err, const char *word)
{
    char name[NODE_SUGGEST_BYTES_MAX + 1u];
    size_t count = GLOBALS_COUNT + cli->spec->flag_count;
    snprintf(name, sizeof name, "%.*s", (int)strcspn(word, "="), word);
    suggest_spec = cli->spec;
    size_t near = node_suggest(name, flag_name, count);
    return mistake(cli, err, "unknown option \"%.*s\"%s%s%s", node_cli_name_len(word), word,
                   near < count ? "; did you mean " : "", near < count ? flag_name(near) : "",
                   near < count ? "?" : "");
}

/* A flag of the command itself.  *taken says whether it was one. */
static int take_own(struct node_cli *cli, FILE *err, struct cursor *c, bool *taken)
{
    const char *word = c->argv[c->at], *value;
    for (size_t i = 0; i < cli->spec->flag_count; i++) {
        const struct node_cli_flag *f = &cli->spec->flags[i];
        if (!is_flag(c, f->name, f->value != NULL, &value))
            continue;
        *taken = true;
        if (f->value == NULL)
            *f->seen = true;
        else if (value == NULL)
            return mistake(cli, err, "a value is missing after %s", word);
        else if (adds_a_file(f->name) && *f->value != NULL && strcmp(*f->value, value) != 0)
            return mistake(cli, err, "%s is given twice, and takes only one", f->name);
        else if (is_list_flag(cli->spec->usage, f->name) &&
                 check_repeat(cli, err, f->name + 2, *f->value, value) != NODE_EXIT_OK)
            return NODE_EXIT_USAGE;
        else
            *f->value = value;
        return NODE_EXIT_OK;
    }
    return NODE_EXIT_OK;
}

static int set_path(struct node_cli *cli, FILE *err, char out[NODE_PATH_BYTES], const char *name,
                    const char *value)
{
    if (value == NULL || value[0] == '\0')
        return mistake(cli, err, "a path is missing after %s", name);
    if (strlen(value) >= NODE_PATH_BYTES)
        return mistake(cli, err, "the path after %s is longer than the system allows", name);
    strcpy(out, value);
    return NODE_EXIT_OK;
}

static const struct node_cli_flag *find_flag(const struct node_cli_spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->flag_count; i++)
        if (strcmp(spec->flags[i].name, name) == 0)
            return &spec->flags[i];
    return NULL;
}

static int take_global(struct node_cli *cli, FILE *err, struct cursor *c, bool *taken)
{
    const char *value;
    *taken = true;
    if (is_flag(c, "--json", false, &value)) {
        cli->json = true;
    } else if (is_flag(c, "--no-color", false, &value)) {
        cli->color = false;
    } else if (is_flag(c, "-v", false, &value)) {
        cli->verbose = true;
        if (strstr(cli->spec->usage, "\n  -v ") == NULL) /* else it has a meaning of its own */
            return add_setting(cli, err, "log.level", "debug");
    } else if (is_flag(c, "--help", false, &value) || is_flag(c, "-h", false, &value)) {
        cli->help = true;
    } else if (is_flag(c, "--home", true, &value) || is_flag(c, "--node.home", true, &value)) {
        cli->home_given = true;
        return set_path(cli, err, cli->home, "--home", value);
    } else if (find_flag(cli->spec, "--sender") != NULL &&
               is_flag(c, "--sender-password-file", true, &value)) {
        cli->sender_password = value;
        if (value == NULL)
            return mistake(cli, err, "a path is missing after --sender-password-file");
    } else if (is_flag(c, "--config", true, &value)) {
        cli->file_named = true;
        return set_path(cli, err, cli->file, "--config", value);
    } else {
        for (size_t i = 0; i < sizeof GLOBAL_SETTINGS / sizeof GLOBAL_SETTINGS[0]; i++) {
            if (!is_flag(c, GLOBAL_SETTINGS[i].flag, true, &value))
                continue;
            return value == NULL
                       ? mistake(cli, err, "a value is missing after %s", GLOBAL_SETTINGS[i].flag)
                       : add_setting(cli, err, GLOBAL_SETTINGS[i].setting, value);
        }
        *taken = false;
    }
    return NODE_EXIT_OK;
}

static int take(struct node_cli *cli, FILE *err, struct cursor *c)
{
    const char *word = c->argv[c->at];
    bool taken = false;
    int code = take_own(cli, err, c, &taken);
    if (!taken && code == NODE_EXIT_OK)
        code = take_global(cli, err, c, &taken);
    if (taken || code != NODE_EXIT_OK)
        return code;
    if (strncmp(word, "--", 2) == 0 && memchr(word, '.', strcspn(word, "=")) != NULL)
        return take_setting(cli, err, c);
    if (word[0] == '-' && word[1] != '\0')
        return unknown_flag(cli, err, word);
    const char *digits = strncmp(word, "0x", 2) == 0 ? word + 2 : word;
    if (cli->word_count == cli->spec->words_max && strspn(digits, "0123456789abcdefABCDEF") == 64)
        return mistake(cli, err, "unexpected argument of 64 hex digits; keys are given as files");
    if (cli->word_count == NODE_CLI_WORDS_MAX)
        return mistake(cli, err, "more than %u arguments", NODE_CLI_WORDS_MAX);
    if (cli->word_count == cli->spec->words_max)
        return mistake(cli, err, "unexpected argument \"%.*s\"", WORD_SHOWN, word);
    cli->words[cli->word_count++] = word;
    return NODE_EXIT_OK;
}

#define UNITS_HOME "/var/lib/tandem" /* of packaging/systemd, and $HOME of their user */

/* Invariant 2, as far as it goes without the file. */
static int place(struct node_cli *cli, FILE *err)
{
    static const char *const homes[] = {"TANDEM_HOME", "TANDEM_NODE_HOME"};
    for (size_t i = 0; i < 2 && !cli->home_given; i++) {
        const char *value = getenv(homes[i]);
        if (value == NULL || value[0] == '\0')
            continue;
        if (strlen(value) >= sizeof cli->home)
            return mistake(cli, err, "%s is longer than the system allows", homes[i]);
        strcpy(cli->home, value);
        cli->home_given = true;
    }
    const char *user = getenv("HOME");
    if (!cli->home_given &&
        (size_t)snprintf(cli->home, sizeof cli->home, "%s/.tandem",
                         user == NULL || user[0] == '\0' ? "." : user) >= sizeof cli->home)
        return mistake(cli, err, "HOME is longer than the system allows");
    /* Else the units' user would make keys in one home, and systemd start another. */
    if (!cli->home_given && strcmp(cli->home, UNITS_HOME "/.tandem") == 0 &&
        access(cli->home, F_OK) != 0)
        strcpy(cli->home, UNITS_HOME);
    const char *file = getenv("TANDEM_CONFIG");
    if (!cli->file_named && file != NULL && file[0] != '\0') {
        cli->file_named = true;
        return set_path(cli, err, cli->file, "TANDEM_CONFIG", file);
    }
    if (!cli->file_named)
        node_cli_home_path(cli->file, cli, "tandem.toml");
    return NODE_EXIT_OK;
}

/* Each URL of a list.  An item without "://" belongs to the URL before it, whose password or query
 * may have a comma. */
static void add_urls(struct node_cli *cli, const char *word)
{
    struct td_bytes *last = NULL;
    char unused[1];
    for (const char *item = word, *rest = word;
         td_list_next(unused, sizeof unused, &rest, TD_LIST_TEXTS); item = rest) {
        const char *url = strstr(item, "://");
        if (url != NULL && url < rest && cli->url_count < NODE_CLI_URLS_MAX) {
            while (url > item && isalpha((unsigned char)url[-1]))
                url--;
            last = &cli->urls[cli->url_count++];
            last->ptr = (const uint8_t *)url;
        }
        if (last != NULL) {
            const char *end = rest[-1] == ',' ? rest - 1 : rest;
            *last = td_text_trim(td_bytes_of(last->ptr, (size_t)(end - (const char *)last->ptr)));
        }
    }
}

/* A mistyped option is left to node_cli_load, which suggests another. */
static int check_scope(struct node_cli *cli, FILE *err)
{
    const char *command = cli->spec->command;
    const struct node_cli_flag *settle = find_flag(cli->spec, "--settle"),
                               *fresh = find_flag(cli->spec, "--fresh");
    const bool has_home = node_scope_has_home(command);
    if (!has_home && cli->home_given && fresh != nullptr && *fresh->seen &&
        *find_flag(cli->spec, "--dir")->value == nullptr && getenv("TANDEM_TESTNET") == nullptr)
        return mistake(cli, err,
                       "--home does not name the network that --fresh removes; --dir does");
    if (!has_home && cli->home_given)
        node_cli_warn(cli, err, "--home has no effect on this command");
    if (!has_home && cli->file_named)
        node_cli_warn(cli, err, "--config has no effect on this command");
    size_t kept = 0;
    for (size_t i = 0; i < cli->setting_count; i++) {
        const char *name = cli->settings[i].name;
        const bool is_of_settle = settle != NULL && node_scope_has("settle", name);
        enum node_scope_use use = node_scope_use(command, name);
        if (find_setting(name) == NULL)
            use = has_home ? NODE_SCOPE_READ : NODE_SCOPE_REFUSED;
        else if (is_of_settle && *settle->seen)
            use = NODE_SCOPE_READ;
        if (use == NODE_SCOPE_REFUSED)
            return mistake(cli, err, "--%s has no effect on this command%s", name,
                           is_of_settle ? " without --settle" : "");
        /* A command without a home has no log, and passes its options on. */
        if (use == NODE_SCOPE_IDLE && !has_home)
            continue;
        if (use == NODE_SCOPE_IDLE)
            node_cli_warn(cli, err, "--%s has no effect on this command", name);
        cli->settings[kept++] = cli->settings[i];
    }
    cli->setting_count = kept;
    return NODE_EXIT_OK;
}

int node_cli_parse(struct node_cli *cli, const struct node_cli_spec *spec, FILE *out, FILE *err,
                   int argc, char **argv)
{
    TD_ASSERT(spec->words_max <= NODE_CLI_WORDS_MAX);
    memset(cli, 0, sizeof *cli);
    cli->spec = spec;
    const char *quiet = getenv("NO_COLOR");
    cli->color = isatty(STDOUT_FILENO) == 1 && (quiet == NULL || quiet[0] == '\0');
    for (int i = 1; i < argc; i++)
        add_urls(cli, argv[i]);
    struct cursor c = {.argc = argc, .at = 1, .argv = argv};
    for (; c.at < argc; c.at++) {
        int code = take(cli, err, &c);
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (cli->help) {
        fprintf(out, "%s\n\n", spec->usage);
        node_scope_print(out, spec->command, spec->prints_json);
        return NODE_EXIT_OK;
    }
    if (cli->json && !spec->prints_json)
        return mistake(cli, err, "unknown option \"--json\": this command has no result in JSON");
    /* A command with --deployer makes a key with that password. */
    if (cli->sender_password != NULL && *find_flag(spec, "--sender")->value == NULL &&
        find_flag(spec, "--deployer") == NULL)
        return mistake(
            cli, err,
            "--sender-password-file needs --sender; the home's keystore has l1.password_file");
    if (cli->word_count < spec->words_min)
        return mistake(cli, err, "an argument is missing");
    const int code = check_scope(cli, err);
    return code == NODE_EXIT_OK ? place(cli, err) : code;
}

/* ---- the configuration */

static int load_file(struct node_cli *cli, FILE *err)
{
    struct node_config_error why;
    size_t len = 0;
    uint8_t *text = td_file_read(cli->file, NODE_TOML_BYTES_MAX, &len);
    if (text == NULL && errno == EFBIG)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s: larger than %zu KiB", cli->file,
                             (size_t)NODE_TOML_BYTES_MAX >> 10);
    if (text == NULL && errno == ENOENT && !cli->file_named)
        return NODE_EXIT_OK;
    if (text == NULL)
        return node_cli_fail(cli, err, errno == ENOENT ? NODE_EXIT_NO_INPUT : NODE_EXIT_IO,
                             "%s: %s\nName a file that this user can read: --config FILE",
                             cli->file, strerror(errno));
    char *migrated = node_config_migrate(td_bytes_of(text, len));
    enum td_error e =
        node_config_file(&cli->config, &why, cli->file,
                         migrated != NULL ? td_bytes_of_text(migrated) : td_bytes_of(text, len));
    free(migrated);
    free(text);
    return e == TD_OK ? NODE_EXIT_OK : node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s", why.text);
}

/* Where there is no ~/.tandem, a named file that lies in a home made by `init` means that home. */
static void adopt_folder_of_file(struct node_cli *cli)
{
    char key[NODE_PATH_BYTES + 32u];
    const char *slash = strrchr(cli->file, '/'), *folder = slash != NULL ? cli->file : ".";
    const int len = slash != NULL ? (int)(slash - cli->file) : 1;
    snprintf(key, sizeof key, "%.*s/keys/transport.key", len, folder);
    if (access(cli->home, F_OK) == 0 || access(key, F_OK) != 0)
        return;
    memcpy(cli->home, folder, (size_t)len);
    cli->home[len] = '\0';
}

static void put_line(void *err, const char *line, size_t len)
{
    fwrite(line, 1, len, err);
}

/* With a JSON log the warning is one of its lines, as standard error may be that log. */
static void warn_of_variables(const struct node_cli *cli, FILE *err)
{
    struct node_config_error unknown;
    struct td_log log;
    if (!node_config_unknown_variables(&unknown, environ))
        return;
    if (strcmp(node_config_text(&cli->config, NODE_OPT_LOG_FORMAT), "json") != 0) {
        node_cli_warn(cli, err, "%s", unknown.text);
        return;
    }
    const struct td_log_field fields[] = {TD_LOG_STR("detail", unknown.text)};
    td_log_init(&log, TD_LOG_WARN, TD_LOG_JSON, NULL, td_clock_system(),
                (struct td_log_sink){.put = put_line, .ctx = err});
    td_log_put(&log, &(struct td_log_event){.level = TD_LOG_WARN,
                                            .mod = "config",
                                            .msg = "unknown environment variables are ignored",
                                            .code = NODE_T_UNKNOWN_VARIABLE,
                                            .hint = "`tandem config defaults` lists the options",
                                            .fields = fields,
                                            .field_count = 1});
}

static void tell_of_copy(const struct node_cli *cli, FILE *err, const char *copy)
{
    const bool is_json = strcmp(node_config_text(&cli->config, NODE_OPT_LOG_FORMAT), "json") == 0;
    struct td_log log;
    td_log_init(&log, TD_LOG_INFO, is_json ? TD_LOG_JSON : TD_LOG_TEXT, NULL, td_clock_system(),
                (struct td_log_sink){.put = put_line, .ctx = err});
    TD_LOG(&log, TD_LOG_INFO, "config", "the file's defaults and retired options are commented out",
           TD_LOG_STR("copy", copy));
}

/* Its owner, its group, its mode and a link to it stay as they are. */
static bool may_replace(const char *path, struct stat *status)
{
    return lstat(path, status) == 0 && S_ISREG(status->st_mode) &&
           (status->st_mode & S_IWUSR) != 0 && status->st_uid == geteuid() &&
           status->st_gid == getegid();
}

void node_cli_migrate(const struct node_cli *cli, FILE *err)
{
    char copy[NODE_PATH_BYTES + sizeof COPY_SUFFIX];
    struct stat status;
    struct td_bytes old = {0};
    if (may_replace(cli->file, &status))
        old.ptr = td_file_read(cli->file, NODE_TOML_BYTES_MAX, &old.len);
    char *migrated = old.ptr != NULL ? node_config_migrate(old) : NULL;
    (void)snprintf(copy, sizeof copy, "%s" COPY_SUFFIX, cli->file);
    if (migrated != NULL) {
        const unsigned mode = status.st_mode & 0777;
        const struct td_bytes text = td_bytes_of_text(migrated);
        if (td_file_replace_shared(copy, mode, &old, 1) == 0 &&
            td_file_replace_shared(cli->file, mode, &text, 1) == 0)
            tell_of_copy(cli, err, copy);
    }
    free(migrated);
    free((void *)old.ptr);
}

int node_cli_load(struct node_cli *cli, FILE *err)
{
    struct node_config_error why;
    node_config_init(&cli->config);
    cli->loaded = true;
    int code = load_file(cli, err);
    if (code == NODE_EXIT_OK)
        code = node_credentials_apply(cli, err);
    if (code != NODE_EXIT_OK)
        return code;
    if (node_config_environment(&cli->config, &why, environ) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s", why.text);
    for (size_t i = 0; i < cli->setting_count; i++)
        if (node_config_flag(&cli->config, &why, cli->settings[i].name, cli->settings[i].value) !=
            TD_OK)
            return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s", why.text);
    warn_of_variables(cli, err);
    const char *moved = node_config_text(&cli->config, NODE_OPT_NODE_HOME);
    const char *user = getenv("HOME");
    /* A home that an earlier release made in a folder "~" stays there. */
    const bool expands = strncmp(moved, "~/", 2) == 0 && user != NULL && access(moved, F_OK) != 0;
    if (!cli->home_given && moved[0] != '\0')
        snprintf(cli->home, sizeof cli->home, "%s%s", expands ? user : "", moved + expands);
    else if (!cli->home_given && cli->file_named)
        adopt_folder_of_file(cli);
    return NODE_EXIT_OK;
}

void node_cli_free(struct node_cli *cli)
{
    if (cli->loaded)
        node_config_reset(&cli->config);
    cli->loaded = false;
}

/* A path too long for the system stays a path that cannot be opened. */
static void join(char out[NODE_PATH_BYTES], const char *folder, const char *name)
{
    int len = snprintf(out, NODE_PATH_BYTES, "%s/%s", folder, name);
    if (len < 0 || (size_t)len >= NODE_PATH_BYTES)
        out[0] = '\0';
}

void node_cli_home_path(char out[NODE_PATH_BYTES], const struct node_cli *cli, const char *name)
{
    join(out, cli->home, name);
}

/* Whether the home has a folder "~".  Release 0.1 took "~" for that folder, which still wins. */
static bool node_legacy_has_tilde_folder(const struct node_cli *cli)
{
    char path[NODE_PATH_BYTES];
    node_cli_home_path(path, cli, "~");
    return access(path, F_OK) == 0;
}

void node_cli_path(char out[NODE_PATH_BYTES], const struct node_cli *cli, enum node_option option,
                   const char *fallback)
{
    const char *text = node_config_text(&cli->config, option);
    const char *user = getenv("HOME");
    if (text[0] == '/' || node_token_is_uri(text))
        snprintf(out, NODE_PATH_BYTES, "%s", text);
    else if (strncmp(text, "~/", 2) == 0 && user != NULL && !node_legacy_has_tilde_folder(cli))
        join(out, user, text + 2);
    else
        join(out, cli->home, text[0] == '\0' ? fallback : text);
}
