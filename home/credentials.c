#define _POSIX_C_SOURCE 200809L
#include "home/credentials.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/secret.h"
#include "base/host/text.h"
#include "common/exit_codes.h"

static const struct credential {
    const char *file, *option_name;
    enum node_option option;
    bool by_content;
} CREDENTIALS[] = {
    {"password", "signer.password_file", NODE_OPT_SIGNER_PASSWORD_FILE, false},
    {"l1-password", "l1.password_file", NODE_OPT_L1_PASSWORD_FILE, false},
    {"queue", "prover.queue", NODE_OPT_PROVER_QUEUE, true},
};

static int set(struct node_cli *cli, FILE *err, const struct credential *c, const char *path,
               const char *value)
{
    struct node_config_error why;
    /* The reason may repeat the value, which is a secret. */
    if (node_config_flag(&cli->config, &why, c->option_name, value) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "credential %s: not a valid %s", path,
                             c->option_name);
    cli->config.values[c->option].origin = NODE_ORIGIN_ENVIRONMENT;
    return NODE_EXIT_OK;
}

static int set_from_content(struct node_cli *cli, FILE *err, const struct credential *c,
                            const char *path)
{
    size_t len;
    char *text = (char *)td_file_read(path, NODE_PATH_BYTES, &len);
    if (text == NULL)
        return node_cli_fail(cli, err, td_errno_may_pass(errno) ? NODE_EXIT_IO : NODE_EXIT_CONFIG,
                             "credential %s: %s", path, strerror(errno));
    struct td_bytes line = td_bytes_of(text, len);
    const char *encoding = td_text_begin(&line);
    line = td_text_trim(td_bytes_of(line.ptr, strcspn((const char *)line.ptr, "\r\n")));
    char *value = text + (line.ptr - (const uint8_t *)text);
    value[line.len] = '\0';
    const int code = encoding != NULL ? node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                                                      "credential %s: %s", path, encoding)
                                      : set(cli, err, c, path, value);
    td_secret_wipe(text, len);
    free(text);
    return code;
}

int node_credentials_apply(struct node_cli *cli, FILE *err)
{
    const char *folder = getenv("CREDENTIALS_DIRECTORY");
    int code = NODE_EXIT_OK;
    if (folder == NULL || folder[0] != '/')
        return code;
    for (size_t i = 0; i < sizeof CREDENTIALS / sizeof CREDENTIALS[0] && code == NODE_EXIT_OK;
         i++) {
        const struct credential *c = &CREDENTIALS[i];
        char path[NODE_PATH_BYTES];
        int len = snprintf(path, sizeof path, "%s/%s", folder, c->file);
        if (len < 0 || (size_t)len >= sizeof path || (access(path, F_OK) != 0 && errno == ENOENT))
            continue;
        code = c->by_content ? set_from_content(cli, err, c, path) : set(cli, err, c, path, path);
    }
    return code;
}
