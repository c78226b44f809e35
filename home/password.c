/* Passwords of keystores, from a file or the terminal.  Declared in home/home.h. */
#define _POSIX_C_SOURCE 200809L
#include <string.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "base/host/secret.h"
#include "base/host/text.h"
#include "common/exit_codes.h"
#include "home/home.h"

void node_password_wipe(struct node_password *p)
{
    td_secret_wipe(p, sizeof *p);
}

/* Whether a line that begins like another encoding may still be the password of an existing key.
 * Random bytes may begin so, and release 0.1 encrypted keys with them. */
static bool node_legacy_may_be_password(struct td_bytes line)
{
    return memchr(line.ptr, '\0', line.len) == NULL;
}

static int first_line(const struct node_cli *cli, FILE *err, const char *path, struct td_bytes text,
                      bool fresh, struct node_password *out)
{
    const char *encoding = td_text_begin(&text);
    const uint8_t *end = memchr(text.ptr, '\n', text.len);
    size_t len = end == NULL ? text.len : (size_t)(end - text.ptr);
    if (encoding != NULL && (fresh || !node_legacy_may_be_password(td_bytes_of(text.ptr, len))))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "password file %s: %s", path, encoding);
    if (len > 0 && text.ptr[len - 1] == '\r')
        len--;
    if ((len == 0 && fresh) || len > sizeof out->text || memchr(text.ptr, '\0', len) != NULL)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "password file %s: its first line is the password: 1 to %zu bytes",
                             path, sizeof out->text);
    if (fresh && td_text_trim(td_bytes_of(text.ptr, len)).len != len)
        node_cli_warn(cli, err,
                      "password file %s: the white space around the password is part of it", path);
    memcpy(out->text, text.ptr, len);
    out->len = len;
    return NODE_EXIT_OK;
}

/* A password file has a key file's rules for who may read it. */
static int password_file(const struct node_cli *cli, FILE *err, const char *path, bool fresh,
                         struct node_password *out)
{
    char text[NODE_KEYSTORE_BYTES_MAX];
    size_t len = 0;
    struct node_keystore_error why;
    enum td_error e = node_keystore_read(text, &len, &why, path);
    int code = e == TD_OK ? first_line(cli, err, path, td_bytes_of(text, len), fresh, out)
                          : node_cli_fail(cli, err, node_secret_exit(e), "password file %s: %s",
                                          path, why.text);
    td_secret_wipe(text, sizeof text);
    out->is_stored = true;
    return code;
}

/* One line from the terminal, not shown.  False at its end. */
static bool ask(const char *question, struct node_password *out)
{
    struct termios shown, hidden;
    char line[NODE_PASSWORD_BYTES_MAX + 2u];
    bool good = tcgetattr(STDIN_FILENO, &shown) == 0;
    if (!good)
        return false;
    hidden = shown;
    hidden.c_lflag &= ~(tcflag_t)ECHO;
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
    (void)fputs(question, stderr);
    good = fgets(line, sizeof line, stdin) != NULL;
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
    (void)fputc('\n', stderr);
    out->len = good ? strcspn(line, "\r\n") : 0;
    good = good && out->len > 0 && out->len <= sizeof out->text;
    if (good)
        memcpy(out->text, line, out->len);
    td_secret_wipe(line, sizeof line);
    return good;
}

int node_home_password(const struct node_cli *cli, FILE *err, const char *file, bool fresh,
                       struct node_password *out)
{
    char path[NODE_PATH_BYTES];
    struct node_password again;
    memset(out, 0, sizeof *out);
    if (file != NULL)
        return password_file(cli, err, file, fresh, out);
    if (node_config_text(&cli->config, NODE_OPT_SIGNER_PASSWORD_FILE)[0] != '\0') {
        node_cli_path(path, cli, NODE_OPT_SIGNER_PASSWORD_FILE, "");
        return password_file(cli, err, path, fresh, out);
    }
    if (isatty(STDIN_FILENO) != 1)
        return node_cli_fail(
            cli, err, NODE_EXIT_NO_INPUT,
            "no password: this is no terminal to ask at\n"
            "Name a file (mode 0600) whose first line it is: [signer] password_file");
    if (!ask("Password: ", out))
        return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "no password was typed");
    if (!fresh)
        return NODE_EXIT_OK;
    memset(&again, 0, sizeof again);
    bool same = ask("Again: ", &again) && again.len == out->len &&
                td_secret_eq(again.text, out->text, out->len);
    node_password_wipe(&again);
    if (same)
        return NODE_EXIT_OK;
    node_password_wipe(out);
    return node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "the two passwords differ; nothing is made");
}
