/* Reads the executor's 256-bit numbers from JSON, by the rules of common/json/json.h. */
#pragma once

#include <string.h>

#include "common/json/json.h"
#include "executor/u256.h"

static inline void node_json_u256(struct node_json *j, const json_t *in, const char *field,
                                  struct exec_u256 *out)
{
    struct td_wei word;
    node_json_word(j, in, field, &word);
    memcpy(out->w, word.limb, sizeof out->w);
}

/* Leaves *out alone where the field is missing. */
static inline void node_json_opt_u256(struct node_json *j, const json_t *in, const char *field,
                                      struct exec_u256 *out)
{
    if (json_object_get(in, field) != NULL)
        node_json_u256(j, in, field, out);
}

static inline void node_json_text_u256(struct node_json *j, const char *text, const char *what,
                                       struct exec_u256 *out)
{
    struct td_wei word;
    node_json_text_word(j, text, what, &word);
    memcpy(out->w, word.limb, sizeof out->w);
}
