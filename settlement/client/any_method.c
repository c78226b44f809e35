#include "settlement/client/any_method.h"

#include <stdlib.h>
#include <string.h>

#include "settlement/client/rpc_internal.h"

static bool put_text(struct l1_buffer *out, const char *text)
{
    return text != NULL && l1_buffer_put(out, text, strlen(text), L1_ANSWER_BYTES_MAX);
}

static bool read_any(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    char *text = json_dumps(error != NULL ? json_object_get(error, L1_REDACTED) : result,
                            JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
    const bool good = put_text(out, error != NULL ? "{\"error\":" : "{\"result\":") &&
                      put_text(out, text) && put_text(out, "}");
    free(text);
    return good;
}

enum td_error l1_rpc_any(struct l1_rpc *r, const char *method, const char *params, json_t **answer)
{
    struct l1_buffer text;
    enum td_error err = l1_rpc_ask(r, &(struct l1_question){method, params, read_any}, &text);
    *answer = err == TD_OK ? json_loadb((const char *)text.ptr, text.len, 0, NULL) : NULL;
    free(text.ptr);
    if (err == TD_OK && *answer == NULL) {
        l1_rpc_say(r, "%s: the answer cannot be read", method);
        err = TD_E_IO;
    }
    return err;
}
