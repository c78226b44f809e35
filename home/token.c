/* Opening a key in a PKCS#11 token, with the home's memory of refused PINs. */
#define _DEFAULT_SOURCE /* flock */
#include "home/token.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/host/file.h"
#include "common/exit_codes.h"

/* What follows the question mark may be a PIN. */
static int shown_len(const char *uri)
{
    const char *pin = strstr(uri, "pin-value");
    const size_t len = strcspn(uri, "?");
    return (int)(pin != NULL && (size_t)(pin - uri) < len ? (size_t)(pin - uri) : len);
}

int node_home_token_fail(const struct node_cli *cli, FILE *err, const char *uri, enum td_error e,
                         const char *why)
{
    const int code = e == TD_E_BUSY        ? NODE_EXIT_UNAVAILABLE
                     : e == TD_E_MALFORMED ? NODE_EXIT_CONFIG
                                           : NODE_EXIT_KEY_ACCESS;
    return node_cli_fail(cli, err, code, "%.*s: %s\nSee docs/operate/keys.md", shown_len(uri), uri,
                         why);
}

void node_home_token_look(struct node_key_file *out, const char *uri)
{
    struct node_token *token;
    (void)snprintf(out->name, sizeof out->name, "token");
    out->status = node_token_find(&token, uri);
    (void)snprintf(out->error.text, sizeof out->error.text, "%s", node_token_error(token));
    out->readable = out->status == TD_OK && node_token_address(token, &out->addr);
    out->unnamed = out->status == TD_OK && !out->readable;
}

static void mark_path(char out[NODE_PATH_BYTES], const struct node_cli *cli,
                      const struct node_token *token)
{
    char name[32], hex[TD_HASH_TEXT_BYTES];
    struct td_hash hash; /* a serial number may have any characters */
    td_keccak256(&hash, node_token_serial(token), strlen(node_token_serial(token)));
    td_hash_print(hex, &hash);
    (void)snprintf(name, sizeof name, "pin-attempt-%.8s", hex + 2);
    node_cli_home_path(out, cli, name);
}

/* Returns the mark's locked descriptor, or -1 with errno, which is EEXIST if it is set already.  A
 * token may take longer to refuse than this process lives, so the mark is set beforehand. */
static int set_mark(const char *path)
{
    for (;;) {
        struct stat about;
        const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        if (fd < 0)
            return -1;
        const bool is_locked = flock(fd, LOCK_EX) == 0 && fstat(fd, &about) == 0;
        if (is_locked && about.st_nlink > 0 && about.st_size == 0 && ftruncate(fd, 1) == 0) {
            (void)fsync(fd); /* without it, only a power cut loses the mark */
            return fd;
        }
        const int cause = is_locked && about.st_size > 0 ? EEXIST : errno;
        (void)close(fd);
        if (!is_locked || about.st_nlink > 0) { /* else another daemon has just logged in */
            errno = cause;
            return -1;
        }
    }
}

static int fail_marked(const struct node_cli *cli, FILE *err, const char *uri, const char *why,
                       const char *mark)
{
    return node_cli_fail(cli, err, NODE_EXIT_KEY_ACCESS,
                         "%.*s: %s\nA few wrong PINs lock a token.  Correct the password file, and "
                         "remove %s",
                         shown_len(uri), uri, why, mark);
}

int node_home_token_open(const struct node_cli *cli, FILE *err, const char *uri,
                         const struct node_password *pin, struct td_secp_key *key)
{
    char mark[NODE_PATH_BYTES];
    struct node_token *token;
    enum td_error e = node_token_find(&token, uri);
    if (e != TD_OK)
        return node_home_token_fail(cli, err, uri, e, node_token_error(token));
    mark_path(mark, cli, token);
    /* Without a home there is no daemon that would try again. */
    const bool is_marked = pin->is_stored && !td_file_is_missing(cli->home);
    const int fd = is_marked ? set_mark(mark) : -1;
    if (is_marked && fd < 0 && errno == EEXIST)
        return fail_marked(cli, err, uri,
                           "the last PIN was refused or not answered, so none is tried", mark);
    if (is_marked && fd < 0)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE,
                             "no PIN is tried, since %s cannot be written: %s", mark,
                             strerror(errno));
    e = node_token_open(token, td_bytes_of(pin->text, pin->len), key);
    if (is_marked && !node_token_is_pin_in_doubt(token))
        (void)unlink(mark);
    if (is_marked)
        (void)close(fd);
    if (is_marked && e == TD_OK)
        node_token_mark_refusals(token, mark);
    if (is_marked && e == TD_E_SIGNATURE && node_token_is_pin_in_doubt(token))
        return fail_marked(cli, err, uri, node_token_error(token), mark);
    return e == TD_OK ? NODE_EXIT_OK
                      : node_home_token_fail(cli, err, uri, e, node_token_error(token));
}
