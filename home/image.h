/* Guest images and inputs as commands take them: `tandem guest`, `tandem prover`. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/core/poseidon2.h"

/* The guests that Tandem ships (docs/adr/0073-two-guests.md), the newest first. */
enum node_guest {
    NODE_GUEST_NEWEST, /* proves all protocol versions */
    NODE_GUEST_0_3,    /* of releases 0.3 and 0.4: proves up to version 3 */
    NODE_GUEST_0_2,    /* proves up to version 2, on the base machine */
    NODE_GUEST_COUNT
};

struct node_guest_info {
    const char *release, *file;
    const char *also;             /* a later release with the same guest, or NULL */
    const char *variable;         /* of make, which puts another image in its place */
    const char *sha256, *program; /* of the released image, in hex */
    uint32_t version;             /* the newest that it proves */
};

extern const struct node_guest_info NODE_GUESTS[NODE_GUEST_COUNT];

/* The whole file behind `head` reserved bytes, zero padded to a multiple of 4; *len excludes both.
 * Reading stops one byte past `max`, so that a wrong file cannot fill the memory.  NULL after a
 * complaint that begins with "tandem COMMAND: "; to be freed otherwise. */
uint8_t *node_file_read(FILE *err, const char *command, const char *path, size_t head, size_t max,
                        size_t *len);

/* The image at `path`, or the program's own image `name` when that is NULL.  As above. */
uint8_t *node_image_read(FILE *err, const char *command, const char *path, const char *name,
                         size_t *len);

#define NODE_IMAGE_TEXT_BYTES 512u

/* Whether `image`, the installed file of `guest`, has the bytes of the release's.  If not,
 * `text` says so and what to do, in two lines. */
bool node_image_is_released(char text[NODE_IMAGE_TEXT_BYTES], enum node_guest guest,
                            const uint8_t *image, size_t len);

/* The program of the guest's released image, as statements and L1 name it. */
struct td_p2_digest node_guest_released_program(enum node_guest guest);

/* A file as a guest finds it in its input region: its length, its bytes, zeros up to a word; *len:
 * all of that.  As above. */
uint8_t *node_guest_input_read(FILE *err, const char *command, const char *path, size_t *len);
