#include "settlement/client/any_method.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "settlement/client/rpc_internal.h"

#define INTERNAL_ERROR (-32603)

static bool put_text(struct l1_buffer *out, const char *text)
{
    return text != NULL && l1_buffer_put(out, text, strlen(text), L1_ANSWER_BYTES_MAX);
}

/* It says nothing about the request, so it is no answer.  The code alone does not show that: some
 * clients use it for refusals too. */
static bool is_internal(const json_t *error)
{
    const char *message = json_string_value(json_object_get(error, "message"));
    return json_integer_value(json_object_get(error, "code")) == INTERNAL_ERROR &&
           (message == NULL || strncasecmp(message, "internal", strlen("internal")) == 0);
}

static bool read_any(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    if (is_internal(error))
        return false;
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
