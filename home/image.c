#define _POSIX_C_SOURCE 200809L
#include "home/image.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "executor/crypto/sha256.h"
#include "executor/rv32/program.h"
#include "home/assets.h"
#include "td_version.h"

#define IMAGE_FILE_BYTES_MAX ((size_t)128 << 20) /* symbols and debugging information included */

const struct node_guest_info NODE_GUESTS[NODE_GUEST_COUNT] = {
    [NODE_GUEST_NEWEST] = {"0.5", "tandem-guest.elf", NULL, "GUEST", TD_GUEST_4_SHA256,
                           TD_GUEST_4_PROGRAM, 4},
    [NODE_GUEST_0_3] = {"0.3", "tandem-guest-0.3.elf", "0.4", "GUEST_0_3", TD_GUEST_3_SHA256,
                        TD_GUEST_3_PROGRAM, 3},
    [NODE_GUEST_0_2] = {"0.2", "tandem-guest-0.2.elf", NULL, "GUEST_0_2", TD_GUEST_2_SHA256,
                        TD_GUEST_2_PROGRAM, 2},
};

uint8_t *node_file_read(FILE *err, const char *command, const char *path, size_t head, size_t max,
                        size_t *len)
{
    uint8_t *bytes = td_file_read(path, max, len);
    if (bytes == NULL && errno == EFBIG)
        fprintf(err, "tandem %s: %s is too large: at most %zu bytes\n", command, path, max);
    else if (bytes == NULL)
        fprintf(err, "tandem %s: cannot %s %s: %s\n", command,
                errno == EISDIR || errno == EIO ? "read" : "open", path, strerror(errno));
    if (bytes == NULL || head == 0)
        return bytes;
    uint8_t *more = realloc(bytes, head + *len + TD_FILE_PADDING_BYTES);
    if (more == NULL) {
        fprintf(err, "tandem %s: no memory for %s (%zu bytes)\n", command, path, *len);
        free(bytes);
        return NULL;
    }
    memmove(more + head, more, *len + TD_FILE_PADDING_BYTES);
    memset(more, 0, head);
    return more;
}

uint8_t *node_image_read(FILE *err, const char *command, const char *path, const char *name,
                         size_t *len)
{
    char own[NODE_PATH_BYTES];
    *len = 0;
    if (path == NULL && !node_asset_find(own, NODE_ASSET_IMAGE, name)) {
        const char *why = strerror(errno);
        fprintf(err, "tandem %s: no guest image at %s: %s\n%s or name one with --elf FILE.\n",
                command, own, why,
                node_is_installed() ? "Install Tandem again," : "Build it with `make programs`,");
        return NULL;
    }
    path = path == NULL ? own : node_asset_resolve(own, NODE_ASSET_IMAGE, path, ".elf");
    return node_file_read(err, command, path, 0, IMAGE_FILE_BYTES_MAX, len);
}

bool node_image_is_released(char text[NODE_IMAGE_TEXT_BYTES], enum node_guest guest,
                            const uint8_t *image, size_t len)
{
    const struct node_guest_info *info = &NODE_GUESTS[guest];
    uint8_t hash[EXEC_SHA256_BYTES];
    char hex[2u * sizeof hash + 1u], path[NODE_PATH_BYTES];
    exec_sha256(hash, image, len);
    const enum td_error encoded = td_hex_encode(hex, sizeof hex, TD_HEX_BARE, hash, sizeof hash);
    TD_ASSERT(encoded == TD_OK);
    (void)node_asset_find(path, NODE_ASSET_IMAGE, info->file);
    snprintf(text, NODE_IMAGE_TEXT_BYTES,
             "%.200s is not the guest image of release %s, and L1 takes proofs of one image only\n"
             "Unless your chain pins this one, build or install Tandem again without %s",
             path, info->release, info->variable);
    return strcmp(hex, info->sha256) == 0;
}

struct td_p2_digest node_guest_released_program(enum node_guest guest)
{
    const char *hex = NODE_GUESTS[guest].program;
    uint8_t bytes[sizeof(uint32_t) * TD_P2_DIGEST];
    struct td_p2_digest program;
    struct td_reader r;
    size_t len = 0;
    const enum td_error decoded =
        td_hex_decode(bytes, sizeof bytes, &len, TD_HEX_PREFIXED, hex, strlen(hex));
    TD_ASSERT(decoded == TD_OK);
    td_reader_init(&r, bytes, len);
    for (size_t i = 0; i < TD_P2_DIGEST; i++)
        program.e[i].v = td_get_u32(&r);
    return program;
}

uint8_t *node_guest_input_read(FILE *err, const char *command, const char *path, size_t *len)
{
    uint8_t *input = node_file_read(err, command, path, 4, RV32_INPUT_BYTES_MAX - 4, len);
    uint32_t word = (uint32_t)*len;
    if (input == NULL)
        return NULL;
    memcpy(input, &word, sizeof word);
    *len = (4 + *len + 3) & ~(size_t)3;
    return input;
}
