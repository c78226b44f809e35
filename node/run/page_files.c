#include "node/run/page_files.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/file.h"
#include "base/host/text.h"
#include "common/exit_codes.h"
#include "common/http/data_url.h"
#include "node/run/abis.h"

#define LOGO_BYTES_MAX ((size_t)256u << 10) /* every visitor loads it with the settings */

static bool has_at(struct td_bytes content, size_t offset, const char *magic)
{
    const size_t len = strlen(magic);
    return content.len >= offset + len && memcmp(content.ptr + offset, magic, len) == 0;
}

/* By the content, which is followed by a zero byte.  NULL: no image that browsers show. */
static const char *image_type(struct td_bytes content)
{
    if (has_at(content, 0, "\x89PNG\r\n"))
        return "image/png";
    if (has_at(content, 0, "\xff\xd8\xff"))
        return "image/jpeg";
    if (has_at(content, 0, "RIFF") && has_at(content, 8, "WEBP"))
        return "image/webp";
    /* Without its namespace, an SVG file shows as a broken image. */
    const char *svg = strstr((const char *)content.ptr, "<svg");
    if (has_at(td_text_trim(content), 0, "<") && svg != NULL && strstr(svg, "xmlns") != NULL)
        return "image/svg+xml";
    return NULL;
}

/* Returns NULL, or why *url is not set. */
static const char *read_logo(char **url, const char *path)
{
    size_t len;
    uint8_t *content = td_file_read(path, LOGO_BYTES_MAX, &len);
    if (content == NULL)
        return errno == EFBIG ? "larger than 256 KiB; scale it down" : strerror(errno);
    const char *type = image_type(td_bytes_of(content, len));
    *url = type != NULL ? node_data_url(type, td_bytes_of(content, len)) : NULL;
    free(content);
    if (type == NULL)
        return "not a PNG, JPEG or WebP image, nor SVG in UTF-8 with an xmlns attribute";
    return *url == NULL ? strerror(ENOMEM) : NULL;
}

static bool is_named(char path[NODE_PATH_BYTES], const struct node_cli *cli, enum node_option page,
                     enum node_option file)
{
    node_cli_path(path, cli, file, "");
    return node_config_boolean(&cli->config, page) &&
           node_config_text(&cli->config, file)[0] != '\0';
}

int node_page_files_load(struct node_page_files *out, const struct node_cli *cli, FILE *err)
{
    char path[NODE_PATH_BYTES], why[NODE_ABIS_WHY_BYTES];
    *out = (struct node_page_files){0};
    if (is_named(path, cli, NODE_OPT_PORTAL_ENABLED, NODE_OPT_PORTAL_LOGO)) {
        const char *fault = read_logo(&out->logo, path);
        if (fault != NULL)
            return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "portal.logo: %s: %s", path, fault);
    }
    if (is_named(path, cli, NODE_OPT_OPS_DASHBOARD, NODE_OPT_OPS_ABIS)) {
        out->signatures = node_abis_read(path, why);
        if (out->signatures == NULL)
            return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "ops.abis: %s", why);
    }
    return NODE_EXIT_OK;
}

void node_page_files_reset(struct node_page_files *files)
{
    json_decref(files->signatures);
    free(files->logo);
    *files = (struct node_page_files){0};
}
