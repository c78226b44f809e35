/* Guest images and inputs as commands take them: `tandem guest`, `tandem prover`. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/config/options.h"

/* The newest protocol version that a process with these options proves: the released one, unless
 * upgrade.version names a draft. */
uint32_t node_image_version(const struct node_config *options);
/* The program's own image that proves `version`; static. */
const char *node_image_name(uint32_t version);

/* The whole file behind `head` reserved bytes, zero padded to a multiple of 4; *len excludes both.
 * Reading stops one byte past `max`, so that a wrong file cannot fill the memory.  NULL after a
 * complaint that begins with "tandem COMMAND: "; to be freed otherwise. */
uint8_t *node_file_read(FILE *err, const char *command, const char *path, size_t head, size_t max,
                        size_t *len);

/* The image at `path`, or the program's own image `name` when that is NULL.  As above. */
uint8_t *node_image_read(FILE *err, const char *command, const char *path, const char *name,
                         size_t *len);

#define NODE_IMAGE_TEXT_BYTES 512u

/* Whether `image`, the program's own tandem-guest.elf, has the bytes of the release's.  If not,
 * `text` says so and what to do, in two lines. */
bool node_image_is_released(char text[NODE_IMAGE_TEXT_BYTES], const uint8_t *image, size_t len);

/* A file as a guest finds it in its input region: its length, its bytes, zeros up to a word; *len:
 * all of that.  As above. */
uint8_t *node_guest_input_read(FILE *err, const char *command, const char *path, size_t *len);
