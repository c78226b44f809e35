#include "base/host/list.h"

#include <string.h>

#include "base/host/text.h"

static bool is_comma(char c, enum td_list_kind kind)
{
    return c == ',' || (c == ';' && kind == TD_LIST_WORDS);
}

static const char *past_space(const char *text)
{
    const struct td_bytes rest = td_text_trim(td_bytes_of_text(text));
    return rest.len == 0 ? text + strlen(text) : (const char *)rest.ptr;
}

bool td_list_next(char *out, size_t size, const char **rest, enum td_list_kind kind)
{
    const char *at = *rest == NULL ? "" : past_space(*rest);
    if (*at == '\0')
        return false;
    const size_t len = strcspn(at, kind == TD_LIST_WORDS ? ",\r\n; \t" : ",\r\n");
    const struct td_bytes item = td_text_trim(td_bytes_of(at, len));
    snprintf(out, size, "%.*s", (int)(item.len < size ? item.len : size), at);
    at = past_space(at + len);
    *rest = at + is_comma(*at, kind);
    return true;
}
