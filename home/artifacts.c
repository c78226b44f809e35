#define _POSIX_C_SOURCE 200809L
#include "home/artifacts.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "executor/crypto/sha256.h"
#include "home/assets.h"

#define FOLDER "/settlement/compiled"
#define FILE_BYTES_MAX (16u << 20)
#define DIGITS ((size_t)2 * EXEC_SHA256_BYTES)

static uint8_t *read_below(const char *root, const char *name, size_t *len)
{
    char path[NODE_PATH_BYTES];
    return (size_t)snprintf(path, sizeof path, "%s/%s", root, name) < sizeof path
               ? td_file_read(path, FILE_BYTES_MAX, len)
               : NULL;
}

/* `line` is as sha256sum writes it: the digits, two spaces and the file's name. */
static bool has_hash(const char *root, const char *line)
{
    uint8_t listed[EXEC_SHA256_BYTES], found[EXEC_SHA256_BYTES];
    size_t len = 0;
    if (strlen(line) <= DIGITS + 2u ||
        td_hex_decode_fixed(listed, sizeof listed, TD_HEX_BARE, line, DIGITS) != TD_OK)
        return false;
    uint8_t *content = read_below(root, line + DIGITS + 2u, &len);
    if (content == NULL)
        return false;
    exec_sha256(found, content, len);
    free(content);
    return memcmp(listed, found, sizeof found) == 0;
}

enum node_artifacts node_artifacts_check(char root[NODE_PATH_BYTES])
{
    char *rest = NULL;
    size_t len = 0;
    if (!node_asset_find(root, NODE_ASSET_COMMITTED, NULL))
        return NODE_ARTIFACTS_ABSENT;
    char *list = (char *)read_below(root, "sources.sha256", &len);
    root[strlen(root) - strlen(FOLDER)] = '\0';
    const char *line = list != NULL ? strtok_r(list, "\n", &rest) : NULL;
    bool fresh = line != NULL;
    for (; fresh && line != NULL; line = strtok_r(NULL, "\n", &rest))
        fresh = has_hash(root, line);
    free(list);
    return fresh ? NODE_ARTIFACTS_FRESH : NODE_ARTIFACTS_STALE;
}
