/* Reads the values in a node's JSON answers, and writes those of a command's or daemon's results.
 */
#pragma once

#include <jansson.h>

#include "base/core/types.h"
#include "common/config/typed.h"

/* Each returns false if the member is missing or malformed.  A NULL name
 * stands for `object` itself. */
bool session_get_word(struct td_wei *out, const json_t *object, const char *name);
bool session_get_number(uint64_t *out, const json_t *object, const char *name);
bool session_get_bytes(void *out, size_t cap, size_t *len, const json_t *value);
bool session_get_fixed(void *out, size_t len, const json_t *value);
bool session_is(const json_t *object, const char *name, const char *text);

/* Returns `out`. */
const char *session_ether_print(char out[NODE_AMOUNT_TEXT_BYTES], const struct td_wei *amount);

void session_put_text(json_t *object, const char *name, const char *text);
void session_put_number(json_t *object, const char *name, uint64_t v);
void session_put_address(json_t *object, const char *name, const struct td_addr *v);
void session_put_hash(json_t *object, const char *name, const struct td_hash *v);
/* In decimal, as a string. */
void session_put_amount(json_t *object, const char *name, const struct td_wei *v);
